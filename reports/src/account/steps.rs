//! Chooses the steps of a run's account: the facts that explain its finding.
//!
//! [`causes`] chooses by kind, host, subject and age, and [`add_faults`] adds the faults. Neither proves that a fact
//! was necessary: `leaselab shrink` removes the needless ones.

use super::facts::{Fact, Kind, Role};
use super::{Finding, SECOND, Subject};
use model::Instant;
use model::history::Property;
use model::setup::Host;
use text::number::counted;

/// A fact loses one point for each period of this length between it and the finding. A takeover with sanlock's defaults
/// takes about this long.
const AGE: u64 = 150 * SECOND;
/// A fact with fewer points is chosen only while fewer than two facts are chosen.
const WORTH: i64 = 5;
/// Up to this many faults all become steps, and so do the odd I/Os if they fit beside them. Shrunk runs seldom have
/// more.
const FAULTS_MAX: usize = 8;
/// Of more faults, this many become steps: those that explain most.
const LIKELY_FAULTS: usize = 4;

/// The finding that the steps lead to.
pub(super) struct Focus<'a> {
    pub(super) at: Instant,
    /// The hosts that the finding is about. Empty for all hosts.
    pub(super) hosts: &'a [Host],
    pub(super) subject: Option<Subject>,
    /// The violated property. `None` for a failed assertion.
    pub(super) property: Option<Property>,
}

/// Adds the faults up to `at` to the steps of a finding, and puts the steps in order. If the faults are too many, takes
/// those of the finding's hosts, or else the likeliest, and lets the lead say so.
pub(super) fn add_faults(finding: &mut Finding, facts: &[Fact], at: Instant, property: Option<Property>) {
    let focus = Focus { at, hosts: &finding.hosts, subject: finding.subject, property };
    let all = |role| facts.iter().filter(|fact| fact.role == role && fact.at <= at).cloned().collect::<Vec<_>>();
    let is_concerned = |fact: &Fact| focus.hosts.is_empty() || fact.host.is_none_or(|host| focus.hosts.contains(&host));
    // A fault of several hosts counts once. A host of the finding stands for them.
    let (mut faults, odd_ios) = (Vec::<Fact>::new(), all(Role::OddIo));
    for fault in all(Role::Fault) {
        match faults.iter_mut().rev().take_while(|known| known.at == fault.at).find(|known| known.goes_with(&fault)) {
            Some(known) if is_concerned(known) => {}
            Some(known) => *known = fault,
            None => faults.push(fault),
        }
    }
    let mut added = faults.clone();
    added.retain(|fault| faults.len() <= FAULTS_MAX || is_concerned(fault));
    if added.len() > FAULTS_MAX {
        added = causes(&added, &focus, LIKELY_FAULTS);
    } else if added.len() + odd_ios.len() <= FAULTS_MAX {
        added.extend_from_slice(&odd_ios);
    }
    // A killed daemon does its harm when it starts again.
    let restart = |kill: &Fact| {
        facts.iter().find(|fact| (fact.kind, fact.host) == (Kind::DaemonStarted, kill.host) && fact.place > kill.place)
    };
    let kills = added.iter().filter(|fault| fault.kind == Kind::DaemonKilled && is_concerned(fault));
    finding.steps.extend(kills.filter_map(restart).filter(|start| start.at <= at).cloned());
    finding.steps.extend(added);
    if let Some(start) = first_start_of_hosted_engine(facts) {
        finding.steps.retain(|step| step.order() != start.order());
        faults.retain(|fault| fault.order() != start.order());
    }
    finding.steps.sort_by_key(Fact::order);
    finding.steps.dedup_by_key(|step| step.order());

    // The record of a long run lacks its oldest facts, and that of any run the repeats of a failed I/O.
    let left_out =
        faults.iter().chain(&odd_ios).filter(|fact| finding.steps.iter().all(|step| !step.goes_with(fact))).count();
    if left_out > 0 {
        let count = counted(left_out as u64, "more fault");
        finding.lead.push(format!("The run had at least {count}, which these steps leave out."));
    }
}

