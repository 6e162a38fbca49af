//! Draws the hosts, disks and areas of a scenario, and the times that matter with their settings.
//!
//! N is the io_timeout of a host, and W the timeout of the watchdogs. Most clusters have short ones: the protocol is
//! the same, and a run has fewer idle seconds.

use super::dice::{Dice, SECOND};
use super::draft::{Draft, Table};
use super::focus::Focus;
use super::leases::Leases;

pub(super) const MIB: u64 = 1 << 20;
pub(super) const LABELS: [&str; 4] = ["A", "B", "C", "D"];

/// Host names that begin alike, and two of the greatest length that differ only in their last byte.
const HOST_NAMES: [&str; 5] = [
    "node",
    "node1",
    "node10",
    "a-host-name-of-the-greatest-length-of-47-bytes1",
    "a-host-name-of-the-greatest-length-of-47-bytes2",
];

/// The same for lockspaces and resources.
const AREA_NAMES: [&str; 5] = [
    "V",
    "V1",
    "V10",
    "a-name-for-an-area-with-the-full-48-bytes-in-it1",
    "a-name-for-an-area-with-the-full-48-bytes-in-it2",
];

/// Versions and generations: small ones, and those next to the end of 8 and of 32 bits.
pub(super) const COUNTS: [u64; 6] = [1, 1, 2, 3, 255, u32::MAX as u64];

pub(super) struct Host {
    pub(super) label: &'static str,
    pub(super) name: String,
    /// The host id in each lockspace.
    pub(super) ids: Vec<u64>,
    /// In seconds.
    pub(super) io_timeout: u64,
    /// In seconds.
    pub(super) kill_grace: u64,
}

impl Host {
    /// Returns N in milliseconds.
    pub(super) fn n(&self) -> u64 {
        self.io_timeout * SECOND
    }
}

pub(super) struct Resource {
    pub(super) lockspace: usize,
    pub(super) name: &'static str,
    /// How often it was acquired before the run.
    pub(super) version: u64,
}

/// What events need to know about the cluster. Times are in milliseconds.
pub(super) struct Cluster {
    pub(super) leases: Leases,
    pub(super) hosts: Vec<Host>,
    pub(super) storages: Vec<&'static str>,
    pub(super) lockspaces: Vec<&'static str>,
    pub(super) resources: Vec<Resource>,
    /// The number of resource indices, all of which are in the first lockspace.
    pub(super) indices: u64,
    /// The sector and area size of the disks, in bytes.
    pub(super) sizes: (u64, u64),
    /// The highest host id that all areas have space for.
    pub(super) max_id: u64,
    /// W.
    pub(super) watchdog: u64,
    /// The longest time of an I/O without a fault.
    pub(super) latency: u64,
    /// The number of autonomous clients on each host.
    pub(super) processes: u64,
}

impl Cluster {
    pub(super) fn draw(
        dice: &Dice,
        focus: Focus,
        leases: Leases,
        is_for_real_programs: bool,
        draft: &mut Draft,
    ) -> Cluster {
        let sizes = if dice.one_in(4) { (4096, dice.pick(&[1, 2, 4, 8, 8]) * MIB) } else { (512, MIB) };
        let mut cluster = Cluster {
            leases,
            hosts: Vec::new(),
            storages: Vec::new(),
            lockspaces: Vec::new(),
            resources: Vec::new(),
            indices: if focus == Focus::Index { dice.pick(&[1, 1, 1, 2]) } else { 0 },
            sizes,
            max_id: max_id(sizes),
            watchdog: if is_for_real_programs { 60 } else { dice.pick(&[10, 12, 20, 20, 30, 60]) } * SECOND,
            latency: match focus {
                Focus::Ballots | Focus::Sharing => dice.pick(&[20, 100, 300, 300, 900]),
                Focus::OneHostId | Focus::Membership => dice.pick(&[1, 20, 300, 900, 2_500]),
                _ => dice.pick(&[1, 20, 20, 100, 500]),
            },
            processes: match focus {
                _ if focus.has_vms() => 0,
                Focus::Sharing | Focus::Fencing => dice.pick(&[1, 2, 2, 3]),
                Focus::OneHostId | Focus::Requests | Focus::Index => dice.pick(&[0, 1]),
                _ => dice.pick(&[1, 1, 2]),
            },
        };
        let mut areas = Draft::default();
        cluster.draw_lockspaces(dice, focus, &mut areas);
        let resources = cluster.draw_resources(dice, focus);
        cluster.draw_hosts(dice, focus, is_for_real_programs, draft);
        draft.0.append(&mut areas.0);
        for table in resources {
            let highest = cluster.highest_id();
            draft.add(table.maybe("num_hosts", dice.rarely(4, &[highest, highest, cluster.max_id.min(highest + 1)])));
        }
        for _ in 0..cluster.indices {
            let index = Table::new("[[index]]").maybe_text("lockspace", cluster.lockspace_key(0));
            draft.add(index.with("max_resources", dice.pick(&[1, 2, 3, 8, 9])));
        }
        cluster
    }

