//! Shortens the findings for a reader who has not asked for details. `--verbose` and the JSON have all of them.

use crate::findings::{Finding, Weight};
use crate::status::daemon::RESTART_NOTE;
use crate::weak_points::conditions::NEWCOMER;
use explain::weak_points::{self, WeakPoint};
use text::number::counted;

/// Gives the warning about a restart of sanlock once for all hosts that have the same text.
pub fn merge_restart_notes(findings: &mut Vec<Finding>) {
    let mut notes = findings.extract_if(.., |finding| finding.kind == RESTART_NOTE).collect::<Vec<_>>();
    notes.sort_by(|one, other| one.what.cmp(&other.what));
    for alike in notes.chunk_by(|one, next| one.what == next.what) {
        let mut note = alike[0].clone();
        if alike.len() > 1 {
            note.place = format!("sanlock on {}", counted(alike.len() as u64, "host"));
        }
        findings.push(note);
    }
    findings.sort();
}

/// Replaces the notes about the weak points of a kind of lease with one note. The weak point that the settings of the
/// hosts meet keeps its own.
pub fn merge_weak_points(findings: &mut Vec<Finding>) {
    let notes = findings.extract_if(.., |finding| general_weak_point(finding).is_some()).collect::<Vec<_>>();
    let Some(first) = notes.first() else { return };
    let flaws = counted(notes.len() as u64, "known bug");
    let mut what = format!("sanlock 5 has {flaws} that may apply to the kind of lease used here");
    if notes.iter().filter_map(general_weak_point).any(|point| point.gives_two_owners()) {
        what += ". At worst, two hosts own one lease";
    }
    let mut place = first.place.clone();
    if notes.iter().any(|note| note.place != first.place) {
        place += ", among others";
    }
    findings.push(Finding::note("weak-points", place, what).advise("add --weak-points to see each bug, with advice"));
    findings.sort();
}

fn general_weak_point(finding: &Finding) -> Option<WeakPoint> {
    if finding.weight != Weight::Note || finding.kind == NEWCOMER {
        return None;
    }
    weak_points::all().find(|point| point.behaviour == finding.kind)
}
