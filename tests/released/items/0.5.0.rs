//! Uses what a release has added to the library. `.ci/released-items` wrote this file, which must stay unchanged.
//!
//! If it does not compile, a change breaks programs. ARCHITECTURE.md says how to add to the library without that.

#![allow(warnings, clippy::all)]

const _: () = { const fn f(a0: lease_core::format::Geometry) { std::mem::forget::<u64>(<lease_core::format::Geometry>::leader_offset(a0)); } };
const _: () = { fn f() { let _: &'static [&'static str] = <lease_core::profile::Profile>::DECISIONS; } };
const _: () = { use model::Remark; };
const _: () = { fn f<'a>(it: &model::Remark<'a>) { if let model::Remark::Healing { 0: a0, .. } = it { let _: *const model::Instant = a0; } } };
const _: () = { fn f<'a>(it: &model::Remark<'a>) { if let model::Remark::StoppedOnPurpose { 0: a0, 1: a1, .. } = it { let _: *const model::Instant = a0; let _: *const model::setup::Process = a1; } } };
const _: () = { fn f<'a>(it: &model::Remark<'a>) { if let model::Remark::Excused { 0: a0, .. } = it { let _: *const &'a model::excuse::Excused = a0; } } };
const _: () = { fn f<'a>(it: model::Remark<'a>) -> impl Clone { it } };
const _: () = { fn f<'a>(it: model::Remark<'a>) -> impl Copy { it } };
const _: () = { fn f<'a>(it: model::Remark<'a>) -> impl std::fmt::Debug { it } };
const _: () = { struct It<T>(T); impl<T> model::Sink for It<T> { fn event(self: &mut Self, _: model::Instant, _: &model::Event) { loop {} } fn happening(self: &mut Self, _: model::Instant, _: &model::Event) { loop {} } fn notice(self: &mut Self, _: model::Notice) { loop {} } fn healing(self: &mut Self, _: model::Instant) { loop {} } fn remark(self: &mut Self, _: model::Remark<'_>) { loop {} } fn stopped_on_purpose(self: &mut Self, _: model::Instant, _: model::setup::Process) { loop {} } fn excused(self: &mut Self, _: &model::excuse::Excused) { loop {} } } };
const _: () = { struct It<T>(T); impl<T> model::external::ExternalHost for It<T> where Self: Send { fn handle(self: &mut Self, _: lease_core::numbers::Time, _: model::external::Stimulus, _: &[model::action::Part]) -> Vec<model::external::Effect> { loop {} } fn ask_on_registered(self: &mut Self, _: lease_core::numbers::Time, _: lease_core::api::Input, _: bool, _: &[model::action::Part]) -> Vec<model::external::Effect> { loop {} } fn install(self: &mut Self, _: lease_core::profile::Formats) { loop {} } fn holds_device_after_expiry(self: &Self, _: lease_core::numbers::Time) -> bool { loop {} } fn run_client(self: &mut Self, _: lease_core::numbers::Time, _: &[&str]) -> Option<(i32, String)> { loop {} } } };
const _: () = { use reports::junit::results_with; };
const _: () = { fn f(a0: &[reports::results::CheckResult], a1: &[Option<String>], a2: &[reports::tested::TestedIn]) { let _: String = reports::junit::results_with(a0, a1, a2); } };
const _: () = { use reports::results::Breach; };
const _: () = { fn f(it: &reports::results::Breach) { let _: *const reports::results::ViolatedProperty = it; } };
const _: () = { use reports::results::Word; };
const _: () = { fn f(a0: &reports::results::CheckResult) { let _: bool = <reports::results::CheckResult>::has_own_failure(a0); } };
const _: () = { fn f(a0: reports::results::CheckResult, a1: &scenarios::Scenario, a2: &scenarios::Tested) { let _: reports::results::CheckResult = <reports::results::CheckResult>::doubted(a0, a1, a2); } };
const _: () = { use reports::results::Standing; };
const _: () = { fn f<'a>(it: &reports::results::Found<'a>) { let _: *const reports::results::CampaignEvidence<'a> = it; } };
const _: () = { fn f(it: &reports::results::Judged) { let _: *const reports::results::CheckResult = it; } };
const _: () = { use reports::results::Silent; };
const _: () = { fn f(it: &reports::results::Silent) { let _: *const reports::results::UnfiredFault = it; } };
const _: () = { fn f(a0: &reports::results::ViolatedProperty) { let _: bool = <reports::results::ViolatedProperty>::is_own_failure(a0); } };
const _: () = { use reports::results::rare_branches; };
const _: () = { fn f(a0: &[reports::results::CheckResult]) { let _: Vec<(&'static str, u64)> = reports::results::rare_branches(a0); } };
const _: () = { use reports::table::rare; };
const _: () = { fn f(a0: &[reports::results::CheckResult]) { let _: String = reports::table::rare(a0); } };
const _: () = { use reports::tested::TestedIn; };
const _: () = { fn f(it: &reports::tested::TestedIn) { if let reports::tested::TestedIn { tested: a0, warnings: a1, .. } = it { let _: *const scenarios::Tested = a0; let _: *const Vec<String> = a1; } } };
const _: () = { fn f<'de>(it: reports::tested::TestedIn) -> impl serde::de::Deserialize<'de> { it } };
const _: () = { fn f() where reports::tested::TestedIn: Clone + Default + Eq + PartialEq + Send + Sync + serde::ser::Serialize + std::fmt::Debug {} };
const _: () = { use scenarios::Tested; };
const _: () = { fn f<'de>(it: scenarios::Tested) -> impl serde::de::Deserialize<'de> { it } };
const _: () = { fn f() where scenarios::Tested: Clone + Default + Eq + PartialEq + Send + Sync + serde::ser::Serialize + std::fmt::Debug {} };
const _: () = { use sim_disk::BadPiece; };
const _: () = { fn f(it: &sim_disk::BadPiece) { if let sim_disk::BadPiece { offset: a0, length: a1, size: a2, .. } = it { let _: *const u64 = a0; let _: *const u64 = a1; let _: *const u64 = a2; } } };
const _: () = { fn f() where sim_disk::BadPiece: Clone + Copy + Eq + PartialEq + std::error::Error + std::fmt::Debug + std::fmt::Display + std::hash::Hash {} };
const _: () = { fn f(a0: &mut sim_disk::Disk, a1: usize) { let _: Result<(), sim_disk::Illegal> = <sim_disk::Disk>::unsplit(a0, a1); } };
const _: () = { fn f(a0: &mut sim_disk::Disk, a1: sim_disk::SnapshotId) { let _: Result<(), sim_disk::Illegal> = <sim_disk::Disk>::drop_snapshot(a0, a1); } };
const _: () = { fn f(a0: &sim_disk::Disk, a1: sim_disk::IoId, a2: u16) { let _: Result<(), sim_disk::Illegal> = <sim_disk::Disk>::may_abandon(a0, a1, a2); } };
const _: () = { fn f(a0: &mut sim_disk::Disk, a1: sim_disk::IoId, a2: u16) { let _: Result<sim_disk::Completion, sim_disk::Illegal> = <sim_disk::Disk>::abandon(a0, a1, a2); } };
const _: () = { fn f(a0: &sim_disk::Platter, a1: u64, a2: u64, a3: impl FnMut(u32, &sim_disk::Bytes)) { <sim_disk::Platter>::for_each_run(a0, a1, a2, a3); } };
const _: () = { fn f<P: std::convert::AsRef<[u8]>>(a0: u32, a1: u64, a2: impl std::iter::IntoIterator<Item = (u64, P)>) { let _: Result<sim_disk::Platter, sim_disk::BadPiece> = <sim_disk::Platter>::from_pieces(a0, a1, a2); } };

// The feature `mutants` adds fields, which are not promised.
#[cfg(not(feature = "mutants"))]
mod exhaustive {
    const _: () = { fn f<'a>(it: &model::Remark<'a>) { match *it { model::Remark::Healing(_) => {} model::Remark::StoppedOnPurpose(_, _) => {} model::Remark::Excused(_) => {} _ => {} } } };
    const _: () = { fn f(it: &reports::results::Word) { match *it { reports::results::Word::Holds => {} reports::results::Word::Violated => {} reports::results::Word::NotExercised => {} reports::results::Word::Undecided => {} } } };
    const _: () = { fn f(it: &reports::results::Standing) { match *it { reports::results::Standing::Expected => {} reports::results::Standing::Undecided => {} reports::results::Standing::Unexpected => {} } } };
    const _: () = { fn f(it: &sim_disk::BadPiece) { match *it { sim_disk::BadPiece { offset: _, length: _, size: _ } => {} } } };
}
