//! Groups pasted lines by their kind of message, and explains each kind once.
//!
//! A *hit* is a match of an entry in a line, with the values that the pattern's names took.

use crate::beginning::has_epoch;
use crate::course::{Courses, Mark, Sequel};
use crate::line::{Head, Line};
use crate::mention::{self, Mentions};
use crate::nearest::nearest;
use crate::pattern::NamedValues;
use crate::procedures::{Instructions, Names, Procedure};
use crate::recognise::{Doubt, Hit, Recogniser, find_code, find_lvm_code};
use crate::table::{
    Condition, EXPECTED, Entry, HOST_RESET, IN_WORDS_OF_LVM, Key, NO_EXPIRY, NOTHING_TO_UNLOCK, Role, STARTED_AGAIN,
    See, Severity, Source, UNKNOWN_ENDING, has_meaning_in,
};
use crate::template::{Values, depends_on, fill};
use crate::timing::{IoTimeout, Timings, Watchdog};
use crate::troubled::Troubles;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The advice in place of one that stops or writes something, if a part of the line is unknown.
const LOOK_IT_UP: &str = "Change nothing because of this line alone. Read the lines around it, and the manual of the \
    installed version.";
/// The same if the line does not say whose result code it has.
const ASK_WHOSE: &str = "Explain the whole line: it shows whose code this is.";
/// The maximum length of a line together with the lines that continue it, in bytes.
const JOINED_MAX: usize = 4_000;
/// The maximum length of a line in the answer, in characters.
const SHOWN_MAX: usize = 400;
/// With this many kinds, further hosts and codes get none of their own. So memory does not grow with a log.
const KINDS_MAX: usize = 4_000;
/// Limits the mentions of a kind, and the lines with bare numbers.
const LISTED_MAX: usize = 100;

/// The explanations of all lines.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Answer {
    /// The name of the format.
    pub format: &'static str,
    /// The version of the format.
    pub version: u32,
    /// The explanations, each kind once. Losses come first, then problems.
    pub explanations: Vec<Explanation>,
    /// The lines that were not recognised.
    pub unknown: Unknown,
    /// The lockspaces that were lost, and that no later line shows as joined again. An empty name stands for those that
    /// no line names.
    #[doc(hidden)]
    #[serde(skip)]
    pub lost: BTreeSet<String>,
}

impl Answer {
    /// Whether anything is explained. A known beginning with an unknown ending does not count.
    pub fn is_recognised(&self) -> bool {
        self.explanations.iter().any(|explanation| explanation.id != UNKNOWN_ENDING.id)
    }
}

/// The explanation of one kind of message, code or question.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Explanation {
    /// An identifier for programs. It never changes.
    pub id: &'static str,
    /// Where the message comes from.
    pub source: Source,
    /// How serious it is.
    pub severity: Severity,
    /// How many lines are of this kind.
    pub count: u64,
    /// The last line of this kind, without the prefix of the logger.
    pub line: String,
    /// The host that logged the lines. `None`: they do not say it.
    pub host: Option<String>,
    /// The hosts, volumes, processes and so on of the earlier lines, where they differ from those of the last one.
    pub earlier: Vec<String>,
    /// The end of the last line, if it is unknown.
    pub unknown_ending: Option<String>,
    /// The title of the topic, if this is the answer to a question.
    pub title: Option<&'static str>,
    /// The result code, if there is one.
    pub code: Option<i32>,
    /// The signal, if there is one. 100: sanlock ran a program instead of sending a signal.
    pub signal: Option<i32>,
    /// The name of the code or signal, if the explanation is about a code or signal itself.
    pub name: Option<&'static str>,
    /// What it means.
    pub means: String,
    /// What happens next, and when.
    pub next: Option<String>,
    /// What a person can do.
    pub advice: Option<String>,
    /// The procedures to which the advice refers.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub procedures: Vec<Instructions>,
    /// Commands with more information, each with what it shows.
    pub see: Vec<(&'static str, &'static str)>,
    /// The io_timeout that was used to compute times. `None`: no time depends on it.
    pub io_timeout: Option<IoTimeout>,
    /// The watchdog timeout that was used to compute times. `None`: no time depends on it.
    pub watchdog: Option<Watchdog>,
    /// What has ended the trouble, or may have. `None`: no later line shows an end.
    #[doc(hidden)]
    #[serde(skip)]
    pub sequel: Option<Sequel>,
    /// When sanlock or wdmd logged the last line, in seconds since the host booted.
    #[doc(hidden)]
    #[serde(skip)]
    pub clock: Option<u64>,
}

