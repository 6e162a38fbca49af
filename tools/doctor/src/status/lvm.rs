//! Describes and checks the locks in the output of `lvmlockctl -i`, in the words of LVM.

use super::lockspace::GIVE_UP;
use crate::findings::Finding;
use explain::procedures::{REMOVE_AND_DROP, REPEAT_FENCING};
use inputs::status::lvm::{Fencing, Group, Lock, Locks, Mode, Process, Subject};
use lease_core::printable::shown;
use std::collections::BTreeMap;

/// What `lvs` calls each logical volume, by UUID.
pub(crate) type VolumeNames<'a> = BTreeMap<&'a str, &'a str>;

fn name(group: &Group) -> String {
    if group.name.is_empty() { "the volume group".to_owned() } else { format!("volume group {}", shown(&group.name)) }
}

fn label(group: &Group, lock: &Lock, volumes: &VolumeNames<'_>) -> String {
    match &lock.subject {
        Subject::Global => format!("the global lock (in {})", name(group)),
        Subject::Volume(uuid) => {
            let volume = volumes.get(uuid.as_str()).map_or(uuid.clone(), |name| format!("{name} ({uuid})"));
            format!("the lock of logical volume {} in {}", shown(&volume), name(group))
        }
        _ => format!("the lock of {}", name(group)),
    }
}

/// Names a command of LVM.
fn command(process: Option<&Process>) -> String {
    process.map_or("a command".to_owned(), |process| format!("{} (pid {})", shown(&process.name), process.pid))
}

/// Says how and by whom a lock is held, as the end of a sentence.
fn describe(lock: &Lock) -> String {
    let how = match lock.mode {
        Mode::Exclusive => "is held exclusively",
        Mode::Shared => "is held shared",
        _ => return "is not held by this host".to_owned(),
    };
    match (&lock.subject, &lock.process) {
        (Subject::Volume(_), _) => format!("{how} by this host"),
        (_, None) => format!("{how} by no process (pid 0)"),
        (_, Some(process)) => format!("{how} by {}", command(Some(process))),
    }
}

/// Returns a line for the group, and one for each of its locks and operations.
pub(super) fn lines(group: &Group, volumes: &VolumeNames<'_>) -> Vec<String> {
    let locks = group.locks.iter().filter(|lock| !lock.is_waiting);
    let locks = locks.map(|lock| format!("{} {}", label(group, lock, volumes), describe(lock)));
    let operations = group.operations.iter().map(|(operation, process)| {
        format!("{} waits for the operation \"{}\" in {}", command(process.as_ref()), shown(operation), name(group))
    });
    [format!("lvmlockd has {}", name(group))].into_iter().chain(locks).chain(operations).collect()
}

/// Reports the groups that lvmlockd has given up, or is just giving up. `on` follows the name of anything on this host.
pub(super) fn given_up(on: &str, locks: &Locks) -> Vec<Finding> {
    let is_giving_up = |group: &&Group| group.operations.iter().any(|(name, _)| name == "kill_vg" || name == "drop_vg");
    let marked = locks.given_up.iter().filter(|(_, is_given_up)| **is_given_up).map(|(name, _)| name);
    let names = marked.chain(locks.groups.iter().filter(is_giving_up).map(|group| &group.name));
    let what = "this host has lost its locks: lvmlockd has given the group up (kill_vg or drop_vg), and grants no \
        lock there. A volume that is still active can be written to while another host has it";
    let finding = |name: &String| Finding::wrong("group-killed", format!("volume group {}{on}", shown(name)), what);
    names.map(|name| finding(name).advise(GIVE_UP).by(&[&REMOVE_AND_DROP])).collect()
}

/// Reports locks that no command will release, commands that wait, and hosts that are being fenced. `on` follows the
/// name of anything on this host.
pub(super) fn check(on: &str, group: &Group, volumes: &VolumeNames<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    let held = || group.locks.iter().filter(|lock| !lock.is_waiting && lock.mode != Mode::Unlocked);
    let waiting = || group.locks.iter().filter(|lock| lock.is_waiting);
    // The lock of a logical volume lasts while the volume is active. The others last for one command.
    let is_left_over = |lock: &Lock| lock.process.is_none() && !matches!(lock.subject, Subject::Volume(_));
    for lock in held().filter(|lock| is_left_over(lock)) {
        let waiters = waiting().filter(|waiter| waiter.subject == lock.subject);
        let waiters = waiters.map(|waiter| format!(", and {} waits for it", command(waiter.process.as_ref())));
        let what = format!("it {}{}", describe(lock), waiters.collect::<String>());
        let advice =
            "if it stays so, it blocks LVM's commands on all hosts. `lvmlockctl --dump` shows which command took it";
        found.push(
            Finding::wrong("lock-without-process", format!("{}{on}", label(group, lock, volumes)), what).advise(advice),
        );
    }
    for waiter in waiting() {
        let conflicts =
            |lock: &&Lock| lock.subject == waiter.subject && [lock.mode, waiter.mode].contains(&Mode::Exclusive);
        let (why, advice) = match (waiter.fence_owner, held().find(conflicts)) {
            (Some(owner), _) => (format!("host id {owner} owns it and has failed"), "lvmlockd fences that host first"),
            (None, Some(lock)) if is_left_over(lock) => continue,
            (None, Some(lock)) => {
                (format!("it {}", describe(lock)), "if the wait lasts, find out what the holder waits for")
            }
            (None, None) => (
                "nothing on this host blocks it".to_owned(),
                "another host may hold it, or the storage is slow: look at `lvmlockctl -i` on the other hosts, and at \
                 `sanlock client gets -h 1`",
            ),
        };
        let what = format!("{} waits for it: {why}", command(waiter.process.as_ref()));
        found
            .push(Finding::open("lock-awaited", format!("{}{on}", label(group, waiter, volumes)), what).advise(advice));
    }
    for (id, fencing) in &group.fenced {
        let place = format!("host id {id} of {}{on}", name(group));
        found.push(match fencing {
            Fencing::Removed => Finding::note("host-fenced", place, "lvmlockd has removed its reservation key"),
            Fencing::Failed => Finding::wrong(
                "fencing-failed",
                place,
                "lvmlockd could not remove its reservation key: it may still write",
            )
            .by(&[&REPEAT_FENCING]),
            _ => Finding::open("host-being-fenced", place, "lvmlockd is removing its reservation key"),
        });
    }
    found
}
