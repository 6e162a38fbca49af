//! Parses and formats dates and times as logs write them, and guesses missing years.
//!
//! A *time* or *moment* is a number of seconds of local time since 0000-03-01. The system's log writes dates without a
//! year, so `Calendar` takes the year from nearby dates.

/// The number of seconds in a day.
pub const DAY: f64 = 86_400.0;
/// The year of dates in a file without years, if no other file helps. No version of sanlock is that old.
const UNKNOWN: i64 = 2000;
/// Earlier years are ignored, because a host without a working clock begins in 1970.
const FIRST: i64 = 2005;

/// Finds the year of dates that do not contain it.
///
/// Times are in seconds of local time since 0000-03-01, as the log shows them. Time zones are read but ignored: only
/// the logs of one host are compared with each other, and sanlock.log contains no zone.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
pub struct Calendar {
    /// The last time that was read. The next date is assumed to be close to it.
    last: Option<f64>,
    /// The first and the last time in other files.
    others: Option<(f64, f64)>,
    /// Whether a date has contained its year.
    named: bool,
    /// The seconds to add to the times before the first date with a year, whose year was guessed wrongly.
    correction: Option<f64>,
}

/// A time, and how many bytes of the text it takes.
pub type Dated = (f64, usize);

impl Calendar {
    /// Creates a calendar. `others` are the first and the last time in other files of the same incident.
    pub fn among(others: Option<(f64, f64)>) -> Calendar {
        Calendar { others, ..Calendar::default() }
    }

    /// Returns the seconds to add to all times before the first date with a year, because their year was guessed
    /// wrongly. `None`: there is nothing to correct, or an earlier call has returned the correction.
    pub fn correction(&mut self) -> Option<f64> {
        self.correction.take()
    }

    /// Reads a date and a time at the beginning of a text, in any of these forms: `2026-12-17 15:23:03`, with a
    /// fraction, with a zone, with `T` between; `Dec 17 15:23:52`; `2026 Dec 17 15:23:52`; `Thu 2026-12-17 15:23:52
    /// UTC`; `Thu Dec 17 15:23:52 2026`. `17/12/2026 15:23:52` is not read, because it is unclear which number is the
    /// month. Returns the time and the length of its text. Remembers the time, to guess the years of the next dates.
    /// The first date with a year may also give a [`Calendar::correction`].
    pub fn read(&mut self, text: &str) -> Option<Dated> {
        let (moment, end, names_year) = self.parse_date_and_time(text)?;
        let is_plausible = moment >= days(FIRST, 1, 1) * DAY;
        if names_year && is_plausible {
            // At the first date with a year, find out how wrong the guessed year of the earlier dates was.
            if !self.named
                && let Some(last) = self.last
            {
                let (month, day) = month_and_day_of(last);
                let near = Calendar { last: Some(moment), ..Calendar::default() };
                let correction = near.guess_year(month, day) * DAY + last % DAY - last;
                self.correction = Some(correction).filter(|correction| *correction != 0.0);
            }
            self.named = true;
        }
        // A date from a clock that did not work must not spoil the next guesses.
        if !names_year || is_plausible {
            self.last = Some(moment);
        }
        Some((moment, end))
    }

