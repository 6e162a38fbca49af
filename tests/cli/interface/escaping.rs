//! Tests that names from disks, files and the command line are escaped before they reach a terminal. Any host may write
//! to a lease disk.

use crate::support::{folder, leaselab_in, printed};
use lease_core::printable::is_hidden;
use std::path::Path;
use std::process::{Command, Output};

/// This name clears the screen, changes the title, reverses text, and forges a line.
const BAD: &str = "a\u{1b}[2J\u{1b}]0;x\u{7}\u{202e}b\u{9b}31m\nNothing is wrong.";

/// Runs a command, and checks both of its outputs.
fn run(folder: &Path, arguments: &[&str]) -> Output {
    let output = leaselab_in(folder, arguments);
    for (bytes, name) in [(&output.stdout, "standard output"), (&output.stderr, "standard error")] {
        let text = std::str::from_utf8(bytes).unwrap_or_else(|_| panic!("{arguments:?}: {name} is no UTF-8"));
        let hidden = text.lines().find(|line| line.contains(|char| char != '\t' && is_hidden(char)));
        assert_eq!(hidden, None, "{arguments:?}: {name}");
        assert!(!text.lines().any(|line| line.trim() == "Nothing is wrong." && line.starts_with(' ')), "{text}");
    }
    output
}

/// Returns a scenario in which everything has this name.
fn scenario(name: &str) -> String {
    let escaped = name.chars().map(|char| match char.is_ascii_graphic() {
        true => char.to_string(),
        false => format!("\\u{:04x}", u32::from(char)),
    });
    let name = escaped.collect::<String>();
    format!(
        "# The story of a\u{202e} name.\n\n[cluster]\nhosts = 2\n[[host]]\nlabel = \"A\"\nname = \"{name}\"\n[[host]]\n\
         label = \"B\"\n[[lockspace]]\nname = \"{name}\"\n[[resource]]\nname = \"{name}\"\nlockspace = \"{name}\"\n[[vm]]\n\
         name = \"{name}\"\nlease = \"{name}\"\n[run]\nduration = \"60s\"\nheal = false\n"
    )
}

