//! Writes the answer as text: the recommendation, its reasons, and how certain it is.
//!
//! The length of an outage is known only as a range.

use crate::advice::{Advice, limit, survives, warning};
use crate::answer::{Answer, IO_TIMEOUTS, LATENCY_MARGIN, Outages, Settings, VDSM, YEAR, poisson};
use crate::evidence::{Clock, Outage};
use crate::multipath::Retries;
use explain::procedures::{Instructions, NEW_TIMEOUT, Names};
use inputs::moment::date_words;
use text::number::counted;
use text::wrap::paragraph;

/// The shortest time from which a rate per year can be estimated, in seconds.
const ENOUGH: f64 = 30.0 * 86_400.0;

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
    let (does, can) = match answer.is_for_lvm {
        true => ("costs each host its locks", "can cost a host its locks"),
        false => ("kills each VM that has a lease", "can kill VMs that have a lease"),
    };
    if let Some(seconds) = outages.stated_length() {
        if seconds > today.survives {
            let effect = if seconds > today.setting.lost_after() { does } else { can };
            return Some(format!("With io_timeout {current}, an outage of {seconds} s {effect}"));
        }
        let own = own.filter(|own| own.queues_for() < seconds)?;
        return Some(format!("With no_path_retry {own}, I/O can fail in an outage of {seconds} s"));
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
    (lost > 0)
        .then(|| format!("A host lost its leases in {lost} of {}{resets}", counted(logged.len() as u64, "outage")))
}

