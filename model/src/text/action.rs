//! Writes actions as lines of a trace, and reads them again. A line has a subject (a host's label, a process or a
//! disk), a verb, and the action's fields as parameters. `agent` stands for the administrator's agent on a host.
//!
//! ```text
//! A power-on                       d0 io 7 sample            A.1 spawn
//! A wake lockspace 0               d0 io 7 land torn 512     A.1 acquire LS R1
//! A path d0 hung                   d0 io 7 complete errno 5  A agent join LS
//! ```
//!
//! The host id, the io_timeout and the place of a request only appear if they differ from the setup, as `key=value`.

use super::reader::{Words, expected, parse_disk};
use super::request::{HostPlaces, REQUESTS, append_overrides, parse_after_verb};
use super::words::{EndingWords, EscapedName, Hex, Label, PartWords, PathWords, RequestWords, TaskWords, label};
use crate::action::{Action, HostReport, Part};
use crate::hosted::AgentState;
use crate::lvm::LvmStep;
use crate::pool::{PoolStep, PoolTask};
use crate::setup::{Host, Process, Setup};
use lease_core::api::{DiskId, Task};
use lease_core::format::Name;
use sim_disk::{Ending, IoId, Landing, PathState, Sampling, SnapshotId};
use std::fmt::Write;
use std::sync::Arc;

/// Lists each action with its verb and its parameters. The writer, the parser and the errors all use this list.
macro_rules! verbs {
    (
        host { $($host_verb:literal $OfHost:ident { $($host_field:ident),* })* }
        process { $($process_verb:literal $OfProcess:ident { $($process_field:ident),* })* }
        io { $($io_verb:literal $OfIo:ident { $($io_field:ident),* })* }
        disk { $($disk_verb:literal $OfDisk:ident { $($disk_field:ident),* })* }
    ) => {
        impl Action {
            /// Returns the action as a line of a trace, without its time. [`Action::parse`] returns the same action for
            /// this line.
            pub fn text(&self, setup: &Setup) -> String {
                let mut line;
                match self {
                    $(Action::$OfHost { host, $($host_field),* } => {
                        line = format!("{} {}", Label(setup.label(*host)), $host_verb);
                        $($host_field.append_to(&mut line, setup);)*
                    })*
                    $(Action::$OfProcess { host, process, $($process_field),* } => {
                        line = format!("{}.{} {}", Label(setup.label(*host)), process.0, $process_verb);
                        $($process_field.append_to(&mut line, setup);)*
                    })*
                    $(Action::$OfIo { disk, io, $($io_field),* } => {
                        line = format!("d{} io {} {}", disk.0, io.0, $io_verb);
                        $($io_field.append_to(&mut line, setup);)*
                    })*
                    $(Action::$OfDisk { disk, $($disk_field),* } => {
                        line = format!("d{} {}", disk.0, $disk_verb);
                        $($disk_field.append_to(&mut line, setup);)*
                    })*
                    Action::Ask { host, process, request } => {
                        line = match process {
                            Some(process) => format!("{}.{}", Label(setup.label(*host)), process.0),
                            None => format!("{} agent", Label(setup.label(*host))),
                        };
                        append_word(&mut line, RequestWords(request));
                        append_overrides(&mut line, request, &HostPlaces { setup, host: *host });
                    }
                }
                line
            }

            /// Returns the host that the action concerns. `None` for an action on a disk or an I/O. This function is
            /// here because the list of verbs already says which actions have a host.
            pub fn host(&self) -> Option<Host> {
                match *self {
                    $(Action::$OfHost { host, .. } => Some(host),)*
                    $(Action::$OfProcess { host, .. } => Some(host),)*
                    Action::Ask { host, .. } => Some(host),
                    _ => None,
                }
            }
        }

        /// Reads the rest of a line that begins with a host: a verb with its parameters, or a request of the agent.
        fn parse_host_action(words: &mut Words<'_>, host: Host, setup: &Setup) -> Result<Action, String> {
            let verbs = &[$($host_verb,)* "agent"];
            Ok(match words.verb(verbs)? {
                $($host_verb => Action::$OfHost { host, $($host_field: Field::parse(words, setup)?),* },)*
                "agent" => {
                    let verb = words.word(REQUESTS)?;
                    let request = parse_after_verb(verb, words, &HostPlaces { setup, host })?
                        .ok_or_else(|| expected(REQUESTS, verb))?;
                    Action::Ask { host, process: None, request }
                }
                other => return Err(expected(&verbs.join(", "), other)),
            })
        }

        /// Reads the rest of a line that begins with a process: a verb with its parameters, or a request.
        fn parse_process_action(
            words: &mut Words<'_>,
            host: Host,
            process: Process,
            setup: &Setup,
        ) -> Result<Action, String> {
            let verbs = &[$($process_verb,)* REQUESTS];
            Ok(match words.verb(verbs)? {
                $($process_verb => {
                    Action::$OfProcess { host, process, $($process_field: Field::parse(words, setup)?),* }
                })*
                verb => {
                    let request = parse_after_verb(verb, words, &HostPlaces { setup, host })?
                        .ok_or_else(|| expected(&verbs.join(", "), verb))?;
                    Action::Ask { host, process: Some(process), request }
                }
            })
        }

        /// Reads the rest of a line that begins with a disk: an action on one of its I/Os, or on its content.
        fn parse_disk_action(words: &mut Words<'_>, disk: DiskId, setup: &Setup) -> Result<Action, String> {
            let verbs = &["io", $($disk_verb),*];
            Ok(match words.verb(verbs)? {
                "io" => {
                    let io = IoId(words.number("the number of an I/O")?);
                    let verbs = &[$($io_verb),*];
                    match words.verb(verbs)? {
                        $($io_verb => Action::$OfIo { disk, io, $($io_field: Field::parse(words, setup)?),* },)*
                        other => return Err(expected(&verbs.join(", "), other)),
                    }
                }
                $($disk_verb => Action::$OfDisk { disk, $($disk_field: Field::parse(words, setup)?),* },)*
                other => return Err(expected(&verbs.join(", "), other)),
            })
        }
    };
}

