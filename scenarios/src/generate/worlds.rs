//! Draws worlds for the model checker. Each world of the catalogue leaves out other things, and a mistake may need several
//! of them at once. A drawn world combines hosts, requests, modes, faults and timeouts, and is searched up to a bound.

use super::dice::Dice;
use super::draft::{Draft, Table};
use scenario_file::faults::{Fault, Trigger};
use scenario_file::scenario::Scenario;

const NAME: &str = "generated-world-";

/// Returns the world that this seed draws. `hardened` must hold in it.
pub fn generated_world(seed: u64) -> Scenario {
    let (dice, mut draft) = (Dice::for_purpose(seed, "world"), Draft::default());
    let is_caw = dice.one_in(6);
    draft.add(Table::new("[[lockspace]]").maybe_text("leases", is_caw.then_some("caw")));
    match seed % 8 {
        3 => add_contender(&dice, &mut draft),
        7 => add_takeover(&dice, &mut draft),
        _ => add_ballots(&dice, is_caw, &mut draft),
    }
    draft.add(Table::new("[run]").text("profile", "hardened"));
    draft.add(Table::new("[expect]").text("hardened", "holds within the bound"));
    let (name, text) = (format!("{NAME}{seed}"), draft.text(&format!("Seed {seed} has drawn this world.")));
    super::parse_generated(&name, &text)
}

/// Returns the world with a name such as `generated-world-17`.
pub fn generated_world_named(name: &str) -> Option<Scenario> {
    name.strip_prefix(NAME)?.parse().ok().map(generated_world).filter(|world| world.name == name)
}

fn add_ballots(dice: &Dice, is_caw: bool, draft: &mut Draft) {
    let (hosts, shared) = (dice.pick(&[2, 2, 3]), !dice.one_in(3));
    draft.add(Table::new("[cluster]").with("hosts", hosts));
    draft.add(Table::new("[disk]").text("sector", 4096));
    draft.add(Table::new("[[resource]]").with("num_hosts", hosts));
    draft.add(
        Table::new("[check]")
            .text("world", "ballots")
            .with("acquires", dice.between(2, 5))
            .with("crashes", dice.pick(&[0, 1, 1, 2, 3]))
            .with("late_writes", dice.pick(&[0, 1, 2]))
            .with("errors", dice.pick(&[0, 1, 2, 3]))
            .flag("shared", shared)
            .flag("conversions", shared && !dice.one_in(3))
            .flag("residue", true)
            // This reduction relies on how the engine ballots, and a walk gains nothing by it.
            .with("without", "[\"memory\"]")
            .flag("walks", true)
            .with("states", 40_000),
    );
    let of_io = Fault::ALL.iter().filter(|fault| fault.trigger() == Trigger::Io && !fault.beyond());
    for fault in of_io.filter(|fault| (is_caw || !fault.is_about_caw()) && dice.one_in(5)) {
        draft.add(Table::new(&format!("[faults.{fault}]")));
    }
}

fn add_contender(dice: &Dice, draft: &mut Draft) {
    let shared = dice.one_in(2);
    draft.add(Table::new("[[host]]").with("io_timeout", dice.pick(&[5, 15, 30, 60, 120])));
    draft.add(Table::new("[[host]]").with("io_timeout", dice.pick(&[60, 90, 120, 180])));
    draft.add(
        Table::new("[check]")
            .text("world", "contender")
            .with("tick", 60)
            .text("slow_reads", dice.word("scans looks"))
            .flag("shared", shared)
            .flag("conversions", shared && dice.one_in(2))
            .flag("rejoins", dice.one_in(2))
            .with("states", 20_000),
    );
}

fn add_takeover(dice: &Dice, draft: &mut Draft) {
    let watchdog = dice.between(2, 6);
    draft.add(
        Table::new("[cluster]")
            .with("watchdog", watchdog)
            .with("test_interval", 1)
            .with("kill_grace", dice.between(0, watchdog - 1)),
    );
    for _ in 0..2 {
        draft.add(Table::new("[[host]]").with("io_timeout", dice.between(1, 2)));
    }
    let mut check = Table::new("[check]").text("world", "leases").with("tick", 10).with("states", 40_000);
    for key in ["role", "jitter", "stalls", "daemon_kills", "late_renewals"] {
        check = check.flag(key, dice.one_in(2));
    }
    draft.add(check);
}
