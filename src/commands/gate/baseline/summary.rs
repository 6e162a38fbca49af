//! The texts about a comparison with another leaselab program.

use super::Comparison;
use super::compare::Compared;
use crate::commands::gate::review::finding::Finding;
use harness::internal::describe::again::again;
use harness::internal::gate::checked::GateCheck;
use harness::internal::invocation::Invocation;
use lease_core::printable::shown;
use reports::results::Expectation;
use std::fmt::Write as _;
use text::number::{counted, grouped};

/// How many groups are shown with their run, and how many changed functions are named, without `--verbose`.
const SHOWN: usize = 6;

impl Comparison {
    fn count(&self, counts: impl Fn(&Compared) -> bool) -> u64 {
        self.compared.iter().filter(|run| counts(run)).count() as u64
    }

    fn open(&self) -> Vec<&Finding> {
        self.findings.iter().filter(|finding| finding.is_red()).collect()
    }

    /// Says why the comparison makes the gate red. `None`: it does not.
    pub(in crate::commands::gate) fn headline(&self) -> Option<String> {
        match self.open().len() as u64 {
            0 => None,
            _ if self.count(|run| run.difference.is_some()) == 0 => {
                Some("the baseline cannot make all runs".to_owned())
            }
            groups => Some(format!("runs differ from the baseline's, with {} to review", counted(groups, "group"))),
        }
    }

    /// Says what was compared, and what was not.
    pub(in crate::commands::gate) fn extent(&self, checked: &[GateCheck<'_>], invocation: &Invocation) -> String {
        let aimed = self.count(|run| run.is_aimed && run.baseline.is_ok());
        let aimed = if aimed > 0 { format!(", {} of them aimed at changes", grouped(aimed)) } else { String::new() };
        let differing = match self.count(|run| run.difference.is_some()) {
            0 => "none differs".to_owned(),
            1 => "1 differs".to_owned(),
            count => format!("{} differ", grouped(count)),
        };
        let mut text = match self.count(|run| run.baseline.is_ok()) {
            0 => "No run was compared with the baseline.\n".to_owned(),
            all => {
                format!("This leaselab and the baseline both made {}{aimed}; {differing}.\n", counted(all, "run"))
            }
        };
        if let accepted @ 1.. = self.findings.len() - self.open().len() {
            let _ = writeln!(text, "Accepted: {} of differences, as the file says.", counted(accepted as u64, "group"));
        }
        if let refused @ 1.. = self.count(|run| run.baseline.is_err()) {
            let _ = writeln!(text, "The baseline cannot read the scenarios of {}.", counted(refused, "run"));
        }
        text += "Model checking, recorded runs and searches for rare bugs are never compared.\n";
        let is_inherited = |check: &&GateCheck<'_>| {
            self.compared.iter().filter(|run| run.fails_as_baseline()).map(|run| &run.made.planned).any(|run| {
                (Some(run.seed), run.profile) == (check.judged.seed, check.profile)
                    && run.shared.scenario.text == check.scenario.text
            })
        };
        let is_plain = |check: &&GateCheck<'_>| check.judged.guided.is_none() && check.retested.is_none();
        let wrong = checked.iter().filter(|check| check.judged.standing == Expectation::Unexpected).filter(is_plain);
        if let count @ 1.. = wrong.filter(is_inherited).count() as u64 {
            let _ = writeln!(text, "In {}, the baseline fails in the same way.", counted(count, "failed scenario"));
        }
        if let Some(first) = self.inherited.first() {
            let count = counted(self.inherited.len() as u64, "problem");
            let _ = writeln!(
                text,
                "The runs aimed at changes found {count} that the baseline also shows. To see one:\n  {}",
                again(&first.case(), invocation)
            );
        }
        text
    }

    /// Names the changed code, and describes the groups that are not accepted.
    pub(in crate::commands::gate) fn findings_text(&self, is_verbose: bool) -> String {
        let (mut text, most, open) = (String::new(), if is_verbose { usize::MAX } else { SHOWN }, self.open());
        if !self.changed.is_empty() {
            text += "\nThis code differs from the baseline's:\n";
            text.extend(self.changed.iter().take(most).map(|place| format!("  {}\n", shown(place))));
            if let more @ 1.. = self.changed.len().saturating_sub(most) {
                let _ = writeln!(text, "  and {more} more; --verbose names them");
            }
        }
        if open.iter().any(|finding| !finding.transcript.is_empty()) {
            text += "\nRuns that first differ in the same way form a group. Lines with - are the baseline's, and \
                     lines with + are this program's.\n";
        }
        text.extend(open.iter().take(most).map(|finding| format!("\n{}", finding.text(None))));
        if open.len() > most {
            text += "\nThese groups are smaller, and --verbose shows their runs:\n";
            text.extend(open[most..].iter().map(|group| format!("{}.\n  {}\n", shown(&group.headline), group.command)));
        }
        if !open.is_empty() {
            text += "\nWhat to do. If all of this is intended, rerun the whole gate with\n--accepted FILE --accept \
                     --reason TEXT, and commit that file. Otherwise, look for the cause in your change.\n";
        }
        text
    }
}
