//! Tests `confirm --cluster`, and holds the simulator, the procedures and the findings to the recorded runs of
//! emulated hosts in `real/cluster/records`. Only the tests in `on_request` start guests.

use crate::support::{
    LEASELAB, assert_misuse, command, folder, is_deep, is_wide, json, leaselab, leaselab_in, printed, read, root,
    stdout, width,
};
use cluster::{Comparison, Conclusion, ProcedureRun, Record, Suite, Trial};
use explain::procedures;
use model::history::Property;
use scenarios::{Scenario, catalogue};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::LazyLock;

static CATALOGUE: LazyLock<Vec<Scenario>> = LazyLock::new(catalogue);

fn files_in(folder: &Path) -> Vec<PathBuf> {
    let mut files: Vec<_> =
        fs::read_dir(folder).expect("it is a folder").map(|it| it.expect("a file").path()).collect();
    files.sort();
    files
}

pub(super) fn records() -> Vec<(PathBuf, Record)> {
    let folders = files_in(&root().join("real/cluster/records")).into_iter().filter(|path| path.is_dir());
    let files = folders.flat_map(|it| files_in(&it)).filter(|path| path.extension().is_some_and(|it| it == "json"));
    files.map(|file| (file.clone(), serde_json::from_value(json(&file)).expect("it is a record"))).collect()
}

/// Returns the scenario of a record: one that exists only for the cluster, one of the catalogue, or else a recipe for two
/// hosts. The name of a recipe ends in `-remedy` if its remedy is applied. Recipes were recorded on hosts that had a fixed
/// name and repaired their groups.
pub(super) fn scenario_named(name: &str) -> Scenario {
    if let Some(scenario) = CATALOGUE.iter().find(|scenario| scenario.name == name) {
        return scenario.clone();
    }
    let own = root().join(format!("real/cluster/scenarios/{name}.toml"));
    let recipe = |name| {
        let stock = stdout(&leaselab(&["scenario", "new", name, "--hosts", "A,B"]));
        stock.replace("our_host_name = false", "our_host_name = true").replace("present = false", "present = true")
    };
    let text = match name.strip_suffix("-remedy") {
        _ if own.exists() => read(&own),
        Some(name) => crate::scenario::recipes::with_remedy(&recipe(name)),
        None => recipe(name),
    };
    Scenario::parse(name, &format!("{name}.toml"), &text).expect("it is a scenario")
}

pub(super) fn trial_of(record: &Record) -> Trial {
    Trial::of_record(&scenario_named(&record.scenario), record).expect("it has run")
}

#[test]
#[ignore = "slow"]
fn the_simulator_agrees_with_each_record() {
    let check = |(file, record): (PathBuf, Record)| {
        let (trial, file) = (trial_of(&record), file.display());
        if trial.digest() != record.trial {
            return Some(format!("{file}: the scenario has changed. Record it again"));
        }
        // Further runs cannot undo an agreement, and most records agree with the first run.
        let mut runs = Vec::new();
        let agrees = (0..Trial::PREDICTIONS).any(|seed| {
            runs.push(trial.simulate(seed));
            Comparison::with_runs(&trial, &record, &runs).conclusion == Conclusion::Agree
        });
        if agrees && !is_deep() {
            return None;
        }
        let Comparison { conclusion, rows, .. } = Comparison::new(&trial, &record);
        let differences: Vec<_> = rows.iter().filter(|row| !row.agrees).collect();
        (conclusion != Conclusion::Agree).then(|| format!("{file}: {conclusion:?}: {differences:?}"))
    };
    let failures = scenarios::map_in_parallel(records().into_iter().step_by(width(5, 1)), 2, &|| true, check);
    assert_eq!(failures.into_iter().flatten().collect::<Vec<_>>().join("\n"), "");
}