    /// Parses the date and time at the beginning of a text, without remembering it. Returns the time, where its text
    /// ends, and whether the text contains the year.
    fn parse_date_and_time(&self, text: &str) -> Option<(f64, usize, bool)> {
        let with_year = |(moment, end)| (moment, end, true);
        let bytes = text.as_bytes();
        let first = *bytes.first()?;
        // `2026-12-17 15:23:03` or `2026 Dec 17 15:23:52`.
        if first.is_ascii_digit() {
            if bytes.get(4) == Some(&b'-') {
                return parse_iso(text).map(with_year);
            }
            let year = text.get(..4)?.parse().ok().filter(|_| bytes.get(4) == Some(&b' '))?;
            let (month, day, at) = parse_month_and_day(text.get(5..)?)?;
            let (time, end) = parse_time(text.get(5 + at..)?)?;
            return Some((days(year, month, day) * DAY + time, 5 + at + end, true));
        }
        if !first.is_ascii_uppercase() {
            return None;
        }
        const WEEKDAYS: [&str; 7] = ["Mon ", "Tue ", "Wed ", "Thu ", "Fri ", "Sat ", "Sun "];
        // `Thu 2026-12-17 15:23:52 UTC` or `Thu Dec 17 15:23:52 2026`.
        if WEEKDAYS.iter().any(|day| text.starts_with(day)) {
            let rest = &text[4..];
            if let Some((moment, end)) = parse_iso(rest) {
                // The name of the zone belongs to the text of the date.
                let zone = rest[end..].strip_prefix(' ').and_then(|rest| rest.split(' ').next());
                let zone = zone.filter(|zone| !zone.is_empty() && zone.chars().all(|char| char.is_ascii_uppercase()));
                return Some((moment, 4 + end + zone.map_or(0, |zone| 1 + zone.len()), true));
            }
            let (month, day, at) = parse_month_and_day(rest)?;
            let (time, end) = parse_time(rest.get(at..)?)?;
            // A space and four digits may follow the time.
            let year = rest[at + end..].get(1..5).and_then(|year| year.parse().ok());
            let moment = year.map_or_else(|| self.guess_year(month, day), |year| days(year, month, day)) * DAY + time;
            return Some((moment, 4 + at + end + if year.is_some() { 5 } else { 0 }, year.is_some()));
        }
        // `Dec 17 15:23:52`.
        let (month, day, at) = parse_month_and_day(text)?;
        let (time, end) = parse_time(text.get(at..)?)?;
        Some((self.guess_year(month, day) * DAY + time, at + end, false))
    }

    /// Chooses the year that brings this month and day closest to the last date, or to the times of the other files.
    /// Returns the date in days since 0000-03-01.
    fn guess_year(&self, month: i64, day: i64) -> f64 {
        let Some((first, last)) = self.last.map(|last| (last, last)).or(self.others) else {
            return days(UNKNOWN, month, day);
        };
        let seconds_outside_period = |day: &f64| (first - day * DAY).max(day * DAY - last).max(0.0);
        let years = year_of(first) - 1..=year_of(last) + 1;
        // If a day occurs several times in the period of the other files, the last one is the most likely.
        let candidates = years.rev().map(|year| days(year, month, day));
        candidates
            .min_by(|one, two| seconds_outside_period(one).total_cmp(&seconds_outside_period(two)))
            .unwrap_or_default()
    }
}

/// Converts a date to days since 0000-03-01. If a year begins in March, the leap day is its last.
fn days(year: i64, month: i64, day: i64) -> f64 {
    let (year, month) = if month < 3 { (year - 1, month + 9) } else { (year, month - 3) };
    // From March on, each five months have 153 days. So `(month * 153 + 2) / 5` days come before a month.
    (year * 365 + year / 4 - year / 100 + year / 400 + (month * 153 + 2) / 5 + day - 1) as f64
}

/// Returns the year, the month and the day of a time. This is the reverse of [`days`], so it first counts years that
/// begin in March.
fn year_month_day(moment: f64) -> (i64, i64, i64) {
    let day = (moment / DAY).floor() as i64;
    // Begin with a year that cannot be too late.
    let mut year = day / 366;
    while days(year + 1, 3, 1) as i64 <= day {
        year += 1;
    }
    let day_of_year = day - days(year, 3, 1) as i64;
    // March is month 0, and each five months have 153 days.
    let month = (5 * day_of_year + 2) / 153;
    let day_of_month = day_of_year - (month * 153 + 2) / 5 + 1;
    let (year, month) = if month < 10 { (year, month + 3) } else { (year + 1, month - 9) };
    (year, month, day_of_month)
}

fn year_of(moment: f64) -> i64 {
    year_month_day(moment).0
}

fn month_and_day_of(moment: f64) -> (i64, i64) {
    let (_, month, day) = year_month_day(moment);
    (month, day)
}

/// Whether a number of seconds is a date. Otherwise it is an uptime, which counts from a boot.
pub fn is_date(moment: f64) -> bool {
    // Times count from the year 0, and a year has 365.2425 days on average. No uptime reaches the year 1990.
    moment > 1990.0 * 365.2425 * DAY
}

