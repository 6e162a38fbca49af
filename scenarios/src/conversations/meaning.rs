//! Explains in words how two answers to a line of a conversation differ. It reads the notation of the conversation
//! files, which `text.rs` writes.

use super::command::Step;
use lease_core::Refusal;
use std::collections::{BTreeMap, BTreeSet};

/// A field of a record on disk: its name, and the harm that a wrong value can do. The harm may be empty.
type Field = (&'static str, &'static str);

const VOTE: &str = "A ballot relies on each host's block. If a promise or a vote changes or vanishes, two hosts can \
                    win the same version.";
const OWNER: &str = "Other hosts decide by the leader whether they may take the lease. A wrong one gives a second \
                     owner, or blocks a free lease.";
const SHARED: &str = "Without this mark, another host can take the lease exclusively beside a sharer. A mark that \
                      remains blocks the lease.";
const RELEASED: &str = "This mark releases a lease whose leader another host has written. If it is wrong, the lease \
                        stays blocked, or is taken while it is in use.";
const VALUE: &str = "If this is the value of a lease (LVB), the next owner reads another value than the last one set.";

/// Returns sentences on what it means that `step` was answered with `found` instead of `expected`.
pub(super) fn explain(step: &Step, expected: &str, found: &str) -> Vec<String> {
    match step {
        Step::Look(_) => compare_records(&records_of_resource(expected), &records_of_resource(found)),
        Step::LookAtAll => compare_records(&records_of_disk(expected), &records_of_disk(found)),
        Step::Did(..) => {
            let [expected, found] = [expected, found].map(|text| text.split(' ').collect::<Vec<_>>());
            let same = expected.iter().zip(&found).take_while(|(one, other)| one == other).count();
            let [expected, found] = [expected, found].map(|all| io_in_words(all.get(same).copied().unwrap_or("-")));
            vec![format!("In step {} of its I/O, the daemon {found}. Expected: it {expected}.", same + 1)]
        }
        Step::Ask(..) | Step::Told(_) => {
            let harm = match (expected, found) {
                (_, "-") => " The client waits longer than before, perhaps for ever.",
                ("-", _) => "",
                (_, "0") if expected.starts_with('-') => " The client relies on something that should be refused.",
                _ => "",
            };
            vec![format!("The client got {}. Expected: {}.{harm}", answer_in_words(found), answer_in_words(expected))]
        }
        Step::Fate(_) => vec![format!("The state of the client process is \"{found}\". Expected: \"{expected}\".")],
        Step::Hears(_) => vec![format!(
            "The client heard the events \"{found}\". Expected: \"{expected}\". An event is written as \
             number/data:receiver<sender, and a host as id.generation."
        )],
        _ => vec![format!("The host's record in the lockspace says \"{found}\". Expected: \"{expected}\".")],
    }
}

/// Spells out a result code, or quotes the data of an answer.
fn answer_in_words(text: &str) -> String {
    match (text, text.parse::<i32>()) {
        ("-", _) => "no answer yet, or an empty list".to_owned(),
        ("0", _) => "success".to_owned(),
        (_, Ok(code @ ..0)) => format!("the refusal \"{}\"", Refusal::from_code(code)),
        _ => format!("the data \"{text}\""),
    }
}

/// Spells out a word such as `w1.2`, `r1.0+2048` or `3s`.
fn io_in_words(word: &str) -> String {
    let Some((area, sectors)) = word.get(1..).and_then(|rest| rest.split_once('.')) else {
        return word.strip_suffix('s').map_or("does nothing more".to_owned(), |seconds| format!("waits {seconds} s"));
    };
    let verb = match word.chars().next() {
        Some('w') => "writes",
        Some('c') => "compares and writes",
        _ => "reads",
    };
    match sectors.split_once('+') {
        Some((first, count)) => format!("{verb} {count} sectors, from {}", place_in_words(area, first)),
        None => format!("{verb} {}", place_in_words(area, sectors)),
    }
}

/// Names a sector of an area. Area 0 is the lockspace, and areas 1 and 2 are the resources R1 and R2.
fn place_in_words(area: &str, sector: &str) -> String {
    match (area, sector.parse::<u64>()) {
        ("0", Ok(number)) => format!("the record of host id {} in the lockspace", number + 1),
        ("1" | "2", Ok(0)) => format!("the leader of R{area}"),
        ("1" | "2", Ok(1)) => format!("the request record of R{area}"),
        ("1" | "2", Ok(number @ ..2002)) => format!("the block of host id {} in R{area}", number - 1),
        ("1" | "2", Ok(2002)) => format!("the value (LVB) of R{area}"),
        _ => format!("sector {sector} of area {area}"),
    }
}

