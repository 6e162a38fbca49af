//! Routes: how a guided search has steered a run away from its seed.
//!
//! A seed, a scenario and a route give one run, as a seed and a scenario do. The route is a list of *branches*. At each
//! of them the run gets new random streams and a new tactic for its faults, both from the branch's number.

use std::fmt;
use std::str::FromStr;

/// A point at which a run leaves its earlier course.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Branch {
    /// How many actions come before it.
    pub after: u64,
    /// Chooses the tactic. Zero: the faults stay as they are.
    pub tactic: u32,
    /// Chooses the random streams.
    pub noise: u32,
}

impl Branch {
    pub fn all_of(route: &Route) -> &[Branch] {
        &route.branches
    }

    pub fn all_of_mut(route: &mut Route) -> &mut Vec<Branch> {
        &mut route.branches
    }

    /// Returns `route` with this branch at its end.
    pub fn appended_to(self, route: &Route) -> Route {
        Route { branches: route.branches.iter().copied().chain([self]).collect() }
    }

    /// Returns the seed of the random streams. It has the highest bit set, so it is far from the seeds of campaigns.
    pub fn seed(self) -> u64 {
        1 << 63 | u64::from(self.tactic) << 32 | u64::from(self.noise)
    }
}

/// The branches of a run, in order. A plain run has none. As text: `0:1f-c2,840:7-9e`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Route {
    branches: Vec<Branch>,
}

impl Route {
    /// Whether the seed alone decides the run.
    pub fn is_plain(&self) -> bool {
        self.branches.is_empty()
    }
}

impl fmt::Display for Route {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, Branch { after, tactic, noise }) in self.branches.iter().enumerate() {
            write!(f, "{}{after}:{tactic:x}-{noise:x}", if index == 0 { "" } else { "," })?;
        }
        Ok(())
    }
}

impl FromStr for Route {
    type Err = String;

    fn from_str(text: &str) -> Result<Route, String> {
        let branch = |text: &str| {
            let (after, numbers) = text.split_once(':')?;
            let (tactic, noise) = numbers.split_once('-')?;
            let [tactic, noise] = [tactic, noise].map(|number| u32::from_str_radix(number, 16).ok());
            Some(Branch { after: after.parse().ok()?, tactic: tactic?, noise: noise? })
        };
        let branches = text.split(',').map(branch).collect::<Option<Vec<_>>>();
        let branches = branches.filter(|branches| branches.is_sorted_by_key(|branch| branch.after));
        let expected = "expected a route as a guided search prints it, such as 0:1f-c2,840:7-9e";
        branches.map(|branches| Route { branches }).ok_or_else(|| expected.to_owned())
    }
}
