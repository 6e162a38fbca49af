//! State spaces of a shared volume group. Each host runs the simulator's [`Lvmlockd`](crate::lvm::Lvmlockd), and the
//! keys are those of `sim-disk`. The leases are ideal: the other spaces check them. [`crate::lvm`] explains the terms.
//! A command may begin even without its disks or its key, so the spaces have more runs than LVM allows.
//!
//! | module | contents |
//! |---|---|
//! | `state` | a state, its steps and faults, and the commands that hosts begin |
//! | `calls` | carries out the calls of a command, and checks I-LV and I-VG |
//! | `sanlock` | the ideal sanlock |
//! | `parts` | lvmlockd and the disks, behind ids |
//! | `stuck` | the known reasons why a volume stays blocked |
//! | `describe` | states and steps in words |
//! | `follow` | repeats a path in the simulator's world |

mod calls;
mod describe;
mod follow;
mod parts;
mod sanlock;
mod state;
mod stuck;

pub use state::{Action, State};

use super::faults::{Happened, PlannedFault};
use super::intern::content_hash;
use super::plan::LvmPlan;
use super::small::{self, Reached};
use super::{Finding, FollowError, Space, StuckReason};
use crate::event::Sink;
use crate::history::Property;
use crate::lvm::{LvmRelease, LvmVerb};
use crate::setup::{GroupSetup, Host, LockKind, LockspaceIx, ResourceIx, Setup};
use crate::world::World;
use lease_core::api::{DiskId, Mode};
use lease_core::numbers::HostId;
use parts::Parts;
use state::{Step, Turn};
use std::sync::Arc;

const HOSTS_MAX: usize = 3;
const DISKS_MAX: usize = 2;
/// The global lock, the lock of the metadata, and those of the volumes.
const LOCKS_MAX: usize = 2 + LvmPlan::VOLUMES_MAX;
/// The only group.
const GROUP: LockspaceIx = LockspaceIx(0);

/// Something that the search must reach in order not to be vacuous.
#[derive(Clone, Copy)]
enum Situation {
    Migrated,
    MigrationUndone,
    RefusedBySharers,
    Adopted,
    Expired,
    KillCommandDone,
    MarkedDead,
    FencingFailed,
    FencedMutually,
    StoppedByKey,
    Rejoined,
}

impl Situation {
    fn bit(self) -> u32 {
        1 << self as u32
    }
}

/// A state space of a volume group.
pub struct Lvm {
    setup: Arc<Setup>,
    plan: LvmPlan,
    /// The only property that counts. `None`: all do.
    only: Option<Property>,
    release: LvmRelease,
    /// The locks of the volumes.
    volumes: Vec<ResourceIx>,
    parts: Parts,
    /// Each action that a state may have, in the order in which a search tries them.
    candidates: Vec<Action>,
    reached: Reached,
    happened: Happened,
}

impl Lvm {
    /// Creates the space for the default release of LVM.
    ///
    /// # Errors
    ///
    /// If the setup has not exactly one group, or too many hosts, volumes or disks.
    pub fn new(setup: Arc<Setup>, plan: LvmPlan) -> Result<Lvm, String> {
        Lvm::of_release(setup, plan, LvmRelease::default())
    }

    /// Like [`Lvm::new`], for any release.
    ///
    /// # Errors
    ///
    /// Those of [`Lvm::new`].
    #[doc(hidden)]
    pub fn of_release(setup: Arc<Setup>, plan: LvmPlan, release: LvmRelease) -> Result<Lvm, String> {
        let is_volume = |lock: &ResourceIx| setup.lvm.lock(*lock).kind == LockKind::Volume;
        let volumes = setup.lvm.all_locks().filter(is_volume).collect::<Vec<_>>();
        let sizes = (setup.lvm.groups.len(), volumes.len(), setup.hosts.len(), setup.disks.len());
        if !matches!(sizes, (1, 1..=LvmPlan::VOLUMES_MAX, 2..=HOSTS_MAX, 1..=DISKS_MAX)) {
            return Err(
                "expected one group with 1 or 2 volumes, 2 or 3 hosts and 1 or 2 disks, found others".to_owned()
            );
        }
        let parts = Parts::new(Arc::clone(&setup), release);
        let (candidates, reached, happened) = Default::default();
        let mut space = Lvm { setup, plan, only: None, release, volumes, parts, candidates, reached, happened };
        space.candidates = space.all_actions();
        Ok(space)
    }

