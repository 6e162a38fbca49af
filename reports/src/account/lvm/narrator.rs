//! Turns the events of shared LVM into facts. It also rewords the facts about sanlock that speak of programs, because a
//! lock of LVM protects a volume.

use super::{Hazard, LateWrites};
use crate::account::facts::{Fact, Kind};
use crate::account::{Names, Phrase, Subject};
use lease_core::api::{DiskId, Mode, Request};
use lease_core::printable::{quoted, shown};
use model::history::Volumes;
use model::lvm::{LvmCommand, LvmStep, LvmVerb, Outcome, WriteStage};
use model::setup::{Host, LockKind, LockspaceIx, ResourceIx};
use model::{Action, Event, Instant};
use scenarios::Scenario;
use sim_disk::Key;
use std::collections::{BTreeMap, BTreeSet};

/// The bits of a key that are the host id.
const HOST_ID_BITS: u64 = 0xffff;

/// Something that a host has open.
#[derive(Clone, Copy, Debug, Default)]
struct Use {
    /// Whether sanlock keeps the lock for an lvmlockd that was killed.
    is_orphan: bool,
}

/// Remembers the earlier events to which the sentences refer.
#[derive(Clone, Debug, Default)]
pub(in crate::account) struct LvmNarrator {
    /// The name of each storage, and whether each group has a kill command. Both are empty without a scenario.
    storages: Vec<String>,
    has_kill_command: Vec<bool>,
    uses: BTreeMap<(Host, ResourceIx), Use>,
    /// Finds the late writes, as the property I-LV does.
    volumes: Volumes,
    /// The groups that each host has started, and in which lvmlockd is connected to sanlock.
    started: BTreeSet<(Host, LockspaceIx)>,
    /// The groups whose lockspace the sanlock of each host has joined.
    joined: BTreeSet<(Host, LockspaceIx)>,
    /// The hosts on which sanlock has not yet read a request of lvmlockd.
    unread: BTreeSet<Host>,
    keys: BTreeMap<(DiskId, Host), Key>,
    /// The host that has last removed a key.
    fencer: Option<Host>,
    /// Why each host has last got each lock, as a sentence. Empty if the lock was free.
    reasons: BTreeMap<(Host, ResourceIx), String>,
    /// The daemons that were killed last, with their host and the moment.
    killed: Vec<(Host, Instant, &'static str)>,
}

impl LvmNarrator {
    pub(in crate::account) fn new(scenario: Option<&Scenario>) -> LvmNarrator {
        let Some(scenario) = scenario else { return LvmNarrator::default() };
        LvmNarrator {
            storages: scenario.storages.iter().map(|storage| storage.name.clone()).collect(),
            has_kill_command: scenario.lvm.groups.iter().map(|group| group.kill_command.is_some()).collect(),
            volumes: Volumes::with_vm_disks(scenario.lvm.vm_disks()),
            ..LvmNarrator::default()
        }
    }