#[test]
fn each_scenario_and_each_procedure_has_its_records() {
    let records: Vec<_> = records().into_iter().map(|(_, record)| record).collect();
    let of_lvm = CATALOGUE.iter().filter(|it| !it.lvm.is_empty() && cluster::check(it).is_ok());
    let own = files_in(&root().join("real/cluster/scenarios"));
    let own = own.iter().map(|file| file.file_stem().and_then(|name| name.to_str()).expect("a name"));
    let plain = ["daemon-crash", "mixed-io-timeouts", "caw-host-id-taken", "caw-daemon-crash", "newcomer-no-fault"];
    let recipes = ["incus-healing", "lvm-rolling-reboot-remedy"];
    let wanted = of_lvm.map(|it| it.name.as_str()).chain(plain).chain(recipes).chain(own);
    let scenarios = wanted.filter(|name| records.iter().all(|record| record.scenario != *name));
    let mut missing: BTreeSet<_> = scenarios.map(|name| format!("scenario {name}\n")).collect();
    for suite in Suite::ALL {
        let record = records.iter().find(|it| it.suite == suite && !it.overlay).expect("each suite has a record");
        let lvm = record.releases.lvm.as_str();
        let untried = procedures::ALL.iter().filter(|it| it.works_with(lvm) && !it.tried.contains(&lvm));
        missing.extend(untried.map(|procedure| format!("procedure {} on {}\n", procedure.name, suite.name())));
    }
    assert_eq!(String::from_iter(missing), "");
}

#[test]
fn a_procedure_was_tried_exactly_where_its_present_commands_have_worked() {
    let records = records();
    for procedure in procedures::ALL {
        let has_worked = |record: &&Record| {
            let mut runs = record.procedures.iter().filter(|run| run.name == procedure.name).peekable();
            runs.peek().is_some()
                && runs.all(|it| it.stopped_at.is_none() && it.commands == ProcedureRun::digest_of(procedure))
        };
        let all = || records.iter().map(|(_, record)| record);
        let tried: BTreeSet<_> = all().filter(has_worked).map(|record| record.releases.lvm.as_str()).collect();
        assert_eq!(tried.iter().copied().collect::<Vec<_>>(), procedure.tried, "{}", procedure.name);
    }
}

#[test]
fn a_finding_names_exactly_the_recorded_runs_of_its_scenario() {
    let records = records();
    for finding in reports::findings::ALL {
        let own = records.iter().filter(|(_, record)| record.scenario == finding.scenario);
        let recorded = own.map(|(file, Record { releases, .. })| {
            let since = if finding.property == Property::ActiveVolume { "two_writers" } else { "two_owners" };
            let subjects = json(file)["observation"]["subjects"].as_array().expect("a list").clone();
            (releases.sanlock.as_str(), releases.lvm.as_str(), subjects.iter().any(|it| !it[since].is_null()))
        });
        let named = finding.cluster.iter().map(|it| (it.sanlock, it.lvm, it.is_shown));
        assert_eq!(BTreeSet::from_iter(named), BTreeSet::from_iter(recorded), "{}", finding.scenario);
    }
}

#[test]
fn each_kind_of_difference_is_noticed() {
    let original = json(&root().join("real/cluster/records/debian-12/lvm-storage-lost.json"));
    let trial = trial_of(&serde_json::from_value(original.clone()).expect("it is a record"));
    let runs: Vec<_> = (0..Trial::PREDICTIONS).map(|seed| trial.simulate(seed)).collect();
    let compare = |pointer: &str, value: Value| {
        let mut changed = original.clone();
        *changed.pointer_mut(pointer).expect("the record has it") = value;
        let record = serde_json::from_value(changed).expect("it is still a record");
        let Comparison { conclusion, rows, .. } = Comparison::with_runs(&trial, &record, &runs);
        (conclusion, rows.into_iter().filter(|row| !row.agrees).map(|row| row.question).collect::<Vec<_>>().join(", "))
    };
    let differs = |question: &str| (Conclusion::Differ, question.to_owned());
    let db = "/observation/subjects/0";
    assert_eq!(compare(&format!("{db}/two_writers"), json!(300)), differs("two writers of vg0/db"));
    assert_eq!(compare("/observation/resets", json!([])), differs("reset by the watchdog"));
    assert_eq!(compare("/observation/resets/0/at", json!(100)), differs("the first reset"));
    assert_eq!(compare("/observation/lost", json!([])), differs("loses the lockspace lvm_vg0"));
    assert_eq!(compare("/observation/lost/0/at", json!(70)), differs("the first lockspace is lost"));
    assert_eq!(compare("/observation/kills", json!([])), differs("sanlock stops a user on"));
    let failed_on_b = json!([{"host": "B", "subject": "vg0/db", "at": 300}]);
    assert_eq!(compare("/observation/failed_writes", failed_on_b), differs("a write fails on"));
    assert_eq!(compare(&format!("{db}/uses/1/until"), json!(400)), differs("has vg0/db at the end"));
    assert_eq!(compare(&format!("{db}/uses/1/from"), json!(150)), differs("a second host gets vg0/db"));
    // A run that agrees in all else says nothing if the guests were slow, or if no host had the volume before the fault.
    let undecided = |reason: &str| (Conclusion::Undecided(reason.to_owned()), String::new());
    assert_eq!(compare("/undecided", json!("too slow")), undecided("too slow"));
    assert!(matches!(compare(&format!("{db}/uses/0/from"), json!(100)).0, Conclusion::Undecided(_)));
}

