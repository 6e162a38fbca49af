//! Summarises a run in the few lines that matter: which hosts failed, which I/O was late, which host took over, and
//! which invariant was violated.
//!
//! A [`Story`] receives the events of a run or of its replay and keeps notes. It only counts routine events: renewals
//! and successful watchdog tests. When something notable happens to a host, one note sums up the routine before it. At
//! the end, the story selects the notes with the highest weights, and the latest among equal ones. So the summary of a
//! long run with many faults is mostly about its last minutes.
//!
//! The story does not decide what is a violation; the model does. It only selects what helps to understand one.
//!
//! ```
//! use reports::story::{LINES_MAX, Story};
//! use scenarios::{Case, ProfileName, Scenario, record_with};
//!
//! let scenario = Scenario::named("power-loss").expect("it is in the catalogue");
//! let case = Case::new(&scenario, ProfileName::Hardened, 1);
//! let mut story = Story::new(&case.setup);
//! let (outcome, _) = record_with(&case, &mut story);
//! let lines = story.lines(&outcome.verdict);
//! assert!(lines.len() <= LINES_MAX);
//! ```

mod events;
mod notes;
mod words;

#[doc(hidden)]
pub use crate::released::story::*;

use crate::account::{Account, Clock, Fact, Narrator, Place};
use lease_core::api::DiskId;
use model::history::Subject;
use model::setup::{Host, Process, ResourceIx, Setup};
use model::{Event, Instant, Sink};
use scenarios::Verdict;
use sim_disk::IoId;
use std::borrow::Cow;
use std::collections::BTreeMap;
use words::Seconds;

/// The largest number of lines in a summary.
pub const LINES_MAX: usize = 27;
/// How many of these lines may be notes. The others are the cluster, the number of omitted notes, and the verdict.
const NOTES_MAX: usize = LINES_MAX - 4;
/// For each resource, the summary shows only so many of the last beginnings and ends of its use.
const USES_MAX: usize = 6;
/// From this number of notes on, the story drops those that cannot be in the summary.
const NOTES_KEPT: usize = 4096;

/// The weights of notes: how much a note helps to understand a violation.
mod weight {
    /// Grants, takeovers, the end of a host, starts and stops of machines, and the steps of the manager.
    pub(super) const CRUCIAL: u8 = 9;
    /// An injected fault, or its end.
    pub(super) const FAULT: u8 = 8;
    /// A decision of a daemon, such as giving up its leases or joining again.
    pub(super) const BEHAVIOUR: u8 = 7;
    /// An effect of a fault, such as a failed renewal or a signal.
    pub(super) const CONSEQUENCE: u8 = 6;
    /// Summed-up routine, slow I/O, and rare branches of the engine.
    pub(super) const HINT: u8 = 5;
    /// Ordinary ballots and refusals. A note with a lower weight is never shown.
    pub(super) const DETAIL: u8 = 3;
    /// A note loses this much if it is about neither the hosts nor the resource of the violation.
    pub(super) const ELSEWHERE: u8 = 5;
}

/// Receives the events of a run, and keeps *notes*: candidates for the lines of its summary, each with a *weight* for
/// its importance. The memory for notes stays limited, however long the run is.
#[derive(Clone, Debug)]
pub struct Story {
    setup: Setup,
    /// The clock of the page that shows the summary. `None`: moments are in the seconds of a trace.
    clock: Option<Clock>,
    hosts: Vec<HostSummary>,
    notes: Vec<Note>,
    /// Counts the notes that were dropped to limit the memory.
    forgotten: DroppedNotes,
    /// The I/Os in flight: which host issued them, where, and when.
    issued: BTreeMap<(DiskId, IoId), IssuedIo>,
    narrator: Narrator,
}

/// A line of the summary.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoryLine {
    /// The moment that the line is about, and the number of actions until then. `None` if it is about the whole run.
    pub at: Option<(Instant, u64)>,
    /// The text of the line.
    pub text: String,
}

