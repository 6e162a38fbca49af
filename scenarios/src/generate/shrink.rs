//! Makes a scenario that shows a violation small enough to read and to keep.
//!
//! The shrinker removes tables and keys and simplifies values, one at a time. It keeps a change if a run of the changed
//! scenario has the same symptom. A change also changes what a seed draws, so other seeds are tried, too. Its limit is
//! an amount of work and not a time, so the result depends only on the case.
//!
//! The route of a guided run counts actions, so it fits a changed scenario only in part. The shrinker tries to do
//! without it. Otherwise it keeps the tactics of the route, and tries other random choices after its last branch.

use super::draft::{Draft, Table, duration};
use scenario_file::behaviours::Behaviours;
use scenario_file::cluster::default_label;
use scenario_file::durations::parse_duration;
use scenario_file::origin::{invariants, with_invariants};
use scenario_file::profile::ProfileName;
use scenario_file::released::translated;
use scenario_file::route::{Branch, Route};
use scenario_file::scenario::Scenario;
use scenario_run::case::Case;
use scenario_run::outcome::have_same_words;
use scenario_run::outcome::needs_seed;
use scenario_run::request::RunRequest;
use scenario_run::simulate::{Outcome, Verdict};

/// The shrinker ends after about so many actions, which take a few seconds.
const ACTIONS: u64 = 3_000_000;
/// An action takes about this many times longer with invariants of a user, which are seldom optimised.
const INVARIANTS_ARE_SLOWER: u64 = 6;
/// Reading and setting up a scenario takes as long as so many actions.
pub(crate) const SETUP_ACTIONS: u64 = 200;
/// An action takes about this many times longer with a real sanlock than with the engine.
pub(crate) const REAL_IS_SLOWER: u64 = 20;
/// How many other seeds are tried for a change, in each stage. Cheap stages come first.
const OTHER_SEEDS: [u64; 3] = [0, 4, 24];
/// How many plain seeds may take the place of a guided run, and with how much work.
const PLAIN_SEEDS: u64 = 200;
const PLAIN_ACTIONS: u64 = ACTIONS / 8;

/// A small scenario with the violation of a larger one.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct SmallScenario {
    /// Its text opens with the violation and the seed, and its `[expect]` names that seed if it needs no route.
    pub scenario: Scenario,
    /// The run that shows the violation, with its seed.
    pub outcome: Outcome,
    /// The route that leads from that seed to the violation.
    pub route: Route,
    /// How many runs were tried.
    pub(crate) tried: u64,
}

