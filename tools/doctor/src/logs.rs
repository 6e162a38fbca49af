//! Turns what `explain` says about the lines of a log into findings.

mod present;
mod standing;
mod summary;

use crate::claims::{Origin, short};
use crate::findings::Finding;
use crate::status::file::File;
use explain::table::{Severity, Source as Program};
use explain::{Answer, Explainer, Explanation, OF_A_LOSS, OF_AN_OUTAGE, Troubles};
use inputs::head::{Line, bare};
use inputs::moment::Calendar;
use inputs::status::Status;
use inputs::{Source, Unreadable};
use lease_core::printable::shown;
use present::{Present, is_in_doubt};
use std::collections::{BTreeMap, BTreeSet};
use text::list::listed;
use text::number::counted;

/// After each so many bytes of a log, the caller learns that the reading goes on.
const PART: usize = 16 << 10;

/// For each kind of event, the messages that it causes. The first one that a host has logged makes the finding.
const EVENTS: [&[&str]; 3] = [
    OF_AN_OUTAGE,
    &[
        "lease-corrupt",
        "renewal-damaged",
        "lease-newer",
        "lease-damaged",
        "lease-refused",
        "host-id-refused",
        "lease-shown",
    ],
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
/// What a log that is only searched must show, apart from lost leases.
const OF_A_RESET: [&str; 2] = ["host-reset", "watchdog-client-dead"];
/// The problems to which 0.3.0 gave a more general id: today's id, the former one, and a part of the lines that had it.
const FORMER_IDS: [(&str, &str, &str); 22] = [
    ("exception-no-hosts", "exception", ""),
    ("io-no-space", "io-error", ""),
    ("lvm-global-lock-not-started", "lvm-not-started", "Global lock failed"),
    ("lvm-global-lock-not-started", "lvm-answer-code", " rv "),
    ("lvm-global-lock-not-started", "lvm-lock-code", "error -210"),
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

/// How much the findings say. Both kinds have the same problems.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Detail {
    /// Each message that adds a fact, and a note for each routine message of a healthy log.
    Full,
    /// The event, its outcome and the advice.
    Brief,
}

/// Whether most lines in this beginning of a file are those of a log.
pub(crate) fn is_log(start: &[u8]) -> bool {
    let text = inputs::text::decode(start);
    let has_head = |line: &&str| Line::read(&bare(line), &mut Calendar::default()).is_some();
    2 * text.lines().filter(has_head).count() > text.lines().count()
}

/// Whether one of the first lines of a file has the head of a logger, or that of `lvmlockctl --dump`.
pub(crate) fn begins_like_a_log(start: &str) -> bool {
    let has_epoch =
        |line: &str| line.split_once(' ').is_some_and(|(time, _)| time.len() == 10 && time.parse::<u64>().is_ok());
    start.lines().take(5).any(|line| has_epoch(line) || Line::read(&bare(line), &mut Calendar::default()).is_some())
}

/// A log that was read. It is judged last, because other files may state its io_timeout, or report the same event.
#[derive(Debug)]
pub(crate) struct Log {
    pub(crate) name: String,
    origin: Origin,
    explainer: Explainer,
    /// The finding that its end is missing.
    pub(crate) cut: Option<Finding>,
    /// Whether it lay beside other inputs in a folder, so that only lost leases, resets and their sequel count.
    pub(crate) is_only_searched: bool,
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
                let what = format!("{error}, so its later lines were not checked");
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
    let is_log = has_heads
        || messages(explainer.clone())
            .0
            .explanations
            .iter()
            .any(|message| is_trouble(message) || message.id == "lvm-steps");
    let (name, origin) = (shown(&source.name).to_string(), Origin::of(source));
    Ok(is_log.then_some(Log { name, origin, explainer, cut, is_only_searched: false }))
}

impl Log {
    pub(crate) fn only_searched(self) -> Log {
        Log { is_only_searched: true, ..self }
    }

    /// Returns the only detailed status of the log's host.
    fn status<'a>(&self, files: &'a [File]) -> Option<&'a Status> {
        let answer = self.explainer.clone().answer();
        let hosts = hosts(&answer);
        let mut own = Vec::new();
        for file in files {
            for status in file.outputs.statuses.iter().filter(|status| is_detailed(status)) {
                let is_named = hosts.contains(first_label(short(&status.host_name)));
                let is_near = file.origin.is_like(&self.origin) || is_named && file.origin.is_beside(&self.origin);
                if is_near || file.name == self.name {
                    own.push((is_named, status));
                }
            }
        }
        if own.len() > 1 {
            own.retain(|(is_named, _)| *is_named);
        }
        let [(_, status)] = own[..] else { return None };
        (hosts.len() <= 1).then_some(status)
    }

    /// Explains the log with the io_timeouts of its host, which its `status` has.
    fn answer(&self, status: Option<&Status>) -> (Answer, Vec<Explanation>) {
        let mut explainer = self.explainer.clone();
        if let Some(status) = status {
            for space in &status.lockspaces {
                if let Some(seconds @ 1..) = space.keys.get("io_timeout").and_then(|value| value.parse::<u32>().ok()) {
                    explainer.note_lockspace(&space.name, seconds);
                }
                if let Some(id) = space.keys.get("space_id").and_then(|value| value.parse().ok()) {
                    explainer.note_space_id(&space.name, id);
                }
            }
        }
        messages(explainer)
    }
}

