//! What is left of a real sanlock or wdmd process that has failed: its real output, its stack and the end of its log.

use std::path::PathBuf;
use std::process::Command;

/// A report has this many lines of the log.
const LOG_LINES: usize = 20;
/// The log is cut to this many bytes whenever it has twice as many.
const LOG_KEPT: usize = 16 << 10;
/// The reason of a failure has at most this many characters.
const REASON_MAX: usize = 400;

/// A function on the stack of a process.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Frame {
    /// The program or library, by its path outside the sandbox.
    pub(crate) file: PathBuf,
    /// The address of the instruction, counted from where the file is loaded.
    pub(crate) offset: i64,
    pub(crate) address: i64,
    /// The name of the function, if the file exports it.
    pub(crate) symbol: Option<String>,
}

impl Frame {
    /// Returns one line for the function and for each that was inlined into it: name, source line, file and address,
    /// as far as they are known. The source lines need debug information, and the program `addr2line`.
    fn lines(&self) -> Vec<String> {
        const FIXED_ADDRESSES: u8 = 2;
        let bytes = std::fs::read(&self.file).unwrap_or_default();
        // Byte 16 is the type of an ELF file.
        let address =
            format!("{:#x}", if bytes.get(16) == Some(&FIXED_ADDRESSES) { self.address } else { self.offset });
        let place = format!("({} {address})", self.file.file_name().unwrap_or_default().display());
        // Without a table of symbols, addr2line names the nearest exported function, which is mostly another.
        let has_symbols = bytes.split(|byte| *byte == 0).any(|text| text == b".symtab");
        let output = Command::new("addr2line").args(["-f", "-i", "-s", "-e"]).arg(&self.file).arg(&address).output();
        let output = output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default();
        let output: Vec<_> = output.lines().collect();
        let known = output.as_chunks().0.iter().filter_map(|[name, source]| {
            let source = source.split(" (").next().filter(|source| !source.contains('?'));
            match source {
                Some(source) => Some(format!("{name} at {source} {place}")),
                None => (has_symbols && *name != "??").then(|| format!("{name} {place}")),
            }
        });
        let unknown = || vec![format!("{} {place}", self.symbol.as_deref().unwrap_or("?"))];
        Some(known.collect::<Vec<_>>()).filter(|lines| !lines.is_empty()).unwrap_or_else(unknown)
    }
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

    /// Returns the whole real output unless it is only the reason, the stack, and the last lines of the log, each under
    /// a heading with the name of the `program`.
    pub(super) fn report(&self, program: &str) -> String {
        let lines_of = |bytes| String::from_utf8_lossy(bytes).trim().lines().map(str::to_owned).collect::<Vec<_>>();
        let (output, mut log) = (lines_of(&self.output), lines_of(&self.log));
        // These are about the simulator's own queries, of which there is one in each second.
        log.retain(|line| !line.contains(": cmd_status "));
        let stack: Vec<_> = self.stack.iter().flat_map(Frame::lines).collect();
        let parts = [
            ("error output", if output == [self.reason()] { &[] } else { &output[..] }),
            ("stack", &stack),
            ("last log lines", &log[log.len().saturating_sub(LOG_LINES)..]),
        ];
        let mut text = String::new();
        for (heading, lines) in parts.into_iter().filter(|(_, lines)| !lines.is_empty()) {
            text += &format!("The {heading} of {program}:\n");
            text.extend(lines.iter().map(|line| format!("  {line}").trim_end().to_owned() + "\n"));
        }
        text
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
