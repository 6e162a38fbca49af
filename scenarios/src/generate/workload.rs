//! Draws what clients do by themselves (`[workload]`), and the faults that happen again and again (`[faults]`).

use super::Author;
use super::dice::SECOND;
use super::draft::Table;
use super::focus::Focus;
use super::leases::Leases;
use model::limits::Budget;
use scenario_file::faults::{Fault, Trigger};

/// The keys that give some requests an option, each with the focus that has it more often.
const OPTIONS: [(&str, Focus); 10] = [
    ("shared_one_in", Focus::Sharing),
    ("convert_one_in", Focus::Sharing),
    ("value_one_in", Focus::Sharing),
    ("persistent_one_in", Focus::Requests),
    ("nowait_one_in", Focus::Takeover),
    ("version_one_in", Focus::Requests),
    ("request_one_in", Focus::Messages),
    ("event_one_in", Focus::Messages),
    ("killpath_one_in", Focus::Fencing),
    ("restrict_one_in", Focus::Fencing),
];

impl Author<'_> {
    /// Adds `[workload]`, for things that happen for so many milliseconds.
    pub(super) fn add_workload(&mut self, length: u64) {
        let (dice, cluster, focus) = (self.dice, self.cluster, self.focus);
        let host = dice.among(&cluster.hosts);
        let (n, acquire) = (host.n(), 4 * cluster.latency);
        let mut table = Table::new("[workload]")
            .times("rejoin", 0, dice.pick(&[0, 100, SECOND, SECOND, 2 * SECOND]))
            .times("reboot", SECOND, cluster.any_time(dice, host))
            .times("term_exit", dice.pick(&[0, 10, SECOND]), dice.pick(&[10, SECOND, cluster.watchdog]))
            .times("kill_exit", 0, dice.pick(&[1, SECOND, 2 * SECOND]))
            .times("orphan_exit", 0, dice.pick(&[SECOND, cluster.dead_age(host), 2 * length]))
            .times("inquire", n, length / dice.pick(&[2, 4, 8]));
        if focus.has_vms() {
            return self.add(table);
        }

        // The pauses are such that a run has some dozens of acquires, however long it is.
        let pause = length / 12;
        let (hold, idle, retry) = match focus {
            Focus::Ballots => (dice.pick(&[0, acquire, SECOND]), dice.pick(&[acquire, SECOND]), SECOND),
            Focus::Sharing => (dice.pick(&[acquire, SECOND, n]), dice.pick(&[acquire, SECOND]), SECOND),
            Focus::Takeover | Focus::Fencing => (dice.pick(&[length / 2, 2 * length, 2 * length]), pause, pause),
            _ => (dice.pick(&[SECOND, 4 * n, length]), pause, pause),
        };
        // Fast storage would make thousands of ballots.
        let least = if focus.is_busy() { (length / 30).saturating_sub(acquire) } else { pause / 4 };
        table = table
            .with("processes", cluster.processes)
            .maybe_text("style", dice.one_in(2).then(|| dice.word("contend failover own")))
            .times("hold", if dice.one_in(2) { 0 } else { hold / 2 }, hold)
            .times("idle", least, idle.max(least))
            .times("retry", least.max(10), retry)
            .times("respawn", 0, dice.pick(&[1, SECOND, n]))
            .maybe("zero_hold_one_in", dice.rarely(2, &[0, 0, 2]))
            .maybe_time("index", (cluster.indices > 0).then(|| dice.pick(&[n, 2 * n])));
        for (key, favourite) in OPTIONS {
            // Sharers are the part of sanlock 5's protocol that differs most.
            let shares_more = key == "shared_one_in"
                && cluster.leases != Leases::Sanlock3
                && (dice.one_in(3) || !cluster.leases.have_timeout());
            let is_needed = key == "persistent_one_in" && self.orphans || shares_more;
            let is_drawn = if favourite == focus { !dice.one_in(4) } else { dice.one_in(6) };
            table = table.maybe(key, (is_needed || is_drawn).then(|| dice.pick(&[1, 2, 2, 3, 5])));
        }
        self.add(table);
    }

    /// Adds `[faults]` with a few faults, most of them typical of the focus, and sometimes `[limits]`.
    pub(super) fn add_faults(&mut self, length: u64) {
        let (dice, cluster) = (self.dice, self.cluster);
        let shortest = dice.pick(&[0, cluster.latency / 10, cluster.latency / 10, cluster.latency]);
        let table = Table::new("[faults]").times("latency", shortest.max(1), cluster.latency);
        self.add(table.text("mix", dice.rarely(12, &["swarm", "turns"]).unwrap_or("uniform")));

        let possible = Fault::ALL.iter().copied().filter(|fault| self.allows(*fault)).collect::<Vec<_>>();
        let typical = self.typical_faults().iter().copied().filter(|fault| self.allows(*fault)).collect::<Vec<_>>();
        let mut faults = dice.several(dice.pick(&[0, 1, 2, 2, 3, 4]), &typical);
        faults.extend(dice.several(dice.pick(&[0, 0, 1, 2]), &possible));
        if cluster.leases.are_caw() && self.focus != Focus::Failover {
            let of_caw = [Fault::CawUnanswered, Fault::CawLost, Fault::SplitRead, Fault::Fence];
            faults.extend(dice.several(dice.pick(&[0, 1, 1, 2]), &of_caw).into_iter().filter(|it| self.allows(*it)));
        }
        faults.sort();
        faults.dedup();
        for fault in faults {
            let host = dice.among(&cluster.hosts);
            let table = Table::new(&format!("[faults.{fault}]"));
            let table = match fault.trigger() {
                Trigger::Timed => table.time("every", length / dice.pick(&[2, 2, 3, 5]) / SECOND * SECOND),
                Trigger::Io => table.with("one_in", dice.pick(&[3, 6, 12, 12, 25, 50])),
                Trigger::Ghost => table.with("one_in", dice.pick(&[1, 1, 2])),
                Trigger::Client => table.with("one_in", dice.pick(&[1, 2, 4, 8])),
            };
            let time = || match fault {
                Fault::NearTimeout => dice.pick(&[0, 1, 100, SECOND]),
                // Assumption of joins: see `Author::allows`.
                Fault::SlowIo if self.focus == Focus::OneHostId => cluster.fastest().n() - dice.pick(&[1, SECOND]),
                Fault::SlowIo | Fault::SplitRead | Fault::Torn | Fault::MigrateVm => cluster.short_time(dice, host),
                _ if self.focus.is_busy() && !dice.one_in(4) => cluster.short_time(dice, host),
                _ => cluster.any_time(dice, host),
            };
            let table = if fault.usual_length().high > 0 { table.times("lasts", time(), time()) } else { table };
            self.add(table.maybe("hosts", dice.one_in(3).then(|| format!("[\"{}\"]", host.label))));
        }

        let budget = dice.rarely(8, &Budget::ALL).filter(|budget| *budget != Budget::Damage);
        // Without a timeout, the recovery phase may need to switch hosts off.
        let budget = budget.filter(|budget| *budget != Budget::Crashes || cluster.leases.have_timeout());
        budget.into_iter().for_each(|budget| self.draft.set("[limits]", budget.name(), dice.between(1, 2)));
    }

    /// Whether a fault may happen in this scenario. A new fault within the fault model is drawn without further work.
    pub(super) fn allows(&self, fault: Fault) -> bool {
        use Fault::*;
        match self.focus {
            _ if fault.beyond() || fault.is_about_lvm() || fault.is_about_vms() && !self.focus.has_vms() => false,
            _ if fault.trigger() == Trigger::Client && self.focus.has_vms() => false,
            // The manager cannot tell that a report is old, with or without leases: see `vm-believed-on-two-hosts`.
            _ if fault == RepeatReport => false,
            _ if fault == Torn && self.cluster.sizes.0 == 512 => false,
            _ if fault.is_about_caw() => self.cluster.leases.are_caw(),
            // A classic mark is a plain write, which may land after the host is back: see `late-dead-mark`.
            _ if fault == Fence => self.cluster.leases.are_caw() && self.focus != Focus::OneHostId,
            // Under a new name, a host cannot join again before another host has marked its old record dead.
            _ if fault == Reinstall && !self.cluster.leases.have_timeout() => false,
            // Equal host ids are safe only if the writes of joins and leaves land within N or never (ARCHITECTURE.md).
            // They also need `beyond`, under which the last three faults would break assumptions A7, A1 and A2.
            Focus::OneHostId => {
                !matches!(fault, LateWrite | NearTimeout | CutOne | CutAll | Torn | GhostLands | Drift | WdmdKill)
            }
            // Without a lease, nothing protects a VM from a false confirmation or from a stale or lost message.
            Focus::VmsWithoutLeases => {
                !matches!(fault, Confirm | MigrateVm | RepeatOrders | DelayMessages | GhostLands)
            }
            _ => true,
        }
    }

    fn typical_faults(&self) -> &'static [Fault] {
        use Fault::*;
        match self.focus {
            Focus::Ballots | Focus::Sharing | Focus::Index => &[
                SlowIo,
                NearTimeout,
                LateWrite,
                LateWrite,
                LateAnswer,
                IoError,
                LostAnswer,
                LostAnswer,
                SplitRead,
                Torn,
                ExitMidRequest,
                ExitHolding,
            ],
            Focus::Takeover => &[GhostLands, LateWrite, LateAnswer, SlowIo, IoError, SlowDeath, Drift, WallClockStep],
            Focus::Fencing => &[IgnoreTerm, IgnoreTerm, SlowDeath, SlowDeath, HangUp, WdmdStall, Used, WallClockStep],
            Focus::Membership | Focus::OneHostId => {
                &[Leave, Leave, SlowIo, LateAnswer, LateWrite, LostAnswer, IoError, TaskStall, DaemonStall, Shutdown]
            }
            Focus::Requests | Focus::Messages => &[IoError, LostAnswer, SlowIo, TaskStall, ExitHolding, IgnoreTerm],
            _ => &[CutLink, Confirm, CrashVm, MigrateVm, SuspendVm, DelayMessages, LoseAnswers, RepeatOrders, CutOne],
        }
    }
}
