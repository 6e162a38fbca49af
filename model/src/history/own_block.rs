//! A host is bound by what it has written into its own block of a resource. This is a part of I-AGREE and I-RESIDUE.
//!
//! * **The block only grows.** The proof of Disk Paxos, where the block is called `dblock[p]`, requires this. Ballot
//!   numbers and versions grow. Only the vote of a higher ballot replaces a vote. RELEASED stays for the rest of its
//!   version. So each write is compared with the block that it replaces, when the write is
//!   issued. A wrong write only does harm if another host is just between two reads, which random runs seldom produce.
//! * **No decision after a damaged block.** A host that finds a damaged block does not know what it said, so it must
//!   not decide anything.
//! * **No claims after a release.** When a daemon has given up a resource, its own block must not claim the resource.
//!   Otherwise another host that has adopted the vote might still commit it later.
//!
//! `hardened` keeps these rules. sanlock breaks the first two in known cases, each of which has its excuse. It does not
//! promise the last, so I-RESIDUE judges its claims only at the end of a run. In a damaged area, no host can keep the
//! first and the last rule.
//!
//! In a block, `mbal` is the highest ballot that the host has begun (its promise), `bal` the ballot of its vote or
//! zero, and `inp`, `inp2`, `inp3` the owner, generation and timestamp for which it votes.

use super::excusing::known_profile;
use super::facts::{Area, Facts};
use super::kinds::{Kind, Kinds};
use super::ledger::{HostInstance, Ledger, PendingIo, Phase};
use super::mishaps::Mishaps;
use super::property::Property;
use super::symptom::Symptom;
use super::unclaimed::{Unclaimed, VERIFIED_MAX};
use super::violation::{Verdict, Violation};
use super::written::DecodedWrite;
use crate::event::Event;
use crate::excuse::{Excuse, Excused};
use crate::instant::Instant;
use crate::setup::{Host, ResourceIx};
use lease_core::api::Task;
use lease_core::format::{HostBlock, Leader, Name, Sector, SectorKind};
use lease_core::numbers::{HostId, Lver};
use lease_core::profile::{
    CawUnanswered, Original, OutstandingWrite, OwnVote, Profile, RegressedLeader, ReleaseRetry, Retract, SharedFailure,
};
use sim_disk::{Completion, Run};

pub(super) const EVENTS: Kinds = Kinds::of(&[Kind::WriteIssued, Kind::Completed, Kind::Down, Kind::DaemonDown]);

/// The workers, each with its host, whose last read of a whole resource found a damaged block.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct DamagedReads(Vec<(Host, Task)>);

/// Whether the profile promises that blocks only grow: it has the safe choice for each behaviour that could overwrite a
/// version, a promise or a vote.
const fn blocks_only_grow(profile: &Profile) -> bool {
    matches!(profile.own_vote, OwnVote::Kept)
        && matches!(profile.retract, Retract::VoteReleased)
        && matches!(profile.shared_failure, SharedFailure::Withdrawn)
        && matches!(profile.regressed_leader, RegressedLeader::Overruled)
        && matches!(profile.outstanding_write, OutstandingWrite::Awaited)
}

/// Whether the profile promises that blocks only grow, and that a daemon retries a release until the block shows it.
const fn retries_release(profile: &Profile) -> bool {
    blocks_only_grow(profile) && matches!(profile.release_retry, ReleaseRetry::UntilDone)
}

/// Returns why the new block must not replace the old block, as words for the violation. `None` if the change is
/// allowed.
fn forbidden_change(old: &HostBlock, new: &HostBlock) -> Option<&'static str> {
    // `mbal` is the highest ballot that the host has begun, and `bal` that of its vote, or zero. The vote is for a
    // value: owner, generation and timestamp.
    let value = |block: &HostBlock| (block.inp, block.inp2, block.inp3);
    let voted = old.bal.0 != 0;
    let same_version = new.lver == old.lver;
    if new.lver < old.lver {
        Some("of a lower version than the one that stands there")
    } else if new.mbal < old.mbal {
        Some("with a lower ballot number than the one that stands there")
    } else if same_version && new.bal < old.bal {
        Some("without the vote that stands there, of the same version")
    } else if same_version && voted && new.bal == old.bal && value(new) != value(old) {
        Some("with another value than the one that stands there, of the same ballot")
    } else if same_version && voted && value(new) == value(old) && old.released() && !new.released() {
        Some("without RELEASED, which stands beside the same vote there")
    } else if same_version && voted && old.released() && !new.released() {
        Some("without RELEASED, which the block on disk has for this version")
    } else {
        None
    }
}

