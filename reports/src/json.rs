//! The results of campaigns and searches as JSON, for other programs. This is a published interface: as long as
//! `version` stays the same, each field keeps its name and its meaning. New fields may appear at any time.
//!
//! ```json
//! {"format": "leaselab-results", "version": 3, "results": [{"scenario": "power-loss", "verdict": "holds", ...}]}
//! ```

use crate::parts::Header;
use crate::proof::partial;
use crate::released::WithOldKeys;
use crate::results::{CheckResult, Expectation};
use crate::scope::Scope;
use serde::Serialize;

/// The value of `format` in each document.
pub const FORMAT: &str = "leaselab-results";
/// The value of `version` in each document.
pub const VERSION: u32 = 3;

/// The whole JSON document. The fields are those of [`Scope::results_json`].
#[derive(Serialize)]
struct Document<'a, R> {
    format: &'static str,
    version: u32,
    #[serde(skip_serializing_if = "Option::is_none")]
    shard: Option<&'a Header>,
    #[serde(flatten)]
    scope: &'a Scope,
    results: Vec<R>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    in_production: &'a [CheckResult],
}

/// Writes all results as one document. `shard` says which part they are if the campaign was split over many machines,
/// and is `None` otherwise.
pub fn results(judged: &[CheckResult], shard: Option<&Header>) -> String {
    results_with(judged, &[], shard)
}

/// Writes all results as one document, as [`results`] does. `in_production` adds the results of the user's own
/// scenarios under `sanlock_3_8_5`, the engine that hosts have today.
pub fn results_with(judged: &[CheckResult], in_production: &[CheckResult], shard: Option<&Header>) -> String {
    Scope::default().results_json(judged, in_production, shard)
}

/// A result, with the keys that [`CheckResult`] has no fields for.
#[derive(Serialize)]
struct Entry<'a> {
    #[serde(flatten)]
    result: WithOldKeys<'a>,
    /// Of a search: the faults that its file switches on and that never happened.
    #[serde(skip_serializing_if = "Option::is_none")]
    never_happened: Option<Vec<String>>,
}

impl Entry<'_> {
    /// Moves the missing faults of a search to their own key. Programs rely on it that `not_exercised` is empty where
    /// it does not affect the verdict.
    fn new(judged: &CheckResult) -> Entry<'_> {
        let never_happened = judged.searched.as_ref().map(|_| judged.not_exercised.clone());
        let mut result = WithOldKeys::new(judged);
        let is_undecided_by_them = judged.standing == Expectation::Undecided && partial::has_unsearched_faults(judged);
        if never_happened.is_some() && !is_undecided_by_them {
            result.judged.to_mut().not_exercised.clear();
        }
        Entry { result, never_happened }
    }
}

/// The result of a search, with its extent in steps.
#[derive(Serialize)]
struct WithSteps<'a> {
    #[serde(flatten)]
    result: Entry<'a>,
    complete_up_to_steps: Option<u64>,
}

/// Writes the results of searches as one document, as [`results`] does, and adds the key `complete_up_to_steps` to
/// each. `steps` has its value for each result: the search was stopped without a violation, but has seen every order
/// of up to so many steps. `None` for all other searches.
pub fn searches(judged: &[CheckResult], steps: &[Option<u64>]) -> String {
    Scope::default().searches_json(judged, steps)
}

impl Scope {
    /// Writes the document of [`results_with`], with the keys of this scope.
    pub fn results_json(
        &self,
        judged: &[CheckResult],
        in_production: &[CheckResult],
        shard: Option<&Header>,
    ) -> String {
        self.write(judged.iter().map(Entry::new).collect(), in_production, shard)
    }

    /// Writes the document of [`searches`], with the keys of this scope.
    pub fn searches_json(&self, judged: &[CheckResult], steps: &[Option<u64>]) -> String {
        let results = judged.iter().enumerate().map(|(index, judged)| WithSteps {
            result: Entry::new(judged),
            complete_up_to_steps: steps.get(index).copied().flatten(),
        });
        self.write(results.collect(), &[], None)
    }

    /// Returns the text of the document with these results.
    fn write<R: Serialize>(&self, results: Vec<R>, in_production: &[CheckResult], shard: Option<&Header>) -> String {
        let document = Document { format: FORMAT, version: VERSION, shard, scope: self, results, in_production };
        let mut text = serde_json::to_string_pretty(&document).expect("plain numbers and texts can be written as JSON");
        text.push('\n');
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::results::tests::found;
    use crate::searched::tests::search;
    use scenarios::Expected;

    #[test]
    fn the_published_fields_are_there() {
        let text = results(&[found(&Expected::Holds).judge()], None);
        let document: serde_json::Value = serde_json::from_str(&text).expect("it is JSON");
        assert_eq!(document["format"], "leaselab-results");
        assert_eq!(document["version"], 3);
        let result = document["results"][0].as_object().expect("an object");
        for field in [
            "scenario",
            "profile",
            "verdict",
            "expected",
            "property",
            "seed",
            "digest",
            "trace",
            "limits",
            "fired",
            "seeds",
            "actions",
            "host_micros",
            "next_owner",
        ] {
            assert!(result.contains_key(field), "{field} is missing in {text}");
        }
        assert_eq!(result["digest"], "0000000000000abc");
        assert_eq!(result["limits"]["damage"], 0);
        assert!(result["limits"]["crashes"].is_null());
        assert_eq!(result["fired"]["power-loss"], 7);
        assert!(!result.contains_key("unique_states") && !result.contains_key("seconds"));
        assert_eq!(result["next_owner"]["quantiles"][0]["seconds"], 141.2);
        assert!(result["next_owner"]["quantiles"][3]["at_most"].is_null());
        assert_eq!(result["next_owner"]["after_seconds"]["141.2"], 24);
    }

    #[test]
    fn a_search_has_fields_of_its_own() {
        let text = results(&[search(&Expected::Holds).judge()], None);
        let document: serde_json::Value = serde_json::from_str(&text).expect("it is JSON");
        let result = document["results"][0].as_object().expect("an object");
        assert_eq!((&result["complete"], &result["threads"]), (&true.into(), &2.into()));
        assert_eq!((&result["unique_states"], &result["generated_states"]), (&1_000.into(), &3_000.into()));
        assert_eq!(result["bytes_per_state"], 23.5);
        assert!(result["digest"].is_null() && result["seed"].is_null());
        assert_eq!(result["verdict"], "holds");
    }
}
