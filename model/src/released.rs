//! The public names of earlier releases, so that programs that use them still build. Each deprecated item only forwards
//! to the new name that its note states. They are gathered here to keep them out of the other files.
//!
//! An enum is exported under its old name, because `use Alias::*` does not work with a type alias.

#![allow(deprecated, missing_docs)]

use crate::history::{Facts, History};
use crate::setup::Host;
use crate::{Event, Instant, Sink, World};
use lease_core::format::Name;

pub(crate) mod action {
    #[deprecated(since = "0.2.0", note = "use `HostReport`")]
    pub use crate::action::HostReport as Learns;
}

pub(crate) mod manager {
    #[deprecated(since = "0.2.0", note = "use `VmLocation`")]
    pub use crate::manager::VmLocation as Whereabouts;
}

impl World {
    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `stop_checking`")]
    pub fn look_away(&mut self) {
        self.stop_checking()
    }

    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `check_quiescent`")]
    pub fn at_rest(&mut self, at: Instant, sink: &mut dyn Sink) {
        self.check_quiescent(at, sink)
    }
}

impl History {
    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `stop_checking`")]
    pub fn look_away(&mut self) {
        self.stop_checking()
    }

    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `check_quiescent`")]
    pub fn at_rest(&mut self, at: Instant, facts: &Facts<'_>) {
        self.check_quiescent(at, facts)
    }

    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `on_event`")]
    pub fn see(&mut self, at: Instant, event: &Event, facts: &Facts<'_>) {
        self.on_event(at, event, facts)
    }

    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `check_released`")]
    pub fn let_go(&mut self, at: Instant, host: Host, claims: impl Fn(&Name, &Name) -> bool, facts: &Facts<'_>) {
        self.check_released(at, host, claims, facts)
    }
}

#[deprecated(since = "0.2.0", note = "use `event`")]
pub mod happening {
    pub use crate::event::{Event as Happening, *};
}

impl crate::Limits {
    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `FAULT_MODEL`")]
    pub const TOLERANCE: Self = Self::FAULT_MODEL;
}

impl crate::outage::Outages {
    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `on_event`")]
    pub fn see(&mut self, at: Instant, event: &Event) {
        self.on_event(at, event)
    }
}
