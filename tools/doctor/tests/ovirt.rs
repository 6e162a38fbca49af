//! Tests the doctor with lease volumes that oVirt's own code has written, in all their possible states. See
//! `tests/data/README.md`.

use doctor::{Disk, examine, findings, words};
use images::dump::Dump;
use lease_core::format::Leader;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::io::Read as _;
use std::path::Path;
use std::sync::{LazyLock, OnceLock};

/// The content of a storage domain at one moment.
#[derive(Deserialize)]
struct State {
    name: String,
    /// How the storage came into this state.
    how: String,
    files: BTreeMap<String, File>,
    /// The VM leases that vdsm lists: where each begins, and whether an old vdsm left it unfinished. `None` if vdsm
    /// refuses to list them.
    leases: Option<BTreeMap<String, (u64, bool)>>,
    /// The version of each lease and the host id of its owner, according to vdsm.
    #[serde(default)]
    owners: BTreeMap<String, (Option<u64>, Option<u64>)>,
}

#[derive(Deserialize)]
struct File {
    size: usize,
    /// The offset, the number of equal sectors of 512 bytes, and the bytes of each without the zeros at its end.
    runs: Vec<(usize, usize, String)>,
    /// The output of `sanlock direct dump`, with and without `-f`.
    dumps: Vec<String>,
    #[serde(skip)]
    examined: OnceLock<Disk>,
}

impl File {
    fn look(&self) -> Disk {
        self.examined.get_or_init(|| self.examine()).clone()
    }

    /// Examines the disk without keeping its zeros in memory.
    fn examine(&self) -> Disk {
        let sectors = self.runs.iter().flat_map(|(offset, count, hex)| {
            let digit = |at: usize| u8::from_str_radix(&hex[at..at + 2], 16).expect("hexadecimal");
            let bytes = (0..hex.len()).step_by(2).map(digit).collect::<Vec<_>>();
            (0..*count).map(move |number| (offset + 512 * number, bytes.clone()))
        });
        let sectors = sectors.collect::<BTreeMap<_, _>>();
        // A volume of 2 GiB has only zeros after the last lease, so most of them are left out.
        let last = sectors.last_key_value().map_or(0, |(offset, _)| *offset);
        let length = self.size.min((last + (32 << 20)) & !((8 << 20) - 1));
        let mut read = |offset: u64, size: usize| {
            let offset = (offset as usize).min(length);
            let mut bytes = vec![0; size.min(length - offset)];
            for (at, sector) in sectors.range(offset..offset + bytes.len()) {
                bytes[at - offset..at - offset + sector.len()].copy_from_slice(sector);
            }
            Ok(bytes)
        };
        examine(length as u64, &mut read).expect("memory can be read")
    }
}

static STATES: LazyLock<Vec<State>> = LazyLock::new(unpack_states);

fn unpack_states() -> Vec<State> {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/data/ovirt/volumes.json.xz");
    let packed = std::fs::read(file).expect("it is there");
    let mut text = String::new();
    lzma_rust2::XzReader::new(&packed[..], true).read_to_string(&mut text).expect("it is xz");
    serde_json::from_str(&text).expect("it is JSON")
}

/// Examines all volumes of a state as one disk.
fn look(state: &State) -> Disk {
    let mut disk = Disk::default();
    for (name, file) in state.files.iter().filter(|(name, _)| !name.ends_with("box")) {
        let mut volume = file.look();
        name.clone_into(&mut volume.volumes[0].name);
        disk.extend(volume);
    }
    disk
}

/// The expected findings for all states that are not healthy.
const FOUND: [(&str, &[&str]); 24] = [
    ("f4k1-04-job-over-lease", &["damaged-by-lvb"]),
    ("f4k2-04-stopped", &["vm-lease-without-record"]),
    ("f4k2-06-job", &["damaged-by-lvb"]),
    ("f512-05-crash-remove-held", &["vm-lease-removed-in-use"]),
    ("f512-07-add-over-held-exit", &["block-of-another"]),
    ("f512-08-released", &["block-of-another"]),
    ("f512-09-removed", &["block-of-another"]),
    ("f512-10-slot-reused", &["block-of-another"]),
    ("f512-11-job", &["block-of-another"]),
    ("f512-12-job-fenced", &["block-of-another"]),
    ("f512-13-after-status", &["block-of-another"]),
    ("f512-14-acquired-after-stray", &["released"]),
    ("f512-15-crash-add", &["vm-lease-without-record"]),
    ("f512-18-crash-remove", &["vm-lease-without-record"]),
    ("f512-20-crash-rebuild", &["xleases-updating"]),
    ("f512-22-crash-format", &["xleases-formatting"]),
    (
        "f512d-01-damaged",
        &[
            "vm-lease-missing",
            "vm-lease-of-another",
            "vm-lease-unfinished",
            "vm-lease-without-record",
            "xleases-damaged-record",
        ],
    ),
    ("f512d-02-damaged-rebuild-stopped", &["vm-lease-unfinished", "xleases-damaged-record"]),
    ("f512d-03-damaged-rebuilt", &["vm-lease-unfinished"]),
    ("f512d-05-bad-checksum", &["damaged-leader", "vm-lease-without-record"]),
    ("f512d-06-bad-checksum-rebuild", &["damaged-leader"]),
    ("f512o-03-add-stopped", &["vm-lease-unfinished"]),
    ("f512o-04-remove-stopped", &["vm-lease-unfinished"]),
    ("f512o-05-rebuilt", &["vm-lease-unfinished"]),
];

