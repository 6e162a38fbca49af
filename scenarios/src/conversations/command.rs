//! The lines of a conversation, and how they are parsed. Each is a command to the daemon of one of three hosts, with
//! the expected answer: `a acquire R1 = 0`.
//!
//! The hosts share one disk, which consists of areas of 1 MiB. The first area is the lockspace `LS`. Each other area is
//! a resource, or an index.

use lease_core::api::*;
use lease_core::format::Name;
use lease_core::numbers::HostId;
use model::text::{EscapedName, Places, parse_request};
use std::fmt;

/// The host ids of the three hosts. They test the bitmap with which hosts notify each other: the first two have the
/// outer bits of one byte, and the last two are neighbours in different bytes.
pub const HOST_IDS: [u64; 3] = [1, 8, 9];

/// The io_timeout of all daemons, in seconds. It is the shortest that sanlock allows, so that little time has to pass.
pub const IO_TIMEOUT: u32 = 1;

pub(super) const MIB: u64 = 1 << 20;

/// The byte offset of the second lockspace, `LX`.
pub(super) const ELSEWHERE: u64 = 40 * MIB;

/// The place and the names of a conversation's resources. Several conversations may share a disk.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Areas {
    /// The byte offset of the first resource.
    pub offset: u64,
    /// This text is appended to the name of each resource.
    pub suffix: String,
}

impl Areas {
    /// The space for one conversation, in bytes: two resources, and an index with its private lease and eight more
    /// areas.
    pub const LENGTH: u64 = 12 * MIB;
    /// The offset of the index from the first resource, in bytes.
    const INDEX: u64 = 2 * MIB;

    /// Returns the name on disk and the place of the resource that a line calls `word`. `R1` and `S1` are two names for
    /// the first area, `R2` and `S2` for the second. `V1` is the first resource of the index.
    pub fn resource(&self, word: &str) -> (Name, Place) {
        // The index itself and its private lease take the first two areas (rindex.md).
        if word == "V1" {
            return (name(word), Place { disk: DiskId(0), offset: self.index().offset + 2 * MIB });
        }
        let second = u64::from(word.ends_with('2'));
        (name(&format!("{word}{}", self.suffix)), Place { disk: DiskId(0), offset: self.offset + second * MIB })
    }

    /// Returns the place of the conversation's resource index.
    pub const fn index(&self) -> Place {
        Place { disk: DiskId(0), offset: self.offset + Areas::INDEX }
    }
}

/// Converts a text to the name of a lockspace, resource or host. Panics if the text is too long.
pub(super) fn name(text: &str) -> Name {
    Name::from_text(text).expect("a short name")
}

/// One line of a conversation: a command, and the answers that it must get.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Line {
    /// The text in the file, without the answers.
    pub text: String,
    pub step: Step,
    /// The answers of sanlock 3.8.5 and of the hardened profile. `None`: the conversation does not wait for an answer.
    pub answers: Option<[String; 2]>,
    /// Whether the line is repeated until the expected answer comes.
    pub soon: bool,
}

/// The command of a line. A `usize` is the index of a host.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Step {
    /// A client sends a request to its daemon.
    Ask(Client, Request),
    /// A client exits.
    End(Client),
    /// Returns whether a client still runs, or which signal ended it.
    Fate(Client),
    /// Returns the answer to an earlier request for which the conversation did not wait, if there is one by now.
    Told(Client),
    /// Returns the events from other hosts that a client has received since the last `Hears` for it.
    Hears(Client),
    /// One bit of the disk flips, in the byte at this offset.
    Spoil(u64),
    /// A host loses power, and with it its daemon and its clients.
    Die(usize),
    /// This many seconds pass.
    Pass(u64),
    /// Returns the contents of a resource's area: the leader, the request record, and the blocks of the three hosts.
    Look(Place),
    /// Returns from the delta lease of a host which other hosts it notifies, and of which event.
    LookAtHost(HostId),
    /// Returns all sectors that were written.
    LookAtAll,
    /// The sector at this offset becomes zeros.
    Erase(u64),
    /// The I/O of a host's commands gets a fault, or the host heals.
    Trouble(usize, Trouble),
    /// The I/O of a host's lockspace thread gets a fault, or the host heals.
    TroubleOfLockspace(usize, Trouble),
    /// Returns the I/Os that an issuer on a host has made since the last `Did` for it.
    Did(usize, Issuer),
    /// No timer of a host ends for this many seconds.
    Stall(usize, u64),
    /// From here on, a client survives all signals.
    Ignore(Client),
    /// The eight bytes at this offset become this number, and the checksum of their record becomes right again.
    Forge(u64, u64),
    /// A resource is formatted with sectors of 4096 bytes.
    FormatLarge(Name, Place),
    /// The second lockspace, `LX`, is formatted, and this resource as a resource of `LX`.
    FormatElsewhere(Name, Place),
}

