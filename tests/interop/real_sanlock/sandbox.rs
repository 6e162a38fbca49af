//! The start and the end of the sandbox. `real/src/isolation.rs` tests what can be reached from it.

use super::{run, says};
use crate::support::{LEASELAB, folder, sanlock_is_installed};
use std::process::{Command, Stdio};
use std::time::Duration;

#[test]
fn a_wrong_program_is_refused_in_one_line() {
    let here = &folder("real-wrong");
    says(here, "gate --sanlock ./missing", 2, "install the package sanlock");
    says(here, "gate --sanlock .", 2, "found a directory");
    if sanlock_is_installed() {
        says(here, "gate --sanlock /bin/true", 2, "expected sanlock 3.8.5 or newer");
        says(here, "gate --sanlock sanlock --wdmd /usr/sbin/sanlock", 2, "expected wdmd");
    }
}

#[test]
fn without_namespaces_nothing_is_started() {
    if !sanlock_is_installed() {
        return;
    }
    let here = &folder("real-refused");
    for kind in ["user", "mnt", "pid", "ipc", "net"] {
        // The limit belongs to the new user namespace.
        let script = format!("echo 0 > /proc/sys/user/max_{kind}_namespaces; exec '{LEASELAB}' compare");
        std::fs::write(here.join("limited"), script).unwrap();
        assert!(run("unshare", here, "-Ur sh -e limited", 2).contains("only in namespaces of its own"));
    }
}

/// Returns the id, the name and the parent of each live process.
fn processes() -> Vec<(String, String, String)> {
    let one = |entry: std::fs::DirEntry| {
        let text = std::fs::read_to_string(entry.path().join("stat")).ok()?;
        let (start, rest) = text.rsplit_once(") ").filter(|(_, rest)| !rest.starts_with('Z'))?;
        let (id, name) = start.split_once(" (")?;
        Some((id.to_owned(), name.to_owned(), rest.split(' ').nth(1)?.to_owned()))
    };
    std::fs::read_dir("/proc").unwrap().flatten().filter_map(one).collect()
}

fn eventually(mut condition: impl FnMut() -> bool) {
    assert!((0..3_000).inspect(|_| std::thread::sleep(Duration::from_millis(20))).any(|_| condition()));
}

#[test]
#[ignore = "slow"]
fn nothing_is_left_however_the_program_ends() {
    if !sanlock_is_installed() {
        return;
    }
    for (signal, seeds) in [("0", "1..9"), ("INT", "1..9999"), ("KILL", "1..9999")] {
        let (here, mut command) = (folder("real-ends"), Command::new(LEASELAB));
        command.args(["simulate", "power-loss", "--count", "--sanlock", "sanlock", "--seeds", seeds]);
        let mut child = command.current_dir(&here).env("TMPDIR", &here).stdout(Stdio::null()).spawn().unwrap();
        let mut family = vec![child.id().to_string()];
        eventually(|| {
            let children: Vec<_> = processes().into_iter().filter(|(.., parent)| family.contains(parent)).collect();
            family.extend(children.iter().map(|(id, ..)| id.clone()));
            children.iter().any(|(_, name, _)| name == "sanlock-helper")
        });
        // This is the first process of the sandbox.
        for kind in ["user", "mnt", "pid", "ipc", "net"] {
            let first = processes().into_iter().find(|(.., parent)| *parent == family[1]).unwrap().0;
            let [own, its] = ["self", &first].map(|id| std::fs::read_link(format!("/proc/{id}/ns/{kind}")).unwrap());
            assert_ne!(own, its);
        }
        Command::new("sh").args(["-c", &format!("kill -s {signal} {}", child.id())]).status().unwrap();
        child.wait().unwrap();
        eventually(|| processes().iter().all(|(id, ..)| !family.contains(id)));
        assert_eq!(here.read_dir().unwrap().count(), 0);
    }
}
