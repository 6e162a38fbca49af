//! Tests with one or two hosts. Each test determines when I/O takes effect, when it is answered, and when a second
//! passes. Both clocks show the same time. A daemon that is stopped receives all its inputs when it continues.
//!
//! Most tests are about two hosts that want the same host id. One of them stands still at an unfortunate moment. Each
//! of these tests runs with the behaviour that prevents the problem, and without it.

use crate::bench::{Bench, EIO, Io, Keeps, Reply, Wdmd, at, join, name, own_bench};
use lease_core::Refusal;
use lease_core::api::*;
use lease_core::format::{self, Geometry, LeaseFormat};
use lease_core::numbers::{HostId, Span};
use lease_core::profile::{Parameters, Profile};

const A: usize = 0;
const B: usize = 1;
/// The only host id, and the offset of its record.
const HOST_ID: HostId = HostId(1);
const RECORD: u64 = 0;

own_bench!(Story);

impl Story {
    fn new(profile: Profile) -> Story {
        let mut bench = Bench::new(2, profile, Parameters::default(), LeaseFormat::Sanlock3);
        bench.hosts.iter_mut().for_each(|host| host.keeps = Keeps::All);
        Story(bench)
    }

    fn last_reply(&self, host: usize) -> Option<Reply> {
        self.hosts[host].replies.last().cloned()
    }

    fn is_joined(&self, host: usize) -> bool {
        matches!(self.last_reply(host), Some(Ok(Answer::Joined { .. })))
    }

    fn boot(&mut self, host: usize) {
        self.send(host, ClientId::ADMIN.0, join(HOST_ID.0));
    }

    fn leave(&mut self, host: usize) {
        self.send(host, ClientId::ADMIN.0, Request::RemLockspace { name: name("LS"), unused: false });
    }

    fn wdmd_answers(&mut self, host: usize) {
        let answer = self.hosts[host].armed.take().expect("it was asked");
        self.input(host, Input::Watchdog { lockspace: LsId(0), answer });
    }

    fn stop(&mut self, host: usize) {
        self.hosts[host].inbox = Some(Vec::new());
    }

    fn go_on(&mut self, host: usize) {
        for input in self.hosts[host].inbox.take().expect("it is stopped") {
            self.input(host, input);
        }
    }

    /// Advances the time second by second. After each, daemons that are not stopped execute their due tasks.
    fn pass(&mut self, seconds: u64) {
        for _ in 0..seconds {
            let now = self.now.after(Span::from_secs(1));
            self.now = now;
            for host in [A, B] {
                let mut due: Vec<Task> =
                    self.hosts[host].wakes.iter().filter(|it| *it.1 <= now).map(|it| *it.0).collect();
                if self.hosts[host].inbox.is_some() {
                    due.clear();
                }
                for task in due {
                    self.hosts[host].wakes.remove(&task);
                    self.input(host, Input::Wake { task });
                }
            }
        }
    }

    /// Boots a host, which then learns whether the record is free or held.
    fn boot_and_look(&mut self, host: usize) {
        self.boot(host);
        self.answer(host);
        self.answer(host);
    }

    /// Joins a free host id without any disturbance.
    fn join(&mut self, host: usize) {
        self.boot_and_look(host);
        self.answer(host);
        self.pass(20);
        self.answer(host);
        self.pass(1);
        assert!(self.is_joined(host));
    }

    /// Advances the time by some seconds, and answers all I/O meanwhile.
    fn pass_answering(&mut self, host: usize, seconds: u64) {
        for _ in 0..seconds {
            self.pass(1);
            while !self.hosts[host].ios.is_empty() {
                self.answer(host);
            }
        }
    }

    fn record_is_free(&self) -> bool {
        let (_, record) = lease_core::format::DeltaLease::peek(&self.disk[&RECORD]);
        record.timestamp.is_free()
    }

    fn both_joined(&self) -> bool {
        self.is_joined(A) && self.is_joined(B)
    }
}

/// Runs a test under the hardened profile, under the same profile without a behaviour, and under 3.8.5. The flag states
/// whether the behaviour is there.
fn with_and_without(behaviour: &str, story: impl Fn(Story, bool)) {
    story(Story::new(Profile::HARDENED), true);
    story(Story::new(Profile::HARDENED.without(behaviour).expect("it is a behaviour")), false);
    story(Story::new(Profile::SANLOCK_3_8_5), false);
}

