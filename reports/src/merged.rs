//! Reads the [parts](crate::parts) of a campaign, checks that they belong together, and adds them up.

use crate::excuses::ExcusedIn;
use crate::harm::HarmIn;
use crate::parts::{Header, Shard};
use crate::results::{CampaignEvidence, CheckResult, Counts, Expectation, Extent, Guided, ViolatedProperty};
use crate::scope::{FinishedSeeds, Scope};
use crate::tested::TestedIn;
use crate::verdict::CampaignFacts;
use model::history::Property;
use scenarios::{Case, ProfileName, Scenario, Summary, Tested};
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::collections::BTreeMap;
use std::ops::Range;

/// The results of one part, as `simulate --shard` writes them.
#[derive(Deserialize)]
struct Document {
    /// `None` in the results of a whole campaign.
    shard: Option<Header>,
    #[serde(flatten)]
    scope: Scope,
    results: Vec<Part>,
}

/// The fields that every version of a document has. They are checked before the rest is read.
#[derive(Deserialize)]
struct Kind {
    format: String,
    version: u32,
    /// Only its presence matters: it marks the results of a part.
    shard: Option<IgnoredAny>,
}

/// The result of one scenario in one part.
#[derive(Deserialize)]
struct Part {
    scenario: String,
    profile: String,
    violations: Vec<ViolatedProperty>,
    standing: Option<Expectation>,
    /// The invariant that has decided the standing.
    property: Option<String>,
    /// A sentence about a seed that gave two different runs, if there was one.
    unrepeatable: Option<String>,
    /// The hash of all runs of the part, in hexadecimal digits.
    digest: Option<String>,
    guided: Option<Guided>,
    #[serde(flatten)]
    counts: Counts,
}

/// The file of one part.
struct PartFile<'a> {
    name: &'a str,
    header: Header,
    scope: Scope,
    results: Vec<Part>,
}

/// A whole campaign.
#[non_exhaustive]
pub struct Merged {
    /// One for each scenario.
    pub results: Vec<CheckResult>,
    /// The scenario and the profile of each result.
    pub subjects: Vec<(Scenario, ProfileName)>,
    /// What the parts have covered together.
    pub scope: Scope,
}

impl Merged {
    /// Merges the parts, as [`merge`](crate::parts::merge) describes.
    ///
    /// # Errors
    ///
    /// Returns a message of one line unless the files are all parts of one campaign.
    pub fn of(files: &[(String, String)]) -> Result<Merged, String> {
        let parts = read_all(files)?;
        parts.iter().try_for_each(PartFile::check_seeds)?;
        let mut scope = Scope::without(parts[0].scope.skipped.clone());
        scope.options = parts.iter().find_map(|part| part.scope.options.clone());
        scope.options_unknown = scope.options.is_none();
        let has_budget = parts.iter().any(|part| !part.scope.finished.is_empty());
        let is_open_ended = scope.options.as_ref().is_some_and(|options| options.open_ended);

        let (mut results, mut subjects) = (Vec::new(), Vec::new());
        for (index, story) in parts[0].header.stories.iter().enumerate() {
            let scenario = scenarios::origin::parse_stored(&story.name, &story.file, &story.text)
                .map_err(|error| error.to_string())?;
            let profile = parts[0].results[index].profile.parse::<ProfileName>().map_err(|error| error.to_string())?;
            let finished = FinishedSeeds::new(&story.name, parts.iter().map(|part| part.finished_seeds(index)));
            let is_complete = if is_open_ended {
                !finished.ranges.is_empty()
            } else {
                parts.iter().all(|part| part.finished_seeds(index) == part.assigned_seeds())
            };
            let extent = if is_complete { Extent::Complete } else { Extent::Cut("the budget was spent") };
            let mut tested = Tested::default();
            for part in
                parts.iter().filter_map(|part| TestedIn::named(&part.scope.tested, &scenario.name, profile.id()))
            {
                tested.merge(&part.tested);
            }
            let judges_harm = scope
                .options
                .as_ref()
                .is_none_or(|options| options.wanted().is_none_or(|wanted| wanted == Property::Up));
            let judged = merge_scenario((&scenario, profile), extent, judges_harm.then_some(&tested), &parts, index);
            let mut broken = parts.iter().flat_map(|part| &part.scope.broken_assumptions);
            scope.broken_assumptions.extend(broken.find(|broken| broken.is_of(&judged)).cloned());
            scope.tested.extend(TestedIn::new(&judged, &scenario, &tested));
            results.push(judged);
            subjects.push((scenario, profile));
            // Parts of 0.3.0 and earlier have no such counts.
            if let Some(all) = parts.iter().map(|part| part.scope.excused.get(index)).collect::<Option<Vec<_>>>() {
                scope.excused.push(ExcusedIn::new(&story.name, profile.id(), &ExcusedIn::sum(all)));
            }
            let judged = &results[index];
            let of_parts = parts.iter().map(|part| HarmIn::find(&part.scope.harm, judged));
            let harm = of_parts.fold(HarmIn::default(), |sum, part| sum.merged(&part));
            if harm.has_runs() {
                scope.harm.push(harm.of(judged));
            }
            if has_budget {
                scope.finished.push(finished);
            }
        }
        Ok(Merged { results, subjects, scope })
    }
}

