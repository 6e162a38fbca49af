//! Scenarios: a description, a cluster, the faults that may happen, and the expected results. [`crate::parse`]
//! reads them from files.
//!
//! Almost every number may be a range, from which each seed draws. So one scenario covers many similar situations.
//!
//! The *script* is the list of `[[event]]` tables, and each event has a `Command`.

use crate::behaviours::Behaviours;
use crate::check::CheckPlan;
use crate::cluster::{HostPlan, IndexPlan, LockspacePlan, ResourcePlan};
use crate::commands::{AdminCommand, ClientCommand};
use crate::delays::{Multipath, PathTimers, Reconnect};
use crate::extras::Extras;
use crate::faults::{Fault, FaultWish, Mix, PerFault};
use crate::incident::{IncidentClock, LoggedOutage};
use crate::lvm::{LvmOrder, LvmPlan};
use crate::packed::{PackedMultipath, PackedRange};
use crate::pool::{HostedCommand, HostedPlan, PoolCommand, PoolPlan};
use crate::profile::ProfileName;
use crate::random::{Range, Signed};
use crate::reader::BadScenario;
use crate::records::RecordPlan;
use crate::site::{Product, Site, Transport};
use crate::vms::{ManagerPlan, StorageKind, StoragePlan, VmCommand, VmPlan};
use lease_core::api::{EventTerms, IndexOperation, Request};
use lease_core::format::{Geometry, HostEvent, LeaseFormat};
use model::action::Part;
use model::history::Property;
use model::limits::Budget;
use sim_disk::PathState;
use std::fmt;

/// The result that a scenario expects under a profile.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Expected {
    /// No seed violates a property.
    Holds,
    /// These properties are violated. The list is never empty.
    Violated(Vec<Witness>),
    /// For a search with a bound: there is no violation within the bound. States beyond it do not matter.
    HoldsWithinBound,
}

/// A property that a scenario expects to be violated, and a seed that violates it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Witness {
    pub property: Property,
    /// `None` if the file names no seed. A search of a state space needs none. For a simulation, the program looks for
    /// one.
    pub seed: Option<u64>,
}

impl Expected {
    /// Returns the expected violations. Empty if none is expected.
    pub fn witnesses(&self) -> &[Witness] {
        match self {
            Expected::Violated(witnesses) => witnesses,
            Expected::Holds | Expected::HoldsWithinBound => &[],
        }
    }

    /// Returns whether a violation of this property is expected. `property` is its short name.
    pub fn names(&self, property: &str) -> bool {
        self.witnesses().iter().any(|witness| witness.property.id() == property)
    }
}

impl fmt::Display for Expected {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Expected::Holds => f.write_str("holds"),
            Expected::Violated(witnesses) => {
                let named = witnesses.iter().map(|witness| witness.property.id()).collect::<Vec<_>>();
                write!(f, "violated {}", named.join(", "))
            }
            Expected::HoldsWithinBound => f.write_str("holds within the bound"),
        }
    }
}