/// Lines that were not recognised.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct Unknown {
    /// The number of these lines.
    pub lines: u64,
    /// The first of these lines.
    pub first: Option<String>,
    /// The most similar entries of the table, if nothing was recognised.
    pub nearest: Vec<String>,
}

/// Reads lines, and then explains them.
#[derive(Clone, Debug)]
pub struct Explainer {
    recogniser: Recogniser,
    timings: Timings,
    courses: Courses,
    /// How many lines were counted.
    counted: u64,
    /// Whether the journal has marked a boot, and no line has followed yet.
    has_boot_mark: bool,
    /// The recognised lines.
    kinds: BTreeMap<Kind, MessageGroup>,
    /// The last heading in the output of a command.
    heading: Option<Hit>,
    unknown: Unknown,
    /// The last line. The next one may continue it.
    last: Option<MatchedLine>,
    /// The lines that have only small numbers. They are codes only if no line is unknown.
    bare_numbers: Vec<MatchedLine>,
    /// The client of lvmlockd's last request, if that was to unlock.
    unlocking: Option<u32>,
}

/// What the lines of one explanation have in common.
/// That is an entry with one result code or signal, on one host.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Kind {
    id: &'static str,
    /// The result code or signal.
    number: Option<i32>,
    /// Whether the number is lvmlockd's.
    is_of_lvm: bool,
    has_unknown_ending: bool,
    host: Option<String>,
}

/// A line, and the entries of the table that match it.
#[derive(Clone, Debug)]
struct MatchedLine {
    text: String,
    /// The logger's prefix. `None`: the line has none.
    head: Option<Head>,
    hits: Vec<Hit>,
    /// The unknown lines after it. Together with a later one they may still complete it.
    following: Vec<String>,
}

/// All lines with the same message.
#[derive(Clone, Debug)]
struct MessageGroup {
    /// The number of these lines.
    count: u64,
    /// How many kinds were found before this one.
    first: usize,
    /// The last of these lines.
    text: String,
    /// The logger's prefix of the last line. Empty if it had none.
    head: Head,
    /// The match in the last line.
    hit: Hit,
    /// The run of the daemon to which the last line belongs (`timing.rs`).
    run: usize,
    /// The place of the last line.
    at: Mark,
    /// The mentions of all these lines.
    mentions: BTreeSet<Mentions>,
}

impl Explainer {
    /// Creates an explainer. `io_timeout` is what the user states for all lines, in seconds. `None`: take it from the
    /// lines, or assume the default.
    pub fn new(io_timeout: Option<u32>) -> Explainer {
        let mut timings = Timings::default();
        timings.given_io_timeout = io_timeout;
        Explainer {
            recogniser: Recogniser::new(),
            timings,
            courses: Courses::default(),
            counted: 0,
            has_boot_mark: false,
            kinds: BTreeMap::new(),
            heading: None,
            unknown: Unknown::default(),
            last: None,
            bare_numbers: Vec::new(),
            unlocking: None,
        }
    }

    /// States the watchdog timeout for all lines, in seconds. `None`: take it from the lines, or assume the default.
    pub fn with_watchdog(mut self, watchdog: Option<u32>) -> Explainer {
        self.timings.given_watchdog = watchdog;
        self
    }

    /// States the io_timeout of a lockspace, in seconds, as the host's status has it. What the lines state counts more.
    pub fn note_lockspace(&mut self, name: &str, io_timeout: u32) {
        self.timings.of_status.insert(name.to_owned(), io_timeout);
    }

    /// States the `space_id` of a lockspace, as the host's status has it. It is the number in a tag such as `s3`.
    pub fn note_space_id(&mut self, name: &str, space_id: u32) {
        self.timings.names_of_status.insert(format!("s{space_id}"), name.to_owned());
    }

