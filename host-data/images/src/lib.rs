//! Disk images: prints them like `sanlock direct dump`, and formats them like `sanlock direct init` and `sanlock direct
//! format`.
//!
//! [`show`] prints the contents almost without verification, like the original, so that it also works for damaged
//! images. There are two differences. The original sometimes reads memory outside its buffer: if num_hosts is too large
//! for the area, or if a name in an index has 48 bytes. In other cases it prints nothing and gives no reason. This
//! crate then returns an [`ImageError`].
//!
//! The crate never guesses a geometry: the image or the caller must state it. It never holds more than one area in
//! memory.
//!
//! [`lease_core::format`] describes the areas and their records. Each record begins with a *magic* number.

pub mod disk;
pub mod dump;
pub mod format;
pub mod index;
pub mod occupied;
pub mod read_leader;
mod released;

use format::{Unknown, Version};
use lease_core::format::{
    Bitmap, DeltaLease, Geometry, HostBlock, Leader, Name, RequestRecord, RindexEntry, RindexHeader, init, magic,
    strings,
};
use std::fmt;
use std::fs::{File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};

const MIB: u64 = 1 << 20;
/// Bytes to read in order to find the geometry. A shorter file is not an image.
const PROBE: usize = 4096;
/// The default io_timeout in a fresh lockspace, in seconds.
const IO_TIMEOUT: u16 = 10;

/// An image that cannot be shown or created. Every message states what was expected and what was found.
#[derive(Debug, thiserror::Error)]
#[error("{file}: expected {expected}, found {found}")]
pub struct ImageError {
    /// The file, or the argument that names it.
    pub file: String,
    /// The expected contents.
    pub expected: String,
    /// The actual contents.
    pub found: String,
    /// The error of the operating system, if it was the cause.
    #[source]
    pub source: Option<io::Error>,
}

impl ImageError {
    pub(crate) fn new(file: impl fmt::Display, expected: impl fmt::Display, found: impl fmt::Display) -> ImageError {
        ImageError { file: file.to_string(), expected: expected.to_string(), found: found.to_string(), source: None }
    }

    /// Describes an I/O error. `expected` completes the sentence "expected ...".
    pub(crate) fn io(file: impl fmt::Display, expected: &str, error: io::Error) -> ImageError {
        let found = match error.kind() {
            io::ErrorKind::NotFound => "no such file".to_string(),
            _ => error.to_string(),
        };
        ImageError { source: Some(error), ..ImageError::new(file, expected, found) }
    }

    /// Describes an argument of the command line that is no valid sanlock string.
    pub(crate) fn string(argument: &str, error: &strings::StringError) -> ImageError {
        let strings::StringError { what, expected, found } = error;
        ImageError::new(argument, format_args!("{expected} ({what})"), format_args!("{found:?}"))
    }
}

/// The part of a file to show: `FILE[:OFFSET[:SIZE]]`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Target {
    /// The file or device.
    pub path: PathBuf,
    /// The byte offset of the first area.
    pub offset: u64,
    /// The number of bytes to show. Zero: up to the end.
    pub size: u64,
}

impl Target {
    /// Parses `FILE[:OFFSET[:SIZE]]`. A colon in the file name must follow a backslash. Numbers may end in `M` for MiB.
    ///
    /// # Errors
    ///
    /// If there are more than three parts, the file name is missing, or a number is invalid.
    pub fn parse(text: &str) -> Result<Target, ImageError> {
        let parts = strings::split(text);
        // A missing offset or size is zero: from the start, and up to the end.
        let number = |index: usize| parts.get(index).map_or(Ok(0), |part| strings::byte_offset(part));
        let (offset, size) = match (number(1), number(2)) {
            (Ok(offset), Ok(size)) => (offset, size),
            (Err(error), _) | (_, Err(error)) => return Err(ImageError::string(text, &error)),
        };
        if parts.len() > 3 || parts[0].is_empty() {
            return Err(ImageError::new(text, "FILE[:OFFSET[:SIZE]]", format_args!("{} parts", parts.len())));
        }
        Ok(Target { path: PathBuf::from(strings::unescaped(parts[0])), offset, size })
    }
}

