//! Recognises the crashes that sanlock 3.8.5 has in rare runs. A change that only shifts the timing can bring one about,
//! so a maintainer may accept it. It stays red until then, because the signs do not rule another cause out.

use model::{Event, Instant};
use scenarios::origin::is_own;
use scenarios::timeouts::io_timeouts;
use scenarios::{Case, ProfileName, WholeRun};

const LATE_VALUE: &str =
    "3.8.5 frees the buffer of a lease's value twice if an I/O on it has timed out, as one has here";
const LARGE_LEASE: &str =
    "3.8.5 reads beyond its buffer if a lease has more hosts than fit the area size that it first assumes";
/// How the C library or `AddressSanitizer` ends a program that uses or frees a buffer that is already free.
const SIGNS_OF_FREED_MEMORY: [&str; 4] = ["with SIGABRT", "with SIGSEGV", "double-free", "heap-use-after-free"];

/// Describes the known bug that fits a crash with this text, at this time. `None`: there is none.
pub(super) fn known_crash(what: &str, at: Instant, run: &WholeRun, case: &Case<'_>) -> Option<&'static str> {
    // Nothing is known of the causes in sanlock 5, and a user's own file must pass whatever the cause.
    if !what.starts_with("sanlock ") || case.profile == ProfileName::Sanlock51 || is_own(case.scenario) {
        return None;
    }
    if what.contains("heap-buffer-overflow") && what.ends_with(" in crc32c") {
        return Some(LARGE_LEASE);
    }
    let has_bad_memory = SIGNS_OF_FREED_MEMORY.iter().any(|sign| what.contains(sign));
    (has_bad_memory && has_late_value(run, at, case)).then_some(LATE_VALUE)
}

/// Whether an I/O on the value of a lease has outlasted its time limit before the `end`.
fn has_late_value(run: &WholeRun, end: Instant, case: &Case<'_>) -> bool {
    run.events.iter().enumerate().any(|(index, (issued, event))| {
        let (Event::ReadIssued { disk, io, offset, .. } | Event::WriteIssued { disk, io, offset, .. }) = event else {
            return false;
        };
        let is_value = matches!(case.setup.record_at(*disk, *offset), Some((_, lease_core::format::SectorKind::Lvb)));
        let is_its_end = |later: &Event| match later {
            Event::Completed { disk: own, io: id, .. } | Event::Vanished { disk: own, io: id } => {
                (own, id) == (disk, io)
            }
            _ => false,
        };
        let ended =
            || run.events[index..].iter().find(|(_, later)| is_its_end(later)).map_or(end, |(at, _)| end.min(*at));
        is_value && ended() >= issued.after_micros(io_timeouts(case.scenario).low * 1_000_000)
    })
}
