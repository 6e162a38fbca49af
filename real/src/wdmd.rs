//! Follows what a real wdmd receives and tests, and reports it to the simulated world as effects. The simulated
//! watchdog device alone decides about a reset.
//!
//! sanlock has one connection to wdmd for each lockspace. With TEST_LIVE, it states the second by which it will renew
//! again, as its expiry. In a test, wdmd checks these clients, and a client fails if its expiry is near or has passed.
//! Its calls on the device show the tests: it pings after one that passes, and closes the device without the magic
//! character after the first one that fails. It then tests each second, until it opens the device again.

use crate::journal::JournalledKernel;
use crate::protocol::decode_test_live;
use crate::system::notes::{DeviceCall, Failure, FileId, Note};
use crate::system::programs::Program;
use lease_core::api::{LsId, Task, WatchdogMessage};
use lease_core::numbers::{Second, Span, Time};
use model::external::Effect;
use std::collections::BTreeMap;

/// What wdmd has last done with the watchdog device.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum Device {
    #[default]
    InUse,
    /// It has just opened the device. The next ping belongs to that, and shows no further test.
    Opened,
    /// It has closed the device, and its last test, which has failed, was in this second.
    Closed(Second),
}

/// The longest time between two tests of wdmd, in seconds.
const TEST_INTERVAL_MAX: u64 = 10;

/// A running wdmd.
#[derive(Default)]
pub(crate) struct Wdmd {
    /// The simulated process id.
    pub(crate) process: i32,
    /// The lockspace of each connection, and the expiry in its last TEST_LIVE. `None`: it has had none. An expiry stays
    /// in force when its connection closes.
    connections: BTreeMap<FileId, (LsId, Option<Second>)>,
    /// The expiries that have arrived less than one test before their time, by connection.
    late_expiries: BTreeMap<FileId, Second>,
    device: Device,
    /// A test that has failed while the device was closed, and was not reported yet.
    failed_test: Option<Effect>,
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
            self.connections.insert(file, (lockspace, None));
            effects.push(Effect::WdmdReceived { lockspace, message: WatchdogMessage::Connect });
        }
    }

    /// Follows the kernel's note of something that wdmd has done: reports each TEST_LIVE that it receives, and notices
    /// the tests while the device is closed. Fails if wdmd has exited.
    pub(crate) fn handle_note(&mut self, note: Note, now: Time, effects: &mut Vec<Effect>) -> Result<(), Failure> {
        match note {
            Note::Received { file, bytes, .. } => {
                let Some([renewal, expire]) = decode_test_live(&bytes) else { return Ok(()) };
                let Some((lockspace, expiry)) = self.connections.get_mut(&file) else { return Ok(()) };
                if expire != Second::NEVER && expire <= now.second().after(TEST_INTERVAL_MAX) {
                    self.late_expiries.insert(file, expire);
                } else {
                    self.late_expiries.remove(&file);
                }
                // The first message arms the connection.
                let message = match expiry.replace(expire).is_some() {
                    _ if expire == Second::NEVER => WatchdogMessage::Disarm,
                    true => WatchdogMessage::TestLive { renewal, expire },
                    false => WatchdogMessage::Arm { renewal, expire },
                };
                effects.push(Effect::WdmdReceived { lockspace: *lockspace, message });
            }
            Note::Polls { .. } => match self.device {
                Device::Closed(tested) if now.second() > tested => self.failed_test = Some(self.fail_test(now)),
                Device::Closed(_) => {}
                Device::InUse | Device::Opened => self.device = Device::InUse,
            },
            Note::Printed(line) => {
                self.last_line = line;
            }
            Note::Exited { .. } => {
                return Err(Failure::new(Program::Wdmd, format!("it has ended: {}", self.last_line)));
            }
            _ => {}
        }
        Ok(())
    }

    /// Follows a call that has pinged the device, and reports the test that has led to it, if any.
    pub(crate) fn on_ping(&mut self, by: DeviceCall, now: Time, effects: &mut Vec<Effect>) {
        effects.extend(self.failed_test.take());
        let before =
            std::mem::replace(&mut self.device, if by == DeviceCall::Open { Device::Opened } else { Device::InUse });
        match (by, before) {
            (DeviceCall::Close, _) => effects.push(self.fail_test(now)),
            (DeviceCall::Open, Device::Closed(_)) | (DeviceCall::KeepAlive, Device::InUse) => {
                effects.push(Effect::Tested { failing: None });
            }
            _ => {}
        }
    }

    /// Whether the device is open although an expiry has passed that arrived too late for a test. With any other
    /// expiry, an open device is a bug of wdmd.
    pub(crate) fn holds_device_after_expiry(&self, now: Second) -> bool {
        !matches!(self.device, Device::Closed(_)) && self.late_expiries.values().any(|expiry| *expiry <= now)
    }

    /// Records a test that has failed, and returns its effect, with the earliest expiry that wdmd was told.
    fn fail_test(&mut self, now: Time) -> Effect {
        self.device = Device::Closed(now.second());
        let expiries = self.connections.values().filter_map(|(_, expiry)| *expiry);
        Effect::Tested { failing: expiries.filter(|expiry| *expiry != Second::NEVER).min().or(Some(Second::NEVER)) }
    }

    /// Reports a test that has failed without a call on the device, and when wdmd wakes next if that has changed.
    pub(crate) fn report_timer(&mut self, now: Time, kernel: &JournalledKernel, effects: &mut Vec<Effect>) {
        effects.extend(self.failed_test.take());
        let timer = kernel.timers().find(|(id, _)| id.process == self.process);
        // The world needs a time even if wdmd has no timer, so it gets one in an hour. To wake wdmd then does nothing.
        let due = timer.map_or(now.after(Span::from_secs(3_600)), |(_, (_, latest))| Time::from_micros(latest));
        if self.due.replace(due) != Some(due) {
            effects.push(Effect::WdmdWaits(due.max(now)));
        }
    }
}
