//! Finds the entries of the table that match a line.
//!
//! `pattern.rs` matches the messages. A `Match` is the part of a line that fits a pattern. A `Hit` is an entry that was
//! found in a line, by a pattern or otherwise.

use crate::line::{Head, Line, is_number};
use crate::pattern::{Match, NamedValues, Patterns};
use crate::table::{Entry, Key, Role, STATUS, Severity, Source, entries};
use crate::{beginning, ending, question};
use std::ops::Range;
use std::sync::OnceLock;

/// Words after which a number is a result code.
pub(crate) const BEFORE_CODE: [&str; 12] =
    ["done", "error", "err", "errno", "code", "rv", "rc", "result", "returned", "returns", "failed", "acquire_token"];
/// Words after which a number is a signal.
const BEFORE_SIGNAL: [&str; 3] = ["sig", "signal", "kill"];
/// Programs that log sanlock's result codes, by a part of their name.
const USERS_OF_LEASES: [&str; 6] = ["sanlock", "virt", "qemu", "vdsm", "lvm", "ovirt"];
/// Words that show that a line is from LVM.
const WORDS_OF_LVM: [&str; 12] = [
    "lvm",
    "lvmlockd",
    "lvmlockctl",
    "vg",
    "lv",
    "vgchange",
    "vgcreate",
    "vgremove",
    "lvchange",
    "lvcreate",
    "vgs",
    "lvs",
];
/// Words that may accompany a term, apart from the fillers of questions.
const BESIDE_TERM: [&str; 5] = ["lock", "lease", "lockspace", "resource", "string"];

/// A match between a line and an entry of the table.
#[derive(Clone, Debug)]
pub(crate) struct Hit {
    pub(crate) entry: &'static Entry,
    /// The program whose message this is.
    pub(crate) source: Source,
    /// How specific the matching pattern is; the largest weight is the best. Zero if no pattern has found the entry.
    pub(crate) weight: usize,
    /// The result code in the line.
    pub(crate) code: Option<i32>,
    /// Whether the code is a fixed word of the pattern, so that the entry explains it.
    pub(crate) code_is_fixed: bool,
    /// Why the line does not prove what a code on its own says. `None`: it does, or the entry is no code.
    pub(crate) doubt: Option<Doubt>,
    /// Whether this is a small number without a minus. Amid unknown text it is as likely an exit status or a count.
    pub(crate) is_bare_number: bool,
    /// The text after the message, if it is unknown.
    pub(crate) ending: Option<String>,
    /// Whether the pattern ends with free text.
    pub(crate) is_open: bool,
    /// The values of the pattern's names.
    pub(crate) values: NamedValues,
    /// sanlock's tag of the lockspace, such as `s3`.
    pub(crate) space: Option<String>,
    /// The indices of the words that the entry explains. Empty for a question.
    pub(crate) words: Range<usize>,
}

/// Why a result code that was found outside a known message may mean something else.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Doubt {
    /// sanlock and lvmlockd both have the number, and the line does not say whose it is.
    Owner,
    /// The rest of the line is unknown.
    Message,
}

impl Hit {
    /// Creates a hit on these words. If the entry is a result code, the hit gets its number.
    pub(crate) fn new(entry: &'static Entry, words: Range<usize>) -> Hit {
        let code = match entry.key {
            Key::Code { number, .. } | Key::LvmCode { number, .. } => Some(number),
            _ => None,
        };
        Hit {
            entry,
            source: entry.source,
            weight: 0,
            code,
            code_is_fixed: false,
            doubt: None,
            is_bare_number: false,
            ending: None,
            is_open: false,
            values: Vec::new(),
            space: None,
            words,
        }
    }

    /// Whether the result code is lvmlockd's. Its messages also pass on those of sanlock, under the name `code`.
    pub(crate) fn has_lvm_code(&self) -> bool {
        self.source == Source::Lvm && self.value("code").is_none()
    }

    /// Returns the text that the pattern's name `wanted` has matched in the line.
    pub(crate) fn value(&self, wanted: &str) -> Option<&str> {
        find_value(&self.values, wanted)
    }

    /// Returns the signal that the line contains, if there is one.
    pub(crate) fn signal(&self) -> Option<i32> {
        match self.entry.key {
            Key::Signal { number, .. } => Some(number),
            _ => self.value("sig")?.parse().ok(),
        }
    }

    /// Returns the value of the pattern's name `wanted` as a number. `None`: it is missing, or is no number.
    pub(crate) fn number(&self, wanted: &str) -> Option<u32> {
        self.value(wanted)?.parse().ok()
    }
}

/// Returns the text that the pattern's name `wanted` has matched.
fn find_value<'a>(values: &'a NamedValues, wanted: &str) -> Option<&'a str> {
    values.iter().find(|(name, _)| *name == wanted).map(|(_, value)| value.as_str())
}