/// Checks that a host's write to its own block loses no version, promise or vote of the block on disk.
pub(super) fn check_write(
    at: Instant,
    written: &DecodedWrite,
    mishaps: &Mishaps,
    ledger: &Ledger,
    facts: &Facts<'_>,
    excused: &mut Excused,
) -> Verdict {
    let Some(role) = written.role else { return Ok(()) };
    let (Area::Resource(resource), SectorKind::HostBlock(id)) = (role.area, role.kind) else { return Ok(()) };
    let mine = ledger.host(written.host).current(facts.resource(resource).lockspace);
    if mine.is_none_or(|instance| instance.host_id != id)
        || excused.covers_own_sectors(Property::Agreement, (written.host, role.area), ledger, facts)
    {
        return Ok(());
    }
    let new = match &written.sector {
        Sector::HostBlock(block) => *block,
        Sector::Zero => HostBlock::default(),
        _ => return Ok(()),
    };
    let Some(old) = facts.block(written.host, resource, id) else { return Ok(()) };
    match forbidden_change(&old, &new) {
        None => Ok(()),
        Some(_) if is_known_change(at, (written.host, resource), [&old, &new], mishaps, ledger, facts, excused) => {
            Ok(())
        }
        Some(why) => {
            let (label, name) = (facts.label(written.host), facts.resource_name(resource));
            let what = format!(
                "{label} writes a block of {name} {why}: {}, after {}",
                describe_block(&new),
                describe_block(&old)
            );
            Err(Violation::new(Symptom::OwnVoteOverwritten, at, &[written.host], what).about(resource).into())
        }
    }
}

/// Whether a forbidden change of a host's block is one that its release is known to make after what has happened.
fn is_known_change(
    at: Instant,
    (host, resource): (Host, ResourceIx),
    [old, new]: [&HostBlock; 2],
    mishaps: &Mishaps,
    ledger: &Ledger,
    facts: &Facts<'_>,
    excused: &mut Excused,
) -> bool {
    let mishap = mishaps.of(at, host, resource, ledger, facts);
    let begins_ballot = new.mbal.0 != 0 && new.bal.0 == 0 && !new.released();
    let is_erased = *new == HostBlock { flags: HostBlock::RELEASED, ..HostBlock::default() };
    let follows_3 = known_profile(host, ledger, facts).original == Original::Sanlock3;
    let known = [
        (Excuse::VoteForgotten, begins_ballot && new.lver == old.lver && new.mbal > old.mbal),
        (Excuse::VoteErasedBySharer, is_erased && mishap.asked_to_share),
        (Excuse::VoteErasedAfterError, is_erased && mishap.io_failed && follows_3),
        (Excuse::BallotForOldVersion, begins_ballot && new.lver < old.lver && mishaps.has_regressed(resource)),
        (Excuse::BlockBeforeConversion, new.released() && new.lver < old.lver && !is_erased && mishap.asked_to_convert),
        (Excuse::BlockAfterLateWrite, new.mbal.0 != 0 && mishap.block_write_failed),
    ];
    known.into_iter().any(|(excuse, applies)| applies && excused.covers(excuse, host, ledger, facts))
        || mishap.converted_twice && new.mbal.0 != 0 && excused.covers(Excuse::ConversionsAtOnce, host, ledger, facts)
}

fn describe_block(block: &HostBlock) -> String {
    let released = if block.released() { " released" } else { "" };
    format!("version {} mbal {} bal {} inp {}{released}", block.lver, block.mbal, block.bal, block.inp)
}

