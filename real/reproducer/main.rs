//! The program of a reproducer: a folder that repeats one run without leaselab. It plays `script.txt` to real sanlock
//! and wdmd programs on simulated kernels, and checks that they do what the script expects.
//!
//! ```text
//! say TEXT                               prints an explanation
//! disk D is SECTOR (COUNT BYTES)...      sets the whole disk: at the start, and after damage
//! disk D serves IO                       a write lands, or a read takes its data
//! disk D returns IO (COUNT BYTES)...     the data of a torn or stale read
//! host H boot | start PROGRAM WORD... | kill PROGRAM | remove-marker | configure BYTES
//! host H attach D KIND SECTOR | file PATH BYTES      a disk is a block device; a file in /sys
//! host H clock MICROS | step-wall-clock MICROS | wake THREAD | run STALLED-THREAD...
//! host H connect C PID | send C BYTES | close C | complete SLOT [RESULT]
//! host H expect C RESULT | issues SLOT D IO read|write|compare-and-write OFFSET LENGTH | pings | signals
//! ```
//!
//! The last line says what must have happened.
//!
//! In BYTES, `%` begins two hexadecimal digits, and `(N)` stands for N zeros. C is a client's connection. An I/O in
//! flight has two numbers: its SLOT on its host, and IO on its disk.

#[allow(dead_code)]
#[path = "../src/system/mod.rs"]
mod system;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;
use system::call::DeviceKind;
use system::disks::without_trailing_zeros;
use system::kernel::Kernel;
use system::notes::{Failure, FileId, Io, Note, ThreadId};
use system::programs::{self, Program};
use system::sandbox::Sandbox;

/// Why the script was not played to its end.
enum Stop {
    /// The programs did not do what a line expects. The text says what was found instead.
    Differs(String),
    Crashed(Failure),
}

/// A host of the script, from its boot on.
struct Host {
    kernel: Kernel,
    /// The clients' connections to sanlock, by their numbers in the script.
    connections: BTreeMap<u64, FileId>,
    /// The I/Os that sanlock has issued and that no line has expected yet, by slot.
    issued: BTreeMap<u16, Io>,
    /// How many pings of the watchdog no line has expected yet.
    pings: u32,
    /// How many signals and killpath programs no line has expected yet.
    signals: u32,
    /// The disk and the number of the I/O in each slot.
    slots: BTreeMap<u16, (u8, u16)>,
}

/// Runs of equal sectors: for each, the count and the bytes without trailing zeros.
type Runs = Vec<(u32, Vec<u8>)>;

/// A disk that the hosts share.
#[derive(Default)]
struct Disk {
    sector_size: u32,
    /// The contents by the number of the sector. A missing sector is zeros.
    sectors: BTreeMap<u64, Vec<u8>>,
    /// The latest I/O with each number.
    ios: BTreeMap<u16, Io>,
    /// The data that each read will return, by the number of the I/O.
    data: BTreeMap<u16, Runs>,
    /// The numbers of the compare-and-writes that have found other contents than they expected.
    miscompared: BTreeSet<u16>,
}

/// Plays the lines of a script.
struct Player {
    hosts: BTreeMap<u8, Host>,
    disks: BTreeMap<u8, Disk>,
    /// All that the programs have printed.
    log: String,
    sandbox: Arc<Sandbox>,
}

/// Exits with 1 if the run was reproduced, with 0 if it was not, and with 2 after an error.
fn main() -> ExitCode {
    let words: Vec<PathBuf> = std::env::args_os().skip(1).map(PathBuf::from).collect();
    let result = match &words[..] {
        [folder, sanlock, wdmd @ ..] => play(folder, sanlock, wdmd.first().map(PathBuf::as_path)),
        _ => Err("usage: sh run.sh SANLOCK [WDMD]".into()),
    };
    result.inspect_err(|why| eprintln!("{why}")).map_or(2, u8::from).into()
}

/// Plays the script in `folder` to these programs, writes their log, and prints the verdict. Returns whether the run
/// was reproduced. A crash counts as reproduced.
fn play(folder: &Path, sanlock: &Path, wdmd: Option<&Path>) -> Result<bool, Box<dyn std::error::Error>> {
    let sandbox = Arc::new(Sandbox::new(&programs::find(sanlock, wdmd)?, &std::fs::read(folder.join("preload.so"))?)?);
    // First check that both programs start at all. Otherwise that would count as a crash.
    for program in [Program::Sanlock, Program::Wdmd] {
        Kernel::new(Arc::clone(&sandbox)).start(program, &[]).map_err(|failure| failure.to_string())?;
    }
    let mut player = Player { hosts: BTreeMap::new(), disks: BTreeMap::new(), log: String::new(), sandbox };
    let script = std::fs::read_to_string(folder.join("script.txt"))?;
    let stop = (1..).zip(script.lines()).find_map(|(number, line)| Some((number, line, player.play_line(line).err()?)));
    std::fs::write(folder.join("daemons.log"), player.log)?;
    match &stop {
        None => println!("REPRODUCED"),
        Some((_, _, Stop::Crashed(failure))) => println!("CRASHED: {failure}"),
        Some((number, line, Stop::Differs(found))) => {
            println!("NOT REPRODUCED: script.txt:{number}: {line}: found {found}")
        }
    }
    Ok(!matches!(stop, Some((_, _, Stop::Differs(_)))))
}

