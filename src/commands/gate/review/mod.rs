//! The review of differences, for the engine and for real builds alike. The *baseline* is the program before a change.

mod accepted;
pub(super) mod cache;
pub(super) mod finding;

use accepted::Accepted;
use clap::{ArgGroup, Args};
use finding::{Finding, Standing};
use harness::internal::misuse::Misuse;
use lease_core::printable::quoted;
use std::path::PathBuf;

#[derive(Args, Debug)]
#[command(group(ArgGroup::new("compared").args(["sanlock", "baseline"]).multiple(true)))]
pub(super) struct ReviewOptions {
    /// The leaselab binary from before your change. The gate fails if a run differs from the baseline's, until you
    /// accept the difference. With --sanlock: the sanlock binary from before your change. The gate then exempts
    /// failures that the baseline shares, and lists the runs that differ
    #[arg(long, value_name = "PATH")]
    pub(super) baseline: Option<PathBuf>,
    /// Fail if a run differs from the baseline's, unless that is accepted. Without --sanlock, this always applies
    #[arg(long, requires = "baseline")]
    strict: bool,
    /// The file with the differences that you have reviewed and accepted
    #[arg(long, value_name = "FILE", requires = "compared")]
    accepted: Option<PathBuf>,
    /// Accept all differences of this gate, and write them to the --accepted file. Violations and crashes stay red,
    /// apart from a crash that fits a known bug and that --only names
    #[arg(long, requires = "accepted")]
    accept: bool,
    /// Why the newly accepted differences are intended. Without --sanlock, --accept needs it
    #[arg(long, value_name = "TEXT", requires = "accept")]
    reason: Option<String>,
    /// With --sanlock or --baseline: run only this check, and print all its steps. NAME is SCENARIO:SEED, or the name
    /// in a finding's command
    #[arg(long, value_name = "NAME", requires = "compared", conflicts_with = "budget")]
    pub(super) only: Vec<String>,
    /// The directory that caches the baseline's results; by default leaselab in `$XDG_CACHE_HOME` or in ~/.cache
    #[arg(long, value_name = "DIR", requires = "baseline")]
    pub(super) cache: Option<PathBuf>,
}

impl ReviewOptions {
    /// Returns `--baseline` with its path, to append to a command. Empty without it.
    pub(super) fn baseline_option(&self) -> String {
        self.baseline.as_ref().map_or(String::new(), |path| format!(" --baseline {}", quoted(&path.to_string_lossy())))
    }
}

/// Decides which differences make the gate red.
pub(super) struct Review {
    accepted: Option<Accepted>,
    /// Whether all differences count as accepted, and are written to the file.
    accepts_all: bool,
    /// Whether that includes known crashes, because the user has named each check.
    accepts_crashes: bool,
    reason: Option<String>,
    is_strict: bool,
}

impl Review {
    pub(super) fn of_real_build(given: &ReviewOptions) -> Result<Review, Misuse> {
        Review::new(given, given.strict, false)
    }

    /// The review of the engine is always strict, and needs reasons.
    pub(super) fn of_engine(given: &ReviewOptions) -> Result<Review, Misuse> {
        if given.accepted.is_some() && !given.only.is_empty() {
            return Err(Misuse::new("--accepted: expected a whole gate, whose groups it names, found --only"));
        }
        Review::new(given, true, true)
    }

    fn new(given: &ReviewOptions, is_strict: bool, needs_reason: bool) -> Result<Review, Misuse> {
        let reason = given
            .reason
            .as_ref()
            .map(|text| text.split_whitespace().skip_while(|word| *word == "#").collect::<Vec<_>>().join(" "));
        let reason = reason.filter(|text| !text.is_empty());
        if given.accept && needs_reason && reason.is_none() {
            return Err(Misuse::new("--accept: expected --reason to say why the differences are intended, found none"));
        }
        let accepted = given.accepted.as_deref().map(|path| Accepted::read(path, given.accept, needs_reason));
        let accepts_crashes = given.accept && !given.only.is_empty();
        Ok(Review { accepted: accepted.transpose()?, accepts_all: given.accept, accepts_crashes, reason, is_strict })
    }

    /// Applies `--strict` and `--accepted` to a finding.
    pub(super) fn apply(&self, finding: &mut Finding) {
        let is_listed = self.accepted.as_ref().is_some_and(|file| file.names(finding));
        match finding.standing {
            Standing::KnownCrash if is_listed || self.accepts_crashes => finding.standing = Standing::Accepted,
            Standing::Wrong | Standing::Review if is_listed || self.accepts_all => {
                finding.standing = Standing::Accepted;
            }
            Standing::Review if self.is_strict => finding.standing = Standing::Wrong,
            _ => {}
        }
    }

    /// With `--accept`, renews the file of `--accepted`. `was_checked` says whether the gate has looked for the
    /// difference with a name.
    pub(super) fn write(&self, findings: &[Finding], was_checked: &dyn Fn(&str) -> bool) -> Result<(), Misuse> {
        let file = self.accepted.as_ref().filter(|_| self.accepts_all);
        file.map_or(Ok(()), |file| file.renew(findings, was_checked, self.reason.as_deref()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_known_crash_is_accepted_only_by_its_name() {
        let after_accept = |standing, only: &[&str]| {
            let given = ReviewOptions {
                baseline: None,
                strict: false,
                accepted: None,
                accept: true,
                reason: None,
                only: only.iter().map(ToString::to_string).collect(),
                cache: None,
            };
            let (name, headline, details, transcript, aftermath, fingerprints, command) = Default::default();
            let mut finding =
                Finding { name, standing, headline, details, transcript, aftermath, fingerprints, command };
            Review::of_real_build(&given).unwrap().apply(&mut finding);
            finding.standing
        };
        assert_eq!(after_accept(Standing::Wrong, &[]), Standing::Accepted);
        assert_eq!(after_accept(Standing::KnownCrash, &[]), Standing::KnownCrash);
        assert_eq!(after_accept(Standing::KnownCrash, &["swarm:1"]), Standing::Accepted);
        assert_eq!(after_accept(Standing::Broken, &["swarm:1"]), Standing::Broken);
    }
}
