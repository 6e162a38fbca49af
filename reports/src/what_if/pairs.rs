//! Compares columns in pairs: seed by seed, and for each VM, volume or lease.
//!
//! All columns run the same seeds, so most of the chance cancels out in the difference of two runs. And two VMs may
//! have quite different downtimes, so that the median of both says little about either.
//!
//! If two settings do the same harm, each seed's difference is as likely to be positive as negative. The sum of the
//! differences then has the sum of their squares as its variance, whatever their distribution. A difference is *clear*
//! if the sum is too far from zero for that, or if enough seeds differ and all in one direction. Either takes at least
//! eight seeds that differ.

use super::{Column, Comparison, Estimate};
use crate::account::Harm;
use model::Setup;
use model::holders::Protected;
use scenarios::Wait;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// A clear sum is at least the root of this many variances away from zero. Chance gets there in about 0.6 % of all
/// cases, so in about 5 % at most for any of the eight kinds of harm that a cluster can have.
const VARIANCES: f64 = 7.5;
/// A smaller difference of downtimes does not count, however regular it is. In seconds.
const DOWNTIME_MIN: f64 = 1.0;
/// A sentence names at most this many things that gain, and as many that lose.
const NAMES_MAX: usize = 3;

/// A kind of harm.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Kind {
    TwoOwnersSeconds,
    SplitBrains,
    NeverJoined,
    BreaksLimits,
    Resets,
    Killed,
    LostLeases,
    UnlockedWrites,
    Paused,
    FailedWrites,
    StillDown,
    DowntimeSeconds,
}

impl Kind {
    pub(super) const ALL: [Kind; 12] = [
        Kind::TwoOwnersSeconds,
        Kind::SplitBrains,
        Kind::NeverJoined,
        Kind::BreaksLimits,
        Kind::Resets,
        Kind::Killed,
        Kind::LostLeases,
        Kind::UnlockedWrites,
        Kind::Paused,
        Kind::FailedWrites,
        Kind::StillDown,
        Kind::DowntimeSeconds,
    ];

    /// Whether a column has none of this harm.
    pub(super) fn is_absent(self, column: &Column) -> bool {
        let is_zero = |estimate: Estimate| estimate.value == 0.0;
        match self {
            Kind::TwoOwnersSeconds => is_zero(column.two_owners_seconds),
            Kind::SplitBrains => is_zero(column.split_brains),
            Kind::BreaksLimits => column.runs_breaking_limits.unwrap_or(0) == 0,
            Kind::NeverJoined => is_zero(column.never_joined),
            Kind::UnlockedWrites => column.unlocked_writes.is_none_or(is_zero),
            Kind::Resets => is_zero(column.resets),
            Kind::Killed => is_zero(column.killed),
            Kind::LostLeases => is_zero(column.lost_leases),
            Kind::Paused => is_zero(column.paused),
            Kind::FailedWrites => column.volumes_with_failed_writes.is_none_or(is_zero),
            Kind::StillDown => is_zero(column.still_down),
            Kind::DowntimeSeconds => column.downtime_median_seconds.is_none(),
        }
    }

    /// Returns the words for a column with none of this harm, with the least of all, and with less than another one.
    pub(super) fn words(self, things: &str) -> [String; 3] {
        let fewer =
            |verb: &str, what: &str| ["no", "the fewest", "fewer"].map(|amount| format!("{verb} {amount} {what}"));
        let shorter = |time: &str| ["no", "the shortest", "a shorter"].map(|amount| format!("has {amount} {time}"));
        match self {
            Kind::TwoOwnersSeconds => shorter("time with two owners"),
            Kind::SplitBrains => fewer("has", "split brains"),
            Kind::BreaksLimits => fewer("exceeds the scenario's limits in", "runs"),
            Kind::NeverJoined => fewer("has", "failed joins"),
            Kind::UnlockedWrites => fewer("has", "writes without a lock"),
            Kind::Resets => fewer("resets", "hosts"),
            Kind::Killed => fewer("kills", things),
            Kind::LostLeases => fewer("loses", "leases"),
            Kind::Paused => fewer("pauses", "VMs"),
            Kind::FailedWrites => fewer("has", "volumes with failed writes"),
            Kind::StillDown => fewer("leaves", &format!("{things} down")),
            Kind::DowntimeSeconds => shorter("downtime"),
        }
    }

