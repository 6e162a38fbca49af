//! Writes and reads the words of which the lines of a trace consist. Most types here wrap one value, and their
//! `Display` writes that value as a trace spells it. A word contains no blank, so names and labels are escaped.

use crate::action::Part;
use crate::setup::Process;
use lease_core::api::{
    EventChange, EventTerms, IndexChange, IndexOperation, Killpath, LsId, Mode, Orphan, Request, Restricted, Setting,
    Task, Terms,
};
use lease_core::format::{HostEvent, Name};
use lease_core::numbers::Lver;
use sim_disk::{Ending, PathState};
use std::borrow::Cow;
use std::fmt;

/// A name as one word. Letters, digits and some punctuation marks are unchanged, and every other byte is `%` with two
/// hex digits. The empty name is `%`.
pub struct EscapedName(pub Name);

impl fmt::Display for EscapedName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let raw = self.0.raw();
        // Bytes after the terminating zero are written, too, so that the name is read back exactly.
        let length = raw.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
        if length == 0 {
            return f.write_str("%");
        }
        for byte in &raw[..length] {
            if is_plain(*byte) {
                write!(f, "{}", char::from(*byte))?;
            } else {
                write!(f, "%{byte:02x}")?;
            }
        }
        Ok(())
    }
}

/// Whether a byte of a name is written without an escape.
fn is_plain(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"-_.:/@+".contains(&byte)
}

/// Reads an [`EscapedName`]. `None` if the word is not escaped properly, or the name is too long.
pub(super) fn parse_name(word: &str) -> Option<Name> {
    if word == "%" {
        return Some(Name::EMPTY);
    }
    let mut bytes = Vec::new();
    let mut rest = word.bytes();
    while let Some(byte) = rest.next() {
        bytes.push(match byte {
            b'%' => hex_digit(rest.next()?)? * 16 + hex_digit(rest.next()?)?,
            byte if is_plain(byte) => byte,
            _ => return None,
        });
    }
    Name::new(&bytes)
}

/// Returns the value of a hex digit. `None` for any other byte.
fn hex_digit(byte: u8) -> Option<u8> {
    char::from(byte).to_digit(16).map(|digit| digit as u8)
}

/// The label of a host as one word, like [`EscapedName`]. Dots and colons are escaped as well, because `A.1` is a
/// process. If a label looks like a disk (`d0`), its first letter is escaped.
pub(super) struct Label<'a>(pub(super) &'a str);

impl fmt::Display for Label<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_plain = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_".contains(byte);
        // A `d` with digits would be read as a disk, so its first byte is escaped as well.
        let number = self.0.strip_prefix('d').filter(|number| !number.is_empty());
        let is_disk = number.is_some_and(|number| number.bytes().all(|byte| byte.is_ascii_digit()));
        if !is_disk && self.0.bytes().all(|byte| is_plain(&byte)) {
            return f.write_str(self.0);
        }
        self.0.bytes().enumerate().try_for_each(|(index, byte)| match is_plain(&byte) && (index > 0 || !is_disk) {
            true => write!(f, "{}", char::from(byte)),
            false => write!(f, "%{byte:02x}"),
        })
    }
}

/// Reads the label of a host from a word, and undoes its `%` escapes. `None` if an escape or the UTF-8 is invalid.
pub fn label(word: &str) -> Option<Cow<'_, str>> {
    if !word.contains('%') {
        return Some(Cow::Borrowed(word));
    }
    let mut bytes = Vec::new();
    let mut rest = word.bytes();
    while let Some(byte) = rest.next() {
        bytes.push(if byte == b'%' { hex_digit(rest.next()?)? * 16 + hex_digit(rest.next()?)? } else { byte });
    }
    String::from_utf8(bytes).ok().map(Cow::Owned)
}

/// Bytes as hex digits. If there are no bytes, `-`.
pub(super) struct Hex<'a>(pub(super) &'a [u8]);

impl fmt::Display for Hex<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_empty() {
            return f.write_str("-");
        }
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

/// Reads [`Hex`] digits. `-` means no bytes. `None` if the word is neither `-` nor pairs of hex digits.
pub(super) fn parse_hex(word: &str) -> Option<Vec<u8>> {
    if word == "-" {
        return Some(Vec::new());
    }
    let digits = word.as_bytes().chunks(2);
    digits.map(|pair| Some(hex_digit(pair[0])? * 16 + hex_digit(*pair.get(1)?)?)).collect()
}

/// A task of the daemon, such as `worker 1`.
pub(super) struct TaskWords(pub(super) Task);