fn is_detailed(status: &Status) -> bool {
    !status.daemon.is_empty() || status.lockspaces.iter().any(|space| space.keys.contains_key("io_timeout"))
}

/// Returns the hosts that the lines name, without their domains. Those of sanlock.log name none.
fn hosts(answer: &Answer) -> BTreeSet<&str> {
    let mut hosts = answer
        .explanations
        .iter()
        .filter_map(|message| message.host.as_deref())
        .map(first_label)
        .collect::<BTreeSet<_>>();
    // Early in a boot, a host does not have its name yet.
    if hosts.len() > 1 {
        hosts.remove("localhost");
    }
    hosts
}

fn first_label(name: &str) -> &str {
    name.split('.').next().unwrap_or_default()
}

/// Returns the answer, in which all but whole messages count as unknown, and the explanations that this has removed.
fn messages(explainer: Explainer) -> (Answer, Vec<Explanation>) {
    let mut answer = explainer.answer();
    // A question, a bare code and the beginning of a message show nothing about a host.
    let is_no_message = |message: &mut Explanation| {
        message.source == Program::Question || message.name.is_some() || message.id == "unknown-ending"
    };
    let removed = answer.explanations.extract_if(.., is_no_message).collect::<Vec<_>>();
    for explanation in &removed {
        answer.unknown.lines += explanation.count;
        answer.unknown.first.get_or_insert_with(|| explanation.line.clone());
    }
    (answer, removed)
}

/// A log, and what is known about it.
#[derive(Clone, Copy)]
struct Reading<'a> {
    log: &'a Log,
    status: Option<&'a Status>,
    answer: &'a Answer,
    troubles: &'a Troubles,
    /// Whether any log of its host has a loss or a reset.
    has_grave_past: bool,
    detail: Detail,
}

/// Returns the findings about all logs. An event that both the sanlock.log and the journal of a host report is one.
pub(crate) fn findings(logs: &[Log], files: &[File], detail: Detail) -> Vec<Finding> {
    let statuses = logs.iter().map(|log| log.status(files)).collect::<Vec<_>>();
    let (answers, removed): (Vec<_>, Vec<_>) =
        logs.iter().zip(&statuses).map(|(log, status)| log.answer(*status)).unzip();
    let troubles = troubles(logs, &answers);
    let reading = |index: usize| {
        let log = &logs[index];
        let mut of_host = logs.iter().zip(&answers).filter(|(other, _)| other.origin.is_like(&log.origin));
        let has_grave_past = of_host.any(|(_, answer)| answer.explanations.iter().any(is_grave));
        Reading {
            log,
            status: statuses[index],
            answer: &answers[index],
            troubles: &troubles[index],
            has_grave_past,
            detail,
        }
    };
    let mut events = answers.iter().map(events).collect::<Vec<_>>();
    let mut found = Vec::new();
    for own in (0..logs.len()).filter(|own| hosts(&answers[*own]).is_empty()) {
        let is_journal = |other: &usize| {
            let are_alike = logs[*other].is_only_searched == logs[own].is_only_searched;
            are_alike && hosts(&answers[*other]).len() == 1 && logs[*other].origin.is_like(&logs[own].origin)
        };
        let [journal] = (0..logs.len()).filter(is_journal).collect::<Vec<_>>()[..] else { continue };
        while let Some((here, there)) = same_event(&events[own], &events[journal]) {
            let event = [events[own].remove(here), events[journal].remove(there)].concat();
            found.extend(reading(own).judge(&format!("{} and {}", logs[own].name, logs[journal].name), event));
        }
    }
    for (index, events) in events.into_iter().enumerate() {
        let Reading { log, answer, .. } = reading(index);
        let has_several_hosts = hosts(answer).len() > 1;
        for event in events {
            let host = event[0].host.as_ref().filter(|_| has_several_hosts);
            let name = host.map_or_else(|| log.name.clone(), |host| format!("{}, host {}", log.name, shown(host)));
            found.extend(reading(index).judge(&name, event));
        }
        if !log.is_only_searched {
            found.extend(unknown(&log.name, answer).into_iter().chain(log.cut.clone()));
            let fragments = removed[index].iter().filter(|message| message.source != Program::Question);
            found
                .extend(fragments.map(|message| {
                    finding(&log.name, vec![message], Detail::Full).only_in_json(Some("unknown-lines"))
                }));
        }
    }
    found
}

