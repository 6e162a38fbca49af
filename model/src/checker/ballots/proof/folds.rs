//! Checks the engine's summaries against the rules of Disk Paxos, for every area that these hosts can write.
//!
//! Whole areas are too many. But a summary is a fold, so it is enough to take each state that it can have after some
//! hosts, and add each class of block of the next host. The rules are stated here a second time, and folded beside it.

use super::board::Owner;
use super::dice::{Dice, WIDTHS};
use super::disk::Blocks;
use super::obligation::{Failure, Obligation, catching};
use super::sectors::proposal;
use crate::checker::ballots::host::{NOON, ResourceContext};
use crate::checker::intern::Interner;
use lease_core::Refusal;
use lease_core::api::ReadData;
use lease_core::format::{HostBlock, Leader};
use lease_core::numbers::{Generation, Lver, Mbal, Stamp};
use lease_core::profile::Profile;
use lease_core::summary::{Phase, Proposal, Summary, Survey, Tally};
use std::hash::Hash;

/// The check runs with the lowest numbers, with wide gaps, and across two powers of two.
pub(super) const NUMBERINGS: usize = 4;
/// A fold with more states is no summary.
const STATES_MAX: usize = 1 << 18;

/// A block, or `None` for a damaged one, and an area that has only that block.
type Sample = (Option<HostBlock>, ReadData);

struct Folds<'a> {
    context: &'a ResourceContext,
    me: u8,
    profile: &'a Profile,
    versions: [u64; 4],
    /// Enough for each order of a block's two numbers, the highest vote so far, and the reader's ballot in the fourth.
    rounds: [u64; 5],
    numbering: usize,
}

pub(super) fn check(context: &ResourceContext, me: u8, numbering: usize) -> Result<(), Failure> {
    let (start, gap) = [(0, 1), (100, 1 << 16), (1_u64 << WIDTHS[2], 1), (1 << WIDTHS[4], 1)][numbering];
    let versions = std::array::from_fn(|at| start.saturating_sub(2).max(1) + at as u64 * gap);
    let rounds = std::array::from_fn(|at| (start / context.stride).saturating_sub(1) + at as u64 * gap);
    let folds = Folds {
        context,
        me,
        profile: &context.setup.hosts[usize::from(me)].config.profile,
        versions,
        rounds,
        numbering,
    };
    let require = |holds, step: &str| Obligation::Summaries.require(holds).map_err(|it| it.at(me, step));
    catching(me, || {
        require(
            folds.has_right_surveys(),
            "chooses the version and number of a ballot from the leader and the blocks",
        )?;
        require(folds.has_right_tallies(Phase::One), "evaluates the blocks in phase 1")?;
        require(folds.has_right_tallies(Phase::Two), "evaluates the blocks in phase 2")
    })
}

