//! sanlock is excused only in the cases in which it is known to break a rule. The same write in another case is
//! reported.

use super::{A, AREA, DISK, GEOMETRY, P, Story, THREAD, WORKER, breaks, holds, name, place, remove_request};
use lease_core::Refusal;
use lease_core::api::{EngineEvent, LsId, Mode, Request, Slot, Terms};
use lease_core::format::{Bitmap, HostBlock};
use lease_core::numbers::{Lver, Mbal};
use model::event::Event;
use model::history::Property;
use sim_disk::{Completion, Ending, IoId, sector};

fn write_fails(s: &mut Story, offset: u64, bytes: &[u8]) {
    s.issue(A, WORKER, offset, bytes);
    s.complete(A, Ending::Refused(5), Completion::Failed(5), 1_000);
}

#[test]
fn a_vote_is_overwritten_only_in_the_known_ways() {
    let voted = |s: &mut Story| {
        s.join(A, 1);
        let vote = s.vote(A, 2);
        s.write_block(A, vote);
        vote
    };
    let erased = HostBlock { flags: HostBlock::RELEASED, ..HostBlock::default() };
    let promise = |lver, mbal| HostBlock { mbal: Mbal(mbal), lver: Lver(lver), ..HostBlock::default() };
    holds("a higher ballot forgets the vote", |s| {
        let vote = voted(s);
        s.write_block(A, promise(2, vote.mbal.0 + 2_000));
    });
    breaks(Property::Agreement, "the same ballot forgets it", |s| {
        let vote = voted(s);
        s.write_block(A, promise(2, vote.mbal.0));
    });
    breaks(Property::Agreement, "an older version, although no leader has gone back", |s| {
        let vote = voted(s);
        s.write_block(A, promise(1, vote.mbal.0 + 2_000));
    });
    breaks(Property::Agreement, "erased without a reason", |s| {
        voted(s);
        s.write_block(A, erased);
    });
    holds("erased after a failed commit", |s| {
        voted(s);
        write_fails(s, AREA, &s.leader(A, 2).sector());
        s.write_block(A, erased);
    });
    holds("erased by a shared acquire", |s| {
        voted(s);
        let terms = Terms { mode: Mode::Shared, ..Terms::default() };
        let request = Request::Acquire { lockspace: name("LS"), resource: name("VM"), place: place(AREA), terms };
        s.tell(Event::Asked { host: A, process: Some(P), request });
        s.write_block(A, erased);
    });
}

#[test]
fn a_sector_is_written_again_only_after_a_timeout() {
    let writes_twice = |s: &mut Story, seconds| {
        s.join(A, 1);
        s.wait(1);
        let (offset, block) = (s.block_of(A), s.vote(A, 1).sector());
        s.issue(A, WORKER, offset, &block);
        s.wait(seconds);
        let (slot, io, bytes) = (Slot(1), IoId(1), sector(&block));
        s.tell(Event::WriteIssued { host: A, task: WORKER, slot, disk: DISK, io, offset, length: 512, bytes });
    };
    holds("after the io_timeout", |s| writes_twice(s, 10));
    breaks(Property::Life, "before it", |s| writes_twice(s, 9));
}

#[test]
fn a_value_is_written_after_the_release_only_if_its_write_has_failed() {
    let value = AREA + GEOMETRY.lvb_offset();
    let releases = |s: &mut Story, fails: bool| {
        s.join(A, 1);
        s.acquire(A, 1);
        if fails {
            write_fails(s, value, &[1]);
        }
        s.release(A, 1);
        s.issue(A, WORKER, value, &[1]);
    };
    holds("it is repeated", |s| releases(s, true));
    breaks(Property::Value, "it is the first", |s| releases(s, false));
}

#[test]
fn only_an_aborted_join_leaves_its_host_id_taken() {
    let fails = |s: &mut Story, why| {
        s.read(A, THREAD, 0, 4096);
        s.write(A, THREAD, 0, &s.record(A, 1, 1).sector(&Bitmap::EMPTY));
        if why == Refusal::Aborted {
            s.tell(Event::Asked { host: A, process: None, request: remove_request() });
        }
        s.event(A, EngineEvent::JoinFailed { lockspace: LsId(0), why });
    };
    holds("an order to leave", |s| fails(s, Refusal::Aborted));
    breaks(Property::Residue, "wdmd has refused", |s| fails(s, Refusal::WatchdogError));
}
