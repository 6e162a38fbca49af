//! The finding of a run in which a rule was broken.
//!
//! [`super::periods`] finds each lasting harm once. Only the words depend on the subject.

mod volumes;

use super::ballots::Failure;
use super::facts::{Fact, Kind, Role};
use super::headlines::{SLOW, headline};
use super::observer::RunRecord;
use super::periods::{Outage, Overlap};
use super::steps::{Focus, add_faults, causes, releases_between};
use super::words::instant_of;
use super::{Clock, Finding, Names, Phrase, Severity, Span, State, Subject, rule, way};
use crate::outcome::OWN_FAILURE;
use lease_core::printable::shown;
use model::Instant;
use model::history::{Property, Symptom, Violation};
use model::setup::{Host, Process, ResourceIx, Setup};
use scenarios::{Case, Verdict};
use text::number::length;

/// Whether a violation of this property is a state with an end, and not a single event. With shared LVM, writes of
/// two hosts may follow any violation but a blocked lock.
pub(super) fn lasts(property: Property, setup: &Setup) -> bool {
    rule(property).lasts || !setup.lvm.is_empty() && property != Property::Progress
}

/// Returns the finding of a run that ended because an assertion failed at `at`. `what` is its message.
pub(super) fn assertion(case: &Case<'_>, record: &RunRecord, at: Instant, what: &str, verdict: &Verdict) -> Finding {
    let why = shown(what.lines().next().unwrap_or_default()).to_string();
    // Up to four causes, and the assertion as the last step.
    let mut steps = causes(&record.facts, &Focus { at, hosts: &[], subject: None, property: None }, 4);
    if verdict.user_failure().is_some() {
        // Nothing says what the user's code is about. The last changes of owner are the best guess.
        let is_change = |fact: &&Fact| matches!(fact.kind, Kind::Granted | Kind::Released) && fact.at <= at;
        steps.retain(|step| !is_change(&step));
        let changes = record.facts.iter().filter(is_change).collect::<Vec<_>>();
        steps.extend(changes[changes.len().saturating_sub(4)..].iter().map(|fact| (*fact).clone()));
        steps.sort_by_key(|step| step.at);
    }
    let (time, engine) = (record.clock.time(at), super::engine(case));
    let (kind, step, headline, lead) = match case.scenario.external {
        _ if verdict.user_failure().is_some() => {
            steps.extend(unmet_requests(record, at));
            let is_invariant = verdict.user_failure().is_some_and(|it| it.invariant().is_some());
            let step = if is_invariant { "The user's invariant failed" } else { "The user's test failed" };
            ("Test failed", step, format!("T{}", &why[1..]), Vec::new())
        }
        _ if verdict.is_own_failure() => (
            "Failure of leaselab",
            "leaselab stopped the run",
            OWN_FAILURE.to_owned(),
            vec![format!("At {time}, {why}. This is a bug in leaselab. The run says nothing about {engine}.")],
        ),
        // The message names the program. Its further lines have the stack and the end of the log.
        Some(_) => {
            let report = what.lines().skip(1).map(|line| shown(line).to_string());
            let lead = [format!("That was at {time}, in a run with {engine}.")].into_iter().chain(report);
            ("Crash", "The program failed", why, lead.collect())
        }
        None => (
            "Assertion failed",
            "The engine stopped",
            format!("The lease engine stopped itself: {why}"),
            vec![format!("At {time}, the simulation of {engine} reached a state that must not occur. This is a bug.")],
        ),
    };
    steps.push(Fact { at, ..Fact::new(Kind::Violation, step.to_owned()) });
    let mut finding = Finding {
        severity: Severity::Bad,
        kind,
        headline,
        lead,
        steps,
        hosts: Vec::new(),
        subject: None,
        overlap: None,
    };
    let hosts = (0..case.setup.hosts.len()).map(|index| Host(index as u8));
    finding.steps.extend(hosts.filter_map(|host| way::hanging_io(record, host, at, Names(&case.setup))));
    add_faults(&mut finding, &record.facts, at, None);
    finding.lead.extend(of_recovery_test(record, at));
    finding
}

