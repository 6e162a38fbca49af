//! Sums up the [harm](model::harm) of many runs, and puts it into the words with which their answer begins.

use crate::outcome;
use crate::results::serial::{waits_map, waits_of};
use crate::results::{CampaignVerdict, CheckResult, Expectation};
use lease_core::printable::shown;
use model::harm::{Killer, RunHarm};
use model::history::Property;
use model::holders::Protected;
use scenarios::moments::is_cut;
use scenarios::{Scenario, Toll, Wait, Waits};
use serde::{Deserialize, Serialize};
use text::number::{counted, grouped};

/// The harm of the runs of one result, as JSON has it.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct HarmIn {
    scenario: String,
    profile: String,
    runs: u64,
    resets: u64,
    runs_with_lost_leases: u64,
    hosts_never_joined: u64,
    /// The runs in which two hosts wrote to a volume in shared mode, outside a migration.
    #[serde(default, skip_serializing_if = "is_zero")]
    runs_with_shared_writers: u64,
    /// Only the process that made the runs asks for it.
    #[serde(skip)]
    has_crash: bool,
    vms: HarmTo,
    volumes: HarmTo,
    leases: HarmTo,
}

#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
struct HarmTo {
    killed_by_sanlock: u64,
    killed_by_reset: u64,
    killed_while_paused: u64,
    #[serde(default, skip_serializing_if = "is_zero")]
    failed_writes: u64,
    /// One time for each run and thing that was down in it.
    #[serde(serialize_with = "waits_map", deserialize_with = "waits_of")]
    downtime: Waits,
    /// The runs in which at least one was down. `None`: none was, or a part from an older release has not counted them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    runs_with_downtime: Option<u64>,
}

impl HarmTo {
    /// `None`: they were not counted.
    fn runs_with_downtime(&self) -> Option<u64> {
        if self.downtime.count() == 0 { Some(0) } else { self.runs_with_downtime }
    }

    /// Adds the downtimes of other runs. `runs` of them had one.
    fn add_downtimes(&mut self, times: &Waits, runs: Option<u64>) {
        let sum = self.runs_with_downtime().zip(runs).map(|(known, more)| known + more);
        self.runs_with_downtime = sum.filter(|sum| *sum > 0);
        self.downtime.merge(times);
    }
}

/// What two writers of a shared volume mean, and what to do.
#[doc(hidden)]
pub const OF_SHARED_WRITERS: &str = "Shared mode allows that, so the locks do not protect such a volume. That is right \
    for a cluster file system, but it destroys the disk of a VM. For such a disk, put vm_disk = true into its \
    [[volume]]: two writers then fail the run.";

fn is_zero(count: &u64) -> bool {
    *count == 0
}

impl HarmIn {
    /// Names the result to which the runs belong.
    pub fn of(self, judged: &CheckResult) -> HarmIn {
        HarmIn { scenario: judged.scenario.clone(), profile: judged.profile.to_owned(), ..self }
    }

    /// Returns the harm of a result. It has no runs if `all` lacks it.
    pub fn find(all: &[HarmIn], judged: &CheckResult) -> HarmIn {
        let found = all.iter().find(|harm| harm.scenario == judged.scenario && harm.profile == judged.profile);
        found.cloned().unwrap_or_default()
    }

    /// Whether any run was measured. Those of a guided search are not.
    pub fn has_runs(&self) -> bool {
        self.runs > 0
    }

    /// Whether two hosts wrote to a shared volume in any run.
    #[doc(hidden)]
    pub fn has_shared_writers(&self) -> bool {
        self.runs_with_shared_writers > 0
    }

    fn kinds(&self) -> [&HarmTo; 3] {
        [&self.vms, &self.volumes, &self.leases]
    }

    fn kills(&self) -> u64 {
        self.kinds().iter().map(|it| it.killed_by_sanlock + it.killed_by_reset + it.killed_while_paused).sum()
    }

    fn failed_writes(&self) -> u64 {
        self.kinds().iter().map(|it| it.failed_writes).sum()
    }

    #[doc(hidden)]
    pub fn toll(&self) -> Toll {
        Toll {
            has_split_brain: false,
            has_reset: self.resets > 0,
            has_kill: self.kills() > 0,
            has_failed_write: self.failed_writes() > 0,
            has_crash: self.has_crash,
            downtime_micros: (self.longest_seconds() * 1e6) as u64,
            stays_down: self.stays_down(),
        }
    }

    /// Whether a downtime has lasted to the end of its run.
    fn stays_down(&self) -> bool {
        self.kinds().iter().any(|it| !it.downtime.longer.is_empty())
    }

    fn longest_seconds(&self) -> f64 {
        self.kinds().iter().filter_map(|it| it.downtime.quantile(1.0)).map(|it| it.seconds).fold(0.0, f64::max)
    }

