//! Says what has managed the leases on a page: leaselab's reimplementation of sanlock, its hardened variant, or a real
//! sanlock. A reader who gets only the page must not take one for the other.

use reports::account::engine;
use scenarios::{Case, ProfileName};
use text::html;
use text::html::Html;

/// What a page says if it names the hardened engine.
pub(crate) const HARDENED: &str =
    "The hardened sanlock exists only within leaselab. It is not a daemon that you can install.";

/// Names what has managed the leases in a run, within a sentence.
pub(crate) fn name(case: &Case<'_>) -> String {
    match (&case.scenario.external, case.profile) {
        (None, ProfileName::Sanlock385 | ProfileName::Sanlock51) => {
            format!("leaselab's reimplementation of {}", engine(case))
        }
        (None, ProfileName::Hardened) => format!("{}, which exists only within leaselab", engine(case)),
        _ => engine(case),
    }
}

/// Returns the section that explains the names of the engines. `real` is the version of the real sanlock, if that has
/// run. `profiles` are those of the page. If none is a release of sanlock, the section explains `sanlock_3_8_5`.
pub(crate) fn section(real: Option<&str>, profiles: &[ProfileName]) -> Html {
    let mut releases = ProfileName::EVERY
        .iter()
        .filter(|profile| profile.is_sanlock() && profiles.contains(profile))
        .collect::<Vec<_>>();
    if releases.is_empty() {
        releases.push(&ProfileName::Sanlock385);
    }
    let releases = releases.into_iter().map(|profile| {
        let sanlock = match real {
            Some(version) => html!(
                "This report used the real program: sanlock {} ran unmodified on each host with this profile. Time, \
                 disks and watchdog devices were simulated.",
                version
            ),
            None => html!(
                "leaselab&rsquo;s reimplementation of sanlock {}, with its known bugs. No real sanlock ran for this \
                 report. <code>leaselab confirm</code> tests a finding against an installed sanlock.",
                profile.release().unwrap_or_default()
            ),
        };
        html!("<dt>{}</dt> <dd>{}</dd>\n", *profile, sanlock)
    });
    let hardened = profiles.iter().find(|profile| **profile == ProfileName::Hardened).map(|profile| {
        html!("<dt>{}</dt> <dd>The sanlock protocol with all known bugs fixed. {}</dd>", *profile, HARDENED)
    });
    let terms = html!("<dl class=terms>{}</dl>", releases.chain(hardened).collect::<Html>());
    html::section("What was simulated", terms)
}
