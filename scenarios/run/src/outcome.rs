//! The results of a run, and which violation ends it. The [`Verdict`] says whether all invariants held, and the
//! [`Outcome`] adds the statistics.

use crate::losses::Loss;
use crate::user_failure::UserFailure;
use lease_core::api::Coverage;
use model::history::{Counts, Property, Symptom, Violation};
use model::{Instant, World};
use scenario_file::faults::{Fired, PerFault};
use scenario_file::profile::ProfileName;
use scenario_file::route::Route;
use std::fmt;

/// The symptoms that only the *audits* find. These are checks of the simulator, which see what no action of the world
/// shows: the commands of LVM, the orders of the manager, and which stops are harm.
pub const AUDITED: [Symptom; 7] = [
    Symptom::CommandBreaksRule,
    Symptom::ManagerActsWithoutNeed,
    Symptom::ForbiddenReset,
    Symptom::ForbiddenKill,
    Symptom::ForbiddenDowntime,
    Symptom::NeverInUse,
    Symptom::ForbiddenFailedWrite,
];

// `Verdict` can get no new field. So the message of an assertion outside the daemons begins with one of these tags.
const IN_WORLD: &str = "leaselab's own checker failed: ";
const IN_SIMULATOR: &str = "leaselab's own simulator failed: ";

/// The code whose assertion has ended a run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Culprit {
    /// The engine, or a real program.
    Daemon,
    /// leaselab's world or its checks.
    Checker,
    Simulator,
    /// See [`UserFailure`].
    User,
}

/// The result of a run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Verdict {
    /// All invariants held to the end.
    Holds,
    /// An invariant was violated.
    Violated(Violation),
    /// An assertion failed: in the engine, in a real program, or in leaselab itself. Or an invariant or a test of the user did.
    Asserted {
        /// When it failed.
        at: Instant,
        /// The message of the assertion.
        what: String,
    },
}

impl Verdict {
    /// Takes the place of a property's name if an assertion of the engine has failed, or a real program.
    #[doc(hidden)]
    pub const ASSERTION: &str = "assertion";
    /// Takes the place of a property's name if leaselab itself has failed.
    #[doc(hidden)]
    pub const CHECKER: &str = "checker";
    /// Takes the place of a property's name if an invariant or a test of the user has failed.
    const USER: &str = "user";

    /// Returns the verdict for a panic with this message between the steps of the world.
    pub(crate) fn of_panic_in_simulator(at: Instant, what: &str) -> Verdict {
        Verdict::Asserted { at, what: format!("{IN_SIMULATOR}{what}") }
    }

    /// Returns whose assertion has failed. `None`: none has.
    #[doc(hidden)]
    pub fn culprit(&self) -> Option<Culprit> {
        match self {
            Verdict::Asserted { what, .. } if what.starts_with(IN_WORLD) => Some(Culprit::Checker),
            Verdict::Asserted { what, .. } if what.starts_with(IN_SIMULATOR) => Some(Culprit::Simulator),
            Verdict::Asserted { .. } if self.user_failure().is_some() => Some(Culprit::User),
            Verdict::Asserted { .. } => Some(Culprit::Daemon),
            Verdict::Holds | Verdict::Violated(_) => None,
        }
    }

    /// Whether leaselab itself has failed. The run then says nothing about the engine.
    #[doc(hidden)]
    pub fn is_own_failure(&self) -> bool {
        matches!(self.culprit(), Some(Culprit::Checker | Culprit::Simulator))
    }

    #[doc(hidden)]
    pub fn user_failure(&self) -> Option<UserFailure<'_>> {
        if let Verdict::Asserted { what, .. } = self { UserFailure::of(what) } else { None }
    }

    pub fn holds(&self) -> bool {
        matches!(self, Verdict::Holds)
    }

    /// Returns the name of the violated invariant in result files. A failed assertion of the engine is called
    /// `assertion`, one of leaselab itself `checker`, and a failure of the user's code `user`. `None`: all invariants held.
    pub fn property(&self) -> Option<&'static str> {
        match self {
            Verdict::Holds => None,
            Verdict::Violated(violation) => Some(violation.property.id()),
            Verdict::Asserted { .. } if self.is_own_failure() => Some(Verdict::CHECKER),
            Verdict::Asserted { .. } if self.user_failure().is_some() => Some(Verdict::USER),
            Verdict::Asserted { .. } => Some(Verdict::ASSERTION),
        }
    }

    /// Returns a line that is equal for two runs that fail in the same way: the symptom of a violation, or the first
    /// line of an assertion's message.
    #[doc(hidden)]
    pub fn signature(&self) -> String {
        match self {
            Verdict::Holds => self.to_string(),
            Verdict::Violated(violation) => format!("{:?}", violation.symptom),
            Verdict::Asserted { what, .. } => what.lines().next().unwrap_or_default().to_owned(),
        }
    }
}

