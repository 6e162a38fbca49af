//! Tests that an array's wait includes its `fast_io_fail_tmo`. With the usual timeouts the limit is 107.5 s, and I/O
//! waits for `fast_io_fail_tmo`, the retries, and up to 13 s more.

use super::{of, read, wrong};
use doctor::{Finding, Weight};

const DOWN: &str = "when all paths are down, I/O is queued for";

fn section(name: &str, lines: &[&str]) -> String {
    format!("{name} {{\n{}\n}}\n", lines.join("\n"))
}

/// Its first setting is in line 5.
fn device(vendor: &str, product: &str, lines: &[&str]) -> String {
    let names = format!("vendor \"{vendor}\"\nproduct \"{product}\"");
    section("devices", &[section("device", &[&[names.as_str()], lines].concat()).trim_end()])
}

fn retries(value: &str) -> String {
    section("overrides", &[&format!("no_path_retry {value}")])
}

fn findings(text: &str) -> Vec<Finding> {
    read(&[("multipath.conf", text)]).findings
}

fn edits(finding: &Finding) -> Vec<String> {
    finding.edits.iter().map(|edit| format!("{} {}", edit.key, edit.value)).collect()
}

/// Checks that the file has one problem, which begins with `expected`, and that nothing is left after its `cure`.
#[track_caller]
fn assert_cured(text: &str, expected: &str, cure: &[&str]) {
    wrong(&[("multipath.conf", text)], &[&format!("queue-too-long multipath.conf:{expected}")]);
    let advised = edits(&findings(text)[0]);
    assert_eq!(advised, cure);
    let cured = read(&[("multipath.conf", text), ("multipath/conf.d/zz.conf", &section("overrides", cure))]);
    assert_eq!(cured.findings, []);
}

#[test]
fn a_late_path_failure_counts_although_overrides_has_the_retries() {
    let late = device("ACME", "Disk", &["fast_io_fail_tmo 60"]) + &section("defaults", &["fast_io_fail_tmo 5"]);
    assert_cured(
        &(late.clone() + &retries("16")),
        &format!("5: array ACME Disk: {DOWN} 153 s"),
        &["fast_io_fail_tmo 5"],
    );
    // With `queue`, the timer makes no difference, but the cure must still include it.
    let both = ["no_path_retry 16", "fast_io_fail_tmo 5"];
    assert_cured(&(late + &retries("queue")), &format!("12: all arrays: {DOWN} ever"), &both);
}

#[test]
fn it_also_counts_without_retries() {
    let both = ["no_path_retry 16", "fast_io_fail_tmo 5"];
    let late = section("defaults", &["fast_io_fail_tmo 100"]);
    let of_others = "2: each array without a fast_io_fail_tmo of its own";
    assert_cured(&(late.clone() + &retries("fail")), &format!("{of_others}: {DOWN} 113 s"), &both);
    assert_cured(&late, "2: each array without a no_path_retry or fast_io_fail_tmo of its own", &both);
    assert_cured(&device("X", "Y", &["fast_io_fail_tmo 100", "no_path_retry fail"]), "5: array X Y", &both);
}

#[test]
fn the_built_in_table_beats_defaults_and_a_device_beats_the_table() {
    let rest = section("defaults", &["fast_io_fail_tmo 5"]) + &retries("17");
    let note = of(&read(&[("multipath.conf", &(device("PURE", "FlashArray", &[]) + &rest))]), Weight::Note).concat();
    assert!(note.contains(&format!("PURE FlashArray (by multipath's own table): {DOWN} 108 s")), "{note}");
    for (vendor, product, seconds) in [("DellEMC", "PowerStore", 113), ("NFINIDAT", "InfiniBox.*", 113)] {
        let expected = format!("2: array {vendor} {product} (by multipath's own table): {DOWN} {seconds} s");
        let cure = ["fast_io_fail_tmo 5"];
        assert_cured(&(device(vendor, product, &["path_checker tur"]) + &rest), &expected, &cure);
        wrong(&[("multipath.conf", &(device(vendor, product, &["fast_io_fail_tmo 5"]) + &rest))], &[]);
    }
    let notes = |text: &str| of(&read(&[("multipath.conf", text)]), Weight::Note).concat();
    let note = notes(&retries("16"));
    assert!(
        note.starts_with("built-in-arrays") && note.contains("PowerStore (15 s)") && !note.contains("PURE"),
        "{note}"
    );
    assert_eq!(notes(&(device(".*", ".*", &["fast_io_fail_tmo 5"]) + &rest)), "");
}

