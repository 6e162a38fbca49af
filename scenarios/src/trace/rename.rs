//! Anonymises a recorded run: replaces the names of hosts, lockspaces, resources, storages and virtual machines, for
//! readers who must not know where the run comes from. The names are replaced in the data of the run: in its scenario,
//! in the requests of clients, and in sectors that are written directly. All text about the run is made from this data,
//! so no old name can remain.
//!
//! The new names have the same order as the old ones, because engines process their resources in that order. So the
//! same choices (the actions that a trace records) have the same results.

mod scenario;

use crate::trace::run::Run;
use crate::trace::{BadTrace, Head, Line, Trace};
use lease_core::api::{DiskId, IndexOperation, Killpath, Request};
use lease_core::format::{Name, RINDEX_LEASE, RindexEntry, Sector, SectorKind, checksum};
use model::Action;
use model::pool::{PoolStep, PoolTask};
use model::setup::Setup;
use scenario_file::cluster::default_label;
use scenario_file::scenario::Scenario;
use scenario_run::case::Case;
use sim_disk::Bytes;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::ops::Range;

/// Maps old names to new ones.
type Names = BTreeMap<String, String>;

/// The names of a scenario and their replacements.
#[derive(Clone, Debug)]
struct Renaming {
    /// The labels by which a trace refers to hosts, such as `A`.
    labels: Names,
    /// The names that hosts write into their delta leases.
    host_names: Names,
    lockspaces: Names,
    resources: Names,
    storages: Names,
    vms: Names,
    groups: Names,
    /// The names of volumes, alone and with their groups: `db` and `vg0/db`.
    volumes: Names,
    /// Names that are in no table of the scenario. For example, a client may give a new name to a resource.
    unlisted: RefCell<Names>,
}

/// Maps each old name to `prefix` and a number, so that the new names sort like the old ones. If the old names
/// `are_defaults`, they say nothing about the user, and each maps to itself.
fn numbered_in_order<'a>(old: impl Iterator<Item = &'a String>, prefix: &str, are_defaults: bool) -> Names {
    let mut names = old.map(|name| (name.clone(), name.clone())).collect::<Names>();
    // Leading zeros keep the alphabetical order.
    let width = names.len().to_string().len();
    for (index, name) in names.values_mut().enumerate().filter(|_| !are_defaults) {
        *name = format!("{prefix}{:0width$}", index + 1);
    }
    names
}

impl Renaming {
    /// Chooses a replacement for each name of a scenario. `has` returns whether the scenario file has tables of a kind,
    /// such as `[[vm]]`. Without such tables, the names of that kind are defaults and stay.
    fn new(old: &Scenario, has: impl Fn(&str) -> bool) -> Renaming {
        let hosts = old.hosts.iter().enumerate();
        let mut names = Renaming {
            labels: hosts.clone().map(|(index, host)| (host.label.clone(), default_label(index))).collect(),
            // If several hosts have the same name, they still do afterwards.
            host_names: hosts
                .map(|(index, host)| (host.host_name.clone(), format!("host{}", default_label(index))))
                .collect(),
            lockspaces: numbered_in_order(old.lockspaces.iter().map(|area| &area.name), "LS", !has("lockspace")),
            resources: numbered_in_order(old.resources.iter().map(|area| &area.name), "R", !has("resource")),
            storages: numbered_in_order(old.storages.iter().map(|storage| &storage.name), "SD", !has("storage")),
            vms: numbered_in_order(old.vms.iter().map(|vm| &vm.name), "vm", !has("vm")),
            groups: numbered_in_order(old.lvm.groups.iter().map(|group| &group.name), "vg", false),
            volumes: numbered_in_order(old.lvm.volumes.iter().map(|volume| &volume.name), "lv", false),
            unlisted: RefCell::default(),
        };
        if !old.lvm.is_empty() {
            names.follow_lvm(old);
        }
        names
    }

