//! The steps of LVM as words of a trace, and as sentences that explain it.
//!
//! ```text
//! A lvm open lvm_vg0 db exclusive      A lvm register d0 0x1000000000010001
//! A lvm write lvm_vg0 db               B lvm preempt d0 0x1000000000010001
//! A lvm close lvm_vg0 db               B lvm end activate lvm_vg0 db locked
//! ```

use super::reader::{Words, expected};
use super::words::EscapedName;
use crate::lvm::{LvmCommand, LvmStep, LvmVerb, Outcome};
use crate::setup::{LockKind, ResourceIx, Setup};
use lease_core::api::Mode;
use sim_disk::Key;

const MODES: &[(&str, Mode)] = &[("exclusive", Mode::Exclusive), ("shared", Mode::Shared)];

/// Returns the words of a step, which [`parse_step`] reads.
pub(super) fn step_words(step: LvmStep, setup: &Setup) -> String {
    let named = |lock| {
        let (lockspace, name) = setup.names(lock);
        format!("{} {}", EscapedName(lockspace), EscapedName(name))
    };
    match step {
        LvmStep::Open { lock, mode: Mode::Exclusive } => format!("open {} exclusive", named(lock)),
        LvmStep::Open { lock, mode: Mode::Shared } => format!("open {} shared", named(lock)),
        LvmStep::Close { lock } => format!("close {}", named(lock)),
        LvmStep::Write { lock } => format!("write {}", named(lock)),
        LvmStep::Register { disk, key } => format!("register d{} {:#x}", disk.0, key.0),
        LvmStep::Preempt { disk, key } => format!("preempt d{} {:#x}", disk.0, key.0),
        LvmStep::End { command, outcome } => {
            format!("end {} {} {}", command.verb.name(), named(command.lock), outcome.name())
        }
    }
}

/// Reads a step. Its lock must be one of the setup.
pub(super) fn parse_step(words: &mut Words<'_>, setup: &Setup) -> Result<LvmStep, String> {
    let known = "open, close, write, register, preempt or end";
    let disks = setup.disks.len();
    Ok(match words.word(known)? {
        "open" => LvmStep::Open { lock: parse_lock(words, setup)?, mode: parse_one_of(words, MODES)? },
        "close" => LvmStep::Close { lock: parse_lock(words, setup)? },
        "write" => LvmStep::Write { lock: parse_lock(words, setup)? },
        "register" => LvmStep::Register { disk: words.disk(disks)?, key: parse_key(words)? },
        "preempt" => LvmStep::Preempt { disk: words.disk(disks)?, key: parse_key(words)? },
        "end" => {
            let command = LvmCommand { verb: parse_one_of(words, LvmVerb::ALL)?, lock: parse_lock(words, setup)? };
            LvmStep::End { command, outcome: parse_one_of(words, Outcome::ALL)? }
        }
        other => return Err(expected(known, other)),
    })
}

fn parse_lock(words: &mut Words<'_>, setup: &Setup) -> Result<ResourceIx, String> {
    let (lockspace, name) = (words.name("a lockspace")?, words.name("a lock")?);
    let lock = setup.resource_named(&lockspace, &name).filter(|_| !setup.lvm.is_empty());
    lock.ok_or_else(|| expected("a lock of a volume group", &name.shown().to_string()))
}

fn parse_key(words: &mut Words<'_>) -> Result<Key, String> {
    let what = "a key in hex digits, such as 0x1000000000010001";
    let word = words.word(what)?;
    let key = word.strip_prefix("0x").and_then(|digits| u64::from_str_radix(digits, 16).ok());
    key.map(Key).ok_or_else(|| expected(what, word))
}

fn parse_one_of<T: Copy>(words: &mut Words<'_>, all: &[(&str, T)]) -> Result<T, String> {
    let known = all.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(", ");
    let word = words.word(&known)?;
    all.iter().find(|(name, _)| *name == word).map(|(_, value)| *value).ok_or_else(|| expected(&known, word))
}

/// Says what a step does, as the rest of a sentence that begins with its host.
pub(super) fn step_sentence(step: LvmStep, setup: &Setup) -> String {
    let subject = |lock| setup.lvm.lock(lock).subject();
    let is_volume = |lock| setup.lvm.lock(lock).kind == LockKind::Volume;
    match step {
        LvmStep::Open { lock, .. } if !is_volume(lock) => format!("begins to change {}", subject(lock)),
        LvmStep::Close { lock } if !is_volume(lock) => format!("has finished with {}", subject(lock)),
        LvmStep::Open { lock, mode: Mode::Exclusive } => format!("has {} active, exclusively", subject(lock)),
        LvmStep::Open { lock, mode: Mode::Shared } => format!("has {} active, shared", subject(lock)),
        LvmStep::Close { lock } => format!("no longer has {} active", subject(lock)),
        LvmStep::Write { lock } => format!("writes to {}", subject(lock)),
        LvmStep::Register { disk, key } => format!("registers the key {:#x} with d{}", key.0, disk.0),
        LvmStep::Preempt { disk, key } => format!("removes the key {:#x} from d{}, if it is there", key.0, disk.0),
        LvmStep::End { command, outcome } => format!("runs {}, which {}", command.words(setup), outcome.words()),
    }
}
