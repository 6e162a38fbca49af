//! The laws by which all commands and the library rule alike, tested on generated files of users.

use crate::support::users_file::UsersFile;
use crate::support::{depth, folder, json, leaselab_in, printed, unwrapped, width};
use leaselab::{Gate, Sim};
use scenarios::acceptance::{Acceptance, is_lesser};
use scenarios::{Case, RunRequest, Scenario, find_accepted, hard_cases, map_in_parallel, text_accepting};
use scenarios::{Expected, Witness};
use serde_json::Value;
use std::ops::Range;
use std::path::PathBuf;

const SEEDS: Range<u64> = 0..6;

/// A file in a folder of its own: `named.toml` has its profile and its setting, and `bare.toml` needs `options`.
struct Trial {
    file: UsersFile,
    folder: PathBuf,
    options: String,
    broken: Vec<String>,
}

struct Ruled {
    status: i32,
    text: String,
    /// The last result in JSON.
    result: Value,
}

/// Lets a file accept its failures in one of the ways that users have, or not at all.
fn accepting(mut file: UsersFile, way: u64) -> UsersFile {
    let (scenario, profile) = (Scenario::parse("my", "my.toml", &file.text()).unwrap(), file.profile);
    if way == 0 || !profile.is_sanlock() && !scenario.beyond {
        return file;
    }
    if way == 1 {
        file.lines.push("expect.lesser_violations = 'count'".to_owned());
        return file;
    }
    let (found, accepted) = find_accepted((&scenario, profile), Some(SEEDS), 1, &|| true);
    // The second way is that of `expect`. By hand, a user lists only what seems harmless.
    let is_listed = |witness: &Witness| way == 2 || is_lesser(witness.property);
    let witnesses = found.witnesses.into_iter().filter(is_listed).collect::<Vec<_>>();
    if !witnesses.is_empty() {
        let (empty, accepted) = (
            Scenario::parse("my", "my.toml", "cluster.hosts = 2").unwrap(),
            if way == 2 { accepted } else { Default::default() },
        );
        let text = text_accepting(&empty, profile, &Expected::Violated(witnesses), accepted).unwrap();
        file.lines.push(format!("expect.{}", text.lines().last().unwrap()));
    }
    file
}

impl Trial {
    fn new(name: &str, mut file: UsersFile) -> Trial {
        let (folder, bare) = (folder(name), file.bare_text());
        std::fs::write(folder.join("bare.toml"), &bare).unwrap();
        // `--set` also lengthens the runs if it delays a failover.
        let bare = Scenario::parse("my", "my.toml", &bare).unwrap();
        let with_setting = scenarios::with_options(&bare, Some(file.profile), &file.set().parse().unwrap()).unwrap();
        file.lines[0] = format!("run.duration = '{}ms'", with_setting.run.duration.low / 1000);
        std::fs::write(folder.join("named.toml"), file.text()).unwrap();
        let options = format!("--profile {} --set {}", file.profile, file.set());
        Trial { file, folder, options, broken: Vec::new() }
    }

    fn require(&mut self, law: &str, holds: bool, evidence: &str) {
        if !holds {
            self.broken.push(format!("BROKEN {law}, in {}:\n{}\n{evidence}", self.folder.display(), self.file.text()));
        }
    }

    fn written(&self, command: &str) -> (i32, String, Value) {
        let output = leaselab_in(&self.folder, &format!("{command} -j1 --json out.json --force"));
        assert_ne!(output.status.code(), Some(2), "{command}: {}\n{}", printed(&output), self.file.text());
        (output.status.code().unwrap(), printed(&output), json(&self.folder.join("out.json")))
    }

    fn rule(&self, command: &str) -> Ruled {
        let (status, text, all) = self.written(command);
        Ruled { status, text, result: all["results"].as_array().unwrap().last().unwrap().clone() }
    }

    /// Runs a command, and the one that it prints to reproduce a violation.
    fn rule_and_repeat(&mut self, command: &str) -> Ruled {
        let first = self.rule(command);
        let again = first.text.lines().find_map(|line| line.strip_prefix("Again: leaselab "));
        if let Some(again) = again.filter(|_| first.status == 1 && first.result["property"].is_string()) {
            let second = self.rule(&format!("{again} --quiet"));
            let is_same = second.status == 1 && second.result["property"] == first.result["property"];
            self.require("Again: reproduces the failure", is_same, &format!("{}\n{}", first.text, second.text));
        }
        first
    }

    /// Whether one of these runs has a split brain that the file does not accept.
    fn has_split_brain(&self, seeds: impl Iterator<Item = u64>) -> bool {
        let (scenario, mut seeds) = (Scenario::parse("my", "my.toml", &self.file.text()).unwrap(), seeds);
        seeds.any(|seed| {
            let case = Case::new(&scenario, self.file.profile, seed);
            let report = RunRequest::of(&case).past(Acceptance::of_everything()).run();
            report.refused_by(Acceptance::of(&scenario, case.profile)).any(|it| it.property().rule().is_split_brain)
        })
    }

