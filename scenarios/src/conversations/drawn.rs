//! Draws random conversations, to compare the engine with a real sanlock. A conversation is a list of commands to the
//! daemons of three hosts, one on each line; `command.rs` parses them.
//!
//! A line mostly begins with a client: `a` to `g` are on the first host, `h` to `n` on the second, `o` to `u` on the
//! third, and `x`, `y` and `z` are the administrators of these hosts. `R1` and `R2` are the resources, and `S1` and
//! `S2` their names after a rename. `wait` lets seconds pass, and `disk` shows what is on disk. `told` asks for the
//! answer to an earlier request, `fate` whether a signal has ended a client, and `hears` which events it has received.

mod dead_marks;

use super::command::Client;
use lease_core::format::LeaseFormat;
use scenario_file::random::RandomStream;

/// The main subject of a conversation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Subject {
    /// Clients acquire, convert, rename and release resources, pass on values, and leave orphans.
    Holds,
    /// Administrators create, delete, look up and rebuild entries of a resource index.
    Index,
    /// Hosts request resources from their owners, and send events to each other.
    Calls,
    /// Hosts lose power, leave and join, while others try to acquire what they held.
    Hosts,
    /// Single I/Os of commands fail or hang.
    Faults,
    /// A host loses its lockspace, and signals clients that have stated how they want to be signalled.
    Signals,
}

impl Subject {
    /// Returns the subject of a seed's conversation. Four in ten are about faults.
    pub(super) const fn of(seed: u64) -> Subject {
        match seed % 10 {
            0 | 1 => Subject::Holds,
            2 => Subject::Index,
            3 => Subject::Calls,
            4 => Subject::Hosts,
            5 => Subject::Signals,
            _ => Subject::Faults,
        }
    }

    /// Returns the subject in words. It also names the stream of random numbers.
    pub const fn title(self) -> &'static str {
        match self {
            Subject::Holds => "holds",
            Subject::Index => "an index",
            Subject::Calls => "calls",
            Subject::Hosts => "hosts",
            Subject::Faults => "faults",
            Subject::Signals => "signals",
        }
    }

    /// Draws the lines of a conversation, without answers. Lines that end with ` =` need an answer.
    pub fn drawn(self, seed: u64) -> Vec<String> {
        self.drawn_with(LeaseFormat::Sanlock3, seed)
    }

    /// Draws the lines of a conversation for this kind of lease.
    fn drawn_with(self, format: LeaseFormat, seed: u64) -> Vec<String> {
        let mut dice = RandomStream::new(seed, self.title());
        let mut generator = Generator::new(&mut dice, format);
        match self {
            Subject::Holds => generator.draw_holds(),
            Subject::Index => generator.draw_index(),
            Subject::Calls => generator.draw_notifications(),
            Subject::Hosts => generator.draw_hosts(),
            Subject::Faults => generator.draw_faults(),
            Subject::Signals => generator.draw_signals(),
        }
        generator.lines
    }
}

/// Draws the conversation of a seed for this kind of lease, with a look at the whole disk at its end. With the formats
/// of sanlock 5, one in ten is about silent hosts and dead marks.
pub fn drawn_with(format: LeaseFormat, seed: u64) -> Vec<String> {
    let mut lines = match format {
        LeaseFormat::Sanlock5 { .. } if seed % 10 == 9 => {
            let mut dice = RandomStream::new(seed, "marks");
            let mut generator = Generator::new(&mut dice, format);
            generator.draw_dead_marks();
            generator.lines
        }
        // 5.1.1 has no resource index.
        LeaseFormat::Sanlock5 { .. } if Subject::of(seed) == Subject::Index => Subject::Holds.drawn_with(format, seed),
        _ => Subject::of(seed).drawn_with(format, seed),
    };
    lines.push("disk all =".to_owned());
    lines
}

