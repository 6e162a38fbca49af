//! The part of I-ANS that concerns LVM: lvmlockd calls sanlock only as docs/spec/lvmlockd.md allows, and each command
//! has done what its outcome says.
//!
//! The audit reads the calls of each host with their replies, and shares no state with lvmlockd. The liveness phase
//! reboots a host that is stuck, so without the audit a leaked lock or lockspace would go unnoticed. The beginning of a
//! command is no action of the world. So the replay of a breach repeats its seed.

use lease_core::Refusal;
use lease_core::api::{Answer, HostState, HostStatus, Mode, Orphan, Request, Setting};
use model::lvm::{Call, LvmCommand, LvmRelease, LvmStep, LvmVerb, Outcome, key_of};
use model::setup::{Host, LockKind, LockspaceIx, LvmSetup, Process, ResourceIx};
use model::{Setup, World};
use scenario_file::lvm::LvmPlan;
use sim_disk::{Key, PathId, PathState};
use std::collections::{BTreeMap, BTreeSet};

/// How often lvmlockd and a command together ask for the global lock or that of the metadata, before LVM 2.03.42
/// (lvmlockd §3).
const ATTEMPTS: usize = 24;
/// How often a command of 2.03.42 asks lvmlockd for such a lock: while it has one owner, and at most.
const ROUNDS: (usize, usize) = (7, 61);
/// How often lvmlockd asks for a shared lock, at most: before 2.03.42, and in that release.
const SHARED_ATTEMPTS: (usize, usize) = (6, 5);

type Reply = Result<Answer, Refusal>;
/// The error says what lvmlockd or the command has done wrong.
type Checked = Result<(), &'static str>;

fn require(holds: bool, breach: &'static str) -> Checked {
    if holds { Ok(()) } else { Err(breach) }
}

/// What the audit knows about one host.
#[derive(Clone, Default)]
pub(super) struct Audit {
    /// The groups that lvmlockd has started, each with whether sanlock has run its kill path since.
    started: BTreeMap<LockspaceIx, bool>,
    /// The groups that a new lvmlockd must adopt: they were started when lvmlockd was killed, and no command has stopped
    /// them or failed to start them since (lvmlockd §5).
    left_behind: BTreeSet<LockspaceIx>,
    /// The locks that lvmlockd was granted, and has not given up.
    held: BTreeMap<ResourceIx, Mode>,
    /// The volumes whose devices were removed past lvmlockd, so that it may still hold their locks.
    unmapped: BTreeSet<ResourceIx>,
    /// The started groups that fence, and whose lockspace lvmlockd has adopted.
    adopted: BTreeSet<LockspaceIx>,
    /// The keys that lvmlockd has removed, by disk.
    removed: BTreeSet<(u8, Key)>,
    /// The adoptions and kill commands that must come before any other command.
    owed: BTreeSet<(LockspaceIx, LvmVerb)>,
    is_dead: bool,
    command: Record,
}

/// What has happened in the command that runs.
#[derive(Clone, Default)]
struct Record {
    calls: Vec<(Call, Reply)>,
    /// The mode in which the command's volume was active before.
    before: Option<Mode>,
    /// The global lock, if the host can ask for one.
    global: Option<ResourceIx>,
    /// Whether lvmlockd was killed or did not run, or sanlock had run a kill path.
    is_disturbed: bool,
    /// How many locks the command has asked for in groups whose kill path had run.
    late_requests: u8,
    has_failed_write: bool,
    /// Why LVM must refuse the command, by the disks and the group at its beginning.
    refusal: Option<Outcome>,
}

/// What the audit may look at.
#[derive(Clone, Copy)]
pub(super) struct View<'a> {
    pub(super) host: Host,
    pub(super) command: LvmCommand,
    pub(super) release: LvmRelease,
    pub(super) world: &'a World,
}

