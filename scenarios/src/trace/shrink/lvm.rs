//! Keeps a run with shared LVM possible while it is shrunk.
//!
//! The world allows a host to release a lock without closing its volume, or to mark a host dead without fencing it.
//! lvmlockd does neither, so a run with a part of a command would show a violation that LVM cannot have. Therefore a
//! candidate has only whole commands of the original, with the same answers. Whole commands can depend on each other,
//! too: without its deactivation, the stop of a group gives up the lock of an active volume. So a candidate may have
//! only the *breaches* of the original: the steps that leave an active volume without its lock.

use lease_core::api::{Mode, Request};
use model::lvm::LvmStep;
use model::setup::{Host, LvmSetup, ResourceIx, Setup};
use model::{Action, Event};
use scenario_run::decisions::{Command, StepKind};
use std::collections::{BTreeMap, BTreeSet};
use std::mem::{Discriminant, discriminant};

/// The actions of one command, each with whether sanlock has granted it. `None`: it is no request, or has no answer.
type Transcript = Vec<(Action, Option<bool>)>;

/// A step that leaves an active volume without its lock.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Breach {
    host: Host,
    lock: ResourceIx,
    /// The kind of request. `None`: lvmlockd has ended.
    request: Option<Discriminant<Request>>,
}

/// What lvmlockd has done on all hosts. Empty in a run without volume groups.
#[derive(Clone, Debug, Default)]
pub(super) struct Conduct {
    /// The commands of each host. The last one is under way, and may be empty.
    commands: BTreeMap<Host, Vec<Transcript>>,
    breaches: Vec<Breach>,
}

impl Conduct {
    /// Returns the conduct of a run with these choices and answers.
    pub(super) fn of(events: &[Event], setup: &Setup) -> Conduct {
        let (mut conduct, mut open) = (Conduct::default(), BTreeMap::new());
        for event in events {
            match event {
                Event::Chosen(action) => {
                    conduct.note_breaches(action, &mut open, setup);
                    let Some(host) = action.host() else { continue };
                    if is_of_command(action) {
                        conduct.under_way(host).push((action.clone(), None));
                    }
                    if ends_command(action) && !conduct.under_way(host).is_empty() {
                        conduct.commands.entry(host).or_default().push(Transcript::new());
                    }
                }
                Event::Told { host, result, .. } => {
                    let asked = conduct.under_way(*host).last_mut();
                    asked.into_iter().for_each(|(_, answer)| *answer = Some(result.is_ok()));
                }
                _ => {}
            }
        }
        conduct
    }

    fn under_way(&mut self, host: Host) -> &mut Transcript {
        let commands = self.commands.entry(host).or_insert_with(|| vec![Transcript::new()]);
        commands.last_mut().expect("a host has a command under way")
    }

    /// Follows what is `open` on each host, and notes the breaches that an action commits.
    fn note_breaches(&mut self, action: &Action, open: &mut BTreeMap<(Host, ResourceIx), Mode>, setup: &Setup) {
        let request = match action {
            Action::Lvm { host, step: LvmStep::Open { lock, mode } } => {
                open.insert((*host, *lock), *mode);
                return;
            }
            Action::Lvm { host, step: LvmStep::Close { lock } } => return open.retain(|it, _| *it != (*host, *lock)),
            Action::PowerLoss { host } | Action::Fire { host } => return open.retain(|(on, _), _| on != host),
            Action::Ask { request, .. } => Some(request),
            Action::Exit { .. } => None,
            _ => return,
        };
        for (&(host, lock), mode) in open.iter().filter(|((host, _), _)| Some(*host) == action.host()) {
            let (space, name) = setup.names(lock);
            let is_breach = match request {
                Some(Request::Release { lockspace, resource } | Request::Rename { lockspace, resource, .. }) => {
                    (*lockspace, *resource) == (space, name)
                }
                Some(Request::Convert { lockspace, resource, mode: Mode::Shared, .. }) => {
                    (*lockspace, *resource, *mode) == (space, name, Mode::Exclusive)
                }
                Some(Request::AddLockspace { name, .. } | Request::RemLockspace { name, .. }) => *name == space,
                Some(_) => false,
                None => *action == Action::Exit { host, process: LvmSetup::connection(setup.resource(lock).lockspace) },
            };
            let breach = Breach { host, lock, request: request.map(discriminant) };
            self.breaches.extend((is_breach && !self.breaches.contains(&breach)).then_some(breach));
        }
    }