verbs! {
    host {
        "wake" Wake { task }
        "power-loss" PowerLoss {}
        "power-on" PowerOn {}
        "rename" Rename { name }
        "upgrade" Upgrade {}
        "lose-abort" LoseAbort {}
        "kill-daemon" KillDaemon {}
        "start-daemon" StartDaemon {}
        "kill-wdmd" KillWdmd {}
        "stall" Stall { part }
        "resume" Resume { part }
        "stop-clock" StopClock {}
        "test" Test {}
        "fire" Fire {}
        "path" SetPath { disk, state }
        "revoke" Revoke { disk }
        "register" Register { disk }
        "jump-clock" JumpClock { micros }
        "drift" SetDrift { ppm }
        "step-wall-clock" StepWallClock {}
        "split" SplitOff { disk }
        "manager" Manager { learns }
        "hosted-engine" Hosted { state, score }
        "guest-lands" GuestLands { write }
        "guest-done" GuestDone { write }
        "guest-fails" GuestFails { write }
        "guest-lost" GuestLost { write }
        "lvm" Lvm { step }
        "restart-wdmd" RestartWdmd {}
    }
    process {
        "spawn" Spawn {}
        "exit" Exit {}
        "leave-child" LeaveChild {}
        "hang-up" HangUp {}
        "garbage" Garble {}
        "believed-running" Belief { runs }
        "pool" Pool { step }
        "run-cpus" RunCpus {}
        "receive-memory" ReceiveMemory { from }
        "stop-cpus" StopCpus {}
        "guest-write" GuestWrite {}
    }
    io {
        "sample" Sample { sampling }
        "land" Land { landing }
        "complete" Complete { ending }
        "vanish" Vanish {}
    }
    disk {
        "snapshot" Snapshot {}
        "rollback" Rollback {}
        "edit" Edit { offset, bytes }
        "forget-keys" ForgetKeys {}
    }
}