    /// Names lockspaces and resources as LVM does: after their groups and volumes. Its own leases keep their names.
    fn follow_lvm(&mut self, old: &Scenario) {
        for (group, space) in old.lvm.groups.iter().zip(&old.lockspaces) {
            let prefix = space.name.strip_suffix(&group.name).unwrap_or_default();
            self.lockspaces.insert(space.name.clone(), format!("{prefix}{}", self.groups[&group.name]));
        }
        self.resources.extend(self.volumes.clone());
        for volume in &old.lvm.volumes {
            let (group, name) = (&old.lvm.groups[usize::from(volume.group)].name, &volume.name);
            self.volumes.insert(format!("{group}/{name}"), format!("{}/{}", self.groups[group], self.resources[name]));
        }
    }

    /// Returns the replacement for a name that is in no table of the scenario: `N1`, `N2` and so on. Remembers it, so
    /// that a name gets the same replacement each time. The empty name stays empty.
    fn unlisted_replacement(&self, name: &str) -> String {
        let mut known = self.unlisted.borrow_mut();
        let next = format!("N{}", known.len() + 1);
        if name.is_empty() { String::new() } else { known.entry(name.to_owned()).or_insert(next).clone() }
    }

    /// Returns the replacement for `old`: from `names`, or else as for an unlisted name. The private lease of a
    /// resource index keeps its name, which sanlock has fixed.
    fn replacement(&self, names: &Names, old: &Name) -> Name {
        let text = String::from_utf8_lossy(old.text()).into_owned();
        if text == RINDEX_LEASE {
            return *old;
        }
        let new = names.get(&text).cloned().unwrap_or_else(|| self.unlisted_replacement(&text));
        Name::from_text(&new).expect("new names are short")
    }

    fn rename_lockspace(&self, name: &mut Name) {
        *name = self.replacement(&self.lockspaces, name);
    }

    fn rename_resource(&self, name: &mut Name) {
        *name = self.replacement(&self.resources, name);
    }

    fn rename_host(&self, name: &mut Name) {
        *name = self.replacement(&self.host_names, name);
    }

    /// Returns a copy of an action with the new names. `setup` is the cluster of the original run.
    fn renamed_action(&self, action: &Action, setup: &Setup) -> Action {
        let mut action = action.clone();
        match &mut action {
            Action::Ask { request, .. } => self.rename_request(request),
            Action::Pool { step: PoolStep::Begin(PoolTask::AddLease(name) | PoolTask::RemoveLease(name)), .. } => {
                self.rename_resource(name)
            }
            Action::Rename { name, .. } => self.rename_host(name),
            Action::Edit { disk, offset, bytes } => *bytes = self.renamed_sector(setup, (*disk, *offset), bytes),
            // All other actions contain only numbers.
            _ => {}
        }
        action
    }

    /// Replaces the names of lockspaces and resources in a request.
    fn rename_request(&self, request: &mut Request) {
        match request {
            Request::AddLockspace { name, .. }
            | Request::RemLockspace { name, .. }
            | Request::MarkDead { lockspace: name, .. } => self.rename_lockspace(name),
            Request::Acquire { lockspace, resource, .. }
            | Request::Convert { lockspace, resource, .. }
            | Request::SetLvb { lockspace, resource, .. }
            | Request::GetLvb { lockspace, resource }
            | Request::Release { lockspace, resource }
            | Request::Call { lockspace, resource, .. }
            | Request::Examine { lockspace, resource }
            | Request::ReadOwners { lockspace, resource, .. } => {
                self.rename_lockspace(lockspace);
                self.rename_resource(resource);
            }
            Request::Rename { lockspace, resource, renamed } => {
                self.rename_lockspace(lockspace);
                self.rename_resource(resource);
                self.rename_resource(renamed);
            }
            Request::Index { lockspace, operation, .. } => {
                self.rename_lockspace(lockspace);
                match operation {
                    IndexOperation::Update { name, .. }
                    | IndexOperation::Lookup { name, .. }
                    | IndexOperation::Create { name, .. }
                    | IndexOperation::Delete { name, .. } => self.rename_resource(name),
                    IndexOperation::Format { .. } | IndexOperation::Rebuild => {}
                }
            }
            Request::GetHosts { lockspace }
            | Request::SetEvent { lockspace, .. }
            | Request::RegEvent { lockspace }
            | Request::EndEvent { lockspace }
            | Request::ReadLockspace { lockspace, .. }
            | Request::SetConfig { lockspace, .. } => self.rename_lockspace(lockspace),
            Request::InquireLockspace { name, .. } => self.rename_lockspace(name),
            // lvmlockd gives the name of its group as the last argument.
            Request::SetKillpath(Killpath { arguments, .. }) => {
                let text = String::from_utf8_lossy(arguments).into_owned();
                let renamed =
                    |(old, new): (&String, &String)| Some(format!("{} {new}", text.strip_suffix(&format!(" {old}"))?));
                if let Some(text) = self.groups.iter().find_map(renamed) {
                    *arguments = text.as_bytes().into();
                }
            }
            Request::Inquire | Request::Restrict(_) | Request::Shutdown { .. } => {}
        }
    }

