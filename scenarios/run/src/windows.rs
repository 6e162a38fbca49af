//! Computes the *window* of a virtual machine: the least and the most time for which it may be down after the loss of
//! its host or storage. The window follows from a formula in the scenario and from the settings of a run.
//!
//! The times are those that sanlock and oVirt document. They are not taken from the simulated engine or manager, so a
//! bug there shows as a downtime outside the window.

use model::setup::HostSetup;
use scenario_file::formula::{Formula, Operator, Polls, Term, Timer, term_of, text_of};
use scenario_file::lvm::VolumePlan;
use scenario_file::random::Range;
use scenario_file::scenario::Scenario;
use scenario_file::timers::{
    AGENT_START, GRACE_OF_SPM, GRACE_PER_VM, LVM_WORK, NEXT_TRY, NO_ROUTE, PERIOD, SECOND, VM_START,
};
use scenario_file::vms::VmPlan;
use std::ops::{Add, Mul, Sub};

/// The shortest and the longest time, in microseconds. Both may be negative within a formula.
#[derive(Clone, Copy)]
struct Span(i64, i64);

impl Span {
    const fn of(range: Range) -> Span {
        Span(range.low as i64, range.high as i64)
    }

    const fn exactly(micros: u64) -> Span {
        Span::of(Range::exactly(micros))
    }

    /// Returns the span from zero to the longest time: any moment within it.
    const fn or_less(self) -> Span {
        Span(0, self.1)
    }

    /// Returns the smallest span that covers this span and `other`.
    fn or(self, other: Span) -> Span {
        Span(self.0.min(other.0), self.1.max(other.1))
    }

    /// Describes the span in rounded seconds: `5 s`, or `5 s to 20 s`. Negative times count as zero.
    fn describe(self) -> String {
        let [low, high] = [self.0, self.1].map(|micros| (micros.max(0) as u64 + SECOND / 2) / SECOND);
        if low == high { format!("{low} s") } else { format!("{low} s to {high} s") }
    }
}

impl Add for Span {
    type Output = Span;
    fn add(self, other: Span) -> Span {
        Span(self.0.saturating_add(other.0), self.1.saturating_add(other.1))
    }
}

impl Sub for Span {
    type Output = Span;
    /// Returns the span of all differences: from the shortest time minus the longest of `other`, to the longest time
    /// minus the shortest of `other`.
    fn sub(self, other: Span) -> Span {
        Span(self.0.saturating_sub(other.1), self.1.saturating_sub(other.0))
    }
}

impl Mul<u64> for Span {
    type Output = Span;
    fn mul(self, times: u64) -> Span {
        Span(self.0.saturating_mul(times as i64), self.1.saturating_mul(times as i64))
    }
}

/// sanlock counts whole seconds, and looks once a second.
const TICK: Span = Span(0, SECOND as i64);

/// The settings that decide how long a machine is down.
pub(crate) struct Timers<'a> {
    pub(crate) scenario: &'a Scenario,
    /// The hosts, with the values that the seed has drawn.
    pub(crate) hosts: &'a [HostSetup],
    pub(crate) subject: SubjectPlan<'a>,
}

/// What the timers need to know about a machine or a volume.
pub(crate) struct SubjectPlan<'a> {
    name: &'a str,
    /// The indices of its first host and of its storage.
    on: u8,
    storage: u8,
    has_lease: bool,
    back: Option<Range>,
    formula: Option<&'a Formula>,
}

impl<'a> From<&'a VmPlan> for SubjectPlan<'a> {
    fn from(VmPlan { name, on, storage, lease, back, formula, .. }: &'a VmPlan) -> Self {
        SubjectPlan {
            name,
            on: *on,
            storage: *storage,
            has_lease: lease.is_some(),
            back: *back,
            formula: formula.as_ref(),
        }
    }
}

impl<'a> From<&'a VolumePlan> for SubjectPlan<'a> {
    fn from(VolumePlan { name, on, storage, back, formula, .. }: &'a VolumePlan) -> Self {
        SubjectPlan {
            name,
            on: on.unwrap_or(0),
            storage: *storage,
            has_lease: true,
            back: *back,
            formula: formula.as_ref(),
        }
    }
}

