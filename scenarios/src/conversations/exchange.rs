//! A line of a conversation that was carried out, with the expected answer and the one that came.

use super::command::{Line, Step};
use super::meaning;

/// A line with its answers.
#[derive(Clone, Debug)]
pub struct Exchange {
    /// The number of the line in its file.
    pub(super) number: usize,
    pub(super) line: Line,
    /// `None`: the line does not wait for an answer.
    pub expected: Option<String>,
    /// The answer, or the message of a crash.
    pub found: Result<String, String>,
    /// Whether another build has done the same.
    pub(super) is_allowed: bool,
}

impl Exchange {
    /// Whether the daemons have crashed, or have not given the expected answer.
    pub fn differs(&self) -> bool {
        let is_expected = |found: &String| self.expected.as_ref().is_none_or(|expected| expected == found);
        !self.is_allowed && !self.found.as_ref().is_ok_and(is_expected)
    }

    /// Also allows what another build did at this line. If the line differs even so, that build's answer becomes the
    /// expected one.
    pub fn allow(&mut self, other: &Exchange) {
        self.is_allowed = match (&self.found, &other.found) {
            // The stack that follows the first line differs between builds.
            (Err(own), Err(other)) => own.lines().next() == other.lines().next(),
            (own, other) => own == other,
        };
        if self.differs()
            && self.expected.is_some()
            && let Ok(answer) = &other.found
        {
            self.expected = Some(answer.clone());
        }
    }

    /// Names what the line looks at, as the beginning of a sentence.
    pub fn subject(&self) -> &'static str {
        match self.line.step {
            Step::Look(_) | Step::LookAtAll | Step::LookAtHost(_) => "What the daemons leave on disk",
            Step::Did(..) => "The I/O of a daemon",
            Step::Fate(_) => "The fate of a client process",
            Step::Hears(_) => "What a client hears from other hosts",
            _ => "The answer to a request",
        }
    }

    /// Returns sentences on how the answer differs from the expected one, and on the harm where that is known.
    pub fn meaning(&self) -> Vec<String> {
        match (&self.expected, &self.found) {
            (Some(expected), Ok(found)) => meaning::explain(&self.line.step, expected, found),
            _ => Vec::new(),
        }
    }

    /// Returns the command with the answer that came, and with the expected one if that differs.
    pub fn text(&self) -> String {
        let command = self.line.text.split(" =").next().unwrap_or_default();
        match (&self.expected, &self.found) {
            (_, Err(_)) => format!("{command}   <- the crash"),
            (None, _) => command.to_owned(),
            (Some(expected), Ok(found)) if self.differs() => format!("{command} = {found}   <- expected {expected}"),
            (_, Ok(found)) => format!("{command} = {found}"),
        }
    }
}
