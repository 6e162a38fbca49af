//! Creates the files of a storage domain, as vdsm lays them out.
//!
//! Apart from the volumes of disks, a domain has *special* volumes: `ids` has the lockspace, `leases` the lease of the
//! pool manager and, in a block domain, those of disks, and `xleases` the leases of machines. Leases and the metadata
//! of volumes are in numbered slots.

use crate::file::{FileVolume, file_error};
use crate::metadata::{Metadata, RESERVED_SLOTS, offset_of_slot};
use images::{Fresh, ImageError, Make};
use lease_core::format::{Geometry, Name};
use model::xleases::{Behaviour, Operation, Plan, plan};
use std::fs::File;
use std::io::{Seek as _, SeekFrom, Write as _};
use std::path::Path;

const MIB: u64 = 1 << 20;
/// The smallest logical volume of a block domain, and the size of each new disk.
const EXTENT: u64 = 128 * MIB;
/// How many leases fit into the `leases` volume of a block domain.
const LEASES_SLOTS: u64 = 2048;

/// The special volumes of a file domain with their sizes before they are formatted. Version 3 lacks the first.
const OF_FILES: [(&str, u64); 3] = [("xleases", 0), ("inbox", 16 * MIB), ("outbox", 16 * MIB)];
/// The special volumes of a block domain with their sizes. Version 3 lacks the first.
const OF_BLOCKS: [(&str, u64); 6] = [
    ("xleases", 1024 * MIB),
    ("inbox", EXTENT),
    ("outbox", EXTENT),
    ("ids", EXTENT),
    ("leases", LEASES_SLOTS * MIB),
    ("metadata", EXTENT),
];

/// A domain that belongs to no pool yet.
#[derive(Clone, Debug)]
pub struct Domain {
    /// The domain's UUID, which is also the name of its lockspace.
    pub uuid: Name,
    /// The version of the domain's format: 3, 4 or 5.
    pub version: u8,
    /// Whether it is a block domain. Each logical volume becomes a sparse file. LVM's tags are not written.
    pub is_block: bool,
    /// The name that people see.
    pub description: String,
    /// The server and folder from which hosts mount it.
    pub remote_path: String,
    /// Sectors of 4096 bytes make a file domain a Gluster domain, others an NFS domain.
    pub geometry: Geometry,
    /// When the domain is created, in seconds since 1970.
    pub time: u32,
    /// The machines that get a lease.
    pub machines: Vec<Name>,
    /// The empty disks. Each gets a volume lease.
    pub disks: Vec<NewDisk>,
}

/// A disk with one raw volume.
#[derive(Clone, Debug)]
pub struct NewDisk {
    /// The id of the disk, which oVirt calls an image.
    image: String,
    /// The id of the disk's volume.
    volume: String,
    /// The name that people see.
    alias: String,
}

impl std::str::FromStr for NewDisk {
    type Err = &'static str;

    /// Reads `ALIAS:IMAGE:VOLUME`. The last two become names of files.
    fn from_str(text: &str) -> Result<NewDisk, &'static str> {
        let is_word = |part: &str| {
            (1..=Name::LENGTH).contains(&part.len())
                && part.chars().all(|char| char.is_ascii_alphanumeric() || "-_".contains(char))
        };
        match text.split(':').collect::<Vec<_>>()[..] {
            [alias, image, volume] if text.split(':').all(is_word) => {
                Ok(NewDisk { alias: alias.to_owned(), image: image.to_owned(), volume: volume.to_owned() })
            }
            _ => Err("expected ALIAS:IMAGE:VOLUME, each of 1 to 48 letters, digits, - and _"),
        }
    }
}

impl Domain {
    /// Creates the folder with the domain. After an error, the folder does not remain.
    ///
    /// # Errors
    ///
    /// If the folder exists or cannot be written, or vdsm has no such domain.
    pub fn make(&self, folder: &Path) -> Result<(), ImageError> {
        self.validate().map_err(|(expected, found)| file_error(folder, expected, found))?;
        std::fs::create_dir(folder).map_err(|error| file_error(folder, "the name of a new directory", error))?;
        self.create_volumes(folder).inspect_err(|_| _ = std::fs::remove_dir_all(folder))
    }

