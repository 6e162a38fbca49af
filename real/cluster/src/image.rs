//! The [`Image`]: all that a guest starts from, kept in a cache.
//!
//! A boot under emulation costs ten processor seconds. So each role boots once, and is saved before it has an identity.
//! Each later start, also after a reset, continues from that *snapshot*.

use crate::guest::{self, Start};
use crate::initramfs::{Archive, files_below};
use crate::packages::{self, PACKAGES, Suite};
use crate::rack::{ARRAY, Rack};
use crate::{Watch, about, digest};
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

/// The size of the one sparse file from which the array cuts all its disks.
const ARRAY_BYTES: u64 = 8 << 30;

/// The guests of one suite, with the user's files if there are any.
#[derive(Debug)]
pub struct Image {
    pub(crate) folder: PathBuf,
    /// Distinguishes the programs of this image from others of its suite.
    programs: String,
    pub(crate) suite: Suite,
    pub(crate) has_overlay: bool,
    /// What the guests run.
    pub releases: Releases,
}

/// The releases of the programs in a guest, as they name themselves.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Releases {
    /// Such as `2.03.16`.
    pub lvm: String,
    /// Such as `3.8.5`.
    pub sanlock: String,
    /// Of multipath-tools.
    pub multipath: String,
    /// Of the kernel.
    pub linux: String,
}

impl Releases {
    pub(crate) fn has_sanlock_5(&self) -> bool {
        self.sanlock.split('.').next().and_then(|major| major.parse::<u32>().ok()).is_some_and(|major| major >= 5)
    }
}

impl Image {
    /// Checks that this computer has the programs that make and run guests. The error says what to install.
    pub fn check_programs() -> Result<(), String> {
        let needs =
            [(guest::QEMU, "qemu-system-x86"), ("setpriv", "util-linux"), ("apt-get", "apt"), ("dpkg-deb", "dpkg")];
        for (program, package) in needs {
            version_of(program).ok_or_else(|| {
                format!("expected the program {program}, found none. Install it: on Debian, its package is {package}")
            })?;
        }
        let version = version_of(guest::QEMU).unwrap_or_default();
        let numbers = version.split(|it: char| !it.is_ascii_digit()).filter_map(|number| number.parse::<u32>().ok());
        match numbers.take(2).collect::<Vec<_>>()[..] < [7, 2][..] {
            true => Err(format!("expected QEMU 7.2 or newer, found {version}")),
            false => Ok(()),
        }
    }

    /// Returns the folder of the cache for the disks that these commands format.
    pub(crate) fn disks(&self, commands: &str) -> PathBuf {
        self.folder.with_file_name(format!("disks-{}", digest(&[self.programs.as_bytes(), commands.as_bytes()])))
    }

    /// Returns an empty file for the array, from the cache.
    pub(crate) fn empty_disks(&self) -> Result<PathBuf, String> {
        let folder = self.disks("");
        make_once(&folder, |partial| empty_disks(partial).map(drop))?;
        Ok(folder.join("disks"))
    }

    /// Returns the image from the cache, and makes the parts that are missing. The files of `overlay` replace those of
    /// the packages.
    pub fn open(suite: Suite, overlay: Option<&Path>, cache: &Path, watch: Watch<'_>) -> Result<Image, String> {
        let users_files = overlay.map(Archive::of_overlay).transpose()?.unwrap_or_default();
        let own_files = [&Archive::of_own_files()[..], &users_files].concat();
        let packages = cache.join(format!("{}-{}", suite.name(), digest(&[PACKAGES.as_bytes()])));
        make_once(&packages, |folder| pack(suite, folder, watch))?;
        // A snapshot fits only the QEMU and the devices with which it was made.
        let qemu = version_of(guest::QEMU).unwrap_or_default();
        let folder = packages.join(digest(&[&own_files, qemu.as_bytes(), guest::MACHINE.as_bytes()]));
        make_once(&folder, |folder| boot_and_save(&packages, &own_files, folder, watch))?;
        let path = folder.join("releases.json");
        let releases = serde_json::from_slice(&fs::read(&path).map_err(about(&path))?);
        let releases = releases.map_err(|error| format!("{}: {error}", path.display()))?;
        let programs = digest(&[&users_files]);
        Ok(Image { folder, programs, suite, has_overlay: overlay.is_some(), releases })
    }
}

