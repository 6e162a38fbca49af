//! Explains a violation that comes from a ballot: who voted for whom, and which write destroyed what.
//!
//! [`log`] keeps the writes to each classic lease, [`failure`] decides which of them explain a violation, [`words`]
//! tells them as steps, [`way`] adds their faults, and [`picture`] gives the contents of the disk after each step. All facts come from the bytes
//! that were written, so a run of the real sanlock is explained, too.
//!
//! The account calls sanlock's leader the *owner record*. A commit writes the winner of a ballot there.

mod failure;
mod log;
mod picture;
mod way;
mod words;

pub(super) use failure::Failure;
pub(super) use log::{BallotLog, Moment};
pub use picture::{BallotPicture, PictureCell, PictureRow};
