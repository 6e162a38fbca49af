//! `simulate --shard`: the seeds of one part of a campaign, and what its JSON tells `merge` about them.

use super::Arguments;
use crate::terminal::interrupt;
use harness::internal::campaigns::CampaignOptions;
use reports::parts::Shard;
use reports::results::CheckResult;
use reports::scope::{FinishedSeeds, PartOptions, Scope};
use std::ops::Range;

/// Without `--seeds`, each part has so many seeds to spend its budget on. The first seed of a part thus does not depend
/// on the number of parts.
const OPEN_SEEDS: u64 = 1_000_000_000;

/// Returns the seeds of all parts together. `given` are those of `--seeds`.
pub(super) fn all_seeds(shard: Shard, given: Option<&Range<u64>>) -> Range<u64> {
    given.cloned().unwrap_or(0..OPEN_SEEDS * u64::from(shard.of))
}

/// Notes how a part has searched, and which seeds it has finished if it had a budget. Call this as soon as its
/// campaigns have ended, because a later interrupt costs no seed.
pub(super) fn note<'a>(
    scope: &mut Scope,
    arguments: &Arguments,
    options: &CampaignOptions,
    results: impl Iterator<Item = &'a CheckResult>,
) {
    let mut shared = PartOptions::default();
    shared.property = options.property.map(|property| property.id().to_owned());
    shared.mutant = options.mutant.map(|mutant| mutant.name().to_owned());
    shared.open_ended = arguments.seeds.is_none();
    shared.set = arguments.settings.given().value();
    scope.options = Some(shared);
    // An interrupted part must be run again.
    if options.budget.is_some() && !interrupt::interrupted() {
        let first = options.seeds.range().start;
        let finished =
            |result: &CheckResult| FinishedSeeds::new(&result.scenario, Some(first..first + result.counts.seeds));
        scope.finished = results.map(finished).collect();
    }
}
