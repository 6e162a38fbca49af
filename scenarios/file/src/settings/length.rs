//! The setting that gives each [outage](crate::moments::is_outage) another length. It applies before all others.

use super::times::{lengthen, text_of};
use super::{table_mut, tables_mut};
use crate::durations::parse_duration;
use crate::moments::{LENGTH_KEY, is_cut, is_outage, length_of_cut, time_to_repair};
use crate::scenario::{Command, Scenario, ScriptedEvent};
use toml::Value;

/// Replaces the end of each outage, and what the logs of an incident say about it. A plain number means seconds.
pub(super) fn apply(scenario: &Scenario, text: &str) -> Result<Scenario, String> {
    let lasts = parse_duration(text).or_else(|_| parse_duration(&format!("{text}s")));
    let lasts = lasts.map_err(|_| format!("{LENGTH_KEY}: expected a duration such as 90s, found {text:?}"))?;
    if !scenario.script.iter().any(|event| is_outage(scenario, event)) {
        return Err(format!("{LENGTH_KEY}: expected an [[event]] with do = \"cut\", found none"));
    }
    // A repair ends all cuts of its host, so the other cuts get a length of their own in its place.
    let needs_repair =
        |event: &ScriptedEvent| is_cut(&event.command) && event.lasts.is_none() && !is_outage(scenario, event);
    let has_repairs = scenario.incident.is_none() && scenario.script.iter().any(|event| event.command == Command::Mend);
    if let Some(cut) =
        scenario.script.iter().find(|it| has_repairs && needs_repair(it) && time_to_repair(scenario, it).is_none())
    {
        return Err(format!(
            "{LENGTH_KEY}: expected `lasts` in the cut of line {}, which stays as it is, found none",
            cut.line
        ));
    }
    let mut changed = scenario.rewritten(|file| {
        let mut events = Vec::new();
        for (table, event) in tables_mut(file, "event").zip(&scenario.script) {
            if is_outage(scenario, event) {
                table.insert("lasts".to_owned(), text_of(lasts));
            } else if let Some(own) = length_of_cut(scenario, event).filter(|_| is_cut(&event.command)) {
                table.insert("lasts".to_owned(), text_of(own));
            }
            if event.command != Command::Mend {
                events.push(Value::Table(table.clone()));
            }
        }
        file.insert("event".to_owned(), events.into());
        if scenario.incident.is_some() {
            table_mut(file, "incident").remove("outage");
        }
        lengthen(file, scenario, lasts.high);
    })?;
    let kept = scenario.script.iter().filter(|event| event.command != Command::Mend);
    changed.script.iter_mut().zip(kept).for_each(|(new, old)| new.line = old.line);
    Ok(changed)
}
