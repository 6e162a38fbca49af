//! Harm is judged in full: also after a run's duration, after an order to start, and if it is only a failed write.

use crate::support::{folder, json, leaselab_in, printed, read, root, unwrapped};
use model::{Event, Instant, Sink};
use scenarios::{Case, ProfileName, RunReport, RunRequest};
use std::path::{Path, PathBuf};

fn sample(name: &str) -> String {
    read(&root().join(format!("tests/data/{name}.toml")))
}

fn desk(name: &str, text: &str) -> PathBuf {
    let folder = folder(&format!("whole-harm-{name}"));
    std::fs::write(folder.join("my.toml"), text).expect("it can be written");
    folder
}

#[track_caller]
fn says(folder: &Path, line: &str, status: i32, words: &str) {
    let output = leaselab_in(folder, line);
    let text = printed(&output);
    assert!(output.status.code() == Some(status) && unwrapped(&text).contains(words), "{line}: {words}\n{text}");
}

#[derive(Default)]
struct Events(Vec<(Instant, Event)>);

impl Sink for Events {
    fn event(&mut self, at: Instant, event: &Event) {
        self.0.push((at, event.clone()));
    }
}

fn run_as(name: &str, text: &str) -> (RunReport, Events) {
    let scenario = scenarios::origin::parse_stored(name, name, text).unwrap_or_else(|bad| panic!("{bad}"));
    let mut events = Events::default();
    (RunRequest::of(&Case::new(&scenario, ProfileName::Sanlock385, 0)).sink(&mut events).run(), events)
}

fn violated(text: &str) -> Option<&'static str> {
    run_as("my", text).0.outcome.verdict.property()
}

#[test]
#[ignore = "slow"]
fn a_split_brain_after_the_duration_is_found_and_outranks_other_harm() {
    let text = sample("harm/two-writers-after-the-end");
    for (name, limits) in [("free", ""), ("limited", "never = ['kill', 'downtime', 'failed-write']")] {
        let folder = desk(name, &format!("{text}{limits}"));
        says(&folder, "gate my.toml --quick --seeds 6", 1, "wrote to volume vg0/data");
        says(&folder, "simulate my.toml --seeds 2 --trace t.trace", 1, "wrote to volume vg0/data");
        says(&folder, "replay t.trace --strict", 0, "");
        says(&folder, "what-if my.toml --set io_timeout=11 --seeds 2", 0, "two hosts write to one volume");
    }
    assert_eq!(violated(&text.replace("lasts = \"300s\"", "lasts = \"9h\"")), Some("I-WD"));
    assert_eq!(violated(&sample("untested/late-restart")), Some("I-ONE"));
}

#[test]
fn only_a_users_run_goes_on_and_only_if_it_must() {
    let text = sample("harm/two-writers-after-the-end");
    let [own, generated] = ["my", "generated-1"].map(|name| run_as(name, &text).1.0);
    assert!(own.len() > generated.len() && own.starts_with(&generated));
    let safe = text.replace("use_watchdog = false", "").replace("heal = false", "");
    let [own, generated] = ["my", "generated-1"].map(|name| run_as(name, &safe).0.outcome.digest);
    assert_eq!(own, generated);
}

#[test]
#[ignore = "slow"]
fn a_limit_on_time_is_decided_after_the_duration() {
    let vm = sample("harm/restart-within");
    says(&desk("restart", &vm), "gate my.toml --quick --seeds 6", 1, "db was down");
    says(&desk("in-time", &vm.replace("0s..100s", "0s..900s")), "simulate my.toml --seeds 3", 0, "");
    assert_eq!(violated(&vm.replace("0s..100s", "800s..900s")), Some("I-UP"));
    assert_eq!(violated(&vm.replace("power-loss", "shut-down-vm")), None);

    let volume = sample("harm/two-writers-after-the-end").replace("use_watchdog = false", "");
    let within = |time: &str| volume.replace("on = \"A\"", &format!("on = \"A\"\nactive_within = \"0s..{time}\""));
    assert_eq!((violated(&within("110s")), violated(&within("900s"))), (Some("I-ACTIVE"), None));
}

#[test]
fn an_undecided_limit_on_time_is_a_doubt() {
    let vm = sample("harm/restart-within");
    let endless = vm.replace("0s..100s", "0s..24h").replace("host = \"A\"\ndo = \"power-loss\"", "do = \"cut\"");
    says(&desk("endless", &endless), "simulate my.toml --seeds 2", 3, "db was not back at the end");
    let late = vm.replace("0s..100s", "0s..900s").replace("240s", "200s..400s");
    says(&desk("late", &late), "simulate my.toml --seeds 8", 3, "was due only after the end");
}

#[test]
fn downtime_counts_from_the_order_to_start() {
    let text = sample("harm/late-start");
    says(&desk("start", &text), "gate my.toml --quick --seeds 6", 1, "db was down for longer than the scenario allows");
    assert_eq!(run_as("my", &text).0.harm.downtimes[0].from, Instant(120_000_000));
    for name in ["untested/failed-handover", "untested/failed-cold-move"] {
        assert_eq!(violated(&sample(name)), Some("I-UP"), "{name}");
    }
    let prompt = text.replace("600s", "1s").replace("120s", "400s").replace("3000s", "500s");
    assert_eq!(violated(&prompt.replace("max_downtime = \"60s\"", "never = ['downtime']")), None);

    let taken_back_on = |host: &str| {
        let event = format!("[[event]]\nafter = 'grant'\nof = 'A'\nat = '90s'\nhost = '{host}'\ndo = 'deactivate'\n");
        violated(&(sample("untested/failed-handover") + &event))
    };
    assert_eq!((taken_back_on("A"), taken_back_on("B")), (Some("I-UP"), None));
}

#[test]
#[ignore = "slow"]
fn failed_writes_are_named_and_can_be_forbidden() {
    let text = sample("harm/failed-writes");
    let folder = desk("writes", &text);
    says(&folder, "gate my.toml --quick FEW --json g.json", 0, "add [\"failed-write\"] to `never`");
    assert!(json(&folder.join("g.json"))["harm"][0]["volumes"]["failed_writes"].as_u64() > Some(0));
    let best = "no_path_retry=16 has no volumes with failed writes";
    says(&folder, "what-if my.toml --set no_path_retry=16 --seeds 20 --json w.json", 0, best);
    assert_eq!(json(&folder.join("w.json"))["columns"][0]["volumes_with_failed_writes"]["value"], 1.0);

    let folder = desk("forbidden", &text.replace("\"reset\"", "\"failed-write\""));
    says(&folder, "gate my.toml --quick --seeds 6", 1, "got an I/O error");
    says(&folder, "gate my.toml --quick FEW --set no_path_retry=16", 0, "");
}