/// Returns what each log leaves open, with the names that any log of the same host has.
fn troubles(logs: &[Log], answers: &[Answer]) -> Vec<Troubles> {
    let all = logs.iter().map(|log| log.explainer.clone().troubles()).collect::<Vec<_>>();
    let named = |own: usize| {
        let is_of_host = |other: &usize| {
            let are_alike = *other == own || logs[*other].origin.is_like(&logs[own].origin);
            are_alike && hosts(&answers[*other]).union(&hosts(&answers[own])).count() <= 1
        };
        all[own].named_by(&(0..logs.len()).filter(is_of_host).map(|other| &all[other]).collect::<Vec<_>>())
    };
    (0..logs.len()).map(named).collect()
}

/// Finds trouble that is among the events of two logs, and returns its index in each. The journal lacks sanlock's
/// joins, so an outage that is over in sanlock.log need not look so there.
fn same_event(own: &[Vec<&Explanation>], journal: &[Vec<&Explanation>]) -> Option<(usize, usize)> {
    let mut alike = None;
    for (here, ours) in own.iter().enumerate().filter(|(_, event)| is_trouble(event[0])) {
        for (there, theirs) in journal.iter().enumerate().filter(|(_, event)| is_trouble(event[0])) {
            if !has_each_loss(own, ours[0].sequel.is_some(), theirs) {
                continue;
            }
            if ours.iter().any(|one| theirs.iter().any(|other| is_same(one, other))) {
                return Some((here, there));
            }
            let are_outages = OF_AN_OUTAGE.contains(&ours[0].id) && OF_AN_OUTAGE.contains(&theirs[0].id);
            if are_outages && ours[0].sequel.is_some() == theirs[0].sequel.is_some() {
                alike = alike.or(Some((here, there)));
            }
        }
    }
    alike
}

fn is_same(one: &Explanation, other: &Explanation) -> bool {
    (&one.line, one.clock) == (&other.line, other.clock)
}

/// Whether sanlock.log, with the events `own`, has the losses of an `event` in the journal. A rotated one may not, and
/// then cannot say that the event is over. `is_over`: whether its event that may be the same is over.
fn has_each_loss(own: &[Vec<&Explanation>], is_over: bool, event: &[&Explanation]) -> bool {
    let own = own.concat();
    let losses = event.iter().filter(|message| OF_A_LOSS.contains(&message.id)).collect::<Vec<_>>();
    let has_line_of_sanlock = losses.iter().any(|loss| loss.source == Program::Sanlock);
    let is_like_loss = |ours: &&Explanation| OF_A_LOSS.contains(&ours.id) && ours.sequel.is_some() == is_over;
    losses.iter().all(|loss| match loss.source {
        Program::Sanlock => own.iter().any(|ours| is_same(ours, loss) && ours.count >= loss.count),
        // Other programs report a loss only in the journal, so a line of sanlock must stand for it.
        _ => has_line_of_sanlock || own.iter().any(is_like_loss),
    })
}

