//! Writes the help of all commands as Markdown, for `docs/reference/commands.md`.

use super::{COMMANDS, OPTIONS, examples, group_of};
use clap::{Arg, Command};
use reports::markdown::{code, heading, row, text as plain};
use std::fmt::Write as _;

/// Returns an overview, the options that all commands have, and a section for each command.
pub(crate) fn markdown(mut program: Command) -> String {
    // clap completes the options, and their names of values, only when it builds a command.
    program.build();
    let commands = |names: &'static [&str]| {
        names.iter().filter(|name| **name != "help").map(|name| program.find_subcommand(name).expect("it is defined"))
    };
    let mut text = format!("## Overview\n\n{}", heading(&["command ", "what it does "]));
    for (group, names) in COMMANDS {
        text += &row(&[&format!("**{group}**"), ""]);
        for command in commands(names) {
            text += &row(&[&format!("[`{0}`](#{0})", command.get_name()), &about(command)]);
        }
    }
    let _ = write!(text, "\nAll commands have these options:\n\n{}", heading(&["option ", "meaning "]));
    text.extend(program.get_arguments().filter(|option| option.is_global_set()).map(option_row));
    for command in COMMANDS.into_iter().flat_map(|(_, names)| commands(names)) {
        text += &section(command, command.get_name());
    }
    text
}

/// Returns the section of a command, followed by those of its subcommands. `path` has the words after `leaselab`.
fn section(command: &Command, path: &str) -> String {
    let level = if path.contains(' ') { "###" } else { "##" };
    let mut text = format!("\n{level} {path}\n\n{}\n", about(command));
    if !command.has_subcommands() {
        let usage = command.clone().render_usage().to_string();
        let _ = write!(text, "\n```text\n{}\n```\n{}", usage.trim_start_matches("Usage: "), options(command));
    }
    let path_from_program = format!("leaselab {path}");
    let _ = write!(text, "\n```sh\n{}\n```\n", examples(&path_from_program).collect::<Vec<_>>().join("\n"));
    if let Some(notes) = command.get_after_help() {
        text.extend(notes.to_string().split("\n\n").map(|paragraph| format!("\n{}\n", sentences(paragraph))));
    }
    for inner in command.get_subcommands().filter(|inner| inner.get_name() != "help") {
        text += &section(inner, &format!("{path} {}", inner.get_name()));
    }
    text
}

/// Returns the table of a command's own arguments and options, in their groups. It is empty if there are none.
fn options(command: &Command) -> String {
    let is_own = |option: &&Arg| !option.is_hide_set() && !option.is_global_set() && option.get_id() != "help";
    let mut own = command.get_arguments().filter(is_own).collect::<Vec<_>>();
    own.sort_by_key(|option| !option.is_positional());
    let mut rows = String::new();
    for group in [None].into_iter().chain(OPTIONS.map(|(group, _)| Some(group))) {
        let members = own.iter().filter(|option| group_of(command.get_name(), option) == group);
        let members = members.map(|option| option_row(option)).collect::<String>();
        if let Some(group) = group.filter(|_| !members.is_empty()) {
            let (title, note) = group.split_once(" (").unwrap_or((group, ""));
            rows += &row(&[&format!("**{title}**"), note.trim_end_matches(')')]);
        }
        rows += &members;
    }
    if rows.is_empty() { rows } else { format!("\n{}{rows}", heading(&["option ", "meaning "])) }
}

/// Returns the row of an option: how it is written, its help, its possible values and its default.
fn option_row(option: &Arg) -> String {
    let mut meaning = sentences(&option.get_help().map(ToString::to_string).unwrap_or_default());
    if option.get_action().takes_values() {
        let values = option.get_possible_values().into_iter().filter(|value| !value.is_hide_set()).collect::<Vec<_>>();
        let described = values.iter().filter_map(|value| Some((code(value.get_name()), value.get_help()?.to_string())));
        let described = described.map(|(name, help)| format!("<br>{name}: {}", sentences(&help))).collect::<String>();
        if described.is_empty() && !values.is_empty() {
            let names = values.iter().map(|value| code(value.get_name())).collect::<Vec<_>>();
            let _ = write!(meaning, " One of {}.", names.join(", "));
        }
        if let [default] = option.get_default_values() {
            let _ = write!(meaning, " Default: {}.", code(&default.to_string_lossy()));
        }
        meaning += &described;
    }
    let short = option.get_short().filter(|_| option.get_long().is_some());
    let spelling = format!("{}{option}", short.map_or(String::new(), |letter| format!("-{letter}, ")));
    row(&[&code(&spelling), &meaning])
}

fn about(command: &Command) -> String {
    sentences(&command.get_about().map(ToString::to_string).unwrap_or_default())
}

/// Turns a help text into Markdown with a full stop. Its code stays code, and the names of options become code.
fn sentences(help: &str) -> String {
    let word = |word: &str| {
        let name = word.trim_end_matches([',', '.', ':', ';', ')']);
        if name.starts_with("--") { code(name) + &word[name.len()..] } else { plain(word) }
    };
    let parts = help.trim_end_matches('.').split('`').enumerate();
    let parts = parts.map(|(index, part)| match index % 2 {
        0 => part.split(' ').map(word).collect::<Vec<_>>().join(" "),
        _ => code(part),
    });
    parts.collect::<String>() + "."
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn help_is_no_markup_except_for_code() {
        assert_eq!(sentences("With --tls: <a> [run] or `x <y>`"), r"With `--tls`: \<a\> \[run\] or `x <y>`.");
    }
}
