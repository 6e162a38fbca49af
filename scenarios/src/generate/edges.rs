//! Draws the cluster of a close case: its names are nearly equal, and its numbers lie at their limits.
//!
//! N is the io_timeout of a host, and W the timeout of the watchdogs. Both are in seconds here.

use super::cluster::{Cluster, Host, LABELS, MIB, Resource, max_id, with_sizes};
use super::dice::{Dice, SECOND};
use super::draft::{Draft, Table};
use super::focus::Focus;
use super::leases::Leases;
use scenario_file::cluster::HOST_NAME_MAX;

/// The size of the field for the name of a lockspace or a resource.
const AREA_NAME_MAX: usize = 48;

/// Families of names. The first name differs from the others in its length, in its case, and in its last byte.
const SHORT_NAMES: [[&str; 4]; 2] = [["n", "n1", "N", "m"], ["node1", "node10", "Node1", "node2"]];
const LONG_NAMES: [&str; 4] = [
    "a-name-that-has-all-48-bytes-of-its-field-in-it1",
    "a-name-that-has-all-48-bytes-of-its-field-in-it",
    "a-name-that-has-all-48-bytes-of-its-field-in-IT1",
    "a-name-that-has-all-48-bytes-of-its-field-in-it2",
];

/// Generations and versions. One more join or acquire passes the end of 8, 16, 31 or 32 bits. The last is the highest
/// that a file can state.
const COUNTS: [u64; 8] = [1, 254, 255, 65_535, (1 << 31) - 1, (1 << 32) - 2, (1 << 32) - 1, 1 << 60];

/// Draws a family of names of at most `longest` bytes, in any order. One of the first two is near each other one.
fn near_names(dice: &Dice, longest: usize) -> Vec<&'static str> {
    let long = LONG_NAMES.map(|name| &name[AREA_NAME_MAX - longest..]);
    let family = if dice.one_in(2) { long } else { dice.pick(&SHORT_NAMES) };
    let mut names = dice.several(3, &family[1..]);
    names.insert(dice.pick(&[0, 1]), family[0]);
    names
}

/// Whether two names differ only in case, only in the last byte, or in that one goes on after the other.
fn are_near(one: &str, other: &str) -> bool {
    let stem = |name: &str| name.len() - 1;
    let is_prefix = one.starts_with(other) || other.starts_with(one);
    one != other && (is_prefix || one.eq_ignore_ascii_case(other) || one[..stem(one)] == other[..stem(other)])
}

impl Cluster {
    pub(super) fn draw_at_edges(
        dice: &Dice,
        focus: Focus,
        leases: Leases,
        is_for_real_programs: bool,
        draft: &mut Draft,
    ) -> Cluster {
        // A real daemon takes long to read a large area, and a small one has no space for the value of a lease.
        let sizes = dice.rarely(4, &[(4096, MIB), (4096, 8 * MIB)]).filter(|_| !is_for_real_programs);
        let sizes = sizes.unwrap_or((512, MIB));
        let watchdog = dice.pick(if focus == Focus::Limits { &[2, 3, 10, 10, 20, 60, 600] } else { &[10, 20, 60] });
        let longest = dice.pick(&[AREA_NAME_MAX - 1, AREA_NAME_MAX]);
        let has_index = focus == Focus::Repetitions && leases == Leases::Sanlock3 && longest < AREA_NAME_MAX;
        let mut cluster = Cluster {
            leases,
            hosts: Vec::new(),
            storages: vec!["SD1"],
            lockspaces: near_names(dice, longest),
            resources: Vec::new(),
            indices: u64::from(has_index && dice.one_in(3)),
            sizes,
            max_id: max_id(sizes),
            watchdog: if is_for_real_programs { 60 } else { watchdog } * SECOND,
            latency: dice.pick(&[1, 20, 20, 100]),
            processes: u64::from(matches!(focus, Focus::Namesakes | Focus::Limits)),
        };
        let has_two = matches!(focus, Focus::Repetitions | Focus::Namesakes) && !dice.one_in(3);
        cluster.lockspaces.truncate(if has_two { 2 } else { 1 });
        cluster.draw_hosts_at_edges(dice, focus, is_for_real_programs, draft);
        cluster.draw_areas_at_edges(dice, focus, &near_names(dice, longest), draft);
        cluster
    }

