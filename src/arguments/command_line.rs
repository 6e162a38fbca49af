//! The command line of this process, for the reports that name their origin.

use lease_core::printable::quoted;

/// Returns the command line of this process, which an HTML page shows as the way to make it again. It lacks the options
/// that do not affect the result, so that the page does not depend on them.
pub(crate) fn command_line() -> String {
    const LEFT_OUT: [&str; 10] =
        ["--report", "--page", "--json", "--junit", "--csv", "--jobs", "--threads", "-j", "--color", "--colour"];
    let mut words = std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned());
    let mut line = "leaselab".to_owned();
    while let Some(word) = words.next() {
        match word.split_once('=') {
            // Skip such an option with its value, as `--json=FILE` or as `--json FILE`.
            Some((option, _)) if LEFT_OUT.contains(&option) => {}
            None if LEFT_OUT.contains(&word.as_str()) => drop(words.next()),
            _ if word.starts_with("-j") || word == "-q" || word == "--quiet" => {}
            _ => line.extend([" ", &quoted(&word)]),
        }
    }
    line
}
