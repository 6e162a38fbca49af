//! The arguments that several commands share, the parsers for values that are more than a number (durations, moments,
//! amounts of memory, ranges of seeds, properties), and what `--root-causes` needs in both `check` and `simulate`. Each
//! parser accepts its values in all forms in which leaselab prints them.
//!
//! `--root-causes` finds the violations of the profile `sanlock_3_8_5` one after another, and what fixes each.

pub(crate) mod behaviours;
pub(crate) mod command_line;
pub(crate) mod errors;
pub(crate) mod help;
pub(crate) mod json;
pub(crate) mod moments;
pub(crate) mod names;
pub(crate) mod sanlock;
pub(crate) mod settings;
pub(crate) mod statement;

use crate::files::destination::is_standard_output;
use clap::builder::{PathBufValueParser, TypedValueParser};
use clap::{Arg, Args, Command};
use harness::internal::cores;
use harness::internal::input::guesses::is_same_name;
use harness::internal::misuse::Misuse;
use lease_core::printable::quoted;
use model::Instant;
use model::history::Property;
use reports::account::rule;
use scenarios::ProfileName;
use scenarios::nearest;
use std::ops::{Range, RangeInclusive};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// A day, in microseconds.
const DAY: u64 = 86_400_000_000;

/// The files for results, in all verbs that return a verdict.
#[derive(Args, Debug)]
pub(crate) struct ResultFiles {
    /// Write the results as JSON (format leaselab-results, version 3)
    #[arg(long, value_name = "FILE")]
    pub(crate) json: Option<PathBuf>,
    /// Write the results as JUnit XML
    #[arg(long, value_name = "FILE")]
    pub(crate) junit: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) force: Force,
}

/// `--force`, in all verbs that write files.
#[derive(Args, Clone, Copy, Debug)]
pub(crate) struct Force {
    /// Overwrite an output file even if it contains unrelated data
    #[arg(long = "force", id = "force")]
    pub(crate) is_given: bool,
}

/// How much is printed.
#[derive(Args, Clone, Copy, Debug)]
pub(crate) struct Detail {
    /// Also print the details: tables, counts, and events down to single writes
    #[arg(short, long)]
    pub(crate) verbose: bool,
}

/// The number of threads.
#[derive(Args, Debug)]
pub(crate) struct Jobs {
    /// Number of threads; by default one for each core. Results do not depend on it
    #[arg(short, long, value_name = "N", value_parser = jobs)]
    jobs: Option<usize>,
    /// The earlier name in `check`. As an alias, it would appear as `--jobs` in errors.
    #[arg(long, hide = true, value_name = "N", value_parser = jobs, conflicts_with = "jobs")]
    threads: Option<usize>,
}

impl Jobs {
    pub(crate) fn number(&self) -> usize {
        self.jobs.or(self.threads).unwrap_or_else(cores)
    }
}

/// Lets each command that works in one thread accept `-j`, so that a script can give it to all.
pub(crate) fn accepting_jobs(command: Command) -> Command {
    if command.has_subcommands() {
        return command.mut_subcommands(accepting_jobs);
    }
    if command.get_arguments().any(|option| option.get_short() == Some('j')) {
        return command;
    }
    command.arg(Arg::new("jobs").short('j').long("jobs").value_name("N").value_parser(jobs).hide(true))
}

/// Reads a number of threads, from 1 to 1024.
fn jobs(text: &str) -> Result<usize, String> {
    match text.parse() {
        Ok(number @ 1..=1024) => Ok(number),
        _ => Err("expected a number of threads from 1 to 1024".to_owned()),
    }
}

/// Removes the commas between the thousands of each number. Other commas stay, so that `1,5` is no number.
fn ungrouped(text: &str) -> String {
    let is_separator = |at: usize| {
        let digits_after = text[at + 1..].bytes().take_while(u8::is_ascii_digit).count();
        digits_after == 3 && text[..at].ends_with(|char: char| char.is_ascii_digit())
    };
    text.char_indices().filter(|(at, char)| *char != ',' || !is_separator(*at)).map(|(_, char)| char).collect()
}

/// Reads a whole number, such as `28868` or `28,868`.
pub(crate) fn number(text: &str) -> Result<u64, String> {
    ungrouped(text).parse().map_err(|_| "expected a whole number such as 100".to_owned())
}

/// Returns a parser for whole seconds within a range: `60`, `60 s` or `1min`.
pub(crate) fn seconds<T: TryFrom<u64>>(
    range: RangeInclusive<u64>,
) -> impl Fn(&str) -> Result<T, String> + Clone + Send + Sync {
    move |text| {
        let with_unit = || micros(text).filter(|micros| micros % 1_000_000 == 0).map(|micros| micros / 1_000_000);
        let seconds = number(text).ok().or_else(with_unit).filter(|seconds| range.contains(seconds));
        let expected = || format!("expected whole seconds from {} to {}", range.start(), range.end());
        seconds.and_then(|seconds| T::try_from(seconds).ok()).ok_or_else(expected)
    }
}

