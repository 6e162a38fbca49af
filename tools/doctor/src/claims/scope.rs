//! Says what was compared, and what is missing for the question whether two hosts can write.

use super::{Host, Table, is_group, labels};
use crate::findings::Finding;
use crate::status::names;
use inputs::claims::{Claim, Witness};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

const NO_ALL_CLEAR: &str = "these files cannot rule out that two hosts write to one disk";

/// The limits of an answer.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Scope {
    /// The inputs that show a state. Logs do not.
    pub compared: Vec<String>,
    /// What else is needed to tell whether two hosts can write.
    pub missing: Vec<String>,
    /// The settings that were judged only by files, each with the output that shows the value in effect.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub only_in_files: Vec<&'static str>,
    /// The logs in folders that were searched only for lost leases and resets.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub searched_logs: Vec<String>,
    /// The logs in folders that are so large that they are read only if they are named.
    pub unread_logs: Vec<String>,
    /// The logs that were read in full.
    #[serde(skip)]
    pub(crate) whole_logs: Vec<String>,
    /// Whether there are only disks and configurations, which answer other questions.
    #[serde(skip)]
    pub(crate) is_static: bool,
}

impl Scope {
    /// Whether the lack of a finding is an all-clear.
    pub fn can_clear(&self) -> bool {
        self.missing.is_empty() || self.is_static
    }

    /// Returns the first line of an answer whose `findings` are only notes.
    pub fn headline(&self, findings: &[Finding]) -> String {
        let was_logged = |kinds: &[&str]| findings.iter().any(|finding| kinds.contains(&finding.kind));
        let past = if was_logged(&["host-reset"]) {
            "A host was reset earlier."
        } else if was_logged(explain::OF_A_LOSS) {
            "A host lost its leases earlier."
        } else if self.can_clear() {
            return "Nothing is wrong in what was checked.\n".to_owned();
        } else {
            return format!("No problem was found, but {NO_ALL_CLEAR}.\n");
        };
        if self.can_clear() {
            format!("{past} That is over, and nothing is wrong now in what was checked.\n")
        } else {
            format!("{past} No present problem was found, but {NO_ALL_CLEAR}.\n")
        }
    }

    /// Describes it for people.
    pub fn lines(&self) -> String {
        let parts = [
            ("doctor read the log messages in ", &self.whole_logs),
            ("doctor checked ", &self.compared),
            ("Not tested. To rule out that two hosts write to one disk, this is missing: ", &self.missing),
            (
                "These logs were searched only for lost leases and resets (name a log to have all of it checked): ",
                &self.searched_logs,
            ),
            ("These logs are large, and are read only if you name them: ", &self.unread_logs),
        ];
        let mut text = String::new();
        for (beginning, items) in parts {
            if !items.is_empty() {
                text += &format!("{beginning}{}.\n", items.join("; "));
            }
        }
        text
    }
}

impl Table<'_> {
    /// Returns "`a`, `b` of node1 and node2" for each set of witnesses.
    fn by_witnesses(&self, of: impl Fn(&Host<'_>) -> BTreeSet<Witness>) -> Vec<String> {
        let mut hosts = BTreeMap::<_, Vec<_>>::new();
        for host in &self.hosts {
            let commands = of(host).iter().map(|witness| format!("`{}`", witness.command())).collect::<Vec<_>>();
            hosts.entry(commands.join(", ")).or_default().push(host);
        }
        hosts.remove("");
        hosts.into_iter().map(|(commands, hosts)| format!("{commands} of {}", labels(hosts))).collect()
    }

    pub(crate) fn scope(&self) -> Scope {
        let compared = self.by_witnesses(|host| &host.heard | &host.silent);
        let joined = self.hosts.iter().flat_map(|host| host.lockspaces(Witness::Sanlock)).collect::<BTreeSet<_>>();
        let mut needed = BTreeSet::from([Witness::Sanlock]);
        if !self.groups.is_empty() {
            needed.extend([Witness::Lvmlockd, Witness::Kernel]);
        }
        if self.groups.is_empty() || !joined.iter().all(|lockspace| is_group(lockspace)) {
            needed.insert(Witness::Libvirt);
        }
        let mut missing = if compared.is_empty() {
            vec![
                "`sanlock client status -D` of each host, with `virsh list`, or with \
                  `lvmlockctl -i` and `dmsetup table`"
                    .to_owned(),
            ]
        } else {
            self.by_witnesses(|host| &(&needed - &host.heard) - &host.silent)
        };
        let lacks_uuid = |group: &&str| {
            self.hosts
                .iter()
                .flat_map(|host| host.active(self, group))
                .any(|(name, needs_lock)| (needs_lock || self.volumes.is_empty()) && self.uuid((group, name)).is_none())
        };
        if self.groups.iter().any(lacks_uuid) {
            missing.push("`lvs -o +lv_uuid`, which says which lock is for which volume".to_owned());
        }
        let has_rejoined = self.hosts.iter().any(|host| host.has_rejoined);
        let has_other_client = |host: &Host<'_>| {
            (host.heard.contains(&Witness::Libvirt) || host.silent.contains(&Witness::Libvirt) && has_rejoined)
                && host.clients.iter().any(|name| !host.claims.contains(&Claim::running(name)))
        };
        if self.hosts.iter().any(has_other_client) {
            missing
                .push("whether a program other than a VM works on without its lease, which no output shows".to_owned());
        }
        let seen = || self.hosts.iter().flat_map(|host| &host.seen);
        let is_listed = |lockspace: &&str| seen().any(|host| host.lockspace == *lockspace);
        if joined.is_empty() && !compared.is_empty() || !joined.iter().all(is_listed) {
            missing.push("`sanlock client host_status -D`, which lists the other hosts".to_owned());
        }
        let mut absent =
            seen().filter(|listed| listed.timestamp != 0 && !self.hosts.iter().any(|host| host.is(listed)));
        if let Some(first) = absent.next().filter(|_| !compared.is_empty()) {
            let others = absent.map(|listed| listed.host_id).filter(|id| *id != first.host_id).collect::<BTreeSet<_>>();
            let more = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
            missing.push(format!("the outputs of {}{more}", names::host(first)));
        }
        if self
            .hosts
            .iter()
            .any(|one| one.has_several_moments() || self.hosts.iter().any(|other| one.is_apart_from(other)))
        {
            missing.push("outputs of one moment, because these are more than a minute apart".to_owned());
        }
        missing.extend(
            self.unassigned.iter().map(|file| format!("the host of {file} (give one directory for each host)")),
        );
        Scope { compared, missing, ..Scope::default() }
    }
}
