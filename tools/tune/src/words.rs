//! Writes the answer as text: the recommendation, its reasons, and how certain it is.
//!
//! The length of an outage is known only as a range.

use crate::advice::{Advice, limit, survives, warning};
use crate::answer::{Answer, IO_TIMEOUTS, LATENCY_MARGIN, Outages, Settings, YEAR, poisson};
use crate::evidence::{Clock, Outage, USUAL_IO_TIMEOUT};
use crate::multipath::Retries;
use crate::wait::Wait;
use explain::procedures::{Instructions, NEW_TIMEOUT, Names};
use explain::settings as table;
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
        let stated = ((seconds - answer.reconnect) * 1e3).round() / 1e3;
        if seconds > today.survives {
            let effect = if stated > today.setting.lost_after() { does } else { can };
            return Some(format!("With io_timeout {current}, an outage of {stated} s {effect}"));
        }
        let usual = answer.statement.map(|statement| statement.usual_wait(&today.setting));
        if let Some(endless) = usual.filter(|wait| wait.seconds().is_infinite()) {
            return Some(format!("With {}, a long outage resets hosts", endless.words()));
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
    (lost > 0)
        .then(|| format!("A host lost its leases in {lost} of {}{resets}", counted(logged.len() as u64, "outage")))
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
    let Settings { no_path_retry, polling_interval, spm_watchdog_interval, nfs_timeo, nfs_retrans } = settings;
    let place = |setting: &table::Setting, value: u32| Place {
        of: setting.program,
        setting: setting.line(value),
        place: setting.place.to_owned(),
    };
    let mut lvm = Place { of: "LVM, Incus", ..place(&table::LVMLOCKD_IO_TIMEOUT, io_timeout) };
    let mut retries = place(&table::NO_PATH_RETRY, no_path_retry);
    retries.place += &format!("; never above {}", answer.chosen_row().most_retries);
    let polling = place(&table::POLLING_INTERVAL, polling_interval);
    if answer.is_for_lvm {
        return vec![lvm, retries, polling];
    }
    if changes(answer) {
        lvm.place += &format!("; explain {}", NEW_TIMEOUT.name);
    }
    let mut interval = place(&table::VDSM_WATCHDOG_INTERVAL, spm_watchdog_interval);
    interval.place += "; only recommended";
    let mount = Place {
        of: table::NFS_TIMEO.program,
        setting: format!("{},{}", table::NFS_TIMEO.line(nfs_timeo), table::NFS_RETRANS.line(nfs_retrans)),
        place: "soft; in oVirt, fields of the domain".to_owned(),
    };
    vec![
        place(&table::VDSM_IO_TIMEOUT, io_timeout),
        interval,
        lvm,
        place(&table::LIBVIRT_IO_TIMEOUT, io_timeout),
        place(&table::ADD_LOCKSPACE_IO_TIMEOUT, io_timeout),
        mount,
        retries,
        polling,
    ]
}

/// What vdsm's documentation says about other io_timeouts.
pub(crate) const OVIRT_UNTESTED: &str = "oVirt is tested only with io_timeout 10.";

/// Says what to mind with the recommended settings, and how to change the io_timeout without harm.
pub(crate) fn cautions(answer: &Answer) -> String {
    let row = answer.chosen_row();
    let mut text =
        "Put the last two into a file in /etc/multipath/conf.d; only a boot disk keeps `queue`. If I/O waits \
                    longer, the watchdog can reset hosts."
            .to_owned();
    if changes(answer) {
        text +=
            " While hosts have different io_timeouts, two can own one lease. So stop the lockspace on all hosts first.";
        if answer.is_for_lvm {
            text += " `leaselab explain new-timeout` has the steps.";
        }
    }
    if !answer.is_for_lvm && row.setting.io_timeout != USUAL_IO_TIMEOUT {
        text += &format!(" {OVIRT_UNTESTED}");
    }
    let queued = Retries::new(Settings::of(&row.setting).no_path_retry).queues_for();
    if queued < row.survives {
        text += &format!(" With so short a watchdog, multipath must give up early: I/O can fail after {queued} s.");
    }
    text
}

