//! Patterns of log messages, and the search for the best match in a line.
//!
//! A pattern is a message in which names replace the parts that differ from line to line:
//!
//! | pattern | matches |
//! |---|---|
//! | `warning` | this word, in capital or small letters |
//! | `{path}` | one word |
//! | `{age#}` | one number |
//! | `{n#}` | one number that no text uses. It is not negative, for that may be a failure |
//! | `{uuid%}` | one UUID of a logical volume |
//! | `{text*}` | one or more words, as few as possible |
//! | `ioto={age#}` | a word with a variable part |
//! | `\|` | the message may end here |
//!
//! Punctuation around words does not matter. `beginning.rs` judges the text before the message, and `ending.rs` that
//! after it.
//!
//! A part in braces is a *placeholder*, and all other text is *fixed*.

use crate::line::{Line, bare, is_number, separates};
use std::collections::BTreeMap;
use std::ops::Range;

/// Names with their values in a line.
pub(crate) type NamedValues = Vec<(&'static str, String)>;

/// A part of a line that matches a pattern.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Match {
    /// The index of the entry to which the pattern belongs.
    pub(crate) entry: usize,
    /// How much of the pattern is fixed. The match with the largest weight is the best one.
    pub(crate) weight: usize,
    /// Whether no other program writes such a message, so that the words alone are enough to recognise it.
    pub(crate) distinct: bool,
    /// The words of the line that match.
    pub(crate) words: Range<usize>,
    /// Whether the pattern ends with free text. Only the first word of that text is in `words`.
    pub(crate) is_open: bool,
    /// The values of the names.
    pub(crate) values: NamedValues,
}

/// All patterns of the table, indexed so that a search tries only few of them at each word.
#[derive(Debug, Default)]
pub(crate) struct Patterns {
    all: Vec<Pattern>,
    /// By the first fixed word of a pattern: its index in `all`, and the number of its words before that word.
    by_word: BTreeMap<String, Vec<(usize, usize)>>,
    /// The indices in `all` of the patterns without a fixed word, by their first letter. `None`: the pattern begins
    /// with a name.
    others: BTreeMap<Option<char>, Vec<usize>>,
}

/// A parsed pattern. `entry`, `weight` and `distinct` are as in [`Match`].
#[derive(Debug)]
struct Pattern {
    entry: usize,
    weight: usize,
    distinct: bool,
    parts: Vec<Part>,
}

/// The part of a pattern that matches one word or, for `Many`, several.
#[derive(Clone, Debug)]
enum Part {
    /// A fixed word, in lower case.
    Word(String),
    /// One or more words of any text (`{text*}`), with their name.
    Many(&'static str),
    /// A word that contains names. Each name has the fixed text before it. The last field is the fixed text at the end.
    Filled(Vec<(&'static str, Placeholder)>, &'static str),
}

/// A name in a word.
#[derive(Clone, Copy, Debug)]
struct Placeholder {
    name: &'static str,
    kind: ValueKind,
}

/// The kind of value that a name can have.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum ValueKind {
    /// Any text: `{path}`.
    Text,
    /// A number, perhaps with a sign or decimals: `{age#}`.
    Number,
    /// Digits alone: `{n#}`.
    Count,
    /// The UUID of a logical volume: `{uuid%}`.
    VolumeUuid,
}

impl ValueKind {
    fn accepts(self, value: &str) -> bool {
        match self {
            ValueKind::Text => !value.is_empty(),
            ValueKind::Count => is_number(value),
            ValueKind::Number => {
                let value = value.strip_prefix('-').unwrap_or(value);
                value.split('.').all(is_number) && value.split('.').count() <= 2
            }
            ValueKind::VolumeUuid => {
                // LVM writes its UUIDs in groups of these lengths.
                let plain = |part: &str| part.bytes().all(|byte| byte.is_ascii_alphanumeric());
                value.split('-').map(str::len).eq([6, 4, 4, 4, 4, 4, 6]) && value.split('-').all(plain)
            }
        }
    }
}

impl Part {
    /// Returns how specific the part is: a fixed word counts most, free text nothing. The heaviest match is the best.
    fn weight(&self) -> usize {
        match self {
            Part::Word(_) => 6,
            Part::Many(_) => 0,
            Part::Filled(placeholders, end) => {
                // Such a word weighs from 1 to 5, so always less than a fixed one.
                let has_fixed_text = !end.is_empty() || placeholders.iter().any(|(before, _)| !before.is_empty());
                let restricts_values = placeholders.iter().all(|(_, placeholder)| placeholder.kind != ValueKind::Text);
                1 + usize::from(restricts_values) + 3 * usize::from(has_fixed_text)
            }
        }
    }

