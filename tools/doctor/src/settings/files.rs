//! Finds and opens the configuration files of a host.
//!
//! The user gives the doctor a host's `/etc`, a copy of it, a folder with copies of single files, or a support archive.

use crate::findings::Finding;
use inputs::Source;
use lease_core::printable::shown;
use std::fmt;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// The largest file that is read, in bytes. A device or a disk image in place of a configuration file must not fill the
/// memory.
const LONGEST: u64 = 16 << 20;

/// Files and folders that show that a folder is an `/etc`, or contains copies of single files.
const SIGNS: [&str; 18] = [
    "multipath.conf",
    "multipath/conf.d",
    "sanlock.conf",
    "sanlock/sanlock.conf",
    "default/sanlock",
    "default/wdmd",
    "sysconfig/sanlock",
    "sysconfig/wdmd",
    "vdsm.conf",
    "vdsm",
    "qemu.conf",
    "libvirt",
    "systemd/system",
    "lvm/lvmlocal.conf",
    "lvmlocal.conf",
    "sysconfig/lvmlockd",
    "default/lvmlockd",
    "fstab",
];

/// Why a folder has no usable configuration: what was expected there, and what was found.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NoSettings(pub(super) String);

impl fmt::Display for NoSettings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A configuration file that was read.
#[derive(Clone, Debug)]
pub(super) struct File {
    /// The path with which the user can open the file.
    pub(super) path: PathBuf,
    /// The content, converted to UTF-8 with a line feed at the end of each line.
    pub(super) text: String,
    /// A property of the original bytes that programs on Linux do not expect, such as another encoding.
    pub(super) oddity: Option<&'static str>,
}

impl File {
    pub(super) fn line(&self, number: usize) -> String {
        format!("{}:{number}", name_of(&self.path))
    }
}

/// Returns a path in a form that is safe to print.
pub(super) fn name_of(path: &Path) -> String {
    shown(path.as_os_str().as_encoded_bytes()).to_string()
}

/// The configuration of one host: its `/etc`, and the folders beside that if they are available.
pub(super) struct Folder {
    /// The folder that stands for the host's `/etc`.
    etc: PathBuf,
    /// The folder that contains `etc`. `None` for a folder with copies of single files.
    root: Option<PathBuf>,
    /// A finding for each file that exists but cannot be read.
    pub(super) unreadable: Vec<Finding>,
}

impl Folder {
    /// Finds the `/etc` of a host. That is `folder` itself, or `etc` in it. Otherwise, searches each subfolder in this
    /// way, because support archives unpack into a folder of their own. If nothing is found, takes `folder` as a folder
    /// with single files. Fails if `folder` cannot be read, or has the folders of several hosts.
    pub(super) fn find(folder: &Path) -> Result<Folder, NoSettings> {
        let refused = |found: &str| {
            let expected = "expected the directory /etc of a host, a copy of it or an unpacked support archive";
            NoSettings(format!("{}: {expected}, found {found}", name_of(folder)))
        };
        let entries = std::fs::read_dir(folder).map_err(|error| match error.kind() {
            ErrorKind::NotFound => refused("no such directory"),
            ErrorKind::NotADirectory => {
                refused("a file: give the directory that it is in, and unpack an archive first")
            }
            ErrorKind::PermissionDenied => refused("a directory that this user may not read"),
            _ => refused(&error.to_string()),
        })?;
        if let Some(host) = Folder::of_host(folder) {
            return Ok(host);
        }
        let mut below = entries.flatten().map(|entry| entry.path()).collect::<Vec<_>>();
        below.sort();
        let mut hosts = below.iter().filter_map(|path| Some((path, Folder::of_host(path)?)));
        match (hosts.next(), hosts.next()) {
            (None, _) => Ok(Folder::new(folder.to_owned(), None)),
            (Some((_, host)), None) => Ok(host),
            (Some((first, _)), Some((second, _))) => {
                Err(refused(&format!("those of several hosts: give one, {} or {}", name_of(first), name_of(second))))
            }
        }
    }

    /// Returns the subfolders with a configuration if there are several, and `folder` is no configuration itself.
    /// Otherwise returns `folder`.
    pub(super) fn hosts(folder: &Path) -> Vec<PathBuf> {
        let below = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
        let mut hosts = below.filter(|path| Folder::of_host(path).is_some()).collect::<Vec<_>>();
        hosts.sort();
        if hosts.len() > 1 && Folder::of_host(folder).is_none() { hosts } else { vec![folder.to_owned()] }
    }

    /// Returns the host's `/etc` as the user can open it.
    pub(super) fn name(&self) -> &Path {
        &self.etc
    }

