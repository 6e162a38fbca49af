//! Lists the outages and the files that were read, as text and as JSON. Says why, if the files cannot show outages.
//!
//! An `Extent` says how many lines of a file were understood.

use crate::answer::Outages;
use crate::evidence::{Clock, Evidence, Outage, Reset};
use crate::words::{duration, length, longest_known_length};
use inputs::moment::{clock_time, date, date_and_time};
use inputs::{Collection, Extent};
use lease_core::printable::shown;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fmt::Write as _;
use text::number::counted;
use text::wrap::paragraph;

/// The maximum length of a list, unless the user wants the whole list.
const LISTED: usize = 5;

/// Outages of several hosts at the same time. Most likely, these hosts lost the same storage.
struct Incident<'a> {
    /// The longest of the outages.
    worst: &'a Outage,
    /// The names of the affected hosts. Empty if only one host is affected.
    hosts: BTreeSet<&'a str>,
    /// The number of outages.
    outages: usize,
    /// The latest end of the outages or, where no end is known, the last sign.
    until: f64,
}

/// Groups the outages that overlap by the wall clock into incidents, in the order of their beginnings.
fn group_into_incidents(outages: &[Outage]) -> Vec<Incident<'_>> {
    let mut sorted = outages.iter().collect::<Vec<_>>();
    sorted.sort_by(|one, two| one.begins.0.total_cmp(&two.begins.0));
    let mut incidents: Vec<Incident<'_>> = Vec::new();
    for outage in sorted {
        let until = outage.ends.1.unwrap_or(outage.ends.0);
        match incidents.last_mut() {
            // Only dates can be compared: each boot of each host has its own uptime.
            Some(last)
                if outage.clock == Clock::Dates
                    && last.worst.clock == Clock::Dates
                    && outage.begins.1 <= last.until =>
            {
                if outage.host != last.worst.host {
                    last.hosts.extend([&*outage.host, &*last.worst.host]);
                }
                last.outages += 1;
                last.until = last.until.max(until);
                if longest_known_length(outage) > longest_known_length(last.worst) {
                    last.worst = outage;
                }
            }
            _ => incidents.push(Incident { worst: outage, hosts: BTreeSet::new(), outages: 1, until }),
        }
    }
    incidents
}

/// Lists the outages: how many there were in which time, and the longest of them. `all`: lists every outage.
pub fn seen(outages: &Outages, all: bool) -> String {
    let (hosts, observed, outages) = match outages {
        Outages::Unknown | Outages::ToSurvive { .. } => return String::new(),
        Outages::Assumed { rate, length } => {
            return paragraph(&format!("You expect {rate} outages per host per year ({length})."), "", "");
        }
        Outages::Seen { hosts, observed, outages } => (*hosts, *observed, outages),
    };
    let time = format!("in {} of logs from {}", duration(observed), counted(hosts as u64, "host"));
    if outages.is_empty() {
        return format!("No outage appears {time}.\n");
    }
    let mut text = format!("tune found {} {time}:\n", counted(outages.len() as u64, "outage"));
    let mut listed = group_into_incidents(outages);
    // Keep the longest incidents, in the order of their beginnings.
    if !all && listed.len() > LISTED {
        listed.sort_by(|one, two| longest_known_length(two.worst).total_cmp(&longest_known_length(one.worst)));
        listed.truncate(LISTED);
        listed.sort_by(|one, two| one.worst.begins.0.total_cmp(&two.worst.begins.0));
    }
    for incident in &listed {
        text += &paragraph(&describe_incident(incident), "  ", "      ");
    }
    let rest = outages.len() - listed.iter().map(|incident| incident.outages).sum::<usize>();
    if rest > 0 {
        let _ = writeln!(text, "  and {} (--verbose lists all)", counted(rest as u64, "shorter one"));
    }
    text
}

