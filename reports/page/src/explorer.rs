//! The explorer: the part of a page that shows every action of a run. A script draws it from recordings in JSON.
//!
//! With the page's engine, the script runs an edited scenario in the browser.

use crate::Recording;
use reports::account::{Account, Clock};
use scenarios::{Case, Rerun};
use serde::Serialize;
use text::html;
use text::html::{Html, command};

/// The content of the explorer.
#[derive(Clone, Copy, Debug)]
pub struct Explorer<'a> {
    /// One run, or two runs to compare.
    pub recordings: &'a [Recording],
    /// The time of the first step that differs between two runs. `None` if the runs are equal, or if there is only one
    /// run.
    pub divergence: Option<u64>,
    /// The engine as WebAssembly, compressed with gzip and encoded in base64. `None`: the page cannot run anything
    /// again.
    pub engine: Option<&'a str>,
}

/// What the explorer takes over from the page around it.
#[derive(Clone, Copy, Default, Serialize)]
pub(crate) struct Surroundings<'a> {
    /// The reading of the page's clock at the start of the run, in microseconds since a midnight. `None`: the page
    /// counts from the start of the run.
    clock: Option<u64>,
    /// The hosts that have the first and the second colour, by their numbers.
    coloured: [Option<u8>; 2],
    /// The version of the real sanlock, if that has run.
    #[serde(skip)]
    real: Option<&'a str>,
}

impl<'a> Surroundings<'a> {
    /// Takes the clock and the colours from the account that the page shows.
    pub(crate) fn of(account: &Account, real: Option<&'a str>) -> Surroundings<'a> {
        let coloured = [0, 1].map(|place| account.finding.hosts.get(place).map(|host| host.0));
        Surroundings { clock: start_of(account.clock), coloured, real }
    }
}

/// Returns a clock as the script reads it: see [`Surroundings::clock`].
fn start_of(clock: Clock) -> Option<u64> {
    if let Clock::Logs(start) = clock { Some(start) } else { None }
}

/// The JSON that the script reads: the fields of [`Explorer`] without the engine, and its surroundings.
#[derive(Serialize)]
struct Data<'a> {
    recordings: &'a [Recording],
    divergence: Option<u64>,
    #[serde(flatten)]
    surroundings: Surroundings<'a>,
}

/// Runs a case for the engine in a page, and returns the JSON that the script reads: its recording with its own clock.
pub fn run_as_json(case: &Case<'_>) -> String {
    #[derive(Serialize)]
    struct Answer {
        #[serde(flatten)]
        recording: Recording,
        clock: Option<u64>,
    }
    let (recording, clock) = Recording::with_clock(&Rerun::of(case), case).expect("the lines are made again");
    serde_json::to_string(&Answer { recording, clock: start_of(clock) }).expect("plain numbers and texts")
}

impl Explorer<'_> {
    /// Returns the part in which the script puts the editor, or which says why there is none.
    fn editor(&self, real: Option<&str>) -> Html {
        let content = match (self.engine, real) {
            (Some(_), _) => html!("<div></div>"),
            (None, Some(version)) => html!(
                "<p>The real sanlock {} cannot run in a browser. To change the scenario, save it as a file and run it \
                 with <code>leaselab simulate FILE --sanlock PATH</code>.</p>",
                version
            ),
            (None, None) => html!(
                "<p>This report cannot edit or rerun the scenario: the leaselab that wrote it lacked the file \
                 <code>leaselab-engine.b64</code>, the report&rsquo;s simulator (WebAssembly). The packages of \
                 leaselab contain it. After <code>cargo install</code>, run this in a clone of leaselab, and \
                 regenerate the report:</p>{}",
                command("reports/page/engine/build.sh --install")
            ),
        };
        html!("<section id=again><h2>Run it again</h2>{}</section>", content)
    }

    /// Returns the explorer as HTML, with its style, its script, the recordings as JSON, and the engine.
    pub(crate) fn markup(&self, surroundings: Surroundings<'_>) -> Html {
        let data = Data { recordings: self.recordings, divergence: self.divergence, surroundings };
        let data = serde_json::to_string(&data).expect("plain numbers and texts can be written as JSON");
        html!(
            "<details id=explorer class=noprint><summary>Explore the run, one action at a time</summary>\n\
             <style>{}</style>\n<div>{}{}</div></details>\n<script type=application/json id=data>{}</script>\n\
             <script type=application/octet-stream id=engine>{}</script>\n<script>{}</script>\n",
            Html::trusted(include_str!("../assets/explorer.css")),
            Html::trusted(include_str!("../assets/explorer.html")),
            self.editor(surroundings.real),
            // A script element ends at the first "</", even within a string.
            Html::trusted(data.replace('<', "\\u003c")),
            self.engine.unwrap_or_default(),
            Html::trusted(include_str!("../assets/explorer.js"))
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_in_the_data_ends_its_element() {
        let mut page = crate::recording::tests::small();
        page.source = "# </script><script>alert(1)</script><!--".to_owned();
        let html = Explorer { recordings: &[page], divergence: None, engine: None }
            .markup(Surroundings::default())
            .as_str()
            .to_owned();
        let data = html.split_once("id=data>").expect("there is data").1.split_once("</script>").expect("it ends").0;
        let read: serde_json::Value = serde_json::from_str(data).expect("it is JSON to its end");
        assert_eq!(read["recordings"][0]["source"], "# </script><script>alert(1)</script><!--");
    }
}