/// The part of a daemon that issues an I/O.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Issuer {
    /// The thread that joins, renews and leaves.
    Lockspace,
    /// All other threads.
    Commands,
}

/// A fault of a host's I/O. The number says which of the next I/Os of one [`Issuer`] has the fault, counted from 1.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Trouble {
    /// The I/O fails without an effect.
    Fails(u8),
    /// The I/O has its effect, but reports an error.
    Errs(u8),
    /// The I/O has no effect and no answer until the host heals.
    Hangs(u8),
    /// All I/O fails, renewals included.
    Cut,
    /// All faults of the host end, and its hung I/Os complete.
    Heals,
}

/// A client, identified by its letter: `a` to `g` on the first host, `h` to `n` on the second, `o` to `u` on the third.
/// The administrators of the hosts are `x`, `y` and `z`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Client(pub char);

impl Client {
    /// Returns the index of the client's host.
    pub const fn host(self) -> usize {
        match self.0 {
            'a'..='g' | 'x' => 0,
            'h'..='n' | 'y' => 1,
            _ => 2,
        }
    }

    /// Returns the id under which the daemon knows the client: the code of its letter, or the one id of all
    /// administrators.
    pub(super) const fn id(self) -> ClientId {
        if self.0 < 'x' { ClientId(self.0 as u16) } else { ClientId::ADMIN }
    }
}

/// A line that cannot be read. The text states what was expected.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BadLine(String);

impl fmt::Display for BadLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Line {
    /// Reads a line: `client command = answer of 3.8.5 | answer of the hardened profile`. A single answer holds for
    /// both. With `soon` after the client, the command is repeated until its answer comes.
    ///
    /// # Errors
    ///
    /// If the line contains no known command.
    pub fn read(text: &str, areas: &Areas) -> Result<Line, BadLine> {
        let (command, answers) = match text.split_once(" = ") {
            None => (text, None),
            Some((command, answers)) => {
                let (old, new) = answers.split_once(" | ").unwrap_or((answers, answers));
                (command, Some([old.to_owned(), new.to_owned()]))
            }
        };
        let mut words = command.split(' ').collect::<Vec<_>>();
        let soon = words.get(1) == Some(&"soon");
        if soon {
            words.remove(1);
        }
        let step = parse_step(&words, areas).ok_or_else(|| BadLine(format!("expected a command, found: {command}")))?;
        Ok(Line { text: command.to_owned(), step, answers, soon })
    }
}

