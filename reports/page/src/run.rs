//! The HTML page about one run: the answer, the timeline, its cause, what helps, all events, and how to see it again.

use crate::Explorer;
use crate::engines;
use crate::explorer::Surroundings;
use crate::settings;
use crate::timeline::{Timeline, seconds};
use lease_core::printable::shown;
use model::Instant;
use remedies::{Count, NOT_TESTED, Proof, Remedies, Remedy, WHAT_TO_DO, WHY};
use reports::account::{Account, Clock, Fact, Names, Severity};
use scenarios::{Trace, Verdict};
use text::html;
use text::html::{Document, Html, Tone, command, section, with_code};
use text::number::grouped;

/// The note below a fix of the software.
const ONLY_SIMULATED: &str = "leaselab's fixes exist only in its simulation. You cannot install them.";
const THIS_CHANGE: &str = "this change";
/// The largest number of events in the list, apart from the steps and the lines of logs.
const EVENTS_MAX: usize = 60;
/// The terms that a page about shared LVM explains.
const LVM_TERMS: [(&str, &str); 4] = [
    (
        "lock",
        "A host activates a volume only while holding its lock, which lvmlockd acquires from sanlock. From then on \
         the volume is writable until it is deactivated, even if the lock is lost or a daemon dies.",
    ),
    (
        "watchdog",
        "A device that resets a host before its locks expire, unless sanlock renews them. The daemon wdmd pings it.",
    ),
    (
        "kill command",
        "A program that makes the volumes of a host unwritable when its storage is lost, so that no reset is needed.",
    ),
    (
        "key",
        "With the lock_args persist, only a host with a key can write. Another host fences it by removing that key.",
    ),
];

/// A line of a log that supports the account of an incident.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Evidence {
    /// The time of the line, in seconds since a midnight.
    pub time: u64,
    /// The meaning of the line.
    pub what: String,
    /// The file and the number of the line.
    pub place: String,
}

/// The content of a page about one run.
#[derive(Clone, Copy, Debug)]
pub struct RunPage<'a> {
    /// The scenario, the profile and the seed.
    pub head: &'a Trace,
    /// What happened.
    pub account: &'a Account,
    /// The changes that would have helped, as further runs have shown.
    pub remedies: &'a Remedies,
    /// The lines of the logs of an incident that no fact of the account cites.
    pub evidence: &'a [Evidence],
    /// The command that shows the run again.
    pub again: &'a str,
    /// Every action.
    pub explorer: Explorer<'a>,
}

