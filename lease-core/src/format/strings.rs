//! The strings that identify lockspaces, resources and indexes in sanlock's tools, with their escapes (ondisk §10).
//! They are not on disk, but they are a format of sanlock as well. sanlock calls them LOCKSPACE, RESOURCE, RINDEX (a
//! resource index) and RENTRY (an entry of an index).
//!
//! A backslash makes the next character literal, so an escaped colon is not a separator. sanlock *removes* escapes in
//! two ways. In RESOURCE, RINDEX and RENTRY, it removes them from every part. In LOCKSPACE, it removes them only from
//! the path, where it drops every backslash, even a doubled one. The name keeps its backslashes, on disk as well.
//!
//! sanlock prints names unchanged, and paths with a backslash before spaces and colons. [`core::fmt::Display`] does the
//! same, but the result cannot always be parsed again. [`Resource::argument`] returns a string that can.
//!
//! Numbers must be valid here. sanlock reads anything else as 0.

use super::Name;
use crate::numbers::{HostId, Lver};
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::fmt;

/// The maximum length of a path in sanlock, without the final NUL.
const PATH_MAX: usize = 1023;
/// The maximum length of a RESOURCE string.
const RESOURCE_MAX: usize = 4400;
/// The maximum number of disks of a resource.
const DISKS_MAX: usize = 4;

/// A string that does not identify anything.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{what}: expected {expected}, found {found:?}")]
pub struct StringError {
    /// The string, or the part of it, that is wrong.
    pub what: &'static str,
    /// The expected contents.
    pub expected: &'static str,
    /// The actual contents.
    pub found: String,
}

fn error<T>(what: &'static str, expected: &'static str, found: &str) -> Result<T, StringError> {
    Err(StringError { what, expected, found: found.to_string() })
}

/// `lockspace:host_id:path:offset`
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Lockspace {
    /// The name of the lockspace, including typed backslashes. As in sanlock, a longer name is cut at 48 bytes.
    pub name: Name,
    /// The host id. Zero: none.
    pub host_id: HostId,
    /// The path of the device or file.
    pub path: String,
    /// The byte offset of the area.
    pub offset: u64,
}

/// `lockspace:resource:path:offset[:path:offset…][:lver|:SH]`
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Resource {
    /// The name of the lockspace.
    pub lockspace: Name,
    /// The name of the resource.
    pub resource: Name,
    /// The locations of its areas, at most four. More than one is untested in sanlock itself.
    pub disks: Vec<Area>,
    /// The shared mode or the version that the string asks for in its last part, if it has one.
    pub wanted: Option<Wanted>,
}

/// `path:offset` within a RESOURCE.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Area {
    /// The path of the device or file.
    pub path: String,
    /// The byte offset of the area.
    pub offset: u64,
}

/// The last part of a RESOURCE.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Wanted {
    /// Shared mode: any text that begins with `SH`.
    Shared,
    /// A version: any other text. If it is not a number, the version is 0.
    Version(Lver),
}

/// `lockspace:path:offset`
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Rindex {
    /// The name of the lockspace.
    pub lockspace: Name,
    /// The path of the device or file.
    pub path: String,
    /// The byte offset of the index.
    pub offset: u64,
}

/// `name[:offset]` or `:offset`
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Rentry {
    /// The name of the resource, if given.
    pub name: Option<Name>,
    /// The byte offset of its area, if given.
    pub offset: Option<u64>,
}

impl Lockspace {
    /// Parses a LOCKSPACE string.
    ///
    /// # Errors
    ///
    /// If there are not four parts, the name is empty, the path is too long, or the host id or offset is not a number.
    pub fn parse(text: &str) -> Result<Lockspace, StringError> {
        let parts = split(text);
        let [name, host_id, path, offset] = parts[..] else {
            return error("LOCKSPACE", "lockspace:host_id:path:offset", text);
        };
        if name.is_empty() {
            return error("LOCKSPACE", "a lockspace name", text);
        }
        // Unlike in the other strings, a long name is cut and keeps its backslashes, and the path loses all of them.
        let name = Name::new(&name.as_bytes()[..name.len().min(Name::LENGTH)]).expect("was cut");
        let path = checked_path(path.chars().filter(|c| *c != '\\').collect())?;
        Ok(Lockspace { name, host_id: HostId(parse_number("host_id", host_id)?), path, offset: byte_offset(offset)? })
    }
}

