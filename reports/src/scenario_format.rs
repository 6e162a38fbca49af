//! Writes the reference of scenario files. scenario_format.md has its prose. A line such as `{{keys run}}` in that file
//! stands for a table, which is made from [`scenarios::language`].

use crate::markdown::{code, heading, row};
use scenarios::language::{self, Group, HostKey, Kind, Missing, OPEN, Row, SECTIONS, Verb, verbs};
use scenarios::{Fault, Key, Range, Trigger};
use text::number::grouped;

const PROSE: &str = include_str!("scenario_format.md");

/// Returns the page, as Markdown.
pub fn document() -> String {
    let line = |line: &str| match line.strip_prefix("{{").and_then(|line| line.strip_suffix("}}")) {
        Some(name) => part(name),
        None => format!("{line}\n"),
    };
    PROSE.lines().map(line).collect()
}

/// Explains keys or verbs in sentences: where each stands, what it means, its values and its default.
pub fn explanation(keys: &[Key]) -> String {
    keys.chunk_by(|one, other| one.row == other.row).map(explain_row).collect::<Vec<_>>().join(" ")
}

/// Explains one row, which stands in the places of these keys.
fn explain_row(keys: &[Key]) -> String {
    let (key, meaning) = (keys[0], without_links(keys[0].row.meaning));
    let verbs = keys.iter().filter_map(|key| Some(format!("{:?}", key.verb?))).collect::<Vec<_>>().join(" or ");
    let place = match (key.verb, key.table) {
        (Some(_), _) if key.key == "do" => return format!("do = {verbs} in an [[event]]: {meaning}"),
        (Some(_), _) => format!("With do = {verbs} in an [[event]]"),
        (None, "") => return format!("{}: {meaning}", value(key.row.kind).replace('`', "")),
        (None, _) => format!("In {}", keys.iter().map(|key| brackets(key.table)).collect::<Vec<_>>().join(" or ")),
    };
    let words = described_words(&key.row).map(|(word, meaning)| format!(" `{word}`: {meaning}")).collect::<String>();
    let usual = match key.row.missing {
        Missing::Required => "The key is required".to_owned(),
        missing => format!("Default: {}", without_links(&usual(missing))),
    };
    format!("{place}: {meaning} Value: {}. {usual}.{words}", value(key.row.kind))
}

/// Replaces each link of a Markdown text with its words.
fn without_links(text: &str) -> String {
    let Some((before, after)) = text.split_once("](") else { return text.to_owned() };
    let (before, words) = before.rsplit_once('[').unwrap_or(("", before));
    format!("{before}{words}{}", without_links(after.split_once(')').map_or("", |(_, rest)| rest)))
}

/// Returns the heading of the table with this path, as a file writes it.
fn brackets(path: &str) -> String {
    let mut rows = SECTIONS.iter().flat_map(|section| section.rows);
    let is_array = rows.any(|row| matches!(row.kind, Kind::Tables(other, _) if other == path));
    if is_array { format!("[[{path}]]") } else { format!("[{path}]") }
}

/// Returns the generated part with this name. Panics if there is none.
fn part(name: &str) -> String {
    let rows = |name| SECTIONS.iter().find(|section| section.name == name).expect("the prose names a section").rows;
    match name.split_once(' ').unwrap_or((name, "")) {
        ("tables", section) => tables(rows(section)),
        ("keys", section) => keys(rows(section)),
        ("faults", "timed") => faults(Trigger::Timed),
        ("faults", "io") => faults(Trigger::Io),
        ("faults", "ghost") => faults(Trigger::Ghost),
        ("faults", "client") => faults(Trigger::Client),
        ("verbs", "hosts") => group(Group::Hosts),
        ("verbs", "faults") => group(Group::Faults),
        ("verbs", "administrators") => group(Group::Administrators),
        ("verbs", "clients") => group(Group::Clients),
        ("verbs", "vms") => group(Group::Vms),
        ("verbs", "lvm") => group(Group::Lvm),
        ("verbs", "pool") => group(Group::Pool),
        ("verbs", "hosted-engine") => group(Group::HostedEngine),
        ("tolerant", _) => tolerant(),
        ("timers", _) => timers(),
        _ => panic!("the prose names the unknown part {name}"),
    }
}

