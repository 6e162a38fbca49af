//! Reads the output of `sanlock direct dump`, which people paste if the disk itself is not available.
//!
//! This output names the holders of leases. But it contains neither the checksums of leaders nor which hosts have
//! released a lease.
//!
//! A dump has a line for each delta lease of a lockspace, and for the leader of each resource. Lines for sharing hosts,
//! ballot blocks (`dblock`) and indices of resources may follow. This file builds the same `Disk` from them that
//! `disk.rs` builds from an image, with the dump as its only file (`volume` 0).
//!
//! sanlock 5 ends the line of a host with its flags. Any other column, and any line of a record that cannot be read, is
//! kept as unknown.

use crate::disk::{Disk, Index, Lockspace, Resource, Volume};
use crate::format::{self, CAW, DEAD_EXT, NO_TIMEOUT};
use crate::u32_at;
use lease_core::format::{DeltaLease, Geometry, HostBlock, Leader, ModeBlock, Name, RindexEntry, RindexHeader};
use lease_core::numbers::{Generation, HostId, Lver, Mbal, Stamp};
use std::collections::BTreeSet;

/// A line may continue in up to this many others, because a mail program has wrapped it.
const WRAPPED: usize = 3;
/// The widths of the columns with the names of lockspaces and resources.
const COLUMNS: [usize; 2] = [36, 48];
/// The titles of the known columns.
const TITLES: [&str; 8] = ["offset", "lockspace", "resource", "timestamp", "own", "gen", "lver", "lver/req/mode"];

/// A disk whose contents are collected from lines.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Dump {
    /// What the lines so far describe.
    disk: Disk,
    /// An incomplete line, and the number of lines that it consists of so far.
    held: Option<(String, usize)>,
    /// Whether the heading was found.
    is_headed: bool,
    /// Whether the lines contain more than the leases (`-f`).
    is_detailed: bool,
    /// The titles, values and lines that were not understood.
    unknown: BTreeSet<String>,
}

impl Dump {
    /// Reads a line. Returns whether it belongs to a dump, or may do so together with the next line.
    pub fn line(&mut self, text: &str) -> bool {
        // Try this line as the rest of an incomplete one. If that fails and no more can follow, drop the incomplete
        // line.
        if let Some((held, lines)) = self.held.take() {
            let joined = format!("{held} {}", text.trim());
            // `true`: the line was joined.
            if self.add_complete_line(&joined, true) {
                return true;
            }
            if lines < WRAPPED && !begins_record(text.trim_start()) {
                self.held = Some((joined, lines + 1));
                return true;
            }
            self.add_unknown(&[&held]);
        }
        if self.add_complete_line(text, false) {
            return true;
        }
        let is_begun = begins_record(text.trim_start());
        if is_begun {
            self.held = Some((text.trim_end().to_owned(), 1));
        }
        is_begun
    }

    /// Returns the disk that the lines describe. `None`: no line belonged to a dump. `unread`: the number of other
    /// lines.
    pub fn end(mut self, unread: usize) -> Option<Disk> {
        if let Some((held, _)) = self.held.take() {
            self.add_unknown(&[&held]);
        }
        let disk = Disk {
            // `u64::MAX`: a dump does not show the length of the disk.
            volumes: vec![Volume {
                length: u64::MAX,
                unread_lines: Some(unread),
                unknown_text: self.unknown,
                ..Volume::default()
            }],
            ..self.disk
        };
        (self.is_headed || !disk.is_blank(0)).then_some(disk)
    }

    /// Adds a line of any kind to the disk. Returns `false` if it is no complete line of a dump. `is_joined`: whether
    /// it was put together from wrapped lines, which destroys its columns.
    fn add_complete_line(&mut self, text: &str, is_joined: bool) -> bool {
        let words = text.split_whitespace().collect::<Vec<_>>();
        match words[..] {
            ["offset", ..] if words.contains(&"lockspace") && words.contains(&"resource") && words.len() > 3 => {
                self.is_headed = true;
                // With `-f`, the last title is `lver/req/mode`.
                self.is_detailed = words.iter().any(|title| title.contains('/'));
                self.add_unknown(&words.iter().copied().filter(|title| !TITLES.contains(title)).collect::<Vec<_>>());
                true
            }
            [id, generation, "SH", ref more @ ..] if self.add_sharer(id, generation).is_some() => {
                self.add_unknown(more);
                true
            }
            [first, ref fields @ ..] if first.starts_with("dblock[") => self.add_block(first, fields).is_some(),
            [offset, space, "rindex_header", flags, sector, resources, place, ref more @ ..] => {
                self.add_unknown(more);
                self.add_index([offset, space, flags, sector, resources, place]).is_some()
            }
            [offset, _, "rentry", name, place, ref more @ ..] => {
                self.add_unknown(more);
                self.add_index_entry(offset, name, place).is_some()
            }
            _ => self.add_lease(text, is_joined).is_some(),
        }
    }

