//! Writes the answer as text: the recommendation, its reasons, and how certain it is.
//!
//! The *answer* (`answer.rs`) has a *row* of figures for each io_timeout, and recommends one for the known *outages* of
//! the storage. The length of an outage is known only as a range. A *host-year* is one host observed for a year.

use crate::advice::{Advice, survives};
use crate::answer::{Answer, Outages, Settings, YEAR, poisson};
use crate::evidence::{Clock, Outage};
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
        (None, Outages::Assumed { .. }) => "No recommendation: no io_timeout is enough for such outages".to_owned(),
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

/// Returns the reason for the recommendation, or the reason why there is none. `advice` is that for the outages seen,
/// and `everything` the words for all of them.
pub(crate) fn reason(answer: &Answer, outages: &Outages, advice: Option<&Advice>, everything: &str) -> String {
    let accepted = answer.accepted;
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
    match (answer.recommended, outages) {
        (Some(io_timeout), Outages::Assumed { .. }) => format!(
            "io_timeout {io_timeout} is the shortest with which a host loses its lease at most {accepted} times per \
             year, if outages are as assumed. {}",
            price(io_timeout)
        ),
        (Some(io_timeout), _) if answer.is_proven() => {
            let seen = seen.unwrap_or("no outage was seen".to_owned());
            // A rate may be acceptable although an outage in the logs would cost leases again.
            let rare = advice.filter(|advice| advice.deciding().any(|outage| !survives(io_timeout, outage)));
            let rare = rare.map(|advice| {
                format!("It does not survive all that was seen. For that: {}. {} ", advice.title(), advice.reason())
            });
            format!(
                "io_timeout {io_timeout} is the shortest with which a host loses its lease at most {accepted} times \
                 per year, 95 % sure ({seen}). {}{}",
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
                                     how long. Give sanlock.log of several hosts, or say what you expect: \
                                     --outages 12 --length lognormal:8s:1"
                .to_owned()
        }
        (None, Outages::Assumed { .. }) => format!(
            "No io_timeout is recommended: with such outages a host loses its lease more than {accepted} times per \
             year, with every io_timeout"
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
        Outages::Unknown => false,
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
    let Settings { no_path_retry, spm_watchdog_interval, nfs_timeo } = settings;
    let place = |of, setting: String, place: &str| Place { of, setting, place: place.to_owned() };
    let limit = answer.chosen_row().most_retries;
    let lvm = place(
        "LVM, Incus",
        format!("--sanlock-timeout {io_timeout}"),
        "option of lvmlockd. The lvmcluster pools of Incus use the host's lvmlockd",
    );
    let multipath = format!("multipath.conf; never above {limit}, and only with io_timeout {io_timeout}");
    if answer.is_for_lvm {
        return vec![lvm, place("multipath", format!("no_path_retry {no_path_retry}"), &multipath)];
    }
    vec![
        place("oVirt", format!("io_timeout = {io_timeout}"), "[sanlock] in vdsm.conf"),
        place("oVirt", format!("watchdog_interval = {spm_watchdog_interval}"), "[spm] in vdsm.conf"),
        lvm,
        place("libvirt", format!("io_timeout = {io_timeout}"), "qemu-sanlock.conf"),
        place(
            "multipath",
            format!("no_path_retry {no_path_retry}"),
            &format!(
                "{multipath}. oVirt: in the section overrides of a file in /etc/multipath/conf.d, because vdsm owns multipath.conf"
            ),
        ),
        place("NFS", format!("timeo={nfs_timeo}"), "mount option, in 0.1 s; or more"),
    ]
}

/// How to change the io_timeout without harm, if the product is not known.
pub(crate) const HOW_TO_CHANGE: &str = "While hosts have different io_timeouts, two can own one lease. So stop the lockspace \
    on all hosts first. oVirt: put the storage domain into maintenance. LVM and Incus: leaselab explain new-timeout";

/// Returns the steps that set the recommended io_timeout. `None`: the answer is not for LVM, or recommends none.
pub(crate) fn steps_for_lvm(answer: &Answer) -> Option<Instructions> {
    let seconds = answer.recommended.filter(|_| answer.is_for_lvm)?;
    Some(NEW_TIMEOUT.instructions(&Names::default().timeout(seconds)))
}

/// Whether the recommendation changes the io_timeout of a host.
pub(crate) fn changes(answer: &Answer) -> bool {
    answer.recommended.is_some_and(|io_timeout| io_timeout != answer.current.seconds || answer.current.differs)
}

/// Returns the heading of the list of settings.
pub(crate) fn settings_title(answer: &Answer) -> &'static str {
    if changes(answer) { "Set on every host" } else { "Check on every host" }
}

/// Lists the settings for each host. Empty if no io_timeout is recommended. If the io_timeout must change, adds how to
/// do that without harm.
pub fn settings(answer: &Answer) -> String {
    if answer.recommended.is_none() {
        return String::new();
    }
    let mut text = format!("{}:\n", settings_title(answer));
    for Place { of, setting, place } in places(answer) {
        let start = format!("  {of:<10}  {setting:<22}  ");
        text += &paragraph(&place, &start, &" ".repeat(start.len()));
    }
    if changes(answer) {
        let steps = steps_for_lvm(answer).map(|steps| format!("\n{}", steps.text()));
        text += &steps.unwrap_or_else(|| paragraph(HOW_TO_CHANGE, "", ""));
    }
    text
}
