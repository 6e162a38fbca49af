//! Encodes requests and decodes answers in sanlock's client protocol (§6 of `docs/spec/daemon.md`), so that simulated
//! clients can talk to a real daemon. A message is a head of eight 32-bit words and a payload of C structures, in the
//! byte order of this machine. A number that a short answer lacks is read as zero.

use crate::system::call::DISKS;
use lease_core::api::*;
use lease_core::format::{Geometry, HostEvent, Name, trimmed};
use lease_core::numbers::{Generation, HostId, Lver, Second, Stamp};
use std::collections::BTreeMap;

/// The host id and the place with which a lockspace was added.
pub(crate) type Membership = (HostId, Place);

// The sizes in bytes of a message's head and of sanlock's structures. OPTIONS follows the resources of an acquire, and
// STATE begins each item of the daemon's status.
pub(crate) const HEAD: usize = 32;
const DISK: usize = 1040;
const LOCKSPACE: usize = 64 + DISK;
const RESOURCE: usize = 128;
const OPTIONS: usize = 56;
const STATE: usize = 80;

/// The first word of each message.
const MAGIC: u32 = 0x0428_2010;

/// The flag that marks a resource as shared.
const SHARED: u32 = 4;

/// The commands of the protocol, with their numbers.
#[derive(Clone, Copy)]
enum Command {
    Register = 1,
    AddLockspace = 2,
    RemLockspace = 3,
    Shutdown = 4,
    Status = 5,
    Acquire = 7,
    Release = 8,
    Inquire = 9,
    Restrict = 10,
    Request = 11,
    ExamineLockspace = 13,
    ExamineResource = 14,
    InquireLockspace = 16,
    Killpath = 17,
    ReadLockspace = 20,
    GetHosts = 23,
    ReadOwners = 24,
    SetLvb = 25,
    GetLvb = 26,
    Convert = 27,
    ShutdownWait = 29,
    RegEvent = 30,
    EndEvent = 31,
    SetEvent = 32,
    SetConfig = 33,
    FormatIndex = 35,
    UpdateIndex = 36,
    LookupIndex = 37,
    CreateResource = 38,
    DeleteResource = 39,
    RebuildIndex = 40,
    SetHost = 44,
}

impl Command {
    /// Returns the message of this command, with these flags and data words in its head and the parts as its payload.
    fn message(self, flags: u32, [data, data2]: [u32; 2], parts: &[&[u8]]) -> Vec<u8> {
        let payload = parts.concat();
        let (version, length, sequence) = (1, (HEAD + payload.len()) as u32, 0);
        [encode_u32s(&[MAGIC, version, self as u32, flags, length, sequence, data, data2]), payload].concat()
    }
}

// --- Requests ---

/// Encodes numbers one after another, each in four bytes.
pub(crate) fn encode_u32s(numbers: &[u32]) -> Vec<u8> {
    numbers.iter().flat_map(|number| number.to_ne_bytes()).collect()
}

/// Encodes numbers one after another, each in eight bytes.
pub(crate) fn encode_u64s(numbers: &[u64]) -> Vec<u8> {
    numbers.iter().flat_map(|number| number.to_ne_bytes()).collect()
}

/// Packs flags into a number. The first flag is the lowest bit.
fn flag_bits(flags: &[bool]) -> u32 {
    flags.iter().rev().fold(0, |bits, flag| bits << 1 | u32::from(*flag))
}

/// Returns `bytes` as a field of exactly `length` bytes: cut off, or filled up with zeros.
pub(crate) fn padded(bytes: &[u8], length: usize) -> Vec<u8> {
    let mut padded = bytes.to_vec();
    padded.resize(length, 0);
    padded
}

/// Encodes a place as sanlock's structure for a disk: its path in the sandbox, the offset, and eight bytes of padding.
fn encode_disk(place: Place) -> Vec<u8> {
    [padded(format!("{DISKS}{}", place.disk.0).as_bytes(), 1024), encode_u64s(&[place.offset, 0])].concat()
}

/// Encodes sanlock's structure for a lockspace. Without a membership, only the name is set.
fn encode_lockspace(name: &Name, membership: Option<Membership>) -> Vec<u8> {
    // The 0 after the host id covers the flags, none of which is set.
    let rest = membership.map(|(host_id, place)| [encode_u64s(&[host_id.0, 0]), encode_disk(place)].concat());
    padded(&[padded(name.text(), Name::LENGTH), rest.unwrap_or_default()].concat(), LOCKSPACE)
}

