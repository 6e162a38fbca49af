//! Tests the explanations of lines as people have them, and of all entries in the table.

use explain::table::{Key, entries};
use explain::{Answer, Explainer, text};
use inputs::Source;
use std::collections::BTreeSet;
use std::path::Path;

fn explain(lines: &str) -> Answer {
    let mut explainer = Explainer::new(None);
    explainer.read(&Source::text("test", None, lines)).expect("it is text");
    explainer.answer()
}

fn shown(lines: &str) -> String {
    text::answer(&explain(lines))
}

#[test]
fn every_kind_of_line_is_explained_by_its_entry() {
    let mut id = "";
    let mut met = BTreeSet::new();
    for line in include_str!("data/lines.txt").lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if let Some(name) = line.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
            id = name;
            continue;
        }
        let answer = explain(line);
        let found = answer.explanations.iter().map(|explanation| explanation.id).collect::<Vec<_>>();
        assert_eq!(found.first().copied().unwrap_or("-"), id, "{line}");
        assert!(answer.explanations.iter().all(|it| it.unknown_ending.is_none()), "{line}: {answer:?}");
        met.extend(found);
    }
    assert!(met.len() > 100, "only {} entries were met", met.len());
}

/// Returns the codes in a line such as `| -244 / -245 | ACQUIRE_OWNED / OTHER |` or `-2 not found, -3 no such pid`.
fn codes(text: &str) -> Vec<i32> {
    let words = text.split([' ', '|', ',', '(']).filter(|word| word.starts_with('-'));
    words.filter_map(|word| word.parse().ok()).collect()
}

#[test]
fn every_result_code_of_the_specification_is_explained() {
    let specification = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/spec/daemon.md");
    let specification = std::fs::read_to_string(specification).expect("it is there");
    let chapter = specification.split("## 8. Result codes").nth(1).and_then(|rest| rest.split("\n## ").next());
    let chapter = chapter.expect("it has this chapter");
    let mut all = chapter.lines().flat_map(codes).collect::<BTreeSet<_>>();
    // The chapter contains two ranges, of which `codes` reads only the ends.
    assert!(chapter.contains("-270 … -273") && chapter.contains("-274 … -278"));
    all.extend((-273..=-270).chain(-278..=-274));
    assert!(all.len() > 55, "{all:?}");
    for code in all {
        for asked in [code.to_string(), format!("error {code}"), format!("Failed to acquire lock: error {code}")] {
            let answer = explain(&asked);
            assert!(answer.explanations.iter().any(|it| it.code == Some(code)), "{asked}: {answer:?}");
        }
        assert!(explain::meaning(code).is_some(), "{code}");
    }
}

#[test]
fn codes_and_signals_are_known_by_number_and_name_and_answered_in_the_first_line() {
    for entry in entries() {
        let (Key::Code { number, .. } | Key::LvmCode { number, .. } | Key::Signal { number, .. }) = entry.key else {
            continue;
        };
        let (name, brief) = (entry.key.name().expect("it has one"), entry.key.brief().expect("it has one"));
        // A name that has two numbers stands for the older one.
        let by_name = [name.to_owned(), name.to_lowercase(), format!("what does {name} mean?")];
        for asked in if entry.id == name { by_name.to_vec() } else { vec![number.to_string()] } {
            let text = shown(&asked);
            let first = text.lines().next().expect("there is one").to_lowercase();
            assert!(first.starts_with(&format!("{number} {name}: {brief}.").to_lowercase()), "{asked}: {first}");
        }
        let by_number = explain(&number.to_string());
        assert!(by_number.explanations.iter().any(|it| it.id == entry.id), "{number}");
    }
    for (asked, id) in
        [("202", "SANLK_AIO_TIMEOUT"), ("aio_timeout", "SANLK_AIO_TIMEOUT"), ("15", "SIGTERM"), ("sig 9", "SIGKILL")]
    {
        assert_eq!(explain(asked).explanations[0].id, id, "{asked}");
    }
}

#[test]
#[ignore = "slow"]
fn nothing_is_wider_than_a_terminal() {
    let all = include_str!("data/lines.txt");
    let each = all.lines().filter(|line| !line.starts_with(['#', '[']));
    let names = entries().filter_map(|entry| entry.key.name());
    for asked in each.chain(names).chain([all, "frobnicate", "-299", &"long ".repeat(40)]) {
        for line in shown(asked).lines() {
            // A name without blanks cannot be broken into two lines.
            let breakable = line.trim_start().contains(' ') && !line.contains("/rhev/");
            assert!(line.chars().count() <= 80 || !breakable, "{asked}\n{line}");
        }
    }
}

