//! The findings that give a lease two owners or a volume two writers, each with its conditions and its evidence.
//!
//! `findings/table.rs` alone states them, and `findings/documents.rs` writes them into the manual. What the real
//! sanlock did in the sandbox comes from the records of [`crate::confirmed`].

mod conditions;
mod documents;
mod plain;
mod table;

pub use conditions::Variation;
use conditions::{Clients, Need};
pub use documents::{in_full, with_volumes};
use explain::weak_points::Behaviour;
use model::history::Property;
use scenarios::Scenario;
pub use table::ALL;

/// A way to two owners or two writers.
#[derive(Debug)]
#[non_exhaustive]
pub struct Finding {
    /// The scenario of the catalogue that shows it.
    pub scenario: &'static str,
    /// The property that is violated there.
    pub property: Property,
    /// The runs of the scenario on emulated hosts.
    pub cluster: &'static [ClusterRun],
    /// The name of its page in `docs/findings/reports`.
    pub report: Option<&'static str>,
    class: Class,
    /// What happens, in sentences.
    what: &'static str,
    needs: &'static [Need],
    clients: Clients,
    /// The variations that no scenario expresses, so that the conditions are only read from the sources there.
    untested: &'static [Variation],
    /// The weak point that causes it. `None`: it is none of sanlock's.
    behaviour: Option<Behaviour>,
    rests_on: RestsOn,
    /// What prevents it, in Markdown for `docs/findings/evidence.md`. Empty unless it is about volumes.
    prevention: &'static str,
    /// Commands that should repeat it without leaselab, but were not run. Each line begins with its host, or is a
    /// comment. Empty if it has a report, if no few commands repeat it, or if it is no plain bug.
    untried_commands: &'static str,
}

/// A run on emulated hosts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct ClusterRun {
    /// The release of sanlock.
    pub sanlock: &'static str,
    /// The release of LVM.
    pub lvm: &'static str,
    /// Whether there were two owners or two writers.
    pub is_shown: bool,
}

/// How a maintainer would judge a finding, the gravest first. This is a judgement from the manuals and sources.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Class {
    /// The program breaks a promise of its manual, or its own rule.
    Bug,
    /// An earlier release protected against the mistake.
    LostProtection,
    /// The behaviour is deliberate, or the fault is remote.
    Debatable,
    /// An operator or a client must override a guard, or make a mistake that the manual forbids.
    Overridden,
}

/// The code whose behaviour causes a finding. The sandbox runs no code of LVM.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum RestsOn {
    Sanlock,
    SanlockAndFencing,
    /// What LVM does with reservation keys, about which the real sanlock proves nothing.
    Fencing,
}

/// Returns the finding that a scenario shows. `None`: there is none, or the text is not that of the catalogue.
pub fn of(scenario: &Scenario) -> Option<&'static Finding> {
    let finding = ALL.iter().find(|finding| finding.scenario == scenario.name)?;
    Scenario::named(finding.scenario).filter(|known| known.text == scenario.text).map(|_| finding)
}

impl Finding {
    /// Says in sentences what the finding needs, which clients can meet it, and on what it rests.
    pub fn conditions(&self) -> String {
        let (needs, clients, evidence) = (self.needs(), self.clients.words(), self.evidence());
        let untested = self.untested();
        format!("This finding needs {needs}. Affected clients: {clients}.{untested} Strongest evidence: {evidence}.")
    }

    /// Names the strongest evidence, and each run on emulated hosts that has not shown the finding.
    fn evidence(&self) -> String {
        let runs = |is_shown: bool| {
            let runs = self.cluster.iter().filter(|run| run.is_shown == is_shown);
            let releases = runs.map(|ClusterRun { sanlock, lvm, .. }| match self.property {
                Property::ActiveVolume => format!("sanlock {sanlock} with LVM {lvm}"),
                _ => format!("sanlock {sanlock}"),
            });
            releases.reduce(|all, next| format!("{all}, {next}"))
        };
        let in_sandbox = crate::confirmed::confirming(self.scenario, self.property).join(", ");
        let strongest = match (runs(true), self.rests_on) {
            (Some(releases), _) => format!("cluster ({releases})"),
            (None, rests_on) if in_sandbox.is_empty() || rests_on == RestsOn::Fencing => "simulated only".to_owned(),
            (None, _) => format!("sandbox (sanlock {in_sandbox})"),
        };
        let is_read = self.rests_on != RestsOn::Sanlock && self.cluster.is_empty();
        let read = if is_read { "; LVM's fencing is read from the source, not run" } else { "" };
        let not_shown = runs(false).map(|releases| format!("; the cluster did not show it ({releases})"));
        format!("{strongest}{read}{}", not_shown.unwrap_or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::table::{DEBIAN_12, UNSTABLE, not_shown};
    use super::*;

    #[test]
    fn the_evidence_is_the_strongest_that_is_recorded() {
        let evidence = |scenario, rests_on, cluster| {
            Finding { scenario, property: Property::Exclusion, rests_on, cluster, ..ALL[0] }.evidence()
        };
        assert_eq!(evidence("idle", RestsOn::Sanlock, &[]), "simulated only");
        assert_eq!(evidence("torn-block-4k", RestsOn::Sanlock, &[]), "sandbox (sanlock 3.8.5, 3.9.5)");
        assert_eq!(
            evidence("daemon-crash", RestsOn::Fencing, &[]),
            "simulated only; LVM's fencing is read from the source, not run"
        );
        assert_eq!(
            evidence("daemon-crash", RestsOn::Fencing, const { &[not_shown(DEBIAN_12), UNSTABLE] }),
            "cluster (sanlock 5.1.1); the cluster did not show it (sanlock 3.8.5)"
        );
    }

    #[test]
    fn findings_are_in_the_order_of_their_classes_and_state_what_puts_them_there() {
        assert!(ALL.is_sorted_by_key(|finding| finding.class));
        for finding in ALL {
            let scenario = Scenario::named(finding.scenario).expect(finding.scenario);
            assert!(of(&scenario).is_some_and(|found| std::ptr::eq(found, finding)), "{}", scenario.name);
            assert!(of(&Scenario { text: format!("{}\n", scenario.text), ..scenario.clone() }).is_none());
            let needs_mistake =
                finding.needs.iter().any(|need| matches!(need, Need::Override(..) | Need::DuplicateHostId));
            let blames_user = matches!(finding.class, Class::LostProtection | Class::Overridden);
            assert_eq!(needs_mistake, blames_user, "{}", scenario.name);
            assert_eq!(finding.prevention.is_empty(), finding.property != Property::ActiveVolume, "{}", scenario.name);
            let is_shown = finding.cluster.iter().any(|run| run.is_shown);
            assert!(finding.report.is_none() || is_shown && finding.untried_commands.is_empty(), "{}", scenario.name);
        }
    }
}