/// A scenario. [`Scenario::text`] contains all of it: parsing the text again returns the same value.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Scenario {
    /// The name of the file without its extension.
    pub name: String,
    /// The path of the file, for errors.
    pub file: String,
    /// The whole text of the file. Traces contain it.
    pub text: String,
    /// The comment at the beginning of the file, without its number signs. Empty if there is none.
    pub story: String,
    /// Whether the scenario leaves the fault model.
    pub beyond: bool,
    /// The sector and area size of all areas that state none of their own. The sector size is also that of the disks.
    pub geometry: Geometry,
    pub hosts: Vec<HostPlan>,
    pub lockspaces: Vec<LockspacePlan>,
    pub resources: Vec<ResourcePlan>,
    pub indices: Vec<IndexPlan>,
    /// The records that are on the disks before the run, in place of fresh ones.
    pub records: Vec<RecordPlan>,
    /// The storage domains, each with one disk. Never empty.
    pub storages: Vec<StoragePlan>,
    pub manager: ManagerPlan,
    pub vms: Vec<VmPlan>,
    pub pool: Option<PoolPlan>,
    pub hosted: Option<HostedPlan>,
    pub lvm: LvmPlan,
    pub workload: Workload,
    /// How long an I/O without a fault takes, in microseconds.
    pub latency: Range,
    /// How each seed selects its faults from `faults`.
    pub mix: Mix,
    /// The faults that may happen at random.
    pub faults: PerFault<Option<FaultWish>>,
    pub script: Vec<ScriptedEvent>,
    /// The limits that the file states. Each is the most faults of one kind that a run may have. Apart from these, only
    /// the limits of the fault model apply.
    pub limits: Vec<(Budget, u32)>,
    pub run: RunPlan,
    /// The profile that the scenario is about, if its file names one. Exit status and results then follow it.
    pub profile: Option<ProfileName>,
    /// The clock of the logs, if the scenario replays a real incident.
    pub incident: Option<IncidentClock>,
    /// The outages in the logs of that incident that decide which io_timeout is recommended.
    pub logged_outages: Vec<LoggedOutage>,
    /// The state space to search completely, if the scenario defines one.
    pub check: Option<CheckPlan>,
    /// Behaviours that differ from the profile.
    pub behaviours: Behaviours,
    /// Real programs for the hosts that have the profile of a release of sanlock. They are not a part of the text.
    pub external: Option<model::external::External>,
    pub expect_sanlock: Expected,
    /// `None`: as under `sanlock_3_8_5`.
    pub expect_sanlock_5_1: Option<Expected>,
    pub expect_hardened: Expected,
    pub expect_without_leases: Expected,
    /// The known bugs that the scenario is about: see [`crate::known::KNOWN_BUGS`].
    pub bugs: Vec<String>,
    /// Seeds that once showed a bug, or that reach a rare branch. Each gate runs them wherever the scenario must hold.
    pub pinned: Vec<u64>,
    /// Lines that are valid, but may not mean what their author thinks.
    pub remarks: Vec<BadScenario>,
}

/// How a client process chooses the next resource.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Style {
    /// Any resource, chosen at random each time.
    Contend,
    /// Its own resource in half of all cases, otherwise any. So the resources of a lost host find new owners.
    Failover,
    /// Always its own resource. Two processes have different ones if there are enough.
    Own,
}

/// What clients and agents do. Durations are in microseconds. If a field `.._one_in` is n, its comment applies to one
/// case in n. 0 means never.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Workload {
    /// The number of client processes on each host.
    pub processes: Range,
    pub style: Style,
    /// How long a client holds a resource.
    pub hold: Range,
    /// A client releases a resource at the same instant in which it has acquired it.
    pub zero_hold_one_in: u64,
    /// An acquire is for shared access.
    pub shared_one_in: u64,
    /// A client converts its hold to the other mode before it releases the resource.
    pub convert_one_in: u64,
    /// An acquire requests the lock value block (LVB).
    pub value_one_in: u64,
    /// An acquire is for a hold that outlives the process.
    pub persistent_one_in: u64,
    /// An acquire fails instead of waiting for an owner that may be dead.
    pub nowait_one_in: u64,
    /// An acquire is only for the version that the client knows.
    pub version_one_in: u64,
    /// A client sends a request to the owner after its acquire was refused because of this owner.
    pub request_one_in: u64,
    /// An agent sends an event to another host, together with an inquiry. 0: no client registers for events, either.
    pub event_one_in: u64,
    /// A process names a program that the daemon runs instead of sending SIGTERM.
    pub killpath_one_in: u64,
    /// A process asks the daemon never to send SIGTERM, SIGKILL or both.
    pub restrict_one_in: u64,
    /// The pause between a release and the next acquire.
    pub idle: Range,
    /// The pause after a refusal.
    pub retry: Range,
    /// The pause between the end of a process and the start of its successor.
    pub respawn: Range,
    /// How long after SIGTERM a process ends.
    pub term_exit: Range,
    /// How long after SIGKILL a process ends.
    pub kill_exit: Range,
    /// How long a process survives the end of its daemon.
    pub orphan_exit: Range,
    /// The pause until an agent joins, after the daemon has started or the agent has left the lockspace.
    pub rejoin: Range,
    /// The pause until a host boots, after its watchdog has reset it.
    pub reboot: Range,
    /// The pause between two inquiries of an agent. If both ends are zero, there are none.
    pub inquire: Range,
    /// The pause between two operations of an agent on the first resource index. If both ends are zero, there are none.
    pub index: Range,
}