/// Reads the files, and returns them in the order of their seeds. Fails unless they have each part of one campaign
/// once.
fn read_all(files: &[(String, String)]) -> Result<Vec<PartFile<'_>>, String> {
    let mut parts = BTreeMap::<u32, PartFile<'_>>::new();
    for (file, text) in files {
        let part = PartFile::read(file, text)?;
        // Not all parts need have their options, so it is not enough to compare with the first one.
        if let Some(other) = parts.values().find(|other| !other.belongs_with(&part)) {
            return Err(format!("{file}: expected a part of the same campaign as {}, found another", other.name));
        }
        let number = part.header.shard.number;
        if let Some(other) = parts.insert(number, part) {
            return Err(format!("{file}: expected each part once, found part {number} in {} as well", other.name));
        }
    }
    let Some(first) = parts.values().next() else {
        return Err("expected the parts of a campaign, found none".to_owned());
    };
    let all = first.header.shard.of;
    let missing = (1..=all).filter(|number| !parts.contains_key(number)).map(|number| number.to_string());
    let missing = missing.collect::<Vec<_>>();
    if !missing.is_empty() {
        return Err(format!("expected {all} parts, missing: {}", missing.join(", ")));
    }
    Ok(parts.into_values().collect())
}

impl PartFile<'_> {
    /// Reads the text of a file. Fails with a message of one line if the text has another format or version, or has the
    /// results of a whole campaign.
    fn read<'a>(file: &'a str, text: &str) -> Result<PartFile<'a>, String> {
        let unreadable = |error| {
            format!(
                "{file}: expected results of leaselab as JSON, which simulate writes with --shard and --json, found \
                 something else ({error})"
            )
        };
        let Kind { format, version, shard } = serde_json::from_str(text).map_err(unreadable)?;
        let not_a_part =
            || format!("{file}: expected a part of a campaign (simulate --shard I/N), found whole results");
        // Check this before the version, because version 1 had no parts.
        if format == crate::json::FORMAT && shard.is_none() {
            return Err(not_a_part());
        }
        if (format.as_str(), version) != (crate::json::FORMAT, crate::json::VERSION) {
            let expected = format!("{} of version {}", crate::json::FORMAT, crate::json::VERSION);
            return Err(format!("{file}: expected {expected}, found {format} of version {version}"));
        }
        let Document { shard, scope, results } = serde_json::from_str(text).map_err(unreadable)?;
        let header = shard.ok_or_else(not_a_part)?;
        let (Shard { number, of }, (first, end)) = (header.shard, header.all_seeds);
        if !(1..=of).contains(&number) || first > end {
            return Err(format!(
                "{file}: expected a part of a range of seeds, found part {number}/{of} of {first}..{end}"
            ));
        }
        Ok(PartFile { name: file, header, scope, results })
    }

    /// Whether both parts are of one campaign.
    fn belongs_with(&self, other: &PartFile<'_>) -> bool {
        let (own, others) = (&self.header, &other.header);
        let is_alike = |(one, other): (&Part, &Part)| {
            one.profile == other.profile && one.guided.is_some() == other.guided.is_some()
        };
        (own.shard.of, own.all_seeds, &own.stories) == (others.shard.of, others.all_seeds, &others.stories)
            && self.results.iter().zip(&other.results).all(is_alike)
            && self.scope.options.as_ref().zip(other.scope.options.as_ref()).is_none_or(|(own, others)| own == others)
    }

    fn assigned_seeds(&self) -> Range<u64> {
        self.header.shard.seeds(&(self.header.all_seeds.0..self.header.all_seeds.1))
    }

    /// Returns the seeds that the result with this index counts, if they begin with the first assigned one.
    fn finished_seeds(&self, index: usize) -> Range<u64> {
        let first = self.assigned_seeds().start;
        first..first.saturating_add(self.results[index].counts.seeds)
    }

    /// Checks that each scenario has a result for all assigned seeds, or else for those that the part calls finished.
    fn check_seeds(&self) -> Result<(), String> {
        let (file, assigned) = (self.name, self.assigned_seeds());
        let names = self.header.stories.iter().map(|story| &story.name);
        let has_all_scenarios = self.results.iter().map(|part| &part.scenario).eq(names);
        let mut counted = (0..self.results.len()).map(|index| self.finished_seeds(index));
        if self.scope.finished.is_empty() {
            let expected = if self.scope.options.as_ref().is_some_and(|options| options.open_ended) {
                "a part that has spent its budget".to_owned()
            } else {
                format!("{} seeds of each scenario", assigned.end - assigned.start)
            };
            let is_whole = has_all_scenarios && counted.all(|seeds| seeds == assigned);
            if is_whole {
                return Ok(());
            }
            return Err(format!("{file}: expected {expected}, found a part that was cut"));
        }
        let is_within = counted.clone().all(|seeds| seeds.end <= assigned.end);
        let counted = self.results.iter().zip(counted).map(|(part, seeds)| FinishedSeeds::new(&part.scenario, [seeds]));
        if has_all_scenarios && is_within && counted.collect::<Vec<_>>() == self.scope.finished {
            return Ok(());
        }
        Err(format!("{file}: expected `finished` to name the seeds that the results count, found others"))
    }
}

