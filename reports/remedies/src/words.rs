//! Words what the search for a cause has found, also if that is little. The terminal and the pages share these texts.

use super::{Confirmed, Culprit, Proof, Remedies, Remedy};
use explain::weak_points::{Behaviour, WeakPoint};
use lease_core::printable::{quoted, shown};
use reports::account::Account;
use scenarios::{Scenario, Trace, Verdict};
use tune::words::listed;

/// The title of the paragraph about the cause.
pub const WHY: &str = "Why it happened";
/// The title of the advice for an operator.
pub const WHAT_TO_DO: &str = "What to do";
/// The sentence that follows an advice without a proof.
pub const NOT_TESTED: &str = "This advice was not tested.";

impl Remedies {
    /// Says why the violation happened, as far as further runs have shown that.
    #[doc(hidden)]
    pub fn why(&self, scenario: &Scenario) -> String {
        if let Some(cause) = &self.cause {
            return cause.text.clone();
        }
        if let (Some(broken), None) = (self.broken_assumption, &self.fix) {
            use reports::account::BrokenAssumption::{FailedWriteOfVm, WriteOutlivedVm};
            if let FailedWriteOfVm | WriteOutlivedVm = broken {
                return "sanlock can kill a VM, but cannot cancel a write that NFS still holds.".to_owned();
            }
            return format!(
                "Leases depend on assumption {}, even with all of leaselab's fixes.",
                broken.id().unwrap_or_default()
            );
        }
        if let (Some(wait), None) = (&self.lease_wait, &self.fix) {
            let rest = if wait.exceeds_limit { "" } else { " leaselab could not trace the rest of the downtime." };
            return format!("{}{rest}", wait.text);
        }
        let at_fault = "The software is at fault: this run does not fail once all known bugs are fixed.";
        let mut text = match self.fix.as_ref().map(|_| self.weak_points.len()) {
            Some(0) => format!("{at_fault} No single bug was shown to be the cause."),
            Some(1) => format!(
                "{at_fault} In other runs of this scenario, one bug alone caused such a failure: {}",
                crate::cause::listed(&self.weak_points)
            ),
            Some(flaws) => format!(
                "{at_fault} In {}, {flaws} bugs each caused such a failure on their own: {}",
                if self.is_of_world { "these steps" } else { "other runs of this scenario" },
                crate::cause::listed(&self.weak_points)
            ),
            None if self.is_searched => "leaselab could not trace this to one setting or to one known bug.".to_owned(),
            None => "leaselab did not look for the cause of this run.".to_owned(),
        };
        let is_about_timeouts = self.fix.is_none() && !self.tried.is_empty();
        text.extend(
            scenarios::timeouts::unchanged_lockspaces(scenario)
                .filter(|_| is_about_timeouts)
                .map(|it| format!(" {it}")),
        );
        if scenario.beyond {
            text += " The scenario allows a failure that leases are not designed to survive.";
        }
        text
    }

    /// Says what is left to do about a violation. `None`: there is none, nothing was tried, or an operator has a
    /// remedy.
    #[doc(hidden)]
    pub fn last_resort(&self, account: &Account) -> Option<String> {
        let Verdict::Violated(violation) = &account.verdict else { return None };
        if let Some((file, own)) = &self.shared_file {
            return Some(format!(
                "Other settings help here, but may harm the other files that include {}. `leaselab gate {}` finds those \
                 that suit them all.",
                shown(&*file.to_string_lossy()),
                quoted(own)
            ));
        }
        if !self.is_searched
            || self.broken_assumption.is_some()
            || self.helpful.iter().any(|remedy| !self.is_for_developers(remedy))
        {
            return None;
        }
        if self.cause.as_ref().is_some_and(|cause| cause.culprit == Culprit::Outage) {
            return Some("Shorten such outages, or raise max_downtime under [expect].".to_owned());
        }
        if self.cause.as_ref().is_some_and(|cause| cause.culprit == Culprit::FailingPath) {
            let text = "No setting of a host hides such errors. If your storage only stops answering, write do = \"cut\". \
                        Otherwise remove \"failed-write\" from `never` under [expect].";
            return Some(text.to_owned());
        }
        if self.fix.is_some() {
            let needs = self.weak_points.first().map_or(String::new(), |it| format!("; {} needs a fix", it.program()));
            let mut text = format!("leaselab knows no setting that prevents this{needs}.");
            if let [only] = &self.weak_points[..] {
                text += &format!(" `--with {}` simulates that fix.", only.behaviour);
            }
            if self.weak_points().iter().any(is_provoked_by_late_writes) {
                text += " Late writes can trigger the bug, so repair slow or failing storage paths.";
            }
            return Some(text);
        }
        let tried = match &self.tried[..] {
            [] => "leaselab knows no setting that prevents this.".to_owned(),
            keys => format!("leaselab tried safe values of {}, and none prevented this.", listed(keys)),
        };
        let next = if self.lease_wait.is_some() {
            "Allow for that wait in max_downtime under [expect]."
        } else if scenarios::cause::is_about_availability(violation.property) {
            "`leaselab what-if` compares settings of your choice. If you can accept what happened, change the limits \
             under [expect] in the scenario file."
        } else if account.ballot.is_some() {
            "The steps show how the ballot failed; send them to the maintainers of the lease code."
        } else {
            "Guard against the failures that the steps show."
        };
        Some(format!("{tried} {next}"))
    }