/// Options of [`show`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Show {
    /// `-f`: 0 shows leases, 1 also requests, bitmaps and index entries, 2 also dblocks.
    pub detail: u8,
    /// `-Z`: bytes of a sector. Without `align`, this is ignored, and the image determines the geometry.
    pub sector: Option<u32>,
    /// `-A`: bytes of an area. Needs `sector`.
    pub align: Option<u64>,
    /// Whether to escape names for a terminal, instead of printing the same bytes as sanlock.
    pub escaped: bool,
}

/// The sizes with which an image is read. Unlike a [`Geometry`], this may be an invalid pair, because a damaged record
/// can state one.
#[derive(Clone, Copy)]
struct Sizes {
    /// Bytes of a sector.
    sector: u64,
    /// Bytes of an area.
    align: u64,
}

impl Sizes {
    /// Returns the maximum number of hosts: 2000 with 512-byte sectors, otherwise 250 per MiB of an area.
    fn max_hosts(self) -> u64 {
        if self.sector == 512 { 2000 } else { 250 * (self.align / MIB) }
    }
}

/// Shows a file like `sanlock direct dump FILE[:OFFSET[:SIZE]]`. Returns what [`show`] returns.
///
/// # Errors
///
/// If the file is missing or cannot be read, and all errors of [`show`].
pub fn show_file(target: &Target, how: Show, out: &mut impl Write) -> Result<Option<(u64, Unknown)>, ImageError> {
    let mut file = open_image(&target.path)?;
    show(&mut file, target, how, out)
}

fn open_image(path: &Path) -> Result<File, ImageError> {
    let file = File::open(path).map_err(|error| ImageError::io(path.display(), "a disk image", error))?;
    let metadata = file.metadata().map_err(|error| ImageError::io(path.display(), "a disk image", error))?;
    if metadata.is_dir() {
        return Err(ImageError::new(path.display(), "a disk image", "a directory"));
    }
    Ok(file)
}

/// Shows an image from any source. The file name in `target` is only used in errors. Like sanlock, it stops at the
/// first area that is incomplete, or is no lockspace, resource or index. Returns the offset of the first record in an
/// unknown format, and what is unknown about it.
///
/// # Errors
///
/// If the offset is beyond the end, the given sizes are invalid, or reading or writing fails. Without given sizes, also
/// if there is no lockspace, resource or index at the offset.
pub fn show<S: Read + Seek>(
    source: &mut S,
    target: &Target,
    how: Show,
    out: &mut impl Write,
) -> Result<Option<(u64, Unknown)>, ImageError> {
    let file = target.path.display();
    let read_error = |error| ImageError::io(&file, "a readable image", error);
    let write_error = |error| ImageError::io("standard output", "to be written", error);

    let length = source.seek(SeekFrom::End(0)).map_err(read_error)?;
    if target.offset >= length {
        let expected = format!("an area at byte {}", target.offset);
        return Err(ImageError::new(&file, expected, format_args!("the end of the file at byte {length}")));
    }
    if !target.offset.is_multiple_of(MIB) {
        writeln!(out, "WARNING: dump offset should be a multiple of {MIB} bytes.").map_err(write_error)?;
    }
    let mut area = Vec::new();
    let sizes = match given_sizes(&file, how)? {
        Some(sizes) => sizes,
        None => {
            read_at(source, target.offset, PROBE, &mut area).map_err(read_error)?;
            sizes_on_disk(&file, target.offset, &area)?
        }
    };

    print_heading(how, out).map_err(write_error)?;
    let end = if target.size == 0 { length } else { length.min(target.offset.saturating_add(target.size)) };
    let (mut offset, mut unknown) = (target.offset, None);
    while offset < end {
        read_at(source, offset, usize::try_from(sizes.align).expect("8 MiB"), &mut area).map_err(read_error)?;
        if (area.len() as u64) < sizes.align {
            break;
        }
        let shown = match u32_at(&area, 0) {
            magic::DELTA => print_lockspace(&area, offset, sizes, how, out),
            magic::LEADER => print_resource(&area, offset, sizes, how, out),
            magic::RINDEX => print_rindex(&area, offset, sizes, how, out),
            _ => break,
        };
        shown.map_err(write_error)?;
        let mut sectors = (offset..).step_by(sizes.sector as usize).zip(area.chunks(sizes.sector as usize));
        unknown = unknown.or_else(|| sectors.find_map(|(offset, sector)| Some((offset, format::unknown(sector)?))));
        offset += sizes.align;
    }
    Ok(unknown)
}

