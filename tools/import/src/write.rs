//! Writes an incident as a scenario file: a summary in plain words, the state at the beginning, and the events.
//!
//! An `Incident` (`incident.rs`) is a real cluster with its failures; its hosts, resources and machines are referred to
//! by index. The events count their times from a renewal of some host, the `Anchor`, because the effect of an outage
//! depends on the age of the last renewal. Its pool consists of oVirt's pool manager and the machines whose leases were
//! found on disk images.

mod lvm;
mod ovirt;

use crate::facts::INCIDENT;
use crate::incident::{Between, Claim, Failure, FailureKind, Host, Incident, Process};
use crate::pool::Role;
use inputs::cause::Cause;
use lease_core::format::Geometry;
use lease_core::printable::is_hidden;
use std::collections::BTreeSet;
use std::fmt::Write as _;
use tune::formulas::Setting;

/// Seconds from the first renewal of a host in a run until its daemon accepts requests.
const JOINED: f64 = 2.0;
/// Seconds from the first renewal of a host in a run until its processes have acquired what they held. No outage begins
/// earlier.
const SETTLED: f64 = 4.0;
/// The longest duration that a scenario can state, in seconds.
const LENGTH_MAX: f64 = 1_000_000.0;

/// The lines of an event in which a process asks to share a lease.
const SHARED: &str = "do = \"acquire-on\"\nmode = \"shared\"";

/// Returns the text of the scenario file.
pub(crate) fn scenario(incident: &Incident) -> String {
    let mut text = opening_comment(incident);
    write_incident_table(incident, &mut text);
    write_hosts(incident, &mut text);
    write_areas(incident, &mut text);
    write_machines(incident, &mut text);
    write_pool(incident, &mut text);
    // The events replace the random workload: it has no processes and no inquiries, and hosts join at once.
    let workload = "\n[workload]\nprocesses = 0\nrejoin = \"0s\"\ninquire = \"0s\"\n";
    text += if incident.is_lvm() { lvm::WORKLOAD } else { workload };
    if (0..incident.vms.len()).any(|vm| incident.disk_of_vm(vm) == Some(VmDisk::Term)) {
        text += "term_exit = \"0s..1s\"\n";
    }
    let ignoring_hosts = incident
        .hosts
        .iter()
        .filter(|host| host.ignores_sigterm())
        .map(|host| toml_string(&host.label))
        .collect::<Vec<_>>();
    if !ignoring_hosts.is_empty() {
        let _ = write!(
            text,
            "\n# Some of its processes did not end by SIGTERM. When the others ended is among the events.\n\
             [faults]\nmix = \"uniform\"\n\n[faults.ignore-term]\none_in = 1\nhosts = [{}]\n",
            ignoring_hosts.join(", ")
        );
    }
    // The first renewal follows a join of two io_timeouts, and the run ends 10 s after the last event. A pool gets ten
    // minutes, for a failure that the user adds.
    let last_event = write_events(incident, &mut text).max(if incident.pool.is_empty() { 0.0 } else { 570.0 });
    let join = 2.0 * incident.hosts.iter().map(|host| host.io_timeout).fold(10, u64::max) as f64;
    // lvmlockd starts one group after the other, and the first renewal for events is a round later.
    let join = if incident.is_lvm() { (join + 1.0) * (incident.groups.len() + 2) as f64 } else { join };
    if let Some(layout) = &incident.layout {
        ovirt::write_run(incident, layout, join, &mut text);
    } else {
        let _ = write!(text, "\n[run]\nduration = \"{}s\"\nheal = false\n", (join + last_event + 10.0).ceil());
    }
    // Fewer ids than hosts mean that two hosts have the same id.
    let ids = incident.hosts.iter().map(|host| host.id).collect::<BTreeSet<_>>();
    if ids.len() < incident.hosts.len() || incident.hosts.iter().any(|host| !host.use_watchdog || host.io_timeout < 3) {
        text += "\n# The fault model asks for watchdogs, a host id for each host, and an io_timeout of 3 s or more.\n\
                 [expect]\nbeyond = true\n";
    } else if incident.hosts.windows(2).any(|pair| pair[0].watchdog != pair[1].watchdog) {
        text += "\n# The fault model asks for one timeout of all watchdogs.\n[expect]\nbeyond = true\n";
    } else if incident
        .failures
        .iter()
        .any(|failure| matches!(failure.kind, FailureKind::Rejected(cause) if cause.is_answer()))
    {
        text += "\n# In the fault model, only its own host writes a host id lease.\n[expect]\nbeyond = true\n";
    }
    text
}

/// Returns a text as a TOML string. The string is on one line and contains no control characters for terminals.
pub fn toml_string(text: &str) -> String {
    format!("\"{}\"", escape_hidden(&text.replace('\\', "\\\\").replace('"', "\\\"")))
}

/// Returns a text for a comment. Characters that a terminal would interpret or hide are escaped as in TOML strings.
fn escape_hidden(text: &str) -> String {
    let mut plain = String::new();
    for char in text.chars() {
        let _ = match u32::from(char) {
            code if is_hidden(char) && code > 0xffff => write!(plain, "\\U{code:08X}"),
            code if is_hidden(char) => write!(plain, "\\u{code:04X}"),
            _ => write!(plain, "{char}"),
        };
    }
    plain
}

