//! A [`Finding`] is the result of one named check, with all that leads to its cause. A conversation and a drill have
//! one, and so has a comparison with the baseline. Violated properties are verdicts of scenarios instead.

use lease_core::printable::shown;
use reports::scope::GateFinding;
use std::fmt::Write as _;
use text::html;
use text::html::{Document, Html, Tone, command, link, section};
use text::wrap;

/// How a finding counts. The worst comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(in crate::commands::gate) enum Standing {
    /// A crash, or another fault that no maintainer intends. It makes the gate red, and cannot be accepted.
    Broken,
    /// A crash that fits a known bug of sanlock. It makes the gate red until it is accepted by its name.
    KnownCrash,
    /// A difference that makes the gate red until it is accepted.
    Wrong,
    /// A difference that is listed for review. With `--strict`, it counts as [`Standing::Wrong`].
    Review,
    /// A difference that the file of `--accepted` names.
    Accepted,
    /// The check has found only flaws that the baseline or the release has, too. The gate counts it.
    Known,
    /// The check has found nothing. Only `--only` shows it.
    Passed,
}

#[derive(Clone, Debug)]
pub(in crate::commands::gate) struct Finding {
    /// One word, which selects the check for `--only` and in the file of `--accepted`.
    pub(in crate::commands::gate) name: String,
    pub(in crate::commands::gate) standing: Standing,
    /// What was found, without a full stop. It names no single check, because findings are grouped by it.
    pub(in crate::commands::gate) headline: String,
    /// What that means, and its harm. Each element is a paragraph. The first one should make sense alone.
    pub(in crate::commands::gate) details: Vec<String>,
    /// What was asked and answered, up to and including the line that is wrong.
    pub(in crate::commands::gate) transcript: Vec<String>,
    /// The lines that follow the wrong one.
    pub(in crate::commands::gate) aftermath: Vec<String>,
    /// The [`fingerprint`]s of what was expected and of what was found.
    pub(in crate::commands::gate) fingerprints: [u64; 2],
    /// The command that repeats only this check.
    pub(in crate::commands::gate) command: String,
}

/// Returns a hash (FNV-1a) of these texts, which is the same on each computer and in each release.
pub(in crate::commands::gate) fn fingerprint(texts: impl IntoIterator<Item = impl AsRef<[u8]>>) -> u64 {
    let add = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3);
    texts.into_iter().fold(0xcbf2_9ce4_8422_2325, |hash, text| text.as_ref().iter().chain(b"\n").fold(hash, add))
}

impl Finding {
    pub(in crate::commands::gate) fn is_red(&self) -> bool {
        self.standing <= Standing::Wrong
    }

    pub(in crate::commands::gate) fn for_json(&self) -> GateFinding {
        let is_accepted = self.standing == Standing::Accepted;
        GateFinding::new([&self.name, &self.headline, &self.command], self.is_red(), is_accepted)
    }

    /// Describes the finding with the last `lines` lines before the wrong one. `None`: with its whole transcript.
    pub(in crate::commands::gate) fn text(&self, lines: Option<usize>) -> String {
        let mut text = wrap::paragraph(&format!("{} ({}).", self.headline, shown(&self.name)), "", "");
        for line in self.details.iter().flat_map(|paragraph| paragraph.lines()) {
            text += &wrap::paragraph(&shown(line).to_string(), "", "  ");
        }
        let skipped = lines.map_or(0, |lines| self.transcript.len().saturating_sub(lines));
        if skipped > 0 {
            let _ = writeln!(text, "  ({skipped} earlier lines)");
        }
        let aftermath = self.aftermath.iter().filter(|_| lines.is_none());
        for line in self.transcript[skipped..].iter().chain(aftermath) {
            let line = shown(line).to_string();
            let _ = writeln!(text, "  {}", if lines.is_some() { wrap::cut(&line, 2 * wrap::WIDTH) } else { line });
        }
        text + &format!("Again: {}\n", self.command)
    }

    /// Returns the name of the finding's page in the folder of `--report`.
    pub(in crate::commands::gate) fn page_file(&self) -> String {
        format!("{}.html", self.name.replace(|char: char| !char.is_alphanumeric() && char != '-', "_"))
    }

    /// Returns the finding as a whole HTML page.
    pub(in crate::commands::gate) fn page(&self) -> String {
        let (tone, status) = match self.standing {
            Standing::Broken | Standing::KnownCrash | Standing::Wrong => (Tone::Bad, "Red: do not merge"),
            Standing::Review => (Tone::Warning, "For review"),
            Standing::Accepted => (Tone::Advice, "Accepted"),
            Standing::Known => (Tone::Advice, "Known"),
            Standing::Passed => (Tone::Good, "Passed"),
        };
        let block = |lines: &[String]| match lines {
            [] => Html::default(),
            _ => {
                let text = lines.iter().flat_map(|text| text.lines()).map(|line| format!("{}\n", shown(line)));
                html!("<pre style='white-space:pre-wrap;overflow-wrap:anywhere'>{}</pre>", text.collect::<String>())
            }
        };
        // A stack or a report of a sanitizer must keep its lines.
        let (lead, reports) = self.details.iter().cloned().partition::<Vec<_>, _>(|detail| !detail.contains('\n'));
        let body = html!(
            "{}{}{}{}",
            section("See it yourself", command(&self.command)),
            section("What the program has reported", block(&reports)),
            section("What led to it", block(&self.transcript)),
            section("What followed", block(&self.aftermath))
        );
        let about = ["CI test", &self.name];
        Document { tone, about, status, headline: &self.headline, lead: &lead, body }.text()
    }
}

/// Returns the findings of all checks that have found something new, the worst first.
pub(in crate::commands::gate) fn listed(findings: &[Finding]) -> Vec<&Finding> {
    let mut listed = findings.iter().filter(|finding| finding.standing < Standing::Known).collect::<Vec<_>>();
    listed.sort_by_key(|finding| finding.standing);
    listed
}

/// Returns the findings for the report, each with its whole transcript up to the difference.
pub(in crate::commands::gate) fn in_full(findings: &[&Finding]) -> String {
    findings
        .iter()
        .map(|finding| "\n".to_owned() + &Finding { aftermath: Vec::new(), ..(*finding).clone() }.text(None))
        .collect()
}

/// Returns the section of the index page that links to the pages of the findings. Empty without findings.
pub(in crate::commands::gate) fn index_section(findings: &[&Finding]) -> Html {
    let item = |finding: &&Finding| {
        let note = match finding.standing {
            Standing::Review => " (for review)",
            Standing::Accepted => " (accepted)",
            _ => "",
        };
        html!("<li>{}: {}{}</li>\n", link(&finding.page_file(), &finding.name), finding.headline.as_str(), note)
    };
    let list = html!("<ul>{}</ul>", findings.iter().map(item).collect::<Html>());
    section("Findings and differences", if findings.is_empty() { Html::default() } else { list })
}
