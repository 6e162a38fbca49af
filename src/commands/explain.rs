//! `explain`: explains a result code, a signal, a log line or a question, with what happens next and what to do. Also
//! explains the names that leaselab prints, such as properties and behaviours.

use crate::arguments::json::JsonOption;
use crate::arguments::names::{self, Kind, Name};
use crate::arguments::seconds;
use crate::terminal::screen::Screen;
use ::explain::procedures::{self, Names};
use ::explain::table::{self, Severity};
use ::explain::{Answer, Explainer, Explanation, Unknown, text, vocabulary};
use clap::Args;
use harness::internal::misuse::Misuse;
use inputs::Source;
use std::ffi::OsString;
use std::io::IsTerminal as _;
use std::path::Path;

#[derive(Args, Debug)]
#[command(after_help = "Exit status: 0 explained, 2 misuse, 3 not recognised.")]
pub(crate) struct Arguments {
    /// A result code, a signal, a verbatim log line, a question, or a name from `leaselab list`; - reads lines from
    /// standard input
    #[arg(value_name = "WORDS", required = true, allow_negative_numbers = true)]
    words: Vec<OsString>,
    /// The io_timeout of the lockspace in seconds; by default what the lines state, or 10
    #[arg(long, value_name = "N", value_parser = seconds::<u32>(1..=255))]
    io_timeout: Option<u32>,
    /// The watchdog timeout of the host in seconds; by default what the lines state, or 60
    #[arg(long, value_name = "SECONDS", value_parser = seconds::<u32>(10..=600))]
    watchdog: Option<u32>,
    /// Describe a scenario in full, with its expected results and the evidence for them
    #[arg(short, long)]
    verbose: bool,
    #[command(flatten)]
    json: JsonOption,
}

/// Removes punctuation after a negative number, as in a question that contains `-202,`. With the comma, the argument
/// parser would take the number for an unknown option. Other words stay unchanged.
pub(crate) fn without_comma(word: OsString) -> OsString {
    let bare = word.to_str().map(|text| text.trim_end_matches([',', ';', ':', '.', '?', '!']));
    let code = bare.filter(|bare| bare.starts_with('-') && bare.parse::<i32>().is_ok()).map(OsString::from);
    code.unwrap_or(word)
}

/// Runs `leaselab explain`: explains the words, or the lines on standard input. Returns the exit status: 0 explained, 3
/// not recognised.
pub(crate) fn run(arguments: &Arguments, screen: &mut Screen) -> Result<u8, Misuse> {
    let mut words = arguments.words.iter().map(|word| word.to_string_lossy()).collect::<Vec<_>>();
    // In `explain I-EX --json -`, the dash asks for standard output, as in other commands.
    if arguments.json.is_printed() && words.len() > 1 {
        words.pop_if(|word| word == "-");
    }
    let source = match &words[..] {
        [one] if one == "-" && std::io::stdin().is_terminal() => {
            return Err(Misuse::new("standard input: expected lines from a file or a pipe, found a terminal"));
        }
        [one] if one == "-" => Source::file(Path::new("-"), None),
        // If each argument has several words, the user has quoted whole lines.
        lines if lines.iter().all(|line| line.trim().contains(' ')) => {
            Source::text("the arguments", None, lines.join("\n"))
        }
        words => Source::text("the arguments", None, words.join(" ")),
    };
    let mut explainer = Explainer::new(arguments.io_timeout).with_watchdog(arguments.watchdog);
    explainer.read(&source).map_err(Misuse::new)?;
    let mut answer = explainer.answer();
    if words != ["-"] {
        let in_full = arguments.verbose || arguments.json.is_printed() || arguments.json.file().is_some();
        add_names(&words.join(" "), in_full, &mut answer);
        add_settings(&words.join(" "), in_full, &mut answer);
    }
    let is_recognised = answer.is_recognised();
    // A single argument that names a file was probably meant as input.
    if !is_recognised
        && let [word] = &arguments.words[..]
        && Path::new(word).is_file()
    {
        let file = text::safe(&word.to_string_lossy());
        return Err(Misuse::new(format_args!("{file} is a file: leaselab explain - < {file} explains its lines")));
    }
    arguments.json.put(&answer, screen)?;
    if !arguments.json.is_printed() {
        let text = text::answer(&answer);
        screen.say(&text)?;
        if is_recognised && !screen.is_quiet {
            screen.say(&vocabulary::definitions(&text, &subject_of(&words.join(" "))))?;
        }
    }
    Ok(if is_recognised { 0 } else { 3 })
}

