//! Tests that a green gate has tested the user's file: its runs do not end before the harm, its VMs have run, and all
//! that it forbids was judged.

use crate::gate::agrees_with_simulate::write;
use crate::support::{
    SANLOCK, depth, folder, is_wide, json, leaselab, leaselab_in, printed, read, root, sanlock_is_installed, stdout,
    unwrapped, width,
};
use model::{Event, Instant, Remark, Sink};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::TestRunner;
use scenarios::{Case, ProfileName, Range, RunReport, RunRequest, Scenario, hard_cases, record_with};
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// A VM with a lease on host A. A test adds the events and `[expect]`.
const DB: &str = "[run]\nprofile = \"sanlock_3_8_5\"\nduration = \"200s\"\n\
    [[resource]]\nname = \"db\"\n[[vm]]\nname = \"db\"\non = \"A\"\nlease = \"db\"\n";

#[track_caller]
fn run(folder: &Path, words: &str, status: i32) -> String {
    let output = leaselab_in(folder, words);
    assert_eq!(output.status.code(), Some(status), "{words}: {}", printed(&output));
    unwrapped(&printed(&output))
}

/// Makes a folder whose `my.toml` has this text.
fn desk(name: &str, text: &str) -> PathBuf {
    let folder = folder(&format!("tested-{name}"));
    std::fs::write(folder.join("my.toml"), text).expect("it can be written");
    folder
}

fn sample(name: &str) -> String {
    read(&root().join(format!("tests/data/untested/{name}.toml")))
}

fn recipe(name: &str) -> String {
    stdout(&leaselab(&["scenario", "new", name]))
}

fn report(text: &str, sink: &mut dyn Sink) -> RunReport {
    let scenario = Scenario::parse("my", "my.toml", text).unwrap_or_else(|bad| panic!("{bad}"));
    RunRequest::of(&Case::new(&scenario, ProfileName::Sanlock385, 0)).sink(sink).run()
}

/// Runs the quick gate of `my.toml`, and checks that each form has these words.
#[track_caller]
fn each_form_says(folder: &Path, status: i32, words: &str) {
    let terminal = run(folder, "gate my.toml --quick FEW --json g.json --junit g.xml --report pages", status);
    let files = ["g.json", "g.xml", "pages/index.html"].map(|file| read(&folder.join(file)));
    for text in files.iter().chain([&terminal]) {
        assert!(text.contains(words), "expected {words:?} in {text}");
    }
}

#[derive(Default)]
struct Heard {
    events: Vec<(Instant, Event)>,
    remarks: Vec<String>,
}

impl Sink for Heard {
    fn event(&mut self, at: Instant, event: &Event) {
        self.events.push((at, event.clone()));
    }

    fn remark(&mut self, remark: Remark<'_>) {
        self.remarks.push(format!("{remark:?}"));
    }
}

#[test]
fn overtime_changes_nothing_before_the_duration_and_finds_the_harm() {
    let text = sample("run-ends-before-the-kill");
    let (mut limited, mut free) = (Heard::default(), Heard::default());
    assert!(report(text.split("[expect]").next().unwrap(), &mut free).outcome.verdict.holds());
    assert_eq!(report(&text, &mut limited).outcome.verdict.property(), Some("I-UP"));
    assert!(limited.events.len() > free.events.len() && limited.events.starts_with(&free.events));
}

#[test]
fn overtime_has_no_new_faults_and_is_left_out_if_the_cluster_is_calm() {
    let limit = "[expect]\nmax_downtime = \"1000s\"\n";
    let random = format!("{DB}[faults.cut]\nevery = \"40s\"\nlasts = \"5s\"\n");
    let (free, limited) = (report(&random, &mut ()).outcome, report(&format!("{random}{limit}"), &mut ()).outcome);
    assert!(limited.micros > free.micros && limited.verdict.holds());
    assert_eq!(limited.fired, free.fired);
    let early = DB.replace("200s", "400s") + "[[event]]\nat = \"100s\"\ndo = \"cut\"\nlasts = \"30s\"\n";
    assert_eq!(report(&format!("{early}{limit}"), &mut ()).outcome.digest, report(&early, &mut ()).outcome.digest);
}

