//! The kinds of harm by which runs are counted, apart from their violations.

use model::harm::Killer;
use model::history::Property;
use reports::account::Observer;
use scenarios::cause::Allowance;
use scenarios::{Case, RunReport};

#[derive(Clone, Copy)]
pub(super) enum Measure {
    /// The rule of the case is broken, or an I/O error pauses a VM.
    IoError,
    /// The rule of the case is broken, or something is down for longer than so many microseconds.
    Downtime(u64),
    TwoOwners,
    /// A host gives its leases up because it could not renew them.
    LostLeases,
    /// A virtual machine runs on two hosts at once.
    TwoCopies,
}

impl Measure {
    /// Runs a case, and returns whether it has the harm. `None`: the run was cut short.
    pub(super) fn has_harm(self, mut case: Case<'_>, allowance: &mut Allowance<'_>) -> Option<bool> {
        case.wanted.get_or_insert(Property::Exclusion);
        let mut observer = Observer::new(&case);
        let request = allowance.request(&case);
        let RunReport { outcome, harm, .. } = match self {
            Measure::TwoOwners => return Some(!request.verdict()?.holds()),
            Measure::LostLeases | Measure::TwoCopies => request.sink(&mut observer).run(),
            Measure::IoError | Measure::Downtime(_) => request.run(),
        };
        let has_failed = !outcome.verdict.holds();
        (!outcome.stopped).then(|| match self {
            Measure::IoError => has_failed || harm.pauses > 0 || harm.kills.iter().any(|kill| kill.by == Killer::Agent),
            Measure::Downtime(most) => has_failed || harm.downtimes.iter().any(|downtime| downtime.micros() > most),
            Measure::LostLeases => observer.has_lost_leases(),
            // A run with two owners ends just before the second copy begins to run.
            Measure::TwoOwners | Measure::TwoCopies => has_failed || observer.has_two_copies(),
        })
    }
}