    /// Keeps the words of a line that were not understood, if there are any.
    fn add_unknown(&mut self, words: &[&str]) {
        let words = words.iter().flat_map(|text| text.split_whitespace()).collect::<Vec<_>>();
        if !words.is_empty() {
            self.unknown.insert(words.join(" "));
        }
    }

    /// Adds the line of a resource's leader or of a host's delta lease. `None`: the text is no such line.
    fn add_lease(&mut self, text: &str, is_joined: bool) -> Option<()> {
        let record = Record::read(text, is_joined)?;
        let Record { offset, names: [space_name, name], numbers: [timestamp, owner, generation], rest } = record;
        let rest = rest.split_whitespace().collect::<Vec<_>>();
        // A leader goes on with its version, and with `-f` with `VERSION/REQUEST/MODE`.
        let version = rest.first().filter(|word| word.contains('/') || !self.is_detailed);
        let version = version.and_then(|word| word.split('/').next()?.parse().ok());
        // An unknown column may look like a version. But a resource begins at a whole MiB.
        let is_inside_lockspace = !offset.is_multiple_of(1 << 20) && lockspace_start(offset, HostId(owner)).is_some();
        let Some(version) = version.filter(|_| !is_inside_lockspace) else { return self.add_host(&record, &rest) };
        self.add_unknown(&rest[1..]);
        // A dump does not show the geometry of a resource, so assume the default. The same goes for num_hosts, where
        // zero means the maximum.
        let geometry = Geometry::S512A1M;
        let leader = Leader {
            owner_id: HostId(owner),
            owner_generation: Generation(generation),
            timestamp: Stamp(timestamp),
            lver: Lver(version),
            ..Leader::fresh(geometry, space_name, name, 0)
        };
        self.disk.resources.push(Resource::new(offset, geometry, leader));
        Some(())
    }

    /// Adds a delta lease. `rest` are the words after its generation: in sanlock 5 its flags, and with `-f` the host ids
    /// that its host notifies. `None`: no lockspace has this host id at this offset.
    fn add_host(&mut self, record: &Record<'_>, rest: &[&str]) -> Option<()> {
        let Record { offset, names: [space_name, owner_name], numbers: [timestamp, owner, generation], .. } = *record;
        let (owner_id, owner_generation, timestamp) = (HostId(owner), Generation(generation), Stamp(timestamp));
        let flags = rest.first().and_then(|word| u32::from_str_radix(word.strip_prefix("0x")?, 16).ok());
        let space = self.lockspace_of(offset, owner_id, space_name)?;
        // A dump does not show the io_timeout. Zero means unknown.
        let fresh = DeltaLease::fresh(space.geometry, space_name, 0);
        let lease = DeltaLease {
            flags: flags.unwrap_or(fresh.flags),
            owner_id,
            owner_generation,
            owner_name,
            timestamp,
            ..fresh
        };
        match format::unknown_flags(lease.flags, NO_TIMEOUT | DEAD_EXT | CAW) {
            Some(unknown) => space.unknown.push((owner_id, unknown)),
            None => space.add(owner_id, lease),
        }
        let is_notified = |word: &&str| self.is_detailed && word.parse::<u16>().is_ok();
        let others = rest.iter().copied().skip(usize::from(flags.is_some())).skip_while(is_notified);
        let others = others.collect::<Vec<_>>();
        self.add_unknown(&others);
        Some(())
    }