/// Returns the date of a time, as `2026-12-17`.
pub fn date(moment: f64) -> String {
    let (year, month, day) = year_month_day(moment);
    format!("{year:04}-{month:02}-{day:02}")
}

/// Returns a moment as `17 Dec 2026 15:23:52`, without the year if no file stated a year.
pub fn date_and_time(moment: f64) -> String {
    format!("{} {}", date_words(moment), clock_time(moment))
}

/// Returns the day of a moment as `17 Dec 2026`. Leaves out a year before 2005: such a year is made up, or is from a
/// clock that did not work.
pub fn date_words(moment: f64) -> String {
    let (year, month, day) = year_month_day(moment);
    let year = if year < FIRST { String::new() } else { format!(" {year}") };
    format!("{day} {}{year}", MONTHS[(month - 1) as usize])
}

/// Returns the time of day, as `15:23:52`.
pub fn clock_time(moment: f64) -> String {
    let second = moment.rem_euclid(DAY) as i64;
    format!("{:02}:{:02}:{:02}", second / 3600, second / 60 % 60, second % 60)
}

/// Parses `2026-12-17 15:23:03,118+0100` and similar forms. Returns the time and the length of its text.
fn parse_iso(text: &str) -> Option<Dated> {
    let bytes = text.as_bytes();
    let number = |from: usize, to: usize| text.get(from..to)?.parse::<i64>().ok().filter(|_| bytes[from] != b'-');
    // In `2026-12-17 15:23:03`, byte 7 is the second dash, and byte 10 separates the time.
    if bytes.get(7) != Some(&b'-') || !matches!(bytes.get(10), Some(b' ' | b'T' | b'_')) {
        return None;
    }
    let (year, month, day) = (number(0, 4)?, number(5, 7)?, number(8, 10)?);
    if !(1..=12).contains(&month) || !(1..=31).contains(&day) {
        return None;
    }
    let (time, end) = parse_time(text.get(11..)?)?;
    Some((days(year, month, day) * DAY + time, 11 + end))
}

const MONTHS: [&str; 12] = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// Parses `Dec 17 `. Returns the month, the day, and the offset at which the time begins.
fn parse_month_and_day(text: &str) -> Option<(i64, i64, usize)> {
    let month = MONTHS.iter().position(|month| text.starts_with(month))? + 1;
    let rest = text[3..].strip_prefix(' ')?;
    let day = rest.trim_start_matches(' ');
    let spaces = rest.len() - day.len();
    let digits = day.bytes().take_while(u8::is_ascii_digit).count();
    let number = day[..digits].parse().ok().filter(|day| (1..=31).contains(day))?;
    // The time begins after the month with its space, more spaces, the day, and one space.
    day[digits..].starts_with(' ').then_some((month as i64, number, 4 + spaces + digits + 1))
}

/// Parses `15:23:03`, with an optional fraction and zone. Returns the seconds since midnight, and the length of the
/// text.
fn parse_time(text: &str) -> Option<Dated> {
    let bytes = text.as_bytes();
    let two_digits = |at: usize| {
        let digits = bytes.get(at..at + 2)?;
        digits.iter().all(u8::is_ascii_digit).then(|| f64::from((digits[0] - b'0') * 10 + digits[1] - b'0'))
    };
    if bytes.get(2) != Some(&b':') || bytes.get(5) != Some(&b':') {
        return None;
    }
    let (hour, minute, second) = (two_digits(0)?, two_digits(3)?, two_digits(6)?);
    // Second 60 is a leap second.
    if hour > 23.0 || minute > 59.0 || second > 60.0 {
        return None;
    }
    let mut end = 8;
    let mut fraction = 0.0;
    if matches!(bytes.get(8), Some(b'.' | b',')) {
        let digits = bytes[9..].iter().take_while(|byte| byte.is_ascii_digit()).count();
        if digits > 0 {
            fraction = format!("0.{}", &text[9..9 + digits]).parse().unwrap_or(0.0);
            end = 9 + digits;
        }
    }
    end += zone_length(&text[end..]);
    Some((hour * 3600.0 + minute * 60.0 + second + fraction, end))
}

