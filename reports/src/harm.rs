//! Sums up the [harm](model::harm) of many runs, and puts it into the words with which their answer begins.

use crate::outcome;
use crate::results::serial::{waits_map, waits_of};
use crate::results::{CampaignVerdict, CheckResult, Expectation};
use lease_core::printable::shown;
use model::harm::{Killer, RunHarm};
use model::history::Property;
use model::holders::Protected;
use scenarios::{Wait, Waits};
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
    vms: HarmTo,
    volumes: HarmTo,
    leases: HarmTo,
}

#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
struct HarmTo {
    killed_by_sanlock: u64,
    killed_by_reset: u64,
    killed_while_paused: u64,
    /// One time for each run and thing that was down in it.
    #[serde(serialize_with = "waits_map", deserialize_with = "waits_of")]
    downtime: Waits,
}

/// What two writers of a shared volume mean, and what to do.
#[doc(hidden)]
pub const OF_SHARED_WRITERS: &str = "Shared mode allows that, so the locks do not protect such a volume. That is right \
    for a cluster file system, but it destroys the disk of a VM. For such a disk, put vm_disk = true into its [[volume]]: \
    two writers then fail the run.";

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
        let found = all.iter().find(|it| it.scenario == judged.scenario && it.profile == judged.profile);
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

    fn kind_mut(&mut self, it: Protected) -> &mut HarmTo {
        match it {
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
        self.runs_with_shared_writers += u64::from(!run.shared_writes.is_empty());
        for kill in &run.kills {
            let kind = self.kind_mut(kill.it);
            match kill.by {
                Killer::Sanlock => kind.killed_by_sanlock += 1,
                Killer::Watchdog => kind.killed_by_reset += 1,
                Killer::Agent => kind.killed_while_paused += 1,
            }
        }
        for (it, (micros, is_over)) in run.total_downtimes() {
            self.kind_mut(it).downtime.add(if is_over { Wait::Over(micros) } else { Wait::Longer(micros) });
        }
    }

    /// Adds the runs of another part of the campaign.
    pub(crate) fn merged(mut self, other: &HarmIn) -> HarmIn {
        self.runs += other.runs;
        self.resets += other.resets;
        self.runs_with_lost_leases += other.runs_with_lost_leases;
        self.hosts_never_joined += other.hosts_never_joined;
        self.runs_with_shared_writers += other.runs_with_shared_writers;
        for (sum, more) in
            [(&mut self.vms, &other.vms), (&mut self.volumes, &other.volumes), (&mut self.leases, &other.leases)]
        {
            sum.killed_by_sanlock += more.killed_by_sanlock;
            sum.killed_by_reset += more.killed_by_reset;
            sum.killed_while_paused += more.killed_while_paused;
            sum.downtime.merge(&more.downtime);
        }
        self
    }

    /// Returns a sentence without its full stop for each kind of harm but downtime, the worst first.
    pub(crate) fn losses(&self) -> Vec<String> {
        let HarmIn { vms, volumes, leases, .. } = self;
        let by_sanlock = vms.killed_by_sanlock + volumes.killed_by_sanlock + leases.killed_by_sanlock;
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
            ("", self.hosts_never_joined, "host", " never joined"),
            ("A host lost its leases in ", if by_sanlock > 0 { 0 } else { self.runs_with_lost_leases }, "run", ""),
        ];
        let rows = rows.into_iter().filter(|(_, count, ..)| *count > 0);
        rows.map(|(before, count, noun, after)| format!("{before}{}{after}", counted(count, noun))).collect()
    }

    /// Returns a sentence without its full stop for each kind of harm, the worst first.
    pub fn sentences(&self) -> Vec<String> {
        let kinds = [("VM", &self.vms), ("volume", &self.volumes), ("lease", &self.leases)];
        let down = kinds.into_iter().flat_map(|(noun, kind)| downtime_sentences(noun, &kind.downtime));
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
            headline = match self.has_shared_writers() {
                true => format!("{worst} of {}", grouped(judged.runs())),
                false => format!("{} in {}. {worst}", no_worse(only), counted(judged.runs(), "run")),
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

/// Returns a line for each of the worst results that did harm and broke no rule, and one that counts the others.
pub fn lines<'a>(all: &[HarmIn], judged: impl IntoIterator<Item = &'a CheckResult>) -> Vec<String> {
    const NAMED: usize = 3;
    let held = judged.into_iter().filter(|judged| judged.property.is_none()).collect::<Vec<_>>();
    // Files in two folders can have one name, and each has its own harm.
    let has_held = |it: &&HarmIn| held.iter().any(|held| held.scenario == it.scenario && held.profile == it.profile);
    let unbroken = all.iter().filter(has_held).cloned();
    let mut harmed = unbroken.filter(|harm| !harm.sentences().is_empty()).collect::<Vec<_>>();
    harmed.sort_by_key(|harm| (!harm.has_shared_writers(), harm.resets == 0, harm.losses().is_empty()));
    let line = |it: &HarmIn| {
        format!("{} ({}), {}: {}.", shown(&it.scenario), it.profile, counted(it.runs, "run"), it.sentences().join(". "))
    };
    let others = harmed.len().saturating_sub(NAMED) as u64;
    let more = (others > 0).then(|| format!("--json has the harm of {}.", counted(others, "more verdict")));
    let mut lines = harmed.iter().take(NAMED).map(line).chain(more).collect::<Vec<_>>();
    if harmed.iter().any(HarmIn::has_shared_writers) {
        lines.push(format!("Both hosts had the volume active. {OF_SHARED_WRITERS}"));
    }
    lines
}

/// Says what has not happened in runs that did harm and broke no rule.
pub(crate) fn no_worse(only: Option<Property>) -> String {
    only.map_or("No split brain".to_owned(), |_| outcome::nothing_broken(only))
}

fn downtime_sentences(noun: &str, times: &Waits) -> Vec<String> {
    let (Some(median), Some(longest)) = (times.quantile(0.5), times.quantile(1.0)) else { return Vec::new() };
    let [median, longest] = [median, longest].map(|it| format!("{:.*} s", usize::from(it.seconds < 1.0), it.seconds));
    let down = format!("{} {} down for", counted(times.count(), noun), if times.count() == 1 { "was" } else { "were" });
    let mut sentences = match times.count() == 1 {
        true => vec![format!("{down} {longest}")],
        false => vec![format!("{down} up to {longest}"), format!("The median downtime was {median}")],
    };
    let unfinished = times.longer.values().sum::<u64>();
    sentences.extend((unfinished > 0).then(|| format!("Still down at the scenario's end: {}", grouped(unfinished))));
    sentences
}
