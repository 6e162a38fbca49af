//! The options of this command line that the commands which it prints must repeat.

use lease_core::printable::quoted;
use scenarios::{Scenario, Settings};

/// The options that decide what runs, apart from the scenarios. The default has none.
#[derive(Clone, Default)]
pub struct Invocation {
    /// All settings of `--set`, as one value of that option.
    pub settings: Option<String>,
    /// `--with` and `--without` with their values, to append to a command.
    pub behaviours: String,
    /// `--sanlock` and `--wdmd` with their paths, to append to a command.
    pub programs: String,
}

impl Invocation {
    pub fn parsed_settings(&self) -> Settings {
        self.settings.as_ref().and_then(|text| text.parse().ok()).unwrap_or_default()
    }

    /// Returns the options that have changed the scenarios, to append to a command. Empty if they are as in their
    /// files.
    pub fn changes(&self) -> String {
        let set = self.settings.as_ref().map_or(String::new(), |settings| format!(" --set {}", quoted(settings)));
        set + &self.behaviours
    }

    /// Returns the words that select this scenario for `simulate` or `gate`, with its [`Invocation::changes`].
    pub fn words(&self, scenario: &Scenario) -> String {
        crate::internal::input::selection::word(scenario) + &self.changes()
    }

    /// Returns `--sanlock` and `--wdmd` for a command that repeats a run of this scenario. Empty if the scenario runs
    /// the engine.
    pub fn programs_of(&self, scenario: &Scenario) -> &str {
        if scenario.external.is_some() { &self.programs } else { "" }
    }

    /// Returns the line of an answer that names the settings. Empty without them.
    pub fn settings_line(&self) -> String {
        self.settings
            .as_ref()
            .map_or(String::new(), |settings| format!("The simulation used {settings} (from --set).\n"))
    }
}