    /// Returns the title and the cell of each figure of a table, with its limit. A cell is empty if a figure that most
    /// tables lack is zero. Only the longest downtime includes the `further` runs, such as hard cases.
    pub fn cells(&self, scenario: &Scenario, further: Toll) -> [(&'static str, String); 7] {
        let forbidden = scenario.forbidden();
        let count = |number: u64, is_limited: bool| grouped(number) + if is_limited { " (limit 0)" } else { "" };
        let rare = |number: u64, is_limited: bool| {
            if number > 0 || is_limited { count(number, is_limited) } else { String::new() }
        };
        let longest = self.longest_seconds().max(further.downtime_micros as f64 / 1e6);
        let is_unfinished = self.stays_down() || further.stays_down;
        let limit = forbidden.downtime_micros_max.map_or(String::new(), |it| format!(" (limit {} s)", it as f64 / 1e6));
        // A limit that only some hosts have does not fit beside a sum over all.
        let failed_writes = match forbidden.failed_write && !forbidden.failed_writes_allowed_on.is_empty() {
            true => format!("{} (failed_writes_allowed_on)", grouped(self.failed_writes())),
            false => rare(self.failed_writes(), forbidden.failed_write),
        };
        let kills = match forbidden.kill && !forbidden.kills_allowed_on.is_empty() {
            true => format!("{} (kills_allowed_on)", grouped(self.kills())),
            false => count(self.kills(), forbidden.kill),
        };
        [
            ("kills", kills),
            ("resets", count(self.resets, forbidden.reset)),
            ("longest downtime", format!("{}{longest:.0} s{limit}", if is_unfinished { "over " } else { "" })),
            ("failed writes", failed_writes),
            ("lost leases", rare(if self.kills() > 0 { 0 } else { self.runs_with_lost_leases }, false)),
            ("failed joins", rare(self.hosts_never_joined, false)),
            ("two writers", rare(self.runs_with_shared_writers, false)),
        ]
    }

    fn kind_mut(&mut self, thing: Protected) -> &mut HarmTo {
        match thing {
            Protected::Machine(_) => &mut self.vms,
            Protected::Volume(_) => &mut self.volumes,
            _ => &mut self.leases,
        }
    }

    /// Adds one run.
    pub fn add(&mut self, run: &RunHarm) {
        self.runs += 1;
        self.resets += run.resets.len() as u64;
        self.runs_with_lost_leases += u64::from(run.has_lost_leases);
        self.hosts_never_joined += run.never_joined.len() as u64;
        self.has_crash |= run.has_crash;
        self.runs_with_shared_writers += u64::from(!run.shared_writes.is_empty());
        for kill in &run.kills {
            let kind = self.kind_mut(kill.it);
            match kill.by {
                Killer::Sanlock => kind.killed_by_sanlock += 1,
                Killer::Watchdog => kind.killed_by_reset += 1,
                Killer::Agent => kind.killed_while_paused += 1,
            }
        }
        for writes in &run.failed_writes {
            self.kind_mut(writes.it).failed_writes += writes.count;
        }
        let mut of_run = HarmIn::default();
        for (thing, (micros, is_over)) in run.total_downtimes() {
            of_run.kind_mut(thing).downtime.add(if is_over { Wait::Over(micros) } else { Wait::Longer(micros) });
        }
        for (sum, more) in
            [(&mut self.vms, of_run.vms), (&mut self.volumes, of_run.volumes), (&mut self.leases, of_run.leases)]
        {
            sum.add_downtimes(&more.downtime, Some(u64::from(more.downtime.count() > 0)));
        }
    }

    /// Adds the runs of another part of the campaign.
    pub(crate) fn merged(mut self, other: &HarmIn) -> HarmIn {
        self.runs += other.runs;
        self.resets += other.resets;
        self.runs_with_lost_leases += other.runs_with_lost_leases;
        self.hosts_never_joined += other.hosts_never_joined;
        self.has_crash |= other.has_crash;
        self.runs_with_shared_writers += other.runs_with_shared_writers;
        for (sum, more) in
            [(&mut self.vms, &other.vms), (&mut self.volumes, &other.volumes), (&mut self.leases, &other.leases)]
        {
            sum.killed_by_sanlock += more.killed_by_sanlock;
            sum.killed_by_reset += more.killed_by_reset;
            sum.killed_while_paused += more.killed_while_paused;
            sum.failed_writes += more.failed_writes;
            sum.add_downtimes(&more.downtime, more.runs_with_downtime());
        }
        self
    }

    /// Returns a sentence without its full stop for each kind of harm but downtime, the worst first.
    pub(crate) fn losses(&self) -> Vec<String> {
        let HarmIn { vms, volumes, leases, .. } = self;
        let by_sanlock = vms.killed_by_sanlock + volumes.killed_by_sanlock + leases.killed_by_sanlock;
        // A failed write only pauses a VM, which is not worth a sentence beside a kill.
        let has_killed_vms = vms.killed_by_sanlock + vms.killed_by_reset + vms.killed_while_paused > 0;
        let rows = [
            ("Two hosts wrote to a shared volume in ", self.runs_with_shared_writers, "run", ""),
            ("The watchdog reset ", self.resets, "host", ""),
            ("Resets killed ", vms.killed_by_reset, "VM", ""),
            ("Resets ended ", volumes.killed_by_reset, "active volume", ""),
            ("Resets killed ", leases.killed_by_reset, "program", ""),
            ("sanlock killed ", vms.killed_by_sanlock, "VM", ""),
            ("sanlock took the lock from ", volumes.killed_by_sanlock, "active volume", ""),
            ("sanlock killed ", leases.killed_by_sanlock, "program", ""),
            ("vdsm killed ", vms.killed_while_paused, "paused VM", ""),
            ("", self.hosts_never_joined, "host", " never joined the cluster"),
            ("A host lost its leases in ", if by_sanlock > 0 { 0 } else { self.runs_with_lost_leases }, "run", ""),
            ("", volumes.failed_writes, "write", " to volumes failed"),
            ("", if has_killed_vms { 0 } else { vms.failed_writes }, "write", " of VMs failed"),
        ];
        let mut sentences = Vec::new();
        for (before, count, noun, after) in rows.into_iter().filter(|(_, count, ..)| *count > 0) {
            // Each run has the same hosts and VMs, so a sum over runs counts events, not different victims.
            let is_sum = self.runs > 1 && count > 1 && !matches!(noun, "run" | "write");
            let article = if noun.starts_with('a') { "an" } else { "a" };
            sentences.push(match (is_sum, before) {
                (false, _) => format!("{before}{}{after}", counted(count, noun)),
                (true, "") => format!("In {}, {article} {noun}{after}", counted(count, "case")),
                (true, _) => format!("{before}{article} {noun} {}{after}", counted(count, "time")),
            });
        }
        sentences
    }

    /// Returns a sentence without its full stop for each kind of harm, the worst first.
    pub fn sentences(&self) -> Vec<String> {
        let kinds = [("VM", &self.vms), ("volume", &self.volumes), ("lease", &self.leases)];
        let down = kinds.into_iter().flat_map(|(noun, kind)| downtime_sentences(noun, kind, self.runs));
        self.losses().into_iter().chain(down).collect()
    }

    /// Returns the headline of a result without its last full stop, and a line with the harm that it does not name.
    /// `only` is the property that was searched for, if all others were ignored.
    pub fn opening(&self, judged: &CheckResult, only: Option<Property>) -> (String, String) {
        let mut headline = outcome::headline_about(judged, only);
        // A violation ends its run, and is worse than the harm before it.
        let mut sentences = self.sentences().into_iter().filter(|_| judged.property.is_none());
        if (judged.verdict, judged.standing) == (CampaignVerdict::Holds, Expectation::Expected)
            && let Some(worst) = sentences.next()
        {
            headline = if self.has_shared_writers() {
                format!("{worst} of {}", grouped(judged.runs()))
            } else {
                format!("{} in {}. {worst}", no_worse(only), counted(judged.runs(), "run"))
            };
        }
        let rest = sentences.collect::<Vec<_>>().join(". ");
        let mut rest = if rest.is_empty() { rest } else { rest + ".\n" };
        if self.has_shared_writers() && judged.property.is_none() {
            rest = format!("{OF_SHARED_WRITERS}\n{rest}");
        }
        (headline, rest)
    }
}

/// Returns a line for each of the worst of these results that did harm, and one that counts the others.
pub fn lines<'a>(all: &[HarmIn], judged: impl IntoIterator<Item = &'a CheckResult>) -> Vec<String> {
    const NAMED: usize = 3;
    let held = judged.into_iter().collect::<Vec<_>>();
    let mut harmed = Vec::new();
    for harm in all {
        let has_held = held.iter().any(|held| held.scenario == harm.scenario && held.profile == harm.profile);
        if has_held && !harm.sentences().is_empty() {
            harmed.push(harm.clone());
        }
    }
    harmed.sort_by_key(|harm| (!harm.has_shared_writers(), harm.resets == 0, harm.losses().is_empty()));
    let mut lines = Vec::new();
    for harm in harmed.iter().take(NAMED) {
        let (runs, sentences) = (counted(harm.runs, "run"), harm.sentences().join(". "));
        lines.push(format!("{} ({}), {runs}: {sentences}.", shown(&harm.scenario), harm.profile));
    }
    if harmed.len() > NAMED {
        lines.push(format!("--json lists the harm of {}.", counted((harmed.len() - NAMED) as u64, "more verdict")));
    }
    if harmed.iter().any(HarmIn::has_shared_writers) {
        lines.push(format!("Both hosts had the volume active. {OF_SHARED_WRITERS}"));
    }
    lines
}

