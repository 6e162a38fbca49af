//! Explains why VMs could not fail over: a host went down, and a storage was gone for all the others, too.

use super::facts::{Fact, Kind};
use super::observer::RunRecord;
use super::{Advice, Finding, Names, SECOND, State, Subject};
use lease_core::api::DiskId;
use model::setup::{Host, Process};
use model::{Action, Event, Instant};
use scenarios::Case;
use sim_disk::PathState;
use std::collections::{BTreeMap, BTreeSet};

/// The times in which no host had a path to a storage.
#[derive(Clone, Debug, Default)]
pub(super) struct TotalOutages {
    cut: BTreeMap<DiskId, BTreeSet<Host>>,
    /// One without an end has [`Instant::NEVER`].
    all: Vec<(DiskId, Instant, Instant)>,
}

impl TotalOutages {
    pub(super) fn follow(&mut self, hosts: usize, at: Instant, event: &Event) {
        let Event::Chosen(Action::SetPath { host, disk, state }) = *event else { return };
        let cut = self.cut.entry(disk).or_default();
        if state == PathState::Open {
            cut.remove(&host);
            self.all.iter_mut().filter(|it| it.0 == disk).for_each(|(.., to)| *to = at.min(*to));
        } else if cut.insert(host) && cut.len() == hosts {
            self.all.push((disk, at, Instant::NEVER));
        }
    }
}

/// Adds the storages that went with a host to the finding, if VMs needed them. Returns whether there are any.
pub(super) fn explain(finding: &mut Finding, case: &Case<'_>, record: &RunRecord) -> bool {
    let (names, mut told) = (Names(&case.setup), BTreeSet::new());
    for &(disk, from, to) in &record.total_outages.all {
        let server = case.scenario.server(disk.0.into());
        let has_gone_with_host = record.spans.iter().any(|span| {
            // A cut stands for a server only if it lasts as long as the host is off, or delays the failover.
            let is_long = || {
                let wait = case.setup.hosts[usize::from(span.host.0)].config.dead_age(case.setup.longest_io_timeout());
                to >= span.to.min(from.after_micros(wait * SECOND))
            };
            (span.state, span.from) == (State::Off, from) && server.map_or_else(is_long, |server| server == span.host)
        });
        // A VM that has only waited for a while did not need to fail over.
        let is_down = |vm: &Process| {
            let mut runs = record.spans.iter().filter(|span| span.subject() == Some(Subject::Machine(*vm)));
            runs.any(|span| span.to >= from && (span.to < to || to == Instant::NEVER))
        };
        let vms = users_of(case, disk).filter(is_down).collect::<Vec<_>>();
        let has_leases = case.scenario.lockspaces.iter().any(|it| it.storage == disk.0);
        let has_other_users =
            case.setup.vms.is_empty() && server.is_some() && has_leases && record.harm.has_lost_leases;
        if !has_gone_with_host || vms.is_empty() && !has_other_users || !told.insert(disk) {
            continue;
        }
        let storage = lease_core::printable::shown(&case.scenario.storages[usize::from(disk.0)].name).to_string();
        let why =
            server.map_or(String::new(), |server| format!(", because its server, {}, was down", names.host(server)));
        finding.lead.extend(of_vms(case, &vms, &storage));
        finding.steps.retain(|step| (step.kind, step.at) != (Kind::StorageLost, from) || step.host.is_none());
        let step = |at, kind, text: &str| Fact { at, ..Fact::new(kind, format!("Storage {storage} {text}")) };
        finding.steps.push(step(from, Kind::StorageLost, &format!("was gone for all hosts{why}")));
        if to < record.end {
            finding.steps.push(step(to, Kind::Repaired, "was back"));
        } else if told.len() == 1 && !finding.steps.iter().any(Fact::is_violation) {
            finding.steps.push(step(record.end, Kind::MinorFault, "was still gone when the run ended"));
        }
        finding.steps.sort_by_key(Fact::order);
    }
    !told.is_empty()
}

/// Names the first grace period of an NFS server at whose end something was down.
pub(super) fn grace_period(case: &Case<'_>, record: &RunRecord) -> Option<String> {
    record.total_outages.all.iter().filter(|(.., back)| *back < record.end).find_map(|&(disk, _, back)| {
        let end = back.after_micros(case.scenario.mount(disk.0.into())?.wait_to_open()?.low).min(record.end);
        record.harm.downtimes.iter().any(|down| (down.from..=down.to).contains(&end)).then(|| {
            format!(
                "The NFS server was back at {}, but starts of VMs and requests for leases had to wait for the end of \
                 its grace period.",
                record.clock.time(back)
            )
        })
    })
}

fn of_vms(case: &Case<'_>, vms: &[Process], storage: &str) -> Option<String> {
    let names = Names(&case.setup);
    let engine = vms.iter().find(|vm| case.scenario.hosted.is_some_and(|hosted| hosted.vm == vm.0));
    let first = names.subject(Subject::Machine(*engine.or(vms.first())?));
    let others = match vms.len() as u64 - 1 {
        0 => String::new(),
        1 if engine.is_none() => format!(" or {}", names.subject(Subject::Machine(vms[1]))),
        more => format!(" or {}", text::number::counted(more, "other VM")),
    };
    let mut sentence = format!("No host could run {first}{others} while storage {storage} was gone.");
    if engine.is_some() {
        sentence += " Without the hosted engine, no other VM is started again either.";
    }
    Some(sentence)
}

/// Returns the VMs that have their disk or their lease on a storage.
fn users_of<'a>(case: &'a Case<'_>, disk: DiskId) -> impl Iterator<Item = Process> + 'a {
    let is_there = move |lease| case.setup.resource(lease).place.disk == disk;
    let users =
        (0..).zip(&case.setup.vms).filter(move |(_, vm)| vm.place.disk == disk || vm.lease.is_some_and(is_there));
    users.map(|(index, _)| Process(index))
}

pub(super) fn advice(case: &Case<'_>) -> Advice {
    let text = if case.setup.vms.is_empty() {
        "No timeout lets a lease fail over while its storage is gone. Move the leases to storage that no host serves."
    } else {
        explain::settings::SERVED_BY_HOST
    };
    Advice::new("Use storage that outlives each host", text.to_owned(), None)
}