/// Adds up the results with this index in all parts, and compares the sum with the expectation of their scenario.
/// `files` are in the order of their seeds.
fn merge_scenario(
    (scenario, profile): (&Scenario, ProfileName),
    extent: Extent,
    tested: Option<&Tested>,
    files: &[PartFile<'_>],
    index: usize,
) -> CheckResult {
    let (parts, first_seed) = (files.iter().map(|file| &file.results[index]), files[0].header.all_seeds.0);
    let mut breaches = BTreeMap::<&str, ViolatedProperty>::new();
    let (mut counts, mut digest) = (Counts::default(), 0_u64);
    for (file, part) in files.iter().zip(parts.clone()) {
        counts.add(&part.counts);
        let part_digest = part.digest.as_ref().and_then(|hex| u64::from_str_radix(hex, 16).ok()).unwrap_or(0);
        // The results of a single seed contain the digest of its run, which is not yet mixed with the seed.
        digest = digest.wrapping_add(if part.counts.seeds == 1 {
            Summary::digest_of(file.assigned_seeds().start, part_digest)
        } else {
            part_digest
        });
        // For each property, keep the first violating seed and add up how many there are.
        for breach in &part.violations {
            match breaches.get_mut(breach.property.as_str()) {
                Some(known) => known.seeds += breach.seeds,
                None => drop(breaches.insert(&breach.property, breach.clone())),
            }
        }
    }
    // Parts run no witnesses, and do not store their duration.
    let campaign = CampaignEvidence {
        scenario: &scenario.name,
        profile: profile.id(),
        expected: scenario.expected(profile),
        breaches: breaches.into_values().collect(),
        stale: Vec::new(),
        extent,
        stopped: None,
        first_seed,
        digest,
        unrepeatable: parts.clone().find_map(|part| part.unrepeatable.clone()),
        limits: Case::new(scenario, profile, first_seed).limits,
        seconds: 0.0,
        counts,
    };
    let guided = parts.clone().filter_map(|part| part.guided.clone()).reduce(|mut sum, later| {
        sum.add(&later);
        sum
    });
    let mut facts = CampaignFacts { guided, ..CampaignFacts::new(campaign, scenario, tested) };
    // A part does not store the kind of its harm, or all that came before its split brain. Its standing has judged both.
    for part in parts.filter(|part| part.standing == Some(Expectation::Unexpected) && part.unrepeatable.is_none()) {
        let decisive = part.violations.iter().find(|found| Some(&found.property) == part.property.as_ref());
        if let Some(found) = decisive.filter(|_| facts.judge().standing != Expectation::Unexpected) {
            facts.refuse(found.clone());
            if let Some((all, own)) = facts.guided.as_mut().zip(part.guided.as_ref()) {
                all.routes.extend(own.routes.get(&found.property).map(|route| (found.property.clone(), route.clone())));
            }
        }
    }
    facts.judge()
}
