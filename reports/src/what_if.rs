//! The report of `leaselab what-if`, which runs one set of seeds under each of several settings, such as timeouts. It
//! shows their harm side by side, with 95 % confidence intervals.
//!
//! A *figure* is one measure of harm, such as the machines killed in a run. A *column* has all figures for one choice
//! of settings.

mod pairs;
mod worst;

pub use pairs::Differences;

use crate::account::Harm;
use crate::availability::Availability;
use crate::confidence::clopper_pearson;
use pairs::Kind;
use scenarios::{Scenario, Tested, Wait};
use serde::Serialize;
use text::number::counted;

/// The normal distribution has 95 % of its values within this many standard deviations.
const SPREAD: f64 = 1.96;

/// A figure with its interval.
#[derive(Clone, Copy, PartialEq, Debug, Serialize)]
pub struct Estimate {
    /// The figure of the runs. For a downtime without `high`, it may be only a lower bound.
    pub value: f64,
    /// The lower end of the interval.
    pub low: f64,
    /// The upper end. `None`: there are too few runs, or they ended too early.
    pub high: Option<f64>,
    /// Whether `value` is only a lower bound, because runs ended before a restart.
    pub is_lower_bound: bool,
}

impl Estimate {
    /// Estimates the mean of a figure that is never negative, from its value in each run.
    fn mean(values: impl ExactSizeIterator<Item = f64> + Clone) -> Estimate {
        let count = values.len() as f64;
        let value = values.clone().sum::<f64>() / count;
        let variance = values.map(|sample| (sample - value).powi(2)).sum::<f64>() / (count - 1.0).max(1.0);
        // Equal results do not prove that all seeds are equal: up to 3 in `count` may differ, by 1 or more.
        let margin = (SPREAD * (variance / count).sqrt()).max(3.0 / count);
        Estimate { value, low: (value - margin).max(0.0), high: Some(value + margin), is_lower_bound: false }
    }

    /// Estimates the share of the runs in which a host lost its leases.
    pub fn lost_leases(runs: &[Harm]) -> Estimate {
        let lost = runs.iter().filter(|run| run.has_lost_leases).count();
        let (low, high) = clopper_pearson(lost as u64, runs.len() as u64, 0.95);
        Estimate { value: lost as f64 / runs.len() as f64, low, high: Some(high), is_lower_bound: false }
    }

    /// Estimates the downtime in seconds that this `share` of all downtimes does not exceed. `None` if nothing was
    /// down. The downtimes of one run depend on each other, so the interval is as wide as if each run had only one
    /// downtime. `of` returns the downtimes of a run.
    fn quantile(runs: &[Harm], of: fn(&Harm) -> &[Wait], share: f64) -> Option<Estimate> {
        let waits = || runs.iter().flat_map(of);
        // A downtime that outlasted its run (`Longer`) is only a lower bound. So it counts for the figure and the lower
        // end, but not for the upper end.
        let mut lower_bounds = waits().map(|(Wait::Over(micros) | Wait::Longer(micros))| *micros).collect::<Vec<_>>();
        let mut ended = waits()
            .filter_map(|wait| if let Wait::Over(micros) = wait { Some(*micros) } else { None })
            .collect::<Vec<_>>();
        lower_bounds.sort_unstable();
        ended.sort_unstable();
        // The interval reaches from the quantile at `share - margin` to that at `share + margin` (normal
        // approximation).
        let independent_samples = runs.iter().filter(|run| !of(run).is_empty()).count() as f64;
        let margin = SPREAD * (share * (1.0 - share) / independent_samples).sqrt();
        let rank = |share: f64| ((share * lower_bounds.len() as f64).ceil() as usize).saturating_sub(1);
        let seconds = |sorted: &[u64], share| sorted.get(rank(share)).map(|micros| *micros as f64 / 1e6);
        let low = if share > margin { seconds(&lower_bounds, share - margin)? } else { 0.0 };
        let value = seconds(&lower_bounds, share)?;
        let is_lower_bound = seconds(&ended, share) != Some(value);
        Some(Estimate { value, low, high: seconds(&ended, share + margin), is_lower_bound })
    }

    /// Formats the figure and its interval, multiplied by `factor`, with this many decimals and a unit.
    fn to_cell(self, factor: f64, digits: usize, unit: &str) -> Cell {
        let text = |number: f64| format!("{:.digits$}", number * factor);
        let (value, interval) = match self.high {
            _ if self.value == 0.0 => ("none".to_owned(), None),
            _ if self.is_lower_bound => (format!("over {}{unit}", text(self.value)), None),
            Some(high) => (text(self.value) + unit, Some(format!("({} to {})", text(self.low), text(high)))),
            None => (text(self.value) + unit, Some(format!("({} or more)", text(self.low)))),
        };
        Cell { value, interval, number: self.value * factor }
    }
}

