//! Files that share a cluster through `include`.

use crate::support::users_file::UsersFile;
use crate::support::{assert_has, assert_misuse, folder, json, leaselab_in, leaselab_reading, read, run};
use harness::internal::input::selection::load_file;
use proptest::prelude::*;
use scenarios::{Case, RunRequest, Scenario};
use std::path::{Path, PathBuf};

const INCLUDE: &str = "include = 'cluster.toml'\n";
const CLUSTER: &str = "# Our cluster.\n[run]\nprofile = 'sanlock_3_8_5'\nduration = '300s'\nheal = false\n\
                       [cluster]\nio_timeout = 10\n[[host]]\nlabel = 'a'\n[[host]]\nlabel = 'b'\n\
                       [[storage]]\nno_path_retry = 16\n[[resource]]\nname = 'db'\n\
                       [[vm]]\nname = 'db'\non = 'a'\nlease = 'db'\n[expect]\nnever = ['reset']\n";
const OUTAGE: &str = "[[event]]\nat = '80s'\ndo = 'cut'\nlasts = '90s'\n[expect]\nnever = ['kill']\n";

fn with_files(test: &str, own: &str) -> PathBuf {
    let folder = folder(&format!("include-{test}"));
    write(&folder, "cluster.toml", CLUSTER);
    write(&folder, "my.toml", format!("{INCLUDE}{own}"));
    folder
}

fn write(folder: &Path, name: &str, content: impl AsRef<[u8]>) {
    std::fs::write(folder.join(name), content).unwrap();
}

fn shown(folder: &Path) -> Scenario {
    Scenario::parse("my", "my.toml", &run(folder, "scenario show my.toml", 0)).unwrap()
}

#[test]
fn the_including_file_wins_key_by_key() {
    let own = "[cluster]\nio_timeout = 12\n[[storage]]\nno_path_retry = 4\n[[host]]\nlabel = 'b'\nstarts = '9s'\n\
               [[host]]\nlabel = 'c'\n[expect]\nnever = ['kill']\n";
    let merged = shown(&with_files("wins", own));
    let expected = CLUSTER
        .replace("io_timeout = 10", "io_timeout = 12")
        .replace("retry = 16", "retry = 4")
        .replace("label = 'b'\n", "label = 'b'\nstarts = '9s'\n[[host]]\nlabel = 'c'\n")
        .replace("'reset'", "'kill'");
    let expected = Scenario::parse("my", "my.toml", &expected).unwrap();
    assert_eq!(
        (&merged.hosts, &merged.storages, merged.forbidden()),
        (&expected.hosts, &expected.storages, expected.forbidden())
    );
}

#[test]
fn an_error_names_its_own_file_and_line() {
    let folder = with_files("errors", "");
    let nested = format!("{INCLUDE}{CLUSTER}");
    for (own, cluster, parts) in [
        (format!("{INCLUDE}[cluster]\n\nio_timeout = 'x'\n"), CLUSTER, ["my.toml:4:", "io_timeout"]),
        (INCLUDE.to_owned(), &CLUSTER.replace("on = 'a'", "on = 'z'"), ["cluster.toml:18:", "\"z\""]),
        (
            format!("{INCLUDE}[[storage]]\nkind = 'nfs'\n"),
            CLUSTER,
            ["cluster.toml:13:", "my.toml includes cluster.toml"],
        ),
        (INCLUDE.to_owned(), "[run]\n\n[run", ["cluster.toml:3:", "expected TOML"]),
        (INCLUDE.to_owned(), &nested, ["cluster.toml:1:", "expected none in a file that my.toml includes"]),
        (INCLUDE.to_owned(), "\n", ["my.toml:1:", "found nothing in cluster.toml"]),
        (format!("{INCLUDE}[[host]]\nstarts = '1s'\n"), CLUSTER, ["my.toml:2:", "which of the 2 included ones"]),
        ("\ninclude = 'other.toml'\n".to_owned(), CLUSTER, ["my.toml:2:", "other.toml: cannot read it"]),
        ("include = ['cluster.toml']\n".to_owned(), CLUSTER, ["my.toml:1:", "the path of one file"]),
        (format!("[run]\n{INCLUDE}"), CLUSTER, ["my.toml:2:", "above the first table"]),
    ] {
        write(&folder, "my.toml", own);
        write(&folder, "cluster.toml", cluster);
        assert_misuse(&leaselab_in(&folder, "simulate my.toml"), &parts);
    }
    assert_misuse(&leaselab_reading(INCLUDE.as_bytes(), "simulate -"), &["standard input:1:", "scenario show"]);
}

