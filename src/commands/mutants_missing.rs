//! `mutants`, the command that tests the checks with deliberate bugs, in a program that was built without the feature
//! `mutants`. `mod.rs` then takes this file in the place of `mutants.rs`.

use crate::terminal::screen::Screen;
use clap::Args;
use harness::internal::misuse::Misuse;

#[derive(Args, Debug)]
pub(crate) struct Arguments {
    /// Refused, because this program was built without --features mutants
    #[arg(value_name = "ARGUMENTS", trailing_var_arg = true, allow_hyphen_values = true)]
    _any: Vec<String>,
}

/// Refuses `leaselab mutants`, and says how to build a program that has it.
pub(crate) fn run(_: &Arguments, _: &mut Screen) -> Result<u8, Misuse> {
    Err(Misuse::new("mutants: expected a program built with the feature mutants (cargo build --features mutants)"))
}
