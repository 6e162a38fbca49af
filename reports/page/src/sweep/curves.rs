//! Draws a sweep of one setting: a plot for each kind of harm that was seen, one below the other over the same values.

use super::description;
use reports::what_if::sweep::{Choice, Curve, Standing, Sweep, edges};
use text::html;
use text::html::Html;
use text::html::timeline::Window;

/// Two labels are at least this share of the width apart.
const LABELS_APART: f64 = 0.16;
/// The upper end of the vertical axis is so many per cent above its lower end. The rest is left for the labels.
const HEIGHT: f64 = 78.0;

pub(super) fn figure(sweep: &Sweep) -> Html {
    let (plots, has_several) = (Plots::of(sweep), sweep.files.len() > 1);
    let of_file = |file: usize| {
        let names = if has_several { plots.names(Some(file)) } else { Html::default() };
        let curves = sweep.curves(file).map(|curve| plots.plot(curve, file, Some(file))).collect::<Html>();
        html!("<p class=key><b>{}</b></p>{}{}", description(sweep, file), names, curves)
    };
    html!(
        "<figure><figcaption><h2>The harm with each {}</h2></figcaption><p class=key><span><i class='sw good'>\
         </i>good: {}</span> <span><i class='sw gone'></i>bad</span> {}</p>{}{}{}<p class=small>Each solid vertical \
         line is a 95 % confidence interval. Harm that never occurred is not plotted. {}</p></figure>\n",
        sweep.axes[0].setting,
        sweep.goal(),
        plots.key_of_present(),
        plots.names(None),
        (0..sweep.files.len()).map(of_file).collect::<Html>(),
        sweep.failover_curve().map(|curve| plots.plot(curve, sweep.slowest_file(), None)).unwrap_or_default(),
        sweep.caption()
    )
}

/// The horizontal axis that all plots share.
struct Plots<'a> {
    sweep: &'a Sweep,
    window: Window,
    /// The choices whose values and figures are written out: the edges first, and then as many as fit.
    labelled: Vec<&'a Choice>,
}