/// Returns the release between two steps in which one host gets a lease. Without it, they would read as one slow acquire.
/// `restated` is the kind of fact that the step of the violation tells.
pub(super) fn releases_between(steps: &[Fact], restated: Option<Kind>, facts: &[Fact]) -> Vec<Fact> {
    let kind = |step: &Fact| restated.filter(|_| step.kind == Kind::Violation).unwrap_or(step.kind);
    let gains = || steps.iter().filter(|step| matches!(kind(step), Kind::Won(_) | Kind::Granted));
    let is_alike = |one: &Fact, other: &Fact| (one.host, one.subject) == (other.host, other.subject);
    let release_before = |later: &Fact| {
        let earlier = gains().filter(|it| is_alike(it, later) && it.at < later.at).max_by_key(|it| it.at)?;
        let is_between =
            |it: &&Fact| it.kind == Kind::Released && is_alike(it, later) && (earlier.at..later.at).contains(&it.at);
        facts.iter().find(is_between).filter(|_| !steps.iter().any(|step| is_between(&step))).cloned()
    };
    gains().filter_map(release_before).collect()
}

/// Chooses at most `most` facts that best explain a finding, and returns them in order of time.
pub(super) fn causes(facts: &[Fact], focus: &Focus<'_>, most: usize) -> Vec<Fact> {
    let earlier = facts.iter().enumerate().filter(|(_, fact)| fact.at <= focus.at);
    // Of all ballots, keep those for the last version on which the finding's last host voted. Those for earlier
    // versions ended well.
    let version =
        |fact: &Fact| if let Kind::Ballot(version) | Kind::Won(version) = fact.kind { Some(version) } else { None };
    let last_version = earlier
        .clone()
        .rev()
        .filter(|(_, fact)| fact.host == focus.hosts.last().copied())
        .find_map(|(_, fact)| version(fact));
    let earlier = earlier.filter(|(_, fact)| version(fact).is_none_or(|version| Some(version) == last_version));

    // Take the facts with the most points, but only one of several that are alike.
    let mut ranked = earlier.map(|(index, fact)| (relevance_points(fact, focus), index)).collect::<Vec<_>>();
    ranked.sort_unstable();
    let mut chosen = Vec::<usize>::new();
    for (points, index) in ranked.into_iter().rev() {
        // A fact with few points only serves to reach two steps.
        let is_needless = points < WORTH && chosen.len() >= 2;
        if chosen.len() == most || is_needless {
            break;
        }
        let fact = &facts[index];
        // Each ballot matters. Faults and joins are alike if their sentences are, other facts by kind and host.
        let is_like = |other: &Fact| match fact.kind {
            Kind::Ballot(_) | Kind::Won(_) => false,
            Kind::Fault | Kind::Joined => other.text == fact.text,
            _ => (other.kind, other.host) == (fact.kind, fact.host),
        };
        if !chosen.iter().any(|other| is_like(&facts[*other]) || facts[*other].goes_with(fact)) {
            chosen.push(index);
        }
    }
    chosen.sort_unstable();
    chosen.into_iter().map(|index| facts[index].clone()).collect()
}

/// Returns the fact with which a hosted engine has come up before any fault. The manager reports that as a restart, but
/// it is part of the set-up, and explains nothing.
fn first_start_of_hosted_engine(facts: &[Fact]) -> Option<&Fact> {
    let first_fault = facts.iter().position(|fact| fact.role == Role::Fault)?;
    let is_brought_up = facts[..first_fault].iter().any(|fact| fact.kind == Kind::Manager && fact.report.is_none());
    let fact = &facts[first_fault];
    (is_brought_up && fact.report == Some(model::action::HostReport::Restarted)).then_some(fact)
}

