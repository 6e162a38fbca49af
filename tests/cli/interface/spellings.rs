//! Tests that an option which works in one command also works in the others, and that errors say what to write.

use crate::support::{folder, is_misuse, json, leaselab, leaselab_in, printed, read, stdout, unwrapped};

#[test]
#[ignore = "slow"]
fn json_takes_a_file_and_an_input_after_it_stays_an_input() {
    let folder = folder("spellings-json");
    let status = include_str!("../../data/operators/sanlock-5.1.1.status");
    std::fs::write(folder.join("status.json"), status).unwrap();
    for (command, input) in [("doctor", "status.json"), ("list", "faults"), ("explain", "I-EX")] {
        let on_output = stdout(&leaselab_in(&folder, &[command, "--json", input]));
        let expected = serde_json::from_str::<serde_json::Value>(&on_output).expect(&on_output);
        let text = printed(&leaselab_in(&folder, &[command, input]));
        // The second call replaces the file of the first.
        for (option, file) in [("--json out.json", "out.json"), ("--json out.json", "out.json"), ("--json=out", "out")]
        {
            assert_eq!(printed(&leaselab_in(&folder, &format!("{command} {input} {option}"))), text);
            assert_eq!(json(&folder.join(file)), expected, "{command} {option}");
        }
    }
    assert_eq!(leaselab_in(&folder, "list --json status.json").status.code(), Some(2));
    assert_eq!(read(&folder.join("status.json")), status);
}

#[test]
fn other_spellings_change_nothing() {
    for (usual, other) in [
        ("explain I-EX", "explain I-EX -j 2"),
        ("scenario show power-loss", "scenario show power-loss --jobs 2"),
        ("scenario new vm --vms 2", "scenario new vm --machines 2"),
        ("doctor --hosts missing", "doctor --host-status missing"),
    ] {
        assert_eq!(printed(&leaselab(other)), printed(&leaselab(usual)));
    }
}

#[test]
fn a_release_without_a_profile_is_told_the_nearest() {
    for (release, nearest) in [("3.9.5", "sanlock_3_8_5"), ("4.0.0", "sanlock_3_8_5"), ("sanlock-5.0", "sanlock_5_1")] {
        is_misuse(&["simulate", "--profile", release], &[&format!("the nearest to that release is {nearest}")]);
    }
}

#[test]
fn the_list_marks_each_fault_beyond_the_model() {
    let list = stdout(&leaselab("list faults"));
    for fault in scenarios::Fault::ALL {
        let row = list.lines().find(|row| row.split(' ').next() == Some(fault.id())).unwrap();
        assert_eq!(row.contains("beyond = true"), fault.beyond(), "{row}");
    }
}

#[test]
fn the_rule_for_the_engine_of_lvm_is_printed_when_it_applies() {
    let folder = folder("spellings-engine");
    for (more, profile, applies) in
        [("", "sanlock_3_8_5", true), ("power-loss", "hardened", true), ("--profile hardened", "hardened", false)]
    {
        let output =
            leaselab_in(&folder, &format!("simulate lvm-daemon-restart-adopted {more} --seed 0 -v --json out.json"));
        assert_eq!(json(&folder.join("out.json"))["results"][0]["profile"], profile);
        assert_eq!(unwrapped(&stdout(&output)).contains("if you name it alone"), applies, "{more}");
    }
}
