//! The faults that a scenario can enable, each with a name, and counters for them.
//!
//! The disks and the world define what *can* happen to an I/O or a host. This module defines which faults a scenario
//! can enable and what triggers them. *Timed* faults happen at intervals, somewhere in the cluster. *I/O faults* happen
//! to one I/O in a given number. The simulator counts how often each fault fires, because a campaign in which an
//! enabled fault never fired has not tested that fault.
//!
//! A `FaultWish` is what the scenario file states about a fault, with ranges. A `FaultPlan` is what one seed draws from
//! all wishes. A *rate* is a distance between two occurrences, so a smaller rate means more faults.

use crate::profile::ProfileName;
use crate::random::{RandomStream, Range};
use model::setup::HostSet;
use sim_disk::IoFault;
use std::fmt;

/// What triggers a fault. All but timed faults happen once in a given number of occasions.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Trigger {
    /// Time: the fault happens at intervals.
    Timed,
    /// An I/O is issued.
    Io,
    /// The host or daemon of an I/O in flight ends, so that the I/O becomes a ghost.
    Ghost,
    /// A client process does something, or receives a signal.
    Client,
}

/// All that is stated about one fault.
struct Row {
    id: &'static str,
    words: &'static str,
    trigger: Trigger,
    scope: Scope,
    needs: Needs,
    /// See [`Fault::usual_length`].
    lasts: Range,
}

/// The side of the fault model on which a fault is.
enum Scope {
    Within,
    Beyond,
    /// That of its [`IoFault`].
    OfDisk,
}

/// What a scenario must have for a fault to happen.
enum Needs {
    Nothing,
    Vms,
    Lvm,
    /// Compare-and-write leases.
    Caw,
}

/// Expands to the first expression, so that a column of a row can have a default.
macro_rules! first {
    ($first:expr $(, $other:expr)?) => {
        $first
    };
}

