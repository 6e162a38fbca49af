//! Programs outside this process that take the place of the engine and of wdmd: a real sanlock.
//!
//! Their state cannot be copied or compared. So the simulator, a replay and the shrinker can use them, but no search.
//!
//! This file has only the interface that the world calls. The crate `real` implements it. The world passes a
//! [`Stimulus`] to the programs of a host, and carries out the [`Effect`]s that they return.

use crate::action::Part;
use crate::event::Ping;
use crate::setup::{Host, HostSet, HostSetup, Setup};
use lease_core::api::{ClientId, Holding, Input, LsId, Order, Output, WatchdogMessage};
use lease_core::format::LeaseFormat;
use lease_core::numbers::{Second, Time};
use lease_core::profile::{Config, Formats};
use std::fmt;
use std::sync::Arc;

/// What stands between the names of two builds.
pub const BETWEEN_BUILDS: &str = " + ";

/// A build of sanlock and wdmd, or one for each release that the hosts of a run have.
pub trait Programs: Send + Sync {
    /// The version and a checksum, as a trace states them. Several builds have [`BETWEEN_BUILDS`] between them.
    fn name(&self) -> &str;

    /// Returns why these programs cannot run a host with this setup. `None`: they can.
    fn lacks(&self, host: &HostSetup) -> Option<String>;

    /// Returns a host on which nothing runs yet. `seed` decides when its wdmd tests.
    fn boot(&self, host: Host, seed: u64) -> Box<dyn ExternalHost>;

    /// Like [`Programs::boot`], on a host that sees each disk as the device with its index. Other disks are files.
    fn boot_with(&self, host: Host, seed: u64, _devices: &[Device]) -> Box<dyn ExternalHost> {
        self.boot(host, seed)
    }

    /// Returns the newest formats that these programs can use.
    fn formats(&self) -> Formats {
        Formats::Sanlock3
    }

    /// Whether there is a build whose newest formats are these. Of several builds, a host runs the one that has the
    /// formats of its profile.
    fn has_build_with(&self, formats: Formats) -> bool {
        self.formats() == formats
    }

    /// Like [`Programs::lacks`], for a host of this world, whose areas the programs must know, too.
    fn lacks_in(&self, world: &Setup, host: Host) -> Option<String> {
        self.lacks(&world.hosts[usize::from(host.0)])
    }

    /// Returns the stack and the log of the program whose failure, described as `what`, has ended this thread's last run.
    #[doc(hidden)]
    fn crash_report(&self, _what: &str) -> Option<String> {
        None
    }
}

/// What a disk is to the programs of a host.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Device {
    /// A plain file, which has no compare-and-write.
    File,
    /// A SCSI disk. sanlock 5.1.1 cannot write a dead mark on it by compare-and-write.
    ScsiDisk { sector_size: u32 },
    /// A linear logical volume on a SCSI disk, as LVM has it.
    LogicalVolume { sector_size: u32 },
}

impl Device {
    /// Returns the device on which leases of this format lie.
    pub const fn for_format(format: LeaseFormat, sector_size: u32) -> Device {
        if format.is_caw() { Device::LogicalVolume { sector_size } } else { Device::File }
    }

    /// Returns the device for each disk of a world.
    pub fn all_of(world: &Setup) -> Vec<Device> {
        let mut devices = vec![Device::File; world.disks.len()];
        let format_of = |lockspace: u8| world.lockspaces[usize::from(lockspace)].format;
        let lockspaces = world.lockspaces.iter().map(|lockspace| (lockspace.place, lockspace.format));
        let resources = world.resources.iter().map(|resource| (resource.place, format_of(resource.lockspace.0)));
        for (place, format) in lockspaces.chain(resources).filter(|(_, format)| format.is_caw()) {
            let disk = usize::from(place.disk.0);
            devices[disk] = Device::for_format(format, world.disks[disk].sector_size);
        }
        devices
    }
}

/// A reference to [`Programs`]. Two references are equal if their programs have the same name.
#[derive(Clone)]
pub struct External(pub Arc<dyn Programs>);

impl External {
    /// Returns programs of which only the name is known, as after reading a trace. A world cannot boot them.
    pub fn named(name: &str) -> External {
        External(Arc::new(NameOnly(name.to_owned())))
    }

