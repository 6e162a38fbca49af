//! `world = "host-ids"`, `"leases"` and `"machines"`, which share one plan.

use super::switch::{Switch, Switches};
use super::{Counterpart, Read, have_equal_timeouts, needs_beyond, those_that_apply};
use crate::faults::Fault;
use crate::reader::Reader;
use model::checker::plan::{Reductions, TimedPlan};
use model::setup::Setup;

pub(super) const CALM: TimedPlan = TimedPlan {
    role: false,
    jitter: false,
    stalls: false,
    late_renewals: false,
    slow_io: false,
    daemon_kills: false,
    pauses_with_clock: false,
    late_for_ever: false,
    lost_ticks: 0,
    reductions: Reductions::ALL,
};

const FAULTS: Switches<TimedPlan> = Switches(&[
    Switch {
        key: "jitter",
        field: |plan| &mut plan.jitter,
        faults: &[],
        present: "the hosts' clocks do not tick at the same moment",
        absent: "",
    },
    Switch {
        key: "slow_io",
        field: |plan| &mut plan.slow_io,
        faults: &[Fault::SlowIo, Fault::NearTimeout, Fault::LateAnswer, Fault::CutOne],
        present: "a read or write takes longer than its timeout",
        absent: "slow I/O while a host joins the cluster or renews its leases",
    },
    Switch {
        key: "stalls",
        field: |plan| &mut plan.stalls,
        faults: &[Fault::DaemonStall, Fault::WdmdStall],
        present: "sanlock or its watchdog daemon hangs",
        absent: "sanlock hanging",
    },
    Switch {
        key: "daemon_kills",
        field: |plan| &mut plan.daemon_kills,
        faults: &[Fault::DaemonKill],
        present: "sanlock is killed and restarted",
        absent: "sanlock being killed",
    },
    Switch {
        key: "late_renewals",
        field: |plan| &mut plan.late_renewals,
        faults: &[Fault::LateWrite, Fault::GhostLands],
        present: "a renewal reaches the disk late",
        absent: "renewals that reach the disk late",
    },
    Switch {
        key: "pauses_with_clock",
        field: |plan| &mut plan.pauses_with_clock,
        faults: &[Fault::ClockStop],
        present: "a host pauses together with its clock",
        absent: "",
    },
    Switch {
        key: "late_for_ever",
        field: |plan| &mut plan.late_for_ever,
        faults: &[],
        present: "a crashed host's write lands at any later time",
        absent: "",
    },
]);

pub(crate) fn read(table: &mut Reader<'_>, beyond: bool) -> Read<TimedPlan> {
    let (role, lost_ticks) = (table.flag("role")?, table.number_or_default("lost_ticks")? as u8);
    let plan = FAULTS.read(table, TimedPlan { role, lost_ticks, ..CALM })?;
    let beyond_fault_model = [
        (plan.pauses_with_clock, "pauses_with_clock"),
        (plan.late_for_ever, "late_for_ever"),
        (lost_ticks > 0, "lost_ticks"),
    ];
    match those_that_apply(&beyond_fault_model).first() {
        Some(key) if !beyond => Err(needs_beyond(table, table.at(), key)),
        _ => Ok(plan),
    }
}

pub(super) fn add(fault: Fault, plan: &mut TimedPlan) -> Counterpart {
    if fault == Fault::PowerLoss { Counterpart::Always } else { FAULTS.add(fault, plan) }
}

pub(super) fn faults(plan: TimedPlan) -> Vec<String> {
    let lost = (plan.lost_ticks > 0).then(|| format!("a clock loses up to {} ticks", plan.lost_ticks));
    FAULTS.present(plan).into_iter().map(str::to_owned).chain(lost).collect()
}

pub(crate) fn line(plan: TimedPlan) -> String {
    let whose = if plan.role { "the first host alone has faults" } else { "every host has faults" };
    [vec![format!("{whose}; crashes and rejoins without limit")], faults(plan)].concat().join("; ")
}

/// `of_kind` has what this one of the three kinds leaves out.
pub(super) fn left_out(plan: TimedPlan, setup: &Setup, of_kind: &[&'static str]) -> Vec<&'static str> {
    let others = those_that_apply(&[
        (plan.role, "faults on any host but the first"),
        (setup.hosts.len() > 1 && have_equal_timeouts(setup), "hosts with different io_timeouts"),
        (true, "a host that leaves the cluster and rejoins without restarting sanlock"),
        (plan.lost_ticks == 0, "clocks that drift"),
    ]);
    [of_kind, &FAULTS.absent(plan), &others].concat()
}