    /// Reads a line. `head` is the prefix that a logger has written. A line without a prefix may continue the previous
    /// line, because terminals and mail programs wrap lines. So each line is counted only when the next one arrives, or
    /// in [`Explainer::answer`].
    pub fn line(&mut self, head: Option<Head>, text: &str) {
        let line = Line::new(text);
        if line.len() == 0 {
            return self.finish_line();
        }
        // journalctl puts such a line between two boots.
        if head.is_none() && (text.starts_with("-- Boot ") || text == "-- Reboot --") {
            self.finish_line();
            self.has_boot_mark = true;
            return;
        }
        let head =
            head.or_else(|| has_epoch(&line).then(|| Head { program: Some("lvmlockd".to_owned()), ..Head::default() }));
        let hits = self.recogniser.hits(&line, head.as_ref());
        if let (None, Some(last)) = (&head, &mut self.last) {
            let joined =
                last.following.iter().fold(last.text.clone(), |text, more| text + " " + more) + " " + line.shown();
            if joined.len() <= JOINED_MAX {
                let best_weight = |hits: &[Hit]| hits.iter().map(|hit| hit.weight).max().unwrap_or(0);
                let joined_hits = self.recogniser.hits(&Line::new(&joined), last.head.as_ref());
                let matches_better = best_weight(&joined_hits) > best_weight(&hits).max(best_weight(&last.hits))
                    && joined_hits.first().is_some_and(|hit| hit.ending.is_none());
                if matches_better {
                    (last.text, last.hits, last.following) = (joined, joined_hits, Vec::new());
                    return;
                }
                if hits.is_empty() && last.head.is_some() && last.following.len() < 4 {
                    return last.following.push(line.shown().to_owned());
                }
            }
        }
        self.finish_line();
        self.last = Some(MatchedLine { text: line.shown().to_owned(), head, hits, following: Vec::new() });
    }

    /// Counts the last line, or keeps it for later. Call this when no line can continue it.
    fn finish_line(&mut self) {
        let Some(last) = self.last.take() else { return };
        if !last.hits.is_empty() && last.hits.iter().all(|hit| hit.is_bare_number) {
            if self.bare_numbers.len() < LISTED_MAX {
                self.bare_numbers.push(last);
            } else {
                self.count(MatchedLine { hits: Vec::new(), ..last });
            }
        } else {
            self.count(last);
        }
    }

    /// Counts a line under each entry that it matches, or as unknown.
    fn count(&mut self, MatchedLine { text, head, hits, following }: MatchedLine) {
        let text = shortened(&text);
        for unknown in hits.is_empty().then_some(&text).into_iter().chain(&following) {
            self.unknown.lines += 1;
            self.unknown.first.get_or_insert_with(|| shortened(unknown));
        }
        let is_logged = head.is_some();
        let mut head = head.unwrap_or_default();
        let is_full = self.kinds.len() >= KINDS_MAX;
        head.host.take_if(|_| is_full);
        self.counted += 1;
        let at = Mark { line: self.counted, day: head.day };
        if is_logged {
            self.follow_boot(at, &text, &mut head, &hits);
        }
        for mut hit in hits {
            match (hit.entry.role, &self.heading) {
                (Role::Heading, _) => self.heading = Some(hit.clone()),
                (Role::Row, Some(heading)) if heading.source == hit.source && !is_logged => {
                    hit.values.extend(heading.values.clone())
                }
                _ => {}
            }
            let starts_again = hit.entry.id == "daemon-started" && self.timings.is_joined(&head);
            self.timings.forget(self.kinds.values().map(|group| group.run));
            let run = self.timings.note(&head, &hit);
            if starts_again {
                hit.entry = &STARTED_AGAIN;
            }
            self.follow_unlock(&mut hit);
            let lockspace = hit.space.as_deref().and_then(|tag| self.timings.name(run, tag));
            self.courses.of_mut(head.host.as_deref()).note(at, &head, &hit, lockspace);
            self.add_to_kind(at, &text, &head, hit, run);
        }
    }

    /// Notes a boot if this line is the first one after it, and counts a reset if that has caused it.
    fn follow_boot(&mut self, at: Mark, text: &str, head: &mut Head, hits: &[Hit]) {
        let is_boot = hits.iter().any(|hit| self.courses.of_mut(head.host.as_deref()).is_boot(head, hit));
        if !(std::mem::take(&mut self.has_boot_mark) || is_boot) {
            return;
        }
        if head.host.is_some() {
            head.host = self.courses.usual_name(head.host.as_deref());
        }
        if self.courses.of_mut(head.host.as_deref()).boot(at) {
            let reset = Hit::new(&HOST_RESET, 0..0);
            let run = self.timings.note(head, &reset);
            self.add_to_kind(at, text, &Head { clock: None, ..head.clone() }, reset, run);
        }
    }

