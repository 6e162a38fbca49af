//! The first lines of a comparison, which name the worst that happened, and the cautions below its table.

use super::{Column, Comparison, Estimate, Measure};
use explain::procedures::{REMOVE_AND_DROP, START_LOCKS};
use scenarios::ProfileName;
use text::number::counted;

/// A paragraph gives at most this many reasons why settings were not tested.
const REASONS_MAX: usize = 3;
/// The only timeout of the watchdog that sanlock 3.8.5 accepts, in seconds.
const FIXED_WATCHDOG: u32 = 60;

impl Comparison {
    /// Returns the paragraphs with which the answer begins: the harm, the verdict, what was not tested, a danger, the
    /// advice, and warnings.
    pub fn opening(&self) -> Vec<String> {
        let sentences = self.worst().into_iter().chain([self.headline()]).map(|sentence| sentence + ".");
        let advice = self.advice.iter().map(|advice| advice.text.clone());
        let findings = sentences.chain(self.untested()).chain(self.danger());
        findings.chain(advice).chain(self.warnings.iter().cloned()).collect()
    }

    /// Returns the paragraphs of [`Comparison::opening`] without the harm, the verdict and the advice.
    #[doc(hidden)]
    pub fn alerts(&self) -> Vec<String> {
        self.untested().into_iter().chain(self.danger()).chain(self.warnings.iter().cloned()).collect()
    }

    /// Returns a paragraph for each column that the runs have not tested, or one for all if their reasons are equal.
    fn untested(&self) -> Vec<String> {
        let paragraph = |settings: &str, column: &Column| {
            let reasons = &column.not_tested;
            let mut text =
                format!("Not tested with {settings}: {}", reasons[..reasons.len().min(REASONS_MAX)].join(" "));
            if reasons.len() > REASONS_MAX {
                text += &format!(" --json has {} more.", reasons.len() - REASONS_MAX);
            }
            text
        };
        let first = &self.columns[0];
        if !first.is_tested() && self.columns.iter().all(|column| column.not_tested == first.not_tested) {
            return vec![paragraph("any setting", first)];
        }
        self.columns
            .iter()
            .filter(|column| !column.is_tested())
            .map(|column| paragraph(column.name_within(), column))
            .collect()
    }

    /// Whether a setting is dangerous, was not tested, or did more harm than downtime.
    pub fn needs_care(&self) -> bool {
        let is_doubtful = |column: &Column| {
            column.watchdog_too_short || !column.hazards.is_empty() || !column.is_tested() || column.cannot_fence
        };
        self.danger().is_some() || self.worst_damage().is_some() || self.columns.iter().any(is_doubtful)
    }

    /// Names the worst harm, and the settings that had most of it, without a full stop. `None`: there was none.
    pub fn worst(&self) -> Option<String> {
        let downtime = |harm: Estimate| {
            format!("the median downtime was {}{:.0} s", if harm.is_lower_bound { "over " } else { "" }, harm.value)
        };
        self.worst_damage().or_else(|| self.most(|column| column.downtime_median_seconds, &downtime))
    }

