//! Holds one random conversation with the engine (the simulated daemon) and with a real sanlock, and shrinks it if they
//! differ. A conversation is a list of commands to three daemons, one on each line. A line that ends with ` =` needs an
//! answer.

use super::command::{Areas, Line, MIB};
use super::drawn::drawn_with;
use super::engines::Engines;
use lease_core::format::LeaseFormat;
use lease_core::profile::Formats;
use model::external::External;
use scenario_file::profile::ProfileName;
use scenario_run::panics::quietly;

/// A conversation in whose last line the engine and a real sanlock differ. The difference needs all of its lines.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Disagreement {
    pub seed: u64,
    /// The lines, each with the answer that both have given. The last line has no answer.
    pub lines: Vec<String>,
    /// The engine's answer to the last line.
    pub engine: String,
    /// The real sanlock's answer to the last line.
    pub real: String,
    /// Whether the real sanlock has crashed instead of answering. `real` is then the message about that.
    pub has_crashed: bool,
    /// Why the engine differs on purpose. `None`: the difference is not a known one.
    pub reason: Option<&'static str>,
}

/// A way in which the engine differs from sanlock 3.8.5 on purpose: a test that recognises it, and the reason. The
/// test names the lines that cause the difference, and the two answers that it excuses.
type KnownDifference = (fn(&Disagreement) -> bool, &'static str);
const KNOWN: &[KnownDifference] = &[
    (
        |case| case.has_crashed && case.mentions(" hangs ") && (case.mentions(" index ") || case.mentions(" lvb")),
        "sanlock corrupts its heap if an I/O of an index or of an LVB completes after its time-out",
    ),
    (
        |case| {
            (case.has_line("spoil index 0 8") || case.has_line("spoil index 0 12"))
                && (case.has_crashed || case.real.starts_with("-2"))
        },
        "If the sizes in the header of an index are damaged, sanlock uses them unchecked, and may crash",
    ),
    (
        |case| {
            case.has_line("spoil index 0 16")
                && case.asks(" at ")
                && case.engine == "-277"
                && (case.real == "0" || case.real.contains(" at "))
        },
        "If the header of an index states too few entries, sanlock still takes an offset beyond them",
    ),
    (
        |case| {
            case.mentions("convert")
                && case.count_lines(&[" fails ", " errs ", " hangs "]) > 1
                && (&*case.engine, &*case.real) == ("0", "-5")
        },
        "After a failed conversion, sanlock reports an error of the release's block, which the engine ignores",
    ),
    (
        |case| {
            case.mentions("persistent")
                && case.mentions(" exit")
                && case.mentions(" release")
                && case.count_lines(&[" shared"]) > 1
                && case.in_either_order(|kept, freed| case.shows_orphan(kept, freed))
        },
        "If a client shares a lease twice, once persistently, its earlier releases decide whether sanlock keeps an orphan",
    ),
    (
        |case| {
            // The holder of a shared lease gets no signal.
            let shows = |spared: &str, signalled: &str| case.shows_signal(spared, signalled);
            case.mentions(" request ")
                && case.mentions("wait")
                && (case.has_converted(" shared") && shows(&case.engine, &case.real)
                    || case.has_converted(" exclusive") && shows(&case.real, &case.engine))
        },
        "For a request, sanlock signals by the mode of the acquire, and the engine by the mode after a conversion",
    ),
    (
        |case| {
            let replaces_event = |host| case.lines.iter().filter(|line| line.starts_with(host)).count() > 1;
            case.asks(" hears")
                && case.mentions(" exit")
                && ["x event ", "y event ", "z event "].into_iter().any(replaces_event)
                && case.in_either_order(has_one_more_item)
        },
        "The two daemons renew at different moments, so only one sends an event that is replaced a second later",
    ),
];

/// The same for sanlock 5.1.1, in addition.
const KNOWN_OF_SANLOCK_5: &[KnownDifference] = &[(
    |case| case.real == "-" && case.asks(" index "),
    "The daemon of 5.1.1 has no resource index and does not answer, but the engine keeps one",
)];

/// Whether the list `more` has all items of the list `fewer`, and one other.
fn has_one_more_item(more: &str, fewer: &str) -> bool {
    let [more, fewer] = [more, fewer].map(|list| list.split(' ').filter(|item| *item != "-").collect::<Vec<_>>());
    more.len() == fewer.len() + 1 && fewer.iter().all(|item| more.contains(item))
}

impl Disagreement {
    /// Returns why the engine under this profile differs on purpose. `None`: the difference is not a known one.
    #[doc(hidden)]
    pub fn known_reason(&self, profile: ProfileName) -> Option<&'static str> {
        let newer = if profile == ProfileName::Sanlock51 { KNOWN_OF_SANLOCK_5 } else { &[] };
        newer.iter().chain(KNOWN).find(|(is_meant, _)| is_meant(self)).map(|(_, reason)| *reason)
    }

    fn in_either_order(&self, test: impl Fn(&str, &str) -> bool) -> bool {
        test(&self.engine, &self.real) || test(&self.real, &self.engine)
    }

    /// Whether `kept` is the answer of a daemon that has a shared orphan, and `freed` that of one that has released it.
    fn shows_orphan(&self, kept: &str, freed: &str) -> bool {
        match (kept, freed) {
            _ if self.asks("disk ") => kept.matches(" shared by ").count() == freed.matches(" shared by ").count() + 1,
            _ if self.asks(" owners") => has_one_more_item(kept, freed),
            // The orphan's own host refuses an acquire, and other hosts find a sharer.
            ("-117", "0") => self.asks(" acquire "),
            ("-11", "0") => self.asks(" acquire ") || self.asks(" exclusive"),
            ("0", "-2") => self.asks(" adopt-only"),
            _ => false,
        }
    }

    /// Whether `spared` is the answer of a daemon that has left a requested lease to its holder, and `signalled` that of
    /// one that has ended the holder.
    fn shows_signal(&self, spared: &str, signalled: &str) -> bool {
        let claims = |answer: &str| answer.matches(" held").count() + answer.matches(" shared by ").count();
        match (spared, signalled) {
            _ if self.asks("disk ") => claims(spared) == claims(signalled) + 1,
            _ if self.asks(" owners") => has_one_more_item(spared, signalled),
            // A further request notifies the host that still owns the lease, which then hears the last event again.
            _ if self.asks(" hears") => self.count_lines(&[" request "]) > 1 && has_one_more_item(spared, signalled),
            ("-243" | "-17" | "-11", "0") => self.asks(" acquire "),
            ("runs", "killed" | "terminated" | "warned") => self.asks(" fate"),
            _ => false,
        }
    }

    fn has_converted(&self, mode: &str) -> bool {
        self.lines.iter().any(|line| line.contains(" convert ") && line.contains(mode) && line.ends_with(" = 0"))
    }

    /// Whether the last line, whose answers differ, contains this text.
    fn asks(&self, words: &str) -> bool {
        self.lines.last().is_some_and(|line| line.contains(words))
    }

    fn has_line(&self, text: &str) -> bool {
        self.lines.iter().any(|line| line == text)
    }

    fn mentions(&self, words: &str) -> bool {
        self.count_lines(&[words]) > 0
    }

    fn count_lines(&self, any: &[&str]) -> usize {
        self.lines.iter().filter(|line| any.iter().any(|words| line.contains(words))).count()
    }
}

