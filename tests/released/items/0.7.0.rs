//! Uses what a release has added to the library. `.ci/released-items` wrote this file, which must stay unchanged.
//!
//! If it does not compile, a change breaks programs. ARCHITECTURE.md says how to add to the library without that.

#![allow(warnings, clippy::all)]

const _: () = { use leaselab::Refusal; };
const _: () = { struct It<T>(T); impl<T> lease_core::numbers::Numbers for It<T> { fn time(self: &mut Self, _: &mut lease_core::numbers::Time) { loop {} } fn second(self: &mut Self, _: &mut lease_core::numbers::Second) { loop {} } fn stamp(self: &mut Self, _: lease_core::numbers::HostId, _: &mut lease_core::numbers::Stamp) { loop {} } fn generation(self: &mut Self, _: lease_core::numbers::HostId, _: &mut lease_core::numbers::Generation) { loop {} } fn lver(self: &mut Self, _: &mut lease_core::numbers::Lver) { loop {} } fn mbal(self: &mut Self, _: &mut lease_core::numbers::Mbal) { loop {} } fn bal(self: &mut Self, _: &mut lease_core::numbers::Mbal) { loop {} } fn refusal(self: &mut Self, _: &mut lease_core::Refusal) { loop {} } fn whole_leader(self: &mut Self, _: &mut lease_core::format::Leader) { loop {} } fn whole_block(self: &mut Self, _: &mut lease_core::format::HostBlock) { loop {} } } };
const _: () = { use leaselab::BallotRecord; };
const _: () = { fn f<'a>(it: &leaselab::BallotRecord<'a>) { if let leaselab::BallotRecord { version: a0, mbal: a1, bal: a2, vote: a3, is_released: a4, .. } = it { let _: *const u64 = a0; let _: *const u64 = a1; let _: *const u64 = a2; let _: *const Option<&'a str> = a3; let _: *const bool = a4; } } };
const _: () = { fn f<'a>(it: leaselab::BallotRecord<'a>) -> impl Send { it } };
const _: () = { fn f<'a>(it: leaselab::BallotRecord<'a>) -> impl Sync { it } };
const _: () = { fn f<'a>(it: leaselab::BallotRecord<'a>) -> impl Clone { it } };
const _: () = { fn f<'a>(it: leaselab::BallotRecord<'a>) -> impl Copy { it } };
const _: () = { fn f<'a>(it: leaselab::BallotRecord<'a>) -> impl PartialEq { it } };
const _: () = { fn f<'a>(it: leaselab::BallotRecord<'a>) -> impl Eq { it } };
const _: () = { fn f<'a>(it: leaselab::BallotRecord<'a>) -> impl std::fmt::Debug { it } };
const _: () = { use leaselab::Cluster; };
const _: () = { fn f(a0: &leaselab::Cluster<'_>) { let _: leaselab::View<'_> = <leaselab::Cluster<'_>>::view(a0); } };
const _: () = { fn f(a0: &leaselab::Cluster<'_>) { let _: std::time::Duration = <leaselab::Cluster<'_>>::elapsed(a0); } };
const _: () = { fn f(a0: &leaselab::Cluster<'_>) { let _: u64 = <leaselab::Cluster<'_>>::seed(a0); } };
const _: () = { fn f(a0: &leaselab::Cluster<'_>) { let _: scenarios::Trace = <leaselab::Cluster<'_>>::trace(a0); } };
const _: () = { fn f(a0: &mut leaselab::Cluster<'_>) { let _: Result<bool, leaselab::Error> = <leaselab::Cluster<'_>>::step(a0); } };
const _: () = { fn f(a0: &mut leaselab::Cluster<'_>, a1: std::time::Duration) { let _: Result<(), leaselab::Error> = <leaselab::Cluster<'_>>::run_for(a0, a1); } };
const _: () = { fn f(a0: &mut leaselab::Cluster<'_>, a1: std::time::Duration, a2: impl FnMut(&leaselab::View<'_>) -> bool) { let _: Result<(), leaselab::Error> = <leaselab::Cluster<'_>>::run_until(a0, a1, a2); } };
const _: () = { fn f(a0: &mut leaselab::Cluster<'_>) { let _: Result<(), leaselab::Error> = <leaselab::Cluster<'_>>::run_to_end(a0); } };
const _: () = { fn f(a0: &mut leaselab::Cluster<'_>, a1: &str) { let _: Result<(), leaselab::Error> = <leaselab::Cluster<'_>>::crash(a0, a1); } };
const _: () = { fn f(a0: &mut leaselab::Cluster<'_>, a1: &str) { let _: Result<(), leaselab::Error> = <leaselab::Cluster<'_>>::boot(a0, a1); } };
const _: () = { fn f(a0: &mut leaselab::Cluster<'_>, a1: &str) { let _: Result<(), leaselab::Error> = <leaselab::Cluster<'_>>::cut(a0, a1); } };
const _: () = { fn f(a0: &mut leaselab::Cluster<'_>, a1: &str) { let _: Result<(), leaselab::Error> = <leaselab::Cluster<'_>>::restore(a0, a1); } };
const _: () = { fn f(a0: &mut leaselab::Cluster<'_>, a1: &str, a2: &str) { let _: Result<leaselab::Reply, leaselab::Error> = <leaselab::Cluster<'_>>::acquire(a0, a1, a2); } };
const _: () = { fn f(a0: &mut leaselab::Cluster<'_>, a1: &str, a2: &str) { let _: Result<leaselab::Reply, leaselab::Error> = <leaselab::Cluster<'_>>::release(a0, a1, a2); } };
const _: () = { fn f(a0: &mut leaselab::Cluster<'_>, a1: &str, a2: &str) { let _: Result<leaselab::Request, leaselab::Error> = <leaselab::Cluster<'_>>::start_acquire(a0, a1, a2); } };
const _: () = { fn f(a0: &mut leaselab::Cluster<'_>, a1: &str, a2: &str) { let _: Result<leaselab::Request, leaselab::Error> = <leaselab::Cluster<'_>>::start_release(a0, a1, a2); } };
const _: () = { fn f(a0: &leaselab::Cluster<'_>, a1: leaselab::Request) { let _: Option<leaselab::Reply> = <leaselab::Cluster<'_>>::reply(a0, a1); } };
const _: () = { fn f(a0: &mut leaselab::Cluster<'_>, a1: leaselab::Request) { let _: Result<leaselab::Reply, leaselab::Error> = <leaselab::Cluster<'_>>::wait(a0, a1); } };
const _: () = { fn f() where leaselab::Cluster<'static>: std::fmt::Debug {} };
const _: () = { fn f(a0: &leaselab::Error) { let _: Option<u64> = <leaselab::Error>::seed(a0); } };
const _: () = { fn f(a0: &leaselab::Error) { let _: Option<&str> = <leaselab::Error>::invariant(a0); } };
const _: () = { fn f(a0: &leaselab::Error) { let _: Option<&scenarios::Trace> = <leaselab::Error>::trace(a0); } };
const _: () = { fn f(a0: &leaselab::Error) { let _: Option<&scenarios::Trace> = <leaselab::Error>::shrunk(a0); } };
const _: () = { fn f(a0: leaselab::Gate, a1: std::ops::Range<u64>) { let _: leaselab::Gate = <leaselab::Gate>::seeds(a0, a1); } };
const _: () = { fn f(a0: leaselab::Gate, a1: scenarios::ProfileName) { let _: leaselab::Gate = <leaselab::Gate>::profile(a0, a1); } };
const _: () = { fn f(a0: leaselab::Gate, a1: impl std::convert::Into<String>, a2: impl FnMut(&leaselab::View<'_>) -> bool + Clone + Send + Sync + 'static) { let _: leaselab::Gate = <leaselab::Gate>::invariant(a0, a1, a2); } };
const _: () = { use leaselab::HostRecord; };
const _: () = { fn f(it: &leaselab::HostRecord) { if let leaselab::HostRecord { generation: a0, timestamp: a1, .. } = it { let _: *const u64 = a0; let _: *const u64 = a1; } } };
const _: () = { fn f() where leaselab::HostRecord: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {} };
const _: () = { use leaselab::LeaderRecord; };
const _: () = { fn f<'a>(it: &leaselab::LeaderRecord<'a>) { if let leaselab::LeaderRecord { version: a0, owner: a1, generation: a2, .. } = it { let _: *const u64 = a0; let _: *const Option<&'a str> = a1; let _: *const u64 = a2; } } };
const _: () = { fn f<'a>(it: leaselab::LeaderRecord<'a>) -> impl Send { it } };
const _: () = { fn f<'a>(it: leaselab::LeaderRecord<'a>) -> impl Sync { it } };
const _: () = { fn f<'a>(it: leaselab::LeaderRecord<'a>) -> impl Clone { it } };
const _: () = { fn f<'a>(it: leaselab::LeaderRecord<'a>) -> impl Copy { it } };
const _: () = { fn f<'a>(it: leaselab::LeaderRecord<'a>) -> impl PartialEq { it } };
const _: () = { fn f<'a>(it: leaselab::LeaderRecord<'a>) -> impl Eq { it } };
const _: () = { fn f<'a>(it: leaselab::LeaderRecord<'a>) -> impl std::fmt::Debug { it } };
const _: () = { fn f(a0: leaselab::ModelCheck) { let _: leaselab::ModelCheck = <leaselab::ModelCheck>::prove(a0); } };
const _: () = { use leaselab::Reply; };
const _: () = { fn f(it: &leaselab::Reply) { if let leaselab::Reply::Granted { 0: a0, .. } = it { let _: *const u64 = a0; } } };
const _: () = { fn f(it: &leaselab::Reply) { if let leaselab::Reply::Refused { 0: a0, .. } = it { let _: *const lease_core::Refusal = a0; } } };
const _: () = { fn f(a0: leaselab::Reply) { let _: Option<u64> = <leaselab::Reply>::version(a0); } };
const _: () = { fn f(a0: leaselab::Reply) { let _: bool = <leaselab::Reply>::is_granted(a0); } };
const _: () = { fn f() where leaselab::Reply: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {} };
const _: () = { fn f(a0: &leaselab::Report) { let _: Option<&scenarios::Trace> = <leaselab::Report>::shrunk(a0); } };
const _: () = { use leaselab::Request; };
const _: () = { fn f() where leaselab::Request: Clone + Copy + Eq + PartialEq + Send + Sync + std::fmt::Debug {} };
const _: () = { use leaselab::Sim; };
const _: () = { fn f(a0: impl std::convert::Into<leaselab::Source>) { let _: leaselab::Sim = <leaselab::Sim>::new(a0); } };
const _: () = { fn f(a0: leaselab::Sim, a1: u64) { let _: leaselab::Sim = <leaselab::Sim>::seed(a0, a1); } };
const _: () = { fn f(a0: leaselab::Sim, a1: std::ops::Range<u64>) { let _: leaselab::Sim = <leaselab::Sim>::seeds(a0, a1); } };
const _: () = { fn f(a0: leaselab::Sim, a1: scenarios::ProfileName) { let _: leaselab::Sim = <leaselab::Sim>::profile(a0, a1); } };
const _: () = { fn f(a0: leaselab::Sim, a1: impl std::convert::Into<String>) { let _: leaselab::Sim = <leaselab::Sim>::set(a0, a1); } };
const _: () = { fn f(a0: leaselab::Sim, a1: impl std::convert::Into<String>, a2: impl FnMut(&leaselab::View<'_>) -> bool + Clone + Send + Sync + 'static) { let _: leaselab::Sim = <leaselab::Sim>::invariant(a0, a1, a2); } };
const _: () = { fn f(a0: leaselab::Sim) { let _: leaselab::Sim = <leaselab::Sim>::without_trace_files(a0); } };
const _: () = { fn f(a0: &leaselab::Sim, a1: impl FnMut(&mut leaselab::Cluster<'_>) -> Result<(), leaselab::Error>) { let _: Result<(), leaselab::Error> = <leaselab::Sim>::run(a0, a1); } };
const _: () = { fn f() where leaselab::Sim: Clone + Send + Sync + std::fmt::Debug {} };
const _: () = { use leaselab::View; };
const _: () = { fn f<'a>(a0: &leaselab::View<'a>) { let _: std::time::Duration = <leaselab::View<'a>>::elapsed(a0); } };
const _: () = { fn f<'a>(a0: &leaselab::View<'a>) { let _: Vec<&'a str> = <leaselab::View<'a>>::hosts(a0); } };
const _: () = { fn f<'a>(a0: &leaselab::View<'a>) { let _: Vec<String> = <leaselab::View<'a>>::leases(a0); } };
const _: () = { fn f<'a>(a0: &leaselab::View<'a>, a1: &str) { let _: bool = <leaselab::View<'a>>::is_up(a0, a1); } };
const _: () = { fn f<'a>(a0: &leaselab::View<'a>, a1: &str) { let _: bool = <leaselab::View<'a>>::has_joined(a0, a1); } };
const _: () = { fn f<'a>(a0: &leaselab::View<'a>) { let _: bool = <leaselab::View<'a>>::all_joined(a0); } };
const _: () = { fn f<'a>(a0: &leaselab::View<'a>, a1: &str) { let _: Vec<&'a str> = <leaselab::View<'a>>::owners(a0, a1); } };
const _: () = { fn f<'a>(a0: &leaselab::View<'a>, a1: &str) { let _: Vec<&'a str> = <leaselab::View<'a>>::sharers(a0, a1); } };
const _: () = { fn f<'a>(a0: &leaselab::View<'a>, a1: &str) { let _: Option<leaselab::LeaderRecord<'a>> = <leaselab::View<'a>>::leader(a0, a1); } };
const _: () = { fn f<'a>(a0: &leaselab::View<'a>, a1: &str, a2: &str) { let _: Option<leaselab::BallotRecord<'a>> = <leaselab::View<'a>>::ballot(a0, a1, a2); } };
const _: () = { fn f<'a>(a0: &leaselab::View<'a>, a1: &str, a2: &str) { let _: Option<leaselab::HostRecord> = <leaselab::View<'a>>::host_record(a0, a1, a2); } };
const _: () = { fn f<'a>(it: leaselab::View<'a>) -> impl Send { it } };
const _: () = { fn f<'a>(it: leaselab::View<'a>) -> impl Sync { it } };
const _: () = { fn f<'a>(it: leaselab::View<'a>) -> impl Clone { it } };
const _: () = { fn f<'a>(it: leaselab::View<'a>) -> impl Copy { it } };
const _: () = { fn f() where leaselab::View<'static>: std::fmt::Debug {} };
const _: () = { const fn f(a0: model::history::Symptom) { std::mem::forget::<&'static str>(<model::history::Symptom>::id(a0)); } };
const _: () = { fn f(a0: &str) { let _: Option<model::history::Symptom> = <model::history::Symptom>::from_id(a0); } };
const _: () = { fn f<'de>(it: reports::results::Expectation) -> impl serde::de::Deserialize<'de> { it } };
const _: () = { use scenarios::AcceptedRuns; };
const _: () = { fn f(it: &scenarios::AcceptedRuns) { if let scenarios::AcceptedRuns { runs: a0, split_brains: a1, unnamed: a2, .. } = it { let _: *const u64 = a0; let _: *const u64 = a1; let _: *const Option<(u64, String)> = a2; } } };
const _: () = { fn f<'de>(it: scenarios::AcceptedRuns) -> impl serde::de::Deserialize<'de> { it } };
const _: () = { fn f() where scenarios::AcceptedRuns: Clone + Default + Eq + PartialEq + Send + Sync + serde::ser::Serialize + std::fmt::Debug {} };
const _: () = { fn f(it: &scenarios::Tested) { if let scenarios::Tested { accepted: a0, .. } = it { let _: *const Option<scenarios::AcceptedRuns> = a0; } } };
const _: () = { use leaselab::Trace; };

// The feature `mutants` adds fields, which are not promised.
#[cfg(not(feature = "mutants"))]
mod exhaustive {
    const _: () = { fn f(it: &leaselab::Reply) { match *it { leaselab::Reply::Granted(_) => {} leaselab::Reply::Released => {} leaselab::Reply::Refused(_) => {} leaselab::Reply::Lost => {} leaselab::Reply::NotSent => {} _ => {} } } };
}