pub(super) fn record_named(name: &str) -> Record {
    serde_json::from_value(json(&root().join(format!("real/cluster/records/{name}.json")))).expect("it is a record")
}

pub(super) fn compared(trial: &Trial, record: &Record, runs: u64) -> Comparison {
    Comparison::with_runs(trial, record, &(0..runs).map(|seed| trial.simulate(seed)).collect::<Vec<_>>())
}

#[test]
fn an_outage_that_loses_the_lockspace_has_other_rows_than_one_that_keeps_it() {
    let outages = records().into_iter().filter(|(_, record)| record.scenario.starts_with("outage-75-s-"));
    let mut counts = [0, 0];
    for (file, record) in outages {
        let is_lost = record.scenario.ends_with("default");
        let Comparison { rows, harms, .. } = compared(&trial_of(&record), &record, 1);
        let row = rows.iter().find(|row| row.question == "loses the lockspace lvm_vg0").expect("it is compared");
        assert_eq!(row.cluster, if is_lost { "A" } else { "no host" }, "{}", file.display());
        assert_eq!(harms.contains(&"A lost leases".to_owned()), is_lost, "{}", file.display());
        counts[usize::from(is_lost)] += 1;
    }
    assert_eq!(counts, [3, 3]);
}

#[test]
fn the_limits_of_the_file_are_judged_by_what_the_hosts_did() {
    let record = record_named("debian-12/outage-90-s-default");
    let text = scenario_named(&record.scenario).text.replace("never = [\"kill\", \"reset\"]", "");
    let forbidden = |limit: &str| {
        let scenario = Scenario::parse("x", "x.toml", &format!("{text}{limit}")).expect("it is a scenario");
        compared(&Trial::of_record(&scenario, &record).expect("it has run"), &record, 1).forbidden
    };
    assert_eq!(forbidden("never = ['kill']"), ["sanlock tried to stop the users of its leases on A and B and C"]);
    assert_eq!(forbidden("max_downtime = '80s'").len(), 3);
    for allowing in ["", "never = ['reset']", "max_downtime = '130s'"] {
        assert_eq!(forbidden(allowing), [""; 0], "{allowing}");
    }
}

#[test]
fn the_share_counts_the_simulated_runs_that_have_all_answers() {
    let record = record_named("debian-12/outage-75-s-default");
    let trial = trial_of(&record);
    let (kept, lost): (Vec<_>, Vec<_>) = (0..20)
        .map(|seed| trial.simulate(seed))
        .partition(|run| run.lines().iter().all(|line| !line.contains("loses the lockspace")));
    let tuned = trial_of(&record_named("debian-12/outage-75-s-tuned.1")).simulate(0);
    let runs = [&lost[..2], &kept, &[tuned]].concat();
    let Comparison { agreeing, predictions, .. } = Comparison::with_runs(&trial, &record, &runs);
    assert_eq!((agreeing, predictions), (2, runs.len() as u64));
}