impl fmt::Display for TaskWords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Task::Main => f.write_str("main"),
            Task::Lockspace(LsId(number)) => write!(f, "lockspace {number}"),
            Task::Worker(number) => write!(f, "worker {number}"),
            Task::Resource => f.write_str("resource"),
        }
    }
}

/// A part of a host that can stall.
pub(super) struct PartWords(pub(super) Part);

impl fmt::Display for PartWords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Part::Task(task) => TaskWords(task).fmt(f),
            Part::Daemon => f.write_str("daemon"),
            Part::Wdmd => f.write_str("wdmd"),
            Part::Host => f.write_str("host"),
            Part::Process(Process(number)) => write!(f, "process {number}"),
        }
    }
}

/// The result of an I/O, after a blank. Empty for a success.
pub(super) struct EndingWords(pub(super) Ending);

impl fmt::Display for EndingWords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(fault) = self.0.stray() {
            return write!(f, " {}", fault.name());
        }
        match self.0 {
            Ending::Done => Ok(()),
            Ending::Refused(errno) => write!(f, " errno {errno}"),
            Ending::LostAnswer(errno) => write!(f, " lost-answer {errno}"),
            Ending::Short => f.write_str(" short"),
            Ending::NoDevice => f.write_str(" no-device"),
        }
    }
}

/// The state of a host's path to a disk, such as `hung`.
pub(super) struct PathWords(pub(super) PathState);

impl fmt::Display for PathWords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            PathState::Open => f.write_str("open"),
            PathState::Hung => f.write_str("hung"),
            PathState::Failing(errno) => write!(f, "errno {errno}"),
            PathState::Gone => f.write_str("gone"),
        }
    }
}

/// A request to the daemon, without its place and without the host id and io_timeout of a join. The caller appends
/// those where they differ from the setup.
pub(super) struct RequestWords<'a>(pub(super) &'a Request);

impl fmt::Display for RequestWords<'_> {
    /// Writes the verb of the request and its parameters, in the order in which `parse_request` reads them.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Request::AddLockspace { name, .. } => write!(f, "join {}", EscapedName(*name)),
            Request::RemLockspace { name, unused: false } => write!(f, "leave {}", EscapedName(*name)),
            Request::RemLockspace { name, unused: true } => write!(f, "leave {} unused", EscapedName(*name)),
            Request::Acquire { lockspace, resource, terms, .. } => {
                write!(f, "acquire {} {}{}", EscapedName(*lockspace), EscapedName(*resource), TermWords(*terms))
            }
            Request::Convert { lockspace, resource, mode, nowait } => {
                let mode = match mode {
                    Mode::Exclusive => "exclusive",
                    Mode::Shared => "shared",
                };
                let nowait = if *nowait { " nowait" } else { "" };
                write!(f, "convert {} {} {mode}{nowait}", EscapedName(*lockspace), EscapedName(*resource))
            }
            Request::SetLvb { lockspace, resource, value } => {
                write!(f, "set-lvb {} {} {}", EscapedName(*lockspace), EscapedName(*resource), Hex(value))
            }
            Request::GetLvb { lockspace, resource } => {
                write!(f, "get-lvb {} {}", EscapedName(*lockspace), EscapedName(*resource))
            }
            Request::Release { lockspace, resource } => {
                write!(f, "release {} {}", EscapedName(*lockspace), EscapedName(*resource))
            }
            Request::Rename { lockspace, resource, renamed } => {
                write!(f, "rename {} {} {}", EscapedName(*lockspace), EscapedName(*resource), EscapedName(*renamed))
            }
            Request::Call { lockspace, resource, lver, next, force_mode, .. } => {
                let next = if *next { " next" } else { "" };
                write!(f, "request {} {} {lver} {force_mode}{next}", EscapedName(*lockspace), EscapedName(*resource))
            }
            Request::Examine { lockspace, resource } => {
                write!(f, "examine {} {}", EscapedName(*lockspace), EscapedName(*resource))
            }
            Request::SetEvent { lockspace, host_id, event, terms } => {
                let HostEvent { generation, event, data } = event;
                let to = EscapedName(*lockspace);
                write!(f, "set-event {to} {host_id} {generation} {event} {data}{}", EventWords(*terms))
            }
            Request::MarkDead { lockspace, host_id, generation } => {
                write!(f, "mark-dead {} {host_id} {generation}", EscapedName(*lockspace))
            }
            Request::RegEvent { lockspace } => write!(f, "reg-event {}", EscapedName(*lockspace)),
            Request::EndEvent { lockspace } => write!(f, "end-event {}", EscapedName(*lockspace)),
            Request::ReadOwners { lockspace, resource, geometry, .. } => {
                write!(f, "owners {} {}", EscapedName(*lockspace), EscapedName(*resource))?;
                match geometry {
                    Some(geometry) => write!(f, " sizes {} {}", geometry.sector(), geometry.align()),
                    None => Ok(()),
                }
            }
            Request::ReadLockspace { lockspace, host_id, .. } => {
                write!(f, "read {} {host_id}", EscapedName(*lockspace))
            }
            Request::Inquire => f.write_str("inquire"),
            Request::SetKillpath(Killpath { program, arguments, with_pid }) => {
                let pid = if *with_pid { " pid" } else { "" };
                write!(f, "killpath {} {}{pid}", Hex(program), Hex(arguments))
            }
            Request::Restrict(Restricted { kill, term }) => {
                let word = |is_set: bool, word: &'static str| if is_set { word } else { "" };
                write!(f, "restrict{}{}", word(*kill, " kill"), word(*term, " term"))
            }
            Request::SetConfig { lockspace, setting } => {
                write!(f, "config {} {}", EscapedName(*lockspace), setting_word(*setting))
            }
            Request::InquireLockspace { name, wait } => {
                write!(f, "inquire-lockspace {}{}", EscapedName(*name), if *wait { " wait" } else { "" })
            }
            Request::Shutdown { force, wait } => {
                let word = |is_set: bool, word: &'static str| if is_set { word } else { "" };
                write!(f, "shutdown{}{}", word(*force, " force"), word(*wait, " wait"))
            }
            Request::GetHosts { lockspace } => write!(f, "hosts {}", EscapedName(*lockspace)),
            Request::Index { lockspace, direct, operation, .. } => {
                let direct = if *direct { "direct " } else { "" };
                write!(f, "index {} {direct}{}", EscapedName(*lockspace), IndexWords(operation))
            }
        }
    }
}