    /// Returns the content of a sector with the new names. `setup` says which kind of record belongs at this disk and
    /// offset.
    fn renamed_sector(&self, setup: &Setup, (disk, offset): (DiskId, u64), bytes: &[u8]) -> Bytes {
        let (kind, size) = match setup.record_at(disk, offset) {
            Some((area, kind)) => (kind, setup.bounds(area).1.sector()),
            // The sector is in no lease area, so it has no known kind or size.
            None => (SectorKind::Unused, 512),
        };
        let mut sector = Sector::decode(kind, bytes, size);
        match &mut sector {
            Sector::Delta { lease, .. } => {
                self.rename_lockspace(&mut lease.space_name);
                self.rename_host(&mut lease.owner_name);
            }
            Sector::Leader(leader) | Sector::Cleared(leader) => {
                self.rename_lockspace(&mut leader.space_name);
                self.rename_resource(&mut leader.resource_name);
            }
            Sector::RindexHeader(header) => self.rename_lockspace(&mut header.space_name),
            Sector::RindexEntries(entries) => {
                let mut renamed = entries.to_vec();
                renamed.iter_mut().for_each(|RindexEntry { name, .. }| self.rename_resource(name));
                *entries = renamed.into();
            }
            Sector::Other(bytes) => *bytes = self.renamed_damaged_sector(kind, bytes),
            Sector::Zero | Sector::Request(_) | Sector::HostBlock(_) => {}
        }
        sector.encode()
    }

    /// Replaces the names in a sector that is no valid record, because it is damaged or a user has written something
    /// else there. A name at its usual place gets a replacement in which the same bits are wrong. All other text is
    /// overwritten with `x`.
    fn renamed_damaged_sector(&self, kind: SectorKind, bytes: &[u8]) -> Bytes {
        // Offsets in a delta lease or a leader (ondisk §3). The second name is that of the host or the resource.
        const NAMES: [Range<usize>; 2] = [56..104, 104..152];
        const CHECKSUM: usize = 168;
        let mut new = bytes.to_vec();

        // Replace the names that can still be recognised.
        let mut renamed_fields = Vec::new();
        if let (SectorKind::Delta(_) | SectorKind::Leader, Some(old)) = (kind, bytes.get(..CHECKSUM + 4)) {
            for field in NAMES {
                if let Some(renamed) = self.damaged_name(&old[field.clone()]) {
                    new[field.clone()].copy_from_slice(&renamed);
                    renamed_fields.push(field);
                }
            }
            // A correct checksum stays correct, and a wrong one stays wrong.
            let sum = u32::from_le_bytes([old[CHECKSUM], old[CHECKSUM + 1], old[CHECKSUM + 2], old[CHECKSUM + 3]]);
            let sum = sum ^ checksum(&old[..CHECKSUM]) ^ checksum(&new[..CHECKSUM]);
            new[CHECKSUM..CHECKSUM + 4].copy_from_slice(&sum.to_le_bytes());
        }

        // Overwrite each other stretch of text, from `start` to `end`. Bytes from 0x80 on may be UTF-8.
        let is_text = |byte: u8| byte.is_ascii_graphic() || byte == b' ' || byte >= 0x80;
        let is_name = |at: usize| renamed_fields.iter().any(|field| field.contains(&at));
        let mut start = 0;
        for end in 0..=bytes.len() {
            if end < bytes.len() && is_text(bytes[end]) && !is_name(end) {
                continue;
            }
            // Four characters or fewer stay, because a checksum can look like text.
            if end - start > 4 {
                new[start..end].fill(b'x');
            }
            start = end + 1;
        }
        new.into()
    }

