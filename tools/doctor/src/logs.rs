//! Turns what `explain` says about the lines of a log into findings.

use crate::claims::Origin;
use crate::findings::Finding;
use crate::status::file::{Context, File};
use explain::table::{Severity, Source as Program};
use explain::{Answer, Explainer, Explanation};
use inputs::head::{Line, bare};
use inputs::moment::Calendar;
use inputs::status::Status;
use inputs::{Source, Unreadable};
use lease_core::printable::shown;
use std::collections::{BTreeMap, BTreeSet};
use text::number::counted;

/// After each so many bytes of a log, the caller learns that the reading goes on.
const PART: usize = 16 << 10;

/// The messages that one outage of the storage causes, the most telling first.
const OF_AN_OUTAGE: &[&str] = &[
    "lease-lost",
    "watchdog-failed",
    "lvm-kill",
    "lvm-storage",
    "kill-kill",
    "kill-term",
    "kill-program",
    "process-gone",
    "watchdog-warning",
    "watchdog-closed",
    "watchdog-not-stopped",
    "lease-late-no-timeout",
    "lease-warning",
    "renewal-error",
    "renewal-without-slots",
    "renewal-read-timeout",
    "renewal-read-error",
    "renewal-write-error",
    "renewal-slow",
    "renewal-steps",
    "io-timeout",
    "io-timeout-write",
    "io-error",
    "paths-none",
    "recovery-mode",
    "queueing-off",
    "nfs-silent",
    "iscsi-lost",
    "iscsi-silent",
    "fc-lost",
    "path-failed",
    "disk-error",
    "all-gone",
    "watchdog-reopened",
];
/// For each kind of event, the messages that it causes. The first one that a host has logged makes the finding.
const EVENTS: [&[&str]; 3] = [
    OF_AN_OUTAGE,
    &["lease-corrupt", "renewal-damaged", "lease-newer", "lease-damaged", "lease-refused", "lease-shown"],
    &["owner-named", "owner-alive", "acquire-refused", "acquire-failed"],
];
/// The messages of an outage that add a fact to its finding: the cause, a victim or the end.
const WITH_FACTS: [&str; 10] = [
    "lvm-kill",
    "kill-kill",
    "kill-term",
    "kill-program",
    "renewal-error",
    "io-error",
    "paths-none",
    "nfs-silent",
    "all-gone",
    "watchdog-reopened",
];
/// The messages that a harmless event causes, too. The log cannot tell which it was.
const AMBIGUOUS: [&str; 2] = ["helper-ended", "daemon-started-again"];
/// The problems to which 0.3.0 gave a more general id: today's id, the former one, and a part of the lines that had it.
const FORMER_IDS: [(&str, &str, &str); 21] = [
    ("exception-no-hosts", "exception", ""),
    ("io-no-space", "io-error", ""),
    ("lvm-global-lock-not-started", "lvm-not-started", "Global lock failed"),
    ("lvm-global-lock-not-started", "lvm-answer-code", " rv "),
    ("lvm-join-failed", "lvm-sanlock-code", "_san "),
    ("lvm-killpath-not-set", "killpath", ""),
    ("lvm-lock-skipped", "lvm-unknown-reason", "skipping global lock"),
    ("lvm-lockspace-left", "lvm-sanlock-code", "_san "),
    ("lvm-no-device-node", "lvm-sanlock-code", "_san "),
    ("message-garbled", "unknown-ending", "recv msg header"),
    ("release-failed", "step-failed", "release_token open error"),
    ("release-failed", "step-failed", "release_token shared"),
    ("release-failed", "step-failed", "release_token erase all"),
    ("release-unanswered", "release-failed", ""),
    ("request-incomplete", "formats", "cmd_write_"),
    ("request-incomplete", "formats", "cmd_format_"),
    ("requests", "step-failed", ""),
    ("step-failed", "release-failed", "paxos_caw_release"),
    ("vdsm-leases-lost", "exception", "'Sanlock "),
    ("wdmd-not-told", "step-failed", ""),
    ("wdmd-unreachable", "step-failed", ""),
];

/// Whether most lines in this beginning of a file are those of a log.
pub(crate) fn is_log(start: &[u8]) -> bool {
    let text = inputs::text::decode(start);
    let has_head = |line: &&str| Line::read(&bare(line), &mut Calendar::default()).is_some();
    2 * text.lines().filter(has_head).count() > text.lines().count()
}

/// A log that was read. It is judged last, because other files may state its io_timeout, or report the same event.
#[derive(Debug)]
pub(crate) struct Log {
    name: String,
    origin: Origin,
    explainer: Explainer,
    /// The finding that its end is missing.
    pub(crate) cut: Option<Finding>,
}