/// Encodes sanlock's structure for a resource, without the one disk that may follow it. `terms` has the options of an
/// acquire. Without a `geometry`, the structure states no sizes.
fn encode_resource(lockspace: &Name, name: &Name, terms: Terms, geometry: Option<Geometry>) -> Vec<u8> {
    let flags = flag_bits(&[terms.lver.0 > 0, terms.num_hosts > 0, terms.mode == Mode::Shared, terms.persistent]);
    // The last four words: `data32`, which carries the number of hosts, an unused one, the flags, and the number of
    // disks.
    let numbers = encode_u32s(&[terms.num_hosts as u32, 0, flags | geometry.map_or(0, size_flags), 1]);
    let [lockspace, name] = [lockspace, name].map(|name| padded(name.text(), Name::LENGTH));
    [lockspace, name, encode_u64s(&[terms.lver.0, 0]), numbers].concat()
}

/// Returns the flags with which a message states a geometry: the flag for the size of an area (the align size), and
/// 0x100 for sectors of 512 bytes or 0x200 for 4096.
fn size_flags(geometry: Geometry) -> u32 {
    geometry.leader_flag() | if geometry.sector() == 512 { 0x100 } else { 0x200 }
}

pub(crate) fn register_message() -> Vec<u8> {
    Command::Register.message(0, [0, 0], &[])
}

pub(crate) fn status_message() -> Vec<u8> {
    Command::Status.message(0, [0, 0], &[])
}

/// Whether these bytes begin a message that asks for a shutdown.
pub(crate) fn is_shutdown(bytes: &[u8]) -> bool {
    u32_at(bytes, 0) == MAGIC && [Command::Shutdown as u32, Command::ShutdownWait as u32].contains(&u32_at(bytes, 8))
}

