//! stateright's Explorer. It is compiled for each kind of space, so it stays out of the harness.

use harness::internal::check::Subject;
use harness::internal::check::spaces::{AnySpace, with_space};
use harness::internal::misuse::Misuse;
use model::checker::stateright;
use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;

/// Serves stateright's Explorer, a web page to browse a state space. Returns only if it fails: the outer error is a bad
/// scenario, the inner error a bad address.
pub(super) fn serve(subject: &Subject<'_>, address: SocketAddr) -> Result<io::Result<Infallible>, Misuse> {
    with_space(subject, None, |space, _| match space {
        AnySpace::Ballots(space) => stateright::serve(space, address),
        AnySpace::Timed(space) => stateright::serve(space, address),
        AnySpace::Contender(space) => stateright::serve(space, address),
        AnySpace::Cluster(space) => stateright::serve(space, address),
        AnySpace::Pool(space) => stateright::serve(space, address),
        AnySpace::Lvm(space) => stateright::serve(space, address),
    })
}
