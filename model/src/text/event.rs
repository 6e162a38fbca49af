//! Writes each event as a line of text, in the terms of sanlock, with the places and records that the event mentions.
//!
//! These lines explain a trace to its reader, and are never parsed. `lver` is the version of a lease.

use super::words::{EndingWords, EscapedName, Hex, PartWords, PathWords, RequestWords, TaskWords};
use crate::action::Part;
use crate::event::{Event, Ping};
use crate::lvm::WriteStage;
use crate::pool::Progress;
use crate::setup::{Area, Host, Process, ResourceIx, Setup};
use lease_core::api::{
    Answer, DiskId, EngineEvent, Mode, PreviousRun, ReceivedEvent, Signal, TakeoverReason, WatchdogMessage,
};
use lease_core::format::{Bitmap, HostBlock, HostEvent, Leader, RequestRecord, Sector, SectorKind};
use lease_core::printable::shown;
use sim_disk::Completion;
use std::cmp::Ordering;
use std::fmt;

impl Event {
    /// Returns the event as a line of a trace, without its time.
    pub fn text(&self, setup: &Setup) -> String {
        Line { event: self, setup }.to_string()
    }
}

/// An event with the setup that names its hosts and areas, for display.
struct Line<'a> {
    event: &'a Event,
    setup: &'a Setup,
}

