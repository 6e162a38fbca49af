//! Runs three private daemons of the real sanlock, and sends requests to them with their socket protocol.
//!
//! The daemons share a file and have no watchdog. The clients are processes that only sleep, so that a daemon may kill
//! them. The test sends their requests on their behalf.

use crate::support::{SANLOCK, folder, output};
use lease_core::api::{EventChange, IndexChange, IndexOperation, Mode, Orphan, Place, Request, Setting, Terms};
use lease_core::format::Name;
use lease_core::numbers::HostId;
use scenarios::conversations::{
    Areas, Client, HOST_IDS, IO_TIMEOUT, Line, Step, calls_text, event_text, host_text, index_text, listed,
    resource_text,
};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{Read as _, Write as _};
use std::os::unix::fs::FileExt as _;
use std::os::unix::net::UnixStream;
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::thread::sleep;
use std::time::Duration;

const MIB: u64 = 1 << 20;

/// The commands of the socket protocol.
mod command {
    pub(crate) const ADD_LOCKSPACE: u32 = 2;
    pub(crate) const REM_LOCKSPACE: u32 = 3;
    pub(crate) const ACQUIRE: u32 = 7;
    pub(crate) const RELEASE: u32 = 8;
    pub(crate) const INQUIRE: u32 = 9;
    pub(crate) const REQUEST: u32 = 11;
    pub(crate) const EXAMINE_RESOURCE: u32 = 14;
    pub(crate) const INQUIRE_LOCKSPACE: u32 = 16;
    pub(crate) const GET_HOSTS: u32 = 23;
    pub(crate) const READ_OWNERS: u32 = 24;
    pub(crate) const SET_LVB: u32 = 25;
    pub(crate) const GET_LVB: u32 = 26;
    pub(crate) const CONVERT: u32 = 27;
    pub(crate) const SHUTDOWN: u32 = 29;
    pub(crate) const REGISTER_EVENT: u32 = 30;
    pub(crate) const SET_EVENT: u32 = 32;
    pub(crate) const SET_CONFIG: u32 = 33;
    pub(crate) const FORMAT_INDEX: u32 = 35;
    pub(crate) const UPDATE_INDEX: u32 = 36;
    pub(crate) const LOOKUP_INDEX: u32 = 37;
    pub(crate) const CREATE_RESOURCE: u32 = 38;
    pub(crate) const DELETE_RESOURCE: u32 = 39;
    pub(crate) const REBUILD_INDEX: u32 = 40;
}

/// A message without its payload: the command, the flags, and the two numbers that most commands have.
struct Message(u32, u32, [u32; 2]);

/// A private daemon. It is killed when this value is dropped.
struct Daemon {
    process: Child,
    folder: PathBuf,
}

impl Daemon {
    fn start(folder: &Path, host: &str) -> Daemon {
        let folder = folder.join(host);
        std::fs::create_dir_all(&folder).expect("can be made");
        let arguments = format!("daemon -D -w 0 -h 0 -l 0 -L -1 -S -1 -U root -G root -e {host}");
        let mut command = Command::new(SANLOCK);
        command.args(arguments.split(' ')).env("SANLOCK_PRIVILEGED", "0").env("SANLOCK_RUN_DIR", &folder);
        let process = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
        Daemon { process: process.expect("the daemon starts"), folder }
    }

    fn connect(&self) -> UnixStream {
        for _ in 0..500 {
            if let Ok(stream) = UnixStream::connect(self.folder.join("sanlock.sock")) {
                return stream;
            }
            sleep(Duration::from_millis(10));
        }
        panic!("no daemon listens in {}", self.folder.display());
    }

    /// Starts a process that registers with the daemon and then sleeps.
    fn client(&self) -> Child {
        let mut command = Command::new(SANLOCK);
        command.args("client command -c /bin/sleep 1000".split(' '));
        command.env("SANLOCK_PRIVILEGED", "0").env("SANLOCK_RUN_DIR", &self.folder);
        let process = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
        let process = process.expect("the client starts");
        // The process has registered as soon as it runs the program in its command line.
        let program = format!("/proc/{}/comm", process.id());
        while std::fs::read_to_string(&program).is_ok_and(|name| name.trim() != "sleep") {
            sleep(Duration::from_millis(1));
        }
        process
    }
}

