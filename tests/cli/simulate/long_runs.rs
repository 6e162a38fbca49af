//! Tests runs that take longer than a user can wait, and that have more events than fit into memory.

#![cfg(target_os = "linux")]

use crate::support::{LEASELAB, command, depth, folder, json, printed, sample, shell, unwrapped, width};
use std::path::Path;
use std::process::{Child, Command, Output};

/// Writes a scenario with repeated faults that lasts so many simulated seconds.
fn storm(folder: &Path, hosts: u32, seconds: u32) -> String {
    let file = folder.join("storm.toml");
    let text = format!(
        "# A storm that lasts.\n\n[cluster]\nhosts = {hosts}\n\n[faults.cut]\nevery = \"60s..300s\"\n\n\
         [faults.kill-daemon]\n\n[run]\nduration = \"{seconds}s\"\n"
    );
    std::fs::write(&file, text).expect("it can be written");
    file.to_str().expect("UTF-8").to_owned()
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).expect("it writes UTF-8")
}

/// Whether a program already handles interrupts, and is in the middle of its work.
fn works(child: &Child, hundredths: u64) -> bool {
    let read = |file: &str| std::fs::read_to_string(format!("/proc/{}/{file}", child.id())).unwrap_or_default();
    let status = read("status");
    let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:")).unwrap_or("0").trim();
    let listens = u64::from_str_radix(caught, 16).is_ok_and(|caught| caught >> 1 & 1 == 1);
    // The processor time in user mode, in hundredths of a second.
    let used = read("stat").rsplit(')').next().and_then(|rest| rest.split_whitespace().nth(11)?.parse::<u64>().ok());
    listens && used.is_some_and(|used| used >= hundredths)
}

/// Starts a run, sends it a signal as soon as it works, and waits for its end.
pub(crate) fn interrupted(arguments: &[&str], signal: &str) -> Output {
    interrupted_after(10, arguments, signal)
}

/// The same, after so many hundredths of a second of processor time.
pub(crate) fn interrupted_after(hundredths: u64, arguments: &[&str], signal: &str) -> Output {
    let child = command(LEASELAB, arguments).spawn().expect("it runs");
    while !works(&child, hundredths) {
        std::thread::yield_now();
    }
    crate::support::send_signal(signal, child.id());
    child.wait_with_output().expect("it ends")
}

#[test]
#[ignore = "slow"]
fn an_interrupt_ends_a_run_with_what_is_known() {
    let folder = folder("interrupted");
    let file = storm(&folder, 32, 1_000_000);
    let trace = folder.join("storm.trace");
    let one = ["simulate", &file, "--seed", "1", "--trace", trace.to_str().expect("UTF-8")];
    for (arguments, signal) in
        [(&one[..], "-INT"), (&one[..4], "-TERM"), (&["simulate", &file, "--seeds", "0..9"], "-INT")]
    {
        let output = interrupted(arguments, signal);
        let (said, errors) = (unwrapped(&text(&output.stdout)), text(&output.stderr));
        assert_eq!(output.status.code(), Some(3), "{arguments:?} {signal}: {said}{errors}");
        assert!(said.contains("Not decided") && said.contains(" s of seed "), "{arguments:?} {signal}: {said}");
        assert!(said.contains("no violation until then"), "{arguments:?} {signal}: {said}");
    }
    assert!(!trace.exists(), "half a trace is none");
    for arguments in [
        &["witnesses", &file][..],
        &["simulate", &file, "--root-causes", "--profile", "sanlock_3_8_5"],
        &["gate", &file],
    ] {
        let output = interrupted(arguments, "-INT");
        assert_eq!(output.status.code(), Some(3), "{arguments:?}: {}{}", text(&output.stdout), text(&output.stderr));
    }
}

/// Runs a command that must end within so many seconds of processor time, however busy the computer is. Returns its exit
/// status and its output.
fn working_at_most(seconds: u32, folder: &Path, line: &str) -> (i32, String) {
    let output = shell(folder, &format!("ulimit -t {seconds} && exec leaselab {line}"));
    (output.status.code().unwrap_or_else(|| panic!("{line} has not ended in time")), unwrapped(&printed(&output)))
}

#[test]
#[ignore = "slow"]
fn a_budget_ends_a_run_that_has_begun() {
    let folder = folder("budget-of-a-run");
    let file = storm(&folder, 32, 1_000_000);
    for more in sample(["--shard 1/2 --json part.json", "", "--estimate", "--guided --seeds 9", "--root-causes"], 3) {
        let line = format!("simulate {file} --profile sanlock_3_8_5 --property I-PACE --budget 100ms -j 1 {more}");
        let (status, said) = working_at_most(10, &folder, &line);
        assert!(status == 3 || more == "--root-causes" && status == 1, "{line}: {said}");
    }
    let part = json(&folder.join("part.json"));
    assert_eq!((&part["results"][0]["actions"], &part["finished"][0]["ranges"]), (&0.into(), &serde_json::json!([])));
}

