//! Writes the answer as text: the recommendation, its reasons, and how certain it is.
//!
//! The length of an outage is known only as a range.

use crate::advice::{Advice, limit, survives, warning};
use crate::answer::{Answer, IO_TIMEOUTS, LATENCY_MARGIN, Outages, YEAR, poisson};
use crate::evidence::{Clock, Outage};
use crate::formulas::{MARGIN, Setting};
use crate::multipath::Retries;
use crate::wait::Wait;
use inputs::boot::USUAL_WATCHDOG;
use inputs::moment::date_words;
use scenarios::ProfileName;
use text::number::counted;

/// Explains the setting that each answer is about.
pub const IO_TIMEOUT_MEANS: &str = "io_timeout is how long sanlock waits for one I/O.";

/// The shortest time from which a rate per year can be estimated, in seconds.
const ENOUGH: f64 = 30.0 * 86_400.0;

/// Joins items as in a sentence: `a and b`, `a, b, and c`.
pub fn listed(items: &[String]) -> String {
    match items {
        [first @ .., last] if first.len() > 1 => format!("{}, and {last}", first.join(", ")),
        _ => items.join(" and "),
    }
}

/// The price on oVirt if the margin before a reset leaves no wait that outlasts the leases.
pub const PAUSE_BEFORE_KILL: &str = "No safe wait outlasts the leases. That has a price: if a host loses its storage for good, its VMs \
    can pause before sanlock kills them, and are then down for some minutes longer.";

/// Writes a number of seconds in a suitable unit.
pub fn duration(seconds: f64) -> String {
    text::number::in_largest_unit(seconds, ["host-years", "days", "hours", "minutes"])
}

/// Writes a length in seconds if it is below ten minutes, and otherwise in a larger unit.
fn format_seconds(seconds: f64) -> String {
    if seconds < 600.0 { format!("{seconds:.0} s") } else { duration(seconds) }
}

/// Writes the length of an outage, as precisely as it is known.
pub fn length(outage: &Outage) -> String {
    let least = outage.least();
    match outage.most() {
        None => format!("{} or more", format_seconds(least)),
        Some(most) if most == least && most < 600.0 => format!("{} s", (most * 1e3).round() / 1e3),
        // A range of up to 11 s, or of up to a tenth, is written as its middle.
        Some(most) if most - least <= 11.0_f64.max(least / 10.0) => format_seconds((least + most) / 2.0),
        Some(most) if most < 600.0 => format!("{least:.0} to {most:.0} s"),
        Some(most) => format!("{} to {}", format_seconds(least), format_seconds(most)),
    }
}

/// Returns the longest time that an outage can have lasted. If no log line shows its end, returns the time that it is
/// known to have lasted.
pub(crate) fn longest_known_length(outage: &Outage) -> f64 {
    outage.most().unwrap_or(outage.least())
}

/// Returns the longest outage, as far as is known.
fn longest(outages: &[Outage]) -> Option<&Outage> {
    // If two outages have the same length, this returns the first one.
    outages.iter().rev().max_by(|one, two| longest_known_length(one).total_cmp(&longest_known_length(two)))
}

/// Says what the outages do with today's settings, without a full stop. `own` is the user's `no_path_retry`. `None`:
/// they do no harm, or that is not known.
pub fn harm(answer: &Answer, outages: &Outages, own: Option<Retries>) -> Option<String> {
    let (today, current) = (answer.current_row(), answer.current.seconds);
    let (does, can) = if answer.is_for_lvm {
        ("costs each host its locks", "can cost a host its locks")
    } else {
        ("kills each VM that has a lease", "can kill VMs that have a lease")
    };
    if let Some(seconds) = outages.stated_length() {
        let stated = ((seconds - answer.reconnect) * 1e3).round() / 1e3;
        if seconds > today.survives {
            let effect = if stated > today.setting.lost_after() { does } else { can };
            return Some(format!("With io_timeout {current}, an outage of {stated} s {effect}"));
        }
        let usual = answer.statement.map(|statement| statement.usual_wait(&answer.today()));
        if let Some(endless) = usual.filter(|wait| wait.seconds().is_infinite()) {
            return Some(format!("With {}, a long outage can reset hosts", endless.words()));
        }
        let wait = own.map(Wait::Multipath).or(usual).filter(|wait| wait.seconds() < seconds)?;
        return Some(format!("With {}, I/O can fail in an outage of {stated} s", wait.words()));
    }
    if let Outages::Assumed { .. } = outages {
        let rate = today.kills.map(|kills| kills.estimate).filter(|rate| *rate > answer.accepted)?;
        return Some(format!("With io_timeout {current}, a host loses its leases {}", how_often(rate)));
    }
    let logged = outages.logged();
    let lost = logged.iter().filter(|outage| outage.lost.is_some()).count();
    let resets = match logged.iter().filter(|outage| outage.reset.is_some()).count() {
        0 => String::new(),
        count => format!(", and was probably reset in {count}"),
    };
    if lost == 0 {
        return None;
    }
    Some(format!("A host lost its leases in {lost} of {}{resets}", counted(logged.len() as u64, "outage")))
}

