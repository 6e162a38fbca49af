//! Compares io_timeouts. The answer has a row for each, with confidence intervals, and one recommendation or the reason
//! why there is none.
//!
//! A longer io_timeout lets hosts survive longer outages of the storage, but delays the next owner after a crash. A
//! `Setting` is an io_timeout with the watchdog's timeout, and has the formulas for both effects. A host that loses its
//! lease *kills* its clients. A *host-year* is one host observed for a year. The length of each outage in the evidence
//! is known only as a range.

use crate::advice::{Advice, candidates, limit, survives, with_silent_ends};
use crate::evidence::{Evidence, Outage, USUAL_IO_TIMEOUT};
use crate::formulas::{MARGIN, Queue, Setting};
use crate::length::Length;
use crate::plan::Plan;
use crate::statement::Statement;
use crate::wait::fitting_mount;
use crate::words::{longest_known_length, reason};
use scenarios::delays::PathTimers;
use serde::Serialize;
use std::collections::BTreeSet;

/// The io_timeouts that tables show beside the current and the recommended one, in seconds.
pub const IO_TIMEOUTS: [u32; 6] = [5, 10, 15, 20, 25, 30];

/// A lowered io_timeout is at least so many times the slowest measured I/O, because a measurement misses the worst
/// hours.
pub const LATENCY_MARGIN: f64 = 4.0;

/// The length of a year, in seconds.
pub const YEAR: f64 = 31_557_600.0;

/// The rows in the documentation of vdsm: io_timeout, no_path_retry, and the outage that a host should survive with
/// them. Times are in seconds.
pub const VDSM: [(u32, u32, u32); 4] = [(10, 16, 50), (15, 24, 75), (20, 32, 100), (25, 40, 125)];

/// What a reason calls the outages if the files were fully understood.
const ALL_SEEN: &str = "every observed outage";

/// What is known about the outages of the storage.
#[derive(Clone, PartialEq, Debug)]
pub enum Outages {
    /// Outages that the files of hosts show.
    Seen {
        /// The number of hosts whose files cover some time.
        hosts: usize,
        /// The time that all these files cover, in seconds. The times of the hosts are added up.
        observed: f64,
        /// The outages.
        outages: Vec<Outage>,
    },
    /// Outages that the user expects.
    Assumed {
        /// The number of outages in a host-year.
        rate: f64,
        /// The lengths of the outages.
        length: Length,
    },
    /// An outage that the hosts must survive, however rare it is.
    ToSurvive {
        /// Its length.
        seconds: f64,
    },
    /// Nothing is known about outages.
    Unknown,
}

impl Outages {
    /// Takes the outages out of the evidence of all hosts. `observed` is the time that the files of each host cover, in
    /// seconds. It replaces the time that was computed from the files, which is too short if a log is silent while all
    /// is well.
    pub fn seen(evidence: &mut [Evidence], observed: Option<f64>) -> Outages {
        let (mut hosts, mut sum, mut outages) = (0, 0.0, Vec::new());
        for host in evidence {
            let observed = observed.unwrap_or(host.observed);
            // `tells`: the files are of a kind that would show an outage.
            if host.tells && observed > 0.0 {
                hosts += 1;
                sum += observed;
                outages.append(&mut host.outages);
            }
        }
        if hosts == 0 { Outages::Unknown } else { Outages::Seen { hosts, observed: sum, outages } }
    }

    /// Returns the outages that files show. Empty if they are assumed or unknown.
    pub fn logged(&self) -> &[Outage] {
        if let Outages::Seen { outages, .. } = self { outages } else { &[] }
    }

    /// Returns the length of the longest outage that the user has stated, in seconds.
    pub fn stated_length(&self) -> Option<f64> {
        match self {
            Outages::ToSurvive { seconds } => Some(*seconds),
            Outages::Assumed { length, .. } => length.longest(),
            Outages::Seen { .. } | Outages::Unknown => None,
        }
    }

    /// Returns that length, or else the longest one in the logs.
    pub(crate) fn longest_known(&self) -> Option<f64> {
        self.stated_length().or(self.logged().iter().map(longest_known_length).reduce(f64::max))
    }