/// Returns the first line that a program prints for `--version`. `None`: it does not start.
fn version_of(program: &str) -> Option<String> {
    let output = Command::new(program).arg("--version").output().ok()?;
    Some(String::from_utf8_lossy(&output.stdout).lines().next().unwrap_or_default().to_owned())
}

/// Fills a folder of the cache, unless it exists. It gets its name only when it is complete, so that an interruption or
/// a second leaselab does no harm.
pub(crate) fn make_once(folder: &Path, fill: impl FnOnce(&Path) -> Result<(), String>) -> Result<(), String> {
    if folder.exists() {
        return Ok(());
    }
    let partial = folder.with_extension(format!("partial-{}", std::process::id()));
    fs::create_dir_all(&partial).map_err(about(&partial))?;
    let result = fill(&partial).and_then(|()| fs::rename(&partial, folder).map_err(about(folder)));
    let _ = fs::remove_dir_all(&partial);
    if folder.exists() { Ok(()) } else { result }
}

/// Creates the array's file, empty.
pub(crate) fn empty_disks(folder: &Path) -> Result<PathBuf, String> {
    let path = folder.join("disks");
    File::create(&path).and_then(|file| file.set_len(ARRAY_BYTES)).map_err(about(&path))?;
    Ok(path)
}

/// Writes the kernel and the archive of the packages.
fn pack(suite: Suite, folder: &Path, watch: Watch<'_>) -> Result<(), String> {
    let work = folder.join("work");
    packages::unpack(suite, &work, watch)?;
    let is_kernel = |path: &PathBuf| path.file_name().is_some_and(|name| name.to_string_lossy().starts_with("vmlinuz"));
    let kernel = files_below(&work.join("kernel/boot"))?.into_iter().find(is_kernel).ok_or("no kernel was unpacked")?;
    let archive = Archive::of_packages(&work.join("root"), &work.join("kernel"))?;
    fs::write(folder.join("packages.cpio"), archive).map_err(about(folder))?;
    fs::rename(kernel, folder.join("linux")).and_then(|()| fs::remove_dir_all(&work)).map_err(about(folder))
}

/// Boots the array and a host, asks the host for its releases, and writes both snapshots.
fn boot_and_save(packages: &Path, own_files: &[u8], folder: &Path, watch: Watch<'_>) -> Result<(), String> {
    let (kernel, files) = (packages.join("linux"), folder.join("files.cpio"));
    let archive = fs::read(packages.join("packages.cpio")).map_err(about(packages))?;
    fs::write(&files, [&archive, own_files].concat()).map_err(about(&files))?;
    let disks = empty_disks(folder)?;
    let mut rack = Rack::new(folder, vec!["host".to_owned()], "booting the guests, once", watch)?;
    for guest in [ARRAY, 1] {
        rack.start(guest, Start::Boot { kernel: &kernel, files: &files }, (guest == ARRAY).then_some((&disks, true)))?;
    }
    // This also loads what each run needs first.
    rack.run(1, "/usr/lib/systemd/systemd-udevd --daemon 2>/dev/null")?;
    let mut release = |question: &str| {
        let answer = rack.run(1, question)?.join(" ");
        let words = answer.split(|it: char| !it.is_ascii_digit() && it != '.');
        let release = words.map(str::to_owned).find(|word| word.matches('.').count() >= 2);
        release.ok_or_else(|| format!("`{question}` names no release: {answer}"))
    };
    let releases = Releases {
        lvm: release("lvm version && lvmlockd --version")?,
        sanlock: release("sanlock version")?,
        multipath: release("multipath -h 2>&1 | grep multipath-tools")?,
        linux: release("uname -v")?,
    };
    rack.run(ARRAY, "true")?;
    for guest in [ARRAY, 1] {
        rack.check_clock(guest)?;
        rack.save(guest, &guest::snapshot(folder, guest))?;
    }
    let releases = serde_json::to_string(&releases).expect("it has only texts");
    fs::write(folder.join("releases.json"), releases).map_err(about(folder))?;
    fs::remove_file(files).and_then(|()| fs::remove_file(disks)).map_err(about(folder))
}