impl Action {
    /// Reads an action from a line of a trace.
    ///
    /// # Errors
    ///
    /// Returns what was expected, and what was found.
    pub fn parse(text: &str, setup: &Setup) -> Result<Action, String> {
        let mut words = Words(text.split_ascii_whitespace());
        let who = "a host, a process (A.1) or a disk (d0)";
        let subject = words.word(who)?;
        let find_host = |word| parse_host(word, setup).ok_or_else(|| expected(who, subject));
        // The first word decides: a disk (`d0`), a process (`A.1`), or else a host.
        let action = match (parse_disk(subject, setup.disks.len()), subject.split_once('.')) {
            (Some(disk), _) => parse_disk_action(&mut words, disk, setup)?,
            (None, Some((label, number))) => {
                let number = number.parse().map_err(|_| expected(who, subject))?;
                parse_process_action(&mut words, find_host(label)?, Process(number), setup)?
            }
            (None, None) => parse_host_action(&mut words, find_host(subject)?, setup)?,
        };
        match words.0.next() {
            None => Ok(action),
            Some(more) => Err(expected("nothing more", more)),
        }
    }
}

/// Returns the host whose escaped label is this word, if there is one.
fn parse_host(word: &str, setup: &Setup) -> Option<Host> {
    setup.host_labelled(&label(word)?)
}

