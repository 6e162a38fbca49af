//! `tune`: recommends timeouts for a storage, from the outages in the user's logs or from assumed outages. The crate
//! `tune` computes the answer; this module reads the arguments and the files, and prints the tables.
//!
//! The answer has one row for each pair of an io_timeout and a watchdog timeout. A row's `kills` are how often a host
//! loses its leases in a year, and `next_owner` the seconds from a crash to the next owner. *Retries* are multipath's
//! `no_path_retry`: how long it queues I/O without a path. fio is a benchmark for disks, and vdsm is oVirt's host
//! agent.

mod compared;
mod kinds;
mod lvm;
mod next;

use crate::arguments::{Force, Jobs, period, seconds};
use crate::destination::{Content, Destination};
use crate::misuse::Misuse;
use crate::progress::Progress;
use crate::screen::Screen;
use crate::selection::command_line;
use crate::statement::StatedCluster;
use clap::Args;
use compared::Compared;
use inputs::boot::USUAL_WATCHDOG;
use inputs::{Collection, Extent, Source};
use kinds::Kinds;
use lease_core::printable::shown;
use lvm::Choices;
use reports::table::columns;
use scenarios::Product;
use std::fmt::Write as _;
use std::path::PathBuf;
use std::time::Duration;
use text::html::Html;
use text::wrap::paragraph;
use tune::advice::Advice;
use tune::answer::{self, Answer, Current, Outages, VDSM};
use tune::evidence::{Evidence, Outage, evidence};
use tune::formulas::{Setting, queue};
use tune::length::Length;
use tune::measurements::{Measured, measured};
use tune::multipath::{Danger, Retries};
use tune::page::{Cluster, Page};
use tune::scenario::{Trial, USUAL_HOSTS};
use tune::statement::Statement;
use tune::words;
use tune::{listing, other_causes, simulated};

/// How many outages the engine simulates for each setting. If there are 12 outages of typical lengths in a host-year,
/// the result is as precise as a simulation of a million host-years.
const EPISODES: u64 = 26_000;