    /// Returns the fact for an event. `general` is the one that a run without LVM would have.
    pub(in crate::account) fn fact(
        &mut self,
        names: Names<'_>,
        at: Instant,
        event: &Event,
        general: Option<Fact>,
    ) -> Option<Fact> {
        let superseded = self.volumes.superseded_by(at, event, names.0);
        let Some(host) = event.host() else {
            let Event::Chosen(Action::ForgetKeys { disk }) = *event else { return general };
            self.keys.retain(|(on, _), _| *on != disk);
            let text = format!("{:#} forgot its persistent reservation", self.disk(names, disk));
            return Some(Fact::new(Kind::Hazard(Hazard::KeysForgotten), text).with_detail("Each host could write."));
        };
        let who = names.host(host);
        match event {
            Event::Chosen(Action::Ask { process: Some(_), .. }) => self.unread.extend([host]),
            Event::Asked { process: Some(_), .. } | Event::Ended { .. } | Event::DaemonDown { .. } => {
                self.unread.retain(|on| *on != host)
            }
            _ => {}
        }
        match *event {
            Event::Lvm { step, .. } => self.step_fact(names, host, step),
            Event::VolumeWrite { lock, stage: WriteStage::Landed, .. } => {
                let other = superseded?;
                let text = format!("A write by {who} reached {}", names.guarded(lock));
                Some(about(lock, Kind::LateWrites(LateWrites { other, count: 1, until: at }), text))
            }
            Event::WriteAccess { disk, may_write: false, .. } => {
                let text = format!("{:#} fenced {who}", names.host(self.fencer?));
                let detail = format!("It removed that host's key, so {} refused its writes.", self.disk(names, disk));
                Some(Fact::new(Kind::Fenced, text).with_detail(detail))
            }
            Event::WriteAccess { disk, .. } => {
                Some(Fact::new(Kind::Unfenced, format!("{who:#} could write to {} again", self.disk(names, disk))))
            }
            Event::Asked { ref request, .. } => self.request_fact(names, host, request, general),
            Event::Told { request: Request::AddLockspace { ref name, .. }, result: Ok(_), .. } => {
                let group = names.0.lockspace_named(name)?;
                self.joined.insert((host, group));
                self.join_fact(names, host, group)
            }
            // The end of the command tells a refusal.
            Event::Told { .. } => None,
            Event::UseBegins { resource, .. } | Event::UseChanges { resource, .. } => {
                self.uses.entry((host, resource)).and_modify(|used| used.is_orphan = false);
                self.reasons.insert((host, resource), general.as_ref()?.detail.clone());
                general.map(|fact| Fact { kind: Kind::Granted, ..fact })
            }
            Event::KillpathRun { process, .. } => {
                Some(self.kill_path_fact(names, host, names.0.lvm.group_of(process)?))
            }
            Event::Chosen(Action::Exit { process, .. }) => {
                // lvmlockd closes a connection only after it has stopped the group, or has failed to start it.
                if !self.started.remove(&(host, names.0.lvm.group_of(process)?)) {
                    return None;
                }
                self.uses_of(host).for_each(|used| used.is_orphan = true);
                let mut fact = self.kill_fact(names, at, host, "lvmlockd");
                if self.unread.contains(&host) && self.active(names, host, None).is_some() {
                    fact.detail += " sanlock had not yet read its last request.";
                }
                Some(fact)
            }
            Event::Chosen(Action::KillDaemon { .. }) => Some(self.kill_fact(names, at, host, "sanlock")),
            Event::Chosen(Action::KillWdmd { .. }) => Some(self.kill_fact(names, at, host, "wdmd")),
            Event::Chosen(Action::StartDaemon { .. }) => Some(general?.with_detail("It had no record of any lock.")),
            Event::WdmdUp { .. } => {
                let fact = Fact::new(Kind::Repaired, format!("wdmd was restarted on {who}"));
                let Some(_) = self.active(names, host, None) else { return Some(fact) };
                let fact = Fact { kind: Kind::Hazard(Hazard::WdmdRestarted), ..fact };
                Some(fact.with_detail("It knew of no lock, and kept the watchdog from resetting the host."))
            }
            Event::DaemonDown { .. } | Event::Down { .. } => {
                self.started.retain(|(on, _)| *on != host);
                self.joined.retain(|(on, _)| *on != host);
                self.uses_of(host).for_each(|used| used.is_orphan = false);
                self.uses.retain(|(on, _), _| *on != host || matches!(event, Event::DaemonDown { .. }));
                general
            }
            Event::Chosen(Action::Ask { request: Request::MarkDead { host_id, .. }, .. }) => {
                Some(Fact::new(Kind::Command, format!("{who:#} marked host id {host_id} dead, which frees its locks")))
            }
            _ => general.map(|fact| match fact.kind {
                Kind::LeasesLost => Fact { text: format!("sanlock on {who} gave up renewing its locks."), ..fact },
                _ => fact,
            }),
        }
    }

    fn uses_of(&mut self, host: Host) -> impl Iterator<Item = &mut Use> {
        self.uses.iter_mut().filter(move |((on, _), _)| *on == host).map(|(_, used)| used)
    }

    /// Returns the first volume that is active on a host, in one group or in any.
    fn active(&self, names: Names<'_>, host: Host, group: Option<LockspaceIx>) -> Option<ResourceIx> {
        let setup = names.0;
        let open = self.uses.keys().filter(|(on, _)| *on == host).map(|(_, lock)| *lock);
        open.filter(|lock| setup.lvm.lock(*lock).kind == LockKind::Volume)
            .find(|lock| group.is_none_or(|group| setup.resource(*lock).lockspace == group))
    }

    /// Names a disk by its storage, unless there is only one.
    fn disk(&self, names: Names<'_>, disk: DiskId) -> Phrase {
        match self.storages.get(usize::from(disk.0)).filter(|_| names.0.disks.len() > 1) {
            Some(storage) => Phrase::named("the storage ", storage),
            None => Phrase::general("the storage"),
        }
    }

