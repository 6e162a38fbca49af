//! `--sanlock`: a real daemon in the place of the engine.

use crate::misuse::Misuse;
use crate::screen::Screen;
use crate::selection::quoted;
use clap::Args;
use model::external::External;
use real::Sanlock;
use scenarios::{Case, ProfileName, Scenario, Trace};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// The profile whose hosts run the real programs, and whose expectations apply to them.
pub(crate) const PROFILE: ProfileName = ProfileName::Sanlock385;

/// The options as the user has given them.
static OPTIONS: OnceLock<String> = OnceLock::new();

#[derive(Args, Debug)]
pub(crate) struct RealPrograms {
    /// Run this real sanlock program (3.8.5 or newer) on the simulated hosts, in a sandbox
    #[arg(long, value_name = "PATH")]
    sanlock: Option<PathBuf>,
    /// The wdmd program for it; by default the one of the same build, or else the installed one
    #[arg(long, value_name = "PATH", requires = "sanlock")]
    wdmd: Option<PathBuf>,
}

impl RealPrograms {
    pub(crate) fn are_given(&self) -> bool {
        self.sanlock.is_some()
    }

    /// Returns `None` without `--sanlock`.
    pub(crate) fn open(&self) -> Result<Option<Sanlock>, Misuse> {
        self.are_given().then(|| self.open_or_installed()).transpose()
    }

    pub(crate) fn open_or_installed(&self) -> Result<Sanlock, Misuse> {
        let sanlock = self.sanlock.as_deref().unwrap_or(Path::new("/usr/sbin/sanlock"));
        let option = |name, path: &Path| format!(" --{name} {}", quoted(&path.to_string_lossy()));
        OPTIONS.get_or_init(|| {
            option("sanlock", sanlock) + &self.wdmd.as_ref().map(|wdmd| option("wdmd", wdmd)).unwrap_or_default()
        });
        Sanlock::open(sanlock, self.wdmd.as_deref()).map_err(Misuse::new)
    }
}

/// The end of a command that runs a scenario with the same programs again. Empty if it has the engine.
pub(crate) fn options(scenario: &Scenario) -> &'static str {
    if scenario.external.is_some() { given() } else { "" }
}

pub(crate) fn given() -> &'static str {
    OPTIONS.get().map_or("", String::as_str)
}

pub(crate) fn title(programs: &External) -> String {
    format!("the real sanlock {}", programs.version())
}

/// Checks that the programs can take the place of the daemons in a trace.
pub(crate) fn can_run(trace: &Trace, sanlock: &Sanlock) -> Result<(), String> {
    let scenario = Scenario { external: Some(sanlock.external()), ..trace.scenario.clone() };
    Case { scenario: &scenario, ..trace.case() }.lacks().map_or(Ok(()), Err)
}

/// Gives the programs to all scenarios that can have them, and names the others with the reason. Fails if none is left.
pub(crate) fn attach(scenarios: Vec<Scenario>, sanlock: &Sanlock) -> Result<(Vec<Scenario>, Vec<String>), Misuse> {
    let (mut possible, mut others) = (Vec::new(), Vec::new());
    for scenario in scenarios {
        let scenario = Scenario { external: Some(sanlock.external()), ..scenario };
        // Settings can be ranges, from which each seed draws.
        match (0..20).find_map(|seed| Case::new(&scenario, PROFILE, seed).lacks()) {
            Some(why) => others.push(format!("{} cannot run on this sanlock: {why}", scenario.name)),
            None => possible.push(scenario),
        }
    }
    match (&possible[..], &others[..]) {
        ([], [first, ..]) => Err(Misuse::new(first)),
        _ => Ok((possible, others)),
    }
}

pub(crate) fn print_impossible(impossible: &[String], screen: &mut Screen) -> Result<(), Misuse> {
    impossible.iter().try_for_each(|line| screen.prose(&format!("Not tested: {line}.\n")))
}
