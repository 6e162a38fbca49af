//! Arranges the help of all commands: groups of commands, groups of options, and examples.
//!
//! What a command or an option does stands at its definition. Where it appears stands here, so that an option is in the
//! same group in each command.

pub(crate) mod completions;
pub(crate) mod reference;

use clap::{Arg, Command};
use std::fmt::Write as _;
use text::wrap::labelled;

/// What `leaselab` prints alone, and for `-h` and `--help`. With the next prompt, it fits a terminal of 80 by 24.
const FIRST_SCREEN: &str = include_str!("help/first-screen.txt");

/// The commands in groups: the harness, the tools for operators, and work on sanlock.
const COMMANDS: [(&str, &[&str]); 5] = [
    ("Commands that test a scenario", &["scenario", "simulate", "check", "gate", "expect", "what-if", "merge"]),
    ("Commands for a recorded run", &["replay", "shrink", "report", "status"]),
    ("Commands for operators", &["tune", "doctor", "image"]),
    ("Commands for work on sanlock and leaselab", &["confirm", "compare-daemon", "mutants"]),
    ("Commands that look things up", &["list", "explain", "completions", "man", "help"]),
];

/// The options in groups, by their long names, or else their letters. Options that are not listed come first, under
/// "Options". The groups for operators come before those for specialists.
const OPTIONS: [(&str, &str); 18] = [
    ("Search", "seed seeds property all count quick fail-fast search in campaigns at-least no-worlds"),
    ("Part of the run", "at from to"),
    ("Inputs", "from-image outage status etc observed outages length"),
    ("Your cluster", "product storage release reconnect hosts domains machines vms"),
    ("Your timeouts", "io-timeout watchdog no-path-retry"),
    ("Certificates", "tls ca showcerts"),
    ("Contents", "uuid vm disk block format description remote-path"),
    ("Sizes", "Z A"),
    ("Limits", "jobs budget shrink max-memory"),
    ("Output", "verbose markdown anonymise each-seed engine force"),
    (
        "Files to write (for text, - is standard output)",
        "output trace report json junit csv perfetto keep-image export",
    ),
    ("The real sanlock", "sanlock wdmd"),
    ("Emulated hosts", "cluster suite overlay outputs"),
    ("Rare bugs and long searches", "generated sanlock-5 keep-scenario guided route estimate shard"),
    ("Model checker", "bfs stateright no-reduction stuck-states serve"),
    ("Root causes", "root-causes states"),
    ("For developers of lease code", "with without mutant no-checks"),
    ("For developers who judge a change", "baseline only cache strict accepted accept reason"),
];

/// Options whose name has another meaning in one command, with their group there. `None` is "Options".
const EXCEPTIONS: [(&str, &str, Option<&str>); 9] = [
    ("simulate", "output", Some("Root causes")),
    ("check", "output", Some("Root causes")),
    ("make", "force", None),
    ("index", "force", None),
    ("doctor", "hosts", Some("Inputs")),
    ("explain", "io-timeout", None),
    ("status", "at", None),
    ("replay", "strict", None),
    ("tune", "accept", None),
];

/// The commands whose `-h` has only the options for everyday use, with these options.
const BRIEF: &[(&str, &str)] = &[
    ("check", "profile budget max-memory verbose trace report json"),
    ("replay", "expect profile at from to verbose"),
    ("shrink", "budget output"),
    ("report", "anonymise output"),
    ("status", "host at what lockspace"),
    ("confirm", "sanlock property seed verbose json"),
    ("tune", "length observed product storage release hosts io-timeout scenario verbose report"),
    ("what-if", "set sweep outage seeds report json"),
    ("doctor", "twice weak-points hosts status etc json"),
    ("list", "verbose json"),
    ("simulate", "set profile seed seeds property budget verbose trace report json"),
    ("gate", "set quick budget report junit json"),
];

/// The exit status of a command that has no verdict.
pub(crate) const DONE_OR_MISUSE: &str = "Exit status: 0 done, 2 misuse.";

/// The examples of each command. A line with `#` says what the commands below it do.
const EXAMPLES: &str = include_str!("help/examples.txt");

/// Returns the whole command line with groups and examples in each help.
pub(crate) fn arranged(program: Command) -> Command {
    let template = format!(
        "{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{}{}\n{{options}}{{after-help}}",
        list_of_commands(&program),
        heading(&program, "Options")
    );
    arrange(program, "leaselab").help_template(template)
}

/// Replaces the list of all commands by the first screen. The help of each command stays.
pub(crate) fn with_first_screen(program: Command) -> Command {
    let line = |line: &str| line.strip_suffix(':').map_or(line.to_owned(), |title| heading(&program, title)) + "\n";
    let first_screen = FIRST_SCREEN.lines().map(line).collect::<String>();
    program.override_help(first_screen)
}

/// Returns the command line with the help for `-h`.
pub(crate) fn brief(program: Command) -> Command {
    with_first_screen(program).mut_subcommands(|command| {
        let path = format!("leaselab {}", command.get_name());
        match BRIEF.iter().find(|(name, _)| *name == command.get_name()) {
            Some((_, kept)) => shorten(command, &path, kept),
            None => arrange(command, &path),
        }
    })
}

/// Hides all options but the `kept` ones, and the examples that need a hidden one.
fn shorten(command: Command, path: &str, kept: &str) -> Command {
    let is_kept = |long: &str| kept.split(' ').any(|name| name == long);
    let is_comment = |line: &str| line.starts_with('#');
    let all = examples(path).collect::<Vec<_>>();
    let blocks = all.chunk_by(|line, next| is_comment(line) || !is_comment(next)).filter(|block| {
        block.iter().flat_map(|line| line.split(' ')).filter_map(|word| word.strip_prefix("--")).all(is_kept)
    });
    let after = after_options(&command, blocks.flatten().copied());
    command.after_help(format!("{after}\n\nAll options: {path} --help")).mut_args(|option| {
        let is_shown = option.get_long().is_none_or(is_kept);
        option.hide(!is_shown)
    })
}