impl Audit {
    pub(super) fn on_killpath(&mut self, process: Process, plan: &LvmPlan) {
        let mut groups = (0..).map(LockspaceIx).take(plan.groups.len());
        let Some(group) = groups.find(|group| LvmSetup::connection(*group) == process) else { return };
        self.started.entry(group).and_modify(|is_killed| *is_killed = true);
        self.command.is_disturbed = true;
        self.owed.extend(plan.groups[usize::from(group.0)].kill_command.map(|_| (group, LvmVerb::Kill)));
    }

    pub(super) fn on_killed(&mut self) {
        // The command that runs may have stopped its group already.
        let is_stopped = |group: &LockspaceIx| {
            self.command.calls.iter().any(|(call, _)| *call == Call::Disconnect(LvmSetup::connection(*group)))
        };
        self.left_behind.extend(std::mem::take(&mut self.started).into_keys().filter(|group| !is_stopped(group)));
        (self.held, self.removed, self.adopted) = Default::default();
        (self.is_dead, self.command.is_disturbed) = (true, true);
    }

    pub(super) fn on_restarted(&mut self, plan: &LvmPlan) {
        let adopted = (0..).map(LockspaceIx).zip(&plan.groups).filter(|(_, group)| group.adopt);
        self.owed.extend(adopted.map(|(group, _)| (group, LvmVerb::Adopt)));
        self.is_dead = false;
    }

    pub(super) fn on_write_failed(&mut self) {
        self.command.has_failed_write = true;
    }

    /// Follows the beginning of a command. `global` is the global lock, if a group has one.
    pub(super) fn on_begin(&mut self, view: View<'_>, global: Option<ResourceIx>) -> Checked {
        let (LvmCommand { verb, lock }, setup) = (view.command, view.world.setup());
        self.command = Record {
            before: view.world.open_mode(view.host, lock),
            global: global.filter(|lock| self.started.contains_key(&group_of(*lock, setup))),
            is_disturbed: self.is_dead || self.started.values().any(|is_killed| *is_killed),
            refusal: self.refusal(view),
            ..Record::default()
        };
        self.owed.remove(&(group_of(lock, setup), verb));
        let may_begin = self.owed.is_empty() || matches!(verb, LvmVerb::Adopt | LvmVerb::Kill | LvmVerb::Unmap);
        require(may_begin, "begins before an adoption or a kill command that is due")
    }

    /// Returns why LVM must refuse a command that begins.
    fn refusal(&self, view: View<'_>) -> Option<Outcome> {
        let (LvmCommand { verb, lock }, setup, path) = (view.command, view.world.setup(), PathId(view.host.0));
        let (group, disk) = (setup.lvm.group(group_of(lock, setup)), |id: &_| view.world.disk(*id));
        let has_key = group.disks.iter().all(|id| disk(id).key(path).is_some());
        match verb {
            LvmVerb::Adopt | LvmVerb::Drop | LvmVerb::Kill | LvmVerb::Unmap => None,
            _ if !group.disks.iter().any(|id| disk(id).path(path) == Ok(PathState::Open)) => {
                Some(Outcome::GroupNotFound)
            }
            LvmVerb::Start | LvmVerb::StartAdopting => (group.persist && !has_key).then_some(Outcome::NoKey),
            LvmVerb::StartWithKey | LvmVerb::Stop | LvmVerb::List | LvmVerb::Deactivate => None,
            _ => self.adopted.contains(&group_of(lock, setup)).then_some(Outcome::WrongGeneration),
        }
    }

    /// Checks a migration after one of its commands. `goes_on`: whether another command about its volume waits.
    pub(super) fn check_migration(view: View<'_>, hosts: [Host; 2], goes_on: bool) -> Checked {
        let is_shared = |host: &Host| view.world.open_mode(*host, view.command.lock) == Some(Mode::Shared);
        let is_stranded = !goes_on && hosts.iter().all(|host| view.world.is_up(*host)) && hosts.iter().any(is_shared);
        let has_begun = view.host == hosts[1] || view.command.verb != LvmVerb::Share;
        require(!is_stranded || !has_begun, "ends a migration that has left its volume shared")
    }