    fn hosts(&self) -> impl Iterator<Item = Host> + use<> {
        (0..self.setup.hosts.len() as u8).map(Host)
    }

    fn group(&self) -> &GroupSetup {
        self.setup.lvm.group(GROUP)
    }

    /// The disk of the lockspace and of all leases.
    fn lock_disk(&self) -> DiskId {
        self.setup.lockspace(GROUP).place.disk
    }

    fn host_id(&self, host: Host) -> HostId {
        self.setup.hosts[usize::from(host.0)].memberships[0].host_id
    }

    fn has_timeout(&self) -> bool {
        self.setup.lockspace(GROUP).format.has_timeout()
    }

    fn has_watchdog(&self, host: Host) -> bool {
        let parameters = &self.setup.hosts[usize::from(host.0)].config.parameters;
        parameters.use_watchdog && parameters.join_watchdog
    }

    /// Returns the source and the target of the migration.
    fn migration_hosts(&self) -> (Host, Host) {
        let source = self.plan.first_hosts[0].unwrap_or(Host(0));
        (source, Host((source.0 + 1) % self.setup.hosts.len() as u8))
    }

    fn note(&self, situation: Situation) {
        self.reached.note(situation.bit());
    }

    fn note_faults(&self, state: &State, step: Step, next: &State) {
        let starts_carelessly = matches!(step, Step::Run { turn: Turn::CarelessStart, .. });
        self.happened.note_if(PlannedFault::FailedRequest, matches!(step, Step::Run { fails: true, .. }));
        self.happened.note_if(PlannedFault::PowerLoss, step == Step::LosePower);
        self.happened.note_if(PlannedFault::Cut, matches!(step, Step::Cut(_)));
        self.happened.note_if(PlannedFault::LvmlockdKill, step == Step::KillLvmlockd);
        self.happened.note_if(PlannedFault::CarelessStart, starts_carelessly);
        self.happened.note_if(PlannedFault::ForgottenKeys, step == Step::ForgetKeys && next.disks != state.disks);
    }

    /// Returns the initial state, and the calls that lead to it: all hosts boot and start the group, and each volume is
    /// activated on its first host.
    fn opening(&self, log: state::Log<'_>) -> State {
        let mut state = State::new(self);
        let starts = self.hosts().map(|host| (host, LvmVerb::usual_start(self.group().persist), self.group().metadata));
        let first_hosts = self.volumes.iter().zip(self.plan.first_hosts);
        let activations = first_hosts.filter_map(|(lock, host)| Some((host?, LvmVerb::Activate, *lock)));
        for (host, verb, lock) in starts.chain(activations) {
            state.begin(self, host, verb, lock);
            while state.go_on(self, host, false, log).is_some() {}
        }
        state
    }

    /// Lets the search go on past the violations of other properties than this one. `None`: all count.
    #[doc(hidden)]
    #[must_use]
    pub fn watching(self, only: Option<Property>) -> Lvm {
        Lvm { only, ..self }
    }
}

impl Space for Lvm {
    type State = State;
    type Action = Action;
    type Room = ();

    fn initial(&self) -> Vec<State> {
        vec![self.opening(&mut |_, _, _| ())]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        self.each_next(state, &mut (), &mut |action, _| actions.push(action));
    }

    /// Returns the state after an action. `None` if the action is not possible or changes nothing.
    fn next(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.after(self, action, &mut |_, _, _| ()).filter(|next| next != state)?;
        next.wrong = next.wrong.filter(|property| super::counts(self.only, *property));
        self.note_faults(state, action.step, &next);
        Some(next)
    }

    fn room(&self) {}

    fn each_next(&self, state: &State, (): &mut (), each: &mut impl FnMut(Action, Option<State>)) {
        small::each_possible(self, state, &self.candidates, each);
    }