/// Formats a range of seconds as a scenario writes it: `5s`, `1500ms`, or `5s..7s` if its ends differ.
fn format_span((low, high): Between) -> String {
    let format_one = |seconds: f64| match (seconds * 1e3).round() {
        millis if millis % 1e3 == 0.0 => format!("{}s", millis / 1e3),
        millis => format!("{millis}ms"),
    };
    if format_one(low) == format_one(high) {
        format_one(low)
    } else {
        format!("{}..{}", format_one(low), format_one(high))
    }
}

/// Names hosts for a sentence: `node1`, `node1 and node2`, or `5 hosts`.
fn list_hosts(labels: &BTreeSet<&str>) -> String {
    match labels.iter().collect::<Vec<_>>()[..] {
        [one] => (*one).to_string(),
        [one, two] => format!("{one} and {two}"),
        _ => format!("{} hosts", labels.len()),
    }
}

impl Host {
    /// Whether one of the host's processes needed SIGKILL, because SIGTERM did not end it. Virtual machines do not
    /// count.
    fn ignores_sigterm(&self) -> bool {
        self.processes.iter().any(|process| process.vm.is_none() && process.killed.is_some())
    }
}

/// The simulated disk of a virtual machine whose end the log shows. A process can only end when its I/O has ended, but
/// the I/O of other machines may continue. So such machines get a separate disk, one for each signal, which the
/// scenario lets fail at the right time.
#[derive(Clone, Copy, PartialEq, Eq)]
enum VmDisk {
    /// The machine ended by SIGTERM.
    Term,
    /// The machine ended by SIGKILL.
    Kill,
}

impl VmDisk {
    const ALL: [VmDisk; 2] = [VmDisk::Term, VmDisk::Kill];

    /// Returns the name of this disk's `[[storage]]` in the scenario.
    fn name(self) -> &'static str {
        match self {
            VmDisk::Term => "ended-by-SIGTERM",
            VmDisk::Kill => "ended-by-SIGKILL",
        }
    }
}

impl Process {
    /// Returns the separate disk that this process needs as a virtual machine, by the signal that ended it. `None`: the
    /// log does not show its end.
    fn disk_by_signal(&self) -> Option<VmDisk> {
        match (self.killed, self.ended) {
            (Some(_), _) => Some(VmDisk::Kill),
            (None, Some(_)) => Some(VmDisk::Term),
            (None, None) => None,
        }
    }
}

impl Incident {
    /// Returns the time from which the scenario counts all other times: the last renewal before the first failure, or
    /// zero if nothing failed.
    fn time_origin(&self) -> f64 {
        self.failures.first().map_or(0.0, |first| first.renewal)
    }

    /// Formats a time as in the logs: a time of day, or the seconds of a host's clock. No host's clock reaches 1e10
    /// seconds.
    fn format_time(&self, at: f64) -> String {
        let seconds = at.rem_euclid(86_400.0) as u64;
        if at > 1e10 {
            format!("{:02}:{:02}:{:02}", seconds / 3600, seconds / 60 % 60, seconds % 60)
        } else {
            format!("{at}")
        }
    }

    fn label(&self, host: usize) -> &str {
        &self.hosts[host].label
    }

    /// Returns the separate disk of a machine. `None`: the log does not show its end, so it is on the disk with the
    /// leases.
    fn disk_of_vm(&self, vm: usize) -> Option<VmDisk> {
        let mut copies = self.hosts.iter().flat_map(|host| &host.processes).filter(|process| process.vm == Some(vm));
        copies.find_map(Process::disk_by_signal)
    }

    /// Returns the number that the scenario gives to a process that is no virtual machine. `process` is its index on
    /// the host. The machines and the pool take the first numbers.
    fn process_number(&self, host: usize, process: usize) -> usize {
        let before = &self.hosts[host].processes[..process];
        // Each member of the pool has one number, and the pool manager a second one.
        let of_pool = self.pool.len() + usize::from(!self.pool.is_empty());
        let unleased = self.layout.as_ref().map_or(0, |layout| layout.unleased.len());
        self.vms.len() + unleased + of_pool + before.iter().filter(|process| process.vm.is_none()).count()
    }

    /// Describes a claim for a comment: `PROCESS on HOST holds RESOURCE`, or `asks for` it.
    fn describe_claim(&self, claim: &Claim) -> String {
        if self.is_lvm() {
            return self.describe_lvm_claim(claim);
        }
        let host = &self.hosts[claim.host];
        let resource = escape_hidden(&self.resources[claim.resource].name);
        let does = if claim.asked.is_some() { "asks for" } else { "holds" };
        let mode = if claim.shared { ", shared" } else { "" };
        format!("{} on {} {does} {resource}{mode}", escape_hidden(&host.processes[claim.process].name), host.label)
    }
}

