//! `--with` and `--without` of `simulate`: single behaviours that differ from the profile.

use clap::Args;
use harness::internal::input::guesses::is_same_name;
use harness::internal::misuse::Misuse;
use scenarios::{Behaviours, ProfileName, Scenario, UnknownBehaviour};

#[derive(Args, Debug)]
pub(crate) struct BehaviourOptions {
    /// Enable one of leaselab's fixes in sanlock_3_8_5 (leaselab list behaviours)
    #[arg(long, value_name = "BEHAVIOUR", value_parser = behaviour, conflicts_with_all = ["sanlock", "root_causes"])]
    with: Vec<String>,
    /// Disable one fix in hardened, which restores that behaviour of sanlock 3.8.5
    #[arg(long, value_name = "BEHAVIOUR", value_parser = behaviour, conflicts_with_all = ["sanlock", "root_causes"])]
    without: Vec<String>,
}

fn behaviour(word: &str) -> Result<String, UnknownBehaviour> {
    let name = Behaviours::names().find(|name| is_same_name(name, word));
    name.map(str::to_owned).ok_or_else(|| UnknownBehaviour(word.to_owned()))
}

/// Whether an option that is meant for the profile `wanted` applies under `profile`. All releases of sanlock are alike.
pub(crate) fn fits(profile: ProfileName, wanted: ProfileName) -> bool {
    profile == wanted || profile.is_sanlock() && wanted.is_sanlock()
}

impl BehaviourOptions {
    /// Returns the scenario with these behaviours. Fails if an option does not fit the profile under which it runs.
    pub(crate) fn apply(&self, scenario: Scenario, profile: ProfileName) -> Result<Scenario, Misuse> {
        for (flag, names, wanted) in
            [("--with", &self.with, scenario.sanlock_profile()), ("--without", &self.without, ProfileName::Hardened)]
        {
            if !names.is_empty() && !fits(profile, wanted) {
                return Err(Misuse::new(format_args!("{flag}: expected --profile {wanted}, found {profile}")));
            }
        }
        if !self.are_given() {
            return Ok(scenario);
        }
        let behaviours = Behaviours { with: self.with.clone(), without: self.without.clone() };
        Ok(scenario.with_behaviours(&behaviours).map_err(Misuse::new)?.with_lines_of(&scenario))
    }

    pub(crate) fn are_given(&self) -> bool {
        !(self.with.is_empty() && self.without.is_empty())
    }

    /// Returns `--with` and `--without` as the user has given them, to append to a command. Empty without them.
    pub(crate) fn given(&self) -> String {
        let with = self.with.iter().map(|name| format!(" --with {name}"));
        with.chain(self.without.iter().map(|name| format!(" --without {name}"))).collect()
    }
}