    /// Returns the outages as hosts see them, which need time to reconnect when their storage is back. Logs already
    /// show that, and a distribution without an end is taken to have it. Also returns the seconds added to the longest.
    pub fn with_reconnect(self, statement: &Statement) -> (Outages, f64) {
        let added = self.stated_length().map_or(0.0, |seconds| statement.reconnect_seconds(seconds));
        let seen = match self {
            Outages::Assumed { rate, length: Length::Between { low, high } } => {
                let reconnect = statement.reconnection();
                Outages::Assumed { rate, length: Length::Reconnecting { low, high, reconnect, margin: 0.0 } }
            }
            other => other.longer_by(added),
        };
        (seen, added)
    }

    /// Adds so many seconds to each stated length.
    fn longer_by(self, added: f64) -> Outages {
        match self {
            Outages::ToSurvive { seconds } => Outages::ToSurvive { seconds: seconds + added },
            Outages::Assumed { rate, length } => Outages::Assumed { rate, length: length.longer_by(added) },
            other => other,
        }
    }

    /// Returns the advice that survives the stated or the logged outages. `None`: no length is known.
    pub fn advice(&self, current: u32) -> Option<Advice> {
        match self.stated_length() {
            Some(seconds) => Advice::of(&[Outage::lasting(seconds, Some(seconds))], current),
            None => Advice::of_logs(self.logged(), current),
        }
    }

    /// Estimates how often a host with this setting loses its lease in a year. `None`: nothing is known about outages.
    pub fn kills(&self, setting: &Setting) -> Option<Rate> {
        match self {
            Outages::Unknown | Outages::ToSurvive { .. } => None,
            Outages::Assumed { rate, length } => Some(Rate::exactly(rate * setting.kills(length))),
            Outages::Seen { observed, outages, .. } => {
                let years = observed.max(1.0) / YEAR;
                // The lengths are ranges. So the interval reaches from the outages that certainly cost a lease to those
                // that may. The estimate uses the likely lengths. `poisson` gives the interval for each count.
                let certain = outages.iter().filter(|outage| outage.costs_lease(setting)).count();
                let may_cost_lease = |outage: &&Outage| outage.most().is_none_or(|most| most > setting.survives());
                let possible =
                    outages.iter().filter(|outage| outage.costs_lease(setting) || may_cost_lease(outage)).count();
                let loss_chances = outages.iter().map(|outage| setting.loses_lease(outage.likely_length(setting)));
                Some(Rate {
                    estimate: loss_chances.sum::<f64>() / years,
                    low: poisson(certain as u64).0 / years,
                    high: poisson(possible as u64).1 / years,
                })
            }
        }
    }

    /// Returns how often in a year an outage stops the virtual machines of a host without killing them, if the storage
    /// queues I/O for `queue` seconds. `None`: unknown.
    pub fn pauses(&self, setting: &Setting, queue: f64) -> Option<f64> {
        match self {
            Outages::Unknown | Outages::ToSurvive { .. } => None,
            Outages::Assumed { rate, length } => Some(rate * setting.pauses(length, queue)),
            Outages::Seen { observed, outages, .. } => {
                let lengths = outages.iter().map(|outage| outage.likely_length(setting));
                // An outage pauses the machines if it outlasts the queue, unless it costs the lease.
                let paused = lengths.filter(|length| *length > queue).map(|length| 1.0 - setting.loses_lease(length));
                Some(paused.sum::<f64>() / (observed.max(1.0) / YEAR))
            }
        }
    }
}

impl Outage {
    /// Returns the length in the middle of the possible range. If the end of the outage is unknown, the range ends
    /// where the host loses its lease, because a longer outage makes no difference.
    fn likely_length(&self, setting: &Setting) -> f64 {
        // An outage that certainly costs the lease must count as a whole loss, so it is at least as long as the lease
        // lasts.
        if self.costs_lease(setting) {
            return self.least().max(setting.lost_after());
        }
        let most = self.most().unwrap_or_else(|| self.least().max(setting.lost_after()));
        (self.least() + most) / 2.0
    }

