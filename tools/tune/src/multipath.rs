//! Checks multipath's `no_path_retry` against the timeouts. A client whose I/O is still queued cannot be killed. So if
//! multipath queues I/O for too long, the watchdog resets a host that has lost its leases, with all its machines.

use crate::answer::Answer;
use crate::formulas::{Queue, Setting};
use std::fmt;
use std::str::FromStr;

/// A value of `no_path_retry`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Retries {
    /// How often multipath checks the paths before it lets I/O fail. The largest number stands for `queue`: for ever.
    pub count: u32,
}

impl Retries {
    /// Creates the value with this number of checks.
    pub const fn new(count: u32) -> Retries {
        Retries { count }
    }

    /// Whether multipath gives up before the watchdog can reset a host with these timeouts.
    pub fn fits(self, setting: &Setting, queue: Queue) -> bool {
        self.count <= setting.most_retries(queue) && !waits_too_long_anyway(setting, queue)
    }

    /// Says which share of long outages ends in a reset of the host.
    fn share_of_resets(self, setting: &Setting, queue: Queue) -> String {
        match 100.0 * setting.resets_with(self.count, queue) {
            percent if percent < 0.1 => "under 0.1 %".to_owned(),
            percent => format!("{percent:.1} %"),
        }
    }

    /// Returns the time for which multipath is sure to queue I/O, in seconds.
    pub fn queues_for(self) -> f64 {
        Queue::USUAL.shortest(self.count)
    }

    /// Returns the value as a scenario takes it: a 16-bit number, or `queue`.
    pub fn in_scenario(self) -> Retries {
        if self.count > u32::from(u16::MAX) { Retries::new(u32::MAX) } else { self }
    }

    /// Returns the [`Retries::verdict`] as a sentence for the user who has this value.
    pub fn sentence(self, setting: &Setting, queue: Queue) -> String {
        if !self.fits(setting, queue) && !waits_too_long_anyway(setting, queue) {
            return format!(
                "With io_timeout {}, your no_path_retry {self} is above {}, the highest safe value: {} of long \
                 outages end in a host reset.",
                setting.io_timeout,
                setting.most_retries(queue),
                self.share_of_resets(setting, queue)
            );
        }
        format!("With io_timeout {}, your no_path_retry {self} {}.", setting.io_timeout, self.verdict(setting, queue))
    }

    /// Says that the value fits, is too low, or is too high and how often it then ends in a reset. The value is the
    /// subject of these words.
    pub fn verdict(self, setting: &Setting, queue: Queue) -> String {
        if waits_too_long_anyway(setting, queue) {
            format!("cannot fit: even without retries, I/O can wait for {} s", queue.longest(0))
        } else if !self.fits(setting, queue) {
            let (most, share) = (setting.most_retries(queue), self.share_of_resets(setting, queue));
            format!("is above {most}: {share} end in a reset")
        } else if setting.gives_up_early(self.count, queue) {
            format!("is too low: I/O can fail after {} s", self.queues_for())
        } else {
            "fits".to_owned()
        }
    }
}

fn waits_too_long_anyway(setting: &Setting, queue: Queue) -> bool {
    queue.longest(0) > setting.longest_queue_for(queue.is_for_lvm)
}

impl FromStr for Retries {
    type Err = String;

    /// Parses the values of multipath.conf: a number, `fail` or `queue`.
    fn from_str(text: &str) -> Result<Retries, String> {
        match text {
            "queue" => Ok(u32::MAX),
            "fail" => Ok(0),
            number => number.parse().map_err(|_| "expected a number, fail or queue".to_owned()),
        }
        .map(Retries::new)
    }
}

impl fmt::Display for Retries {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.count == u32::MAX { f.write_str("queue") } else { write!(f, "{}", self.count) }
    }
}

/// Says that the user's `no_path_retry` can reset hosts.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Danger {
    /// What to do, in a few words and without a full stop.
    pub headline: String,
    /// What happens otherwise, and how often.
    pub text: String,
}

impl Danger {
    /// Checks the user's value against the current and the recommended io_timeout. `None`: it fits both.
    pub fn of(answer: &Answer, own: Retries) -> Option<Danger> {
        let chosen = answer.chosen_row().setting;
        // The hosts may already have a shorter watchdog, but a longer one counts only when it is verified.
        let today = Setting { watchdog: answer.watchdog_today.min(chosen.watchdog), ..answer.today() };
        let (old, new) = (today.io_timeout, chosen.io_timeout);
        let fitting = |setting: &Setting| setting.fitting_retries(answer.queue());
        if waits_too_long_anyway(&today, answer.queue()) {
            let headline = format!(
                "No value of no_path_retry is safe with io_timeout {old} and a watchdog timeout of {} s",
                today.watchdog
            );
            let text = format!(
                "Even without retries, I/O can wait for {} s, so the watchdog can reset a host that loses its storage. \
                 Raise the io_timeout or the watchdog timeout, and then check no_path_retry again.",
                answer.queue().longest(0)
            );
            return Some(Danger { headline, text });
        }
        let (headline, setting) = match (own.fits(&today, answer.queue()), own.fits(&chosen, answer.queue())) {
            (true, true) => return None,
            (true, false) => {
                (format!("Lower no_path_retry to {} before you set io_timeout {new}", fitting(&chosen)), chosen)
            }
            (false, true) if today.watchdog < chosen.watchdog => {
                (format!("no_path_retry {own} can reset hosts until they have the new timeouts"), today)
            }
            (false, true) => (format!("no_path_retry {own} can reset hosts until io_timeout is {new}"), today),
            (false, false) => {
                (format!("no_path_retry {own} can reset hosts: lower it to {} now", fitting(&today)), today)
            }
        };
        let assumed =
            if setting == today && !answer.current.stated { " (assumed; --io-timeout states yours)" } else { "" };
        let late = if answer.is_for_lvm { "lvm.conf's kill command cannot finish" } else { "A VM cannot be killed" };
        let mut text = format!(
            "{late} while multipath queues its I/O, so the watchdog resets its whole host. With \
             io_timeout {}{assumed}, no_path_retry may be at most {}. With {own}, {} of long outages end in \
             a reset.",
            setting.io_timeout,
            setting.most_retries(answer.queue()),
            own.share_of_resets(&setting, answer.queue())
        );
        if new > old {
            text += &format!(" Use {} until all hosts have io_timeout {new}.", fitting(&today));
        }
        Some(Danger { headline, text })
    }
}