/// Adds the meanings of the names that the user asks for to an answer. If there is still nothing to explain, suggests a
/// similar name. `in_full`: whether to give whole meanings instead of summaries.
fn add_names(question: &str, in_full: bool, answer: &mut Answer) {
    let subject = subject_of(question);
    let names = names::candidates(&spellings(&subject).into_iter().chain(words_of(&subject)).collect::<Vec<_>>());
    let found = names_in(question, &names, answer.explanations.is_empty());
    // The words of a name such as `vm-host-shut-down` can match a question by chance.
    if found.iter().any(|name| !matches!(name.kind, Kind::Term | Kind::Recipe)) {
        answer.explanations.retain(|explanation| explanation.source != table::Source::Question);
    }
    if !found.is_empty() {
        // With one line for all explanations, the text does not repeat the question above each.
        let line = answer.explanations.first().map_or_else(|| text::safe(question), |first| first.line.clone());
        for name in found {
            let meaning = name.summary.as_ref().filter(|_| !in_full).unwrap_or(&name.meaning);
            // What a word means comes before the answers that do not have it in their title.
            let is_aside = |other: &Explanation| {
                other.source == table::Source::Question && other.title.is_none_or(|title| !title.contains(&name.name))
            };
            let place = match answer.explanations.iter().position(is_aside) {
                Some(first) if name.kind == Kind::Term && spellings(&subject).contains(&name.name.as_str()) => first,
                _ => answer.explanations.len(),
            };
            answer
                .explanations
                .insert(place, explanation(name, meaning, [name.kind.words()[0], name.kind.id()], &line));
        }
        answer.unknown = Unknown::default();
    } else if answer.explanations.is_empty() {
        // Many keys are common words, so a key is the answer only if nothing else is.
        if let Some(key) = names::scenario_key(&subject) {
            answer.explanations.push(explanation(&key, &key.meaning, ["scenario format"; 2], &text::safe(question)));
            answer.unknown = Unknown::default();
            return;
        }
        if !names::host_settings(&subject).is_empty() {
            return;
        }
        let names = names::all();
        let near = scenarios::nearest(&subject, names.iter().map(|name| name.name.as_str()));
        answer.unknown.nearest.splice(0..0, near.map(str::to_owned));
        let catalogue = names.iter().filter(|name| matches!(name.kind, Kind::Scenario | Kind::Procedure));
        let found = ::explain::search(question, catalogue.map(|name| (name.name.as_str(), name.meaning.as_str())));
        answer.unknown.nearest.extend(found.into_iter().take(3).map(|name| format!("leaselab explain {name}")));
    }
}

/// Adds the settings of hosts that the user asks for to an answer. `in_full`: whether to name their sources.
fn add_settings(question: &str, in_full: bool, answer: &mut Answer) {
    let line = answer.explanations.first().map_or_else(|| text::safe(question), |first| first.line.clone());
    for name in names::host_settings(&subject_of(question)) {
        let meaning = name.summary.as_ref().filter(|_| !in_full).unwrap_or(&name.meaning);
        answer.explanations.push(explanation(&name, meaning, ["setting"; 2], &line));
        answer.unknown = Unknown::default();
    }
}

/// Returns those of the `names` that a question is about. `by_words`: whether single words of the question count, if it
/// is no name as a whole.
fn names_in<'a>(question: &str, names: &'a [Name], by_words: bool) -> Vec<&'a Name> {
    let subject = subject_of(question);
    let called = |word: &str| names.iter().filter(|name| name.is_called(word)).collect::<Vec<_>>();
    let as_whole = spellings(&subject).into_iter().map(called).find(|found| !found.is_empty());
    if as_whole.is_some() || !by_words {
        return as_whole.unwrap_or_default();
    }
    // There may be several names, or a line of leaselab about a property. Other names are too common as words.
    let words = words_of(&subject).map(called).collect::<Vec<_>>();
    let are_all_names = words.iter().all(|names| !names.is_empty());
    words.into_iter().flatten().filter(|name| are_all_names || name.kind == Kind::Property).collect()
}

fn words_of(subject: &str) -> impl Iterator<Item = &str> {
    subject.split_whitespace().map(|word| word.trim_matches(|char: char| !char.is_alphanumeric()))
}

/// Returns a subject, and the singulars that it may be the plural of.
fn spellings(subject: &str) -> Vec<&str> {
    [Some(subject), subject.strip_suffix('s'), subject.strip_suffix("es")].into_iter().flatten().collect()
}

/// Returns what a question is about, in lower case: `ballot` for "What is a ballot?".
fn subject_of(question: &str) -> String {
    const BEFORE: [&str; 8] = ["what", "what's", "is", "are", "does", "a", "an", "the"];
    let question = question.trim_matches([' ', '?', '.', ',', ':', '`']).to_lowercase();
    let words = question.split_whitespace().skip_while(|word| BEFORE.contains(word));
    words.filter(|word| *word != "mean").collect::<Vec<_>>().join(" ")
}

/// Explains a name in the form that messages have. `kind` says what it names, and `line` is the user's question.
fn explanation(name: &Name, meaning: &str, [kind, kind_id]: [&str; 2], line: &str) -> Explanation {
    // An `Explanation` takes some texts only as constants. These few stay in memory until the command ends.
    let lasting = |text: &str| &*text.to_owned().leak();
    let procedure = procedures::named(&name.name).filter(|_| name.kind == Kind::Procedure);
    Explanation {
        id: lasting(&format!("{kind_id}-{}", name.name).replace(' ', "-")),
        source: table::Source::Question,
        severity: Severity::Routine,
        count: 1,
        line: line.to_owned(),
        host: None,
        earlier: Vec::new(),
        unknown_ending: None,
        title: None,
        code: None,
        signal: None,
        name: Some(lasting(&name.name)),
        means: format!("{} ({kind}): {meaning}", name.name),
        next: None,
        advice: name.advice.clone(),
        procedures: procedure.iter().map(|procedure| procedure.instructions(&Names::default())).collect(),
        see: name.commands.iter().map(|(command, shows)| (lasting(command), *shows)).collect(),
        io_timeout: None,
        watchdog: None,
        sequel: None,
        clock: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn each_name_is_found_by_all_its_spellings() {
        let (names, mut program) = (names::all(), crate::command());
        for name in &names {
            for word in name.synonyms.iter().chain([&name.name]) {
                let found = names_in(word, &names, true);
                assert!(found.iter().any(|found| std::ptr::eq(*found, name)), "{word}");
            }
            for (command, _) in &name.commands {
                assert!(program.try_get_matches_from_mut(command.split(' ')).is_ok(), "{command}");
            }
        }
        assert!(Kind::ALL.iter().all(|kind| names.iter().any(|name| name.kind == *kind)));
    }
}
