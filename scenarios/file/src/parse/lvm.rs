//! Reads `[[volume_group]]`, `[[volume]]` and the events about them, and lays out each group's lock volume as LVM does.

use super::Read;
use super::cast::Cast;
use crate::cluster::{HostPlan, LockspacePlan, ResourcePlan};
use crate::lvm::{GroupPlan, LOCKSPACE_PREFIX, LvmOrder, LvmPlan, VolumePlan};
use crate::profile::ProfileName;
use crate::reader::{Located, Names, Reader};
use crate::scenario::Command;
use crate::vms::{StoragePlan, read_downtime, read_storage_index};
use lease_core::api::Mode;
use lease_core::format::{Geometry, LeaseFormat};
use model::lvm::{LvmRelease, LvmVerb};

/// The area of the global lock in a lock volume. That of the metadata follows, and then those of the volumes.
const GLOBAL_AREA: u64 = 65;
/// The size of each lock volume, in areas.
const AREAS: u64 = 1_024;
/// The names of the leases of an enabled and a disabled global lock, and of the metadata.
const OWN_LEASES: [&str; 3] = ["GLLK", "_GLLK_disabled", "VGLK"];
/// The tables that a file with volume groups cannot have.
const RIVALS: [&str; 8] = ["lockspace", "resource", "index", "record", "vm", "manager", "pool", "hosted_engine"];

/// Reads the groups, and returns them with their lockspaces. Both lists are empty if the file has no group.
pub(super) fn read_groups(
    reader: &mut Reader<'_>,
    geometry: Geometry,
    storages: &[StoragePlan],
) -> Read<(Vec<GroupPlan>, Vec<LockspacePlan>)> {
    let storages = storages.iter().map(|storage| storage.name.as_str()).collect();
    let (mut groups, mut lockspaces) = (Vec::<GroupPlan>::new(), Vec::new());
    reader.array("volume_group", |index, table| {
        let usual = Located { value: format!("vg{index}"), at: table.at() };
        let name = table.name("name")?.unwrap_or(usual);
        if groups.iter().any(|group| group.name == name.value) {
            return Err(table.error(name.at, "name", "a unique name", format!("{:?} again", name.value)));
        }
        let at = table.position("lock_args").unwrap_or(table.at());
        let LockArgs { persist, timeout, has_watchdog, caw } = read_lock_args(table)?;
        if groups.first().is_some_and(|first| first.has_watchdog != has_watchdog) {
            return Err(table.error(at, "lock_args", "nowatchdog in all groups or in none", "both"));
        }
        let takes = table.durations_or_default("kill_command_takes")?;
        let has_global_lock = table.flag_or("global_lock", index == 0)?;
        if let Some(other) = groups.iter().find(|group| has_global_lock && group.has_global_lock) {
            let expected = format!("false, because {:?} has the global lock", other.name);
            return Err(table.error(table.at(), "global_lock", expected, "true"));
        }
        let is_caw = caw == Some(true);
        let is_new = persist || is_caw || !timeout;
        lockspaces.push(LockspacePlan {
            name: format!("{LOCKSPACE_PREFIX}{}", name.value),
            storage: read_storage_index(table, &storages)?.unwrap_or(0),
            offset: index as u64 * AREAS * geometry.align(),
            geometry,
            format: if is_new { LeaseFormat::Sanlock5 { caw: is_caw, timeout } } else { LeaseFormat::Sanlock3 },
        });
        groups.push(GroupPlan {
            name: name.value,
            persist,
            caw,
            has_watchdog,
            kill_command: table.flag("kill_command")?.then_some(takes),
            adopt: table.flag("adopt")?,
            has_global_lock,
            commands: table.durations("commands")?.map(|found| found.value),
        });
        Ok(())
    })?;
    if groups.is_empty() {
        reader.array("volume", |_, table| {
            Err::<(), _>(table.error(table.at(), "", "a [[volume_group]] for it", "none"))
        })?;
    } else if let Some((key, at)) = RIVALS.iter().find_map(|key| Some((*key, reader.position(key)?))) {
        return Err(reader.error(at, key, "none beside [[volume_group]]", "one"));
    }
    Ok((groups, lockspaces))
}

/// The choices of `vgchange --setlockargs`.
struct LockArgs {
    persist: bool,
    timeout: bool,
    has_watchdog: bool,
    caw: Option<bool>,
}

/// Reads `lock_args`: words with commas between them, in any order.
fn read_lock_args(table: &mut Reader<'_>) -> Read<LockArgs> {
    let mut args = LockArgs { persist: false, timeout: true, has_watchdog: true, caw: None };
    let Some(found) = table.text("lock_args")? else { return Ok(args) };
    for word in found.value.split(',').map(str::trim).filter(|word| !word.is_empty()) {
        let (choice, is_on) = word.strip_prefix("no").map_or((word, true), |choice| (choice, false));
        match choice {
            "persist" => args.persist = is_on,
            "timeout" => args.timeout = is_on,
            "watchdog" => args.has_watchdog = is_on,
            "caw" => args.caw = Some(is_on),
            _ => {
                let expected = "persist, notimeout, nowatchdog, caw or nocaw, with commas between them";
                return Err(table.error(found.at, "lock_args", expected, format!("{word:?}")));
            }
        }
    }
    if args.timeout && !args.has_watchdog {
        return Err(table.error(found.at, "lock_args", "notimeout beside nowatchdog", format!("{:?}", found.value)));
    }
    Ok(args)
}

