//! Reads what follows the fixed part of a known message, so that a failure or an unknown ending is not lost.
//!
//! The *ending* is the text after a message that its pattern does not have. The *tail* is the ending, or the free text
//! at the end of a pattern such as `oom-kill: {what*}`.

use crate::line::Line;
use crate::question::is_filler;
use crate::recognise::{BEFORE_CODE, Hit};
use crate::table::{Severity, Source, UNKNOWN_ENDING};
use ::text::wrap::cut;
use std::ops::Range;

/// Words with which a message reports a failure.
const FAILURES: [&str; 11] =
    ["error", "errno", "fail", "failed", "failure", "invalid", "wrong", "bad", "mismatch", "miscompare", "not"];
/// The maximum length of an ending in the answer, in columns.
const SHOWN_MAX: usize = 60;

/// Reads the words after the message of `hit`, up to the word with index `end`. If they are unknown, so is the message,
/// unless it reports a failure and its program adds free text.
pub(crate) fn read(line: &Line, hit: &mut Hit, mut end: usize) {
    // vdsm ends each line with its place in the source, such as `(monitor:509)`.
    let is_place = |word: &str| word.split_once(':').is_some_and(|(_, number)| crate::line::is_number(number));
    if hit.source == Source::Vdsm && end > hit.words.end && is_place(line.small(end - 1)) {
        end -= 1;
    }
    let tail = hit.words.end - usize::from(hit.is_open)..end;
    if tail.is_empty() || asks_for_meaning(line, tail.clone()) {
        return;
    }
    // vdsm and libvirt pass sanlock's reason on in many forms.
    let has_reason = matches!(hit.source, Source::Vdsm | Source::Libvirt) && hit.code.is_some();
    if !hit.is_open && !has_reason {
        hit.ending = Some(cut(line.between(tail.start, end), SHOWN_MAX));
    }
    let is_routine = hit.entry.severity == Severity::Routine;
    let code = tail.clone().find_map(|word| code_at(line, word, word == tail.start));
    if code.is_some() && hit.code.is_none_or(|code| code >= 0) && (is_routine || hit.is_open) {
        (hit.code, hit.code_is_fixed) = (code, false);
    }
    let has_failed = hit.code.is_some_and(|code| code < 0);
    let is_quoted = !hit.is_open && line.gap_before(tail.start).contains(['"', '\'', '`', '.', ',']);
    if is_routine && (has_failed || tail.clone().any(|word| FAILURES.contains(&line.small(word)))) {
        hit.ending = Some(cut(line.between(tail.start, end), SHOWN_MAX));
    }
    if hit.ending.is_some() && (is_routine || hit.source.has_fixed_forms() && !is_quoted) {
        (hit.entry, hit.code_is_fixed) = (&UNKNOWN_ENDING, true);
        hit.values.clear();
    }
}

/// Returns the result code of a failure, if the word with this index is one. `is_first`: whether it begins the tail.
pub(crate) fn code_at(line: &Line, word: usize, is_first: bool) -> Option<i32> {
    let number = line.small(word).parse::<i32>().ok().filter(|number| *number < 0)?;
    let is_named = word.checked_sub(1).is_some_and(|before| BEFORE_CODE.contains(&line.small(before)));
    (is_first || is_named || number < -200).then_some(number)
}

/// Whether these words only ask what the message means.
fn asks_for_meaning(line: &Line, mut words: Range<usize>) -> bool {
    words.clone().all(|word| is_filler(line.small(word)))
        && words.any(|word| ["what", "why", "how", "mean", "means"].contains(&line.small(word)))
}
