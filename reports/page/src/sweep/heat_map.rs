//! Draws a sweep of two settings as a table of coloured cells. Each has its result in words, too.

use super::curves::class;
use super::description;
use reports::what_if::sweep::{Choice, Standing, Sweep};
use text::html;
use text::html::Html;

pub(super) fn figure(sweep: &Sweep) -> Html {
    // A phone has room for more rows than columns.
    let is_turned = sweep.axes[0].values.len() < sweep.axes[1].values.len();
    let [rows, columns] = if is_turned { [&sweep.axes[1], &sweep.axes[0]] } else { [&sweep.axes[0], &sweep.axes[1]] };
    let row = |(row, (value, _)): (usize, &(String, f64))| {
        let choices = (0..columns.values.len())
            .map(|column| sweep.choice_at(if is_turned { [column, row] } else { [row, column] }));
        let cells = choices.map(|choice| choice.map_or_else(|| html!("<td>not run</td>"), |it| cell(sweep, it)));
        html!("<tr><th scope=row>{}</th>{}</tr>\n", value, cells.collect::<Html>())
    };
    let head = columns.values.iter().map(|(value, _)| html!("<th scope=col>{}</th>", value)).collect::<Html>();
    html!(
        "<figure><figcaption><h2>Which {} and {} pass?</h2></figcaption>{}<div class=heat><table>\
         <thead><tr><td></td><th colspan={}>{}</th></tr><tr><th scope=col>{}</th>{}</tr></thead><tbody>\n{}</tbody></table></div>\
         {}<p class=small>{}</p></figure>\n",
        rows.setting,
        columns.setting,
        key(sweep),
        columns.values.len(),
        columns.setting,
        rows.setting,
        head,
        rows.values.iter().enumerate().map(row).collect::<Html>(),
        files(sweep),
        sweep.caption()
    )
}

fn cell(sweep: &Sweep, choice: &Choice) -> Html {
    let is_present = sweep.axes.iter().zip(choice.at).all(|(axis, at)| axis.present == Some(axis.values[at].1));
    let mut notes = Vec::from_iter(is_present.then_some("today"));
    if !choice.is_good() {
        let words = sweep.objections(choice).join(", ");
        return html!("<td class={}>{}<small>{}</small></td>", class(choice.standing()), words, notes.concat());
    }
    let is_recommended = sweep.recommended().is_some_and(|it| it.at == choice.at) && sweep.failover_curve().is_some();
    notes.extend(is_recommended.then_some("best"));
    // The cheapest good pair has the strongest colour.
    let costs = || sweep.choices.iter().filter(|it| it.is_good()).filter_map(Choice::failover);
    let (least, most) = (costs().fold(f64::MAX, f64::min), costs().fold(0.0, f64::max));
    let strength = 40.0 - 30.0 * (choice.failover().unwrap_or(most) - least).max(0.0) / (most - least).max(1.0);
    html!(
        "<td class='good {}' style='--heat:{}%'><b>&check;&nbsp;{}{}</b><small>{}</small></td>",
        if is_recommended { "rec" } else { "" },
        format!("{strength:.0}"),
        sweep.cost(choice).unwrap_or_else(|| "good".to_owned()),
        if choice.needs_newer_sanlock() { "*" } else { "" },
        notes.join(", ")
    )
}

fn key(sweep: &Sweep) -> Html {
    let cost = sweep
        .failover_curve()
        .map(|_| ". Each cell shows the failover time after a host dies. A stronger colour means a faster failover");
    let mut lines = vec![
        html!("<span><i class='sw good'></i>&check; passed: {}{}</span>", sweep.goal(), cost.unwrap_or_default()),
        html!("<span><i class='sw gone'></i>failed, with this harm</span>"),
    ];
    if sweep.choices.iter().any(|choice| !matches!(choice.standing(), Standing::Good | Standing::Bad)) {
        lines.push(html!("<span><i class='sw may'></i>unsafe or not tested: do not choose it</span>"));
    }
    if cost.is_some() && sweep.recommended().is_some() {
        lines.push(html!("<span>best: the shortest failover that passes, without a newer sanlock if possible</span>"));
    }
    if sweep.choices.iter().any(|choice| choice.is_good() && choice.needs_newer_sanlock()) {
        lines.push(html!("<span>* needs a newer sanlock: 3.8.5 works only with watchdog 60</span>"));
    }
    html!("<p class=key>{}</p>", Html::from_iter(lines))
}

/// Says which harm comes from which file, and which wait for the storage goes with the good pairs.
fn files(sweep: &Sweep) -> Html {
    let of_file = |file: usize| {
        let bad = sweep.choices.iter().map(|it| &it.points[file]).filter(|point| point.standing == Standing::Bad);
        let mut words = bad.map(|point| point.word()).collect::<Vec<_>>();
        words.sort_unstable();
        words.dedup();
        let harm = if words.is_empty() { "no failure".to_owned() } else { words.join(", ") };
        html!("<li><b>{}</b> in {}</li>", harm, description(sweep, file))
    };
    let wait =
        sweep.recommended().and_then(|choice| Some((choice, choice.points.iter().find_map(|it| it.wait.as_ref())?)));
    let wait = wait.map(|(choice, wait)| {
        html!(
            "<li>The time that I/O waits for the storage must match the timeouts: {} needs <code>{}</code>.</li>",
            sweep.label(choice),
            wait
        )
    });
    html!("<ul>{}{}</ul>", (0..sweep.files.len()).map(of_file).collect::<Html>(), wait.unwrap_or_default())
}
