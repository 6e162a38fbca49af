//! Fills the texts of the table with the values of a line.
//!
//! | text | result |
//! |---|---|
//! | `{path}` | the value in the line |
//! | `{8N+W}` | a duration for the io_timeout N and the watchdog timeout W: `140 s`; without a line `140 s (8N + W)` |
//! | `{8N+W-T..8N+W}` | two durations, where T is the time between two tests of wdmd: `130 to 140 s` |
//! | `{G}` | the time between SIGTERM and SIGKILL: `40 s` |
//! | `{+8N-age}` | a duration from the line's own numbers: `14 s` |
//! | `{@last+8N}` | a time of the host's clock, in seconds: `7339` |
//! | `{~8N-age}` | the same time by the wall clock: `15:25:03` |
//! | `[, in {+8N-age}]` | omitted if a value in it is unknown, or a duration has passed |
//!
//! In this file, *brackets* are `[...]`, and a *sum* is a formula such as `8N-age`.

use crate::timing::test_interval;
use std::ops::RangeInclusive;

/// The values that a text can contain.
#[derive(Clone, Debug)]
pub(crate) struct Values<'a> {
    /// The values in the line, by name.
    pub(crate) named: Vec<(&'a str, String)>,
    /// The io_timeout in seconds. A range if the line only limits its value.
    pub(crate) io_timeout: RangeInclusive<u32>,
    /// The watchdog timeout in seconds.
    pub(crate) watchdog: u32,
    /// The time between SIGTERM and SIGKILL, in seconds.
    pub(crate) grace: u32,
    /// When the line was written, in seconds since midnight.
    pub(crate) day: Option<u32>,
    /// When the line was written, in seconds since the host booted.
    pub(crate) clock: Option<u64>,
    /// Whether there is no line. Formulas then keep the names of their values.
    pub(crate) general: bool,
}

/// Whether a formula in the text has one of these terms, such as `N`.
pub(crate) fn depends_on(text: &str, terms: &[&str]) -> bool {
    let mut formulas = text.split('{').skip(1).filter_map(|rest| rest.split('}').next());
    formulas.any(|formula| terms.iter().any(|term| formula.contains(term)))
}

/// Fills in the values of a text. An unknown value is replaced by its name. A test of the table ensures that this can
/// only happen within brackets, whose text is then omitted.
pub(crate) fn fill(text: &str, values: &Values<'_>) -> String {
    let mut filled = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, inside)) = rest.split_once('[') {
        let (optional, after) = inside.split_once(']').expect("a test closes all brackets");
        filled += &fill_part(before, values).0;
        if let (part, true) = fill_part(optional, values) {
            filled += &part;
        }
        rest = after;
    }
    filled + &fill_part(rest, values).0
}

/// Fills in the values of a text without brackets. Also returns whether all values are known, and no duration has
/// passed.
fn fill_part(text: &str, values: &Values<'_>) -> (String, bool) {
    let mut filled = String::with_capacity(text.len());
    let mut is_complete = true;
    let mut rest = text;
    while let Some((before, inside)) = rest.split_once('{') {
        let (name, after) = inside.split_once('}').expect("a test closes all braces");
        filled += before;
        match expand(name, values) {
            Some(value) => {
                // A duration that has passed is written as 0 s.
                is_complete &= value != "0 s";
                filled += &value;
            }
            None => {
                is_complete = false;
                filled += &name.to_uppercase();
            }
        }
        rest = after;
    }
    (filled + rest, is_complete)
}

/// Returns the text for `{name}`: a value of the line, or a duration or time by the syntax at the top of this file.
/// `None`: a value that it needs is unknown.
fn expand(name: &str, values: &Values<'_>) -> Option<String> {
    if let Some((_, value)) = values.named.iter().find(|(known, _)| *known == name) {
        return Some(value.clone());
    }
    let (prefix, sum) = match name.as_bytes().first()? {
        b'+' | b'@' | b'~' => name.split_at(1),
        b'0'..=b'9' | b'W' | b'G' => ("", name),
        _ => return None,
    };
    // Without a line, the formula replaces the number. A time of day has no formula.
    if values.general && !prefix.is_empty() {
        return (prefix != "~").then(|| formula(sum));
    }
    // Evaluate each sum for the smallest and the largest possible io_timeout.
    let mut ends = Vec::new();
    for sum in sum.split("..") {
        ends.push(evaluate(sum, *values.io_timeout.start(), values)?);
        ends.push(evaluate(sum, *values.io_timeout.end(), values)?);
    }
    let (least, most) = (*ends.iter().min()?, *ends.iter().max()?);
    let range = |show: &dyn Fn(i64) -> String| {
        if least == most { show(least) } else { format!("{} to {}", show(least), show(most)) }
    };
    // `@` is a second of the host's clock, `~` a time of day, and `+` a duration that cannot be negative.
    Some(match prefix {
        "@" => range(&|second| second.to_string()),
        "~" => {
            let day = i64::from(values.day?);
            range(&|later| format_time_of_day(day + later.max(0)))
        }
        "+" => range(&|seconds| seconds.max(0).to_string()) + " s",
        _ if values.general && sum.contains(['N', 'W', 'G']) => {
            format!("{} s ({})", range(&|seconds| seconds.to_string()), formula(sum))
        }
        _ => range(&|seconds| seconds.to_string()) + " s",
    })
}

