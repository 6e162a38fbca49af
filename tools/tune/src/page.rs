//! Writes the HTML page about timeouts: the value to set, what it brings, what it costs, and how sure it is.
//!
//! The page chooses the row of the recommended io_timeout, or else of the current one. In an outage of the storage,
//! virtual machines are *killed* if their host loses its lease, and *paused* if only their I/O fails. `no_path_retry`
//! sets how long multipath queues I/O before it fails.

use crate::advice::limit;
use crate::answer::{self, Answer, Outages, Row};
use crate::formulas::Queue;
use crate::length::Length;
use crate::multipath::{Danger, Retries};
use crate::{instructions, plots, words};
use text::html;
use text::html::{Document, Html, Tone, command, compact_table, section, with_code};
use text::number::counted;

/// What the user has stated about the cluster.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Cluster {
    /// The number of hosts.
    pub hosts: u32,
    /// The number of virtual machines with a lease on each host.
    pub machines: Option<u32>,
    /// multipath's no_path_retry, as [`Retries::count`].
    pub no_path_retry: Option<u32>,
}

/// The content of the page.
#[derive(Clone, Copy, Debug)]
pub struct Page<'a> {
    /// The comparison.
    pub answer: &'a Answer,
    /// The outages for which it was made.
    pub outages: &'a Outages,
    /// The cluster.
    pub cluster: Cluster,
    /// What the files show and how much of them was read, in the words that the terminal gets.
    pub seen: &'a str,
    /// The command that gives this answer again.
    pub again: &'a str,
}

fn caution(text: String) -> Html {
    html!("<p class=caution>{}</p>", with_code(&text))
}

