//! Tests `explain` as a user runs it: words, lines from standard input, JSON, and exit statuses. The `explain` crate
//! has tests of the explanations.

use crate::support::leaselab_reading;
use serde_json::Value;
use std::process::Output;

fn explain(arguments: &[&str], input: &[u8]) -> Output {
    leaselab_reading(input, &[&["explain"], arguments].concat())
}

#[test]
fn words_are_explained_in_the_first_line() {
    for (arguments, first) in [
        (&["-243"][..], "-243 SANLK_ACQUIRE_IDLIVE: Another host holds the lease and is alive."),
        (&["SIGTERM"], "15 SIGTERM: The process is asked to end."),
        (
            &["check_our_lease", "warning", "60"],
            "In 20 s this host loses its leases; its watchdog may fire in 70 to 80 s.",
        ),
        (&["check_our_lease warning 125", "--io-timeout", "20"], "In 35 s this host loses its leases"),
        (&["--io-timeout=20", "check_our_lease warning 125"], "In 35 s this host loses its leases"),
        (&["What", "does", "-202,", "-243", "mean?"], "-202 SANLK_AIO_TIMEOUT: The storage did not answer in time."),
        (&["why", "did", "sanlock", "kill", "my", "VM?"], "Why did sanlock kill my VM?\nsanlock ends a VM when"),
    ] {
        let output = explain(arguments, b"");
        let text = String::from_utf8(output.stdout).expect("it writes UTF-8");
        assert_eq!(output.status.code(), Some(0), "{arguments:?}: {text}");
        assert!(text.starts_with(first), "{arguments:?}: {text}");
    }
}

#[test]
fn lines_are_read_from_standard_input() {
    let line = "2026-12-17 15:25:03 7339 [32579]: s3 check_our_lease failed 80\n";
    let as_utf16 = [0xFF, 0xFE].into_iter().chain(line.encode_utf16().flat_map(u16::to_le_bytes)).collect::<Vec<_>>();
    for input in [line.repeat(3).as_bytes(), &as_utf16] {
        let output = explain(&["-", "--json"], input);
        let answer = serde_json::from_slice::<Value>(&output.stdout).expect("it is JSON");
        assert_eq!((&answer["format"], &answer["version"]), (&"leaselab-explain".into(), &1.into()));
        assert_eq!(answer["explanations"][0]["id"], "lease-lost");
        assert_eq!(answer["explanations"].as_array().map(Vec::len), Some(1));
    }
}

#[test]
#[ignore = "slow"]
fn what_is_unknown_or_misused_has_its_own_status() {
    let unknown = explain(&["check_our_leas", "warnin"], b"");
    let text = String::from_utf8_lossy(&unknown.stdout);
    assert_eq!(unknown.status.code(), Some(3), "{text}");
    assert!(text.starts_with("Not recognised: ") && text.contains("Did you mean: check_our_lease"), "{text}");
    for (arguments, part) in [
        (&[][..], "WORDS"),
        (&["Cargo.toml"], "leaselab explain - < Cargo.toml"),
        (&["-202", "--io-timeout", "0"], "--io-timeout"),
    ] {
        let output = explain(arguments, b"");
        let text = String::from_utf8_lossy(&output.stderr);
        assert_eq!((output.status.code(), text.lines().count()), (Some(2), 1), "{arguments:?}: {text}");
        assert!(text.contains(part), "{arguments:?}: {text}");
    }
}

#[test]
fn a_line_that_begins_with_500_signs_is_not_recognised() {
    let output = explain(&["-"], format!("{} foo\n", "=".repeat(500)).as_bytes());
    assert_eq!(output.status.code(), Some(3), "{output:?}");
}
