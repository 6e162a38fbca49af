//! Tests that programs without the preloaded library reach nothing outside the sandbox.
//!
//! The test first enters namespaces of its own, and makes the sockets and the device there. So it does not touch those
//! of the machine, even if it fails.

#[path = "../../tests/support/optional.rs"]
mod optional;

use crate::system::programs::{self, Program};
use crate::system::sandbox::Sandbox;
use std::io::read_to_string;
use std::os::unix::net::UnixListener;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

const SANLOCK: &str = "/usr/sbin/sanlock";
const INSIDE: &str = "LEASELAB_TEST_HAS_NAMESPACES";

#[test]
fn programs_without_the_library_reach_nothing() {
    if std::env::var_os(INSIDE).is_some() {
        return check_inside_namespaces();
    }
    if !optional::has(SANLOCK, Path::new(SANLOCK).exists()) {
        return;
    }
    let script = "for it in /run /var/log /dev; do mount -n -t tmpfs none $it; done
        mkdir /run/wdmd /run/sanlock /dev/shm; touch /dev/watchdog; exec \"$0\" programs_without_the_library";
    let mut unshare = Command::new("unshare");
    unshare.args(["-Urmpifn", "--mount-proc", "sh", "-ec", script]).arg(std::env::current_exe().unwrap());
    let output = unshare.env(INSIDE, "1").output().unwrap();
    assert!(output.status.success() && String::from_utf8_lossy(&output.stdout).contains(" 1 passed"), "{output:?}");
}

/// Carries out the test, once the process is in its own namespaces.
fn check_inside_namespaces() {
    let sockets = ["/run/wdmd/wdmd.sock", "/run/sanlock/sanlock.sock"].map(|path| UnixListener::bind(path).unwrap());
    // Without the sandbox, the programs find them.
    for (socket, words) in sockets.iter().zip([["/usr/sbin/wdmd", "--dump"], [SANLOCK, "status"]]) {
        let mut child = Command::new(words[0]).arg(words[1]).spawn().unwrap();
        drop(socket.accept().unwrap());
        child.wait().unwrap();
        socket.set_nonblocking(true).unwrap();
    }
    let output = |sandbox: &Sandbox, program, words: &[&str]| {
        let [_input, output] = sandbox.start(program, words, 0).unwrap();
        output.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
        let text = read_to_string(output).expect("the program ends");
        assert!(text.contains("cannot be preloaded"), "{text}");
        text
    };
    let sandbox = Sandbox::new(&programs::find(Path::new(SANLOCK), None).unwrap(), &[]).unwrap();
    output(&sandbox, Program::Wdmd, &["--dump"]);
    output(&sandbox, Program::Wdmd, &["-D"]);
    output(&sandbox, Program::Sanlock, &["status"]);
    output(&sandbox, Program::Sanlock, &["daemon", "-D", "-w", "1"]);
    assert!(sockets.iter().all(|socket| socket.accept().is_err()));
    let files = ["/run/wdmd", "/run/sanlock", "/var/log", "/dev/shm"]
        .map(|folder| Path::new(folder).read_dir().unwrap().count());
    assert_eq!(files, [1, 1, 0, 0]);

    // A shell in their place shows what they could see.
    let shell = Sandbox::new(&programs::find(Path::new("/bin/sh"), None).unwrap(), &[]).unwrap();
    let script = "echo sees $$ /dev/* /run/* /var/* /proc/* /etc/*; for it in / /usr/bin /build; do test -w $it && echo writes; done";
    let text = output(&shell, Program::Sanlock, &["-c", script]);
    assert!(text.ends_with("sees 2 /dev/watchdog /run/* /var/* /proc/* /etc/ld.so.cache /etc/sanlock\n"), "{text}");
}
