use super::*;
use std::process::Command;

fn names() -> Names {
    Names::default().group("my-vg").and_then(|names| names.volumes(&["db", "web"])).expect("LVM allows them")
}

/// Whether a script succeeds. Shell functions in it take the place of the programs, none of which can be found.
fn succeeds(script: &str) -> bool {
    let only_grep = "grep=$(command -v grep); grep() { \"$grep\" \"$@\"; }; PATH=/nowhere";
    Command::new("sh").args(["-c", &format!("{only_grep}\n{script}")]).output().expect("sh is there").status.success()
}

/// Returns the command of the check that begins with these words.
fn check(procedure: &Procedure, words: &str) -> String {
    let mut steps = procedure.steps(&names()).into_iter();
    let step = steps.find(|step| matches!(step, Step::Check { that, .. } if that.starts_with(words)));
    step.and_then(|step| step.shell()).expect("the procedure has that check")
}

#[test]
fn locks_are_started_or_dropped_only_after_a_look_for_active_volumes() {
    let mut guarded = 0;
    for procedure in ALL {
        let mut has_looked = false;
        for step in procedure.steps(&names()) {
            has_looked |= matches!(step, Step::Check { that: "no volume of the group is active", .. });
            let command = step.shell().unwrap_or_default();
            if (command.contains("--lockstart") || command.contains("--drop")) && !command.contains("--lockopt adopt") {
                assert!(has_looked, "{}: {command}", procedure.name);
                guarded += 1;
            }
        }
    }
    assert!(guarded > 5);
}

#[test]
fn a_check_fails_on_what_it_looks_for_and_when_its_program_fails() {
    let lockspace = "echo daemon; echo s lvm_my-vg:1:/dev/mapper/my--vg-lvmlock:0";
    let orphan = &format!("{lockspace}; echo r lvm_my-vg:x:/dev/mapper/my--vg-lvmlock:70254592:2 p 222 ORPHAN");
    let cases = [
        (check(&START_LOCKS, "no volume"), "dmsetup", "true", "echo my--vg-db: 0 32768 linear 8:0 526336"),
        (check(&START_LOCKS, "no volume"), "dmsetup", "echo No devices found", "echo my--vg-db: 0 32768 error"),
        (check(&SAFE_RESTART, "sanlock runs"), "sanlock", "echo daemon", lockspace),
        (check(&NEW_TIMEOUT, "sanlock runs"), "sanlock", "echo s other:1:/dev/sdb:0", lockspace),
        (check(&ADOPT_BY_COMMAND, "sanlock still"), "sanlock", orphan, "echo s lvm_my-vg2:1:/dev/sdb:0"),
        (check(&ADOPT_BY_COMMAND, "no lock"), "sanlock", lockspace, orphan),
    ];
    for (command, program, good, bad) in cases {
        let with = |body: &str| succeeds(&format!("{program}() {{ {body}; }}\n{command}"));
        assert_eq!([good, bad, "echo failed >&2; false"].map(with), [true, false, false], "{command}");
    }
}

#[test]
fn the_kill_command_succeeds_only_if_each_volume_has_the_error_target() {
    let script = KILL_COMMAND.steps(&names()).into_iter().find_map(|step| match step {
        Step::Install { content, .. } => Some(content),
        _ => None,
    });
    let script = script.expect("it installs a script");
    let with =
        |wipe, table| succeeds(&format!("dmsetup() {{ [ $1 = table ] && printf '{table}' || {wipe}; }}\n{script}"));
    assert!(with("true", "a-db: 0 8 error \\na-web: 0 8 error \\n"));
    assert!(!with("true", "a-db: 0 8 error \\na-error: 0 8 linear 8:0 0\\n"));
    assert!(!with("false", "a-db: 0 8 error \\n"));
}

#[test]
fn each_script_is_valid_shell() {
    for procedure in ALL {
        let script = procedure.script(&names()).join("\n");
        assert!(Command::new("sh").args(["-n", "-c", &script]).status().expect("sh is there").success(), "{script}");
    }
}

#[test]
fn a_name_that_lvm_does_not_allow_reaches_no_command() {
    for name in ["", "-f", "a b", "a'b", "$(id)", "a||lv_name=x", "a/b", "ä"] {
        assert_eq!((Names::default().group(name), Names::default().volumes(&["db", name])), (None, None), "{name}");
    }
    assert!(Names::default().disk("/dev/mapper/mpatha").is_some() && Names::default().disk("/dev/a;b").is_none());
}

#[test]
fn a_procedure_was_tried_only_with_releases_for_which_it_works() {
    for procedure in ALL {
        assert!(procedure.tried.iter().all(|release| procedure.works_with(release)), "{}", procedure.name);
        assert!(named(procedure.name).is_some_and(|found| std::ptr::eq(found, procedure)), "{}", procedure.name);
    }
    let works = ["2.03.24", "2.03.25", "2.03.40", "2.03.41"].map(|release| ADOPT_BY_OPTION.works_with(release));
    assert_eq!(works, [true, false, false, true]);
}
