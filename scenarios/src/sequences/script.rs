//! The name of a sequence, and the text of its scenario.

use super::alphabet::{Actor, Effect, Letter, When, letters};
use model::Instant;
use scenario_file::extras::Provenance;
use scenario_file::origin::created_by;
use scenario_file::reader::BadScenario;
use scenario_file::scenario::Scenario;
use std::fmt::Write as _;

const PREFIX: &str = "sequence-";

/// The kinds of lease, each with its keys of `[[lockspace]]`.
pub(super) const KINDS: [(&str, &str); 4] = [
    ("classic", ""),
    ("caw", "leases = \"caw\"\n"),
    ("classic-no-timeout", "timeout = false\n"),
    ("caw-no-timeout", "leases = \"caw\"\ntimeout = false\n"),
];

/// The time of each I/O, in milliseconds.
pub(super) const LATENCY: u64 = 10;
/// The time of the first step, in milliseconds. Both hosts have joined, and have seen each other renew.
const START: u64 = 66_000;
/// The most steps in a name.
const STEPS_MAX: usize = 32;

#[derive(Clone, Copy, Debug)]
pub(super) struct Step {
    pub(super) letter: Letter,
    /// How long after the step before it this one begins, in milliseconds. `None`: when that one has had its time.
    pub(super) overlap: Option<u16>,
}

#[derive(Clone, Debug)]
pub(super) struct Sequence {
    /// An index into [`KINDS`].
    pub(super) kind: usize,
    pub(super) steps: Vec<Step>,
}

/// What the steps so far say about one process. It may have been killed, too.
#[derive(Clone, Copy, Default)]
pub(super) struct Past {
    /// Whether the process runs for certain.
    runs: bool,
    has_child: bool,
    /// Whether it has asked for a lease that is not persistent.
    pub(super) has_plain_lease: bool,
}

/// The events of some steps, and what later steps must know about them.
#[derive(Default)]
pub(super) struct Script {
    events: String,
    /// The time of the last step, and that of the next unless it overlaps. In milliseconds.
    last: u64,
    next: u64,
    /// By [`Actor`].
    pub(super) processes: [Past; 3],
    pub(super) are_orphans_used: bool,
    pub(super) is_renamed: bool,
    is_registered: bool,
    /// Whether a step may make a host fall silent, or leave.
    is_disturbed: bool,
}

impl Sequence {
    pub(super) fn name(&self) -> String {
        let mut name = format!("{PREFIX}{}", KINDS[self.kind].0);
        for step in &self.steps {
            if let Some(millis) = step.overlap {
                let _ = write!(name, "+{millis}ms");
            }
            name.extend(["+", &step.letter.word()]);
        }
        name
    }

    pub(super) fn named(name: &str) -> Option<Sequence> {
        let mut words = name.strip_prefix(PREFIX)?.split('+');
        let kind = words.next().and_then(|word| KINDS.iter().position(|(kind, _)| *kind == word))?;
        let (mut sequence, mut overlap) = (Sequence { kind, steps: Vec::new() }, None);
        for word in words {
            match word.strip_suffix("ms") {
                Some(millis) => overlap = Some(millis.parse().ok()?),
                None => {
                    let letter = letters().find(|letter| letter.word() == word)?;
                    sequence.steps.push(Step { letter, overlap: overlap.take() });
                }
            }
        }
        (sequence.steps.len() <= STEPS_MAX && sequence.name() == name).then_some(sequence)
    }

    pub(super) fn script(&self) -> Script {
        let mut script = Script { last: START, next: START, ..Script::default() };
        self.steps.iter().for_each(|step| script.add(*step));
        script
    }

    /// Writes the scenario, and reads it as any other file is read. Fails for steps that no search takes, such as a
    /// request under the new name before a rename.
    pub(super) fn scenario(&self) -> Result<Scenario, BadScenario> {
        let (name, mut script) = (self.name(), self.script());
        let duration = script.add_askers();
        let connection = if script.is_registered { "registered" } else { "second" };
        let text = format!(
            "# A short sequence of steps, after which both hosts ask for the lease.\n\n\
             [cluster]\nhosts = 2\nstarts = \"0s\"\n\n\
             [[lockspace]]\n{}\n\
             [workload]\nprocesses = 0\nconnection = \"{connection}\"\ninquire = \"0s\"\nrejoin = \"4s\"\n\
             term_exit = \"1s\"\nkill_exit = \"500ms\"\n\n\
             [faults]\nlatency = \"{LATENCY}ms\"\n\n\
             [run]\nduration = \"{duration}ms\"\n{}",
            KINDS[self.kind].1, script.events
        );
        Scenario::parse(&name, &name, &text).map(|scenario| created_by(Provenance::Sequence, scenario))
    }
}