    /// Hashes the state with the values of its parts in place of their ids.
    fn fingerprint(&self, state: &State) -> u64 {
        let mut rest = *state;
        let lvmlockds = rest.hosts.each_mut().map(|it| self.parts.hash_of_lvmlockd(std::mem::take(&mut it.lvmlockd)));
        let disks = std::mem::take(&mut rest.disks).map(|disk| self.parts.hash_of_disk(disk));
        content_hash(&(rest, lvmlockds, disks))
    }

    fn finding(&self, state: &State) -> Option<Finding> {
        state.wrong.map(Finding::Violated)
    }

    /// Returns the hosts that have the first volume exclusively, and have not been superseded.
    fn owners(&self, state: &State) -> u8 {
        let lock = self.volumes[0];
        let owns = |host: &Host| {
            state.open_mode(self, *host, lock) == Some(Mode::Exclusive) && !state.host(*host).lock(lock).is_superseded
        };
        self.hosts().filter(owns).map(|host| 1 << host.0).sum()
    }

    fn is_crash(&self, action: Action) -> bool {
        action.step == Step::LosePower
    }

    fn stuck_reason(&self, state: &State) -> Option<StuckReason> {
        state.stuck_reason(self)
    }

    fn describe_state(&self, state: &State) -> String {
        describe::state(self, state)
    }

    fn describe_action(&self, state: &State, action: Action) -> String {
        describe::action(self, state, action)
    }

    fn describe_finding(&self, state: &State) -> String {
        state.wrong.map_or_else(String::new, |property| property.title().to_owned())
    }

    fn follow(
        &self,
        start: &State,
        path: &[Action],
        world: &mut World,
        sink: &mut dyn Sink,
    ) -> Result<(), FollowError> {
        follow::follow_path(self, start, path, world, sink)
    }

    fn watched(&self) -> &'static [Property] {
        if self.plan.changes { &[Property::ActiveVolume, Property::GroupMetadata] } else { &[Property::ActiveVolume] }
    }

    fn has_happened(&self, fault: PlannedFault) -> bool {
        self.happened.has(fault)
    }

    /// Returns the situations that plan and setup make possible, and whether the search has reached each.
    fn reached(&self) -> Vec<(&'static str, bool)> {
        use Situation::*;
        let plan = &self.plan;
        let (one, two) = (plan.faults >= 1, plan.faults >= 2);
        let stands_by =
            |volume: usize, host: Option<Host>| host.is_some_and(|it| plan.standby[volume] >> it.0 & 1 != 0);
        let (source, target) = self.migration_hosts();
        let stands_by_for_first = |host: &Host| *host != source && stands_by(0, Some(*host));
        let has_third = self.hosts().filter(stands_by_for_first).any(|host| host != target);
        let fences = self.group().persist && plan.cuts && self.hosts().any(|host| stands_by_for_first(&host));
        let adopts = plan.adopt && !self.release.hangs_in_adoption();
        let [first, second] = plan.first_hosts;
        let are_rivals = first != second && stands_by(0, second) && stands_by(1, first);
        let all = [
            (Migrated, "a migration ends on its target", plan.migrations),
            (MigrationUndone, "the source takes the volume back", plan.migrations && one && plan.errors),
            (RefusedBySharers, "a host is refused a volume that two others share", plan.migrations && has_third),
            (Adopted, "a new lvmlockd adopts a lock", one && plan.lvmlockd_kills && adopts),
            (Expired, "the locks of a host expire", one && plan.power_losses && self.has_timeout()),
            (KillCommandDone, "the kill command ends", one && plan.cuts && plan.kill_command),
            (MarkedDead, "a host is fenced and marked dead", one && fences),
            (FencingFailed, "a key cannot be removed", two && fences),
            (FencedMutually, "two hosts are about to fence each other", two && fences && are_rivals),
            (StoppedByKey, "only the missing key stops a write", one && fences),
            (Rejoined, "a host joins with a new generation", one && plan.power_losses),
        ];
        self.reached.list(&all.map(|(situation, name, is_possible)| (situation.bit(), name, is_possible)))
    }
}
