//! *Symptoms*: the ways in which an invariant can be violated. Reports choose their headlines by them.

use super::property::Property;

/// Defines [`Symptom`] from a list of the properties, each with the names and meanings of its symptoms.
macro_rules! symptoms {
    ($( $property:ident: $( $name:ident $meaning:literal ),+ ; )*) => {
        /// The way in which a property was violated. Each symptom belongs to one property.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        #[non_exhaustive]
        pub enum Symptom {
            $($( #[doc = $meaning] $name, )+)*
        }

        impl Symptom {
            /// Returns the invariant of which this symptom is a violation.
            pub const fn property(self) -> Property {
                match self { $( $( Symptom::$name )|+ => Property::$property, )* }
            }

            /// Returns the name of the variant. Traces store it, so it never changes.
            pub const fn id(self) -> &'static str {
                match self { $($( Symptom::$name => stringify!($name), )+)* }
            }

            /// The inverse of [`Symptom::id`].
            pub fn from_id(id: &str) -> Option<Symptom> {
                [$($( Symptom::$name, )+)*].into_iter().find(|symptom| symptom.id() == id)
            }
        }
    };
}

symptoms! {
    Exclusion:
        TwoOwnersOnTwoHosts "Programs on two hosts use one lease.",
        TwoOwnersOnOneHost "Two programs on one host use one lease.";
    HostId:
        HostIdUsedTwice "Two hosts believe that they own one host id.",
        LostHostIdRenewed "A host renews a host id whose record is no longer its own.";
    Deadline:
        UsedTooLong "A program uses a lease although its host counts as dead.";
    Agreement:
        CommittedTwice "Leaders name two owners for one version.",
        OldVersionGranted "A grant has no higher version than an earlier one.",
        DamagedBlockIgnored "A host votes or commits after it has read a damaged block.",
        WrongBallotNumber "A host uses a ballot number of another host id.",
        OwnVoteOverwritten "A host's block loses a promise or a vote that may count.";
    Generations:
        GenerationReused "A join has no higher generation than an earlier one.";
    Durable:
        OwnerNotOnDisk "A program gets a lease, and the disk does not name its host.";
    Residue:
        HostIdLooksTaken "The record of a host id names a host that has left.",
        LeaseLooksTaken "Leader or blocks name a host that does not hold the lease.";
    Zombie:
        WriteAfterGivingUp "A daemon writes into a lockspace that it has lost or left.";
    Sector:
        ForeignSectorWritten "A write covers more than one sector, or one that is not the host's to write.",
        ReservationIgnored "A disk accepts a write or a command that its persistent reservation forbids.";
    Life:
        TwoWritesToOneSector "A host writes to a sector while its older write to it is in flight.",
        UsedTwiceAtOnce "A host uses one I/O slot twice, or has two renewal loops for one lockspace.";
    Progress:
        LeaseStaysBlocked "No program gets a lease in time after all faults are repaired.",
        OutbidWithoutRival "A host loses many ballots in a row although no other host competes.",
        ClusterStaysBlocked "A program still waits long after all faults are repaired.",
        RequestUnanswered "A daemon answers or obeys a request too late, or never.",
        LeaderNotReadAgain "A host goes on after an aborted ballot without reading the leader.";
    Calm:
        HealthyHostReset "The watchdog resets a host without a fault.",
        DaemonKillsItself "A daemon sends a signal for a client to itself.",
        OwnRecordNotRecognised "A host takes the record of its host id for another host's.",
        HealthyHostLosesLeases "A host without a fault gives up its host id or signals a program.",
        SignalledWithoutNeed "A daemon signals a program that holds nothing that it must give up.",
        LeftWithoutOrder "A daemon leaves a lockspace without a failure or an order.",
        WatchdogWithoutNeed "A watchdog stays armed, or is not pinged, although no lockspace needs that.",
        ManagerActsWithoutNeed "The manager fences a host, or starts, ends or moves a VM or the pool manager, without a reason.";
    Killing:
        ProgramsEndedLate "A host that has lost its host id signals a program too late.",
        WrongKillSequence "A host gives up, signals or grants at a wrong step of its recovery.";
    Status:
        CalledDeadTooEarly "A host reports another as dead before its time is over.",
        WrongHostState "Any other part of a report about hosts is wrong.";
    Format:
        InvalidRecord "A host writes a sector that is no valid record for its place.";
    Value:
        ValueWrittenByOther "A host writes the value of a lease that it does not own.",
        WrongValueRead "An owner reads a value that the last owner did not leave.";
    Events:
        WrongMessageHeard "A program hears an event that is not for it.",
        MessageNotPassedOn "A program does not hear an event that is for it.",
        WrongMessagesSent "A renewal carries other events than those that are pending.",
        RequestMishandled "A host ignores a request for its lease, or obeys one that does not apply.";
    Index:
        IndexEntryLost "A lease that was created is no longer in the index.",
        IndexOffsetReused "Two leases get the same place.";
    Answers:
        UntrueRefusal "An acquire is refused for a reason that does not exist.",
        RequestRefusedWithoutReason "Any other request is refused for a reason that does not exist.",
        TermsIgnored "A request succeeds, but not on the terms that it states.",
        CommandBreaksRule "An LVM command asks sanlock what it must not, or has not done what its outcome says.",
        UntrueAnswer "Any other answer is not true.";
    Pace:
        RenewedTooLate "A renewal begins later than its interval allows.",
        RenewedTooEarly "A renewal begins before its interval is over.",
        WrongJoinTime "A join is shorter or longer than its I/O and its waits explain.",
        SlowAnswer "An answer takes longer than its I/O and its waits explain.";
    OneCopy:
        TwoCopiesWrite "A write of an older copy of a machine reaches its disk.";
    Image:
        ResumedFromOldMemory "A paused machine resumes after it has run on another host.";
    Up:
        WrongDowntime "A machine is down for longer or shorter than its scenario states.",
        ForbiddenReset "The watchdog resets a host, and the scenario forbids that.",
        ForbiddenKill "A machine or a program is killed, or an active volume loses its lock, and the scenario forbids that.",
        ForbiddenDowntime "A machine, a volume or a lease cannot work for longer than the scenario allows.",
        NeverInUse "In a scenario that forbids harm, a host never joins, and a machine, volume or lease is never used.";
    Belief:
        BelievedOnTwoHosts "The manager believes that a machine runs on two hosts.";
    PoolManager:
        TwoPoolManagers "A host changes the pool after another has become its manager.";
    Xlease:
        RunningMachineLosesLease "The lease of a running machine is removed from the index, or another takes its slot.",
        MachineLeaseLost "A lease disappears although it was not removed.",
        IndexDisagreesWithLeases "In any other way, the index does not describe the leases on disk.";
    Volume:
        TwoJobs "A job changes a volume that another job has changed since it was ordered.";
    ActiveVolume:
        TwoHostsWriteVolume "A write reaches a logical volume that another host has activated since.";
    GroupMetadata:
        TwoCommandsChangeGroup "A write reaches the metadata of a group that another host has begun to change since.";
    Reactivation:
        WrongTimeInactive "A logical volume is out of use for longer or shorter than its scenario states.";

    // The missteps. New symptoms stand last, because a guided search hashes their numbers.
    HostId:
        HostIdClaimedTooEarly "A join writes over a record whose owner is not known to have stopped.",
        JoinNotConfirmed "A join succeeds without the wait, the read or the time limits that exclude another join.",
        UnfoundedRenewal "A host writes or counts a stamp that its reads and its clock do not justify.",
        HostIdFreedWrongly "A host gives up a host id that it still uses, or frees one that may be another's.",
        WrongDeadMark "A dead mark is for a generation that the record does not have.";
    Agreement:
        TakenFromOwner "A host begins a version without a sign that the last owner's time is over.",
        BallotRuleBroken "A host votes or commits although its reads of the blocks do not allow that.",
        GrantedWithoutWin "A daemon grants a version that it is not known to own.",
        SharerOverlooked "A daemon grants a lease exclusively that a live host may share.",
        ReleasedOutOfOrder "A host writes SHARED, RELEASED or a free leader at a wrong step.";
    Killing:
        WatchdogFedWrongly "A watchdog is fed for longer than the last stamp of its host allows.";
    Pace:
        IoGivenUpEarly "A renewal gives an I/O up before its time is over.";

    // No misstep.
    Up:
        ForbiddenFailedWrite "A write of a machine, or to a volume, gets an I/O error, and the scenario forbids that.";
}