/// 1. A reads the record: the host id is free. A's daemon is stopped before it receives this answer.
/// 2. B reads, writes, waits and confirms: it owns the host id.
/// 3. A continues and learns that the host id is free. If it accepts this answer, it overwrites B's record, waits and
///    confirms.
/// 4. B's next renewal is slow, so B has not noticed this yet.
#[test]
fn a_look_from_before_a_stall_does_not_count() {
    with_and_without("late_answer", |mut story, closed| {
        story.boot(A);
        story.answer(A);
        story.stop(A);
        story.answer(A);
        story.join(B);
        story.go_on(A);
        if closed {
            assert!(story.hosts[A].ios.is_empty(), "it writes nothing");
            story.pass(1);
            assert_eq!(story.last_reply(A), Some(Err(Refusal::AioTimeout)));
            assert_eq!(story.hosts[A].coverage, [Coverage::AnsweredLate]);
            return;
        }
        story.answer(A);
        story.pass_answering(A, 21);
        assert!(story.both_joined(), "the hole");
    });
}

/// 1. A reads and writes. Its daemon is stopped before it learns that the write has landed.
/// 2. A learns this after the timeout. For all it knows, the write came too late, so it undoes the join.
#[test]
fn a_write_of_which_it_hears_late_counts_as_timed_out() {
    with_and_without("late_answer", |mut story, closed| {
        story.boot_and_look(A);
        story.stop(A);
        story.answer(A);
        story.pass(10);
        story.go_on(A);
        story.pass_answering(A, 21);
        assert_eq!(story.last_reply(A).is_some_and(|it| it.is_err()), closed);
        assert_eq!(story.record_is_free(), closed, "what is undone in time is free again");
    });
}

/// 1. A reads, writes, waits, and finds its record unchanged. It asks wdmd to monitor the lockspace, but wdmd has
///    stalled.
/// 2. wdmd answers when A's record is as old as the failure age. It is not known when wdmd last pinged the device. So
///    the device may fire long after other hosts consider A dead.
#[test]
fn a_confirmation_after_the_failure_age_is_none() {
    with_and_without("late_confirmation", |mut story, closed| {
        story.hosts[A].wdmd = Wdmd::Slow;
        story.boot_and_look(A);
        story.answer(A);
        story.pass(20);
        story.answer(A);
        story.pass(60);
        story.wdmd_answers(A);
        assert_eq!(story.hosts[A].coverage.contains(&Coverage::JoinTooOld), closed);
        story.pass(1);
        assert_eq!(story.last_reply(A).is_some_and(|it| it.is_err()), closed);
    });
}

/// 1. A reads and writes. Its daemon is stopped while it waits.
/// 2. B has seen A's record unchanged for so long that A is dead. Before B writes, A continues, reads its record, and
///    finds it unchanged.
/// 3. B writes, waits and confirms. A assumes that it owns the host id until its watchdog fires, and that time only
///    begins now.
#[test]
fn a_look_at_ones_own_record_after_the_failure_age_confirms_nothing() {
    with_and_without("late_confirmation", |mut story, closed| {
        story.boot_and_look(A);
        story.answer(A);
        story.stop(A);
        story.pass(100);
        story.go_on(A);
        story.pass(1);
        story.answer(A);
        story.pass(1);
        assert_eq!(story.hosts[A].coverage.contains(&Coverage::JoinTooOld), closed);
        assert!(!story.record_is_free(), "it may be B's by now");
    });
}

/// 1. A owns the host id, and is asked to leave. Its daemon is stopped before it frees the host id. wdmd no longer
///    monitors the lockspace, so the host is not reset.
/// 2. B waits until A is dead, and takes over the host id.
/// 3. A continues to leave. If it frees the host id now, the next host takes the host id while B owns it.
#[test]
fn a_host_that_leaves_late_sets_nothing_free() {
    with_and_without("late_free", |mut story, closed| {
        story.join(A);
        story.pass_answering(A, 2);
        story.leave(A);
        // The main loop finds twice that there are no users. The lockspace thread has not noticed yet that it must end.
        for _ in 0..2 {
            story.hosts[A].wakes.remove(&Task::Main).expect("it is to look");
            story.input(A, Input::Wake { task: Task::Main });
        }
        story.stop(A);
        story.boot_and_look(B);
        story.pass_answering(B, 260);
        assert!(story.is_joined(B));
        story.go_on(A);
        story.pass_answering(A, 3);
        assert_eq!(story.record_is_free(), !closed);
        assert_eq!(story.hosts[A].coverage.contains(&Coverage::FreeWithheld), closed);
    });
}

