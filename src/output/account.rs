//! Prints the account of a run.

use crate::arguments::Detail;
use crate::terminal::screen::Screen;
use harness::internal::misuse::Misuse;
use lease_core::printable::shown;
use reports::account::Account;

/// Prints the account of a run and, with `--verbose`, its summary. `engine` has the lines that name the engine. Ends
/// with an empty line.
pub(crate) fn print_account(
    account: &Account,
    engine: &str,
    summary: &[String],
    detail: Detail,
    screen: &mut Screen,
) -> Result<(), Misuse> {
    screen.with_headline(account.finding.severity).prose(&(account.text_with(engine) + "\n"))?;
    if detail.verbose {
        for line in summary {
            screen.lines(&format!("  {}\n", shown(line)))?;
        }
        screen.say("\n")?;
    }
    Ok(())
}
