//! `image domain`, and `image show` of a folder: a whole storage domain of oVirt.
//!
//! A storage domain is a folder of volumes with one lockspace, and with leases for the pool manager, for disks and for
//! virtual machines. The crate `domain` knows its layout; this module reads the arguments and prints.

use super::{Sizes, Time, name};
use crate::terminal::screen::Screen;
use clap::Args;
use domain::layout::{Domain, NewDisk};
use domain::listing::{Lease, leases};
use harness::internal::misuse::Misuse;
use lease_core::format::{Geometry, Name};
use std::path::{Path, PathBuf};

#[derive(Args, Debug)]
pub(crate) struct Arguments {
    /// The new directory
    #[arg(value_parser = crate::arguments::named_path())]
    folder: PathBuf,
    /// The UUID of the domain, which is the name of its lockspace
    #[arg(long, value_name = "UUID", value_parser = name)]
    uuid: Name,
    /// Create a lease for this VM; can be repeated
    #[arg(long = "vm", value_name = "UUID", value_parser = name)]
    machines: Vec<Name>,
    /// Create an empty disk of 128 MiB with its volume lease; can be repeated
    #[arg(long = "disk", value_name = "ALIAS:IMAGE:VOLUME")]
    disks: Vec<NewDisk>,
    /// Make a block domain, with a sparse file for each logical volume
    #[arg(long, conflicts_with_all = ["description", "remote_path"])]
    block: bool,
    /// The version of the domain. 3 has no leases of VMs
    #[arg(long, value_name = "3|4|5", default_value_t = 5, value_parser = clap::value_parser!(u8).range(3..=5))]
    format: u8,
    /// The name of the domain
    #[arg(long, value_name = "TEXT", default_value = "data")]
    description: String,
    /// From where hosts mount the domain
    #[arg(long, value_name = "SERVER:PATH", default_value = "localhost:/data")]
    remote_path: String,
    #[command(flatten)]
    time: Time,
    #[command(flatten)]
    sizes: Sizes,
}

/// Runs `image domain`: creates a storage domain in a new folder, and prints its leases.
pub(super) fn make(arguments: &Arguments, screen: &mut Screen) -> Result<(), Misuse> {
    let domain = Domain {
        uuid: arguments.uuid,
        version: arguments.format,
        is_block: arguments.block,
        disks: arguments.disks.clone(),
        description: arguments.description.clone(),
        remote_path: arguments.remote_path.clone(),
        // By default, sectors have 512 bytes and areas 1 MiB.
        geometry: arguments.sizes.geometry(&arguments.folder)?.unwrap_or(Geometry::S512A1M),
        time: arguments.time.time,
        machines: arguments.machines.clone(),
    };
    domain.make(&arguments.folder)?;
    screen.prose("The storage domain was created. It has these leases:\n")?;
    show(&arguments.folder, screen).map(drop)
}

/// Prints each lease of the storage domain in a folder: its role, owner, version and place. Returns the exit
/// status: 3 if a lease has an unknown format, otherwise 0.
pub(super) fn show(folder: &Path, screen: &mut Screen) -> Result<u8, Misuse> {
    let mut status = 0;
    for Lease { role, path, offset, leader, unknown } in leases(folder)? {
        let owner = if let Some(unknown) = unknown {
            status = 3;
            format!("has {unknown}")
        } else if leader.timestamp.is_free() {
            "no owner".to_owned()
        } else {
            format!("owned by host id {}", leader.owner_id)
        };
        let (name, path) = (leader.resource_name.shown(), path.strip_prefix(folder).unwrap_or(&path).display());
        screen.say(&format!("{role} {name}\n  {owner}, version {}, at {path}:{offset}\n", leader.lver))?;
    }
    Ok(status)
}