impl Drop for Daemon {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn send(stream: &mut UnixStream, Message(command, flags, data): &Message, payload: &[u8]) {
    let header = [0x0428_2010, 1, *command, *flags, 32 + payload.len() as u32, 0, data[0], data[1]];
    let mut bytes = header.iter().flat_map(|word| word.to_ne_bytes()).collect::<Vec<_>>();
    bytes.extend(payload);
    stream.write_all(&bytes).expect("the daemon listens");
}

/// Returns the result in the header of an answer. If `asks` is set, also returns the data that follows.
fn receive(stream: &mut UnixStream, asks: bool) -> (i32, Vec<u8>) {
    let mut header = [0; 32];
    stream.read_exact(&mut header).expect("the daemon answers");
    let word = |index: usize| u32::from_ne_bytes(header[4 * index..][..4].try_into().expect("four bytes"));
    let result = word(6) as i32;
    let mut rest = vec![0; if asks && result >= 0 { word(4) as usize - 32 } else { 0 }];
    stream.read_exact(&mut rest).expect("the daemon answers in full");
    (result, rest)
}

fn padded(bytes: &[u8], length: usize) -> Vec<u8> {
    let mut padded = bytes.to_vec();
    padded.resize(length, 0);
    padded
}

fn disk(path: &Path, offset: u64) -> Vec<u8> {
    let path = path.to_str().expect("is text").as_bytes();
    [padded(path, 1024), offset.to_ne_bytes().to_vec(), vec![0; 8]].concat()
}

fn lockspace(name: &Name, host_id: u64, path: &Path) -> Vec<u8> {
    [padded(name.text(), 48), host_id.to_ne_bytes().to_vec(), vec![0; 8], disk(path, 0)].concat()
}

/// The options of a resource in a request.
#[derive(Default)]
struct Said {
    lver: u64,
    num_hosts: u64,
    flags: u32,
}

fn resource(lockspace: &Name, name: &Name, said: &Said) -> Vec<u8> {
    const LVER: u32 = 1;
    const NUM_HOSTS: u32 = 2;
    let flags = said.flags | if said.lver > 0 { LVER } else { 0 } | if said.num_hosts > 0 { NUM_HOSTS } else { 0 };
    let numbers = [said.num_hosts as u32, 0, flags, 1].map(u32::to_ne_bytes).concat();
    let lver = said.lver.to_ne_bytes();
    [padded(lockspace.text(), 48), padded(name.text(), 48), lver.to_vec(), vec![0; 8], numbers].concat()
}

fn shared(mode: Mode) -> u32 {
    if mode == Mode::Shared { 4 } else { 0 }
}

/// Encodes a request for the daemon. `client` is the process for which it is sent.
fn encoded(request: &Request, path: &Path, client: u32, host_id: u64) -> (Message, Vec<u8>) {
    match request {
        Request::Acquire { lockspace, resource: name, place, terms } => {
            let Terms { mode, lver, nowait, lvb, persistent, orphan, num_hosts } = *terms;
            let orphan = [(Orphan::Refused, 0), (Orphan::Adopted, 2), (Orphan::Only, 4)]
                .into_iter()
                .find_map(|(of, flag)| (of == orphan).then_some(flag));
            let flags = u32::from(lvb) | orphan.expect("each has its flag") | u32::from(nowait) << 3;
            let said = Said { lver: lver.0, num_hosts, flags: shared(mode) | u32::from(persistent) << 3 };
            let payload = [resource(lockspace, name, &said), disk(path, place.offset), vec![0; 56]].concat();
            (Message(command::ACQUIRE, flags, [1, client]), payload)
        }
        Request::Release { lockspace, resource: name } => {
            (Message(command::RELEASE, 0, [1, client]), resource(lockspace, name, &Said::default()))
        }
        Request::Rename { lockspace, resource: name, renamed } => {
            let names = [name, renamed].map(|name| resource(lockspace, name, &Said::default()));
            (Message(command::RELEASE, 2, [2, client]), names.concat())
        }
        Request::Convert { lockspace, resource: name, mode, nowait } => {
            let said = Said { flags: shared(*mode), ..Said::default() };
            (Message(command::CONVERT, u32::from(*nowait) << 3, [0, client]), resource(lockspace, name, &said))
        }
        Request::Inquire => (Message(command::INQUIRE, 0, [0, client]), Vec::new()),
        Request::GetLvb { lockspace, resource: name } => {
            (Message(command::GET_LVB, 0, [0, 8]), resource(lockspace, name, &Said::default()))
        }
        Request::SetLvb { lockspace, resource: name, value } => (
            Message(command::SET_LVB, 0, [0, 0]),
            [resource(lockspace, name, &Said::default()), value.to_vec()].concat(),
        ),
        Request::SetConfig { lockspace: name, setting } => {
            let flag = match setting {
                Setting::Used => 1,
                Setting::Unused => 2,
                Setting::UsedByOrphans => 4,
                Setting::UnusedByOrphans => 8,
            };
            (Message(command::SET_CONFIG, 0, [flag, 0]), lockspace(name, 0, Path::new("")))
        }
        Request::RemLockspace { name, .. } => {
            (Message(command::REM_LOCKSPACE, 1, [0, 0]), lockspace(name, host_id, path))
        }
        Request::AddLockspace { name, host_id, io_timeout, .. } => {
            (Message(command::ADD_LOCKSPACE, 0, [*io_timeout, 0]), lockspace(name, host_id.0, path))
        }
        Request::InquireLockspace { name, wait } => {
            (Message(command::INQUIRE_LOCKSPACE, u32::from(*wait), [0, 0]), lockspace(name, host_id, path))
        }
        Request::RegEvent { lockspace: name } => {
            let payload = [lockspace(name, 0, Path::new("")), vec![0; 32]].concat();
            (Message(command::REGISTER_EVENT, 0, [0, 0]), payload)
        }
        Request::Shutdown { force, wait } => {
            (Message(command::SHUTDOWN, 0, [u32::from(*force), u32::from(*wait)]), Vec::new())
        }
        Request::GetHosts { lockspace: name } => {
            (Message(command::GET_HOSTS, 0, [0, 0]), lockspace(name, 0, Path::new("")))
        }
        Request::ReadOwners { lockspace, resource: name, place, .. } => {
            let said = Said { flags: 0x110, ..Said::default() };
            let payload = [resource(lockspace, name, &said), disk(path, place.offset)].concat();
            (Message(command::READ_OWNERS, 0, [0, 0]), payload)
        }
        Request::Call { lockspace, resource: name, place, lver, next, force_mode } => {
            let said = Said { lver: lver.0, ..Said::default() };
            let payload = [resource(lockspace, name, &said), disk(path, place.offset)].concat();
            (Message(command::REQUEST, u32::from(*next), [*force_mode, 0]), payload)
        }
        Request::Examine { lockspace, resource: name } => {
            (Message(command::EXAMINE_RESOURCE, 0, [0, 0]), resource(lockspace, name, &Said::default()))
        }
        Request::SetEvent { lockspace: name, host_id, event, terms } => {
            let change = match terms.change {
                EventChange::Set => 0,
                EventChange::ClearHost => 2,
                EventChange::ClearEvent => 4,
            };
            let flags = change | u32::from(terms.current) | u32::from(terms.replace) << 3 | u32::from(terms.all) << 4;
            let numbers = [host_id.0, event.generation, event.event, event.data].map(u64::to_ne_bytes).concat();
            (Message(command::SET_EVENT, flags, [0, 0]), [lockspace(name, 0, Path::new("")), numbers].concat())
        }
        Request::Index { lockspace, place, operation, .. } => indexed(lockspace, *place, *operation, path),
        other => panic!("{other:?} is not asked here"),
    }
}

fn indexed(lockspace: &Name, place: Place, operation: IndexOperation, path: &Path) -> (Message, Vec<u8>) {
    let room = if let IndexOperation::Format { max_resources, .. } = operation { max_resources } else { 0 };
    let numbers = [0_u32.to_ne_bytes(), room.to_ne_bytes()].concat();
    let index = [numbers, vec![0; 8], padded(lockspace.text(), 48), disk(path, place.offset)].concat();
    let (command, flags, entry) = match operation {
        IndexOperation::Format { .. } => (command::FORMAT_INDEX, 0, None),
        IndexOperation::Rebuild => (command::REBUILD_INDEX, 0, None),
        IndexOperation::Create { name, .. } => (command::CREATE_RESOURCE, 0, Some((name, 0))),
        IndexOperation::Delete { name, offset } => (command::DELETE_RESOURCE, 0, Some((name, offset))),
        IndexOperation::Lookup { name, offset } => (command::LOOKUP_INDEX, 0, Some((name, offset))),
        IndexOperation::Update { name, offset, change } => {
            let flags = if change == IndexChange::Add { 1 << 16 } else { 1 << 17 };
            (command::UPDATE_INDEX, flags, Some((name, offset)))
        }
    };
    let entry =
        entry.map(|(name, offset)| [padded(name.text(), 48), offset.to_ne_bytes().to_vec(), vec![0; 8]].concat());
    (Message(command, flags, [0, 0]), [index, entry.unwrap_or_default()].concat())
}

fn number(bytes: &[u8], at: usize) -> u64 {
    u64::from_ne_bytes(bytes[at..][..8].try_into().expect("eight bytes"))
}

/// Reads a list of hosts: the host id, the generation and the state of each. The protocol also contains the time stamp
/// and the io_timeout.
fn hosts(bytes: &[u8]) -> impl Iterator<Item = (u64, u64, u32)> {
    bytes.as_chunks::<32>().0.iter().map(|host| (number(host, 0), number(host, 8), (number(host, 24) >> 32) as u32))
}

/// Writes an answer as the files of conversations contain it.
fn answer_text(request: &Request, (result, rest): (i32, Vec<u8>), areas: &Areas) -> String {
    match request {
        _ if result < 0 => result.to_string(),
        Request::Inquire => {
            let text = String::from_utf8_lossy(&rest);
            listed(
                text.trim_end_matches('\0')
                    .split_whitespace()
                    .map(|hold| hold.rsplit(':').next().unwrap_or(hold).to_owned()),
            )
        }
        Request::GetLvb { .. } => {
            let length = rest.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
            rest[..length].iter().map(|byte| format!("{byte:02x}")).collect()
        }
        Request::GetHosts { .. } => {
            listed(hosts(&rest).map(|(id, generation, state)| host_text(id, generation, state)))
        }
        Request::ReadOwners { .. } => {
            let owners = hosts(&rest[128..]).map(|(id, generation, _)| format!("{id}.{generation}"));
            format!("{}: {}", number(&rest, 96), listed(owners))
        }
        Request::Index { operation: IndexOperation::Create { .. } | IndexOperation::Lookup { .. }, .. } => {
            let name = rest.split(|byte| *byte == 0).next().and_then(Name::new).unwrap_or(Name::EMPTY);
            index_text(name, number(&rest, 48), areas)
        }
        _ => result.to_string(),
    }
}

/// Three daemons, and a file with a lockspace and space for some conversations.
pub(crate) struct Lab {
    folder: PathBuf,
    path: PathBuf,
    daemons: Vec<Daemon>,
    clients: BTreeMap<Client, Child>,
    /// Connections whose answers no line has waited for.
    unheard: BTreeMap<Client, UnixStream>,
    /// Connections on which clients receive events.
    listening: BTreeMap<Client, UnixStream>,
}

impl Lab {
    pub(crate) fn new(name: &str, conversations: usize) -> Lab {
        let folder = folder(name);
        let path = folder.join("disk");
        let image = std::fs::File::create(&path).expect("can be made");
        image.set_len(MIB + conversations as u64 * Areas::LENGTH).expect("is sparse");
        let daemons = HOST_IDS.map(|id| Daemon::start(&folder, &format!("host{id}")));
        let lab = Lab {
            folder,
            path,
            daemons: daemons.into(),
            clients: BTreeMap::new(),
            unheard: BTreeMap::new(),
            listening: BTreeMap::new(),
        };
        lab.init(&format!("-s LS:0:{}:0 -o {IO_TIMEOUT}", lab.path.display()));
        let space = Name::from_text("LS").expect("is short");
        let joins = lab.daemons.iter().zip(HOST_IDS).map(|(daemon, id)| {
            let mut stream = daemon.connect();
            send(&mut stream, &Message(command::ADD_LOCKSPACE, 0, [IO_TIMEOUT, 0]), &lockspace(&space, id, &lab.path));
            stream
        });
        for mut join in joins.collect::<Vec<_>>() {
            assert_eq!(receive(&mut join, false).0, 0, "joined");
        }
        // By then, the hosts have seen each other renew.
        sleep(Duration::from_secs(5));
        lab
    }

