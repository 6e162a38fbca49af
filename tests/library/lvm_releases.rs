//! Shared LVM: what depends on the releases of LVM and sanlock, and what a command needs before it asks for a lock.

use lease_core::Refusal;
use lease_core::api::{Answer, Owner, Request};
use lease_core::numbers::{Generation, HostId, Lver, Stamp};
use model::lvm::Outcome::{self, *};
use model::lvm::{Call, LvmCommand, LvmRelease, LvmStep, LvmVerb, Lvmlockd};
use model::setup::Host;
use model::{Action, Event, Instant, Sink};
use scenarios::ProfileName::{self, Hardened, Sanlock51, Sanlock385};
use scenarios::{Case, Scenario, Trace, record, run_case};

const A: Host = Host(0);
const B: Host = Host(1);
const FENCED: &str = "lock_args = 'persist,notimeout,nowatchdog'";

/// The events of a run, each with its time in whole seconds.
#[derive(Default)]
struct Run(Vec<(u64, Event)>);

impl Sink for Run {
    fn event(&mut self, at: Instant, event: &Event) {
        self.0.push((at.micros_since(Instant::START) / 1_000_000, event.clone()));
    }
}

impl Run {
    /// Runs a scenario in which all properties must hold.
    #[track_caller]
    fn of(scenario: &Scenario) -> Run {
        let mut run = Run::default();
        let verdict = run_case(&Case::new(scenario, Hardened, 0), &mut run).verdict;
        assert!(verdict.holds(), "{verdict}");
        run
    }

    /// Returns when and how a host's commands with this verb have ended.
    fn ends(&self, on: Host, verb: &str) -> Vec<(u64, Outcome)> {
        let ends = self.0.iter().filter_map(|(at, event)| match *event {
            Event::Lvm { host, step: LvmStep::End { command, outcome } } => {
                (host == on && command.verb.name() == verb).then_some((*at, outcome))
            }
            _ => None,
        });
        ends.collect()
    }

    fn outcomes(&self, on: Host, verb: &str) -> Vec<Outcome> {
        self.ends(on, verb).into_iter().map(|(_, outcome)| outcome).collect()
    }

    fn count(&self, is_meant: impl Fn(&Event) -> bool) -> usize {
        self.0.iter().filter(|(_, event)| is_meant(event)).count()
    }
}

/// Returns a scenario of two hosts and one group with these keys, whose volume A activates. Each event is its second, its
/// host, its verb, and any further keys. `more` has further tables.
fn scenario(release: &str, group: &str, events: &[&str], more: &str) -> Scenario {
    let event = |line: &&str| {
        let mut words = line.splitn(4, ' ');
        let [at, host, verb, keys] = [(); 4].map(|()| words.next().unwrap_or_default());
        format!("[[event]]\nat = '{at}s'\nhost = '{host}'\ndo = '{verb}'\n{}\n", keys.replace(", ", "\n"))
    };
    let text = format!(
        "# x\ncluster = {{ hosts = 2, starts = '0s', lvm = '{release}' }}\nrun = {{ duration = '300s', heal = false }}\n\
         volume_group = [{{ {group} }}]\nvolume = [{{ on = 'A' }}]\n{more}\n{}",
        events.iter().map(event).collect::<String>()
    );
    Scenario::parse("x", "x.toml", &text).unwrap()
}

#[test]
fn sanlock_chooses_the_kind_of_lease_unless_the_group_does() {
    let is_caw = |scenario: &Scenario, profile| Case::new(scenario, profile, 0).setup.lockspaces[0].format.is_caw();
    let of = |group| scenario("2.03.42", group, &[], "");
    assert_eq!([Sanlock385, Sanlock51, Hardened].map(|profile| is_caw(&of(""), profile)), [false, true, false]);
    assert!(is_caw(&of("").with_leases_of(Sanlock51), Hardened));
    for (group, expected) in [("lock_args = 'persist'", true), ("lock_args = 'persist,nocaw'", false)] {
        assert_eq!([Sanlock51, Hardened].map(|profile| is_caw(&of(group), profile)), [expected; 2], "{group}");
    }
    assert!(!is_caw(&scenario("2.03.42", "", &[], "host = [{}, { release = '3.8.5' }]"), Sanlock51));
}