/// Finds a result code of sanlock or an errno. Both are negative numbers.
pub(crate) fn find_code(wanted: i32) -> Option<&'static Entry> {
    entries().find(|entry| matches!(entry.key, Key::Code { number, .. } if number == wanted))
}

pub(crate) fn find_lvm_code(wanted: i32) -> Option<&'static Entry> {
    entries().find(|entry| matches!(entry.key, Key::LvmCode { number, .. } if number == wanted))
}

fn find_signal(wanted: i32) -> Option<&'static Entry> {
    entries().find(|entry| matches!(entry.key, Key::Signal { number, .. } if number == wanted))
}

/// Finds a code or signal by its name, such as `sanlk_aio_timeout`, `aio_timeout`, `enospc`, `enols` or `sigterm`.
fn find_by_name(word: &str) -> Option<&'static Entry> {
    entries().find(|entry| match entry.key {
        Key::Code { name, .. } => {
            // The prefix may be left out, unless only a common word such as `ERROR` remains.
            let short = name.strip_prefix("SANLK_").filter(|short| short.contains('_'));
            name.eq_ignore_ascii_case(word) || short.is_some_and(|short| short.eq_ignore_ascii_case(word))
        }
        Key::LvmCode { name, .. } | Key::Signal { name, .. } => name.eq_ignore_ascii_case(word),
        Key::Message(_) | Key::Question(_) => false,
    })
}

/// Finds the code whose description in libsanlock or the C library begins this text. Returns the length of that
/// description, and the code's entry.
fn code_of_text(message: &str) -> Option<(usize, &'static Entry)> {
    let starts = |text: &str| {
        !text.is_empty() && message.get(..text.len()).is_some_and(|start| start.eq_ignore_ascii_case(text))
    };
    let codes = entries().filter_map(|entry| match entry.key {
        Key::Code { text, .. } if starts(text) => Some((text.len(), entry)),
        _ => None,
    });
    codes.max_by_key(|(length, _)| *length)
}

/// Finds entries of the table in lines.
#[derive(Clone, Debug)]
pub(crate) struct Recogniser {
    patterns: &'static Patterns,
    table: Vec<&'static Entry>,
}

impl Recogniser {
    pub(crate) fn new() -> Recogniser {
        static PATTERNS: OnceLock<Patterns> = OnceLock::new();
        Recogniser { patterns: PATTERNS.get_or_init(Recogniser::index), table: entries().collect() }
    }

    /// Indexes the patterns of all messages in the table.
    fn index() -> Patterns {
        let mut patterns = Patterns::default();
        for (index, entry) in entries().enumerate() {
            match entry.key {
                Key::Message(texts) => texts.iter().for_each(|text| patterns.add(index, text)),
                // The descriptions of other codes are too common to show that a lease is meant.
                Key::Code { text, .. } if text.starts_with("Lease") => patterns.add(index, text),
                _ => {}
            }
        }
        patterns
    }

