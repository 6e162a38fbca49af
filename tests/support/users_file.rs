//! Generates scenario files of the kind that users write.

use scenarios::{ProfileName, RandomStream};

const TIMED: [&str; 11] = [
    "cut",
    "cut-all",
    "path-fails",
    "power-loss",
    "kill-daemon",
    "stall-daemon",
    "stall-wdmd",
    "pause-host",
    "stop-clock",
    "writes-fail",
    "cut",
];
const OF_VMS: [&str; 4] = ["cut-link", "confirm-rebooted", "crash-vm", "migrate-vm"];
const RANDOM: [&str; 9] = [
    "slow-io",
    "late-write",
    "late-answer",
    "io-error",
    "lost-answer",
    "split-read",
    "hang-up",
    "slow-death",
    "stale-read",
];

const GUESTS: [&str; 8] = [
    "",
    "workload.hold = '100s..600s'",
    "workload = { processes = 1, hold = '200s', shared_one_in = 2 }",
    "resource = [{ name = 'db' }]\nvm = [{ name = 'db', on = 'A', lease = 'db' }]",
    "resource = [{ name = 'db' }]\nvm = [{ name = 'db', on = 'A', lease = 'db' }]",
    "vm = [{ name = 'db', on = 'A' }]",
    "volume_group = [{ name = 'vg0' }]\nvolume = [{ name = 'db', on = 'A', standby = ['B'] }]",
    "volume_group = [{ name = 'vg0', kill_command = true }]\nvolume = [{ name = 'db', on = 'A', standby = ['B'] }]",
];
const STORAGES: [&str; 8] = [
    "",
    "",
    "",
    "reconnect = '20s'",
    "served_by = 'B'",
    "kind = 'nfs', timeo = 100, retrans = 3",
    "kind = 'nfs', vers = '4.2', hard = true",
    "reconnect = '0s..15s'",
];
const LIMITS: [&str; 6] =
    ["", "", "", "expect.never = ['kill', 'reset']", "expect.never = ['reset']", "expect.max_downtime = '240s'"];

/// A file whose profile and one setting can be written into it, or given as options.
#[derive(Clone)]
pub(crate) struct UsersFile {
    pub(crate) profile: ProfileName,
    /// A key of `[cluster]`, and its value.
    pub(crate) setting: (&'static str, u64),
    pub(crate) events: Vec<String>,
    /// All other keys, each on a line with its table.
    pub(crate) lines: Vec<String>,
}

impl UsersFile {
    pub(crate) fn new(number: u64) -> UsersFile {
        let dice = &mut RandomStream::new(number, "a user's file");
        let mut pick = |words: &[&'static str]| dice.one_of(words).unwrap();
        let profile = pick(&["sanlock_3_8_5", "sanlock_3_8_5", "sanlock_5_1", "sanlock_5_1", "hardened"]);
        let (guests, storage) = (pick(&GUESTS), pick(&STORAGES));
        let watchdog = pick(&["", "", "", "", "cluster.device = 'frozen'", "cluster.use_watchdog = false"]);
        let (has_vm, has_volume) = (guests.contains("vm ="), guests.contains("volume"));
        let mut lines = vec![
            "run.duration = '8min'".to_owned(),
            format!("cluster.hosts = {}", pick(&["2", "2", "2", "3"])),
            watchdog.to_owned(),
            format!("storage = [{{ {storage} }}]"),
            guests.to_owned(),
            pick(if has_vm || has_volume { &LIMITS } else { &[""] }).to_owned(),
        ];
        let timeout = pick(&["", "", "", "", "io_timeout = 5", "io_timeout = 20", "io_timeout = 40"]);
        let kind = if profile == "sanlock_3_8_5" { "" } else { pick(&["", "leases = 'caw'"]) };
        let is_of_lockspace = pick(&["cluster", "lockspace"]) == "lockspace" && !has_volume;
        if !has_volume {
            let keys = [kind, if is_of_lockspace { timeout } else { "" }].into_iter().filter(|key| !key.is_empty());
            lines.push(format!("lockspace = [{{ {} }}]", keys.collect::<Vec<_>>().join(", ")));
        }
        lines.extend((!is_of_lockspace && !timeout.is_empty()).then(|| format!("cluster.{timeout}")));

        let (timed, lasts) = (pick(&TIMED), pick(&["2s", "15s", "45s", "70s", "200s"]));
        let mut events = Vec::new();
        match pick(&["none", "drawn", "drawn", "scripted", "scripted"]) {
            "scripted" if timed != "cut-all" => {
                events.push(format!("{{ at = '150s..180s', host = 'A', do = '{timed}', lasts = '{lasts}' }}"))
            }
            "none" => {}
            _ => lines.push(format!("faults.{timed} = {{ every = '200s', lasts = '{lasts}' }}")),
        }
        let (random, of_vm) = (pick(&RANDOM), pick(&OF_VMS));
        lines.extend((pick(&["yes", "no", "no"]) == "yes").then(|| format!("faults.{random} = {{ one_in = 10 }}")));
        lines.extend(
            (has_vm && pick(&["yes", "no"]) == "yes").then(|| format!("faults.{of_vm} = {{ every = '100s' }}")),
        );
        let is_beyond = lines.iter().chain(&events).any(|it| it.contains("stop-clock") || it.contains("stale-read"));
        lines.push(format!("expect.beyond = {}", is_beyond || !watchdog.is_empty()));
        let setting = match (has_vm || has_volume) && !storage.contains("nfs") {
            true => ("no_path_retry", dice.one_of(&[4, 12, 24]).unwrap()),
            false => ("kill_grace", dice.one_of(&[0, 20, 30]).unwrap()),
        };
        UsersFile { profile: profile.parse().unwrap(), setting, events, lines }
    }

    /// Returns the file without its profile and its setting.
    pub(crate) fn bare_text(&self) -> String {
        format!("{}\nevent = [{}]\n", self.lines.join("\n"), self.events.join(", "))
    }

    pub(crate) fn text(&self) -> String {
        let (key, value) = self.setting;
        format!("{}run.profile = '{}'\ncluster.{key} = {value}\n", self.bare_text(), self.profile)
    }

    /// Returns the value of `--set` for the bare text.
    pub(crate) fn set(&self) -> String {
        format!("{}={}", self.setting.0, self.setting.1)
    }
}
