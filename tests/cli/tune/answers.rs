//! Tests `tune` as a user runs it: the answer comes first and fits a terminal, and if there is no answer, the output
//! states the reason.

use crate::support::{LEASELAB, folder, is_misuse, is_wide, json, leaselab_in, read, root, stdout, unwrapped};
use std::path::Path;
use std::process::Command;
use std::sync::LazyLock;

/// Checks the exit status and the beginning of the output. Only a command may be too long for a terminal.
fn check(folder: &Path, arguments: &[&str], status: i32, begins: &str) -> String {
    let output = leaselab_in(folder, &[&["tune"], arguments].concat());
    let (text, error) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert_eq!(output.status.code(), Some(status), "{arguments:?}: {text}{error}");
    let shown = if status == 2 { &error } else { &text };
    // An answer begins with the harm and its headline, and `begins` is about the reason below them.
    let shown = shown.trim_start_matches("A host lost its leases in 1 of 2 outages.\n");
    let shown = shown.trim_start_matches("A host lost its leases in 1 of 1 outage.\n");
    let (headline, reason) = if status < 2 { shown.split_once('\n').expect("it has lines") } else { ("", shown) };
    assert_eq!(headline.starts_with("No recommendation"), status == 1, "{headline}");
    assert!(reason.starts_with(begins), "{arguments:?}: {shown}");
    for line in text.lines().filter(|line| !line.starts_with("leaselab ")) {
        assert!(line.chars().count() <= 80, "{arguments:?}: {line}");
    }
    shown.to_owned()
}

#[test]
fn the_answer_comes_first_and_fits_a_terminal() {
    let incident = root().join("tests/data/samples/incident");
    for more in [
        &[][..],
        &["--verbose"],
        &["--observed", "8760h"],
        &["--hosts", "200", "--domains", "12", "--machines", "1000"],
    ] {
        let arguments = [&["node1.sanlock.log", "node2.sanlock.log", "--no-path-retry", "16"], more].concat();
        check(
            &incident,
            &arguments,
            0,
            "io_timeout 25 would have survived every observed outage (the longest outage\nlasted 123 to",
        );
    }
    let text =
        check(&incident, &["--outages", "12", "--length", "8s", "--machines", "30"], 0, "With io_timeout 10, a host");
    assert!(text.contains("The io_timeout can stay. Check that each host has"), "{text}");
    check(&incident, &["node1.renewal", "--observed", "8760h", "--accept", "100"], 0, "With io_timeout 10, a host");
    check(&incident, &["node2.renewal", "--observed", "8760h", "--accept", "100"], 0, "With io_timeout 5, a host");
    check(&incident, &["node2.renewal"], 1, "So they give no reason to change the io_timeout");
    check(&incident, &[], 1, "The right io_timeout depends on");
}

#[test]
fn what_cannot_answer_says_why() {
    let incident = root().join("tests/data/samples/incident");
    for status in ["node1.status", "node1.status-D", "node1.host_status", "node2.status.waiting"] {
        check(&incident, &[status], 3, "Whether there were outages is not known: this is a snapshot");
    }
    let folder = folder("tune-useless");
    for (name, bytes, found) in [
        ("empty.log", b"".to_vec(), "found an empty file"),
        ("other.toml", b"[cluster]\nhosts = 2\n".to_vec(), "found \"[cluster]\""),
        ("binary", [1, 0, 0, 0, 7, 0, 3, 2].repeat(9), "expected text, found binary data"),
        ("averages", b"avg-cpu:  %user\n".to_vec(), "iostat reports averages"),
        ("an\x1b[2Jother", b"hello\n".to_vec(), "leaselab: an"),
    ] {
        std::fs::write(folder.join(name), bytes).expect("it can be written");
        let error = check(&folder, &[name], 2, "leaselab: ");
        assert!(error.contains(found) && error.lines().count() == 1, "{name}: {error}");
        assert!(!error.contains('\x1b'), "{name}: {error:?}");
    }
    check(&folder, &["no-such-file"], 2, "leaselab: no-such-file: cannot read it");
}

