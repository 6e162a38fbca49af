//! Answers questions about one host from all its files, of whatever kind they are.
//!
//! `incident.rs` builds the incident from these answers. The files are sanlock.log, the log of vdsm (oVirt's agent),
//! the system's log, definitions of virtual machines, and outputs of `sanlock client`: `status` lists the host's own
//! lockspaces and leases, and `host_status` the hosts that it *sees*. Times are in seconds, by the wall clock (with the
//! date) unless they are by the host's own clock (since its boot).

use crate::incident::{Failure, FailureKind, Process};
use inputs::boot::Start;
use inputs::boot::{Boot, Event, Failing, Rejection, USUAL_IO_TIMEOUT};
use inputs::cause::Cause;
use inputs::claims::{self, Claim, Terms};
use inputs::machines::VmLease;
use inputs::status::{Joined, Keys, Renewal, Seen, Status};
use inputs::storage::Watchdog;
use inputs::{Host, Records};
use lease_core::format::Name;
use std::collections::BTreeMap;

/// How long vdsm takes to notice that a storage has failed or works again, in seconds.
const NOTICED: f64 = 20.0;

/// An event belongs to an incident if it happens within this time after the beginning, in seconds.
pub(crate) const INCIDENT: f64 = 900.0;

/// A daemon that was killed is started again within this time, in seconds. After a longer pause, its host is reset.
const RESTART: f64 = 60.0;

/// The name that LVM's lock daemon gives itself. It has leases, but is not a virtual machine.
const LVM: &str = "lvmlockd";

/// When a process asked for a lease.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum RequestTime {
    /// Before the incident, at this time.
    Before(f64),
    /// During the incident, at this time.
    During(f64),
    /// After the incident.
    Later,
    /// The daemon reports that the process is still waiting.
    Waits,
    /// No file says when.
    Unknown,
}

/// A lease that a process holds or asks for.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct HeldLease {
    /// The process. Negative if no file names it.
    pub(crate) pid: i64,
    /// The version. Zero: unknown.
    pub(crate) version: u64,
    /// Whether the process had ended but the lease remained.
    pub(crate) orphan: bool,
    /// Whether the process shares the lease with others.
    pub(crate) shared: bool,
    /// Whether the process waits for the lease.
    pub(crate) waits: bool,
}

/// A lockspace and a resource.
pub(crate) type LeaseRef<'a> = (&'a str, &'a str);

/// Everything that the files of one host say.
pub(crate) struct Facts<'a> {
    /// The name of the host in the scenario.
    pub(crate) label: &'a str,
    pub(crate) records: &'a Records,
    /// The time of each boot by the wall clock, in seconds. Zero if its log has no dates.
    clocks: Vec<f64>,
    /// The hosts in its outputs of `host_status`, without the free host ids.
    pub(crate) seen: Vec<&'a Seen>,
    /// The leases in definitions of virtual machines. `Incident::of` may add those from the files of other hosts.
    pub(crate) vms: Vec<&'a VmLease>,
    /// The names of virtual machines by their leases, from the status outputs.
    machines: BTreeMap<LeaseRef<'a>, &'a str>,
}

impl<'a> Facts<'a> {
    /// Indexes the records of a host: the times of its boots, the hosts that it sees, and the names of its machines.
    pub(crate) fn of(host: &'a Host) -> Facts<'a> {
        let records = &host.records;
        let clocks = records.boots.0.iter().map(|boot| boot.clock().unwrap_or(0.0)).collect();
        // A timestamp of zero means that the host id is free.
        let seen = records.answers.seen.iter().filter(|host| host.timestamp != 0).collect();
        // libvirt registers each process under the name of its machine. So any named holder counts, except lvmlockd.
        let mut machines = BTreeMap::new();
        for status in &records.answers.statuses {
            for held in status.leases.iter().filter(|held| !held.orphan && held.pid > 0) {
                let name = status.processes.get(&held.pid).map(String::as_str);
                if let Some(name) = name.filter(|name| !name.is_empty() && *name != LVM) {
                    machines.entry((held.lockspace.as_str(), held.resource.as_str())).or_insert(name);
                }
            }
        }
        Facts { label: &host.label, records, clocks, seen, vms: records.machines.iter().collect(), machines }
    }

    /// Returns the host's outputs of `sanlock client status`.
    pub(crate) fn statuses(&self) -> &'a [Status] {
        &self.records.answers.statuses
    }

