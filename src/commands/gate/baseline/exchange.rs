//! How a gate asks another leaselab about runs. It starts `leaselab gate --as-baseline`, writes all its questions, and
//! then reads all answers, so a wrapper may buffer either side.
//!
//! A question is a line of JSON, followed by the bytes that it announces. The output is [`FORMAT`], and a line of JSON
//! for each question. The two programs are of different commits, so a change of meaning needs a new [`FORMAT`].

use super::events::{Line, Recording, Step};
use super::runs::{Planned, SharedScenario, remembered};
use super::sources;
use crate::commands::gate::review::cache::{Remembered, checksum_of_file, own_checksum};
use crate::terminal::screen::Screen;
use harness::internal::misuse::{Misuse, plain};
use model::history::Property;
use model::{Event, Instant, Sink};
use scenarios::RunRequest;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::fmt::Display;
use std::io::{self, BufRead as _, BufReader, Read, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::{Arc, mpsc};

const FORMAT: &str = "leaselab baseline 1";

/// How much a baseline may print on each of its two streams, in addition to its answers about runs.
const SPARE: Limit = Limit { bytes: 16 << 20, lines: 100_000 };
/// The bytes that an answer may have for a run, and for each compared event that it describes. Usual are a tenth.
const BYTES_PER_ITEM: u64 = 4 << 10;

/// The most that is read from a stream.
#[derive(Clone, Copy)]
struct Limit {
    bytes: u64,
    lines: u64,
}

impl Limit {
    /// Reads a stream to its end. `None`: it is longer than this limit.
    fn read(self, stream: impl Read) -> io::Result<Option<Vec<u8>>> {
        let (mut stream, mut bytes) = (BufReader::new(stream.take(self.bytes + 1)), Vec::new());
        for _ in 0..=self.lines {
            if stream.read_until(b'\n', &mut bytes)? == 0 {
                return Ok((bytes.len() as u64 <= self.bytes).then_some(bytes));
            }
        }
        Ok(None)
    }
}

#[derive(Serialize, Deserialize)]
enum Question {
    Identity,
    Run {
        /// The name and the text. `None`: those of the previous question.
        scenario: Option<(String, String)>,
        profile: String,
        seed: u64,
        wanted: Option<String>,
        topic: Topic,
    },
}

#[derive(Clone, Copy, Serialize, Deserialize)]
enum Topic {
    Result,
    /// Where the run parts from the one whose hashes follow, in so many bytes.
    Parting {
        bytes: u64,
    },
    Lines {
        around: usize,
        reach: usize,
    },
}

#[derive(Serialize, Deserialize)]
pub(super) struct Identity {
    /// The checksum of the program that answers.
    pub(super) checksum: Option<String>,
    /// Its [`sources::TABLE`].
    pub(super) sources: String,
}

/// The position of the first event that differs, and the baseline's event there.
pub(super) type Parting = (usize, Option<Step>);

/// The error says why the baseline cannot make the run.
pub(super) type Answer<T> = Result<T, String>;

/// The baseline's program, or a script that starts it.
pub(super) struct Program(PathBuf);

impl Program {
    /// Also returns the program's identity, whose checksum covers a script, too.
    pub(super) fn open(path: &Path) -> Result<(Program, Identity), Misuse> {
        let program = Program(path.to_owned());
        let of_file = checksum_of_file(path).ok_or_else(|| program.misuse("a leaselab program", "no readable file"))?;
        harness::internal::input::reads::note(path);
        let mut identity: Identity = program.exchange(line(&Question::Identity).into_bytes(), 1, SPARE)?.remove(0);
        identity.checksum = identity.checksum.map(|of_program| format!("{of_file} {of_program}"));
        Ok((program, identity))
    }

    pub(super) fn results(&self, runs: &[&Planned]) -> Result<Vec<Answer<Remembered>>, Misuse> {
        self.ask(runs.iter().map(|run| (*run, Topic::Result, &[][..])))
    }

    pub(super) fn partings(&self, runs: &[(&Planned, Recording)]) -> Result<Vec<Answer<Option<Parting>>>, Misuse> {
        self.ask(runs.iter().map(|(run, own)| (*run, Topic::Parting { bytes: own.hashes.len() as u64 }, &*own.hashes)))
    }

    pub(super) fn lines(&self, run: &Planned, around: usize, reach: usize) -> Result<Vec<Line>, Misuse> {
        let answer: Answer<_> = self.ask([(run, Topic::Lines { around, reach }, &[][..])].into_iter())?.remove(0);
        answer.map_err(|why| self.misuse("the events of a run", why))
    }

    fn ask<'a, T: DeserializeOwned>(
        &self,
        questions: impl ExactSizeIterator<Item = (&'a Planned, Topic, &'a [u8])>,
    ) -> Result<Vec<T>, Misuse> {
        let (count, mut input, mut previous) = (questions.len(), Vec::new(), None);
        let mut limit = SPARE;
        for (run, topic, bytes) in questions {
            let events = if let Topic::Lines { reach, .. } = topic { 2 * reach as u64 } else { 0 };
            limit.bytes += (1 + events) * BYTES_PER_ITEM;
            limit.lines += 1;
            let SharedScenario { scenario, fingerprint } = &*run.shared;
            let is_new = previous.replace(fingerprint) != Some(fingerprint);
            let scenario = is_new.then(|| (scenario.name.clone(), scenario.text.clone()));
            let (profile, wanted) = (run.profile.to_string(), run.wanted.map(|property| property.id().to_owned()));
            input.extend_from_slice(
                line(&Question::Run { scenario, profile, seed: run.seed, wanted, topic }).as_bytes(),
            );
            input.extend_from_slice(bytes);
        }
        if count == 0 { Ok(Vec::new()) } else { self.exchange(input, count, limit) }
    }

    /// Runs the program with this input. Ends it if it prints more than `limit` on standard output, or more than
    /// [`SPARE`] on standard error.
    fn output(&self, input: Vec<u8>, limit: Limit) -> Result<Output, Misuse> {
        let failed = |error| self.misuse("a program that runs", plain(&error));
        // A bare name must not be searched in PATH.
        let mut command = Command::new(Path::new(".").join(&self.0));
        command.args(["gate", "--as-baseline"]).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().map_err(failed)?;
        let mut pipe = child.stdin.take().expect("it is piped");
        let (stdout, stderr) = (child.stdout.take().expect("it is piped"), child.stderr.take().expect("it is piped"));
        // The threads are not joined: a child of the program may keep a pipe open after the program was killed.
        let (sender, receiver) = mpsc::channel();
        let error_sender = sender.clone();
        // If the program does not read, its answers are missing.
        std::thread::spawn(move || drop(pipe.write_all(&input)));
        std::thread::spawn(move || drop(sender.send((0, "standard output", limit.read(stdout)))));
        std::thread::spawn(move || drop(error_sender.send((1, "standard error", SPARE.read(stderr)))));
        let mut printed = [Vec::new(), Vec::new()];
        for (index, stream, read) in receiver {
            let endless = || self.misuse("replies that end", format_args!("too much text on {stream}"));
            match read.map_err(failed).and_then(|bytes| bytes.ok_or_else(endless)) {
                Ok(bytes) => printed[index] = bytes,
                Err(misuse) => {
                    // The program may have ended already.
                    let _ = child.kill().and_then(|()| child.wait());
                    return Err(misuse);
                }
            }
        }
        let [stdout, stderr] = printed;
        Ok(Output { status: child.wait().map_err(failed)?, stdout, stderr })
    }

    fn exchange<T: DeserializeOwned>(&self, input: Vec<u8>, count: usize, limit: Limit) -> Result<Vec<T>, Misuse> {
        let output = self.output(input, limit)?;
        let (text, errors) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
        let mut lines = text.lines();
        if lines.next() != Some(FORMAT) {
            let first = text::wrap::cut(text.lines().chain(errors.lines()).next().unwrap_or_default(), 70);
            let found = format!("one that is too old, or another program (\"{first}\"); for a sanlock, add --sanlock");
            return Err(self.misuse("leaselab 0.4.0 or newer", found));
        }
        let answers = lines.map_while(|line| serde_json::from_str(line).ok()).collect::<Vec<_>>();
        if answers.len() != count || !output.status.success() {
            let expected = text::number::counted(count as u64, "answer");
            return Err(self.misuse(&expected, format_args!("{} ({})", answers.len(), output.status)));
        }
        Ok(answers)
    }

    fn misuse(&self, expected: &str, found: impl Display) -> Misuse {
        Misuse::new(format_args!("--baseline {}: cannot compare: expected {expected}, found {found}", self.0.display()))
    }
}

