//! Stores the notes of a story, counts their repeats, and drops some of them when there are many.

use super::{HostSummary, NOTES_MAX, Note, Routine, Story, USES_MAX, weight};
use crate::account::{Names, Place};
use model::Instant;
use model::setup::Host;
use std::collections::BTreeMap;

impl Story {
    pub(super) fn summary_of(&mut self, host: Host) -> &mut HostSummary {
        &mut self.hosts[usize::from(host.0)]
    }

    /// Adds notes that sum up a host's renewals and watchdog pings since the last such notes, and resets their counts.
    /// Call this before a note about a notable event.
    pub(super) fn note_routine(&mut self, host: Host) {
        self.note_renewals(host);
        if let Some(Routine { last, .. }) = self.summary_of(host).pinged.take()
            && let Some(fires) = self.summary_of(host).fires.filter(|fires| *fires != Instant::NEVER)
        {
            let text = format!(
                "The watchdog of {} was pinged, and would fire at {}",
                Names(&self.setup).host(host),
                self.moment(fires)
            );
            self.add_routine_note(last, host, text);
        }
    }

    /// Adds one note that sums up a host's renewals since the last such note, if there were any, and resets their
    /// count.
    pub(super) fn note_renewals(&mut self, host: Host) {
        let Some(Routine { count, last }) = self.summary_of(host).renewed.take() else { return };
        let times = if count == 1 { String::new() } else { format!(", {count} times by now") };
        let text = format!("{:#} renewed its host id lease{times}", Names(&self.setup).host(host));
        self.add_routine_note(last, host, text);
    }

    /// Adds a note that sums up routine events. It has the moment and the place of the last one.
    fn add_routine_note(&mut self, (at, place): (Instant, Place), host: Host, text: String) {
        // This changes the indexes of notes, so it must come before `row` is taken.
        self.drop_notes_if_full();
        // The routine events came before the latest notes. So this note must not end the row of notes that may be
        // repeated.
        let row = std::mem::take(&mut self.summary_of(host).row);
        self.add_note(Note { place, ..self.host_note(at, host, weight::HINT, None, text) });
        self.summary_of(host).row = row;
    }

    /// Returns a note about the present event. `text` is a sentence without its full stop.
    pub(super) fn host_note(
        &self,
        at: Instant,
        host: Host,
        weight: u8,
        series: Option<&'static str>,
        text: String,
    ) -> Note {
        let (place, series) = (self.narrator.place, series.map(Into::into));
        Note { at, place, host: Some(host), weight, series, text: text + ".", ..Note::default() }
    }

    /// Adds a note. If its host has one of the same series and resource that may still be repeated, only counts a
    /// repeat there. A note without a series ends all such repeats of its host.
    pub(super) fn add_note(&mut self, note: Note) {
        self.drop_notes_if_full();
        if let Some(host) = note.host {
            let row = &mut self.hosts[usize::from(host.0)].row;
            let is_alike = |old: &Note| (&old.series, old.resource) == (&note.series, note.resource);
            match row.iter().find(|index| is_alike(&self.notes[**index])) {
                _ if note.series.is_none() => row.clear(),
                None => row.push(self.notes.len()),
                Some(index) => {
                    let first = &mut self.notes[*index];
                    (first.until, first.repeats) = (note.at, first.repeats + 1);
                    return;
                }
            }
        }
        // Dropped notes count, so that no two notes get the same number.
        let order = self.forgotten.notes + self.notes.len() + 1;
        self.notes.push(Note { order, until: note.at, ..note });
    }

    /// Drops the notes that cannot be in the summary, if the story has reached its limit of notes. That changes the
    /// indexes of the remaining notes.
    pub(super) fn drop_notes_if_full(&mut self) {
        if self.notes.len() >= self.forgotten.full {
            self.drop_useless_notes();
        }
    }

    /// Drops the notes that cannot be in the summary under any verdict, and counts them in `forgotten`.
    ///
    /// A verdict lowers the weights of all notes about the same host and resource by the same amount. So among notes
    /// that also have the same weight, only the latest can be selected. A note whose repeats are still counted stays,
    /// because it may become the latest.
    pub(super) fn drop_useless_notes(&mut self) {
        // Mark the notes that stay.
        let mut stays = vec![false; self.notes.len()];
        self.hosts.iter().flat_map(|host| &host.row).for_each(|note| stays[*note] = true);
        let mut latest = (0..self.notes.len()).collect::<Vec<_>>();
        latest.sort_by_key(|index| std::cmp::Reverse((self.notes[*index].until, self.notes[*index].order)));
        let (mut alike, mut uses) = (BTreeMap::new(), vec![0; self.setup.resources.len()]);
        for index in latest {
            let Note { host, resource, weight, is_about_use, .. } = self.notes[index];
            let (later_alike, most) = match resource.filter(|_| is_about_use) {
                // Uses of a resource are counted apart. One more than the summary shows stays, because the last of the
                // older uses becomes the line with their number.
                Some(resource) => (&mut uses[usize::from(resource.0)], USES_MAX + 1),
                None => (alike.entry((host, resource, weight)).or_default(), NOTES_MAX),
            };
            stays[index] |= *later_alike < most;
            *later_alike += 1;
        }

        // Remove and count the unmarked notes, and correct the indexes that hosts have of their notes.
        let mut new_indexes = Vec::with_capacity(self.notes.len());
        let mut kept = Vec::new();
        for (note, stays) in std::mem::take(&mut self.notes).into_iter().zip(stays) {
            new_indexes.push(kept.len());
            if stays {
                kept.push(note);
                continue;
            }
            self.forgotten.notes += 1;
            self.forgotten.latest = self.forgotten.latest.max((note.at, note.place.actions));
            if let Some(resource) = note.resource.filter(|_| note.is_about_use) {
                self.forgotten.uses[usize::from(resource.0)] += 1;
            }
        }
        self.notes = kept;
        self.hosts.iter_mut().flat_map(|host| &mut host.row).for_each(|note| *note = new_indexes[*note]);
        // If many notes stay, raise the limit, so that this work is not repeated for each new note.
        self.forgotten.full = self.forgotten.full.max(2 * self.notes.len());
    }
}