/// Returns the first line of the scenario: a sentence about the worst failure, and about who asks for leases.
fn title(incident: &Incident) -> String {
    if let Some(server) = incident.layout.as_ref().and_then(|layout| layout.main_server(incident)) {
        return format!("What if {} dies? It also serves a storage of the cluster.", incident.label(server));
    }
    let labels = |failures: &mut dyn Iterator<Item = &Failure>| {
        failures.map(|failure| incident.label(failure.host)).collect::<BTreeSet<_>>()
    };
    let in_outage = incident.failures.iter().filter(|failure| failure.kind == FailureKind::Storage);
    let lost = labels(&mut in_outage.filter(|failure| failure.lost.is_some()));
    let rejected = incident.failures.iter().find_map(|failure| match failure.kind {
        FailureKind::Rejected(cause) => Some((failure, cause)),
        _ => None,
    });
    let failed = labels(&mut incident.failures.iter());
    let requests = incident.claims.iter().filter(|claim| claim.asked.is_some());
    let askers = requests.map(|claim| incident.label(claim.host)).collect::<BTreeSet<_>>();
    let of_kind = |kind: FailureKind| labels(&mut incident.failures.iter().filter(|failure| failure.kind == kind));
    let (restarted, reset) = (of_kind(FailureKind::Daemon), of_kind(FailureKind::Reset));
    let silent = of_kind(FailureKind::Silent);
    // Lost leases are the worst, then a reset, a restart of the daemon, a silent host, and an outage alone.
    let mut title = match (lost.is_empty(), rejected) {
        _ if incident.is_lvm() && failed.is_empty() => "Hosts with the volumes of their shared groups".to_owned(),
        _ if incident.is_of_disk => "Hosts with their leases, as they stand on disk".to_owned(),
        (true, Some((failure, cause))) => {
            let does = if failure.lost.is_some() { "loses its leases" } else { "cannot renew" };
            format!("{} {does}: {}", list_hosts(&of_kind(failure.kind)), cause.words())
        }
        (true, _) if !reset.is_empty() => format!("{} is reset, and boots again", list_hosts(&reset)),
        (true, _) if !restarted.is_empty() => {
            format!("The sanlock daemon of {} is started again while its clients live on", list_hosts(&restarted))
        }
        (false, _) => format!("The storage of {} does not answer, and all leases there are lost", list_hosts(&lost)),
        _ if !silent.is_empty() => format!("{} stops renewing, and no file says why", list_hosts(&silent)),
        _ if !failed.is_empty() => format!("The storage of {} does not answer", list_hosts(&failed)),
        _ => "Hosts with their leases, as their daemons told them".to_owned(),
    };
    if !askers.is_empty() {
        let _ = write!(title, "; {} asks for leases", list_hosts(&askers));
    }
    title + "."
}

/// Returns the opening comment of the scenario: its title, all events with their times, and the earlier outages that it
/// leaves out.
fn opening_comment(incident: &Incident) -> String {
    let mut text = format!("# {}\n#\n# Written by `leaselab scenario import`.", title(incident));
    let mut limits = String::new();
    if let Some(layout) = &incident.layout {
        limits += &ovirt::assumptions(incident, layout);
    } else if incident.shows_ovirt {
        limits += "#\n# Left out of this replay: NFS and its servers, oVirt's HA agents, and VMs without a lease.\n";
    }
    if incident.has_unknown_lines {
        limits += "#\n# The logs have words that leaselab does not know. More may have happened than is played here.\n";
    }
    if !incident.is_lvm() && incident.lockspaces.iter().any(|name| name.starts_with(inputs::lvm::PREFIX)) {
        limits += "#\n# Volume groups are played as plain lockspaces, because there are other lockspaces or too many \
                   groups.\n\
                   # Unlike a process, an active volume does not end when its host loses the lease.\n";
    }
    if !incident.is_lvm() && incident.formats.iter().any(|format| !format.has_timeout()) {
        limits +=
            "#\n# The leases do not time out. All hosts join with their watchdog, unless you set `watchdog = false`.\n";
    }
    let Some(first) = incident.failures.first() else { return format!("{text}\n{limits}\n") };
    let (zero, label) = (incident.time_origin(), incident.label(first.host));
    if let Some(day) = &incident.day {
        let _ = write!(text, " It was on {day}.");
    }
    let fails = match first.kind {
        FailureKind::Storage => "its storage fails",
        FailureKind::Daemon => "its daemon ends",
        FailureKind::Reset => "it is reset",
        FailureKind::Rejected(_) | FailureKind::Silent => "its renewals end",
    };
    let _ = write!(
        text,
        " Seconds count from the last renewal of {label} before\n# {fails}, and so do the events below. \
         A time that no file states is a range. Times can be off by a second.\n#\n"
    );
    for ((low, high), what) in timeline(incident, first) {
        let _ =
            writeln!(text, "#   {}  {:>12}  {what}", incident.format_time(low), format_span((low - zero, high - zero)));
    }
    if !incident.earlier.is_empty() {
        text += "#\n# Left out, for nothing was lost in it:\n";
        for failure in &incident.earlier {
            let (begins, label) = (incident.format_time(failure.begins.0), incident.label(failure.host));
            let ends = failure.ends.map_or_else(String::new, |ends| format!(" until {}", incident.format_time(ends.0)));
            let what = match failure.kind {
                FailureKind::Rejected(_) | FailureKind::Silent => format!("{label} does not renew"),
                _ => format!("the storage of {label} does not answer"),
            };
            let _ = writeln!(text, "#   {begins}  {what}{ends}");
        }
    }
    text + &limits + "\n"
}

