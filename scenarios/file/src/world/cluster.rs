//! `world = "cluster"`.

use super::switch::{Switch, Switches};
use super::{Counterpart, Read, those_that_apply};
use crate::faults::Fault;
use crate::reader::Reader;
use crate::vms::ManagerPlan;
use model::checker::plan::ClusterPlan;
use model::manager::{PowerManagement, Unanswered};

pub(super) const LEFT_OUT: [&str; 3] = ["leases", "timing", "a third host"];

const FAULTS: Switches<ClusterPlan> = Switches(&[
    Switch {
        key: "false_confirmations",
        field: |plan| &mut plan.false_confirmations,
        faults: &[Fault::Confirm],
        present: "an administrator wrongly confirms that a host was rebooted",
        absent: "",
    },
    Switch {
        key: "old_database",
        field: |plan| &mut plan.old_database,
        faults: &[],
        present: "oVirt's database is restored from an old copy",
        absent: "",
    },
    Switch {
        key: "migrations",
        field: |plan| &mut plan.migrations,
        faults: &[Fault::MigrateVm],
        present: "the last reply of a migration is lost",
        absent: "",
    },
]);

pub(crate) fn read(table: &mut Reader<'_>, manager: &ManagerPlan) -> Read<ClusterPlan> {
    let ManagerPlan { power_management, unanswered_start, .. } = *manager;
    let [false_confirmations, old_database, migrations] = [false; 3];
    FAULTS
        .read(table, ClusterPlan { power_management, unanswered_start, false_confirmations, old_database, migrations })
}

pub(super) fn add(fault: Fault, plan: &mut ClusterPlan) -> Counterpart {
    match fault {
        Fault::PowerLoss | Fault::CutLink | Fault::CutOne | Fault::PathFails => Counterpart::Always,
        _ => FAULTS.add(fault, plan),
    }
}

pub(super) fn faults(plan: ClusterPlan) -> Vec<&'static str> {
    let of_manager = those_that_apply(&[
        (plan.power_management == PowerManagement::Lies, "power management reports that a running host is off"),
        (plan.unanswered_start == Unanswered::Failed, "oVirt treats a VM start without a reply as failed"),
    ]);
    [FAULTS.present(plan), of_manager].concat()
}

pub(crate) fn line(plan: ClusterPlan) -> String {
    let always = those_that_apply(&[
        (true, "hosts, links and paths fail at any moment, and come back"),
        (plan.power_management == PowerManagement::None, "no power management"),
        (plan.power_management == PowerManagement::Honest, "power management switches silent hosts off"),
        (plan.unanswered_start == Unanswered::Unknown, "a start without a reply may have succeeded"),
    ]);
    [always, faults(plan)].concat().join("; ")
}