#[test]
fn a_survived_outage_and_a_finished_failover_stay_green() {
    for (name, rest) in [
        ("survived", "do = \"cut\"\nlasts = \"40s\"\n[expect]\nnever = [\"kill\", \"reset\"]"),
        ("failover", "host = \"A\"\ndo = \"cut\"\n[expect]\nmax_downtime = \"600s\""),
        ("repaired", "do = \"cut\"\n[[event]]\nat = \"220s\"\ndo = \"restore-path\"\n[expect]\nnever = [\"kill\"]"),
    ] {
        run(&desk(name, &format!("{DB}[[event]]\nat = \"190s\"\n{rest}\n")), "simulate my.toml --seeds 3", 0);
    }
}

#[test]
#[ignore = "slow"]
fn other_timeouts_move_no_harm_out_of_the_run() {
    for (name, set, harm) in [
        ("endless-queue", "io_timeout=40", "The watchdog reset node1"),
        ("package-upgrade", "io_timeout=60", "node1 wrote to volume vg0/data after"),
    ] {
        let folder = desk(name, &recipe(name));
        assert!(
            run(&folder, &format!("simulate my.toml --seeds 2 --count -q --set {set}"), 1).contains(harm),
            "{name}"
        );
        if name == depth("package-upgrade", name) {
            assert!(run(&folder, &format!("gate my.toml --quick --seeds 6 --set {set}"), 1).contains(harm), "{name}");
        }
    }
}

#[test]
fn another_io_timeout_meets_the_outage_at_each_moment() {
    // With its own io_timeout, the file has the worst moment: just before the next renewal.
    let outage = "[[event]]\nafter = \"renewal\"\nof = \"A\"\nnth = 4\nat = \"19s\"\ndo = \"cut\"\nlasts = \"130s\"\n";
    let folder = desk("moment", &format!("{DB}{outage}[expect]\nnever = [\"kill\"]\n"));
    assert!(run(&folder, "simulate my.toml --seeds 8 --count --set io_timeout=20 -q", 1).contains("db was killed"));
}

#[test]
fn each_blind_spot_makes_the_verdict_not_exercised() {
    let event = |rest: &str| format!("{DB}[[event]]\n{rest}\n");
    let lvm = "[run]\nprofile = \"sanlock_3_8_5\"\nduration = \"100s\"\nheal = false\n[[volume_group]]\n[[volume]]\non = \"A\"\n";
    let patient = |name| sample(name).replace("max_downtime = \"60s\"", "max_downtime = \"24h\"");
    for (kind, text) in [
        ("never-ran", sample("vm-never-runs")),
        ("not-started", patient("failed-handover")),
        ("not-started", patient("failed-cold-move")),
        ("unused", format!("{lvm}[[volume]]\nname = \"spare\"\n[expect]\nnever = [\"kill\"]\n")),
        ("late-event", event("at = \"100s..400s\"\ndo = \"cut\"\nlasts = \"1s\"\n[expect]\nnever = [\"kill\"]")),
        ("still-down", event("at = \"100s\"\ndo = \"cut\"\n[expect]\nmax_downtime = \"24h\"")),
    ] {
        let folder = desk(kind, &text);
        let answer = run(&folder, "simulate my.toml --seeds 4 --json r.json", 3);
        let document = json(&folder.join("r.json"));
        let blind_spots = document["tested"][0]["blind_spots"].as_array().unwrap();
        assert!(
            blind_spots.iter().any(|spot| spot["kind"] == kind) && answer.starts_with("Not tested"),
            "{answer} {blind_spots:?}"
        );
        assert_eq!(document["results"][0]["verdict"], "not exercised");
    }
}

#[test]
fn the_parts_of_a_campaign_keep_its_blind_spots() {
    let folder = desk("parts", &sample("vm-never-runs"));
    for part in 1..=2 {
        run(&folder, &format!("simulate my.toml --seeds 4 --shard {part}/2 --json {part}.json"), 3);
    }
    assert!(run(&folder, "merge 1.json 2.json", 3).contains("in 4 of 4 runs, db never ran"));
}

#[test]
fn each_form_says_what_was_not_tested() {
    each_form_says(&desk("never", &sample("vm-never-runs")), 1, "db never ran");
    each_form_says(&desk("missed", &sample("fault-misses-the-vm")), 0, "No fault hit a host that ran a VM");
    let free = sample("run-ends-before-the-kill").replace("never = [\"kill\", \"reset\"]", "");
    each_form_says(&desk("early", &free), 0, "Not fully tested");
}