#[derive(Args, Debug)]
#[command(
    after_help = "tune tries each whole second up to io_timeout 60. It lowers an io_timeout only if a file shows the latency. \
    With --product and --storage, it tests its advice on that cluster, and prints only that cluster's settings and steps.\n\n\
    Exit status: 0 there is a recommendation, or the comparison that --leases or --lvm asks for, 1 no io_timeout can be recommended or none is safe, a failure was no outage, or no_path_retry can \
    reset hosts, 2 misuse, or nothing in the files was understood, 3 the files cannot show whether there were outages."
)]
pub(crate) struct Arguments {
    /// sanlock.log, vdsm.log, the system's log or journal, output of `sanlock client renewal`: plain, packed, rotated or
    /// pasted, of any number of hosts; folders; - is standard input
    #[arg(value_name = "FILE")]
    files: Vec<PathBuf>,
    /// How long each log was kept, if it is silent while all is well: 12h, 30d, 2y
    #[arg(long, value_name = "D", value_parser = period)]
    observed: Option<Duration>,
    /// The outage that the hosts must survive, such as 90s; with --storage, tune adds the time to reconnect. With
    /// --outages also 10s..100s, exponential:20s or lognormal:8s:1 (median and spread)
    #[arg(long, alias = "outage", value_name = "LENGTH")]
    length: Option<Length>,
    /// Write a scenario for the gate, with the outage and the recommended settings. It forbids kills and resets
    #[arg(long, value_name = "FILE")]
    scenario: Option<PathBuf>,
    /// The number of such outages per host and year. The advice then accepts a rare loss (--accept)
    #[arg(long, value_name = "N", requires = "length")]
    outages: Option<f64>,
    /// How often per year a host may lose its lease, which kills all clients that use the lease
    #[arg(long, value_name = "N", default_value_t = 0.1)]
    accept: f64,
    /// The fire timeout of the watchdogs, in seconds, in place of the one that the logs state [default: 60]
    #[arg(long, value_name = "SECONDS", value_parser = seconds::<u16>(tune::advice::WATCHDOG_MIN.into()..=600))]
    watchdog: Option<u16>,
    /// The io_timeout that the hosts have today; by default what the logs state, or else 10
    #[arg(long, alias = "sanlock-timeout", value_name = "SECONDS", value_parser = seconds::<u32>(1..=255))]
    io_timeout: Option<u32>,
    /// multipath's no_path_retry, to see whether it fits: a number, fail or queue
    #[arg(long, value_name = "N")]
    no_path_retry: Option<Retries>,
    #[command(flatten)]
    cluster: StatedCluster,
    /// The number of hosts, for the test and the scenario, which otherwise have 3, and for totals per year [default: 1]
    #[arg(long, value_name = "N")]
    hosts: Option<u32>,
    /// The number of storage domains with leases on each host; each may fail separately
    #[arg(long, value_name = "N", default_value_t = 1)]
    domains: u32,
    /// The number of VMs with a lease on each host, to compute how many are stopped and killed
    #[arg(long = "vms", alias = "machines", value_name = "N")]
    machines: Option<u32>,
    /// Check the formulas by simulation (with --outages; half a minute)
    #[arg(long, requires = "outages")]
    simulate: bool,
    /// Also compare the kinds of lease of sanlock 5 by simulation: classic and compare-and-write, with and without
    /// a timeout
    #[arg(long)]
    leases: bool,
    /// Answer for shared LVM, as Incus uses it, and compare the choices of `vgchange --setlockargs`: is fencing worth it?
    /// With --length alone, that comparison needs --verbose. Files that show a lockspace lvm_VG imply this option
    #[arg(long)]
    lvm: bool,
    #[command(flatten)]
    jobs: Jobs,
    /// Add the table of other io_timeouts, all outages and files, a what-if command, and the steps for LVM
    #[arg(short, long)]
    verbose: bool,
    /// Write the table as CSV
    #[arg(long, value_name = "FILE")]
    csv: Option<PathBuf>,
    /// Write the answer as JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    /// Write the answer as a page with plots
    #[arg(long = "report", alias = "page", value_name = "FILE")]
    page: Option<PathBuf>,
    #[command(flatten)]
    force: Force,
}

impl Arguments {
    /// Returns the cluster that the options state. `None`: they state none.
    fn statement(&self) -> Result<Option<Statement>, Misuse> {
        if self.lvm && self.cluster.product().is_some_and(|product| product != Product::Lvm) {
            return Err(Misuse::new("--lvm: expected --product lvm or no --product, found another product"));
        }
        let hosts = self.hosts.map_or(USUAL_HOSTS, |hosts| hosts as usize).clamp(2, model::setup::HOSTS_MAX);
        let statement = self.cluster.statement(self.lvm.then_some(Product::Lvm), hosts)?;
        if self.no_path_retry.is_some() && statement.is_some_and(|stated| stated.is_on_nfs()) {
            return Err(Misuse::new("--no-path-retry: expected --storage iscsi or fc, which use multipath, found nfs"));
        }
        Ok(statement)
    }

    fn is_for_lvm(&self) -> bool {
        self.lvm || self.cluster.product() == Some(Product::Lvm)
    }
}

/// What the user's files say about the storage.
struct Measurements {
    /// The files that were read, and the records in the logs.
    collection: Collection,
    /// What the logs show about outages and renewals, for each host.
    evidence: Vec<Evidence>,
    /// The slowest I/O that fio measured, in seconds.
    measured: Option<f64>,
}