    /// Returns all that an operator can do, as one paragraph. `None`: nothing is known.
    pub(crate) fn for_operator(&self, head: &Trace, account: &Account, with_last_resort: bool) -> Option<String> {
        let own = self.helpful.iter().filter(|remedy| !self.is_for_developers(remedy));
        let mut texts = own
            .map(|it| format!("{} {}", it.text, self.gate_of(it).unwrap_or_else(|| self.evidence(it))))
            .collect::<Vec<_>>();
        // Timeouts for one file alone could lead back to the failure of another.
        let general = crate::general_advice(head, account, self)
            .into_iter()
            .find(|it| !it.is_for_afterwards && !it.is_about_timeouts);
        match general.filter(|_| texts.is_empty()) {
            Some(advice) => texts.push(format!("{}. {} {NOT_TESTED}", advice.title, advice.text)),
            None => texts.extend(self.last_resort(account).filter(|_| with_last_resort)),
        }
        (!texts.is_empty()).then(|| texts.join(" "))
    }

    /// Returns the weak points that are blamed.
    #[doc(hidden)]
    pub fn weak_points(&self) -> &[WeakPoint] {
        &self.weak_points
    }

    /// Says how the gate's runs went with a remedy. `None`: it is no setting.
    pub fn gate_of(&self, remedy: &Remedy) -> Option<String> {
        let Confirmed { settings, runs, failure, command, may_be_chance } = self.confirmed_of(remedy)?;
        let runs = format!("{runs} gate run{}", if *runs == 1 { "" } else { "s" });
        let text = match (failure, settings.as_ref().filter(|_| command.is_none())) {
            (Some(failure), _) => format!("But that is not enough to pass the gate: {}.", shown(failure)),
            (None, Some(settings)) => format!("`--set {settings}` passed {runs}."),
            (None, None) => format!("This passed {runs}."),
        };
        Some(text + if *may_be_chance { " This failure is rare, so that may be chance." } else { "" })
    }

    /// Returns the command whose runs a remedy has passed.
    pub fn gate_command(&self, remedy: &Remedy) -> Option<&str> {
        self.confirmed_of(remedy)?.command.as_deref()
    }

    fn confirmed_of(&self, remedy: &Remedy) -> Option<&Confirmed> {
        self.confirmed.as_ref().filter(|_| self.helpful.first() == Some(remedy))
    }

    /// Says how one of the remedies was tested, in a sentence.
    pub fn evidence(&self, remedy: &Remedy) -> String {
        match (&remedy.proof, &self.fork) {
            (Some(Proof { without, .. }), Some(fork)) => format!(
                "leaselab branched this run at {fork} into {} runs: {} failed without this change, and none with it.",
                without.runs, without.found
            ),
            (Some(_), None) => "With this change, the simulated run no longer fails.".to_owned(),
            (None, _) => NOT_TESTED.to_owned(),
        }
    }
}

fn is_provoked_by_late_writes(point: &WeakPoint) -> bool {
    use Behaviour::{FreeUnderWrites, IndexWrites, OutstandingWrite, RegressedLeader};
    matches!(point.switch(), Some(OutstandingWrite | RegressedLeader | FreeUnderWrites | IndexWrites))
}
