//! Mistakes in `[pool]` and `[hosted_engine]`, impossible steps, and the state space of a pool as people read it.

use model::checker::plan::Plan;
use model::checker::pool::Pool;
use model::checker::{Finding, Space as _};
use model::{Action, Illegal, Instant};
use scenarios::{Case, ProfileName, Scenario};
use std::sync::Arc;

#[test]
fn a_mistake_is_refused_with_its_cause() {
    let event = |keys: &str| format!("vm = [{{}}]; event = [{{ at = '1s', host = 'A', {keys} }}]");
    let in_pool = |keys| format!("pool.lease = 'R1'; {}", event(keys));
    for (text, words) in [
        ("vm = [{}]; [pool]", "the [[resource]] of the pool manager"),
        ("pool.lease = 'R1'", "a [[vm]] in the file"),
        ("pool.lease = 'R1'; vm = [{ lease = 'R1' }]", "a lease of its own"),
        ("pool.lease = 'R1'; vm = [{}]; lockspace = [{ name = 'é' }]", "names in ASCII"),
        ("pool.lease = 'R1'; vm = [{ lease = 'R2' }]; resource = [{}, { sector = '4096' }]", "the sizes of [disk]"),
        ("pool = { lease = 'R1', free_slots = 3961 }; vm = [{}]", "3960"),
        ("[hosted_engine]", "the [[vm]] in which the manager runs"),
        (&event("do = 'select-spm'"), "a [pool]"),
        (&event("do = 'local-maintenance'"), "a [hosted_engine]"),
        (&in_pool("do = 'add-lease', name = ''"), "1 to 48 ASCII"),
        (&in_pool("do = 'storage-job', generation = 1000"), "999"),
        (&in_pool("do = 'spawn', process = 2"), "3 or more"),
    ] {
        let error = Scenario::parse("x", "x.toml", &format!("# x\n{}", text.replace("; ", "\n"))).unwrap_err();
        assert!(error.to_string().contains(words), "{text}: {error}");
    }
}

#[test]
fn the_way_to_two_pool_managers_can_be_followed_by_its_words() {
    let scenario = Scenario::named("check-pool-false-confirmation").unwrap();
    let Plan::Pool(plan) = scenario.check.as_ref().unwrap().plan else { panic!("it is a pool") };
    let space = Pool::new(Arc::new(Case::new(&scenario, ProfileName::WithoutLeases, 0).setup), plan).unwrap();
    let mut state = space.initial()[0];
    for (words, owners) in [
        ("the manager orders A to become the pool manager", 0b01),
        ("A begins to add the lease other", 0b01),
        ("a person confirms that A was rebooted", 0b01),
        ("the manager orders B to become the pool manager", 0b11),
        ("the pool manager on B ends", 0b01),
        ("A writes the record", 0b01),
    ] {
        let mut actions = Vec::new();
        space.actions(&state, &mut actions);
        let action = actions.into_iter().find(|it| space.describe_action(&state, *it) == words).expect(words);
        state = space.next(&state, action).unwrap();
        assert_eq!((space.owners(&state), space.is_crash(action)), (owners, words.ends_with("ends")));
    }
    let text = "A: pool manager, 3 more writes to add the lease other\nB: no role, elected\nthe machine is down\n";
    assert_eq!(space.describe_state(&state), text);
    assert_eq!(space.finding(&state), Some(Finding::Violated(space.watched()[0])));
    assert!(space.describe_finding(&state).contains("pool manager"));
    assert_eq!(space.reached().iter().map(|(_, is)| *is).collect::<Vec<_>>(), [true, true]);
}

/// Otherwise the shrinker would drop the acquire, and show two pool managers without a cause.
#[test]
fn a_trace_cannot_leave_out_the_lease_or_the_role() {
    let scenario = Scenario::named("pool-job-fenced").unwrap();
    for (profile, before, last, why) in [
        (ProfileName::Hardened, "", "A.1 pool take-role", Illegal::NotEntitled),
        (ProfileName::Hardened, ";A.2 spawn", "A.2 pool job LS disk 0", Illegal::NotEntitled),
        (ProfileName::WithoutLeases, ";A.1 pool take-role;A.1 exit;A.1 spawn", "A.1 pool extend", Illegal::NotEntitled),
        (ProfileName::WithoutLeases, ";A.1 pool take-role", "A.1 pool write", Illegal::SoAlready),
    ] {
        let case = Case::new(&scenario, profile, 0);
        let mut world = case.world();
        let mut step = |line: &str| world.step(Instant::START, &Action::parse(line, &case.setup).unwrap(), &mut ());
        format!("A power-on;A.1 spawn{before}").split(';').for_each(|line| step(line).unwrap());
        assert_eq!(step(last), Err(why), "{last}");
    }
}