impl Folds<'_> {
    fn number(&self, host: u8, round: usize) -> Mbal {
        Mbal(self.rounds[round] * self.context.stride + self.context.id(host).0)
    }

    /// Returns each block of this host with one of the first `versions` and `rounds`, and some damaged ones.
    fn samples(&self, host: u8, versions: usize, rounds: usize) -> Vec<Sample> {
        let (context, mut dice) = (self.context, Dice::of(&(self.numbering, self.me, host)));
        let mut blocks = vec![HostBlock::default()];
        for (lver, round) in
            self.versions[..versions].iter().flat_map(|lver| (0..rounds).map(|round| (Lver(*lver), round)))
        {
            let promise = HostBlock { lver, mbal: self.number(host, round), ..HostBlock::default() };
            blocks.extend([promise, promise.with_released()]);
            for (bal, owner) in (0..=round).flat_map(|bal| Owner::all(context.hosts()).map(move |owner| (bal, owner))) {
                let (inp, inp2) =
                    (context.id(owner.host), Generation(self.versions[1 + usize::from(owner.is_present)]));
                let vote = HostBlock {
                    bal: self.number(host, bal),
                    inp,
                    inp2,
                    inp3: dice.pick(&[Stamp(1), NOON.second().stamp()]),
                    ..promise
                };
                blocks.extend([vote, vote.with_released()]);
            }
        }
        let damaged = blocks[1..].iter().step_by(3).map(|block| (None, dice.damaged_block(&block.sector())));
        let in_area = |(block, sector)| {
            let mut area = Blocks::default();
            area[usize::from(host)] = sector;
            (block, context.answer(Default::default(), Some(&area)))
        };
        blocks.iter().map(|block| (Some(*block), block.sector())).chain(damaged).map(in_area).collect()
    }

    /// Whether each final state of the engine's summary agrees with that of the `rule`.
    fn agree<S: Summary, R: Copy + Eq + Hash>(
        &self,
        start: (S, R),
        samples: impl Fn(u8) -> Vec<Sample>,
        rule: impl Fn(R, u8, Option<HostBlock>) -> R,
        mut agrees: impl FnMut(&S, R) -> bool,
    ) -> bool {
        let (geometry, mut states) = (self.context.geometry(), Interner::new());
        states.id(start);
        for host in self.context.in_disk_order() {
            let (before, samples) = (std::mem::take(&mut states), samples(host));
            for (summary, expected) in (0..before.len() as u32).map(|id| before.get(id)) {
                for (block, area) in &samples {
                    let summary = summary.clone().of_area(self.profile, area, geometry.sector(), geometry.max_hosts());
                    states.id((summary, rule(*expected, host, *block)));
                }
                if states.len() > STATES_MAX {
                    return false;
                }
            }
        }
        (0..states.len() as u32).map(|id| states.get(id)).all(|(summary, expected)| agrees(summary, *expected))
    }

    fn has_right_surveys(&self) -> bool {
        let (id, stride, fresh) = (self.context.id(self.me), self.context.stride, self.context.fresh_leader());
        let rule = |so_far: Option<(Lver, HostBlock)>, host, block: Option<HostBlock>| {
            let ((highest, own), block) = so_far.zip(block)?;
            Some((highest.max(block.lver), if host == self.me { block } else { own }))
        };
        let agrees = |survey: &Survey, expected: Option<(Lver, HostBlock)>| {
            self.versions.into_iter().chain([0]).map(Lver).all(|lver| {
                let opening = survey.opening(self.profile, &Leader { lver, ..fresh.clone() }, stride);
                let Some((highest, own)) = expected else { return opening == Err(Refusal::DblockChecksum) };
                opening.ok().flatten().is_some_and(|it| {
                    (it.lver, it.overrules_leader, it.hosts)
                        == (highest.max(lver.next()), highest > lver, fresh.num_hosts)
                        && it.own == if own.lver == it.lver { own } else { HostBlock::default() }
                        && (it.mbal > own.mbal && it.mbal.0 % stride == id.0 % stride)
                })
            })
        };
        [None, Some((Lver(self.versions[1]), self.number(self.me, 1)))].into_iter().all(|lost| {
            self.agree((Survey::new(id, lost), Some(Default::default())), |host| self.samples(host, 3, 3), rule, agrees)
        })
    }

    fn has_right_tallies(&self, phase: Phase) -> bool {
        type Best = Result<Option<(Mbal, Proposal)>, Refusal>;
        let ballot @ (lver, mbal) = (Lver(self.versions[2]), self.number(self.me, 3));
        let samples = |host| {
            let mut samples = self.samples(host, self.versions.len(), self.rounds.len());
            samples
                .retain(|(block, _)| host != self.me || block.is_none_or(|block| (block.lver, block.mbal) == ballot));
            samples
        };
        let rule = |(best, is_crowded): (Best, bool), host, block: Option<HostBlock>| {
            let best = match (best, block) {
                (_, None) if best.is_ok() || phase == Phase::One => Err(Refusal::DblockChecksum),
                (Ok(_), Some(block)) if block.lver > lver => Err(Refusal::DblockLver),
                (Ok(_), Some(block)) if (block.lver, block.mbal) > ballot => Err(Refusal::DblockMbal),
                (Ok(best), Some(block)) if block.lver == lver => Ok(best.max(Some(block.bal).zip(proposal(&block)))),
                _ => best,
            };
            (best, is_crowded && (host == self.me || block.is_some_and(|block| block.lver == lver)))
        };
        // The search takes one lost ballot in a crowd and one outside, so there must be no third number of polls.
        let mut polls = Vec::new();
        let agrees = |tally: &Tally, (best, is_crowded): (Best, bool)| {
            let conclusion = tally.clone().conclusion(self.profile);
            polls.extend(is_crowded.then_some(conclusion.polls).filter(|_| best == Err(Refusal::DblockMbal)));
            polls.dedup();
            conclusion.best == best.map(|best| best.map(|(_, proposal)| proposal))
                && conclusion.sharers.is_empty()
                && polls.len() <= 1
                && (conclusion.polls == 0 || is_crowded && best == Err(Refusal::DblockMbal))
        };
        self.agree((Tally::new(self.context.id(self.me), phase, lver, mbal), (Ok(None), true)), samples, rule, agrees)
    }
}
