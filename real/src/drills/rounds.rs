//! Runs a drill: its steps, and then its round, with or without a trouble. After a round the programs are *at rest*, and
//! are measured.
//!
//! A *leak* is growth in each of [`LEAK_ROUNDS`] equal rounds. Growth in fewer rounds may be a cache or a pool.

use super::bench::{Bench, SECOND, Stop};
use super::steps::{self, Demand};
use super::{Drill, DrillFinding, DrillReport, Flaw, IoTrouble, REPEAT, Trouble};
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
        (Ok(()), None) if !drill.is_repeatable => {}
        (Ok(()), None) => {
            // One more round comes first, because something that shrinks once would hide a leak.
            let mut round = |bench: &mut Bench<'_>| steps::run(bench, &drill.round, Demand::Results);
            let checked = round(&mut bench).and_then(|()| check_for_leaks(&mut bench, &mut round));
            checked.err().into_iter().for_each(|stop| report.add(drill, stop, &bench, ""));
        }
        // The drill without the trouble reports that, unless a lapse has ended it before.
        (Err(_), Some(_)) if bench.lapses.is_empty() => {}
        (Err(stop), _) => report.add(drill, stop, &bench, ""),
    }
    report
}

/// Carries out the steps before the round.
fn prepare(bench: &mut Bench<'_>, drill: &Drill) -> Result<(), Stop> {
    steps::run(bench, &drill.steps, first_demand(drill))?;
    bench.first_steps = bench.transcript.len();
    bench.losses.clear();
    Ok(())
}

/// Carries out the steps of a drill and its first round.
fn begin(bench: &mut Bench<'_>, drill: &Drill) -> Result<(), Stop> {
    prepare(bench, drill)?;
    steps::run(bench, &drill.round, first_demand(drill))
}

/// A wrong result can be accepted, so it must not keep the troubles from striking.
fn first_demand(drill: &Drill) -> Demand {
    if drill.has_trouble() { Demand::Rehearsal } else { Demand::Results }
}

/// Lets the trouble strike at each of its places in turn. After a finding, goes on with new programs.
fn sweep<'a>(
    sanlock: &'a Sanlock,
    drill: &Drill,
    (trouble, words): (Trouble, &str),
    mut bench: Bench<'a>,
    report: &mut DrillReport,
) {
    let round = Round { drill, trouble, usual_losses: std::mem::take(&mut bench.losses) };
    let lapses = bench.lapses.clone();
    let mut is_spent = !drill.is_repeatable;
    for nth in 1..=PLACES_MAX {
        if is_spent {
            bench = Bench::new(sanlock);
            bench.lapses.clone_from(&lapses);
            let begun = if drill.is_repeatable { begin(&mut bench, drill) } else { prepare(&mut bench, drill) };
            if begun.is_err() {
                return;
            }
        }
        let result = match drill.is_repeatable {
            true => check_for_leaks(&mut bench, &mut |bench| round.with_recovery(bench, nth)),
            false => round.troubled(&mut bench, nth),
        };
        is_spent = !drill.is_repeatable || result.is_err();
        if let Err(stop) = result {
            let step = steps::action_of(bench.struck.unwrap_or(bench.step));
            report.add(drill, stop, &bench, &format!(". Before that, {words} in `{step}`"));
        } else if bench.struck.is_none() {
            return;
        }
    }
}

struct Round<'a> {
    drill: &'a Drill,
    trouble: Trouble,
    /// The kills and resets that the round has without a trouble.
    usual_losses: Vec<String>,
}

impl Round<'_> {
    fn run(&self, bench: &mut Bench<'_>, demand: Demand) -> Result<(), Stop> {
        bench.losses.clear();
        let result = steps::run(bench, &self.drill.round, demand);
        let loss = bench.losses.iter().find(|loss| !self.usual_losses.contains(loss));
        match (loss, &result) {
            (Some(loss), Ok(()) | Err(Stop { flaw: Flaw::WrongResult, .. })) => {
                Err(Stop::new(Flaw::LostLease, loss.clone()))
            }
            _ => result,
        }
    }

    /// Lets the trouble strike at its `nth` place.
    fn troubled(&self, bench: &mut Bench<'_>, nth: u32) -> Result<(), Stop> {
        bench.plan(Some((self.trouble, nth)));
        self.run(bench, if self.trouble.is_harmless() { Demand::Results } else { Demand::Answers })?;
        bench.plan(None);
        Ok(())
    }

    /// Also checks that the programs recover: the next round, or else the one after it, must have the usual results.
    fn with_recovery(&self, bench: &mut Bench<'_>, nth: u32) -> Result<(), Stop> {
        self.troubled(bench, nth)?;
        if self.trouble == Trouble::Io(IoTrouble::OutlivesClient) {
            // No step has waited for the command of the killed client.
            bench.pass_until(bench.now + SECOND, &|_| false)?;
        }
        if self.trouble.is_harmless() || bench.struck.is_none() {
            return Ok(());
        }
        bench.has_deviated = false;
        self.run(bench, Demand::Answers)?;
        if bench.has_deviated { self.run(bench, Demand::Results) } else { Ok(()) }
    }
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
    /// Adds a finding, unless one of its rank has the same step. `cause` ends its headline.
    fn add(&mut self, drill: &Drill, stop: Stop, bench: &Bench<'_>, cause: &str) {
        let Stop { flaw, what, report } = stop;
        let is_leak = matches!(flaw, Flaw::DescriptorLeak | Flaw::MemoryLeak);
        let step = bench.struck.unwrap_or(if is_leak { REPEAT } else { bench.step });
        let is_undefined =
            matches!(flaw, Flaw::WrongResult | Flaw::TwoOwners | Flaw::WrongGrant) && drill.undefined.contains(&step);
        let is_alike = |other: &DrillFinding| other.step == step && other.flaw.is_violation() == flaw.is_violation();
        let is_marked =
            drill.known.contains(&step) || bench.sanlock.meets("sanlock-5") && drill.known_in_5.contains(&step);
        if !is_undefined && !self.findings.iter().any(is_alike) {
            self.findings.push(DrillFinding {
                flaw,
                step,
                headline: what + cause,
                transcript: bench.transcript.clone(),
                details: if report.is_empty() { bench.logs() } else { report },
                is_known: is_marked && !flaw.is_violation(),
            });
        }
    }
}
