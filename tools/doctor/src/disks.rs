//! Reads lease disks in the forms that users have: volumes, copies, folders of both, and the output of `sanlock direct
//! dump` and `read_leader`.
//!
//! The result is one `Disk` with the lockspaces and resources of all files, which the doctor then checks. `news` is a
//! callback that gets the name of the file being read, so that the caller can tell which disk hangs. The metadata
//! volume of the hosted engine has no leases.

use crate::foreign;
use crate::reader::Reader;
use domain::hosted::{self, HostedEngine};
use images::disk::{Disk, examine, has_leases};
use images::dump::Dump;
use images::read_leader::ReadLeader;
use inputs::head::{after_file_names, bare};
use inputs::{Source, Unreadable};
use std::collections::BTreeSet;
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileTypeExt as _;
use std::path::{Path, PathBuf};

/// A longer text that begins as a log is searched for nothing else.
const LONG_LOG: usize = 5 << 20;
/// The caller is notified after each read, and after so many lines. Else a long text would look like a disk that hangs.
const NEWS_LINES: u64 = 10_000;
/// At most this many bytes of a text are read. The output for one lease takes 130 bytes.
pub(crate) const TEXT_MAX: usize = 64 << 20;

/// Volumes of oVirt that are in the same folder as its leases, but contain none.
const WITHOUT_LEASES: [&str; 4] = ["metadata", "inbox", "outbox", "master"];

/// Reads several lease disks, or folders with them, as one. Skips the hosted engine's metadata and, among several
/// paths, oVirt's volumes without leases. Calls `news` from time to time with the name of the disk that is being read.
///
/// # Errors
///
/// Fails if one of them cannot be read or is not a lease disk.
pub fn read(paths: &[impl AsRef<Path>], news: &mut dyn FnMut(&str)) -> Result<Disk, Unreadable> {
    read_among(paths, &mut |_, _, _| Ok(false), news)
}

/// Gets a file or folder without leases, the bytes that were read of a file, and `news`. Returns whether it takes it.
pub type Others<'a> = dyn FnMut(&Path, &[u8], &mut dyn FnMut(&str)) -> Result<bool, Unreadable> + 'a;

/// Does the same as [`read`], but first offers each path without leases to `others`.
///
/// # Errors
///
/// Fails if a path cannot be read, or is neither a lease disk nor taken by `others`.
pub fn read_among(
    paths: &[impl AsRef<Path>],
    others: &mut Others<'_>,
    news: &mut dyn FnMut(&str),
) -> Result<Disk, Unreadable> {
    let mut all = Disk::default();
    let has_no_leases =
        |path: &Path| path.file_name().is_some_and(|name| WITHOUT_LEASES.iter().any(|known_name| name == *known_name));
    let mut read_paths = BTreeSet::new();
    for path in paths.iter().map(AsRef::as_ref) {
        // A volume may have several names. Without this check, each of its leases would seem to be at several places.
        if path.canonicalize().is_ok_and(|path| !read_paths.insert(path)) {
            continue;
        }
        if path.is_dir() {
            all.extend(read_folder(path, others, news)?);
        } else if (paths.len() == 1 || !has_no_leases(path)) && read_hosted_engine(path, news).is_none() {
            all.extend(read_disk(path, others, news)?);
        }
    }
    Ok(all)
}

/// Converts an I/O error into the message for the user. Adds a hint about NFS if permission was denied.
fn unreadable(path: &Path, error: &io::Error) -> Unreadable {
    let hint = match error.kind() {
        ErrorKind::PermissionDenied => "; on NFS root may not read it: run this as the user vdsm (uid 36)",
        _ => "",
    };
    let error = error.to_string();
    // Leave out "(os error 2)", which does not help users.
    let error = error.split(" (os error").next().unwrap_or(&error);
    Unreadable { name: path.display().to_string(), why: format!("cannot read it: {error}{hint}") }
}

/// Reads a file or a device as the metadata volume of the hosted engine. `None`: it is something else. A pipe is not
/// tried, because it can be read only once. First calls `news` with its name.
pub(crate) fn read_hosted_engine(path: &Path, news: &mut dyn FnMut(&str)) -> Option<HostedEngine> {
    news(&path.display().to_string());
    path.metadata().ok().filter(|metadata| metadata.is_file() || metadata.file_type().is_block_device())?;
    if Reader::open(path).ok()?.is_log() {
        return None;
    }
    let read = |length| HostedEngine::read(Reader::open(path).ok()?.read(0, length).ok()?);
    // oVirt's host ids end at 250, so the first MiB shows what the volume is.
    read(1 << 20).and_then(|_| read(hosted::LENGTH))
}

/// Returns the files in a folder and its subfolders, and the block devices directly in the folder, sorted by path.
pub(crate) fn list_files(folder: &Path) -> Result<Vec<PathBuf>, Unreadable> {
    let sources = inputs::sources(folder, None)?;
    let mut paths = sources.iter().filter_map(Source::path).map(Path::to_owned).collect::<Vec<PathBuf>>();
    // Logical volumes are links to block devices, which `inputs::sources` does not return.
    let entries = std::fs::read_dir(folder).map_err(|error| unreadable(folder, &error))?;
    let is_device = |path: &PathBuf| path.metadata().is_ok_and(|metadata| metadata.file_type().is_block_device());
    paths.extend(entries.filter_map(Result::ok).map(|entry| entry.path()).filter(is_device));
    paths.sort();
    Ok(paths)
}

