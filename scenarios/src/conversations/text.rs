//! Writes the answers of daemons and the sectors of the disk as text. A conversation compares these texts between the
//! engine and real daemons. The comparison of two runs in `study/confirm.rs` uses them, too.
//!
//! Answers and sectors contain no times, because a real daemon may take any time.
//!
//! Each area has 1 MiB. `8.1` is host id 8 in generation 1.

use super::command::{Areas, MIB};
use lease_core::Refusal;
use lease_core::api::{Answer, HostState, IndexOperation, Mode, Order, Output, Request};
use lease_core::format::{DeltaLease, HostBlock, Leader, Name, RequestRecord, Sector, SectorKind, magic};
use lease_core::numbers::{HostId, Span, Time};
use std::fmt::Write as _;
use std::sync::Arc;

/// Bytes of a request record that have a meaning.
const REQUEST_FIELDS: usize = 20;

/// Returns an answer as the conversation files write it. A refusal is its result code, and a success without data is
/// `0`. `request` is the request that is answered, if it is known.
pub(super) fn answer_text(request: Option<&Request>, answer: &Result<Answer, Refusal>, areas: &Areas) -> String {
    let answer = match answer {
        Ok(answer) => answer,
        Err(why) => return why.code().to_string(),
    };
    match answer {
        Answer::Held(held) => {
            let version = |mode, lver| if mode == Mode::Shared { "SH".to_owned() } else { format!("{lver}") };
            listed(held.iter().map(|holding| version(holding.mode, holding.lver)))
        }
        Answer::Lvb(bytes) => bytes.iter().map(|byte| format!("{byte:02x}")).collect(),
        Answer::Hosts(hosts) => {
            listed(hosts.iter().map(|host| host_text(host.host_id.0, host.generation.0, host.state as u32)))
        }
        Answer::Owners { lver, owners } => {
            let owners = owners.iter().map(|owner| format!("{}.{}", owner.host_id, owner.generation));
            format!("{lver}: {}", listed(owners))
        }
        Answer::Indexed { name, offset } => {
            // sanlock's answer to a create has only the offset, so the name is left out.
            let is_create = matches!(request, Some(Request::Index { operation: IndexOperation::Create { .. }, .. }));
            index_text(if is_create { Name::EMPTY } else { *name }, *offset, areas)
        }
        Answer::Space { name, io_timeout, .. } => format!("{name} with io_timeout {io_timeout}"),
        Answer::Joined { .. } | Answer::Acquired { .. } | Answer::Done => "0".to_owned(),
    }
}

/// Describes a sequence of I/Os: `r1.0+2048` reads 2,048 sectors from sector 0 of area 1, and `w1.2` writes only sector
/// 2 of that area. `c1.0` is a compare-and-write. `3s` is a pause of at least three seconds, and less than four. A
/// dash: there are no I/Os.
pub(super) fn ios_text(ios: &[(Time, Order)]) -> String {
    let mut words = Vec::new();
    for (index, (at, io)) in ios.iter().enumerate() {
        let (letter, offset, length) = match io {
            Order::Output(Output::Read { offset, length, .. }) => ('r', offset, length),
            Order::Output(Output::Write { offset, length, .. }) => ('w', offset, length),
            Order::CompareAndWrite { offset, length, .. } => ('c', offset, length),
            _ => continue,
        };
        let pause = at.since(ios[index.saturating_sub(1)].0).micros() / Span::SECOND.micros();
        words.extend((pause > 0).then(|| format!("{pause}s")));
        let sectors = if *length == 512 { String::new() } else { format!("+{}", length / 512) };
        words.push(format!("{letter}{}.{}{sectors}", offset / MIB, offset % MIB / 512));
    }
    if words.is_empty() { "-".to_owned() } else { words.join(" ") }
}

/// Joins the texts in alphabetical order. Returns a dash if there are none.
pub fn listed(things: impl Iterator<Item = String>) -> String {
    let mut things = things.collect::<Vec<_>>();
    things.sort();
    let text = things.join(" ");
    if text.is_empty() { "-".to_owned() } else { text }
}

