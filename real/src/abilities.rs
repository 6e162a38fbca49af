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

/// Returns the newest formats of a build: lets it format a lockspace, and looks at the version of its first record.
pub(crate) fn formats(sandbox: &Arc<Sandbox>) -> Result<Formats, Failure> {
    let mut kernel = Kernel::new(Arc::clone(sandbox));
    kernel.start(Program::Sanlock, &["direct", "init", "-s", "LS:0:/disks/0:0", "-Z", "512", "-A", "1M"])?;
    let fresh = DeltaLease::fresh(Geometry::S512A1M, Name::EMPTY, 10);
    let version_5 = LeaseFormat::Sanlock5 { caw: false, timeout: true }.of_delta(fresh).version;
    while kernel.run_one_thread(&|_| true)? {
        for (_, note) in std::mem::take(&mut kernel.notes) {
            match note {
                Note::Issued(Io { written: Some(bytes), .. }) if DeltaLease::peek(&bytes).1.version >= version_5 => {
                    return Ok(Formats::Sanlock5);
                }
                Note::Issued(io) => kernel.disks.complete(io.slot, None, 512, &[] as &[Run]),
                _ => {}
            }
        }
    }
    Ok(Formats::Sanlock3)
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