/// Encodes a request in the name of a process. `memberships` supplies the host id and the place of a lockspace that the
/// request only names. Daemon §6 lists the flags, the two data words and the payload of each command. A `false` among
/// the flags is a flag that no request sets, and `None` leaves out a membership or a geometry. `skips_watchdog`:
/// whether a join does without the watchdog.
pub(crate) fn encode_request(
    request: &Request,
    process: i32,
    memberships: &BTreeMap<Name, Membership>,
    skips_watchdog: bool,
) -> Vec<u8> {
    let (pid, no_data) = (process as u32, [0, 0]);
    let joined_lockspace = |name| encode_lockspace(name, memberships.get(name).copied());
    // sanlock 5 refuses to leave with -19 unless the request names a disk, even if it has no such lockspace.
    let any_place = (HostId::NONE, Place { disk: DiskId(0), offset: 0 });
    let lockspace_on_disk = |name| encode_lockspace(name, Some(memberships.get(name).copied().unwrap_or(any_place)));
    let plain_resource = |lockspace, name| encode_resource(lockspace, name, Terms::default(), None);
    match request {
        Request::AddLockspace { name, host_id, place, io_timeout } => Command::AddLockspace.message(
            flag_bits(&[false, false, skips_watchdog]),
            [*io_timeout, 0],
            &[&encode_lockspace(name, Some((*host_id, *place)))],
        ),
        Request::RemLockspace { name, unused } => {
            Command::RemLockspace.message(flag_bits(&[false, *unused]), no_data, &[&lockspace_on_disk(name)])
        }
        Request::InquireLockspace { name, wait } => {
            Command::InquireLockspace.message(flag_bits(&[*wait]), no_data, &[&joined_lockspace(name)])
        }
        Request::Acquire { lockspace, resource, place, terms } => {
            let flags =
                flag_bits(&[terms.lvb, terms.orphan == Orphan::Adopted, terms.orphan == Orphan::Only, terms.nowait]);
            let lease = encode_resource(lockspace, resource, *terms, None);
            // The 1 is the number of resources.
            Command::Acquire.message(flags, [1, pid], &[&lease, &encode_disk(*place), &[0; OPTIONS]])
        }
        Request::Convert { lockspace, resource, mode, nowait } => {
            let lease = encode_resource(lockspace, resource, Terms { mode: *mode, ..Terms::default() }, None);
            // `nowait` has the same bit as in an acquire.
            Command::Convert.message(u32::from(*nowait) << 3, [0, pid], &[&lease])
        }
        Request::Release { lockspace, resource } => {
            Command::Release.message(0, [1, pid], &[&plain_resource(lockspace, resource)])
        }
        Request::Rename { lockspace, resource, renamed } => {
            // A rename is a release with the flag RENAME (2), and two resources: the old and the new one.
            Command::Release.message(
                2,
                [2, pid],
                &[&plain_resource(lockspace, resource), &plain_resource(lockspace, renamed)],
            )
        }
        Request::Inquire => Command::Inquire.message(0, [0, pid], &[]),
        Request::SetLvb { lockspace, resource, value } => {
            // sanlock changes only as many bytes as it is given.
            Command::SetLvb.message(
                0,
                no_data,
                &[&plain_resource(lockspace, resource), &padded(value, value.len().max(512))],
            )
        }
        Request::GetLvb { lockspace, resource } => {
            Command::GetLvb.message(0, no_data, &[&plain_resource(lockspace, resource)])
        }
        Request::GetHosts { lockspace } => Command::GetHosts.message(0, no_data, &[&encode_lockspace(lockspace, None)]),
        Request::Call { lockspace, resource, place, lver, next, force_mode } => {
            let lease = encode_resource(lockspace, resource, Terms { lver: *lver, ..Terms::default() }, None);
            Command::Request.message(flag_bits(&[*next]), [*force_mode, 0], &[&lease, &encode_disk(*place)])
        }
        Request::Examine { lockspace, resource } if resource.is_empty() => {
            Command::ExamineLockspace.message(0, no_data, &[&encode_lockspace(lockspace, None)])
        }
        Request::Examine { lockspace, resource } => {
            Command::ExamineResource.message(0, no_data, &[&plain_resource(lockspace, resource)])
        }
        Request::SetEvent { lockspace, host_id, event, terms } => {
            let [clear_host, clear_event] =
                [EventChange::ClearHost, EventChange::ClearEvent].map(|change| terms.change == change);
            let flags = flag_bits(&[terms.current, clear_host, clear_event, terms.replace, terms.all]);
            let event = encode_u64s(&[host_id.0, event.generation, event.event, event.data]);
            Command::SetEvent.message(flags, no_data, &[&encode_lockspace(lockspace, None), &event])
        }
        Request::MarkDead { lockspace, host_id, generation } => {
            // The 1 is the operation DEAD_EXT. The host is the structure of `decode_hosts`, of which two fields count.
            let host = encode_u64s(&[host_id.0, generation.0, 0, 0]);
            Command::SetHost.message(0, [1, 0], &[&joined_lockspace(lockspace), &host])
        }
        Request::RegEvent { lockspace } => {
            // The zeros are an empty event.
            Command::RegEvent.message(0, no_data, &[&encode_lockspace(lockspace, None), &[0; 32]])
        }
        Request::EndEvent { lockspace } => Command::EndEvent.message(0, no_data, &[&encode_lockspace(lockspace, None)]),
        Request::ReadOwners { lockspace, resource, place, geometry } => Command::ReadOwners.message(
            0,
            no_data,
            &[&encode_resource(lockspace, resource, Terms::default(), *geometry), &encode_disk(*place)],
        ),
        Request::ReadLockspace { lockspace, host_id, place } => {
            Command::ReadLockspace.message(0, no_data, &[&encode_lockspace(lockspace, Some((*host_id, *place)))])
        }
        Request::Index { lockspace, place, operation, direct } => {
            assert!(!direct, "a real daemon cannot work on an index as `sanlock direct` does");
            encode_index_request(lockspace, *place, *operation)
        }
        Request::SetKillpath(Killpath { arguments, with_pid, .. }) => {
            // The program is never run. Its name is the process id, so that `Clients::output_for_command` finds the
            // client. `u32::MAX` is -1: the client of this connection.
            let program = padded(process.to_string().as_bytes(), 128);
            Command::Killpath.message(flag_bits(&[*with_pid]), [0, u32::MAX], &[&program, &padded(arguments, 128)])
        }
        Request::Restrict(Restricted { kill, term }) => {
            Command::Restrict.message(flag_bits(&[false, *kill, *term]), no_data, &[])
        }
        Request::SetConfig { lockspace, setting } => {
            let all = [Setting::Used, Setting::Unused, Setting::UsedByOrphans, Setting::UnusedByOrphans];
            Command::SetConfig.message(
                0,
                [flag_bits(&all.map(|each| each == *setting)), 0],
                &[&encode_lockspace(lockspace, None)],
            )
        }
        Request::Shutdown { force, wait: false } => Command::Shutdown.message(0, [u32::from(*force), 0], &[]),
        Request::Shutdown { force, wait: true } => Command::ShutdownWait.message(0, [u32::from(*force), 0], &[]),
    }
}