/// Returns the length of the time zone that begins the text (`Z`, `+0100`, `-06:00` or `+01`), or zero.
fn zone_length(text: &str) -> usize {
    let bytes = text.as_bytes();
    match bytes.first() {
        Some(b'Z') => 1,
        Some(b'+' | b'-') => {
            // The colon counts as a digit: `01` has two, `0100` four, and `06:00` five.
            let digits = bytes[1..].iter().take(5).take_while(|byte| byte.is_ascii_digit() || **byte == b':').count();
            if matches!(digits, 2 | 4 | 5) { 1 + digits } else { 0 }
        }
        _ => 0,
    }
}

/// Reads `15:23:03` as seconds since midnight.
pub fn time_of_day(text: &str) -> Option<f64> {
    parse_time(text).filter(|(_, end)| *end == text.len()).map(|(time, _)| time)
}

/// Reads the date and time that begin a text, in seconds of local time (see [`Calendar`]).
pub fn wall_seconds(text: &str) -> Option<f64> {
    Calendar::default().read(text).map(|(moment, _)| moment)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_moment_in_many_forms() {
        let expected = Some(wall_seconds("2026-12-17 15:23:52").expect("it is a date"));
        for text in [
            "2026-12-17T15:23:52+0100 node1",
            "2026-12-17 15:23:52-0600 7152",
            "2026-12-17T15:23:52Z",
            "2026-12-17T15:23:52+01:00 node1",
            "Thu 2026-12-17 15:23:52 UTC node1",
            "Thu Dec 17 15:23:52 2026] nfs",
            "2026 Dec 17 15:23:52 node1",
        ] {
            assert_eq!(wall_seconds(text), expected, "{text}");
        }
        let near = || Calendar::among(expected.zip(expected));
        assert_eq!(near().read("Dec 17 15:23:52 node1"), expected.map(|moment| (moment, 15)));
        assert_eq!(near().read("Dec  7 15:23:52 node1").map(|it| it.0), expected.map(|it| it - 10.0 * DAY));
        let fraction = wall_seconds("2026-12-17 15:23:52,250+0100 INFO");
        assert_eq!(fraction, expected.map(|moment| moment + 0.25));
        for text in
            ["", "2026-13-17 15:23:52", "Dec 32 15:23:52", "2026-12-17 25:23:52", "Decency 15:23:52", "é", "2026-12-17"]
        {
            assert_eq!(wall_seconds(text), None, "{text}");
        }
    }

    #[test]
    fn a_year_without_a_number_rolls_over() {
        let others = wall_seconds("2026-02-01 00:00:00").zip(wall_seconds("2026-12-20 00:00:00"));
        let mut calendar = Calendar::among(others);
        let (old, new) = (calendar.read("Dec 31 23:59:50"), calendar.read("Jan  1 00:00:30"));
        assert_eq!(new.zip(old).map(|(new, old)| new.0 - old.0), Some(40.0));
        assert_eq!(new.map(|new| date(new.0)), Some("2027-01-01".to_owned()));
    }

    #[test]
    fn the_first_date_with_a_year_corrects_those_before_it() {
        let mut calendar = Calendar::default();
        let before = calendar.read("Dec 31 23:59:50").expect("it is a date").0;
        assert_eq!((date_and_time(before), calendar.correction()), ("31 Dec 23:59:50".to_owned(), None));
        calendar.read("1970-01-01 00:00:10");
        assert_eq!(calendar.correction(), None);
        calendar.read("2020-01-01 00:00:30");
        let corrected = before + calendar.correction().expect("the year was unknown");
        assert_eq!(date_and_time(corrected), "31 Dec 2019 23:59:50");
        assert_eq!(calendar.read("Jan  2 00:00:00").map(|it| date(it.0)), Some("2020-01-02".to_owned()));
        assert_eq!(calendar.correction(), None);
    }

    #[test]
    fn dates_are_written_as_they_were_read() {
        for text in ["2000-02-29", "1999-12-31", "2026-03-01", "2024-02-29", "2026-12-17", "2100-01-01"] {
            assert_eq!(wall_seconds(&format!("{text} 23:59:59")).map(date).as_deref(), Some(text));
        }
    }
}