#[test]
fn times_are_computed_from_the_numbers_of_the_line() {
    let warning = shown("2026-12-17 15:24:43 7319 [32579]: s3 check_our_lease warning 60 last_success 7259");
    assert!(
        warning.starts_with("In 20 s this host loses its leases; its watchdog may fire in 70 to 80 s."),
        "{warning}"
    );
    assert!(warning.contains("at 15:25:03"), "{warning}");
    let lost = shown("2019-12-23 09:26:21 2445 [1816]: s2 check_our_lease failed 80");
    let lost = lost.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(lost.contains("SIGKILL in 40 s") && lost.contains("50 to 60 s"), "{lost}");
    // sanlock warns from an age of 6N on, and the lease is lost at 8N. So an age of 125 s excludes the default
    // io_timeout.
    let slow =
        explain("s3 check_our_lease warning 125 last_success 7259").explanations[0].io_timeout.expect("it has times");
    assert_eq!((slow.least, slow.most, slow.assumed), (16, 20, false));
    let mut stated = Explainer::new(Some(20));
    stated.line(None, "s3 check_our_lease warning 125 last_success 7259");
    assert!(text::answer(&stated.answer()).starts_with("In 35 s this host loses its leases"));
    // Another line states the io_timeout.
    let told = shown("s1 delta_renew read timeout 20 sec offset 0 /dev/a/b\n\ns1 check_our_lease failed 160");
    assert!(told.contains("Times are for an io_timeout of 20 s."), "{told}");
}

#[test]
fn each_kind_of_message_comes_once_with_its_number() {
    let lines = (60..80).map(|age| {
        format!("2026-12-17 15:24:43 {} [1]: s3 check_our_lease warning {age} last_success 7259", 7259 + age)
    });
    let answer = explain(&lines.collect::<Vec<_>>().join("\n"));
    let [one] = &answer.explanations[..] else { panic!("{answer:?}") };
    assert_eq!((one.count, one.line.as_str()), (20, "s3 check_our_lease warning 79 last_success 7259"));
}

#[test]
fn a_line_that_was_wrapped_is_one_line() {
    let answer = explain("2026-12-17 15:24:43 7319 [32579]: s3 check_our_lease warning\n60 last_success 7259");
    let [one] = &answer.explanations[..] else { panic!("{answer:?}") };
    assert_eq!((one.id, one.count, answer.unknown.lines), ("lease-warning", 1, 0));
}

#[test]
fn questions_that_people_ask_have_an_answer() {
    for (question, id) in [
        ("Why did sanlock kill my VM?", "why-killed"),
        ("why was my host reset by the watchdog", "why-reset"),
        ("How do I free a stray lock safely?", "stray-lock"),
        ("Is that host dead, and when may others take over?", "host-dead"),
        ("I restarted sanlock: are my VMs still protected?", "daemon-restarted"),
        ("Which timeout fits my storage?", "which-timeout"),
        ("Which host holds this lock?", "who-holds"),
    ] {
        let answer = explain(question);
        assert_eq!(answer.explanations.first().map(|it| it.id), Some(id), "{question}");
        let text = text::answer(&answer);
        let first = text.lines().nth(1).expect("it follows the title");
        assert!(first.ends_with('.') || first.contains(". ") || first.contains(": "), "{question}: {first}");
    }
}

#[test]
#[ignore = "slow"]
fn what_is_not_known_is_said_to_be_unknown() {
    for (asked, near) in [
        ("-299", Some("-288 SANLK_CAW_ILLEGAL")),
        ("SANLK_AIO_TIMEOT", Some("SANLK_AIO_TIMEOUT")),
        ("check_our_leas warnin 60", Some("check_our_lease warning AGE")),
        ("frobnicate", None),
        ("the quick brown fox jumps over the lazy dog", None),
        ("my sanlock is slow", None),
        ("error 404", None),
        ("exit status 1", None),
        ("client connection refused", None),
        ("PORT=8080", None),
        ("3.14", None),
        (
            "Dec 22 10:00:00 web1 nginx[812]: connect() failed (111: Connection refused) while connecting to upstream",
            None,
        ),
        ("Dec 22 10:00:00 web1 systemd[1]: nginx.service: Main process exited, code=exited, status=1/FAILURE", None),
        ("Dec 22 10:00:00 web1 keepalived[7]: keepalive 5", None),
        ("Dec 22 10:00:00 web1 app[7]: kill 5 sig 15 count 1", None),
        ("", None),
    ] {
        let answer = explain(asked);
        assert!(answer.explanations.is_empty(), "{asked}: {answer:?}");
        match near {
            Some(near) => assert!(answer.unknown.nearest.iter().any(|it| it == near), "{asked}: {answer:?}"),
            None => assert!(answer.unknown.nearest.len() <= 3, "{asked}: {answer:?}"),
        }
    }
}
