//! The two plots of the HTML page about timeouts (`page.rs`). Their titles state what they show for this storage. Also
//! keeps the deprecated function `page` at the path that earlier releases have.
//!
//! The *price* of an io_timeout is the time from the crash of a host to the next owner of its leases; `next_owner[0]`
//! is the median.

use crate::answer::{Answer, Outages};
use crate::evidence::Outage;
use crate::page::{Cluster, Page};
use crate::words::{how_often, length, longest_known_length};
use text::html;
use text::html::Html;
use text::html::timeline::Window;

/// Smaller rates of lost leases are drawn at the lower edge, because the axis is logarithmic. In a host-year.
const RAREST: f64 = 1e-4;

/// The largest number of the user's outages in the plot. The longest are drawn.
const OUTAGES_MAX: usize = 4;

/// Returns the outages to draw, each with its label: the stated one, the longest in the logs, or the length that 1 in
/// 100 of the assumed outages exceeds.
fn marked_outages(outages: &Outages) -> Vec<(Outage, String)> {
    if let Some(seconds) = outages.stated_length() {
        return vec![(Outage::lasting(seconds, Some(seconds)), format!("{seconds} s"))];
    }
    if let Outages::Assumed { length, .. } = outages {
        let rare = (1..=3_600).map(f64::from).find(|seconds| length.longer_than(*seconds) <= 0.01);
        let marked = |seconds: f64| (Outage::lasting(seconds, Some(seconds)), format!("99 % end within {seconds} s"));
        return rare.map(marked).into_iter().collect();
    }
    let mut longest = outages.logged().iter().collect::<Vec<_>>();
    longest.sort_by(|one, two| longest_known_length(two).total_cmp(&longest_known_length(one)));
    longest.into_iter().take(OUTAGES_MAX).map(|outage| (outage.clone(), length(outage))).collect()
}

/// Plots for each io_timeout which lengths of an outage never, sometimes or always cost a lease. The user's outages are
/// above them on the same axis, and a line goes down from the longest.
pub(crate) fn by_length(answer: &Answer, outages: &Outages) -> Html {
    let longest = answer.rows.iter().map(|row| row.setting.lost_after()).fold(0.0, f64::max);
    let (window, chosen) = (Window { from: 0.0, to: longest * 1.05 }, answer.chosen_row());
    let marked = marked_outages(outages);
    // The pale part of a bar is what the logs leave open.
    let own = marked.iter().map(|(outage, label)| {
        html!(
            "<div class='lane slim own'><h3>yours</h3><div class=track>{}{}<span>{}</span></div></div>\n",
            window.bar("open", 0.0, outage.most().unwrap_or(window.to), ""),
            window.bar("", 0.0, outage.least(), ""),
            label
        )
    });
    let line = marked.first().and_then(|(outage, _)| outage.most()).filter(|most| *most <= window.to);
    let line = line.map(|most| html!("<div class=over><div class=reach style='--a:{}'></div></div>", most));
    // Each io_timeout gets three bars: outages that never cost a lease, those that may, and those that always do.
    let lanes = answer.rows.iter().map(|row| {
        let bars = [
            window.bar("safe", 0.0, row.survives, &format!("{:.0} s", row.survives)),
            window.bar("may", row.survives, row.setting.lost_after(), ""),
            window.bar("gone", row.setting.lost_after(), window.to, ""),
        ];
        let class = if row == chosen { "rec" } else { "" };
        html!(
            "<div class='lane slim {}'><h3>{} s</h3><div class=track>{}</div></div>\n",
            class,
            row.setting.io_timeout,
            Html::from_iter(bars)
        )
    });
    html!(
        "<figure><figcaption><h2>With io_timeout {}, no outage of up to {} seconds costs a lease</h2><p \
         class=key>The effect of a storage outage, by outage length and io_timeout</p></figcaption>{}<p class='key \
         below'><span><i class='sw safe'></i>no lease is lost</span> <span><i class='sw may'></i>it depends on the \
         timing</span> <span><i class='sw gone'></i>leases are lost</span></p></figure>\n",
        chosen.setting.io_timeout,
        chosen.survives.round(),
        window.frame("keep", 0.0, |at| format!("{at} s"), own.chain(lanes).chain(line).collect())
    )
}

