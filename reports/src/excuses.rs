//! Says what the checks have not judged: in an answer, in a table, in JSON, and in the manual's list of excuses.

use crate::markdown::{code, heading, row, text as plain};
use crate::outcome::demand;
use lease_core::profile::Original;
use model::excuse::{Excuse, Excused, Scope};
use model::history::Property;
use serde::{Deserialize, Serialize};
use text::number::grouped;
use text::table::columns;

/// Says which properties were not judged in full, the most important first. If `only` one property was searched for,
/// the others do not matter. `None`: no excuse was used.
pub fn sentence(excused: &Excused, only: Option<Property>, runs: u64) -> Option<String> {
    let mut properties = Vec::new();
    for &property in Property::ALL.iter() {
        let is_excused = excused.uses.keys().any(|(_, id)| *id == property.id());
        if is_excused && only.is_none_or(|only| only == property) {
            properties.push(property);
        }
    }
    properties.sort_by_key(|property| property.rule().rank);
    let (worst, others) = properties.split_first()?;
    let run = if runs == 1 { "run" } else { "runs" };
    let mut text = format!("For part of the {run}, leaselab did not check that {} ({worst})", demand(*worst));
    if !others.is_empty() {
        let ids = others.iter().map(|property| property.id()).collect::<Vec<_>>().join(", ");
        text += &format!(". The same goes for {ids}");
    }
    Some(text + ".")
}

/// Whether an invariant about split brains was not judged in full.
pub fn concern_split_brain(excused: &Excused) -> bool {
    excused.uses.keys().any(|(_, id)| Property::from_id(id).is_some_and(|it| it.rule().is_split_brain))
}

/// Returns a table of the excuses that were used, and a line about the answers. Empty if there were none of either.
pub fn table(excused: &Excused) -> String {
    let line = |((excuse, property), times): (&(Excuse, &str), &u64)| {
        vec![excuse.name().to_owned(), (*property).to_owned(), grouped(*times)]
    };
    let rows = excused.uses.iter().map(line).collect::<Vec<_>>();
    let mut text =
        if rows.is_empty() { String::new() } else { columns(&["exemption ", "not checked ", "times"], &rows) };
    let Excused { answers, answers_judged, .. } = *excused;
    // The share is rounded down, so that 100 % means all.
    if let Some(share) = (u128::from(answers_judged) * 10_000).checked_div(answers.into()) {
        let (judged, all) = (grouped(answers_judged), grouped(answers));
        text += &format!(
            "replies checked without an exemption: {judged} of {all} ({}.{:02} %)\n",
            share / 100,
            share % 100
        );
    }
    text
}

/// What the checks of one result have not judged, as JSON has it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ExcusedIn {
    /// The name of the scenario.
    pub scenario: String,
    /// The name of the profile.
    pub profile: String,
    answers: u64,
    answers_judged: u64,
    not_judged: Vec<Use>,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
struct Use {
    property: String,
    excuse: String,
    times: u64,
}

impl ExcusedIn {
    /// Describes the counts of a scenario under a profile.
    pub fn new(scenario: &str, profile: &str, excused: &Excused) -> ExcusedIn {
        let uses = excused.uses.iter().map(|((excuse, property), times)| Use {
            property: (*property).to_owned(),
            excuse: excuse.name().to_owned(),
            times: *times,
        });
        ExcusedIn {
            scenario: scenario.to_owned(),
            profile: profile.to_owned(),
            answers: excused.answers,
            answers_judged: excused.answers_judged,
            not_judged: uses.collect(),
        }
    }

    /// Adds up counts, without the excuses that this release does not know.
    pub fn sum<'a>(all: impl IntoIterator<Item = &'a ExcusedIn>) -> Excused {
        let mut sum = Excused::default();
        for one in all {
            sum.answers = sum.answers.saturating_add(one.answers);
            sum.answers_judged = sum.answers_judged.saturating_add(one.answers_judged);
            for Use { property, excuse, times } in &one.not_judged {
                let excuse = Excuse::ALL.iter().find(|known| known.name() == excuse);
                if let Some((excuse, property)) = excuse.zip(Property::from_id(property)) {
                    let total = sum.uses.entry((*excuse, property.id())).or_default();
                    *total = total.saturating_add(*times);
                }
            }
        }
        sum
    }
}

/// Returns the sections of the manual that list all excuses.
pub fn document() -> String {
    let section = |title: &str, column: &str, scope_of: &dyn Fn(Scope) -> Option<String>| {
        let titles = ["exemption ", "invariants ", column, "what is exempt "];
        let titles = titles.into_iter().filter(|title| !title.is_empty()).collect::<Vec<_>>();
        let rows = Excuse::ALL.iter().filter_map(|excuse| {
            let scope = scope_of(excuse.scope())?;
            let cells = [code(excuse.name()), excuse.properties().join(", "), scope, plain(excuse.text())];
            Some(row(&cells.iter().map(String::as_str).filter(|cell| !cell.is_empty()).collect::<Vec<_>>()))
        });
        format!("## {title}\n\n{}{}", heading(&titles), rows.collect::<String>())
    };
    let version = |release: &Original| if *release == Original::Sanlock3 { "3.8.5" } else { "5.1.1" };
    let sections = [
        section("What cannot be known", "", &|scope| (scope == Scope::All).then(String::new)),
        section("Known behaviours of sanlock", "behaviours ", &|scope| match scope {
            Scope::Behaviours(names) => Some(names.iter().map(|name| code(name)).collect::<Vec<_>>().join(" and ")),
            _ => None,
        }),
        section("Steps that sanlock is known to take", "behaviour ", &|scope| match scope {
            Scope::Sanlock(name) => Some(code(name)),
            _ => None,
        }),
        section("Real daemons", "releases ", &|scope| match scope {
            Scope::Real(releases) => Some(releases.iter().map(version).collect::<Vec<_>>().join(", ")),
            _ => None,
        }),
    ];
    sections.join("\n")
}