/// The length of a run, and whether the cluster must recover at its end.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RunPlan {
    /// The length of the safety phase, in microseconds. Faults only happen in this phase.
    pub duration: Range,
    /// Whether the liveness phase follows: all faults are healed, and each lease must be granted again.
    pub heal: bool,
    /// How soon after the healing each lease must be granted, in microseconds. `None`: computed from the timeouts.
    pub bound: Option<u64>,
}

/// An event of the script.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ScriptedEvent {
    /// The line of the file in which the event begins.
    pub line: usize,
    /// The command as the file names it: `power-loss`.
    pub word: &'static str,
    /// The time between the anchor and the event, in microseconds.
    pub at: Range,
    pub anchor: Anchor,
    /// The host that executes the command. `None`: all hosts, or none in particular.
    pub host: Option<u8>,
    pub command: Command,
    /// How long the effect lasts, in microseconds. `None`: nothing ends it automatically.
    pub lasts: Option<Range>,
}

/// The moment from which the time of a scripted event counts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Anchor {
    /// The start of the run.
    Start,
    /// The `nth` moment of a kind.
    After {
        what: Moment,
        /// The host on which it happens. `None`: any host.
        of: Option<u8>,
        /// Counted from 1.
        nth: u32,
    },
}

/// The kinds of moments for which a script can wait.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Moment {
    /// A host has joined a lockspace.
    Join,
    /// A renewal has succeeded.
    Renewal,
    /// A client has acquired a resource.
    Grant,
    /// A client has released a resource.
    Release,
    /// A ballot has begun.
    Ballot,
    /// An acquire begins to wait for an owner that may be dead.
    Wait,
    /// An acquire has found that it may take a lease.
    Run,
    /// A ballot has chosen a value.
    Chosen,
    /// A daemon has begun to kill the users of a lockspace.
    Killing,
    /// A host has left a lockspace.
    Left,
    /// wdmd has run a test.
    Test,
    /// A host has gone down.
    Down,
    /// A host has booted.
    Up,
    /// The CPUs of a virtual machine have started.
    VmUp,
    /// The pool manager has made a write of a task, and another one follows.
    SpmWrite,
}

