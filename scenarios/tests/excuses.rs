//! An excuse covers no more than its scope, and each one is needed by some run.

use crate::depth::depth;
use model::excuse::{Excuse, Excused, Scope};
use model::history::Property;
use proptest::prelude::*;
use scenarios::{Case, ProfileName, Scenario, run_case, simulate};

const UNRELATED_DAMAGE: &str = include_str!("data/unrelated-damage.toml");

fn parse(text: &str) -> Scenario {
    Scenario::parse("mine", "mine.toml", text).unwrap_or_else(|bad| panic!("{bad}\n{text}"))
}

#[test]
fn damage_in_another_lockspace_hides_no_violation() {
    let scenario = parse(UNRELATED_DAMAGE);
    for seed in 0..depth(8, 40) {
        let verdict = simulate(&scenario, ProfileName::Sanlock385, seed, &mut ()).verdict;
        assert_eq!(verdict.property(), Some("I-STATUS"), "seed {seed}");
    }
}

/// Scenarios that violate a property with every seed under `sanlock_3_8_5`, and whose scripts use only `LS:R1`.
const ALWAYS_VIOLATED: [(&str, Property); 7] = [
    ("adopt-only", Property::Answers),
    ("renamed-while-shared", Property::Answers),
    ("event-for-another", Property::Events),
    ("index-late-write", Property::Index),
    ("release-meets-an-error", Property::Residue),
    ("request-for-what-is-shared", Property::Calm),
    ("sharer-with-longer-io-timeout", Property::Status),
];

const MIB: u64 = 1 << 20;
/// Where the added areas begin: the lockspace `other`, and then the leases.
const ADDED: u64 = 64 * MIB;

/// What is added to a scenario.
#[derive(Debug)]
struct Unrelated {
    /// The host id of each further host. Two of them may have the same.
    hosts: Vec<u64>,
    /// Whether each further lease is in the scenario's own lockspace.
    leases: Vec<bool>,
    /// The second of each damage, its kind, and a number that chooses its lease or sector.
    damage: Vec<(u64, u8, u64)>,
}

impl Unrelated {
    fn added_to(&self, original: &str) -> String {
        let mut text = original.replace("[expect]\n", "[expect]\nbeyond = true\n");
        // The scripts begin at a host's first join. So a host must not join `other` much earlier than `LS`.
        if !text.contains("\nrejoin = ") {
            text = text.replace("[workload]\n", "[workload]\nrejoin = \"100ms\"\n");
        }
        // Each inquiry is about a random lockspace. A wrong state is seen only if some are about `LS` while it lasts.
        if !text.contains("\ninquire = ") {
            text = text.replace("[workload]\n", "[workload]\ninquire = \"2s\"\n");
        }
        if text.contains("hosts = 2\n") {
            text = text.replace("hosts = 2\n", "") + "[[host]]\n[[host]]\n";
        }
        text += &format!("[[lockspace]]\nname = \"LS\"\n[[resource]]\nname = \"R1\"\noffset = {MIB}\n");
        text += &format!("[[lockspace]]\nname = \"other\"\noffset = {ADDED}\n");
        text.extend(self.hosts.iter().map(|id| format!("[[host]]\nid = {id}\n")));
        for (index, is_beside) in (0..).zip(&self.leases) {
            let (lockspace, offset) = (if *is_beside { "LS" } else { "other" }, ADDED + (1 + index) * MIB);
            text += &format!("[[resource]]\nname = \"spare{index}\"\nlockspace = \"{lockspace}\"\noffset = {offset}\n");
        }
        for (second, kind, choice) in &self.damage {
            let (lease, sector) = (choice % self.leases.len() as u64, choice % 4 * 512);
            let edit = |area: u64| format!("do = \"edit\"\nbytes = \"de ad\"\noffset = {}", area + sector);
            let event = match kind {
                0 => format!("do = \"init\"\nresource = \"spare{lease}\""),
                1 => edit(ADDED + (1 + lease) * MIB),
                2 => edit(ADDED),
                3 => "do = \"format\"\nlockspace = \"other\"".to_owned(),
                _ => "do = \"snapshot\"".to_owned(),
            };
            text += &format!("[[event]]\nat = \"{second}s\"\n{event}\n");
        }
        text
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: depth(64, 400), ..ProptestConfig::default() })]
    #[test]
    fn unrelated_damage_hosts_and_leases_hide_no_violation(
        (name, property) in prop::sample::select(&ALWAYS_VIOLATED[..]),
        hosts in prop::collection::vec(100..103_u64, 0..4),
        leases in prop::collection::vec(any::<bool>(), 1..4),
        damage in prop::collection::vec((1..60_u64, 0..5_u8, 0..12_u64), 1..5),
        seed in any::<u64>(),
    ) {
        let text = Unrelated { hosts, leases, damage }.added_to(&Scenario::named(name).unwrap().text);
        let scenario = parse(&text);
        let case = Case { wanted: Some(property), ..Case::new(&scenario, ProfileName::Sanlock385, seed) };
        let verdict = run_case(&case, &mut ()).verdict;
        prop_assert_eq!(verdict.property(), Some(property.id()), "{}", text);
    }
}

