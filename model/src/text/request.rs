//! The only parser of requests, such as `acquire LS R1 shared`. Traces, scripts and recorded conversations use it. A
//! line omits the values that [`Places`] knows, so this file also decides which values a writer must add.
//!
//! The options of a request are its *terms*.

use super::reader::{Words, expected, parse_disk};
use super::words::SETTINGS;
use crate::setup::{Host, IndexSetup, Setup};
use lease_core::api::{
    EventChange, EventTerms, IndexChange, IndexOperation, Killpath, Mode, Orphan, Place, Request, Restricted, Terms,
};
use lease_core::format::{Geometry, HostEvent, Name};
use lease_core::numbers::{HostId, Lver};

/// The values that a request of a host need not state. Each method returns `None` if it does not know the name. `space`
/// is the name of a lockspace.
pub trait Places {
    /// The host id, the io_timeout and the place with which the host joins a lockspace.
    fn join(&self, space: &Name) -> Option<(HostId, u32, Place)>;
    /// Returns the place of a resource.
    fn resource(&self, space: &Name, name: &Name) -> Option<Place>;
    /// Returns the place of the resource index of a lockspace.
    fn index(&self, space: &Name) -> Option<Place>;
    /// How many disks there are.
    fn disks(&self) -> usize;

    /// Returns the place of a lockspace. The default knows only the lockspaces that the host joins.
    fn lockspace(&self, space: &Name) -> Option<Place> {
        self.join(space).map(|(.., place)| place)
    }
}

/// Reads a request from its verb to the end of the text.
///
/// # Errors
///
/// Returns what was expected, and what was found.
pub fn parse_request(text: &str, places: &dyn Places) -> Result<Request, String> {
    let mut words = Words(text.split_ascii_whitespace());
    let verb = words.word(REQUESTS)?;
    let request = parse_after_verb(verb, &mut words, places)?.ok_or_else(|| expected(REQUESTS, verb))?;
    words.peek().map_or(Ok(request), |more| Err(expected("nothing more", more)))
}

/// The [`Places`] of one host according to a setup.
pub(super) struct HostPlaces<'a> {
    pub(super) setup: &'a Setup,
    pub(super) host: Host,
}

impl Places for HostPlaces<'_> {
    /// Returns the host id, the io_timeout and the place from the host's membership in the lockspace.
    fn join(&self, space: &Name) -> Option<(HostId, u32, Place)> {
        let ix = self.setup.lockspaces.iter().position(|lockspace| lockspace.name == *space)?;
        let memberships = &self.setup.hosts[usize::from(self.host.0)].memberships;
        let membership = memberships.iter().find(|membership| usize::from(membership.lockspace.0) == ix)?;
        Some((membership.host_id, membership.io_timeout, self.setup.lockspaces[ix].place))
    }

    fn resource(&self, space: &Name, name: &Name) -> Option<Place> {
        let found = self.setup.resources.iter().find(|resource| {
            resource.name == *name && self.setup.lockspaces[usize::from(resource.lockspace.0)].name == *space
        })?;
        Some(found.place)
    }

    fn lockspace(&self, space: &Name) -> Option<Place> {
        self.setup.lockspaces.iter().find(|lockspace| lockspace.name == *space).map(|lockspace| lockspace.place)
    }

    /// Returns the place of the first index that the setup has in this lockspace.
    fn index(&self, space: &Name) -> Option<Place> {
        let of_lockspace = |index: &&IndexSetup| self.setup.lockspaces[usize::from(index.lockspace.0)].name == *space;
        self.setup.indices.iter().find(of_lockspace).map(|index| index.place)
    }

    fn disks(&self) -> usize {
        self.setup.disks.len()
    }
}

