//! Says why no setting is safe, without a full stop, and what would help.

use crate::advice::limit;
use crate::answer::Answer;
use crate::formulas::Setting;
use crate::proof::{Failure, Proof, Test};
use crate::scenario::Trial;
use crate::statement::Statement;

type Refusal = (String, Vec<String>);

/// Says what an io_timeout above `safe` does with sanlock 5.1.1, without a full stop.
pub(super) fn newcomer_reason(safe: u32) -> String {
    format!(
        "This sanlock has a known bug: with an io_timeout of {} or more, a host that has just joined the cluster can \
         take the lease of a healthy host even without a fault, and both keep it",
        safe + 1
    )
}

/// For an outage that needs an io_timeout above `safe`.
pub(super) fn newcomer(trial: &Trial, statement: &Statement, safe: u32, proof: &Proof) -> Refusal {
    let (needed, seen) = (trial.advised.0, trial.seen());
    let mut why = format!(
        "With the time to reconnect, the outage lasts up to {seen} s, so hosts need io_timeout {}. {}",
        needed.io_timeout,
        newcomer_reason(safe)
    );
    if let Some(Failure { test: Test::Join, failed, runs, .. }) = &proof.failure {
        why += &format!(". That happened in {failed} of {runs} simulated joins");
    }
    let mut watchdog = crate::configuration::watchdog_for_newcomers(needed.io_timeout as u64) as f64;
    if statement.is_ovirt()
        && let Some(longer) =
            crate::configuration::watchdog_to_outlast(Setting { watchdog, ..needed }, statement.is_on_nfs())
    {
        watchdog = longer as f64;
    }
    let remedies = vec![
        shorter_outage(statement, &Setting { io_timeout: f64::from(safe), ..needed }),
        format!(
            "Raise the watchdog timeout to {watchdog} s on all hosts, if their devices allow it. A host that joins \
             waits that long before it takes a lease. To test it, run tune with `--watchdog {watchdog}`."
        ),
        "Use a sanlock without this bug, such as 3.8.5 or 3.9.5. To test it, run tune with `--release 3.8.5`."
            .to_owned(),
    ];
    (why, remedies)
}

/// For an outage that outlasts every io_timeout. `safe` is the longest that the release allows.
pub(super) fn too_long(answer: &Answer, statement: &Statement, safe: Option<u32>) -> Refusal {
    let most = limit(answer.current.seconds);
    let longest = Setting { io_timeout: f64::from(most.min(safe.unwrap_or(most))), ..answer.current_row().setting };
    let why = format!("The outage outlasts every io_timeout up to {most}, with which a failover takes nine minutes");
    (why, vec![shorter_outage(statement, &longest)])
}

/// For an advice that has failed its test.
pub(super) fn failed(trial: &Trial, Failure { test, failed, runs, what }: &Failure) -> Refusal {
    let kind = match test {
        Test::Outage => "outages",
        Test::HostLoss => "host failures",
        Test::Join => "joins",
    };
    let settings = &trial.choices()[1];
    let why = match failed {
        0 => format!("The simulated {kind} could not test {settings}, which fits the outage: {what}"),
        _ => {
            format!("The settings {settings} fit the outage, but failed in {failed} of {runs} simulated {kind}: {what}")
        }
    };
    let usual = Setting::new(0.0).watchdog;
    let mut remedies = vec!["Make the outage shorter. To test that, run tune with a shorter `--length`.".to_owned()];
    if trial.advised.0.watchdog < usual {
        remedies.push(format!("Use the usual watchdog timeout. To test it, run tune with `--watchdog {usual}`."));
    }
    (why, remedies)
}

/// Names the longest outage that some timeouts survive.
fn shorter_outage(statement: &Statement, setting: &Setting) -> String {
    let seconds = statement.outage_within(setting.covers());
    if seconds < 1.0 {
        return "Let the hosts reconnect sooner, and state that time with `--reconnect`.".to_owned();
    }
    format!(
        "Have the storage back within {seconds} s, which io_timeout {} survives. For those settings, run tune with \
         `--length {seconds}s`. In a longer outage, hosts can then lose their leases.",
        setting.io_timeout
    )
}