/// Returns the sizes of `-Z` and `-A`. `None`: `-A` is not given, so the image decides. Fails if the sizes are no valid
/// pair.
fn given_sizes(file: &impl fmt::Display, how: Show) -> Result<Option<Sizes>, ImageError> {
    let Some(align) = how.align else { return Ok(None) };
    let Some(geometry) = how.sector.and_then(|sector| Geometry::from_sizes(sector, align)) else {
        return Err(wrong_sizes(file, how.sector, align));
    };
    Ok(Some(Sizes { sector: u64::from(geometry.sector()), align: geometry.align() }))
}

/// Returns the error for sector and area sizes (`-Z` and `-A`) that are no valid pair.
pub(crate) fn wrong_sizes(file: impl fmt::Display, sector: Option<u32>, align: u64) -> ImageError {
    let sector = sector.map_or("none".to_string(), |sector| sector.to_string());
    let found = format!("{sector}/{}M", align / MIB);
    ImageError::new(file, "sector/align sizes of 512/1M, 4096/1M, 4096/2M, 4096/4M or 4096/8M (-Z and -A)", found)
}

/// Returns the sizes that the first record of the first area states. `probe` has the first bytes of that area, which
/// begins at `offset`. Fails if there is no such record, or its sector size is invalid.
fn sizes_on_disk(file: &impl fmt::Display, offset: u64, probe: &[u8]) -> Result<Sizes, ImageError> {
    let expected = format!("a lockspace, a resource or an index at byte {offset} (or sizes given with -Z and -A)");
    if probe.len() < PROBE {
        return Err(ImageError::new(file, expected, format_args!("only {} bytes", probe.len())));
    }
    // All records have their flags at byte 8, and their sector size at byte 12. Four of the flags stand for areas of 1,
    // 2, 4 and 8 MiB (docs/spec/ondisk.md).
    let (sector, align_bits) = match u32_at(probe, 0) {
        magic::DELTA | magic::LEADER => (u32_at(probe, 12), u32_at(probe, 8) >> 4 & 0xf),
        magic::RINDEX => (u32_at(probe, 12), u32_at(probe, 8) & 0xf),
        magic::CLEARED => return Err(ImageError::new(file, expected, "a cleared resource")),
        0 => return Err(ImageError::new(file, expected, "zeros")),
        other => return Err(ImageError::new(file, expected, format_args!("magic {other:#x}"))),
    };
    // The same rule as in `Geometry::from_leader`, but also for invalid pairs: old records have no such flag, and of
    // several flags the smallest counts.
    let align = match (sector, align_bits) {
        (512, 0) => MIB,
        (4096, 0) => 8 * MIB,
        (512 | 4096, bits) => MIB << bits.trailing_zeros(),
        _ => {
            let expected = format!("a sector size of 512 or 4096 at byte {}", offset + 12);
            return Err(ImageError::new(file, expected, sector));
        }
    };
    Ok(Sizes { sector: u64::from(sector), align })
}

/// Replaces the contents of `into` by up to `length` bytes from `offset`. There are fewer only at the end of the
/// source.
fn read_at(source: &mut (impl Read + Seek), offset: u64, length: usize, into: &mut Vec<u8>) -> io::Result<()> {
    into.clear();
    source.seek(SeekFrom::Start(offset))?;
    source.by_ref().take(length as u64).read_to_end(into)?;
    Ok(())
}

