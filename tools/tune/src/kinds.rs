//! Compares the kinds of lease of sanlock 5 at one setting, by runs of the engine under `sanlock_5_1`.
//!
//! Each kind runs two scenarios, in which host A holds a lease. In one, A loses power and B asks for the lease. In the
//! other, A loses its storage for a while. Nobody fences A or marks it dead. No kind is recommended: the runs have none
//! of the faults that the weak points need.

use crate::answer::Outages;
use crate::formulas::Setting;
use lease_core::format::LeaseFormat;
use model::harm::RunHarm;
use model::{Event, Instant, Sink};
use scenarios::{BadScenario, Case, Loss, ProfileName, RunRequest, Scenario, Tested, Wait};
use serde::Serialize;

/// The number of seeds for each kind and scenario.
pub const RUNS: u64 = 50;

/// The longest outage that is run, in seconds. A longer one changes no result.
const OUTAGE_MAX: f64 = 10_000.0;

/// What the runs have shown for one kind of lease.
#[derive(Clone, PartialEq, Debug, Serialize)]
#[non_exhaustive]
pub struct Kind {
    /// Whether the leases use compare-and-write.
    pub caw: bool,
    /// Whether they expire.
    pub timeout: bool,
    /// Whether hosts join with their watchdog.
    pub watchdog: bool,
    /// The median time that the first join of a host takes.
    pub join_seconds: f64,
    /// The median time from the crash of the owner to the next owner. `None`: the lease stayed blocked.
    pub takeover_seconds: Option<f64>,
    /// The share of the outages in which sanlock killed the program.
    pub killed: f64,
    /// The share of the outages in which the watchdog reset the host.
    pub reset: f64,
}

impl Kind {
    /// Returns the format of such leases.
    pub fn format(&self) -> LeaseFormat {
        LeaseFormat::Sanlock5 { caw: self.caw, timeout: self.timeout }
    }
}

/// Returns paragraphs about what a comparison of leases in these formats does not show. They name no weak point.
pub fn cautions(formats: &[LeaseFormat]) -> Vec<String> {
    let mut paragraphs = Vec::new();
    if formats.iter().any(|format| !format.has_timeout()) {
        paragraphs.push(
            "Without a timeout, the leases of a dead host stay blocked until somebody switches it off or cuts it off \
             from the storage, and then marks it dead. Marking a running host dead can give a lease two owners."
                .to_owned(),
        );
    }
    paragraphs.push(
        "There are two kinds of lease. \"caw\" stands for compare-and-write leases, which sanlock 5 creates by \
         default if the disk supports that SCSI command. \"classic\" stands for the leases of sanlock 3, which \
         sanlock 5 can still use. sanlock 5.1.1 has known bugs with each kind of lease, and some can give a lease \
         two owners. These runs may not trigger them; --verbose lists the bugs. To change the kind, leases must be \
         reformatted, which is safe only while no host uses them. Compare-and-write leases, and leases without a \
         timeout, need sanlock 5 on all hosts."
            .to_owned(),
    );
    paragraphs
}

/// Returns the length of the outage to run, in seconds: the longest that is logged or assumed. If there is no longest,
/// returns one that outlasts both the leases and the watchdog.
pub fn outage_seconds(outages: &Outages, setting: &Setting) -> f64 {
    let known = outages.longest_known();
    known.unwrap_or(setting.lost_after() + setting.watchdog + 60.0).ceil().clamp(1.0, OUTAGE_MAX)
}

/// Runs each kind of lease, with an outage of `outage` seconds. `jobs` is the number of threads.
///
/// # Errors
///
/// Returns an error if no host can have this setting.
pub fn compare(setting: &Setting, outage: f64, jobs: usize) -> Result<Vec<Kind>, BadScenario> {
    let mut kinds = Vec::new();
    // Only leases without a timeout are safe without a watchdog.
    for (timeout, watchdog) in [(true, true), (false, true), (false, false)] {
        for caw in [false, true] {
            let run = |outage| {
                scenario(setting, (caw, timeout, watchdog), outage).and_then(|parsed| Observed::run_all(&parsed, jobs))
            };
            let (crashes, outages) = (run(None)?, run(Some(outage))?);
            let takeovers = crashes.iter().map(Observed::takeover).collect::<Option<Vec<_>>>();
            kinds.push(Kind {
                caw,
                timeout,
                watchdog,
                join_seconds: median_seconds(crashes.iter().filter_map(|run| run.join).collect()),
                takeover_seconds: takeovers.map(median_seconds),
                killed: share(&outages, |run| run.harm.has_lost_leases),
                reset: share(&outages, |run| !run.harm.resets.is_empty()),
            });
        }
    }
    Ok(kinds)
}

