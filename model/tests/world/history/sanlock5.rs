//! The properties with the leases of sanlock 5.

use super::story::{P, acquire_request, remove_request};
use super::{A, AREA, B, DISK, Property, Story, THREAD, check_in, name, two_hosts};
use lease_core::api::{Mode, Request, Task};
use lease_core::format::{Bitmap, DeltaLease, Leader, LeaseFormat, flag};
use lease_core::numbers::{Generation, HostId, Stamp};
use model::event::Event;
use model::setup::Setup;
use sim_disk::{PathId, sector};

const CAW: LeaseFormat = LeaseFormat::Sanlock5 { caw: true, timeout: true };
const CLASSIC: LeaseFormat = LeaseFormat::Sanlock5 { caw: false, timeout: true };
const ENDLESS: LeaseFormat = LeaseFormat::Sanlock5 { caw: false, timeout: false };

fn with(format: LeaseFormat) -> Setup {
    let mut setup = two_hosts();
    setup.lockspaces[0].format = format;
    setup.hosts.iter_mut().for_each(|host| host.config.parameters.join_watchdog = format.has_timeout());
    setup
}

/// Runs `tell`, whose writes are compare-and-writes that expect what the sector at `offset` has now.
fn comparing(s: &mut Story, offset: u64, tell: impl FnOnce(&mut Story)) {
    let expected = s.disks[0].platter().sector(offset / 512).clone();
    let io = s.disks[0].issue_compare_and_write(PathId(0), offset / 512, &expected, sector(&[1])).unwrap();
    s.tell(Event::Compares { host: A, disk: DISK, io });
    tell(s);
    s.disks[0].vanish(io).unwrap();
}

#[test]
fn a_record_with_the_flag_is_changed_only_by_compare_and_write() {
    check_in(with(CAW), None, "compared", |s| comparing(s, 0, |s| s.join(A, 1)));
    check_in(with(CAW), Some(Property::Format), "a plain join", |s| s.join(A, 1));
    let takes = |s: &mut Story, lver: u64, is_compared: bool| {
        comparing(s, 0, |s| s.join(A, 1));
        let leader = CAW.of_leader(s.leader(A, lver)).sector();
        let write = |s: &mut Story| s.write(A, Task::Worker(0), AREA, &leader);
        if is_compared { comparing(s, AREA, write) } else { write(s) }
    };
    check_in(with(CAW), None, "the next version", |s| takes(s, 1, true));
    check_in(with(CAW), Some(Property::Format), "a version is skipped", |s| takes(s, 2, true));
    check_in(with(CAW), Some(Property::Format), "a plain leader", |s| takes(s, 1, false));
}

#[test]
fn a_compared_leader_has_the_fields_of_its_acquire() {
    let takes = |expected: Option<Property>, what: &str, mode: Mode, change: fn(&mut Leader)| {
        let mut setup = with(CAW);
        setup.hosts[0].config.parameters.workers = 4;
        check_in(setup, expected, what, |s| {
            comparing(s, 0, |s| s.join(A, 1));
            s.wait(1);
            let mut request = acquire_request();
            if let Request::Acquire { terms, .. } = &mut request {
                terms.mode = mode;
            }
            s.tell(Event::Asked { host: A, process: Some(P), request });
            let mut leader = CAW.of_leader(s.leader(A, 1));
            change(&mut leader);
            comparing(s, AREA, |s| s.write(A, Task::Worker(0), AREA, &leader.sector()));
        });
    };
    let wrong = Some(Property::Format);
    takes(None, "shared", Mode::Shared, |leader| leader.flags |= Leader::SHORT_HOLD);
    takes(wrong, "shared, without the flag", Mode::Shared, |_| {});
    takes(wrong, "exclusive, with the flag", Mode::Exclusive, |leader| leader.flags |= Leader::SHORT_HOLD);
    takes(wrong, "another generation", Mode::Exclusive, |leader| leader.owner_generation = Generation(2));
    takes(wrong, "another field", Mode::Exclusive, |leader| leader.io_timeout += 1);
}

#[test]
fn a_host_frees_only_its_own_record() {
    let frees = |s: &mut Story, generation: u64| {
        comparing(s, 0, |s| s.join(A, 1));
        let found = s.record(A, 1, generation);
        s.disks[0].platter_mut(0).unwrap().write(0, &[(1, sector(&found.sector(&Bitmap::EMPTY)))]);
        let free = DeltaLease { timestamp: Stamp::FREE, ..found };
        s.tell(Event::Asked { host: A, process: None, request: remove_request() });
        comparing(s, 0, |s| s.issue(A, THREAD, 0, &free.sector(&Bitmap::EMPTY)));
    };
    check_in(with(CAW), None, "its own", |s| frees(s, 1));
    check_in(with(CAW), Some(Property::Format), "a later generation", |s| frees(s, 2));
}

#[test]
fn a_write_keeps_the_version_and_the_kind_of_lease() {
    check_in(with(CLASSIC), Some(Property::Format), "a leader of sanlock 3", |s| {
        s.join(A, 1);
        let leader: Leader = s.leader(A, 1);
        s.write(A, Task::Worker(0), AREA, &leader.sector());
    });
    check_in(with(ENDLESS), Some(Property::Format), "a flag is dropped", |s| {
        s.join(A, 1);
        let record = s.record(A, 1, 1);
        s.write(A, THREAD, 0, &DeltaLease { flags: record.flags & !flag::NO_TIMEOUT, ..record }.sector(&Bitmap::EMPTY));
    });
}

#[test]
fn only_a_request_marks_a_host_dead() {
    let marks = |s: &mut Story, is_requested: bool| {
        s.join(A, 1);
        s.join(B, 1);
        let request = Request::MarkDead { lockspace: name("LS"), host_id: HostId(1), generation: Generation(1) };
        if is_requested {
            s.tell(Event::Asked { host: B, process: None, request });
        }
        let record = s.records[&A].clone();
        let marked = DeltaLease { flags: record.flags | flag::DEAD_EXT, ..record };
        s.write(B, Task::Worker(0), 0, &marked.sector(&Bitmap::EMPTY));
    };
    check_in(with(CLASSIC), None, "requested", |s| marks(s, true));
    check_in(with(CLASSIC), Some(Property::Sector), "not requested", |s| marks(s, false));
}

#[test]
fn without_a_timeout_a_host_keeps_its_lockspace() {
    let gives_up = |s: &mut Story| {
        s.join(A, 1);
        s.cut(A);
        s.killing(A);
    };
    check_in(with(CLASSIC), None, "with a timeout", gives_up);
    check_in(with(ENDLESS), Some(Property::Killing), "without", gives_up);
}
