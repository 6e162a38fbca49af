//! Derives small worlds from an ordinary scenario, so that the model checker can search the file that the simulator runs.
//!
//! Each world is a scenario with `[check]`, made as a text. So the trace of a path needs nothing else. The worlds have
//! the file's first lease, some of its hosts and its faults. A fault of an event counts like a random one.

mod asked;
mod lines;

use crate::cluster::HostPlan;
use crate::faults::Fault;
use crate::origin::with_text;
use crate::profile::ProfileName;
use crate::scenario::Scenario;
use crate::strays::LANDS;
use crate::world::faults::{Counterpart, counterpart, io_timeout_of, lockspace_of};
use asked::Asked;
use lease_core::format::{Geometry, LeaseFormat};
use toml::{Table, Value, toml};

/// The most hosts that a world has.
const HOSTS_MAX: usize = 3;
/// The keys of a host that a world with time takes as they are. The first two count in every world.
const COPIED_KEYS: [&str; 4] = ["profile", "release", "device", "use_watchdog"];

/// What a derived world is about.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum WorldShape {
    /// Ballots of two hosts that ask so many times each.
    Pair(u8),
    /// Renewals, the watchdog and a takeover. The first of these two hosts has the faults.
    Takeover([usize; 2]),
    /// Ballots of three hosts that ask once each, with one interruption.
    Three,
    /// Random walks of up to three hosts that ask three times each.
    Walks,
}

#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct DerivedWorlds {
    /// With growing bounds.
    pub worlds: Vec<(WorldShape, Scenario)>,
    /// The tables and keys of the file that no world uses.
    pub unused: Vec<String>,
    /// The faults of the file's tables and events.
    pub faults: Vec<Fault>,
    /// How long a read and a write can take in a run of the file, in microseconds.
    pub slowest_io: [u64; 2],
}

impl DerivedWorlds {
    /// Derives the worlds of a scenario without `[check]`, with the faults that strike this profile.
    ///
    /// # Errors
    ///
    /// What was expected and what was found, if no two hosts can ask for a lease.
    pub fn of(scenario: &Scenario, profile: ProfileName) -> Result<DerivedWorlds, String> {
        if scenario.hosts.len() < 2 {
            return Err("expected two or more hosts for model checking, found one".to_owned());
        }
        let source = Source { scenario, file: scenario.table()?, asked: Asked::of(scenario, profile) };
        let three = (scenario.hosts.len() >= HOSTS_MAX).then_some(WorldShape::Three);
        let shapes = [
            &[WorldShape::Pair(1)][..],
            &source.takeovers(),
            &[WorldShape::Pair(2)],
            three.as_slice(),
            &[WorldShape::Walks],
        ]
        .concat();
        let worlds =
            shapes.into_iter().map(|shape| Ok((shape, source.world(shape)?))).collect::<Result<Vec<_>, String>>()?;
        let unused = lines::unused(&source, &worlds);
        let faults = source.asked.faults.iter().map(|fault| fault.stated).collect();
        Ok(DerivedWorlds { worlds, unused, faults, slowest_io: source.asked.slowest_io })
    }
}

struct Source<'a> {
    scenario: &'a Scenario,
    file: Table,
    asked: Asked,
}

fn greatest_common_divisor(one: u64, other: u64) -> u64 {
    if other == 0 { one } else { greatest_common_divisor(other, one % other) }
}

fn sizes(geometry: Geometry) -> Table {
    let (sector, align) = (geometry.sector().to_string(), format!("{}M", geometry.align() >> 20));
    toml! { sector = sector  align = align }
}

/// Whether leases expire. Otherwise only a dead mark leads to a takeover, and no world has that.
fn has_takeover(scenario: &Scenario) -> bool {
    scenario.lockspaces[lockspace_of(scenario)].format.has_timeout()
}

