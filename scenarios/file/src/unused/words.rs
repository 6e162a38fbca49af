//! The sentences about what has no effect.

use super::Unused;
use super::reasons::Reason;
use crate::faults::Fault;
use crate::world::Counterpart;
use model::history::Property;
use std::fmt;

impl fmt::Display for Unused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (key, because) = (&self.key, because(self.reason));
        match self.reason {
            Reason::OfSanlockAlone { has_vms } => write!(
                f,
                "{key} has no effect on the I/O of {}, because {because}. To fail all I/O of a host, use do = \"cut\" \
                 with state = \"failing\".",
                if has_vms { "VMs" } else { "volumes" }
            ),
            Reason::StatedWait => write!(
                f,
                "The value of {key} has no effect here, because {because}. Delete the key only if you state \
                 reconnect, or hosts may need no time to reconnect."
            ),
            Reason::HarmAccepted(profile) | Reason::NotUnder(profile) => {
                write!(f, "Under {profile}, {key} has no effect here, because {because}.")
            }
            Reason::NotInWorld(_, counterpart) if self.is_demand => {
                write!(f, "{key} has no effect here, because {because}. {}", advice(counterpart))
            }
            _ => write!(f, "{key} has no effect here, because {because}."),
        }
    }
}

fn because(reason: Reason) -> String {
    let words: &str = match reason {
        Reason::NotInWorld(world, _) => &format!("a search with world = \"{world}\" does not use it"),
        Reason::AlwaysInWorld => "such a search always has this fault",
        Reason::OneLockspace => "a search has only one lockspace",
        Reason::NoFaultKinds => "fault_kinds names no fault",
        Reason::OwnOfHosts => "each [[host]] has its own",
        Reason::OwnOfLockspaces => "the hosts join each [[lockspace]] with the io_timeout of that table",
        Reason::StatedWait => "fails_after decides how long I/O waits",
        Reason::OnlyOfHost => "only a [[host]] can set it",
        Reason::NotOfVerb => "such an event does not use it",
        Reason::NoEnd => "such an event is not undone after a time",
        Reason::NoPowerManagement => "the manager cannot fence (set power_management = \"honest\" under [manager])",
        Reason::NoFenceProxy => "fencing needs a second host",
        Reason::NoCrashAllowed => "switching a host off counts as a crash, and [limits] allows none",
        Reason::AnyHost => "this fault happens to all hosts",
        Reason::NoVms => "the file has no [[vm]]",
        Reason::NoManager => "the file has no manager (present = false under [manager])",
        Reason::NoQueuedIo => "only the I/O of VMs and volumes is queued, and the file has neither",
        Reason::HardStorage => "I/O never fails with kind = \"hard\"",
        Reason::NoSoftNfs3 => "that storage is not a soft NFS 3 mount",
        Reason::NoRestartingNfs4 => "it needs both vers = \"4.2\" and server = \"restarts\"",
        Reason::IdleStorage => "no lease and no VM uses that storage",
        Reason::NoProcesses => "it applies to client processes, and the file has none",
        Reason::NoIndex => "the file has no [[index]]",
        Reason::HasLease => "a VM that uses a lease always behaves as with \"kill\"",
        Reason::WithoutLeases => "the profile is without_leases, which does not test it for a VM with a lease",
        Reason::NoKillCommand => "the group has no kill_command",
        Reason::NoRecovery => "the runs have no recovery phase (heal under [run])",
        Reason::OtherProfile(named) => &format!("the profile is {named}"),
        Reason::ImpossibleProfile => "the file cannot run under that profile",
        Reason::OnlyUnder(only) => &format!("it happens only under {only}, and the file uses another profile"),
        Reason::NotUnder(profile) if profile.is_sanlock() => "it changes only hardened",
        Reason::NotUnder(_) => "it changes only the releases of sanlock",
        Reason::OnlyGuestsMeasured => "only the file's VMs or volumes are measured",
        Reason::ReleaseEndsDowntime => "its downtime ends when its program stops using it",
        Reason::NoWatchdog => "no host has a watchdog",
        Reason::HarmAccepted(_) => &format!("[expect] accepts {}, which is any forbidden harm", Property::Up),
        Reason::OfSanlockAlone { .. } => "it fails only sanlock's I/O",
    };
    words.to_owned()
}

fn advice(counterpart: Option<(Fault, Counterpart)>) -> String {
    match counterpart {
        Some((fault, Counterpart::Optional)) => format!("Use [faults.{fault}] in its place."),
        Some((_, Counterpart::Always)) => "Remove it: such a search always has this fault.".to_owned(),
        Some((_, Counterpart::Never)) | None => "To test it, move it to a file without [check].".to_owned(),
    }
}