    /// Returns the lockspace in which the delta lease of `owner` is at `offset`, and adds it if it is new. `None`: as
    /// for [`lockspace_start`].
    fn lockspace_of(&mut self, offset: u64, owner: HostId, name: Name) -> Option<&mut Lockspace> {
        let (offset, geometry) = lockspace_start(offset, owner)?;
        let spaces = &mut self.disk.lockspaces;
        let known = spaces.iter().position(|space| space.offset == offset && space.name == name);
        let at = known.unwrap_or_else(|| {
            spaces.push(Lockspace::new(offset, name, geometry));
            spaces.len() - 1
        });
        Some(&mut spaces[at])
    }

    /// Adds a host's ballot block to the last resource, as damaged if its checksum is wrong. `None`: there is no
    /// resource, or the line does not look like `dblock[0001] mbal 2002 bal 2002 inp 2 inp2 1 inp3 1023 lver 2 sum
    /// bbcb6e00`.
    fn add_block(&mut self, first: &str, fields: &[&str]) -> Option<()> {
        // The dump counts blocks from 0, and host ids count from 1.
        let id = HostId(first.strip_prefix("dblock[")?.strip_suffix(']')?.parse::<u64>().ok()? + 1);
        let ["mbal", mbal, "bal", bal, "inp", inp, "inp2", inp2, "inp3", inp3, "lver", lver, "sum", sum, more @ ..] =
            fields
        else {
            return None;
        };
        let number = |text: &str| text.parse::<u64>().ok();
        let block = HostBlock {
            mbal: Mbal(number(mbal)?),
            bal: Mbal(number(bal)?),
            inp: HostId(number(inp)?),
            inp2: Generation(number(inp2)?),
            inp3: Stamp(number(inp3)?),
            lver: Lver(number(lver)?),
            ..HostBlock::default()
        };
        let sum = u32::from_str_radix(sum, 16).ok()?;
        let resource = self.disk.resources.last_mut()?;
        // Encoding the block calculates its checksum, which is at byte 48.
        match u32_at(&block.sector(), 48) == sum {
            true => resource.blocks.push((id, block)),
            false if more.is_empty() => resource.damaged.push(id),
            // The checksum may cover the unknown fields.
            false => {}
        }
        self.add_unknown(more);
        Some(())
    }

    /// Notes that a host shares the last resource, from a line such as `0001 0001 SH`. `None`: there is no resource, or
    /// a number is invalid.
    fn add_sharer(&mut self, id: &str, generation: &str) -> Option<()> {
        let (id, generation) = (HostId(id.parse().ok()?), Generation(generation.parse().ok()?));
        let blocks = &mut self.disk.resources.last_mut()?.blocks;
        let mode = ModeBlock { flags: ModeBlock::SHARED, generation };
        match blocks.iter_mut().find(|(host, _)| *host == id) {
            Some((_, block)) => block.mode = mode,
            None => blocks.push((id, HostBlock { mode, ..HostBlock::default() })),
        }
        Some(())
    }

    /// Adds a resource index from the fields of its `rindex_header` line. `None`: a field is invalid.
    fn add_index(&mut self, [offset, space, flags, sector, resources, place]: [&str; 6]) -> Option<()> {
        let flags = u32::from_str_radix(flags.strip_prefix("0x")?, 16).ok()?;
        let geometry = Geometry::from_rindex(sector.parse().ok()?, flags).ok()?;
        let (offset, place) = (offset.parse().ok()?, place.parse().ok()?);
        let header = RindexHeader::fresh(geometry, parse_name(space)?, place, resources.parse().ok()?);
        self.disk.indices.push(Index { volume: 0, offset, header, entries: Vec::new() });
        Some(())
    }

    /// Adds the fields of an `rentry` line to the last index. `None`: there is no index, or a field is invalid.
    fn add_index_entry(&mut self, offset: &str, entry: &str, place: &str) -> Option<()> {
        // The offset of the entry itself is only checked.
        offset.parse::<u64>().ok()?;
        let entry = RindexEntry { name: parse_name(entry)?, res_offset: place.parse().ok()?, ..RindexEntry::default() };
        self.disk.indices.last_mut()?.entries.push(entry);
        Some(())
    }
}

/// Returns the offset and the geometry of a lockspace in which the delta lease of `owner` is at `offset`. `None`: with
/// neither sector size would the lockspace begin at a whole MiB.
fn lockspace_start(offset: u64, owner: HostId) -> Option<(u64, Geometry)> {
    let records_before = owner.0.checked_sub(1)?;
    [Geometry::S512A1M, Geometry::S4096A1M].into_iter().find_map(|geometry| {
        let start = offset.checked_sub(records_before.checked_mul(u64::from(geometry.sector()))?)?;
        start.is_multiple_of(1 << 20).then_some((start, geometry))
    })
}