impl Timers<'_> {
    /// Returns the least and the most downtime of the machine in microseconds, from its formula or else from its fixed
    /// range. `None`: the scenario does not limit it.
    pub(crate) fn window(&self) -> Option<(u64, u64)> {
        let computed = self.subject.formula.map(|formula| self.evaluate(formula));
        computed.or(self.subject.back.map(Span::of)).map(|Span(low, high)| (low.max(0) as u64, high.max(0) as u64))
    }

    /// Returns one sentence with the window, its formula, and the value of each timer in it. `None`: the machine has no
    /// formula.
    pub(crate) fn explanation(&self) -> Option<String> {
        let formula = self.subject.formula?;
        // Walk the formula from left to right, and collect the value of each timer once.
        let (mut unvisited, mut values) = (vec![formula], Vec::new());
        while let Some(part) = unvisited.pop() {
            match term_of(part) {
                Term::Duration(_) => {}
                Term::Times(_, inner) => unvisited.push(inner),
                Term::Pair(_, pair) => unvisited.extend(pair.iter().rev()),
                Term::Timer(_) | Term::Polls(..) => {
                    let text = format!("; {} is {}", text_of(part), self.evaluate(part).describe());
                    // If the formula is a single timer, the sentence has its value already.
                    if part != formula && !values.contains(&text) {
                        values.push(text);
                    }
                }
            }
        }
        Some(format!(
            "{} may be down for {}, which is {}{}.",
            self.subject.name,
            self.evaluate(formula).describe(),
            text_of(formula),
            values.concat()
        ))
    }

    /// Computes the shortest and the longest time that a formula can stand for.
    fn evaluate(&self, formula: &Formula) -> Span {
        match term_of(formula) {
            Term::Duration(range) => Span::of(*range),
            Term::Timer(timer) => self.timer_span(*timer),
            Term::Polls(polls, fails) => self.polls_span(*polls, self.evaluate(fails)),
            Term::Times(times, inner) => self.evaluate(inner) * u64::from(*times),
            Term::Pair(operator, pair) => {
                let [left, right] = pair.each_ref().map(|part| self.evaluate(part));
                match operator {
                    Operator::Plus => left + right,
                    Operator::Minus => left - right,
                    Operator::Or => left.or(right),
                    Operator::Min => Span(left.0.min(right.0), left.1.min(right.1)),
                    Operator::Max => Span(left.0.max(right.0), left.1.max(right.1)),
                }
            }
        }
    }

    /// Returns the span from the smallest to the largest value of a setting on any host. `seconds` reads the setting
    /// from one host, in seconds.
    fn of_hosts(&self, seconds: impl Fn(&HostSetup) -> u64) -> Span {
        self.hosts.iter().map(|host| Span::exactly(seconds(host) * SECOND)).reduce(Span::or).unwrap_or(Span(0, 0))
    }

    /// Returns the shortest and the longest time of a timer under the settings of this run. Spans do not cancel: `x - x`
    /// widens a span in both directions.
    fn timer_span(&self, timer: Timer) -> Span {
        let (workload, manager) = (&self.scenario.workload, &self.scenario.manager);
        let (settings, span) = (manager.settings, |timer| self.timer_span(timer));
        match timer {
            Timer::IoTimeout => {
                self.of_hosts(|host| host.memberships.first().map_or(0, |member| member.io_timeout.into()))
            }
            Timer::Watchdog => self.of_hosts(|host| host.config.parameters.watchdog_fire_timeout),
            Timer::KillGrace => self.of_hosts(|host| host.config.parameters.kill_grace),
            Timer::Latency => Span::of(self.scenario.latency),
            // The age of the last renewal at the loss. A host renews every 2 io_timeouts, with a read and a write.
            Timer::Renewal => (span(Timer::IoTimeout) * 2 + span(Timer::Latency) * 2 + TICK).or_less(),
            // A lockspace fails 8 io_timeouts after its last renewal, give or take a tick.
            Timer::Expiry => span(Timer::IoTimeout) * 8 - span(Timer::Renewal) - TICK + TICK,
            // The watchdog counts from wdmd's last ping, which is up to one test before the expiry.
            Timer::Reset => {
                span(Timer::Expiry) + span(Timer::Watchdog) - self.of_hosts(|host| host.test_interval).or_less()
            }
            // The other host sees the last renewal only with its own next one.
            Timer::Takeover => {
                span(Timer::Expiry) + span(Timer::Watchdog) + span(Timer::Renewal) + TICK * 2 + span(Timer::Acquire)
            }
            // A read, two phases with a write and a read each, and the commit. A former owner costs two more reads.
            Timer::Acquire if self.subject.has_lease => span(Timer::Latency) * 6 + span(Timer::Latency).or_less() * 2,
            Timer::Acquire => Span(0, 0),
            // The other host sees the last renewal with its own next one, and judges it only after another.
            Timer::Failed => span(Timer::Expiry) + span(Timer::Renewal) * 2 + TICK * 2,
            // An attempt that has just failed, the pause, and one that fences, with the lock of the metadata each time.
            Timer::Lvchange => {
                let attempts = Span::of(workload.retry) + span(Timer::Latency) * 70 + TICK * 3;
                Span::of(LVM_WORK) + attempts.or_less()
            }
            Timer::Join => Span::of(workload.rejoin) + span(Timer::Latency) * 2,
            Timer::Boot => Span::of(workload.reboot),
            Timer::TermExit => Span::of(workload.term_exit),
            Timer::KillExit => Span::of(workload.kill_exit),
            Timer::FailsAfter => Span::of(self.scenario.storages[usize::from(self.subject.storage)].gives_up),
            Timer::Check => Span::exactly(PERIOD).or_less(),
            // A stopped machine may wait for 8 io_timeouts, and the agent destroys it up to half of that later.
            Timer::Destroy => (span(Timer::IoTimeout) * 8).or(span(Timer::IoTimeout) * 12),
            Timer::AgentStart => Span::of(AGENT_START),
            Timer::Poll => Span::exactly(settings.poll).or_less(),
            Timer::NoRoute => manager.poll_fails.map_or(Span::exactly(NO_ROUTE), Span::of),
            Timer::NoAnswer => manager.poll_fails.map_or(Span::exactly(settings.unheard), Span::of),
            Timer::Start => Span::of(VM_START) + span(Timer::Acquire),
            Timer::Fence => Span::of(manager.takes),
            Timer::ShortPause => Span::exactly(settings.short_pause),
            Timer::AllPauses => {
                span(Timer::ShortPause) * (settings.short_tries - 1) + Span::exactly(settings.long_pause)
            }
            Timer::Blocked => Span::exactly(settings.blocked),
            Timer::Quiet => Span::exactly(settings.quiet),
            Timer::Reboot => Span::exactly(settings.reboot),
            // An agent reads the last block up to one loop before or after the loss. Seven loops are more than 60 s.
            Timer::StaleBlock => Span::exactly(7 * PERIOD) + span(Timer::Check) - span(Timer::Check),
            // The fencing policy counts from the last answer, which is up to one poll before the loss.
            Timer::Spared => Span::exactly(settings.renewed) - span(Timer::Poll),
        }
    }

    /// Returns the time until the manager of the machines takes the step that `polls` names: it gives the machine's
    /// host up as silent, or tries to start the machine elsewhere. Each poll of the host takes `fails` to fail. Counts
    /// from the loss of the host, which is up to one pause after its last answer.
    fn polls_span(&self, polls: Polls, fails: Span) -> Span {
        let settings = self.scenario.manager.settings;
        let vms = self.scenario.vms.iter().filter(|other| other.on == self.subject.on).count() as u64;
        let is_spm = self.scenario.pool.is_some_and(|pool| pool.on == self.subject.on);
        let grace = settings.grace + GRACE_PER_VM * vms + GRACE_OF_SPM * u64::from(is_spm);
        // One round is the pause before a poll, and the time until the poll fails.
        let round = Span::exactly(settings.poll) + Span(fails.0.max(0), fails.1.max(0));
        // The host is silent at the first failed poll at which its grace is over and enough polls have failed. If all
        // rounds have the same length, that poll is known exactly.
        let by_time = match round.0 == round.1 {
            true => round * grace.div_ceil(round.0 as u64),
            false => Span::exactly(grace) + round.or_less(),
        };
        let by_count = round * (settings.attempts + 1);
        let further_rounds = match polls {
            Polls::Silent => 0,
            Polls::FirstAttempt => settings.first_try - 1,
            Polls::SecondAttempt => settings.first_try - 1 + NEXT_TRY,
        };
        Span(by_time.0.max(by_count.0), by_time.1.max(by_count.1)) + round * further_rounds
            - self.timer_span(Timer::Poll)
    }
}