    /// Whether a host with this setting would certainly have lost its lease in this outage: the outage is long enough,
    /// or the real host lost its lease with an io_timeout at least as long as the setting's.
    fn costs_lease(&self, setting: &Setting) -> bool {
        let as_seen = self.lost.is_some_and(|(_, io_timeout)| setting.io_timeout <= io_timeout);
        as_seen || setting.loses_lease(self.least()) >= 1.0
    }
}

/// The current io_timeout of the hosts.
#[derive(Clone, Copy, PartialEq, Debug, Serialize)]
pub struct Current {
    /// In seconds. If the hosts have different ones, the longest.
    pub seconds: u32,
    /// Whether a file states it. Otherwise, it is the default of sanlock.
    pub stated: bool,
    /// Whether the hosts have different io_timeouts.
    pub differs: bool,
    /// The slowest I/O that was measured, in seconds. `None`: there is no evidence about latency.
    pub slowest_io: Option<f64>,
}

impl Current {
    /// Finds the current io_timeout in the files of all hosts: the longest that they state, or else sanlock's default.
    pub fn of(evidence: &[Evidence]) -> Current {
        let stated = evidence.iter().flat_map(|host| &host.io_timeouts).copied().collect::<BTreeSet<_>>();
        let longest = stated.last().copied();
        Current {
            seconds: longest.unwrap_or(USUAL_IO_TIMEOUT as u32),
            stated: longest.is_some(),
            differs: stated.len() > 1,
            slowest_io: evidence.iter().filter_map(|host| host.slowest).reduce(f64::max),
        }
    }

    /// Returns the shortest io_timeout that may be recommended. Each I/O must end within it, so it is the current one
    /// unless the latency was measured.
    pub fn floor(&self) -> u32 {
        let by_latency = |slowest: f64| ((LATENCY_MARGIN * slowest).ceil() as u32).max(IO_TIMEOUTS[0]);
        self.slowest_io.map_or(self.seconds, by_latency).min(self.seconds)
    }
}

/// Returns the shortest and the longest timeout of a watchdog that the files state, in seconds.
pub fn watchdogs(evidence: &[Evidence]) -> Option<(u32, u32)> {
    let stated = || evidence.iter().filter_map(|host| host.watchdog);
    stated().min().zip(stated().max())
}

/// The shortest io_timeout with which the hosts would have survived the outages seen.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize)]
pub struct Survivor {
    /// In seconds. Never shorter than the current one, because a few outages cannot show that less is enough.
    pub io_timeout: u32,
    /// How many outages no io_timeout in the comparison is sure to survive: they are too long, or have no known end.
    pub outlasting: usize,
    /// Whether the longest of those may have been short enough for one.
    pub barely: bool,
}

/// How often something happens in a year, with the 95 % confidence interval.
#[derive(Clone, Copy, PartialEq, Debug, Serialize)]
pub struct Rate {
    /// The best estimate.
    pub estimate: f64,
    /// The lower end of the interval.
    pub low: f64,
    /// The upper end of the interval.
    pub high: f64,
}

impl Rate {
    fn exactly(rate: f64) -> Rate {
        Rate { estimate: rate, low: rate, high: rate }
    }
}

/// Returns the 95 % confidence interval for the mean of a count (Garwood 1936). For a count of zero, the lower end is
/// certain, so the upper end takes the whole 5 % of doubt.
pub fn poisson(count: u64) -> (f64, f64) {
    // The Poisson distribution: the probability of at most `most` events with this mean.
    let chance_of_at_most = |mean: f64, most: u64| {
        let mut term = (-mean).exp();
        let mut sum = term;
        for index in 1..=most {
            term *= mean / index as f64;
            sum += term;
        }
        sum
    };
    // Bisects a falling function. The upper limit is beyond any end of the interval.
    let find_root = |function: &dyn Fn(f64) -> f64| {
        let (mut low, mut high) = (0.0_f64, 20.0 + 3.0 * count as f64);
        for _ in 0..100 {
            let middle = (low + high) / 2.0;
            if function(middle) > 0.0 { low = middle } else { high = middle }
        }
        (low + high) / 2.0
    };
    match count {
        0 => (0.0, find_root(&|mean| chance_of_at_most(mean, 0) - 0.05)),
        // For such counts, exp(-mean) is too small for a float. The normal distribution is precise enough here.
        700.. => (count as f64 - 1.96 * (count as f64).sqrt(), count as f64 + 1.96 * (count as f64).sqrt() + 3.0),
        _ => (
            find_root(&|mean| 0.025 - (1.0 - chance_of_at_most(mean, count - 1))),
            find_root(&|mean| chance_of_at_most(mean, count) - 0.025),
        ),
    }
}

