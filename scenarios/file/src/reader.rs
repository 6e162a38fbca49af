//! Reads the TOML tables of a scenario file, with errors that help a person to correct the file: the place, what was
//! expected, what was found.
//!
//! The caller reads each table key by key. All keys that are left at the end are unknown keys. An error contains text
//! of the TOML library only if the mistake is in TOML's own syntax. [`crate::durations`] reads durations.
//!
//! Only a key with a row in [`language`] can be read. To ask for another key is a bug, and panics. The row has the
//! bounds and the default of the key. Only bounds that depend on other keys are passed, to a method `.._within`.
//!
//! A method that *reads* a key removes it from the unread keys. If such a method returns an `Option`, `None` means that
//! the key is missing. `at` is always a byte offset in the file. A *remark* is a warning about a line that is valid.

use crate::delays::Retries;
use crate::durations::{DURATION, DurationError, parse_duration};
use crate::faults::current_name;
use crate::language::{self, Kind, Row, Verb};
use crate::nearest::{hint_for_guess, nearest};
use crate::random::{Range, Signed};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt;
use std::ops;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// A mistake in a scenario file, or a remark about it: one line.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{file}:{line}: {what}")]
pub struct BadScenario {
    pub file: String,
    /// Counted from 1.
    pub line: usize,
    /// The table and the key, what was expected, and what was found.
    pub what: String,
    /// The kind of the mistake, for callers that add advice.
    pub kind: MistakeKind,
}

/// The kind of a [`BadScenario`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum MistakeKind {
    /// A table has a key that the language does not know there.
    UnknownKey,
    /// Any other mistake, or a remark.
    Other,
}

/// The file that is being read.
#[derive(Clone, Copy)]
pub(crate) struct Source<'a> {
    /// The name of the file, for errors.
    pub(crate) file: &'a str,
    pub(crate) text: &'a str,
    /// The offset of each line feed.
    pub(crate) ends: &'a [usize],
    /// The remarks so far: about values that are valid, but may be mistakes.
    pub(crate) remarks: &'a RefCell<Vec<BadScenario>>,
}

pub(crate) fn line_ends(text: &str) -> Vec<usize> {
    text.match_indices('\n').map(|(at, _)| at).collect()
}

pub(crate) fn parse_document(source: Source<'_>) -> Result<DeTable<'_>, BadScenario> {
    DeTable::parse(source.text).map(Spanned::into_inner).map_err(|error| {
        let at = error.span().map_or(0, |span| span.start);
        let message = error.message().lines().collect::<Vec<_>>().join(", ");
        // Mention a character that is not ASCII. It may look like another one, so a person would hardly find it.
        let strange = source.text.get(at..).and_then(|rest| rest.chars().next());
        let strange = strange.filter(|char| !char.is_ascii());
        let strange = strange.map(|char| format!(" at {char:?} (U+{:04X})", u32::from(char))).unwrap_or_default();
        source.error_at(at, format!("expected TOML, found a syntax error{strange}: {message}"))
    })
}

impl Source<'_> {
    /// Returns the line of a byte offset, counted from 1.
    pub(crate) fn line(self, at: usize) -> usize {
        self.ends.partition_point(|end| *end < at) + 1
    }

    /// Returns an error at a byte offset.
    pub(crate) fn error_at(self, at: usize, what: impl fmt::Display) -> BadScenario {
        BadScenario {
            file: self.file.to_owned(),
            line: self.line(at),
            what: what.to_string(),
            kind: MistakeKind::Other,
        }
    }
}

/// A value and its byte offset.
#[derive(Clone, Debug)]
pub(crate) struct Located<T> {
    pub(crate) value: T,
    pub(crate) at: usize,
}

/// A table that is being read.
pub(crate) struct Reader<'a> {
    source: Source<'a>,
    /// The name of the table in errors: `[faults.cut]`.
    title: String,
    /// The path of the table in [`language`]. `None`: its keys are names of other things, such as properties.
    path: Option<&'static str>,
    /// The verb of an event, once it is known. It adds keys to those of the table.
    verb: Option<&'static Verb>,
    /// The byte offset at which the table begins.
    at: usize,
    /// The keys that were not read yet, each with the span of the key and with its value.
    rest: BTreeMap<String, (ops::Range<usize>, Spanned<DeValue<'a>>)>,
    /// The keys that the caller has tried to read. The error about an unknown key lists them.
    asked: Vec<&'static str>,
}