    pub(super) fn on_call(&mut self, view: View<'_>, call: Call, reply: Reply) -> Checked {
        let checked = match &call {
            Call::Ask(_, request) => self.on_request(view, request, &reply),
            Call::Step(LvmStep::End { outcome, .. }) => self.on_end(view, *outcome),
            Call::Step(step) => self.on_step(view, *step, &reply),
            _ => Ok(()),
        };
        if forgets_group(view, &call, &reply) {
            self.left_behind.remove(&group_of(view.command.lock, view.world.setup()));
        }
        self.command.calls.push((call, reply));
        checked
    }

    fn on_request(&mut self, view: View<'_>, request: &Request, reply: &Reply) -> Checked {
        let (verb, setup) = (view.command.verb, view.world.setup());
        let Some(lock) = lock_of(request, setup) else {
            require(!matches!(request, Request::RemLockspace { unused: true, .. }), "leaves only an unused lockspace")?;
            let Request::MarkDead { lockspace, host_id, generation } = request else { return Ok(()) };
            let group = setup.lockspace_named(lockspace).ok_or("names no group")?;
            let is_removed = |disk: u8| self.removed.contains(&(disk, key_of(*host_id, *generation)));
            let is_fenced = setup.lvm.group(group).disks.iter().all(|disk| is_removed(disk.0));
            return require(is_fenced, "marks a host dead whose key it has not removed from all disks");
        };
        let (before, group) = (self.held.get(&lock).copied(), group_of(lock, setup));
        let (mode, nowait) = match request {
            Request::Acquire { terms, .. } => {
                require(
                    terms.persistent && !terms.lvb && before.is_none(),
                    "asks for a lock on wrong terms, or twice",
                )?;
                let adopts = match verb {
                    LvmVerb::Adopt => Orphan::Only,
                    LvmVerb::AdoptVolume => Orphan::Adopted,
                    _ => Orphan::Refused,
                };
                require(terms.orphan == adopts, "adopts a lock outside an adoption, or acquires one in it")?;
                let since = self.command.calls.iter().rev().take_while(|(call, _)| *call != Call::Pause);
                let is_same = |call: &Call| matches!(call, Call::Ask(_, earlier) if earlier == request);
                require(!since.into_iter().any(|(call, _)| is_same(call)), "repeats a request without a pause")?;
                (terms.mode, terms.nowait)
            }
            Request::Convert { mode, nowait, .. } => {
                require(before.is_some_and(|held| held != *mode), "converts a lock without need")?;
                (*mode, *nowait)
            }
            _ => {
                self.held.remove(&lock).ok_or("releases a lock that it does not hold")?;
                self.unmapped.remove(&lock);
                let is_unused = view.world.open_mode(view.host, lock).is_none();
                return require(is_unused || verb == LvmVerb::Drop, "releases a lock that is still in use");
            }
        };
        self.held.extend(reply.is_ok().then_some((lock, mode)));
        // The kill path may run when lvmlockd has already decided on its next request.
        let is_late = self.started.get(&group) == Some(&true) && verb != LvmVerb::Adopt;
        self.command.late_requests += u8::from(is_late);
        require(self.command.late_requests <= 1, "asks for locks after the kill path has run")?;
        require(self.started.contains_key(&group) || verb == LvmVerb::Adopt, "asks for a lock of a stopped group")?;
        require(nowait, "waits for an owner that may be dead")
    }

