//! Reads vdsm.conf and its drop-in files, and checks that their timeouts fit together. The drop-in files of all folders
//! are read in the order of their names. If two have the same name, the one in `/etc` comes last.
//!
//! The drop-ins are in `vdsm.conf.d`.

use super::files::{File, Folder};
use super::ini;
use crate::findings::Finding;
use lease_core::printable::shown;

/// vdsm's defaults, in seconds.
const IO_TIMEOUT: f64 = 10.0;
const WATCHDOG_INTERVAL: f64 = 20.0;
/// The `timeo` with which vdsm mounts NFS by default, in tenths of a second.
const TIMEO: f64 = 100.0;

/// A value, and the `file:line` that sets it. `None`: no file sets it.
type LocatedValue = Option<(String, String)>;

/// The settings of vdsm that concern leases.
#[derive(Debug, Default)]
pub(super) struct Vdsm {
    /// The io_timeout that vdsm passes to sanlock, in seconds.
    io_timeout: LocatedValue,
    /// The seconds between two checks of the storage pool manager's lease.
    watchdog_interval: LocatedValue,
    /// The options with which vdsm mounts storage domains on NFS.
    nfs_options: LocatedValue,
    /// The findings about bad lines.
    found: Vec<Finding>,
}

fn leading_number(value: &str) -> Option<f64> {
    value[..value.find(|char: char| !char.is_ascii_digit()).unwrap_or(value.len())].parse().ok()
}

impl Vdsm {
    /// Reads vdsm.conf and its drop-in files. Returns the files, and the settings if there are any files. The settings
    /// include a finding for each file that vdsm refuses.
    pub(super) fn read(folder: &mut Folder) -> (Vec<File>, Option<Vdsm>) {
        let mut files = folder.open(&["vdsm/vdsm.conf", "vdsm.conf"]).into_iter().collect::<Vec<_>>();
        let drop_ins = ["/usr/lib/vdsm/vdsm.conf.d", "/run/vdsm/vdsm.conf.d", "/etc/vdsm/vdsm.conf.d"];
        files.extend(folder.read_all(&drop_ins, ".conf"));
        if files.is_empty() {
            return (files, None);
        }
        let mut vdsm = Vdsm::default();
        for file in &files {
            match ini::read(file) {
                Ok(entries) => entries.into_iter().for_each(|entry| vdsm.set(file, entry)),
                Err(bad) => vdsm.found.push(
                    Finding::wrong(
                        "unreadable-settings",
                        file.line(bad.line),
                        format!("vdsm does not start with this line: {}", bad.why),
                    )
                    .advise("correct the line, or no VM of this host can be managed after the next start"),
                ),
            }
        }
        (files, Some(vdsm))
    }

    /// Stores an entry of vdsm.conf if it concerns leases, and reports a timeout that is no whole number.
    fn set(&mut self, file: &File, entry: ini::Entry) {
        let place = file.line(entry.line);
        let numeric = match (entry.section.as_str(), entry.key.as_str()) {
            ("sanlock", "io_timeout") => &mut self.io_timeout,
            ("spm" | "irs", "watchdog_interval") => &mut self.watchdog_interval,
            ("irs", "nfs_mount_options") => {
                self.nfs_options = Some((entry.value, place));
                return;
            }
            _ => return,
        };
        if entry.value.parse::<u32>().is_err() {
            let what = format!("vdsm expects a whole number of seconds, found \"{}\"", shown(&entry.value));
            let advice = "a comment needs a line of its own";
            self.found.push(Finding::wrong("unreadable-settings", place.clone(), what).advise(advice));
        }
        *numeric = Some((entry.value, place));
    }

    /// Returns the io_timeout that vdsm passes to sanlock for its lockspaces: as set, or else vdsm's default.
    pub(super) fn io_timeout(&self) -> f64 {
        self.io_timeout.as_ref().and_then(|(value, _)| leading_number(value)).unwrap_or(IO_TIMEOUT)
    }

    /// Returns the findings about bad lines, and about timeouts that do not match the io_timeout.
    pub(super) fn findings(mut self) -> Vec<Finding> {
        let timeout = self.io_timeout();
        let wanted = 2.0 * timeout;
        let advice = format!("set watchdog_interval = {wanted} in the section [spm]");
        let why = format!(
            "should be twice the io_timeout, {wanted} s: a shorter one ends the storage pool manager before its lease is lost"
        );
        // A value that the user has set is wrong. A default that does not fit a changed io_timeout is only a note.
        match (&self.watchdog_interval, &self.io_timeout) {
            (Some((value, place)), _) if leading_number(value).is_some_and(|interval| interval != wanted) => {
                let what = format!("watchdog_interval is {} s and {why}", shown(value));
                self.found.push(Finding::wrong("spm-watchdog-interval", place.clone(), what).advise(advice));
            }
            (None, Some((_, place))) if wanted != WATCHDOG_INTERVAL => {
                let what = format!("watchdog_interval is not set ({WATCHDOG_INTERVAL} s) and {why}");
                self.found.push(Finding::note("spm-watchdog-interval", place.clone(), what).advise(advice));
            }
            _ => {}
        }
        // The same for NFS's `timeo`, which is in tenths of a second.
        let configured_timeo =
            self.nfs_options.as_ref().and_then(|(options, place)| Some((super::nfs::timeo(options)?, place)));
        match (configured_timeo, &self.io_timeout) {
            (Some((timeo, place)), _) => {
                self.found.extend(super::nfs::check_timeo("storage domains on NFS", timeo, timeout, place))
            }
            (None, Some((_, place))) if TIMEO < 10.0 * timeout => {
                let what = format!(
                    "vdsm mounts NFS with timeo={TIMEO}, {} s, which is below the io_timeout of {timeout} s",
                    TIMEO / 10.0
                );
                let advice =
                    format!("if there are storage domains on NFS, set their timeo to {} or more", 10.0 * timeout);
                self.found.push(Finding::note("nfs-timeo-too-short", place.clone(), what).advise(advice));
            }
            _ => {}
        }
        self.found
    }
}