impl Reading<'_> {
    /// Returns the findings about an event, in the light of the host's status. `name` says where it was logged.
    fn judge(self, name: &str, mut event: Vec<&Explanation>) -> Vec<Finding> {
        event.sort_by_key(|message| rank(message));
        let is_grave = event.iter().any(|message| is_grave(message));
        let is_only_searched = self.log.is_only_searched;
        let has_ended = event.iter().any(|message| message.sequel.is_some());
        // To report only a loss that is over would hide that the next one is near.
        // Without a status, a single failed renewal is too weak a sign.
        let follows_a_loss = || {
            let can_tell = self.status.is_some() || event.iter().any(|message| message.id == "lease-warning");
            let is_open_outage = !has_ended && OF_AN_OUTAGE.contains(&event[0].id);
            self.has_grave_past && can_tell && is_open_outage && !self.troubles.lockspaces.is_empty()
        };
        if is_only_searched && !is_grave && !follows_a_loss() {
            return Vec::new();
        }
        // A lack of space is routine while lvmlockd formats leases, but the storage may really be full.
        if self.detail == Detail::Brief && !is_trouble(event[0]) && event[0].id != "io-no-space" {
            return Vec::new();
        }
        let can_end = is_trouble(event[0]) && (is_grave || has_ended || OF_AN_OUTAGE.contains(&event[0].id));
        let present = match self.status.filter(|_| can_end) {
            Some(status) => Present::of(status, &event, self.troubles, is_only_searched),
            None if is_only_searched && has_ended && !is_in_doubt(&event) && self.answer.lost.is_empty() => {
                Present::Recovered
            }
            None => Present::Unknown,
        };
        let (mut found, whole) = (parts(name, &event), finding(name, event.clone(), self.detail));
        let Finding { kind, place, .. } = whole.clone();
        found.push(match present {
            Present::Unknown => whole,
            Present::Failing if is_only_searched && !has_ended => whole.only_in_json(None),
            // The finding about the status has the advice.
            Present::Failing => Finding::note(kind, place, whole.what),
            Present::Recovered => {
                let is_reset = event.iter().any(|message| message.id == "host-reset");
                let lead = if is_reset || self.status.is_none() { ending(&event) } else { None };
                let lead = lead.unwrap_or("That is over: the host's status is later, and shows no such trouble.");
                Finding::note(kind, place, past_story(&event, lead, self.detail))
            }
            Present::NotJoined { names } => {
                let lead = ending(&event).filter(|_| !is_in_doubt(&event));
                let lead = lead.map_or(String::new(), |lead| format!("{lead} "));
                let told = story(&event, false, self.detail);
                let what = format!("{lead}{told} {}", not_joined(&names));
                let advice = "when the storage is back, let the host join again. With LVM, start the locks only if no \
                              volume of the group is active here: `leaselab explain start-locks` has the commands";
                Finding::wrong(kind, place, what).advise(advice)
            }
            Present::Unaccounted { names } => {
                let advice = "check that a new `sanlock client status -D` lists each lockspace that the host should \
                              have, and give it to `doctor` with the whole sanlock.log, which names them. If one is \
                              missing, the trouble is not over";
                Finding::open(kind, place, past_story(&event, &unaccounted(&names), self.detail)).advise(advice)
            }
        });
        found
    }
}

/// Says that a status lacks a lost lockspace. `names` are those without a renewal, as far as the log names them.
fn not_joined(names: &BTreeSet<String>) -> String {
    let lacks = if names.is_empty() { String::new() } else { format!(", and has no renewal in {}", in_a_list(names)) };
    format!("The host's status shows that it has not joined again{lacks}.")
}

/// Says what a later status lacks. `names` are the missing lockspaces, as far as the log names them.
fn unaccounted(names: &BTreeSet<String>) -> String {
    if names.is_empty() {
        return "The host's status is later, but does not show that every lockspace of this trouble is back."
            .to_owned();
    }
    format!("The host's status is later, but shows no renewal in {}.", in_a_list(names))
}

fn in_a_list(names: &BTreeSet<String>) -> String {
    let names = names.iter().map(|name| shown(name).to_string()).collect::<Vec<_>>();
    listed(&names.iter().map(String::as_str).collect::<Vec<_>>())
}

/// Returns the notes that keep the kinds of 0.3.0, which had a finding for each message of an event.
fn parts(name: &str, event: &[&Explanation]) -> Vec<Finding> {
    let whole = event.iter().min_by_key(|message| rank(message)).expect("an event has a message").id;
    let mut notes = Vec::new();
    for message in event {
        let former = FORMER_IDS.iter().filter(|(id, _, part)| *id == message.id && message.line.contains(part));
        for kind in former.map(|(_, former, _)| *former).chain([message.id]).filter(|kind| *kind != whole) {
            notes.push(Finding { kind, ..finding(name, vec![message], Detail::Full) }.only_in_json(Some(whole)));
        }
    }
    notes
}

/// Returns the position of a message among those of its kind of event. `None`: it is an event of its own.
fn rank(message: &Explanation) -> Option<usize> {
    EVENTS.iter().find_map(|ids| ids.iter().position(|id| *id == message.id))
}

