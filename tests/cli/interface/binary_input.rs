//! Tests that each command refuses input that is no text or has no end, and still reads damaged and large logs. The
//! tests of the crate `inputs` bound the bytes that a refusal takes.

use crate::support::{assert_misuse, folder, leaselab_in, root, shell, stderr, stdout};
use std::fs::File;
use std::io::Write as _;
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::process::Output;

/// Each place of a text file, which stands as `@`.
const CALLS: [&str; 16] = [
    "simulate @",
    "check @",
    "gate @",
    "witnesses @",
    "what-if @ --set io_timeout=20",
    "replay @",
    "shrink @",
    "report @",
    "report run.trace --engine @",
    "status @ --host A --at 1",
    "merge @",
    "tune @",
    "scenario import @",
    "doctor --status @",
    "doctor --hosts @",
    "explain - < @",
];

/// Writes a file with these bytes at these offsets, and holes between them.
fn sparse(file: &Path, length: u64, parts: &[(u64, &[u8])]) {
    let file = File::create(file).expect("it can be made");
    file.set_len(length).expect("it can be sparse");
    parts.iter().for_each(|(offset, bytes)| file.write_all_at(bytes, *offset).expect("it can be written"));
}

#[test]
#[ignore = "slow"]
fn devices_disks_and_sparse_files_are_refused() {
    let folder = folder("no-text");
    std::fs::copy(root().join("tests/traces/daemon-crash.trace"), folder.join("run.trace")).expect("it is there");
    sparse(&folder.join("empty"), 2 << 20, &[]);
    sparse(&folder.join("sparse"), 2 << 30, &[((2 << 30) - 1, b"\n")]);
    sparse(&folder.join("disk"), 64 << 30, &[(1 << 20, &[1, 2, 3, 0xEF].repeat(100))]);
    for (file, cause) in [
        ("/dev/zero", "NUL bytes"),
        ("/dev/urandom", "binary data"),
        ("empty", "only NUL bytes"),
        ("sparse", "NUL bytes"),
        ("disk", "binary data"),
    ] {
        for call in CALLS {
            assert_misuse(&shell(&folder, &format!("leaselab {}", call.replace('@', file))), &["expected text", cause]);
        }
    }
    std::fs::remove_dir_all(folder).expect("it can be removed");
}

#[test]
fn an_endless_text_is_no_scenario_trace_or_result() {
    let folder = folder("endless-text");
    for (call, expected) in [
        ("simulate -", "a scenario"),
        ("gate /dev/stdin", "a scenario"),
        ("replay -", "a trace"),
        ("shrink -", "a trace"),
        ("merge -", "results"),
    ] {
        let refused = shell(&folder, &format!("yes '# more' 2>/dev/null | leaselab {call}"));
        assert_misuse(&refused, &[expected, "more than 1 MiB"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_scenario_with_many_events_is_read() {
    let folder = folder("large-scenario");
    let event =
        "[[event]]\nat = \"9h\"\nhost = \"A\"\ndo = \"cut\"\nlasts = \"1s\"\n# An outage after the end of the run.\n";
    std::fs::write(folder.join("large.toml"), event.repeat(13_000) + "[unknown]\n").expect("it can be written");
    assert_misuse(&shell(&folder, "leaselab simulate large.toml"), &["large.toml:78001", "unknown"]);
    assert_misuse(&shell(&folder, &format!("yes '{event}' 2>/dev/null | leaselab simulate -")), &["more than 32 MiB"]);
}

#[test]
fn logs_are_read_despite_nul_bytes_in_each_form() {
    let folder = folder("logs-with-gaps");
    let log = std::fs::read(root().join("tests/data/samples/incident/node1.sanlock.log")).expect("it is there");
    let middle = log.len() / 2 + log[log.len() / 2..].iter().position(|byte| *byte == b'\n').expect("a line ends") + 1;
    let crashed = [&log[..middle], &vec![0; 3 << 20], &log[middle..], &[0; 5_000]].concat();
    let mut packed = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    packed.write_all(&crashed).expect("it is in memory");
    let utf16 = [0xFF, 0xFE].into_iter().chain(crashed.iter().flat_map(|byte| [*byte, 0])).collect();
    for (name, bytes) in [
        ("plain", log.clone()),
        ("packed", packed.finish().expect("it is in memory")),
        ("utf16", utf16),
        ("crashed", crashed),
    ] {
        std::fs::write(folder.join(name), bytes).expect("it can be written");
    }
    // This is what logrotate's `copytruncate` leaves of a large log.
    sparse(&folder.join("truncated"), 0, &[(100 << 20, &log)]);
    let table = |output: &Output| {
        assert!(output.status.success(), "{}", stderr(output));
        serde_json::from_str::<serde_json::Value>(&stdout(output)).expect("it is JSON")["rows"].clone()
    };
    let expected = table(&leaselab_in(&folder, "tune plain --json -"));
    assert!(expected.is_array());
    for name in ["crashed", "packed", "utf16", "truncated"] {
        let read = leaselab_in(&folder, &["tune", name, "--verbose", "--json", "-"]);
        assert!(table(&read) == expected && stderr(&read).contains("read 188 of 188"), "{name}: {}", stderr(&read));
    }
    // A pipe with a name can be opened twice, but gives each byte only once.
    let piped = shell(&folder, "cat plain | leaselab tune /dev/stdin --verbose");
    assert!(stdout(&piped).contains("read 188 of 188"), "{}", stdout(&piped));
}

#[test]
fn doctor_judges_a_packed_log_as_far_as_it_goes() {
    let folder = folder("cut-off");
    let line = |second: u32| {
        format!(
            "2026-12-22 16:30:00 {second} [77]: s1 renewal error -202 delta_length 10 last_success {}\n",
            second - 30
        )
    };
    // The first is shorter than the part by which a file is recognised.
    for count in [40, 5_000] {
        let log = (100..100 + count).map(line).collect::<String>();
        let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        gzip.write_all(log.as_bytes()).expect("it is in memory");
        let packed = gzip.finish().expect("it is in memory");
        std::fs::write(folder.join("cut.log.gz"), &packed[..packed.len() * 3 / 4]).expect("it can be written");
        let run = leaselab_in(&folder, "doctor cut.log.gz");
        let text = crate::support::unwrapped(&stdout(&run));
        assert_eq!((run.status.code(), stderr(&run).as_str()), (Some(1), ""), "{text}");
        assert!(text.contains("renew") && text.matches("is cut off").count() == 1, "{text}");

        // Other commands would give a figure that the missing lines may change.
        assert_misuse(&leaselab_in(&folder, "tune cut.log.gz"), &["cut.log.gz", "the packed file is cut off"]);
        std::fs::write(folder.join("cut.log.gz"), &packed[..11]).expect("it can be written");
        let run = leaselab_in(&folder, "doctor cut.log.gz");
        assert_misuse(&run, &["cut.log.gz: cannot read it: the packed file is cut off"]);
    }
    let image = std::fs::read(root().join("tests/released/stored/images/used.img.gz")).expect("it is there");
    std::fs::write(folder.join("cut.img.gz"), &image[..image.len() / 2]).expect("it can be written");
    assert_misuse(&leaselab_in(&folder, "doctor cut.img.gz"), &["the packed file is cut off"]);
}