impl Moment {
    /// All values, with their names in scenario files.
    pub const ALL: [(&'static str, Moment); 15] = [
        ("join", Moment::Join),
        ("renewal", Moment::Renewal),
        ("grant", Moment::Grant),
        ("release", Moment::Release),
        ("ballot", Moment::Ballot),
        ("wait", Moment::Wait),
        ("run", Moment::Run),
        ("chosen", Moment::Chosen),
        ("killing", Moment::Killing),
        ("left", Moment::Left),
        ("test", Moment::Test),
        ("down", Moment::Down),
        ("up", Moment::Up),
        ("vm-up", Moment::VmUp),
        ("spm-write", Moment::SpmWrite),
    ];
}

/// The command of a scripted event. Processes are given by their number, and lockspaces, resources and resource indices
/// by their index. `lasts` is the duration of the event.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Command {
    /// The host loses power. `lasts`: until it boots.
    PowerLoss,
    /// The host boots.
    PowerOn,
    /// The daemon is killed. `lasts`: until it starts again.
    KillDaemon,
    /// The daemon starts.
    StartDaemon,
    /// wdmd is killed.
    KillWdmd,
    /// A part of the host stops running. `lasts`: until it resumes.
    Stall(Part),
    /// A part of the host resumes.
    Resume(Part),
    /// The host is paused, and its clock stops as well.
    StopClock,
    /// The paths of the host to one storage, or to all, hang, fail or disappear. `lasts`: until they work again.
    Cut(PathState, Option<u8>),
    /// All paths of the host work again.
    Mend,
    /// The clock jumps forward, by so many microseconds.
    JumpClock(Range),
    /// The clock runs faster than true time, by so many parts per million.
    Drift(Signed),
    /// The wall clock is stepped.
    StepWallClock,
    /// The content of the disk is saved.
    Snapshot,
    /// The disk gets back the content that was last saved.
    Rollback,
    /// From now on, the host reads and writes its own copy of the disk.
    SplitOff,
    /// A sector is overwritten. The values are its byte offset and the new content without trailing zeros.
    Edit(u64, Vec<u8>),
    /// The agent joins a lockspace.
    Join(u8),
    /// The agent leaves a lockspace.
    Leave(u8),
    /// A process starts.
    Spawn(u16),
    /// A process acquires a resource.
    Acquire(u16, u16),
    /// A process releases a resource.
    Release(u16, u16),
    /// A process ends.
    Exit(u16),
    /// A process closes its connection.
    HangUp(u16),
    /// A process sends bytes that are no valid message.
    Garbage(u16),
    /// All reads of the host's sanlock fail, or all its writes. `lasts`: until they work again.
    Refuse {
        /// Whether the writes fail.
        write: bool,
    },
    /// A resource is initialised again.
    Init(u16),
    /// A process executes one of the less common commands.
    Client(u16, ClientCommand),
    /// An administrator executes a command.
    Admin(AdminCommand),
    /// A command about virtual machines.
    Vm(VmCommand),
    /// A command about the storage pool.
    Pool(PoolCommand),
    /// A setting of the hosted engine.
    Hosted(HostedCommand),
    /// A command about shared LVM.
    Lvm(LvmOrder),
    /// The agent requests an operation on a resource index.
    Index(u8, IndexOperation),
    /// The agent requests a resource that another host holds.
    Call {
        resource: u16,
        /// The requested version. 0: the next one.
        lver: u64,
        /// What the owner does to the client that holds the resource: see [`lease_core::format::RequestRecord`].
        force_mode: u32,
    },
    /// The agent asks the daemon to read the request records of a lockspace.
    Examine(u8),
    /// The agent sends an event to another host.
    SetEvent {
        lockspace: u8,
        /// The index of the host that receives the event.
        to: u8,
        event: HostEvent,
        terms: EventTerms,
    },
    /// A process registers for the events that other hosts send in a lockspace.
    Listen(u16, u8),
    /// A request that no other command can express, of this process or of the agent (`None`).
    Ask(Option<u16>, Request),
    /// A timed fault that no other command injects.
    Fault(Fault),
    /// Determines the outcome of an I/O of the host.
    Io {
        /// Whether the I/O is a write.
        write: bool,
        area: Area,
        fate: IoOutcome,
        /// How many such I/Os to skip first.
        skip: u32,
    },
}

/// The part of the lease disk in which a scripted outcome applies.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Area {
    /// The whole disk.
    Any,
    /// A lockspace area.
    Delta,
    /// The leader sector of a resource area. For a read, the whole area.
    Leader,
    /// The host blocks of a resource area. For a read, the whole area.
    Block,
    /// A resource index, or an area that belongs to it.
    Index,
}

/// The scripted outcome of an I/O.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum IoOutcome {
    /// The I/O takes effect and completes at the given times. Both are in microseconds after its issue.
    Timed {
        effect: Range,
        /// Not before the I/O takes effect.
        answer: Range,
    },
    /// The disk serves a read in two pieces. The times are in microseconds after its issue.
    Split {
        /// The sector of the area at which the second piece begins. The outcome waits for a read that spans it.
        cut: u64,
        /// When the sectors before the cut are read.
        head: Range,
        /// When the other sectors are read.
        tail: Range,
        /// Not before both pieces are read.
        answer: Range,
    },
    /// An I/O fault happens to the I/O.
    Struck(Fault),
}

impl Command {
    /// Whether the command can only happen to a manager, its network or its agents.
    #[doc(hidden)]
    pub fn needs_manager(&self) -> bool {
        match self {
            Command::Vm(command) => command.needs_manager(),
            Command::Fault(fault) => fault.needs_manager(),
            _ => false,
        }
    }

