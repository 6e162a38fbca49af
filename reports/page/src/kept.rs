//! The trace and the scenario that the page about a run keeps, so that its reader needs no other file.

use reports::embedded::{ACTIONS_MAX, END};
use scenarios::{Run, Trace};
use std::io;
use text::html;
use text::html::Html;

const BEGIN: &str = "<script type=text/plain id=trace>";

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