/// A cell of the table.
#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub struct Cell {
    /// The figure with its unit.
    pub value: String,
    /// The interval of a figure, in brackets.
    pub interval: Option<String>,
    /// The figure, for the length of its bar.
    pub number: f64,
}

/// One measure of harm, with a cell for each column.
#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub struct Figure {
    /// What is measured.
    pub title: String,
    /// The cells, in the order of the columns.
    pub cells: Vec<Cell>,
    /// Whether the chart shows it.
    pub is_drawn: bool,
    /// A bar of the chart has its full length at this number, or at the largest one of the cells.
    pub full: f64,
}

/// The harm under one choice of settings. Counts and `two_owners_seconds` are means for one run.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Column {
    /// The settings, as the user wrote them.
    pub settings: String,
    /// The longest io_timeout of the hosts with these settings, in seconds.
    pub io_timeout: u32,
    /// Whether that io_timeout survives the outage that [`Comparison::advice`] is about. True if there is no advice.
    pub is_enough: bool,
    /// Whether the settings have a `no_path_retry` with which the watchdog can reset hosts.
    pub can_reset_hosts: bool,
    /// The longest timeout of the hosts' watchdogs, in seconds.
    #[serde(skip)]
    pub watchdog: u32,
    /// Whether that is too short for a real host.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub watchdog_too_short: bool,
    /// Sentences about why the runs have not tested these settings. Empty: they have.
    pub not_tested: Vec<String>,
    /// The runs with more harm than `never` and `max_downtime` allow. `None`: the scenario has neither.
    pub runs_breaking_limits: Option<u64>,
    /// Whether leases use compare-and-write.
    #[serde(skip)]
    pub is_caw: bool,
    /// Whether lvmlockd has `--adopt 1`, although its release then hangs or a group with `persist` becomes unusable.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub adoption_fails: bool,
    /// Whether leases have no timeout, so that those of a dead host stay blocked until it is fenced and marked dead.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub needs_fencing: bool,
    /// Whether hosts do that fencing by themselves, by persistent reservations.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub fences_itself: bool,
    /// The share of the runs in which a host lost its leases.
    pub lost_leases: Estimate,
    /// The same share if the outage of an incident begins at its logged moment. `None`: there is no such outage.
    pub lost_leases_at_logged_moment: Option<Estimate>,
    /// See [`Harm::killed`].
    pub killed: Estimate,
    /// See [`Harm::paused`].
    pub paused: Estimate,
    /// See [`Harm::resets`].
    pub resets: Estimate,
    /// The hosts that tried to join a lockspace, and never did.
    pub never_joined: Estimate,
    #[serde(skip)]
    pub availability: Availability,
    /// The downtime that half of all downtimes do not exceed. `None`: nothing was down.
    pub downtime_median_seconds: Option<Estimate>,
    /// The downtime that 99 % of all downtimes do not exceed. `None`: nothing was down.
    pub downtime_99_seconds: Option<Estimate>,
    /// The median of [`Harm::restarts`]. `None`: no machine stopped and ran again.
    pub restart_median_seconds: Option<Estimate>,
    /// The machines, or else the leases, that were still down when a run ended.
    pub still_down: Estimate,
    /// See [`Harm::two_owners`].
    pub two_owners_seconds: Estimate,
    /// See [`Harm::written_twice`]. `None`: the runs had no volumes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub volumes_written_twice: Option<Estimate>,
}

