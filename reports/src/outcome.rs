//! Describes the results of checks in headlines and sentences, for the terminal and for pages. A check is a campaign or
//! a search of one scenario under one profile.
//!
//! The `verdict` of a check says what it found. Its `standing` says whether the scenario expects that verdict.

use crate::account::{Rule, Severity, rule};
use crate::proof::partial;
use crate::results::ViolatedProperty;
use crate::results::{CampaignVerdict, CheckResult, Expectation, WitnessAdvice};
use crate::verdict::has_user_failure;
use lease_core::printable::shown;
use model::external::External;
use model::history::Property;
use scenarios::ProfileName;
use scenarios::acceptance::is_lesser;
use text::number::{counted, grouped};

/// The headline of a run or a conversation that a real program has ended by failing.
#[doc(hidden)]
pub const CRASH: &str = "sanlock or wdmd crashed or hung";

/// The headline of a run or a check in which leaselab itself has failed.
#[doc(hidden)]
pub const OWN_FAILURE: &str = "leaselab's own checker failed";

/// Returns the headline of a check in which an assertion has failed, or a real program.
#[doc(hidden)]
pub fn headline_of_assertion(judged: &CheckResult) -> &'static str {
    match judged.sanlock {
        _ if judged.has_own_failure() => OWN_FAILURE,
        _ if has_user_failure(judged) => "A user-defined invariant is violated",
        Some(_) => CRASH,
        None => "The lease engine stopped itself",
    }
}

/// Returns the words for the property that a check has found violated. `None` without a violation, and for a failed
/// assertion.
fn broken_rule(judged: &CheckResult) -> Option<Rule> {
    judged.property.as_deref().and_then(Property::from_id).map(rule)
}

/// Whether a campaign has found only some of the violations that its scenario expects, and no other one. Those that
/// it has found are then not what is wrong with it.
#[doc(hidden)]
pub fn lacks_expected_violation(judged: &CheckResult) -> bool {
    judged.verdict == CampaignVerdict::Violated
        && judged.standing == Expectation::Undecided
        && judged.searched.is_none()
        && judged.expected_properties.iter().any(|id| judged.violations.iter().all(|found| found.property != *id))
}

/// Says that no rule was broken. If `only` one property was searched for, says so of that property alone, because other
/// properties may have been broken.
pub(crate) fn nothing_broken(only: Option<Property>) -> String {
    only.map_or("No invariant was violated".to_owned(), |property| format!("{property} was not violated"))
}

/// Returns the result of a check as a sentence without its full stop, for a check that has looked at all properties.
pub fn headline(judged: &CheckResult) -> String {
    headline_about(judged, None)
}

/// Returns the result of a check as a sentence without its full stop. `only` is the property that was searched for, if
/// all others were ignored.
pub fn headline_about(judged: &CheckResult, only: Option<Property>) -> String {
    if let Some(qualified) = partial::headline(judged) {
        return qualified;
    }
    let extent = match &judged.searched {
        Some(searched) => counted(searched.unique_states, "state"),
        None => counted(judged.runs(), if judged.guided.is_some() { "guided run" } else { "run" }),
    };
    match judged.verdict {
        _ if judged.unrepeatable.is_some() => "One seed gave two different runs".to_owned(),
        CampaignVerdict::Violated if lacks_expected_violation(judged) => {
            format!("Not decided: an expected violation was not found in {extent}")
        }
        CampaignVerdict::Violated => {
            broken_rule(judged).map_or(headline_of_assertion(judged), |broken| broken.can).to_owned()
        }
        CampaignVerdict::NotExercised => match &judged.not_exercised[..] {
            _ if judged.searched.is_some() => "Not tested: the search ignores part of the file".to_owned(),
            [] => "Not tested: the runs do not show that the limits on harm hold".to_owned(),
            [one] => format!("Not tested: {one} never happened"),
            several => format!("Not tested: {} faults or events never happened", several.len()),
        },
        CampaignVerdict::Holds if judged.standing == Expectation::Expected => match (&judged.searched, only) {
            (Some(_), None) if partial::has_passed_abstract_search(judged) => {
                "No violation in an abstract search, nor in the other searches".to_owned()
            }
            (Some(_), None) => "No violation within the bounds of the search".to_owned(),
            (Some(_), Some(property)) => format!("No violation of {property} within the bounds of the search"),
            (None, _) => format!("{} in {extent}", nothing_broken(only)),
        },
        // From here on, no violation was found, and the result does not simply hold as expected.
        _ if judged.expected == CampaignVerdict::Violated => {
            let decided = if judged.standing == Expectation::Undecided { "Not decided: an" } else { "An" };
            format!("{decided} expected violation was not found in {extent}")
        }
        // The search was complete, but its number of states differs from that in the scenario file.
        CampaignVerdict::Holds => format!("No invariant is violated in {extent}, but the file's state count is stale"),
        CampaignVerdict::Undecided => format!("Not decided: stopped after {extent}"),
    }
}

