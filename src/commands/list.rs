//! `list`: prints the names of scenarios, properties, faults and so on (see [`crate::arguments::names`]): all, those of one kind,
//! or those with some words. Or prints one of the generated parts of the manual.
//!
//! `beyond` says that a scenario or a fault is beyond the fault model: it breaks an assumption on which leases rely.

use crate::arguments::json::JsonOption;
use crate::arguments::names::{self, Kind};
use crate::terminal::screen::Screen;
use clap::Args;
use explain::procedures::{self, Instructions, Names};
use harness::internal::input::guesses::is_same_name;
use harness::internal::input::templates::RECIPES;
use harness::internal::misuse::Misuse;
use lease_core::api::Coverage;
use lease_core::mutants::{Mutant, Place};
use lease_core::profile::Profile;
use model::history::Property;
use reports::account::rule;
use reports::table::columns;
use reports::{documents, weak_points};
use scenarios::{Fault, ProfileName, Scenario, Trigger, catalogue, worlds};
use serde::Serialize;
use std::collections::BTreeMap;
use text::wrap;

pub(crate) const EXIT_STATUS: &str = "Exit status: 0 something is listed, 1 nothing matches, 2 misuse.";

#[derive(Args, Debug)]
#[command(after_help = EXIT_STATUS)]
#[command(mut_arg("words", |words| words.value_name("[KIND] WORD").help(KINDS_AND_WORDS)))]
pub(crate) struct Arguments {
    #[command(flatten)]
    filter: Filter,
    /// Print a generated part of the manual instead, as Markdown
    #[arg(long, value_name = "TABLE", conflicts_with_all = ["json", "words"])]
    markdown: Option<Table>,
}

const KINDS_AND_WORDS: &str = "List only one kind: recipes, scenarios, worlds, invariants, faults, known-bugs, \
    mutants, coverage, procedures or terms. List only the entries that contain each word, in any column of --verbose";

/// Which entries of a kind are listed, and how.
#[derive(Args, Debug)]
pub(crate) struct Filter {
    /// List only the entries that contain each word, in any column of --verbose
    #[arg(value_name = "WORD")]
    words: Vec<String>,
    /// Show all columns, such as the expected verdicts, and do not truncate text
    #[arg(short, long)]
    verbose: bool,
    #[command(flatten)]
    json: JsonOption,
}

/// A generated part of the manual.
#[derive(Clone, Copy, clap::ValueEnum, Debug)]
enum Table {
    /// Known bugs, and the scenarios that are about them
    Bugs,
    /// Capabilities, and the scenarios that use them
    Capabilities,
    /// Scenarios with VMs, and the results of 100 seeds under each of the three profiles
    Vms,
    /// Messages and result codes, and what they mean
    Messages,
    /// The exemptions: what the checks skip, and why
    Excuses,
    /// The possible outcomes of an I/O
    IoFaults,
    /// What sanlock does wrong, and what helps
    WeakPoints,
    /// The findings that real daemons confirm
    Confirmed,
    /// All findings with two owners or two writers, with their conditions and evidence
    Findings,
    /// What an operator should do about the known bugs
    Advice,
    /// Remedies for the findings in which two hosts write to one volume
    TwoWriters,
    /// All procedures for shared LVM
    Procedures,
    /// The settings of hosts, and where each counts
    Settings,
    /// All known bugs, each with its switch
    Behaviours,
    /// Every table, key, fault and event of scenario files
    ScenarioFormat,
    /// The scenarios without VMs and the worlds, with their expected verdicts
    Scenarios,
    /// All commands with their options, examples and exit statuses
    Commands,
}

/// All that `list` prints, in the form of its JSON.
#[derive(Serialize)]
struct Listing {
    format: &'static str,
    version: u32,
    recipes: Vec<ListedRecipe>,
    scenarios: Vec<ListedScenario>,
    worlds: Vec<ListedWorld>,
    properties: Vec<ListedProperty>,
    faults: Vec<ListedFault>,
    behaviours: Vec<ListedBehaviour>,
    /// What `behaviours` are called in the first release.
    decisions: Vec<ListedBehaviour>,
    coverage: Vec<ListedMark>,
    /// What `coverage` is called in the first release.
    rare: Vec<ListedMark>,
    mutants: Vec<ListedMutant>,
    procedures: Vec<Instructions>,
    terms: Vec<ListedTerm>,
}