    /// Returns all boots, each with its time by the wall clock.
    pub(crate) fn boots(&self) -> impl DoubleEndedIterator<Item = (f64, &'a Boot)> {
        self.clocks.iter().copied().zip(&self.records.boots.0)
    }

    /// Returns the time of the last boot by the wall clock, or zero if its log has no dates. `None`: no boot is known.
    pub(crate) fn boot_time(&self) -> Option<f64> {
        self.clocks.last().copied()
    }

    /// Converts a time of the host's own clock to the wall clock, by its last boot. If the time of that boot is
    /// unknown, returns `second` unchanged.
    pub(crate) fn to_wall_clock(&self, second: f64) -> f64 {
        second + self.boot_time().unwrap_or(0.0)
    }

    /// Returns all events of the log, with their times by the wall clock.
    pub(crate) fn events(&self) -> impl Iterator<Item = (f64, &'a Event)> {
        self.boots().flat_map(|(clock, boot)| boot.events.iter().map(move |(at, event)| (at + clock, event)))
    }

    /// Returns the host's id: from its status, or else its log, or else a `host_status` entry that contains its name.
    pub(crate) fn host_id(&self) -> Option<u64> {
        let joined = self.statuses().iter().flat_map(|status| &status.lockspaces).map(|joined| joined.host_id);
        let joins = self.events().filter_map(|(_, event)| match event {
            Event::Joins(_, id) => Some(*id),
            _ => None,
        });
        let named = self.seen.iter().filter(|host| host.name.contains(self.label)).map(|host| host.host_id);
        joined.chain(joins).chain(named).next()
    }

