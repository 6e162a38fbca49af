//! The events that an engine reports among its outputs, and its coverage marks.
//!
//! A *coverage mark* is an event that says that the engine has reached a rare branch. Campaigns count the marks, to
//! show what they have tested.

use super::{LsId, Place};
use crate::numbers::{Generation, HostId, Lver, Span, Stamp};
use crate::refusal::Refusal;

/// Something that has happened inside an engine, for programs that show or check it. No decision depends on events.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum EngineEvent {
    /// The host owns the delta lease, and the lockspace can be used.
    Joined {
        /// The lockspace.
        lockspace: LsId,
        /// The host id.
        host_id: HostId,
        /// The generation.
        generation: Generation,
        /// The stamp of the write that acquired the delta lease.
        timestamp: Stamp,
    },
    /// A join has ended, and this host does not own the host id.
    JoinFailed {
        /// The lockspace.
        lockspace: LsId,
        /// The reason.
        why: Refusal,
    },
    /// A renewal succeeded.
    Renewed {
        /// The lockspace.
        lockspace: LsId,
        /// The new stamp.
        timestamp: Stamp,
        /// How long the read took, on the host's clock.
        read: Span,
        /// How long the write took, on the host's clock.
        write: Span,
    },
    /// A renewal failed.
    RenewalFailed {
        /// The lockspace.
        lockspace: LsId,
        /// The reason.
        why: Refusal,
    },
    /// The main loop has scanned the records of the other hosts.
    Scanned {
        /// The lockspace.
        lockspace: LsId,
    },
    /// The main loop begins to kill the users of a lockspace, because the lockspace has failed or an administrator
    /// removes it.
    Killing {
        /// The lockspace.
        lockspace: LsId,
        /// Whether the reason is a failure, not a removal.
        failed: bool,
    },
    /// All users are gone. The daemon has disarmed the watchdog, and asks the thread of the lockspace to end.
    Cleared {
        /// The lockspace.
        lockspace: LsId,
    },
    /// The daemon has forgotten the lockspace.
    Left {
        /// The lockspace.
        lockspace: LsId,
        /// Whether the delta lease was freed on disk.
        released: bool,
    },
    /// An acquire waits for an owner that may be dead.
    OwnerWait {
        /// The worker.
        worker: u8,
        /// The owner.
        owner: HostId,
        /// Its generation.
        generation: Generation,
    },
    /// An acquire has decided to take the lease, and begins its first ballot.
    Run {
        /// The worker.
        worker: u8,
        /// The reason why the lease may be taken.
        because: TakeoverReason,
        /// The version for which it ballots.
        lver: Lver,
    },
    /// A ballot begins. Its phase-1 block is about to be written.
    Ballot {
        /// The worker.
        worker: u8,
        /// The version.
        lver: Lver,
        /// The ballot number.
        mbal: crate::numbers::Mbal,
    },
    /// A block with a higher version (-212) or a higher ballot number (-213) has aborted a ballot.
    BallotAborted {
        /// The worker.
        worker: u8,
        /// The error: -212 or -213.
        why: Refusal,
    },
    /// A ballot has succeeded. Its value is chosen, and the leader is about to be written.
    Chosen {
        /// The worker.
        worker: u8,
        /// The version.
        lver: Lver,
        /// The owner that was chosen.
        owner: HostId,
        /// Its generation.
        generation: Generation,
    },
    /// An acquire starts again because the leader has changed.
    Restarted {
        /// The worker.
        worker: u8,
    },
    /// This host has found a request for a resource that it holds, and signals the holders.
    Heeded {
        /// The location of the resource's area.
        place: Place,
        /// The version that is held.
        held: Lver,
        /// The version that is requested.
        wanted: Lver,
        /// 1: by force, 2: gracefully.
        force_mode: u32,
    },
    /// A failed acquire cleans up what it may have left on disk.
    Retracting,
    /// The engine has reached a rare branch: see [`Coverage`].
    Coverage(Coverage),
}

/// The reason why a lease may be taken.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum TakeoverReason {
    /// The leader's timestamp is zero.
    Free,
    /// The leader names this instance as the owner.
    Mine,
    /// The leader names an earlier instance of this host as the owner.
    MyEarlierLife,
    /// The owner's delta lease is free.
    OwnerLeft,
    /// The owner's host id has a newer generation.
    OwnerRejoined,
    /// The owner has shown no sign of life for so long that its watchdog must have fired.
    OwnerDead,
    /// The owner is alive, but its block says RELEASED.
    Released,
    /// A block with a higher version shows that the leader's version has ended.
    LeaderRegressed,
}

