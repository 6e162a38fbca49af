mod worlds;

use super::clusters::STEPS_PER_RUN;
use super::{BallotProof, Obligation, Unproved, Unsupported, clusters};
use crate::checker::plan::BallotPlan;
use crate::checker::search::{Options, Stop};
use crate::setup::Setup;
use lease_core::format::Geometry;
use lease_core::numbers::HostId;
use lease_core::profile::Profile;
use std::sync::atomic::AtomicBool;

const ONCE: BallotPlan = BallotPlan { acquires: Some(1), ..BallotPlan::CALM };
const TWICE: BallotPlan = BallotPlan { acquires: Some(2), ..BallotPlan::CALM };
const TORN: BallotPlan = BallotPlan { crashes: Some(1), late_writes: Some(1), torn_blocks: true, ..ONCE };

fn attempt(setup: Setup, steps: u64, options: &Options) -> (BallotProof, Result<(), Unproved>) {
    let mut proof = BallotProof::new(setup.into()).unwrap();
    let result = proof.run((steps / STEPS_PER_RUN) as usize, options, &|_| (), &AtomicBool::new(false));
    (proof, result)
}

fn on(threads: usize) -> Options {
    Options { threads, ..Options::default() }
}

fn proved(setup: Setup, steps: u64) -> BallotProof {
    let (proof, result) = attempt(setup, steps, &on(2));
    assert_eq!(result, Ok(()));
    proof
}

fn failed(setup: Setup) -> (u8, Obligation) {
    match attempt(setup, 0, &on(1)).1 {
        Err(Unproved::Failed(failure)) => (failure.host, failure.obligation),
        other => panic!("expected a failed obligation, found {other:?}"),
    }
}

#[test]
#[ignore = "slow"]
fn two_hosts_are_proved_and_whole_clusters_stay_within_their_views() {
    let proof = proved(Setup::contenders(2, Profile::HARDENED), 100_000);
    worlds::compare(&proof, BallotPlan::CALM, None);
    worlds::compare(&proof, BallotPlan { crashes: Some(1), late_writes: Some(1), ..ONCE }, None);
}

#[test]
#[ignore = "slow"]
fn no_release_and_no_engine_without_a_fix_of_the_ballot_is_proved() {
    for profile in [Profile::SANLOCK_3_8_5, Profile::SANLOCK_5_1] {
        assert_eq!(failed(Setup::contenders(2, profile)), (0, Obligation::Summaries));
    }
    for (fix, obligation) in [
        ("own_vote", Obligation::BlocksGrow),
        ("retract", Obligation::WellFormed),
        ("outstanding_write", Obligation::PromiseFirst),
        ("winner", Obligation::Durability),
        ("damaged_block", Obligation::Summaries),
        ("regressed_leader", Obligation::Summaries),
    ] {
        let mut setup = Setup::contenders(2, Profile::HARDENED);
        setup.hosts[1].config.profile = Profile::HARDENED.without(fix).unwrap();
        assert_eq!(failed(setup), (1, obligation), "{fix}");
    }
}

#[test]
#[ignore = "slow"]
fn the_number_of_threads_changes_neither_a_failure_nor_a_count() {
    let [one, three] = [1, 3].map(|threads| {
        let (proof, result) =
            attempt(Setup::contenders(2, Profile::HARDENED.without("winner").unwrap()), 0, &on(threads));
        (result, proof.views(), proof.host_states())
    });
    assert!(one.1 > 1_000, "{one:?}");
    assert_eq!(one, three);
}

#[test]
fn a_search_that_is_cut_short_proves_nothing_and_fails_the_cross_check() {
    let (mut proof, result) =
        attempt(Setup::contenders(2, Profile::HARDENED), 0, &Options { max_bytes: Some(1 << 20), ..on(1) });
    assert_eq!(result, Err(Unproved::Stopped(Stop::Memory)));
    assert_eq!(clusters::run((&proof.locals, &proof.views), 0).unwrap_err().obligation, Obligation::CrossCheck);
    assert_eq!(proof.run(0, &on(1), &|_| (), &AtomicBool::new(true)), Err(Unproved::Stopped(Stop::Interrupted)));
}

#[test]
fn a_cluster_that_does_not_fit_the_abstraction_is_refused() {
    let refusal = |hosts, change: fn(&mut Setup)| {
        let mut setup = Setup::contenders(hosts, Profile::HARDENED);
        change(&mut setup);
        BallotProof::new(setup.into()).err()
    };
    assert_eq!(refusal(4, |_| ()), None);
    assert_eq!(refusal(5, |_| ()), Some(Unsupported::Hosts(5)));
    assert_eq!(refusal(3, |it| it.resources[0].num_hosts = 2), Some(Unsupported::HostIds));
    assert_eq!(refusal(3, |it| it.hosts[2].memberships[0].host_id = HostId(1)), Some(Unsupported::HostIds));
    assert_eq!(refusal(2, |it| it.resources[0].geometry = Geometry::S4096A1M), Some(Unsupported::Geometry));
}

mod on_request {
    use super::*;

    /// These worlds contain the other complete ones of two hosts in the catalogue.
    #[test]
    #[ignore = "takes minutes; .ci/run --long runs it"]
    fn large_worlds_of_two_hosts_stay_within_the_views() {
        let proof = proved(Setup::contenders(2, Profile::HARDENED), 1_000_000);
        let (serial, result) = attempt(Setup::contenders(2, Profile::HARDENED), 0, &on(1));
        assert_eq!((result, serial.views(), serial.host_states()), (Ok(()), proof.views(), proof.host_states()));
        for plan in [
            BallotPlan { crashes: None, ..BallotPlan::CALM },
            BallotPlan { late_writes: None, ..TWICE },
            BallotPlan { errors: Some(2), ..TWICE },
            BallotPlan { errors: Some(1), residue: true, ..TWICE },
            BallotPlan { errors: Some(1), crashes: Some(1), residue: true, ..ONCE },
            BallotPlan { crashes: None, late_writes: None, ..TORN },
            BallotPlan { acquires: None, ..TORN },
            BallotPlan { acquires: Some(2), late_writes: Some(2), ..TORN },
        ] {
            worlds::compare(&proof, plan, None);
        }
    }

    #[test]
    #[ignore = "takes minutes; .ci/run --long runs it"]
    fn three_hosts_are_proved_and_whole_clusters_stay_within_their_views() {
        let proof = proved(Setup::contenders(3, Profile::HARDENED), 10_000_000);
        worlds::compare(&proof, TORN, Some(1));
        for plan in [BallotPlan { crashes: Some(1), ..ONCE }, TWICE] {
            worlds::compare(&proof, plan, None);
        }
    }

    #[test]
    #[ignore = "takes half an hour and several GB; .ci/run --long runs it"]
    fn three_hosts_with_a_late_write_stay_within_the_views() {
        let proof = proved(Setup::contenders(3, Profile::HARDENED), 0);
        worlds::compare(&proof, BallotPlan { late_writes: Some(1), ..ONCE }, None);
    }

    /// The engine backs off from a crowd only if it sees three rivals. The summaries are checked before the first view.
    #[test]
    #[ignore = "takes a minute; .ci/run --long runs it"]
    fn the_summaries_of_four_hosts_are_correct() {
        let options = Options { max_bytes: Some(1 << 20), ..on(2) };
        let (proof, result) = attempt(Setup::contenders(4, Profile::HARDENED), 0, &options);
        assert_eq!(result, Err(Unproved::Stopped(Stop::Memory)));
        assert!(proof.views() > 0);
    }
}
