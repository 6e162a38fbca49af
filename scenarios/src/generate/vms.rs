//! Draws VMs, their manager, pools and hosted engines, and what people and faults do to them.
//!
//! A lease must protect a VM whatever its manager believes. The manager itself is tested where nothing else protects a
//! VM, and where a formula says when a VM must be back.

use super::Author;
use super::cluster::Host;
use super::dice::SECOND;
use super::draft::Table;
use super::focus::Focus;
use super::mishaps::When;

const NAMES: [&str; 3] = ["db", "web", "mail"];

/// The manager's settings, each with values that are short enough to matter in a run of a few minutes.
const SETTINGS: [(&str, &[u64]); 15] = [
    ("VdsRefreshRate", &[2, 3, 5]),
    ("vdsConnectionTimeout", &[3, 5, 10]),
    ("TimeoutToResetVdsInSeconds", &[5, 10, 24]),
    ("VDSAttemptsToResetCount", &[1, 2, 4]),
    ("NumberVdsRefreshesBeforeTryToStartUnknownVms", &[1, 2, 4]),
    ("MaxRerunVmOnVdsCount", &[1, 2, 3]),
    ("RetryToRunAutoStartVmShortIntervalInSeconds", &[5, 10, 30]),
    ("NumOfTriesToRunFailedAutoStartVmInShortIntervals", &[1, 2, 10]),
    ("RetryToRunAutoStartVmLongIntervalInSeconds", &[20, 60]),
    ("AutoStartVmsRunnerIntervalInSeconds", &[1, 3]),
    ("MaxTimeAutoStartBlockedOnPriority", &[5, 30]),
    ("StorageDomainFailureTimeoutInMinutes", &[1, 2]),
    ("DisableFenceAtStartupInSec", &[1, 1, 10]),
    ("ServerRebootTimeout", &[10, 60]),
    ("HostStorageLeaseAliveCheckingInterval", &[10, 24, 90]),
];

/// What people do that cannot mislead the manager, and faults that it can tell from the end of a VM.
const TRUTHFUL: &str = "crash-vm crash-vm shut-down-vm run-vm suspend-vm resume-vm sleep-vm cut-link cut-link kill-agent \
                        restart-manager reboot-host crash-kernel fence-host switch-on mark-unhealthy step-manager-clock";

/// What only a lease makes safe.
const MISLEADING: &str = "start-vm start-vm migrate-vm migrate-vm migrate-vm confirm-rebooted confirm-rebooted \
                          report-down restore-database restore-backup deactivate-domain";

const OF_POOLS: &str = "add-lease add-lease add-lease remove-lease remove-lease rebuild-leases format-leases select-spm \
                        disconnect-spm tear-spm-write storage-job storage-job confirm-rebooted cut-link kill-agent";

const OF_HOSTED_ENGINES: &str = "global-maintenance local-maintenance lower-score lower-score crash-vm cut-link";

