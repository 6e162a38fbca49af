//! I-ZOMBIE: a daemon that considers its lockspace lost takes and extends no more leases in it. A daemon that has left
//! a lockspace writes nothing to it.
//!
//! A daemon considers its lockspace lost when its renewals have failed, and then kills the users. It takes a lease by
//! writing a vote, and the leader.

use super::facts::{Area, Facts};
use super::kinds::{Kind, Kinds};
use super::ledger::Ledger;
use super::symptom::Symptom;
use super::violation::{Verdict, Violation};
use super::written::DecodedWrite;
use crate::instant::Instant;
use lease_core::api::Task;
use lease_core::format::Sector;
use lease_core::numbers::Generation;

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::WriteIssued]);

/// Checks that a daemon writes only to a lockspace that it is in, and neither votes nor takes a lease in a lockspace
/// that it considers lost. Call this before the ledger follows the write, because the ledger would consider an unknown
/// lockspace thread a new instance.
pub(super) fn check_write(at: Instant, written: &DecodedWrite, ledger: &Ledger, facts: &Facts<'_>) -> Verdict {
    let Some(lockspace) = written.lockspace else { return Ok(()) };
    let wrong = |why: &str| {
        let what = format!("{} starts a write to {} though {why}", facts.label(written.host), written.place(facts));
        Err(Violation::new(Symptom::WriteAfterGivingUp, at, &[written.host], what).about_any(written.resource()).into())
    };
    if let Task::Lockspace(id) = written.task {
        // A join begins with reads, so an unknown thread that writes must have ended before.
        return match ledger.instance_of(written.host, id) {
            Some(_) => Ok(()),
            None => wrong("its lockspace thread is over"),
        };
    }
    // A dead mark is an administrator's word about another host, and needs no host id of its own.
    if matches!(&written.sector, Sector::Delta { lease, .. } if lease.is_marked_dead()) {
        return Ok(());
    }
    let Some(instance) = ledger.host(written.host).current(lockspace).filter(|instance| instance.may_write()) else {
        return wrong("it is not in the lockspace");
    };
    if !matches!(written.role.map(|role| role.area), Some(Area::Resource(_))) {
        return Ok(());
    }
    match &written.sector {
        // A block with RELEASED only gives a lease up, which is still allowed.
        Sector::HostBlock(block) if instance.is_lost() && block.bal.0 != 0 && !block.released() => {
            wrong("it considers the lockspace lost: the block carries a vote")
        }
        Sector::Leader(leader) => {
            let me = (instance.host_id, instance.generation);
            let takes_lease = !leader.timestamp.is_free() && (leader.owner_id, leader.owner_generation) == me;
            if instance.is_lost() && takes_lease {
                return wrong("it considers the lockspace lost: the leader names itself");
            }
            // A leader states the instance that wrote it, which must not be an earlier instance of this host id.
            let is_written_by_me = leader.write_id == instance.host_id;
            if is_written_by_me
                && leader.write_generation != instance.generation
                && instance.generation != Generation(0)
            {
                return wrong("the instance that writes is not the one that joined");
            }
            Ok(())
        }
        _ => Ok(()),
    }
}
