//! Merges the results of a campaign (a run of many seeds) whose seeds were split over many machines.
//!
//! Every scheduler can tell a task "you are task I of N". Each task writes its results with a header that states which
//! part they are. All parts together give the same results as a single run of their seeds that counts the violations.

use crate::merged::Merged;
use crate::results::CheckResult;
use scenarios::Scenario;
use serde::{Deserialize, Serialize};
use std::ops::Range;
use std::str::FromStr;

/// One of several equal parts of a campaign, written as `3/64`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Shard {
    /// The number of this part, from 1 to `of`.
    pub number: u32,
    /// The number of all parts.
    pub of: u32,
}

impl FromStr for Shard {
    type Err = String;

    fn from_str(text: &str) -> Result<Shard, String> {
        let parts = text.split_once('/').and_then(|(number, of)| Some((number.parse().ok()?, of.parse().ok()?)));
        match parts {
            Some((number, of)) if number >= 1 && number <= of => Ok(Shard { number, of }),
            _ => {
                Err("expected the number of a part and how many there are, such as 3/64 (the first is 1/64)".to_owned())
            }
        }
    }
}

impl Shard {
    /// Returns the seeds of this part. `all` are the seeds of the whole campaign.
    pub fn seeds(self, all: &Range<u64>) -> Range<u64> {
        let length = u128::from(all.end - all.start);
        let bound = |number: u32| all.start + (length * u128::from(number) / u128::from(self.of)) as u64;
        bound(self.number - 1)..bound(self.number)
    }
}

/// The header in the results of a part: which part it is, and the campaign to which it belongs.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Header {
    /// Which part this is.
    #[serde(flatten)]
    pub shard: Shard,
    /// The seeds of the whole campaign: the first one, and the one after the last.
    pub all_seeds: (u64, u64),
    /// The scenario files. [`merge`] uses these copies, so it can run on a machine that does not have the files.
    pub stories: Vec<Story>,
}

/// A scenario file in the header of a part.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Story {
    /// The name of the scenario.
    pub name: String,
    /// The path of the file.
    pub file: String,
    /// The content of the file.
    pub text: String,
}

impl Header {
    /// Creates the header for a part of a campaign over these scenarios.
    pub fn new(shard: Shard, all_seeds: &Range<u64>, scenarios: &[Scenario]) -> Header {
        let story = |scenario: &Scenario| Story {
            name: scenario.name.clone(),
            file: scenario.file.clone(),
            text: scenario.text.clone(),
        };
        Header { shard, all_seeds: (all_seeds.start, all_seeds.end), stories: scenarios.iter().map(story).collect() }
    }
}

/// Merges the results of all parts into those of the whole campaign. Each of `files` is the name and the text of a
/// file.
///
/// # Errors
///
/// Returns a message of one line if a file does not contain the results of a part, if the parts belong to different
/// campaigns, or if a part is missing, present twice, or incomplete. A part that has ended with its budget is
/// complete, and adds the seeds that it has finished.
pub fn merge(files: &[(String, String)]) -> Result<Vec<CheckResult>, String> {
    Merged::of(files).map(|merged| merged.results)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_are_equal_and_leave_nothing_out() {
        let all = 5..23;
        let parts = (1..=4).map(|number| Shard { number, of: 4 }.seeds(&all)).collect::<Vec<_>>();
        assert_eq!(parts, [5..9, 9..14, 14..18, 18..23]);
        assert_eq!("3/64".parse(), Ok(Shard { number: 3, of: 64 }));
        for bad in ["0/4", "5/4", "3", "a/b", "/", "1/0"] {
            assert!(bad.parse::<Shard>().is_err(), "{bad}");
        }
    }
}
