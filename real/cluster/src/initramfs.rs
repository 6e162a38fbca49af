//! The file system of the guests, as the archive (cpio, format newc) that Linux unpacks into memory when it boots. An
//! entry replaces an earlier one of the same path.

use crate::about;
use std::collections::BTreeMap;
use std::fs;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

const FOLDER: u32 = 0o040_755;
const LINK: u32 = 0o120_777;
const PROGRAM: u32 = 0o100_755;
const TEXT: u32 = 0o100_644;

/// The folders that are links into `/usr`.
const MERGED: [&str; 4] = ["bin", "sbin", "lib", "lib64"];
/// Parts of the packages that would only cost memory, or time at each boot.
const NEEDLESS: [&str; 16] = [
    "usr/share/",
    // The guests need only `tc` of iproute2. Their `ip` is that of busybox.
    "usr/bin/ip",
    "usr/sbin/ip",
    // Of QEMU's tools they need only `qemu-io`.
    "usr/bin/qemu-img",
    "usr/bin/qemu-nbd",
    "usr/bin/qemu-storage-daemon",
    "usr/bin/python",
    "usr/lib/python",
    "usr/lib/x86_64-linux-gnu/gconv",
    "usr/lib/x86_64-linux-gnu/perl",
    "usr/lib/x86_64-linux-gnu/libperl",
    "usr/lib/udev/hwdb",
    "usr/lib/systemd/system-generators",
    "usr/lib/systemd/system-environment-generators",
    "usr/lib/systemd/system/sysinit.target.wants",
    "usr/lib/systemd/system/sockets.target.wants",
];
/// The rules of udev that multipath and LVM need. Each further rule slows every change of a device.
const UDEV_RULES: [&str; 5] = ["50-udev-default", "55-dm", "55-scsi-sg3_id", "56-lvm", "95-dm-notify"];
/// The kernel's modules for all guests, and for each role. Modules that they name are added.
const MODULES: &str =
    "crc32c_generic crct10dif_generic crc64_rocksoft_generic virtio_pci virtio_net virtio_console dm_mod";
const MODULES_OF_ROLES: [(&str, &str); 2] = [
    ("host", "sd_mod sg iscsi_tcp scsi_dh_alua dm_multipath dm_service_time i6300esb nfsv3 nfsv4"),
    ("array", "virtio_blk target_core_iblock iscsi_target_mod nfsd ext4 ifb sch_ingress sch_plug cls_u32 act_mirred"),
];

macro_rules! files {
    ($folder:literal: $($name:literal)*) => { &[$(($name, include_str!(concat!($folder, $name)))),*] };
}

const SCRIPTS: &[(&str, &str)] = files!("../guest/": "agent" "attach" "await" "collect" "forget-keys" "holder" "init" "outputs" "serve" "serve-files" "tend" "vgchange" "volumes" "writer");
const SETTINGS: &[(&str, &str)] = files!("../guest/etc/":
    "group" "passwd" "iscsi/iscsid.conf" "lvm/lvm.conf" "systemd/journald.conf"
    "systemd/system/agent.service" "systemd/system/basic.target" "systemd/system/lab.target"
    "systemd/system/lvmlockd.service.d/00-options.conf" "systemd/system/multipathd.service"
    "systemd/system/sysinit.target" "systemd/system/systemd-journald.service.d/slow.conf");

/// An archive that is being written.
#[derive(Default)]
pub(crate) struct Archive(Vec<u8>);

impl Archive {
    /// Returns the unpacked packages in `root`, with the needed modules of the unpacked kernel.
    pub(crate) fn of_packages(root: &Path, kernel: &Path) -> Result<Vec<u8>, String> {
        let mut archive = Archive::default();
        for folder in ["usr", "proc", "sys", "dev", "run", "tmp", "lab", "lab/modules"] {
            archive.add(folder, FOLDER, b"");
        }
        for folder in MERGED {
            archive.add(&format!("usr/{folder}"), FOLDER, b"");
            archive.add(folder, LINK, format!("usr/{folder}").as_bytes());
        }
        archive.add_tree(root, &|path| match path.strip_prefix("usr/lib/udev/rules.d/") {
            Some(rule) => UDEV_RULES.iter().any(|wanted| rule.starts_with(wanted)),
            None => !NEEDLESS.iter().any(|needless| path.starts_with(needless)),
        })?;
        archive.add("usr/bin/sh", LINK, b"bash");
        archive.add("var/run", LINK, b"/run");
        archive.add_modules(kernel)?;
        Ok(archive.end())
    }