/// Rates how well a fact explains a finding. It gets points for its kind, and loses some if it is old, or about another
/// host or subject than the finding.
fn relevance_points(fact: &Fact, focus: &Focus<'_>) -> i64 {
    use Property::{Agreement, Answers, Calm, Events, Generations, HostId, Index, Residue, Status, Value, Zombie};
    let is_about_subject = fact.subject.is_some() && fact.subject == focus.subject;
    // From 0 to 13 points. The first four arms adapt them to the violated property.
    let of_kind = match (fact.kind, focus.property) {
        (Kind::Won(_) | Kind::Ballot(_), Some(Agreement))
        | (Kind::Pool, Some(Property::PoolManager | Property::Xlease | Property::Volume))
        | (Kind::Command, Some(Value | Index))
        | (Kind::Message, Some(Events | Calm))
        | (Kind::FailedIo, Some(Value | Zombie | Status))
        | (Kind::Joined | Kind::Rejoined, Some(HostId | Generations)) => 9,
        // A late write to the lease itself can undo a ballot. The outage that has delayed it explains less.
        (Kind::LateIo, Some(Property::Exclusion | Agreement | Property::Durable)) if is_about_subject => 11,
        // Whatever the manager believes, sanlock alone decides who gets a lease.
        (Kind::Concluded | Kind::Manager, Some(Property::Exclusion)) => 6,
        // The old host's writes land only when it has its storage again.
        (Kind::Repaired, Some(Property::ActiveVolume | Property::GroupMetadata)) => 9,
        (Kind::Asked, Some(Zombie | Answers)) | (Kind::Released, Some(Residue | Value)) => 7,
        (
            Kind::Violation | Kind::StorageLost | Kind::DaemonKilled | Kind::PowerLost | Kind::Fault | Kind::Concluded,
            _,
        ) => 10,
        (Kind::Reset | Kind::LateIo | Kind::DaemonStarted | Kind::LeasesLost | Kind::Leaves, _) => 9,
        (Kind::Granted | Kind::MachineRuns | Kind::MachinePaused | Kind::MachineKilled | Kind::Manager, _) => 8,
        (Kind::FailedIo | Kind::Rejoined | Kind::MachineEnded, _) => 7,
        (Kind::Repaired | Kind::Command | Kind::Pool, _) => 6,
        (Kind::Released | Kind::Message | Kind::Signalled, _) => 4,
        (Kind::Asked | Kind::Refused | Kind::MinorFault, _) => 3,
        (Kind::Won(_) | Kind::Ballot(_) | Kind::SecondCopy | Kind::Migrated, _) => 0,
        (Kind::Joined, _) => 1,
        (Kind::Hazard(_), property) if property.is_none_or(super::lvm::is_about_volumes) => 13,
        (Kind::Hazard(_), _) => 6,
        (Kind::ServicesKilled | Kind::GroupRemoved(_), _) => 10,
        (Kind::Fenced, _) => 10,
        (Kind::KillPath, _) => 8,
        (Kind::Deactivated | Kind::Stopped, _) => 7,
        (Kind::Activated | Kind::Unfenced, _) => 6,
        (Kind::CommandFailed(_) | Kind::LateWrites(_), _) => 2,
    };
    let other_host = fact.host.is_some_and(|host| !focus.hosts.is_empty() && !focus.hosts.contains(&host));
    let penalty = match (fact.subject, focus.subject) {
        // The finding's lease or machine matters on any host.
        (Some(one), Some(two)) if one == two => 2 * i64::from(other_host),
        // A bonus: the finding is about a machine, and one of its hosts has released a lease.
        (Some(_), Some(Subject::Machine(_))) if fact.kind == Kind::Released && !other_host => -3,
        (Some(_), Some(_)) => 6,
        // A message concerns other hosts than its sender, too.
        _ if fact.kind == Kind::Message => 0,
        (Some(_), None) => 4 + 4 * i64::from(other_host),
        (None, _) => 4 * i64::from(other_host),
    };
    of_kind - penalty - (focus.at.micros_since(fact.at) / AGE) as i64
}