/// Reads an amount of memory such as `512M` or `16 GiB`, in powers of 1024. Returns it in bytes.
pub(crate) fn bytes(text: &str) -> Result<u64, String> {
    let digits = text.trim_end_matches(|char: char| char.is_ascii_alphabetic());
    let unit = match text[digits.len()..].to_uppercase().as_str() {
        "K" | "KIB" => 1 << 10,
        "M" | "MIB" => 1 << 20,
        "G" | "GIB" => 1 << 30,
        "T" | "TIB" => 1_u64 << 40,
        // Any other unit gives zero bytes, which is refused below.
        _ => 0,
    };
    let bytes = number(digits.trim_end()).ok().and_then(|number| number.checked_mul(unit));
    bytes.filter(|bytes| *bytes > 0).ok_or_else(|| "expected an amount of memory such as 512M or 16G".to_owned())
}

/// Reads a duration as in scenario files, in microseconds.
fn micros(text: &str) -> Option<u64> {
    // Earlier releases accepted a sign.
    scenarios::parse_micros(&ungrouped(text.strip_prefix('+').unwrap_or(text)))
}

/// Reads a duration as in scenario files, from a millisecond to a year.
pub(crate) fn duration(text: &str) -> Result<Duration, String> {
    let micros = micros(text).filter(|micros| (1_000..=365 * DAY).contains(micros));
    micros.map(Duration::from_micros).ok_or_else(|| "expected a duration such as 60s, 1500ms, 5m or 1h".to_owned())
}

/// Reads for how long something was observed, up to a hundred years: a duration, weeks (`2w`) or years (`1.5 years`).
pub(crate) fn period(text: &str) -> Result<Duration, String> {
    let amount = text.trim_end_matches(char::is_alphabetic);
    let in_days = || micros(&format!("{amount}d"));
    let micros = match &text[amount.len()..] {
        "w" | "week" | "weeks" => in_days().and_then(|micros| micros.checked_mul(7)),
        // A year has 365.25 days.
        "y" | "year" | "years" => in_days().and_then(|micros| (micros / 4).checked_mul(1_461)),
        _ => micros(text),
    };
    let micros = micros.filter(|micros| (1_000..=36_525 * DAY).contains(micros));
    micros.map(Duration::from_micros).ok_or_else(|| "expected a time such as 12h, 30d or 2y".to_owned())
}

/// Reads a range of seeds: `A..B`, which excludes B, `A..=B`, or the number of seeds from 0 on. It must not be empty.
pub(crate) fn seeds(text: &str) -> Result<Range<u64>, String> {
    let expected = || "expected a range of seeds such as 0..100, with at least one seed in it".to_owned();
    let (first, last) = text.split_once("..").unwrap_or(("0", text));
    let first = number(first).map_err(|_| expected())?;
    let end = match last.strip_prefix('=') {
        Some(last) => number(last).ok().and_then(|last| last.checked_add(1)),
        None => number(last).ok(),
    };
    end.filter(|end| *end > first).map(|end| first..end).ok_or_else(expected)
}

/// Reads a property by its name, such as `I-EX`, or by the words for its violation in tables, such as `two owners`.
pub(crate) fn property(text: &str) -> Result<Property, String> {
    let known = || Property::ALL.iter().map(|property| property.id()).collect::<Vec<_>>().join(", ");
    let nearest_id = || nearest(text, Property::ALL.iter().map(|property| property.id()));
    let suggestion = || nearest_id().map(|id| format!(" (did you mean {id}?)")).unwrap_or_default();
    let is_meant = |property: &Property| is_same_name(text, property.id()) || is_same_name(text, rule(*property).short);
    Property::ALL.iter().copied().find(is_meant).ok_or_else(|| format!("expected one of {}{}", known(), suggestion()))
}

/// Reads a moment of a run: seconds with up to six decimals, a reading of the clock such as `3:33` or `1:05:22`, or a
/// duration such as `2min 45s`.
pub(crate) fn moment(text: &str) -> Result<Instant, String> {
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    // After a colon, there are two digits before the decimals.
    let is_below_60 = |text: &str| is_number(text) && text.find('.').unwrap_or(text.len()) == 2 && text < "60";
    let micros = match text.split(':').collect::<Vec<_>>()[..] {
        [seconds] if is_number(&ungrouped(seconds)) => micros(&format!("{seconds}s")),
        [duration] => micros(duration),
        [minutes, seconds] if is_number(minutes) && is_below_60(seconds) => micros(&format!("{minutes}m{seconds}s")),
        [hours, minutes, seconds] if is_number(hours) && is_below_60(minutes) && is_below_60(seconds) => {
            micros(&format!("{hours}h{minutes}m{seconds}s"))
        }
        _ => None,
    };
    micros.map(Instant).ok_or_else(|| "expected a time such as 3:33, or seconds such as 90 or 90.5".to_owned())
}

/// Reads the path of an output that is no text, such as a disk image or a folder. It cannot be standard output.
pub(crate) fn named_path() -> impl TypedValueParser<Value = PathBuf> {
    PathBufValueParser::new().try_map(|path| {
        if is_standard_output(&path) {
            Err("expected a path, because only text can go to standard output")
        } else {
            Ok(path)
        }
    })
}