    /// Returns the fault that this command injects. `None`: the command is no fault.
    pub const fn fault(&self) -> Option<Fault> {
        Some(match self {
            Command::PowerLoss => Fault::PowerLoss,
            Command::KillDaemon => Fault::DaemonKill,
            Command::KillWdmd => Fault::WdmdKill,
            Command::Stall(Part::Task(_)) => Fault::TaskStall,
            Command::Stall(Part::Daemon) => Fault::DaemonStall,
            Command::Stall(Part::Wdmd) => Fault::WdmdStall,
            Command::Stall(Part::Host) => Fault::HostPause,
            Command::Stall(Part::Process(_)) => Fault::ProcessStop,
            Command::StopClock => Fault::ClockStop,
            Command::Cut(PathState::Hung, _) => Fault::CutOne,
            // The path returns errors, or its device is gone.
            Command::Cut(..) => Fault::PathFails,
            Command::JumpClock(_) => Fault::ClockJump,
            Command::Drift(_) => Fault::Drift,
            Command::StepWallClock => Fault::WallClockStep,
            Command::Rollback => Fault::Rollback,
            Command::SplitOff => Fault::SplitDisk,
            Command::Edit(..) => Fault::Edit,
            Command::Leave(_) => Fault::Leave,
            Command::HangUp(_) | Command::Pool(PoolCommand::Disconnect) => Fault::HangUp,
            Command::Garbage(_) => Fault::Garbage,
            Command::Refuse { write: false } => Fault::ReadsFail,
            Command::Refuse { write: true } => Fault::WritesFail,
            Command::Init(_) => Fault::Init,
            Command::Io { fate: IoOutcome::Struck(fault), .. } => *fault,
            Command::Fault(fault) => *fault,
            Command::Client(_, command) => return command.fault(),
            Command::Admin(command) => return command.fault(),
            Command::Vm(command) => return command.fault(),
            _ => return None,
        })
    }
}

/// Returns the number of the client process that executes this command, if there is one.
pub fn client_of(command: &Command) -> Option<usize> {
    match *command {
        Command::Spawn(client)
        | Command::Acquire(client, _)
        | Command::Release(client, _)
        | Command::Exit(client)
        | Command::HangUp(client)
        | Command::Listen(client, _)
        | Command::Garbage(client)
        | Command::Ask(Some(client), _)
        | Command::Client(client, _) => Some(usize::from(client)),
        _ => None,
    }
}

impl Scenario {
    /// Returns the result that the scenario expects under this profile.
    pub fn expected(&self, profile: ProfileName) -> &Expected {
        match profile {
            ProfileName::Sanlock385 => &self.expect_sanlock,
            ProfileName::Sanlock51 => self.expect_sanlock_5_1.as_ref().unwrap_or(&self.expect_sanlock),
            ProfileName::Hardened => &self.expect_hardened,
            ProfileName::WithoutLeases => &self.expect_without_leases,
        }
    }

    /// Returns the profile of the release of sanlock that the scenario is about: `sanlock_5_1` if the scenario needs
    /// that release or names the profile in `[run]`, and otherwise `sanlock_3_8_5`.
    pub fn sanlock_profile(&self) -> ProfileName {
        let is_new = self.profile == Some(ProfileName::Sanlock51) || self.needs_sanlock_5();
        if is_new { ProfileName::Sanlock51 } else { ProfileName::Sanlock385 }
    }

    /// Returns the site that the file states. Its other tables win over `[site]`, because they decide the runs. `None`:
    /// the product or the storage is unknown.
    #[doc(hidden)]
    pub fn site(&self) -> Option<Site> {
        let has_nfs = self.storages.iter().any(|storage| storage.kind == StorageKind::Nfs);
        let storage = if has_nfs { Transport::Nfs } else { extras_of(self).site.storage? };
        Some(Site::new(self.product()?, storage, self.hosts.len(), self.sanlock_profile()))
    }

    /// Returns the product of [`Scenario::site`], even if the storage is unknown.
    #[doc(hidden)]
    pub fn product(&self) -> Option<Product> {
        if !self.lvm.is_empty() {
            Some(Product::Lvm)
        } else if self.hosted.is_some() {
            Some(Product::OvirtHosted)
        } else {
            extras_of(self).site.product.or((!self.vms.is_empty()).then_some(Product::Ovirt))
        }
    }