/// Returns the headline of a check that has found no violation, but is not as expected either, such as an interrupted
/// check. `None` for all other checks.
pub fn doubt(judged: &CheckResult) -> Option<String> {
    (judged.property.is_none() && judged.standing != Expectation::Expected).then(|| headline(judged))
}

/// Names the faults that a world switches on, and that happened in no step of its search. `None` if there are none, and
/// for a campaign.
#[doc(hidden)]
pub fn never_happened(judged: &CheckResult) -> Option<String> {
    let searched = judged.searched.as_ref().filter(|_| !judged.not_exercised.is_empty())?;
    if partial::has_unsearched_faults(judged) {
        return Some(format!("Not searched: {}.", judged.not_exercised.join(", ")));
    }
    let extent = if searched.complete { "" } else { " before the search stopped" };
    Some(format!("Not tested: {} never happened{extent}.", judged.not_exercised.join(", ")))
}

/// Returns the headline of several checks: how many went wrong or are undecided. For a single check, returns
/// [`headline_about`], to which `only` is passed.
pub fn headline_of_all(judged: &[CheckResult], only: Option<Property>) -> String {
    let count = |standing| judged.iter().filter(|check| check.standing == standing).count() as u64;
    let all = grouped(judged.len() as u64);
    match (judged, count(Expectation::Unexpected), count(Expectation::Undecided)) {
        ([one], ..) => headline_about(one, only),
        (_, 0, 0) if judged.iter().any(|it| partial::headline(it).is_some()) => {
            format!("All {all} verdicts are as expected, but some searches were partial")
        }
        (_, 0, 0) => format!("All {all} verdicts are as expected"),
        (_, 0, open) => format!("Not decided: {open} of {all} verdicts"),
        (_, wrong, _) => format!("{wrong} of {all} verdicts failed"),
    }
}

/// Returns the sentence of [`never_happened`] for each of several checks that has one, after the name of the check.
#[doc(hidden)]
pub fn never_happened_in_each<'a>(judged: impl IntoIterator<Item = &'a CheckResult>) -> Vec<String> {
    let line = |judged: &CheckResult| {
        Some(format!("{} ({}): {}", shown(&judged.scenario), judged.engine(), never_happened(judged)?))
    };
    judged.into_iter().filter_map(line).collect()
}

/// Returns the headline of a red gate. `wrong` of `all` checks went wrong. If none did, the gate is red because an
/// answer differs from its recording: an answer of the daemon or of the manager.
pub fn headline_of_red_gate(wrong: usize, all: usize) -> String {
    match wrong {
        0 => "A reply or a run differs from its recording".to_owned(),
        _ => format!("{wrong} of {} failed", counted(all as u64, "verdict")),
    }
}

/// Returns the result in a few words, for a table.
pub fn short(judged: &CheckResult) -> String {
    let broken =
        broken_rule(judged).map_or(if judged.sanlock.is_some() { "crash" } else { "assertion" }, |rule| rule.short);
    match (judged.verdict, judged.standing) {
        _ if judged.has_own_failure() => "checker failed".to_owned(),
        _ if has_user_failure(judged) => "own invariant".to_owned(),
        _ if lacks_expected_violation(judged) => "not found".to_owned(),
        (CampaignVerdict::Violated, Expectation::Expected) => format!("known: {broken}"),
        (CampaignVerdict::Violated, _) => broken.to_owned(),
        (CampaignVerdict::NotExercised, _) => "not tested".to_owned(),
        (verdict, Expectation::Expected) => verdict.to_string(),
        _ if judged.expected == CampaignVerdict::Violated => "not found".to_owned(),
        (CampaignVerdict::Holds, _) => "not as expected".to_owned(),
        (CampaignVerdict::Undecided, _) => "undecided".to_owned(),
    }
}

/// Returns how serious the result of a check is.
pub fn severity(judged: &CheckResult) -> Severity {
    match judged.standing {
        Expectation::Unexpected => Severity::Bad,
        Expectation::Undecided => Severity::Warning,
        Expectation::Expected => Severity::Good,
    }
}

/// Returns a key that sorts the worst check first: by severity, then checks with a violation, then by the harm of the
/// violated property.
pub fn worst_first(judged: &CheckResult) -> (Severity, bool, u8) {
    (severity(judged), judged.property.is_none(), broken_rule(judged).map_or(u8::MAX, |rule| rule.rank))
}