#[test]
fn a_trace_keeps_its_kind_of_lease() {
    let plain =
        Scenario::parse("x", "x.toml", "# x\nvolume_group = [{}]\nrun = { duration = '9s', heal = false }").unwrap();
    let text = |scenario: &Scenario, profile: ProfileName| record(&Case::new(scenario, profile, 0)).1.to_string();
    let is_caw = |text: &str| Trace::parse("x.trace", text).unwrap().case().setup.lockspaces[0].format.is_caw();
    assert!(is_caw(&text(&plain, Sanlock51)) && !is_caw(&text(&plain, Hardened)));
    assert!(is_caw(&text(&plain.clone().with_leases_of(Sanlock51), Hardened)));
    // Earlier releases wrote no such line.
    assert!(!is_caw(&text(&plain, Sanlock51).replace("leases caw\n", "")));
}

#[test]
fn a_command_waits_for_its_disk_and_then_fails() {
    let with =
        |storage, events: &[&str]| Run::of(&scenario("2.03.42", "", events, &format!("storage = [{{ {storage} }}]")));
    let events = ["60 A cut lasts = '30s'", "65 A deactivate"];
    assert_eq!(with("fails_after = '20s'", &events).ends(A, "deactivate"), [(80, GroupNotFound)]);
    assert!(matches!(with("kind = 'hard'", &events).ends(A, "deactivate")[..], [(90..95, Done)]));

    // lvmlockctl reads no disk, so it passes a command that waits.
    let run = with("kind = 'hard'", &["60 B cut", "65 B list-group", "70 B drop-group"]);
    assert_eq!((run.outcomes(B, "list-group").len(), run.outcomes(B, "drop-group").len()), (0, 1));
}

#[test]
fn a_volume_without_its_device_keeps_its_lock() {
    let events = [
        "60 A unmap-volume",
        "65 A list-group",
        "70 A stop-group",
        "80 B activate",
        "90 A deactivate",
        "99 B activate",
    ];
    let run = Run::of(&scenario("2.03.42", "", &events, ""));
    assert_eq!(
        (run.outcomes(A, "stop-group"), run.outcomes(B, "activate")),
        (vec![VolumeActive], vec![LockedByOther, Done])
    );
}

#[test]
fn adoption_by_the_option_hangs_in_some_releases() {
    let events = ["60 A kill-lvmlockd lasts = '2s'", "70 A deactivate", "80 A unmap-volume", "90 B activate"];
    for (release, hangs) in [("2.03.24", false), ("2.03.25", true), ("2.03.40", true), ("2.03.41", false)] {
        let run = Run::of(&scenario(release, "adopt = true", &events, ""));
        let found = [(A, "adopt-group"), (A, "deactivate"), (A, "unmap-volume"), (B, "activate")];
        let expected: [&[Outcome]; 4] = if hangs { [&[Hangs], &[], &[Done], &[LockedByOther]] } else { [&[Done]; 4] };
        assert_eq!(found.map(|(host, verb)| run.outcomes(host, verb)), expected, "{release}");
    }
    // Without a lockspace to adopt, nothing hangs.
    let events = ["60 A deactivate", "65 A stop-group", "90 A kill-lvmlockd lasts = '2s'", "99 A start-group"];
    assert_eq!(Run::of(&scenario("2.03.31", "adopt = true", &events, "")).outcomes(A, "start-group"), [Done, Done]);
}

#[test]
fn commands_adopt_a_volume_that_stays_active() {
    let named = Scenario::named("lvm-daemon-restart-adopted-by-command").unwrap();
    let run = Run::of(&named.with_lvm_release(LvmRelease::ADOPTION_BY_COMMAND).unwrap());
    let closes = run.0.iter().filter(|(_, event)| matches!(event, Event::Lvm { host: A, step: LvmStep::Close { .. } }));
    assert!(closes.map(|(at, _)| *at).eq([130]));
    assert!(matches!(run.ends(B, "activate").last(), Some((130..140, Done))));
}

#[test]
fn a_host_that_has_adopted_a_group_with_keys_must_start_it_again() {
    let events = [
        "60 A kill-lvmlockd lasts = '2s'",
        "70 A change-group",
        "75 A deactivate",
        "80 A activate",
        "85 A stop-group",
        "110 A start-group",
        "200 A activate",
    ];
    let run = Run::of(&scenario("2.03.42", &format!("{FENCED}, adopt = true"), &events, ""));
    assert_eq!((run.outcomes(A, "change-group"), run.outcomes(A, "deactivate")), (vec![WrongGeneration], vec![Done]));
    assert_eq!(run.outcomes(A, "activate"), [Done, WrongGeneration, Done]);
}