impl fmt::Display for Line<'_> {
    /// Writes the event as one sentence. Each kind of event has its own arm, and the arms share no state.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let setup = self.setup;
        let label = |host: Host| setup.label(host);
        match self.event {
            Event::Chosen(action) => f.write_str(&action.text(setup)),
            Event::ReadIssued { host, task, disk, io, offset, length, slot: _ } => {
                let (label, task, place) = (label(*host), TaskWords(*task), setup.place_text(*disk, *offset, *length));
                write!(f, "{label} {task} reads {place} (d{} io {})", disk.0, io.0)
            }
            Event::WriteIssued { host, task, disk, io, offset, length, bytes, slot: _ } => {
                let (label, task, place) = (label(*host), TaskWords(*task), setup.place_text(*disk, *offset, *length));
                let content = setup.record_text(*disk, *offset, *length, bytes);
                write!(f, "{label} {task} writes {place}: {content} (d{} io {})", disk.0, io.0)
            }
            Event::Landed { host, disk, io, offset, length, ghost, intact } => {
                let whose = if *ghost { "a ghost of " } else { "a write of " };
                let place = setup.place_text(*disk, *offset, *length);
                let intact = if *intact { "" } else { ", not as it was written" };
                write!(f, "{whose}{} lands on {place}{intact} (d{} io {})", label(*host), disk.0, io.0)
            }
            Event::Sampled { disk, io } => write!(f, "a read is sampled (d{} io {})", disk.0, io.0),
            Event::Completed { host, disk, io, ending, completion, took, slot: _ } => {
                let what = match completion {
                    Completion::Read(_) => "a read completes".to_string(),
                    Completion::Written => "a write completes".to_string(),
                    Completion::Short => "an I/O completes short".to_string(),
                    Completion::Failed(errno) => format!("an I/O fails with errno {errno}"),
                    Completion::NoDevice => "an I/O finds no device".to_string(),
                };
                let has_landed_anyway = matches!(ending, sim_disk::Ending::LostAnswer(_)) && ending.stray().is_none();
                let lost = if has_landed_anyway {
                    format!(" though it landed ({})", EndingWords(*ending).to_string().trim())
                } else {
                    String::new()
                };
                let took = Seconds(*took);
                write!(f, "{}: {what}{lost} after {took} s (d{} io {})", label(*host), disk.0, io.0)
            }
            Event::Vanished { disk, io } => write!(f, "a ghost vanishes (d{} io {})", disk.0, io.0),
            Event::Compares { host, disk, io } => {
                write!(f, "{} uses compare-and-write (d{} io {})", label(*host), disk.0, io.0)
            }
            Event::Miscompared { host, disk, io, offset } => {
                let place = setup.place_text(*disk, *offset, setup.disks[usize::from(disk.0)].sector_size.into());
                write!(f, "a compare-and-write of {} finds {place} changed (d{} io {})", label(*host), disk.0, io.0)
            }
            Event::Aborted { host, disk, io, slot: _ } => {
                write!(f, "{}: a compare-and-write times out and is aborted (d{} io {})", label(*host), disk.0, io.0)
            }
            Event::Engine { host, event } => {
                write!(f, "{} ", label(*host))?;
                write_engine_event(f, event)
            }
            Event::Asked { host, process, request } => {
                write!(f, "{} asks: {}", self.client_name(*host, *process), RequestWords(request))
            }
            Event::Told { host, process, request, result } => {
                write!(f, "{} is told: {}: ", self.client_name(*host, *process), RequestWords(request))?;
                match result {
                    Ok(answer) => self.write_answer(f, answer),
                    Err(refusal) => write!(f, "{refusal}"),
                }
            }
            Event::UseBegins { host, process, resource, lver, mode } => {
                let (who, what) = (self.client_name(*host, Some(*process)), self.resource_name(*resource));
                match mode {
                    Mode::Exclusive => write!(f, "{who} begins to use {what}, lver {lver}"),
                    Mode::Shared => write!(f, "{who} begins to share {what}, lver {lver}"),
                }
            }
            Event::UseChanges { host, process, resource, lver, mode } => {
                let (who, what) = (self.client_name(*host, Some(*process)), self.resource_name(*resource));
                match mode {
                    Mode::Exclusive => write!(f, "{who} has {what} for itself now, lver {lver}"),
                    Mode::Shared => write!(f, "{who} only shares {what} now, lver {lver}"),
                }
            }
            Event::UseEnds { host, process, resource, lver } => {
                write!(
                    f,
                    "{} stops using {}, lver {lver}",
                    self.client_name(*host, Some(*process)),
                    self.resource_name(*resource)
                )
            }
            Event::Signalled { host, process, signal } => {
                let signal = match signal {
                    Signal::Term => "SIGTERM",
                    Signal::Kill => "SIGKILL",
                };
                write!(f, "{} gets {signal}", self.client_name(*host, Some(*process)))
            }
            Event::SelfSignalled { host } => {
                write!(f, "{} sanlock and its helper send SIGKILL to themselves", label(*host))
            }
            Event::Notified { host, process, told } => {
                let ReceivedEvent { host_id, event, from, from_generation, .. } = told;
                let HostEvent { generation, event, data } = event;
                write!(
                    f,
                    "{} hears event {event} data {data} for host id {host_id} generation {generation}, from {from} \
                     generation {from_generation}",
                    self.client_name(*host, Some(*process))
                )
            }
            Event::KillpathRun { host, process, killpath } => {
                let words = killpath.words();
                let words = words.iter().map(|word| String::from_utf8_lossy(word)).collect::<Vec<_>>();
                write!(f, "{} has its program run: {}", self.client_name(*host, Some(*process)), words.join(" "))
            }
            Event::Spawned { host, process } => write!(f, "{} starts", self.client_name(*host, Some(*process))),
            Event::Ended { host, process } => write!(f, "{} ends", self.client_name(*host, Some(*process))),
            Event::HungUp { host, process } => {
                write!(f, "{} closes its connection and lives on", self.client_name(*host, Some(*process)))
            }
            Event::Watchdog { host, lockspace, message } => {
                write!(f, "{} wdmd hears of lockspace {}: ", label(*host), lockspace.0)?;
                match message {
                    WatchdogMessage::Connect => f.write_str("connect"),
                    WatchdogMessage::Arm { renewal, expire } => {
                        write!(f, "in use, renewed {renewal}, expires {expire}")
                    }
                    WatchdogMessage::TestLive { renewal, expire } => write!(f, "renewed {renewal}, expires {expire}"),
                    WatchdogMessage::Disarm => f.write_str("not in use any more"),
                }
            }
            Event::Tested { host, failing: None } => write!(f, "{} wdmd tests: all pass", label(*host)),
            Event::Tested { host, failing: Some(expire) } => {
                write!(f, "{} wdmd tests: a client fails that expires {expire}", label(*host))
            }
            Event::Pinged { host, by, fires } => {
                let by = match by {
                    Ping::Open => "wdmd opens it",
                    Ping::Test => "the test passed",
                    Ping::Close => "wdmd closes it",
                    Ping::KernelClose => "the kernel closes it for wdmd",
                };
                match *fires {
                    crate::Instant::NEVER => write!(f, "{} watchdog is pinged ({by}) and never fires", label(*host)),
                    fires => write!(f, "{} watchdog is pinged ({by}) and fires at {fires}", label(*host)),
                }
            }
            Event::DeviceStopped { host } => write!(f, "{} watchdog stops with its host", label(*host)),
            Event::Down { host, by_watchdog: true } => write!(f, "{} is reset by its watchdog", label(*host)),
            Event::Down { host, by_watchdog: false } => write!(f, "{} loses power", label(*host)),
            Event::Up { host, clock } => {
                write!(f, "{} boots, its clock shows {}", label(*host), Seconds(clock.micros()))
            }
            Event::DaemonUp { host, last_life } => {
                let knows = match last_life {
                    PreviousRun::Gone => "nothing of its last life runs",
                    PreviousRun::Unknown => "its last life may still run",
                };
                write!(f, "{} sanlock starts: {knows}", label(*host))
            }
            Event::DaemonDown { host } => write!(f, "{} sanlock is gone", label(*host)),
            Event::WdmdDown { host } => write!(f, "{} wdmd is gone", label(*host)),
            Event::Stalled { host, part: Part::Host } => write!(f, "{} is paused", label(*host)),
            Event::Stalled { host, part } => write!(f, "{} {} stands still", label(*host), PartWords(*part)),
            Event::Resumed { host, part: Part::Host, stood } => {
                write!(f, "{} goes on after {} s", label(*host), Seconds(*stood))
            }
            Event::Resumed { host, part, stood } => {
                write!(f, "{} {} goes on after {} s", label(*host), PartWords(*part), Seconds(*stood))
            }
            Event::PathChanged { host, disk, state } => {
                write!(f, "{} path to d{} is {}", label(*host), disk.0, PathWords(*state))
            }
            Event::ClockChanged { host, clock } => {
                write!(f, "{} clock was touched and shows {}", label(*host), Seconds(clock.micros()))
            }
            Event::MediumChanged { disk } => write!(f, "d{} was touched directly", disk.0),
            Event::CpusRun { host, process, memory, .. } => {
                // Without memory from an earlier start, the machine boots.
                let how = if *memory == 0 { "starts" } else { "goes on" };
                write!(f, "{} {how}: its CPUs run", self.client_name(*host, Some(*process)))
            }
            Event::MemoryReceived { host, process, from } => {
                write!(f, "{} has received its memory from {}", self.client_name(*host, Some(*process)), label(*from))
            }
            Event::CpusStop { host, process } => {
                write!(f, "{} is stopped: its CPUs do not run", self.client_name(*host, Some(*process)))
            }
            Event::GuestWrites { host, process, write } => {
                write!(f, "{} writes to its disk (write {write})", self.client_name(*host, Some(*process)))
            }
            Event::GuestLanded { host, process, write, ghost, .. } => {
                let late = if *ghost { "a late write" } else { "a write" };
                write!(f, "{late} of {} lands on its disk (write {write})", self.client_name(*host, Some(*process)))
            }
            Event::GuestTold { host, process, write, failed } => {
                let how = if *failed { "has failed" } else { "is done" };
                write!(f, "{} hears that write {write} {how}", self.client_name(*host, Some(*process)))
            }
            Event::Pool { host, process, task, progress } => {
                let (who, task) = (setup.process_name(*host, *process), task.words(setup));
                match progress {
                    Progress::Wrote(subject) => write!(f, "{who} writes {subject} to {task}"),
                    Progress::Done(None) => write!(f, "{who} is done: {task}"),
                    Progress::Done(Some(offset)) => write!(f, "{who} is done: {task}, at byte {offset}"),
                    Progress::Refused(why) => write!(f, "{who} cannot {task}: {why}"),
                }
            }
            Event::Overwritten { host, resource } => {
                write!(f, "{} overwrites {}", label(*host), setup.resource_text(*resource))
            }
            Event::GuestLost { host, write } => write!(f, "write {write} of a guest on {} is lost", label(*host)),
            Event::Lvm { host, step } => {
                write!(f, "{} {}", label(*host), shown(&super::lvm::step_sentence(*step, setup)))
            }
            Event::VolumeWrite { host, lock, write, stage } => {
                let stage = match stage {
                    WriteStage::Issued => "begins",
                    WriteStage::Landed => "lands",
                    WriteStage::Done => "is done",
                    WriteStage::Failed => "has failed",
                };
                let subject = setup.lvm.lock(*lock).subject();
                write!(f, "a write of {} to {} {stage} (write {write})", label(*host), shown(&subject))
            }
            Event::WriteAccess { host, disk, may_write: true } => {
                write!(f, "{} may write to d{} again", label(*host), disk.0)
            }
            Event::WriteAccess { host, disk, .. } => write!(f, "{} has lost its key on d{}", label(*host), disk.0),
            Event::WdmdUp { host } => write!(f, "{} wdmd starts again", label(*host)),
            Event::AtRest => f.write_str("everything is at rest"),
        }
    }
}

