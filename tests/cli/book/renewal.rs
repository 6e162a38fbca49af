//! Under `.ci/renew`, the tests of the manual rewrite stale numbers instead of failing. They never rewrite a word,
//! nor a number that was or has become zero, because the text around it would probably be wrong.

use super::Page;
use crate::support::{is_renewal, root};

impl Page {
    /// Replaces a passage in the file of this page. Returns whether it has: only in a renewal, and not for a
    /// page that a test has made up.
    pub(super) fn renew(&self, old: &str, new: &str) -> bool {
        let file = root().join(&self.name);
        let text = std::fs::read_to_string(&file).unwrap_or_default();
        is_renewal() && text.contains(old) && std::fs::write(file, text.replacen(old, new, 1)).is_ok()
    }
}

/// Splits a number such as `28,868`, `0.5` or `1:02` from the start of a text.
fn split_number(text: &str) -> Option<(&str, &str)> {
    text.starts_with(|char: char| char.is_ascii_digit()).then_some(())?;
    let end = text.find(|char: char| !char.is_ascii_digit() && !",.:".contains(char)).unwrap_or(text.len());
    Some(text.split_at(text[..end].trim_end_matches([',', '.', ':']).len()))
}

/// Returns a `quoted` line with the numbers of the printed `line`. `None`: they differ in more than numbers and padding.
pub(super) fn with_numbers_of(line: &str, quoted: &str) -> Option<String> {
    let Some(first) = quoted.chars().next() else { return line.is_empty().then(String::new) };
    let more = &quoted[first.len_utf8()..];
    if first == '…' {
        let mut ends = (0..=line.len()).filter_map(|at| line.get(at..));
        return Some(format!("…{}", ends.find_map(|end| with_numbers_of(end, more))?));
    }
    let is_zero = |number: &str| number.parse() == Ok(0.0);
    let (rest, more) = match split_number(line).zip(split_number(quoted)) {
        Some(((new, rest), (old, more))) => (is_zero(new) == is_zero(old)).then_some((rest, more))?,
        None if first == ' ' => (line.strip_prefix(' ')?.trim_start(), more.trim_start()),
        None => (line.strip_prefix(first)?, more),
    };
    Some(line[..line.len() - rest.len()].to_owned() + &with_numbers_of(rest, more)?)
}

#[test]
fn only_numbers_are_renewed() {
    let renewed = with_numbers_of("At 1:02, none of 31,004 states.", "At 0:49, … of 952 states.");
    assert_eq!(renewed.as_deref(), Some("At 1:02, … of 31,004 states."));
    assert_eq!(with_numbers_of("A rule was broken in 3 runs.", "No rule was broken in 3 runs."), None);
    assert_eq!(with_numbers_of("2 of 9 runs failed", "0 of 9 runs failed"), None);
    assert_eq!(with_numbers_of("0 of 9 runs failed", "2 of 9 runs failed"), None);
}