/// Runs `leaselab tune`: finds the outages in the files or takes assumed ones, prints the recommended timeouts, and
/// writes the requested files. Returns the exit status: 0 with a recommendation or a comparison that was asked for, 1 without either, with failures
/// of other causes or with a dangerous `no_path_retry`, 3 if the files say too little.
pub(crate) fn run(arguments: &Arguments, screen: &mut Screen) -> Result<u8, Misuse> {
    // Check the arguments before the work begins.
    let csv = Destination::of(arguments.csv.as_deref(), Content::Csv, arguments.force)?;
    let json = Destination::of(arguments.json.as_deref(), Content::Json, arguments.force)?;
    let page = Destination::of(arguments.page.as_deref(), Content::Page, arguments.force)?;
    let scenario = Destination::of(arguments.scenario.as_deref(), Content::Other, arguments.force)?;
    for (flag, number) in [("--outages", arguments.outages), ("--accept", Some(arguments.accept))] {
        if let Some(number) = number.filter(|number| !number.is_finite() || *number <= 0.0) {
            return Err(Misuse::new(format_args!("{flag}: expected a number above 0, found {number}")));
        }
    }

    let statement = arguments.statement()?;

    // Find the outages.
    let mut measurements = read_files(&arguments.files, screen.is_quiet)?;
    let mut outages = match (arguments.outages, arguments.length) {
        (Some(rate), Some(length)) => Outages::Assumed { rate, length },
        (None, Some(length)) => Outages::ToSurvive {
            seconds: length.longest().ok_or_else(|| {
                Misuse::new(format_args!(
                    "--length: expected a longest outage such as 90s, or --outages, found {length}"
                ))
            })?,
        },
        (_, None) => {
            Outages::seen(&mut measurements.evidence, arguments.observed.map(|observed| observed.as_secs_f64()))
        }
    };
    // Files that show only other failures are no evidence of a reliable storage.
    let other_causes = other_causes::report(&measurements.evidence, arguments.verbose);
    let has_only_other_causes = other_causes.is_some() && outages.logged().is_empty() && arguments.length.is_none();
    if has_only_other_causes {
        outages = Outages::Unknown;
    }
    let files = listing::read(&measurements.collection.files, arguments.verbose);
    let current = current(&measurements, arguments);
    // With different watchdogs, the shortest one limits no_path_retry.
    let stated = arguments.watchdog.map(u32::from).or_else(|| Some(answer::watchdogs(&measurements.evidence)?.0));
    let watchdog = f64::from(stated.unwrap_or(USUAL_WATCHDOG));
    let (outages, reconnect) = match &statement {
        Some(statement) => outages.with_reconnect(statement),
        None => (outages, 0.0),
    };
    let mut answer = Answer { statement, reconnect, ..answer::answer(&outages, current, watchdog, arguments.accept) };
    if other_causes.is_some() || measurements.collection.files.iter().any(Extent::may_hide_failures) {
        answer.limit_to(&outages);
    }
    let lockspaces = measurements.evidence.iter().flat_map(|host| &host.lockspaces);
    let (groups, others): (Vec<_>, Vec<_>) = lockspaces.partition(|name| name.starts_with(inputs::lvm::PREFIX));
    answer.is_for_lvm = arguments.is_for_lvm() || statement.is_none() && !groups.is_empty() && others.is_empty();
    tune::plan::add_to(&mut answer, &outages, arguments.no_path_retry, arguments.jobs.number())
        .map_err(|why| Misuse::new(format_args!("the advice cannot be tested: {why}")))?;

    // A dangerous no_path_retry comes before all else.
    let danger = arguments.no_path_retry.and_then(|own| Danger::of(&answer, own));
    let warning = danger.as_ref().map(|it| format!("{}.\n{}\n", it.headline, paragraph(&it.text, "", "")));
    let warning = warning.unwrap_or_default();
    // If the files support no answer and have no result of fio either, say why and stop.
    if !arguments.files.is_empty()
        && measurements.measured.is_none()
        && other_causes.is_none()
        && let Some(why) =
            listing::silent(&measurements.collection, &measurements.evidence, &outages).map_err(Misuse::new)?
        && arguments.length.is_none()
    {
        let left_out = paragraphs(&other_causes::left_out(&measurements.evidence));
        screen.say(&format!("{warning}{}\n{left_out}{files}", paragraph(&why, "", "")))?;
        return Ok(3);
    }

    // Print the answer.
    let seen = if has_only_other_causes { String::new() } else { listing::seen(&outages, arguments.verbose) };
    let basis = seen + &notes(&measurements, &answer, &outages, arguments) + &files;
    let needs_care = danger.is_some() || other_causes.is_some();
    let other_causes = other_causes.map(|text| text + "\n").unwrap_or_default();
    let trial = Trial::of(&answer, &outages, arguments.no_path_retry);
    let trial = trial.map(|trial| arguments.hosts.map_or(trial, |hosts| trial.with_hosts(hosts as usize)));
    if let Some((file, trial)) = scenario.as_ref().zip(trial) {
        next::parsed(&trial.text()).map_err(|why| Misuse::new(format_args!("--scenario: {why}")))?;
        file.write_text(&trial.text())?;
    }
    let mut text =
        if has_only_other_causes { basis.clone() } else { answer_text(&answer, &outages, &basis, arguments) };
    text.extend(trial.map(|trial| next::commands(&trial, &answer, &outages, arguments)));
    let harm = words::harm(&answer, &outages, arguments.no_path_retry);
    let severity =
        crate::colour::severity_if(needs_care, answer.recommended != Some(current.seconds) || harm.is_some());
    let mut headline =
        harm.iter().chain(&[words::headline(&answer, &outages)]).map(|it| format!("{it}.")).collect::<Vec<_>>();
    // As a part of the headline, the warning is also printed with --quiet.
    headline.extend(words::timeout_warning(&answer, &outages));
    if needs_care {
        let headline = if has_only_other_causes { String::new() } else { paragraphs(&headline) };
        screen.with_headline(severity).lines(&format!("{warning}{other_causes}{headline}"))?;
    } else {
        screen.long_headline(severity, &headline)?;
    }
    screen.lines(&text)?;
    if let Outages::Assumed { rate, length } = &outages
        && arguments.simulate
    {
        screen.say(&simulated_losses(&answer, *rate, length, arguments.jobs.number())?)?;
    }
    let kinds = arguments.leases.then(|| Kinds::run(&answer, &outages, arguments.jobs.number())).transpose()?;
    let compare = || Choices::run(&answer, &outages, arguments.no_path_retry, arguments.jobs.number());
    let is_plain = matches!(outages, Outages::ToSurvive { .. });
    let shows_choices = arguments.verbose || !is_plain;
    let choices = match arguments.is_for_lvm() {
        _ if !shows_choices && json.is_none() && page.is_none() => None,
        true => Some(compare()?),
        // Without the flag, a setting that no scenario can have only leaves the comparison out.
        false => (!groups.is_empty()).then(compare).and_then(Result::ok),
    };
    let (of_kinds, of_choices) = (kinds.as_ref().map(Kinds::table), choices.as_ref().map(Choices::table));
    let printed = of_kinds.iter().chain(of_choices.iter().filter(|_| shows_choices));
    screen.say(&printed.map(Compared::text).collect::<String>())?;
    let lacks_scenario = scenario.is_some() && trial.is_none();
    if lacks_scenario {
        screen.explain_missing_file("No scenario was written, because there is no recommendation.")?;
    }

    // Write the files.
    if let Some(csv) = csv {
        csv.write_text(&as_csv(&answer))?;
    }
    if let Some(json) = json {
        let mut text = serde_json::to_value(&answer).map_err(|error| Misuse::new(error.to_string()))?;
        text["seen"] = listing::as_json(&outages);
        text["harm"] = harm.into();
        text["warnings"] = words::warnings(&answer, &outages).into();
        text["largest_io_timeout"] = tune::advice::limit(current.seconds).into();
        text["proven"] = answer.is_proven().into();
        text["other_causes"] = other_causes::described(&measurements.evidence).into();
        text["danger"] = danger.as_ref().map(|danger| danger.headline.clone()).into();
        if let Some(plan) = &answer.plan {
            text["cluster"] = plan.as_json();
        }
        if let Some(kinds) = &kinds {
            text["leases"] = serde_json::to_value(kinds).map_err(|error| Misuse::new(error.to_string()))?;
        }
        if let Some(choices) = &choices {
            text["lvm"] = serde_json::to_value(choices).map_err(|error| Misuse::new(error.to_string()))?;
        }
        let text = serde_json::to_string_pretty(&text).map_err(|error| Misuse::new(error.to_string()))?;
        json.write_text(&(text + "\n"))?;
    }
    if let Some(page) = page {
        let no_path_retry = arguments.no_path_retry.map(|own| own.count);
        let cluster = Cluster { hosts: arguments.hosts.unwrap_or(1), machines: arguments.machines, no_path_retry };
        let basis = other_causes + &reconnect_line(&answer) + &basis;
        let content = Page { answer: &answer, outages: &outages, cluster, seen: &basis, again: &command_line() };
        let availability = trial.and_then(|trial| next::availability(&trial, arguments.jobs.number()));
        let comparisons = of_choices.iter().chain(&of_kinds).map(Compared::html).collect::<Html>();
        page.write_text(&content.with_simulations(availability.unwrap_or_default(), comparisons))?;
    }
    let is_compared = arguments.leases || arguments.is_for_lvm() && !is_plain;
    let is_answered = answer.recommended.is_some() || is_compared && answer.plan.is_none();
    Ok(u8::from(!is_answered || needs_care || lacks_scenario))
}

