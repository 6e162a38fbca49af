//! Stops a host or a part of it, and schedules its return. Random faults and the scenario's script share these
//! functions. A *stalled* part, such as a thread or the daemon, does not run until it resumes.

use crate::context::{Actors, Context};
use crate::queue::Entry;
use crate::steps::{QueuedStep, Undo};
use model::action::Part;
use model::setup::Host;
use model::{Action, Illegal};

/// Schedules the end of a lasting fault after so many microseconds, and notes it in `cx.undos`, so that the healing of
/// all faults can end the fault earlier.
pub(crate) fn undo_after(cx: &mut Context<'_, impl Actors>, undo: Undo, micros: u64) -> Entry {
    let entry = cx.schedule_once(QueuedStep::Undo(undo), cx.now.after_micros(micros));
    cx.undos.push((entry, undo));
    entry
}

/// Cuts the power of a host. It boots after `lasts` microseconds. `None`: it does not boot on its own.
pub(crate) fn power_loss(cx: &mut Context<'_, impl Actors>, host: Host, lasts: Option<u64>) -> Result<(), Illegal> {
    cx.act(Action::PowerLoss { host })?;
    // The reaction to the power loss has scheduled the usual boot. Replace it.
    let entry = cx.hosts[usize::from(host.0)].power_on;
    match lasts {
        Some(lasts) => cx.schedule(entry, cx.now.after_micros(lasts)),
        None => cx.queue.cancel(entry),
    }
    Ok(())
}

/// Kills the daemon of a host. It starts again after `lasts` microseconds. `None`: it does not start on its own.
pub(crate) fn kill_daemon(cx: &mut Context<'_, impl Actors>, host: Host, lasts: Option<u64>) -> Result<(), Illegal> {
    cx.act(Action::KillDaemon { host })?;
    if let Some(lasts) = lasts {
        let entry = cx.hosts[usize::from(host.0)].start_daemon;
        cx.schedule(entry, cx.now.after_micros(lasts));
    }
    Ok(())
}

/// Stalls a part of a host. It resumes after `lasts` microseconds. `None`: it does not resume on its own.
pub(crate) fn stall(
    cx: &mut Context<'_, impl Actors>,
    host: Host,
    part: Part,
    lasts: Option<u64>,
) -> Result<(), Illegal> {
    cx.act(Action::Stall { host, part })?;
    if let Some(lasts) = lasts {
        undo_after(cx, Undo::Resume(host, part), lasts);
    }
    Ok(())
}

/// Resumes a stalled part of a host, and retries the entries that a stall has held up.
pub(crate) fn resume(cx: &mut Context<'_, impl Actors>, host: Host, part: Part) -> Result<(), Illegal> {
    let result = cx.act(Action::Resume { host, part });
    if result.is_ok() {
        cx.unpark(host);
    }
    result
}