#[test]
fn standard_input_and_folders_are_read() {
    let folder = folder("tune-folder");
    std::fs::write(folder.join("notes.txt"), "What was that?\n").expect("it can be written");
    let log = "Dec 23 09:26:21 node1 sanlock[1816]: 2019-12-23 09:26:21 2445 [1816]: s2 check_our_lease failed 80\n";
    std::fs::write(folder.join("messages"), log).expect("it can be written");
    let text = check(&folder, &["."], 0, "Keep io_timeout 10, the current value, for now");
    assert!(text.contains("notes.txt: read 0 of 1 lines; not understood: line 1 \"What was that?\""), "{text}");
    let input = std::fs::File::open(folder.join("messages")).expect("it is there");
    let mut command = Command::new(LEASELAB);
    let output = command.args(["tune", "-"]).stdin(input).output().expect("it runs");
    let piped = String::from_utf8_lossy(&output.stdout);
    assert!(
        unwrapped(&piped).contains("23 Dec 2019 09:25:21 The storage of node1 was down for 80 s or more"),
        "{piped}"
    );
}

/// `/var/log` contains the logs of all kinds of programs, but of a single host.
#[test]
fn a_folder_of_logs_is_one_host() {
    let folder = folder("tune-var-log");
    let samples = root().join("tests/data/samples");
    std::fs::create_dir_all(folder.join("vdsm")).expect("it can be made");
    std::fs::copy(samples.join("incident/node1.sanlock.log"), folder.join("sanlock.log")).expect("it can be copied");
    std::fs::copy(samples.join("log/node1.vdsm.log"), folder.join("vdsm/vdsm.log")).expect("it can be copied");
    std::fs::copy(samples.join("log/node1.journal-short"), folder.join("messages")).expect("it can be copied");
    for (name, text) in [
        ("boot.log", "[  OK  ] Started Authorization Manager.\n"),
        (
            "dnf.log",
            "2026-12-17T15:23:52+0100 DDEBUG timer: sack setup: 12 ms\n2026-12-17T15:23:52+0100 INFO Installed: x\n",
        ),
        ("yum.log", "Dec 17 15:23:52 Installed: foo-1.2.x86_64\n"),
        ("audit.log", "type=SERVICE_START msg=audit(1734448432.123:456): pid=1 uid=0\n"),
        ("libvirtd.log", "2026-12-17 15:23:03.118+0000: 1234: error : virNetSocketReadWire:1806 : End of file\n"),
        ("vdsm/supervdsm.log", "MainProcess::DEBUG::2026-12-01 15:20:00,123::s::99::SuperVdsm.S::(wrapper) call x\n"),
        ("vdsm/mom.log", "2026-12-17 15:23:03,118 - mom.GuestMonitor - INFO - GuestMonitor-db starting\n"),
    ] {
        std::fs::write(folder.join(name), text).expect("it can be written");
    }
    let text = check(&folder, &["."], 0, "io_timeout 25 would have survived every observed outage");
    assert!(text.contains("\ntune found 2 outages in 4.3 minutes of logs from 1 host:\n"), "{text}");
    assert!(text.contains("other files say nothing about storage"), "{text}");
}

const LOGS: &str =
    "ROOT/tests/data/samples/incident/node1.sanlock.log ROOT/tests/data/samples/incident/node2.sanlock.log";

/// Returns the exit status, the output in one line, and the page without its style sheet.
fn with_page(name: &str, arguments: &str) -> (Option<i32>, String, String) {
    let folder = folder(name);
    let output = leaselab_in(&folder, &format!("tune {arguments} --page page.html"));
    let page = read(&folder.join("page.html"));
    let body = page.split_once("<header>").expect("it has a header").1.to_owned();
    (output.status.code(), unwrapped(&stdout(&output)), body)
}