/// Returns the answer in a few words, without a full stop. It is an order only if the rate of lost leases is known.
/// Otherwise it names the evidence.
pub fn headline(answer: &Answer, outages: &Outages) -> String {
    if let Some(refusal) = answer.plan.as_ref().and_then(|plan| plan.refusal()) {
        return refusal;
    }
    let advice = Advice::of_logs(outages.logged(), answer.current.seconds).filter(|_| !answer.is_proven());
    // A plan may have lowered the io_timeout.
    let advice = advice.filter(|advice| answer.recommended == Some(advice.io_timeout));
    if let (Some(advice), Outages::Seen { observed, outages, .. }) = (advice, outages)
        && (advice.raises() || !answer.current.differs)
    {
        let count = counted(outages.len() as u64, "outage");
        return format!("{}, judging by {count} in {}", advice.title(), duration(*observed));
    }
    match (answer.recommended, outages) {
        (Some(same), _) if same == answer.current.seconds && !answer.current.differs => {
            format!("Keep io_timeout at {same} seconds")
        }
        (Some(other), _) => format!("Set io_timeout to {other} seconds"),
        (None, Outages::Unknown) => "No recommendation yet: nothing is known about outages".to_owned(),
        (None, Outages::Assumed { .. } | Outages::ToSurvive { .. }) => {
            format!("No recommendation: no io_timeout up to {} seconds is enough", limit(answer.current.seconds))
        }
        (None, Outages::Seen { .. }) => "No recommendation yet: the files show no outage".to_owned(),
    }
}

/// Writes a rate per year: `3 times per year`, `once in 10 years`.
pub(crate) fn how_often(rate: f64) -> String {
    match rate {
        1.5.. => format!("{rate:.0} times per year"),
        0.67.. => "once per year".to_owned(),
        1.5e-4.. => format!("once in {:.0} years", (1.0 / rate).max(2.0)),
        _ => "hardly ever".to_owned(),
    }
}

/// Says what a change of the timeouts does to a failover, without a full stop.
pub fn price(old: &Setting, new: &Setting) -> String {
    let [old, new] = [old, new].map(|setting| setting.next_owner(0.5));
    let effect = match new.round() - old.round() {
        0.0 => return format!("A dead host's lease is free after about {new:.0} s"),
        0.0.. => "The price is a slower failover",
        _ => "A failover becomes faster",
    };
    format!("{effect}: a dead host's lease is free after about {new:.0} s instead of {old:.0} s")
}

/// Returns the reason for the recommendation, or the reason why there is none, without a full stop. `everything` has
/// the words for all outages seen.
pub(crate) fn reason(answer: &Answer, outages: &Outages, everything: &str) -> String {
    let Some(io_timeout) = answer.recommended else { return reason_for_none(answer, outages) };
    let advice = outages.advice(answer.current.seconds);
    let finding = match outages {
        Outages::ToSurvive { .. } => {
            // A warning stands between the headline and this sentence.
            let subject = if answer.warning_for(io_timeout).is_some() {
                format!("io_timeout {io_timeout}")
            } else {
                "It".to_owned()
            };
            advice.as_ref().map(|advice| advice.reason_about(&subject)).unwrap_or_default()
        }
        Outages::Assumed { .. } => {
            let rate = match outages.stated_length() {
                Some(_) => {
                    meets_rate(answer, io_timeout, &format!("even if I/O resumes {MARGIN} s later than assumed"))
                }
                None => meets_rate(answer, io_timeout, "if outages are as assumed"),
            };
            misses_stated_length(answer, outages, advice.as_ref()).unwrap_or_default() + &rate
        }
        _ if answer.is_proven() => {
            let mut text = meets_rate(answer, io_timeout, &format!("with 95 % confidence ({})", longest_seen(outages)));
            // A rate may be acceptable although an outage in the logs would cost leases again.
            if let Some(advice) = &advice
                && advice.deciding().any(|outage| !survives(io_timeout, outage))
            {
                let (title, reason) = (advice.title(), advice.reason());
                text += &format!(" It does not survive every observed outage. To survive them all: {title}. {reason}");
            }
            text
        }
        _ => survives_the_logs(answer, io_timeout, outages, everything),
    };
    format!("{finding} {}", price(&answer.today(), &answer.chosen_row().setting))
}

