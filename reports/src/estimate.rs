//! The answer of `simulate --estimate`: the probability of a violation per run, its interval, and the fault rates for
//! which it holds.
//!
//! Each seed gives one independent [`Tree`] of runs, whose weight estimates the probability. Most weights are zero, so
//! their mean is far from normally distributed. The interval is therefore that of Clopper and Pearson for as many plain
//! seeds as would be equally exact (E. Korn and B. Graubard, "Confidence intervals for proportions with small expected
//! number of positive counts estimated from survey data", 1998).

use crate::confidence::{LEVEL, Share, interval_of_weighted, percent};
use crate::outcome::rule_in_words;
use lease_core::printable::shown;
use model::history::Property;
use scenarios::{Mix, ProfileName, Range, Scenario, Tree, Trigger};
use serde::Serialize;
use std::fmt::Write as _;
use text::number::{counted, grouped, length};

/// With fewer violations than this among the equally exact plain seeds, one more tree can change the estimate much.
const FEW_VIOLATIONS: f64 = 10.0;

/// The sums over the trees of one scenario.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
#[non_exhaustive]
pub struct Trees {
    /// How many trees there are: one for each seed.
    pub seeds: u64,
    /// How many runs they have.
    pub runs: u64,
    /// How many of these have a violation.
    pub violating: u64,
    weights: f64,
    squares: f64,
}

/// A probability with its interval.
#[derive(Clone, Copy, PartialEq, Debug, Serialize)]
#[non_exhaustive]
pub struct Probability {
    /// The estimate. Zero: no run had a violation.
    pub probability: f64,
    /// The lower end of the interval.
    pub low: f64,
    /// The upper end of the interval.
    pub high: f64,
    /// The confidence that the interval contains the probability.
    pub level: f64,
    /// How many plain seeds would be equally exact.
    pub like_plain_seeds: u64,
}

impl Trees {
    /// Adds the tree of one more seed.
    pub fn add(&mut self, tree: &Tree) {
        self.seeds += 1;
        self.runs += tree.runs;
        self.violating += tree.violating;
        self.weights += tree.weight;
        self.squares += tree.weight * tree.weight;
    }

    /// Returns the estimate. `None`: there is no tree.
    pub fn probability(&self) -> Option<Probability> {
        if self.seeds == 0 {
            return None;
        }
        let seeds = self.seeds as f64;
        if self.violating == 0 {
            // The trunks are plain seeds, so their bound holds. What the other runs add to it is not known.
            let Share { low, high, level, .. } = Share::of(0, self.seeds);
            return Some(Probability { probability: 0.0, low, high, level, like_plain_seeds: self.seeds });
        }
        let mean = self.weights / seeds;
        let (probability, variance) = (mean.min(1.0), (self.squares / seeds - mean * mean) / (seeds - 1.0));
        let is_measured = variance > 0.0 && variance.is_finite() && probability < 1.0;
        let plain = if is_measured { (probability * (1.0 - probability) / variance).max(1.0) } else { seeds };
        let (low, high) = interval_of_weighted(probability * plain, plain, LEVEL);
        Some(Probability { probability, low, high, level: LEVEL, like_plain_seeds: plain.round() as u64 })
    }
}

/// How often a scenario lets a fault happen.
#[derive(Serialize)]
struct Rate {
    fault: &'static str,
    /// For a timed fault: the range of the mean time between two of them, in microseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    every_micros: Option<[u64; 2]>,
    /// For any other fault: the range of the number of occasions in which it happens once.
    #[serde(skip_serializing_if = "Option::is_none")]
    one_in: Option<[u64; 2]>,
    lasts_micros: [u64; 2],
    #[serde(skip)]
    occasions: &'static str,
}

/// The estimate for one scenario under one profile.
#[derive(Serialize)]
pub struct Estimate {
    scenario: String,
    profile: &'static str,
    /// `None`: a violation of any property counts.
    property: Option<&'static str>,
    #[serde(flatten)]
    probability: Probability,
    seeds: u64,
    runs: u64,
    violating_runs: u64,
    /// The command that shows one run with a violation.
    again: Option<String>,
    duration_micros: [u64; 2],
    /// How many events the scenario prescribes.
    events: usize,
    /// Whether seeds switch faults off and change their rates.
    is_mixed: bool,
    rates: Vec<Rate>,
}

fn ends(range: Range) -> [u64; 2] {
    [range.low, range.high]
}

fn span([low, high]: [u64; 2], words: fn(u64) -> String) -> String {
    let (low, high) = (words(low), words(high));
    if low == high { low } else { format!("{low} to {high}") }
}

/// Writes a probability as "1 in 1,200", with two significant digits. If it is `near` a large one, in percent.
fn odds(probability: f64, near: f64) -> String {
    if near >= 0.05 {
        return percent(probability);
    }
    let one_in = 1.0 / probability;
    let unit = 10_f64.powi(one_in.log10() as i32 - 1);
    format!("1 in {}", grouped(((one_in / unit).round() * unit) as u64))
}

