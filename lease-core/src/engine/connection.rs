//! Requests on a client's *registered connection*, whose end is the end of the client (daemon §5).
//!
//! sanlock does not poll a connection while a worker carries out that connection's command. So it sees the end of such
//! a client only after the command, when the client is no longer busy. A request on a *second connection*, which is
//! what [`Input::Request`] stands for, leaves the registered one polled.

use super::{Engine, is_exclusive};
use crate::api::{ClientId, Input, Orders, Request, RequestId};
use crate::numbers::Time;
use crate::profile::ClientGone;

impl Engine {
    /// Like [`Engine::step`] with an [`Input::Request`], for a request that a client has sent on its registered
    /// connection. The client sends nothing more there until it has the answer.
    ///
    /// If the client ends during the command, its persistent leases become orphans under each profile. `is_closed`:
    /// whether the client had closed the connection before the daemon read the request. It then counts as having ended
    /// during a command, like a client that asks on a second connection. Report its hang-up or exit afterwards, as usual.
    pub fn ask_on_registered(
        &mut self,
        now: Time,
        id: RequestId,
        client: ClientId,
        request: Request,
        is_closed: bool,
        out: &mut Orders,
    ) {
        let state = self.clients.get(&client);
        // The main loop refuses these itself, so no worker gets them.
        let is_refused = state
            .is_some_and(|state| state.command || state.being_killed() && matches!(request, Request::Acquire { .. }));
        let is_command = !is_refused && (is_exclusive(&request) || request == Request::Inquire);
        self.step(now, Input::Request { id, client, request }, out);
        if is_command && !is_closed {
            if let Some(state) = self.clients.get_mut(&client) {
                state.is_unpolled = state.command;
            }
        } else if is_command && self.config.profile.client_gone == ClientGone::HungUp {
            // One poll reports both. The main loop sees the end before a worker can finish even a command without I/O.
            self.clients.entry(client).or_default().command = true;
            self.step(now, Input::HungUp { client }, out);
        }
    }
}