#[derive(Serialize)]
struct ListedScenario {
    name: String,
    title: String,
    beyond: bool,
    hosts: usize,
    /// The expected result under this profile, as in the next two fields.
    hardened: String,
    sanlock_3_8_5: String,
    /// `None`: the scenario does not need sanlock 5.
    #[serde(skip_serializing_if = "Option::is_none")]
    sanlock_5_1: Option<String>,
    /// `None` for scenarios without VMs.
    #[serde(skip_serializing_if = "Option::is_none")]
    without_leases: Option<String>,
}

#[derive(Serialize)]
struct ListedWorld {
    name: String,
    title: String,
    beyond: bool,
    hosts: usize,
    /// The kind of the state space, such as `ballots`.
    kind: &'static str,
    /// Whether the search takes so long that it runs only if the user names it.
    long: bool,
    /// The number of different states in the whole state space, if it is known.
    unique_states: Option<u64>,
    /// The expected result under each possible profile.
    #[serde(flatten)]
    expected: BTreeMap<&'static str, String>,
}

#[derive(Serialize)]
struct ListedRecipe {
    name: &'static str,
    title: &'static str,
}

#[derive(Serialize)]
struct ListedProperty {
    name: &'static str,
    /// What tables call its violation.
    violation: &'static str,
    title: &'static str,
}

#[derive(Serialize)]
struct ListedFault {
    name: &'static str,
    /// What triggers the fault, in words.
    injection: &'static str,
    /// What `injection` is called in the first release.
    strikes: &'static str,
    beyond: bool,
    /// What happens.
    title: &'static str,
}

#[derive(Clone, Serialize)]
struct ListedBehaviour {
    name: &'static str,
    sanlock_3_8_5: &'static str,
    hardened: &'static str,
    /// What 3.8.5 does wrong.
    title: String,
}

#[derive(Serialize)]
struct ListedTerm {
    name: String,
    synonyms: Vec<String>,
    title: String,
}

#[derive(Clone, Serialize)]
struct ListedMark {
    name: &'static str,
    what: &'static str,
}

#[derive(Serialize)]
struct ListedMutant {
    name: &'static str,
    /// What the bug changes.
    change: &'static str,
    /// The property that the mutant should violate first.
    expected: &'static str,
    /// Whether the mutant is implemented, and can be run.
    built: bool,
    place: String,
}

/// Says where a mutant's bug is, or, if the mutant is not implemented, what the simulator lacks for it.
fn mutant_place(mutant: Mutant) -> String {
    match mutant.place() {
        Place::Engine => "engine".to_owned(),
        Place::Host => "host".to_owned(),
        Place::Missing(what) => format!("not built: needs {what}"),
    }
}

fn listed_scenario(scenario: Scenario) -> ListedScenario {
    ListedScenario {
        title: scenario.title().to_owned(),
        beyond: scenario.beyond,
        hosts: scenario.hosts.len(),
        hardened: scenario.expected(ProfileName::Hardened).to_string(),
        sanlock_3_8_5: if scenario.can_run_under(ProfileName::Sanlock385) {
            scenario.expected(ProfileName::Sanlock385).to_string()
        } else {
            "-".to_owned()
        },
        sanlock_5_1: scenario.needs_sanlock_5().then(|| scenario.expected(ProfileName::Sanlock51).to_string()),
        without_leases: (!scenario.vms.is_empty()).then(|| scenario.expected(ProfileName::WithoutLeases).to_string()),
        name: scenario.name,
    }
}

fn listed_world(world: Scenario) -> ListedWorld {
    let check = world.check.as_ref().expect("every world has it");
    ListedWorld {
        title: world.title().to_owned(),
        beyond: world.beyond,
        hosts: world.hosts.len(),
        kind: world.world_kind().expect("it is a world").name(),
        long: check.long,
        unique_states: check.unique(world.usual_profile()),
        expected: world.profiles().map(|profile| (profile.id(), world.expected(profile).to_string())).collect(),
        name: world.name,
    }
}

