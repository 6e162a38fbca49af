//! The states of a volume group, and the steps that lead from one to the next: faults, repairs, and the commands that
//! hosts begin.
//!
//! Hosts are as careful as in the simulator: they stop and start the group only while none of its volumes is active
//! there. A migration has several *legs*, each of which is a command of its source or its target.

use super::parts::{DiskChange, EIO, Input, Reply, path_of};
use super::{DISKS_MAX, GROUP, HOSTS_MAX, LOCKS_MAX, Lvm, Situation};
use crate::history::Property;
use crate::lvm::{Call, GroupState, LvmCommand, LvmVerb, Lvmlockd};
use crate::setup::{Host, ResourceIx};
use lease_core::api::{DiskId, HostState, Mode};
use sim_disk::{Disk, PathState};

/// Receives each call of a host with its reply.
pub(super) type Log<'a> = &'a mut dyn FnMut(Host, &Call, &Reply);

/// A state of all hosts and disks.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct State {
    pub(super) hosts: [Node; HOSTS_MAX],
    /// The ids of the disks.
    pub(super) disks: [u32; DISKS_MAX],
    /// The present leg of the migration, and whether its command has begun.
    pub(super) migration: Option<(Leg, bool)>,
    pub(super) faults_left: u8,
    /// The property that the last step has violated.
    pub(super) wrong: Option<Property>,
}

/// A host.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Node {
    pub(super) is_up: bool,
    pub(super) lvmlockd: u32,
    /// Whether the kill command waits for the end of another command.
    pub(super) must_kill: bool,
    pub(super) membership: Membership,
    /// Whether lvmlockd has declared that orphans use the lockspace.
    pub(super) is_used_by_orphans: bool,
    /// The generation of its last join.
    pub(super) generation: u8,
    /// The state in which the other hosts see it.
    pub(super) seen: HostState,
    pub(super) locks: [Lock; LOCKS_MAX],
}

/// What a host has of a lock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Lock {
    /// What its sanlock daemon holds.
    pub(super) hold: Option<Hold>,
    /// The mode in which the disk names the host as an owner, as long as other hosts respect that.
    pub(super) claim: Option<Mode>,
    /// Whether another host has opened in a conflicting mode what this host has open.
    pub(super) is_superseded: bool,
}

/// Whether a daemon has the lockspace.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Membership {
    Out,
    Joined,
    /// The daemon has given the lockspace up, and waits until nothing uses it. The watchdog is no longer fed.
    Failing,
}

/// A lease that a daemon holds.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Hold {
    pub(super) mode: Mode,
    pub(super) is_persistent: bool,
    pub(super) is_orphan: bool,
}

/// A command of a migration.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Leg {
    SourceShares,
    TargetShares,
    SourceLeaves,
    TargetConverts,
    /// The target could not share the volume.
    SourceConverts,
}

/// A step, and the host that it concerns.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Action {
    pub(super) host: Host,
    pub(super) step: Step,
}

/// What can happen on a host.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Step {
    /// A command makes its next step. `fails`: whether its request meets an I/O error.
    Run {
        turn: Turn,
        fails: bool,
    },
    /// A write to an active volume lands. This changes a state only if it violates I-LV.
    Write(ResourceIx),
    /// The host has not renewed for its failure age. It gives its lockspace up, and others see it as FAIL.
    Fail,
    /// The watchdog resets the host.
    Reset,
    /// The others have waited for the host's watchdog, too.
    Expire,
    Mend(DiskId),
    /// Others see the host as FAIL before it gives its lockspace up. Its path may still return in time.
    SeemFailed,
    /// The others see that the host has renewed after all.
    Revive,
    Boot,
    StartLvmlockd,
    Cut(DiskId),
    LosePower,
    KillLvmlockd,
    /// All disks forget their keys. This concerns no host, so the action names the first one.
    ForgetKeys,
}

/// Which command makes a step. All but the first begin a new one.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Turn {
    GoOn,
    /// The kill command, or the command that brings the group back into use.
    Repair,
    /// The next leg of the migration, or the first one.
    Migrate,
    Activate(ResourceIx),
    Deactivate(ResourceIx),
    Change,
    /// A start of the group although it is in use. It counts as a fault.
    CarelessStart,
}

