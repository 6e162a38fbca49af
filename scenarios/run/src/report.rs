//! All that is known of a finished run. Unlike [`Outcome`], which it contains, this type may grow.

use crate::actors::Simulation;
use crate::checked::Checked;
use crate::outcome::{Outcome, Verdict};
use crate::passed::earlier_violations;
use model::Remark;
use model::excuse::{Excuse, Excused};
use model::harm::RunHarm;
use model::history::{Property, Symptom};
use model::holders::Protected;
use scenario_file::acceptance::Acceptance;
use scenario_file::faults::{Fired, PerFault};
use scenario_file::reliance::Reliance;
use scenario_file::scenario::extras_of;

pub use crate::on_its_way::OnItsWay;

#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct RunReport {
    pub outcome: Outcome,
    /// Empty for an expedition of a guided search, whose runs are no sample.
    pub harm: RunHarm,
    /// Whether that harm is more than `never` and `max_downtime` allow. Unlike the verdict, this needs no checks.
    pub breaks_limits: bool,
    pub excused: Excused,
    /// Whether a fault of the scenario has hit a host that held a lease or ran a VM.
    pub has_hit_holder: bool,
    /// The faults of the script, by their index, that have hit no such host. A cut must also hit its storage.
    pub missed_events: Vec<u16>,
    /// The requests of the script, by their index, that the manager has refused.
    pub refused_events: Vec<u16>,
    /// The part of the outcome's `fired` that the script has caused.
    pub scripted: Fired,
    /// How often each timed random fault was due while one of its `hosts` held a lease or ran a VM.
    pub aimed: Fired,
    /// Whether the manager has used power management before the recovery phase.
    pub has_fenced: bool,
    /// The defaults of scenario files that have had an effect.
    #[doc(hidden)]
    pub relied_on: Vec<Reliance>,
    /// Whether `[limits]` has kept a fault from happening.
    pub is_limited: bool,
    /// The VMs, or the volumes, or else the leases, that no host has ever had.
    pub unused: Vec<Protected>,
    /// What was left open when the scenario ended. Empty if a violation has ended the run before.
    pub on_its_way: Vec<OnItsWay>,
    /// Whether the run has gone past violations, and has had no other.
    pub is_expected: bool,
    /// The violated invariants that the file only counts, each once.
    pub counted: Vec<Property>,
    /// Whether a lease that no program held has stayed blocked, which the file only counts or an exemption covers.
    pub has_blocked_lease: bool,
    /// The violations that it has gone past, in order of time, each with the number of actions up to it.
    pub accepted: Vec<(Symptom, u64)>,
}

impl RunReport {
    pub fn of_expedition(outcome: Outcome, excused: Excused) -> RunReport {
        RunReport {
            outcome,
            harm: RunHarm::default(),
            breaks_limits: false,
            excused,
            has_hit_holder: false,
            missed_events: Vec::new(),
            refused_events: Vec::new(),
            scripted: Fired::NONE,
            aimed: Fired::NONE,
            has_fenced: false,
            relied_on: Vec::new(),
            is_limited: false,
            unused: Vec::new(),
            on_its_way: Vec::new(),
            is_expected: false,
            counted: Vec::new(),
            has_blocked_lease: false,
            accepted: Vec::new(),
        }
    }

    /// Whether this is the report of one run that has reached its end.
    pub fn is_whole_run(&self) -> bool {
        self.outcome.guidance.is_none() && !self.outcome.stopped
    }

    /// Whether this is a violation at which a campaign may stop.
    pub fn ends_campaign(&self) -> bool {
        self.outcome.ends_campaign() && !self.is_expected
    }

    /// Returns the accepted violations that `acceptance` [refuses](Acceptance::refuses).
    pub fn refused_by(&self, acceptance: Acceptance) -> impl Iterator<Item = Symptom> {
        let all = self.accepted.iter().map(|(symptom, _)| symptom.property()).collect::<Vec<_>>();
        let numbered = self.accepted.iter().map(|(symptom, _)| *symptom).enumerate();
        numbered.filter(move |(index, symptom)| acceptance.refuses(*symptom, &all[..*index])).map(|(_, it)| it)
    }

