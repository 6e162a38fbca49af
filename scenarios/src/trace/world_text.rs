//! Describes as text the world of a recorded run at some time: its hosts, their processes, and its disks. It replays
//! the trace up to that time. `leaselab replay --at` prints this.

use crate::trace::replay::Player;
use crate::trace::run::Run;
use crate::trace::{BadTrace, Trace};
use lease_core::api::{ClientId, DiskId, Holding, Mode};
use lease_core::format::{DeltaLease, HostBlock, Leader, SectorKind};
use lease_core::numbers::{HostId, Mbal};
use lease_core::profile::Formats;
use model::Instant;
use model::action::Part;
use model::setup::{Host, Setup};
use model::world::{Use, World};
use scenario_run::case::Case;
use sim_disk::Io;
use std::fmt::Write;

/// Describes the world of a trace after all events up to `at`: which hosts are up, which process uses which resource,
/// and what is on the platter.
pub fn world_at(trace: &Trace, case: &Case<'_>, at: Instant) -> String {
    world_of(trace, case, at).expect("the lines of a trace are in memory")
}

/// Describes the world like [`world_at`], for a run whose lines need not be in memory.
///
/// # Errors
///
/// If the lines cannot be read.
pub fn world_of(run: &dyn Run, case: &Case<'_>, at: Instant) -> Result<String, BadTrace> {
    let mut nobody = ();
    let mut player = Player::of_trace(run.head(), case, &mut nobody);
    player.play(run, at)?;
    let mut text = String::new();
    let written = write!(text, "At {at}, after {} of {} actions", player.actions(), run.head().actions);
    written.expect("a string takes everything");
    if let Some(verdict) = player.verdict() {
        text += &format!("; the run is over: {verdict}");
    }
    text.push('\n');
    text += &describe_world(player.world());
    Ok(text)
}

fn describe_world(world: &World) -> String {
    let mut text = String::new();
    for host in world.hosts() {
        text += &describe_host(world, host);
    }
    for index in 0..world.disks().len() {
        text += &describe_disk(world, DiskId(index as u8));
    }
    text
}

/// Describes a host in lines: its clock, daemon and watchdog, its stalled parts, its processes, and what its daemon
/// holds.
fn describe_host(world: &World, host: Host) -> String {
    let label = world.label(host);
    if !world.is_up(host) {
        return format!("{label} is off\n");
    }
    let mut text = format!("{label} is up, its clock shows {}", Instant(world.clock(host).micros()));
    text += if world.daemon_up(host) { "; the daemon runs" } else { "; no daemon" };
    text += if world.wdmd_up(host) { ", wdmd runs" } else { ", no wdmd" };
    match world.fire_due(host) {
        Instant::NEVER => text += "; its watchdog does not count\n",
        at => text += &format!("; its watchdog fires at {at} unless it is pinged\n"),
    }
    for (part, since) in world.stalled(host) {
        let part = match part {
            Part::Task(task) => format!("the daemon's task {task:?}"),
            Part::Daemon => "the daemon".to_owned(),
            Part::Wdmd => "wdmd".to_owned(),
            Part::Host => "everything".to_owned(),
            Part::Process(process) => format!("process {}", process.0),
        };
        text += &format!("  {part} stands still since {since}\n");
    }
    for (process, state) in world.processes(host) {
        let mut words = Vec::new();
        for Use { resource, lver, .. } in &state.uses {
            words.push(format!("uses {} at version {lver}", world.setup().resource_text(*resource)));
        }
        if !state.connected {
            words.push("not connected".to_owned());
        }
        if state.waiting > 0 {
            words.push("waits for an answer".to_owned());
        }
        if let Some(signal) = state.signalled {
            words.push(format!("was sent SIG{}", format!("{signal:?}").to_uppercase()));
        }
        let words = if words.is_empty() { "idle".to_owned() } else { words.join(", ") };
        text += &format!("  {label}.{}: {words}\n", process.0);
    }
    for (client, Holding { lockspace, resource, lver, mode }) in
        world.engine(host).into_iter().flat_map(|engine| engine.holdings())
    {
        let client = match client {
            ClientId::ADMIN => "the agent".to_owned(),
            client => format!("{label}.{}", client.0),
        };
        let mode = if mode == Mode::Shared { ", shared" } else { "" };
        text += &format!("  the daemon holds {lockspace}:{resource} at version {lver} for {client}{mode}\n");
    }
    text
}