impl Estimate {
    /// Sums up the trees of a scenario. `again` shows one of their violations. `None`: there is no tree.
    pub fn new(
        (scenario, profile): (&Scenario, ProfileName),
        property: Option<Property>,
        trees: &Trees,
        again: Option<String>,
    ) -> Option<Estimate> {
        let wishes = scenario.faults.iter().filter_map(|(fault, wish)| Some((fault, wish?)));
        let rates = wishes.filter(|(_, wish)| wish.only.is_none_or(|only| only == profile)).map(|(fault, wish)| Rate {
            fault: fault.id(),
            every_micros: (fault.trigger() == Trigger::Timed).then_some(ends(wish.rate)),
            one_in: (fault.trigger() != Trigger::Timed).then_some(ends(wish.rate)),
            lasts_micros: ends(wish.lasts),
            occasions: if fault.trigger() == Trigger::Io { "I/Os" } else { "occasions" },
        });
        Some(Estimate {
            scenario: scenario.name.clone(),
            profile: profile.id(),
            property: property.map(Property::id),
            probability: trees.probability()?,
            seeds: trees.seeds,
            runs: trees.runs,
            violating_runs: trees.violating,
            again,
            duration_micros: ends(scenario.run.duration),
            events: scenario.script.len(),
            is_mixed: scenario.mix != Mix::Uniform,
            rates: rates.collect(),
        })
    }

    /// Returns the first line of the answer, without its full stop.
    pub fn headline(&self) -> String {
        let rule = self.property.and_then(Property::from_id).map_or("a safety invariant".to_owned(), rule_in_words);
        let (Probability { probability, high, .. }, scenario) = (self.probability, shown(&self.scenario));
        match self.violating_runs {
            0 => format!("No run of {scenario} violated {rule}. The chance per run is below {}", odds(high, high)),
            _ => format!("In {scenario}, the chance that a run violates {rule} is about {}", odds(probability, high)),
        }
    }

    /// Returns the interval, the work behind it, and what it assumes.
    pub fn evidence(&self) -> String {
        let mut text = self.precision();
        if let Some(again) = &self.again {
            let _ = writeln!(text, "This command shows one of the runs that failed.\nAgain: {again}");
        }
        text + "\n" + &self.assumptions()
    }

    /// Says how the estimate was made, and how exact it is.
    fn precision(&self) -> String {
        let Probability { probability, low, high, like_plain_seeds, .. } = self.probability;
        let (begun, all) = (counted(self.seeds, "run"), counted(self.runs, "run"));
        let work = format!("leaselab started {begun} and copied those that came close to a failure, for {all} in all.");
        if self.violating_runs == 0 {
            return format!("{work} The bound has a confidence of 95 %, and does not count the copies.\n");
        }
        let mut text = format!(
            "{work} Of these, {} failed; a copy counts only as a fraction of a run. With 95 % confidence the chance is \
             between {} and {}. The same precision would take {}.\n",
            grouped(self.violating_runs),
            odds(low, high),
            odds(high, high),
            counted(like_plain_seeds, "ordinary run")
        );
        if probability * (like_plain_seeds as f64) < FEW_VIOLATIONS {
            text += "The estimate rests on few runs, so it may be too low. For more runs, raise --seeds, or give a \
                     time with --budget.\n";
        }
        text
    }

    /// Says for which runs and faults the estimate holds.
    fn assumptions(&self) -> String {
        let mut text = format!("The figure holds for runs of {}", span(self.duration_micros, length));
        if self.events > 0 {
            let events = counted(self.events as u64, "event");
            let _ = write!(text, ", in each of which the scenario's {events} can happen");
        }
        text += match (self.rates.is_empty(), self.is_mixed) {
            (true, _) => ".\n",
            (false, false) => ", with these faults:\n",
            (false, true) => ", with these faults. A run may leave some out, and vary their rates:\n",
        };
        for Rate { fault, every_micros, one_in, lasts_micros, occasions } in &self.rates {
            let every = every_micros.map(|every| format!("every {}", span(every, length)));
            let one_in = one_in.map(|one_in| format!("once in {} {occasions}", span(one_in, grouped)));
            let lasts =
                if lasts_micros[1] > 0 { format!(", for {}", span(*lasts_micros, length)) } else { String::new() };
            let _ = writeln!(text, "  {fault}: {}{lasts}", every.or(one_in).unwrap_or_default());
        }
        text + "A real cluster has far fewer faults than most scenarios, so this is not its risk.\n"
    }
}

/// Writes estimates as JSON of the format `leaselab-estimate`, version 1.
pub fn json(estimates: &[Estimate]) -> String {
    let all = serde_json::json!({"format": "leaselab-estimate", "version": 1, "estimates": estimates});
    format!("{all:#}\n")
}