/// Reads a log. `None`: the text is no log. Calls `news` with its name from time to time.
pub(crate) fn read(source: &Source, news: &mut dyn FnMut(&str)) -> Result<Option<Log>, Unreadable> {
    let failed = |error: std::io::Error| Unreadable { name: source.name.clone(), why: error.to_string() };
    let (mut explainer, mut lines) = (Explainer::new(None), source.lines()?);
    let (mut calendar, mut unreported, mut has_heads, mut is_over) = (Calendar::default(), 0, false, false);
    let mut cut = None;
    while !is_over {
        match lines.next() {
            Err(error) if inputs::is_cut_off(&error) => {
                let what = format!("{error}, so its later lines are not judged");
                (cut, is_over) = (Some(Finding::open("log-cut", shown(&source.name).to_string(), what)), true);
            }
            Err(error) => return Err(failed(error)),
            Ok(Some(line)) => {
                has_heads |= explainer.read_line(line, &mut calendar);
                unreported += line.len() + 1;
            }
            Ok(None) => is_over = true,
        }
        if unreported > PART {
            unreported = 0;
            news(&source.name);
        }
    }
    let is_log =
        has_heads || messages(explainer.clone()).0.explanations.iter().any(|it| is_trouble(it) || it.id == "lvm-steps");
    Ok(is_log.then(|| Log { name: shown(&source.name).to_string(), origin: Origin::of(source), explainer, cut }))
}

impl Log {
    /// Returns the only file with a detailed status of the log's host.
    fn status<'a>(&self, files: &'a [File]) -> Option<(&'a File, &'a Status)> {
        let own = files.iter().filter(|file| file.origin.is_like(&self.origin) || file.name == self.name);
        let statuses = own.flat_map(|file| file.outputs.statuses.iter().map(move |status| (file, status)));
        let mut detailed =
            statuses.filter(|(_, it)| it.lockspaces.iter().any(|space| space.keys.contains_key("io_timeout")));
        detailed.next().filter(|_| detailed.next().is_none() && hosts(&self.explainer.clone().answer()).len() <= 1)
    }

    /// Turns the finding about an outage into a note if the host's status reports that outage. The status is newer.
    fn beside_status(&self, finding: Finding, files: &[File], context: &Context<'_>) -> Finding {
        let is_late = |(file, _): (&File, _)| file.findings(context).iter().any(|it| it.kind == "renewal-late");
        match OF_AN_OUTAGE.contains(&finding.kind) && self.status(files).is_some_and(is_late) {
            true => Finding::note(finding.kind, finding.place, finding.what),
            false => finding,
        }
    }

    /// Explains the log with the io_timeouts of its host, if one status among the `files` is of that host.
    fn answer(&self, files: &[File]) -> (Answer, Vec<Explanation>) {
        let mut explainer = self.explainer.clone();
        if let Some((_, status)) = self.status(files) {
            for space in &status.lockspaces {
                if let Some(seconds @ 1..) = space.keys.get("io_timeout").and_then(|it| it.parse::<u32>().ok()) {
                    explainer.note_lockspace(&space.name, seconds);
                }
                if let Some(id) = space.keys.get("space_id").and_then(|it| it.parse().ok()) {
                    explainer.note_space_id(&space.name, id);
                }
            }
        }
        messages(explainer)
    }
}

/// Returns the hosts that the lines name. Those of sanlock.log name none.
fn hosts(answer: &Answer) -> BTreeSet<&String> {
    answer.explanations.iter().filter_map(|it| it.host.as_ref()).collect()
}

/// Returns the answer, in which all but whole messages count as unknown, and the explanations that this has removed.
fn messages(explainer: Explainer) -> (Answer, Vec<Explanation>) {
    let mut answer = explainer.answer();
    // A question, a bare code and the beginning of a message show nothing about a host.
    let is_no_message =
        |it: &mut Explanation| it.source == Program::Question || it.name.is_some() || it.id == "unknown-ending";
    let removed = answer.explanations.extract_if(.., is_no_message).collect::<Vec<_>>();
    for explanation in &removed {
        answer.unknown.lines += explanation.count;
        answer.unknown.first.get_or_insert_with(|| explanation.line.clone());
    }
    (answer, removed)
}

/// Returns the findings about all logs. An outage that both the sanlock.log and the journal of a host report is one.
pub(crate) fn findings(logs: &[Log], files: &[File], context: &Context<'_>) -> Vec<Finding> {
    let (answers, removed): (Vec<_>, Vec<_>) = logs.iter().map(|log| log.answer(files)).unzip();
    let mut events = answers.iter().map(events).collect::<Vec<_>>();
    let outage = |events: &[Vec<&Explanation>]| {
        events.iter().position(|it| OF_AN_OUTAGE.contains(&it[0].id) && is_trouble(it[0]))
    };
    let mut found = Vec::new();
    for own in (0..logs.len()).filter(|own| hosts(&answers[*own]).is_empty()) {
        let is_journal =
            |other: &usize| hosts(&answers[*other]).len() == 1 && logs[*other].origin.is_like(&logs[own].origin);
        if let [journal] = (0..logs.len()).filter(is_journal).collect::<Vec<_>>()[..]
            && let Some((here, there)) = outage(&events[own]).zip(outage(&events[journal]))
        {
            let event = [events[own].remove(here), events[journal].remove(there)].concat();
            let names = format!("{} and {}", logs[own].name, logs[journal].name);
            found.extend(parts(&names, &event));
            found.push(logs[own].beside_status(finding(&names, event), files, context));
        }
    }
    for ((log, answer), events) in logs.iter().zip(&answers).zip(events) {
        let has_several_hosts = hosts(answer).len() > 1;
        for event in events {
            let host = event[0].host.as_ref().filter(|_| has_several_hosts);
            let name = host.map_or_else(|| log.name.clone(), |host| format!("{}, host {}", log.name, shown(host)));
            found.extend(parts(&name, &event));
            let whole = finding(&name, event);
            found.push(if host.is_some() { whole } else { log.beside_status(whole, files, context) });
        }
        found.extend(unknown(&log.name, answer).into_iter().chain(log.cut.clone()));
    }
    for (log, removed) in logs.iter().zip(&removed) {
        let fragments = removed.iter().filter(|it| it.source != Program::Question);
        found.extend(fragments.map(|it| finding(&log.name, vec![it]).only_in_json(Some("unknown-lines"))));
    }
    found
}

