//! Runs the commands that the manual shows, and compares their output with the text.

use super::{Page, RENEW, files, leaselab, renewal, scratch};
use crate::book::documents::split_at_part;
use crate::support::{SANLOCK, cores, is_deep, is_renewal, output, root, unwrapped};
use harness::internal::input::selection::load_file;
use std::path::{Path, PathBuf};

/// The pages that the quick tests follow. The deep ones follow all.
const QUICK_PAGES: [&str; 2] = ["README.md", "docs/start/install.md"];

const SCHEDULER_FILES: [&str; 2] = ["docs/examples/shards-on-github.yml", "docs/examples/shards-on-kubernetes.yml"];

/// The beginnings of commands that are not run, with the reason. Their options are still checked.
const EXCEPTIONS: [(&str, &str); 13] = [
    ("compare-daemon --seeds 0..5000", "takes minutes; tests/interop runs a sample"),
    ("confirm --all", "takes minutes"),
    ("gate --quick", "other tests run the quick gate of the catalogue"),
    ("gate --sanlock src/", "needs sanlock's source; .ci/run gates the installed sanlock"),
    ("check examples/three-faults.toml --serve", "serves until it is interrupted"),
    ("doctor --tls", "needs a server"),
    ("list --markdown", "tests/cli/book/documents.rs compares these pages"),
    ("mutants --campaigns", "takes minutes; .ci/run runs one campaign"),
    ("scenario import kvm1", "needs the hosts' files; tests/cli/scenario/real_files.rs imports recorded ones"),
    ("simulate swarm --seeds 0..100000", "needs a scheduler"),
    ("simulate swarm --budget 1h", "needs a scheduler"),
    ("merge part-*/", "needs the artifacts of a workflow"),
    ("merge part*.json", "needs a scheduler"),
];

/// Where `.ci/sanlock-5` puts that release, from the root of the repository.
const SANLOCK_5: &str = "target/sanlock-5/usr/sbin/sanlock";

/// Creates a folder with the files that the pages mention.
pub(crate) fn desk(page: &str) -> PathBuf {
    let folder = scratch(page);
    std::fs::create_dir_all(folder.join("examples")).expect("it can be made");
    for example in ["examples/three-faults.toml", "examples/outage.toml"] {
        std::fs::copy(root().join(example), folder.join(example)).expect("it is there");
    }
    let incident = root().join("tests/data/samples/incident");
    for name in ["node1.sanlock.log", "node2.sanlock.log"] {
        std::fs::copy(incident.join(name), folder.join(name)).expect("it is there");
    }
    std::fs::copy(incident.join("node2.host_status-D.node1-silent"), folder.join("hosts.txt")).expect("it is there");
    for host in ["node1", "node2"] {
        let status = incident.join(format!("{host}.status-D"));
        std::fs::create_dir_all(folder.join(host)).expect("it can be made");
        std::fs::copy(status, folder.join(host).join("status")).expect("it is there");
    }
    let etc = folder.join("node1/etc");
    std::fs::create_dir_all(etc.join("default")).expect("it can be made");
    std::fs::write(etc.join("default/sanlock"), "sanlock_opts=\"-w 0\"\n").expect("it can be written");
    let array = "devices {\n device {\n  vendor IBM\n  product 2145\n  no_path_retry queue\n }\n}\n";
    std::fs::write(etc.join("multipath.conf"), array).expect("it can be written");
    let packed =
        std::fs::read(root().join("tests/data/golden/s512-05-res1-held-h2-g1-lver1.img.xz")).expect("it is there");
    let mut image = Vec::new();
    std::io::copy(&mut lzma_rust2::XzReader::new(&packed[..], true), &mut image).expect("is xz");
    std::fs::write(folder.join("leases.img"), image).expect("it can be written");
    folder
}

/// Whether a line is the quoted one. `…` stands for any part that the page omits.
fn is_quoted(line: &str, quoted: &str) -> bool {
    let Some((start, more)) = quoted.split_once('…') else { return line == quoted };
    let Some(rest) = line.strip_prefix(start) else { return false };
    (0..=rest.len()).filter_map(|at| rest.get(at..)).any(|end| is_quoted(end, more))
}