    /// Returns the replacement for a name field in which some bits are wrong, with those bits wrong in the replacement,
    /// too. `None`: the bytes resemble no name of the scenario.
    fn damaged_name(&self, found: &[u8]) -> Option<Vec<u8>> {
        let known = [&self.lockspaces, &self.resources, &self.host_names].into_iter().flatten();
        let known = known.filter_map(|(old, new)| Some((Name::from_text(old)?, Name::from_text(new)?)));
        let wrong_bits =
            |old: &Name| found.iter().zip(old.raw()).map(|(one, two)| (one ^ two).count_ones()).sum::<u32>();
        let set_bits = |old: &Name| old.raw().iter().map(|byte| byte.count_ones()).sum::<u32>();
        // Take the most similar name, if the wrong bits number at most a quarter of its set bits.
        let (old, new) =
            known.min_by_key(|(old, _)| wrong_bits(old)).filter(|(old, _)| 4 * wrong_bits(old) <= set_bits(old))?;
        Some(found.iter().zip(old.raw()).zip(new.raw()).map(|((found, old), new)| found ^ old ^ new).collect())
    }
}

/// A run with replaced names.
pub struct Renamed<'a> {
    /// The original run.
    run: &'a dyn Run,
    /// The cluster of the original run.
    setup: Setup,
    /// The head of the new trace, with the renamed scenario.
    head: Trace,
    names: Renaming,
}

impl<'a> Renamed<'a> {
    /// Wraps a run so that it has other names, and neither a summary nor comments in its scenario. The choices stay the
    /// same apart from their names.
    ///
    /// # Errors
    ///
    /// If the new scenario cannot be read, which would be a bug of this function.
    pub fn new(run: &'a dyn Run) -> Result<Renamed<'a>, BadTrace> {
        let old = run.head();
        let setup = old.case().setup;
        let (scenario, names) = scenario::renamed(&old.scenario, &setup)?;
        let mut case = Case::new(&scenario, old.profile, old.seed).with(old.mutant);
        (case.limits, case.wanted) = (old.limits, old.wanted);
        let new_setup = case.setup.clone();
        drop(case);
        let mut head = Trace { story: Vec::new(), lines: Vec::new(), scenario, setup: new_setup, ..old.clone() };
        if let Some(scenario_run::outcome::Verdict::Asserted { what, .. }) = &mut head.failure {
            *what = scenario_run::user_failure::of_test("failed");
        }
        Ok(Renamed { run, setup, head, names })
    }
}

impl Run for Renamed<'_> {
    fn head(&self) -> &Trace {
        &self.head
    }

    /// Passes the choices and marks of the original run to `take`, with the new names in each choice.
    fn lines(&self, take: &mut dyn FnMut(&Line) -> bool) -> Result<(), BadTrace> {
        self.run.lines(&mut |line| match line {
            Line::Choice { at, action } => {
                take(&Line::Choice { at: *at, action: self.names.renamed_action(action, &self.setup) })
            }
            other => take(other),
        })
    }

    /// Writes the trace with the new names, without its comment lines.
    fn write(&self, out: &mut dyn Write) -> io::Result<()> {
        write!(out, "{}", Head(&self.head))?;
        let mut result = Ok(());
        let read = self.lines(&mut |line| {
            result = writeln!(out, "{}", self.head.line_text(line));
            result.is_ok()
        });
        read.map_err(io::Error::other)?;
        result?;
        writeln!(out, "end")?;
        out.flush()
    }
}
