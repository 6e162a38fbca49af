//! Draws *crowds*: many healthy hosts that want one classic lease on slow storage.
//!
//! The other generated scenarios have too few hosts for ballots to livelock. A crowd is costly to simulate, so few seeds
//! draw one, and its liveness phase begins during the first ballots.

use super::dice::{Dice, SECOND};
use super::draft::{Draft, Table};

/// One seed in so many draws a crowd, from `FIRST_SEED` on. None of them is the seed of a close case.
const SHARE: u64 = 210;
const FIRST_SEED: u64 = 207;

/// Returns the tables and the title of the scenario of a seed. `None`: this seed draws no crowd.
pub(super) fn draw(seed: u64, is_for_real_programs: bool, is_for_sanlock_5: bool) -> Option<(Draft, &'static str)> {
    // So many real daemons are too slow for a gate, and sanlock 5 adds nothing to classic ballots.
    if seed % SHARE != FIRST_SEED || is_for_real_programs || is_for_sanlock_5 {
        return None;
    }
    let dice = Dice::for_purpose(seed, "generated crowd");
    let latency = dice.pick(&[SECOND / 2, SECOND, 2 * SECOND, 3 * SECOND]);
    let mut draft = Draft::default();
    draft.add(Table::new("[cluster]").with("hosts", dice.pick(&[8, 16, 20, 24])).times("starts", 0, 2 * latency));
    draft.add(Table::new("[workload]").with("processes", 1).maybe("shared_one_in", dice.rarely(3, &[2])));
    draft.add(Table::new("[faults]").times("latency", latency / dice.pick(&[1, 2, 10]), latency));
    draft.add(Table::new("[run]").time("duration", 30 * SECOND + 10 * latency));
    Some((draft, "A crowd of healthy hosts contends for one lease on slow storage."))
}