/// Collects all scenarios, state spaces, properties, faults, behaviours, coverage marks, mutants and terms. Reading the
/// catalogue is slow, so scenarios and state spaces stay empty unless they are among the `kinds`.
fn listing(kinds: &[Kind]) -> Listing {
    let read = |kind, all: fn() -> Vec<Scenario>| if kinds.contains(&kind) { all() } else { Vec::new() };
    let scenarios = read(Kind::Scenario, catalogue).into_iter().map(listed_scenario);
    let worlds = read(Kind::World, worlds).into_iter().map(listed_world);
    let injection = |fault: &Fault| match fault.trigger() {
        Trigger::Timed => "by the clock",
        Trigger::Io => "an I/O",
        Trigger::Ghost => "a write whose host is gone",
        Trigger::Client => "a client",
    };
    // The profiles have the behaviours of the engine. Those of wdmd, vdsm and libvirt are only weak points.
    let variant = |profile: Profile, name| {
        profile.table().into_iter().find(|(known, _)| *known == name).map(|(_, variant)| variant)
    };
    let behaviours = weak_points::all().map(|point| ListedBehaviour {
        name: point.behaviour,
        sanlock_3_8_5: variant(Profile::SANLOCK_3_8_5, point.behaviour).unwrap_or(point.flaw),
        hardened: variant(Profile::HARDENED, point.behaviour).unwrap_or(point.fix),
        title: point.sentence() + ".",
    });
    let behaviours = behaviours.collect::<Vec<_>>();
    let coverage = Coverage::ALL.iter().map(|coverage| ListedMark { name: coverage.id(), what: coverage.words() });
    let coverage = coverage.collect::<Vec<_>>();
    let listed = |fault: &Fault| {
        let injection = injection(fault);
        ListedFault { name: fault.id(), injection, strikes: injection, beyond: fault.beyond(), title: fault.words() }
    };
    Listing {
        format: "leaselab-list",
        version: 1,
        recipes: RECIPES.iter().map(|recipe| ListedRecipe { name: recipe.name, title: recipe.title() }).collect(),
        scenarios: scenarios.collect(),
        worlds: worlds.collect(),
        properties: Property::ALL
            .iter()
            .map(|property| ListedProperty {
                name: property.id(),
                violation: rule(*property).short,
                title: property.title(),
            })
            .collect(),
        faults: Fault::ALL.iter().map(listed).collect(),
        // `decisions`, `rare` and `strikes` repeat other fields under the keys of the first release.
        decisions: behaviours.clone(),
        behaviours,
        rare: coverage.clone(),
        coverage,
        mutants: Mutant::ALL
            .iter()
            .map(|mutant| ListedMutant {
                name: mutant.name(),
                change: mutant.change(),
                expected: mutant.expected(),
                built: mutant.is_built(),
                place: mutant_place(*mutant),
            })
            .collect(),
        procedures: procedures::ALL.iter().map(|procedure| procedure.instructions(&Names::default())).collect(),
        terms: names::terms()
            .map(|term| ListedTerm { name: term.name, synonyms: term.synonyms, title: term.meaning })
            .collect(),
    }
}

/// Runs `leaselab list`: prints names as tables or JSON, or one generated part of the manual. Returns the exit
/// status: 1 if nothing matches.
pub(crate) fn run(arguments: &Arguments, screen: &mut Screen) -> Result<u8, Misuse> {
    if let Some(table) = arguments.markdown {
        let all = || catalogue().into_iter().chain(worlds()).collect::<Vec<_>>();
        screen.say(&match table {
            Table::Bugs => documents::bugs(&all()),
            Table::Capabilities => documents::capabilities(&all()),
            Table::Vms => documents::virtual_machines(&catalogue()),
            Table::IoFaults => reports::faults::io_document(),
            Table::Excuses => reports::excuses::document(),
            Table::WeakPoints => reports::weak_points::document(),
            Table::Confirmed => reports::confirmed::document(),
            Table::Findings => reports::findings::in_full(),
            Table::Advice => reports::weak_points::advice(),
            Table::TwoWriters => reports::findings::with_volumes(),
            Table::Procedures => reports::procedures::document(),
            Table::Settings => reports::settings::document(),
            Table::Behaviours => reports::weak_points::behaviours(),
            Table::ScenarioFormat => reports::scenario_format::document(),
            Table::Scenarios => documents::scenarios(&catalogue(), &worlds()),
            Table::Commands => crate::reference(),
            Table::Messages => reports::messages::messages(),
        })?;
        return Ok(0);
    }
    let words = &arguments.filter.words[..];
    let kind_of =
        |word: &String| Kind::ALL.into_iter().find(|kind| kind.words().iter().any(|known| is_same_name(known, word)));
    match words.first().and_then(kind_of) {
        Some(kind) => print(&[kind], &words[1..], &arguments.filter, screen),
        None => print(&Kind::ALL, words, &arguments.filter, screen),
    }
}

