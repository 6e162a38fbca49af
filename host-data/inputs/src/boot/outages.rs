//! Works out the outages of a boot from its failed renewals, after all files of the host have been read.
//!
//! Each `Failing` in `Boot::failing` holds the failed renewals of one lockspace since its last success. One outage may
//! cover several lockspaces. `Boot::unanswered` has the periods in which other I/O got no answer. Times are in seconds
//! since boot.

use super::{Boot, Event, Failing};
use std::sync::Arc;

/// The longest length of an attempt to renew, in io_timeouts: it reads and writes, each for up to one io_timeout. The
/// next attempt begins at once.
const ATTEMPT: f64 = 2.0;
/// A host that lost its lease tries to join again at least so often, in seconds.
const REJOIN: f64 = 600.0;

impl Boot {
    /// Completes the failed renewals after the last file: names their lockspaces, merges them and finds their ends.
    pub(super) fn settle(&mut self) {
        self.infer_losses_from_signals();
        self.replace_tags_by_names();
        self.merge_duplicates();
        self.merge_rejections();
        self.spread_no_timeout();
        self.estimate_ends();
        self.unanswered.sort_by(|one, two| one.0.total_cmp(&two.0));
        self.extend_by_failed_rejoins();
        self.drop_covered_unanswered();
        self.threads.clear();
        self.signalled.clear();
    }

    /// Counts each signal for which the log gives no reason as a lost lease, if the log was filtered down to signals
    /// and ended processes. A whole log would have a line for the lost lease itself.
    fn infer_losses_from_signals(&mut self) {
        let timeout = self.assumed_io_timeout();
        for (name, at) in std::mem::take(&mut self.unexplained) {
            if !self.complete {
                // A lease is lost eight io_timeouts after the last renewal. The next renewal was due after two.
                let since = at - 8.0 * timeout;
                self.events.push((at, Event::Lost(name.clone())));
                self.failing.push(Failing { lost: Some(at), ..Failing::new(name, since, since + 2.0 * timeout, at) });
            }
        }
    }

    /// Replaces tags such as `s1` by the names of their lockspaces, which a later line or another file may have given.
    fn replace_tags_by_names(&mut self) {
        let rejected = self.rejections.iter_mut().map(|one| &mut one.lockspace);
        for lockspace in self.failing.iter_mut().map(|one| &mut one.lockspace).chain(rejected) {
            if let Some(name) = self.tags.get(&**lockspace) {
                *lockspace = name.clone();
            }
        }
        for (_, event) in &mut self.events {
            if let Event::Joins(name, _)
            | Event::Sees(name, ..)
            | Event::JoinFailed(name, _)
            | Event::OtherInvalid(name)
            | Event::Silent(name, ..)
            | Event::Lost(name)
            | Event::Left(name) = event
                && let Some(known) = self.tags.get(&**name)
            {
                *name = known.clone();
            }
        }
    }

    /// Sorts the events and the failed renewals, and merges those that several files report.
    fn merge_duplicates(&mut self) {
        self.events.sort_by(|one, two| one.0.total_cmp(&two.0));
        self.events.dedup();
        self.failing
            .sort_unstable_by(|one, two| one.lockspace.cmp(&two.lockspace).then(one.since.total_cmp(&two.since)));
        self.failing.dedup_by(|next, first| {
            // Logged times are truncated to seconds, so two files may differ by a second.
            let same = first.lockspace == next.lockspace && (next.since - first.since).abs() < 1.5;
            if same {
                first.first_issue = first.first_issue.min(next.first_issue);
                first.last_failure = first.last_failure.max(next.last_failure);
                first.lost = first.lost.or(next.lost);
                first.lost_with = first.lost_with.or(next.lost_with);
                first.no_timeout |= next.no_timeout;
                first.prompt_failure = first.prompt_failure.into_iter().chain(next.prompt_failure).reduce(f64::max);
                // An end before the last failure was not the real end.
                first.ended = first.ended.or(next.ended).filter(|ended| ended.1 >= first.last_failure);
            }
            same
        });
    }

    /// Marks all failed renewals of a lockspace as `no_timeout` if some are: only a long outage shows that flag. The
    /// entries must be sorted by lockspace.
    fn spread_no_timeout(&mut self) {
        for of_lockspace in self.failing.chunk_by_mut(|one, next| one.lockspace == next.lockspace) {
            let no_timeout = of_lockspace.iter().any(|one| one.no_timeout);
            of_lockspace.iter_mut().for_each(|one| one.no_timeout = no_timeout && one.lost.is_none());
        }
    }

