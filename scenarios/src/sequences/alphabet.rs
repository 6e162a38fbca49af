//! The steps of sequences. Each has a verb of the scenario format, and a test names the verbs that have no step.
//!
//! In the texts, `$R` is the name under which the step asks for the lease, and `$S` its other name. A semicolon
//! separates keys.

/// Who takes a step.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Actor {
    A0,
    A1,
    B0,
    /// Host A or its administrator.
    A,
    B,
}

impl Actor {
    pub(super) const PROCESSES: [Actor; 3] = [Actor::A0, Actor::A1, Actor::B0];

    pub(super) fn host(self) -> u8 {
        u8::from(matches!(self, Actor::B0 | Actor::B))
    }

    pub(super) fn process(self) -> Option<u16> {
        match self {
            Actor::A0 | Actor::B0 => Some(0),
            Actor::A1 => Some(1),
            Actor::A | Actor::B => None,
        }
    }

    fn word(self) -> &'static str {
        ["a0", "a1", "b0", "a", "b"][self as usize]
    }
}

/// When a step can have an effect.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum When {
    Always,
    /// Before all other steps.
    First,
    /// After the step with this word.
    After(&'static str),
    /// The host is off, and its host id expires. Otherwise it could never join under another name.
    IsOffWithTimeout,
    /// The process can send a request, or can be started.
    CanAsk,
    /// The same, and no daemon holds the lease or works on it.
    IsUnused,
    /// The process is connected, and uses the lease.
    Holds,
    /// The same, or it waits for an answer.
    IsEngaged,
    /// The process uses the lease, waits or has hung up, or its child runs.
    Runs,
    /// The fault model lets a child use the lease: it is persistent, and orphans count as users of the lockspace.
    MayLeaveChild,
}

/// What a step means for the text of later ones.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Effect {
    None,
    Acquires,
    /// The administrator first declares that orphans use the lockspace, as lvmlockd does.
    AcquiresPersistently,
    /// The process takes the work of all children over, so they end first.
    Adopts,
    Renames,
    Exits,
    LeavesChild,
    /// Orphans no longer count as users, so all children end first.
    DisownsOrphans,
    /// Processes ask on their registered connections. The step has no event.
    Registers,
    /// It has consequences that the daemons do not show yet, or not at all.
    Fault,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Row {
    pub(super) word: &'static str,
    pub(super) verb: &'static str,
    actors: &'static [Actor],
    /// A request as a trace writes it, or else the keys of the verb.
    pub(super) text: &'static str,
    pub(super) is_request: bool,
    pub(super) when: When,
    pub(super) effect: Effect,
    /// What the step adds to the length of a sequence.
    pub(super) length: u32,
    /// The time until the next step, in seconds.
    pub(super) secs: u64,
    /// Further events, each with its time in milliseconds. The step's own event has the time 1.
    pub(super) more: &'static [(u64, &'static str)],
}

const OF_A: &[Actor] = &[Actor::A0, Actor::A1];

/// The usual time between two steps, in seconds.
pub(super) const PAUSE: u64 = 2;

/// A rare step of a process of A.
const fn client(word: &'static str, verb: &'static str, text: &'static str, when: When) -> Row {
    let effect = Effect::None;
    Row { word, verb, actors: OF_A, text, is_request: false, when, effect, length: 2, secs: PAUSE, more: &[] }
}

const fn request(word: &'static str, verb: &'static str, text: &'static str, when: When) -> Row {
    Row { is_request: true, ..client(word, verb, text, when) }
}

const fn acquire(word: &'static str, text: &'static str) -> Row {
    request(word, "acquire-on", text, When::CanAsk).does(Effect::Acquires)
}

const fn admin(word: &'static str, verb: &'static str, keys: &'static str) -> Row {
    client(word, verb, keys, When::Always).by(&[Actor::A])
}

const fn fault(word: &'static str, verb: &'static str, keys: &'static str) -> Row {
    admin(word, verb, keys).does(Effect::Fault)
}

impl Row {
    const fn common(self) -> Row {
        Row { length: 1, ..self }
    }

    const fn by(self, actors: &'static [Actor]) -> Row {
        Row { actors, ..self }
    }

    const fn only(self, when: When) -> Row {
        Row { when, ..self }
    }

    const fn does(self, effect: Effect) -> Row {
        Row { effect, ..self }
    }

    const fn takes(self, secs: u64) -> Row {
        Row { secs, ..self }
    }

