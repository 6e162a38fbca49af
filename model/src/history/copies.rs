//! I-ONE and I-IMAGE: what the lease of a virtual machine protects.
//!
//! The starts of a machine's CPUs are numbered from 1, and a copy has the number of its first start. The copy whose
//! CPUs were started last is the real machine. Writes of any other copy damage the disk. A copy that resumes after
//! another copy has run works with an outdated memory.

use super::facts::Facts;
use super::kinds::{Kind, Kinds};
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use crate::event::Event;
use crate::instant::Instant;
use crate::setup::Host;

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::CpusRun, Kind::GuestLanded]);

/// For each machine: the number of the copy that was started last, and its host. `None`: the machine has not run yet.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Copies(Vec<Option<(u32, Host)>>);

impl Copies {
    /// Remembers which copy of each machine was started last. Checks that a copy resumes only from the newest memory
    /// (I-IMAGE), and that only that last copy writes to the disk (I-ONE).
    pub(super) fn on_event(&mut self, at: Instant, event: &Event, facts: &Facts<'_>) -> Verdict {
        match *event {
            Event::CpusRun { host, process, run, copy, memory } => {
                let vm = usize::from(process.0);
                if self.0.len() <= vm {
                    self.0.resize(vm + 1, None);
                }
                let last = self.0[vm].replace((copy, host));
                // `memory` is zero for a boot. Otherwise it must come from the start just before this one.
                match last {
                    Some((_, elsewhere)) if memory != 0 && memory != run - 1 => {
                        let (name, here, there) = (facts.setup.vms[vm].name, facts.label(host), facts.label(elsewhere));
                        let what = format!(
                            "the copy of {name} on {here} goes on, though {name} has run on {there} since it was stopped"
                        );
                        Err(Violation::new(Symptom::ResumedFromOldMemory, at, &[host, elsewhere], what)
                            .by(host)
                            .about(process)
                            .into())
                    }
                    _ => Ok(()),
                }
            }
            Event::GuestLanded { host, process, copy, .. } => {
                let vm = usize::from(process.0);
                match self.0[vm] {
                    Some((last, elsewhere)) if last != copy => {
                        let (name, here, there) = (facts.setup.vms[vm].name, facts.label(host), facts.label(elsewhere));
                        let what = format!(
                            "a write of the copy of {name} on {here} reaches its disk, though {name} runs on {there} by now"
                        );
                        Err(Violation::new(Symptom::TwoCopiesWrite, at, &[host, elsewhere], what)
                            .by(host)
                            .about(process)
                            .into())
                    }
                    _ => Ok(()),
                }
            }
            _ => Ok(()),
        }
    }
}
