//! The account of a run, in the words of operations: a headline, who did what since when, and the cause in a few
//! steps. The terminal and the pages show the same account.
//!
//! An [`Observer`] receives the events of a run, and keeps [`Fact`]s (notable events as sentences) and [`Span`]s
//! (periods in which a host had a lease, a machine or a fault). The modules `violation` and `outage` make the
//! [`Finding`] from them. [`crate::story`] summarises the same run for engineers, down to single writes.
//!
//! A *subject* is what a host can have: a lease, a virtual machine or a volume.

mod advice;
mod aftermath;
mod assumptions;
mod ballots;
mod facts;
mod headlines;
mod late_write;
mod lease_wait;
mod lengths;
mod logged;
mod lvm;
mod narrator;
mod observer;
mod odd_ios;
mod old_writes;
mod outage;
mod periods;
mod requests;
mod rules;
mod spans;
mod steps;
mod stranded;
mod suspicion;
mod tally;
mod together;
mod violation;
mod way;
mod words;

pub use advice::advice;
#[doc(hidden)]
pub use advice::{advice_for_lvm, price_of_nfs_4, tune_command};
pub use aftermath::aftermath;
pub use assumptions::BrokenAssumption;
pub use ballots::{BallotPicture, PictureCell, PictureRow};
pub use facts::Fact;
pub(crate) use facts::{Kind, Place};
pub use lease_wait::LeaseWait;
pub use logged::LogLine;
pub use lvm::{Advice, Period};
pub use model::history::Subject;
pub(crate) use narrator::Narrator;
pub use observer::Observer;
pub use odd_ios::{OddIo, Oddity};
pub use rules::{Rule, rule};
pub use spans::{Span, State};
pub use tally::{Harm, harm};
#[doc(hidden)]
pub use text::number::{counted, grouped, length};
pub use words::{Clock, Names, Phrase, engine};

use aftermath::Violated;
use model::Instant;
use model::history::Property;
use model::setup::Host;
use scenarios::{BadTrace, Case, Origin, Outcome, Run, Verdict, replay_run};
use std::fmt::Write as _;

/// One second, in the microseconds of a run.
pub const SECOND: u64 = 1_000_000;
/// How long a run continues after its violation at most. Each timer of sanlock and of the manager is shorter.
const AFTERMATH: u64 = 900 * SECOND;

/// How serious a result is.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Severity {
    /// A rule is broken.
    Bad,
    /// Machines were lost, or nothing is decided.
    Warning,
    /// All is as expected.
    Good,
}

/// The part of an account that a reader takes in first.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Finding {
    /// How serious the result is.
    pub severity: Severity,
    /// The kind of result in a few words, such as "Split brain".
    pub kind: &'static str,
    /// The answer, without a full stop.
    pub headline: String,
    /// Who, what and since when, in paragraphs.
    pub lead: Vec<String>,
    /// The faults and their effects, in order.
    pub steps: Vec<Fact>,
    /// The hosts that the finding is about. Of two owners, the earlier one comes first.
    pub hosts: Vec<Host>,
    /// The lease or machine that the finding is about.
    pub subject: Option<Subject>,
    /// From when to when two hosts had the subject.
    pub overlap: Option<(Instant, Instant)>,
}

/// The account of one run.
#[derive(Clone, Debug)]
pub struct Account {
    /// The answer and its cause.
    pub finding: Finding,
    /// The verdict of the checks.
    pub verdict: Verdict,
    /// Whether the run replays a real incident.
    pub is_incident: bool,
    /// The clock in which all times are stated.
    pub clock: Clock,
    /// What happened, in order. Of a long run, only the last part.
    pub facts: Vec<Fact>,
    /// The states of the hosts in the time that `facts` covers.
    pub spans: Vec<Span>,
    /// The odd I/Os of the daemons in that time.
    pub odd_ios: Vec<OddIo>,
    /// What has taken the run beyond the fault model before its violation.
    pub broken_assumption: Option<BrokenAssumption>,
    /// Whether VMs could not fail over, because their storage had gone with a host.
    pub has_stranded_vms: bool,
    /// The wait for a dead host's lease, if it is a part of a downtime that is too long.
    pub lease_wait: Option<LeaseWait>,
    /// The times in which a VM, a volume or a lease could not work.
    pub downtimes: Vec<model::harm::Downtime>,
    /// The hosts that have booted before the verdict.
    pub booted: Vec<Host>,
    /// The sectors of the lease after each step. `None`: no ballot has failed.
    pub ballot: Option<BallotPicture>,
    /// Until when the run is known. This may be after its violation.
    pub end: Instant,
    /// The paragraphs of the lead that the steps repeat, or that say nothing about the finding.
    details: Vec<String>,
}

