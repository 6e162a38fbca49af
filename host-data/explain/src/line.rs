//! Cleans a pasted message of unsafe characters, and splits it into words.
//!
//! The patterns of the table of explanations (`pattern.rs`) are matched against these words, in lower case.

use lease_core::printable::is_hidden;
use std::ops::Range;

/// The maximum length of a line, in characters. The rest is ignored.
const LINE_MAX: usize = 4_000;

/// The prefix that a logger has written before a message.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Head {
    /// The host that logged the message.
    pub host: Option<String>,
    /// The program that logged the message.
    pub program: Option<String>,
    /// The time of the message, in seconds since midnight.
    pub day: Option<u32>,
    /// The time of the message, in seconds since the host booted. sanlock writes it into each line.
    pub clock: Option<u64>,
}

/// A message and its words.
#[derive(Clone, Debug, Default)]
pub(crate) struct Line {
    /// The text without control characters and invisible characters.
    shown: String,
    /// `shown` with its ASCII letters in lower case, so that both have the same byte offsets.
    small: String,
    /// The byte ranges of the words in `shown`, without the punctuation around them.
    words: Vec<Range<usize>>,
}

impl Line {
    /// Cleans the text, and finds its words.
    pub(crate) fn new(text: &str) -> Line {
        let shown = readable(text);
        let small = shown.to_ascii_lowercase();
        let words = word_ranges(&shown);
        Line { shown, small, words }
    }

    /// Returns the cleaned text, which is safe to print.
    pub(crate) fn shown(&self) -> &str {
        &self.shown
    }

    pub(crate) fn len(&self) -> usize {
        self.words.len()
    }

    /// Returns the word with this index, in lower case.
    pub(crate) fn small(&self, word: usize) -> &str {
        &self.small[self.words[word].clone()]
    }

    /// Returns all words, in lower case.
    pub(crate) fn all_small(&self) -> impl Iterator<Item = &str> {
        (0..self.len()).map(|word| self.small(word))
    }

    /// Returns the text from the word with index `first` up to the word with index `end`, with its punctuation.
    pub(crate) fn between(&self, first: usize, end: usize) -> &str {
        let end = self.words.get(end).map_or(self.shown.len(), |word| word.start);
        let before = first.checked_sub(1).map_or(0, |word| self.words[word].end);
        let start = self.shown[before..self.words[first].start].rfind(' ').map_or(before, |at| before + at + 1);
        self.shown[start..end].trim_end()
    }

    /// Returns the words with these indices as they were written, with the text between them.
    pub(crate) fn written(&self, words: Range<usize>) -> &str {
        if words.is_empty() { "" } else { &self.shown[self.words[words.start].start..self.words[words.end - 1].end] }
    }

    /// Returns the spaces and the punctuation before a word that is not the first.
    pub(crate) fn gap_before(&self, word: usize) -> &str {
        &self.shown[self.words[word - 1].end..self.words[word].start]
    }

    /// Returns the tag that stands for a lockspace in sanlock's log (`s3`, also from `s3:r2`). It is the word before
    /// the message, whose first word has the index `message`. `None`: that word is missing, or is no tag.
    pub(crate) fn tag(&self, message: usize) -> Option<&str> {
        let before = self.small(message.checked_sub(1)?);
        let space = before.split(':').next().unwrap_or(before);
        space.strip_prefix('s').filter(|digits| is_number(digits)).map(|_| space)
    }
}

pub(crate) fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Makes a text safe to print and to match: removes characters that control a terminal, and invisible ones such as
/// direction marks. Other white space becomes a space, and a dash before a digit a minus. Keeps at most [`LINE_MAX`]
/// characters.
fn readable(text: &str) -> String {
    let mut shown = String::with_capacity(text.len().min(LINE_MAX));
    // rsyslog writes a line break as #012 and a tab as #011. Programs that quote the output of a command write `\n`.
    let text = text.replace("#012", " ").replace("#011", " ").replace("\\n", " ");
    let mut chars = text.chars().take(LINE_MAX).peekable();
    while let Some(char) = chars.next() {
        match char {
            // An escape sequence, such as a colour code, ends with a character from `@` to `~`.
            '\u{1b}' if chars.next_if_eq(&'[').is_some() => {
                while chars.next().is_some_and(|char| !('@'..='~').contains(&char)) {}
            }
            // Joiners are safe to print, but within a word they keep it from being recognised.
            '\u{1b}' | '\u{200c}' | '\u{200d}' => {}
            // Web pages contain typographic minus signs and dashes before numbers.
            '\u{2010}'..='\u{2013}' | '\u{2212}' if chars.peek().is_some_and(char::is_ascii_digit) => shown.push('-'),
            char if char.is_control() || char.is_whitespace() => shown.push(' '),
            char if is_hidden(char) => {}
            char => shown.push(char),
        }
    }
    shown.trim().to_owned()
}

/// Whether the character separates words: white space, a bracket, `|`, or a plain or typographic quotation mark.
pub(crate) fn separates(char: char) -> bool {
    char.is_whitespace() || "\"'`()[]{}<>|\u{ab}\u{bb}\u{2018}\u{2019}\u{201a}\u{201c}\u{201d}\u{201e}".contains(char)
}

/// Returns the word without the punctuation around it.
pub(crate) fn bare(word: &str) -> &str {
    let word = word.trim_end_matches(|char: char| ",;:.!?\\*=\u{2026}".contains(char));
    word.trim_start_matches(|char: char| ",;:!?\\*=\u{2026}".contains(char))
}

/// Returns the byte range of each word in the text, without the punctuation around it.
fn word_ranges(text: &str) -> Vec<Range<usize>> {
    let mut words = Vec::new();
    let mut start = 0;
    for part in text.split_inclusive(separates) {
        let word = part.strip_suffix(separates).unwrap_or(part);
        let inside = bare(word);
        if inside.chars().any(char::is_alphanumeric) {
            let before = word.find(inside).unwrap_or(0);
            words.push(start + before..start + before + inside.len());
        }
        start += part.len();
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    fn split(text: &str) -> Vec<String> {
        Line::new(text).all_small().map(str::to_owned).collect()
    }

    #[test]
    fn words_are_the_same_with_and_without_decoration() {
        let plain = split("s3 check_our_lease warning 66 last_success 7259");
        assert_eq!(plain.len(), 6);
        for decorated in [
            "\u{feff}s3\u{a0}check_our_lease\twarning  66 last_success 7259\r",
            "\"s3 check_our_lease warning 66 last_success 7259\".",
            "\u{1b}[31ms3 check_our_lease\u{1b}[0m warning 66 last_success 7259",
            "s3 check\u{200b}_our_lease warning 66 last_success 7259#012",
            "**s3 check_our_lease warning 66 last_success 7259**",
            "| `s3 check_our_lease warning 66 last_success 7259` |",
        ] {
            assert_eq!(split(decorated), plain, "{decorated:?}");
        }
    }

    #[test]
    fn nothing_that_a_terminal_obeys_is_shown() {
        let wild = "a\u{1b}[2Jb\u{9b}31mc\u{7}d\u{202e}e\u{0}f\u{85}g\u{2028}h\u{1b}";
        assert_eq!(Line::new(wild).shown(), "ab 31mc de f g h");
    }
}
