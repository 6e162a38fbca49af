//! Uses what a release has added to the library. `.ci/released-items` wrote this file, which must stay unchanged.
//!
//! If it does not compile, a change breaks programs. ARCHITECTURE.md says how to add to the library without that.

#![allow(warnings, clippy::all)]

const _: () = { use leaselab::Error; };
const _: () = { fn f() where leaselab::Error: Send + Sync + std::error::Error + std::fmt::Debug + std::fmt::Display {} };
const _: () = { use leaselab::Gate; };
const _: () = { fn f(a0: impl std::iter::IntoIterator<Item = impl std::convert::Into<leaselab::Source>>) { let _: leaselab::Gate = <leaselab::Gate>::new(a0); } };
const _: () = { fn f(a0: leaselab::Gate) { let _: leaselab::Gate = <leaselab::Gate>::quick(a0); } };
const _: () = { fn f(a0: leaselab::Gate) { let _: leaselab::Gate = <leaselab::Gate>::derive_worlds(a0); } };
const _: () = { fn f(a0: leaselab::Gate, a1: impl std::convert::Into<String>) { let _: leaselab::Gate = <leaselab::Gate>::set(a0, a1); } };
const _: () = { fn f(a0: leaselab::Gate, a1: usize) { let _: leaselab::Gate = <leaselab::Gate>::jobs(a0, a1); } };
const _: () = { fn f(a0: &leaselab::Gate) { let _: Result<leaselab::Report, leaselab::Error> = <leaselab::Gate>::run(a0); } };
const _: () = { fn f() where leaselab::Gate: Clone + Send + Sync + std::fmt::Debug {} };
const _: () = { use leaselab::ModelCheck; };
const _: () = { fn f(a0: impl std::convert::Into<leaselab::Source>) { let _: leaselab::ModelCheck = <leaselab::ModelCheck>::new(a0); } };
const _: () = { fn f(a0: leaselab::ModelCheck, a1: scenarios::ProfileName) { let _: leaselab::ModelCheck = <leaselab::ModelCheck>::profile(a0, a1); } };
const _: () = { fn f(a0: leaselab::ModelCheck) { let _: leaselab::ModelCheck = <leaselab::ModelCheck>::derive_worlds(a0); } };
const _: () = { fn f(a0: leaselab::ModelCheck, a1: usize) { let _: leaselab::ModelCheck = <leaselab::ModelCheck>::jobs(a0, a1); } };
const _: () = { fn f(a0: leaselab::ModelCheck, a1: u64) { let _: leaselab::ModelCheck = <leaselab::ModelCheck>::max_bytes(a0, a1); } };
const _: () = { fn f(a0: &leaselab::ModelCheck) { let _: Result<leaselab::Report, leaselab::Error> = <leaselab::ModelCheck>::run(a0); } };
const _: () = { fn f() where leaselab::ModelCheck: Clone + Send + Sync + std::fmt::Debug {} };
const _: () = { use leaselab::Report; };
const _: () = { fn f(a0: &leaselab::Report) { let _: bool = <leaselab::Report>::is_green(a0); } };
const _: () = { fn f(a0: &leaselab::Report) { <leaselab::Report>::assert_green(a0); } };
const _: () = { fn f(a0: &leaselab::Report) { let _: &[reports::results::CheckResult] = <leaselab::Report>::results(a0); } };
const _: () = { fn f(a0: &leaselab::Report) { let _: &[String] = <leaselab::Report>::warnings(a0); } };
const _: () = { fn f(a0: &leaselab::Report) { let _: Option<&scenarios::Trace> = <leaselab::Report>::trace(a0); } };
const _: () = { fn f() where leaselab::Report: Clone + Send + Sync + std::fmt::Debug + std::fmt::Display {} };
const _: () = { use leaselab::Source; };
const _: () = { fn f() where leaselab::Source: Clone + From<String> + From<scenarios::Scenario> + From<std::path::PathBuf> + Send + Sync + for<'any> From<&'any String> + for<'any> From<&'any scenarios::Scenario> + for<'any> From<&'any std::path::Path> + for<'any> From<&'any std::path::PathBuf> + for<'any> From<&'any str> + std::fmt::Debug {} };
const _: () = { use leaselab::main; };
const _: () = { fn f() { let _: std::process::ExitCode = leaselab::main(); } };
const _: () = { use leaselab::wrong_verdicts; };
const _: () = { fn f() { let _: Vec<String> = leaselab::wrong_verdicts(); } };
const _: () = { fn f<'a>(it: &model::Remark<'a>) { if let model::Remark::ToldToStart { 0: a0, 1: a1, .. } = it { let _: *const model::Instant = a0; let _: *const u16 = a1; } } };
const _: () = { fn f<'a>(it: &model::Remark<'a>) { if let model::Remark::StartCancelled { 0: a0, 1: a1, .. } = it { let _: *const model::Instant = a0; let _: *const u16 = a1; } } };
const _: () = { use leaselab::ProfileName; };
const _: () = { fn f() { let _: sim_disk::Ending = <sim_disk::Ending>::BEFORE_LANDING; } };
const _: () = { fn f() { let _: sim_disk::Ending = <sim_disk::Ending>::WITH_COPY; } };
const _: () = { fn f() { let _: &'static [sim_disk::Ending] = <sim_disk::Ending>::STRAY; } };
const _: () = { const fn f(a0: sim_disk::Ending) { std::mem::forget::<Option<sim_disk::IoFault>>(<sim_disk::Ending>::stray(a0)); } };
const _: () = { use sim_disk::IoFault; };
const _: () = { fn f() { let _: &'static [sim_disk::IoFault] = <sim_disk::IoFault>::ALL; } };
const _: () = { const fn f(a0: sim_disk::IoFault) { std::mem::forget::<&'static str>(<sim_disk::IoFault>::name(a0)); } };
const _: () = { const fn f(a0: sim_disk::IoFault) { std::mem::forget::<&'static str>(<sim_disk::IoFault>::words(a0)); } };
const _: () = { const fn f(a0: sim_disk::IoFault) { std::mem::forget::<Option<u8>>(<sim_disk::IoFault>::assumption(a0)); } };
const _: () = { fn f() where sim_disk::IoFault: Clone + Copy + Eq + Ord + PartialEq + PartialOrd + Send + Sync + std::fmt::Debug + std::hash::Hash {} };
const _: () = { fn f() where sim_disk::IoFaults: std::iter::FromIterator<sim_disk::IoFault> {} };
const _: () = { use sim_disk::IoFaults; };
const _: () = { const fn f(a0: sim_disk::IoFaults, a1: sim_disk::IoFault) { std::mem::forget::<bool>(<sim_disk::IoFaults>::contains(a0, a1)); } };
const _: () = { const fn f(a0: &mut sim_disk::IoFaults, a1: sim_disk::IoFault) { <sim_disk::IoFaults>::insert(a0, a1); } };
const _: () = { fn f(a0: sim_disk::IoFaults) { let _: &dyn Iterator<Item = sim_disk::IoFault> = &<sim_disk::IoFaults>::iter(a0); } };
const _: () = { fn f() where sim_disk::IoFaults: Clone + Copy + Default + Eq + PartialEq + Send + Sync + std::fmt::Debug + std::hash::Hash + std::iter::FromIterator<sim_disk::IoFault> {} };

// The feature `mutants` adds fields, which are not promised.
#[cfg(not(feature = "mutants"))]
mod exhaustive {
    const _: () = { fn f<'a>(it: &model::Remark<'a>) { match *it { model::Remark::Healing(_) => {} model::Remark::StoppedOnPurpose(_, _) => {} model::Remark::Excused(_) => {} model::Remark::ToldToStart(_, _) => {} model::Remark::StartCancelled(_, _) => {} _ => {} } } };
    const _: () = { fn f(it: &model::history::Symptom) { match *it { model::history::Symptom::TwoOwnersOnTwoHosts => {} model::history::Symptom::TwoOwnersOnOneHost => {} model::history::Symptom::HostIdUsedTwice => {} model::history::Symptom::LostHostIdRenewed => {} model::history::Symptom::UsedTooLong => {} model::history::Symptom::CommittedTwice => {} model::history::Symptom::OldVersionGranted => {} model::history::Symptom::DamagedBlockIgnored => {} model::history::Symptom::WrongBallotNumber => {} model::history::Symptom::OwnVoteOverwritten => {} model::history::Symptom::GenerationReused => {} model::history::Symptom::OwnerNotOnDisk => {} model::history::Symptom::HostIdLooksTaken => {} model::history::Symptom::LeaseLooksTaken => {} model::history::Symptom::WriteAfterGivingUp => {} model::history::Symptom::ForeignSectorWritten => {} model::history::Symptom::ReservationIgnored => {} model::history::Symptom::TwoWritesToOneSector => {} model::history::Symptom::UsedTwiceAtOnce => {} model::history::Symptom::LeaseStaysBlocked => {} model::history::Symptom::OutbidWithoutRival => {} model::history::Symptom::ClusterStaysBlocked => {} model::history::Symptom::RequestUnanswered => {} model::history::Symptom::LeaderNotReadAgain => {} model::history::Symptom::HealthyHostReset => {} model::history::Symptom::DaemonKillsItself => {} model::history::Symptom::OwnRecordNotRecognised => {} model::history::Symptom::HealthyHostLosesLeases => {} model::history::Symptom::SignalledWithoutNeed => {} model::history::Symptom::LeftWithoutOrder => {} model::history::Symptom::WatchdogWithoutNeed => {} model::history::Symptom::ManagerActsWithoutNeed => {} model::history::Symptom::ProgramsEndedLate => {} model::history::Symptom::WrongKillSequence => {} model::history::Symptom::CalledDeadTooEarly => {} model::history::Symptom::WrongHostState => {} model::history::Symptom::InvalidRecord => {} model::history::Symptom::ValueWrittenByOther => {} model::history::Symptom::WrongValueRead => {} model::history::Symptom::WrongMessageHeard => {} model::history::Symptom::MessageNotPassedOn => {} model::history::Symptom::WrongMessagesSent => {} model::history::Symptom::RequestMishandled => {} model::history::Symptom::IndexEntryLost => {} model::history::Symptom::IndexOffsetReused => {} model::history::Symptom::UntrueRefusal => {} model::history::Symptom::RequestRefusedWithoutReason => {} model::history::Symptom::TermsIgnored => {} model::history::Symptom::CommandBreaksRule => {} model::history::Symptom::UntrueAnswer => {} model::history::Symptom::RenewedTooLate => {} model::history::Symptom::RenewedTooEarly => {} model::history::Symptom::WrongJoinTime => {} model::history::Symptom::SlowAnswer => {} model::history::Symptom::TwoCopiesWrite => {} model::history::Symptom::ResumedFromOldMemory => {} model::history::Symptom::WrongDowntime => {} model::history::Symptom::ForbiddenReset => {} model::history::Symptom::ForbiddenKill => {} model::history::Symptom::ForbiddenDowntime => {} model::history::Symptom::NeverInUse => {} model::history::Symptom::BelievedOnTwoHosts => {} model::history::Symptom::TwoPoolManagers => {} model::history::Symptom::RunningMachineLosesLease => {} model::history::Symptom::MachineLeaseLost => {} model::history::Symptom::IndexDisagreesWithLeases => {} model::history::Symptom::TwoJobs => {} model::history::Symptom::TwoHostsWriteVolume => {} model::history::Symptom::TwoCommandsChangeGroup => {} model::history::Symptom::WrongTimeInactive => {} model::history::Symptom::HostIdClaimedTooEarly => {} model::history::Symptom::JoinNotConfirmed => {} model::history::Symptom::UnfoundedRenewal => {} model::history::Symptom::HostIdFreedWrongly => {} model::history::Symptom::WrongDeadMark => {} model::history::Symptom::TakenFromOwner => {} model::history::Symptom::BallotRuleBroken => {} model::history::Symptom::GrantedWithoutWin => {} model::history::Symptom::SharerOverlooked => {} model::history::Symptom::ReleasedOutOfOrder => {} model::history::Symptom::WatchdogFedWrongly => {} model::history::Symptom::IoGivenUpEarly => {} model::history::Symptom::ForbiddenFailedWrite => {} _ => {} } } };
    const _: () = { fn f(it: &sim_disk::IoFault) { match *it { sim_disk::IoFault::Slow => {} sim_disk::IoFault::LateRead => {} sim_disk::IoFault::LateWrite => {} sim_disk::IoFault::LateAnswer => {} sim_disk::IoFault::Refused => {} sim_disk::IoFault::LostAnswer => {} sim_disk::IoFault::Short => {} sim_disk::IoFault::SplitRead => {} sim_disk::IoFault::Torn => {} sim_disk::IoFault::Ghost => {} sim_disk::IoFault::LateGhost => {} sim_disk::IoFault::AfterError => {} sim_disk::IoFault::Twice => {} sim_disk::IoFault::TornInside => {} sim_disk::IoFault::Rotten => {} sim_disk::IoFault::Misdirected => {} sim_disk::IoFault::Stale => {} _ => {} } } };
}
