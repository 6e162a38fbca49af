//! Tests the search of short sequences, and the paths to two owners that it has found.

use lease_core::profile::{LocalHolders, LostRename, Profile};
use model::history::Property;
use scenarios::language::{Group, verbs};
use scenarios::sequences::{self, Search};
use scenarios::{Case, Fault, ProfileName, RunRequest};

/// The verbs within the fault model that no step has, each with the reason.
const LEFT_OUT: [(&str, &str); 5] = [
    ("slow-io", "it delays all I/O alike, and `io` names the one that is late"),
    ("snapshot", "it only prepares a rollback"),
    ("index", "it works on other areas than that of the lease"),
    ("stall-task", "it draws its thread, and `stall` names each"),
    ("used", "it is the two settings of `config`"),
];

#[test]
fn each_verb_of_hosts_administrators_and_clients_is_a_step() {
    for verb in verbs() {
        let is_of_others = Fault::named(verb.name).is_some_and(|fault| fault.is_about_vms() || fault.is_about_lvm());
        let is_wanted = matches!(verb.group, Group::Hosts | Group::Faults | Group::Administrators | Group::Clients)
            && !is_of_others
            && !verb.is_beyond()
            && LEFT_OUT.iter().all(|(name, _)| *name != verb.name);
        assert_eq!(sequences::has_verb(verb.name), is_wanted, "{}", verb.name);
    }
}

fn change(case: &mut Case<'_>, change: fn(&mut Profile)) {
    case.setup.hosts.iter_mut().for_each(|host| change(&mut host.config.profile));
}

const FORGETS_SHARES: fn(&mut Profile) = |profile| profile.local_holders = LocalHolders::Ignored;
const KNOWS_ONLY_NAMES: fn(&mut Profile) = |profile| profile.lost_rename = LostRename::Done;

#[test]
fn a_search_names_the_shortest_sequence_that_shows_a_bug() {
    let prepare = |case: &mut Case<'_>| change(case, KNOWS_ONLY_NAMES);
    let found = Search::up_to([2, 0, 0, 0]).prepare(&prepare).run(2, &|| true);
    let (name, verdict) = &found.violated[0];
    assert_eq!((name.as_str(), verdict.property()), ("sequence-classic+a0-share+a0-rename", Some("I-ANS")));
    assert_eq!(found.runs.len(), 3);
}

#[test]
fn hardened_holds_in_the_sequences_that_had_two_owners() {
    for (steps, bug) in [
        ("classic+a0-share-persistent+a1-share+a0-leave-child+a1-release", FORGETS_SHARES),
        ("caw+a0-share-persistent+a1-share+a0-leave-child+a1-to-exclusive", FORGETS_SHARES),
        ("classic+a0-share-persistent+a1-share+a0-leave-child+a1-exit", FORGETS_SHARES),
        ("classic+a0-acquire-contested-late+a0-rename+a0-acquire-as-new", KNOWS_ONLY_NAMES),
        ("classic+a0-acquire+a0-rename-unanswered+a0-share-as-new", KNOWS_ONLY_NAMES),
    ] {
        let scenario = sequences::named(&format!("sequence-{steps}")).expect(steps);
        let mut case = Case::new(&scenario, ProfileName::Hardened, 0);
        assert_eq!(RunRequest::of(&case).run().outcome.verdict.property(), None, "{steps}");
        change(&mut case, bug);
        case.wanted = Some(Property::Exclusion);
        assert_eq!(RunRequest::of(&case).run().outcome.verdict.property(), Some("I-EX"), "{steps}");
    }
}

#[test]
fn a_wrong_name_is_no_sequence() {
    for name in
        ["sequence-", "sequence-caw+", "sequence-caw+5ms", "sequence-caw+a2-share", "sequence-caw+a0-share-as-new"]
    {
        assert!(sequences::named(name).is_none(), "{name}");
    }
}
