//! A build of the real sanlock and wdmd that is ready to run on simulated hosts, and the settings that it can have. The
//! programs run in a sandbox of namespaces, with a preloaded library that passes their calls to a simulated kernel.

use crate::abilities;
use crate::host::RealHost;
use crate::journal::{Journal, JournalledKernel};
use crate::system::call::DeviceKind;
use crate::system::equipment::PRODUCT_UUID;
use crate::system::kernel::Kernel;
use crate::system::notes::{Failure, Note};
use crate::system::programs::{self, Program};
use crate::system::sandbox::Sandbox;
use lease_core::format::LeaseFormat;
use lease_core::profile::{Formats, Parameters, Profile};
use model::external::{BETWEEN_BUILDS, Device, External, ExternalHost, Programs};
use model::setup::{Host, HostSetup, Setup, WdmdProfile};
use std::cell::RefCell;
use std::path::Path;
use std::sync::Arc;

/// The preloaded library, which the build script has compiled.
const LIBRARY: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/preload.so"));
/// The oldest version of sanlock that is supported.
const OLDEST: [u32; 3] = [3, 8, 5];

thread_local! {
    /// The failure that has last ended a run of this thread.
    static LAST_FAILURE: RefCell<Option<Failure>> = const { RefCell::new(None) };
}

/// Ends a run with a panic, whose text becomes the verdict. Keeps the failure for [`Sanlock::crash_report`].
pub(crate) fn end_run(failure: Failure) -> ! {
    let text = failure.to_string();
    LAST_FAILURE.set(Some(failure));
    panic!("{text}")
}

/// A build of sanlock and wdmd in its sandbox.
#[derive(Clone, Debug)]
pub struct Sanlock {
    /// The version of sanlock and a checksum of both programs and their own libraries.
    name: String,
    /// Whether sanlock.conf can set the timeout of the watchdog.
    sets_watchdog: bool,
    formats: Formats,
    /// Whether it has the resource index.
    pub(crate) has_index: bool,
    /// The build that hosts with the formats of sanlock 3 run in its place: see [`Sanlock::beside`].
    pub(crate) older: Option<Box<Sanlock>>,
    sandbox: Arc<Sandbox>,
    /// Collects the script of a reproducer. `None` unless a run is being exported.
    pub(crate) journal: Option<Journal>,
}

impl Sanlock {
    /// Makes the sandbox, and checks that both programs run in it and that sanlock is new enough. If `wdmd` is `None`,
    /// takes the wdmd near `sanlock`, or else the installed wdmd. The build is named by its version and a checksum of
    /// both programs and their own libraries.
    ///
    /// # Errors
    ///
    /// One line for the user: a program is missing, too old or does not start, or there are no namespaces.
    pub fn open(sanlock: &Path, wdmd: Option<&Path>) -> Result<Sanlock, String> {
        let build = programs::find(sanlock, wdmd)?;
        let mut checksum = 0;
        // The libraries of the system are no part of a build.
        let libraries = build.iter().filter(|(name, _)| !["sanlock", "wdmd"].contains(&name.as_str()));
        for file in [&build["sanlock"], &build["wdmd"]].into_iter().chain(libraries.map(|(_, file)| file)) {
            let bytes = std::fs::read(file).map_err(|error| format!("cannot read {}: {error}", file.display()))?;
            checksum = crc32c::crc32c_append(checksum, &bytes);
        }
        let sandbox = Arc::new(Sandbox::new(&build, LIBRARY)?);
        let error_about = |program: Program, found: &str| {
            let (name, file) = (program.name(), build[program.name()].display());
            format!("{file}: expected {name} 3.8.5 or newer, linked dynamically, found: {found}")
        };
        let output_of = |program, word| {
            first_output_line(&sandbox, program, word).map_err(|Failure(_, why, _)| error_about(program, &why))
        };
        let text = output_of(Program::Sanlock, "version")?;
        // A text that is no version becomes the empty list, which is older than any.
        let version = text.split('.').map(str::parse).collect::<Result<Vec<u32>, _>>().unwrap_or_default();
        if version[..] < OLDEST[..] {
            return Err(error_about(Program::Sanlock, &format!("{text:?} as its version")));
        }
        match output_of(Program::Wdmd, "--version")? {
            line if line.starts_with("wdmd") => {}
            line => return Err(error_about(Program::Wdmd, &format!("{line:?} as its version"))),
        }
        let name = format!("{text} {checksum:08x}");
        // If the daemon fails here, the runs will show that.
        let sets_watchdog = abilities::sets_watchdog(&sandbox).unwrap_or(false);
        let formats = abilities::formats(&sandbox).unwrap_or(Formats::Sanlock3);
        // sanlock 5 has dropped the index. In an older build, one that does not work is a bug, which runs must show.
        let has_index = formats == Formats::Sanlock3 || abilities::has_index(&sandbox).unwrap_or(true);
        Ok(Sanlock { name, sets_watchdog, formats, has_index, older: None, sandbox, journal: None })
    }

