//! The HTML report of a sweep: plots for one setting, and a heat map for two.

mod curves;
mod heat_map;

use lease_core::printable::shown;
use reports::what_if::sweep::Sweep;
use text::html;
use text::html::{Document, Html, Row, Tone, command, compact_table, section, with_code};

/// `again` is the command that repeats the sweep.
pub fn page(sweep: &Sweep, again: &str) -> String {
    let warnings = sweep.warnings().into_iter().map(|text| html!("<p class=caution>{}</p>", with_code(&text)));
    let body = [
        if sweep.is_grid() { heat_map::figure(sweep) } else { curves::figure(sweep) },
        section("Before you choose", warnings.collect()),
        section(
            "Each value",
            (0..sweep.files.len()).filter(|_| !sweep.is_grid()).map(|file| table(sweep, file)).collect(),
        ),
        section("Confirm a good value", sweep.gates.iter().map(|gate| command(gate)).collect()),
        section("See a bad run", sweep.commands(true).into_iter().map(command).collect()),
        section("Rerun the sweep", command(again)),
    ];
    let is_settled = sweep.recommended().is_some() && !sweep.files.iter().any(|file| file.has_split_brains);
    Document {
        tone: if is_settled { Tone::Advice } else { Tone::Warning },
        about: [
            if sweep.is_grid() { "Two settings, pair by pair" } else { "One setting, value by value" },
            "Simulated, not measured on your hosts",
        ],
        status: "Sweep",
        headline: &sweep.headline(),
        lead: &sweep.lead(),
        body: Html::from_iter(body),
    }
    .text()
}

fn table(sweep: &Sweep, file: usize) -> Html {
    let (titles, rows) = sweep.table_of(file, true);
    let rows = rows.iter().zip(&sweep.choices).map(|(cells, choice)| Row {
        is_chosen: choice.is_good(),
        cells: cells.iter().map(|cell| html!("{}", cell)).collect(),
    });
    let name = if sweep.files.len() > 1 { html!("<h3>{}</h3>", sweep.name_of(file)) } else { Html::default() };
    html!("{}{}", name, compact_table(&titles.iter().map(String::as_str).collect::<Vec<_>>(), rows))
}

/// Returns the name of a file, and what it is about.
fn description(sweep: &Sweep, file: usize) -> String {
    let (name, title) = (sweep.name_of(file), shown(&sweep.files[file].title).to_string());
    if title.is_empty() || title == name { name } else { format!("{name}: {title}") }
}