impl Page<'_> {
    /// Returns the whole page as HTML.
    pub fn text(&self) -> String {
        self.with_simulations(Html::default(), Html::default())
    }

    /// Returns the page with what runs have shown: the `availability` in the outage, and further `comparisons`.
    pub fn with_simulations(&self, availability: Html, comparisons: Html) -> String {
        let Page { answer, outages, cluster, .. } = self;
        let plain = |text: &str| {
            if text.trim().is_empty() { Html::default() } else { html!("<pre class=plain>{}</pre>", text.trim()) }
        };
        let price_plot = if words::tells_rates(outages) { plots::by_price(answer) } else { Html::default() };
        let length_plot = plots::by_length(answer, outages);
        let plots = if price_plot.as_str().is_empty() {
            length_plot
        } else {
            html!("<div class='two even'>{}{}</div>\n", price_plot, length_plot)
        };
        let warnings = words::warnings(answer, outages).into_iter().map(caution);
        let body = [
            warnings.collect(),
            section("What to do", instructions::html(answer, outages)),
            availability,
            html!(
                "<div class=three>{}{}{}</div>\n",
                self.benefit_section(),
                self.cost_section(),
                self.certainty_section()
            ),
            comparisons,
            plots,
            section("All settings compared", self.comparison_table()),
            section("If your storage is better or worse than you think", self.sensitivity_table()),
            section(
                "How to change it",
                instructions::steps_for_lvm(answer).map(|steps| steps.html()).unwrap_or_default(),
            ),
            // The terminal's text continues a long item on an indented line. A browser breaks it by its own width.
            section("What this is based on", plain(&self.seen.replace("\n      ", " "))),
            section("See it yourself", command(self.again)),
        ];
        let (tone, status, headline, mut lead) = self.opening();
        lead.push(words::IO_TIMEOUT_MEANS.to_owned());
        let size = cluster.machines.map_or(String::new(), |machines| {
            format!("{}, {} on each", counted(u64::from(cluster.hosts), "host"), counted(u64::from(machines), "VM"))
        });
        let about = ["Timeouts for sanlock and its storage", size.as_str()];
        Document { tone, about, status, headline: &headline, lead: &lead, body: Html::from_iter(body) }.text()
    }

    /// Returns the tone, the status, the headline, and the paragraphs below it.
    fn opening(&self) -> (Tone, &'static str, String, Vec<String>) {
        let Page { answer, outages, cluster, .. } = self;
        // A dangerous no_path_retry comes before the recommendation.
        let (own, recommendation) = (cluster.no_path_retry.map(Retries::new), words::headline(answer, outages));
        let recommendation = match words::harm(answer, outages, own) {
            Some(harm) => format!("{harm}. {recommendation}"),
            None => recommendation,
        };
        match own.and_then(|own| Danger::of(answer, own)) {
            Some(Danger { headline, text }) => {
                (Tone::Bad, "Dangerous setting", headline, vec![text, format!("{recommendation}. {}.", answer.why)])
            }
            None => {
                let fits = own.map(|own| own.sentence(&answer.chosen_row().setting, answer.queue()));
                let (tone, status) = match answer.recommended {
                    None if answer.plan.is_some() => (Tone::Bad, "No safe setting"),
                    None => (Tone::Warning, "Not decided"),
                    Some(_) if answer.is_proven() || outages.stated_length().is_some() => {
                        (Tone::Advice, "Recommendation")
                    }
                    Some(_) => (Tone::Advice, "Suggestion from little evidence"),
                };
                (tone, status, recommendation, [format!("{}.", answer.why)].into_iter().chain(fits).collect())
            }
        }
    }

    /// Converts a yearly rate of one host into the number of affected machines in the cluster, as text. `None`: the
    /// rate or the number of machines is unknown, or the logs are too short for a rate.
    fn machines_a_year(&self, rate: Option<f64>) -> Option<String> {
        let all = rate? * f64::from(self.cluster.machines?) * f64::from(self.cluster.hosts);
        // Only numbers that round to less than 10 get a decimal.
        words::tells_rates(self.outages).then(|| match all {
            ..1e-9 => "0".to_owned(),
            1e-9..0.05 => "under 0.1".to_owned(),
            0.05..9.95 => format!("{all:.1}"),
            _ => format!("{all:.0}"),
        })
    }

    /// Returns how many machines of the cluster are killed a year with this row's setting. `None`: unknown.
    fn machines_killed(&self, row: &Row) -> Option<String> {
        self.machines_a_year(row.kills.map(|kills| kills.estimate))
    }

    /// Returns how many machines of the cluster are paused a year with this row's setting. `None`: unknown. Unless the
    /// user has stated a no_path_retry, the row's maximum counts.
    fn machines_paused(&self, row: &Row) -> Option<String> {
        self.machines_a_year(
            self.outages
                .pauses(&row.setting, Queue::USUAL.longest(self.cluster.no_path_retry.unwrap_or(row.most_retries))),
        )
    }

    /// Shows a number for the recommended io_timeout, and below it the number for the current one, unless they are the
    /// same setting. `figure` takes the number from a row, and `text` continues the sentence that it begins. `None`:
    /// `figure` does not know the number.
    fn before_and_after(&self, figure: impl Fn(&Row) -> Option<String>, unit: &str, text: &str) -> Option<Html> {
        let (today, chosen) = (&self.answer.todays_row(self.outages), self.answer.chosen_row());
        let before = if today.setting == chosen.setting {
            String::new()
        } else if today.setting.watchdog != chosen.setting.watchdog {
            format!(" With today's timeouts, the figure is {} {unit}.", figure(today)?)
        } else {
            format!(" With io_timeout {}, the figure is {} {unit}.", today.setting.io_timeout, figure(today)?)
        };
        let with = chosen.setting.io_timeout;
        Some(html!(
            "<p class=big><b>{}</b> {}</p> <p>{} with io_timeout {}.{}</p>",
            figure(chosen)?,
            unit,
            text,
            with,
            before
        ))
    }

    /// Shows how many machines are killed a year or, if that is unknown, how long an outage a host survives.
    fn benefit_section(&self) -> Html {
        let killed =
            self.before_and_after(|row| self.machines_killed(row), "VMs per year", "are killed by these outages");
        let text = "is the longest outage that a host always survives";
        let survived = || self.before_and_after(|row| Some(format!("{:.0}", row.survives)), "seconds", text);
        section("What you gain", killed.or_else(survived).unwrap_or_default())
    }

    /// Shows how long machines wait after the crash of their host, and how many are paused a year.
    fn cost_section(&self) -> Html {
        let text = "is the wait for the leases of a crashed host";
        // `next_owner[0]` is the median.
        let wait = self.before_and_after(|row| Some(format!("{:.0}", row.next_owner[0])), "seconds", text);
        let paused = self.machines_paused(self.answer.chosen_row());
        let paused = paused.map(|count| html!("<p>{} VMs per year are paused until the storage is back.</p>", count));
        section("What it costs", wait.into_iter().chain(paused).collect())
    }

    /// Shows whether the outages are measured, assumed or unknown, and how sure the answer is.
    fn certainty_section(&self) -> Html {
        let (word, rest, text) = match self.outages {
            Outages::Unknown => ("Unknown", String::new(), "No file shows how often the storage fails.".to_owned()),
            Outages::ToSurvive { seconds } => (
                "Assumed,",
                "not measured".to_owned(),
                format!("You said: the hosts must survive an outage of {} s.", seconds - self.answer.reconnect),
            ),
            Outages::Assumed { rate, length } => {
                let length = match length {
                    Length::Lognormal { median, .. } => format!("half of them shorter than {median} s"),
                    Length::Exponential { mean } => format!("of {mean} s on average"),
                    Length::Between { .. } | Length::Reconnecting { .. } => format!("of {length}"),
                };
                (
                    "Assumed,",
                    "not measured".to_owned(),
                    format!("You said: {rate} outages per host per year, {length}."),
                )
            }
            Outages::Seen { observed, outages, .. } => {
                let (count, time) = (counted(outages.len() as u64, "outage"), words::duration(*observed));
                match words::certainty(self.answer, self.outages) {
                    Some(doubt) => ("Not sure:", format!("{count} in {time}"), doubt),
                    None => {
                        let rate = words::how_often(self.answer.accepted);
                        let sure = format!("A host loses its leases at most {rate}, with 95 % confidence.");
                        ("Measured", format!("in {time} of logs"), sure)
                    }
                }
            }
        };
        section("How sure it is", html!("<p class=big><b>{}</b> {}</p> <p>{}</p>", word, rest, text))
    }

    /// Returns the table with a row for each io_timeout. Leaves out the columns whose figures are unknown.
    fn comparison_table(&self) -> Html {
        // Returns the titles and the cells of a row. A rate without an interval is assumed, and any other is from logs.
        let columns = |row: &Row| {
            let lost = row.kills.filter(|_| words::tells_rates(self.outages)).map(|rate| {
                if rate.low == rate.high {
                    words::how_often(rate.estimate)
                } else {
                    format!("at most {}", words::how_often(rate.high))
                }
            });
            // A phone shows only the first four columns.
            let all = [
                ("io_timeout", Some(format!("{} s", row.setting.io_timeout))),
                (
                    "Always survives",
                    (lost.is_none() && row.survived.is_none()).then(|| format!("{:.0} s", row.survives)),
                ),
                ("A host loses its leases", lost),
                (
                    "Your outages survived",
                    row.survived.map(|count| format!("{count} of {}", self.outages.logged().len())),
                ),
                ("Failover after a crash", Some(format!("{:.0} s", row.next_owner[0]))),
                ("Highest safe no_path_retry", (!self.answer.is_on_nfs()).then(|| row.most_retries.to_string())),
                ("VMs killed per year", self.machines_killed(row)),
                ("VMs paused per year", self.machines_paused(row)),
                ("Failover, 99th percentile", Some(format!("{:.0} s", row.next_owner[2]))),
            ];
            all.into_iter()
                .filter_map(|(title, cell)| Some((title, html!("{}", cell?))))
                .unzip::<_, _, Vec<_>, Vec<_>>()
        };
        let is_chosen = |row: &Row| self.answer.recommended == Some(row.setting.io_timeout as u32);
        let rows = self.answer.rows.iter().map(|row| html::Row { is_chosen: is_chosen(row), cells: columns(row).1 });
        compact_table(&columns(self.answer.current_row()).0, rows)
    }

    /// Returns a table of the recommendations for half and twice the assumed number and length of outages. Empty unless
    /// the outages are assumed.
    fn sensitivity_table(&self) -> Html {
        const FACTORS: [f64; 3] = [0.5, 1.0, 2.0];
        let Outages::Assumed { rate, length } = self.outages else { return Html::default() };
        let Answer { current, accepted, .. } = *self.answer;
        let mut longest = 0;
        let rows = FACTORS.map(|rate_factor| {
            let cells = FACTORS.map(|length_factor| {
                let outages = Outages::Assumed { rate: rate * rate_factor, length: length.times(length_factor) };
                let other = answer::answer(&outages, current, self.answer.current_row().setting.watchdog, accepted);
                longest = longest.max(other.recommended.unwrap_or(limit(current.seconds)));
                other
                    .recommended
                    .map_or_else(|| html!("over {} s", limit(current.seconds)), |seconds| html!("{} s", seconds))
            });
            html::Row {
                is_chosen: rate_factor == 1.0,
                cells: [html!("{} per year", rate * rate_factor)].into_iter().chain(cells).collect(),
            }
        });
        let table = compact_table(&["Outages", "half as long", "as you said", "twice as long"], rows);
        html!(
            "<p>The shortest io_timeout from {} s up with which a host loses its leases at most {}:</p>{}{}",
            current.floor(),
            words::how_often(accepted),
            table,
            self.answer.warning_for(longest).filter(|_| !self.answer.is_for_lvm).map(caution).unwrap_or_default()
        )
    }
}