/// The settings of a lockspace, with their words.
pub(super) const SETTINGS: [(&str, Setting); 4] = [
    ("used", Setting::Used),
    ("unused", Setting::Unused),
    ("used-by-orphans", Setting::UsedByOrphans),
    ("unused-by-orphans", Setting::UnusedByOrphans),
];

fn setting_word(setting: Setting) -> &'static str {
    SETTINGS.iter().find(|(_, known)| *known == setting).map_or("", |(word, _)| word)
}

/// An operation on a resource index: its verb and its parameters.
struct IndexWords<'a>(&'a IndexOperation);

impl fmt::Display for IndexWords<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            IndexOperation::Format { geometry, max_resources } => {
                write!(f, "format {} {} {max_resources}", geometry.sector(), geometry.align())
            }
            IndexOperation::Create { name, num_hosts } => write!(f, "create {} {num_hosts}", EscapedName(*name)),
            IndexOperation::Delete { name, offset } => write!(f, "delete {} {offset}", EscapedName(*name)),
            IndexOperation::Lookup { name, offset } => write!(f, "lookup {} {offset}", EscapedName(*name)),
            IndexOperation::Update { name, offset, change: IndexChange::Add } => {
                write!(f, "add {} {offset}", EscapedName(*name))
            }
            IndexOperation::Update { name, offset, change: IndexChange::Remove } => {
                write!(f, "remove {} {offset}", EscapedName(*name))
            }
            IndexOperation::Rebuild => f.write_str("rebuild"),
        }
    }
}

/// The options of a `set-event` request that differ from the default, each after a blank.
struct EventWords(EventTerms);

impl fmt::Display for EventWords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let EventTerms { change, current, replace, all } = self.0;
        let mut word = |is_set: bool, word: &str| if is_set { write!(f, " {word}") } else { Ok(()) };
        word(current, "current")?;
        word(replace, "replace")?;
        word(all, "all")?;
        word(change == EventChange::ClearHost, "clear-host")?;
        word(change == EventChange::ClearEvent, "clear-event")
    }
}

/// The options of an acquire that differ from the default, each after a blank.
struct TermWords(Terms);

impl fmt::Display for TermWords {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Terms { mode, lver, nowait, lvb, persistent, orphan, num_hosts } = self.0;
        let mut word = |is_set: bool, word: &str| if is_set { write!(f, " {word}") } else { Ok(()) };
        word(mode == Mode::Shared, "shared")?;
        word(nowait, "nowait")?;
        word(lvb, "lvb")?;
        word(persistent, "persistent")?;
        word(orphan == Orphan::Adopted, "adopt")?;
        word(orphan == Orphan::Only, "adopt-only")?;
        if lver != Lver(0) {
            write!(f, " lver={lver}")?;
        }
        if num_hosts != 0 {
            write!(f, " num_hosts={num_hosts}")?;
        }
        Ok(())
    }
}
