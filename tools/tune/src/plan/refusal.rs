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
        "With an io_timeout of {} or more, a host that has just joined can take the lease of a healthy host, without any \
         fault, and both keep it",
        safe + 1
    )
}

/// For an outage that needs an io_timeout above `safe`.
pub(super) fn newcomer(trial: &Trial, statement: &Statement, safe: u32, proof: &Proof) -> Refusal {
    let (needed, seen) = (trial.advised.0, trial.seen());
    let mut why = format!(
        "Hosts see it for up to {seen} s, and need io_timeout {}. {}",
        needed.io_timeout,
        newcomer_reason(safe)
    );
    if let Some(Failure { test: Test::Join, failed, runs, .. }) = &proof.failure {
        why += &format!(". That happened in {failed} of {runs} simulated joins");
    }
    // Watchdogs usually count in steps of 10 s or less.
    let watchdog = (needed.io_timeout / 5.0).floor() * 10.0 + 10.0;
    let remedies = vec![
        shorter_outage(statement, &Setting { io_timeout: f64::from(safe), ..needed }),
        format!(
            "A watchdog timeout of {watchdog} s on all hosts, if their devices allow it. A host that joins waits that \
             long for an owner. Test it with `--watchdog {watchdog}`."
        ),
        "A sanlock without this weak point, such as 3.8.5 or 3.9.5. Test it with `--release 3.8.5`.".to_owned(),
    ];
    (why, remedies)
}

/// For an outage that outlasts every io_timeout. `safe` is the longest that the release allows.
pub(super) fn too_long(answer: &Answer, statement: &Statement, safe: Option<u32>) -> Refusal {
    let most = limit(answer.current.seconds);
    let longest = Setting { io_timeout: f64::from(most.min(safe.unwrap_or(most))), ..answer.current_row().setting };
    let why = format!("It outlasts every io_timeout up to {most}, with which a failover already takes nine minutes");
    (why, vec![shorter_outage(statement, &longest)])
}

/// For an advice that has failed its test.
pub(super) fn failed(trial: &Trial, Failure { test, failed, runs, what }: &Failure) -> Refusal {
    let kind = match test {
        Test::Outage => "outages",
        Test::HostLoss => "losses of a host",
        Test::Join => "joins",
    };
    let settings = &trial.choices()[1];
    let why = match failed {
        0 => format!("The simulated {kind} could not test {settings}, which fits the outage: {what}"),
        _ => format!("{settings} fits the outage, but failed in {failed} of {runs} simulated {kind}: {what}"),
    };
    let usual = Setting::new(0.0).watchdog;
    let mut remedies = vec!["A storage that is back sooner. Test that with a shorter `--length`.".to_owned()];
    if trial.advised.0.watchdog < usual {
        remedies.push(format!("The usual watchdog timeout. Test it with `--watchdog {usual}`."));
    }
    (why, remedies)
}

/// Names the longest outage that some timeouts survive.
fn shorter_outage(statement: &Statement, setting: &Setting) -> String {
    let seconds = setting.survives() - statement.reconnect_seconds();
    if seconds < 1.0 {
        return "Hosts that reconnect sooner. `--reconnect` states that time.".to_owned();
    }
    format!(
        "A storage that is back within {seconds} s, which io_timeout {} survives. `--length {seconds}s` gives the \
         settings for that. A longer outage then ends in a failover.",
        setting.io_timeout
    )
}