impl Script {
    /// Returns when the last step has begun, and when the next one is prepared unless it overlaps.
    pub(super) fn last_step(&self) -> (Instant, Instant) {
        (Instant(self.last * 1_000), Instant((self.next - 3) * 1_000))
    }

    fn event(&mut self, millis: u64, keys: &str) {
        let _ = write!(self.events, "\n[[event]]\nat = \"{millis}ms\"\n{}\n", keys.replace("; ", "\n"));
    }

    fn line(&mut self, millis: u64, line: &str) {
        self.event(millis, &format!("do = \"{line}\""));
    }

    fn end_children(&mut self, millis: u64) {
        for actor in Actor::PROCESSES {
            if std::mem::take(&mut self.processes[actor as usize].has_child) {
                self.line(millis, &format!("A.{} exit", actor as usize));
            }
        }
    }

    fn add(&mut self, Step { letter, overlap }: Step) {
        let Letter { row, actor, has_new_name } = letter;
        let at = overlap.map_or(self.next, |millis| self.last + u64::from(millis));
        (self.last, self.next) = (at, at + row.secs * 1_000);
        self.prepare(at, letter);
        let (host, process) = (["A", "B"][usize::from(actor.host())], actor.process());
        let (name, other) = if has_new_name { ("new", "R1") } else { ("R1", "new") };
        let with_names = |text: &str| text.replace("$R", name).replace("$S", other);
        match process {
            _ if row.effect == Effect::Registers => self.is_registered = true,
            Some(process) if row.is_request => self.line(at, &format!("{host}.{process} {}", with_names(row.text))),
            Some(process) => {
                self.event(at, &format!("host = \"{host}\"; process = {process}; do = \"{}\"; {}", row.verb, row.text));
            }
            None => {
                self.event(at, &format!("host = \"{host}\"; do = \"{}\"; {}", row.verb, row.text));
                self.is_disturbed = true;
                self.processes.iter_mut().for_each(|past| past.runs = false);
            }
        }
        for (after, keys) in row.more {
            self.event(at - 1 + after, &with_names(keys));
        }
        self.is_renamed |= row.effect == Effect::Renames;
        if let Some(past) = self.processes.get_mut(actor as usize) {
            match row.effect {
                Effect::Acquires | Effect::Adopts => past.has_plain_lease = true,
                Effect::Exits => *past = Past::default(),
                Effect::LeavesChild => *past = Past { has_child: true, ..Past::default() },
                _ => {}
            }
        }
    }

    /// Adds the events that a step needs just before it.
    fn prepare(&mut self, at: u64, Letter { row, actor, .. }: Letter) {
        match row.effect {
            Effect::Adopts => self.end_children(at - 2),
            Effect::DisownsOrphans => {
                self.end_children(at - 2);
                self.are_orphans_used = false;
            }
            Effect::AcquiresPersistently => {
                self.line(at - 2, "A agent config LS used-by-orphans");
                self.are_orphans_used = true;
            }
            _ => {}
        }
        if let (When::CanAsk | When::IsUnused, Some(process)) = (row.when, actor.process())
            && !std::mem::replace(&mut self.processes[actor as usize].runs, true)
        {
            self.line(at - 1, &format!("{}.{process} spawn", ["A", "B"][usize::from(actor.host())]));
        }
    }

    /// Lets a new process ask for the lease in both modes, and under both names.
    fn ask(&mut self, at: u64, process: &str) {
        self.line(at, &format!("{process} spawn"));
        let names: &[&str] = if self.is_renamed { &["R1", "new"] } else { &["R1"] };
        let requests = ["", " shared"].iter().flat_map(|mode| names.iter().map(move |name| (name, mode)));
        for (index, (name, mode)) in (0..).zip(requests) {
            self.line(at + 1 + index * 200, &format!("{process} acquire LS {name}{mode}"));
        }
    }

    /// Adds the requests that follow the steps, and returns the duration of the run in milliseconds. B asks at once.
    /// Both hosts ask when late writes have landed. After a disturbance, B asks again when A may be dead.
    fn add_askers(&mut self) -> u64 {
        let mut at = self.next;
        self.ask(at, "B.1");
        at += 16_000;
        self.ask(at, "A.2");
        self.line(at + 1_000, "A.2 exit");
        // A host that shares the lease does not look at the disk.
        if self.processes[Actor::B0 as usize].has_plain_lease {
            self.line(at + 1_000, "B.0 exit");
        }
        self.line(at + 1_000, "B.1 exit");
        self.ask(at + 2_000, "B.1");
        if self.is_disturbed {
            at += 150_000;
            self.line(at, "B.1 exit");
            self.ask(at + 2_000, "B.1");
            // Nothing may keep the host from leaving when the run recovers.
            self.end_children(at + 3_000);
            self.line(at + 3_001, "A agent config LS unused");
            self.line(at + 3_001, "A agent config LS unused-by-orphans");
        }
        at + 4_000
    }
}
