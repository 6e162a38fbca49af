//! Tests the warnings about a file's own settings, and that leaselab writes no file that it would not fully test.

use crate::support::{folder, leaselab_in, printed, read, root, sample, unwrapped};
use reports::tested::unsafe_settings;
use scenarios::{Scenario, unused};

const DATA: &str = "tests/data/settings-warned";

fn parse(text: &str) -> Scenario {
    Scenario::parse("my", "my.toml", text).unwrap_or_else(|bad| panic!("{bad}"))
}

#[track_caller]
fn green_gate_says(file: &str, options: &str, words: &str) {
    let folder = folder(&format!("warned-{file}"));
    let gate = format!("gate ROOT/{DATA}/{file}.toml {options} --json g.json --junit g.xml");
    let output = leaselab_in(&folder, &gate);
    assert!(output.status.success(), "{}", printed(&output));
    for form in [unwrapped(&printed(&output)), read(&folder.join("g.json")), read(&folder.join("g.xml"))] {
        assert!(form.contains(words), "expected {words:?} in {form}");
    }
}

#[test]
fn a_setting_that_the_lockspace_overrides_is_named() {
    green_gate_says("lockspace-timeout", "--quick", "io_timeout has no effect here");
}

#[test]
fn an_io_timeout_that_is_unsafe_with_the_release_gets_a_warning() {
    green_gate_says("unsafe-timeout", "--quick", "io_timeout 40 is not safe with sanlock 5.1.1");
    for (profile, text, is_unsafe) in [
        ("sanlock_5_1", "cluster.io_timeout = 29", false),
        ("sanlock_5_1", "cluster.io_timeout = '10..30'", true),
        ("sanlock_5_1", "cluster.watchdog = 20", true),
        ("sanlock_5_1", "lockspace = [{ io_timeout = 40 }]", true),
        ("sanlock_5_1", "lockspace = [{ io_timeout = 40, timeout = false }]", false),
        ("sanlock_5_1", "cluster.io_timeout = 40\nvolume_group = [{}]", false),
        ("sanlock_5_1", "cluster.io_timeout = 40\nbehaviours.with = ['owner_io_timeout']", false),
        ("sanlock_5_1", "cluster = { io_timeout = 40, release = '3.8.5' }", false),
        ("sanlock_3_8_5", "cluster.io_timeout = 40", false),
        ("sanlock_3_8_5", "host = [{ io_timeout = 40 }, { profile = 'sanlock_5_1' }]", true),
        ("hardened", "cluster = { io_timeout = 40, release = '5.1.1' }", false),
    ] {
        let warning = unsafe_settings(&parse(text), profile.parse().expect("it is a profile"));
        assert_eq!(warning.is_some(), is_unsafe, "{profile}: {text}");
    }
}

#[test]
#[ignore = "slow"]
fn no_file_that_leaselab_writes_has_an_unused_key() {
    let mut commands = ["lease", "vm", "cluster", "lvm"].map(|kind| format!("scenario new {kind} -o")).to_vec();
    for recipe in std::fs::read_dir(root().join("harness/src/internal/input/templates/recipes")).expect("it is there") {
        let path = recipe.expect("it can be read").path();
        commands.push(format!("scenario new {} -o", path.file_stem().expect("it has a name").display()));
    }
    commands.push("scenario import ROOT/tests/data/samples/incident/node1.sanlock.log -o".to_owned());
    let sites = ["ovirt-hosted --storage nfs", "ovirt --storage iscsi", "libvirt --storage fc", "lvm --storage fc"];
    commands.extend(sites.map(|site| format!("scenario new --product {site} -o")));
    commands.extend(sample(sites, 3).map(|site| format!("tune --length 90s --hosts 2 --product {site} --scenario")));
    let folder = folder("warned-written");
    for (index, command) in commands.iter().enumerate() {
        leaselab_in(&folder, &format!("{command} {index}.toml"));
        assert_eq!(unused(&parse(&read(&folder.join(format!("{index}.toml"))))), [], "{command}");
    }
}

#[test]
fn no_stored_file_has_an_ignored_demand() {
    let mut opened = 0;
    for file in std::fs::read_dir(root().join("tests/released/stored/stories")).expect("it is there") {
        let path = file.expect("it can be read").path();
        // Other tests see that the files open, some of them from other encodings.
        let text = String::from_utf8_lossy(&std::fs::read(&path).expect("it can be read")).into_owned();
        let Ok(found) = Scenario::parse("my", "my.toml", &text).map(|scenario| unused(&scenario)) else { continue };
        opened += 1;
        assert!(found.iter().all(|unused| !unused.is_demand), "{}: {found:?}", path.display());
    }
    assert!(opened > 10, "{opened} files");
}

#[test]
fn a_key_of_the_cluster_is_used_if_any_storage_needs_it() {
    let text = "cluster = { fast_io_fail_tmo = 60, no_path_retry = 16 }\n\
        storage = [{ name = 'nfs', kind = 'nfs', hard = true }, { name = 'san' }]\n\
        lockspace = [{ storage = 'san' }]\nresource = [{ name = 'db' }]\n\
        vm = [{ name = 'db', lease = 'db', storage = 'san' }]";
    let keys = unused(&parse(text)).iter().map(ToString::to_string).collect::<String>();
    assert!(!keys.contains("fast_io_fail_tmo"), "{keys}");
}