    fn draw_lockspaces(&mut self, dice: &Dice, focus: Focus, draft: &mut Draft) {
        draft.add(with_sizes(Table::new("[disk]"), Some(self.sizes)));
        let has_two = match focus {
            Focus::Failover => false,
            Focus::Fencing | Focus::Messages | Focus::HostedEngine => dice.one_in(2),
            _ => dice.one_in(5),
        };
        self.storages = if has_two && dice.one_in(2) { vec!["SD1", "SD2"] } else { vec!["SD1"] };
        for name in self.storages.iter().filter(|_| focus.has_vms() || self.storages.len() > 1) {
            let mut storage = Table::new("[[storage]]").text("name", name);
            if focus.has_vms() {
                storage = storage.text("kind", dice.word("multipath multipath nfs hard"));
                storage = storage.time("fails_after", dice.near(&[0, 10_000, 24_000, 40_000, 80_000]));
            }
            draft.add(storage);
        }
        let names: &[&str] = if dice.one_in(4) { &AREA_NAMES } else { &["LS", "LS2"] };
        self.lockspaces = if has_two { dice.several(2, names) } else { vec![names[0]] };
        for (index, name) in self.lockspaces.clone().into_iter().enumerate() {
            let storage = self.storages.get(index).filter(|_| index > 0);
            let table = Table::new("[[lockspace]]").text("name", name).maybe_text("storage", storage);
            let table = self.leases.of_lockspace(table);
            draft.add(self.with_place(dice, focus, table, index as u64));
        }
    }

    /// Draws the resources, and returns their tables. Resources of two lockspaces often have the same name.
    fn draw_resources(&mut self, dice: &Dice, focus: Focus) -> Vec<Table> {
        let count = match focus {
            Focus::Ballots | Focus::Sharing | Focus::OneHostId | Focus::Index => dice.pick(&[1, 1, 1, 2]),
            Focus::Pool => 4,
            _ if focus.has_vms() => 3,
            _ => dice.pick(&[1, 2, 2, 3]),
        };
        let names = if dice.one_in(4) { dice.several(4, &AREA_NAMES) } else { vec!["R1", "R2", "R3", "R4"] };
        let mut tables = Vec::new();
        for index in 0..count.max(self.lockspaces.len()) {
            let (lockspace, name) = (index % self.lockspaces.len(), names[index / self.lockspaces.len()]);
            let version = dice.rarely(4, &COUNTS);
            self.resources.push(Resource { lockspace, name, version: version.unwrap_or(0) });
            let table = Table::new("[[resource]]").text("name", name).maybe("version", version);
            let table = table.maybe_text("lockspace", self.lockspace_key(lockspace));
            tables.push(self.with_place(dice, focus, table, 2 + index as u64));
        }
        tables
    }

    /// Sometimes gives the area with this number other sizes than the disk, or an offset beyond 32 bits.
    fn with_place(&mut self, dice: &Dice, focus: Focus, table: Table, number: u64) -> Table {
        // A pool needs the sizes of the disk, and an index has them. A compare-and-write covers one sector of the disk.
        let may_differ = !matches!(focus, Focus::Pool | Focus::Index) && !self.leases.are_caw();
        let sizes = dice.rarely(8, &[self.sizes, (4096, MIB), (4096, 2 * MIB), (4096, 4 * MIB), (4096, 8 * MIB)]);
        let sizes = sizes.filter(|_| may_differ);
        self.max_id = self.max_id.min(sizes.map_or(u64::MAX, max_id));
        with_sizes(table, sizes).maybe("offset", dice.rarely(16, &[(number + 1) << 32]))
    }