/// Parses the words of a line without its answers. `None`: they are no command.
fn parse_step(words: &[&str], areas: &Areas) -> Option<Step> {
    let (first, verb) = (*words.first()?, *words.get(1)?);
    let rest = &words[2..];

    // Lines about the time or the disk.
    match first {
        "wait" => return verb.parse().ok().map(Step::Pass),
        "disk" if verb.starts_with(['R', 'S', 'V']) => {
            return Some(Step::Look(areas.resource(verb).1));
        }
        "spoil" => return parse_byte_offset(verb, rest, areas).map(Step::Spoil),
        "forge" => return Some(Step::Forge(parse_byte_offset(verb, rest, areas)?, rest.get(2)?.parse().ok()?)),
        "format" => {
            let (name, place) = areas.resource(verb);
            return match rest {
                ["4096"] => Some(Step::FormatLarge(name, place)),
                ["elsewhere"] => Some(Step::FormatElsewhere(name, place)),
                _ => None,
            };
        }
        "disk" if verb == "all" => return Some(Step::LookAtAll),
        // The number is a host id. The delta lease of host id N is sector N - 1 of the lockspace.
        "erase" => return verb.parse::<u64>().ok()?.checked_sub(1).map(|sector| Step::Erase(sector * 512)),
        "disk" => return verb.parse().ok().map(|id| Step::LookAtHost(HostId(id))),
        _ => {}
    }

    // All other lines begin with the letter of a client.
    let client = Client(first.chars().next().filter(char::is_ascii_lowercase)?);
    let issuer = if rest.ends_with(&["lockspace"]) { Issuer::Lockspace } else { Issuer::Commands };
    // The number after the verb: which I/O has the fault, or the seconds of a stall.
    let number = || rest.first()?.parse().ok();
    let trouble = |trouble| match issuer {
        Issuer::Lockspace => Some(Step::TroubleOfLockspace(client.host(), trouble)),
        Issuer::Commands => Some(Step::Trouble(client.host(), trouble)),
    };
    match verb {
        "fails" => trouble(Trouble::Fails(number()?)),
        "errs" => trouble(Trouble::Errs(number()?)),
        "hangs" => trouble(Trouble::Hangs(number()?)),
        "cut" => trouble(Trouble::Cut),
        "heals" => trouble(Trouble::Heals),
        "did" => Some(Step::Did(client.host(), issuer)),
        "stalls" => Some(Step::Stall(client.host(), number()?.into())),
        "ignores" => Some(Step::Ignore(client)),
        "exit" => Some(Step::End(client)),
        "fate" => Some(Step::Fate(client)),
        "told" => Some(Step::Told(client)),
        "hears" => Some(Step::Hears(client)),
        "dies" => Some(Step::Die(client.host())),
        // Any other verb is a request to the daemon.
        _ => {
            let request = parse_request(&expand_request(verb, rest, areas)?, &ClientPlaces { areas, client });
            Some(Step::Ask(client, request.ok()?))
        }
    }
}

/// Returns the offset on disk of a byte that a line names. `area` is `lockspace`, `index` or a resource. The first two
/// `numbers` are the sector in that area and the byte in that sector. `None`: they are missing or no numbers.
fn parse_byte_offset(area: &str, numbers: &[&str], areas: &Areas) -> Option<u64> {
    let base = match area {
        // The lockspace is at the start of the disk.
        "lockspace" => 0,
        "index" => areas.index().offset,
        resource => areas.resource(resource).1.offset,
    };
    let (sector, byte) = (numbers.first()?.parse::<u64>().ok()?, numbers.get(1)?.parse::<u64>().ok()?);
    Some(base + sector * 512 + byte)
}

/// Supplies the parser of requests with the host id and the places on disk that a conversation's lines leave out.
struct ClientPlaces<'a> {
    areas: &'a Areas,
    client: Client,
}

impl Places for ClientPlaces<'_> {
    /// Returns the host id, the io_timeout and the place with which the client's host joins a lockspace.
    fn join(&self, space: &Name) -> Option<(HostId, u32, Place)> {
        let offset = if *space == name("LX") { ELSEWHERE } else { 0 };
        Some((HostId(HOST_IDS[self.client.host()]), IO_TIMEOUT, Place { disk: DiskId(0), offset }))
    }

    /// Returns the place of one of the conversation's resources. `None`: the conversation has no resource of this name.
    fn resource(&self, _: &Name, name: &Name) -> Option<Place> {
        RESOURCES
            .into_iter()
            .map(|word| self.areas.resource(word))
            .find(|(known, _)| known == name)
            .map(|(_, place)| place)
    }

    /// Returns the place of the conversation's only resource index, whatever the lockspace.
    fn index(&self, _: &Name) -> Option<Place> {
        Some(self.areas.index())
    }

    /// Returns the number of disks: a conversation has one.
    fn disks(&self) -> usize {
        1
    }
}

