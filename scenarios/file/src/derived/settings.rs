//! Finds the settings of a file that could cause a split brain, and that no world has. A key counts as one unless it is
//! listed here, so a new key qualifies a verdict until someone has thought about it.

use super::{DerivedWorlds, HOSTS_MAX};
use crate::faults::Fault;
use crate::language::Role;
use crate::scenario::{Command, Scenario};
use crate::unused::entries::Entry;
use crate::world::{lockspace_of, those_that_apply};
use model::checker::allowance::Need;
use model::setup::Device;

/// Lists of words: whole tables, and for other tables their keys.
pub(super) struct Covered {
    pub(super) tables: &'static str,
    pub(super) keys: &'static [(&'static [&'static str], &'static str)],
}

/// For each table, the keys that a world or its allowance has, that only choose among the interleavings of a world, or
/// that `differences` examines.
const COVERED: [(&[&str], &str); 7] = [
    (
        &["cluster", "host"],
        "hosts lvm no_path_retry polling_interval fast_io_fail_tmo io_timeout watchdog device use_watchdog \
     test_interval kill_grace clock workers starts release profile label id ids name our_host_name",
    ),
    (
        &["storage"],
        "name kind fails_after no_path_retry polling_interval fast_io_fail_tmo timeo retrans soft hard vers \
     server grace served_by reconnect",
    ),
    (&["lockspace", "resource"], "name storage io_timeout leases timeout format lockspace num_hosts"),
    (
        &["workload"],
        "processes style hold idle retry respawn term_exit kill_exit orphan_exit rejoin reboot inquire \
     zero_hold_one_in shared_one_in convert_one_in value_one_in nowait_one_in version_one_in event_one_in",
    ),
    (&["vm", "pool"], "name on storage lease priority restart_within resume free_slots watchdog_interval"),
    (&["volume_group"], "name storage lock_args kill_command kill_command_takes adopt global_lock commands"),
    (&["volume"], "name group storage on standby exists active_within"),
];

/// The same for whole tables. Faults and events are compared one by one elsewhere.
const COVERED_TABLES: &str = "disk faults limits event manager hosted_engine run expect behaviours site incident";

const HEALING: &str = "the failover that `heal` adds";

fn lists(words: &str, key: &str) -> bool {
    words.split(' ').any(|word| word == key)
}

impl DerivedWorlds<'_> {
    pub(super) fn settings_left_out(&self) -> Vec<&'static str> {
        [self.differences(), self.keys_outside(&Covered { tables: COVERED_TABLES, keys: &COVERED })].concat()
    }

    pub(super) fn keys_outside(&self, covered: &Covered) -> Vec<&'static str> {
        let mut all = Vec::new();
        for table in Entry::all_of(&self.file).iter().filter(|table| !lists(covered.tables, table.row.key)) {
            let Some((_, covered)) = covered.keys.iter().find(|(tables, _)| tables.contains(&table.row.key)) else {
                all.push(table.row.key);
                continue;
            };
            let stated =
                table.inner().into_iter().filter(|it| !it.has_default() && it.row.usage.role != Role::Describes);
            all.extend(stated.map(|entry| entry.row.key).filter(|key| !lists(covered, key)));
        }
        all
    }

    /// The simulator's test of recovery may silence an owner, which no world within the file does. Names that if a
    /// contender could then misjudge the owner, because it has just joined or has other timeouts.
    pub fn risk_of_healing(&self) -> Option<&'static str> {
        let rejoins = [Need::Crash, Need::DaemonKill, Need::DaemonStall, Need::WdmdStall, Need::Timeout];
        let joins_late = rejoins.into_iter().any(|need| self.allowance.allows(need))
            || self.scenario.hosts.iter().any(|host| host.starts != self.scenario.hosts[0].starts);
        (self.scenario.run.heal && (joins_late || !self.are_alike())).then_some(HEALING)
    }

    fn are_alike(&self) -> bool {
        (0..self.scenario.hosts.len()).all(|host| self.settings(host, false) == self.settings(0, false))
    }

    /// Names what the worlds lack because they have only some of the file's hosts, leases and volumes.
    fn differences(&self) -> Vec<&'static str> {
        let scenario @ Scenario { hosts, workload, lvm, .. } = self.scenario;
        let own = (self.format(), scenario.own_io_timeout(lockspace_of(scenario)));
        let mut lockspaces = scenario.formats_under(self.profile).enumerate();
        let any_host = |is_so: &dyn Fn(usize) -> bool| (0..hosts.len()).any(is_so);
        let clashes_elsewhere =
            |pair| !self.share_id(pair) && (0..scenario.lockspaces.len()).any(|it| self.share_id_in(pair, it));
        let release = |host: usize| (hosts[host].profile, hosts[host].release);
        let has_two_processes =
            workload.processes.high > 1 || super::asked::has_event(scenario, |it| matches!(it, Command::Spawn(1..)));
        let is_frozen = any_host(&|host| hosts[host].device == Device::FrozenWithHost);
        let has_weak_watchdog = own.0.has_timeout()
            && any_host(&|index| {
                let host = &hosts[index];
                !(host.use_watchdog && self.is_watched(index))
                    || host.device != Device::Exact
                    || host.watchdog != hosts[0].watchdog
            });
        let has_other_volumes = lvm.volumes.iter().any(|volume| volume.storage != lvm.volumes[0].storage);
        those_that_apply(&[
            (any_host(&|host| self.has_range(host)), "ranges of timeouts"),
            (!own.0.has_timeout() && any_host(&|host| self.is_watched(host)), "a watchdog without a lease timeout"),
            (is_frozen && self.most(Fault::HostPause) > 0, "a watchdog that pauses with its host"),
            (
                lockspaces.any(|(index, format)| (format, scenario.own_io_timeout(index)) != own),
                "other kinds of lockspace",
            ),
            (
                any_host(&|one| !hosts[one].ids.is_empty() && any_host(&|other| clashes_elsewhere([one, other]))),
                "host ids in further lockspaces",
            ),
            (
                any_host(&|host| (0..hosts.len().min(HOSTS_MAX)).all(|it| release(it) != release(host))),
                "ballots of further releases",
            ),
            (scenario.run.heal && has_weak_watchdog, HEALING),
            (lvm.groups.len() > 1, "further volume groups"),
            (has_other_volumes || !lvm.is_empty() && !self.are_alike(), "volumes on other disks and hosts"),
            ((self.asked.shared || self.asked.conversions) && has_two_processes, "two sharers on one host"),
            (scenario.hosted.is_some() && self.has_unleased_vm(), "hosted_engine"),
        ])
    }
}
