//! The gate tries the runs that a file allows and that ordinary seeds miss.

use crate::gate::accepted::case;
use crate::support::own_file::{again, edit, with_file};
use crate::support::{assert_has, run};

#[test]
fn the_end_of_a_range_is_tried_and_nothing_beyond_it() {
    let folder = with_file("range", &case("range-end"));
    let text = run(&folder, "gate my.toml --seeds 12", 1);
    assert_has(&text, &["without its storage for 62 seconds", "This seed is a hard case"]);
    assert_has(&again(&folder, &text), &["db was killed"]);
    edit(&folder, |text| text.replace("62s", "55s"));
    run(&folder, "gate my.toml --seeds 12 -q", 0);
}

#[test]
#[ignore = "slow"]
fn random_faults_meet_and_expect_can_accept_the_result() {
    let folder = with_file("pairs", &case("short-outages"));
    assert_has(&run(&folder, "gate my.toml --seeds 20", 1), &["db was killed", "This seed is a hard case"]);
    assert_has(&run(&folder, "expect my.toml --seeds 20", 0), &["seed 70000000000"]);
    run(&folder, "gate my.toml --seeds 20 -q", 0);
}

#[test]
#[ignore = "slow"]
fn a_file_without_a_profile_is_pardoned_neither_forbidden_harm_nor_a_split_brain_under_a_chosen_one() {
    for (name, harm) in [("kill-after-violation", "I-UP"), ("split-at-range-end", "I-EX")] {
        let text = run(&with_file(name, &case(name)), "gate my.toml --profile sanlock_3_8_5 --seeds 12", 1);
        assert_has(&text, &[harm, "seed 70000000000"]);
    }
    let folder = with_file("compared", &case("split-at-range-end"));
    let text = run(&folder, "what-if my.toml --set io_timeout=10 --seeds 12", 0);
    assert_has(&text, &["The gate fails with each setting. One of its runs has a split brain"]);
}
