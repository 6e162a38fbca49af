//! `simulate --generated`: each seed draws its own scenario. The scenario of a violation is shrunk to a small file.
//!
//! In campaigns and results, one empty scenario, the *template*, stands for all generated ones.

use crate::arguments::Force;
use crate::commands::simulate::answers::Finished;
use crate::files::destination::{Content, Destination, is_standard_output};
use crate::terminal::interrupt::{self, Interrupts};
use crate::terminal::progress::Progress;
use crate::terminal::screen::Screen;
use harness::internal::budget::Budget;
use harness::internal::campaigns::CampaignOptions;
use harness::internal::describe::again::again_of_file;
use harness::internal::invocation::Invocation;
use harness::internal::misuse::Misuse;
use lease_core::printable::shown;
use scenarios::{
    Case, ProfileName, Scenario, generated_like, generated_template, generated_template_5, shrink_scenario,
};
use std::path::PathBuf;
use text::number::counted;

#[derive(clap::Args, Debug)]
pub(super) struct GeneratedArguments {
    /// Generate a random scenario from each seed, named generated-SEED. On a violation, shrink that scenario
    #[arg(long, conflicts_with_all = ["scenarios", "root_causes", "keep_image"])]
    pub(super) generated: bool,
    /// With --generated: use the leases of sanlock 5, as generated5-SEED. The profile sanlock_5_1 implies this
    #[arg(long = "sanlock-5", requires = "generated")]
    sanlock_5: bool,
    /// With --generated: write the shrunk scenario to this file instead of printing it
    #[arg(long, value_name = "FILE", requires = "generated")]
    keep_scenario: Option<PathBuf>,
}

impl GeneratedArguments {
    /// Returns the template of the series that the options and the profile choose.
    pub(super) fn template(&self, profile: Option<ProfileName>) -> Scenario {
        if self.sanlock_5 || profile == Some(ProfileName::Sanlock51) {
            generated_template_5()
        } else {
            generated_template()
        }
    }

    /// Checks that the file of `--keep-scenario` can be written.
    pub(super) fn file(&self, force: Force) -> Result<Option<Destination>, Misuse> {
        Destination::of(self.keep_scenario.as_deref(), Content::ShrunkScenario, force)
    }
}

/// Returns the scenario of the run that the answer about a campaign over the template describes. `None`: it describes
/// no run.
pub(super) fn scenario_to_show(finished: &Finished<'_>) -> Option<Scenario> {
    Some(generated_like(finished.subject.scenario, finished.judged.seed?))
}

/// Shrinks the scenario of a violation, writes it to `file` or prints it, and says how to run it.
pub(super) fn keep_small_scenario(
    finished: &Finished<'_>,
    options: &CampaignOptions,
    invocation: &Invocation,
    budget: Budget,
    file: Option<&Destination>,
    screen: &mut Screen,
) -> Result<(), Misuse> {
    let (large, profile) = (finished.subject.scenario, finished.subject.profile);
    let found = finished.judged.seed.filter(|_| finished.judged.property.is_some()).map(|seed| {
        let mut case = Case::new(large, profile, seed);
        options.prepare(&mut case);
        if options.guided {
            case.route = finished.judged.route();
        }
        case
    });
    let small = found.as_ref().and_then(|case| {
        let (progress, budget) = (Progress::new("seeds", None, screen.is_quiet), budget.rest());
        progress.set_step(format!("shrinking {}", large.name));
        shrink_scenario(case, &|| budget.may_go_on(&Interrupts) && interrupt::may_begin())
    });
    let (Some(found), Some(small)) = (&found, &small) else {
        let why = match found {
            _ if interrupt::interrupted() => "the search was interrupted",
            Some(_) => "the budget was spent",
            None => "no run violated an invariant",
        };
        if file.is_some() {
            screen.explain_missing_file(&format!("No scenario is written, because {why}.\n"))?;
        }
        return Ok(());
    };

    let case = small.case_like(found);
    let lines =
        |scenario: &Scenario| scenario.text.lines().filter(|line| line.starts_with(char::is_alphabetic)).count();
    let all = counted(lines(large) as u64, "setting");
    let size = format!("{} of the {all} of {}", lines(&small.scenario), large.name);
    match file.map(|file| file.write_text(&small.scenario.text).map(|()| file.path())) {
        Some(Ok(path)) if !is_standard_output(path) => {
            let path = path.display().to_string();
            screen.prose(&format!("The scenario in {} shows the same failure with {size}.\n", shown(&path)))?;
            screen.prose(&format!("To run it: {}\n", again_of_file(&case, &path, invocation)))
        }
        Some(Ok(_)) => {
            screen.prose(&format!("To run the scenario: {}\n", again_of_file(&case, &small.scenario.file, invocation)))
        }
        unwritten => {
            if let Some(Err(error)) = unwritten {
                screen.report_write_error(&error);
            }
            screen.prose(&format!("\nThis scenario shows the same failure with {size}:\n\n"))?;
            screen.say(&small.scenario.text)?;
            let (file, again) = (&small.scenario.file, again_of_file(&case, &small.scenario.file, invocation));
            screen.prose(&format!("\nSave it as {file}, or let --keep-scenario FILE write it.\nTo run it: {again}\n"))
        }
    }
}
