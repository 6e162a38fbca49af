//! `what-if`: runs one set of seeds of a scenario with each of several choices of settings, such as timeouts, and
//! compares the harm: lost leases, killed machines, resets and downtime. The recommended io_timeout comes from the
//! crate `tune`.

mod fencing;
mod hazards;
mod nfs;
mod present;
mod reconnect;
mod recovery;
mod sweep;
mod swept_file;
mod values;
mod words;

use crate::arguments::command_line::command_line;
use crate::arguments::{Force, Jobs, duration, seeds};
use crate::files::destination::{Content, Destination};
use crate::files::scenarios::select;
use crate::output::timeout_advice;
use crate::terminal::interrupt;
use crate::terminal::progress::Progress;
use crate::terminal::screen::Screen;
use clap::Args;
use harness::internal::input::selection::Kind;
use harness::internal::misuse::Misuse;
use reports::account::{Harm, harm};
use reports::what_if::{Column, Comparison, Differences, Estimate, Recommendation};
use scenarios::moments::LENGTH_KEY;
use scenarios::origin::is_own;
use scenarios::timeouts::unchanged_lockspaces;
use scenarios::{
    Case, Experiment, ProfileName, RunKind, Runner, Scenario, Settings, Unused, unused, with_harm_of_witness,
};
use std::cell::OnceCell;
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;
use tune::advice::Advice;
use tune::evidence::Outage;
use tune::scripted;

/// So many of the seeds also replay an incident at its logged moment.
const LOGGED_RUNS: u64 = 100;
/// Without `--seeds`, a comparison has so many seeds, and so many of them get the runs of the gate.
const SEEDS: u64 = 1_000;
const GATED_SEEDS: u64 = 100;
/// The longest outage that a scenario can have.
const OUTAGE_MAX: Duration = Duration::from_secs(1_000_000);

#[derive(Args, Debug)]
pub(crate) struct Arguments {
    /// A scenario file (written or imported), or a built-in scenario name. A sweep takes several, or a directory
    #[arg(value_name = "SCENARIO", required = true)]
    scenarios: Vec<String>,
    #[arg(long, value_name = "KEY=VALUE,...", required_unless_present = "sweep", help = help_of_set())]
    set: Vec<Settings>,
    /// Try each value of one setting, or of the outage length (outage). Give an inclusive range (io_timeout=5..30), a
    /// range with a step (outage=30s..3min:10s), or a list (no_path_retry=4,16,64). One --set may add settings to all
    /// runs. Repeat the option for a grid of two settings
    #[arg(long, value_name = "KEY=A..B")]
    sweep: Vec<values::Values>,
    /// Set the length of each outage in the scenario, such as 143s
    #[arg(long, alias = "length", value_name = "D", value_parser = duration)]
    outage: Option<Duration>,
    /// The seeds to run for each configuration. B is excluded; a single number N means 0..N. A sweep runs 200 seeds by
    /// default, 40 if its files set limits, and 10 in a grid, but more at the edges of the good values [default: 0..1000]
    #[arg(long, value_name = "A..B", value_parser = seeds)]
    seeds: Option<Range<u64>>,
    /// The sanlock to simulate; overrides the profile under [run]. A configuration that needs sanlock 5 selects
    /// sanlock_5_1 [default: sanlock_3_8_5]
    #[arg(long, value_name = "P", value_parser = str::parse::<ProfileName>)]
    profile: Option<ProfileName>,
    #[command(flatten)]
    jobs: Jobs,
    /// Add confidence intervals, further figures, each VM's downtime, and the known bugs of each kind of lease
    #[arg(short, long)]
    verbose: bool,
    /// Write the figures as JSON (format leaselab-what-if or leaselab-sweep, version 1)
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    /// Write the figures of a sweep as CSV
    #[arg(long, value_name = "FILE", requires = "sweep")]
    csv: Option<PathBuf>,
    /// Write the figures as an HTML report
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    #[command(flatten)]
    force: Force,
}

