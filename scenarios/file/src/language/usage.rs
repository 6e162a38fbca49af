//! What a key is for, and where it has an effect. scenarios/tests/each_key/ compares that with the runs and searches.

/// A set of *places*, one bit for each: the simulation, and the kinds of world.
pub(crate) type Places = u16;

pub(crate) const RUNS: Places = 1;
pub(crate) const BALLOTS: Places = 1 << 1;
pub(crate) const HOST_IDS: Places = 1 << 2;
pub(crate) const LEASES: Places = 1 << 3;
pub(crate) const MACHINES: Places = 1 << 4;
pub(crate) const CONTENDER: Places = 1 << 5;
pub(crate) const CLUSTER: Places = 1 << 6;
pub(crate) const POOL: Places = 1 << 7;
pub(crate) const LVM: Places = 1 << 8;

/// The worlds in which each host has a clock, wdmd and a watchdog device.
pub(crate) const TIMED: Places = HOST_IDS | LEASES | MACHINES;
pub(crate) const WITH_TIME: Places = RUNS | TIMED | CONTENDER;
/// The other worlds have ideal leases, or none.
pub(crate) const WITH_SANLOCK: Places = WITH_TIME | BALLOTS;
pub(crate) const WITH_RESOURCE: Places = WITH_SANLOCK & !HOST_IDS;
pub(crate) const WORLDS: Places = BALLOTS | TIMED | CONTENDER | CLUSTER | POOL | LVM;
pub(crate) const ALL: Places = RUNS | WORLDS;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Role {
    /// The key is for people and reports, or is a name by which other keys refer to a thing. It is never unused.
    Describes,
    Setting,
    /// The key asks for a fault or an event, unless it has its default.
    Fault,
    /// The key states what the runs or the search must show.
    Expectation,
}

/// What a key needs in order to have an effect, apart from its place.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Need {
    /// An event whose effect can end.
    LastingEvent,
    /// For `fence-host`: power management, and another host that operates it.
    MeansToFence,
    Vms,
    /// VMs or volumes, whose I/O waits for a lost path.
    QueuedIo,
    /// As [`Need::QueuedIo`], on a storage whose I/O fails at some time.
    FailingIo,
    SoftNfs3,
    RestartingNfs4,
    /// A storage that a lease or a VM uses.
    UsedStorage,
    Processes,
    ProcessesOrVolumes,
    Index,
    /// To stand in `[[host]]`.
    SingleHost,
    /// A lockspace without an io_timeout of its own.
    FollowingLockspace,
    /// In a world: to be the one lockspace that it has.
    SearchedLockspace,
    /// In `[[resource]]`: a place that has a resource.
    SearchedArea,
    /// Time, if the value is a number.
    TimeForNumber,
    /// In a world of ballots: hosts that stop renewing.
    SilentHosts,
    /// A fault that chooses among the hosts.
    ChoiceOfHost,
    /// That `only` names no profile, or one that is judged.
    JudgedFault,
    FaultKinds,
    NoLease,
    /// For a VM with a lease: a judged profile that has leases.
    Leases,
    KillCommand,
    Recovery,
    /// That the result of this key is expected under a judged profile.
    JudgedResult,
    /// A judged profile, or a host, to which this list of behaviours applies.
    FittingProfile,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Usage {
    pub role: Role,
    pub(crate) places: Places,
    pub(crate) need: Option<Need>,
}

impl Usage {
    /// Whether the rest of a file decides if the key has an effect.
    pub fn has_condition(&self) -> bool {
        self.need.is_some()
    }

    pub(crate) const fn needs(self, need: Need) -> Usage {
        Usage { need: Some(need), ..self }
    }
}

pub(crate) const DESCRIBES: Usage = Usage { role: Role::Describes, places: ALL, need: None };

pub(crate) const fn setting(places: Places) -> Usage {
    Usage { role: Role::Setting, places, need: None }
}

pub(crate) const fn fault(places: Places) -> Usage {
    Usage { role: Role::Fault, places, need: None }
}

pub(crate) const fn expectation(places: Places) -> Usage {
    Usage { role: Role::Expectation, places, need: None }
}
