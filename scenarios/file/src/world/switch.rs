//! A flag of a world's plan, with all that the reader and the output need to know about it.

use super::Counterpart;
use crate::faults::Fault;
use crate::reader::{BadScenario, Reader};

pub(super) struct Switch<P> {
    pub(super) key: &'static str,
    pub(super) field: fn(&mut P) -> &mut bool,
    /// The tables of `[faults]` that switch it on, too.
    pub(super) faults: &'static [Fault],
    /// What can happen with it, as a clause.
    pub(super) present: &'static str,
    /// What the world leaves out without it. Empty: that needs no mention.
    pub(super) absent: &'static str,
}

pub(super) struct Switches<P: 'static>(pub(super) &'static [Switch<P>]);

impl<P: Copy> Switches<P> {
    pub(super) fn read(&self, table: &mut Reader<'_>, mut plan: P) -> Result<P, BadScenario> {
        for switch in self.0 {
            *(switch.field)(&mut plan) = table.flag(switch.key)?;
        }
        Ok(plan)
    }

    pub(super) fn add(&self, fault: Fault, plan: &mut P) -> Counterpart {
        let Some(switch) = self.0.iter().find(|switch| switch.faults.contains(&fault)) else {
            return Counterpart::Never;
        };
        *(switch.field)(plan) = true;
        Counterpart::Optional
    }

    pub(super) fn present(&self, mut plan: P) -> Vec<&'static str> {
        self.0.iter().filter(|switch| *(switch.field)(&mut plan)).map(|switch| switch.present).collect()
    }

    pub(super) fn absent(&self, mut plan: P) -> Vec<&'static str> {
        let off = self.0.iter().filter(|switch| !*(switch.field)(&mut plan));
        off.map(|switch| switch.absent).filter(|words| !words.is_empty()).collect()
    }
}
