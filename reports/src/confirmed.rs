//! Reports which findings of the catalogue (the built-in scenarios) real releases of sanlock have confirmed. These are
//! the violations that scenarios expect under the profile `sanlock_3_8_5`. `leaselab confirm --json` has tried the
//! findings with real daemons, and has written the data in `confirmed/`.

use crate::documents::starred;
use crate::findings;
use crate::markdown::{code, heading, row};
use explain::weak_points::WeakPoint;
use model::history::Property;
use scenarios::{Claim, ProfileName, Scenario, Trace};
use serde::Deserialize;
use std::sync::OnceLock;

/// The results for each release. The first file has all findings, the other files only some with two owners or
/// two writers, and the last one also those of the scenarios that need sanlock 5.
const FILES: [&str; 3] =
    [include_str!("confirmed/3.8.5.json"), include_str!("confirmed/3.9.5.json"), include_str!("confirmed/5.1.1.json")];

/// The results of `leaselab confirm` with one release of sanlock.
#[derive(Deserialize)]
struct Release {
    /// The version of the release, a blank, and the checksum of its programs.
    sanlock: String,
    findings: Vec<Finding>,
}

/// One finding, and what a release did with it.
#[derive(Deserialize)]
struct Finding {
    scenario: String,
    property: String,
    conclusion: Conclusion,
    /// The digest of the run with the real daemons. `None`: the release cannot run the scenario.
    digest: Option<String>,
}

/// The result of a finding with one release. The names in the files are those that `leaselab confirm` writes.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
enum Conclusion {
    #[serde(rename = "confirmed")]
    Confirmed,
    #[serde(rename = "refuted")]
    Refuted,
    #[serde(rename = "not reproduced")]
    NotReproduced,
    #[serde(skip)]
    CannotRun,
}

impl Conclusion {
    fn words(self) -> &'static str {
        match self {
            Conclusion::Confirmed => scenarios::Conclusion::Confirmed.words(),
            Conclusion::Refuted => scenarios::Conclusion::Refuted.words(),
            Conclusion::NotReproduced => scenarios::Conclusion::NotReproduced.words(),
            Conclusion::CannotRun => "cannot run it",
        }
    }
}

impl Release {
    /// Returns the recorded results of all releases, the oldest first.
    fn all() -> &'static [Release; 3] {
        static ALL: OnceLock<[Release; 3]> = OnceLock::new();
        ALL.get_or_init(|| FILES.map(|text| serde_json::from_str(text).expect("confirm has written it")))
    }

    /// Returns the version of the release, without the checksum that follows it.
    fn version(&self) -> &str {
        self.sanlock.split(' ').next().unwrap_or_default()
    }

    /// Returns what `leaselab confirm` concluded about a violation with this release. `None` if this violation was not
    /// tried with the release.
    fn conclusion(&self, scenario: &str, property: &str) -> Option<Conclusion> {
        let finding =
            self.findings.iter().find(|finding| finding.scenario == scenario && finding.property == property)?;
        Some(if finding.digest.is_some() { finding.conclusion } else { Conclusion::CannotRun })
    }
}

/// Says which releases have confirmed a violation in a scenario of the catalogue, and which have not. `None` if no
/// release was tried.
pub fn by_releases(scenario: &str, property: Property) -> Option<String> {
    let releases = Release::all();
    let conclusions =
        releases.iter().filter_map(|release| Some((release.conclusion(scenario, property.id())?, release.version())));
    let conclusions: Vec<_> = conclusions.collect();
    // Consecutive releases with the same conclusion share an entry, such as "3.8.5, 3.9.5 confirmed".
    let groups = conclusions.chunk_by(|one, next| one.0 == next.0).map(|group| {
        format!("{} {}", group.iter().map(|(_, version)| *version).collect::<Vec<_>>().join(", "), group[0].0.words())
    });
    Some(groups.collect::<Vec<_>>().join("; ")).filter(|text| !text.is_empty())
}