    /// Whether the `original` has all these breaches, and all these commands in the same order.
    pub(super) fn is_part_of(&self, original: &Conduct) -> bool {
        let has_commands = |(host, commands): (_, &Vec<Transcript>)| {
            let mut known = original.commands.get(host).into_iter().flatten();
            commands.iter().all(|command| command.is_empty() || known.any(|known| known == command))
        };
        self.breaches.iter().all(|breach| original.breaches.contains(breach)) && self.commands.iter().all(has_commands)
    }
}

/// Whether an action must wait, because the command of its host still lacks an answer of sanlock. `events` are those
/// that show the conduct so far. lvmlockd can be killed at any time.
pub(super) fn must_wait(action: &Action, events: &[Event]) -> bool {
    let last = events.iter().rfind(|event| event.host() == action.host());
    is_of_command(action)
        && !matches!(action, Action::Exit { .. })
        && matches!(last, Some(Event::Chosen(Action::Ask { .. })))
}

/// Whether [`Conduct::of`] needs an event.
pub(super) fn shows_conduct(event: &Event) -> bool {
    match event {
        Event::Chosen(action) => is_of_command(action) || ends_command(action),
        _ => matches!(event, Event::Told { .. } | Event::DaemonDown { .. }),
    }
}

/// Whether an action belongs to the command that runs on its host. Writes are the business of a volume's users.
fn is_of_command(action: &Action) -> bool {
    match action {
        Action::Lvm { step, .. } => !matches!(step, LvmStep::Write { .. }),
        _ => matches!(action, Action::Spawn { .. } | Action::Exit { .. } | Action::Ask { .. }),
    }
}

fn ends_command(action: &Action) -> bool {
    matches!(action, Action::Lvm { step: LvmStep::End { .. }, .. } | Action::PowerLoss { .. } | Action::Fire { .. })
}

/// Returns the number of the write of which a command is a later step.
fn write_of(command: &mut Command) -> Option<&mut u64> {
    match &mut command.what {
        StepKind::Choice(
            Action::GuestLands { write, .. }
            | Action::GuestDone { write, .. }
            | Action::GuestFails { write, .. }
            | Action::GuestLost { write, .. },
        ) => Some(write),
        _ => None,
    }
}

fn begins_write(command: &Command) -> bool {
    matches!(command.what, StepKind::Choice(Action::Lvm { step: LvmStep::Write { .. }, .. }))
}

/// Groups the indices of a plan's commands into units that can only be removed together: the steps of one write, and
/// those of one command of LVM. Any other command is a unit of its own.
pub(super) fn units(commands: &[Command]) -> Vec<Vec<usize>> {
    let (mut units, mut writes, mut under_way) = (Vec::<Vec<usize>>::new(), Vec::new(), BTreeMap::new());
    for (index, command) in commands.iter().enumerate() {
        let mut unit = write_of(&mut command.clone()).and_then(|write| writes.get(*write as usize).copied());
        writes.extend(begins_write(command).then_some(units.len()));
        if let StepKind::Choice(action) = &command.what {
            if is_of_command(action) {
                unit = Some(*under_way.entry(action.host()).or_insert(units.len()));
            }
            // A reset by the watchdog is no command of a plan, but the boot after it is.
            if ends_command(action) || matches!(action, Action::PowerOn { .. }) {
                under_way.remove(&action.host());
            }
        }
        match unit.and_then(|unit| units.get_mut(unit)) {
            Some(unit) => unit.push(index),
            None => units.push(vec![index]),
        }
    }
    units
}

/// Removes the commands with these indices. The world numbers all writes in order, so later writes get new numbers.
pub(super) fn remove(commands: &mut Vec<Command>, indices: &BTreeSet<usize>) {
    let writes = commands.iter().enumerate().filter(|(_, command)| begins_write(command));
    let gone = (0..).zip(writes).filter(|(_, (index, _))| indices.contains(index)).map(|(write, _)| write);
    let gone = gone.collect::<Vec<u64>>();
    let mut index = 0..;
    commands.retain(|_| index.next().is_some_and(|index| !indices.contains(&index)));
    for write in commands.iter_mut().filter_map(write_of) {
        *write -= gone.partition_point(|gone| gone < write) as u64;
    }
}