#[test]
fn off_and_zero_leave_iscsi_its_own_timeout() {
    for value in ["off", "0"] {
        let text = section("overrides", &[&format!("fast_io_fail_tmo {value}"), "no_path_retry 16"]);
        assert_cured(&text, &format!("2: all arrays: {DOWN} 213 s"), &["fast_io_fail_tmo 5"]);
        assert!(findings(&text)[0].what.contains("doctor assumed its default of 120 s"));
        // A wait that fits rests on the same assumption.
        let fitting = read(&[("multipath.conf", &text), ("vdsm.conf", "[sanlock]\nio_timeout = 30\n")]);
        let notes = of(&fitting, Weight::Note).concat();
        assert!(notes.contains("setting-ignored multipath.conf:2: ") && notes.contains("assumed"), "{notes}");
    }
}

#[test]
fn a_bad_value_leaves_the_one_before() {
    for bad in ["OFF", "5s", "\"\""] {
        let text =
            section("overrides", &["fast_io_fail_tmo 60", &format!("fast_io_fail_tmo {bad}"), "no_path_retry 16"]);
        wrong(&[("multipath.conf", &text)], &["queue-too-long multipath.conf:2: "]);
        assert!(findings(&text).iter().any(|it| it.kind == "setting-ignored" && it.place.ends_with(":3")));
    }
    // multipath raises a negative number to 1, and only the word 0 is special.
    for least in ["-1", "00"] {
        assert_eq!(findings(&section("overrides", &[&format!("fast_io_fail_tmo {least}"), "no_path_retry 18"])), []);
    }
}

#[test]
fn a_protocol_beats_overrides() {
    let with = |transport: &str, value: &str| {
        let protocol = section("protocol", &[&format!("type {transport}"), &format!("fast_io_fail_tmo {value}")]);
        section("overrides", &[&protocol, "no_path_retry 16", "fast_io_fail_tmo 5"])
    };
    for transport in ["scsi:iscsi", "scsi:fcp"] {
        let text = with(transport, "60");
        wrong(&[("multipath.conf", &text)], &[&format!("queue-too-long multipath.conf:4: all arrays: {DOWN} 153 s")]);
        let advice = findings(&text).remove(0).advice.expect("it has advice");
        assert!(advice.starts_with("remove the line ") && advice.contains("multipath.conf:4,"), "{advice}");
    }
    assert_eq!(findings(&with("scsi:sas", "60")), []);
    assert_eq!(findings(&with("scsi:fcp", "0")), []);
}

#[test]
fn a_map_has_the_timer_of_its_array() {
    let map =
        section("multipaths", &[&section("multipath", &["wwid 36001", "no_path_retry 16", "fast_io_fail_tmo 1"])]);
    let text = device("X", "Y", &["fast_io_fail_tmo 30"]) + &retries("12") + &map;
    let expected =
        format!("queue-too-long multipath.conf:5: map 36001, if this line applies to its paths: {DOWN} 123 s");
    wrong(&[("multipath.conf", &text)], &[&expected]);
    let found = findings(&text);
    assert!(
        found[0].advice.as_ref().is_some_and(|advice| advice.starts_with("set `fast_io_fail_tmo 5` under overrides"))
    );
    assert!(found.iter().any(|it| it.what.contains("\"fast_io_fail_tmo 1\": it has no effect in this section")));
}

/// With io_timeout 19, I/O must fail within 158.5 s, and LVM's kill command needs 3 s of those.
#[test]
fn a_host_of_lvm_alone_gets_time_to_drop_its_locks() {
    let (queue, lvm) = (retries("queue"), ("lvm.conf", "use_lvmlockd = 1\n"));
    let advised = |more: &[(&str, &str)]| {
        let files = [&[("multipath.conf", queue.as_str()), ("sanlock.conf", "io_timeout = 19\n")], more].concat();
        edits(read(&files).findings.iter().find(|it| it.kind == "queue-too-long").expect("it queues")).remove(0)
    };
    assert_eq!(advised(&[]), "no_path_retry 28");
    assert_eq!(advised(&[lvm]), "no_path_retry 27");
    assert_eq!(advised(&[lvm, ("vdsm.conf", "[sanlock]\nio_timeout = 19\n")]), "no_path_retry 28");
}

#[test]
fn no_retries_are_advised_if_none_would_do() {
    let files =
        [("multipath.conf", &*retries("fail")), ("sanlock.conf", "io_timeout = 1\nwatchdog_fire_timeout = 10\n")];
    let found = read(&files).findings.into_iter().find(|it| it.kind == "queue-too-long").expect("18 s are too long");
    assert!(found.edits.is_empty() && found.advice.is_some_and(|advice| advice.starts_with("raise the io_timeout")));
}