/// Draws the conversation of a seed, and compares all answers and the disk at its end. If they differ, removes the
/// lines that are not needed for that, and adds the reason if the difference is a known one. `None`: they agree.
pub fn compare(seed: u64, real: &External) -> Option<Disagreement> {
    compare_leases(seed, LeaseFormat::Sanlock3, real)
}

/// Does what [`compare`] does, with any kind of lease that the `real` programs can use.
pub fn compare_leases(seed: u64, format: LeaseFormat, real: &External) -> Option<Disagreement> {
    let mut lines = drawn_with(format, seed);
    let mut found = first_disagreement(seed, format, &lines, real)?;
    lines.truncate(found.lines.len());
    // Try to remove each line but the last.
    for index in (0..lines.len() - 1).rev() {
        let seconds = |index: usize| lines[index].strip_prefix("wait ").and_then(|number| number.parse::<u64>().ok());
        let fewer = [&lines[..index], &lines[index + 1..]].concat();
        // Without its waits, a conversation would depend on the moments at which threads wake. So a wait may go only if
        // the next line is a wait that is at least as long. Any other line has `None`, which is less than all waits.
        let may_go = seconds(index) <= seconds(index + 1);
        // The shorter conversation must still differ first in its last line, and with the same answers, unless that
        // line shows the disk.
        if may_go
            && let Some(other) = first_disagreement(seed, format, &fewer, real)
            && other.lines.len() == fewer.len()
            && (other.lines[fewer.len() - 1].starts_with("disk")
                || (&other.engine, &other.real) == (&found.engine, &found.real))
        {
            (lines, found) = (fewer, other);
        }
    }
    found.reason = found.known_reason(profile_like(real));
    Some(found)
}

