//! Reads traces line by line. The lines need not be in memory: a trace may be too large for that.
//!
//! A trace is a recorded run. Its head has a summary, fields such as seed and verdict, and the scenario. Its body has
//! choices (actions with their times), marks (points at which a phase begins or the world is checked) and notes
//! (comments for people). The parent module shows the format.

use crate::trace::record::{Detail, stream_lines};
use crate::trace::run::Run;
use crate::trace::{BEYOND, BadTrace, Claim, Head, Line, Replay, Trace, VERSION, WITHIN, parse_limits, parse_moment};
use lease_core::mutants::Mutant;
use model::external::External;
use model::history::{Property, Symptom};
use model::setup::Setup;
use model::{Action, Instant};
use scenario_file::released;
use scenario_file::route::Route;
use scenario_file::scenario::Scenario;
use scenario_file::scenario::has_caw_by_default;
use scenario_run::case::Case;
use scenario_run::marks::Mark;
use scenario_run::outcome::Verdict;
use std::borrow::Cow;
use std::io::{self, Write};

/// The lines of a text in their order, without line ends. An error says in one sentence why reading has failed.
pub type TextLines<'a> = Box<dyn Iterator<Item = Result<Cow<'a, str>, String>> + 'a>;

pub(crate) fn lines_of(text: &str) -> TextLines<'_> {
    Box::new(text.split_terminator('\n').map(|line| Ok(Cow::Borrowed(line))))
}

/// A trace whose body stays in the file. The body is read again for each replay.
pub struct TraceFile<'a> {
    /// The name of the file in errors.
    file: String,
    /// Opens the file again, and returns its lines from the beginning.
    open: Box<dyn Fn() -> Result<TextLines<'a>, String> + 'a>,
    /// The trace without the lines of its body.
    head: Trace,
    /// How many lines of the file come before the body.
    head_line_count: usize,
}

impl<'a> TraceFile<'a> {
    /// Reads a trace to its end, and keeps only its head. `file` is its name in errors. `open` returns its lines from
    /// the beginning.
    ///
    /// # Errors
    ///
    /// One line that says where, what was expected and what was found.
    pub fn new(file: &str, open: impl Fn() -> Result<TextLines<'a>, String> + 'a) -> Result<TraceFile<'a>, BadTrace> {
        let lines = open().map_err(|what| BadTrace { file: file.to_owned(), line: 1, what })?;
        let mut reader = Reader::new(file, lines);
        let mut head = reader.read_head()?;
        let head_line_count = reader.next;
        let mut last = None;
        while let Some(line) = reader.read_line(&head.setup)? {
            last = Some(line).filter(|line| !line.is_blank()).or(last);
        }
        last.iter().for_each(|last| head.note_last_line(last));
        Ok(TraceFile { file: file.to_owned(), open: Box::new(open), head, head_line_count })
    }

    /// Supplies the real sanlock and wdmd for a replay. The file has only their version and checksum. `None`: the hosts
    /// run the engine.
    pub fn set_external(&mut self, programs: Option<External>) {
        self.head.scenario.external = programs;
    }

    /// Returns the name of the file in errors.
    pub(crate) fn name(&self) -> &str {
        &self.file
    }

    /// Returns the lines of the head as they are in the file.
    pub(crate) fn head_lines(&self) -> Result<Vec<String>, BadTrace> {
        let bad = |what| BadTrace { file: self.file.clone(), line: 1, what };
        let lines = (self.open)().map_err(bad)?.take(self.head_line_count);
        lines.map(|line| line.map(Cow::into_owned).map_err(bad)).collect()
    }

    /// Opens the file again, and returns a reader at the first line of the body.
    pub(crate) fn reader(&self) -> Result<Reader<'a>, BadTrace> {
        let lines = (self.open)().map_err(|what| BadTrace { file: self.file.clone(), line: 1, what })?;
        let mut reader = Reader::new(&self.file, lines);
        while reader.next < self.head_line_count && reader.ahead.is_some() {
            reader.advance();
        }
        Ok(reader)
    }
}

