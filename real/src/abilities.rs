//! Finds out what a build of sanlock can do, by trying it. Its version does not tell, because builds between releases
//! keep the old one, and distributions take single changes back to older releases.

use crate::system::kernel::Kernel;
use crate::system::notes::{Failure, Io, Note};
use crate::system::programs::Program;
use crate::system::sandbox::Sandbox;
use lease_core::format::{DeltaLease, Geometry, LeaseFormat, Name};
use lease_core::profile::Formats;
use sim_disk::Run;
use std::sync::Arc;

/// Runs `sanlock` with these words on an empty disk, and returns the bytes of each of its writes.
fn writes_of(sandbox: &Arc<Sandbox>, words: &str) -> Result<Vec<Vec<u8>>, Failure> {
    let (mut kernel, mut writes) = (Kernel::new(Arc::clone(sandbox)), Vec::new());
    kernel.start(Program::Sanlock, &words.split(' ').collect::<Vec<_>>())?;
    while kernel.run_one_thread(&|_| true)? {
        for (_, note) in std::mem::take(&mut kernel.notes) {
            if let Note::Issued(Io { slot, written, .. }) = note {
                writes.extend(written);
                kernel.disks.complete(slot, None, 512, &[] as &[Run]);
            }
        }
    }
    Ok(writes)
}

/// Returns the newest formats of a build: lets it format a lockspace, and looks at the version of its first record.
pub(crate) fn formats(sandbox: &Arc<Sandbox>) -> Result<Formats, Failure> {
    let fresh = DeltaLease::fresh(Geometry::S512A1M, Name::EMPTY, 10);
    let version_5 = LeaseFormat::Sanlock5 { caw: false, timeout: true }.of_delta(fresh).version;
    let writes = writes_of(sandbox, "direct init -s LS:0:/disks/0:0 -Z 512 -A 1M")?;
    let is_new = writes.iter().any(|bytes| DeltaLease::peek(bytes).1.version >= version_5);
    Ok(if is_new { Formats::Sanlock5 } else { Formats::Sanlock3 })
}

/// Finds out whether a build has the resource index: whether it writes anything when it is to format one.
pub(crate) fn has_index(sandbox: &Arc<Sandbox>) -> Result<bool, Failure> {
    Ok(!writes_of(sandbox, "direct format -x LS:/disks/0:0 -Z 512 -A 1M")?.is_empty())
}

/// Finds out whether sanlock.conf can set the timeout of the watchdog: starts the daemon with an unusual one, and looks
/// for that number in its log and its status.
pub(crate) fn sets_watchdog(sandbox: &Arc<Sandbox>) -> Result<bool, Failure> {
    const UNUSUAL: &str = "47";
    let mut kernel = Kernel::new(Arc::clone(sandbox));
    kernel.configuration = format!("watchdog_fire_timeout = {UNUSUAL}\n");
    for words in ["daemon -D -L -1 -S -1 -h 0 -l 0 -w 0 -e host", "client status -D"] {
        kernel.start(Program::Sanlock, &words.split(' ').collect::<Vec<_>>())?;
        while kernel.run_one_thread(&|_| true)? {}
    }
    let has_it = |line: &str| line.split([' ', '=']).any(|word| word == UNUSUAL);
    Ok(kernel.notes.iter().any(|(_, note)| matches!(note, Note::Printed(line) if has_it(line))))
}
