//! Reports take their facts from the fields of a violation. So a name that is a word of our own messages changes
//! nothing but itself.

use crate::support::depth;
use model::history::Property;
use proptest::prelude::*;
use reports::account::{Account, Observer};
use scenarios::{Case, ProfileName, Scenario, Verdict, run_case};

/// Scenarios whose witnesses have headlines with a host, a lease or a machine.
const WITNESSES: [(&str, ProfileName, Property); 9] = [
    ("daemon-crash", ProfileName::Sanlock385, Property::Exclusion),
    ("add-and-remove-races", ProfileName::Sanlock385, Property::Agreement),
    ("one-host-id-for-all", ProfileName::Sanlock385, Property::Generations),
    ("release-meets-an-error", ProfileName::Sanlock385, Property::Residue),
    ("adopt-only", ProfileName::Sanlock385, Property::Answers),
    ("child-works-on", ProfileName::Sanlock385, Property::Status),
    ("quick-holds-on-slow-storage", ProfileName::Sanlock385, Property::Value),
    ("vm-false-confirmation", ProfileName::WithoutLeases, Property::OneCopy),
    ("vm-migration-answer-lost", ProfileName::WithoutLeases, Property::Image),
];

/// Words of other violations and headlines. The test adds those of the violation itself.
const WORDS: [&str; 10] = [
    "committed twice",
    "still looks owned",
    "x refuses y",
    "x is Dead",
    "writes the value",
    "the old copy",
    "host id",
    "lease of",
    "{it}",
    "{host}",
];

fn account(scenario: &Scenario, profile: ProfileName, property: Property, seed: u64) -> Account {
    let case = Case { wanted: Some(property), ..Case::new(scenario, profile, seed) };
    let mut observer = Observer::new(&case);
    let outcome = run_case(&case, &mut observer);
    Account::of_outcome(&case, observer, &outcome, &|| true)
}

/// Gives hosts, leases and machines new names, in this order.
fn renamed(mut scenario: Scenario, names: &[String]) -> Scenario {
    let hosts = scenario.hosts.iter_mut().map(|host| &mut host.label);
    let leases = scenario.resources.iter_mut().map(|lease| &mut lease.name);
    let machines = scenario.vms.iter_mut().map(|machine| &mut machine.name);
    for (index, name) in hosts.chain(leases).chain(machines).enumerate() {
        name.clone_from(&names[index]);
    }
    scenario
}

#[test]
fn a_lease_named_other_does_not_hide_the_second_host() {
    let catalogued = Scenario::named("daemon-crash").unwrap();
    let text = format!("{}\n[[resource]]\nname = \"other\"\n", catalogued.text);
    let scenario = Scenario::parse("other", "other.toml", &text).unwrap();
    let finding = account(&scenario, ProfileName::Sanlock385, Property::Exclusion, 0).finding;
    assert!(finding.headline.starts_with("Two hosts owned the same lease"), "{}", finding.headline);
    assert!(finding.lead[0].contains("both used lease R1"), "{}", finding.lead[0]);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(depth(30, 100)))]

    #[test]
    #[ignore = "slow"]
    fn a_headline_changes_only_in_the_names(
        (name, profile, property) in prop::sample::select(&WITNESSES),
        picks in prop::array::uniform12(any::<prop::sample::Index>()),
    ) {
        let scenario = Scenario::named(name).unwrap();
        let witness = scenario.expected(profile).witnesses().iter().find(|it| it.property == property).unwrap();
        let account_with = |names| account(&renamed(scenario.clone(), names), profile, property, witness.seed.unwrap());
        let neutral = (0..picks.len()).map(|number| format!("<{number}>")).collect::<Vec<_>>();
        let before = account_with(&neutral);
        let Verdict::Violated(violation) = &before.verdict else { panic!("the witness of {name} shows nothing") };

        // A label of one or two characters gets the word "host" before it.
        let own = violation.what.split([' ', ',', ':']).chain(before.finding.headline.split(' '));
        let own = own.filter(|word| word.len() > 2 && word.chars().all(char::is_alphabetic));
        let mut words = Vec::from_iter(own.chain(WORDS).collect::<std::collections::BTreeSet<_>>());
        let names = picks.map(|pick| words.remove(pick.index(words.len())).to_owned());
        let after = account_with(&names);

        let with_names = |text: String, (old, new): (&String, &String)| text.replace(old, new);
        prop_assert_eq!(&after.finding.headline, &neutral.iter().zip(&names).fold(before.finding.headline, with_names));
        prop_assert_eq!((after.finding.subject, after.finding.hosts), (before.finding.subject, before.finding.hosts));
    }
}
