//! Measures the delays of the storage on emulated hosts: how long I/O waits in an outage, and when it resumes.
//!
//! Each host writes to several storages, and each of these paths goes through its own series of outages. No daemon of
//! sanlock or LVM runs, and the simulator has no part in a measurement.

use crate::commands::{MultipathSettings, mount_command, multipath_conf};
use crate::drive::with_date;
use crate::guest::Start;
use crate::image::Image;
use crate::rack::{ARRAY, Message, Rack};
use crate::switch::Frame;
use crate::{SECOND, Watch};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::Path;

/// The time before each outage, in which multipathd returns to its slowest rate of tests and TCP to its fastest.
const REST: u64 = 30 * SECOND;
/// A path that has not resumed this long after its outage is given up.
const RESUME_LIMIT: u64 = 150 * SECOND;

/// How a host reaches a storage.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Access {
    /// Two paths under multipath. All storages of a host must have the same timers.
    Iscsi {
        /// A number, `fail` or `queue`.
        no_path_retry: String,
        /// In seconds.
        polling_interval: u32,
        /// In seconds.
        fast_io_fail_tmo: u32,
    },
    /// A mount with these options.
    Nfs(String),
}

/// What becomes of a host's packets in an outage.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Loss {
    /// All are dropped, those of ARP included, as in a scenario's `cut`.
    Silent,
    /// All are dropped, but the host's ARP entry stays valid, as behind a router that reports nothing.
    Routed,
    /// The iSCSI target closes its connections, and refuses new ones. No other host may use that storage.
    Refused,
}

/// One outage of one path, and what the host did. All times are in seconds since the outage began.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DelaySample {
    /// The number of the host, from 1 to 9.
    pub host: usize,
    /// The index of the storage.
    pub storage: u8,
    /// The same in all samples of a path.
    pub access: Access,
    /// The same in all samples of a path.
    pub loss: Loss,
    /// The seconds between two writes that succeed. The same in all samples of a path.
    pub pause: u32,
    /// The length of the outage.
    pub outage: u32,
    /// When the first write failed.
    #[serde(default)]
    pub failed: Option<f64>,
    /// When the first write succeeded after the outage.
    #[serde(default)]
    pub resumed: Option<f64>,
    /// When an NFS host sent TCP segments that were dropped.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub segments: Vec<f64>,
    /// When an NFS host began to ask for the server's Ethernet address in vain. It asks three times.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lookups: Vec<f64>,
}

/// A host, and the index of a storage.
type PathId = (usize, u8);

/// The outages of one path.
struct Series {
    /// The indices of the samples that have not ended.
    pending: VecDeque<usize>,
    /// When the first of them begins or began.
    begins: u64,
    stage: Stage,
}

#[derive(Clone, Copy, PartialEq)]
enum Stage {
    Resting,
    Cut,
    Resuming,
}

impl DelaySample {
    /// Runs the outages of these samples, and returns them with new results. `folder` gets the transcript.
    pub fn measure(
        mut samples: Vec<DelaySample>,
        image: &Image,
        folder: &Path,
        watch: Watch<'_>,
    ) -> Result<Vec<DelaySample>, String> {
        let mut paths: BTreeMap<PathId, Series> = BTreeMap::new();
        for (index, sample) in samples.iter_mut().enumerate() {
            (sample.failed, sample.resumed, sample.segments, sample.lookups) = (None, None, Vec::new(), Vec::new());
            // An odd step spreads the outages over the phases of the hosts' timers.
            let begins = REST + 700_000 * paths.len() as u64;
            let new = Series { pending: VecDeque::new(), begins, stage: Stage::Resting };
            paths.entry((sample.host, sample.storage)).or_insert(new).pending.push_back(index);
        }
        let firsts: Vec<_> = paths.values().map(|series| &samples[series.pending[0]]).collect();
        let mut rack = set_up(&firsts, image, folder, watch)?;
        rack.begin_scenario();
        while paths.values().any(|series| !series.pending.is_empty()) {
            let message = rack.next()?;
            for (path, series) in &mut paths {
                let Some(&index) = series.pending.front() else { continue };
                let report = match &message {
                    Some((host, Message::Report { what, name })) if (*host, name.parse()) == (path.0, Ok(path.1)) => {
                        Some(what.as_str())
                    }
                    _ => None,
                };
                series.follow(&mut samples[index], report, &mut rack);
            }
        }
        let hosts: BTreeSet<_> = samples.iter().map(|sample| sample.host).collect();
        rack.collect(&Vec::from_iter(hosts))?;
        Ok(samples)
    }

    fn address(&self, portal: u8) -> String {
        format!("10.{portal}.0.{}", self.storage + 1)
    }

