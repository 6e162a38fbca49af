//! The *rack*: the running guests, their switch, and the transcript of all that is said to them. The array is guest 0,
//! and the hosts follow. `guest/agent` is the other end of each command.

use crate::guest::{Disks, Guest, Start};
use crate::observation::moment;
use crate::switch::Switch;
use crate::{SECOND, Watch, about};
use lease_core::printable::shown;
use std::collections::{BTreeMap, VecDeque};
use std::fs::{self, DirBuilder, File};
use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::fs::DirBuilderExt as _;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::{Duration, Instant};

pub(crate) const ARRAY: usize = 0;
/// The longest time that the set-up may take.
const SET_UP_LIMIT: u64 = 600 * SECOND;
/// An agent gives a sign of life every two seconds. A guest that is silent for longer than this is too slow.
const SILENCE_LIMIT: u64 = 8 * SECOND;
/// A guest is also too slow if it waits for a processor for the first of these times within the second.
const STARVATION_LIMIT: (u64, u64) = (9 * SECOND, 15 * SECOND);

/// How long the test of a clock takes. Starting it adds a fraction of a second.
const CLOCK_TEST: u64 = 10 * SECOND;
const CLOCK_TESTS: u32 = 4;

/// The number of a command.
pub(crate) type Ticket = u32;

/// What a guest has done.
pub(crate) enum Message {
    Ended {
        ticket: Ticket,
        is_done: bool,
        output: Vec<String>,
    },
    /// A script has reported something about a volume or a client.
    Report {
        what: String,
        name: String,
    },
    /// The watchdog has fired.
    Reset,
}

struct Slot {
    guest: Guest,
    agent: UnixStream,
    /// Distinguishes the lines of this start from those of an earlier one.
    start: u32,
    /// When the agent has last sent anything. `None`: not yet.
    heard_at: Option<u64>,
    /// The times of the last signs of life, each with how long the guest had waited for a processor by then.
    starved: VecDeque<(u64, u64)>,
}

impl Slot {
    fn starves(&mut self, now: u64) -> bool {
        let ((limit, span), so_far) = (STARVATION_LIMIT, self.guest.starved());
        self.starved.retain(|(at, _)| now < at + span);
        self.starved.push_back((now, so_far));
        so_far > self.starved[0].1 + limit
    }
}

/// The guest, its start, and a line of its agent. `None`: the connection has ended.
type Line = (usize, u32, Option<String>);

pub(crate) struct Rack<'a> {
    pub(crate) switch: Switch,
    watch: Watch<'a>,
    /// What the progress shows.
    pub(crate) step: String,
    folder: PathBuf,
    /// A private folder with a short path, as sockets need it.
    sockets: PathBuf,
    names: Vec<String>,
    /// Whether each guest takes part in the scenario now. One that boots in advance may be slow.
    pub(crate) is_needed: Vec<bool>,
    slots: BTreeMap<usize, Slot>,
    lines: (Sender<Line>, Receiver<Line>),
    outputs: BTreeMap<Ticket, Vec<String>>,
    /// Counts commands and starts.
    counter: u32,
    transcript: File,
    began: Instant,
    /// When the scenario has begun. `None`: this is the set-up.
    origin: Option<u64>,
    /// When the set-up or the collection counts as hanging. `None`: the scenario runs.
    limit: Option<u64>,
}