    /// Returns the entries that match a line. A line with a logger's prefix is a single message. Other text may contain
    /// several.
    pub(crate) fn hits(&self, line: &Line, head: Option<&Head>) -> Vec<Hit> {
        let program = head.and_then(|head| head.program.as_deref());
        let table = &self.table;
        let is_of_daemon = matches!(program, Some("sanlock" | "wdmd" | "lvmlockd"));
        let covers_line =
            |found: &Match| beginning::begins_line(line, found.words.start) && found.words.end == line.len();
        let is_term = |found: &Match| table[found.entry].role == Role::Term;
        let all = self.patterns.find(line);
        // A term explains nothing of a line that says more.
        let has_only_terms = (0..line.len()).all(|word| {
            BESIDE_TERM.contains(&line.small(word))
                || all.iter().any(|found| is_term(found) && found.words.contains(&word))
                || question::is_filler(line.small(word))
        });
        // The program must be one that logs such a message. If it is unknown, a common phrase must be the whole line.
        let ends = all.iter().map(|found| found.words.end).collect::<Vec<_>>();
        let fits = |found: &Match| {
            let (entry, start) = (table[found.entry], found.words.start);
            let begins_well = if is_of_daemon {
                beginning::begins_line(line, start) && !STATUS.as_ptr_range().contains(&std::ptr::from_ref(entry))
            } else {
                !entry.source.has_fixed_forms()
                    || is_term(found)
                    || beginning::begins_quotation(line, start)
                    || ends.contains(&start)
            };
            begins_well
                && program.is_none_or(|program| entry.source.logs_as(program))
                && if is_term(found) {
                    has_only_terms
                } else {
                    found.distinct || program.is_some() || covers_line(found)
                }
        };
        let mut found = all.into_iter().filter(fits).collect::<Vec<_>>();
        // Messages come first. If the line also contains the description of a code, that is the reason for the message.
        found.sort_by_key(|found| table[found.entry].key.name().is_some());
        // Take the best match. Without a logger's prefix, also take those in other parts of the line. Programs log
        // the whole output of an LVM command as one line.
        let mut hits = Vec::<Hit>::new();
        for candidate in &found {
            let is_apart =
                hits.iter().all(|hit| hit.words.end <= candidate.words.start || candidate.words.end <= hit.words.start);
            // The exception that vdsm quotes is a part of its message.
            let is_part = hits
                .iter()
                .any(|hit| hit.is_open && hit.source == Source::Vdsm && hit.entry.severity == Severity::Loss);
            if hits.is_empty()
                || is_apart && !is_part && (head.is_none() || table[candidate.entry].source == Source::Lvm)
            {
                let hit = hit_of_match(line, candidate, &found, table);
                // A code that a message already has as its reason needs no explanation of its own.
                let repeats_code = hit.entry.key.name().is_some() && hits.iter().any(|other| other.code == hit.code);
                hits.extend((!repeats_code).then_some(hit));
            }
        }
        let starts = hits.iter().map(|hit| hit.words.start).collect::<Vec<_>>();
        for hit in hits.iter_mut().filter(|hit| hit.entry.key.name().is_none() && hit.entry.role != Role::Term) {
            let next = starts.iter().copied().filter(|start| *start >= hit.words.end).min();
            ending::read(line, hit, next.unwrap_or(line.len()));
        }
        // Then look for result codes and signals outside the messages, and last for questions.
        if head.is_none() && !beginning::is_tag(line.small(0)) {
            let matched_words = hits.iter().map(|hit| hit.words.clone()).collect::<Vec<_>>();
            let known_codes = hits.iter().filter_map(|hit| hit.code).collect::<Vec<_>>();
            let codes = code_hits(line, &matched_words, owner_of_codes(line)).into_iter();
            hits.extend(codes.filter(|hit| hit.code.is_none_or(|code| !known_codes.contains(&code))));
        } else if hits.is_empty() {
            hits = own_codes_in_log(line, program);
        }
        if head.is_none() && (hits.is_empty() || line.shown().ends_with('?')) {
            let is_free = |word: &usize| !hits.iter().any(|hit| hit.words.contains(word));
            let words = (0..line.len()).filter(is_free).collect::<Vec<_>>();
            hits.extend(question::topic(line, &words).map(|entry| Hit::new(entry, 0..0)));
        }
        hits
    }
}

