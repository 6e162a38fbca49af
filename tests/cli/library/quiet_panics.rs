//! A search hides the panics that it catches, and no others. All tests of a process share the panic hook, so a second
//! process makes the panics.

use crate::support::printed;
use model::checker::panics::catch_quietly;
use std::process::Command;
use std::thread::spawn;

#[test]
fn a_search_hides_only_its_own_panics() {
    let mut tests = Command::new(std::env::current_exe().expect("the tests have a program"));
    let output = tests.args(["panic_beside_a_search", "--ignored", "--nocapture"]).output().expect("it starts");
    let text = printed(&output);
    assert!(output.status.success() && !text.contains("hidden:"), "{text}");
    assert_eq!(text.matches("shown:").count(), 3, "{text}");
}

mod on_request {
    use super::*;

    #[test]
    #[ignore = "a_search_hides_only_its_own_panics runs it, and reads what it prints"]
    fn panic_beside_a_search() {
        scenarios::all_quietly(|| {
            assert!(std::panic::catch_unwind(|| panic!("hidden: of the caller")).is_err());
            let worker = spawn(|| {
                assert!(catch_quietly(|| panic!("hidden: of an engine")).is_err());
                panic!("shown: after a caught one");
            });
            assert!(worker.join().is_err());
            assert!(spawn(|| panic!("shown: of another test")).join().is_err());
        });
        assert!(std::panic::catch_unwind(|| panic!("shown: after the search")).is_err());
    }
}
