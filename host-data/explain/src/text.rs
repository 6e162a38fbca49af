//! Writes the answer for people, in 80 columns. The meaning comes first.

use crate::explainer::{Answer, Explanation};
use crate::line::Line;
use crate::table::Severity;
use crate::timing::{IoTimeout, Watchdog};
use ::text::number::counted;
use ::text::wrap::{WIDTH, cut, labelled};
use std::collections::BTreeSet;
use std::fmt::Write as _;

const WHAT_IS_KNOWN: &str = "This command explains result codes, signals, log lines, settings, the names that \
    `leaselab list` prints, and common questions. For example: leaselab explain why did my host reboot";

/// Writes the whole answer. If it is about several lines, each explanation is below its line, and all commands are at
/// the end.
pub fn answer(answer: &Answer) -> String {
    let explanations = &answer.explanations;
    let hosts = explanations.iter().filter_map(|explanation| explanation.host.as_ref()).collect::<BTreeSet<_>>();
    let has_several_hosts = hosts.len() > 1;
    let several = has_several_hosts || explanations.iter().any(|other| other.line != explanations[0].line);
    // If the explanations count with different timeouts, each states its own.
    let mut io_timeouts = explanations.iter().filter_map(|explanation| explanation.io_timeout).collect::<Vec<_>>();
    let mut watchdogs = explanations.iter().filter_map(|explanation| explanation.watchdog).collect::<Vec<_>>();
    io_timeouts.dedup();
    watchdogs.dedup();
    let timeouts_differ = io_timeouts.len() > 1 || watchdogs.len() > 1;

    let mut text = if several { headline(explanations) } else { String::new() };
    for (index, explanation) in explanations.iter().enumerate() {
        if !text.is_empty() {
            text.push('\n');
        }
        // Show each line once, above its first explanation.
        if several && (index == 0 || explanation.line != explanations[index - 1].line || has_several_hosts) {
            write_line(&mut text, explanation, has_several_hosts);
        }
        write_explanation(&mut text, explanation, several);
        if timeouts_differ && let Some(note) = timeouts_note(explanation.io_timeout, explanation.watchdog) {
            text += &labelled("  ", &note);
        }
    }
    if several {
        write_commands_for_trouble(&mut text, explanations);
    }
    if !timeouts_differ && let Some(note) = timeouts_note(io_timeouts.pop(), watchdogs.pop()) {
        text.push('\n');
        text += &labelled("", &note);
    }
    write_procedures(&mut text, answer);
    write_unrecognised(&mut text, answer);
    text
}

/// Says how many of several messages report trouble.
fn headline(explanations: &[Explanation]) -> String {
    let all = explanations.len();
    match explanations.iter().filter(|explanation| explanation.severity != Severity::Routine).count() {
        0 => format!("None of the {all} messages explained below reports trouble.\n"),
        1 => format!("1 of the {all} messages explained below reports trouble.\n"),
        trouble => format!("{trouble} of the {all} messages explained below report trouble.\n"),
    }
}

/// Writes the user's line, and how often its message occurs.
fn write_line(text: &mut String, explanation: &Explanation, with_host: bool) {
    let times = if explanation.count == 1 { String::new() } else { format!(" ({} times)", explanation.count) };
    let line = match &explanation.host {
        Some(host) if with_host => format!("{}: {}", safe(host), explanation.line),
        _ => explanation.line.clone(),
    };
    let _ = writeln!(text, "{}{times}", cut(&line, WIDTH - times.len()));
}

/// Writes the commands of all problems and losses, each once.
fn write_commands_for_trouble(text: &mut String, explanations: &[Explanation]) {
    let trouble = explanations.iter().filter(|explanation| explanation.severity != Severity::Routine);
    let mut written = BTreeSet::new();
    for see in trouble.flat_map(|explanation| &explanation.see) {
        if written.is_empty() {
            text.push('\n');
        }
        if written.insert(see) {
            write_command(text, see);
        }
    }
}

/// Writes the procedures to which the explanations refer, each once.
fn write_procedures(text: &mut String, answer: &Answer) {
    let mut written = BTreeSet::new();
    for procedure in answer.explanations.iter().flat_map(|explanation| &explanation.procedures) {
        if written.insert(&procedure.script) {
            text.push('\n');
            *text += &procedure.text();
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
                let _ = writeln!(text, "Did you mean: {}", cut(near, WIDTH - 14));
            }
            if unknown.nearest.is_empty() {
                *text += &labelled("", WHAT_IS_KNOWN);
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
    match (io_timeout.map(io_timeout_note), watchdog.map(watchdog_note)) {
        (Some(first), Some(second)) => Some(format!("{first} {second}")),
        (first, second) => first.or(second),
    }
}

fn watchdog_note(Watchdog { seconds, assumed }: Watchdog) -> String {
    if assumed {
        format!(
            "The times assume a watchdog of {seconds} s (--watchdog changes it), and that leases expire when \
             their host stops renewing them, which is the default."
        )
    } else {
        format!("The watchdog timeout is {seconds} s.")
    }
}

/// States the io_timeout that was used to compute the times in the answer.
fn io_timeout_note(IoTimeout { least, most, assumed }: IoTimeout) -> String {
    match (assumed, least == most) {
        (true, _) => format!("Times are for an io_timeout of {least} s, the default (--io-timeout changes it)."),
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
    if let Some(next) = &explanation.next {
        *text += &labelled(indent, next);
    }
    if let Some(advice) = &explanation.advice {
        *text += &labelled(indent, &format!("What to do. {advice}"));
    }
    if !several {
        for see in &explanation.see {
            write_command(text, see);
        }
    }
}

/// Writes what a command shows, and below it the command on a single line, so that people can copy it as a whole.
fn write_command(text: &mut String, (command, answers): &(&str, &str)) {
    *text += &labelled("", &format!("To see {answers}:"));
    let _ = writeln!(text, "  {command}");
}