/// Says which property is violated, whether the scenario expects that, which other properties are violated, what share
/// of seeds violates any, and which witnesses are stale. Returns [`CheckResult::why`] instead if there is no violation,
/// if the result is undecided, if leaselab itself has failed, or if two runs of one seed differ.
pub fn explanation(judged: &CheckResult) -> String {
    let Some(property) = judged.property.as_ref().filter(|_| judged.unrepeatable.is_none()) else {
        return judged.why.clone();
    };
    if judged.has_own_failure() || has_user_failure(judged) {
        return judged.why.clone();
    }
    let (described, others) = judged.violations.iter().partition::<Vec<_>, _>(|found| found.property == *property);
    let first_property = described.first().map_or(property.as_str(), |violation| violation.first_property());
    let expected = match (judged.standing, &judged.expected_properties[..]) {
        (Expectation::Undecided, _) => return judged.why.clone(),
        (Expectation::Expected, named) if named.contains(&first_property) => "as expected".to_owned(),
        (Expectation::Expected, _) if is_only_counted(judged) => "which the file only counts".to_owned(),
        (Expectation::Expected, named) if judged.searched.is_some() => {
            format!("which underlies the expected {}", named.join(", "))
        }
        (Expectation::Unexpected, named) if named.contains(&property.as_str()) => {
            "but not in a way that [expect] accepts".to_owned()
        }
        (_, []) => "but no violation was expected".to_owned(),
        (_, properties) => format!("but expected was {}", properties.join(", ")),
    };
    let after = if first_property == property { String::new() } else { format!(" (after {first_property})") };
    let others = others.iter().map(|other| match judged.guided {
        Some(_) => format!("; also {}", other.property),
        None => format!("; also {} with seed {}", other.property, other.seed),
    });
    let others = others.collect::<String>();
    let share = judged.share.filter(|_| !judged.has_stopped_at_violation());
    // The share is that of all violations together.
    let of_what = if judged.violations.len() > 1 { "any of them in " } else { "" };
    let share = share.map_or(String::new(), |share| format!("; {of_what}{}", share.words()));
    // Witnesses are seeds of the engine, so a real sanlock says nothing about them.
    let advice = judged.advice.as_ref().filter(|_| judged.sanlock.is_none());
    let advice = advice.map_or(String::new(), WitnessAdvice::words);
    format!("{property} is violated{after}, {expected}{others}{share}{advice}")
}

/// Returns a line that says what has managed the leases. `real` is the name of the real sanlock, if that has run.
pub fn engine_line(profile: ProfileName, real: Option<&str>) -> String {
    let Some(name) = real else { return format!("Simulation of {}.\n", simulated(profile)) };
    let versions = External::named(name).versions();
    format!("Simulation with the real sanlock {}.\n", shown(&versions))
}

/// Like [`engine_line`], for the result of a campaign or of a search.
#[doc(hidden)]
pub fn method_line(judged: &CheckResult, profile: ProfileName) -> String {
    if judged.searched.is_some() { checked_line(profile) } else { engine_line(profile, judged.sanlock.as_deref()) }
}

#[doc(hidden)]
fn checked_line(profile: ProfileName) -> String {
    format!("Model check of {}.\n", simulated(profile))
}

/// Names the sanlock of a model check, and says if some hosts have another profile.
#[doc(hidden)]
pub fn checked_cluster_line(scenario: &scenarios::Scenario, profile: ProfileName) -> String {
    let own = scenario.hosts.iter().map(|host| (&host.label, scenarios::profile_of_host(host, profile)));
    let first = own.clone().next().map_or(profile, |(_, first)| first);
    if profile == ProfileName::WithoutLeases || own.clone().all(|(_, own)| own == first) {
        return checked_line(if profile == ProfileName::WithoutLeases { profile } else { first });
    }
    let hosts: Vec<_> = own.map(|(label, own)| format!("{} runs {own}", shown(label))).collect();
    format!("Model check of a mixed cluster: {}.\n", hosts.join(", "))
}

/// Says what a profile stands for, as a noun phrase.
#[doc(hidden)]
pub fn simulated(profile: ProfileName) -> String {
    match profile {
        ProfileName::Sanlock385 => "sanlock 3.8.5",
        ProfileName::Sanlock51 => "sanlock 5.1.1",
        ProfileName::Hardened => "sanlock with leaselab's own fixes (hardened)",
        ProfileName::WithoutLeases => "VMs that start without their leases (without_leases)",
    }
    .to_owned()
}

/// Says how rare a violation must be, after a campaign that has found none. `None` for all other checks, and if there
/// were too few seeds to say.
pub fn rarity(judged: &CheckResult) -> Option<String> {
    let one_in = judged.share.filter(|share| share.violating == 0)?.seeds / 3;
    if one_in <= 1 {
        return None;
    }
    Some(format!("With 95 % confidence, fewer than 1 in {} further runs would fail.", grouped(one_in)))
}