impl Lvm {
    /// Returns each action that the plan allows in any state.
    pub(super) fn all_actions(&self) -> Vec<Action> {
        let (plan, mut actions) = (&self.plan, Vec::new());
        for host in self.hosts() {
            let mut turns = vec![Turn::GoOn, Turn::Repair];
            turns.extend(plan.migrations.then_some(Turn::Migrate));
            for (lock, standby) in self.volumes.iter().zip(plan.standby) {
                turns.extend((standby >> host.0 & 1 != 0).then_some(Turn::Activate(*lock)));
                turns.extend(plan.deactivations.then_some(Turn::Deactivate(*lock)));
            }
            turns.extend(plan.changes.then_some(Turn::Change));
            turns.extend(plan.careless_starts.then_some(Turn::CarelessStart));
            let run = |fails| turns.iter().map(move |turn| Step::Run { turn: *turn, fails });
            let mut steps = run(false).chain(run(true).filter(|_| plan.errors)).collect::<Vec<_>>();
            steps.extend(self.volumes.iter().map(|lock| Step::Write(*lock)));
            steps.extend([Step::Fail, Step::Reset, Step::Expire, Step::Boot, Step::StartLvmlockd]);
            let disks = self.group().disks.iter().filter(|_| plan.cuts);
            steps.extend(disks.flat_map(|disk| [Step::Cut(*disk), Step::Mend(*disk)]));
            // Without fencing, it makes no difference whether a host is seen as FAIL.
            steps.extend([Step::SeemFailed, Step::Revive].into_iter().filter(|_| plan.cuts && self.group().persist));
            steps.extend(plan.power_losses.then_some(Step::LosePower));
            steps.extend(plan.lvmlockd_kills.then_some(Step::KillLvmlockd));
            steps.extend((plan.forgotten_keys && host == Host(0)).then_some(Step::ForgetKeys));
            actions.extend(steps.into_iter().map(|step| Action { host, step }));
        }
        actions
    }

    /// Returns the host and the command of a leg.
    fn command_of(&self, leg: Leg) -> (Host, LvmVerb) {
        let (source, target) = self.migration_hosts();
        match leg {
            Leg::SourceShares => (source, LvmVerb::Share),
            Leg::TargetShares => (target, LvmVerb::Share),
            Leg::SourceLeaves => (source, LvmVerb::Deactivate),
            Leg::TargetConverts => (target, LvmVerb::Activate),
            Leg::SourceConverts => (source, LvmVerb::Activate),
        }
    }
}

impl Node {
    pub(super) fn lock(&self, lock: ResourceIx) -> &Lock {
        &self.locks[usize::from(lock.0)]
    }

    pub(super) fn lock_mut(&mut self, lock: ResourceIx) -> &mut Lock {
        &mut self.locks[usize::from(lock.0)]
    }
}

impl State {
    /// Returns the state in which all hosts have booted.
    pub(super) fn new(space: &Lvm) -> State {
        let node = Node {
            is_up: false,
            lvmlockd: 0,
            must_kill: false,
            membership: Membership::Out,
            is_used_by_orphans: false,
            generation: 0,
            seen: HostState::Free,
            locks: Default::default(),
        };
        let (hosts, faults_left) = ([node; HOSTS_MAX], space.plan.faults);
        let mut state = State { hosts, disks: [0; DISKS_MAX], migration: None, faults_left, wrong: None };
        for host in space.hosts() {
            *state.host_mut(host) = Node { is_up: true, lvmlockd: space.parts.new_lvmlockd(host), ..node };
            state.input(space, host, Input::Start);
        }
        state
    }

    pub(super) fn host(&self, host: Host) -> &Node {
        &self.hosts[usize::from(host.0)]
    }

    pub(super) fn host_mut(&mut self, host: Host) -> &mut Node {
        &mut self.hosts[usize::from(host.0)]
    }