pub(crate) fn share(runs: &[Observed], has: fn(&Observed) -> bool) -> f64 {
    runs.iter().filter(|run| has(run)).count() as f64 / runs.len() as f64
}

/// Returns the median of times in microseconds, in seconds. Not a number if there are none.
pub(crate) fn median_seconds(mut micros: Vec<u64>) -> f64 {
    micros.sort_unstable();
    micros.get(micros.len() / 2).map_or(f64::NAN, |micros| *micros as f64 / 1e6)
}

/// Returns the scenario in which A loses its storage for `outage` seconds, or else its power, at any time between two
/// renewals.
fn scenario(
    setting: &Setting,
    (caw, timeout, watchdog): (bool, bool, bool),
    outage: Option<f64>,
) -> Result<Scenario, BadScenario> {
    let (n, period) = (setting.io_timeout, setting.period());
    // By then, the hosts have joined and have seen each other.
    let joined = 8.0 * n + 50.0;
    let (first, last) = (joined + 20.0, joined + 20.0 + period);
    let event = |at: String, host: &str, what: &str| format!("[[event]]\nat = \"{at}\"\nhost = \"{host}\"\n{what}\n");
    let failure = match outage {
        Some(lasts) => event(format!("{first}s..{last}s"), "A", &format!("do = \"cut\"\nlasts = \"{lasts}s\"")),
        None => {
            event(format!("{first}s..{last}s"), "A", "do = \"power-loss\"")
                + &event(format!("{last}s"), "B", "do = \"spawn\"")
                // B is refused while its last look shows a renewal. It must ask later than that, but before A counts as
                // dead.
                + &event(format!("{}s", last + 2.0 * period + 1.0), "B", "do = \"acquire\"")
        }
    };
    let text = format!(
        "# The owner of a lease fails.\n[cluster]\nhosts = 2\nio_timeout = {n}\nstarts = \"0s..1s\"\nwatchdog = {}\n\
         test_interval = {}\nkill_grace = {}\n\
         [[lockspace]]\nformat = \"sanlock-5\"\nleases = \"{}\"\ntimeout = {timeout}\n[workload]\nprocesses = 0\n\
         {}{}{failure}\
         [run]\nduration = \"{}s\"\nheal = false\n",
        if watchdog { setting.watchdog.to_string() } else { "false".to_owned() },
        setting.test_interval(),
        setting.kill_grace(),
        if caw { "caw" } else { "classic" },
        event(format!("{joined}s"), "A", "do = \"spawn\""),
        event(format!("{}s", joined + 1.0), "A", "do = \"acquire\""),
        last + outage.unwrap_or(0.0) + 2.0 * (setting.lost_after() + setting.watchdog),
    );
    Scenario::parse("kinds", "a failure of the owner", &text)
}

/// What one run has shown. Times are in microseconds.
#[derive(Default)]
pub(crate) struct Observed {
    /// The first request of the run, which is a join: the host, and when it asked.
    asked: Option<(model::setup::Host, Instant)>,
    join: Option<u64>,
    losses: Vec<Loss>,
    pub(crate) harm: RunHarm,
}

impl Observed {
    /// Runs all seeds to their ends, whatever property they violate. `jobs` is the number of threads.
    pub(crate) fn run_all(scenario: &Scenario, jobs: usize) -> Result<Vec<Observed>, BadScenario> {
        let experiment = scenarios::Experiment::of(scenario, ProfileName::Sanlock51);
        let runs = experiment.sample(scenarios::RunKind::Plain, 0..RUNS, scenarios::Runner::new(jobs), |case| {
            let mut observed = Observed::default();
            let report = RunRequest::of(&Case { blind: true, ..case }).sink(&mut observed).run();
            Some((observed, report))
        });
        let (mut tested, mut all) = (Tested::default(), Vec::new());
        for (observed, report) in runs {
            tested.add(scenario, &report);
            all.push(Observed { losses: report.outcome.losses, harm: report.harm, ..observed });
        }
        tested.require_all(scenario)?;
        Ok(all)
    }

    /// Returns the time from the first loss of the lease to its next owner. `None`: there was none.
    fn takeover(&self) -> Option<u64> {
        if let Wait::Over(micros) = self.losses.first()?.wait { Some(micros) } else { None }
    }
}

impl Sink for Observed {
    fn event(&mut self, at: Instant, event: &Event) {
        match (event, self.asked) {
            (Event::Asked { host, .. }, None) => self.asked = Some((*host, at)),
            (Event::Told { host, .. }, Some((first, since))) if *host == first => {
                self.join.get_or_insert(at.micros_since(since));
            }
            _ => {}
        }
    }
}
