//! Walks through an operator's commands. Later ones read the files that earlier ones have written.

use crate::book::desk;
use crate::gate::agrees_with_simulate::{CRASH, write};
use crate::support::{leaselab_in, printed, read};

/// Each command, with its exit status.
const WALK: [(&str, i32); 21] = [
    ("", 0),
    ("help", 0),
    ("list recipes", 0),
    ("list rules", 0),
    ("scenario new vm", 0),
    ("scenario new package-upgrade --hosts 2 -o my.toml", 0),
    ("simulate my.toml --seeds 2", 1),
    ("gate my.toml --quick --seeds 1 --report .", 1),
    ("expect my.toml --seeds 2", 0),
    ("gate my.toml --quick FEW", 0),
    ("simulate power-loss --seeds 2 --report holds.html", 0),
    ("simulate crash.toml --profile sanlock_3_8_5 --seed 0 --trace bug.trace --report bug.html", 1),
    ("shrink bug.trace --budget 100ms", 0),
    ("replay bug.trace --expect holds --profile hardened", 0),
    ("gate bug.trace --quick", 1),
    ("tune --length 90s --scenario outage.toml --report tune.html", 0),
    ("what-if outage.toml --set io_timeout=10 --seeds 2 --report what-if.html", 0),
    ("scenario import node1.sanlock.log node2.sanlock.log", 0),
    ("doctor leases.img", 0),
    ("explain I-EX", 0),
    ("explain rejoin", 0),
];

/// Returns the text of a page, without its scripts and styles.
fn visible(page: &str) -> String {
    let outside = page.split("</script>").filter_map(|part| part.split("<script").next());
    let pieces = outside.flat_map(|part| part.split('<')).filter(|piece| !piece.starts_with("style"));
    pieces.filter_map(|piece| Some(piece.split_once('>')?.1)).collect::<Vec<_>>().join("\n")
}

#[test]
#[ignore = "slow"]
fn each_command_of_an_operator_has_its_status_and_its_page() {
    let folder = desk("operators-walk");
    write(&folder, "crash.toml", CRASH);
    let helps = "scenario simulate gate expect replay shrink report confirm tune what-if doctor explain list";
    let helps = helps.split(' ').map(|command| (format!("{command} -h"), 0));
    for (call, status) in WALK.into_iter().map(|(call, status)| (call.to_owned(), status)).chain(helps) {
        let done = leaselab_in(&folder, &call);
        assert_eq!(done.status.code(), Some(status), "{call}: {}", printed(&done));
    }
    for page in ["my-sanlock_3_8_5-0.html", "index.html", "holds.html", "bug.html", "tune.html", "what-if.html"] {
        let text = visible(&read(&folder.join(page)));
        assert!(text.split_whitespace().count() > 50, "{page}: {text}");
    }
}