impl<'a> Rack<'a> {
    /// Returns a rack without guests. The transcript goes to `folder`, and each host's outputs to a folder of its name.
    #[expect(clippy::disallowed_methods, reason = "emulated hosts run in real time")]
    pub(crate) fn new(folder: &Path, hosts: Vec<String>, step: &str, watch: Watch<'a>) -> Result<Rack<'a>, String> {
        let names: Vec<_> = ["array".to_owned()].into_iter().chain(hosts).collect();
        names[1..].iter().try_for_each(|name| fs::create_dir_all(folder.join(name))).map_err(about(folder))?;
        let transcript = File::create(folder.join("transcript.txt")).map_err(about(folder))?;
        let private = |number| std::env::temp_dir().join(format!("leaselab-{}-{number}", std::process::id()));
        let sockets = (0..100).map(private).find(|path| DirBuilder::new().mode(0o700).create(path).is_ok());
        Ok(Rack {
            switch: Switch::default(),
            watch,
            step: step.to_owned(),
            folder: folder.to_owned(),
            sockets: sockets.ok_or_else(|| format!("{} cannot be created", private(0).display()))?,
            is_needed: (0..names.len()).map(|guest| guest == ARRAY).collect(),
            names,
            slots: BTreeMap::new(),
            lines: channel(),
            outputs: BTreeMap::new(),
            counter: 0,
            transcript,
            began: Instant::now(),
            origin: None,
            limit: Some(SET_UP_LIMIT),
        })
    }

    /// Ends the set-up: times count from now on, and a silent guest is an error.
    pub(crate) fn begin_scenario(&mut self) {
        (self.origin, self.limit) = (Some(self.clock()), None);
    }

    /// Returns the time of the scenario.
    pub(crate) fn now(&self) -> u64 {
        self.origin.map_or(0, |origin| self.clock() - origin)
    }

    /// Ends the scenario, and saves the outputs of these guests. They may be slow again.
    pub(crate) fn collect(&mut self, guests: &[usize]) -> Result<(), String> {
        (self.step, self.limit) = ("collecting the hosts' outputs".to_owned(), Some(self.clock() + SET_UP_LIMIT));
        let mut waiting: BTreeMap<_, _> = guests.iter().map(|guest| (*guest, self.send(*guest, "outputs"))).collect();
        while !waiting.is_empty() {
            match self.next()? {
                Some((guest, Message::Ended { ticket, output, .. })) if waiting.get(&guest) == Some(&ticket) => {
                    waiting.remove(&guest);
                    self.save_outputs(guest, &output)?;
                }
                // The scenario is over, so this reset does not count.
                Some((guest, Message::Reset)) => drop(waiting.remove(&guest)),
                _ => {}
            }
        }
        Ok(())
    }

    /// Writes each part of what `guest/outputs` has printed to a file of its own.
    fn save_outputs(&self, guest: usize, output: &[String]) -> Result<(), String> {
        for part in output.chunk_by(|_, next| !next.starts_with("=== ")) {
            let kind = part[0].strip_prefix("=== ").filter(|kind| kind.chars().all(char::is_alphabetic));
            let Some(file) = kind.map(|kind| self.file_of(guest, kind)) else { continue };
            let text: String = part[1..].iter().map(|line| format!("{line}\n")).collect();
            fs::write(&file, text).map_err(about(&file))?;
        }
        Ok(())
    }

    /// Returns the file for one kind of a guest's outputs. `doctor` takes the part before the dot for the host.
    pub(crate) fn file_of(&self, guest: usize, kind: &str) -> PathBuf {
        self.folder.join(&self.names[guest]).join(format!("{}.{kind}", self.names[guest]))
    }

    pub(crate) fn start(&mut self, guest: usize, start: Start<'_>, disks: Option<Disks<'_>>) -> Result<(), String> {
        self.counter += 1;
        let sockets = self.sockets.join(self.counter.to_string());
        let logs = [self.folder.join(format!("{}.console", self.names[guest])), self.file_of(guest, "sanlock.log")];
        let (started, [agent, card]) = Guest::start(guest, start, disks, sockets, logs)?;
        self.switch.plug(guest, card).map_err(about(&self.sockets))?;
        let reader = BufReader::new(agent.try_clone().map_err(about(&self.sockets))?);
        let (sender, start) = (self.lines.0.clone(), self.counter);
        std::thread::spawn(move || {
            let lines =
                reader.split(b'\n').map_while(Result::ok).map(|line| String::from_utf8_lossy(&line).into_owned());
            lines.map(Some).chain([None]).try_for_each(|line| sender.send((guest, start, line)))
        });
        self.slots.insert(guest, Slot { guest: started, agent, start, heard_at: None, starved: VecDeque::new() });
        Ok(())
    }

    pub(crate) fn power_off(&mut self, guest: usize) {
        self.slots.remove(&guest);
        self.is_needed[guest] = false;
    }

    /// Ends a guest, and writes its snapshot.
    pub(crate) fn save(&mut self, guest: usize, snapshot: &Path) -> Result<(), String> {
        self.slots.remove(&guest).expect("the guest runs").guest.save(snapshot)
    }

    /// Begins a shell script in a guest. If the guest is off, it never ends.
    pub(crate) fn send(&mut self, guest: usize, script: &str) -> Ticket {
        self.counter += 1;
        self.note(guest, &format!("[{}] $ {script}", self.counter));
        if let Some(slot) = self.slots.get_mut(&guest) {
            // If this fails, the guest has ended, and its reader reports that.
            let _ = writeln!(slot.agent, "{} {}", self.counter, script.replace('\\', "\\\\").replace('\n', "\\n"));
        }
        self.counter
    }

    pub(crate) fn run(&mut self, guest: usize, script: &str) -> Result<Vec<String>, String> {
        self.run_all(&[(guest, script.to_owned())]).map(|mut outputs| outputs.remove(0))
    }

    /// Runs scripts of the set-up side by side, and returns their outputs. Each must succeed.
    pub(crate) fn run_all(&mut self, scripts: &[(usize, String)]) -> Result<Vec<Vec<String>>, String> {
        let tickets: Vec<_> = scripts.iter().map(|(guest, script)| self.send(*guest, script)).collect();
        let mut outputs = BTreeMap::new();
        while outputs.len() < tickets.len() {
            match self.next()? {
                Some((guest, Message::Ended { ticket, is_done, output })) if tickets.contains(&ticket) => {
                    if !is_done {
                        let last = output.last().map_or("it says nothing", |line| line.trim());
                        return Err(format!("the set-up has failed on {}: {last}", self.names[guest]));
                    }
                    outputs.insert(ticket, output);
                }
                Some((guest, Message::Reset)) => return Err(format!("{} was reset in the set-up", self.names[guest])),
                _ => {}
            }
        }
        Ok(outputs.into_values().collect())
    }

    /// Fails if a guest's clock runs at a wrong rate. Linux measures that rate once, when it boots, and on a busy
    /// computer the result can be wrong several times over. The snapshot would keep it.
    ///
    /// A busy computer can also delay the answer of a guest whose clock is right, so a slow test is repeated.
    pub(crate) fn check_clock(&mut self, guest: usize) -> Result<(), String> {
        let mut took = u64::MAX;
        for _ in 0..CLOCK_TESTS {
            let began = self.clock();
            self.run(guest, &format!("sleep {}", CLOCK_TEST / SECOND))?;
            took = took.min(self.clock() - began);
            if took < CLOCK_TEST * 110 / 100 {
                break;
            }
        }
        if (CLOCK_TEST * 99 / 100..CLOCK_TEST * 110 / 100).contains(&took) {
            return Ok(());
        }
        let (name, asked, took) = (&self.names[guest], CLOCK_TEST / SECOND, took as f64 / SECOND as f64);
        Err(format!("this computer was too busy: {asked} s on the clock of the {name} took {took:.1} s"))
    }

    /// Waits a moment for the next message, and returns it with its guest.
    pub(crate) fn next(&mut self) -> Result<Option<(usize, Message)>, String> {
        self.watch.at(&self.step)?;
        let line = self.lines.1.recv_timeout(Duration::from_millis(50)).ok();
        let now = self.clock();
        if self.limit.is_some_and(|limit| now > limit) {
            return Err(format!("this step has not ended within {} min: {}", SET_UP_LIMIT / SECOND / 60, self.step));
        }
        let is_silent = |slot: &Slot| slot.heard_at.is_some_and(|heard_at| now > heard_at + SILENCE_LIMIT);
        if let Some((guest, _)) = self.slots.iter().find(|(_, slot)| self.limit.is_none() && is_silent(slot)) {
            let (name, limit) = (&self.names[*guest], SILENCE_LIMIT / SECOND);
            return Err(format!("the guests were too slow: {name} gave no sign of life for {limit} s"));
        }
        let Some((guest, start, line)) = line else { return Ok(None) };
        let Some(slot) = self.slots.get_mut(&guest).filter(|slot| slot.start == start) else { return Ok(None) };
        slot.heard_at = Some(now);
        if self.limit.is_none() && self.is_needed[guest] && line.as_deref() == Some("alive") && slot.starves(now) {
            return Err(format!("the guests were too slow: {} had to wait for a processor", self.names[guest]));
        }
        let Some(line) = line else {
            self.slots.remove(&guest).expect("it was just there").guest.await_end()?;
            self.note(guest, "the watchdog resets the host");
            return Ok(Some((guest, Message::Reset)));
        };
        Ok(self.read(guest, &line).map(|message| (guest, message)))
    }

    /// Writes to the transcript. A failure to write does not end the run.
    pub(crate) fn note(&mut self, guest: usize, text: &str) {
        let time = if self.origin.is_some() { moment(self.now()) } else { "set-up".to_owned() };
        for line in text.lines() {
            let _ = writeln!(self.transcript, "{time:>6} {}  {}", self.names[guest], shown(line));
        }
    }

    fn read(&mut self, guest: usize, line: &str) -> Option<Message> {
        let (what, rest) = line.split_once(' ')?;
        let Some((ticket, text)) = rest.split_once(' ').and_then(|(it, text)| Some((it.parse().ok()?, text))) else {
            self.note(guest, line);
            return Some(Message::Report { what: what.to_owned(), name: rest.to_owned() });
        };
        if what == "output" {
            self.outputs.entry(ticket).or_default().push(text.to_owned());
            return None;
        }
        let output = self.outputs.remove(&ticket).unwrap_or_default();
        // What `guest/outputs` prints goes to files of its own.
        let lines = output.iter().take_while(|line| !line.starts_with("=== "));
        let lines: String = lines.map(|line| format!("[{ticket}]   {line}\n")).collect();
        self.note(guest, &format!("{lines}[{ticket}] exit status {text}"));
        Some(Message::Ended { ticket, is_done: text == "0", output })
    }

    fn clock(&self) -> u64 {
        self.began.elapsed().as_micros() as u64
    }
}

impl Drop for Rack<'_> {
    fn drop(&mut self) {
        self.slots.clear();
        let _ = fs::remove_dir_all(&self.sockets);
    }
}
