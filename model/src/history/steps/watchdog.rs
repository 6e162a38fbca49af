//! Others take a host's leases because its watchdog must have fired. So wdmd may feed it only while each lockspace that
//! is in use has an expiry that its last stamp justifies (daemon §4).

use super::{Actor, require};
use crate::history::ledger::HostInstance;
use crate::history::symptom::Symptom;
use crate::history::violation::Verdict;
use lease_core::numbers::Second;

/// Checks a test of wdmd that has passed. `expiry` is what wdmd has been told of the instance.
pub(super) fn check_feeding(expiry: Option<Second>, own: &HostInstance, actor: &mut Actor<'_>) -> Verdict {
    let (wrong, setup) = (Symptom::WatchdogFedWrongly, &actor.facts.setup.hosts[usize::from(actor.host.0)]);
    let Some(Second(expiry)) = expiry else {
        let is_watched = setup.config.parameters.use_watchdog && setup.config.parameters.join_watchdog;
        let holds = !is_watched || actor.users(own).next().is_none();
        require!(actor, holds, wrong, "has a lease in use, and wdmd has no expiry for the lockspace");
        return Ok(());
    };
    let (stamp, allowed) = (own.last_success.0, actor.times().until_failed(own.io_timeout));
    let told = expiry.saturating_sub(stamp);
    require!(
        actor,
        told <= allowed,
        wrong,
        "has given wdmd an expiry {told} s after its last stamp, and may give {allowed} s"
    );
    // With a shorter timeout of the device, a real wdmd chooses a shorter interval.
    let has_own_interval = actor.ledger.real.contains(actor.host) && setup.config.parameters.watchdog_fire_timeout < 60;
    let holds = actor.now.second().0 + if has_own_interval { 1 } else { setup.test_interval } < expiry;
    require!(actor, holds, wrong, "has a wdmd that feeds the watchdog later than one test interval before the expiry");
    Ok(())
}