/// Checks that the command exists, and that its help lists each option.
fn check_options(arguments: &str) {
    let words = arguments.split(' ').collect::<Vec<_>>();
    // Without the feature, `mutants` only says how to build it.
    if words[0] == "mutants" && !cfg!(feature = "mutants") {
        return;
    }
    let depth = if matches!(words[..], ["scenario" | "image", _, ..]) { 2 } else { 1 };
    let help = leaselab(root(), &format!("help {}", words[..depth].join(" ")));
    for option in words.iter().take_while(|word| !word.starts_with('|')).filter(|word| word.starts_with('-')) {
        assert!(help.split([' ', ',', '\n']).any(|word| word == *option), "leaselab {arguments}: no option {option}");
    }
}

/// Runs a command, checks the width of its output, and returns the output.
pub(crate) fn run(folder: &Path, arguments: &str) -> String {
    // A test must not depend on the settings of its computer.
    let local = arguments.replace("--etc /etc", "--etc node1/etc");
    let output = leaselab(folder, &local.replace(SANLOCK_5, &format!("'{}'", root().join(SANLOCK_5).display())));
    // These are wrapped only on a terminal, as are the verdicts of a replay and of a gate, and its table.
    // `status` imitates sanlock, and
    // `-` prints a file.
    let may_be_wide = arguments
        .split(' ')
        .any(|word| ["doctor", "list", "status", "--verbose", "--root-causes", "-"].contains(&word));
    let is_table_of_gate = |paragraph: &&str| {
        paragraph.starts_with("failure  ")
            || paragraph.starts_with("scenario ") && paragraph.contains("  split brains  ")
    };
    let lines = output.split("\n\n").filter(|paragraph| !is_table_of_gate(paragraph)).flat_map(str::lines);
    for line in lines.filter(|line| !may_be_wide && line.chars().count() > 80) {
        let is_verdict =
            line.starts_with("found: ") || line.starts_with("RED after ") || crate::support::is_verdict_line(line);
        assert!(line.contains("leaselab ") || is_verdict, "leaselab {arguments}: too wide: {line}");
    }
    output
}

/// Whether a command is a run on emulated hosts. Panics if there is no record of that run.
fn is_recorded(arguments: &str) -> bool {
    let ["confirm", scenario, "--cluster", ..] = arguments.split(' ').collect::<Vec<_>>()[..] else { return false };
    let mut records = Vec::new();
    files(&root().join("real/cluster/records"), "json", &mut records);
    assert!(records.iter().any(|file| file.ends_with(format!("{scenario}.json"))), "no record of {scenario}");
    true
}

fn is_exception(arguments: &str) -> bool {
    let needs_sanlock = arguments.split(' ').any(|word| ["--sanlock", "confirm", "compare-daemon"].contains(&word));
    is_recorded(arguments)
        || arguments.contains(SANLOCK_5) && !root().join(SANLOCK_5).exists()
        || needs_sanlock && (!Path::new(SANLOCK).exists() || is_renewal())
        || EXCEPTIONS.iter().any(|(start, _)| arguments.starts_with(start))
}

/// Whether a command in running text is more than a name, and has no placeholder such as `FILE`.
fn is_complete(arguments: &str) -> bool {
    let is_placeholder = |word: &str| word.len() > 1 && word.chars().all(|char| char.is_ascii_uppercase());
    arguments.trim_start_matches("scenario ").contains(' ') && !arguments.split([' ', '/', '.']).any(is_placeholder)
}