/// Returns the profile under which the engine should behave like the `real` programs.
pub fn profile_like(real: &External) -> ProfileName {
    if real.0.formats() >= Formats::Sanlock5 { ProfileName::Sanlock51 } else { ProfileName::Sanlock385 }
}

/// Carries out the `drawn` lines with the engine and with a real sanlock, and returns the first answer that differs,
/// with the lines up to it. `seed` only labels the result. `None`: all answers are equal.
fn first_disagreement(seed: u64, format: LeaseFormat, drawn: &[String], real: &External) -> Option<Disagreement> {
    let mut lines = Vec::new();
    let profile = profile_like(real);
    // `None` selects the engine.
    let both = answers_with(format, drawn, profile, None).zip(answers_or_crashes(format, drawn, profile, Some(real)));
    for (line, (engine, real)) in drawn.iter().zip(both) {
        let (has_crashed, real) = (real.is_err(), real.unwrap_or_else(|why| why));
        if engine != real {
            lines.push(line.trim_end_matches(" =").to_owned());
            // Of a whole disk, only the first sector that differs is of interest.
            let parts = |text: &str| text.split("; ").chain(["nothing more"]).map(str::to_owned).collect::<Vec<_>>();
            let (engine, real) = parts(&engine).into_iter().zip(parts(&real)).find(|(engine, real)| engine != real)?;
            return Some(Disagreement { seed, lines, engine, real, has_crashed, reason: None });
        }
        lines.push(format!("{line} {real}").trim_end().to_owned());
    }
    None
}

/// Carries out the lines that [`drawn_with`] has returned, with the `real` programs or else the engine, and returns
/// the answer to each. After a crash, the answer is the message of the crash.
pub fn answers(drawn: &[String], profile: ProfileName, real: Option<&External>) -> impl Iterator<Item = String> {
    answers_with(LeaseFormat::Sanlock3, drawn, profile, real)
}

/// Does what [`answers`] does, with any kind of lease.
pub fn answers_with(
    format: LeaseFormat,
    drawn: &[String],
    profile: ProfileName,
    real: Option<&External>,
) -> impl Iterator<Item = String> {
    answers_or_crashes(format, drawn, profile, real).map(|reply| reply.unwrap_or_else(|why| why))
}

/// Carries out drawn lines with the `real` programs or else the engine. Returns the answer to each line, or the message
/// of a crash as an error.
fn answers_or_crashes(
    format: LeaseFormat,
    drawn: &[String],
    profile: ProfileName,
    real: Option<&External>,
) -> impl Iterator<Item = Result<String, String>> {
    let areas = Areas { offset: MIB, ..Areas::default() };
    let mut engines = quietly(|| Engines::with_daemons(profile, format, real, areas.clone()));
    drawn.iter().map(move |text| {
        // A drawn line has no recorded answer. The `?` stands in for one, so that the answer is waited for.
        let line = Line::read(&text.replace(" =", " = ?"), &areas).unwrap_or_else(|error| panic!("{error}"));
        // If the daemons have crashed at their start, each line gets that message.
        engines.as_mut().map_err(|why| why.clone()).and_then(|engines| quietly(|| engines.carry_out(&line)))
    })
}