impl Line<'_> {
    /// Returns the name of a process, or of the administrator's agent on the host if `process` is `None`.
    fn client_name(&self, host: Host, process: Option<Process>) -> String {
        let label = self.setup.label(host);
        process.map_or_else(|| format!("{label} agent"), |process| self.setup.process_name(host, process))
    }

    /// Returns the name of a resource, without its lockspace.
    fn resource_name(&self, ix: ResourceIx) -> EscapedName {
        EscapedName(self.setup.resource(ix).name)
    }

    /// Writes what a daemon has answered to a request that succeeded.
    fn write_answer(&self, f: &mut fmt::Formatter<'_>, answer: &Answer) -> fmt::Result {
        match answer {
            Answer::Joined { generation } => write!(f, "joined, generation {generation}"),
            Answer::Acquired { lver } => write!(f, "acquired, lver {lver}"),
            Answer::Done => f.write_str("done"),
            Answer::Held(held) if held.is_empty() => f.write_str("nothing is held"),
            Answer::Held(held) => {
                f.write_str("held:")?;
                held.iter().try_for_each(|holding| {
                    let (space, resource) = (EscapedName(holding.lockspace), EscapedName(holding.resource));
                    match holding.mode {
                        Mode::Exclusive => write!(f, " {space}:{resource} lver {}", holding.lver),
                        Mode::Shared => write!(f, " {space}:{resource} shared"),
                    }
                })
            }
            Answer::Lvb(value) => write!(f, "value {}", Hex(value)),
            Answer::Indexed { name, offset } => write!(f, "{} at {offset}", EscapedName(*name)),
            Answer::Owners { lver, owners } => {
                write!(f, "lver {lver}, owners:")?;
                owners.iter().try_for_each(|owner| {
                    let (id, generation) = (owner.host_id, owner.generation);
                    // A host that only shares the resource is listed without a timestamp.
                    match owner.timestamp.is_free() {
                        true => write!(f, " {id} gen {generation} shared"),
                        false => write!(f, " {id} gen {generation} timestamp {}", owner.timestamp),
                    }
                })
            }
            Answer::Space { name, io_timeout, geometry } => {
                let (sector, align) = (geometry.sector(), geometry.align());
                write!(
                    f,
                    "lockspace {}, io_timeout {io_timeout}, sectors of {sector} in areas of {align}",
                    EscapedName(*name)
                )
            }
            Answer::Hosts(hosts) if hosts.is_empty() => f.write_str("no host was ever seen"),
            Answer::Hosts(hosts) => {
                f.write_str("hosts:")?;
                hosts.iter().try_for_each(|host| {
                    let (id, generation, timestamp) = (host.host_id, host.generation, host.timestamp);
                    write!(f, " {id} gen {generation} timestamp {timestamp} {:?}", host.state)
                })
            }
        }
    }
}

