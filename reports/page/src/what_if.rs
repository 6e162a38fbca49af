//! The HTML page of `leaselab what-if`: a chart and a table of the harm that one scenario does under each of several
//! settings, such as timeouts. Both mark the best setting.

use explain::procedures::{NEW_TIMEOUT, Names};
use lease_core::printable::shown;
use reports::what_if::{Cell, Comparison, Figure};
use text::html;
use text::html::{Document, Html, Row, Tone, command, section, table, with_code};

/// Returns the page of `leaselab what-if` as HTML. `title` describes the scenario, and `again` is the command that
/// repeats the comparison.
pub fn page(comparison: &Comparison, title: &str, again: &str) -> String {
    let (figures, winner) = (comparison.figures(), comparison.best());
    let panels = figures.iter().filter(|figure| figure.is_drawn).map(|figure| panel(comparison, figure, winner));
    let chart = html!("<div class=panels>{}</div>\n", panels.collect::<Html>());
    let never = comparison.never().map(|text| html!("<p>{}</p>", text)).unwrap_or_default();
    let pairs = comparison
        .gate_line()
        .into_iter()
        .chain(comparison.pairs())
        .map(|text| html!("<p>{}</p>", text))
        .collect::<Html>();
    let caption = html!("<p class=small>{}</p>", comparison.caption());
    let warning = if comparison.has_volumes {
        NEW_TIMEOUT.instructions(&Names::default()).html()
    } else {
        html!("<p class=caution>{} <code>leaselab tune</code> has the steps.</p>", explain::settings::ALL_TOGETHER)
    };
    let kinds = comparison.kinds_of_lease.iter().map(|text| html!("<p>{}</p>", with_code(text))).collect::<Vec<_>>();
    // What never began is never down, so its curve would show no harm.
    let complete = comparison.columns.iter().filter(|column| !comparison.keeps_hosts_out(column));
    let curves = complete.map(|column| (column.settings.as_str(), column.availability.clone())).collect::<Vec<_>>();
    let things = if comparison.has_volumes || comparison.has_machines { comparison.things() } else { "leases" };
    let cautions = comparison.cautions().into_iter().map(|text| html!("<p class=caution>{}</p>", with_code(&text)));
    let body = [
        crate::availability::plot(things, &format!("The scenario: {}", shown(title)), &curves),
        section(
            "The harm with each setting: shorter is better",
            html!("{}{}{}{}", chart, pairs, never, cautions.collect::<Html>()),
        ),
        section("All figures", html!("{}{}", caption, figures_table(comparison, &figures, winner))),
        if kinds.is_empty() { Html::default() } else { section("The kinds of lease", kinds.into_iter().collect()) },
        section("Before you change a timeout", warning),
        section("See it yourself", command(again)),
        crate::engines::section(None, &[scenarios::ProfileName::Hardened]),
    ];
    let settings = comparison.columns.iter().map(|column| &column.settings);
    let breakable = |text: String| settings.clone().fold(text, |text, choice| text.replace(choice, &spaced(choice)));
    let sentences = comparison.worst().into_iter().chain([comparison.headline()]).map(|sentence| sentence + ".");
    let what_to_do = format!("What to do. {}", comparison.what_to_do().replace('`', "\""));
    let mut lead = sentences.chain([what_to_do]).chain(comparison.alerts()).map(breakable);
    let headline = lead.next().unwrap_or_default();
    Document {
        tone: if comparison.needs_care() || comparison.columns.iter().any(|column| column.needs_fencing) {
            Tone::Warning
        } else {
            Tone::Advice
        },
        about: ["Settings side by side", "Simulated, not measured on your hosts"],
        status: "Comparison",
        headline: headline.trim_end_matches('.'),
        lead: &lead.collect::<Vec<_>>(),
        body: Html::from_iter(body),
    }
    .text()
}

/// Adds a blank after each setting of a choice, so that a browser breaks the line there.
fn spaced(settings: &str) -> String {
    settings.replace(',', ", ")
}

/// Returns the settings of a column, with a badge if they are the best or dangerous.
fn name(comparison: &Comparison, index: usize, winner: Option<usize>) -> Html {
    let class = if winner == Some(index) { "" } else { "danger" };
    let badge = comparison.mark(index).map(|mark| html!(" <i class='badge {}'>{}</i>", class, mark));
    html!("{}{}", spaced(&comparison.columns[index].settings), badge.unwrap_or_default())
}

/// Draws one figure, with a bar for each setting.
fn panel(comparison: &Comparison, figure: &Figure, winner: Option<usize>) -> Html {
    let largest = figure.cells.iter().map(|cell| cell.number).fold(figure.full, f64::max);
    let bars = figure.cells.iter().enumerate().map(|(index, cell)| {
        html!(
            "<p class='{}'><span>{}</span> <b>{}</b></p><div class=meter><i style='width:{}%'></i></div>\n",
            if winner == Some(index) { "best" } else { "" },
            name(comparison, index, winner),
            cell.value,
            format!("{:.1}", 100.0 * cell.number / largest)
        )
    });
    html!("<figure><figcaption><h3>{}</h3></figcaption>{}</figure>\n", figure.title, bars.collect::<Html>())
}

/// Returns the table with a row for each setting.
fn figures_table(comparison: &Comparison, figures: &[Figure], winner: Option<usize>) -> Html {
    let titles = ["Setting"].into_iter().chain(figures.iter().map(|figure| figure.title.as_str())).collect::<Vec<_>>();
    let cell = |cell: &Cell| match &cell.interval {
        Some(interval) => html!("<b>{}</b> <small>{}</small>", cell.value, interval),
        None => html!("{}", cell.value),
    };
    let rows = (0..comparison.columns.len()).map(|index| {
        let cells = figures.iter().map(|figure| cell(&figure.cells[index]));
        let cells = [name(comparison, index, winner)].into_iter().chain(cells).collect();
        Row { is_chosen: winner == Some(index), cells }
    });
    table("figures", &titles, rows)
}
