//! Tests that no name in a scenario changes what happens, or makes a trace unreadable.

use crate::depth::{depth, sample};
use lease_core::api::Answer;
use model::setup::Setup;
use model::{Event, Instant, Sink};
use scenarios::{Case, ProfileName, Scenario, Trace, record_with, replay_strictly};

/// The names in a scenario, one of each kind.
struct Called {
    /// The labels of the hosts.
    hosts: [String; 3],
    /// The host name of the first host.
    host: String,
    lockspace: String,
    resource: String,
    vm: String,
    storage: String,
}

fn toml(text: &str) -> String {
    let char = |char: char| match char {
        '"' | '\\' => format!("\\{char}"),
        _ if char.is_control() => format!("\\u{:04X}", u32::from(char)),
        _ => char.to_string(),
    };
    format!("\"{}\"", text.chars().map(char).collect::<String>())
}

impl Called {
    fn usual() -> Called {
        let text = str::to_owned;
        Called {
            hosts: ["A", "B", "C"].map(text),
            host: text("hostA"),
            lockspace: text("LS"),
            resource: text("R1"),
            vm: text("db"),
            storage: text("SD1"),
        }
    }

    /// Returns a scenario with these names. `machine`: whether it contains a virtual machine.
    fn scenario(&self, machine: bool) -> Scenario {
        let Called { hosts: [a, b, c], host, lockspace, resource, vm, storage } = self;
        let [a, b, c] = [a, b, c].map(|name| toml(name));
        let [host, lockspace, resource, vm, storage] = [host, lockspace, resource, vm, storage].map(|name| toml(name));
        let vm = match machine {
            true => format!("[[vm]]\nname = {vm}\non = {b}\nlease = {resource}\nrestart_within = \"1s..900s\"\n"),
            false => String::new(),
        };
        let text = format!(
            "# A story.\n[[host]]\nlabel = {a}\nname = {host}\n[[host]]\nlabel = {b}\nids = {{ {lockspace} = 9 }}\n\
             [[host]]\nlabel = {c}\n[[storage]]\nname = {storage}\n[[lockspace]]\nname = {lockspace}\n\
             storage = {storage}\n[[resource]]\nname = {resource}\nlockspace = {lockspace}\n{vm}\
             [faults.power-loss]\nhosts = [{b}]\n[faults.cut]\n[faults.kill-daemon]\n\
             [[event]]\nat = \"50s\"\nhost = {c}\ndo = \"cut\"\nstorage = {storage}\nlasts = \"90s\"\n\
             [run]\nduration = \"{}s\"\n",
            depth(300, 600)
        );
        Scenario::parse("x", "x.toml", &text).unwrap_or_else(|error| panic!("{error}\n{text}"))
    }
}

/// The events of a run, without names.
struct Course<'a> {
    setup: &'a Setup,
    lines: Vec<String>,
}

impl Sink for Course<'_> {
    fn event(&mut self, at: Instant, event: &Event) {
        let text = match event {
            Event::Chosen(_) => return,
            Event::WriteIssued { host, task, disk, offset, length, .. } => {
                format!("{host:?} {task:?} writes {length} bytes at {disk:?} {offset}")
            }
            Event::Asked { host, process, .. } => format!("{host:?} {process:?} asks"),
            Event::Told { host, process, result: Ok(Answer::Held(held)), .. } => {
                format!("{host:?} {process:?} holds {}", held.len())
            }
            Event::Told { host, process, result, .. } => format!("{host:?} {process:?} is told {result:?}"),
            other => other.text(self.setup),
        };
        self.lines.push(format!("{at} {text}"));
    }
}