    /// Joins a build of sanlock 3 and one of sanlock 5, in any order. Each host of a run then has the one with the
    /// formats of its profile. Drills use the newer one.
    ///
    /// # Errors
    ///
    /// One line for the user, if two builds have the same formats.
    pub fn beside(self, other: Sanlock) -> Result<Sanlock, String> {
        if other.older.is_some() || self.has_build_with(other.formats) {
            let (one, other) = (self.external().versions(), other.external().versions());
            return Err(format!("--sanlock: expected one sanlock 3 and one sanlock 5, found {one} and {other}"));
        }
        let (newer, older) = if self.formats > other.formats { (self, other) } else { (other, self) };
        let name = [&*newer.name, &*older.name].join(BETWEEN_BUILDS);
        Ok(Sanlock { name, older: Some(Box::new(older)), ..newer })
    }

    /// Whether the build has the resource index.
    pub const fn has_index(&self) -> bool {
        self.has_index
    }

    /// Returns the build that a host with these settings runs.
    fn build_of(&self, host: &HostSetup) -> &Sanlock {
        self.older.as_deref().filter(|older| older.formats == host.config.profile.formats).unwrap_or(self)
    }

    /// Returns the lines that help to find the cause of a crash or an endless loop: the report of a sanitizer, the stack
    /// and the end of the program's log. `what` is the text of the verdict. `None`: no program has failed with this text
    /// in the calling thread's last run that ended so, or it has left nothing.
    pub fn crash_report(what: &str) -> Option<String> {
        LAST_FAILURE.with_borrow(|last| last.as_ref().filter(|failure| failure.to_string() == what)?.report())
    }

    /// Returns a kernel on which no program runs yet.
    pub(crate) fn kernel(&self) -> Kernel {
        Kernel::new(Arc::clone(&self.sandbox))
    }

    /// Returns the handle with which a simulated world runs these programs in place of the engine.
    pub fn external(&self) -> External {
        External(Arc::new(self.clone()))
    }
}

/// Runs a program with the argument `word` on a new kernel, and returns the first line that it prints. Empty: it prints
/// nothing.
fn first_output_line(sandbox: &Arc<Sandbox>, program: Program, word: &str) -> Result<String, Failure> {
    let mut kernel = Kernel::new(Arc::clone(sandbox));
    kernel.start(program, &[word])?;
    kernel.run_one_thread(&|_| true)?;
    let printed = |(_, note)| if let Note::Printed(line) = note { Some(line) } else { None };
    Ok(kernel.notes.into_iter().find_map(printed).unwrap_or_default())
}

impl DeviceKind {
    /// Returns the kind and the sector size of a block device. `None`: the device is a plain file.
    pub(crate) fn of(device: Device) -> Option<(DeviceKind, u32)> {
        match device {
            Device::ScsiDisk { sector_size } => Some((DeviceKind::Scsi, sector_size)),
            Device::LogicalVolume { sector_size } => Some((DeviceKind::Volume, sector_size)),
            _ => None,
        }
    }
}