/// Returns today's io_timeout, and the latency that may justify a shorter one.
fn current(read: &Measurements, arguments: &Arguments) -> Current {
    let logged = Current::of(&read.evidence);
    let slowest_io = logged.slowest_io.into_iter().chain(read.measured).reduce(f64::max);
    // Assumed outages lower nothing against the outages of the files.
    let slowest_io = slowest_io.filter(|_| uncounted(read, arguments).is_empty());
    match arguments.io_timeout {
        Some(seconds) => Current { seconds, stated: true, differs: false, slowest_io },
        None => Current { slowest_io, ..logged },
    }
}

/// Returns the outages in the files that `--length` takes the place of.
fn uncounted(read: &Measurements, arguments: &Arguments) -> Vec<Outage> {
    read.evidence.iter().filter(|_| arguments.length.is_some()).flat_map(|host| host.outages.clone()).collect()
}

/// Returns the text below the headline: the reason, the settings, the `basis` (outages, assumptions and
/// files), the tables that were asked for, and how certain the advice is.
fn answer_text(answer: &Answer, outages: &Outages, basis: &str, arguments: &Arguments) -> String {
    let has_table = arguments.verbose || answer.recommended.is_none() && answer.plan.is_none();
    let tables = if has_table { format!("\n{}", settings_table(answer, outages)) } else { String::new() }
        + &cluster_losses(answer, arguments)
        + &retry_checks(answer, arguments)
        + &machines_table(answer, outages, arguments);
    let mut text = paragraph(&format!("{}.", answer.why), "", "") + &reconnect_line(answer);
    // No empty line precedes the settings, so that the usual answer fits 24 lines.
    text.extend(words::product_warning(answer).map(|warning| paragraph(&warning, "", "")));
    text += &words::settings(answer, arguments.verbose);
    if !arguments.files.is_empty() || answer.recommended.is_none() {
        text.push('\n');
    }
    text += basis;
    text += &tables;
    if let Some(certainty) = words::certainty(answer, outages) {
        let _ = write!(text, "\n{}", paragraph(&certainty, "", ""));
    }
    text
}

