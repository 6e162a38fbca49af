//! Follows what a real wdmd receives and tests, and reports it to the simulated world as *effects*. That is only for
//! summaries: the simulated watchdog device alone decides about a reset.
//!
//! sanlock has one connection to wdmd for each lockspace. With TEST_LIVE, it states an *expiry*: the second by which it
//! will renew again. In a *test*, wdmd checks these clients, and a client fails if its expiry is near or has passed.

use crate::journal::JournalledKernel;
use crate::protocol::{u32_at, u64_at};
use crate::system::notes::{Failure, FileId, Note};
use crate::system::programs::Program;
use lease_core::api::{LsId, Task, WatchdogMessage};
use lease_core::numbers::{Second, Span, Time};
use model::external::Effect;
use std::collections::BTreeMap;

/// The number of the command with which sanlock reports a renewal and its expiry (daemon §4).
const TEST_LIVE: u32 = 4;

/// A running wdmd.
#[derive(Default)]
pub(crate) struct Wdmd {
    /// The simulated process id.
    pub(crate) process: i32,
    /// The lockspace of each connection, and whether the connection is armed: whether it has had a TEST_LIVE.
    connections: BTreeMap<FileId, (LsId, bool)>,
    /// During a test: the expiries of the clients that fail. `None`: no test is under way.
    test: Option<Vec<Second>>,
    /// The end of wdmd's timer, as it was last reported to the world.
    due: Option<Time>,
    /// The last line that wdmd has printed. It explains an exit.
    last_line: String,
}

impl Wdmd {
    /// Starts wdmd in the foreground with its debug output (-D), without high priority (-H) and test scripts (-S).
    pub(crate) fn start(kernel: &mut JournalledKernel) -> Result<Wdmd, Failure> {
        let process = kernel.start(Program::Wdmd, &["-D", "-H", "0", "-S", "0"])?;
        Ok(Wdmd { process, ..Wdmd::default() })
    }

    /// Ends wdmd's timer if it is due, so that wdmd can run. Forgets the reported end, so that the next one is reported
    /// in any case.
    pub(crate) fn wake(&mut self, kernel: &mut JournalledKernel) {
        self.due = None;
        kernel.expire(|id| id.process == self.process);
    }

    /// Records and reports a new connection to wdmd, if the `task` that has made it is the thread of a lockspace.
    pub(crate) fn on_connected(&mut self, file: FileId, task: Task, effects: &mut Vec<Effect>) {
        if let Task::Lockspace(lockspace) = task {
            self.connections.insert(file, (lockspace, false));
            effects.push(Effect::WdmdReceived { lockspace, message: WatchdogMessage::Connect });
        }
    }

    /// Follows the kernel's note of something that wdmd has done: reports each TEST_LIVE that it receives, and collects
    /// the failing clients of a test from its output. Fails if wdmd has exited.
    pub(crate) fn handle_note(&mut self, note: Note, effects: &mut Vec<Effect>) -> Result<(), Failure> {
        match note {
            // A message has its command at byte 4, and the times of renewal and expiry at 32 and 40. The first message
            // arms the connection.
            Note::Received { file, bytes, .. } if u32_at(&bytes, 4) == TEST_LIVE => {
                let Some((lockspace, is_armed)) = self.connections.get_mut(&file) else { return Ok(()) };
                let [renewal, expire] = [32, 40].map(|at| Second(u64_at(&bytes, at)));
                let message = match std::mem::replace(is_armed, true) {
                    _ if expire == Second::NEVER => WatchdogMessage::Disarm,
                    true => WatchdogMessage::TestLive { renewal, expire },
                    false => WatchdogMessage::Arm { renewal, expire },
                };
                effects.push(Effect::WdmdReceived { lockspace: *lockspace, message });
            }
            Note::Printed(line) => {
                // After its first word, a line has `test_time` when a test begins, and `test` for a client that fails
                // it.
                let mut words = line.split(' ').skip(1);
                match (words.next(), &mut self.test) {
                    (Some("test_time"), test) => *test = Some(Vec::new()),
                    (Some("test"), Some(failing)) => {
                        let expire = words.skip_while(|word| *word != "expire").nth(1);
                        failing.extend(expire.and_then(|word| word.parse().ok()).map(Second));
                    }
                    _ => {}
                }
                self.last_line = line;
            }
            Note::Exited { .. } => return Err(Failure(Program::Wdmd, format!("it has ended: {}", self.last_line))),
            _ => {}
        }
        Ok(())
    }

    /// If wdmd has begun a test, ends it and reports it, with the earliest expiry of the clients that have failed.
    pub(crate) fn end_test(&mut self, effects: &mut Vec<Effect>) {
        effects.extend(self.test.take().map(|failing| Effect::Tested { failing: failing.into_iter().min() }));
    }

    /// Ends the current test, and reports when wdmd wakes next if that has changed.
    pub(crate) fn report_timer(&mut self, now: Time, kernel: &JournalledKernel, effects: &mut Vec<Effect>) {
        self.end_test(effects);
        let timer = kernel.timers().find(|(id, _)| id.process == self.process);
        // The world needs a time even if wdmd has no timer, so it gets one in an hour. To wake wdmd then does nothing.
        let due = timer.map_or(now.after(Span::from_secs(3_600)), |(_, (_, latest))| Time::from_micros(latest));
        if self.due.replace(due) != Some(due) {
            effects.push(Effect::WdmdWaits(due.max(now)));
        }
    }
}