/// Returns the little-endian number at a byte offset, or zero if it lies beyond the end.
fn u32_at(bytes: &[u8], offset: usize) -> u32 {
    bytes.get(offset..).and_then(|rest| rest.first_chunk()).map_or(0, |bytes| u32::from_le_bytes(*bytes))
}

fn print_heading(how: Show, out: &mut impl Write) -> io::Result<()> {
    let last = if how.detail >= 1 { "lver/req/mode" } else { "lver" };
    writeln!(
        out,
        "{:>8} {:>36} {:>48} {:>10} {:>4} {:>4} {last}",
        "offset", "lockspace", "resource", "timestamp", "own", "gen"
    )
}

/// Prints a name in a record's line, right-aligned in at least `width` columns.
fn print_name(out: &mut impl Write, how: Show, name: &Name, width: usize) -> io::Result<()> {
    if how.escaped {
        return write!(out, "{:>width$}", name.shown().to_string());
    }
    let text = name.text();
    write!(out, "{:1$}", "", width.saturating_sub(text.len()))?;
    out.write_all(text)
}

/// Prints the part of a line that delta leases and leaders have in common. `numbers` are the timestamp, the owner's id
/// and its generation.
fn print_record(out: &mut impl Write, how: Show, offset: u64, names: [&Name; 2], numbers: [u64; 3]) -> io::Result<()> {
    let [timestamp, owner_id, owner_generation] = numbers;
    write!(out, "{offset:08} ")?;
    print_name(out, how, names[0], 36)?;
    write!(out, " ")?;
    print_name(out, how, names[1], 48)?;
    write!(out, " {timestamp:010} {owner_id:04} {owner_generation:04}")
}

/// Prints a line for each delta lease that has an owner. Like sanlock 5, adds its flags if the record is newer than
/// sanlock 3. From detail 1 on, adds the host ids in its bitmap, which are the hosts that the owner notifies.
fn print_lockspace(area: &[u8], offset: u64, sizes: Sizes, how: Show, out: &mut impl Write) -> io::Result<()> {
    for (index, sector) in (0..).zip(area.chunks(sizes.sector as usize)) {
        let (_, lease) = DeltaLease::peek(sector);
        if lease.owner_id.0 == 0 {
            continue;
        }
        let numbers = [lease.timestamp.0, lease.owner_id.0, lease.owner_generation.0];
        print_record(out, how, offset + index * sizes.sector, [&lease.space_name, &lease.owner_name], numbers)?;
        if Version(lease.version) > Version::OLD_DELTA && format::is_intact(sector, magic::DELTA) {
            write!(out, " {:#010x}", lease.flags)?;
        }
        if how.detail >= 1 {
            for host in Bitmap::of_sector(sector).iter().take_while(|host| host.0 <= sizes.max_hosts()) {
                write!(out, " {host}")?;
            }
        }
        writeln!(out)?;
    }
    Ok(())
}

/// Prints the leader of a resource and the hosts that share it. Detail 1 adds the request, and detail 2 the dblocks.
fn print_resource(area: &[u8], offset: u64, sizes: Sizes, how: Show, out: &mut impl Write) -> io::Result<()> {
    let mut sectors = area.chunks(sizes.sector as usize);
    let (_, leader) = Leader::peek(sectors.next().unwrap_or_default());
    let (_, request) = RequestRecord::peek(sectors.next().unwrap_or_default());
    let numbers = [leader.timestamp.0, leader.owner_id.0, leader.owner_generation.0];
    print_record(out, how, offset, [&leader.space_name, &leader.resource_name], numbers)?;
    write!(out, " {}", leader.lver)?;
    if how.detail >= 1 {
        write!(out, "/{}/{}", request.lver, request.force_mode)?;
    }
    writeln!(out)?;
    for (index, sector) in (0..leader.num_hosts).zip(sectors) {
        let (sum, block) = HostBlock::peek(sector);
        // sanlock leaves out the blocks that no ballot has used.
        if how.detail >= 2 && (block.mbal.0 != 0 || block.inp.0 != 0 || block.lver.0 != 0) {
            let HostBlock { mbal, bal, inp, inp2, inp3, lver, .. } = block;
            writeln!(
                out,
                "dblock[{index:04}] mbal {mbal} bal {bal} inp {inp} inp2 {inp2} inp3 {inp3} lver {lver} sum {sum:x}"
            )?;
        }
        if block.mode.shared() {
            // 106 spaces put the host id below the column of the owner.
            writeln!(out, "{:106}{:04} {:04} SH", "", index + 1, block.mode.generation.0)?;
        }
    }
    Ok(())
}

