//! `--sanlock`: lets the simulated hosts run a real sanlock and wdmd in the place of the engine. The crate `real` runs
//! the programs; this module has the options that several commands share. A scenario's `external` holds the programs
//! that it runs.

use crate::output::scope;
use clap::Args;
use harness::internal::misuse::Misuse;
use lease_core::printable::quoted;
use model::external::External;
use real::Sanlock;
use reports::scope::Skipped;
use scenarios::origin::is_generated;
use scenarios::{Case, Scenario, generated_like, seed_of_generated};
use std::path::PathBuf;

#[derive(Args, Debug)]
pub(crate) struct RealPrograms {
    /// Run this real sanlock program (3.8.5 or newer) on the simulated hosts, in a sandbox. If you pass both a sanlock
    /// 3 and a sanlock 5, each host runs the one that matches its release
    #[arg(long, value_name = "PATH")]
    sanlock: Vec<PathBuf>,
    /// The wdmd program for each --sanlock; by default the one of the same build, or else the installed one
    #[arg(long, value_name = "PATH", requires = "sanlock")]
    wdmd: Vec<PathBuf>,
}

impl RealPrograms {
    /// Whether the user has given `--sanlock`.
    pub(crate) fn are_given(&self) -> bool {
        !self.sanlock.is_empty()
    }

    /// Fails if the user has named several builds. A command that judges a build takes only one.
    pub(crate) fn expect_one(&self, purpose: &str) -> Result<(), Misuse> {
        match self.sanlock.len() {
            0 | 1 => Ok(()),
            found => Err(Misuse::new(format_args!("--sanlock: expected one program {purpose}, found {found}"))),
        }
    }

    /// Opens the programs that `--sanlock` and `--wdmd` name. Returns `None` without `--sanlock`.
    pub(crate) fn open(&self) -> Result<Option<Sanlock>, Misuse> {
        self.are_given().then(|| self.open_or_installed()).transpose()
    }

    /// Like [`RealPrograms::open`], for a command that only runs the programs.
    pub(crate) fn external(&self) -> Result<Option<External>, Misuse> {
        Ok(self.open()?.map(|sanlock| sanlock.external()))
    }

    /// Opens the programs that the user has named, or else the installed sanlock.
    pub(crate) fn open_or_installed(&self) -> Result<Sanlock, Misuse> {
        let (sanlock, wdmd) = (self.named_or_installed(), &self.wdmd);
        if !wdmd.is_empty() && wdmd.len() != sanlock.len() {
            let (expected, found) = (sanlock.len(), wdmd.len());
            return Err(Misuse::new(format_args!(
                "--wdmd: expected one for each --sanlock ({expected}), found {found}"
            )));
        }
        let open = |index: usize| Sanlock::open(&sanlock[index], wdmd.get(index).map(PathBuf::as_path));
        let first = open(0).map_err(Misuse::new)?;
        (1..sanlock.len()).try_fold(first, |builds, index| builds.beside(open(index)?)).map_err(Misuse::new)
    }

    /// Returns `--sanlock` and `--wdmd` with their paths, to append to a command. Empty without `--sanlock`.
    pub(crate) fn given(&self) -> String {
        if self.are_given() { self.given_or_installed() } else { String::new() }
    }

    /// Returns the options that name the programs of [`RealPrograms::open_or_installed`], to append to a command.
    pub(crate) fn given_or_installed(&self) -> String {
        let options = |name, paths: &[PathBuf]| {
            paths.iter().map(|path| format!(" --{name} {}", quoted(&path.to_string_lossy()))).collect::<String>()
        };
        options("sanlock", &self.named_or_installed()) + &options("wdmd", &self.wdmd)
    }

    fn named_or_installed(&self) -> Vec<PathBuf> {
        if self.are_given() { self.sanlock.clone() } else { vec![PathBuf::from("/usr/sbin/sanlock")] }
    }
}

/// Gives the real programs to all scenarios that can have them. Returns these scenarios, and the others.
/// Fails if the programs can run no scenario.
pub(crate) fn attach(scenarios: Vec<Scenario>, sanlock: &Sanlock) -> Result<(Vec<Scenario>, Vec<Skipped>), Misuse> {
    let (mut possible, mut others) = (Vec::new(), Vec::new());
    for scenario in scenarios {
        let mut scenario = Scenario { external: Some(sanlock.external()), ..scenario };
        if let Some(seed) = seed_of_generated(&scenario.name).filter(|_| is_generated(&scenario)) {
            scenario = generated_like(&scenario, seed);
        }
        // Settings can be ranges, from which each seed draws. So try several seeds.
        match (0..20).find_map(|seed| Case::new(&scenario, scenario.sanlock_profile(), seed).lacks()) {
            Some(why) => others.push(Skipped::new(&scenario, scenario.sanlock_profile(), why)),
            None => possible.push(scenario),
        }
    }
    match (&possible[..], &others[..]) {
        ([], [first, ..]) => Err(Misuse::new(scope::reason(first))),
        _ => Ok((possible, others)),
    }
}
