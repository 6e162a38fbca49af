//! Reads and writes a volume of a storage domain in a file or on a device.
//!
//! A file domain has its special volumes in `dom_md`. `ids` has the lockspace, and `xleases` the leases of machines.
//! The model plans operations on `xleases` against its trait `Volume`, which this file implements for real files.

use images::ImageError;
use lease_core::format::{Geometry, Leader, magic};
use model::xleases::volume::{Sectors, Shape, Volume, Write, bytes_of};
use std::fmt::Display;
use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// A volume in a file or on a device. It is opened for writing only while writes are applied.
#[derive(Debug)]
pub struct FileVolume {
    path: PathBuf,
    /// The volume, opened for reading.
    file: File,
    /// Its geometry, its size, and whether it can grow.
    shape: Shape,
}

/// Returns the error "PATH: expected ..., found ...".
pub(crate) fn file_error(path: &Path, expected: impl Display, found: impl Display) -> ImageError {
    ImageError {
        file: path.display().to_string(),
        expected: expected.to_string(),
        found: found.to_string(),
        source: None,
    }
}

impl FileVolume {
    /// Opens a volume. Takes the geometry from its first lease, or else from `given`, or else from the `ids` volume in
    /// the same folder.
    ///
    /// # Errors
    ///
    /// If it cannot be read, or the geometry is unknown, or its first lease contradicts `given`.
    pub fn open(path: &Path, given: Option<Geometry>) -> Result<FileVolume, ImageError> {
        let unreadable = |error| file_error(path, "a readable volume", error);
        let mut file = File::open(path).map_err(unreadable)?;
        let stated = stated_geometry(&file).map_err(unreadable)?;
        if let Some(other) = stated.filter(|stated| given.is_some_and(|given| given != *stated)) {
            let found = format!("leases with -Z {} -A {}M", other.sector(), other.align() >> 20);
            return Err(file_error(path, "the given sizes", found));
        }
        let of_ids = || stated_geometry(&File::open(path.with_file_name("ids")).ok()?).ok()?;
        let geometry = stated.or(given).or_else(of_ids);
        let geometry =
            geometry.ok_or_else(|| file_error(path, "a lease, an ids volume beside it, or -Z and -A", "none"))?;
        let size = file.seek(SeekFrom::End(0)).map_err(unreadable)?;
        // A file of 1 GiB outside a file domain is the copy of a logical volume, and must fit into it again.
        let grows = path.is_file() && (size != 1 << 30 || path.with_file_name("../dom_md").is_dir());
        Ok(FileVolume { path: path.to_owned(), file, shape: Shape { geometry, size, grows } })
    }

    /// Applies the writes in order. Each is on the storage before the next begins.
    ///
    /// # Errors
    ///
    /// If the file cannot be written.
    pub fn apply(self, writes: &[Write]) -> Result<(), ImageError> {
        let apply = |write: &Write| {
            let mut file = File::options().write(true).open(&self.path)?;
            file.seek(SeekFrom::Start(write.range.start))?;
            file.write_all(&bytes_of(&write.range, &write.sectors))?;
            file.sync_data()
        };
        writes.iter().try_for_each(apply).map_err(|error| file_error(&self.path, "to be written", error))
    }
}

impl Volume for FileVolume {
    fn shape(&self) -> Shape {
        self.shape
    }

    /// Returns the sectors in a range that are not all zero. Beyond the end of the volume, there are none.
    fn read(&self, range: Range<u64>) -> io::Result<Sectors> {
        if range.start >= self.shape.size {
            return Ok(Sectors::new());
        }
        // `Write::new` only serves to split the bytes into sectors. Nothing is written.
        Ok(Write::new("", self.shape.geometry, range.start, &read_range(&self.file, range)?).sectors)
    }
}

/// Reads a range of bytes. Returns fewer at the end of the file.
fn read_range(mut file: &File, range: Range<u64>) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    file.seek(SeekFrom::Start(range.start))?;
    file.take(range.end - range.start).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Returns the geometry that the first lease in a file states. Searches only the first 25 MiB, because the first lease
/// of an `xleases` volume is in slot 3, so at 24 MiB at most. `None`: there is no lease, or its sizes are invalid.
fn stated_geometry(mut file: &File) -> io::Result<Option<Geometry>> {
    for offset in (0..file.seek(SeekFrom::End(0))?.min(25 << 20)).step_by(1 << 20) {
        if let (magic::LEADER | magic::DELTA, record) = Leader::peek(&read_range(file, offset..offset + 512)?) {
            return Ok(Geometry::from_leader(record.sector_size, record.flags).ok());
        }
    }
    Ok(None)
}
