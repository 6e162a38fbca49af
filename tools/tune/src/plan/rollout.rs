//! A *rollout*: the steps that give a cluster the settings of a gate's remedy, and what they disrupt.

use super::settings::{self, Entry, Reader};
use super::step::Step;
use super::steps::{Change, Moment, Premises, STATUS};
use super::{limits, steps_as_html, steps_as_text};
use crate::scripted::{quickest, slowest};
use crate::statement::{Statement, product_of};
use crate::wait::Wait;
use explain::procedures::restart_if_idle;
use explain::settings::{self as table, WAIT_AFTER_JOIN, of_engine};
use scenarios::delays::Retries;
use scenarios::{Mount, Product, ProfileName, Scenario, Settings, Site, Transport};
use serde::Serialize;
use text::html::Html;

const PAUSE_ON_ERROR: &str = "Give each VM's disk `error_policy='stop'`, and on NFS also `cache='none'`.";
const FENCING_POLICY: &str = "In oVirt's portal, under Edit Cluster > Fencing Policy,";
const POWER_MANAGEMENT: &str = "In oVirt's portal, under Edit Host > Power Management of each host,";
const AT_ONCE: &str = "That counts at once. Open the dialog again to check it.";

/// What must stop for a change. The least comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
enum Disruption {
    /// All keeps running.
    None,
    /// Each VM restarts, but not all at once.
    EachVm,
    /// The hosts leave their lockspaces together.
    AllVms,
    /// They also reboot.
    AllVmsAndHosts,
}

/// How to apply some settings.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Rollout {
    disruption: Disruption,
    /// That, and any restart of oVirt's engine, in one sentence.
    cost: String,
    rules: Vec<String>,
    steps: Vec<Step>,
}

/// Settings that belong together, with the sentences that say what to do for them.
pub type Order<'a> = (&'a Settings, String);

fn mounts(scenario: &Scenario) -> impl Iterator<Item = Mount> {
    (0..scenario.storages.len()).filter_map(|storage| scenario.mount(storage))
}

/// Returns the key of oVirt's engine with this name. Only such keys of `[manager]` have a capital letter.
fn key_of_engine(name: &str) -> Option<&'static str> {
    let is_it = |key: &scenarios::Key| key.table == "manager" && key.key == name && name.contains(char::is_uppercase);
    scenarios::keys().into_iter().find(is_it).map(|key| key.key)
}

/// Returns the step for a setting that has no entry. `words` are those of its order. `None`: it has an entry, or
/// concerns only the scenario file.
fn other_step(product: Product, (key, value): (&str, &str), words: &str) -> Option<(Moment, Step)> {
    let is_ovirt = product.is_ovirt();
    let in_portal = |text: String| (Moment::Running, Step::by_hand(format!("{text} {AT_ONCE}")));
    let tick = if value == "true" { "tick" } else { "clear" };
    let of_sanlock = |text: &str, check: String| {
        let text = format!("On every host, {text}. Then restart sanlock, and check it.");
        (
            Moment::HostsLeft,
            Step::run(text, [restart_if_idle(product == Product::Lvm), format!("{STATUS} | grep {check}")]),
        )
    };
    Some(match key {
        "io_timeout" | "watchdog" | "no_path_retry" | "polling_interval" | "fast_io_fail_tmo" | "soft" | "timeo"
        | "retrans" | "kill_command" | "lesser_violations" => return None,
        _ if key_of_engine(key).is_some() => return None,
        "skip_fencing_if_sd_active" => {
            in_portal(format!("{FENCING_POLICY} {tick} \"Skip fencing if host has live lease on storage\"."))
        }
        "hosts_with_broken_connectivity_threshold" => in_portal(format!(
            "{FENCING_POLICY} set the threshold of \"Skip fencing on cluster connectivity issues\" to {value}."
        )),
        "kdump" => in_portal(format!("{POWER_MANAGEMENT} {tick} \"Kdump integration\".")),
        "power_management" => {
            in_portal(format!("{POWER_MANAGEMENT} switch it on, add the fence agent, and test that."))
        }
        "use_watchdog" => of_sanlock(
            "load the driver of a watchdog device now and at each boot, and enable wdmd. Remove `-w 0` from \
             /etc/default/sanlock, and `use_watchdog = 0` from sanlock.conf",
            "-w use_watchdog=1".to_owned(),
        ),
        "our_host_name" => of_sanlock(
            "set `our_host_name` in sanlock.conf to a name that no other host has",
            "our_host_name=".to_owned(),
        ),
        "kill_grace" => of_sanlock(
            &format!(
                "set `kill_grace_seconds = {value}` in sanlock.conf, and remove any other `-g` from sanlock's options"
            ),
            format!("-w kill_grace_seconds={value}"),
        ),
        "vers" if is_ovirt => {
            let text = format!(
                "In the Custom Connection Parameters of each domain, set NFS Version to {value}. The domain of a hosted \
                 engine has its version in hosted-engine.conf. /proc/mounts shows it once a domain is active."
            );
            (Moment::DomainsDown, Step::by_hand(text))
        }
        "vers" => {
            let text =
                format!("On every host, unmount each export, give it `vers={value}` in /etc/fstab, and mount it.");
            (Moment::HostsLeft, Step::run(text, table::NFS_VERSION.to(value).check))
        }
        "lease" | "error_policy" | "resume" => {
            let text = format!("{words} That counts from the VM's next start, and `virsh -r dumpxml` then shows it.");
            (Moment::BeforeVms, Step::by_hand(text))
        }
        "present" => (Moment::Running, Step::by_hand(words)),
        _ => (Moment::HostsLeft, Step::by_hand(words)),
    })
}