/// Prints the header of a resource index. From detail 1 on, also prints the entries that are in use.
fn print_rindex(area: &[u8], offset: u64, sizes: Sizes, how: Show, out: &mut impl Write) -> io::Result<()> {
    let (_, header) = RindexHeader::peek(area);
    let RindexHeader { flags, sector_size, max_resources, rx_offset, space_name, .. } = header;
    write!(out, "{offset:08} ")?;
    print_name(out, how, &space_name, 36)?;
    writeln!(out, " rindex_header {flags:#x} {sector_size} {max_resources} {rx_offset}")?;
    if how.detail == 0 {
        return Ok(());
    }
    let entries = area[sizes.sector as usize..].chunks(RindexEntry::LENGTH);
    for (index, entry) in (0..).zip(entries) {
        let entry = RindexEntry::read(entry);
        if entry.is_free() {
            continue;
        }
        write!(out, "{:08} ", offset + sizes.sector + index * RindexEntry::LENGTH as u64)?;
        print_name(out, how, &space_name, 36)?;
        write!(out, " rentry ")?;
        print_name(out, how, &entry.name, 0)?;
        writeln!(out, " {}", entry.res_offset)?;
    }
    Ok(())
}

/// An area to format.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Fresh {
    /// `-s LS:0:OFFSET`
    Lockspace {
        /// The name of the lockspace.
        name: Name,
        /// The byte offset of the area.
        offset: u64,
    },
    /// `-r LS:RES:OFFSET[:num_hosts]`
    Resource {
        /// The name of the lockspace.
        lockspace: Name,
        /// The name of the resource.
        resource: Name,
        /// The byte offset of the area.
        offset: u64,
        /// The number of hosts that take part. Zero: the maximum.
        num_hosts: u64,
    },
    /// `-x LS:OFFSET`: an index, followed by its private lease.
    Rindex {
        /// The name of the lockspace.
        lockspace: Name,
        /// The byte offset of the index.
        offset: u64,
    },
}

impl Fresh {
    /// Parses `LS:0:OFFSET`. The name keeps its backslashes, as in sanlock's LOCKSPACE strings.
    ///
    /// # Errors
    ///
    /// If the text has another form, the host id is not a number, or the name is empty.
    pub fn lockspace(text: &str) -> Result<Fresh, ImageError> {
        let parts = strings::split(text);
        let [name, host_id, offset] = parts[..] else {
            return Err(ImageError::new(text, "LS:0:OFFSET", format_args!("{} parts", parts.len())));
        };
        // sanlock's own form has a path before the offset. Leave it empty.
        let string = format!("{name}:{host_id}::{offset}");
        let parsed = strings::Lockspace::parse(&string).map_err(|error| ImageError::string(text, &error))?;
        Ok(Fresh::Lockspace { name: parsed.name, offset: parsed.offset })
    }

    /// Parses `LS:RES:OFFSET[:num_hosts]`. Escapes are removed from both names, as in sanlock's RESOURCE strings.
    ///
    /// # Errors
    ///
    /// If the text has another form, a name is empty or too long, or num_hosts is not a number.
    pub fn resource(text: &str) -> Result<Fresh, ImageError> {
        let parts = strings::split(text);
        let (lockspace, resource, offset, num_hosts) = match parts[..] {
            // Zero hosts means the maximum.
            [lockspace, resource, offset] => (lockspace, resource, offset, "0"),
            [lockspace, resource, offset, num_hosts] => (lockspace, resource, offset, num_hosts),
            _ => {
                let found = format!("{} parts", parts.len());
                return Err(ImageError::new(text, "LS:RES:OFFSET[:num_hosts]", found));
            }
        };
        // sanlock's own form has a path before the offset. Leave it empty.
        let string = format!("{lockspace}:{resource}::{offset}");
        let parsed = strings::Resource::parse(&string).map_err(|error| ImageError::string(text, &error))?;
        let num_hosts =
            num_hosts.parse().map_err(|_| ImageError::new(text, "a number of hosts", format_args!("{num_hosts:?}")))?;
        let offset = parsed.disks[0].offset;
        Ok(Fresh::Resource { lockspace: parsed.lockspace, resource: parsed.resource, offset, num_hosts })
    }

