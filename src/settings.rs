//! `--set` of `simulate` and `gate`: runs scenarios with other settings than their files have.

use crate::misuse::Misuse;
use clap::Args;
use scenarios::{Scenario, Settings, with_harm_of_witness};

#[derive(Args, Debug)]
pub(crate) struct SettingOptions {
    /// Run the scenarios with other settings, such as io_timeout=15,no_path_retry=24, or with faults, such as
    /// latency=1ms..200ms,power-loss=2min. The keys are those of what-if.
    /// If you repeat the option, all its settings apply together
    #[arg(long, value_name = "KEY=VALUE,...", requires = "scenarios")]
    set: Vec<Settings>,
}

impl SettingOptions {
    pub(crate) const UNUSED: &str =
        "--set does not change traces or files with a [check] part, which keep their own settings.";

    /// Reads the values of the option.
    pub(crate) fn parse(values: &[String]) -> Result<SettingOptions, Misuse> {
        let parse = |text: &String| text.parse().map_err(|why| Misuse::new(format_args!("--set: {why}, found {text}")));
        Ok(SettingOptions { set: values.iter().map(parse).collect::<Result<_, _>>()? })
    }

    /// Returns the scenarios with these settings. Worlds count time in ticks, so they stay as they are.
    pub(crate) fn apply(&self, scenarios: Vec<Scenario>) -> Result<Vec<Scenario>, Misuse> {
        let scenarios = scenarios.into_iter().map(with_harm_of_witness).collect::<Vec<_>>();
        if self.set.is_empty() {
            return Ok(scenarios);
        }
        let settings = &self.together()?;
        if scenarios.iter().all(|scenario| scenario.check.is_some()) {
            return Err(Misuse::new("--set: expected a scenario to simulate, found only worlds or traces"));
        }
        let change = |scenario: Scenario| match scenario.check {
            Some(_) => Ok(scenario),
            None => scenario
                .to_judge_with(settings)
                .map_err(|why| Misuse::new(format_args!("{} with --set {settings}: {why}", scenario.file))),
        };
        scenarios.into_iter().map(change).collect()
    }

    /// Returns all settings as one value of the option. `None`: there are none, or [`SettingOptions::apply`] refuses
    /// them.
    pub(crate) fn value(&self) -> Option<String> {
        self.together().ok().filter(|_| !self.set.is_empty()).as_ref().map(Settings::to_string)
    }

    fn together(&self) -> Result<Settings, Misuse> {
        let all = self.set.iter().map(Settings::to_string).collect::<Vec<_>>().join(",");
        all.parse().map_err(|why| Misuse::new(format_args!("--set: {why}, found {all}")))
    }
}