#[test]
fn in_an_outage_of_100_s_the_defaults_lose_the_leases_and_no_more_than_the_advice_of_tune_keeps_them() {
    if !is_wide() {
        return;
    }
    let here = folder("cluster-advice");
    for storage in ["iscsi", "nfs"] {
        let tune =
            format!("tune --length 100s --product ovirt --storage {storage} --hosts 3 --scenario {storage}.toml");
        assert!(leaselab_in(&here, &tune).status.success());
        let advised =
            Scenario::parse("x", "x.toml", &read(&here.join(format!("{storage}.toml")))).expect("it is a scenario");
        let mut counts = [0, 0];
        for (file, record) in
            records().into_iter().filter(|(_, record)| record.scenario.starts_with(&format!("vms-{storage}")))
        {
            let (is_tuned, tried) = (record.scenario.ends_with("tuned"), scenario_named(&record.scenario));
            // The tuned records have the advice of 0.9.0, which had no margin. Today's is no shorter.
            let (of_0_9, io_timeout) = (if storage == "iscsi" { 20 } else { 19 }, tried.hosts[0].io_timeout.low);
            assert_eq!(io_timeout, if is_tuned { of_0_9 } else { 10 }, "{}", file.display());
            assert!(advised.hosts[0].io_timeout.low >= of_0_9, "{storage}");
            assert!(advised.storages[0].gives_up.low > 100_000_000, "{storage}");
            let Comparison { harms, forbidden, .. } = compared(&trial_of(&record), &record, 1);
            assert_eq!((harms.is_empty(), forbidden.is_empty()), (is_tuned, is_tuned), "{}: {harms:?}", file.display());
            assert!(is_tuned || harms.contains(&"A, B and C lost leases".to_owned()), "{harms:?}");
            counts[usize::from(is_tuned)] += 1;
        }
        assert_eq!(counts, [2, 2]);
    }
}

#[test]
#[ignore = "slow"]
fn the_cluster_accepts_the_files_that_leaselab_writes() {
    let (here, releases) = (folder("cluster-files"), record_named("debian-12/new-lvm").releases);
    for (command, has_vms) in [
        ("scenario new lvm -o x.toml", false),
        ("tune --length 90s --lvm --scenario x.toml", false),
        ("tune --length 90s --scenario x.toml", true),
        ("tune --length 30s --product ovirt-hosted --storage nfs --hosts 3 --scenario x.toml", true),
    ]
    .into_iter()
    .step_by(width(2, 1))
    {
        assert!(leaselab_in(&here, &format!("{command} --force")).status.success(), "{command}");
        let scenario = Scenario::parse("x", "x.toml", &read(&here.join("x.toml"))).expect("it is a scenario");
        let trial = Trial::new(&scenario, &releases, Some(0)).expect(command);
        assert_eq!(trial.remarks.iter().any(|remark| remark.contains("stands for each VM")), has_vms, "{command}");
        assert!(trial.simulate(0).lines().iter().any(|line| line.contains(" has ")), "{command}");
    }
}

#[test]
fn the_hosts_collect_with_the_commands_of_the_guide() {
    let guide = read(&root().join("docs/guides/inspect-a-host.md"));
    let block = guide.split("```sh\n").nth(1).and_then(|rest| rest.split("```").next()).expect("it has commands");
    let script = read(&root().join("real/cluster/guest/collect"));
    assert!(block.contains("host_status") && script.lines().filter(|line| !line.starts_with('#')).eq(block.lines()));
}