impl SmallScenario {
    /// Returns the case that shows the violation. `large` is the case that was shrunk.
    pub fn case_like(&self, large: &Case<'_>) -> Case<'_> {
        case_like(large, &self.scenario, self.outcome.seed, &self.route)
    }
}

/// Returns a case with the engine and the wanted property of `large`.
fn case_like<'a>(large: &Case<'_>, scenario: &'a Scenario, seed: u64, route: &Route) -> Case<'a> {
    Case { wanted: large.wanted, route: route.clone(), ..Case::new(scenario, large.profile, seed).with(large.mutant) }
}

/// Shrinks the scenario of a case while a run under the case's profile and mutant has the same violation. Once `go_on`
/// returns false, the result so far is returned. `None`: the case has no violation, or was stopped before it.
pub fn shrink_scenario(case: &Case<'_>, go_on: &dyn Fn() -> bool) -> Option<SmallScenario> {
    let outcome =
        Some(RunRequest::of(case).go_on(|_| go_on()).run().outcome).filter(|outcome| !outcome.verdict.holds())?;
    let mut draft = Draft::of(&translated(&case.scenario.text).0);
    // What the large scenario expects says nothing about the small one.
    draft.0.retain(|table| table.header != "[expect]");
    draft.add(Table::new("[expect]").flag("beyond", case.scenario.beyond));
    let (route, actions_max) = (case.route.clone(), outcome.actions);
    let mut shrinker = Shrinker {
        case,
        go_on,
        draft,
        outcome,
        route,
        actions_max,
        other_seeds: 0,
        actions: 0,
        tried: 0,
        blames_engine: false,
    };
    // The test of the recovery takes a host away, which could stand in for the fault that misses a user's deadline.
    let mut without_heal = shrinker.draft.clone();
    without_heal.set("[run]", "heal", "false");
    let is_changed = shrinker.outcome.verdict.user_failure().is_some() && shrinker.try_draft(without_heal);
    let changed = is_changed.then(|| shrinker.read(&shrinker.draft, "")).flatten();
    let start = changed.as_ref().map(|it| Case { route: case.route.clone(), ..Case::new(it, case.profile, case.seed) });
    shrinker.blames_engine = shrinker.hardened_holds(start.as_ref().unwrap_or(case));

    for other_seeds in OTHER_SEEDS {
        shrinker.simplify_route();
        shrinker.other_seeds = other_seeds;
        loop {
            let before = shrinker.draft.clone();
            shrinker.end_at_violation();
            shrinker.remove_tables();
            shrinker.simplify_keys();
            if shrinker.draft == before {
                break;
            }
        }
    }
    shrinker.simplify_route();
    shrinker.finish()
}

struct Shrinker<'a> {
    case: &'a Case<'a>,
    go_on: &'a dyn Fn() -> bool,
    /// The smallest scenario so far, and its run with the violation.
    draft: Draft,
    outcome: Outcome,
    route: Route,
    /// The length of the original run.
    actions_max: u64,
    other_seeds: u64,
    /// The work so far, and the number of its runs.
    actions: u64,
    tried: u64,
    /// Whether plain `hardened` holds in the case. It must then hold in the small scenario, too. Otherwise a change
    /// could keep the symptom by making the scenario itself impossible to survive.
    blames_engine: bool,
}

