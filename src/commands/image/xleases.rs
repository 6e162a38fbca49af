//! `image xleases` and `image crashes`: the volume with the leases of oVirt's machines.
//!
//! The volume, `xleases`, has an index of names, and one slot for each lease. `plan` returns the writes of an
//! operation, done safely or as vdsm (oVirt's host agent) does it. I-XLEASE is the invariant that index and leases must
//! keep.

use super::{Sizes, Time, name};
use crate::terminal::screen::Screen;
use clap::{Args, ValueEnum};
use domain::crashes::{Searched, search};
use domain::file::FileVolume;
use harness::internal::misuse::Misuse;
use lease_core::format::{Geometry, Name};
use model::xleases::{Behaviour, Operation, Plan, Refused, plan};
use std::path::{Path, PathBuf};
use text::number::counted;

const WHAT_WAS_SEARCHED: &str = "oVirt keeps the leases of VMs in the volume xleases, with an index. The invariant \
    I-XLEASE says that each lease is where the index says, and that no other lease is there. A state is one possible \
    content of a small simulated volume, while leases are added and removed and a crash can interrupt any write.";

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
enum Verb {
    /// Write an empty index
    Format,
    /// Create a lease in the first free slot
    Add,
    /// Remove a lease
    Remove,
    /// Print the offset of a lease
    Lookup,
    /// Make index and leases agree, after a crash or damage
    Rebuild,
}

#[derive(Args, Debug)]
pub(crate) struct Arguments {
    /// The operation
    operation: Verb,
    /// The volume
    file: PathBuf,
    /// The UUID of the VM; for format, the UUID of the domain
    #[arg(value_parser = name)]
    name: Option<Name>,
    /// List the writes without performing them
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    time: Time,
    #[command(flatten)]
    how: How,
}

#[derive(Args, Debug)]
pub(crate) struct How {
    /// Do the operation as vdsm does, which can lose leases and free held leases
    #[arg(long)]
    as_vdsm: bool,
    #[command(flatten)]
    sizes: Sizes,
}

impl How {
    /// Returns how operations are done: safely, or with `--as-vdsm` as vdsm does them.
    fn behaviour(&self) -> Behaviour {
        if self.as_vdsm { Behaviour::Vdsm } else { Behaviour::Safe }
    }
}

/// Runs `image xleases`: does one operation on a volume, or with `--dry-run` lists its writes. Returns the exit status:
/// 0 done, 1 refused, 3 the volume has an unknown format.
pub(super) fn operate(arguments: &Arguments, screen: &mut Screen) -> Result<u8, Misuse> {
    let Arguments { operation, file, name, dry_run, time: Time { time }, how } = arguments;
    let operation = match (operation, *name) {
        (Verb::Format, Some(name)) => Operation::Format(name, *time),
        // `None`: the lease has no data of a storage job.
        (Verb::Add, Some(name)) => Operation::Add(name, None),
        (Verb::Remove, Some(name)) => Operation::Remove(name),
        (Verb::Lookup, Some(name)) => Operation::Lookup(name),
        (Verb::Rebuild, None) => Operation::Rebuild(*time),
        (Verb::Rebuild, Some(_)) => return Err(Misuse::new("rebuild: expected only a volume, found a name after it")),
        (_, None) => return Err(Misuse::new("expected a UUID after the volume, found none")),
    };
    let volume = FileVolume::open(file, how.sizes.geometry(file)?)?;
    let Plan { writes, result } = match domain::xleases::plan(&volume, operation, how.behaviour()) {
        Ok(plan) => plan,
        Err(unknown) => return screen.prose(&format!("Nothing was changed: {unknown}.\n")).map(|()| 3),
    };
    if *dry_run {
        for write in &writes {
            screen.say(&format!("Would write {} at byte {}.\n", write.subject, write.range.start))?;
        }
    } else {
        volume.apply(&writes)?;
    }
    match result {
        Ok(None) => Ok(0),
        Ok(Some(offset)) => screen.say(&format!("{offset}\n")).map(|()| 0),
        // A bad name, a missing index and an I/O error count as misuse, with the status 2.
        Err(why @ (Refused::Name(_) | Refused::NoIndex | Refused::Io(_))) => {
            Err(Misuse::new(format_args!("{}: {why}", file.display())))
        }
        Err(why) => screen.prose(&format!("Refused: {why}.\n")).map(|()| 1),
    }
}

/// Runs `image crashes`: searches all crashes between two sector writes, and prints each violation with its steps.
/// Returns the exit status: 0 if I-XLEASE holds, otherwise 1.
pub(super) fn crashes(how: &How, screen: &mut Screen) -> Result<u8, Misuse> {
    // There is no file, so an error names the command. By default, sectors have 512 bytes and slots 1 MiB.
    let geometry = how.sizes.geometry(Path::new("image crashes"))?.unwrap_or(Geometry::S512A1M);
    let Searched { states, violations } =
        search(geometry, &|volume, operation| plan(volume, operation, how.behaviour()));
    let states = counted(states as u64, "state");
    if violations.is_empty() {
        screen.prose("No order of operations and no crash loses or damages the lease of a VM.\n")?;
        screen.say(&format!("I-XLEASE holds in all {states}.\n"))?;
        screen.prose(&format!(
            "{WHAT_WAS_SEARCHED}\nNothing needs to be done. To test vdsm's way of doing the same, add --as-vdsm.\n"
        ))?;
        return Ok(0);
    }
    screen.prose("These operations can lose or damage the lease of a VM.\n")?;
    screen.say(&format!("I-XLEASE is violated in {}.\n", counted(violations.len() as u64, "way")))?;
    for (violation, steps) in violations {
        screen.say(&format!("\n{violation}:\n"))?;
        for (number, step) in (1..).zip(steps) {
            screen.say(&format!("  {number}. {step}\n"))?;
        }
    }
    screen.prose(&format!("\nThe search saw {states}. {WHAT_WAS_SEARCHED}\n"))?;
    screen
        .prose("What to do. Avoid these sequences. Above all, remove the lease of a VM only while the VM is down.\n")?;
    Ok(1)
}
