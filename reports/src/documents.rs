//! The tables of `docs/reference/catalogue.md`: all scenarios, how long VMs are down, and which scenarios belong to a
//! known bug or a capability. Only the times of VMs come from runs; the rest is derived from the scenario files.

use crate::markdown::{code, heading, row, text as plain};
use scenarios::{Campaign, Capability, Expected, KNOWN_BUGS, ProfileName, Scenario, Study};

/// For each capability, the table names so many scenarios. It only counts the remaining scenarios.
const NAMED: usize = 6;

/// Returns the sections that list the scenarios without VMs and the worlds, with their expected verdicts.
pub fn scenarios(scenarios: &[Scenario], worlds: &[Scenario]) -> String {
    let table = |kind: &str, listed: &mut dyn Iterator<Item = &Scenario>| {
        let rows = listed.map(|scenario| row(&[&starred(scenario), &plain(scenario.title()), &verdicts(scenario)]));
        heading(&[kind, "what happens ", "expected violations "]) + &rows.collect::<String>()
    };
    format!(
        "## Scenarios of leases\n\n\
         These scenarios have hosts and programs that use leases, and no VMs. `leaselab simulate NAME` runs one.\n\n\
         {}\n\
         ## Worlds\n\n\
         A world is a cluster so small that model checking can search all its states. `leaselab check NAME` searches \
         one.\n\n{}",
        table("scenario ", &mut scenarios.iter().filter(|scenario| scenario.vms.is_empty())),
        table("world ", &mut worlds.iter()),
    )
}

/// What the gate says of builds of sanlock 1b306f0 with a known bug. Some bugs have had several fixes.
const IN_REAL_BUILDS: [(&str, &str); 4] = [
    ("red", "B02 B03 B04 B06 B12 B15 B17 B18 B21 B24 B25 B26 B28 B29 B32 B35 B38 B40 B41 B46 B50 B53 B61 B63 B65 B66"),
    ("red", "B67 B69 B70 B72 B73 B78 B80"),
    ("red for two fixes of three", "B77"),
    ("only a difference for review", "B27 B62"),
];

/// The kinds of known bugs: the first letter of their names, a heading, and what they are.
const KINDS_OF_BUGS: [(char, &str, &str); 3] = [
    ('B', "Fixed bugs of sanlock", "sanlock or wdmd once had these bugs. The scenarios create their circumstances."),
    ('L', "Bugs that sanlock 3.8.5 has", "[Known bugs](../concepts/weak-points.md) says what to do about them."),
    ('C', "Bugs of other lock services", "These well-known mistakes could be made in any lease manager."),
];

/// Returns the section that lists each known bug with the scenarios that are about it.
pub fn bugs(scenarios: &[Scenario]) -> String {
    let mut text = String::from(
        "## Known bugs\n\n\
         Many scenarios were written for a bug that a lease manager once had. Such a scenario creates the \
         circumstances in which\n\
         the bug would occur. That does not mean that sanlock 3.8.5 has the bug: a violation that the scenario expects \
         may have\n\
         another cause. Nor need the scenario catch the bug in an engine that has it. Mutants such as `B01a` put a bug \
         back into the\n\
         engine, to measure that.\n\n\
         The last column says whether the bug was \
         [put back into a real sanlock](../internals/comparison.md#old-bugs-of-sanlock),\n\
         and what `gate --sanlock` says of that build. The source of each such build was changed by a language \
         model.\n",
    );
    for (letter, title, meaning) in KINDS_OF_BUGS {
        text += &format!(
            "\n### {title}\n\n{meaning}\n\n{}",
            heading(&["", "bug ", "scenarios and worlds ", "in a real build "])
        );
        for (id, title) in KNOWN_BUGS.into_iter().filter(|(id, _)| id.starts_with(letter)) {
            let about = scenarios.iter().filter(|scenario| scenario.bugs.iter().any(|bug| bug == id));
            let names = about.map(|scenario| code(&scenario.name)).collect::<Vec<_>>();
            let tried = IN_REAL_BUILDS.iter().find(|(_, bugs)| bugs.split(' ').any(|bug| bug == id));
            // A bug that has no scenario and was not tried tells the reader nothing about leaselab.
            if !names.is_empty() || tried.is_some() {
                let tried = tried.map_or("not tried", |(result, _)| result);
                text += &row(&[id, &plain(title), &comma_list(names), tried]);
            }
        }
    }
    text
}

/// Returns the section that lists each capability with its faults and the scenarios that use it.
pub fn capabilities(scenarios: &[Scenario]) -> String {
    let mut text = String::from(
        "## Capabilities\n\n\
         A capability is something that a simulator must be able to do to find the known bugs. leaselab derives what a \
         scenario uses\n\
         from its faults, events and hosts, and what a world uses from its `[check]` table.\n\n",
    );
    text += &heading(&["", "capability ", "faults ", "scenarios and worlds "]);
    for capability in Capability::all() {
        let faults = comma_list(capability.faults().iter().map(|fault| fault.to_string()).collect());
        let used = scenarios.iter().filter(|scenario| capability.is_used_by(scenario));
        let mut used = used.map(|scenario| scenario.name.clone()).collect::<Vec<_>>();
        // Scenarios that use few other capabilities come first.
        used.sort_by_key(|name| {
            let has_name = |scenario: &&Scenario| scenario.name == *name;
            let scenario = scenarios.iter().find(has_name).expect("it came from there");
            Capability::all().filter(|other| other.is_used_by(scenario)).count()
        });
        let more = used.len().saturating_sub(NAMED);
        used.truncate(NAMED);
        let more = if more > 0 { format!(", and {more} more") } else { String::new() };
        let used = format!("{}{more}", plain(&comma_list(used)));
        text += &row(&[&capability.id(), &plain(capability.title()), &plain(&faults), &used]);
    }
    text
}

