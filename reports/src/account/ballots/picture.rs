//! Gives the contents of the owner record and of the hosts' blocks after each step, for a page to draw.

use super::failure::Failure;
use super::log::{Content, Moment, Sector, Write};
use crate::account::{Fact, Place, SECOND};
use model::setup::Host;
use text::number::length;

/// The sectors of a lease, step by step.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct BallotPicture {
    /// The name of the lease, for the middle of a sentence.
    pub lease: String,
    /// What has gone wrong in the ballot, in sentences.
    pub flaw: String,
    /// The title of each sector. The owner record comes first.
    pub columns: Vec<String>,
    /// One row for each step of the finding, up to the violation.
    pub rows: Vec<PictureRow>,
}

/// The sectors after one step.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct PictureRow {
    /// One for each column.
    pub cells: Vec<PictureCell>,
}

/// One sector after one step.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct PictureCell {
    /// The owner or the vote, in two or three words.
    pub text: String,
    /// The version, the number of the ballot, and the flags.
    pub detail: String,
    /// The host that the sector names as the owner, or votes for.
    pub named: Option<Host>,
    /// Whether the sector says something else than after the step before.
    pub is_new: bool,
    /// The text of the content that this step has destroyed, or its detail if only that has changed.
    pub lost: Option<String>,
    /// How late the write of this step has landed. `None`: it was not late.
    pub delay: Option<String>,
    /// Whether a write that will land late in this sector is in flight.
    pub awaits_write: bool,
}

impl Failure<'_> {
    /// Returns the picture for the steps of a finding.
    pub(in crate::account) fn picture(&self, steps: &[Fact]) -> BallotPicture {
        let sectors = self.sectors();
        let shown = steps.iter().position(Fact::is_violation).map_or(steps.len(), |index| index + 1);
        let mut rows = Vec::<PictureRow>::new();
        for step in &steps[..shown] {
            let moment = Moment { at: step.at, place: if step.is_violation() { Place::LAST } else { step.place } };
            let mut cells = Vec::new();
            for (index, sector) in sectors.iter().enumerate() {
                let mut cell = self.cell(*sector, moment);
                cell.is_new = match rows.last().map(|row| &row.cells[index]) {
                    Some(before) => (&before.text, &before.detail) != (&cell.text, &cell.detail),
                    None => step.host.and_then(|host| self.id_of(host)).map(Sector::Block) == Some(*sector),
                };
                cells.push(cell);
            }
            rows.push(PictureRow { cells });
        }
        let title = |sector: &Sector| match sector {
            Sector::Record => "Leader record".to_owned(),
            Sector::Block(id) => format!("Vote of {}", self.name_of(*id)),
        };
        let lease = self.names().lease(self.lease).to_string();
        BallotPicture { lease, flaw: self.flaw_sentences(), columns: sectors.iter().map(title).collect(), rows }
    }

    /// Returns the owner record, and the blocks of the hosts that the steps name.
    fn sectors(&self) -> Vec<Sector> {
        let mut sectors = vec![Sector::Record];
        for commit in &self.commits {
            sectors.extend(self.id_of(commit.host).map(Sector::Block));
            sectors.extend(commit.commit().map(|(_, winner)| Sector::Block(winner.id)));
        }
        sectors.extend(self.losses.iter().map(|(write, _)| write.sector));
        sectors.sort_unstable();
        sectors.dedup();
        sectors
    }

    fn cell(&self, sector: Sector, moment: Moment) -> PictureCell {
        let mut cell = self.describe(sector, self.log.stored_at(sector, moment).map(|stored| stored.content));
        for (write, _) in self.losses.iter().filter(|(write, _)| write.sector == sector) {
            if write.landed() == Some(moment) {
                let old = self.describe(sector, write.replaced.map(|old| old.content));
                cell.lost = Some(if old.text == cell.text { old.detail } else { old.text });
                cell.delay = delay(write);
            } else if write.is_overtaken() && write.issued <= moment && write.landed() > Some(moment) {
                cell.awaits_write = true;
            }
        }
        cell
    }

    /// Describes the content of a sector. `None`: it was never written.
    fn describe(&self, sector: Sector, content: Option<Content>) -> PictureCell {
        let plain =
            |text: &str, detail: String| PictureCell { text: text.to_owned(), detail, ..PictureCell::default() };
        match content {
            None if sector == Sector::Record => plain("free", String::new()),
            None => plain("no vote", String::new()),
            Some(Content::Damaged) => plain("damaged", String::new()),
            Some(Content::Record(record)) => {
                let detail = format!("version {}", record.version);
                let Some(owner) = record.owner else { return plain("free", detail) };
                PictureCell { named: self.host_with(owner.id), ..plain(&self.name_of(owner.id).to_string(), detail) }
            }
            Some(content @ Content::Block(block)) => {
                let mut details = Vec::new();
                if let Some(vote) = content.vote() {
                    details.push(format!("version {}, ballot {}", vote.version, vote.ballot));
                }
                if block.mode.shared() {
                    details.push("shares the lease".to_owned());
                } else if block.released() {
                    details.push("released".to_owned());
                }
                let detail = details.join(", ");
                let Some(vote) = content.vote() else { return plain("no vote", detail) };
                let text = format!("for {}", self.name_of(vote.candidate.id));
                PictureCell { named: self.host_with(vote.candidate.id), ..plain(&text, detail) }
            }
        }
    }
}

/// Says how late a write has landed. `None`: it has not landed on a later one.
fn delay(write: &Write) -> Option<String> {
    let age = write.landed().filter(|_| write.is_overtaken())?.at.micros_since(write.issued.at);
    Some(if age < SECOND { "late write".to_owned() } else { format!("{} late", length(age)) })
}
