//! Each fault of the disk changes a space, and no reduction changes the verdict.

use super::super::Ballots;
use super::{ONE_EACH, decide, findings, setup};
use crate::checker::plan::{BallotOptions, BallotPlan, IoBudget, Reductions};
use crate::checker::search::Order;
use lease_core::profile::Profile;
use sim_disk::IoFault;

/// Returns a space with the budget of `fault`, in which only `happening` uses it.
fn space(profile: Profile, [fault, happening]: [IoFault; 2], plan: BallotPlan) -> Ballots {
    let once_if = |is_so: bool| Some(u8::from(is_so));
    let plan = BallotPlan {
        crashes: once_if(fault == IoFault::Ghost),
        late_writes: once_if(IoBudget::of(fault) == Some(IoBudget::LateWrites)),
        errors: once_if(IoBudget::of(fault) == Some(IoBudget::Errors)),
        ..plan
    };
    let options = BallotOptions { io_faults: Some([happening].into_iter().collect()), ..BallotOptions::default() };
    Ballots::with_options(setup(2, profile), plan, options).expect("it has two hosts")
}

#[test]
#[ignore = "slow"]
fn searches_with_and_without_reductions_agree() {
    for fault in IoFault::ALL[1..]
        .iter()
        .filter(|fault| matches!(fault.assumption(), None | Some(13)))
        .step_by(crate::depth::width(4, 1))
    {
        let calm = decide(&space(Profile::HARDENED, [*fault, IoFault::Slow], ONE_EACH), Order::BreadthFirst).unique;
        for profile in [Profile::HARDENED, Profile::HARDENED.without("retract").unwrap(), Profile::SANLOCK_3_8_5] {
            let search = |reductions| {
                decide(&space(profile, [*fault; 2], BallotPlan { reductions, ..ONE_EACH }), Order::BreadthFirst)
            };
            let reduced = search(Reductions::ALL);
            if profile == Profile::HARDENED && fault.assumption().is_none() {
                assert!(reduced.is_complete() && reduced.findings.is_empty() && reduced.unique > calm, "{fault:?}");
            }
            for name in ["completion", "partial_order", "memory"] {
                let whole = search(Reductions::ALL.without(name).unwrap());
                assert_eq!(
                    (findings(&whole), &whole.stopped),
                    (findings(&reduced), &reduced.stopped),
                    "{fault:?} {name}"
                );
            }
        }
    }
}

#[test]
fn each_further_interruption_adds_states() {
    let states = [0, 1, 2].map(|most| {
        let options = BallotOptions { interruptions: Some(most), ..BallotOptions::default() };
        let space = Ballots::with_options(setup(2, Profile::HARDENED), ONE_EACH, options).unwrap();
        let states = decide(&space, Order::BreadthFirst).unique;
        assert!(space.bound_of_turns().unwrap().reached);
        states
    });
    assert!(states.is_sorted_by(|fewer, more| fewer < more), "{states:?}");
}