/// The effects of a setting with this storage.
#[derive(Clone, Copy, PartialEq, Debug, Serialize)]
pub struct Row {
    /// The setting.
    #[serde(flatten)]
    pub setting: Setting,
    /// The longest outage with which a host never loses its lease, in seconds.
    pub survives: f64,
    /// The maximum of multipath's no_path_retry.
    pub most_retries: u32,
    /// How often a host loses its lease in a year, which kills all clients that use it. `None`: unknown.
    pub kills: Option<Rate>,
    /// How many of the outages seen would not have cost a lease. `None`: the outages are not from files.
    pub survived: Option<usize>,
    /// The time from the crash of a host to the next owner of its lease, in seconds. 50, 90 and 99 % of all crashes
    /// take no longer.
    pub next_owner: [f64; 3],
    /// Whether fewer leases are lost than with the next shorter io_timeout. If not, this io_timeout has no advantage.
    pub pareto: bool,
}

impl Row {
    /// Computes the effects of a setting. `logged` are the logged ones of the `outages`, with their silent ends.
    fn of(setting: Setting, outages: &Outages, logged: &[Outage]) -> Row {
        let survived = logged.iter().filter(|outage| survives(setting.io_timeout as u32, outage));
        Row {
            setting,
            survives: setting.survives(),
            most_retries: setting.most_retries(Queue::USUAL),
            kills: outages.kills(&setting),
            survived: matches!(outages, Outages::Seen { .. }).then(|| survived.count()),
            next_owner: [0.5, 0.9, 0.99].map(|share| setting.next_owner(share)),
            pareto: true,
        }
    }
}

/// The other settings that fit an io_timeout.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
pub struct Settings {
    /// multipath's no_path_retry.
    pub no_path_retry: u32,
    /// multipath's polling_interval, for which alone that value is right, in seconds.
    pub polling_interval: u32,
    /// vdsm's `[spm] watchdog_interval`, in seconds.
    pub spm_watchdog_interval: u32,
    /// `timeo` for soft NFS mounts, in tenths of a second.
    pub nfs_timeo: u32,
    /// Their `retrans`, which is right only for that `timeo`.
    pub nfs_retrans: u32,
}

impl Settings {
    /// Returns the settings of multipath, vdsm and NFS that fit an io_timeout.
    pub fn of(setting: &Setting, queue: Queue) -> Settings {
        let (io_timeout, mount) = (setting.io_timeout as u32, fitting_mount(setting));
        Settings {
            no_path_retry: setting.fitting_retries(queue),
            polling_interval: queue.timers.polling_interval,
            spm_watchdog_interval: 2 * io_timeout,
            nfs_timeo: mount.timeo,
            nfs_retrans: mount.retrans,
        }
    }
}

/// The comparison and the recommendation.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Answer {
    /// One row for each io_timeout.
    pub rows: Vec<Row>,
    /// The accepted number of lost leases in a host-year.
    pub accepted: f64,
    /// The recommended io_timeout, if there is one.
    pub recommended: Option<u32>,
    /// The reason for the recommendation, or the reason why there is none.
    pub why: String,
    /// The current io_timeout of the hosts.
    pub current: Current,
    /// The shortest io_timeout with which the hosts would have survived the outages seen, if there were any.
    pub survivor: Option<Survivor>,
    /// The other settings for the recommended io_timeout.
    pub settings: Option<Settings>,
    /// Whether the hosts use sanlock for shared LVM alone, so that the words leave out other products.
    #[serde(skip)]
    pub is_for_lvm: bool,
    /// Whether `tune` has chosen the watchdog timeout, and not the user.
    #[serde(skip)]
    pub is_watchdog_advised: bool,
    /// Whether the advice allows for the lockspace of a hosted engine's agents.
    #[serde(skip)]
    pub has_agents: bool,
    /// The watchdog timeout that the answer counts on, in seconds. `None`: the hosts have it by default, or by their
    /// logs.
    #[serde(skip)]
    pub watchdog_to_set: Option<u32>,
    /// The watchdog timeout before the change, in seconds. All rows have the one after it.
    #[serde(skip)]
    pub watchdog_today: f64,
    /// The user's cluster. `None`: it was not stated.
    #[serde(skip)]
    pub statement: Option<Statement>,
    /// The seconds that were added to the stated length of an outage, for the reconnect.
    #[serde(skip)]
    pub reconnect: f64,
    /// The tested advice for that cluster.
    #[serde(skip)]
    pub plan: Option<Plan>,
}

