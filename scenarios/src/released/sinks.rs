//! Keeps a panic in a caller's sink the caller's own. Within a run, any panic would become a verdict, which a test may ignore.

use crate::{Case, Replayed, Trace, trace};
use model::{Event, Instant, Notice, Remark, Sink};
use scenario_run::panics::{self, Panic};
use std::panic::resume_unwind;

struct Guarded<'a> {
    sink: &'a mut dyn Sink,
    panic: Option<Panic>,
}

impl Guarded<'_> {
    fn pass_on(&mut self, call: impl FnOnce(&mut dyn Sink)) {
        if self.panic.is_none()
            && let Err(panic) = panics::catch(|| call(self.sink))
        {
            self.panic = Some(panic);
            resume_unwind(Box::new("a sink has panicked"));
        }
    }
}

impl Sink for Guarded<'_> {
    fn event(&mut self, at: Instant, event: &Event) {
        self.pass_on(|sink| sink.event(at, event));
    }

    fn notice(&mut self, notice: Notice) {
        self.pass_on(|sink| sink.notice(notice));
    }

    fn remark(&mut self, remark: Remark<'_>) {
        self.pass_on(|sink| sink.remark(remark));
    }
}

/// Calls `run` with a sink that passes everything on. If `sink` panics, so does this, with that message and location.
#[track_caller]
pub(super) fn with_sink<R>(sink: &mut dyn Sink, run: impl FnOnce(&mut dyn Sink) -> R) -> R {
    let mut guarded = Guarded { sink, panic: None };
    let result = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| run(&mut guarded)));
    if let Some(panic) = guarded.panic {
        panic!("the sink {panic}");
    }
    result.unwrap_or_else(|panic| resume_unwind(panic))
}

/// Replays a trace leniently. `case` is that of [`Trace::case`], perhaps with a mutant (a deliberate bug) added.
///
/// # Panics
///
/// If `sink` panics.
#[track_caller]
pub fn replay(trace: &Trace, case: &Case<'_>, sink: &mut dyn Sink) -> Replayed {
    with_sink(sink, |sink| trace::replay::replay(trace, case, sink))
}
