//! Reads the trace and the scenario that the HTML report of a run embeds. `page::kept` writes them.

/// A page keeps the trace of a run with up to so many actions, which is about 2 MB.
pub const ACTIONS_MAX: u64 = 20_000;
/// The end of the element with the trace.
pub const END: &str = "</script>";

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