impl Resource {
    /// Parses a RESOURCE string.
    ///
    /// # Errors
    ///
    /// If the number of parts is wrong, a name is empty or too long, a path is too long, or an offset is not a number.
    pub fn parse(text: &str) -> Result<Resource, StringError> {
        const FORM: &str = "lockspace:resource:path:offset[:path:offset...][:lver|:SH]";
        if text.len() > RESOURCE_MAX {
            return error("RESOURCE", "at most 4400 bytes", text);
        }
        let parts = split(text);
        // Two names come first. Each disk has two parts.
        let (disks, has_last_part) = match parts.len() {
            // If the number of parts is odd, the last one belongs to no disk. `lockspace:resource:lver` is invalid.
            0 | 1 | 3 => return error("RESOURCE", FORM, text),
            parts => ((parts - 2) / 2, parts % 2 == 1),
        };
        if disks > DISKS_MAX {
            return error("RESOURCE", "at most 4 disks", text);
        }
        let areas = parts[2..2 + 2 * disks].as_chunks().0.iter().map(|[path, offset]| {
            let path = checked_path(unescaped(path))?;
            Ok(Area { path, offset: byte_offset(offset)? })
        });
        Ok(Resource {
            lockspace: checked_name("lockspace name", parts[0])?,
            resource: checked_name("resource name", parts[1])?,
            disks: areas.collect::<Result<_, _>>()?,
            wanted: has_last_part.then(|| Wanted::parse(&unescaped(parts[parts.len() - 1]))),
        })
    }

    /// Returns the string with all necessary escapes, so that parsing it gives this resource again. Use it as an
    /// argument of sanlock's tools.
    pub fn argument(&self) -> String {
        let mut text = format!("{}:{}", escaped(&self.lockspace.to_string()), escaped(&self.resource.to_string()));
        for Area { path, offset } in &self.disks {
            text.push_str(&format!(":{}:{offset}", escaped(path)));
        }
        if let Some(wanted) = self.wanted {
            text.push_str(&format!(":{wanted}"));
        }
        text
    }
}

impl Wanted {
    /// Parses the last part of a RESOURCE: `SH` or a version. This never fails.
    fn parse(text: &str) -> Wanted {
        if text.starts_with("SH") { Wanted::Shared } else { Wanted::Version(Lver(parse_like_strtoull(text))) }
    }
}

impl Rindex {
    /// Parses a RINDEX string.
    ///
    /// # Errors
    ///
    /// If there are not three parts, the name is empty or too long, the path is too long, or the offset is not a
    /// number.
    pub fn parse(text: &str) -> Result<Rindex, StringError> {
        let parts = split(text);
        let [lockspace, path, offset] = parts[..] else {
            return error("RINDEX", "lockspace:path:offset", text);
        };
        let lockspace = checked_name("lockspace name", lockspace)?;
        Ok(Rindex { lockspace, path: checked_path(unescaped(path))?, offset: byte_offset(offset)? })
    }
}

impl Rentry {
    /// Parses a RENTRY string.
    ///
    /// # Errors
    ///
    /// If there is neither a name nor an offset, there are more than two parts, the name is too long, or the offset is
    /// not a number.
    pub fn parse(text: &str) -> Result<Rentry, StringError> {
        let (name, offset) = match split(text)[..] {
            [name] if !name.is_empty() => (name, None),
            ["", offset] => ("", Some(offset)),
            [name, offset] => (name, Some(offset)),
            _ => return error("RENTRY", "name[:offset] or :offset", text),
        };
        let name = if name.is_empty() { None } else { Some(checked_name("resource name", name)?) };
        Ok(Rentry { name, offset: offset.map(byte_offset).transpose()? })
    }
}

impl fmt::Display for Lockspace {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}:{}", self.name, self.host_id, Path(&self.path), self.offset)
    }
}

impl fmt::Display for Resource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.lockspace, self.resource)?;
        for Area { path, offset } in &self.disks {
            write!(f, ":{}:{offset}", Path(path))?;
        }
        match self.wanted {
            Some(wanted) => write!(f, ":{wanted}"),
            None => Ok(()),
        }
    }
}

impl fmt::Display for Wanted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Wanted::Shared => f.write_str("SH"),
            Wanted::Version(lver) => write!(f, "{lver}"),
        }
    }
}

