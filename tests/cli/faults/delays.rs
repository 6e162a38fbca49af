//! Compares each delay that emulated hosts have had with the runs of a scenario that states the same settings.

use crate::doctor::records::unpacked;
use crate::support::{read, root};
use cluster::{Access, DelaySample, Loss};
use model::{Event, Instant, Sink};
use scenarios::hard_cases::{self, Corner};
use scenarios::{Case, ProfileName, RunRequest, Scenario};
use std::collections::BTreeMap;
use std::fs;

/// The seconds from a cut until a VM's write fails, and until the path works again.
#[derive(Default)]
struct Delays {
    cut: Option<Instant>,
    failed: Option<f64>,
    resumed: Option<f64>,
}

impl Sink for Delays {
    fn event(&mut self, at: Instant, event: &Event) {
        let seconds = self.cut.map(|cut| at.micros_since(cut) as f64 / 1e6);
        match event {
            Event::PathChanged { .. } if self.cut.is_none() => self.cut = Some(at),
            Event::PathChanged { .. } => self.resumed = self.resumed.or(seconds),
            Event::GuestTold { failed: true, .. } => self.failed = self.failed.or(seconds),
            _ => {}
        }
    }
}

/// Returns the delays of the hard cases in which I/O waits shortest and longest. The time to reconnect is the longest in
/// both. `keys` are those of the storage.
fn extremes(keys: &str, outage: u32) -> [Delays; 2] {
    let text = format!(
        "[run]\nduration = '{}s'\nheal = false\n[cluster]\nhosts = 1\nio_timeout = 60\n[[storage]]\n{keys}\n\
         [[resource]]\nname = 'db'\n[[vm]]\nname = 'db'\non = 'A'\nlease = 'db'\n\
         [[event]]\nat = '200s..330s'\ndo = 'cut'\nlasts = '{outage}s'\n[expect]\nnever = ['reset']\n",
        420 + outage
    );
    let scenario = Scenario::parse("x", "x.toml", &text).expect("it is a scenario");
    [false, true].map(|waits_longest| {
        let is_wanted = |it: Corner| it.is_before_renewal && it.waits_longest == waits_longest;
        let mut seeds = hard_cases::beside(&scenario, &(0..10));
        let seed = seeds.find(|seed| Corner::of(&scenario, *seed).is_some_and(is_wanted)).expect("each corner has one");
        let mut delays = Delays::default();
        RunRequest::of(&Case::new(&scenario, ProfileName::Sanlock385, seed)).sink(&mut delays).run();
        delays
    })
}

/// Returns the shortest and the longest time until I/O fails, in seconds.
fn time_to_fail(keys: &str) -> std::ops::RangeInclusive<f64> {
    let [shortest, longest] = extremes(keys, 400).map(|delays| delays.failed.expect("the outage is long enough"));
    shortest..=longest
}

fn keys_of(access: &Access) -> String {
    match access {
        Access::Iscsi { no_path_retry, polling_interval, fast_io_fail_tmo } => format!(
            "no_path_retry = '{no_path_retry}'\npolling_interval = {polling_interval}\nfast_io_fail_tmo = {fast_io_fail_tmo}"
        ),
        Access::Nfs(options) => {
            let key = |option: &str| match option.split_once('=') {
                Some(("vers", version)) => format!("vers = '{version}'\n"),
                Some(_) => format!("{option}\n"),
                None => format!("{option} = true\n"),
            };
            format!("kind = 'nfs'\n{}", options.split(',').map(key).collect::<String>())
        }
        _ => unreachable!("no sample has another"),
    }
}

/// Returns the samples of the faults that a `cut` stands for. The manual says what the others change.
fn samples() -> Vec<DelaySample> {
    let mut all = Vec::new();
    for file in fs::read_dir(root().join("real/cluster/measurements/delays")).expect("it is a folder") {
        let text = read(&file.expect("it is a file").path());
        all.extend(text.lines().map(|line| serde_json::from_str::<DelaySample>(line).expect("it is a sample")));
    }
    all.retain(|sample| sample.loss == Loss::Silent);
    all
}

#[test]
#[ignore = "slow"]
fn multipath_has_failed_each_write_when_a_run_can() {
    let mut ranges = BTreeMap::new();
    let mut count = 0;
    for sample in samples() {
        if let (Access::Iscsi { .. }, Some(failed)) = (&sample.access, sample.failed) {
            let range = ranges.entry(keys_of(&sample.access)).or_insert_with_key(|keys| time_to_fail(keys));
            assert!(range.contains(&failed), "{range:?} lacks {sample:?}");
            count += 1;
        }
    }
    assert!(count > 90 && ranges.len() > 20, "{count} samples of {} settings", ranges.len());
}