type Read<T> = Result<T, BadScenario>;

const SECOND: u64 = 1_000_000;
/// How much the rate of a clock may be wrong beyond the fault model, in parts per million.
const PPM_MAX_BEYOND: i32 = 500_000;
/// Errors do not list more words than this, because a longer list would hide the suggestion.
const MANY: usize = 12;

/// Names that the file defines, in order: of hosts, lockspaces, resources, storages or virtual machines.
pub(crate) struct Names<'a> {
    all: Vec<&'a str>,
    /// For each name: the index of its first entry, and whether further entries have that name, too.
    known: BTreeMap<String, (usize, bool)>,
}

impl<'a> FromIterator<&'a str> for Names<'a> {
    /// Numbers the names in order, and notes those that occur more than once.
    fn from_iter<I: IntoIterator<Item = &'a str>>(names: I) -> Names<'a> {
        let all = names.into_iter().collect::<Vec<_>>();
        let mut known = BTreeMap::new();
        for (index, name) in all.iter().enumerate() {
            known.entry((*name).to_owned()).and_modify(|(_, others)| *others = true).or_insert((index, false));
        }
        Names { all, known }
    }
}

impl Names<'_> {
    /// Adds a second, longer name for each entry, such as `LS:R1` for `R1`. `names` is in the order of the entries. A
    /// name that already exists keeps its entry.
    pub(crate) fn with_full(mut self, names: impl Iterator<Item = String>) -> Self {
        for (index, name) in names.enumerate() {
            self.known.entry(name).or_insert((index, false));
        }
        self
    }

    /// Returns the index of the first entry with this name.
    pub(crate) fn index(&self, name: &str) -> Option<usize> {
        self.known.get(name).map(|(index, _)| *index)
    }

    /// Returns the name of each entry in order, without the longer names.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &str> + Clone {
        self.all.iter().copied()
    }

    pub(crate) fn len(&self) -> usize {
        self.all.len()
    }
}

