//! A second program on a host that uses the resource.
//!
//! The daemon lets such a program join a share without any I/O. So its requests need no steps of their own: they are
//! tried on a copy of the engine, which is then dropped.

use super::host::{BallotHost, CLIENT, Client, NOON, ResourceContext, UnsafeShare};
use lease_core::Engine;
use lease_core::api::{ClientId, Input, Mode, Order, Orders, Output, Request, RequestId};
use lease_core::profile::LocalHolders;

const SECOND: ClientId = ClientId(1);

impl UnsafeShare {
    pub(super) fn describe(self, host: &str) -> String {
        let what = match self {
            UnsafeShare::JoinsOwner => "while the first has it exclusively, or is converting to that",
            UnsafeShare::FirstConverts => "and the first can still convert to exclusive",
            UnsafeShare::FirstReleases => "and a release of the first then takes its lease away",
        };
        format!("a second client of {host} can share the resource, {what}")
    }
}

impl ResourceContext {
    /// Lets a second client of the host with index `me` ask for a share. `None`: it is refused, or is safe.
    pub(super) fn try_second_sharer(&self, host: &BallotHost, me: u8) -> Option<UnsafeShare> {
        if !self.has_marks || !matches!(host.client, Client::Sharing | Client::Upgrading | Client::Holding(_)) {
            return None;
        }
        let mut engine = host.engine.clone()?;
        engine.add_worker();
        if succeeds_at_once(&mut engine, SECOND, self.acquire(Mode::Shared)) != Some(true) {
            return None;
        }
        if host.client != Client::Sharing {
            return Some(UnsafeShare::JoinsOwner);
        }
        // sanlock leaves it to the programs of one host to agree about a conversion.
        let counts_sharers = self.setup.hosts[usize::from(me)].config.profile.local_holders == LocalHolders::Counted;
        if counts_sharers && succeeds_at_once(&mut engine, CLIENT, self.conversion(Client::Sharing)) != Some(false) {
            return Some(UnsafeShare::FirstConverts);
        }
        succeeds_at_once(&mut engine, CLIENT, self.release_request());
        let has_share = engine.holdings().any(|(client, _)| client == SECOND);
        (!has_share).then_some(UnsafeShare::FirstReleases)
    }
}

/// Sends a request. `None`: the engine has begun a command, and answers later.
fn succeeds_at_once(engine: &mut Engine, client: ClientId, request: Request) -> Option<bool> {
    let mut out = Orders::new();
    engine.step(NOON, Input::Request { id: RequestId(1), client, request }, &mut out);
    out.drain().find_map(|order| match order {
        Order::Output(Output::Reply { result, .. }) => Some(result.is_ok()),
        _ => None,
    })
}
