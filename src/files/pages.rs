//! Puts together the HTML pages that several commands write: about one run, and about the verdicts of many. The crate
//! `page` draws them; this module adds what needs files, interrupts or the program's version.

use crate::terminal::interrupt::may_go_on;
use harness::internal::input::traces;
use harness::internal::misuse::Misuse;
use page::{ChecksPage, Evidence, Explorer, Purpose, Recording, RunPage};
use remedies::Remedies;
use reports::account::{Account, LogLine, Severity};
use reports::results::CheckResult;
use scenarios::{Replay, Run, Scenario};
use std::path::Path;

/// The file with the engine for the page, as `reports/page/engine/build.sh` writes it.
const ENGINE: &str = "leaselab-engine.b64";
/// The folders in which the engine is looked for, relative to that of the program. The packages use the second one.
const ENGINE_FOLDERS: [&str; 2] = [".", "../share/leaselab"];

/// Replays a run, and keeps what the explorer of its page shows.
pub(crate) fn recording(run: &dyn Run) -> Result<Recording, Misuse> {
    Recording::of(run, &run.head().case()).map_err(Misuse::new)
}

/// What a page says apart from its run.
pub(crate) struct About<'a> {
    /// The command that shows the run again.
    pub(crate) again: &'a str,
    /// The lines of real logs to show beside the events. Empty unless the run replays an incident.
    pub(crate) evidence: &'a [LogLine],
    /// The headline of a check that has no verdict, although this run of the check breaks no rule. It replaces the
    /// run's headline.
    pub(crate) doubt: Option<String>,
    /// The same for the second of two compared runs. It leaves the headline to the first.
    pub(crate) doubt_about_other: Option<String>,
    /// Whether to look for remedies, which takes seconds.
    pub(crate) tries_remedies: bool,
    /// The result of a search for the cause that was made already.
    pub(crate) searched: Option<&'a Remedies>,
    /// The lines about the model checker's search, if the run is its counterexample.
    pub(crate) search: &'a str,
}

impl<'a> About<'a> {
    /// Describes an ordinary page: with remedies, and without evidence or doubt.
    pub(crate) fn new(again: &'a str) -> About<'a> {
        About {
            again,
            evidence: &[],
            doubt: None,
            doubt_about_other: None,
            tries_remedies: true,
            searched: None,
            search: "",
        }
    }
}

/// Returns the HTML page about one run. It contains the engine if that is installed.
pub(crate) fn page_of(run: &dyn Run, about: &About<'_>) -> Result<String, Misuse> {
    let engine = read_wasm_engine(None)?;
    page_with(run, Explorer { recordings: &[recording(run)?], divergence: None, engine: engine.as_deref() }, about)
}

/// Returns the HTML page about a run, with this explorer at its end. Replays the run for its account, and runs more
/// seeds to find remedies.
pub(crate) fn page_with(run: &dyn Run, explorer: Explorer<'_>, about: &About<'_>) -> Result<String, Misuse> {
    let mut account = Account::of_run(run, &may_go_on).map_err(Misuse::new)?;
    let uncited = account.cite(&run.head().case(), about.evidence).into_iter();
    let evidence = uncited.map(|line| Evidence { time: line.time, what: line.text.clone(), place: line.place.clone() });
    let evidence = &evidence.collect::<Vec<_>>();
    // If the check has no verdict, that becomes the headline, and the run's own headline moves into the lead.
    if let Some(doubt) = about.doubt.clone().filter(|_| !account.is_incident) {
        let finding = &mut account.finding;
        let own = std::mem::replace(&mut finding.headline, doubt) + ".";
        finding.lead.insert(
            0,
            if run.head().way_of_replay() == Replay::Impossible { traces::NOT_JUDGED.to_owned() } else { own },
        );
        (finding.severity, finding.kind) = (Severity::Warning, "No verdict");
    }
    account.finding.lead.extend(about.doubt_about_other.iter().map(|doubt| format!("Second trace. {doubt}.")));
    let account = &account;
    // Remedies change the behaviour of the simulated daemon, and only that daemon runs in a browser. So the run of a
    // real sanlock gets neither.
    let is_engine = run.head().scenario.external.is_none();
    let explorer = Explorer { engine: explorer.engine.filter(|_| is_engine), ..explorer };
    let mut remedies = Remedies::default();
    if about.tries_remedies && is_engine {
        remedies = match about.searched {
            Some(searched) => searched.clone().for_page(run.head(), account, &may_go_on),
            None => Remedies::of(run, account, &may_go_on),
        };
        remedies.helpful.extend(crate::output::timeout_advice::remedies(&run.head().scenario, run.head().profile));
    } else {
        remedies.helpful = Remedies::of_steps(run.head(), account);
    }
    let trace = page::kept::element(run).map_err(Misuse::new)?;
    Ok(RunPage { head: run.head(), account, remedies: &remedies, evidence, again: about.again, explorer }
        .text_with_search(about.search)
        + &trace)
}

/// Reads the engine as WebAssembly for a page, from `file`, or else from one of the [`ENGINE_FOLDERS`]. Returns it
/// compressed and in base64, or `None` if no file is given and none lies there.
pub(crate) fn read_wasm_engine(file: Option<&Path>) -> Result<Option<String>, Misuse> {
    let installed = || {
        let program = std::env::current_exe().and_then(std::fs::canonicalize).ok()?;
        ENGINE_FOLDERS.iter().map(|folder| program.with_file_name(folder).join(ENGINE)).find(|path| path.is_file())
    };
    let Some(path) = file.map(Path::to_owned).or_else(installed) else { return Ok(None) };
    let text =
        inputs::Source::file(&path, None).read_document("the WebAssembly simulator", |start| start.starts_with("H4sI"));
    let text = text.map_err(Misuse::new)?;
    let text = text.split_whitespace().collect::<String>();
    // These are the first bytes of a gzip file in base64.
    if !text.starts_with("H4sI") {
        return Err(Misuse::new(format_args!(
            "{}: expected the WebAssembly simulator as reports/page/engine/build.sh writes it, found something else",
            path.display()
        )));
    }
    Ok(Some(text))
}

/// Returns the content of a page about the verdicts of a campaign. It has no differing answers, no single wanted
/// property and no account of the worst run; callers such as the gate replace these fields.
pub(crate) fn checks_page<'a>(judged: &'a [CheckResult], scenarios: &'a [Scenario], again: &'a str) -> ChecksPage<'a> {
    let version = env!("LEASELAB_VERSION");
    ChecksPage {
        purpose: Purpose::Campaign,
        judged,
        scenarios,
        other_answers: &[],
        only: None,
        harm: &[],
        worst: None,
        version,
        again,
    }
}
