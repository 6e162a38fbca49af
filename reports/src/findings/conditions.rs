//! The conditions of a finding, and what follows from them for each variation of its scenario.
//!
//! `tests/library/findings.rs` runs the variations, so a condition that is too wide or too narrow fails a test.

use super::Finding;
use explain::weak_points::{self, Release, Setup, WeakPoint};

/// A condition of a finding. Each text is a noun phrase.
///
/// A *name* is the verb or fault that brings the condition about in the scenario. Any other name is that of a
/// neighbour in `tests/data/findings/neighbours.toml`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Need {
    Sanlock5,
    Classic,
    Caw,
    Timeout,
    NoTimeout,
    /// A healthy owner is silent for as long as a newcomer waits.
    RareRenewals,
    DuplicateHostId,
    /// A setting or an event: its name and its text.
    Circumstance(&'static str, &'static str),
    /// What an operator or a client does against a guard: its name and its text.
    Override(&'static str, &'static str),
}

/// The clients of sanlock that can meet a finding.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Clients {
    All,
    Lvmlockd,
    Persistent,
    Sharing,
    SharingPersistently,
    Renaming,
    Converting,
    Adopting,
    Waiting,
    /// Those that wait, and others whose three reads of the owner's records take as long.
    WaitingOrSlow,
    /// Those that can close their connection and live on.
    Disconnecting,
    PassingNumHosts,
}

/// One change to the scenario of a finding.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Variation {
    /// Another release, or another kind of lease.
    Setup(Setup),
    /// Other timeouts, in seconds.
    Timeouts {
        io_timeout: u64,
        watchdog: u64,
    },
    /// Plain clients that wait for a silent owner.
    Waiting,
    /// Plain clients that ask again and again instead.
    NotWaiting,
    Lvmlockd,
    /// The circumstance or fault of this name is left out.
    Without(&'static str),
    /// The remedy is in place, with random outages and power losses around it.
    Remedy,
}

/// The timeouts, as io_timeout and watchdog timeout, that each finding is tried with.
const TIMEOUTS: &[(u64, u64)] = &[(5, 60), (40, 60)];
/// Those on both sides of the edge of [`Need::RareRenewals`].
const EDGES: &[(u64, u64)] = &[(29, 60), (30, 60), (14, 30), (15, 30)];

impl Need {
    fn name(self) -> Option<&'static str> {
        match self {
            Need::Circumstance(name, _) | Need::Override(name, _) => Some(name),
            Need::DuplicateHostId => Some("duplicate-host-id"),
            _ => None,
        }
    }

    fn words(self) -> String {
        let words = match self {
            Need::Sanlock5 => "sanlock 5.1.1",
            Need::Classic => "classic leases",
            Need::Caw => "compare-and-write leases",
            Need::Timeout => "leases that expire, as they do by default",
            Need::NoTimeout => "leases without a timeout",
            Need::RareRenewals => "an io_timeout of at least half the watchdog timeout, so 30 or more by default",
            Need::DuplicateHostId => "two hosts with one host id",
            Need::Circumstance(_, words) => words,
            Need::Override(_, words) => return format!("an overridden guard: {words}"),
        };
        words.to_owned()
    }

    /// Whether the condition is still met after a change to a scenario that meets it.
    fn survives(self, variation: Variation) -> bool {
        match (self, variation) {
            (Need::Sanlock5, Variation::Setup(setup)) => setup.release == Some(Release::Sanlock5),
            (Need::Classic, Variation::Setup(setup)) => setup.caw == Some(false),
            (Need::Caw, Variation::Setup(setup)) => setup.caw == Some(true),
            (Need::Timeout, Variation::Setup(setup)) => setup.timeout == Some(true),
            (Need::NoTimeout, Variation::Setup(setup)) => setup.timeout == Some(false),
            (Need::RareRenewals, Variation::Timeouts { io_timeout, watchdog }) => {
                weak_points::newcomer_needs_no_fault(io_timeout, watchdog)
            }
            (_, Variation::Without(name)) => self.name() != Some(name),
            _ => true,
        }
    }
}

