//! Reports files and areas that contain no lease, and leases that continue beyond the end of their file. Also names
//! places on a disk for all findings.
//!
//! A *cut* is an area inside which the file ends.

use super::Finding;
use super::formats::{ASK_SANLOCK, UPGRADE};
use images::disk::{Cut, Disk, Place, Volume};
use images::read_leader::Outcome;
use lease_core::format::{Geometry, XleasesIndex, XleasesRecord};
use lease_core::printable::shown;

/// Returns the name of a place for findings. The name includes the file if several files were read.
pub(super) fn describe_place(disk: &Disk, place: Place) -> String {
    match disk.volumes.get(place.volume) {
        Some(volume) if volume.is_read_leader() => volume_name(volume),
        Some(volume) if disk.volumes.len() > 1 => format!("byte {} of {}", place.offset, shown(&volume.name)),
        _ => format!("byte {}", place.offset),
    }
}

/// Reports files without a lease, and files that contain the output of `sanlock direct` instead of a disk.
pub(super) fn check_volumes(disk: &Disk, found: &mut Vec<Finding>) {
    for (number, volume) in disk.volumes.iter().enumerate() {
        let is_blank = disk.is_blank(number);
        found.extend(unknown_text(volume));
        if volume.is_read_leader() {
            check_outcomes(volume, found);
            continue;
        }
        // Only a dump has a number of unread lines. `None` is a real disk or image.
        found.push(match volume.unread_lines {
            None if !is_blank => continue,
            None => {
                // `u64::MAX` stands for an unknown length.
                let size =
                    if volume.length == u64::MAX { String::new() } else { format!(" in {} bytes", volume.length) };
                Finding::open("no-lease", volume_name(volume), format!("expected leases, found only zeros{size}"))
                    .advise("either no lease was ever here, or all are lost: find out what this volume is for")
            }
            Some(_) if is_blank && !volume.unknown_text.is_empty() => continue,
            Some(_) if is_blank => Finding::open(
                "no-lease",
                volume_name(volume),
                "expected leases, found the heading of `sanlock direct dump` alone",
            )
            .advise(
                "that command stops at the first area without a lease. Give it a size, so that it goes on: sanlock \
                 direct dump PATH:0:SIZE",
            ),
            Some(unread) => {
                let others = match unread {
                    0 => String::new(),
                    1 => " (1 line is something else)".to_owned(),
                    unread => format!(" ({unread} lines are something else)"),
                };
                let what = format!("it is the output of `sanlock direct dump`{others}, which shows no damage");
                Finding::note("only-a-dump", volume_name(volume), what)
                    .advise("give the disk itself to `leaselab doctor` for a full check")
            }
        });
    }
}

/// Reports what sanlock has said about the records in the output of `sanlock direct read_leader`.
fn check_outcomes(volume: &Volume, found: &mut Vec<Finding>) {
    const DISK: &str = "give the disk itself to `leaselab doctor` for a full check";
    let place = volume_name(volume);
    for outcome in &volume.outcomes {
        let finding = match outcome {
            Outcome::Accepted => {
                let what = "it is the output of `sanlock direct read_leader`, which shows no other sector, and no \
                    host that shares a lease";
                Finding::note("only-a-leader", &place, what).advise(DISK)
            }
            Outcome::Damaged => {
                Finding::wrong("damaged-record", &place, "the record is damaged: sanlock finds a wrong checksum (-229)")
                    .advise("give the disk itself to `leaselab doctor` before you change anything")
            }
            Outcome::TooNew(version) => {
                let what = format!(
                    "the cluster is half upgraded: the record has format {version}, and this host's sanlock is too \
                     old for it (-224)"
                );
                Finding::wrong("half-upgraded", &place, what).advise(UPGRADE)
            }
            Outcome::Failed(code) => {
                Finding::open("read-failed", &place, format!("`sanlock direct read_leader` has failed with {code}"))
                    .advise(format!(
                        "check the names, the path and the offset in the command; `leaselab explain {code}` says more"
                    ))
            }
            _ => Finding::open("read-incomplete", &place, "the output of `sanlock direct read_leader` is not complete")
                .advise("give all of it, from the line `read_leader done`"),
        };
        if !found.contains(&finding) {
            found.push(finding);
        }
    }
}

/// Reports the columns, fields and records in the output of `sanlock direct` that are unknown, with a few examples.
fn unknown_text(volume: &Volume) -> Option<Finding> {
    const EXAMPLES: usize = 3;
    let quoted = |text: &String| format!("{:?}", text.chars().take(60).collect::<String>());
    let examples = volume.unknown_text.iter().take(EXAMPLES).map(quoted).collect::<Vec<_>>();
    let more = if volume.unknown_text.len() > EXAMPLES { " and more" } else { "" };
    let what = format!("it has unknown columns or fields, so it may be misread: {}{more}", examples.join(", "));
    (!examples.is_empty()).then(|| Finding::open("unknown-text", volume_name(volume), what).advise(ASK_SANLOCK))
}