/// Plots the lost leases against the time to the next owner. Empty if no io_timeout loses fewer than another.
pub(crate) fn by_price(answer: &Answer) -> Html {
    let known = answer.rows.iter().filter_map(|row| Some((row, row.kills?.estimate.max(RAREST)))).collect::<Vec<_>>();
    // The first row has the shortest io_timeout, and loses the most leases.
    let [(first, most), .., (last, least)] = known[..] else { return Html::default() };
    if most <= least {
        return Html::default();
    }
    // The vertical axis is logarithmic. `x` and `y` return positions in per cent.
    let (high, low) = (libm::log10(most.max(answer.accepted)) + 0.4, libm::log10(least.min(answer.accepted)) - 0.4);
    let across = Window { from: first.next_owner[0] - 25.0, to: last.next_owner[0] + 50.0 };
    let x = |seconds: f64| format!("{:.2}", 100.0 * across.share(seconds));
    let y = |rate: f64| format!("{:.2}", 100.0 * (high - libm::log10(rate)) / (high - low));
    // Label the vertical axis at each power of ten, and the horizontal one at every second row.
    let rates = (low.ceil() as i32..=high.floor() as i32).map(|power| libm::exp10(f64::from(power)));
    let rates = rates.map(|rate| html!("<span class=y style='top:{}%'>{}</span>", y(rate), rate_label(rate)));
    let waits = known.iter().step_by(2).map(|(row, _)| row.next_owner[0]);
    let waits = waits.map(|wait| html!("<span class=x style='left:{}%'>{} s</span>", x(wait), wait.round()));
    // Each io_timeout is a point, which shows whether it is recommended, or loses too many leases.
    let points = known.iter().map(|(row, rate)| {
        let plain_class = if *rate > answer.accepted { "no" } else { "" };
        let class = if answer.recommended == Some(row.setting.io_timeout as u32) { "rec" } else { plain_class };
        html!(
            "<span class='pt {}' style='left:{}%;top:{}%'><i></i><b>{} s</b></span>",
            class,
            x(row.next_owner[0]),
            y(*rate),
            row.setting.io_timeout
        )
    });
    let line = known.iter().map(|(row, rate)| format!("{},{} ", x(row.next_owner[0]), y(*rate))).collect::<String>();
    html!(
        "<figure><figcaption><h2>A longer timeout loses fewer leases, but a crash takes longer to recover \
         from</h2></figcaption>\
         <div class=plot role=img aria-label='The table below has these numbers'>\
         <span class=ok style='top:{}%'><em>limit: {}</em></span><span class=yt>A host loses its leases</span>\
         <span class=xt>from a crash to the next owner</span><svg viewBox='0 0 100 100' preserveAspectRatio=none>\
         <polyline points='{}' fill=none stroke=currentColor \
         vector-effect='non-scaling-stroke'/></svg>{}</div></figure>\n",
        y(answer.accepted),
        how_often(answer.accepted),
        line,
        rates.chain(waits).chain(points).collect::<Html>()
    )
}

/// Writes the page for one host, with the texts `seen` and `table` in the section "What this is based on". Use [`Page`]
/// instead.
#[doc(hidden)]
#[deprecated(since = "0.2.0", note = "use `page::Page`")]
pub fn page(answer: &Answer, seen: &str, table: &str) -> Result<String, Box<dyn std::error::Error>> {
    let cluster = Cluster { hosts: 1, machines: None, no_path_retry: None };
    Ok(Page { answer, outages: &Outages::Unknown, cluster, seen: &format!("{seen}\n{table}"), again: "leaselab tune" }
        .text())
}

/// Labels a rate per year that is a power of ten, in few words.
fn rate_label(rate: f64) -> String {
    // `how_often` has words for the rest: once a year, and less than once in several thousand years.
    match rate {
        1.5.. => format!("{rate:.0} per year"),
        1.5e-4..0.67 => format!("in {:.0} years", 1.0 / rate),
        _ => how_often(rate),
    }
}
