//! lvmlockd and the LVM commands on one host, as docs/spec/lvmlockd.md describes them.
//!
//! Like the engine, this is a state machine without I/O. [`Lvmlockd::begin`] starts a command. [`Lvmlockd::call`] says
//! what the command does next, and [`Lvmlockd::on_reply`] takes the result. So the simulator and the checker run the
//! same code. A host runs one command at a time.
//!
//! A command is planned as a list of operations, which replies may extend or cut short. `plans.rs` makes the plans,
//! `calls.rs` turns an operation into a call, and `replies.rs` follows the results.

mod calls;
mod plans;
mod replies;

use super::{LvmCommand, LvmRelease, LvmStep, LvmVerb, Outcome};
use crate::setup::{Host, LockKind, LockspaceIx, Process, ResourceIx, Setup};
use lease_core::api::{DiskId, Mode, Owner, Request};
use lease_core::mutants::Mutant;
use lease_core::numbers::{Generation, HostId};
use std::collections::{BTreeMap, VecDeque};

/// What a command does next. Each call gets one reply. A call that is no request succeeds with `Answer::Done`.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Call {
    /// lvmlockd opens its connection for a group.
    Connect(Process),
    /// lvmlockd closes that connection.
    Disconnect(Process),
    /// A request to sanlock: over the connection of a group, or (`None`) over one of its own.
    Ask(Option<Process>, Request),
    Step(LvmStep),
    /// A pause of one second, before another attempt.
    Pause,
    /// The time that a command needs before it uses a lock, in which it reads the metadata and sets up devices.
    Work,
    /// The time that the kill command of this group needs.
    KillCommand(LockspaceIx),
}

/// What lvmlockd knows about the lockspace of a group.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
#[non_exhaustive]
pub enum GroupState {
    #[default]
    Stopped,
    Started,
    /// sanlock has ended or has given the lockspace up. The group must be stopped and started again.
    Broken,
    /// sanlock has run the kill path. lvmlockd refuses new locks.
    Killed,
}

/// lvmlockd on one host, with the command that runs there.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Lvmlockd {
    host: Host,
    release: LvmRelease,
    runs: bool,
    /// Whether an adoption has left lvmlockd waiting for ever.
    hangs: bool,
    groups: Vec<Group>,
    /// The locks that lvmlockd holds.
    held: BTreeMap<ResourceIx, Mode>,
    /// What is open on the host. This is the kernel's state, so it outlasts lvmlockd.
    open: BTreeMap<ResourceIx, Mode>,
    /// The command that runs, and its outcome so far.
    command: Option<(LvmCommand, Outcome)>,
    /// The operations that the command has still to do.
    plan: VecDeque<Operation>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
struct Group {
    state: GroupState,
    is_connected: bool,
    /// Whether the file from which a new lvmlockd adopts has the group. It outlasts lvmlockd, but not a boot.
    may_be_adopted: bool,
    /// Whether the group fences, and lvmlockd lacks the generation of the host's key because it has adopted the lockspace.
    has_wrong_generation: bool,
    /// The generation in the host's last key. A file keeps it, so it outlasts a boot.
    key_generation: Generation,
    /// The hosts that lvmlockd has tried to fence, and whether that has worked. Unless a command forces it, it tries
    /// only once for a generation.
    fenced: BTreeMap<(HostId, Generation), bool>,
}

/// An attempt to get a lock.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
struct Attempt {
    lock: ResourceIx,
    mode: Mode,
    /// How often lvmlockd has repeated the request for the present attempt of the command.
    retries: u8,
    /// How often the command has repeated its attempt.
    rounds: u8,
    /// The last owner of the lock that the command has seen, and the value of `rounds` when it first saw that owner.
    owner: (Option<HostId>, u8),
}