impl Setup {
    /// Describes a range of bytes on a disk by the record at its beginning, such as `leader of R1`, and with its length
    /// unless that is one sector. Outside all records, states only the length and the offset.
    pub fn place_text(&self, disk: DiskId, offset: u64, length: u64) -> String {
        let raw = || format!("{length} bytes at d{}:{offset}", disk.0);
        let Some((area, kind)) = self.record_at(disk, offset) else { return raw() };
        let (place, geometry) = self.bounds(area);
        let name = match area {
            Area::Lockspace(ix) => EscapedName(self.lockspace(ix).name),
            Area::Resource(ix) => EscapedName(self.resource(ix).name),
        };
        let what = match kind {
            SectorKind::Delta(host) => format!("delta lease {host} of {name}"),
            SectorKind::Leader => format!("leader of {name}"),
            SectorKind::Request => format!("request of {name}"),
            SectorKind::HostBlock(host) => format!("block {host} of {name}"),
            SectorKind::Lvb => format!("LVB of {name}"),
            SectorKind::RindexHeader | SectorKind::RindexEntries | SectorKind::Unused => return raw(),
        };
        match length.cmp(&u64::from(geometry.sector())) {
            Ordering::Greater if offset == place.offset => format!("{length} bytes of {name}"),
            Ordering::Greater => format!("{what} and {length} bytes in all"),
            Ordering::Equal => what,
            Ordering::Less => format!("{length} bytes of {what}"),
        }
    }