    /// Parses `LS:OFFSET`. Escapes are removed from the name.
    ///
    /// # Errors
    ///
    /// If the text has another form, or the name is empty or too long.
    pub fn rindex(text: &str) -> Result<Fresh, ImageError> {
        let parts = strings::split(text);
        let [lockspace, offset] = parts[..] else {
            return Err(ImageError::new(text, "LS:OFFSET", format_args!("{} parts", parts.len())));
        };
        // sanlock's own form has a path before the offset. Leave it empty.
        let parsed = strings::Rindex::parse(&format!("{lockspace}::{offset}"));
        let parsed = parsed.map_err(|error| ImageError::string(text, &error))?;
        Ok(Fresh::Rindex { lockspace: parsed.lockspace, offset: parsed.offset })
    }

    /// Returns the byte offset at which the area begins in the file.
    fn offset(&self) -> u64 {
        match self {
            Fresh::Lockspace { offset, .. } | Fresh::Resource { offset, .. } | Fresh::Rindex { offset, .. } => *offset,
        }
    }

    /// Returns the contents of all areas to format, in order from the offset on. Each area is a list of runs of equal
    /// sectors.
    fn areas(&self, geometry: Geometry, io_timeout: u16) -> Vec<init::Runs> {
        match *self {
            Fresh::Lockspace { name, .. } => {
                let (mut area, commit) = init::lockspace(geometry, name, io_timeout);
                // sanlock writes the first record again at the end, with its magic number. Here, one write does both.
                area[0].1 = commit;
                vec![area]
            }
            Fresh::Resource { lockspace, resource, num_hosts, .. } => {
                vec![init::resource(geometry, lockspace, resource, num_hosts)]
            }
            Fresh::Rindex { lockspace, offset } => {
                // Zero asks for the default number of entries.
                let (index, lease) = init::rindex(geometry, lockspace, offset, 0);
                vec![index, lease]
            }
        }
    }

    /// Returns how many bytes are formatted. An index takes two areas, because its private lease follows it.
    fn length(&self, geometry: Geometry) -> u64 {
        match self {
            Fresh::Rindex { .. } => 2 * geometry.align(),
            Fresh::Lockspace { .. } | Fresh::Resource { .. } => geometry.align(),
        }
    }
}

/// Options of [`make`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Make {
    /// `-o`: the io_timeout in the records of a lockspace, in seconds. As in sanlock, zero means 10.
    pub io_timeout: u16,
    /// `-Z`: bytes of a sector. Give this and `align` together, or neither. The default is 512 and 1 MiB, as for any
    /// file.
    pub sector: Option<u32>,
    /// `-A`: bytes of an area.
    pub align: Option<u64>,
}

