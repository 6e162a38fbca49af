//! Removes what surrounds a message: the heads that loggers and tools put before it, and what copying adds.
//!
//! A *head* is the prefix of a log line, with such things as date, host, program and thread. A `Calendar` parses dates,
//! and guesses their year if the log omits it.

use crate::moment::Calendar;
use std::borrow::Cow;

/// A line without the heads that loggers put before its message.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
pub struct Line<'a> {
    /// When it was logged, in seconds of local time (see [`Calendar`]).
    pub wall: Option<f64>,
    /// When it was logged, in seconds since the host booted.
    pub uptime: Option<f64>,
    /// The host that logged it.
    pub host: Option<&'a str>,
    /// The program that logged it.
    pub program: Option<&'a str>,
    /// The thread, in lines of sanlock.
    pub thread: Option<&'a str>,
    /// The message.
    pub text: &'a str,
}

/// Removes colour codes, the marks of quoted text (such as `>`), and spaces at both ends.
pub fn bare(line: &str) -> Cow<'_, str> {
    let mut text = Cow::Borrowed(line);
    // A colour code begins with ESC or with CSI, which is short for `ESC [`.
    if line.contains('\u{1b}') || line.contains('\u{9b}') {
        text = Cow::Owned(without_escapes(line));
    }
    match text {
        Cow::Borrowed(text) => Cow::Borrowed(unquoted(text)),
        Cow::Owned(text) => Cow::Owned(unquoted(&text).to_owned()),
    }
}

/// Removes the marks of quoted mail, lists, tables and code (`>`, `|`, `* `, backticks) from the ends of a line.
fn unquoted(line: &str) -> &str {
    let mut text = line.trim();
    while let Some(rest) = [">", "|", "* ", "`"].iter().find_map(|mark| text.strip_prefix(mark)) {
        text = rest.trim_start();
    }
    text.trim_end_matches(['`', '|']).trim_end()
}

/// Removes the ANSI escape sequences, such as colour codes, that a terminal leaves in copied text.
fn without_escapes(line: &str) -> String {
    let mut text = String::with_capacity(line.len());
    let mut chars = line.chars().peekable();
    while let Some(char) = chars.next() {
        // A sequence begins with `ESC [`, or with the single character CSI.
        let opens_sequence = match char {
            '\u{1b}' => chars.next_if_eq(&'[').is_some(),
            '\u{9b}' => true,
            other => {
                text.push(other);
                continue;
            }
        };
        // Skip the sequence up to its last character, which is the first one from `@` to `~`.
        while opens_sequence && chars.next().is_some_and(|char| !('@'..='~').contains(&char)) {}
    }
    text
}

/// Replaces all white space by single plain spaces, as they were before an editor or a browser changed them. Also
/// removes characters without a width, such as direction marks and byte-order marks.
pub fn plain_spaces(text: &str) -> Cow<'_, str> {
    let is_odd_space =
        |char: char| char != ' ' && (char.is_whitespace() || matches!(char, '\u{200b}'..='\u{200f}' | '\u{feff}'));
    if !text.contains(is_odd_space) && !text.contains("  ") {
        return Cow::Borrowed(text);
    }
    let visible = text.chars().filter(|char| !matches!(char, '\u{200b}'..='\u{200f}' | '\u{feff}')).collect::<String>();
    Cow::Owned(visible.split_whitespace().collect::<Vec<_>>().join(" "))
}

impl<'a> Line<'a> {
    /// Reads the heads of a line. They may have any of these forms, and one head may be inside another:
    ///
    /// * sanlock.log: `2026-04-13 14:28:45 13307 [701]: message`, with or without the date;
    /// * the system's log and journal: `Dec 23 09:26:21 node1 sanlock[1816]: message`, with any of its dates;
    /// * the kernel's log: `[ 7264.012345] message`, `[Thu Dec 17 15:23:52 2026] message`;
    /// * vdsm.log: `2026-12-17 15:23:03,118+0000 INFO  (thread) [logger] message`, until 2016
    ///   `thread::INFO::2015-12-17 15:23:03,118::module::line::logger::message`.
    ///
    /// `None`: the line has no head.
    pub fn read(text: &'a str, calendar: &mut Calendar) -> Option<Line<'a>> {
        let text = text.trim_start();
        // sanlock's head without a date.
        if let Some(line) = sanlock_head(text, None) {
            return Some(line);
        }
        // The kernel's head: an uptime or a date in brackets.
        if let Some(rest) = text.strip_prefix('[') {
            let (inside, message) = rest.split_once("] ")?;
            // `journalctl -o short-delta` adds the time since the previous line, as in `< 0.000123 >`.
            let uptime = inside.split('<').next()?.trim().parse::<f64>().ok().filter(|uptime| uptime.is_finite());
            let wall = if uptime.is_none() { Some(calendar.read(inside)?.0) } else { None };
            let mut line =
                Line { wall, uptime, program: Some("kernel"), text: message.trim_start(), ..Line::default() };
            // After this head, `journalctl -o short-monotonic` continues like the system's log.
            if uptime.is_some()
                && let Some(outer) = syslog_head(line.text).filter(|outer| outer.host.is_some())
            {
                line = Line { uptime, ..outer }.with_nested_sanlock(calendar);
            }
            return Some(line);
        }
        // A priority, as syslog sends it: `<13>Dec 17 ...`.
        let text = text.strip_prefix('<').and_then(|rest| rest.split_once('>')).map_or(text, |(_, rest)| rest);
        // All other heads begin with a date, except vdsm's old one.
        let Some((wall, end)) = calendar.read(text) else {
            return old_vdsm_head(text, calendar).or_else(|| Some(unix_head(text)?.with_nested_sanlock(calendar)));
        };
        let rest = text[end..].trim_start();
        if let Some(line) = sanlock_head(rest, Some(wall)) {
            return Some(line);
        }
        // Containers put their own date before the whole line. Their log files also contain the name of the stream.
        let inner = ["stderr F ", "stdout F "].iter().find_map(|stream| rest.strip_prefix(stream)).unwrap_or(rest);
        if let Some(line) = Line::read_nested_sanlock(inner, calendar) {
            return Some(line);
        }
        match syslog_head(rest) {
            Some(outer) => Some(Line { wall: Some(wall), ..outer }.with_nested_sanlock(calendar)),
            // A date alone, as in vdsm.log.
            None => Some(Line { wall: Some(wall), text: rest, ..Line::default() }),
        }
    }

    /// Removes the head that sanlock's messages have within the system's log. Its date has the year.
    fn with_nested_sanlock(self, calendar: &mut Calendar) -> Line<'a> {
        match Line::read_nested_sanlock(self.text, calendar) {
            Some(inner) => Line { host: self.host, program: self.program, wall: inner.wall.or(self.wall), ..inner },
            None => self,
        }
    }