/// Runs `leaselab scenario list`. Returns the exit status: 1 if nothing matches.
pub(crate) fn scenarios(filter: &Filter, screen: &mut Screen) -> Result<u8, Misuse> {
    print(&[Kind::Scenario], &filter.words, filter, screen)
}

/// Prints the entries of these kinds that contain all `words`. Returns the exit status: 1 if there are none.
fn print(kinds: &[Kind], words: &[String], filter: &Filter, screen: &mut Screen) -> Result<u8, Misuse> {
    // In `list --json -`, the dash asks for standard output, as in other commands.
    let words = words.iter().filter(|word| *word != "-").map(|word| word.to_lowercase()).collect::<Vec<_>>();
    let is_wanted = |kind, row: &[String]| {
        let text = row.join("\n").to_lowercase();
        kinds.contains(&kind) && words.iter().all(|word| text.contains(word))
    };
    let needs_only_titles =
        words.is_empty() && !filter.verbose && !filter.json.is_printed() && filter.json.file().is_none();
    let mut listing = listing(if needs_only_titles { &[] } else { kinds });
    let mut sections = Vec::from(listing.retain(&is_wanted));
    let titled = |name: &str| vec![name.to_owned(), scenarios::title_of(name).unwrap_or_default()];
    for section in sections.iter_mut().filter(|section| needs_only_titles && kinds.contains(&section.kind)) {
        match section.kind {
            Kind::Scenario => section.rows.extend(scenarios::scenario_names().map(titled)),
            Kind::World => section.rows.extend(scenarios::world_names().map(titled)),
            _ => {}
        }
    }
    sections.retain(|section| !section.rows.is_empty());
    filter.json.put(&listing, screen)?;
    if !filter.json.is_printed() {
        print_sections(&sections, filter.verbose, screen)?;
    }
    if sections.is_empty() {
        let kind = words.first().and_then(|word| scenarios::nearest(word, Kind::ALL.map(|kind| kind.words()[1])));
        let hint = kind.filter(|_| kinds.len() > 1).map_or(String::new(), |kind| format!(" (did you mean {kind}?)"));
        let hint = harness::internal::input::guesses::hint(&words.join(" ")).unwrap_or(hint);
        screen.warn(&format!("no entry of the list contains {}{hint}", words.join(" and ")));
    }
    Ok(u8::from(sections.is_empty()))
}

/// Prints the tables. Only a terminal gets sentences below them, so that a pipe has one line for each entry.
fn print_sections(sections: &[Section], is_verbose: bool, screen: &mut Screen) -> Result<(), Misuse> {
    let width = screen.columns();
    let has_sentences = width.is_some() && !is_verbose && !screen.is_quiet;
    for (index, section) in sections.iter().enumerate() {
        if index > 0 {
            screen.say("\n")?;
        }
        if is_verbose {
            screen.table(&columns(section.heading, &section.rows))?;
        } else {
            screen.say(&section.brief(width))?;
        }
        if has_sentences {
            screen.prose(&format!("\n{}\n", caption(section.kind)))?;
        }
    }
    if has_sentences && !sections.is_empty() {
        screen.prose("To read more about one entry: leaselab explain NAME\n")?;
    }
    if has_sentences && sections.len() > 1 {
        let kinds = Kind::ALL.map(|kind| kind.words()[1]).join(", ");
        screen.prose("To list fewer entries: leaselab list [KIND] [WORD]...\n")?;
        screen.prose(&format!("The kinds are {kinds}.\n"))?;
    }
    Ok(())
}

