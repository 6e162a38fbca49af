//! What the runs of each result have [tested](Tested), for JSON and for the forms that show several results.

use crate::results::{CheckResult, Expectation};
use crate::{accepted, assumed};
use explain::weak_points::newcomer_needs_no_fault;
use lease_core::printable::shown;
use scenarios::{ProfileName, Scenario, Tested};
use serde::{Deserialize, Serialize};

/// The weak point by which a host that has just joined waits too briefly for an owner.
const NEWCOMER: &str = "owner_io_timeout";

#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct TestedIn {
    scenario: String,
    profile: String,
    #[serde(flatten)]
    pub tested: Tested,
    /// See [`Tested::warnings`] and [`caveats`].
    pub warnings: Vec<String>,
}

impl TestedIn {
    /// `None`: there are no runs to speak of, as after a guided search.
    pub fn new(judged: &CheckResult, scenario: &Scenario, tested: &Tested) -> Option<TestedIn> {
        let mut warnings =
            if has_ended_early(judged, tested) { scenario.without_effect() } else { tested.warnings(scenario) };
        warnings.extend(caveats(judged, scenario, tested));
        let (scenario, profile) = (judged.scenario.clone(), judged.profile.to_owned());
        tested.has_runs().then(|| TestedIn { scenario, profile, tested: tested.clone(), warnings })
    }

    pub fn find<'a>(all: &'a [TestedIn], judged: &CheckResult) -> Option<&'a TestedIn> {
        TestedIn::named(all, &judged.scenario, judged.profile)
    }

    pub(crate) fn named<'a>(all: &'a [TestedIn], scenario: &str, profile: &str) -> Option<&'a TestedIn> {
        all.iter().find(|tested| tested.scenario == scenario && tested.profile == profile)
    }
}

/// Whether a violation has ended the runs of a result, so that they say little about the faults and their harm.
pub fn has_ended_early(judged: &CheckResult, tested: &Tested) -> bool {
    judged.property.is_some() && (!tested.has_whole_runs() || judged.standing == Expectation::Unexpected)
}

/// Returns the warnings about unsafe settings and, if a campaign has passed, about what that rests on.
pub fn caveats(judged: &CheckResult, scenario: &Scenario, tested: &Tested) -> Vec<String> {
    let Ok(profile) = judged.profile.parse() else { return Vec::new() };
    let mut warnings = Vec::from_iter(unsafe_settings(scenario, profile));
    if judged.standing == Expectation::Expected {
        warnings.extend(assumed::warnings(scenario, profile));
        // One run shows its own cause.
        if judged.runs() > 1 {
            warnings.extend(accepted::warnings(scenario, profile, tested));
        }
    }
    warnings
}

/// Returns the warnings about a file that need no runs: its unsafe settings, and what a pass would rest on.
pub fn conditions(scenario: &Scenario, profile: ProfileName) -> impl Iterator<Item = String> {
    unsafe_settings(scenario, profile).into_iter().chain(assumed::warnings(scenario, profile))
}

/// Returns a warning if a user's file has timeouts with which its release of sanlock can give a lease two owners without
/// any fault. Its runs show that only if a host joins at a bad moment.
pub fn unsafe_settings(scenario: &Scenario, profile: ProfileName) -> Option<String> {
    let (io_timeout, watchdog) = timeouts_of_early_takeover(scenario, profile)?;
    (!scenario.is_in_catalogue()).then(|| {
        format!(
            "Warning: io_timeout {io_timeout} is not safe with sanlock 5.1.1 and a watchdog timeout of {watchdog} s. A \
             host that has just joined can take the lease of a healthy host, and both keep it. Keep the io_timeout \
             below half of the watchdog timeout. More: leaselab explain {NEWCOMER}"
        )
    })
}

/// Returns the longest io_timeout of an owner for which a newcomer with sanlock 5.1.1 waits too briefly, and the
/// watchdog timeout of that newcomer. Both are in seconds.
#[doc(hidden)]
pub fn timeouts_of_early_takeover(scenario: &Scenario, profile: ProfileName) -> Option<(u64, u64)> {
    let is_fixed = scenario.behaviours.with.iter().any(|name| name == NEWCOMER);
    // lvmlockd does not wait for an owner, and the times of a world are not those of a real cluster.
    if is_fixed || !scenario.lvm.is_empty() || scenario.check.is_some() {
        return None;
    }
    let mut longest = None;
    for newcomer in &scenario.hosts {
        let release = scenarios::profile_of_host(newcomer, profile);
        let (ProfileName::Sanlock51, Some(watchdog)) = (release, newcomer.watchdog) else { continue };
        let owners = scenario.hosts.iter().filter(|owner| owner.label != newcomer.label);
        let of_owners = owners.map(|owner| owner.io_timeout.high).max()?;
        for lockspace in scenario.resources.iter().map(|resource| usize::from(resource.lockspace)) {
            let io_timeout = scenario.own_io_timeout(lockspace).map_or(of_owners, u64::from);
            if scenario.lockspaces[lockspace].format.has_timeout() && newcomer_needs_no_fault(io_timeout, watchdog.low)
            {
                longest = longest.max(Some((io_timeout, watchdog.low)));
            }
        }
    }
    longest
}

/// Returns a line for each warning, with its scenario. One that holds under several profiles stands once.
pub fn lines(all: &[TestedIn]) -> String {
    let mut lines = Vec::new();
    for tested in all {
        for line in tested.warnings.iter().map(|warning| format!("{}: {warning}\n", shown(&tested.scenario))) {
            if !lines.contains(&line) {
                lines.push(line);
            }
        }
    }
    lines.concat()
}