fn is_grave(message: &Explanation) -> bool {
    OF_A_LOSS.contains(&message.id) || OF_A_RESET.contains(&message.id)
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
        // Trouble that is over is not that of today.
        let is_over = explanation.sequel.is_some();
        events.entry((&explanation.host, kind.ok_or(index), code, is_over)).or_default().push(explanation);
    }
    events.into_values().collect()
}

/// Says how an event has ended. `None`: the log does not show an end.
fn ending<'a>(event: &[&'a Explanation]) -> Option<&'a str> {
    let reset = event.iter().find(|message| message.id == "host-reset").map(|message| message.means.as_str());
    reset.or_else(|| Some(event.iter().filter_map(|message| message.sequel).max()?.sentence()))
}

/// Tells an event that is over, and then its `ending`.
fn past_story(event: &[&Explanation], ending: &str, detail: Detail) -> String {
    if event.iter().all(|message| message.id == "host-reset") {
        return ending.to_owned();
    }
    format!("The log reports earlier trouble. {} {ending}", story(event, false, detail))
}

/// Tells what the messages of an event mean, the most telling first. `is_open`: whether it may still go on.
/// If not, the text is brief.
fn story(event: &[&Explanation], is_open: bool, detail: Detail) -> String {
    let mut messages = event.iter().filter(|message| message.id != "host-reset");
    let Some(first) = messages.next() else { return "The log says nothing more.".to_owned() };
    let mut what = first.means.clone();
    let is_summed_up = detail == Detail::Brief && OF_AN_OUTAGE.contains(&first.id);
    if is_summed_up {
        what += &summary::circumstances(first, event);
        if summary::have_all_ended(first, event) {
            return what + " The programs that used these leases have ended, so the host is not reset for this.";
        }
    }
    if is_open {
        // The lines are history, so what followed then is not said as if it were still to come.
        if let Some(next) = &first.next {
            what += &format!(" What normally follows such a message: {next}");
        }
        if let Some(timeout) = first.io_timeout.filter(|timeout| timeout.assumed && is_trouble(first)) {
            what += &format!(" The times assume an io_timeout of {} s.", timeout.least);
        }
    }
    if is_summed_up {
        return what;
    }
    let facts_max = if is_open && detail == Detail::Full { usize::MAX } else { 1 };
    let facts = messages.filter(|message| WITH_FACTS.contains(&message.id) || !OF_AN_OUTAGE.contains(&message.id));
    let mut label = " The log also says: ";
    // sanlock and wdmd word one kind of message in several ways.
    let mut said = BTreeSet::from([first.id]);
    for fact in facts.filter(|message| said.insert(message.id)).take(facts_max) {
        what += label;
        what += &fact.means;
        label = " ";
    }
    what
}

/// Returns the finding about the messages of one event, as far as the log tells.
fn finding(name: &str, mut event: Vec<&Explanation>, detail: Detail) -> Finding {
    event.sort_by_key(|message| rank(message));
    let first = event[0];
    let place = format!("{name} ({})", counted(event.iter().map(|message| message.count).sum::<u64>(), "line"));
    let ending = ending(&event).filter(|_| is_trouble(first));
    let what = match ending {
        Some(ending) => past_story(&event, ending, detail),
        None => story(&event, true, detail),
    };
    let finding = match first.severity {
        Severity::Routine => Finding::note(first.id, place, what),
        _ if AMBIGUOUS.contains(&first.id) => Finding::open(first.id, place, what),
        _ => Finding::wrong(first.id, place, what),
    };
    if ending.is_some() && OF_AN_OUTAGE.contains(&first.id) {
        return finding.advise(
            "give `sanlock client status -D` of this host, too, to see whether it is well now. `leaselab tune` says \
             from the same log whether a longer io_timeout would have helped",
        );
    }
    let advice = event.iter().find_map(|message| {
        let mut advice = message.advice.clone()?;
        for procedure in &message.procedures {
            advice += &format!(" `leaselab explain {}` has the commands.", procedure.name);
        }
        Some(advice)
    });
    Finding { advice: advice.map(|advice| advice.trim_end_matches('.').to_owned()), ..finding }
}

/// Returns the finding about the lines that were not recognised.
fn unknown(name: &str, answer: &Answer) -> Option<Finding> {
    let first = answer.unknown.first.as_ref().map_or(String::new(), |line| format!(". The first is: {}", shown(line)));
    let what =
        format!("leaselab does not know {}, which it has not checked{first}", counted(answer.unknown.lines, "line"));
    (answer.unknown.lines > 0 || answer.explanations.is_empty()).then(|| Finding::open("unknown-lines", name, what))
}
