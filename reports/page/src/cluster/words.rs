//! The sentences of a cluster's report.

use super::Decision;
use lease_core::printable::shown;
use reports::price::{Damage, Fate};

/// Other runs alone move the longest downtime by up to so many seconds.
const NOISE: i64 = 5;

/// What the settings of remedies are for, each with the words for `false` and `true` if it is a switch.
pub(super) const MEANINGS: [(&str, &str, [&str; 2]); 19] = [
    ("io_timeout", "Seconds that sanlock, the lock service, waits for the storage", NUMBER),
    ("watchdog", "Seconds until the watchdog resets a stuck host", NUMBER),
    ("use_watchdog", "A watchdog resets a stuck host", ["no", "yes"]),
    ("no_path_retry", "Retries before I/O to a lost disk fails", NUMBER),
    ("polling_interval", "Seconds between two such retries", NUMBER),
    ("fast_io_fail_tmo", "Seconds before those retries begin", NUMBER),
    ("soft", "I/O to a lost NFS server fails in the end", ["no", "yes"]),
    ("timeo", "Tenths of a second that NFS waits for a reply", NUMBER),
    ("retrans", "How often NFS waits again", NUMBER),
    ("vers", "The version of NFS", NUMBER),
    ("error_policy", "What an I/O error does to a VM", NUMBER),
    ("lease", "Each VM has a lease, which keeps a second copy from starting", ["no", "yes"]),
    ("kill_command", "A script stops the writes of a host that has lost its locks", ["no", "yes"]),
    ("skip_fencing_if_sd_active", "oVirt spares an unreachable host that still uses the storage", ["no", "yes"]),
    ("HostStorageLeaseAliveCheckingInterval", "Seconds that oVirt waits before it decides to spare a host", NUMBER),
    ("power_management", "oVirt can switch a host off", NUMBER),
    ("kdump", "oVirt waits for a kernel dump before it switches a host off", ["no", "yes"]),
    ("our_host_name", "A host keeps its name when sanlock restarts", ["no", "yes"]),
    ("lesser_violations", "What the test does about harmless bugs of sanlock", NUMBER),
];
pub(super) const NUMBER: [&str; 2] = ["false", "true"];

impl Decision<'_> {
    pub(super) fn headline(&self) -> String {
        let all = self.failures.len();
        let Some(remedy) = self.remedy else {
            return match all {
                1 => "The cluster survives the simulated failure".to_owned(),
                _ => format!("The cluster survives all {all} simulated failures"),
            };
        };
        let failing = self.count(|it| !it.today.passes);
        let has_split_brain = self.count(|it| !it.today.passes && it.today.forbidden == Some(Damage::SplitBrain)) > 0;
        let today = match (failing, all) {
            (1, _) if has_split_brain => "Two hosts can write to one disk today".to_owned(),
            _ if has_split_brain => {
                format!(
                    "{failing} of {all} simulated failures do too much harm today, and two hosts can write to one disk"
                )
            }
            (_, 1) => "The simulated failure does too much harm today".to_owned(),
            (1, _) => format!("1 of {all} simulated failures does too much harm today"),
            _ => format!("{failing} of {all} simulated failures do too much harm today"),
        };
        let settings = match remedy.settings.len() {
            1 => "A new setting fixes".to_owned(),
            count => format!("{count} new settings fix"),
        };
        let fixed = match self.count(|it| !it.today.passes && it.last().passes) {
            0 => "none in full".to_owned(),
            count if count == failing => "that".to_owned(),
            count => format!("{count} of them"),
        };
        match self.count(|it| it.today.passes && !it.last().passes) {
            0 => format!("{today}. {settings} {fixed}"),
            1 => format!("{today}. {settings} {fixed}, but another failure then does too much harm"),
            others => format!("{today}. {settings} {fixed}, but {others} other failures then do too much harm"),
        }
    }

    pub(super) fn lead(&self) -> Vec<String> {
        let Some(remedy) = self.remedy else {
            let worst = self.failures.iter().max_by_key(|it| it.today.downtime_seconds.unwrap_or(u64::MAX));
            let longest = worst.and_then(|it| it.today.downtime_seconds).filter(|seconds| *seconds > 0);
            let longest = longest.map_or(String::new(), |seconds| format!(" The longest downtime is {seconds} s."));
            return vec![format!(
                "No two hosts ever wrote to one disk, and each failure stayed within its limits.{longest}"
            )];
        };
        let cost =
            remedy.rollout.as_ref().map_or("leaselab does not know what must stop for this change.", |it| it.cost());
        let worse = self.failures.iter().filter(|it| it.growth() > NOISE).collect::<Vec<_>>();
        let price = match worse.iter().max_by_key(|it| it.growth()) {
            None => "Afterwards, no failure lasts longer than today.".to_owned(),
            Some(it) => {
                let length = |fate: Fate| {
                    fate.downtime_seconds.map_or("for good".to_owned(), |seconds| format!("for {seconds} s"))
                };
                let which = match worse.len() {
                    1 => "one failure lasts longer".to_owned(),
                    count => format!("{count} failures last longer. The largest rise"),
                };
                let (name, after, before) = (shown(&it.scenario), length(it.last()), length(it.today));
                format!("Afterwards, {which}: in {name}, a VM is down {after}, instead of {before} today.")
            }
        };
        vec![cost.to_owned(), price]
    }
}

pub(super) fn fate_words(fate: Fate) -> String {
    if let Some(forbidden) = fate.beside_split_brain() {
        return format!("{}. Two hosts can also write to its disk, which its file accepts", fate_words(forbidden));
    }
    let down = fate.downtime_seconds.map_or("stays down".to_owned(), |seconds| format!("down for {seconds} s"));
    let rest = match fate.worst {
        Damage::Stall => format!("waits {} s, then goes on", fate.downtime_seconds.unwrap_or_default()),
        Damage::Reset if fate.forbidden != Some(Damage::Reset) => format!("its host is reset; {down}"),
        Damage::None | Damage::FailedWrite => fate.words(),
        // A file that allows the kill is about the restart that follows.
        _ => down,
    };
    let verdict = if fate.passes { "which its file accepts" } else { "which is forbidden" };
    match fate.forbidden {
        None if fate.passes => rest,
        None => "Not tested".to_owned(),
        Some(Damage::Downtime) => format!("Over the limit: {rest}"),
        Some(Damage::Kill) => format!("Killed, {verdict}; {rest}"),
        Some(Damage::Reset) => format!("Its host is reset, {verdict}; {rest}"),
        Some(Damage::NoWatchdog) => "No watchdog stops a host that hangs".to_owned(),
        Some(Damage::SplitBrain) if fate.passes => format!("Two hosts can write to its disk, {verdict}"),
        Some(Damage::SplitBrain) => "Two hosts can write to its disk".to_owned(),
        Some(_) => fate.words(),
    }
}
