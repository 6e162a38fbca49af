//! The times of the specification, in seconds. The engine has functions for them, too. No check calls those, because a
//! mistake in one would then change what the check expects.

use lease_core::profile::{
    Config, DriftAllowance, HeldByAnother, JoinConfirmation, Parameters, PeerFireTimeout, Profile,
};

/// The times of one host.
#[derive(Clone, Copy)]
pub(super) struct Times<'a> {
    pub(super) parameters: &'a Parameters,
    pub(super) profile: &'a Profile,
}

impl<'a> Times<'a> {
    pub(super) fn of(config: &'a Config) -> Times<'a> {
        Times { parameters: &config.parameters, profile: &config.profile }
    }

    /// From the last stamp of a host until it gives its host id up (delta-lease §3).
    pub(super) fn until_failed(self, io_timeout: u64) -> u64 {
        self.parameters.failure_age * io_timeout
    }

    /// Lengthens a wait by as much as a fast and a slow clock can differ after it, if the profile allows for that.
    pub(super) fn with_drift(self, wait: u64) -> u64 {
        match self.profile.drift_allowance {
            DriftAllowance::None => wait,
            DriftAllowance::Waited => (wait * (1_000_000 + 2 * self.parameters.drift_ppm)).div_ceil(1_000_000),
        }
    }

    /// From the failure of another host until its watchdog has reset it.
    pub(super) fn until_reset(self) -> u64 {
        let longest = match self.profile.peer_fire_timeout {
            PeerFireTimeout::Own => 0,
            PeerFireTimeout::ClusterMax => self.parameters.peer_fire_timeout,
        };
        longest.max(self.parameters.watchdog_fire_timeout)
    }

    /// The silence after which another host with this io_timeout must have stopped (delta-lease §5).
    pub(super) fn until_dead(self, io_timeout: u64) -> u64 {
        self.with_drift(self.until_failed(io_timeout) + self.until_reset())
    }

    /// The silence after which a join may take a host id from its owner, which has this io_timeout (delta-lease §2).
    pub(super) fn until_claimable(self, io_timeout: u64, is_another_host: bool) -> u64 {
        let awaits_renewals = is_another_host && self.profile.held_by_another == HeldByAnother::WritesOver;
        self.until_dead(io_timeout) + if awaits_renewals { self.until_failed(io_timeout) } else { 0 }
    }

    /// From the write of a join to the read that confirms it, by the io_timeouts of the record that the join has `found`
    /// and of its `own` host.
    pub(super) fn until_confirmed(self, found: u64, own: u64) -> u64 {
        let Parameters { join_confirmation: factor, peer_io_timeout, failure_age, renewal_interval, .. } =
            *self.parameters;
        let longest = failure_age.saturating_sub(renewal_interval + 1) * own;
        match self.profile.join_confirmation {
            JoinConfirmation::Found => factor * found,
            JoinConfirmation::ClusterMax => (factor * own.max(peer_io_timeout)).min(longest).max(factor * found),
        }
    }
}