    /// Returns the mount options of a storage. `None`: the file states none.
    #[doc(hidden)]
    #[inline]
    pub fn mount(&self, storage: usize) -> Option<crate::mount::Mount> {
        extras_of(self).mounts.get(storage)
    }

    /// Returns multipath's settings for a storage. `None`: the file states none, or its `fails_after` wins.
    #[doc(hidden)]
    pub fn multipath(&self, storage: usize) -> Option<Multipath> {
        extras_of(self).multipaths.get(storage)?.settings()
    }

    /// Returns multipath's timers for a storage. `None`: the file states no setting of multipath.
    #[doc(hidden)]
    pub fn path_timers(&self, storage: usize) -> Option<PathTimers> {
        extras_of(self).multipaths.get(storage).map(PackedMultipath::timers)
    }

    /// Returns what decides how long a host needs to use a storage again after a cut. `None`: the file states neither
    /// that time nor the settings from which it follows, so it takes none.
    #[doc(hidden)]
    pub fn reconnection(&self, storage: usize) -> Option<Reconnect> {
        let extras = extras_of(self);
        match (extras.reconnects.get(storage), self.path_timers(storage), self.mount(storage)) {
            (Some(time), ..) => Some(Reconnect::Stated(time.range())),
            // The outages of an incident are those that its hosts have seen.
            (None, ..) if self.incident.is_some() => None,
            (None, Some(timers), _) if extras.site.storage == Some(Transport::FibreChannel) => {
                Some(Reconnect::FibreChannel(timers))
            }
            (None, Some(timers), _) => Some(Reconnect::Iscsi(timers)),
            (None, None, Some(mount)) => Some(mount.reconnection()),
            (None, None, None) => None,
        }
    }

    /// Returns how long a host needs to use a storage again after any cut. `None`: no time.
    #[doc(hidden)]
    pub fn reconnect(&self, storage: usize) -> Option<Range> {
        self.reconnection(storage).map(Reconnect::longest).filter(|time| time.high > 0)
    }

    /// Returns the host that serves a storage. `None`: no host does, or nothing uses the storage.
    #[doc(hidden)]
    #[inline]
    pub fn server(&self, storage: usize) -> Option<model::setup::Host> {
        extras_of(self).servers.get(storage).filter(|_| self.uses_storage(storage))
    }

    /// Whether the loss of a storage can matter: it has the disk of a VM, or a lockspace that something needs.
    pub(crate) fn uses_storage(&self, storage: usize) -> bool {
        // These can make a host depend on a lockspace that has no lease.
        let may_need_any = !self.lvm.is_empty()
            || self.faults.get(Fault::Used).is_some()
            || self.script.iter().any(|event| {
                matches!(event.command, Command::Admin(_) | Command::Ask(..) | Command::Fault(Fault::Used))
            });
        // The manager starts a VM without a lease only on a host that has joined the first lockspace.
        let is_needed = |lockspace: u8| {
            self.resources.iter().any(|resource| resource.lockspace == lockspace)
                || self.indices.iter().any(|index| index.lockspace == lockspace)
                || lockspace == 0 && self.vms.iter().any(|vm| vm.lease.is_none())
        };
        let mut lockspaces = (0..).zip(&self.lockspaces).filter(|(_, plan)| usize::from(plan.storage) == storage);
        self.vms.iter().any(|vm| usize::from(vm.storage) == storage)
            || lockspaces.any(|(index, _)| may_need_any || is_needed(index))
    }

    /// Gives a storage these settings of multipath, but does not change the text.
    #[doc(hidden)]
    pub fn set_multipath(&mut self, storage: usize, multipath: Multipath) {
        crate::vms::set_multipath(&mut self.storages[storage], &mut self.manager.settings.extras, storage, multipath);
    }

    /// States or removes the key `reconnect` of a storage, but does not change the text.
    #[doc(hidden)]
    pub fn set_reconnect(&mut self, storage: usize, time: Option<Range>) {
        self.manager.settings.extras.reconnects.set(storage, time.map(PackedRange::new));
    }