    /// Makes a line the last one of its kind.
    fn add_to_kind(&mut self, at: Mark, text: &str, head: &Head, hit: Hit, run: usize) {
        let kind = Kind {
            id: hit.entry.id,
            number: hit.code.or(hit.signal()).filter(|_| self.kinds.len() < KINDS_MAX),
            is_of_lvm: hit.has_lvm_code(),
            has_unknown_ending: hit.ending.is_some(),
            host: head.host.clone(),
        };
        let of_new_kind = (0, self.kinds.len(), BTreeSet::new());
        let (count, first, mut mentions) =
            self.kinds.remove(&kind).map_or(of_new_kind, |group| (group.count, group.first, group.mentions));
        if mentions.len() < LISTED_MAX {
            mentions.insert(mention::mentions(&hit));
        }
        let (text, head) = (text.to_owned(), head.clone());
        self.kinds.insert(kind, MessageGroup { count: count + 1, first, text, head, hit, run, at, mentions });
    }

    /// Tells lvmlockd's answer to a needless unlock from a refused lock. Only the request shows the difference.
    fn follow_unlock(&mut self, hit: &mut Hit) {
        let client = hit.number("client");
        match (hit.entry.id, hit.code) {
            ("lvm-request", _) => self.unlocking = client.filter(|_| hit.value("mode") == Some("un")),
            ("lvm-answer-code", Some(-2 | -210 | -211)) if client.is_some() && client == self.unlocking => {
                (hit.entry, hit.code) = (&NOTHING_TO_UNLOCK, None);
            }
            _ => {}
        }
    }

    /// Returns the explanations of all lines, the most serious first. If no line was recognised, the answer names the
    /// entries that are most similar to the first line.
    pub fn answer(mut self) -> Answer {
        self.finish_line();
        let are_codes = self.unknown.lines == 0;
        for line in std::mem::take(&mut self.bare_numbers) {
            self.count(if are_codes { line } else { MatchedLine { hits: Vec::new(), ..line } });
        }
        let mut kinds = self.kinds.values().collect::<Vec<_>>();
        kinds.sort_by_key(|kind| kind.first);
        let mut explanations = kinds.into_iter().map(|kind| self.explain(kind)).collect::<Vec<_>>();
        explanations.sort_by_key(|explanation| (explanation.severity, explanation.id != HOST_RESET.id));
        let mut unknown = self.unknown.clone();
        if let (Some(first), true) = (&unknown.first, explanations.is_empty()) {
            unknown.nearest = nearest(first);
        }
        Answer { format: "leaselab-explain", version: 1, explanations, unknown, lost: self.courses.lost() }
    }

    /// Returns the lockspaces that the lines leave late or lost, on any host.
    #[doc(hidden)]
    pub fn troubles(mut self) -> Troubles {
        self.finish_line();
        self.courses.troubles()
    }