impl RunPage<'_> {
    /// Returns the whole page as HTML.
    pub fn text(&self) -> String {
        self.text_with_search("")
    }

    /// Like [`RunPage::text`], with lines about the search that has found this counterexample.
    #[doc(hidden)]
    pub fn text_with_search(&self, search: &str) -> String {
        let lines = search.lines().map(|line| match line.strip_prefix("  ") {
            Some(row) => html!("<div><code>{}</code></div>", row),
            None => html!("<p>{}</p>", line),
        });
        let search = if search.is_empty() { Html::default() } else { section("The search", lines.collect::<Html>()) };
        let (case, finding) = (self.head.case(), &self.account.finding);
        let timeline = Timeline::new(self.account, Names(&case.setup));
        // A violation has a paragraph of its own about its cause.
        let why = match (&self.account.verdict, finding.severity) {
            (Verdict::Violated(_), _) => "Step by step",
            (_, Severity::Good) => "What happened",
            _ => WHY,
        };
        let setting = html!(
            "<p class=small>The scenario: {}<br>{}{}</p>",
            settings::description(&self.head.scenario),
            settings::timeouts(&case.setup, &finding.hosts),
            settings::volume_groups(&self.head.scenario)
        );
        // The steps that led to the finding. A simulated run also names its scenario.
        let cause =
            html!("{}{}", steps_list(self.account), if self.account.is_incident { Html::default() } else { setting });
        let cause_and_remedies = html!("<div class=two>{}{}</div>\n", section(why, cause), self.remedy_sections());
        let of_ballot = self.account.ballot.as_ref().map(crate::ballot::paragraph);
        let lead = finding.lead.iter().chain(&of_ballot).map(|text| html!("<p class=lead>{}</p>\n", text));
        let (first_picture, second_picture) = match &self.account.ballot {
            Some(ballot) => (crate::ballot::picture(self.account, ballot), timeline.section()),
            None => (timeline.section(), Html::default()),
        };
        let body = [
            first_picture,
            lead.chain([self.cause_paragraph()]).collect(),
            second_picture,
            cause_and_remedies,
            search,
            self.events_section(&timeline),
            self.certainty_section(),
            self.reproduction_section(),
            self.terms_section(),
            engines::section(self.real().as_deref(), &[self.head.sanlock_profile(), scenarios::ProfileName::Hardened]),
        ];
        // The first line of the page says where the run is from, and which clock its times use.
        let engine = engines::name(&case);
        let kind =
            if self.head.scenario.check.is_some() { "Counterexample from a model check" } else { "Simulated run" };
        let origin = match self.head.scenario.incident.as_ref().map(|incident| &incident.day) {
            Some(Some(day)) => format!("Incident of {}, replayed from its logs with {engine}", shown(day)),
            Some(None) => format!("Incident, replayed from its files with {engine}"),
            None if self.head.mutant.is_some() => format!("{kind} of {engine} with a deliberate bug"),
            None => format!("{kind} of {engine}"),
        };
        let clock = match self.account.clock {
            Clock::Run => "Times are minutes:seconds since the run began",
            Clock::Logs(_) if self.account.facts.iter().any(|fact| fact.logged.is_some()) => {
                "Times without a file and line come from the replay"
            }
            Clock::Logs(_) => "Times come from the replay, and can differ from the logs",
        };
        let (status, headline) = (finding.kind, finding.headline.as_str());
        let body = body.into_iter().collect();
        Document { tone: tone(finding.severity), about: [&origin, clock], status, headline, lead: &[], body }.text()
    }

    /// Returns the paragraph that names the cause of a violation, or says that it was not found.
    fn cause_paragraph(&self) -> Html {
        match (&self.remedies.cause, &self.account.verdict) {
            (Some(cause), _) => {
                html!("<p class=lead><b>{}.</b> {} {}</p>\n", WHY, cause.text, with_code(&cause.evidence))
            }
            // The steps of a failed ballot say more than a search that has found nothing.
            (None, _) if self.account.ballot.is_some() && self.remedies.helpful.is_empty() => Html::default(),
            (None, Verdict::Violated(_)) => {
                html!("<p class=lead><b>{}.</b> {}</p>\n", WHY, with_code(&self.remedies.why(&self.head.scenario)))
            }
            (None, _) => Html::default(),
        }
    }

    /// Returns the sections with the changes that would have helped, with advice that no run has tested, and with the
    /// harm that leases prevented. A section without content is left out.
    fn remedy_sections(&self) -> Html {
        let list = |title: &str, remedies: &[Remedy], change: &str| {
            let items = remedies.iter().map(|item| remedy_item(item, change, self.remedies)).collect::<Html>();
            if remedies.is_empty() { items } else { section(title, html!("<ul class=fixes>{}</ul>", items)) }
        };
        let title = if !self.head.scenario.lvm.is_empty() {
            "What helps"
        } else if self.account.verdict.holds() {
            "What would have helped"
        } else {
            "What would have prevented it"
        };
        let prevented = list("What the lease prevented", self.remedies.prevented.as_slice(), "the lease");
        // The advice for an incident follows from its logs, and says itself how sure it is.
        let is_tested = |remedy: &Remedy| remedy.proof.is_some() || self.account.is_incident;
        let (tested, untested) = self.remedies.helpful.iter().cloned().partition::<Vec<_>, _>(is_tested);
        let is_of_engine = tested.iter().any(|remedy| self.remedies.is_for_developers(remedy));
        let note = if is_of_engine { html!("<p class='small note'>{}</p>", ONLY_SIMULATED) } else { Html::default() };
        let advice = match self.remedies.last_resort(self.account) {
            Some(text) => section(WHAT_TO_DO, html!("<p>{}</p>", with_code(&text))),
            None => list(WHAT_TO_DO, &untested, ""),
        };
        html!("<div>{}{}{}{}</div>", list(title, &tested, THIS_CHANGE), note, advice, prevented)
    }

    /// Returns the section that lists the events and log lines within the timeline. Beside the list, a script shows the
    /// state of each host or machine of the timeline at the chosen event.
    fn events_section(&self, timeline: &Timeline<'_>) -> Html {
        let Account { finding, facts, clock, .. } = self.account;
        // Returns an item of the list with its moment, for sorting. `data-t` is its place on the timeline.
        let row = |at: Instant, class: &str, text: Html, place: &str| {
            let button = html!("<time>{}</time> <span>{}</span> <small>{}</small>", clock.time(at), text, place);
            (
                at,
                html!(
                    "<li class='{}' data-t='{}'><button>{}</button></li>\n",
                    class,
                    seconds(at).min(timeline.window.to),
                    button
                ),
            )
        };

        // Of the facts that are no steps, keep those that are nearest to a step.
        let is_step = |fact: &Fact| {
            finding.steps.iter().any(|step| (step.at, &step.text) == (fact.at, &fact.text) || step.includes(fact))
        };
        let window = timeline.window.from..=timeline.window.to;
        let mut others =
            facts.iter().filter(|fact| window.contains(&seconds(fact.at)) && !is_step(fact)).collect::<Vec<_>>();
        let left_out = others.len().saturating_sub(EVENTS_MAX);
        if left_out > 0 {
            others.sort_by_key(|fact| finding.steps.iter().map(|step| step.at.0.abs_diff(fact.at.0)).min());
            others.truncate(EVENTS_MAX);
        }

        // Merge these facts with the steps and the lines of logs, in order of time. The class `x` marks the violation.
        let steps = finding.steps.iter().map(|step| (step, fact_markup(step)));
        let mut facts =
            others.into_iter().map(|fact| (fact, html!("{}", fact.sentences()))).chain(steps).collect::<Vec<_>>();
        facts.sort_by_key(|(fact, _)| fact.order());
        let facts = facts.into_iter().map(|(fact, text)| {
            row(fact.at, if fact.is_violation() { "x" } else { "" }, text, source(self.account, fact))
        });
        let logged = self
            .evidence
            .iter()
            .filter_map(|line| Some(row(clock.moment(line.time)?, "", html!("{}", line.what), &line.place)));
        let mut rows = logged.chain(facts).collect::<Vec<_>>();
        rows.sort_by_key(|(at, _)| *at);
        let more = if left_out > 0 { format!("Events omitted: {left_out}.") } else { String::new() };
        html!(
            "<section class=long><div class=events><div><h2>The run in full</h2>\n\
             <ol class='story src'>{}</ol><p class=small>{}</p></div>\n\
             <aside class=moment aria-label='The hosts at this moment'><div class=go><h2>At <time id=when></time></h2>\
             <button class=b id=earlier aria-label=Earlier title='Left arrow'>&larr;</button>\
             <button class=b id=later aria-label=Later title='Right arrow'>&rarr;</button></div>\
             <p id=what aria-live=polite></p><dl class=world></dl></aside></div></section>\n",
            rows.into_iter().map(|(_, row)| row).collect::<Html>(),
            more
        )
    }

    /// Returns the section that says which parts of an incident's page are from logs, and how many replays had two
    /// owners. Empty for other runs.
    fn certainty_section(&self) -> Html {
        let Some(count) = self.remedies.two_owners else { return Html::default() };
        let counted = match count.runs {
            0 => html!("The scenario is too large to count replays for this report."),
            _ => html!("A lease had two owners in {} replays.", count_markup(count)),
        };
        let text = html!(
            "<p>Steps that cite a file and line come from the logs. The others come from the replay: the simulator \
             chose what the logs leave open, such as the second of the failure, so their times can differ from the \
             real ones. {}</p>",
            counted
        );
        section("How sure is this?", text)
    }

    /// Returns the section that explains the terms of shared LVM. Empty for other runs.
    fn terms_section(&self) -> Html {
        if self.head.scenario.lvm.is_empty() {
            return Html::default();
        }
        let terms = LVM_TERMS.iter().map(|(term, meaning)| html!("<dt>{}</dt> <dd>{}</dd>\n", *term, *meaning));
        section("How shared LVM protects a volume", html!("<dl class=terms>{}</dl>", terms.collect::<Html>()))
    }

    /// Returns the section "See it yourself": the command that repeats the run, its scenario, its verdict, and the
    /// explorer. If real daemons have been tried on this violation, it also says what they did.
    fn reproduction_section(&self) -> Html {
        let scenario = &self.head.scenario;
        let source = scenario.text.lines().map(|line| html!("{}\n", shown(&line.replace('\t', " ")))).collect::<Html>();
        let confirmation = reports::confirmed::of_run(self.head, &[]).map(|(text, check)| {
            html!("<p>{} To try it with a real sanlock on your computer:</p>{}", text, command(&check))
        });
        let evidence = reports::confirmed::details(self.head).map(|text| html!("<p>{}</p>", text));
        let content = html!(
            "{}{}<details class=noprint><summary>The scenario, to change and run again</summary><pre>{}</pre>\
             </details>\n<details><summary>For engineers: the invariant, the deadlines, and what the daemons \
             did</summary>{}</details>\n{}",
            html!("{}{}", command(self.again), crate::kept::hint(self.head)),
            confirmation.unwrap_or_default(),
            source,
            html!("{}{}", self.for_engineers(), evidence.unwrap_or_default()),
            self.explorer.markup(Surroundings::of(self.account, self.real().as_deref()))
        );
        section("See it yourself", content)
    }

    /// Returns the details for engineers: the broken rule, the settings and deadlines of the hosts, the summary down to
    /// single writes, and what identifies the run.
    fn for_engineers(&self) -> Html {
        let Trace { profile, seed, actions, digest, .. } = self.head;
        let rule = match &self.account.verdict {
            Verdict::Violated(violation) => html!(
                "<h3>The invariant</h3><p>The invariant is {}: {}</p><p>It was violated at {}: {}.</p>",
                violation.property,
                violation.property.title(),
                self.account.clock.exact_time(violation.at),
                self.account.clock.reword(&violation.what)
            ),
            Verdict::Asserted { what, .. } => html!("<h3>The failed assertion</h3><p>{}</p>", what),
            Verdict::Holds if self.head.way_of_replay() == scenarios::Replay::Impossible => {
                html!("<h3>The invariants</h3><p>{}</p>", crate::recording::NOT_JUDGED)
            }
            Verdict::Holds => match self.head.wanted {
                Some(only) => {
                    html!(
                        "<h3>The invariants</h3><p>The invariant {} was not violated. Other invariants were \
                        ignored.</p>",
                        only
                    )
                }
                None => html!("<h3>The invariants</h3><p>No invariant was violated.</p>"),
            },
        };
        let summary = self.explorer.recordings.first().map(|recording| {
            let lines = recording.story.iter().map(|(_, line)| html!("<li>{}</li>\n", shown(line)));
            html!("<h3>What the daemons did</h3><ol class=lines>{}</ol>", lines.collect::<Html>())
        });
        html!(
            "{}<h3>The hosts</h3>{}{}<p class=small>Profile {}, seed {}, {} actions, digest {}.</p>",
            rule,
            settings::hosts_table(&self.head.case().setup, &self.account.finding.hosts),
            summary.unwrap_or_default(),
            profile,
            seed,
            grouped(*actions),
            format!("{digest:016x}")
        )
    }

    /// Returns the version of the real sanlock, if that has run.
    fn real(&self) -> Option<String> {
        self.head.scenario.external.as_ref().map(|real| real.versions())
    }
}

