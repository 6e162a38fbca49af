//! Counts what happened in a run. The counts show whether a campaign of many runs has tested anything. They are no
//! invariant, but belong to the history because they need its events and its ledger.
//!
//! A *takeover* is the grant of a resource whose last holder, on another host, *died*: it could not release the
//! resource.

use super::causes::means_lost_host_id;
use super::kinds::{Kind, Kinds};
use super::ledger::Ledger;
use crate::event::Event;
use crate::instant::Instant;
use crate::setup::{Host, HostSetup, LockspaceIx, ResourceIx, Setup};
use lease_core::api::{EngineEvent, Signal};
use lease_core::numbers::HostId;

pub(super) const EVENTS: Kinds = Kinds::of(&[
    Kind::Landed,
    Kind::Engine,
    Kind::Told,
    Kind::UseBegins,
    Kind::UseEnds,
    Kind::Signalled,
    Kind::Down,
    Kind::DaemonDown,
]);

/// Defines [`Counts`] with one field for each name, and the sum of two such values.
macro_rules! counts {
    ($( $(#[$doc:meta])* $name:ident; )*) => {
        /// How many times each thing happened in a run.
        #[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
        pub struct Counts {
            $( $(#[$doc])* pub $name: u64, )*
        }

        impl Counts {
            /// Adds the counts of another run.
            pub fn add(&mut self, other: &Counts) {
                $( self.$name += other.$name; )*
            }
        }
    };
}

counts! {
    joins;
    /// Joins of a host id that had been joined before in the run. Also counted in `joins`.
    rejoins;
    failed_joins;
    renewals;
    failed_renewals;
    /// Renewals that found the host id lost. Also counted in `failed_renewals`.
    lost_host_ids;
    /// Resources granted to a process.
    grants;
    /// Grants of a resource whose previous holder, on another host, had died without releasing it.
    takeovers;
    refused_acquires;
    /// Lockspaces whose recovery began because renewals failed.
    recoveries;
    /// SIGTERMs sent.
    terms;
    /// SIGKILLs sent.
    kills;
    /// Hosts reset by their watchdog.
    resets;
    power_losses;
    /// Writes that landed after their host or daemon was gone.
    landed_ghosts;
}

/// The last grant of a resource.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct LastUse {
    host: Host,
    /// When the process stopped using the resource. `None`: it still uses the resource.
    ended: Option<Instant>,
    /// Whether the holder could not release the resource.
    died: bool,
}

/// The counts, and the data that are needed to compute them.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Counter {
    pub(super) counts: Counts,
    /// Indexed by resource. `None`: the resource was never granted.
    last_uses: Vec<Option<LastUse>>,
    /// The host ids that were ever joined, to recognise rejoins.
    joined: Vec<(LockspaceIx, HostId)>,
}

impl Counter {
    pub(super) fn new(setup: &Setup) -> Counter {
        let memberships = |host: &HostSetup| host.memberships.len();
        Counter {
            counts: Counts::default(),
            last_uses: vec![None; setup.resources.len()],
            joined: Vec::with_capacity(setup.hosts.iter().map(memberships).sum()),
        }
    }

    /// Adds an event to the counts. Also follows the last holder of each resource, to recognise takeovers.
    pub(super) fn on_event(&mut self, at: Instant, event: &Event, ledger: &Ledger) {
        let counts = &mut self.counts;
        match event {
            Event::Engine { host, event } => match *event {
                EngineEvent::Joined { lockspace, host_id, .. } => {
                    counts.joins += 1;
                    if let Some(instance) = ledger.instance_of(*host, lockspace) {
                        let id = (instance.lockspace, host_id);
                        if self.joined.contains(&id) {
                            counts.rejoins += 1;
                        } else {
                            self.joined.push(id);
                        }
                    }
                }
                EngineEvent::JoinFailed { .. } => counts.failed_joins += 1,
                EngineEvent::Renewed { .. } => counts.renewals += 1,
                EngineEvent::RenewalFailed { why, .. } => {
                    counts.failed_renewals += 1;
                    counts.lost_host_ids += u64::from(means_lost_host_id(why));
                }
                EngineEvent::Killing { lockspace, failed } => {
                    counts.recoveries += u64::from(failed);
                    // The daemon releases nothing on disk in this lockspace, so the next grant elsewhere is a takeover.
                    if let Some(instance) = ledger.instance_of(*host, lockspace) {
                        let lost = ledger.holds_of(*host).filter(|hold| hold.lockspace == instance.lockspace);
                        for resource in lost.map(|hold| hold.resource) {
                            mark_died(&mut self.last_uses, *host, resource);
                        }
                    }
                }
                _ => {}
            },
            Event::UseBegins { host, resource, .. } => {
                counts.grants += 1;
                if let Some(last_use) = self.last_uses.get_mut(usize::from(resource.0)) {
                    let is_takeover = last_use.is_some_and(|before| before.died && before.host != *host);
                    counts.takeovers += u64::from(is_takeover);
                    *last_use = Some(LastUse { host: *host, ended: None, died: false });
                }
            }
            Event::UseEnds { host, resource, .. } => {
                let up = ledger.host(*host).up;
                if let Some(Some(last_use)) = self.last_uses.get_mut(usize::from(resource.0))
                    && last_use.host == *host
                {
                    last_use.ended = Some(at);
                    last_use.died |= !up;
                }
            }
            Event::DaemonDown { host } => self.mark_all_died(at, *host),
            Event::Down { host, by_watchdog } => {
                counts.resets += u64::from(*by_watchdog);
                counts.power_losses += u64::from(!*by_watchdog);
                self.mark_all_died(at, *host);
            }
            Event::Told { result: Err(_), request: lease_core::api::Request::Acquire { .. }, .. } => {
                counts.refused_acquires += 1;
            }
            Event::Signalled { signal: Signal::Term, .. } => counts.terms += 1,
            Event::Signalled { signal: Signal::Kill, .. } => counts.kills += 1,
            Event::Landed { ghost: true, .. } => counts.landed_ghosts += 1,
            _ => {}
        }
    }

    /// Marks the host's last uses as never released, because the host is down or its daemon is gone. That applies to
    /// the resources that its processes still use, or used until exactly `at`.
    fn mark_all_died(&mut self, at: Instant, host: Host) {
        for last_use in self.last_uses.iter_mut().flatten() {
            let used_until_now = last_use.ended.is_none_or(|ended| ended == at);
            last_use.died |= last_use.host == host && used_until_now;
        }
    }
}

/// Marks the last use of a resource as never released, if it was on this host.
fn mark_died(last_uses: &mut [Option<LastUse>], host: Host, resource: ResourceIx) {
    if let Some(Some(last_use)) = last_uses.get_mut(usize::from(resource.0))
        && last_use.host == host
    {
        last_use.died = true;
    }
}