/// Says how much time was added to the stated length of an outage. Empty if none was.
fn reconnect_line(answer: &Answer) -> String {
    let plan = answer.plan.as_ref().filter(|_| answer.reconnect > 0.0);
    plan.map_or(String::new(), |plan| paragraph(&plan.reconnect_sentence(), "", ""))
}

/// Turns the reason why a file cannot be read into an error for the user.
fn unreadable(why: impl std::fmt::Display) -> Misuse {
    Misuse::new(shown(&why.to_string()))
}

/// Reads logs and results of fio from these files and folders. An unusable file is an error if the user has named it,
/// and is only listed if it lies in a folder.
fn read_files(paths: &[PathBuf], is_quiet: bool) -> Result<Measurements, Misuse> {
    let mut sources = Vec::<Source>::new();
    for path in paths {
        sources.extend(inputs::sources(path, None).map_err(unreadable)?);
    }
    let (mut slowest, mut left_out) = (None::<f64>, Vec::new());
    let mut logs = Vec::new();
    for source in sources {
        // A file that is no measurement is a log. Of the results of fio, only the slowest I/O matters.
        match measured(&source) {
            None => logs.push(source),
            Some(Measured::Fio(seconds)) => slowest = Some(slowest.unwrap_or(0.0).max(seconds)),
            Some(Measured::UnusableFile(why)) if source.in_folder => {
                left_out.push(Extent { name: source.name, unreadable: Some(why), ..Extent::default() });
            }
            Some(Measured::UnusableFile(why)) => return Err(unreadable(format_args!("{}: {why}", source.name))),
        }
    }
    let progress = Progress::new("MB", None, is_quiet);
    let mut collection =
        inputs::collect(&logs, &mut |name, bytes| progress.set_done(bytes >> 20, format!("of {name}")))
            .map_err(unreadable)?;
    collection.files.extend(left_out);
    let evidence = evidence(&collection);
    if evidence.iter().any(|host| !host.outages.is_empty()) {
        // Free the records: those of a large log take more memory than everything that follows.
        collection.hosts.clear();
    }
    Ok(Measurements { collection, evidence, measured: slowest })
}

