//! Makes names and texts from other hosts safe to print. This is in the engine's crate because `Name`, the name in a
//! record, prints itself with it.
//!
//! Any host can write any bytes into a lease. On a terminal, control characters move the cursor or change what was
//! printed before. Other characters reverse the text around them, or are invisible. [`shown`] prints such characters as
//! escapes. It changes nothing else, so a usual name looks as usual.
//!
//! Use it for each name or line, not for a whole text. It also escapes line feeds, because a name that contains one
//! could forge a line.

use alloc::borrow::Cow;
use alloc::format;
use alloc::string::String;
use core::fmt::{self, Write as _};

/// A text that is safe to print on a terminal: see [`shown`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Shown<'a>(&'a [u8]);

/// Returns the text with escapes for control characters, invisible characters and bytes that are not UTF-8. Examples
/// are `\x1b`, `\u{202e}` and `\xff`.
pub fn shown<T: AsRef<[u8]> + ?Sized>(text: &T) -> Shown<'_> {
    Shown(text.as_ref())
}

/// Quotes a word for a shell, if necessary.
#[doc(hidden)]
pub fn quoted(word: &str) -> String {
    let is_safe = |char: char| char.is_ascii_alphanumeric() || "-_./+=:,@%".contains(char);
    match !word.is_empty() && word.chars().all(is_safe) {
        true => word.into(),
        // Only `$'...'` can contain escapes for characters that cannot be printed.
        false if word.contains(is_hidden) => {
            let escape = |byte: u8| match byte {
                b'\'' | b'\\' => format!("\\{}", char::from(byte)),
                b' '..=b'~' => char::from(byte).into(),
                _ => format!("\\x{byte:02x}"),
            };
            format!("$'{}'", word.bytes().map(escape).collect::<String>())
        }
        false => format!("'{}'", word.replace('\'', r"'\''")),
    }
}

impl fmt::Display for Shown<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for chunk in self.0.utf8_chunks() {
            for char in chunk.valid().chars() {
                match char {
                    _ if !is_hidden(char) => f.write_char(char)?,
                    '\0'..='\u{7f}' => write!(f, "\\x{:02x}", u32::from(char))?,
                    _ => write!(f, "\\u{{{:x}}}", u32::from(char))?,
                }
            }
            for byte in chunk.invalid() {
                write!(f, "\\x{byte:02x}")?;
            }
        }
        Ok(())
    }
}

/// Returns the JSON document `text` with a `\u` escape for each hidden character (see [`is_hidden`]) except line feeds.
/// A JSON parser reads the same values from the result as from `text`.
pub fn json(text: &str) -> Cow<'_, str> {
    // Between values, JSON contains line feeds as formatting. Within values, they are already escaped.
    let is_raw = |char: char| char != '\n' && is_hidden(char);
    if !text.contains(is_raw) {
        return Cow::Borrowed(text);
    }
    let mut escaped = String::with_capacity(text.len() + 16);
    for char in text.chars() {
        if is_raw(char) {
            for unit in char.encode_utf16(&mut [0; 2]) {
                write!(escaped, "\\u{unit:04x}").expect("a string takes everything");
            }
        } else {
            escaped.push(char);
        }
    }
    Cow::Owned(escaped)
}

/// Whether a character changes the text around it, or is invisible. This includes control characters, all white space
/// except the usual blank, and all characters that Unicode lists as ignorable. It does not include the joiners,
/// variation selectors and wide spaces that languages and emojis need.
pub const fn is_hidden(char: char) -> bool {
    matches!(char, '\0'..='\u{1f}' | '\u{7f}'..='\u{a0}' | '\u{ad}')
        || matches!(char, '\u{34f}' | '\u{61c}' | '\u{115f}' | '\u{1160}' | '\u{1680}' | '\u{17b4}' | '\u{17b5}')
        || matches!(char, '\u{180b}'..='\u{180f}' | '\u{2000}'..='\u{200b}' | '\u{200e}'..='\u{200f}' | '\u{2028}'..='\u{202f}')
        || matches!(char, '\u{205f}'..='\u{206f}' | '\u{2800}' | '\u{3164}')
        || matches!(char, '\u{feff}' | '\u{ffa0}' | '\u{fff0}'..='\u{fffb}' | '\u{fffe}' | '\u{ffff}')
        || matches!(char, '\u{1bca0}'..='\u{1bca3}' | '\u{1d173}'..='\u{1d17a}' | '\u{e0000}'..='\u{e0fff}')
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::string::ToString as _;

    #[test]
    fn what_cannot_be_seen_is_escaped_and_the_rest_stays() {
        for usual in ["vm1", "Büro A", "名前\u{3000}二", "👩\u{200d}🚒 ❤\u{fe0f}", "a\\b 'c' $(d)", ""] {
            assert_eq!(shown(usual).to_string(), usual);
        }
        let bytes = b"\x1b[2J\nB\xc3\xbcro\x9b\xc3";
        assert_eq!(shown(bytes).to_string(), "\\x1b[2J\\x0aBüro\\x9b\\xc3");
        assert_eq!(
            shown("a\u{202e}b\u{200b}\u{9b}\u{a0}\u{e0041}").to_string(),
            "a\\u{202e}b\\u{200b}\\u{9b}\\u{a0}\\u{e0041}"
        );
        for char in (0..=0x10_ffff).filter_map(char::from_u32).filter(|char| char.is_control() || char.is_whitespace())
        {
            assert!(is_hidden(char) || " \u{3000}".contains(char), "{char:?}");
        }
    }

    #[test]
    fn json_keeps_its_values() {
        assert_eq!(
            json("{\n  \"a\": \"\\u001b\u{202e}\u{e0041}\u{7f}\"\n}"),
            "{\n  \"a\": \"\\u001b\\u202e\\udb40\\udc41\\u007f\"\n}"
        );
        assert!(matches!(json("{\n  \"ü\": 1\n}"), Cow::Borrowed(_)));
    }
}
