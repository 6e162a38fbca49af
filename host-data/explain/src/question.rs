//! Finds the topic that a question is about, or the nearest ones.
//!
//! A *topic* is an entry of the table with a title and *phrases*. A phrase is a list of words that must all occur in
//! the question, in any order and with any usual ending. `|` separates alternatives. *Fillers* are words that do not
//! show what a question is about.

use crate::line::{Line, is_number};
use crate::table::{Entry, Key, Role, entries};
use std::collections::BTreeSet;

const FILLERS: &str = " a about after all am an and any are aren as at be been before by can could couldn did didn \
    do does doesn doing don for from get gets got had happen has have help how i if in into is isn it its just keep \
    keeps know mean meaning means me my now of off on one or our please s safe safely should so some still suddenly \
    tell that the their them then there these they this to us was wasn we were what when whether which who why will \
    with won would you your ";
/// Words that fit each topic.
const NEUTRAL: &str =
    "sanlock|lvm|lvmlockd|ovirt|cluster|host|node|server|shared|other|another|really|currently|find|out|check|see";
/// Words with which people ask what a term means.
const AROUND_A_TERM: &str = "what|is|a|an|the|does|mean|sanlock";
/// The endings that a word of a phrase may have in a question.
const ENDINGS: [&str; 10] = ["", "s", "es", "e", "ed", "d", "ing", "ped", "ping", "ure"];

/// Whether the word, in lower case, does not show what a question is about.
pub(crate) fn is_filler(word: &str) -> bool {
    FILLERS.split(' ').any(|filler| filler == word)
}

/// Whether the line has the form of a question.
pub(crate) fn is_asked(line: &Line) -> bool {
    let begins = "why|how|who|what|where|when|which|can|is|are|should|do|does";
    line.shown().ends_with('?') || line.all_small().next().is_some_and(|first| is_one_of(first, begins))
}

/// Whether the word is a form of one of the `stems`, which `|` separates.
fn is_one_of(word: &str, stems: &str) -> bool {
    stems.split('|').filter_map(|stem| word.strip_prefix(stem)).any(|ending| ENDINGS.contains(&ending))
}

/// Returns a word of the line as phrases spell it.
fn spelled(line: &Line, word: usize) -> &str {
    match line.small(word) {
        // The `t` is that of "can't".
        "t" | "no" | "never" | "cannot" | "cant" | "wont" | "doesnt" | "unable" => "not",
        "lease" | "/lease" if line.shown().contains("lease>") => "<lease>",
        "hosted-engine" | "hostedengine" => "hosted",
        other => other,
    }
}

fn topics() -> impl Iterator<Item = (&'static Entry, &'static [&'static str])> {
    entries().filter_map(|entry| if let Key::Question(phrases) = entry.key { Some((entry, phrases)) } else { None })
}

/// Returns the topic that the words with these indices ask about. `None`: no topic fits, several fit equally well, or
/// the question is also about something else.
pub(crate) fn topic(line: &Line, words: &[usize]) -> Option<&'static Entry> {
    let words = words.iter().map(|word| spelled(line, *word)).collect::<BTreeSet<_>>();
    let has = |stems: &str| words.iter().any(|word| stems.split('|').any(|stem| stem == *word));
    let asks_how_to = has("how|can|should") && has("i|we|to") && !has("why|not");
    let mut fitting = Vec::new();
    for (entry, phrases) in topics().filter(|(entry, _)| !asks_how_to || entry.role != Role::Cause) {
        let is_complete =
            |phrase: &&&str| phrase.split(' ').all(|stems| words.iter().any(|word| is_one_of(word, stems)));
        let stems = phrases.iter().filter(is_complete).flat_map(|phrase| phrase.split(' ')).collect::<Vec<_>>();
        let (used, mut others): (Vec<&str>, Vec<&str>) =
            words.iter().partition(|word| stems.iter().any(|stems| is_one_of(word, stems)));
        others.retain(|word| !is_filler(word) && !is_number(word) && !is_one_of(word, NEUTRAL));
        // One word finds its topic only if the question is about nothing else.
        let is_lookup = || words.iter().all(|word| used.contains(word) || is_one_of(word, AROUND_A_TERM));
        if others.is_empty() && (used.len() > 1 || used.len() == 1 && is_lookup()) {
            fitting.push((used.len(), entry));
        }
    }
    let most = fitting.iter().map(|(used, _)| *used).max()?;
    fitting.retain(|(used, _)| *used == most);
    (fitting.len() == 1).then(|| fitting[0].1)
}

/// Returns the titles of the topics that have words of the line, those with the most words first.
pub(crate) fn nearest_titles(line: &Line) -> impl Iterator<Item = &'static str> + use<> {
    let words = (0..line.len()).map(|word| spelled(line, word));
    let words = words.filter(|word| !is_filler(word) && *word != "not").collect::<BTreeSet<_>>();
    // One word in common is chance, unless the line is a question.
    let least = if is_asked(line) { 1 } else { 2 };
    let mut near = Vec::new();
    for (entry, phrases) in topics() {
        let is_known =
            |word: &&&str| phrases.iter().flat_map(|phrase| phrase.split(' ')).any(|stems| is_one_of(word, stems));
        near.push((words.iter().filter(is_known).count(), entry.title));
    }
    near.sort_by_key(|(known, _)| std::cmp::Reverse(*known));
    near.into_iter().filter(move |(known, _)| *known >= least).map(|(_, title)| title)
}

/// Searches `texts`, each a name with its description, for the words of a question. Returns the names that have more
/// than half of the words, the best first.
pub fn search<'a>(question: &str, texts: impl Iterator<Item = (&'a str, &'a str)>) -> Vec<&'a str> {
    let line = Line::new(question);
    let words = line.all_small().filter(|word| !is_filler(word) && !is_one_of(word, "happen")).collect::<BTreeSet<_>>();
    let count = |text: &str| {
        let text = Line::new(&text.replace('-', " "));
        words
            .iter()
            .filter(|word| text.all_small().any(|written| is_one_of(written, word) || is_one_of(word, written)))
            .count()
    };
    let mut found = texts.map(|(name, text)| (count(&format!("{name} {text}")), count(name), name)).collect::<Vec<_>>();
    found.retain(|(in_all, ..)| 2 * in_all > words.len());
    found.sort_by_key(|(in_all, in_name, _)| std::cmp::Reverse((*in_all, *in_name)));
    found.into_iter().map(|(.., name)| name).collect()
}
