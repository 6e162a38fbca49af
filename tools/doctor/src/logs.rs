//! Turns what `explain` says about the lines of a log into findings.

use crate::findings::Finding;
use explain::table::{Severity, Source as Origin};
use explain::{Answer, Explainer, Explanation};
use inputs::head::{Line, bare};
use inputs::moment::Calendar;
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

/// Whether most lines in this beginning of a file are those of a log.
pub(crate) fn is_log(start: &[u8]) -> bool {
    let text = inputs::text::decode(start);
    let has_head = |line: &&str| Line::read(&bare(line), &mut Calendar::default()).is_some();
    2 * text.lines().filter(has_head).count() > text.lines().count()
}

/// Returns the findings about a log. `None`: the text is no log. Calls `news` with its name from time to time.
pub(crate) fn read(source: &Source, news: &mut dyn FnMut(&str)) -> Result<Option<Vec<Finding>>, Unreadable> {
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
    let mut answer = explainer.answer();
    // A question, a bare code and the beginning of a message show nothing about a host.
    let is_no_message =
        |it: &mut Explanation| it.source == Origin::Question || it.name.is_some() || it.id == "unknown-ending";
    for explanation in answer.explanations.extract_if(.., is_no_message) {
        answer.unknown.lines += explanation.count;
        answer.unknown.first.get_or_insert(explanation.line);
    }
    Ok((has_heads || answer.explanations.iter().any(|it| is_trouble(it) || it.id == "lvm-steps"))
        .then(|| findings(&shown(&source.name).to_string(), &answer).into_iter().chain(cut).collect()))
}

/// Whether a message reports a loss or a problem.
fn is_trouble(explanation: &Explanation) -> bool {
    explanation.severity != Severity::Routine
}

/// Groups the messages by host and event. The most telling message of an event comes first.
fn events<'a>(explanations: impl Iterator<Item = &'a Explanation>) -> Vec<Vec<&'a Explanation>> {
    let mut events = BTreeMap::<_, Vec<_>>::new();
    for (index, explanation) in explanations.enumerate() {
        let kind = EVENTS.iter().position(|ids| ids.contains(&explanation.id));
        // The messages of a refusal belong together only if they have the same code.
        let code =
            explanation.code.filter(|_| explanation.id.starts_with("acquire-") || explanation.id.starts_with("owner-"));
        events.entry((&explanation.host, kind.ok_or(index), code)).or_default().push(explanation);
    }
    for event in events.values_mut() {
        event.sort_by_key(|it| EVENTS.iter().find_map(|ids| ids.iter().position(|id| *id == it.id)));
    }
    events.into_values().collect()
}

/// Returns the finding about the messages of one event.
fn finding(name: &str, event: &[&Explanation]) -> Finding {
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

/// Returns a finding for each loss and problem in a log, or for each other message if there is none. Adds one about the
/// lines that were not recognised.
fn findings(name: &str, answer: &Answer) -> Vec<Finding> {
    let has_trouble = answer.explanations.iter().any(is_trouble);
    let hosts = answer.explanations.iter().filter_map(|it| it.host.as_ref()).collect::<BTreeSet<_>>();
    let of_event = |event: Vec<&Explanation>| match event[0].host.as_ref().filter(|_| hosts.len() > 1) {
        Some(host) => finding(&format!("{name}, host {}", shown(host)), &event),
        None => finding(name, &event),
    };
    let explanations = answer.explanations.iter().filter(|explanation| is_trouble(explanation) == has_trouble);
    let mut found = events(explanations).into_iter().map(of_event).collect::<Vec<_>>();
    if answer.unknown.lines > 0 || found.is_empty() {
        let first = answer.unknown.first.as_ref().map_or(String::new(), |line| format!(", the first: {}", shown(line)));
        let what = format!("unknown to this program, and not judged: {}{first}", counted(answer.unknown.lines, "line"));
        found.push(Finding::open("unknown-lines", name, what));
    }
    found
}