/// A parameter after the verb.
trait Field: Sized {
    /// Appends the parameter, after a blank.
    fn append_to(&self, line: &mut String, setup: &Setup);
    /// Reads the parameter from the next words, as [`Field::append_to`] writes it.
    fn parse(words: &mut Words<'_>, setup: &Setup) -> Result<Self, String>;
}

fn append_word(line: &mut String, what: impl std::fmt::Display) {
    write!(line, " {what}").expect("a string takes everything");
}

/// Implements [`Field`] for each type from two expressions: how to show a value, and how to read it.
macro_rules! fields {
    ($($type:ty: |$value:ident| $shown:expr, |$words:ident, $setup:ident| $read:expr;)*) => {
        $(impl Field for $type {
            fn append_to(&self, line: &mut String, _setup: &Setup) {
                let $value = self;
                append_word(line, $shown);
            }
            fn parse($words: &mut Words<'_>, $setup: &Setup) -> Result<Self, String> {
                $read
            }
        })*
    };
}

fields! {
    Task: |task| TaskWords(*task), |words, _setup| {
        let word = words.word("a task")?;
        words.task(word)
    };
    Part: |part| PartWords(*part), |words, _setup| words.part();
    Name: |name| EscapedName(*name), |words, _setup| words.name("a name");
    DiskId: |disk| format_args!("d{}", disk.0), |words, setup| words.disk(setup.disks.len());
    PathState: |state| PathWords(*state), |words, _setup| Ok(match words.word("open, hung, errno N or gone")? {
        "open" => PathState::Open,
        "hung" => PathState::Hung,
        "errno" => PathState::Failing(words.number("an errno")?),
        "gone" => PathState::Gone,
        other => return Err(expected("open, hung, errno N or gone", other)),
    });
    HostReport: |learns| HostReport::ALL.iter().find(|(_, known)| known == learns).expect("all are there").0,
        |words, _setup| parse_keyword(words, &HostReport::ALL);
    AgentState: |state| state.name(), |words, _setup| parse_keyword(words, &AgentState::ALL);
    bool: |is| if *is { "yes" } else { "no" }, |words, _setup| match words.word("yes or no")? {
        "yes" => Ok(true),
        "no" => Ok(false),
        other => Err(expected("yes or no", other)),
    };
    u64: |number| number, |words, _setup| words.number("a number");
    i32: |number| number, |words, _setup| words.number("a number");
    Arc<[u8]>: |bytes| Hex(bytes), |words, _setup| words.hex();
}

/// Reads the next word, and returns the value that `all` pairs with it. The error lists all words.
fn parse_keyword<T: Copy>(words: &mut Words<'_>, all: &[(&str, T)]) -> Result<T, String> {
    let choices = all.iter().map(|(word, _)| *word).collect::<Vec<_>>().join(", ");
    let word = words.word(&choices)?;
    all.iter().find(|(known, _)| *known == word).map(|(_, value)| *value).ok_or_else(|| expected(&choices, word))
}

impl Field for PoolStep {
    /// Appends the step as one word, followed by the lease or the generation that its task needs.
    fn append_to(&self, line: &mut String, setup: &Setup) {
        match *self {
            PoolStep::TakeRole => append_word(line, "take-role"),
            PoolStep::Write => append_word(line, "write"),
            PoolStep::Tear => append_word(line, "tear"),
            PoolStep::Begin(PoolTask::AddLease(name)) => append_word(line, format_args!("add {}", EscapedName(name))),
            PoolStep::Begin(PoolTask::RemoveLease(name)) => {
                append_word(line, format_args!("remove {}", EscapedName(name)))
            }
            PoolStep::Begin(PoolTask::Rebuild) => append_word(line, "rebuild"),
            PoolStep::Begin(PoolTask::Format) => append_word(line, "format"),
            PoolStep::Begin(PoolTask::Extend) => append_word(line, "extend"),
            PoolStep::Begin(PoolTask::Job { volume, generation }) => {
                let (lockspace, name) = setup.names(volume);
                append_word(line, format_args!("job {} {} {generation}", EscapedName(lockspace), EscapedName(name)));
            }
        }
    }
    /// Reads a step of the pool manager or of a job. The volume of a job must be a resource of the setup.
    fn parse(words: &mut Words<'_>, setup: &Setup) -> Result<Self, String> {
        let known = "take-role, write, tear, add, remove, rebuild, format, extend or job";
        Ok(PoolStep::Begin(match words.word(known)? {
            "take-role" => return Ok(PoolStep::TakeRole),
            "write" => return Ok(PoolStep::Write),
            "tear" => return Ok(PoolStep::Tear),
            "add" => PoolTask::AddLease(words.name("a lease")?),
            "remove" => PoolTask::RemoveLease(words.name("a lease")?),
            "rebuild" => PoolTask::Rebuild,
            "format" => PoolTask::Format,
            "extend" => PoolTask::Extend,
            "job" => {
                let (lockspace, name) = (words.name("a lockspace")?, words.name("a resource")?);
                let unknown = || expected("a resource of this setup", &name.shown().to_string());
                let volume = setup.resource_named(&lockspace, &name).ok_or_else(unknown)?;
                PoolTask::Job { volume, generation: words.number("a generation")? }
            }
            other => return Err(expected(known, other)),
        }))
    }
}

impl Field for LvmStep {
    fn append_to(&self, line: &mut String, setup: &Setup) {
        append_word(line, super::lvm::step_words(*self, setup));
    }
    fn parse(words: &mut Words<'_>, setup: &Setup) -> Result<Self, String> {
        super::lvm::parse_step(words, setup)
    }
}

impl Field for Host {
    fn append_to(&self, line: &mut String, setup: &Setup) {
        append_word(line, Label(setup.label(*self)));
    }
    fn parse(words: &mut Words<'_>, setup: &Setup) -> Result<Self, String> {
        let label = words.word("a host")?;
        parse_host(label, setup).ok_or_else(|| expected("a host of this setup", label))
    }
}

impl Field for Sampling {
    /// Appends which sectors are sampled, and from which snapshot. Appends nothing if the read samples all its sectors
    /// at once.
    fn append_to(&self, line: &mut String, _setup: &Setup) {
        match self {
            Sampling::Whole => {}
            Sampling::Sectors { from, count } => append_word(line, format_args!("sectors {from} {count}")),
            Sampling::Stale { snapshot, from, count } => {
                append_word(line, format_args!("stale {} {from} {count}", snapshot.0))
            }
        }
    }
    fn parse(words: &mut Words<'_>, _setup: &Setup) -> Result<Self, String> {
        parse_sampling(words)
    }
}

impl Field for Landing {
    /// Appends how the write lands. Appends nothing if it lands whole.
    fn append_to(&self, line: &mut String, _setup: &Setup) {
        match self {
            Landing::Whole => {}
            Landing::Sectors { from, count } => append_word(line, format_args!("sectors {from} {count}")),
            Landing::Torn { bytes } => append_word(line, format_args!("torn {bytes}")),
            Landing::TornTail { bytes } => append_word(line, format_args!("torn-tail {bytes}")),
            Landing::Misdirected { start } => append_word(line, format_args!("misdirected {start}")),
            Landing::Rotten { bit } => append_word(line, format_args!("rotten {bit}")),
        }
    }
    fn parse(words: &mut Words<'_>, _setup: &Setup) -> Result<Self, String> {
        parse_landing(words)
    }
}

impl Field for Ending {
    fn append_to(&self, line: &mut String, _setup: &Setup) {
        write!(line, "{}", EndingWords(*self)).expect("a string takes everything");
    }
    fn parse(words: &mut Words<'_>, _setup: &Setup) -> Result<Self, String> {
        parse_ending(words)
    }
}

/// Reads which sectors a disk read samples (takes from the disk), and whether from a snapshot. The end of the line
/// means all its sectors.
fn parse_sampling(words: &mut Words<'_>) -> Result<Sampling, String> {
    let Some(how) = words.0.next() else { return Ok(Sampling::Whole) };
    let snapshot = match how {
        "sectors" => None,
        "stale" => Some(SnapshotId(words.number("the number of a snapshot")?)),
        other => return Err(expected("sectors, stale or the end of the line", other)),
    };
    let (from, count) = (words.number("a first sector")?, words.number("a number of sectors")?);
    Ok(match snapshot {
        Some(snapshot) => Sampling::Stale { snapshot, from, count },
        None => Sampling::Sectors { from, count },
    })
}

/// Reads how a write lands on the disk: in part, torn, in a wrong place, or with a wrong bit. The end of the line means
/// that it lands whole.
fn parse_landing(words: &mut Words<'_>) -> Result<Landing, String> {
    let Some(how) = words.0.next() else { return Ok(Landing::Whole) };
    Ok(match how {
        "sectors" => {
            Landing::Sectors { from: words.number("a first sector")?, count: words.number("a number of sectors")? }
        }
        "torn" => Landing::Torn { bytes: words.number("a number of bytes")? },
        "torn-tail" => Landing::TornTail { bytes: words.number("a number of bytes")? },
        "misdirected" => Landing::Misdirected { start: words.number("a sector")? },
        "rotten" => Landing::Rotten { bit: words.number("the number of a bit")? },
        other => {
            return Err(expected("sectors, torn, torn-tail, misdirected, rotten or the end of the line", other));
        }
    })
}

/// Reads how an I/O completes. The end of the line means success.
fn parse_ending(words: &mut Words<'_>) -> Result<Ending, String> {
    let Some(how) = words.0.next() else { return Ok(Ending::Done) };
    Ok(match how {
        "errno" => Ending::Refused(words.number("an errno")?),
        "lost-answer" => Ending::LostAnswer(words.number("an errno")?),
        "short" => Ending::Short,
        "no-device" => Ending::NoDevice,
        other => {
            let stray = Ending::STRAY.iter().find(|ending| ending.stray().is_some_and(|fault| fault.name() == other));
            let known = "errno, lost-answer, short, no-device, lands-after-error, lands-twice or the end of the line";
            *stray.ok_or_else(|| expected(known, other))?
        }
    })
}