fn reason_for_none(answer: &Answer, outages: &Outages) -> String {
    let limit = limit(answer.current.seconds);
    match outages {
        Outages::Unknown => {
            "The right io_timeout depends on how long your storage can be down, and the input does not say".to_owned()
        }
        Outages::Assumed { .. } => format!(
            "With such outages, a host loses its leases more than {} times per year with every io_timeout up to \
             {limit}, the longest that tune tries",
            answer.accepted
        ),
        Outages::ToSurvive { .. } => {
            let longest = Setting { io_timeout: f64::from(limit), ..answer.current_row().setting };
            format!(
                "Even io_timeout {limit}, the longest that tune tries, is enough only for {:.0} s. With it, a dead host's \
                 lease is free only after about {:.0} s",
                longest.covers(),
                longest.next_owner(0.5)
            )
        }
        Outages::Seen { .. } => "So they give no reason to change the io_timeout".to_owned(),
    }
}

/// Describes the longest outage in the files, as a clause.
fn longest_seen(outages: &Outages) -> String {
    let Some(outage) = longest(outages.logged()) else { return "no outage was seen".to_owned() };
    let mut text = format!("the longest outage lasted {}", length(outage));
    if outage.clock == Clock::Dates {
        text += &format!(", on {}", date_words(outage.begins.1));
    }
    if outage.ends.1.is_none() {
        text += "; no log line shows its end";
    }
    text
}

/// Says that an io_timeout keeps the lost leases within the accepted rate, under a `condition`.
fn meets_rate(answer: &Answer, io_timeout: u32, condition: &str) -> String {
    let rate = format!("a host loses its leases at most {} times per year, {condition}", answer.accepted);
    if io_timeout > answer.current.floor() {
        return format!("io_timeout {io_timeout} is the shortest with which {rate}.");
    }
    // The search begins at the floor, so that io_timeout is not known to be the shortest.
    let limited_by = match answer.current.slowest_io {
        None => "To advise a shorter one, tune must know how fast your storage is: give it the output of fio or \
                 `sanlock client renewal`"
            .to_owned(),
        Some(_) => format!(
            "tune advises no less than {} s, and no less than {LATENCY_MARGIN} times the slowest measured I/O",
            IO_TIMEOUTS[0]
        ),
    };
    format!("With io_timeout {io_timeout}, {rate}. {limited_by}.")
}

/// Says that the recommended io_timeout does not survive the longest stated outage. `None`: it does.
fn misses_stated_length(answer: &Answer, outages: &Outages, advice: Option<&Advice>) -> Option<String> {
    let seconds = outages.stated_length().filter(|seconds| *seconds > answer.chosen_row().survives)?;
    let advice = advice?;
    let other = match advice.outlasting {
        None => format!("io_timeout {}", advice.io_timeout),
        Some(_) => format!("no io_timeout up to {}", limit(answer.current.seconds)),
    };
    Some(format!("It does not survive every outage of {seconds} s; {other} does. "))
}

/// Says which of the logged outages an io_timeout survives.
fn survives_the_logs(answer: &Answer, io_timeout: u32, outages: &Outages, everything: &str) -> String {
    let (seen, all) = (longest_seen(outages), outages.logged().len());
    let has = if answer.current.stated { "the current value," } else { "the default," };
    let doubt = outages.advice(answer.current.seconds).and_then(|advice| advice.doubt());
    // The words depend on whether an outage outlasts every io_timeout, and on whether the hosts must change.
    match (doubt, io_timeout == answer.current.seconds) {
        (None, true) => format!("io_timeout {io_timeout}, {has} survives {everything} ({seen})."),
        (None, false) => format!("io_timeout {io_timeout} would have survived {everything} ({seen})."),
        (Some(doubt), true) => format!("Keep io_timeout {io_timeout}, {has} for now ({seen}). {doubt}"),
        (Some(doubt), false) => format!(
            "io_timeout {io_timeout} would have survived {} of {all} outages ({seen}). {doubt}",
            answer.chosen_row().survived.unwrap_or_default()
        ),
    }
}

