//! Tests users' own scenario files: how they are read, under which engines they run, and that no output overwrites
//! them.

use crate::support::{folder, json, leaselab_in, printed};
use std::path::Path;

fn write(folder: &Path, name: &str, text: impl AsRef<[u8]>) {
    std::fs::write(folder.join(name), text).expect("it can be written");
}

/// With sanlock 3.8.5 and seed 0, this scenario has two owners at the same time.
const DAEMON_CRASH: &str = include_str!("../../../scenarios/catalog/daemon-crash.toml");
const SMALL: &str = "# A story of the Büro.\n[cluster]\nhosts = 2\n[run]\nduration = \"60s\"\nheal = false\n";

#[test]
#[ignore = "slow"]
fn a_file_of_ones_own_runs_under_the_engine_in_production_first() {
    let folder = folder("in-production");
    write(&folder, "my.toml", DAEMON_CRASH.split("[expect]").next().expect("it expects something"));
    let run = leaselab_in(&folder, &["simulate", "my.toml", "--seeds", "0..3", "--json", "own.json"]);
    let text = printed(&run);
    // Programs that were written for version 0.1.0 state no profile, and expect `hardened`.
    assert_eq!(run.status.code(), Some(0), "{text}");
    assert!(text.lines().nth(1).is_some_and(|line| line.starts_with("Simulation of sanlock 3.8.5")), "{text}");
    assert!(text.contains("Again: leaselab simulate my.toml --profile sanlock_3_8_5 --seed 0\n"), "{text}");
    let other = "(hardened): no run failed. The exit status reflects the hardened profile.";
    assert!(crate::support::unwrapped(&text).contains(other), "{text}");
    let results = json(&folder.join("own.json"));
    assert_eq!(results["results"].as_array().map(Vec::len), Some(1));
    assert_eq!(
        (&results["results"][0]["profile"], &results["results"][0]["verdict"]),
        (&"hardened".into(), &"holds".into())
    );
    assert_eq!(results["in_production"][0]["property"], "I-EX");

    for (arguments, status) in [
        (&["simulate", "my.toml", "--seeds", "0..3", "--profile", "hardened", "--json", "own.json"][..], 0),
        (&["simulate", "my.toml", "--seeds", "0..3", "--profile", "sanlock_3_8_5", "--json", "own.json"], 1),
        (&["simulate", "daemon-crash", "--seeds", "0..3", "--json", "own.json"], 0),
    ] {
        let run = leaselab_in(&folder, arguments);
        assert_eq!(run.status.code(), Some(status), "{}", printed(&run));
        assert!(
            json(&folder.join("own.json")).get("in_production").is_none()
                && !printed(&run).contains("Second simulation")
        );
    }
}

#[test]
fn a_story_of_the_catalogue_is_shown_to_start_from() {
    let folder = folder("show");
    let shown = leaselab_in(&folder, &["scenario", "show", "daemon-crash"]);
    assert_eq!((shown.status.code(), printed(&shown).as_str()), (Some(0), DAEMON_CRASH));
    let unknown = leaselab_in(&folder, &["scenario", "show", "daemon-crsh"]);
    assert_eq!(unknown.status.code(), Some(2));
    assert!(printed(&unknown).ends_with("found none (did you mean daemon-crash?)\n"), "{}", printed(&unknown));
    let unknown = leaselab_in(&folder, &["simulate", "daemon-crsh"]);
    assert!(printed(&unknown).ends_with("found none (did you mean daemon-crash?)\n"), "{}", printed(&unknown));
}

#[test]
fn files_are_read_in_the_encodings_that_people_have() {
    let folder = folder("encodings");
    let utf16 = |unit: fn(u16) -> [u8; 2]| [0xFEFF].into_iter().chain(SMALL.encode_utf16()).flat_map(unit).collect();
    let latin = SMALL.chars().map(|char| char as u8).collect();
    let files: [(&str, Vec<u8>); 7] = [
        ("plain", SMALL.into()),
        ("mark", format!("\u{feff}{SMALL}").into()),
        ("windows", SMALL.replace('\n', "\r\n").into()),
        ("utf16", utf16(u16::to_le_bytes)),
        ("utf16-be", utf16(u16::to_be_bytes)),
        ("latin", latin),
        ("typography", SMALL.replace('"', "”").replace(" = ", "\u{a0}= ").into()),
    ];
    let digests = files.map(|(name, bytes)| {
        let file = format!("{name}.toml");
        write(&folder, &file, bytes);
        let run = leaselab_in(&folder, &["simulate", &file, "--seed", "1", "--json", "own.json"]);
        assert_eq!(run.status.code(), Some(0), "{name}: {}", printed(&run));
        json(&folder.join("own.json"))["results"][0]["digest"].clone()
    });
    assert!(digests.iter().all(|digest| *digest == digests[0] && digest.is_string()), "{digests:?}");

    let noise = leaselab_in(&folder, &["simulate", "/bin/true"]);
    assert_eq!(noise.status.code(), Some(2));
    assert!(printed(&noise).contains("/bin/true: expected text, found binary data"), "{}", printed(&noise));
}