/// A part of a plan. Operations without a lock are about the group of the command.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Operation {
    // These only decide how the plan goes on, and make no call.
    /// Gets a lock in a mode: by a request, by a conversion, or because lvmlockd has it already.
    Need(Attempt),
    /// Gives up a lock, if lvmlockd holds it.
    Unlock(ResourceIx),
    SetState(GroupState),
    /// Marks an owner dead and tries again if fencing it has worked. Otherwise the attempt fails.
    AfterFencing(Attempt, Owner),
    /// Closes the metadata, gives up the locks that only the command has needed, and ends the command.
    CleanUp,

    Connect,
    SetKillpath,
    Restrict,
    ReadLockspace(HostId),
    /// Reads whether the group has the global lock.
    ReadGlobalLock,
    /// Asks whether the lockspace is still joined.
    Inquire,
    Register(DiskId, Generation),
    Join,
    /// Asks for the host's own entry in the lockspace.
    ReadOwnHost,
    DeclareOrphansUsed,
    /// Fails if another host is in the lockspace.
    CheckAlone,
    Leave,
    Disconnect,
    Acquire(Attempt),
    /// Adopts an orphan. The flag says whether the other mode is still to be tried.
    Adopt(ResourceIx, Mode, bool),
    Convert(ResourceIx, Mode),
    Release(ResourceIx),
    /// Releases a lock, and renames its lease so that no host can get it again.
    Retire(ResourceIx),
    /// Reads who owns a lock that was refused. The flag says whether the refusal may pass soon.
    ReadOwners(Attempt, bool),
    /// Reads the states of those owners.
    ReadHosts(Attempt, bool, Vec<Owner>),
    Preempt(LockspaceIx, DiskId, Owner),
    MarkDead(LockspaceIx, Owner),
    Open(ResourceIx, Mode),
    Write(ResourceIx),
    Close(ResourceIx),
    Pause,
    Work,
    KillCommand,
    End,
}

impl Lvmlockd {
    /// Creates the state of a host that is off, and has the default release of LVM.
    pub fn new(host: Host, setup: &Setup) -> Lvmlockd {
        Lvmlockd {
            host,
            release: LvmRelease::default(),
            runs: false,
            hangs: false,
            groups: vec![Group::default(); setup.lvm.groups.len()],
            held: BTreeMap::new(),
            open: BTreeMap::new(),
            command: None,
            plan: VecDeque::new(),
        }
    }

    #[doc(hidden)]
    #[must_use]
    pub fn with_release(self, release: LvmRelease) -> Lvmlockd {
        Lvmlockd { release, ..self }
    }

    pub fn runs(&self) -> bool {
        self.runs
    }

    /// Whether lvmlockd answers no command until it is killed. The caller must then begin none that needs it.
    #[doc(hidden)]
    pub fn hangs(&self) -> bool {
        self.hangs
    }

    /// Returns the locks of volumes that lvmlockd holds, whether or not these are active.
    #[doc(hidden)]
    pub fn locked_volumes<'a>(&'a self, setup: &'a Setup) -> impl Iterator<Item = ResourceIx> + 'a {
        self.held.keys().copied().filter(|lock| setup.lvm.lock(*lock).kind == LockKind::Volume)
    }

    pub fn state(&self, group: LockspaceIx) -> GroupState {
        self.groups[usize::from(group.0)].state
    }

    /// Whether lvmlockd has tried in vain to fence this instance of a host.
    #[doc(hidden)]
    pub fn has_failed_to_fence(&self, group: LockspaceIx, host_id: HostId, generation: Generation) -> bool {
        self.groups[usize::from(group.0)].fenced.get(&(host_id, generation)) == Some(&false)
    }

    /// Whether LVM refuses activations in this group, because lvmlockd lacks the generation of the host's key.
    #[doc(hidden)]
    pub fn has_wrong_generation(&self, group: LockspaceIx) -> bool {
        self.groups[usize::from(group.0)].has_wrong_generation
    }

    /// The command that runs.
    pub fn command(&self) -> Option<LvmCommand> {
        self.command.map(|(command, _)| command)
    }

