//! Decides which column of a comparison is the best: the one that beats each other one, head to head.
//!
//! Two columns are compared by their own figures alone, so a third cannot change their order. If a bad setting wins, add
//! the missing measure, and never a tie-break.

use super::pairs::Kind;
use super::{Column, Comparison};
use crate::results::CampaignVerdict;

/// What one column can gain against another.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Gain {
    /// It lacks a hazard that the other has.
    Safety,
    /// The difference need not be clear: a split brain is often too rare for that, and a single one can destroy data.
    SplitBrain,
    Gate,
    Less(Kind),
}

/// The first class in which a column gains anything decides. If both gain in it, that is a trade-off.
const CLASSES: [&[Gain]; 5] = {
    use Gain::Less;
    [
        &[Gain::SplitBrain, Gain::Safety],
        // A host that never joins suffers none of the other harms.
        &[Less(Kind::NeverJoined)],
        &[Less(Kind::BreaksLimits), Gain::Gate],
        &[
            Less(Kind::Resets),
            Less(Kind::Killed),
            Less(Kind::LostLeases),
            Less(Kind::StillDown),
            Less(Kind::UnlockedWrites),
        ],
        &[Less(Kind::Paused), Less(Kind::FailedWrites), Less(Kind::DowntimeSeconds)],
    ]
};

impl Comparison {
    /// Returns the index of the best column. `None`: none beats all others, or that one may not win.
    pub fn best(&self) -> Option<usize> {
        self.leader().filter(|index| self.objection(&self.columns[*index]).is_none())
    }

    /// Returns the column that beats each other one.
    pub(super) fn leader(&self) -> Option<usize> {
        let all = 0..self.columns.len();
        all.clone().find(|one| all.clone().all(|other| other == *one || self.beats(*one, other)))
    }

    pub(super) fn beats(&self, one: usize, other: usize) -> bool {
        matches!(self.compare(one, other), [Some(_), None])
    }

    /// Returns what each of two columns gains in the class that decides between them.
    pub(super) fn compare(&self, one: usize, other: usize) -> [Option<Gain>; 2] {
        let of_class = |class: &[Gain]| {
            [(one, other), (other, one)]
                .map(|(one, other)| class.iter().copied().find(|it| self.gains(*it, one, other)))
        };
        CLASSES.into_iter().map(of_class).find(|gains| gains.iter().any(Option::is_some)).unwrap_or_default()
    }

    pub(super) fn gains(&self, gain: Gain, one: usize, other: usize) -> bool {
        let (own, rival) = (&self.columns[one], &self.columns[other]);
        match gain {
            Gain::Safety => rival.hazards.iter().any(|it| !own.hazards.contains(it)),
            Gain::SplitBrain => own.split_brain() < rival.split_brain(),
            // A volume that is written without its lock is not down, so limits are no measure of such runs.
            Gain::Gate | Gain::Less(Kind::BreaksLimits)
                if self.differences.has_less(Kind::UnlockedWrites, other, one) =>
            {
                false
            }
            Gain::Gate => own.passes_gate() && !rival.passes_gate(),
            Gain::Less(Kind::StillDown) => self.differences.still_down(&rival.stuck, other, one).is_some(),
            Gain::Less(kind) => self.differences.has_less(kind, one, other),
        }
    }

    /// Says why a column may not win, as a predicate. Its runs then hide its price, or show that it is too high.
    pub(super) fn objection(&self, column: &Column) -> Option<&'static str> {
        let objections = [
            (column.has_two_writers(), "lets two hosts write to one volume"),
            (column.is_hazardous, "has a hazard"),
            (column.never_joined.value >= 1.0, "keeps hosts from joining"),
            (!column.is_tested(), "was not tested"),
            (column.cannot_fence, "cannot fence"),
            (self.gives_up_timeout(column), "has no timeout"),
            (column.verdict == Some(CampaignVerdict::Violated), "fails the gate"),
        ];
        objections.into_iter().find(|(applies, _)| *applies).map(|(_, words)| words)
    }

    /// Names something that stays down with a column, but recovers with another.
    pub(super) fn left_down(&self, index: usize) -> Option<&str> {
        // What never ran is never down.
        let has_run =
            |other: &usize| self.columns[*other].is_tested() || self.columns[*other].restart_median_seconds.is_some();
        (0..self.columns.len())
            .filter(has_run)
            .find_map(|other| self.differences.still_down(&self.columns[index].stuck, index, other))
    }

    /// Returns the columns whose runs could have shown a split brain.
    fn telling_columns(&self) -> impl Iterator<Item = &Column> {
        self.columns.iter().filter(|column| column.is_tested() && !self.keeps_hosts_out(column))
    }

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

    /// Whether the leases of a column have no timeout, while those of another column have one. That costs something
    /// only when a host dies.
    pub(super) fn gives_up_timeout(&self, column: &Column) -> bool {
        column.needs_fencing && self.columns.iter().any(|other| !other.needs_fencing)
    }

    /// Whether hosts fail to join with the settings of a column: clearly more often than with others, or in each run.
    pub fn keeps_hosts_out(&self, column: &Column) -> bool {
        let out = column.never_joined;
        out.value >= 1.0 || self.columns.iter().any(|other| other.never_joined.high.is_some_and(|high| high < out.low))
    }
}