fn encode_index_request(lockspace: &Name, place: Place, operation: IndexOperation) -> Vec<u8> {
    // `index` encodes sanlock's `sanlk_rindex`, and `entry` that structure followed by a `sanlk_rentry`. Zeros fill the
    // fields that an operation does not use.
    let index = |flags, max_entries| {
        [encode_u32s(&[flags, max_entries, 0, 0]), padded(lockspace.text(), Name::LENGTH), encode_disk(place)].concat()
    };
    let entry =
        |name: Name, offset| [index(0, 0), padded(name.text(), Name::LENGTH), encode_u64s(&[offset, 0])].concat();
    match operation {
        IndexOperation::Format { geometry, max_resources } => {
            Command::FormatIndex.message(0, [0, 0], &[&index(size_flags(geometry), max_resources)])
        }
        IndexOperation::Rebuild => Command::RebuildIndex.message(0, [0, 0], &[&index(0, 0)]),
        IndexOperation::Create { name, num_hosts } => {
            Command::CreateResource.message(0, [0, num_hosts as u32], &[&entry(name, 0)])
        }
        IndexOperation::Delete { name, offset } => Command::DeleteResource.message(0, [0, 0], &[&entry(name, offset)]),
        IndexOperation::Lookup { name, offset } => Command::LookupIndex.message(0, [0, 0], &[&entry(name, offset)]),
        IndexOperation::Update { name, offset, change } => {
            // These are sanlock's flags for adding and for removing an entry.
            let flags = if change == IndexChange::Add { 1 << 16 } else { 1 << 17 };
            Command::UpdateIndex.message(flags, [0, 0], &[&entry(name, offset)])
        }
    }
}

// --- Answers ---

/// Returns `N` bytes from offset `at`, or zeros if the message is too short.
fn bytes_at<const N: usize>(bytes: &[u8], at: usize) -> [u8; N] {
    bytes.get(at..).and_then(<[u8]>::first_chunk).copied().unwrap_or([0; N])
}

/// Returns the 32-bit number at byte `at`, or zero if the message is too short.
pub(crate) fn u32_at(bytes: &[u8], at: usize) -> u32 {
    u32::from_ne_bytes(bytes_at(bytes, at))
}

/// Returns the 64-bit number at byte `at`, or zero if the message is too short.
pub(crate) fn u64_at(bytes: &[u8], at: usize) -> u64 {
    u64::from_ne_bytes(bytes_at(bytes, at))
}

/// Returns the name of a lockspace or resource at offset `at`, without any bytes after its first NUL.
fn name_at(bytes: &[u8], at: usize) -> Name {
    Name::new(Name::from_raw(bytes_at(bytes, at)).text()).unwrap_or(Name::EMPTY)
}

/// Returns the result code of an answer. `None`: there is no whole head, because the daemon has closed the connection
/// instead of answering.
pub(crate) fn result_code(bytes: &[u8]) -> Option<i32> {
    // The result is the word `data` of the head.
    (bytes.len() >= HEAD).then(|| u32_at(bytes, 24) as i32)
}