    pub(super) fn lvmlockd<'s>(&self, space: &'s Lvm, host: Host) -> &'s Lvmlockd {
        space.parts.lvmlockd(self.host(host).lvmlockd)
    }

    pub(super) fn input(&mut self, space: &Lvm, host: Host, input: Input) {
        self.host_mut(host).lvmlockd = space.parts.after_input(self.host(host).lvmlockd, input);
    }

    /// Returns the mode in which a host has open what a lock protects. `None`: it is closed there.
    pub(super) fn open_mode(&self, space: &Lvm, host: Host, lock: ResourceIx) -> Option<Mode> {
        self.lvmlockd(space, host).open().find(|(open, _)| *open == lock).map(|(_, mode)| mode)
    }

    pub(super) fn disk<'s>(&self, space: &'s Lvm, disk: DiskId) -> &'s Disk {
        space.parts.disk(self.disks[usize::from(disk.0)])
    }

    /// Changes a disk. `None`: the disk refuses that.
    pub(super) fn change_disk(&mut self, space: &Lvm, disk: DiskId, change: DiskChange) -> Option<()> {
        let id = &mut self.disks[usize::from(disk.0)];
        space.parts.after_change(*id, change).map(|changed| *id = changed)
    }

    pub(super) fn reaches(&self, space: &Lvm, host: Host, disk: DiskId) -> bool {
        self.disk(space, disk).path(path_of(host)) == Ok(PathState::Open)
    }

    /// Whether the path is open, and no reservation refuses the host.
    pub(super) fn can_write(&self, space: &Lvm, host: Host, disk: DiskId) -> bool {
        self.disk(space, disk).path_for_writes(path_of(host)) == Ok(PathState::Open)
    }

    /// Returns the state after an action, or `None` if the action is not possible. `log` receives each call.
    pub(super) fn after(&self, space: &Lvm, Action { host, step }: Action, log: Log<'_>) -> Option<State> {
        let faults = match step {
            Step::Run { turn, fails } => u8::from(turn == Turn::CarelessStart) + u8::from(fails),
            Step::Cut(_) | Step::LosePower | Step::KillLvmlockd | Step::ForgetKeys => 1,
            _ => 0,
        };
        let mut next = State { faults_left: self.faults_left.checked_sub(faults)?, ..*self };
        let node = self.host(host);
        let set_path = |state| DiskChange::SetPath(host, state);
        match step {
            _ if self.wrong.is_some() => return None,
            Step::Run { turn, fails } if node.is_up => {
                if turn != Turn::GoOn {
                    let (verb, lock) = next.choose(space, host, turn)?;
                    next.begin(space, host, verb, lock);
                }
                next.go_on(space, host, fails, log)?;
            }
            Step::Write(lock) if node.lock(lock).is_superseded => drop(next.write(space, host, lock)),
            Step::Fail => next.fail(space, host)?,
            Step::Reset if node.membership == Membership::Failing && space.has_watchdog(host) => {
                next.go_down(space, host);
            }
            Step::Expire => next.expire(space, host)?,
            Step::Mend(disk) if !self.reaches(space, host, disk) => {
                next.change_disk(space, disk, set_path(PathState::Open))?;
            }
            Step::SeemFailed if node.seen == HostState::Live && node.membership == Membership::Joined => {
                (!self.reaches(space, host, space.lock_disk())).then(|| next.host_mut(host).seen = HostState::Fail)?;
            }
            Step::Revive if self.renews(space, host) => next.host_mut(host).seen = HostState::Live,
            Step::Boot if !node.is_up => {
                next.host_mut(host).is_up = true;
                next.input(space, host, Input::Start);
            }
            Step::StartLvmlockd if node.is_up && !self.lvmlockd(space, host).runs() => {
                self.lvmlockd(space, host).command().is_none().then(|| next.input(space, host, Input::Start))?;
                if space.plan.adopt {
                    next.begin(space, host, LvmVerb::Adopt, space.group().metadata);
                    next.go_on(space, host, false, log)?;
                }
            }
            Step::Cut(disk) if node.is_up && self.reaches(space, host, disk) => {
                next.change_disk(space, disk, set_path(PathState::Failing(EIO)))?;
            }
            Step::LosePower if node.is_up => next.go_down(space, host),
            Step::KillLvmlockd if self.lvmlockd(space, host).runs() => {
                next.input(space, host, Input::Killed);
                next.disconnect(host);
                next.make_silent_calls(space, host, log);
            }
            Step::ForgetKeys => {
                let mut disks = space.group().disks.iter();
                disks.try_for_each(|disk| next.change_disk(space, *disk, DiskChange::ForgetKeys))?;
            }
            _ => return None,
        }
        space.hosts().for_each(|host| next.settle(space, host));
        // A leg on a host that is down has failed.
        while let Some((leg, _)) = next.migration.filter(|(leg, _)| !next.host(space.command_of(*leg).0).is_up) {
            next.end_leg(space, leg, false);
        }
        Some(next)
    }

    /// Returns the command that a host begins in this turn, and notes that it has begun. `None`: there is none.
    pub(super) fn choose(&mut self, space: &Lvm, host: Host, turn: Turn) -> Option<(LvmVerb, ResourceIx)> {
        let (lvmlockd, metadata, migrated) = (self.lvmlockd(space, host), space.group().metadata, space.volumes[0]);
        if lvmlockd.command().is_some() || lvmlockd.hangs() {
            return None;
        }
        if std::mem::take(&mut self.host_mut(host).must_kill) {
            return (turn == Turn::Repair).then_some((LvmVerb::Kill, metadata));
        }
        let (group, is_in_use) = (lvmlockd.state(GROUP), lvmlockd.open().next().is_some());
        let (is_started, may_start) = (group == GroupState::Started, group == GroupState::Stopped && lvmlockd.runs());
        let is_careless = is_in_use || self.host(host).membership != Membership::Out;
        let (source, target) = space.migration_hosts();
        match turn {
            // A start that is bound to fail is left out, because each would count the generation of the key up.
            Turn::Repair if may_start && !is_careless => {
                let has_paths = space.group().disks.iter().all(|disk| self.reaches(space, host, *disk));
                has_paths.then_some((LvmVerb::usual_start(space.group().persist), metadata))
            }
            Turn::CarelessStart if may_start && is_careless => Some((LvmVerb::Start, metadata)),
            Turn::Repair if group == GroupState::Broken && !is_in_use => Some((LvmVerb::Stop, metadata)),
            Turn::Repair if group == GroupState::Killed && !is_in_use => Some((LvmVerb::Drop, metadata)),
            Turn::Migrate => {
                let leg = match self.migration {
                    Some((leg, _)) => leg,
                    None if self.open_mode(space, host, migrated) == Some(Mode::Exclusive) => Leg::SourceShares,
                    None => return None,
                };
                let (runner, verb) = space.command_of(leg);
                self.migration = Some((leg, true));
                (runner == host).then_some((verb, migrated))
            }
            // During a migration, its hosts run no other commands about the volume.
            Turn::Activate(lock) | Turn::Deactivate(lock)
                if lock == migrated && self.migration.is_some() && [source, target].contains(&host) =>
            {
                None
            }
            Turn::Activate(lock) if is_started && self.open_mode(space, host, lock) != Some(Mode::Exclusive) => {
                Some((LvmVerb::Activate, lock))
            }
            Turn::Deactivate(lock) => self.open_mode(space, host, lock).map(|_| (LvmVerb::Deactivate, lock)),
            Turn::Change if is_started => Some((LvmVerb::Change, metadata)),
            _ => None,
        }
    }

    pub(super) fn begin(&mut self, space: &Lvm, host: Host, verb: LvmVerb, lock: ResourceIx) {
        self.input(space, host, Input::Begin(LvmCommand { verb, lock }));
    }

    /// Continues the migration if the command that has ended on a host was one of its legs.
    pub(super) fn on_command_ended(&mut self, space: &Lvm, host: Host, is_done: bool) {
        if let Some((leg, true)) = self.migration.filter(|(leg, _)| space.command_of(*leg).0 == host) {
            self.end_leg(space, leg, is_done);
        }
    }

    fn end_leg(&mut self, space: &Lvm, leg: Leg, is_done: bool) {
        let next = match (leg, is_done) {
            (Leg::SourceShares, true) => Some(Leg::TargetShares),
            (Leg::TargetShares, true) => Some(Leg::SourceLeaves),
            (Leg::TargetShares, false) => Some(Leg::SourceConverts),
            (Leg::SourceLeaves, _) => Some(Leg::TargetConverts),
            _ => None,
        };
        match (leg, is_done) {
            (Leg::TargetConverts, true) => space.note(Situation::Migrated),
            (Leg::SourceConverts, true) => space.note(Situation::MigrationUndone),
            _ => {}
        }
        self.migration = next.map(|leg| (leg, false));
    }

    /// Ends everything on a host. Its claims and its keys stay on the disks.
    fn go_down(&mut self, space: &Lvm, host: Host) {
        self.input(space, host, Input::HostDown);
        let node = self.host_mut(host);
        (node.is_up, node.must_kill) = (false, false);
        node.locks.iter_mut().for_each(|lock| lock.is_superseded = false);
        node.leave();
    }
}
