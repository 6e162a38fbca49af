//! Puts the answer of `tune` together: the result and its reason, what the files show, what to do, and what was not
//! tested.

use super::study::{Study, uncounted};
use super::tables;
use inputs::Extent;
use inputs::boot::USUAL_WATCHDOG;
use lease_core::printable::shown;
use scenarios::delays::{PathTimers, Reconnect};
use text::wrap::paragraph;
use tune::advice::Advice;
use tune::answer::{Current, Outages, watchdogs};
use tune::formulas::MARGIN;
use tune::instructions::{self, Detail};
use tune::words::listed;
use tune::{listing, other_causes, words};

pub(super) fn paragraphs(texts: &[String]) -> String {
    texts.iter().map(|text| paragraph(&shown(text).to_string(), "", "")).collect()
}

/// Returns the sentences of the headline. Empty if there is no answer.
pub(super) fn headline(study: &Study<'_>) -> Vec<String> {
    let Study { answer, outages, .. } = study;
    let mut sentences = Vec::new();
    if study.has_only_other_causes {
        return sentences;
    }
    if let Some(harm) = study.harm() {
        sentences.push(harm + ".");
    }
    sentences.push(words::headline(answer, outages) + ".");
    // As a part of the headline, the warning is also printed with --quiet.
    if let Some(warning) = words::timeout_warning(answer, outages) {
        sentences.push(warning);
    }
    sentences.extend(words::fixed_watchdog_warning(answer));
    sentences
}

/// Warns of the user's `no_path_retry`. Empty if it can reset no host.
pub(super) fn danger(study: &Study<'_>) -> String {
    let Some(danger) = &study.danger else { return String::new() };
    format!("{}.\n{}\n", danger.headline, paragraph(&danger.text, "", ""))
}

/// Describes the failures that were no outages. Empty if there are none.
pub(super) fn other_causes(study: &Study<'_>) -> String {
    let report = other_causes::report(&study.measurements.evidence, study.arguments.verbose);
    report.map(|text| text + "\n").unwrap_or_default()
}

/// Returns the whole answer for files that cannot show whether there were outages.
pub(super) fn undecided(study: &Study<'_>, why: &str) -> String {
    let left_out = paragraphs(&other_causes::left_out(&study.measurements.evidence));
    let files = listing::read(&study.measurements.collection.files, study.arguments.verbose);
    format!("{}{}\n{left_out}{files}", danger(study), paragraph(why, "", ""))
}

/// Returns the text between the headline and the next commands.
pub(super) fn answer(study: &Study<'_>) -> String {
    let Study { arguments, answer, outages, .. } = study;
    if study.has_only_other_causes {
        return basis(study);
    }
    let mut reason = paragraph(&format!("{}.", answer.why), "", "");
    if let Some(warning) = words::product_warning(answer) {
        reason += &paragraph(&warning, "", "");
    }
    let mut doubts = vec!["Not tested.".to_owned()];
    doubts.extend(not_tested(study, arguments.detail()));
    let mut doubts = paragraph(&doubts.join(" "), "", "");
    if let Some(certainty) = words::certainty(answer, outages) {
        doubts += &paragraph(&certainty, "", "");
    }
    let mut parts = vec![reason, basis(study), instructions::text(answer, outages, arguments.detail())];
    parts.extend(tables::asked_for(study));
    parts.push(doubts);
    parts.retain(|part| !part.is_empty());
    parts.join("\n")
}

/// Says what the files and the options show: the outages, today's timeouts, the slowest I/O, and what was not read.
pub(super) fn basis(study: &Study<'_>) -> String {
    let Study { arguments, measurements, outages, .. } = study;
    let mut notes = listing::traces(&measurements.evidence);
    notes.extend(other_causes::left_out(&measurements.evidence));
    notes.extend(todays_timeouts(study));
    notes.extend(uncounted_outages(study));
    notes.extend(slowest_io(study));
    let mut text = listing::seen(outages, arguments.verbose) + &paragraphs(&notes);
    let files = &measurements.collection.files;
    let is_fully_used = |file: &Extent| file.read == file.lines && file.telling > 0 && !file.may_hide_failures();
    if arguments.verbose || !files.iter().all(is_fully_used) {
        text += &listing::read(files, arguments.verbose);
    }
    text
}

/// Returns the shortest and the longest watchdog timeout in the logs. `None`: they state none.
fn logged_watchdogs(study: &Study<'_>) -> Option<(u32, u32)> {
    watchdogs(&study.measurements.evidence)
}

/// Whether the user or a log has stated the watchdog timeout. A log that is silent about it stands for the default, so
/// only another timeout counts.
fn is_watchdog_known(study: &Study<'_>) -> bool {
    study.arguments.watchdog.is_some()
        || logged_watchdogs(study).is_some_and(|(shortest, _)| shortest != USUAL_WATCHDOG)
}