#[test]
fn both_files_may_be_saved_as_people_save_them() {
    let folder = with_files("saved", OUTAGE);
    let clean = shown(&folder).text;
    let utf_16 = |text: &str| format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>();
    write(&folder, "cluster.toml", utf_16(&CLUSTER.replace('\n', "\r\n")));
    write(&folder, "my.toml", format!("\u{feff}{INCLUDE}{OUTAGE}").replace('\n', "\r\n"));
    assert_eq!(shown(&folder).text, clean);
}

#[test]
fn an_included_file_is_no_scenario_and_no_output() {
    let folder = with_files("unrun", "");
    for words in [".", "cluster.toml my.toml"] {
        let text = run(&folder, &format!("gate {words} --seeds 1 --json ../include-unrun.json --force"), 0);
        assert!(!text.contains("cluster"), "{text}");
        let results = json(&folder.join("../include-unrun.json"));
        assert!(results["unused_files"].is_null() && results["harm"].as_array().unwrap().len() == 1, "{results}");
    }
    assert_misuse(&leaselab_in(&folder, "simulate my.toml --seed 0 --trace cluster.toml --force"), &["cluster.toml"]);
    assert_eq!(read(&folder.join("cluster.toml")), CLUSTER);
}

#[test]
fn a_trace_and_a_shard_need_neither_file() {
    let folder = with_files("stored", OUTAGE);
    run(&folder, "simulate my.toml --seed 0 --trace my.trace -q", 1);
    run(&folder, "simulate my.toml --seeds 2 --shard 1/1 --json part.json -q", 1);
    ["my.toml", "cluster.toml"].iter().for_each(|name| std::fs::remove_file(folder.join(name)).unwrap());
    assert_has(&run(&folder, "replay my.trace -q", 0), &["db was killed"]);
    assert_has(&run(&folder, "merge part.json", 1), &["I-UP"]);
}

#[test]
fn expect_edits_only_the_including_file() {
    let folder = with_files("expect", OUTAGE);
    run(&folder, "expect my.toml cluster.toml --seeds 1", 0);
    let own = read(&folder.join("my.toml"));
    assert!(own.starts_with(INCLUDE) && own.contains("I-UP = 0") && !own.contains("[[host]]"), "{own}");
    assert_eq!(read(&folder.join("cluster.toml")), CLUSTER);
    run(&folder, "simulate my.toml --seed 0 -q", 0);
}

#[test]
fn the_library_reads_both_files() {
    let folder = with_files("library", OUTAGE);
    let gate = |settings| leaselab::Gate::new([&folder]).seeds(0..1).set(settings).run().unwrap().is_green();
    assert!(!gate("io_timeout=10") && gate("io_timeout=19,no_path_retry=28"));
    let parsed = load_file(&folder.join("my.toml")).unwrap();
    assert!(!leaselab::Gate::new([parsed]).seeds(0..1).run().unwrap().is_green());
}

/// Returns the digest and the verdict of a run.
fn outcome(scenario: &Scenario, seed: u64) -> (u64, bool) {
    let outcome = RunRequest::of(&Case::new(scenario, scenario.profile.unwrap(), seed)).run().outcome;
    (outcome.digest, outcome.verdict.holds())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    /// `places` deals each line to the included file, to the including one, or to both.
    #[test]
    #[ignore = "slow"]
    fn two_files_run_like_the_one_that_is_shown(number in 0..1000_u64, places in prop::collection::vec(0..3, 32), seed in 0..9_u64) {
        let whole = UsersFile::new(number).text();
        let Ok(original) = Scenario::parse("my", "my.toml", &whole) else { return Ok(()) };
        let part = |own: i32| {
            let is_there = |(line, place): &(&str, &i32)| **place == own || **place == 2 && (own == 0 || !line.starts_with("event"));
            whole.lines().zip(&places).filter(is_there).map(|(line, _)| format!("{line}\n")).collect::<String>()
        };
        let folder = with_files("property", &part(1));
        write(&folder, "cluster.toml", format!("# Shared.\n{}", part(0)));
        let included = load_file(&folder.join("my.toml")).unwrap();
        prop_assert_eq!(outcome(&included, seed), outcome(&shown(&folder), seed));
        prop_assert_eq!(outcome(&included, seed), outcome(&original, seed));
    }
}