    /// Returns the name that the daemon gives to its host, from its status or else its log.
    pub(crate) fn host_name(&self) -> Option<&'a str> {
        let in_log = self.boots().flat_map(|(_, boot)| &boot.starts).map(|start| start.host_name.as_str());
        let in_status = self.statuses().iter().map(|status| status.host_name.as_str());
        in_status.chain(in_log).find(|name| !name.is_empty())
    }

    /// Returns the node name in the host's name, if the daemon draws a new name at each start. A release after 3.8
    /// takes the machine's UUID, so only two different names show it there.
    pub(crate) fn node_of_drawn_names(&self) -> Option<&'a str> {
        let starts: Vec<_> = self.boots().flat_map(|(_, boot)| &boot.starts).collect();
        let last = *starts.last()?;
        let node = node_in(&last.host_name)?;
        let is_old = ["3.6.", "3.7.", "3.8."].iter().any(|release| last.version.starts_with(release));
        let has_changed = |start: &&Start| start.host_name != last.host_name && start.version == last.version;
        let has_stayed = starts.iter().filter(|start| start.host_name == last.host_name).count() > 1;
        (!has_stayed && (is_old || starts.iter().any(has_changed))).then_some(node)
    }

    /// Whether a log shows the start of a daemon that keeps its name.
    pub(crate) fn keeps_name(&self) -> bool {
        self.boots().any(|(_, boot)| !boot.starts.is_empty()) && self.node_of_drawn_names().is_none()
    }

    /// Whether the host ran on for longer than its watchdog allows, after a daemon had ended with a host id. The next
    /// daemon shows that by its wait for that id, which lasts until the watchdog must have fired.
    pub(crate) fn has_outlived_its_daemon(&self) -> bool {
        self.boots().any(|(_, boot)| {
            let mut restarts = boot.starts.iter().map(|start| start.at as f64).filter(|at| is_joined(boot, *at));
            restarts.any(|at| {
                let wait = boot.waiting_joins.iter().find(|(join, _)| *join >= at);
                wait.is_some_and(|(_, delay)| boot.lines.1 > at + delay)
            })
        })
    }

    /// Whether there is a status, a list of renewals or a log, which all describe the host that wrote them.
    pub(crate) fn describes_own_host(&self) -> bool {
        let Records { answers, boots, vdsm, system, .. } = self.records;
        let no_other_logs = vdsm.lines.is_none() && system.lines.is_none();
        let no_groups = self.records.lvm.lockspaces().next().is_none();
        !(answers.statuses.is_empty()
            && answers.renewals.is_empty()
            && boots.0.is_empty()
            && no_other_logs
            && no_groups)
    }

    /// Returns the locks and requests that `lvmlockctl -i` lists, each with its lease.
    pub(crate) fn lvm_locks(&self) -> impl Iterator<Item = (LeaseRef<'a>, Terms)> + use<'a> {
        let locks = claims::of_lvm(&self.records.lvm).into_iter().filter_map(Claim::lease);
        locks.filter(|((_, name), _)| name.len() <= Name::LENGTH)
    }

    /// Whether the files contain only definitions of virtual machines.
    pub(crate) fn only_has_vms(&self) -> bool {
        !self.describes_own_host() && self.seen.is_empty()
    }

    /// Whether the files list hosts (`host_status`), but do not describe the host that wrote them.
    pub(crate) fn only_describes_others(&self) -> bool {
        !self.describes_own_host() && !self.seen.is_empty()
    }

    /// Returns the values that `sanlock client status -D` prints under this key for each lockspace.
    pub(crate) fn lockspace_values(&self, key: &str) -> impl Iterator<Item = u64> {
        let lockspaces = self.statuses().iter().flat_map(|status| &status.lockspaces);
        lockspaces.filter_map(move |joined| joined.keys.get(key)?.parse().ok())
    }

    /// Returns the io_timeout with which the host last lost leases, or else the one that its logs state last. In
    /// seconds.
    pub(crate) fn logged_io_timeout(&self) -> Option<u64> {
        let at_loss = self.boots().rev().find_map(|(_, boot)| {
            let lost = boot.failing.iter().filter(|one| one.lost.is_some());
            lost.max_by(|one, two| one.since.total_cmp(&two.since))?.lost_with
        });
        at_loss.map(|seconds| seconds as u64).or(self.records.logged_io_timeout().map(u64::from))
    }

    /// Returns the other hosts that the log reports as failing or dead: when, their ids, and whether they are dead.
    pub(crate) fn silent_hosts(&self) -> impl Iterator<Item = (f64, u64, bool)> {
        self.events().filter_map(|(at, event)| match event {
            Event::Silent(_, id, is_dead) => Some((at, *id, *is_dead)),
            _ => None,
        })
    }

    /// Returns the number that `sanlock client status -D` prints under this key for the daemon.
    pub(crate) fn daemon_setting(&self, key: &str) -> Option<u64> {
        self.statuses().iter().find_map(|status| status.daemon.get(key)?.parse().ok())
    }

    /// Returns the times of all known renewals of this host, whose host id is `id`. They are truncated to seconds.
    pub(crate) fn renewal_times(&self, id: u64) -> Vec<f64> {
        let in_host_status = self.seen.iter().filter(|host| host.host_id == id).map(|host| host.timestamp as f64);
        let in_status = self.lockspace_values("renewal_last_success").filter(|at| *at != 0).map(|at| at as f64);
        let listed = self.records.answers.renewals.iter().flatten().map(|renewal| renewal.timestamp);
        let joined = self.events().filter(|(_, event)| matches!(event, Event::Joins(..))).map(|(at, _)| at);
        let failing = self.boots().flat_map(|(clock, boot)| boot.failing.iter().map(move |one| one.since + clock));
        // The first three are by the host's own clock, and the last two already by the wall clock.
        in_host_status
            .chain(in_status)
            .chain(listed)
            .map(|second| self.to_wall_clock(second))
            .chain(joined)
            .chain(failing)
            .collect()
    }

    /// Returns all known generations: when each was seen, the lockspace, the host id and the generation (how often the
    /// host had joined).
    pub(crate) fn generations(&self) -> Vec<(f64, &'a str, u64, u64)> {
        let seen = self.seen.iter().map(|host| {
            (self.to_wall_clock(host.last_check as f64), host.lockspace.as_str(), host.host_id, host.generation)
        });
        let own = self.statuses().iter().flat_map(|status| {
            let number = |keys: &Keys, key| keys.get(key).and_then(|value| value.parse::<u64>().ok()).unwrap_or(0);
            let at = self.to_wall_clock(number(&status.daemon, "monotime") as f64);
            let generation_of = move |joined: &'a Joined| {
                (at, joined.name.as_str(), joined.host_id, number(&joined.keys, "host_generation"))
            };
            status.lockspaces.iter().map(generation_of)
        });
        let logged = self.events().filter_map(|(at, event)| match event {
            Event::Sees(lockspace, id, generation) => Some((at, &**lockspace, *id, *generation)),
            _ => None,
        });
        seen.chain(own).chain(logged).filter(|(.., generation)| *generation > 0).collect()
    }

    /// Returns all failures of this host: outages, rejected renewals, restarts of its daemon, and resets. `host` is the
    /// index of this host in the incident, which each failure stores.
    pub(crate) fn failures(&self, host: usize) -> Vec<Failure> {
        let mut failures = Vec::new();
        for (clock, boot) in self.boots() {
            failures.extend(boot.outages().iter().map(|failing| self.outage_failure(host, clock, failing)));
        }
        // If sanlock.log shows no outage, take those in the lists of renewals.
        if failures.is_empty() {
            let io_timeout = self.lockspace_values("io_timeout").chain(self.logged_io_timeout()).next();
            // The next renewal is due within this time.
            let renewal_period = 2.0 * io_timeout.map_or(USUAL_IO_TIMEOUT, |seconds| seconds as f64) + 1.0;
            let has_failed_attempts = |pair: &&[Renewal]| pair[0].next_timeouts + pair[0].next_errors > 0.0;
            // Each lockspace has a list of its own.
            let lists = self.records.answers.renewals.iter();
            for pair in lists.flat_map(|list| list.windows(2)).filter(has_failed_attempts) {
                let (since, next) = (self.to_wall_clock(pair[0].timestamp), self.to_wall_clock(pair[1].timestamp));
                // The outage began before the next renewal was due, and ended just before the next success.
                let (begins, ends) = ((since, since + renewal_period), Some((next - 1.0, next)));
                failures.push(Failure::new(host, since, begins, ends));
            }
        }
        // If these show none either, take those in vdsm.log and the system's log.
        if failures.is_empty() {
            // While sanlock's log goes on without a failed renewal, the storage of the leases has answered.
            let is_covered =
                |since: f64, until: f64| self.records.daemon_log.is_some_and(|log| log.0 <= since && until <= log.1);
            for (since, until) in self.broken_periods().filter(|(since, until)| !is_covered(*since, *until)) {
                // These programs report both the failure and its end with a delay.
                let begins = (since - NOTICED, *since);
                let ends = until.is_finite().then_some((until - NOTICED / 2.0, *until));
                failures.push(Failure { guessed: true, ..Failure::new(host, begins.0, begins, ends) });
            }
        }
        // If no other log shows the loss, take the first kill path of LVM. It runs 8 io_timeouts after the last
        // renewal.
        if let Some((lost, _)) = self.records.lvm.kills.first().filter(|_| self.records.daemon_log.is_none()) {
            let io_timeout = self.lockspace_values("io_timeout").chain(self.logged_io_timeout()).next();
            let io_timeout = io_timeout.map_or(USUAL_IO_TIMEOUT, |seconds| seconds as f64);
            let renewal = lost - 8.0 * io_timeout;
            match failures.iter_mut().rfind(|failure| (renewal - NOTICED..*lost).contains(&failure.begins.1)) {
                Some(failure) => failure.lost = failure.lost.or(Some(*lost)),
                None => failures.push(Failure {
                    guessed: true,
                    lost: Some(*lost),
                    lockspaces: self.records.lvm.kills.iter().map(|(_, name)| name.clone()).collect(),
                    ..Failure::new(host, renewal, (renewal, renewal + 2.0 * io_timeout), None)
                }),
            }
        }
        for (clock, boot) in self.boots() {
            failures.extend(boot.rejections.iter().map(|one| rejection_failure(host, clock, boot, one)));
        }
        failures.extend(self.boots().flat_map(|(clock, boot)| daemon_restarts(host, clock, boot)));
        failures.extend(self.resets(host));
        failures
    }

    /// Returns the periods in which the storage had failed, according to vdsm.log and the system's log.
    fn broken_periods(&self) -> impl Iterator<Item = &'a (f64, f64)> {
        self.records.vdsm.broken.iter().chain(&self.records.system.broken)
    }

    /// Returns the resets of the host, by its watchdog or by a person. Other reboots do not count. `host` is the index
    /// of this host in the incident.
    fn resets(&self, host: usize) -> Vec<Failure> {
        let boots = self.boots().collect::<Vec<_>>();
        let resets = boots.windows(2).filter_map(|pair| {
            let [(clock, old), (booted, new)] = pair else { return None };
            let last_line = clock + old.lines.1;
            let lost_recently = old
                .failing
                .iter()
                .filter_map(|one| one.lost)
                .chain(old.rejections.iter().filter_map(|one| one.lost))
                .any(|lost_recently| lost_recently + INCIDENT > old.lines.1);
            let watchdog_reported = self
                .records
                .watchdog
                .iter()
                .any(|(at, sign)| *sign != Watchdog::Booted && (last_line - INCIDENT..*booted).contains(at));
            // Most reboots are intended. So a reset needs a lost lease or a report about the watchdog.
            if !lost_recently && !watchdog_reported {
                return None;
            }
            // The reset came after the last line, and at most five minutes before the boot.
            let earliest = last_line.max(booted - 300.0).min(*booted);
            let daemon_back = booted + new.starts.first().map_or(new.lines.0, |start| start.at as f64);
            let kind = FailureKind::Reset;
            Some(Failure {
                kind,
                guessed: true,
                ..Failure::new(host, earliest, (earliest, *booted), Some((daemon_back, daemon_back + 1.0)))
            })
        });
        resets.collect()
    }

    /// Converts the failed renewals of one outage in sanlock.log into a failure. Other logs of the host narrow the
    /// times of its beginning and end. `host` is the index of this host in the incident, and `clock` the time of the
    /// boot by the wall clock.
    fn outage_failure(&self, host: usize, clock: f64, failing: &[Failing]) -> Failure {
        let greatest = |moments: &mut dyn Iterator<Item = f64>| moments.fold(f64::NEG_INFINITY, f64::max);
        let renewal = greatest(&mut failing.iter().map(|renewals| renewals.since + clock));
        let issued = failing.iter().map(|renewals| renewals.first_issue + clock).fold(f64::INFINITY, f64::min);
        // All times are truncated to seconds, and every I/O that was issued after the beginning has failed.
        let mut begins = (renewal, (issued - 1.0).max(renewal));
        // The outage is over when it is over for all lockspaces. Its end is unknown if one of theirs is.
        let ended = failing.iter().map(|renewals| renewals.ended).collect::<Option<Vec<_>>>();
        let mut ends = ended.map(|all| {
            let (low, high): (Vec<_>, Vec<_>) = all.into_iter().unzip();
            (greatest(&mut low.into_iter()) + clock, greatest(&mut high.into_iter()) + clock + 1.0)
        });
        let last_failure = greatest(&mut failing.iter().map(|renewals| renewals.last_failure + clock));
        for (since, until) in self.broken_periods() {
            // If another log reports a failure that fits the beginning, keep only the times that fit both.
            let (low, high) = (begins.0.max(since - NOTICED), begins.1.min(*since));
            if low <= high {
                begins = (low, high);
            }
            // If sanlock.log shows no end, take that of a period which includes the last failed renewal.
            if ends.is_none() && *since < last_failure + NOTICED && *until > last_failure && until.is_finite() {
                ends = Some(((until - NOTICED / 2.0).max(last_failure), *until));
            }
        }
        let lockspaces =
            failing.iter().map(|renewals| renewals.lockspace.to_string()).filter(|name| !name.is_empty()).collect();
        let lost = failing.iter().filter_map(|renewals| renewals.lost).fold(f64::INFINITY, f64::min);
        let lost = lost.is_finite().then_some(lost + clock);
        Failure { lost, lockspaces, ..Failure::new(host, renewal, begins, ends) }
    }

    /// Returns the leases that the host's processes hold or ask for in the incident that starts at the time `begins`.
    /// Takes them from the statuses, and adds the log's requests during the incident, which a status may have missed.
    /// If the host has `lost` its leases or has no status, adds all requests in the log.
    pub(crate) fn leases(&self, begins: f64, lost: bool) -> BTreeMap<LeaseRef<'a>, HeldLease> {
        let mut leases = BTreeMap::new();
        for (lease, terms) in self.statuses().iter().flat_map(claims::of_status).filter_map(Claim::lease) {
            let Terms { version, orphan, shared, waits: asking, .. } = terms;
            let pid = terms.pid.unwrap_or(-1);
            let held = HeldLease { pid, version, orphan, shared, waits: asking };
            let known = leases.entry(lease).or_insert(held);
            // Several outputs may list the lease. The highest version counts. A process that was an orphan stays one,
            // and it waits only if it does in all of them.
            if version >= known.version {
                let orphan = orphan || known.orphan && known.pid == pid;
                *known = HeldLease { orphan, waits: asking && known.waits, ..held };
            }
        }
        // lvmlockd is one process, and its output does not name it.
        for (lease, Terms { shared, waits, .. }) in self.lvm_locks() {
            leases.entry(lease).or_insert(HeldLease { pid: -1, version: 0, orphan: false, shared, waits });
        }
        // Add the leases that the log names: all if no status can have them, and otherwise those of the incident.
        let of_log =
            self.boots().flat_map(|(clock, boot)| boot.asked.iter().map(move |(name, asked)| (clock, name, asked)));
        let needs_all = self.statuses().is_empty() && self.records.lvm.locks.groups.is_empty() || lost;
        let during = begins + 1.0..begins + INCIDENT;
        let wanted = of_log.filter(|(clock, _, asked)| {
            needs_all || asked.at.iter().any(|at| during.contains(&(clock + f64::from(*at))))
        });
        let wanted = wanted.map(|(_, (lockspace, resource), _)| (&**lockspace, &**resource));
        // If there are only definitions of machines, assume that these run here.
        let of_vms = self.vms.iter().filter(|_| self.only_has_vms());
        let of_vms = of_vms.map(|lease| (lease.lockspace.as_str(), lease.resource.as_str()));
        let mut names = wanted.chain(of_vms).collect::<Vec<_>>();
        names.sort_unstable();
        names.dedup();
        for (index, lease) in names.into_iter().enumerate() {
            let (pid, shared) = self.request_terms(lease, begins, lost);
            // If no file names the process, the lease gets one of its own, with a negative pid.
            let pid = pid.unwrap_or(-(index as i64) - 1);
            leases.entry(lease).or_insert(HeldLease { pid, version: 0, orphan: false, shared, waits: false });
        }
        leases
    }

    /// Returns the process of the request that [`Facts::request_time`] chooses, if its line names one, and whether the
    /// line says that it is shared.
    fn request_terms(&self, lease: LeaseRef<'_>, begins: f64, lost: bool) -> (Option<i64>, bool) {
        let (RequestTime::Before(at) | RequestTime::During(at)) = self.request_time(lease, begins, lost) else {
            return (None, false);
        };
        let key = (lease.0.into(), lease.1.into());
        let terms = self.boots().find_map(|(clock, boot)| {
            let asked = boot.asked.get(&key)?;
            let second = asked.at.iter().find(|second| clock + f64::from(**second) == at)?;
            let pid = asked.pids.iter().rfind(|(then, _)| then == second).map(|(_, pid)| *pid);
            Some((pid, asked.shared.contains(second)))
        });
        terms.unwrap_or_default()
    }

    /// Returns when the host asked for a lease, relative to the incident that starts at the time `begins`. If it asked
    /// both before and during the incident, the request before counts if the host has `lost` its leases, and otherwise
    /// the request during the incident.
    pub(crate) fn request_time(&self, lease: LeaseRef<'_>, begins: f64, lost: bool) -> RequestTime {
        let asks = self.request_times(lease);
        let before = asks.iter().rfind(|at| **at <= begins + 1.0).map(|at| RequestTime::Before(*at));
        let during =
            asks.iter().find(|at| (begins + 1.0..begins + INCIDENT).contains(*at)).map(|at| RequestTime::During(*at));
        let (preferred, fallback) = if lost { (before, during) } else { (during, before) };
        preferred.or(fallback).unwrap_or(if asks.is_empty() { RequestTime::Unknown } else { RequestTime::Later })
    }

    /// Returns the times of all requests for a lease in the log.
    pub(crate) fn request_times(&self, lease: LeaseRef<'_>) -> Vec<f64> {
        let mut asks = Vec::new();
        let key = (lease.0.into(), lease.1.into());
        for (clock, boot) in self.boots() {
            let asked = boot.asked.get(&key).map_or(&[][..], |asked| &asked.at);
            asks.extend(asked.iter().map(|at| clock + f64::from(*at)));
        }
        asks
    }

    /// Returns the name of the virtual machine to which the lease belongs. Empty if no file contains the name. `None`:
    /// it is not the lease of a machine. libvirt tells the daemon the names of its machines. oVirt's own processes have
    /// no names.
    pub(crate) fn machine_name(&self, lease: LeaseRef<'_>) -> Option<&'a str> {
        let key = (lease.0.into(), lease.1.into());
        let logged = self.boots().any(|(_, boot)| boot.asked.get(&key).is_some_and(|asked| asked.of_machine));
        self.machines.get(&lease).copied().or(logged.then_some(""))
    }

    /// Returns the process with this pid, with its name if a status has one.
    pub(crate) fn process(&self, pid: i64) -> Process {
        let mut named = self.statuses().iter().filter_map(|status| status.processes.get(&pid));
        Process::new(pid, named.find(|name| !name.is_empty()).cloned())
    }
}