    /// Returns the script that writes to the storage, and reports each result. It repeats a failed write every second.
    fn writer(&self) -> String {
        let DelaySample { storage, pause, .. } = self;
        let mut script = String::new();
        if self.loss == Loss::Routed {
            for portal in [1, 2] {
                script += &format!("busybox arp -s {} 52:54:00:00:00:00\n", self.address(portal));
            }
        }
        let direct = "/usr/bin/dd if=/etc/machine-id bs=4096 conv=sync,notrunc oflag=direct >&4";
        let (open, write) = match self.access {
            Access::Iscsi { .. } => (format!("exec 4<>/dev/mapper/disk{storage}"), direct),
            // The file stays open, because an open waits for the server, too. dd leaves O_DIRECT set, and NFS takes any
            // length, so later writes need no process, which is dear under emulation.
            Access::Nfs(_) => (format!("exec 4<>/mnt/{storage}/disk{storage}; {direct}"), "echo >&4"),
        };
        script
            + &format!(
                "{open}\nwhile :; do\nif {write} 2>/dev/null\n\
                 then echo wrote {storage} >&3; read -t {pause} <>/run/lab/silence\n\
                 else echo failed {storage} >&3; read -t 1 <>/run/lab/silence; fi\ndone"
            )
    }

    fn set_outage(&self, is_out: bool, rack: &mut Rack<'_>) {
        rack.note(self.host, &format!("storage {} {}", self.storage, if is_out { "is lost" } else { "is back" }));
        if self.loss != Loss::Refused {
            return rack.switch.set_cut(self.host, self.storage, is_out);
        }
        let group = format!("/sys/kernel/config/target/iscsi/iqn.2020-01.example:storage{}/tpgt_1", self.storage + 1);
        let portals = format!("np/{}:3260 np/{}:3260", self.address(1), self.address(2));
        let (enable, verb) = if is_out { (0, "rmdir") } else { (1, "mkdir") };
        rack.send(ARRAY, &format!("cd {group} && echo {enable} >enable && {verb} {portals}"));
    }
}

impl Series {
    /// Notes the writer's report in the current sample, and begins or ends its outage when that is due.
    fn follow(&mut self, sample: &mut DelaySample, report: Option<&str>, rack: &mut Rack<'_>) {
        let Some(elapsed) = rack.now().checked_sub(self.begins) else { return };
        let seconds = (elapsed / 100_000) as f64 / 10.0;
        let outage = u64::from(sample.outage) * SECOND;
        if report == Some("failed") && self.stage != Stage::Resting {
            sample.failed.get_or_insert(seconds);
        }
        for frame in rack.switch.take_dropped(sample.host, sample.storage) {
            let (times, gap) = match frame {
                Frame::Ip => (&mut sample.segments, 0.0),
                Frame::Arp => (&mut sample.lookups, 2.9),
            };
            if matches!(sample.access, Access::Nfs(_)) && times.last().is_none_or(|last| seconds > last + gap) {
                times.push(seconds);
            }
        }
        match self.stage {
            Stage::Resting => {
                sample.set_outage(true, rack);
                self.begins = rack.now();
                self.stage = Stage::Cut;
            }
            Stage::Cut if elapsed >= outage => {
                sample.set_outage(false, rack);
                self.stage = Stage::Resuming;
            }
            Stage::Resuming if report == Some("wrote") || elapsed > outage + RESUME_LIMIT => {
                if report == Some("wrote") {
                    sample.resumed = Some(seconds);
                }
                self.pending.pop_front();
                self.begins = rack.now() + REST + 700_000 * self.pending.len() as u64;
                self.stage = Stage::Resting;
            }
            Stage::Cut | Stage::Resuming => {}
        }
    }
}

/// Starts the guests, and a writer for each path. `paths` has one sample of each.
fn set_up<'a>(paths: &[&DelaySample], image: &Image, folder: &Path, watch: Watch<'a>) -> Result<Rack<'a>, String> {
    let hosts = paths.iter().map(|path| path.host).max().unwrap_or(0);
    let storages = paths.iter().map(|path| path.storage + 1).max().unwrap_or(0);
    let names = (1..=hosts).map(|host| format!("host{host}")).collect();
    let mut rack = Rack::new(folder, names, "measuring the delays", watch)?;
    rack.start(ARRAY, Start::Restore(&image.folder), Some((&image.empty_disks()?, false)))?;
    for storage in 0..storages {
        rack.run(ARRAY, &format!("serve {} {storage}", storage + 1))?;
    }
    rack.run(ARRAY, &format!("serve-files {storages}"))?;
    for host in 1..=hosts {
        rack.start(host, Start::Restore(&image.folder), None)?;
        rack.is_needed[host] = true;
    }
    rack.run_all(&Vec::from_iter((1..=hosts).map(|host| (host, with_date(&attach(host, paths))))))?;
    for path in paths {
        rack.send(path.host, &path.writer());
    }
    Ok(rack)
}

/// Returns the script that gives a host its storages. They must be of one kind, and have the indices from 0 on.
fn attach(host: usize, paths: &[&DelaySample]) -> String {
    let mut disks = Vec::new();
    let mut mounts = String::new();
    for path in paths.iter().filter(|path| path.host == host) {
        match path.access {
            Access::Iscsi { ref no_path_retry, polling_interval, fast_io_fail_tmo } => {
                disks.push(MultipathSettings {
                    no_path_retry: no_path_retry.clone(),
                    polling_interval,
                    fast_io_fail_tmo,
                });
            }
            Access::Nfs(ref options) => mounts += &mount_command(path.storage.into(), options),
        }
    }
    format!("set -e\n{}attach {host} {count} {count}\n{mounts}", multipath_conf(&disks, false), count = disks.len())
}
