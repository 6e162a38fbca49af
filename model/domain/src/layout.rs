//! Makes a file domain of version 5, as vdsm lays it out.

use crate::file::{FileVolume, wrong};
use crate::xleases::{Behaviour, Operation, Plan, plan};
use images::{Fresh, ImageError, Make};
use lease_core::format::{Geometry, Name};
use std::fs::File;
use std::path::Path;

const MAILBOX_SIZE: u64 = 16 << 20;

/// A domain that belongs to no pool yet.
#[derive(Clone, Debug)]
pub struct Domain {
    /// It is also the name of the lockspace.
    pub uuid: Name,
    /// The name that people see.
    pub description: String,
    /// The server and folder from which hosts mount it.
    pub remote_path: String,
    /// Sectors of 4096 bytes make it a Gluster domain, others an NFS domain.
    pub geometry: Geometry,
    /// Seconds since 1970.
    pub time: u32,
    /// The machines that get a lease.
    pub machines: Vec<Name>,
}

impl Domain {
    /// Creates the folder with the domain. After an error, the folder does not remain.
    ///
    /// # Errors
    ///
    /// If the folder exists or cannot be written, or a name cannot be stored.
    pub fn make(&self, folder: &Path) -> Result<(), ImageError> {
        let texts = [&String::from_utf8_lossy(self.uuid.text()).into_owned(), &self.description, &self.remote_path];
        if let Some(text) = texts.iter().find(|text| !text.bytes().all(|byte| (b' '..=b'~').contains(&byte))) {
            return Err(wrong(folder, "printable ASCII characters", format_args!("{text:?}")));
        }
        std::fs::create_dir(folder).map_err(|error| wrong(folder, "the name of a new folder", error))?;
        self.fill(folder).inspect_err(|_| _ = std::fs::remove_dir_all(folder))
    }

    fn fill(&self, folder: &Path) -> Result<(), ImageError> {
        let (uuid, geometry, special) = (self.uuid, self.geometry, folder.join("dom_md"));
        let create = || {
            std::fs::create_dir(&special)?;
            std::fs::create_dir(folder.join("images"))?;
            for (name, size) in [("inbox", MAILBOX_SIZE), ("outbox", MAILBOX_SIZE), ("xleases", 0)] {
                File::create(special.join(name))?.set_len(size)?;
            }
            std::fs::write(special.join("metadata"), self.metadata())
        };
        create().map_err(|error| wrong(folder, "to be written", error))?;
        let how = Make { io_timeout: 10, sector: Some(geometry.sector()), align: Some(geometry.align()) };
        images::make(&special.join("ids"), &[Fresh::Lockspace { name: uuid, offset: 0 }], how)?;
        let (resource, offset) = (Name::from_text("SDM").expect("it is short"), geometry.align());
        images::make(
            &special.join("leases"),
            &[Fresh::Resource { lockspace: uuid, resource, offset, num_hosts: 0 }],
            how,
        )?;
        let additions = self.machines.iter().map(|name| Operation::Add(*name, None));
        for operation in std::iter::once(Operation::Format(uuid, self.time)).chain(additions) {
            let volume = FileVolume::open(&special.join("xleases"), Some(geometry))?;
            let Plan { writes, result } = plan(&volume, operation, Behaviour::Vdsm);
            result.map_err(|why| wrong(folder, "a lease for each machine", format_args!("that {why}")))?;
            volume.apply(&writes)?;
        }
        Ok(())
    }

    /// The checksum covers the sorted lines without their ends.
    fn metadata(&self) -> String {
        let Domain { description, remote_path, geometry, .. } = self;
        let (align, sector, uuid) = (geometry.align(), geometry.sector(), String::from_utf8_lossy(self.uuid.text()));
        let kind = if sector == 512 { "NFS" } else { "GLUSTERFS" };
        let text = format!(
            "ALIGNMENT={align}\nBLOCK_SIZE={sector}\nCLASS=Data\nDESCRIPTION={description}\nIOOPTIMEOUTSEC=10\n\
             LEASERETRIES=3\nLEASETIMESEC=60\nLOCKPOLICY=\nLOCKRENEWALINTERVALSEC=5\nPOOL_UUID=\n\
             REMOTE_PATH={remote_path}\nROLE=Regular\nSDUUID={uuid}\nTYPE={kind}\nVERSION=5\n"
        );
        format!("{text}_SHA_CKSUM={}\n", sha1_smol::Sha1::from(text.replace('\n', "")).digest())
    }
}
