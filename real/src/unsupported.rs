//! A stand-in for [`Sanlock`] on systems that cannot run the real sanlock and wdmd. It has the same methods, so that
//! its callers compile everywhere.

use model::external::{Device, External, ExternalSetup};
use model::{Action, Instant, World};
use std::path::Path;

/// There is no build that could run here.
#[derive(Clone, Debug)]
pub enum Sanlock {}

#[allow(missing_docs)]
impl Sanlock {
    /// Always fails, because this system cannot run the programs.
    pub fn open(_: &Path, _: Option<&Path>) -> Result<Sanlock, String> {
        Err("a real sanlock runs only on Linux, on x86-64 or AArch64".to_owned())
    }

    /// Stands in for the method that joins two builds. Cannot be called, because there is no value of this type.
    pub fn beside(self, _: Sanlock) -> Result<Sanlock, String> {
        match self {}
    }

    /// Stands in for the method that asks for the resource index. Cannot be called, because there is no value of this
    /// type.
    pub const fn has_index(&self) -> bool {
        match *self {}
    }

    /// Always returns `None`, because no program has run.
    pub fn crash_report(_: &str) -> Option<String> {
        None
    }

    /// Stands in for the method that hands the programs to a simulated world. Cannot be called, because there is no
    /// value of this type.
    pub fn external(&self) -> External {
        match *self {}
    }

    /// Stands in for the method that runs a drill. Cannot be called, because there is no value of this type.
    pub fn drill(&self, _: &crate::Drill) -> crate::DrillReport {
        match *self {}
    }

    /// Stands in for the method that formats a disk. Cannot be called, because there is no value of this type.
    pub fn disk_after(&self, _: Device, _: &[&str], _: u64) -> Result<Vec<u8>, String> {
        match *self {}
    }

    /// Stands in for the method that exports a run. Cannot be called, because there is no value of this type.
    pub fn reproducer<'a>(
        &self,
        _: World,
        _: ExternalSetup,
        _: impl Iterator<Item = (Instant, &'a Action)>,
        _: &[String],
    ) -> Result<Vec<(&'static str, String)>, String> {
        match *self {}
    }
}