/// Returns the end of a help: the examples, and the command's own notes.
fn after_options(command: &Command, examples: impl Iterator<Item = &'static str>) -> String {
    let mut after = heading(command, "Examples") + "\n";
    after.extend(examples.map(|line| format!("  {line}\n")));
    if let Some(notes) = command.get_after_help() {
        let _ = write!(after, "\n{notes}");
    }
    after.trim_end().to_owned()
}

/// Arranges the help of a command and of its subcommands. `path` has the words that call it.
fn arrange(mut command: Command, path: &str) -> Command {
    let name = command.get_name().to_owned();
    // clap shows the groups in the order of their first options, and `mut_arg` moves an option to the end.
    for (group, _) in OPTIONS {
        let members = command.get_arguments().filter(|option| group_of(&name, option) == Some(group));
        for id in members.map(|option| option.get_id().clone()).collect::<Vec<_>>() {
            command = command.mut_arg(id, |option| option.help_heading(group));
        }
    }
    let after = after_options(&command, examples(path));
    command.after_help(after).mut_subcommands(|inner| {
        let path = format!("{path} {}", inner.get_name());
        arrange(inner, &path)
    })
}

/// Returns the group of an option of a command. `None` for a positional argument, and for "Options".
fn group_of(command: &str, option: &Arg) -> Option<&'static str> {
    let name = option.get_long().map(str::to_owned).or(option.get_short().map(String::from))?;
    let usual = OPTIONS.iter().find(|(_, names)| names.split(' ').any(|member| member == name));
    let exception = EXCEPTIONS.iter().find(|(of, member, _)| (*of, *member) == (command, &name));
    exception.map_or(usual.map(|(group, _)| *group), |(.., group)| *group)
}

/// Returns the lines of the examples of a command. `path` has the words that call it.
fn examples(path: &str) -> impl Iterator<Item = &'static str> {
    let title = format!("[{path}]");
    EXAMPLES.lines().skip_while(move |line| *line != title).skip(1).take_while(|line| !line.is_empty())
}

/// Writes a heading as clap does.
fn heading(command: &Command, title: &str) -> String {
    let style = command.get_styles().get_header();
    format!("{style}{title}:{style:#}")
}

/// Lists the commands of the program in their groups.
fn list_of_commands(program: &Command) -> String {
    let width = program.get_subcommands().map(|command| command.get_name().len()).max().unwrap_or(0);
    let style = program.get_styles().get_literal();
    let mut text = String::new();
    for (group, names) in COMMANDS {
        let _ = writeln!(text, "{}", heading(program, group));
        for name in names {
            // clap adds the command `help` only later.
            let about = program.find_subcommand(name).and_then(Command::get_about);
            let about = about.map_or("Print this text, or the help of a command".to_owned(), ToString::to_string);
            let lines = labelled(&format!("  {name:width$}  "), &about);
            text += &lines.replacen(name, &format!("{style}{name}{style:#}"), 1);
        }
        text.push('\n');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a command and all commands below it, each with the words that call it.
    fn all(command: &Command, path: &str) -> Vec<(String, Command)> {
        let inner = command.get_subcommands().flat_map(|inner| all(inner, &format!("{path} {}", inner.get_name())));
        inner.chain([(path.to_owned(), command.clone())]).collect()
    }

    #[test]
    fn each_command_is_in_one_group() {
        let mut listed = COMMANDS.iter().flat_map(|(_, names)| *names).copied().collect::<Vec<_>>();
        let program = crate::command();
        let mut defined = program.get_subcommands().map(Command::get_name).chain(["help"]).collect::<Vec<_>>();
        listed.sort_unstable();
        defined.sort_unstable();
        assert_eq!(listed, defined);
    }

    #[test]
    fn no_group_of_options_is_long() {
        for (path, command) in all(&crate::command(), "leaselab") {
            let shown = || command.get_arguments().filter(|option| !option.is_positional() && !option.is_hide_set());
            for option in shown() {
                let group = option.get_help_heading();
                let members = shown().filter(|other| other.get_help_heading() == group).count();
                assert!(members <= 7, "{path}: {members} options in {group:?}");
            }
        }
    }

    #[test]
    fn each_command_states_its_exit_status() {
        for (path, command) in all(&crate::command(), "leaselab").iter().filter(|(_, it)| !it.has_subcommands()) {
            assert!(command.get_after_help().is_some_and(|it| it.to_string().contains("\nExit status: 0 ")), "{path}");
        }
    }

    #[test]
    fn each_command_has_examples_that_it_accepts() {
        let mut program = crate::command();
        let commands = all(&program, "leaselab");
        assert_eq!(EXAMPLES.lines().filter(|line| line.starts_with('[')).count(), commands.len());
        for (path, _) in commands {
            assert!(examples(&path).any(|line| line.contains(&path)), "{path} has no example");
            for line in examples(&path).filter(|line| !line.starts_with('#')) {
                assert!(line.len() <= 98, "clap would break {line}");
                let call = line.split(" | ").find(|part| part.starts_with("leaselab ")).expect(line);
                let words = call.split(' ').take_while(|word| *word != ">");
                if let Err(error) = program.try_get_matches_from_mut(words) {
                    assert!(!error.use_stderr(), "{line}: {error}");
                }
            }
        }
    }
}
