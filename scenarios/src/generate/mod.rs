//! Generated scenarios: a seed draws the text of an ordinary scenario file, within the fault model.
//!
//! Each scenario has a *focus*, such as ballots or takeovers, which keeps it small and its runs short. Its times lie
//! near the limits of the protocol, and its other values come from short lists, so that things coincide. The run that
//! belongs to the scenario of a seed has the same seed.
//!
//! | file | draws |
//! |---|---|
//! | `focus.rs` | what a scenario is about, and so which of the following it has |
//! | `cluster.rs`, `records.rs` | hosts, disks and areas; what is on the disks before the run |
//! | `leases.rs`, `sanlock5.rs` | the kinds of lease of sanlock 5, upgrades and dead marks, in a second series of scenarios |
//! | `workload.rs` | what clients do by themselves, and the faults that happen again and again |
//! | `mishaps.rs` | single faults at chosen moments, and further faults during the recovery |
//! | `requests.rs` | requests of scripted clients and administrators |
//! | `vms.rs` | VMs, their manager, pools and hosted engines |
//! | `lvm.rs` | whole scenarios with volume groups, for a share of the seeds of both series |
//! | `close_cases.rs`, `edges.rs` | small scenarios with repetitions, near-equal names, values at their limits and quick successions, for another share |
//! | `crowds.rs` | many hosts on slow storage, for a few seeds of the first series |
//!
//! To draw a new key of the language, add it where its table is drawn. `scenarios/tests/what_can_happen.rs` names each
//! key that no search draws.

mod close_cases;
mod cluster;
mod crowds;
mod dice;
mod draft;
mod edges;
mod focus;
mod leases;
mod lvm;
mod mishaps;
mod records;
mod requests;
mod sanlock5;
pub(crate) mod shrink;
pub(crate) mod smaller;
mod vms;
mod workload;
pub(crate) mod worlds;

pub use close_cases::close_case_seeds;
use cluster::Cluster;
use dice::Dice;
use draft::{Draft, Table};
use focus::Focus;
use leases::Leases;
use scenario_file::behaviours::Behaviours;
use scenario_file::extras::Provenance;
use scenario_file::origin::created_by;
use scenario_file::scenario::Scenario;

/// The name of all generated scenarios together, and the beginning of the name of each.
const NAME: &str = "generated";
/// The same for the scenarios that need sanlock 5.
const NAME_5: &str = "generated5";

/// Returns the scenario that this seed draws. Its name is `generated-SEED`, and `hardened` must hold in all its runs.
///
/// A later release may draw another scenario for the same seed. To keep a scenario, keep its [`Scenario::text`].
pub fn generated(seed: u64) -> Scenario {
    draw(seed, &Behaviours::default(), false, false)
}

/// Returns the scenario that this seed draws, with the behaviours and the real programs of `template`. For real
/// programs, the hosts get only settings that each sanlock has. If the template needs sanlock 5, so does the result.
pub fn generated_like(template: &Scenario, seed: u64) -> Scenario {
    Scenario {
        external: template.external.clone(),
        ..draw(seed, &template.behaviours, template.external.is_some(), template.needs_sanlock_5())
    }
}

/// Returns the *template*: an empty scenario that stands for all generated ones in a campaign and in its results.
pub fn generated_template() -> Scenario {
    parse_generated(NAME, "# Generated scenarios: each seed draws one.\n")
}

/// Returns the template of the second series, whose scenarios have the leases of sanlock 5 or hosts that are upgraded
/// to it. Their names are `generated5-SEED`.
pub fn generated_template_5() -> Scenario {
    let text = "# Generated scenarios for sanlock 5: each seed draws one.\n[[lockspace]]\nleases = \"caw\"\n";
    parse_generated(NAME_5, text)
}

/// Returns the generated scenario with this name. `None`: there is none.
pub fn generated_named(name: &str) -> Option<Scenario> {
    Some(draw(seed_of_generated(name)?, &Behaviours::default(), false, name.starts_with(NAME_5)))
}

/// Returns the seed in a name such as `generated-17` or `generated5-17`. `None`: no generated scenario has this name.
pub fn seed_of_generated(name: &str) -> Option<u64> {
    let (_, digits) = name.split_once('-').filter(|(series, _)| [NAME, NAME_5].contains(series))?;
    digits.parse().ok().filter(|seed: &u64| seed.to_string() == digits)
}

/// Draws the text of a scenario, and reads it as any other file is read.
fn draw(seed: u64, behaviours: &Behaviours, is_for_real_programs: bool, is_for_sanlock_5: bool) -> Scenario {
    let (mut draft, title) = close_cases::draw(seed, is_for_real_programs, is_for_sanlock_5)
        .or_else(|| crowds::draw(seed, is_for_real_programs, is_for_sanlock_5))
        .or_else(|| lvm::draw(seed, is_for_real_programs, is_for_sanlock_5))
        .unwrap_or_else(|| draw_leases(seed, is_for_real_programs, is_for_sanlock_5));
    for (key, names) in [("with", &behaviours.with), ("without", &behaviours.without)] {
        if !names.is_empty() {
            draft.set("[behaviours]", key, format!("{names:?}"));
        }
    }
    let name = format!("{}-{seed}", if is_for_sanlock_5 { NAME_5 } else { NAME });
    let text = draft.text(&format!("{title}\n\nSeed {seed} has drawn this scenario."));
    parse_generated(&name, &text)
}

fn parse_generated(name: &str, text: &str) -> Scenario {
    let scenario = Scenario::parse(name, name, text).unwrap_or_else(|error| panic!("{error}, in:\n{text}"));
    created_by(Provenance::Generated, scenario)
}

/// Draws the tables of a scenario without volume groups, and returns them with its title.
fn draw_leases(seed: u64, is_for_real_programs: bool, is_for_sanlock_5: bool) -> (Draft, &'static str) {
    let dice = Dice::new(seed);
    let (focus, leases) = if is_for_sanlock_5 { Leases::draw(&dice) } else { (Focus::draw(&dice), Leases::Sanlock3) };
    let mut draft = Draft::default();
    let cluster = Cluster::draw(&dice, focus, leases, is_for_real_programs, &mut draft);
    records::draw(&dice, focus, &cluster, &mut draft);
    let mut author = Author { dice: &dice, focus, cluster: &cluster, draft, heals: focus.may_heal(), orphans: false };
    author.write();
    if let Some(connection) = Dice::for_purpose(seed, "generated connection").rarely(2, &["second", "registered"]) {
        author.draft.set("[workload]", "connection", format!("{connection:?}"));
    }
    (author.draft, focus.title())
}

/// Writes all that happens in a cluster. The other files of this folder add its methods.
struct Author<'a> {
    dice: &'a Dice,
    focus: Focus,
    cluster: &'a Cluster,
    draft: Draft,
    /// Whether the run may end with a liveness phase. An event clears this if it makes a lease unavailable for good.
    heals: bool,
    /// Whether a scripted client may leave an orphan, which the workload must then adopt in the liveness phase.
    orphans: bool,
}

impl Author<'_> {
    /// Adds an event, or any other table, to the scenario.
    fn add(&mut self, table: Table) {
        self.draft.add(table);
    }
}
