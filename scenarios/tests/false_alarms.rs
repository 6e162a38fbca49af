//! Runs of the correct engine that a property could take for violations.

use model::history::Property;
use model::lvm::{LvmStep, LvmVerb, Outcome};
use model::{Event, Instant, Sink};
use scenarios::{Case, ProfileName, Scenario, Verdict, catalogue, generated_named, run_case, simulate};

#[test]
fn a_listener_is_replaced_while_the_daemon_is_stalled() {
    for (name, seed) in [("swarm-requests", 5076), ("all-together", 5124)] {
        let scenario = catalogue().into_iter().find(|it| it.name == name).expect("it is in the catalogue");
        let verdict = simulate(&scenario, ProfileName::Hardened, seed, &mut ()).verdict;
        assert!(verdict.holds(), "{name}: {verdict}");
    }
}

#[test]
fn an_owner_that_a_late_write_hides_is_a_reason_to_refuse() {
    let scenario = Scenario::named("three-contenders-late-writes").expect("it is in the catalogue");
    let verdict = simulate(&scenario, ProfileName::Hardened, 20_086, &mut ()).verdict;
    assert!(verdict.holds(), "{verdict}");
}

#[test]
fn a_daemon_whose_shutdown_ends_after_the_healing_starts_again() {
    let text = include_str!("data/found/index-release-after-a-leave.toml");
    let verdict = simulate(&Scenario::parse("x", "x.toml", text).unwrap(), ProfileName::Hardened, 31, &mut ()).verdict;
    assert!(verdict.holds(), "{verdict}");
}

/// In these runs, the simulator itself has caused a violation. So a trace of them would still show it.
#[test]
fn clients_and_the_manager_cause_no_violation_themselves() {
    for (name, route, what) in [
        ("generated-20000060358", "0:a1b8e565-cfdd", "a stall delays the start of a scripted client past the healing"),
        ("generated5-3213923", "", "each client asks for a lease of which another host has a shared orphan"),
        ("generated-30000040215", "0:4555bcb5-6fa1", "the manager restarts during the start of a VM"),
        ("generated-4016820", "", "a host is switched off and on during the start of a VM"),
        ("generated-7100472", "", "operations on an index queue up beyond the last pause"),
        ("generated-7245785", "", "the same, with a slow rebuild"),
        ("generated5-8183228", "", "a host removes the key of another, and stays away before it has marked it dead"),
        ("generated5-90000740042", "0:f2412427-c1e8,2388:f2412427-7b26,2544:1fdc05bf-8de", "the same, with a stall"),
        ("generated-100000760654", "0:c5e954b0-91e0", "an agent is killed while its report is delayed"),
        ("generated-103105115", "", "a failed post-copy migration stops a VM that has a write in flight"),
    ] {
        let (scenario, seed) = (generated_named(name).unwrap(), name.rsplit('-').next().unwrap().parse().unwrap());
        let route = if route.is_empty() { Default::default() } else { route.parse().unwrap() };
        let verdict = run_case(&Case { route, ..Case::new(&scenario, ProfileName::Hardened, seed) }, &mut ()).verdict;
        assert!(verdict.holds(), "{what}: {verdict}");
    }
}

/// One host violates I-KILL by an event, while another has a deadline of that property.
#[test]
fn a_violated_property_leaves_no_deadline_behind() {
    let scenario = Scenario::named("swarm").expect("it is in the catalogue");
    let case = Case { wanted: Some(Property::Answers), ..Case::new(&scenario, ProfileName::Sanlock385, 53) };
    let verdict = run_case(&case, &mut ()).verdict;
    assert!(!matches!(verdict, Verdict::Asserted { .. }), "{verdict}");
}

/// Counts the adoptions that find their group not started.
struct FailedAdoptions(usize);

impl Sink for FailedAdoptions {
    fn event(&mut self, _: Instant, event: &Event) {
        if let Event::Lvm { step: LvmStep::End { command, outcome: Outcome::NotStarted }, .. } = event {
            self.0 += usize::from(command.verb == LvmVerb::Adopt);
        }
    }
}

/// lvmlockd is killed just before the end of a command that has stopped its group, or has failed to adopt it.
#[test]
fn a_group_that_lvmlockd_has_forgotten_is_not_adopted() {
    let scenario = Scenario::parse("adoption", "adoption.toml", include_str!("data/adoption.toml")).unwrap();
    for (seed, route) in [
        (9_000_230_672, "0:6b2b8a80-890"),
        (20_045, "0:c093290d-2c51"),
        (30_015, "0:2c39caa1-debd"),
        (40_000, "0:9f7ed72f-a6b6,44:56d6510b-1b0,112:902da0a7-f042"),
    ] {
        let has_failed_adoption = |seed| {
            let case = Case { route: route.parse().unwrap(), ..Case::new(&scenario, ProfileName::Hardened, seed) };
            let mut failed = FailedAdoptions(0);
            let verdict = run_case(&case, &mut failed).verdict;
            assert!(verdict.holds(), "{seed}: {verdict}");
            failed.0 > 0
        };
        // A change of the engine's timing may lead the first seed another way.
        assert!((seed..seed + 2_000).any(has_failed_adoption), "{seed}: no failed adoption");
    }
}

