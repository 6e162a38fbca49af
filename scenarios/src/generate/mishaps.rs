//! Draws *mishaps*: events that make one fault happen to a host at a moment that matters. Their *sequels* are further
//! mishaps during the recovery.

use super::Author;
use super::cluster::Host;
use super::dice::SECOND;
use super::draft::Table;
use super::focus::Focus;
use scenario_file::faults::{Fault, Trigger};

/// When an event happens: so many milliseconds after a moment.
#[derive(Clone, Copy)]
pub(super) struct When {
    pub(super) after: &'static str,
    /// The label of the host that has the moment. `None`: any.
    pub(super) of: Option<&'static str>,
    pub(super) nth: u64,
    pub(super) at: u64,
    /// So many microseconds later still.
    pub(super) micros: u64,
}

impl When {
    /// Returns the first such moment of a host.
    pub(super) fn first(after: &'static str, host: &Host) -> When {
        When { after, of: Some(host.label), nth: 1, at: 0, micros: 0 }
    }

    pub(super) fn later(self, millis: u64) -> When {
        When { at: self.at + millis, ..self }
    }

    /// Returns the next instant that a run has. What was held up until this one has not run by then.
    pub(super) fn next_instant(self) -> When {
        When { micros: self.micros + 1, ..self }
    }

    /// Begins an event at this time that needs no host.
    pub(super) fn event(self) -> Table {
        let event = Table::new("[[event]]").text("after", self.after).maybe_text("of", self.of);
        let event = event.maybe("nth", (self.nth > 1).then_some(self.nth));
        match self.micros {
            0 => event.maybe_time("at", (self.at > 0).then_some(self.at)),
            micros => event.text("at", format_args!("{}us", 1_000 * self.at + micros)),
        }
    }

    pub(super) fn on(self, host: &Host, verb: &str) -> Table {
        self.event().text("host", host.label).text("do", verb)
    }
}

