//! The laws by which all commands and the library rule alike, tested on generated files of users.

use crate::support::users_file::UsersFile;
use crate::support::{depth, folder, json, leaselab_in, printed, unwrapped, width};
use leaselab::{Gate, Sim};
use scenarios::acceptance::{Acceptance, is_lesser};
use scenarios::{Case, RunRequest, Scenario, find_accepted, hard_cases, map_in_parallel, text_accepting};
use scenarios::{Expected, ProfileName, RandomStream, Witness};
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

    /// Compares what `gate`, `simulate` and `what-if` count in the same plain runs.
    fn test_figures(&mut self) {
        let seeds = format!("--seeds {SEEDS:?}");
        let (status, _, gate) = self.written(&format!("gate named.toml --quick {seeds}"));
        let (_, _, simulation) = self.written(&format!("simulate named.toml --quiet {seeds}"));
        let (of_gate, simulated) = (&gate["tested"][0], &simulation["tested"][0]);
        // A failure ends the runs, and witnesses or pinned seeds add some.
        if status != 0 || [of_gate, simulated].iter().any(|it| it["runs"] != SEEDS.end) {
            return;
        }
        let law = "a figure is the same in each command";
        for key in ["counted", "runs_with_hit", "accepted"] {
            self.require(law, of_gate[key] == simulated[key], &format!("{key}: {of_gate}\n{simulated}"));
        }
        let (_, _, all) = self.written(&format!("what-if named.toml --set {} {seeds}", self.file.set()));
        let share = all["columns"].as_array().and_then(|it| it.last()?["lesser_violations"]["value"].as_f64());
        let Some(share) = share.filter(|_| all["draws_moment"] == false) else { return };
        std::fs::write(self.folder.join("compared.toml"), self.file_of_comparison().text()).unwrap();
        let (status, text, gate) = self.written(&format!("gate compared.toml --quick {seeds}"));
        // A run can violate several invariants.
        let each =
            || gate["tested"][0]["counted"].as_array().into_iter().flatten().filter_map(|it| it["runs"].as_u64());
        let possible = each().max().unwrap_or(0)..=each().sum();
        let is_same = possible.contains(&((share * SEEDS.end as f64).round() as u64));
        self.require(law, status != 0 || is_same, &format!("{share}\n{text}"));
    }

    /// Returns the file whose plain runs are those of `what-if`: they are longer, and have no recovery phase.
    fn file_of_comparison(&self) -> UsersFile {
        let mut compared = [Scenario::parse("my", "my.toml", &self.file.text()).unwrap()];
        tune::scripted::make_comparable(&mut compared);
        let mut file = self.file.clone();
        file.lines[0] = format!("run.duration = '{}ms'\nrun.heal = false", compared[0].run.duration.low / 1000);
        file
    }

    fn test_advice(&mut self) {
        let (_, text, _) = self.written(&format!("simulate named.toml --seeds {SEEDS:?}"));
        let scenario = Scenario::parse("my", "my.toml", &self.file.text()).unwrap();
        let words = unwrapped(&text);
        for (before, after) in words.match_indices("--set ").map(|(at, _)| words.split_at(at)) {
            let value = after.split([' ', '`']).nth(1).unwrap_or_default().trim_matches(['\'', '.']);
            let is_advice =
                before.ends_with("named.toml ") && before.contains("To confirm it") || before.ends_with('`');
            let Some(settings) = value.parse::<scenarios::Settings>().ok().filter(|_| is_advice) else { continue };
            for (key, value) in &settings.0 {
                let changed = scenario.to_judge_with(&format!("{key}={value}").parse().unwrap());
                let is_new = changed.is_ok_and(|it| {
                    Scenario { text: scenario.text.clone(), ..it }.with_lines_of(&scenario) != scenario
                });
                self.require("no advice is in effect already", is_new, &format!("{key}={value}\n{text}"));
            }
        }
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

/// Returns a file with two hosts of sanlock 3.8.5, these keys and this event.
fn file_with(lines: &[&str], event: String) -> UsersFile {
    let lines =
        ["run.duration = '300s'", "cluster.hosts = 2"].iter().chain(lines).map(|line| (*line).to_owned()).collect();
    UsersFile { profile: ProfileName::Sanlock385, setting: ("kill_grace", 40), events: vec![event], lines }
}

/// Lets a file accept the harm of an outage, and compares it with settings that survive that.
fn test_cure(number: u64, dice: &mut RandomStream) -> Vec<String> {
    let vm =
        ["resource = [{ name = 'db' }]", "vm = [{ name = 'db', on = 'A', lease = 'db' }]", "expect.never = ['kill']"];
    let file = file_with(&vm, format!("{{ at = '100s', do = 'cut', lasts = '{}s' }}", 85 + dice.below(40)));
    let mut trial = Trial::new(&format!("laws-{number}-cure"), accepting(file, 2));
    let (_, text, all) = trial.written("what-if named.toml --set io_timeout=25,no_path_retry=37 --seeds 2");
    let cure = &all["columns"][1];
    trial.require("a cure is not violated", cure["killed"]["value"] == 0.0 && cure["gate"] == "undecided", &text);
    trial.broken
}

/// Lets a file accept the split brain after a restart of sanlock: with its cause, and with another one.
fn test_other_cause(number: u64, dice: &mut RandomStream) -> Vec<String> {
    let work = "workload = { processes = 1, hold = '1d', zero_hold_one_in = 0, orphan_exit = '300s' }";
    let (at, lasts) = (5 + dice.below(30), 1 + dice.below(5));
    let event =
        format!("{{ after = 'grant', of = 'A', at = '{at}s', host = 'A', do = 'kill-daemon', lasts = '{lasts}s' }}");
    let accepted = accepting(file_with(&[work, "run.heal = false"], event), 2);
    assert!(accepted.text().contains("\"rejoin\""), "{}", accepted.text());
    let broken = ["rejoin", "index_names"].into_iter().flat_map(|cause| {
        let lines = accepted.lines.iter().map(|line| line.replace("rejoin", cause)).collect();
        let mut trial = Trial::new(&format!("laws-{number}-{cause}"), UsersFile { lines, ..accepted.clone() });
        let [gate, simulation] =
            ["gate --quick", "simulate --quiet"].map(|it| trial.rule(&format!("{it} named.toml --seeds {SEEDS:?}")));
        let law = "simulate accepts only what the gate accepts";
        trial.require(law, simulation.status == gate.status, &format!("{}\n{}", gate.text, simulation.text));
        trial.broken
    });
    broken.collect()
}

/// Compares the figures of a file that counts the lesser violation after a late release.
fn test_counted_violation(number: u64, dice: &mut RandomStream) -> Vec<String> {
    let work = "workload = { processes = 1, hold = '0s..3s', idle = '0s..1s', retry = '100ms..2s' }";
    let write = "after = 'grant', of = 'A', nth = 2, host = 'A', do = 'io', io = 'write', area = 'leader'";
    let event = format!("{{ {write}, effect = '{}s..60s', answer = '60s..65s' }}", 20 + dice.below(20));
    let file = file_with(&[work, "expect.lesser_violations = 'count'"], event);
    let mut trial = Trial::new(&format!("laws-{number}-counted"), file);
    trial.test_figures();
    trial.broken
}

/// `check` must not advise the end of a paused VM where the agent sees to that.
fn test_advice_of_check(number: u64, dice: &mut RandomStream) -> Vec<String> {
    let vm = ["resource = [{ name = 'db' }]", "vm = [{ name = 'db', on = 'A', lease = 'db', resume = 'kill' }]"];
    let mut file =
        file_with(&vm, format!("{{ at = '100s', host = 'A', do = 'cut', lasts = '{}s' }}", 90 + dice.below(300)));
    file.events.extend(dice.one_in(2).then(|| "{ at = '90s', host = 'B', do = 'cut-link', lasts = '2s' }".to_owned()));
    let mut trial = Trial::new(&format!("laws-{number}-advice"), file);
    let check = trial.rule("check named.toml --property I-IMAGE");
    trial.require(
        "no advice is in effect already",
        !unwrapped(&check.text).contains("Destroy the paused copy"),
        &check.text,
    );
    trial.broken
}

fn test_file(number: u64) -> (&'static str, Vec<String>) {
    let file = accepting(UsersFile::new(number), number % 4);
    let mut trial = Trial::new(&format!("laws-{number}"), file.clone());
    let ruling = trial.test_rulings();
    trial.test_figures();
    if ruling == "violated" {
        trial.test_advice();
    }
    // Few of the files above have what these laws are about.
    let dice = &mut RandomStream::new(number, "a law's own file");
    trial.broken.extend(match number % 8 {
        0 => test_cure(number, dice),
        2 => test_other_cause(number, dice),
        4 => test_advice_of_check(number, dice),
        6 => test_counted_violation(number, dice),
        _ => Vec::new(),
    });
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