/// How many seeds [`virtual_machines`] runs of each scenario.
const SEEDS: u64 = 100;

/// Runs all scenarios that have virtual machines, and returns the table of results with and without leases.
pub fn virtual_machines(scenarios: &[Scenario]) -> String {
    let mut text = format!(
        "## Scenarios with VMs\n\n\
         This table shows how long a VM is down after each failure, with leases and without, in {SEEDS} seeds of \
         each scenario.\n\n\
         * *Back after* is the time from the moment in which the old copy can no longer work to the start of the \
         next copy. The boot of\n  the guest comes on top.\n\
         * *No outage* means that the VM runs on, or that a person has stopped it.\n\
         * An invariant in bold is violated in some seeds. I-ONE: two copies write to one disk. I-IMAGE: a copy goes \
         on with outdated\n  memory.\n\n",
    );
    text += &heading(&["scenario ", "with leases (3.8.5) ", "with leases (hardened) ", "without leases "]);
    for scenario in scenarios.iter().filter(|scenario| !scenario.vms.is_empty()) {
        let outcomes = scenario.profiles().map(|profile| downtime_cell(scenario, profile));
        let name = format!("{}<br>{}", starred(scenario), plain(scenario.title()));
        let cells = [name].into_iter().chain(outcomes).collect::<Vec<_>>();
        text += &row(&cells.iter().map(String::as_str).collect::<Vec<_>>());
    }
    text
}

/// Returns the table cell for a scenario under one profile: the violated properties, or how long machines were down.
/// Runs [`SEEDS`] seeds unless a violation is expected.
fn downtime_cell(scenario: &Scenario, profile: ProfileName) -> String {
    if let Expected::Violated(witnesses) = scenario.expected(profile) {
        let named = witnesses.iter().map(|witness| witness.property.id()).collect::<Vec<_>>();
        return format!("**{}**", named.join(", "));
    }
    let campaign = Campaign { scenario, profile, seeds: 0..SEEDS, jobs: 2, stop_at_violation: true, prepare: None };
    let summary = Study::of(&campaign).run(&mut |_| {}).summary;
    if let Some(property) = summary.violating.keys().next() {
        return format!("**{property}**");
    }
    // The keys of `waits.over` are the downtimes that ended, in tenths of a second.
    let waits = &summary.next_owner;
    let seconds = |tenths: &u32| f64::from(*tenths) / 10.0;
    let range = waits.over.keys().next().zip(waits.over.keys().next_back());
    let mut words = Vec::new();
    // With fewer waits than seeds, some seed had no outage.
    if waits.count() < summary.seeds {
        words.push("no outage".to_owned());
    }
    if let Some((least, most)) = range {
        words.push(format!("back after {:.0} s to {:.0} s", seconds(least).floor(), seconds(most).ceil()));
    }
    if !waits.longer.is_empty() {
        words.push("down until the end".to_owned());
    }
    words.join(", or ")
}

/// Returns the name of a scenario as code, with a star if the scenario breaks an assumption.
pub(crate) fn starred(scenario: &Scenario) -> String {
    code(&scenario.name) + if scenario.beyond { r"\*" } else { "" }
}

/// Lists the properties that a scenario is expected to violate, in one line for each profile that violates any.
fn verdicts(scenario: &Scenario) -> String {
    let violated = scenario.profiles().filter_map(|profile| {
        let properties = scenario.expected(profile).witnesses().iter().map(|witness| witness.property.id());
        let properties = properties.collect::<Vec<_>>();
        (!properties.is_empty()).then(|| format!("{}: {}", code(profile.id()), properties.join(", ")))
    });
    let lines = violated.collect::<Vec<_>>();
    if lines.is_empty() { "none".to_owned() } else { lines.join("<br>") }
}

/// Joins names with commas, for a cell of a table. Returns "-" if there are none.
fn comma_list(names: Vec<String>) -> String {
    if names.is_empty() { "-".to_owned() } else { names.join(", ") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use scenarios::{catalogue, worlds};

    #[test]
    fn every_capability_is_used_by_some_story_that_is_simulated() {
        let stories = catalogue();
        for capability in Capability::all() {
            let used = stories.iter().any(|story| capability.is_used_by(story));
            assert!(used, "{} {}", capability.id(), capability.title());
        }
    }

    #[test]
    fn every_fault_strikes_in_some_story() {
        let stories = catalogue();
        let unused = scenarios::Fault::ALL.iter().filter(|fault| !stories.iter().any(|it| it.may_inject(**fault)));
        assert_eq!(unused.collect::<Vec<_>>(), Vec::<&scenarios::Fault>::new());
    }

    #[test]
    fn violations_are_listed_with_their_scenario_and_not_with_a_fixed_bug() {
        let table = super::scenarios(&catalogue(), &worlds());
        let row = table.lines().find(|row| row.starts_with("| `no-watchdog`\\* |")).expect("it has a star");
        assert!(row.contains("`sanlock_3_8_5`: I-WD") && row.contains("`hardened`: I-WD"), "{row}");
        let table = bugs(&catalogue());
        assert!(table.contains("`power-loss`") && !table.contains("I-STATUS"), "{table}");
    }

    #[test]
    fn each_known_bug_is_of_a_kind() {
        assert!(KNOWN_BUGS.iter().all(|(id, _)| KINDS_OF_BUGS.iter().any(|(letter, ..)| id.starts_with(*letter))));
    }
}
