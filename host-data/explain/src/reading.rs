//! Reads lines as people have them: with the prefixes of loggers, pasted, compressed, and in any encoding.
//!
//! This connects the `Explainer` to the crate `inputs`. It is a file of its own, behind the feature `reading`, so that
//! users of the table alone do not need that crate.

use crate::{Explainer, Head};
use inputs::head::{Line, after_file_names, bare, plain_spaces};
use inputs::moment::Calendar;
use inputs::{Source, Unreadable};

const DAY: f64 = 86_400.0;

impl Explainer {
    /// Reads all lines of a source. Removes what copying has added to each, such as the `>` of a mail or the prefix of
    /// `grep`, and passes it to [`Explainer::line`] with its logger's head.
    ///
    /// # Errors
    ///
    /// Returns an error if the source cannot be read, or is not text.
    pub fn read(&mut self, source: &Source) -> Result<(), Unreadable> {
        let failed = |error: std::io::Error| Unreadable { name: source.name.clone(), why: error.to_string() };
        let mut lines = source.lines()?;
        let mut calendar = Calendar::default();
        while let Some(line) = lines.next().map_err(failed)? {
            self.read_line(line, &mut calendar);
        }
        Ok(())
    }

    /// Reads one line as [`Explainer::read`] does. Returns whether it is a line of a log.
    pub fn read_line(&mut self, line: &str, calendar: &mut Calendar) -> bool {
        let line = bare(line);
        let line = plain_spaces(&line);
        let headed = Line::read(&line, calendar);
        match headed.or_else(|| after_file_names(&line).find_map(|rest| Line::read(rest, calendar))) {
            Some(headed) => self.line(Some(head_of(&headed)), headed.text),
            None => self.line(None, &line),
        }
        headed.is_some()
    }
}

/// Converts the head that the `inputs` crate has parsed into the explainer's [`Head`].
fn head_of(line: &Line<'_>) -> Head {
    // Only sanlock's head names a thread.
    let of_sanlock = line.thread.is_some();
    Head {
        host: line.host.map(str::to_owned),
        program: if of_sanlock { Some("sanlock") } else { line.program }.map(str::to_owned),
        day: line.wall.map(|wall| wall.rem_euclid(DAY) as u32),
        // The ages of leases refer to the seconds that sanlock logs, not to those in the kernel's log.
        clock: line.uptime.filter(|_| of_sanlock).map(|uptime| uptime as u64),
    }
}