macro_rules! coverage_marks {
    ($( $(#[$doc:meta])* $name:ident = $words:literal; )*) => {
        /// Branches of the engine that only special schedules reach. A campaign reports in how many of its runs each
        /// was reached.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        pub enum Coverage {
            $( $(#[$doc])* $name, )*
        }

        impl Coverage {
            /// All marks, in the order of declaration.
            pub const ALL: &'static [Coverage] = &[ $( Coverage::$name, )* ];

            /// The name in reports.
            pub const fn id(self) -> &'static str {
                match self { $( Coverage::$name => stringify!($name), )* }
            }

            /// The words that explain the mark in a trace, the text file of a run.
            pub const fn words(self) -> &'static str {
                match self { $( Coverage::$name => $words, )* }
            }
        }
    };
}

coverage_marks! {
    /// A renewal used a read of the area that had timed out in the previous one.
    LateReadAdopted = "a timed-out read is adopted";
    /// A write had to wait because an earlier write to the same sector was outstanding.
    SectorBusy = "an earlier write to the sector is outstanding";
    /// Stuck I/Os occupied all I/O slots of a task.
    NoAioSlot = "all AIO slots are stuck";
    /// Another host had committed the value of this host.
    CommittedByOther = "our value was committed by another host";
    /// A ballot adopted the value of another host.
    AdoptedOther = "a value of another host is carried through";
    /// Phase 1 kept an earlier vote of this host for the same version.
    KeptOwnVote = "a vote of our life before is kept";
    /// An acquire ended when its lockspace was failing, or had been joined again.
    GrantRefused = "the lockspace failed or changed during the acquire";
    /// A client exited while its acquire was running.
    ClientGoneDuringAcquire = "the client went away during its acquire";
    /// The resource thread took over a release.
    BackgroundRelease = "the release goes on in the background";
    /// Another host wrote the leader, so only the RELEASED flag releases the lease.
    ReleasedByFlagAlone = "the leader is another host's, RELEASED alone releases";
    /// A renewal was refused because the last successful one was too long ago.
    RenewalTooOld = "the last renewal is too old to renew";
    /// A join waited although the record contains this host's name, because its previous instance may still be running.
    WaitedForOwnLife = "our own last life may still run, wait";
    /// An I/O of a join completed after its deadline, before the engine noticed the time-out.
    AnsweredLate = "the answer comes when its time is over";
    /// A join was confirmed so late that the host may already have been dead to others.
    JoinTooOld = "the join took too long to count";
    /// A host id was not freed, because another host may have taken it over.
    FreeWithheld = "too late to set the host id free";
    /// An acquire failed because a block had a wrong checksum.
    DamagedBlock = "a block is damaged";
    /// The leader stated another geometry than the lockspace, so the acquire started again with that.
    GeometryRestart = "the leader states other sizes";
    /// A block with a higher version showed that the leader was a late write of an earlier version.
    LeaderOverruled = "a block overrules the leader";
    /// A lease was taken although its owner was alive, because the owner's block said RELEASED.
    OwnerReleasedByFlag = "the owner lives, and its block says RELEASED";
    /// The leader changed while an acquire waited for its owner.
    LeaderChangedInWait = "the leader changed during the wait";
    /// The leader changed between the decision to take the lease and the ballot.
    LeaderChangedBeforeBallot = "the leader changed before the ballot";
    /// The version of a ballot was already committed for another instance.
    VersionTaken = "the version was taken by another";
    /// A value that this instance had abandoned was committed, by itself or by another host.
    GivenUpVoteWon = "a vote that was given up has won";
    /// A ballot was aborted after the read of phase 1.
    AbortedInPhase1 = "aborted in phase 1";
    /// A ballot was aborted after the read of phase 2. Other hosts may have seen its value by then.
    AbortedInPhase2 = "aborted in phase 2";
    /// A block with a higher version aborted a ballot.
    BallotOvertaken = "a higher version is under way";
    /// The write or the read of phase 2 failed. The vote may be on disk.
    VoteUnknown = "the vote may stand on disk";
    /// The write of the leader failed. This host may own the lease on disk.
    CommitUnknown = "the leader may have been written";
    /// The resource thread cleaned up after a failed acquire.
    RetractInBackground = "the withdrawal goes on in the background";
    /// An acquire ended at once, because its lockspace is failing or gone.
    AcquireDropped = "the acquire is dropped with its lockspace";
    /// The block with RELEASED could not be written. The release continued without it.
    ReleaseBlockFailed = "RELEASED could not be written";
    /// The write of a free leader failed. On disk, the lease may be free or not.
    FreeUnknown = "the free leader may have been written";
    /// A release found that another host had moved the leader on.
    ReleaseOvertaken = "the leader moved on before the release";
    /// A release wrote nothing, because its lockspace is failing or gone.
    ReleasedWithoutIo = "nothing is written, the lockspace is failing";
    /// A release in the background failed and will be tried again.
    BackgroundRetried = "the release is tried again later";
    /// A client exited before a worker began its command.
    QueuedOfGoneClient = "the client went away with a command in the queue";
    /// The host id was lost, so the users were killed without a grace period.
    KilledAtOnce = "the host id is lost, no grace";
    /// A user of a failed lockspace did not react to SIGTERM in time, and is sent SIGKILL.
    GraceOver = "the grace is over";
    /// A user has received the maximum number of signals and still holds a resource.
    KillLimit = "signalled as often as it may be";
    /// A read that had timed out did not complete within the extra time either, so the renewal issued a new one.
    LateReadGivenUp = "the late read does not come";
    /// A join waited for the owner of the record, and found it alive.
    JoinOwnerAlive = "the owner of the host id is alive";
    /// A join read its record back and found that of another host.
    JoinLostRace = "another was faster";
    /// A join that ended after its write has freed the host id again.
    JoinUndone = "the join is undone";
    /// wdmd did not give the answer that a join requires.
    WatchdogRefused = "wdmd refuses";
    /// The write of a renewal failed. The record may contain the old or the new stamp.
    RenewalUnknown = "either stamp may stand on disk";
    /// The write of a failed renewal was found on disk.
    UnknownRenewalLanded = "the failed renewal had landed";
    /// A renewal did not find the record that this host had written.
    HostIdLost = "the record is not ours any more";
    /// A lockspace was left without freeing the host id on disk, because the last renewal had failed.
    LeftWithoutFree = "left without setting the host id free";
    /// The thread of a lockspace ended while some of its I/O was still in the kernel.
    DrainGivenUp = "I/O is left in the kernel";
    /// A lockspace was removed while it was being joined.
    RemovedWhileJoining = "removed while it is being joined";
    /// A lease was won that other hosts hold shared.
    SharedHolderAlive = "others hold it shared";
    /// Another host's block said SHARED, but that instance had ended.
    SharedHolderDead = "a dead host's block still says SHARED";
    /// A shared acquire found a host that holds the lease only briefly.
    ShortHoldMet = "another host has it for a moment, look again";
    /// A client shares a resource that its host already held.
    SharedLocally = "shared without I/O, for the host holds it already";
    /// The clean-up after a failed conversion did not succeed at the first attempt.
    ConversionUndone = "what a conversion won could not be given back yet";
    /// A conversion to shared was tried again.
    DowngradeRepeated = "the conversion to shared is tried again";
    /// A client left a resource behind, and the next one adopted it.
    OrphanAdopted = "an orphan is adopted";
    /// A renewal notified other hosts.
    HostsCalled = "other hosts are called";
    /// An event was meant for another instance of this host, so no client received it.
    EventDropped = "an event is for another life";
    /// Notifications because of a request waited until an event had ended.
    CallWaits = "a request waits for the end of an event";
    /// A request was found for a resource that several processes share.
    SharedAsked = "sharers are asked to go";
    /// A request was cleared after this host had reacted to it.
    RequestWiped = "the request is wiped out";
    /// This host was notified but examined no requests, because it had done so shortly before.
    CallIgnored = "called again too soon to look";
    /// A lockspace is failing or being removed. All its users are gone, but something other than a client uses it.
    StillUsed = "something else uses the lockspace";
    /// The killpath program of a user was run instead of a signal.
    KillpathRun = "a program is run in place of a signal";
    /// A user of a failing lockspace must never be sent the signal that is due.
    SignalRestricted = "the signal that is due is not wanted";
    /// A lockspace was left without freeing the host id, because a write of this host was outstanding.
    FreeUnderWrites = "a write is outstanding, so the host id is not set free";
}