/// 1. A confirms its join, and asks wdmd to monitor the lockspace. wdmd refuses, but A learns this only when its record
///    is old.
/// 2. The join is undone "and the delta lease is released again" (daemon §2). At this age, A must not release it any
///    more.
#[test]
fn a_join_that_is_undone_late_sets_nothing_free() {
    with_and_without("late_free", |mut story, closed| {
        story.hosts[A].wdmd = Wdmd::Slow;
        story.boot_and_look(A);
        story.answer(A);
        story.pass(20);
        story.answer(A);
        story.hosts[A].armed = Some(WatchdogAnswer::Refused);
        story.pass(200);
        story.wdmd_answers(A);
        story.pass_answering(A, 2);
        assert_eq!(story.last_reply(A), Some(Err(Refusal::WatchdogError)));
        assert_eq!(story.record_is_free(), !closed);
    });
}

#[test]
fn a_join_without_a_watchdog_fails_before_it_writes() {
    for profile in [Profile::HARDENED, Profile::SANLOCK_3_8_5] {
        let mut story = Story::new(profile);
        story.hosts[A].wdmd = Wdmd::RefusesConnections;
        story.boot(A);
        story.pass_answering(A, 3);
        assert_eq!(story.last_reply(A), Some(Err(Refusal::WatchdogError)));
        assert!(story.record_is_free());
    }
}

/// A request to read the disk is answered even if the disk does not respond.
#[test]
fn a_question_to_a_path_that_hangs_ends_after_io_timeout() {
    for profile in [Profile::HARDENED, Profile::SANLOCK_3_8_5] {
        let mut story = Story::new(profile);
        let (lockspace, host_id, place) = (name("LS"), HOST_ID, at(0));
        let request = Request::ReadLockspace { lockspace, host_id, place };
        story.send(A, 1, request);
        story.pass(9);
        assert_eq!(story.last_reply(A), None);
        story.pass(2);
        assert_eq!(story.last_reply(A), Some(Err(Refusal::AioTimeout)));
    }
}

/// Returns a host that has joined, with resources R1, R2 and so on. Each resource is at the MiB of its number.
fn joined(profile: Profile, resources: u64) -> Story {
    let mut story = Story::new(profile);
    (1..=resources).for_each(|number| story.add_resource(number));
    story.boot(A);
    story.pass_answering(A, 25);
    assert!(story.is_joined(A));
    story
}

impl Story {
    fn acquire(&mut self, number: u64) {
        let (resource, place) = (name(&format!("R{number}")), at(number << 20));
        let request = Request::Acquire { lockspace: name("LS"), resource, place, terms: Terms::default() };
        self.send(A, number as u16, request);
    }
}

#[test]
fn as_many_commands_run_as_there_are_workers() {
    for profile in [Profile::HARDENED, Profile::SANLOCK_3_8_5] {
        let workers = Parameters::default().workers as usize;
        let mut story = joined(profile, workers as u64 + 2);
        for number in 1..=workers as u64 + 2 {
            story.acquire(number);
        }
        assert_eq!(story.hosts[A].ios.len(), workers);
    }
}

/// 3.8.5 reports to the client that its conversion has failed. The hardened engine repeats it until it succeeds.
#[test]
fn a_conversion_to_shared_that_meets_an_error_is_done_again() {
    for (profile, done) in [(Profile::HARDENED, true), (Profile::SANLOCK_3_8_5, false)] {
        let mut story = joined(profile, 1);
        story.acquire(1);
        story.pass_answering(A, 1);
        let (lockspace, resource) = (name("LS"), name("R1"));
        let request = Request::Convert { lockspace, resource, mode: Mode::Shared, nowait: false };
        story.hosts[A].replies.clear();
        story.send(A, 1, request);
        story.fail_write(A);
        story.pass_answering(A, 12);
        assert_eq!(story.last_reply(A).map(|it| it.is_ok()), Some(done));
    }
}

