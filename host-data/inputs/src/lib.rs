//! Reads the files that people have after an incident: logs, answers of daemons and definitions of virtual machines. It
//! accepts them as the systems wrote them, and as people paste them.
//!
//! [`open`] opens each file (folders, compressed files, standard input). [`text`] splits it into lines (encodings, line
//! ends). [`head`] removes what surrounds a message. [`read`] recognises each line, or counts it. [`collect`] combines
//! what all files say about each host.
//!
//! A file that was not understood must never look like a file without problems. So [`read::Extent`] states how many
//! lines were understood, and shows the first ones that were not.

pub mod boot;
pub mod cause;
pub mod claims;
mod collect;
pub mod excerpt;
pub mod exports;
mod forms;
pub mod head;
pub mod lvm;
pub mod machines;
pub mod message;
pub mod moment;
mod no_text;
pub mod open;
pub mod places;
pub mod read;
mod records;
pub mod status;
pub mod storage;
pub mod text;
pub mod writers;

pub use collect::{Collection, Host, collect, host_folder, host_in_file_name};
pub use open::{Source, Unreadable, is_cut_off, sources};
pub use read::{Extent, Records};