/// Returns the settings of `after` that have an entry, as far as `has` says that they change.
fn entries(statement: &Statement, after: &Scenario, has: impl Fn(&[&str]) -> bool) -> (Vec<Entry>, Option<Mount>) {
    let mut all = Vec::new();
    let multipath = (0..after.storages.len()).find_map(|storage| after.multipath(storage));
    if let Some(multipath) = multipath
        && has(&["no_path_retry", "polling_interval", "fast_io_fail_tmo"])
    {
        let retries = match multipath.retries {
            Retries::Count(count) => table::NO_PATH_RETRY.to(count),
            _ => table::NO_PATH_RETRY.to("queue"),
        };
        all.extend(settings::of_multipath(retries, multipath.timers, true));
    }
    let mount = if has(&["soft", "timeo", "retrans"]) { mounts(after).next() } else { None };
    all.extend(mount.map(|mount| settings::of_storage(statement, Wait::Nfs(mount), &[])).unwrap_or_default());
    if has(&["watchdog"]) {
        all.push(Entry::new(table::WATCHDOG_TIMEOUT.to(slowest(after).watchdog), Reader::Sanlock, true));
    }
    if has(&["kill_command"]) {
        all.push(settings::kill_command());
    }
    (all, mount)
}

impl Rollout {
    /// `after` is `before` with the settings of the `orders`. `None`: the steps are not known, because the cluster has no
    /// product, or keeps different io_timeouts.
    pub fn of(before: &Scenario, after: &Scenario, profile: ProfileName, orders: &[Order<'_>]) -> Option<Rollout> {
        let (product, timeouts) = (product_of(after)?, slowest(after));
        if quickest(after).io_timeout != timeouts.io_timeout {
            return None;
        }
        let has_multipath = crate::scripted::queues(after).next().is_some();
        let transport = if mounts(after).next().is_some() { Transport::Nfs } else { Transport::Iscsi };
        let statement = Statement::new(Site::new(product, transport, after.hosts.len(), profile), None);
        let has =
            |keys: &[&str]| keys.iter().any(|key| orders.iter().any(|(settings, _)| settings.value(key).is_some()));

        let (mut entries, mount) = entries(&statement, after, has);
        let mut others = Vec::new();
        for (settings, words) in orders {
            for (key, value) in &settings.0 {
                entries.extend(key_of_engine(key).map(|key| Entry::new(of_engine(key, value), Reader::Engine, true)));
                let words = if key == "error_policy" { PAUSE_ON_ERROR } else { words };
                let step = other_step(product, (key, value), words).filter(|step| !others.contains(step));
                others.extend(step);
            }
        }
        let is_at = |moments: &[Moment]| others.iter().any(|(moment, _)| moments.contains(moment));
        let needs_downtime =
            has(&["io_timeout", "watchdog"]) || mount.is_some() || is_at(&[Moment::DomainsDown, Moment::HostsLeft]);
        if entries.is_empty() && others.is_empty() && !needs_downtime {
            return None;
        }
        if needs_downtime {
            entries.extend(settings::of_client(&statement, timeouts.io_timeout as u64, true));
        }
        let disruption = match needs_downtime {
            true if product == Product::OvirtHosted => Disruption::AllVmsAndHosts,
            true => Disruption::AllVms,
            false if is_at(&[Moment::BeforeVms]) => Disruption::EachVm,
            false => Disruption::None,
        };
        let premises = Premises::OfFiles {
            has_watchdog: before.hosts.iter().all(|host| host.use_watchdog),
            nfs_version: mounts(before).next().map(|mount| if mount.is_version_4 { "4" } else { "3" }),
        };
        let (entries, others) = (&entries[..], &others[..]);
        let change = Change {
            statement: &statement,
            timeouts,
            has_multipath,
            mount,
            entries,
            others,
            premises,
            is_needed: true,
            needs_downtime,
        };
        let mut rules =
            limits::rules(&statement, &timeouts, has_multipath || !statement.is_on_nfs(), WAIT_AFTER_JOIN.to_owned());
        rules.extend(limits::rules_of_operation(&statement, &timeouts, mounts(after).any(|mount| !mount.is_version_4)));
        let restarts_engine = entries.iter().any(|entry| entry.reader == Reader::Engine);
        Some(Rollout { disruption, cost: cost(disruption, product, restarts_engine), rules, steps: change.steps() })
    }

    /// Says what must stop for the change.
    pub fn cost(&self) -> &str {
        &self.cost
    }

    /// Returns the rules and the steps. Its lines must not be broken again.
    pub fn text(&self) -> String {
        steps_as_text(&self.rules, &self.steps)
    }

    /// Returns the rules and the steps for a page.
    pub fn html(&self) -> Html {
        steps_as_html(&self.rules, &self.steps)
    }
}

fn cost(disruption: Disruption, product: Product, restarts_engine: bool) -> String {
    let all = if product == Product::Lvm { "all users of the shared volumes" } else { "all VMs" };
    let what = match disruption {
        Disruption::AllVmsAndHosts => format!("{all} must stop at the same time, and all hosts reboot"),
        Disruption::AllVms => format!("{all} must stop at the same time, but no host reboots"),
        Disruption::EachVm => "each VM must restart once, but no host reboots".to_owned(),
        Disruption::None if restarts_engine => "oVirt's engine restarts, but no VM stops".to_owned(),
        Disruption::None => "no VM stops, and no host reboots".to_owned(),
    };
    format!("To make this change, {what}.")
}