impl DamagedReads {
    /// Notes whether a worker's read from the beginning of a resource has found a damaged block. That replaces the
    /// result of the worker's previous read. `io` is the I/O that the event completes, if any. Forgets the workers of a
    /// daemon that ends.
    #[inline(always)]
    pub(super) fn on_event(&mut self, event: &Event, io: Option<PendingIo>, facts: &Facts<'_>) {
        match event {
            Event::Down { host, .. } | Event::DaemonDown { host } => self.0.retain(|(other, _)| other != host),
            Event::Completed { host, completion: Completion::Read(runs), .. } => {
                let Some(PendingIo { task: task @ Task::Worker(_), disk, reads: Some(offset), .. }) = io else {
                    return;
                };
                let resource = facts.setup.resource_at(disk, offset);
                let Some(resource) = resource.filter(|found| facts.resource(*found).place.offset == offset) else {
                    return;
                };
                self.0.retain(|known| *known != (*host, task));
                if any_damaged(runs, resource, facts) {
                    self.0.push((*host, task));
                }
            }
            _ => {}
        }
    }

    /// Checks that a worker that has read a damaged block writes neither a new vote nor a leader with an owner.
    pub(super) fn check_write(
        &self,
        at: Instant,
        written: &DecodedWrite,
        ledger: &Ledger,
        facts: &Facts<'_>,
        excused: &mut Excused,
    ) -> Verdict {
        let has_read_damage = self.0.contains(&(written.host, written.task));
        // A compare-and-write lease has no votes that a damaged block could hide.
        if !has_read_damage || written.expected.is_some() {
            return Ok(());
        }
        let Some(role) = written.role else { return Ok(()) };
        let Area::Resource(resource) = role.area else { return Ok(()) };
        let what = match (&written.sector, role.kind) {
            (Sector::Leader(leader), SectorKind::Leader) if !leader.timestamp.is_free() => "commits",
            (Sector::HostBlock(block), SectorKind::HostBlock(id)) if !block.released() && block.bal.0 != 0 => {
                let mine = ledger.host(written.host).current(facts.resource(resource).lockspace);
                let before = facts.block(written.host, resource, id);
                // Phase 2 of a ballot keeps `mbal` and raises `bal`. Any other write only repeats an older vote.
                let is_new_vote = before.is_some_and(|before| before.mbal == block.mbal && before.bal < block.bal);
                if !is_new_vote || mine.is_none_or(|instance| instance.host_id != id) {
                    return Ok(());
                }
                "votes for"
            }
            _ => return Ok(()),
        };
        if excused.covers(Excuse::DamagedBlockSkipped, written.host, ledger, facts) {
            return Ok(());
        }
        let (label, name) = (facts.label(written.host), facts.resource_name(resource));
        let what = format!("{label} {what} a version of {name} although it has just read a damaged block of it");
        Err(Violation::new(Symptom::DamagedBlockIgnored, at, &[written.host], what).about(resource).into())
    }
}

/// Whether the data of a read from the beginning of a resource contain a damaged block of any host in the cluster. The
/// data are `runs`: each a number of equal sectors, and their bytes.
fn any_damaged(runs: &[Run], resource: ResourceIx, facts: &Facts<'_>) -> bool {
    let geometry = facts.resource(resource).geometry;
    let disk = facts.resource(resource).place.disk;
    let disk_sector = u64::from(facts.setup.disks[usize::from(disk.0)].sector_size);
    let first_block = geometry.block_offset(HostId(1)) / disk_sector;
    // Each run covers the sectors `start..end` of the disk, counted from the beginning of the area.
    let mut end = 0;
    runs.iter().any(|(count, bytes)| {
        let start = end;
        end += u64::from(*count);
        // Damage is rare, so look first whether there is any, and then whose block it is.
        let is_damaged = end > first_block && !bytes.is_empty() && HostBlock::read(bytes).is_err();
        is_damaged
            && members(resource, facts).any(|id| (start..end).contains(&(geometry.block_offset(id) / disk_sector)))
    })
}

/// Returns the host ids that may have a block in a resource: those that the setup's hosts have in its lockspace.
fn members<'a>(resource: ResourceIx, facts: &Facts<'a>) -> impl Iterator<Item = HostId> + use<'a> {
    let lockspace = facts.resource(resource).lockspace;
    let members = facts.setup.hosts.iter().flat_map(|host| &host.memberships);
    members.filter(move |member| member.lockspace == lockspace).map(|member| member.host_id)
}