/// Lists the tables that a file may have.
fn tables(rows: &[Row]) -> String {
    let line = |table: &Row| row(&[&value(table.kind), table.meaning, &usual(table.missing)]);
    heading(&["table ", "describes ", "if it is missing "]) + &rows.iter().map(line).collect::<String>()
}

/// Lists keys, and below them the meanings of their words.
fn keys(rows: &[Row]) -> String {
    let line = |key: &Row| row(&[&code(key.key), key.meaning, &value(key.kind), &usual(key.missing)]);
    let lines = rows.iter().map(line).chain(rows.iter().map(words));
    heading(&["key ", "meaning ", "value ", "default "]) + &lines.collect::<String>()
}

/// Returns those words of a key that have a meaning of their own.
fn described_words(key: &Row) -> impl Iterator<Item = &'static (&'static str, &'static str)> + use<> {
    let words = if let Kind::Word(words) = key.kind { words } else { &[] };
    words.iter().filter(|(_, meaning)| !meaning.is_empty())
}

/// Lists the words of a key with their meanings. Empty if they have none.
fn words(key: &Row) -> String {
    let lines = described_words(key).map(|(word, meaning)| row(&[&code(word), meaning])).collect::<String>();
    if lines.is_empty() { lines } else { format!("\n{}{lines}", heading(&[&format!("`{}` ", key.key), "meaning "])) }
}

/// Lists the faults with this trigger, and their default rate.
fn faults(trigger: Trigger) -> String {
    let faults = Fault::ALL.iter().filter(|fault| fault.trigger() == trigger);
    let line = |fault: &Fault| {
        let lasts = fault.usual_length();
        let lasts = if lasts.high == 0 { String::new() } else { durations(lasts) };
        let rate = fault.usual_rate();
        let rate =
            if trigger == Trigger::Timed { durations(rate) } else { format!("`\"{}..{}\"`", rate.low, rate.high) };
        row(&[&code(fault.id()), &marked(fault.beyond(), fault.words()), &rate, &lasts])
    };
    let rate = if trigger == Trigger::Timed { "default `every` " } else { "default `one_in` " };
    heading(&["fault ", "what happens ", rate, "default `lasts` "]) + &faults.map(line).collect::<String>()
}

/// Lists the verbs of a group, and then their keys. A key that several verbs share has one row.
fn group(group: Group) -> String {
    let verbs = verbs().iter().filter(|verb| verb.group == group).collect::<Vec<_>>();
    let mut text = heading(&["`do` ", "what happens ", "`host` ", "keys "]);
    let mut rows = Vec::new();
    for verb in &verbs {
        let host = match verb.host {
            HostKey::Needed => "needed",
            HostKey::OrAll => "optional",
            HostKey::Needless => "not needed",
        };
        let keys = codes(verb.rows().map(|key| key.key));
        text += &row(&[&code(verb.name), &marked(verb.is_beyond(), verb.meaning), host, &keys]);
        for key in verb.rows() {
            if !rows.contains(&key) {
                rows.push(key);
            }
        }
    }
    if rows.is_empty() {
        return text;
    }
    text += &format!("\n{}", heading(&["key ", "of ", "meaning ", "value ", "default "]));
    for key in &rows {
        let owners = verbs.iter().filter(|verb| verb.rows().any(|other| other == *key)).collect::<Vec<_>>();
        let is_of_all = owners.len() == verbs.len();
        let of = if is_of_all { "all".to_owned() } else { codes(owners.iter().map(|verb| verb.name)) };
        text += &row(&[&code(key.key), &of, key.meaning, &value(key.kind), &usual(key.missing)]);
    }
    text + &rows.into_iter().map(words).collect::<String>()
}