/// Returns the paragraphs about signs of outages of unknown length, what was assumed, which io_timeout the hosts have,
/// and their slowest I/O.
fn notes(read: &Measurements, answer: &Answer, outages: &Outages, arguments: &Arguments) -> String {
    let mut notes = listing::traces(&read.evidence);
    notes.extend(other_causes::left_out(&read.evidence));
    let (Current { seconds, stated, differs, .. }, watchdog) = (answer.current, answer.current_row().setting.watchdog);
    let logged = answer::watchdogs(&read.evidence).filter(|_| arguments.watchdog.is_none());
    // A log that is silent about the watchdog stands for the default, so only another timeout counts as stated.
    let is_logged = logged.is_some_and(|(shortest, _)| shortest != USUAL_WATCHDOG);
    let assumed = match answer.plan.as_ref().and_then(|plan| plan.assumed_wait()) {
        Some(wait) => format!("Assumed today: io_timeout {seconds}, {wait}"),
        None => format!("Assumed: io_timeout {seconds} today (--io-timeout states yours)"),
    };
    notes.push(match (stated, differs) {
        (false, _) if is_logged => format!("{assumed}. Watchdog today: {watchdog} s."),
        (false, _) => format!("{assumed}; watchdog {watchdog} s."),
        (true, false) if is_logged => format!("io_timeout today: {seconds}. Watchdog today: {watchdog} s."),
        (true, false) => format!("io_timeout today: {seconds}. Assumed: watchdog {watchdog} s."),
        (true, true) => {
            format!("Hosts have different io_timeouts, up to {seconds}: while they do, two hosts can own one lease.")
        }
    });
    notes.extend(words::assumed_cluster(answer, outages));
    if answer.plan.is_some() && matches!(outages, Outages::Assumed { .. }) && outages.stated_length().is_none() {
        notes.push("These lengths have no end, so they are taken to include the time to reconnect.".to_owned());
    }
    if let Some((shortest, longest)) = logged.filter(|(shortest, longest)| shortest != longest) {
        notes.push(format!(
            "Hosts have different watchdog timeouts, from {shortest} to {longest} s: while they do, two hosts can own one \
             lease. The figures are for {shortest} s."
        ));
    }
    if let Some(advice) = Advice::of_logs(&uncounted(read, arguments), seconds) {
        notes.push(format!(
            "The outages in the files were not counted. For them: {}. {}",
            advice.title(),
            advice.reason()
        ));
        notes.extend(tune::advice::warning(advice.longest_suggested()).filter(|_| !answer.is_for_lvm));
    }
    let slowest_renewal = read.evidence.iter().filter_map(|host| host.slowest).reduce(f64::max);
    for (slowest, what) in [(slowest_renewal, "renewal"), (read.measured, "I/O of fio")] {
        if let Some(slowest) = slowest {
            notes.push(format!("The slowest {what} took {slowest:.3} s; that says nothing about outages."));
            if slowest >= answer.chosen_row().setting.io_timeout {
                notes.push("That is more than the io_timeout. While all I/O is so slow, no host can join.".to_owned());
            }
        }
    }
    paragraphs(&notes)
}