/// Reads all lease disks in a folder and its subfolders. Skips other files, but fails if there is no lease disk at all.
fn read_folder(folder: &Path, others: &mut Others<'_>, news: &mut dyn FnMut(&str)) -> Result<Disk, Unreadable> {
    let (paths, mut all) = (list_files(folder)?, Disk::default());
    for path in &paths {
        news(&path.display().to_string());
        let mut reader = Reader::open(path).map_err(|error| unreadable(path, &error))?;
        let found = has_leases(reader.length, &mut |offset, size| {
            news(&path.display().to_string());
            Ok(reader.read(offset, size)?.to_vec())
        });
        if found.map_err(|error| unreadable(path, &error))? {
            all.extend(read_disk(path, others, news)?);
        }
    }
    if !others(folder, &[], news)? && all.volumes.is_empty() {
        let why = format!("expected lease disks in this directory, found {} files without leases", paths.len());
        Err(Unreadable { name: folder.display().to_string(), why })
    } else {
        Ok(all)
    }
}

/// Reads one file or device as a lease disk or, if it has only other data, as the output of `sanlock direct`. If
/// it is neither, the error says what kind of file it is.
fn read_disk(path: &Path, others: &mut Others<'_>, news: &mut dyn FnMut(&str)) -> Result<Disk, Unreadable> {
    let name = path.display().to_string();
    news(&name);
    let mut reader = Reader::open(path).map_err(|error| unreadable(path, &error))?;
    let is_log = reader.is_log();
    if is_log {
        // A file is read again, line by line. A pipe cannot be.
        let limit = if path.is_file() { LONG_LOG } else { TEXT_MAX };
        let text = read_if_text(&mut reader, limit, &mut || news(&name)).unwrap_or_default();
        if text.len() >= LONG_LOG
            && text.rchunks(4096).next().is_some_and(foreign::is_text)
            && others(path, &text, news)?
        {
            return Ok(Disk::default());
        }
    }
    let length = reader.length;
    let disk = examine(length, &mut |offset, size| reader.read_with_news(offset, size, is_log, &mut || news(&name)));
    // Of all inputs, only a log is of use without its end.
    if disk.as_ref().is_err_and(inputs::is_cut_off) && path.is_file() && others(path, &[], news).unwrap_or(false) {
        return Ok(Disk::default());
    }
    let mut disk = disk.map_err(|error| unreadable(path, &error))?;
    let is_empty = reader.read(0, 4096).map_err(|error| unreadable(path, &error))?.is_empty();
    let has_only_other_data = disk.geometry.is_none() && !disk.unknown.is_empty();
    if is_empty || has_only_other_data {
        let text =
            read_if_text(&mut reader, TEXT_MAX, &mut || news(&name)).map_err(|error| unreadable(path, &error))?;
        disk = match parse_lines(&text, &mut || news(&name)) {
            Some(disk) => disk,
            None if others(path, &text, news)? => return Ok(Disk::default()),
            None => {
                let why = format!("expected a lease disk, found {}", foreign::describe(&text));
                return Err(Unreadable { name, why });
            }
        };
    }
    // The size of a device need not be a multiple of the area size. So an empty area at its end is not a problem.
    if !path.is_file() {
        disk.cuts.retain(|cut| !cut.empty);
    }
    disk.volumes.iter_mut().for_each(|volume| volume.name.clone_from(&name));
    Ok(disk)
}

/// Reads all bytes from the start if they are text, up to `limit`. Otherwise, reads only the first MiB.
fn read_if_text(reader: &mut Reader, limit: usize, news: &mut dyn FnMut()) -> io::Result<Vec<u8>> {
    const PART: usize = 1 << 20;
    let is_log = reader.is_log();
    let mut bytes = reader.read_with_news(0, PART, is_log, news)?;
    // An incomplete part means that the file has ended.
    while bytes.len() % PART == 0 && !bytes.is_empty() && bytes.len() < limit && foreign::is_text(&bytes) {
        let more = reader.read_with_news(bytes.len() as u64, PART, is_log, news)?;
        if more.is_empty() {
            break;
        }
        bytes.extend(more);
    }
    Ok(bytes)
}

/// Returns the disk that a text describes, if the text has the output of `sanlock direct dump` or `read_leader`. Each
/// of the two kinds becomes a volume.
pub fn parse_text(bytes: &[u8]) -> Option<Disk> {
    parse_lines(bytes, &mut || ())
}

fn parse_lines(bytes: &[u8], news: &mut dyn FnMut()) -> Option<Disk> {
    let source = Source::text("", None, bytes);
    let mut lines = source.lines().ok()?;
    let (mut dump, mut leaders, mut unread) = (Dump::default(), ReadLeader::default(), 0);
    for number in 1_u64.. {
        let Ok(Some(line)) = lines.next() else { break };
        if number.is_multiple_of(NEWS_LINES) {
            news();
        }
        let line = bare(line);
        // People paste the command together with its output.
        if line.is_empty() || line.contains("sanlock direct") {
            leaders.interrupt();
            continue;
        }
        // Try the line as it is, and then without the file name and the line number that `grep` writes before it.
        let mut read = |text: &str| leaders.line(text) || dump.line(text);
        if !(read(&line) || after_file_names(&line).any(&mut read)) {
            leaders.interrupt();
            unread += 1;
        }
    }
    [dump.end(unread), leaders.end(unread)].into_iter().flatten().reduce(|mut all, disk| {
        all.extend(disk);
        all
    })
}