/// Says which verbs accept keys that they do not use.
fn tolerant() -> String {
    let ignores = |verb: &&Verb| verb.tolerated().any(|key| verb.rows().all(|used| used != key));
    let names = codes(verbs().iter().filter(ignores).map(|verb| verb.name));
    format!(
        "These verbs accept `process`, `lockspace` and `resource`, and ignore those that their row does not list:\n\
         {names}.\n"
    )
}

/// Lists the timers of formulas.
fn timers() -> String {
    let lines = language::timers().iter().map(|(name, meaning, usual)| row(&[&code(name), meaning, usual]));
    heading(&["timer ", "meaning ", "with the defaults "]) + &lines.collect::<String>()
}

fn value(kind: Kind) -> String {
    // The bounds that only prevent an overflow are powers of two.
    let number = |number: u64| {
        if number > u64::from(u32::MAX) && number.is_power_of_two() {
            format!("2^{}", number.ilog2())
        } else {
            grouped(number)
        }
    };
    let span = |low, high| match (low, high) {
        (0, OPEN) => "a whole number".to_owned(),
        (_, OPEN) => format!("{low} or more"),
        _ => format!("{low} to {}", number(high)),
    };
    match kind {
        Kind::Flag => "`true` or `false`".to_owned(),
        Kind::Number(low, high) => span(low, high),
        Kind::NumberOrRange(low, high) => format!("{}, or a range", span(low, high)),
        Kind::NumberOrUnlimited(low, high) => format!("{}, or `\"unlimited\"`", span(low, high)),
        Kind::Seconds(low, high) => format!("{} seconds", span(low, high)),
        Kind::SecondsOrRange(low, high) => format!("{} seconds, or a range", span(low, high)),
        Kind::Signed(most) => format!("-{most} to {most}, or a range"),
        Kind::Duration => "a duration".to_owned(),
        Kind::DurationOrFormula => "a duration or a formula".to_owned(),
        Kind::Word(words) if words.len() > 7 => "a word, see below".to_owned(),
        Kind::Word(words) => words.iter().map(|(word, _)| format!("`\"{word}\"`")).collect::<Vec<_>>().join(", "),
        Kind::Name(most) => format!("1 to {most} bytes"),
        Kind::Text(what) => what.to_owned(),
        Kind::List(what) => format!("a list of {what}"),
        Kind::Map(what) => format!("a table of {what}"),
        Kind::Table(path) => format!("`[{path}]`"),
        Kind::Tables(path, most) => format!("`[[{path}]]`, up to {}", grouped(most as u64)),
    }
}

/// Describes a default.
fn usual(missing: Missing) -> String {
    match missing {
        Missing::Required => "required".to_owned(),
        Missing::Is(value) => code(value),
        Missing::Follows(words, _) | Missing::Means(words) => words.to_owned(),
    }
}

/// Writes a range of microseconds as a scenario file does.
fn durations(range: Range) -> String {
    let one = |micros: u64| {
        if micros.is_multiple_of(1_000_000) {
            format!("{}s", micros / 1_000_000)
        } else {
            format!("{}ms", micros / 1_000)
        }
    };
    if range.low == range.high {
        format!("`\"{}\"`", one(range.low))
    } else {
        format!("`\"{}..{}\"`", one(range.low), one(range.high))
    }
}

/// Marks the meaning of a fault or a verb that is beyond the fault model.
fn marked(is_beyond: bool, meaning: &str) -> String {
    format!("{}{meaning}", if is_beyond { "**Beyond.** " } else { "" })
}

/// Lists words as code.
fn codes<'a>(words: impl Iterator<Item = &'a str>) -> String {
    words.map(code).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_page_has_each_key_and_verb_and_a_valid_example() {
        let page = document();
        for key in scenarios::keys() {
            assert!(page.contains(key.row.meaning), "scenario_format.md includes no part with {key:?}");
        }
        let example = page.split("```toml\n").nth(1).and_then(|rest| rest.split("```").next()).expect("there is one");
        assert_eq!(scenarios::Scenario::parse("x", "x.toml", example).map(|scenario| scenario.script.len()), Ok(1));
    }
}
