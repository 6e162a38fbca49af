//! Reads durations as people write them in scenario files: `5s`, `1.5 min`, `2h`, `1h30m`, and ranges of durations.

use crate::random::Range;

/// The expected value in errors about unreadable durations.
pub(crate) const DURATION: &str = "a duration like \"5s\" or \"5s..20s\" (units us, ms, s, min, h)";

/// Each unit in microseconds, with its names.
const UNITS: [(u64, &[&str]); 6] = [
    (1, &["us", "µs", "μs"]),
    (1_000, &["ms", "msec"]),
    (1_000_000, &["s", "sec", "secs", "second", "seconds"]),
    (60 * 1_000_000, &["min", "m", "mins", "minute", "minutes"]),
    (3_600 * 1_000_000, &["h", "hour", "hours"]),
    (86_400 * 1_000_000, &["d", "day", "days"]),
];

/// The longest duration that a scenario may contain, in microseconds. The sum of a few durations then stays far below
/// the end of a u64.
pub(crate) const LONGEST: u64 = 1_000_000 * 1_000_000;

/// The reason why a text is not a valid duration.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DurationError {
    /// The text is a number without a unit.
    Unitless,
    /// The duration is above `LONGEST`.
    TooLong,
    /// The range ends before it begins.
    Backwards,
    /// Any other mistake.
    Unreadable,
}

/// Reads a duration or a range, in microseconds. In `5..20s`, the unit applies to both ends.
pub fn parse_duration(text: &str) -> Result<Range, DurationError> {
    let micros = |text, usual| {
        sum_of_parts(text, usual).and_then(|sum| if sum <= LONGEST { Ok(sum) } else { Err(DurationError::TooLong) })
    };
    // `None`: the text has no default unit, so it must state one.
    let Some((low, high)) = text.split_once("..") else { return micros(text, None).map(Range::exactly) };
    // The unit of the upper end: all that follows its number.
    let high_unit = high.trim().trim_start_matches(|char: char| char.is_ascii_digit() || ".,_ ".contains(char));
    let high = micros(high, None)?;
    let low = micros(low, Some(high_unit))?;
    if low <= high { Ok(Range { low, high }) } else { Err(DurationError::Backwards) }
}

/// Reads a single duration as scenario files write it, in microseconds. Unlike a duration in a scenario, it may exceed
/// 1,000,000 s. `None`: the text is no duration.
pub fn parse_micros(text: &str) -> Option<u64> {
    sum_of_parts(text, None).ok()
}

/// Adds up the parts of a duration such as `1h30m` in microseconds, without floating point. A number without a unit has
/// the unit `usual`, or is an error if that is `None`.
fn sum_of_parts(text: &str, usual: Option<&str>) -> Result<u64, DurationError> {
    let mut rest = text.trim();
    // Zero needs no unit.
    if rest == "0" {
        return Ok(0);
    }
    if rest.is_empty() {
        return Err(DurationError::Unreadable);
    }
    let mut total = 0_u64;
    while !rest.is_empty() {
        // Split off one part: a number, and then a unit. Either may be empty.
        let is_number = |char: char| char.is_ascii_digit() || char == '.' || char == '_';
        let (number, behind) = rest.split_at(rest.find(|char| !is_number(char)).unwrap_or(rest.len()));
        let behind = behind.trim_start();
        let (unit, behind) = behind.split_at(behind.find(|char: char| !char.is_alphabetic()).unwrap_or(behind.len()));
        let unit = match (unit, usual) {
            // A bare number at the end has its own error, so that the message can ask for the unit.
            ("", None) if behind.is_empty() && number.contains(|char: char| char.is_ascii_digit()) => {
                return Err(DurationError::Unitless);
            }
            ("", Some(usual)) => usual,
            _ => unit,
        };
        let unit_micros = UNITS.iter().find(|(_, names)| names.contains(&unit)).ok_or(DurationError::Unreadable)?.0;
        total = total.checked_add(number_to_micros(number, unit_micros)?).ok_or(DurationError::TooLong)?;
        rest = behind.trim_start();
    }
    Ok(total)
}

/// Converts a number such as `1.5` to microseconds. `unit` is the length of its unit in microseconds. The result must
/// be a whole number.
fn number_to_micros(number: &str, unit: u64) -> Result<u64, DurationError> {
    let number = number.replace('_', "");
    let (whole, decimals) = number.split_once('.').unwrap_or((&number, ""));
    if whole.is_empty() || decimals.contains('.') {
        return Err(DurationError::Unreadable);
    }
    let mut total =
        whole.parse::<u64>().ok().and_then(|whole| whole.checked_mul(unit)).ok_or(DurationError::TooLong)?;
    let mut digit_micros = unit;
    for digit in decimals.chars() {
        // This digit would stand for a fraction of a microsecond.
        if !digit_micros.is_multiple_of(10) {
            return Err(DurationError::Unreadable);
        }
        digit_micros /= 10;
        total = total.saturating_add(u64::from(digit.to_digit(10).unwrap_or(0)) * digit_micros);
    }
    Ok(total)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_exact() {
        for (text, micros) in [
            ("5s", 5_000_000),
            ("0.1s", 100_000),
            ("1.5min", 90_000_000),
            ("1.5 ms", 1_500),
            ("0", 0),
            ("5 sec", 5_000_000),
            ("5m", 300_000_000),
            ("5min", 300_000_000),
            ("5 min", 300_000_000),
            ("5 minutes", 300_000_000),
            ("2h", 7_200_000_000),
            ("1h30m", 5_400_000_000),
            ("1 min 30 s", 90_000_000),
            ("1_000s", 1_000_000_000),
        ] {
            assert_eq!(parse_duration(text), Ok(Range::exactly(micros)), "of {text:?}");
        }
    }

    #[test]
    fn the_unit_of_a_range_is_for_both_ends() {
        assert_eq!(parse_duration("5s..2min"), Ok(Range::secs(5, 120)));
        assert_eq!(parse_duration("5..20s"), Ok(Range::secs(5, 20)));
        assert_eq!(parse_duration("0 .. 20 s"), Ok(Range::secs(0, 20)));
        assert_eq!(parse_duration("20s..5s"), Err(DurationError::Backwards));
    }

    #[test]
    fn what_is_no_duration_says_why() {
        for (text, why) in [
            ("90", DurationError::Unitless),
            ("5..20", DurationError::Unitless),
            ("0.5us", DurationError::Unreadable),
            ("", DurationError::Unreadable),
            (".s", DurationError::Unreadable),
            ("1,5s", DurationError::Unreadable),
            ("5 weeks", DurationError::Unreadable),
            ("-5s", DurationError::Unreadable),
            ("1.2.3s", DurationError::Unreadable),
            ("5s 3", DurationError::Unitless),
            ("12 days", DurationError::TooLong),
            ("99999999999999999999s", DurationError::TooLong),
        ] {
            assert_eq!(parse_duration(text), Err(why), "of {text:?}");
        }
    }
}