/// Returns the notes that keep the kinds of 0.3.0, which had a finding for each message of an event.
fn parts(name: &str, event: &[&Explanation]) -> Vec<Finding> {
    let whole = event.iter().min_by_key(|it| rank(it)).expect("an event has a message").id;
    let mut notes = Vec::new();
    for message in event {
        let former = FORMER_IDS.iter().filter(|(id, _, part)| *id == message.id && message.line.contains(part));
        for kind in former.map(|(_, former, _)| *former).chain([message.id]).filter(|kind| *kind != whole) {
            notes.push(Finding { kind, ..finding(name, vec![message]) }.only_in_json(Some(whole)));
        }
    }
    notes
}

/// Returns the position of a message among those of its kind of event. `None`: it is an event of its own.
fn rank(message: &Explanation) -> Option<usize> {
    EVENTS.iter().find_map(|ids| ids.iter().position(|id| *id == message.id))
}

fn is_trouble(explanation: &Explanation) -> bool {
    explanation.severity != Severity::Routine
}

/// Groups the losses and problems by host and event, or the other messages if there are none.
fn events(answer: &Answer) -> Vec<Vec<&Explanation>> {
    let has_trouble = answer.explanations.iter().any(is_trouble);
    let explanations = answer.explanations.iter().filter(|explanation| is_trouble(explanation) == has_trouble);
    let mut events = BTreeMap::<_, Vec<_>>::new();
    for (index, explanation) in explanations.enumerate() {
        let kind = EVENTS.iter().position(|ids| ids.contains(&explanation.id));
        // The messages of a refusal belong together only if they have the same code.
        let code =
            explanation.code.filter(|_| explanation.id.starts_with("acquire-") || explanation.id.starts_with("owner-"));
        events.entry((&explanation.host, kind.ok_or(index), code)).or_default().push(explanation);
    }
    events.into_values().collect()
}

/// Returns the finding about the messages of one event.
fn finding(name: &str, mut event: Vec<&Explanation>) -> Finding {
    event.sort_by_key(|it| rank(it));
    let (first, others) = event.split_first().expect("an event has a message");
    let place = format!("{name} ({})", counted(event.iter().map(|it| it.count).sum::<u64>(), "line"));
    let mut what = first.means.clone();
    // The lines are history, so what followed then is not said as if it were still to come.
    what.extend(first.next.iter().map(|next| format!(" When this was logged: {next}")));
    if let Some(timeout) = first.io_timeout.filter(|timeout| timeout.assumed && is_trouble(first)) {
        what += &format!(" The times assume an io_timeout of {} s.", timeout.least);
    }
    let facts = others.iter().filter(|it| WITH_FACTS.contains(&it.id) || !OF_AN_OUTAGE.contains(&it.id));
    let mut label = " Also logged: ";
    let mut said = BTreeSet::from([&first.means]);
    for fact in facts.filter(|it| said.insert(&it.means)) {
        what.extend([std::mem::replace(&mut label, " "), &fact.means]);
    }
    let finding = match first.severity {
        Severity::Routine => Finding::note(first.id, place, what),
        _ if AMBIGUOUS.contains(&first.id) => Finding::open(first.id, place, what),
        _ => Finding::wrong(first.id, place, what),
    };
    let advice = event.iter().find_map(|it| {
        let commands = it.procedures.iter().map(|it| format!(" `leaselab explain {}` has the commands.", it.name));
        Some(it.advice.clone()? + &commands.collect::<String>())
    });
    Finding { advice: advice.map(|advice| advice.trim_end_matches('.').to_owned()), ..finding }
}

/// Returns the finding about the lines that were not recognised.
fn unknown(name: &str, answer: &Answer) -> Option<Finding> {
    let first = answer.unknown.first.as_ref().map_or(String::new(), |line| format!(", the first: {}", shown(line)));
    let what = format!("unknown to this program, and not judged: {}{first}", counted(answer.unknown.lines, "line"));
    (answer.unknown.lines > 0 || answer.explanations.is_empty()).then(|| Finding::open("unknown-lines", name, what))
}