    fn on_step(&mut self, view: View<'_>, step: LvmStep, reply: &Reply) -> Checked {
        let (LvmCommand { verb, lock: own }, setup) = (view.command, view.world.setup());
        let has = |lock: Option<ResourceIx>| lock.and_then(|lock| self.held.get(&lock)) == Some(&Mode::Exclusive);
        match step {
            LvmStep::Preempt { disk, key } => {
                let has_failed =
                    |host: &HostStatus| host.state == HostState::Fail && key_of(host.host_id, host.generation) == key;
                let owns = |(_, reply): &(Call, Reply)| {
                    matches!(reply, Ok(Answer::Owners { owners, .. })
                        if owners.iter().any(|owner| key_of(owner.host_id, owner.generation) == key))
                };
                self.removed.extend(reply.is_ok().then_some((disk.0, key)));
                let is_due = self.command.hosts().iter().any(has_failed) && self.command.calls.iter().any(owns);
                require(is_due, "removes the key of a host that is no failed owner")
            }
            LvmStep::Write { lock } => {
                let others_are_held = match verb {
                    LvmVerb::Extend | LvmVerb::RemoveGroup => has(self.command.global),
                    _ => has(Some(own)),
                };
                require(has(Some(lock)) && others_are_held, "changes the metadata without all its locks")?;
                let own_id =
                    setup.hosts[usize::from(view.host.0)].memberships[usize::from(group_of(own, setup).0)].host_id;
                let hosts = self.command.hosts();
                let is_gone = |host: &HostStatus| matches!(host.state, HostState::Free | HostState::Dead);
                // Just after a join, sanlock's list is still empty.
                let has_asked = self.command.calls.iter().any(|(_, reply)| matches!(reply, Ok(Answer::Hosts(_))));
                let is_alone = has_asked && hosts.iter().all(|host| host.host_id == own_id || is_gone(host));
                require(verb != LvmVerb::RemoveGroup || is_alone, "removes a group that another host may use")
            }
            _ => Ok(()),
        }
    }

    /// Checks what a command leaves behind, and that its outcome is true.
    fn on_end(&mut self, view: View<'_>, outcome: Outcome) -> Checked {
        let (LvmCommand { verb, lock }, setup) = (view.command, view.world.setup());
        let is_volume = |lock: ResourceIx| setup.lvm.lock(lock).kind == LockKind::Volume;
        let is_open = |lock: ResourceIx| view.world.open_mode(view.host, lock).is_some();
        require(setup.lvm.groups.iter().all(|group| !is_open(group.metadata)), "leaves the metadata open")?;
        self.unmapped.extend((verb == LvmVerb::Unmap).then_some(lock));
        let is_needed = |lock: &ResourceIx| is_volume(*lock) && (is_open(*lock) || self.unmapped.contains(lock));
        require(self.held.keys().all(is_needed), "keeps a lock that protects nothing")?;
        let is_refused = self.command.refusal.is_none_or(|why| outcome == why && self.command.calls.is_empty());
        require(is_refused, "goes on although LVM refuses it")?;
        require(outcome != Outcome::Done || !self.command.has_failed_write, "is done although its write has failed")?;
        // An adoption repeats no request, whatever the refusal.
        if verb != LvmVerb::Adopt {
            self.command.check_attempts(setup, view.release)?;
        }
        let group = group_of(lock, setup);
        let was_started = self.started.contains_key(&group);
        let has_left = self.command.has_asked(|request| matches!(request, Request::RemLockspace { .. }));
        if has_left {
            self.started.remove(&group);
            self.adopted.remove(&group);
        }
        if !self.is_dead && self.command.calls.iter().any(|(call, _)| matches!(call, Call::Connect(_))) {
            let has_started = matches!(outcome, Outcome::Done | Outcome::Hangs);
            let was_joined = self.command.calls.iter().any(|(_, reply)| *reply == Err(Refusal::Exists));
            self.started.extend(has_started.then_some((group, false)));
            self.adopted.extend((has_started && was_joined && setup.lvm.group(group).persist).then_some(group));
        }
        let was_left_behind = verb == LvmVerb::Adopt && !self.is_dead && self.left_behind.remove(&group);
        let is_connected = view.world.process(view.host, LvmSetup::connection(group)).is_some();
        require(is_connected == self.started.contains_key(&group), "leaves a wrong connection to sanlock")?;
        if outcome != Outcome::Done {
            return self.command.check_failure(view, outcome, (was_started, was_left_behind));
        }
        let mode = view.world.open_mode(view.host, lock);
        let has = |wanted| mode == Some(wanted) && self.held.get(&lock) == Some(&wanted);
        let has_written = self.command.calls.iter().any(|(call, _)| matches!(call, Call::Step(LvmStep::Write { .. })));
        let is_idle = setup.lvm.all_locks().all(|lock| group_of(lock, setup) != group || !is_open(lock));
        let has_stopped = has_left == was_started && !self.started.contains_key(&group);
        let is_done = match verb {
            _ if verb.starts_group() && was_started => true,
            _ if verb.starts_group() => return self.command.check_start(view),
            LvmVerb::Activate | LvmVerb::AdoptVolume | LvmVerb::Force => has(Mode::Exclusive),
            LvmVerb::Share => has(Mode::Shared),
            LvmVerb::Deactivate | LvmVerb::Unmap => mode.is_none(),
            LvmVerb::Create => has(Mode::Exclusive) && has_written,
            LvmVerb::Remove => mode.is_none() && has_written,
            LvmVerb::Change | LvmVerb::Extend => has_written,
            LvmVerb::Drop => has_stopped,
            LvmVerb::Stop | LvmVerb::Kill => has_stopped && is_idle,
            LvmVerb::RemoveGroup => has_stopped && is_idle && has_written,
            _ => true,
        };
        require(is_done, "is done, but has not had its effect")
    }
}

