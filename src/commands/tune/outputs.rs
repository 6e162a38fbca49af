//! The files that `tune` writes: the scenario, the table as CSV, the JSON and the page.

use super::study::Study;
use super::{Arguments, Comparisons, next, words};
use crate::arguments::command_line::command_line;
use crate::files::destination::{Content, Destination};
use harness::internal::misuse::Misuse;
use std::fmt::Write as _;
use text::html::Html;
use tune::answer::Answer;
use tune::instructions::Detail;
use tune::page::{Cluster, Page};
use tune::{listing, other_causes};

pub(super) struct Outputs {
    csv: Option<Destination>,
    json: Option<Destination>,
    page: Option<Destination>,
    scenario: Option<Destination>,
}

impl Outputs {
    /// Checks that the files may be written.
    pub(super) fn of(arguments: &Arguments) -> Result<Outputs, Misuse> {
        Ok(Outputs {
            csv: Destination::of(arguments.csv.as_deref(), Content::Csv, arguments.force)?,
            json: Destination::of(arguments.json.as_deref(), Content::Json, arguments.force)?,
            page: Destination::of(arguments.page.as_deref(), Content::Page, arguments.force)?,
            scenario: Destination::of(arguments.scenario.as_deref(), Content::Other, arguments.force)?,
        })
    }

    pub(super) fn write_scenario(&self, study: &Study<'_>) -> Result<(), Misuse> {
        let (Some(file), Some(trial)) = (&self.scenario, study.trial) else { return Ok(()) };
        let text = trial.text();
        next::parsed(&text).map_err(|why| Misuse::new(format_args!("--scenario: {why}")))?;
        file.write_text(&text)
    }

    pub(super) fn write_answer(&self, study: &Study<'_>, comparisons: &Comparisons) -> Result<(), Misuse> {
        if let Some(csv) = &self.csv {
            csv.write_text(&as_csv(&study.answer))?;
        }
        if let Some(json) = &self.json {
            json.write_text(&as_json(study, comparisons).map_err(Misuse::new)?)?;
        }
        if let Some(page) = &self.page {
            page.write_text(&as_page(study, comparisons))?;
        }
        Ok(())
    }
}

fn as_json(study: &Study<'_>, comparisons: &Comparisons) -> serde_json::Result<String> {
    let Study { answer, outages, .. } = study;
    let mut all = serde_json::to_value(answer)?;
    all["seen"] = listing::as_json(outages);
    all["harm"] = study.harm().into();
    all["warnings"] = tune::words::warnings(answer, outages).into();
    all["largest_io_timeout"] = tune::advice::limit(answer.current.seconds).into();
    all["proven"] = answer.is_proven().into();
    all["other_causes"] = other_causes::described(&study.measurements.evidence).into();
    all["danger"] = study.danger.as_ref().map(|danger| danger.headline.clone()).into();
    if let Some(plan) = &answer.plan {
        all["cluster"] = plan.as_json();
    }
    if let Some(kinds) = &comparisons.kinds {
        all["leases"] = serde_json::to_value(kinds)?;
    }
    if let Some(choices) = &comparisons.choices {
        all["lvm"] = serde_json::to_value(choices)?;
    }
    Ok(serde_json::to_string_pretty(&all)? + "\n")
}

fn as_page(study: &Study<'_>, comparisons: &Comparisons) -> String {
    let Study { arguments, answer, outages, .. } = study;
    let no_path_retry = arguments.no_path_retry.map(|own| own.count);
    let cluster = Cluster { hosts: arguments.hosts.unwrap_or(1), machines: arguments.machines, no_path_retry };
    let basis =
        words::other_causes(study) + &words::basis(study) + &words::not_tested(study, Detail::Verbose).join(" ");
    let content = Page { answer, outages, cluster, seen: &basis, again: &command_line() };
    let availability = study.trial.and_then(|trial| next::availability(&trial, arguments.jobs.number()));
    let mut tables = Vec::new();
    if let Some(choices) = &comparisons.choices {
        tables.push(choices.table(arguments.verbose).html());
    }
    if let Some(kinds) = &comparisons.kinds {
        tables.push(kinds.table(arguments.verbose).html());
    }
    content.with_simulations(availability.unwrap_or_default(), Html::from_iter(tables))
}

fn as_csv(answer: &Answer) -> String {
    let mut text = String::from(
        "io_timeout,watchdog,survives_s,most_no_path_retry,kills_per_host_year,kills_low,kills_high,next_owner_50_s,next_owner_90_s,next_owner_99_s,recommended\n",
    );
    for row in &answer.rows {
        let kills =
            row.kills.map_or(",,".to_owned(), |kills| format!("{},{},{}", kills.estimate, kills.low, kills.high));
        let [median, p90, p99] = row.next_owner;
        let recommended = answer.recommended == Some(row.setting.io_timeout as u32);
        let (io_timeout, watchdog) = (row.setting.io_timeout, row.setting.watchdog);
        let (survives, retries) = (row.survives, row.most_retries);
        let _ = writeln!(
            text,
            "{io_timeout},{watchdog},{survives},{retries},{kills},{median:.1},{p90:.1},{p99:.1},{recommended}"
        );
    }
    text
}