    /// Describes the end of a daemon, together with those that were killed in the same moment.
    fn kill_fact(&mut self, names: Names<'_>, at: Instant, host: Host, daemon: &'static str) -> Fact {
        self.killed.retain(|killed| (killed.0, killed.1) == (host, at) && killed.2 != daemon);
        let earlier = self.killed.iter().map(|killed| killed.2).collect::<Vec<_>>().join(", ");
        self.killed.push((host, at, daemon));
        let daemons = if earlier.is_empty() { format!("{daemon} was") } else { format!("{earlier} and {daemon} were") };
        let stays = self.active(names, host, None).map(|lock| format!("{:#} stayed active.", names.guarded(lock)));
        Fact::new(Kind::ServicesKilled, format!("{daemons} killed on {}", names.host(host)))
            .with_detail(stays.unwrap_or_else(|| "No volume was active there.".to_owned()))
    }

    fn kill_path_fact(&self, names: Names<'_>, host: Host, group: LockspaceIx) -> Fact {
        let text =
            format!("sanlock on {} ran lvmlockctl --kill {}", names.host(host), quoted(&names.0.lvm.group(group).name));
        Fact::new(Kind::KillPath, text).with_detail(match self.has_kill_command.get(usize::from(group.0)) {
            Some(true) => "That started the kill command.",
            Some(false) => "Without a kill command, that only logs a warning.",
            None => "",
        })
    }

    /// Describes a join with the host id of another host. `None` for other joins.
    fn join_fact(&self, names: Names<'_>, host: Host, group: LockspaceIx) -> Option<Fact> {
        let name = group_name(names, group);
        let id_of = |host: Host| {
            let mut members = names.0.hosts[usize::from(host.0)].memberships.iter();
            members.find(|member| member.lockspace == group).map(|member| member.host_id)
        };
        let is_twin =
            |(other, its): &&(Host, LockspaceIx)| *other != host && *its == group && id_of(*other) == id_of(host);
        let (twin, _) = self.started.iter().find(is_twin)?;
        let (who, id, twin) = (names.host(host), id_of(host)?, names.host(*twin));
        let text = format!("{who:#} started group {name} with host id {id}, which {twin} was using");
        Some(Fact::new(Kind::Hazard(Hazard::SameHostId), text))
    }

    /// Describes a request that frees the lock of an active volume. The end of its command tells any other request.
    fn request_fact(&mut self, names: Names<'_>, host: Host, request: &Request, general: Option<Fact>) -> Option<Fact> {
        let setup = names.0;
        let lock = match request {
            Request::Release { lockspace, resource } => setup.resource_named(lockspace, resource)?,
            Request::RemLockspace { name, .. } => {
                let group = setup.lockspace_named(name)?;
                self.started.remove(&(host, group));
                self.joined.remove(&(host, group));
                self.active(names, host, Some(group))?
            }
            // Other hosts see the new generation before the join has ended.
            Request::AddLockspace { name, .. } => {
                let group = setup.lockspace_named(name).filter(|group| !self.joined.contains(&(host, *group)))?;
                let Some(lock) = self.active(names, host, Some(group)) else { return general };
                let (who, name, volume) = (names.host(host), group_name(names, group), names.guarded(lock));
                let text = format!("{who:#} started group {name} again while {volume} was active");
                let detail = "A new start frees the host's old locks.";
                return Some(Fact::new(Kind::Hazard(Hazard::Rejoined), text).with_detail(detail));
            }
            _ => return general.filter(|fact| fact.kind == Kind::Joined),
        };
        self.uses.get(&(host, lock))?;
        let group = quoted(&setup.lvm.group(setup.resource(lock).lockspace).name);
        let text = format!("lvmlockctl --drop {group} gave up the locks of {}", names.host(host));
        let detail = format!("{:#} was still active there.", names.guarded(lock));
        Some(Fact::new(Kind::Hazard(Hazard::Dropped), text).with_detail(detail))
    }

