//! Lets the aimed faults happen at their moments of the real sanlock's renewals.

use super::log::Renewal;
use super::{Driver, Due, guest_of};
use crate::SECOND;
use crate::aim::Phase;
use model::setup::Host;
use scenarios::Command;

/// How far an aim has come.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Stage {
    AwaitsRenewal,
    /// The guest reports when the next renewal is due.
    Armed {
        renewed_at: u64,
    },
    Hit {
        at: u64,
    },
}

impl Driver<'_> {
    /// Follows a renewal. Fails if the fault should have prevented it.
    pub(super) fn on_renewal(&mut self, host: Host, renewal: Renewal) -> Result<(), String> {
        let now = self.rack.now();
        for (index, aim) in self.trial.aims.iter().enumerate() {
            if aim.host != host || aim.lockspace != renewal.lockspace || now < aim.from {
                continue;
            }
            let has_missed = match self.stages[index] {
                Stage::AwaitsRenewal => {
                    self.arm(index, renewal)?;
                    false
                }
                Stage::Armed { .. } => true,
                // The log has arrived after a cut that was too late.
                Stage::Hit { at } => {
                    aim.phase == Phase::Late
                        && matches!(self.trial.scenario.script[aim.fault].command, Command::Cut(..))
                        && self.rack.switch.has_cut(guest_of(host))
                        && now < at + 3 * SECOND
                }
            };
            if has_missed {
                return Err(format!("the guests were too slow: {} renewed before its fault", self.label(host)));
            }
        }
        Ok(())
    }

    /// Counts from a renewal. The guest does that, because only its own clock has the seconds of the timestamp.
    fn arm(&mut self, index: usize, renewal: Renewal) -> Result<(), String> {
        let aim = &self.trial.aims[index];
        let guest = guest_of(aim.host);
        self.rack.note(guest, &format!("has renewed with the timestamp {}", renewal.timestamp));
        self.stages[index] = Stage::Armed { renewed_at: self.rack.now() };
        if aim.phase == Phase::Early {
            return self.hit(index);
        }
        if aim.aligns_wdmd {
            let test = renewal.timestamp + aim.worst_test();
            self.rack.send(guest, &format!("id=$(</run/wdmd/wdmd.pid); kill -STOP $id; await {test}; kill -CONT $id"));
        }
        let due = renewal.timestamp + aim.period() / SECOND;
        self.rack.send(guest, &format!("await {due}; echo due aim{index} >&3"));
        self.schedule(self.rack.now() + 2 * aim.period(), Due::Deadline(index));
        Ok(())
    }

    /// Follows a guest's report that the renewal is due.
    pub(super) fn on_renewal_due(&mut self, name: &str) -> Result<(), String> {
        let index = (0..self.stages.len()).find(|index| name == format!("aim{index}"));
        index.map_or(Ok(()), |index| self.hit(index))
    }

    /// Lets a fault happen whose host has stopped renewing, or has gone down since it renewed.
    pub(super) fn on_deadline(&mut self, index: usize) -> Result<(), String> {
        if let Stage::Armed { renewed_at } = self.stages[index]
            && self.rack.now() < renewed_at + 2 * self.trial.aims[index].period()
        {
            return Ok(());
        }
        self.hit(index)
    }

    /// Carries out the fault, unless it has happened, and schedules its followers.
    fn hit(&mut self, index: usize) -> Result<(), String> {
        let now = self.rack.now();
        let age = match self.stages[index] {
            Stage::AwaitsRenewal => None,
            Stage::Armed { renewed_at } => Some(now - renewed_at),
            Stage::Hit { .. } => return Ok(()),
        };
        self.stages[index] = Stage::Hit { at: now };
        let aim = &self.trial.aims[index];
        let script = &self.trial.scenario.script;
        self.follower.at(now).is_hit(aim.host, script[aim.fault].word, age);
        for (event, distance) in aim.events(script) {
            if distance == 0 {
                self.on_due(Due::Event(event))?;
            } else {
                self.schedule(now + distance, Due::Event(event));
            }
        }
        Ok(())
    }
}