impl Record {
    fn has_asked(&self, is_meant: impl Fn(&Request) -> bool) -> bool {
        self.calls.iter().any(|(call, _)| matches!(call, Call::Ask(_, request) if is_meant(request)))
    }

    /// Returns the last list of hosts that sanlock has given. Empty if there is none.
    fn hosts(&self) -> &[HostStatus] {
        let mut answers = self.calls.iter().rev().filter_map(|(_, reply)| reply.as_ref().ok());
        answers
            .find_map(|answer| if let Answer::Hosts(hosts) = answer { Some(&hosts[..]) } else { None })
            .unwrap_or(&[])
    }

    /// Returns the mode and the reply of each acquire of a lock.
    fn acquires(&self, lock: ResourceIx, setup: &Setup) -> Vec<(Mode, &Reply)> {
        let all = self.calls.iter().filter_map(|(call, reply)| match call {
            Call::Ask(_, request @ Request::Acquire { terms, .. }) if lock_of(request, setup) == Some(lock) => {
                Some((terms.mode, reply))
            }
            _ => None,
        });
        all.collect()
    }

    /// Whether the command has found the same owner each time that it has read the owners of a lock.
    fn has_seen_one_owner(&self, lock: ResourceIx, setup: &Setup) -> bool {
        let owners = self.calls.iter().filter_map(|(call, reply)| match (call, reply) {
            (Call::Ask(_, Request::ReadOwners { lockspace, resource, .. }), _)
                if setup.resource_named(lockspace, resource) != Some(lock) =>
            {
                None
            }
            (_, Ok(Answer::Owners { owners, .. })) => Some(owners.first().map(|owner| owner.host_id)),
            (Call::Ask(_, Request::ReadOwners { .. }), _) => Some(None),
            _ => None,
        });
        owners.collect::<BTreeSet<_>>().len() == 1
    }

