//! The metadata of oVirt's storage domains and of the volumes of their disks: lines of `KEY=VALUE`, sorted by key.
//!
//! A block domain keeps the metadata of each volume in a numbered slot of its volume `metadata`.

use serde::Serialize;
use std::collections::BTreeMap;

/// The key of a domain's checksum.
const CHECKSUM: &str = "_SHA_CKSUM";
/// On a block domain, the slot of a volume's lease in `leases` is the slot of its metadata plus this number.
pub const RESERVED_SLOTS: u64 = 100;

/// The values by their keys.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct Metadata(pub BTreeMap<String, String>);

impl Metadata {
    /// Parses lines of `KEY=VALUE`, up to the line `EOF` or the first zero byte.
    pub fn read(text: &str) -> Metadata {
        let lines = text.split('\0').next().unwrap_or_default().lines().take_while(|line| *line != "EOF");
        Metadata(
            lines
                .filter_map(|line| line.split_once('='))
                .map(|(key, value)| (key.to_owned(), value.to_owned()))
                .collect(),
        )
    }

    /// Returns a value, which is empty if the key is missing.
    pub fn get(&self, key: &str) -> &str {
        self.0.get(key).map_or("", String::as_str)
    }

    /// Whether the checksum of a domain is right. vdsm also accepts metadata without one.
    pub fn is_intact(&self) -> bool {
        self.0.get(CHECKSUM).is_none_or(|stated| *stated == self.checksum())
    }

    /// Returns the name that people see for the disk to which a volume belongs. `None`: the description has no such
    /// name.
    pub fn disk_alias(&self) -> Option<String> {
        let description: serde_json::Value = serde_json::from_str(self.get("DESCRIPTION")).ok()?;
        description["DiskAlias"].as_str().map(str::to_owned)
    }

    /// Returns the text as a domain stores it: the lines, and then their checksum.
    pub(crate) fn domain_text(&self) -> String {
        format!("{}{CHECKSUM}={}\n", self.lines(), self.checksum())
    }

    /// Returns the text as a volume stores it: the lines, and then `EOF`.
    pub(crate) fn volume_text(&self) -> String {
        self.lines() + "EOF\n"
    }

    fn lines(&self) -> String {
        self.0.iter().filter(|(key, _)| *key != CHECKSUM).flat_map(|(key, value)| [key, "=", value, "\n"]).collect()
    }

    /// Returns the SHA-1 sum of the lines without their line ends, in hexadecimal.
    fn checksum(&self) -> String {
        sha1_smol::Sha1::from(self.lines().replace('\n', "")).digest().to_string()
    }
}

/// Returns the byte offset of a slot in the `metadata` volume of a block domain. `version` is that of the domain's
/// format.
pub fn offset_of_slot(version: u8, slot: u64) -> u64 {
    // From version 5 on, a slot has 8 KiB instead of 512 bytes, and the slots begin after the first MiB.
    if version < 5 { 512 * slot } else { (1 << 20) + 8192 * slot }
}