/// Checks the arguments that `--root-causes` shares between `check` and `simulate`: the profile must be
/// that of a release of sanlock, and `--trace` must name an existing folder. Returns that folder, or `None` without
/// `--trace`.
pub(crate) fn check_root_causes_arguments(profile: ProfileName, trace: Option<&Path>) -> Result<Option<&Path>, Misuse> {
    let wanted = ProfileName::Sanlock385;
    if !profile.is_sanlock() {
        return Err(Misuse::new(format_args!("--root-causes: expected --profile {wanted}, found {profile}")));
    }
    match trace.filter(|folder| !folder.is_dir()) {
        Some(other) => {
            Err(Misuse::new(format_args!("--trace {}: expected a directory with --root-causes", other.display())))
        }
        None => Ok(trace),
    }
}

/// Returns the command line that a report of `--root-causes` names as its origin, without options that do not change
/// the report. `more` contains the options that only this verb has, each after a space.
pub(crate) fn root_causes_command(
    verb: &str,
    scenarios: &[String],
    profile: ProfileName,
    more: &str,
    output: Option<&Path>,
) -> String {
    let scenarios = scenarios.iter().map(|name| format!(" {}", quoted(name))).collect::<String>();
    let output = output.map_or_else(String::new, |file| format!(" -o {}", quoted(&file.display().to_string())));
    format!("leaselab {verb}{scenarios} --profile {profile} --root-causes{more}{output}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_need_a_unit() {
        let millis = |text| duration(text).ok().map(|duration| duration.as_millis());
        let good =
            ["60s", "+60s", "1500ms", "5m", "5min", "1h", "8760h", "1 s", "1h30m"].map(|text| millis(text).unwrap());
        assert_eq!(good, [60_000, 60_000, 1_500, 300_000, 300_000, 3_600_000, 31_536_000_000, 1_000, 5_400_000]);
        assert_eq!(["60", "", "s", "-1s", "0s", "0", "8761h", "1..2s", "99999999999999999999s"].map(millis), [None; 9]);
    }

    #[test]
    fn printed_values_are_read() {
        use reports::account::{Clock, SECOND};
        use text::number::{grouped, in_largest_unit, length};
        for whole in [1, 59, 60, 119, 213, 3_599, 3_600, 3_922, 7_260, 360_000] {
            let at = Instant::from_secs(whole);
            for printed in [Clock::Run.time(at), at.to_string(), length(at.0), grouped(whole)] {
                assert_eq!(moment(&printed), Ok(at), "{printed}");
            }
            assert_eq!(duration(&length(whole * SECOND)), Ok(Duration::from_secs(whole)));
        }
        assert_eq!(moment("3:33.5"), Ok(Instant(213_500_000)));
        for bad in ["3:3", "3:60", ":33", "3:", "1:2:3:4", "1:60:00", "-3:33", "3:33s"] {
            assert!(moment(bad).is_err(), "{bad}");
        }
        for whole in [504, 5_400, 30 * 86_400, 47_336_400] {
            let printed = in_largest_unit(whole as f64, ["years", "days", "hours", "minutes"]);
            assert_eq!(period(&printed), Ok(Duration::from_secs(whole)), "{printed}");
        }
        assert_eq!([period("30d"), period("2w")], [period("720h"), period("14d")]);
        assert_eq!(["512 MiB", "8GiB", "8g"].map(bytes), [Ok(512 << 20), Ok(8 << 30), Ok(8 << 30)]);
        assert_eq!(["60", "60 s", "1min"].map(seconds::<u16>(10..=600)), [Ok(60), Ok(60), Ok(60)]);
        assert!(["9", "60.5s", "1h", ""].map(seconds::<u16>(10..=600)).iter().all(Result::is_err));
        for wanted in Property::ALL {
            assert_eq!(
                [property(&wanted.id().to_lowercase()), property(rule(*wanted).short)],
                [Ok(*wanted), Ok(*wanted)]
            );
        }
        assert_eq!(
            ["sanlock 3.8.5", "3.8.5", "SANLOCK-3-8-5"].map(str::parse),
            [const { Ok(ProfileName::Sanlock385) }; 3]
        );
    }

    #[test]
    fn memory_needs_a_unit() {
        assert_eq!(["1M", "16G", "3K"].map(bytes), [Ok(1 << 20), Ok(16 << 30), Ok(3 << 10)]);
        for bad in ["1", "M", "0G", "-1G", "1.5G", "1MB", "99999999999T"] {
            assert!(bytes(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn ranges_of_seeds_are_not_empty() {
        assert_eq!(seeds("3..5"), Ok(3..5));
        assert_eq!(seeds("3..=5"), Ok(3..6));
        assert_eq!(["100", "1,000", "1,000..2,000"].map(seeds), [Ok(0..100), Ok(0..1_000), Ok(1_000..2_000)]);
        for bad in ["5..3", "5..5", "0", "1,5", "..", "a..b", "0..=18446744073709551615", "-1..3"] {
            assert!(seeds(bad).is_err(), "{bad}");
        }
    }
}
