//! Carries the advice of `tune` into the simulator: the commands to run next, and the runs behind the page's plot.

use super::Arguments;
use crate::destination::is_standard_output;
use crate::selection::command_line;
use lease_core::printable::quoted;
use reports::account::harm;
use reports::availability::Availability;
use scenarios::{Case, Scenario};
use std::fmt::Write as _;
use text::html::Html;
use text::wrap::paragraph;
use tune::answer::{Answer, Outages};
use tune::formulas::Setting;
use tune::kinds::RUNS;
use tune::plan::Plan;
use tune::scenario::Trial;
use tune::scripted;
use tune::wait::Wait;

/// Reads a scenario of a trial. Fails if no simulated host can have its settings.
pub(super) fn parsed(text: &str) -> Result<Scenario, String> {
    Scenario::parse("outage", "outage.toml", text).map_err(|bad| bad.what)
}

/// Whether a scenario can have today's io_timeout.
fn can_run_today(trial: &Trial) -> bool {
    (3.0..=255.0).contains(&trial.today.0.io_timeout)
}

/// Returns the end of the answer: how to get a scenario or how to run it, and with `--verbose` a `what-if`.
pub(super) fn commands(trial: &Trial, answer: &Answer, outages: &Outages, arguments: &Arguments) -> String {
    let tested = answer.plan.as_ref().and_then(Plan::tested);
    let mut text = match (&arguments.scenario, tested) {
        (None, Some(tested)) => {
            paragraph(&format!("{tested} Add `--scenario outage.toml` to keep that test as a gate."), "", "")
        }
        (None, None) => {
            let more =
                if answer.is_for_lvm { "--verbose says more" } else { "for Incus add --lvm; --verbose says more" };
            format!("\nWrite a scenario for your gate ({more}):\n{} --scenario outage.toml\n", command_line())
        }
        (Some(path), _) if is_standard_output(path) => String::new(),
        (Some(path), tested) => gates(trial, &quoted(&path.to_string_lossy()).to_string(), tested, arguments),
    };
    if let Some((failure, command)) = what_if(trial, answer, outages).filter(|_| arguments.verbose) {
        let _ = writeln!(text, "\nTo see both in {failure}:\n{command}");
    }
    text
}

/// Returns the commands that run the scenario in `file`. `tested` says what `tune` has run itself.
fn gates(trial: &Trial, file: &str, tested: Option<String>, arguments: &Arguments) -> String {
    let (seconds, [today, _]) = (trial.seconds, trial.choices());
    let old = if arguments.no_path_retry.is_some() { "today's" } else { "the assumed old" };
    let (settings, before) = match trial.today != trial.advised && can_run_today(trial) {
        true => (format!("{old} settings, and with the new ones"), format!("leaselab gate {file} --set {today}\n")),
        false => ("these settings".to_owned(), String::new()),
    };
    let title = match tested {
        Some(tested) => format!("{tested} Run the gate with {settings}:"),
        None => format!("Test an outage of {seconds} s with {settings}:"),
    };
    format!("{}{before}leaselab gate {file}\n", paragraph(&title, "", ""))
}

/// Returns the words for the failure for which a change is recommended, and a `what-if` command that compares today's
/// settings with the recommended ones in it. `None`: nothing should change, or no scenario can have today's io_timeout.
fn what_if(trial: &Trial, answer: &Answer, outages: &Outages) -> Option<(String, String)> {
    let ((today, own), (advised, _)) = (trial.today, trial.advised);
    // The scenarios of the catalogue use multipath.
    let Wait::Multipath(own) = own else { return None };
    let storage_loss = if answer.is_for_lvm { "lvm-storage-lost" } else { "vm-storage-loss" };
    let outage = |seconds: f64| (format!("an outage of {seconds} s"), format!("{storage_loss} --outage {seconds}s"));
    let (failure, scenario) = match answer.recommended? {
        _ if !can_run_today(trial) => return None,
        new if new > answer.current.seconds => outage(outages.stated_length().unwrap_or(trial.seconds)),
        // For LVM, an outage that outlasts both settings shows the takeover.
        new if new < answer.current.seconds && answer.is_for_lvm => outage(2.0 * (today.lost_after() + today.watchdog)),
        new if new < answer.current.seconds => ("the crash of a host".to_owned(), "vm-power-loss".to_owned()),
        _ if !own.fits(&today) => outage((today.lost_after() + today.watchdog + 60.0).max(400.0)),
        _ if own.queues_for() < trial.seconds && trial.today != trial.advised => outage(trial.seconds),
        _ => return None,
    };
    let has_usual_watchdog = advised == Setting::new(advised.io_timeout);
    let watchdog = if has_usual_watchdog { String::new() } else { format!(",watchdog={}", today.watchdog) };
    let [today, advised] = trial.choices();
    Some((failure, format!("leaselab what-if {scenario} --set {today}{watchdog} --set {advised}{watchdog}")))
}

/// Runs the trial at random moments with both settings, and plots what can work. `None`: no scenario can have them.
pub(super) fn availability(trial: &Trial, jobs: usize) -> Option<Html> {
    let trial = trial.with_few_hosts();
    let (scenario, mut choices) = (parsed(&trial.text_of_outage()).ok()?, trial.choices().to_vec());
    choices.dedup();
    let mut curves = Vec::new();
    for choice in &choices {
        let variant = scenario.with_settings(&choice.parse().ok()?).ok()?;
        let runs = scenarios::map_in_parallel(0..RUNS, jobs, &|| true, |seed| {
            harm(Case::new(&scripted::at_new_moment(&variant, seed), variant.sanlock_profile(), seed), &|| true)
        });
        curves.push((choice.as_str(), Availability::of(&runs.into_iter().flatten().collect::<Vec<_>>(), &variant)));
    }
    let things = if scenario.lvm.is_empty() { "VMs" } else { "volumes" };
    let note = format!(
        "All hosts lose their storage for {} s, in {RUNS} simulated runs with each setting.{}",
        trial.seconds,
        if scenario.lvm.is_empty() {
            ""
        } else {
            " The hosts have no kill command, so one that has lost its locks writes again if it is not reset."
        }
    );
    Some(page::availability::plot(things, &note, &curves))
}
