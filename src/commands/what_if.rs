//! `what-if`: runs one set of seeds of a scenario with each of several choices of settings, such as timeouts, and
//! compares the harm: lost leases, killed machines, resets and downtime. The recommended io_timeout comes from the
//! crate `tune`.

use crate::advice;
use crate::arguments::{Force, Jobs, duration, seeds};
use crate::destination::{Content, Destination};
use crate::interrupt;
use crate::misuse::Misuse;
use crate::progress::Progress;
use crate::screen::Screen;
use crate::selection::{self, Kind, command_line};
use clap::Args;
use explain::procedures::ENABLE_ADOPTION;
use reports::account::{Harm, harm};
use reports::table::columns;
use reports::what_if::{Column, Comparison, Differences, Estimate, Recommendation};
use scenarios::{Case, ProfileName, Scenario, Settings};
use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;
use text::table::folded;
use text::wrap::WIDTH;
use tune::advice::{Advice, watchdog_warning};
use tune::multipath::Retries;
use tune::scripted;

/// So many of the seeds also replay an incident at its logged moment.
const LOGGED_RUNS: u64 = 100;
/// The longest outage that a scenario can have.
const OUTAGE_MAX: Duration = Duration::from_secs(1_000_000);

#[derive(Args, Debug)]
pub(crate) struct Arguments {
    /// A scenario file, also an imported one, or a name of the catalogue
    #[arg(value_name = "SCENARIO")]
    scenario: String,
    /// One choice of settings: io_timeout, watchdog, kill_grace, no_path_retry, leases (classic or caw), timeout (true or
    /// false), or any key of the manager. For volume groups also lvm (the release), sanlock-timeout (the io_timeout),
    /// lock_args (such as persist,notimeout, or default), kill_command, kill_command_takes and adopt. Repeat the option
    /// for each choice. A single choice is compared with the scenario as it is
    #[arg(long, value_name = "KEY=VALUE,...", required = true)]
    set: Vec<Settings>,
    /// Let each outage of the scenario last this long, such as 143s
    #[arg(long, alias = "length", value_name = "D", value_parser = duration)]
    outage: Option<Duration>,
    /// The seeds to run with each choice. B is excluded; a single number N means 0..N
    #[arg(long, value_name = "A..B", value_parser = seeds, default_value = "0..1000")]
    seeds: Range<u64>,
    /// The simulated sanlock, in place of the one that the scenario names under [run]. A choice that needs sanlock 5 selects
    /// sanlock_5_1 [default: sanlock_3_8_5]
    #[arg(long, value_name = "P", value_parser = str::parse::<ProfileName>)]
    profile: Option<ProfileName>,
    #[command(flatten)]
    jobs: Jobs,
    /// Write the figures as JSON (format leaselab-what-if, version 1)
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    /// Write the figures as a page
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    #[command(flatten)]
    force: Force,
}