macro_rules! faults {
    ($(
        $(#[doc = $doc:literal])*
        $name:ident = $id:literal, $trigger:ident, $scope:ident $(, needs: $needs:ident)? $(, lasts: $lasts:expr)?;
    )*) => {
        /// A fault that a scenario can enable. `lasts` is the duration that the scenario states.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        pub enum Fault {
            $( $(#[doc = $doc])* $name, )*
        }

        impl Fault {
            pub const ALL: &'static [Fault] = &[ $( Fault::$name, )* ];
        }

        /// In the order of [`Fault::ALL`].
        static ROWS: [Row; Fault::COUNT] = [$(
            Row {
                id: $id,
                words: concat!($($doc),*).trim_ascii(),
                trigger: Trigger::$trigger,
                scope: Scope::$scope,
                needs: first!($(Needs::$needs,)? Needs::Nothing),
                lasts: first!($($lasts,)? Range::exactly(0)),
            },
        )*];
    };
}

// Each row has the variant, its name, its trigger and its scope. A fault that `needs` something, or that usually `lasts`
// some time, says so. `leaselab list` and `leaselab explain` print the comment above the row.
//
// The list is closed, because `Fault` is a released exhaustive enum: CONTRIBUTING.md says how to add a fault. Keep its
// order, too, in which the faults draw their random numbers.
faults! {
    /// An I/O takes `lasts`, which is longer than usual. If it is short enough, it does no harm.
    SlowIo = "slow-io", Io, OfDisk, lasts: Range::millis(200, 9_000);
    /// An I/O takes as long as its host's io_timeout: exactly, or up to `lasts` less or more.
    NearTimeout = "near-timeout", Io, OfDisk, lasts: Range::millis(0, 1_000);
    /// A write lands `lasts` after its issue and completes even later, so it has timed out by then.
    LateWrite = "late-write", Io, OfDisk, lasts: Range::secs(10, 200);
    /// An I/O takes effect soon, but completes `lasts` after its issue. The result of a read is stale by then.
    LateAnswer = "late-answer", Io, OfDisk, lasts: Range::secs(10, 200);
    /// An I/O fails without an effect.
    IoError = "io-error", Io, OfDisk;
    /// A write takes effect, but completes with an error.
    LostAnswer = "lost-answer", Io, OfDisk;
    /// An I/O transfers fewer bytes than requested.
    ShortIo = "short-io", Io, OfDisk;
    /// A read of many sectors samples them in two parts, the second one as late as `lasts` after its issue.
    SplitRead = "split-read", Io, OfDisk, lasts: Range::millis(50, 5_000);
    /// A write of a 4096-byte sector lands in two parts, the second one `lasts` later or never.
    Torn = "torn", Io, OfDisk, lasts: Range::millis(1, 30_000);
    /// The path of one host hangs for `lasts`.
    CutOne = "cut", Timed, Within, lasts: Range::secs(5, 200);
    /// The paths of all hosts hang for `lasts`.
    CutAll = "cut-all", Timed, Within, lasts: Range::secs(5, 200);
    /// The path of one host fails every I/O for `lasts`.
    PathFails = "path-fails", Timed, Within, lasts: Range::secs(5, 200);
    /// A host loses power, or its kernel panics. It boots after `lasts`.
    PowerLoss = "power-loss", Timed, Within, lasts: Range::secs(20, 300);
    /// A daemon is killed. It starts again after `lasts`, if its host still runs.
    DaemonKill = "kill-daemon", Timed, Within, lasts: Range::secs(1, 120);
    /// wdmd is killed.
    WdmdKill = "kill-wdmd", Timed, Within;
    /// One thread of a daemon does not run for `lasts`.
    TaskStall = "stall-task", Timed, Within, lasts: Range::secs(1, 180);
    /// A daemon does not run for `lasts`.
    DaemonStall = "stall-daemon", Timed, Within, lasts: Range::secs(1, 180);
    /// wdmd does not run for `lasts`.
    WdmdStall = "stall-wdmd", Timed, Within, lasts: Range::secs(1, 180);
    /// Nothing on a host runs for `lasts`, but its clock and its watchdog device continue.
    HostPause = "pause-host", Timed, Within, lasts: Range::secs(1, 200);
    /// The rate of a host's clock changes. It differs from true time by at most 200 ppm, or 50,000 ppm if the scenario
    /// leaves the fault model.
    Drift = "drift", Timed, Within;
    /// A host's wall clock is stepped.
    WallClockStep = "step-wall-clock", Timed, Within;
    /// An agent asks to leave a lockspace, which may be in use.
    Leave = "leave", Timed, Within;
    /// A write lands up to `lasts` after its host went down or its daemon was killed. All other such writes vanish.
    GhostLands = "ghost-lands", Ghost, Within, lasts: Range::secs(0, 200);
    /// A client closes its connection, but continues to use what it holds for `lasts`.
    HangUp = "hang-up", Client, Within, lasts: Range::secs(1, 200);
    /// A client exits while it waits for a reply.
    ExitMidRequest = "exit-mid-request", Client, Within;
    /// A client exits without releasing what it holds.
    ExitHolding = "exit-holding", Client, Within;
    /// A client ignores SIGTERM.
    IgnoreTerm = "ignore-term", Client, Within;
    /// A client survives SIGKILL for `lasts`, because it is in an uninterruptible sleep.
    SlowDeath = "slow-death", Client, Within, lasts: Range::secs(1, 120);
    /// A read returns old content, which has been overwritten since.
    StaleRead = "stale-read", Io, OfDisk;
    /// A write lands with one wrong bit.
    Rot = "rot", Io, OfDisk;
    /// A write lands in the wrong place.
    Misdirect = "misdirect", Io, OfDisk;
    /// A write lands in two parts, which may be split at any byte, even within a block of 512 bytes.
    TornInside = "torn-inside", Io, OfDisk, lasts: Range::millis(1, 30_000);
    /// From now on, a host reads and writes its own copy of the disk.
    SplitDisk = "split", Timed, Beyond;
    /// A disk reverts to the content that it had `lasts` ago.
    Rollback = "rollback", Timed, Beyond, lasts: Range::secs(1, 120);
    /// A host's clock jumps forward by `lasts`.
    ClockJump = "jump-clock", Timed, Beyond, lasts: Range::secs(1, 200);
    /// A host is paused for `lasts`, and its clock stops as well.
    ClockStop = "stop-clock", Timed, Beyond, lasts: Range::secs(1, 200);
    /// A sector of a lease is overwritten with zeros.
    Edit = "edit", Timed, Beyond;
    /// Every read of one host's sanlock fails for `lasts`. Its writes work, and so does the I/O of VMs and volumes.
    ReadsFail = "reads-fail", Timed, Within, lasts: Range::secs(5, 200);
    /// Every write of one host's sanlock fails for `lasts`. Its reads work, and so does the I/O of VMs and volumes.
    WritesFail = "writes-fail", Timed, Within, lasts: Range::secs(5, 200);
    /// A client sends bytes that are not a valid message, and continues to run.
    Garbage = "garbage", Client, Within;
    /// One bit of a record in use flips on the medium.
    Decay = "decay", Timed, Beyond;
    /// A resource is initialised again, in use or not.
    Init = "init", Timed, Beyond;
    /// One client process is stopped for `lasts`.
    ProcessStop = "stop-process", Timed, Within, lasts: Range::secs(1, 200);
    /// An administrator shuts a daemon down by force. It starts again `lasts` after its end.
    Shutdown = "shutdown", Timed, Within, lasts: Range::secs(1, 120);
    /// Something other than a client uses a lockspace for `lasts`, and an administrator declares this to the daemon.
    Used = "used", Timed, Within, lasts: Range::secs(1, 120);
    /// A host loses power and is reinstalled. It boots after `lasts` with another name.
    Reinstall = "reinstall", Timed, Within, lasts: Range::secs(20, 300);
    /// A write of a host that went down makes the 4096 bytes around it unreadable, including what other hosts wrote
    /// there.
    TornNeighbours = "torn-neighbours", Ghost, Beyond;
    /// The disks refuse all I/O of a host, including I/O in flight, until the host registers again after `lasts`.
    Revoke = "revoke", Timed, Within, lasts: Range::secs(5, 200);
    /// The manager of the VMs cannot reach one host for `lasts`.
    CutLink = "cut-link", Timed, Within, needs: Vms, lasts: Range::secs(5, 400);
    /// A person reports to the manager that a host was rebooted, whether or not this is true.
    Confirm = "confirm-rebooted", Timed, Within, needs: Vms;
    /// The process of a VM crashes.
    CrashVm = "crash-vm", Timed, Within, needs: Vms;
    /// A VM moves to another host. The last reply may be lost.
    MigrateVm = "migrate-vm", Timed, Within, needs: Vms, lasts: Range::secs(5, 30);
    /// A person suspends a VM, and resumes it after `lasts`.
    SuspendVm = "suspend-vm", Timed, Within, needs: Vms, lasts: Range::secs(5, 200);
    /// The messages between the manager and a host wait for `lasts`, and then arrive in order.
    DelayMessages = "delay-messages", Timed, Within, needs: Vms, lasts: Range::secs(5, 200);
    /// For `lasts`, the manager's orders reach a host, and nothing comes back.
    LoseAnswers = "lose-answers", Timed, Within, needs: Vms, lasts: Range::secs(5, 200);
    /// For `lasts`, each order of the manager reaches a host a second time, up to a minute later.
    RepeatOrders = "repeat-orders", Timed, Within, needs: Vms, lasts: Range::secs(5, 200);
    /// What a host reports to the manager at this moment arrives again after `lasts`.
    RepeatReport = "repeat-report", Timed, Within, needs: Vms, lasts: Range::secs(3_600, 3_600);
    /// A compare-and-write lands, but never completes, so its host aborts it.
    CawUnanswered = "caw-unanswered", Io, OfDisk, needs: Caw;
    /// A compare-and-write never reaches the disk, so its host aborts it.
    CawLost = "caw-lost", Io, OfDisk, needs: Caw;
    /// A compare-and-write times out, and its abort is lost. It reaches the disk up to 30 s later.
    CawLandsLate = "caw-lands-late", Io, OfDisk, needs: Caw;
    /// A host loses power, and another host marks it dead while it is off. It boots after `lasts`.
    Fence = "fence", Timed, Within, lasts: Range::secs(20, 300);
    /// lvmlockd is killed. Its volumes stay active. It starts again after `lasts`, if its host still runs.
    LvmlockdKill = "kill-lvmlockd", Timed, Within, needs: Lvm, lasts: Range::secs(1, 120);
    /// lvmlockd does not run for `lasts`.
    LvmlockdStall = "stall-lvmlockd", Timed, Within, needs: Lvm, lasts: Range::secs(1, 200);
    /// lvmlockd, sanlock and wdmd are killed, and wdmd's marker is removed. After `lasts`, all three start again, and
    /// so do the volume groups, even if volumes are active.
    ServicesReset = "reset-services", Timed, Beyond, needs: Lvm, lasts: Range::secs(1, 5);
    /// The disks forget their persistent reservations, as an array does at a power loss unless it keeps them. Every host
    /// can write again.
    KeysForgotten = "forget-keys", Timed, Beyond, needs: Lvm;
}

/// Earlier names of faults and commands, with the current ones.
const RENAMED: [(&str, &str); 16] = [
    ("mend", "restore-path"),
    ("cut-one", "cut"),
    ("daemon-kill", "kill-daemon"),
    ("wdmd-kill", "kill-wdmd"),
    ("task-stall", "stall-task"),
    ("daemon-stall", "stall-daemon"),
    ("wdmd-stall", "stall-wdmd"),
    ("host-pause", "pause-host"),
    ("wall-clock-step", "step-wall-clock"),
    ("clock-jump", "jump-clock"),
    ("clock-stop", "stop-clock"),
    ("process-stop", "stop-process"),
    ("split-disk", "split"),
    ("split-off", "split"),
    ("stop", "stop-process"),
    ("go-on", "resume-process"),
];

/// Returns the current name of a fault or a command that earlier versions called `old`. `None`: `old` is no such name.
pub(crate) fn current_name(old: &str) -> Option<&'static str> {
    RENAMED.iter().find(|(name, _)| *name == old).map(|(_, new)| *new)
}

impl Fault {
    pub const COUNT: usize = Fault::ALL.len();

    /// Returns the index in [`Fault::ALL`].
    #[inline]
    pub const fn index(self) -> usize {
        self as usize
    }

    /// Finds a fault by its name.
    pub fn named(id: &str) -> Option<Fault> {
        Fault::ALL.iter().copied().find(|fault| fault.id() == id)
    }

    /// Returns the name in scenarios, results and reports.
    pub const fn id(self) -> &'static str {
        ROWS[self.index()].id
    }

    /// Says what happens, in a sentence or two.
    pub const fn words(self) -> &'static str {
        ROWS[self.index()].words
    }

    #[inline]
    pub const fn trigger(self) -> Trigger {
        ROWS[self.index()].trigger
    }

    /// Returns whether the fault is beyond the fault model.
    pub const fn beyond(self) -> bool {
        match ROWS[self.index()].scope {
            Scope::Within => false,
            Scope::Beyond => true,
            Scope::OfDisk => self.io_faults()[0].assumption().is_some(),
        }
    }

    /// Returns what the fault makes of an I/O of sanlock, if it lasts as long as usual. Empty: it is no fault of I/O.
    #[doc(hidden)]
    pub const fn io_faults(self) -> &'static [IoFault] {
        match self {
            Fault::SlowIo => &[IoFault::Slow],
            Fault::NearTimeout | Fault::CutOne | Fault::CutAll => {
                &[IoFault::LateRead, IoFault::LateWrite, IoFault::LateAnswer]
            }
            Fault::LateWrite | Fault::CawLost => &[IoFault::LateWrite],
            Fault::LateAnswer => &[IoFault::LateRead, IoFault::LateAnswer],
            Fault::CawUnanswered => &[IoFault::LateAnswer],
            Fault::CawLandsLate => &[IoFault::AfterError],
            Fault::IoError | Fault::ReadsFail | Fault::WritesFail => &[IoFault::Refused],
            Fault::PathFails | Fault::Revoke => &[IoFault::Refused, IoFault::LostAnswer],
            Fault::LostAnswer => &[IoFault::LostAnswer],
            Fault::ShortIo => &[IoFault::Short],
            Fault::SplitRead => &[IoFault::SplitRead],
            Fault::Torn => &[IoFault::Torn],
            Fault::GhostLands => &[IoFault::Ghost],
            Fault::TornInside => &[IoFault::TornInside],
            Fault::Rot => &[IoFault::Rotten],
            Fault::Misdirect => &[IoFault::Misdirected],
            Fault::StaleRead => &[IoFault::Stale],
            _ => &[],
        }
    }

    /// Returns whether the fault needs virtual machines.
    pub const fn is_about_vms(self) -> bool {
        matches!(ROWS[self.index()].needs, Needs::Vms)
    }

    /// Returns whether the fault strikes the manager or its network.
    #[doc(hidden)]
    pub const fn needs_manager(self) -> bool {
        self.is_about_vms() && !matches!(self, Fault::CrashVm | Fault::MigrateVm | Fault::SuspendVm)
    }

    /// Returns whether the fault needs a volume group.
    pub const fn is_about_lvm(self) -> bool {
        matches!(ROWS[self.index()].needs, Needs::Lvm)
    }

    /// Returns whether the fault happens only to a compare-and-write.
    pub const fn is_about_caw(self) -> bool {
        matches!(ROWS[self.index()].needs, Needs::Caw)
    }

    /// Returns how long the fault lasts if the scenario does not state `lasts`, in microseconds. Zero for faults that
    /// have no duration.
    pub const fn usual_length(self) -> Range {
        ROWS[self.index()].lasts
    }

    /// Returns the default rate. For a timed fault, the microseconds between two occurrences. For any other fault, the
    /// number of occasions in which it happens once.
    pub const fn usual_rate(self) -> Range {
        match self.trigger() {
            Trigger::Timed => Range::secs(60, 600),
            Trigger::Io => Range::new(20, 400),
            Trigger::Ghost => Range::new(1, 4),
            Trigger::Client => Range::new(4, 40),
        }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.id())
    }
}