    /// Estimates when the storage answered again, for the failed renewals whose end no line states.
    fn estimate_ends(&mut self) {
        // The longest time that one I/O takes, with a second to spare.
        let io = self.assumed_io_timeout() + 1.0;
        for index in 0..self.failing.len() {
            let next = self.failing.get(index + 1).filter(|next| next.lockspace == self.failing[index].lockspace);
            // The entries are sorted, so the next one of this lockspace names a later success.
            let later_success = next.map(|next| next.since);
            let failing = &mut self.failing[index];
            // Each failed attempt has a line. So an attempt without one succeeded, if the lease was kept and the log
            // goes on.
            let next_failure_due = failing.last_failure + ATTEMPT * io;
            // After a prompt error, no earlier I/O is waited for. So the next read alone shows that the storage is back.
            let is_prompt = failing.prompt_failure == Some(failing.last_failure);
            let answered = if is_prompt { failing.last_failure + io + 1.0 } else { next_failure_due };
            let log_goes_on = self.lines.1 > next_failure_due || later_success.is_some();
            if failing.ended.is_none() && failing.lost.is_none() && log_goes_on {
                let latest = later_success.map_or(answered, |at| at.min(answered).max(failing.last_failure));
                failing.ended = Some((failing.last_failure, latest));
            }
            // Otherwise, take the first late answer that another file has.
            if failing.ended.is_none() {
                let later = self.answers.iter().copied().filter(|at| *at >= failing.last_failure);
                failing.ended = later.reduce(f64::min).map(|at| (at, at));
            }
        }
    }

    /// Removes the periods of unanswered I/O that overlap failed renewals, which describe the same outage better.
    fn drop_covered_unanswered(&mut self) {
        // Collect the periods of failed renewals, sorted and without overlaps.
        let end = |one: &Failing| one.ended.map_or(one.last_failure, |ended| ended.1) + 1.0;
        let mut periods = self.failing.iter().map(|one| (one.since, end(one))).collect::<Vec<_>>();
        periods.sort_unstable_by(|one, two| one.0.total_cmp(&two.0));
        periods.dedup_by(|next, first| {
            let overlaps = next.0 <= first.1;
            if overlaps {
                first.1 = first.1.max(next.1);
            }
            overlaps
        });
        // Of these periods, only the last that begins by `until` can reach `from`.
        self.unanswered.retain(|(from, until)| {
            let begun = periods.partition_point(|(since, _)| since <= until);
            begun == 0 || periods[begun - 1].1 < *from
        });
    }

    /// Lengthens outages that cost a lease by the attempts to join again that got no answer.
    fn extend_by_failed_rejoins(&mut self) {
        let unended = self.failing.iter_mut().filter(|one| one.lost.is_some() && one.ended.is_none());
        let mut unended = unended.collect::<Vec<_>>();
        unended.sort_by(|one, two| one.last_failure.total_cmp(&two.last_failure));
        let mut latest = 0;
        for (from, until) in &self.unanswered {
            // Both lists are sorted. Advance to the last outage before this unanswered period.
            while unended.get(latest + 1).is_some_and(|one| one.last_failure <= *from) {
                latest += 1;
            }
            // The period is an attempt to join again if it follows that outage within `REJOIN`.
            if let Some(one) =
                unended.get_mut(latest).filter(|one| one.last_failure <= *until && *from <= one.last_failure + REJOIN)
            {
                one.last_failure = *until;
            }
        }
    }

    /// Returns the failed renewals, grouped into outages. Lockspaces that failed at the same time share one outage.
    pub fn outages(&self) -> Vec<Vec<Failing>> {
        let mut outages = Vec::new();
        self.each_outage(|outage| outages.push(outage.iter().map(|failing| (*failing).clone()).collect()));
        outages
    }

    /// Calls `found` with each outage of [`Boot::outages`], without copying them: a large log has many.
    pub fn each_outage(&self, mut found: impl FnMut(&[&Failing])) {
        // Unanswered I/O counts like failed renewals of a lockspace without a name.
        let unanswered = self.unanswered.iter().map(|(from, until)| Failing {
            ended: Some((*until, *until)),
            ..Failing::new(Arc::default(), *from, *from, *until)
        });
        let unanswered = unanswered.collect::<Vec<_>>();
        let mut failing = self.failing.iter().chain(&unanswered).collect::<Vec<_>>();
        failing.sort_by(|one, two| one.since.total_cmp(&two.since));
        // The current outage begins with entry `first`, and certainly lasts to `until`. An entry that begins later
        // starts the next outage.
        let (mut first, mut until) = (0, f64::NEG_INFINITY);
        for (index, next) in failing.iter().enumerate() {
            if next.first_issue > until && index > first {
                found(&failing[first..index]);
                first = index;
                until = f64::NEG_INFINITY;
            }
            until = until.max(next.ended.map_or(next.last_failure, |ended| ended.0));
        }
        if first < failing.len() {
            found(&failing[first..]);
        }
    }
}
