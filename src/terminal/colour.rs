//! Decides whether output has colours, and which. Headlines and the prefix of errors have that of their severity.
//! Titles and the numbers of steps are bold, and commands cyan.

use clap::ValueEnum;
use reports::account::Severity;
use reports::outcome;
use reports::results::CheckResult;
use std::ffi::OsString;
use std::ops::Range;

/// Ends a colour.
pub(crate) const RESET: &str = "\x1b[0m";
pub(crate) const BOLD: &str = "\x1b[1m";
const COMMAND: &str = "\x1b[36m";

/// The argument of `--color`.
#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum When {
    #[default]
    Auto,
    Always,
    Never,
}

impl When {
    /// Finds the last `--color` in a command line. This does not need the parser, because help and the parser's own
    /// errors have colours, too.
    pub(crate) fn among(words: &[OsString]) -> When {
        let words = words.iter().filter_map(|word| word.to_str()).take_while(|word| *word != "--");
        let words = words.flat_map(|word| word.splitn(2, '=')).collect::<Vec<_>>();
        let option = words.windows(2).rfind(|pair| ["--color", "--colour"].contains(&pair[0]));
        option.and_then(|pair| When::from_str(pair[1], true).ok()).unwrap_or_default()
    }

    /// Whether an output gets colours. By default, a terminal does, unless `NO_COLOR` is set or `TERM` is `dumb`.
    pub(crate) fn applies(self, is_terminal: bool) -> bool {
        let variable = |name| std::env::var_os(name).unwrap_or_default();
        match self {
            When::Auto => is_terminal && variable("NO_COLOR").is_empty() && variable("TERM") != "dumb",
            When::Always => true,
            When::Never => false,
        }
    }
}

/// Returns the control sequence that begins bold text in red, yellow or green.
pub(crate) fn of(severity: Severity) -> &'static str {
    match severity {
        Severity::Bad => "\x1b[1;31m",
        Severity::Warning => "\x1b[1;33m",
        Severity::Good => "\x1b[1;32m",
    }
}

/// Returns the parts of a paragraph that stand out, each with its control sequence: the number and the time of a step,
/// a command at the end, or commands in backticks. `wrapped` is the paragraph in lines, and the ranges are within that.
pub(crate) fn accents(paragraph: &str, wrapped: &str) -> Vec<(Range<usize>, &'static str)> {
    let head = &wrapped[..wrapped.find(|char| !matches!(char, '0'..='9' | ' ' | '.' | ':')).unwrap_or(0)];
    if let Some((step, _)) = head.rsplit_once("  ").filter(|(step, _)| step.contains(". ") && step.contains(':')) {
        return vec![(0..step.len(), BOLD)];
    }
    let command = text::wrap::command_start(paragraph).map(|start| &paragraph[start..]);
    if let Some(before) = command.and_then(|command| wrapped.trim_end().strip_suffix(command)) {
        return vec![(before.len()..wrapped.trim_end().len(), COMMAND)];
    }
    let ticks = wrapped.match_indices('`').map(|(at, _)| at).collect::<Vec<_>>();
    ticks.as_chunks().0.iter().map(|&[open, close]| (open + 1..close, COMMAND)).collect()
}

/// Returns the severity of a headline about these results. The headline of a single result names its violation, which
/// is bad even if it is expected. That of several says whether they are as expected.
pub(crate) fn severity(judged: &[CheckResult]) -> Severity {
    match judged {
        [only] if only.property.is_some() => Severity::Bad,
        all => all.iter().map(outcome::severity).min().unwrap_or(Severity::Good),
    }
}

/// Returns the severity of a headline that reports a failure, a doubt, or neither.
pub(crate) fn severity_if(has_failed: bool, is_in_doubt: bool) -> Severity {
    match (has_failed, is_in_doubt) {
        (true, _) => Severity::Bad,
        (false, true) => Severity::Warning,
        (false, false) => Severity::Good,
    }
}