    /// Returns this harm of a run, by what has suffered it. `None` stands for the whole cluster.
    fn amounts(self, run: &Harm) -> BTreeMap<Option<Protected>, Wait> {
        let of_cluster = |amount: u64| BTreeMap::from([(None, Wait::Over(amount))]);
        let downtimes = || run.details.total_downtimes().into_iter();
        match self {
            Kind::TwoOwnersSeconds => of_cluster(run.two_owners),
            Kind::SplitBrains => of_cluster(run.has_split_brain().into()),
            Kind::BreaksLimits => of_cluster(run.breaks_limits.into()),
            Kind::NeverJoined => of_cluster(run.details.never_joined.len() as u64),
            Kind::UnlockedWrites => of_cluster(run.details.has_unlocked_write.into()),
            Kind::Resets => of_cluster(run.resets),
            Kind::LostLeases => of_cluster(run.has_lost_leases.into()),
            Kind::Paused => of_cluster(run.paused),
            Kind::FailedWrites => of_cluster(failing_volumes(run).len() as u64),
            Kind::Killed => {
                let mut counts = BTreeMap::new();
                for kill in run.details.kills.iter().filter(|kill| !matches!(kill.it, Protected::Volume(_))) {
                    *counts.entry(kill.it).or_insert(0) += 1;
                }
                counts.into_iter().map(|(thing, count)| (Some(thing), Wait::Over(count))).collect()
            }
            Kind::StillDown => {
                downtimes().map(|(thing, (_, is_over))| (Some(thing), Wait::Over(u64::from(!is_over)))).collect()
            }
            Kind::DowntimeSeconds => {
                let wait = |(micros, is_over)| if is_over { Wait::Over(micros) } else { Wait::Longer(micros) };
                downtimes().map(|(thing, total)| (Some(thing), wait(total))).collect()
            }
        }
    }

    /// Returns how many of its [`Kind::amounts`] make one unit.
    fn unit(self) -> f64 {
        if matches!(self, Kind::TwoOwnersSeconds | Kind::DowntimeSeconds) { 1e6 } else { 1.0 }
    }
}

/// Returns the volumes to which a write failed. The number of writes would only show how often the simulator tries.
pub(super) fn failing_volumes(run: &Harm) -> BTreeSet<Protected> {
    run.details.failed_writes.iter().map(|writes| writes.it).filter(|it| matches!(it, Protected::Volume(_))).collect()
}

/// The differences of one harm, added up over the seeds.
#[derive(Clone, Copy, Default)]
struct Sums {
    sum: f64,
    squares: f64,
    /// The seeds with a difference.
    seeds: u64,
    /// Those with a positive one.
    positive: u64,
    is_cut_short: bool,
}

impl Sums {
    fn add(&mut self, difference: f64, is_cut_short: bool) {
        self.sum += difference;
        self.squares += difference * difference;
        self.seeds += u64::from(difference != 0.0);
        self.positive += u64::from(difference > 0.0);
        self.is_cut_short |= is_cut_short;
    }

    /// Whether the sum is at least the root of so many `variances` away from zero. Differences of one sign are as rare
    /// by chance whatever their sizes, so they count as if these were equal.
    fn is_beyond(&self, variances: f64) -> bool {
        let is_unanimous = self.positive == 0 || self.positive == self.seeds;
        if is_unanimous { self.seeds as f64 > variances } else { self.sum * self.sum > variances * self.squares }
    }
}

/// Returns by how much one amount is known to exceed another one. A downtime that outlasted its run is only a lower
/// bound, so it is never known to be the shorter one.
fn excess(one: Wait, other: Wait) -> f64 {
    match (one, other) {
        (Wait::Over(one), Wait::Over(other)) => one as f64 - other as f64,
        (Wait::Longer(one), Wait::Over(other)) => one.saturating_sub(other) as f64,
        (Wait::Over(one), Wait::Longer(other)) => 0.0 - other.saturating_sub(one) as f64,
        (Wait::Longer(_), Wait::Longer(_)) => 0.0,
    }
}

/// Adds up how much more harm the `runs` have than the `others`: in all, and for each thing.
fn sums(kind: Kind, runs: &[Harm], others: &[Harm]) -> (Sums, BTreeMap<Protected, Sums>) {
    let (mut in_all, mut of_things) = (Sums::default(), BTreeMap::<Protected, Sums>::new());
    for (run, other) in runs.iter().zip(others) {
        let (run, other) = (kind.amounts(run), kind.amounts(other));
        let (mut total, mut is_any_cut_short) = (0.0, false);
        for thing in run.keys().chain(other.keys()).collect::<BTreeSet<_>>() {
            let pair = [&run, &other].map(|amounts| amounts.get(thing).copied().unwrap_or(Wait::Over(0)));
            let difference = excess(pair[0], pair[1]) / kind.unit();
            let is_cut_short = pair.iter().any(|wait| matches!(wait, Wait::Longer(_)));
            total += difference;
            is_any_cut_short |= is_cut_short;
            if let Some(thing) = thing {
                of_things.entry(*thing).or_default().add(difference, is_cut_short);
            }
        }
        in_all.add(total, is_any_cut_short);
    }
    of_things.retain(|_, sums| sums.seeds > 0);
    (in_all, of_things)
}