/// Describes a host as other hosts observe it, such as `8.1 live`. `state` is sanlock's number for the state. An
/// unknown number becomes `?`.
pub fn host_text(id: u64, generation: u64, state: u32) -> String {
    let states = [HostState::Unknown, HostState::Free, HostState::Live, HostState::Fail, HostState::Dead];
    let state = states.into_iter().find(|known| *known as u32 == state);
    format!("{id}.{generation} {}", state.map_or_else(|| "?".to_owned(), |state| format!("{state:?}").to_lowercase()))
}

/// Describes an event that one host has sent to another: its number and data, the host id and generation that it is
/// for, and after `<` those of the sender.
pub fn event_text([host, generation, event, data]: [u64; 4], [from, from_generation]: [u64; 2]) -> String {
    format!("{event}/{data}:{host}.{generation}<{from}.{from_generation}")
}

/// Describes an entry of a resource index: its name, or a dash if it has none, and how many areas after the index the
/// byte `offset` lies.
pub fn index_text(name: Name, offset: u64, areas: &Areas) -> String {
    let name = if name.is_empty() { "-".to_owned() } else { name.to_string() };
    format!("{name} at {}", offset.saturating_sub(areas.index().offset) / MIB)
}

/// Describes the area of a resource: the leader, the request record if it has a request, and the block of each host id
/// in `hosts` unless it is empty. `sector` returns the sector at a byte offset in the area.
pub fn resource_text(hosts: &[u64], sector: impl Fn(u64) -> Arc<[u8]>) -> String {
    let decoded = |kind, at: u64| Sector::decode(kind, &sector(at * 512), 512);
    let mut text = match decoded(SectorKind::Leader, 0) {
        Sector::Leader(leader) => leader_text(&leader),
        Sector::Cleared(_) => "cleared".to_owned(),
        _ => "no leader".to_owned(),
    };
    if let Sector::Request(RequestRecord { lver, force_mode, .. }) = decoded(SectorKind::Request, 1)
        && (lver.0, force_mode) != (0, 0)
    {
        let _ = write!(text, ", asked for {lver} by force {force_mode}");
    }
    for host in hosts {
        // sanlock 3.8.5 leaves old memory contents between the fields, so the sector cannot be decoded strictly.
        let (_, block) = HostBlock::peek(&sector((host + 1) * 512));
        if block != HostBlock::default() {
            let _ = write!(text, ", block {host}: {}", block_text(&block));
        }
    }
    text
}

/// Describes a leader: name, version, owner and whether it is held, and its other fields only if they are unusual.
fn leader_text(leader: &Leader) -> String {
    let held = if leader.timestamp.is_free() { "free" } else { "held" };
    let Leader { lver, owner_id, owner_generation, write_id, write_generation, num_hosts, flags, .. } = leader;
    // If several conversations share a disk, each name has a suffix, which is left out here.
    let name = leader.resource_name.to_string().chars().take(2).collect::<String>();
    let mut text = format!("{name} {lver} {owner_id}.{owner_generation} {held}");
    if (write_id, write_generation) != (owner_id, owner_generation) {
        let _ = write!(text, " written by {write_id}.{write_generation}");
    }
    // 2000 is the default: all hosts that fit into the area.
    if *num_hosts != 2000 {
        let _ = write!(text, " hosts {num_hosts}");
    }
    if flags & Leader::SHORT_HOLD != 0 {
        text.push_str(" short");
    }
    if leader.is_caw() {
        text.push_str(" caw");
    }
    text
}

/// Describes a host's block: version, ballot numbers, the owner that it votes for, and whether it says free, released
/// or shared.
fn block_text(block: &HostBlock) -> String {
    let HostBlock { mbal, bal, inp, inp2, inp3, lver, flags, mode } = block;
    let mut text = format!("{lver} {mbal}/{bal} for {inp}.{inp2}");
    if inp3.is_free() {
        text.push_str(" free");
    }
    if *flags != 0 {
        text.push_str(" released");
    }
    if mode.flags != 0 {
        let _ = write!(text, " shared by {}", mode.generation);
    }
    text
}

