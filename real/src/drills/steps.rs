//! Carries out the steps of a drill, and compares their results with the expected ones. `real/drills/README.md` lists
//! the steps.

use super::Flaw;
use super::arguments::{encode_call, number};
use super::bench::{Bench, Process, SECOND, Stop, Watchdog};
use super::holders::Request;
use crate::system::call::{DeviceKind, LIBRARY_CLIENT, Order};
use crate::system::equipment::Script;
use crate::system::files::Driver;
use crate::system::programs::Program;

/// How many seconds a step may take. A takeover is the longest wait.
const PATIENCE: u64 = 200;
const SIGKILL: i32 = 9;
/// What stands between a step and its result.
const ARROW: &str = " -> ";
/// The label of a command that runs to its end within one step.
const COMMAND: &str = "command";

/// A host and the label of a process on it.
type Who = (&'static str, &'static str);

/// What the steps must achieve.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Demand {
    /// The results that the drill expects.
    Results,
    /// Any results that the invariants allow. Each step must end, no program may crash, and the step in which
    /// the trouble strikes is still refused if it must be.
    Answers,
    /// Like `Answers`, before any trouble. A step with another result becomes a lapse. The drill without the
    /// trouble reports the first one, and ends there.
    Rehearsal,
}

/// The result of a step.
#[derive(Default)]
struct Outcome {
    result: String,
    /// What a command has printed, and whether each line was on standard output.
    output: Vec<(bool, String)>,
    /// What a function has left in the memory of its arguments.
    memory: Vec<u8>,
}

impl Outcome {
    /// Returns these lines as the output, and their number as the result.
    fn listing(lines: Vec<String>) -> Outcome {
        let result = lines.len().to_string();
        Outcome { result, output: lines.into_iter().map(|line| (true, line)).collect(), ..Outcome::default() }
    }
}

impl From<&str> for Outcome {
    fn from(result: &str) -> Outcome {
        Outcome { result: result.to_owned(), ..Outcome::default() }
    }
}

/// Carries out steps, and adds them to the transcript. Stops at the first that does not meet the demand.
pub(super) fn run(bench: &mut Bench<'_>, steps: &[&'static str], demand: Demand) -> Result<(), Stop> {
    for step in steps {
        bench.step = step;
        let counted = step.strip_prefix("times ").and_then(|rest| rest.split_once(' '));
        match counted {
            Some((times, rest)) => (0..number(times)).try_for_each(|turn| run_one(bench, (rest, turn), demand))?,
            None => run_one(bench, (step, 0), demand)?,
        }
    }
    Ok(())
}

/// Returns a step without the result that it expects.
pub(super) fn action_of(step: &str) -> &str {
    step.split_once(ARROW).map_or(step, |(action, _)| action)
}

/// `turn` is the number for `#` in the arguments of a function.
fn run_one(bench: &mut Bench<'_>, (step, turn): (&'static str, i64), demand: Demand) -> Result<(), Stop> {
    let Some(own) = bench.sanlock.own_form(step) else { return Ok(()) };
    let (action, expected) = (action_of(own), own.split_once(ARROW).map_or("", |(_, expected)| expected));
    let (line, was_undisturbed) = (bench.transcript.len(), bench.struck.is_none());
    // Each step takes a microsecond, or the kernels would take a long drill for an endless loop.
    bench.pass_until(bench.now + 1, &|_| false)?;
    bench.transcript.push(action.to_owned());
    let outcome = act(bench, &action.split(' ').collect::<Vec<_>>(), turn);
    let outcome = outcome.map_err(|stop| Stop { what: format!("{}, in `{action}`", stop.what), ..stop })?;
    if expected.is_empty() {
        return Ok(());
    }
    bench.transcript[line] += &format!(" -> {}", outcome.result);
    let mut words = expected.split(' ');
    let results = words.next().unwrap_or_default();
    if words.clone().next() != Some("quietly") {
        bench.transcript.extend(
            outcome
                .output
                .iter()
                .map(|(is_standard, line)| format!("    {}{line}", if *is_standard { "" } else { "(error output) " })),
        );
    }
    let lines = outcome.output.iter().filter(|(is_standard, _)| *is_standard);
    let text =
        lines.map(|(_, line)| line.clone() + "\n").collect::<String>() + &String::from_utf8_lossy(&outcome.memory);
    let lacking =
        words.filter(|word| !matches!(*word, "with" | "quietly")).find(|it| !text.contains(&it.replace('~', " ")));
    let fits = results.split('|').any(|expected| match (expected, outcome.result.parse::<i64>()) {
        ("any", _) | ("refused", Ok(..0)) | ("ok", Ok(0..)) => true,
        _ => expected == outcome.result,
    });
    let wrong = match lacking {
        _ if !fits => format!("`{action}` gives {}, and should give {results}", outcome.result),
        Some(text) => format!("the reply to `{action}` lacks {text}"),
        None => return Ok(()),
    };
    if bench.lapses.contains(&step) {
        return Ok(());
    }
    bench.has_deviated = true;
    // Up to the trouble, the hosts were as usual, so the reason for a refusal still holds.
    let is_granted = was_undisturbed && outcome.result == "0" && is_refused_claim(action, results);
    match demand {
        Demand::Results => Err(Stop::new(Flaw::WrongResult, wrong)),
        Demand::Answers if is_granted => Err(Stop::new(Flaw::WrongGrant, wrong)),
        Demand::Answers => Ok(()),
        Demand::Rehearsal => {
            bench.lapses.push(step);
            Ok(())
        }
    }
}

