//! The file of `--accepted`: the differences that a maintainer has reviewed. A line has the name of a check, and the
//! fingerprints of what was expected and what was found. So it stops excusing when either side changes. After
//! `reason:`, the rest of the line says why the difference is intended.

use super::finding::{Finding, Standing};
use crate::files::destination::Destination;
use harness::internal::misuse::{Misuse, plain};
use inputs::Source;
use lease_core::printable::shown;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

const HEAD: &str = "# Differences that were reviewed: NAME EXPECTED FOUND. `leaselab gate --accept` renews this file.";

const REASON: &str = "reason:";

struct Entry {
    name: String,
    fingerprints: [u64; 2],
    /// Whether it has a reason, or needs none.
    counts: bool,
}

pub(super) struct Accepted {
    path: PathBuf,
    /// Each line, with its entry unless it is empty or a comment.
    lines: Vec<(String, Option<Entry>)>,
}

impl Accepted {
    /// Reads the file. It may be missing only if it `is_to_be_written`.
    pub(super) fn read(path: &Path, is_to_be_written: bool, needs_reason: bool) -> Result<Accepted, Misuse> {
        let file = path.display();
        let has_folder = path.parent().is_none_or(|folder| folder.as_os_str().is_empty() || folder.is_dir());
        let text = match std::fs::metadata(path) {
            Ok(found) if found.is_file() && found.len() == 0 => HEAD.to_owned(),
            Ok(_) => Source::file(path, None).read_document("accepted differences", |_| true).map_err(Misuse::new)?,
            Err(error) if error.kind() == ErrorKind::NotFound && is_to_be_written && has_folder => HEAD.to_owned(),
            Err(error) => return Err(Misuse::new(format_args!("--accepted: cannot read {file}: {}", plain(&error)))),
        };
        harness::internal::input::reads::note(path);
        let lines = text.lines().zip(1..).map(|(line, number)| {
            let hex = |word: &str| u64::from_str_radix(word, 16).ok().filter(|_| word.len() == 16);
            let words = line.split_whitespace().take_while(|word| !word.starts_with('#') && *word != REASON);
            let words = words.collect::<Vec<_>>();
            let mut rest = line.split_whitespace().skip(words.len());
            let has_reason = rest.next() == Some(REASON) && rest.next().is_some_and(|word| word != "#");
            let fingerprints = [1, 2].map(|index| words.get(index).copied().and_then(hex));
            match (&words[..], fingerprints) {
                ([], _) => Ok((line.to_owned(), None)),
                (&[name, _, _], [Some(expected), Some(found)]) => Ok((
                    line.to_owned(),
                    Some(Entry {
                        name: name.to_owned(),
                        fingerprints: [expected, found],
                        counts: has_reason || !needs_reason,
                    }),
                )),
                _ => Err(Misuse::new(format_args!(
                    "{file}:{number}: expected a name and two fingerprints of 16 hexadecimal digits, found \"{}\"",
                    text::wrap::cut(&shown(line).to_string(), 60)
                ))),
            }
        });
        Ok(Accepted { path: path.to_owned(), lines: lines.collect::<Result<_, _>>()? })
    }

    /// Whether a line names this difference.
    pub(super) fn names(&self, finding: &Finding) -> bool {
        self.lines.iter().filter_map(|(_, entry)| entry.as_ref()).any(|entry| is_about(entry, finding))
    }

    /// Writes the file with a line for each accepted finding. Drops the lines that no longer fit their check, and keeps
    /// comments and the lines of checks that were not made.
    pub(super) fn renew(
        &self,
        findings: &[Finding],
        was_checked: &dyn Fn(&str) -> bool,
        reason: Option<&str>,
    ) -> Result<(), Misuse> {
        let accepted = || findings.iter().filter(|finding| finding.standing == Standing::Accepted);
        let is_outdated =
            |entry: &Entry| was_checked(&entry.name) && !accepted().any(|finding| is_about(entry, finding));
        let kept = self.lines.iter().filter(|(_, entry)| !entry.as_ref().is_some_and(is_outdated));
        let reason = reason.map_or(String::new(), |text| format!(" {REASON} {}", shown(text)));
        let added = accepted().filter(|finding| !self.names(finding)).map(|finding| {
            let ([expected, found], first) = (finding.fingerprints, finding.details.first());
            let comment = format!("{}. {}", finding.headline, first.map_or("", String::as_str));
            format!("{} {expected:016x} {found:016x}{reason}  # {}\n", finding.name, shown(comment.trim_end()))
        });
        let text = kept.map(|(line, _)| format!("{line}\n")).chain(added).collect::<String>();
        Destination::replacing(&self.path)?.write_text(&text)
    }
}

fn is_about(entry: &Entry, finding: &Finding) -> bool {
    entry.counts && entry.name == finding.name && entry.fingerprints == finding.fingerprints
}
