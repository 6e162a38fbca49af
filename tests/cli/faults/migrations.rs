//! Migrations of a VM without a lease, which only libvirt and the manager keep from running twice.

use model::{Event, Instant, Sink};
use scenarios::{Case, ProfileName, RunRequest, Scenario};

/// How many processes the VM has, and how often it has booted.
#[derive(Debug, Default, PartialEq)]
struct Copies {
    alive: u32,
    boots: u32,
}

impl Sink for Copies {
    fn event(&mut self, _: Instant, event: &Event) {
        match event {
            Event::Spawned { .. } => self.alive += 1,
            Event::Ended { .. } => self.alive -= 1,
            Event::CpusRun { memory: 0, .. } => self.boots += 1,
            _ => {}
        }
    }
}

/// Checks that one copy is left if these events meet a migration from A to B, which copies from 100 s to 110 s.
fn check(events: &[&str], boots: u32) {
    let text = format!(
        "cluster.hosts = 3\nvm = [{{ on = 'A' }}]\nrun = {{ duration = '300s', heal = false }}\n\
         event = [{{ at = '100s', host = 'A', do = 'migrate-vm', to = 'B', lasts = '10s' }}, {{ {} }}]",
        events.join(" }, { ")
    );
    let scenario = Scenario::parse("m", "m.toml", &text).unwrap();
    for seed in 0..20 {
        let mut copies = Copies::default();
        let report = RunRequest::of(&Case::new(&scenario, ProfileName::Hardened, seed)).sink(&mut copies).run();
        assert!(report.outcome.verdict.holds(), "seed {seed}: {text}");
        assert_eq!(copies, Copies { alive: 1, boots }, "seed {seed}: {text}");
    }
}

const SUSPEND: &str = "at = '90s', host = 'A', do = 'suspend-vm', lasts = '100s'";

#[test]
fn of_two_migrations_that_end_together_one_gets_the_vm() {
    let equal = "at = '100s', host = 'A', do = 'migrate-vm', to = 'C', lasts = '10s'";
    let near = "at = '100s', host = 'A', do = 'migrate-vm', to = 'C', lasts = '9600ms..10400ms'";
    check(&[equal], 1);
    check(&[near], 1);
    check(&[equal, SUSPEND], 1);
    check(&[near, "at = '105s', host = 'B', do = 'crash-vm'"], 1);
    check(&["at = '110210ms', host = 'B', do = 'migrate-vm', to = 'C', lasts = '10ms'"], 1);
}

#[test]
fn the_manager_expects_a_vm_on_the_target_of_an_ordered_migration() {
    let cut = "at = '105s', host = 'B', do = 'cut-link', lasts = '30s'";
    check(&["at = '105s', host = 'B', do = 'kill-agent', lasts = '30s'"], 1);
    check(&[cut], 1);
    check(&[cut, SUSPEND], 1);
    check(&[cut, "at = '105s', host = 'A', do = 'kill-agent', lasts = '10s'"], 1);
    // It still restarts a VM that has crashed on either host.
    check(&[cut, "at = '115s', host = 'B', do = 'crash-vm'"], 2);
    check(&["at = '105s', host = 'A', do = 'crash-vm'"], 2);
}