/// How much more of a harm a run has with `settings` than with `against`, which is an earlier column.
#[derive(Clone, PartialEq, Debug, Serialize)]
struct Difference {
    #[serde(skip)]
    columns: (usize, usize),
    settings: String,
    against: String,
    harm: Kind,
    /// The VM, volume or lease. `None`: all together.
    of: Option<String>,
    #[serde(skip)]
    thing: Option<Protected>,
    mean: f64,
    /// Half the width of the interval around `mean`. `None`: there are too few runs.
    margin: Option<f64>,
    is_clear: bool,
    /// Whether runs ended before a downtime did, so that `mean` has only the part that is known.
    is_cut_short: bool,
}

/// All differences between the columns of a comparison.
#[derive(Clone, PartialEq, Debug, Default, Serialize)]
#[serde(transparent)]
pub struct Differences(Vec<Difference>);

impl Differences {
    /// Compares each two `columns`. `runs` has the runs of each, of the same seeds. `setup` gives the names of the
    /// things.
    pub fn of(columns: &[Column], runs: &[Vec<Harm>], setup: &Setup) -> Differences {
        let pairs = (0..columns.len()).flat_map(|one| (0..one).map(move |other| (one, other))).collect::<Vec<_>>();
        let mut all = Vec::new();
        for &(one, other) in &pairs {
            let count = runs[one].len() as f64;
            for harm in Kind::ALL {
                let difference = |thing: Option<Protected>, sums: Sums, tests: usize| {
                    // With this addition, chance passes any of the tests no more often than a single one.
                    let variances = VARIANCES + 2.0 * (tests as f64).ln();
                    let spread = (sums.squares - sums.sum * sums.sum / count).max(0.0);
                    let matters = harm != Kind::DowntimeSeconds || sums.sum.abs() >= DOWNTIME_MIN * sums.seeds as f64;
                    Difference {
                        columns: (one, other),
                        settings: columns[one].settings.clone(),
                        against: columns[other].settings.clone(),
                        harm,
                        of: thing.map(|thing| thing.name(setup)),
                        thing,
                        mean: sums.sum / count,
                        // The interval has the means from which the sum would not be too far away.
                        margin: (count > variances).then(|| (variances * spread / count / (count - variances)).sqrt()),
                        is_clear: matters && sums.is_beyond(variances),
                        is_cut_short: sums.is_cut_short,
                    }
                };
                let (in_all, of_things) = sums(harm, &runs[one], &runs[other]);
                if in_all.seeds > 0 || !of_things.is_empty() {
                    all.push(difference(None, in_all, 1));
                }
                for (thing, sums) in &of_things {
                    all.push(difference(Some(*thing), *sums, of_things.len()));
                }
            }
        }
        Differences(all)
    }

    /// Returns the differences of a harm between two columns, each with how much more of it `one` has.
    fn between(&self, kind: Kind, one: usize, other: usize) -> impl Iterator<Item = (&Difference, f64)> {
        self.0.iter().filter(move |difference| difference.harm == kind).filter_map(move |difference| {
            match difference.columns {
                columns if columns == (one, other) => Some((difference, difference.mean)),
                columns if columns == (other, one) => Some((difference, -difference.mean)),
                _ => None,
            }
        })
    }

    /// Whether `one` has clearly less of a harm than `other`, in all or for some thing.
    fn gains(&self, kind: Kind, one: usize, other: usize) -> bool {
        self.between(kind, one, other).any(|(difference, more)| difference.is_clear && more < 0.0)
    }

    /// Whether `one` gains against `other`. A gain for one thing does not count if chance hides a greater loss.
    pub(super) fn has_less(&self, kind: Kind, one: usize, other: usize) -> bool {
        let has_more = self.between(kind, one, other).any(|(difference, more)| difference.of.is_none() && more > 0.0);
        self.gains(kind, one, other) && (self.gains(kind, other, one) || !has_more)
    }