    /// Checks that vdsm could have such a domain. An error holds what was expected, and what was found.
    fn validate(&self) -> Result<(), (&'static str, String)> {
        let texts = [&self.uuid_text(), &self.description, &self.remote_path];
        // The special volumes and the lease of the pool manager (SDM) already use these names.
        let mut used_names =
            OF_BLOCKS.iter().map(|(name, _)| *name).chain(["SDM"]).collect::<std::collections::BTreeSet<_>>();
        if let Some(text) = texts.iter().find(|text| !text.bytes().all(|byte| (b' '..=b'~').contains(&byte))) {
            Err(("printable ASCII characters", format!("{text:?}")))
        } else if let Some(disk) = self.disks.iter().find(|disk| !used_names.insert(&disk.volume)) {
            Err(("a name of its own for each volume", format!("{:?} again", disk.volume)))
        } else if self.geometry != Geometry::S512A1M && (self.is_block || self.version < 5) {
            Err(("sectors of 512 bytes, except in a file domain of version 5", self.geometry.sector().to_string()))
        } else if self.version < 4 && !self.machines.is_empty() {
            Err(("version 4 or 5 for the leases of VMs", self.version.to_string()))
        } else if self.is_block && RESERVED_SLOTS + self.first_slot() + self.disks.len() as u64 > LEASES_SLOTS {
            Err(("a slot for each disk", format!("{} disks", self.disks.len())))
        } else {
            Ok(())
        }
    }

    fn uuid_text(&self) -> String {
        String::from_utf8_lossy(self.uuid.text()).into_owned()
    }

    /// Returns the slot in a block domain's `metadata` volume that the first disk gets.
    fn first_slot(&self) -> u64 {
        if self.version < 5 { 4 } else { 1 }
    }

    /// Creates all volumes of the domain in an empty folder: the special ones, the disks, and the leases of machines.
    fn create_volumes(&self, folder: &Path) -> Result<(), ImageError> {
        let (special, volumes) =
            if self.is_block { (folder.to_owned(), &OF_BLOCKS[..]) } else { (folder.join("dom_md"), &OF_FILES[..]) };
        // Create the special volumes as empty files. Version 3 lacks the first one, `xleases`.
        volumes[usize::from(self.version < 4)..]
            .iter()
            .try_for_each(|(name, size)| write_text(&special.join(name), *size, ""))?;
        if !self.is_block {
            write_text(&special.join("metadata"), 0, &self.domain_metadata())?;
            std::fs::create_dir(folder.join("images")).map_err(|error| file_error(folder, "to be written", error))?;
        }
        self.format_area(&special.join("ids"), Fresh::Lockspace { name: self.uuid, offset: 0 })?;
        // The lease of the pool manager.
        self.add_lease(&special.join("leases"), 1, "SDM")?;
        (self.first_slot()..).zip(&self.disks).try_for_each(|(slot, disk)| self.add_disk(folder, slot, disk))?;
        // From version 4 on, format the `xleases` index, and add the lease of each machine. `None`: such a lease has no
        // data of a job.
        let format = (self.version >= 4).then_some(Operation::Format(self.uuid, self.time));
        for operation in format.into_iter().chain(self.machines.iter().map(|name| Operation::Add(*name, None))) {
            let volume = FileVolume::open(&special.join("xleases"), Some(self.geometry))?;
            let Plan { writes, result } = plan(&volume, operation, Behaviour::Vdsm);
            result.map_err(|why| file_error(folder, "a lease for each VM", format_args!("that {why}")))?;
            volume.apply(&writes)?;
        }
        Ok(())
    }

