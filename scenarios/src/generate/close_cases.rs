//! Draws *close cases*: small scenarios in which things repeat, nearly coincide, or follow each other at once.
//!
//! Independent draws seldom make the same request twice, or bring a host back before another has noticed its absence. A
//! close case has much of that in a short run, and hardly any other fault. So a few of them also test a real daemon.
//! `edges.rs` draws their names and numbers.

use super::Author;
use super::cluster::{Cluster, Host, Resource};
use super::dice::{Dice, SECOND};
use super::draft::{Draft, Table};
use super::focus::Focus;
use super::leases::Leases;
use super::mishaps::When;

/// One seed in so many draws a close case, from `FIRST_SEED` on.
const SHARE: u64 = 7;
const FIRST_SEED: u64 = 2;
/// They take turns, so that any few close cases have all of them.
const TURNS: [Focus; 6] =
    [Focus::Repetitions, Focus::Return, Focus::Namesakes, Focus::Limits, Focus::Repetitions, Focus::Limits];

/// Returns the seeds that draw close cases, in ascending order.
pub fn close_case_seeds() -> impl Iterator<Item = u64> {
    (FIRST_SEED..).step_by(SHARE as usize)
}

/// Returns the tables and the title of the scenario of a seed. `None`: this seed draws no close case.
pub(super) fn draw(seed: u64, is_for_real_programs: bool, is_for_sanlock_5: bool) -> Option<(Draft, &'static str)> {
    if seed % SHARE != FIRST_SEED {
        return None;
    }
    let dice =
        &Dice::for_purpose(seed, if is_for_sanlock_5 { "generated close case 5" } else { "generated close case" });
    let focus = TURNS[(seed / SHARE % TURNS.len() as u64) as usize];
    let leases = match is_for_sanlock_5 {
        false => Leases::Sanlock3,
        // Without a timeout, no host takes over a host id or a lease of a silent host.
        true => Leases::Sanlock5 {
            caw: !dice.one_in(4),
            timeout: matches!(focus, Focus::Namesakes | Focus::Limits) || !dice.one_in(3),
        },
    };
    let mut draft = Draft::default();
    let cluster = Cluster::draw_at_edges(dice, focus, leases, is_for_real_programs, &mut draft);
    let mut author = Author { dice, focus, cluster: &cluster, draft, heals: focus.may_heal(), orphans: false };
    author.write();
    Some((author.draft, focus.title()))
}

