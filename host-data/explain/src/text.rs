//! Writes the answer for people, in 80 columns. The meaning comes first.

use crate::explainer::{Answer, Explanation};
use crate::line::Line;
use crate::table::Severity;
use crate::timing::{IoTimeout, Watchdog};
use ::text::number::counted;
use ::text::wrap::{WIDTH, cut, labelled};
use std::collections::BTreeSet;
use std::fmt::Write as _;

/// Writes the whole answer. If it is about several lines, each explanation is below its line, and all commands are at
/// the end.
pub fn answer(answer: &Answer) -> String {
    let mut text = String::new();
    let lines = answer.explanations.iter().map(|explanation| &explanation.line).collect::<Vec<_>>();
    let hosts = answer.explanations.iter().filter_map(|it| it.host.as_ref()).collect::<BTreeSet<_>>();
    let several = lines.iter().any(|line| *line != lines[0]) || hosts.len() > 1;
    // If the explanations count with different timeouts, each states its own.
    let mut io_timeouts = answer.explanations.iter().filter_map(|it| it.io_timeout).collect::<Vec<_>>();
    let mut watchdogs = answer.explanations.iter().filter_map(|it| it.watchdog).collect::<Vec<_>>();
    io_timeouts.dedup();
    watchdogs.dedup();
    let timeouts_differ = io_timeouts.len() > 1 || watchdogs.len() > 1;
    for (index, explanation) in answer.explanations.iter().enumerate() {
        if index > 0 {
            text.push('\n');
        }
        // Show each line once, above its first explanation.
        if several && (index == 0 || lines[index] != lines[index - 1] || hosts.len() > 1) {
            let times = if explanation.count == 1 { String::new() } else { format!(" ({} times)", explanation.count) };
            let host = explanation.host.as_ref().filter(|_| hosts.len() > 1).map(|host| safe(host) + ": ");
            let _ =
                writeln!(text, "{}{times}", cut(&(host.unwrap_or_default() + &explanation.line), WIDTH - times.len()));
        }
        write_explanation(&mut text, explanation, several);
        if let (true, Some(note)) = (timeouts_differ, timeouts_note(explanation.io_timeout, explanation.watchdog)) {
            text += &labelled("  ", &note);
        }
    }
    // List the commands of all problems and losses, each once.
    if several {
        let mut commands = answer
            .explanations
            .iter()
            .filter(|explanation| explanation.severity != Severity::Routine)
            .flat_map(|explanation| &explanation.see)
            .collect::<Vec<_>>();
        let mut listed = BTreeSet::new();
        commands.retain(|see| listed.insert(**see));
        if !commands.is_empty() {
            text.push('\n');
        }
        commands.iter().for_each(|see| write_command(&mut text, see));
    }
    if let (false, Some(note)) = (timeouts_differ, timeouts_note(io_timeouts.pop(), watchdogs.pop())) {
        text.extend(["\n", &labelled("", &note)]);
    }
    write_procedures(&mut text, answer);
    write_unrecognised(&mut text, answer);
    text
}

/// Writes the procedures to which the explanations refer, each once.
fn write_procedures(text: &mut String, answer: &Answer) {
    let mut written = BTreeSet::new();
    for procedure in answer.explanations.iter().flat_map(|explanation| &explanation.procedures) {
        if written.insert(&procedure.script) {
            text.extend(["\n", &procedure.text()]);
        }
    }
}

/// Reports the lines that were not recognised. If no line was recognised, also names the most similar entries.
fn write_unrecognised(text: &mut String, answer: &Answer) {
    let unknown = &answer.unknown;
    match (&unknown.first, answer.explanations.is_empty()) {
        (Some(first), true) => {
            // Cut each text so that it fits the line together with its label.
            let _ = writeln!(text, "Not recognised: {}", cut(first, WIDTH - 16));
            if unknown.lines > 1 {
                let _ = writeln!(text, "and {} more lines.", unknown.lines - 1);
            }
            for near in &unknown.nearest {
                let _ = writeln!(text, "Nearest: {}", cut(near, WIDTH - 9));
            }
            if unknown.nearest.is_empty() {
                text.push_str("Expected a result code, a signal, a log line, a name (leaselab list) or\na question: watchdog reset\n");
            }
        }
        (Some(first), false) => {
            let lines = counted(unknown.lines, "line");
            let _ = writeln!(text, "\nNot recognised: {lines}, the first:\n{}", cut(first, WIDTH));
        }
        (None, true) => text.push_str("Nothing to explain: the input is empty.\n"),
        (None, false) => {}
    }
}

/// Returns the text without the characters that control a terminal or are invisible, so that it is safe to print.
pub fn safe(text: &str) -> String {
    Line::new(text).shown().to_owned()
}

/// States the timeouts that were used to compute times. `None`: no time depends on them.
fn timeouts_note(io_timeout: Option<IoTimeout>, watchdog: Option<Watchdog>) -> Option<String> {
    let watchdog = watchdog.map(|Watchdog { seconds, assumed }| match assumed {
        true => format!("Assumed are a watchdog of {seconds} s (see --watchdog), and leases that time out."),
        false => format!("The watchdog timeout is {seconds} s."),
    });
    io_timeout.map(io_timeout_note).into_iter().chain(watchdog).reduce(|one, two| format!("{one} {two}"))
}

/// States the io_timeout that was used to compute the times in the answer.
fn io_timeout_note(IoTimeout { least, most, assumed }: IoTimeout) -> String {
    match (assumed, least == most) {
        (true, _) => format!("Times are for an io_timeout of {least} s, the default; --io-timeout N changes it."),
        (false, true) => format!("Times are for an io_timeout of {least} s."),
        (false, false) => {
            format!("Times are for an io_timeout of {least} to {most} s, which the ages in the lines allow.")
        }
    }
}

/// Writes an explanation: its meaning, what happens next, the advice, and the commands. If the answer is about
/// `several` lines, the explanation is indented and has no commands, and a routine message only gets its meaning.
fn write_explanation(text: &mut String, explanation: &Explanation, several: bool) {
    let indent = if several { "  " } else { "" };
    if let Some(title) = explanation.title {
        *text += &labelled(indent, title);
    }
    let number = explanation.code.or(explanation.signal);
    let title = explanation.name.zip(number).map(|(name, number)| format!("{number} {name}: ")).unwrap_or_default();
    *text += &labelled(indent, &(title + &explanation.means));
    if several && explanation.severity == Severity::Routine {
        return;
    }
    for (label, part) in [("Next: ", &explanation.next), ("Do:   ", &explanation.advice)] {
        if let Some(part) = part {
            *text += &labelled(&format!("{indent}{label}"), part);
        }
    }
    if !several {
        explanation.see.iter().for_each(|see| write_command(text, see));
    }
}

/// Writes what a command shows, and below it the command on a single line, so that people can copy it as a whole.
fn write_command(text: &mut String, (command, answers): &(&str, &str)) {
    let _ = writeln!(text, "See:  {answers}:\n      {command}");
}