    /// Returns the entry that explains a kind of message, given what the other lines say.
    fn entry_of(&self, MessageGroup { head, hit, run, at, .. }: &MessageGroup) -> &'static Entry {
        let is_expected = self.courses.of(head.host.as_deref()).is_some_and(|course| course.expects(*at, hit));
        if let Some(entry) = EXPECTED.iter().find(|entry| is_expected && entry.id == hit.entry.id) {
            return entry;
        }
        let holds = |condition: Condition| match condition {
            Condition::NoTimeout => self.timings.has_no_timeout(*run, hit),
            Condition::DaemonReplaced => self.timings.is_over(*run),
            Condition::Seen(ids) => self.kinds.keys().any(|kind| ids.contains(&kind.id)),
        };
        let entry = hit.entry.instead.filter(|(condition, _)| holds(*condition)).map_or(hit.entry, |(_, entry)| entry);
        let spaces = self.timings.lockspaces(*run, hit);
        let is_of_lvm = !spaces.is_empty() && spaces.iter().all(|name| name.starts_with("lvm_"));
        IN_WORDS_OF_LVM.iter().find(|other| is_of_lvm && other.id == entry.id).unwrap_or(entry)
    }

    /// Builds the explanation of one kind of message: fills the texts of its entry with the values of its last line.
    fn explain(&self, kind: &MessageGroup) -> Explanation {
        let MessageGroup { count, text, head, hit, run, at, mentions, .. } = kind;
        let entry = self.entry_of(kind);
        let reason = Reason::of(hit, text);
        let Texts { means, mut next, mut advice, mut procedures, see } = Texts::choose(entry, hit, reason.as_ref());
        let simulation = entry.simulation.or(reason.as_ref().and_then(|reason| reason.entry?.simulation));
        if entry.severity != Severity::Loss && depends_on(next, &["8N"]) && self.timings.has_no_timeout(*run, hit) {
            next = NO_EXPIRY;
        }
        let sequel = self.courses.of(head.host.as_deref()).and_then(|course| course.sequel(*at, entry.id));
        if let Some(sequel) = sequel.filter(|_| entry.severity != Severity::Routine && entry.id != HOST_RESET.id) {
            // Advice that races against a deadline comes too late, and would now stop a healthy host.
            if entry.is_drastic || depends_on(next, &["8N", "W"]) {
                (advice, procedures) = ("", &[]);
            }
            next = sequel.sentence();
        }
        let of_wdmd = || hit.value("now").or(hit.value("last")).filter(|_| hit.source == Source::Wdmd)?.parse().ok();

        // The first value of a name counts.
        let mut named: NamedValues = mention::described(hit, &self.timings.lockspaces(*run, hit));
        named.push(("space", self.describe_lockspace(*run, hit.space.as_deref())));
        named.extend(reason.iter().flat_map(|reason| ["code", "lvm"].map(|name| (name, reason.words.clone()))));
        named.extend(hit.values.iter().cloned());
        named.extend(hit.ending.clone().map(|ending| ("ending", ending)));
        let (io_timeout, watchdog) = (self.timings.io_timeout(*run, hit), self.timings.watchdog(*run));
        let values = Values {
            named,
            io_timeout: io_timeout.least..=io_timeout.most,
            watchdog: watchdog.seconds,
            grace: self.timings.grace(*run),
            day: head.day,
            clock: head.clock,
            general: false,
        };
        let uses = |terms: &[&str]| [means.as_str(), next, advice].into_iter().any(|text| depends_on(text, terms));
        let fill_unless_empty = |text: &str| (!text.is_empty()).then(|| fill(text, &values));

        let earlier = mention::others(mentions, &mention::mentions(hit));
        let is_for_one = !earlier.is_empty() && depends_on(advice, &["group", "volume"]);
        let also = mention::sentence(&earlier, is_for_one, mentions.len() < LISTED_MAX);
        let likewise = if is_for_one { " Do the same for those of the earlier lines." } else { "" };
        let group = values.named.iter().find(|(name, _)| *name == "group").filter(|_| depends_on(advice, &["group"]));
        let names = group.and_then(|(_, group)| Names::default().group(group)).unwrap_or_default();
        let has_failed =
            hit.code.is_some_and(|code| code < 0) && !hit.code_is_fixed && entry.severity == Severity::Routine;
        Explanation {
            id: entry.id,
            source: hit.source,
            severity: if has_failed { Severity::Problem } else { entry.severity },
            count: *count,
            line: text.clone(),
            host: head.host.clone(),
            earlier,
            unknown_ending: hit.ending.clone(),
            title: Some(entry.title).filter(|title| !title.is_empty()),
            code: hit.code,
            signal: hit.signal(),
            name: entry.key.name(),
            means: fill(&means, &values) + &also,
            next: fill_unless_empty(next),
            advice: fill_unless_empty(advice).map(|advice| advice + likewise),
            procedures: procedures.iter().map(|procedure| procedure.instructions(&names)).collect(),
            see: see.iter().copied().map(See::words).chain(simulation).collect(),
            io_timeout: uses(&["N"]).then_some(io_timeout),
            watchdog: uses(&["W", "G"]).then_some(watchdog),
            sequel,
            clock: head.clock.or_else(of_wdmd),
        }
    }

    /// Names a lockspace for a sentence, by its tag `space` (`s3`), and by its name if a line has stated that. Without
    /// a tag, returns general words.
    fn describe_lockspace(&self, run: usize, space: Option<&str>) -> String {
        match space.map(|space| (space, self.timings.name(run, space))) {
            None => "its lockspace".to_owned(),
            Some((space, None)) => format!("lockspace {space}"),
            Some((space, Some(name))) => format!("lockspace {space} ({name})"),
        }
    }
}

/// The result code that a message gives as its reason.
struct Reason {
    /// The entry of the code. `None`: its texts do not apply to this message, or there is none.
    entry: Option<&'static Entry>,
    is_known: bool,
    /// The short meaning and the number.
    words: String,
}

