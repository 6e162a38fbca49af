//! Requests that a script writes as lines of a trace.

use scenarios::{Case, ProfileName, Renamed, Run as _, Scenario, record};

fn scenario(events: &[&str]) -> Result<Scenario, String> {
    let head = "# Requests.\nlockspace = [{ name = 'pool' }]\nresource = [{}, { name = 'payroll' }]\nindex = [{}]\n";
    let events = (60..).zip(events).map(|(at, event)| format!("{{ at = '{at}s', {event} }}")).collect::<Vec<_>>();
    let text = format!("{head}event = [{}]\n[workload]\nprocesses = 0\n[run]\nduration = '90s'\n", events.join(", "));
    Scenario::parse("lines", "lines.toml", &text).map_err(|bad| bad.to_string())
}

#[test]
fn a_line_means_the_same_as_its_keys() {
    for (line, keys) in [
        (
            "B.1 acquire pool payroll shared lver=3",
            "'acquire-on', process = 1, resource = 'payroll', mode = 'shared', lver = 3",
        ),
        ("B.0 set-lvb pool R1 0201", "'set-lvb', value = 258"),
        ("B.0 spawn", "'spawn'"),
        ("B agent join pool host_id=7", "'join-as', id = 7, offset = 0"),
        ("B agent leave pool unused", "'leave-unused'"),
        ("B agent set-event pool 1 0 1 5 all", "'set-event', to = 'A', data = 5, all = true"),
        ("B agent index pool create V1 0", "'index', operation = 'create', name = 'V1'"),
    ] {
        let script = scenario(&[&format!("do = '{line}'"), &format!("host = 'B', do = {keys}")]).unwrap().script;
        assert_eq!((script[0].host, &script[0].command), (script[1].host, &script[1].command), "{line}");
    }
}

#[test]
fn a_bad_line_is_refused() {
    for (line, words) in [
        ("Z.0 inquire", "a host of this scenario, found \"Z\""),
        ("A.64 inquire", "from 0 to 63"),
        ("A.0 release pool R9", "a resource of pool, found \"R9\""),
        ("A.0 release pool R1 now", "nothing more"),
        ("A.0 leave pool", "one of an agent"),
        ("A agent inquire", "one of a process"),
        ("A.0 set-lvb pool R1 010203040506070809", "at most 8 bytes"),
    ] {
        let error = scenario(&[&format!("do = '{line}'")]).unwrap_err();
        assert!(error.starts_with("lines.toml:5:") && error.contains(words), "{error}");
    }
}

#[test]
fn lines_are_carried_out_and_anonymised() {
    let lines = ["do = 'A.0 spawn'", "do = 'A.0 acquire pool payroll'", "do = 'B agent owners pool payroll'"];
    let scenario = scenario(&lines).unwrap();
    let (outcome, trace) = record(&Case::new(&scenario, ProfileName::Hardened, 0));
    assert!(outcome.verdict.holds() && outcome.happened == [true; 3], "{outcome:?}");
    let mut text = Vec::new();
    Renamed::new(&trace).unwrap().write(&mut text).unwrap();
    let text = String::from_utf8(text).unwrap();
    assert!(text.contains("B agent owners") && !text.contains("payroll") && !text.contains("pool"), "{text}");
}