impl Author<'_> {
    /// Writes the workload, the script and the end of the run.
    pub(super) fn write_close_case(&mut self) {
        let (dice, cluster) = (self.dice, self.cluster);
        let workload = Table::new("[workload]")
            .with("processes", cluster.processes)
            .text("connection", dice.word("second registered"))
            .time("rejoin", dice.pick(&[0, 500, SECOND]))
            .time("reboot", SECOND)
            .time("term_exit", dice.pick(&[0, 10, SECOND]))
            .time("orphan_exit", dice.pick(&[0, cluster.dead_age(cluster.slowest()) + SECOND]))
            .time("inquire", if cluster.may_inquire() { cluster.slowest().n() } else { 0 });
        self.add(workload);
        self.add(Table::new("[faults]").times("latency", cluster.latency.div_ceil(10), cluster.latency));
        let length = match self.focus {
            Focus::Repetitions => self.add_repetitions(),
            Focus::Return => self.add_returns(),
            Focus::Namesakes => self.add_namesakes(),
            _ => self.add_faults_in_succession(),
        };
        let duration = (cluster.joined() + length).next_multiple_of(SECOND);
        if cluster.processes > 0 {
            // The first owner keeps its lease, and the other hosts ask again and again.
            self.set_time_of_workload("hold", duration);
            self.set_time_of_workload("retry", length / 12);
            self.draft.set("[workload]", "zero_hold_one_in", 0);
            self.draft.set("[workload]", "shared_one_in", dice.pick(&[0, 0, 2]));
        }
        let heals = self.heals && dice.one_in(2);
        self.add(Table::new("[run]").time("duration", duration).maybe("heal", (!heals).then_some(false)));
        // Equal host ids break assumption A9, but `hardened` is built to keep such hosts apart.
        self.add(Table::new("[expect]").flag("beyond", cluster.has_twins()));
    }

    fn set_time_of_workload(&mut self, key: &str, millis: u64) {
        self.draft.set("[workload]", key, format_args!("\"{}\"", super::draft::duration(millis)));
    }

    /// Returns the time within which a request for a free lease is answered.
    fn time_of_answer(&self) -> u64 {
        12 * self.cluster.latency
    }

    /// Begins the request of a process about a resource.
    fn request(&self, when: When, (host, process): (&Host, u64), verb: &str, resource: &Resource) -> Table {
        when.on(host, verb).with("process", process).text("resource", self.cluster.resource_key(resource))
    }

    /// Adds steps of two processes and the administrator of the first host. After some of them, the second host tries
    /// the lease. Returns for how many milliseconds things happen.
    fn add_repetitions(&mut self) -> u64 {
        let (dice, cluster) = (self.dice, self.cluster);
        let (host, other, answered) = (&cluster.hosts[0], &cluster.hosts[1], self.time_of_answer());
        // By then each host has seen the other renew, so that a refusal needs no wait.
        let joined = When { nth: cluster.lockspaces.len() as u64, ..When::first("join", host) };
        let mut when = joined.later(2 * host.n() + 2 * SECOND);
        for (host, process) in [(host, 0), (host, 1), (other, 0)] {
            self.add(when.on(host, "spawn").with("process", process));
        }
        let (mut resource, mut asked) = (&cluster.resources[0], Vec::new());
        for _ in 0..dice.between(8, 24) {
            when = when.later(answered);
            if dice.one_in(2) {
                resource = dice.among(&cluster.resources);
            }
            let process = dice.between(0, 1);
            let hold = (process, cluster.resource_key(resource));
            let verb = dice.word(match asked.contains(&hold) {
                _ if dice.one_in(5) => {
                    "exit exit administer administer administer edge edge fail inquire release convert"
                }
                false => "acquire",
                true => {
                    "release release release convert convert set-lvb set-lvb get-lvb inquire acquire rename hang-up"
                }
            });
            asked.retain(|it| {
                !(matches!(verb, "exit" | "hang-up") && it.0 == process || verb == "release" && *it == hold)
            });
            if verb == "acquire" {
                asked.push(hold);
            }

            let step = self.draw_step(when, process, verb, resource);
            self.add(step.clone());
            if dice.one_in(3) {
                // The same again: before the answer or after it, and from the same process or from the other.
                when = when.later(dice.pick(&[1, answered, answered, answered]));
                let is_swapped = step.get("process").is_some() && dice.one_in(3);
                self.add(step.time("at", when.at).maybe("process", is_swapped.then_some(1 - process)));
            }
            if matches!(verb, "exit" | "hang-up") {
                when = when.later(answered);
                self.add(when.on(host, "exit").with("process", process));
                (0..2).for_each(|process| self.add(when.later(1).on(host, "spawn").with("process", process)));
            }
            if dice.one_in(3) {
                when = when.later(dice.pick(&[1, answered, answered, answered]));
                let acquire = self.request(when, (other, 0), "acquire-on", resource).flag("lvb", true);
                self.add(acquire.text("mode", dice.word("shared exclusive")));
                for verb in ["get-lvb", "release"] {
                    when = when.later(answered);
                    self.add(self.request(when, (other, 0), verb, resource));
                }
            }
        }
        // Requests and events reach the other host with the next renewals.
        when.at + 4 * host.n()
    }

    /// Draws the event of one of those steps.
    fn draw_step(&mut self, when: When, process: u64, verb: &str, resource: &Resource) -> Table {
        let (dice, host) = (self.dice, &self.cluster.hosts[0]);
        match verb {
            "acquire" if dice.one_in(4) => self.client_request(when, host, process, "acquire-on", resource),
            "acquire" => self
                .request(when, (host, process), "acquire-on", resource)
                .text("mode", dice.word("shared exclusive"))
                .flag("lvb", dice.one_in(2))
                .flag("persistent", dice.one_in(6))
                .maybe_text("orphan", dice.one_in(4).then_some("adopted")),
            "inquire" if !self.cluster.may_inquire() => self.request(when, (host, process), "get-lvb", resource),
            "administer" => {
                let verbs = "request request set-event set-event examine owners hosts read join join-as leave-unused";
                let verb = if self.cluster.indices > 0 && dice.one_in(2) { "index" } else { dice.word(verbs) };
                let event = self.administrator_request(when, host, verb);
                event.maybe("event", dice.rarely(2, &[0, 1 << 32, i64::MAX]).filter(|_| verb == "set-event"))
            }
            "edge" => self.draw_request_at_edge(when, resource),
            "fail" => {
                let (io, outcome) = dice.pick(&[("read", "io-error"), ("write", "io-error"), ("write", "lost-answer")]);
                let event = when.on(host, "io").text("io", io).text("area", dice.word("leader block"));
                event.maybe("skip", dice.rarely(2, &[1, 2])).text("outcome", outcome)
            }
            _ => self.client_request(when, host, process, verb, resource),
        }
    }

    /// Draws a request of the administrator with a value that is just valid, or just not.
    fn draw_request_at_edge(&self, when: When, resource: &Resource) -> Table {
        let (dice, cluster) = (self.dice, self.cluster);
        let (host, lockspace) = (&cluster.hosts[0], cluster.lockspaces[resource.lockspace]);
        let (id, no_id) = (dice.pick(&[0, 1, cluster.max_id, cluster.max_id + 1]), dice.pick(&[0, cluster.max_id + 1]));
        if cluster.indices > 0 {
            let event = when.on(host, "index").text("operation", dice.word("delete lookup add remove"));
            let offset = 8 * cluster.sizes.1 + dice.pick(&[0, 1, cluster.sizes.0]);
            return event.maybe_text("name", dice.rarely(2, &["V1"])).with("offset", offset);
        }
        let request = match dice.between(0, if cluster.leases == Leases::Sanlock3 { 2 } else { 3 }) {
            0 => format!("read {lockspace} {id}"),
            1 => format!("set-event {lockspace} {id} 0 1 0"),
            2 => format!("owners {lockspace} {} sizes {}", resource.name, dice.pick(&["512 1048576", "4096 1048576"])),
            _ => format!("mark-dead {lockspace} {no_id} 1"),
        };
        when.event().text("do", format_args!("{} agent {request}", host.label))
    }

    /// Lets the first host go and come back at once, several times. After each return, it takes leases, and the second
    /// host asks for them. Or it asks for those of the second host. Returns for how many milliseconds things happen.
    fn add_returns(&mut self) -> u64 {
        let (dice, cluster) = (self.dice, self.cluster);
        let (host, other, answered) = (&cluster.hosts[0], &cluster.hosts[1], self.time_of_answer());
        let (returns, renewal) = (dice.between(2, 3), 2 * host.n() + SECOND);
        let processes = 0..cluster.resources.len() as u64;
        // The other host has just scanned the hosts, and has seen this one renew.
        let mut leaves = When { nth: 2, ..When::first("renewal", other) }.later(SECOND + answered);
        for process in processes.clone() {
            self.add(When::first("join", other).on(other, "spawn").with("process", process));
        }
        for nth in 1..=returns + 1 {
            // A real daemon needs up to a second more until it uses the lockspace.
            let joined = When { nth, ..When::first("join", host) }.later(SECOND);
            for (process, resource) in processes.clone().zip(&cluster.resources) {
                // Processes of the earlier instances may still exist.
                let own = (nth - 1) * processes.end + process;
                self.add(joined.on(host, "spawn").with("process", own));
                // A lease that the host does not take again must be free, because its earlier instance is over.
                let (back, stayed) = ((host, own), (other, process));
                let orders: [&[(&Host, u64)]; 4] = [&[back, stayed], &[back, stayed], &[stayed, back], &[stayed]];
                let order = if nth == 1 { &orders[0][..1] } else { dice.pick(&orders) };
                let modes = dice.pick(&[["shared", "exclusive"], ["exclusive", dice.word("shared exclusive")]]);
                let mut when = joined.later(1);
                for (asker, mode) in order.iter().zip(modes) {
                    let acquire = self.request(when, *asker, "acquire-on", resource);
                    self.add(acquire.text("mode", mode).flag("nowait", dice.one_in(4)));
                    when = when.later(answered);
                }
                if nth > 1 {
                    self.add(self.request(when.later(renewal), stayed, "release", resource));
                }
            }
            if nth > 1 {
                leaves = joined.later(renewal + 3 * answered + 1);
            }
            if nth <= returns {
                let verb = dice.word("power-loss power-loss shutdown leave");
                let lasts = (verb != "leave").then(|| dice.pick(&[1, SECOND]));
                self.add(leaves.on(host, verb).flag("force", verb == "shutdown").maybe_time("lasts", lasts));
                if cluster.leases.are_caw() && (verb, lasts) == ("power-loss", Some(SECOND)) {
                    self.add_dead_mark(leaves.later(1), nth);
                }
            }
        }
        2 * other.n() + returns * (2 * renewal + 3 * answered + 6 * SECOND)
    }

    /// Lets the second host mark the first one dead, which is off after so many `joins`. The mark may name a generation
    /// next to the true one.
    fn add_dead_mark(&mut self, when: When, joins: u64) {
        let (dice, cluster) = (self.dice, self.cluster);
        let (dead, other) = (&cluster.hosts[0], &cluster.hosts[1]);
        let mark = when.on(other, "mark-dead").text("dead", dead.label);
        self.add(match dice.pick(&[None, None, Some(0), Some(joins - 1), Some(joins + 1), Some(1 << 60)]) {
            // Only a line can leave the generation to the daemon.
            Some(0) => {
                let request = format!("mark-dead {} {} 0", cluster.lockspaces[0], dead.ids[0]);
                when.event().text("do", format_args!("{} agent {request}", other.label))
            }
            generation => mark.maybe("generation", generation),
        });
    }

    /// Adds the records of namesakes to the host ids that no two hosts share. Returns for how many milliseconds things
    /// happen: mostly not until these records have expired.
    fn add_namesakes(&mut self) -> u64 {
        let (dice, cluster) = (self.dice, self.cluster);
        for host in &cluster.hosts[if cluster.has_twins() { 2 } else { 0 }..] {
            for lockspace in 0..cluster.lockspaces.len() {
                self.add(cluster.draw_record_of_namesake(dice, host, lockspace));
            }
        }
        if dice.one_in(2) {
            self.add(cluster.draw_record_of_stranger(dice));
        }
        let host = cluster.slowest();
        dice.pick(&[0, 0, cluster.dead_age(host) + 12 * host.n()]) + 6 * host.n()
    }

    /// Adds a fault of the owner, and others that each begin in the instant after the last has ended. Returns for how
    /// many milliseconds things happen.
    fn add_faults_in_succession(&mut self) -> u64 {
        let (dice, cluster) = (self.dice, self.cluster);
        let (owner, contender) = (&cluster.hosts[0], &cluster.hosts[1]);
        let first = self.draw_moment(dice.word("grant renewal renewal"), owner);
        let lasts = match dice.between(0, 9) {
            0 => self.add_child(first, owner),
            1 => {
                self.add(first.on(owner, "power-loss").time("lasts", SECOND));
                self.add(first.later(1).on(owner, "reinstall").text("name", cluster.draw_new_name(dice, owner)));
                SECOND
            }
            _ => {
                let verb = dice.word("cut cut kill-daemon kill-daemon power-loss stall stall writes-fail");
                self.add_mishap(first, owner, verb)
            }
        };
        // The succession follows that fault, or begins during it.
        let (mut when, host) = match dice.between(0, 3) {
            0 => (first.later(lasts).next_instant(), owner),
            1 => (When::first("wait", contender).later(cluster.few_ios(dice)), contender),
            _ => (first.later(cluster.any_time(dice, owner).min(lasts)), owner),
        };
        let mut verb = dice.word("stall stall stall-wdmd stall-wdmd pause-host cut io");
        for _ in 0..dice.between(2, 3) {
            when = when.later(self.add_mishap(when, host, verb)).next_instant();
            // The same again, or the end of what has just come back.
            verb = match verb {
                _ if dice.one_in(4) => verb,
                "stall-wdmd" | "pause-host" if dice.one_in(2) => "kill-wdmd",
                _ => dice.word("kill-daemon kill-daemon kill-wdmd power-loss leave shutdown stall cut any"),
            };
        }
        // A conversion that is under way when the lockspace fails, or that begins then.
        if dice.one_in(3) {
            let failing = dice.pick(&[first.later(cluster.any_time(dice, owner)), When::first("killing", owner)]);
            self.add(failing.on(owner, "convert").text("mode", dice.word("shared shared exclusive")));
            self.add(Table::new("[faults.ignore-term]").with("one_in", 1));
        }
        if dice.one_in(2) {
            self.add(Table::new("[faults.slow-death]").with("one_in", 1).time("lasts", cluster.dead_age(owner)));
        }
        2 * owner.n() + first.at + cluster.dead_age(owner) + 6 * cluster.slowest().n()
    }

    /// Lets a process of the owner leave its persistent lease to a child, and cuts the owner's path. Returns how long
    /// that lasts.
    fn add_child(&mut self, when: When, owner: &Host) -> u64 {
        let cluster = self.cluster;
        let (process, answered) = (cluster.processes, self.time_of_answer());
        // The fault model demands this declaration, and a daemon refuses it until it has listed the lockspace.
        let declared = When::first("join", owner).later(SECOND);
        self.add(declared.on(owner, "config").text("setting", "used-by-orphans"));
        self.add(declared.on(owner, "spawn").with("process", process));
        let acquire = self.request(declared.later(1), (owner, process), "acquire-on", &cluster.resources[0]);
        self.add(acquire.flag("persistent", true));
        // The lockspace may be listed between the first declaration and the acquire.
        self.add(declared.later(2).on(owner, "config").text("setting", "used-by-orphans"));
        self.add(declared.later(answered).on(owner, "leave-child").with("process", process));
        // Only a reset frees such a lockspace.
        self.heals = false;
        self.add_mishap(when.later(SECOND + answered), owner, "cut")
    }
}