impl Reason {
    /// Looks up the code of a message. `None`: it has none, or the hit is itself a code.
    fn of(hit: &Hit, message: &str) -> Option<Reason> {
        let number = hit.code.filter(|_| hit.entry.key.name().is_none())?;
        let of_lvm = find_lvm_code(number).filter(|_| hit.has_lvm_code());
        // Only for a step that went well does sanlock's 1 mean success.
        let entry = of_lvm.or(find_code(number)).filter(|_| number < 0 || hit.entry.severity == Severity::Routine);
        let (entry, brief) = match entry.map(|entry| entry.key) {
            _ if hit.has_lvm_code() && number == -1 => (None, Some("`lvmlockctl --dump` has the reason")),
            // An errno does not mean to lvmlockd what it means to sanlock.
            Some(Key::Code { text, .. }) if hit.has_lvm_code() && number > -200 => (None, Some(text)),
            Some(Key::Code { text, .. }) if (-199..0).contains(&number) && !has_meaning_in(number, message) => {
                (None, Some(if number == -1 { "the code names no reason" } else { text }))
            }
            _ if number == 0 => (None, Some("no error")),
            key => (entry, key.and_then(|key| key.brief())),
        };
        let unknown = || format!("result code {number}, which is not known here");
        Some(Reason {
            entry,
            is_known: brief.is_some(),
            words: brief.map_or_else(unknown, |brief| format!("{brief} ({number})")),
        })
    }
}

/// The texts of an explanation, before they are filled with values. An empty one is left out.
struct Texts {
    means: String,
    next: &'static str,
    advice: &'static str,
    procedures: &'static [&'static Procedure],
    see: &'static [See],
}

impl Texts {
    /// Combines the texts of a message and of its reason. Leaves out what the line does not prove.
    fn choose(entry: &'static Entry, hit: &Hit, reason: Option<&Reason>) -> Texts {
        let reason = reason.filter(|_| !hit.code_is_fixed);
        let code = reason.and_then(|reason| reason.entry);
        let names_reason = depends_on(entry.means, &["code", "lvm"]);
        // Unless the message itself explains its result code, use the advice about the code, which is more precise.
        let advisers = if names_reason { [Some(entry), code] } else { [code, Some(entry)] };
        let adviser = advisers.into_iter().flatten().find(|entry| !entry.advice.is_empty()).unwrap_or(entry);
        let mut texts = Texts {
            means: entry.meaning(),
            // What follows from a failed renewal does not follow from another failure with the same code.
            next: code
                .filter(|code| {
                    entry.next.is_empty()
                        && !matches!(code.key, Key::Code { number: -5 | -30 | -52 | -110 | -121 | -202, .. })
                })
                .unwrap_or(entry)
                .next,
            advice: adviser.advice,
            procedures: adviser.procedures,
            see: code.filter(|_| entry.see.is_empty()).unwrap_or(entry).see,
        };
        if reason.is_some() && !names_reason {
            texts.means +=
                if hit.has_lvm_code() { " lvmlockd's reason: {code}." } else { " sanlock's reason: {code}." };
        }
        if hit.is_open && hit.entry.severity == Severity::Routine && hit.entry.role == Role::Message {
            texts.means += " leaselab does not interpret the rest of the line.";
        }
        if hit.ending.is_some() {
            texts.means += " The ending `{ending}` is not known here, and may change the meaning.";
        }
        texts.means += match (hit.doubt, entry.source) {
            (Some(Doubt::Owner), Source::Sanlock) => {
                " That holds if sanlock gave the code; lvmlockd has this number, too."
            }
            (Some(Doubt::Message), _) => " The rest of the line is not known here.",
            _ => "",
        };
        let is_partly_unknown = hit.ending.is_some() || reason.is_some_and(|reason| !reason.is_known);
        if adviser.is_drastic && (is_partly_unknown || hit.doubt.is_some()) {
            texts.advice = if hit.doubt == Some(Doubt::Owner) { ASK_WHOSE } else { LOOK_IT_UP };
            texts.procedures = &[];
        }
        // sanlock and LVM log fixed forms. Another form of a message may have other consequences.
        let has_fixed_forms = matches!(hit.source, Source::Sanlock | Source::Lvm);
        if is_partly_unknown && has_fixed_forms && (entry.severity == Severity::Loss || depends_on(texts.next, &["W"]))
        {
            (texts.next, texts.advice, texts.procedures) = ("", LOOK_IT_UP, &[]);
        }
        texts
    }
}

/// Cuts a text after [`SHOWN_MAX`] characters, and marks the cut with `...`.
fn shortened(text: &str) -> String {
    match text.char_indices().nth(SHOWN_MAX) {
        Some((end, _)) => format!("{}...", &text[..end]),
        None => text.to_owned(),
    }
}