/// Returns the colour and symbol with which a page shows this severity.
pub(crate) fn tone(severity: Severity) -> Tone {
    match severity {
        Severity::Bad => Tone::Bad,
        Severity::Warning => Tone::Warning,
        Severity::Good => Tone::Good,
    }
}

/// Returns the steps of an account as a numbered list, with the violation marked.
pub(crate) fn steps_list(account: &Account) -> Html {
    let items = (1..).zip(&account.finding.steps).map(|(number, step)| {
        let (class, time) = (if step.is_violation() { "li-bad" } else { "" }, account.clock.time(step.at));
        html!(
            "<li class='{}'><i class=dot>{}</i> <time>{}</time> <div>{}{}</div></li>\n",
            class,
            number,
            time,
            fact_markup(step),
            if account.is_incident { html!(" <small>{}</small>", source(account, step)) } else { Html::default() }
        )
    });
    html!("<ol class=steps>{}</ol>", items.collect::<Html>())
}

/// Says where a fact of an incident is from: a line of a log, or the replay. Empty for other runs.
fn source<'a>(account: &Account, fact: &'a Fact) -> &'a str {
    fact.logged.as_deref().unwrap_or(if account.is_incident { "replayed" } else { "" })
}

fn fact_markup(fact: &Fact) -> Html {
    html!("<b>{}</b> {}", fact.text, fact.detail)
}