/// One value for each fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PerFault<T>([T; Fault::COUNT]);

impl<T: Copy> PerFault<T> {
    /// Returns a table in which each fault has `value`.
    pub const fn all(value: T) -> Self {
        PerFault([value; Fault::COUNT])
    }

    pub const fn get(&self, fault: Fault) -> T {
        self.0[fault.index()]
    }

    pub const fn set(&mut self, fault: Fault, value: T) {
        self.0[fault.index()] = value;
    }

    /// Returns all faults with their values, in the order of [`Fault::ALL`].
    pub fn iter(&self) -> impl Iterator<Item = (Fault, T)> + '_ {
        Fault::ALL.iter().map(|fault| (*fault, self.get(*fault)))
    }
}

/// How many times each fault has fired.
pub type Fired = PerFault<u64>;

impl Fired {
    pub const NONE: Fired = PerFault::all(0);

    /// Counts one more occurrence of the fault.
    #[inline]
    pub const fn count(&mut self, fault: Fault) {
        self.0[fault.index()] += 1;
    }

    /// Adds the counts of another run.
    pub fn add(&mut self, other: &Fired) {
        for (mine, theirs) in self.0.iter_mut().zip(&other.0) {
            *mine += theirs;
        }
    }
}

/// The parameters of a fault that a scenario enables.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FaultWish {
    /// For a timed fault, the microseconds between two occurrences. For any other fault, the number of occasions in
    /// which it happens once.
    pub rate: Range,
    /// The duration, in microseconds. Each [`Fault`] states what takes so long.
    pub lasts: Range,
    /// The hosts to which the fault may happen.
    pub hosts: HostSet,
    /// The only profile under which the fault happens. `None`: all. Only files of earlier versions state this.
    pub only: Option<ProfileName>,
}

