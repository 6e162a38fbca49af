//! Explains the words in the steps of an account that a newcomer may not know.

use super::Account;
use super::facts::Kind;

const MANAGER: &str = "The manager is the program that watches the hosts and starts their VMs, such as oVirt's engine.";
const JOINING: &str = "A host joins when its sanlock signs in on the shared disk, which it must do before it can get \
    leases. Its host id is its number there.";
const KILL_COMMAND: &str = "lvmlockctl --kill tells LVM that the host is losing its locks. A kill command is a script, \
    named in lvm.conf, that then makes the volumes unwritable.";

impl Account {
    /// Returns an explanation for each such word that the steps use.
    #[doc(hidden)]
    pub fn terms(&self) -> Vec<&'static str> {
        let steps = &self.finding.steps;
        let mut terms = Vec::new();
        if steps.iter().any(|step| step.report.is_some()) {
            terms.push(MANAGER);
        }
        if steps.iter().any(|step| matches!(step.kind, Kind::Joined | Kind::Rejoined)) {
            terms.push(JOINING);
        }
        if steps.iter().any(|step| step.kind == Kind::KillPath) {
            terms.push(KILL_COMMAND);
        }
        terms
    }
}