#[test]
#[ignore = "slow"]
fn each_host_has_resumed_no_later_than_a_run_can() {
    let mut closest = BTreeMap::new();
    for sample in samples() {
        let [_, slowest] = extremes(&keys_of(&sample.access), sample.outage);
        let spare = slowest.resumed.expect("the run is long enough") - sample.resumed.expect("each host has resumed");
        // After a failed write, the measurement tries again only every second.
        assert!(
            spare >= if sample.failed.is_some() { -1.0 } else { 0.0 },
            "{:?} is before {sample:?}",
            slowest.resumed
        );
        let kind = match &sample.access {
            Access::Nfs(options) => options.rsplit(',').next().expect("it has options").to_owned(),
            _ => "iscsi".to_owned(),
        };
        if sample.outage > 60 {
            closest.entry(kind).and_modify(|least: &mut f64| *least = least.min(spare)).or_insert(spare);
        }
    }
    // A bound far above all samples would only slow each failover.
    assert!(closest.len() == 3 && closest.values().all(|spare| *spare < 8.0), "{closest:?}");
}

/// Returns the seconds from each cut in a transcript until the first write of its host has failed.
fn failures_in(transcript: &str) -> Vec<f64> {
    let mut cuts = BTreeMap::new();
    let mut failures = Vec::new();
    for line in transcript.lines() {
        let words: Vec<_> = line.split_whitespace().collect();
        let [time, host, what, ..] = words[..] else { continue };
        let Some((minutes, seconds)) = time.split_once(':') else { continue };
        let now = 60.0 * minutes.parse::<f64>().expect(line) + seconds.parse::<f64>().expect(line);
        if line.ends_with(" are cut") {
            cuts.insert(host, now);
        } else if what == "failed" {
            failures.extend(cuts.remove(host).map(|cut| now - cut));
        } else if what == "wrote" && cuts.get(host).is_some_and(|cut| now > cut + 1.0) {
            cuts.remove(host);
        }
    }
    failures
}

#[test]
#[ignore = "slow"]
fn so_has_multipath_in_the_records_of_confirm() {
    let mut ranges = BTreeMap::new();
    let mut count = 0;
    for suite in ["debian-12", "lvm-2.03.42", "unstable"] {
        for file in fs::read_dir(root().join("real/cluster/records").join(suite)).expect("it is a folder") {
            let file = file.expect("it is a file").file_name().into_string().expect("it is text");
            let Some(name) = file.strip_suffix(".tar.xz") else { continue };
            let transcript = read(&unpacked(&format!("{suite}/{name}"), "delays").join("transcript.txt"));
            // Without a queue, a host that has no volume open writes, and so fails, only much later.
            let Some(retries) =
                transcript.lines().find_map(|it| it.split_once("  no_path_retry ")?.1.parse::<u32>().ok())
            else {
                continue;
            };
            let range = ranges.entry(retries).or_insert_with(|| time_to_fail(&format!("no_path_retry = {retries}")));
            for failed in failures_in(&transcript) {
                assert!(range.contains(&failed), "{suite}/{name}: {range:?} lacks {failed}");
                count += 1;
            }
        }
    }
    assert!(count >= 24, "{count}");
}

#[test]
fn a_stated_time_wins_and_a_file_without_settings_has_none() {
    for (keys, resumed) in [
        ("no_path_retry = 16", 105.0),
        ("polling_interval = 10", 115.0),
        ("no_path_retry = 16\n[site]\nstorage = 'fc'", 95.0),
        ("no_path_retry = 16\nreconnect = '0s..2s'", 92.0),
        ("no_path_retry = 16\nreconnect = '0s'", 90.0),
        ("kind = 'nfs'\nretrans = 6", 119.0),
        ("kind = 'nfs'\nretrans = 6\nreconnect = '3s'", 93.0),
        ("kind = 'nfs'", 90.0),
        ("fails_after = '50s'", 90.0),
        ("fails_after = '50s'\nno_path_retry = 16", 105.0),
        ("", 90.0),
    ] {
        assert_eq!(extremes(keys, 90)[1].resumed, Some(resumed), "{keys}");
    }
    for keys in ["", "no_path_retry = 16", "no_path_retry = 'queue'", "polling_interval = 10"] {
        assert_eq!(time_to_fail(&format!("fails_after = '50s..52s'\n{keys}")), 50.0..=52.0, "{keys}");
    }
    assert_eq!(time_to_fail("no_path_retry = 16\n[site]\nstorage = 'fc'"), time_to_fail("no_path_retry = 16"));
}