impl Observer<'_> {
    /// Returns the table of the excuses that the run has used.
    #[doc(hidden)]
    pub fn table_of_excuses(&self) -> String {
        crate::excuses::table(&self.excused)
    }
}

impl Account {
    /// Whether a VM has paused before sanlock could kill it.
    #[doc(hidden)]
    pub fn has_paused_vm(&self) -> bool {
        let first =
            self.facts.iter().find(|fact| matches!(fact.kind, facts::Kind::MachinePaused | facts::Kind::MachineKilled));
        first.is_some_and(|fact| fact.kind == facts::Kind::MachinePaused)
    }

    /// Returns the account of a run whose events `observer` has received. After a violation, runs the seed again and
    /// further while `go_on` returns true, to learn how long the violation lasts.
    pub fn of_outcome(case: &Case<'_>, observer: Observer<'_>, outcome: &Outcome, go_on: &dyn Fn() -> bool) -> Account {
        Account::new(
            case,
            observer,
            &outcome.verdict,
            Violated { run: None, actions: outcome.actions, digest: outcome.digest },
            go_on,
        )
    }

    /// Replays a recorded run, and returns its account. `go_on` is used as in [`Account::of_outcome`].
    ///
    /// # Errors
    ///
    /// Fails if the lines of the run cannot be read.
    pub fn of_run(run: &dyn Run, go_on: &dyn Fn() -> bool) -> Result<Account, BadTrace> {
        let case = run.head().case();
        let mut observer = Observer::new(&case);
        let replayed = replay_run(run, &case, &mut observer)?;
        Ok(Account::of_replayed_run(run, &case, observer, &replayed, go_on))
    }

    /// Returns the account of a replay of `run` whose events `observer` has received. `go_on` is used as in
    /// [`Account::of_outcome`].
    pub fn of_replayed_run(
        run: &dyn Run,
        case: &Case<'_>,
        observer: Observer<'_>,
        replayed: &scenarios::Replayed,
        go_on: &dyn Fn() -> bool,
    ) -> Account {
        let violated = Violated { run: Some(run), actions: replayed.actions, digest: replayed.digest };
        Account::new(case, observer, &replayed.verdict, violated, go_on)
    }

    /// Does what [`Account::of_replayed_run`] does, but the account of a shrunk or edited trace ends at its violation.
    #[doc(hidden)]
    #[deprecated(since = "0.3.0", note = "use `of_replayed_run`")]
    pub fn of_replay(
        case: &Case<'_>,
        observer: Observer<'_>,
        replayed: &scenarios::Replayed,
        go_on: &dyn Fn() -> bool,
    ) -> Account {
        let violated = Violated { run: None, actions: replayed.actions, digest: replayed.digest };
        Account::new(case, observer, &replayed.verdict, violated, go_on)
    }

