//! Gives fixed times to the events that wait for a join or a renewal, which the cluster cannot see.

use lease_core::api::EngineEvent;
use model::setup::Host;
use model::{Event, Instant, Sink};
use scenarios::{Anchor, Case, Moment, ProfileName, Range, RunRequest, Scenario};

/// The moments that a trial takes from a simulated run.
pub(crate) const SIMULATED: [Moment; 2] = [Moment::Join, Moment::Renewal];

/// Lets each such event count from the time that its moment has in the run of a seed. If that never comes, nor does the event.
pub(crate) fn fix(scenario: &mut Scenario, profile: ProfileName, seed: u64) {
    let is_simulated = |anchor| matches!(anchor, Anchor::After { what, .. } if SIMULATED.contains(&what));
    if !scenario.script.iter().any(|event| is_simulated(event.anchor)) {
        return;
    }
    let mut seen = Seen(Vec::new());
    RunRequest::of(&Case { blind: true, ..Case::new(scenario, profile, seed) }).sink(&mut seen).run();
    let end = scenario.run.duration.low;
    for event in scenario.script.iter_mut().filter(|event| is_simulated(event.anchor)) {
        let Anchor::After { what, of, nth } = event.anchor else { continue };
        let mut moments = seen.0.iter().filter(|(moment, host, _)| *moment == what && of.is_none_or(|of| of == host.0));
        let since = moments.nth(nth as usize - 1).map_or(end, |(.., at)| *at);
        (event.anchor, event.at) = (Anchor::Start, Range::new(since + event.at.low, since + event.at.high));
    }
}

struct Seen(Vec<(Moment, Host, u64)>);

impl Sink for Seen {
    fn event(&mut self, Instant(now): Instant, event: &Event) {
        match *event {
            Event::Engine { host, event: EngineEvent::Joined { .. } } => self.0.push((Moment::Join, host, now)),
            Event::Engine { host, event: EngineEvent::Renewed { .. } } => self.0.push((Moment::Renewal, host, now)),
            _ => {}
        }
    }
}
