//! What the gate asks of a real build, and in which order. All of it follows from the scenarios, never from time.
//!
//! The quick gate's checks come first in the deep gate, too, because they find most for their cost.

use super::{conversation, drill};
use harness::internal::gate::plan::Depth;
use harness::internal::misuse::Misuse;
use lease_core::printable::shown;
use real::{Drill, Sanlock, drills};
use scenarios::conversations::{Conversation, conversations, conversations_of_sanlock_5, profile_like};
use scenarios::origin::is_generated;
use scenarios::{
    Case, ClientCommand, Command, ProfileName, Scenario, close_case_seeds, generated_like, generated_named,
    generated_template, generated_template_5, nearest, seed_of_generated,
};
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

/// The seeds of each scenario. The quick gate runs only the first, and so do long scenarios of the catalogue.
pub(super) const SEEDS: Range<u64> = 1..4;
/// With `--quick` or named scenarios, only every `SAMPLE`th conversation is held.
const SAMPLE: usize = 10;
/// The [`cost`] of all scenarios of the catalogue that the quick gate runs.
const QUICK_COST: u64 = 60_000;
/// About how long the recovery phase of a run takes, in simulated seconds.
const RECOVERY_SECONDS: u64 = 250;
/// The quick and the deep gate draw the generated scenarios of so many seeds.
const GENERATED_QUICK: u64 = 10;
const GENERATED_DEEP: u64 = 50;
/// They also draw so many close cases, which are small and made to meet a daemon's comparisons and limits.
const CLOSE_QUICK: usize = 36;
const CLOSE_DEEP: usize = 120;
/// The quick gate leaves a close case with a higher [`cost`] to the deep gate.
const CLOSE_QUICK_COST: u64 = 1_000;
/// The size of the field for a name.
const NAME_BYTES: usize = 48;
/// How many runs are made twice, to see that a seed gives the same run each time.
const REPEATED: usize = 3;

#[derive(Clone)]
pub(super) struct Seed {
    pub(super) scenario: Arc<Scenario>,
    pub(super) seed: u64,
    /// Whether the run is made twice.
    pub(super) is_repeated: bool,
}

#[derive(Clone)]
pub(super) enum Check {
    Conversation(Conversation),
    Drill(Drill),
    Run(Seed),
}

impl Check {
    pub(super) fn name(&self) -> String {
        match self {
            Check::Conversation(held) => conversation::name(held),
            Check::Drill(planned) => drill::name(planned),
            Check::Run(run) => name_of_run(&run.scenario, run.seed),
        }
    }

    fn run(scenario: &Arc<Scenario>, seed: u64) -> Check {
        Check::Run(Seed { scenario: Arc::clone(scenario), seed, is_repeated: false })
    }
}

/// Returns the name of a run, as one word.
pub(super) fn name_of_run(scenario: &Scenario, seed: u64) -> String {
    format!(
        "{}:{seed}",
        scenario.name.replace(|char: char| char.is_whitespace() || char.is_control() || char == '#', "_")
    )
}

/// The scenarios from which a gate chooses.
pub(super) struct Plan {
    /// The drills that suit the build.
    drills: Vec<Drill>,
    /// The conversations that the build can hold.
    conversations: Vec<Conversation>,
    /// The profile of the build's release.
    pub(super) profile: ProfileName,
    pub(super) scenarios: Vec<Arc<Scenario>>,
    /// The templates of the generated scenarios: the first series, and that of sanlock 5 if the build has its formats.
    /// Empty: the user has named the scenarios, so none is generated.
    templates: Vec<Scenario>,
}

impl Plan {
    /// Takes scenarios that the `build` can run.
    pub(super) fn new(scenarios: Vec<Scenario>, is_catalogue: bool, build: &Sanlock) -> Plan {
        let drills = drills().into_iter().filter(|drill| drill.suits(build)).collect();
        let (profile, mut conversations) = (profile_like(&build.external()), conversations());
        conversations.extend(
            conversations_of_sanlock_5().into_iter().filter(|conversation| conversation.profiles()[0] == profile),
        );
        conversations.retain(|conversation| build.has_index() || !conversation.needs_index());
        let series = usize::from(is_catalogue) * if profile == ProfileName::Sanlock51 { 2 } else { 1 };
        let templates = [generated_template(), generated_template_5()].into_iter().take(series);
        let templates = templates.map(|template| Scenario { external: Some(build.external()), ..template }).collect();
        Plan { scenarios: scenarios.into_iter().map(Arc::new).collect(), templates, drills, conversations, profile }
    }