/// Appends, as `key=value`, the host id, io_timeout and place of a request where they differ from what `places` knows.
pub(super) fn append_overrides(text: &mut String, request: &Request, places: &dyn Places) {
    let mut add = |key: &str, value: String| text.extend([" ", key, "=", &value]);
    let spelled = |place: Place| format!("d{}:{}", place.disk.0, place.offset);
    match request {
        Request::AddLockspace { name, host_id, place, io_timeout } => {
            let known = places.join(name);
            if known.is_none_or(|(id, _, _)| id != *host_id) {
                add("host_id", host_id.to_string());
            }
            if known.is_none_or(|(_, timeout, _)| timeout != *io_timeout) {
                add("io_timeout", io_timeout.to_string());
            }
            if known.is_none_or(|(_, _, known)| known != *place) {
                add("place", spelled(*place));
            }
        }
        Request::Acquire { lockspace, resource, place, .. } if places.resource(lockspace, resource) != Some(*place) => {
            add("place", spelled(*place));
        }
        Request::Call { lockspace, resource, place, .. } | Request::ReadOwners { lockspace, resource, place, .. }
            if places.resource(lockspace, resource) != Some(*place) =>
        {
            add("place", spelled(*place));
        }
        Request::ReadLockspace { lockspace, place, .. } if places.lockspace(lockspace) != Some(*place) => {
            add("place", spelled(*place));
        }
        Request::Index { lockspace, place, .. } if places.index(lockspace) != Some(*place) => {
            add("place", spelled(*place));
        }
        _ => {}
    }
}

/// The verbs of all requests.
pub(super) const REQUESTS: &str = "join, leave, acquire, convert, release, rename, set-lvb, get-lvb, inquire, request, examine, \
    set-event, reg-event, end-event, owners, read, killpath, restrict, config, inquire-lockspace, shutdown, hosts, index";
/// The error for a request whose line states no place, if its resource is unknown.
const NO_RESOURCE: &str = "expected place=..., for the setup has no such resource";

