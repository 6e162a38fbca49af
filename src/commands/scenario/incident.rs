//! `scenario import --report`: replays an incident (a failure of real hosts, imported as a scenario), and writes its
//! page with the lines of the logs as evidence.

use super::Import;
use crate::files::destination::Destination;
use crate::files::pages::{About, page_of};
use crate::output::timeout_advice;
use crate::terminal::screen::Screen;
use harness::internal::describe::again::again;
use harness::internal::describe::run::DescribedRun;
use harness::internal::invocation::Invocation;
use harness::internal::misuse::Misuse;
use import::{Imported, LoggedHost};
use inputs::Source;
use inputs::excerpt::signs;
use lease_core::printable::shown;
use model::history::Property;
use model::setup::{Host, Process};

use reports::account::{Account, LogLine, SECOND, Subject};
use scenarios::{Case, Run as _, Scenario};
use std::path::Path;
use tune::advice::Advice;
use tune::scripted;
use tune::words::listed;

/// The largest number of lines of logs on a page. The earliest are kept.
const EVIDENCE_MAX: usize = 120;

/// Replays an imported incident under the oldest release that has its leases, writes its page, and prints its account:
/// the headline, the steps and the advice. Fails if the files show no failure.
pub(super) fn report(
    imported: &Imported,
    hosts: &[LoggedHost],
    files: &[Source],
    arguments: &Import,
    page: &Destination,
    screen: &mut Screen,
) -> Result<(), Misuse> {
    // The page names this file in a command. The file name that the user chose may reveal a real name.
    let file = arguments.output.as_deref().filter(|_| !arguments.anonymise).unwrap_or(Path::new("incident.toml"));
    let scenario = Scenario::parse("incident", &file.display().to_string(), &imported.text)?;
    if scenario.incident.is_none() {
        return Err(Misuse::new("--report: expected files that show a failure, found none (--outage states one)"));
    }
    // If the logs allow a split brain, the page must show it. So take the first seed with two owners, or else seed 0.
    let profile = scenario.sanlock_profile();
    let seed = remedies::two_owners(&scenario, profile, &|| true).first_seed.unwrap_or(0);
    let case = Case { wanted: Some(Property::Exclusion), ..Case::new(&scenario, profile, seed) };
    let DescribedRun { run, mut account, .. } = DescribedRun::run(&case, &crate::terminal::interrupt::may_go_on)
        .ok_or_else(|| Misuse::new("--report: interrupted"))?;
    let lines =
        imported.begins.map(|from| log_lines(files, hosts, from, from + account.end.0 / SECOND, arguments.anonymise));
    let lines = lines.unwrap_or_default();
    let again = again(&run.head().case(), &Invocation::default());
    page.write_text(&page_of(&run, &About { evidence: &lines, ..About::new(&again) })?)?;
    account.cite(&case, &lines);
    screen.with_headline(account.finding.severity);
    screen.prose(&format!("{}{}\n", account.text(), sources_of_steps(&account)))?;
    if let Some(advice) = timeout_advice::for_incident(&scenario) {
        screen.titled("What to do", &what_to_do(&advice, &scenario))?;
        screen.say("\n")?;
    }
    screen.prose(&format!("Page: {}\n", page.path().display()))
}

fn what_to_do(advice: &Advice, scenario: &Scenario) -> String {
    let mut text = timeout_advice::paragraph(advice, scenario, scripted::slowest(scenario).watchdog);
    text += &format!(" {}", tune::words::IO_TIMEOUT_MEANS);
    if advice.raises() {
        text += " Never change it host by host, or two hosts can own one lease. To learn where to set it, and how, \
                 give the same logs to `leaselab tune`.";
    }
    timeout_advice::with_warning(text, advice, scenario)
}

/// Says which steps have their times from the logs. Empty if there are no steps.
fn sources_of_steps(account: &Account) -> String {
    let steps = &account.finding.steps;
    let logged = (1..).zip(steps).filter(|(_, step)| step.logged.is_some()).map(|(number, _)| format!("{number}"));
    let logged = logged.collect::<Vec<_>>();
    let noun = if logged.len() == 1 { "step" } else { "steps" };
    if steps.is_empty() {
        String::new()
    } else if logged.is_empty() {
        "These times come from a simulation, and can differ from the logs.\n".to_owned()
    } else if logged.len() == steps.len() {
        "These times are from the logs.\n".to_owned()
    } else {
        format!("The logs give the time of {noun} {}. Other times come from a simulation.\n", listed(&logged))
    }
}

/// Returns the lines of all files between two times, in seconds of local time: in order of time, and at most
/// [`EVIDENCE_MAX`]. `hosts` relates them to the scenario. If `is_anonymous`, numbers replace the names of the files.
fn log_lines(files: &[Source], hosts: &[LoggedHost], from: u64, until: u64, is_anonymous: bool) -> Vec<LogLine> {
    // The folders that all files have in common tell the reader nothing.
    let is_common = |folder: &&Path| files.iter().all(|file| Path::new(&file.name).starts_with(folder));
    let common = files.first().and_then(|first| Path::new(&first.name).ancestors().skip(1).find(is_common));
    let mut all = Vec::new();
    // A pipe cannot be read a second time.
    for (number, file) in (1..).zip(files).filter(|(_, file)| file.path().is_none_or(Path::is_file)) {
        let path = Path::new(&file.name);
        let name = common.and_then(|folder| path.strip_prefix(folder).ok()).unwrap_or(path).to_string_lossy();
        let name = if is_anonymous { format!("file {number}") } else { shown(&*name).to_string() };
        // A file with the lines of several hosts counts for none.
        let mut writers = hosts.iter().enumerate().filter(|(_, host)| host.logs.contains(&file.name));
        let writer = writers.next().filter(|_| writers.next().is_none());
        all.extend(signs(file, from as f64, until as f64).into_iter().map(|(line, sign)| {
            let process =
                writer.and_then(|(_, host)| host.processes.iter().find(|process| Some(process.pid) == sign.pid()));
            LogLine {
                time: line.at as u64,
                host: writer.map(|(index, _)| Host(index as u8)),
                sign,
                machine: process.and_then(|process| process.machine).map(|vm| Subject::Machine(Process(vm as u16))),
                text: sign.sentence(process.map(|process| shown(&process.name).to_string()).as_deref()),
                place: format!("{name}:{}", line.line),
            }
        }));
    }
    all.sort_by_key(|line| line.time);
    all.truncate(EVIDENCE_MAX);
    all
}