impl Shrinker<'_> {
    /// Ends the run soon after the violation.
    fn end_at_violation(&mut self) {
        let seconds = self.outcome.micros / 1_000_000 + 1;
        let run = self.draft.0.iter().find(|table| table.header == "[run]");
        let longest = run.and_then(|run| range_of(run.get("duration")?)).map_or(u64::MAX, |(_, high)| high);
        if seconds * 1_000 < longest {
            let mut draft = self.draft.clone();
            draft.set("[run]", "duration", format_args!("\"{seconds}s\""));
            self.try_draft(draft);
        }
    }

    /// Removes tables from the end on, so that events go before the hosts and areas that they name.
    fn remove_tables(&mut self) {
        for index in (0..self.draft.0.len()).rev() {
            let mut draft = self.draft.clone();
            let removed = draft.0.remove(index);
            if removed.header == "[[host]]" {
                let number = draft.0[..index].iter().filter(|table| table.header == removed.header).count();
                relabel_hosts_after(&mut draft, number);
            }
            if removed.header != "[run]" {
                self.try_draft(draft);
            }
        }
    }

    /// Removes each key, or else gives it a simpler value.
    fn simplify_keys(&mut self) {
        for table in (0..self.draft.0.len()).rev() {
            for index in (0..self.draft.0[table].keys.len()).rev() {
                let (key, value) = self.draft.0[table].keys[index].clone();
                // Beyond the fault model, the reader does not check the times on which the assumptions rest.
                let is_assumed = self.case.scenario.beyond && !self.blames_engine;
                if is_assumed && matches!(&*key, "io_timeout" | "lasts") {
                    continue;
                }
                let mut without = self.draft.clone();
                without.0[table].keys.remove(index);
                // The defaults of these keys make a scenario larger.
                if !matches!(&*key, "duration" | "heal") && self.try_draft(without) {
                    continue;
                }
                simpler_values(&value).into_iter().any(|simpler| {
                    let mut draft = self.draft.clone();
                    draft.0[table].keys[index].1 = simpler;
                    self.try_draft(draft)
                });
            }
        }
    }

    /// Tries to replace a guided run by a plain one, or else to leave out branches of its route.
    fn simplify_route(&mut self) {
        let Some(scenario) = (!self.route.is_plain()).then(|| self.read(&self.draft, "")).flatten() else { return };
        let until = self.actions + PLAIN_ACTIONS;
        for seed in [self.outcome.seed].into_iter().chain(0..PLAIN_SEEDS) {
            if self.actions < until && self.try_run(&scenario, seed, Route::default()) {
                return;
            }
        }
        for index in (0..Branch::all_of(&self.route).len()).rev() {
            let mut route = self.route.clone();
            Branch::all_of_mut(&mut route).remove(index);
            self.try_run(&scenario, self.outcome.seed, route);
        }
    }

    /// Continues with this draft if it is a valid scenario and a seed shows the violation. Returns whether it does.
    fn try_draft(&mut self, draft: Draft) -> bool {
        let Some(scenario) = self.has_time().then(|| self.read(&draft, "")).flatten() else { return false };
        let (seed, route) = (self.outcome.seed, self.route.clone());
        let others = (0..self.other_seeds).map(|other| {
            let mut route = route.clone();
            Branch::all_of_mut(&mut route).last_mut().into_iter().for_each(|last| last.noise = other as u32);
            (if route.is_plain() { other } else { seed }, route)
        });
        let mut runs = [(seed, route.clone())].into_iter().chain(others);
        let is_found = runs.any(|(seed, route)| self.try_run(&scenario, seed, route));
        if is_found {
            self.draft = draft;
        }
        is_found
    }

    /// Keeps this run if it shows the violation. Returns whether it does.
    fn try_run(&mut self, scenario: &Scenario, seed: u64, route: Route) -> bool {
        let case = self.has_time().then(|| case_like(self.case, scenario, seed, &route));
        let Some(case) = case.filter(|case| case.lacks().is_none()) else { return false };
        let outcome = self.run(&case);
        // If a replay needs the seed, nothing else makes its trace shorter.
        let is_found = is_same_failure(&outcome.verdict, &self.outcome.verdict)
            && outcome.passed.iter().all(|rule| self.outcome.passed.contains(rule))
            && (outcome.actions <= self.actions_max
                || !needs_seed(&outcome.verdict) && outcome.verdict.user_failure().is_none())
            && (!self.blames_engine || self.hardened_holds(&case));
        if is_found {
            (self.outcome, self.route) = (outcome, route);
        }
        is_found
    }

    fn has_time(&self) -> bool {
        self.actions < ACTIONS && (self.go_on)()
    }

    /// Whether seed and route of a case have no violation under `hardened` with all its behaviours and without a mutant.
    fn hardened_holds(&mut self, case: &Case<'_>) -> bool {
        let plain = Scenario { behaviours: Behaviours::default(), external: None, ..case.scenario.clone() };
        let outcome =
            self.run(&Case { route: case.route.clone(), ..Case::new(&plain, ProfileName::Hardened, case.seed) });
        outcome.verdict.holds() && !outcome.stopped
    }

    /// Runs a case, and counts its work.
    fn run(&mut self, case: &Case<'_>) -> Outcome {
        let outcome = RunRequest::of(case).go_on(|_| (self.go_on)()).run().outcome;
        let factor = match invariants(case.scenario) {
            _ if case.scenario.external.is_some() => REAL_IS_SLOWER,
            Some(_) => INVARIANTS_ARE_SLOWER,
            None => 1,
        };
        self.tried += 1;
        self.actions += factor * (SETUP_ACTIONS + outcome.actions);
        outcome
    }

    fn read(&self, draft: &Draft, comment: &str) -> Option<Scenario> {
        let name = format!("{}-small", self.case.scenario.name);
        let scenario = Scenario::parse(&name, &format!("{name}.toml"), &draft.text(comment)).ok()?;
        Some(Scenario {
            external: self.case.scenario.external.clone(),
            ..with_invariants(scenario, invariants(self.case.scenario))
        })
    }

    /// Writes the violation and its seed into the smallest scenario.
    fn finish(self) -> Option<SmallScenario> {
        let Case { scenario, profile, mutant, .. } = *self.case;
        let Outcome { seed, ref verdict, ref passed, .. } = self.outcome;
        let what = match verdict {
            Verdict::Violated(violation) => format!("{}: {}", violation.property, violation.what),
            other => other.to_string().replace(char::is_control, " "),
        };
        let bug = mutant.map_or(String::new(), |mutant| format!(" with the mutant {}", mutant.name()));
        let route = if self.route.is_plain() { String::new() } else { format!(", with --route {}", self.route) };
        let comment =
            format!("{what}.\n\nShrunk from {}. Seed {seed} shows this under {profile}{bug}{route}.", scenario.name);

        let mut plain = self.draft.clone();
        plain.0.retain(|table| !table.keys.is_empty() || table.header.starts_with("[[") || table.header.contains('.'));
        let mut draft = plain.clone();
        if profile != ProfileName::Hardened {
            draft.set("[run]", "profile", format_args!("\"{profile}\""));
        }
        // A weak point is expected to show again. A bug of `hardened` must be fixed, and its seed must then hold.
        match verdict {
            // `[expect]` names only plain seeds.
            _ if !self.route.is_plain() => {}
            Verdict::Violated(last) if self.blames_engine && mutant.is_none() && scenario.external.is_none() => {
                let witnesses = passed.iter().chain([&last.property]).map(|property| format!("{property} = {seed}"));
                draft.set("[expect]", profile.id(), format_args!("{{ {} }}", witnesses.collect::<Vec<_>>().join(", ")));
            }
            _ => draft.set("[expect]", "pinned", format_args!("[{seed}]")),
        }
        // TOML has no integers for the upper half of all seeds, and `without_leases` cannot be named without VMs.
        let scenario = self.read(&draft, &comment).or_else(|| self.read(&plain, &comment))?;
        Some(SmallScenario { scenario, outcome: self.outcome, route: self.route, tried: self.tried })
    }
}