impl Run for TraceFile<'_> {
    fn head(&self) -> &Trace {
        &self.head
    }

    /// Reads the body of the file again, and passes its choices and marks to `take`, until `take` returns false. If a
    /// replay repeats the seed, passes those of the seed, so that all views of the trace show one run.
    fn lines(&self, take: &mut dyn FnMut(&Line) -> bool) -> Result<(), BadTrace> {
        if self.head.replay == Replay::BySeed && !self.head.lacks_code() {
            stream_lines(&self.head.case(), Detail::Binding, &mut (), &mut |line| take(&line));
            return Ok(());
        }
        let mut reader = self.reader()?;
        while let Some(line) = reader.read_line(&self.head.setup)? {
            if !matches!(line, Line::Note(_)) && !take(&line) {
                break;
            }
        }
        Ok(())
    }

    /// Writes the head, and copies the body from the file line by line.
    fn write(&self, out: &mut dyn Write) -> io::Result<()> {
        write!(out, "{}", Head(&self.head))?;
        let mut reader = self.reader().map_err(io::Error::other)?;
        while let Some(line) = reader.read_line(&self.head.setup).map_err(io::Error::other)? {
            writeln!(out, "{}", self.head.line_text(&line))?;
        }
        writeln!(out, "end")?;
        out.flush()
    }
}

/// Reads a trace from its first line to its last.
pub(crate) struct Reader<'a> {
    /// The name of the file in errors.
    file: String,
    /// The lines after `ahead`.
    lines: TextLines<'a>,
    /// The line that is read next. `None` after the last one.
    pub(crate) ahead: Option<Cow<'a, str>>,
    /// The index of the line in `ahead`, counted from 0.
    pub(crate) next: usize,
    /// Why `lines` could not supply the next line, if that has happened.
    failed: Option<String>,
    /// The time of the last choice or mark.
    now: Instant,
}

