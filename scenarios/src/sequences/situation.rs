//! What a sequence has led to. Two sequences with the same situation have the same continuations, so a search extends
//! only the first.
//!
//! A situation has the whole memory of both daemons apart from times and versions, the processes, the owner, name and
//! marks of the lease on disk, and the faults so far. It lacks the votes on disk, which the worlds of ballots search.

use super::alphabet::{Actor, Effect, Letter, When, letters};
use super::script::{Script, Sequence};
use lease_core::api::DiskId;
use lease_core::format::{Leader, ModeBlock, Name};
use lease_core::numbers::{HostId, Lver, Mbal, Numbers, Second, Stamp, Time, Visit};
use model::checker::intern::content_hash;
use model::setup::{Host, Process, ResourceIx};
use model::{Action, World};

pub(super) struct Situation {
    pub(super) hash: u64,
    /// The steps that can follow.
    pub(super) next: Vec<Letter>,
}

/// Keeps of each number only whether it is zero, where that has a meaning.
struct Blur;

impl Numbers for Blur {
    fn time(&mut self, time: &mut Time) {
        *time = Time::default();
    }

    fn second(&mut self, second: &mut Second) {
        second.0 = second.0.min(1);
    }

    fn stamp(&mut self, _: HostId, stamp: &mut Stamp) {
        stamp.0 = stamp.0.min(1);
    }

    fn lver(&mut self, lver: &mut Lver) {
        lver.0 = 0;
    }

    fn mbal(&mut self, mbal: &mut Mbal) {
        mbal.0 = 0;
    }
}

impl Situation {
    pub(super) fn of(world: &World, sequence: &Sequence, script: &Script) -> Situation {
        let next: Vec<Letter> = letters().filter(|letter| can_follow(*letter, world, sequence, script)).collect();
        let letters = sequence.steps.iter().map(|step| step.letter);
        let mut lasting: Vec<String> =
            letters.filter(|it| matches!(it.row.effect, Effect::Fault | Effect::Registers)).map(Letter::word).collect();
        lasting.sort_unstable();
        let hosts = [Host(0), Host(1)].map(|host| hash_of_host(world, host));
        let children = [0, 1].map(|process| has_child(world, Host(0), Process(process)));
        let may_leave_child = next.iter().filter(|letter| letter.row.when == When::MayLeaveChild).count();
        let known = (sequence.kind, lasting, script.is_renamed, may_leave_child);
        Situation { hash: content_hash(&(known, hosts, children, hash_of_lease(world))), next }
    }
}

fn hash_of_host(world: &World, host: Host) -> u64 {
    let engine = world.engine(host).cloned().map(|mut engine| {
        engine.forget(world.clock(host));
        engine.visit(&mut Blur);
        engine
    });
    // A connected process without a lease or a request is as good as a new one.
    let busy = world.processes(host).filter(|(_, it)| !it.uses.is_empty() || it.waiting > 0 || !it.connected);
    let processes = busy.map(|(process, it)| {
        (process, it.connected, it.signalled, it.waiting, it.uses.iter().map(|used| used.mode).collect::<Vec<_>>())
    });
    content_hash(&(engine, processes.collect::<Vec<_>>()))
}

fn hash_of_lease(world: &World) -> u64 {
    let (area, platter) = (world.setup().resource(ResourceIx(0)), world.disk(DiskId(0)).platter());
    let sector = |offset: u64| platter.sector((area.place.offset + offset) / u64::from(platter.sector_size()));
    let leader = Leader::peek(sector(0)).1;
    let owner = (!leader.timestamp.is_free()).then_some((leader.owner_id, leader.owner_generation, leader.write_id));
    let marks = [1, 2].map(|id| ModeBlock::of_sector(sector(area.geometry.block_offset(HostId(id)))));
    content_hash(&(leader.resource_name, leader.num_hosts, owner, marks))
}

/// Whether a process has ended, and its child runs.
fn has_child(world: &World, host: Host, process: Process) -> bool {
    world.process(host, process).is_none() && world.may(world.now(), &Action::Exit { host, process }).is_ok()
}

fn can_follow(letter: Letter, world: &World, sequence: &Sequence, script: &Script) -> bool {
    let (host, process) = (Host(letter.actor.host()), Process(letter.actor.process().unwrap_or(0)));
    let state = world.process(host, process);
    let is_connected = state.is_some_and(|it| it.connected);
    let holds = is_connected && state.is_some_and(|it| !it.uses.is_empty());
    let is_engaged = |process| {
        has_child(world, host, process)
            || world.process(host, process).is_some_and(|it| !it.uses.is_empty() || it.waiting > 0 || !it.connected)
    };
    // While both processes are alike, only the first acts.
    let is_mirror = letter.actor == Actor::A1 && !is_engaged(Process(0)) && !is_engaged(Process(1));
    let can_ask = || world.daemon_up(host) && (is_connected || state.is_none() && !has_child(world, host, process));
    let applies = match letter.row.when {
        When::Always => true,
        When::First => sequence.steps.is_empty(),
        When::After(word) => sequence.steps.iter().any(|step| step.letter.row.word == word),
        When::IsOffWithTimeout => !world.is_up(host) && world.setup().lockspaces[0].format.has_timeout(),
        When::CanAsk => can_ask(),
        When::IsUnused => {
            can_ask() && world.hosts().flat_map(|host| world.engine(host)).all(|it| it.claims().len() == 0)
        }
        When::Holds => holds,
        When::IsEngaged => is_connected && is_engaged(process),
        When::Runs => is_engaged(process),
        When::MayLeaveChild => {
            holds && script.are_orphans_used && !script.processes[letter.actor as usize].has_plain_lease
        }
    };
    // A process knows under which name it has asked.
    let is_claimed = |name: &Name| (name.text() == b"new") == letter.has_new_name;
    let fits_name = match letter.row.when {
        When::Holds | When::IsEngaged if letter.row.is_request => {
            world.engine(host).is_some_and(|engine| engine.claims().any(|(_, name)| is_claimed(name)))
        }
        _ => script.is_renamed || !letter.has_new_name,
    };
    applies && fits_name && !is_mirror
}
