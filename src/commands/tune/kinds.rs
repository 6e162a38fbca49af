//! `tune --leases`: shows the kinds of lease side by side, with the weak points of each.

use super::compared::Compared;
use harness::internal::misuse::Misuse;
use serde::Serialize;
use tune::answer::{Answer, Outages};
use tune::kinds::{self, Kind, RUNS};

/// The comparison, which is also the key `leases` of the JSON.
#[derive(Serialize)]
pub(super) struct Kinds {
    io_timeout: f64,
    outage_seconds: f64,
    /// The number of runs behind each figure.
    runs: u64,
    kinds: Vec<Kind>,
    /// Paragraphs about the weak points and the price of each kind.
    kinds_of_lease: Vec<String>,
}

impl Kinds {
    /// Runs all kinds with the recommended setting, or with today's if none is recommended.
    pub(super) fn run(answer: &Answer, outages: &Outages, jobs: usize) -> Result<Kinds, Misuse> {
        let setting = answer.chosen_row().setting;
        let outage_seconds = kinds::outage_seconds(outages, &setting);
        let kinds = kinds::compare(&setting, outage_seconds, jobs)
            .map_err(|bad| Misuse::new(format_args!("--leases: {}", bad.what)))?;
        let kinds_of_lease = explain::weak_points::of_kinds(&kinds.iter().map(Kind::format).collect::<Vec<_>>());
        Ok(Kinds { io_timeout: setting.io_timeout, outage_seconds, runs: RUNS, kinds, kinds_of_lease })
    }

    /// Returns the table. `is_verbose` lets its notes name each weak point.
    pub(super) fn table(&self, is_verbose: bool) -> Compared {
        let yes = |is: bool| if is { "yes" } else { "no" }.to_owned();
        let percent = |share: f64| format!("{:.0} %", 100.0 * share);
        let row = |kind: &Kind| {
            vec![
                if kind.caw { "caw" } else { "classic" }.to_owned(),
                yes(kind.timeout),
                yes(kind.watchdog),
                format!("{:.0} s", kind.join_seconds),
                kind.takeover_seconds.map_or("blocked".to_owned(), |seconds| format!("{seconds:.0} s")),
                percent(kind.killed),
                percent(kind.reset),
            ]
        };
        let heading = &["leases ", "timeout ", "watchdog ", "join", "takeover", "killed", "host reset"];
        let Kinds { io_timeout, outage_seconds, runs, .. } = self;
        let caption = format!(
            "sanlock 5 has classic leases, and leases that use the disk's compare-and-write command (caw). With a \
             timeout, the leases of a dead host expire. The table shows how long a host needs to join the cluster, \
             how long the takeover of a crashed host's lease takes, and how often an outage of {outage_seconds} s \
             kills the program that holds the lease, or lets the watchdog reset its host. Each figure is from {runs} \
             simulated runs with sanlock 5.1.1 and io_timeout {io_timeout}."
        );
        let rows = self.kinds.iter().map(row).collect();
        let formats = self.kinds.iter().map(Kind::format).collect::<Vec<_>>();
        let notes = if is_verbose { self.kinds_of_lease.clone() } else { kinds::cautions(&formats) };
        Compared { title: "The kinds of lease", caption, heading, rows, notes }
    }
}