/// With repetitions, the client would get the same answer again and again, and 3.8.5 would write the lease each time.
#[test]
fn a_conversion_to_shared_that_meets_another_owner_is_not_done_again_by_3_8_5() {
    let mut story = joined(Profile::SANLOCK_3_8_5, 1);
    story.acquire(1);
    story.pass_answering(A, 1);
    let (_, mut leader) = format::Leader::peek(&story.disk[&(1 << 20)]);
    leader.owner_id = HostId(7);
    story.disk.insert(1 << 20, leader.sector());
    let (lockspace, resource) = (name("LS"), name("R1"));
    story.hosts[A].replies.clear();
    let request = Request::Convert { lockspace, resource, mode: Mode::Shared, nowait: false };
    story.send(A, 1, request);
    while !story.hosts[A].ios.is_empty() {
        story.answer(A);
    }
    assert!(matches!(story.last_reply(A), Some(Err(_))), "it is told at once: {:?}", story.last_reply(A));
}

/// wdmd no longer monitors this lockspace. A report about the renewal would make it do so again.
#[test]
fn a_renewal_that_ends_after_its_lockspace_was_left_does_not_feed_the_watchdog() {
    for profile in [Profile::HARDENED, Profile::SANLOCK_3_8_5] {
        let mut story = joined(profile, 0);
        while !story.hosts[A].ios.first().is_some_and(Io::is_write) {
            if story.hosts[A].ios.is_empty() {
                story.pass(1);
            } else {
                story.answer(A);
            }
        }
        let fed = story.hosts[A].fed;
        story.leave(A);
        story.pass(5);
        story.answer(A);
        assert_eq!(story.hosts[A].fed, fed);
    }
}

const INDEX: u64 = 8 << 20;

impl Story {
    fn index(&mut self, operation: IndexOperation) {
        let place = at(INDEX);
        let request = Request::Index { lockspace: name("LS"), place, direct: false, operation };
        self.hosts[A].replies.clear();
        self.send(A, 1, request);
    }

    fn with_index(profile: Profile) -> Story {
        let mut story = joined(profile, 0);
        story.index(IndexOperation::Format { geometry: Geometry::S512A1M, max_resources: 10 });
        story.pass_answering(A, 1);
        story
    }
}

/// The engine still releases the lease of the index in the background. A client that requests this lease must be told
/// to try again, not that the lease is in use.
#[test]
fn the_lease_of_an_index_that_goes_back_in_the_background_is_asked_for_again() {
    let mut story = Story::with_index(Profile::HARDENED);
    let leader = INDEX + (1 << 20);
    let mut leader_writes = 0;
    story.index(IndexOperation::Create { name: name("V1"), num_hosts: 0 });
    while story.last_reply(A).is_none() {
        let io = &story.hosts[A].ios[0];
        let writes_leader = io.is_write() && io.offset == leader;
        if writes_leader && leader_writes == 1 {
            story.fail_write(A);
        } else {
            leader_writes += u32::from(writes_leader);
            story.answer(A);
        }
    }
    assert!(matches!(story.last_reply(A), Some(Ok(Answer::Indexed { .. }))));
    let (resource, place) = (name("rindex_lease"), at(leader));
    let request = Request::Acquire { lockspace: name("LS"), resource, place, terms: Terms::default() };
    story.send(A, 1, request);
    assert_eq!(story.last_reply(A), Some(Err(Refusal::Again)));
}

/// The storage no longer responds. Two reads are stuck, so a third operation waits for a free slot. When there is one,
/// the lockspace has failed.
#[test]
fn an_operation_on_an_index_does_not_begin_after_its_lockspace_failed() {
    for profile in [Profile::HARDENED, Profile::SANLOCK_3_8_5] {
        let mut story = Story::with_index(profile);
        let mut stuck = None;
        for _ in 0..2 {
            story.index(IndexOperation::Rebuild);
            stuck = Some(story.hosts[A].ios.pop().filter(|io| !io.is_write()).expect("it reads the header").slot);
            story.pass(35);
            assert_eq!(story.last_reply(A), Some(Err(Refusal::AioTimeout)));
        }
        story.index(IndexOperation::Rebuild);
        story.pass(9);
        assert_eq!(story.last_reply(A), None, "it waits for a place");
        story.hosts[A].ios.clear();
        story.input(A, Input::IoDone { slot: stuck.expect("two are"), result: EIO });
        assert!(story.hosts[A].ios.is_empty(), "{:?}", story.hosts[A].ios);
    }
}