    fn worst_damage(&self) -> Option<String> {
        let runs = counted(self.runs, "run");
        let total = |mean: Estimate, noun: &str| counted((mean.value * self.runs as f64).round() as u64, noun);
        let thing = self.things().trim_end_matches('s');
        let killed = |harm: Estimate| format!("a {thing} was killed {} in {runs}", total(harm, "time"));
        let harms: [(Measure, Words<'_>); 8] = [
            (|column| column.volumes_written_twice, &|harm| {
                format!("two hosts wrote to {} in {runs}", total(harm, "volume"))
            }),
            (|column| Some(column.two_owners_seconds), &|harm| {
                format!("{runs} had {:.0} s of split brain", (harm.value * self.runs as f64).max(1.0))
            }),
            (|column| Some(column.split_brains), &|harm| {
                format!("{} of {} had a split brain", total(harm, "run"), self.runs)
            }),
            (|column| Some(column.resets), &|harm| {
                format!("the watchdog reset a host {} in {runs}", total(harm, "time"))
            }),
            (|column| Some(column.killed), &killed),
            (|column| Some(column.never_joined), &|harm| {
                format!("a host failed to join {} in {runs}", total(harm, "time"))
            }),
            (|column| Some(column.lost_leases), &|harm| {
                format!("a host lost its leases in {} of {}", total(harm, "run"), self.runs)
            }),
            (|column| column.volumes_with_failed_writes, &|harm| {
                format!("writes to {} failed in {runs}", total(harm, "volume"))
            }),
        ];
        harms.into_iter().find_map(|(measure, words)| self.most(measure, words))
    }

    /// Says which settings had most of a harm, and whether the others had it, too.
    fn most(&self, measure: Measure, words: Words<'_>) -> Option<String> {
        let harmed =
            self.columns.iter().filter_map(|column| Some((column, measure(column).filter(|harm| harm.value > 0.0)?)));
        let harmed = harmed.collect::<Vec<_>>();
        let (column, most) = harmed.iter().rev().max_by(|one, two| one.1.value.total_cmp(&two.1.value))?;
        let (text, is_everywhere) = (words(*most), harmed.len() == self.columns.len());
        let is_equal = is_everywhere && harmed.iter().all(|(_, harm)| words(*harm) == text);
        Some(format!("With {}, {text}", if is_equal { "each setting" } else { column.name_within() }))
    }

    #[doc(hidden)]
    pub fn needs_newer_sanlock(&self, column: &Column) -> bool {
        self.profile == ProfileName::Sanlock385.id() && column.watchdog != FIXED_WATCHDOG
    }

    /// Returns what the figures do not show, as paragraphs.
    pub fn cautions(&self) -> Vec<String> {
        let mut cautions = Vec::new();
        if self.columns.iter().any(|column| column.io_timeout < self.io_timeout) {
            cautions.push(format!(
                "Do not lower the io_timeout below {} based on these runs alone. Each I/O must complete within it, \
                 or no host can join, and the runs cannot know your storage's latency. `leaselab tune` reads that \
                 from fio benchmark output.",
                self.io_timeout
            ));
        }
        if self.columns.iter().any(|column| column.watchdog < self.watchdog) {
            cautions.push(format!(
                "Do not lower the watchdog's timeout below {} s based on these runs alone. The device must support \
                 it, and a healthy host is then reset sooner if sanlock's watchdog daemon (wdmd) stalls.",
                self.watchdog
            ));
        }
        if self.columns.iter().any(|column| self.needs_newer_sanlock(column)) {
            cautions.push(format!(
                "The real sanlock 3.8.5 works only with a watchdog timeout of {FIXED_WATCHDOG} s. Any other value \
                 needs a release that has watchdog_fire_timeout in sanlock.conf, and must be the same on all hosts."
            ));
        }
        if self.columns.iter().any(|column| column.watchdog != self.watchdog) {
            let order = "Stop the lockspace on all hosts before you change the watchdog's timeout, or two hosts can own \
                         one lease.";
            cautions.push(order.to_owned());
        }
        if self.has_volumes && self.columns.iter().any(|column| column.outlives_locks) {
            cautions.push(format!(
                "Some hosts lost their locks and were not reset, as happens with `lvmlockctl_kill_command` in \
                 lvm.conf, or if the storage returns before the watchdog fires. Their locks do not come back, and \
                 without that command their volumes stay active. On such a host, follow `leaselab explain {}`, and \
                 then `leaselab explain {}`.",
                REMOVE_AND_DROP.name, START_LOCKS.name
            ));
        }
        cautions
    }
}

/// Returns the words for so much of a harm.
type Words<'a> = &'a dyn Fn(Estimate) -> String;