    /// Returns the most harmful of the properties that the run has violated.
    pub fn worst_violation(&self) -> Option<Property> {
        let last = self.outcome.verdict.property().and_then(Property::from_id);
        self.outcome.passed.iter().copied().chain(last).min_by_key(|property| property.rule().rank)
    }
}

impl Simulation<'_> {
    pub(super) fn into_report(mut self) -> RunReport {
        self.run_sink.meter.close(self.now);
        let (meter, scenario) = (&self.run_sink.meter, self.case.scenario);
        let violated = self.world.history().violations().iter().map(|violation| violation.property);
        let mut counted = violated.chain(self.passed.counted.iter().copied()).collect::<Vec<_>>();
        counted.retain(|property| self.case.wanted != Some(*property) && Checked::of(self.case).only_counts(*property));
        counted.sort_by_key(|property| property.rule().rank);
        counted.dedup();
        let history = self.world.history();
        let blocks = |symptom| matches!(symptom, Symptom::LeaseLooksTaken | Symptom::LeaseStaysBlocked);
        let has_blocked_lease =
            history.violations().iter().any(|it| blocks(it.symptom) && counted.contains(&it.property))
                || [Excuse::ReleaseNotRepeated, Excuse::LeaderAfterLateWrite]
                    .iter()
                    .any(|excuse| history.excused().uses.contains_key(&(*excuse, Property::Residue.id())));
        RunReport {
            harm: meter.harm().clone(),
            breaks_limits: extras_of(scenario).forbidden.is_broken_by(meter.harm()),
            excused: self.world.history().excused().clone(),
            has_hit_holder: self.run_sink.exposure.has_hit_holder(),
            missed_events: self.run_sink.exposure.missed_events(),
            refused_events: self.run_sink.exposure.refused_events.iter().copied().collect(),
            scripted: self.scripted,
            aimed: self.run_sink.exposure.aimed,
            has_fenced: self.run_sink.exposure.has_fenced,
            relied_on: self.run_sink.exposure.relied_on.iter().copied().collect(),
            is_limited: self.run_sink.exposure.is_limited,
            unused: self.run_sink.unused(),
            on_its_way: std::mem::take(&mut self.on_its_way),
            is_expected: self.has_only_accepted(),
            counted,
            has_blocked_lease,
            accepted: self.passed.violations.iter().map(|(it, actions)| (it.symptom, *actions)).collect(),
            outcome: self.outcome(),
        }
    }

    /// Collects the results of the run. A run without a verdict is marked as stopped, and gets [`Verdict::Holds`].
    pub fn outcome(mut self) -> Outcome {
        // The sink adds the uptime of a host when it goes down. Add that of the hosts that are still up.
        for since in self.run_sink.up_since.iter().flatten() {
            self.run_sink.host_micros += self.now.micros_since(*since);
        }
        if let Some(sink) = &mut self.run_sink.observer.0 {
            sink.remark(Remark::Excused(self.world.history().excused()));
        }
        let mut enabled = PerFault::all(false);
        for (fault, on) in self.case.faults.on.iter() {
            enabled.set(fault, on.is_some());
        }
        let stopped = self.verdict.is_none();
        let has_only_accepted = self.has_only_accepted();
        let verdict = self.verdict.unwrap_or(Verdict::Holds);
        let (passed, verdict) = match self.passed.violations.first() {
            None => (earlier_violations(&verdict, &self.world, Checked::of(self.case)), verdict),
            Some((first, _)) if has_only_accepted => (Vec::new(), Verdict::Violated(first.clone())),
            Some(_) => (self.passed.properties(), verdict),
        };
        Outcome {
            scenario: self.case.scenario.name.clone(),
            profile: self.case.profile,
            seed: self.case.seed,
            passed,
            verdict,
            digest: self.run_sink.digest.value(),
            actions: self.actions,
            micros: self.now.0,
            host_micros: self.run_sink.host_micros,
            killed: self.run_sink.losses.killed,
            losses: self.run_sink.losses.finish(self.now),
            counts: *self.world.history().counts(),
            enabled,
            fired: self.fired,
            happened: self.happened,
            coverage: self.run_sink.coverage,
            stopped,
            guidance: None,
        }
    }
}
