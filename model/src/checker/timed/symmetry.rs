//! Symmetry: states that differ only by an exchange of equal hosts count as one state. An *exchange* is a permutation
//! of the hosts.
//!
//! A state keeps the host names with which it was found. Only its fingerprint, the hash that identifies it, ignores
//! them: the fingerprint is the smallest hash over all exchanges of hosts. To compute the hash of a part after an
//! exchange, this module rewrites the part's debug text. It replaces every host id, host name, time, ballot number and
//! byte offset of a lease by the corresponding value of the other host. This mapping is one to one, so different parts
//! remain different.
//!
//! Nothing in these spaces depends on the order of host ids, because no ballot has competitors, and with jitter the
//! hosts tick in any order. Without jitter, they tick in a fixed order, so no hosts are exchanged. Neither are hosts
//! with different setups, or those of a role space, in which only the first host has faults.
//!
//! A part that contains the raw data of a read cannot be rewritten. No hosts are exchanged in its state. That is
//! consistent, because all states that are symmetric to it contain such data, too.

use super::disk::SLOTS;
use super::setting::{Exchange, Setting};
use crate::checker::intern::content_hash;
use crate::few::SortFew as _;
use crate::setup::HostSetup;
use std::fmt::Debug;

/// The maximum number of exchanges, including the one that exchanges no hosts.
pub(super) const EXCHANGES: usize = 6;

/// Returns the hash of a part after each exchange of hosts. `None` if the part cannot be rewritten.
pub(super) fn hashes<T: Debug>(setting: &Setting, part: &T) -> Option<[u64; EXCHANGES]> {
    let text = format!("{part:?}");
    // The raw bytes of a read contain host ids that cannot be rewritten.
    if text.contains("ReadData") {
        return None;
    }
    let mut hashes = [0; EXCHANGES];
    for (hash, exchange) in hashes.iter_mut().zip(&setting.exchanges) {
        *hash = content_hash(&exchanged_text(setting, &text, exchange));
    }
    Some(hashes)
}

/// Rewrites the debug text of a part as it would be after an exchange of hosts.
fn exchanged_text(setting: &Setting, text: &str, exchange: &Exchange) -> String {
    let mut out = String::with_capacity(text.len());
    let mut rest = text;
    // A token ends with a bracket, a quotation mark or a colon. Its value follows.
    while let Some(at) = rest.find(['(', '"', ':']) {
        let (before, after) = rest.split_at(at + 1);
        out.push_str(before);
        rest = after;
        let end = rest.find([')', '"', ',', ' ', '.', '}']).unwrap_or(rest.len());
        // In a canonical state, a ballot number is just a host id.
        let replaced = if before.ends_with("HostId(") || before.ends_with("Mbal(") {
            parse_number(&rest[..end]).map(|id| exchanged_host_id(setting, id, exchange).to_string())
        } else if before.ends_with("Second(") || before.ends_with("Time(") || before.ends_with("Stamp(") {
            parse_number(&rest[..end]).map(|value| exchanged_time(setting, value, exchange).to_string())
        } else if before.ends_with('"') && end == 1 && rest[end..].starts_with('"') {
            // One letter in quotation marks may be the name of a host.
            Some(exchanged_name(setting, &rest[..end], exchange))
        } else {
            None
        };
        if let Some(replaced) = replaced {
            out.push_str(&replaced);
            rest = &rest[end..];
        } else if before.ends_with("offset:") {
            // The offset is omitted, because it follows from the other data of the I/O: its length, whether it writes,
            // and its host.
            rest = rest.find([',', '}']).map_or("", |end| &rest[end..]);
        }
    }
    out.push_str(rest);
    sorted_hosts(&out)
}

fn parse_number(text: &str) -> Option<u64> {
    text.parse().ok()
}

fn host_of(setting: &Setting, id: u64) -> Option<usize> {
    let slot = setting.layout.slots.iter().position(|slot| slot.0 == id)?;
    setting.slot_of.iter().position(|of| *of == slot)
}

fn id_of(setting: &Setting, host: usize) -> u64 {
    setting.layout.slots[setting.slot_of[host]].0
}

/// Returns the host id that takes the place of `id` in an exchange. An id that no host uses stays.
fn exchanged_host_id(setting: &Setting, id: u64, exchange: &Exchange) -> u64 {
    host_of(setting, id).map_or(id, |host| id_of(setting, exchange[host]))
}

/// Returns the host name that takes the place of `text` in an exchange. Any other text stays.
fn exchanged_name(setting: &Setting, text: &str, exchange: &Exchange) -> String {
    let has_name = |host: &HostSetup| host.config.host_name.text() == text.as_bytes();
    let host = setting.setup.hosts.iter().position(has_name);
    host.map_or_else(
        || text.to_string(),
        |host| String::from_utf8_lossy(setting.setup.hosts[exchange[host]].config.host_name.text()).into_owned(),
    )
}

/// Maps a time near the fixed second of a host (the second that its clock shows in every canonical state) to the same
/// distance from the fixed second of the host that the exchange maps it to. Any other value stays.
fn exchanged_time(setting: &Setting, value: u64, exchange: &Exchange) -> u64 {
    // `now(0)` is also the distance between the fixed seconds of two hosts.
    let near = |host: &usize| setting.now(*host).0.abs_diff(value) < setting.now(0).0 / 2;
    match (0..setting.hosts()).find(near) {
        Some(host) => value + setting.now(exchange[host]).0 - setting.now(host).0,
        None => value,
    }
}

/// Sorts the engine's table of hosts in a debug text by host id again, after the ids were exchanged.
fn sorted_hosts(text: &str) -> String {
    const TABLE: &str = "values: [(HostId(";
    let Some(at) = text.find(TABLE) else { return text.to_string() };
    let (before, rest) = text.split_at(at + "values: [".len());
    // The table ends at the first closing bracket that has no opening one.
    let mut depth = 0;
    let end = rest.find(|char: char| {
        depth += i32::from(char == '[') - i32::from(char == ']');
        depth < 0
    });
    let (table, after) = rest.split_at(end.expect("brackets of a text come in pairs"));
    let mut entries: Vec<&str> = table.split_inclusive("}), ").map(|entry| entry.trim_end_matches(", ")).collect();
    entries.sort_few();
    format!("{before}{}{after}", entries.join(", "))
}

/// Applies an exchange to a set of hosts with one bit each: bit `exchange[index]` receives the value of bit `index`.
pub(super) fn moved(mask: u8, exchange: &Exchange) -> u8 {
    (0..SLOTS).filter(|index| mask & 1 << index != 0).fold(0, |moved, index| moved | 1 << exchange[index])
}