/// Returns what happened in the incident, each with its time, in order. It begins with the renewal before the `first`
/// failure.
fn timeline(incident: &Incident, first: &Failure) -> Vec<(Between, String)> {
    let (zero, label) = (incident.time_origin(), incident.label(first.host));
    let guessed = if first.guessed { ", at the earliest" } else { "" };
    let mut timeline: Vec<(Between, String)> =
        vec![((zero, zero), format!("{label} renews its host id leases{guessed}"))];
    for failure in &incident.failures {
        let label = incident.label(failure.host);
        let (fails, works) = match failure.kind {
            FailureKind::Storage => ("the storage of {} does not answer any more", "the storage of {} answers again"),
            FailureKind::Daemon => ("the daemon of {} ends, and its clients live on", "{} joins its lockspaces again"),
            FailureKind::Reset => ("{} is reset", "the daemon of {} starts again"),
            FailureKind::Rejected(Cause::Stalled(_)) => {
                ("the daemon of {} stops running", "the daemon of {} runs again")
            }
            FailureKind::Rejected(cause) if cause.is_answer() => {
                ("the host id lease of {} is overwritten", "{} renews again")
            }
            FailureKind::Rejected(_) | FailureKind::Silent => ("{} stops renewing", "{} renews again"),
        };
        timeline.push((failure.begins, fails.replace("{}", label)));
        if let Some(lost) = failure.lost {
            let does = if incident.is_lvm() { "runs lvmlockctl --kill" } else { "sends SIGTERM to their processes" };
            timeline.push(((lost, lost), format!("{label} gives its leases up and {does}")));
        }
        timeline.extend(failure.ends.map(|ends| (ends, works.replace("{}", label))));
    }
    // Add the ends of processes, the requests for leases, and the hosts that leave a lockspace.
    for host in &incident.hosts {
        for process in &host.processes {
            let about_process = |what: &str| format!("{} on {} {what}", escape_hidden(&process.name), host.label);
            timeline.extend(process.killed.map(|at| ((at, at), about_process("is sent SIGKILL"))));
            timeline.extend(process.ended.map(|at| ((at, at), about_process("ends"))));
        }
    }
    for claim in &incident.claims {
        let gets = if claim.version > 0 && !incident.is_lvm() {
            format!(", and gets version {}", claim.version)
        } else {
            String::new()
        };
        timeline.extend(claim.asked.map(|at| (at, incident.describe_claim(claim) + &gets)));
    }
    for departure in &incident.departures {
        let (label, lockspace) =
            (incident.label(departure.host), escape_hidden(&incident.lockspaces[departure.lockspace]));
        let kills = if incident.is_lvm() { "" } else { ", and sends SIGKILL to its processes there" };
        let what = format!("{label} leaves {lockspace}{kills}");
        timeline.push(((departure.at, departure.at), what));
    }
    timeline.sort_by(|one, two| one.0.0.total_cmp(&two.0.0).then(one.0.1.total_cmp(&two.0.1)));
    timeline
}

/// Writes the `[incident]` table, with which reports convert the times of a run to those of the real logs, and
/// the lengths of the outages that decide the advice. Writes
/// nothing if nothing failed.
fn write_incident_table(incident: &Incident, text: &mut String) {
    let Some(first) = incident.failures.first() else { return };
    let Anchor { of, nth, at } = incident.first_renewal(first.host);
    let lost = incident.failures.iter().any(|failure| failure.lost.is_some() || failure.kind == FailureKind::Reset);
    let _ = writeln!(text, "[incident]\nlost = {lost}\nof = {}\nnth = {nth}", toml_string(of));
    if let Some(day) = &incident.day {
        let _ = writeln!(text, "day = {}\ntime = {}", toml_string(day), toml_string(&incident.format_time(at)));
    }
    if !incident.deciding.is_empty() {
        text.push_str("\n# The io_timeout that is recommended follows from these lengths, which the files show.");
    }
    for outage in &incident.deciding {
        let (least, most) = (outage.least().floor(), outage.most().map(f64::ceil));
        let lasts =
            format_span((least.min(LENGTH_MAX), most.unwrap_or(least).clamp(least.min(LENGTH_MAX), LENGTH_MAX)));
        let ended = if most.is_some() { "" } else { "ended = false\n" };
        let _ = write!(text, "\n[[incident.outage]]\nlasts = \"{lasts}\"\n{ended}");
    }
    text.push('\n');
}