#[test]
fn a_budget_ends_the_shrinking_of_a_long_trace() {
    let folder = folder("budget-of-shrink");
    // Without a budget, the first takes seconds to shrink, and the second much longer.
    let (run, property) =
        depth(("mixed-io-timeouts --seed 32", "I-EX"), ("contenders-at-high-rate --seed 41", "I-PROG"));
    let line = format!("simulate {run} --profile sanlock_3_8_5 --property {property} --trace long.trace");
    assert!(working_at_most(60, &folder, &line).1.contains(&format!("{property} is violated")));
    let (status, said) = working_at_most(30, &folder, "shrink long.trace --budget 100ms");
    assert!(status == 0 && said.contains("The search stopped early"), "{said}");
    assert_eq!(working_at_most(30, &folder, "replay long.shrunk.trace").0, 0);
}

#[test]
#[ignore = "slow"]
fn the_highest_seeds_are_like_any_others() {
    let (folder, last) = (folder("highest-seeds"), u64::MAX);
    for (scenarios, named) in [("--generated", format!("generated-{last}")), ("power-loss", "power-loss".to_owned())] {
        let (_, said) = working_at_most(10, &folder, &format!("simulate {scenarios} --seed {last} --json run.json"));
        assert!(!said.contains("interrupt") && said.contains(&format!("Again: leaselab simulate {named} ")), "{said}");
        assert_eq!(json(&folder.join("run.json"))["results"][0]["seeds"], 1);
    }
    // More threads than seeds must not begin again at seed 0.
    let seeds = format!("--seeds {}..{last}", last - 1);
    let (_, said) = working_at_most(10, &folder, &format!("simulate power-loss {seeds} -j 4"));
    assert!(said.starts_with("No split brain in 1 run."), "{said}");
    let with_budget = |attempt| format!("simulate --generated --guided {seeds} --budget {}ms -j 1", 100 << attempt);
    let mut outputs = (0..12).map(|attempt| working_at_most(60, &folder, &with_budget(attempt)).1);
    assert!(outputs.any(|said| said.contains(" guided runs") && !said.contains(" 0 guided runs")));
}

/// Runs the program with a limit for its virtual memory, in KiB. Its code and stacks count as well.
fn within(kib: u32, arguments: &[&str]) -> Output {
    let mut command = Command::new("sh");
    command.args(["-c", "ulimit -v \"$0\" && exec \"$@\"", &kib.to_string(), LEASELAB]);
    command.args(arguments).output().expect("there is a shell")
}

#[test]
#[ignore = "slow"]
fn a_long_run_needs_as_little_memory_as_a_short_one() {
    let folder = folder("little-memory");
    let file = storm(&folder, 3, width(1_000, depth(4_000, 40_000)));
    let path = |name: &str| folder.join(name).to_str().expect("UTF-8").to_owned();
    let (trace, page, shown) = (path("storm.trace"), path("storm.html"), path("shown.html"));
    let anonymous = path("anonymous.html");
    let commands = [
        &["simulate", &file, "--profile", "hardened", "--seed", "1", "--trace", &trace, "--report", &page][..],
        &["replay", &trace, "--strict"],
        &["replay", &trace, "--from", "100", "--to", "200"],
        &["report", &trace, "-o", &shown],
        &["report", &trace, "--anonymise", "-o", &anonymous],
    ];
    // The last one makes a third page of the same run.
    for arguments in &commands[..depth(4, 5)] {
        let output = within(200_000, arguments);
        assert_eq!(output.status.code(), Some(0), "{arguments:?}: {}{}", text(&output.stdout), text(&output.stderr));
    }
    let size = |file: &str| std::fs::metadata(file).expect("it was written").len();
    assert!(
        size(&trace) > width(500_000, depth(2_000_000, 20_000_000)) && size(&page) < 5_000_000,
        "{} and {} bytes",
        size(&trace),
        size(&page)
    );
    // Only the command that shows the run again differs.
    let read = |file: &str| {
        let text = std::fs::read_to_string(file).expect("it was written");
        text.lines().filter(|line| !line.starts_with("<div class=cmd>")).collect::<String>()
    };
    assert!(read(&page) == read(&shown), "a page of a trace is that of its run");
}
