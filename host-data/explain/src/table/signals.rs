//! The entries of the table of explanations for signals: their meaning for the daemons and for processes with leases.

use super::{Entry, Key, See, Source};

/// Creates the entry of a signal. `brief` is its short meaning.
const fn signal(number: i32, name: &'static str, brief: &'static str) -> Entry {
    let key = Key::Signal { number, name, brief };
    Entry::new(name, Source::Sanlock, key).problem()
}

const FIND_KILL: &str = "/var/log/sanlock.log says whether it was sanlock: look for `kill` with the process id, and \
    for renewal errors before it. People, systemd, libvirt and the kernel (out of memory) send signals, too.";

pub(super) static SIGNALS: &[Entry] = &[
    signal(1, "SIGHUP", "the process should reload its settings, or its terminal has closed")
        .means("sanlock does not send it."),
    signal(2, "SIGINT", "a user has pressed Ctrl-C").means("sanlock does not send it."),
    signal(6, "SIGABRT", "the process has found an internal error, and has ended").means("sanlock does not send it."),
    signal(9, "SIGKILL", "the process is ended without being asked")
        .means(
            "sanlock sends it to processes that still use leases {8N+G} after the host's last renewal, when a \
         lockspace is removed, and when another host demands the lease. If the sanlock daemon itself gets it, \
         the watchdog resets the host.",
        )
        .next(
            "A process that waits for storage does not end. Then the watchdog resets the host {8N+W-T..8N+W} after \
         the last renewal.",
        )
        .advice(FIND_KILL)
        .with_links(&[See::Import, See::Tune])
        .loss(),
    signal(10, "SIGUSR1", "each program gives it a meaning of its own").means("sanlock does not send it."),
    signal(11, "SIGSEGV", "the process crashed")
        .means("sanlock does not send it.")
        .advice("`coredumpctl list` shows crashes."),
    signal(12, "SIGUSR2", "each program gives it a meaning of its own").means("sanlock does not send it."),
    signal(15, "SIGTERM", "the process is asked to end")
        .means(
            "sanlock sends it once a second to processes that use leases, from {8N} after the host's last renewal \
         on: the host has lost its leases. The sanlock daemon itself ignores it while the host is in a \
         lockspace.",
        )
        .next(
            "A process that is still there {8N+G} after the last renewal gets SIGKILL. If it is a VM, a failover \
         can follow.",
        )
        .advice(FIND_KILL)
        .with_links(&[See::Import, See::Tune])
        .loss(),
    signal(18, "SIGCONT", "a stopped process goes on")
        .means("A daemon that stalled for {8N} has lost the host's leases."),
    signal(19, "SIGSTOP", "the process is stopped until it gets SIGCONT")
        .means("A sanlock daemon that stalls for {8N} loses the host's leases."),
    signal(100, "killpath", "sanlock ran the program that a process has named for lost leases")
        .means("This is no signal: sanlock logs this number when it runs that program instead of sending SIGTERM.")
        .next("A process that still uses leases {8N+G} after the host's last renewal gets SIGKILL.")
        .with_links(&[See::Import, See::Tune])
        .loss(),
];