/// Writes a `[[host]]` table for each host. A comment marks each value that no file contains.
fn write_hosts(incident: &Incident, text: &mut String) {
    if incident.hosts.is_empty() {
        text.push_str(
            "# No host has ever had a host id on this disk, so there are the usual ones.\n[cluster]\nhosts = 3\n\n",
        );
    }
    for (index, host) in incident.hosts.iter().enumerate() {
        let unknown = if host.is_id_known { "" } else { "  # no file tells it" };
        let _ = write!(text, "[[host]]\nlabel = {}\nid = {}{unknown}\n", toml_string(&host.label), host.id);
        let others = host.other_ids.iter().filter(|(lockspace, _)| incident.lockspaces.contains(lockspace));
        let others = others.map(|(lockspace, id)| format!("{} = {id}", toml_string(lockspace))).collect::<Vec<_>>();
        if !others.is_empty() {
            let _ = writeln!(text, "ids = {{ {} }}", others.join(", "));
        }
        if let Some(name) = &host.name {
            let _ = writeln!(text, "name = {}", toml_string(name));
        }
        if host.generation > 1 {
            // The host joins once more when a run begins.
            let _ = writeln!(text, "generation = {}", host.generation - 1);
        }
        let unknown = match (host.is_io_timeout_known, host.io_timeout) {
            (true, _) => "",
            (false, 10) => "  # the usual one; no file tells it",
            (false, _) => "  # as on other hosts; no file tells it",
        };
        let _ = writeln!(text, "io_timeout = {}{unknown}", host.io_timeout);
        let (setting, usual) = (host.setting(), Setting::new(host.io_timeout as f64));
        if setting != usual {
            let _ = writeln!(text, "watchdog = {}\ntest_interval = {}", setting.watchdog, setting.test_interval());
        }
        if host.grace() != usual.kill_grace() as u64 {
            let _ = writeln!(text, "kill_grace = {}", host.grace());
        }
        if !host.use_watchdog {
            text.push_str("use_watchdog = false\n");
        }
        let first = incident.failures.first().map(|first| first.host);
        // `starts` sets when the host renews, relative to the host of the first failure.
        match host.phase {
            _ if first.is_none_or(|first| first == index) => text.push_str("starts = \"0s\"\n"),
            Some(phase) => {
                let label = incident.label(first.unwrap_or(0));
                let _ = writeln!(
                    text,
                    "starts = \"{}\"  # it renews so long after {label}, if their wall clocks agree",
                    format_span(phase)
                );
            }
            None => {
                let period = 2 * host.io_timeout;
                let _ = writeln!(text, "starts = \"0s..{period}s\"  # no file tells when it renews");
            }
        }
        text.push('\n');
    }
}

/// Writes the lockspaces, the resources, and the disk's sizes of sectors and areas. Comments count the hosts,
/// lockspaces and resources that are left out.
fn write_areas(incident: &Incident, text: &mut String) {
    if let Some(geometry) = incident.geometry {
        let (sector, align) = (geometry.sector(), geometry.align() >> 20);
        let _ = writeln!(text, "[disk]\nsector = \"{sector}\"\nalign = \"{align}M\"\n");
    }
    if incident.left_out > 0 {
        let _ = writeln!(text, "# Hosts that only renewed their leases are left out: {}.", incident.left_out);
    }
    if incident.spared > 0 {
        let _ = writeln!(text, "# Lockspaces that the outage did not reach are left out: {}.", incident.spared);
    }
    if incident.is_lvm() {
        return lvm::write_groups(incident, text);
    }
    if let Some(layout) = &incident.layout {
        ovirt::write_storages(incident, layout, text);
    }
    for (index, (lockspace, format)) in incident.lockspaces.iter().zip(&incident.formats).enumerate() {
        let _ = writeln!(text, "[[lockspace]]\nname = {}", toml_string(lockspace));
        if let Some(layout) = &incident.layout {
            let _ = writeln!(text, "storage = {}", toml_string(&layout.storages[layout.places[index]].name));
        }
        *text += if format.is_caw() { "leases = \"caw\"\n" } else { "" };
        *text += if format.has_timeout() { "" } else { "timeout = false\n" };
    }
    if incident.crowded > 0 {
        let _ = writeln!(text, "\n# Resources for which there is no room: {}.", incident.crowded);
    }
    for (index, resource) in incident.resources.iter().enumerate() {
        let _ = writeln!(text, "\n[[resource]]\nname = {}", toml_string(&resource.name));
        // Each acquire in the run raises the version by one. So begin that much below the first known version.
        let owners = incident.claims.iter().filter(|claim| claim.resource == index);
        let known = (1..).zip(owners.map(|claim| claim.version)).find(|(_, version)| *version > 0);
        let before = known.map_or(resource.version, |(in_run, version)| version.saturating_sub(in_run));
        if before > 0 {
            let _ = writeln!(text, "version = {before}");
        }
        let _ = writeln!(text, "lockspace = {}", toml_string(&incident.lockspaces[resource.lockspace]));
    }
}

/// Writes the virtual machines, and the storage of those whose ends are known. The logs say when each machine was
/// started, so oVirt's simulated manager starts none.
fn write_machines(incident: &Incident, text: &mut String) {
    if let Some(layout) = &incident.layout {
        return ovirt::write_machines(incident, layout, text);
    }
    if incident.vms.is_empty() {
        return;
    }
    text.push_str("\n# The events below start the VMs, each when the logs say so.\n");
    text.push_str("[manager]\nstarts = false\n");
    let disks = (0..incident.vms.len()).map(|vm| incident.disk_of_vm(vm)).collect::<Vec<_>>();
    if disks.iter().any(Option::is_some) {
        text.push_str(
            "\n# A process ends when its I/O is over. So VMs whose ends are known have disks of their own, \
            which fail then.\n",
        );
        text.push_str("[[storage]]\nname = \"SD1\"\n");
    }
    for disk in VmDisk::ALL.iter().filter(|disk| disks.contains(&Some(**disk))) {
        let _ = write!(text, "\n[[storage]]\nname = \"{}\"\nkind = \"hard\"\n", disk.name());
    }
    for (vm, disk) in incident.vms.iter().zip(disks) {
        let lease = toml_string(&incident.resources[vm.resource].name);
        let (name, on) = (toml_string(&vm.name), toml_string(incident.label(vm.on)));
        let _ = write!(text, "\n[[vm]]\nname = {name}\non = {on}\nlease = {lease}\n");
        if let Some(disk) = disk {
            let _ = writeln!(text, "storage = \"{}\"", disk.name());
        }
    }
}

