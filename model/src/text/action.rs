//! Writes actions as text, and reads them again.
//!
//! ```text
//! A power-on                       d0 io 7 sample            A.1 spawn
//! A wake lockspace 0               d0 io 7 land torn 512     A.1 acquire LS R1
//! A path d0 hung                   d0 io 7 complete errno 5  A agent join LS
//! ```
//!
//! The host id, the io_timeout and the place of a request only appear if they differ from the setup, as `key=value`.

use super::words::{
    EndingWords, EscapedName, Hex, Label, PartWords, PathWords, RequestWords, SETTINGS, TaskWords, bytes, label, name,
};
use crate::action::{Action, HostReport, Part};
use crate::setup::{Host, IndexSetup, Process, Setup};
use lease_core::api::{
    DiskId, EventChange, EventTerms, IndexChange, IndexOperation, Killpath, LsId, Mode, Orphan, Place, Request,
    Restricted, Task, Terms,
};
use lease_core::format::{Geometry, HostEvent, Name};
use lease_core::numbers::{HostId, Lver};
use sim_disk::{Ending, IoId, Landing, PathState, Sampling, SnapshotId};
use std::fmt::Write;
use std::str::{FromStr, SplitAsciiWhitespace};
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
                        $($host_field.put(&mut line, setup);)*
                    })*
                    $(Action::$OfProcess { host, process, $($process_field),* } => {
                        line = format!("{}.{} {}", Label(setup.label(*host)), process.0, $process_verb);
                        $($process_field.put(&mut line, setup);)*
                    })*
                    $(Action::$OfIo { disk, io, $($io_field),* } => {
                        line = format!("d{} io {} {}", disk.0, io.0, $io_verb);
                        $($io_field.put(&mut line, setup);)*
                    })*
                    $(Action::$OfDisk { disk, $($disk_field),* } => {
                        line = format!("d{} {}", disk.0, $disk_verb);
                        $($disk_field.put(&mut line, setup);)*
                    })*
                    Action::Ask { host, process, request } => {
                        line = match process {
                            Some(process) => format!("{}.{}", Label(setup.label(*host)), process.0),
                            None => format!("{} agent", Label(setup.label(*host))),
                        };
                        put(&mut line, RequestWords(request));
                        spell_out(&mut line, request, *host, setup);
                    }
                }
                line
            }

            /// The host that the action concerns, if there is one.
            pub fn host(&self) -> Option<Host> {
                match *self {
                    $(Action::$OfHost { host, .. } => Some(host),)*
                    $(Action::$OfProcess { host, .. } => Some(host),)*
                    Action::Ask { host, .. } => Some(host),
                    _ => None,
                }
            }
        }

        fn of_host(words: &mut Words<'_>, host: Host, setup: &Setup) -> Result<Action, String> {
            let verbs = &[$($host_verb,)* "agent"];
            Ok(match words.verb(verbs)? {
                $($host_verb => Action::$OfHost { host, $($host_field: Field::take(words, setup)?),* },)*
                "agent" => {
                    let verb = words.word(REQUESTS)?;
                    let request = parse_request(words, verb, host, setup)?.ok_or_else(|| expected(REQUESTS, verb))?;
                    Action::Ask { host, process: None, request }
                }
                other => return Err(expected(&verbs.join(", "), other)),
            })
        }

        fn of_process(words: &mut Words<'_>, host: Host, process: Process, setup: &Setup) -> Result<Action, String> {
            let verbs = &[$($process_verb,)* REQUESTS];
            Ok(match words.verb(verbs)? {
                $($process_verb => {
                    Action::$OfProcess { host, process, $($process_field: Field::take(words, setup)?),* }
                })*
                verb => {
                    let request = parse_request(words, verb, host, setup)?.ok_or_else(|| expected(&verbs.join(", "), verb))?;
                    Action::Ask { host, process: Some(process), request }
                }
            })
        }

        fn of_disk(words: &mut Words<'_>, disk: DiskId, setup: &Setup) -> Result<Action, String> {
            let verbs = &["io", $($disk_verb),*];
            Ok(match words.verb(verbs)? {
                "io" => {
                    let io = IoId(words.number("the number of an I/O")?);
                    let verbs = &[$($io_verb),*];
                    match words.verb(verbs)? {
                        $($io_verb => Action::$OfIo { disk, io, $($io_field: Field::take(words, setup)?),* },)*
                        other => return Err(expected(&verbs.join(", "), other)),
                    }
                }
                $($disk_verb => Action::$OfDisk { disk, $($disk_field: Field::take(words, setup)?),* },)*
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
        "guest-lands" GuestLands { write }
        "guest-done" GuestDone { write }
        "guest-fails" GuestFails { write }
        "guest-lost" GuestLost { write }
    }
    process {
        "spawn" Spawn {}
        "exit" Exit {}
        "leave-child" LeaveChild {}
        "hang-up" HangUp {}
        "garbage" Garble {}
        "believed-running" Belief { runs }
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
        let host = |word| host_called(word, setup).ok_or_else(|| expected(who, subject));
        let action = match (disk(subject, setup), subject.split_once('.')) {
            (Some(disk), _) => of_disk(&mut words, disk, setup)?,
            (None, Some((label, number))) => {
                let number = number.parse().map_err(|_| expected(who, subject))?;
                of_process(&mut words, host(label)?, Process(number), setup)?
            }
            (None, None) => of_host(&mut words, host(subject)?, setup)?,
        };
        match words.0.next() {
            None => Ok(action),
            Some(more) => Err(expected("nothing more", more)),
        }
    }
}

fn host_called(word: &str, setup: &Setup) -> Option<Host> {
    setup.host_labelled(&label(word)?)
}

/// A parameter after the verb.
trait Field: Sized {
    /// Appends the parameter, after a blank.
    fn put(&self, line: &mut String, setup: &Setup);
    fn take(words: &mut Words<'_>, setup: &Setup) -> Result<Self, String>;
}

fn put(line: &mut String, what: impl std::fmt::Display) {
    write!(line, " {what}").expect("a string takes everything");
}

macro_rules! fields {
    ($($type:ty: |$value:ident| $shown:expr, |$words:ident, $setup:ident| $read:expr;)*) => {
        $(impl Field for $type {
            fn put(&self, line: &mut String, _setup: &Setup) {
                let $value = self;
                put(line, $shown);
            }
            fn take($words: &mut Words<'_>, $setup: &Setup) -> Result<Self, String> {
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
    DiskId: |disk| format_args!("d{}", disk.0), |words, setup| words.disk(setup);
    PathState: |state| PathWords(*state), |words, _setup| Ok(match words.word("open, hung, errno N or gone")? {
        "open" => PathState::Open,
        "hung" => PathState::Hung,
        "errno" => PathState::Failing(words.number("an errno")?),
        "gone" => PathState::Gone,
        other => return Err(expected("open, hung, errno N or gone", other)),
    });
    HostReport: |learns| HostReport::ALL.iter().find(|(_, known)| known == learns).expect("all are there").0, |words, _setup| {
        let known = HostReport::ALL.map(|(word, _)| word).join(", ");
        let word = words.word(&known)?;
        HostReport::ALL.into_iter().find(|(known, _)| *known == word).map(|(_, learns)| learns).ok_or_else(|| expected(&known, word))
    };
    bool: |is| if *is { "yes" } else { "no" }, |words, _setup| match words.word("yes or no")? {
        "yes" => Ok(true),
        "no" => Ok(false),
        other => Err(expected("yes or no", other)),
    };
    u64: |number| number, |words, _setup| words.number("a number");
    i32: |number| number, |words, _setup| words.number("a number");
    Arc<[u8]>: |bytes| Hex(bytes), |words, _setup| words.hex();
}

impl Field for Host {
    fn put(&self, line: &mut String, setup: &Setup) {
        put(line, Label(setup.label(*self)));
    }
    fn take(words: &mut Words<'_>, setup: &Setup) -> Result<Self, String> {
        let label = words.word("a host")?;
        host_called(label, setup).ok_or_else(|| expected("a host of this setup", label))
    }
}

impl Field for Sampling {
    fn put(&self, line: &mut String, _setup: &Setup) {
        match self {
            Sampling::Whole => {}
            Sampling::Sectors { from, count } => put(line, format_args!("sectors {from} {count}")),
            Sampling::Stale { snapshot, from, count } => put(line, format_args!("stale {} {from} {count}", snapshot.0)),
        }
    }
    fn take(words: &mut Words<'_>, _setup: &Setup) -> Result<Self, String> {
        parse_sampling(words)
    }
}

impl Field for Landing {
    fn put(&self, line: &mut String, _setup: &Setup) {
        match self {
            Landing::Whole => {}
            Landing::Sectors { from, count } => put(line, format_args!("sectors {from} {count}")),
            Landing::Torn { bytes } => put(line, format_args!("torn {bytes}")),
            Landing::TornTail { bytes } => put(line, format_args!("torn-tail {bytes}")),
            Landing::Misdirected { start } => put(line, format_args!("misdirected {start}")),
            Landing::Rotten { bit } => put(line, format_args!("rotten {bit}")),
        }
    }
    fn take(words: &mut Words<'_>, _setup: &Setup) -> Result<Self, String> {
        parse_landing(words)
    }
}

impl Field for Ending {
    fn put(&self, line: &mut String, _setup: &Setup) {
        write!(line, "{}", EndingWords(*self)).expect("a string takes everything");
    }
    fn take(words: &mut Words<'_>, _setup: &Setup) -> Result<Self, String> {
        parse_ending(words)
    }
}

/// The host id, the io_timeout and the place of a join, according to the setup.
fn known_join(setup: &Setup, host: Host, space: &Name) -> Option<(HostId, u32, Place)> {
    let ix = setup.lockspaces.iter().position(|lockspace| lockspace.name == *space)?;
    let memberships = &setup.hosts[usize::from(host.0)].memberships;
    let membership = memberships.iter().find(|membership| usize::from(membership.lockspace.0) == ix)?;
    Some((membership.host_id, membership.io_timeout, setup.lockspaces[ix].place))
}

/// The place of a resource, according to the setup.
fn known_acquire(setup: &Setup, space: &Name, name: &Name) -> Option<Place> {
    let found = setup.resources.iter().find(|resource| {
        resource.name == *name && setup.lockspaces[usize::from(resource.lockspace.0)].name == *space
    })?;
    Some(found.place)
}

/// The place of a lockspace, according to the setup.
fn known_space(setup: &Setup, space: &Name) -> Option<Place> {
    setup.lockspaces.iter().find(|lockspace| lockspace.name == *space).map(|lockspace| lockspace.place)
}

/// The place of a resource index, according to the setup.
fn known_index(setup: &Setup, space: &Name) -> Option<Place> {
    let of_lockspace = |index: &&IndexSetup| setup.lockspaces[usize::from(index.lockspace.0)].name == *space;
    setup.indices.iter().find(of_lockspace).map(|index| index.place)
}

/// Appends the values that differ from the setup.
fn spell_out(text: &mut String, request: &Request, host: Host, setup: &Setup) {
    let mut add = |key: &str, value: String| text.extend([" ", key, "=", &value]);
    let spelled = |place: Place| format!("d{}:{}", place.disk.0, place.offset);
    match request {
        Request::AddLockspace { name, host_id, place, io_timeout } => {
            let known = known_join(setup, host, name);
            if known.is_none_or(|(id, _, _)| id != *host_id) {
                add("host_id", host_id.to_string());
            }
            if known.is_none_or(|(_, timeout, _)| timeout != *io_timeout) {
                add("io_timeout", io_timeout.to_string());
            }
            if known.is_none_or(|(_, _, known)| known != *place) {
                add("place", spelled(*place));
            }
        }
        Request::Acquire { lockspace, resource, place, .. }
            if known_acquire(setup, lockspace, resource) != Some(*place) =>
        {
            add("place", spelled(*place));
        }
        Request::Call { lockspace, resource, place, .. } | Request::ReadOwners { lockspace, resource, place, .. }
            if known_acquire(setup, lockspace, resource) != Some(*place) =>
        {
            add("place", spelled(*place));
        }
        Request::ReadLockspace { lockspace, place, .. } if known_space(setup, lockspace) != Some(*place) => {
            add("place", spelled(*place));
        }
        Request::Index { lockspace, place, .. } if known_index(setup, lockspace) != Some(*place) => {
            add("place", spelled(*place));
        }
        _ => {}
    }
}

fn expected(what: &str, found: &str) -> String {
    format!("expected {what}, found \"{found}\"")
}

/// The words of a line that were not read yet.
struct Words<'a>(SplitAsciiWhitespace<'a>);

impl<'a> Words<'a> {
    fn word(&mut self, what: &str) -> Result<&'a str, String> {
        self.0.next().ok_or_else(|| format!("expected {what}, found the end of the line"))
    }

    /// Returns the next word. If there is none, the error lists these verbs.
    fn verb(&mut self, verbs: &[&str]) -> Result<&'a str, String> {
        self.0.next().ok_or_else(|| format!("expected {}, found the end of the line", verbs.join(", ")))
    }

    /// Returns the next word, if there is one, but does not consume it.
    fn peek(&self) -> Option<&'a str> {
        self.0.clone().next()
    }

    /// Whether the next word is this one. If so, consumes it.
    fn follows(&mut self, word: &str) -> bool {
        let follows = self.peek() == Some(word);
        if follows {
            self.0.next();
        }
        follows
    }

    fn hex(&mut self) -> Result<Arc<[u8]>, String> {
        let word = self.word("bytes in hex digits, or -")?;
        bytes(word).map(Arc::from).ok_or_else(|| expected("bytes in hex digits, or -", word))
    }

    fn number<T: FromStr>(&mut self, what: &str) -> Result<T, String> {
        let word = self.word(what)?;
        word.parse().map_err(|_| expected(what, word))
    }

    fn name(&mut self, what: &str) -> Result<Name, String> {
        let word = self.word(what)?;
        name(word).ok_or_else(|| expected(what, word))
    }

    fn disk(&mut self, setup: &Setup) -> Result<DiskId, String> {
        let word = self.word("a disk")?;
        disk(word, setup).ok_or_else(|| expected("a disk of this setup (d0)", word))
    }

    fn task(&mut self, word: &str) -> Result<Task, String> {
        Ok(match word {
            "main" => Task::Main,
            "lockspace" => Task::Lockspace(LsId(self.number("the number of a lockspace")?)),
            "worker" => Task::Worker(self.number("the number of a worker")?),
            "resource" => Task::Resource,
            _ => return Err(expected("main, lockspace N, worker N or resource", word)),
        })
    }

    fn part(&mut self) -> Result<Part, String> {
        let what = "host, daemon, wdmd, process N, main, lockspace N, worker N or resource";
        Ok(match self.word(what)? {
            "host" => Part::Host,
            "daemon" => Part::Daemon,
            "wdmd" => Part::Wdmd,
            "process" => Part::Process(Process(self.number("the number of a process")?)),
            word => Part::Task(self.task(word).map_err(|_| expected(what, word))?),
        })
    }
}

fn disk(word: &str, setup: &Setup) -> Option<DiskId> {
    let number: u8 = word.strip_prefix('d')?.parse().ok()?;
    (usize::from(number) < setup.disks.len()).then_some(DiskId(number))
}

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

fn parse_ending(words: &mut Words<'_>) -> Result<Ending, String> {
    let Some(how) = words.0.next() else { return Ok(Ending::Done) };
    Ok(match how {
        "errno" => Ending::Refused(words.number("an errno")?),
        "lost-answer" => Ending::LostAnswer(words.number("an errno")?),
        "short" => Ending::Short,
        "no-device" => Ending::NoDevice,
        other => return Err(expected("errno, lost-answer, short, no-device or the end of the line", other)),
    })
}

/// The verbs of all requests.
const REQUESTS: &str = "join, leave, acquire, convert, release, rename, set-lvb, get-lvb, inquire, request, examine, \
    set-event, reg-event, end-event, owners, read, killpath, restrict, config, inquire-lockspace, shutdown, hosts, index";
const NO_RESOURCE: &str = "expected place=..., for the setup has no such resource";

/// Reads a request with this verb. `None`: no request has this verb.
fn parse_request(words: &mut Words<'_>, verb: &str, host: Host, setup: &Setup) -> Result<Option<Request>, String> {
    let space = "the name of a lockspace";
    Ok(Some(match verb {
        "join" => {
            let name = words.name(space)?;
            let known = known_join(setup, host, &name);
            let said = Said::of(words, setup, &["host_id", "io_timeout", "place"])?;
            let missing = |key: &str| format!("expected {key}=..., for the setup does not say how this host joins");
            Request::AddLockspace {
                name,
                host_id: said.host_id.or(known.map(|known| known.0)).ok_or_else(|| missing("host_id"))?,
                io_timeout: said.io_timeout.or(known.map(|known| known.1)).ok_or_else(|| missing("io_timeout"))?,
                place: said.place.or(known.map(|known| known.2)).ok_or_else(|| missing("place"))?,
            }
        }
        "leave" => {
            let name = words.name(space)?;
            Request::RemLockspace { name, unused: words.follows("unused") }
        }
        "acquire" => {
            let (lockspace, resource) = (words.name(space)?, words.name("the name of a resource")?);
            let known = known_acquire(setup, &lockspace, &resource);
            let flags = terms(words);
            let said = Said::of(words, setup, &["place", "lver", "num_hosts"])?;
            let place = said.place.or(known).ok_or(NO_RESOURCE)?;
            let terms = Terms { lver: said.lver.unwrap_or_default(), num_hosts: said.num_hosts.unwrap_or(0), ..flags };
            Request::Acquire { lockspace, resource, place, terms }
        }
        "convert" => {
            let (lockspace, resource) = (words.name(space)?, words.name("the name of a resource")?);
            let mode = match words.word("shared or exclusive")? {
                "shared" => Mode::Shared,
                "exclusive" => Mode::Exclusive,
                other => return Err(expected("shared or exclusive", other)),
            };
            Request::Convert { lockspace, resource, mode, nowait: words.follows("nowait") }
        }
        "set-lvb" => {
            let (lockspace, resource) = (words.name(space)?, words.name("the name of a resource")?);
            Request::SetLvb { lockspace, resource, value: words.hex()? }
        }
        "get-lvb" => Request::GetLvb { lockspace: words.name(space)?, resource: words.name("the name of a resource")? },
        "release" => {
            Request::Release { lockspace: words.name(space)?, resource: words.name("the name of a resource")? }
        }
        "rename" => {
            let (lockspace, resource) = (words.name(space)?, words.name("the name of a resource")?);
            Request::Rename { lockspace, resource, renamed: words.name("its new name")? }
        }
        "request" => {
            let (lockspace, resource) = (words.name(space)?, words.name("the name of a resource")?);
            let lver = Lver(words.number("a version")?);
            let force_mode = words.number("a force mode")?;
            let next = words.follows("next");
            let known = known_acquire(setup, &lockspace, &resource);
            let place = Said::of(words, setup, &["place"])?.place.or(known).ok_or(NO_RESOURCE)?;
            Request::Call { lockspace, resource, place, lver, next, force_mode }
        }
        "examine" => {
            Request::Examine { lockspace: words.name(space)?, resource: words.name("the name of a resource")? }
        }
        "set-event" => {
            let lockspace = words.name(space)?;
            let host_id = HostId(words.number("a host id")?);
            let (generation, event) = (words.number("a generation")?, words.number("an event")?);
            let event = HostEvent { generation, event, data: words.number("the data of an event")? };
            Request::SetEvent { lockspace, host_id, event, terms: event_terms(words) }
        }
        "reg-event" => Request::RegEvent { lockspace: words.name(space)? },
        "end-event" => Request::EndEvent { lockspace: words.name(space)? },
        "owners" => {
            let (lockspace, resource) = (words.name(space)?, words.name("the name of a resource")?);
            let geometry = if words.follows("sizes") { Some(sizes(words)?) } else { None };
            let known = known_acquire(setup, &lockspace, &resource);
            let place = Said::of(words, setup, &["place"])?.place.or(known).ok_or(NO_RESOURCE)?;
            Request::ReadOwners { lockspace, resource, place, geometry }
        }
        "read" => {
            let lockspace = words.name(space)?;
            let host_id = HostId(words.number("a host id")?);
            let known = known_space(setup, &lockspace);
            let missing = "expected place=..., for the setup has no such lockspace";
            let place = Said::of(words, setup, &["place"])?.place.or(known).ok_or(missing)?;
            Request::ReadLockspace { lockspace, host_id, place }
        }
        "inquire" => Request::Inquire,
        "killpath" => {
            let (program, arguments) = (words.hex()?, words.hex()?);
            Request::SetKillpath(Killpath { program, arguments, with_pid: words.follows("pid") })
        }
        "restrict" => {
            let kill = words.follows("kill");
            Request::Restrict(Restricted { kill, term: words.follows("term") })
        }
        "config" => {
            let lockspace = words.name(space)?;
            let word = words.word("what is declared: used, unused, ..")?;
            let setting = SETTINGS.iter().find(|(known, _)| *known == word).map(|(_, setting)| *setting);
            let setting =
                setting.ok_or_else(|| expected("used, unused, used-by-orphans or unused-by-orphans", word))?;
            Request::SetConfig { lockspace, setting }
        }
        "inquire-lockspace" => {
            let name = words.name(space)?;
            Request::InquireLockspace { name, wait: words.follows("wait") }
        }
        "shutdown" => {
            let force = words.follows("force");
            Request::Shutdown { force, wait: words.follows("wait") }
        }
        "hosts" => Request::GetHosts { lockspace: words.name(space)? },
        "index" => {
            let lockspace = words.name(space)?;
            let direct = words.peek() == Some("direct");
            if direct {
                words.word("direct")?;
            }
            let operation = parse_operation(words)?;
            let said = Said::of(words, setup, &["place"])?;
            let known = known_index(setup, &lockspace);
            let place = said.place.or(known).ok_or("expected place=..., for the setup has no such index")?;
            Request::Index { lockspace, place, direct, operation }
        }
        _ => return Ok(None),
    }))
}

/// Reads the terms of an acquire that are single words.
fn terms(words: &mut Words<'_>) -> Terms {
    let mut terms = Terms::default();
    while let Some(word) = words.peek() {
        match word {
            "shared" => terms.mode = Mode::Shared,
            "nowait" => terms.nowait = true,
            "lvb" => terms.lvb = true,
            "persistent" => terms.persistent = true,
            "adopt" => terms.orphan = Orphan::Adopted,
            "adopt-only" => terms.orphan = Orphan::Only,
            _ => break,
        }
        words.0.next();
    }
    terms
}

/// Reads the terms of an event.
fn event_terms(words: &mut Words<'_>) -> EventTerms {
    let mut terms = EventTerms::default();
    while let Some(word) = words.peek() {
        match word {
            "current" => terms.current = true,
            "replace" => terms.replace = true,
            "all" => terms.all = true,
            "clear-host" => terms.change = EventChange::ClearHost,
            "clear-event" => terms.change = EventChange::ClearEvent,
            _ => break,
        }
        words.0.next();
    }
    terms
}

/// Reads the number of bytes in a sector and in an area.
fn sizes(words: &mut Words<'_>) -> Result<Geometry, String> {
    let (sector, align) = (words.number("bytes of a sector")?, words.number("bytes of an area")?);
    Geometry::from_sizes(sector, align).ok_or_else(|| expected("sizes that exist", &format!("{sector} {align}")))
}

/// Reads an operation on a resource index.
fn parse_operation(words: &mut Words<'_>) -> Result<IndexOperation, String> {
    const VERBS: &str = "format, create, delete, lookup, add, remove or rebuild";
    let verb = words.word(VERBS)?;
    Ok(match verb {
        "format" => {
            let geometry = sizes(words)?;
            IndexOperation::Format { geometry, max_resources: words.number("a number of entries")? }
        }
        "rebuild" => IndexOperation::Rebuild,
        "create" | "delete" | "lookup" | "add" | "remove" => {
            let name = words.name("the name of a resource")?;
            let number = words.number("a number")?;
            match verb {
                "create" => IndexOperation::Create { name, num_hosts: number },
                "delete" => IndexOperation::Delete { name, offset: number },
                "lookup" => IndexOperation::Lookup { name, offset: number },
                "add" => IndexOperation::Update { name, offset: number, change: IndexChange::Add },
                _ => IndexOperation::Update { name, offset: number, change: IndexChange::Remove },
            }
        }
        other => return Err(expected(VERBS, other)),
    })
}

/// The values of a line that are written as `key=value`.
#[derive(Default)]
struct Said {
    lver: Option<Lver>,
    num_hosts: Option<u64>,
    host_id: Option<HostId>,
    io_timeout: Option<u32>,
    place: Option<Place>,
}

impl Said {
    fn of(words: &mut Words<'_>, setup: &Setup, keys: &[&str]) -> Result<Said, String> {
        let mut said = Said::default();
        for word in words.0.by_ref() {
            let wanted = || expected(&format!("{}=...", keys.join("=..., ")), word);
            let (key, value) = word.split_once('=').filter(|(key, _)| keys.contains(key)).ok_or_else(wanted)?;
            let bad = |what: &str| expected(&format!("{key}={what}"), word);
            match key {
                "host_id" => said.host_id = Some(HostId(value.parse().map_err(|_| bad("a number"))?)),
                "lver" => said.lver = Some(Lver(value.parse().map_err(|_| bad("a number"))?)),
                "num_hosts" => said.num_hosts = Some(value.parse().map_err(|_| bad("a number"))?),
                "io_timeout" => said.io_timeout = Some(value.parse().map_err(|_| bad("seconds"))?),
                _ => {
                    let place = value
                        .split_once(':')
                        .and_then(|(on, offset)| Some(Place { disk: disk(on, setup)?, offset: offset.parse().ok()? }));
                    said.place = Some(place.ok_or_else(|| bad("d0:OFFSET"))?);
                }
            }
        }
        Ok(said)
    }
}