/// Returns the exit status and the output in one line.
fn without_page(arguments: &str) -> (Option<i32>, String) {
    let output = leaselab_in(root(), &format!("tune {arguments}"));
    (output.status.code(), unwrapped(&stdout(&output)))
}

/// The result of [`with_page`] for [`LOGS`] alone.
static OF_LOGS: LazyLock<(Option<i32>, String, String)> = LazyLock::new(|| with_page("tune-page", LOGS));

#[test]
#[ignore = "slow"]
fn the_certainty_fits_the_evidence() {
    let (_, text, page) = &*OF_LOGS;
    assert!(text.contains("outages. Consider io_timeout 25, judging by 2 outages in 8.4 minutes."), "{text}");
    assert!(page.contains("<b>Not sure:</b>") && !page.contains("Measured"), "{page}");
    let (_, text, page) = with_page("tune-certainty", &format!("{LOGS} --observed 8760h --accept 2"));
    assert!(text.contains("outages. Set io_timeout to 25 seconds.") && page.contains("<b>Measured</b>"), "{text}");
    // A rate that the user accepts may need less than the outages seen, and the answer says so.
    let (_, text) = without_page(&format!("{LOGS} --observed 8760h --accept 3"));
    assert!(
        text.contains("It does not survive every observed outage. To survive them all: Consider io_timeout 25."),
        "{text}"
    );
}

#[test]
#[ignore = "slow"]
fn a_dangerous_multipath_setting_is_the_headline() {
    for (arguments, headline) in [
        (format!("{LOGS} --no-path-retry 40"), "no_path_retry 40 can reset hosts: lower it to 16 now"),
        (format!("{LOGS} --no-path-retry queue"), "no_path_retry queue can reset hosts: lower it to 16 now"),
        (format!("{LOGS} --no-path-retry 32"), "no_path_retry 32 can reset hosts until io_timeout is 25"),
        ("--no-path-retry queue --io-timeout 20".to_owned(), "no_path_retry queue can reset hosts: lower it to 29 now"),
        (
            "--length 20s --io-timeout 2 --watchdog 10 --no-path-retry 0".to_owned(),
            "No value of no_path_retry is safe with io_timeout 2 and a watchdog timeout of 10 s",
        ),
        (
            "ROOT/tests/data/samples/incident/node2.renewal --outages 1 --length 8s --no-path-retry 16".to_owned(),
            "Lower no_path_retry to 9 before you set io_timeout 5",
        ),
    ] {
        let (status, text, page) = with_page("tune-multipath", &arguments);
        assert_eq!(status, Some(1), "{text}");
        assert!(unwrapped(&text).starts_with(headline) && page.contains(&format!("<h1>{headline}</h1>")), "{text}");
    }
    for fitting in ["fail", "17"] {
        let (status, text) = without_page(&format!("{LOGS} --no-path-retry {fitting}"));
        assert!(status == Some(0) && text.contains("outages. Consider io_timeout 25"), "{text}");
    }
    is_misuse("tune --no-path-retry ever", &["expected a number, fail or queue"]);
}

#[test]
fn the_current_io_timeout_can_be_stated() {
    let (_, text) = without_page("--outages 12 --length lognormal:8s:1 --io-timeout 15");
    assert!(text.starts_with("Keep io_timeout at 15 seconds.") && text.contains("have io_timeout 15 today."), "{text}");
    is_misuse("tune --io-timeout 0", &["--io-timeout"]);
}

#[test]
fn each_product_gets_its_setting_and_a_limit_is_called_one() {
    let (_, text, page) = with_page("tune-products", "--length 84s --verbose");
    for part in
        ["LVM and Incus", "--sanlock-timeout 15", "explain new-timeout", "no_path_retry 23", "no_path_retry above 23"]
    {
        assert!(text.contains(part) && page.contains(part), "{part}: {text}");
    }
    assert!(text.contains("no_path_retry is a limit") && page.contains("Highest safe no_path_retry"), "{text}");
}

