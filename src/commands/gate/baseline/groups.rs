//! Makes a finding of each group of differing runs, and of the runs that the baseline cannot make.

use super::compare::{Compared, Difference};
use super::events::Line;
use super::runs::Planned;
use super::{EngineBaseline, changes, sources};
use crate::commands::gate::review::finding::{Finding, Standing, fingerprint};
use harness::internal::gate::plan::Depth;
use harness::internal::misuse::Misuse;
use lease_core::printable::quoted;
use std::collections::{BTreeMap, BTreeSet};
use text::number::counted;

/// How many compared events around a difference are searched for those of its actor.
const REACH: usize = 400;
/// How many lines of the actor are shown before a difference, and from there on for each program.
const LINES_BEFORE: usize = 5;
const LINES_AFTER: usize = 3;
/// `--only` shows all lines before a difference, of all hosts, and this many after it.
const LINES_AFTER_IN_FULL: usize = 20;
/// How many scenarios a finding names.
const NAMED: usize = 3;

type Member<'a> = (&'a Compared, &'a Difference);

/// Returns the groups, the largest first.
pub(super) fn of(compared: &[Compared]) -> Vec<Vec<Member<'_>>> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for (run, difference) in compared.iter().filter_map(|run| Some((run, run.difference.as_ref()?))) {
        groups.entry(&difference.headline).or_default().push((run, difference));
    }
    let mut groups = groups.into_values().collect::<Vec<_>>();
    groups.sort_by_key(|group| std::cmp::Reverse(group.len()));
    groups
}

impl EngineBaseline {
    /// Returns how the names of this gate's findings begin. The two depths have other runs, and so other lines in the
    /// file of `--accepted`.
    pub(super) fn prefix(&self) -> &'static str {
        if self.options.depth == Depth::Quick { "quick/" } else { "deep/" }
    }

    fn finding(&self, headline: &str, example: &Planned, fingerprints: [u64; 2]) -> Finding {
        let (scenario, name) = (self.invocation.words(&example.shared.scenario), quoted(&example.name()));
        let mutant = self.options.mutant.map_or(String::new(), |mutant| format!(" --mutant {}", mutant.name()));
        Finding {
            name: format!("{}{:08x}", self.prefix(), fingerprint([headline]) >> 32),
            standing: Standing::Review,
            headline: headline.to_owned(),
            details: Vec::new(),
            transcript: Vec::new(),
            aftermath: Vec::new(),
            fingerprints,
            command: format!("leaselab gate {scenario}{}{mutant} --only {name}", self.option),
        }
    }

    /// Describes a group by the run that differs soonest.
    pub(super) fn finding_of_group(&self, group: &[Member<'_>]) -> Result<Finding, Misuse> {
        let (example, difference) =
            group.iter().min_by_key(|(_, difference)| difference.position).expect("a group has a run");
        // A refactoring moves the aim, and must not undo an acceptance.
        let is_only_aimed = group.iter().all(|(run, _)| run.is_aimed);
        let counting = || group.iter().filter(|(run, _)| run.is_aimed == is_only_aimed);
        let fingerprints =
            [0, 1].map(|side| fingerprint(counting().map(|(_, counted)| counted.fingerprints[side].to_le_bytes())));
        let (planned, position) = (&example.made.planned, difference.position);
        let mut finding = self.finding(&difference.headline, planned, fingerprints);

        let is_full = !self.only.is_empty();
        let (reach, before, after) = if is_full {
            (position + REACH, usize::MAX, LINES_AFTER_IN_FULL)
        } else {
            (REACH, LINES_BEFORE, LINES_AFTER)
        };
        let own = self.record(planned).lines(&planned.case().setup, position, reach);
        let other = self.program.lines(planned, position, reach)?;
        let is_shown = |line: &&Line| {
            (is_full || line.actor.may_be(&difference.actor))
                && (!line.is_routine || line.is_compared && line.position == position)
        };
        let [(common, own), (_, other)] = [&own, &other]
            .map(|lines| lines.iter().filter(is_shown).partition::<Vec<_>, _>(|line| line.position < position));
        let common = &common[common.len().saturating_sub(before)..];
        // Where a task acts later, clients may fill the time until then.
        let [own, other] = [&own, &other].map(|lines| {
            let start = lines
                .iter()
                .position(|line| is_full || line.actor == difference.actor || line.micros == difference.micros);
            let rest = &lines[start.unwrap_or(0)..];
            &rest[..rest.len().min(after)]
        });
        finding.transcript.extend(common.iter().map(|line| format!("  {}", line.text)));
        finding.transcript.extend(changes::lines(other, own, position));
        let extent = extent(&group.iter().map(|(run, _)| *run).collect::<Vec<_>>());
        finding.details.push(format!("In {extent}. Below is {}.", planned.name()));
        let near = own.iter().chain(other).chain(common.iter().rev().take(LINES_BEFORE));
        let nearest =
            near.filter_map(|line| Some((line.position.abs_diff(position), sources::origin(line.report.as_ref()?)?)));
        finding.details.extend(nearest.min().map(|(_, place)| format!("The nearest report is from {place}.")));
        Ok(finding)
    }

    /// Describes the runs that the baseline cannot make. `None`: there are none.
    pub(super) fn finding_of_refusals(&self, compared: &[Compared]) -> Option<Finding> {
        let refused = compared.iter().filter(|run| run.baseline.is_err() && !run.is_aimed).collect::<Vec<_>>();
        let first = refused.first()?;
        let series = refused.iter().map(|run| run.made.planned.series()).collect::<BTreeSet<_>>();
        let headline = "Not compared: the baseline cannot read a scenario";
        let details = vec![format!("In {}.", extent(&refused)), format!("It says: {}", first.baseline.as_ref().err()?)];
        Some(Finding { details, ..self.finding(headline, &first.made.planned, [0, fingerprint(series)]) })
    }
}

/// Counts runs, and names their profiles and their most frequent scenarios.
fn extent(runs: &[&Compared]) -> String {
    let mut counts = BTreeMap::<&str, u64>::new();
    runs.iter().for_each(|run| *counts.entry(&run.made.planned.shared.scenario.name).or_default() += 1);
    let mut names = counts.keys().copied().collect::<Vec<_>>();
    names.sort_by_key(|name| std::cmp::Reverse(counts[name]));
    let more = if names.len() > NAMED { format!(" and {} more", names.len() - NAMED) } else { String::new() };
    names.truncate(NAMED);
    let profiles = runs.iter().map(|run| run.made.planned.profile.id()).collect::<BTreeSet<_>>();
    let profiles = Vec::from_iter(profiles).join(", ");
    format!("{} of {}{more} ({profiles})", counted(runs.len() as u64, "run"), names.join(", "))
}