fn help_of_set() -> String {
    format!(
        "One configuration to compare. The keys are {}, outage, outage_delay, and those of the manager. sanlock-timeout means io_timeout, leases is classic or caw, lvm is the \
         release of LVM, and lock_args a list such as persist,notimeout, or default. For faults: latency, sector, mix, \
         or the name of a fault with its rate, as in torn=10 or power-loss=2min. Repeat the option for each \
         configuration. A single one is compared with the unchanged scenario",
        Settings::keys().join(", ")
    )
}

impl Arguments {
    /// Returns those of a comparison.
    fn seeds(&self) -> Range<u64> {
        self.seeds.clone().unwrap_or(0..SEEDS)
    }

    /// Returns the swept keys, without values.
    fn swept(&self) -> Settings {
        Settings(self.sweep.iter().map(|values| (values.key.clone(), String::new())).collect())
    }

    /// Describes a scenario as it has run.
    fn title_of(&self, scenario: &Scenario) -> String {
        match (scenario.title(), self.outage) {
            (title, Some(length)) => format!("{title} Here, each outage lasts {} s instead.", length.as_secs_f64()),
            (title, None) if self.swept().value(LENGTH_KEY).is_some() => {
                format!("{title} Here, the length of the outage varies.")
            }
            (title, None) => title.to_owned(),
        }
    }

    /// Returns a runner that an interrupt stops.
    fn runner<'a>(&self, on_run: &'a (dyn Fn() + Sync)) -> Runner<'a> {
        let mut runner = Runner::new(self.jobs.number());
        (runner.may_begin, runner.may_go_on, runner.on_run) = (&interrupt::may_begin, &interrupt::may_begin, on_run);
        runner
    }

    /// Returns the one profile for all `variants` of a scenario: that of `--profile`, or else that of the scenario, or
    /// else the oldest release that can run them all.
    fn profile_of(&self, scenario: &Scenario, variants: &[Scenario]) -> Result<ProfileName, Misuse> {
        let profile = self.profile.or(scenario.profile).unwrap_or_else(|| scenario.sanlock_profile());
        match (profile, self.profile) {
            (ProfileName::Sanlock385, given) if variants.iter().any(Scenario::needs_sanlock_5) => match given {
                None => Ok(ProfileName::Sanlock51),
                Some(_) => Err(Misuse::new(format_args!(
                    "--profile: expected sanlock_5_1 or hardened, because these leases need sanlock 5, found {profile}"
                ))),
            },
            _ => Ok(profile),
        }
    }
}

/// Runs `leaselab what-if`: runs the seeds with each choice of settings, and prints the harm side by side. Returns the
/// exit status: 1 if an assertion has failed, 3 after an interrupt or if a choice leaves all volumes unused, otherwise
/// 0.
pub(crate) fn run(arguments: &Arguments, screen: &mut Screen) -> Result<u8, Misuse> {
    let scenarios = select(&arguments.scenarios, Kind::Stories, screen)?;
    let scenarios = scenarios.into_iter().map(with_harm_of_witness).collect::<Vec<_>>();
    if !arguments.sweep.is_empty() {
        return sweep::run(arguments, &scenarios, screen);
    }
    let [scenario] = &scenarios[..] else {
        let words = arguments.scenarios.join(" ");
        return Err(Misuse::new(format_args!("{words}: expected one scenario, or --sweep, found several")));
    };
    let json = Destination::of(arguments.json.as_deref(), Content::Json, arguments.force)?;
    let page = Destination::of(arguments.report.as_deref(), Content::Page, arguments.force)?;
    // A single choice is compared with the scenario as it is.
    let unchanged = (arguments.set.len() == 1).then(Settings::default);
    let choices = unchanged.iter().chain(&arguments.set).cloned().collect::<Vec<_>>();
    let work = Work::of(arguments, scenario, &choices)?;
    let mut comparison = work.empty_comparison();
    let mut all_runs = Vec::new();
    interrupt::listen();
    for (settings, variant) in choices.iter().zip(&work.variants) {
        match work.column(settings, variant, screen.is_quiet) {
            Ok((column, runs)) => {
                comparison.columns.push(column);
                all_runs.push(runs);
            }
            Err(stop) => return stopped(&stop, settings, screen),
        }
    }
    let setup = Case::new(&work.variants[0], work.profile, arguments.seeds().start).setup;
    comparison.differences = Differences::of(&comparison.columns, &all_runs, &setup);
    comparison.withdraw_refuted_advice();

    // The JSON always names the weak points of the kinds of lease.
    let kinds_of_lease = words::kinds_of_lease(&work, arguments.verbose);
    let shown = Comparison { kinds_of_lease, ..comparison.clone() };
    words::print(&shown, &work, &words::faults(&work, &all_runs), screen)?;
    if let Some(json) = json {
        json.write_json(&comparison.json(), screen.warnings())?;
    }
    if let Some(page) = page {
        page.write_text(&page::what_if::page(&shown, &arguments.title_of(scenario), &command_line()))?;
        screen.say(&format!("Page: {}\n", page.path().display()))?;
    }
    Ok(0)
}