#[test]
fn what_emulated_hosts_cannot_repeat_is_refused_by_name_before_anything_starts() {
    let folder = folder("cluster-refusals");
    let group = "[[volume_group]]\nname = \"vg0\"\n";
    let cases = [
        (
            format!("{group}[[event]]\nat = \"5s\"\nhost = \"A\"\ndo = \"reads-fail\"\n"),
            "x.toml:3: expected an event that emulated hosts can reproduce, found `reads-fail`",
        ),
        (format!("{group}[[event]]\nat = \"5s\"\ndo = \"cut\"\nstate = \"gone\"\n"), "`cut` with another state"),
        (format!("{group}[[event]]\nat = \"5s\"\ndo = \"list-group\"\nprocedure = \"pray\"\n"), "found \"pray\""),
        (format!("{group}[faults.cut]\n"), "[faults.cut]"),
        ("[faults.late-write]\n".to_owned(), "[faults.late-write]"),
        ("[[vm]]\nname = \"db\"\n".to_owned(), "a [[vm]] without a lease"),
        ("[[storage]]\nkind = \"nfs\"\n".to_owned(), "NFS without `timeo` and `retrans`"),
        ("[[storage]]\n[[storage]]\npolling_interval = 10\n".to_owned(), "storages that differ in `polling_interval`"),
        ("[[resource]]\nname = \"R\"\n[[vm]]\nname = \"db\"\nlease = \"R\"\n[[event]]\nafter = \"killing\"\nhost = \"B\"\ndo = \"start-vm\"\n".to_owned(), "`start-vm` after another moment"),
        (format!("{group}[[event]]\nafter = \"ballot\"\ndo = \"cut\"\n"), "Use `at`"),
        ("[[resource]]\nname = \"a;reboot\"\n".to_owned(), "the name \"a;reboot\""),
        ("[[host]]\nlabel = \"../A\"\n".to_owned(), "the name \"../A\""),
    ];
    for (text, message) in cases {
        fs::write(folder.join("x.toml"), text).expect("it can be written");
        assert_misuse(&leaselab_in(&folder, "confirm x.toml --cluster"), &[message]);
    }
    assert_misuse(&leaselab_in(&folder, "confirm --cluster"), &["expected one scenario"]);
    assert_misuse(
        &leaselab_in(&folder, "confirm lvm-storage-lost --cluster --outputs ."),
        &["a new or empty directory"],
    );
    assert_misuse(
        &leaselab_in(&folder, "confirm lvm-storage-lost --cluster --overlay none"),
        &["expected a directory"],
    );
    let without_qemu =
        command(LEASELAB, "confirm lvm-storage-lost --cluster").current_dir(&folder).env("PATH", "/nowhere").output();
    assert_misuse(&without_qemu.expect("it starts"), &["its package is qemu-system-x86"]);
    assert_eq!(files_in(&folder), [folder.join("x.toml")]);
}

/// Returns the processes of QEMU whose files are in this folder.
fn guests_of(folder: &Path) -> usize {
    let lines = files_in(Path::new("/proc")).into_iter().filter_map(|process| fs::read(process.join("cmdline")).ok());
    let is_guest = |line: &String| line.starts_with("qemu") && line.contains(&*folder.to_string_lossy());
    lines.map(|line| String::from_utf8_lossy(&line).into_owned()).filter(is_guest).count()
}

mod on_request {
    use super::*;

    #[test]
    #[ignore = "needs QEMU, an idle computer and ten minutes"]
    fn emulated_hosts_repeat_two_records_and_end_with_the_command() {
        let folder = folder("cluster-runs");
        for (name, suite, harm) in
            [("lvm-reset-of-the-services", "debian-12", "vg0/db"), ("caw-daemon-crash", "unstable", "LS:R1")]
        {
            let output = leaselab_in(&folder, &format!("confirm {name} --cluster --suite {suite}"));
            assert_eq!(output.status.code(), Some(0), "{}", printed(&output));
            assert!(stdout(&output).contains(&format!("two hosts wrote to {harm}")), "{}", printed(&output));
        }
        for signal in ["-INT", "-KILL"] {
            let outputs = folder.join(format!("signal{signal}"));
            let mut leaselab = command(LEASELAB, "confirm lvm-reset-of-the-services --cluster --outputs");
            let leaselab = leaselab.arg(&outputs).stdout(Stdio::piped()).spawn().expect("it starts");
            let becomes = |guests| {
                let is_so = |_| {
                    std::thread::sleep(std::time::Duration::from_millis(100));
                    guests_of(&outputs) == guests
                };
                (0..3000).any(is_so)
            };
            assert!(becomes(3));
            crate::support::send_signal(signal, leaselab.id());
            let output = leaselab.wait_with_output().expect("it ends");
            assert!(signal == "-KILL" || output.status.code() == Some(3) && stdout(&output).starts_with("Undecided"));
            assert!(becomes(0));
        }
    }
}
