//! Says how many faults of each kind took effect, and why a fault of a scenario did not.

use crate::results::Counts;
use scenarios::{Fault, FaultWish, Mix, ProfileName, Scenario, Trigger};
use std::cmp::Reverse;
use text::number::{counted, grouped, length};

/// A line names so many kinds, the most frequent first. JSON has all.
const KINDS_MAX: usize = 8;
/// So many faults without effect get their reason.
const REASONS_MAX: usize = 3;

/// Returns the sentence about the faults of so many runs. `None`: there were none.
pub fn line(fired: impl IntoIterator<Item = (&'static str, u64)>, runs: u64) -> Option<String> {
    let mut fired = fired.into_iter().filter(|(_, times)| *times > 0).collect::<Vec<_>>();
    fired.sort_by_key(|(fault, times)| (Reverse(*times), *fault));
    let others = fired.split_off(fired.len().min(KINDS_MAX));
    let mut parts = fired.iter().map(|(fault, times)| format!("{} {fault}", grouped(*times))).collect::<Vec<_>>();
    if !others.is_empty() {
        let times = grouped(others.iter().map(|(_, times)| times).sum());
        parts.push(format!("and {times} of {}", counted(others.len() as u64, "other kind")));
    }
    let of_runs = if runs > 1 { format!(" in {}", counted(runs, "run")) } else { String::new() };
    (!parts.is_empty()).then(|| format!("Faults{of_runs}: {}.", parts.join(", ")))
}

/// Returns a sentence for each random fault of a scenario that these runs lack, if its reason is known.
pub fn without_effect(scenario: &Scenario, profile: ProfileName, counts: &Counts) -> Vec<String> {
    let wishes = scenario.faults.iter().filter_map(|(fault, wish)| Some((fault, wish?)));
    let missing = wishes.filter(|(fault, wish)| {
        counts.seeds > 0 && wish.only.is_none() && counts.fired.get(fault.id()).is_none_or(|times| *times == 0)
    });
    let (mut sentences, mut switched_off) = (Vec::new(), Vec::new());
    for (fault, wish) in missing {
        if let Some(why) = obstacle(scenario, profile, fault, wish, counts) {
            sentences.push(format!("The fault {} had no effect, because {why}.", fault.id()));
        } else if scenario.mix != Mix::Uniform && counts.enabled.get(fault.id()).is_none_or(|seeds| *seeds == 0) {
            switched_off.push(fault.id());
        }
    }
    sentences.truncate(REASONS_MAX);
    if !switched_off.is_empty() {
        let which = if switched_off.len() > REASONS_MAX {
            counted(switched_off.len() as u64, "fault")
        } else {
            switched_off.join(", ")
        };
        sentences.push(format!(
            "The fault mix disabled {which} here. To enable all faults in every run, set mix = \"uniform\" under \
             [faults]."
        ));
    }
    sentences
}

fn obstacle(
    scenario: &Scenario,
    profile: ProfileName,
    fault: Fault,
    wish: FaultWish,
    counts: &Counts,
) -> Option<String> {
    Some(match fault {
        Fault::Torn if scenario.geometry.sector() == 512 => {
            "a 512-byte write is atomic. Set sector = 4096 under [disk]".to_owned()
        }
        _ if fault.is_about_caw() && !scenario.formats_under(profile).any(|format| format.is_caw()) => {
            "it needs compare-and-write leases".to_owned()
        }
        _ if fault.trigger() == Trigger::Timed && wish.rate.low / 2 >= scenario.run.duration.high => {
            format!(
                "it comes after {} at the earliest. Lower its `every`, or raise duration under [run]",
                length(wish.rate.low / 2)
            )
        }
        _ if fault.trigger() == Trigger::Ghost => {
            let has_crashed = [Fault::PowerLoss, Fault::DaemonKill]
                .iter()
                .any(|crash| counts.fired.get(crash.id()).is_some_and(|times| *times > 0));
            let ending = if has_crashed {
                ", and that is rare"
            } else {
                ". Add power-loss under [faults], or lower its `every`"
            };
            format!("it needs a crash while a write is in flight{ending}")
        }
        _ => return None,
    })
}

/// Returns the manual's table of what can become of an I/O.
pub fn io_document() -> String {
    use sim_disk::IoFault;
    let mut text = "| fault | fault model | in a scenario |\n|---|---|---|\n".to_owned();
    for fault in IoFault::ALL {
        let scope = fault.assumption().map_or("within".to_owned(), |number| format!("beyond (A{number})"));
        let keys = Fault::ALL.iter().filter(|it| it.io_faults().contains(fault)).map(|it| format!("`{it}`"));
        let varied = match fault {
            IoFault::LateGhost => Some("`ghost-lands` with `beyond = true`"),
            IoFault::AfterError => Some("`late-write` with `lands = \"after-error\"`"),
            IoFault::Twice => Some("`late-write` with `lands = \"twice\"`"),
            _ => None,
        };
        let keys: Vec<_> = varied.map(str::to_owned).into_iter().chain(keys).collect();
        text += &format!("| {} | {scope} | {} |\n", fault.words(), keys.join(", "));
    }
    text
}