fn stopped(stop: &Stop, settings: &Settings, screen: &mut Screen) -> Result<u8, Misuse> {
    screen.prose(&words::stop(stop, settings))?;
    Ok(if matches!(stop, Stop::Asserted { .. }) { 1 } else { 3 })
}

/// Why a comparison ends without a result.
enum Stop {
    Interrupted,
    Asserted {
        seed: u64,
    },
    /// No host activated a volume in any run.
    NoVolume {
        reasons: Vec<String>,
    },
}

/// What is to be run.
struct Work<'a> {
    arguments: &'a Arguments,
    scenario: &'a Scenario,
    choices: Vec<Settings>,
    /// The scenario with each of the choices.
    variants: Vec<Scenario>,
    profile: ProfileName,
    /// Whether the scenario is an incident with an outage.
    is_replay: bool,
    /// Whether each run moves the outages.
    draws_moment: bool,
    advice: Option<Advice>,
    /// Cached, because finding them visits every variant, and a grid has up to 1,000.
    common_hazards: OnceCell<Vec<tune::hazard::Kind>>,
}

impl<'a> Work<'a> {
    fn of(arguments: &'a Arguments, scenario: &'a Scenario, choices: &[Settings]) -> Result<Work<'a>, Misuse> {
        let variants = variants(scenario, choices, arguments.outage)?;
        let profile = arguments.profile_of(scenario, &variants)?;
        // The moment in the scenario holds only for its own io_timeout.
        let changes_timeout = choices.iter().any(|choice| choice.value("io_timeout").is_some());
        let is_replay = scenario.incident.is_some() && scripted::has_outage(scenario);
        let is_about_timeout = is_replay || changes_timeout && scripted::has_outage(scenario);
        // As in the gate, a limit on harm must hold at each moment.
        let draws_moment = is_about_timeout || changes_length(choices) || scenarios::moments::must_try_all(scenario);
        // Without a timeout, no io_timeout decides whether an outage costs the leases.
        let wants_advice = is_about_timeout && !changes_length(choices) && !variants.iter().all(lacks_timeout);
        let advice = if wants_advice { advice_for(scenario, &variants, arguments.outage) } else { None };
        Ok(Work {
            arguments,
            scenario,
            choices: choices.to_vec(),
            variants,
            profile,
            is_replay,
            draws_moment,
            advice,
            common_hazards: OnceCell::new(),
        })
    }

    /// Returns the comparison before any run.
    fn empty_comparison(&self) -> Comparison {
        let Work { arguments, scenario, variants, advice, .. } = self;
        let watchdog = scripted::slowest(scenario).watchdog;
        Comparison {
            scenario: scenario.name.clone(),
            profile: self.profile.id(),
            runs: arguments.seeds().end - arguments.seeds().start,
            has_machines: !scenario.vms.is_empty(),
            has_volumes: !scenario.lvm.is_empty(),
            is_incident: scenario.incident.as_ref().is_some_and(|incident| incident.lost),
            draws_moment: self.draws_moment,
            advice: advice.as_ref().filter(|it| self.is_safe(it)).map(|advice| Recommendation {
                io_timeout: advice.io_timeout,
                survives_all: advice.outlasting.is_none(),
                text: timeout_advice::paragraph(advice, scenario, watchdog) + self.about_other_wait(advice),
            }),
            warnings: self
                .warnings_of_hazards()
                .into_iter()
                .chain(unused(scenario).iter().filter(|key| !key.is_impossible_fence()).map(Unused::to_string))
                .chain(self.warnings_of_fencing())
                .chain(timeout_advice::of_servers(scenario))
                .chain(nfs::warnings(&self.choices, variants))
                .chain(reconnect::warning(&self.choices, variants))
                .chain(words::drawn(&self.choices))
                .chain(
                    unchanged_lockspaces(scenario)
                        .filter(|_| self.choices.iter().any(|it| it.value("io_timeout").is_some())),
                )
                .collect(),
            kinds_of_lease: words::kinds_of_lease(self, true),
            io_timeout: scripted::longest_io_timeout(scenario),
            watchdog: watchdog as u32,

            columns: Vec::new(),
            differences: Differences::default(),
        }
    }

    /// Returns the sentence that must follow advice if the runs had its io_timeout with another wait for storage.
    fn about_other_wait(&self, advice: &Advice) -> &'static str {
        let mut tried =
            self.variants.iter().filter(|it| scripted::longest_io_timeout(it) == advice.io_timeout).peekable();
        match advice.raises() && tried.peek().is_some() && tried.all(|it| scripted::other_wait(it).is_some()) {
            true => " These runs had another wait, and only this failure. The advised one also fits a longer outage.",
            false => "",
        }
    }

    /// Runs the `variant` that has these `settings`. Returns its column, and the harm of each run.
    fn column(&self, settings: &Settings, variant: &Scenario, is_quiet: bool) -> Result<(Column, Vec<Harm>), Stop> {
        let Work { arguments, profile, is_replay, draws_moment, .. } = *self;
        let Range { start, end } = arguments.seeds();
        let logged_seeds = start..if is_replay { end.min(start.saturating_add(LOGGED_RUNS)) } else { start };
        let progress = Progress::new("runs", Some(end - start), is_quiet);
        progress.set_step(settings.to_string());
        let on_run = || progress.add(1);
        let (runner, measure) = (arguments.runner(&on_run), |case: Case<'_>| harm(case, &interrupt::may_begin));
        let (experiment, kind) =
            (Experiment::of(variant, profile), if draws_moment { RunKind::Moved } else { RunKind::Plain });
        let runs = experiment.sample(kind, start..end, runner, measure);
        let logged = experiment.sample(RunKind::Plain, logged_seeds, runner, measure);
        let gate =
            self.gated(settings).map(|it| it.judge_as_gate(arguments.seeds.clone().unwrap_or(0..GATED_SEEDS), runner));
        if interrupt::interrupted() {
            return Err(Stop::Interrupted);
        }
        let mut numbered = (start..end).zip(&runs).chain((start..end).zip(&logged));
        if let Some((seed, _)) = numbered.find(|(_, run)| run.has_asserted) {
            return Err(Stop::Asserted { seed });
        }
        let column = Column::new(settings.to_string(), &runs, variant, self.scenario).judged(
            &runs,
            self.scenario,
            gate.as_ref(),
        );
        if !self.scenario.lvm.is_empty() && column.volumes_written_twice.is_none() && column.never_joined.value == 0.0 {
            return Err(Stop::NoVolume { reasons: column.not_tested });
        }
        let lost_leases_at_logged_moment = is_replay.then(|| Estimate::lost_leases(&logged));
        let stuck = recovery::stuck(&runs, variant);
        let is_hazardous = !tune::hazard::against(variant, self.scenario, profile, settings).is_empty();
        Ok((Column { is_hazardous, lost_leases_at_logged_moment, stuck, ..self.with_timeouts(column, variant) }, runs))
    }

    /// Returns the experiment that `gate --set` makes. `None`: the scenario is built in, or has logged resets that other
    /// settings need not have.
    fn gated(&self, settings: &Settings) -> Option<Experiment<'a>> {
        (is_own(self.scenario) && self.scenario.incident.is_none()).then_some(())?;
        Experiment::with(self.scenario, self.profile, &with_outage(settings, self.arguments.outage)).ok()
    }

    /// Adds to a column what follows from the settings of its `variant` without any run.
    fn with_timeouts(&self, column: Column, variant: &Scenario) -> Column {
        let io_timeout = scripted::longest_io_timeout(variant);
        Column {
            io_timeout,
            is_enough: self.advice.as_ref().is_none_or(|advice| advice.is_met_by(io_timeout)),
            needs_fencing: lacks_timeout(variant),
            fences_itself: lacks_timeout(variant) && !stays_blocked(variant),
            cannot_fence: self.cannot_fence(variant),
            watchdog: scripted::slowest(variant).watchdog as u32,
            ..column.with_hazards(&hazards::kinds(variant, self.profile), self.common_hazards())
        }
    }
}

