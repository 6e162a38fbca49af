//! The trace and the scenario that the page about a run keeps, so that its reader needs no other file.

use scenarios::{Run, Trace};
use std::io;
use text::html;
use text::html::Html;

/// A page keeps the trace of a run with up to so many actions, which is about 2 MB.
#[doc(hidden)]
pub const ACTIONS_MAX: u64 = 20_000;
const BEGIN: &str = "<script type=text/plain id=trace>";
const END: &str = "</script>";

/// Whether the page about this run keeps its trace.
fn has_trace(head: &Trace) -> bool {
    head.actions <= ACTIONS_MAX
}

/// Tells the reader how to use the page in place of the files that its command names.
pub(crate) fn hint(head: &Trace) -> Html {
    let real = if head.scenario.external.is_some() { " --sanlock PATH" } else { "" };
    let replay = has_trace(head).then(|| html!("<code>leaselab replay REPORT{}</code> reproduces the run, and ", real));
    html!(
        "<p class=small>If you have only this report: {}<code>leaselab scenario show REPORT</code> prints its \
         scenario.</p>",
        replay.unwrap_or_default()
    )
}

/// Returns the element with the trace, for the end of the page. Empty if the run is too long.
///
/// # Errors
///
/// If the lines of the run cannot be read.
pub fn element(run: &dyn Run) -> io::Result<String> {
    if !has_trace(run.head()) {
        return Ok(String::new());
    }
    let mut trace = Vec::new();
    run.write(&mut trace)?;
    let escaped = String::from_utf8_lossy(&trace).replace('&', "&amp;").replace('<', "&lt;");
    Ok(format!("{BEGIN}{escaped}{END}\n"))
}

/// Whether a text begins as HTML does.
pub fn is_page(start: &str) -> bool {
    const DOCTYPE: &str = "<!doctype html";
    let start = start.trim_start_matches('\u{feff}').trim_start();
    start.get(..DOCTYPE.len()).is_some_and(|start| start.eq_ignore_ascii_case(DOCTYPE))
}

/// Returns the text of the trace that a page keeps.
pub fn trace_in(page: &str) -> Option<String> {
    Some(script(page, "trace")?.replace("&lt;", "<").replace("&amp;", "&"))
}

/// Returns the text of a page's scenario. It is in the explorer's data, which the pages of all releases have.
pub fn scenario_in(page: &str) -> Option<String> {
    recording_in(page)?["source"].as_str().map(str::to_owned)
}

/// Why a page has no trace.
#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum NoTrace {
    /// The file ends before the page does.
    CutOff,
    /// The page is not about one run.
    OtherPage,
    /// The run has more than [`ACTIONS_MAX`] actions.
    LongRun,
    /// The page of such a run ends with its trace, unless an older release has written it.
    Missing,
}

/// Says why [`trace_in`] finds no trace in a page.
#[doc(hidden)]
pub fn why_no_trace(page: &str) -> NoTrace {
    if is_cut_off(page) {
        return NoTrace::CutOff;
    }
    let Some(recording) = recording_in(page).filter(|recording| recording["source"].is_string()) else {
        return NoTrace::OtherPage;
    };
    if recording["actions"].as_u64() > Some(ACTIONS_MAX) { NoTrace::LongRun } else { NoTrace::Missing }
}

/// Whether a page ends within a script. Our own pages must also have their footer, and end with a script.
fn is_cut_off(page: &str) -> bool {
    let is_ours = page.lines().nth(1) == Some("<html lang=en>");
    let has_end = page.contains("</footer>") && [END, "</html>"].iter().any(|end| page.trim_end().ends_with(end));
    page.rfind("<script") > page.rfind(END) || is_ours && !has_end
}

/// Returns the explorer's data about the first run of a page.
fn recording_in(page: &str) -> Option<serde_json::Value> {
    let mut data = serde_json::from_str::<serde_json::Value>(script(page, "data")?).ok()?;
    data.pointer_mut("/recordings/0").map(serde_json::Value::take)
}

/// Returns the content of the script element with this id. A browser that saves a page adds quotation marks.
fn script<'a>(page: &'a str, id: &str) -> Option<&'a str> {
    let mut elements = page.split("<script ").skip(1).filter_map(|rest| rest.split_once('>'));
    let (_, rest) = elements.find(|(attributes, _)| attributes.replace('"', "").ends_with(&format!(" id={id}")))?;
    Some(rest.split_once(END)?.0)
}
