//! Root-cause analysis: finds all violations under sanlock 3.8.5, and the behaviours that fix them.
//!
//! The analysis takes the first violation, finds the behaviours that fix it, and searches again with these enabled. It
//! repeats this until there is no violation, so that one violation does not hide the next. Simulated seeds and complete
//! searches of the model checker are the two kinds of [`Evidence`].

/// Names of behaviours.
pub(super) type Names<'a> = &'a [&'static str];

/// A way to find violations, and to try behaviours on them.
pub(super) trait Evidence {
    /// The outcome of a search.
    type SearchResult;
    /// The description of a violation and its fix.
    type Cause;

    /// Searches for a violation under 3.8.5 with these behaviours enabled.
    fn search(&self, enabled_behaviours: Names<'_>) -> Result<Self::SearchResult, String>;

    /// Describes the first violation of a search, and finds the behaviours that fix it. `candidates` has two lists: the
    /// preferred behaviours, and those to take only as a last resort. `None`: the search has found no violation.
    fn fix(
        &self,
        result: &Self::SearchResult,
        enabled_behaviours: Names<'_>,
        candidates: [Names<'_>; 2],
    ) -> Result<Option<Fix<Self>>, String>;

    /// Returns behaviours that the round has enabled and does not need, other than those that are already `known` to be
    /// superfluous.
    fn superfluous(&self, round: &mut Round<Self>, known: Names<'_>) -> Result<Vec<&'static str>, String>;
}

/// A violation, and the behaviours that fix it.
pub(super) struct Fix<E: Evidence + ?Sized> {
    pub(super) cause: E::Cause,
    /// Empty if no behaviours fix the violation.
    pub(super) behaviours: Vec<&'static str>,
    /// The outcome of a search with these behaviours, if one was already made to find them.
    pub(super) result: Option<E::SearchResult>,
}

/// One pass of the analysis, from unchanged 3.8.5 until no violation is left or one has no fix.
pub(super) struct Round<E: Evidence + ?Sized> {
    /// The violations, in the order in which they were found.
    pub(super) causes: Vec<E::Cause>,
    /// The behaviours that fix them.
    pub(super) enabled_behaviours: Vec<&'static str>,
    /// The outcome of the search with all these behaviours enabled.
    pub(super) result: E::SearchResult,
}

/// Fixes one violation after another, choosing among `behaviours`. Begins a new round while some enabled behaviour
/// proves superfluous, and returns the last round.
pub(super) fn analyse<E: Evidence>(evidence: &E, behaviours: Names<'_>) -> Result<Round<E>, String> {
    let mut avoided = Vec::new();
    loop {
        let mut round =
            Round::<E> { causes: Vec::new(), enabled_behaviours: Vec::new(), result: evidence.search(&[])? };
        loop {
            let left = behaviours.iter().filter(|name| !round.enabled_behaviours.contains(name));
            let (last_resort, preferred) = left.partition::<Vec<&str>, _>(|name| avoided.contains(*name));
            let candidates = [&preferred[..], &last_resort[..]];
            let Some(fix) = evidence.fix(&round.result, &round.enabled_behaviours, candidates)? else { break };
            round.causes.push(fix.cause);
            // Nothing fixes this violation, so another search would only find it again.
            if fix.behaviours.is_empty() {
                break;
            }
            round.enabled_behaviours.extend(fix.behaviours);
            // Search with the new behaviours, unless that was done to find them.
            round.result = fix.result.map_or_else(|| evidence.search(&round.enabled_behaviours), Ok)?;
        }
        // A behaviour may only have delayed a violation until a later one fixed it. The next round takes it last.
        let superfluous = evidence.superfluous(&mut round, &avoided)?;
        if superfluous.is_empty() {
            return Ok(round);
        }
        avoided.extend(superfluous);
    }
}

/// Finds a set of behaviours for a violation that no single behaviour fixes. Adds one candidate of `left` after another
/// until the violation is fixed, then removes those that are not needed. `fixes` tries a set of behaviours, and returns
/// a result if they fix the violation. Returns the remaining set with its result. `None`: not even all of `left` fix
/// the violation.
pub(super) fn minimal_fixing_set<T>(
    left: Names<'_>,
    mut fixes: impl FnMut(Names<'_>) -> Result<Option<T>, String>,
) -> Result<Option<(Vec<&'static str>, T)>, String> {
    for count in 1..=left.len() {
        let mut set = left[..count].to_vec();
        let Some(mut result) = fixes(&set)? else { continue };
        for name in &left[..count] {
            let fewer = set.iter().copied().filter(|other| other != name).collect::<Vec<_>>();
            if let Some(other) = fixes(&fewer)? {
                (set, result) = (fewer, other);
            }
        }
        return Ok(Some((set, result)));
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::minimal_fixing_set;

    #[test]
    fn only_what_is_needed_is_taken() {
        let fixes = |needed: &'static [&'static str]| {
            move |set: &[&'static str]| Ok(needed.iter().all(|name| set.contains(name)).then_some(set.len()))
        };
        let left = ["a", "b", "c", "d"];
        assert_eq!(minimal_fixing_set(&left, fixes(&["a", "c"])), Ok(Some((vec!["a", "c"], 2))));
        assert_eq!(minimal_fixing_set(&left, fixes(&["a", "e"])), Ok(None));
    }
}