fn line(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("it has no maps") + "\n"
}

/// Answers the questions on standard input.
pub(in crate::commands::gate) fn serve(screen: &mut Screen) -> Result<u8, Misuse> {
    let bad = |why: &dyn Display| Misuse::new(format_args!("--as-baseline: expected a gate's question, found: {why}"));
    screen.control(&format!("{FORMAT}\n"))?;
    let (mut input, mut text) = (io::stdin().lock(), String::new());
    let mut shared: Answer<Arc<SharedScenario>> = Err("no scenario was sent".to_owned());
    while input.read_line(&mut text).map_err(|error| bad(&error))? > 0 {
        let question = serde_json::from_str(&std::mem::take(&mut text)).map_err(|error| bad(&error))?;
        let Question::Run { scenario, profile, seed, wanted, topic } = question else {
            screen.control(&line(&Identity { checksum: own_checksum(), sources: sources::TABLE.to_owned() }))?;
            continue;
        };
        if let Some((name, text)) = scenario {
            shared = scenarios::origin::parse_stored(&name, &name, &text)
                .map(SharedScenario::new)
                .map_err(|error| error.to_string());
        }
        let mut hashes = Vec::new();
        if let Topic::Parting { bytes } = topic {
            input.by_ref().take(bytes).read_to_end(&mut hashes).map_err(|error| bad(&error))?;
        }
        let wanted = wanted.map(|id| Property::from_id(&id).ok_or(format!("it does not know {id}"))).transpose();
        let run =
            shared.clone().and_then(|shared| Ok(Planned { shared, profile: profile.parse()?, seed, wanted: wanted? }));
        screen.control(&match topic {
            Topic::Result => line(&run.map(|run| remembered(&RunRequest::of(&run.case()).run().outcome))),
            Topic::Parting { .. } => line(&run.map(|run| parting(&run, &hashes))),
            Topic::Lines { around, reach } => line(&run.map(|run| {
                let (case, mut recording) = (run.case(), Recording::default());
                RunRequest::of(&case).sink(&mut recording).run();
                recording.lines(&case.setup, around, reach)
            })),
        })?;
    }
    Ok(0)
}

/// Makes a run until it differs from the one with these hashes. `None`: it never does.
fn parting(run: &Planned, hashes: &[u8]) -> Option<Parting> {
    struct Shared<'a>(&'a RefCell<Recording>);
    impl Sink for Shared<'_> {
        fn event(&mut self, at: Instant, event: &Event) {
            self.0.borrow_mut().event(at, event);
        }
    }
    let recording = RefCell::default();
    RunRequest::of(&run.case())
        .sink(&mut Shared(&recording))
        .go_on(|_| hashes.starts_with(&recording.borrow().hashes))
        .run();
    let recording = recording.into_inner();
    recording.parts_from(hashes).map(|position| (position, recording.step(position)))
}
