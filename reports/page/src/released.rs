//! The items of earlier releases, so that programs that use them still build.

#![allow(deprecated, missing_docs)]

use crate::Explorer;
use text::html;
use text::html::{Document, Html, Row, Tone};

#[deprecated(since = "0.2.0", note = "use `Explorer`")]
pub type Page<'a> = Explorer<'a>;

impl Explorer<'_> {
    /// Returns a page that has only the explorer.
    #[doc(hidden)]
    #[deprecated(since = "0.2.0", note = "use `RunPage`")]
    pub fn html(&self) -> String {
        framed(self.recordings.first().map_or("", |run| &run.scenario), self.markup(Default::default()))
    }
}

#[deprecated(since = "0.2.0", note = "use `ChecksPage`")]
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Listed {
    pub file: Option<String>,
    pub scenario: String,
    pub profile: String,
    pub verdict: String,
    pub expected: bool,
    pub why: String,
}

/// Returns a page with a table of results. Unexpected results come first, and within each group the results that link
/// to a page.
#[deprecated(since = "0.2.0", note = "use `ChecksPage`")]
pub fn index(title: &str, listed: &[Listed]) -> String {
    let mut sorted = listed.iter().collect::<Vec<_>>();
    sorted.sort_by_key(|entry| (entry.expected, entry.file.is_none()));
    let rows = sorted.into_iter().map(|entry| {
        let name =
            entry.file.as_ref().map_or_else(|| html!("{}", entry.scenario), |file| html::link(file, &entry.scenario));
        let others = [&entry.profile, &entry.verdict, &entry.why].map(|text| html!("{}", text));
        Row { is_chosen: !entry.expected, cells: [name].into_iter().chain(others).collect() }
    });
    framed(title, html::table("", &["scenario", "profile", "verdict", "why"], rows))
}

/// Returns a whole page with only a headline and a body.
fn framed(headline: &str, body: Html) -> String {
    Document { tone: Tone::Advice, about: [""; 2], status: "Report", headline, lead: &[], body }.text()
}

#[deprecated(since = "0.2.0", note = "use `VerdictText`")]
pub type Told = crate::VerdictText;