#[test]
fn a_fault_that_tests_nothing_gets_a_warning_although_another_hits() {
    for (name, words) in [
        ("unused-storage", "cut (line 17) hit no VM"),
        ("outage-before-the-vm", "hit no VM"),
        ("limit-is-used-up", "[limits] suppressed a fault"),
        ("late-report", "was still in effect at the end"),
    ] {
        // There, the random fault happens in no run.
        let status = if name == "limit-is-used-up" { 3 } else { 0 };
        let answer = run(&desk(name, &sample(name)), "simulate my.toml --seeds 2", status);
        assert!(answer.contains(words), "{name}: {answer}");
    }
    // With a fence agent that lies, this file has a split brain on its way.
    let honest = desk("late-restart", &sample("late-restart").replace("power_management = \"lies\"", ""));
    assert!(run(&honest, "simulate my.toml --seeds 2", 0).contains("was still in effect at the end"));
    let text = format!("{DB}[[event]]\nat = \"100s\"\ndo = \"cut\"\nlasts = \"5s\"\n[expect]\nnever = [\"kill\"]\n");
    let answer = run(&desk("whole", &text), "gate my.toml --quick", 0);
    assert!(!answer.contains("tested"), "{answer}");
    assert!(run(&desk("whole", &text), "gate my.toml --quick -v", 0).contains("fewer than 1 in 13 further runs"));
}

#[test]
fn a_limit_that_the_profile_cannot_test_hides_no_accepted_split_brain() {
    let file = read(&root().join("tests/released/stored/stories/pool.toml"));
    let folder = desk("untestable-limit", &file.replace("[run]\n", "[run]\nprofile = \"without_leases\"\n"));
    for (option, found) in [("", "I-SPM with seed 0"), (" --property I-XLEASE", "I-XLEASE after I-SPM with seed 0")] {
        let answer = run(&folder, &format!("simulate my.toml --profile without_leases --seeds 2{option}"), 3);
        assert!(answer.contains(found) && answer.contains("restart_within has no effect here"), "{answer}");
    }
}

#[test]
#[ignore = "slow"]
fn an_accepted_violation_hides_no_forbidden_harm() {
    // In the first file, the kill comes before the two copies. In the second, it follows them.
    let text = sample("accepted-and-forbidden");
    for (name, text) in [("before", text.clone()), ("after", text.replace("at = \"60s\"", "at = \"400s\""))] {
        let folder = desk(name, &text);
        for words in ["simulate my.toml --seeds 20", "simulate my.toml --seeds 8 --count", "gate my.toml --quick FEW"] {
            if name == "after" && (is_wide() || words.starts_with("gate"))
                || words == depth("simulate my.toml --seeds 20", words)
            {
                assert!(run(&folder, words, 1).contains("db was killed"), "{name}: {words}");
            }
        }
    }
    let folder = desk("accepted", &text.replace("30s..80s", "30s"));
    run(&folder, &format!("gate my.toml --quick --json g.json {}", width("--seeds 21", "")), 0);
    let result = &json(&folder.join("g.json"))["results"][2];
    assert!(result["property"] == "I-ONE" && result["seeds"].as_u64() > Some(20), "{result}");
}

#[test]
#[ignore = "slow"]
fn forbidden_harm_hides_no_split_brain_in_any_form() {
    let folder = desk("worst", &sample("kill-then-two-copies"));
    let answer =
        run(&folder, "simulate my.toml --seeds 2 --trace t.trace --report p.html --json j.json --junit j.xml", 1);
    assert!(answer.starts_with("Two copies of web") && answer.contains("--seed 0 --property I-ONE"), "{answer}");
    for file in ["t.trace", "j.json", "j.xml"] {
        assert!(read(&folder.join(file)).contains("violated I-ONE"), "{file}");
    }
    assert!(read(&folder.join("p.html")).contains("<h1>Two copies of web"));
    assert!(run(&folder, "expect my.toml --seeds 2", 0).contains("Two copies of a VM"));
    crate::support::own_file::edit(&folder, |text| text.replace("I-ONE = 0, ", "").replace("I-ONE = 1, ", ""));
    let red = run(&folder, "gate my.toml --quick --seeds 6", 1);
    assert!(red.contains("Two copies of web") && !red.contains("vm1 was killed on"), "{red}");
}