impl Column {
    /// Estimates each figure from the harm of one or more runs of the `variant` of the `original` scenario that has these
    /// settings. The caller adds what it knows about the timeouts.
    pub fn new(settings: String, runs: &[Harm], variant: &Scenario, original: &Scenario) -> Column {
        let mut tested = Tested::default();
        for run in runs {
            tested.merge(&run.tested);
        }
        // What has no effect in the file itself says nothing against one of the choices.
        let (mut not_tested, of_file) = (tested.objections(variant), original.without_effect());
        not_tested.extend(variant.without_effect().into_iter().filter(|it| !of_file.contains(it)));
        let mean = |of: fn(&Harm) -> f64| Estimate::mean(runs.iter().map(of));
        Column {
            settings,
            io_timeout: 0,
            is_enough: true,
            can_reset_hosts: false,
            watchdog: 0,
            watchdog_too_short: false,
            not_tested,
            runs_breaking_limits: variant
                .limits_harm()
                .then(|| runs.iter().filter(|run| run.breaks_limits).count() as u64),
            is_caw: false,
            adoption_fails: false,
            needs_fencing: false,
            fences_itself: false,
            lost_leases: Estimate::lost_leases(runs),
            lost_leases_at_logged_moment: None,
            killed: mean(|run| run.killed as f64),
            paused: mean(|run| run.paused as f64),
            resets: mean(|run| run.resets as f64),
            never_joined: mean(|run| run.details.never_joined.len() as f64),
            availability: Availability::of(runs, variant),
            downtime_median_seconds: Estimate::quantile(runs, |run| &run.downtimes, 0.5),
            downtime_99_seconds: Estimate::quantile(runs, |run| &run.downtimes, 0.99),
            restart_median_seconds: Estimate::quantile(runs, |run| &run.restarts, 0.5),
            still_down: mean(|run| run.downtimes.iter().filter(|wait| matches!(wait, Wait::Longer(_))).count() as f64),
            two_owners_seconds: mean(|run| run.two_owners as f64 / 1e6),
            volumes_written_twice: runs
                .iter()
                .any(|run| run.has_used_volume)
                .then(|| mean(|run| run.written_twice as f64)),
        }
    }

    fn is_tested(&self) -> bool {
        self.not_tested.is_empty()
    }

    /// Whether two hosts wrote to one volume in any run.
    fn has_two_writers(&self) -> bool {
        self.volumes_written_twice.is_some_and(|volumes| volumes.value > 0.0)
    }

    /// Whether no run lost its leases or had two owners, and the io_timeout survives the outages of the logs.
    fn keeps_leases(&self) -> bool {
        self.is_enough && self.lost_leases.value == 0.0 && self.two_owners_seconds.value == 0.0
    }

    /// Whether no run lost anything. A machine that was only paused and went on counts as saved, although it was down.
    fn saves(&self) -> bool {
        let was_down =
            (self.restart_median_seconds.is_some() || self.still_down.value > 0.0) && self.paused.value == 0.0;
        // A volume is out of use in any outage. It is saved if its host keeps it.
        let was_down = if self.volumes_written_twice.is_some() { self.resets.value > 0.0 } else { was_down };
        self.keeps_leases() && self.killed.value == 0.0 && !was_down
    }

    /// Whether the column is the scenario as it is.
    fn is_present(&self) -> bool {
        self.settings == scenarios::Settings::default().to_string()
    }

    /// Returns the settings for the beginning of a sentence.
    fn name(&self) -> &str {
        if self.is_present() { "The present setting" } else { &self.settings }
    }

    /// Returns the settings for the middle of a sentence.
    fn name_within(&self) -> &str {
        if self.is_present() { "the present setting" } else { &self.settings }
    }
}

/// The io_timeout that `tune` recommends for the outages of the scenario.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Recommendation {
    /// In seconds. It is the present one if no other helps.
    pub io_timeout: u32,
    /// Whether it survives all these outages.
    pub survives_all: bool,
    /// The advice and its reason, as a paragraph.
    pub text: String,
}

/// The whole comparison.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Comparison {
    /// The name of the scenario.
    pub scenario: String,
    /// The name of the profile.
    pub profile: &'static str,
    /// The number of runs for each column.
    pub runs: u64,
    /// Whether the scenario has virtual machines. Otherwise, the figures are about programs and leases.
    pub has_machines: bool,
    /// Whether it has volume groups. The figures are then about volumes.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_volumes: bool,
    /// Whether the scenario replays an incident in which leases were lost.
    pub is_incident: bool,
    /// Whether each run draws the moment of the scenario's outages.
    pub draws_moment: bool,
    /// `None`: the scenario has no outage for which there is advice.
    pub advice: Option<Recommendation>,
    /// Paragraphs about dangers of the compared or the recommended timeouts, which the runs need not show, and about
    /// what has no effect in the scenario.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// Paragraphs about the weak points and the price of the kinds of lease. Empty if all leases are those of sanlock 3,
    /// and no choice names a kind.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub kinds_of_lease: Vec<String>,
    /// The longest io_timeout of the scenario as it is, in seconds.
    #[serde(skip)]
    pub io_timeout: u32,
    /// Its longest timeout of a watchdog, in seconds.
    #[serde(skip)]
    pub watchdog: u32,
    /// Two or more choices of settings.
    pub columns: Vec<Column>,
    pub differences: Differences,
}