/// Says what the entries of a kind are, and how to use one.
fn caption(kind: Kind) -> &'static str {
    match kind {
        Kind::Recipe => {
            "A recipe is a template for a failure that operators fear. `leaselab scenario new NAME -o my.toml` writes \
             it to a file that you can edit, and `leaselab simulate my.toml` shows what happens."
        }
        Kind::Scenario => {
            "A scenario describes a cluster and what goes wrong in it. `leaselab simulate NAME` runs one of these."
        }
        Kind::World => "A world is a cluster so small that `leaselab check NAME` can try every interleaving.",
        Kind::Property => "leaselab checks these invariants in its runs, and names a violated one by its id.",
        Kind::Fault => "These are the faults that a scenario file can inject, each as [faults.NAME].",
        Kind::Behaviour => {
            "These are the known bugs in sanlock and related programs. `leaselab simulate SCENARIO --with NAME` \
             simulates the fix for one."
        }
        Kind::Mutant => "A mutant is a deliberate bug in the simulated sanlock, used to test leaselab's checks.",
        Kind::CoverageMark => "A coverage mark names a rare situation. leaselab counts how often its runs reach each.",
        Kind::Procedure => "A procedure is a list of commands for hosts that share an LVM volume group.",
        Kind::Term => "These are the words that leaselab and its manual use.",
    }
}

/// Says how to use an entry of a kind, in a few words.
fn usage(kind: Kind) -> &'static str {
    match kind {
        Kind::Recipe => "each is a template for a scenario file; to write one: leaselab scenario new NAME -o my.toml",
        Kind::Scenario => "to simulate one: leaselab simulate NAME",
        Kind::World => "each is a small cluster; to try every interleaving: leaselab check NAME",
        _ => "to read more about one: leaselab explain NAME",
    }
}

/// The entries of one kind as a table. The first column has the names, and the last one describes them.
struct Section {
    kind: Kind,
    heading: &'static [&'static str],
    rows: Vec<Vec<String>>,
}

impl Section {
    /// Keeps the `entries` whose rows are wanted, and returns these rows.
    fn of<T>(
        kind: Kind,
        heading: &'static [&'static str],
        entries: &mut Vec<T>,
        row: impl Fn(&T) -> Vec<String>,
        is_wanted: &dyn Fn(Kind, &[String]) -> bool,
    ) -> Section {
        entries.retain(|entry| is_wanted(kind, &row(entry)));
        Section { kind, heading, rows: entries.iter().map(row).collect() }
    }

    /// Returns one line for each entry, with its name and description. Cuts the lines to the `width` of a terminal.
    fn brief(&self, width: Option<usize>) -> String {
        let last = self.heading.len() - 1;
        let rows = self.rows.iter().map(|row| vec![row[0].clone(), row[row.len() - 1].clone()]).collect::<Vec<_>>();
        // A pipe gets no sentences below the table, so the heading says how to go on.
        let hint = if width.is_none() { format!("({}) ", usage(self.kind)) } else { String::new() };
        let description = format!("{}{hint}", self.heading[last]);
        let table = columns(&[self.heading[0], description.as_str()], &rows);
        table.lines().map(|line| wrap::cut(line, width.unwrap_or(usize::MAX)) + "\n").collect()
    }
}