    /// Returns the gate's ruling, in the words of a comparison.
    fn test_rulings(&mut self) -> &'static str {
        let (options, seeds) = (self.options.clone(), format!("--seeds {SEEDS:?}"));
        let gate = self.rule_and_repeat(&format!("gate named.toml --quick {seeds}"));
        let simulation = self.rule(&format!("simulate named.toml --quiet {seeds}"));
        for (named, command) in [(&gate, "gate bare.toml --quick"), (&simulation, "simulate bare.toml")] {
            let bare = self.rule_and_repeat(&format!("{command} {options} {seeds}"));
            let is_same = bare.status == named.status && bare.result["verdict"] == named.result["verdict"];
            self.require("options mean what keys mean", is_same, &format!("{}\n{}", named.text, bare.text));
        }
        let (bare, profile) = (self.folder.join("bare.toml"), self.file.profile);
        let report =
            Gate::new([&bare]).profile(profile).set(self.file.set()).quick().seeds(SEEDS).jobs(1).run().unwrap();
        self.require(
            "Gate rules as gate does",
            report.is_green() == (gate.status == 0),
            &format!("{}\n{report}", gate.text),
        );
        let passes = |sim: Sim| sim.seeds(SEEDS).without_trace_files().run(|it| it.run_to_end()).is_ok();
        let is_same =
            passes(Sim::new(self.file.text())) == passes(Sim::new(&bare).profile(profile).set(self.file.set()));
        self.require("Sim's options mean what keys mean", is_same, "");

        let ruling = match (gate.status, gate.result["standing"].as_str(), gate.result["verdict"].as_str()) {
            (0, ..) => "holds",
            (_, Some("unexpected"), _) => "violated",
            (.., Some("not exercised")) => "not exercised",
            _ => "undecided",
        };
        for (option, rows) in [("--set", "columns"), ("--sweep", "points")] {
            let command = format!("what-if bare.toml --profile {profile} {option} {} {seeds}", self.file.set());
            let (_, text, all) = self.written(&command);
            // A comparison stops if no volume was ever in use.
            if let Some(row) = all[rows].as_array().and_then(|rows| rows.last()) {
                self.require(
                    "what-if rules as gate does",
                    row["gate"] == ruling,
                    &format!("{}\n{}\n{text}", row["gate"], gate.text),
                );
            }
        }

        let scenario = Scenario::parse("my", "my.toml", &self.file.text()).unwrap();
        let law = "no pass after a split brain";
        if self.has_split_brain(SEEDS) {
            let check = self.rule("check named.toml --quiet");
            for ruled in [&gate, &simulation, &check] {
                self.require(law, ruled.status == 1, &ruled.text);
            }
            let lenient = self.rule(&format!("gate bare.toml --quick --set {} {seeds}", self.file.set()));
            let is_run = scenario.sanlock_profile() == profile && profile.release() == Some("3.8.5");
            self.require(
                law,
                !is_run || lenient.status != 0 || unwrapped(&lenient.text).contains("names no profile"),
                &lenient.text,
            );
        } else if self.has_split_brain(hard_cases::beside(&scenario, &SEEDS)) {
            self.require(law, gate.status == 1, &gate.text);
        }
        ruling
    }

    fn test_late_event(&mut self) {
        for command in
            ["gate named.toml --quick", "gate named.toml --quick --property I-EX", "simulate named.toml --quiet"]
        {
            let ruled = self.rule(&format!("{command} --seeds {SEEDS:?}"));
            self.require("an event that never happens is no pass", ruled.status != 0, &ruled.text);
        }
    }
}

fn test_file(number: u64) -> (&'static str, Vec<String>) {
    let file = accepting(UsersFile::new(number), number % 4);
    let mut trial = Trial::new(&format!("laws-{number}"), file.clone());
    let ruling = trial.test_rulings();
    if ruling == "holds" {
        let mut late = file;
        late.events.push("{ at = '2h', host = 'B', do = 'power-loss' }".to_owned());
        let mut late = Trial::new(&format!("laws-{number}-late"), late);
        late.test_late_event();
        trial.broken.append(&mut late.broken);
    }
    println!("file {number}: {ruling}, {} laws broken", trial.broken.len());
    (ruling, trial.broken)
}

fn test_files(files: Range<u64>) {
    let (rulings, broken): (Vec<_>, Vec<_>) = map_in_parallel(files, 2, &|| true, test_file).into_iter().unzip();
    assert!(broken.concat().is_empty(), "{}", broken.concat().join("\n"));
    assert!(rulings.contains(&"holds") && rulings.contains(&"violated"), "{rulings:?}");
}

#[test]
#[ignore = "slow"]
fn the_laws_hold_on_generated_files() {
    test_files(12..12 + width(8, depth(16, 60)));
}

mod on_request {
    #[test]
    #[ignore = "takes half an hour; LEASELAB_FILES=A..B chooses other files"]
    #[allow(clippy::disallowed_methods)]
    fn the_laws_hold_on_many_files() {
        let files = std::env::var("LEASELAB_FILES").unwrap_or("0..500".to_owned());
        let (first, end) = files.split_once("..").unwrap();
        super::test_files(first.parse().unwrap()..end.parse().unwrap());
    }
}