fn paragraphs(notes: &[String]) -> String {
    notes.iter().map(|note| paragraph(&shown(note).to_string(), "", "")).collect()
}

/// Formats a rate in a few characters. Smaller rates get more decimals.
fn rate_text(rate: f64) -> String {
    match rate {
        0.0 => "0".to_owned(),
        tiny if tiny < 1e-4 => "< 0.0001".to_owned(),
        small if small < 0.1 => format!("{small:.4}"),
        small if small < 10.0 => format!("{small:.2}"),
        large => format!("{large:.0}"),
    }
}

/// Returns the table with a row for each io_timeout: the longest outage that it survives, the leases lost in a year,
/// and the time to the next owner. An arrow marks the recommended row.
fn settings_table(answer: &Answer, outages: &Outages) -> String {
    // Two columns depend on the input: how many of the outages seen a setting survives, and the yearly rate.
    let seen_title = match outages {
        Outages::Seen { outages, .. } if !outages.is_empty() => Some(format!("of {} seen", outages.len())),
        _ => None,
    };
    let has_rates = words::tells_rates(outages);
    let mut heading = vec!["io_timeout", "survives"];
    heading.extend(seen_title.as_deref());
    heading.extend(has_rates.then_some("lost per year"));
    heading.extend(["takeover", "no_path_retry "]);
    let rows = answer.rows.iter().map(|row| {
        let mut cells = vec![format!("{} s", row.setting.io_timeout), format!("{:.0} s", row.survives)];
        if seen_title.is_some() {
            cells.push(row.survived.unwrap_or_default().to_string());
        }
        if has_rates {
            cells.push(row.kills.map_or("?".to_owned(), |kills| match kills.low == kills.high {
                true => rate_text(kills.estimate),
                false => format!("{} to {}", rate_text(kills.low), rate_text(kills.high)),
            }));
        }
        let is_recommended = answer.recommended == Some(row.setting.io_timeout as u32);
        // From the median to the time that 99 % do not exceed.
        cells.push(format!("{:.0} to {:.0} s", row.next_owner[0], row.next_owner[2]));
        // The mark shares the last column, so that the widest table fits 80 columns.
        cells.push(format!("{:>3}{}", row.most_retries, if is_recommended { "  <--" } else { "" }));
        cells
    });
    columns(&heading, &rows.collect::<Vec<_>>())
        + "no_path_retry is a limit: with a higher value, the watchdog can reset hosts.\n"
}

/// Lists how many leases the whole cluster loses in a year with each io_timeout. Empty for one host with one storage
/// domain, or if no rate is known.
fn cluster_losses(answer: &Answer, arguments: &Arguments) -> String {
    let mut text = String::new();
    let hosts = arguments.hosts.unwrap_or(1);
    let host_id_leases = f64::from(hosts) * f64::from(arguments.domains);
    if host_id_leases > 1.0 && answer.rows.iter().any(|row| row.kills.is_some()) {
        let _ = writeln!(
            text,
            "\nLeases lost in the cluster per year ({hosts} hosts, {} storage domains):",
            arguments.domains
        );
        for row in &answer.rows {
            let lost = row.kills.map_or("?".to_owned(), |kills| rate_text(kills.estimate * host_id_leases));
            let _ = writeln!(text, "  io_timeout {:>2}: {lost}", row.setting.io_timeout);
        }
    }
    text
}