    /// Reads sanlock's own head, with or without its date, where it follows the head of another logger. `None`: the
    /// text does not begin with such a head.
    fn read_nested_sanlock(text: &'a str, calendar: &mut Calendar) -> Option<Line<'a>> {
        if !text.starts_with(|char: char| char.is_ascii_digit()) {
            return None;
        }
        if let Some(line) = sanlock_head(text, None) {
            return Some(line);
        }
        let (wall, end) = calendar.read(text)?;
        sanlock_head(text[end..].trim_start(), Some(wall))
    }
}

/// Reads sanlock's head after its date: `13307 [701]: message`, with uptime and thread. `wall` is the date before it,
/// if there was one. `None`: the text does not begin like that.
fn sanlock_head(text: &str, wall: Option<f64>) -> Option<Line<'_>> {
    let (uptime, rest) = text.split_once(' ')?;
    if uptime.is_empty() || uptime.len() > 12 || !uptime.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let (thread, message) = rest.trim_start().strip_prefix('[')?.split_once(']')?;
    if thread.is_empty() || !thread.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let message = message.strip_prefix(':').unwrap_or(message).trim_start();
    Some(Line { wall, uptime: uptime.parse().ok(), thread: Some(thread), text: message, ..Line::default() })
}

/// Reads the head that vdsm wrote until 2016. `None`: the text does not have the form `Thread-13::INFO::2015-12-17
/// 15:23:03,118::monitor::482::Storage.Monitor::(run) message`.
fn old_vdsm_head<'a>(text: &'a str, calendar: &mut Calendar) -> Option<Line<'a>> {
    // Skip the thread.
    let (_, rest) = text.split_once("::")?;
    let (level, rest) = rest.split_once("::")?;
    let is_level = !level.is_empty() && level.bytes().all(|byte| byte.is_ascii_uppercase());
    let (wall, end) = is_level.then(|| calendar.read(rest))??;
    Some(Line { wall: Some(wall), text: &rest[end..], ..Line::default() })
}

/// Reads the head of `journalctl -o short-unix`: `1773032406.123456 node1 sanlock[1816]: message`. Its time is left out,
/// because it is not local. `None`: the text does not begin like that.
fn unix_head(text: &str) -> Option<Line<'_>> {
    let (time, rest) = text.split_once(' ')?;
    let is_time = time.find('.') == Some(10) && time.parse::<f64>().is_ok();
    syslog_head(rest).filter(|line| is_time && line.host.is_some())
}

/// Reads the head of the system's log after its date: `node1 sanlock[1816]: message`. The host may be missing.
/// `journalctl -o with-unit` writes `sanlock.service[1816]`. `None`: the text does not begin like that.
fn syslog_head(text: &str) -> Option<Line<'_>> {
    // Returns the length of `sanlock` in `sanlock[1816]:`. `None`: the word names no program.
    let program_name_length = |word: &str| {
        let name = word.strip_suffix(':')?;
        let name = name.split('[').next()?;
        let name = name.strip_suffix(".service").unwrap_or(name);
        name.bytes().any(|byte| byte.is_ascii_alphabetic()).then_some(name.len())
    };
    let (first, rest) = text.split_once(' ')?;
    // The form without a host.
    if let Some(end) = program_name_length(first) {
        return Some(Line { program: Some(&first[..end]), text: rest.trim_start(), ..Line::default() });
    }
    let (second, rest) = rest.trim_start().split_once(' ')?;
    let end = program_name_length(second)?;
    let has_host_characters = first.chars().all(|char| char.is_alphanumeric() || "-_.:".contains(char));
    // In `INFO Installed: ...`, the first word is a level and not a host.
    let levels = ["TRACE", "INFO", "NOTICE", "WARN", "WARNING", "ERROR", "CRITICAL", "FATAL"];
    let is_level = levels.contains(&first) || first.ends_with("DEBUG");
    let is_host = has_host_characters && !is_level && first.starts_with(char::is_alphanumeric);
    is_host.then(|| Line {
        host: Some(first),
        program: Some(&second[..end]),
        text: rest.trim_start(),
        ..Line::default()
    })
}

