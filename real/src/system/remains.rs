//! What is left of a real sanlock or wdmd process that has failed: its real output, its stack and the end of its log.

/// The log is cut to this many bytes whenever it has twice as many.
const LOG_KEPT: usize = 16 << 10;
/// The reason of a failure has at most this many characters.
const REASON_MAX: usize = 400;

/// A function on the stack of a process.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Frame {
    /// The program or library, by its path in the sandbox.
    pub(crate) file: String,
    /// The address of the instruction, counted from where the file is loaded.
    pub(crate) offset: i64,
    pub(crate) address: i64,
}

/// What a process has left so far.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub(crate) struct Remains {
    /// What the loader, the C library, a sanitizer and the preloaded library have written to the real output.
    pub(crate) output: Vec<u8>,
    /// The innermost function comes first.
    pub(crate) stack: Vec<Frame>,
    /// The end of what the program has printed.
    pub(crate) log: Vec<u8>,
}

impl Remains {
    pub(super) fn add_to_log(&mut self, bytes: &[u8]) {
        self.log.extend(bytes);
        if self.log.len() > 2 * LOG_KEPT {
            self.log.drain(..self.log.len() - LOG_KEPT);
        }
    }

    /// Returns why the process has ended, in one line: a sanitizer's own summary, or else the start of the output.
    pub(super) fn reason(&self) -> String {
        let output = String::from_utf8_lossy(&self.output);
        let summary =
            |line| if str::contains(line, ": runtime error: ") { Some(line) } else { line.strip_prefix("SUMMARY: ") };
        match output.lines().find_map(summary).unwrap_or(&output).trim() {
            "" => "it has ended without a message".to_owned(),
            text => text.chars().take(REASON_MAX).collect::<String>().replace('\n', "; "),
        }
    }
}
