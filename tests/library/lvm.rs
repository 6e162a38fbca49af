//! Shared LVM: the requests of each command, what each story does to its hosts, and mistakes in scenario files.

use lease_core::api::Request;
use model::lvm::{LvmRelease, LvmStep, Outcome};
use model::setup::{Host, Setup};
use model::{Action, Event, Instant, Sink};
use scenarios::{Case, ProfileName, Scenario, run_case};

const SPECIFICATION: &str = include_str!("../../docs/spec/lvmlockd.md");

/// Host B runs each command of the specification, in its order.
const EACH_COMMAND: &str = r#"
cluster = { hosts = 2, starts = "0s" }
storage = [{ fails_after = "5s" }]
volume_group = [{ lock_args = "persist", adopt = true, kill_command = true }]
volume = [{ name = "db" }, { name = "new", exists = false }]
run = { duration = "900s", heal = false }
event = [
    { at = "50s", host = "B", do = "activate" },
    { at = "55s", host = "B", do = "activate-shared" },
    { at = "60s", host = "B", do = "activate" },
    { at = "65s", host = "B", do = "deactivate" },
    { at = "70s", host = "B", do = "list-group" },
    { at = "75s", host = "B", do = "change-group" },
    { at = "80s", host = "B", do = "extend-group" },
    { at = "85s", host = "B", do = "create-volume", volume = "new" },
    { at = "95s", host = "B", do = "remove-volume", volume = "new" },
    { at = "100s", host = "A", do = "activate" },
    { at = "110s", host = "A", do = "power-loss" },
    { at = "225s", host = "B", do = "activate" },
    { at = "250s", host = "B", do = "kill-lvmlockd", lasts = "1s" },
    { at = "260s", host = "B", do = "cut", state = "failing", lasts = "100s" },
    { at = "800s", host = "B", do = "remove-group" },
]
"#;

/// Keeps the events of a run.
#[derive(Default)]
struct Events(Vec<Event>);

impl Sink for Events {
    fn event(&mut self, _: Instant, event: &Event) {
        self.0.push(event.clone());
    }
}

fn run(scenario: &Scenario, seed: u64) -> (Vec<Event>, Setup) {
    let (case, mut events) = (Case::new(scenario, ProfileName::Hardened, seed), Events::default());
    run_case(&case, &mut events);
    (events.0, case.setup)
}

fn run_named(name: &str, seed: u64) -> Vec<Event> {
    run(&Scenario::named(name).unwrap_or_else(|| panic!("{name}")), seed).0
}

/// Returns an action as the specification writes it. `None`: it is no call of lvmlockd or of a command about keys.
fn as_specified(action: &Action, setup: &Setup) -> Option<String> {
    let line = action.text(setup);
    match action {
        Action::Ask { request: Request::SetKillpath(killpath), .. } => {
            assert!(!killpath.with_pid);
            let (head, _) = line.split_once(" killpath")?;
            Some(format!("{head} killpath {}", String::from_utf8_lossy(&killpath.words().join(&b' '))))
        }
        Action::Ask { .. } => line.split(" sizes ").next().map(str::to_owned),
        Action::Spawn { .. } | Action::Exit { .. } => Some(line),
        Action::Lvm { step: LvmStep::Register { .. } | LvmStep::Preempt { .. }, .. } => Some(line),
        _ => None,
    }
}

