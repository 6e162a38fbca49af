//! A failure in the code of a user, or of an invariant that the user has stated. `Verdict` can get no new variant, so such a
//! failure is a failed assertion whose message has the form that this module writes and reads.

use crate::panics::Panic;

const TAG: &str = "the user's ";
/// A trace has the message in one line.
const CHARS_MAX: usize = 1_000;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum UserFailure<'a> {
    Violated {
        invariant: &'a str,
    },
    InvariantPanicked {
        invariant: &'a str,
        location: &'a str,
    },
    /// The code that drives the run has panicked or returned an error.
    Test,
}

impl<'a> UserFailure<'a> {
    /// Reads the message of a failed assertion, or the text of its verdict. `None`: it is not the user's.
    pub fn of(message: &'a str) -> Option<UserFailure<'a>> {
        let rest = message.strip_prefix(TAG)?;
        let Some((invariant, rest)) = rest.strip_prefix("invariant \"").and_then(|rest| rest.split_once("\" ")) else {
            return Some(UserFailure::Test);
        };
        Some(match rest.strip_prefix("panicked at ").and_then(|rest| rest.split_once(": ")) {
            Some((location, _)) => UserFailure::InvariantPanicked { invariant, location },
            None => UserFailure::Violated { invariant },
        })
    }

    pub fn invariant(self) -> Option<&'a str> {
        match self {
            UserFailure::Violated { invariant } | UserFailure::InvariantPanicked { invariant, .. } => Some(invariant),
            UserFailure::Test => None,
        }
    }
}

pub(crate) fn violated(invariant: &str) -> String {
    message(&format!("invariant \"{invariant}\" is violated"))
}

pub(crate) fn invariant_panicked(invariant: &str, panic: &Panic) -> String {
    message(&format!("invariant \"{invariant}\" {panic}"))
}

/// `what` continues the words "the user's test".
pub fn of_test(what: &str) -> String {
    message(&format!("test {what}"))
}

fn message(what: &str) -> String {
    let words = what.split(char::is_control).map(str::trim).filter(|line| !line.is_empty());
    let line = words.collect::<Vec<_>>().join(" ");
    format!("{TAG}{}", line.chars().take(CHARS_MAX).collect::<String>().trim_end())
}
