//! Writes the advice as a scenario for the gate: the outage, the recommended settings, and the harm that must not happen.

use crate::answer::{Answer, Outages, Settings};
use crate::formulas::Setting;
use crate::multipath::Retries;
use std::fmt::Write as _;

/// The seconds that hosts get after their joins to start their VMs or to activate their volumes.
const START_UP: f64 = 60.0;

/// Today's and the recommended settings, and an outage that the latter survive.
#[derive(Clone, Copy, PartialEq, Debug)]
#[non_exhaustive]
pub struct Trial {
    /// The length of the outage.
    pub seconds: f64,
    /// Today's timeouts and `no_path_retry`.
    pub today: (Setting, Retries),
    /// The recommended ones.
    pub advised: (Setting, Retries),
    is_for_lvm: bool,
}

impl Trial {
    /// Takes the outage that has decided, or else the longest that the recommendation survives. `own` is the user's
    /// `no_path_retry`; without it, today's is taken to fit. `None`: there is no recommendation.
    pub fn of(answer: &Answer, outages: &Outages, own: Option<Retries>) -> Option<Trial> {
        answer.recommended?;
        let (today, advised) = (answer.current_row().setting, answer.chosen_row().setting);
        let fitting = |setting: &Setting| Retries::new(Settings::of(setting).no_path_retry);
        let known = outages.advice(answer.current.seconds).and_then(|advice| advice.survived?.most());
        Some(Trial {
            seconds: known.unwrap_or(f64::INFINITY).ceil().min(advised.survives()),
            today: (today, own.map_or(fitting(&today), Retries::in_scenario)),
            advised: (advised, fitting(&advised)),
            is_for_lvm: answer.is_for_lvm,
        })
    }

    /// Returns today's and the recommended settings as `--set` takes them.
    pub fn choices(&self) -> [String; 2] {
        let key = if self.is_for_lvm { "sanlock-timeout" } else { "io_timeout" };
        [self.today, self.advised].map(|(it, retries)| format!("{key}={},no_path_retry={retries}", it.io_timeout))
    }

    /// Returns the text of the scenario file.
    pub fn text(&self) -> String {
        let Trial { seconds, today: (today, _), advised: (advised, retries), .. } = *self;
        let (faster, slower) = if today.io_timeout < advised.io_timeout { (today, advised) } else { (advised, today) };
        let spread = slower.period().ceil();
        let nth = ((spread + START_UP) / faster.period()).ceil() + 1.0;
        // The start, the join and the wait for the outage take up to one period each.
        let duration = (nth + 3.0) * spread + seconds + slower.lost_after() + slower.watchdog + START_UP;
        let (mut clients, harm) = match self.is_for_lvm {
            true => (GROUP.to_owned(), "cost a lock"),
            false => (String::new(), "kill a VM"),
        };
        for (number, host) in (1..).zip(["A", "B", "C"]) {
            let _ = match self.is_for_lvm {
                true => write!(clients, "[[volume]]\nname = \"lv{number}\"\non = \"{host}\"\n\n"),
                false => write!(
                    clients,
                    "[[resource]]\nname = \"vm{number}\"\n\n[[vm]]\nname = \"vm{number}\"\non = \"{host}\"\nlease = \"vm{number}\"\n\n"
                ),
            };
        }
        format!(
            include_str!("scenario.toml"),
            seconds = seconds,
            harm = harm,
            before = self.choices()[0],
            duration = duration,
            io_timeout = advised.io_timeout,
            retries = retries,
            watchdog = advised.watchdog,
            test_interval = advised.test_interval(),
            kill_grace = advised.kill_grace(),
            spread = spread,
            clients = clients,
            old = today.io_timeout,
            nth = nth,
            from = 2.0 * today.io_timeout - 1.0,
            to = 2.0 * today.io_timeout + 1.0,
        )
    }
}

const GROUP: &str = "\
[[volume_group]]
name = \"vg0\"
# Whether lvmlockctl_kill_command is set. With or without it, a host that loses its locks counts as a kill.
kill_command = false

";
