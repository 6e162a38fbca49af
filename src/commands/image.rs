//! `image`: works on raw disk images, with the terms of `sanlock direct`.

mod domain;
mod xleases;

use crate::arguments::{bytes, named_path, seconds};
use crate::terminal::screen::Screen;
use clap::{Args, Subcommand, ValueEnum};
use doctor::reader::Reader;
use harness::internal::misuse::{Misuse, plain};
use images::index::{self, Index, Printed};
use images::occupied::occupant;
use images::{Fresh, Make, Show, Target, make, show_file};
use lease_core::api::{IndexChange, IndexOperation};
use lease_core::format::{Geometry, Name};
use lease_core::profile::Profile;
use scenarios::ProfileName;
use std::io::Write as _;
use std::ops::Range;
use std::path::{Path, PathBuf};

#[derive(Subcommand, Debug)]
pub(crate) enum Arguments {
    /// Show the content of an image, as `sanlock direct dump` prints it, or the leases of a storage domain
    #[command(after_help = "Exit status: 0 done, 2 misuse, 3 unknown format.")]
    Show(ShowArguments),
    /// Format areas of an image, as `sanlock direct init` does
    #[command(after_help = crate::arguments::help::DONE_OR_MISUSE)]
    Make(MakeArguments),
    /// Change or read a resource index, as `sanlock direct` does. No other program may use the image meanwhile
    #[command(after_help = "Exit status: 0 done, 1 refused, 2 misuse.")]
    Index(IndexArguments),
    /// Make a storage domain of oVirt in a new directory
    #[command(after_help = crate::arguments::help::DONE_OR_MISUSE)]
    Domain(domain::Arguments),
    /// Change or read the leases of oVirt's VMs. No host may use the volume meanwhile
    #[command(after_help = "Exit status: 0 done, 1 refused, 2 misuse, 3 unknown format.")]
    Xleases(xleases::Arguments),
    /// Test the operations of `image xleases` with a crash between any two sector writes
    #[command(after_help = "Exit status: 0 I-XLEASE holds, 1 it is violated, 2 misuse.")]
    Crashes(xleases::How),
}

/// The operations on an index.
#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
enum Operation {
    /// Create an empty index, in place of any earlier one
    Format,
    /// Create a resource in the first free area, and add it to the index
    Create,
    /// Remove a resource from the index, and clear its area
    Delete,
    /// Find the offset of a name, the name at an offset, or (with neither) a free area
    Lookup,
    /// Add an entry for an offset, or with -z remove it. The areas do not change
    Update,
    /// Rebuild the entries from the content of the areas
    Rebuild,
}

#[derive(Args, Debug)]
pub(crate) struct IndexArguments {
    /// The operation
    operation: Operation,
    /// The image
    image: PathBuf,
    /// The index: its lockspace, and where it begins in the image
    #[arg(short = 'x', value_name = "LS:OFFSET")]
    index: String,
    /// The resource: its name, its offset, or both
    #[arg(short = 'e', value_name = "NAME[:OFFSET]")]
    entry: Option<String>,
    /// update: remove the entry
    #[arg(short = 'z')]
    clear: bool,
    /// create: how many hosts can use the resource; 0: as many as possible
    #[arg(short = 'n', value_name = "HOSTS", default_value_t = 0)]
    num_hosts: u64,
    /// format: how many resources the index can have; 0: 4096
    #[arg(short = 'm', value_name = "RESOURCES", default_value_t = 0)]
    max_resources: u32,
    /// The simulated sanlock that does the operation
    #[arg(long, value_name = "PROFILE", default_value = "hardened")]
    profile: ProfileName,
    #[command(flatten)]
    guard: Guard,
    #[command(flatten)]
    sizes: Sizes,
}