#[test]
fn logs_of_lvm_without_an_outage_get_no_word_about_fencing() {
    let folder = folder("tune-quiet-lvm");
    let log = "2026-03-01 10:00:00 500 [900]: s1 lockspace lvm_vg1:1:/dev/mapper/vg1-lvmlock:0\n\
               2026-03-01 11:00:00 4100 [900]: s1 host 2 1 4000 node2\n";
    std::fs::write(folder.join("sanlock.log"), log).expect("it can be written");
    let text = check(&folder, &["sanlock.log"], 1, "So they give no reason");
    assert!(!text.to_lowercase().contains("fenc") && text.lines().count() <= 24, "{text}");
}

#[test]
fn an_answer_for_nfs_has_nothing_of_multipath() {
    let (_, text) = without_page("--length 400s --product ovirt --storage nfs --verbose");
    assert!(text.contains("io_timeout survives takeover") && !text.contains("no_path_retry"), "{text}");
}

const ABOVE_29: &str = "do not use an io_timeout above 29";

#[test]
#[ignore = "slow"]
fn warnings_accompany_the_advice() {
    let incus = "Incus keeps the disks of VMs active in shared mode";
    for (arguments, io_timeout, expected) in [
        ("--length 168s", 29, &[][..]),
        ("--length 169s", 30, &[ABOVE_29]),
        ("--length 20s --io-timeout 31", 31, &[ABOVE_29]),
    ] {
        let folder = folder("tune-warnings");
        let output = leaselab_in(&folder, &format!("tune {arguments} --page page.html --json answer.json"));
        let answer = json(&folder.join("answer.json"));
        assert_eq!((output.status.code(), &answer["recommended"]), (Some(0), &io_timeout.into()), "{arguments}");
        for text in [unwrapped(&stdout(&output)), read(&folder.join("page.html")), answer["warnings"].to_string()] {
            let found = [ABOVE_29, incus].into_iter().filter(|warning| text.contains(warning));
            assert_eq!(found.collect::<Vec<_>>(), expected, "{arguments}: {text}");
        }
    }

    // With --lvm, a page or a JSON file takes hundreds of runs, so these are those of another test.
    let (status, text) = without_page("--length 180s --lvm");
    assert!(status == Some(0) && text.contains("--sanlock-timeout 31"), "{text}");
    let mut texts = vec![text];
    if is_wide() {
        let (_, answer, page) = &*crate::operators::shared_lvm::TUNED;
        texts.extend([page.clone(), answer["warnings"].to_string()]);
    }
    for text in texts {
        assert!(text.contains(incus) && !text.contains(ABOVE_29), "{text}");
    }
}

#[test]
fn warnings_of_a_long_io_timeout_reach_short_answers_and_comparisons() {
    for (command, warns) in [
        ("tune --length 180s --quiet", true),
        ("what-if vm-storage-loss --seeds 2 --outage 180s --set io_timeout=20", true),
        ("what-if vm-power-loss --seeds 2 --set io_timeout=30", true),
        ("what-if vm-power-loss --seeds 2 --set io_timeout=29", false),
        ("what-if lvm-storage-lost --seeds 2 --set io_timeout=31", false),
    ] {
        let output = leaselab_in(root(), command);
        let text = unwrapped(&stdout(&output));
        assert_eq!((output.status.code(), text.contains(ABOVE_29)), (Some(0), warns), "{command}: {text}");
    }
}

#[test]
fn the_page_has_the_settings_first_and_marks_the_outages() {
    let (_, _, page) = &*OF_LOGS;
    let parts = ["What to do", "<figure>", "is the longest outage that a host always survives", "<table"];
    assert!(parts.map(|part| page.find(part).unwrap_or_else(|| panic!("{part}"))).is_sorted(), "{page}");
    for part in ["<span>123 to 143 s</span>", "<span>18 to 39 s</span>", "class=reach", "<table class='compact'>"] {
        assert!(page.contains(part), "{part}: {page}");
    }
    // The only plot has the whole width.
    assert!(!page.contains("two even"), "{page}");
}