/// Whether a step asks the library for a lease or a host id, and all `results` that it expects are refusals.
fn is_refused_claim(action: &str, results: &str) -> bool {
    let is_claim = |function: &str| {
        ["sanlock_acquire", "sanlock_convert", "sanlock_add_lockspace"].iter().any(|it| function.starts_with(it))
    };
    action.split(' ').nth(1).is_some_and(is_claim)
        && results.split('|').all(|it| it == "refused" || it.starts_with('-'))
}

/// Carries out the words of a step.
fn act(bench: &mut Bench<'_>, words: &[&'static str], turn: i64) -> Result<Outcome, Stop> {
    if let ["wait", seconds] = *words {
        bench.pass_until(bench.now + number(seconds) as u64 * SECOND, &|_| false)?;
        return Ok(Outcome::default());
    }
    if words == ["drain"] {
        return bench.drain().map(|()| Outcome::default());
    }
    let (host, label) = words[0].split_once('.').unwrap_or((words[0], COMMAND));
    // A step that ends with `&` does not wait for its result.
    let (words, waits) = words[1..].strip_suffix(&["&"]).map_or((&words[1..], true), |words| (words, false));
    match *words {
        [name @ ("sanlock" | "wdmd"), ref words @ ..] => {
            let program = if name == "wdmd" { Program::Wdmd } else { Program::Sanlock };
            let text =
                |word: &&str| value_of(bench, (host, label), word).map_or(word.replace('~', " "), |it| it.to_string());
            let words: Vec<String> = words.iter().map(text).collect();
            bench.start((host, label), program, &words.iter().map(String::as_str).collect::<Vec<_>>())?;
        }
        ["answer"] => {}
        _ if label == COMMAND => return Ok(act_on_host(bench, host, words)),
        _ => {
            if let Some(outcome) = act_on_process(bench, (host, label), words) {
                bench.settle()?;
                return Ok(outcome);
            }
            return call(bench, (host, label), words, turn, waits);
        }
    }
    finish(bench, (host, label), waits)
}