/// Parses a number of the script. Panics if the word is none.
fn parse_number<T: std::str::FromStr>(word: &str) -> T {
    word.parse().unwrap_or_else(|_| panic!("script.txt: expected a number, found {word}"))
}

/// Decodes a word of the script that stands for BYTES: `%` and two hexadecimal digits, `(N)` for N zeros, or plain
/// characters.
fn parse_bytes(word: &str) -> Vec<u8> {
    let (mut all, mut rest) = (Vec::new(), word.chars());
    while let Some(char) = rest.next() {
        match char {
            '%' => all.extend(u8::from_str_radix(&rest.by_ref().take(2).collect::<String>(), 16)),
            '(' => {
                all.extend(vec![0; parse_number(&rest.by_ref().take_while(|digit| *digit != ')').collect::<String>())])
            }
            _ => all.push(char as u8),
        }
    }
    all
}

/// Decodes a word of BYTES as text.
fn parse_text(word: &str) -> String {
    String::from_utf8_lossy(&parse_bytes(word)).into_owned()
}

/// Parses pairs of COUNT and BYTES.
fn parse_runs(words: &[&str]) -> Runs {
    words.chunks_exact(2).map(|run| (parse_number(run[0]), parse_bytes(run[1]))).collect()
}

/// Parses `PROCESS.THREAD`. A process alone stands for its main thread.
fn parse_thread(word: &str) -> ThreadId {
    let (process, thread) = word.split_once('.').unwrap_or((word, "0"));
    ThreadId { process: parse_number(process), number: parse_number(thread) }
}

fn parse_program(name: &str) -> Program {
    if name == "wdmd" { Program::Wdmd } else { Program::Sanlock }
}

/// Returns the reason to stop when the programs have not done what the script expects. `found` says what they did.
fn differs(found: &str) -> Stop {
    Stop::Differs(found.to_owned())
}

impl Player {
    fn play_line(&mut self, line: &str) -> Result<(), Stop> {
        match line.split(' ').collect::<Vec<_>>()[..] {
            ["say", ref words @ ..] => println!("{}", words.join(" ")),
            ["disk", disk, ref words @ ..] => self.disks.entry(parse_number(disk)).or_default().play_line(words),
            ["host", host, "boot"] => {
                let (connections, issued, slots) = Default::default();
                let kernel = Kernel::new(Arc::clone(&self.sandbox));
                self.hosts
                    .insert(parse_number(host), Host { kernel, connections, issued, pings: 0, signals: 0, slots });
            }
            ["host", host, ref words @ ..] => return self.play_host_line(parse_number(host), words),
            _ => panic!("script.txt: expected say, disk or host, found {line}"),
        }
        Ok(())
    }

