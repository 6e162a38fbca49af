//! Finds out whether a real sanlock does what the engine (the simulated daemon) did in a run, or the other way round.
//! That may take many runs, which is why it is a study. Compares the answers and sectors of a run of each daemon.

use crate::conversations::{answer_in_words, sector_text};
use crate::trace::record::record;
use crate::trace::replay::{Player, replay};
use crate::trace::transfer::transfer;
use crate::trace::{Claim, Replay, Trace};
use lease_core::api::DiskId;
use lease_core::format::SectorKind;
use model::external::External;
use model::setup::{Host, Process, Setup};
use model::{Action, Event, Instant, Sink};
use scenario_run::case::Case;
use scenario_run::request::RunRequest;
use scenario_run::simulate::Verdict;
use std::collections::{BTreeMap, BTreeSet};

/// A violation is refuted only if the real sanlock has repeated this many different runs of the engine that have the
/// violation, and has never shown it.
const RUNS: usize = 20;
/// The engine looks for such runs in this many seeds for each seed of the real sanlock, which is that much slower.
const SEEDS_OF_ENGINE: u64 = 50;

/// Whether the two daemons agree about a run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Conclusion {
    /// Both have the result of the trace.
    Confirmed,
    /// The real sanlock never shows the engine's violation, or the other daemon fails where the trace holds.
    Refuted,
    /// The runs differ, but that is too little to refute the result.
    NotReproduced,
}

impl Conclusion {
    /// Returns the conclusion as reports print it.
    pub const fn words(self) -> &'static str {
        match self {
            Conclusion::Confirmed => "confirmed",
            Conclusion::Refuted => "refuted",
            Conclusion::NotReproduced => "not reproduced",
        }
    }
}

/// The result of [`confirm`], and the runs on which it rests.
pub struct Confirmation {
    pub conclusion: Conclusion,
    /// The runs of the engine and of the real sanlock, with the same choices.
    pub runs: [Trace; 2],
    /// How many runs were repeated with the other daemon.
    pub repeated: usize,
    /// How many seeds were then simulated with the real sanlock.
    pub seeds: u64,
}

/// Repeats a trace with the daemon that did not make it: with the `real` sanlock, or with the engine. If the real
/// sanlock does not show the engine's violation, it repeats other runs in which the engine shows that violation, and
/// then simulates up to `seeds` seeds itself, while `go_on` returns true.
pub fn confirm(trace: &Trace, real: &External, seeds: u64, go_on: &dyn Fn() -> bool) -> Confirmation {
    let with_real = |trace: Trace| {
        let other = transfer(&trace, Some(real.clone()));
        [trace, other]
    };

    // Repeat the run itself. That decides, unless only the engine shows a violation.
    let is_real = trace.scenario.external.is_some();
    let runs = if is_real { [transfer(trace, None), trace.clone()] } else { with_real(trace.clone()) };
    let mut result = Confirmation { conclusion: Conclusion::Confirmed, runs, repeated: 1, seeds: 0 };
    let both_have_verdict = |runs: &[Trace; 2]| runs.iter().all(|run| run.verdict == trace.verdict);
    let verdicts_agree = both_have_verdict(&result.runs);
    let property = match trace.verdict {
        Claim::Violated(property) if !is_real && !verdicts_agree => property,
        // The other daemon fails where the trace holds.
        Claim::Holds if !verdicts_agree => return Confirmation { conclusion: Conclusion::Refuted, ..result },
        _ if !verdicts_agree => return Confirmation { conclusion: Conclusion::NotReproduced, ..result },
        // Two runs that hold must also have the same answers and sectors.
        Claim::Holds if SideBySide::of(&result.runs).first_difference().is_some() => {
            return Confirmation { conclusion: Conclusion::NotReproduced, ..result };
        }
        _ => return result,
    };

    // Repeat other runs in which the engine shows this violation.
    let case = |scenario, seed| Case { wanted: Some(property), ..Case::new(scenario, trace.profile, seed) };
    let shows_violation =
        |case: &Case<'_>| Claim::of(&RunRequest::of(case).go_on(|_| go_on()).run().outcome.verdict) == trace.verdict;
    // A scenario with a `[check]` part describes a state space, and its seeds do nothing.
    let may_search = || trace.scenario.check.is_none() && go_on();
    let others =
        (0..seeds.saturating_mul(SEEDS_OF_ENGINE)).filter(|seed| *seed != trace.seed).take_while(|_| may_search());
    for other in others.map(|seed| case(&trace.scenario, seed)).filter(shows_violation).take(RUNS - 1) {
        let runs = with_real(record(&other).1);
        result.repeated += 1;
        if both_have_verdict(&runs) {
            return Confirmation { runs, ..result };
        }
    }

    // Search the seeds of the real sanlock.
    let scenario = result.runs[1].scenario.clone();
    for case in (0..seeds).take_while(|_| may_search()).map(|seed| case(&scenario, seed)) {
        result.seeds += 1;
        if shows_violation(&case) {
            let found = record(&case).1;
            return Confirmation { runs: [transfer(&found, None), found], ..result };
        }
    }

    // To refute the violation takes all repetitions, a search that was not stopped, and a difference to show.
    let is_refuted = result.repeated == RUNS && go_on() && SideBySide::of(&result.runs).first_difference().is_some();
    Confirmation { conclusion: if is_refuted { Conclusion::Refuted } else { Conclusion::NotReproduced }, ..result }
}