    fn draw_hosts(&mut self, dice: &Dice, focus: Focus, is_for_real_programs: bool, draft: &mut Draft) {
        let count = match focus {
            Focus::Ballots | Focus::Sharing => dice.pick(&[2, 3, 3, 3, 4]),
            Focus::Fencing | Focus::Index | Focus::Membership => 2,
            Focus::Failover | Focus::HostedEngine => 3,
            _ => dice.pick(&[2, 2, 3]),
        };
        // Ids next to the end of a byte of the bitmap, of a ballot's read, and of the area.
        let last = self.max_id;
        let edges = [1, 2, 6, 7, 8, 9, 14, 15, 16, 17, 128, last - 1, last];
        // A read is seldom cut between the leader and the blocks of the lowest ids.
        let has_edges = dice.one_in(3) || self.leases.are_caw() && dice.one_in(2);
        let mut ids = if has_edges { dice.several(count, &edges) } else { (1..=count as u64).collect() };
        if focus == Focus::OneHostId {
            let first = ids[0];
            ids[..dice.pick(&[2, 2, count])].fill(first);
        }
        let names = dice.one_in(3).then(|| dice.several(count, &HOST_NAMES));
        let usual = dice.pick(&[3, 3, 4, 5, 5, 10]);
        let io_timeouts = match focus {
            Focus::Failover => vec![usual],
            // Assumption A10: hosts that may want one host id differ by a factor of 2.5 at most.
            Focus::OneHostId => vec![usual, usual, usual + 1, 2 * usual, 5 * usual / 2],
            _ if dice.one_in(2) => vec![usual],
            _ => vec![3, 3, 4, 5, 6, 10, 12],
        };
        // Hosts with equal clocks write equal stamps.
        let clock = dice.rarely(if focus == Focus::OneHostId { 1 } else { 3 }, &[1_000, 5_000, 999_990]);
        let are_alike = focus == Focus::Failover || dice.one_in(3);

        let mut cluster = Table::new("[cluster]").times("starts", 0, dice.pick(&[0, 50, SECOND, 2 * SECOND]));
        if !is_for_real_programs {
            let test_intervals = [1, 2, 3, 5, 10].into_iter().filter(|seconds| 2 * seconds * SECOND <= self.watchdog);
            cluster = cluster.with("watchdog", self.watchdog / SECOND);
            cluster = cluster.with("test_interval", dice.pick(&test_intervals.rev().take(3).collect::<Vec<_>>()));
        }
        draft.add(cluster);
        for index in 0..count {
            let (label, watchdog) = (LABELS[index], self.watchdog / SECOND);
            let name = names.as_ref().map(|names| names[index]);
            let io_timeout = dice.pick(&io_timeouts);
            let kill_grace = dice.pick(&[0, 1, 2, watchdog / 3, watchdog / 2, 2 * watchdog / 3, watchdog]);
            let mut host = Host {
                label,
                name: name.map_or_else(|| format!("host{label}"), str::to_owned),
                ids: vec![ids[index]; self.lockspaces.len()],
                io_timeout,
                kill_grace,
            };
            let mut table = Table::new("[[host]]").with("id", ids[index]).maybe_text("name", name);
            table = table.with("io_timeout", io_timeout).with("kill_grace", kill_grace);
            // In the second lockspace, each host has the id that its neighbour has in the first.
            if let Some(second) = self.lockspaces.get(1).filter(|_| usual % 2 == 1) {
                host.ids[1] = ids[(index + 1) % count];
                table = table.with("ids", format_args!("{{ \"{second}\" = {} }}", host.ids[1]));
            }
            table = table.maybe_time("clock", clock.filter(|_| !dice.one_in(6)).map(|seconds| seconds * SECOND));
            if !are_alike {
                let fewest_workers = if is_for_real_programs { 2 } else { 1 };
                table = table
                    .maybe("generation", dice.rarely(3, &COUNTS))
                    .maybe("drift_ppm", dice.rarely(4, &[-200, 200]))
                    .maybe("workers", dice.rarely(4, &[fewest_workers, 2, 3]))
                    .maybe("read_extend", dice.rarely(5, &[0, 1, io_timeout - 1, 2 * io_timeout]));
                // A host that comes late knows nothing of what the others have seen.
                let late = dice.rarely(if focus == Focus::OneHostId { 2 } else { 6 }, &[1, 2, 4, 8]);
                table = table.maybe_time("starts", late.filter(|_| index > 0).map(|it| dice.near(&[it * host.n()])));
            }
            self.hosts.push(host);
            draft.add(self.leases.of_host(dice, table));
        }
    }