    /// Describes the `bytes` that are written at this offset of a disk, decoded as the record that belongs there.
    pub fn record_text(&self, disk: DiskId, offset: u64, length: u64, bytes: &[u8]) -> String {
        let kind = self.record_at(disk, offset).map_or(SectorKind::Unused, |(_, kind)| kind);
        match Sector::decode(kind, bytes, u32::try_from(length).unwrap_or(u32::MAX)) {
            Sector::Zero => "zeros".to_string(),
            Sector::Delta { lease, bitmap } => format!(
                "owner {} \"{}\", generation {}, timestamp {}{}",
                lease.owner_id,
                lease.owner_name.shown(),
                lease.owner_generation,
                lease.timestamp,
                calls_text(&lease.event, &bitmap)
            ),
            Sector::Leader(leader) => leader_text(&leader),
            Sector::Cleared(leader) => format!("cleared; {}", leader_text(&leader)),
            Sector::Request(request) => {
                format!("lver {} is asked for, force mode {}", request.lver, request.force_mode)
            }
            Sector::HostBlock(block) => block_text(&block),
            Sector::RindexHeader(_) | Sector::RindexEntries(_) | Sector::Other(_) => format!("{} bytes", bytes.len()),
        }
    }
}

/// Describes the message (`event`) that a delta lease carries for other hosts, and the hosts that its `bitmap` *calls*
/// to look at that message or at a request. Of more than nine hosts, names only the first. Empty if there is neither an
/// event nor a host.
fn calls_text(event: &HostEvent, bitmap: &Bitmap) -> String {
    let mut text = String::new();
    if *event != HostEvent::default() {
        let HostEvent { generation, event, data } = event;
        text = format!(", event {event} data {data} for generation {generation}");
    }
    let mut called = bitmap.iter();
    if let Some(first) = called.next() {
        text.push_str(&format!(", calls {first}"));
        let more = called.map(|host| host.0).collect::<Vec<_>>();
        match &more[..] {
            [] => {}
            few if few.len() <= 8 => few.iter().for_each(|host| text.push_str(&format!(" {host}"))),
            many => text.push_str(&format!(" and {} more", many.len())),
        }
    }
    text
}

/// Describes a leader record: its owner, version and timestamp, and the host that wrote it.
fn leader_text(leader: &Leader) -> String {
    let Leader { owner_id, owner_generation, lver, timestamp, write_id, write_generation, .. } = leader;
    let free = if timestamp.is_free() { ", free" } else { "" };
    format!(
        "owner {owner_id} generation {owner_generation}, lver {lver}, timestamp {timestamp}{free}, written by {write_id} \
         generation {write_generation}"
    )
}

/// Describes a host's block of a ballot, with sanlock's names for the fields: `mbal` is the highest ballot that the
/// host has begun, `bal` the ballot of its vote, and `inp` the owner for which it votes.
fn block_text(block: &HostBlock) -> String {
    let HostBlock { mbal, bal, inp, inp2, inp3, lver, .. } = block;
    let released = if block.released() { ", RELEASED" } else { "" };
    let shared = if block.mode.shared() { ", SHARED" } else { "" };
    format!("lver {lver}, mbal {mbal}, bal {bal}, inp {inp} generation {inp2} timestamp {inp3}{released}{shared}")
}

