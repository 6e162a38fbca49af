//! Files on which two parts of leaselab once ruled differently.

use crate::support::own_file::again;
use crate::support::{assert_has, cases, folder, json, run, unwrapped};
use leaselab::{Gate, ProfileName, Sim};
use std::path::Path;

fn change(folder: &Path, file: &str, from: &str, to: &str) {
    let text = std::fs::read_to_string(folder.join(file)).unwrap();
    assert!(text.contains(from), "{text}");
    std::fs::write(folder.join(file), text.replace(from, to)).unwrap();
}

#[test]
#[ignore = "slow"]
fn a_split_brain_in_a_hard_case_is_red_under_a_chosen_profile() {
    let folder = cases("ruling-chosen-profile", "rulings");
    let output = run(&folder, "gate two-writers-green.toml --profile sanlock_3_8_5 --quick", 1);
    again(&folder, &output);
    let gate = Gate::new([folder.join("two-writers-green.toml")]).profile(ProfileName::Sanlock385).quick();
    assert!(!gate.run().unwrap().is_green());
    let words = "what-if two-writers-green.toml --set io_timeout=10 --seeds 4 --profile sanlock_3_8_5";
    assert_has(&run(&folder, words, 0), &["The gate fails with each setting"]);

    change(&folder, "two-writers-green.toml", "name = \"vg0\"", "name = \"vg0\", lock_args = \"caw\"");
    run(&folder, "gate two-writers-green.toml --profile sanlock_3_8_5 --set lock_args=nocaw --quick", 1);
}

#[test]
fn a_reply_after_a_long_wait_may_be_late() {
    let folder = cases("ruling-late-reply", "verdicts");
    run(&folder, "simulate lvm-path-lost.toml --seeds 36..44", 0);
}

#[test]
fn an_accepted_failure_does_not_hide_an_event_that_never_happens() {
    let folder = cases("ruling-late-event", "verdicts");
    // Of these seeds, only the witness 59 has the accepted violation.
    for (words, status) in [
        ("gate --quick --seeds 57..60", 1),
        ("gate --quick --seeds 58..59", 1),
        ("gate --quick --seeds 57..60 --property I-EX", 1),
        ("simulate --seeds 57..60", 3),
    ] {
        let output = run(&folder, &format!("{words} accepted-late-event.toml"), status);
        assert_has(&output, &["hang-up (line 14) never happened"]);
    }
}

#[test]
fn accepted_harm_is_measured_to_the_end_of_its_run() {
    let folder = cases("ruling-accepted-harm", "verdicts");
    for (words, harm) in [("gate --quick", "over 1674 s (limit 210 s)"), ("simulate", "lasted to the end of the run")] {
        let output = run(&folder, &format!("{words} accepted-downtime.toml --seeds 2"), 0);
        assert_has(&output, &["down", harm]);
    }
}

#[test]
#[ignore = "slow"]
fn a_downtime_is_accepted_by_a_higher_limit_and_not_by_its_removal() {
    let folder = folder("ruling-higher-limit");
    let gate = |limit: &str, status| {
        let text = "run = { profile = 'sanlock_3_8_5', duration = '450s' }\ncluster.hosts = 2\nresource = [{ name = 'vm' }]\n\
                    vm = [{ name = 'vm', on = 'A', lease = 'vm' }]\nevent = [{ at = '100s', host = 'A', do = 'power-loss' }]";
        std::fs::write(folder.join("my.toml"), format!("{text}\nexpect.{limit}")).unwrap();
        run(&folder, "gate my.toml --quick --seeds 2", status)
    };
    let output = gate("max_downtime = '60s'", 1);
    assert!(output.contains("raise max_downtime") && !output.contains("leaselab expect"), "{output}");
    gate("max_downtime = '250s'", 0);
    assert_has(&gate("never = ['downtime']", 1), &["leaselab expect"]);
}