/// Checks, after a daemon has given up a resource, that the host's blocks claim only those resources for which `claims`
/// returns true. A block claims a resource if it says SHARED, or has a vote for the host that may still win. Nor may
/// the leader of a compare-and-write lease name the host.
/// `decided_for_another` returns whether a version was decided for another host. Only checked if the profile retries
/// releases, and in lockspaces that the host is not leaving.
pub(super) fn check_released(
    (at, host): (Instant, Host),
    claims: impl Fn(&Name, &Name) -> bool,
    decided_for_another: impl Fn(ResourceIx, Lver) -> bool,
    unclaimed: &mut Unclaimed,
    ledger: &Ledger,
    facts: &Facts<'_>,
    excused: &mut Excused,
) -> Verdict {
    let profile = &facts.setup.hosts[usize::from(host.0)].config.profile;
    if !retries_release(profile) {
        return Ok(());
    }
    let is_verified = cfg!(checks_itself) && facts.setup.resources.len() <= VERIFIED_MAX;
    let joined = || ledger.host(host).instances.iter().filter(|instance| instance.phase == Phase::Joined);
    for instance in joined().filter(|instance| instance.leaves.is_none()) {
        // `unclaimed` knows hosts, not instances, and a faulty daemon may have joined a lockspace twice.
        let is_only_instance = joined().filter(|other| other.lockspace == instance.lockspace).count() == 1;
        let find_claim = |resource| find_claim(host, instance, resource, ledger, facts);
        for (resource, area) in (0..=u16::MAX).map(ResourceIx).zip(&facts.setup.resources) {
            if area.lockspace == instance.lockspace
                && excused.covers_own_sectors(Property::Residue, (host, Area::Resource(resource)), ledger, facts)
            {
                continue;
            }
            if unclaimed.contains(resource, host) {
                assert!(
                    !is_verified || area.lockspace != instance.lockspace || find_claim(resource).is_none(),
                    "unclaimed::EVENTS lacks an event"
                );
                continue;
            }
            let space = &facts.lockspace(area.lockspace).name;
            if area.lockspace != instance.lockspace || facts.setup.all_names(resource).any(|name| claims(space, name)) {
                continue;
            }
            let Some(claim) = find_claim(resource) else {
                // The block of a higher host id would lie outside the area.
                if is_only_instance && instance.host_id.0 <= area.geometry.max_hosts() {
                    unclaimed.insert(resource, host);
                }
                continue;
            };
            let own_block =
                || format!("its own block (host id {}, generation {})", instance.host_id, instance.generation);
            let why = match claim {
                Claim::Leader => "the leader still names it".to_string(),
                Claim::Shared => format!("{} says SHARED", own_block()),
                Claim::Vote(lver) if decided_for_another(resource, lver) => continue,
                Claim::Vote(lver) => {
                    format!("{} votes for it in version {lver} and does not say RELEASED", own_block())
                }
            };
            let (label, name) = (facts.label(host), facts.resource_name(resource));
            let what = format!("{label} has let go of {name}, but {why}");
            return Err(Violation::new(Symptom::LeaseLooksTaken, at, &[host], what).about(resource).into());
        }
    }
    Ok(())
}

/// A record in a resource that claims it for an instance.
enum Claim {
    /// The leader of a compare-and-write lease names the instance.
    Leader,
    /// Its block says SHARED.
    Shared,
    /// Its block votes for it in this version, and does not say RELEASED.
    Vote(Lver),
}

/// Returns the first claim of an instance on a resource. `None` if there is none, or if its block is damaged.
/// [`Unclaimed`] lists what the result depends on.
fn find_claim(
    host: Host,
    instance: &HostInstance,
    resource: ResourceIx,
    ledger: &Ledger,
    facts: &Facts<'_>,
) -> Option<Claim> {
    let own = facts.block(host, resource, instance.host_id)?;
    let me = (instance.host_id, instance.generation);
    let is_owner = |leader: Leader| {
        leader.is_caw() && !leader.timestamp.is_free() && (leader.owner_id, leader.owner_generation) == me
    };
    let profile = &facts.setup.hosts[usize::from(host.0)].config.profile;
    let resolves = profile.caw_unanswered == CawUnanswered::Resolved && ledger.has_compared;
    if resolves && facts.leader(host, resource).is_some_and(is_owner) {
        Some(Claim::Leader)
    } else if own.mode.shared() && own.mode.generation == instance.generation {
        Some(Claim::Shared)
    } else {
        (own.bal.0 != 0 && (own.inp, own.inp2) == me && !own.released()).then_some(Claim::Vote(own.lver))
    }
}