#[test]
fn a_host_that_has_adopted_a_group_fences_no_other() {
    // B fails while it holds the lock of the metadata, which A then asks for.
    let events = ["50 A kill-lvmlockd lasts = '2s'", "60 B change-group", "60.8 B power-loss", "200 A list-group"];
    for (events, removals) in [(&events[..], 0), (&events[1..], 1)] {
        let run = Run::of(&scenario("2.03.42", &format!("{FENCED}, adopt = true"), events, ""));
        assert_eq!(run.count(|event| matches!(event, Event::Lvm { step: LvmStep::Preempt { .. }, .. })), removals);
    }
}

#[test]
fn a_fenced_host_needs_a_new_key() {
    let events = [
        "60 A cut state = 'failing', lasts = '120s'",
        "65 A unmap-volume",
        "70 A stop-group",
        "170 B activate",
        "190 A drop-group",
        "230 A start-group",
    ];
    // The failed stop keeps A from starting the group by itself, until the next event.
    let run = Run::of(&scenario("2.03.42", FENCED, &events, ""));
    assert_eq!((run.outcomes(B, "activate"), run.outcomes(A, "start-group")), (vec![Done], vec![NoKey]));
    assert_eq!(run.outcomes(A, "register-and-start-group"), [Done, Done]);
}

#[test]
fn the_release_decides_how_often_a_command_asks_for_a_lock() {
    // The lock of the metadata stays an orphan of A.
    let events = ["60 A change-group", "60.8 A kill-lvmlockd lasts = '1h'", "70 B change-group"];
    for (release, requests) in [("2.03.16", 24), ("2.03.41", 24), ("2.03.42", 7)] {
        let run = Run::of(&scenario(release, "", &events, ""));
        let asks = |event: &Event| {
            matches!(event, Event::Chosen(Action::Ask { host: B, request: Request::Acquire { .. }, .. }))
        };
        assert_eq!((run.count(asks), run.outcomes(B, "change-group")), (requests, vec![LockedByOther]), "{release}");
    }
}

/// Returns how often a change of the group asks for its lock, if sanlock always refuses so. `owner` returns the host id
/// of the lock's owner after so many requests.
fn requests_until_failure(release: &str, why: Refusal, owner: fn(u64) -> u64) -> u64 {
    let scenario = scenario(release, "", &[], "");
    let setup = &Case::new(&scenario, Hardened, 0).setup;
    let (mut lvmlockd, mut requests) = (Lvmlockd::new(B, setup).with_release(scenario.lvm.release), 0);
    lvmlockd.start();
    for verb in [LvmVerb::Start, LvmVerb::Change] {
        lvmlockd.begin(LvmCommand { verb, lock: setup.lvm.groups[0].metadata }, None, setup);
        while let Some(call) = lvmlockd.call(setup) {
            let reply = match call {
                Call::Ask(_, Request::AddLockspace { .. }) => Ok(Answer::Joined { generation: Generation(1) }),
                Call::Ask(_, Request::Acquire { .. }) => Err(why),
                Call::Ask(_, Request::ReadOwners { .. }) => {
                    let owner =
                        Owner { host_id: HostId(owner(requests)), generation: Generation(1), timestamp: Stamp(1) };
                    Ok(Answer::Owners { lver: Lver(1), owners: vec![owner] })
                }
                _ => Ok(Answer::Done),
            };
            requests += u64::from(reply.is_err());
            lvmlockd.on_reply(reply, setup);
        }
    }
    requests
}

#[test]
fn retries_depend_on_the_refusal_and_on_the_owner() {
    let after_timeouts = |release| requests_until_failure(release, Refusal::AioTimeout, |_| 1);
    assert_eq!(["2.03.32", "2.03.33", "2.03.41", "2.03.42"].map(after_timeouts), [24, 4, 4, 1]);
    let with_owners = |owner| requests_until_failure("2.03.42", Refusal::AcquireIdLive, owner);
    assert_eq!(with_owners(|requests| if requests < 4 { 1 } else { 3 }), 10);
    assert_eq!(with_owners(|requests| 3 + requests % 2), 61);
}