/// Describes which hosts the delta lease in `sector` notifies ("calls"), and of which event. More than three hosts are
/// only counted.
pub fn calls_text(sector: &[u8]) -> String {
    // The host id does not matter for these fields.
    let Sector::Delta { lease, bitmap } = Sector::decode(SectorKind::Delta(HostId(1)), sector, 512) else {
        return "no lease".to_owned();
    };
    let DeltaLease { owner_generation, event, .. } = &lease;
    let calls = bitmap.iter().collect::<Vec<_>>();
    let calls =
        if calls.len() > 3 { format!("{} hosts", calls.len()) } else { listed(calls.iter().map(HostId::to_string)) };
    format!("generation {owner_generation} calls {calls}: {}.{} {}", event.generation, event.event, event.data)
}

/// Returns a daemon's answer in words, for readers who do not know the short forms of the conversation files.
pub(crate) fn answer_in_words(answer: &Result<Answer, Refusal>) -> String {
    match answer {
        Err(why) => why.to_string(),
        Ok(Answer::Joined { generation }) => format!("generation {generation}"),
        Ok(Answer::Acquired { lver }) => format!("granted, version {lver}"),
        Ok(Answer::Done | Answer::Space { .. }) => "done".to_owned(),
        Ok(Answer::Hosts(hosts)) => {
            hosts.iter().map(|host| format!("{:?}", host.state).to_lowercase()).collect::<Vec<_>>().join(" ")
        }
        Ok(Answer::Held(held)) if held.is_empty() => "nothing".to_owned(),
        // The remaining answers have no better words than their short forms.
        Ok(_) => answer_text(None, answer, &Areas::default()),
    }
}

/// Describes any sector without its times: as a host's block if `kind` says so, else by its magic number, else as its
/// bytes that are not zero.
pub(crate) fn sector_text(kind: SectorKind, bytes: &[u8]) -> String {
    match (kind, Leader::peek(bytes)) {
        (SectorKind::HostBlock(_), _) => block_text(&HostBlock::peek(bytes).1),
        // A delta lease has the layout of a leader, with the name of its host in `resource_name`.
        (_, (magic::DELTA, Leader { resource_name, owner_generation, timestamp, .. })) => {
            format!(
                "{resource_name}, generation {owner_generation}, {}{}",
                if timestamp.is_free() { "free" } else { "held" },
                if DeltaLease::peek(bytes).1.is_marked_dead() { ", marked dead" } else { "" }
            )
        }
        (_, (magic::CLEARED, leader)) => format!("cleared {}", leader_text(&leader)),
        (SectorKind::Leader, (_, leader)) | (_, (magic::LEADER, leader)) => leader_text(&leader),
        _ => {
            let set = bytes.iter().enumerate().filter(|(_, byte)| **byte != 0);
            set.fold("bytes".to_owned(), |text, (at, byte)| format!("{text} {at}:{byte:02x}"))
        }
    }
}

/// Describes all `sectors` of a conversation's disk, each given with its byte offset. Leaves out host ids that were
/// never owned, and empty blocks. `is_sanlock_5`: whether the daemons are of that release, or behave like it.
pub(super) fn disk_text<'a>(
    sectors: impl Iterator<Item = (u64, &'a [u8])>,
    areas: &Areas,
    is_sanlock_5: bool,
) -> String {
    let describe = |(offset, bytes): (u64, &[u8])| {
        let (area, sector) = (offset / MIB, offset % MIB / 512);
        // Area 0 is the lockspace. For it and for the index, `Unused` lets `sector_text` go by the content. A resource
        // has its leader in sector 0, and the block of host id N in sector N + 1 (ondisk §2).
        let kind = match sector {
            _ if area == 0 && Leader::peek(bytes).1.owner_id == HostId::NONE => return None,
            _ if area == 0 || area == areas.index().offset / MIB => SectorKind::Unused,
            0 => SectorKind::Leader,
            // 5.1.1 leaves old memory contents after the fields of a request record.
            1 if is_sanlock_5 => {
                let fields = &bytes[..bytes.len().min(REQUEST_FIELDS)];
                return Some(format!("area {area} sector 1: {}", sector_text(SectorKind::Unused, fields)));
            }
            2..2002 if HostBlock::peek(bytes).1 == HostBlock::default() => return None,
            2..2002 => SectorKind::HostBlock(HostId(sector - 1)),
            _ => SectorKind::Unused,
        };
        Some(format!("area {area} sector {sector}: {}", sector_text(kind, bytes)))
    };
    sectors.filter_map(describe).collect::<Vec<_>>().join("; ")
}