impl Author<'_> {
    /// Adds a mishap of one host, and up to three sequels.
    pub(super) fn add_mishap_and_sequels(&mut self) {
        let (dice, cluster) = (self.dice, self.cluster);
        // Only the first host is sure to start at once.
        let victim = if dice.one_in(2) { &cluster.hosts[0] } else { dice.among(&cluster.hosts) };
        let moments = match self.focus {
            Focus::Takeover | Focus::Fencing => "grant grant grant renewal renewal chosen ballot test",
            Focus::Membership | Focus::OneHostId => "up up join join renewal renewal left",
            Focus::Pool => "spm-write spm-write vm-up renewal",
            _ if self.focus.has_vms() => "vm-up vm-up vm-up renewal ballot",
            _ => "ballot ballot chosen chosen grant release run renewal",
        };
        let first = self.draw_moment(dice.word(moments), victim);
        let verbs = match self.focus {
            Focus::Takeover => "power-loss power-loss cut cut kill-daemon pause-host stall writes-fail reinstall any",
            Focus::Fencing => "cut cut cut path-fails reads-fail writes-fail stall kill-daemon kill-wdmd leave any",
            Focus::Membership | Focus::OneHostId => "leave leave shutdown kill-daemon power-loss stall stall io io any",
            _ => "power-loss kill-daemon cut stall stall leave any any",
        };
        let lasts = self.add_mishap(first, victim, dice.word(verbs));
        for _ in 0..dice.pick(&[0, 1, 1, 2, 3]) {
            let (when, host) = self.draw_moment_of_recovery(first, lasts, victim);
            self.add_mishap(when, host, dice.word("io io stall stall cut power-loss kill-daemon leave any any"));
        }
    }

    /// Draws one of the first moments of a kind on a host, and a delay that leads into what follows that moment.
    pub(super) fn draw_moment(&self, after: &'static str, host: &Host) -> When {
        let (dice, cluster) = (self.dice, self.cluster);
        let nth = match after {
            "renewal" | "test" | "spm-write" => dice.between(1, 4),
            "ballot" | "chosen" | "grant" | "release" | "run" if self.focus.is_busy() => dice.between(1, 4),
            _ => 1,
        };
        let at = match after {
            // The steps of a join: its read, its write, the wait, and the confirming read.
            "up" | "left" => dice.pick(&[0, 0, host.n(), 2 * host.n(), 2 * cluster.slowest().n()]),
            "renewal" | "join" => dice.pick(&[0, 0, host.n(), 2 * host.n() - SECOND, 2 * host.n()]),
            "grant" | "vm-up" if !self.focus.is_busy() => dice.pick(&[0, SECOND, host.n(), 2 * host.n(), 4 * host.n()]),
            _ => 0,
        };
        When { nth, at: at + cluster.few_ios(dice), ..When::first(after, host) }
    }

    /// Draws a time and a host for a sequel of the mishap that `victim` has at `first`, and that lasts so long.
    pub(super) fn draw_moment_of_recovery<'a>(&self, first: When, lasts: u64, victim: &'a Host) -> (When, &'a Host)
    where
        Self: 'a,
    {
        let (dice, cluster) = (self.dice, self.cluster);
        let (other, soon) = (cluster.other_than(dice, victim), cluster.few_ios(dice));
        let either = dice.pick(&[victim, other]);
        let delay = dice.pick(&[soon, soon, cluster.short_time(dice, victim), cluster.long_time(dice, victim)]);
        match dice.between(0, 7) {
            // The first fault ends, or one of the protocol's limits passes.
            0 | 1 => (first.later(lasts + dice.pick(&[0, soon, dice.near(&[0, victim.n()])])), victim),
            2 => (first.later(cluster.any_time(dice, victim)), either),
            // The victim notices the fault, or comes back.
            3 | 4 => (When::first(dice.word("killing killing left down"), victim).later(delay), victim),
            5 => (When { nth: 2, ..self.draw_moment(dice.word("up join"), victim) }, either),
            // Another host takes over.
            6 => (When::first("wait", other).later(delay), either),
            _ => (When::first(dice.word("run ballot chosen grant"), other).later(soon), either),
        }
    }

    /// Adds the mishap `verb`, or with `any` a fault by the clock. Returns how long it lasts.
    pub(super) fn add_mishap(&mut self, when: When, host: &Host, verb: &str) -> u64 {
        let (dice, cluster) = (self.dice, self.cluster);
        let is_possible = |fault: &Fault| fault.trigger() == Trigger::Timed && self.allows(*fault);
        let is_any = verb == "any" || Fault::named(verb).is_some_and(|fault| !is_possible(&fault));
        let any = || dice.pick(&Fault::ALL.iter().copied().filter(is_possible).collect::<Vec<_>>()).id();
        let verb = if is_any { any() } else { verb };
        let is_long = matches!(self.focus, Focus::Takeover | Focus::Fencing | Focus::Limits) && !dice.one_in(4);
        let lasts = match is_long {
            true => dice.pick(&[1, 1, 1, 2]) * cluster.long_time(dice, host),
            false => cluster.any_time(dice, host),
        };

        let event = when.on(host, verb);
        // The same fault and its end as two events.
        let end = |verb| dice.one_in(4).then(|| when.later(lasts).on(host, verb));
        let (event, end) = match verb {
            "power-loss" => (event, end("power-on")),
            "kill-daemon" => (event, end("start-daemon")),
            "reinstall" => {
                self.add(when.on(host, "power-loss").time("lasts", lasts + 2));
                self.add(
                    when.later(1).on(host, verb).text("name", format_args!("{:.40}-new{}", host.name, host.label)),
                );
                return lasts;
            }
            "cut" => {
                let storage = (cluster.storages.len() > 1 && !dice.one_in(3)).then(|| dice.pick(&cluster.storages));
                let event = event.text("state", dice.word("hung hung hung failing gone"));
                (event.maybe_text("storage", storage), end("restore-path"))
            }
            "stall" => {
                let part = dice.word("main main lockspace lockspace worker resource daemon wdmd wdmd host");
                (event.text("part", part), end("resume").map(|end| end.text("part", part)))
            }
            "stop-process" if cluster.processes == 0 => return 0,
            "stop-process" => {
                let process = dice.between(0, cluster.processes - 1);
                (event.with("process", process), end("resume-process").map(|end| end.with("process", process)))
            }
            "drift" => (event.with("ppm", dice.pick(&[-200, 200])), None),
            "shutdown" => (event.flag("force", !dice.one_in(4)).flag("wait", dice.one_in(2)), None),
            "leave" => (event.maybe_text("lockspace", self.draw_lockspace()), None),
            "migrate-vm" => (event.text("to", cluster.other_than(dice, host).label), None),
            "io" => {
                self.add_io_outcome(when, host, dice.word("delta delta delta leader block any"));
                return lasts;
            }
            _ => (event, None),
        };
        let has_length = end.is_none() && Fault::named(verb).is_none_or(|fault| fault.usual_length().high > 0);
        self.add(event.maybe_time("lasts", has_length.then_some(lasts)));
        end.into_iter().for_each(|end| self.add(end));
        lasts
    }

    /// Adds outcomes for one to three I/Os of a host, around one of its acquires or releases.
    pub(super) fn add_io_outcomes(&mut self) {
        let dice = self.dice;
        let host = dice.among(&self.cluster.hosts);
        let when = self.draw_moment(dice.word("run ballot ballot chosen grant grant join"), host);
        let areas = if self.cluster.indices > 0 { "index index leader any" } else { "block block leader leader any" };
        (0..dice.pick(&[1, 1, 2, 3])).for_each(|_| self.add_io_outcome(when, host, dice.word(areas)));
    }

    /// Adds the outcome of one of the next I/Os of a host in an area.
    fn add_io_outcome(&mut self, when: When, host: &Host, area: &str) {
        let (dice, cluster) = (self.dice, self.cluster);
        let is_write = !dice.one_in(3);
        let event = when.on(host, "io").text("io", if is_write { "write" } else { "read" }).text("area", area);
        let event = event.maybe("skip", dice.rarely(2, &[1, 1, 2, 3]));
        let may_land_late = self.allows(Fault::LateWrite) || !is_write || matches!(area, "block" | "leader");
        if dice.one_in(2) {
            let answer = cluster.any_time(dice, host);
            let latest = if may_land_late { answer } else { answer.min(cluster.fastest().n() - 1) };
            return self.add(event.time("effect", dice.pick(&[0, latest, latest])).time("answer", answer));
        }
        // The usual length of `slow-io` is more than a short N.
        let is_possible = |fault: &Fault| self.allows(*fault) && (may_land_late || *fault != Fault::SlowIo);
        let mut faults =
            vec![Fault::IoError, Fault::IoError, if is_write { Fault::LostAnswer } else { Fault::ShortIo }];
        faults.extend_from_within(..);
        faults.extend(Fault::ALL.iter().copied().filter(|fault| fault.trigger() == Trigger::Io).filter(is_possible));
        self.add(event.text("outcome", dice.pick(&faults)));
    }

    /// Draws the value of the key `lockspace`. `None`: there is only one.
    pub(super) fn draw_lockspace(&self) -> Option<&'static str> {
        self.cluster.lockspace_key(self.dice.between(0, self.cluster.lockspaces.len() as u64 - 1) as usize)
    }
}
