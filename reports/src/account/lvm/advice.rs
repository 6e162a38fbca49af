//! Says what helps against the result of a run with shared LVM, in LVM's commands and settings. The advice follows from
//! the steps of the run's account, and from the settings of its group.
//!
//! No advice may drop locks, restart a lock service or start a group while a volume is active. So the commands for that
//! come from `explain::procedures`, which also says on which releases they were tried.

use super::Hazard;
use crate::account::facts::Kind;
use crate::account::{Account, Names, State, Subject};
use explain::procedures::{self, Instructions, Procedure};
use lease_core::format::LeaseFormat;
use lease_core::printable::{quoted, shown};
use model::history::Property;
use model::lvm::Outcome;
use model::setup::{LockKind, LockspaceIx};
use scenarios::{Case, ProfileName, Scenario, Verdict};

/// Something that an operator can do.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Advice {
    /// The advice in a few words.
    pub title: &'static str,
    /// Its reason. Commands are in backticks.
    pub text: String,
    /// The procedures that carry it out.
    pub procedures: Vec<Instructions>,
    /// A scenario of the catalogue that follows the advice, and holds in the simulation.
    pub scenario: Option<&'static str>,
    /// Whether it limits the damage, and prevents nothing.
    #[doc(hidden)]
    pub is_for_afterwards: bool,
    /// Whether it leaves the choice of timeouts to `tune`.
    #[doc(hidden)]
    pub is_about_timeouts: bool,
}

impl Advice {
    pub(in crate::account) fn new(
        title: &'static str,
        text: impl Into<String>,
        scenario: impl Into<Option<&'static str>>,
    ) -> Advice {
        Advice {
            title,
            text: text.into(),
            procedures: Vec::new(),
            scenario: scenario.into(),
            is_for_afterwards: false,
            is_about_timeouts: false,
        }
    }

    /// Creates an advice that some procedures carry out for a group. It has the scenario of the first that has one.
    fn by(title: &'static str, text: &str, procedures: &[&Procedure], group: &str) -> Advice {
        let names = procedures::Names::default().group(group).unwrap_or_default();
        Advice {
            procedures: procedures.iter().map(|procedure| procedure.instructions(&names)).collect(),
            ..Advice::new(title, text, procedures.iter().find_map(|procedure| procedure.scenario))
        }
    }

    /// Returns the command that runs the scenario, with the oldest release of sanlock in which it holds.
    pub fn command(&self) -> Option<String> {
        let scenario = Scenario::named(self.scenario?)?;
        let usual = scenario.sanlock_profile();
        let profile = if scenario.expected(usual).witnesses().is_empty() { usual } else { ProfileName::Sanlock51 };
        Some(format!("leaselab simulate {} --seed 0 --profile {profile}", scenario.name))
    }
}

/// Returns what helps against the result of a run, the most important advice first.
pub(in crate::account) fn advice(case: &Case<'_>, account: &Account) -> Vec<Advice> {
    let group = match account.finding.subject {
        Some(Subject::Lease(lock)) => case.setup.resource(lock).lockspace,
        _ => LockspaceIx(0),
    };
    let adviser = Adviser { case, account, group, name: shown(&case.setup.lvm.group(group).name).to_string() };
    if account.has_two_sharers() {
        return [for_shared_disk()].into_iter().chain(adviser.for_overlap()).collect();
    }
    let hazards = account.finding.steps.iter().filter_map(|step| match step.kind {
        Kind::Hazard(hazard) => Some(adviser.against(hazard)),
        _ => None,
    });
    let property = if let Verdict::Violated(violation) = &account.verdict { Some(violation.property) } else { None };
    let hazards = hazards.filter(|_| property.is_none_or(super::is_about_volumes)).collect::<Vec<_>>();
    let others = match property {
        Some(Property::Progress) => adviser.for_global_lock(),
        Some(Property::Reactivation) | None if hazards.is_empty() => adviser.for_takeover(property.is_some()),
        Some(Property::ActiveVolume | Property::GroupMetadata | Property::Exclusion | Property::Deadline) => {
            adviser.for_unstopped_host().filter(|_| hazards.is_empty())
        }
        _ => None,
    };
    let mut all = Vec::<Advice>::new();
    for advice in hazards.into_iter().chain(others).chain(adviser.for_overlap()) {
        if !all.contains(&advice) {
            all.push(advice);
        }
    }
    all
}

/// Returns the advice for the disk of a VM that two hosts have shared. No setting of the locks helps there.
fn for_shared_disk() -> Advice {
    let text = "Let a VM start on another host only when its old host is known to be off, or has deactivated the \
        disk. With Incus, leave cluster.healing_threshold at 0, so that it moves no VM by itself, and cut the power \
        of a lost host before you move its instances. `leaselab scenario new incus-healing` writes a scenario with \
        this remedy.";
    Advice::new("Power the old host off before its VM starts elsewhere", text, None)
}

