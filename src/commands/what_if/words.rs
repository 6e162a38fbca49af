//! Prints the answer of `what-if`: the result, a short table, what to do, and what was not tested.

use super::{Stop, Work, stays_blocked};
use crate::terminal::screen::Screen;
use explain::procedures::ENABLE_ADOPTION;
use harness::internal::misuse::Misuse;
use reports::account::Harm;
use reports::results::Counts;
use reports::table::columns;
use reports::what_if::Comparison;
use reports::what_if::sweep::Sweep;
use scenarios::Settings;
use text::table::folded;
use text::wrap::WIDTH;

const ONLY_THIS: &str = "The runs cover only this scenario, and not your real hosts.";

pub(super) fn print(
    comparison: &Comparison,
    work: &Work<'_>,
    faults: &[String],
    screen: &mut Screen,
) -> Result<(), Misuse> {
    let is_verbose = work.arguments.verbose;
    let headline = comparison.worst().into_iter().chain([comparison.headline()]).map(|sentence| sentence + ".");
    let needs_care = comparison.best().is_none() || comparison.needs_care();
    screen.long_headline(crate::terminal::colour::severity_if(false, needs_care), &headline.collect::<Vec<_>>())?;
    // This warning limits the advice, so it follows that.
    let warning = work.io_timeout_warning();
    for alert in comparison.alerts() {
        if warning.as_ref() != Some(&alert) {
            screen.prose(&alert)?;
        }
    }

    let mut caption = if is_verbose { comparison.caption() } else { comparison.introduction() };
    if let Some(length) = length_of_outage(work) {
        caption = format!("The outage lasts {length}. {caption}");
    }
    screen.prose(&format!("\n{caption}\n\n{}", table(comparison, is_verbose).trim_start_matches('\n')))?;
    let remarks = comparison
        .gate_line()
        .into_iter()
        .chain(comparison.pairs_with(is_verbose))
        .chain(comparison.never())
        .chain(faults.to_vec())
        .collect::<Vec<_>>();
    if !remarks.is_empty() {
        screen.prose(&format!("\n{}", remarks.join("\n")))?;
    }

    screen.say("\n")?;
    screen.titled("What to do", &comparison.what_to_do())?;
    if let Some(warning) = &warning {
        screen.prose(warning)?;
    }
    for caution in comparison.cautions().iter().chain(&comparison.kinds_of_lease) {
        screen.prose(&format!("\n{caution}"))?;
    }
    if is_verbose { print_limits(ONLY_THIS, screen) } else { Ok(()) }
}

fn print_limits(text: &str, screen: &mut Screen) -> Result<(), Misuse> {
    screen.say("\n")?;
    screen.titled("Not tested", text)
}

/// `faults` has the sentences about the faults of the runs.
pub(super) fn print_sweep(
    sweep: &Sweep,
    faults: &[String],
    is_verbose: bool,
    screen: &mut Screen,
) -> Result<(), Misuse> {
    let needs_care =
        sweep.recommended().is_none() || sweep.is_interrupted || sweep.files.iter().any(|it| it.has_split_brains);
    screen.long_headline(crate::terminal::colour::severity_if(false, needs_care), &[sweep.headline() + "."])?;
    let lead = sweep.lead().join(" ");
    if !lead.is_empty() {
        screen.prose(&lead)?;
    }
    let mut tables = vec![(String::new(), sweep.table(is_verbose))];
    if sweep.is_grid() && sweep.failover_curve().is_some() {
        tables[0].0 = "Each cell shows the failover time if the pair is good, or else why it is not:\n".to_owned();
    } else if is_verbose && !sweep.is_grid() && sweep.files.len() > 1 {
        tables.extend((0..sweep.files.len()).map(|file| (sweep.name_of(file) + ":\n", sweep.table_of(file, true))));
    }
    for (caption, (titles, rows)) in tables {
        // A title that ends in a blank aligns its column to the left.
        let titles = titles.into_iter().map(|title| title + " ").collect::<Vec<_>>();
        let table = folded(&columns(&titles.iter().map(String::as_str).collect::<Vec<_>>(), &rows), WIDTH);
        screen.prose(&format!("\n{caption}{}", table.trim_start_matches('\n')))?;
    }
    faults.iter().try_for_each(|sentence| screen.prose(sentence))?;
    let gates = sweep.gates.iter().map(String::as_str).collect();
    for (title, commands) in [("To see a bad run", sweep.commands(is_verbose)), ("To confirm a good value", gates)] {
        if !commands.is_empty() {
            screen.say(&format!("\n{title}:\n"))?;
            screen.lines(&commands.iter().map(|command| format!("  {command}\n")).collect::<Vec<_>>().concat())?;
        }
    }
    sweep.warnings().iter().try_for_each(|warning| screen.prose(&format!("\n{warning}")))?;
    let only =
        if sweep.files.len() > 1 { "The runs cover only these scenarios, and not your real hosts." } else { ONLY_THIS };
    screen.prose(&format!("\n{}\n", sweep.caption()))?;
    if is_verbose { print_limits(only, screen) } else { Ok(()) }
}

/// Returns the length of the scenario's outage, in words. `None`: it has not exactly one, or its end is unknown.
fn length_of_outage(work: &Work<'_>) -> Option<String> {
    let outages = tune::scripted::outages(work.variants.first().filter(|_| !super::changes_length(&work.choices))?);
    let [outage] = &outages[..] else { return None };
    outage.most().map(|_| tune::words::length(outage))
}