/// Formats areas of a file, and leaves all other contents unchanged. As `sanlock direct init`, it does not look at
/// what it overwrites: [`occupied::occupant`] does. A missing file is created: sparse, just long
/// enough, and either completely or not at all.
///
/// # Errors
///
/// If the sizes are invalid, an offset is not a multiple of the sector size, or areas overlap. All of this is checked
/// before anything is written. Also if writing fails.
pub fn make(path: &Path, areas: &[Fresh], how: Make) -> Result<(), ImageError> {
    let file = path.display();
    let geometry = index::sizes(path, how.sector, how.align)?;
    let end = layout(path, areas, geometry)?.last().map_or(0, |area| area.end);
    let io_timeout = if how.io_timeout == 0 { IO_TIMEOUT } else { how.io_timeout };
    let error = |error| ImageError::io(&file, "to be written", error);

    if path.exists() {
        let mut image = OpenOptions::new().write(true).open(path).map_err(error)?;
        // `false`: the file is not fresh, so the zeros of each area must be written, too.
        return write_areas(&mut image, areas, geometry, io_timeout, false).map_err(error);
    }
    // Write a new file under another name, and rename it when it is complete.
    let mut unfinished = path.as_os_str().to_owned();
    unfinished.push(".unfinished");
    let unfinished = PathBuf::from(unfinished);
    let write = || {
        let mut image = OpenOptions::new().write(true).create_new(true).open(&unfinished)?;
        let written = image
            .set_len(end)
            .and_then(|()| write_areas(&mut image, areas, geometry, io_timeout, true))
            .and_then(|()| std::fs::rename(&unfinished, path));
        // Removes only the file that this call has created. A file with that name that existed before belongs to
        // another program.
        if written.is_err() {
            let _ = std::fs::remove_file(&unfinished);
        }
        written
    };
    write().map_err(error)
}

/// Returns the bytes that [`make`] writes for each area, in the order of the file. `path` is only for the error.
///
/// # Errors
///
/// If there is no area, one does not begin at a whole sector, or two overlap.
pub fn layout(path: &Path, areas: &[Fresh], geometry: Geometry) -> Result<Vec<Range<u64>>, ImageError> {
    let (file, mut ranges) = (path.display(), Vec::new());
    for area in areas {
        let start = area.offset();
        if !start.is_multiple_of(u64::from(geometry.sector())) {
            let expected = format!("offsets that are multiples of {}", geometry.sector());
            return Err(ImageError::new(file, expected, start));
        }
        // Offsets in files are signed numbers.
        match start.checked_add(area.length(geometry)).filter(|end| i64::try_from(*end).is_ok()) {
            Some(end) => ranges.push((start, end)),
            None => return Err(ImageError::new(file, "areas below 2^63 bytes", start)),
        }
    }
    ranges.sort_unstable();
    for pair in ranges.windows(2) {
        if pair[0].1 > pair[1].0 {
            let found = format!("{}..{} and {}..{}", pair[0].0, pair[0].1, pair[1].0, pair[1].1);
            return Err(ImageError::new(file, "areas that do not overlap", found));
        }
    }
    if ranges.is_empty() {
        Err(ImageError::new(file, "at least one area (-s, -r or -x)", "none"))
    } else {
        Ok(ranges.into_iter().map(|(start, end)| start..end).collect())
    }
}

/// Describes bytes that are no lease, so that their owner knows them again.
pub fn foreign(bytes: &[u8]) -> String {
    let start = bytes.trim_ascii_start();
    let line = start.split(|byte| b"\r\n\0".contains(byte)).next().unwrap_or_default();
    let line = String::from_utf8_lossy(&line[..line.len().min(160)]).chars().take(40).collect::<String>();
    match line.is_empty() || line.contains(|char: char| char.is_control() && char != '\t' || char == '\u{fffd}') {
        true => "other data".to_owned(),
        false => format!("the text \"{line}\""),
    }
}

/// Writes all areas. If the file is new and therefore all zero (`fresh`), zeros at the end of an area are not written,
/// so that the file stays sparse.
fn write_areas(image: &mut File, areas: &[Fresh], geometry: Geometry, io_timeout: u16, fresh: bool) -> io::Result<()> {
    for area in areas {
        let mut offset = area.offset();
        for runs in area.areas(geometry, io_timeout) {
            // Expand the runs of equal sectors, and fill each sector up with zeros.
            let mut bytes = Vec::new();
            for (count, sector) in &runs {
                for _ in 0..*count {
                    let next = bytes.len() + geometry.sector() as usize;
                    bytes.extend_from_slice(sector);
                    bytes.resize(next, 0);
                }
            }
            if fresh {
                let used = bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
                bytes.truncate(used);
            }
            image.seek(SeekFrom::Start(offset))?;
            image.write_all(&bytes)?;
            offset += geometry.align();
        }
    }
    image.sync_all()
}
