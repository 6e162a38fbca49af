//! Gives a world with a tick of one second a longer tick, which makes it far smaller.

use super::tables::{HEADING, world_from};
use crate::cluster::HostPlan;
use crate::scenario::Scenario;
use toml::Value;

/// The longest tick that `[check]` takes, in seconds.
const LONGEST: u64 = 60;
const SCALED_KEYS: [&str; 4] = ["io_timeout", "watchdog", "test_interval", "kill_grace"];

fn watchdog(host: &HostPlan) -> u64 {
    host.watchdog.map_or(60, |range| range.low)
}

fn renewal_interval(host: &HostPlan) -> u64 {
    host.renewal_interval * host.io_timeout.low
}

fn longest(fits: impl Fn(u64) -> bool) -> u64 {
    (1..=LONGEST).rfind(|tick| fits(*tick)).unwrap_or(1)
}

/// Returns the longest tick that divides all timeouts of a world.
pub fn exact(world: &Scenario) -> u64 {
    longest(|tick| {
        world.hosts.iter().all(|host| match world.contender() {
            Some(_) => renewal_interval(host).is_multiple_of(tick) && watchdog(host).is_multiple_of(tick),
            // A watchdog needs two ticks.
            None => {
                [host.io_timeout.low, watchdog(host), host.test_interval].iter().all(|time| time % tick == 0)
                    && watchdog(host) > tick
            }
        })
    })
}

/// Returns a tick that keeps a world small, whether or not it divides the timeouts.
pub fn coarse(world: &Scenario) -> u64 {
    longest(|tick| {
        world.hosts.iter().all(|host| match world.contender() {
            Some(_) => renewal_interval(&world.hosts[0]).is_multiple_of(tick) && tick <= renewal_interval(host),
            None => tick <= host.test_interval && 2 * tick <= watchdog(host) && 2 * tick <= 3 * host.io_timeout.low,
        })
    })
}

/// Returns the world with this tick. Where its clocks count ticks, each timeout is rounded to the nearest one.
///
/// # Errors
///
/// What was expected and what was found, if the world was not derived or the rounded timeouts are invalid.
pub fn with_tick(world: &Scenario, tick: u64) -> Result<Scenario, String> {
    let (mut table, tick) = (world.table()?, tick as i64);
    if !world.text.starts_with(HEADING) {
        return Err("expected a derived world, which states each timeout, found another".to_owned());
    }
    let scale = |settings: &mut Value| {
        for key in SCALED_KEYS.into_iter().filter(|_| world.contender().is_none()) {
            if let Some(Value::Integer(seconds)) = settings.get_mut(key) {
                *seconds = (*seconds + tick / 2) / tick;
            }
        }
    };
    table.get_mut("cluster").into_iter().for_each(scale);
    table.get_mut("host").and_then(Value::as_array_mut).into_iter().flatten().for_each(scale);
    if let Some(Value::Table(check)) = table.get_mut("check") {
        check.insert("tick".to_owned(), tick.into());
    }
    world_from(world, &table)
}