    /// Carries out a line for the host with the number `name`, or checks that the host has done what the line expects.
    /// `words` are those after that number.
    fn play_host_line(&mut self, name: u8, words: &[&str]) -> Result<(), Stop> {
        let Host { kernel, connections, issued, pings, signals, slots } =
            self.hosts.get_mut(&name).expect("it has booted");
        match *words {
            // Time must not pass while the daemon has sent a signal that the script has not expected.
            ["clock", _] if *signals > 0 => return Err(differs("a signal before it")),
            ["clock", micros] => kernel.now = parse_number(micros),
            ["step-wall-clock", micros] => kernel.wall_offset += parse_number::<i64>(micros),
            ["configure", word] => kernel.configuration = parse_text(word),
            ["attach", disk, kind, size] => {
                let kind = DeviceKind::from_word(kind).expect("script.txt: expected a kind of disk");
                kernel.equipment.attach(parse_number(disk), kind, parse_number(size));
            }
            ["file", path, word] => _ = kernel.equipment.texts.insert(path.to_owned(), parse_text(word)),
            ["start", name, ref words @ ..] => {
                let words: Vec<String> = words.iter().map(|word| parse_text(word)).collect();
                kernel
                    .start(parse_program(name), &words.iter().map(String::as_str).collect::<Vec<_>>())
                    .map_err(Stop::Crashed)?;
            }
            ["kill", name] => kernel.kill(parse_program(name)),
            ["remove-marker"] => kernel.equipment.has_marker = false,
            ["wake", id] => kernel.expire(parse_thread(id)),
            // Run all threads but the stalled ones until they wait, and keep what later lines will ask for.
            ["run", ref stalled @ ..] => {
                while kernel
                    .run_one_thread(&|id| stalled.iter().all(|word| parse_thread(word) != id))
                    .map_err(Stop::Crashed)?
                {}
                for (_, note) in kernel.notes.drain(..) {
                    match note {
                        Note::Printed(line) => self.log += &format!("host {name}: {line}\n"),
                        Note::Issued(io) => _ = issued.insert(io.slot, io),
                        Note::Pinged { .. } => *pings += 1,
                        Note::Signalled { .. } | Note::Executed(_) => *signals += 1,
                        _ => {}
                    }
                }
            }
            ["connect", id, process] => {
                connections.insert(
                    parse_number(id),
                    kernel.files.connect_client(parse_number(process)).ok_or(differs("no daemon"))?,
                );
            }
            ["send", id, word] => _ = kernel.files.send(connections[&parse_number(id)], &parse_bytes(word)),
            ["close", id] => kernel.files.close(connections[&parse_number(id)]),
            ["expect", id, code] => {
                let answer = kernel.files.take_unread(connections[&parse_number(id)]);
                // The result code is at byte 24 of the answer's head.
                let found = answer.get(24..).and_then(<[u8]>::first_chunk).ok_or(differs("no answer"))?;
                if i32::from_ne_bytes(*found) != parse_number(code) {
                    return Err(differs(&i32::from_ne_bytes(*found).to_string()));
                }
            }
            // Check the I/O in this slot, and hand it to its disk under the number that the script uses.
            ["issues", slot, disk, id, ref expected @ ..] => {
                let io = issued.remove(&parse_number(slot)).ok_or(differs("no I/O"))?;
                let kind = match (&io.expected, &io.written) {
                    (Some(_), _) => "compare-and-write",
                    (None, Some(_)) => "write",
                    (None, None) => "read",
                };
                let found = format!("{kind} {} {}", io.offset, io.length);
                if found != expected.join(" ") {
                    return Err(differs(&found));
                }
                slots.insert(io.slot, (parse_number(disk), parse_number(id)));
                let disk = self.disks.entry(parse_number(disk)).or_default();
                disk.miscompared.remove(&parse_number(id));
                disk.ios.insert(parse_number(id), io);
            }
            // A line with a result is a failed I/O, which has no sectors.
            ["complete", slot, failure] => {
                kernel.disks.complete(parse_number(slot), Some(parse_number(failure)), 0, &Runs::new())
            }
            ["complete", slot] => {
                let (disk, id) = slots[&parse_number(slot)];
                let disk = self.disks.entry(disk).or_default();
                if disk.miscompared.contains(&id) {
                    return Err(differs("a miscompare"));
                }
                // Only a read has data.
                let data = disk.data.remove(&id).filter(|_| disk.ios[&id].written.is_none());
                kernel.disks.complete(parse_number(slot), None, disk.sector_size, &data.unwrap_or_default());
            }
            // Each of these two lines uses up one ping or signal that has happened.
            ["pings"] => *pings = pings.checked_sub(1).ok_or(differs("no ping of the watchdog"))?,
            ["signals"] => *signals = signals.checked_sub(1).ok_or(differs("no signal"))?,
            _ => panic!("script.txt: expected a step of a host, found {words:?}"),
        }
        Ok(())
    }
}

impl Disk {
    /// Carries out a line for this disk: sets its contents, serves an I/O, or sets the data of a read. `words` are
    /// those after the number of the disk.
    fn play_line(&mut self, words: &[&str]) {
        match *words {
            ["is", size, ref content @ ..] => {
                let all = parse_runs(content)
                    .into_iter()
                    .flat_map(|(count, bytes)| std::iter::repeat_n(bytes, count as usize));
                self.sectors = (0..).zip(all).filter(|(_, bytes)| !bytes.is_empty()).collect();
                self.sector_size = parse_number(size);
            }
            ["returns", id, ref content @ ..] => _ = self.data.insert(parse_number(id), parse_runs(content)),
            ["serves", id] => {
                let (io, size) = (&self.ios[&parse_number(id)], u64::from(self.sector_size));
                let places = io.offset / size..(io.offset + io.length) / size;
                let found = self.sectors.get(&places.start).map_or(&[][..], |bytes| without_trailing_zeros(bytes));
                if io.expected.as_ref().is_some_and(|expected| expected != found) {
                    self.miscompared.insert(parse_number(id));
                } else if let Some(bytes) = &io.written {
                    // A write lacks its trailing zeros, so its remaining sectors become empty.
                    let pieces = bytes.chunks(size as usize).map(<[u8]>::to_vec).chain(std::iter::repeat(Vec::new()));
                    self.sectors.extend(places.zip(pieces));
                } else {
                    let sectors = places.map(|at| (1, self.sectors.get(&at).cloned().unwrap_or_default()));
                    self.data.insert(parse_number(id), sectors.collect());
                }
            }
            _ => panic!("script.txt: expected a step of a disk, found {words:?}"),
        }
    }
}