/// A process with a killpath has leases in two lockspaces, which fail in the same second or in two.
#[test]
#[ignore = "slow"]
fn a_killpath_runs_once_for_two_lockspaces() {
    let scenario = Scenario::parse("two", "two.toml", include_str!("data/killpath-and-two-lockspaces.toml")).unwrap();
    for seed in 0..20 {
        let verdict = simulate(&scenario, ProfileName::Hardened, seed, &mut ()).verdict;
        assert!(verdict.holds(), "{seed}: {verdict}");
    }
}

/// After two stalls, a scan sees the last renewal of a dead host for the first time.
#[test]
fn an_owner_is_alive_if_the_last_scan_saw_a_change() {
    let scenario = scenarios::generated(3_082_000_110_606);
    let route = "0:9da97f3c-f4b5".parse().unwrap();
    let case = Case { route, ..Case::new(&scenario, ProfileName::Hardened, 3_082_000_110_606) };
    let verdict = run_case(&case, &mut ()).verdict;
    assert!(verdict.holds(), "{verdict}");
}

/// Two scans are more than 8N apart, although the stall between them is shorter.
#[test]
fn a_scan_is_late_only_from_the_next_renewal_on() {
    let scenario = Scenario::parse("stall", "stall.toml", include_str!("data/scan-after-a-stall.toml")).unwrap();
    // In this one, the scan before the stall comes during the write of its renewal.
    let drawn = scenarios::generated(7_917_528);
    for (scenario, seed) in (0..60).map(|seed| (&scenario, seed)).chain([(&drawn, 7_917_528)]) {
        let verdict = simulate(scenario, ProfileName::Hardened, seed, &mut ()).verdict;
        assert!(verdict.holds(), "{seed}: {verdict}");
    }
}

/// After the stall, a renewal fails and is repeated within one second.
#[test]
fn two_reads_in_one_second_are_one_observation() {
    let faults = "[faults]\nio-error.one_in = 8\nslow-io.one_in = 4\nnear-timeout.one_in = 20";
    let text = format!("{}{faults}", include_str!("data/scan-after-a-stall.toml"));
    let scenario = Scenario::parse("stall", "stall.toml", &text).unwrap();
    let verdict = simulate(&scenario, ProfileName::Hardened, 3882, &mut ()).verdict;
    assert!(verdict.holds(), "{verdict}");
}

/// While a join waits for a host id, another host with a longer io_timeout takes and frees it.
#[test]
fn a_join_waits_by_the_io_timeout_of_its_first_look() {
    let scenario = scenarios::generated_named("generated5-1960").unwrap();
    let verdict = simulate(&scenario, ProfileName::Sanlock51, 1960, &mut ()).verdict;
    assert_ne!(verdict.property(), Some("I-HOSTID"), "{verdict}");
}

/// The daemon cannot know that the process has not heard of its grant.
#[test]
fn a_persistent_share_that_is_granted_after_the_exit_is_an_orphan() {
    let scenario = Scenario::parse("share", "share.toml", include_str!("data/unheard-share.toml")).unwrap();
    for seed in 0..20 {
        let verdict = simulate(&scenario, ProfileName::Hardened, seed, &mut ()).verdict;
        assert!(verdict.holds(), "{seed}: {verdict}");
    }
}

/// wdmd stands still twice in a row, each time for less than a second, with a watchdog of 2 s.
#[test]
fn short_stalls_in_a_row_explain_a_reset() {
    let scenario = scenarios::generated_named("generated5-8713301").unwrap();
    let verdict = simulate(&scenario, ProfileName::Hardened, 8_713_301, &mut ()).verdict;
    assert!(verdict.holds(), "{verdict}");
}

/// In the first, a host leaves during a read with `read_extend = 600`. In the second, a VM migrates to a host whose
/// answers are lost.
#[test]
fn a_long_read_delays_a_leave_and_a_migrated_vm_is_not_started_again() {
    for (series, seed) in [("generated5", 9_113_309), ("generated", 9_109_687)] {
        let scenario = scenarios::generated_named(&format!("{series}-{seed}")).unwrap();
        let verdict = simulate(&scenario, ProfileName::Hardened, seed, &mut ()).verdict;
        assert!(verdict.holds(), "{seed}: {verdict}");
    }
}