/// Returns the lines that say which limits on harm have held, and how to forbid the kills and resets that have passed.
pub fn limits_held(harm: &HarmIn, scenario: &Scenario) -> String {
    let forbidden = scenario.forbidden();
    let no_kill = if forbidden.kills_allowed_on.is_empty() { "no kill" } else { "no kill outside kills_allowed_on" };
    let no_failed_write = match forbidden.failed_writes_allowed_on.is_empty() {
        true => "no failed write",
        false => "no failed write outside failed_writes_allowed_on",
    };
    let kinds = [(forbidden.kill, no_kill), (forbidden.reset, "no reset"), (forbidden.failed_write, no_failed_write)];
    let mut limits =
        kinds.iter().filter(|(is_set, _)| *is_set).map(|(_, words)| (*words).to_owned()).collect::<Vec<_>>();
    limits.extend(forbidden.downtime_micros_max.map(|micros| format!("at most {} s of downtime", micros as f64 / 1e6)));
    let held = if limits.is_empty() { String::new() } else { format!("The limits held: {}.\n", limits.join(", ")) };
    held + &how_to_forbid([(harm, scenario)], false)
}

/// Returns the lines that say how to forbid the harm that has passed for lack of a limit. Empty: that was only downtime.
/// `names_files`: whether the output is about several.
pub fn how_to_forbid<'a>(all: impl IntoIterator<Item = (&'a HarmIn, &'a Scenario)>, names_files: bool) -> String {
    let hints = all.into_iter().filter_map(|(harm, scenario)| {
        let forbidden = scenario.forbidden();
        let never = [
            ("kill", !forbidden.kill && !wants_kill(scenario) && harm.kills() > 0),
            ("reset", !forbidden.reset && harm.resets > 0),
            ("failed-write", !forbidden.failed_write && harm.failed_writes() > 0 && harm.kills() + harm.resets == 0),
        ];
        let words = never.iter().filter(|(_, has_passed)| *has_passed).map(|(word, _)| *word).collect::<Vec<_>>();
        let hint = format!("To fail for such harm, add {words:?} to `never` under [expect].");
        (!words.is_empty()).then_some((scenario.name.as_str(), hint))
    });
    match names_files {
        true => crate::tested::with_files(hints),
        false => hints.take(1).map(|(_, hint)| hint + "\n").collect(),
    }
}

