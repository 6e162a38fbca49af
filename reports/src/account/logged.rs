//! Puts the lines of real logs into the account of an incident's replay. A replay is a simulation, so its times can be
//! off by some seconds. Where a line of a log shows the same event as a fact of the replay, the fact takes the line's
//! time and cites it. So no event appears twice, and each time says where it is from.

use super::facts::{Fact, Kind};
use super::observer::RunRecord;
use super::{Account, SECOND, Subject, outage};
use inputs::excerpt::Sign;
use model::Instant;
use model::setup::Host;
use scenarios::Case;

/// A fact and a line show the same event only if they are at most this far apart.
const NEAR: u64 = 5 * SECOND;

/// A line of a real log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LogLine {
    /// Its time, in seconds since a midnight.
    pub time: u64,
    /// The host that wrote it. `None`: unknown.
    pub host: Option<Host>,
    /// What it shows.
    pub sign: Sign,
    /// The virtual machine whose process it names. `None`: it names none, or no file says which machine that is.
    pub machine: Option<Subject>,
    /// Its meaning, as a sentence.
    pub text: String,
    /// The file and the number of the line.
    pub place: String,
}

impl LogLine {
    /// Whether a fact is of the same host, machine and kind.
    fn shows(&self, fact: &Fact) -> bool {
        let is_same_kind = match self.sign {
            Sign::Started => fact.kind == Kind::DaemonStarted,
            Sign::Joins(_) => fact.kind == Kind::Joined,
            Sign::Asks(_) => fact.kind == Kind::Asked,
            Sign::RenewalFailed => fact.kind == Kind::FailedIo,
            Sign::Lost => fact.kind == Kind::LeasesLost,
            Sign::AskedToEnd(_) | Sign::Killed(_) => fact.kind == Kind::Signalled && fact.subject == self.machine,
            Sign::Ended(_) => fact.kind == Kind::MachineKilled && fact.subject == self.machine,
            Sign::Answered => fact.kind == Kind::Repaired,
            _ => false,
        };
        is_same_kind && self.host.is_some() && fact.host == self.host
    }
}

impl Account {
    /// Gives each fact that a line shows the time and the place of that line. Returns the other lines. A line that fits
    /// several facts counts for none.
    pub fn cite<'a>(&mut self, case: &Case<'_>, lines: &'a [LogLine]) -> Vec<&'a LogLine> {
        if lines.is_empty() {
            return Vec::new();
        }
        // Single I/Os are the simulator's choice. Of the facts of their kind, only a failed renewal has a reason.
        self.facts.retain(|fact| fact.kind != Kind::FailedIo || !fact.detail.is_empty());
        let others = lines.iter().filter(|line| self.cite_line(line).is_none()).collect();
        self.facts.sort_by_key(|fact| fact.at);
        self.finding.steps.sort_by_key(|step| step.at);
        // Without a violation, the lead states downtimes. They must agree with the new times.
        if self.verdict.holds() {
            let (facts, spans) = (self.facts.clone(), self.spans.clone());
            self.finding = outage::finding(
                case,
                &RunRecord {
                    is_minimal: false,
                    odd_ios: Vec::new(),
                    requests: Vec::new(),
                    total_outages: Default::default(),
                    ballots: Default::default(),
                    clock: self.clock,
                    facts,
                    spans,
                    end: self.end,
                    healed_at: None,
                    harm: Default::default(),
                },
            );
        }
        others
    }

    /// Moves the one fact that a line shows to the time of that line. `None`: there is no such fact.
    fn cite_line(&mut self, line: &LogLine) -> Option<()> {
        let at = self.clock.moment(line.time)?;
        let is_same = |fact: &&mut Fact| fact.logged.is_none() && fact.at.0.abs_diff(at.0) <= NEAR && line.shows(fact);
        let mut same = self.facts.iter_mut().filter(is_same);
        let (Some(fact), None) = (same.next(), same.next()) else { return None };
        let replayed = fact.clone();
        (fact.at, fact.logged) = (at, Some(line.place.clone()));
        self.finding.steps.iter_mut().filter(|step| **step == replayed).for_each(|step| step.clone_from(fact));
        // The host's other facts and states move along if the fact passes them, so that the order stays. A violation is
        // only replayed, and keeps its times.
        if self.verdict.holds() {
            let passed = replayed.at.min(at)..=replayed.at.max(at);
            let moved = |moment: Instant| if passed.contains(&moment) { at } else { moment };
            for other in self.facts.iter_mut().filter(|other| other.host == line.host && other.logged.is_none()) {
                other.at = moved(other.at);
            }
            for span in self.spans.iter_mut().filter(|span| Some(span.host) == line.host) {
                (span.from, span.to) = (moved(span.from), moved(span.to));
            }
        }
        Some(())
    }
}