/// Whether a line begins like that of a lease or of a block.
fn begins_record(text: &str) -> bool {
    let digits = text.bytes().take_while(u8::is_ascii_digit).count();
    // The line of a lease begins with its offset, which has at least eight digits.
    text.starts_with("dblock[") || digits >= 8 && text[digits..].starts_with(' ')
}

/// Converts a name in a dump to a name on disk. `None`: it is too long.
fn parse_name(text: &str) -> Option<Name> {
    Name::from_text(text)
}

/// The fields in the line of a leader or a delta lease: `01048576    LS    RES1 0000201116 0002 0001 9`.
#[derive(Clone, Copy)]
struct Record<'a> {
    /// The byte offset of the record on disk.
    offset: u64,
    /// The lockspace, and the resource or the host.
    names: [Name; 2],
    /// The timestamp, the owner's host id, and the owner's generation.
    numbers: [u64; 3],
    /// The text after these numbers.
    rest: &'a str,
}

impl Record<'_> {
    /// Splits a line into its offset, two names, three numbers (timestamp, owner, generation) and the rest.
    /// `is_joined`: whether the line was wrapped, which destroys its columns. `None`: the line has another form.
    fn read(text: &str, is_joined: bool) -> Option<Record<'_>> {
        let text = text.trim();
        let (offset, _) = text.split_once(' ')?;
        let is_number =
            |word: &str, digits: usize| word.len() >= digits && word.bytes().all(|byte| byte.is_ascii_digit());
        if !is_number(offset, 8) {
            return None;
        }
        // Collect the words after the offset, each with its position in the text.
        let mut words = Vec::new();
        for word in text.split_whitespace().skip(1) {
            words.push((word.as_ptr() as usize - text.as_ptr() as usize, word));
        }
        // Timestamp, owner and generation have at least 10, 4 and 4 digits. Names may be such numbers, too, so the last
        // three words that match are the right ones.
        let are_numbers = |three: &&[(usize, &str)]| {
            is_number(three[0].1, 10) && is_number(three[1].1, 4) && is_number(three[2].1, 4)
        };
        let [(start, timestamp), (_, owner), (at, generation)] = words.windows(3).rfind(are_numbers)? else {
            return None;
        };
        let both_names = text.get(offset.len() + 1..*start)?;
        let both_names = both_names.strip_suffix(' ').unwrap_or(both_names);
        let names =
            (!is_joined).then(|| names_in_columns(both_names)).flatten().or_else(|| names_in_words(both_names))?;
        let numbers = [timestamp.parse().ok()?, owner.parse().ok()?, generation.parse().ok()?];
        Some(Record { offset: offset.parse().ok()?, names, numbers, rest: &text[at + generation.len()..] })
    }
}

/// Splits a text into the two names of a line, which are right-aligned in their columns. A longer lockspace name moves
/// the rest of the line. `None`: the text does not fit the columns.
fn names_in_columns(text: &str) -> Option<[Name; 2]> {
    // Names may contain spaces, so try each space at which the first column can end. A name has at most 48 bytes.
    let ends = (COLUMNS[0]..=48).filter(|end| text.as_bytes().get(*end) == Some(&b' '));
    let mut fields = ends.filter_map(|end| Some((text.get(..end)?, text.get(end + 1..)?)));
    // A field fills its column exactly, or is longer and then has no padding.
    let is_field = |field: &str, width: usize| field.len() == width || field.len() > width && !field.starts_with(' ');
    let (space, resource) =
        fields.find(|(space, resource)| is_field(space, COLUMNS[0]) && is_field(resource, COLUMNS[1]))?;
    Some([parse_name(space.trim_start())?, parse_name(resource.trim_start())?])
}

/// Splits a text into the two names of a line at white space, because some programs shrink the columns when they copy.
/// A blank text gives two empty names. `None`: there are not two words, or a name is too long.
fn names_in_words(text: &str) -> Option<[Name; 2]> {
    match text.split_whitespace().collect::<Vec<_>>()[..] {
        [] => Some([Name::EMPTY; 2]),
        [space, resource] => Some([parse_name(space)?, parse_name(resource)?]),
        _ => None,
    }
}
