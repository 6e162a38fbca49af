//! The times of the machines' manager, the host agent and the network that no scenario sets. The parser, the simulator
//! and the formulas for downtimes share them. Durations are in microseconds.

use crate::random::Range;

pub const SECOND: u64 = 1_000_000;
/// How often a guest writes, and how often the agent checks a storage domain.
pub const PERIOD: u64 = 10 * SECOND;
/// How long the network takes to report that a host is off.
pub const NO_ROUTE: u64 = 3 * SECOND;
/// From the manager's order until the process of a machine asks for its lease.
pub const VM_START: Range = Range::secs(1, 3);
/// From the command over SSH until the agent answers.
pub const AGENT_START: Range = Range::secs(1, 30);
/// DelayResetPerVmInSeconds: how much longer a host may be silent for each machine on it.
pub const GRACE_PER_VM: u64 = SECOND / 2;
/// After this many more failed polls, the manager tries again to start the machines of a silent host elsewhere.
pub const NEXT_TRY: u64 = 101;
/// DelayResetForSpmInSeconds: how much longer the host of the pool manager may be silent.
pub const GRACE_OF_SPM: u64 = 20 * SECOND;
/// The score of a host of the hosted engine on which nothing is wrong.
pub const BASE_SCORE: u64 = 3_400;
/// How long an LVM command works before it uses a lock. The ghost writes of a host that was reset have ended by then.
pub const LVM_WORK: Range = Range::millis(1_000, 1_500);