#[test]
fn the_requests_are_those_of_the_specification() {
    let specified = SPECIFICATION.split("\nCommand `").skip(1).map(|case| {
        let table = case.split("\n#").next().unwrap();
        let requests = table.lines().filter_map(|row| row.strip_suffix("` |")?.rsplit('`').next());
        (case.split('`').next().unwrap(), requests.map(str::to_owned).collect::<Vec<_>>())
    });
    let (events, setup) = run(&Scenario::parse("x", "x.toml", EACH_COMMAND).unwrap(), 0);
    let (mut commands, mut calls) = (Vec::new(), Vec::new());
    for event in events.iter().filter(|event| event.host() == Some(Host(1))) {
        match event {
            // Between two commands, only a kill ends lvmlockd's connection.
            Event::Chosen(Action::Exit { .. }) if calls.is_empty() => {}
            Event::Chosen(action) => calls.extend(as_specified(action, &setup)),
            Event::Lvm { step: LvmStep::End { command, outcome }, .. } => {
                let (name, calls) = (command.verb.name(), std::mem::take(&mut calls));
                // The host starts the group again after its outage.
                if name != "register-and-start-group" || commands.is_empty() {
                    assert_eq!(*outcome, Outcome::Done, "{name}");
                    commands.push((name, calls));
                }
            }
            _ => {}
        }
    }
    assert_eq!(commands.len(), 14);
    specified.zip(commands).for_each(|(specified, run)| assert_eq!(specified, run));
}

#[test]
fn only_a_kill_command_or_nowatchdog_saves_a_host_from_its_reset() {
    for (name, is_reset) in [
        ("lvm-storage-lost", true),
        ("lvm-daemon-killed-storage-lost", true),
        ("lvm-storage-lost-kill-command", false),
        ("lvm-storage-lost-deactivated", false),
        ("lvm-storage-lost-not-deactivated", true),
        ("lvm-new-timeout", false),
        ("lvm-fenced", false),
    ] {
        for seed in 0..4 {
            let resets = |event: &Event| matches!(event, Event::Down { by_watchdog: true, .. });
            assert_eq!(run_named(name, seed).iter().any(resets), is_reset, "{name}, seed {seed}");
        }
    }
}

#[test]
fn the_commands_of_the_stories_fail_for_the_reason_that_they_tell() {
    for (name, verb, expected) in [
        ("lvm-storage-lost-not-deactivated", "deactivate", Outcome::GroupNotFound),
        ("lvm-fenced-again-by-force", "activate", Outcome::FencingFailed),
        ("lvm-fenced-again-by-force", "activate-by-force", Outcome::Done),
        ("lvm-daemon-restart-adopted-by-command", "adopt-volume", Outcome::Done),
        ("lvm-new-timeout", "activate", Outcome::Done),
        ("lvm-daemon-restart", "start-group", Outcome::AlreadyJoined),
        ("lvm-same-host-id-classic", "start-group", Outcome::HostIdBusy),
        ("lvm-fenced-on-one-disk", "activate", Outcome::FencingFailed),
        ("lvm-global-lock-lost", "extend-group", Outcome::NoGlobalLock),
        ("lvm-global-lock-lost", "change-group", Outcome::Done),
        ("lvm-global-lock-lost", "activate", Outcome::Done),
        ("lvm-global-lock-moved", "extend-group", Outcome::Done),
    ] {
        // The host of this story only tries to start the group when its volume is inactive.
        let text = Scenario::named(name).unwrap().text.replace("active_within = \"lvchange\"", "");
        let (events, _) = run(&Scenario::parse(name, name, &text).unwrap(), 0);
        let ends_so = |event: &Event| {
            matches!(event, Event::Lvm { step: LvmStep::End { command, outcome }, .. }
                if (command.verb.name(), *outcome) == (verb, expected))
        };
        assert!(events.iter().any(ends_so), "{name}: no {verb} {}", expected.words());
    }
}

#[test]
fn each_step_is_read_as_it_is_written() {
    let (events, setup) = run(&Scenario::parse("x", "x.toml", EACH_COMMAND).unwrap(), 0);
    for event in &events {
        if let Event::Chosen(action @ Action::Lvm { .. }) = event {
            assert_eq!(Action::parse(&action.text(&setup), &setup).as_ref(), Ok(action));
        }
    }
}