/// Counts the notes that were dropped, because they could not be in the summary under any verdict.
#[derive(Clone, Debug)]
struct DroppedNotes {
    notes: usize,
    /// For each resource, how many of these notes were beginnings and ends of its use.
    uses: Vec<usize>,
    /// The moment of the latest dropped note, and the number of actions until then.
    latest: (Instant, u64),
    /// The story drops notes again when it holds this many.
    full: usize,
}

/// A candidate for a line of the summary.
#[derive(Clone, Debug, Default)]
struct Note {
    at: Instant,
    place: Place,
    /// The order in which the notes were taken.
    order: usize,
    host: Option<Host>,
    resource: Option<ResourceIx>,
    /// The importance of the note: see the module `weight`.
    weight: u8,
    /// Later notes of the same series are only counted in `repeats`. `None` if each such event gets its own note.
    series: Option<Cow<'static, str>>,
    /// How often the event happened again after `at`.
    repeats: u64,
    /// The time of the last repeat, or `at` if there is none.
    until: Instant,
    /// Whether a client begins or ends to use a resource.
    is_about_use: bool,
    text: String,
    /// Versions, sectors and codes.
    technical: Option<String>,
}

impl Note {
    fn of_fact(fact: &Fact, weight: u8) -> Note {
        let Fact { at, place, host, .. } = *fact;
        Note { at, until: at, place, host, weight, text: fact.sentences(), ..Note::default() }
    }
}

/// What the story remembers about a host.
#[derive(Clone, Default, Debug)]
struct HostSummary {
    /// When the host first booted.
    booted: Option<Instant>,
    /// When the host first joined a lockspace.
    joined: Option<Instant>,
    /// The renewals since the last note that summed them up.
    renewed: Option<Routine>,
    /// The watchdog pings since the last note that summed them up.
    pinged: Option<Routine>,
    /// When the watchdog would fire after its last routine ping.
    fires: Option<Instant>,
    /// The indexes of notes that may still be repeated: all of the host's notes with a `series` since its last note
    /// without a `series`.
    row: Vec<usize>,
    /// The processes that are acquiring a resource.
    acquiring: Vec<(Process, ResourceIx)>,
}

/// An event that happens regularly: how often it has happened, and when it last did.
#[derive(Clone, Copy, Debug)]
struct Routine {
    count: u64,
    /// The moment and the place of the last event.
    last: (Instant, Place),
}

/// An I/O in flight: which host issued it, when, and for which bytes of the disk.
#[derive(Clone, Copy, Debug)]
struct IssuedIo {
    host: Host,
    at: Instant,
    offset: u64,
    length: u64,
}

impl Sink for Story {
    fn event(&mut self, at: Instant, event: &Event) {
        self.note_event(at, event);
    }

    fn healing(&mut self, at: Instant) {
        let text = "The scenario ended. The faults and repairs of this moment are added by leaselab to test recovery.";
        let (place, text) = (self.narrator.place, text.to_owned());
        self.add_note(Note { at, place, weight: weight::CRUCIAL, text, ..Note::default() });
    }
}

impl Story {
    /// Begins a story in which all hosts are off.
    pub fn new(setup: &Setup) -> Story {
        Story {
            setup: setup.clone(),
            clock: None,
            hosts: setup.hosts.iter().map(|_| HostSummary::default()).collect(),
            notes: Vec::new(),
            forgotten: DroppedNotes {
                notes: 0,
                uses: vec![0; setup.resources.len()],
                latest: (Instant::START, 0),
                full: NOTES_KEPT,
            },
            issued: BTreeMap::new(),
            narrator: Narrator::new(setup, None),
        }
    }

    /// Begins a story for a page. Its lines state their moments in `clock`, and have no numbers.
    pub fn with_clock(setup: &Setup, clock: Clock) -> Story {
        Story { clock: Some(clock), ..Story::new(setup) }
    }

    /// Makes sure that the summary has the steps of the run's account, as far as the story has followed the run. Call
    /// this after the last event.
    #[doc(hidden)]
    pub fn include_steps(&mut self, account: &Account) {
        for step in account.finding.steps.iter().filter(|step| step.place.actions <= self.narrator.place.actions) {
            let new = Note::of_fact(step, u8::MAX);
            // A step about several hosts replaces the notes about each.
            self.notes
                .retain(|note| note.place == step.place || step.merged.iter().all(|(_, part)| *part != note.place));
            match self.notes.iter_mut().find(|note| note.place == step.place) {
                Some(old) => (old.at, old.weight, old.text, old.is_about_use) = (new.at, new.weight, new.text, false),
                None => self.notes.push(new),
            }
        }
    }