/// Runs each `$ leaselab` or `$ cargo run --` line. The output must have the lines below it, in their order. Lines that
/// only make or read files, such as `$ sed`, are run, too.
fn follow_console(page: &Page, folder: &Path, block: &str) {
    for entry in block.split("\n$ ") {
        let is_about_files =
            ["sed ", "mkdir ", "printf ", "grep ", "head ", "cp "].iter().any(|tool| entry.starts_with(tool));
        // The desk has the files that a reader copies from a host.
        if is_about_files && !entry.starts_with("cp /") {
            assert!(output("sh", folder, &["-c", entry]).status.success(), "{entry}");
        }
        let Some(entry) = entry.strip_prefix("leaselab ").or(entry.strip_prefix("cargo run -- ")) else { continue };
        let (arguments, quoted) = entry.split_once('\n').unwrap_or((entry, ""));
        if is_exception(arguments) {
            check_options(arguments);
            continue;
        }
        let output = run(folder, arguments);
        let (mut lines, mut renewed, mut stale) = (output.lines(), vec![arguments.to_owned()], None);
        for quoted in quoted.lines() {
            let mut ahead = lines.clone();
            if quoted == "…" || ahead.any(|line| is_quoted(line, quoted)) {
                lines = ahead;
                renewed.push(quoted.to_owned());
                continue;
            }
            let message = format!("leaselab {arguments}: expected {quoted:?} in\n{output}");
            renewed.push(lines.find_map(|line| renewal::with_numbers_of(line, quoted)).expect(&message));
            stale.get_or_insert(message);
        }
        if let Some(message) = stale {
            assert!(page.renew(entry.strip_suffix('\n').unwrap_or(entry), &renewed.join("\n")), "{message}{RENEW}");
        }
    }
}

/// Runs the commands in running text. In a table, the output must have the steps and properties that the row names.
fn follow_prose(page: &Page, folder: &Path, prose: &str) {
    for code in prose.split('`').skip(1).step_by(2).map(unwrapped) {
        let Some(arguments) = code.strip_prefix("leaselab ") else { continue };
        if is_exception(arguments) || !is_complete(arguments) {
            check_options(arguments);
            continue;
        }
        let row = prose.lines().find(|line| line.starts_with('|') && line.contains(&format!("`{code}`")));
        let row = row.unwrap_or_default();
        // A renewal needs only the commands whose numbers are quoted, and those that may write a file for them.
        let may_write = arguments.split(' ').any(|word| [">", "-o", "--trace", "--json", "expect"].contains(&word));
        if is_renewal() && !row.contains(" steps") && !may_write {
            continue;
        }
        let output = unwrapped(&run(folder, arguments));
        for pair in row.split([' ', '.']).collect::<Vec<_>>().windows(2) {
            let promise = match pair {
                [count, "steps"] if count.parse::<u32>().is_ok() => format!(" {count} steps"),
                [property, _] if property.starts_with("I-") => format!("{property} is violated"),
                _ => continue,
            };
            let renew = || {
                let new = renewal::with_numbers_of(&output, &format!("…{promise}…"));
                new.is_some_and(|new| page.renew(row, &row.replace(&promise, new.trim_matches('…'))))
            };
            assert!(output.contains(&promise) || renew(), "{code}: expected {promise:?} in\n{output}");
        }
    }
}

/// Returns the last TOML file that the sentence before a block names, as in "Save this as `outage.toml`:".
fn named_file(prose: &str) -> Option<String> {
    let paragraph = unwrapped(prose.trim_end().rsplit("\n\n").next()?);
    let codes = paragraph.rsplit(". ").next()?.split('`').skip(1).step_by(2);
    codes.filter(|code| code.ends_with(".toml") && !code.contains(' ')).last().map(str::to_owned)
}

/// Saves a TOML block under the name that its sentence gives, and checks that leaselab can read it. A block without a
/// name must be a scenario, too, if it begins like one: with a comment.
fn follow_toml(folder: &Path, name: Option<&str>, text: &str) {
    let is_scenario = name.map_or(text.starts_with('#'), |name| !name.ends_with("Cargo.toml"));
    let file = folder.join(name.unwrap_or("unnamed.toml"));
    std::fs::create_dir_all(file.parent().expect("it is in a folder")).expect("it can be made");
    std::fs::write(&file, text).expect("it can be written");
    if is_scenario && let Err(error) = load_file(&file) {
        panic!("{error}");
    }
}

fn follow_script(page: &Page, folder: &Path, script: &str) {
    let code = script.lines().filter_map(|line| line.split(" #").next());
    let code = code.filter(|line| !line.starts_with("cargo ") && !line.starts_with('#'));
    for (_, arguments) in code.filter_map(|line| line.trim().split_once("leaselab ")) {
        follow_prose(page, folder, &format!("`leaselab {arguments}`"));
    }
}

