//! What the harness knows of a real sanlock and wdmd. The command line opens them, and passes them as an [`External`].

use crate::internal::misuse::Misuse;
use lease_core::printable::shown;
use model::external::External;
use scenarios::{ProfileName, Scenario, Trace, Verdict};

/// Fails if the `--profile` that is given beside `--sanlock` is no release of sanlock.
pub fn check_profile(given: Option<ProfileName>) -> Result<(), Misuse> {
    match given.filter(|profile| !profile.is_sanlock()) {
        Some(found) => Err(Misuse::new(format_args!(
            "--profile: expected sanlock_3_8_5 or sanlock_5_1 with --sanlock, found {found}"
        ))),
        None => Ok(()),
    }
}

/// Names the real sanlock with its version, within a sentence.
pub fn title(programs: &External) -> String {
    format!("the real sanlock {}", programs.versions())
}

/// Returns the stack, the log and a sanitizer's report of the real program whose failure is the verdict, as lines to
/// print. Empty: there are none. The run must be the last of this thread.
pub fn crash_report(scenario: &Scenario, verdict: &Verdict) -> String {
    let (Some(real), Verdict::Asserted { what, .. }) = (&scenario.external, verdict) else { return String::new() };
    let lines = |report: String| report.lines().map(|line| format!("{}\n", shown(line))).collect::<String>() + "\n";
    real.0.crash_report(what).map(lines).unwrap_or_default()
}

/// Checks that the programs can take the place of the daemons in a trace. The error says what they lack.
pub fn can_run(trace: &Trace, programs: &External) -> Result<(), String> {
    let mut trace = trace.clone();
    trace.scenario.external = Some(programs.clone());
    trace.case().lacks().map_or(Ok(()), Err)
}
