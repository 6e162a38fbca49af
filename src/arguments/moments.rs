//! Finds the moment of a recorded run that the user means, who may have copied it from the steps of its account.

use crate::arguments::moment;
use harness::internal::misuse::Misuse;
use model::Instant;
use reports::account::{Account, Observer, SECOND, aftermath};
use scenarios::{BadTrace, Claim, Line, Run, Trace, replay_run};
use std::io;
use std::str::FromStr;

/// A moment as the user has written it.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Moment {
    /// Seconds from the start of the run.
    Exact(Instant),
    /// Minutes and seconds, such as `3:33`. Accounts round them.
    Minutes(Instant),
    /// Hours, minutes and seconds. In an incident, that is a time of day in its logs.
    Hours(Instant),
}

impl FromStr for Moment {
    type Err = String;

    fn from_str(text: &str) -> Result<Moment, String> {
        moment(text).map(match text.matches(':').count() {
            0 => Moment::Exact,
            1 => Moment::Minutes,
            _ => Moment::Hours,
        })
    }
}

impl Moment {
    /// Returns this moment in the time of a run.
    pub(crate) fn in_run(self, run: &dyn Run) -> Result<Instant, Misuse> {
        let at = match self {
            Moment::Exact(at) => return Ok(at),
            Moment::Hours(time) if run.head().scenario.incident.is_some() => {
                // `false`: what follows the end of the trace is not needed.
                let clock = Account::of_run(run, &|| false).map_err(Misuse::new)?.clock;
                clock.moment(time.0 / SECOND).map_or(time, |at| at.after_micros(time.0 % SECOND))
            }
            Moment::Minutes(at) | Moment::Hours(at) => at,
        };
        // A trace ends with its violation. If that time was rounded up, it still means the violation.
        let end = first_line_from(run, at)?;
        Ok(if at.micros_since(end) <= SECOND / 2 { at.min(end) } else { at })
    }
}

/// Returns the time of the first line at or after `at`, or else of the last line.
fn first_line_from(run: &dyn Run, at: Instant) -> Result<Instant, Misuse> {
    let mut end = Instant::START;
    let read = run.lines(&mut |line| {
        if let Line::Choice { at, .. } | Line::Mark { at, .. } = line {
            end = *at;
        }
        end < at
    });
    read.map(|()| end).map_err(Misuse::new)
}

/// A run with its aftermath. A trace ends at its violation, but its account also names later moments.
pub(crate) struct Continued<'a> {
    run: &'a dyn Run,
    aftermath: Vec<Line>,
}

impl Continued<'_> {
    /// Continues a run as its account does, if `at` lies after the trace and within the account.
    pub(crate) fn up_to(run: &dyn Run, at: Instant) -> Result<Continued<'_>, Misuse> {
        let mut lines = Vec::new();
        if run.head().verdict != Claim::Holds && first_line_from(run, at)? < at {
            let case = run.head().case();
            let mut observer = Observer::new(&case);
            let replayed = replay_run(run, &case, &mut observer).map_err(Misuse::new)?;
            let end = Account::of_replayed_run(run, &case, observer, &replayed, &|| true).end;
            if at.micros_since(end) <= SECOND / 2 {
                lines = aftermath(run, &case, &replayed, end);
            }
        }
        Ok(Continued { run, aftermath: lines })
    }
}

impl Run for Continued<'_> {
    fn head(&self) -> &Trace {
        self.run.head()
    }

    fn lines(&self, take: &mut dyn FnMut(&Line) -> bool) -> Result<(), BadTrace> {
        let mut goes_on = true;
        self.run.lines(&mut |line| {
            goes_on = take(line);
            goes_on
        })?;
        if goes_on {
            self.aftermath.iter().all(take);
        }
        Ok(())
    }

    /// Writes the trace, of which the aftermath is no part.
    fn write(&self, out: &mut dyn io::Write) -> io::Result<()> {
        self.run.write(out)
    }
}
