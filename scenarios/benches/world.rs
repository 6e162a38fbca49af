//! Measures how many actions a world carries out in a second on one core, for a quiet cluster, for the storm, and for
//! large clusters.

use criterion::{Criterion, Throughput, criterion_group, criterion_main};
use scenarios::{Case, Mix, ProfileName, Scenario, quiet, quiet_4k, run_case, simulate, stormy_scenario};

/// Actions of one measured piece of work.
const ACTIONS: u64 = 100_000;
/// Seeds of one measured piece of work.
const SEEDS: u64 = 16;

fn world(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("world");
    group.sample_size(10);

    let outcome = quiet(ACTIONS);
    let hours = outcome.host_micros / 3_600_000_000;
    println!("quiet: {} actions are {hours} host-hours; 0.05 host-years a second are 438 of them", outcome.actions);
    group.throughput(Throughput::Elements(outcome.actions));
    group.bench_function("quiet", |bencher| bencher.iter(|| quiet(ACTIONS)));
    group.bench_function("quiet, 4096-byte sectors", |bencher| bencher.iter(|| quiet_4k(ACTIONS)));

    let scenario = stormy_scenario();
    let storm =
        || (0..SEEDS).map(|seed| simulate(&scenario, ProfileName::Hardened, seed, &mut ()).actions).sum::<u64>();
    group.throughput(Throughput::Elements(storm()));
    group.bench_function("storm", |bencher| bencher.iter(storm));

    // Every fault in every seed, with and without invariant checks. The difference is the cost of the checks.
    let whole = Scenario { mix: Mix::Uniform, ..scenario };
    let whole = |blind: bool| {
        let run = |seed| {
            let mut case = Case::new(&whole, ProfileName::Hardened, seed);
            case.blind = blind;
            run_case(&case, &mut ()).actions
        };
        (0..SEEDS).map(run).sum::<u64>()
    };
    assert_eq!(whole(false), whole(true), "looking changes nothing");
    group.throughput(Throughput::Elements(whole(false)));
    group.bench_function("storm, every fault", |bencher| bencher.iter(|| whole(false)));
    group.bench_function("storm, every fault, nobody looks", |bencher| bencher.iter(|| whole(true)));
    group.finish();
}

/// An action should cost little more with many hosts or volumes than with three.
fn growth(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("growth");
    group.sample_size(10);
    let text_of = |name| Scenario::named(name).expect("it is in the catalogue").text;
    let volume =
        |number: usize| format!("[[volume]]\nname = \"v{number}\"\non = \"{}\"\n", ["A", "B", "C"][number % 3]);
    let sizes = [
        ("250 hosts", text_of("swarm").replace("hosts = 3", "hosts = 250")),
        ("900 volumes", text_of("swarm-lvm") + &(3..900).map(volume).collect::<String>()),
    ];
    for (name, text) in sizes {
        let scenario = Scenario::parse("large", "large.toml", &text).unwrap_or_else(|error| panic!("{error}"));
        let run = || simulate(&scenario, ProfileName::Hardened, 0, &mut ()).actions;
        group.throughput(Throughput::Elements(run()));
        group.bench_function(name, |bencher| bencher.iter(run));
    }
    group.finish();
}

criterion_group!(benches, world, growth);
criterion_main!(benches);