/// Says what an answer without a statement has assumed, and how to state the cluster. `None`: it has a statement, or no
/// recommendation.
pub fn assumed_cluster(answer: &Answer, outages: &Outages) -> Option<String> {
    answer.recommended.filter(|_| answer.statement.is_none())?;
    let (engine, options) = match answer.is_for_lvm {
        true => ("", "--storage iscsi"),
        false => (", no hosted engine", "--product ovirt --storage nfs"),
    };
    let iscsi = scenarios::Transport::Iscsi.usual_reconnect_seconds().unwrap_or_default();
    let reconnect = outages.stated_length().map(|seconds| {
        format!(", and that the {seconds} s include the time to reconnect (iSCSI needed up to {iscsi} s in one set-up)")
    });
    Some(format!(
        "Also assumed: sanlock 3.8.5{engine}{}. For tested settings and steps, state your cluster, as in `{options}`.",
        reconnect.unwrap_or_default()
    ))
}

/// Warns if the answer shows or suggests an io_timeout that is not safe with sanlock 5.1.1. `None`: it does not, it is for
/// LVM, or it has a plan, which knows the release.
pub fn timeout_warning(answer: &Answer, outages: &Outages) -> Option<String> {
    let shown = answer.rows.iter().map(|row| row.setting.io_timeout as u32);
    // Each table has the rows of `IO_TIMEOUTS`, for comparison only.
    let shown = shown.filter(|seconds| !IO_TIMEOUTS.contains(seconds));
    let suggested = outages.advice(answer.current.seconds).map(|advice| advice.longest_suggested());
    let all = shown.chain(suggested).chain(answer.recommended).chain([answer.current.seconds]);
    all.max().filter(|_| !answer.is_for_lvm && answer.plan.is_none()).and_then(warning)
}

/// What no setting protects with Incus.
pub(crate) const INCUS: &str = "Warning: Incus keeps the disks of VMs active in shared mode, so no lease protects them. A \
    second host can write to such a disk, whatever the timeout.";

/// Warns of what the settings do not protect. `None`: the answer is not for LVM, or its plan says so.
pub fn product_warning(answer: &Answer) -> Option<String> {
    (answer.is_for_lvm && answer.plan.is_none()).then(|| INCUS.to_owned())
}

/// Returns all warnings that belong beside the recommendation.
pub fn warnings(answer: &Answer, outages: &Outages) -> Vec<String> {
    let of_plan = answer.plan.iter().flat_map(|plan| plan.limits().iter().cloned());
    timeout_warning(answer, outages).into_iter().chain(product_warning(answer)).chain(of_plan).collect()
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
    match &answer.plan {
        Some(plan) if plan.is_safe() => "Settings and steps",
        Some(_) => "What would help",
        None if changes(answer) => "Set on every host",
        None => "Check on every host",
    }
}

/// Lists the settings for each host, and what to mind. Empty without a recommendation or a plan. `is_verbose` adds
/// LVM's commands for a change.
pub fn settings(answer: &Answer, is_verbose: bool) -> String {
    let mut text = match &answer.plan {
        Some(plan) => plan.text(is_verbose),
        None if answer.recommended.is_some() => settings_of_all_products(answer),
        None => String::new(),
    };
    text.extend(steps_for_lvm(answer).filter(|_| is_verbose).map(|steps| format!("\n{}", steps.text())));
    text
}

fn settings_of_all_products(answer: &Answer) -> String {
    let mut text = format!("{}:\n", settings_title(answer));
    for Place { of, setting, place } in places(answer) {
        let start = format!("  {of:<10}  {setting:<23}  ");
        text += &paragraph(&place, &start, &" ".repeat(start.len()));
    }
    text + &paragraph(&cautions(answer), "", "")
}
