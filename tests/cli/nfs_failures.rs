//! Compares the simulator with the records of an NFS server that is unreachable, hangs or restarts. In each, QEMU's block
//! layer writes while it holds a lease of the real sanlock. Such a writer is named `VERSION,soft|hard,IO`.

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
    let text = format!(
        "cluster = {{ hosts = 1, io_timeout = {io_timeout} }}\n\
         storage = [{{ kind = 'nfs', vers = '{version}', {kind} = true, timeo = {timeo}, retrans = {retrans}, \
         io = '{io}', server = '{server}' }}]\n\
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
                        // A failed write that lands breaks A13, which the simulator keeps for VMs.
&& (!has_looked || writer.contains("soft") || run.has_landed_late == real.has_landed_late)
                };
                compared += 1;
                if !(0..SEEDS).map(simulate).any(agrees) {
                    wrong.push(format!("{:?} {writer}: {real:?}, but {:?}", path.file_stem(), simulate(0)));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert_eq!(compared, 62);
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
