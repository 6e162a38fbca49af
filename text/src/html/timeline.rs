//! Draws timelines for HTML pages: bars on an axis of seconds. The style sheet places the elements: `--a` and `--b` are
//! the beginning and the end of an element.

use super::Html;
use crate::html;

/// The part of the axis that is drawn, in seconds.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Window {
    /// The left edge.
    pub from: f64,
    /// The right edge.
    pub to: f64,
}

impl Window {
    /// Returns the position of a moment as a share of the window: 0 at the left edge, 1 at the right edge.
    pub fn share(self, at: f64) -> f64 {
        (at - self.from) / (self.to - self.from)
    }

    /// Returns a bar from `from` to `to`, cut to the window. Empty if the bar is outside the window. `text` is its
    /// label and its tooltip.
    pub fn bar(self, class: &str, from: f64, to: f64, text: &str) -> Html {
        let (from, to) = (from.max(self.from), to.min(self.to));
        if from > to {
            return Html::default();
        }
        // A bar of less than 4 % of the window has no space for a label.
        let label = if self.share(to) - self.share(from) < 0.04 { "" } else { text };
        html!("<div class='bar {}' style='--a:{};--b:{}' title='{}'>{}</div>", class, from, to, text, label)
    }

    /// Returns the axis with the lanes below it. Ticks are at round distances from `origin`, and `label` names them.
    pub fn frame(self, class: &str, origin: f64, label: impl Fn(f64) -> String, lanes: Html) -> Html {
        let span = self.to - self.from;
        // Take the smallest round step that cuts the window into at most nine parts. Above 30 minutes, take whole
        // hours.
        let round_steps = [1.0, 2.0, 5.0, 10.0, 15.0, 30.0, 60.0, 120.0, 300.0, 600.0, 900.0, 1_800.0];
        let step =
            round_steps.into_iter().find(|step| span / step <= 9.0).unwrap_or((span / 9.0 / 3_600.0).ceil() * 3_600.0);
        let ticks =
            (((self.from - origin) / step).ceil() as i64..).map(|number| (number, origin + number as f64 * step));
        // A label is to the right of its tick, so the last tick needs space. A phone hides the ticks of the class
        // `half`: every second tick, and those whose label would pass the right edge.
        let ticks = ticks.take_while(|(_, at)| self.share(*at) < 0.92).map(|(number, at)| {
            let label = label(at);
            let class = if number % 2 != 0 || self.share(at) > 0.97 - 0.022 * label.len() as f64 { "half" } else { "" };
            html!("<span class='at {}' style='--a:{}'>{}</span>", class, at, label)
        });
        html!(
            "<div class='tl {}' style='--t0:{};--span:{}'><div class=axis>{}</div>\n{}</div>\n",
            class,
            self.from,
            span,
            ticks.collect::<Html>(),
            lanes
        )
    }
}