/// Whether two verdicts have the same words, whatever their numbers. Only in the name of an invariant do digits count.
pub fn have_same_words(one: &Verdict, other: &Verdict) -> bool {
    let without_digits = |verdict: &Verdict| verdict.to_string().replace(|char: char| char.is_ascii_digit(), "");
    match (one.user_failure(), other.user_failure()) {
        (None, None) => without_digits(one) == without_digits(other),
        (one, other) => one == other,
    }
}

/// Whether the verdict arises between the steps of the world, so that the actions of its run do not lead to it.
pub fn needs_seed(verdict: &Verdict) -> bool {
    let is_audited = matches!(verdict, Verdict::Violated(violation) if AUDITED.contains(&violation.symptom));
    is_audited || verdict.culprit() == Some(Culprit::Simulator)
}

/// Returns the verdict for a panic with this message in a step of `world`.
pub fn verdict_of_panic(world: &World, at: Instant, what: String) -> Verdict {
    let names_culprit = world.has_daemon_panicked() || UserFailure::of(&what).is_some();
    Verdict::Asserted { at, what: if names_culprit { what } else { format!("{IN_WORLD}{what}") } }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Verdict::Holds => f.write_str("holds"),
            Verdict::Violated(violation) => {
                write!(f, "violated {} at {}: {}", violation.property, violation.at, violation.what)
            }
            Verdict::Asserted { at, what } if self.user_failure().is_some() => write!(f, "{what} (at {at})"),
            Verdict::Asserted { at, what } => write!(f, "assertion at {at}: {what}"),
        }
    }
}

/// The results of one run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Outcome {
    pub scenario: String,
    pub profile: ProfileName,
    pub seed: u64,
    pub verdict: Verdict,
    /// The invariants that were violated earlier, in order. Empty unless the run was to continue after them.
    pub passed: Vec<Property>,
    /// The digest of all events.
    pub digest: u64,
    /// How many actions the world carried out.
    pub actions: u64,
    /// Simulated time, in microseconds.
    pub micros: u64,
    /// The sum of the times that each host was up, in microseconds.
    pub host_micros: u64,
    /// The resources that lost their owners, and how long each was without one.
    pub losses: Vec<Loss>,
    /// How many client processes received SIGTERM or SIGKILL from a daemon.
    pub killed: u64,
    /// How often each kind of event happened.
    pub counts: Counts,
    /// Which faults this seed had switched on.
    pub enabled: PerFault<bool>,
    /// How often each fault happened.
    pub fired: Fired,
    /// Whether each event of the script happened.
    pub happened: Vec<bool>,
    /// How often each coverage mark was reached, in the order of [`Coverage::ALL`].
    pub coverage: [u64; Coverage::ALL.len()],
    /// Whether the caller stopped the run before its end. All other fields then cover only the part that was run.
    pub stopped: bool,
    /// `Some` if this is the outcome of a whole expedition of a guided search.
    pub guidance: Option<Guidance>,
}

/// What an expedition of a guided search has done.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Guidance {
    /// How many runs it has made.
    pub runs: u64,
    /// The route that leads from the outcome's seed to its violation: see [`crate::case::Case::route`].
    pub route: Route,
    /// Whether that violation is one that the scenario expects, and that the search was not asked for.
    is_known: bool,
}

pub fn new_guidance(runs: u64, route: Route, is_known: bool) -> Guidance {
    Guidance { runs, route, is_known }
}

impl Outcome {
    /// Whether this is a violation at which a campaign may stop. A guided search goes on after one that is known.
    pub fn ends_campaign(&self) -> bool {
        !self.verdict.holds() && self.guidance.as_ref().is_none_or(|guidance| !guidance.is_known)
    }
}