/// A request or a sector, and what each of two runs has for it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Row {
    /// When the request was answered in the first run that has an answer. `None` for a sector.
    pub at: Option<Instant>,
    /// The request, or the place of the sector, in words.
    pub subject: String,
    /// The answer or the sector's contents in each of the two runs.
    pub found: [String; 2],
}

impl Row {
    /// Returns whether the two runs have different answers or contents in this row.
    pub fn differs(&self) -> bool {
        self.found[0] != self.found[1]
    }
}

/// The results of two runs of one scenario, for comparison. Times and timestamps are left out of the compared texts.
pub struct SideBySide {
    pub verdicts: [Verdict; 2],
    /// One row for each answer to a request, in the order of time.
    pub answers: Vec<Row>,
    /// The sectors that either run has written to.
    pub sectors: Vec<Row>,
}

impl SideBySide {
    /// Replays both runs, and pairs their answers to each request and their contents of each written sector.
    pub fn of(runs: &[Trace; 2]) -> SideBySide {
        let setup = runs[0].case().setup;
        let [(first_verdict, first_disks, first_log), (second_verdict, second_disks, second_log)] =
            runs.each_ref().map(|run| {
                let mut log = AnswerLog::default();
                let mut player = Player::of_trace(run, &run.case(), &mut log);
                run.binding().all(|line| player.play_line(line, Instant::NEVER));
                let disks = player.world().disks().to_vec();
                let verdict = player.finish().0.verdict;
                (
                    if run.replay == Replay::BySeed { replay(run, &run.case(), &mut ()).verdict } else { verdict },
                    disks,
                    log,
                )
            });

        // The n-th answers to the same request share a row.
        let mut answers = BTreeMap::new();
        for (side, log) in [&first_log, &second_log].into_iter().enumerate() {
            for (key @ (host, process, request), all) in &log.answers {
                let subject = Action::Ask { host: *host, process: *process, request: request.clone() }.text(&setup);
                for (nth, (at, answer)) in all.iter().enumerate() {
                    let row =
                        Row { at: Some(*at), subject: subject.to_string(), found: ["no answer"; 2].map(String::from) };
                    answers.entry((key, nth)).or_insert(row).found[side].clone_from(answer);
                }
            }
        }
        let mut answers: Vec<Row> = answers.into_values().collect();
        answers.sort_by_key(|row| row.at);

        // Each sector that either run has written to has a row.
        let sector = |&(disk, offset): &(DiskId, u64)| {
            let (subject, kind) = place_text(&setup, disk, offset);
            let disks = [&first_disks, &second_disks].map(|disks| &disks[usize::from(disk.0)]);
            let found =
                disks.map(|disk| sector_text(kind, disk.platter().sector(offset / u64::from(disk.sector_size()))));
            Row { at: None, subject, found }
        };
        let sectors = first_log.written.union(&second_log.written).map(sector).collect();
        SideBySide { verdicts: [first_verdict, second_verdict], answers, sectors }
    }

    /// Returns the first answer in which the runs differ, or else the first sector in which they differ. `None`: they
    /// agree.
    pub fn first_difference(&self) -> Option<&Row> {
        self.answers.iter().chain(&self.sectors).find(|row| row.differs())
    }
}

/// Returns a name for the sector at this offset, made of its lease area and the record in it, and the kind of the
/// sector. A sector outside all areas is named by its offset.
fn place_text(setup: &Setup, disk: DiskId, offset: u64) -> (String, SectorKind) {
    let Some((area, kind)) = setup.record_at(disk, offset) else {
        return (format!("byte {offset} of disk {}", disk.0), SectorKind::Unused);
    };
    let part = match kind {
        SectorKind::Delta(id) => format!("host id {id}"),
        SectorKind::HostBlock(id) => format!("block {id}"),
        SectorKind::Leader => "leader".to_owned(),
        SectorKind::Request => "request".to_owned(),
        _ => format!("byte {offset}"),
    };
    (format!("{}, {part}", setup.area_text(area)), kind)
}

/// A request with its host and its process. `None`: the administrator has sent it.
type ClientRequest = (Host, Option<Process>, lease_core::api::Request);

/// Collects from the events of a run what [`SideBySide`] compares.
#[derive(Default)]
struct AnswerLog {
    /// The answers to each request, in words and with their times.
    answers: BTreeMap<ClientRequest, Vec<(Instant, String)>>,
    /// The disk and the byte offset of each sector in which a write has landed.
    written: BTreeSet<(DiskId, u64)>,
}

impl Sink for AnswerLog {
    /// Notes each answer with its time, and each sector in which a write lands.
    fn event(&mut self, at: Instant, event: &Event) {
        match event {
            Event::Told { host, process, request, result } => {
                self.answers.entry((*host, *process, request.clone())).or_default().push((at, answer_in_words(result)));
            }
            Event::Landed { disk, offset, .. } => _ = self.written.insert((*disk, *offset)),
            _ => {}
        }
    }
}
