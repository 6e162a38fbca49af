//! Tests the settings of multipath.

use super::{folder, of, read, wrong};
use doctor::Weight;
use doctor::settings::Configuration;

/// Checks the problems that are found in a multipath.conf with this text.
#[track_caller]
fn multipath(text: &str, expected: &[&str]) {
    wrong(&[("multipath.conf", text)], expected);
}

const FOR_EVER: &str = "when all paths are down, I/O is queued for ever";

#[test]
fn multipath_sections_come_in_its_own_order() {
    let device = "devices {\n device {\n  vendor X\n  product Y\n  no_path_retry 4\n }\n}\n";
    let rest = "each array without a no_path_retry of its own";
    let defaults = "defaults {\n no_path_retry queue\n}\n";
    multipath(&format!("{defaults}{device}"), &[&format!("queue-too-long multipath.conf:2: {rest}: {FOR_EVER}")]);
    // multipath ignores a device without a product.
    let bare = "devices {\n device {\n  vendor X\n  no_path_retry 4\n }\n}\n";
    multipath(
        &format!("{defaults}{bare}"),
        &[
            "queue-too-long multipath.conf:2: each array",
            "setting-ignored multipath.conf:7: multipath ignores \"no_path_retry\": its section is ignored, because it has no",
        ],
    );
    let overrides = "overrides {\n no_path_retry 16\n}\n";
    multipath(&format!("{defaults}{device}{overrides}"), &[]);
    let map = "multipaths {\n multipath {\n  wwid 36001\n  alias mine\n  no_path_retry queue\n }\n}\n";
    multipath(&format!("{overrides}{map}"), &[&format!("queue-too-long multipath.conf:8: map mine 36001: {FOR_EVER}")]);
    let later = map.replace("queue", "3");
    multipath(&format!("{overrides}{map}{later}"), &[]);
    multipath(
        "overrides {\n no_path_retry queue\n}\n",
        &[&format!("queue-too-long multipath.conf:2: all arrays: {FOR_EVER}")],
    );
}

#[test]
fn each_array_that_queues_is_named() {
    let device = |vendor: &str, product: &str, retry: &str| {
        format!("devices {{\n device {{\n  vendor \"{vendor}\"\n  product \"{product}\"\n{retry} }}\n}}\n")
    };
    let queue = device("X", "Y", "  no_path_retry queue\n");
    multipath(&queue, &[&format!("queue-too-long multipath.conf:5: array X Y: {FOR_EVER}")]);
    // A later section for the same arrays wins, and so does one with patterns that match them.
    multipath(&(queue.clone() + &device("X", "Y", "  no_path_retry 4\n")), &[]);
    multipath(&(queue.clone() + &device(".*", ".*", "  no_path_retry 4\n")), &[]);
    multipath(
        &(device(".*", ".*", "  no_path_retry 4\n") + &queue),
        &["queue-too-long multipath.conf:12: array X Y: "],
    );
    // multipath's built-in table queues for ever for this array, and "defaults" do not change that.
    let known = device("NETAPP", "LUN.*", "  path_checker tur\n") + "defaults {\n no_path_retry 16\n}\n";
    multipath(&known, &["queue-too-long multipath.conf:2: array NETAPP LUN.* (by multipath's own table): "]);
    multipath(&known.replace("path_checker tur", "no_path_retry 16"), &[]);
}

/// Many people write `devnode "*"` for all devices, which multipathd refuses.
#[test]
fn a_main_file_that_multipathd_refuses_is_named() {
    let overrides = "overrides {\n no_path_retry 4\n}\n";
    let blacklist = |value: &str| format!("blacklist {{\n devnode {value}\n}}\n{overrides}");
    multipath(&blacklist("\".*\""), &[]);
    multipath(&blacklist("\"!^(sd[a-z]|nvme[0-9])\""), &[]);
    let refused = "daemon-does-not-start multipath.conf:2: multipathd refuses the whole file and does not start: expected a \
                   regular expression, found devnode ";
    multipath(&blacklist("*"), &[&format!("{refused}*")]);
    multipath(&blacklist("\"^(ram|raw\""), &[&format!("{refused}\"^(ram|raw\"")]);
    // In a drop-in file, multipathd ignores such a line.
    wrong(&[("multipath.conf", overrides), ("multipath/conf.d/a.conf", &blacklist("*"))], &[]);
}

