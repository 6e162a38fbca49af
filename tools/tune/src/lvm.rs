//! Compares the choices of LVM's `vgchange --setlockargs` at one setting, by runs of the engine under `sanlock_5_1`,
//! and says whether fencing is worth it.
//!
//! Each choice runs two scenarios, in which host A has a volume active and B keeps trying to activate it. In one, A
//! loses power for good. In the other, A loses its storage for a while. The choice `persist` fences: B removes A's key
//! from the disk. The runs have none of the faults that its weak points need, so [`fencing_needs`] names them.

use crate::formulas::Setting;
use crate::kinds::{Observed, RUNS, median_seconds, share};
use crate::multipath::Retries;
use explain::procedures::SET_UP_FENCING;
use scenarios::{Scenario, Settings};
use serde::Serialize;

/// The choices that are compared, as `--set lock_args=` takes them.
const LOCK_ARGS: [&str; 5] = [DEFAULT, FENCING, "persist,notimeout", FENCING_ALONE, "notimeout"];
const DEFAULT: &str = "default";
/// Fencing, with the timeout and the watchdog behind it.
const FENCING: &str = "persist";
/// Fencing, with nothing behind it.
const FENCING_ALONE: &str = "persist,notimeout,nowatchdog";

/// Says what fencing is, for the sentences of [`verdict`].
pub const FENCING_MEANS: &str =
    "With fencing, hosts lock a lost host out of the disk, and need not wait for its locks to expire.";

/// Says in short what [`fencing_needs`] says.
pub fn fencing_caution() -> String {
    format!(
        "Fencing has known failure modes, which these runs do not cover, and some let two hosts write to one volume. \
         Before you use it, read them with --verbose, and read `leaselab explain {}`.",
        SET_UP_FENCING.name
    )
}

/// Says what fencing needs to be safe.
pub fn fencing_needs() -> String {
    format!(
        "`leaselab explain {}` has the steps for fencing. {} It needs sanlock 4.2, and nowatchdog LVM 2.03.42. An \
         array that forgets its reservations lets a fenced host write (lvm-fenced-keys-forgotten). After a crash of \
         lvmlockd, only a reboot helps: a plain start of the group defeats fencing (lvm-fenced-wrong-generation), and \
         after an adoption LVM refuses all activations and changes on that host. With notimeout,nowatchdog, shared \
         activations, as in a live migration, are not safe in sanlock 5.1.1 (lvm-sharer-not-fenced), and a fenced host \
         keeps its volumes active without being able to write. The runs have none of these faults; the names in \
         brackets are scenarios that do.",
        SET_UP_FENCING.name,
        SET_UP_FENCING.scope()
    )
}

/// What the runs have shown for one choice.
#[derive(Clone, PartialEq, Debug, Serialize)]
#[non_exhaustive]
pub struct Choice {
    /// The value of `--setlockargs`, or `default`.
    pub lock_args: &'static str,
    /// Whether `lvmlockctl_kill_command` is set.
    pub kill_command: bool,
    /// The median time from the loss of the host until the volume is active again. `None`: it stayed blocked in a run.
    pub lost_host_seconds: Option<f64>,
    /// The median time for which the outage kept the volume out of use. `None`: it stayed blocked in a run.
    pub outage_seconds: Option<f64>,
    /// The share of the outages in which the watchdog reset the host.
    pub reset: f64,
}

/// Runs each choice with and without a kill command. `outage` is the length of the outage in seconds, `retries`
/// multipath's `no_path_retry`, and `jobs` the number of threads.
///
/// # Errors
///
/// Returns a message if no host can have this setting.
pub fn compare(setting: &Setting, retries: Retries, outage: f64, jobs: usize) -> Result<Vec<Choice>, String> {
    let (crash, cut) = (scenario(setting, None)?, scenario(setting, Some(outage))?);
    let retries = retries.in_scenario();
    let mut choices = Vec::new();
    for lock_args in LOCK_ARGS {
        let run = |scenario: &Scenario, kill_command: bool| -> Result<Vec<Observed>, String> {
            let settings = format!("lock_args={lock_args},kill_command={kill_command},no_path_retry={retries}");
            Observed::run_all(&scenario.with_settings(&settings.parse::<Settings>()?)?, jobs).map_err(|bad| bad.what)
        };
        // A host without power runs no kill command.
        let lost_host_seconds = out_of_use(&run(&crash, false)?);
        for kill_command in [false, true] {
            let runs = run(&cut, kill_command)?;
            let (outage_seconds, reset) = (out_of_use(&runs), share(&runs, |run| !run.harm.resets.is_empty()));
            choices.push(Choice { lock_args, kill_command, lost_host_seconds, outage_seconds, reset });
        }
    }
    Ok(choices)
}