/// Reads the key `lvm` of `[cluster]`. `None`: the table lacks it.
pub(super) fn read_release(table: &mut Reader<'_>) -> Read<Option<Located<LvmRelease>>> {
    let Some(Located { value, at }) = table.text("lvm")? else { return Ok(None) };
    let value = value.parse().map_err(|what: String| table.error_from_text(at, "lvm", &what))?;
    Ok(Some(Located { value, at }))
}

/// Returns the release that the file states, or else the default. Fails if that release lacks a choice of a group.
pub(super) fn check_release(
    reader: &Reader<'_>,
    stated: Option<Located<LvmRelease>>,
    groups: &[GroupPlan],
    lockspaces: &[LockspacePlan],
) -> Read<LvmRelease> {
    let Some(Located { value: release, at }) = stated else { return Ok(LvmRelease::default()) };
    if groups.is_empty() {
        return Err(reader.error(at, "[cluster] lvm", "a [[volume_group]] in the file for this key", "none"));
    }
    let choices = groups.iter().zip(lockspaces).flat_map(|(group, lockspace)| {
        [
            (LvmRelease::LOCK_ARGS, "notimeout", !lockspace.format.has_timeout()),
            (LvmRelease::LOCK_ARGS, "persist", group.persist),
            (LvmRelease::CHOICE_OF_LEASES, "caw", group.caw == Some(true)),
            (LvmRelease::CHOICE_OF_LEASES, "nocaw", group.caw == Some(false)),
            (LvmRelease::NO_WATCHDOG, "nowatchdog", !group.has_watchdog),
        ]
    });
    match choices.filter(|(.., is_chosen)| *is_chosen).max().filter(|(needed, ..)| release < *needed) {
        Some((needed, word, _)) => {
            Err(reader.error(at, "[cluster] lvm", format!("{needed} or newer for {word} in lock_args"), release))
        }
        None => Ok(release),
    }
}

/// Reads the volumes, and returns all of LVM with the resources that are its locks. Turns the watchdog of all hosts off
/// if the groups say so.
pub(super) fn read_volumes(
    reader: &mut Reader<'_>,
    groups: Vec<GroupPlan>,
    release: LvmRelease,
    lockspaces: &[LockspacePlan],
    hosts: &mut [HostPlan],
    storages: &[StoragePlan],
) -> Read<(LvmPlan, Vec<ResourcePlan>)> {
    let at = reader.position("volume_group").unwrap_or(0);
    if groups.iter().any(|group| !group.has_watchdog) {
        if let Some(old) = hosts.iter().find(|host| host.profile.or(host.release) == Some(ProfileName::Sanlock385)) {
            return Err(reader.error(at, "lock_args", "no nowatchdog", format!("it, and 3.8.5 on host {}", old.label)));
        }
        hosts.iter_mut().for_each(|host| host.join_watchdog = false);
    }
    let labels = hosts.iter().map(|host| host.label.as_str()).collect::<Names<'_>>();
    let group_names = groups.iter().map(|group| group.name.as_str()).collect();
    let storage_names = storages.iter().map(|storage| storage.name.as_str()).collect();
    let mut volumes = Vec::<VolumePlan>::new();
    reader.array("volume", |index, table| {
        let usual = Located { value: format!("lv{index}"), at: table.at() };
        let name = table.name("name")?.unwrap_or(usual);
        let group = table.named("group", &group_names)?.map_or(0, |found| found.value as u8);
        let is_taken = volumes.iter().any(|other| (other.group, &other.name) == (group, &name.value));
        if is_taken || OWN_LEASES.contains(&name.value.as_str()) {
            return Err(table.error(name.at, "name", "a unique name", format!("{:?} again", name.value)));
        }
        let mut standby = Vec::new();
        for label in table.texts("standby")?.unwrap_or_default() {
            let host =
                labels.index(&label.value).ok_or_else(|| table.unknown_word("standby", &label, labels.iter()))?;
            standby.push(host as u8);
        }
        let (back, formula) = read_downtime(table, "active_within")?;
        volumes.push(VolumePlan {
            name: name.value,
            group,
            storage: read_storage_index(table, &storage_names)?.unwrap_or(lockspaces[usize::from(group)].storage),
            on: table.named("on", &labels)?.map(|found| found.value as u8),
            standby,
            exists: table.flag("exists")?,
            back,
            formula,
            is_vm_disk: table.flag("vm_disk")?,
            mode: table.word_or_default("mode", &[("exclusive", Mode::Exclusive), ("shared", Mode::Shared)])?,
        });
        Ok(())
    })?;
    // A reservation covers a whole disk, and a host has one key there.
    let disks = (0..).zip(lockspaces).map(|(group, space)| (group, space.storage));
    let disks = disks.chain(volumes.iter().map(|volume| (volume.group, volume.storage))).collect::<Vec<(u8, u8)>>();
    let is_shared = |(group, disk): &&(u8, u8)| {
        groups[usize::from(*group)].persist && disks.iter().any(|other| other.1 == *disk && other.0 != *group)
    };
    if let Some((group, disk)) = disks.iter().find(is_shared) {
        let expected = format!("storage of its own for {:?}, which has persist", groups[usize::from(*group)].name);
        let found = format!("another group on {:?}", storages[usize::from(*disk)].name);
        return Err(reader.error(at, "[[volume_group]]", expected, found));
    }
    let plan = LvmPlan { groups, volumes, release, procedures: Vec::new() };
    let locks = locks_of(&plan, lockspaces);
    Ok((plan, locks))
}

