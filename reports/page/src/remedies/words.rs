//! Words what the search for a cause has found, also if that is little. The terminal and the pages share these texts.

use super::{Remedies, Suspects};
use explain::weak_points::{Behaviour, WeakPoint};
use reports::account::Account;
use scenarios::{Scenario, Verdict};

/// The title of the paragraph about the cause.
pub const WHY: &str = "Why it happened";
/// The title of the advice for an operator.
pub const WHAT_TO_DO: &str = "What to do";
/// The sentence that follows an advice without a proof.
pub const NOT_TESTED: &str = "This advice was not tested on this run.";

/// A paragraph describes at most so many weak points.
const DESCRIBED_MAX: usize = 3;

impl Remedies {
    /// Says why the violation happened, as far as further runs have shown that.
    #[doc(hidden)]
    pub fn why(&self, scenario: &Scenario) -> String {
        if let Some(cause) = &self.cause {
            return cause.text.clone();
        }
        let mut text = match &self.suspects {
            Some(suspects) => format!(
                "The software is at fault: this run does not fail once all flaws that leaselab knows are fixed. {}",
                suspects.sentences()
            ),
            None if self.is_searched => {
                "leaselab could not trace this to one setting or to one flaw in the software.".to_owned()
            }
            None => "leaselab did not look for the cause of this run.".to_owned(),
        };
        if scenario.beyond {
            text += " The scenario allows a failure that leases are not designed to survive.";
        }
        text
    }

    /// Says what is left to do about a violation. `None`: there is none, nothing was tried, or an operator has a
    /// remedy.
    #[doc(hidden)]
    pub fn last_resort(&self, account: &Account) -> Option<String> {
        let Verdict::Violated(violation) = &account.verdict else { return None };
        if !self.is_searched || self.helpful.iter().any(|remedy| !self.is_for_developers(remedy)) {
            return None;
        }
        if self.fix.is_some() {
            let program = self.weak_point.map_or("sanlock", |point| point.program());
            let mut text = format!("leaselab found no setting that prevents this; {program} needs a fix.");
            if self.weak_points().iter().any(is_provoked_by_late_writes) {
                text += " Writes that reach the disk late can provoke it, so repair slow or failing storage paths.";
            }
            return Some(text);
        }
        let text = if super::search::is_about_availability(violation.property) {
            "leaselab found no setting that prevents this. `leaselab what-if` compares settings of your choice. If \
             you can accept what happened, change the limits under [expect] in the scenario file."
        } else if account.ballot.is_some() {
            "leaselab found no setting that prevents this. The steps show how the ballot has failed, so give them \
             to those who maintain the lease code."
        } else {
            "leaselab found no setting that prevents this. Guard against the failures that the steps show."
        };
        Some(text.to_owned())
    }

    /// Returns the weak points that are blamed or suspected.
    #[doc(hidden)]
    pub fn weak_points(&self) -> &[WeakPoint] {
        match &self.suspects {
            Some(suspects) if suspects.sufficient.is_empty() => &suspects.preventing,
            Some(suspects) => &suspects.sufficient,
            None => self.weak_point.as_slice(),
        }
    }
}

fn is_provoked_by_late_writes(point: &WeakPoint) -> bool {
    use Behaviour::{FreeUnderWrites, IndexWrites, OutstandingWrite, RegressedLeader};
    matches!(point.switch(), Some(OutstandingWrite | RegressedLeader | FreeUnderWrites | IndexWrites))
}

impl Suspects {
    fn sentences(&self) -> String {
        let opening = match (self.sufficient.len(), self.preventing.len()) {
            (0, 0) if self.is_no_fix_enough => return "No single fix is enough.".to_owned(),
            (0, 0) => return "No single flaw was shown to be the cause.".to_owned(),
            (0, 1) => "A possible cause is this flaw, since its fix alone is enough for this run:".to_owned(),
            (0, flaws) => {
                format!("There are {flaws} possible causes, since a fix for any one of them is enough for this run:")
            }
            (1, _) => "In another run of this scenario, this flaw alone caused such a failure:".to_owned(),
            (flaws, _) => format!("In other runs of this scenario, each of {flaws} flaws alone caused such a failure:"),
        };
        let points = if self.sufficient.is_empty() { &self.preventing } else { &self.sufficient };
        format!("{opening} {}", listed(points))
    }

    /// Says what the developers would have to change.
    pub(super) fn fixes(&self) -> String {
        let (points, opening) = if self.sufficient.is_empty() {
            (&self.preventing, "It may have to")
        } else {
            (&self.sufficient, "It would have to")
        };
        if points.is_empty() {
            return "It would have to fix some or all of the flaws that `leaselab list weak-points` lists.".to_owned();
        }
        let mut fixes = Vec::new();
        for point in points.iter().take(DESCRIBED_MAX) {
            fixes.push(point.fix_within_sentence());
        }
        format!("{opening} {}. leaselab has tested that together with all its other fixes.", fixes.join("; and "))
    }
}

/// Describes the first weak points, with numbers if there are several.
fn listed(points: &[WeakPoint]) -> String {
    if let [point] = points {
        return point.sentence_about("sanlock") + ".";
    }
    let mut sentences = Vec::new();
    for (number, point) in (1..).zip(points.iter().take(DESCRIBED_MAX)) {
        sentences.push(format!("({number}) {}.", point.sentence_about("sanlock")));
    }
    if points.len() > DESCRIBED_MAX {
        sentences.push("With `--verbose`, `leaselab simulate` names the others.".to_owned());
    }
    sentences.join(" ")
}