#[test]
fn a_key_without_effect_is_named() {
    let folder = folder("tested-idle");
    let plain = "[run]\nprofile = \"sanlock_3_8_5\"\nduration = \"60s\"\nheal = false\n";
    write(&folder, "my.toml", &format!("{plain}[expect]\nhardened = \"holds\"\n"));
    each_form_says(&folder, 0, "hardened under [expect] has no effect here");
    assert!(
        run(&folder, "gate my.toml --quick FEW --set no_path_retry=40", 0).contains("no_path_retry has no effect here")
    );
    let named = |text: String| Scenario::parse("my", "my.toml", &text).unwrap().without_effect().concat();
    assert!(
        named(
            format!("{DB}[cluster]\nwatchdog = false\n[[lockspace]]\ntimeout = false\n[expect]\nnever = [\"reset\"]\n")
                .replace("3_8_5", "5_1")
        )
        .contains("reset")
    );
    assert!(
        named(format!("{DB}[expect]\nnever = [\"kill\"]\nsanlock_3_8_5 = {{ I-UP = 0 }}\n"))
            .contains("a limit on harm")
    );
    assert_eq!(named(format!("{DB}[cluster]\nno_path_retry = 9\n[expect]\nnever = [\"reset\"]\n")), "");
}

#[test]
fn a_fence_that_cannot_happen_tests_no_limit() {
    for (key, device, words) in [
        ("", "none", "fence-host has no effect here, because the manager cannot fence"),
        ("cluster.hosts = 1", "honest", "fence-host has no effect here, because fencing needs a second host"),
        ("limits.crashes = 0", "honest", "counts as a crash, and [limits] allows none"),
        ("cluster.hosts = 2\nlimits.crashes = 1", "honest", "db was down for longer"),
    ] {
        let text = format!(
            "{key}\nmanager.power_management = '{device}'\nexpect.max_downtime = '10s'\n\
             event = [{{ at = '100s', host = 'A', do = 'fence-host' }}]\n{DB}"
        );
        let output = leaselab_in(&desk("fence", &text), "gate my.toml --quick FEW");
        let said = unwrapped(&printed(&output));
        assert!(!output.status.success() && said.contains(words), "{said}");
    }
}

#[test]
fn a_fence_that_cannot_happen_adds_only_its_refusal_to_the_run() {
    let actions = |text: &str| {
        let mut heard = Heard::default();
        report(text, &mut heard);
        heard.events.retain(|(_, event)| matches!(event, Event::Chosen(_)));
        heard.events
    };
    let plain = DB.replace("[run]\n", "[run]\nheal = false\n");
    let mut fenced = actions(&format!("event = [{{ at = '100s', host = 'A', do = 'fence-host' }}]\n{plain}"));
    let refusal = Event::Chosen(model::Action::Manager {
        host: model::setup::Host(0),
        learns: model::action::HostReport::NoProxy,
    });
    fenced.remove(fenced.iter().position(|(_, event)| *event == refusal).expect("the manager refuses"));
    assert!(fenced == actions(&plain));
}

#[test]
fn a_fence_after_a_watchdog_reset_needs_no_crash() {
    let text = format!(
        "limits.crashes = 0\nworkload.reboot = '5min'\nmanager.power_management = 'honest'\n\
         event = [{{ at = '40s', host = 'A', do = 'kill-daemon' }}, {{ at = '190s', host = 'A', do = 'fence-host' }}]\n{DB}"
    );
    let said = run(&desk("fence-after-reset", &text), "simulate my.toml --seeds 0..2", 0);
    assert!(!said.contains("no effect") && !said.contains("suppressed"), "{said}");
}

#[test]
fn a_refused_request_is_named() {
    for (device, before, verb, is_refused) in [
        ("none", "host = 'A', do = 'power-loss'", "fence-host", true),
        ("honest", "do = 'restart-manager', lasts = '60s'", "fence-host", true),
        ("honest", "host = 'A', do = 'cut-link', lasts = '5s'", "confirm-rebooted", true),
        ("honest", "host = 'A', do = 'cut-link', lasts = '5s'", "fence-host", false),
        ("honest", "do = 'restart-manager', lasts = '60s'", "reboot-host", false),
    ] {
        let text = format!(
            "manager.power_management = '{device}'\n\
             event = [{{ at = '90s', {before} }}, {{ at = '100s', host = 'A', do = '{verb}' }}]\n{DB}"
        );
        let said = run(&desk("refused", &text), "gate my.toml --quick FEW", 0);
        assert_eq!(said.contains(&format!("manager refused {verb} (line 2)")), is_refused, "{said}");
    }
}