/// Returns the last request and the last refusal that no grant has followed up to `at`. They explain a missed deadline.
fn unmet_requests(record: &RunRecord, at: Instant) -> impl Iterator<Item = Fact> {
    let facts = move || record.facts.iter().filter(move |fact| fact.at <= at);
    let is_met =
        move |fact: &Fact| facts().any(|it| (it.kind, it.subject) == (Kind::Granted, fact.subject) && it.at >= fact.at);
    let last = move |kind| facts().rfind(|fact| fact.kind == kind).filter(|fact| !is_met(fact)).cloned();
    [Kind::Asked, Kind::Refused].into_iter().filter_map(last)
}

/// Says that a failure at `at` came during the test of the recovery. `None`: it came earlier.
fn of_recovery_test(record: &RunRecord, at: Instant) -> Option<String> {
    Some(format!(
        "This was found after the scenario's end at {}. leaselab then repairs all faults, and may take one host away, to \
         test whether the cluster recovers. To leave that test out, set heal = false under [run].",
        record.clock.time(record.healed_at.filter(|healed_at| *healed_at <= at)?)
    ))
}

/// Returns the finding of a run that violated a property: headline, lead, and the steps that led to the violation.
/// `failed_ballot`: how the ballots have led to it, if they have.
pub(super) fn finding(
    case: &Case<'_>,
    record: &RunRecord,
    violation: &Violation,
    failed_ballot: Option<&Failure<'_>>,
) -> Finding {
    let (names, at) = (Names(&case.setup), violation.at);
    let (rule, subject, headline) =
        (rule(violation.property), violation.subject, headline(violation, names, case.scenario.latency.high));
    let mut hosts = violation.hosts.clone();
    hosts.dedup();

    // Begin with words that fit any violation.
    let subject_name = subject.map_or(Phrase::general("a lease"), |subject| names.subject(subject));
    let mut draft = Draft {
        names,
        record,
        at,
        subject_name,
        moment: Fact { at, host: hosts.last().copied(), subject, ..Fact::new(Kind::Violation, headline.clone()) },
        // For these symptoms, the violation is itself a fact of the run, which must not appear twice.
        restated: match violation.symptom {
            Symptom::ForbiddenReset => Some(Kind::Reset),
            Symptom::OwnerNotOnDisk => Some(Kind::Granted),
            Symptom::DaemonKillsItself => Some(Kind::DaemonKilled),
            _ => None,
        },
        is_incident: case.scenario.incident.is_some(),
        harm: rule.harm(),
        causes: None,
        first: None,
        end: None,
        lead: format!("At {}, {}.", record.clock.time(at), in_plain_words(&violation.what, names, record.clock)),
        finding: Finding {
            severity: Severity::Bad,
            kind: "Invariant violated",
            headline,
            lead: Vec::new(),
            steps: Vec::new(),
            hosts,
            subject,
            overlap: None,
        },
    };

    draft.describe(violation);
    let mut finding = match failed_ballot {
        Some(failure) => draft.finish_with_ballot(failure, violation),
        None => draft.finish(violation),
    };
    if let (Symptom::WrongDowntime, Some(Subject::Machine(vm))) = (violation.symptom, finding.subject) {
        finding.lead.extend(case.explain_window(usize::from(vm.0)));
    }
    finding.lead.extend(of_recovery_test(record, at));
    if matches!(violation.symptom, Symptom::LeaseStaysBlocked | Symptom::ClusterStaysBlocked)
        && case.scenario.latency.high >= SLOW
    {
        let io_timeout = case.setup.longest_io_timeout();
        let times_out = case.scenario.latency.high > io_timeout * 1_000_000;
        let effect = if times_out {
            format!(", and each I/O beyond the io_timeout of {io_timeout} s fails")
        } else {
            String::new()
        };
        finding.lead.push(format!("The latency under [faults] is not repaired{effect}."));
    }
    if case.scenario.incident.is_some() {
        finding
            .lead
            .push("This is one replay that agrees with the logs. They do not prove that it went this way.".to_owned());
    }
    finding
}