    /// Checks how often the command has asked for each lock that other hosts have held throughout.
    fn check_attempts(&self, setup: &Setup, release: LvmRelease) -> Checked {
        let has_failed_host = |(_, reply): &(Call, Reply)| matches!(reply, Ok(Answer::Hosts(hosts)) if hosts.iter().any(|host| host.state == HostState::Fail));
        if self.is_disturbed || self.calls.iter().any(has_failed_host) {
            return Ok(());
        }
        let locks = self
            .calls
            .iter()
            .filter_map(|(call, _)| if let Call::Ask(_, it) = call { lock_of(it, setup) } else { None });
        for lock in locks.collect::<BTreeSet<_>>() {
            use Refusal::{AcquireIdLive, AcquireOwnedRetry, Again};
            let acquires = self.acquires(lock, setup);
            let is_conflict =
                |(_, reply): &(Mode, &Reply)| matches!(reply, Err(AcquireIdLive | AcquireOwnedRetry | Again));
            let counts_by_owner = release >= LvmRelease::RETRIES_FOR_EACH_OWNER;
            let shared = if counts_by_owner { SHARED_ATTEMPTS.1 } else { SHARED_ATTEMPTS.0 };
            let rounds = if self.has_seen_one_owner(lock, setup) { ROUNDS.0 } else { ROUNDS.1 };
            let allowed = match (setup.lvm.lock(lock).kind, acquires.first()) {
                _ if !acquires.iter().all(is_conflict) => continue,
                (_, None) => continue,
                (LockKind::Volume, Some((Mode::Exclusive, _))) => 1..=1,
                (LockKind::Volume, _) if matches!(acquires.last(), Some((_, Err(AcquireOwnedRetry)))) => 1..=shared,
                (LockKind::Volume, _) => shared..=shared,
                _ if !counts_by_owner => ATTEMPTS..=ATTEMPTS,
                (_, Some((Mode::Exclusive, _))) => ROUNDS.0..=rounds,
                _ => ROUNDS.0..=rounds * shared,
            };
            require(allowed.contains(&acquires.len()), "asks for a lock more or less often than it should")?;
        }
        Ok(())
    }

    /// Checks a start or an adoption that is done.
    fn check_start(&self, view: View<'_>) -> Checked {
        let setup = view.world.setup();
        let group = group_of(view.command.lock, setup);
        let answer = |is_meant: &dyn Fn(&Request) -> bool| {
            self.calls.iter().find(|(call, _)| matches!(call, Call::Ask(_, it) if is_meant(it))).map(|(_, reply)| reply)
        };
        let is_set = |is_meant: &dyn Fn(&Request) -> bool| answer(is_meant).is_some_and(Result::is_ok);
        let is_protected = is_set(&|it| matches!(it, Request::SetKillpath(_)))
            && is_set(&|it| matches!(it, Request::Restrict(signals) if signals.kill && !signals.term));
        require(is_protected, "has set no kill path, or allows SIGKILL")?;
        match answer(&|it| matches!(it, Request::AddLockspace { .. })) {
            Some(Ok(Answer::Joined { generation })) => {
                let declares = |it: &Request| matches!(it, Request::SetConfig { setting: Setting::UsedByOrphans, .. });
                require(is_set(&declares), "has not declared its orphans as used")?;
                let key = key_of(
                    setup.hosts[usize::from(view.host.0)].memberships[usize::from(group.0)].host_id,
                    *generation,
                );
                // Another host may have removed the key since, but there must be no other one.
                let has_key = |disk: &_| {
                    let registers = Call::Step(LvmStep::Register { disk: *disk, key });
                    self.calls.iter().any(|(call, reply)| *call == registers && reply.is_ok())
                        && view.world.disk(*disk).key(PathId(view.host.0)).is_none_or(|found| found == key)
                };
                let group = setup.lvm.group(group);
                require(
                    !group.persist || group.disks.iter().all(has_key),
                    "lacks the key of its generation on a disk",
                )?;
            }
            Some(Err(Refusal::Exists)) if view.command.verb == LvmVerb::StartAdopting => {}
            Some(Err(Refusal::Exists)) if view.command.verb == LvmVerb::Adopt && !view.release.hangs_in_adoption() => {}
            _ => return Err("is done without a join"),
        }
        let is_open = |lock: &ResourceIx| view.world.open_mode(view.host, *lock).is_some();
        let wanted = setup.lvm.all_locks().filter(|lock| group_of(*lock, setup) == group);
        let wanted = wanted.filter(|lock| is_open(lock) || *lock == view.command.lock);
        let is_tried = |lock| match self.acquires(lock, setup)[..] {
            [(_, reply)] => *reply != Err(Refusal::OrphanExists),
            [(first, _), (second, _)] => first != second,
            _ => false,
        };
        // The global lock is only asked for if it is enabled.
        let global = Some(setup.lvm.group(group).global).filter(|lock| !self.acquires(*lock, setup).is_empty());
        let has_adopted = view.command.verb != LvmVerb::Adopt || wanted.chain(global).all(is_tried);
        require(has_adopted, "has not tried to adopt each lock in both modes")
    }