/// Says what is known about the timeouts of the hosts.
fn todays_timeouts(study: &Study<'_>) -> Vec<String> {
    let Current { seconds, stated, differs, .. } = study.answer.current;
    let mut notes = Vec::new();
    if differs {
        notes.push(format!(
            "Hosts have different io_timeouts, up to {seconds}: until they match, two hosts can own one lease."
        ));
    } else if stated {
        notes.push(format!("The hosts have io_timeout {seconds} today."));
    }
    let (today, advised) = (study.answer.watchdog_today, study.answer.chosen_row().setting.watchdog);
    match logged_watchdogs(study) {
        Some((shortest, longest)) if shortest != longest => notes.push(format!(
            "Hosts have different watchdog timeouts, from {shortest} to {longest} s: until they match, two hosts can \
             own one lease. The figures are for {advised} s."
        )),
        _ if today != advised => {
            notes.push(format!(
                "The watchdog timeout is assumed to be {today} s today, and {advised} s after the change."
            ));
        }
        _ if is_watchdog_known(study) => {
            notes.push(format!("The watchdog timeout is {today} s."));
        }
        _ => {}
    }
    notes
}

/// Gives the advice for the outages in the files, if `--length` has taken their place.
fn uncounted_outages(study: &Study<'_>) -> Vec<String> {
    let outages = uncounted(&study.measurements, study.arguments);
    let Some(advice) = Advice::of_logs(&outages, study.answer.current.seconds) else { return Vec::new() };
    let (title, reason) = (advice.title(), advice.reason());
    let mut notes = vec![format!("The outages in the files were not counted. For them: {title}. {reason}")];
    if !study.answer.is_for_lvm
        && let Some(warning) = study.answer.warning_for(advice.longest_suggested())
    {
        notes.push(warning);
    }
    notes
}

fn slowest_io(study: &Study<'_>) -> Vec<String> {
    let renewal = study.measurements.evidence.iter().filter_map(|host| host.slowest).reduce(f64::max);
    let mut notes = Vec::new();
    for (slowest, what) in [(renewal, "renewal of a lease"), (study.measurements.measured, "I/O of fio")] {
        let Some(slowest) = slowest else { continue };
        notes.push(format!("The slowest {what} took {slowest:.3} s; that says nothing about outages."));
        if slowest >= study.answer.chosen_row().setting.io_timeout {
            notes.push("That is more than the io_timeout. While all I/O is so slow, no host can join.".to_owned());
        }
    }
    notes
}

/// Says how far the answer was tested, and what it assumes, in sentences.
pub(super) fn not_tested(study: &Study<'_>, detail: Detail) -> Vec<String> {
    let answer = &study.answer;
    let tested = answer.plan.as_ref().and_then(|plan| plan.tested(detail));
    let mut sentences = vec![match tested {
        Some(tested) if matches!(study.outages, Outages::ToSurvive { .. }) => {
            format!("{tested} It leaves {MARGIN} s before a kill or a reset.")
        }
        Some(tested) => tested,
        None if answer.recommended.is_some() => "The advice is calculated.".to_owned(),
        None => "This result is not based on a test of your hosts.".to_owned(),
    }];
    let assumed = assumptions(study);
    if !assumed.is_empty() {
        sentences.push(format!("It assumes {}.", listed(&assumed)));
    }
    if let Some(sentence) = instructions::untested_in_ovirt(answer) {
        sentences.push(sentence.to_owned());
    }
    sentences.extend(instructions::fencing_price(answer));
    if answer.recommended.is_some() && answer.statement.is_none() {
        let options = if answer.is_for_lvm { "--lvm --storage iscsi" } else { "--product ovirt --storage nfs" };
        sentences.push(format!("To simulate the advice, describe your cluster, as in `{options}`."));
    }
    sentences
}

/// Returns words for each thing that neither the user nor a file has stated.
fn assumptions(study: &Study<'_>) -> Vec<String> {
    let Study { answer, outages, .. } = study;
    let mut assumed = Vec::new();
    if !answer.current.stated {
        assumed.push(format!("io_timeout {} today", answer.current.seconds));
    }
    if let Some(wait) = answer.plan.as_ref().and_then(|plan| plan.assumed_wait()) {
        let kind = if answer.is_on_nfs() { "the NFS options " } else { "" };
        assumed.push(format!("{kind}`{wait}` today"));
    }
    if !is_watchdog_known(study) {
        assumed.push(format!("a watchdog timeout of {} s", answer.current_row().setting.watchdog));
    }
    if let Some(plan) = &answer.plan {
        if answer.reconnect > 0.0 {
            assumed.push(plan.assumed_reconnect(outages));
        } else if matches!(outages, Outages::Assumed { .. }) && outages.stated_length().is_none() {
            assumed.push("that the lengths include the time to reconnect".to_owned());
        }
    } else if answer.recommended.is_some() {
        let is_usual = answer.current_row().setting.watchdog == f64::from(USUAL_WATCHDOG);
        assumed.push(
            if is_usual { "sanlock 3.8.5" } else { "a sanlock like 3.8.5 whose watchdog timeout can be set" }
                .to_owned(),
        );
        if !answer.is_for_lvm && !answer.has_agents {
            assumed.push("no hosted engine in oVirt".to_owned());
        }
        if let Some(seconds) = outages.stated_length() {
            let iscsi = Reconnect::Iscsi(PathTimers::USUAL).after((seconds * 1e6) as u64).high.div_ceil(1_000_000);
            assumed.push(format!(
                "a total outage of {seconds} s. That must include the time to reconnect, which is up to {iscsi} s on \
                 iSCSI, and more on NFS"
            ));
        }
    }
    assumed
}
