//! `what-if` compares in pairs, marks no choice as best that is unsafe or was not tested, and agrees with the gate.

use crate::support::{folder, json, leaselab_in, printed, read, stdout, unwrapped};
use reports::account::Harm;
use reports::what_if::{Column, Differences};
use scenarios::{Case, RandomStream, Scenario};
use serde_json::Value;
use std::path::Path;

const DATA: &str = "ROOT/tests/data/untested";

/// Returns the JSON, after it has checked that the terminal and the page have its sentences.
fn what_if(folder: &Path, arguments: &str) -> Value {
    let output = leaselab_in(folder, &format!("what-if {arguments} --verbose --json out.json --report out.html"));
    assert_eq!(output.status.code(), Some(0), "{}", printed(&output));
    let found = json(&folder.join("out.json"));
    // The page breaks lines after commas, and marks up commands.
    let letters = |text: &str| text.chars().filter(char::is_ascii_alphanumeric).collect::<String>();
    let page = read(&folder.join("out.html")).replace("&quot;", "").replace("&#39;", "");
    let forms = [letters(&stdout(&output)), letters(&page.replace("<code>", "").replace("</code>", ""))];
    let reasons = columns(&found, "not_tested").into_iter().flat_map(|it| list(&it));
    for sentence in
        reasons.chain(list(&found["pairs"])).chain(list(&found["warnings"])).chain([found["answer"].clone()])
    {
        let sentence = sentence.as_str().expect("a text");
        assert!(forms.iter().all(|form| form.contains(&letters(sentence))), "{sentence}\n{}", printed(&output));
    }
    found
}

fn list(value: &Value) -> Vec<Value> {
    value.as_array().cloned().unwrap_or_default()
}

fn columns(found: &Value, key: &str) -> Vec<Value> {
    list(&found["columns"]).iter().map(|column| column[key].clone()).collect()
}

/// Returns the things whose downtime differs clearly, each with whether it is longer in the later column.
fn clear_downtimes(found: &Value) -> Vec<(Value, bool)> {
    let is_clear = |it: &Value| it["harm"] == "downtime_seconds" && it["is_clear"] == true && !it["of"].is_null();
    let clear = list(&found["differences"]).into_iter().filter(is_clear);
    clear.map(|it| (it["of"].clone(), it["mean"].as_f64() > Some(0.0))).collect()
}

#[test]
fn two_vms_with_unlike_downtimes_do_not_hide_a_difference() {
    let found = what_if(&folder("pairs-hosted"), "hosted-host-lost --set io_timeout=10 --set io_timeout=17 --seeds 16");
    assert_eq!(found["best"], "io_timeout=10", "{found}");
    assert!(clear_downtimes(&found).iter().any(|(_, is_longer)| *is_longer), "{found}");
}

#[test]
fn no_setting_is_best_if_one_vm_gains_and_another_loses() {
    let choices = "--set io_timeout=10,TimeoutToResetVdsInSeconds=120 --set io_timeout=20 --seeds 12";
    let found = what_if(&folder("pairs-trade"), &format!("{DATA}/one-gains-one-loses.toml {choices}"));
    assert_eq!(clear_downtimes(&found), [("db".into(), true), ("web".into(), false)], "{found}");
    assert!(found["best"].is_null(), "{found}");
    assert!(["db", "web"].iter().all(|vm| found["pairs"][0].to_string().contains(vm)), "{found}");
}

