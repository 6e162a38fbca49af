//! `world = "pool"`.

use super::Read;
use super::switch::{Switch, Switches};
use crate::faults::Fault;
use crate::reader::Reader;
use model::checker::plan::{PoolPlan, Starts};

pub(super) const LEFT_OUT: [&str; 2] = ["sanlock bugs (leases never fail here)", "timing"];

pub(super) const FAULTS: Switches<PoolPlan> = Switches(&[Switch {
    key: "false_confirmations",
    field: |plan| &mut plan.false_confirmations,
    faults: &[Fault::Confirm],
    present: "an administrator wrongly confirms that a host was rebooted",
    absent: "",
}]);

pub(crate) fn read(table: &mut Reader<'_>) -> Read<PoolPlan> {
    let words = [("never", Starts::Never), ("guarded", Starts::Guarded), ("always", Starts::Always)];
    let starts = table.word_or_default("starts", &words)?;
    FAULTS.read(table, PoolPlan { starts, false_confirmations: false })
}

/// Describes in one line what may happen in the state space of a pool.
pub(crate) fn line(plan: PoolPlan) -> String {
    let starts = match plan.starts {
        Starts::Never => "",
        Starts::Guarded => "; a VM starts at any time, unless a task is about to overwrite its lease",
        Starts::Always => "; a VM starts at any time",
    };
    let people: String = FAULTS.present(plan).into_iter().flat_map(|words| ["; ", words]).collect();
    format!("the pool manager adds and removes two leases, and ends between any two writes{starts}{people}")
}