impl Arguments {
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
/// exit status: 1 if an assertion has failed, 3 after an interrupt or if a choice leaves all volumes unused, otherwise 0.
pub(crate) fn run(arguments: &Arguments, screen: &mut Screen) -> Result<u8, Misuse> {
    let [scenario] = &selection::scenarios(std::slice::from_ref(&arguments.scenario), Kind::Stories)?[..] else {
        return Err(Misuse::new(format_args!("{}: expected one scenario, found several", arguments.scenario)));
    };
    let json = Destination::of(arguments.json.as_deref(), Content::Json, arguments.force)?;
    let page = Destination::of(arguments.report.as_deref(), Content::Page, arguments.force)?;
    // A single choice is compared with the scenario as it is.
    let unchanged = (arguments.set.len() == 1).then(Settings::default);
    let choices = unchanged.iter().chain(&arguments.set).collect::<Vec<_>>();
    let variants = variants(scenario, &choices, arguments.outage)?;
    let profile = arguments.profile_of(scenario, &variants)?;
    let lacks_timeout = |variant: &Scenario| variant.lockspaces.iter().any(|it| !it.format.has_timeout());
    // The moment in the scenario holds only for its own io_timeout.
    let changes_timeout = choices.iter().any(|choice| choice.value("io_timeout").is_some());
    let is_replay = scenario.incident.is_some() && scripted::has_outage(scenario);
    let draws_moment = is_replay || changes_timeout && scripted::has_outage(scenario);
    let advice = advice_for(scenario, &variants, arguments.outage).filter(|_| draws_moment);
    // Without a timeout, no io_timeout decides whether an outage costs the leases.
    let advice = advice.filter(|_| !variants.iter().all(lacks_timeout));
    let io_timeouts = variants.iter().map(scripted::io_timeout).chain(advice.as_ref().map(Advice::longest_suggested));
    let watchdog = variants.iter().map(|it| scripted::setting(it).watchdog).fold(f64::MAX, f64::min);
    let mut warnings = Vec::from_iter(io_timeouts.max().and_then(|longest| advice::warning(scenario, longest)));
    warnings.extend(watchdog_warning(watchdog));
    warnings.extend(scenario.without_effect());
    let mut comparison = Comparison {
        scenario: scenario.name.clone(),
        profile: profile.id(),
        runs: arguments.seeds.end - arguments.seeds.start,
        has_machines: !scenario.vms.is_empty(),
        has_volumes: !scenario.lvm.is_empty(),
        is_incident: scenario.incident.as_ref().is_some_and(|incident| incident.lost),
        draws_moment,
        advice: advice.as_ref().map(|advice| Recommendation {
            io_timeout: advice.io_timeout,
            survives_all: advice.outlasting.is_none(),
            text: advice::paragraph(advice, watchdog),
        }),
        warnings,
        kinds_of_lease: kinds_of_lease(&choices, &variants, profile),
        io_timeout: scripted::io_timeout(scenario),
        watchdog: scripted::setting(scenario).watchdog as u32,
        columns: Vec::new(),
        differences: Differences::default(),
    };
    let mut all_runs = Vec::new();
    interrupt::listen();
    for (settings, variant) in choices.iter().zip(&variants) {
        let Range { start, end } = arguments.seeds;
        let logged_seeds = start..if is_replay { end.min(start.saturating_add(LOGGED_RUNS)) } else { start };
        let runs = harm_of_each_seed(variant, start..end, draws_moment, settings, profile, arguments, screen.is_quiet);
        let logged = harm_of_each_seed(variant, logged_seeds, false, settings, profile, arguments, screen.is_quiet);
        if interrupt::interrupted() {
            return screen.prose("Not decided: interrupted.").map(|()| 3);
        }
        if let Some((seed, _)) =
            (start..end).zip(&runs).chain((start..end).zip(&logged)).find(|(_, run)| run.has_asserted)
        {
            return screen
                .prose(&format!(
                    "An assertion of the lease engine or of leaselab itself failed in seed {seed} ({settings})."
                ))
                .map(|()| 1);
        }
        let column = Column::new(settings.to_string(), &runs, variant, scenario);
        if comparison.has_volumes && column.volumes_written_twice.is_none() && column.never_joined.value == 0.0 {
            let reasons = column.not_tested.iter().map(|reason| format!(" {reason}")).collect::<String>();
            return screen
                .prose(&format!("Not decided: no host activated a volume in any run ({settings}).{reasons}"))
                .map(|()| 3);
        }
        let watchdog = scripted::setting(variant).watchdog;
        let io_timeout = scripted::io_timeout(variant);
        // Without a kill command, or without a watchdog, no_path_retry does not decide about a reset.
        let groups = &variant.lvm.groups;
        let must_end_in_time =
            groups.is_empty() || groups.iter().any(|it| it.kill_command.is_some() && it.has_watchdog);
        let retries = settings.value("no_path_retry").and_then(|text| text.parse::<Retries>().ok());
        comparison.columns.push(Column {
            io_timeout,
            is_enough: advice.as_ref().is_none_or(|advice| advice.is_met_by(io_timeout)),
            is_caw: variant.formats_under(profile).any(|format| format.is_caw()),
            adoption_fails: groups.iter().any(|it| it.adopt && (it.persist || variant.lvm.release.hangs_in_adoption())),
            needs_fencing: lacks_timeout(variant),
            fences_itself: lacks_timeout(variant) && !stays_blocked(variant),
            can_reset_hosts: must_end_in_time
                && retries.is_some_and(|retries| !retries.fits(&scripted::setting(variant))),
            lost_leases_at_logged_moment: is_replay.then(|| Estimate::lost_leases(&logged)),
            watchdog: watchdog as u32,
            watchdog_too_short: watchdog_warning(watchdog).is_some(),
            ..column
        });
        all_runs.push(runs);
    }
    let setup = Case::new(&variants[0], profile, arguments.seeds.start).setup;
    comparison.differences = Differences::of(&comparison.columns, &all_runs, &setup);

    // Print the table, and write the files.
    let table = table(&comparison);
    let opening = comparison.opening();
    let (headline, lead) = opening.split_at(1 + usize::from(comparison.worst().is_some()));
    let never = comparison.never().map(|text| text + "\n").unwrap_or_default();
    let table = table.trim_start_matches('\n');
    let needs_care = comparison.winner().is_none() || comparison.needs_care();
    screen.long_headline(crate::colour::severity_if(false, needs_care), headline)?;
    lead.iter().try_for_each(|text| screen.prose(text))?;
    let pairs = comparison.pairs().into_iter().map(|text| text + "\n").collect::<String>();
    screen.prose(&format!("\n{table}\n{pairs}{never}{}", comparison.caption()))?;
    comparison
        .cautions()
        .iter()
        .chain(&comparison.kinds_of_lease)
        .try_for_each(|text| screen.prose(&format!("\n{text}")))?;
    json.map_or(Ok(()), |json| json.write_text(&comparison.json()))?;
    if let Some(page) = page {
        let changed = arguments.outage.map(|it| format!(" Here, each outage lasts {} s instead.", it.as_secs_f64()));
        let title = scenario.title().to_owned() + &changed.unwrap_or_default();
        page.write_text(&page::what_if::page(&comparison, &title, &command_line()))?;
        screen.say(&format!("Page: {}\n", page.path().display()))?;
    }
    Ok(0)
}

/// Whether the leases of a dead host stay blocked until a person acts: they have no timeout, and hosts do not fence each
/// other.
fn stays_blocked(variant: &Scenario) -> bool {
    let fences = |index: usize| variant.lvm.groups.get(index).is_some_and(|group| group.persist);
    variant.lockspaces.iter().enumerate().any(|(index, lockspace)| !lockspace.format.has_timeout() && !fences(index))
}

/// Returns the paragraphs about the kinds of lease in the `variants`. Empty unless a choice names a kind, or the leases
/// are those of sanlock 5. If hosts fence each other, or a choice is about adoption, the first paragraph says what that
/// needs.
fn kinds_of_lease(choices: &[&Settings], variants: &[Scenario], profile: ProfileName) -> Vec<String> {
    let formats = variants.iter().flat_map(|variant| variant.formats_under(profile)).collect::<Vec<_>>();
    let names_kind = choices.iter().any(|choice| choice.value("leases").or(choice.value("timeout")).is_some());
    let has_new_kind = formats.iter().any(|format| format.is_caw() || !format.has_timeout());
    // `fencing_needs` has the weak point of locks without a timeout, and with fencing these do not stay blocked.
    let fences = variants.iter().flat_map(|variant| &variant.lvm.groups).any(|group| group.persist);
    let has_other_news = !fences || variants.iter().any(stays_blocked) || formats.iter().any(|format| format.is_caw());
    let of_kinds = ((names_kind || has_new_kind) && has_other_news).then(|| explain::weak_points::of_kinds(&formats));
    let adopts = choices.iter().any(|choice| choice.value("adopt").is_some());
    let adoption = || format!("{} {}", ENABLE_ADOPTION.reference(), ENABLE_ADOPTION.caution);
    let needs = fences.then(tune::lvm::fencing_needs).or(adopts.then(adoption));
    needs.into_iter().chain(of_kinds.unwrap_or_default()).collect()
}

/// Returns the table for a terminal. Each setting of a choice has a line of its own, which keeps the columns narrow.
fn table(comparison: &Comparison) -> String {
    let line = |number: usize| {
        let settings = comparison.columns.iter().map(|column| column.settings.split(',').nth(number).unwrap_or(""));
        [""].into_iter().chain(settings).map(str::to_owned).collect::<Vec<_>>()
    };
    // A title that ends in a blank aligns its column to the left.
    let titles = line(0).into_iter().map(|title| title + " ").collect::<Vec<_>>();
    let more_titles = (1..).map(line).take_while(|line| line.iter().any(|setting| !setting.is_empty()));
    let rows = more_titles.chain(comparison.rows()).collect::<Vec<_>>();
    folded(&columns(&titles.iter().map(String::as_str).collect::<Vec<_>>(), &rows), WIDTH)
}

/// Returns a variant of the scenario for each choice, ready for a comparison. `outage` replaces the length of its
/// outages.
fn variants(scenario: &Scenario, choices: &[&Settings], outage: Option<Duration>) -> Result<Vec<Scenario>, Misuse> {
    let with_settings =
        |it: &&Settings| scenario.to_compare_with(it).map_err(|why| Misuse::new(format_args!("--set {it}: {why}")));
    let mut variants = choices.iter().map(with_settings).collect::<Result<Vec<_>, _>>()?;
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
        Some(lasts) => {
            let lasts = scenarios::Range::exactly(lasts.as_micros() as u64);
            variants.iter_mut().for_each(|variant| scripted::set_length(variant, lasts));
        }
        None => {}
    }
    scripted::make_comparable(&mut variants);
    Ok(variants)
}

