//! The tables of `tune`, and the sentences that stand for them without `--verbose`.

use super::Arguments;
use super::study::Study;
use harness::internal::misuse::Misuse;
use reports::table::columns;
use std::fmt::Write as _;
use text::number::counted;
use text::wrap::paragraph;
use tune::answer::{Answer, Outages, Rate, VDSM};
use tune::formulas::Queue;
use tune::length::Length;
use tune::multipath::Retries;
use tune::{simulated, words};

/// How many outages the engine simulates for each setting. If there are 12 outages of typical lengths in a host-year,
/// the result is as precise as a simulation of a million host-years.
const EPISODES: u64 = 26_000;

/// Returns the tables and figures that the options ask for. Some may be empty.
pub(super) fn asked_for(study: &Study<'_>) -> Vec<String> {
    let Study { arguments, answer, outages, .. } = study;
    let mut parts = Vec::new();
    if arguments.verbose {
        parts.push(settings_table(answer, outages));
        if !answer.is_on_nfs() {
            parts.push(rows_of_vdsm(answer));
        }
    }
    parts.push(cluster_losses(answer, outages, arguments));
    if let Some(retries) = arguments.no_path_retry {
        parts.push(own_retries(answer, retries, arguments.verbose));
    }
    parts.push(machines_table(answer, outages, arguments));
    parts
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

fn interval_text(rate: Rate) -> String {
    if rate.low == rate.high {
        rate_text(rate.estimate)
    } else {
        format!("{} to {}", rate_text(rate.low), rate_text(rate.high))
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
    if let Some(title) = &seen_title {
        heading.push(title);
    }
    if has_rates {
        heading.push("lost per year");
    }
    heading.extend(["takeover", if answer.is_on_nfs() { " " } else { "no_path_retry " }]);
    let rows = answer.rows.iter().map(|row| {
        let mut cells = vec![format!("{} s", row.setting.io_timeout), format!("{:.0} s", row.survives)];
        if seen_title.is_some() {
            cells.push(row.survived.unwrap_or_default().to_string());
        }
        if has_rates {
            cells.push(row.kills.map_or("?".to_owned(), interval_text));
        }
        let is_recommended = answer.recommended == Some(row.setting.io_timeout as u32);
        // From the median to the time that 99 % do not exceed.
        cells.push(format!("{:.0} to {:.0} s", row.next_owner[0], row.next_owner[2]));
        // The mark shares the last column, so that the widest table fits 80 columns.
        let retries = if answer.is_on_nfs() { String::new() } else { format!("{:>3}  ", row.most_retries) };
        cells.push(format!("{retries}{}", if is_recommended { "<--" } else { "" }).trim_end().to_owned());
        cells
    });
    let mut text = columns(&heading, &rows.collect::<Vec<_>>());
    if !answer.is_on_nfs() {
        text += "no_path_retry is a limit: with a higher value, the watchdog can reset hosts.\n";
    }
    text
}

/// Says how many leases the whole cluster loses in a year, with `--verbose` for each io_timeout. Empty for one host
/// with one storage domain, or if no rate is known.
fn cluster_losses(answer: &Answer, outages: &Outages, arguments: &Arguments) -> String {
    let (hosts, domains) = (arguments.hosts.unwrap_or(1), arguments.domains);
    let host_id_leases = f64::from(hosts) * f64::from(domains);
    let Some(chosen) = answer.chosen_row().kills.filter(|_| host_id_leases > 1.0) else { return String::new() };
    let lost = |kills: Rate| rate_text(kills.estimate * host_id_leases);
    let cluster = format!("{} with {}", counted(hosts.into(), "host"), counted(domains.into(), "storage domain"));
    if arguments.verbose {
        let mut text = format!("Leases lost per year by {cluster}:\n");
        for row in &answer.rows {
            let _ = writeln!(
                text,
                "  io_timeout {:>2}: {}",
                row.setting.io_timeout,
                row.kills.map_or("?".to_owned(), lost)
            );
        }
        text
    } else if words::tells_rates(outages) {
        let io_timeout = answer.chosen_row().setting.io_timeout;
        let times = lost(chosen);
        paragraph(
            &format!("With io_timeout {io_timeout}, leases are lost {times} times per year on {cluster}."),
            "",
            "",
        )
    } else {
        String::new()
    }
}

/// Says whether the values of multipath's `no_path_retry` that vdsm documents fit their io_timeouts.
fn rows_of_vdsm(answer: &Answer) -> String {
    let mut text = "vdsm documents these values, by outage length:\n".to_owned();
    for (io_timeout, retries, outage) in VDSM {
        let Some(row) = answer.rows.iter().find(|row| row.setting.io_timeout == f64::from(io_timeout)) else {
            continue;
        };
        let fits = Retries::new(retries).verdict(&row.setting, Queue::USUAL);
        let _ = writeln!(text, "  {outage:>3} s: io_timeout {io_timeout}, no_path_retry {retries} {fits}");
    }
    text
}

/// Says whether the user's `no_path_retry` fits the chosen io_timeout, or with `is_verbose` each one.
fn own_retries(answer: &Answer, retries: Retries, is_verbose: bool) -> String {
    if !is_verbose {
        return paragraph(&retries.sentence(&answer.chosen_row().setting, answer.queue()), "", "");
    }
    let mut text = format!("Your no_path_retry {retries}:\n");
    for row in &answer.rows {
        let verdict = retries.verdict(&row.setting, answer.queue());
        let _ = writeln!(text, "  with io_timeout {:>2}, it {verdict}", row.setting.io_timeout);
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
        let mut cells = vec![format!("{} s", row.setting.io_timeout)];
        if !answer.is_on_nfs() {
            cells.push(retries.to_string());
            cells.push(of_all(outages.pauses(&row.setting, Queue::USUAL.longest(retries.count))?));
        }
        cells.extend([of_all(row.kills?.estimate), format!("{:.0} s", row.next_owner[0])]);
        Some(cells)
    });
    let mut heading = vec!["io_timeout"];
    // The pauses follow from multipath's queue.
    if !answer.is_on_nfs() {
        heading.extend(["no_path_retry", "stopped for a while"]);
    }
    heading.extend(["killed", "failover after"]);
    format!(
        "This is what happens in a year to the {count} VMs of one host:\n{}",
        columns(&heading, &rows.collect::<Vec<_>>())
    )
}

/// Simulates outages of this length for each setting. Returns a text with the leases lost in a host-year, beside the
/// result of the formula. `rate` is the number of outages in a host-year.
pub(super) fn simulated_losses(answer: &Answer, rate: f64, length: &Length, jobs: usize) -> Result<String, Misuse> {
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
