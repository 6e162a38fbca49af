//! Compares the simulator with the records of an NFS server that is unreachable, hangs or restarts. In each, QEMU's block
//! layer writes while it holds a lease of the real sanlock. Such a writer is named `VERSION,soft|hard,IO`.

use crate::gate::accepted::case;
use crate::support::own_file::with_file;
use crate::support::{assert_has, folder, json, read, root, run};
use cluster::Session;
use model::{Event, Instant, Sink};
use scenarios::{Case, ProfileName, RunRequest, Scenario};
use std::collections::BTreeSet;

const SEEDS: u64 = 60;
/// A real writer pauses for 2 s, and its timeouts and reports come a little late.
const TOLERANCE: u64 = 5;

/// What has become of a writer, in seconds since the outage began.
#[derive(Clone, Copy, Debug, Default)]
struct Fate {
    /// A real writer ends with its lease, and reports no later failure.
    failed: Option<u64>,
    lost: Option<u64>,
    /// Whether its host was reset while it still existed.
    has_reset: bool,
    /// Whether a write has landed after its end.
    has_landed_late: bool,
}

#[derive(Default)]
struct Watcher {
    fate: Fate,
    began: Option<Instant>,
    ended: Option<u64>,
}

impl Sink for Watcher {
    fn event(&mut self, at: Instant, event: &Event) {
        let now = self.began.map(|began| at.micros_since(began) / 1_000_000);
        match event {
            Event::Chosen(model::Action::SetPath { .. }) => self.began = self.began.or(Some(at)),
            Event::GuestTold { failed: true, .. } if self.fate.lost.is_none() => {
                self.fate.failed = self.fate.failed.or(now)
            }
            Event::Engine { event: lease_core::api::EngineEvent::Killing { .. }, .. } => self.fate.lost = now,
            Event::Ended { .. } => self.ended = now,
            Event::Down { .. } => self.fate.has_reset = true,
            Event::GuestLanded { ghost: false, .. } => self.fate.has_landed_late |= self.ended.is_some(),
            _ => {}
        }
    }
}

fn first(session: &Session, what: &str, name: &str) -> Option<u64> {
    let at = |what: &str, name: &str| session.reports.iter().find(|it| it.what == what && it.name.starts_with(name));
    Some(at(what, name)?.at - at("begins", "")?.at)
}

fn scenario(session: &Session, writer: &str) -> Scenario {
    let [version, kind, io] = writer.split(',').collect::<Vec<_>>()[..] else { panic!("{writer}") };
    let commands = session.steps.iter().map(|step| step.command.as_str()).collect::<String>();
    let [timeo, retrans, io_timeout] = ["timeo=", "retrans=", ":0 -o "]
        .map(|key| commands.split_once(key).unwrap().1.chars().take_while(char::is_ascii_digit).collect::<String>());
    let server = &session.reports.iter().find(|it| it.what == "begins").unwrap().name;
    let lasts = first(session, "over", "").unwrap();
    // A filter drops each packet. A link that is down can still deliver the packets that its card has received.
    let failed_writes = if commands.contains("tc filter add") { "vanish" } else { "land" };
    let text = format!(
        "cluster = {{ hosts = 1, io_timeout = {io_timeout} }}\n\
         storage = [{{ kind = 'nfs', vers = '{version}', {kind} = true, timeo = {timeo}, retrans = {retrans}, \
         io = '{io}', server = '{server}', failed_writes = '{failed_writes}', grace = '90s' }}]\n\
         vm = [{{ lease = 'R1', external = true }}]\nrun = {{ duration = '500s', heal = false }}\n\
         event = [{{ at = '90s', host = 'A', do = 'start-vm', vm = 'vm1' }}, {{ at = '120s..163s', do = 'cut', lasts = '{lasts}s' }}]"
    );
    Scenario::parse("nfs", "nfs.toml", &text).unwrap()
}

