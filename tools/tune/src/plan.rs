//! The *plan of a change*: the tested advice for a stated cluster, or the reason why no setting is safe there.

mod limits;
mod refusal;
mod rollout;
mod settings;
mod step;
mod steps;

use crate::answer::{Answer, Outages};
use crate::evidence::USUAL_IO_TIMEOUT;
use crate::formulas::Setting;
use crate::instructions::{Detail, bullets, items};
use crate::multipath::Retries;
use crate::proof::Proof;
use crate::scenario::Trial;
use crate::statement::Statement;
use crate::wait::Wait;
use crate::words::price;
use inputs::boot::USUAL_WATCHDOG;
use limits::Limit;
pub use rollout::{Order, Rollout};
use scenarios::{Product, ProfileName, Transport};
use serde_json::{Value, json};
use settings::Entry;
use step::Step;
use text::html;
use text::html::Html;
use text::wrap::paragraph;

/// The shortest io_timeout of the fault model, in seconds.
const IO_TIMEOUT_MIN: u32 = 3;
const BEFORE_RULES: &str = "Always follow these rules:";
const BEFORE_STEPS: &str = "Take these steps, in this order, as root. Run one command at a time, and stop if one \
    fails. Finish each step on all hosts before the next.";

/// What to do on a stated cluster.
#[derive(Clone, PartialEq, Debug)]
pub struct Plan {
    statement: Statement,
    /// The seconds that are allowed for the reconnect.
    reconnect: f64,
    /// `None`: no io_timeout is long enough, so nothing was run.
    proof: Option<Proof>,
    /// Empty if no setting is safe.
    entries: Vec<Entry>,
    /// The wait that the hosts are taken to have today, if the user has not stated it.
    assumed: Option<Wait>,
    /// Whether any of today's values must change.
    needs_change: bool,
    /// Whether that is so for the io_timeout.
    changes_io_timeout: bool,
    /// Whether it is so for the watchdog's timeout.
    changes_watchdog: bool,
    /// Whether the runs had a watchdog timeout that their release of sanlock cannot have.
    needs_later_release: bool,
    /// What holds for good, in sentences.
    rules: Vec<String>,
    /// So many of them, from the first on, are also printed without the steps.
    urgent_rules: usize,
    steps: Vec<Step>,
    /// What the settings cannot save, in sentences.
    limits: Vec<Limit>,
    /// If no setting is safe: what would help.
    remedies: Vec<String>,
}

fn steps_as_text(rules: &[String], steps: &[Step]) -> String {
    let mut text = if rules.is_empty() { String::new() } else { format!("{BEFORE_RULES}\n{}\n", bullets(rules)) };
    text += &paragraph(BEFORE_STEPS, "", "");
    text.extend((1..).zip(steps).map(|(number, step)| step.text(number)));
    text
}

fn steps_as_html(rules: &[String], steps: &[Step]) -> Html {
    let rules = (!rules.is_empty()).then(|| html!("<p>{}</p><ul class=caution>{}</ul>", BEFORE_RULES, items(rules)));
    html!(
        "{}<p>{}</p><ol>{}</ol>",
        rules.unwrap_or_default(),
        BEFORE_STEPS,
        steps.iter().map(Step::html).collect::<Html>()
    )
}

/// Returns the longest io_timeout that is safe on this cluster. `None`: there is no such limit.
fn longest_safe(statement: &Statement, setting: &Setting) -> Option<u32> {
    // lvmlockd does not wait for an owner.
    let is_exposed = statement.site.profile == ProfileName::Sanlock51 && statement.site.product != Product::Lvm;
    is_exposed.then(|| setting.longest_for_newcomers() as u32)
}