impl<'a> Reader<'a> {
    /// Returns the top-level table of the file, which it parses unless the caller has done so.
    pub(crate) fn file(source: Source<'a>, parsed: Option<DeTable<'a>>) -> Read<Reader<'a>> {
        let document = parsed.map_or_else(|| parse_document(source), Ok)?;
        // The top-level table has no title, and begins with the file.
        Ok(Reader::new(source, String::new(), Some(""), 0, document))
    }

    /// Creates a reader for which all keys of the table are unread. `title` and `at` locate the table in errors.
    fn new(source: Source<'a>, title: String, path: Option<&'static str>, at: usize, table: DeTable<'a>) -> Reader<'a> {
        let rest = table.into_iter().map(|(key, value)| {
            let span = key.span();
            (key.into_inner().into_owned(), (span, value))
        });
        Reader { source, title, path, verb: None, at, rest: rest.collect(), asked: Vec::new() }
    }

    /// Returns the error "expected .., found .." about `key` of this table, at the byte offset `at`.
    pub(crate) fn error(
        &self,
        at: usize,
        key: &str,
        expected: impl fmt::Display,
        found: impl fmt::Display,
    ) -> BadScenario {
        self.format_error(at, key, &expected, &found)
    }

    /// Does the work of [`Reader::error`]. Is not generic, so that it is compiled once.
    fn format_error(&self, at: usize, key: &str, expected: &dyn fmt::Display, found: &dyn fmt::Display) -> BadScenario {
        let space = if self.title.is_empty() || key.is_empty() { "" } else { " " };
        self.source.error_at(at, format!("{}{space}{key}: expected {expected}, found {found}", self.title))
    }

    /// Adds a remark: the line is valid, but may not mean what its author thinks.
    pub(crate) fn remark(&self, line: usize, what: String) {
        self.source.remarks.borrow_mut().push(BadScenario {
            file: self.source.file.to_owned(),
            line,
            what,
            kind: MistakeKind::Other,
        });
    }

    /// Adds a remark about a value of this table, given by its byte offset.
    pub(crate) fn remark_at(&self, at: usize, what: String) {
        self.remark(self.source.line(at), format!("{} {what}", self.title));
    }

    /// Returns whether the table has this key, and it was not read yet.
    pub(crate) fn has(&self, key: &str) -> bool {
        self.rest.contains_key(key)
    }

    /// Returns whether this key is a table, and was not read yet.
    pub(crate) fn holds_table(&self, key: &str) -> bool {
        self.rest.get(key).is_some_and(|(_, value)| matches!(value.get_ref(), DeValue::Table(_)))
    }

    /// Returns whether this key has the value `false`, and was not read yet.
    pub(crate) fn holds_false(&self, key: &str) -> bool {
        self.rest.get(key).is_some_and(|(_, value)| matches!(value.get_ref(), DeValue::Boolean(false)))
    }

    /// Returns the value of this key, if it is a text and was not read yet.
    pub(crate) fn peek_text(&self, key: &str) -> Option<&str> {
        self.rest.get(key)?.1.get_ref().as_str()
    }

    /// Returns an error about a key, from a text that says what was expected and found.
    pub(crate) fn error_from_text(&self, at: usize, key: &str, what: &str) -> BadScenario {
        self.source.error_at(at, format_args!("{} {key}: {what}", self.title))
    }

    /// Returns the byte offset of the table.
    pub(crate) fn at(&self) -> usize {
        self.at
    }

    /// Returns the line in which the table begins.
    pub(crate) fn line(&self) -> usize {
        self.source.line(self.at)
    }

    pub(crate) fn set_verb(&mut self, verb: &'static Verb) {
        self.verb = Some(verb);
    }

    /// Returns the byte offset of the value of this key, if it was not read yet.
    pub(crate) fn position(&self, key: &str) -> Option<usize> {
        self.rest.get(key).map(|(_, value)| value.span().start)
    }

    /// Returns the row of a key. Panics if it has none.
    pub(crate) fn row(&self, key: &str) -> &'static Row {
        language::row(self.path.expect("the keys of this table have rows"), self.verb, key)
    }

    /// Removes a key from the unread ones, and returns its span and value. `None`: the table does not have it. Notes
    /// the key as known in both cases, for the error about unknown keys.
    fn take(&mut self, key: &'static str) -> Option<(ops::Range<usize>, Spanned<DeValue<'a>>)> {
        self.asked.push(self.path.map_or(key, |_| self.row(key).key));
        self.rest.remove(key)
    }

    /// Reads a sub-table with `read`. If the key is missing, `read` gets an empty table. A key that `read` leaves
    /// unread is an error.
    pub(crate) fn table<T>(&mut self, key: &'static str, read: impl FnOnce(&mut Reader<'a>) -> Read<T>) -> Read<T> {
        let mut reader = self.sub_table(key)?;
        let result = read(&mut reader)?;
        reader.finish()?;
        Ok(result)
    }

    /// Reads some keys of a sub-table before its turn. The table stays unread.
    pub(crate) fn peek_table<T>(&self, key: &'static str, read: impl FnOnce(&mut Reader<'a>) -> Read<T>) -> Read<T> {
        let mut copy = Reader::new(self.source, self.title.clone(), self.path, self.at, DeTable::new());
        copy.rest.extend(self.rest.get_key_value(key).map(|(key, value)| (key.clone(), value.clone())));
        read(&mut copy.sub_table(key)?)
    }

    /// Returns a reader for the sub-table `key`, or for an empty table if the key is missing.
    fn sub_table(&mut self, key: &'static str) -> Read<Reader<'a>> {
        let (at, table) = match self.take(key) {
            None => (self.at, DeTable::new()),
            Some((span, value)) => match value.into_inner() {
                DeValue::Table(table) => (span.start, table),
                other => return Err(self.error(span.start, key, "a table", describe_value(&other))),
            },
        };
        let title = match self.title.trim_matches(['[', ']']) {
            "" => format!("[{key}]"),
            outer => format!("[{outer}.{key}]"),
        };
        let path = match self.row(key).kind {
            Kind::Table(path) => Some(path),
            _ => None,
        };
        Ok(Reader::new(self.source, title, path, at, table))
    }

    /// Reads a sub-table with `read`. `None`: the table has no such key.
    pub(crate) fn optional<T>(
        &mut self,
        key: &'static str,
        read: impl FnOnce(&mut Reader<'a>) -> Read<T>,
    ) -> Read<Option<T>> {
        let is_there = self.has(key);
        // Call `table` even if the key is missing, so that the error about unknown keys lists it.
        self.table(key, |table| is_there.then(|| read(table)).transpose())
    }

    /// Takes all keys that were not read yet, and returns the name of each with a reader for its sub-table. A key that
    /// is no table is an error. `path` is that of the sub-tables in [`language`].
    pub(crate) fn tables(&mut self, path: &'static str) -> Read<Vec<(Located<String>, Reader<'a>)>> {
        let mut tables = Vec::new();
        let outer = self.title.trim_matches(['[', ']']).to_owned();
        for (key, (span, value)) in std::mem::take(&mut self.rest) {
            match value.into_inner() {
                DeValue::Table(table) => {
                    let reader = Reader::new(self.source, format!("[{outer}.{key}]"), Some(path), span.start, table);
                    tables.push((Located { value: key, at: span.start }, reader));
                }
                other => {
                    let found = describe_value(&other) + hint_for_guess(&key).unwrap_or_default();
                    return Err(self.error(span.start, &key, "a table", found));
                }
            }
        }
        Ok(tables)
    }

    /// Reads an array of tables (`[[key]]`), whose row says how many there may be. `read` gets the index and the table
    /// of each, and must read all its keys. Empty if the key is missing.
    pub(crate) fn array<T>(
        &mut self,
        key: &'static str,
        mut read: impl FnMut(usize, &mut Reader<'a>) -> Read<T>,
    ) -> Read<Vec<T>> {
        let Kind::Tables(path, most) = self.row(key).kind else {
            panic!("the row of {key} is not one of an array of tables");
        };
        let Some((span, value)) = self.take(key) else { return Ok(Vec::new()) };
        let DeValue::Array(items) = value.get_ref() else {
            return Err(self.error(
                span.start,
                key,
                format!("tables, each begun with [[{key}]]"),
                describe_value(value.get_ref()),
            ));
        };
        // The error points to the first entry that is too many.
        if let Some(item) = items.get(most) {
            let title = format!("[[{key}]]");
            return Err(self.error(item.span().start, &title, format!("at most {most} of them"), items.len()));
        }
        let mut read_items = Vec::new();
        for (index, item) in items.iter().enumerate() {
            let DeValue::Table(table) = item.get_ref() else {
                let expected = format!("tables, each begun with [[{key}]]");
                return Err(self.error(item.span().start, key, expected, describe_value(item.get_ref())));
            };
            let at = item.span().start;
            let mut reader = Reader::new(self.source, format!("[[{key}]]"), Some(path), at, table.clone());
            read_items.push(read(index, &mut reader)?);
            reader.finish()?;
        }
        Ok(read_items)
    }

    /// Reads a text. `None`: the key is missing.
    pub(crate) fn text(&mut self, key: &'static str) -> Read<Option<Located<String>>> {
        let Some((_, value)) = self.take(key) else { return Ok(None) };
        let at = value.span().start;
        match value.get_ref() {
            DeValue::String(text) => Ok(Some(Located { value: text.clone().into_owned(), at })),
            // Its words are numbers.
            DeValue::Integer(number) if key == "sector" => Ok(Some(Located { value: number.to_string(), at })),
            other => Err(self.error(at, key, "a quoted string", describe_value(other))),
        }
    }

    fn text_or_default(&mut self, key: &'static str) -> Read<Located<String>> {
        let found = self.text(key)?;
        Ok(found.unwrap_or_else(|| Located { value: self.row(key).default_text().to_owned(), at: self.at }))
    }

    /// Reads a name. It must not contain a zero byte, which ends a name on disk.
    pub(crate) fn name(&mut self, key: &'static str) -> Read<Option<Located<String>>> {
        let Some(found) = self.text(key)? else { return Ok(None) };
        let most = self.row(key).bounds().high as usize;
        let mistake = match found.value.len() {
            _ if found.value.contains('\0') => "a zero byte in it".to_owned(),
            length if (1..=most).contains(&length) => return Ok(Some(found)),
            length => format!("{length} bytes"),
        };
        Err(self.error(found.at, key, format!("a name of 1 to {most} bytes"), mistake))
    }

    /// Reads one of several words, and returns the value of that word. `None`: the key is missing.
    pub(crate) fn word<T: Clone>(&mut self, key: &'static str, words: &[(&str, T)]) -> Read<Option<Located<T>>> {
        let Some(found) = self.text(key)? else { return Ok(None) };
        let index = self.index_of(key, &found, &mut words.iter().map(|(word, _)| *word))?;
        Ok(Some(Located { value: words[index].1.clone(), at: found.at }))
    }

    pub(crate) fn word_or_default<T: Clone>(&mut self, key: &'static str, words: &[(&str, T)]) -> Read<T> {
        let found = self.text_or_default(key)?;
        Ok(words[self.index_of(key, &found, &mut words.iter().map(|(word, _)| *word))?].1.clone())
    }

    /// Returns the position of a word among `words`, or an error that lists them.
    fn index_of(&self, key: &str, found: &Located<String>, words: &mut dyn Iterator<Item = &str>) -> Read<usize> {
        let words = words.collect::<Vec<_>>();
        words.iter().position(|word| *word == found.value).ok_or_else(|| self.unknown_word_error(key, found, &words))
    }

    /// Reads a name that the file defines elsewhere, and returns its index. `None`: the key is missing. If several
    /// entries have the name, returns the first and adds a remark.
    pub(crate) fn named(&mut self, key: &'static str, names: &Names<'_>) -> Read<Option<Located<usize>>> {
        let Some(found) = self.text(key)? else { return Ok(None) };
        let Some((index, is_ambiguous)) = names.known.get(&found.value) else {
            return Err(self.unknown_word(key, &found, names.iter()));
        };
        // Only resources can share a name, if they are in different lockspaces.
        if *is_ambiguous {
            let name = quoted(&found.value);
            self.remark(
                self.source.line(found.at),
                format!("{} {key}: {name} is in several lockspaces: the first one is meant", self.title),
            );
        }
        Ok(Some(Located { value: *index, at: found.at }))
    }

    /// Returns an error about a word that is not one of the `known` ones.
    pub(crate) fn unknown_word<'k>(
        &self,
        key: &str,
        found: &Located<String>,
        known: impl Iterator<Item = &'k str>,
    ) -> BadScenario {
        self.unknown_word_error(key, found, &known.collect::<Vec<_>>())
    }

    /// Does the work of [`Reader::unknown_word`]. The error suggests the current name of a word that was renamed, or
    /// else a similar known word, if there is one.
    fn unknown_word_error(&self, key: &str, found: &Located<String>, known: &[&str]) -> BadScenario {
        let known = known.iter().copied();
        let text = quoted(&found.value);
        if let Some(new) = current_name(&found.value).filter(|new| known.clone().any(|word| word == *new)) {
            return self.error(found.at, key, format!("{new:?}, as it is called now"), text);
        }
        let count = known.clone().count();
        match nearest(&found.value, known.clone()) {
            // A long list would hide the suggestion. "?" is like no word, so it gets the list of the next arm.
            Some(near) if count > MANY => {
                let expected = format!("one of {count} words (\"?\" lists them)");
                self.error(found.at, key, expected, format!("{text} (did you mean {near:?}?)"))
            }
            near => {
                let near = near.map(|near| format!(" (did you mean {near:?}?)")).unwrap_or_default();
                let expected = format!("one of {}", known.collect::<Vec<_>>().join(", "));
                self.error(found.at, key, expected, text + &near)
            }
        }
    }

    pub(crate) fn texts(&mut self, key: &'static str) -> Read<Option<Vec<Located<String>>>> {
        let Some((_, value)) = self.take(key) else { return Ok(None) };
        let DeValue::Array(items) = value.get_ref() else {
            return Err(self.error(value.span().start, key, "a list of strings", describe_value(value.get_ref())));
        };
        let mut texts = Vec::new();
        for item in items {
            let at = item.span().start;
            match item.get_ref() {
                DeValue::String(text) => texts.push(Located { value: text.clone().into_owned(), at }),
                other => return Err(self.error(at, key, "a list of strings", describe_value(other))),
            }
        }
        Ok(Some(texts))
    }

    /// Reads true or false. If the key is missing, returns its default.
    pub(crate) fn flag(&mut self, key: &'static str) -> Read<bool> {
        self.flag_or(key, self.row(key).default_flag())
    }

    /// Reads a flag whose default depends on other keys.
    pub(crate) fn flag_or(&mut self, key: &'static str, otherwise: bool) -> Read<bool> {
        let Some((_, value)) = self.take(key) else { return Ok(otherwise) };
        match value.get_ref() {
            DeValue::Boolean(yes) => Ok(*yes),
            other => Err(self.error(value.span().start, key, "true or false", describe_value(other))),
        }
    }

    /// Takes all keys that were not read yet, and returns them with their values. For tables whose keys are names that
    /// the file defines.
    pub(crate) fn entries(&mut self) -> Vec<(Located<String>, Spanned<DeValue<'a>>)> {
        let entries = std::mem::take(&mut self.rest).into_iter();
        entries.map(|(key, (span, value))| (Located { value: key, at: span.start }, value)).collect()
    }

    pub(crate) fn range_of_numbers(&mut self, key: &'static str) -> Read<Option<Located<Range>>> {
        self.range_within(key, self.row(key).bounds())
    }

    pub(crate) fn range_within(&mut self, key: &'static str, bounds: Range) -> Read<Option<Located<Range>>> {
        // `true`: an error mentions that a range is allowed.
        self.take(key).map(|(_, value)| self.parse_numbers(key, &value, bounds, true)).transpose()
    }

    /// Converts the value of `key` to a range of whole numbers within `bounds`. `ranges`: whether the error says that a
    /// range is allowed, too.
    fn parse_numbers(
        &self,
        key: &str,
        value: &Spanned<DeValue<'a>>,
        bounds: Range,
        ranges: bool,
    ) -> Read<Located<Range>> {
        let at = value.span().start;
        let expected = match bounds {
            Range { low, high: u64::MAX } if ranges => format!("a whole number from {low} or a range like \"3..20\""),
            Range { low, high } if ranges => {
                format!("a whole number from {low} to {high} or a range like \"{low}..{high}\"")
            }
            Range { low, high: u64::MAX } => format!("a whole number from {low}"),
            Range { low, high } => format!("a whole number from {low} to {high}"),
        };
        let error = |this: &Self, found: &dyn fmt::Display| this.error(at, key, &expected, found);
        let range = match value.get_ref() {
            DeValue::Integer(integer) => {
                let number = integer.as_str().replace('_', "");
                match u64::from_str_radix(&number, integer.radix()) {
                    Ok(number) => Range::exactly(number),
                    Err(_) => return Err(error(self, &integer.as_str())),
                }
            }
            // TOML has no ranges, so a range is a text: "3..20".
            DeValue::String(text) => match parse_range(text, |part| part.replace('_', "").parse().ok()) {
                Ok(range) => range,
                Err(RangeError::Backwards) => {
                    return Err(self.error(at, key, "an ascending range", quoted(text)));
                }
                Err(RangeError::Unreadable) => return Err(error(self, &quoted(text))),
            },
            other => return Err(error(self, &describe_value(other))),
        };
        if range.low < bounds.low || range.high > bounds.high {
            return Err(error(self, &describe_value(value.get_ref())));
        }
        Ok(Located { value: range, at })
    }

    pub(crate) fn number(&mut self, key: &'static str) -> Read<Option<Located<u64>>> {
        self.number_within(key, self.row(key).bounds())
    }

    pub(crate) fn number_or_default(&mut self, key: &'static str) -> Read<u64> {
        Ok(self.number(key)?.map_or_else(|| self.row(key).default_number(), |found| found.value))
    }

    pub(crate) fn number_within(&mut self, key: &'static str, bounds: Range) -> Read<Option<Located<u64>>> {
        self.take(key).map(|(_, value)| self.number_of(key, &value, bounds)).transpose()
    }

    /// Reads a list of whole numbers within `bounds`. Empty if the key is missing.
    pub(crate) fn number_list(&mut self, key: &'static str, bounds: Range) -> Read<Vec<u64>> {
        let Some((_, value)) = self.take(key) else { return Ok(Vec::new()) };
        let DeValue::Array(items) = value.get_ref() else {
            return Err(self.error(
                value.span().start,
                key,
                "a list of numbers such as [7, 12]",
                describe_value(value.get_ref()),
            ));
        };
        items.iter().map(|item| Ok(self.number_of(key, item, bounds)?.value)).collect()
    }

    /// Reads a single whole number within `bounds` from the value of `key`.
    pub(crate) fn number_of(&self, key: &str, value: &Spanned<DeValue<'a>>, bounds: Range) -> Read<Located<u64>> {
        // `false`: an error does not offer a range.
        let found = self.parse_numbers(key, value, bounds, false)?;
        self.expect_single(key, found)
    }

    /// Returns the only number of a range, or an error if the range has several.
    fn expect_single(&self, key: &str, found: Located<Range>) -> Read<Located<u64>> {
        if found.value.low == found.value.high {
            return Ok(Located { value: found.value.low, at: found.at });
        }
        let range = format!("the range \"{}..{}\"", found.value.low, found.value.high);
        Err(self.error(found.at, key, "one whole number", range))
    }

    /// Reads a single whole number, or `"unlimited"`, for which it returns `None`. If the key is missing, returns its
    /// default.
    pub(crate) fn number_or_unlimited(&mut self, key: &'static str) -> Read<Option<u64>> {
        let (row, bounds) = (self.row(key), self.row(key).bounds());
        let Some((_, value)) = self.take(key) else {
            return Ok((row.default_text() != "unlimited").then(|| row.default_number()));
        };
        let at = value.span().start;
        let number = match value.get_ref() {
            DeValue::String(text) if text == "unlimited" => return Ok(None),
            DeValue::Integer(integer) => u64::from_str_radix(&integer.as_str().replace('_', ""), integer.radix()).ok(),
            _ => None,
        };
        match number.filter(|number| (bounds.low..=bounds.high).contains(number)) {
            Some(number) => Ok(Some(number)),
            None => {
                let expected = format!("a whole number from {} to {} or \"unlimited\"", bounds.low, bounds.high);
                Err(self.error(at, key, expected, describe_value(value.get_ref())))
            }
        }
    }

    /// Reads multipath's `no_path_retry`.
    pub(crate) fn retries(&mut self) -> Read<Option<Located<Retries>>> {
        let key = Retries::KEY;
        let Some((_, value)) = self.take(key) else { return Ok(None) };
        let at = value.span().start;
        let parsed = match value.get_ref() {
            DeValue::String(text) => Retries::parse(text),
            DeValue::Integer(integer) if integer.radix() == 10 => Retries::parse(&integer.as_str().replace('_', "")),
            _ => None,
        };
        let value = parsed.ok_or_else(|| self.error(at, key, Retries::VALUES, describe_value(value.get_ref())))?;
        Ok(Some(Located { value, at }))
    }

    /// Reads parts per million: a whole number with a sign, or a range of such numbers such as `"-200..200"`. `beyond`:
    /// whether the scenario leaves the fault model.
    pub(crate) fn ppm(&mut self, key: &'static str, beyond: bool) -> Read<Option<Located<Signed>>> {
        let most = if beyond { PPM_MAX_BEYOND } else { self.row(key).bounds().high as i32 };
        let bounds = Signed { low: -most, high: most };
        let Some((_, value)) = self.take(key) else { return Ok(None) };
        let at = value.span().start;
        let read = |text: &str| match text.split_once("..") {
            Some((low, high)) => Some(Signed { low: low.trim().parse().ok()?, high: high.trim().parse().ok()? }),
            None => text.trim().parse().ok().map(|number| Signed { low: number, high: number }),
        };
        let range = match value.get_ref() {
            DeValue::Integer(integer) => read(integer.as_str()),
            DeValue::String(text) => read(text),
            _ => None,
        };
        match range {
            Some(range) if bounds.low <= range.low && range.low <= range.high && range.high <= bounds.high => {
                Ok(Some(Located { value: range, at }))
            }
            _ => {
                let expected = format!("a whole number from {} to {} or a range of such", bounds.low, bounds.high);
                Err(self.error(at, key, expected, describe_value(value.get_ref())))
            }
        }
    }

    /// Reads a whole number of seconds within `bounds`, or a range of such numbers: `10`, `"10..20"` or `"10s"`.
    pub(crate) fn seconds_within(&mut self, key: &'static str, bounds: Range) -> Read<Option<Located<Range>>> {
        let Some((_, value)) = self.take(key) else { return Ok(None) };
        // `true`: an error mentions that a range is allowed.
        self.parse_seconds(key, &value, bounds, true).map(Some)
    }

    /// Reads a single whole number of seconds.
    pub(crate) fn second(&mut self, key: &'static str) -> Read<Option<Located<u64>>> {
        let Some((_, value)) = self.take(key) else { return Ok(None) };
        // `false`: an error does not offer a range.
        let found = self.parse_seconds(key, &value, self.row(key).bounds(), false)?;
        self.expect_single(key, found).map(Some)
    }

    /// Converts the value of `key` to a range of whole seconds within `bounds`, with or without a unit. `ranges`:
    /// whether the error says that a range is allowed, too.
    fn parse_seconds(
        &self,
        key: &str,
        value: &Spanned<DeValue<'a>>,
        bounds: Range,
        ranges: bool,
    ) -> Read<Located<Range>> {
        // A text with a unit, such as "10s". If it is not whole seconds within the bounds, `parse_numbers` reports it.
        if let DeValue::String(text) = value.get_ref()
            && text.contains(char::is_alphabetic)
            && let Ok(Range { low, high }) = parse_duration(text)
            && low.is_multiple_of(SECOND)
            && high.is_multiple_of(SECOND)
            && low / SECOND >= bounds.low
            && high / SECOND <= bounds.high
        {
            let at = value.span().start;
            return Ok(Located { value: Range { low: low / SECOND, high: high / SECOND }, at });
        }
        self.parse_numbers(key, value, bounds, ranges)
    }

    /// Reads a duration or a range of durations, in microseconds.
    pub(crate) fn durations(&mut self, key: &'static str) -> Read<Option<Located<Range>>> {
        let Some((_, value)) = self.take(key) else { return Ok(None) };
        let at = value.span().start;
        let found = describe_value(value.get_ref());
        let read = match value.get_ref() {
            DeValue::String(text) => parse_duration(text),
            DeValue::Integer(_) | DeValue::Float(_) => Err(DurationError::Unitless),
            _ => Err(DurationError::Unreadable),
        };
        let expected = match read {
            Ok(value) => return Ok(Some(Located { value, at })),
            Err(DurationError::Backwards) => "an ascending range".to_owned(),
            Err(DurationError::TooLong) => "at most 1000000 s (11 days)".to_owned(),
            Err(DurationError::Unitless) => {
                format!("a duration with its unit, such as \"{}s\"", found.trim_matches('"'))
            }
            Err(DurationError::Unreadable) => DURATION.to_owned(),
        };
        Err(self.error(at, key, expected, found))
    }

    pub(crate) fn durations_or_default(&mut self, key: &'static str) -> Read<Range> {
        Ok(self.durations(key)?.map_or_else(|| self.row(key).default_durations(), |found| found.value))
    }

    /// Ends the reading of the table. A key that was not read is unknown: returns an error that lists the known keys,
    /// and suggests a similar one.
    pub(crate) fn finish(self) -> Read<()> {
        let Some((key, (span, _))) = self.rest.first_key_value() else { return Ok(()) };
        let expected = format!("one of the keys {}", self.asked.join(", "));
        let near = nearest(key, self.asked.iter().copied());
        let near = near.map(|near| format!(" (did you mean {near}?)"));
        let near = near.unwrap_or_default() + hint_for_guess(key).unwrap_or_default();
        Err(BadScenario {
            kind: MistakeKind::UnknownKey,
            ..self.error(span.start, key, expected, format!("an unknown key{near}"))
        })
    }
}

/// The reason why a text is no range of numbers.
enum RangeError {
    /// The range ends before it begins.
    Backwards,
    /// An end is no number.
    Unreadable,
}

/// Parses `a` or `a..b`. `read` parses each end.
fn parse_range(text: &str, read: impl Fn(&str) -> Option<u64>) -> Result<Range, RangeError> {
    let (low, high) = text.split_once("..").unwrap_or((text, text));
    match (read(low.trim()), read(high.trim())) {
        (Some(low), Some(high)) if low <= high => Ok(Range { low, high }),
        (Some(_), Some(_)) => Err(RangeError::Backwards),
        _ => Err(RangeError::Unreadable),
    }
}

/// Returns a text in quotation marks, with special characters escaped.
fn quoted(text: &str) -> String {
    format!("{text:?}")
}

/// Returns a value as errors mention it.
fn describe_value(value: &DeValue<'_>) -> String {
    match value {
        DeValue::String(text) => quoted(text),
        DeValue::Integer(integer) => integer.as_str().to_owned(),
        DeValue::Float(float) => float.as_str().to_owned(),
        DeValue::Boolean(yes) => yes.to_string(),
        DeValue::Datetime(_) => "a date".to_owned(),
        DeValue::Array(_) => "a list".to_owned(),
        DeValue::Table(_) => "a table".to_owned(),
    }
}