    const fn and(self, more: &'static [(u64, &'static str)]) -> Row {
        Row { more, ..self }
    }
}

/// B asks when A's vote is on disk, so B commits A's victory, too. Each I/O takes 10 ms.
const CONTENDER: [(u64, &str); 2] = [(0, r#"do = "B.2 spawn""#), (41, r#"do = "B.2 acquire LS $R""#)];
const LATE_COMMIT: &str = r#"host = "B"; do = "io"; io = "write"; area = "leader"; effect = "15s"; answer = "15s""#;
/// The write of the leader lands without an answer, and the first attempt to clean up fails. So the daemon is still at work
/// during the next steps.
const UNANSWERED: [(u64, &str); 2] = [
    (0, r#"host = "A"; do = "io"; io = "write"; area = "leader"; outcome = "lost-answer""#),
    (0, r#"host = "A"; do = "io"; io = "write"; area = "block"; skip = 1; outcome = "io-error""#),
];

pub(super) const ROWS: &[Row] = &[
    // --- Processes ---
    Row { verb: "acquire", ..acquire("acquire", "acquire LS $R") }.by(&Actor::PROCESSES).common(),
    acquire("share", "acquire LS $R shared").by(&Actor::PROCESSES).common(),
    acquire("acquire-persistent", "acquire LS $R persistent").does(Effect::AcquiresPersistently).common(),
    acquire("share-persistent", "acquire LS $R shared persistent").does(Effect::AcquiresPersistently).common(),
    request("release", "release", "release LS $R", When::IsEngaged).by(&Actor::PROCESSES).common(),
    request("to-exclusive", "convert", "convert LS $R exclusive", When::Holds).common(),
    request("to-shared", "convert", "convert LS $R shared", When::Holds).common(),
    request("rename", "rename", "rename LS $R $S", When::Holds).does(Effect::Renames).common(),
    client("exit", "exit", "", When::Runs).does(Effect::Exits).common(),
    client("leave-child", "leave-child", "", When::MayLeaveChild).does(Effect::LeavesChild).common(),
    acquire("adopt", "acquire LS $R adopt").does(Effect::Adopts),
    acquire("adopt-shared", "acquire LS $R shared adopt").does(Effect::Adopts),
    acquire("adopt-only", "acquire LS $R adopt-only").does(Effect::Adopts),
    acquire("adopt-only-shared", "acquire LS $R shared adopt-only").does(Effect::Adopts),
    acquire("acquire-lvb", "acquire LS $R lvb"),
    acquire("share-lvb", "acquire LS $R shared lvb"),
    acquire("acquire-nowait", "acquire LS $R nowait"),
    acquire("acquire-version", "acquire LS $R lver=1"),
    acquire("acquire-alone", "acquire LS $R num_hosts=1"),
    acquire("acquire-with-tail", "acquire LS $R%00x"),
    request("release-unanswered", "release", "release LS $R", When::Holds).and(&UNANSWERED),
    request("rename-unanswered", "rename", "rename LS $R $S", When::Holds).does(Effect::Renames).and(&UNANSWERED),
    acquire("acquire-contested", "acquire LS $R").only(When::IsUnused).and(&CONTENDER),
    acquire("acquire-contested-late", "acquire LS $R").only(When::IsUnused).and(&[
        (0, LATE_COMMIT),
        CONTENDER[0],
        CONTENDER[1],
    ]),
    request("to-exclusive", "convert", "convert LS $R exclusive", When::Holds).by(&[Actor::B0]),
    request("set-lvb", "set-lvb", "set-lvb LS $R 07", When::Holds),
    request("get-lvb", "get-lvb", "get-lvb LS $R", When::Holds),
    client("inquire", "inquire", "", When::IsEngaged),
    client("listen", "listen", "", When::Holds),
    client("killpath", "killpath", r#"program = "pauses""#, When::Holds),
    client("restrict", "restrict", "kill = true; term = true", When::Holds),
    client("hang-up", "hang-up", "", When::IsEngaged),
    client("garbage", "garbage", "", When::IsEngaged),
    client("stop", "stop-process", "", When::IsEngaged).does(Effect::Fault),
    client("resume", "resume-process", "", When::After("stop")),
    admin("registered", "spawn", "").only(When::First).does(Effect::Registers).common(),
    // --- Administrators. The agent joins again 4 s after it has left. ---
    admin("join", "join", ""),
    admin("leave", "leave", "").takes(30),
    admin("leave-unused", "leave-unused", "").takes(30),
    admin("join-as", "join-as", "id = 3"),
    admin("inquire-lockspace", "inquire-lockspace", "wait = true"),
    admin("used", "config", r#"setting = "used""#).does(Effect::Fault),
    admin("unused", "config", r#"setting = "unused""#).only(When::After("used")),
    admin("unused-by-orphans", "config", r#"setting = "unused-by-orphans""#).does(Effect::DisownsOrphans),
    admin("shutdown", "shutdown", r#"lasts = "1s""#),
    admin("shutdown-force", "shutdown", r#"force = true; lasts = "1s""#).takes(32),
    admin("upgrade", "upgrade", ""),
    admin("request", "request", r#"force = "kill""#).by(&[Actor::A, Actor::B]).takes(44),
    admin("request-gently", "request", r#"force = "ask""#),
    admin("examine", "examine", ""),
    admin("set-event", "set-event", r#"to = "A""#).by(&[Actor::B]),
    // --- Faults ---
    fault("power-loss", "power-loss", r#"lasts = "1s""#).by(&[Actor::A, Actor::B]).takes(30),
    fault("power-off", "power-loss", ""),
    fault("power-on", "power-on", "").only(When::After("power-off")).takes(30),
    fault("reinstall", "reinstall", r#"name = "other""#).only(When::IsOffWithTimeout),
    fault("mark-dead", "mark-dead", r#"dead = "A""#).by(&[Actor::B]).only(When::After("power-off")),
    fault("fence", "fence", r#"lasts = "5s""#).by(&[Actor::A, Actor::B]).takes(34),
    fault("revoke", "revoke", r#"lasts = "5s""#),
    fault("restart-daemon", "kill-daemon", r#"lasts = "1s""#).takes(30),
    fault("kill-daemon", "kill-daemon", ""),
    fault("start-daemon", "start-daemon", "").only(When::After("kill-daemon")),
    fault("kill-wdmd", "kill-wdmd", ""),
    fault("stall-main", "stall", r#"part = "main"; lasts = "5s""#),
    fault("stall-worker", "stall", r#"part = "worker"; lasts = "15s""#),
    fault("stall-resource", "stall", r#"part = "resource"; lasts = "15s""#),
    fault("stall-renewals", "stall", r#"part = "lockspace""#).takes(82),
    fault("resume-renewals", "resume", r#"part = "lockspace""#).only(When::After("stall-renewals")),
    fault("stall-daemon", "stall-daemon", r#"lasts = "200s""#),
    fault("stall-wdmd", "stall-wdmd", r#"lasts = "30s""#),
    fault("pause-host", "pause-host", r#"lasts = "200s""#),
    fault("cut", "cut", ""),
    fault("restore-path", "restore-path", "").only(When::After("cut")),
    fault("cut-all", "cut-all", r#"lasts = "15s""#),
    fault("path-fails", "path-fails", r#"lasts = "3s""#),
    fault("reads-fail", "reads-fail", r#"lasts = "3s""#),
    fault("writes-fail", "writes-fail", r#"lasts = "3s""#),
    fault("late-leader", "io", r#"io = "write"; area = "leader"; effect = "15s"; answer = "15s""#),
    fault("late-block", "io", r#"io = "write"; area = "block"; effect = "15s"; answer = "15s""#),
    fault("unanswered-leader", "io", r#"io = "write"; area = "leader"; outcome = "lost-answer""#),
    fault("unanswered-block", "io", r#"io = "write"; area = "block"; outcome = "lost-answer""#),
    fault("drift", "drift", "ppm = -200"),
    fault("step-wall-clock", "step-wall-clock", ""),
];

/// A step of the alphabet with its actor, and with the name under which it asks.
#[derive(Clone, Copy, Debug)]
pub(super) struct Letter {
    pub(super) row: &'static Row,
    pub(super) actor: Actor,
    pub(super) has_new_name: bool,
}

impl Letter {
    pub(super) fn word(self) -> String {
        format!("{}-{}{}", self.actor.word(), self.row.word, if self.has_new_name { "-as-new" } else { "" })
    }
}

pub(super) fn letters() -> impl Iterator<Item = Letter> {
    ROWS.iter().flat_map(|row| {
        let names: &[bool] = if row.is_request { &[false, true] } else { &[false] };
        names
            .iter()
            .flat_map(move |&has_new_name| row.actors.iter().map(move |&actor| Letter { row, actor, has_new_name }))
    })
}