struct Adviser<'a> {
    case: &'a Case<'a>,
    account: &'a Account,
    /// The group that the finding is about, and its name.
    group: LockspaceIx,
    name: String,
}

impl Adviser<'_> {
    fn has_step(&self, kind: Kind) -> bool {
        self.account.finding.steps.iter().any(|step| step.kind == kind)
    }

    /// Whether the locks of a failed host expire.
    fn has_timeout(&self) -> bool {
        !matches!(self.case.setup.lockspace(self.group).format, LeaseFormat::Sanlock5 { timeout: false, .. })
    }

    fn against(&self, hazard: Hazard) -> Advice {
        let name = &self.name;
        match hazard {
            Hazard::Rejoined | Hazard::WdmdRestarted => Advice::by(
                "Restart the lock services only when no volume is active",
                "A restarted sanlock frees the locks that it held before, although their volumes stay writable.",
                &[&procedures::SAFE_RESTART],
                name,
            ),
            Hazard::Dropped => Advice::by(
                "Drop the locks only when no volume is active",
                "Once a host has dropped its locks, other hosts can take them, and its watchdog no longer resets it.",
                &[&procedures::REMOVE_AND_DROP],
                name,
            ),
            Hazard::KeyReplaced | Hazard::KeyMissed => Advice::new(
                "Reboot a host whose lvmlockd has died",
                "This group fences: hosts cut a failed host off from the disks by removing its SCSI reservation key. \
                 Do not start the group again after lvmlockd has died, because that replaces the key. Deactivate the \
                 volumes, and reboot the host. Letting a new lvmlockd adopt the old locks does not help: LVM then \
                 refuses all activations and changes there. This is inferred from LVM's source, and was not tried.",
                None,
            ),
            Hazard::OrphanLeft => Advice::by(
                "Let a new lvmlockd adopt its locks",
                "The locks of a dead lvmlockd stay held, and block other hosts, until a new one adopts (takes over) \
                 them. Choose the procedure that fits your version of LVM. A reboot of the host also frees them.",
                &[&procedures::ADOPT_BY_COMMAND, &procedures::ADOPT_BY_OPTION],
                name,
            ),
            Hazard::KeysForgotten => Advice::new(
                "Have the storage keep its reservations",
                "The storage forgot the SCSI reservation keys that keep a fenced (cut off) host from writing. The \
                 group's setting ptpl asks it to keep them through a power loss, from each host's next start on; \
                 `leaselab explain set-up-fencing` has that step. Power a fenced host off before its storage returns: \
                 its volumes are still active. On emulated hosts that ran the real programs, a fenced host wrote again \
                 once the keys were gone. The effect of ptpl is inferred from LVM's source, and was not tried.",
                None,
            ),
            Hazard::SameHostId => Advice::new(
                "Give each host its own host id",
                "Compare host_id in /etc/lvm/lvmlocal.conf on all hosts before a new one starts a group. With sanlock \
                 5, a new group's leases use the disk's compare-and-write command by default, and then a second host \
                 with the same id is let in. Only the older, classic leases refuse it. Both were seen on emulated \
                 hosts that ran the real programs. To create a group with classic leases, see \
                 `leaselab explain classic-leases`.",
                procedures::CLASSIC_LEASES.scenario,
            ),
            Hazard::ConversionFailed => Advice::new(
                "End a migration if its volume cannot be shared",
                "If `lvchange -asy` fails on the source host, other hosts may see the volume as shared all the same. \
                 Activate it on no other host until `lvchange -an` has succeeded on the source. This was not tried \
                 with the real LVM.",
                None,
            ),
        }
    }

    /// Returns the advice for a host that nothing has stopped when it lost its lock.
    fn for_unstopped_host(&self) -> Option<Advice> {
        let old = *self.account.finding.hosts.first()?;
        let plan = self.case.scenario.hosts.get(usize::from(old.0))?;
        let since = self.account.finding.overlap.map(|(from, _)| from);
        let has_shared = self.account.spans.iter().any(|span| {
            let covers = since.is_some_and(|since| (span.from..=span.to).contains(&since));
            span.host == old && covers && Some(span.state) == self.account.finding.subject.map(State::Shares)
        });
        if has_shared && !self.has_timeout() && !plan.join_watchdog {
            let text = "A shared lock expires even with LVM's option notimeout, and lvmlockd then does not cut its \
                host off from the disks. So leave nowatchdog out of `--setlockargs` for a group whose volumes are ever \
                shared, as in a live migration. Emulated hosts that ran the real programs had two writers with \
                nowatchdog, and were not tried without it.";
            return Some(Advice::new("Keep the watchdog where volumes are shared", text, None));
        }
        if !plan.use_watchdog {
            let text = "Only the watchdog stops a host whose volumes stay active when its locks expire. Give each \
                host a watchdog device, run wdmd (sanlock's watchdog daemon), and start sanlock with `-w 1`, not \
                `-w 0`. Change that with a reboot of the host.";
            return Some(Advice::new("Run sanlock with a watchdog", text, "lvm-storage-lost"));
        }
        if self.has_step(Kind::ServicesKilled) {
            let text = "If lvmlockd is killed before sanlock has read its request, sanlock releases all its locks. \
                Emulated hosts showed that with the real LVM 2.03.31, while sanlock was stopped. So kill no lock \
                service while a volume is active. If a command hangs for good, reboot the host.";
            return Some(Advice::new("Do not kill lvmlockd while a volume is active", text, "lvm-reset-by-a-reboot"));
        }
        None
    }

    /// Returns what to do if a volume is active on two of the user's hosts.
    fn for_overlap(&self) -> Option<Advice> {
        let (Some(Subject::Lease(lock)), Some(_)) = (self.account.finding.subject, self.account.finding.overlap) else {
            return None;
        };
        if self.case.setup.lvm.lock(lock).kind != LockKind::Volume {
            return None;
        }
        let old = Names(&self.case.setup).host(*self.account.finding.hosts.first()?);
        let why = if self.account.has_two_sharers() { "had it first" } else { "has lost its lock" };
        let text = format!(
            "`lvs -o lv_name,lv_active {}` on each host shows where a volume is active. Power off the host that {why}, \
             here {old}. Then check the data on the volume before you use it again.",
            quoted(&self.case.setup.lvm.group(self.group).name)
        );
        Some(Advice { is_for_afterwards: true, ..Advice::new("If it has already happened", text, None) })
    }

    fn for_global_lock(&self) -> Option<Advice> {
        let lvm = &self.case.setup.lvm;
        let is_left =
            |group: &LockspaceIx| self.account.facts.iter().all(|fact| fact.kind != Kind::GroupRemoved(*group));
        let other = lvm.all_groups().find(is_left).filter(|_| self.has_step(Kind::GroupRemoved(self.group)))?;
        let text = "LVM keeps one lock for changes to the set of volume groups, and the removed group contained it. \
            Until another group has it, no command can create or remove a group.";
        let other = shown(&lvm.group(other).name).to_string();
        Some(Advice::by("Enable the global lock in another group", text, &[&procedures::ENABLE_GLOBAL_LOCK], &other))
    }

    /// Returns the advice for a takeover that was blocked, cost a reset, or `is_off_time`.
    fn for_takeover(&self, is_off_time: bool) -> Option<Advice> {
        let plan = &self.case.scenario.lvm.groups[usize::from(self.group.0)];
        Some(if self.has_step(Kind::CommandFailed(Outcome::FencingFailed)) {
            let text = "To take a volume over, a host must fence the old owner: it removes that host's SCSI \
                reservation key, so that the disks refuse its writes. That must succeed on all disks of the group.";
            Advice::by("Let each host reach all disks of the group", text, &[&procedures::REPEAT_FENCING], &self.name)
        } else if self.has_step(Kind::Reset) && self.has_step(Kind::KillPath) && plan.kill_command.is_none() {
            let text = "That is a script that makes the volumes unwritable when their host loses its locks. Without \
                one, only a reset by the watchdog stops the writes.";
            Advice::by("Set a kill command", text, &[&procedures::KILL_COMMAND], &self.name)
        } else if is_off_time && !self.has_timeout() && !plan.persist {
            let text = "With LVM's option notimeout alone, the locks of a failed host never become free by themselves. \
                With persist in `--setlockargs`, another host fences it (cuts it off from the disks) and takes them.";
            Advice::by("Let hosts fence each other", text, &[&procedures::SET_UP_FENCING], &self.name)
        } else if is_off_time && (self.has_step(Kind::StorageLost) || self.has_step(Kind::PowerLost)) {
            let text = "The locks of a failed host expire after 8 times io_timeout (sanlock's time limit for one \
             disk request) plus the watchdog's timeout. With persist in `--setlockargs`, another host can fence it \
             (cut it off from the disks) without that second wait. `lvmlockd --sanlock-timeout` sets the io_timeout; \
             a lower value also tolerates only shorter outages. `leaselab what-if` compares such settings. For the \
             steps, see `leaselab explain new-timeout` and `leaselab explain set-up-fencing`.";
            Advice::new("Choose the timeout, or fencing", text, None)
        } else {
            return None;
        })
    }
}