/// The words by which lines name resources.
const RESOURCES: [&str; 5] = ["R1", "R2", "S1", "S2", "V1"];

/// Expands the short form of a request in a conversation to the full form that a trace has, so that one parser reads
/// both. A conversation leaves out the lockspace, the resource `R1`, and values that are zero. It counts places in
/// areas from the index: `at 2+512` is two areas and 512 bytes after its start. `07*512` stands for 512 such bytes.
/// `None`: a count or a place is no number.
fn expand_request(verb: &str, words: &[&str], areas: &Areas) -> Option<String> {
    let mut words = words.to_vec();
    // Remove the keys with their values from the words. A missing key has the value 0.
    let [lver, hosts, force, room, at] = ["lver", "num-hosts", "force", "room", "at"].map(|key| {
        // If a key stands twice, the first value counts.
        let mut value = "0";
        while let Some(place) = words.windows(2).rposition(|pair| pair[0] == key) {
            value = words.remove(place + 1);
            words.remove(place);
        }
        value
    });

    // Remove the words that choose the lockspace and the resource. In a request about an index, `V1` is an argument.
    let mut take = |any: &[&str]| words.iter().position(|word| any.contains(word)).map(|place| words.remove(place));
    let space = take(&["elsewhere"]).map_or("LS", |_| "LX");
    let named = take(if verb == "index" { &[] } else { &RESOURCES }).unwrap_or("R1");
    let resource = format!("{space} {}", EscapedName(areas.resource(named).0));
    // A request can have only one of these two, and `adopt` wins.
    if words.contains(&"adopt") {
        words.retain(|word| *word != "adopt-only");
    }

    // Write the request. `%` is the empty name.
    let rest = words.join(" ");
    Some(match (verb, &words[..]) {
        ("acquire", _) => format!("acquire {resource} {} lver={lver} num_hosts={hosts}", rest.replace("exclusive", "")),
        ("convert", [] | ["nowait"]) => format!("convert {resource} exclusive {rest}"),
        ("set-lvb", [value]) if value.contains('*') => {
            let (byte, count) = value.split_once('*')?;
            format!("set-lvb {resource} {}", byte.repeat(count.parse().ok()?))
        }
        ("convert" | "release" | "get-lvb" | "set-lvb" | "examine", _) => format!("{verb} {resource} {rest}"),
        ("rename", _) => {
            // A rename changes between the two names of a place, such as `R1` and `S1`.
            let other = if named.starts_with('R') { named.replace('R', "S") } else { named.replace('S', "R") };
            format!("rename {resource} {}", EscapedName(areas.resource(&other).0))
        }
        ("request", _) => format!("request {resource} {lver} {force} {rest}"),
        ("owners", ["unsized"]) => format!("owners {resource}"),
        ("owners", _) => format!("owners {resource} sizes 512 {MIB}"),
        ("inquire" | "shutdown" | "restrict" | "killpath", _) => format!("{verb} {rest}"),
        ("joined", _) => format!("inquire-lockspace {space} {rest}"),
        ("listen", _) => format!("reg-event {space}"),
        ("examine-all", _) => format!("examine {space} %"),
        ("event", _) => format!("set-event {space} {rest}"),
        ("index", ["format"]) => format!("index {space} format 512 {MIB} {room}"),
        ("index", [operation, more @ ..]) if *operation != "rebuild" => {
            let operation = operation.replace("update", if more.contains(&"remove") { "remove" } else { "add" });
            let name = more.first().filter(|word| word.starts_with('V')).unwrap_or(&"%");
            let (area, bytes) = at.split_once('+').unwrap_or((at, "0"));
            let from_index = area.parse::<u64>().ok()? * MIB + bytes.parse::<u64>().ok()?;
            let offset = if at == "0" { 0 } else { areas.index().offset + from_index };
            format!("index {space} {operation} {name} {offset}")
        }
        _ => format!("{verb} {space} {rest}"),
    })
}