impl Answer {
    /// Whether the recommended io_timeout keeps the lost leases within the accepted rate, even at the upper end of the
    /// confidence interval. Otherwise it only survives the outages seen, or there is none.
    pub fn is_proven(&self) -> bool {
        self.recommended.is_some() && self.chosen_row().kills.is_some_and(|kills| kills.high <= self.accepted)
    }

    /// Returns the warning that an io_timeout needs with the watchdog timeout of this answer.
    pub fn warning_for(&self, io_timeout: u32) -> Option<String> {
        crate::advice::warning(io_timeout, self.current_row().setting.watchdog)
    }

    /// States the watchdog timeout before the change, in seconds, and rewords the reason for it.
    pub fn set_watchdog_today(&mut self, seconds: u32, outages: &Outages) {
        self.watchdog_today = seconds.into();
        self.why = reason(self, outages, ALL_SEEN);
    }

    /// Returns the timeouts before the change.
    pub(crate) fn today(&self) -> Setting {
        Setting { watchdog: self.watchdog_today, ..self.current_row().setting }
    }

    /// Returns the effects of those timeouts.
    pub(crate) fn todays_row(&self, outages: &Outages) -> Row {
        Row::of(self.today(), outages, &with_silent_ends(outages.logged(), self.current.seconds))
    }

    /// Rewords the reason so that it speaks only of these outages. Call this if the files show other failures, too, or
    /// have lines that were not understood.
    pub fn limit_to(&mut self, outages: &Outages) {
        self.why = reason(self, outages, "the outages that were recognised");
    }

    /// Replaces the recommendation. The caller must reword the reason.
    pub(crate) fn recommend(&mut self, io_timeout: Option<u32>, outages: &Outages) {
        let today = self.current_row().setting;
        let setting = io_timeout.map(|seconds| Setting { io_timeout: f64::from(seconds), ..today });
        if let Some(setting) = setting
            && let Err(index) = self.rows.binary_search_by(|row| row.setting.io_timeout.total_cmp(&setting.io_timeout))
        {
            let logged = with_silent_ends(outages.logged(), self.current.seconds);
            self.rows.insert(index, Row::of(setting, outages, &logged));
        }
        let queue = self.queue();
        self.rows.iter_mut().for_each(|row| row.most_retries = row.setting.most_retries(queue));
        self.recommended = io_timeout;
        self.settings = io_timeout.map(|seconds| Settings::of(&self.row(seconds).setting, queue));
    }

    /// States whether the hosts use sanlock for shared LVM alone, and fits the other settings to that.
    pub fn set_for_lvm(&mut self, is_for_lvm: bool, outages: &Outages) {
        self.is_for_lvm = is_for_lvm;
        self.recommend(self.recommended, outages);
    }

    /// States that the hosts also have the lockspace of a hosted engine's agents, and fits the other settings to that.
    pub fn add_agents(&mut self, outages: &Outages) {
        self.has_agents = true;
        self.rows.iter_mut().for_each(|row| row.setting = row.setting.beside_agents());
        self.recommend(self.recommended, outages);
    }

    /// States that a host has several lockspaces with the io_timeout of a row, and fits the other settings to that.
    pub fn add_second_lockspace(&mut self, outages: &Outages) {
        self.rows.iter_mut().for_each(|row| row.setting = row.setting.beside([row.setting.io_timeout]));
        self.recommend(self.recommended, outages);
    }

