//! Decides where a message of sanlock, wdmd or LVM may begin, so that no pattern matches the middle of another message.

use crate::line::{Line, is_number};
use crate::question::is_filler;

/// Whether the word is one of sanlock's tags: `s1`, `r2` or `s1:r2`.
pub(crate) fn is_tag(word: &str) -> bool {
    word.split(':').all(|part| part.strip_prefix(['s', 'r', 't']).is_some_and(is_number))
}

/// Whether the line begins as those of lvmlockd do: with the seconds since 1970.
pub(crate) fn has_epoch(line: &Line) -> bool {
    line.len() > 1 && line.small(0).len() == 10 && is_number(line.small(0))
}

/// Returns the first word of the labels that programs write before the message at `start`.
fn labels_before(line: &Line, mut start: usize) -> usize {
    // sanlock's messages about I/O follow the name of a task.
    if start > 0 && line.small(start) == "aio" {
        start -= 1;
    }
    while start > 0 {
        let word = line.small(start - 1);
        if start > 1 && ["S", "R"].contains(&line.written(start - 2..start - 1)) {
            start -= 2;
        } else if is_tag(word) || word.starts_with("lvm_") || word == "warning" || start == 1 && has_epoch(line) {
            start -= 1;
        } else {
            break;
        }
    }
    start
}

/// Whether only labels precede the word `start`.
pub(crate) fn begins_line(line: &Line, start: usize) -> bool {
    labels_before(line, start) == 0
}

/// Whether a person or another program may quote a message from the word `start` on.
pub(crate) fn begins_quotation(line: &Line, start: usize) -> bool {
    let first = labels_before(line, start);
    (0..first).all(|word| is_filler(line.small(word))) || first < start || line.gap_before(first) != " "
}