fn is_same_failure(one: &Verdict, other: &Verdict) -> bool {
    match (one, other) {
        // One symptom stands for all rules of an audit.
        _ if needs_seed(other) => have_same_words(one, other),
        (Verdict::Violated(one), Verdict::Violated(other)) => one.symptom == other.symptom,
        (Verdict::Asserted { .. }, Verdict::Asserted { .. }) => {
            (one.property(), one.user_failure()) == (other.property(), other.user_failure())
        }
        _ => false,
    }
}

/// Changes all references to hosts after the host with this index was removed: each later host has the label of the one
/// before it. A reference to the removed host becomes invalid.
fn relabel_hosts_after(draft: &mut Draft, removed: usize) {
    let hosts = draft.0.iter().filter(|table| table.header == "[[host]]").count();
    let values = draft.0.iter_mut().flat_map(|table| &mut table.keys);
    for (_, value) in values.filter(|(key, _)| matches!(&**key, "host" | "hosts" | "of" | "to" | "on" | "do")) {
        for index in removed..=hosts {
            let new = if index == removed { "?".to_owned() } else { default_label(index - 1) };
            // A label is a whole text, or begins a request: `"B.0 inquire"`, `"B agent hosts LS"`.
            for end in ["\"", ".", " "] {
                *value = value.replace(&format!("\"{}{end}", default_label(index)), &format!("\"{new}{end}"));
            }
        }
    }
}

/// Returns the ends of the duration that a value is, in whole milliseconds. `None`: it is no duration.
fn range_of(value: &str) -> Option<(u64, u64)> {
    let range = parse_duration(value.strip_prefix('"')?.strip_suffix('"')?).ok()?;
    Some((range.low / 1_000, range.high / 1_000))
}

/// Returns values that are easier to read than this one: a smaller number, an end of a range, or whole seconds.
fn simpler_values(value: &str) -> Vec<String> {
    if let Ok(number) = value.parse::<u64>() {
        return [1, 2].into_iter().filter(|small| *small < number).map(|small| small.to_string()).collect();
    }
    let times = match range_of(value) {
        Some((low, high)) if low < high => vec![low, high],
        Some((time, _)) if time > 1_000 && time % 1_000 != 0 => vec![time - time % 1_000],
        _ => Vec::new(),
    };
    times.into_iter().map(|time| format!("\"{}\"", duration(time))).collect()
}
