//! Mistakes in `[pool]` and `[hosted_engine]`, and impossible steps.

use model::{Action, Illegal, Instant};
use scenarios::{Case, ProfileName, Scenario};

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