#[test]
#[ignore = "slow"]
fn each_state_is_told_as_vdsm_and_sanlock_see_it() {
    let (mut leases, mut owners, mut unhealthy) = (0, 0, 0);
    for state in STATES.iter() {
        let State { name, how, .. } = state;
        let disk = look(state);
        let report = words::report(&disk, findings(&disk));
        let told = words::leases(&disk);

        let kinds = report.findings.iter().map(|finding| finding.kind).collect::<BTreeSet<_>>();
        let expected = FOUND.iter().find(|(state, _)| state == name);
        unhealthy += usize::from(expected.is_some());
        let expected = expected.map_or(BTreeSet::new(), |(_, kinds)| kinds.iter().copied().collect());
        assert_eq!(kinds, expected, "{name} ({how}): {}", words::list(&report.findings));

        if let Some(listed) = &state.leases {
            let index = &report.vm_lease_indices[0];
            let found = index.leases.iter().map(|lease| (&lease.name, lease.offset)).collect::<BTreeMap<_, _>>();
            assert_eq!(found, listed.iter().map(|(name, (offset, _))| (name, *offset)).collect(), "{name}");
            let lines = told.lines().filter(|line| line.starts_with("  VM lease ")).count();
            assert_eq!(lines, listed.len(), "{name}: {told}");
            leases += listed.len();
        }
        for (lease, (version, owner)) in &state.owners {
            let found = report.resources.iter().find(|it| it.name == *lease).expect("it is there");
            let holders = found.holders.iter().map(|(id, _)| *id).collect::<Vec<_>>();
            assert_eq!(holders, owner.iter().copied().collect::<Vec<_>>(), "{name}: {lease}");
            if let (Some(version), Some(owner)) = (version, owner) {
                assert_eq!(found.version, *version, "{name}: {lease}");
                let line = told.lines().find(|line| line.contains(lease)).expect("it is told");
                assert!(line.contains(&format!("(host id {owner})")), "{name}: {line}");
                owners += 1;
            }
        }
    }
    assert!(leases > 2_000 && owners == 3 && unhealthy == FOUND.len(), "{leases}, {owners}, {unhealthy}");
}

#[test]
fn no_advice_writes_to_a_disk_in_use() {
    let mut seen = 0;
    for state in STATES.iter() {
        let disk = look(state);
        for advice in findings(&disk).into_iter().filter_map(|finding| finding.advice) {
            let writes = ["rebuild-xleases", "format-xleases", "direct init", "anew", "clear the"];
            if writes.iter().any(|word| advice.contains(word)) {
                let is_safe =
                    ["maintenance", "make sure that no host uses it"].iter().any(|word| advice.contains(word));
                assert!(is_safe, "{}: {advice}", state.name);
                seen += 1;
            }
        }
    }
    assert!(seen > 10, "{seen}");
}

#[test]
fn what_sanlock_printed_says_the_same_as_the_disk() {
    let (mut leases, mut hosts) = (0, 0);
    for state in STATES.iter() {
        for (name, file) in &state.files {
            let disk = file.look();
            for printed in &file.dumps {
                let mut dump = Dump::default();
                for line in printed.lines() {
                    assert!(dump.line(line), "{} {name}: {line}", state.name);
                }
                let dump = dump.end(0).expect("it has a heading");
                let owners = |disk: &Disk| {
                    let fields = |leader: &Leader| {
                        let names = (leader.space_name, leader.resource_name);
                        (names, leader.owner_id, leader.owner_generation, leader.timestamp, leader.lver)
                    };
                    disk.resources.iter().map(|it| (it.offset, fields(&it.leader))).collect::<Vec<_>>()
                };
                assert_eq!(owners(&dump), owners(&disk), "{} {name}: {printed}", state.name);
                leases += dump.resources.len();
                for space in &dump.lockspaces {
                    for (id, lease) in &space.hosts {
                        let known = disk.host(&space.name, *id).expect("it is on the disk");
                        let fields = (known.owner_name.text(), known.owner_generation, known.timestamp);
                        let found = (lease.owner_name.text(), lease.owner_generation, lease.timestamp);
                        assert_eq!(found, fields, "{} {name}: host id {id}", state.name);
                        hosts += 1;
                    }
                }
            }
        }
    }
    assert!(leases > 2_000 && hosts > 30, "{leases} leases, {hosts} hosts");
}