    /// Returns the version of sanlock: the first word of [`Programs::name`].
    pub fn version(&self) -> &str {
        self.0.name().split(' ').next().unwrap_or_default()
    }

    /// Returns the versions of all builds, within a sentence: "5.1.1", or "5.1.1 and 3.8.5".
    pub fn versions(&self) -> String {
        let builds = self.0.name().split(BETWEEN_BUILDS);
        builds.filter_map(|name| name.split(' ').next()).collect::<Vec<_>>().join(" and ")
    }
}

/// Programs of which only the name is known. They cannot run a host.
struct NameOnly(String);

impl Programs for NameOnly {
    fn name(&self) -> &str {
        &self.0
    }

    fn lacks(&self, _: &HostSetup) -> Option<String> {
        Some(format!("sanlock {} was not given", self.0))
    }

    fn boot(&self, _: Host, _: u64) -> Box<dyn ExternalHost> {
        panic!("sanlock {} was not given", self.0)
    }
}

impl PartialEq for External {
    fn eq(&self, other: &External) -> bool {
        self.0.name() == other.0.name()
    }
}

impl Eq for External {}

impl fmt::Debug for External {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.name())
    }
}

/// The hosts of a world that run external programs.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ExternalSetup {
    pub programs: External,
    pub hosts: HostSet,
    /// The seed of the run, for [`Programs::boot`].
    pub seed: u64,
    /// What each disk is to the programs.
    pub devices: Vec<Device>,
}

/// The programs of one host, from its boot until it goes down.
pub trait ExternalHost: Send {
    /// Delivers the stimulus at the host's time `now`, and lets each thread outside the `stalled` parts run until it
    /// has to wait. Returns the effects in order.
    ///
    /// # Panics
    ///
    /// If a program crashes or hangs. That becomes a verdict, like a failed assertion of the engine.
    fn handle(&mut self, now: Time, stimulus: Stimulus, stalled: &[Part]) -> Vec<Effect>;

    /// Like [`ExternalHost::handle`] with an [`Input::Request`] that a client has sent on its registered connection:
    /// see [`Engine::ask_on_registered`](lease_core::Engine::ask_on_registered). By default, the connection makes no
    /// difference.
    fn ask_on_registered(&mut self, now: Time, request: Input, _is_closed: bool, stalled: &[Part]) -> Vec<Effect> {
        self.handle(now, Stimulus::Input(request), stalled)
    }

    /// Chooses the build with these formats for the programs that start from now on, if there are several builds.
    fn install(&mut self, _formats: Formats) {}

    /// Whether wdmd has the watchdog device open although a lockspace has expired of which it has heard too late.
    #[doc(hidden)]
    fn holds_device_after_expiry(&self, _now: Time) -> bool {
        false
    }

    /// Runs `sanlock` with these arguments. Returns its exit status and output. `None`: the daemon does not answer.
    fn run_client(&mut self, now: Time, arguments: &[&str]) -> Option<(i32, String)>;
}

/// Something that the world does to the programs of a host.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Stimulus {
    StartWdmd,
    KillWdmd,
    /// The timer of wdmd ends.
    WakeWdmd,
    StartDaemon(Config),
    KillDaemon,
    /// The daemon receives an input, as the engine would.
    Input(Input),
    /// The host's wall clock is stepped.
    StepWallClock,
    /// A part is no longer stalled.
    Resume,
    /// The marker of a killed wdmd is removed, and a new wdmd starts.
    RestartWdmd,
}

/// Something that the programs of a host have done.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Effect {
    Output(Output),
    /// A compare-and-write, or its abort.
    Order(Order),
    /// What the daemon says that its clients hold, after one of its tasks has written to a disk and is idle again.
    Holdings(Vec<(ClientId, Holding)>),
    WdmdReceived {
        lockspace: LsId,
        message: WatchdogMessage,
    },
    /// wdmd has tested its clients. `failing`: the earliest expiry of a client that fails the test.
    Tested {
        failing: Option<Second>,
    },
    /// wdmd sleeps until this time on the host's clock.
    WdmdWaits(Time),
    /// The watchdog device counts this many seconds from now.
    Pinged {
        by: Ping,
        seconds: u64,
    },
    /// The watchdog device no longer counts.
    Disarmed,
}