/// Compares a scenario with the same one that has usual names, and reads its trace again.
fn goes_as_usual(called: &Called) {
    for machine in [false, true] {
        let (usual, wicked) = (Called::usual().scenario(machine), called.scenario(machine));
        for (profile, seed) in
            ProfileName::ENGINES.into_iter().flat_map(|profile| (1..=depth(1, 2)).map(move |seed| (profile, seed)))
        {
            let case = Case::new(&usual, profile, seed);
            let course = |case: &Case<'_>, setup| {
                let mut course = Course { setup, lines: Vec::new() };
                let (outcome, trace) = record_with(case, &mut course);
                (course.lines, outcome, trace)
            };
            let (expected, before, _) = course(&case, &case.setup);
            let (found, after, trace) = course(&Case::new(&wicked, profile, seed), &case.setup);
            let differs = expected.iter().zip(&found).find(|(one, other)| one != other);
            assert_eq!(differs, None, "{:?} {:?}", called.hosts, called.resource);
            assert_eq!(after.verdict.property(), before.verdict.property());
            assert_eq!((after.actions, after.counts), (before.actions, before.counts));

            let text = trace.to_string();
            assert!(!text.contains(|char: char| char.is_control() && char != '\n'), "{:?}", called.resource);
            let read = Trace::parse("x.trace", &text).unwrap_or_else(|error| panic!("{error}"));
            assert!(read.to_string() == text && read.lines == trace.lines, "{:?}", called.resource);
            replay_strictly("x.trace", &text, &read, &read.case(), &mut ()).unwrap_or_else(|error| panic!("{error}"));
        }
    }
}

#[test]
#[ignore = "slow"]
fn labels_of_hosts_change_nothing() {
    let long = |letter: &str, length| letter.repeat(length);
    let labels = [
        ["d".to_owned(), "d0".to_owned(), "d1".to_owned()],
        ["Büro".to_owned(), "node1.example.org".to_owned(), "10.0.0.7:22".to_owned()],
        [long("x", 44), long("x", 45), long("ü", 120)],
        ["heal".to_owned(), "rest".to_owned(), "late LS:R1".to_owned()],
        ["#1".to_owned(), "%41".to_owned(), " two  words ".to_owned()],
        ["it's \"so\"".to_owned(), "a\\b".to_owned(), "$(id)".to_owned()],
    ];
    for [a, b, c] in sample(labels, 4) {
        goes_as_usual(&Called { hosts: [a, b, c], ..Called::usual() });
    }
}

#[test]
#[ignore = "slow"]
fn names_on_disk_change_nothing() {
    let names = [
        "a\nb\n[x]",
        "a:b",
        "two  words ",
        "\u{1b}[31mRED\u{7}",
        "a\rb\tc",
        "Büro 😀",
        "x\u{202e}y\u{2028}z",
        "%",
        "it's \"so\" \\n # |",
        &"n".repeat(47),
        &"ü".repeat(23),
    ];
    for name in sample(names, 4) {
        let name = || name.to_owned();
        let called = Called {
            host: name(),
            lockspace: name(),
            resource: name(),
            vm: name(),
            storage: name(),
            ..Called::usual()
        };
        goes_as_usual(&called);
    }
}

#[test]
fn what_no_name_can_be_is_refused_in_one_line() {
    let answer = |text: &str| {
        Scenario::parse("x", "x.toml", &format!("# A story.\n{text}")).map(|_| ()).unwrap_err().to_string()
    };
    assert_eq!(
        answer("[[host]]\nlabel = \"a\\nb\""),
        "x.toml:3: [[host]] label: expected a name of 1 to 255 bytes that can all be seen, found \"a\\nb\""
    );
    assert_eq!(
        answer("[[host]]\nname = \"\""),
        "x.toml:3: [[host]] name: expected a name of 1 to 47 bytes, found 0 bytes"
    );
    for (table, most) in [("[[host]]", 47), ("[[vm]]", 47), ("[[lockspace]]", 48), ("[[resource]]", 48)] {
        let expected = format!("x.toml:3: {table} name: expected a name of 1 to {most} bytes, found");
        assert_eq!(
            answer(&format!("{table}\nname = \"{}\"", "x".repeat(most + 1))),
            format!("{expected} {} bytes", most + 1)
        );
        assert_eq!(answer(&format!("{table}\nname = \"a\\u0000b\"")), format!("{expected} a zero byte in it"));
    }
}
