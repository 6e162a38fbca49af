//! Plots the availability during a failure, with a lane for each choice of settings.

use reports::availability::Availability;
use text::html;
use text::html::Html;
use text::html::timeline::Window;

/// The steps of a curve.
const STEPS: u32 = 400;

/// Returns the plot of the `curves`, each with its settings. `things` is the word for what they count, and `note` says
/// what was simulated. Empty if nothing was down.
pub fn plot(things: &str, note: &str, curves: &[(&str, Availability)]) -> Html {
    let Some(last) = curves.iter().filter_map(|(_, curve)| curve.last_change()).reduce(f64::max) else {
        return Html::default();
    };
    let window = Window { from: -0.08 * last.max(30.0), to: 1.12 * last.max(30.0) };
    let lanes = curves.iter().map(|(settings, curve)| lane(settings, curve, window));
    html!(
        "<figure><figcaption><h2>Availability of the {}</h2><p class=key>Times are seconds since the first one went \
         down. Each lane ranges from 0 to 100 %. {}</p></figcaption>{}<p class='key below'><span><i class='sw first'>\
         </i>can work</span> <span><i class='sw second'></i>can work, but this setting kills some</span> <span><i \
         class='sw gone'></i>down, or waiting for the storage</span></p></figure>\n",
        things,
        note,
        window.frame("above", 0.0, |at| format!("{at} s"), lanes.collect())
    )
}

fn lane(settings: &str, curve: &Availability, window: Window) -> Html {
    let time = |step: u32| window.from + (window.to - window.from) * f64::from(step) / f64::from(STEPS);
    let mut points = (0..STEPS).map(|step| (step, (100.0 * (1.0 - curve.at(time(step)))).round())).collect::<Vec<_>>();
    points.dedup_by_key(|(_, down)| *down);
    let outline = points.iter().map(|(step, down)| format!("H{step}V{down}")).collect::<Vec<_>>().concat();
    let result = match (curve.last_change(), 100.0 * (1.0 - curve.at(window.to))) {
        (None, _) => "nothing was down".to_owned(),
        (Some(last), 0.0) => format!("all work again after {last:.0} s"),
        (Some(_), down) => format!("{} % were still down when their run ended", (down * 10.0).ceil() / 10.0),
    };
    let result = match curve.kills {
        0 => result,
        kills => format!("{kills} lost their lease or were killed; {result}"),
    };
    html!(
        "<div class=lane><h3>{} <small>{}</small></h3><svg class=gone role=img aria-label='{}' viewBox='0 0 {} 100' \
         preserveAspectRatio=none style='display:block;width:100%;height:64px;border:0'>\
         <path d='M0 100{}H{}V100Z' style='fill:var(--{})'/></svg></div>\n",
        settings.replace(',', ", "),
        result,
        result,
        STEPS,
        outline,
        STEPS,
        if curve.kills > 0 { "two" } else { "one" }
    )
}