/// Converts renewals that failed for another cause than an outage into a failure. `host` is the index of the host in
/// the incident, and `clock` the time of the boot by the wall clock.
fn rejection_failure(host: usize, clock: f64, boot: &Boot, rejection: &Rejection) -> Failure {
    let (at, period) = (clock + rejection.at, 2.0 * boot.assumed_io_timeout());
    let renewal = rejection.since.map_or(at - period - 1.0, |since| clock + since);
    // The cause came before the next renewal, unless an outage hid it.
    let (begins, ends) = match rejection.cause {
        Cause::Stalled(_) => ((renewal, renewal + period - 1.0), Some((at, at + 1.0))),
        cause if cause.is_answer() && at > renewal + 2.0 * period => ((at - period, at - 1.0), None),
        _ => ((renewal, (at - 1.0).max(renewal)), None),
    };
    Failure {
        kind: FailureKind::Rejected(rejection.cause),
        guessed: rejection.since.is_none(),
        lost: rejection.lost.map(|lost| clock + lost),
        lockspaces: [rejection.lockspace.to_string()].into(),
        ..Failure::new(host, renewal, begins, ends)
    }
}

/// Whether the host has joined a lockspace before this time, and has neither left nor lost it.
fn is_joined(boot: &Boot, at: f64) -> bool {
    let mut joined = std::collections::BTreeSet::new();
    for (_, event) in boot.events.iter().filter(|(earlier, _)| *earlier < at) {
        match event {
            Event::Joins(name, _) => _ = joined.insert(name),
            Event::Lost(name) | Event::Left(name) | Event::JoinFailed(name, _) => _ = joined.remove(name),
            _ => {}
        }
    }
    !joined.is_empty()
}