    /// Returns leaselab's scripts and settings.
    pub(crate) fn of_own_files() -> Vec<u8> {
        let mut archive = Archive::default();
        for (name, text) in SCRIPTS {
            archive.add(&format!("lab/{name}"), PROGRAM, text.as_bytes());
        }
        for (name, text) in SETTINGS {
            let path = format!("etc/{name}");
            path.match_indices('/').for_each(|(end, _)| archive.add(&path[..end], FOLDER, b""));
            archive.add(&path, TEXT, text.as_bytes());
        }
        archive.end()
    }

    pub(crate) fn of_overlay(overlay: &Path) -> Result<Vec<u8>, String> {
        let mut archive = Archive::default();
        archive.add_tree(overlay, &|_| true)?;
        Ok(archive.end())
    }

    fn add(&mut self, path: &str, mode: u32, content: &[u8]) {
        // Inode, mode, owner, group, links, time, size, four numbers of devices, the length of the path, checksum.
        let fields = [0, mode, 0, 0, 1, 0, content.len() as u32, 0, 0, 0, 0, path.len() as u32 + 1, 0];
        let header = format!("070701{}{path}\0", fields.map(|field| format!("{field:08x}")).concat());
        for part in [header.as_bytes(), content] {
            self.0.extend_from_slice(part);
            self.0.resize(self.0.len().next_multiple_of(4), 0);
        }
    }

    fn end(mut self) -> Vec<u8> {
        self.add("TRAILER!!!", 0, b"");
        self.0
    }

    /// Adds what lies below a folder, if `is_wanted` accepts its path in the guest. Links are not followed.
    fn add_tree(&mut self, root: &Path, is_wanted: &dyn Fn(&str) -> bool) -> Result<(), String> {
        for file in files_below(root)? {
            let path = file.strip_prefix(root).expect("it lies below").to_string_lossy();
            let is_merged = MERGED.contains(&path.split('/').next().unwrap_or_default());
            let in_guest = if is_merged { format!("usr/{path}") } else { path.to_string() };
            if MERGED.contains(&&*path) || !is_wanted(&in_guest) {
                continue;
            }
            let facts = fs::symlink_metadata(&file).map_err(about(&file))?;
            if facts.is_symlink() {
                let target = fs::read_link(&file).map_err(about(&file))?;
                // Debian 12 links /usr/bin/x to /bin/x, which is the same file in the guest.
                if in_guest.strip_prefix("usr").is_none_or(|unmerged| target != Path::new(unmerged))
                    && target != Path::new("/").join(&in_guest)
                {
                    self.add(&in_guest, LINK, target.as_os_str().as_bytes());
                }
            } else if facts.is_dir() {
                self.add(&in_guest, FOLDER, b"");
            } else if facts.is_file() {
                let mode = if facts.mode() & 0o100 == 0 { TEXT } else { PROGRAM };
                self.add(&in_guest, mode, &fs::read(&file).map_err(about(&file))?);
            }
        }
        Ok(())
    }

    /// Adds the modules, and for each role the order in which `init` loads them.
    fn add_modules(&mut self, kernel: &Path) -> Result<(), String> {
        let name_of = |path: &Path| Some(path.file_name()?.to_str()?.strip_suffix(".ko")?.replace('-', "_"));
        let files = files_below(kernel)?.into_iter().filter_map(|path| Some((name_of(&path)?, path))).collect();
        for (role, names) in MODULES_OF_ROLES {
            let mut order = Vec::new();
            for name in MODULES.split(' ').chain(names.split(' ')) {
                self.add_module(name, &files, &mut order)?;
            }
            self.add(&format!("lab/modules/{role}"), TEXT, (order.join("\n") + "\n").as_bytes());
        }
        Ok(())
    }

    /// Appends a module to `order`, after those that it depends on.
    fn add_module(
        &mut self,
        name: &str,
        files: &BTreeMap<String, PathBuf>,
        order: &mut Vec<String>,
    ) -> Result<(), String> {
        if order.iter().any(|added| added == name) {
            return Ok(());
        }
        let file = files.get(name).ok_or_else(|| format!("Debian's kernel has no module {name}"))?;
        let module = fs::read(file).map_err(about(file))?;
        let needs = module.split(|byte| *byte == 0).find_map(|text| text.strip_prefix(b"depends="));
        for need in String::from_utf8_lossy(needs.unwrap_or_default()).split_terminator(',') {
            self.add_module(&need.replace('-', "_"), files, order)?;
        }
        self.add(&format!("lab/modules/{name}.ko"), TEXT, &module);
        order.push(name.to_owned());
        Ok(())
    }
}

/// Returns all paths below a folder in a fixed order, each folder before its content.
pub(crate) fn files_below(folder: &Path) -> Result<Vec<PathBuf>, String> {
    let mut all = Vec::new();
    for entry in fs::read_dir(folder).map_err(about(folder))? {
        let entry = entry.map_err(about(folder))?;
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            all.extend(files_below(&entry.path())?);
        }
        all.push(entry.path());
    }
    all.sort();
    Ok(all)
}
