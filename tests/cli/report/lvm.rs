//! What leaselab tells of a run with shared LVM: its account, its page and its trace.

use crate::support::{folder, leaselab, leaselab_in, read, sample, stdout, unwrapped, width};
use model::Action;
use model::history::Property;
use model::lvm::LvmStep;
use page::{Explorer, Recording, RunPage};
use remedies::Remedies;
use reports::account::{Account, advice};
use scenarios::{Case, Claim, Line, ProfileName, Renamed, Run, Scenario, Trace, catalogue, record, replay_run};

/// Words of the other users of sanlock, in lower case.
const FOREIGN: [&str; 8] = ["ovirt", "vdsm", "libvirt", "vm", "vms", "manager", "managers", "machine"];

fn run_of(scenario: &Scenario) -> Trace {
    record(&Case::new(scenario, scenario.sanlock_profile(), 0)).1
}

fn named(name: &str) -> Scenario {
    Scenario::named(name).expect("it is in the catalogue")
}

/// Returns the text of a run's account, with the titles of its advice.
fn told(run: &Trace) -> String {
    let account = Account::of_run(run, &|| true).expect("it has its lines");
    account.text() + &advice(&run.case(), &account).iter().map(|advice| advice.title).collect::<String>()
}

#[test]
#[ignore = "slow"]
fn each_page_names_group_volume_and_host_and_no_other_user_of_sanlock() {
    let stories = catalogue().into_iter().filter(|scenario| scenario.name.starts_with("lvm-")).collect::<Vec<_>>();
    assert!(stories.len() >= 8);
    for scenario in sample(&stories, width(25, 10)) {
        let run = run_of(scenario);
        let account = Account::of_run(&run, &|| true).expect("it has its lines");
        let recordings = &[Recording::of(&run, &run.case()).expect("it has its lines")];
        let mut remedies = Remedies::default();
        remedies.helpful.extend(Remedies::of_steps(&run, &account));
        let explorer = Explorer { recordings, divergence: None, engine: None };
        let page = RunPage { head: &run, account: &account, remedies: &remedies, evidence: &[], again: "", explorer };
        let (page, text) = (page.text().to_lowercase(), account.text());
        // The rule about volumes names the disk of a VM as its exception.
        let page = page.replace("&#39;", "'").replace(&Property::ActiveVolume.title().to_lowercase(), "");
        let foreign = page.split(|char: char| !char.is_alphanumeric()).find(|word| FOREIGN.contains(word));
        assert_eq!(foreign, None, "{}", scenario.name);
        assert!(
            text.contains(" vg") && (text.contains("ost A") || text.contains("ost B")) && !text.contains("process"),
            "{}: {text}",
            scenario.name
        );
        let setup = run.case().setup;
        let mut volumes = setup.lvm.locks.iter().filter(|lock| lock.name.contains('/')).peekable();
        assert!(volumes.peek().is_none() || volumes.any(|volume| page.contains(&volume.name)), "{}", scenario.name);
        for advice in advice(&run.case(), &account) {
            let (Some(name), Some(command)) = (advice.scenario, advice.command()) else { continue };
            let profile = command.rsplit(' ').next().and_then(|word| word.parse().ok()).expect("it names a profile");
            assert_eq!(record(&Case::new(&named(name), profile, 0)).1.verdict, Claim::Holds, "{command}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn an_account_has_the_cause_the_writes_and_what_helps() {
    let cases: [(&str, &[&str]); 9] = [
        (
            "lvm-daemon-killed-before-sanlock-reads",
            &["lvmlockd was killed", "had not yet read", "Do not kill lvmlockd"],
        ),
        ("lvm-sanlock-restarted", &["started group vg0 again while", "until the watchdog reset host A", "Restart the"]),
        ("lvm-storage-lost-dropped", &["--drop vg0 gave up the locks of host A", "Drop the locks only"]),
        ("lvm-storage-lost-no-watchdog", &["Worse followed (I-LV)", "A write by host A reached", "with a watchdog"]),
        ("lvm-fenced-wrong-generation", &["tried to fence host A, and removed nothing", "Reboot a host whose"]),
        ("lvm-daemon-restart", &["vg0/db was out of use for at least", "as an orphan", "adopt its locks"]),
        ("lvm-global-lock-lost", &["The global lock was lost with group vg0", "Enable the global lock"]),
        ("lvm-storage-lost", &["Host B activated volume vg0/db 2 min", "watchdog reset host A", "Set a kill command"]),
        ("lvm-fenced-after-adoption", &["Host B fenced host A", "needed no reset"]),
    ];
    for (name, parts) in cases {
        let text = told(&run_of(&named(name)));
        assert!(parts.iter().all(|part| text.contains(part)), "{name}: {text}");
    }
}

#[test]
fn the_shortest_command_shows_what_sanlock_does() {
    let folder = folder("lvm-page");
    let text = unwrapped(&stdout(&leaselab_in(&folder, "simulate lvm-reset-of-the-services --report x.html")));
    let headline = "Host A wrote to volume vg0/db after host B had activated it";
    assert!(text.starts_with(headline) && text.contains("Simulation of sanlock 3.8.5"), "{text}");
    let page = read(&folder.join("x.html"));
    for part in
        ["no watchdog reset either host", "active, exclusive", "its writes still land", "vgchange --lockstop vg0"]
    {
        assert!(page.contains(part), "{part}");
    }
    assert!(stdout(&leaselab(&["explain", "lvmlockctl --kill vg0"])).contains("simulate lvm-storage-lost"));
}

/// Without its `close`, the first deactivation would give two writers long before the fault does.
#[test]
#[ignore = "slow"]
fn shrinking_keeps_commands_whole_and_the_cause_true() {
    let text = "# A volume changes hands twice, and then B drops its locks.\n\
        [cluster]\nhosts = 2\nstarts = \"0s..1s\"\nio_timeout = 1\n[[volume_group]]\n[[volume]]\non = \"B\"\n\
        [[event]]\nat = \"20s\"\nhost = \"B\"\ndo = \"deactivate\"\n\
        [[event]]\nat = \"25s\"\nhost = \"A\"\ndo = \"activate\"\n\
        [[event]]\nat = \"28s\"\nhost = \"A\"\ndo = \"deactivate\"\n\
        [[event]]\nat = \"32s\"\nhost = \"B\"\ndo = \"activate\"\n\
        [[event]]\nat = \"36s\"\nhost = \"B\"\ndo = \"drop-group\"\n\
        [[event]]\nat = \"40s\"\nhost = \"A\"\ndo = \"activate\"\n\
        [run]\nduration = \"60s\"\nheal = false\n[expect]\nbeyond = true\n";
    let scenario = Scenario::parse("handover", "handover.toml", text).expect("it is valid");
    let run = run_of(&scenario);
    let small =
        scenarios::shrink_within(&run, width(600_000, u64::MAX), &mut || true).expect("it has a violation").trace;
    assert!(3 * small.actions < 2 * run.actions, "{} of {}", small.actions, run.actions);
    assert!(told(&small).contains("--drop vg0 gave up the locks of host B"), "{}", told(&small));
    let is_close =
        |line: &&Line| matches!(line, Line::Choice { action: Action::Lvm { step: LvmStep::Close { .. }, .. }, .. });
    assert_eq!(small.binding().filter(is_close).count(), 0, "the handovers are needless");
}

#[test]
fn anonymising_replaces_groups_and_volumes() {
    let text = named("lvm-reset-of-the-services").text.replace("vg0", "jane").replace("\"db\"", "\"jane-db\"")
        + "\n[[event]]\nat = \"40s\"\nhost = \"B\"\ndo = \"activate\"\nvolume = \"jane/jane-db\"\n";
    let run = run_of(&Scenario::parse("own", "own.toml", &text).expect("it is valid"));
    let renamed = Renamed::new(&run).expect("it can be renamed");
    let mut bytes = Vec::new();
    renamed.write(&mut bytes).expect("it is in memory");
    let written = String::from_utf8_lossy(&bytes);
    // The arguments of the kill path are in hexadecimal digits.
    assert!(!written.contains("jane") && !written.contains("6a616e65"), "{written}");
    let replayed = replay_run(&renamed, &renamed.head().case(), &mut ()).expect("it has its lines");
    assert_eq!((replayed.verdict.property(), replayed.actions), (Some("I-LV"), run.actions));
}

#[test]
fn hints_fit_sanlock_5() {
    for word in ["5.1", "5.1.1", "sanlock 5.1"] {
        assert_eq!(word.parse(), Ok(ProfileName::Sanlock51));
    }
    let folder = folder("lvm-hints");
    let own = "# Fencing.\n[[volume_group]]\nlock_args = \"persist\"\n[run]\nduration = \"40s\"\nheal = false\n";
    std::fs::write(folder.join("own.toml"), own).expect("the folder exists");
    let text = unwrapped(&stdout(&leaselab_in(&folder, "simulate own.toml --seed 0")));
    assert!(text.contains("follow sanlock 5.1.1, write profile = \"sanlock_5_1\""), "{text}");
}