impl Source<'_> {
    /// Returns all that a takeover takes from a pair of hosts, but for their labels.
    fn settings(&self, pair: [usize; 2]) -> (u64, [Table; 2]) {
        let shape = WorldShape::Takeover(pair);
        let mut hosts = pair.map(|host| self.host(host, shape));
        hosts.iter_mut().for_each(|host| _ = host.remove("label"));
        (self.tick(shape), hosts)
    }

    /// Returns a takeover for each ordered pair of hosts, but only one for pairs with equal settings.
    fn takeovers(&self) -> Vec<WorldShape> {
        if !has_takeover(self.scenario) {
            return Vec::new();
        }
        // A third host with the same settings gives no new pair.
        let mut hosts = Vec::new();
        for host in 0..self.scenario.hosts.len() {
            let settings = self.settings([host; 2]);
            if hosts.iter().filter(|(_, other)| *other == settings).count() < 2 {
                hosts.push((host, settings));
            }
        }
        let (mut shapes, mut seen) = (Vec::new(), Vec::new());
        for pair in hosts.iter().flat_map(|(owner, _)| hosts.iter().map(|(other, _)| [*owner, *other])) {
            let settings = self.settings(pair);
            if pair[0] != pair[1] && !seen.contains(&settings) {
                seen.push(settings);
                shapes.push(WorldShape::Takeover(pair));
            }
        }
        shapes
    }

    /// Makes a world with all faults, and then again with those that it can use.
    fn world(&self, shape: WorldShape) -> Result<Scenario, String> {
        let with_faults = |is_wanted: &dyn Fn(Fault) -> bool| {
            let mut table = self.cluster(shape);
            table.insert("faults".to_owned(), self.faults(is_wanted).into());
            let text = format!("# A world that leaselab has derived from a scenario.\n{table}");
            with_text(self.scenario, &text).map_err(|error| error.what)
        };
        let all = with_faults(&|fault| {
            !fault.is_about_vms() && !fault.is_about_lvm() && (self.scenario.beyond || !fault.beyond())
        })?;
        with_faults(&|fault| all.faults.get(fault).is_some() && counterpart(&all, fault) != Counterpart::Never)
    }

    fn faults(&self, is_wanted: &dyn Fn(Fault) -> bool) -> Table {
        let mut faults = Table::new();
        for fault in self.asked.faults.iter().map(|fault| fault.searched).filter(|fault| is_wanted(*fault)) {
            let lands = LANDS[1..].iter().find(|(_, ending)| fault == Fault::LateWrite && *ending == self.asked.stray);
            let table = match lands {
                Some(&(word, _)) => toml! { lands = word },
                // The usual duration could reach a short timeout.
                None if fault == Fault::SlowIo => toml! { lasts = "1ms" },
                None => Table::new(),
            };
            faults.insert(fault.id().to_owned(), table.into());
        }
        faults
    }

    /// Returns the times of a host that a tick must divide, each with its key.
    fn times(&self, host: &HostPlan) -> [(&'static str, u64); 3] {
        let watchdog = host.watchdog.map_or(60, |range| range.low);
        [
            ("io_timeout", io_timeout_of(self.scenario, host)),
            ("watchdog", watchdog),
            ("test_interval", host.test_interval),
        ]
    }

    /// Returns the longest tick with which the hosts of a world keep their times. A watchdog needs two ticks.
    fn tick(&self, shape: WorldShape) -> u64 {
        let WorldShape::Takeover(hosts) = shape else { return 1 };
        let times = hosts.iter().map(|host| self.times(&self.scenario.hosts[*host]));
        let tick = times.clone().flatten().map(|(_, seconds)| seconds).fold(60, greatest_common_divisor);
        if times.into_iter().all(|[_, (_, watchdog), _]| watchdog > tick) { tick } else { 1 }
    }

    fn host(&self, index: usize, shape: WorldShape) -> Table {
        let host = &self.scenario.hosts[index];
        let tick = self.tick(shape);
        let copied = if let WorldShape::Takeover(_) = shape { &COPIED_KEYS[..] } else { &COPIED_KEYS[..2] };
        let mut table = Table::from_iter([("label".to_owned(), host.label.as_str().into())]);
        for (key, seconds) in self.times(host).into_iter().chain([("kill_grace", host.kill_grace)]) {
            table.insert(key.to_owned(), ((seconds / tick) as i64).into());
        }
        if !host.join_watchdog {
            table.insert("watchdog".to_owned(), false.into());
        }
        for key in copied {
            let own = self.file.get("host").and_then(|hosts| hosts.get(index)?.get(key));
            table.extend(
                own.or_else(|| self.file.get("cluster")?.get(key)).map(|value| ((*key).to_owned(), value.clone())),
            );
        }
        table
    }

    fn check(&self, shape: WorldShape) -> Table {
        let Asked { shared, conversions, .. } = self.asked;
        let mut table = match shape {
            WorldShape::Takeover(_) => {
                let tick = self.tick(shape) as i64;
                return toml! { world = "leases"  role = true  tick = tick };
            }
            WorldShape::Pair(acquires) => toml! { acquires = acquires },
            WorldShape::Three => toml! { acquires = 1  interruptions = 1 },
            WorldShape::Walks => toml! { acquires = 3  walks = true  states = 200_000  residue = true },
        };
        table.extend(toml! { world = "ballots"  shared = shared  conversions = conversions });
        table
    }

    /// Returns all tables of a world but its faults.
    fn cluster(&self, shape: WorldShape) -> Table {
        let scenario = self.scenario;
        let hosts: Vec<usize> = match shape {
            WorldShape::Takeover(pair) => pair.to_vec(),
            WorldShape::Pair(_) => vec![0, 1],
            WorldShape::Three | WorldShape::Walks => (0..scenario.hosts.len().min(HOSTS_MAX)).collect(),
        };
        let (space, lease) = (&scenario.lockspaces[lockspace_of(scenario)], scenario.resources[0].name.as_str());
        let (name, num_hosts, beyond) = (space.name.as_str(), hosts.len() as i64, scenario.beyond);
        let mut lockspace = toml! { name = name };
        if let LeaseFormat::Sanlock5 { caw, timeout } = space.format {
            let leases = if caw { "caw" } else { "classic" };
            lockspace.extend(toml! { format = "sanlock-5"  leases = leases  timeout = timeout });
        }
        let watchdog = (self.times(&scenario.hosts[hosts[0]])[1].1 / self.tick(shape)) as i64;
        let tables: [(&str, Value); 7] = [
            // A host with `watchdog = false` has the timeout of the cluster.
            ("cluster", toml! { watchdog = watchdog }.into()),
            ("host", hosts.into_iter().map(|index| self.host(index, shape)).collect::<Vec<_>>().into()),
            ("disk", sizes(scenario.geometry).into()),
            ("lockspace", vec![lockspace].into()),
            ("resource", vec![toml! { name = lease  num_hosts = num_hosts }].into()),
            ("check", self.check(shape).into()),
            ("expect", toml! { beyond = beyond }.into()),
        ];
        let behaviours = self.file.get("behaviours").map(|table| ("behaviours", table.clone()));
        tables.into_iter().chain(behaviours).map(|(key, value)| (key.to_owned(), value)).collect()
    }
}