    fn draw_hosts_at_edges(&mut self, dice: &Dice, focus: Focus, is_for_real_programs: bool, draft: &mut Draft) {
        let w = self.watchdog / SECOND;
        let io_timeouts = match focus {
            // The second host scans so seldom that the first can go and come back in between.
            Focus::Return => vec![3, dice.pick(&[10, 10, 20])],
            // Around W / 2 and W, where a renewal or one I/O outlasts the watchdog, and at the ends of 7 and 8 bits.
            Focus::Limits => {
                let edges = [3, 3, 4, w / 2, w / 2 + 1, w - 1, w, w + 1, 4 * w, dice.pick(&[127, 128, 254, 255])];
                let n = dice.pick(&edges).clamp(3, 255);
                dice.pick(&[[n, n], [n, 3], [3, n]]).to_vec()
            }
            Focus::Namesakes => vec![3; 4],
            _ => vec![dice.pick(&[3, 3, 4]); 2],
        };
        let last = self.max_id;
        let edges = [1, 1, 2, 7, 8, 9, 249, 250, 255, 256, 257, last - 1, last, last].map(|id| id.min(last));
        let mut ids = dice.several(io_timeouts.len(), &edges);
        let has_twins = focus == Focus::Namesakes && dice.one_in(2);
        if has_twins {
            ids[1] = ids[0];
        }
        let names = near_names(dice, HOST_NAME_MAX);
        // Hosts with equal clocks write equal stamps. A file can state no clock outside these.
        let clock = dice.rarely(if has_twins { 1 } else { 2 }, &[1_000, 65_520, 1_000_000]);

        let mut cluster = Table::new("[cluster]").times("starts", 0, dice.pick(&[0, 50]));
        if !is_for_real_programs {
            // wdmd fails a test one interval before the expiry, so a long one would reset healthy hosts.
            cluster = cluster.with("watchdog", w).with("test_interval", dice.pick(&[w / 6, w / 2]).clamp(1, 10));
        }
        draft.add(cluster);
        for (index, io_timeout) in io_timeouts.iter().copied().enumerate() {
            let kill_grace = dice.pick(&[0, 1, w - 1, w, w + 1, 600]).min(if is_for_real_programs { 60 } else { 600 });
            let mut table = Table::new("[[host]]")
                .with("id", ids[index])
                .text("name", names[index])
                .with("io_timeout", io_timeout)
                .with("kill_grace", kill_grace)
                .maybe_time("clock", clock.map(|seconds| seconds * SECOND))
                .maybe("generation", dice.rarely(2, &COUNTS))
                .maybe("workers", dice.rarely(4, &[if is_for_real_programs { 2 } else { 1 }, 64]))
                .maybe("read_extend", dice.rarely(4, &[0, io_timeout - 1, io_timeout, io_timeout + 1, 600]));
            // The second host comes when the first has a lease. A twin may also join in the same instant.
            if index == 1 && (focus == Focus::Limits || has_twins && !dice.one_in(3)) {
                table = table.time("starts", (2 * io_timeouts[0] + 2) * SECOND);
            }
            draft.add(self.leases.of_host(dice, table));
            self.hosts.push(Host {
                label: LABELS[index],
                name: names[index].to_owned(),
                ids: vec![ids[index]; self.lockspaces.len()],
                io_timeout,
                kill_grace,
            });
        }
    }

