//! The *price* of a cluster's settings: what each of its failures does today, and what with a remedy. The terminal, the
//! report and JSON share these figures.

use crate::account::SECOND;
use explain::settings::GUEST_TIMEOUT;
use lease_core::printable::shown;
use model::history::{Property, Symptom};
use scenarios::moments::{is_cut, length_of_outage};
use scenarios::{Scenario, Toll};
use serde::Serialize;
use text::table::columns;
use tune::configuration::present_wait;
use tune::formulas::{MARGIN, SHORTEST_GUEST_TIMEOUT};
use tune::scripted::quickest;

/// A stall may end so many seconds after its outage.
const STALL_SLACK: u64 = 5;

/// One scenario file.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct Failure {
    pub scenario: String,
    /// The first sentence of its title.
    pub title: String,
    pub max_downtime_seconds: Option<u64>,
    pub today: Fate,
    /// `None`: there is no remedy.
    pub with_remedy: Option<Fate>,
}

/// What a failure does under some settings.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct Fate {
    pub passes: bool,
    pub worst: Damage,
    /// The worst harm that the file forbids. A pass can have one that its file accepts.
    pub forbidden: Option<Damage>,
    /// The longest one. `None`: one has lasted to the end of its run.
    pub downtime_seconds: Option<u64>,
    /// The smallest one. `None`: it fails, nothing is near, or the formulas do not explain the pass.
    pub margin: Option<Margin>,
}

/// The least comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Damage {
    None,
    /// I/O waits for the outage, and then goes on.
    Stall,
    Downtime,
    FailedWrite,
    Kill,
    Reset,
    /// A violation that is no split brain, and no limit of the file.
    Invariant,
    /// Nothing stops a host that hangs.
    NoWatchdog,
    SplitBrain,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize)]
#[non_exhaustive]
pub struct Margin {
    pub seconds: u64,
    /// [`Damage::Downtime`] stands for `max_downtime`.
    pub before: Damage,
}

/// A setting that a remedy changes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[non_exhaustive]
pub struct NewSetting {
    /// As `--set` takes it.
    pub key: String,
    /// Several values have commas between them. `None`: the files state none, and there is no default.
    pub today: Option<String>,
    /// Whether the files mark today's value as a guess.
    pub is_guess: bool,
    pub new: String,
}

impl NewSetting {
    pub fn new(key: &str, today: Option<String>, is_guess: bool, new: &str) -> NewSetting {
        NewSetting { key: key.to_owned(), today, is_guess, new: new.to_owned() }
    }
}

/// Returns for each cut of the script how long hosts lack their storage at most, in seconds. `None`: for ever.
fn outages(scenario: &Scenario) -> impl Iterator<Item = Option<u64>> {
    let cuts = scenario.script.iter().filter(|event| is_cut(&event.command));
    cuts.map(|cut| Some(length_of_outage(scenario, cut)?.high.div_ceil(SECOND)))
}

/// Returns the seconds by which the leases outlast the longest outage, whenever it begins.
fn before_kill(scenario: &Scenario) -> Option<f64> {
    let longest = outages(scenario).collect::<Option<Vec<_>>>()?.into_iter().max()?;
    Some(quickest(scenario).covers() + MARGIN - longest as f64)
}

/// Returns the seconds by which I/O fails before the watchdog can fire, once a host has lost its storage.
fn before_reset(scenario: &Scenario) -> Option<f64> {
    outages(scenario).next()?;
    let wait = |storage: usize| match scenario.mount(storage) {
        Some(mount) => mount.first_failure().map_or(f64::INFINITY, |micros| micros as f64 / SECOND as f64),
        None => present_wait(scenario, storage)[1],
    };
    let longest = (0..scenario.storages.len()).map(wait).fold(0.0, f64::max);
    Some(quickest(scenario).advised_queue(!scenario.lvm.is_empty()) + MARGIN - longest)
}

impl Damage {
    /// Returns the harm of a violation.
    pub fn of(property: Property, symptom: Option<Symptom>) -> Damage {
        match symptom {
            _ if property.rule().is_split_brain => Damage::SplitBrain,
            Some(Symptom::ForbiddenReset) => Damage::Reset,
            Some(Symptom::ForbiddenKill) => Damage::Kill,
            Some(Symptom::ForbiddenFailedWrite) => Damage::FailedWrite,
            _ if scenarios::cause::is_about_availability(property) => Damage::Downtime,
            _ => Damage::Invariant,
        }
    }
}

impl Fate {
    /// The fate of a file that passes.
    pub fn of_pass(scenario: &Scenario, toll: Toll) -> Fate {
        let fate = Fate { passes: true, ..Fate::of_failure(scenario, toll, None) };
        if toll.has_split_brain {
            return fate;
        }
        let mut margins = Vec::new();
        if !toll.has_kill && !toll.has_failed_write {
            margins.extend(before_kill(scenario).map(|seconds| (seconds, Damage::Kill)));
        } else if toll.has_kill && !toll.has_reset {
            margins.extend(before_reset(scenario).map(|seconds| (seconds, Damage::Reset)));
        }
        if let (Some(limit @ 1..), Some(down)) = (scenario.forbidden().downtime_micros_max, fate.downtime_seconds) {
            margins.push(((limit / SECOND) as f64 - down as f64, Damage::Downtime));
        }
        if margins.iter().any(|(seconds, _)| *seconds < 0.0) {
            return fate;
        }
        let margin = margins.into_iter().map(|(seconds, before)| Margin { seconds: seconds as u64, before }).min();
        Fate { margin, ..fate }
    }

