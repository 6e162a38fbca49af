//! Finds the entries of the table that are most similar to an unknown text, and shows their patterns to people.

use crate::line::Line;
use crate::pattern::required;
use crate::question::nearest_titles;
use crate::table::{Key, entries};

/// How many entries are returned.
const NAMED: usize = 3;
/// A code or signal is suggested if its name is more similar than this, on a scale from 0 to 1.
const LIKE_NAME: f64 = 0.75;
/// A message is suggested if its pattern is more similar than this, on a scale from 0 to 1.
const LIKE_MESSAGE: f64 = 0.6;

/// Returns the names of codes, patterns of messages and titles of topics that are most similar to `text`, the best
/// first. For a single number, these are the codes with the closest numbers.
pub(crate) fn nearest(text: &str) -> Vec<String> {
    let line = Line::new(text);
    if line.len() == 1
        && let Ok(number) = line.small(0).parse::<i32>()
    {
        // Result codes are negative, but people often leave out the minus.
        return near_numbers(-number.saturating_abs());
    }
    let words = line.all_small().collect::<Vec<_>>();
    let mut near = Vec::new();
    for entry in entries() {
        let (shown, likeness, threshold) = match entry.key {
            Key::Code { name, .. } | Key::LvmCode { name, .. } | Key::Signal { name, .. } => {
                let small = name.to_lowercase();
                let likeness = words.iter().map(|word| strsim::normalized_damerau_levenshtein(word, &small));
                (name.to_owned(), likeness.fold(0.0, f64::max), LIKE_NAME)
            }
            Key::Message(patterns) => {
                let likeness = patterns.iter().map(|pattern| (pattern_likeness(&words, required(pattern)), *pattern));
                let (likeness, pattern) =
                    likeness.max_by(|one, two| one.0.total_cmp(&two.0)).expect("a test finds one");
                (readable_pattern(pattern), likeness, LIKE_MESSAGE)
            }
            Key::Question(_) => continue,
        };
        if likeness > threshold {
            near.push((likeness, shown));
        }
    }
    near.sort_by(|one, two| two.0.total_cmp(&one.0));
    near.dedup_by(|one, two| one.1 == two.1);
    let (similar, titles) = (near.into_iter().map(|(_, shown)| shown), nearest_titles(&line).map(str::to_owned));
    if crate::question::is_asked(&line) {
        titles.chain(similar).take(NAMED).collect()
    } else {
        similar.chain(titles).take(NAMED).collect()
    }
}

/// Returns the result codes whose numbers are closest to `wanted`, each as `NUMBER NAME`.
fn near_numbers(wanted: i32) -> Vec<String> {
    let codes = entries().filter_map(|entry| match entry.key {
        Key::Code { number, name, .. } if number < 0 => Some((number, name)),
        _ => None,
    });
    let mut codes = codes.collect::<Vec<_>>();
    codes.sort_by_key(|(number, _)| number.abs_diff(wanted));
    codes.into_iter().take(NAMED).map(|(number, name)| format!("{number} {name}")).collect()
}

/// Returns the share of a pattern's fixed words that are among the `words` of a line, exactly or approximately. The
/// result is from 0 to 1.
fn pattern_likeness(words: &[&str], pattern: &str) -> f64 {
    let fixed_text = pattern.split_whitespace().filter(|word| !word.contains('{')).collect::<Vec<_>>().join(" ");
    let fixed = Line::new(&fixed_text);
    let best_likeness = |wanted: &str| {
        words.iter().map(|word| strsim::normalized_damerau_levenshtein(word, wanted)).fold(0.0, f64::max)
    };
    // A word counts only if the line has one that is more than 70 % alike.
    let total = fixed.all_small().map(best_likeness).filter(|likeness| *likeness > 0.7).sum::<f64>();
    // A single common word does not make a line similar. An identifier such as `check_our_lease` does.
    if fixed.len() < 2 && !fixed_text.contains('_') { 0.0 } else { total / fixed.len() as f64 }
}

/// Rewrites a pattern for people: `warning {age#}` becomes `warning AGE`.
pub(crate) fn readable_pattern(pattern: &str) -> String {
    let mut shown = String::new();
    let mut in_name = false;
    for char in required(pattern).chars() {
        match char {
            '{' => in_name = true,
            '}' => in_name = false,
            '#' | '%' if in_name => {}
            // `{*}` has no name to show, so it becomes `...`.
            '*' if in_name => shown.push_str(if shown.ends_with(' ') { "..." } else { "" }),
            char if in_name => shown.extend(char.to_uppercase()),
            char => shown.push(char),
        }
    }
    shown
}
