//! The weak points of sanlock 3.8.5, one for each *behaviour*: each difference between the profiles `sanlock_3_8_5` and
//! `hardened`. `weak_points.tsv` has the data, for `docs/concepts/weak-points.md` and for the remedies on pages.

use crate::markdown::{code, heading, row};

/// A row of the data. Unknown values are empty.
#[derive(Clone, Copy, Debug)]
pub struct WeakPoint {
    /// The name of the behaviour.
    pub behaviour: &'static str,
    /// What 3.8.5 does.
    pub flaw: &'static str,
    /// What `hardened` does, as an instruction.
    pub fix: &'static str,
    /// A scenario of the catalogue that shows the weak point.
    pub scenario: &'static str,
    /// The numbers of the weak point in `docs/spec/safety-argument.md`.
    pub numbers: &'static str,
    /// What real daemons did: `two owners`, or `yes` if they behaved so but no second owner was shown.
    pub real_daemons: &'static str,
    /// How an operator avoids the weak point.
    pub advice: &'static str,
}

impl WeakPoint {
    /// Whether only the leases of sanlock 5 have the weak point.
    pub fn is_of_sanlock_5(&self) -> bool {
        matches!(self.behaviour, "caw_join" | "caw_marks" | "caw_unanswered" | "sharer_expiry")
    }

    /// Returns the first release with the weak point that leaselab has a profile for.
    pub fn release(&self) -> &'static str {
        if self.is_of_sanlock_5() { "5.1.1" } else { "3.8.5" }
    }

    /// Says what goes wrong, as a sentence without its full stop. It begins with sanlock's release, unless the flaw
    /// begins with the name of another program.
    pub fn sentence(&self) -> String {
        // In the data, a flaw of sanlock begins with a capitalised verb. Names such as wdmd are in lower case.
        let subject =
            if self.flaw.starts_with(char::is_uppercase) { &format!("sanlock {} ", self.release()) } else { "" };
        format!("{subject}{}{}", self.flaw[..1].to_lowercase(), &self.flaw[1..])
    }
}

/// Returns all weak points, in the order of the behaviours.
pub fn all() -> impl Iterator<Item = WeakPoint> {
    include_str!("weak_points.tsv").lines().skip(1).map(|line| {
        let cells = line.split('\t').map(|cell| if cell == "-" { "" } else { cell }).collect::<Vec<_>>();
        let [behaviour, flaw, fix, scenario, numbers, real_daemons, advice] = cells[..] else {
            panic!("weak_points.tsv: expected seven cells, found {line:?}")
        };
        WeakPoint { behaviour, flaw, fix, scenario, numbers, real_daemons, advice }
    })
}

/// Returns two sections of `docs/concepts/weak-points.md`: the advice for operators with its reasons, and a table of
/// all weak points.
pub fn document() -> String {
    let mut text = String::from(
        "## What an operator should do\n\n\
         Each line avoids a weak point, or makes it less likely. Some weak points, such as late writes in a ballot, have no such remedy.\n\n",
    );
    text += &heading(&["do this ", "because "]);
    // Several weak points may have the same advice, which is listed once.
    let mut given = std::collections::BTreeSet::new();
    for advice in all().map(|point| point.advice).filter(|advice| !advice.is_empty() && given.insert(*advice)) {
        let reasons = all().filter(|point| point.advice == advice);
        let reasons = reasons.map(|point| format!("{} ({}).", point.sentence(), code(point.behaviour)));
        text += &row(&[advice, &reasons.collect::<Vec<_>>().join(" ")]);
    }
    text += "\n## Behaviours\n\n\
        This table has all weak points. Each is named after its *behaviour*: the switch that removes it from leaselab's engine.\n\
        `hardened` is the engine with all switches on.\n\n\
        * Below the name is a scenario that shows the weak point, if there is one. Run it with\n  \
          `leaselab simulate SCENARIO --profile sanlock_3_8_5`, or with `check` if its name begins with `check-`.\n\
        * A number such as W2 names a section of the [safety argument](../spec/safety-argument.md#3-weak-points), which has the exact\n  \
          order of events.\n\
        * The last column says whether real daemons were seen to do it: *two owners* if a lease then had two owners, *yes* if the\n  \
          test did not go that far, and nothing if there is no record.\n\n";
    text += &heading(&["behaviour ", "what sanlock does ", "the fix in `hardened` ", "real daemons "]);
    for point in all() {
        let name = format!("**{}**", code(point.behaviour));
        let scenario = if point.scenario.is_empty() { String::new() } else { format!("<br>{}", code(point.scenario)) };
        let numbers = if point.numbers.is_empty() { String::new() } else { format!(" ({})", point.numbers) };
        let only = if point.is_of_sanlock_5() { " (only sanlock 5: `--profile sanlock_5_1`)" } else { "" };
        text += &row(&[&(name + &scenario), &(point.flaw.to_owned() + &numbers + only), point.fix, point.real_daemons]);
    }
    text
}

#[cfg(test)]
mod tests {
    use scenarios::{Behaviours, Expected, Scenario};

    #[test]
    fn each_behaviour_has_a_row_and_each_scenario_a_violation() {
        assert_eq!(super::all().map(|it| it.behaviour).collect::<Vec<_>>(), Behaviours::names().collect::<Vec<_>>());
        for name in super::all().map(|it| it.scenario).filter(|name| !name.is_empty()) {
            let scenario = Scenario::named(name).unwrap_or_else(|| panic!("{name} is not in the catalogue"));
            assert!(matches!(scenario.expected(scenario.sanlock_profile()), Expected::Violated(_)), "{name}");
        }
    }

    #[test]
    fn a_weak_point_whose_scenario_is_confirmed_has_a_record() {
        for point in super::all().filter(|point| crate::confirmed::is_confirmed(point.scenario)) {
            assert!(!point.real_daemons.is_empty(), "{}", point.behaviour);
        }
    }
}
