//! Words the errors of the argument parser, clap, as one line each: what is wrong, what was probably meant, and which
//! help tells more. clap's own text has several paragraphs, and advice for programs that take any text.

use clap::Command;
use clap::error::{ContextKind, ContextValue, Error, ErrorKind};
use harness::internal::input::guesses;
use harness::internal::misuse::Misuse;
use std::error::Error as _;
use std::ffi::OsString;
use std::num::{IntErrorKind, ParseFloatError, ParseIntError};

/// The options of earlier releases that the help does not show, each with its present name.
const HIDDEN_SPELLINGS: [(&str, &str); 2] = [("--threads", "--jobs"), ("--except", "--without")];

/// Describes an error in a command line. `words` are its arguments, and `program` is its definition.
pub(crate) fn misuse(error: &Error, words: &[OsString], program: &Command) -> Misuse {
    let (path, command) = command_of(words, program);
    let all = |kind| match error.get(kind) {
        Some(ContextValue::String(one)) => vec![one.clone()],
        Some(ContextValue::Strings(several)) => several.clone(),
        _ => Vec::new(),
    };
    let (argument, value) = (all(ContextKind::InvalidArg).join(" and "), all(ContextKind::InvalidValue).concat());
    let possible = || match all(ContextKind::ValidValue).join(", ") {
        values if values.is_empty() => values,
        values => format!(": expected one of {values}"),
    };
    let commands = || command.get_subcommands().map(Command::get_name).collect::<Vec<_>>().join(", ");
    let what = match error.kind() {
        ErrorKind::UnknownArgument => format!("unexpected argument '{argument}'"),
        ErrorKind::InvalidSubcommand => {
            let known = if path.is_empty() { String::new() } else { format!(": expected one of {}", commands()) };
            format!("unrecognized subcommand '{}'{known}", all(ContextKind::InvalidSubcommand).concat())
        }
        ErrorKind::MissingSubcommand | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => {
            format!("expected one of the subcommands {}, found none", commands())
        }
        ErrorKind::InvalidValue if value.is_empty() => format!("'{argument}' needs a value{}", possible()),
        ErrorKind::InvalidValue => format!("invalid value '{value}' for '{argument}'{}", possible()),
        ErrorKind::ValueValidation => {
            let why = error.source().map_or(String::new(), |why| format!(": {}", expectation(why)));
            format!("invalid value '{value}' for '{argument}'{why}")
        }
        ErrorKind::TooManyValues => format!("unexpected value '{value}' for '{argument}'"),
        ErrorKind::MissingRequiredArgument => {
            let missing = all(ContextKind::InvalidArg);
            format!(
                "missing {}",
                missing.iter().map(|name| name.trim_end_matches("...")).collect::<Vec<_>>().join(", ")
            )
        }
        ErrorKind::ArgumentConflict => match all(ContextKind::PriorArg).join("' or '") {
            other if other == argument => format!("'{argument}' cannot be used twice"),
            other if other.is_empty() => format!("'{argument}' cannot be used with the other arguments"),
            other => format!("'{argument}' cannot be used with '{other}'"),
        },
        other => other.as_str().unwrap_or("cannot read the arguments").to_owned(),
    };
    // clap lists the most similar word last.
    let similar = [ContextKind::SuggestedSubcommand, ContextKind::SuggestedArg, ContextKind::SuggestedValue];
    let similar = similar.into_iter().find_map(|kind| all(kind).pop());
    let elsewhere =
        (error.kind() == ErrorKind::UnknownArgument).then(|| place_of(&argument, command, program)).flatten();
    // clap also suggests the hidden spellings. Their present names are no help with an option of another command.
    let present = |word: String| match HIDDEN_SPELLINGS.iter().find(|(hidden, _)| *hidden == word) {
        Some((_, name)) => elsewhere.is_none().then(|| (*name).to_owned()),
        None => Some(word),
    };
    let similar = similar.and_then(present).map(|word| format!(" (did you mean {word}?)"));
    let guess = match error.kind() {
        ErrorKind::UnknownArgument => guesses::hint(&argument),
        ErrorKind::InvalidSubcommand => guesses::hint(&all(ContextKind::InvalidSubcommand).concat()),
        _ => None,
    };
    let hint = guess.unwrap_or_else(|| similar.into_iter().chain(elsewhere).collect());
    Misuse::new(format_args!("{what}{hint}. See: leaselab help{path}"))
}

/// Returns the command that the arguments call, and its words, each after a blank.
fn command_of<'a>(words: &[OsString], program: &'a Command) -> (String, &'a Command) {
    words.iter().fold((String::new(), program), |(path, command), word| match command.find_subcommand(word) {
        Some(inner) => (format!("{path} {}", inner.get_name()), inner),
        None => (path, command),
    })
}

/// Says what a value must be. The errors of Rust's own number parsers do not.
fn expectation(why: &(dyn std::error::Error + 'static)) -> String {
    match why.downcast_ref::<ParseIntError>().map(ParseIntError::kind) {
        Some(IntErrorKind::PosOverflow) => "expected a smaller number".to_owned(),
        Some(_) => "expected a whole number such as 10".to_owned(),
        None if why.is::<ParseFloatError>() => "expected a number such as 0.5".to_owned(),
        None => why.to_string(),
    }
}

/// Says where an option belongs that was unexpected in a call of `called`, as the end of an error. `None` if no command
/// has it.
fn place_of(option: &str, called: &Command, program: &Command) -> Option<String> {
    let is_it = |known: &clap::Arg| {
        let spellings =
            [known.get_long().map(|long| format!("--{long}")), known.get_short().map(|short| format!("-{short}"))];
        !known.is_hide_set() && spellings.contains(&Some(option.to_owned()))
    };
    if called.get_arguments().any(is_it) {
        return Some(format!("; it must come after {}", called.get_name()));
    }
    let commands = program.get_subcommands().filter(|command| command.get_arguments().any(is_it));
    let names = commands.map(Command::get_name).collect::<Vec<_>>();
    (!names.is_empty()).then(|| format!("; it is an option of {}", names.join(", ")))
}