    /// Checks a command that has failed. The flags say whether its group was started, and whether it was due for
    /// adoption.
    fn check_failure(&self, view: View<'_>, outcome: Outcome, (was_started, was_left_behind): (bool, bool)) -> Checked {
        if self.is_disturbed {
            return Ok(());
        }
        let LvmCommand { verb, lock } = view.command;
        let has_joined = self.calls.iter().any(|(_, reply)| matches!(reply, Ok(Answer::Joined { .. })));
        let has_left = self.has_asked(|request| matches!(request, Request::RemLockspace { .. }));
        require(!has_joined || has_left, "fails, but stays in the lockspace")?;
        // The world refuses to go back to exclusive if sanlock has lost the hold.
        let is_refused =
            |(call, reply): &(Call, Reply)| matches!(call, Call::Step(LvmStep::Open { .. })) && reply.is_err();
        let is_as_before = view.world.open_mode(view.host, lock) == self.before || self.calls.iter().any(is_refused);
        require(is_as_before || !verb.activates(), "fails, but has changed its volume")?;
        let has_error = self.calls.iter().any(|(_, reply)| reply.is_err());
        let has_reason = match outcome {
            Outcome::NotStarted if verb == LvmVerb::Adopt => !was_left_behind || has_error,
            Outcome::NotStarted => !was_started,
            Outcome::NoGlobalLock => self.global.is_none(),
            Outcome::NoLvmlockd => false,
            Outcome::GroupNotFound | Outcome::NoKey | Outcome::WrongGeneration => self.refusal == Some(outcome),
            Outcome::Hangs => verb == LvmVerb::Adopt && view.release.hangs_in_adoption(),
            Outcome::VolumeActive | Outcome::HostsActive => matches!(verb, LvmVerb::Stop | LvmVerb::RemoveGroup),
            _ => has_error || self.has_failed_write,
        };
        require(has_reason, "fails without a reason")
    }
}

/// Whether a call stops the group of its command, or fails its start. No later lvmlockd adopts that group, even if this
/// one is killed before the command ends.
fn forgets_group(view: View<'_>, call: &Call, reply: &Reply) -> bool {
    let verb = view.command.verb;
    match (call, reply) {
        (Call::Disconnect(_), _) => true,
        // An adoption goes on after these refusals.
        (Call::Ask(_, Request::Acquire { .. } | Request::Release { .. }), _) => false,
        (_, Err(Refusal::Exists)) if matches!(verb, LvmVerb::Adopt | LvmVerb::StartAdopting) => false,
        _ => verb.starts_group() && reply.is_err(),
    }
}

fn group_of(lock: ResourceIx, setup: &Setup) -> LockspaceIx {
    setup.resource(lock).lockspace
}

/// Returns the lock that a request acquires, converts or releases.
fn lock_of(request: &Request, setup: &Setup) -> Option<ResourceIx> {
    match request {
        Request::Acquire { lockspace, resource, .. }
        | Request::Convert { lockspace, resource, .. }
        | Request::Release { lockspace, resource }
        | Request::Rename { lockspace, resource, .. } => setup.resource_named(lockspace, resource),
        _ => None,
    }
}
