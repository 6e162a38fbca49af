//! `--set` of `simulate` and `gate`: runs scenarios with other settings than their files have.

use crate::misuse::Misuse;
use clap::Args;
use lease_core::printable::quoted;
use scenarios::{Scenario, Settings};
use std::sync::OnceLock;

/// The settings that the scenarios of this process have got.
static GIVEN: OnceLock<Settings> = OnceLock::new();

#[derive(Args, Debug)]
pub(crate) struct SettingOptions {
    /// Run the scenarios with other settings, such as io_timeout=15,no_path_retry=24. The keys are those of what-if.
    /// If you repeat the option, all its settings apply together
    #[arg(long, value_name = "KEY=VALUE,...", requires = "scenarios")]
    set: Vec<Settings>,
}

impl SettingOptions {
    /// Returns the scenarios with these settings. Worlds count time in ticks, so they stay as they are.
    pub(crate) fn apply(&self, scenarios: Vec<Scenario>) -> Result<Vec<Scenario>, Misuse> {
        if self.set.is_empty() {
            return Ok(scenarios);
        }
        let all = self.set.iter().map(Settings::to_string).collect::<Vec<_>>().join(",");
        let settings = all.parse::<Settings>().map_err(|why| Misuse::new(format_args!("--set: {why}, found {all}")))?;
        if scenarios.iter().all(|scenario| scenario.check.is_some()) {
            return Err(Misuse::new("--set: expected a scenario to simulate, found only worlds or traces"));
        }
        let settings = GIVEN.get_or_init(|| settings);
        let change = |scenario: Scenario| match scenario.check {
            Some(_) => Ok(scenario),
            None => scenario
                .to_judge_with(settings)
                .map_err(|why| Misuse::new(format_args!("{} with --set {settings}: {why}", scenario.file))),
        };
        scenarios.into_iter().map(change).collect()
    }
}

/// Returns all settings as one value of the option.
pub(crate) fn value() -> Option<String> {
    GIVEN.get().map(Settings::to_string)
}

/// Returns the option, to append to a command. Empty without it.
pub(crate) fn given() -> String {
    GIVEN.get().map_or(String::new(), |settings| format!(" --set {}", quoted(&settings.to_string())))
}

/// Returns the line of an answer that names the settings. Empty without them.
pub(crate) fn line() -> String {
    GIVEN.get().map_or(String::new(), |settings| format!("Simulated with {settings}.\n"))
}