    fn init(&self, what: &str) {
        let output = output(SANLOCK, &self.folder, &format!("direct init {what}"));
        assert!(output.status.success(), "{output:?}");
    }

    pub(crate) fn begin(&mut self, areas: &Areas) {
        for word in ["R1", "R2"] {
            let (name, place) = areas.resource(word);
            self.init(&format!("-r LS:{name}:{}:{}", self.path.display(), place.offset));
        }
    }

    /// Returns the answer to a line. If the line is repeated, returns the last answer.
    pub(crate) fn carry_out(&mut self, line: &Line, areas: &Areas) -> String {
        match &line.step {
            Step::Ask(client, request) => {
                let expected = line.answers.as_ref().map(|answers| &answers[0]);
                let mut answer = self.ask(*client, request, areas, expected.is_some());
                for _ in 0..if line.soon { 100 } else { 0 } {
                    if Some(&answer) != expected {
                        sleep(Duration::from_millis(50));
                        answer = self.ask(*client, request, areas, expected.is_some());
                    }
                }
                answer
            }
            Step::End(client) => {
                if let Some(mut process) = self.clients.remove(client) {
                    process.kill().expect("it runs");
                    process.wait().expect("it ends");
                    // By then, the daemon has released what the client held.
                    sleep(Duration::from_millis(300));
                }
                String::new()
            }
            Step::Fate(client) => {
                let status = self.clients.get_mut(client).and_then(|process| process.try_wait().expect("it is ours"));
                match status.and_then(|status| status.signal()) {
                    None => "runs",
                    Some(9) => "killed",
                    Some(_) => "terminated",
                }
                .to_owned()
            }
            Step::Told(client) => self.answer_text(*client),
            Step::Hears(client) => self.hears(*client),
            Step::Spoil(at) => {
                let disk = std::fs::OpenOptions::new().read(true).write(true).open(&self.path).expect("is there");
                let mut byte = [0];
                disk.read_exact_at(&mut byte, *at).expect("is long enough");
                disk.write_all_at(&[byte[0] ^ 1], *at).expect("can be written");
                disk.sync_all().expect("can be written");
                String::new()
            }
            Step::Die(host) => {
                let _ = self.daemons[*host].process.kill();
                for (_, process) in self.clients.iter_mut().filter(|(client, _)| client.host() == *host) {
                    let _ = process.kill();
                }
                String::new()
            }
            Step::Pass(seconds) => {
                sleep(Duration::from_secs(*seconds));
                String::new()
            }
            Step::Look(place) => resource_text(&HOST_IDS, |at| self.sector(place.offset + at)),
            Step::LookAtHost(HostId(id)) => calls_text(&self.sector((id - 1) * 512)),
            _ => panic!("{} needs a simulated disk", line.text),
        }
    }

