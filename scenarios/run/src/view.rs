//! What a user's test or invariant can read of a world, by the names in its scenario.

use lease_core::api::{Mode, Place};
use lease_core::format::{DeltaLease, HostBlock, Leader};
use lease_core::numbers::HostId;
use lease_core::profile::Formats;
use model::setup::{Host, LockspaceIx, ResourceIx, Setup};
use model::{Instant, World};
use std::fmt;
use std::time::Duration;

/// The true state of the cluster at one moment, which no real host could see.
///
/// Unless the scenario names them, its hosts are `"A"`, `"B"`, … and its leases `"R1"`, `"R2"`, …. If two lockspaces have
/// a lease of the same name, write `"LOCKSPACE:NAME"`.
///
/// # Panics
///
/// Each method panics for a name that the scenario lacks, with a list of those that it has.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct View<'a> {
    world: &'a World,
    now: Instant,
}

/// The sector in which the winner of a ballot records the owner of a lease.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct LeaderRecord<'a> {
    /// sanlock's `lver`. Each ballot that chooses an owner raises it. 0: the lease was never owned.
    pub version: u64,
    /// The host that the record names, even if it has died since. After a contended ballot, its release may show only in
    /// [its dblock](BallotRecord::is_released). `None`: the lease is free, or no host of the scenario has that id.
    pub owner: Option<&'a str>,
    /// The [generation](HostRecord::generation) of the host that has won this version.
    pub generation: u64,
}

/// The sector in which one host takes part in the ballots for a lease: its *dblock* of Disk Paxos.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct BallotRecord<'a> {
    /// The version that the host's last ballot was about.
    pub version: u64,
    /// The highest ballot number that the host has begun.
    pub mbal: u64,
    /// The ballot in which it has voted. 0: none.
    pub bal: u64,
    /// The owner for which it has voted.
    pub vote: Option<&'a str>,
    /// Whether the host has released that version.
    pub is_released: bool,
}

/// The sector that a host renews to show that it is alive: its *delta lease*.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct HostRecord {
    /// Each join raises it. 0: no host has joined with this id.
    pub generation: u64,
    /// The second on the host's own clock at its last renewal. 0: the host has left, or never joined.
    pub timestamp: u64,
}

pub fn of(world: &World, now: Instant) -> View<'_> {
    View { world, now }
}

/// Returns the host with this name, or the message for an unknown one.
pub fn host_named(setup: &Setup, name: &str) -> Result<Host, String> {
    let known = || setup.hosts.iter().map(|host| host.label.clone()).collect();
    setup.host_labelled(name).ok_or_else(|| unknown("host", known(), name))
}

/// Returns the lease with this name, or the message for an unknown or ambiguous one.
pub fn lease_named(setup: &Setup, name: &str) -> Result<ResourceIx, String> {
    let mut named = leases(setup).filter(|lease| setup.resource(*lease).name.text() == name.as_bytes());
    match (named.next(), named.next()) {
        (Some(lease), None) => Ok(lease),
        _ => leases(setup)
            .find(|lease| setup.resource_text(*lease) == name)
            .ok_or_else(|| unknown("lease", lease_names(setup), name)),
    }
}

fn leases(setup: &Setup) -> impl Iterator<Item = ResourceIx> + use<> {
    (0..setup.leases() as u16).map(ResourceIx)
}

fn lease_names(setup: &Setup) -> Vec<String> {
    let name = |lease| setup.resource(lease).name;
    let is_unique = |lease| leases(setup).all(|other| other == lease || !name(other).same(&name(lease)));
    leases(setup).map(|it| if is_unique(it) { name(it).shown().to_string() } else { setup.resource_text(it) }).collect()
}

fn unknown(kind: &str, known: Vec<String>, found: &str) -> String {
    let known = if known.is_empty() { "it has none".to_owned() } else { known.join(", ") };
    format!("expected a {kind} of the scenario ({known}), found {found:?}")
}

#[track_caller]
fn known<T>(found: Result<T, String>) -> T {
    match found {
        Ok(found) => found,
        Err(why) => panic!("{why}"),
    }
}

impl<'a> View<'a> {
    /// Returns the simulated time since the run began.
    pub fn elapsed(&self) -> Duration {
        Duration::from_micros(self.now.0)
    }

