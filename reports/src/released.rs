//! Keeps programs working that were written for earlier releases: has the old names of items, and the JSON keys of
//! version 1 of the results.

#![allow(deprecated, missing_docs)]

use crate::results::CheckResult;
use serde::Serialize;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// A result, followed by the keys that version 1 had for some of its fields.
#[derive(Serialize)]
pub(crate) struct WithOldKeys<'a> {
    #[serde(flatten)]
    pub(crate) judged: Cow<'a, CheckResult>,
    /// The first of `expected_properties`.
    expected_property: Option<&'static str>,
    /// `simulated_micros` in seconds.
    simulated_seconds: f64,
    /// `host_micros` in seconds.
    host_seconds: f64,
    /// `coverage`.
    rare: &'a BTreeMap<&'static str, u64>,
}

impl WithOldKeys<'_> {
    pub(crate) fn new(judged: &CheckResult) -> WithOldKeys<'_> {
        WithOldKeys {
            judged: Cow::Borrowed(judged),
            expected_property: judged.expected_properties.first().copied(),
            simulated_seconds: judged.counts.simulated_micros as f64 / 1e6,
            host_seconds: judged.counts.host_micros as f64 / 1e6,
            rare: &judged.counts.coverage,
        }
    }
}

pub(crate) mod results {
    #[deprecated(since = "0.3.0", note = "use `CheckResult`")]
    pub type Judged = crate::results::CheckResult;
    #[deprecated(since = "0.3.0", note = "use `CampaignEvidence`")]
    pub type Found<'a> = crate::results::CampaignEvidence<'a>;
    #[deprecated(since = "0.2.0", note = "use `CampaignVerdict`")]
    pub use crate::results::CampaignVerdict as Word;
    #[deprecated(since = "0.2.0", note = "use `Expectation`")]
    pub use crate::results::Expectation as Standing;
    #[deprecated(since = "0.2.0", note = "use `coverage_marks`")]
    pub use crate::results::coverage_marks as rare_branches;
    #[deprecated(since = "0.2.0", note = "use `UnfiredFault`")]
    pub type Silent = crate::results::UnfiredFault;
    #[deprecated(since = "0.2.0", note = "use `ViolatedProperty`")]
    pub type Breach = crate::results::ViolatedProperty;
}

pub(crate) mod searched {
    #[deprecated(since = "0.2.0", note = "use `SearchExtent`")]
    pub use crate::searched::SearchExtent as Went;
}

pub(crate) mod status {
    #[deprecated(since = "0.2.0", note = "use `StatusQuery`")]
    pub use crate::status::StatusQuery as What;
}

pub(crate) mod table {
    #[deprecated(since = "0.2.0", note = "use `covered`")]
    pub use crate::table::covered as rare;
}

pub(crate) mod modules {
    #[deprecated(since = "0.3.0", note = "use the crate `leaselab-text`")]
    pub mod terminal {
        pub use text::table::folded;
        pub use text::wrap::{WIDTH, lines as wrapped};
    }
    pub use crate::{causes as ladder, seed_causes as seed_ladder};
    #[cfg(unix)]
    pub use images::{self as image, index};
}

pub(crate) mod story {
    #[deprecated(since = "0.2.0", note = "use `StoryLine`")]
    pub type Told = crate::story::StoryLine;

    impl crate::story::Story {
        #[doc(hidden)]
        #[deprecated(since = "0.2.0", note = "use `timed_lines`")]
        pub fn told(&self, verdict: &scenarios::Verdict) -> Vec<Told> {
            self.timed_lines(verdict)
        }
    }
}
