//! Draws what only the scenarios for sanlock 5 have: upgrades, dead marks and split reads.
//!
//! Nothing here draws a number for a scenario in the format of sanlock 3, so those stay as they are.

use super::Author;
use super::dice::SECOND;
use super::focus::Focus;
use super::leases::Leases;
use super::mishaps::When;

impl Author<'_> {
    /// Adds the events that only sanlock 5 has.
    pub(super) fn add_events_of_sanlock_5(&mut self) {
        let (dice, cluster) = (self.dice, self.cluster);
        if cluster.leases == Leases::Sanlock3 || self.focus.has_vms() {
            return;
        }
        let host = dice.among(&cluster.hosts);
        let when = self.draw_moment(dice.word("join grant renewal"), host);
        if cluster.leases == Leases::Upgraded {
            self.add(when.on(host, "upgrade"));
            self.add_mishap(when.later(1), host, dice.word("shutdown shutdown power-loss kill-daemon"));
            return;
        }
        // Leases without a timeout are made for outages that last longer than a takeover would.
        if !cluster.leases.have_timeout() && !dice.one_in(3) {
            let outage = When::first("grant", host).on(host, "cut").text("state", dice.word("hung failing"));
            self.add(outage.time("lasts", 2 * cluster.dead_age(cluster.slowest())));
        }
        if cluster.leases.are_caw() && cluster.highest_id() > 1 && dice.one_in(3) {
            // The cut lies between the leader and the last host's block, which is in the sector after its host id.
            let (early, late) = (cluster.few_ios(dice), cluster.latency * dice.between(4, 12));
            let (head, tail) = if dice.one_in(4) { (early, late) } else { (late, early) };
            let read = when.on(host, "io").text("io", "read").text("area", "leader");
            let read = read.with("cut", dice.between(1, cluster.highest_id() + 1));
            self.add(read.time("effect", head).time("tail", tail).time("answer", late));
        }
        // A classic mark is a plain write, which may land after the host is back: see `late-dead-mark`.
        if cluster.leases.are_caw() && self.focus != Focus::OneHostId && dice.one_in(4) {
            self.add(when.on(host, "power-loss").time("lasts", cluster.long_time(dice, host)));
            let is_down = When::first("down", host).later(2 * SECOND + cluster.short_time(dice, host));
            let mark = is_down.on(cluster.other_than(dice, host), "mark-dead").text("dead", host.label);
            self.add(mark.maybe_text("lockspace", self.draw_lockspace()).maybe("generation", dice.rarely(4, &[1])));
        }
    }
}