    /// Returns the profile under which the engine does in a scenario what the build's release does.
    pub(super) fn profile_in(&self, scenario: &Scenario) -> ProfileName {
        if self.profile == ProfileName::Sanlock51 { self.profile } else { scenario.sanlock_profile() }
    }

    /// Returns the checks that need no time budget.
    pub(super) fn minimum(&self, depth: Depth) -> Vec<Check> {
        let is_catalogue = !self.templates.is_empty();
        let mut by_cost = self.scenarios.iter().collect::<Vec<_>>();
        by_cost.sort_by_key(|scenario| cost(scenario));
        let (quick, others) = if is_catalogue { choose_quick(&by_cost) } else { (by_cost.clone(), Vec::new()) };
        let numbered = self.conversations.iter().copied().enumerate();
        let (sample, rest) = numbered.partition::<Vec<_>, _>(|(index, _)| index.is_multiple_of(SAMPLE));
        let conversation = |(_, conversation)| Check::Conversation(conversation);

        let mut checks = sample.into_iter().map(conversation).collect::<Vec<_>>();
        let drills = self.drills.iter().filter(|_| is_catalogue).cloned();
        let (quick_drills, deep_drills) = drills.partition::<Vec<_>, _>(Drill::is_quick);
        checks.extend(quick_drills.into_iter().map(Check::Drill));
        checks.extend(quick.into_iter().enumerate().map(|(index, scenario)| {
            Check::Run(Seed { scenario: Arc::clone(scenario), seed: SEEDS.start, is_repeated: index < REPEATED })
        }));
        let (cheap, costly) =
            self.close_cases(0..CLOSE_QUICK).partition::<Vec<_>, _>(|run| cost(&run.scenario) <= CLOSE_QUICK_COST);
        checks.extend(cheap.into_iter().map(Check::Run));
        checks.extend((0..GENERATED_QUICK).filter_map(|seed| self.generated(seed)));
        if depth == Depth::Deep {
            checks.extend(deep_drills.into_iter().map(Check::Drill));
            checks.extend(costly.into_iter().chain(self.close_cases(CLOSE_QUICK..CLOSE_DEEP)).map(Check::Run));
            checks.extend(rest.into_iter().filter(|_| is_catalogue).map(conversation));
            let (long, short) = others.into_iter().partition::<Vec<_>, _>(|scenario| is_long(scenario));
            checks.extend(short.into_iter().map(|scenario| Check::run(scenario, SEEDS.start)));
            by_cost.retain(|scenario| !(is_catalogue && is_long(scenario)));
            for seed in SEEDS.skip(1) {
                checks.extend(by_cost.iter().map(|scenario| Check::run(scenario, seed)));
            }
            checks.extend((GENERATED_QUICK..GENERATED_DEEP).filter_map(|seed| self.generated(seed)));
            checks.extend(long.into_iter().map(|scenario| Check::run(scenario, SEEDS.start)));
        }
        checks
    }

    /// Returns endless further runs for a budget: the next seed of each scenario in turn, and after each a generated
    /// scenario.
    pub(super) fn further(&self) -> impl Iterator<Item = Check> + Send {
        let seeds =
            (SEEDS.end..).flat_map(|seed| self.scenarios.iter().map(move |scenario| Check::run(scenario, seed)));
        seeds.zip(GENERATED_DEEP..).flat_map(|(check, seed)| [check].into_iter().chain(self.generated(seed)))
    }

    /// Returns the run of the scenario that this seed draws in the first series. `None` without a template, if it is
    /// left out, or if it is among the close cases of the plan.
    fn generated(&self, seed: u64) -> Option<Check> {
        let is_close = close_case_seeds().take(CLOSE_DEEP).any(|close| close == seed);
        self.drawn(self.templates.first().filter(|_| !is_close)?, seed).map(Check::Run)
    }

    /// Returns the runs of the close cases with these numbers. The series of the build share them.
    fn close_cases(&self, numbers: Range<usize>) -> impl Iterator<Item = Seed> {
        let all = close_case_seeds()
            .take(CLOSE_DEEP)
            .flat_map(|seed| self.templates.iter().map(move |template| (template, seed)));
        all.take(numbers.end).skip(numbers.start).filter_map(|(template, seed)| self.drawn(template, seed))
    }

    /// Returns the run of the scenario that this seed draws. `None`: the build cannot run it, or it cannot be judged.
    fn drawn(&self, template: &Scenario, seed: u64) -> Option<Seed> {
        let scenario = Arc::new(generated_like(template, seed));
        let is_possible = Case::new(&scenario, self.profile_in(&scenario), seed).lacks().is_none();
        (is_possible && can_be_judged(&scenario)).then_some(Seed { scenario, seed, is_repeated: false })
    }