/// Writes an event inside an engine as a sentence. The caller has written the host's label.
fn write_engine_event(f: &mut fmt::Formatter<'_>, event: &EngineEvent) -> fmt::Result {
    match event {
        EngineEvent::Joined { lockspace, host_id, generation, timestamp } => write!(
            f,
            "lockspace {}: joined as host id {host_id} generation {generation}, timestamp {timestamp}",
            lockspace.0
        ),
        EngineEvent::JoinFailed { lockspace, why } => write!(f, "lockspace {}: join failed: {why}", lockspace.0),
        EngineEvent::Renewed { lockspace, timestamp, read, write } => {
            let (read, write) = (Seconds(read.micros()), Seconds(write.micros()));
            write!(f, "lockspace {}: renewed, timestamp {timestamp} (read {read} s, write {write} s)", lockspace.0)
        }
        EngineEvent::RenewalFailed { lockspace, why } => write!(f, "lockspace {}: renewal failed: {why}", lockspace.0),
        EngineEvent::Scanned { lockspace } => write!(f, "lockspace {}: other hosts checked", lockspace.0),
        EngineEvent::Killing { lockspace, failed } => {
            let why = if *failed { "failed" } else { "is to be left" };
            write!(f, "lockspace {}: {why}, its users are killed", lockspace.0)
        }
        EngineEvent::Cleared { lockspace } => write!(f, "lockspace {}: all its users are gone", lockspace.0),
        EngineEvent::Left { lockspace, released } => {
            let how = if *released { "delta lease set free" } else { "delta lease left as it is" };
            write!(f, "lockspace {}: left, {how}", lockspace.0)
        }
        EngineEvent::OwnerWait { worker, owner, generation } => {
            write!(f, "worker {worker}: owner {owner} generation {generation} may be alive, wait")
        }
        EngineEvent::Run { worker, because, lver } => {
            write!(
                f,
                "worker {worker}: lease may be taken ({}), ballot for lver {lver}",
                takeover_reason_text(*because)
            )
        }
        EngineEvent::Ballot { worker, lver, mbal } => write!(f, "worker {worker}: ballot lver {lver} mbal {mbal}"),
        EngineEvent::BallotAborted { worker, why } => write!(f, "worker {worker}: ballot aborted: {why}"),
        EngineEvent::Chosen { worker, lver, owner, generation } => {
            write!(f, "worker {worker}: ballot chose owner {owner} generation {generation} for lver {lver}")
        }
        EngineEvent::Restarted { worker } => write!(f, "worker {worker}: leader changed, acquire starts again"),
        EngineEvent::Heeded { place, held, wanted, force_mode } => {
            let how = if *force_mode == RequestRecord::FORCE { "killed" } else { "asked to go" };
            let (disk, offset) = (place.disk.0, place.offset);
            write!(f, "lver {wanted} of the lease at d{disk}:{offset} is asked for, the holder of lver {held} is {how}")
        }
        EngineEvent::Retracting => f.write_str("a failed acquire is retracted"),
        EngineEvent::Coverage(coverage) => write!(f, "coverage: {}", coverage.words()),
    }
}

/// Describes why an acquire may take a lease.
fn takeover_reason_text(because: TakeoverReason) -> &'static str {
    match because {
        TakeoverReason::Free => "free",
        TakeoverReason::Mine => "already ours",
        TakeoverReason::MyEarlierLife => "our earlier life's",
        TakeoverReason::OwnerLeft => "owner left",
        TakeoverReason::OwnerRejoined => "owner has a newer generation",
        TakeoverReason::OwnerDead => "owner is dead",
        TakeoverReason::Released => "owner's block says RELEASED",
        TakeoverReason::LeaderRegressed => "a block has a higher version than the leader",
    }
}

/// A number of microseconds, shown as seconds with six decimals.
struct Seconds(u64);

impl fmt::Display for Seconds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{:06}", self.0 / 1_000_000, self.0 % 1_000_000)
    }
}