/// Reads the rest of a request whose verb was already consumed. `None`: no request has this verb.
///
/// Each arm reads the words of one request in their order. If the request has a place, a host id or an io_timeout, the
/// line may end with `key=value` words for them. What it does not state comes from `places`.
pub(super) fn parse_after_verb(
    verb: &str,
    words: &mut Words<'_>,
    places: &dyn Places,
) -> Result<Option<Request>, String> {
    let space = "the name of a lockspace";
    Ok(Some(match verb {
        "join" => {
            let name = words.name(space)?;
            let known = places.join(&name);
            let overrides = Overrides::parse(words, places, &["host_id", "io_timeout", "place"])?;
            let missing = |key: &str| format!("expected {key}=..., for the setup does not say how this host joins");
            Request::AddLockspace {
                name,
                host_id: overrides.host_id.or(known.map(|known| known.0)).ok_or_else(|| missing("host_id"))?,
                io_timeout: overrides.io_timeout.or(known.map(|known| known.1)).ok_or_else(|| missing("io_timeout"))?,
                place: overrides.place.or(known.map(|known| known.2)).ok_or_else(|| missing("place"))?,
            }
        }
        "leave" => {
            let name = words.name(space)?;
            Request::RemLockspace { name, unused: words.skip_if("unused") }
        }
        "acquire" => {
            let (lockspace, resource) = (words.name(space)?, words.name("the name of a resource")?);
            let known = places.resource(&lockspace, &resource);
            let flags = parse_acquire_terms(words);
            let overrides = Overrides::parse(words, places, &["place", "lver", "num_hosts"])?;
            let place = overrides.place.or(known).ok_or(NO_RESOURCE)?;
            // Zero stands for a value that the line does not state: any version, and the number of hosts on disk.
            let terms = Terms {
                lver: overrides.lver.unwrap_or_default(),
                num_hosts: overrides.num_hosts.unwrap_or(0),
                ..flags
            };
            Request::Acquire { lockspace, resource, place, terms }
        }
        "convert" => {
            let (lockspace, resource) = (words.name(space)?, words.name("the name of a resource")?);
            let mode = match words.word("shared or exclusive")? {
                "shared" => Mode::Shared,
                "exclusive" => Mode::Exclusive,
                other => return Err(expected("shared or exclusive", other)),
            };
            Request::Convert { lockspace, resource, mode, nowait: words.skip_if("nowait") }
        }
        "set-lvb" => {
            let (lockspace, resource) = (words.name(space)?, words.name("the name of a resource")?);
            Request::SetLvb { lockspace, resource, value: words.hex()? }
        }
        "get-lvb" => Request::GetLvb { lockspace: words.name(space)?, resource: words.name("the name of a resource")? },
        "release" => {
            Request::Release { lockspace: words.name(space)?, resource: words.name("the name of a resource")? }
        }
        "rename" => {
            let (lockspace, resource) = (words.name(space)?, words.name("the name of a resource")?);
            Request::Rename { lockspace, resource, renamed: words.name("its new name")? }
        }
        "request" => {
            let (lockspace, resource) = (words.name(space)?, words.name("the name of a resource")?);
            let lver = Lver(words.number("a version")?);
            let force_mode = words.number("a force mode")?;
            let next = words.skip_if("next");
            let known = places.resource(&lockspace, &resource);
            let place = Overrides::parse(words, places, &["place"])?.place.or(known).ok_or(NO_RESOURCE)?;
            Request::Call { lockspace, resource, place, lver, next, force_mode }
        }
        "examine" => {
            Request::Examine { lockspace: words.name(space)?, resource: words.name("the name of a resource")? }
        }
        "set-event" => {
            let lockspace = words.name(space)?;
            let host_id = HostId(words.number("a host id")?);
            let (generation, event) = (words.number("a generation")?, words.number("an event")?);
            let event = HostEvent { generation, event, data: words.number("the data of an event")? };
            Request::SetEvent { lockspace, host_id, event, terms: parse_event_terms(words) }
        }
        "mark-dead" => Request::MarkDead {
            lockspace: words.name(space)?,
            host_id: HostId(words.number("a host id")?),
            generation: lease_core::numbers::Generation(words.number("a generation")?),
        },
        "reg-event" => Request::RegEvent { lockspace: words.name(space)? },
        "end-event" => Request::EndEvent { lockspace: words.name(space)? },
        "owners" => {
            let (lockspace, resource) = (words.name(space)?, words.name("the name of a resource")?);
            let geometry = if words.skip_if("sizes") { Some(parse_geometry(words)?) } else { None };
            let known = places.resource(&lockspace, &resource);
            let place = Overrides::parse(words, places, &["place"])?.place.or(known).ok_or(NO_RESOURCE)?;
            Request::ReadOwners { lockspace, resource, place, geometry }
        }
        "read" => {
            let lockspace = words.name(space)?;
            let host_id = HostId(words.number("a host id")?);
            let known = places.lockspace(&lockspace);
            let missing = "expected place=..., for the setup has no such lockspace";
            let place = Overrides::parse(words, places, &["place"])?.place.or(known).ok_or(missing)?;
            Request::ReadLockspace { lockspace, host_id, place }
        }
        "inquire" => Request::Inquire,
        "killpath" => {
            let (program, arguments) = (words.hex()?, words.hex()?);
            Request::SetKillpath(Killpath { program, arguments, with_pid: words.skip_if("pid") })
        }
        "restrict" => {
            // The words name the signals that the process never wants.
            let kill = words.skip_if("kill");
            Request::Restrict(Restricted { kill, term: words.skip_if("term") })
        }
        "config" => {
            let lockspace = words.name(space)?;
            let word = words.word("what is declared: used, unused, ..")?;
            let setting = SETTINGS.iter().find(|(known, _)| *known == word).map(|(_, setting)| *setting);
            let setting =
                setting.ok_or_else(|| expected("used, unused, used-by-orphans or unused-by-orphans", word))?;
            Request::SetConfig { lockspace, setting }
        }
        "inquire-lockspace" => {
            let name = words.name(space)?;
            Request::InquireLockspace { name, wait: words.skip_if("wait") }
        }
        "shutdown" => {
            let force = words.skip_if("force");
            Request::Shutdown { force, wait: words.skip_if("wait") }
        }
        "hosts" => Request::GetHosts { lockspace: words.name(space)? },
        "index" => {
            let lockspace = words.name(space)?;
            let direct = words.skip_if("direct");
            let operation = parse_operation(words)?;
            let overrides = Overrides::parse(words, places, &["place"])?;
            let known = places.index(&lockspace);
            let place = overrides.place.or(known).ok_or("expected place=..., for the setup has no such index")?;
            Request::Index { lockspace, place, direct, operation }
        }
        _ => return Ok(None),
    }))
}