/// Decodes the answer to a request that has succeeded. `version` returns the version of a shared lease, which the
/// answer lacks.
pub(crate) fn decode_answer(request: &Request, message: &[u8], version: &dyn Fn(&(Name, Name)) -> Lver) -> Answer {
    let bytes = &message[HEAD..];
    match request {
        Request::Inquire => {
            let text = String::from_utf8_lossy(bytes);
            Answer::Held(parse_holdings(text.trim_end_matches('\0'), version))
        }
        Request::GetLvb { .. } => Answer::Lvb(trimmed(bytes)),
        Request::GetHosts { .. } => Answer::Hosts(decode_hosts(bytes).collect()),
        Request::ReadOwners { .. } => {
            let owner = |HostStatus { host_id, generation, timestamp, .. }| Owner { host_id, generation, timestamp };
            // The answer is a resource, with its version at byte 96, followed by the hosts.
            let owners = decode_hosts(bytes.get(RESOURCE..).unwrap_or_default()).map(owner).collect();
            Answer::Owners { lver: Lver(u64_at(bytes, 96)), owners }
        }
        Request::ReadLockspace { .. } => {
            // The flags of the lockspace are at byte 56, and 0x3f0 selects those for sizes. The io_timeout is the word
            // `data2` of the head.
            let geometry = Geometry::ALL.into_iter().find(|each| size_flags(*each) == u32_at(bytes, 56) & 0x3f0);
            // If the flags state no sizes, take sanlock's default.
            let geometry = geometry.unwrap_or(Geometry::S512A1M);
            Answer::Space { name: name_at(bytes, 0), io_timeout: u32_at(message, 28).into(), geometry }
        }
        Request::Index { operation: IndexOperation::Create { name, .. }, .. } => {
            Answer::Indexed { name: *name, offset: u64_at(bytes, Name::LENGTH) }
        }
        Request::Index { operation: IndexOperation::Lookup { .. }, .. } => {
            Answer::Indexed { name: name_at(bytes, 0), offset: u64_at(bytes, Name::LENGTH) }
        }
        _ => Answer::Done,
    }
}

/// Parses the answer to an inquire: `lockspace:resource:path:offset:version` for each lease, with a blank before the
/// next lease. Names may contain blanks. A shared lease has no number as its version, so `version` supplies one.
fn parse_holdings(mut text: &str, version: &dyn Fn(&(Name, Name)) -> Lver) -> Vec<Holding> {
    // Each call takes one lease off the text. The path of the disk shows where the names end.
    let next = || {
        let (names, rest) = text.split_once(&format!(":{DISKS}"))?;
        let (numbers, (lockspace, resource)) = (rest.split(' ').next()?, names.split_once(':')?);
        text = rest.get(numbers.len() + 1..).unwrap_or_default();
        let (lockspace, resource) = (Name::from_text(lockspace)?, Name::from_text(resource)?);
        Some(match numbers.rsplit(':').next()?.parse() {
            Ok(lver) => Holding { lockspace, resource, lver: Lver(lver), mode: Mode::Exclusive },
            Err(_) => Holding { lockspace, resource, lver: version(&(lockspace, resource)), mode: Mode::Shared },
        })
    };
    std::iter::from_fn(next).collect()
}

/// Decodes an array of sanlock's structures for hosts: what the daemon knows about each host of a lockspace.
fn decode_hosts(bytes: &[u8]) -> impl Iterator<Item = HostStatus> {
    // Each has 32 bytes: host id, generation, stamp, and at byte 28 flags, whose lowest four bits are the state.
    bytes.as_chunks::<32>().0.iter().map(|host| {
        let states = [HostState::Free, HostState::Live, HostState::Fail, HostState::Dead];
        let state =
            states.into_iter().find(|state| *state as u32 == u32_at(host, 28) & 15).unwrap_or(HostState::Unknown);
        let [id, generation, stamp] = [0, 8, 16].map(|at| u64_at(host, at));
        HostStatus { host_id: HostId(id), generation: Generation(generation), timestamp: Stamp(stamp), state }
    })
}

/// Decodes the host events that the daemon has sent to a client that listens to this lockspace.
pub(crate) fn decode_events(bytes: &[u8], lockspace: LsId) -> impl Iterator<Item = ReceivedEvent> {
    // After its head, each message has six numbers: four for the event, and two for its sender.
    bytes.as_chunks::<{ HEAD + 48 }>().0.iter().map(move |bytes| {
        let [to, generation, event, data, from, from_generation] =
            std::array::from_fn(|index| u64_at(bytes, HEAD + 8 * index));
        let event = HostEvent { generation, event, data };
        ReceivedEvent {
            lockspace,
            host_id: HostId(to),
            event,
            from: HostId(from),
            from_generation: Generation(from_generation),
        }
    })
}

