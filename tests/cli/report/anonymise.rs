//! `report --anonymise`: no name that a user has chosen remains in any output.

use crate::support::{folder, leaselab_in, sample};
use scenarios::{Case, ProfileName, Renamed, Run as _, catalogue, record, replay_run};

/// A scenario with realistic names wherever a scenario can contain one. A part of each name occurs nowhere else.
const SCENARIO: &str = r##"# The shop of jane1, on a Monday.
#
# jane2 was on call.

[cluster]
io_timeout = 10 # jane3 wants it so

[[host]]
label = "jane4-a"
name = "7aeb41c9-jane5-4a1e.node1.shop.example" # rack jane6
generation = 3

[[host]]
label = "jane7"
name = "it's \"jane8\" \\ <b>&amp;"

[[storage]]
name = "jane9 data"

[[lockspace]]
name = "jane10.shop:main"
storage = "jane9 data"

[[resource]]
name = "accounts jane11"
version = 4

[[resource]]
name = "zürich:jane12|#x"
lockspace = "jane10.shop:main"

[[index]]
lockspace = "jane10.shop:main"

[workload]
processes = 0
index = "5s..10s"

[faults]
mix = "uniform"

[faults.cut]
hosts = ["jane7"]
every = "50s..60s"
lasts = "1s"

[faults.decay]
every = "20s..30s"

[[event]]
after = "join"
of = "jane7"
host = "jane7"
do = "spawn"

[[event]]
after = "join"
of = "jane7"
at = "5s"
host = "jane7"
do = "acquire"
resource = "zürich:jane12|#x"

[[event]]
after = "grant"
of = "jane7"
at = "5s"
host = "jane7"
do = "rename"
resource = "zürich:jane12|#x"
name = "jane13 (old)"

[[event]]
at = "100s"
host = "jane4-a"
do = "index"
operation = "create"
name = "jane14/new"

[[event]]
at = "120s"
do = "edit"
offset = 512
bytes = "6a616e6531352069732068657265"

[[event]]
at = "200s"
host = "jane7"
do = "power-loss"

[[event]]
at = "210s"
host = "jane7"
do = "reinstall"
name = "jane16.example"

[[event]]
at = "220s"
host = "jane7"
do = "power-on"

[run]
duration = "300s"
heal = false

[expect]
beyond = true
"##;

#[test]
fn a_stated_cluster_and_its_limits_stay_valid() {
    let folder = folder("site-anonymised");
    let file = crate::support::root().join("tests/released/stored/stories/hard-mount.toml");
    leaselab_in(&folder, &["simulate", file.to_str().unwrap(), "--seed", "0", "--trace", "it.trace", "-q"]);
    crate::support::run(&folder, "report it.trace --anonymise", 0);
}

#[test]
fn no_name_remains_in_any_output() {
    let folder = folder("jane-anonymised");
    std::fs::write(folder.join("jane17 shop.toml"), SCENARIO).expect("it can be written");
    let run = leaselab_in(&folder, &["simulate", "jane17 shop.toml", "--seed", "3", "--trace", "jane18.trace"]);
    let told = String::from_utf8_lossy(&run.stdout).into_owned();
    let trace = std::fs::read_to_string(folder.join("jane18.trace")).unwrap_or_else(|_| panic!("{told}{run:?}"));
    for part in [
        ".0 rename jane10.shop:main ",
        "agent index jane10.shop:main create jane14/new",
        "d0 edit 512 ",
        "jane7 rename jane16",
    ] {
        assert!(trace.contains(part), "{part} did not happen");
    }
    std::fs::create_dir(folder.join("out")).expect("it can be made");
    for more in [&[][..], &["jane18.trace"]] {
        let arguments = ["report", "jane18.trace"].iter().chain(more);
        let arguments = arguments.chain(&["--anonymise", "--perfetto", "out/timeline"]).copied().collect::<Vec<_>>();
        let report = leaselab_in(&folder, &arguments);
        assert_eq!(report.status.code(), Some(0), "{report:?}");
        let mut written = vec![("what it says", report.stdout), ("errors", report.stderr)];
        let page = folder.join("anonymous-3.html");
        written.push(("the page", std::fs::read(&page).expect("it has a name that says nothing")));
        written.push(("the timeline", std::fs::read(folder.join("out/timeline")).expect("it was written")));
        for (what, bytes) in written {
            // The output may split or escape a name, but not the part in its middle.
            let text = String::from_utf8_lossy(&bytes).to_lowercase();
            for part in ["jane", "7aeb41c9", "shop", "zürich", "z%c3", "accounts", "monday", "6a616e65"] {
                let found =
                    text.find(part).map(|at| text[at.saturating_sub(60)..].chars().take(150).collect::<String>());
                assert_eq!(found, None, "{part} in {what}");
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn other_names_change_nothing_in_a_run() {
    for (scenario, profile) in sample(catalogue().iter().zip(ProfileName::ENGINES.into_iter().cycle()), 7) {
        let profile = if profile == ProfileName::Hardened { profile } else { scenario.sanlock_profile() };
        let (outcome, trace) = record(&Case::new(scenario, profile, 1));
        let renamed = Renamed::new(&trace).unwrap_or_else(|bad| panic!("{}: {bad}", scenario.name));
        let replayed = replay_run(&renamed, &renamed.head().case(), &mut ()).expect("it is in memory");
        let property = replayed.verdict.property();
        assert_eq!(
            (replayed.actions, replayed.skipped, property),
            (outcome.actions, 0, outcome.verdict.property()),
            "{}",
            scenario.name
        );
    }
}