/// Says whether values of multipath's `no_path_retry` fit the timeouts: with `--verbose` those that vdsm documents, and
/// that of `--no-path-retry` if it is given.
fn retry_checks(answer: &Answer, arguments: &Arguments) -> String {
    let mut text = String::new();
    if arguments.verbose && !answer.statement.is_some_and(|stated| stated.is_on_nfs()) {
        text += "\nvdsm's documented rows. A client must be able to die before the watchdog fires:\n";
        for (io_timeout, retries, outage) in VDSM {
            let setting =
                Setting { io_timeout: f64::from(io_timeout), watchdog: answer.current_row().setting.watchdog };
            let fits = Retries::new(retries).verdict(&setting);
            let _ = writeln!(text, "  {outage:>3} s: io_timeout {io_timeout}, no_path_retry {retries}: {fits}");
        }
    }
    if let Some(retries) = arguments.no_path_retry {
        if !arguments.verbose {
            return retries.sentence(&answer.chosen_row().setting) + "\n";
        }
        let _ = writeln!(text, "\nYour no_path_retry {retries}:");
        for row in &answer.rows {
            let _ = writeln!(text, "  io_timeout {:>2}: {}", row.setting.io_timeout, retries.verdict(&row.setting));
        }
    }
    text
}

/// Lists how many VMs of a host the outages stop and kill in a year. Empty without `--vms`. Without
/// `--no-path-retry`, each row assumes the largest value that fits.
fn machines_table(answer: &Answer, outages: &Outages, arguments: &Arguments) -> String {
    let Some(count) = arguments.machines else { return String::new() };
    if answer.current_row().kills.is_none() {
        return "VMs per year are counted only from logs, or with --outages.\n".to_owned();
    }
    let rows = answer.rows.iter().filter_map(|row| {
        let retries = arguments.no_path_retry.unwrap_or(Retries::new(row.most_retries));
        let of_all = |rate: f64| rate_text(rate * f64::from(count));
        Some(vec![
            format!("{} s", row.setting.io_timeout),
            retries.to_string(),
            of_all(outages.pauses(&row.setting, queue(retries.count))?),
            of_all(row.kills?.estimate),
            format!("{:.0} s", row.next_owner[0]),
        ])
    });
    let heading = ["io_timeout", "no_path_retry", "stopped for a while", "killed", "failover after"];
    format!(
        "\n{count} VMs with a lease on each host, per host and year:\n{}",
        columns(&heading, &rows.collect::<Vec<_>>())
    )
}

/// Simulates outages of this length for each setting. Returns a text with the leases lost in a host-year, beside the
/// result of the formula. `rate` is the number of outages in a host-year.
fn simulated_losses(answer: &Answer, rate: f64, length: &Length, jobs: usize) -> Result<String, Misuse> {
    let mut text = String::from("\nSimulated with sanlock 3.8.5, leases lost per host and year:\n");
    for row in &answer.rows {
        let found = simulated::simulated(&row.setting, length, 0..EPISODES, jobs).map_err(Misuse::new)?;
        let formula = rate * row.setting.kills(length);
        let (simulated_rate, margin) = (rate * found.share, rate * found.within);
        let _ = writeln!(
            text,
            "  io_timeout {:>2}: {simulated_rate:.5} ± {margin:.5}; by the formula {formula:.5}",
            row.setting.io_timeout
        );
    }
    Ok(text)
}

fn as_csv(answer: &Answer) -> String {
    let mut text = String::from(
        "io_timeout,watchdog,survives_s,most_no_path_retry,kills_per_host_year,kills_low,kills_high,next_owner_50_s,next_owner_90_s,next_owner_99_s,recommended\n",
    );
    for row in &answer.rows {
        let kills =
            row.kills.map_or(",,".to_owned(), |kills| format!("{},{},{}", kills.estimate, kills.low, kills.high));
        let [median, p90, p99] = row.next_owner;
        let recommended = answer.recommended == Some(row.setting.io_timeout as u32);
        let (io_timeout, watchdog) = (row.setting.io_timeout, row.setting.watchdog);
        let (survives, retries) = (row.survives, row.most_retries);
        let _ = writeln!(
            text,
            "{io_timeout},{watchdog},{survives},{retries},{kills},{median:.1},{p90:.1},{p99:.1},{recommended}"
        );
    }
    text
}