    /// Returns the longer watchdog timeout that goes with a longer io_timeout on the stated cluster. `None`: it needs none,
    /// cannot have one, or is refused that io_timeout anyway.
    pub fn watchdog_to_outlast(&self) -> Option<u32> {
        let statement = self.statement?;
        let setting = self.row(self.recommended.filter(|seconds| *seconds > self.current.seconds)?).setting;
        let can_set_it = statement.site.profile == scenarios::ProfileName::Sanlock51;
        if !statement.is_ovirt() || !can_set_it || setting.io_timeout > setting.longest_for_newcomers() {
            return None;
        }
        crate::configuration::watchdog_to_outlast(setting, statement.is_on_nfs()).map(|seconds| seconds as u32)
    }

    /// Returns the queue that the hosts have with the advice.
    pub fn queue(&self) -> Queue {
        Queue::new(PathTimers::USUAL, self.is_for_lvm)
    }

    /// Whether the recommendation changes the io_timeout of a host.
    pub(crate) fn changes_io_timeout(&self) -> bool {
        self.recommended.is_some_and(|io_timeout| io_timeout != self.current.seconds || self.current.differs)
    }

    /// Whether the user has stated that the hosts mount their storage, so that multipath plays no part.
    pub fn is_on_nfs(&self) -> bool {
        self.statement.is_some_and(|statement| statement.is_on_nfs())
    }

    /// Returns the row of the current io_timeout.
    pub fn current_row(&self) -> &Row {
        self.row(self.current.seconds)
    }

    /// Returns the row of the recommended io_timeout, or of the current one if none is recommended.
    pub fn chosen_row(&self) -> &Row {
        self.row(self.recommended.unwrap_or(self.current.seconds))
    }

    /// Returns the row of an io_timeout, which must be among those compared.
    fn row(&self, io_timeout: u32) -> &Row {
        self.rows.iter().find(|row| row.setting.io_timeout as u32 == io_timeout).expect("it is among those compared")
    }
}

/// Tries each whole second from [`Current::floor`] to the [`limit`] as io_timeout for these outages.
///
/// Recommends the shortest one that certainly keeps the lost leases within
/// `accepted` in a host-year, or else the shortest that survives the known outages. `watchdog` is the time from the
/// watchdog's last ping to the reset, in seconds.
pub fn answer(outages: &Outages, current: Current, watchdog: f64, accepted: f64) -> Answer {
    let logged = with_silent_ends(outages.logged(), current.seconds);
    let survived = |io_timeout: u32| logged.iter().filter(|outage| survives(io_timeout, outage)).count();
    let setting = |io_timeout: u32| Setting::with_watchdog(f64::from(io_timeout), watchdog);
    let row = |io_timeout: u32| Row::of(setting(io_timeout), outages, &logged);
    let advice = Advice::of(&logged, current.seconds);
    let survivor = advice.as_ref().map(|advice| Survivor {
        io_timeout: advice.io_timeout,
        outlasting: logged.len() - survived(advice.io_timeout),
        barely: advice.has_chance(),
    });
    // An io_timeout is proven if even the upper end of its interval is acceptable.
    let with_margin = outages.clone().longer_by(MARGIN);
    let is_proven =
        |io_timeout: &u32| with_margin.kills(&setting(*io_timeout)).is_some_and(|kills| kills.high <= accepted);
    let recommended = match outages {
        Outages::ToSurvive { .. } => {
            outages.advice(current.seconds).filter(|advice| advice.outlasting.is_none()).map(|advice| advice.io_timeout)
        }
        _ => (current.floor()..=limit(current.seconds)).find(is_proven).or(survivor.map(|found| found.io_timeout)),
    };
    let end_of_search = (recommended.is_none()
        && matches!(outages, Outages::Assumed { .. } | Outages::ToSurvive { .. }))
    .then(|| limit(current.seconds));
    let shown = candidates(current.seconds).into_iter().chain(recommended).chain(end_of_search);
    let mut rows = shown.collect::<BTreeSet<_>>().into_iter().map(row).collect::<Vec<_>>();
    // A longer io_timeout always delays the next owner. So it must reduce the number of lost leases.
    for index in 1..rows.len() {
        let better = rows[index - 1].kills.zip(rows[index].kills).is_none_or(|(before, now)| now.high < before.high);
        rows[index].pareto = better;
    }
    let mut answer = Answer {
        rows,
        accepted,
        recommended,
        why: String::new(),
        current,
        survivor,
        settings: recommended.map(|io_timeout| Settings::of(&setting(io_timeout), Queue::USUAL)),
        is_for_lvm: false,
        is_watchdog_advised: false,
        has_agents: false,
        watchdog_to_set: None,
        watchdog_today: watchdog,
        statement: None,
        reconnect: 0.0,
        plan: None,
    };
    answer.why = reason(&answer, outages, ALL_SEEN);
    answer
}