    /// Returns how rare the part is in the logs of other programs. If all parts together reach 3, the pattern is
    /// distinct: its words alone are enough to recognise the message. An identifier with `_` or the UUID of a volume is
    /// enough alone. Any other fixed text counts 1, and so does a result code.
    fn rarity(&self) -> usize {
        match self {
            Part::Word(word) if word.contains('_') => 3,
            Part::Word(_) => 1,
            Part::Many(_) => 0,
            Part::Filled(placeholders, _)
                if placeholders.iter().any(|(_, placeholder)| placeholder.kind == ValueKind::VolumeUuid) =>
            {
                3
            }
            Part::Filled(placeholders, _) if placeholders.iter().any(|(before, _)| before.contains('_')) => 3,
            Part::Filled(placeholders, _) if placeholders.iter().any(|(_, placeholder)| placeholder.name == "code") => {
                1
            }
            Part::Filled(placeholders, end) => {
                usize::from(!end.is_empty() || placeholders.iter().any(|(text, _)| !text.is_empty()))
            }
        }
    }
}

impl Patterns {
    /// Parses the pattern `text`, and adds it to the index. `entry` is the number of its entry in the table.
    pub(crate) fn add(&mut self, entry: usize, text: &'static str) {
        let mut parts = Vec::new();
        let mut ends = Vec::new();
        for piece in text.split_whitespace() {
            let piece = piece.trim_matches(['\'', '"', '(', ')']);
            if piece == "|" {
                ends.push(parts.len());
            } else if let Some(name) = piece.strip_prefix('{').and_then(|rest| rest.strip_suffix("*}")) {
                parts.push(Part::Many(name));
            } else if piece.contains('{') {
                parts.push(parse_word(bare(piece)));
            } else {
                let words = piece.split(separates).map(bare).filter(|word| word.chars().any(char::is_alphanumeric));
                parts.extend(words.map(|word| Part::Word(word.to_ascii_lowercase())));
            }
        }
        ends.push(parts.len());
        // The longest form comes first, so that it wins among equal weights.
        for end in ends.into_iter().rev() {
            self.index(entry, text, parts[..end].to_vec());
        }
    }

    /// Adds one form of the pattern `text` to the index: by its first fixed word, or else by its first letter.
    fn index(&mut self, entry: usize, text: &str, parts: Vec<Part>) {
        let index = self.all.len();
        // Only a word before the first `Part::Many` has a known position.
        let fixed = parts.iter().take_while(|part| !matches!(part, Part::Many(_)));
        match fixed.enumerate().find_map(|(at, part)| if let Part::Word(word) = part { Some((at, word)) } else { None })
        {
            Some((at, word)) => self.by_word.entry(word.clone()).or_default().push((index, at)),
            None => {
                let start = text.chars().next().filter(|char| *char != '{').map(|char| char.to_ascii_lowercase());
                self.others.entry(start).or_default().push(index);
            }
        }
        let weight = parts.iter().map(Part::weight).sum();
        // Only one program uses names such as GLLK or AcquireLockFailure, with capitals that do not only begin the
        // word.
        let has_inner_capital =
            |word: &str| word.rsplit('}').next().unwrap_or(word).chars().skip(1).any(char::is_uppercase);
        let distinct = parts.iter().map(Part::rarity).sum::<usize>() >= 3 || text.split(' ').any(has_inner_capital);
        self.all.push(Pattern { entry, weight, distinct, parts });
    }