    /// What is open on the host, by lock.
    pub fn open(&self) -> impl Iterator<Item = (ResourceIx, Mode)> {
        self.open.iter().map(|(lock, mode)| (*lock, *mode))
    }

    /// Whether anything of a group is open on the host.
    pub fn uses(&self, group: LockspaceIx, setup: &Setup) -> bool {
        self.open.keys().any(|lock| setup.resource(*lock).lockspace == group)
    }

    /// Whether the command waits for the writes under this lock to end, so that no further one may begin.
    pub fn closes(&self, lock: ResourceIx) -> bool {
        self.plan.front() == Some(&Operation::Close(lock))
    }

    /// lvmlockd starts.
    pub fn start(&mut self) {
        self.runs = true;
    }

    /// lvmlockd is killed, and forgets its lockspaces and locks. Active volumes stay. The command fails, and no longer
    /// waits for the reply to its call.
    pub fn on_killed(&mut self, setup: &Setup) {
        (self.runs, self.hangs) = (false, false);
        self.held.clear();
        for group in &mut self.groups {
            (group.state, group.is_connected, group.has_wrong_generation) = (GroupState::Stopped, false, false);
            group.fenced.clear();
        }
        if self.command.is_some() {
            self.fail(Outcome::NoLvmlockd);
            self.decide(setup);
        }
    }

    /// The host goes down.
    pub fn on_host_down(&mut self, setup: &Setup) {
        (self.command, self.plan, self.open) = (None, VecDeque::new(), BTreeMap::new());
        self.groups.iter_mut().for_each(|group| group.may_be_adopted = false);
        self.on_killed(setup);
    }

    /// sanlock runs the kill path of a group, which tells lvmlockd. The caller runs the kill command, if there is one.
    pub fn on_killpath(&mut self, group: LockspaceIx) {
        self.groups[usize::from(group.0)].state = GroupState::Killed;
    }

    /// A write of the command to the metadata has failed.
    pub fn on_write_failed(&mut self) {
        self.note(Outcome::StorageFailed);
    }

    /// Notes why the command fails, unless it has a reason already.
    fn note(&mut self, why: Outcome) {
        if let Some((_, outcome @ Outcome::Done)) = &mut self.command {
            *outcome = why;
        }
    }

    fn fail(&mut self, why: Outcome) {
        self.note(why);
        self.plan = VecDeque::from([Operation::CleanUp]);
    }

    fn do_next(&mut self, operations: impl IntoIterator<Item = Operation, IntoIter: DoubleEndedIterator>) {
        operations.into_iter().rev().for_each(|operation| self.plan.push_front(operation));
    }

    fn is_running(&self, verb: LvmVerb) -> bool {
        self.command().is_some_and(|command| command.verb == verb)
    }

    /// Returns the group of the command that runs.
    fn own_group(&self, setup: &Setup) -> LockspaceIx {
        let (command, _) = self.command.expect("only a command has operations");
        setup.resource(command.lock).lockspace
    }

    fn group_mut(&mut self, group: LockspaceIx) -> &mut Group {
        &mut self.groups[usize::from(group.0)]
    }

    /// Returns the host id and the io_timeout of this host in a group.
    fn membership(&self, group: LockspaceIx, setup: &Setup) -> (HostId, u32) {
        let memberships = &setup.hosts[usize::from(self.host.0)].memberships;
        let found = memberships.iter().find(|member| member.lockspace == group).expect("each host is in each group");
        (found.host_id, found.io_timeout)
    }

    fn mutated(&self, mutant: Mutant, setup: &Setup) -> bool {
        setup.hosts[usize::from(self.host.0)].config.mutated(mutant)
    }
}

const fn other_mode(mode: Mode) -> Mode {
    match mode {
        Mode::Exclusive => Mode::Shared,
        Mode::Shared => Mode::Exclusive,
    }
}
