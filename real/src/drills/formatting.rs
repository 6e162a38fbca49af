//! Lets a real sanlock format a disk, so that its bytes can be compared with those that leaselab writes.

use super::bench::{Bench, SECOND, Stop, bytes_of};
use crate::build::Sanlock;
use crate::system::call::DeviceKind;
use crate::system::programs::Program;
use model::external::Device;

impl Sanlock {
    /// Starts the daemon on a host that has `device` as `/disks/0`, and runs `sanlock` with each of these command lines,
    /// whose words are separated by blanks. Returns the first `length` bytes of the disk, which was empty before.
    ///
    /// # Errors
    ///
    /// If a command fails, or a program crashes.
    pub fn disk_after(&self, device: Device, commands: &[&str], length: u64) -> Result<Vec<u8>, String> {
        let mut bench = Bench::new(self);
        if let Some((kind, sector_size)) = DeviceKind::of(device) {
            bench.host("A").kernel.equipment.attach(0, kind, sector_size);
        }
        let what = |stop: Stop| stop.what;
        bench.start(("A", "daemon"), Program::Sanlock, &["daemon", "-D", "-w", "0", "-e", "host"]).map_err(what)?;
        bench.settle().map_err(what)?;
        for command in commands {
            bench.start(("A", "command"), Program::Sanlock, &command.split(' ').collect::<Vec<_>>()).map_err(what)?;
            let ending = |bench: &mut Bench<'_>| bench.host("A").processes["command"].ending.clone();
            bench.pass_until(bench.now + 200 * SECOND, &|bench| ending(bench).is_some()).map_err(what)?;
            if ending(&mut bench).as_deref() != Some("0") {
                let lines = bench.host("A").processes["command"].output.iter();
                let output = lines.map(|(_, line)| line.as_str()).collect::<Vec<_>>().join("; ");
                return Err(format!("`sanlock {command}` has failed: {output}"));
            }
        }
        Ok(bytes_of(&bench.disk(0).runs(0, length / 512)))
    }
}
