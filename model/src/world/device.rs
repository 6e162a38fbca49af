//! A watchdog device. It resets its host a fixed time after the last ping, whatever happens to the host's software.
//!
//! The device's oscillator may run faster or slower, by `ppm` parts per million.

use crate::clock::HostClock;
use crate::instant::Instant;
use crate::setup::Device;
use lease_core::numbers::{Span, Time};

/// The watchdog device of one host.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Watchdog {
    /// Counts up from zero at each ping. The stopwatch runs at the rate of the host's clock, because both use the same
    /// oscillator. When software changes the host's clock, the stopwatch is not affected.
    stopwatch: HostClock,
    /// The time on the stopwatch at which the device fires. `None`: it never fires.
    timeout: Option<Span>,
    /// The true time at which the device fires, computed from the two other fields. [`Instant::NEVER`]: it does not
    /// count.
    fires: Instant,
}

impl Default for Watchdog {
    /// Returns a device without power, which does not count and never fires.
    fn default() -> Watchdog {
        let stopwatch = HostClock::starting(Instant::START, Time::from_micros(0), 0);
        Watchdog { stopwatch, timeout: None, fires: Instant::NEVER }
    }
}

impl Watchdog {
    /// Returns the true time at which the device resets its host. [`Instant::NEVER`]: it does not count.
    pub(super) fn fires(&self) -> Instant {
        self.fires
    }

    /// Restarts the stopwatch from zero. The device fires after `fire_timeout` seconds, later or never, depending on
    /// its `kind`. `ppm` is the drift of the host's clock.
    pub(super) fn ping(&mut self, at: Instant, kind: Device, fire_timeout: u64, ppm: i32) {
        let whole = Span::from_secs(fire_timeout);
        self.timeout = match kind {
            Device::Exact | Device::FrozenWithHost => Some(whole),
            Device::Late { percent } => Some(Span::from_micros(whole.micros() * u64::from(percent) / 100)),
            Device::Broken => None,
        };
        self.set_stopwatch(HostClock::starting(at, Time::from_micros(0), ppm));
    }

    /// Lets the oscillator run `ppm` parts per million fast from `at` on, which moves the time at which the device
    /// fires.
    pub(super) fn set_rate(&mut self, at: Instant, ppm: i32) {
        self.set_stopwatch(HostClock { ppm, ..self.stopwatch.rebased(at) });
    }

    /// Stops the stopwatch or lets it continue, as an emulated device does when its virtual machine is paused or
    /// resumed.
    pub(super) fn set_frozen(&mut self, at: Instant, frozen: bool) {
        self.set_stopwatch(HostClock { stopped: frozen, ..self.stopwatch.rebased(at) });
    }

    /// Replaces the stopwatch, and computes from it when the device fires.
    fn set_stopwatch(&mut self, stopwatch: HostClock) {
        self.stopwatch = stopwatch;
        self.fires = match self.timeout {
            Some(timeout) => stopwatch.first_showing(Time::from_micros(timeout.micros())),
            None => Instant::NEVER,
        };
    }

    /// Passes each stored true time to `instants`, which may change it, if the device counts. [`Instant::NEVER`] is
    /// left as it is.
    pub(super) fn visit_instants(&mut self, instants: &mut dyn FnMut(&mut Instant)) {
        if self.timeout.is_some() {
            instants(&mut self.stopwatch.from_true);
            if self.fires != Instant::NEVER {
                instants(&mut self.fires);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Watchdog;
    use crate::instant::Instant;
    use crate::setup::Device;

    fn pinged_at_100(kind: Device, ppm: i32) -> Watchdog {
        let mut device = Watchdog::default();
        device.ping(Instant::from_secs(100), kind, 60, ppm);
        device
    }

    #[test]
    fn it_fires_sixty_seconds_after_the_last_ping() {
        let mut device = pinged_at_100(Device::Exact, 0);
        assert_eq!(device.fires(), Instant::from_secs(160));
        device.ping(Instant::from_secs(159), Device::Exact, 60, 0);
        assert_eq!(device.fires(), Instant::from_secs(219));
    }

    #[test]
    fn a_slow_oscillator_fires_later() {
        // 60 s at -200 ppm: 60 / 0.9998 = 60.0120024... s
        assert_eq!(pinged_at_100(Device::Exact, -200).fires(), Instant(160_012_003));
        let mut device = pinged_at_100(Device::Exact, 0);
        device.set_rate(Instant::from_secs(130), -500_000);
        assert_eq!(device.fires(), Instant::from_secs(190), "30 s are left, and take twice as long");
    }

    #[test]
    fn two_stages_take_twice_the_time_and_a_broken_one_for_ever() {
        assert_eq!(pinged_at_100(Device::Late { percent: 200 }, 0).fires(), Instant::from_secs(220));
        assert_eq!(pinged_at_100(Device::Broken, 0).fires(), Instant::NEVER);
        assert_eq!(Watchdog::default().fires(), Instant::NEVER);
    }

    #[test]
    fn a_frozen_one_goes_on_where_it_stood() {
        let mut device = pinged_at_100(Device::FrozenWithHost, 0);
        device.set_frozen(Instant::from_secs(110), true);
        assert_eq!(device.fires(), Instant::NEVER);
        device.set_frozen(Instant::from_secs(1_000), false);
        assert_eq!(device.fires(), Instant::from_secs(1_050));
    }
}