/// Changes a host or a disk, or returns the state of the host.
fn act_on_host(bench: &mut Bench<'_>, name: &'static str, words: &[&'static str]) -> Outcome {
    let host = bench.host(name);
    let equipment = &mut host.kernel.equipment;
    match *words {
        ["configure", ref words @ ..] => host.kernel.configuration += &(words.join(" ") + "\n"),
        ["file", path, ref words @ ..] => {
            *equipment.texts.entry(path.to_owned()).or_default() += &(words.join(" ") + "\n")
        }
        [kind @ ("block-device" | "scsi-disk" | "logical-volume"), disk, size] => {
            let kind = DeviceKind::from_word(kind).expect("each of these words is a kind");
            equipment.attach(number(disk) as u8, kind, number(size) as u32);
        }
        ["damage", disk, offset] => bench.disk(number(disk) as u8).flip_bit(8 * number(offset) as u64),
        ["cut"] => host.is_cut_off = true,
        ["heal"] => host.is_cut_off = false,
        ["remove-marker"] => equipment.has_marker = false,
        ["script", "succeeds"] => equipment.script = Script::Succeeds,
        ["script", "fails"] => equipment.script = Script::Fails,
        ["script", "hangs"] => equipment.script = Script::Hangs,
        ["driver", "complete"] => host.kernel.files.driver = Driver::Complete,
        ["driver", "fixed"] => host.kernel.files.driver = Driver::Fixed,
        ["driver", "rounding"] => host.kernel.files.driver = Driver::Rounding,
        ["driver", "mute"] => host.kernel.files.driver = Driver::Mute,
        ["driver", "busy"] => host.kernel.files.driver = Driver::Busy,
        ["watchdog"] => {
            return Outcome::from(match host.watchdog {
                Watchdog::Stopped => "stopped",
                Watchdog::Counting(_) => "counting",
                Watchdog::Fired => "fired",
            });
        }
        ["commands"] => return Outcome::listing(std::mem::take(&mut host.commands)),
        _ => panic!("expected a step of a host in a drill, found {words:?}"),
    }
    Outcome::default()
}

/// Does something to a process, or returns its fate. `None`: the words are no such step.
fn act_on_process(bench: &mut Bench<'_>, (host, label): Who, words: &[&str]) -> Option<Outcome> {
    let host = bench.host(host);
    let process = host.processes.get_mut(label)?;
    let id = process.id;
    match *words {
        ["fate"] => return Some(Outcome::from(process.ending.as_deref().unwrap_or("runs"))),
        ["set-up"] => return Some(Outcome::listing(std::mem::take(&mut process.set_up))),
        ["kill"] => host.signal(id, SIGKILL),
        ["kill-children"] => {
            host.kernel.children(id).collect::<Vec<_>>().into_iter().for_each(|id| host.signal(id, SIGKILL))
        }
        ["signal", "HUP"] => host.kernel.order(id, Order::Signal(1)),
        ["signal", "INT"] => host.kernel.order(id, Order::Signal(2)),
        ["signal", "TERM"] => host.kernel.order(id, Order::Signal(15)),
        ["hold"] => process.is_held = true,
        ["resume"] => process.is_held = false,
        ["forget"] => process.leases.clear(),
        ["ignore-signals"] => process.ignores_signals = true,
        _ => return None,
    }
    Some(Outcome::default())
}

/// Lets a library client call a function. `start` as the function starts the client. `> NAME` at the end keeps the
/// result.
fn call(bench: &mut Bench<'_>, who: Who, words: &[&'static str], turn: i64, waits: bool) -> Result<Outcome, Stop> {
    if words == ["start"] {
        bench.start(who, Program::Sanlock, &[LIBRARY_CLIENT])?;
        return finish(bench, who, true);
    }
    let (words, name) = if let [words @ .., ">", name] = words { (words, Some(*name)) } else { (words, None) };
    if let Process { id, ending: None, returned: Some((_, (address, _))), .. } = *process(bench, who) {
        let words = words.iter().map(|word| word.replace('#', &turn.to_string())).collect::<Vec<_>>();
        let words = &words.iter().map(String::as_str).collect::<Vec<_>>();
        let values: Vec<_> = words.iter().map(|word| value_of(bench, who, word)).collect();
        let value_of = |wanted: &str| words.iter().zip(&values).find(|(word, _)| **word == wanted).and_then(|it| *it.1);
        let function = encode_call(words[0], &words[1..], address, &value_of);
        let request = Request::of(words);
        if let Some(request) = &request {
            request.begin(bench.host(who.0).leases_of(request, who.1));
        }
        let process = process(bench, who);
        (process.returned, process.request) = (None, request);
        bench.host(who.0).kernel.call_function(id, function);
    }
    let outcome = finish(bench, who, waits)?;
    process(bench, who).kept.extend(name.map(|name| (name, outcome.result.parse().unwrap_or(-1))));
    Ok(outcome)
}

fn process<'a>(bench: &'a mut Bench<'_>, (host, label): Who) -> &'a mut Process {
    bench.host(host).processes.get_mut(label).expect("an earlier step has started it")
}

/// Returns the number for which a word stands: the id of a process for `pid:LABEL`, or a result that `who` has kept.
fn value_of(bench: &mut Bench<'_>, (host, label): Who, word: &str) -> Option<i64> {
    let processes = &bench.host(host).processes;
    match word.strip_prefix("pid:") {
        Some(label) => Some(processes[label].id.into()),
        None => processes.get(label)?.kept.get(word).copied(),
    }
}

/// Lets the programs run. If the step `waits`, lets time pass until the process has ended or its function has returned,
/// and returns that result.
fn finish(bench: &mut Bench<'_>, who: Who, waits: bool) -> Result<Outcome, Stop> {
    let is_over = |bench: &mut Bench<'_>| {
        let Process { ending, returned, .. } = process(bench, who);
        !waits || ending.is_some() || returned.is_some()
    };
    if !bench.pass_until(bench.now + PATIENCE * SECOND, &is_over)? {
        return Err(Stop::new(Flaw::NoAnswer, format!("there is no reply after {PATIENCE} s")));
    }
    let Process { ending, returned, output, .. } = process(bench, who);
    // Nearly all functions return an `int`.
    let (result, memory) =
        returned.as_ref().map(|(result, (_, memory))| (*result as i32, memory.clone())).unwrap_or_default();
    let output = if waits { std::mem::take(output) } else { Vec::new() };
    Ok(Outcome { result: ending.clone().unwrap_or_else(|| result.to_string()), output, memory })
}