impl fmt::Display for Rindex {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}", self.lockspace, Path(&self.path), self.offset)
    }
}

impl fmt::Display for Rentry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(name) = &self.name {
            write!(f, "{name}")?;
        }
        match self.offset {
            Some(offset) => write!(f, ":{offset}"),
            None => Ok(()),
        }
    }
}

/// A path as sanlock prints it, with a backslash before spaces and colons. An existing backslash is copied together
/// with the next character.
struct Path<'a>(&'a str);

impl fmt::Display for Path<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        use fmt::Write;
        let mut chars = self.0.chars();
        while let Some(char) = chars.next() {
            match char {
                ' ' | ':' => write!(f, "\\{char}")?,
                '\\' => {
                    f.write_char('\\')?;
                    chars.next().map_or(Ok(()), |next| f.write_char(next))?;
                }
                other => f.write_char(other)?,
            }
        }
        Ok(())
    }
}

/// Returns the parts between unescaped colons. The parts keep their backslashes.
pub fn split(text: &str) -> Vec<&str> {
    let mut parts = Vec::new();
    let (mut start, mut is_escaped) = (0, false);
    for (index, char) in text.char_indices() {
        match char {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = true,
            ':' => {
                parts.push(&text[start..index]);
                start = index + 1;
            }
            _ => {}
        }
    }
    parts.push(&text[start..]);
    parts
}

/// Returns the text without escapes: each backslash is removed, and the next character stays. A backslash at the end is
/// removed as well.
pub fn unescaped(part: &str) -> String {
    let mut text = String::with_capacity(part.len());
    let mut chars = part.chars();
    while let Some(char) = chars.next() {
        match char {
            '\\' => text.extend(chars.next()),
            other => text.push(other),
        }
    }
    text
}

/// Returns the text with a backslash before each colon and backslash.
fn escaped(text: &str) -> String {
    text.chars().flat_map(|char| matches!(char, ':' | '\\').then_some('\\').into_iter().chain([char])).collect()
}

/// Returns the path, unless it is too long for sanlock.
fn checked_path(path: String) -> Result<String, StringError> {
    if path.len() > PATH_MAX { error("path", "at most 1023 bytes", &path) } else { Ok(path) }
}

/// Removes the escapes from a name, and checks that it has 1 to 48 bytes. `what` names the part in the error.
fn checked_name(what: &'static str, part: &str) -> Result<Name, StringError> {
    let text = unescaped(part);
    match Name::from_text(&text) {
        Some(name) if !name.is_empty() => Ok(name),
        _ => error(what, "1 to 48 bytes", &text),
    }
}

/// Parses a decimal number without a sign. `what` names the part in the error.
fn parse_number(what: &'static str, text: &str) -> Result<u64, StringError> {
    match text.parse() {
        Ok(number) if !text.starts_with('+') => Ok(number),
        _ => error(what, "a number", text),
    }
}

/// Parses a byte offset: a number, or a number of MiB with the suffix `M`.
///
/// # Errors
///
/// If the text is anything else, or the result needs more than 64 bits.
pub fn byte_offset(text: &str) -> Result<u64, StringError> {
    // Without the suffix, the unit is 1 byte.
    let (digits, unit) = text.strip_suffix('M').map_or((text, 1), |digits| (digits, 1 << 20));
    let offset = parse_number("offset", digits).ok().and_then(|number| number.checked_mul(unit));
    offset.map_or_else(|| error("offset", "a number of bytes, or of MiB with the suffix M", text), Ok)
}

/// Parses a version like C's `strtoull(text, NULL, 0)`: 0x means hexadecimal, 0 octal, everything else decimal. The
/// number ends before the first character that is not a digit. No digits give 0, and too many the largest number.
fn parse_like_strtoull(text: &str) -> u64 {
    let text = text.trim_start();
    let (digits, radix) = match text.strip_prefix("0x").or_else(|| text.strip_prefix("0X")) {
        Some(digits) => (digits, 16),
        None if text.starts_with('0') => (text, 8),
        None => (text, 10),
    };
    digits
        .chars()
        .map_while(|char| char.to_digit(radix))
        .fold(0_u64, |number, digit| number.saturating_mul(u64::from(radix)).saturating_add(u64::from(digit)))
}