#[test]
#[ignore = "slow"]
fn chance_is_seldom_a_clear_difference() {
    let scenario = Scenario::named("power-loss").expect("it is in the catalogue");
    let setup = Case::new(&scenario, scenario.sanlock_profile(), 0).setup;
    let mut random = RandomStream::new(0, "harm");
    // Counts the clear results among 200 comparisons, in which one choice has `more` resets in each run.
    let mut count_clear = |choices: usize, seeds: usize, more: u64| {
        let is_clear = |_: &u32| {
            // Most runs have little harm, and a few have much.
            let mut run = |more| Harm { resets: random.below(4).pow(3) + more, ..Harm::default() };
            let runs = (0..choices).map(|index| (0..seeds).map(|_| run(if index == 0 { more } else { 0 })).collect());
            let runs = runs.collect::<Vec<Vec<Harm>>>();
            let columns = vec![Column::new(String::new(), &runs[0][..1], &scenario, &scenario); choices];
            let differences = serde_json::to_value(Differences::of(&columns, &runs, &setup)).expect("it is plain");
            list(&differences).iter().any(|it| it["is_clear"] == true)
        };
        (0..200).filter(is_clear).count()
    };
    for (choices, seeds) in [(2, 3), (2, 12), (2, 60), (4, 30)] {
        // Each pair has its own chance of 0.6 %.
        assert!(count_clear(choices, seeds, 0) <= 2 + choices * (choices - 1), "{choices} choices, {seeds} seeds");
    }
    assert!(count_clear(2, 60, 12) >= 190);
}

#[test]
fn a_watchdog_that_tune_refuses_is_never_best() {
    let folder = folder("pairs-watchdog");
    leaselab_in(&folder, "scenario new host-dies -o h.toml");
    let sets = [2, 9, 10].map(|seconds| format!("--set watchdog={seconds},no_path_retry=4")).join(" ");
    let found = what_if(&folder, &format!("h.toml {sets} --seeds 2"));
    assert_eq!(columns(&found, "watchdog_too_short"), [true.into(), true.into(), Value::Null]);
    assert_eq!((&found["best"], list(&found["warnings"]).len()), (&Value::Null, 2), "{found}");
    assert!(found["warnings"][0].as_str().unwrap().contains("5.1.1 and a watchdog timeout of 10 s"), "{found}");
}

#[test]
fn the_gate_and_what_if_let_wdmd_follow_the_watchdog() {
    let scenario = Scenario::named("vm-power-loss").expect("it is in the catalogue");
    for seconds in [2, 9, 10, 29, 30, 59, 60, 120] {
        let settings = format!("watchdog={seconds}").parse().expect("they are well-formed");
        let expected = [explain::test_interval(seconds), explain::default_grace(seconds)].map(u64::from);
        for changed in [scenario.to_judge_with(&settings), scenario.to_compare_with(&settings)] {
            let host = &changed.expect("they fit").hosts[0];
            assert_eq!([host.test_interval, host.kill_grace], expected, "{seconds}");
        }
    }
    let own = scenario.to_judge_with(&"watchdog=30,kill_grace=40".parse().expect("they are well-formed"));
    assert_eq!(own.expect("they fit").hosts[0].kill_grace, 40);
}

#[test]
fn a_choice_that_was_not_tested_is_never_best() {
    let folder = folder("pairs-untested");
    let is_tested =
        |found: &Value| columns(found, "not_tested").iter().map(|it| list(it).is_empty()).collect::<Vec<_>>();
    for file in ["vm-never-runs", "fault-misses-the-vm"] {
        let found = what_if(&folder, &format!("{DATA}/{file}.toml --set io_timeout=9 --seeds 2"));
        assert_eq!((is_tested(&found), &found["best"]), (vec![false, false], &Value::Null), "{found}");
    }
    // The event does not wait for the slower join. The VM then never runs, and is never down. The file has no limits.
    let text = "# A host dies.\n[run]\nduration = '300s'\n[cluster]\nhosts = 1\n[[resource]]\nname = 'db'\n[[vm]]\nname = 'db'\n\
                on = 'A'\nlease = 'db'\n[[event]]\nafter = 'up'\nof = 'A'\nat = '60s'\nhost = 'A'\ndo = 'power-loss'\n";
    std::fs::write(folder.join("early.toml"), text).expect("it can be written");
    let found = what_if(&folder, "early.toml --set io_timeout=40 --seeds 10");
    assert_eq!((is_tested(&found), &found["best"]), (vec![true, false], &Value::Null), "{found}");
}