    pub(super) fn slowest(&self) -> &Host {
        self.hosts.iter().max_by_key(|host| host.io_timeout).expect("there are hosts")
    }

    pub(super) fn fastest(&self) -> &Host {
        self.hosts.iter().min_by_key(|host| host.io_timeout).expect("there are hosts")
    }

    pub(super) fn highest_id(&self) -> u64 {
        self.hosts.iter().flat_map(|host| &host.ids).copied().max().expect("there are hosts")
    }

    pub(super) fn other_than(&self, dice: &Dice, host: &Host) -> &Host {
        dice.pick(&self.hosts.iter().filter(|other| other.label != host.label).collect::<Vec<_>>())
    }

    /// Returns the time by which the hosts that start at once have joined, if nothing goes wrong.
    pub(super) fn joined(&self) -> u64 {
        2 * self.slowest().n() + 3 * SECOND + 4 * self.latency
    }

    /// Returns 8N + W: so long after its last renewal, other hosts may take the leases of a host.
    pub(super) fn dead_age(&self, host: &Host) -> u64 {
        8 * host.n() + self.watchdog
    }

    /// Draws a time near a limit for one I/O or one renewal of a host.
    pub(super) fn short_time(&self, dice: &Dice, host: &Host) -> u64 {
        let n = host.n();
        dice.near(&[SECOND, n / 2, n, n, 2 * n, 2 * n, 3 * n])
    }

    /// Draws a time near a limit for the failure of a host. A fault begins up to 2N after the last renewal, so 6N and
    /// 7N are limits, too.
    pub(super) fn long_time(&self, dice: &Dice, host: &Host) -> u64 {
        let (n, dead) = (host.n(), self.dead_age(host));
        let killed = 8 * n + host.kill_grace * SECOND;
        dice.near(&[4 * n, 6 * n, 7 * n, 8 * n, 8 * n, killed, self.watchdog, dead - 2 * n, dead, dead, dead + 2 * n])
    }

    pub(super) fn any_time(&self, dice: &Dice, host: &Host) -> u64 {
        if dice.one_in(2) { self.short_time(dice, host) } else { self.long_time(dice, host) }
    }

    /// Draws the time of a few I/Os: from none to a whole acquire.
    pub(super) fn few_ios(&self, dice: &Dice) -> u64 {
        dice.pick(&[0, 0, 1, 1, 2, 3, 4, 6, 8]) * self.latency / 2
    }

    /// Returns the value of the key `lockspace` for the lockspace with this index. `None`: there is only one.
    pub(super) fn lockspace_key(&self, index: usize) -> Option<&'static str> {
        (self.lockspaces.len() > 1).then_some(self.lockspaces[index])
    }

    /// Returns the word by which a key names a resource.
    pub(super) fn resource_key(&self, resource: &Resource) -> String {
        let lockspace = self.lockspace_key(resource.lockspace);
        lockspace.map_or_else(|| resource.name.to_owned(), |lockspace| format!("{lockspace}:{}", resource.name))
    }
}

/// Returns the highest host id in an area with this sector size and area size.
pub(super) fn max_id((sector, align): (u64, u64)) -> u64 {
    if sector == 512 { 2_000 } else { 250 * align / MIB }
}

pub(super) fn with_sizes(table: Table, sizes: Option<(u64, u64)>) -> Table {
    let Some((sector, align)) = sizes else { return table };
    table.text("sector", sector).text("align", format_args!("{}M", align / MIB))
}
