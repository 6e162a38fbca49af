//! `expect --renew`, and `expect` for a world: updates stale seeds and state counts, in all files or in none.

use super::Arguments;
use crate::files::rewrite::Rewrite;
use crate::terminal::interrupt;
use crate::terminal::progress::Progress;
use crate::terminal::screen::Screen;
use harness::internal::gate::plan::{Depth, has_few_states};
use harness::internal::input::selection::word;
use harness::internal::misuse::Misuse;
use harness::internal::renewal::{self, Baseline, Renewal};
use lease_core::printable::shown;
use scenarios::{ProfileName, Scenario};
use std::path::Path;
use text::number::{counted, grouped};

/// Renews the `files`, and lists the `long` worlds as skipped. Returns the exit status: 1 for a new or a lost violation,
/// and 3 for an unfinished search.
pub(super) fn run(
    files: &[Scenario],
    long: &[Scenario],
    arguments: &Arguments,
    screen: &mut Screen,
) -> Result<u8, Misuse> {
    let progress = Progress::of_steps(screen.is_quiet);
    let seeds = arguments.seeds.clone().unwrap_or(renewal::SEEDS);
    let renewal = Renewal { seeds, jobs: arguments.jobs.number(), supervisor: &progress };
    let (mut changed, mut report) = (Vec::new(), String::new());
    for old in files {
        let mut stale = Vec::new();
        for profile in old.judged_profiles() {
            let baseline = renewal.measure(old, profile)?;
            let (status, line) = describe(&baseline, old, profile, &renewal);
            if status != 0 || interrupt::interrupted() {
                drop(progress);
                let (status, line) =
                    if interrupt::interrupted() { (3, "The search was interrupted.\n") } else { (status, &*line) };
                return screen.lines(&format!("{line}No file was changed.\n")).map(|()| status);
            }
            report += &line;
            stale.extend((!matches!(baseline, Baseline::Current)).then_some((baseline, profile)));
        }
        if stale.is_empty() {
            continue;
        }
        if !Path::new(&old.file).is_file() {
            return Err(Misuse::new(format_args!("{}: expected a file to renew, found none", old.file)));
        }
        changed.push((old, stale));
    }
    drop(progress);
    let rewrites = changed.iter().map(|(old, stale)| Rewrite::new(old, |own| renewed(own, stale)));
    let rewrites = rewrites.collect::<Result<Vec<_>, _>>()?;
    for ((old, _), Rewrite { changed: new, .. }) in changed.iter().zip(&rewrites) {
        for (depth, name) in [(Depth::Quick, "quick"), (Depth::Deep, "deep")] {
            if has_few_states(old, depth) && !has_few_states(new, depth) && old.is_in_catalogue() {
                report +=
                    &format!("Warning: {} is now too large for a complete search in the {name} gate.\n", old.name);
            }
        }
    }
    rewrites.iter().try_for_each(Rewrite::write)?;
    screen.lines(&format!("Renewed {} of {}.\n{report}", changed.len(), counted(files.len() as u64, "file")))?;
    if !long.is_empty() {
        screen.prose("These long searches were skipped, so their counts and expectations may be stale:\n")?;
        long.iter().try_for_each(|world| screen.lines(&format!("  leaselab expect {}\n", word(world))))?;
    }
    Ok(0)
}

fn renewed(file: &Scenario, baselines: &[(Baseline, ProfileName)]) -> Result<String, Misuse> {
    baselines.iter().try_fold(file.text.clone(), |text, (baseline, profile)| {
        baseline.written_into(&Scenario { text, ..file.clone() }, *profile)
    })
}

/// Returns the exit status that a baseline calls for, and a line about it.
fn describe(baseline: &Baseline, file: &Scenario, profile: ProfileName, renewal: &Renewal<'_>) -> (u8, String) {
    let (status, text) = match baseline {
        Baseline::Current => return (0, String::new()),
        Baseline::Witnesses(_) => (0, "new seeds for the expected violations".to_owned()),
        Baseline::Count { old, new } => (0, format!("{} states instead of {}", grouped(*new), grouped(*old))),
        Baseline::Lost(property) => {
            let seeds = &renewal.seeds;
            (1, format!("no seed in {seeds:?} violates {property}, so that bug is fixed or no longer detected"))
        }
        Baseline::Unexpected { why } => (1, why.clone()),
        Baseline::Unfinished { why } => (3, why.clone()),
    };
    (status, format!("{} ({profile}): {text}\n", shown(&file.name)))
}