/// Creates the hit for the match `chosen`. If it is a message of vdsm or libvirt without a result code, the hit gets
/// the code of one of the `others`, the matches in the line. `table` has all entries, by their indices.
fn hit_of_match(line: &Line, chosen: &Match, others: &[Match], table: &[&'static Entry]) -> Hit {
    // The code of a match is a number in the line (`code`, `lvm`), or is described in words (`said`), or is the entry
    // itself.
    let code_of = |found: &Match| {
        let number =
            find_value(&found.values, "code").or(find_value(&found.values, "lvm")).and_then(|text| text.parse().ok());
        // In Python's exceptions and in wdmd's log, errnos have no minus sign.
        let omits_minus = table[found.entry].source != Source::Sanlock && find_value(&found.values, "lvm").is_none();
        let is_errno = |number: i32| number > 0 && find_code(number).is_none() && find_code(-number).is_some();
        let number = number.map(|number: i32| if omits_minus && is_errno(number) { -number } else { number });
        let described = || find_value(&found.values, "said").and_then(code_of_text).map(|(_, entry)| entry);
        // These hits without words only serve to get the number of an entry.
        number.or_else(|| Hit::new(described()?, 0..0).code).or(Hit::new(table[found.entry], 0..0).code)
    };
    let entry = table[chosen.entry];
    let may_borrow_code = matches!(entry.source, Source::Vdsm | Source::Libvirt)
        && !["vdsm-leases-lost", "exception-no-hosts"].contains(&entry.id);
    let code = code_of(chosen).or_else(|| others.iter().filter(|_| may_borrow_code).find_map(code_of));
    let is_value =
        |word: usize| chosen.values.iter().any(|(_, value)| value.split(' ').any(|part| part == line.small(word)));
    let fixed_code =
        chosen.words.clone().filter(|word| !is_value(*word)).find_map(|word| ending::code_at(line, word, false));
    Hit {
        weight: chosen.weight,
        code: code.or(fixed_code),
        code_is_fixed: code.is_none() && fixed_code.is_some(),
        is_open: chosen.is_open,
        values: chosen.values.clone(),
        space: line.tag(chosen.words.start).map(str::to_owned),
        ..Hit::new(entry, chosen.words.clone())
    }
}

/// Returns whose result codes a line has, by its words. `None`: it may be sanlock
/// or lvmlockd.
fn owner_of_codes(line: &Line) -> Option<Source> {
    let words = || line.all_small();
    // lvmlockd's functions that end in `_san` log what sanlock has answered.
    if words().any(|word| word.ends_with("_san")) {
        return Some(Source::Sanlock);
    }
    let names_sanlock = words().any(|word| ["sanlock", "vdsm", "virt"].iter().any(|name| word.contains(name)));
    match (names_sanlock, words().any(|word| WORDS_OF_LVM.contains(&word))) {
        (true, false) => Some(Source::Sanlock),
        (false, true) => Some(Source::Lvm),
        _ => None,
    }
}

/// Finds sanlock's own result codes in an unknown message of a log. `program` has logged it.
fn own_codes_in_log(line: &Line, program: Option<&str>) -> Vec<Hit> {
    let is_of_sanlock = match program {
        Some("sanlock") => true,
        Some(program) if !USERS_OF_LEASES.iter().any(|user| program.contains(user)) => false,
        _ => beginning::is_tag(line.small(0)) || owner_of_codes(line) == Some(Source::Sanlock),
    };
    if !is_of_sanlock {
        return Vec::new();
    }
    let mut hits = code_hits(line, &[], Some(Source::Sanlock));
    // A log has many other numbers, so a code needs its minus.
    hits.retain(|hit| hit.code.is_some_and(|code| code < -200) && line.small(hit.words.start).starts_with('-'));
    hits
}

/// Finds result codes and signals by their numbers, names and descriptions, except in the word ranges `taken`.
/// `owner`: whose codes it has, if that is known.
fn code_hits(line: &Line, taken: &[Range<usize>], owner: Option<Source>) -> Vec<Hit> {
    let only_numbers = line.all_small().all(|word| is_number(word.trim_start_matches('-')));
    let is_code = |number: i32, before: &str| BEFORE_CODE.contains(&before) || only_numbers || number < -200;
    let only_asks = line.all_small().all(|word| {
        is_number(word.trim_start_matches('-'))
            || BEFORE_CODE.contains(&word)
            || USERS_OF_LEASES.contains(&word)
            || question::is_filler(word)
            || BEFORE_SIGNAL.contains(&word)
            || WORDS_OF_LVM.contains(&word)
            || find_by_name(word).is_some()
    });
    let mut hits = Vec::new();
    // The whole line may be the description of a code, with a full stop at most.
    if let Some((length, entry)) = code_of_text(line.shown())
        && length + 1 >= line.shown().len()
    {
        hits.push(Hit::new(entry, 0..line.len()));
    }
    for word in (0..line.len()).filter(|word| !taken.iter().any(|range| range.contains(word))) {
        let before = if word == 0 { "" } else { line.small(word - 1) };
        // A word that is no number may be the name of a code or signal.
        let Ok(number) = line.small(word).parse::<i32>() else {
            hits.extend(find_by_name(line.small(word)).map(|entry| Hit::new(entry, word..word + 1)));
            continue;
        };
        let negative = -number.saturating_abs();
        // Without other words, these are the signals in sanlock's log: SIGKILL, SIGTERM, and 100 for the killpath.
        let is_signal = BEFORE_SIGNAL.contains(&before) || only_numbers && [9, 15, 100].contains(&number);
        let is_bare_number = (0..200).contains(&number) && before != "errno" && !BEFORE_SIGNAL.contains(&before);
        if is_bare_number && !only_asks {
            continue;
        }
        let mut doubt = None;
        let found = if is_signal {
            [find_signal(number), None, None]
        } else if is_code(number, before) {
            // The number may be a code of sanlock or of lvmlockd, with or without its minus. If the line has only
            // numbers, it may also be a positive code or a signal.
            let as_written = only_numbers.then_some(number);
            let code = as_written.and_then(find_code).or_else(|| find_code(negative));
            let of_lvm = find_lvm_code(negative).filter(|_| owner != Some(Source::Sanlock));
            let code = code.filter(|_| owner != Some(Source::Lvm) || of_lvm.is_none());
            doubt = code.and(of_lvm).map(|_| Doubt::Owner);
            [code, of_lvm, as_written.and_then(find_signal)]
        } else {
            [None; 3]
        };
        hits.extend(found.into_iter().flatten().map(|entry| Hit {
            doubt,
            is_bare_number,
            ..Hit::new(entry, word..word + 1)
        }));
    }
    // Each program has errnos and signals. Amid other words, only the own codes of sanlock and lvmlockd mean something.
    hits.retain(|hit| only_asks || hit.words.len() == line.len() || hit.code.is_some_and(|code| code < -200));
    for hit in hits.iter_mut().filter(|hit| !only_asks && hit.words.len() < line.len()) {
        hit.doubt.get_or_insert(Doubt::Message);
    }
    hits
}
