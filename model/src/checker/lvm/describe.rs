//! States and steps of a volume group in words.

use super::parts::path_of;
use super::state::{Action, Membership, State, Step, Turn};
use super::{GROUP, Lvm};
use crate::lvm::{Call, GroupState, LvmCommand, LvmStep};
use crate::setup::{Host, ResourceIx};
use lease_core::api::{DiskId, HostState, Mode, Orphan, Request};
use sim_disk::Key;

/// Describes each host in one line: its services, its locks, its paths and its keys.
pub(super) fn state(space: &Lvm, state: &State) -> String {
    let line = |host: Host| {
        let (node, lvmlockd) = (state.host(host), state.lvmlockd(space, host));
        let seen = match node.seen {
            HostState::Live => "LIVE",
            HostState::Fail => "FAIL",
            HostState::Dead => "DEAD",
            HostState::Free | HostState::Unknown => "FREE",
        };
        let mut words = vec![format!("generation {} is {seen}", node.generation)];
        let troubles = [
            (!node.is_up, "off"),
            (node.is_up && !lvmlockd.runs(), "no lvmlockd"),
            (lvmlockd.runs() && lvmlockd.state(GROUP) != GroupState::Started, "the group is not started"),
            (node.membership == Membership::Failing, "the lockspace has failed"),
        ];
        words.extend(troubles.iter().filter(|(applies, _)| *applies).map(|(_, words)| (*words).to_owned()));
        words.extend(lvmlockd.command().map(|command| format!("runs {}", command.words(&space.setup))));
        for lock in space.setup.lvm.all_locks() {
            let (subject, hold) = (subject(space, lock), node.lock(lock).hold);
            let orphan = if hold.is_some_and(|hold| hold.is_orphan) { " as an orphan" } else { "" };
            words.extend(hold.map(|hold| format!("locks {subject} {}{orphan}", in_mode(hold.mode))));
            words.extend(state.open_mode(space, host, lock).map(|mode| format!("uses {subject} {}", in_mode(mode))));
        }
        for disk in &space.group().disks {
            words.extend((!state.reaches(space, host, *disk)).then(|| format!("no path to {}", name(*disk))));
            let key = state.disk(space, *disk).key(path_of(host));
            words.extend(key.map(|key| format!("{} on {}", key_words(key), name(*disk))));
        }
        format!("{}: {}\n", space.setup.label(host), words.join("; "))
    };
    space.hosts().map(line).collect()
}

/// Describes an action in one line. A step of a command is described by its call that is not silent, and by its end.
pub(super) fn action(space: &Lvm, state: &State, action @ Action { host, step }: Action) -> String {
    let label = space.setup.label(host);
    let mut words = vec![match step {
        Step::Run { turn, .. } => {
            let begun = state.clone().choose(space, host, turn).map(|(verb, lock)| LvmCommand { verb, lock });
            let command = begun.or(state.lvmlockd(space, host).command()).map(|it| it.words(&space.setup));
            let verb = if turn == Turn::GoOn { "continues" } else { "begins" };
            format!("{label} {verb} {}", command.unwrap_or_default())
        }
        Step::Write(lock) => format!("a write of {label} reaches {}", subject(space, lock)),
        Step::Fail => format!("{label} has not renewed for too long"),
        Step::Reset => format!("the watchdog resets {label}"),
        Step::Expire => format!("the locks of {label} expire"),
        Step::Mend(disk) => format!("the path of {label} to {} returns", name(disk)),
        Step::SeemFailed => format!("others see {label} as FAIL, although it has not given its lockspace up"),
        Step::Revive => format!("others see that {label} renews"),
        Step::Boot => format!("{label} boots"),
        Step::StartLvmlockd => format!("lvmlockd starts on {label}"),
        Step::Cut(disk) => format!("the path of {label} to {} fails", name(disk)),
        Step::LosePower => format!("{label} loses power"),
        Step::KillLvmlockd => format!("lvmlockd is killed on {label}"),
        Step::ForgetKeys => "the disks forget their keys".to_owned(),
    }];
    state.after(space, action, &mut |_, call, reply| {
        let result = if reply.is_err() { ", in vain" } else { "" };
        words.extend(call_words(space, call).map(|call| call + result));
    });
    // Repeated requests are named once.
    words.dedup();
    words.join("; ")
}

/// Describes a call. `None`: it is silent, and does not end the command.
fn call_words(space: &Lvm, call: &Call) -> Option<String> {
    let named = |resource| subject(space, space.lock_named(resource));
    Some(match *call {
        Call::Step(LvmStep::End { outcome, .. }) => format!("the command {}", outcome.words()),
        _ if space.is_silent(call) => return None,
        Call::Ask(_, Request::AddLockspace { .. }) => "it joins the lockspace".to_owned(),
        Call::Ask(_, Request::MarkDead { host_id, .. }) => format!("it marks host id {} dead", host_id.0),
        Call::Ask(_, Request::Acquire { resource, terms, .. }) => {
            let verb = if terms.orphan == Orphan::Only { "adopts the lock of" } else { "locks" };
            format!("it {verb} {} {}", named(resource), in_mode(terms.mode))
        }
        Call::Ask(_, Request::Convert { resource, .. }) => format!("it converts the lock of {}", named(resource)),
        Call::Ask(_, Request::Release { resource, .. }) => format!("it unlocks {}", named(resource)),
        Call::Step(LvmStep::Open { lock, mode }) => format!("it uses {} {}", subject(space, lock), in_mode(mode)),
        Call::Step(LvmStep::Close { lock }) => format!("it stops using {}", subject(space, lock)),
        Call::Step(LvmStep::Write { lock }) => format!("it writes to {}", subject(space, lock)),
        Call::Step(LvmStep::Register { disk, key }) => format!("it registers {} on {}", key_words(key), name(disk)),
        Call::Step(LvmStep::Preempt { disk, key }) => format!("it removes {} from {}", key_words(key), name(disk)),
        _ => return None,
    })
}

fn subject(space: &Lvm, lock: ResourceIx) -> String {
    space.setup.lvm.lock(lock).subject()
}

const fn in_mode(mode: Mode) -> &'static str {
    match mode {
        Mode::Exclusive => "exclusively",
        Mode::Shared => "in shared mode",
    }
}

fn name(disk: DiskId) -> String {
    format!("disk {}", disk.0)
}

fn key_words(key: Key) -> String {
    format!("key {:#x}", key.0)
}
