//! Fetches and unpacks the Debian packages of the guests. apt gets sources, lists and a cache of its own, so it needs no
//! root and installs nothing.

use crate::{Watch, about};
use scenarios::{ProfileName, Scenario};
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

/// What the guests need, apart from the dependencies of these packages.
pub(crate) const PACKAGES: &str = "base-files bash busybox-static coreutils findutils grep mount systemd udev open-iscsi \
    multipath-tools sg3-utils lvm2 lvm2-lockd sanlock nfs-kernel-server iproute2 qemu-utils";
const KEYRING: &str = "/usr/share/keyrings/debian-archive-keyring.gpg";

/// The release of Debian whose packages the guests run.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Suite {
    /// Debian 12, with sanlock 3.8.5.
    #[serde(rename = "debian-12")]
    Debian12,
    /// Debian unstable, with sanlock 5.
    Unstable,
}

impl Suite {
    /// All suites.
    pub const ALL: [Suite; 2] = [Suite::Debian12, Suite::Unstable];

    /// Returns the one with the release of sanlock that a scenario is about.
    pub fn of(scenario: &Scenario) -> Suite {
        if scenario.sanlock_profile() == ProfileName::Sanlock51 { Suite::Unstable } else { Suite::Debian12 }
    }

    /// Returns the name for the command line and for folders.
    pub const fn name(self) -> &'static str {
        match self {
            Suite::Debian12 => "debian-12",
            Suite::Unstable => "unstable",
        }
    }

    const fn code_name(self) -> &'static str {
        match self {
            Suite::Debian12 => "bookworm",
            Suite::Unstable => "unstable",
        }
    }
}

/// Unpacks the packages of a suite into `folder/root`, and Debian 12's kernel into `folder/kernel`.
pub(crate) fn unpack(suite: Suite, folder: &Path, watch: Watch<'_>) -> Result<(), String> {
    if !Path::new(KEYRING).exists() {
        return Err(format!("expected Debian's keys in {KEYRING}, found none. Install debian-archive-keyring"));
    }
    let stable = Apt::new(Suite::Debian12, folder, watch)?;
    let kernel = stable.run(&["install", "--simulate", "--no-install-recommends", "linux-image-amd64"])?;
    let is_kernel = |word: &&str| word.strip_prefix("linux-image-").is_some_and(|it| it.starts_with(char::is_numeric));
    let kernel = kernel.split_whitespace().find(is_kernel).ok_or("apt knows no kernel of Debian 12")?;
    stable.run(&["download", kernel])?;
    stable.extract(&stable.folder, &folder.join("kernel"))?;

    let apt = if suite == Suite::Debian12 { stable } else { Apt::new(suite, folder, watch)? };
    let download = ["install", "--yes", "--download-only", "--no-install-recommends"];
    apt.run(&download.into_iter().chain(PACKAGES.split(' ')).collect::<Vec<_>>())?;
    apt.extract(&apt.folder.join("cache/archives"), &folder.join("root"))
}

/// apt for one suite.
struct Apt<'a> {
    folder: PathBuf,
    watch: Watch<'a>,
}

impl<'a> Apt<'a> {
    /// Reads the lists of the suite, from the Debian mirror that this computer uses.
    fn new(suite: Suite, parent: &Path, watch: Watch<'a>) -> Result<Apt<'a>, String> {
        let apt = Apt { folder: parent.join(suite.code_name()), watch };
        for part in ["lists/partial", "cache/archives/partial"] {
            fs::create_dir_all(apt.folder.join(part)).map_err(about(&apt.folder))?;
        }
        let question =
            ["indextargets", "-oAPT::Default-Release=", "--format", "$(REPO_URI)", "Origin: Debian", "Label: Debian"];
        let mirrors = apt.output_of(Command::new("apt-get").args(question))?;
        let mirror = mirrors.lines().next().unwrap_or("http://deb.debian.org/debian");
        let source = format!("deb [arch=amd64 signed-by={KEYRING}] {mirror} {} main\n", suite.code_name());
        fs::write(apt.folder.join("sources.list"), source).map_err(about(&apt.folder))?;
        apt.run(&["update", "--error-on=any"])?;
        Ok(apt)
    }

    fn run(&self, arguments: &[&str]) -> Result<String, String> {
        let paths = [("Etc::SourceList", "sources.list"), ("State::Lists", "lists"), ("Cache", "cache")];
        let paths = paths.map(|(option, name)| format!("-oDir::{option}={}", self.folder.join(name).display()));
        // This computer's default release and pins are about its own sources. Its proxy stays.
        let options = "-qq -oAPT::Default-Release= -oDir::Etc::Preferences=/dev/null -oDir::Etc::PreferencesParts=/dev/null \
            -oDir::Etc::SourceParts=/dev/null -oDir::State::Status=/dev/null -oAcquire::Languages=none \
            -oDebug::NoLocking=1 -oAPT::Architecture=amd64 -oAPT::Architectures=amd64";
        self.output_of(Command::new("apt-get").args(paths).args(options.split(' ')).args(arguments))
    }

    fn extract(&self, packages: &Path, into: &Path) -> Result<(), String> {
        let files = fs::read_dir(packages).map_err(about(packages))?.flatten().map(|entry| entry.path());
        let mut files: Vec<_> = files.filter(|path| path.extension().is_some_and(|it| it == "deb")).collect();
        files.sort();
        files
            .iter()
            .try_for_each(|file| self.output_of(Command::new("dpkg-deb").arg("-x").args([file, into])).map(drop))
    }

    /// Runs a program in apt's folder. If it fails, the error has the end of its output.
    fn output_of(&self, command: &mut Command) -> Result<String, String> {
        let (name, path) = (command.get_program().to_string_lossy().into_owned(), self.folder.join("output"));
        let output = File::create(&path).map_err(about(&path))?;
        command.current_dir(&self.folder).stdin(Stdio::null()).stderr(output.try_clone().map_err(about(&path))?);
        let mut child = command.stdout(output).spawn().map_err(|error| format!("{name}: {error}"))?;
        let status = loop {
            if let Err(reason) = self.watch.at("fetching the guests' packages, once") {
                let _ = (child.kill(), child.wait());
                return Err(reason);
            }
            match child.try_wait().map_err(|error| format!("{name}: {error}"))? {
                Some(status) => break status,
                None => std::thread::sleep(Duration::from_millis(20)),
            }
        };
        let output = String::from_utf8_lossy(&fs::read(&path).map_err(about(&path))?).into_owned();
        if status.success() {
            return Ok(output);
        }
        Err(format!("{name} has failed: {}", output.lines().last().unwrap_or("it says nothing")))
    }
}