/// Returns the name of a file for findings.
fn volume_name(volume: &Volume) -> String {
    if volume.name.is_empty() { "the disk".to_owned() } else { shown(&volume.name).to_string() }
}

/// Reports areas with unknown content. Adjacent ones become one finding.
pub(super) fn check_unknown_areas(disk: &Disk, found: &mut Vec<Finding>) {
    // If no record states the size of an area, assume the smallest, 1 MiB.
    let align = disk.geometry.map_or(1 << 20, Geometry::align);
    let mut rest = &disk.unknown[..];
    while let [first, ..] = rest {
        // Count the unknown areas that follow the first one without a gap.
        let nth_after_first = |at: usize| Place { offset: first.offset + at as u64 * align, ..*first };
        let count = rest.iter().enumerate().take_while(|(at, place)| nth_after_first(*at) == **place).count();
        let end = nth_after_first(count).offset;
        // Before version 3, oVirt kept the lease of its pool manager (SDM) at offset 0, in another format.
        let may_be_old_lease =
            first.offset == 0 && disk.resources.iter().any(|resource| resource.leader.resource_name.text() == b"SDM");
        let what = format!("the data up to byte {end} are no lockspace, no lease and no index");
        let finding = if may_be_old_lease {
            Finding::note("unknown-area", describe_place(disk, *first), what)
                .advise("it may be the lease of an old oVirt version, which nothing uses today")
        } else if disk.unknown_records().any(|(place, _)| place.volume == first.volume) {
            // An unknown format may have other kinds or sizes of areas.

            Finding::open("unknown-area", describe_place(disk, *first), what).advise(ASK_SANLOCK)
        } else {
            Finding::wrong("unknown-area", describe_place(disk, *first), what).advise(
                "do not write to it: it may be a lease whose first records are damaged, or belong to something \
                 else. Find out what uses these bytes, and keep a copy of them",
            )
        };
        found.push(finding);
        rest = &rest[count..];
    }
}

/// Reports areas that continue beyond the end of their file, and VM leases that are entirely beyond it.
pub(super) fn check_cut_areas(disk: &Disk, found: &mut Vec<Finding>) {
    // `check_volumes` reports a file that contains only zeros.
    for cut in disk.cuts.iter().filter(|cut| !disk.is_blank(cut.area.volume)) {
        found.push(cut_finding(disk, cut));
    }
    for index in &disk.xleases {
        let volume = &disk.volumes[index.place.volume];
        let records = index.index.records.iter().enumerate();
        let leases = records.filter(|(_, record)| matches!(record, XleasesRecord::Lease { .. }));
        let behind = leases.filter(|(number, _)| index.slot(*number).offset >= volume.length).count();
        if behind > 0 {
            let leases = if behind == 1 { "a VM lease".to_owned() } else { format!("{behind} VM leases") };
            let what = format!("it ends too early, at byte {}, before {leases} that its index names", volume.length);
            found.push(Finding::open("ends-early", volume_name(volume), what).advise(COPY));
        }
    }
}

/// The advice for a file that ends too early.
const COPY: &str = "leaselab checked the part before that. If this is a copy, copy the disk again. If it is the \
    disk itself, no host can use the leases beyond its end";

/// Describes where a file ends too early: inside which resource, index or lockspace, and how much of it is there.
fn cut_finding(disk: &Disk, cut: &Cut) -> Finding {
    let volume = volume_name(&disk.volumes[cut.area.volume]);
    let ends_inside = |inside: String| {
        let what = format!("it ends too early, at byte {} of {} or more, inside {inside}", cut.length, cut.expected);
        Finding::open("ends-early", volume.clone(), what).advise(COPY)
    };
    if let Some(resource) = disk.resource_at(cut.area) {
        return ends_inside(super::label(disk, resource));
    }
    if let Some(index) = disk.xleases.iter().find(|index| index.place == cut.area) {
        let records = index.index.records.len();
        return ends_inside(format!(
            "the index of VM leases, of which {records} of {} records are there",
            XleasesIndex::RECORDS
        ));
    }
    let Some(space) = disk.lockspaces.iter().find(|space| space.place() == cut.area) else {
        return ends_inside("an area without leases".to_owned());
    };
    let (name, most) = (space.name.shown(), space.geometry.max_hosts());
    let whole_sectors = (cut.length - cut.area.offset) / u64::from(space.geometry.sector());
    ends_inside(format!("lockspace {name}, of which {} of {most} host ids are there", whole_sectors.min(most)))
}