#[test]
fn a_storage_that_a_wrong_name_adds_gets_a_warning() {
    let folder = with_files("idle", "[[storage]]\nname = 'san'\nno_path_retry = 2\n");
    let output = leaselab_in(&folder, "gate my.toml --seeds 1");
    assert_has(&crate::support::printed(&output), &["no lease and no VM uses that storage"]);
}

#[test]
fn no_output_of_a_gate_replaces_a_file_that_it_has_found() {
    let folder = with_files("forced", "");
    let own = read(&folder.join("my.toml"));
    for option in ["--json", "--junit", "--report"] {
        for (input, output) in [("my.toml", "cluster.toml"), (".", "cluster.toml"), (".", "my.toml")] {
            let refused = leaselab_in(&folder, &format!("gate {input} --seeds 1 {option} {output} --force"));
            assert_misuse(&refused, &[output, "also reads"]);
        }
    }
    assert_eq!([read(&folder.join("cluster.toml")), read(&folder.join("my.toml"))], [CLUSTER, &own]);
}

#[test]
#[ignore = "slow"]
fn a_directory_with_scenarios_wins_over_a_built_in_name() {
    let folder = folder("include-built-in");
    let directory = folder.join("shared");
    std::fs::create_dir(&directory).unwrap();
    write(&directory, "index.html", "");
    write(&directory, "Cargo.toml", "[package]\nname = 'shared'\n");
    let commands = ["gate shared --seeds 1 --fail-fast", "simulate shared --seeds 1 -q"];
    for command in commands {
        assert!(!crate::support::stderr(&leaselab_in(&folder, command)).contains("built-in"));
        run(&folder, command, 0);
    }
    write(&directory, "old.trace", "");
    assert_has(&crate::support::stderr(&leaselab_in(&folder, commands[0])), &["For the traces in your directory"]);
    ["old.trace", "Cargo.toml"].iter().for_each(|name| std::fs::remove_file(directory.join(name)).unwrap());
    write(&folder, "shared.toml", CLUSTER);
    for command in commands {
        let warnings = crate::support::stderr(&leaselab_in(&folder, command));
        assert_has(&warnings, &["shared is the built-in scenario. For your file, write ./shared.toml"]);
    }
    write(&directory, "cluster.toml", CLUSTER);
    write(&directory, "my.toml", format!("{INCLUDE}{OUTAGE}"));
    for command in commands {
        assert_has(&run(&folder, command, 1), &["db was killed"]);
    }
}

#[test]
fn an_included_file_with_a_fault_is_run_too() {
    let folder = with_files("variant", "[cluster]\nio_timeout = 19\n");
    for fault in ["[[event]]\nat = '80s'\ndo = 'cut'\nlasts = '90s'\n", "[faults.cut]\nevery = '20s'\nlasts = '90s'\n"]
    {
        write(&folder, "cluster.toml", CLUSTER.replace("'reset'", "'kill'") + fault);
        for words in [".", "cluster.toml my.toml"] {
            assert_has(&run(&folder, &format!("gate {words} --seeds 4 --fail-fast"), 1), &["cluster.toml --profile"]);
        }
    }
    // This one names a host that only the including file has.
    write(&folder, "cluster.toml", format!("{CLUSTER}[[event]]\nat = '80s'\ndo = 'cut'\nlasts = '9s'\nhost = 'c'\n"));
    write(&folder, "my.toml", format!("{INCLUDE}[[host]]\nlabel = 'c'\n"));
    run(&folder, "gate . --seeds 1", 0);
}

