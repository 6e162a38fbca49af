//! Errors that the user can correct: bad arguments and bad files. One line says where, what was expected, and what was
//! found.

use images::ImageError;
use lease_core::printable::shown;
use scenarios::BadScenario;
use std::fmt;
use std::io;

/// An error of the user. The exit status is 2.
#[derive(Debug)]
pub struct Misuse(String);

impl Misuse {
    /// Creates the error from one sentence. Joins its lines and escapes unsafe characters, so that text quoted from a
    /// file cannot break the line.
    pub fn new(what: impl fmt::Display) -> Misuse {
        Misuse(shown(&what.to_string().lines().collect::<Vec<_>>().join(" ")).to_string())
    }
}

impl fmt::Display for Misuse {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Returns an error of the operating system in plain words, such as `no space left on device`.
pub fn plain(error: &io::Error) -> String {
    let text = error.to_string();
    // Drop the number at the end, and begin in lower case.
    let text = text.split(" (os error").next().unwrap_or_default();
    let mut chars = text.chars();
    chars.next().map_or_else(String::new, |first| first.to_lowercase().chain(chars).collect())
}

impl From<BadScenario> for Misuse {
    fn from(error: BadScenario) -> Misuse {
        Misuse::new(error)
    }
}

impl From<ImageError> for Misuse {
    fn from(error: ImageError) -> Misuse {
        Misuse::new(error)
    }
}
