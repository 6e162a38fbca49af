//! Carries out operations on the resource index of a disk image. The engine (`lease-core`) does the work. It does no
//! I/O itself, but asks for reads and writes, which this file serves from the image.
//!
//! The engine assumes that no other host uses the disk ("direct"), and does not check any leases. So the disk must not
//! be in use, as with `sanlock direct`. Each I/O of the engine is carried out on the file at once, so the engine's
//! clock does not advance.
//!
//! If the engine refuses an operation, that is returned as an answer with sanlock's result code, not as an error.

#[doc(hidden)]
pub use crate::released::*;

use crate::{ImageError, wrong_sizes};
use lease_core::api::{
    Answer, ClientId, DiskId, IndexOperation, Input, IoResult, Output, Place, PreviousRun, ReadData, Request, RequestId,
};
use lease_core::format::{Geometry, Name, strings, trimmed};
use lease_core::numbers::Time;
use lease_core::profile::{Config, Parameters, Profile};
use lease_core::{Engine, Refusal};
use std::collections::VecDeque;
use std::fmt;
use std::fs::{File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::Path;

/// Bytes of the pieces into which reads are split: the smallest sector size.
const UNIT: usize = 512;
/// The constant time on the engine's clock, some time after the boot.
const NOW: Time = Time::from_secs(1_000);
/// The errno for an I/O error that has no number of its own.
const EIO: u16 = 5;

/// The location of an index: `LS:OFFSET`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Index {
    /// The name of the lockspace.
    pub lockspace: Name,
    /// The byte offset of the index in the image.
    pub offset: u64,
}

impl Index {
    /// Parses `LS:OFFSET`. Escapes are removed from the name.
    ///
    /// # Errors
    ///
    /// If the text has another form, or the name is empty or too long.
    pub fn parse(text: &str) -> Result<Index, ImageError> {
        let parts = strings::split(text);
        let [lockspace, offset] = parts[..] else {
            return Err(ImageError::new(text, "LS:OFFSET", format_args!("{} parts", parts.len())));
        };
        // sanlock's own form has a path between the two parts. Leave it empty.
        let parsed = strings::Rindex::parse(&format!("{lockspace}::{offset}"));
        let parsed = parsed.map_err(|error| ImageError::string(text, &error))?;
        Ok(Index { lockspace: parsed.lockspace, offset: parsed.offset })
    }
}

/// Parses an entry of an index as the user names it: `NAME`, `NAME:OFFSET` or `:OFFSET`. A missing name is empty, a
/// missing offset is 0.
///
/// # Errors
///
/// If the text has another form, or the name is too long.
pub fn entry(text: &str) -> Result<(Name, u64), ImageError> {
    let parsed = strings::Rentry::parse(text).map_err(|error| ImageError::string(text, &error))?;
    Ok((parsed.name.unwrap_or(Name::EMPTY), parsed.offset.unwrap_or(0)))
}

/// The answer of the engine.
pub type IndexAnswer = Result<Answer, Refusal>;

/// Carries out one operation on the index of an image. `profile` says which behaviours the engine has.
///
/// # Errors
///
/// If the file is missing, is not a file, or cannot be written. A refusal of the engine is not an error.
pub fn operate(
    path: &Path,
    index: Index,
    operation: IndexOperation,
    profile: Profile,
) -> Result<IndexAnswer, ImageError> {
    let changes = !matches!(operation, IndexOperation::Lookup { .. });
    let file = open(path, changes)?;
    let mut write = |offset, length, bytes: &[u8]| serve_write(&file, offset, length, bytes);
    let answer = run_engine(&file, index, operation, profile, &mut write);
    file.sync_all().map_err(|error| ImageError::io(path.display(), "to be written", error))?;
    Ok(answer)
}

/// Returns the bytes that [`operate`] would write, and writes none. No operation reads what it has written.
///
/// # Errors
///
/// If the file is missing, or is not a file.
pub fn writes(
    path: &Path,
    index: Index,
    operation: IndexOperation,
    profile: Profile,
) -> Result<Vec<Range<u64>>, ImageError> {
    let mut all = Vec::new();
    let mut note = |offset: u64, length, _: &[u8]| {
        // A write beyond 2^63 bytes fails.
        all.extend(offset.checked_add(length).filter(|end| i64::try_from(*end).is_ok()).map(|end| offset..end));
        Ok(IoResult::Written)
    };
    let _ = run_engine(&open(path, false)?, index, operation, profile, &mut note);
    Ok(all)
}

fn open(path: &Path, for_writing: bool) -> Result<File, ImageError> {
    let open = OpenOptions::new().read(true).write(for_writing).open(path);
    let file = open.map_err(|error| ImageError::io(path.display(), "a disk image", error))?;
    let metadata = file.metadata().map_err(|error| ImageError::io(path.display(), "a disk image", error))?;
    if metadata.is_dir() {
        return Err(ImageError::new(path.display(), "a disk image", "a directory"));
    }
    Ok(file)
}

