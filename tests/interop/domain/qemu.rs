//! libvirt and QEMU take a lease of a domain that was made here. Two private daemons of sanlock stand for two hosts, and
//! `virsh` has libvirt's driver in its own process.

use super::leaselab;
use crate::support::SANLOCK;
use std::os::unix::fs::MetadataExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

const NOBODY: u32 = 65_534;

struct Host {
    folder: PathBuf,
    daemon: Child,
}

/// Runs as the owner of the folder.
fn command(folder: &Path, program: &str, arguments: &str) -> Command {
    let (mut command, owner) = (Command::new(program), folder.metadata().unwrap());
    command.args(arguments.split(' ')).current_dir(folder).uid(owner.uid()).gid(owner.gid());
    command.env("SANLOCK_PRIVILEGED", "0").env("SANLOCK_RUN_DIR", folder).env("HOME", folder);
    command
}

fn soon(is_so: impl Fn() -> bool) {
    assert!((0..50).inspect(|_| std::thread::sleep(Duration::from_millis(100))).any(|_| is_so()));
}

impl Host {
    fn join(here: &Path, id: u8) -> Host {
        let folder = here.join(id.to_string());
        let name = |flag| String::from_utf8(command(&folder, "id", flag).output().unwrap().stdout).unwrap();
        let who = format!("-U {} -G {} -e host{id}", name("-un").trim(), name("-gn").trim());
        let mut daemon = command(&folder, SANLOCK, &format!("daemon -D -w 0 -h 0 -l 0 -L -1 -S -1 {who}"));
        let host = Host { daemon: daemon.stderr(Stdio::null()).spawn().unwrap(), folder };
        let join = format!("client add_lockspace -s LS:{id}:{}/d/dom_md/ids:0 -o 1", here.display());
        soon(|| command(&host.folder, SANLOCK, &join).output().unwrap().status.success());
        host
    }

    /// Ends the QEMU that this host has started, if it runs.
    fn end_machine(&self) {
        let file = self.folder.join("run/qemu/db.pid");
        if let Ok(id) = std::fs::read_to_string(&file) {
            let _ = (command(&self.folder, "kill", id.trim()).status(), std::fs::remove_file(file));
        }
    }

    fn virsh(&self, arguments: &str) -> Result<(), String> {
        let arguments = format!("-c qemu:///embed?root={} {arguments}", self.folder.display());
        let output = command(&self.folder, "virsh", &arguments).output().unwrap();
        if output.status.success() { Ok(()) } else { Err(String::from_utf8_lossy(&output.stderr).into_owned()) }
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        self.end_machine();
        let _ = (self.daemon.kill(), self.daemon.wait());
    }
}

mod on_request {
    use super::*;

    #[test]
    #[ignore = "needs libvirt-sanlock, libvirt-clients, libvirt-daemon-driver-qemu and qemu-system-x86"]
    fn qemu_takes_a_lease_and_a_second_start_is_refused() {
        // The path of a socket must be short.
        let here = &PathBuf::from(format!("/tmp/leaselab-qemu-{}", std::process::id()));
        for host in ["1/etc", "2/etc"].map(|it| here.join(it)) {
            std::fs::create_dir_all(&host).unwrap();
            std::fs::write(host.join("qemu.conf"), "lock_manager = \"sanlock\"\nstdio_handler = \"file\"\n").unwrap();
        }
        leaselab(here, "image domain d --uuid LS --vm db", 0);
        leaselab(here, "simulate vm-storage-loss --seed 0 --trace t", 0);
        let target = format!("'{}/d/dom_md/xleases' offset='3145728'", here.display());
        let xml =
            leaselab(here, "status t --host A --at 50 --what dumpxml", 0).replace("'d0' offset='1048576'", &target);
        std::fs::write(here.join("db.xml"), xml).unwrap();
        // As root, libvirt would use the accounts and folders of the system.
        if here.metadata().unwrap().uid() == 0 {
            assert!(command(here, "chown", &format!("-R {NOBODY}:{NOBODY} .")).status().unwrap().success());
        }
        let shows = |words| soon(|| leaselab(here, "image show d", 0).contains(words));
        let [one, two] = [1, 2].map(|id| Host::join(here, id));
        one.virsh("create ../db.xml").unwrap();
        shows("owned by host id 1, version 1");
        let refusal = two.virsh("create ../db.xml").unwrap_err();
        assert!(refusal.contains("Lease is held by another host"), "{refusal}");
        one.end_machine();
        shows("no owner, version 1");
        two.virsh("create ../db.xml").unwrap();
        shows("owned by host id 2, version 2");
        drop((one, two));
        std::fs::remove_dir_all(here).unwrap();
    }
}
