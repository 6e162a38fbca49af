//! Runs a drill with a build, and decides which of its flaws are known: those that the baseline has in the same step,
//! or without a baseline those of its release.

use super::{Baseline, CRASH, RealGate};
use crate::commands::gate::review::cache::Remembered;
use crate::commands::gate::review::finding::{Finding, Standing, fingerprint};
use real::{Drill, DrillFinding, DrillReport, Flaw};

/// Says who acts in a transcript.
const CAST: &str = "A and B are hosts. A.daemon is the daemon of A, and A.1 a client that calls the build's library.";

/// Returns the name of a drill as a check.
pub(super) fn name(drill: &Drill) -> String {
    format!("drill-{}", drill.name)
}

/// Returns what two builds must share for a flaw to be the same. After a trouble, one bug can show in several ways,
/// but a lesser flaw never stands for a violation.
fn signature(drill: &Drill, found: &DrillFinding) -> String {
    match (drill.has_trouble(), found.flaw.is_violation()) {
        (true, true) => format!("violation {}", found.step),
        (true, false) => found.step.to_owned(),
        (false, _) => format!("{:?} {}", found.flaw, found.step),
    }
}

/// Returns how a new flaw counts, and its headline.
fn standing(flaw: Flaw) -> (Standing, &'static str) {
    match flaw {
        Flaw::Crash => (Standing::Broken, CRASH),
        Flaw::WrongResult => (Standing::Wrong, "A step of a drill has the wrong result"),
        Flaw::NoAnswer => (Standing::Broken, "A step of a drill does not end"),
        Flaw::TwoOwners => (Standing::Broken, "Two clients of a drill own one lease"),
        Flaw::WrongGrant => (Standing::Broken, "A failed call gets a claim granted that must be refused"),
        Flaw::LostLease => (Standing::Broken, "One failed call costs a host its leases"),
        _ => (Standing::Broken, "A program leaks"),
    }
}

fn remembered(drill: &Drill, report: &DrillReport) -> Remembered {
    let failures = report.findings.iter().map(|found| signature(drill, found)).collect();
    Remembered { conduct: fingerprint(&report.transcript), failures }
}

impl Baseline {
    /// Returns what the baseline does in a drill, and its transcript if it had to run. It runs unless the cache says
    /// that it does the same as the build did (`own`).
    fn drilled(&self, drill: &Drill, own: &Remembered) -> (Remembered, Option<Vec<String>>) {
        if let Some(same) = self.cache.get(&name(drill), 0).filter(|stored| stored == own) {
            return (same, None);
        }
        let report = self.programs.drill(drill);
        let remembered = remembered(drill, &report);
        self.cache.put(&name(drill), 0, &remembered);
        (remembered, Some(report.transcript))
    }
}

impl RealGate {
    /// Runs a drill. Its finding is the worst flaw that is not known, or else the first step that differs from the
    /// baseline's.
    pub(super) fn drill(&self, drill: &Drill) -> Finding {
        let report = self.build.drill(drill);
        let own = remembered(drill, &report);
        // The drill without the trouble compares the transcripts.
        let needs_baseline = !drill.has_trouble() || !report.findings.is_empty();
        let baseline = self.baseline.as_ref().filter(|_| needs_baseline).map(|baseline| baseline.drilled(drill, &own));
        let is_known = |found: &DrillFinding| match &baseline {
            Some((expected, _)) => expected.failures.contains(&signature(drill, found)),
            None => found.is_known,
        };
        let name = name(drill);
        let mut finding = Finding {
            command: self.command(&name, None),
            name,
            standing: if report.findings.is_empty() { Standing::Passed } else { Standing::Known },
            headline: "The drill has found nothing new".to_owned(),
            details: report.findings.iter().map(|found| format!("Known: {}.", found.headline)).collect(),
            transcript: report.transcript.clone(),
            aftermath: Vec::new(),
            fingerprints: [baseline.as_ref().map_or(0, |(expected, _)| expected.conduct), own.conduct],
        };
        let others = baseline.as_ref().and_then(|(_, lines)| lines.as_ref()).filter(|_| !drill.has_trouble());
        let new = report.findings.iter().filter(|found| !is_known(found));
        if let Some(new) = new.min_by_key(|found| standing(found.flaw).0) {
            let (standing, headline) = standing(new.flaw);
            (finding.standing, finding.headline) = (standing, headline.to_owned());
            finding.details = vec![format!("{}.", new.headline), new.details.join("\n")];
            finding.transcript.clone_from(&new.transcript);
            finding.fingerprints[1] = fingerprint(&new.transcript);
        } else if let Some(others) = others.filter(|others| **others != report.transcript) {
            let equal = others.iter().zip(&report.transcript).take_while(|(one, other)| one == other).count();
            finding.standing = Standing::Review;
            "A step of a drill differs from the baseline".clone_into(&mut finding.headline);
            finding.details = vec![match others.get(equal) {
                Some(line) => format!("In place of the last line, the baseline has: {}", line.trim()),
                None => "The baseline's drill ends before the last line.".to_owned(),
            }];
            finding.aftermath = finding.transcript.split_off((equal + 1).min(report.transcript.len()));
        }
        finding.details.push(format!("What the drill tests: {} {CAST}", drill.purpose));
        finding
    }
}
