//! `witnesses`: for each property that a scenario violates, finds a seed that shows the violation. Writes the witnesses
//! into the `[expect]` part of the scenario's file.

use crate::answers::{CATALOGUE, catalogue_file};
use crate::arguments::{Jobs, seeds};
use crate::destination::Destination;
use crate::interrupt;
use crate::misuse::Misuse;
use crate::screen::Screen;
use crate::selection::{self, Kind};
use clap::Args;
use scenarios::{Expected, Found, ProfileName, SEARCHED, Scenario, find_witnesses};
use std::ops::Range;
use std::path::Path;

#[derive(Args, Debug)]
pub(crate) struct Arguments {
    /// Scenario files, folders or names of the catalogue; by default all of scenarios/catalog
    #[arg(value_name = "SCENARIO")]
    scenarios: Vec<String>,
    /// The seeds to run, by default 0..400. B is excluded; a single number N means 0..N
    #[arg(long, value_name = "A..B", value_parser = seeds)]
    seeds: Option<Range<u64>>,
    #[command(flatten)]
    jobs: Jobs,
}

/// Runs `leaselab expect`: searches the seeds of each scenario for violations, and rewrites `[expect]` in its file
/// if that differs. Returns the exit status: 1 if an assertion has failed, 3 after an interrupt, otherwise 0.
pub(crate) fn run(arguments: &Arguments, screen: &mut Screen) -> Result<u8, Misuse> {
    interrupt::listen();
    let file_of = |word: &String| match Scenario::named(word) {
        // Read the file and not the copy in the program, because the file may have changed since the program was built.
        Some(_) => catalogue_file(word),
        None => word.clone(),
    };
    let mut words = arguments.scenarios.iter().map(file_of).collect::<Vec<_>>();
    if words.is_empty() {
        words.push(CATALOGUE.to_owned());
    }
    let seeds = arguments.seeds.clone().unwrap_or(SEARCHED);
    let (mut has_asserted, mut has_written) = (false, false);
    for mut scenario in selection::scenarios(&words, Kind::Stories)? {
        for profile in scenario.judged_profiles() {
            // Within the fault model, `hardened` must not violate anything, so a scenario may not expect that. `beyond`
            // marks scenarios outside that model.
            if profile == ProfileName::Hardened && !scenario.beyond {
                continue;
            }
            let go_on = || !interrupt::interrupted();
            let found = find_witnesses(&scenario, profile, seeds.clone(), arguments.jobs.number(), &go_on);
            if !found.complete {
                screen.lines("interrupted\n")?;
                return Ok(3);
            }
            let title = format!("{} ({profile})", scenario.name);
            if let Some((seed, what)) = &found.asserted {
                has_asserted = true;
                screen.lines(&format!("{title}: seed {seed}: {what}; no file can expect that\n"))?;
            }
            let expected = expectation(&found);
            if *scenario.expected(profile) != expected {
                if !Path::new(&scenario.file).is_file() {
                    screen.lines(&format!("{title}: {expected}, not written: {} is no file\n", scenario.file))?;
                    continue;
                }
                let text = scenario.text_expecting(profile, &expected)?;
                Destination::replacing(Path::new(&scenario.file))?.write_text(&text)?;
                has_written |= !found.witnesses.is_empty();
                // The next profile must change the new text, not the old one.
                scenario = Scenario::parse(&scenario.name, &scenario.file, &text)?;
                screen.lines(&format!("{title}: {expected}, written to {}\n", scenario.file))?;
            }
        }
    }
    if has_written {
        screen.prose(
            "Each rule has the shortest seed that violates it first. Later violations of a run count as \
             consequences, and are accepted with the first one.\n",
        )?;
    }
    Ok(u8::from(has_asserted))
}

/// Returns what a scenario must expect after this search: the violations that were found with their witnesses, or that
/// everything holds.
fn expectation(found: &Found) -> Expected {
    match found.witnesses.is_empty() {
        true => Expected::Holds,
        false => Expected::Violated(found.witnesses.clone()),
    }
}
