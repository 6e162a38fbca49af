//! Names of lockspaces, resources and hosts, as records on disk contain them: 48 raw bytes.
//!
//! The *text* of a name ends at its first NUL. The bytes after that NUL may be left over from an earlier, longer name.

use crate::printable::{Shown, shown};
use core::fmt;

/// A name as it is on disk: 48 bytes, padded with zeros at the end. If all 48 are used, there is no terminator (ondisk
/// §9).
///
/// Two names are equal if all 48 bytes are. Renewals compare names in this way. But sanlock compares most names like
/// C's `strncmp`: see [`Name::same`]. The results can differ, because a host writes its name over that of an earlier
/// owner. If the old name was longer, its end remains after the terminator.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Name([u8; 48]);

impl Name {
    /// The empty name.
    pub const EMPTY: Name = Name([0; 48]);
    /// Bytes of a name.
    pub const LENGTH: usize = 48;

    /// Creates a name from these bytes, padded with zeros. `None`: there are more than 48.
    pub fn new(bytes: &[u8]) -> Option<Name> {
        let mut raw = [0; 48];
        raw.get_mut(..bytes.len())?.copy_from_slice(bytes);
        Some(Name(raw))
    }

    /// Creates a name from a text. `None`: the text has more than 48 bytes.
    pub fn from_text(text: &str) -> Option<Name> {
        Name::new(text.as_bytes())
    }

    /// Creates a name from the 48 bytes of a record's field.
    pub const fn from_raw(raw: [u8; 48]) -> Name {
        Name(raw)
    }

    /// Returns the bytes before the first NUL, or all 48.
    pub fn text(&self) -> &[u8] {
        let end = self.0.iter().position(|byte| *byte == 0).unwrap_or(48);
        &self.0[..end]
    }

    /// Returns the name for a terminal, with invisible characters escaped. `Display` prints the exact text.
    pub fn shown(&self) -> Shown<'_> {
        shown(self.text())
    }

    /// Returns all 48 bytes, including the rest of an earlier name.
    pub const fn raw(&self) -> &[u8; 48] {
        &self.0
    }

    /// Whether both names are equal up to the first NUL, like `strncmp(…, 48)`.
    #[inline]
    pub fn same(&self, other: &Name) -> bool {
        // Names with equal bytes are by far the most frequent case. Other names mostly differ in an early byte.
        self.identical(other) || self.same_text(other)
    }

    /// Whether both names are equal up to the first NUL. This is the slow path of `same`, which compares byte by byte.
    fn same_text(&self, other: &Name) -> bool {
        // Find the first place where the names differ or end. They are the same if both end there.
        let end = self.0.iter().zip(&other.0).find(|(one, other)| one != other || **one == 0);
        end.is_none_or(|(one, other)| one == other)
    }

    /// Whether all 48 bytes are equal. `==` gives the same result, but is slower because it calls the C library.
    #[inline]
    pub(crate) fn identical(&self, other: &Name) -> bool {
        let (one, other) = (self.0.as_chunks::<16>().0, other.0.as_chunks::<16>().0);
        one[0] == other[0] && one[1] == other[1] && one[2] == other[2]
    }

    /// Whether the text is empty.
    pub const fn is_empty(&self) -> bool {
        self.0[0] == 0
    }

    /// Returns the owner's name in a delta lease after `host` has joined, if it was `self` before. sanlock writes only
    /// the text of `host`: at most 47 bytes, and one NUL. The bytes after that remain.
    pub fn overwritten_by(&self, host: &Name) -> Name {
        let mut raw = self.0;
        let text = host.text();
        let length = text.len().min(47);
        raw[..length].copy_from_slice(&text[..length]);
        raw[length] = 0;
        Name(raw)
    }
}

impl Default for Name {
    fn default() -> Name {
        Name::EMPTY
    }
}

impl fmt::Display for Name {
    /// Prints the text, with U+FFFD in place of bytes that are not UTF-8.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for chunk in self.text().utf8_chunks() {
            f.write_str(chunk.valid())?;
            if !chunk.invalid().is_empty() {
                f.write_str("\u{fffd}")?;
            }
        }
        Ok(())
    }
}

impl fmt::Debug for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "\"{}\"", self.text().escape_ascii())?;
        // Also show the rest of an earlier, longer name after the terminator.
        let text_length = self.text().len();
        match super::bytes::trim(&self.0[text_length..]) {
            [] => Ok(()),
            left_over => write!(f, "+\"{}\"", left_over.escape_ascii()),
        }
    }
}
