//! The *aftermath* of a violation that lasts, such as two owners: how the run goes on, until the violation ends.

use model::{Event, Instant, Sink};
use scenarios::{Case, Line, Origin, Replayed, Run, RunRequest, run_past_trace};

/// A run that has ended at its violation.
#[derive(Clone, Copy)]
pub(super) struct Violated<'a> {
    /// Its lines. `None` if it is known to be the run of its seed.
    pub(super) run: Option<&'a dyn Run>,
    /// The number of its actions, and the hash of its events.
    pub(super) actions: u64,
    pub(super) digest: u64,
}

/// A run with its aftermath.
pub(super) struct Followed<S> {
    /// Has received all events, from the start of the run.
    pub(super) sink: S,
    pub(super) end: Instant,
    /// Whether leaselab has chosen the aftermath, because the seed gives another run.
    pub(super) is_added: bool,
}

impl Violated<'_> {
    /// Whether a trace has other actions up to its violation than the run of its seed, as a shrunk one has.
    pub(super) fn leaves_its_seed(&self, case: &Case<'_>, violated_at: Instant) -> bool {
        let mut goes_on = |now| now <= violated_at;
        self.run.is_some()
            && case.scenario.external.is_none()
            && RunRequest::of(case).go_on(&mut goes_on).past_violation(self.actions, self.digest).is_none()
    }

    /// Runs the run again and further, up to `until`. `None` if that is impossible, or if `go_on` has returned false
    /// before the violation.
    pub(super) fn follow<S: Sink>(
        self,
        case: &Case<'_>,
        new_sink: impl Fn() -> S,
        until: Instant,
        go_on: &dyn Fn() -> bool,
    ) -> Option<Followed<S>> {
        // A path that a search has found has neither a seed nor a workload.
        if case.scenario.check.is_some() {
            return None;
        }
        let (mut sink, mut goes_on) = (new_sink(), |now| now < until && go_on());
        if let Some(end) =
            RunRequest::of(case).sink(&mut sink).go_on(&mut goes_on).past_violation(self.actions, self.digest)
        {
            return Some(Followed { sink, end, is_added: false });
        }
        let mut sink = new_sink();
        let end = run_past_trace(self.run.filter(|_| go_on())?, case, &mut sink, &mut goes_on).ok()?;
        Some(Followed { sink, end, is_added: true })
    }
}

/// Says that a run differs from the trace that the user has given. `None`: it does not.
pub(super) fn origin_sentence(origin: Origin, case: &Case<'_>) -> Option<String> {
    let seed = case.seed;
    Some(match origin {
        Origin::Adapted => {
            format!("The trace's requests and faults were rerun with {}, so times can differ.", super::engine(case))
        }
        Origin::OwnSeed => {
            format!("This is not the recorded run: the trace's seed {seed} was simulated again.")
        }
        Origin::Searched => format!(
            "This is not the recorded run, which did not reproduce the violation here. A search of its \
             scenario found this one, with seed {seed}."
        ),
        _ => return None,
    })
}

/// Says that leaselab has chosen the aftermath of a run that ends at the time `end`.
pub(super) fn added_sentences(origin: Origin, case: &Case<'_>, end: &str) -> String {
    let added = "leaselab simulated the rest, with no new fault and no repair.";
    // A run that was transferred to another daemon follows no seed, even if its trace does. Any run of a real sanlock
    // may be such a run.
    if origin != Origin::Recorded || case.scenario.external.is_some() {
        return format!("The replayed requests and faults end at {end}. {added}");
    }
    format!("This recording was shortened or edited, and ends at {end}. {added}")
}

/// Returns the actions that follow the violation of a replayed run up to `until`: the same that its account describes.
pub fn aftermath(run: &dyn Run, case: &Case<'_>, replayed: &Replayed, until: Instant) -> Vec<Line> {
    let Replayed { actions, digest, .. } = *replayed;
    let new_sink = || Choices { skipped: actions, until, lines: Vec::new() };
    let followed = Violated { run: Some(run), actions, digest }.follow(case, new_sink, until, &|| true);
    followed.map_or(Vec::new(), |followed| followed.sink.lines)
}

/// Keeps the later actions of a run as lines.
struct Choices {
    /// How many more actions to leave out.
    skipped: u64,
    until: Instant,
    lines: Vec<Line>,
}

impl Sink for Choices {
    fn event(&mut self, at: Instant, event: &Event) {
        match event {
            Event::Chosen(_) if self.skipped > 0 => self.skipped -= 1,
            Event::Chosen(action) if at <= self.until => self.lines.push(Line::Choice { at, action: action.clone() }),
            _ => {}
        }
    }
}
