//! `--json` of `doctor`, `explain` and `list`. Released calls have an input after it, as in `doctor --json DISK`, so
//! its file is optional.

use crate::arguments::Force;
use crate::files::destination::{Content, Destination, is_standard_output};
use crate::terminal::screen::Screen;
use clap::Args;
use harness::internal::misuse::Misuse;
use serde::Serialize;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

#[derive(Args, Clone, Debug)]
pub(crate) struct JsonOption {
    /// Print JSON in place of the text, or write it to a file. A name that ends in .json needs no equals sign
    #[arg(long, value_name = "FILE", num_args = 0..=1, require_equals = true, default_missing_value = "-")]
    json: Option<PathBuf>,
    #[command(flatten)]
    force: Force,
}

impl JsonOption {
    /// Whether the JSON takes the place of the text.
    pub(crate) fn is_printed(&self) -> bool {
        self.json.as_deref().is_some_and(is_standard_output)
    }

    pub(crate) fn file(&self) -> Option<&Path> {
        self.json.as_deref().filter(|path| !is_standard_output(path))
    }

    /// Prints or writes the JSON, if the user has asked for it.
    pub(crate) fn put(&self, value: &impl Serialize, screen: &mut Screen) -> Result<(), Misuse> {
        let text = || serde_json::to_string_pretty(value).map_err(Misuse::new);
        match Destination::of(self.file(), Content::Json, self.force)? {
            Some(file) => file.write_text(&(text()? + "\n")),
            None if self.is_printed() => screen.say_json(&text()?),
            None => Ok(()),
        }
    }
}

/// Turns `--json NAME.json` into `--json=NAME.json`, which is the same for all other commands. For `doctor`, an
/// existing file stays an input, unless it is an earlier output.
pub(crate) fn join_file(words: &mut Vec<OsString>) {
    let Some(at) = words.iter().take_while(|word| *word != "--").position(|word| word == "--json") else { return };
    let Some(file) = words.get(at + 1).map(Path::new) else { return };
    let is_input = || words[..at].iter().any(|word| word == "doctor") && file.exists() && !Content::Json.is_at(file);
    let is_option = file.as_os_str().as_encoded_bytes().starts_with(b"-");
    if file.extension().is_some_and(|end| end == "json") && !is_option && !is_input() {
        let file = words.remove(at + 1);
        words[at].extend(["=".into(), file]);
    }
}
