//! Draws smaller versions of a scenario, in which a race can come early. They have fewer hosts, leases, clients and
//! kinds of faults, and those faults come sooner. No fault is added, and none lasts longer.

use super::draft::{Draft, Table, duration};
use scenario_file::faults::Trigger;
use scenario_file::origin::with_text;
use scenario_file::random::RandomStream;
use scenario_file::released::translated;
use scenario_file::scenario::Scenario;

/// Returns the version with this number. `None`: it is no valid scenario, for example because an event needs a third host.
pub(crate) fn smaller(scenario: &Scenario, number: u64) -> Option<Scenario> {
    let (dice, mut draft) = (&mut RandomStream::new(number, "smaller"), Draft::of(&translated(&scenario.text).0));
    // What the large scenario expects says nothing about the small one.
    draft.0.retain(|table| table.header != "[expect]");
    draft.add(Table::new("[expect]").flag("beyond", scenario.beyond));

    let hosts = scenario.hosts.len().min(if dice.one_in(3) { 3 } else { 2 });
    if !keep_first(&mut draft, "[[host]]", hosts) {
        draft.set("[cluster]", "hosts", hosts);
    }
    if !dice.one_in(4) {
        keep_first(&mut draft, "[[resource]]", 1);
    }
    if dice.one_in(2) {
        keep_first(&mut draft, "[[event]]", 0);
    }
    if dice.one_in(2) {
        draft.set("[workload]", "processes", 1);
    }
    // Clients that begin together meet in their first ballot.
    if !dice.one_in(3) {
        draft.set("[cluster]", "starts", "\"0s\"");
        draft.set("[workload]", "idle", "\"0s\"");
    }
    thin_out_faults(scenario, &mut draft, dice);

    let comment = format!("{}\n\nShrinking has made this scenario smaller.", scenario.title());
    with_text(scenario, &draft.text(&comment)).ok()
}

/// Removes all but the first `count` tables with this header. Returns whether there was any.
fn keep_first(draft: &mut Draft, header: &str, count: usize) -> bool {
    let mut seen = 0;
    draft.0.retain(|table| {
        seen += usize::from(table.header == header);
        table.header != header || seen <= count
    });
    seen > 0
}

/// Keeps some of the random faults in all runs, and raises their rates.
fn thin_out_faults(scenario: &Scenario, draft: &mut Draft, dice: &mut RandomStream) {
    let wishes = scenario.faults.iter().filter_map(|(fault, wish)| Some((fault, wish?))).collect::<Vec<_>>();
    draft.set("[faults]", "mix", "\"uniform\"");
    for (fault, wish) in &wishes {
        let header = format!("[faults.{}]", fault.id());
        if dice.below(wishes.len() as u64 + 2) >= 3 {
            keep_first(draft, &header, 0);
        } else if fault.trigger() == Trigger::Timed {
            let millis = (wish.rate.low / 1_000).min(30_000 << dice.below(3));
            draft.set(&header, "every", format_args!("\"{}\"", duration(millis)));
        } else {
            draft.set(&header, "one_in", wish.rate.low.min(3 << dice.below(3)));
        }
    }
}