/// Returns the answer in a few words, without a full stop. It is an order only if the rate of lost leases is known.
/// Otherwise it names the evidence.
pub fn headline(answer: &Answer, outages: &Outages) -> String {
    let advice = Advice::of_logs(outages.logged(), answer.current.seconds).filter(|_| !answer.is_proven());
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

/// Returns the reason for the recommendation, or the reason why there is none. `everything` has the words for all
/// outages seen.
pub(crate) fn reason(answer: &Answer, outages: &Outages, everything: &str) -> String {
    let (accepted, advice) = (answer.accepted, outages.advice(answer.current.seconds));
    let advice = advice.as_ref();
    let next_owner = |io_timeout: u32| {
        let row = answer.rows.iter().find(|row| row.setting.io_timeout as u32 == io_timeout);
        row.map_or(0.0, |row| row.next_owner[0])
    };
    let current = answer.current.seconds;
    // The price of a longer io_timeout, or the benefit of a shorter one.
    let price = |io_timeout: u32| match io_timeout == current {
        true => format!("A lease of a dead host is free after about {:.0} s", next_owner(current)),
        false => format!(
            "With it, a lease of a dead host is free after about {:.0} s instead of {:.0} s",
            next_owner(io_timeout),
            next_owner(current)
        ),
    };
    // Describe the longest outage in the files.
    let seen = longest(outages.logged()).map(|outage| {
        let on =
            if outage.clock == Clock::Dates { format!(", on {}", date_words(outage.begins.1)) } else { String::new() };
        let open = if outage.ends.1.is_none() { "; no line shows its end" } else { "" };
        format!("longest outage {}{on}{open}", length(outage))
    });
    // The search begins at the floor, so that io_timeout is not known to be the shortest.
    let meets_rate = |io_timeout: u32, condition: &str| {
        let rate = format!("a host loses its lease at most {accepted} times per year, {condition}");
        let limited_by = match answer.current.slowest_io {
            _ if io_timeout > answer.current.floor() => {
                return format!("io_timeout {io_timeout} is the shortest with which {rate}.");
            }
            None => {
                "A shorter one needs evidence about latency: add output of fio or of sanlock client renewal".to_owned()
            }
            Some(_) => format!(
                "It is not lowered below {} s, nor below {LATENCY_MARGIN} times the slowest measured I/O",
                IO_TIMEOUTS[0]
            ),
        };
        format!("With io_timeout {io_timeout}, {rate}. {limited_by}.")
    };
    match (answer.recommended, outages) {
        (Some(io_timeout), Outages::ToSurvive { .. }) => {
            format!("{} {}", advice.map(Advice::reason).unwrap_or_default(), price(io_timeout))
        }
        (Some(io_timeout), Outages::Assumed { .. }) => {
            let missed = outages.stated_length().filter(|seconds| *seconds > answer.chosen_row().survives);
            let missed = missed.zip(advice).map(|(seconds, advice)| {
                let other = match advice.outlasting {
                    None => format!("io_timeout {}", advice.io_timeout),
                    Some(_) => format!("no io_timeout up to {}", limit(current)),
                };
                format!("It does not survive each outage of {seconds} s; {other} does. ")
            });
            let rate = meets_rate(io_timeout, "if outages are as assumed");
            format!("{}{rate} {}", missed.unwrap_or_default(), price(io_timeout))
        }
        (Some(io_timeout), _) if answer.is_proven() => {
            let seen = seen.unwrap_or("no outage was seen".to_owned());
            // A rate may be acceptable although an outage in the logs would cost leases again.
            let rare = advice.filter(|advice| advice.deciding().any(|outage| !survives(io_timeout, outage)));
            let rare = rare.map(|advice| {
                format!("It does not survive all that was seen. For that: {}. {} ", advice.title(), advice.reason())
            });
            format!(
                "{} {}{}",
                meets_rate(io_timeout, &format!("95 % sure ({seen})")),
                rare.unwrap_or_default(),
                price(io_timeout)
            )
        }
        // Nothing is proven, so this is the shortest io_timeout that survives the outages seen.
        (Some(io_timeout), _) => {
            let (seen, all) = (seen.unwrap_or_default(), outages.logged().len());
            let has = if answer.current.stated { "which these hosts have," } else { "the usual one," };
            // The words depend on whether an outage outlasts every io_timeout, and on whether the hosts must change.
            let finding = match (advice.and_then(Advice::doubt), io_timeout == current) {
                (None, true) => format!("io_timeout {io_timeout}, {has} survives {everything} ({seen})."),
                (None, false) => format!("io_timeout {io_timeout} would have survived {everything} ({seen})."),
                (Some(doubt), true) => format!("Keep io_timeout {io_timeout}, {has} for now ({seen}). {doubt}"),
                (Some(doubt), false) => format!(
                    "io_timeout {io_timeout} would have survived {} of {all} outages ({seen}). {doubt}",
                    answer.chosen_row().survived.unwrap_or_default()
                ),
            };
            format!("{finding} {}", price(io_timeout))
        }
        (None, Outages::Unknown) => {
            "No io_timeout is recommended: nothing here tells how often your storage is away, and for \
                                     how long. Give sanlock.log of several hosts, or the outage to survive: --length 90s"
                .to_owned()
        }
        (None, Outages::Assumed { .. }) => format!(
            "No io_timeout is recommended: with such outages a host loses its lease more than {accepted} times per \
             year, with every io_timeout up to {}, where the search ends",
            limit(current)
        ),
        (None, Outages::ToSurvive { .. }) => format!(
            "The search ends at io_timeout {}, which survives {:.0} s. With it, a lease of a dead host is free only after \
             about {:.0} s",
            limit(current),
            answer.rows.last().map_or(0.0, |row| row.survives),
            next_owner(limit(current))
        ),
        (None, Outages::Seen { .. }) => {
            "No outage was seen, so nothing speaks for another io_timeout than the one that you have".to_owned()
        }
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
    // The upper end of the interval of lost leases, for the recommended io_timeout.
    let most = answer.recommended.and(answer.chosen_row().kills).map(|kills| kills.high);
    let more = "sanlock writes nothing while all is well, so say how long a log was kept (--observed 8760h), and give the logs \
                of many hosts.";
    Some(match most.filter(|_| tells_rates(outages)) {
        Some(most) => format!(
            "With it a host loses its lease at most {most:.1} times per year, 95 % sure. To be sure of {} takes {} of \
             all hosts together. {more}",
            answer.accepted,
            // So many host-years without a lost lease would bring the upper end down to the accepted rate.
            duration(poisson(0).1 / answer.accepted * YEAR)
        ),
        None => format!("{} of logs show what happened, and not how often it happens. {more}", duration(*observed)),
    })
}

/// Where the users of one product set a timeout.
pub(crate) struct Place {
    /// The product.
    pub(crate) of: &'static str,
    /// The text to enter.
    pub(crate) setting: String,
    /// The file or command into which it goes.
    pub(crate) place: String,
}

/// Returns the settings of the recommendation for each product. Empty without a recommendation.
pub(crate) fn places(answer: &Answer) -> Vec<Place> {
    let Some((io_timeout, settings)) = answer.recommended.zip(answer.settings) else { return Vec::new() };
    let Settings { no_path_retry, polling_interval, spm_watchdog_interval, nfs_timeo } = settings;
    let place = |of, setting: String, place: &str| Place { of, setting, place: place.to_owned() };
    let limit = answer.chosen_row().most_retries;
    let lvm = place("LVM, Incus", format!("--sanlock-timeout {io_timeout}"), "option of the host's lvmlockd");
    // In `defaults`, no_path_retry misses the arrays for which multipath has a value of its own.
    let retries = place(
        "multipath",
        format!("no_path_retry {no_path_retry}"),
        &format!("section overrides; never above {limit}"),
    );
    let polling = place("multipath", format!("polling_interval {polling_interval}"), "section defaults");
    if answer.is_for_lvm {
        return vec![lvm, retries, polling];
    }
    vec![
        place("oVirt", format!("io_timeout = {io_timeout}"), "[sanlock] in vdsm.conf"),
        place("oVirt", format!("watchdog_interval = {spm_watchdog_interval}"), "[spm] in vdsm.conf"),
        lvm,
        place("libvirt", format!("io_timeout = {io_timeout}"), "qemu-sanlock.conf"),
        place("NFS", format!("timeo={nfs_timeo}"), "mount option, in 0.1 s; or more"),
        retries,
        polling,
    ]
}

/// Says what to mind with the recommended settings, and how to change the io_timeout without harm.
pub(crate) fn cautions(answer: &Answer) -> String {
    let row = answer.chosen_row();
    let mut text = format!(
        "Put the last two into a file in /etc/multipath/conf.d. With no_path_retry above {}, queued I/O can delay a kill until the \
         watchdog resets the host.",
        row.most_retries
    );
    if changes(answer) {
        text += " While hosts have different io_timeouts, two can own one lease. So stop the lockspace on all hosts first, \
                 and change all values then.";
        if !answer.is_for_lvm {
            text += " oVirt: put the storage domain into maintenance.";
        }
        text += " LVM and Incus: `leaselab explain new-timeout`.";
    }
    let documented = VDSM[VDSM.len() - 1].0;
    if !answer.is_for_lvm && answer.recommended > Some(documented) {
        text += &format!(" vdsm documents io_timeouts only up to {documented}.");
    }
    let queued = Retries::new(Settings::of(&row.setting).no_path_retry).queues_for();
    if queued < row.survives {
        text += &format!(" With so short a watchdog, multipath must give up early: I/O can fail after {queued} s.");
    }
    text
}

/// Warns if the answer shows or suggests an io_timeout that is not safe with sanlock 5.1.1. `None`: it does not, or it
/// is for LVM.
pub fn timeout_warning(answer: &Answer, outages: &Outages) -> Option<String> {
    let shown = answer.rows.iter().map(|row| row.setting.io_timeout as u32);
    let suggested = outages.advice(answer.current.seconds).map(|advice| advice.longest_suggested());
    shown.chain(suggested).max().filter(|_| !answer.is_for_lvm).and_then(warning)
}

/// Warns of what the settings do not protect with Incus, or with oVirt on NFS. `None`: the answer is not for LVM, and
/// has no settings.
pub fn product_warning(answer: &Answer) -> Option<String> {
    /// vdsm mounts NFS `soft` with `retrans=3`, and Linux then fails an I/O after `timeo` × (`retrans` + 1).
    const NFS_ATTEMPTS: u32 = 4;
    if answer.is_for_lvm {
        let text = "Warning: Incus keeps the disks of VMs active in shared mode, so no lease protects them. A second host \
                    can write to such a disk, whatever the timeout.";
        return Some(text.to_owned());
    }
    let timeo = answer.settings?.nfs_timeo;
    let seconds = NFS_ATTEMPTS * timeo / 10;
    Some(format!("Warning: with oVirt on NFS, timeo={timeo} can fail the I/O of VMs after only {seconds} s."))
}

/// Returns all warnings that belong beside the recommendation.
pub fn warnings(answer: &Answer, outages: &Outages) -> Vec<String> {
    timeout_warning(answer, outages).into_iter().chain(product_warning(answer)).collect()
}

/// Returns the steps that set the recommended io_timeout. `None`: the answer is not for LVM, or changes nothing.
pub(crate) fn steps_for_lvm(answer: &Answer) -> Option<Instructions> {
    let seconds = answer.recommended.filter(|_| answer.is_for_lvm && changes(answer))?;
    Some(NEW_TIMEOUT.instructions(&Names::default().timeout(seconds)))
}

/// Whether the recommendation changes the io_timeout of a host.
pub(crate) fn changes(answer: &Answer) -> bool {
    answer.recommended.is_some_and(|io_timeout| io_timeout != answer.current.seconds || answer.current.differs)
}

pub(crate) fn settings_title(answer: &Answer) -> &'static str {
    if changes(answer) { "Set on every host" } else { "Check on every host" }
}

/// Lists the settings for each host, and what to mind. Empty if no io_timeout is recommended. `with_steps` adds LVM's
/// commands for a change.
pub fn settings(answer: &Answer, with_steps: bool) -> String {
    if answer.recommended.is_none() {
        return String::new();
    }
    let mut text = format!("{}:\n", settings_title(answer));
    for Place { of, setting, place } in places(answer) {
        let start = format!("  {of:<10}  {setting:<23}  ");
        text += &paragraph(&place, &start, &" ".repeat(start.len()));
    }
    text += &paragraph(&cautions(answer), "", "");
    text.extend(steps_for_lvm(answer).filter(|_| with_steps).map(|steps| format!("\n{}", steps.text())));
    text
}