    /// Whether some things clearly gain with `one` in place of `other`, and some clearly lose.
    fn is_trade(&self, kind: Kind, one: usize, other: usize) -> bool {
        self.gains(kind, one, other) && self.gains(kind, other, one)
    }

    /// Names a thing that gains with `one`, if another one loses.
    pub(super) fn traded(&self, kind: Kind, one: usize, other: usize) -> Option<&str> {
        let mut gains = self.between(kind, one, other).filter(|(difference, more)| difference.is_clear && *more < 0.0);
        gains.find_map(|(difference, _)| difference.of.as_deref()).filter(|_| self.is_trade(kind, one, other))
    }

    /// Names one of these `things` that is still down clearly more often with `one` than with `other`.
    pub(super) fn still_down(&self, things: &[Protected], one: usize, other: usize) -> Option<&str> {
        let (difference, _) = self.between(Kind::StillDown, one, other).find(|(difference, more)| {
            difference.is_clear && *more > 0.0 && difference.thing.is_some_and(|thing| things.contains(&thing))
        })?;
        difference.of.as_deref()
    }
}

impl Comparison {
    /// Returns a sentence about each clear difference of single things: those in downtime against the best column, or
    /// else the first, all in which the best column loses, and all in which one thing gains and another loses.
    pub fn pairs(&self) -> Vec<String> {
        self.pairs_with(true)
    }

    /// Returns the sentences of [`Comparison::pairs`]. Without `has_details`, only those that qualify the headline.
    #[doc(hidden)]
    pub fn pairs_with(&self, has_details: bool) -> Vec<String> {
        let (winner, all) = (self.best(), &self.differences);
        let first = winner.unwrap_or(0);
        let others = (0..self.columns.len()).filter(|index| *index != first);
        let order = [first].into_iter().chain(others).collect::<Vec<_>>();
        let mut sentences = Vec::new();
        for (position, &one) in order.iter().enumerate() {
            for &other in &order[position + 1..] {
                // What never ran is never down.
                if !self.columns[one].is_tested() || !self.columns[other].is_tested() {
                    continue;
                }
                for kind in [Kind::Killed, Kind::StillDown, Kind::DowntimeSeconds] {
                    let is_detail = one == first && kind == Kind::DowntimeSeconds;
                    let is_price = winner == Some(one) && all.gains(kind, other, one);
                    if (all.is_trade(kind, one, other) || is_price || has_details && is_detail)
                        && let Some(sentence) = self.sentence(kind, one, other)
                    {
                        sentences.push(sentence);
                    }
                }
            }
        }
        sentences
    }

    /// Says which things clearly gain and lose with `one` in place of `other`. `None`: none does.
    fn sentence(&self, kind: Kind, one: usize, other: usize) -> Option<String> {
        let mut sides = Vec::new();
        for is_gain in [true, false] {
            let clear = self.differences.between(kind, one, other);
            let mut clear = clear
                .filter(|(difference, more)| difference.is_clear && difference.of.is_some() && (*more < 0.0) == is_gain)
                .collect::<Vec<_>>();
            clear.sort_by(|one, two| two.1.abs().total_cmp(&one.1.abs()));
            let mut parts =
                clear.iter().take(NAMES_MAX).map(|(difference, _)| difference.words(is_gain)).collect::<Vec<_>>();
            if clear.len() > NAMES_MAX {
                parts.push(format!("and likewise {} more", clear.len() - NAMES_MAX));
            }
            if !parts.is_empty() {
                sides.push(parts.join(", "));
            }
        }
        let [one, other] = [one, other].map(|index| self.columns[index].name_within());
        (!sides.is_empty()).then(|| format!("With {one} instead of {other}, {}.", sides.join("; but ")))
    }
}

impl Difference {
    fn words(&self, is_gain: bool) -> String {
        let (of, less) = (self.of.as_deref().unwrap_or_default(), if is_gain { "less" } else { "more" });
        let mean = self.mean.abs();
        // A rare downtime has a small mean.
        let digits = if mean < 1.0 { 2 } else { 0 };
        match (self.harm, self.margin) {
            (Kind::Killed, _) => format!("{of} is killed {less} often"),
            (Kind::StillDown, _) => format!("{of} is still down at the end {less} often"),
            _ if self.is_cut_short => format!("{of} is down for {less} time"),
            (_, Some(margin)) if margin < mean => {
                let (low, high) = (mean - margin, mean + margin);
                format!("{of} is down for {mean:.digits$} s {less} per run ({low:.digits$} to {high:.digits$})")
            }
            _ => format!("{of} is down for about {mean:.digits$} s {less} per run"),
        }
    }
}