/// Writes the pool manager and the machines of the pool. oVirt's simulated manager starts them, not the events.
fn write_pool(incident: &Incident, text: &mut String) {
    for member in &incident.pool {
        let lease = &incident.resources[member.resource].name;
        // A machine is called after its lease, in at most 47 bytes.
        let (name, lease) = (toml_string(&crate::incident::truncate_bytes(lease, 47)), toml_string(lease));
        let _ = match member.role {
            Role::PoolManager => writeln!(text, "\n[pool]\nlease = {lease}"),
            Role::Machine | Role::HostedEngine => writeln!(text, "\n[[vm]]\nname = {name}\nlease = {lease}"),
        };
        let _ = match (member.on, member.role) {
            (Some(host), _) => writeln!(text, "on = {}", toml_string(incident.label(host))),
            (None, Role::Machine) => {
                writeln!(text, "external = true  # it does not run; without this line the manager starts it")
            }
            (None, _) => Ok(()),
        };
        if let (Role::HostedEngine, Some(lockspace)) = (member.role, incident.hosted) {
            let _ = writeln!(
                text,
                "\n[hosted_engine]\nvm = {name}\nlockspace = {}",
                toml_string(&incident.lockspaces[lockspace])
            );
        }
    }
}

/// The renewal of a host in all its lockspaces, from which the times of events are counted.
struct Anchor<'a> {
    /// The label of the host.
    of: &'a str,
    /// Which of the host's renewals in a run it is, counted from 1 over all lockspaces.
    nth: usize,
    /// When it happened, by the clock of the incident.
    at: f64,
}

impl Incident {
    /// Returns the first renewal of a host in a run, as an anchor for events. An unknown phase (the delay after the
    /// renewal of the host that failed first) counts as zero.
    fn first_renewal(&self, host: usize) -> Anchor<'_> {
        let phase = self.hosts[host].phase.map_or(0.0, |phase| phase.0);
        // `nth` counts the renewals in all lockspaces. So the first round is complete with that of the last one.
        let round = self.lockspaces.len().max(1);
        // lvmlockd starts one group after the other, while the earlier ones renew. One more round lets it activate the
        // volumes.
        let starts = self.groups.len() * (self.groups.len() + 1) / 2;
        Anchor { of: self.label(host), nth: starts + round, at: self.time_origin() + phase }
    }

    /// Returns the anchor for the events of a failure: the last renewal of its host before that host's first failure.
    fn renewal_before_failure(&self, failure: &Failure) -> Anchor<'_> {
        let first = self.first_renewal(failure.host);
        let first_failure = self.failures.iter().find(|other| other.host == failure.host).unwrap_or(failure);
        // A host renews every two io_timeouts, and on average half a second later.
        let period = 2.0 * self.hosts[failure.host].io_timeout as f64 + 0.5;
        let rounds = ((first_failure.renewal - first.at) / period).round().max(0.0) as usize;
        Anchor { nth: first.nth + self.lockspaces.len().max(1) * rounds, at: first_failure.renewal, ..first }
    }
}

/// Writes the events. Returns how long after the first renewal the last of them happens, in seconds.
fn write_events(incident: &Incident, text: &mut String) -> f64 {
    let mut events = EventWriter { incident, text, last: 0.0 };
    if incident.is_lvm() {
        events.write_initial_locks();
    } else {
        events.write_initial_state();
    }
    events.write_failures();
    events.write_departures();
    if incident.is_lvm() {
        events.write_commands();
    } else {
        events.write_requests();
    }
    events.last
}

impl Claim {
    /// Returns the lines of an event in which the process asks for its resource. `what` are the lines of TOML with the
    /// action. If the process is a virtual machine, the event starts the machine instead.
    fn request_lines(&self, incident: &Incident, what: &str) -> String {
        if let Some(vm) = incident.hosts[self.host].processes[self.process].vm {
            return format!("vm = {}\ndo = \"start-vm\"", toml_string(&incident.vms[vm].name));
        }
        let resource = &incident.resources[self.resource];
        let process = incident.process_number(self.host, self.process);
        format!("process = {process}\nresource = {}\n{what}", toml_string(&resource.name))
    }
}

/// Appends `[[event]]` tables to the text. `last` is the time of the latest event, in seconds after the first renewal.
struct EventWriter<'a> {
    incident: &'a Incident,
    text: &'a mut String,
    last: f64,
}

