//! Recognises input that is no text, such as a disk or `/dev/zero`, after a bounded number of bytes.
//!
//! A log may be of any size, and a crash may have left NUL bytes or other damage in it. So the limits apply to each
//! stretch without lines of text, and not to the whole input.

use std::io::{self, Read};

/// How many bytes are enough to tell text from binary data.
pub(crate) const SAMPLE: usize = 4 << 10;
/// The most NUL bytes in a gap. A crash leaves as many as the log had in the page cache.
const ZEROS_MAX: u64 = 64 << 20;
/// The most bytes of binary data in a gap.
const BINARY_MAX: u64 = 1 << 20;
/// The most bytes of text without a line end.
const LINE_MAX: u64 = 16 << 20;

/// What was found in the place of text.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum NoText {
    #[error("expected text, found binary data")]
    Binary,
    #[error("expected text, found only NUL bytes")]
    OnlyZeros,
    #[error("expected text, found more than {} MiB of NUL bytes", ZEROS_MAX >> 20)]
    ManyZeros,
    #[error("expected lines of text, found more than {} MiB without a line end", LINE_MAX >> 20)]
    NoLineEnd,
}

impl NoText {
    /// Returns the finding that has caused an error of [`OnlyText`]. `None` for any other error.
    pub(crate) fn of(error: &io::Error) -> Option<NoText> {
        error.get_ref()?.downcast_ref().copied()
    }
}

/// The bytes of each kind since the last line of text.
#[derive(Default)]
struct Gap {
    zeros: u64,
    binary: u64,
    text: u64,
}

/// Passes a text on, without its long runs of NUL bytes. Fails with [`NoText`] as soon as a gap is too long.
pub(crate) struct OnlyText<R> {
    bytes: R,
    /// Whether only binary data counts against the input, because the caller knows that it ends soon, and in text.
    ends_in_text: bool,
    /// Whether the input begins with the byte-order mark of UTF-16, in which many letters contain control bytes.
    is_utf16: bool,
    /// Whether any byte so far was not NUL.
    has_content: bool,
    gap: Gap,
}

impl<R: Read> OnlyText<R> {
    /// Checks the first [`SAMPLE`] bytes of the input, `start`. `bytes` is the whole input, including these.
    pub(crate) fn new(start: &[u8], bytes: R, ends_in_text: bool) -> Result<OnlyText<R>, NoText> {
        if is_binary(start) {
            return Err(NoText::Binary);
        }
        let is_utf16 = matches!(start, [0xFF, 0xFE, ..] | [0xFE, 0xFF, ..]);
        Ok(OnlyText { bytes, ends_in_text, is_utf16, has_content: false, gap: Gap::default() })
    }

    /// Adds the next part of the input to the gap, or ends the gap. Returns whether the part has only NUL bytes.
    fn count(&mut self, part: &[u8]) -> Result<bool, NoText> {
        let (zeros, length) = (leading_zeros(part), part.len() as u64);
        let content = &part[zeros..];
        if content.is_empty() {
            self.gap.zeros += length;
        } else if !self.is_utf16 && is_binary(&content[..content.len().min(SAMPLE)]) {
            // Many disks begin with empty sectors.
            if !self.has_content {
                return Err(NoText::Binary);
            }
            self.gap.binary += length;
        } else if memchr::memchr2(b'\n', b'\r', content).is_none() {
            self.gap.text += length;
        } else {
            self.gap = Gap::default();
        }
        self.has_content |= !content.is_empty();
        match self.gap {
            Gap { binary, .. } if binary > BINARY_MAX => Err(NoText::Binary),
            _ if self.ends_in_text => Ok(content.is_empty()),
            Gap { zeros, .. } if zeros > ZEROS_MAX => Err(NoText::ManyZeros),
            Gap { text, .. } if text > LINE_MAX => Err(NoText::NoLineEnd),
            _ => Ok(content.is_empty()),
        }
    }
}