    /// Follows a step of LVM, and describes it if it matters to an operator.
    fn step_fact(&mut self, names: Names<'_>, host: Host, step: LvmStep) -> Option<Fact> {
        let who = names.host(host);
        let is_volume = |lock| names.0.lvm.lock(lock).kind == LockKind::Volume;
        match step {
            LvmStep::Open { lock, mode } => {
                let (was_open, guarded) = (self.uses.contains_key(&(host, lock)), names.guarded(lock));
                self.uses.entry((host, lock)).or_default();
                let text = match (is_volume(lock), was_open, mode) {
                    (false, ..) => format!("{who:#} began to change {guarded}"),
                    (true, false, Mode::Exclusive) => format!("{who:#} activated {guarded} exclusively"),
                    (true, false, Mode::Shared) => format!("{who:#} activated {guarded} in shared mode"),
                    (true, true, Mode::Exclusive) => format!("{who:#} had {guarded} exclusively from here on"),
                    (true, true, Mode::Shared) => format!("{who:#} began to share {guarded}"),
                };
                Some(
                    about(lock, Kind::Activated, text)
                        .with_detail(self.reasons.remove(&(host, lock)).unwrap_or_default()),
                )
            }
            LvmStep::Close { lock } => {
                let used = self.uses.remove(&(host, lock)).filter(|_| is_volume(lock))?;
                let text = format!("{who:#} deactivated {}", names.guarded(lock));
                Some(if used.is_orphan {
                    about(lock, Kind::Hazard(Hazard::OrphanLeft), text)
                        .with_detail("The new lvmlockd did not know its lock, so sanlock kept that as an orphan.")
                } else {
                    about(lock, Kind::Deactivated, text)
                })
            }
            LvmStep::Register { disk, key } => {
                self.keys.insert((disk, host), key);
                None
            }
            LvmStep::Preempt { disk, key } => {
                self.fencer = Some(host);
                self.keys.retain(|(on, _), other| (*on, *other) != (disk, key));
                let has_same_id = |other: &Key| other.0 & HOST_ID_BITS == key.0 & HOST_ID_BITS;
                let ((_, missed), _) = self.keys.iter().find(|((on, _), other)| *on == disk && has_same_id(other))?;
                let text = format!("{who:#} tried to fence {}, and removed nothing", names.host(*missed));
                let detail = "That host had the key of another generation, but lvmlockd considered it fenced.";
                Some(Fact::new(Kind::Hazard(Hazard::KeyMissed), text).with_detail(detail))
            }
            LvmStep::End { command, outcome } => self.command_fact(names, host, command, outcome),
            _ => None,
        }
    }

    /// Describes the end of a command. `None` if its steps have told all.
    fn command_fact(&mut self, names: Names<'_>, host: Host, command: LvmCommand, outcome: Outcome) -> Option<Fact> {
        let (setup, who, LvmCommand { verb, lock }) = (names.0, names.host(host), command);
        let (group, words) = (setup.resource(lock).lockspace, shown(&command.words(setup)).to_string());
        if verb.starts_group() && matches!(outcome, Outcome::Done | Outcome::Hangs) {
            self.started.insert((host, group));
        }
        if outcome == Outcome::Hangs {
            let fact = Fact::new(Kind::CommandFailed(outcome), format!("The new lvmlockd on {who} hung"));
            let detail = "With --adopt 1, lvmlockd 2.03.25 to 2.03.40 adopts no lock, and answers no command.";
            return Some(fact.with_detail(detail));
        }
        if outcome != Outcome::Done {
            let why = outcome.words().trim_start_matches("fails: ");
            let is_open = self.uses.contains_key(&(host, lock));
            let replaces_key = setup.lvm.group(group).persist && outcome == Outcome::AlreadyJoined;
            let (kind, more) = match verb {
                LvmVerb::Start | LvmVerb::StartWithKey if replaces_key => {
                    (Kind::Hazard(Hazard::KeyReplaced), " It had already replaced the host's key.")
                }
                LvmVerb::Share if is_open && outcome == Outcome::StorageFailed => {
                    (Kind::Hazard(Hazard::ConversionFailed), " The host kept the volume exclusively.")
                }
                _ => (Kind::CommandFailed(outcome), ""),
            };
            let volume = (setup.lvm.lock(lock).kind == LockKind::Volume).then_some(Subject::Lease(lock));
            let fact = Fact::new(kind, format!("{words} failed on {who}")).with_subject(volume);
            return Some(fact.with_detail(format!("The reason: {why}.{more}")));
        }
        let name = group_name(names, group);
        Some(match verb {
            LvmVerb::Start | LvmVerb::StartWithKey | LvmVerb::Activate | LvmVerb::Share | LvmVerb::Deactivate => {
                return None;
            }
            LvmVerb::Adopt => {
                Fact::new(Kind::Repaired, format!("A new lvmlockd on {who} adopted the locks of group {name}"))
            }
            LvmVerb::Kill => Fact::new(Kind::Stopped, format!("The kill command finished on {who}"))
                .with_detail(format!("No volume of group {name} was active any more, and lvmlockd dropped the locks.")),
            LvmVerb::Stop | LvmVerb::Drop => Fact::new(Kind::Stopped, format!("{who:#} ran {words}")),
            LvmVerb::RemoveGroup => Fact::new(Kind::GroupRemoved(group), format!("{who:#} removed group {name}")),
            _ => Fact::new(Kind::Command, format!("{who:#} ran {words}")),
        })
    }
}

/// Creates a fact about what a lock protects.
fn about(lock: ResourceIx, kind: Kind, text: String) -> Fact {
    Fact::new(kind, text).with_subject(Some(Subject::Lease(lock)))
}

fn group_name(names: Names<'_>, group: LockspaceIx) -> String {
    shown(&names.0.lvm.group(group).name).to_string()
}