impl<'a> Plots<'a> {
    fn of(sweep: &'a Sweep) -> Plots<'a> {
        let choices = &sweep.choices;
        let ends @ [first, last] = [&choices[0], &choices[choices.len() - 1]];
        let margin = if choices.len() > 1 { 0.08 * (sweep.number(last) - sweep.number(first)) } else { 1.0 };
        let window = Window { from: sweep.number(first) - margin, to: sweep.number(last) + margin };
        let mut labelled = Vec::<&Choice>::new();
        for choice in edges(choices).map(|(index, _)| &choices[index]).chain(ends).chain(choices) {
            let distance = |other: &&Choice| (sweep.number(other) - sweep.number(choice)).abs();
            if labelled.iter().all(|other| distance(other) >= LABELS_APART * (window.to - window.from)) {
                labelled.push(choice);
            }
        }
        Plots { sweep, window, labelled }
    }

    /// Returns a place in per cent of the width.
    fn x(&self, number: f64) -> String {
        format!("{:.2}", 100.0 * self.window.share(number))
    }

    /// Returns the place of the file's value. `None`: it has none within the plots.
    fn present(&self) -> Option<String> {
        self.sweep.axes[0].present.filter(|it| (self.window.from..=self.window.to).contains(it)).map(|it| self.x(it))
    }

    fn key_of_present(&self) -> Html {
        match (self.sweep.axes[0].present_value(), self.present()) {
            (Some(value), Some(_)) => html!("<span>dashed line: {}, as in the file</span>", value),
            (Some(value), None) => html!("<span>The current value, {}, is outside the plotted range.</span>", value),
            (None, _) => Html::default(),
        }
    }

    fn names(&self, file: Option<usize>) -> Html {
        html!("<div class='curve names'>{}</div>", self.bands(file, true))
    }

    /// Colours each stretch up to the middle between it and the next, by its standing in one file or in all.
    fn bands(&self, file: Option<usize>, has_names: bool) -> Html {
        let sweep = self.sweep;
        let standing = |choice: &Choice| file.map_or(choice.standing(), |file| choice.points[file].standing);
        let (mut from, mut rest) = (self.window.from, &sweep.choices[..]);
        let band = |choices: &[Choice]| {
            rest = &rest[choices.len()..];
            let last = sweep.number(&choices[choices.len() - 1]);
            let to = rest.first().map_or(self.window.to, |next| sweep.number(next).midpoint(last));
            let name = format!("{}: {}", standing(&choices[0]).words(), sweep.span(choices));
            let (left, shown) = (self.x(std::mem::replace(&mut from, to)), if has_names { name.as_str() } else { "" });
            html!(
                "<span class='band {}' style='left:{}%;right:calc(100% - {}%)'>{}</span>",
                class(standing(&choices[0])),
                left,
                self.x(to),
                shown
            )
        };
        sweep.choices.chunk_by(|one, other| standing(one) == standing(other)).map(band).collect()
    }

    fn plot(&self, curve: &Curve, file: usize, bands_of: Option<usize>) -> Html {
        let sweep = self.sweep;
        let setting = &sweep.axes[0].setting;
        let figures = || sweep.choices.iter().filter_map(|choice| Some((choice, (curve.of)(&choice.points[file])?)));
        let top = round_above(figures().map(|(_, it)| it.high.unwrap_or(it.value)).fold(0.01, f64::max));
        let y = |figure: f64| format!("{:.2}", 100.0 - HEIGHT * figure / top);
        let (mut line, mut intervals, mut marks) = (String::new(), String::new(), Vec::new());
        for tick in [0.0, top / 2.0, top] {
            let number = (1e3 * if curve.is_share { 100.0 * tick } else { tick }).round() / 1e3;
            marks.push(html!(
                "<span class=y style='top:{}%'><span>{} {}</span></span>",
                y(tick),
                number.to_string(),
                curve.unit()
            ));
        }
        marks.extend(self.present().map(|x| html!("<span class=present style='left:{}%'></span>", x)));
        for (choice, figure) in figures() {
            let (x, high, value) = (self.x(sweep.number(choice)), figure.high.unwrap_or(top), sweep.value(choice, 0));
            line += &format!("{x},{} ", y(figure.value));
            intervals += &format!("M{x} {}V{}", y(figure.low), y(high));
            let text = curve.cell(std::slice::from_ref(choice), file);
            marks.push(html!(
                "<i title='{} {}: {}' style='left:{}%;top:{}%'></i>",
                setting,
                value,
                text,
                x,
                y(figure.value)
            ));
            if self.labelled.iter().any(|it| it.at == choice.at) {
                marks.push(html!("<b style='left:{}%;top:{}%'>{}</b>", x, y(high), text));
                marks.push(html!("<span class=x style='left:{}%'>{}</span>", x, value));
            }
        }
        html!(
            "<h3>{}</h3><div class=curve role=img aria-label='The table below has these numbers'>{}\
             <svg viewBox='0 0 100 100' preserveAspectRatio=none><polyline points='{}'/><path d='{}'/></svg>{}\
             <span class=xt>{}</span></div>\n",
            curve.title,
            self.bands(bands_of, false),
            line,
            intervals,
            Html::from_iter(marks),
            setting
        )
    }
}

pub(super) fn class(standing: Standing) -> &'static str {
    match standing {
        Standing::Good => "good",
        Standing::Bad => "bad",
        _ => "doubtful",
    }
}

/// Returns the lowest round number that is at least `number`, and whose half is round, too.
fn round_above(number: f64) -> f64 {
    let mut round =
        (0..12).flat_map(|power| [1, 2, 3, 4, 6, 8].map(|digit| (digit * 10_u64.pow(power)) as f64 / 100.0));
    round.find(|it| *it >= number).unwrap_or(number)
}
