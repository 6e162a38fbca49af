//! Reads the metadata volume of the hosted engine: a block for each host id, and block 0 for the whole cluster.
//!
//! The agents report to each other through this volume of a storage domain.

use serde::Serialize;

/// The size of a block in bytes.
const BLOCK: usize = 4096;
/// The fields of a block end here at the latest. Text for people follows.
const FIELDS: usize = 512;
/// How many bytes the agents read.
pub const LENGTH: usize = 2001 * BLOCK;

/// The content of the volume.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
pub struct HostedEngine {
    /// Whether global maintenance is on, in which no agent acts.
    pub global_maintenance: bool,
    /// The intact blocks.
    pub hosts: Vec<Block>,
    /// The numbers of the blocks whose fields or checksum are wrong.
    pub damaged: Vec<usize>,
    /// The numbers of the blocks that are not UTF-8. A single such block keeps all agents from reading any block.
    pub unreadable: Vec<usize>,
}

/// What the agent of a host has last written.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Block {
    /// Its host id.
    pub host_id: u64,
    /// Its name.
    pub hostname: String,
    /// When the block was written, in seconds of the host's monotonic clock.
    pub timestamp: u64,
    /// The host with the highest score starts the manager.
    pub score: u64,
    /// The state of the manager's machine there, with the keys `vm`, `health` and `detail`.
    pub engine_status: serde_json::Value,
    /// The state of the agent, such as `EngineUp`.
    pub state: String,
    /// Whether the host is in local maintenance.
    pub maintenance: bool,
    /// Whether the agent has ended.
    pub stopped: bool,
}

impl HostedEngine {
    /// Parses the blocks of a metadata volume. `None`: the bytes are no such volume.
    pub fn read(bytes: &[u8]) -> Option<HostedEngine> {
        let blocks = bytes[..bytes.len().min(LENGTH)].chunks(BLOCK);
        // Block 0 has the maintenance flag, or was never written. The block of a host begins with two version numbers.
        let has_global_block = bytes.starts_with(b"maintenance=") || bytes.starts_with(&[0; FIELDS]);
        if !has_global_block || !blocks.clone().any(|block| block.starts_with(b"1|1|")) {
            return None;
        }
        let mut volume = HostedEngine::default();
        // Skip the blocks of zeros, which no agent has written.
        for (number, block) in blocks.enumerate().filter(|(_, block)| **block != [0; BLOCK][..block.len()]) {
            match (number, std::str::from_utf8(block)) {
                (_, Err(_)) => volume.unreadable.push(number),
                (0, Ok(text)) => {
                    volume.global_maintenance =
                        ["maintenance=1", "maintenance=True"].iter().any(|flag| text.contains(flag))
                }
                (_, Ok(text)) => match Block::read(text) {
                    Some(block) => volume.hosts.push(block),
                    None => volume.damaged.push(number),
                },
            }
        }
        Some(volume)
    }
}

impl Block {
    /// Parses the block of one host: fields separated by `|`, then text for people. `None`: a field or the checksum is
    /// wrong.
    fn read(text: &str) -> Option<Block> {
        let (fields, for_people) = text.split_at_checked(FIELDS)?;
        let mut fields = fields.trim_end_matches('\0').split('|').collect::<Vec<_>>();
        let [_, _, timestamp, host_id, score, status, hostname, maintenance, stopped, checksum, ..] = fields[..] else {
            return None;
        };
        // The checksum is calculated with zeros in its own field.
        fields[9] = "00000000";
        u32::from_str_radix(checksum, 16)
            .ok()
            .filter(|stated| *stated == crc32fast::hash(fields.join("|").as_bytes()))?;
        Some(Block {
            host_id: host_id.parse().ok()?,
            hostname: hostname.to_owned(),
            timestamp: timestamp.parse().ok()?,
            score: score.parse().ok()?,
            engine_status: serde_json::from_str(status).ok()?,
            state: for_people.lines().find_map(|line| line.strip_prefix("state=")).unwrap_or_default().to_owned(),
            maintenance: maintenance != "0",
            stopped: stopped != "0",
        })
    }
}