#[test]
fn broken_limits_are_counted_as_the_gate_judges_them() {
    let folder = folder("pairs-limits");
    // With io_timeout 30, the host is still joining at the fixed time of the outage.
    let text = "# An outage.\n[run]\nprofile = 'sanlock_3_8_5'\nduration = '200s'\n[cluster]\nhosts = 1\n[[resource]]\nname = 'db'\n\
                [[vm]]\nname = 'db'\non = 'A'\nlease = 'db'\n[[event]]\nat = '58s'\ndo = 'cut'\nlasts = '100s'\n\
                [expect]\nnever = ['kill']\n";
    std::fs::write(folder.join("o.toml"), text).expect("it can be written");
    let found = what_if(&folder, "o.toml --set io_timeout=10 --set io_timeout=30 --seeds 8");
    assert_eq!(columns(&found, "runs_breaking_limits"), [8, 0], "{found}");
    assert_eq!(found["best"], "io_timeout=30", "{found}");
    for (io_timeout, status) in [(10, 1), (30, 0)] {
        for command in ["gate o.toml --quick FEW", "simulate o.toml --count --seeds 8"] {
            let output = leaselab_in(&folder, &format!("{command} --set io_timeout={io_timeout}"));
            assert_eq!(output.status.code(), Some(status), "{}", printed(&output));
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_fault_of_sanlocks_own_io_says_that_it_spares_the_vms() {
    let folder = folder("pairs-writes-fail");
    let file = format!("{DATA}/writes-fail.toml");
    for command in ["simulate FILE --seeds 2", "gate FILE --quick FEW", "what-if FILE --set io_timeout=12 --seeds 1"] {
        let output = leaselab_in(&folder, &format!("{} --json out.json", command.replace("FILE", &file)));
        for form in [unwrapped(&stdout(&output)), read(&folder.join("out.json"))] {
            assert!(form.contains("writes-fail has no effect on the I/O of VMs"), "{command}: {form}");
        }
    }
    let warnings =
        |text: &str| Scenario::parse("x", "x.toml", &format!("# X.\n{text}")).expect("valid").without_effect();
    assert_eq!(warnings("[[volume_group]]\n[[volume]]\n[faults.reads-fail]").len(), 1);
    assert!(warnings("[faults.reads-fail]").is_empty());
    // The verb that the warning names does stop the VM.
    let text = read(&crate::support::root().join("tests/data/untested/writes-fail.toml"));
    let text = text.replace("do=\"writes-fail\"", "do=\"cut\"\nstate=\"failing\"");
    std::fs::write(folder.join("cut.toml"), text).expect("it can be written");
    assert_eq!(leaselab_in(&folder, "simulate cut.toml --seeds 2").status.code(), Some(1));
}

#[test]
#[ignore = "slow"]
fn a_rare_split_brain_keeps_a_setting_from_being_best_or_advised() {
    for (file, setting, seeds) in
        [("rare-split-brain", "io_timeout=29", "160..180"), ("split-brain-in-1000-runs", "io_timeout=20", "20..40")]
    {
        let folder = folder("pairs-split-brain");
        let found = what_if(&folder, &format!("{DATA}/{file}.toml --set {setting} --seeds {seeds}"));
        let seconds = columns(&found, "two_owners_seconds");
        assert!(seconds[0]["value"].as_f64() < seconds[1]["value"].as_f64(), "{found}");
        assert!(found["best"] == "as it is" && found["advice"].is_null(), "{found}");
        let page = read(&folder.join("out.html"));
        assert!(page.contains("more split brain") && !page.contains("Consider io_timeout"), "{file}");
    }
    // With these seeds, only the gate's further runs have the split brain.
    let command = format!("what-if {DATA}/rare-split-brain.toml --set io_timeout=29 --seeds 140..160");
    let text = unwrapped(&stdout(&leaselab_in(&folder("pairs-split-brain"), &command)));
    assert!(text.contains("it had more split brain") && !text.contains("No run had"), "{text}");
}

const LEASED: &str = "{ on = 'A', lease = 'R1' }";
const BLIP: &str = "{ at = '100s', host = 'A', do = 'cut-link', lasts = '5s' }";
const OUTAGE: &str = "{ at = '6min', host = 'A', do = 'cut', lasts = '100s' }";
const FENCE_OF_IDLE_HOST: &str = "{ at = '3min', host = 'C', do = 'fence-host' }";
const FENCE: &str = "{ at = '3min', host = 'A', do = 'fence-host' }";

/// Compares two values of `power_management` in a file whose `own` value may be a third.
fn devices(folder: &Path, own: &str, vm: &str, events: &[&str], [one, other]: [&str; 2]) -> Value {
    let text = format!(
        "run = {{ profile = 'sanlock_3_8_5', duration = '15min' }}\nmanager.power_management = '{own}'\n\
         vm = [{vm}]\nevent = [{}]",
        events.join(", ")
    );
    std::fs::write(folder.join("my.toml"), text).expect("it can be written");
    let found =
        what_if(folder, &format!("my.toml --set power_management={one} --set power_management={other} --seeds 12"));
    assert!(columns(&found, "not_tested").iter().all(|it| list(it).is_empty()), "{found}");
    found
}

#[track_caller]
fn assert_warns_of(found: &Value, devices: &[&str]) {
    for (device, words) in [("none", "fence-host has no effect"), ("lies", "leaves the host running")] {
        assert_eq!(found["warnings"].to_string().contains(words), devices.contains(&device), "{found}");
    }
}

#[test]
#[ignore = "slow"]
fn no_device_wins_by_leaving_a_fenced_host_running() {
    let folder = folder("what-if-spared");
    for own in ["none", "honest", "lies"] {
        for (pair, caveat) in [
            (["lies", "honest"], "=lies has no downtime, but cannot fence"),
            (["none", "honest"], "=none has no downtime, but cannot fence"),
            (["lies", "none"], "No setting is clearly better"),
        ] {
            let found = devices(&folder, own, LEASED, &[BLIP, FENCE], pair);
            assert!(found["best"].is_null() && found["answer"].to_string().contains(caveat), "{own}: {found}");
            assert_warns_of(&found, &pair);
        }
    }
    // Here the manager fences by itself.
    let cut = "{ at = '6min', host = 'A', do = 'cut-link', lasts = '4min' }";
    assert_eq!(devices(&folder, "lies", LEASED, &[cut], ["honest", "lies"])["best"], Value::Null);
    assert_eq!(devices(&folder, "lies", LEASED, &[cut], ["honest", "none"])["best"], "power_management=none");
}

#[test]
#[ignore = "slow"]
fn a_device_that_cannot_fence_can_still_lose() {
    let (folder, crash) =
        (folder("what-if-unfenced"), "{ at = '100s', host = 'A', do = 'power-loss', lasts = '8min' }");
    for (before, pair) in [(BLIP, ["honest", "lies"]), (BLIP, ["none", "lies"]), (crash, ["honest", "none"])] {
        let found = devices(&folder, "lies", "{ on = 'A' }", &[before, FENCE], pair);
        assert_eq!(found["best"], format!("power_management={}", pair[0]), "{found}");
    }
}

#[test]
fn a_device_that_can_fence_does_not_win_with_more_kills() {
    let pair = ["none,io_timeout=20", "honest"];
    let found = devices(&folder("what-if-fence-kills"), "none", LEASED, &[FENCE_OF_IDLE_HOST, OUTAGE], pair);
    assert!(found["best"].is_null() && found["answer"].to_string().contains("=20 kills no VMs, but"), "{found}");
}

#[test]
#[ignore = "slow"]
fn none_is_best_if_the_leader_cannot_fence() {
    let fence = "{ at = '10min', host = 'A', do = 'fence-host' }";
    let three = ["none,io_timeout=20", "honest,io_timeout=20 --set io_timeout=10"];
    let found = devices(&folder("what-if-fence-downtime"), "honest", LEASED, &[OUTAGE, fence], three);
    assert!(found["best"].is_null() && found["answer"].to_string().contains("but cannot fence"), "{found}");
}

#[test]
#[ignore = "slow"]
fn a_device_that_all_choices_share_is_marked_only_if_it_is_worse_than_that_of_the_file() {
    let folder = folder("what-if-one-device");
    for (own, shared) in [
        ("none", "honest"),
        ("honest", "none"),
        ("none", "none"),
        ("honest", "lies"),
        ("none", "lies"),
        ("lies", "lies"),
    ] {
        let longer = format!("{shared},io_timeout=20");
        let found = devices(&folder, own, LEASED, &[FENCE_OF_IDLE_HOST, OUTAGE], [shared, &longer]);
        let is_fair = shared == own || shared == "honest";
        assert_eq!(found["best"], Value::from(is_fair.then(|| format!("power_management={longer}"))), "{found}");
        assert_eq!(found["columns"][1]["cannot_fence"] == true, !is_fair, "{found}");
        assert_warns_of(&found, (own != "lies").then_some(shared).as_slice());
        let sweep = format!("what-if my.toml --sweep io_timeout=20,21 --set power_management={shared} --seeds 2");
        let said = unwrapped(&printed(&leaselab_in(&folder, &sweep)));
        assert_eq!(said.contains("To confirm a good value"), is_fair, "{said}");
    }
}

#[test]
fn limits_that_prevent_fencing_are_named() {
    let folder = folder("what-if-no-crash");
    for crashes in [0, 1] {
        let text = format!("limits.crashes = {crashes}\nvm = [{LEASED}]\nevent = [{BLIP}, {FENCE}]");
        std::fs::write(folder.join("my.toml"), text).expect("it can be written");
        let output = leaselab_in(&folder, "what-if my.toml --set power_management=honest --seeds 2");
        let said = unwrapped(&printed(&output));
        assert!(said.contains("^ cannot fence"), "{said}");
        assert_eq!(said.contains("[limits] allows no crash"), crashes == 0, "{said}");
    }
}

/// Compares a file of 15 minutes with a `choice`. Also returns the output without `--verbose`.
fn against_file(name: &str, text: &str, choice: &str) -> (Value, String) {
    let folder = folder(name);
    let text = format!("run = {{ profile = 'sanlock_3_8_5', duration = '15min' }}\n{text}");
    std::fs::write(folder.join("my.toml"), text).expect("it can be written");
    let output = leaselab_in(&folder, &format!("what-if my.toml --set {choice} --json out.json"));
    assert_eq!(output.status.code(), Some(0), "{}", printed(&output));
    (json(&folder.join("out.json")), unwrapped(&stdout(&output)))
}

const KILLED_IF_PAUSED: &str = "vm = [{ name = 'web', on = 'A', resume = 'kill' }]";
const LONG_OUTAGE: &str = "event = [{ at = '2min', host = 'A', do = 'cut', lasts = '200s' }]";

#[test]
#[ignore = "slow"]
fn no_setting_wins_by_leaving_a_vm_down() {
    let fenced = format!(
        "manager.power_management = 'honest'\nvm = [{LEASED}, {{ name = 'web', on = 'B' }}]\n\
         event = [{{ at = '80s', host = 'A', do = 'cut-link' }}, {{ at = '80s', host = 'B', do = 'power-loss' }}, \
         {{ at = '400s', host = 'C', do = 'cut', lasts = '100s' }}]"
    );
    let incident = format!(
        "vm = [{LEASED}, {{ name = 'web', on = 'A' }}]\nevent = [{OUTAGE}]\n\
         incident = {{ lost = true, time = '15:23:42', outage = [{{ lasts = '100s' }}] }}"
    );
    for (text, choice) in [
        (fenced, "power_management=none"),
        (format!("{KILLED_IF_PAUSED}\n{LONG_OUTAGE}"), "resume=leave"),
        (format!("{KILLED_IF_PAUSED}\n{LONG_OUTAGE}"), "resume=leave --set resume=kill,torn=100000"),
        (
            format!("{KILLED_IF_PAUSED}\n{LONG_OUTAGE}\nfaults.power-loss = {{ lasts = '15min', hosts = ['C'] }}"),
            "resume=leave",
        ),
        (incident, "io_timeout=20,resume=leave"),
        (format!("{KILLED_IF_PAUSED}\nfaults.cut = {{ every = '3min', lasts = '200s' }}"), "resume=leave"),
    ] {
        let (found, said) = against_file("what-if-left-down", &text, &format!("{choice} --seeds 20"));
        let leaves_down = found["best"].as_str().is_some_and(|best| choice.split(' ').next() == Some(best));
        assert!(!leaves_down && !said.contains("would have saved"), "{said}");
        for words in ["^ no recovery", "web can stay down"] {
            assert!(said.contains(words), "{words}: {said}");
        }
    }
}

#[test]
fn a_winner_against_an_unsafe_setting_says_what_it_leaves_down() {
    let text = format!("{KILLED_IF_PAUSED}\n{LONG_OUTAGE}");
    let (_, said) = against_file("what-if-safer-but-down", &text, "resume=leave --set no_path_retry=queue --seeds 8");
    assert!(said.contains("resume=leave is safer") && said.contains("web can stay down"), "{said}");
}

#[test]
fn a_file_that_forbids_kills_prefers_a_vm_that_stays_down() {
    let text = format!("{KILLED_IF_PAUSED}\n{LONG_OUTAGE}\nexpect.never = ['kill']");
    let (found, said) = against_file("what-if-rather-down", &text, "resume=leave --seeds 12");
    assert_eq!(found["best"], "resume=leave", "{said}");
    assert!(said.contains("web is down for more time"), "{said}");
}

#[test]
#[ignore = "slow"]
fn an_untested_setting_with_fewer_kills_does_not_lose_on_a_lesser_harm() {
    // The second event waits for a kill, so it never happens with the longer timeout.
    let text = format!(
        "vm = [{LEASED}]\nevent = [{OUTAGE}, {{ after = 'killing', host = 'C', do = 'cut-link', lasts = '5s' }}]"
    );
    for others in ["", " --set io_timeout=10 --set io_timeout=5,no_path_retry=4"] {
        let (found, said) =
            against_file("what-if-untested-leader", &text, &format!("io_timeout=20{others} --seeds 40"));
        assert!(said.contains("^ not tested") && found["best"].is_null(), "{said}");
    }
}

#[test]
#[ignore = "slow"]
fn a_run_that_ends_during_a_random_outage_costs_no_setting_its_win() {
    // The second VM stays down with any setting.
    let text = format!(
        "vm = [{LEASED}, {{ on = 'C' }}]\nevent = [{{ at = '2min', host = 'C', do = 'power-loss' }}]\n\
         faults.mix = 'uniform'\nfaults.cut = {{ every = '4min', lasts = '100s', hosts = ['A'] }}"
    );
    let (found, said) = against_file("what-if-cut-short", &text, "io_timeout=20 --seeds 40");
    assert!(said.contains("still down at the end more often") && found["best"] == "io_timeout=20", "{said}");
}

#[test]
fn a_vm_that_stays_paused_in_an_incident_was_not_saved() {
    let text = format!(
        "vm = [{LEASED}, {{ on = 'A', resume = 'leave' }}]\nevent = [{OUTAGE}]\n\
         incident = {{ lost = true, time = '15:23:42', outage = [{{ lasts = '100s' }}] }}"
    );
    let (_, said) = against_file("what-if-not-saved", &text, "io_timeout=20 --seeds 8");
    assert!(said.contains("would have kept the leases, but not all VMs"), "{said}");
    let choices = "io_timeout=17 --set io_timeout=20,no_path_retry=28 --seeds 12";
    let (found, said) = against_file("what-if-not-saved", &text, choices);
    assert_eq!(found["best"], "io_timeout=20,no_path_retry=28", "{said}");
}

#[test]
#[ignore = "slow"]
fn a_volume_that_stays_active_without_its_lock_is_no_gain() {
    let reset = "{ at = '10min', host = 'C', do = 'kill-daemon' }";
    for (standby, event, rival) in [("", "", "false"), ("", reset, "false"), (", standby = ['B']", "", "false")] {
        let text = format!(
            "volume_group = [{{ name = 'vg' }}]\nvolume = [{{ name = 'data', on = 'A'{standby} }}]\n\
             event = [{{ at = '2min', host = 'A', do = 'cut', lasts = '100s' }}, {event}]"
        );
        let choices = format!("kill_command={rival} --set kill_command=true --seeds 24");
        let (found, said) = against_file("what-if-unlocked", &text, &choices);
        assert_ne!(found["best"], format!("kill_command={rival}"), "{said}");
        assert!(said.contains("unlocked writes") && said.contains("lost their locks and were not reset"), "{said}");
    }
}

#[test]
fn a_restart_at_its_logged_time_is_not_held_against_a_longer_timeout() {
    let arguments = "what-if ROOT/tests/released/stored/stories/incident-outage.toml --set io_timeout=20 --seeds 30";
    let said = stdout(&leaselab_in(&folder("what-if-logged-restart"), arguments));
    assert!(said.contains("Never restarted") && !said.contains("no recovery"), "{said}");
}

#[test]
fn endless_queueing_is_no_reason_to_drop_the_kill_command() {
    let text =
        format!("volume_group = [{{ name = 'vg' }}]\nvolume = [{{ name = 'data', on = 'A' }}]\nevent = [{OUTAGE}]");
    for retries in ["queue", "4"] {
        let choices = format!("no_path_retry={retries} --set no_path_retry=queue,kill_command=true --seeds 4");
        let (found, said) = against_file("what-if-queued-kill", &text, &choices);
        assert!(found["best"] != "no_path_retry=queue" && said.contains("unlocked writes"), "{said}");
        assert_eq!(found["columns"][0]["can_reset_hosts"], retries == "queue", "{said}");
    }
}

#[test]
#[ignore = "slow"]
fn no_setting_wins_by_meeting_a_limit_without_its_lock() {
    let longer = "kill_command=false,io_timeout=13";
    let (fewer_losses, open) = (format!("but {longer} loses fewer leases"), "writes without a lock");
    let with_unsafe_rival = "kill_command=false --set kill_command_takes=15s --set kill_grace=58";
    for (lasts, choices, seeds, headline) in [
        ("92s", "kill_command=false", 12, open),
        ("92s", longer, 24, &fewer_losses),
        // It loses fewer leases here, too, but resets more hosts.
        ("70s..180s", longer, 100, "the current setting resets fewer hosts"),
        ("5min", with_unsafe_rival, 12, "kill_command_takes=15s resets no hosts"),
    ] {
        let text = format!(
            "volume_group = [{{ name = 'vg', kill_command = true }}]\nvolume = [{{ name = 'data', on = 'A' }}]\n\
             event = [{{ at = '2min', host = 'A', do = 'cut', lasts = '{lasts}' }}]\nexpect.max_downtime = '4min'"
        );
        let (found, said) = against_file("what-if-unlocked-limit", &text, &format!("{choices} --seeds {seeds}"));
        assert!(found["best"].is_null(), "{said}");
        assert!(said.contains(headline), "{said}");
    }
}

#[test]
#[ignore = "slow"]
fn a_kill_command_wins_only_where_the_runs_show_its_use() {
    // An io_timeout of 14 only avoids the reset, and 25 keeps the locks.
    for (io_timeout, wins) in [(14, true), (25, false)] {
        let text = "volume_group = [{ name = 'vg' }]\nvolume = [{ name = 'lv', on = 'A' }]\n\
             event = [{ at = '2min', host = 'A', do = 'cut', lasts = '125s' }]\nexpect.max_downtime = '3min'\n\
             incident = { lost = true, time = '15:23:42', outage = [{ lasts = '125s' }] }";
        let with_command = format!("io_timeout={io_timeout},kill_command=true");
        let choices =
            format!("io_timeout=8,no_path_retry=4 --set io_timeout={io_timeout} --set {with_command} --seeds 16");
        let (found, said) = against_file("what-if-incident-twins", text, &choices);
        assert_ne!(found["best"], format!("io_timeout={io_timeout}"), "{said}");
        assert_eq!(found["answer"].to_string().starts_with(&format!("\"{with_command}")), wins, "{said}");
    }
}

#[test]
fn the_advice_assumes_no_watchdog_timeout_that_makes_it_unsafe() {
    let text = format!("vm = [{LEASED}]\nevent = [{OUTAGE}]");
    let choices = "io_timeout=10,watchdog=30 --set io_timeout=20 --profile sanlock_5_1 --seeds 2";
    let (_, said) = against_file("what-if-assumed-watchdog", &text, choices);
    assert!(said.contains("instead of 141 s"), "{said}");
    assert!(said.contains("a watchdog timeout of 30 s, do not use an io_timeout above 14"), "{said}");
}