impl Clients {
    pub(super) fn words(self) -> &'static str {
        match self {
            Clients::All => "all",
            Clients::Lvmlockd => "lvmlockd",
            Clients::Persistent => "those with persistent leases, such as lvmlockd",
            Clients::Sharing => "those that share a lease, such as lvmlockd",
            Clients::SharingPersistently => {
                "those with persistent shares in several processes of a host, so not lvmlockd"
            }
            Clients::Renaming => "those that use a lease under its new name, so not lvmlockd",
            Clients::Converting => "those that convert a lease, such as lvmlockd",
            Clients::Adopting => "those that adopt orphans, such as lvmlockd",
            Clients::Waiting => "those that wait for a silent owner, so not lvmlockd",
            Clients::WaitingOrSlow => {
                "those that wait for a silent owner; lvmlockd only if three reads take 60 s together, which needs an \
                 io_timeout of 20 or more"
            }
            Clients::Disconnecting => "those that outlive their connection",
            Clients::PassingNumHosts => "those that pass num_hosts, so neither lvmlockd nor vdsm",
        }
    }

    /// Returns the kinds of client that can make the requests of the scenario.
    fn variations(self) -> &'static [Variation] {
        match self {
            Clients::Lvmlockd => &[Variation::Lvmlockd],
            Clients::SharingPersistently | Clients::Renaming | Clients::Disconnecting | Clients::PassingNumHosts => {
                &[Variation::Waiting, Variation::NotWaiting]
            }
            _ => &[Variation::Waiting, Variation::NotWaiting, Variation::Lvmlockd],
        }
    }
}

impl Finding {
    /// Returns the variations that test the conditions. The scenario's other faults are not among them.
    pub fn variations(&self) -> Vec<Variation> {
        let mut all = vec![Variation::Setup(Setup::new(Some(Release::Sanlock3), None, None))];
        for (caw, timeout) in [(false, true), (true, true), (false, false), (true, false)] {
            all.push(Variation::Setup(Setup::new(Some(Release::Sanlock5), Some(caw), Some(timeout))));
        }
        let edges = if self.needs.contains(&Need::RareRenewals) { EDGES } else { &[] };
        for &(io_timeout, watchdog) in TIMEOUTS.iter().chain(edges) {
            all.push(Variation::Timeouts { io_timeout, watchdog });
        }
        all.extend(self.clients.variations());
        all.extend(self.needs.iter().filter_map(|need| need.name()).map(Variation::Without));
        if !self.prevention.is_empty() || self.weak_point().is_some_and(|point| !point.advice.is_empty()) {
            all.push(Variation::Remedy);
        }
        all.retain(|variation| !self.untested.contains(variation));
        all
    }

    /// Whether the conditions say that a variation has two owners or two writers in some run.
    pub fn is_possible_in(&self, variation: Variation) -> bool {
        match variation {
            Variation::Remedy => false,
            Variation::NotWaiting | Variation::Lvmlockd => {
                !matches!(self.clients, Clients::Waiting | Clients::WaitingOrSlow)
            }
            _ => self.needs.iter().all(|need| need.survives(variation)),
        }
    }

    /// Returns the weak point of sanlock that causes the finding. `None`: the cause lies elsewhere.
    pub fn weak_point(&self) -> Option<WeakPoint> {
        let behaviour = self.behaviour?;
        weak_points::all().find(|point| point.switch() == Some(behaviour))
    }

    pub(super) fn needs(&self) -> String {
        self.needs.iter().map(|need| need.words()).collect::<Vec<_>>().join("; ")
    }

    /// Names the variations that no scenario expresses, in a sentence with a blank before it. Empty: there are none.
    pub(super) fn untested(&self) -> String {
        let words = self.untested.iter().map(|variation| match *variation {
            Variation::Setup(_) => "every release and kind of lease".to_owned(),
            Variation::Timeouts { io_timeout, .. } => format!("an io_timeout of {io_timeout}"),
            Variation::Waiting => "a client that waits".to_owned(),
            Variation::NotWaiting => "a client that does not wait".to_owned(),
            Variation::Lvmlockd => "lvmlockd".to_owned(),
            Variation::Without(name) => format!("leaving out the {}", name.replace('-', " ")),
            Variation::Remedy => "the remedy".to_owned(),
        });
        let list = words.collect::<Vec<_>>().join("; ");
        if list.is_empty() { list } else { format!(" Not tested: {list}.") }
    }
}