impl IndexArguments {
    /// Translates the arguments into the engine's operation on an index. Fails if `create` or `delete` has no name.
    fn operation(&self) -> Result<IndexOperation, Misuse> {
        // As in sanlock, an empty name and the offset 0 mean that they are not given.
        let (name, offset) = self.entry.as_deref().map_or(Ok((Name::EMPTY, 0)), index::entry)?;
        let require_name = |what: &str| {
            if name.is_empty() {
                Err(Misuse::new(format_args!("{what}: expected -e NAME, found no name")))
            } else {
                Ok(())
            }
        };
        Ok(match self.operation {
            Operation::Format => IndexOperation::Format {
                geometry: index::sizes(&self.image, self.sizes.sector, self.sizes.align)?,
                max_resources: self.max_resources,
            },
            Operation::Create => {
                require_name("create")?;
                IndexOperation::Create { name, num_hosts: self.num_hosts }
            }
            Operation::Delete => {
                require_name("delete")?;
                IndexOperation::Delete { name, offset }
            }
            Operation::Lookup => IndexOperation::Lookup { name, offset },
            Operation::Update => IndexOperation::Update {
                name,
                offset,
                change: if self.clear { IndexChange::Remove } else { IndexChange::Add },
            },
            Operation::Rebuild => IndexOperation::Rebuild,
        })
    }

    /// Runs `image index`, and prints the result as `sanlock direct` does. Returns the exit status: 0 done, 1 refused.
    fn run(&self, screen: &mut Screen) -> Result<u8, Misuse> {
        // `without_leases` differs from `hardened` only for virtual machines.
        let profile = match self.profile {
            ProfileName::Sanlock385 => Profile::SANLOCK_3_8_5,
            ProfileName::Sanlock51 => Profile::SANLOCK_5_1,
            ProfileName::Hardened | ProfileName::WithoutLeases => Profile::HARDENED,
        };
        let (index, operation) = (Index::parse(&self.index)?, self.operation()?);
        self.guard.allows(&self.image, &index::writes(&self.image, index, operation, profile)?)?;
        let result = index::operate(&self.image, index, operation, profile)?;
        // These are the names that the real tools print.
        let action = match self.operation {
            Operation::Format => "format",
            Operation::Create => "create_resource",
            Operation::Delete => "delete_resource",
            Operation::Lookup => "lookup",
            Operation::Update => "update",
            Operation::Rebuild => "rebuild",
        };
        screen.say(&Printed { action, told: &result }.to_string())?;
        Ok(u8::from(result.is_err()))
    }
}

#[derive(Args, Debug)]
pub(crate) struct ShowArguments {
    /// The image; optionally the first byte to show, and the number of bytes
    #[arg(value_name = "FILE[:OFFSET[:SIZE]]")]
    target: String,
    /// 0: leases; 1: also requests, bitmaps and index entries; 2: also the host blocks of ballots
    #[arg(short = 'f', value_name = "0|1|2", default_value_t = 0, value_parser = clap::value_parser!(u8).range(0..=2))]
    detail: u8,
    #[command(flatten)]
    sizes: Sizes,
}

#[derive(Args, Debug)]
pub(crate) struct MakeArguments {
    /// The image; created if it does not exist
    #[arg(value_parser = named_path())]
    file: PathBuf,
    /// A lockspace to create
    #[arg(short = 's', value_name = "LS:0:OFFSET")]
    lockspaces: Vec<String>,
    /// A resource to create
    #[arg(short = 'r', value_name = "LS:RES:OFFSET[:num_hosts]")]
    resources: Vec<String>,
    /// An index of resources to create, with its private lease
    #[arg(short = 'x', value_name = "LS:OFFSET")]
    indices: Vec<String>,
    /// The io_timeout of new lockspaces, in seconds
    #[arg(short = 'o', value_name = "SECONDS", default_value_t = 10, value_parser = seconds::<u16>(0..=65_535))]
    io_timeout: u16,
    #[command(flatten)]
    guard: Guard,
    #[command(flatten)]
    sizes: Sizes,
}

#[derive(Args, Debug)]
struct Guard {
    /// Also overwrite host ids in use, held leases and other data. Two hosts may then own one lease
    #[arg(long)]
    force: bool,
}

impl Guard {
    /// Fails if writing these bytes of an image would destroy something, unless the user insists.
    fn allows(&self, image: &Path, writes: &[Range<u64>]) -> Result<(), Misuse> {
        if self.force || writes.is_empty() || !image.exists() || image.is_dir() {
            return Ok(());
        }
        let find = || {
            // It reads past the page cache, which does not know what other hosts have written.
            let mut reader = Reader::open(image)?;
            let length = reader.length;
            if length == u64::MAX {
                return Ok(Some("a compressed file or a pipe".to_owned()));
            }
            let mut read = |offset, size| Ok(reader.read(offset, size)?.to_vec());
            writes.iter().find_map(|written| occupant(written, length, &mut read).transpose()).transpose()
        };
        let found = find().unwrap_or_else(|error| Some(format!("a file that cannot be read ({})", plain(&error))));
        let Some(found) = found else { return Ok(()) };
        let image = image.display();
        Err(Misuse::new(format_args!("{image}: expected empty or free areas, found {found}. --force overwrites it")))
    }
}

