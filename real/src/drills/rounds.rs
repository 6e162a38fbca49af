//! Runs a drill: its steps, and then its round, with or without a trouble. After a round the programs are *at rest*, and
//! are measured.
//!
//! A *leak* is growth in each of [`LEAK_ROUNDS`] equal rounds. Growth in fewer rounds may be a cache or a pool.

use super::bench::{Bench, SECOND, Stop};
use super::steps::{self, Demand};
use super::{Drill, DrillFinding, DrillReport, Flaw, REPEAT, Trouble};
use crate::build::Sanlock;
use crate::system::notes::Usage;
use std::collections::BTreeMap;

const LEAK_ROUNDS: usize = 3;
/// No round has more places for one trouble.
const PLACES_MAX: u32 = 400;

/// What each process uses, by its name in the drill.
type Usages = BTreeMap<String, Usage>;

impl Sanlock {
    /// Runs a drill with this build. The report is empty if the drill does not suit the build: see [`Drill::suits`].
    pub fn drill(&self, drill: &Drill) -> DrillReport {
        if drill.suits(self) { run(self, drill) } else { DrillReport::default() }
    }
}

fn run(sanlock: &Sanlock, drill: &Drill) -> DrillReport {
    let mut report = DrillReport::default();
    let mut bench = Bench::new(sanlock);
    let begun = begin(&mut bench, drill);
    report.transcript.clone_from(&bench.transcript);
    match (begun, drill.trouble) {
        (Ok(()), Some(trouble)) => sweep(sanlock, drill, trouble, bench, &mut report),
        (Ok(()), None) if drill.round.is_empty() => {}
        (Ok(()), None) => {
            // One more round comes first, because something that shrinks once would hide a leak.
            let mut round = |bench: &mut Bench<'_>| steps::run(bench, &drill.round, Demand::Results);
            let checked = round(&mut bench).and_then(|()| check_for_leaks(&mut bench, &mut round));
            checked.err().into_iter().for_each(|stop| report.add(drill, stop, &bench, ""));
        }
        // The drill without the trouble reports that.
        (Err(_), Some(_)) => {}
        (Err(stop), None) => report.add(drill, stop, &bench, ""),
    }
    report
}

/// Carries out the steps of a drill and its first round.
fn begin(bench: &mut Bench<'_>, drill: &Drill) -> Result<(), Stop> {
    steps::run(bench, &drill.steps, Demand::Results)?;
    bench.first_steps = bench.transcript.len();
    steps::run(bench, &drill.round, Demand::Results)
}

/// Lets the trouble strike at each of its places in turn. After a finding, goes on with new programs.
fn sweep<'a>(
    sanlock: &'a Sanlock,
    drill: &Drill,
    (trouble, words): (Trouble, &str),
    mut bench: Bench<'a>,
    report: &mut DrillReport,
) {
    for nth in 1..=PLACES_MAX {
        if let Err(stop) = check_for_leaks(&mut bench, &mut |bench| troubled_round(bench, drill, trouble, nth)) {
            let step = steps::action_of(bench.struck.unwrap_or(bench.step));
            report.add(drill, stop, &bench, &format!(". Before that, {words} in `{step}`"));
            bench = Bench::new(sanlock);
            if begin(&mut bench, drill).is_err() {
                return;
            }
        } else if bench.struck.is_none() {
            return;
        }
    }
}

/// Carries out a round in which the trouble strikes at its `nth` place, and checks that the programs recover: the next
/// round, or else the one after it, must have the usual results.
fn troubled_round(bench: &mut Bench<'_>, drill: &Drill, trouble: Trouble, nth: u32) -> Result<(), Stop> {
    bench.plan(Some((trouble, nth)));
    steps::run(bench, &drill.round, if trouble.is_harmless() { Demand::Results } else { Demand::Answers })?;
    bench.plan(None);
    if trouble == Trouble::Killed {
        // No step has waited for the command of the killed client.
        bench.pass_until(bench.now + SECOND, &|_| false)?;
    }
    if trouble.is_harmless() || bench.struck.is_none() {
        return Ok(());
    }
    bench.has_deviated = false;
    steps::run(bench, &drill.round, Demand::Answers)?;
    if bench.has_deviated { steps::run(bench, &drill.round, Demand::Results) } else { Ok(()) }
}

/// Carries out `round` until no process has grown in all rounds so far. Fails if one has in [`LEAK_ROUNDS`] rounds.
fn check_for_leaks(
    bench: &mut Bench<'_>,
    round: &mut dyn FnMut(&mut Bench<'_>) -> Result<(), Stop>,
) -> Result<(), Stop> {
    let mut measured = vec![bench.measure()?];
    loop {
        bench.transcript.truncate(bench.first_steps);
        round(bench)?;
        measured.push(bench.measure()?);
        match growth(&measured) {
            None => return Ok(()),
            Some(leak) if measured.len() > LEAK_ROUNDS => return Err(leak),
            Some(_) => {}
        }
    }
}

/// Describes the first quantity that has grown from each measurement to the next. `None`: there is none.
fn growth(measured: &[Usages]) -> Option<Stop> {
    measured[0].keys().find_map(|name| {
        let grown = |flaw, unit, quantity: fn(&Usage) -> u64| {
            let series = measured.iter().map(|usages| usages.get(name).map(quantity)).collect::<Option<Vec<_>>>()?;
            series.is_sorted_by(|earlier, later| earlier < later).then(|| {
                let series = series.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
                Stop::new(flaw, format!("{name} leaks: at rest after each round, it has {series} {unit}"))
            })
        };
        grown(Flaw::DescriptorLeak, "descriptors", |usage| usage.descriptors)
            .or_else(|| grown(Flaw::MemoryLeak, "bytes of memory", |usage| usage.memory))
    })
}

impl DrillReport {
    /// Adds a finding, unless one has the same step. `cause` ends its headline.
    fn add(&mut self, drill: &Drill, stop: Stop, bench: &Bench<'_>, cause: &str) {
        let Stop { flaw, what, report } = stop;
        let is_leak = matches!(flaw, Flaw::DescriptorLeak | Flaw::MemoryLeak);
        let step = bench.struck.unwrap_or(if is_leak { REPEAT } else { bench.step });
        let is_undefined = flaw == Flaw::WrongResult && drill.undefined.contains(&step);
        if !is_undefined && self.findings.iter().all(|finding| finding.step != step) {
            self.findings.push(DrillFinding {
                flaw,
                step,
                headline: what + cause,
                transcript: bench.transcript.clone(),
                details: if report.is_empty() { bench.log.iter().cloned().collect() } else { report },
                is_known: drill.known.contains(&step)
                    || bench.sanlock.meets("sanlock-5") && drill.known_in_5.contains(&step),
            });
        }
    }
}
