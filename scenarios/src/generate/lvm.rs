//! Draws scenarios with volume groups. They have no clients, lockspaces or resources of their own, so they share only
//! the dice and the draft with the other generated scenarios.
//!
//! N is the io_timeout, and W the timeout of the watchdogs. Times are in milliseconds.

use super::dice::{Dice, SECOND};
use super::draft::{Draft, Table};

/// One seed in so many draws volume groups.
const SHARE: u64 = 16;
const LABELS: [&str; 3] = ["A", "B", "C"];
const STORAGES: [&str; 2] = ["SD1", "SD2"];
const GROUPS: [&str; 2] = ["data", "data2"];
const VOLUMES: [&str; 3] = ["db", "db2", "web"];
/// Releases of LVM that differ from the default. From the third on, they have all `lock_args` but `nowatchdog`.
const RELEASES: [&str; 4] = ["2.03.16", "2.03.31", "2.03.40", "2.03.41"];
/// The faults that may happen again and again.
const FAULTS: &str = "slow-io late-answer io-error lost-answer cut cut-all path-fails power-loss ghost-lands kill-daemon \
    kill-wdmd stall-daemon pause-host kill-lvmlockd kill-lvmlockd stall-lvmlockd";

/// Returns the tables and the title of the scenario of a seed. `None`: this seed draws no volume groups.
pub(super) fn draw(seed: u64, is_for_real_programs: bool, is_for_sanlock_5: bool) -> Option<(Draft, &'static str)> {
    let dice = &Dice::for_purpose(seed, "generated volume groups");
    if !dice.one_in(SHARE) {
        return None;
    }
    let is_failover = dice.one_in(4);
    let lock_args = match is_for_sanlock_5 {
        false => None,
        // A classic dead mark is a plain write, which may land late under other faults: see `late-dead-mark`.
        true if is_failover => {
            Some(dice.word("caw persist,nocaw persist persist,notimeout,nocaw notimeout,persist,nowatchdog,nocaw"))
        }
        true => Some(dice.word("caw caw,persist caw,persist,notimeout caw,persist,notimeout,nowatchdog caw,notimeout")),
    };
    let newer_dice = &Dice::for_purpose(seed, "generated releases of LVM");
    let release = newer_dice.rarely(2, if lock_args.is_some() { &RELEASES[2..] } else { &RELEASES });
    let mut author = Author {
        dice,
        newer_dice,
        release: release.filter(|_| lock_args.is_none_or(|words| !words.contains("nowatchdog"))),
        draft: Draft::default(),
        hosts: &LABELS[..dice.between(2, 3) as usize],
        n: dice.pick(&[3, 4, 5, 10]) * SECOND,
        watchdog: if is_for_real_programs { 60 } else { dice.pick(&[10, 20, 30, 60]) } * SECOND,
        lock_args,
    };
    author.add_cluster();
    let title = match is_failover {
        true => author.add_failover(),
        false => author.add_commands(),
    };
    Some((author.draft, title))
}

/// Writes a scenario with volume groups.
struct Author<'a> {
    dice: &'a Dice,
    /// For the release and the rarer commands, so that these change no other draw.
    newer_dice: &'a Dice,
    /// `None`: the default, which has all commands.
    release: Option<&'static str>,
    draft: Draft,
    hosts: &'static [&'static str],
    n: u64,
    watchdog: u64,
    lock_args: Option<&'static str>,
}