impl<'a> Reader<'a> {
    /// Creates a reader at the first line. `file` is the name in errors.
    pub(crate) fn new(file: &str, lines: TextLines<'a>) -> Reader<'a> {
        let mut reader =
            Reader { file: file.to_owned(), lines, ahead: None, next: 0, failed: None, now: Instant::START };
        reader.read_ahead();
        reader
    }

    /// Fetches the next line into `ahead`. If reading fails, keeps the reason, and the text seems to end.
    fn read_ahead(&mut self) {
        self.ahead = match self.lines.next() {
            Some(Ok(line)) => Some(line),
            Some(Err(why)) => {
                self.failed = Some(why);
                None
            }
            None => None,
        };
    }

    pub(crate) fn advance(&mut self) {
        self.next += 1;
        self.read_ahead();
    }

    /// Returns the next line without consuming it. `None`: the text has ended, or reading has failed.
    fn peek(&self) -> Option<&str> {
        self.ahead.as_deref()
    }

    /// Reads everything up to the empty line after the scenario, and returns the trace without its body. Also checks
    /// that the cluster fits the stated limits on faults.
    pub(crate) fn read_head(&mut self) -> Result<Trace, BadTrace> {
        // The summary, and the version of the format.
        let mut story = Vec::new();
        while let Some(line) = self.peek().and_then(|line| line.strip_prefix('#')) {
            story.push(line.strip_prefix(' ').unwrap_or(line).to_owned());
            self.advance();
        }
        let first = format!("leaselab trace {VERSION}");
        if self.peek() != Some(&first) {
            return Err(self.error_expecting(&format!("{first:?}")));
        }
        self.advance();

        // The fields, in their fixed order.
        let name = self.read_field("scenario", "a name", |text| (!text.is_empty()).then(|| text.to_owned()))?;
        let profile = self.read_field("profile", "sanlock_3_8_5 or hardened", |text| text.parse().ok())?;
        let external = match self.peek().is_some_and(|line| line.starts_with("sanlock ")) {
            true => Some(self.read_field("sanlock", "a version", |text| Some(External::named(text)))?),
            false => None,
        };
        let mutant = self.read_mutant()?;
        let has_caw = self.peek().is_some_and(|line| line.starts_with("leases "));
        if has_caw {
            self.read_field("leases", "caw", |text| (text == "caw").then_some(()))?;
        }
        let seed = self.read_field("seed", "a number", |text| text.parse().ok())?;
        let route = match self.peek().is_some_and(|line| line.starts_with("route ")) {
            true => self.read_field("route", "a route such as 0:1f-c2,840:7-9e", |text| text.parse().ok())?,
            false => Route::default(),
        };
        let claims = "holds, asserted or violated and a property";
        let verdict = self.read_field("verdict", claims, |text| match text {
            "holds" => Some(Claim::Holds),
            "asserted" => Some(Claim::Asserted),
            _ => Property::from_id(text.strip_prefix("violated ")?).map(Claim::Violated),
        })?;
        let symptom = match self.peek().is_some_and(|line| line.starts_with("symptom ")) {
            true => Some(self.read_field("symptom", "an id such as TwoOwnersOnTwoHosts", Symptom::from_id)?),
            false => None,
        };
        let failure = match self.peek().is_some_and(|line| line.starts_with("failure ")) {
            true => Some(self.read_field("failure", "a moment and what the user's code has found", |text| {
                let (at, what) = text.split_once(' ')?;
                Some(Verdict::Asserted { at: parse_moment(at)?, what: what.to_owned() })
                    .filter(|it| it.user_failure().is_some())
            })?),
            false => None,
        };
        let wanted = match self.peek().is_some_and(|line| line.starts_with("wanted ")) {
            true => Some(self.read_field("wanted", "a property", Property::from_id)?),
            false => None,
        };
        let replay = match self.peek().is_some_and(|line| line.starts_with("replay ")) {
            true => self.read_field("replay", "\"by seed\" or \"by actions, retest by seed\"", |text| {
                Replay::STATED.iter().find(|(words, _)| *words == text).map(|(_, way)| *way)
            })?,
            false => Replay::ByActions,
        };
        let digest = self.read_field("digest", "16 hexadecimal digits", |text| {
            (text.len() == 16).then(|| u64::from_str_radix(text, 16).ok())?
        })?;
        let actions = self.read_field("actions", "a number", |text| text.parse().ok())?;
        let limits_line = self.next;
        let is_of_first_release = self.peek().is_some_and(released::is_limits_of_first_release);
        let expected_limits = format!("\"{WITHIN}\" or \"{BEYOND}\" and budgets like \"crashes 1, cuts 2\"");
        let limits = self.read_field("limits", &expected_limits, parse_limits)?;

        // The scenario, which must keep the limits.
        let mut scenario = Scenario { external, ..self.read_scenario(&name)? };
        // A violation that the first release found under `hardened` needs the behaviours of that release.
        if is_of_first_release && profile == crate::ProfileName::Hardened && verdict != Claim::Holds {
            scenario = released::with_first_engine(scenario);
        }
        if has_caw {
            scenario = scenario.with_leases_of(crate::ProfileName::Sanlock51);
        } else if has_caw_by_default(&scenario, profile) {
            // Up to 0.3.0, such groups had classic leases under each profile.
            scenario = released::with_classic_groups(&scenario).map_err(|what| self.error_at(limits_line, what))?;
        }

        let mut case = Case::new(&scenario, profile, seed).with(mutant);
        case.limits = limits;
        if let Err(what) = case.setup.check(&limits) {
            return Err(self.error_at(limits_line, format!("limits that the scenario keeps: {what}")));
        }
        let (setup, lines) = (case.setup, Vec::new());
        Ok(Trace {
            story,
            scenario,
            profile,
            mutant,
            seed,
            verdict,
            wanted,
            digest,
            actions,
            limits,
            lines,
            setup,
            route,
            symptom,
            failure,
            replay,
            origin: super::Origin::Recorded,
        })
    }

    /// Reads the line that names the mutant (a deliberate bug) in all hosts. `None`: the head has no such line.
    fn read_mutant(&mut self) -> Result<Option<Mutant>, BadTrace> {
        if !self.peek().is_some_and(|line| line.starts_with("mutant ")) {
            return Ok(None);
        }
        if !cfg!(feature = "mutants") {
            return Err(self.error_expecting("an engine as it is (this program was built without the feature mutants)"));
        }
        self.read_field("mutant", "the name of a mutant (leaselab list)", Mutant::from_name).map(Some)
    }

    /// Reads one line of the head: `key`, and a value that `read` parses. `expected` describes the value in an error.
    fn read_field<T>(&mut self, key: &str, expected: &str, read: impl Fn(&str) -> Option<T>) -> Result<T, BadTrace> {
        let value = self.peek().and_then(|line| line.strip_prefix(key)?.strip_prefix(' '));
        match value.and_then(read) {
            Some(value) => {
                self.advance();
                Ok(value)
            }
            None => Err(self.error_expecting(&format!("\"{key}\" and {expected}"))),
        }
    }

    /// Reads the lines that begin with `|` and the empty line after them, and parses them as a scenario.
    fn read_scenario(&mut self, name: &str) -> Result<Scenario, BadTrace> {
        let lines_before = self.next;
        let mut text = String::new();
        while let Some(line) = self.peek().and_then(|line| line.strip_prefix('|')) {
            // A blank follows the bar, unless the line of the scenario is empty.
            let Some(line) = line.strip_prefix(' ').or_else(|| line.is_empty().then_some(line)) else {
                return Err(self.error_expecting("a line of the scenario: \"| \" and its text"));
            };
            text += line;
            text.push('\n');
            self.advance();
        }
        if text.is_empty() {
            return Err(self.error_expecting("the scenario, each line after \"| \""));
        }
        let scenario = scenario_file::origin::parse_stored(name, &self.file, &text);
        // The error counts lines from the start of the scenario, but the user needs the line of the trace.
        let scenario =
            scenario.map_err(|bad| BadTrace { file: bad.file, line: lines_before + bad.line, what: bad.what })?;
        if self.peek() != Some("") {
            return Err(self.error_expecting("an empty line after the scenario"));
        }
        self.advance();
        Ok(scenario)
    }

    /// Reads the next line of the body, and checks that its time does not go back. `setup` has the names of hosts and
    /// leases. `None`: the line is `end`, and nothing follows it.
    pub(crate) fn read_line(&mut self, setup: &Setup) -> Result<Option<Line>, BadTrace> {
        let Some(line) = self.peek() else {
            return Err(self.error_expecting("\"end\" as the last line (the file was cut off)"));
        };
        if line == "end" {
            self.advance();
            // A file that was edited by hand may have empty lines at the end.
            while self.peek() == Some("") {
                self.advance();
            }
            return match (self.peek(), &self.failed) {
                (None, None) => Ok(None),
                _ => Err(self.error_expecting("nothing after \"end\"")),
            };
        }
        let text = line.trim_start();
        let line = if text.is_empty() || text.starts_with('#') {
            Line::Note(line.to_owned())
        } else {
            let Some((at, text)) = line.split_once(' ').and_then(|(at, text)| Some((parse_moment(at)?, text))) else {
                return Err(self.error_expecting("a moment with six decimals and an action, or \"end\""));
            };
            if at < self.now {
                return Err(self.error_expecting(&format!("a moment that is not before {}", self.now)));
            }
            let line = match Mark::parse(text, setup) {
                Some(mark) => Line::Mark { at, mark },
                // Traces of earlier releases have other words for some actions.
                None => match Action::parse(&released::action(text), setup) {
                    Ok(action) => Line::Choice { at, action },
                    Err(why) => return Err(self.error_at(self.next, why.to_string())),
                },
            };
            self.now = at;
            line
        };
        self.advance();
        Ok(Some(line))
    }

    /// Returns the error that the next line is not what was `expected`. The error quotes the first 100 characters of
    /// the line, or says why there is no next line.
    fn error_expecting(&self, expected: &str) -> BadTrace {
        let found = match (&self.failed, self.peek()) {
            (Some(why), _) => why.clone(),
            (None, None) => "the end of the file".to_owned(),
            (None, Some(line)) if line.chars().count() > 100 => {
                format!("{:?}...", line.chars().take(100).collect::<String>())
            }
            (None, Some(line)) => format!("{line:?}"),
        };
        self.error_at(self.next, format!("expected {expected}, found {found}"))
    }

    /// Returns an error about the line with this index, which counts from 0.
    fn error_at(&self, index: usize, what: String) -> BadTrace {
        BadTrace { file: self.file.clone(), line: index + 1, what }
    }
}