/// Returns a figure of a column. `None`: there was nothing to measure, which counts as no harm.
type Measure = fn(&Column) -> Option<Estimate>;

/// Why columns were ruled out.
enum Reason {
    /// They lack what these words say.
    Lacks(&'static str),
    /// They have clearly more of a harm.
    More(Kind),
}

/// Whether one setting is the best.
enum Decision {
    /// The index of the column, and the words for what makes it the best.
    Best(usize, String),
    /// Of the two best columns, one is better for some things, and the other one for others.
    Trade,
    Open,
}

/// The columns that were not ruled out, by their indices, and the first reason that ruled one out. A column that was not
/// tested can lose, but rules out no other.
struct Contest<'a> {
    comparison: &'a Comparison,
    left: Vec<usize>,
    reason: Option<Reason>,
    /// The columns that this reason has ruled out.
    losers: Vec<usize>,
    /// The columns that were both left when a harm was compared, although each is better for some thing.
    trades: Vec<(usize, usize)>,
}

impl Contest<'_> {
    /// Returns the columns that may still be the best.
    fn candidates(&self) -> impl Iterator<Item = usize> {
        self.left.iter().copied().filter(|index| self.comparison.columns[*index].is_tested())
    }

    /// Keeps the columns that are `good`, unless no candidate is.
    fn keep(&mut self, reason: Reason, good: impl Fn(usize) -> bool) {
        if !self.candidates().any(&good) {
            return;
        }
        let (kept, losers) = self.left.iter().partition::<Vec<usize>, _>(|index| good(**index));
        self.left = kept;
        if self.reason.is_none() && !losers.is_empty() {
            (self.reason, self.losers) = (Some(reason), losers);
        }
    }

    /// Prefers the columns that are `good`. `words` say what they have in common.
    fn prefer(&mut self, words: &'static str, good: impl Fn(&Column) -> bool) {
        let columns = &self.comparison.columns;
        self.keep(Reason::Lacks(words), |index| good(&columns[index]));
    }

    /// Rules out the columns that have clearly more of a harm than a candidate.
    fn prefer_least(&mut self, kind: Kind) {
        let (differences, rivals) = (&self.comparison.differences, self.candidates().collect::<Vec<_>>());
        self.keep(Reason::More(kind), |index| !rivals.iter().any(|rival| differences.beats(kind, *rival, index)));
        let left = self.candidates().collect::<Vec<_>>();
        for &one in &left {
            self.trades.extend(left.iter().filter(|it| differences.is_trade(kind, one, **it)).map(|it| (one, *it)));
        }
    }

    /// Says what speaks for the `best` column. A superlative must be clear against all columns, also those that could not
    /// win. `None`: it is not clearly better than any that has lost.
    fn words_for(&self, best: usize) -> Option<String> {
        let Comparison { columns, differences, .. } = self.comparison;
        let kinds = match *self.reason.as_ref()? {
            Reason::Lacks(words) => return Some(words.to_owned()),
            // The harm says more than that a limit on it was broken.
            Reason::More(Kind::BreaksLimits) => {
                vec![Kind::Resets, Kind::Killed, Kind::DowntimeSeconds, Kind::BreaksLimits]
            }
            Reason::More(kind) => vec![kind],
        };
        kinds.into_iter().find_map(|kind| {
            let loser = self.losers.iter().find(|loser| differences.beats(kind, best, **loser))?;
            let [none, least, less] = kind.words(self.comparison.things());
            Some(if kind.is_absent(&columns[best]) {
                none
            } else if (0..columns.len()).all(|other| other == best || differences.beats(kind, best, other)) {
                least
            } else {
                format!("{less} than {}", columns[*loser].name_within())
            })
        })
    }
}

