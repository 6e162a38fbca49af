//! Follows each I/O of the daemons, and keeps the *odd* ones: those that were torn, late, misdirected or
//! corrupted, or failed.

use super::ballots::Moment;
use super::facts::{Fact, Kind, Role};
use super::narrator::SLOW;
use super::{Names, Subject};
use lease_core::api::DiskId;
use model::setup::{Host, ResourceIx, Setup};
use model::{Action, Event, Instant};
use sim_disk::{Completion, IoId, Landing};
use std::collections::BTreeMap;
use text::number::length;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Oddity {
    /// Only a part of a write has landed at first. It may then have been late, or have failed.
    Torn,
    Late,
    Failed,
    /// A write has landed in another place.
    Misdirected,
    /// A write has landed with a wrong bit.
    Corrupted,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct OddIo {
    pub host: Host,
    /// When it ended. [`Instant::NEVER`]: not within the run.
    pub to: Instant,
    pub(super) issued: Moment,
    /// `None`: it is about no lease, as a renewal is.
    pub(super) lease: Option<ResourceIx>,
    /// When the first part of a torn write landed.
    pub(super) torn: Option<Moment>,
    /// [`Oddity::Misdirected`] or [`Oddity::Corrupted`], if a write has landed so.
    wrong_landing: Option<Oddity>,
    is_write: bool,
    has_failed: bool,
    /// Whether a write has stayed in flight after its completion.
    is_stray: bool,
    /// Whether its daemon has ended before the answer.
    is_cut_off: bool,
    /// When all of a write had landed in its own place.
    pub(super) landed: Option<Instant>,
}

impl OddIo {
    pub fn from(&self) -> Instant {
        self.issued.at
    }

    pub fn oddity(&self) -> Oddity {
        match (self.torn, self.wrong_landing) {
            (Some(_), _) => Oddity::Torn,
            (None, Some(oddity)) => oddity,
            (None, None) if self.has_failed => Oddity::Failed,
            (None, None) => Oddity::Late,
        }
    }

    pub(super) fn has_held_up_its_host(&self) -> bool {
        self.has_failed || self.to.micros_since(self.issued.at) >= SLOW
    }

    fn is_odd(&self, now: Instant) -> bool {
        self.oddity() != Oddity::Late || now.micros_since(self.issued.at) >= SLOW
    }

    /// Returns the step about this I/O. `purpose` names it, if more is known than its lease.
    pub(super) fn step(&self, names: Names<'_>, purpose: Option<String>) -> Fact {
        let who = names.host(self.host);
        let what = purpose.unwrap_or_else(|| {
            let target = self.lease.map_or("its lockspace".to_owned(), |lease| names.lease(lease).to_string());
            if self.is_write { format!("A write by {who} to {target}") } else { format!("A read of {target} by {who}") }
        });
        let after = |at: Instant| length(at.micros_since(self.issued.at));
        let is_slow = self.to.micros_since(self.issued.at) >= SLOW;
        let failed = if is_slow { format!("failed after {}", after(self.to)) } else { "failed".to_owned() };
        let (text, detail) = match (self.oddity(), self.landed) {
            (Oddity::Torn, Some(at)) => {
                ("was torn".to_owned(), format!("One part landed at once, and the rest after {}.", after(at)))
            }
            (Oddity::Torn, None) if self.to == Instant::NEVER => {
                ("was torn".to_owned(), "One part reached the disk, and the rest was still in flight.".to_owned())
            }
            (Oddity::Torn, None) if self.has_failed => {
                ("was torn".to_owned(), format!("One part reached the disk, and the write {failed}."))
            }
            (Oddity::Torn, None) => ("was torn".to_owned(), "Only one part reached the disk.".to_owned()),
            (Oddity::Misdirected, _) => ("landed in the wrong place".to_owned(), String::new()),
            (Oddity::Corrupted, _) => ("reached the disk with a flipped bit".to_owned(), String::new()),
            (Oddity::Failed, Some(_)) => (failed, "It had reached the disk anyway.".to_owned()),
            (Oddity::Failed, None) if self.is_stray => (failed, "It stayed in flight anyway.".to_owned()),
            (Oddity::Failed, None) => (failed, String::new()),
            (Oddity::Late, _) if self.to == Instant::NEVER || self.is_cut_off => {
                ("did not complete".to_owned(), String::new())
            }
            (Oddity::Late, _) => (format!("took {}", after(self.to)), String::new()),
        };
        let Moment { at, place } = self.torn.unwrap_or(self.issued);
        let fact = Fact::new(Kind::FailedIo, format!("{what} {text}")).with_subject(self.lease.map(Subject::Lease));
        Fact { at, place, host: Some(self.host), role: Role::OddIo, ..fact.with_detail(detail) }
    }
}

#[derive(Debug, Default)]
pub(super) struct OddIos {
    in_flight: BTreeMap<(DiskId, IoId), OddIo>,
    pub(super) ended: Vec<OddIo>,
    /// How the last write has landed.
    landing: Option<Landing>,
}

impl OddIos {
    pub(super) fn follow(&mut self, setup: &Setup, now: Moment, event: &Event) {
        match *event {
            Event::ReadIssued { host, disk, io, offset, .. } | Event::WriteIssued { host, disk, io, offset, .. } => {
                let (lease, is_write) = (setup.resource_at(disk, offset), matches!(event, Event::WriteIssued { .. }));
                let (to, torn, landed) = (Instant::NEVER, None, None);
                self.in_flight.insert(
                    (disk, io),
                    OddIo {
                        host,
                        to,
                        issued: now,
                        lease,
                        torn,
                        wrong_landing: None,
                        is_write,
                        has_failed: false,
                        is_stray: false,
                        is_cut_off: false,
                        landed,
                    },
                );
            }
            Event::Chosen(Action::Land { landing, .. }) => self.landing = Some(landing),
            Event::Landed { disk, io, ghost, .. } => {
                let Some(write) = self.in_flight.get_mut(&(disk, io)) else { return };
                match self.landing {
                    Some(Landing::Torn { .. } | Landing::TornTail { .. }) => {
                        write.torn.get_or_insert(now);
                        return;
                    }
                    Some(Landing::Misdirected { .. }) => write.wrong_landing = Some(Oddity::Misdirected),
                    Some(Landing::Rotten { .. }) => {
                        (write.wrong_landing, write.landed) = (Some(Oddity::Corrupted), Some(now.at));
                    }
                    _ => write.landed = Some(now.at),
                }
                if ghost {
                    self.cut_off((disk, io), now.at);
                }
            }
            Event::Completed { disk, io, ending, ref completion, .. } => {
                if let Some(write) = self.in_flight.get_mut(&(disk, io)) {
                    write.is_stray = ending.stray().is_some();
                }
                let has_worked = matches!(
                    completion,
                    Completion::Read(_) | Completion::Written | Completion::Failed(sim_disk::MISCOMPARE)
                );
                self.end((disk, io), now.at, !has_worked);
            }
            // The disk drops the reads of a daemon that ends, without an event for each.
            Event::Down { host, .. } | Event::DaemonDown { host } => {
                let is_dropped = |io: &OddIo| io.host == host && !io.is_write;
                let dropped = self.in_flight.values().filter(|io| is_dropped(io) && io.is_odd(now.at));
                self.ended.extend(dropped.map(|io| OddIo { to: now.at, is_cut_off: true, ..*io }));
                self.in_flight.retain(|_, io| !is_dropped(io));
            }
            Event::Aborted { disk, io, .. } => self.end((disk, io), now.at, true),
            Event::Vanished { disk, io } => self.cut_off((disk, io), now.at),
            _ => {}
        }
    }

    /// Ends a ghost write, which never completes.
    fn cut_off(&mut self, number: (DiskId, IoId), to: Instant) {
        if let Some(write) = self.in_flight.get_mut(&number) {
            write.is_cut_off = true;
        }
        self.end(number, to, false);
    }

    fn end(&mut self, number: (DiskId, IoId), to: Instant, has_failed: bool) {
        let io = self.in_flight.remove(&number).map(|io| OddIo { to, has_failed, ..io });
        self.ended.extend(io.filter(|io| io.is_odd(to)));
    }

    /// Returns the odd I/Os of a run that is known up to `end`, in the order of their issue.
    pub(super) fn finish(mut self, end: Instant) -> Vec<OddIo> {
        self.ended.extend(self.in_flight.into_values().filter(|io| io.is_odd(end)));
        self.ended.sort_by_key(|io| io.issued);
        self.ended
    }
}
