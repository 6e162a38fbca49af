//! The settings that clients and administrators declare in requests: how the daemon may end the use of a client's
//! resources, and what else uses a lockspace.
//!
//! The daemon ends that use when the lockspace fails or is removed, or when another host requests the resource.

use super::Signal;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// A program that ends a client's use of its resources without ending its process. For example, it pauses a virtual
/// machine and releases its leases.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Killpath {
    /// The path of the program, at most 127 bytes.
    pub program: Arc<[u8]>,
    /// The arguments, at most 127 bytes. White space separates them, unless a backslash precedes it.
    pub arguments: Arc<[u8]>,
    /// Whether to append the process id of the client as the last argument.
    pub with_pid: bool,
}

impl Killpath {
    /// The maximum length of the path and of the arguments, in bytes.
    const LONGEST: usize = 127;
    /// The maximum number of words in a command, including the program and the process id.
    const MOST_WORDS: usize = 8;

    /// Whether the daemon accepts this killpath: the path is not empty, and neither it nor the arguments exceed 127
    /// bytes.
    pub fn fits(&self) -> bool {
        !self.program.is_empty() && self.program.len() <= Self::LONGEST && self.arguments.len() <= Self::LONGEST
    }

    /// Returns the command without the process id: the program, and the arguments split at white space. A backslash
    /// makes the next byte literal. A command has at most 8 words, including the process id. Further words are left
    /// out.
    pub fn words(&self) -> Vec<Vec<u8>> {
        let mut words = alloc::vec![self.program.to_vec()];
        let mut word = Vec::new();
        let mut bytes = self.arguments.iter().copied();
        while let Some(byte) = bytes.next() {
            match byte {
                b'\\' => word.extend(bytes.next()),
                byte if byte.is_ascii_whitespace() => {
                    if !word.is_empty() {
                        words.push(core::mem::take(&mut word));
                    }
                }
                byte => word.push(byte),
            }
        }
        words.extend((!word.is_empty()).then_some(word));
        // Leave a place for the process id.
        words.truncate(Self::MOST_WORDS - usize::from(self.with_pid));
        words
    }
}

/// The signals that a client must never be sent. The daemon sends the other signal instead. If the client restricts
/// both, only the watchdog ends its use of resources.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Restricted {
    /// SIGKILL.
    pub kill: bool,
    /// SIGTERM.
    pub term: bool,
}

impl Restricted {
    /// Returns the signal to send when `signal` is due: `signal` itself if the client allows it, or else the other
    /// signal. `None`: the client has restricted both.
    pub fn instead_of(self, signal: Signal) -> Option<Signal> {
        match signal {
            _ if self.kill && self.term => None,
            Signal::Kill if self.kill => Some(Signal::Term),
            Signal::Term if self.term => Some(Signal::Kill),
            signal => Some(signal),
        }
    }
}

/// A declaration about a lockspace (daemon §2).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Setting {
    /// Something other than a client uses the lockspace, so the daemon does not give it up.
    Used,
    /// Nothing other than clients uses the lockspace.
    Unused,
    /// The orphans in the lockspace are in use. The daemon does not give it up before they were adopted and released.
    UsedByOrphans,
    /// The orphans in the lockspace are not in use.
    UnusedByOrphans,
}

#[cfg(test)]
mod tests {
    use super::{Killpath, Restricted, Signal};
    use alloc::string::String;
    use alloc::vec::Vec;

    #[test]
    fn a_command_is_split_at_white_space_and_has_room_for_eight_words() {
        let words = |arguments: &str, with_pid: bool| {
            let killpath = Killpath { program: b"/p"[..].into(), arguments: arguments.as_bytes().into(), with_pid };
            assert!(killpath.fits());
            let words = killpath.words().into_iter().map(|word| String::from_utf8(word).expect("text"));
            words.collect::<Vec<_>>().join("|")
        };
        assert_eq!(words("", true), "/p");
        assert_eq!(words(r" a  b\ c\\ ", false), r"/p|a|b c\");
        assert_eq!(words("1 2 3 4 5 6 7 8", false), "/p|1|2|3|4|5|6|7");
        assert_eq!(words("1 2 3 4 5 6 7 8", true), "/p|1|2|3|4|5|6");
    }

    #[test]
    fn a_command_that_is_too_long_is_none() {
        let long = Killpath { program: b"/p"[..].into(), arguments: [b'a'; 128].into(), with_pid: false };
        assert!(!long.fits() && !Killpath { program: b""[..].into(), ..long }.fits());
    }

    #[test]
    fn one_signal_stands_in_for_the_other() {
        let (kill, term) = (Signal::Kill, Signal::Term);
        let sent = |kill, term| [Signal::Kill, Signal::Term].map(|it| Restricted { kill, term }.instead_of(it));
        assert_eq!(sent(false, false), [Some(kill), Some(term)]);
        assert_eq!(sent(true, false), [Some(term), Some(term)]);
        assert_eq!(sent(false, true), [Some(kill), Some(kill)]);
        assert_eq!(sent(true, true), [None, None]);
    }
}
