//! Repeats a trace with an engine that makes further I/Os, so that the run stays near its old path.
//!
//! The choices of a trace name an I/O by its number, which a further I/O would take. So an I/O for which the trace has no
//! note succeeds at once, and frees that number before the next choice. Notes are only compared, never interpreted. If
//! they have other words or are missing, the result is just another legal run.

use crate::trace::replay::{Player, replay_and_record};
use crate::trace::{Line, Trace};
use lease_core::api::DiskId;
use model::setup::Setup;
use model::{Action, Event, Instant, Sink};
use scenario_run::case::Case;
use scenario_run::marks::Mark;
use sim_disk::{Ending, IoId, Landing, Sampling};

/// The most further I/Os after one choice.
const FURTHER_MAX: usize = 4;
/// So many words of a note name the host, the thread, the direction and the place of an I/O, but not its data.
const COMPARED_WORDS: usize = 8;

struct Follower<'a> {
    setup: &'a Setup,
    /// The choices and marks of the new run.
    lines: Vec<Line>,
    /// The I/Os that the last choice has issued: the note of each, its number, and whether it is a write.
    issued: Vec<(String, DiskId, IoId, bool)>,
}

impl Sink for Follower<'_> {
    fn event(&mut self, at: Instant, event: &Event) {
        match *event {
            Event::Chosen(ref action) => self.lines.push(Line::Choice { at, action: action.clone() }),
            Event::ReadIssued { disk, io, .. } => self.issued.push((event.text(self.setup), disk, io, false)),
            Event::WriteIssued { disk, io, .. } => self.issued.push((event.text(self.setup), disk, io, true)),
            _ => {}
        }
    }
}

/// Returns the run of `case` along the choices of `trace`. It lacks the checks at the end, which need exact times.
pub(crate) fn mended(trace: &Trace, case: &Case<'_>) -> Trace {
    let mut follower = Follower { setup: &case.setup, lines: Vec::new(), issued: Vec::new() };
    let mut player = Player::new(case, &mut follower);
    for lines in trace.lines.chunk_by(|_, next| matches!(next, Line::Note(_))) {
        if matches!(lines[0], Line::Mark { mark, .. } if mark != Mark::Heal)
            || !player.play_line(&lines[0], Instant::NEVER)
        {
            break;
        }
        if let Line::Mark { .. } = lines[0] {
            player.sink().lines.push(lines[0].clone());
        }
        let mut further = 0;
        while let Some((text, disk, io, is_write)) = player.sink().issued.pop() {
            let is_noted =
                lines.iter().any(|line| matches!(line, Line::Note(note) if beginning(note).eq(beginning(&text))));
            if is_noted || further == FURTHER_MAX {
                continue;
            }
            further += 1;
            let effect = match is_write {
                true => Action::Land { disk, io, landing: Landing::Whole },
                false => Action::Sample { disk, io, sampling: Sampling::Whole },
            };
            for action in [effect, Action::Complete { disk, io, ending: Ending::Done }] {
                player.play_line(&Line::Choice { at: player.world().now(), action }, Instant::NEVER);
            }
        }
    }
    drop(player);
    let bare = Trace { story: Vec::new(), lines: follower.lines, digest: 0, ..trace.clone() };
    replay_and_record(&bare, case, &mut ()).1
}

fn beginning(note: &str) -> impl Iterator<Item = &str> {
    note.split_whitespace().filter(|word| *word != "#").take(COMPARED_WORDS)
}