    /// Formats a moment, to the millisecond.
    fn moment(&self, at: Instant) -> String {
        self.clock.map_or_else(|| Seconds(at.0).to_string(), |clock| clock.exact_time(at))
    }

    /// Returns the summary, at most [`LINES_MAX`] lines. Numbered lines begin with their moment and its distance from
    /// the end of the summary, both in seconds.
    pub fn lines(&self, verdict: &Verdict) -> Vec<String> {
        self.timed_lines(verdict).into_iter().map(|line| line.text).collect()
    }

    /// Returns the lines of [`Story::lines`], each with its moment.
    pub fn timed_lines(&self, verdict: &Verdict) -> Vec<StoryLine> {
        // Work on a copy, because the last notes and the selection change the story.
        let mut story = self.clone();
        for index in 0..story.hosts.len() {
            story.note_routine(Host(index as u8));
        }
        story.notes.extend(self.startup_note());
        story.into_lines(verdict)
    }

    /// Selects the notes that best explain the verdict, and formats them between a line about the cluster and a line
    /// with the verdict.
    fn into_lines(mut self, verdict: &Verdict) -> Vec<StoryLine> {
        let ((end, actions), what) = match verdict {
            Verdict::Holds => (self.last_moment(), "Every invariant held.".to_owned()),
            Verdict::Violated(violation) => {
                let what = &violation.what;
                ((violation.at, self.narrator.place.actions), format!("{} is violated: {what}", violation.property))
            }
            Verdict::Asserted { at, what } if verdict.is_own_failure() || verdict.user_failure().is_some() => {
                ((*at, self.narrator.place.actions), what.clone())
            }
            Verdict::Asserted { at, what } => {
                ((*at, self.narrator.place.actions), format!("The engine asserts: {what}"))
            }
        };

        // Select the notes with the highest weights.
        self.sum_up_old_uses();
        let concern = Concern::of(&self.setup, verdict);
        for note in &mut self.notes {
            if !concern.includes(note) {
                note.weight = note.weight.saturating_sub(weight::ELSEWHERE);
            }
        }
        let mut chosen = (0..self.notes.len()).collect::<Vec<_>>();
        chosen.sort_by_key(|index| {
            let note = &self.notes[*index];
            std::cmp::Reverse((note.weight, note.until, note.order))
        });
        // Unimportant notes are omitted even if the summary has space for them.
        chosen.retain(|index| self.notes[*index].weight >= weight::DETAIL);
        chosen.truncate(NOTES_MAX);
        let left_out = self.forgotten.notes + self.notes.len() - chosen.len();
        chosen.sort_by_key(|index| (self.notes[*index].at, self.notes[*index].place, self.notes[*index].order));

        // Write the lines, in order of time.
        let mut lines = vec![StoryLine { at: None, text: self.cluster_line() }];
        // Each line has its number, its moment, its distance from the end, and its text.
        for (number, index) in chosen.iter().enumerate() {
            let note = &self.notes[*index];
            let before = end.micros_since(note.at);
            let sign = if before == 0 { "" } else { "-" };
            let before = format!("{sign}{}", Seconds(before));
            let repeats = match note.repeats {
                0 => String::new(),
                repeats => format!(" ({} times, until {})", repeats + 1, self.moment(note.until)),
            };
            let technical = note.technical.as_ref().map_or(String::new(), |words| format!(" [{words}]"));
            let text = format!("{}{technical}", note.text);
            let at = self.moment(note.at);
            let text = match self.clock {
                Some(_) => format!("{at}  {text}{repeats}"),
                None => format!("{:>2}. {at:>9} {before:>9}  {text}{repeats}", number + 1),
            };
            lines.push(StoryLine { at: Some((note.at, note.place.actions)), text });
        }
        if left_out > 0 {
            lines.push(StoryLine { at: None, text: format!("    ({left_out} minor events omitted)") });
        }
        let (at, what) = (self.moment(end), what.replace('\n', " "));
        let text = match self.clock {
            Some(clock) => format!("{at}  {}", clock.reword(&what)),
            None => format!("=>  {at:>9} {:>9}  {what}", ""),
        };
        lines.push(StoryLine { at: Some((end, actions)), text });
        lines
    }

