//! Draws the records that are on the disks before the run: those of earlier hosts, other releases and other settings.

use super::cluster::{COUNTS, Cluster};
use super::dice::Dice;
use super::draft::{Draft, Table};
use super::focus::Focus;

/// Adds the tables `[[record]]` to a third of the scenarios.
pub(super) fn draw(dice: &Dice, focus: Focus, cluster: &Cluster, draft: &mut Draft) {
    if focus == Focus::Failover || !dice.one_in(3) {
        return;
    }
    // Waiting for an owner takes longer than a short run lasts.
    let may_be_owned = cluster.leases.have_timeout()
        && matches!(focus, Focus::Takeover | Focus::Membership | Focus::OneHostId | Focus::Requests);
    let stamp = || dice.rarely(2, &[1, 1_005, 5_005, 5_000_000]).filter(|_| may_be_owned);
    // Releases before minor version 4 do not state the size of an area, so only the usual sizes can have them.
    let has_usual_sizes = cluster.max_id == 2_000;
    let minor = || dice.rarely(2, &[if has_usual_sizes { 2 } else { 5 }, if has_usual_sizes { 3 } else { 4 }, 9]);
    let slowest = cluster.slowest().io_timeout;

    for (index, lockspace) in cluster.lockspaces.iter().enumerate() {
        let record = |id: u64| {
            let record = Table::new("[[record]]").text("lockspace", lockspace).with("id", id);
            let record = record.with("generation", dice.pick(&COUNTS)).maybe("stamp", stamp());
            record.maybe("minor", minor()).maybe("event", dice.rarely(4, &[1, 2]))
        };
        let mut ids = Vec::new();
        for host in cluster.hosts.iter().filter(|_| dice.one_in(2)) {
            let (id, n) = (host.ids[index], host.io_timeout);
            // Assumption A10: the earlier owner of a host id differs by a factor of 2.5 at most from all who want it.
            let rivals = cluster.hosts.iter().filter(|rival| rival.ids[index] == id).map(|rival| rival.io_timeout);
            let fits = |found: &u64| rivals.clone().all(|n| 2 * n <= 5 * found && 2 * found <= 5 * n);
            let io_timeout = Some(dice.pick(&[n, n - 1, n + 1, 2 * n, slowest])).filter(fits);
            let longer = format!("{:.46}0", host.name);
            let name = *dice.among(&[&*host.name, &host.name, &host.name[..3], &longer]);
            if !ids.contains(&id) {
                // A record need not state an io_timeout (delta-lease §2).
                let io_timeout = io_timeout.filter(|_| !dice.one_in(3)).unwrap_or(0);
                draft.add(record(id).text("name", name).with("io_timeout", io_timeout));
                ids.push(id);
            }
        }

        // A host that is no longer in the cluster. It may have ended while it held a lease.
        let is_unused = |id: &u64| cluster.hosts.iter().all(|host| host.ids[index] != *id);
        let gone = (1..=cluster.highest_id()).find(is_unused).filter(|_| dice.one_in(2));
        let gone = gone.map(|id| record(id).with("io_timeout", dice.pick(&[0, 3, slowest])));
        gone.iter().for_each(|record| draft.add(record.clone()));

        for resource in cluster.resources.iter().filter(|resource| resource.lockspace == index && dice.one_in(2)) {
            let mut leader = Table::new("[[record]]").text("resource", cluster.resource_key(resource));
            if let Some(gone) = gone.as_ref().filter(|_| resource.version > 0) {
                leader = leader.maybe("id", gone.get("id")).maybe("generation", gone.get("generation"));
                leader = leader.maybe("stamp", stamp()).flag("shared", may_be_owned && dice.one_in(3));
            }
            draft.add(leader.maybe("minor", minor()));
        }
    }
}