#[test]
fn a_limit_that_a_replaced_list_loses_is_named_with_both_files() {
    for (never, is_lost) in [("['kill']", true), ("[]", true), ("['kill', 'reset']", false)] {
        let done = leaselab_in(&with_files("never", &format!("[expect]\nnever = {never}\n")), "gate . --seeds 1");
        let text = crate::support::stderr(&done);
        let warning = "my.toml:3: [expect] never: this list replaces that of ./cluster.toml, so [\"reset\"] is allowed";
        assert_eq!(text.contains(warning), is_lost, "{text}");
    }
}

#[test]
fn an_entry_changes_the_host_that_it_names_or_says_that_it_adds_one() {
    let merged = shown(&with_files("by-name", "[[host]]\nname = 'b'\nstarts = '9s'\n"));
    assert_eq!(merged.hosts.iter().map(|host| host.starts.low).collect::<Vec<_>>()[1..], [9_000_000]);
    for (entry, advice) in [
        ("[[host]]\nlabel = 'B'", Some("\"B\" is added. To change the included one, write label = \"b\"")),
        ("[[vm]]\nname = 'D-B'", Some("\"D-B\" is added. To change the included one, write name = \"db\"")),
        ("[[host]]\nlabel = 'a1'\nstarts = '9s'", Some("\"a1\" is no included host, so it is added")),
        ("[[host]]\nlabel = 'c'\nstarts = '9s'\n[[event]]\nat = '80s'\nhost = 'c'\ndo = 'cut'", None),
        ("[[host]]\nlabel = 'c'", None),
    ] {
        let scenario = load_file(&with_files("twin", entry).join("my.toml")).unwrap();
        let remarks = scenario.remarks.iter().map(ToString::to_string).collect::<String>();
        assert!(advice.map_or(remarks.is_empty(), |advice| remarks.contains(advice)), "{remarks}");
    }
}

#[test]
fn a_rust_program_loads_both_files() {
    let folder = with_files("load", OUTAGE);
    assert_eq!(Scenario::load(&folder.join("my.toml")).unwrap().text, shown(&folder).text);
}

#[test]
fn a_value_that_every_including_file_replaces_is_named() {
    let folder = with_files("replaced", "[cluster]\nio_timeout = 19\n[[host]]\nlabel = 'a'\n[run]\nheal = false\n");
    let warnings = |words: &str| crate::support::stderr(&leaselab_in(&folder, &format!("{words} --seeds 1")));
    let warning = "cluster.toml:7: this io_timeout is not tested: each file that includes it has another\n";
    for words in ["gate .", "gate cluster.toml my.toml", "simulate ."] {
        let text = warnings(words);
        assert!(text.ends_with(warning) && text.lines().count() == 1, "{words}: {text}");
    }
    assert_eq!(warnings("gate my.toml"), "");
    write(&folder, "my.toml", format!("{INCLUDE}[cluster]\nkill_grace = 30\n"));
    assert_has(&warnings("gate ."), &["cluster.toml is not tested as it is"]);
    write(&folder, "other.toml", format!("{INCLUDE}[cluster]\nio_timeout = 10\n[run]\nduration = '400s'\n"));
    assert_eq!(warnings("gate ."), "");
}

#[test]
fn each_result_file_and_the_library_repeat_a_warning_about_the_input() {
    let folder = with_files("warned", "[expect]\nnever = []\n");
    let is_warning = |text: &str| text.contains("this list replaces that of cluster.toml");
    for (command, has_junit) in [
        ("gate my.toml --seeds 1", true),
        ("simulate my.toml --seeds 1 --shard 1/1", true),
        ("merge part.json", true),
        ("simulate my.toml --estimate --seeds 1", false),
        ("what-if my.toml --set io_timeout=11 --seeds 1", false),
        ("what-if my.toml --sweep io_timeout=10..11 --seeds 1", false),
    ] {
        let junit = if has_junit { "--junit out.xml" } else { "" };
        let done = leaselab_in(&folder, &format!("{command} --json out.json {junit}"));
        assert!(is_warning(&crate::support::stderr(&done)), "{command}");
        assert!(json(&folder.join("out.json"))["printed_warnings"][0].as_str().is_some_and(is_warning), "{command}");
        assert!(!has_junit || read(&folder.join("out.xml")).split("<system-err>").nth(1).is_some_and(is_warning));
        std::fs::rename(folder.join("out.json"), folder.join("part.json")).unwrap();
    }
    let report = leaselab::Gate::new([&folder]).seeds(0..1).run().unwrap();
    assert!(report.warnings().iter().any(|warning| warning.contains("this list replaces")));
}

