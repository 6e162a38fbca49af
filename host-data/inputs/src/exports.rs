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
    /// Returns the export that has a lockspace. `None`: its path shows none.
    pub fn of(joined: &Joined, status: &Status) -> Option<Export> {
        Export::in_path(&joined.path).or_else(|| Export::in_path(&domain_around(joined, status)?.path))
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
        self.server.trim_matches(['[', ']']).parse::<std::net::IpAddr>().is_ok()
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

impl std::fmt::Display for Export {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}", self.short_server(), self.folder)
    }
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