#[test]
fn a_bad_name_is_shown_by_every_verb_of_the_simulator() {
    let folder = folder("bad-names");
    let run = |arguments: &[&str]| {
        let output = run(&folder, arguments);
        assert_ne!(output.status.code(), Some(2), "{arguments:?}: {}", printed(&output));
        printed(&output)
    };
    let file = "bad\u{1b}[31m\u{202e}.toml";
    std::fs::write(folder.join(file), scenario(&BAD.replace('\n', " "))).expect("it can be written");
    std::fs::write(folder.join("line.toml"), scenario(BAD)).expect("it can be written");
    let simulated = run(&["simulate", "line.toml", "--seed", "1", "--verbose"]);
    assert!(simulated.contains("a\\x1b[2J\\x1b]0;x\\x07\\u{202e}b\\u{9b}31m\\x0aNothing"), "{simulated}");
    run(&["simulate", file, "--seed", "1", "--trace", "a.trace", "--report", "a.html"]);
    run(&["simulate", file, "--seeds", "0..3", "--json", "part.json", "--shard", "1/1"]);
    for arguments in [
        &["merge", "part.json"][..],
        &["replay", "a.trace"],
        &["replay", "a.trace", "--strict"],
        &["replay", "a.trace", "--at", "50"],
        &["replay", "a.trace", "--from", "10", "--to", "50"],
        &["report", "a.trace", "-o", "b\u{1b}[2J.html"],
        &["gate", "--quick", file],
    ] {
        run(arguments);
    }
    for what in ["status", "host_status", "renewal", "gets", "inquire", "machines"] {
        run(&["status", "a.trace", "--host", "A", "--at", "50", "--what", what, "-D"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_bad_name_on_a_disk_or_in_a_file_is_shown() {
    let folder = folder("bad-disks");
    let run = |arguments: &[&str]| printed(&run(&folder, arguments));
    run(&["image", "make", "a.img", "-s", &format!("{BAD}:0:0"), "-r", &format!("{BAD}:{BAD}:1M")]);
    const SHOWN: &str = "a\\x1b[2J\\x1b]0;x\\x07\\u{202e}b\\u{9b}31m\\x0aNothing is wrong.";
    for arguments in [&["doctor", "a.img"][..], &["image", "show", "a.img", "-f", "2"]] {
        let told = run(arguments);
        assert!(told.contains(SHOWN), "{arguments:?}: {told}");
    }
    let report = run(&["doctor", "a.img", "--json"]);
    let report: serde_json::Value = serde_json::from_str(&report).expect("it is JSON");
    assert_eq!(report["resources"][0]["name"], BAD, "programs get the name itself");

    let bad = "a\u{7}b\u{202e}c";
    let status =
        format!("daemon {bad}\np 77 {bad}\ns {bad}:1:/dev/x/ids:0\nr {bad}:{bad}:/dev/x/xleases:3145728:1 p 77\n");
    std::fs::write(folder.join("n1.status"), status).expect("it can be written");
    let hosts = format!(
        "lockspace {bad}\n1 timestamp 8800\n    last_check=9010\n    last_live=8800\n    owner_id=1\n    owner_generation=1\n    \
         timestamp=8800\n    io_timeout=10\n    owner_name={bad}\n"
    );
    std::fs::write(folder.join("n1.hosts"), hosts).expect("it can be written");
    let log = format!("2026-04-13 14:28:15 13277 [701]: s1 lockspace {bad}:1:/dev/{bad}/ids:0\n{bad}\n");
    std::fs::write(folder.join("n1.sanlock.log"), log).expect("it can be written");
    for arguments in [
        &["scenario", "import", "n1.status"][..],
        &["scenario", "import", "n1.status", "n1.sanlock.log"],
        &["scenario", "import", "--from-image", "a.img"],
        &["doctor", "--hosts", "n1.hosts"],
        &["doctor", "--status", "n1.status"],
        &["doctor", "n1.sanlock.log"],
        &["tune", "n1.sanlock.log"],
        &["image", "index", "lookup", "a.img", "-x", "LS\u{1b}[2J:3M"],
        &["replay", "no\u{1b}[2J\u{202e}such.trace"],
        &["simulate", "no\u{1b}[2J\u{202e}such.toml"],
        &["list", "\u{1b}[2J"],
    ] {
        assert!(!run(arguments).is_empty(), "{arguments:?}");
    }
}

/// A command that is printed for copying must refer to the same file.
#[test]
fn commands_with_bad_names_can_be_copied() {
    let folder = folder("bad-files");
    for name in ["a\u{1b}[31m'\\b", "a\u{202e}b c", "a\nb"] {
        let file = format!("{name}.toml");
        std::fs::write(
            folder.join(&file),
            "# A story.\n\n[cluster]\nhosts = 1\n[run]\nduration = \"30s\"\nheal = false\n",
        )
        .expect("it can be written");
        let said = printed(&run(&folder, &["simulate", &file, "--seed", "1"]));
        let again = said.lines().find_map(|line| line.strip_prefix("Again: leaselab simulate ")).expect("it is told");
        let output = Command::new("bash").args(["-c", &format!("printf '%s\\0' {again}")]).output().expect("it runs");
        let words = String::from_utf8(output.stdout).expect("it is UTF-8");
        assert_eq!(words.split('\0').next(), Some(&*file), "{again}");
    }
}

#[test]
#[ignore = "slow"]
fn commands_quote_names_that_lvm_refuses() {
    let folder = folder("names-of-lvm");
    let mut quoted = 0;
    let all = scenarios::catalogue().into_iter().filter(|scenario| scenario.name.starts_with("lvm-"));
    let first = scenarios::Scenario::named("lvm-reset-of-the-services");
    for scenario in first.into_iter().chain(crate::support::sample(all, 8)) {
        std::fs::write(folder.join("a.toml"), scenario.text.replace("\"vg0", "\"vg0;echo x"))
            .expect("it can be written");
        let output = run(&folder, &["simulate", "a.toml", "--profile", "sanlock_5_1", "--seed", "0", "--verbose"]);
        let text = crate::support::unwrapped(&printed(&output));
        for (at, _) in text.match_indices("vg0;echo") {
            let before = text[..at].split_whitespace().next_back().unwrap_or_default();
            let is_command = ["vgs", "vgremove", "vgextend", "lvremove", "lv_name,lv_active"].contains(&before);
            assert!(!is_command && !before.starts_with('-'), "{}: {before} at byte {at} of {text}", scenario.name);
            quoted += usize::from(before == "'");
        }
    }
    assert!(quoted > 0);
}
