//! A *console session*: plain commands that two emulated hosts run one after the other, and what they print.
//!
//! The reports in `docs/findings/reports` are sessions. The hosts have the settings of their packages, one empty disk,
//! and no daemon of sanlock or LVM running. The simulator has no part in a session.

use crate::commands::Commands;
use crate::drive::with_date;
use crate::guest::Start;
use crate::image::{Image, Releases};
use crate::packages::Suite;
use crate::rack::{ARRAY, Message, Rack};
use crate::trial::Trial;
use crate::{SECOND, Watch};
use scenarios::Scenario;
use serde::{Deserialize, Serialize};
use std::path::Path;

/// The labels of the guests, in their order.
const GUESTS: [&str; 3] = ["array", "A", "B"];
/// The hosts and the storage of a session, as a scenario.
const CLUSTER: &str = "[cluster]\nhosts = 2\nno_path_retry = 16\n";
/// The longest time that a session may take.
const LIMIT: u64 = 900 * SECOND;

/// The record of a session.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Session {
    /// Whose packages the guests had.
    pub suite: Suite,
    /// What the guests ran.
    pub releases: Releases,
    /// The commands in their order.
    pub steps: Vec<SessionStep>,
    /// What has happened beside the commands, in its order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reports: Vec<SessionReport>,
}

/// A line of two words that a script has written to descriptor 3, or `reset` and a host.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SessionReport {
    /// In seconds since the first command.
    pub at: u64,
    /// The first word.
    pub what: String,
    /// The second word.
    pub name: String,
}

/// One command of a session.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SessionStep {
    /// The label of its host.
    pub host: String,
    /// A line for the shell.
    pub command: String,
    /// What it had printed when the shell ended.
    pub output: Vec<String>,
    /// When that was, in seconds since the first command.
    pub ended: u64,
}

impl SessionStep {
    /// Reads the steps of a text in which each command follows the prompt of its host, as in `A# sanlock client status`.
    /// The lines below a command are its output.
    pub fn all_of(text: &str) -> Vec<SessionStep> {
        let mut steps: Vec<SessionStep> = Vec::new();
        for line in text.lines() {
            if let Some((host, command)) = line.split_once("# ").filter(|(host, _)| GUESTS.contains(host)) {
                steps.push(SessionStep { host: host.into(), command: command.into(), output: Vec::new(), ended: 0 });
            } else if let Some(step) = steps.last_mut() {
                step.output.push(line.to_owned());
            }
        }
        steps
    }
}

impl Session {
    /// Runs the commands of these steps. `folder` gets the transcript, and a folder with the outputs of each host.
    pub fn run(mut steps: Vec<SessionStep>, image: &Image, folder: &Path, watch: Watch<'_>) -> Result<Session, String> {
        let mut rack = set_up(image, folder, watch)?;
        rack.begin_scenario();
        let mut reports = Vec::new();
        for step in &mut steps {
            let guest = GUESTS.iter().position(|host| *host == step.host).expect("it was read as a prompt");
            step.output = run_command(&mut rack, guest, &step.command, &mut reports)?;
            step.ended = rack.now() / SECOND;
        }
        let running: Vec<_> = [1, 2].into_iter().filter(|guest| rack.is_needed[*guest]).collect();
        rack.collect(&running)?;
        Ok(Session { suite: image.suite, releases: image.releases.clone(), steps, reports })
    }
}

fn set_up<'a>(image: &Image, folder: &Path, watch: Watch<'a>) -> Result<Rack<'a>, String> {
    let scenario = Scenario::parse("session", "session", CLUSTER).expect("it is a scenario");
    let trial = Trial::new(&scenario, &image.releases, Some(0))?;
    let (commands, disks) = (Commands::new(&trial, &image.releases), image.empty_disks()?);

    let mut rack = Rack::new(folder, GUESTS.map(str::to_owned)[1..].to_vec(), "running the commands", watch)?;
    rack.start(ARRAY, Start::Restore(&image.folder), Some((&disks, false)))?;
    rack.run(ARRAY, &commands.serve())?;
    for guest in [1, 2] {
        rack.start(guest, Start::Restore(&image.folder), None)?;
        rack.is_needed[guest] = true;
    }
    rack.run_all(&[1, 2].map(|guest| (guest, with_date(&commands.attach(guest)))))?;
    Ok(rack)
}

/// Returns the output of a command, whatever its exit status. A host that is reset stays off.
fn run_command(
    rack: &mut Rack<'_>,
    guest: usize,
    command: &str,
    reports: &mut Vec<SessionReport>,
) -> Result<Vec<String>, String> {
    let awaited = rack.send(guest, command);
    while rack.now() < LIMIT {
        if !rack.is_needed[guest] {
            return Err(format!("the watchdog reset the host of `{command}`"));
        }
        let (what, name) = match rack.next()? {
            Some((_, Message::Ended { ticket, output, .. })) if ticket == awaited => return Ok(output),
            Some((_, Message::Report { what, .. })) if what == "ended" => {
                return Err(format!("`{command}` has reached its host damaged"));
            }
            Some((_, Message::Report { what, name })) => (what, name),
            Some((host, Message::Reset)) => {
                rack.power_off(host);
                ("reset".to_owned(), GUESTS[host].to_owned())
            }
            _ => continue,
        };
        reports.push(SessionReport { at: rack.now() / SECOND, what, name });
    }
    Err(format!("`{command}` has not ended"))
}