#[test]
fn advice_on_aiming_needs_an_event_that_was_not_refused() {
    for (verb, has_advice) in [("power-loss", true), ("fence-host", false)] {
        let text = format!(
            "event = [{{ at = '90s', host = 'B', do = '{verb}' }},\n\
             {{ at = '100s', host = 'A', do = 'confirm-rebooted' }}]\n{DB}"
        );
        let said = run(&desk("aim", &text), "simulate my.toml --seeds 0..2", 0);
        assert!(said.contains("The manager refused confirm-rebooted (line 2)"), "{said}");
        assert_eq!(said.contains("To aim"), has_advice, "{said}");
    }
}

#[test]
fn removing_the_device_leaves_a_file_untested_only_if_the_fence_is_its_sole_fault() {
    for (before, status) in [("do = 'cut-link', lasts = '5s'", 0), ("do = 'switch-on'", 3)] {
        let text = format!(
            "manager.power_management = 'honest'\n\
             event = [{{ at = '90s', host = 'A', {before} }}, {{ at = '100s', host = 'A', do = 'fence-host' }}]\n{}",
            DB.replace("200s", "10min")
        );
        let folder = desk("unfenced", &text);
        let said = run(&folder, "what-if my.toml --set power_management=none --seeds 2", 0);
        assert_eq!(said.contains("Not tested with power_management=none"), status == 3, "{said}");
        run(&folder, "simulate my.toml --set power_management=none --seeds 0..2", status);
    }
}

#[test]
fn what_leaves_a_host_alone_does_not_hit_it() {
    for (event, is_hit) in [
        ("host = 'A', do = 'fence-host'", false),
        ("host = 'A', do = 'confirm-rebooted'", false),
        ("do = 'deactivate-domain'", false),
        ("do = 'restart-manager'", false),
        ("do = 'deactivate-domain', force = true", true),
        ("host = 'A', do = 'cut-link'", true),
    ] {
        let text = format!("event = [{{ at = '100s', {event} }}]\n{DB}");
        assert_eq!(report(&text, &mut ()).has_hit_holder, is_hit, "{event}");
    }
}

#[test]
#[ignore = "slow"]
fn the_real_sanlock_is_judged_by_the_users_file() {
    if !sanlock_is_installed() {
        return;
    }
    let gate = format!("gate my.toml --quick --sanlock {SANLOCK}");
    assert!(run(&desk("real", &recipe("wrong-confirmation")), &gate, 1).contains("Two copies of vm1"));
    let short = "[cluster]\nhosts = 1\n[run]\nduration = \"70s\"\nheal = false\n[workload]\nprocesses = 1\nhold = \"1h\"\n\
        [[event]]\nafter = \"grant\"\ndo = \"cut\"\nlasts = \"90s\"\n[expect]\nnever = [\"kill\"]\n";
    assert!(run(&desk("real", short), &gate, 1).contains("I-UP is violated"));
    assert!(run(&desk("real", &short.replace("90s", "30s")), &gate, 0).contains("longest downtime"));
    run(root(), &format!("gate daemon-crash --quick --sanlock {SANLOCK}"), 0);
}

#[test]
fn a_sink_hears_the_same_through_a_recorder() {
    let text = format!("{DB}[[event]]\nat = \"100s\"\nhost = \"A\"\ndo = \"shut-down-vm\"\nvm = \"db\"\n");
    let (mut direct, mut recorded) = (Heard::default(), Heard::default());
    report(&text, &mut direct);
    record_with(
        &Case::new(&Scenario::parse("my", "my.toml", &text).unwrap(), ProfileName::Sanlock385, 0),
        &mut recorded,
    );
    assert!(direct.remarks.iter().any(|remark| remark.starts_with("StoppedOnPurpose")), "{:?}", direct.remarks);
    assert!(direct.events == recorded.events && direct.remarks == recorded.remarks);
}

/// Returns a recipe with another duration and other limits.
fn varied(text: &str, seconds: u64, never: &[&str]) -> String {
    let mut file = text.parse::<toml::Table>().expect("a recipe is TOML");
    file["run"]["duration"] = format!("{seconds}s").into();
    let expect = file.entry("expect").or_insert(toml::Table::new().into()).as_table_mut().expect("it is a table");
    expect.remove("max_downtime");
    expect.insert("never".to_owned(), never.to_vec().into());
    file.to_string()
}

