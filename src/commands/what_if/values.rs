//! Reads the argument of `--sweep`.

use std::str::FromStr;

const COUNT_MAX: u64 = 200;
/// Without a stated step, a range has at most so many steps.
const USUAL_STEPS: u64 = 30;
const SECOND: u64 = 1_000_000;

/// A setting with its values.
#[derive(Clone, PartialEq, Debug)]
pub(super) struct Values {
    pub(super) key: String,
    /// In rising order. Durations are in microseconds.
    numbers: Vec<u64>,
    are_durations: bool,
}

impl Values {
    /// Returns each value as `--set` takes it, and as a number. That of a duration is in seconds.
    pub(super) fn each(&self) -> impl Iterator<Item = (String, f64)> {
        let (divisor, unit) = if self.are_durations { (SECOND as f64, "s") } else { (1.0, "") };
        self.numbers.iter().map(move |number| *number as f64 / divisor).map(move |it| (format!("{it}{unit}"), it))
    }
}

impl FromStr for Values {
    type Err = String;

    fn from_str(text: &str) -> Result<Values, String> {
        let (key, values) = text.split_once('=').ok_or("expected KEY=A..B, KEY=A..B:STEP or KEY=A,B,C")?;
        let key = key.trim().to_owned();
        let are_durations = key == scenarios::moments::LENGTH_KEY || values.contains(char::is_alphabetic);
        let number = |word: &str| {
            let plain = word.trim().parse::<u32>().ok().map(u64::from);
            let micros = || plain.map(|seconds| seconds * SECOND).or_else(|| scenarios::parse_micros(word.trim()));
            let found = if are_durations { micros() } else { plain };
            found.ok_or_else(|| format!("expected a whole number or a duration, found {word:?}"))
        };
        let mut numbers = match values.split_once("..") {
            None => values.split(',').map(number).collect::<Result<Vec<_>, _>>()?,
            Some((first, rest)) => {
                let (last, step) = rest.split_once(':').map_or((rest, None), |(last, step)| (last, Some(step)));
                let unit = if are_durations { SECOND } else { 1 };
                range(number(first)?, number(last.trim_start_matches('='))?, step.map(number).transpose()?, unit)?
            }
        };
        numbers.sort_unstable();
        numbers.dedup();
        if numbers.len() as u64 > COUNT_MAX {
            return Err(format!("expected at most {COUNT_MAX} values: choose a longer step"));
        }
        Ok(Values { key, numbers, are_durations })
    }
}

/// Without a `step`, a range of several whole `unit`s gets no fractions of one.
fn range(first: u64, last: u64, step: Option<u64>, unit: u64) -> Result<Vec<u64>, String> {
    if first > last || step == Some(0) {
        return Err("expected A..B with the lower value first, and a step above 0".to_owned());
    }
    let mut round = (0..19).flat_map(|power| [1, 2, 5].map(|digit| digit * 10_u64.pow(power)));
    let is_whole = first.is_multiple_of(unit) && last.is_multiple_of(unit) && last - first >= 3 * unit;
    let shortest = if is_whole { unit } else { 1 };
    let step = step
        .or_else(|| round.find(|step| *step >= shortest && (last - first) / step <= USUAL_STEPS))
        .expect("the longest fits");
    let values = std::iter::successors(Some(first), |value| value.checked_add(step));
    Ok(values.take_while(|value| *value < last).take(COUNT_MAX as usize).chain([last]).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_steps_and_lists() {
        let words = |text: &str| text.parse::<Values>().map(|all| all.each().map(|it| it.0).collect::<Vec<_>>());
        assert_eq!(words("k=5..7").unwrap(), ["5", "6", "7"]);
        assert_eq!(words("k=5..=12:5").unwrap(), ["5", "10", "12"]);
        assert_eq!(words("k=1min, 500ms,60s").unwrap(), ["0.5s", "60s"]);
        assert_eq!(words("outage=30..330").unwrap()[..2], ["30s", "40s"]);
        assert_eq!(words("outage=60..63").unwrap(), ["60s", "61s", "62s", "63s"]);
        for bad in ["k", "k=", "k=7..5", "k=1..9:0", "k=0..200:1", "k=4,queue", "k=-1..3"] {
            assert!(words(bad).is_err(), "{bad}");
        }
    }
}