/// Describes an incident in a few sentences: when and where it began, its length, and a lost lease or a reset.
fn describe_incident(Incident { worst: outage, hosts, .. }: &Incident<'_>) -> String {
    let at = |moment: f64| match outage.clock {
        Clock::Dates => clock_time(moment),
        Clock::Uptime => format!("second {moment:.0} since boot"),
        Clock::None => "an unknown time".to_owned(),
    };
    let begin = if outage.clock == Clock::Dates { date_and_time(outage.begins.1) } else { at(outage.begins.1) };
    // `hosts` includes the host of this outage, and is empty if there is no other.
    let host = match (&*outage.host, hosts.len().max(1) - 1) {
        ("", _) => String::new(),
        (host, 0) => format!(" of {host}"),
        (host, others) => format!(" of {host} and {}", counted(others as u64, "other host")),
    };
    let mut text = format!("{begin}  The storage{host} was down for {} ({}).", length(outage), outage.kind.name());
    if let Some((lost, _)) = outage.lost {
        let _ = write!(text, " The host lost its leases at {}.", at(lost));
    }
    match outage.reset {
        Some(Reset::Probably) => text += " The watchdog was left running, so the host was probably reset.",
        Some(Reset::Booted(moment)) => {
            let _ = write!(text, " The host booted at {}.", at(moment));
        }
        None => {}
    }
    text
}

/// Returns the outages as JSON. Times are in local time as in the logs, or in seconds since boot if no line has a date.
/// Returns `null` unless the outages are from files.
pub fn as_json(outages: &Outages) -> Value {
    let Outages::Seen { hosts, observed, outages } = outages else { return Value::Null };
    let each = |outage: &Outage| {
        let at = |moment: f64| match outage.clock {
            Clock::Dates => json!(format!("{}T{}", date(moment), clock_time(moment))),
            Clock::Uptime => json!(moment),
            Clock::None => Value::Null,
        };
        json!({
            "host": &*outage.host,
            "from": outage.kind.name(),
            "begins": at(outage.begins.1),
            "least_s": outage.least().round(),
            "most_s": outage.most().map(f64::round),
            "lease_lost": outage.lost.map(|(lost, _)| at(lost)),
        })
    };
    json!({ "hosts": hosts, "observed_s": observed.round(), "outages": outages.iter().map(each).collect::<Vec<_>>() })
}

/// Returns a sentence for each sign of an outage whose length no line shows: a watchdog that was left running, or
/// machines that errors of their disks have stopped.
pub fn traces(evidence: &[Evidence]) -> Vec<String> {
    let mut traces = Vec::new();
    for host in evidence {
        let name = if host.host.is_empty() { "the host" } else { &host.host };
        if let Some(at) = host.left_running {
            let at = date_and_time(at);
            traces.push(format!("The watchdog was left running at {at}, so {name} was probably reset."));
        }
        if let Some((times, first)) = host.stopped {
            traces.push(format!(
                "Disk errors stopped VMs of {name} {}, first at {}: their storage was down, and no log line says for \
                 how long.",
                counted(times as u64, "time"),
                date_and_time(first)
            ));
        }
    }
    traces
}