#[derive(Args, Debug)]
struct Sizes {
    /// Size of a sector in bytes: 512 or 4096
    #[arg(short = 'Z', value_name = "512|4096", value_parser = sector)]
    sector: Option<u32>,
    /// Size of an area: 1M, 2M, 4M or 8M
    #[arg(short = 'A', value_name = "1M|2M|4M|8M", value_parser = align)]
    align: Option<u64>,
}

impl Sizes {
    /// Returns the geometry that `-Z` and `-A` select. `None` if the user has given neither. `file` is named in an
    /// error.
    fn geometry(&self, file: &Path) -> Result<Option<Geometry>, Misuse> {
        let is_given = self.sector.is_some() || self.align.is_some();
        if !is_given {
            return Ok(None);
        }
        Ok(Some(index::sizes(file, self.sector, self.align)?))
    }
}

#[derive(Args, Debug)]
struct Time {
    /// The time for the header of an xleases index, in seconds since 1970
    #[arg(long, value_name = "SECONDS", default_value_t = 0)]
    time: u32,
}

/// Reads the name of a lockspace or a lease: 1 to 48 ASCII characters.
fn name(text: &str) -> Result<Name, String> {
    let name = Name::from_text(text).filter(|name| !name.is_empty() && text.is_ascii());
    name.ok_or_else(|| "expected 1 to 48 ASCII characters".to_owned())
}

/// Reads the argument of `-Z`: the size of a sector in bytes.
fn sector(text: &str) -> Result<u32, String> {
    match text {
        "512" => Ok(512),
        "4096" => Ok(4096),
        _ => Err("expected 512 or 4096".to_owned()),
    }
}

/// Reads the argument of `-A`: the size of an area. Returns it in bytes.
fn align(text: &str) -> Result<u64, String> {
    let size = bytes(text).ok().filter(|size| [1, 2, 4, 8].map(|mebibytes| mebibytes << 20).contains(size));
    size.ok_or_else(|| "expected 1M, 2M, 4M or 8M".to_owned())
}

/// Runs the chosen subcommand of `leaselab image`, and returns the exit status.
pub(crate) fn run(arguments: &Arguments, screen: &mut Screen) -> Result<u8, Misuse> {
    match arguments {
        Arguments::Index(arguments) => return arguments.run(screen),
        Arguments::Xleases(arguments) => return xleases::operate(arguments, screen),
        Arguments::Crashes(how) => return xleases::crashes(how, screen),
        Arguments::Domain(arguments) => domain::make(arguments, screen)?,
        Arguments::Show(ShowArguments { target, .. }) if Path::new(target).is_dir() => {
            return domain::show(Path::new(target), screen);
        }
        Arguments::Show(ShowArguments { target, detail, sizes }) => {
            let how = Show { detail: *detail, sector: sizes.sector, align: sizes.align, escaped: true };
            let unknown = show_file(&Target::parse(target)?, how, screen)?;
            screen.flush().map_err(Misuse::new)?;
            if let Some((offset, unknown)) = unknown {
                screen.warn(&format!("{target}: the record at byte {offset} has {unknown}, so it may be misread"));
                return Ok(3);
            }
        }
        Arguments::Make(MakeArguments { file, lockspaces, resources, indices, io_timeout, guard, sizes }) => {
            let lockspaces = lockspaces.iter().map(|text| Fresh::lockspace(text));
            let resources = resources.iter().map(|text| Fresh::resource(text));
            let indices = indices.iter().map(|text| Fresh::rindex(text));
            let areas = lockspaces.chain(resources).chain(indices).collect::<Result<Vec<_>, _>>()?;
            guard.allows(file, &images::layout(file, &areas, index::sizes(file, sizes.sector, sizes.align)?)?)?;
            make(file, &areas, Make { io_timeout: *io_timeout, sector: sizes.sector, align: sizes.align })?;
        }
    }
    Ok(0)
}