    /// Creates the volume of a disk, with its metadata and its lease. `slot` numbers the metadata in a block domain.
    fn add_disk(&self, folder: &Path, slot: u64, disk: &NewDisk) -> Result<(), ImageError> {
        if self.is_block {
            write_text(&folder.join(&disk.volume), EXTENT, "")?;
            write_text(&folder.join("metadata"), offset_of_slot(self.version, slot), &self.volume_metadata(disk))?;
            return self.add_lease(&folder.join("leases"), RESERVED_SLOTS + slot, &disk.volume);
        }
        let volume = folder.join("images").join(&disk.image).join(&disk.volume);
        write_text(&volume, EXTENT, "")?;
        write_text(&volume.with_extension("meta"), 0, &self.volume_metadata(disk))?;
        self.add_lease(&volume.with_extension("lease"), 0, &disk.volume)
    }

    /// Formats a free lease with this name in area number `slot` of a file.
    fn add_lease(&self, path: &Path, slot: u64, name: &str) -> Result<(), ImageError> {
        let (resource, offset) = (Name::from_text(name).expect("it was measured"), slot * self.geometry.align());
        // Zero hosts means the maximum.
        self.format_area(path, Fresh::Resource { lockspace: self.uuid, resource, offset, num_hosts: 0 })
    }

    /// Formats a lockspace or a resource in a file, with the domain's geometry.
    fn format_area(&self, path: &Path, area: Fresh) -> Result<(), ImageError> {
        // 10 s is sanlock's default io_timeout.
        let how = Make { io_timeout: 10, sector: Some(self.geometry.sector()), align: Some(self.geometry.align()) };
        images::make(path, &[area], how).map(drop)
    }

    /// Returns the text of a file domain's `metadata` file, with its checksum.
    fn domain_metadata(&self) -> String {
        let Domain { description, remote_path, geometry, version, .. } = self;
        let (align, sector, uuid) = (geometry.align(), geometry.sector(), self.uuid_text());
        let kind = if sector == 512 { "NFS" } else { "GLUSTERFS" };
        let sizes = if *version < 5 { String::new() } else { format!("ALIGNMENT={align}\nBLOCK_SIZE={sector}") };
        let text = format!(
            "CLASS=Data\nDESCRIPTION={description}\nIOOPTIMEOUTSEC=10\nLEASERETRIES=3\nLEASETIMESEC=60\nLOCKPOLICY=\n\
             LOCKRENEWALINTERVALSEC=5\nPOOL_UUID=\nREMOTE_PATH={remote_path}\nROLE=Regular\nSDUUID={uuid}\n\
             TYPE={kind}\n\
             VERSION={version}\n{sizes}"
        );
        Metadata::read(&text).domain_text()
    }

    /// Returns the metadata text of a new disk's volume.
    fn volume_metadata(&self, NewDisk { image, alias, .. }: &NewDisk) -> String {
        let (time, uuid, kind) = (self.time, self.uuid_text(), if self.is_block { "PREALLOCATED" } else { "SPARSE" });
        let size =
            if self.version < 5 { format!("MTIME=0\nSIZE={}", EXTENT / 512) } else { format!("SEQ=0\nCAP={EXTENT}") };
        let text = format!(
            "CTIME={time}\nDESCRIPTION={{\"DiskAlias\":\"{alias}\"}}\nDISKTYPE=DATA\nDOMAIN={uuid}\nFORMAT=RAW\nGEN=0\n\
             IMAGE={image}\nLEGALITY=LEGAL\nPUUID=00000000-0000-0000-0000-000000000000\nTYPE={kind}\nVOLTYPE=LEAF\n\
             {size}"
        );
        Metadata::read(&text).volume_text()
    }
}

/// Writes the text at the offset of a file, and creates the file and its folders if needed. The file then reaches at
/// least to the offset, so an empty text makes a sparse file of that size.
fn write_text(path: &Path, offset: u64, text: &str) -> Result<(), ImageError> {
    let write = || {
        path.parent().map_or(Ok(()), std::fs::create_dir_all)?;
        let mut file = File::options().write(true).create(true).truncate(false).open(path)?;
        file.set_len(file.metadata()?.len().max(offset))?;
        file.seek(SeekFrom::Start(offset))?;
        file.write_all(text.as_bytes())
    };
    write().map_err(|error| file_error(path, "to be written", error))
}