/// Returns the resources that are the locks of all groups and volumes, in the order that [`LvmPlan`] assumes.
fn locks_of(plan: &LvmPlan, lockspaces: &[LockspacePlan]) -> Vec<ResourcePlan> {
    let [enabled, disabled, metadata] = OWN_LEASES;
    let own = (0..).zip(&plan.groups).flat_map(|(index, group)| {
        [(index, if group.has_global_lock { enabled } else { disabled }), (index, metadata)]
    });
    let mut next_area = vec![GLOBAL_AREA; lockspaces.len()];
    let all = own.chain(plan.volumes.iter().map(|volume| (volume.group, volume.name.as_str())));
    all.map(|(lockspace, name)| {
        let (space, area) = (&lockspaces[usize::from(lockspace)], &mut next_area[usize::from(lockspace)]);
        let (offset, geometry) = (space.offset + *area * space.geometry.align(), space.geometry);
        *area += 1;
        ResourcePlan { name: name.to_owned(), lockspace, offset, geometry, num_hosts: 0, version: 0 }
    })
    .collect()
}

impl Cast<'_> {
    /// Reads the key `procedure` of an event. `None`: the event lacks it.
    pub(super) fn read_procedure(&self, table: &mut Reader<'_>) -> Read<Option<String>> {
        match table.text("procedure")? {
            Some(found) if self.plans.lvm.is_empty() => {
                Err(table.error(found.at, "procedure", "a [[volume_group]] in the file for this key", "none"))
            }
            found => Ok(found.map(|found| found.value)),
        }
    }

    /// Reads the keys of an event whose `word` (the value of `do`) is about LVM. `host` is the index of its host.
    pub(super) fn read_lvm_command(&self, table: &mut Reader<'_>, word: &str, host: u8) -> Read<Command> {
        let lvm = self.plans.lvm;
        if lvm.is_empty() {
            return Err(table.error(table.at(), "do", "a [[volume_group]] in the file for this", "none"));
        }
        let verb = LvmVerb::ALL.iter().find(|(name, _)| *name == word).map(|(_, verb)| *verb);
        let needed = match verb {
            Some(LvmVerb::StartAdopting | LvmVerb::AdoptVolume) => LvmRelease::ADOPTION_BY_COMMAND,
            Some(LvmVerb::StartWithKey) => LvmRelease::LOCK_ARGS,
            Some(LvmVerb::Force) => LvmRelease::REPEATED_FENCING,
            _ => LvmRelease::OLDEST,
        };
        if lvm.release < needed {
            let at = table.position("do").unwrap_or(table.at());
            return Err(table.error(at, "do", format!("LVM {needed} or newer for {word}"), lvm.release));
        }
        if word == "enable-global-lock" || word.ends_with("-group") {
            let names = lvm.groups.iter().map(|group| group.name.as_str()).collect();
            let group = table.named("group", &names)?.map_or(0, |found| found.value as u8);
            let run = |verb| LvmOrder::Run(verb, LvmPlan::metadata_lock(group));
            return Ok(Command::Lvm(verb.map_or(LvmOrder::EnableGlobalLock(group), run)));
        }
        let full = |volume: &VolumePlan| format!("{}/{}", lvm.groups[usize::from(volume.group)].name, volume.name);
        let names = lvm.volumes.iter().map(|volume| volume.name.as_str()).collect::<Names<'_>>();
        let index =
            table.named("volume", &names.with_full(lvm.volumes.iter().map(full)))?.map_or(0, |found| found.value);
        let Some((lock, _)) = lvm.locked_volumes().nth(index) else {
            return Err(table.error(table.at(), "do", "a [[volume]] in the file for this", "none"));
        };
        if let Some(verb) = verb {
            return Ok(Command::Lvm(LvmOrder::Run(verb, lock)));
        }
        match self.read_host(table, "to")? {
            Some(to) if to != host => Ok(Command::Lvm(LvmOrder::Migrate { lock, to })),
            Some(_) => Err(table.error(table.at(), "to", "another host", "the host itself")),
            None => Err(table.error(table.at(), "to", "the host to which the volume moves", "nothing")),
        }
    }
}
