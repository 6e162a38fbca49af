//! Starts `leaselab` and other programs for the tests, and gives each test its own folder.

// Each test program uses a part of this module.
#![allow(dead_code)]

mod depth;
mod optional;
pub(crate) mod own_file;
pub(crate) mod users_file;

#[allow(unused_imports)]
pub(crate) use depth::{depth, is_deep, is_wide, sample, width};

use expect_test::Expect;
use optional::{has, say_skipped};
use serde_json::Value;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

pub(crate) const LEASELAB: &str = env!("CARGO_BIN_EXE_leaselab");
pub(crate) const SANLOCK: &str = "/usr/sbin/sanlock";

/// Returns the root of the repository.
pub(crate) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Creates an empty folder. No two tests may use the same name.
pub(crate) fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).expect("the folder can be made");
    folder
}

/// Returns a new folder with a copy of a folder of `tests/data/cases`.
pub(crate) fn cases(test: &str, group: &str) -> PathBuf {
    fn copy(from: &Path, to: &Path) {
        std::fs::create_dir_all(to).unwrap();
        for file in from.read_dir().unwrap().map(|entry| entry.unwrap().path()) {
            let target = to.join(file.file_name().unwrap());
            if file.is_dir() { copy(&file, &target) } else { std::fs::copy(&file, target).map(drop).unwrap() }
        }
    }
    let folder = folder(test);
    copy(&root().join("tests/data/cases").join(group), &folder);
    folder
}

pub(crate) fn path(folder: &Path, name: &str) -> String {
    folder.join(name).to_str().expect("the path is UTF-8").to_owned()
}

pub(crate) fn read(file: &Path) -> String {
    std::fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
}

pub(crate) fn json(file: &Path) -> Value {
    serde_json::from_str(&read(file)).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
}

/// The arguments of a program: a list, or one text that is split at blanks. In a text, `ROOT` stands for [`root`],
/// and `FEW` limits a gate to six seeds unless the tests are wide.
pub(crate) trait Arguments: std::fmt::Debug {
    fn words(&self) -> Vec<String>;
}

impl Arguments for str {
    fn words(&self) -> Vec<String> {
        let words = self
            .split_whitespace()
            .filter_map(|word| if word == "FEW" { width(Some("--seeds=6"), None) } else { Some(word) });
        words.map(|word| word.replace("ROOT", env!("CARGO_MANIFEST_DIR"))).collect()
    }
}

impl Arguments for String {
    fn words(&self) -> Vec<String> {
        self.as_str().words()
    }
}

impl Arguments for [&str] {
    fn words(&self) -> Vec<String> {
        self.iter().map(|word| (*word).to_owned()).collect()
    }
}

impl<const N: usize> Arguments for [&str; N] {
    fn words(&self) -> Vec<String> {
        self[..].words()
    }
}

impl Arguments for Vec<&str> {
    fn words(&self) -> Vec<String> {
        self[..].words()
    }
}

/// Prepares a program with pipes for its outputs, and without the variables that change what `leaselab` prints.
pub(crate) fn command(program: &str, arguments: &(impl Arguments + ?Sized)) -> Command {
    let mut command = Command::new(program);
    command.args(arguments.words()).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command.env_remove("COLUMNS").env_remove("GITHUB_ACTIONS").env_remove("GITHUB_STEP_SUMMARY");
    command
}

pub(crate) fn output(program: &str, folder: &Path, arguments: &(impl Arguments + ?Sized)) -> Output {
    let output = command(program, arguments).current_dir(folder).output();
    output.unwrap_or_else(|error| panic!("{program} {arguments:?}: {error}"))
}

pub(crate) fn leaselab(arguments: &(impl Arguments + ?Sized)) -> Output {
    leaselab_in(root(), arguments)
}

pub(crate) fn leaselab_in(folder: &Path, arguments: &(impl Arguments + ?Sized)) -> Output {
    output(LEASELAB, folder, arguments)
}

/// Runs `leaselab` in a folder, checks its exit status, and returns its standard output.
#[track_caller]
pub(crate) fn run(folder: &Path, arguments: &str, status: i32) -> String {
    let output = leaselab_in(folder, arguments);
    assert_eq!(output.status.code(), Some(status), "{arguments}: {}", printed(&output));
    stdout(&output)
}

/// Runs a line of the shell in a folder. In it, `leaselab` is the program under test.
pub(crate) fn shell(folder: &Path, line: &str) -> Output {
    output("sh", folder, &["-c", &line.replace("leaselab ", "\"$0\" "), LEASELAB])
}