/// vdsm wrote such a file on Red Hat Enterprise Linux 7.
#[test]
fn all_devs_is_known() {
    let file = |retry: &str| {
        format!(
            "defaults {{\n no_path_retry 4\n}}\ndevices {{\n device {{\n  all_devs yes\n  no_path_retry {retry}\n }}\n}}\n"
        )
    };
    multipath(&file("4"), &[]);
    let notes = of(&read(&[("multipath.conf", &file("4"))]), Weight::Note);
    assert!(
        notes.iter().any(|note| note.starts_with("setting-ignored multipath.conf:7: all_devs counts only")),
        "{notes:?}"
    );
    multipath(&file("queue"), &["queue-too-long multipath.conf:7: each array that multipath knows by itself"]);
}

/// Without `overrides`, an array may queue for ever although no line in the file says so.
#[test]
fn arrays_that_multipath_knows_by_itself_are_a_note() {
    let notes = |text: &str| of(&read(&[("multipath.conf", text)]), Weight::Note).concat();
    for text in ["defaults {\n user_friendly_names yes\n}\n", "defaults {\n no_path_retry 16\n}\n"] {
        let notes = notes(text);
        assert!(
            notes.starts_with("built-in-arrays multipath.conf: ") && notes.contains("such as NETAPP LUN"),
            "{notes}"
        );
    }
    assert!(!notes("overrides {\n no_path_retry 16\n}\n").contains("NETAPP"));
    assert_eq!(notes("overrides {\n no_path_retry 16\n fast_io_fail_tmo 5\n}\n"), "");
    assert_eq!(
        notes("devices {\n device {\n  vendor .*\n  product .*\n  no_path_retry 16\n  fast_io_fail_tmo 5\n }\n}\n"),
        ""
    );
}

#[test]
fn queue_if_no_path_means_queue_unless_a_number_is_set() {
    let features = |value: &str| format!("defaults {{\n features {value}\n}}\n");
    for value in ["\"1 queue_if_no_path\"", "\"3 queue_if_no_path pg_init_retries 50\""] {
        multipath(&features(value), &["queue-too-long multipath.conf:2: each array"]);
    }
    multipath(&features("\"2 pg_init_retries 50\""), &[]);
    multipath("defaults {\n features \"1 queue_if_no_path\"\n no_path_retry 4\n}\n", &[]);
    for value in ["1 queue_if_no_path", "\"queue_if_no_path\"", "\"0 queue_if_no_path\""] {
        multipath(&features(value), &["setting-ignored multipath.conf:2: multipath ignores \"features "]);
    }
}

#[test]
fn retries_are_counted_in_polling_intervals() {
    let retry = |value: &str, more: &str| format!("overrides {{\n no_path_retry {value}\n}}\ndefaults {{\n{more}}}\n");
    // The limit is 108.5 s, and I/O waits for up to 18 s longer than the retries.
    multipath(
        &retry("19", ""),
        &["queue-too-long multipath.conf:2: all arrays: when all paths are down, I/O is queued for 113 s"],
    );
    // These are too long by one or two seconds. That matters in less than 1 of 100 outages.
    for close in ["91", "92"] {
        let close = read(&[("multipath.conf", &retry(close, " polling_interval 1\n"))]);
        assert_eq!(of(&close, Weight::Wrong), [""; 0]);
        assert!(of(&close, Weight::Note).concat().contains("can in rare cases make the watchdog reset"));
    }
    for calm in ["16", "18", "fail", "0", "\"16\"", "-1", "+16 # as told"] {
        multipath(&retry(calm, ""), &[]);
    }
    multipath(
        &retry("64 # was 16", ""),
        &["queue-too-long multipath.conf:2: all arrays: when all paths are down, I/O is queued for 338 s"],
    );
    multipath(
        &retry("16", " polling_interval 10\n"),
        &["queue-too-long multipath.conf:2: all arrays: when all paths are down, I/O is queued for 178 s"],
    );
    multipath(&retry("64", " polling_interval 10\n polling_interval 1\n"), &[]);
    multipath(&retry("16", " polling_interval 10\n max_polling_interval 4\n"), &[]);
    for bad in ["Queue", "16s", "= queue", "'queue'", "\"\""] {
        multipath(
            &format!("defaults {{\n no_path_retry {bad}\n}}\n"),
            &["setting-ignored multipath.conf:2: multipath ignores"],
        );
    }
}

