//! Tests that the engine answers as real daemons did. Where the hardened profile answers differently, the conversation
//! has a column for it.

use scenarios::ProfileName;
use scenarios::conversations::{Disagreement, conversations, conversations_of_sanlock_5};

#[test]
#[ignore = "slow"]
fn the_engine_answers_as_was_recorded() {
    let all = [conversations(), conversations_of_sanlock_5()].concat();
    let asked =
        all.iter().flat_map(|conversation| conversation.profiles().map(|profile| conversation.ask_engine(profile)));
    let different = asked.filter_map(Result::err).map(|different| different.to_string()).collect::<Vec<_>>();
    assert!(different.is_empty(), "\n{}\n.ci/renew updates the answers of hardened", different.join("\n"));
}

/// Returns the reason why these answers of the engine and of sanlock 5.1.1 may differ. `lines` has `; ` between them.
fn reason(lines: &str, engine: &str, real: &str) -> Option<&'static str> {
    let (lines, engine, real) = (lines.split("; ").map(str::to_owned).collect(), engine.to_owned(), real.to_owned());
    Disagreement { seed: 0, lines, engine, real, has_crashed: false, reason: None }.known_reason(ProfileName::Sanlock51)
}

#[test]
fn a_known_difference_excuses_only_its_two_answers() {
    let twice = "a acquire R1 shared = 0; a acquire R1 shared persistent = 0; a release R1 = 0; a exit";
    let request = "y request R1 force 1 lver 4 = 0; wait 12";
    let down = format!("b acquire R1 = 0; b convert R1 shared = 0; {request}");
    let up = format!("b acquire R1 shared = 0; b convert R1 exclusive = 0; {request}");
    let events = "r listen = 0; y event 9 0 1 10 current = 0; b exit; y event 9 0 1 10 all = 0; wait 12";
    let (free, held, marked) = ("R1 2 1.1 free", "R1 2 1.1 held", "R1 2 1.1 free, block 1: 0 0/0 for 0.0 shared by 1");
    // The lines, the last line, a word of the reason, the answers that it excuses, and two that it does not.
    let cases = [
        (twice, "b acquire R1", "orphan", ("-117", "0"), ("-243", "0")),
        (twice, "h acquire R1", "orphan", ("0", "-11"), ("0", "-5")),
        (twice, "disk R1", "orphan", (free, marked), (free, held)),
        (&down, "b fate", "signals", ("runs", "killed"), ("killed", "runs")),
        (&up, "b fate", "signals", ("terminated", "runs"), ("terminated", "killed")),
        (&up, "disk R1", "signals", (free, held), (held, free)),
        (&up, "h acquire R1", "signals", ("0", "-243"), ("0", "-5")),
        (events, "r hears", "renew", ("1/10:9.0<8.1 1/10:9.1<8.1", "1/10:9.0<8.1"), ("1/10:9.1<8.1", "1/10:9.0<8.1")),
        ("spoil index 0 16", "y index update V1 at 6", "too few", ("-277", "0"), ("0", "-277")),
    ];
    for (before, last, word, excused, other) in cases {
        let lines = format!("{before}; {last}");
        assert!(reason(&lines, excused.0, excused.1).is_some_and(|reason| reason.contains(word)), "{lines}");
        assert_eq!(reason(&lines, other.0, other.1), None, "{lines}");
        assert_eq!(reason(last, excused.0, excused.1), None, "{last}");
    }
    // The engine follows 5.1.1 through two failed conversions.
    assert_eq!(reason("a fails 2; a convert shared; a hangs 2; a convert shared; a told", "-286", "0"), None);
}