/// Returns the list item for a remedy, with the counts that support it. `change` names what differs between the counted
/// runs, such as "the lease".
fn remedy_item(remedy: &Remedy, change: &str, all: &Remedies) -> Html {
    let proof = match &remedy.proof {
        Some(_) if all.has_fork() && change == THIS_CHANGE => html!("{}", all.evidence(remedy)),
        Some(Proof { without: Count { runs: 1, found: 1, .. }, with, .. }) if with.is_never() => {
            html!("Tested on this run alone, which does not fail with {}.", change)
        }
        Some(Proof { counted, without, with }) => {
            html!(
                "Runs with &ldquo;{}&rdquo;: {} without {}, {} with it.",
                counted,
                count_markup(*without),
                change,
                count_markup(*with)
            )
        }
        None => html!("{}", NOT_TESTED),
    };
    let gate = all.gate_of(remedy).map(|gate| html!(" {}", with_code(&gate))).unwrap_or_default();
    let proof = html!("{}{}", proof, gate);
    let steps = remedy.procedures.iter().map(|procedure| procedure.html()).collect::<Html>();
    html!(
        "<li><h3>{}</h3> <p>{}</p> {}<p class=proof>{}</p>{}</li>\n",
        remedy.title,
        with_code(&remedy.text),
        steps,
        proof,
        all.gate_command(remedy).map(command).unwrap_or_default()
    )
}

/// Formats a count as "3 of 100", highlighted unless it is zero.
fn count_markup(count: Count) -> Html {
    html!("<b class='{}'>{} of {}</b>", if count.found > 0 { "x" } else { "" }, count.found, count.runs)
}