#[test]
#[ignore = "slow"]
fn a_green_gate_has_no_harm_in_longer_runs_and_the_commands_agree() {
    let config =
        ProptestConfig { cases: depth(2, 8), max_shrink_iters: 0, failure_persistence: None, ..Default::default() };
    let (mut runner, verdicts) = (TestRunner::new(config), RefCell::new(BTreeSet::new()));
    let settings = (5..45_u64, 4..60_u64, select(&[30, 60, 90][..]));
    let inputs = (settings, 100..500_u64, select(vec![&["kill"][..], &["reset"], &["kill", "reset"], &["downtime"]]));
    for (name, ..) in crate::scenario::recipes::RECIPES.into_iter().take(depth(3, 10)) {
        let recipe = recipe(name);
        // A runner counts its cases, so each recipe needs a new one.
        let mut of_recipe = TestRunner::new_with_rng(runner.config().clone(), runner.new_rng());
        let result = of_recipe.run(&inputs, |((io_timeout, retries, watchdog), seconds, never)| {
            let set = format!("io_timeout={io_timeout},no_path_retry={retries},watchdog={watchdog}");
            let text = varied(&recipe, seconds, never);
            let is_green = gate_agrees(&desk("drawn", &text), &text, &set)?;
            println!("{name}, {seconds} s, never {never:?}, {set}: green: {is_green}");
            verdicts.borrow_mut().insert(is_green);
            Ok(())
        });
        result.unwrap_or_else(|failure| panic!("{name}: {failure}"));
    }
    assert_eq!(verdicts.into_inner().len(), 2, "expected green gates and red ones");
}

/// Compares the gate of `my.toml`, which has this text, with the other commands and with longer runs. Returns whether it
/// is green.
fn gate_agrees(folder: &Path, text: &str, set: &str) -> Result<bool, TestCaseError> {
    let gate = leaselab_in(folder, &format!("gate my.toml --quick FEW --set {set} --json g.json"));
    let (is_green, about) = (gate.status.success(), format!("--set {set}\n{text}\n{}", printed(&gate)));
    prop_assert!(is_green || gate.status.code() == Some(1), "{}", about);
    let result = &json(&folder.join("g.json"))["results"][2];
    let seeds = result["seeds"].as_u64().expect("a number");
    // Other commands run a hard case only if they are given its seed.
    let hard_case = result["violations"][0]["seed"].as_u64().filter(|seed| hard_cases::is_hard(*seed));
    let runs = hard_case.map_or(format!("--count --seeds {seeds}"), |seed| format!("--seed {seed}"));
    let counted = leaselab_in(folder, &format!("simulate my.toml {runs} --set {set} -q"));
    prop_assert_eq!(counted.status.code(), gate.status.code(), "{}", about);
    // what-if draws the moment of an outage in its own way. So only harm in no seed, or in each, must be the same.
    leaselab_in(folder, &format!("what-if my.toml --seeds {} --set {set} --json w.json", depth(3, 10)));
    if let Some(breaking) = folder.join("w.json").exists().then(|| json(&folder.join("w.json"))) {
        let breaking = breaking["columns"][1]["runs_breaking_limits"].as_u64().expect("the file has limits");
        let is_harmed_at_once = result["violations"][0]["property"] == "I-UP" && seeds == 1 && hard_case.is_none();
        prop_assert!(!is_green || breaking == 0, "{}", about);
        prop_assert!(!is_harmed_at_once || breaking > 0, "{}", about);
    } else {
        prop_assert!(!is_green, "what-if has not decided: {}", about);
    }
    if is_green {
        let scenario = Scenario::parse("my", "my.toml", text).expect("the gate has read it");
        let mut longer = scenario.to_judge_with(&set.parse().expect("the gate has read them")).expect("they fit");
        longer.run.duration = Range::exactly(5 * longer.run.duration.high);
        for seed in 0..seeds.min(depth(4, seeds)) {
            let case = Case { blind: true, ..Case::new(&longer, ProfileName::Sanlock385, seed) };
            prop_assert!(!RunRequest::of(&case).run().breaks_limits, "seed {}: {}", seed, about);
        }
    }
    Ok(is_green)
}