/// Boots an engine, sends it the operation, and carries out its reads on the file. `write` gets the offset, the length
/// and the first bytes of each write. Returns the engine's answer.
fn run_engine(
    file: &File,
    index: Index,
    operation: IndexOperation,
    profile: Profile,
    write: &mut impl FnMut(u64, u64, &[u8]) -> io::Result<IoResult>,
) -> IndexAnswer {
    let host_name = Name::from_text("leaselab").expect("is short");
    let parameters = Parameters { workers: 1, ..Parameters::default() };
    let mut outputs = Vec::new();
    let mut engine = Engine::boot(Config { host_name, profile, parameters }, PreviousRun::Gone, NOW, &mut outputs);
    // The image is the engine's only disk, and this is its only request.
    let place = Place { disk: DiskId(0), offset: index.offset };
    let request = Request::Index { lockspace: index.lockspace, place, direct: true, operation };
    let mut inputs = VecDeque::from([Input::Request { id: RequestId(0), client: ClientId::ADMIN, request }]);
    while let Some(input) = inputs.pop_front() {
        engine.handle(NOW, input, &mut outputs);
        for output in outputs.drain(..) {
            let (slot, result) = match output {
                Output::Reply { result, .. } => return result,
                Output::Read { slot, offset, length, .. } => (slot, serve_read(file, offset, length)),
                Output::Write { slot, offset, length, bytes, .. } => (slot, write(offset, length, &bytes)),
                // The engine needs no wake-ups here, because no I/O is late.
                _ => continue,
            };
            // The engine gets an error of the file as an errno, like that of a disk.
            let result = result.unwrap_or_else(|error| {
                IoResult::Failed(error.raw_os_error().and_then(|errno| u16::try_from(errno).ok()).unwrap_or(EIO))
            });
            inputs.push_back(Input::IoDone { slot, result });
        }
    }
    unreachable!("an engine whose I/O is over has answered")
}

/// Carries out a read of the engine, and packs the bytes into runs of equal pieces. The result is `Short` if the file
/// ends too early.
fn serve_read(mut file: &File, offset: u64, length: u64) -> io::Result<IoResult> {
    let mut bytes = Vec::new();
    file.seek(SeekFrom::Start(offset))?;
    file.take(length).read_to_end(&mut bytes)?;
    if (bytes.len() as u64) < length {
        return Ok(IoResult::Short);
    }
    let mut data = ReadData { unit: UNIT as u32, runs: Vec::new() };
    for piece in bytes.chunks(UNIT) {
        let piece = trimmed(piece);
        match data.runs.last_mut() {
            Some((count, last)) if *last == piece => *count += 1,
            _ => data.runs.push((1, piece)),
        }
    }
    Ok(IoResult::Read(data))
}

/// Carries out a write of the engine. Fills `bytes` up to `length` with zeros.
fn serve_write(mut file: &File, offset: u64, length: u64, bytes: &[u8]) -> io::Result<IoResult> {
    let mut whole = bytes.to_vec();
    whole.resize(usize::try_from(length).expect("an area has at most 8 MiB"), 0);
    file.seek(SeekFrom::Start(offset))?;
    file.write_all(&whole)?;
    Ok(IoResult::Written)
}

/// An answer as `sanlock direct` prints it. For operations that only `sanlock client` has, as that prints it.
#[derive(Debug)]
pub struct Printed<'a> {
    /// The name of the operation.
    pub action: &'a str,
    /// The answer.
    pub told: &'a IndexAnswer,
}

impl fmt::Display for Printed<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The result is 0, or the code of the refusal.
        writeln!(f, "{} done {}", self.action, self.told.as_ref().err().map_or(0, |why| why.code()))?;
        match self.told {
            Ok(Answer::Indexed { offset, .. }) if self.action == "create_resource" => writeln!(f, "offset {offset}"),
            Ok(Answer::Indexed { name, offset }) if name.is_empty() => writeln!(f, "name - offset {offset}"),
            Ok(Answer::Indexed { name, offset }) => writeln!(f, "name {name} offset {offset}"),
            _ => Ok(()),
        }
    }
}

/// Returns the sizes of a sector and of an area for a new index: the given ones or, if neither is given, 512 bytes and
/// 1 MiB, as sanlock takes for any file. `path` is only for the error.
///
/// # Errors
///
/// If the sizes are invalid.
pub fn sizes(path: &Path, sector: Option<u32>, align: Option<u64>) -> Result<Geometry, ImageError> {
    match (sector, align) {
        (None, None) => Ok(Geometry::S512A1M),
        (sector, align) => sector
            .zip(align)
            .and_then(|(sector, align)| Geometry::from_sizes(sector, align))
            .ok_or_else(|| wrong_sizes(path.display(), sector, align.unwrap_or_default())),
    }
}