impl Listing {
    /// Keeps the entries that are wanted by their kind and their row in a table. Returns the table of each kind.
    fn retain(&mut self, is_wanted: &dyn Fn(Kind, &[String]) -> bool) -> [Section; 10] {
        let cells = |cells: &[&str]| cells.iter().map(|cell| (*cell).to_owned()).collect::<Vec<_>>();
        let fault_model = |beyond: bool| if beyond { "beyond" } else { "within" };
        let scenario = |entry: &ListedScenario| {
            let sanlock =
                entry.sanlock_5_1.as_ref().map_or(entry.sanlock_3_8_5.clone(), |result| format!("5.1: {result}"));
            cells(&[&entry.name, fault_model(entry.beyond), &entry.hardened, &sanlock, &entry.title])
        };
        let world = |entry: &ListedWorld| {
            let states = entry.unique_states.map_or("-".to_owned(), |states| states.to_string());
            let length = if entry.long { "long" } else { "short" };
            let [sanlock, hardened, without] =
                ProfileName::ALL.map(|profile| entry.expected.get(profile.id()).map_or("-", String::as_str));
            let of_5_1 = entry.expected.get(ProfileName::Sanlock51.id()).map(|result| format!("5.1: {result}"));
            let sanlock = of_5_1.as_deref().unwrap_or(sanlock);
            cells(&[&entry.name, fault_model(entry.beyond), length, &states, hardened, sanlock, without, &entry.title])
        };
        let property = |entry: &ListedProperty| cells(&[entry.name, entry.violation, entry.title]);
        let fault = |entry: &ListedFault| {
            let title = format!("{}{}", if entry.beyond { "Needs beyond = true. " } else { "" }, entry.title);
            cells(&[entry.name, fault_model(entry.beyond), entry.injection, &title])
        };
        let behaviour =
            |entry: &ListedBehaviour| cells(&[entry.name, entry.sanlock_3_8_5, entry.hardened, &entry.title]);
        let mutant = |entry: &ListedMutant| cells(&[entry.name, entry.expected, &entry.place, entry.change]);
        let mark = |entry: &ListedMark| cells(&[entry.name, entry.what]);
        let procedure = |entry: &Instructions| cells(&[entry.name, &entry.scope, entry.purpose]);
        let term = |entry: &ListedTerm| cells(&[&entry.name, &entry.synonyms.join(", "), &entry.title]);
        let recipe = |entry: &ListedRecipe| cells(&[entry.name, entry.title]);
        let sections = [
            Section::of(Kind::Recipe, &["RECIPE ", "WHAT HAPPENS "], &mut self.recipes, recipe, is_wanted),
            Section::of(Kind::Scenario, SCENARIOS, &mut self.scenarios, scenario, is_wanted),
            Section::of(Kind::World, WORLDS, &mut self.worlds, world, is_wanted),
            Section::of(Kind::Property, PROPERTIES, &mut self.properties, property, is_wanted),
            Section::of(Kind::Fault, FAULTS, &mut self.faults, fault, is_wanted),
            Section::of(Kind::Behaviour, BEHAVIOURS, &mut self.behaviours, behaviour, is_wanted),
            Section::of(Kind::Mutant, MUTANTS, &mut self.mutants, mutant, is_wanted),
            Section::of(Kind::CoverageMark, &["COVERAGE MARK ", "WHAT HAPPENED "], &mut self.coverage, mark, is_wanted),
            Section::of(Kind::Procedure, PROCEDURES, &mut self.procedures, procedure, is_wanted),
            Section::of(Kind::Term, &["TERM ", "ALSO ", "MEANING "], &mut self.terms, term, is_wanted),
        ];
        (self.decisions, self.rare) = (self.behaviours.clone(), self.coverage.clone());
        sections
    }
}

// The headings of the wide tables. A blank at the end aligns a column to the left.
const SCENARIOS: &[&str] = &["SCENARIO ", "FAULT_MODEL ", "hardened ", "sanlock_3_8_5 ", "WHAT HAPPENS "];
const WORLDS: &[&str] =
    &["WORLD ", "FAULT_MODEL ", "SEARCH ", "STATES", "hardened ", "sanlock_3_8_5 ", "without_leases ", "WHAT HAPPENS "];
const PROPERTIES: &[&str] = &["INVARIANT ", "VIOLATION ", "WHAT MUST HOLD "];
const FAULTS: &[&str] = &["FAULT ", "FAULT_MODEL ", "TRIGGER ", "WHAT HAPPENS "];
const BEHAVIOURS: &[&str] = &["BEHAVIOUR ", "sanlock_3_8_5 ", "hardened ", "KNOWN BUG "];
const PROCEDURES: &[&str] = &["PROCEDURE ", "RELEASES ", "PURPOSE "];
const MUTANTS: &[&str] = &["MUTANT ", "EXPECTED ", "PLACE ", "WHAT IS BROKEN "];