/// Whether a file is about a failover without a reset, which begins with a kill. It then cuts off only single hosts.
fn wants_kill(scenario: &Scenario) -> bool {
    let cuts = scenario.script.iter().filter(|event| is_cut(&event.command)).collect::<Vec<_>>();
    scenario.forbidden().reset && !cuts.is_empty() && cuts.iter().all(|cut| cut.host.is_some())
}

/// Says what has not happened in runs that did harm and broke no rule.
pub(crate) fn no_worse(only: Option<Property>) -> String {
    only.map_or("No split brain".to_owned(), |_| outcome::nothing_broken(only))
}

/// Describes the downtimes of one kind of thing in so many runs. It counts runs, because each has the same things.
fn downtime_sentences(noun: &str, kind: &HarmTo, runs: u64) -> Vec<String> {
    let times = &kind.downtime;
    let (Some(median), Some(longest)) = (times.quantile(0.5), times.quantile(1.0)) else { return Vec::new() };
    let [median, longest] =
        [median, longest].map(|time| format!("{:.*} s", usize::from(time.seconds < 1.0), time.seconds));
    let is_one_per_run = kind.runs_with_downtime == Some(times.count()) || times.count() == 1;
    let who = if is_one_per_run { format!("A {noun} was") } else { format!("One or more {noun}s were") };
    let down = match kind.runs_with_downtime {
        _ if runs == 1 && times.count() > 1 => format!("{} were down for", counted(times.count(), noun)),
        Some(some) if some < runs => format!("{who} down in {} of {} runs, for", grouped(some), grouped(runs)),
        Some(2..) => format!("{who} down in all {} runs, for", grouped(runs)),
        _ => format!("{who} down for"),
    };
    let mut sentences = if times.count() == 1 {
        vec![format!("{down} {longest}")]
    } else {
        vec![format!("{down} up to {longest}"), format!("The median downtime was {median}")]
    };
    let unfinished = times.longer.values().sum::<u64>();
    if unfinished > 0 {
        sentences.push(format!("{} lasted to the end of the run", counted(unfinished, "downtime")));
    }
    sentences
}
