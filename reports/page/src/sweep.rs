//! The page of a sweep: a plot for each kind of harm, one below the other over the same values.

use reports::what_if::sweep::{Curve, Point, Standing, Sweep};
use text::html;
use text::html::timeline::Window;
use text::html::{Document, Html, Row, Tone, command, compact_table, section, with_code};

/// Two labels are at least this share of the width apart.
const LABELS_APART: f64 = 0.16;

/// `title` describes the scenario, and `again` is the command that repeats the sweep.
pub fn page(sweep: &Sweep, title: &str, again: &str) -> String {
    let axis = Axis::of(sweep);
    let plots = html!(
        "<figure><figcaption><h2>The harm with each {}</h2><p class=key>The scenario: {}</p></figcaption>\
         <p class=key><span><i class='sw good'></i>good: {}</span> <span><i class='sw gone'></i>bad</span> {}</p>{}{}\
         <p class=small>Each solid vertical line is a 95 % interval. {} {}</p></figure>\n",
        sweep.setting,
        lease_core::printable::shown(title).to_string(),
        sweep.goal(),
        axis.key_of_present(),
        html!("<div class='curve names'>{}</div>", axis.bands(true)),
        sweep.curves().iter().map(|curve| axis.plot(curve)).collect::<Html>(),
        sweep.caption(),
        sweep.followers().unwrap_or_default()
    );
    let (titles, rows) = sweep.table(true);
    let rows = rows.iter().zip(&sweep.points).map(|(cells, point)| Row {
        is_chosen: point.standing == Standing::Good,
        cells: cells.iter().map(|cell| html!("{}", cell)).collect(),
    });
    let warnings = sweep.warnings.iter().map(|text| html!("<p class=caution>{}</p>", with_code(text)));
    let body = [
        plots,
        section("Before you choose", warnings.collect()),
        section("Each value", compact_table(&titles.iter().map(|it| it.trim_end()).collect::<Vec<_>>(), rows)),
        section("See a bad run", sweep.commands(true).into_iter().map(command).collect()),
        section("Repeat the sweep", command(again)),
    ];
    Document {
        tone: if sweep.has_good_value() { Tone::Advice } else { Tone::Warning },
        about: ["One setting, value by value", "Simulated, not measured on your hosts"],
        status: "Sweep",
        headline: &sweep.headline(),
        lead: &sweep.lead(),
        body: Html::from_iter(body),
    }
    .text()
}

/// The horizontal axis that all plots share.
struct Axis<'a> {
    sweep: &'a Sweep,
    window: Window,
    /// The points whose values and figures are written out: the edges first, and then as many as fit.
    labelled: Vec<&'a Point>,
}

impl<'a> Axis<'a> {
    fn of(sweep: &'a Sweep) -> Axis<'a> {
        let points = &sweep.points;
        let (first, last) = (&points[0], &points[points.len() - 1]);
        let margin = if points.len() > 1 { 0.08 * (last.number - first.number) } else { 1.0 };
        let window = Window { from: first.number - margin, to: last.number + margin };
        let mut labelled = Vec::<&Point>::new();
        for point in sweep.edges().map(|index| &points[index]).chain([first, last]).chain(points) {
            if labelled
                .iter()
                .all(|other| (other.number - point.number).abs() >= LABELS_APART * (window.to - window.from))
            {
                labelled.push(point);
            }
        }
        Axis { sweep, window, labelled }
    }

    /// Returns a place in per cent of the width.
    fn x(&self, number: f64) -> String {
        format!("{:.2}", 100.0 * self.window.share(number))
    }

    /// Returns the place of the file's value. `None`: it has none within the plots.
    fn present(&self) -> Option<String> {
        self.sweep.present.filter(|it| (self.window.from..=self.window.to).contains(it)).map(|it| self.x(it))
    }

    fn key_of_present(&self) -> Html {
        match (self.sweep.present_value(), self.present()) {
            (Some(value), Some(_)) => html!("<span>dashed line: {}, as in the file</span>", value),
            (Some(value), None) => html!("<span>The file has {}, outside the plots.</span>", value),
            (None, _) => Html::default(),
        }
    }

    /// Colours each stretch up to the middle between it and the next.
    fn bands(&self, has_names: bool) -> Html {
        let (mut from, mut rest) = (self.window.from, &self.sweep.points[..]);
        let band = |points: &[Point]| {
            rest = &rest[points.len()..];
            let to = rest.first().map_or(self.window.to, |next| next.number.midpoint(points[points.len() - 1].number));
            let class = match points[0].standing {
                Standing::Good => "good",
                Standing::Bad => "bad",
                _ => "doubtful",
            };
            let name = format!("{}: {}", points[0].standing.words(), Point::span(points));
            let (left, shown) = (self.x(std::mem::replace(&mut from, to)), if has_names { name.as_str() } else { "" });
            html!(
                "<span class='band {}' style='left:{}%;right:calc(100% - {}%)'>{}</span>",
                class,
                left,
                self.x(to),
                shown
            )
        };
        self.sweep.stretches().map(band).collect()
    }

    fn plot(&self, curve: &Curve) -> Html {
        let Sweep { points, setting, .. } = self.sweep;
        let is_zero = curve.is_zero(points);
        let figures = || points.iter().filter_map(|point| Some((point, (curve.of)(point)?)));
        let top = figures().map(|(_, it)| it.high.unwrap_or(it.value)).fold(1.0, f64::max);
        // The upper fifth is left for the labels.
        let y = |figure: f64| format!("{:.2}", 100.0 - 78.0 * figure / top);
        let (mut line, mut intervals, mut marks) = (String::new(), String::new(), Vec::new());
        marks.extend(self.present().map(|x| html!("<span class=present style='left:{}%'></span>", x)));
        for (point, figure) in figures() {
            let (x, high) = (self.x(point.number), figure.high.unwrap_or(top));
            line += &format!("{x},{} ", y(figure.value));
            intervals += &format!("M{x} {}V{}", y(figure.low), y(high));
            let text = curve.cell(std::slice::from_ref(point));
            marks.push(html!(
                "<i title='{} {}: {}' style='left:{}%;top:{}%'></i>",
                setting,
                point.value,
                text,
                x,
                y(figure.value)
            ));
            if self.labelled.contains(&point) && !is_zero {
                marks.push(html!("<b style='left:{}%;top:{}%'>{}</b>", x, y(high), text));
                marks.push(html!("<span class=x style='left:{}%'>{}</span>", x, point.value));
            }
        }
        html!(
            "<h3>{}{}</h3><div class='curve {}' role=img aria-label='The table below has these numbers'>{}\
             <svg viewBox='0 0 100 100' preserveAspectRatio=none><polyline points='{}'/><path d='{}'/></svg>{}\
             <span class=xt>{}</span></div>\n",
            curve.title,
            if is_zero { ": none" } else { "" },
            if is_zero { "flat" } else { "" },
            self.bands(false),
            line,
            intervals,
            Html::from_iter(marks),
            if is_zero { "" } else { setting.as_str() }
        )
    }
}