    /// Returns all matches in a line, the best one first. Among matches of equal weight, the pattern that was added
    /// first comes first.
    pub(crate) fn find(&self, line: &Line) -> Vec<Match> {
        let mut found = Vec::new();
        for word in 0..line.len() {
            // Try the patterns whose first fixed word is this word. They may begin some words earlier.
            let by_word = self.by_word.get(line.small(word)).into_iter().flatten();
            let by_word = by_word.filter_map(|(index, before)| Some((*index, word.checked_sub(*before)?)));
            // Also try those without a fixed word that can begin here.
            let others = [None, line.small(word).chars().next()];
            let others = others.iter().filter_map(|start| self.others.get(start)).flatten();
            for (index, start) in by_word.chain(others.map(|index| (*index, word))) {
                let Pattern { entry, weight, distinct, parts } = &self.all[index];
                let mut values = Vec::new();
                if let Some(end) = match_parts(parts, line, start, &mut values) {
                    let (entry, weight, distinct, words) = (*entry, *weight, *distinct, start..end);
                    let is_open = matches!(parts.last(), Some(Part::Many(_)));
                    found.push((index, Match { entry, weight, distinct, words, is_open, values }));
                }
            }
        }
        found.sort_by_key(|(index, found)| (usize::MAX - found.weight, *index, found.words.start));
        found.into_iter().map(|(_, found)| found).collect()
    }
}

/// Returns the part of a pattern that each of its messages has.
pub(crate) fn required(pattern: &str) -> &str {
    pattern.split(" | ").next().unwrap_or(pattern)
}

/// Splits a word of a pattern, such as `ioto={age#}`, into its placeholders and the fixed text around them.
fn parse_word(text: &'static str) -> Part {
    let mut placeholders = Vec::new();
    let mut rest = text;
    while let Some((before, (name, after))) =
        rest.split_once('{').and_then(|(before, after)| Some((before, after.split_once('}')?)))
    {
        let kind = match name.chars().next_back() {
            _ if name == "n#" => ValueKind::Count,
            Some('#') => ValueKind::Number,
            Some('%') => ValueKind::VolumeUuid,
            _ => ValueKind::Text,
        };
        placeholders.push((before, Placeholder { name: name.trim_end_matches(['#', '%']), kind }));
        rest = after;
    }
    Part::Filled(placeholders, rest)
}

/// Matches the parts of a pattern against the words from index `at` on, and appends the values of its names to
/// `values`. Returns the index after the last matched word. `None`: the pattern does not fit.
fn match_parts(parts: &[Part], line: &Line, at: usize, values: &mut NamedValues) -> Option<usize> {
    let Some((part, rest)) = parts.split_first() else { return Some(at) };
    if at >= line.len() {
        return None;
    }
    let values_before = values.len();
    match part {
        Part::Word(word) => (line.small(at) == word).then(|| match_parts(rest, line, at + 1, values))?,
        Part::Filled(placeholders, end) => {
            match_word(placeholders, end, line.written(at..at + 1), values)?;
            match_parts(rest, line, at + 1, values)
        }
        Part::Many(name) => {
            if rest.is_empty() {
                // Only the first of these words counts as matched, because the rest of the line may contain another
                // message.
                values.push((name, line.written(at..line.len()).to_owned()));
                return Some(at + 1);
            }
            // Take as few words as possible. Each try first drops the values that the last one left.
            for end in at + 1..line.len() + 1 {
                values.truncate(values_before);
                values.push((name, line.written(at..end).to_owned()));
                if let Some(end) = match_parts(rest, line, end, values) {
                    return Some(end);
                }
            }
            None
        }
    }
}

/// Matches one word against placeholders, each with the fixed text before it, and against the fixed text at the `end`,
/// and appends their values to `values`. `None`: the word does not match.
fn match_word(
    placeholders: &[(&'static str, Placeholder)],
    end: &str,
    word: &str,
    values: &mut NamedValues,
) -> Option<()> {
    let starts = |text: &str, with: &str| text.get(..with.len()).is_some_and(|start| start.eq_ignore_ascii_case(with));
    let mut rest = word;
    for (index, (before, placeholder)) in placeholders.iter().enumerate() {
        rest = starts(rest, before).then(|| &rest[before.len()..])?;
        // The value reaches to the next fixed text, or to the end of the word.
        let next_fixed_text = placeholders.get(index + 1).map_or(end, |(next, _)| *next);
        let length = if next_fixed_text.is_empty() { rest.len() } else { rest.find(next_fixed_text)? };
        let (value, after) = rest.split_at(length);
        if !placeholder.kind.accepts(value) {
            return None;
        }
        values.push((placeholder.name, value.to_owned()));
        rest = after;
    }
    rest.eq_ignore_ascii_case(end).then_some(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn first(patterns: &[&'static str], text: &str) -> Option<Match> {
        let mut all = Patterns::default();
        patterns.iter().enumerate().for_each(|(entry, pattern)| all.add(entry, pattern));
        all.find(&Line::new(text)).into_iter().next()
    }

    fn values(pattern: &'static str, text: &str) -> Option<String> {
        let found = first(&[pattern], text)?;
        Some(found.values.iter().map(|(name, value)| format!("{name}={value}")).collect::<Vec<_>>().join(", "))
    }

    #[test]
    fn names_stand_for_what_differs() {
        for (pattern, text, expected) in [
            ("warning {age#} last_success {last#}", "x warning 66 last_success 7259 y", Some("age=66, last=7259")),
            ("Warning {age#}", "WARNING 66.", Some("age=66")),
            ("warning {age#}", "warning soon", None),
            ("ioto={age#} to", "IOTO=10, to", Some("age=10")),
            ("Checker '{path*}' is blocked", "Checker '/a b/c' is blocked", Some("path=/a b/c")),
            ("{map}: remaining active paths: 0", "m1: remaining active paths: 0", Some("map=m1")),
            ("lockspace {name}:{id#}:{path}", "s1 lockspace LS:1:/a:0", Some("name=LS, id=1, path=/a:0")),
            ("error {code#}", "error -202", Some("code=-202")),
            ("done {text*}", "done", None),
            ("locked {lv} | host_id {id#}", "locked a", Some("lv=a")),
            ("locked {lv} | host_id {id#}", "locked a (host_id 7)", Some("lv=a, id=7")),
        ] {
            assert_eq!(values(pattern, text).as_deref(), expected, "{pattern}: {text}");
        }
    }

    #[test]
    fn the_pattern_that_says_most_comes_first() {
        let patterns = ["renewal error {code#}", "renewal error {code#} last_success {last#}", "renewal error -2"];
        let entry = |text| first(&patterns, text).map(|found| found.entry);
        assert_eq!(entry("renewal error -202"), Some(0));
        assert_eq!(entry("renewal error -202 last_success 1"), Some(1));
        assert_eq!(entry("renewal error -2"), Some(2));
    }

    #[test]
    fn a_pattern_of_common_words_is_not_distinct() {
        let distinct = |pattern, text| first(&[pattern], text).map(|found| found.distinct);
        assert_eq!(distinct("keepalive {time#}", "keepalive 5"), Some(false));
        assert_eq!(distinct("{path}: reinstated", "sdb: reinstated"), Some(false));
        assert_eq!(
            distinct("renewal error {code#} last_success {last#}", "renewal error -2 last_success 1"),
            Some(true)
        );
        assert_eq!(distinct("lvm_{vg}", "lvm_data"), Some(true));
        assert_eq!(distinct("GLLK", "gllk"), Some(true));
    }
}