#[test]
fn multipath_files_are_read_as_people_save_them() {
    let text = "# Gr\u{fc}\u{df}e\ndefaults {\n\tno_path_retry\tqueue # vendor\n}\n";
    let latin = text.chars().map(|char| char as u8).collect::<Vec<_>>();
    let utf16 = |unit: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(unit).collect::<Vec<_>>();
    let windows = text.replace('\n', "\r\n");
    for bytes in [
        latin,
        text.into(),
        windows.into(),
        [b"\xef\xbb\xbf", text.as_bytes()].concat(),
        [&b"\xff\xfe"[..], &utf16(u16::to_le_bytes)].concat(),
        [&b"\xfe\xff"[..], &utf16(u16::to_be_bytes)].concat(),
        text.replace("defaults {", "defaults{").into(),
        text.replace("defaults {", "defaults\n{").replacen("# Gr\u{fc}\u{df}e\n", "", 1).into(),
        text.replace('\t', "\u{a0}").into(),
        text.replace("queue", "\"queue\"").into(),
        text.trim_end_matches("}\n").into(),
    ] {
        let found = Configuration::read(&folder(&[("multipath.conf", &bytes)])).expect("there are settings");
        let found = of(&found, Weight::Wrong);
        assert!(found.len() == 1 && found[0].starts_with("queue-too-long multipath.conf:3: "), "{found:?}");
    }
}

#[test]
fn what_multipath_ignores_is_said() {
    let one_line = "defaults { no_path_retry 16 }\n";
    multipath(
        one_line,
        &["setting-ignored multipath.conf:1: multipath ignores \"no_path_retry 16\": what follows \"{\""],
    );
    multipath(
        "no_path_retry queue\n",
        &["setting-ignored multipath.conf:1: multipath ignores \"no_path_retry queue\": it is in no section"],
    );
    multipath("default {\n no_path_retry 4\n}\n", &["setting-ignored multipath.conf:2: "]);
    // If the end of "defaults" is missing, the next section becomes a part of it.
    multipath(
        "defaults {\n polling_interval 5\noverrides {\n no_path_retry queue\n}\n",
        &[
            "queue-too-long multipath.conf:4: each array",
            "setting-ignored multipath.conf:3: multipath ignores \"overrides\": it begins inside \"defaults\"",
        ],
    );
    // Unlike most sections, "overrides" begins only if the "{" is on the same line.
    multipath(
        "overrides\n{\n no_path_retry 16\n}\n",
        &[
            "setting-ignored multipath.conf:1: multipath ignores \"overrides\": \"{\" must follow it on the same line",
            "setting-ignored multipath.conf:3: multipath ignores \"no_path_retry 16\": it is in no section",
        ],
    );
    let not_multipath = "multipath.conf:1: multipath ignores \"<html>\": this file has no section of multipath";
    multipath("<html>\n no_path\n", &[&format!("setting-ignored {not_multipath}")]);
    let protocol = "overrides {\n no_path_retry 16\n protocol {\n  type \"scsi:fcp\"\n  no_path_retry queue\n }\n}\n";
    multipath(protocol, &[]);
    multipath("blacklist {\n device {\n  vendor X\n  product Y\n }\n}\n# no_path_retry queue\n", &[]);
}

#[test]
fn drop_in_files_come_in_the_order_of_their_names() {
    let overrides = |retry: &str| format!("overrides {{\n no_path_retry {retry}\n}}\n");
    let (queue, short) = (overrides("queue"), overrides("4"));
    let main = ("multipath.conf", short.as_str());
    let found = "queue-too-long multipath/conf.d/b.conf:2: all arrays";
    wrong(&[main, ("multipath/conf.d/b.conf", &queue), ("multipath/conf.d/a.conf", &short)], &[found]);
    wrong(&[main, ("multipath/conf.d/b.conf", &short), ("multipath/conf.d/a.conf", &queue)], &[]);
    wrong(&[main, ("multipath/conf.d/b.conf.bak", &queue)], &[]);
    // Drop-in files also count without the main file.
    wrong(&[("multipath/conf.d/b.conf", &queue)], &[found]);
    let other = "defaults {\n config_dir /etc/multipath/own\n}\n";
    wrong(
        &[("multipath.conf", other), ("multipath/own/b.conf", &queue)],
        &["queue-too-long multipath/own/b.conf:2: all arrays"],
    );
}