// The kinds of items in the daemon's status.
const KIND_LOCKSPACE: u32 = 3;
const KIND_RESOURCE: u32 = 4;

/// An item of the daemon's status.
struct StatusItem<'a> {
    /// The structure with its kind, numbers and name.
    state: &'a [u8],
    /// Further facts, as `key=value` with blanks between them.
    text: &'a [u8],
    /// The lockspace or resource itself. Empty for the daemon and its clients.
    structure: &'a [u8],
}

impl StatusItem<'_> {
    fn value(&self, key: &str) -> Option<&[u8]> {
        let mut facts = self.text.split(|byte| matches!(byte, b' ' | 0));
        facts.find_map(|fact| fact.strip_prefix(key.as_bytes())?.strip_prefix(b"="))
    }

    /// Whether the item states a number other than zero for this key.
    fn counts(&self, key: &str) -> bool {
        self.value(key).is_some_and(|value| value != b"0")
    }
}

/// Returns the items of one kind from the answer to [`status_message`]. `None`: the answer is cut off.
fn status_items(message: &[u8], kind: u32) -> Option<Vec<StatusItem<'_>>> {
    let (mut bytes, mut items) = (message.get(HEAD..)?, Vec::new());
    while let Some((state, rest)) = bytes.split_at_checked(STATE) {
        let (text, rest) = rest.split_at_checked(u32_at(state, 72) as usize)?;
        let structure;
        (structure, bytes) = rest.split_at_checked(match u32_at(state, 0) {
            KIND_LOCKSPACE => LOCKSPACE,
            KIND_RESOURCE => RESOURCE + DISK * u32_at(rest, 124) as usize,
            _ => 0,
        })?;
        items.extend((u32_at(state, 0) == kind).then_some(StatusItem { state, text, structure }));
    }
    Some(items)
}

/// Returns the leases that clients hold, from the answer to [`status_message`]. `client` finds a client by its process
/// id. `None`: the answer is cut off.
pub(crate) fn decode_held_leases(
    message: &[u8],
    client: &dyn Fn(i32) -> Option<ClientId>,
) -> Option<Vec<(ClientId, Holding)>> {
    let held = status_items(message, KIND_RESOURCE)?.into_iter().filter(|item| item.value("list") == Some(b"held"));
    let leases = held.filter_map(|StatusItem { state, structure, .. }| {
        let (lockspace, resource) = (name_at(structure, 0), name_at(structure, Name::LENGTH));
        let mode = if u32_at(structure, 120) & SHARED == 0 { Mode::Exclusive } else { Mode::Shared };
        Some((client(u32_at(state, 8) as i32)?, Holding { lockspace, resource, lver: Lver(u64_at(state, 16)), mode }))
    });
    Some(leases.collect())
}

/// What the daemon's status says about a lockspace.
pub(crate) struct LockspaceStatus {
    pub(crate) name: Name,
    /// Whether the daemon has begun to kill its users.
    pub(crate) is_killing: bool,
    /// Whether its renewals have failed for good.
    pub(crate) has_failed: bool,
    /// Whether its users are gone, so that it only waits for its thread.
    pub(crate) is_cleared: bool,
}

/// Returns the lockspaces from the answer to [`status_message`], or none if the answer is cut off.
pub(crate) fn decode_lockspaces(message: &[u8]) -> Vec<LockspaceStatus> {
    let lockspaces = status_items(message, KIND_LOCKSPACE).into_iter().flatten().map(|item| LockspaceStatus {
        name: name_at(item.structure, 0),
        is_killing: item.counts("killing_pids"),
        has_failed: item.counts("renew_fail"),
        is_cleared: item.value("list") == Some(b"rem"),
    });
    lockspaces.collect()
}

// --- wdmd ---

/// Returns the times of renewal and expiry from a TEST_LIVE, with which sanlock reports a renewal to wdmd (daemon §4).
/// `None`: the bytes are another message.
pub(crate) fn decode_test_live(bytes: &[u8]) -> Option<[Second; 2]> {
    const TEST_LIVE: u32 = 4;
    // A message has its command at byte 4.
    (u32_at(bytes, 4) == TEST_LIVE).then(|| [32, 40].map(|at| Second(u64_at(bytes, at))))
}