impl Author<'_> {
    /// Adds the manager, the VMs and their events. Returns for how many milliseconds things happen.
    pub(super) fn add_vms(&mut self) -> u64 {
        let (dice, cluster, focus) = (self.dice, self.cluster, self.focus);
        let dead = cluster.dead_age(cluster.slowest());
        if focus == Focus::Failover {
            self.add_failover();
            return dead + 150 * SECOND;
        }
        let has_leases = focus != Focus::VmsWithoutLeases;
        let manager = self
            .manager_settings()
            .text("power_management", dice.word(if has_leases { "none honest lies" } else { "none honest honest" }))
            .maybe_time("poll_fails", dice.rarely(4, &[SECOND, 5 * SECOND]))
            .flag("kdump", dice.one_in(4))
            .flag("skip_fencing_if_sd_active", dice.one_in(4))
            .maybe("hosts_with_broken_connectivity_threshold", dice.rarely(6, &[33, 34, 50, 100]))
            .maybe_text("unanswered_start", dice.rarely(2, &["unknown", if has_leases { "failed" } else { "unknown" }]))
            .maybe("starts", (focus == Focus::Vms && dice.one_in(12)).then_some(false));
        self.add(manager);

        let count = dice.pick(&[1, 2, 2, 3]).min(if focus == Focus::Pool { 2 } else { 3 });
        for (index, (name, lease)) in NAMES.iter().zip(&cluster.resources).take(count).enumerate() {
            let host = if index == 0 { &cluster.hosts[0] } else { dice.among(&cluster.hosts) };
            let vm = Table::new("[[vm]]")
                .text("name", name)
                .text("on", host.label)
                .maybe_text("lease", has_leases.then(|| cluster.resource_key(lease)))
                .maybe_text("storage", dice.rarely(2, &cluster.storages))
                .maybe_text("resume", (!has_leases).then(|| dice.word("auto leave kill")))
                .maybe("priority", dice.rarely(3, &[1, 50, 100]))
                .flag("external", index > 0 && dice.one_in(10));
            self.add(vm);
        }
        let typical = match focus {
            Focus::Pool => {
                let pool = Table::new("[pool]").text("lease", cluster.resource_key(&cluster.resources[2]));
                let pool =
                    pool.text("on", dice.among(&cluster.hosts).label).with("free_slots", dice.pick(&[0, 1, 2, 8]));
                self.add(pool.maybe("watchdog_interval", dice.rarely(2, &[1, 5, 60])));
                OF_POOLS
            }
            Focus::HostedEngine => {
                let hosted =
                    Table::new("[hosted_engine]").text("vm", NAMES[0]).time("boot", dice.near(&[5_000, 20_000]));
                self.add(hosted.maybe_text("lockspace", self.draw_lockspace()));
                OF_HOSTED_ENGINES
            }
            Focus::Vms => MISLEADING,
            _ => TRUTHFUL,
        };

        // A first event, and others that follow it or each other.
        let length = 2 * dead + 30 * SECOND;
        let mut when = When { after: "vm-up", of: None, nth: 1, at: dice.pick(&[0, SECOND, 10 * SECOND]), micros: 0 };
        let mut host = &cluster.hosts[0];
        for _ in 0..dice.between(2, if focus == Focus::Pool { 8 } else { 5 }) {
            let verbs =
                dice.pick(&[typical, typical, typical, TRUTHFUL, if has_leases { MISLEADING } else { TRUTHFUL }]);
            let lasts = cluster.any_time(dice, host);
            let event = self.vm_event(when, host, dice.word(verbs), dice.pick(&NAMES[..count]), lasts);
            self.add_once_or_twice(event, when, host);
            (when, host) = match dice.between(0, 3) {
                0 => self.draw_moment_of_recovery(when, lasts, host),
                1 => (when.later(cluster.few_ios(dice)), dice.among(&cluster.hosts)),
                _ => (when.later(cluster.short_time(dice, host)), dice.among(&cluster.hosts)),
            };
        }
        (0..dice.pick(&[0, 1, 1])).for_each(|_| self.add_mishap_and_sequels());
        length
    }

    /// Begins `[manager]` with its times and counts.
    fn manager_settings(&self) -> Table {
        let dice = self.dice;
        let manager = Table::new("[manager]").time("takes", dice.near(&[2 * SECOND, 10 * SECOND]));
        SETTINGS.iter().fold(manager, |manager, (key, values)| manager.with(key, dice.pick(values)))
    }

    /// Draws the keys of an event about a VM, the manager, the pool or the hosted engine.
    fn vm_event(&self, when: When, host: &Host, verb: &str, vm: &str, lasts: u64) -> Table {
        let (dice, cluster) = (self.dice, self.cluster);
        let (event, without_host) = (when.on(host, verb), when.event().text("do", verb));
        match verb {
            "start-vm" | "crash-vm" | "shut-down-vm" | "resume-vm" => event.text("vm", vm),
            "suspend-vm" | "sleep-vm" => event.text("vm", vm).time("lasts", lasts),
            "run-vm" => without_host.text("vm", vm),
            "migrate-vm" => event
                .text("vm", vm)
                .text("to", cluster.other_than(dice, host).label)
                .flag("answer_lost", dice.one_in(3))
                .flag("post_copy", dice.one_in(3))
                .time("lasts", cluster.short_time(dice, host)),
            "step-manager-clock" => without_host.time("by", 2 * lasts).flag("backwards", dice.one_in(2)),
            "deactivate-domain" => {
                without_host.maybe_text("lockspace", self.draw_lockspace()).flag("force", dice.one_in(2))
            }
            "add-lease" | "remove-lease" => without_host.text("name", dice.word("new new new1 other")),
            "rebuild-leases" | "format-leases" | "restore-database" | "restore-backup" => without_host,
            "restart-manager" | "global-maintenance" => without_host.time("lasts", lasts),
            "storage-job" => event
                .text("resource", cluster.resource_key(&cluster.resources[3]))
                .with("generation", dice.pick(&[0, 0, 1]))
                .time("lasts", lasts),
            "lower-score" => event.with("by", dice.pick(&[1, 799, 800, 801, 3_400])).time("lasts", 2 * lasts),
            "kill-agent" => event.maybe_time("lasts", dice.rarely(2, &[lasts])),
            "cut-link" | "reboot-host" | "crash-kernel" | "mark-unhealthy" | "local-maintenance" => {
                event.time("lasts", lasts)
            }
            _ => event,
        }
    }

    /// Adds one VM whose host is lost, with the formula for its downtime under the drawn settings.
    fn add_failover(&mut self) {
        let (dice, cluster) = (self.dice, self.cluster);
        let (verb, has_lease, power_management, formula) = dice.pick(&[
            ("power-loss", true, "none", "max(takeover, first_attempt(no_route) + start)"),
            ("power-loss", false, "honest", "silent(no_route) + fence + start"),
            ("crash-vm", true, "none", "start"),
            ("crash-vm", false, "honest", "start"),
        ]);
        let host = dice.among(&cluster.hosts);
        // An earlier start could be refused, because the other hosts have just seen the lost one renew.
        let silent = 4 * host.io_timeout + dice.pick(&[5, 6, 20]);
        let manager = self.manager_settings().with("TimeoutToResetVdsInSeconds", silent);
        self.add(manager.text("power_management", power_management));
        let vm = Table::new("[[vm]]").text("name", NAMES[0]).text("on", host.label).text("restart_within", formula);
        self.add(vm.maybe_text("lease", has_lease.then(|| cluster.resource_key(&cluster.resources[0]))));
        // By then the other hosts have seen this one renew, and the manager may fence.
        let when = When::first("vm-up", host).later(10 * SECOND + 6 * host.n() + dice.between(0, 2 * host.n()));
        self.add(when.on(host, verb));
    }
}