impl Comparison {
    /// Returns the word for what uses the leases.
    pub fn things(&self) -> &'static str {
        match (self.has_volumes, self.has_machines) {
            (true, _) => "volumes",
            (_, true) => "VMs",
            _ => "programs",
        }
    }

    /// Returns the index of the best column, and the words for what makes it the best.
    fn best(&self) -> Option<(usize, String)> {
        if let Decision::Best(index, words) = self.decide() { Some((index, words)) } else { None }
    }

    /// Finds the best column. Settings that were not tested, can reset hosts, keep them from joining, or with which two
    /// hosts wrote to a volume, never are. Nor is an io_timeout that is too short for the outage, if one of those is long
    /// enough.
    ///
    /// Two owners weigh most, then the scenario's limits, resets, kills, the advice, pauses and downtime. A difference
    /// counts only if it is clear in [`pairs`]. In an incident, only a choice that keeps the leases can be the best, and the
    /// advice weighs more than kills: a machine that multipath has paused is sometimes ended, with any io_timeout.
    fn decide(&self) -> Decision {
        let (columns, things) = (&self.columns[..], self.things());
        // With volumes, a loss of the leases costs the whole host, so it also helps to avoid that.
        let has_resets = self.has_volumes && columns.iter().any(|column| column.resets.value > 0.0);
        let keeps_leases = |it: &Column| it.lost_leases_at_logged_moment.is_some() && it.keeps_leases();
        let helps = |it: &Column| it.saves() || keeps_leases(it) || has_resets && it.resets.value == 0.0;
        let may_win = |column: &Column| {
            !column.can_reset_hosts
                && !self.shortens_watchdog_too_much(column)
                && !column.has_two_writers()
                && !self.keeps_hosts_out(column)
                && (column.is_enough
                    || !columns.iter().any(|other| other.is_enough && other.can_reset_hosts)
                    || self.is_incident)
                && !self.adopts_in_vain(column)
                && (!self.is_incident || helps(column))
        };
        let left = (0..columns.len()).filter(|index| may_win(&columns[*index])).collect::<Vec<_>>();
        let is_rest_dangerous = left.len() == 1;
        let mut contest = Contest { comparison: self, left, reason: None, losers: Vec::new(), trades: Vec::new() };
        contest.prefer_least(Kind::TwoOwnersSeconds);
        contest.prefer_least(Kind::BreaksLimits);
        contest.prefer_least(Kind::Resets);
        if !self.is_incident {
            contest.prefer_least(Kind::Killed);
        }
        contest.prefer("keeps the leases in such an outage", |column| column.is_enough);
        contest.prefer_least(Kind::LostLeases);
        if let Some(advice) = self.advice.as_ref().filter(|advice| advice.survives_all) {
            // A longer io_timeout than the recommended one only delays each fail-over.
            let enough =
                contest.candidates().map(|index| columns[index].io_timeout).filter(|it| *it >= advice.io_timeout);
            let shortest = enough.min();
            contest.prefer("is enough for such an outage", |column| Some(column.io_timeout) == shortest);
        }
        contest.prefer_least(Kind::Killed);
        contest.prefer_least(Kind::Paused);
        if self.has_volumes {
            contest.prefer_least(Kind::StillDown);
        }
        contest.prefer_least(Kind::DowntimeSeconds);
        contest.prefer("does no more harm, and needs no fencing", |column| !column.needs_fencing);
        // Each kind of lease has its own weak points, so chance must not choose between them.
        if contest.left.windows(2).any(|pair| columns[pair[0]].is_caw != columns[pair[1]].is_caw) && !self.is_incident {
            return Decision::Open;
        }
        // Of those that no figure tells apart, the one with the shortest median downtime comes first.
        let downtime = |index: &usize| columns[*index].downtime_median_seconds.map_or(0.0, |it| it.value);
        let Some(best) = contest.candidates().min_by(|one, two| downtime(one).total_cmp(&downtime(two))) else {
            return Decision::Open;
        };
        let reason = match self.is_incident {
            true if columns[best].saves() => format!("would have saved the {things}"),
            true if !keeps_leases(&columns[best]) => {
                "would have avoided the reset, but not the loss of the locks".to_owned()
            }
            true => format!("would have kept the leases, but not all {things}"),
            false if contest.trades.iter().any(|(one, _)| *one == best) => return Decision::Trade,
            false if is_rest_dangerous => "is the only choice left".to_owned(),
            false => return contest.words_for(best).map_or(Decision::Open, |words| Decision::Best(best, words)),
        };
        Decision::Best(best, reason)
    }

    /// Whether the watchdog of a column is too short, while that of another column is not.
    fn shortens_watchdog_too_much(&self, column: &Column) -> bool {
        column.watchdog_too_short && self.columns.iter().any(|other| !other.watchdog_too_short)
    }

    /// Returns the index of the best column. `None`: none is clearly better, or none would have helped in the incident.
    /// Leases without a timeout never win against those with one: their price shows only when a host dies.
    pub fn winner(&self) -> Option<usize> {
        self.best().map(|(index, _)| index).filter(|index| !self.gives_up_timeout(&self.columns[*index]))
    }

    /// Whether the leases of a column have no timeout, while those of another column have one.
    fn gives_up_timeout(&self, column: &Column) -> bool {
        column.needs_fencing && self.columns.iter().any(|other| !other.needs_fencing)
    }

    /// Whether adoption fails with the settings of a column, and not with those of all others. No figure shows that,
    /// unless the scenario kills lvmlockd and then needs it.
    fn adopts_in_vain(&self, column: &Column) -> bool {
        column.adoption_fails && self.columns.iter().any(|other| !other.adoption_fails)
    }

    /// Whether hosts fail to join with the settings of a column: clearly more often than with others, or in each run.
    pub fn keeps_hosts_out(&self, column: &Column) -> bool {
        let out = column.never_joined;
        out.value >= 1.0 || self.columns.iter().any(|other| other.never_joined.high.is_some_and(|high| high < out.low))
    }

    /// Returns the words that mark a column as the best or as dangerous. `None`: it is neither.
    pub fn mark(&self, index: usize) -> Option<&'static str> {
        let danger = self.columns[index].has_two_writers().then_some("two writers");
        let danger = danger.or(self.columns[index].can_reset_hosts.then_some("can reset hosts"));
        let is_too_short = self.shortens_watchdog_too_much(&self.columns[index]);
        let danger = danger.or(is_too_short.then_some("watchdog too short"));
        let danger = danger.or(self.adopts_in_vain(&self.columns[index]).then_some("adoption fails"));
        let danger = danger.or(self.keeps_hosts_out(&self.columns[index]).then_some("hosts cannot join"));
        let danger = danger.or((!self.columns[index].is_tested()).then_some("not tested"));
        let price = if self.columns[index].fences_itself { "relies on fencing" } else { "needs fencing" };
        let danger = danger.or(self.gives_up_timeout(&self.columns[index]).then_some(price));
        danger.or((self.winner() == Some(index)).then_some("best"))
    }

    /// Says which choice of settings is best, without a full stop. If one can reset hosts, says so as well, and
    /// likewise if one has no timeout.
    pub fn headline(&self) -> String {
        let answer = self.headline_of_figures();
        let unsafe_ones = self.columns.iter().filter(|column| column.has_two_writers()).collect::<Vec<_>>();
        let answer = match unsafe_ones[..] {
            [] => answer,
            _ if unsafe_ones.len() == self.columns.len() => {
                return "With each setting, two hosts write to one volume".to_owned();
            }
            [one] => format!("{answer}; with {}, two hosts write to one volume", one.name_within()),
            _ => format!("{answer}; with {} settings, two hosts write to one volume", unsafe_ones.len()),
        };
        let answer = match self.columns.iter().find(|column| self.adopts_in_vain(column)) {
            Some(column) => format!("{answer}; with {}, adoption fails", column.name_within()),
            None => answer,
        };
        let answer = match self.columns.iter().find(|column| self.shortens_watchdog_too_much(column)) {
            Some(column) => format!("{answer}; with {}, the watchdog is too short", column.name_within()),
            None => answer,
        };
        // That hosts cannot join is a result of the runs.
        let untested =
            self.columns.iter().filter(|it| !it.is_tested() && !self.keeps_hosts_out(it)).collect::<Vec<_>>();
        let answer = match untested[..] {
            _ if !self.columns.iter().any(Column::is_tested) => answer,
            [] => answer,
            [one] => format!("{answer}; {} was not tested", one.name_within()),
            _ => format!("{answer}; {} settings were not tested", untested.len()),
        };
        let price = |column: &Column| match column.fences_itself {
            true => "only fencing keeps two hosts from writing",
            false => "a dead host's leases stay blocked",
        };
        let best = self.best().map(|(index, _)| &self.columns[index]).filter(|column| self.gives_up_timeout(column));
        match (best, self.columns.iter().find(|column| self.gives_up_timeout(column))) {
            (Some(column), _) => format!("{answer}, but {}", price(column)),
            (None, Some(column)) => format!("{answer}; without a timeout, {}", price(column)),
            _ => answer,
        }
    }

    /// Returns the headline without the price of leases that have no timeout.
    fn headline_of_figures(&self) -> String {
        let things = self.things();
        let was_lucky = |column: &Column| column.lost_leases_at_logged_moment.is_some_and(|lost| lost.value == 0.0);
        let dangerous = self.columns.iter().find(|column| column.can_reset_hosts);
        match (self.best(), dangerous) {
            (Some((index, reason)), None) => format!("{} {reason}", self.columns[index].name()),
            (Some((index, reason)), Some(other)) => {
                format!("{} {reason}; {} can reset hosts", self.columns[index].name(), other.name())
            }
            (None, Some(column)) => match self.columns.iter().find(|it| !it.is_enough && !it.can_reset_hosts) {
                Some(short) => {
                    format!("{} can reset hosts; {} is too short for the outage", column.name(), short.name_within())
                }
                None => format!("{} can reset hosts", column.name()),
            },
            (None, None) if !self.columns.iter().any(Column::is_tested) => {
                "No setting is the best, because the runs have tested none".to_owned()
            }
            (None, None) if matches!(self.decide(), Decision::Trade) => {
                let things = if self.has_volumes || self.has_machines { things } else { "leases" };
                format!("No setting is the best for all {things}: some gain, and others lose")
            }
            (None, None) if !self.is_incident => {
                format!("No setting is clearly better in {}", counted(self.runs, "run"))
            }
            (None, None) if self.columns.iter().any(was_lucky) => {
                format!("None of these settings is sure to save the {things} in an outage like it")
            }
            (None, None) => format!("None of these settings would have saved the {things}"),
        }
    }

    /// Explains the mark "can reset hosts". `None`: no column has it.
    pub fn danger(&self) -> Option<String> {
        let late = if self.has_volumes { "the kill command cannot end" } else { "a VM cannot be killed" };
        let text = format!(
            "With such a no_path_retry, multipath queues I/O for so long that {late} in time. In a long outage, the \
             watchdog then resets its whole host. tune states the highest safe no_path_retry for each io_timeout."
        );
        self.columns.iter().any(|column| column.can_reset_hosts).then_some(text)
    }

    /// Says what the table shows.
    pub fn caption(&self) -> String {
        let (scenario, profile, seeds) = (&self.scenario, self.profile, counted(self.runs, "seed"));
        let mut text = format!("Scenario {scenario} ({profile}), the same {seeds} with each setting.");
        if self.columns.iter().any(|column| column.lost_leases_at_logged_moment.is_some()) {
            text += " The figures are for an outage like the logged one, which begins at any moment between two renewals. \
                     What people did afterwards is left out.";
        } else if self.draws_moment {
            text += " Each run moves the outage to a new moment between two renewals.";
        }
        if self.profile == scenarios::ProfileName::Hardened.id() {
            text += " The profile hardened exists only in leaselab, and cannot be installed.";
        }
        let (downtime, end) = match self.has_volumes {
            true => (" A volume is out of use while no host can write to it.", "a host had it active again"),
            false => (" Downtime includes the wait for the storage.", "the restart"),
        };
        text += downtime;
        if self.columns.iter().any(|column| column.still_down.value > 0.0) {
            text += &format!(" \"Over\" means that runs ended before {end}.");
        }
        if self.broken_limits().is_some() {
            text += " The limits are never and max_downtime under [expect].";
        }
        text + " In brackets: 95 % confidence."
    }

    /// Returns the figures of the table: those that some run has with some setting.
    pub fn figures(&self) -> Vec<Figure> {
        let mut figures = Vec::new();
        let has_logged_moment = self.columns.iter().any(|column| column.lost_leases_at_logged_moment.is_some());
        // The first figures are about lost leases. That none is lost is a result of its own.
        let always_shown = 1 + usize::from(has_logged_moment);
        // A format has the factor for the figures, their number of decimals, their unit, and the number of a full bar.
        let (percent, count, seconds) = ((100.0, 1, " %", 100.0), (1.0, 2, "", 1.0), (1.0, 0, " s", 1.0));
        let mut add = |title: &str, (factor, digits, unit, full), is_drawn, measure: Measure| {
            let none = Cell { value: "none".to_owned(), interval: None, number: 0.0 };
            let cell = |column| measure(column).map_or(none.clone(), |it: Estimate| it.to_cell(factor, digits, unit));
            let cells = self.columns.iter().map(cell).collect::<Vec<_>>();
            if figures.len() < always_shown || cells.iter().any(|cell| cell.number > 0.0) {
                figures.push(Figure { title: title.to_owned(), cells, is_drawn, full });
            }
        };
        let lost = if has_logged_moment { "Leases lost, outage like it" } else { "Runs with lost leases" };
        add(lost, percent, true, |column| Some(column.lost_leases));
        add("Leases lost, logged moment", percent, true, |column| column.lost_leases_at_logged_moment);
        add("Hosts not joined per run", count, true, |column| Some(column.never_joined));
        let killed = if self.has_machines { "VMs killed per run" } else { "Programs killed per run" };
        add(killed, count, true, |column| Some(column.killed));
        add("VMs paused per run", count, false, |column| Some(column.paused));
        add("Hosts reset per run", count, true, |column| Some(column.resets));
        add("Two owners per run", (1.0, 2, " s", 1.0), true, |column| Some(column.two_owners_seconds));
        add("Volumes with two writers", count, true, |column| column.volumes_written_twice);
        let [median, worst, never] = match self.has_volumes {
            true => ["Out of use, median", "Out of use, worst 1 %", "Still out of use per run"],
            false => ["Downtime, median", "Downtime, worst 1 %", "Never restarted per run"],
        };
        // A bar for a lower bound would show how long the runs were.
        let is_known = |column: &Column| column.downtime_median_seconds.is_none_or(|it| !it.is_lower_bound);
        add(median, seconds, self.columns.iter().all(is_known), |column| column.downtime_median_seconds);
        add(worst, seconds, false, |column| column.downtime_99_seconds);
        add(never, count, false, |column| Some(column.still_down));
        if has_logged_moment || !self.columns.iter().all(is_known) {
            add("Stop to restart, median", seconds, false, |column| column.restart_median_seconds);
        }
        figures.extend(self.broken_limits());
        figures
    }

    /// Returns the figure of the runs that break `never` or `max_downtime`. `None`: the scenario has neither.
    fn broken_limits(&self) -> Option<Figure> {
        let cell = |column: &Column| {
            let runs = column.runs_breaking_limits?;
            let is_open = runs == 0 && !column.is_tested();
            let value = if is_open { "not tested".to_owned() } else { format!("{runs} of {}", self.runs) };
            Some(Cell { value, interval: None, number: runs as f64 })
        };
        let cells = self.columns.iter().map(cell).collect::<Option<_>>()?;
        Some(Figure { title: "Runs over the limits".to_owned(), cells, is_drawn: true, full: self.runs as f64 })
    }

    /// Names the harms that no run had with any setting, in a sentence. The table leaves them out. `None`: there are
    /// none.
    pub fn never(&self) -> Option<String> {
        let reset: (&str, Measure) = ("a reset", |column| Some(column.resets));
        let harms: Vec<(&str, Measure)> = match self.has_volumes {
            true => vec![reset, ("two hosts that wrote to one volume", |column| column.volumes_written_twice)],
            false => vec![
                ("a kill", |column| Some(column.killed)),
                reset,
                ("two owners of a lease", |column| Some(column.two_owners_seconds)),
            ],
        };
        let is_absent = |measure: Measure| self.columns.iter().filter_map(measure).all(|it| it.value == 0.0);
        let absent = harms.into_iter().filter(|(_, measure)| is_absent(*measure)).map(|(words, _)| words);
        let absent = absent.collect::<Vec<_>>();
        Some(match absent.split_last()? {
            (only, []) => format!("No run had {only}."),
            (last, others) => format!("No run had {} or {last}.", others.join(", ")),
        })
    }

    /// Returns the rows of the table for a terminal: the name of a figure, and its value in each column. If a column has
    /// a mark, the marks are the first row.
    pub fn rows(&self) -> Vec<Vec<String>> {
        let text =
            |cell: Cell| cell.interval.map_or(cell.value.clone(), |interval| format!("{} {interval}", cell.value));
        let row = |figure: Figure| [figure.title].into_iter().chain(figure.cells.into_iter().map(text)).collect();
        let marks = (0..self.columns.len()).map(|index| self.mark(index).map_or(String::new(), |it| format!("^ {it}")));
        let marks = [String::new()].into_iter().chain(marks).collect::<Vec<_>>();
        let marks = marks.iter().any(|mark| !mark.is_empty()).then_some(marks);
        marks.into_iter().chain(self.figures().into_iter().map(row)).collect()
    }

    /// Returns the comparison as a JSON document.
    pub fn json(&self) -> String {
        let mut all = serde_json::to_value(self).expect("plain numbers and texts");
        (all["format"], all["version"], all["answer"]) = ("leaselab-what-if".into(), 1.into(), self.headline().into());
        all["harm"] = self.worst().into();
        (all["pairs"], all["cautions"]) = (self.pairs().into(), self.cautions().into());
        all["best"] = self.winner().map(|index| self.columns[index].settings.clone()).into();
        format!("{all:#}\n")
    }
}