#[test]
fn what_may_be_a_mistake_is_said_once() {
    let folder = folder("remarks");
    write(&folder, "my.toml", format!("{SMALL}[[event]]\nat = \"40s\"\nhost = \"A\"\ndo = \"kill-daemon\"\n"));
    let run = leaselab_in(&folder, &["simulate", "my.toml", "--seed", "1"]);
    assert_eq!(run.status.code(), Some(0), "{}", printed(&run));
    let error = String::from_utf8(run.stderr).expect("UTF-8");
    assert!(error.starts_with("leaselab: my.toml:7: [[event]] kill-daemon: no event restarts the daemon"), "{error}");
    assert_eq!(error.matches("kill-daemon").count(), 1, "{error}");
}

#[test]
fn no_output_takes_the_place_of_an_input() {
    let folder = folder("overwriting");
    write(&folder, "my.toml", SMALL);
    write(&folder, "world.toml", include_str!("../../../scenarios/catalog/check-ballots-2.toml"));
    write(&folder, "sanlock.log", "2026-12-22 16:30:00 100 [1]: s1 lockspace LS:1:/dev/x/ids:0\n");
    let made = leaselab_in(&folder, &["simulate", "my.toml", "--seed", "1", "--trace", "run.trace"]);
    assert_eq!(made.status.code(), Some(0), "{}", printed(&made));
    let part = ["simulate", "my.toml", "--seeds", "0..2", "--shard", "1/1", "--json", "part.json"];
    assert_eq!(leaselab_in(&folder, &part).status.code(), Some(0));
    std::fs::hard_link(folder.join("my.toml"), folder.join("hard.toml")).expect("it can be linked");
    std::os::unix::fs::symlink("my.toml", folder.join("soft.toml")).expect("it can be linked");
    std::fs::create_dir(folder.join("stories")).expect("it can be made");
    write(&folder, "stories/one.toml", SMALL);

    for line in [
        "simulate my.toml --seed 1 --trace my.toml",
        "simulate my.toml --seed 1 --report my.toml",
        "simulate my.toml --seed 1 --json ./my.toml",
        "simulate my.toml --seed 1 --junit=my.toml",
        "simulate my.toml --seed 1 --keep-image my.toml",
        "simulate my.toml --seed 1 --json hard.toml",
        "simulate my.toml --seed 1 --json soft.toml",
        "simulate soft.toml --seed 1 --json my.toml",
        "simulate stories --seed 1 --json stories/one.toml",
        "simulate my.toml --seed 1 --json run.trace --junit run.trace",
        "check world.toml --json world.toml",
        "gate my.toml --json my.toml",
        "gate my.toml --report my.toml",
        "report run.trace -o run.trace",
        "report run.trace --perfetto run.trace",
        "shrink run.trace -o run.trace",
        "merge part.json --json part.json",
        "tune sanlock.log --json sanlock.log",
        "tune sanlock.log --page sanlock.log",
        "scenario import node1=sanlock.log -o sanlock.log --force",
    ] {
        let before = contents(&folder);
        let run = leaselab_in(&folder, &line.split(' ').collect::<Vec<_>>());
        assert_eq!(run.status.code(), Some(2), "{line}: {}", printed(&run));
        assert_eq!(printed(&run).lines().count(), 1, "{line}: {}", printed(&run));
        assert!(contents(&folder) == before, "{line} changed a file");
    }
    // A file that an earlier run has written is not an input of the next run.
    let again = ["simulate", "my.toml", "--seed", "1", "--trace", "run.trace"];
    assert_eq!(leaselab_in(&folder, &again).status.code(), Some(0));
    assert_eq!(
        leaselab_in(&folder, &["simulate", "stories", "--seed", "1", "--json", "stories/results.json"]).status.code(),
        Some(0)
    );
}

/// Returns the names and contents of all files.
fn contents(folder: &Path) -> Vec<(String, Vec<u8>)> {
    let mut all = Vec::new();
    for entry in std::fs::read_dir(folder).expect("it can be listed") {
        let path = entry.expect("it can be listed").path();
        match path.is_dir() {
            true => all.extend(contents(&path)),
            false => all.push((path.display().to_string(), std::fs::read(&path).expect("it can be read"))),
        }
    }
    all.sort();
    all
}