/// Explains why the files cannot show whether there were outages. `None`: they can.
///
/// # Errors
///
/// Returns what was expected and what was found, if nothing in the files was understood.
pub fn silent(collection: &Collection, evidence: &[Evidence], outages: &Outages) -> Result<Option<String>, String> {
    let files = &collection.files;
    let (lines, read) = files.iter().fold((0, 0), |sum, file| (sum.0 + file.lines, sum.1 + file.read));
    // Nothing was understood. Show the first line of the first file that has one.
    if read == 0 && files.iter().all(|file| file.telling == 0) {
        let file = files.iter().find(|file| file.lines > 0).or(files.first());
        let first = file.and_then(|file| file.damaged.as_ref().or(file.unfamiliar.as_ref()).or(file.unknown.first()));
        let found = match (first, file) {
            (_, Some(Extent { other_log: Some(log), .. })) => format!("{}, which is not read", log.name()),
            (Some(first), _) => format!("{:?}", first.text),
            (None, Some(file)) => file.unreadable.clone().unwrap_or("an empty file".to_owned()),
            (None, None) => "no file".to_owned(),
        };
        let name = file.map_or(String::new(), |file| format!("{}: ", file.name));
        return Err(format!(
            "{}expected sanlock.log, vdsm.log, the system's log or journal, output of `sanlock client renewal` or of \
             fio, found {found}",
            shown(&name)
        ));
    }
    // The files could show outages. If they show none, other signs or many unknown lines make that doubtful.
    if let Outages::Seen { outages, .. } = outages {
        if outages.is_empty()
            && let Some(first) = traces(evidence).first()
        {
            return Ok(Some(first.clone()));
        }
        let mostly_unknown = outages.is_empty() && 2 * read < lines;
        let why = if mostly_unknown {
            "most lines were not understood. Give the log as it was written"
        } else if outages.is_empty() && files.iter().any(Extent::may_hide_failures) {
            "the lines that were understood show none, but others may"
        } else {
            return Ok(None);
        };
        return Ok(Some(format!("Whether there were outages is not known: {why}.")));
    }
    // No file covers any time. Say what is missing.
    let any = |is: fn(&inputs::Records) -> bool| collection.hosts.iter().any(|host| is(&host.records));
    let why = if any(|records| !records.boots.0.is_empty() || records.vdsm.lines.is_some()) {
        "all lines have the same timestamp. Give the whole log, or say how much time it covers: --observed 720h"
    } else if any(|records| records.system.lines.is_some()) {
        "no line comes from sanlock, wdmd, vdsm, multipathd or iscsid, or from the kernel about NFS. Give sanlock.log"
    } else {
        "this is a snapshot without any history. Give sanlock.log, or output of `sanlock client renewal`"
    };
    Ok(Some(format!("Whether there were outages is not known: {why}.")))
}

/// States how many lines were read, and shows the first lines that were not understood. `all`: does so for each file,
/// without summing up or shortening the list.
pub fn read(files: &[Extent], all: bool) -> String {
    let describe_each = |files: &[&Extent]| {
        let lines = files.iter().map(|file| paragraph(&shown(&file.to_string()).to_string(), "", "  "));
        lines.collect::<String>()
    };
    // A folder contains many files that the user did not mean. They have no line about storage, and at most half of
    // their lines are understood.
    let is_unrelated = |file: &&Extent| file.telling == 0 && !file.may_hide_failures() && 2 * file.read <= file.lines;
    let (unrelated, related) = files.iter().partition::<Vec<&Extent>, _>(is_unrelated);
    let (whole, mut partly) = related.into_iter().partition::<Vec<&Extent>, _>(|file| file.read == file.lines);
    partly.sort_by_key(|file| !file.may_hide_failures());
    // List a few files one by one, unless several of them can share the line about whole files.
    if all || files.len() <= LISTED && whole.len() < 2 {
        return describe_each(&files.iter().collect::<Vec<_>>());
    }
    let mut text = String::new();
    if !whole.is_empty() {
        let lines = whole.iter().map(|file| file.lines).sum::<usize>();
        let _ = writeln!(text, "Read all {lines} lines of {}", counted(whole.len() as u64, "file"));
    }
    text += &describe_each(&partly[..partly.len().min(LISTED)]);
    if partly.len() > LISTED {
        let _ = writeln!(
            text,
            "and {} only in part (--verbose lists all)",
            counted((partly.len() - LISTED) as u64, "file")
        );
    }
    if unrelated.len() <= LISTED - 2 {
        text += &describe_each(&unrelated);
    } else {
        let _ = writeln!(
            text,
            "{} say nothing about storage (--verbose lists all)",
            counted(unrelated.len() as u64, "other file")
        );
    }
    text
}
