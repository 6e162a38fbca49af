//! The commands that reproduce a run.

use crate::internal::invocation::Invocation;
use lease_core::printable::quoted;
use scenarios::Case;

/// Returns the `leaselab simulate` command that reproduces the run of a case, with its deliberate bug and its
/// `--property` if it has them.
pub fn again(case: &Case<'_>, invocation: &Invocation) -> String {
    command_for(case, &invocation.words(case.scenario), invocation)
}

/// Like [`again`], for a scenario whose text is in this file.
pub fn again_of_file(case: &Case<'_>, file: &str, invocation: &Invocation) -> String {
    command_for(case, &quoted(file), invocation)
}

/// Returns the command that reproduces the run of a case, whose scenario `words` select.
pub fn command_for(case: &Case<'_>, words: &str, invocation: &Invocation) -> String {
    let Case { scenario, profile, seed, route, .. } = case;
    let route = if route.is_plain() { String::new() } else { format!(" --route {route}") };
    let mutant = case.mutant.map_or(String::new(), |mutant| format!(" --mutant {}", mutant.name()));
    let property_option = case.wanted.map_or(String::new(), |property| format!(" --property {property}"));
    // The options of a real sanlock take the place of `--profile`.
    let engine_options = match invocation.programs_of(scenario) {
        "" => &format!(" --profile {profile}"),
        real => real,
    };
    format!("leaselab simulate {words}{engine_options} --seed {seed}{route}{mutant}{property_option}")
}