/// Says that a range in a choice is no sweep. `None`: no choice has one.
pub(super) fn drawn(choices: &[Settings]) -> Option<String> {
    let (key, range) = choices.iter().flat_map(|choice| &choice.0).find(|(_, value)| value.contains(".."))?;
    Some(format!("The values of {key} were drawn from {range}. To try them one by one, use `--sweep {key}={range}`."))
}

/// Says why the comparison has ended at these `settings`.
pub(super) fn stop(stop: &Stop, settings: &Settings) -> String {
    match stop {
        Stop::Interrupted => "Not decided: interrupted.".to_owned(),
        Stop::Asserted { seed } => format!(
            "An assertion of the lease engine or of leaselab itself failed in seed {seed} ({settings}). So there is no \
             comparison. To see that run, give the scenario and these settings to `leaselab simulate --seed {seed}`."
        ),
        Stop::NoVolume { reasons } => {
            let reasons = reasons.iter().map(|reason| format!(" {reason}")).collect::<String>();
            format!("Not decided: no host activated a volume in any run ({settings}).{reasons}")
        }
    }
}

/// Returns the paragraphs about the kinds of lease that are compared. Empty unless a choice names a kind, or the leases
/// are those of sanlock 5. If hosts fence each other, or a choice is about adoption, the first paragraph says what that
/// needs. `is_verbose` names each weak point.
pub(super) fn kinds_of_lease(work: &Work<'_>, is_verbose: bool) -> Vec<String> {
    let Work { choices, variants, .. } = work;
    let mut paragraphs = Vec::new();
    let fences = variants.iter().flat_map(|variant| &variant.lvm.groups).any(|group| group.persist);
    if fences && is_verbose {
        paragraphs.push(tune::lvm::fencing_needs());
    } else if fences {
        paragraphs.push(format!("{} {}", tune::lvm::FENCING_MEANS, tune::lvm::fencing_caution()));
    } else if choices.iter().any(|choice| choice.value("adopt").is_some()) {
        paragraphs.push(format!("{} {}", ENABLE_ADOPTION.reference(), ENABLE_ADOPTION.caution));
    }

    let formats = variants.iter().flat_map(|variant| variant.formats_under(work.profile)).collect::<Vec<_>>();
    let names_kind = choices.iter().any(|choice| choice.value("leases").or(choice.value("timeout")).is_some());
    let has_new_kind = formats.iter().any(|format| format.is_caw() || !format.has_timeout());
    // The paragraph about fencing covers locks without a timeout, and with fencing these do not stay blocked.
    let has_other_news = !fences || variants.iter().any(stays_blocked) || formats.iter().any(|format| format.is_caw());
    if (names_kind || has_new_kind) && has_other_news {
        let describe = if is_verbose { explain::weak_points::of_kinds } else { tune::kinds::cautions };
        paragraphs.extend(describe(&formats));
    }
    paragraphs
}

/// Returns the table for a terminal. Each setting of a choice has a line of its own, which keeps the columns narrow.
fn table(comparison: &Comparison, is_verbose: bool) -> String {
    let line = |number: usize| {
        let settings = comparison.columns.iter().map(|column| column.settings.split(',').nth(number).unwrap_or(""));
        [""].into_iter().chain(settings).map(str::to_owned).collect::<Vec<_>>()
    };
    // A title that ends in a blank aligns its column to the left.
    let titles = line(0).into_iter().map(|title| title + " ").collect::<Vec<_>>();
    let more_titles = (1..).map(line).take_while(|line| line.iter().any(|setting| !setting.is_empty()));
    let rows = more_titles.chain(comparison.rows_with(is_verbose)).collect::<Vec<_>>();
    folded(&columns(&titles.iter().map(String::as_str).collect::<Vec<_>>(), &rows), WIDTH)
}

/// Returns sentences about the faults in the runs of all choices.
pub(super) fn faults(work: &Work<'_>, all_runs: &[Vec<Harm>]) -> Vec<String> {
    let (mut all, mut reasons) = (Counts::default(), Vec::new());
    for (variant, runs) in work.variants.iter().zip(all_runs) {
        let mut counts = Counts { seeds: runs.len() as u64, ..Counts::default() };
        for (fault, times) in runs.iter().flat_map(|run| &run.fired) {
            *counts.fired.entry(fault).or_default() += times;
        }
        // The runs do not say what their mix had switched on.
        counts.enabled.extend(variant.faults.iter().map(|(fault, _)| (fault.id(), 1)));
        reasons.extend(reports::faults::without_effect(variant, work.profile, &counts));
        all.add(&counts);
    }
    reasons.sort();
    let reasons = reasons.chunk_by(|one, other| one == other).map(|same| match same.len() == all_runs.len() {
        true => same[0].clone(),
        false => format!("With {} of the {} settings: {}", same.len(), all_runs.len(), same[0]),
    });
    // A fault that is missing gets a sentence of its own, and the count of a script's faults is no news.
    let is_random = work.variants.iter().any(scenarios::Scenario::has_random_faults);
    let wants_counts = work.arguments.verbose || work.arguments.sweep.is_empty() && is_random;
    reports::faults::line(all.fired, all.seeds).filter(|_| wants_counts).into_iter().chain(reasons).collect()
}