/// Draws the lines of one conversation.
struct Generator<'a> {
    dice: &'a mut RandomStream,
    /// The lines drawn so far.
    lines: Vec<String>,
    /// For each of the two resources, whether it is mostly called by its second name (`S1`, `S2`). Always false.
    renamed: [bool; 2],
    /// For each host, whether it is off or has left the lockspace.
    away: [bool; 3],
    /// Whether all acquires and conversions get the option `nowait`, so that none waits for an owner that may be dead.
    nowait: bool,
    format: LeaseFormat,
}

impl<'a> Generator<'a> {
    fn new(dice: &'a mut RandomStream, format: LeaseFormat) -> Generator<'a> {
        Generator { dice, lines: Vec::new(), renamed: [false; 2], away: [false; 3], nowait: false, format }
    }

    fn one_of<'b>(&mut self, words: &[&'b str]) -> &'b str {
        words[self.dice.below(words.len() as u64) as usize]
    }

    /// Adds a line whose answer is waited for and compared.
    fn push_question(&mut self, line: &str) {
        self.lines.push(format!("{line} ="));
    }

    /// Adds a line for whose answer the conversation does not wait.
    fn push_action(&mut self, line: &str) {
        self.lines.push(line.to_owned());
    }

    /// Draws the name of a resource: mostly `R1`, one time in six `R2`. One time in twenty, takes the name that the
    /// resource has after a rename (`S1`, `S2`).
    fn draw_resource(&mut self) -> String {
        let second = self.dice.one_in(6);
        let other_name = self.dice.one_in(20);
        let letter = if self.renamed[usize::from(second)] != other_name { "S" } else { "R" };
        format!("{letter}{}", if second { 2 } else { 1 })
    }

    /// Draws the letter of a client whose host is not away, mostly of a client on the first host.
    fn draw_client(&mut self) -> char {
        const CLIENTS: [char; 9] = ['a', 'a', 'a', 'b', 'b', 'c', 'h', 'i', 'o'];
        loop {
            let client = CLIENTS[self.dice.below(9) as usize];
            if !self.away[Client(client).host()] {
                return client;
            }
        }
    }

    /// Draws the options of an acquire by `client`, each after a blank.
    fn draw_terms(&mut self, client: char) -> String {
        let mut terms = String::new();
        // Each option is drawn one time in so many.
        let options = [
            (2, " shared"),
            (3, " lvb"),
            (7, " persistent"),
            (8, " adopt"),
            (12, " adopt-only"),
            (4, " nowait"),
            (40, " num-hosts 10"),
            (40, " num-hosts 1500"),
        ];
        for (one_in, word) in options {
            if self.dice.one_in(one_in) {
                terms.push_str(word);
            }
        }
        // Only clients of the first host, which has host id 1, lower the number of hosts to 5. The hosts with ids 8 and
        // 9 would exclude themselves.
        if client < 'h' && self.dice.one_in(25) {
            terms.push_str(" num-hosts 5");
        }
        if self.nowait && !terms.contains("nowait") {
            terms.push_str(" nowait");
        }
        if self.dice.one_in(15) {
            terms.push_str(&format!(" lver {}", self.dice.below(5)));
        }
        terms
    }

    /// Adds a line that damages a byte in the area of a resource.
    fn draw_damage(&mut self) {
        let resource = self.one_of(&["R1", "R1", "R2"]);
        // Sector 0 is the leader and 1 the request record. 2, 9 and 10 are the blocks of the three hosts, and 500 is
        // that of no host. The bytes lie in different fields of these records (ondisk §3 and §4).
        let sector = self.one_of(&["0", "0", "1", "2", "9", "10", "2", "9", "500"]);
        let byte = self.one_of(&["0", "4", "5", "8", "16", "24", "32", "48", "52", "64", "128", "168", "170"]);
        self.push_action(&format!("spoil {resource} {sector} {byte}"));
    }

    /// Adds one random command about a resource, such as an acquire or a release. Now and then, damages the disk first.
    fn draw_client_command(&mut self) {
        if self.dice.one_in(40) {
            self.draw_damage();
        }
        let (client, resource) = (self.draw_client(), self.draw_resource());
        let line = match self.dice.below(100) {
            0..42 => format!("{client} acquire {resource}{}", self.draw_terms(client)),
            42..60 => format!("{client} release {resource}"),
            60..76 => {
                let mode = self.one_of(&["shared", "exclusive"]);
                let nowait = if self.nowait || self.dice.one_in(6) { " nowait" } else { "" };
                format!("{client} convert {resource} {mode}{nowait}")
            }
            76..82 => format!("{client} inquire"),
            82..87 => return self.push_action(&format!("{client} exit")),
            87..92 => format!("{client} set-lvb {:02x} {resource}", 1 + self.dice.below(200)),
            92..96 => format!("{client} get-lvb {resource}"),
            96..98 => format!("x owners {resource}"),
            _ => {
                // If the client holds the resource, it has a new name from now on.
                self.push_question(&format!("{client} rename {resource}"));
                return self.push_question(&format!("disk {resource}"));
            }
        };
        self.push_question(&line);
    }

    fn push_final_reads(&mut self) {
        for resource in ["R1", "R2"] {
            self.push_question(&format!("disk {resource}"));
        }
    }

    /// Draws a conversation in which clients acquire, convert and release resources.
    fn draw_holds(&mut self) {
        for _ in 0..12 + self.dice.below(10) {
            self.draw_client_command();
        }
        self.push_final_reads();
    }

    /// Draws a conversation in which administrators change an index, and in the end look up all its names.
    fn draw_index(&mut self) {
        // The index has space for 3, 5 or 7 resources. One time in ten, it is not formatted at all.
        let room = 3 + 2 * self.dice.below(3);
        if !self.dice.one_in(10) {
            self.push_question(&format!("x index format room {room}"));
        }
        for _ in 0..12 + self.dice.below(10) {
            if self.dice.one_in(40) {
                let (sector, byte) = (self.dice.below(2), 4 * self.dice.below(40));
                self.push_action(&format!("spoil index {sector} {byte}"));
            }
            let admin = self.one_of(&["x", "x", "y"]);
            let name = self.one_of(&["V1", "V2", "V3", "V4", "V5", "V6", "V7", "V8"]);
            // Resources begin two areas after the index. Stay within its space, or 3.8.5 reads outside its buffer.
            let at = 2 + self.dice.below(room);
            let line = match self.dice.below(100) {
                0..45 => format!("{admin} index create {name}"),
                45..60 => format!("{admin} index delete {name}"),
                60..72 => format!("{admin} index lookup {name}"),
                72..77 => format!("{admin} index lookup"),
                77..81 => format!("{admin} index lookup - at {at}"),
                81..83 => format!("{admin} index lookup {name} at {at}"),
                83..87 => format!("{admin} index update {name} at {at}"),
                87..92 => format!("{admin} index update - at {at} remove"),
                _ => format!("{admin} index rebuild"),
            };
            self.push_question(&line);
        }
        self.push_question("x index lookup");
        for name in ["V1", "V2", "V3", "V4", "V5", "V6", "V7", "V8"] {
            self.push_question(&format!("x index lookup {name}"));
        }
    }

    /// Draws a conversation in which hosts send events and request resources, and clients report what has reached them.
    fn draw_notifications(&mut self) {
        // One client on each host may listen for events.
        for listener in ['d', 'k', 'r'] {
            if !self.dice.one_in(4) {
                self.push_question(&format!("{listener} listen"));
            }
        }
        for _ in 0..10 + self.dice.below(6) {
            let admin = self.one_of(&["x", "y", "z"]);
            match self.dice.below(100) {
                0..35 => {
                    // Mostly one of the three hosts, sometimes the largest host id or an invalid one.
                    let host = self.one_of(&["1", "8", "9", "8", "9", "2000", "2001", "0"]);
                    let generation = self.one_of(&["0", "1", "1", "1", "2"]);
                    let event = 1 + self.dice.below(4);
                    let mut line = format!("{admin} event {host} {generation} {event} {}", 10 * event);
                    for (one_in, word) in
                        [(3, " replace"), (6, " current"), (6, " all"), (8, " clear-host"), (8, " clear-event")]
                    {
                        if self.dice.one_in(one_in) {
                            line.push_str(word);
                        }
                    }
                    self.push_question(&line);
                }
                35..60 => {
                    let (force, lver) = (self.one_of(&["0", "1", "1", "2", "2", "3"]), self.dice.below(5));
                    let next = if self.dice.one_in(3) { " next" } else { "" };
                    self.push_question(&format!("{admin} request R1 force {force} lver {lver}{next}"));
                }
                60..65 => self.push_question(&format!("{admin} examine R1")),
                65..85 => self.draw_client_command(),
                _ => {
                    // A notification lasts six seconds. By then, it has ended, and its bit is cleared.
                    self.push_action("wait 12");
                    for client in ['a', 'b', 'h', 'o'] {
                        self.push_question(&format!("{client} fate"));
                    }
                    for listener in ['d', 'k', 'r'] {
                        self.push_question(&format!("{listener} hears"));
                    }
                    // Show the delta leases of host ids 1 and 8.
                    self.push_question("disk 1");
                    self.push_question("disk 8");
                }
            }
        }

        // Let the last notifications arrive, and show the result.
        self.push_action("wait 12");
        for listener in ['d', 'k', 'r'] {
            self.push_question(&format!("{listener} hears"));
        }
        self.push_question("disk 9");
        self.push_final_reads();
    }

    /// Adds a command of `client` during which one or two of its first `ios` I/Os go wrong. Then heals the host, and
    /// asks for the answer.
    fn draw_command_with_faults(&mut self, client: &str, command: &str, ios: u64) {
        // Without a ballot, a command has fewer I/Os.
        let ios = if self.format.is_caw() { ios / 2 + 1 } else { ios };
        for _ in 0..1 + u64::from(self.dice.one_in(4)) {
            let (trouble, nth) = (self.one_of(&["fails", "errs", "hangs"]), 1 + self.dice.below(ios));
            self.push_action(&format!("{client} {trouble} {nth}"));
        }
        self.push_action(&format!("{client} {command}"));
        self.push_action("wait 12");
        self.push_action(&format!("{client} heals"));
        self.push_action("wait 4");
        self.push_question(&format!("{client} told"));
    }

    /// Draws a conversation with two commands whose I/Os fail or hang, after which other clients try to get the
    /// resource.
    fn draw_faults(&mut self) {
        // The start: perhaps an index, and perhaps clients `h` and `a` acquire the resource.
        let has_index = self.dice.one_in(5) && self.format == LeaseFormat::Sanlock3;
        let mode = self.one_of(&["", " lvb", " shared", " shared"]);
        if has_index {
            self.push_question("x index format room 3");
            self.push_question("x index create V1");
        }
        if self.dice.one_in(3) {
            self.push_question(&format!("h acquire{mode}"));
        }
        let (acquire, mut a_holds) = (format!("acquire{mode}"), !self.dice.one_in(3));
        if a_holds {
            self.push_question(&format!("a {acquire}"));
            self.push_question("a set-lvb 07");
        }

        // The two commands. Each arm has a client, its possible commands, and how many I/Os may get a fault.
        for _ in 0..2 {
            let (client, commands, ios): (_, &[&str], _) = match self.dice.below(8) {
                _ if has_index => {
                    ("x", &["index create V2", "index delete V1", "index rebuild", "index lookup V1"], 14)
                }
                0 => ("y", &["request force 0 lver 9", "owners"], 3),
                _ if !a_holds => ("a", &[&acquire, "acquire", "acquire shared"], 9),
                1..5 if mode == " shared" => ("a", &["convert exclusive"], 9),
                1..5 => ("a", &["convert shared"], 4),
                _ => ("a", &["release", "release", "exit", "rename"], 4),
            };
            let command = self.one_of(commands);
            self.draw_command_with_faults(client, command, ios);
            // After an acquire or a convert, assume that `a` holds the resource.
            a_holds = command.starts_with(['a', 'c']);
            self.push_question("a inquire");
            self.push_question("disk R1");
        }

        // Other clients try to get the resource.
        for line in
            ["b acquire shared", "o acquire nowait", "a release", "b release", "o acquire lvb nowait", "o get-lvb"]
        {
            self.push_question(line);
        }
        self.push_question("disk R1");
    }

    /// Draws a conversation in which two clients state how the daemon may signal them and acquire a lease each. Then
    /// their host loses its lockspace, or another host requests one of the leases.
    fn draw_signals(&mut self) {
        for (client, resource) in [('a', "R1"), ('b', "R2")] {
            for _ in 0..self.dice.below(3) {
                // The two words of the killpath are hexadecimal: the program `/p` and the argument `vm`.
                let wish = self.one_of(&["restrict kill", "restrict term", "restrict kill term", "killpath 2f70 766d"]);
                self.push_question(&format!("{client} {wish}"));
            }
            let terms = self.one_of(&["", "", " persistent"]);
            self.push_question(&format!("{client} acquire {resource}{terms}"));
        }
        if self.dice.one_in(3) {
            let setting = self.one_of(&["used", "used-by-orphans"]);
            self.push_question(&format!("x config {setting}"));
        }
        // The first host loses its disk, leaves, or loses its delta lease, or another host requests `R1`.
        let causes = ["x cut", "x cut", "x leave", "erase 1", "y request force 1 lver 5", "y request force 2 lver 5"];
        let cause = self.one_of(&causes);
        self.push_action(cause);
        // Look after the first signals, and again after the grace period of 40 s.
        for wait in ["wait 16", "wait 42"] {
            self.push_action(wait);
            ["a fate", "b fate", "x joined", "y hosts", "c acquire R2 nowait"]
                .into_iter()
                .for_each(|line| self.push_question(line));
        }
        self.push_final_reads();
    }

    /// Draws a conversation in which a host dies or leaves, and the other hosts watch it and take its leases. A host
    /// that has left joins again. In the end, the first host is asked to shut down.
    fn draw_hosts(&mut self) {
        for _ in 0..4 + self.dice.below(4) {
            self.draw_client_command();
        }

        // One host dies or leaves.
        let (admin, host) = if self.dice.one_in(2) { ("y", 1) } else { ("z", 2) };
        let dies = !self.dice.one_in(3);
        self.push_action(&format!("{admin} {}", if dies { "dies" } else { "leave" }));
        self.away[host] = true;
        if !dies {
            self.push_question(&format!("{admin} joined"));
            self.push_action(&format!("{admin} joined wait"));
        }
        self.push_action(if dies { "wait 4" } else { "wait 7" });
        self.push_question("x hosts");
        self.push_action("wait 13");
        self.push_question("x hosts");
        // From now on, acquires that would have to wait for this host must fail instead.
        self.nowait = true;
        for _ in 0..3 {
            self.draw_client_command();
        }
        if !dies {
            // The host that has left joins again.
            self.push_question(&format!("{admin} told"));
            self.push_action(&format!("{admin} join"));
            self.push_action("wait 12");
            self.push_question(&format!("{admin} told"));
            self.push_question(&format!("{admin} joined"));
            self.away[host] = false;
            self.push_question("x hosts");
        } else if self.dice.one_in(2) {
            // The client requests the lease before the host is dead, and acquires it after that.
            self.push_action("g acquire R1");
            self.push_action("wait 1");
        }
        self.draw_client_command();

        // After this wait, a host that has died counts as dead.
        self.push_action("wait 75");
        self.nowait = false;
        self.push_question("x hosts");
        self.push_question("g told");
        self.push_question("g inquire");
        for _ in 0..4 + self.dice.below(4) {
            self.draw_client_command();
        }
        self.push_final_reads();
        match self.dice.one_in(2) {
            true => self.push_question("x shutdown wait"),
            false => {
                self.push_action("x shutdown force wait");
                self.push_action("wait 15");
                self.push_question("x told");
            }
        }
    }
}
