//! The rules about the timeouts of one daemon that hold for its configuration and for its status alike.

use crate::findings::Finding;
use tune::advice::WATCHDOG_MIN;

/// Reports a watchdog timeout, in seconds, with which a healthy host can be reset.
pub(crate) fn check_watchdog(place: &str, watchdog: u64) -> Option<Finding> {
    let what = format!(
        "watchdog_fire_timeout is {watchdog} s. Below {WATCHDOG_MIN} s, a short delay of sanlock's watchdog daemon \
         (wdmd) resets a healthy host"
    );
    let advice = "set watchdog_fire_timeout = 60 on all hosts, and restart their wdmd and sanlock while no host is \
        in a lockspace";
    (1..u64::from(WATCHDOG_MIN))
        .contains(&watchdog)
        .then(|| Finding::wrong("watchdog-too-short", place, what).advise(advice))
}

/// Reports a daemon that may send SIGKILL only after the watchdog has reset the host. `grace` is the time from SIGTERM
/// to SIGKILL, and `watchdog` the time from the last ping to the reset, both in seconds.
pub(crate) fn check_grace(place: &str, grace: u64, watchdog: u64) -> Option<Finding> {
    let timeout = u32::try_from(watchdog).unwrap_or(u32::MAX);
    let (test_interval, default) = (u64::from(explain::test_interval(timeout)), explain::default_grace(timeout));
    // The last ping may come one test before SIGTERM (docs/spec/daemon.md, section 5).
    let reset = watchdog.saturating_sub(test_interval);
    let what = format!(
        "sanlock waits {grace} s before it kills a process that does not end, and the watchdog resets the host after \
         {reset} s"
    );
    let advice =
        format!("start sanlock with the option -g {default}, which is the default with a watchdog of {watchdog} s");
    (grace > 0 && grace >= reset).then(|| Finding::wrong("kill-grace-too-long", place, what).advise(advice))
}
