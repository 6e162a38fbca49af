//! Reads an `[[event]]` with `do = "io"`, by which a script chooses the outcome of a later I/O of a host.

use super::Read;
use super::cast::Cast;
use crate::extras::{Extras, REPEATED_WRITES_MAX};
use crate::faults::{Fault, Trigger};
use crate::random::Range;
use crate::reader::Reader;
use crate::scenario::{Area, Command, IoOutcome};
use crate::strays::is_answered_before_landing;

impl Cast<'_> {
    /// Reads the key `twice` of the event with this index and this command.
    pub(super) fn read_twice(
        &self,
        table: &mut Reader<'_>,
        index: usize,
        command: &Command,
        extras: &mut Extras,
    ) -> Read<()> {
        if !matches!(command, Command::Io { .. }) || !table.flag("twice")? {
            return Ok(());
        }
        if !(self.beyond && is_answered_before_landing(command)) {
            let expected = "a write whose `answer` precedes its `effect`, and beyond = true under [expect]";
            return Err(table.error(table.at(), "twice", expected, "something else"));
        }
        let too_many =
            || table.error(table.at(), "twice", format!("at most {REPEATED_WRITES_MAX} such events"), "more");
        *extras.repeated_writes.iter_mut().find(|place| place.is_none()).ok_or_else(too_many)? = Some(index as u16);
        Ok(())
    }

    /// Reads the keys of `do = "io"`: which I/O is meant, and either its fault or the times of its effect and answer.
    pub(super) fn read_io_command(&self, table: &mut Reader<'_>) -> Read<Command> {
        let Some(write) = table.word("io", &[("write", true), ("read", false)])? else {
            return Err(table.error(table.at(), "io", "\"read\" or \"write\"", "nothing"));
        };
        let areas = [
            ("any", Area::Any),
            ("delta", Area::Delta),
            ("leader", Area::Leader),
            ("block", Area::Block),
            ("index", Area::Index),
        ];
        let area = table.word_or_default("area", &areas)?;
        // How many matching I/Os pass before the outcome applies.
        let skip = table.number_or_default("skip")? as u32;
        let io_faults = Fault::ALL.iter().filter(|fault| fault.trigger() == Trigger::Io);
        let io_faults = io_faults.map(|fault| (fault.id(), *fault)).collect::<Vec<_>>();
        let cut = table.number("cut")?.map(|found| found.value);
        let tail = table.durations("tail")?.map(|found| found.value);
        if cut.is_some() || tail.is_some() {
            return Ok(Command::Io {
                write: write.value,
                area,
                fate: read_split(table, write.value, cut, tail)?,
                skip,
            });
        }
        // `outcome` names a fault. Without it, the event must state both times.
        let fate = match table.word("outcome", &io_faults)? {
            Some(found) if found.value.beyond() && !self.beyond => {
                let expected = "a fault within the fault model, or [expect] beyond = true";
                return Err(table.error(found.at, "outcome", expected, found.value));
            }
            Some(found) => IoOutcome::Struck(found.value),
            None => {
                let effect = table.durations("effect")?;
                let answer = table.durations("answer")?;
                let (Some(effect), Some(answer)) = (effect, answer) else {
                    let expected = "a fault, or effect = .. and answer = ..";
                    return Err(table.error(table.at(), "outcome", expected, "nothing"));
                };
                if answer.value.high < effect.value.low && !(self.beyond && write.value) {
                    let how = if write.value {
                        "; a write lands after its answer only with beyond = true under [expect]"
                    } else {
                        ""
                    };
                    table.remark_at(answer.at, format!("answer: it waits for the effect{how}"));
                }
                IoOutcome::Timed { effect: effect.value, answer: answer.value }
            }
        };
        Ok(Command::Io { write: write.value, area, fate, skip })
    }
}

/// Reads the keys of a read that the disk serves in two pieces. `write`: whether the event is about a write.
fn read_split(table: &mut Reader<'_>, write: bool, cut: Option<u64>, tail: Option<Range>) -> Read<IoOutcome> {
    if write {
        return Err(table.error(table.at(), "io", "\"read\" with cut and tail", "\"write\""));
    }
    let Some(cut) = cut else {
        return Err(table.error(table.at(), "cut", "the sector at which the tail begins", "nothing"));
    };
    let head = table.durations("effect")?.map(|found| found.value);
    let answer = table.durations("answer")?.map(|found| found.value);
    let expected = "a duration, because a cut needs effect, tail and answer";
    let time = |key, time: Option<Range>| time.ok_or_else(|| table.error(table.at(), key, expected, "nothing"));
    Ok(IoOutcome::Split {
        cut,
        head: time("effect", head)?,
        tail: time("tail", tail)?,
        answer: time("answer", answer)?,
    })
}