/// Describes a disk in lines: the delta leases of the hosts, the leaders and dblocks of the resources, and the I/Os
/// in flight.
fn describe_disk(world: &World, id: DiskId) -> String {
    let (setup, disk) = (world.setup(), world.disk(id));
    let mut text = format!("d{}", id.0);
    match disk.replicas().len() {
        // The usual disk has one replica, which needs no mention.
        1 => {}
        replicas => text += &format!(" has {replicas} replicas that go their own ways; this is the first"),
    }
    text.push('\n');
    let record = |offset: u64| disk.platter().sector(offset / u64::from(disk.sector_size()));

    // The delta lease of each host id in use.
    for (index, space) in setup.lockspaces.iter().enumerate() {
        if space.place.disk != id {
            continue;
        }
        let members = setup.hosts.iter().flat_map(|host| &host.memberships);
        let members = members.filter(|member| usize::from(member.lockspace.0) == index);
        let mut ids = members.map(|member| member.host_id).collect::<Vec<_>>();
        ids.sort_unstable();
        ids.dedup();
        for host_id in ids {
            let offset = space.place.offset + (host_id.0 - 1) * u64::from(space.geometry.sector());
            text += &format!("  {} host id {host_id}: ", space.name);
            text += &match DeltaLease::read_as(Formats::Sanlock5, record(offset), &space.name) {
                Err(why) => format!("damaged: {why}\n"),
                Ok(lease) if lease.owner_generation.0 == 0 => "never owned\n".to_owned(),
                Ok(lease) => {
                    let DeltaLease { owner_name, owner_generation, timestamp, .. } = &lease;
                    let stamp = if timestamp.is_free() { "free".to_owned() } else { format!("stamp {timestamp}") };
                    format!("{stamp}, generation {owner_generation} of {owner_name}\n")
                }
            };
        }
    }

    // The leader of each resource, and the blocks that are not empty.
    for resource in setup.resources.iter().filter(|resource| resource.place.disk == id) {
        let space = &setup.lockspace(resource.lockspace).name;
        text += &format!("  {space}:{}: ", resource.name);
        // `Leader::read` needs a host id. Take the one in the record itself.
        let (_, leader) = Leader::peek(record(resource.place.offset));
        text += &match Leader::read_as(
            Formats::Sanlock5,
            record(resource.place.offset),
            space,
            &resource.name,
            leader.owner_id,
        ) {
            Err(why) => format!("damaged: {why}\n"),
            Ok(leader) if leader.lver.0 == 0 => "never owned\n".to_owned(),
            Ok(Leader { lver, owner_id, owner_generation, timestamp, .. }) => {
                let free = if timestamp.is_free() { ", free, last of" } else { " of" };
                format!("version {lver}{free} host id {owner_id}, generation {owner_generation}\n")
            }
        };
        for host_id in (1..=resource.geometry.max_hosts()).map(HostId) {
            let offset = resource.place.offset + resource.geometry.block_offset(host_id);
            if offset < disk.platter().size() && !record(offset).is_empty() {
                text += &format!("    block of host id {host_id}: {}\n", describe_block(record(offset)));
            }
        }
    }

    // The I/Os in flight.
    for (io, state) in disk.in_flight() {
        text += &format!("  io {} under way: {}\n", io.0, describe_io(setup, id, disk.sector_size(), state));
    }
    text
}

/// Describes the sector of one host in a resource: its dblock, and its mark as a sharer.
fn describe_block(sector: &[u8]) -> String {
    let block = match HostBlock::read(sector) {
        Ok(block) => block,
        Err(why) => return format!("damaged: {why}"),
    };
    let mut words = Vec::new();
    if block.mbal != Mbal(0) {
        words.push(format!("version {}, mbal {}", block.lver, block.mbal));
    }
    words.push(match block.inp {
        HostId::NONE => "no vote".to_owned(),
        owner => format!("vote for host id {owner} (generation {}) in ballot {}", block.inp2, block.bal),
    });
    if block.released() {
        words.push("released".to_owned());
    }
    if block.mode.shared() {
        words.push(format!("shared by generation {}", block.mode.generation));
    }
    words.join(", ")
}

/// Describes an I/O in flight: whether it reads or writes, its host, the record that it is for, and how far it has got.
fn describe_io(setup: &Setup, disk: DiskId, sector_size: u32, io: &Io) -> String {
    let offset = io.start() * u64::from(sector_size);
    let record = setup.record_at(disk, offset).map(|(area, kind)| (setup.area_text(area), kind));
    let what = match (record, io.count()) {
        (Some((name, SectorKind::Delta(host_id))), 1) => format!("of host id {host_id}'s lease in {name}"),
        (Some((name, SectorKind::Leader)), 1) => format!("of the leader of {name}"),
        (Some((name, SectorKind::HostBlock(host_id))), 1) => format!("of host id {host_id}'s block of {name}"),
        (Some((name, _)), _) => format!("of {name}"),
        (None, _) => format!("at byte {offset}"),
    };
    let kind = if io.is_write() { "a write" } else { "a read" };
    let moved = match (io.is_untouched(), io.is_whole(), io.is_write()) {
        (_, true, true) => "landed",
        (_, true, false) => "sampled",
        (true, ..) => "nothing moved yet",
        _ => "a part moved",
    };
    let host = setup.hosts.get(usize::from(io.path().0)).map_or("nobody", |host| &host.label);
    // A ghost is an I/O whose host or daemon is gone.
    let waits = if io.is_ghost() { ", nobody waits for it" } else { "" };
    format!("{kind} by {host} {what}, {moved}{waits}")
}