impl Author<'_> {
    fn persists(&self) -> bool {
        self.lock_args.is_some_and(|words| words.contains("persist"))
    }

    /// Returns when other hosts may take the locks of a silent host, at the earliest.
    fn dead_age(&self) -> u64 {
        8 * self.n + self.watchdog
    }

    /// Returns when all hosts have started so many groups, and have activated their volumes.
    fn ready(&self, groups: usize) -> u64 {
        20 * SECOND + groups as u64 * (2 * self.n + 10 * SECOND)
    }

    fn add_cluster(&mut self) {
        let cluster = Table::new("[cluster]").with("hosts", self.hosts.len()).text("starts", "0s..2s");
        let cluster = cluster.maybe_text("lvm", self.release);
        let grace = self.dice.between(1, (self.watchdog / SECOND - 5).min(40));
        let cluster = cluster.with("io_timeout", self.n / SECOND).with("watchdog", self.watchdog / SECOND);
        self.draft.add(cluster.with("kill_grace", grace).with("test_interval", (self.watchdog / SECOND / 2).min(10)));
        for name in STORAGES {
            let fails_after = self.dice.pick(&[self.n, 4 * self.n, 9 * self.n]);
            self.draft.add(Table::new("[[storage]]").text("name", name).time("fails_after", fails_after));
        }
    }

    /// Returns the table of the group with this index, which is on the storage with the same index.
    fn group(&self, index: usize) -> Table {
        let (dice, has_kill_command) = (self.dice, self.dice.one_in(2));
        let group = Table::new("[[volume_group]]").text("name", GROUPS[index]).text("storage", STORAGES[index]);
        let group = group.maybe_text("lock_args", self.lock_args).flag("adopt", !dice.one_in(4));
        let takes = dice.rarely(3, &[1, 10 * SECOND, self.watchdog]).filter(|_| has_kill_command);
        group.flag("kill_command", has_kill_command).maybe_time("kill_command_takes", takes)
    }

    /// Adds one volume that loses its host, and must be active again when the timers say so. Returns the title.
    fn add_failover(&mut self) -> &'static str {
        let (dice, loss) = (self.dice, self.ready(1) + self.dice.between(0, 2 * self.n));
        self.draft.add(self.group(0));
        // With a timeout, the lock may expire before the next look at its owner.
        let formula = match (self.persists(), self.lock_args.is_some_and(|words| words.contains("notimeout"))) {
            (true, true) => "failed + lvchange",
            (true, false) => "min(failed, takeover) + lvchange",
            (false, _) => "takeover + lvchange",
        };
        let volume = Table::new("[[volume]]").text("on", "A").with("standby", format_args!("{:?}", &self.hosts[1..]));
        self.draft.add(volume.text("active_within", formula));
        let verb = dice.word("power-loss cut cut path-fails");
        let lasts = 2 * self.dead_age();
        self.draft.add(event(loss, verb).text("host", "A").time("lasts", lasts));
        // The procedure `remove-and-drop`, when the host has given its locks up.
        if self.lock_args.is_none() && verb != "power-loss" && self.newer_dice.one_in(2) {
            let failed = loss + 8 * self.n;
            self.draft.add(event(failed, "unmap-volume").text("host", "A"));
            let dropped = failed + self.newer_dice.pick(&[1, 5]) * SECOND;
            self.draft.add(event(dropped, "drop-group").text("host", "A").text("group", GROUPS[0]));
        }
        self.draft.add(Table::new("[run]").time("duration", loss + lasts + 4 * self.n + 20 * SECOND));
        "A volume loses its host, and must be active again when the settings say so."
    }

    /// Adds groups and volumes, commands about them, and faults. Returns the title.
    fn add_commands(&mut self) -> &'static str {
        let dice = self.dice;
        let groups = if dice.one_in(4) { 2 } else { 1 };
        let (start, length) = (self.ready(groups), dice.pick(&[2, 3, 4]) * self.dead_age() / 2);
        let global = dice.between(0, groups as u64 - 1) as usize;
        for index in 0..groups {
            let commands = dice.rarely(2, &[3 * SECOND, 20 * SECOND]);
            let group = self.group(index).maybe_time("commands", commands);
            self.draft.add(group.maybe("global_lock", (groups > 1).then_some(index == global)));
        }
        let volumes = &VOLUMES[..dice.between(1, 3) as usize];
        for name in volumes {
            let group = dice.between(0, groups as u64 - 1) as usize;
            let volume = Table::new("[[volume]]").text("name", name).text("group", GROUPS[group]);
            let standby = dice.one_in(2).then(|| format!("{:?}", dice.several(2, self.hosts)));
            let volume = volume.maybe_text("on", (!dice.one_in(4)).then(|| dice.pick(self.hosts)));
            // A second group would share that disk.
            let volume = volume.maybe_text("storage", dice.rarely(3, &STORAGES).filter(|_| groups == 1));
            self.draft.add(volume.maybe("standby", standby).maybe("exists", dice.rarely(6, &[false])));
        }
        for _ in 0..dice.between(1, 6) {
            let at = start + dice.between(0, length / 2);
            self.add_command(at, volumes, groups);
            // A fault while the command runs, or soon after it.
            if dice.one_in(2) {
                self.add_mishap(at + dice.pick(&[5, 30, 100, SECOND, 2 * SECOND, self.n]));
            }
        }
        if groups > 1 && dice.one_in(3) {
            self.add_removal_of_group(start, global);
        }
        for fault in dice.several(dice.between(0, 4) as usize, &FAULTS.split_whitespace().collect::<Vec<_>>()) {
            self.draft.add(Table::new(&format!("[faults.{fault}]")));
        }
        self.draft.add(Table::new("[run]").time("duration", start + length));
        "Hosts run LVM commands while faults happen."
    }

    /// Adds a command of any host about one of these volumes, or about one of the first `groups` groups.
    fn add_command(&mut self, at: u64, volumes: &[&str], groups: usize) {
        let dice = self.dice;
        let hosts = dice.several(2, self.hosts);
        let verb = dice.word(
            "activate activate activate-shared deactivate migrate-volume migrate-volume create-volume remove-volume \
             list-group change-group extend-group stop-group start-group",
        );
        // With active volumes, a start that fails changes the key: see `lvm-fenced-wrong-generation`.
        let verb = if verb == "start-group" && self.persists() { "change-group" } else { verb };
        let variant = match verb {
            "deactivate" => Some("unmap-volume"),
            _ if self.release.is_some() => None,
            "activate" => Some(self.newer_dice.word("activate-by-force adopt-volume")),
            "start-group" => Some(self.newer_dice.word("register-and-start-group start-and-adopt-group")),
            _ => None,
        };
        let verb = variant.filter(|_| self.newer_dice.one_in(2)).unwrap_or(verb);
        let command = event(at, verb).text("host", hosts[0]);
        self.draft.add(match verb {
            _ if verb.ends_with("-group") => command.text("group", dice.pick(&GROUPS[..groups])),
            "migrate-volume" => command.text("volume", dice.pick(volumes)).text("to", hosts[1]),
            _ => command.text("volume", dice.pick(volumes)),
        });
    }

    /// Adds one fault of any host.
    fn add_mishap(&mut self, at: u64) {
        let dice = self.dice;
        let verb = dice.word("kill-lvmlockd kill-lvmlockd stall-lvmlockd cut cut power-loss kill-daemon writes-fail");
        let lasts = dice.near(&[2 * SECOND, 2 * self.n, 7 * self.n, self.dead_age(), 2 * self.dead_age()]);
        let storage = dice.rarely(3, &STORAGES).filter(|_| verb == "cut");
        let mishap = event(at, verb).text("host", dice.pick(self.hosts)).maybe_text("storage", storage);
        self.draft.add(mishap.time("lasts", lasts));
    }

    /// Adds the removal of the group with the global lock, after the other group has got that lock.
    fn add_removal_of_group(&mut self, at: u64, global: usize) {
        self.draft.add(event(at, "enable-global-lock").text("group", GROUPS[1 - global]));
        for host in &self.hosts[1..] {
            self.draft.add(event(at, "stop-group").text("host", host).text("group", GROUPS[global]));
        }
        self.draft.add(event(at + 5 * self.n, "remove-group").text("host", "A").text("group", GROUPS[global]));
    }
}

fn event(at: u64, verb: &str) -> Table {
    Table::new("[[event]]").time("at", at).text("do", verb)
}