/// How each seed selects its faults from those that the scenario enables.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mix {
    /// All seeds have all faults.
    Uniform,
    /// Each seed has a random subset, with random rates.
    Swarm,
    /// Even seeds are uniform, odd seeds have a random subset.
    Turns,
}

/// The faults of one seed, with their rates.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FaultPlan {
    /// `None`: the fault does not happen.
    pub on: PerFault<Option<PlannedFault>>,
}

/// The parameters of a fault that happens in this seed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PlannedFault {
    /// The mean rate, drawn from [`FaultWish::rate`].
    pub rate: u64,
    /// See [`FaultWish::lasts`].
    pub lasts: Range,
    /// See [`FaultWish::hosts`].
    pub hosts: HostSet,
}

impl FaultPlan {
    /// No faults.
    pub const CALM: FaultPlan = FaultPlan { on: PerFault::all(None) };

    /// Draws the faults of `seed` from those that the scenario enables, and the rate of each. In a swarm (see [`Mix`]),
    /// each fault is on in half of the seeds, and its drawn rate is divided by 3, kept or doubled. The result does not
    /// depend on the profile.
    #[inline]
    pub fn draw(wishes: &PerFault<Option<FaultWish>>, mix: Mix, seed: u64) -> FaultPlan {
        let mut dice = RandomStream::new(seed, "fault plan");
        let swarm = match mix {
            Mix::Uniform => false,
            Mix::Swarm => true,
            Mix::Turns => seed % 2 == 1,
        };
        let mut plan = FaultPlan::CALM;
        for (fault, wish) in wishes.iter() {
            // Draw three numbers for each fault, enabled or not. So enabling one fault does not change the rate of any
            // other.
            let is_in_swarm = dice.one_in(2);
            let (fraction, rate_variant) = (dice.bits32(), dice.below(3));
            let Some(wish) = wish else { continue };
            if swarm && !is_in_swarm {
                continue;
            }
            // `fraction`, in units of 2^-32, says where in its range the rate lies.
            let width = u128::from(wish.rate.high - wish.rate.low);
            let mut rate = wish.rate.low + ((width * u128::from(fraction)) >> 32) as u64;
            if let Some(is_high) = dice.hard_end() {
                rate = if is_high { wish.rate.high } else { wish.rate.low };
            }
            if swarm {
                // Some bugs only show if few faults happen often, and others only if many faults happen rarely.
                rate = match rate_variant {
                    0 => (rate / 3).max(1),
                    1 => rate,
                    _ => rate.saturating_mul(2),
                };
            }
            plan.on.set(fault, Some(PlannedFault { rate, lasts: wish.lasts, hosts: wish.hosts }));
        }
        plan
    }
}
