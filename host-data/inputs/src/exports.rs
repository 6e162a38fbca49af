//! Finds the NFS exports of oVirt's storage domains in the paths of a status. vdsm mounts `SERVER:/a/b` at
//! `/rhev/data-center/mnt/SERVER:_a_b`.

use crate::status::{Joined, Status};

/// Where vdsm mounts storage domains.
pub const DOMAINS: &str = "/rhev/data-center/mnt/";
/// The lockspace of the hosted engine's agents.
pub const OF_AGENTS: &str = "hosted-engine";
/// The name of the hosted engine's VM.
pub const ENGINE: &str = "HostedEngine";

/// A folder of an NFS server.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub struct Export {
    /// A name or an address.
    pub server: String,
    /// The absolute path on the server.
    pub folder: String,
}

impl Export {
    /// Returns the export that has a lockspace. `None`: its path shows none. A host that mounts from itself becomes
    /// the server under its own name.
    pub fn of(joined: &Joined, status: &Status) -> Option<Export> {
        let mut export =
            Export::in_path(&joined.path).or_else(|| Export::in_path(&domain_around(joined, status)?.path))?;
        let is_loopback = export.short_server() == "localhost" || export.address().is_some_and(|it| it.is_loopback());
        if is_loopback && !status.host_name.is_empty() {
            without_uuid(&status.host_name).clone_into(&mut export.server);
        }
        Some(export)
    }

    fn in_path(path: &str) -> Option<Export> {
        let (server, folder) = path.strip_prefix(DOMAINS)?.split('/').next()?.split_once(":_")?;
        // vdsm doubles each underscore of the name.
        let folder = folder.split("__").map(|part| part.replace('_', "/")).collect::<Vec<_>>().join("_");
        Some(Export { server: server.to_owned(), folder: format!("/{folder}") })
    }

    /// Returns the server's name without its domain, or its whole address.
    pub fn short_server(&self) -> &str {
        if self.has_address() { &self.server } else { first_label(&self.server) }
    }

    /// Whether the server is given by its address, so that its name is not known.
    pub fn has_address(&self) -> bool {
        self.address().is_some()
    }

    fn address(&self) -> Option<std::net::IpAddr> {
        self.server.trim_matches(['[', ']']).parse().ok()
    }

    /// Returns [`Export::short_server`], or the whole name if one of `all` has the same short one in another domain.
    pub fn server_among<'a>(&self, mut all: impl Iterator<Item = &'a Export>) -> &str {
        let is_namesake = |other: &Export| {
            other.is_served_by(&self.server) && !other.begins_with(&self.server) && !self.begins_with(&other.server)
        };
        if all.any(is_namesake) { &self.server } else { self.short_server() }
    }

    fn begins_with(&self, name: &str) -> bool {
        self.server.get(..name.len()).is_some_and(|it| it.eq_ignore_ascii_case(name))
    }

    /// Whether the server may be the host of a daemon with this name, which is cut after ten characters.
    pub fn fits_cut_name(&self, host: &str) -> bool {
        host.len() >= 10 && self.begins_with(host)
    }

    /// Whether the server is called as a host often is on its storage network: `node1-storage`.
    pub fn has_alias_of(&self, host: &str) -> bool {
        self.begins_with(&format!("{}-", first_label(host)))
    }

    /// Whether the server has this name, with or without its domain.
    pub fn is_served_by(&self, host: &str) -> bool {
        self.server == host || self.short_server().eq_ignore_ascii_case(first_label(host))
    }

    /// Whether the name of the server differs from this one only in a number, as those of a cluster's hosts do.
    pub fn has_server_like(&self, host: &str) -> bool {
        let stem = |name: &str| name.to_ascii_lowercase().replace(|it: char| it.is_ascii_digit(), "");
        !self.has_address() && stem(self.short_server()) == stem(first_label(host))
    }
}

/// Removes the UUID that a daemon puts before the name of its host.
pub fn without_uuid(name: &str) -> &str {
    name.split_once('.').filter(|(uuid, host)| uuid.len() == 36 && !host.is_empty()).map_or(name, |(_, host)| host)
}

fn first_label(name: &str) -> &str {
    name.split_once('.').map_or(name, |(first, _)| first)
}

/// Returns the storage domain in which another lockspace is a volume. Its path has the name of that domain.
fn domain_around<'a>(inner: &Joined, status: &'a Status) -> Option<&'a Joined> {
    status
        .lockspaces
        .iter()
        .find(|domain| domain.name != inner.name && inner.path.split('/').any(|it| it == domain.name))
}

/// Returns the lockspace of the hosted engine's storage domain. `None`: the status shows no hosted engine.
pub fn domain_of_engine(status: &Status) -> Option<&Joined> {
    let named = |name: &str| status.lockspaces.iter().find(|joined| joined.name == name);
    let lease = status.leases.iter().find(|lease| status.processes.get(&lease.pid).is_some_and(|name| name == ENGINE));
    lease.and_then(|lease| named(&lease.lockspace)).or_else(|| domain_around(named(OF_AGENTS)?, status))
}
