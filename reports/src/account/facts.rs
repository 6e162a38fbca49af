//! A *fact*: the sentence about one event, with what decides whether it becomes a step.

use super::lvm::{Hazard, LateWrites};
use super::together::Plural;
use model::Instant;
use model::action::HostReport;
use model::history::Subject;
use model::lvm::Outcome;
use model::setup::{Host, LockspaceIx};

/// The kind of a fact. It decides how well the fact can explain a result.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Kind {
    /// A rule was broken, or an assertion failed.
    Violation,
    PowerLost,
    /// A watchdog reset its host. In the replay of an incident, a power loss counts as a reset, too.
    Reset,
    StorageLost,
    DaemonKilled,
    /// Any other fault that was injected.
    Fault,
    /// A fault that seldom matters by itself: a further change of a broken path, or a step of the wall clock.
    MinorFault,
    /// The manager concluded that a machine does not run.
    Concluded,
    /// A write landed late, damaged, in the wrong place, or after its daemon had ended.
    LateIo,
    /// An I/O failed or was slow, or a renewal failed.
    FailedIo,
    DaemonStarted,
    /// A host gave its leases up because it could not renew them.
    LeasesLost,
    /// A host was asked to leave a lockspace, or to shut sanlock down.
    Leaves,
    /// Any other step of the manager or of the hosted engine's agent.
    Manager,
    /// A host got a lease, or began to use it exclusively.
    Granted,
    Released,
    /// A host began a ballot for this version.
    Ballot(u64),
    /// A host finished a ballot for this version.
    Won(u64),
    /// The process of a machine started while another host had one.
    SecondCopy,
    /// That process received the memory of the other.
    Migrated,
    MachineRuns,
    MachinePaused,
    /// A machine stopped after a signal from sanlock.
    MachineKilled,
    MachineEnded,
    /// A fault ended.
    Repaired,
    /// A host booted or joined for the first time, or began any join.
    Joined,
    Rejoined,
    /// sanlock sent a signal to a process.
    Signalled,
    /// An event or a request for another host.
    Message,
    /// A rarer operation, such as a conversion, a rename, a change of the index, or the election of a pool manager.
    Command,
    /// A host took the role of the pool manager, or began a task.
    Pool,
    /// A client asked for a lease.
    Asked,
    /// An acquire was refused, or a join failed.
    Refused,
    // --- Shared LVM ---
    /// A host activated a volume, changed its mode, or began to change the metadata of a group.
    Activated,
    Deactivated,
    /// lvmlockd, sanlock or wdmd was killed.
    ServicesKilled,
    /// sanlock ran lvmlockd's kill path.
    KillPath,
    /// A host stopped a group, or dropped its locks.
    Stopped,
    GroupRemoved(LockspaceIx),
    CommandFailed(Outcome),
    /// The key of the fact's host was removed.
    Fenced,
    /// A host that was fenced may write again.
    Unfenced,
    Hazard(Hazard),
    LateWrites(LateWrites),
}

impl Kind {
    /// Whether facts of this kind come in series, in which only the first fact is worth keeping.
    pub(crate) fn repeats(self) -> bool {
        use Kind::{Asked, FailedIo, Joined, LeasesLost, MachineKilled, Refused, Rejoined, Repaired, Signalled};
        matches!(
            self,
            Asked | FailedIo | Joined | LeasesLost | MachineKilled | Refused | Rejoined | Repaired | Signalled
        ) || matches!(
            self,
            Kind::CommandFailed(_) | Kind::Hazard(Hazard::Dropped | Hazard::KeyMissed | Hazard::KeyReplaced)
        )
    }
}

/// What a fact is in a chain of causes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Role {
    /// It came from outside: see [`model::Action::is_fault`].
    Fault,
    /// An I/O failed, was slow or was damaged, and no fault of its host explains that.
    OddIo,
    /// Routine, a repair, or the effect of a fault.
    Other,
}

/// The place of an event in its run. It orders the facts of one moment.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct Place {
    /// Whether the fact goes to the end of its moment, because the run reports it before its cause.
    pub(super) is_deferred: bool,
    /// The numbers of actions and of events up to this one.
    pub(crate) actions: u64,
    pub(super) events: u64,
}

impl Place {
    /// The place of a conclusion, which is no event.
    pub(crate) const LAST: Place = Place { is_deferred: true, actions: u64::MAX, events: u64::MAX };
}

/// Something that happened.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Fact {
    /// When the event happened.
    pub at: Instant,
    /// The host to which the event happened.
    pub host: Option<Host>,
    /// The lease or machine that the event concerns.
    pub subject: Option<Subject>,
    /// One sentence.
    pub text: String,
    /// A second sentence, with the reason or the meaning of the event. May be empty.
    pub detail: String,
    /// In an incident: the file and line of the log that shows the event. `None`: it is only simulated.
    pub logged: Option<String>,
    /// What the manager has learned or decided, if the fact is about the manager.
    pub report: Option<HostReport>,
    pub(crate) kind: Kind,
    pub(super) role: Role,
    pub(crate) place: Place,
    /// `None`: such an event is always told for each host.
    pub(super) plural: Option<Plural>,
    /// In a step about several hosts: each of them, with the place of its own fact. Otherwise empty.
    pub(crate) merged: Vec<(Host, Place)>,
}

impl Fact {
    /// Creates a fact without time, host or subject. `text` is a sentence without its full stop.
    pub(super) fn new(kind: Kind, text: String) -> Fact {
        Fact {
            at: Instant::START,
            host: None,
            subject: None,
            text: text + ".",
            detail: String::new(),
            logged: None,
            report: None,
            kind,
            role: if matches!(kind, Kind::Fault | Kind::ServicesKilled) { Role::Fault } else { Role::Other },
            place: Place::LAST,
            plural: None,
            merged: Vec::new(),
        }
    }

    /// Returns the key that sorts facts by time, and within one moment each cause before its effects.
    pub fn order(&self) -> impl Ord + Copy + use<> {
        (self.at, self.place)
    }

    /// Returns the fact with a second sentence: its reason or its meaning.
    pub(super) fn with_detail(self, detail: impl Into<String>) -> Fact {
        Fact { detail: detail.into(), ..self }
    }

    /// Returns the fact with the lease or machine that it concerns. `None`: it concerns neither.
    pub(super) fn with_subject(self, subject: Option<Subject>) -> Fact {
        Fact { subject, ..self }
    }

    /// Returns the fact with the words that stand before and after the names of several hosts.
    pub(super) fn with_plural(self, before: &'static str, after: &'static str) -> Fact {
        Fact { plural: Some(Plural(before, after)), ..self }
    }

    /// Labels a fault or a repair that the scenario does not contain, because it belongs to the test of the recovery.
    /// Other facts are its consequences, and stay as they are.
    pub(super) fn added_by_leaselab(self) -> Fact {
        if !matches!(self.kind, Kind::StorageLost | Kind::PowerLost | Kind::Fault | Kind::Repaired) {
            return self;
        }
        let sentence = self.text.strip_suffix('.').unwrap_or(&self.text);
        Fact { text: format!("{sentence} (added by leaselab to test recovery)."), ..self }
    }

    /// Whether this is the moment at which a rule was broken.
    pub fn is_violation(&self) -> bool {
        self.kind == Kind::Violation
    }

    /// Whether the event came from outside, and is no effect of another one.
    #[doc(hidden)]
    pub fn is_fault(&self) -> bool {
        self.role == Role::Fault
    }

    /// Returns the text and the detail as one string.
    pub fn sentences(&self) -> String {
        format!("{} {}", self.text, self.detail).trim_end().to_owned()
    }
}