/// Scenarios of the catalogue whose runs need excuses. Each other excuse has a scenario with its name in `data/excuses`.
const NEEDING: [&str; 7] = [
    "add-and-remove-races",
    "damaged-during-a-ballot",
    "host-id-handed-on",
    "late-leader-write",
    "quick-holds-on-slow-storage",
    "slow-writes-in-the-ballot",
    "storage-slower-than-io-timeout",
];

/// Runs in which sanlock takes a step that the safety arguments forbid.
const KNOWN_STEPS: [(&str, u64); 8] = [
    ("access-revoked", 0),
    ("another-minor-version", 0),
    ("caw-host-id-taken", 0),
    ("failed-acquire-leaves-a-vote", 2),
    ("host-id-expires-without-timeout", 0),
    ("look-at-the-owner-answered-late", 0),
    ("mixed-io-timeouts", 3),
    ("swarm", 41),
];

/// `tests/interop` does the same for the excuses of real daemons.
#[test]
#[ignore = "slow"]
fn each_excuse_of_the_engine_is_needed_and_no_other() {
    let own = Excuse::ALL
        .iter()
        .filter_map(|excuse| std::fs::read_to_string(format!("tests/data/excuses/{}.toml", excuse.name())).ok());
    let known = NEEDING.iter().map(|name| Scenario::named(name).expect("it is in the catalogue"));
    let mut excused = Excused::default();
    for scenario in own.map(|text| parse(&text)).chain(known) {
        for seed in 0..4 {
            // The run goes on after the violations that the scenario was written for.
            let case = Case { wanted: Some(Property::Life), ..Case::new(&scenario, ProfileName::Sanlock385, seed) };
            let verdict = run_case(&case, &mut excused).verdict;
            assert!(verdict.holds(), "{}: {verdict}", scenario.text);
        }
    }
    for (name, seed) in KNOWN_STEPS {
        let scenario = Scenario::named(name).expect("it is in the catalogue");
        let case = Case { wanted: Some(Property::Life), ..Case::new(&scenario, scenario.sanlock_profile(), seed) };
        run_case(&case, &mut excused);
    }
    for excuse in Excuse::ALL {
        let is_of_engine = !matches!(excuse.scope(), Scope::Real(_));
        assert_eq!(excused.times(*excuse) > 0, is_of_engine, "{}", excuse.name());
    }
}

#[test]
fn the_rows_of_the_excuses_name_what_exists() {
    for excuse in Excuse::ALL {
        assert!(excuse.properties().iter().all(|id| Property::from_id(id).is_some()), "{excuse:?}");
        if let Scope::Sanlock(name) = excuse.scope() {
            assert!(lease_core::profile::Profile::BEHAVIOURS.contains(&name), "{excuse:?}");
        }
        if let Scope::Behaviours(names) = excuse.scope() {
            assert!(names.iter().all(|name| lease_core::profile::Profile::BEHAVIOURS.contains(name)), "{excuse:?}");
        }
    }
}