#[test]
fn sim_fails_for_an_event_that_never_happens_and_only_warns_of_a_fault() {
    let folder = cases("ruling-sim", "public");
    let sim = Sim::new(folder.join("too-late.toml"));
    assert_has(&sim.run(|it| it.run_to_end()).unwrap_err().to_string(), &["too-late.toml:", "power-loss"]);
    sim.run(|it| it.step().map(drop)).expect("the test has ended the run, so the event was not due");

    let rare = "run.duration = '1min'\nfaults.power-loss = { every = '200h' }";
    let warnings = Sim::new(rare).run_with_warnings(|it| it.run_to_end()).unwrap();
    assert!(warnings.iter().any(|it| it.contains("power-loss never happened")), "{warnings:?}");
}

#[test]
#[ignore = "slow"]
fn a_file_can_fail_only_for_split_brains_and_its_limits() {
    let folder = cases("ruling-lesser", "new-user");
    let (key, seeds) = ("lesser_violations = \"count\"", "--seeds 45..55");
    let red = run(&folder, &format!("gate leader.toml {seeds}"), 1);
    assert_has(&red, &[key]);
    assert_has(&run(&folder, &format!("gate leader.toml {seeds} --property I-EX"), 0), &["The only check was"]);

    change(&folder, "leader.toml", "[faults]", &format!("[expect]\n{key}\n[faults]"));
    for command in ["gate", "simulate"] {
        let output = run(&folder, &format!("{command} leader.toml {seeds} --json out.json --force"), 0);
        assert_has(&output, &["only counted: ", "I-ANS in "]);
        assert!(json(&folder.join("out.json"))["tested"][0]["counted"][0]["runs"].is_u64());
    }
    assert_has(&run(&folder, "simulate leader.toml --seed 51 --property I-ANS", 0), &["only counts"]);
    let warnings = Sim::new(folder.join("leader.toml")).seed(51).run_with_warnings(|it| it.run_to_end()).unwrap();
    assert_has(&warnings.concat(), &["I-ANS"]);

    change(&folder, "leader.toml", "[faults]", "[faults]\nkill-daemon = { every = '2min', lasts = '2s..5s' }");
    let red = run(&folder, "gate leader.toml --quick", 1);
    assert!(!unwrapped(&red).contains(key), "{red}");
    again(&folder, &red);
    run(&folder, "simulate leader.toml --quiet --trace my.trace", 1);
    run(&folder, "gate my.trace", 1);
}

#[test]
fn the_manager_refuses_a_manual_fence_in_its_quiet_time() {
    let folder = cases("ruling-quiet-time", "outside");
    assert_has(&run(&folder, "gate fence-after-restart.toml --quick --seeds 1", 1), &["I-UP"]);
    change(&folder, "fence-after-restart.toml", "\"200s\"", "\"450s\"");
    change(&folder, "fence-after-restart.toml", "\"110s\"", "\"440s\"");
    run(&folder, "simulate fence-after-restart.toml --seeds 2", 0);
}

#[test]
fn a_pass_under_plain_libvirt_says_who_must_resume_the_vm() {
    let (folder, words) = (cases("ruling-libvirt", "outside"), "simulate libvirt-paused.toml --seeds 2");
    assert_has(&run(&folder, words, 0), &["a manager that resumes paused VMs"]);
    change(&folder, "libvirt-paused.toml", "\"libvirt\"", "\"ovirt\"");
    assert!(!run(&folder, words, 0).contains("Warning"));
}

#[test]
fn a_paused_vm_that_crashes_was_not_killed() {
    let folder = cases("ruling-crashed-vm", "outside");
    let output = run(&folder, "simulate retry-interval-longer-outage.toml --seed 0 --json out.json", 0);
    assert!(!output.contains("vdsm killed"), "{output}");
    assert_eq!(json(&folder.join("out.json"))["harm"][0]["vms"]["killed_while_paused"], 0);
}
