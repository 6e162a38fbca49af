//! Finds NFS mounts that time out before sanlock does. sanlock considers an I/O lost after its io_timeout, so NFS must
//! not send the I/O again before that. The mount option `timeo` sets when NFS does so.

use super::files::{File, Folder};
use super::ini::Entry;
use super::systemd;
use crate::findings::Finding;
use lease_core::printable::shown;

/// Returns the `timeo` in mount options, in tenths of a second. If there are several, the last one counts.
pub(super) fn timeo(options: &str) -> Option<f64> {
    options.split(',').rev().find_map(|option| option.trim().strip_prefix("timeo=")?.parse().ok())
}

/// Returns a finding if `timeo`, in tenths of a second, is below the io_timeout, in seconds. `what` names the mount.
pub(super) fn check_timeo(what: &str, timeo: f64, io_timeout: f64, place: &str) -> Option<Finding> {
    (timeo < 10.0 * io_timeout).then(|| {
        let what =
            format!("{what}: timeo={timeo} is {} s, which is below the io_timeout of {io_timeout} s", timeo / 10.0);
        let advice = format!("if leases are on this storage, set timeo to {} or more", 10.0 * io_timeout);
        Finding::wrong("nfs-timeo-too-short", place, what).advise(advice)
    })
}

fn is_nfs(kind: &str) -> bool {
    matches!(kind, "nfs" | "nfs4")
}

/// Returns the NFS mounts in `fstab`, each as its `file:line`, its mount point and its options.
fn fstab_mounts(file: &File) -> Vec<(String, String, String)> {
    let mounts = (1..).zip(file.text.lines()).filter_map(|(number, line)| {
        let mut fields = line.split_whitespace().take_while(|field| !field.starts_with('#'));
        let (_, point, kind, options) = (fields.next()?, fields.next()?, fields.next()?, fields.next()?);
        is_nfs(kind).then(|| (file.line(number), point.to_owned(), options.to_owned()))
    });
    mounts.collect()
}

/// Returns the `file:line`, the mount point and the options of a mount unit of systemd. `None`: it is no NFS mount, or
/// has no options.
fn unit_mount(file: &File, entries: &[Entry]) -> Option<(String, String, String)> {
    let value = |key: &str| entries.iter().rev().find(|entry| entry.section == "Mount" && entry.key == key);
    let text = |key: &str| value(key).map_or("", |entry| entry.value.as_str());
    let options = value("Options")?;
    // Without a type, a source such as `server:/path` means NFS.
    let nfs = is_nfs(text("Type")) || text("Type").is_empty() && text("What").contains(":/");
    nfs.then(|| (file.line(options.line), text("Where").to_owned(), options.value.clone()))
}

/// Checks all NFS mounts in the configuration. Returns the files that contain an NFS mount, and the findings.
pub(super) fn check_mounts(folder: &mut Folder, io_timeout: f64) -> (Vec<File>, Vec<Finding>) {
    let mut files = Vec::new();
    let mut found = Vec::new();
    let mut check_file = |file: File, mounts: Vec<(String, String, String)>| {
        for (place, point, options) in &mounts {
            let too_short =
                timeo(options).and_then(|timeo| check_timeo(&shown(point).to_string(), timeo, io_timeout, place));
            found.extend(too_short);
        }
        if !mounts.is_empty() {
            files.push(file);
        }
    };
    if let Some(file) = folder.open(&["fstab"]) {
        let mounts = fstab_mounts(&file);
        check_file(file, mounts);
    }
    for (file, entries) in systemd::units(folder, ".mount") {
        let mount = unit_mount(&file, &entries).into_iter().collect();
        check_file(file, mount);
    }
    (files, found)
}
