//! `tune --lvm`: shows the choices of `vgchange --setlockargs` side by side, and says whether fencing is worth it.

use super::compared::Compared;
use harness::internal::misuse::Misuse;
use scenarios::delays::PathTimers;
use serde::Serialize;
use text::wrap::paragraph;
use tune::answer::{Answer, Outages};
use tune::formulas::Queue;
use tune::kinds::{self, RUNS};
use tune::lvm::{self, Choice};
use tune::multipath::Retries;

/// The comparison, which is also the key `lvm` of the JSON.
#[derive(Serialize)]
pub(super) struct Choices {
    sanlock_timeout: f64,
    no_path_retry: String,
    outage_seconds: f64,
    /// The number of runs behind each figure.
    runs: u64,
    choices: Vec<Choice>,
    /// Whether fencing is worth it.
    fencing: String,
    fencing_needs: String,
}

impl Choices {
    /// Runs all choices with the recommended setting, or with today's if none is recommended. `retries` is the user's
    /// `no_path_retry`. Without it, the one that fits the setting applies.
    pub(super) fn run(
        answer: &Answer,
        outages: &Outages,
        retries: Option<Retries>,
        jobs: usize,
    ) -> Result<Choices, Misuse> {
        let setting = answer.chosen_row().setting;
        let outage_seconds = kinds::outage_seconds(outages, &setting);
        let retries = retries.unwrap_or(Retries::new(setting.fitting_retries(Queue::new(PathTimers::USUAL, true))));
        let choices = lvm::compare(&setting, retries, outage_seconds, jobs)
            .map_err(|why| Misuse::new(format_args!("--lvm: {why}")))?;
        Ok(Choices {
            sanlock_timeout: setting.io_timeout,
            no_path_retry: retries.to_string(),
            outage_seconds,
            runs: RUNS,
            fencing: lvm::verdict(&choices, outage_seconds),
            fencing_needs: lvm::fencing_needs(),
            choices,
        })
    }

    /// Says in one paragraph whether fencing is worth it.
    pub(super) fn summary(&self) -> String {
        let text = format!("{} {} {}", lvm::FENCING_MEANS, self.fencing, lvm::fencing_caution());
        format!("\n{}", paragraph(&text, "", ""))
    }

    /// Returns the table. `is_verbose` lets its notes name each way in which fencing fails.
    pub(super) fn table(&self, is_verbose: bool) -> Compared {
        let seconds = |seconds: Option<f64>| seconds.map_or("blocked".to_owned(), |seconds| format!("{seconds:.0} s"));
        let row = |choice: &Choice| {
            vec![
                choice.lock_args.to_owned(),
                if choice.kill_command { "yes" } else { "no" }.to_owned(),
                seconds(choice.lost_host_seconds),
                seconds(choice.outage_seconds),
                format!("{:.0} %", 100.0 * choice.reset),
            ]
        };
        let heading = &["--setlockargs ", "kill command ", "lost host", "outage", "host reset"];
        let Choices { sanlock_timeout, no_path_retry, outage_seconds, runs, .. } = self;
        let caption = format!(
            "Shared LVM with lvmlockd --sanlock-timeout {sanlock_timeout} and no_path_retry {no_path_retry} was \
             simulated {runs} times for each row, with sanlock 5.1.1. The table shows how long a volume is down \
             after its host is lost, and in an outage of {outage_seconds} s on that host, if another host keeps \
             trying to activate it. Resets are counted for the outage."
        );
        let rows = self.choices.iter().map(row).collect();
        let caution = if is_verbose { self.fencing_needs.clone() } else { lvm::fencing_caution() };
        Compared {
            title: "Is fencing worth it?",
            caption,
            heading,
            rows,
            notes: vec![format!("{} {}", lvm::FENCING_MEANS, self.fencing), caution],
        }
    }
}