/// Returns the median time for which the volume was out of use in a run, in seconds. `None`: in some run it did not
/// come back.
fn out_of_use(runs: &[Observed]) -> Option<f64> {
    let total = |run: &Observed| {
        run.harm.total_downtimes().into_values().next().and_then(|(micros, is_over)| is_over.then_some(micros))
    };
    runs.iter().map(total).collect::<Option<Vec<_>>>().map(median_seconds)
}

/// Returns the scenario in which A loses its storage for `outage` seconds, or else its power, at any time between two
/// renewals. A activates the volume again if it can.
fn scenario(setting: &Setting, outage: Option<f64>) -> Result<Scenario, String> {
    // By then, the hosts have joined and have seen each other.
    let first = 8.0 * setting.io_timeout + 70.0;
    let last = first + setting.period();
    let failure =
        outage.map_or("do = \"power-loss\"".to_owned(), |lasts| format!("do = \"cut\"\nlasts = \"{lasts}s\""));
    let text = format!(
        "# A host with an active volume fails.\n[cluster]\nhosts = 2\nio_timeout = {}\nstarts = \"0s..1s\"\n\
         watchdog = {}\n\
         test_interval = {}\nkill_grace = {}\n[[volume_group]]\nadopt = true\n[[volume]]\non = \"A\"\n\
         standby = [\"A\", \"B\"]\n\
         [[event]]\nat = \"{first}s..{last}s\"\nhost = \"A\"\n{failure}\n[run]\nduration = \"{}s\"\nheal = false\n",
        setting.io_timeout,
        setting.watchdog,
        setting.test_interval(),
        setting.kill_grace(),
        last + outage.unwrap_or(0.0) + 2.0 * (setting.lost_after() + setting.watchdog) + 120.0,
    );
    Scenario::parse("lvm", "a failure of a host with a volume", &text).map_err(|bad| bad.what)
}

/// Says whether fencing is worth it, by the figures of the `choices`. It speaks for no choice that gives
/// up the timeout, because only fencing then keeps two hosts apart.
pub fn verdict(choices: &[Choice], outage_seconds: f64) -> String {
    let of = |args, kill_command| {
        choices.iter().find(|choice| (choice.lock_args, choice.kill_command) == (args, kill_command))
    };
    let seconds = |args| of(args, false)?.lost_host_seconds;
    let Some((by_time, fenced)) = seconds(DEFAULT).zip(seconds(FENCING)).filter(|(by_time, fenced)| fenced < by_time)
    else {
        return format!("In these {RUNS} runs, fencing brought no volume back sooner.");
    };
    let resets = |args, kill_command| of(args, kill_command).is_some_and(|choice| choice.reset > 0.0);
    let of_resets = match (resets(DEFAULT, false), resets(DEFAULT, true)) {
        (false, _) => "resets no host even without fencing",
        (true, false) => {
            "needs no fencing: a kill command in lvm.conf that makes the volumes unwritable avoids the reset"
        }
        (true, true) => "resets the host with or without fencing, while hosts have their watchdog",
    };
    format!(
        "Fencing is worth it only if {:.0} s matter: with `vgchange --setlockargs persist`, the volumes of a lost host \
         are active again after {fenced:.0} s instead of {by_time:.0} s. A simulated outage of {outage_seconds} s \
         {of_resets}.",
        by_time.round() - fenced.round()
    )
}