/// Returns the advice for the outages of the scenario. An incident gets that of its page, unless `outage` changes its
/// length. In another scenario, there is only advice about outages that end, and for which some variant is not enough. It
/// never goes below all `variants`, nor below the scenario's io_timeout if that is the user's or among them.
fn advice_for(scenario: &Scenario, variants: &[Scenario], outage: Option<Duration>) -> Option<Advice> {
    let outages = scripted::outages(variants.first()?);
    match (&scenario.incident, outage) {
        (Some(_), None) => advice::for_incident(scenario),
        (Some(_), Some(_)) => Advice::of(&outages, scripted::io_timeout(scenario)),
        (None, _) if outages.iter().any(|outage| outage.most().is_none()) => None,
        (None, _) => {
            let shortest = variants.iter().map(scripted::io_timeout).min()?;
            let own = scripted::io_timeout(scenario);
            let is_present = selection::is_own(scenario) || variants.iter().any(|it| scripted::io_timeout(it) == own);
            Advice::of(&outages, if is_present { shortest.max(own) } else { shortest })
                .filter(|it| !it.is_met_by(shortest))
        }
    }
}

/// Runs seeds of a scenario, and returns the harm of each in the order of the seeds. After an interrupt, some are
/// missing. With `draws_moment`, each seed moves the outages. The progress display names the `settings`.
fn harm_of_each_seed(
    scenario: &Scenario,
    seeds: Range<u64>,
    draws_moment: bool,
    settings: &Settings,
    profile: ProfileName,
    arguments: &Arguments,
    is_quiet: bool,
) -> Vec<Harm> {
    let progress = Progress::new("seeds", Some(seeds.end - seeds.start), is_quiet);
    progress.set_step(settings.to_string());
    let harms = scenarios::map_in_parallel(seeds, arguments.jobs.number(), &interrupt::may_begin, |seed| {
        progress.add(1);
        let moved = draws_moment.then(|| scripted::at_new_moment(scenario, seed));
        harm(Case::new(moved.as_ref().unwrap_or(scenario), profile, seed), &interrupt::may_begin)
    });
    harms.into_iter().flatten().collect()
}
