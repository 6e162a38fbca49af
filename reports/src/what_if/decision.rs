//! Decides which column of a comparison is the best.

use super::pairs::Kind;
use super::{Column, Comparison};

/// The harms that can justify a weaker kill command, the weightiest first.
const SAFETY: [Kind; 4] = [Kind::TwoOwnersSeconds, Kind::SplitBrains, Kind::Resets, Kind::LostLeases];

/// Why columns were ruled out.
enum Reason {
    /// They lack what these words say.
    Lacks(&'static str),
    /// They have clearly more of a harm.
    More(Kind),
}

/// Whether one setting is the best.
pub(super) enum Decision {
    /// The index of the column, and the words for what makes it the best.
    Best(usize, String),
    /// Of the two best columns, one is better for some things, and the other one for others.
    Trade,
    Open,
}

/// The columns that were not ruled out, by their indices, and the first reason that ruled one out. A column that was
/// not tested can lose, but rules out no other.
struct Contest<'a> {
    comparison: &'a Comparison,
    left: Vec<usize>,
    reason: Option<Reason>,
    /// The columns that this reason has ruled out.
    losers: Vec<usize>,
    /// The columns that were both left when a harm was compared, although each is better for some thing.
    trades: Vec<(usize, usize)>,
    /// The columns that a lesser harm must not make the best: an untested one has beaten them before any tested one
    /// lost.
    outdone: Vec<usize>,
    has_tested_loser: bool,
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
        self.has_tested_loser |= losers.iter().any(|index| self.comparison.columns[*index].is_tested());
        if self.reason.is_none() && !losers.is_empty() {
            (self.reason, self.losers) = (Some(reason), losers);
        }
    }

    /// Prefers the columns that are `good`. `words` say what they have in common.
    fn prefer(&mut self, words: &'static str, good: impl Fn(&Column) -> bool) {
        let columns = &self.comparison.columns;
        self.keep(Reason::Lacks(words), |index| good(&columns[index]));
    }

    /// Prefers the columns that can fence, once something else speaks for those that are left. In an incident, all of
    /// them have helped.
    fn prefer_fencing(&mut self) {
        if self.reason.is_some() || self.comparison.is_incident {
            self.prefer("can fence", |column| !column.cannot_fence);
        }
    }

    /// The runs do not measure what a kill command protects, so it only decides among columns that have already beaten
    /// another.
    fn prefer_kill_command(&mut self) {
        let columns = &self.comparison.columns;
        let is_weaker = |one: &usize| self.candidates().any(|other| columns[*one].protects_less_than(&columns[other]));
        let weaker = self.candidates().filter(is_weaker).collect::<Vec<_>>();
        if self.reason.is_some() || self.comparison.is_incident {
            self.keep(Reason::Lacks("has a kill command"), |index| !weaker.contains(&index));
        }
    }

    /// Rules out the columns that have clearly more of a harm than a candidate.
    fn prefer_least(&mut self, kind: Kind) {
        let (differences, rivals) = (&self.comparison.differences, self.candidates().collect::<Vec<_>>());
        self.keep(Reason::More(kind), |index| !rivals.iter().any(|rival| differences.beats(kind, *rival, index)));
        let left = self.candidates().collect::<Vec<_>>();
        for &one in &left {
            let outdoes = |other: &usize| !left.contains(other) && differences.beats(kind, *other, one);
            if !self.has_tested_loser && self.left.iter().any(outdoes) {
                self.outdone.push(one);
            }
            self.trades.extend(
                left.iter().filter(|other| differences.is_trade(kind, one, **other)).map(|other| (one, *other)),
            );
        }
    }

    /// Picks one of the candidates that no figure tells apart. A change that has shown no gain can still do harm in
    /// another failure, so keeping the file's kill command and watchdog timeout comes first.
    fn break_tie(&self) -> Option<usize> {
        let Comparison { columns, watchdog, .. } = self.comparison;
        let drawbacks = |own: &Column| {
            // The watchdog limits how long a command may take.
            let is_better = |rival: &Column| rival.watchdog == own.watchdog && own.has_weaker_kill_command(rival);
            let has_better_rival = self.candidates().any(|other| is_better(&columns[other]));
            let drops_command = own.weakens_kill_command && self.comparison.lacks_kill_command(own);
            (drops_command, own.weakens_kill_command, own.watchdog != *watchdog, has_better_rival)
        };
        let downtime = |column: &Column| column.downtime_median_seconds.map_or(0.0, |median| median.value);
        self.candidates().min_by(|one, two| {
            let (one, two) = (&columns[*one], &columns[*two]);
            drawbacks(one).cmp(&drawbacks(two)).then(downtime(one).total_cmp(&downtime(two)))
        })
    }

    /// Says what speaks for the `best` column. A superlative must be clear against all columns, also those that could
    /// not win. `None`: it is not clearly better than any that has lost.
    fn words_for(&self, best: usize) -> Option<String> {
        let Comparison { columns, differences, .. } = self.comparison;
        let protects_less = self.losers.iter().any(|loser| columns[best].protects_less_than(&columns[*loser]));
        let kinds = match *self.reason.as_ref()? {
            Reason::Lacks(words) => return Some(words.to_owned()),
            Reason::More(Kind::BreaksLimits) if protects_less => SAFETY.to_vec(),
            // The harm says more than that a limit on it was broken.
            Reason::More(Kind::BreaksLimits) => {
                vec![Kind::Resets, Kind::Killed, Kind::FailedWrites, Kind::DowntimeSeconds, Kind::BreaksLimits]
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
    /// Returns the index of the best column, and the words for what makes it the best.
    pub(super) fn best(&self) -> Option<(usize, String)> {
        if let Decision::Best(index, words) = self.decide() { Some((index, words)) } else { None }
    }

    /// Finds the best column. Settings that were not tested, have a hazard, keep hosts from joining, or with which two
    /// hosts wrote to a volume, never are. Nor is an io_timeout that is too short for the outage, if one of those is
    /// long enough, or a setting that has shown more split brain than another.
    ///
    /// Two owners weigh most, then the scenario's limits, resets, kills, the advice, pauses or failed writes, and
    /// downtime. A difference counts only if it is clear in [`super::pairs`].
    ///
    /// In an incident, only a choice that keeps the leases can be the best, and the advice weighs more than kills: a
    /// machine that multipath has paused is sometimes ended, with any io_timeout.
    pub(super) fn decide(&self) -> Decision {
        let (columns, things) = (&self.columns[..], self.things());
        let left = (0..columns.len()).filter(|index| self.may_win(&columns[*index])).collect::<Vec<_>>();
        let is_rest_dangerous = left.len() == 1;
        let mut contest = Contest {
            comparison: self,
            left,
            reason: None,
            losers: Vec::new(),
            trades: Vec::new(),
            outdone: Vec::new(),
            has_tested_loser: false,
        };
        contest.prefer_least(Kind::TwoOwnersSeconds);
        contest.prefer_least(Kind::SplitBrains);
        if self.is_incident {
            contest.keep(Reason::Lacks("has a kill command"), |index| !self.gives_up_protection(index));
        }
        contest.prefer_least(Kind::BreaksLimits);
        contest.prefer("passes the gate", Column::passes_gate);
        contest.prefer_least(Kind::Resets);
        if !self.is_incident {
            contest.prefer_least(Kind::Killed);
        }
        contest.prefer("keeps the leases in such an outage", |column| column.is_enough);
        contest.prefer_least(Kind::LostLeases);
        contest.keep(Reason::Lacks("recovers more often"), |index| self.left_down(index).is_none());
        if let Some(advice) = self.advice.as_ref().filter(|advice| advice.survives_all) {
            // A longer io_timeout than the recommended one only delays each fail-over.
            let enough = contest
                .candidates()
                .map(|index| columns[index].io_timeout)
                .filter(|seconds| *seconds >= advice.io_timeout);
            let shortest = enough.min();
            contest.prefer("is enough for such an outage", |column| Some(column.io_timeout) == shortest);
        }
        contest.prefer_least(Kind::Killed);
        contest.prefer_least(Kind::Paused);
        if self.has_volumes {
            contest.prefer_kill_command();
            contest.prefer_least(Kind::StillDown);
            contest.prefer_least(Kind::FailedWrites);
        }
        // A fence causes downtime, which must not count against it.
        contest.prefer_fencing();
        contest.prefer_least(Kind::DowntimeSeconds);
        // Downtime may have been the first reason.
        contest.prefer_fencing();
        contest.prefer("does no more harm, and needs no fencing", |column| !column.needs_fencing);
        // Each kind of lease has its own weak points, so chance must not choose between them.
        if contest.left.windows(2).any(|pair| columns[pair[0]].is_caw != columns[pair[1]].is_caw) && !self.is_incident {
            return Decision::Open;
        }
        let Some(best) = contest.break_tie() else {
            return Decision::Open;
        };
        if self.has_more_split_brain(&columns[best]) {
            return Decision::Open;
        }
        if self.is_incident {
            let words = if self.left_down(best).is_some() && columns[best].keeps_leases() {
                "would have kept the leases".to_owned()
            } else if columns[best].saves() && columns[best].stuck.is_empty() {
                format!("would have saved the {things}")
            } else if columns[best].saves() || columns[best].keeps_leases_of_incident() {
                format!("would have kept the leases, but not all {things}")
            } else {
                "would have avoided the reset, but not the loss of the locks".to_owned()
            };
            Decision::Best(best, words)
        } else if contest.trades.iter().any(|(one, _)| *one == best) {
            Decision::Trade
        } else if contest.outdone.contains(&best) || self.gives_up_protection(best) {
            Decision::Open
        } else if is_rest_dangerous && !columns[best].cannot_fence && !self.lacks_kill_command(&columns[best]) {
            Decision::Best(best, "is the only choice left".to_owned())
        } else {
            contest.words_for(best).map_or(Decision::Open, |words| Decision::Best(best, words))
        }
    }

    /// Names something that stays down with a column, but recovers with another that has no more split brain and meets the
    /// limits as well. That one only shows that recovery is possible, so it need not be able to win.
    pub(super) fn left_down(&self, index: usize) -> Option<&str> {
        let column = &self.columns[index];
        let recovers = |(other, rival): (usize, &Column)| {
            let is_worse = rival.split_brain() > column.split_brain()
                || self.differences.beats(Kind::BreaksLimits, index, other)
                || column.passes_gate() && !rival.passes_gate();
            // What never ran is never down.
            let has_run = rival.is_tested() || rival.restart_median_seconds.is_some();
            self.differences.still_down(&column.stuck, index, other).filter(|_| has_run && !is_worse)
        };
        self.columns.iter().enumerate().find_map(recovers)
    }

    /// Returns the columns whose runs could have shown a split brain.
    fn telling_columns(&self) -> impl Iterator<Item = &Column> {
        self.columns.iter().filter(|column| column.is_tested() && !self.keeps_hosts_out(column))
    }

    /// Whether a column has shown more split brain than another. The difference need not be clear: a split brain is
    /// often too rare for that, and a single one can destroy data.
    pub(super) fn has_more_split_brain(&self, column: &Column) -> bool {
        self.telling_columns().any(|other| other.split_brain() < column.split_brain())
    }

    /// Takes the calculated advice back if the runs speak against it: a column has more split brain, and no safer
    /// column has an io_timeout from that column's to the recommended one.
    #[doc(hidden)]
    pub fn withdraw_refuted_advice(&mut self) {
        let Some(advised) = self.advice.as_ref().map(|advice| advice.io_timeout) else { return };
        let refutes = |worse: &Column| {
            let between = advised.min(worse.io_timeout)..=advised.max(worse.io_timeout);
            self.telling_columns().all(|other| self.has_more_split_brain(other) || !between.contains(&other.io_timeout))
        };
        if self.columns.iter().any(|column| self.has_more_split_brain(column) && refutes(column)) {
            self.advice = None;
        }
    }

    /// Whether a column takes part in the contest.
    fn may_win(&self, column: &Column) -> bool {
        let is_dangerous = column.is_hazardous()
            || self.shortens_watchdog_too_much(column)
            || column.has_two_writers()
            || self.keeps_hosts_out(column)
            || self.adopts_in_vain(column);
        if is_dangerous {
            return false;
        }
        if !self.is_incident {
            return column.is_enough || !self.columns.iter().any(|other| other.is_enough && other.is_hazardous());
        }
        // With volumes, a loss of the leases costs the whole host, so it also helps to avoid that.
        let has_resets = self.has_volumes && self.columns.iter().any(|other| other.resets.value > 0.0);
        column.saves() || column.keeps_leases_of_incident() || has_resets && column.resets.value == 0.0
    }

    /// Whether the watchdog of a column is too short, while that of another column is not.
    pub(super) fn shortens_watchdog_too_much(&self, column: &Column) -> bool {
        column.watchdog_too_short && self.columns.iter().any(|other| !other.watchdog_too_short)
    }

    /// Returns the index of the best column. `None`: none is clearly better, or none would have helped in the incident.
    /// Leases without a timeout never win against those with one: their price shows only when a host dies. A column
    /// that cannot fence never wins either, nor does one that needlessly leaves something down.
    pub fn winner(&self) -> Option<usize> {
        let has_hidden_price = |column: &Column| self.gives_up_timeout(column) || column.cannot_fence;
        self.best()
            .map(|(index, _)| index)
            .filter(|index| !has_hidden_price(&self.columns[*index]) && self.left_down(*index).is_none())
    }

    /// Whether the leases of a column have no timeout, while those of another column have one.
    pub(super) fn gives_up_timeout(&self, column: &Column) -> bool {
        column.needs_fencing && self.columns.iter().any(|other| !other.needs_fencing)
    }

    /// Whether a column protects its volumes less than a rival, without being safer in another way. Downtime and limits
    /// on it do not count: a volume that stays writable without its lock is not down.
    fn gives_up_protection(&self, index: usize) -> bool {
        let wins = |one, two| SAFETY.map(|kind| self.differences.beats(kind, one, two));
        // Arrays compare in order, so the first clear difference decides.
        let is_safer_than = |other| wins(index, other) > wins(other, index);
        let mut rivals = self.columns.iter().enumerate().filter(|(_, rival)| self.may_win(rival));
        rivals.any(|(other, rival)| self.columns[index].protects_less_than(rival) && !is_safer_than(other))
    }

    /// Whether a volume group has no kill command in this column, but has one in another.
    fn lacks_kill_command(&self, column: &Column) -> bool {
        let mut pairs =
            self.columns.iter().flat_map(|other| column.kill_command_micros.iter().zip(&other.kill_command_micros));
        pairs.any(|(own, other)| own.is_none() && other.is_some())
    }

    /// Whether adoption fails with the settings of a column, and not with those of all others. No figure shows that,
    /// unless the scenario kills lvmlockd and then needs it.
    pub(super) fn adopts_in_vain(&self, column: &Column) -> bool {
        column.adoption_fails && self.columns.iter().any(|other| !other.adoption_fails)
    }

    /// Whether hosts fail to join with the settings of a column: clearly more often than with others, or in each run.
    pub fn keeps_hosts_out(&self, column: &Column) -> bool {
        let out = column.never_joined;
        out.value >= 1.0 || self.columns.iter().any(|other| other.never_joined.high.is_some_and(|high| high < out.low))
    }
}
