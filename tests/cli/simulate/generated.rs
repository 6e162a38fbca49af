//! `simulate --generated`, and the names of generated scenarios.

use crate::support::{folder, is_misuse, json, leaselab, leaselab_in, read, stdout, unwrapped};

#[test]
#[ignore = "slow"]
fn threads_and_parts_do_not_change_the_results() {
    let folder = folder("generated-parts");
    let run = |more: &str| {
        let line = format!("simulate --generated --seeds 5..45 --count {more}");
        assert_eq!(leaselab_in(&folder, line.as_str()).status.code(), Some(0), "{line}");
    };
    ["-j 1 --json one", "-j 3 --json three", "--shard 1/2 --json a", "--shard 2/2 --json b"].into_iter().for_each(run);
    assert_eq!(leaselab_in(&folder, "merge a b --json merged").status.code(), Some(0));
    let results = |file: &str| json(&folder.join(file))["results"].clone();
    assert_eq!(results("one")[0]["seeds"], 40);
    assert_eq!([results("three"), results("merged")], [results("one"), results("one")]);
}

#[test]
#[ignore = "slow"]
fn the_commands_of_a_find_show_it_again() {
    let folder = folder("generated-find");
    let line = "simulate --generated --seeds 2000 --without host_states --keep-scenario small.toml --trace found.trace";
    let output = leaselab_in(&folder, line);
    let answer = unwrapped(&stdout(&output));
    assert_eq!(output.status.code(), Some(1), "{answer}");
    assert!(read(&folder.join("small.toml")).contains("without = [\"host_states\"]"));
    assert!(stdout(&leaselab_in(&folder, "replay found.trace")).contains("I-"));

    for (label, status) in [("Again: leaselab ", 1), ("To run it: leaselab ", 0)] {
        let command = answer.split_once(label).expect(label).1;
        let (start, seed) = command.split_once("--seed ").unwrap();
        let command = format!("{start}--seed {}", seed.split_whitespace().next().unwrap());
        let again = leaselab_in(&folder, command.as_str());
        // The small scenario expects its violation.
        assert_eq!(again.status.code(), Some(status), "{command}");
        assert!(unwrapped(&stdout(&again)).contains(" is violated"), "{command}");
    }
}

#[test]
fn a_generated_scenario_has_a_name() {
    assert_eq!(stdout(&leaselab("scenario show generated-7")), scenarios::generated(7).text);
    is_misuse("simulate generated-07", &["expected a scenario file"]);
    is_misuse("simulate --generated swarm", &["--generated"]);
    is_misuse("simulate --generated --with own_vote", &["--with: expected --profile sanlock_3_8_5"]);
}