/// Whether rates per year can be stated: the files cover enough time, or the user has assumed a rate.
pub fn tells_rates(outages: &Outages) -> bool {
    match outages {
        Outages::Seen { observed, .. } => *observed >= ENOUGH,
        Outages::Assumed { .. } => true,
        Outages::Unknown | Outages::ToSurvive { .. } => false,
    }
}

/// States how certain the answer is, and what would make it more certain. `None`: the answer is certain enough, or the
/// outages are not from files.
pub fn certainty(answer: &Answer, outages: &Outages) -> Option<String> {
    let Outages::Seen { observed, .. } = outages else { return None };
    if answer.is_proven() {
        return None;
    }
    if answer.recommended.is_none() {
        return Some(format!(
            "{} of logs can miss a rare outage. Older logs and those of other hosts may show one.",
            duration(*observed)
        ));
    }
    // The upper end of the interval of lost leases, for the recommended io_timeout.
    let most = answer.chosen_row().kills.map(|kills| kills.high);
    let more = "sanlock logs nothing while all is well, so logs can cover more time than their lines show. If yours \
                do, state that time, as in `--observed 365d`. Logs of more hosts help, too.";
    Some(match most.filter(|_| tells_rates(outages)) {
        Some(most) => format!(
            "These logs show only that a host loses its leases at most {most:.1} times per year with this io_timeout \
             (95 % confidence). To confirm the target of {} times per year, tune needs {} of logs (summed over all \
             hosts). {more}",
            answer.accepted,
            // So many host-years without a lost lease would bring the upper end down to the accepted rate.
            duration(poisson(0).1 / answer.accepted * YEAR)
        ),
        None => format!("{} of logs show what happened, but not how often it happens. {more}", duration(*observed)),
    })
}

/// Warns if the answer shows or suggests an io_timeout that is not safe with sanlock 5.1.1. `None`: it does not, it is
/// for LVM, or it has a plan for a release that the user has stated.
pub fn timeout_warning(answer: &Answer, outages: &Outages) -> Option<String> {
    let shown = answer.rows.iter().map(|row| row.setting.io_timeout as u32);
    // Each table has the rows of `IO_TIMEOUTS`, for comparison only.
    let shown = shown.filter(|seconds| !IO_TIMEOUTS.contains(seconds));
    let suggested = outages.advice(answer.current.seconds).map(|advice| advice.longest_suggested());
    let all = shown.chain(suggested).chain(answer.recommended).chain([answer.current.seconds]);
    let knows_release = answer.plan.is_some() && answer.statement.is_some_and(|stated| !stated.is_release_assumed);
    let longest = all.max().filter(|_| !answer.is_for_lvm && !knows_release)?;
    answer.warning_for(longest).or_else(|| warning(answer.current.seconds, answer.watchdog_today))
}

/// Warns that sanlock 3.8.5 cannot have the watchdog timeout of the advice. `None`: it can, or the hosts are known to
/// have a later release.
pub fn fixed_watchdog_warning(answer: &Answer) -> Option<String> {
    let seconds = answer.watchdog_to_set.filter(|seconds| *seconds != USUAL_WATCHDOG)?;
    let may_be_fixed = answer.statement.is_none_or(|stated| stated.site.profile == ProfileName::Sanlock385);
    (may_be_fixed && answer.recommended.is_some()).then(|| {
        format!(
            "Warning: a watchdog timeout of {seconds} s needs a sanlock newer than 3.8.5. Up to that release it is \
             always {USUAL_WATCHDOG} s, and settings for a longer one can reset hosts. For such a release, run tune \
             without --watchdog."
        )
    })
}

/// What no setting protects with Incus.
pub(crate) const INCUS: &str = "Warning: Incus keeps the disks of VMs active in shared mode, in which LVM lets \
    several hosts use a volume at once. So no lease protects them: a second host can write to such a disk, whatever \
    the timeout.";

/// Warns of what the settings do not protect. `None`: the answer is not for LVM, or its plan says so.
pub fn product_warning(answer: &Answer) -> Option<String> {
    (answer.is_for_lvm && answer.plan.is_none()).then(|| INCUS.to_owned())
}

/// Returns all warnings that belong beside the recommendation.
pub fn warnings(answer: &Answer, outages: &Outages) -> Vec<String> {
    let of_plan = answer.plan.iter().flat_map(|plan| plan.limits());
    timeout_warning(answer, outages)
        .into_iter()
        .chain(fixed_watchdog_warning(answer))
        .chain(product_warning(answer))
        .chain(of_plan)
        .collect()
}
