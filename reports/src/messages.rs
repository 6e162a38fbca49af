//! Generates the tables of the manual that say what the log messages and result codes of real hosts mean. The
//! texts come from the crate `explain`; the tables are made here, with the other generated documents.

use crate::markdown::{code, heading, row, with_code};
use explain::sections::{Described, sections};

/// So many patterns of a message are shown.
const PATTERNS: usize = 4;

/// Returns the sections of `docs/reference/messages.md`: tables of the messages and result codes that
/// `leaselab explain` knows.
pub fn messages() -> String {
    let mut text = String::new();
    for (title, entries) in sections() {
        text += &format!("\n## {title}\n\n{}", heading(&["", "meaning "]));
        for Described { number, names, means, next, advice, procedures } in &entries {
            // Messages and codes are set as code. Questions are ordinary sentences.
            let shown =
                names.iter().take(PATTERNS).map(|name| if title == "Questions" { with_code(name) } else { code(name) });
            let more = names.len().saturating_sub(PATTERNS);
            let more = (more > 0).then(|| format!("and {more} more"));
            let names = shown.chain(more).collect::<Vec<_>>().join("<br>");
            let number = number.map_or_else(String::new, |number| format!("{number} "));
            let parts = [("", means), ("**Next:** ", next), ("**What to do:** ", advice)];
            let parts = parts.iter().filter(|(_, words)| !words.is_empty());
            let mut parts = parts.map(|(label, words)| format!("{label}{}", with_code(words))).collect::<Vec<_>>();
            parts.extend(procedures.iter().map(|name| format!("**Steps:** [{name}](lvm-procedures.md#{name})")));
            text += &row(&[&(number + &names), &parts.join("<br>")]);
        }
    }
    text.trim_start().to_owned()
}