    /// Builds the account of a run with this verdict. If its violation is a state that lasts, runs the run again and
    /// further to find the end.
    fn new(
        case: &Case<'_>,
        observer: Observer<'_>,
        verdict: &Verdict,
        run: Violated<'_>,
        go_on: &dyn Fn() -> bool,
    ) -> Account {
        // The end of the trace, if leaselab has chosen what follows.
        let mut added_from = None;
        let origin = run.run.map_or(Origin::Recorded, |run| run.head().origin());
        let booted = observer.narrator.booted.iter().copied().collect();
        let is_detail = !crate::excuses::concern_split_brain(&observer.excused);
        let not_judged = crate::excuses::sentence(&observer.excused, case.wanted, 1).filter(|_| verdict.holds());
        let broken_assumption = match verdict {
            Verdict::Violated(violation) => observer.assumptions.behind(violation, &case.setup),
            _ => None,
        };
        let late_write = observer.assumptions.late_write_behind(verdict);
        let renewals = observer.renewals.clone();
        let mut is_shrunk = false;
        let mut record = match verdict {
            Verdict::Violated(violation) if violation::lasts(violation.property, &case.setup) => {
                let new_observer = || {
                    let mut further = Observer::new(case);
                    further.keep_all_from(violation.at);
                    further
                };
                // Only the manager or a command ends a downtime, and nothing but a seed says what these do.
                let is_downtime = matches!(violation.property, Property::Up | Property::Reactivation);
                let run = Violated { run: run.run.filter(|_| !is_downtime), ..run };
                match run.follow(case, new_observer, violation.at.after_micros(AFTERMATH), go_on) {
                    Some(followed) => {
                        added_from = followed.is_added.then_some(violation.at);
                        followed.sink.finish(followed.end)
                    }
                    None => observer.finish(violation.at),
                }
            }
            Verdict::Violated(violation) => {
                is_shrunk = case.scenario.check.is_none() && run.leaves_its_seed(case, violation.at);
                observer.finish(violation.at)
            }
            Verdict::Asserted { at, .. } => observer.finish(*at),
            // The record then ends with its last event.
            Verdict::Holds => observer.finish(Instant::START),
        };
        record.is_minimal =
            case.scenario.check.is_some() || origin == Origin::Recorded && (is_shrunk || added_from.is_some());
        let failed_ballot = match verdict {
            Verdict::Violated(violation) => ballots::Failure::of(violation, &case.setup, &record.ballots),
            _ => None,
        };
        let mut finding = match verdict {
            Verdict::Holds => outage::finding(case, &record),
            Verdict::Violated(violation) => violation::finding(case, &record, violation, failed_ballot.as_ref()),
            Verdict::Asserted { at, what } => violation::assertion(case, &record, *at, what, verdict),
        };
        if let Some(write) = late_write {
            late_write::explain(&mut finding, write, &record, Names(&case.setup));
        }
        together::merge_steps(&mut finding.steps, Names(&case.setup), &record);
        let failed_at = finding.steps.iter().find(|step| step.is_violation()).map(|step| step.at);
        if let Some(at) = failed_at
            .or(finding.steps.last().map(|step| step.at))
            .filter(|_| !verdict.holds() && case.scenario.incident.is_none())
        {
            lengths::complete(&mut finding.steps, &record, at, case.scenario.storages.len() == 1);
        }
        let is_about_downtime = verdict.holds() || verdict.property() == Some(model::history::Property::Up.id());
        let has_stranded_vms = is_about_downtime && stranded::explain(&mut finding, case, &record);
        if is_about_downtime
            && finding
                .steps
                .iter()
                .any(|step| matches!(step.kind, Kind::MachineKilled | Kind::LeasesLost | Kind::MachinePaused))
        {
            finding.lead.extend(price_of_nfs_4(case.scenario).filter(|_| record.harm.has_lost_leases));
        }
        finding.lead.extend(stranded::grace_period(case, &record).filter(|_| is_about_downtime));
        let lease_wait = renewals.wait_behind(verdict, case, &record).filter(|_| !has_stranded_vms);
        if let Some(wait) = lease_wait.as_ref().filter(|wait| !wait.steps.is_empty()) {
            // One step may stand for several hosts.
            let is_new = |new: &&Fact| finding.steps.iter().all(|step| (step.at, step.kind) != (new.at, new.kind));
            let new: Vec<_> = wait.steps.iter().filter(is_new).cloned().collect();
            finding.steps.extend(new);
            finding.steps.sort_by_key(Fact::order);
        }
        let ballot = failed_ballot.map(|failure| failure.picture(&finding.steps));
        let is_in_steps = finding.overlap.is_some()
            && case.setup.vms.is_empty()
            && case.setup.lvm.is_empty()
            && case.scenario.incident.is_none();
        let mut details = Vec::from_iter(finding.lead.first().filter(|_| is_in_steps).cloned());
        details.extend(not_judged.clone().filter(|_| is_detail));
        finding.lead.splice(..0, aftermath::origin_sentence(origin, case));
        finding.lead.extend(broken_assumption.map(BrokenAssumption::text));
        finding.lead.extend(not_judged);
        finding.lead.extend(added_from.map(|at| aftermath::added_sentences(origin, case, &record.clock.time(at))));
        let observer::RunRecord { clock, mut facts, spans, odd_ios, harm, end, .. } = record;
        // Each migration and each refused start has a second copy. It matters only as a step.
        facts.retain(|fact| !matches!(fact.kind, Kind::SecondCopy | Kind::Migrated));
        facts.retain(|fact| case.setup.lvm.is_empty() || !lvm::is_routine(fact));
        Account {
            finding,
            verdict: verdict.clone(),
            is_incident: case.scenario.incident.is_some(),
            clock,
            facts,
            spans,
            odd_ios,
            broken_assumption,
            has_stranded_vms,
            lease_wait,
            downtimes: harm.downtimes,
            booted,
            ballot,
            end,
            details,
        }
    }