/// Says what a property demands, as a clause that can follow "the invariant that".
#[doc(hidden)]
pub fn demand(property: Property) -> &'static str {
    match property {
        Property::Exclusion => "each lease has only one owner",
        Property::HostId => "no two hosts use the same host id",
        Property::Deadline => "a host stops using its leases before others may take them",
        Property::Agreement => "hosts choose each new owner of a lease correctly, and only once",
        Property::Generations => "hosts can tell when sanlock on another host has rejoined",
        Property::Durable => "the disk names the owner of each lease",
        Property::Residue => "nothing that is free looks taken on the disk",
        Property::Zombie => "a host that has lost or left its leases does not carry on",
        Property::Sector => "a host writes one sector at a time, and never that of another host",
        Property::Life => "sanlock waits for one I/O before it reuses its buffer or sector",
        Property::Progress => "everything works again once the faults are over",
        Property::Calm => "a healthy host is left unharmed",
        Property::Killing => "a host that loses its leases ends their programs properly",
        Property::Status => "sanlock reports the status of other hosts correctly",
        Property::Format => "each record that sanlock writes is valid",
        Property::Value => "the data stored in a lease reaches its next owner",
        Property::Events => "a message reaches only the host that it is meant for",
        Property::Index => "the list of leases on the disk stays correct",
        Property::Answers => "sanlock's replies are true",
        Property::Pace => "sanlock does its work on time",
        Property::OneCopy => "only one copy of a VM writes to its disk",
        Property::Image => "a VM never resumes from outdated memory",
        Property::Up => "kills, resets and downtime stay within the scenario's limits",
        Property::Belief => "oVirt never sees one VM on two hosts by mistake",
        Property::PoolManager => "only one host manages the storage pool",
        Property::Xlease => "the lease of each VM is where oVirt's list says",
        Property::Volume => "an outdated storage job changes no volume",
        Property::ActiveVolume => "only one host writes to a volume",
        Property::GroupMetadata => "only one host at a time changes a volume group",
        Property::Reactivation => "a volume is back in use when the scenario says",
    }
}

/// Names a property in words and by its id: "the rule that each lease has only one owner (I-EX)".
#[doc(hidden)]
pub fn rule_in_words(property: Property) -> String {
    format!("the invariant that {} ({property})", demand(property))
}

/// Says what a violation of a property means, as a clause: "two hosts can own the same lease".
#[doc(hidden)]
pub fn what_can_happen(property: Property) -> String {
    let (first, rest) = rule(property).can.split_at(1);
    first.to_lowercase() + rest
}

/// Returns the line that says what the scenario's `[expect]` makes of a result. Empty: it lists no such failure.
#[doc(hidden)]
pub fn expectation_line(judged: &CheckResult) -> &'static str {
    if fails_with_other_seeds(judged) {
        "This seed passes, but the scenario expects other seeds to fail.\n"
    } else if judged.property.is_some() && judged.standing == Expectation::Expected && !is_only_counted(judged) {
        match judged.expected_properties.iter().any(|id| judged.property.as_deref() == Some(id)) {
            true => "[expect] accepts this failure, so the exit status is 0.\n",
            false => "[expect] accepts this failure along with a listed one, so the exit status is 0.\n",
        }
    } else {
        ""
    }
}

/// Whether a passing result describes a lesser violation that no entry of `[expect]` accounts for.
fn is_only_counted(judged: &CheckResult) -> bool {
    let is_alone =
        |found: &ViolatedProperty| Some(&found.property) == judged.property.as_ref() && found.after.is_none();
    judged.property.as_deref().and_then(Property::from_id).is_some_and(is_lesser)
        && (judged.violations.iter().any(is_alone)
            || judged.searched.is_some() && judged.expected_properties.is_empty())
        && !judged.expected_properties.iter().any(|id| judged.property.as_deref() == Some(id))
}

/// Whether a single run has held in a scenario that expects a violation of some seed.
fn fails_with_other_seeds(judged: &CheckResult) -> bool {
    (judged.verdict, judged.expected) == (CampaignVerdict::Holds, CampaignVerdict::Violated)
        && judged.standing == Expectation::Expected
        && judged.runs() == 1
        && judged.searched.is_none()
}

/// Returns a line that names a check and explains its result.
pub fn line(judged: &CheckResult) -> String {
    let seed = match (judged.seed.filter(|_| judged.property.is_some()), &judged.guided) {
        (None, _) => String::new(),
        (Some(_), Some(guided)) => format!(", within {}", counted(guided.runs, "guided run")),
        (Some(seed), None) => format!(", seed {seed}"),
    };
    format!("{} ({}){seed}: {}\n", shown(&judged.scenario), judged.engine(), shown(&explanation(judged)))
}
