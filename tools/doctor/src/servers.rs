//! Finds the storage domains that a host of the cluster serves itself, and says what cannot fail over when it dies.

use crate::claims::short;
use crate::findings::Finding;
use crate::status::file::File;
use explain::settings::SERVED_BY_HOST;
use inputs::exports::{ENGINE, Export, domain_of_engine};
use lease_core::printable::shown;
use std::collections::{BTreeMap, BTreeSet};

const KIND: &str = "storage-served-by-host";

/// What one server has.
#[derive(Default)]
struct Served {
    exports: BTreeSet<Export>,
    has_engine: bool,
    /// Words for each VM that is known to have its lease there.
    vms: BTreeSet<String>,
}

pub(crate) fn findings(files: &[File]) -> Vec<Finding> {
    let (mut hosts, mut of_files) = (BTreeSet::new(), BTreeSet::new());
    for file in files.iter().filter(|file| !file.outputs.statuses.is_empty()) {
        of_files.extend(file.origin.names());
        hosts.extend(file.outputs.statuses.iter().map(|status| short(&status.host_name)));
    }
    hosts.extend(files.iter().flat_map(|file| &file.outputs.seen).map(|seen| short(&seen.name)));

    let mut found = Vec::new();
    for (server, served) in by_server(files) {
        let any =
            |test: fn(&Export, &str) -> bool| served.exports.iter().any(|it| hosts.iter().any(|host| test(it, host)));
        let has_file = served.exports.iter().any(|it| of_files.iter().any(|name| it.is_served_by(name)));
        let is_host = any(Export::is_served_by) || has_file && any(Export::fits_cut_name);
        let may_be_host = any(Export::has_server_like) || any(Export::fits_cut_name) || any(Export::has_alias_of);
        let is_like_file = served.exports.iter().any(|it| of_files.iter().any(|name| it.has_server_like(name)));
        // A host can have any name on its storage network.
        if is_host || may_be_host || is_like_file || served.has_engine {
            found.push(finding(&shown(&server).to_string(), &served, is_host));
        }
    }
    found
}

fn by_server(files: &[File]) -> BTreeMap<String, Served> {
    let mut servers = BTreeMap::<_, Served>::new();
    let statuses = || files.iter().flat_map(|file| &file.outputs.statuses);
    let all = statuses().flat_map(|status| status.lockspaces.iter().filter_map(|it| Export::of(it, status)));
    let all = all.collect::<BTreeSet<_>>();
    for status in statuses() {
        for (joined, export) in status.lockspaces.iter().filter_map(|it| Some((it, Export::of(it, status)?))) {
            let served = servers.entry(export.server_among(all.iter()).to_ascii_lowercase()).or_default();
            served.exports.insert(export);
            served.has_engine |= domain_of_engine(status) == Some(joined);
            let leases = status.leases.iter().filter(|lease| lease.lockspace == joined.name);
            let holders = leases.filter_map(|lease| status.processes.get(&lease.pid));
            served.vms.extend(holders.filter(|name| !name.is_empty() && *name != ENGINE).cloned());
            for file in
                files.iter().filter(|file| file.outputs.loose_leases.iter().any(|it| it.lockspace == joined.name))
            {
                served.vms.insert(format!("the VM of {}", file.name));
            }
        }
    }
    servers
}

fn finding(server: &str, served: &Served, is_host: bool) -> Finding {
    let folders = served.exports.iter().map(|export| export.folder.as_str()).collect::<Vec<_>>().join(" and ");
    let vms = served.vms.iter().map(String::as_str).collect::<Vec<_>>().join(", ");
    let example = if vms.is_empty() { vms } else { format!(" ({})", shown(&vms)) };
    let mut what = format!(
        "it {} a host, and serves {} by NFS. If it dies, each VM with its disk or lease there{example} stops, also on \
         other hosts, and cannot fail over",
        if is_host { "is" } else { "may be" },
        shown(&folders)
    );
    if served.has_engine {
        what +=
            ". That includes the hosted engine. Without it, no other VM is started again either, so nothing fails over";
    }
    let weigh = if is_host && served.has_engine { Finding::wrong } else { Finding::note };
    let finding = weigh(KIND, server, what);
    if is_host { finding.advise(SERVED_BY_HOST.trim_end_matches('.')) } else { finding }
}