    /// Returns the check that `--only` names.
    pub(super) fn named(&self, name: &str) -> Result<Check, Misuse> {
        let run = name.rsplit_once(':').and_then(|(scenario, seed)| {
            let seed = seed.parse().ok()?;
            let listed = self.scenarios.iter().find(|listed| name_of_run(listed, seed) == name).cloned();
            let drawn = || {
                let template = self.template_of(&generated_named(scenario)?)?;
                Some(Arc::new(generated_like(template, seed_of_generated(scenario)?)))
            };
            Some(Check::run(&listed.or_else(drawn)?, seed))
        });
        let held = || {
            self.conversations
                .iter()
                .copied()
                .find(|recorded| conversation::name(recorded) == name)
                .map(Check::Conversation)
        };
        let drilled = || self.drills.iter().find(|planned| drill::name(planned) == name).cloned().map(Check::Drill);
        run.or_else(held).or_else(drilled).ok_or_else(|| {
            let mut names = self.conversations.iter().map(conversation::name).collect::<Vec<_>>();
            names.extend(self.drills.iter().map(drill::name));
            names.extend(self.scenarios.iter().map(|scenario| name_of_run(scenario, SEEDS.start)));
            let hint = nearest(name, names.iter().map(String::as_str)).map(|near| format!("; did you mean {near}?"));
            Misuse::new(format_args!(
                "--only: expected SCENARIO:SEED or the name of a finding, found \"{}\"{}",
                shown(name),
                hint.unwrap_or_default()
            ))
        })
    }

    /// Whether a run of this scenario counts for the common verdict of all generated scenarios. Returns their template
    /// if so.
    pub(super) fn template_of(&self, scenario: &Scenario) -> Option<&Scenario> {
        self.templates.get(usize::from(scenario.needs_sanlock_5())).filter(|_| is_generated(scenario))
    }
}

/// Whether the engine can tell what is known of 3.8.5 in a generated scenario. It cannot if a client lists leases with
/// a name that fills its field, or if a value (LVB) lies in the next area: real daemons then violate I-ANS and I-LVB
/// where it does not.
fn can_be_judged(scenario: &Scenario) -> bool {
    let resources = scenario.resources.iter().map(|resource| &resource.name);
    let has_full_name = resources
        .chain(scenario.lockspaces.iter().map(|lockspace| &lockspace.name))
        .any(|name| name.len() == NAME_BYTES);
    let inquires = scenario.workload.inquire.high > 0
        || scenario.script.iter().any(|event| matches!(event.command, Command::Client(_, ClientCommand::Inquire)));
    !(has_full_name && inquires) && scenario.resources.iter().all(|resource| resource.geometry.lvb_fits())
}

/// Whether a scenario is about VMs or pools. These take long, and ask little of the daemon that others do not.
fn is_long(scenario: &Scenario) -> bool {
    !scenario.vms.is_empty() || scenario.pool.is_some() || scenario.hosted.is_some()
}

/// Estimates the work of one run, in simulated seconds of all hosts together.
fn cost(scenario: &Scenario) -> u64 {
    let seconds = scenario.run.duration.low.midpoint(scenario.run.duration.high) / 1_000_000;
    scenario.hosts.len() as u64 * (seconds + if scenario.run.heal { RECOVERY_SECONDS } else { 0 })
}

/// Splits scenarios, which are sorted by cost, into those of the quick gate and the others. The quick gate first takes
/// each scenario that has a fault, a command or a known bug that no cheaper one has, and then the cheapest of the rest.
fn choose_quick<'a>(by_cost: &[&'a Arc<Scenario>]) -> (Vec<&'a Arc<Scenario>>, Vec<&'a Arc<Scenario>>) {
    let (mut seen, mut spent) = (BTreeSet::new(), 0);
    let (varied, alike) = by_cost.iter().copied().partition::<Vec<_>, _>(|scenario| {
        let faults = scenario.faults.iter().filter(|(_, wish)| wish.is_some()).map(|(fault, _)| fault.id());
        let commands = scenario.script.iter().map(|event| event.word);
        let before = seen.len();
        if !is_long(scenario) {
            seen.extend(faults.chain(commands).map(str::to_owned).chain(scenario.bugs.iter().cloned()));
        }
        seen.len() > before
    });
    varied.into_iter().chain(alike).partition(|scenario| {
        let fits = !is_long(scenario) && spent + cost(scenario) <= QUICK_COST;
        spent += if fits { cost(scenario) } else { 0 };
        fits
    })
}