#[test]
fn a_forgotten_include_gets_a_warning() {
    let folder = with_files("forgotten", "");
    for (hosts, is_warned) in [("", true), ("[cluster]\nio_timeout = 12\n", true), ("[cluster]\nhosts = 2\n", false)] {
        write(&folder, "other.toml", format!("{hosts}[workload]\nprocesses = 0\n"));
        let text = crate::support::stderr(&leaselab_in(&folder, "gate . --seeds 1"));
        assert_eq!(text.contains("other.toml has no include and states no hosts"), is_warned, "{text}");
    }
}

#[test]
fn retries_that_an_included_time_overrules_get_a_warning() {
    for table in ["[[storage]]", "[cluster]"] {
        let folder = with_files("overruled", &format!("{table}\nno_path_retry = 1\n{OUTAGE}"));
        write(&folder, "cluster.toml", CLUSTER.replace("no_path_retry = 16", "fails_after = '85s'"));
        let text = run(&folder, "gate my.toml --seeds 1 --fail-fast", 1);
        assert_has(&text, &[&format!("The value of {table} no_path_retry"), "fails_after decides how long I/O waits"]);
        assert_has(&text, &["only if you state reconnect"]);
    }
}

#[test]
fn the_result_files_say_that_only_one_invariant_was_checked() {
    let folder = with_files("only", OUTAGE);
    for command in ["gate", "simulate"] {
        run(&folder, &format!("{command} my.toml --seeds 1 --property I-LV --json out.json --junit out.xml"), 0);
        assert_eq!(json(&folder.join("out.json"))["only_property"], "I-LV");
        let said = ["was checked apart from I-LV", "I-LV tests nothing in my.toml, which has no volume group"];
        assert_has(&read(&folder.join("out.xml")), &said);
    }
}

/// The ways in which a file fails by itself.
const FAILURES: [&str; 3] = [
    "[[event]]\nat = '80s'\ndo = 'cut'\nlasts = '90s'\n",
    "[faults.cut]\nevery = '20s'\nlasts = '90s'\n",
    "[[event]]\nat = '80s'\ndo = 'cut'\nhost = 'a'\n",
];
/// Each of these makes such a file pass, if it wins.
const CURES: [&str; 3] = ["[expect]\nnever = []\n", "[cluster]\nio_timeout = 60\n", "[run]\nduration = '70s'\n"];

proptest! {
    #![proptest_config(ProptestConfig::with_cases(40))]

    /// The red file may include a cluster. The new one may include either, and have a name like theirs.
    #[test]
    #[ignore = "slow"]
    fn adding_a_file_never_turns_a_red_gate_green(
        failure in prop::sample::select(&FAILURES[..]),
        has_cluster: bool,
        name in prop::sample::select(&["a.toml", "z.toml", "Red.toml", "red.old.toml", "shared.toml", "red .toml"][..]),
        included in prop::sample::select(&["red.toml", "./red.toml", "../set/red.toml", "cluster.toml", ""][..]),
        cures in prop::sample::subsequence(&CURES[..], 0..=3),
    ) {
        let (folder, cluster) = (folder("include-adding"), CLUSTER.replace("'reset'", "'kill'"));
        let set = folder.join("set");
        std::fs::create_dir(&set).unwrap();
        write(&set, "red.toml", format!("{}{failure}", if has_cluster { INCLUDE } else { &cluster }));
        if has_cluster {
            write(&set, "cluster.toml", &cluster);
        }
        let gate = || leaselab_in(&folder, "gate set --seeds 4 --fail-fast -q").status.code();
        prop_assert_eq!(gate(), Some(1));
        let include = if included.is_empty() { String::new() } else { format!("include = '{included}'\n") };
        write(&set, name, include + &cures.concat());
        prop_assert_ne!(gate(), Some(0));
    }
}