/// A finding that begins in general words. Each `describe_` method puts in better words for one property. If the run
/// does not show enough, it returns `None` early, and the remaining words stay general.
struct Draft<'a> {
    names: Names<'a>,
    record: &'a RunRecord,
    /// The moment of the violation.
    at: Instant,
    /// The name of the lease or machine that the violation is about.
    subject_name: Phrase,
    is_incident: bool,
    /// Its lead has the paragraphs after the first one. Its steps are those that stay in any case.
    finding: Finding,
    /// The first sentences of the lead: who did what, and when.
    lead: String,
    /// The sentence that follows them, and says why that matters.
    harm: &'static str,
    /// The steps that explain the violation. `None`: they are chosen from all facts.
    causes: Option<Vec<Fact>>,
    /// The step in which the first owner got the subject.
    first: Option<Fact>,
    /// The step of the violation.
    moment: Fact,
    /// The kind of the fact that `moment` already states. That fact must not become a second step.
    restated: Option<Kind>,
    /// The step that ended the violation.
    end: Option<Fact>,
}

impl Draft<'_> {
    /// Puts in the words for the harm of a violation. Whatever rule was broken first, they tell of late writes that
    /// follow.
    fn describe(&mut self, violation: &Violation) {
        let late =
            self.record.facts.iter().filter(|fact| matches!(fact.kind, Kind::LateWrites(_)) && fact.at >= violation.at);
        let late = late.min_by_key(|fact| fact.subject != violation.subject);
        if let Property::ActiveVolume | Property::GroupMetadata | Property::Exclusion = violation.property
            && let Some(write) = late.filter(|write| write.subject == violation.subject)
            && self.describe_two_writers(write, violation).is_some()
        {
            return;
        }
        if let Symptom::ForbiddenKill
        | Symptom::ForbiddenReset
        | Symptom::ForbiddenDowntime
        | Symptom::ForbiddenFailedWrite = violation.symptom
        {
            // The lead already says what the scenario allows.
            self.harm = "";
            self.describe_loss_of_storage();
        }
        match (violation.property, self.lock()) {
            (Property::HostId, _) if violation.symptom == Symptom::HostIdUsedTwice => self.describe_shared_host_id(),
            (Property::Exclusion, Some(lock)) => self.describe_two_holders(lock),
            (Property::Exclusion, None) => self.describe_two_owners(),
            (Property::OneCopy | Property::Image, _) => self.describe_two_copies(violation.property),
            (Property::Durable, _) => self.describe_grant_without_record(),
            (Property::Deadline, _) => self.describe_overdue_use(),
            (Property::Up | Property::Reactivation, _) => self.describe_downtime(violation.symptom),
            (Property::Residue, None) => self.describe_stale_claim(),
            (Property::Progress, Some(lock)) => self.describe_lost_global_lock(lock),
            _ => None,
        };
        if let Some(write) = late {
            self.add_later_writes(write);
        }
    }

    /// Puts the lead together, and chooses the steps.
    fn finish(self, violation: &Violation) -> Finding {
        let (property, names, facts) = (violation.property, self.names, way::facts(self.record, violation, self.names));
        let Draft { mut finding, record, first, moment, restated, end, lead, harm, causes: chosen, .. } = self;
        finding.lead.insert(0, format!("{lead} {harm}").trim_end().to_owned());
        let at = moment.at;
        let chosen = chosen.unwrap_or_else(|| {
            // Other facts of the kind of `first` are about earlier owners.
            let is_moment = |fact: &Fact| (fact.at, fact.host) == (at, moment.host) && Some(fact.kind) == restated;
            let has_own_step =
                |fact: &Fact| is_moment(fact) || first.as_ref().is_some_and(|first| first.kind == fact.kind);
            let others = facts.iter().filter(|fact| !has_own_step(fact)).cloned().collect::<Vec<_>>();
            let focus = Focus { at, hosts: &finding.hosts, subject: finding.subject, property: Some(property) };
            causes(&others, &focus, 4 - first.iter().chain(&end).count())
        });
        finding.steps.extend([moment].into_iter().chain(first).chain(end).chain(chosen));
        add_faults(&mut finding, &facts, at, Some(property));
        way::complete(&mut finding, record, violation, names);
        finding
    }

    /// Does what [`Draft::finish`] does, with the steps of a failed ballot. They have only the faults on its way.
    fn finish_with_ballot(mut self, failure: &Failure<'_>, violation: &Violation) -> Finding {
        if let Some(wrong) = failure.wrong_version(violation.symptom) {
            self.lead = format!("At {}, version {}.", self.time(self.at), wrong.event);
            self.moment.text = format!("Version {}.", wrong.event);
            (self.finding.headline, self.harm) = (wrong.headline, wrong.harm);
        }
        let Draft { mut finding, record, first, moment, restated, end, lead, harm, causes: chosen, .. } = self;
        finding.lead.insert(0, format!("{lead} {harm}").trim_end().to_owned());
        let (at, steps) = (moment.at, failure.steps(&record.facts));
        if let host @ Some(_) = failure.rejoined_host() {
            let is_rejoin = |fact: &&Fact| fact.kind == Kind::Rejoined && fact.host == host && fact.at <= at;
            finding.steps.extend(record.facts.iter().rfind(is_rejoin).cloned());
        }
        finding.steps.extend([moment].into_iter().chain(first).chain(end).chain(steps));
        finding.steps.extend(chosen.into_iter().flatten().filter(|fact| fact.kind != Kind::LateIo));
        finding.steps.extend(releases_between(&finding.steps, restated, &record.facts));
        let mut faults = record.facts.clone();
        faults.retain(|fact| fact.role != Role::OddIo && (record.is_minimal || !failure.is_bystander(fact, record)));
        for step in failure.odd_io_steps(record, at) {
            // A write has one moment of issue, which the step about its ballot may have, too.
            match finding.steps.iter_mut().find(|known| known.order() == step.order()) {
                Some(known) => known.detail = format!("{} {}", known.detail, step.sentences()).trim_start().to_owned(),
                None => finding.steps.push(step),
            }
        }
        add_faults(&mut finding, &faults, at, Some(violation.property));
        finding
    }

    /// Returns the subject if it is a lock of LVM.
    fn lock(&self) -> Option<ResourceIx> {
        let Subject::Lease(lock) = self.finding.subject? else { return None };
        (!self.names.0.lvm.is_empty()).then_some(lock)
    }

    fn time(&self, at: Instant) -> String {
        self.record.clock.time(at)
    }

    fn call_split_brain(&mut self) {
        self.finding.kind = if self.is_incident { "Possible split brain" } else { "Split brain" };
    }

    /// Gives the finding its overlap, and the step that ended that, with `detail`.
    fn set_overlap(&mut self, &Overlap { from, ended }: &Overlap, detail: &str) {
        self.finding.overlap = Some((from, ended.to.min(self.record.end)));
        self.end = self.record.closing(ended).map(|fact| fact.with_detail(detail));
    }

    /// Returns the start of the VM for which a host took the subject, its lease, while another host had that VM.
    fn second_copy(&self, span: Span) -> Option<Fact> {
        let vm = self.names.0.vms.iter().position(|vm| vm.lease.map(Subject::Lease) == span.subject())?;
        let wanted = (Some(span.host), Some(Subject::Machine(Process(vm as u16))));
        let last = self.record.facts.iter().rfind(|fact| {
            (fact.host, fact.subject) == wanted
                && fact.at <= span.from
                && matches!(fact.kind, Kind::SecondCopy | Kind::MachineEnded)
        });
        last.filter(|fact| fact.kind == Kind::SecondCopy).cloned()
    }

    /// Rewords the draft for a lease with two owners: which hosts, for how long, what ended the overlap, and how each
    /// host got the lease. Returns `None` and stops at the first of these details that the run does not show; the words
    /// up to there stay.
    fn describe_two_owners(&mut self) -> Option<()> {
        self.call_split_brain();
        let [first, second] = self.sort_both_spans()?;
        let overlap = Overlap::new([first, second], self.at);
        let (first_host, second_host, overlap_end) =
            (self.names.host(first.host), self.names.host(second.host), overlap.ended.to);
        let owned = if self.is_incident { "may have owned" } else { "owned" };
        let how_long =
            self.how_long(self.at, overlap_end).map_or("at once".to_owned(), |length| format!("for {length}"));
        self.finding.headline = format!("Two hosts {owned} the same lease {how_long}");
        self.lead = format!(
            "{}, {first_host} and {second_host} both used {}.",
            self.period_words(self.at, overlap_end),
            self.subject_name
        );
        if !self.is_incident {
            self.harm = "";
        }
        self.set_overlap(&overlap, "One owner was left.");
        self.finding.steps.extend(self.second_copy(second));
        let both_used =
            Fact::new(Kind::Violation, format!("{first_host:#} and {second_host} both used {}", self.subject_name));
        self.moment.text = both_used.text;
        // If the second grant is the moment of the violation, it becomes that step. If the first owner was stalled at
        // that grant, the violation begins only when it runs again, and the sentence above stays.
        let grant = self.record.opening(second).filter(|grant| grant.at == self.at)?;
        let detail = format!("{} {first_host:#} still used it.", grant.detail);
        self.moment = Fact { kind: Kind::Violation, ..grant }.with_detail(detail.trim_start());
        self.restated = Some(Kind::Granted);
        self.first = self.record.opening(first).map(|grant| grant.with_detail(""));
        Some(())
    }

    /// Rewords the draft for a machine that ran on two hosts, or resumed from old memory. `None` if the run shows no
    /// time in which both copies ran.
    fn describe_two_copies(&mut self, property: Property) -> Option<()> {
        self.call_split_brain();
        let &[old, new] = &self.finding.hosts[..] else { return None };
        let (machine, old_host, new_host) = (self.subject_name.clone(), self.names.host(old), self.names.host(new));
        // The lead has this sentence after a time, the step has it alone. So the caller passes its first words.
        let sentence = |old_copy: &str, machine_at_start: &str| match property {
            Property::Image => {
                format!(
                    "{machine_at_start} resumed on {old_host}, although it had run on {new_host} since it was paused."
                )
            }
            _ => format!(
                "{old_copy} of {machine} on {old_host} wrote to its disk, although {machine} had started on {new_host}."
            ),
        };
        self.lead =
            format!("At {}, {}", self.record.clock.time(self.at), sentence("the old copy", &machine.to_string()));
        (self.moment.text, self.moment.host) = (sentence("The old copy", &format!("{machine:#}")), Some(old));
        let of_machine = |kind, host| {
            let wanted = (kind, Some(host), self.finding.subject);
            self.record.facts.iter().rfind(|fact| (fact.kind, fact.host, fact.subject) == wanted && fact.at <= self.at)
        };
        let resume = of_machine(Kind::MachineRuns, old).filter(|_| property == Property::Image);
        self.moment.detail += resume.map_or("", |resume| &resume.detail);
        let pause = of_machine(Kind::MachinePaused, old).filter(|_| property == Property::Image);
        let is_only_move = self.record.facts.iter().filter(|fact| fact.kind == Kind::Migrated).count() == 1;
        let migration = of_machine(Kind::Migrated, new).cloned().map(|step| match pause {
            Some(pause) if is_only_move && pause.at <= step.at => {
                step.with_detail("The source did not learn of the success.")
            }
            _ => step,
        });
        self.finding.steps.extend(migration.into_iter().chain(pause.cloned()));
        self.first = self.record.opening(self.last_span_of(new)?);

        // If both copies ran at the same time, add that period and the step that ended it.
        let [first, second] = self.sort_both_spans()?;
        let overlap = Some(Overlap::new([first, second], second.from)).filter(|overlap| !overlap.is_empty())?;
        self.lead = format!(
            "{}, {machine} ran on both {old_host} and {new_host}. {}",
            self.period_words(overlap.from, overlap.ended.to),
            self.lead
        );
        self.set_overlap(&overlap, "One copy was left.");
        self.end.take_if(|end| end.at < self.at);
        Some(())
    }

    /// Adds how long the finding's host was without its storage, if that was so at the violation. The steps end before
    /// the storage returns.
    fn describe_loss_of_storage(&mut self) {
        let is_current = |span: &&Span| {
            span.state == State::NoStorage
                && self.finding.hosts.contains(&span.host)
                && (span.from..span.to).contains(&self.at)
        };
        let Some(span) = self.record.spans.iter().find(is_current).copied() else { return };
        if let Some(lasted) = self.how_long(span.from, span.to) {
            let (who, since) = (self.names.host(span.host), self.time(span.from));
            self.finding.lead.push(format!("{who:#} was without its storage for {lasted}, from {since} on."));
        }
    }

    /// Rewords the lead for two hosts with one host id. `None` unless the finding has two hosts.
    fn describe_shared_host_id(&mut self) -> Option<()> {
        let &[one, two] = &self.finding.hosts[..] else { return None };
        let (one, two, time) = (self.names.host(one), self.names.host(two), self.time(self.at));
        self.lead = format!("At {time}, {one} and {two} both used the same host id.");
        Some(())
    }

    /// Rewords the lead for a lease that was granted although the disk does not name its host.
    fn describe_grant_without_record(&mut self) -> Option<()> {
        let (who, time) = (self.names.host(*self.finding.hosts.first()?), self.time(self.at));
        self.lead = format!("At {time}, {who} acquired {}, but the disk did not record that.", self.subject_name);
        Some(())
    }

    /// Rewords the draft for a host that still used a lease when it counted as dead. `None` if the run does not show
    /// that use.
    fn describe_overdue_use(&mut self) -> Option<()> {
        let span = self.last_span_of(*self.finding.hosts.first()?)?;
        let (who, lease, time) = (self.names.host(span.host), &self.subject_name, self.record.clock.time(self.at));
        if let Some(length) = self.how_long(self.at, span.to) {
            self.finding.headline = format!("{who:#} used its lease {length} too long");
        }
        self.lead = format!(
            "At {time}, {who} still used {lease}, although its last renewal was so old that it counted as dead."
        );
        self.moment.text = format!("{who:#} still used {lease}.");
        self.moment.detail = "Its watchdog should have reset it by then.".to_owned();
        self.end = self.record.closing(span).map(|fact| fact.with_detail(""));
        Some(())
    }

    /// Rewords the lead for a lease that the disk still shows as taken after its use has ended. `None` if the run shows
    /// no such use.
    fn describe_stale_claim(&mut self) -> Option<()> {
        let span = self.last_span_of(*self.finding.hosts.first()?).filter(|span| span.to <= self.at)?;
        let (who, lease, [since, time]) =
            (self.names.host(span.host), &self.subject_name, [span.to, self.at].map(|at| self.record.clock.time(at)));
        self.lead = format!("Since {since}, {who} had not used {lease}. At {time}, the disk still said that it did.");
        Some(())
    }

    /// Rewords the draft for a VM, volume or lease that was down for longer or shorter than its scenario states.
    fn describe_downtime(&mut self, symptom: Symptom) -> Option<()> {
        let (subject, lock, at, record) = (self.finding.subject?, self.lock(), self.at, self.record);
        let Outage { from, to, last, next } = record.outage(subject, at)?;
        let limits = match (symptom, subject) {
            (Symptom::WrongDowntime, Subject::Machine(vm)) => self.names.0.vms[usize::from(vm.0)].back,
            (Symptom::WrongTimeInactive, Subject::Lease(lock)) => self.names.0.lvm.lock(lock).back,
            _ => return None,
        };
        let allowed = match limits {
            Some((_, 0)) => "but no downtime was allowed".to_owned(),
            Some((_, most)) if at.micros_since(from) > most => format!("but the limit is {}", length(most)),
            Some((least, _)) if at.micros_since(from) < least => format!("but the minimum is {}", length(least)),
            _ => return None,
        };
        let (name, in_full, down) = match lock {
            Some(lock) => (self.names.guarded(lock), self.names.in_full(lock), "out of use"),
            None => (self.subject_name.clone(), self.subject_name.to_string(), "down"),
        };
        if let Some(lasted) = self.how_long(from, to) {
            self.finding.headline = format!("{name:#} was {down} for {lasted}, {allowed}");
        }
        let (period, who) = (self.period_words(from, to), self.names.host(last.host));
        self.lead = format!("{period}, {in_full} was {down}. {who:#} had it last.");
        if symptom == Symptom::WrongTimeInactive {
            self.lead += " The scenario states the allowed time as active_within.";
        }

        let is_failure = |fact: &Fact| matches!(fact.kind, Kind::CommandFailed(_));
        let failure =
            record.facts.iter().rfind(|fact| is_failure(fact) && fact.subject == Some(subject) && fact.at <= at);
        let waiting = next.map(|span| span.host).or(failure.and_then(|fact| fact.host));
        self.finding.hosts = [last.host].into_iter().chain(waiting.filter(|host| *host != last.host)).collect();
        self.moment.host = waiting.or(Some(last.host));
        self.moment.text = if to == at {
            format!("{name:#} was in use again.")
        } else {
            format!("{name:#} had been {down} for longer than allowed.")
        };
        let of_old = |kind| {
            record
                .facts
                .iter()
                .find(|fact| (fact.kind, fact.host) == (kind, Some(last.host)) && (from..=to).contains(&fact.at))
        };
        self.end = next
            .and_then(|span| record.opening(span))
            .or_else(|| of_old(Kind::Repaired).filter(|fact| fact.at == to).cloned());
        let kill = record.facts.iter().find(|fact| {
            (fact.kind, fact.subject) == (Kind::MachineKilled, Some(subject)) && (from..=to).contains(&fact.at)
        });
        let given_up = of_old(Kind::KillPath).or(of_old(Kind::LeasesLost));
        self.finding.steps.extend([failure, given_up, kill].into_iter().flatten().cloned());
        self.finding.steps.extend(record.closing(last).filter(|fact| fact.at <= to));
        if lock.is_some() {
            let causes = self.causes_in_lvm(last.from, at, Some(Property::Reactivation));
            self.causes = Some(causes.into_iter().filter(|step| !is_failure(step)).collect());
            self.first = record.opening(last);
        }
        Some(())
    }

    /// Returns the last span, up to the violation, in which a host had the subject. `None` if the host never had the
    /// subject, or if the finding has no subject.
    fn last_span_of(&self, host: Host) -> Option<Span> {
        let subject = self.finding.subject?;
        let had = |span: &&Span| span.host == host && span.subject() == Some(subject) && span.from <= self.at;
        self.record.spans.iter().filter(had).max_by_key(|span| span.to).copied()
    }

    /// Returns the last span in which each of the two hosts had the subject, the earlier span first, and puts the hosts
    /// of the finding into that order. `None` unless the finding has two hosts that both had the subject.
    fn sort_both_spans(&mut self) -> Option<[Span; 2]> {
        let &[one, two] = &self.finding.hosts[..] else { return None };
        let mut spans = [self.last_span_of(one)?, self.last_span_of(two)?];
        spans.sort_by_key(|span| span.from);
        self.finding.hosts = spans.map(|span| span.host).to_vec();
        Some(spans)
    }

    /// Formats the time between two moments; if `to` is never, as "at least" the rest of the run. `None` if the run
    /// ends at `from`, as the path of a search does.
    fn how_long(&self, from: Instant, to: Instant) -> Option<String> {
        let RunRecord { clock, end, .. } = self.record;
        match to {
            Instant::NEVER if end.0 < from.0 + super::SECOND => None,
            Instant::NEVER => Some(format!("at least {}", clock.between(from, *end))),
            _ => Some(clock.between(from, to)),
        }
    }

    /// Returns the beginning of a sentence about a period, such as "From 5:22 to 6:10", or "At 5:22" for a period
    /// within one second of the clock.
    fn period_words(&self, from: Instant, to: Instant) -> String {
        let [begins, ends] = [from, to.min(self.record.end)].map(|at| self.record.clock.time(at));
        match (begins == ends, to == Instant::NEVER) {
            (true, true) => format!("At {begins}, where the recorded run ends"),
            (true, false) => format!("At {begins}"),
            (false, true) => format!("From {begins} to the end of the run at {ends}"),
            (false, false) => format!("From {begins} to {ends}"),
        }
    }
}

