//! `scenario show`: prints a built-in scenario as it is written, or the scenario of a recorded run.

use crate::terminal::screen::Screen;
use harness::internal::canary;
use harness::internal::input::selection::{did_you_mean, is_scenario_file, load_file, made_from_name};
use harness::internal::input::templates::Template;
use harness::internal::input::traces;
use harness::internal::misuse::Misuse;
use scenarios::Scenario;
use std::path::Path;

#[derive(clap::Args, Debug)]
pub(crate) struct Show {
    /// The name of a built-in scenario (leaselab list), generated-SEED, or a trace or HTML report of a run
    #[arg(value_name = "NAME")]
    name: String,
}

/// Runs `scenario show`. A built-in name wins over a file.
pub(super) fn run(arguments: &Show, screen: &mut Screen) -> Result<u8, Misuse> {
    let name = arguments.name.as_str();
    let canary = || (name == canary::NAME).then(canary::scenario);
    let Some(scenario) = Scenario::named(name).or_else(canary).or_else(|| made_from_name(name)) else {
        let path = Path::new(name);
        if path.is_file() && is_scenario_file(path) && !traces::is_trace(path) {
            return screen.say(&load_file(path)?.text).map(|()| 0);
        }
        if name == "-" || path.exists() {
            return screen.say(&traces::scenario_text(path)?).map(|()| 0);
        }
        if Template::named(name).is_some() {
            return Err(Misuse::new(format_args!("{name} is a template. To print it: leaselab scenario new {name}")));
        }
        let near = did_you_mean(name);
        return Err(Misuse::new(format_args!(
            "{name}: expected a built-in scenario (`leaselab list` names them), or the trace or HTML report of a \
             run, found none{near}"
        )));
    };
    screen.say(&scenario.text).map(|()| 0)
}