/// Tests the recommendation on the cluster of the answer's statement, and gives the answer its plan. Takes the
/// recommendation back if it is not safe. Does nothing without a statement, or if too little is known about outages.
/// `own` is the user's `no_path_retry`, and `jobs` the number of threads.
///
/// # Errors
///
/// Returns one line if no simulated host can have the recommended settings.
pub fn add_to(answer: &mut Answer, outages: &Outages, own: Option<Retries>, jobs: usize) -> Result<(), String> {
    let Some(statement) = answer.statement else { return Ok(()) };
    let safe = longest_safe(&statement, &answer.current_row().setting);
    if let Some(safe) = safe {
        lower_to(answer, outages, safe);
    }
    if answer.recommended.is_some_and(|seconds| seconds < IO_TIMEOUT_MIN) {
        answer.recommend(Some(IO_TIMEOUT_MIN), outages);
    }
    let mut plan = Plan::empty(statement, answer.reconnect);
    let Some(trial) = Trial::of(answer, outages, own) else {
        if matches!(outages, Outages::ToSurvive { .. }) {
            (answer.why, plan.remedies) = refusal::too_long(answer, &statement, safe);
            answer.plan = Some(plan);
        }
        return Ok(());
    };
    plan.reconnect = statement.reconnect_seconds(trial.seconds);
    let proof = Proof::of(&trial, jobs)?;
    let exceeded = safe.filter(|safe| answer.recommended > Some(*safe));
    let refused = match (exceeded, &proof.failure) {
        (Some(safe), _) => Some(refusal::newcomer(&trial, &statement, safe, &proof)),
        (None, Some(failure)) => Some(refusal::failed(&trial, failure)),
        (None, None) => None,
    };
    if let Some((why, remedies)) = refused {
        answer.recommend(None, outages);
        (answer.why, plan.remedies) = (why, remedies);
    } else {
        plan.changes_io_timeout = answer.changes_io_timeout();
        plan.changes_watchdog = trial.watchdog_to_set.is_some();
        plan.needs_later_release =
            statement.site.profile == ProfileName::Sanlock385 && trial.advised.0.watchdog != f64::from(USUAL_WATCHDOG);
        plan.needs_change = plan.changes_io_timeout || plan.changes_watchdog || !proof.necessary.is_empty();
        let unchanged = Setting { watchdog: trial.today.0.watchdog, ..trial.advised.0 };
        let needs_watchdog =
            !answer.is_watchdog_advised || trial.advised.1.longest_seconds() > unchanged.longest_queue();
        plan.entries = settings::entries(&statement, &trial, &proof.necessary, needs_watchdog);
        plan.assumed = own.is_none().then_some(trial.today.1);
        let needs_downtime = plan.changes_io_timeout || plan.changes_watchdog || statement.is_on_nfs();
        let change = steps::Change {
            statement: &statement,
            timeouts: trial.advised.0,
            has_multipath: !statement.is_on_nfs(),
            mount: if let Wait::Nfs(mount) = trial.advised.1 { Some(mount) } else { None },
            entries: &plan.entries,
            others: &[],
            premises: steps::Premises::OfTune,
            is_needed: plan.needs_change,
            needs_downtime,
        };
        plan.steps = change.steps();
        plan.rules =
            limits::rules(&statement, &trial.advised.0, !statement.is_on_nfs(), limits::rule_for_newcomers(&proof));
        plan.urgent_rules = plan.rules.len();
        plan.rules.extend(limits::rules_of_operation(&statement, &trial.advised.0, statement.is_on_nfs()));
        plan.limits = limits::limits(&statement, &trial, &proof);
        if matches!(outages, Outages::ToSurvive { .. }) && answer.recommended >= Some(answer.current.seconds) {
            answer.why = price(&trial.today.0, &trial.advised.0);
        }
    }
    answer.plan = Some(Plan { proof: Some(proof), ..plan });
    Ok(())
}

/// Recommends the io_timeout `safe` if the hosts have a longer one, and do not need it for these outages.
fn lower_to(answer: &mut Answer, outages: &Outages, safe: u32) {
    let is_enough = outages.advice(safe).is_some_and(|advice| advice.is_met_by(safe));
    // Less than the default needs evidence about latency.
    if answer.current.seconds > safe
        && answer.recommended > Some(safe)
        && is_enough
        && f64::from(safe) >= USUAL_IO_TIMEOUT
    {
        answer.recommend(Some(safe), outages);
        answer.why = format!("Today's io_timeout is not safe. {}", refusal::newcomer_reason(safe));
    }
}

impl Plan {
    fn empty(statement: Statement, reconnect: f64) -> Plan {
        Plan {
            statement,
            reconnect,
            proof: None,
            entries: Vec::new(),
            assumed: None,
            needs_change: false,
            changes_io_timeout: false,
            changes_watchdog: false,
            needs_later_release: false,
            rules: Vec::new(),
            urgent_rules: 0,
            steps: Vec::new(),
            limits: Vec::new(),
            remedies: Vec::new(),
        }
    }

    /// Whether there are settings that have passed the tests.
    pub fn is_safe(&self) -> bool {
        !self.entries.is_empty()
    }

    /// Returns the headline if no setting is safe, without a full stop.
    pub(crate) fn refusal(&self) -> Option<String> {
        let release = self.statement.site.release();
        (!self.is_safe()).then(|| format!("No setting is safe for such an outage with sanlock {release}"))
    }

    /// Returns today's wait as an operator types it. `None`: the user has stated it, or it does not matter.
    pub fn assumed_wait(&self) -> Option<String> {
        self.assumed.map(Wait::words)
    }

    /// Returns what the settings cannot save, in sentences.
    pub(crate) fn limits(&self) -> impl Iterator<Item = String> {
        self.limits.iter().map(|limit| limit.text.clone())
    }

    /// Returns words for the time that is allowed for the reconnect, and for where that figure comes from.
    pub fn assumed_reconnect(&self, outages: &Outages) -> String {
        let source = match self.statement.site.storage {
            _ if self.statement.reconnect.is_some() => "as you have stated",
            Transport::Nfs => "measured without a router; state yours with --reconnect",
            Transport::Iscsi => "measured on one test cluster; state your time with --reconnect",
            _ => "an estimate; state your time with --reconnect",
        };
        let of_range = if let Outages::Assumed { length, .. } = outages { length.longest_reconnect() } else { None };
        match of_range {
            Some(longest) => format!("that hosts need up to {longest} s to reconnect after an outage ({source})"),
            None => format!("that hosts need {} s to reconnect after the outage ({source})", self.reconnect),
        }
    }