    /// Returns the line about the faults up to the verdict, as the events show them. A trace does not say which fault of its
    /// scenario has made an I/O late. Empty: there are none, or the run is so long that only its last part is known.
    pub fn faults_line(&self) -> String {
        if self.is_incident || self.facts.len().max(self.odd_ios.len()) >= observer::KEPT / 2 {
            return String::new();
        }
        let end = if let Verdict::Violated(violation) = &self.verdict { violation.at } else { self.end };
        let of_ios = self.odd_ios.iter().filter(|io| io.from() <= end).map(|io| match io.oddity() {
            Oddity::Torn => "torn",
            Oddity::Late => "late I/O",
            Oddity::Failed => "failed I/O",
            Oddity::Misdirected => "misdirect",
            Oddity::Corrupted => "rot",
        });
        let of_hosts = self.facts.iter().filter(|fact| fact.is_fault() && fact.at <= end).map(|fact| match fact.kind {
            Kind::PowerLost => "power-loss",
            Kind::StorageLost => "cut",
            Kind::DaemonKilled => "kill-daemon",
            _ => "of another kind",
        });
        let mut counts = std::collections::BTreeMap::new();
        of_ios.chain(of_hosts).for_each(|kind| *counts.entry(kind).or_default() += 1);
        crate::faults::line(counts, 1).map_or(String::new(), |line| line + "\n")
    }

    /// Returns the headline, the [`Account::story`] and the flaw of a ballot as text for a terminal. Its lines are not yet
    /// wrapped.
    pub fn text(&self) -> String {
        let flaw = self.ballot.as_ref().map_or(String::new(), |ballot| format!("Why it happened. {}\n", ballot.flaw));
        format!("{}.\n{}{flaw}", self.finding.headline, self.story(true))
    }

    /// Returns the lead and the numbered steps.
    pub fn story(&self, has_details: bool) -> String {
        let Finding { lead, steps, .. } = &self.finding;
        let mut text = String::new();
        for paragraph in lead.iter().filter(|it| has_details || !self.details.contains(it)) {
            let _ = writeln!(text, "{paragraph}");
        }
        let width = steps.iter().map(|step| self.clock.time(step.at).len()).max().unwrap_or(0);
        for (index, step) in steps.iter().enumerate() {
            let gap = if index == 0 { "\n" } else { "" };
            let _ = writeln!(text, "{gap}{:>3}. {:>width$}  {}", index + 1, self.clock.time(step.at), step.sentences());
        }
        text
    }
}
