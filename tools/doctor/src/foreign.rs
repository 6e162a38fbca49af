//! Recognises a file that the user gave the doctor as a lease disk, but that contains no lease, so that the error can
//! say what it is. Often the right file is near it.

use inputs::Source;
use inputs::read::read;

/// How many bytes of a file are enough to recognise it.
const START: usize = 256 << 10;

/// Whether these bytes are text, in any encoding.
pub(crate) fn is_text(bytes: &[u8]) -> bool {
    // The source needs neither a name nor a host. `lines` refuses binary data.
    Source::text("", None, &bytes[..bytes.len().min(4096)]).lines().is_ok()
}

/// Says in a few words what kind of file begins with these bytes. Adds what the user can do, if that is known.
pub(crate) fn describe(start: &[u8]) -> String {
    if start.is_empty() {
        return "an empty file".to_owned();
    }
    let start = &start[..start.len().min(START)];
    const RAW: &str = "convert it first, with qemu-img convert -O raw";
    const INSIDE: &str = "give the file or volume with the leases in it";
    // The offset of a magic number, its bytes, the kind of file, and the advice.
    let known = [
        (
            512,
            &b"LABELONE"[..],
            "a physical volume of LVM",
            "give its logical volume with the leases, as /dev/VG/leases",
        ),
        (0, b"QFI\xfb", "a qcow2 image", RAW),
        (0, b"KDMV", "a VMDK image", RAW),
        (0, b"conectix", "a VHD image", RAW),
        (0, b"vhdxfile", "a VHDX image", RAW),
        (1080, b"\x53\xef", "an ext file system", INSIDE),
        (0, b"XFSB", "an XFS file system", INSIDE),
        (512, b"EFI PART", "a disk with partitions", INSIDE),
        (510, b"\x55\xaa", "a disk with partitions or a boot sector", INSIDE),
    ];
    let has_bytes_at = |offset: usize, bytes: &[u8]| start.get(offset..).is_some_and(|rest| rest.starts_with(bytes));
    if let Some((.., what, advice)) = known.into_iter().find(|(offset, bytes, ..)| has_bytes_at(*offset, bytes)) {
        return format!("{what}: {advice}");
    }
    describe_text(start).unwrap_or_else(|| "other data".to_owned())
}

/// Says what kind of text a file is, and which option or command reads it. `None`: it is no text.
fn describe_text(start: &[u8]) -> Option<String> {
    // Only the kinds of the lines matter, so names, dates of other files and progress are left out.
    let source = Source::text("", None, start);
    let hosts = read(&source, None, &mut |_| {}).ok()?.hosts;
    Some(if hosts.values().any(|records| !records.is_empty()) {
        "a log or the output of a daemon: `leaselab tune` and `leaselab scenario import` read it".to_owned()
    } else {
        let mut lines = source.lines().ok()?;
        let line = lines.next().ok()??;
        let short = line.trim().chars().take(60).collect::<String>();
        format!(
            "a text that begins with {short:?}. doctor also reads logs, and saved outputs such as that of `sanlock \
             client status -D`. To check configuration files, give the directory that has them: leaselab doctor \
             --etc FOLDER"
        )
    })
}
