//! Decides which host a file is from. Only a status names its host, so other outputs go by folder and file name.

use crate::status::file::{File, own_name};
use inputs::Source;
pub(crate) use inputs::exports::without_uuid as short;
use inputs::status::Status;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// What the path of a file says about its host.
#[derive(Debug)]
pub(crate) struct Origin {
    folder: String,
    /// The part of the file's name that may name a host.
    tag: Option<String>,
    /// Whether the name has the form `HOST.COMMAND`.
    is_explicit: bool,
    /// The real path of the folder that has the file. `None`: it is no file.
    parent: Option<PathBuf>,
}

impl Origin {
    /// Whether both files are in the folder of one host, and their names do not name different hosts.
    pub(crate) fn is_like(&self, other: &Origin) -> bool {
        self.is_beside(other) && (self.tag == other.tag || self.tag.is_none() || other.tag.is_none())
    }

    /// Returns the parts of the path that may be the name of the host.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.tag.as_deref().into_iter().chain(self.folder.rsplit('/').next())
    }

    pub(crate) fn is_beside(&self, other: &Origin) -> bool {
        self.folder == other.folder
    }

    /// Whether the file is in the folder with this real path, or below it.
    pub(crate) fn is_within(&self, folder: &Path) -> bool {
        self.parent.as_ref().is_some_and(|parent| parent.starts_with(folder))
    }

    pub(crate) fn of(source: &Source) -> Origin {
        let parent = source.path().filter(|_| source.is_lasting()).and_then(Path::parent);
        let parent = parent.and_then(|parent| Path::new(".").join(parent).canonicalize().ok());
        let Some(path) = source.path().filter(|_| source.host.is_none() && source.is_lasting()) else {
            return Origin { folder: source.host.clone().unwrap_or_default(), tag: None, is_explicit: false, parent };
        };
        let (name, tag) = (path.file_name().unwrap_or_default().to_string_lossy(), inputs::host_in_file_name(path));
        let is_explicit = name.split_once('.').is_some_and(|(first, rest)| {
            tag.as_deref() == Some(first) && !["txt", "out", "log", "gz", "xz"].contains(&rest)
        });
        let folder = inputs::host_folder(path.strip_prefix(".").unwrap_or(path)).display().to_string();
        Origin { folder, tag, is_explicit, parent }
    }
}

/// The names of the hosts in findings.
pub(super) struct Labels<'a> {
    folders: BTreeMap<&'a str, Vec<&'a File>>,
    daemons: BTreeSet<&'a str>,
}

fn daemons<'a>(files: &[&'a File]) -> BTreeSet<&'a str> {
    files.iter().flat_map(|file| &file.outputs.statuses).filter_map(own_name).collect()
}

/// Whether no witness answers twice in these files.
fn may_be_one_host(files: &[&File]) -> bool {
    let (mut heard, mut groups) = (BTreeSet::new(), BTreeSet::new());
    daemons(files).len() <= 1
        && files
            .iter()
            .flat_map(|file| file.outputs.witnesses().chain(file.outputs.silent))
            .all(|witness| heard.insert(witness))
        && files.iter().flat_map(|file| &file.outputs.lvm.locks.groups).all(|group| groups.insert(&group.name))
}

impl<'a> Labels<'a> {
    pub(super) fn new(files: &'a [File]) -> Labels<'a> {
        let mut folders = BTreeMap::<_, Vec<_>>::new();
        for file in files {
            folders.entry(file.origin.folder.as_str()).or_default().push(file);
        }
        Labels { folders, daemons: daemons(&Vec::from_iter(files)) }
    }

    /// A daemon cuts the name of its host, so the UUID stays if the rest is ambiguous.
    fn unique(&self, name: &str) -> String {
        let is_ambiguous = self.daemons.iter().any(|other| *other != name && short(other) == short(name));
        if is_ambiguous { name } else { short(name) }.to_owned()
    }

    /// Returns the host of a status. `None`: it names none, as the output of `gets`.
    pub(super) fn of_daemon(&self, status: &Status) -> Option<String> {
        own_name(status).map(|name| self.unique(name))
    }

    /// Returns the host of the other outputs in a file. `None`: it may be one of several.
    pub(super) fn of_file(&self, file: &File) -> Option<String> {
        if !may_be_one_host(&[file]) {
            return None;
        }
        let daemon = |files: &[&File]| daemons(files).first().map(|name| self.unique(name));
        let is_daemon = |tag: &&String| self.daemons.iter().any(|name| short(name) == *tag);
        let Origin { folder, tag, .. } = &file.origin;
        if let Some(host) = daemon(&[file]).or_else(|| tag.as_ref().filter(is_daemon).cloned()) {
            return Some(host);
        }
        let beside = &self.folders[folder.as_str()];
        let tags = beside.iter().filter_map(|file| file.origin.tag.as_ref()).collect::<BTreeSet<_>>();
        let explicit = beside.iter().filter(|file| file.origin.is_explicit).filter_map(|file| file.origin.tag.as_ref());
        let explicit = explicit.collect::<BTreeSet<_>>();
        let names_hosts = explicit.len() > 1 || tags.len() > 1 && tags.iter().any(is_daemon);
        if !names_hosts && may_be_one_host(beside) {
            let named = daemon(beside).or_else(|| explicit.first().copied().cloned());
            // A pipe or a loose file may belong to a host in another folder.
            if folder.is_empty() && self.folders.len() > 1 {
                return named;
            }
            return named.or_else(|| Some(if folder.is_empty() { "the host" } else { folder }.to_owned()));
        }
        let alike = beside.iter().copied().filter(|file| file.origin.tag == *tag).collect::<Vec<_>>();
        match (may_be_one_host(&alike), tag) {
            // Nothing shows whether the tag names a host or a command.
            (true, _) if !file.origin.is_explicit && may_be_one_host(beside) => daemon(&alike),
            (true, _) => daemon(&alike).or_else(|| tag.clone()),
            (false, None) if daemons(beside).is_empty() => Some(file.name.clone()),
            (false, _) => None,
        }
    }
}
