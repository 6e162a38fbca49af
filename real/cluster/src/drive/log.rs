//! Reads a host's sanlock.log while it grows, for the lockspaces that the host loses and the users that sanlock stops.

use crate::follower::Follower;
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
}

impl Log {
    pub(super) fn new(path: PathBuf) -> Log {
        Log { path, reader: None, line: Vec::new(), tags: BTreeMap::new() }
    }

    /// Passes what the new lines say to the follower. Returns whether the host has lost a lockspace.
    pub(super) fn follow(&mut self, host: Host, follower: &mut Follower<'_>) -> bool {
        let mut has_lost = false;
        while let Some(text) = self.next_line() {
            let line = Line::read(&text, &mut Calendar::default());
            match line.and_then(|line| Message::read(line.text)) {
                Some(Message::Joins { tag, lockspace, .. }) => {
                    if let Some(lockspace) = follower.lockspace_named(lockspace) {
                        self.tags.insert(tag.to_owned(), lockspace);
                    }
                }
                Some(Message::Lost { tag, .. } | Message::Rejected { tag, is_lost: true, .. }) => {
                    if let Some(lockspace) = self.tags.get(tag) {
                        follower.loses_lockspace(host, *lockspace);
                        has_lost = true;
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
        has_lost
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