/// Returns the first TOML file that a page asks the reader to save, and then does not show or does not use.
fn unused_file(page: &Page) -> Option<String> {
    page.text.match_indices("Save this as `").find_map(|(at, request)| {
        let (name, rest) = page.text[at + request.len()..].split_once('`')?;
        let mut parts = rest.splitn(3, "```");
        let (gap, block, later) = (parts.next()?, parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
        let is_shown = !gap.trim().contains("\n\n") && block.starts_with("toml\n");
        let is_used = later.lines().any(|line| line.contains("leaselab") && line.contains(name));
        (name.ends_with(".toml") && !(is_shown && is_used)).then(|| name.to_owned())
    })
}

/// Follows a page from top to bottom in one folder, as a reader would.
fn follow(page: &Page) {
    println!("following {}", page.name);
    let folder = desk(&page.name);
    // tests/cli/interface/help.rs runs the examples of the help.
    let text =
        split_at_part(&page.text, "commands").map_or(page.text.clone(), |[before, _, after]| [before, after].concat());
    let parts = text.split("```").collect::<Vec<_>>();
    for (index, part) in parts.iter().enumerate() {
        if index % 2 == 0 {
            follow_prose(page, &folder, part);
        } else if let Some(block) = part.strip_prefix("console") {
            follow_console(page, &folder, block);
        } else if let Some(scenario) = part.strip_prefix("toml\n") {
            follow_toml(&folder, named_file(parts[index - 1]).as_deref(), scenario);
        } else if part.starts_with("sh\n") || part.starts_with("yaml\n") {
            follow_script(page, &folder, part);
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_commands_of_the_book_work() {
    let is_renewed = |page: &Page| is_renewal() && (page.text.contains("```console") || page.text.contains(" steps"));
    let is_followed = |page: &&Page| is_deep() || is_renewed(page) || QUICK_PAGES.contains(&&*page.name);
    // All pages take minutes, so one run names each that fails.
    let name_if_failed = |page: &Page| std::panic::catch_unwind(|| follow(page)).err().map(|_| page.name.clone());
    let failed = scenarios::map_in_parallel(Page::all().iter().filter(is_followed), cores(), &|| true, name_if_failed);
    let failed = failed.into_iter().flatten().collect::<Vec<_>>();
    assert!(failed.is_empty(), "the commands of {failed:?} do not work");
}

#[test]
fn a_block_is_saved_under_the_name_in_its_sentence() {
    assert_eq!(named_file("See `a.toml`. Save\nthis as `b.toml`:\n\n").as_deref(), Some("b.toml"));
    assert_eq!(named_file("See `a.toml`. A table may be empty:\n\n"), None);
}

#[test]
fn a_file_that_the_reader_saves_is_shown_and_used() {
    for page in Page::all() {
        assert_eq!(unused_file(&page), None, "{}", page.name);
    }
    let unused = |rest: &str| unused_file(&Page::made_up(&format!("Save this as `a.toml`:\n\n{rest}")));
    assert_eq!(unused("```toml\n```\n`leaselab gate a.toml`"), None);
    assert!(unused("```toml\n```\n`leaselab gate b.toml`").is_some());
    assert!(unused("```console\n```\n`leaselab gate a.toml`").is_some());
}

#[test]
fn the_commands_for_schedulers_exist() {
    for page in SCHEDULER_FILES.map(Page::read) {
        follow_script(&page, &scratch("schedulers"), &page.text);
    }
}

#[test]
fn each_exception_is_needed() {
    let mut pages = Page::all();
    pages.extend(SCHEDULER_FILES.map(Page::read));
    for (start, reason) in EXCEPTIONS {
        assert!(pages.iter().any(|page| page.text.contains(start)), "no page shows {start} ({reason})");
    }
}

#[test]
#[should_panic(expected = "--sede 0 failed")]
fn a_changed_command_is_noticed() {
    follow_prose(&Page::made_up(""), root(), "Run `leaselab simulate daemon-crash --sede 0`.");
}

#[test]
#[should_panic(expected = "expected \"No invariant was violated in 3 runs.\"")]
fn changed_output_is_noticed() {
    follow_console(
        &Page::made_up(""),
        root(),
        "\n$ leaselab simulate daemon-crash --seeds 0..2\nNo invariant was violated in 3 runs.\n",
    );
}
