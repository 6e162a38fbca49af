//! Turns what `explain` says about the lines of a log into findings.

use crate::findings::Finding;
use explain::table::{Severity, Source as Origin};
use explain::{Answer, Explainer, Explanation};
use inputs::head::{Line, bare};
use inputs::moment::Calendar;
use inputs::{Source, Unreadable};
use lease_core::printable::shown;
use text::number::counted;

/// After each so many bytes of a log, the caller learns that the reading goes on.
const PART: usize = 1 << 20;

/// Returns the findings about a log. `None`: the text is no log. Calls `news` with its name from time to time.
pub(crate) fn read(source: &Source, news: &mut dyn FnMut(&str)) -> Result<Option<Vec<Finding>>, Unreadable> {
    let failed = |error: std::io::Error| Unreadable { name: source.name.clone(), why: error.to_string() };
    let (mut explainer, mut lines) = (Explainer::new(None), source.lines()?);
    let (mut part, mut has_heads, mut is_over) = (String::new(), false, false);
    let mut cut = None;
    while !is_over {
        match lines.next() {
            Err(error) if inputs::is_cut_off(&error) => {
                let what = format!("{error}, so its later lines are not judged");
                (cut, is_over) = (Some(Finding::open("log-cut", shown(&source.name).to_string(), what)), true);
            }
            Err(error) => return Err(failed(error)),
            Ok(Some(line)) => {
                has_heads = has_heads || Line::read(&bare(line), &mut Calendar::default()).is_some();
                part.extend([line, "\n"]);
            }
            Ok(None) => is_over = true,
        }
        if is_over || part.len() > PART {
            explainer.read(&Source::text(&source.name, None, std::mem::take(&mut part)))?;
            news(&source.name);
        }
    }
    let mut answer = explainer.answer();
    // The words of any text may match a question.
    answer.explanations.retain(|explanation| explanation.source != Origin::Question);
    Ok((has_heads || answer.explanations.iter().any(is_trouble))
        .then(|| findings(&shown(&source.name).to_string(), &answer).into_iter().chain(cut).collect()))
}

/// Whether a message reports a loss or a problem.
fn is_trouble(explanation: &Explanation) -> bool {
    explanation.severity != Severity::Routine
}

/// Returns a finding for each loss and problem in a log, or for each other message if there is none. Adds one about the
/// lines that were not recognised.
fn findings(name: &str, answer: &Answer) -> Vec<Finding> {
    let has_trouble = answer.explanations.iter().any(is_trouble);
    let finding = |explanation: &Explanation| {
        let place = format!("{name} ({})", counted(explanation.count, "line"));
        // The lines are history, so what followed then is not said as if it were still to come.
        let next = explanation.next.as_ref().map_or(String::new(), |next| format!(" When this was logged: {next}"));
        let create = if has_trouble { Finding::wrong } else { Finding::note };
        let finding = create(explanation.id, place, format!("{}{next}", explanation.means));
        Finding { advice: explanation.advice.as_ref().map(|advice| advice.trim_end_matches('.').to_owned()), ..finding }
    };
    let explanations = answer.explanations.iter().filter(|explanation| is_trouble(explanation) == has_trouble);
    let mut found = explanations.map(finding).collect::<Vec<_>>();
    if answer.unknown.lines > 0 || found.is_empty() {
        let first = answer.unknown.first.as_ref().map_or(String::new(), |line| format!(", the first: {}", shown(line)));
        let what = format!("unknown to this program, and not judged: {}{first}", counted(answer.unknown.lines, "line"));
        found.push(Finding::open("unknown-lines", name, what));
    }
    found
}