#[cfg(test)]
mod tests {
    use super::*;

    const YOURS: Current = Current { seconds: 10, stated: true, differs: false, slowest_io: None };

    fn seen(observed: f64, lengths: &[f64]) -> Outages {
        let outage = |length: &f64| Outage::between(0.0, *length);
        Outages::Seen { hosts: 1, observed, outages: lengths.iter().map(outage).collect() }
    }

    #[test]
    fn counts_have_their_exact_bounds() {
        let near = |found: (f64, f64), expected: (f64, f64)| {
            (found.0 - expected.0).abs() < 0.002 && (found.1 - expected.1).abs() < 0.002
        };
        // From the tables of Garwood's interval.
        assert!(near(poisson(1), (0.0253, 5.5716)) && near(poisson(10), (4.7954, 18.3904)));
        assert!(near(poisson(0), (0.0, 2.9957)));
        let (low, high) = poisson(100_000);
        assert!(99_000.0 < low && high < 101_000.0);
    }

    #[test]
    fn an_hour_without_an_outage_recommends_nothing() {
        let hour = answer(&seen(3_600.0, &[]), YOURS, 60.0, 0.1);
        assert_eq!(hour.recommended, None);
        assert!(
            hour.rows[1].kills.is_some_and(|kills| (25_000.0..27_000.0).contains(&kills.high)),
            "{:?}",
            hour.rows[1]
        );
        // After forty years without an outage, there is a recommendation.
        assert_eq!(answer(&seen(40.0 * YEAR, &[]), YOURS, 60.0, 0.1).recommended, Some(10));
    }

    #[test]
    fn what_would_have_survived_is_recommended_by_a_few_outages() {
        for (lengths, expected, outlasting) in [
            (&[5.0][..], 10, 0),
            (&[70.0], 13, 0),
            (&[70.0, 5.0, 130.0], 23, 0),
            // No io_timeout survives an outage of two hours.
            (&[7_200.0], 10, 1),
            (&[70.0, 7_200.0], 13, 1),
        ] {
            let answer = answer(&seen(3_600.0, lengths), YOURS, 60.0, 0.1);
            let survivor = answer.survivor.expect("there were outages");
            assert_eq!((answer.recommended, survivor.outlasting), (Some(expected), outlasting), "{lengths:?}");
        }
    }

    #[test]
    fn longer_outages_need_longer_timeouts() {
        let assumed = |text: &str| Outages::Assumed { rate: 12.0, length: text.parse().expect("well-formed") };
        let answer = |text| answer(&assumed(text), YOURS, 60.0, 0.1);
        assert_eq!(answer("50s").recommended, Some(10));
        assert_eq!(answer("100s").recommended, Some(18));
        let short = answer("5s");
        assert_eq!((short.recommended, short.rows[1].pareto), (Some(10), false));
        assert_eq!(answer("1000s").recommended, None);
    }

    #[test]
    fn other_settings_fit_the_io_timeout() {
        let settings = |io_timeout| Settings::of(&Setting::new(io_timeout), Queue::USUAL);
        let expected = Settings {
            no_path_retry: 16,
            polling_interval: 5,
            spm_watchdog_interval: 20,
            nfs_timeo: 100,
            nfs_retrans: 8,
        };
        assert_eq!(settings(10.0), expected);
        // vdsm recommends 32 for an io_timeout of 20, with which a host can be reset.
        assert_eq!((settings(20.0).no_path_retry, settings(25.0).no_path_retry), (29, 32));
    }
}