    pub(super) fn real_path(&self) -> PathBuf {
        self.etc.canonicalize().unwrap_or_else(|_| self.etc.clone())
    }

    /// Returns the real path of the folder that has all files of the host.
    pub(super) fn home(&self) -> PathBuf {
        let etc = self.real_path();
        etc.parent().filter(|_| self.root.is_some()).unwrap_or(&etc).to_owned()
    }

    fn new(etc: PathBuf, root: Option<PathBuf>) -> Folder {
        Folder { etc, root, unreadable: Vec::new() }
    }

    /// Returns the configuration if this folder contains `etc`, is called `etc`, or has copies of single files.
    fn of_host(folder: &Path) -> Option<Folder> {
        if folder.join("etc").is_dir() {
            return Some(Folder::new(folder.join("etc"), Some(folder.to_owned())));
        }
        // The path "." has no file name.
        let with_name = match folder.file_name() {
            Some(_) => folder.to_owned(),
            None => folder.canonicalize().ok()?,
        };
        if with_name.file_name().is_some_and(|name| name == "etc") && with_name.is_dir() {
            let root = with_name.parent().map(Path::to_owned);
            return Some(Folder::new(with_name, root));
        }
        SIGNS.iter().any(|name| folder.join(name).exists()).then(|| Folder::new(folder.to_owned(), None))
    }

    /// Reads the first of these files that can be read. The names are relative to `/etc`. Adds a finding for a file
    /// that exists but cannot be read.
    pub(super) fn open(&mut self, names: &[&str]) -> Option<File> {
        names.iter().find_map(|name| self.read(self.etc.join(name)))
    }

    /// Returns where an absolute path of the host is on this machine. `None` if the user has not given that part of the
    /// host.
    pub(super) fn place_of(&self, absolute: &str) -> Option<PathBuf> {
        match absolute.strip_prefix("/etc/") {
            Some(below) => Some(self.etc.join(below)),
            None => Some(self.root.as_ref()?.join(absolute.trim_start_matches('/'))),
        }
    }

    /// Reads all files with this ending in some folders of the host, in the order of their names. Files with equal
    /// names are in the order of `folders`. Skips hidden files, and adds a finding for each file or folder that cannot
    /// be read.
    pub(super) fn read_all(&mut self, folders: &[&str], ending: &str) -> Vec<File> {
        let mut paths = Vec::new();
        for folder in folders {
            let Some(folder) = self.place_of(folder) else { continue };
            match std::fs::read_dir(&folder) {
                Ok(entries) => paths.extend(entries.flatten().map(|entry| entry.path())),
                Err(error) if error.kind() == ErrorKind::PermissionDenied => {
                    self.report_unreadable(&folder, "permission denied")
                }
                Err(_) => {}
            }
        }
        let name = |path: &PathBuf| path.file_name().unwrap_or_default().as_encoded_bytes().to_vec();
        paths.retain(|path| name(path).ends_with(ending.as_bytes()) && !name(path).starts_with(b"."));
        // The order of the entries in a folder is undefined, but their names are unique. So this order is always the
        // same.
        paths.sort_by_key(name);
        paths.into_iter().filter_map(|path| self.read(path)).collect()
    }

    /// Adds a finding that a file or folder exists, but was not checked.
    fn report_unreadable(&mut self, path: &Path, why: &str) {
        let finding = Finding::open("unreadable-file", name_of(path), format!("this file was not checked: {why}"));
        self.unreadable.push(finding.advise("read it as root, or from a copy"));
    }

    /// Reads a configuration file. `None`: it does not exist, is a folder, or cannot be read. The last case adds a
    /// finding.
    pub(super) fn read(&mut self, path: PathBuf) -> Option<File> {
        match path.metadata() {
            Ok(metadata) if metadata.is_dir() => return None,
            // With such a link, an administrator tells systemd to ignore a file.
            Ok(_) if path.read_link().is_ok_and(|target| target == Path::new("/dev/null")) => {
                return Some(File { path, text: String::new(), oddity: None });
            }
            Ok(metadata) if !metadata.is_file() || metadata.len() > LONGEST => {
                self.report_unreadable(&path, "no configuration file");
                return None;
            }
            // The file does not exist. If only the permission is missing, the read below reports that.
            Err(error) if error.kind() != ErrorKind::PermissionDenied => return None,
            _ => {}
        }
        let source = Source::file(&path, None);
        let text = source.lines().map(|lines| lines.oddity()).and_then(|oddity| Ok((source.read_text()?, oddity)));
        match text {
            Ok((text, oddity)) => Some(File { path, text, oddity }),
            Err(error) => {
                self.report_unreadable(&path, &error.why.trim_start_matches("cannot read it: ").to_lowercase());
                None
            }
        }
    }
}
