//! Finds the files that an unmet file conflicts with. Its first cure does not tell that: it may harm a file that another
//! cure spares, and may not pass the rest of the unmet file's own gate.

use super::{DETOURS_MAX, Found};
use crate::search::Search;

/// The indices of one file, which has one for each profile.
type Profiles = Vec<usize>;

impl Found<'_> {
    pub(super) fn name_rivals(&mut self, search: &mut Search<'_>, actions: u64) {
        let all = 0..search.runs.files();
        let profiles = |file| all.clone().filter(|other| self.name(*other) == self.name(file)).collect::<Profiles>();
        let files = all.clone().map(profiles).enumerate().filter(|(file, profiles)| *file == profiles[0]);
        let files = files.map(|(_, profiles)| profiles).collect::<Vec<_>>();
        for own in &files {
            let unmet = self.unmet.iter_mut().filter(|unmet| own.contains(&unmet.file)).collect::<Vec<_>>();
            if unmet.iter().all(|unmet| unmet.rivals.is_empty()) {
                continue;
            }
            let has_objected = |other: &&Profiles| other.iter().any(|file| search.notes[*file].has_objected);
            let suspects = files.iter().filter(|other| *other != own).filter(has_objected).cloned().collect();
            let (wanted, untested) = own.iter().partition::<Vec<_>, _>(|file| **file < self.files.len());
            let (rivals, are_joint) = narrow(suspects, |others| {
                search.pass_together(&wanted, &[&untested[..], &others.concat()].concat(), actions, DETOURS_MAX)
            });
            for unmet in unmet {
                (unmet.rivals, unmet.rivals_are_joint) = (rivals.concat(), are_joint);
                unmet.danger.take_if(|(_, rival, _)| !unmet.rivals.contains(rival));
            }
        }
    }
}

/// A file has not passed with all `suspects`. Returns each that it does not pass with, or else a set that has none to
/// spare, and then `true`. A file that does not pass alone has no rival.
fn narrow<T: Clone>(mut suspects: Vec<T>, mut passes_with: impl FnMut(&[T]) -> bool) -> (Vec<T>, bool) {
    if !passes_with(&[]) {
        return (Vec::new(), false);
    }
    if suspects.len() < 2 {
        return (suspects, false);
    }
    let single = suspects.chunks(1).filter(|one| !passes_with(one)).flatten().cloned().collect::<Vec<_>>();
    if !single.is_empty() {
        return (single, false);
    }
    for index in (0..suspects.len()).rev() {
        let rest = [&suspects[..index], &suspects[index + 1..]].concat();
        if rest.len() > 1 && !passes_with(&rest) {
            suspects = rest;
        }
    }
    (suspects, true)
}

#[cfg(test)]
mod tests {
    use super::narrow;

    #[test]
    fn no_bystander_is_named() {
        let with = |conflicts: &[&[u8]]| {
            narrow(vec![1, 2, 3, 4], |others| !conflicts.iter().any(|all| all.iter().all(|it| others.contains(it))))
        };
        assert_eq!(with(&[&[]]), (vec![], false));
        assert_eq!(with(&[&[2], &[4], &[1, 3]]), (vec![2, 4], false));
        assert_eq!(with(&[&[1, 3]]), (vec![1, 3], true));
        assert_eq!(with(&[&[1, 2, 4]]), (vec![1, 2, 4], true));
    }
}
