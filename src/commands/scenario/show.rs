//! `scenario show`: prints a scenario of the built-in catalogue as it is written, as a starting point for the user's
//! own scenario.

use crate::canary;
use crate::misuse::Misuse;
use crate::screen::Screen;
use crate::selection::did_you_mean;
use scenarios::{Scenario, generated_named};

#[derive(clap::Args, Debug)]
pub(crate) struct Show {
    /// The name of a scenario of the catalogue (leaselab list), or generated-SEED
    #[arg(value_name = "NAME")]
    name: String,
}

/// Runs `scenario show`: prints the file of a scenario of the catalogue, of a generated one, or of the canary, the deliberately broken
/// scenario that tests the checks.
pub(super) fn run(arguments: &Show, screen: &mut Screen) -> Result<u8, Misuse> {
    let name = arguments.name.as_str();
    let canary = || (name == canary::NAME).then(canary::scenario);
    let Some(scenario) = Scenario::named(name).or_else(canary).or_else(|| generated_named(name)) else {
        let near = did_you_mean(name);
        return Err(Misuse::new(format_args!(
            "{name}: expected a name of the catalogue (leaselab list), found none{near}"
        )));
    };
    screen.say(&scenario.text).map(|()| 0)
}