    /// `names` are those of the resources.
    fn draw_areas_at_edges(&mut self, dice: &Dice, focus: Focus, names: &[&'static str], draft: &mut Draft) {
        draft.add(with_sizes(Table::new("[disk]"), Some(self.sizes)));
        // The first area ends at the end of 31 or 32 bits, or begins at the highest offset that a file can state.
        let offset = dice.rarely(2, &[0, (1 << 31) - self.sizes.1, (1 << 32) - self.sizes.1, 1 << 40]);
        for (index, name) in self.lockspaces.iter().enumerate() {
            let table = Table::new("[[lockspace]]").text("name", name).maybe("offset", offset.filter(|_| index == 0));
            draft.add(self.leases.of_lockspace(table));
        }

        let count = if matches!(focus, Focus::Repetitions | Focus::Return) { names.len() } else { 1 };
        let in_first = names[..count].iter().map(|name| (0, *name));
        let namesake = (self.lockspaces.len() > 1).then_some((1, names[0]));
        for (lockspace, name) in namesake.into_iter().chain(in_first) {
            let (version, highest) = (dice.rarely(2, &COUNTS), self.highest_id());
            // The first resource may lie at the other end of the disk.
            let far_off = if offset.unwrap_or(0) == 0 { 1_u64 << 40 } else { 0 };
            let table = Table::new("[[resource]]")
                .text("name", name)
                .maybe_text("lockspace", self.lockspace_key(lockspace))
                .maybe("offset", (self.resources.is_empty() && dice.one_in(4)).then_some(far_off))
                .maybe("version", version)
                .maybe("num_hosts", dice.rarely(2, &[highest, highest, self.max_id.min(highest + 1), self.max_id]));
            draft.add(table);
            self.resources.push(Resource { lockspace, name, version: version.unwrap_or(0) });
        }
        for _ in 0..self.indices {
            let index = Table::new("[[index]]").maybe_text("lockspace", self.lockspace_key(0));
            draft.add(index.with("max_resources", dice.pick(&[1, 64])));
        }
    }

    /// Whether a client may ask which leases it holds. A real daemon garbles that list if a name fills its field.
    pub(super) fn may_inquire(&self) -> bool {
        let resources = self.resources.iter().map(|resource| &resource.name);
        self.lockspaces.iter().chain(resources).all(|name| name.len() < AREA_NAME_MAX)
    }

    /// Whether the first two hosts have one host id.
    pub(super) fn has_twins(&self) -> bool {
        self.hosts[0].ids == self.hosts[1].ids
    }

    /// Draws a name that no host has, and that is nearly that of `host`.
    pub(super) fn draw_new_name(&self, dice: &Dice, host: &Host) -> String {
        let name = &host.name;
        let near = [name[..1].to_owned(), format!("{name:x<HOST_NAME_MAX$.46}"), name.to_uppercase()];
        let unused = near.into_iter().filter(|name| self.hosts.iter().all(|host| host.name != *name));
        dice.among(&unused.collect::<Vec<_>>()).clone()
    }

    /// Draws the record of a host that is no longer in the cluster. No host has its id.
    pub(super) fn draw_record_of_stranger(&self, dice: &Dice) -> Table {
        // Below minor version 4, an area must have the usual size.
        let oldest = if self.max_id == 2_000 { 0 } else { 4 };
        Table::new("[[record]]")
            .maybe_text("lockspace", self.lockspace_key(0))
            .with("id", dice.pick(&[3, 10, 248]))
            .with("stamp", dice.pick(&[0, 1]))
            .with("io_timeout", dice.pick(&[0, 1, 255]))
            .with("minor", dice.pick(&[oldest, 65_535]))
    }

    /// Draws a record that an earlier host, whose name was nearly that of `host`, has left in its host id.
    pub(super) fn draw_record_of_namesake(&self, dice: &Dice, host: &Host, lockspace: usize) -> Table {
        let names = self.hosts.iter().map(|other| &*other.name);
        let near = names.filter(|name| are_near(name, &host.name)).collect::<Vec<_>>();
        Table::new("[[record]]")
            .maybe_text("lockspace", self.lockspace_key(lockspace))
            .with("id", host.ids[lockspace])
            .text("name", dice.pick(&near))
            .with("generation", dice.pick(&COUNTS))
            .with("stamp", dice.pick(&[1, 1_000, (1 << 32) - 1, 1 << 32, 1_u64 << 60]))
            .with("io_timeout", dice.pick(&[0, host.io_timeout, host.io_timeout + 1]))
    }
}