    /// The fate of a file whose runs pass, but whose hosts lack a watchdog.
    pub fn without_watchdog(scenario: &Scenario, toll: Toll) -> Fate {
        let harm = Damage::NoWatchdog;
        Fate { worst: harm, forbidden: Some(harm), ..Fate::of_failure(scenario, toll, None) }
    }

    /// The fate of a file that fails. Its `violation` may have come in another run than those of the `toll`.
    pub fn of_failure(scenario: &Scenario, toll: Toll, violation: Option<(Property, Option<Symptom>)>) -> Fate {
        let seconds = (toll.downtime_micros + SECOND / 2) / SECOND;
        let is_resumed = !toll.stays_down && !toll.has_crash;
        let is_stall = is_resumed && outages(scenario).flatten().any(|outage| seconds <= outage + STALL_SLACK);
        let of_runs = match toll {
            Toll { has_split_brain: true, .. } => Damage::SplitBrain,
            Toll { has_reset: true, .. } => Damage::Reset,
            Toll { has_kill: true, .. } => Damage::Kill,
            Toll { has_failed_write: true, .. } => Damage::FailedWrite,
            Toll { downtime_micros: 0, .. } => Damage::None,
            _ if is_stall => Damage::Stall,
            _ => Damage::Downtime,
        };
        let violated = violation.map(|(property, symptom)| Damage::of(property, symptom));
        let limits = scenario.forbidden();
        let forbidden = match of_runs {
            // The file accepts that one, so it fails for something else.
            Damage::SplitBrain => violated.or(Some(of_runs)),
            Damage::Reset if limits.reset => violated.max(Some(of_runs)),
            Damage::Kill if limits.kill && limits.kills_allowed_on.is_empty() => violated.max(Some(of_runs)),
            _ => violated,
        };
        let worst = of_runs.max(forbidden.unwrap_or(Damage::None));
        Fate { passes: false, worst, forbidden, downtime_seconds: (!toll.stays_down).then_some(seconds), margin: None }
    }

    /// Returns the fate without its split brain, if the file accepts that and fails for lesser harm.
    pub fn beside_split_brain(self) -> Option<Fate> {
        let forbidden = self.forbidden?;
        (self.worst == Damage::SplitBrain && forbidden != self.worst).then_some(Fate { worst: forbidden, ..self })
    }

    /// Names the damage and the downtime in a few words.
    pub fn words(self) -> String {
        let down = self.downtime_seconds.map_or("stays down".to_owned(), |seconds| format!("down {seconds} s"));
        match self.worst {
            Damage::None => "no downtime".to_owned(),
            Damage::Stall => down.replace("down", "stalls"),
            Damage::Downtime => down,
            Damage::FailedWrite => format!("I/O errors, {down}"),
            Damage::Kill => format!("killed, {down}"),
            Damage::Reset => format!("host reset, {down}"),
            Damage::Invariant => "invariant violated".to_owned(),
            Damage::NoWatchdog => "no watchdog".to_owned(),
            Damage::SplitBrain => "split brain".to_owned(),
        }
    }
}

impl Margin {
    pub fn words(self) -> String {
        let before = match self.before {
            Damage::Kill => "a kill",
            Damage::Reset => "a reset",
            _ => "the limit",
        };
        format!("{} s before {before}", self.seconds)
    }
}

impl Failure {
    pub fn new(scenario: &Scenario, today: Fate, with_remedy: Option<Fate>) -> Failure {
        let title = scenario.title().split(". ").next().unwrap_or_default().trim_end_matches('.');
        let max_downtime_seconds = scenario.forbidden().downtime_micros_max.map(|micros| micros / SECOND);
        Failure { scenario: scenario.name.clone(), title: title.to_owned(), max_downtime_seconds, today, with_remedy }
    }

    /// Returns its fate with the remedy, or else today's.
    pub fn last(&self) -> Fate {
        self.with_remedy.unwrap_or(self.today)
    }

    /// Returns by how many seconds the remedy lengthens the downtime.
    pub fn growth(&self) -> i64 {
        let seconds = |fate: Fate| fate.downtime_seconds.map_or(i64::from(i32::MAX), |seconds| seconds as i64);
        seconds(self.last()) - seconds(self.today)
    }
}

/// Puts the failures that the remedy leaves first, and then the worst growth.
pub fn sort(failures: &mut [Failure]) {
    failures.sort_by_key(|it| (it.last().passes, -it.growth(), it.scenario.clone()));
}

/// Returns the table for a terminal.
pub fn table(failures: &[Failure]) -> String {
    let cell = |fate: Fate| match (fate.passes, fate.forbidden) {
        (true, _) => fate.words(),
        (false, Some(_)) => match fate.beside_split_brain() {
            Some(forbidden) => format!("FAILS: {}; also split brain", forbidden.words()),
            None => format!("FAILS: {}", fate.words()),
        },
        (false, None) => "FAILS: not tested".to_owned(),
    };
    let row = |it: &Failure| {
        let margin = it.last().margin.map_or(String::new(), Margin::words);
        vec![shown(&it.scenario).to_string(), cell(it.today), cell(it.last()), margin]
    };
    columns(&["failure ", "today ", "with these settings ", "margin "], &failures.iter().map(row).collect::<Vec<_>>())
}

/// Returns what is not simulated about a stall that passes. `None`: none is so long.
pub fn about_guests(failures: &[Failure]) -> Option<&'static str> {
    let is_long = |fate: Fate| {
        fate.passes && fate.worst == Damage::Stall && fate.downtime_seconds > Some(SHORTEST_GUEST_TIMEOUT as u64)
    };
    failures.iter().map(Failure::last).any(is_long).then_some(GUEST_TIMEOUT)
}