    fn ask(&mut self, client: Client, request: &Request, areas: &Areas, waits: bool) -> String {
        let daemon = &self.daemons[client.host()];
        let process =
            if client < Client('x') { self.clients.entry(client).or_insert_with(|| daemon.client()).id() } else { 0 };
        let (message, payload) = encoded(request, &self.path, process, HOST_IDS[client.host()]);
        let mut stream = daemon.connect();
        send(&mut stream, &message, &payload);
        if !waits {
            // Keep the connection open until the daemon has answered, or the conversation ends.
            self.unheard.insert(client, stream);
            return String::new();
        }
        let asks = matches!(
            request,
            Request::Inquire
                | Request::GetLvb { .. }
                | Request::GetHosts { .. }
                | Request::ReadOwners { .. }
                | Request::Index { operation: IndexOperation::Create { .. } | IndexOperation::Lookup { .. }, .. }
        );
        let answer = answer_text(request, receive(&mut stream, asks), areas);
        if matches!(request, Request::RegEvent { .. }) {
            self.listening.insert(client, stream);
        }
        answer
    }

    /// Returns the answer that a client has received since its last request, if there is one.
    fn answer_text(&mut self, client: Client) -> String {
        let Some(stream) = self.unheard.get_mut(&client) else { return "-".to_owned() };
        stream.set_read_timeout(Some(Duration::from_millis(100))).expect("is not zero");
        let mut header = [0; 32];
        match stream.read_exact(&mut header) {
            Ok(()) => i32::from_ne_bytes(header[24..28].try_into().expect("four bytes")).to_string(),
            Err(_) => "-".to_owned(),
        }
    }

    fn hears(&mut self, client: Client) -> String {
        let mut heard = BTreeSet::new();
        if let Some(stream) = self.listening.get_mut(&client) {
            stream.set_read_timeout(Some(Duration::from_millis(100))).expect("is not zero");
            let mut event = [0; 80];
            while stream.read_exact(&mut event).is_ok() {
                let [host, generation, what, data, from, life] = [32, 40, 48, 56, 64, 72].map(|at| number(&event, at));
                heard.insert(event_text([host, generation, what, data], [from, life]));
            }
        }
        listed(heard.into_iter())
    }

    fn sector(&self, offset: u64) -> Arc<[u8]> {
        let mut bytes = [0; 512];
        let disk = std::fs::File::open(&self.path).expect("is there");
        disk.read_exact_at(&mut bytes, offset).expect("is long enough");
        bytes.into()
    }

    pub(crate) fn end(&mut self) {
        self.unheard.clear();
        self.listening.clear();
        for (_, mut process) in std::mem::take(&mut self.clients) {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        self.end();
    }
}