/// Returns the releases that have confirmed a violation in a scenario of the catalogue, the oldest first.
pub(crate) fn confirming(scenario: &str, property: Property) -> Vec<String> {
    let has_confirmed = |release: &&Release| release.conclusion(scenario, property.id()) == Some(Conclusion::Confirmed);
    Release::all().iter().filter(has_confirmed).map(|release| release.version().to_owned()).collect()
}

/// Whether the real sanlock 3.8.5 has confirmed any violation in a scenario of the catalogue.
#[cfg(test)]
pub(crate) fn is_confirmed(scenario: &str) -> bool {
    Release::all()[0]
        .findings
        .iter()
        .any(|finding| finding.scenario == scenario && finding.conclusion == Conclusion::Confirmed)
}

/// Says what a run with the real sanlock leaves open about shared LVM. `None` for a scenario without volume groups.
#[doc(hidden)]
pub fn limits(scenario: &Scenario) -> Option<String> {
    (!scenario.lvm.groups.is_empty()).then(|| "LVM and lvmlockd were simulated.".to_owned())
}

/// Says what the finding in a run needs, which clients can meet it, and on what it rests. `None`: the run shows no
/// finding of [`findings::ALL`].
pub fn conditions(run: &Trace) -> Option<String> {
    Some(finding_in(run)?.conditions().replace('`', ""))
}

/// Returns the sentences that say which setups and programs the finding in a run can affect. Empty if it can affect
/// all, or if the run shows no finding of [`findings::ALL`].
#[doc(hidden)]
pub fn who_is_affected(run: &Trace) -> Vec<String> {
    finding_in(run).map(|finding| finding.who_is_affected(&[])).unwrap_or_default()
}

fn finding_in(run: &Trace) -> Option<&'static findings::Finding> {
    findings::of(&run.scenario).filter(|finding| run.verdict == Claim::Violated(finding.property))
}

/// Returns the property that a run has violated, if the recorded results apply to that run: the engine has run as a
/// release of sanlock, in an unchanged scenario of the catalogue.
fn recorded_violation(run: &Trace) -> Option<Property> {
    let Claim::Violated(property) = run.verdict else { return None };
    let is_release = matches!(run.profile, ProfileName::Sanlock385 | ProfileName::Sanlock51)
        && run.mutant.is_none()
        && run.scenario.external.is_none();
    let is_unchanged = Scenario::named(&run.scenario.name).is_some_and(|known| known.text == run.scenario.text);
    (is_release && is_unchanged).then_some(property)
}

/// Returns a paragraph that says whether real daemons show the violation of this run, too, and the command that checks
/// it. `None` unless the engine violated a property as a release of sanlock in an unchanged scenario of the catalogue,
/// and a release was tried. The reader already knows the conditions of the `described` weak points.
pub fn of_run(run: &Trace, described: &[WeakPoint]) -> Option<(String, String)> {
    let (scenario, property) = (&run.scenario, recorded_violation(run)?);
    let mut sentences = what_releases_did(&scenario.name, property);
    if sentences.is_empty() {
        return None;
    }
    if let Some(limits) = limits(scenario) {
        sentences.push(limits);
    }
    if let Some(finding) = finding_in(run) {
        sentences.extend(finding.beyond_the_sandbox());
        sentences.extend(finding.who_is_affected(described));
    }
    // Few computers have sanlock 5 installed.
    let build = if scenario.needs_sanlock_5() { " --sanlock PATH-OF-SANLOCK-5" } else { "" };
    Some((sentences.join(" "), format!("leaselab confirm {} --property {property}{build}", scenario.name)))
}

/// Returns the details behind [`of_run`], for experts: the result of each release, and all conditions.
#[doc(hidden)]
pub fn details(run: &Trace) -> Option<String> {
    let releases = by_releases(&run.scenario.name, recorded_violation(run)?)?;
    let conditions = conditions(run).map_or(String::new(), |conditions| format!(" {conditions}"));
    Some(format!("This violation in this scenario with the real sanlock: {releases}.{conditions}"))
}