fn changes_length(choices: &[Settings]) -> bool {
    choices.iter().any(|choice| choice.value(LENGTH_KEY).is_some())
}

fn lacks_timeout(variant: &Scenario) -> bool {
    variant.lockspaces.iter().any(|lockspace| !lockspace.format.has_timeout())
}

/// Whether the leases of a dead host stay blocked until a person acts: they have no timeout, and hosts do not fence
/// each other.
fn stays_blocked(variant: &Scenario) -> bool {
    let fences = |index: usize| variant.lvm.groups.get(index).is_some_and(|group| group.persist);
    variant.lockspaces.iter().enumerate().any(|(index, lockspace)| !lockspace.format.has_timeout() && !fences(index))
}

/// Returns a variant of the scenario for each choice, ready for a comparison. `outage` replaces the length of its
/// outages.
fn variants(scenario: &Scenario, choices: &[Settings], outage: Option<Duration>) -> Result<Vec<Scenario>, Misuse> {
    match outage {
        Some(_) if !scripted::has_outage(scenario) => {
            return Err(Misuse::new(format_args!(
                "--outage: expected an [[event]] with do = \"cut\" in {}, found none",
                scenario.name
            )));
        }
        Some(long) if long > OUTAGE_MAX => {
            let (most, found) = (OUTAGE_MAX.as_secs(), long.as_secs());
            return Err(Misuse::new(format_args!("--outage: expected at most {most} s, found {found} s")));
        }
        _ => {}
    }
    let with_settings = |choice: &Settings| {
        let changed = scenario.to_compare_with(&with_outage(choice, outage));
        changed.map_err(|why| Misuse::new(format_args!("--set {choice}: {why}")))
    };
    let mut variants = choices.iter().map(with_settings).collect::<Result<Vec<_>, _>>()?;
    scripted::make_comparable(&mut variants);
    Ok(variants)
}