    /// Returns the names of all hosts.
    pub fn hosts(&self) -> Vec<&'a str> {
        self.world.hosts().map(|host| self.world.label(host)).collect()
    }

    /// Returns the names of all leases.
    pub fn leases(&self) -> Vec<String> {
        lease_names(self.setup())
    }

    /// Whether the host has power. A run begins with all hosts off, and they boot by themselves.
    #[track_caller]
    pub fn is_up(&self, host: &str) -> bool {
        self.world.is_up(known(host_named(self.setup(), host)))
    }

    /// Whether the host's sanlock has joined all lockspaces, without which it refuses each acquire. That takes up to a minute
    /// after the run begins, and minutes after a crash. It ends when the host has lost its storage for too long.
    #[track_caller]
    pub fn has_joined(&self, host: &str) -> bool {
        self.is_member(known(host_named(self.setup(), host)))
    }

    /// Whether each host [has joined](View::has_joined).
    pub fn all_joined(&self) -> bool {
        self.world.hosts().all(|host| self.is_member(host))
    }

    /// Returns the hosts on which a process uses the lease exclusively: it was granted the lease, and has neither asked for
    /// its release nor died. More than one is a split brain.
    #[track_caller]
    pub fn owners(&self, lease: &str) -> Vec<&'a str> {
        self.users(known(lease_named(self.setup(), lease)), Mode::Exclusive)
    }

    /// Returns the hosts on which a process uses the lease in shared mode.
    #[track_caller]
    pub fn sharers(&self, lease: &str) -> Vec<&'a str> {
        self.users(known(lease_named(self.setup(), lease)), Mode::Shared)
    }

    /// Decodes the leader record of a lease as it is on the disk. `None`: it is damaged.
    #[track_caller]
    pub fn leader(&self, lease: &str) -> Option<LeaderRecord<'a>> {
        let lease = self.setup().resource(known(lease_named(self.setup(), lease)));
        let (sector, lockspace) = (self.sector(lease.place, 0), &self.setup().lockspace(lease.lockspace).name);
        let leader =
            Leader::read_as(Formats::Sanlock5, sector, lockspace, &lease.name, Leader::peek(sector).1.owner_id);
        leader.ok().map(|leader| LeaderRecord {
            version: leader.lver.0,
            owner: self.host_with(lease.lockspace, leader.owner_id).filter(|_| !leader.timestamp.is_free()),
            generation: leader.owner_generation.0,
        })
    }

    /// Decodes the dblock of a host for a lease. `None`: it is damaged.
    #[track_caller]
    pub fn ballot(&self, lease: &str, host: &str) -> Option<BallotRecord<'a>> {
        let lease = self.setup().resource(known(lease_named(self.setup(), lease)));
        let id = self.id_of(lease.lockspace, known(host_named(self.setup(), host)))?;
        let block = HostBlock::read(self.sector(lease.place, lease.geometry.block_offset(id))).ok()?;
        let vote = self.host_with(lease.lockspace, block.inp);
        Some(BallotRecord {
            version: block.lver.0,
            mbal: block.mbal.0,
            bal: block.bal.0,
            vote,
            is_released: block.released(),
        })
    }

    /// Decodes the record of a host in the lockspace to which `lease` belongs. `None`: it is damaged.
    #[track_caller]
    pub fn host_record(&self, lease: &str, host: &str) -> Option<HostRecord> {
        let index = self.setup().resource(known(lease_named(self.setup(), lease))).lockspace;
        let (lockspace, id) =
            (self.setup().lockspace(index), self.id_of(index, known(host_named(self.setup(), host)))?);
        let sector = self.sector(lockspace.place, lockspace.geometry.delta_offset(id));
        let record = DeltaLease::read_as(Formats::Sanlock5, sector, &lockspace.name).ok()?;
        Some(HostRecord { generation: record.owner_generation.0, timestamp: record.timestamp.0 })
    }

    fn setup(&self) -> &'a Setup {
        self.world.setup()
    }

    fn is_member(&self, host: Host) -> bool {
        let memberships = &self.setup().hosts[usize::from(host.0)].memberships;
        self.world.is_up(host) && memberships.iter().all(|it| self.world.has_joined(host, it.lockspace))
    }

    fn users(&self, lease: ResourceIx, mode: Mode) -> Vec<&'a str> {
        let uses = |host| self.world.processes(host).flat_map(|(_, process)| &process.uses);
        let users = self.world.hosts().filter(|host| uses(*host).any(|it| (it.resource, it.mode) == (lease, mode)));
        users.map(|host| self.world.label(host)).collect()
    }

    fn sector(&self, area: Place, offset: u64) -> &'a [u8] {
        let disk = self.world.disk(area.disk);
        disk.platter().sector((area.offset + offset) / u64::from(disk.sector_size()))
    }

    fn id_of(&self, lockspace: LockspaceIx, host: Host) -> Option<HostId> {
        let memberships = &self.setup().hosts[usize::from(host.0)].memberships;
        memberships.iter().find(|member| member.lockspace == lockspace).map(|member| member.host_id)
    }

    fn host_with(&self, lockspace: LockspaceIx, id: HostId) -> Option<&'a str> {
        self.world.hosts().find(|host| self.id_of(lockspace, *host) == Some(id)).map(|host| self.world.label(host))
    }
}

impl fmt::Debug for View<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hosts =
            |is: fn(&Self, &str) -> bool| Vec::from_iter(self.hosts().into_iter().filter(|host| is(self, host)));
        let mut text = f.debug_struct("View");
        text.field("elapsed", &self.elapsed())
            .field("up", &hosts(Self::is_up))
            .field("joined", &hosts(Self::has_joined));
        for lease in self.leases() {
            text.field(&lease, &format_args!("owners {:?}, {:?}", self.owners(&lease), self.leader(&lease)));
        }
        text.finish()
    }
}
