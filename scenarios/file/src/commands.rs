//! The less common commands that a script (the `[[event]]` tables of a scenario) gives to client processes and
//! administrators. `scenario.rs` has the common ones. These types only describe a command, and the simulator executes
//! it. `lasts` is the duration that the event states.

use crate::faults::Fault;
use lease_core::api::{Mode, Restricted, Setting, Terms};
use lease_core::format::{LeaseFormat, Name};

/// A command of a scripted client process. Resources are given by their index.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ClientCommand {
    /// Acquires a resource on these terms.
    Acquire {
        resource: u16,
        terms: Terms,
        /// Whether the version must still be the one that the daemon last reported to the client.
        as_known: bool,
    },
    /// Converts a hold to this mode.
    Convert {
        resource: u16,
        mode: Mode,
        /// Whether to fail instead of waiting for an owner that may be dead.
        nowait: bool,
    },
    /// Releases a resource under a new name.
    Rename { resource: u16, name: Name },
    /// Changes the lock value block (LVB) of a resource.
    SetLvb { resource: u16, value: u64 },
    /// Reads the lock value block.
    GetLvb { resource: u16 },
    /// Asks the daemon which resources the client holds.
    Inquire,
    /// Names a program that the daemon runs instead of sending SIGTERM. The value is the effect of the program.
    Killpath(Program),
    /// Asks the daemon never to send some signals.
    Restrict(Restricted),
    /// The process is stopped (SIGSTOP). `lasts`: until it continues.
    Stop,
    /// The process continues (SIGCONT).
    GoOn,
    /// The process ends, but a child of it continues to use what it held.
    LeaveChild,
}

/// A command of an administrator. Lockspaces and resources are given by their index.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum AdminCommand {
    /// Declares something about a lockspace.
    Config(u8, Setting),
    /// Asks the daemon to shut down. `lasts`: the pause between its end and its next start.
    Shutdown {
        /// Whether to shut down even if the daemon has lockspaces.
        force: bool,
        /// Whether the administrator waits for the end of the daemon.
        wait: bool,
    },
    /// Asks whether a lockspace is joined.
    InquireLockspace {
        lockspace: u8,
        /// Whether the administrator waits until no join or leave is in progress.
        wait: bool,
    },
    /// Adds a lockspace with other values than those of the host's agent.
    JoinAs {
        lockspace: u8,
        /// `None`: the host's own id.
        host_id: Option<u64>,
        /// In bytes. `None`: the place of the lockspace.
        offset: Option<u64>,
    },
    /// Leaves a lockspace if nothing in it is in use.
    LeaveUnused(u8),
    /// Reinstalls a host that is off. The host has this new name from its next boot.
    Reinstall(Name),
    /// Initialises a resource with a tool that writes this version of the format.
    InitAs { resource: u16, major: u16, minor: u16 },
    /// Formats areas again, in use or not.
    Format {
        lockspace: u8,
        /// The only area to format. `None`: the lockspace and all its resources.
        resource: Option<u16>,
        format: LeaseFormat,
    },
    /// Declares another host dead.
    MarkDead {
        lockspace: u8,
        /// The index of that host.
        dead: u8,
        /// `None`: the generation that its record has on disk.
        generation: Option<u64>,
    },
    /// Installs sanlock 5. The host runs it from the next start of its daemon.
    Upgrade,
}

impl ClientCommand {
    pub(crate) const fn fault(&self) -> Option<Fault> {
        match self {
            ClientCommand::Stop => Some(Fault::ProcessStop),
            _ => None,
        }
    }
}

impl AdminCommand {
    pub(crate) const fn fault(&self) -> Option<Fault> {
        match self {
            // Of the settings, only this one is a fault: the lockspace has a user that the daemon cannot kill.
            AdminCommand::Config(_, Setting::Used) => Some(Fault::Used),
            AdminCommand::Shutdown { .. } => Some(Fault::Shutdown),
            AdminCommand::LeaveUnused(_) => Some(Fault::Leave),
            AdminCommand::Reinstall(_) => Some(Fault::Reinstall),
            AdminCommand::Config(..)
            | AdminCommand::JoinAs { .. }
            | AdminCommand::InitAs { .. }
            | AdminCommand::Format { .. }
            | AdminCommand::MarkDead { .. }
            | AdminCommand::Upgrade
            | AdminCommand::InquireLockspace { .. } => None,
        }
    }
}

/// The effect of a program that the daemon runs instead of sending SIGTERM.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Program {
    /// Stops the process, and releases its resource on its behalf.
    Pauses,
    /// Makes the process release its resource.
    Releases,
    /// None: the program fails or hangs.
    Nothing,
}

/// All values, with their names in scenario files.
pub const PROGRAM_WORDS: [(&str, Program); 3] =
    [("pauses", Program::Pauses), ("releases", Program::Releases), ("nothing", Program::Nothing)];