/// Adds the length of `--outage` to settings that have none.
fn with_outage(settings: &Settings, outage: Option<Duration>) -> Settings {
    let mut all = settings.clone();
    if let (Some(length), None) = (outage, settings.value(LENGTH_KEY)) {
        all.0.push((LENGTH_KEY.to_owned(), format!("{}s", length.as_secs_f64())));
    }
    all
}

/// Returns the advice for the outages of the scenario. An incident gets that of its page, unless `outage` changes its
/// length. In another scenario, there is only advice about outages that end, and for which some variant is not enough.
/// It never goes below all `variants`, nor below the scenario's io_timeout if that is the user's or among them.
fn advice_for(scenario: &Scenario, variants: &[Scenario], outage: Option<Duration>) -> Option<Advice> {
    let outages = scripted::outages(variants.first()?);
    match (&scenario.incident, outage) {
        (Some(_), None) => timeout_advice::for_incident(scenario),
        (Some(_), Some(_)) => Advice::of(&outages, scripted::longest_io_timeout(scenario)),
        (None, _) if outages.iter().any(|outage| outage.most().is_none()) => None,
        (None, _) => {
            let shortest = variants.iter().map(scripted::longest_io_timeout).min()?;
            let own = scripted::longest_io_timeout(scenario);
            let is_present =
                is_own(scenario) || variants.iter().any(|variant| scripted::longest_io_timeout(variant) == own);
            // As in all other advice, a range counts with its end.
            let longest = outages.iter().filter_map(|it| Some(Outage::lasting(it.most()?, it.most())));
            Advice::of(&longest.collect::<Vec<_>>(), if is_present { shortest.max(own) } else { shortest })
                .filter(|advice| !advice.is_met_by(shortest))
        }
    }
}