    /// Returns the io_timeout of a lockspace, in seconds. `None`: it has that of each host.
    #[doc(hidden)]
    pub fn own_io_timeout(&self, lockspace: usize) -> Option<u32> {
        extras_of(self).io_timeouts.get(lockspace).map(u32::from)
    }

    /// Returns what `never` and `max_downtime` say.
    #[doc(hidden)]
    pub fn forbidden(&self) -> crate::forbidden::Forbidden {
        extras_of(self).forbidden
    }

    /// Whether the file has a `[faults.NAME]`, for any profile.
    #[doc(hidden)]
    pub fn has_random_faults(&self) -> bool {
        self.faults.iter().any(|(_, wish)| wish.is_some())
    }

    /// Whether the file has `never` or `max_downtime`.
    #[doc(hidden)]
    #[inline]
    pub fn limits_harm(&self) -> bool {
        extras_of(self).forbidden != Default::default()
    }

    /// Whether the file gives this host its name. If not, leaselab has made one from its label.
    #[doc(hidden)]
    pub fn names_host(&self, host: model::setup::Host) -> bool {
        extras_of(self).named_hosts.contains(host)
    }

    /// Whether this host draws a new name at each start of sanlock. leaselab's own profiles follow the file's release.
    #[doc(hidden)]
    pub fn draws_names(&self, host: model::setup::Host, profile: ProfileName) -> bool {
        let release = || if profile.is_sanlock() { profile } else { self.sanlock_profile() };
        extras_of(self).unnamed_hosts.contains(host)
            && profile_of_host(&self.hosts[usize::from(host.0)], release()) == ProfileName::Sanlock385
    }

    /// Whether something restarts the volume groups that have failed on a host.
    #[doc(hidden)]
    pub fn repairs_groups(&self) -> bool {
        extras_of(self).has_manager != Some(false)
    }

    /// Whether this host stands by for a volume of the group. Its program then starts the group before each activation.
    #[doc(hidden)]
    pub fn stands_by(&self, host: model::setup::Host, group: u8) -> bool {
        self.lvm.volumes.iter().any(|volume| volume.group == group && volume.standby.contains(&host.0))
    }

    /// Returns the format of each lockspace under this profile. It differs from that in the lockspace's plan only for a
    /// volume group without `caw` or `nocaw`.
    #[doc(hidden)]
    pub fn formats_under(&self, profile: ProfileName) -> impl Iterator<Item = LeaseFormat> {
        let has_caw = has_caw_by_default(self, profile);
        self.lockspaces.iter().enumerate().map(move |(index, LockspacePlan { format, .. })| {
            match has_caw && self.lvm.groups[index].caw.is_none() {
                true => LeaseFormat::Sanlock5 { caw: true, timeout: format.has_timeout() },
                false => *format,
            }
        })
    }

    /// Returns the scenario with which `hardened` has the same leases as this one has under `profile`.
    #[doc(hidden)]
    #[must_use]
    pub fn with_leases_of(self, profile: ProfileName) -> Scenario {
        match has_caw_by_default(&self, profile) && !has_caw_by_default(&self, ProfileName::Hardened) {
            true => Scenario { profile: Some(profile), ..self },
            false => self,
        }
    }

    /// Whether the scenario uses a format or a command that sanlock 3 does not have, or names a host's release.
    pub fn needs_sanlock_5(&self) -> bool {
        needs_sanlock_5(&self.hosts, &self.lockspaces, &self.script, self.check.as_ref())
    }

    /// Whether the scenario can run under this profile. Only a scenario with virtual machines can run without leases.
    /// If the scenario has a `[check]` table, the kind of its state space decides.
    pub fn can_run_under(&self, profile: ProfileName) -> bool {
        possible_profiles(self.check.as_ref(), !self.vms.is_empty(), self.needs_sanlock_5()).any(|it| it == profile)
    }