/// Returns each text that may remain if a tool's prefix is cut from a line, for the caller to try in turn. A prefix is
/// a container's name (`[pod] ` or `pod | `), a file name and line number (`grep`), or a line number alone (`cat -n`).
pub fn after_file_names(text: &str) -> impl Iterator<Item = &str> {
    // `grep` ends the name of the file and the number with `:` or `-`. Names contain these too, so try each of them.
    let first_word = text.char_indices().take_while(|(_, char)| !char.is_whitespace());
    let after_grep = first_word.filter(|(_, char)| matches!(char, ':' | '-')).map(|(at, _)| &text[at + 1..]);
    let after_grep = after_grep.filter(|rest| !rest.is_empty()).take(40);
    let number = text.split_once(char::is_whitespace);
    let after_number =
        number.filter(|(number, _)| number.bytes().all(|byte| byte.is_ascii_digit())).map(|(_, rest)| rest);
    let after_container = ["] ", " | "].into_iter().filter_map(|end| Some(text.split_once(end)?.1));
    after_grep.chain(after_number).chain(after_container).map(str::trim_start)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Line<'_> {
        Line::read(text, &mut Calendar::default()).unwrap_or_else(|| panic!("{text}: it has a head"))
    }

    #[test]
    fn heads_are_read_in_each_other() {
        let plain = read("2019-12-23 09:26:21 2445 [1816]: s2 check_our_lease failed 80");
        assert_eq!(
            (plain.uptime, plain.thread, plain.text),
            (Some(2445.0), Some("1816"), "s2 check_our_lease failed 80")
        );
        let logged =
            read("Dec 23 09:26:21 node1 sanlock[1816]: 2019-12-23 09:26:21 2445 [1816]: s2 check_our_lease failed 80");
        assert_eq!(logged, Line { host: Some("node1"), program: Some("sanlock"), ..plain });
        let older = read("Dec 23 09:26:21 node1 sanlock[1816]: 2445 [1816]: s2 check_our_lease failed 80");
        assert_eq!((older.uptime, older.text), (Some(2445.0), plain.text));
        assert_eq!(read("2019-12-23 09:26:21-0600 2445 [1816]: s2 check_our_lease failed 80"), plain);
        assert_eq!(read("2445 [1816]: s2 check_our_lease failed 80"), Line { wall: None, ..plain });
    }

    #[test]
    fn other_programs_are_named() {
        let line = read("Aug  3 13:41:35 n1 multipathd: mpatha: remaining active paths: 0");
        assert_eq!(
            (line.host, line.program, line.text),
            (Some("n1"), Some("multipathd"), "mpatha: remaining active paths: 0")
        );
        let line = read("2026-12-17T15:24:47+0000 node1.example.org kernel: nfs: server a not responding");
        assert_eq!((line.host, line.program), (Some("node1.example.org"), Some("kernel")));
        let line = read("[ 7264.012345] nfs: server a not responding");
        assert_eq!(
            (line.uptime, line.program, line.text),
            (Some(7264.012345), Some("kernel"), "nfs: server a not responding")
        );
        assert_eq!(read("[Thu Dec 17 15:23:52 2026] nfs: server a OK").text, "nfs: server a OK");
        assert_eq!(read("[ 7264.012345] node1 multipathd[12]: x: y").program, Some("multipathd"));
        assert_eq!(read("Thu 2026-12-17 15:23:52 UTC node1 wdmd.service[12]: x").program, Some("wdmd"));
        let older = read(
            "Thread-13::INFO::2015-12-17 15:23:03,118::monitor::482::Storage.Monitor::(run) Domain a became VALID",
        );
        assert_eq!((older.program, older.text.ends_with("Domain a became VALID")), (None, true));
        // A library's log has a number where others have the program.
        assert_eq!(read("2026-12-17 15:23:03.118+0000: 1234: error : x").program, None);
        assert_eq!(read("2026-12-17T15:23:03+0100 INFO Installed: sanlock-3.8.5").host, None);
    }

    #[test]
    fn what_pasting_adds_is_removed() {
        assert_eq!(bare("> > \u{1b}[31mdaemon n1\u{1b}[0m  "), "daemon n1");
        assert_eq!(plain_spaces("s1\u{a0}renewal\t error"), "s1 renewal error");
        assert!(after_file_names("a/b-1.log:12:2026-04-13 14:28:45").any(|rest| rest == "2026-04-13 14:28:45"));
    }
}
