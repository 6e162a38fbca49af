//! The manager elects the pool manager, and gives it tasks. The pool manager's lease is on the *master domain*. Each
//! host reports whether it has that role. A *preferred* host is one that the scenario or a person has chosen for the
//! next election.

use crate::management::manager::beliefs::{Contact, KnownHost, Manager};
use crate::messages::{Order, PoolOrder, Timer};
use model::action::HostReport;
use model::pool::election::Role;
use model::setup::Host;
use scenario_file::timers::PERIOD;

/// Elects a host as pool manager if none is elected, and sets the timer for the next election. The host must be able to
/// use the master domain. If the elected host does not answer, asks another host who owns the pool manager's lease.
pub(super) fn elect(manager: &mut Manager) {
    let Some((disk, lockspace)) = manager.pool.master else { return };
    manager.set_timer(Timer::Election, PERIOD);
    let fits = |host: &KnownHost| host.is_operational && host.can_read(disk) && !host.not_joined.contains(&lockspace);
    if manager.pool.elected.0.is_some() {
        if unreachable_elected(manager).is_some()
            && let Some(other) = manager.draw_host(|_, host| fits(host))
        {
            manager.send(other, Order::Pool(PoolOrder::Inspect));
        }
        return;
    }
    // The manager waits for the preferred host while that joins, but not if it is lost.
    let preferred = manager.pool.preferred.filter(|host| !manager.host(*host).is_lost());
    if let Some(host) = manager.draw_host(|id, host| fits(host) && preferred.is_none_or(|wanted| wanted == id)) {
        (manager.pool.elected.0, manager.pool.preferred) = (Some(host), None);
        manager.note(host, HostReport::Elected);
        manager.send(host, Order::Pool(PoolOrder::Start));
    }
}

/// Handles the answer that no live host owns the pool manager's lease. Replaces the elected host without fencing it,
/// unless it answers again. So this election rests on sanlock's judgement alone.
pub(super) fn on_no_pool_manager(manager: &mut Manager) {
    if let Some(host) = unreachable_elected(manager) {
        manager.pool.elected.host_off(host);
        elect(manager);
    }
}

fn unreachable_elected(manager: &mut Manager) -> Option<Host> {
    let elected = manager.pool.elected.0;
    elected.filter(|host| manager.host(*host).contact != Contact::Up)
}

/// Handles the role that a host reports. A pool manager is ordered to stop if another host is elected or preferred, or
/// if its host is non-operational. Otherwise it gets the waiting tasks. Each task is sent once, so it may be lost with
/// the pool manager.
pub(super) fn on_role_reported(manager: &mut Manager, host: Host, role: Role) {
    let is_another_elected = manager.pool.elected.reported(host, role);
    if role != Role::Acquired {
        return;
    }
    // If this host was preferred, that wish is fulfilled. So `preferred` can only name another host from here on.
    manager.pool.preferred.take_if(|preferred| *preferred == host);
    if is_another_elected || manager.pool.preferred.is_some() || !manager.host(host).is_operational {
        return manager.send(host, Order::Pool(PoolOrder::Stop));
    }
    for task in std::mem::take(&mut manager.pool.tasks) {
        manager.send(host, Order::Pool(PoolOrder::Task(task)));
    }
}
