//! Reads a host's sanlock.log while it grows, for its renewals, the lockspaces that it loses and the users that sanlock
//! stops.

use crate::follower::Follower;
use crate::margin::Spare;
use crate::trial::Trial;
use inputs::head::Line;
use inputs::message::Message;
use inputs::moment::Calendar;
use model::setup::{Host, LockspaceIx};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufRead as _, BufReader};
use std::path::PathBuf;

pub(super) struct Log {
    path: PathBuf,
    /// `None`: the guest has not made the file yet.
    reader: Option<BufReader<File>>,
    /// The beginning of a line whose end has not arrived.
    line: Vec<u8>,
    /// The lockspaces by the tags that the present daemon has given them.
    tags: BTreeMap<String, LockspaceIx>,
    /// The timestamp of the last renewal in each lockspace.
    timestamps: BTreeMap<LockspaceIx, u64>,
    pub(super) spare: Spare,
}

/// A renewal that has succeeded.
#[derive(Clone, Copy)]
pub(super) struct Renewal {
    pub(super) lockspace: LockspaceIx,
    /// In seconds since the host's boot.
    pub(super) timestamp: u64,
}

/// What the driver must know of some lines.
#[derive(Default)]
pub(super) struct News {
    pub(super) has_lost: bool,
    pub(super) renewals: Vec<Renewal>,
}

impl Log {
    pub(super) fn new(path: PathBuf) -> Log {
        Log {
            path,
            reader: None,
            line: Vec::new(),
            tags: BTreeMap::new(),
            timestamps: BTreeMap::new(),
            spare: Spare::default(),
        }
    }

    /// Passes what the new lines say to the follower.
    pub(super) fn follow(&mut self, host: Host, trial: &Trial, follower: &mut Follower<'_>) -> News {
        let mut news = News::default();
        while let Some(text) = self.next_line() {
            let Some(line) = Line::read(&text, &mut Calendar::default()) else { continue };
            news.renewals.extend(self.follow_lease(host, trial, &line));
            match Message::read(line.text) {
                Some(Message::Joins { tag, lockspace, .. }) => {
                    if let Some(lockspace) = follower.lockspace_named(lockspace) {
                        self.tags.insert(tag.to_owned(), lockspace);
                        self.timestamps.remove(&lockspace);
                    }
                }
                Some(Message::Lost { tag, .. } | Message::Rejected { tag, is_lost: true, .. }) => {
                    if let Some(&lockspace) = self.tags.get(tag) {
                        follower.loses_lockspace(host, lockspace);
                        news.has_lost = true;
                        if trial.expiring_io_timeout(host, lockspace).is_some() {
                            self.spare.expired();
                        }
                    }
                }
                Some(Message::Kill { tag, .. }) => {
                    if let Some(lockspace) = self.tags.get(tag) {
                        follower.kills_users(host, *lockspace);
                    }
                }
                _ => {}
            }
        }
        news
    }

    /// Follows a line about a renewal, or about the end of a lost lockspace's users. Returns the renewal.
    fn follow_lease(&mut self, host: Host, trial: &Trial, line: &Line<'_>) -> Option<Renewal> {
        let (tag, text) = line.text.split_once(' ')?;
        let lockspace = *self.tags.get(tag)?;
        let now = line.uptime? as u64;
        let last = trial.expiring_io_timeout(host, lockspace).zip(self.timestamps.get(&lockspace).copied());
        if let Some((io_timeout, last)) = last
            && text == "all pids clear"
        {
            self.spare.users_ended(io_timeout, last, now);
            // A renewal that was in flight may still succeed, but wdmd no longer waits for it.
            self.timestamps.remove(&lockspace);
        }
        let timestamp = text.strip_prefix("renewed ")?.split(' ').next()?.parse().ok()?;
        if let Some((io_timeout, last)) = last {
            self.spare.renewed(io_timeout, last, now);
        }
        self.timestamps.insert(lockspace, timestamp);
        Some(Renewal { lockspace, timestamp })
    }

    fn next_line(&mut self) -> Option<String> {
        if self.reader.is_none() {
            self.reader = File::open(&self.path).ok().map(BufReader::new);
        }
        self.reader.as_mut()?.read_until(b'\n', &mut self.line).ok()?;
        if !self.line.ends_with(b"\n") {
            return None;
        }
        Some(String::from_utf8_lossy(&std::mem::take(&mut self.line)).trim_end().to_owned())
    }
}