#[test]
fn another_release_changes_nothing_else() {
    let text = "# A title.\n#\n# More.\nvolume_group = [{ lock_args = 'nocaw' }]\nvolume = [{ active_within = '9s' }]
        event = [{ at = '1s', host = 'A', do = 'cut' }, { at = '2s', do = 'deactivate', procedure = 'x' }]";
    let scenario = Scenario::parse("x", "x.toml", text).unwrap();
    assert_eq!((scenario.lvm.release, scenario.lvm.groups[0].caw), (LvmRelease::NEWEST, Some(false)));
    assert_eq!(scenario.lvm.procedures, [(1, "x".to_owned())]);

    let mut expected = scenario.lvm.clone();
    expected.release = "2.03.39".parse().unwrap();
    let changed = scenario.with_lvm_release(expected.release).unwrap();
    assert_eq!((&changed.lvm, &changed.story), (&expected, &scenario.story));
    assert_eq!(Scenario::parse("x", "x.toml", &changed.text).unwrap(), changed);
    assert_eq!(scenario.with_settings(&"lvm=2.03.39".parse().unwrap()).unwrap().lvm.release, expected.release);
    assert!(scenario.with_lvm_release(LvmRelease::OLDEST).unwrap_err().contains("2.03.39 or newer for nocaw"));
}

#[test]
fn a_mistake_is_refused_with_its_cause() {
    let event = |keys: &str| format!("event = [{{ at = '1s', host = 'A', {keys} }}]");
    let in_group = |keys| format!("volume_group = [{{}}]; volume = [{{}}]; {}", event(keys));
    for (text, words) in [
        ("volume = [{}]", "a [[volume_group]] for it"),
        ("volume_group = [{}]; vm = [{}]", "none beside [[volume_group]]"),
        ("volume_group = [{}]; workload.processes = 1", "0 beside [[volume_group]]"),
        ("volume_group = [{ lock_args = 'persistent' }]", "persist, notimeout, nowatchdog, caw or nocaw"),
        ("cluster.lvm = '2.03.31'", "a [[volume_group]] in the file"),
        ("cluster.lvm = '2.3.31'; volume_group = [{}]", "from 2.03.16 to 2.03.42, found \"2.3.31\""),
        ("cluster.lvm = '2.03.36'; volume_group = [{ lock_args = 'persist' }]", "2.03.37 or newer for persist"),
        ("cluster.lvm = '2.03.31'; volume_group = [{ lock_args = 'persist,nocaw' }]", "2.03.39 or newer for nocaw"),
        ("cluster.lvm = '2.03.41'; volume_group = [{ lock_args = 'notimeout,nowatchdog' }]", "2.03.42 or newer"),
        (&event("do = 'cut', procedure = 'x'"), "a [[volume_group]] in the file"),
        ("volume_group = [{ lock_args = 'nowatchdog' }]", "notimeout beside nowatchdog"),
        ("volume_group = [{ lock_args = 'persist' }, {}]", "storage of its own"),
        ("volume_group = [{}, { global_lock = true }]", "\"vg0\" has the global lock"),
        ("volume_group = [{}]; volume = [{ name = 'VGLK' }]", "a unique name"),
        ("volume_group = [{}]; volume = [{ standby = ['D'] }]", "found \"D\""),
        ("volume_group = [{}]; volume = [{ active_within = '9s' }]; run.heal = true", "false beside active_within"),
        ("[faults.kill-lvmlockd]", "a [[volume_group]] in the file"),
        (&event("do = 'activate'"), "a [[volume_group]] in the file"),
        (&in_group("do = 'migrate-volume', to = 'A'"), "another host"),
        (&in_group("do = 'reset-services'"), "beyond = true"),
        (&format!("cluster.lvm = '2.03.24'; {}", in_group("do = 'adopt-volume'")), "2.03.25 or newer for adopt-volume"),
        (&format!("cluster.lvm = '2.03.41'; {}", in_group("do = 'activate-by-force'")), "2.03.42 or newer"),
        (&in_group("do = 'spawn'"), "1 or more"),
    ] {
        let error = Scenario::parse("x", "x.toml", &format!("# x\n{}", text.replace("; ", "\n"))).unwrap_err();
        assert!(error.to_string().contains(words), "{text}: {error}");
    }
}