#[test]
fn the_simulator_has_the_fate_of_each_recorded_writer() {
    let (mut wrong, mut compared) = (Vec::new(), 0);
    for entry in std::fs::read_dir(root().join("real/cluster/measurements/nfs")).unwrap() {
        let path = entry.unwrap().path();
        let session: Session = serde_json::from_value(json(&path)).unwrap();
        let [has_looked, releases] = ["echo landed", "client release"]
            .map(|words| session.steps.iter().any(|step| step.command.contains(words)));
        for (host, io) in [("A", ",threads"), ("B", ",native")] {
            let writers = session.reports.iter().map(|it| it.name.as_str()).filter(|name| name.ends_with(io));
            for writer in writers.collect::<BTreeSet<_>>() {
                let (when, scenario) = (|what| first(&session, what, writer), scenario(&session, writer));
                let has_reset = first(&session, "reset", host).is_some() && when("ends").is_none();
                let real = Fate {
                    failed: when("failed"),
                    lost: when("lost"),
                    has_reset,
                    has_landed_late: when("landed").is_some(),
                };
                let simulate = |seed| {
                    let (case, mut watcher) = (Case::new(&scenario, ProfileName::Sanlock385, seed), Watcher::default());
                    RunRequest::of(&Case { blind: true, ..case }).sink(&mut watcher).run();
                    // The simulated libvirt always releases the lease of a paused VM. Otherwise only its end would help.
                    let is_stuck = watcher.fate.lost.is_some()
                        && watcher.ended.is_none_or(|at| Some(at) >= first(&session, "over", ""));
                    Fate { has_reset: watcher.fate.has_reset || is_stuck && !releases, ..watcher.fate }
                };
                let is_near = |one: Option<u64>, other: Option<u64>| {
                    one.zip(other).map_or(one == other, |(a, b)| a.abs_diff(b) <= TOLERANCE)
                };
                let agrees = |run: Fate| {
                    is_near(run.failed, real.failed)
                        && is_near(run.lost, real.lost)
                        && run.has_reset == real.has_reset
                        && (!has_looked || run.has_landed_late == real.has_landed_late)
                };
                compared += 1;
                if !(0..SEEDS).map(simulate).any(agrees) {
                    wrong.push(format!("{:?} {writer}: {real:?}, but {:?}", path.file_stem(), simulate(0)));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert_eq!(compared, 70);
}

#[test]
fn the_late_write_of_a_killed_vm_gets_its_cause_and_an_advice_that_helps() {
    let (folder, file) = (folder("nfs-late-write"), read(&root().join("tests/data/served/killed-with-threads.toml")));
    std::fs::write(folder.join("my.toml"), &file).unwrap();
    assert_has(
        &run(&folder, "simulate my.toml --seed 0", 1),
        &["kept a write of a killed VM", "power its old host off"],
    );
    std::fs::write(folder.join("off.toml"), file.replace("'500s'}", "'500s'},{at='590s',host='B',do='power-loss'}"))
        .unwrap();
    run(&folder, "simulate off.toml --seeds 10", 0);
}

#[test]
#[ignore = "slow"]
fn a_failed_write_lands_after_the_failover_unless_its_host_goes_down() {
    let (folder, file) = (folder("nfs-failed-write"), read(&root().join("tests/data/served/failed-write-lands.toml")));
    std::fs::write(folder.join("my.toml"), &file).unwrap();
    let has = [
        "A write of vm1 failed on host B",
        "vm1 ended on host B",
        "That failed write reached the disk",
        "A13",
        "cannot cancel a write",
        "power its old host off",
    ];
    assert_has(&run(&folder, "simulate my.toml --seed 0", 1), &has);
    run(&folder, "simulate my.toml --seed 0 --set io=threads,timeo=400", 1);
    for setting in ["failed_writes=vanish", "outage=60s", "vers=4.2", "hard=true"] {
        run(&folder, &format!("simulate my.toml --seeds 5 --set {setting}"), 0);
    }
    std::fs::write(folder.join("off.toml"), file + "[[event]]\nat = '590s'\nhost = 'B'\ndo = 'power-loss'").unwrap();
    run(&folder, "simulate off.toml --seeds 5", 0);
}

#[test]
fn a_failed_write_outlasts_a_long_outage_but_no_restart_of_the_server() {
    let folder = with_file("connection", &case("nfs"));
    for (settings, status) in [
        ("outage=160s", 1),
        ("outage=500s", 1),
        ("server=hangs,outage=500s", 1),
        ("server=restarts", 0),
        ("server=restarts,io=threads,timeo=400,outage=500s", 0),
        // This write never fails, so the host sends it again on the next connection.
        ("server=restarts,io=threads,hard=true,outage=500s", 1),
    ] {
        run(&folder, &format!("simulate my.toml --seeds 6 -q --set failed_writes=land,{settings}"), status);
    }
}

/// The seconds at which something happened after the restart of a server, which was back at 120 s.
#[derive(Debug, Default)]
struct AfterRestart {
    starts: Vec<u64>,
    pauses: Vec<u64>,
    grants: Vec<u64>,
    writes: Vec<u64>,
}

impl Sink for AfterRestart {
    fn event(&mut self, at: Instant, event: &Event) {
        let list = match event {
            Event::CpusRun { .. } => &mut self.starts,
            Event::CpusStop { .. } => &mut self.pauses,
            Event::UseBegins { .. } => &mut self.grants,
            Event::GuestLanded { .. } => &mut self.writes,
            _ => return,
        };
        list.extend((at.0 / 1_000_000).checked_sub(120));
    }
}

fn restart(version: &str, users: &str, events: &str) -> String {
    format!(
        "cluster.hosts = 2\nrun = {{ duration = '300s', heal = false }}\n{users}\n\
         storage = [{{ kind = 'nfs', vers = '{version}', server = 'restarts', grace = '90s' }}]\n\
         event = [{{ at = '100s', do = 'cut', lasts = '20s' }}, {events}]"
    )
}

fn after_restart(text: &str, seed: u64) -> AfterRestart {
    let (scenario, mut seen) = (Scenario::parse("nfs", "nfs.toml", text).unwrap(), AfterRestart::default());
    let report = RunRequest::of(&Case::new(&scenario, ProfileName::Hardened, seed)).sink(&mut seen).run();
    assert!(report.outcome.verdict.holds() && !report.harm.has_lost_leases, "{text}");
    seen
}

#[test]
fn a_start_and_an_acquire_wait_as_long_as_the_recorded_open() {
    let record = root().join("real/cluster/measurements/nfs/restarts-20-grace.json");
    let session: Session = serde_json::from_value(json(&record)).unwrap();
    let start = "{ at = '121s', host = 'A', do = 'start-vm' }";
    let acquire = "{ at = '90s', host = 'A', do = 'spawn' }, { at = '121s', host = 'A', do = 'acquire' }";
    for version in ["3", "4.2"] {
        let real = first(&session, "opened", version).unwrap() - first(&session, "over", "").unwrap();
        for (users, events) in [
            ("vm = [{ external = true }]", start),
            ("vm = [{ external = true, lease = 'R1' }]", start),
            ("workload.processes = 0", acquire),
        ] {
            let runs = (0..10).map(|seed| after_restart(&restart(version, users, events), seed));
            let errors = runs.map(|run| [run.grants, run.starts].concat()[0].abs_diff(real)).collect::<Vec<_>>();
            assert!(
                errors.iter().min() <= Some(&TOLERANCE) && errors.iter().max() <= Some(&15),
                "{version} {users}: {errors:?}"
            );
        }
    }
}

#[test]
fn a_migration_waits_for_the_grace_period() {
    let migration = |at| {
        let event = format!("{{ at = '{at}s', host = 'A', do = 'migrate-vm', to = 'B', lasts = '40s' }}");
        restart("4.2", "vm = [{ lease = 'R1' }]", &event)
    };
    for at in [110, 140] {
        let run = after_restart(&migration(at), 0);
        assert!(run.pauses[0] >= 130 && run.starts[0] <= run.pauses[0] + 2 && run.writes[0] <= 11, "{run:?}");
    }
    // This target has opened the disk before the restart. So the VM stops, and then waits for its lease.
    let (run_of_early, folder) = (after_restart(&migration(95), 0), folder("nfs-grace"));
    assert!(run_of_early.pauses[0] < 20 && run_of_early.starts[0] >= 90, "{run_of_early:?}");
    std::fs::write(folder.join("my.toml"), migration(95)).unwrap();
    assert_has(&run(&folder, "simulate my.toml --seed 0", 0), &["the end of its grace period"]);
}
