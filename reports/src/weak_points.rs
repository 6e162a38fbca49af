//! Writes the tables of weak points for the manual. The crate `explain` has the data.

use crate::markdown::{code, heading, row};
pub use explain::weak_points::{WeakPoint, all};

/// Returns the advice, and then the table of all weak points.
pub fn document() -> String {
    format!("{}\n{}", advice(), behaviours())
}

/// Returns the section of `docs/concepts/weak-points.md` with the advice for operators and its reasons.
pub fn advice() -> String {
    let mut text = String::from(
        "## What an operator should do\n\n\
         Each line avoids a known bug, or makes it less likely. Some known bugs, such as late writes in a ballot, \
         have no such remedy.\n\n",
    );
    text += &heading(&["do this ", "because "]);
    // Several weak points may have the same advice, which is listed once.
    let mut given = std::collections::BTreeSet::new();
    for advice in all().map(|point| point.advice).filter(|advice| !advice.is_empty() && given.insert(*advice)) {
        let reasons = all().filter(|point| point.advice == advice);
        let reasons = reasons.map(|point| {
            format!("{} ({}: {}).", point.sentence_about("sanlock"), code(point.behaviour), point.scope())
        });
        text += &row(&[advice, &reasons.collect::<Vec<_>>().join(" ")]);
    }
    text
}

/// Returns the section of `docs/reference/behaviours.md` that lists all weak points.
pub fn behaviours() -> String {
    let mut text = String::from(
        "## Behaviours\n\n\
        This table has all known bugs. Each is named after its *behaviour*: the switch that removes it from the \
        simulation.\n\
        `--with` turns a switch on, and `--without` turns it off. `hardened` has all of them on, and `sanlock_3_8_5` \
        none.\n\n\
        * Below the name is a scenario that shows the known bug, if there is one. Run it with\n  \
          `leaselab simulate SCENARIO --profile sanlock_3_8_5` or `sanlock_5_1`, or with `check` if its name begins \
          with `check-`.\n\
        * *Who has it* names the releases and the kinds of lease. 3.9.5 counts as 3.8.5. The column is cautious: it \
        assumes that 5.1.1 and\n  \
          each kind of lease have inherited a known bug of 3.8.5, unless the opposite is known.\n  \
          Only the [confirmed findings](../findings/evidence.md#what-real-daemons-confirm) prove that a release has \
          it.\n\
        * A number such as W2 names a section of the [safety argument](../spec/safety-argument.md#3-known-bugs), \
        which has the exact\n  \
          interleaving.\n\
        * The last column says whether real daemons were seen to do it: *two owners* if a lease then had two owners, \
        *yes* if the\n  \
          test did not go that far, and nothing if there is no record.\n\n",
    );
    text += &heading(&["behaviour ", "what sanlock does ", "who has it ", "the fix in `hardened` ", "real daemons "]);
    for point in all() {
        let name = format!("**{}**", code(point.behaviour));
        let scenario = if point.scenario.is_empty() { String::new() } else { format!("<br>{}", code(point.scenario)) };
        let numbers = if point.numbers.is_empty() { String::new() } else { format!(" ({})", point.numbers) };
        text += &row(&[
            &(name + &scenario),
            &(point.flaw.to_owned() + &numbers),
            &point.scope(),
            point.fix,
            point.real_daemons,
        ]);
    }
    text
}

#[cfg(test)]
mod tests {
    use explain::weak_points::{Release, Setup, Shown};
    use scenarios::{Behaviours, Expected, Scenario};

    #[test]
    fn each_behaviour_has_a_row_and_each_scenario_a_violation() {
        assert_eq!(super::all().map(|it| it.behaviour).collect::<Vec<_>>(), Behaviours::names().collect::<Vec<_>>());
        assert!(super::all().all(|it| it.switch().is_some()));
        for name in super::all().map(|it| it.scenario).filter(|name| !name.is_empty()) {
            let scenario = Scenario::named(name).unwrap_or_else(|| panic!("{name} is not in the catalogue"));
            assert!(matches!(scenario.expected(scenario.sanlock_profile()), Expected::Violated(_)), "{name}");
        }
    }

    #[test]
    fn each_weak_point_applies_to_the_release_and_leases_of_its_scenario() {
        for point in super::all().filter(|point| !point.scenario.is_empty()) {
            let scenario = Scenario::named(point.scenario).expect("it is in the catalogue");
            let setup = match scenario.needs_sanlock_5() {
                true => Setup::of_sanlock_5(scenario.lockspaces[0].format),
                false => Setup::new(Some(Release::Sanlock3), None, None),
            };
            assert_eq!(point.applies_to(setup), Some(true), "{}", point.behaviour);
        }
    }

    #[test]
    fn the_table_agrees_with_the_scenarios_that_differ_only_in_their_leases() {
        for (behaviour, pair) in [
            ("caw_join", ["caw-host-id-taken", "classic-host-id-taken"]),
            ("caw_marks", ["caw-split-read", "classic-split-read"]),
            ("outstanding_write", ["late-unmark", "classic-late-unmark"]),
            ("sharer_expiry", ["sharer-expires-without-timeout", "classic-sharer-expires-without-timeout"]),
        ] {
            let point = super::all().find(|point| point.behaviour == behaviour).expect("it has a row");
            for name in pair {
                let scenario = Scenario::named(name).expect("it is in the catalogue");
                let fails = matches!(scenario.expected(scenario.sanlock_profile()), Expected::Violated(_));
                assert_eq!(point.applies_to(Setup::of_sanlock_5(scenario.lockspaces[0].format)), Some(fails), "{name}");
            }
        }
    }

    #[test]
    fn a_weak_point_whose_scenario_is_confirmed_has_a_record() {
        for point in super::all().filter(|point| crate::confirmed::is_confirmed(point.scenario)) {
            assert_ne!(point.shown(), Shown::Never, "{}", point.behaviour);
        }
    }
}