impl<R: Read> Read for OnlyText<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let refuse = |found| io::Error::new(io::ErrorKind::InvalidData, found);
        loop {
            let length = self.bytes.read(buffer)?;
            if length == 0 {
                let has_only_zeros = !self.has_content && self.gap.zeros > 0;
                return if has_only_zeros { Err(refuse(NoText::OnlyZeros)) } else { Ok(0) };
            }
            if !self.count(&buffer[..length]).map_err(refuse)? {
                return Ok(length);
            }
            // Leave out only pairs of bytes, because UTF-16 consists of pairs.
            if length % 2 == 1 {
                return Ok(1);
            }
        }
    }
}

/// Returns the number of NUL bytes with which `bytes` begins.
fn leading_zeros(bytes: &[u8]) -> usize {
    // Comparing whole blocks is many times faster than looking at each byte.
    let blocks = bytes.as_chunks::<SAMPLE>().0.iter().take_while(|block| **block == [0; SAMPLE]).count();
    blocks * SAMPLE + bytes[blocks * SAMPLE..].iter().take_while(|byte| **byte == 0).count()
}

/// Whether these bytes are no text in any encoding. In UTF-16, every second byte may be zero. After a crash, a log may
/// contain zeros.
pub(crate) fn is_binary(bytes: &[u8]) -> bool {
    let zeros = bytes.iter().filter(|byte| **byte == 0).count();
    // Tabs, line ends and the ESC of colour codes do not count. Erased flash memory reads as 0xFF.
    let control_bytes = bytes.iter().filter(|byte| matches!(byte, 1..=8 | 14..=26 | 28..=31)).count();
    let is_erased = bytes.len() > 8 && 2 * bytes.iter().filter(|byte| **byte == 0xFF).count() > bytes.len();
    let half_zero_pairs = bytes.as_chunks().0.iter().filter(|[first, second]| (*first == 0) != (*second == 0)).count();
    // In UTF-16, more than four of five pairs have exactly one zero.
    let is_utf16 = 5 * half_zero_pairs > 2 * bytes.len();
    // More than 2 % are control bytes.
    let has_many_controls = control_bytes > 8 && control_bytes * 50 > bytes.len();
    // A lease disk is mostly zeros, too. Unlike a log, it has control bytes between them.
    let is_mostly_zeros = 4 * zeros > 3 * bytes.len() && !bytes.is_empty();
    is_erased || has_many_controls || is_mostly_zeros && !is_utf16 && control_bytes > 0
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads `start` and then an endless repetition of one byte. Returns the error, and how many bytes it took.
    fn refusal(start: &[u8], byte: u8) -> (NoText, u64) {
        let mut input = start.chain(io::repeat(byte)).take(u64::MAX);
        let mut text = OnlyText::new(start, &mut input, false).expect("the start is text");
        let error = io::copy(&mut text, &mut io::sink()).expect_err("it has no end");
        (NoText::of(&error).expect("it is no text"), u64::MAX - input.limit())
    }

    #[test]
    fn endless_input_is_refused_after_a_bounded_number_of_bytes() {
        for (start, byte, expected, mebibytes) in [
            (&b""[..], 0, NoText::ManyZeros, 65),
            (b"a line\n", 0, NoText::ManyZeros, 65),
            (&[0; 5_000], 1, NoText::Binary, 1),
            (b"a line\n", 1, NoText::Binary, 2),
            (b"a line\n", 0xFF, NoText::Binary, 2),
            (b"", b'a', NoText::NoLineEnd, 17),
        ] {
            let (found, bytes) = refusal(start, byte);
            assert_eq!(found, expected, "{byte}");
            assert!(bytes < mebibytes << 20, "{found}: {bytes}");
        }
    }

    #[test]
    #[ignore = "slow"]
    fn each_line_of_text_ends_a_gap() {
        let gap = || io::repeat(0).take(ZEROS_MAX - 2).chain(io::repeat(1).take(BINARY_MAX));
        let input = b"one\n".chain(gap()).chain(&b"two\n"[..]).chain(gap()).chain(&b"three\n"[..]);
        let mut text = Vec::new();
        OnlyText::new(b"one\n", input, false).expect("it is text").read_to_end(&mut text).expect("it is text");
        text.retain(|byte| *byte != 1);
        assert_eq!(text, b"one\ntwo\nthree\n");
    }
}