    /// Says what was run. `None`: the advice has not passed.
    pub fn tested(&self, detail: Detail) -> Option<String> {
        let proof = self.proof.as_ref().filter(|_| self.is_safe())?;
        let Proof { hosts, joins, outages, host_losses, .. } = proof;
        let release = self.statement.site.release();
        let sanlock = if self.needs_later_release {
            format!("a sanlock like {release} whose watchdog timeout can be set")
        } else {
            format!("sanlock {release}")
        };
        let mut text = format!(
            "The advice was not tried on real hosts, but it passed a simulation of {hosts} hosts with {sanlock}"
        );
        if detail == Detail::Verbose {
            text += &format!(" ({outages} outages, {host_losses} lost hosts and {joins} joins)");
        }
        Some(text + ".")
    }

    /// Returns the settings, the steps and the limits for a terminal, or else what would help.
    pub(crate) fn text(&self, detail: Detail) -> String {
        if !self.is_safe() {
            return format!("What to do. {}\n{}", self.before_remedies(), bullets(&self.remedies));
        }
        let has_steps = detail != Detail::Brief;
        let mut text = paragraph(&format!("What to do. {}", self.introduction(has_steps)), "", "");
        text += &bullets(&self.settings());
        if has_steps {
            text += &format!("\n{}", steps_as_text(&self.rules, &self.steps));
        }
        let limits = self.limits.iter().filter(|limit| detail == Detail::Verbose || !limit.is_minor);
        let rules = self.rules[..self.urgent_rules].iter().filter(|_| !has_steps);
        let notes = rules.chain(limits.map(|limit| &limit.text)).cloned().collect::<Vec<_>>();
        if !notes.is_empty() {
            text += &format!("{}Also note:\n{}", if has_steps { "\n" } else { "" }, bullets(&notes));
        }
        if detail == Detail::Verbose {
            for details in self.details() {
                text += &format!("\n{}", paragraph(&details, "", ""));
            }
        }
        text
    }

    /// Returns the sentences that lead to the list of settings. `has_steps`: whether the steps follow it.
    fn introduction(&self, has_steps: bool) -> String {
        if !self.needs_change {
            return "Nothing needs to change if each host has these settings:".to_owned();
        }
        let steps = if has_steps { "the steps below" } else { "the steps that tune prints without --scenario" };
        if self.changes_io_timeout || self.changes_watchdog {
            let timeouts = if self.changes_watchdog { "timeouts" } else { "io_timeouts" };
            format!(
                "Never change hosts one by one: while they have different {timeouts}, two can own one lease. Follow \
                 {steps} to apply these settings:"
            )
        } else {
            format!("Follow {steps} to apply these settings:")
        }
    }

    fn before_remedies(&self) -> &'static str {
        if self.remedies.len() > 1 { "One of these changes would help:" } else { "This change would help:" }
    }

    fn settings(&self) -> Vec<String> {
        self.entries.iter().map(Entry::sentence).collect()
    }

    /// Returns a paragraph about each setting, and about the timeouts that stay.
    fn details(&self) -> Vec<String> {
        let mut details = self.entries.iter().map(Entry::details).collect::<Vec<_>>();
        if self.statement.is_ovirt() {
            details.push(limits::FIXED_IN_OVIRT.to_owned());
        }
        details
    }

    /// Returns [`Plan::text`] for a page, without the limits, which stand at its top.
    pub(crate) fn html(&self) -> Html {
        if !self.is_safe() {
            return html!("<p>{}</p><ul>{}</ul>", self.before_remedies(), items(&self.remedies));
        }
        html!(
            "<p>{}</p><ul>{}</ul>{}<details><summary>Where each setting applies</summary><ul class=small>{}</ul></details>",
            self.introduction(true),
            items(&self.settings()),
            steps_as_html(&self.rules, &self.steps),
            items(&self.details())
        )
    }

    /// Returns the key `cluster` of the JSON.
    pub fn as_json(&self) -> Value {
        let site = self.statement.site;
        json!({
            "product": site.product.id(),
            "storage": site.storage.id(),
            "hosts": site.hosts,
            "release": site.release(),
            "reconnect_seconds": self.reconnect,
            "is_safe": self.is_safe(),
            "needs_later_release": self.needs_later_release,
            "settings": self.entries.iter().map(Entry::as_json).collect::<Vec<_>>(),
            "steps": self.steps.iter().map(Step::as_paragraph).collect::<Vec<_>>(),
            "procedure": self.steps,
            "rules": self.rules,
            "would_help": self.remedies,
            "tests": self.proof,
        })
    }
}