/// Reads the terms of an acquire that are single words, in any order. Stops before the first other word.
fn parse_acquire_terms(words: &mut Words<'_>) -> Terms {
    let mut terms = Terms::default();
    while let Some(word) = words.peek() {
        match word {
            "shared" => terms.mode = Mode::Shared,
            "nowait" => terms.nowait = true,
            "lvb" => terms.lvb = true,
            "persistent" => terms.persistent = true,
            "adopt" => terms.orphan = Orphan::Adopted,
            "adopt-only" => terms.orphan = Orphan::Only,
            _ => break,
        }
        words.0.next();
    }
    terms
}

/// Reads the terms of an event, in any order. Stops before the first other word.
fn parse_event_terms(words: &mut Words<'_>) -> EventTerms {
    let mut terms = EventTerms::default();
    while let Some(word) = words.peek() {
        match word {
            "current" => terms.current = true,
            "replace" => terms.replace = true,
            "all" => terms.all = true,
            "clear-host" => terms.change = EventChange::ClearHost,
            "clear-event" => terms.change = EventChange::ClearEvent,
            _ => break,
        }
        words.0.next();
    }
    terms
}

/// Reads two numbers: the bytes in a sector, and in the area of a lease. Fails unless sanlock has this combination.
fn parse_geometry(words: &mut Words<'_>) -> Result<Geometry, String> {
    let (sector, align) = (words.number("bytes of a sector")?, words.number("bytes of an area")?);
    Geometry::from_sizes(sector, align).ok_or_else(|| expected("sizes that exist", &format!("{sector} {align}")))
}

fn parse_operation(words: &mut Words<'_>) -> Result<IndexOperation, String> {
    const VERBS: &str = "format, create, delete, lookup, add, remove or rebuild";
    let verb = words.word(VERBS)?;
    Ok(match verb {
        "format" => {
            let geometry = parse_geometry(words)?;
            IndexOperation::Format { geometry, max_resources: words.number("a number of entries")? }
        }
        "rebuild" => IndexOperation::Rebuild,
        "create" | "delete" | "lookup" | "add" | "remove" => {
            let name = words.name("the name of a resource")?;
            let number = words.number("a number")?;
            match verb {
                "create" => IndexOperation::Create { name, num_hosts: number },
                "delete" => IndexOperation::Delete { name, offset: number },
                "lookup" => IndexOperation::Lookup { name, offset: number },
                "add" => IndexOperation::Update { name, offset: number, change: IndexChange::Add },
                _ => IndexOperation::Update { name, offset: number, change: IndexChange::Remove },
            }
        }
        other => return Err(expected(VERBS, other)),
    })
}

/// The values of a line that are written as `key=value`. `None`: the line does not state the value.
#[derive(Default)]
struct Overrides {
    lver: Option<Lver>,
    num_hosts: Option<u64>,
    host_id: Option<HostId>,
    io_timeout: Option<u32>,
    place: Option<Place>,
}

impl Overrides {
    /// Reads the rest of the line as `key=value` words. Only these `keys` are allowed.
    fn parse(words: &mut Words<'_>, places: &dyn Places, keys: &[&str]) -> Result<Overrides, String> {
        let mut overrides = Overrides::default();
        for word in words.0.by_ref() {
            let wanted = || expected(&format!("{}=...", keys.join("=..., ")), word);
            let (key, value) = word.split_once('=').filter(|(key, _)| keys.contains(key)).ok_or_else(wanted)?;
            let bad = |what: &str| expected(&format!("{key}={what}"), word);
            match key {
                "host_id" => overrides.host_id = Some(HostId(value.parse().map_err(|_| bad("a number"))?)),
                "lver" => overrides.lver = Some(Lver(value.parse().map_err(|_| bad("a number"))?)),
                "num_hosts" => overrides.num_hosts = Some(value.parse().map_err(|_| bad("a number"))?),
                "io_timeout" => overrides.io_timeout = Some(value.parse().map_err(|_| bad("seconds"))?),
                // The only other key is `place`, as in `place=d0:1048576`.
                _ => {
                    let place = value.split_once(':').and_then(|(on, offset)| {
                        Some(Place { disk: parse_disk(on, places.disks())?, offset: offset.parse().ok()? })
                    });
                    overrides.place = Some(place.ok_or_else(|| bad("d0:OFFSET"))?);
                }
            }
        }
        Ok(overrides)
    }
}