/// Rewords the model's description of a violation for operators: with plain terms, the names of hosts and programs, and
/// the times of `clock`. The description itself is a part of stored traces, so it cannot change.
fn in_plain_words(what: &str, names: Names<'_>, clock: Clock) -> String {
    // The description is only a text, so a word that may be a user's name stays as it is.
    let setup = names.0;
    let of_things = setup.resources.iter().map(|it| it.name).chain(setup.lockspaces.iter().map(|it| it.name));
    let of_things =
        of_things.chain(setup.vms.iter().map(|it| it.name)).map(|it| it.shown().to_string()).collect::<Vec<_>>();
    let is_in_name = |word: &str| of_things.iter().any(|name| name.split([' ', '/', ':']).any(|part| part == word));
    let is_free = |term: &str| {
        term.split_whitespace().all(|word| !is_in_name(word) && setup.hosts.iter().all(|it| it.label != word))
    };
    let what = TERMS
        .iter()
        .filter(|(term, _)| is_free(term))
        .fold(what.to_owned(), |text, (term, plain)| text.replace(term, plain));
    let words = what.split(' ').collect::<Vec<_>>();
    let (mut rest, mut plain) = (&words[..], Vec::new());
    while let [word, after @ ..] = rest {
        // "process N of" becomes the name of the program.
        if let ["process", number, "of", after @ ..] = rest
            && let Ok(number) = number.parse()
        {
            plain.push(format!("{} on", names.program(Process(number))));
            rest = after;
            continue;
        }
        // A host id becomes the name of its host.
        if let ["that", "host", "id", id, "of", space, after @ ..] = rest
            && let Some(host) = id.parse().ok().and_then(|id| names.with_id(id, space))
        {
            plain.push(format!("that {host}"));
            rest = after;
            continue;
        }
        // A label becomes the name of its host, and seconds with six decimals a reading of the clock. Punctuation and
        // "'s" after the word stay.
        let (bare, suffix) = word.split_at(word.trim_end_matches([',', ':']).trim_end_matches("'s").len());
        let is_label = |host: &model::setup::HostSetup| {
            host.label == bare && bare.starts_with(char::is_uppercase) && !is_in_name(bare)
        };
        let host = names.0.hosts.iter().position(is_label).map(|host| names.host(Host(host as u8)).to_string());
        let time = instant_of(bare).map(|at| clock.time(at));
        plain.push(host.or(time).unwrap_or_else(|| bare.to_owned()) + suffix);
        rest = after;
    }
    plain.join(" ")
}

/// Terms of the protocol in descriptions, and the words of an account for them.
const TERMS: [(&str, &str); 11] = [
    ("no other host that lived did so since that was asked at", "no live host has owned it since the request at"),
    // Shortened first, so that the next pair does not double "record".
    (" leader record ", " leader "),
    (" leader ", " leader record "),
    (" resource ", " lease "),
    (" delta lease ", " host id record "),
    (" the healing", " the repair of all faults"),
    (" has let go of ", " has released "),
    (" is Dead", " is dead"),
    (" says that host ", " says that host id "),
    (" for host ", " for host id "),
    (" tells host ", " sends host id "),
];