    /// Returns the moment of the last note, and the number of actions until then.
    fn last_moment(&self) -> (Instant, u64) {
        self.notes.iter().map(|note| (note.at, note.place.actions)).fold(self.forgotten.latest, Ord::max)
    }

    /// Keeps the notes about the last [`USES_MAX`] beginnings and ends of each resource's use. Of the older notes, the
    /// latest becomes a line that counts the older uses, and the rest get the weight 0, which hides them.
    fn sum_up_old_uses(&mut self) {
        for index in 0..self.setup.resources.len() {
            let resource = ResourceIx(index as u16);
            let uses = (0..self.notes.len()).filter(|note| {
                let note = &self.notes[*note];
                note.is_about_use && note.resource == Some(resource)
            });
            let uses = uses.collect::<Vec<_>>();
            let Some((old, _)) = uses.split_at_checked(uses.len().saturating_sub(USES_MAX)) else { continue };
            let Some((last, older)) = old.split_last() else { continue };
            for note in older {
                self.notes[*note].weight = 0;
            }
            // A use has two notes: its beginning and its end.
            let count = (self.forgotten.uses[index] + old.len()).div_ceil(2);
            let times = if count == 1 { "once".to_owned() } else { format!("{count} times") };
            let text = format!("{} was held {times} up to here.", self.resource_name(resource));
            let note = &mut self.notes[*last];
            (note.host, note.weight, note.text, note.technical) = (None, weight::CONSEQUENCE, text, None);
        }
    }

    /// Describes hosts and resources in one line.
    fn cluster_line(&self) -> String {
        let hosts = self.setup.hosts.iter().map(|host| {
            let watchdog = host.config.parameters.watchdog_fire_timeout;
            let Some((first, rest)) = host.memberships.split_first() else {
                return format!("{} (watchdog {watchdog} s)", host.label);
            };
            // Name a further lockspace only if the host has another id there.
            let others = rest.iter().filter(|member| member.host_id != first.host_id);
            let others =
                others.map(|member| format!(", in {} {}", self.setup.lockspace(member.lockspace).name, member.host_id));
            let (id, io_timeout) = (first.host_id, first.io_timeout);
            let others = others.collect::<String>();
            format!("{} (host id {id}{others}, io_timeout {io_timeout} s, watchdog {watchdog} s)", host.label)
        });
        let hosts = hosts.collect::<Vec<_>>();
        // If there are many hosts, they usually have the same configuration.
        let hosts = if hosts.len() > 4 { format!("{}, ... {} hosts", hosts[0], hosts.len()) } else { hosts.join(", ") };
        let resources = (0..self.setup.resources.len()).map(|index| self.resource_name(ResourceIx(index as u16)));
        let resources = resources.collect::<Vec<_>>();
        match resources.len() {
            0 => format!("{hosts}."),
            1..=4 => format!("{hosts}; {}.", resources.join(", ")),
            many => format!("{hosts}; {} ... {many} resources.", resources[0]),
        }
    }

    /// Returns one note about the first boots and joins of all hosts. `None` if no host has booted.
    fn startup_note(&self) -> Option<Note> {
        let last_boot = self.hosts.iter().filter_map(|host| host.booted).max()?;
        let labels = |joined: bool| {
            let hosts = self.hosts.iter().zip(&self.setup.hosts);
            let hosts = hosts.filter(|(summary, _)| summary.booted.is_some() && summary.joined.is_some() == joined);
            hosts.map(|(_, host)| host.label.clone()).collect::<Vec<_>>()
        };
        let (joined, not_joined) = (labels(true), labels(false));
        let mut text = format!("All hosts that take part are up by {}.", self.moment(last_boot));
        if let Some(last) = self.hosts.iter().filter_map(|host| host.joined).max() {
            text += &format!(" {} joined, the last at {}.", joined.join(", "), self.moment(last));
        }
        if !not_joined.is_empty() {
            text += &format!(" {} never joined.", not_joined.join(", "));
        }
        let first_boot = self.hosts.iter().filter_map(|host| host.booted).min()?;
        // With the highest weight, the note is in every summary.
        Some(Note { at: first_boot, weight: u8::MAX, until: first_boot, text, ..Note::default() })
    }
}

