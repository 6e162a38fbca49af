//! The exit status reads two public fields of a result. A reason for another verdict belongs in the evidence of
//! `scenarios::judge`, so no code of the program may write them.

const FIELDS: [&str; 2] = ["standing", "verdict"];
/// The variables that have such a field, but are no results: a difference for review, a trace, a run and a text.
const OTHER_OWNERS: [&str; 4] = ["finding", "repeated", "outcome", "layout"];
/// The methods by which programs of earlier releases change a result.
const RELEASED_METHODS: [&str; 2] = [".doubted(", ".add_violation("];

/// Whether an expression, such as `all[0].judged.standing`, is one of the fields of a result.
fn is_field(place: &str) -> bool {
    place
        .trim()
        .rsplit_once('.')
        .is_some_and(|(owner, field)| FIELDS.contains(&field) && !OTHER_OWNERS.contains(&owner))
}

fn is_write(line: &str) -> bool {
    let is_separator = |it: char| it.is_whitespace() || "(),;{}".contains(it);
    let target = line.split_once(" = ").map_or(line.strip_suffix(" ="), |(left, _)| Some(left));
    // Only what follows the pattern of a match arm, or the condition of a block, is assigned.
    let target = target.and_then(|left| left.rsplit(['>', '{']).next()).unwrap_or_default();
    let mut borrowed = line.split("&mut ").skip(1).filter_map(|rest| rest.split(is_separator).next());
    target.split(is_separator).any(is_field)
        || borrowed.any(is_field)
        || RELEASED_METHODS.iter().any(|method| line.contains(method))
}

/// Returns the code in a text that writes one of the fields.
fn writes(text: &str) -> Vec<&str> {
    let literals = text.match_indices("CheckResult {").filter(|(at, _)| !text[..*at].ends_with("-> "));
    let fields = literals.filter_map(|(at, start)| Some(text[at + start.len()..].split_once("..")?.0));
    let is_stated =
        |fields: &&str| fields.split(',').any(|it| FIELDS.contains(&it.split(':').next().unwrap_or(it).trim()));
    text.lines().filter(|line| is_write(line)).chain(fields.filter(is_stated)).collect()
}

#[test]
fn the_program_overwrites_no_verdict() {
    for text in super::program_and_harness() {
        assert_eq!(writes(&text), [""; 0]);
    }
}

#[test]
fn each_form_of_assignment_is_noticed() {
    for code in [
        "judged.standing = Expectation::Expected;",
        "all[0].judged.verdict = other.verdict;",
        "judged.standing =\n    of(ruling);",
        "(judged.why, judged.standing) = pair;",
        "None => judged.standing = old,",
        "std::mem::swap(&mut judged.standing, &mut old);",
        "CheckResult { standing: Expectation::Expected, ..judged }",
        "CheckResult {\n    why,\n    verdict,\n    ..judged\n}",
        "judged.doubted(scenario, tested)",
    ] {
        assert_eq!(writes(code).len(), 1, "{code}");
    }
    for code in [
        "let is_green = judged.standing == Expectation::Expected;",
        "if judged.standing == old { count = 0; }",
        "finding.standing = Standing::Review;",
        "CheckResult { advice: None, ..facts.judge() }",
    ] {
        assert_eq!(writes(code), [""; 0]);
    }
}