impl Programs for Sanlock {
    fn crash_report(&self, what: &str) -> Option<String> {
        Sanlock::crash_report(what)
    }

    fn name(&self) -> &str {
        &self.name
    }

    /// Returns why the real programs cannot run with this host's settings. `None`: they can.
    fn lacks(&self, host: &HostSetup) -> Option<String> {
        let (given, usual) = (host.config.parameters, Parameters::default());
        let (profile, is_old) = (host.config.profile, self.formats < Formats::Sanlock5);
        let obstacles = [
            (is_old && !given.join_watchdog, "it has no joins without the watchdog, which came with sanlock 5"),
            (is_old && profile == Profile::SANLOCK_5_1, "a host is to run sanlock 5"),
            (given.workers < 2, "sanlock has at least 2 workers"),
            (given.kill_grace > 60, "sanlock's kill_grace is at most 60 s"),
            (
                given.watchdog_fire_timeout != 60 && !self.build_of(host).sets_watchdog,
                "the watchdog of this sanlock always has 60 s",
            ),
            (given.renewal_interval != usual.renewal_interval, "sanlock's renewal_interval is fixed"),
            (given.failure_age != usual.failure_age, "sanlock's failure_age is fixed"),
            (host.test_interval != 10, "wdmd's test_interval is fixed"),
            (
                ![Profile::SANLOCK_3_8_5, Profile::SANLOCK_5_1].contains(&profile)
                    || host.wdmd != WdmdProfile::SANLOCK_3_8_5,
                "only the engine has behaviours and mutants",
            ),
        ];
        obstacles.into_iter().find(|(is_so, _)| *is_so).map(|(_, why)| why.to_owned())
    }

    /// Creates a host with a new kernel, on which no program runs yet. The seed and the host's number decide at which
    /// moments its wdmd tests its clients.
    fn boot(&self, host: Host, seed: u64) -> Box<dyn ExternalHost> {
        self.boot_with(host, seed, &[])
    }

    fn formats(&self) -> Formats {
        self.formats
    }

    fn has_build_with(&self, formats: Formats) -> bool {
        self.formats == formats || self.older.as_ref().is_some_and(|older| older.formats == formats)
    }

    fn lacks_in(&self, world: &Setup, host: Host) -> Option<String> {
        let host = &world.hosts[usize::from(host.0)];
        let newer = world.lockspaces.iter().map(|it| it.format).find(|format| *format != LeaseFormat::Sanlock3);
        let why = match newer.filter(|_| self.formats < Formats::Sanlock5) {
            Some(format) if format.is_caw() => "it has no compare-and-write leases, which came with sanlock 5",
            Some(format) if !format.has_timeout() => "it has no leases without a timeout, which came with sanlock 5",
            Some(_) => "it cannot use the format of sanlock 5",
            None if !world.indices.is_empty() && !self.build_of(host).has_index => "it has no resource index",
            None => return self.lacks(host),
        };
        Some(why.to_owned())
    }

    /// A host with a block device also has a product UUID, which depends only on its number.
    fn boot_with(&self, host: Host, seed: u64, devices: &[Device]) -> Box<dyn ExternalHost> {
        let mut kernel = JournalledKernel::new(self.kernel(), host, self.journal.clone());
        for (disk, device) in (0..=u8::MAX).zip(devices) {
            DeviceKind::of(*device).into_iter().for_each(|(kind, sector_size)| kernel.attach(disk, kind, sector_size));
        }
        if devices.iter().any(|device| *device != Device::File) {
            kernel.add_file(PRODUCT_UUID, format!("5a4c0c00-0000-4000-8000-{:012x}\n", host.0));
        }
        let both = self.older.as_deref().into_iter().flat_map(|older| [older, self]);
        let builds = both.map(|build| (build.formats, Arc::clone(&build.sandbox))).collect();
        Box::new(RealHost::new(kernel, builds, crc32c::crc32c_append(host.0.into(), &seed.to_le_bytes())))
    }
}