    /// Returns the profiles that the scenario is about: all under which it can run, except `sanlock_5_1` if the file
    /// neither needs nor names it.
    pub fn profiles(&self) -> impl Iterator<Item = ProfileName> + use<> {
        let has_5_1 = self.expect_sanlock_5_1.is_some() || self.sanlock_profile() == ProfileName::Sanlock51;
        possible_profiles(self.check.as_ref(), !self.vms.is_empty(), self.needs_sanlock_5())
            .filter(move |profile| has_5_1 || *profile != ProfileName::Sanlock51)
    }

    /// Returns the profiles under which a gate judges the scenario: the one that its file names, or else all that it
    /// can run under.
    pub fn judged_profiles(&self) -> impl Iterator<Item = ProfileName> + use<> {
        let named = self.profile;
        self.profiles().filter(move |profile| named.is_none_or(|named| named == *profile))
    }

    /// Returns the default profile: the one that the file names, or else `hardened` if the scenario can run under it,
    /// or else `without_leases`.
    pub fn usual_profile(&self) -> ProfileName {
        let hardened = || self.profiles().find(|profile| *profile == ProfileName::Hardened);
        self.profile.or_else(hardened).unwrap_or(ProfileName::WithoutLeases)
    }

    /// Returns the first line of the file's opening comment, or the name of the scenario if there is no such comment.
    pub fn title(&self) -> &str {
        self.story.lines().next().unwrap_or(&self.name)
    }
}

/// Whether a volume group leaves its kind of lease to sanlock, and so has compare-and-write leases under this
/// profile. That is the default of sanlock 5, with which a host with 3.8.5 could not use the group.
pub fn has_caw_by_default(scenario: &Scenario, profile: ProfileName) -> bool {
    let is_old = |host: &HostPlan| host.profile.or(host.release) == Some(ProfileName::Sanlock385);
    scenario.lvm.groups.iter().any(|group| group.caw.is_none())
        && (if profile.is_sanlock() { profile } else { scenario.sanlock_profile() }) == ProfileName::Sanlock51
        && !scenario.hosts.iter().any(is_old)
}

/// Returns what a host runs if its scenario runs under `profile`.
pub fn profile_of_host(host: &HostPlan, profile: ProfileName) -> ProfileName {
    host.profile.or(host.release.filter(|_| profile.is_sanlock())).unwrap_or(profile)
}

#[inline]
pub fn extras_of(scenario: &Scenario) -> &Extras {
    &scenario.manager.settings.extras
}

/// Whether a scenario with these hosts, lockspaces and events needs sanlock 5.
pub(crate) fn needs_sanlock_5(
    hosts: &[HostPlan],
    lockspaces: &[LockspacePlan],
    script: &[ScriptedEvent],
    check: Option<&CheckPlan>,
) -> bool {
    let is_new = |event: &ScriptedEvent| match event.command {
        Command::Admin(AdminCommand::Format { format, .. }) => format != LeaseFormat::Sanlock3,
        Command::Admin(AdminCommand::MarkDead { .. } | AdminCommand::Upgrade)
        | Command::Fault(Fault::Fence)
        | Command::Ask(_, Request::MarkDead { .. }) => true,
        _ => false,
    };
    lockspaces.iter().any(|lockspace| lockspace.format != LeaseFormat::Sanlock3)
        || hosts.iter().any(|host| host.release.is_some() || !host.join_watchdog)
        // A world does not use the script.
        || check.is_none() && script.iter().any(is_new)
}

/// Returns the profiles under which a scenario with this state space, and with or without machines, can run.
pub(crate) fn possible_profiles(
    check: Option<&CheckPlan>,
    has_vms: bool,
    needs_sanlock_5: bool,
) -> impl Iterator<Item = ProfileName> + use<> {
    let of_sanlock_3: &[ProfileName] = match check {
        Some(check) => check.profiles(),
        None if has_vms => &ProfileName::ALL,
        None => &ProfileName::ENGINES,
    };
    ProfileName::EVERY.iter().copied().filter(move |profile| match profile {
        ProfileName::Sanlock385 if needs_sanlock_5 => false,
        ProfileName::Sanlock51 => of_sanlock_3.contains(&ProfileName::Sanlock385),
        _ => of_sanlock_3.contains(profile),
    })
}
