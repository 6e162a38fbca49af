//! Shrinks the trace of a failed test, and writes both traces where the command can read them.

use crate::internal::describe::run::refresh_story;
use crate::internal::misuse::plain;
use lease_core::printable::quoted;
use scenarios::origin::invariants;
use scenarios::{Claim, Replay, SHRINK_ACTIONS, Trace, replay, shrink_within};
use std::path::Path;
use text::number::counted;

/// `cargo test` runs in the folder of the user's package.
const FOLDER: &str = "target/leaselab";
/// A test fails while its author waits, so it gets less work than the command.
const ACTIONS: u64 = SHRINK_ACTIONS / 5;

/// Returns the shrunk trace, and the lines that name the files. The scenario of `trace` has the user's invariants.
pub(super) fn shrink_and_write(trace: &Trace) -> (Option<Trace>, String) {
    let name = trace.scenario.name.replace(|char: char| !char.is_ascii_alphanumeric(), "-");
    // Tests run side by side, and may share a scenario and a seed.
    let failure = trace.failure_of_user().map(ToString::to_string).unwrap_or_default();
    let mark = crc32c::crc32c_append(trace.digest as u32, failure.as_bytes());
    let stem = format!("{FOLDER}/{name}-{}-{mark:08x}", trace.seed);
    let mut file = format!("{stem}.trace");
    let mut text = format!("Trace of {}: {}\n", counted(trace.actions, "event"), write(trace, &file));

    let is_shrinkable =
        trace.verdict != Claim::Holds && trace.way_of_replay() == Replay::ByActions && !trace.lacks_code();
    let is_repeatable = || invariants(&trace.scenario).is_none() || is_repeated(trace);
    let shrunk = if !is_shrinkable {
        None
    } else if is_repeatable() {
        shrink_within(trace, ACTIONS, &mut || true).ok().map(|shrunk| shrunk.trace)
    } else {
        text += "Not shrunk: your invariants judge a replay differently. They must depend only on the views that they get.\n";
        None
    };
    let shrunk = shrunk.map(|mut shrunk| {
        refresh_story(&mut shrunk);
        file = format!("{stem}.shrunk.trace");
        text += &format!("Shrunk to {}: {}\n", counted(shrunk.actions, "event"), write(&shrunk, &file));
        shrunk
    });
    (shrunk, text + &format!("For an HTML report: leaselab report {}\n", quoted(&file)))
}

fn is_repeated(trace: &Trace) -> bool {
    let replayed = replay(trace, &trace.case(), &mut ());
    replayed.same_run_as(trace) && trace.failure_of_user().is_none_or(|stated| *stated == replayed.verdict)
}

/// Returns the name of the file, with the reason if it cannot be written.
fn write(trace: &Trace, file: &str) -> String {
    match std::fs::create_dir_all(FOLDER).and_then(|()| std::fs::write(Path::new(file), trace.to_string())) {
        Ok(()) => file.to_owned(),
        Err(error) => format!("cannot write {file}: {}", plain(&error)),
    }
}