/// Splits the text of a resource into its records, by the words for their places.
fn records_of_resource(text: &str) -> BTreeMap<String, &str> {
    let records = text.split(", ").enumerate().map(|(index, part)| {
        match part.strip_prefix("block ").and_then(|block| block.split_once(": ")) {
            Some((host, content)) => (format!("the block of host id {host}"), content),
            None => (if index == 0 { "the leader" } else { "the request record" }.to_owned(), part),
        }
    });
    records.collect()
}

/// Splits the text of a whole disk into its records, by the words for their places.
fn records_of_disk(text: &str) -> BTreeMap<String, &str> {
    let records = text.split("; ").filter_map(|part| {
        let (place, content) = part.strip_prefix("area ")?.split_once(": ")?;
        let (area, sector) = place.split_once(" sector ")?;
        Some((place_in_words(area, sector), content))
    });
    records.collect()
}

/// Returns a sentence for each field that differs, and then the harms.
fn compare_records(expected: &BTreeMap<String, &str>, found: &BTreeMap<String, &str>) -> Vec<String> {
    let (mut sentences, mut harms) = (Vec::new(), BTreeSet::new());
    for place in expected.keys().chain(found.keys()).collect::<BTreeSet<_>>() {
        let [expected, found] = [expected, found].map(|records| records.get(place).map_or(Vec::new(), |it| fields(it)));
        let value = |fields: &[(Field, String)], wanted: &Field| {
            fields.iter().find(|(field, _)| field == wanted).map_or("absent".to_owned(), |(_, value)| value.clone())
        };
        let only_found = found.iter().filter(|(field, _)| expected.iter().all(|(other, _)| other != field));
        let mut parts = Vec::new();
        for (field, _) in expected.iter().chain(only_found) {
            let (expected, found) = (value(&expected, field), value(&found, field));
            if expected != found {
                parts.push(format!("{} is {found} instead of {expected}", field.0));
                harms.extend(Some(field.1).filter(|harm| !harm.is_empty()));
            }
        }
        sentences.extend((!parts.is_empty()).then(|| format!("In {place}, {}.", parts.join(", and "))));
    }
    sentences.into_iter().chain(harms.into_iter().map(str::to_owned)).collect()
}

/// Splits the text of a block or a leader into its fields. Any other record is one field.
fn fields(content: &str) -> Vec<(Field, String)> {
    let words = content.split(' ').collect::<Vec<_>>();
    let flag = |field, word| words.contains(&word).then_some((field, "set"));
    let after = |field, word| words.iter().skip_while(|it| **it != word).nth(1).map(|value| (field, *value));
    let ballots = words.get(1).and_then(|ballots| ballots.split_once('/'));
    let all = match (&words[..], ballots) {
        (&[version, _, "for", owner, ..], Some((promised, voted))) => vec![
            Some((("the version (lver)", VOTE), version)),
            Some((("the promised ballot (mbal)", VOTE), promised)),
            Some((("the ballot of the vote (bal)", VOTE), voted)),
            Some((("the owner that it votes for (host id.generation)", VOTE), owner)),
            flag(("a timestamp of zero", ""), "free"),
            flag(("the mark \"released\"", RELEASED), "released"),
            after(("the generation in the mark \"shared\"", SHARED), "by"),
        ],
        (&[name, version, owner, state @ ("held" | "free"), ..], _) => vec![
            Some((("the name", ""), name)),
            Some((("the version (lver)", OWNER), version)),
            Some((("the owner (host id.generation)", OWNER), owner)),
            Some((("the state", OWNER), state)),
            after(("a writer other than the owner", ""), "by"),
            after(("a lowered num_hosts", VOTE), "hosts"),
            flag(("the flag for a short hold", ""), "short"),
        ],
        (["bytes", ..], _) => return vec![(("the content (offset:byte)", VALUE), format!("\"{content}\""))],
        _ => return vec![(("the content", ""), format!("\"{content}\""))],
    };
    all.into_iter().flatten().map(|(field, value)| (field, value.to_owned())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lost_shared_mark_is_spelled_out_with_its_harm() {
        let block = "area 1 sector 0: R1 1 8.1 free; area 1 sector 9: 1 8/8 for 8.1";
        let sentence = "In the block of host id 8 in R1, the generation in the mark \"shared\" is absent instead of 1.";
        assert_eq!(explain(&Step::LookAtAll, &format!("{block} shared by 1"), block), [sentence, SHARED]);
        assert_eq!(io_in_words("w2.0"), "writes the leader of R2");
    }
}
