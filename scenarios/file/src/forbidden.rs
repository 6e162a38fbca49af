//! The harm that a scenario forbids: `never` and `max_downtime` of `[expect]`.

use crate::reader::{BadScenario, Reader};
use model::harm::{FailedWrites, Kill, RunHarm};
use model::setup::HostSet;

/// The words of `never`.
const KINDS: [&str; 4] = ["kill", "reset", "downtime", "failed-write"];

#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Forbidden {
    pub kill: bool,
    /// The hosts to which `kill` does not apply.
    pub kills_allowed_on: HostSet,
    pub reset: bool,
    pub failed_write: bool,
    pub failed_writes_allowed_on: HostSet,
    /// For how long each VM, volume or lease may be down in one run. `None`: for any time.
    pub downtime_micros_max: Option<u64>,
}

impl Forbidden {
    /// Returns the first kill that is forbidden.
    #[inline]
    pub fn first_kill<'a>(&self, harm: &'a RunHarm) -> Option<&'a Kill> {
        harm.kills.iter().find(|kill| self.kill && !self.kills_allowed_on.contains(kill.host))
    }

    /// Returns the first failed writes that are forbidden.
    #[inline]
    pub fn first_failed_writes<'a>(&self, harm: &'a RunHarm) -> Option<&'a FailedWrites> {
        harm.failed_writes.iter().find(|it| self.failed_write && !self.failed_writes_allowed_on.contains(it.host))
    }

    pub fn is_broken_by(&self, harm: &RunHarm) -> bool {
        let is_too_long = |most| harm.total_downtimes().into_values().any(|(micros, _)| micros > most);
        self.first_kill(harm).is_some()
            || self.reset && !harm.resets.is_empty()
            || self.first_failed_writes(harm).is_some()
            || self.downtime_micros_max.is_some_and(is_too_long)
    }

    pub(crate) fn read(table: &mut Reader<'_>) -> Result<Forbidden, BadScenario> {
        let mut forbidden = Forbidden::default();
        for word in table.texts("never")?.unwrap_or_default() {
            match word.value.as_str() {
                "kill" => forbidden.kill = true,
                "reset" => forbidden.reset = true,
                "failed-write" => forbidden.failed_write = true,
                "downtime" => forbidden.downtime_micros_max = Some(0),
                _ => return Err(table.unknown_word("never", &word, KINDS.into_iter())),
            }
        }
        let Some(most) = table.durations("max_downtime")? else { return Ok(forbidden) };
        if most.value.low != most.value.high {
            return Err(table.error(most.at, "max_downtime", "one duration, such as \"90s\"", "a range"));
        }
        if forbidden.downtime_micros_max.is_some() {
            return Err(table.error(most.at, "max_downtime", "either this key or \"downtime\" in never", "both"));
        }
        Ok(Forbidden { downtime_micros_max: Some(most.value.high), ..forbidden })
    }
}
