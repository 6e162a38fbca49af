//! Runs a scenario on emulated hosts with the real programs, and compares the result with the simulator's.
//!
//! The *cluster* consists of guests of QEMU: the hosts, and an array with iSCSI and NFS. They run unmodified Debian packages, and
//! the scripts in `guest/`. A scenario leaves much to chance, so both sides run a [`Trial`]: the scenario with fixed
//! times. Each run gives an [`Observation`], and a [`Record`] keeps that of the cluster.
//!
//! ```text
//! packages -> image -> guest, switch -> rack -> drive --+
//!                                                       +-> follower -> observation -> comparison, harm, margin
//! repeatable -> trial, aim -------------> predict ------+
//! ```

mod aim;
mod clients;
mod commands;
mod comparison;
mod delays;
mod drive;
mod follower;
mod guest;
mod harm;
mod image;
mod initramfs;
mod margin;
mod moments;
mod observation;
mod packages;
mod predict;
mod rack;
mod record;
mod remarks;
mod repeatable;
mod session;
mod stand_ins;
mod storage;
mod switch;
mod trial;

pub use comparison::{Comparison, Conclusion, Row};
pub use delays::{Access, DelaySample, Loss};
pub use drive::run;
pub use image::{Image, Releases};
pub use margin::{Limit, Margin};
pub use observation::{Observation, moment};
pub use packages::Suite;
pub use record::{ProcedureRun, Record};
pub use repeatable::check;
pub use session::{Session, SessionReport, SessionStep};
pub use trial::Trial;

/// What the caller learns about long work, and how it stops that work.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct Watch<'a> {
    progress: &'a dyn Fn(&str),
    may_go_on: &'a dyn Fn() -> bool,
}

impl<'a> Watch<'a> {
    /// `progress` receives the current step several times a second. The work ends when `may_go_on` returns false.
    pub fn new(progress: &'a dyn Fn(&str), may_go_on: &'a dyn Fn() -> bool) -> Watch<'a> {
        Watch { progress, may_go_on }
    }

    /// Reports a step, and fails if the work must end.
    fn at(&self, step: &str) -> Result<(), String> {
        (self.progress)(step);
        if (self.may_go_on)() { Ok(()) } else { Err("it was interrupted".to_owned()) }
    }
}

/// A second, in the microseconds that all times here have.
const SECOND: u64 = 1_000_000;

/// Returns a function that turns an error about a file into a message.
fn about(path: &std::path::Path) -> impl Fn(std::io::Error) -> String + '_ {
    move |error| format!("{}: {error}", path.display())
}

/// Returns a short name for some contents, which changes with each of them.
fn digest(contents: &[&[u8]]) -> String {
    let mut hash = sha1_smol::Sha1::new();
    for content in contents {
        hash.update(&(content.len() as u64).to_le_bytes());
        hash.update(content);
    }
    hash.digest().to_string()[..12].to_owned()
}
