//! Chooses further seeds for the scenarios that reach a change.
//!
//! A [`Target`] is a set of the gate's runs: those of one group of differences, or those that reach one coverage mark.
//! Each target of a kind gets the same work, however few its runs are. So rare paths get most seeds.

use super::runs::{Made, Planned};
use super::sources::{self, Item};
use harness::internal::gate::plan::Depth;
use lease_core::api::Coverage;
use std::collections::{BTreeMap, BTreeSet};

/// Aimed seeds begin here, beyond those of the fixed minimum.
const FIRST_SEED: u64 = 100_000;
/// The aimed runs have this share of the actions of the gate's own runs.
const PERCENT_QUICK: u64 = 25;
const PERCENT_DEEP: u64 = 60;
/// A run that differs is made twice by each program, and the quick gate already has something to show then.
const PERCENT_QUICK_DIFFERING: u64 = 5;
/// Preparing a run takes about as long as this many actions.
const ACTIONS_OF_START: u64 = 200;
/// A prime. Steps of this size spread over the scenarios of a target, whose runs are sorted by scenario.
const STRIDE: usize = 1_000_003;

type Target<'a> = Vec<&'a Made>;

/// Returns the aimed runs. `differing` has the runs of each group of differences.
pub(super) fn choose<'a>(
    made: &'a [Made],
    differing: Vec<Target<'a>>,
    changed: &[Item<'_>],
    depth: Depth,
) -> Vec<Planned> {
    let percent = match depth {
        Depth::Quick if differing.is_empty() => PERCENT_QUICK,
        Depth::Quick => PERCENT_QUICK_DIFFERING,
        Depth::Deep => PERCENT_DEEP,
    };
    let cost = |run: &Made| run.actions + ACTIONS_OF_START;
    let reaching = |mark: Coverage| made.iter().filter(|run| run.marks[mark as usize]).collect::<Target<'a>>();
    let of_reports = |reports: BTreeSet<&str>| {
        let named = Coverage::ALL.iter().filter(|mark| reports.contains(&*format!("Coverage::{}", mark.id())));
        named.copied().map(reaching).collect::<Vec<_>>()
    };
    let of_functions = of_reports(changed.iter().flat_map(|item| item.reports.clone()).collect());
    let neighbours = sources::items().filter(|item| changed.iter().any(|changed_item| changed_item.file == item.file));
    let mut of_files = of_reports(neighbours.flat_map(|item| item.reports).collect());
    // The code of LVM has no marks.
    if changed.iter().any(|item| item.file.contains("/lvm/")) {
        of_files.push(made.iter().filter(|run| !run.planned.shared.scenario.lvm.is_empty()).collect());
    }
    let mut kinds = vec![differing, of_functions, of_files];
    if kinds.iter().flatten().all(Vec::is_empty) {
        kinds = vec![Coverage::ALL.iter().copied().map(reaching).collect(), vec![made.iter().collect()]];
    }
    kinds.iter_mut().for_each(|targets| targets.retain(|target| !target.is_empty()));
    kinds.retain(|targets| !targets.is_empty());

    let budget = made.iter().map(cost).sum::<u64>() * percent / 100;
    let (mut allowed, mut spent, mut aimed) = (0, 0, BTreeMap::<_, Vec<_>>::new());
    for targets in &kinds {
        for target in targets {
            allowed += budget / (kinds.len() * targets.len()) as u64;
            let mut index = 0;
            while spent < allowed {
                index = (index + STRIDE) % target.len();
                let like = &target[index].planned;
                let series = aimed.entry((like.shared.fingerprint, like.profile)).or_default();
                series.push(Planned { seed: FIRST_SEED + series.len() as u64, wanted: None, ..like.clone() });
                spent += cost(target[index]);
            }
        }
    }
    aimed.into_values().flatten().collect()
}
