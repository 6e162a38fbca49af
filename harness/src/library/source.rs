//! The forms in which a test names its scenario.

use crate::internal::misuse::Misuse;
use scenarios::Scenario;
use scenarios::origin::{is_own, parse_stored, with_text};
use std::path::{Path, PathBuf};

/// What to test. You need not name this type, because each of these converts into it:
///
/// * A string of several lines is the text of a scenario. So is one line with ` = `, unless a file has that name.
/// * Any other string, or a path, means what it means on the command line: the name of a built-in scenario, a file or a
///   folder. `cargo test` runs in the folder of your package.
/// * A [`Scenario`] must be as its text says, because only the text can repeat a failure.
#[derive(Clone, Debug)]
pub struct Source(Form);

#[derive(Clone, Debug)]
enum Form {
    Word(String),
    Text(String),
    Parsed(Box<Scenario>),
}

impl From<&str> for Source {
    fn from(text: &str) -> Source {
        let is_text = text.contains('\n') || text.contains(" = ") && !Path::new(text).exists();
        Source(if is_text { Form::Text(text.to_owned()) } else { Form::Word(text.to_owned()) })
    }
}

impl From<&Path> for Source {
    fn from(path: &Path) -> Source {
        Source(Form::Word(path.to_string_lossy().into_owned()))
    }
}

impl From<Scenario> for Source {
    fn from(scenario: Scenario) -> Source {
        Source(Form::Parsed(Box::new(scenario)))
    }
}

impl From<String> for Source {
    fn from(text: String) -> Source {
        text.as_str().into()
    }
}

impl From<&String> for Source {
    fn from(text: &String) -> Source {
        text.as_str().into()
    }
}

impl From<PathBuf> for Source {
    fn from(path: PathBuf) -> Source {
        path.as_path().into()
    }
}

impl From<&PathBuf> for Source {
    fn from(path: &PathBuf) -> Source {
        path.as_path().into()
    }
}

impl From<&Scenario> for Source {
    fn from(scenario: &Scenario) -> Source {
        scenario.clone().into()
    }
}

/// Sources, sorted by where their scenarios are.
pub(super) struct Given {
    /// As on a command line.
    pub(super) words: Vec<String>,
    pub(super) in_memory: Vec<Scenario>,
}

impl Given {
    pub(super) fn of(sources: &[Source]) -> Result<Given, Misuse> {
        let mut given = Given { words: Vec::new(), in_memory: Vec::new() };
        for (number, Source(form)) in (1..).zip(sources) {
            match form {
                Form::Word(word) => given.words.push(word.clone()),
                Form::Text(text) => {
                    let name = if sources.len() == 1 { "scenario".to_owned() } else { format!("scenario-{number}") };
                    given.in_memory.push(Scenario::parse(&name, &format!("{name}.toml"), text)?);
                }
                Form::Parsed(scenario) => {
                    let mut read = with_text(scenario, &scenario.text)?;
                    if scenarios::include::inclusion(scenario).is_some() {
                        read = Scenario { remarks: scenario.remarks.clone(), ..read.with_lines_of(scenario) };
                    }
                    if read != **scenario && Scenario::named(&scenario.name).as_ref() != Some(scenario) {
                        return Err(Misuse::new(format_args!(
                            "{}: expected a scenario that matches its text, found changed fields. Edit the text",
                            scenario.file
                        )));
                    }
                    // A built-in scenario that the caller has renamed is the caller's.
                    let Scenario { name, file, text, .. } = &**scenario;
                    let stored = parse_stored(name, file, text)?;
                    given.in_memory.push(if is_own(&stored) { stored } else { (**scenario).clone() });
                }
            }
        }
        Ok(given)
    }

    /// Returns the file that the command about a failure of `scenario` needs, with a sentence. Empty: it needs none.
    pub(super) fn file_to_save(&self, scenario: &Scenario) -> String {
        match self.in_memory.iter().find(|given| given.file == scenario.file && is_own(given)) {
            Some(given) => {
                format!("For the first command, save this as {}:\n\n{}\n", given.file, given.text.trim_end())
            }
            None => String::new(),
        }
    }
}