/// The hosts and the resource of a violation.
struct Concern {
    /// Empty for all hosts.
    hosts: Vec<Host>,
    /// `None` for all resources.
    resource: Option<ResourceIx>,
}

impl Concern {
    /// Returns the hosts and the resource that a verdict is about; for a machine, the resource is its lease. A verdict
    /// without a violation is about all hosts and resources.
    fn of(setup: &Setup, verdict: &Verdict) -> Concern {
        let Verdict::Violated(violation) = verdict else { return Concern { hosts: Vec::new(), resource: None } };
        let resource = violation.subject.and_then(|subject| match subject {
            Subject::Lease(resource) => Some(resource),
            Subject::Machine(machine) => setup.vms[usize::from(machine.0)].lease,
        });
        Concern { hosts: violation.hosts.clone(), resource }
    }

    /// Whether a note is about the resource or one of the hosts of the violation. A note that names neither a resource
    /// nor a host always counts.
    fn includes(&self, note: &Note) -> bool {
        match (note.resource, note.host) {
            // Earlier users of the resource matter as well, on any host.
            (Some(_), _) if self.resource.is_some() => note.resource == self.resource,
            (_, Some(host)) if !self.hosts.is_empty() => self.hosts.contains(&host),
            _ => true,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use scenarios::{Case, ProfileName, Scenario, simulate};

    #[test]
    #[ignore = "slow"]
    fn a_story_that_forgets_tells_the_same() {
        let mut sum = 0;
        for (name, seeds) in [("swarm", 1..9), ("swarm-shared", 1..5), ("daemon-crash", 0..2), ("power-loss", 1..2)] {
            let scenario = Scenario::named(name).expect("it is in the catalogue");
            for (seed, profile) in seeds.flat_map(|seed| ProfileName::ENGINES.map(|profile| (seed, profile))) {
                let case = Case::new(&scenario, profile, seed);
                let told = [NOTES_MAX, usize::MAX].map(|full| {
                    let mut story = Story::new(&case.setup);
                    story.forgotten.full = full;
                    let outcome = simulate(&scenario, profile, seed, &mut story);
                    (story.lines(&outcome.verdict), story.forgotten.notes)
                });
                let [(few, forgotten), (all, 0)] = &told else { panic!("nothing was to be forgotten") };
                assert_eq!(few, all, "{name} ({profile}), seed {seed}");
                sum += forgotten;
            }
        }
        assert!(sum > 100, "it forgot only {sum} notes");
    }

    #[test]
    #[ignore = "slow"]
    fn a_long_run_does_not_make_the_story_grow() {
        let text = "# A storm for hours.\n[cluster]\nhosts = 3\n[faults.cut]\nevery = \"60s..300s\"\n[faults.kill-daemon]\n[run]\nduration = \"30000s\"\n";
        let scenario = Scenario::parse("day", "day.toml", text).expect("it is well-formed");
        let case = Case::new(&scenario, ProfileName::Hardened, 1);
        let mut story = Story::new(&case.setup);
        simulate(&scenario, ProfileName::Hardened, 1, &mut story);
        let Story { notes, forgotten, issued, hosts, .. } = &story;
        assert!(notes.len() <= NOTES_KEPT && forgotten.notes > NOTES_KEPT, "{} of {}", notes.len(), forgotten.notes);
        let waiting = hosts.iter().map(|host| host.acquiring.len()).max();
        assert!(issued.len() < 100 && waiting < Some(10), "{} I/Os, {waiting:?} acquires", issued.len());
    }
}
