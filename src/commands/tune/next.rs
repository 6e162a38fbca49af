//! Carries the advice of `tune` into the simulator: the commands to run next, and the runs behind the page's plot.

use super::study::Study;
use crate::arguments::command_line::command_line;
use crate::files::destination::is_standard_output;
use lease_core::printable::quoted;
use reports::account::harm;
use reports::availability::Availability;
use scenarios::{Experiment, RunKind, Runner, Scenario};
use std::fmt::Write as _;
use text::html::Html;
use text::wrap::paragraph;
use tune::answer::{Answer, Outages};
use tune::formulas::Setting;
use tune::kinds::RUNS;
use tune::scenario::Trial;
use tune::wait::Wait;

/// Reads a scenario of a trial. Fails if no simulated host can have its settings.
pub(super) fn parsed(text: &str) -> Result<Scenario, String> {
    Scenario::parse("outage", "outage.toml", text).map_err(|bad| bad.what)
}

/// Whether a scenario can have today's io_timeout.
fn can_run_today(trial: &Trial) -> bool {
    (3.0..=255.0).contains(&trial.today.0.io_timeout) && (2.0..=600.0).contains(&trial.today.0.watchdog)
}

/// Returns the end of the answer: how to get a scenario or how to run it, and with `--verbose` a `what-if`.
/// Empty without a recommendation.
pub(super) fn commands(study: &Study<'_>) -> String {
    let Study { arguments, answer, outages, .. } = study;
    let Some(trial) = &study.trial else { return String::new() };
    let mut text = match &arguments.scenario {
        None if answer.plan.is_some() => {
            "To save that simulation as a test, run tune again with `--scenario outage.toml`.\n".to_owned()
        }
        None => {
            let incus = if answer.is_for_lvm { "" } else { " (for Incus, add --lvm)" };
            format!("To write a file that tests this advice, run{incus}:\n{} --scenario outage.toml\n", command_line())
        }
        Some(path) if is_standard_output(path) => String::new(),
        Some(path) => gates(study, trial, &quoted(&path.to_string_lossy()).to_string()),
    };
    if arguments.verbose
        && let Some((failure, command)) = what_if(trial, answer, outages)
    {
        let _ = writeln!(text, "\nTo compare the old and the new settings in {failure}, run:\n{command}");
    }
    text
}

/// Says what the scenario in `file` contains, and returns the commands that run it.
fn gates(study: &Study<'_>, trial: &Trial, file: &str) -> String {
    let harm = if study.answer.is_for_lvm { "lost locks" } else { "killed VMs" };
    let mut text = format!(
        "{file} is a test with two simulated outages. The first lasts {} s, and must do no harm. The second hits a \
         single host and is too long to survive, so a test that passes still reports {harm}. But the watchdog must not \
         reset that host.",
        trial.seconds
    );
    let mut commands = String::new();
    if trial.today != trial.advised && can_run_today(trial) {
        text += " Run the test with the old settings, and then with the new ones:";
        let _ = writeln!(commands, "leaselab gate {file} --set {}", trial.choices()[0]);
    } else {
        text += " Run the test with these settings:";
    }
    format!("{}{commands}leaselab gate {file}\n", paragraph(&text, "", ""))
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
        new if new > answer.current.seconds => outage(outages.stated_length().unwrap_or(trial.seen())),
        // For LVM, an outage that outlasts both settings shows the takeover.
        new if new < answer.current.seconds && answer.is_for_lvm => outage(2.0 * (today.lost_after() + today.watchdog)),
        new if new < answer.current.seconds => ("the crash of a host".to_owned(), "vm-power-loss".to_owned()),
        _ if !own.fits(&today, answer.queue()) => outage((today.lost_after() + today.watchdog + 60.0).max(400.0)),
        _ if own.queues_for() < trial.seconds && trial.today != trial.advised => outage(trial.seen()),
        _ => return None,
    };
    // The choices name a watchdog that changes, and the scenarios have the usual one.
    let is_settled = today.watchdog != advised.watchdog || advised.watchdog == Setting::new(0.0).watchdog;
    let watchdog = if is_settled { String::new() } else { format!(",watchdog={}", today.watchdog) };
    let [today, advised] = trial.choices();
    // The length includes the time to reconnect.
    let reconnect = if scenario.contains("--outage") { ",reconnect=0s" } else { "" };
    let [today, advised] = [today, advised].map(|choice| format!("--set {choice}{watchdog}{reconnect}"));
    Some((failure, format!("leaselab what-if {scenario} {today} {advised}")))
}

/// Runs the trial at random moments with both settings, and plots what can work. `None`: no scenario can have them.
pub(super) fn availability(trial: &Trial, jobs: usize) -> Option<Html> {
    let trial = trial.with_few_hosts();
    let (scenario, mut choices) = (parsed(&trial.text_of_outage()).ok()?, trial.choices().to_vec());
    choices.dedup();
    let mut curves = Vec::new();
    for choice in &choices {
        let variant = scenario.with_settings(&choice.parse().ok()?).ok()?;
        let experiment = Experiment::of(&variant, variant.sanlock_profile());
        let runs = experiment.sample(RunKind::Moved, 0..RUNS, Runner::new(jobs), |case| harm(case, &|| true));
        curves.push((choice.as_str(), Availability::of(&runs, &variant)));
    }
    let things = if scenario.lvm.is_empty() { "VMs" } else { "volumes" };
    let note = format!(
        "All hosts lose their storage for {} s, in {RUNS} simulated runs with each setting.{}",
        trial.seconds,
        if scenario.lvm.is_empty() {
            ""
        } else {
            " lvm.conf has no kill command, so a host that has lost its locks writes again unless it is reset."
        }
    );
    Some(page::availability::plot(things, &note, &curves))
}
