//! Finds the overlaps among the bars of a timeline. A run goes on after its violation, so it can have several.

use model::Instant;
use model::setup::Host;
use reports::account::{Span, State};

/// A period in which two hosts had one subject, and at least one of them had it exclusively.
#[derive(Clone, Copy, Debug)]
pub(super) struct Overlap {
    /// The earlier holder comes first.
    pub(super) hosts: [Host; 2],
    pub(super) from: Instant,
    /// [`Instant::NEVER`]: it does not end within the run.
    pub(super) to: Instant,
}

impl Overlap {
    /// Returns the parts of the overlap before `from` and after `to`.
    pub(super) fn outside(self, from: Instant, to: Instant) -> impl Iterator<Item = Overlap> {
        let parts = [Overlap { to: self.to.min(from), ..self }, Overlap { from: self.from.max(to), ..self }];
        parts.into_iter().filter(|part| part.from < part.to)
    }
}

/// Returns the overlaps among the spans of one subject. Both are in the order of their beginnings.
pub(super) fn among<'a>(spans: impl Iterator<Item = &'a Span>) -> Vec<Overlap> {
    let (mut lasting, mut overlaps) = (Vec::<&Span>::new(), Vec::new());
    for span in spans.filter(|span| span.from < span.to) {
        lasting.retain(|earlier| earlier.to > span.from);
        for earlier in &lasting {
            let is_exclusive = [earlier.state, span.state].iter().any(|state| matches!(state, State::Has(_)));
            if earlier.host != span.host && is_exclusive {
                overlaps.push(Overlap {
                    hosts: [earlier.host, span.host],
                    from: span.from,
                    to: span.to.min(earlier.to),
                });
            }
        }
        lasting.push(span);
    }
    overlaps
}