/// Splits a sum such as `8N-age` into its terms. Returns for each whether it is subtracted, and its text.
fn terms(sum: &str) -> impl Iterator<Item = (bool, &str)> {
    // Each sign after the first character ends one term and begins the next.
    let starts = |(at, char): (usize, char)| (at > 0 && (char == '+' || char == '-')).then_some(at);
    let ends = sum.char_indices().filter_map(starts).chain([sum.len()]).collect::<Vec<_>>();
    let begins = [0].into_iter().chain(ends.clone());
    begins.zip(ends).map(|(begin, end)| {
        let term = &sum[begin..end];
        (term.starts_with('-'), term.trim_start_matches(['+', '-']))
    })
}

/// Calculates a sum such as `8N+60-age` for this io_timeout N, in seconds. `None`: a term is unknown, or the result is
/// too large.
fn evaluate(sum: &str, io_timeout: u32, values: &Values<'_>) -> Option<i64> {
    let mut total = 0;
    for (minus, term) in terms(sum) {
        let number = match term.strip_suffix('N') {
            Some(factor) => factor.parse::<i64>().ok()? * i64::from(io_timeout),
            None if term == "W" => i64::from(values.watchdog),
            None if term == "T" => i64::from(test_interval(values.watchdog)),
            None if term == "G" => i64::from(values.grace),
            // `clock` is the time of the line, in seconds since boot.
            None if term == "clock" => i64::try_from(values.clock?).ok()?,
            None => match values.named.iter().find(|(name, _)| *name == term) {
                // Some numbers have decimals, such as 20.00 seconds.
                Some((_, value)) => value.split('.').next().and_then(|whole| whole.parse().ok())?,
                None => term.parse().ok()?,
            },
        };
        total += if minus { -number } else { number };
        // The numbers come from a pasted line, so they may be absurdly large.
        if !(-1 << 52..1 << 52).contains(&total) {
            return None;
        }
    }
    Some(total)
}

/// Writes `8N+50..8N+60` as `8N + 50 s to 8N + 60 s`.
fn formula(sums: &str) -> String {
    let unit = |sum: &str| if sum.ends_with(|char: char| char.is_ascii_digit()) { " s" } else { "" };
    sums.split("..").map(|sum| format_sum(sum) + unit(sum)).collect::<Vec<_>>().join(" to ")
}

/// Writes one sum for people, with spaces and names in capitals: `8N-age` becomes `8N - AGE`.
fn format_sum(sum: &str) -> String {
    let terms = terms(sum).enumerate().map(|(index, (minus, term))| {
        let sign = match (index, minus) {
            (0, false) => "",
            (0, true) => "-",
            (_, false) => " + ",
            (_, true) => " - ",
        };
        format!("{sign}{}", if term.ends_with('N') { term.to_owned() } else { term.to_uppercase() })
    });
    terms.collect()
}

/// Writes seconds since midnight as `15:25:03`.
fn format_time_of_day(seconds: i64) -> String {
    let day = seconds.rem_euclid(86_400);
    format!("{:02}:{:02}:{:02}", day / 3_600, day / 60 % 60, day % 60)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn values(io_timeout: RangeInclusive<u32>) -> Values<'static> {
        let named = vec![("age", "66".to_owned()), ("last", "7259".to_owned()), ("path", "/a b".to_owned())];
        let day = Some(15 * 3_600 + 24 * 60 + 49);
        Values { named, io_timeout, watchdog: 30, grace: 15, day, clock: Some(7_325), general: false }
    }

    #[test]
    fn numbers_of_the_line_and_formulas_are_filled_in() {
        for (text, expected) in [
            ("{path} for {age} s", "/a b for 66 s"),
            ("after {8N}, {8N+50..8N+60}, {60}", "after 80 s, 130 to 140 s, 60 s"),
            ("at {@last+8N} ({~8N-age}), in {+8N-age}", "at 7339 (15:25:03), in 14 s"),
            ("at {@clock+40}", "at 7365"),
            ("{G}, {8N+W-T..8N+W}", "15 s, 105 to 110 s"),
            ("lost[ by {who}][ after {age} s][, in {+age-8N}].", "lost after 66 s."),
        ] {
            assert_eq!(fill(text, &values(10..=10)), expected, "{text}");
        }
    }

    #[test]
    fn what_is_only_known_as_a_range_is_told_as_one() {
        assert_eq!(fill("in {+8N-age}, at {@last+8N}", &values(9..=11)), "in 6 to 22 s, at 7331 to 7347");
        assert_eq!(fill("{8N..9N}", &values(9..=11)), "72 to 99 s");
    }

    #[test]
    fn without_a_line_formulas_keep_their_names() {
        let general = Values { named: Vec::new(), day: None, clock: None, general: true, ..values(10..=10) };
        let text = "{path}: at {@last+8N}[ ({~8N-age})], in {+8N-age}; {8N}";
        assert_eq!(fill(text, &general), "PATH: at LAST + 8N, in 8N - AGE; 80 s (8N)");
    }

    #[test]
    fn absurd_numbers_are_not_computed_with() {
        let huge = Values { named: vec![("last", "9".repeat(18))], ..values(10..=10) };
        assert_eq!(fill("lost[ at {@last+8N}]", &huge), "lost");
    }
}