/// Returns a sentence for each conclusion that a release has about a violation in a scenario of the catalogue.
fn what_releases_did(scenario: &str, property: Property) -> Vec<String> {
    let releases = Release::all();
    let mut sentences = Vec::new();
    for (conclusion, what) in [
        (Conclusion::Confirmed, "failed in the same way, on a simulated disk"),
        (Conclusion::Refuted, "did not fail in this way"),
        (Conclusion::NotReproduced, "did not show this failure, but may still have it"),
        (Conclusion::CannotRun, "cannot run this scenario"),
    ] {
        let alike = releases.iter().filter(|release| release.conclusion(scenario, property.id()) == Some(conclusion));
        let versions = match &alike.map(Release::version).collect::<Vec<_>>()[..] {
            [] => continue,
            [only] => (*only).to_owned(),
            [earlier @ .., last] => format!("{} and {last}", earlier.join(", ")),
        };
        sentences.push(format!("The real sanlock {versions} {what}."));
    }
    sentences
}

/// Returns three sections of `docs/findings/evidence.md`: tables of the findings with two owners and with two writers
/// by release, and a list of the other findings that 3.8.5 does not confirm.
pub fn document() -> String {
    let releases = Release::all();
    let [first, second, third] = releases.each_ref().map(|release| format!("{} ", release.version()));
    let table = |property: Property| {
        let is_new =
            |finding: &&Finding| Scenario::named(&finding.scenario).is_some_and(|scenario| scenario.needs_sanlock_5());
        let findings = releases[0].findings.iter().chain(releases[2].findings.iter().filter(is_new));
        let rows = findings.filter(|finding| finding.property == property.id()).map(|finding| {
            let (scenario, untried) =
                (&finding.scenario, if is_new(&finding) { Conclusion::CannotRun.words() } else { "" });
            let [a, b, c] = releases
                .each_ref()
                .map(|release| release.conclusion(scenario, property.id()).map_or(untried, Conclusion::words));
            row(&[&Scenario::named(scenario).map_or_else(|| code(scenario), |known| starred(&known)), a, b, c])
        });
        heading(&["scenario ", &first, &second, &third]) + &rows.collect::<String>()
    };
    let mut text = format!(
        "### Two owners with real daemons\n\n\
         A scenario with a star goes beyond the [fault model](../concepts/fault-model.md#the-fault-model), so its two \
         owners alone do not prove a bug in sanlock.\n\n\
         {}\n### Two hosts write to one volume\n\n\
         In these scenarios of [shared LVM](../guides/shared-lvm.md), sanlock and wdmd are real, and lvmlockd is \
         simulated.\n\
         [Some were also tried on emulated hosts](#findings).\n\n{}",
        table(Property::Exclusion),
        table(Property::ActiveVolume)
    );
    let is_in_a_table =
        |finding: &&Finding| [Property::Exclusion, Property::ActiveVolume].iter().any(|p| p.id() == finding.property);
    let others: Vec<_> = releases[0].findings.iter().filter(|finding| !is_in_a_table(finding)).collect();
    let unconfirmed: Vec<_> = others.iter().filter(|finding| finding.conclusion != Conclusion::Confirmed).collect();
    let (all, confirmed) = (others.len(), others.len() - unconfirmed.len());
    text += &format!(
        "\n\
         ### Other violations with real daemons\n\n\
         The catalogue expects {all} violations of other invariants, and sanlock {first}confirms {confirmed} of \
         them. These are the rest:\n\n"
    );
    for Finding { scenario, property, .. } in unconfirmed {
        text += &format!(
            "* {}, {property}: {}\n",
            code(scenario),
            releases[0].conclusion(scenario, property).map_or("", Conclusion::words)
        );
    }
    text
}