/// Returns the restarts of the daemon while the host continued to run. The daemon's clients survived them. `host` is
/// the index of the host in the incident, and `clock` the time of the boot by the wall clock.
fn daemon_restarts(host: usize, clock: f64, boot: &Boot) -> Vec<Failure> {
    let restarts = boot.starts.iter().filter_map(|start| {
        let at = start.at as f64;
        // A daemon without a lockspace leaves no client behind.
        is_joined(boot, at).then_some(())?;
        let asked = boot.asked.values().flat_map(|asked| &asked.at).map(|at| f64::from(*at));
        let earlier_lines = boot.events.iter().map(|(at, _)| *at).chain(asked).filter(|line| *line < at);
        // The old daemon ended after its last line, and at most `RESTART` before the new one began.
        let killed = (earlier_lines.fold(at - RESTART, f64::max) + clock, at + clock);
        // The failure is over when the new daemon joins.
        let joins = boot.events.iter().find(|(joined, event)| *joined >= at && matches!(event, Event::Joins(..)));
        let back = joins.map_or(at, |(at, _)| *at) + clock;
        Some(Failure {
            kind: FailureKind::Daemon,
            guessed: true,
            ..Failure::new(host, killed.0, killed, Some((back, back + 1.0)))
        })
    });
    restarts.collect()
}

/// Returns the node name in a name that sanlock has made: a UUID, a dot, and the node name.
pub(crate) fn node_in(host_name: &str) -> Option<&str> {
    host_name.split_once('.').filter(|(uuid, _)| is_uuid(uuid)).map(|(_, node)| node)
}

pub(crate) fn is_uuid(text: &str) -> bool {
    text.split('-').map(str::len).eq([8, 4, 4, 4, 12])
}
