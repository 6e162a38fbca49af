//! The steps of a failed ballot show its votes, and the writes that destroyed them. Other violations blame no ballot.

use model::history::Property;
use reports::account::{Account, Fact, Observer};
use scenarios::{Case, ProfileName, Scenario, run_case};

fn account(name: &str, property: Property, seed: u64) -> Account {
    let scenario = Scenario::named(name).unwrap();
    let case = Case { wanted: Some(property), ..Case::new(&scenario, ProfileName::Sanlock385, seed) };
    let mut observer = Observer::new(&case);
    let outcome = run_case(&case, &mut observer);
    assert!(!outcome.verdict.holds(), "{name} holds with seed {seed}");
    Account::of_outcome(&case, observer, &outcome, &|| true)
}

/// Asserts that the steps contain these sentences, in this order.
#[track_caller]
fn assert_steps(account: &Account, sentences: &[&str]) {
    let mut steps = account.finding.steps.iter().map(Fact::sentences);
    for sentence in sentences {
        assert!(steps.any(|step| step.contains(sentence)), "expected \"{sentence}\" next in\n{}", account.text());
    }
}

/// Returns the texts of the picture's cells after the step that contains these words, and what that step has destroyed.
fn row_of(account: &Account, words: &str) -> (Vec<String>, Vec<String>) {
    let index = account.finding.steps.iter().position(|step| step.text.contains(words)).unwrap();
    let cells = &account.ballot.as_ref().unwrap().rows[index].cells;
    (cells.iter().map(|cell| cell.text.clone()).collect(), cells.iter().filter_map(|cell| cell.lost.clone()).collect())
}

#[test]
fn a_withdrawn_vote_and_its_late_commit_are_told() {
    let account = account("slow-writes-in-the-ballot", Property::Exclusion, 108);
    assert_steps(
        &account,
        &[
            "Host B voted for itself as the owner of version 9",
            "Host B gave up, and erased its vote for itself",
            "Host A voted for itself as the owner of version 9",
            "Host A acquired lease R1",
            "The record had said that host A owned version 9. Now it said that host B owned version 9",
            "Host B voted for itself as the owner of version 10",
            "Host B acquired lease R1",
        ],
    );
    let (cells, lost) = row_of(&account, "gave up");
    assert_eq!((cells[2].as_str(), lost), ("no vote", vec!["for host B".to_owned()]));
    let (cells, lost) = row_of(&account, "overwrote the leader record");
    assert_eq!(
        (cells, lost),
        (["host B", "for host A", "no vote"].map(str::to_owned).to_vec(), vec!["host A".to_owned()])
    );
}

#[test]
fn a_late_write_that_erases_a_vote_is_told() {
    assert_steps(
        &account("slow-writes-in-the-ballot", Property::Agreement, 304),
        &[
            "Host A voted for itself as the owner of version 1",
            "An old write by host A reached the disk 17 seconds late, and erased host A's vote",
            "Host B voted for itself as the owner of version 1",
            "Version 1 of lease R1 had two winners: host A and host B",
        ],
    );
}

#[test]
fn a_late_write_that_feigns_a_release_is_told() {
    assert_steps(
        &account("slow-writes-in-the-ballot", Property::Exclusion, 177),
        &[
            "Host B acquired lease R1",
            "The sector now said that host B had released the lease",
            "It had read that the owner had released the lease",
            "Host A acquired lease R1",
        ],
    );
}

#[test]
fn a_false_release_is_told_if_the_later_version_is_granted_first() {
    assert_steps(
        &account("three-contenders-late-writes", Property::Exclusion, 172),
        &["An old write by host B reached the disk 13 seconds late", "Host A acquired lease R2", "Host B acquired"],
    );
}

#[test]
fn an_overlooked_vote_and_an_erased_mark_are_told() {
    let overlooked = account("num-hosts-set-back", Property::Exclusion, 0);
    assert_steps(&overlooked, &["Host C voted for itself", "It did not adopt the vote of host C for itself"]);
    let erased = account("repeated-rename-erases-a-share", Property::Exclusion, 0);
    assert_steps(&erased, &["in shared mode", "erased the mark by which host A shared the lease", "Host B acquired"]);
}

#[test]
fn two_owners_after_a_restart_blame_no_ballot() {
    let account = account("daemon-crash", Property::Exclusion, 0);
    assert!(account.ballot.is_none() && !account.text().contains("ballot"), "{}", account.text());
}