impl EventWriter<'_> {
    /// Writes the events that start the processes, and let them acquire the leases that they held before the incident.
    fn write_initial_state(&mut self) {
        let incident = self.incident;
        for (index, host) in incident.hosts.iter().enumerate() {
            for (position, process) in host.processes.iter().enumerate().filter(|(_, process)| process.vm.is_none()) {
                let number = incident.process_number(index, position);
                let what = format!("process = {number}  # {}\ndo = \"spawn\"", escape_hidden(&process.name));
                self.write_event("", &format!("after = \"up\"\nof = {}", toml_string(&host.label)), index, &what);
            }
            let held = incident.claims.iter().filter(|claim| claim.host == index && claim.asked.is_none());
            for (number, claim) in held.enumerate() {
                let anchor = incident.first_renewal(index);
                // The requests are 50 ms apart, so that their order is fixed.
                let at = anchor.at + JOINED + 0.05 * number as f64;
                let what = if claim.orphan { ", and ends without giving it back" } else { "" };
                let comment = format!("{}{what}.", incident.describe_claim(claim));
                let terms = match claim {
                    Claim { orphan: true, .. } => "do = \"acquire-on\"\npersistent = true",
                    Claim { shared: true, .. } => SHARED,
                    _ => "do = \"acquire\"",
                };
                self.write_after_renewal(&comment, &anchor, (at, at), index, &claim.request_lines(incident, terms));
                // The process ends half a second later, and its persistent lease remains.
                if claim.orphan {
                    let what = format!("process = {}\ndo = \"exit\"", incident.process_number(index, claim.process));
                    self.write_after_renewal("", &anchor, (at + 0.5, at + 0.5), index, &what);
                }
            }
        }
    }

    /// Writes the events that repeat the failures and their ends. If an outage does not end, makes the run long enough
    /// for its consequences.
    fn write_failures(&mut self) {
        let incident = self.incident;
        for failure in &incident.failures {
            let anchor = incident.renewal_before_failure(failure);
            // The processes must have acquired their leases first.
            let begins = (failure.begins.0.max(anchor.at + SETTLED), failure.begins.1.max(anchor.at + SETTLED));
            // All effects of the outage come within `INCIDENT`, but the storage may be away for days. Leave out such a
            // late end.
            let ends = failure.ends.filter(|ends| ends.1 < incident.time_origin() + INCIDENT);
            match failure.kind {
                FailureKind::Daemon | FailureKind::Reset | FailureKind::Rejected(Cause::Stalled(_)) => {
                    self.write_restart(failure, &anchor, begins, ends);
                    if failure.lost.is_some() {
                        self.outlast(failure);
                    }
                    continue;
                }
                FailureKind::Rejected(cause) if cause.is_answer() => {
                    self.write_overwrite(failure, &anchor, begins);
                    self.outlast(failure);
                    continue;
                }
                _ => {}
            }
            let comment = match (ends, failure.ends) {
                _ if failure.kind != FailureKind::Storage => {
                    "The host does not renew. A cut stands for the unknown cause."
                }
                (Some(_), _) => "The storage does not answer.",
                (None, Some(_)) => "The storage does not answer. It does again after all that is played.",
                (None, None) => "The storage does not answer. No file tells when it answers again.",
            };
            self.write_after_renewal(comment, &anchor, begins, failure.host, "do = \"cut\"");
            if let Some(ends) = ends {
                self.write_after_renewal(
                    "",
                    &anchor,
                    (ends.0.max(begins.1), ends.1.max(begins.1)),
                    failure.host,
                    "do = \"restore-path\"",
                );
            }
            if let Some(lost) = failure.lost {
                self.write_process_ends(failure, lost);
            }
            if ends.is_none() {
                self.outlast(failure);
            }
        }
    }

    /// Makes the run last until the host of a failure has lost its leases, its processes were killed, and other hosts
    /// can take over.
    fn outlast(&mut self, failure: &Failure) {
        let host = &self.incident.hosts[failure.host];
        let dead = host.setting().lost_after() + host.grace() as f64 + host.setting().watchdog;
        self.last = self.last.max(failure.renewal - self.incident.time_origin() + dead);
    }

    /// Writes the event that overwrites the host id lease of a host within `begins`.
    fn write_overwrite(&mut self, failure: &Failure, anchor: &Anchor<'_>, begins: Between) {
        let (incident, host) = (self.incident, &self.incident.hosts[failure.host]);
        // The lockspaces are the first areas of the disk.
        let index = failure.area;
        let id = incident.lockspaces.get(index).and_then(|name| host.other_ids.get(name)).unwrap_or(&host.id);
        let geometry = incident.geometry.unwrap_or(Geometry::S512A1M);
        let area = index as u64 * if incident.is_lvm() { lvm::AREAS } else { 1 };
        let offset = area * geometry.align() + (id - 1) * u64::from(geometry.sector());
        let comment = "The host id lease is overwritten. No file has its new bytes, so zeros stand for them.";
        let mut what = format!("do = \"edit\"\noffset = {offset}");
        if incident.has_storage_per_group() {
            let _ = write!(what, "\nstorage = {}", toml_string(incident.group_name(index)));
        }
        self.write_after_renewal(comment, anchor, begins, failure.host, &what);
    }

    /// Writes the events in which hosts leave lockspaces that are in use.
    fn write_departures(&mut self) {
        let incident = self.incident;
        for departure in &incident.departures {
            let first = incident.first_renewal(incident.failures.first().map_or(0, |first| first.host));
            // The host must have joined and acquired its leases first.
            let at = departure.at.max(incident.first_renewal(departure.host).at + SETTLED);
            let (comment, key, name, verb) = if incident.is_lvm() {
                // After a loss, the kill command or a person drops the locks once the volumes are out of use.
                if incident.failures.iter().any(|failure| failure.host == departure.host && failure.lost.is_some()) {
                    continue;
                }
                ("The locks are dropped.", "group", incident.group_name(departure.lockspace), "drop-group")
            } else {
                let comment = "An agent leaves the lockspace, though it is in use.";
                (comment, "lockspace", &*incident.lockspaces[departure.lockspace], "leave")
            };
            let what = format!("{key} = {}\ndo = \"{verb}\"", toml_string(name));
            self.write_after_renewal(comment, &first, (at, at + 1.0), departure.host, &what);
        }
    }

    /// Writes the requests that processes made during the incident, and makes the run long enough for their answers.
    fn write_requests(&mut self) {
        let incident = self.incident;
        for claim in &incident.claims {
            let Some(asked) = claim.asked else { continue };
            let first = incident.first_renewal(incident.failures.first().map_or(0, |first| first.host));
            // The host must have joined first.
            let joined = incident.first_renewal(claim.host).at + SETTLED;
            let asked = (asked.0.max(joined), asked.1.max(joined));
            let comment = format!("{}.", incident.describe_claim(claim));
            let terms = if claim.shared { SHARED } else { "do = \"acquire\"" };
            self.write_after_renewal(&comment, &first, asked, claim.host, &claim.request_lines(incident, terms));
            // The run must last until the previous owner certainly counts as dead: eight io_timeouts and the watchdog's
            // timeout, and two io_timeouts to spare.
            let Setting { io_timeout, watchdog } = incident.hosts[claim.host].setting();
            self.last = self.last.max(asked.1 - first.at + watchdog + 10.0 * io_timeout);
        }
    }

    /// Writes an `[[event]]` table of a host, below a comment unless that is empty. `when` and `what` are lines of
    /// TOML.
    fn write_event(&mut self, comment: &str, when: &str, host: usize, what: &str) {
        if !comment.is_empty() {
            let _ = write!(self.text, "\n# {comment}");
        }
        let host = toml_string(self.incident.label(host));
        let _ = write!(self.text, "\n[[event]]\n{when}\nhost = {host}\n{what}\n");
    }

    /// Writes an event of `host` that happens between the times `low` and `high`, counted from the renewal `anchor`.
    /// `what` are its lines of TOML. Makes the run last at least until `high`.
    fn write_after_renewal(
        &mut self,
        comment: &str,
        anchor: &Anchor<'_>,
        (low, high): Between,
        host: usize,
        what: &str,
    ) {
        self.last = self.last.max(high - self.incident.time_origin());
        let (of, nth, at) = (toml_string(anchor.of), anchor.nth, format_span((low - anchor.at, high - anchor.at)));
        self.write_event(comment, &format!("after = \"renewal\"\nof = {of}\nnth = {nth}\nat = \"{at}\""), host, what);
    }

    /// Writes the event that kills or stalls a daemon or resets a host within `begins`, and the event that starts it
    /// again within `ends`. `None`: it does not start again in the run.
    fn write_restart(&mut self, failure: &Failure, anchor: &Anchor<'_>, begins: Between, ends: Option<Between>) {
        let (comment, down, up) = match failure.kind {
            FailureKind::Reset => ("The host is reset. Its log says when it booted.", "\"power-loss\"", "\"power-on\""),
            FailureKind::Rejected(_) => {
                ("The daemon does not run.", "\"stall\"\npart = \"daemon\"", "\"resume\"\npart = \"daemon\"")
            }
            _ => ("The daemon ends. Its log says when the next one began.", "\"kill-daemon\"", "\"start-daemon\""),
        };
        self.write_after_renewal(comment, anchor, begins, failure.host, &format!("do = {down}"));
        if let Some(ends) = ends {
            // The start must not come before the end.
            let ends = (ends.0.max(begins.1), ends.1.max(begins.1 + 1.0));
            self.write_after_renewal("", anchor, ends, failure.host, &format!("do = {up}"));
        }
    }

    /// Writes how processes end after the host has lost its leases at the time `lost`. Each separate disk of machines
    /// fails at the time when its last machine ended. If the host has processes that ignore SIGTERM, those that did end
    /// by SIGTERM get an event at their time in the log.
    fn write_process_ends(&mut self, failure: &Failure, lost: f64) {
        let host = failure.host;
        let failed_host = &self.incident.hosts[host];
        // These times count from the moment at which the daemon begins to kill.
        let when = |ended: f64| {
            let at = format_span((ended - lost, ended - lost + 1.0));
            format!("after = \"killing\"\nof = {}\nat = \"{at}\"", toml_string(&failed_host.label))
        };
        for disk in VmDisk::ALL {
            let is_on_disk =
                |process: &&Process| process.vm.is_some_and(|vm| self.incident.disk_of_vm(vm) == Some(disk));
            let ended = failed_host.processes.iter().filter(is_on_disk);
            // The error must come after the signal. Otherwise it would stop the machine first.
            let ended = ended.map(|process| process.ended.unwrap_or(lost).max(process.killed.unwrap_or(lost) + 1.0));
            let last = ended.max_by(f64::total_cmp);
            // If the storage is back by then, the I/O ends without an error.
            if let Some(last) = last.filter(|last| failure.ends.is_none_or(|ends| last + 1.0 < ends.0)) {
                let what = format!("do = \"cut\"\nstate = \"failing\"\nstorage = \"{}\"", disk.name());
                self.write_event("The I/O of these VMs is over, and they end.", &when(last), host, &what);
            }
        }
        if !failed_host.ignores_sigterm() {
            return;
        }
        for (number, process) in failed_host.processes.iter().enumerate().filter(|(_, process)| process.vm.is_none()) {
            let Some(ended) = process.ended.filter(|_| process.killed.is_none()) else { continue };
            let what = format!("process = {}\ndo = \"exit\"", self.incident.process_number(host, number));
            self.write_event(&format!("{} ends by SIGTERM.", escape_hidden(&process.name)), &when(ended), host, &what);
        }
    }
}