/// Runs `leaselab` with these bytes on its standard input.
pub(crate) fn leaselab_reading(input: &[u8], arguments: &(impl Arguments + ?Sized)) -> Output {
    let mut child = command(LEASELAB, arguments).stdin(Stdio::piped()).spawn().expect("leaselab starts");
    // The program may have ended without reading its input.
    let _ = child.stdin.take().expect("the input is a pipe").write_all(input);
    child.wait_with_output().expect("leaselab ends")
}

/// Sends a signal, such as `-INT`, to a process. A minimal Debian has `kill` only in its shell.
pub(crate) fn send_signal(signal: &str, process: u32) {
    assert!(output("sh", root(), &["-c", &format!("kill {signal} {process}")]).status.success());
}

pub(crate) fn stdout(output: &Output) -> String {
    String::from_utf8(output.stdout.clone()).expect("standard output is UTF-8")
}

pub(crate) fn stderr(output: &Output) -> String {
    String::from_utf8(output.stderr.clone()).expect("standard error is UTF-8")
}

pub(crate) fn printed(output: &Output) -> String {
    stdout(output) + &stderr(output)
}

/// Joins wrapped lines.
pub(crate) fn unwrapped(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Checks a case of misuse: status 2, nothing on standard output, and one line on standard error with all `parts`.
#[track_caller]
pub(crate) fn assert_misuse(output: &Output, parts: &[&str]) {
    let message = stderr(output);
    assert_eq!((output.status.code(), stdout(output).as_str()), (Some(2), ""), "{message}");
    assert_eq!(message.lines().count(), 1, "{message}");
    assert!(parts.iter().all(|part| message.contains(part)), "expected {parts:?} in {message}");
}

/// Does the same for `leaselab` with these arguments.
#[track_caller]
pub(crate) fn is_misuse(arguments: &(impl Arguments + ?Sized), parts: &[&str]) {
    assert_misuse(&leaselab(arguments), parts);
}

/// Returns the exit status and both outputs as one text for a snapshot. Leaves out the lines about progress, which
/// depend on the speed of the machine.
pub(crate) fn transcript(output: &Output) -> String {
    let is_progress = |line: &str| line.split_once(" s: ").is_some_and(|(seconds, _)| seconds.parse::<u32>().is_ok());
    let messages = stderr(output).split_inclusive('\n').filter(|line| !is_progress(line)).collect::<String>();
    let status = output.status.code().expect("no signal has ended the program");
    format!("status {status}\n{}{messages}", stdout(output)).replace(env!("CARGO_MANIFEST_DIR"), "ROOT")
}

/// Compares the whole output of `leaselab` with a snapshot. `UPDATE_EXPECT=1 cargo test` renews the snapshots, but
/// never their exit status.
pub(crate) fn check(arguments: &(impl Arguments + ?Sized), expected: Expect) {
    let found = transcript(&leaselab(arguments));
    let status = expected.data().trim_start().lines().next().unwrap_or_default();
    assert!(found.starts_with(status), "{arguments:?}: expected {status}, found {found}");
    expected.assert_eq(&found);
}

/// Whether a program of this name is on the PATH. See [`has`].
pub(crate) fn is_installed(program: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    has(program, std::env::split_paths(&path).any(|folder| folder.join(program).is_file()))
}

/// Whether the real sanlock is installed. See [`has`].
pub(crate) fn sanlock_is_installed() -> bool {
    has(SANLOCK, Path::new(SANLOCK).exists())
}

/// Returns the path of the sanlock 5 that `.ci/sanlock-5` has unpacked. `None`: it is not there. No test requires it,
/// because Debian unstable may be out of reach.
pub(crate) fn sanlock_5() -> Option<String> {
    let program = root().join("target/sanlock-5/usr/sbin/sanlock");
    if !program.exists() {
        say_skipped("sanlock 5, which .ci/sanlock-5 fetches");
        return None;
    }
    Some(program.to_string_lossy().into_owned())
}

/// Asserts that a text has each part, wherever its lines are broken.
#[track_caller]
pub(crate) fn assert_has(text: &str, parts: &[&str]) {
    parts.iter().for_each(|part| assert!(unwrapped(text).contains(part), "{part}: {text}"));
}

/// Whether `.ci/renew` runs the tests, which then rewrite their baselines.
pub(crate) fn is_renewal() -> bool {
    std::env::var_os("LEASELAB_RENEW").is_some()
}

pub(crate) fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}

/// Whether this is the line of a verdict, which is never wrapped.
pub(crate) fn is_verdict_line(line: &str) -> bool {
    let after_profile =
        line.split_once(" (").filter(|(name, _)| !name.contains(' ')).and_then(|(_, rest)| rest.split_once(')'));
    after_profile.is_some_and(|(_, rest)| rest.starts_with(": ") || rest.starts_with(", "))
}
