//! Translates a request to the daemon that an `[[event]]` writes with keys (`do = "convert"`, `mode = "shared"`) into a
//! *line*: the request as a trace writes it, such as `convert LS R1 shared`. So one parser serves both forms.

use super::Read;
use super::cast::Cast;
use crate::commands::ClientCommand;
use crate::language::{Group, Verb};
use crate::random::Range;
use crate::reader::{Located, Reader};
use crate::scenario::Command;
use lease_core::format::{Name, RequestRecord};
use model::text::EscapedName;

impl Cast<'_> {
    /// Reads a request that is written with keys: turns it into a line, and parses the line as a command of the host
    /// with the index `host`.
    pub(super) fn request_of_keys(&self, table: &mut Reader<'_>, verb: &Verb, host: u8) -> Read<Command> {
        let (is_of_process, verb) = (verb.group == Group::Clients, verb.name);
        // A key that is not read here is an unknown key for this verb. The zero in its place has no effect.
        let (process, lockspace, resource) = match verb {
            "join" | "leave" | "examine" | "set-event" => (0, self.read_lockspace(table)?, 0),
            "listen" => (self.read_process(table)?, self.read_lockspace(table)?, 0),
            "release" => (self.read_process(table)?, 0, self.read_resource(table)?),
            "request" => (0, 0, self.read_resource(table)?),
            "index" => (0, 0, 0),
            _ => (self.read_process(table)?, self.read_lockspace(table)?, self.read_resource(table)?),
        };
        let line = self.request_line(table, verb, lockspace, resource)?;
        let process = is_of_process.then_some(process);
        let mut command =
            self.parse_command(host, process, &line).map_err(|what| table.error_from_text(table.at(), "do", &what))?;
        // A line cannot express `as_known`, because only the run knows which version the daemon last reported to the
        // client.
        if let Command::Client(_, ClientCommand::Acquire { as_known, .. }) = &mut command {
            *as_known = table.flag("as_known")?;
        }
        Ok(command)
    }

    /// Reads the keys that belong to `verb`, and returns the request as a trace writes it, from the verb on.
    fn request_line(&self, table: &mut Reader<'_>, verb: &str, lockspace: u8, resource: u16) -> Read<String> {
        let (space, resource) = (self.lockspace_word(lockspace), &self.plans.resources[usize::from(resource)]);
        let lease = format!("{} {}", self.lockspace_word(resource.lockspace), escaped(&resource.name));
        Ok(match verb {
            "acquire-on" => {
                let mode = table.word_or_default("mode", &[("exclusive", ""), ("shared", "shared")])?;
                let orphan = table
                    .word_or_default("orphan", &[("refused", ""), ("adopted", "adopt"), ("only", "adopt-only")])?;
                let flags = read_flags(table, &["nowait", "lvb", "persistent"])?;
                // Version 0 accepts any version, and 0 hosts changes nothing.
                let (lver, hosts) = (table.number_or_default("lver")?, table.number_or_default("num_hosts")?);
                format!("acquire {lease} {mode} {orphan}{flags} lver={lver} num_hosts={hosts}")
            }
            "release" | "get-lvb" => format!("{verb} {lease}"),
            "convert" => {
                let mode = read_required_word(table, "mode", &["exclusive", "shared"])?;
                format!("convert {lease} {mode}{}", read_flags(table, &["nowait"])?)
            }
            "rename" => {
                format!("rename {lease} {}", EscapedName(read_new_name(table, "the new name of the resource")?))
            }
            // A line lists the bytes of the value in order, and the lowest byte comes first.
            "set-lvb" => format!("set-lvb {lease} {:016x}", table.number_or_default("value")?.swap_bytes()),
            "inquire" => verb.to_owned(),
            "restrict" => format!("restrict{}", read_flags(table, &["kill", "term"])?),
            "listen" => format!("reg-event {space}"),
            "leave-unused" => format!("leave {space} unused"),
            "inquire-lockspace" => format!("{verb} {space}{}", read_flags(table, &["wait"])?),
            "config" => {
                let settings = ["used", "unused", "used-by-orphans", "unused-by-orphans"];
                format!("config {space} {}", read_required_word(table, "setting", &settings)?)
            }
            "shutdown" => format!("shutdown{}", read_flags(table, &["force", "wait"])?),
            "request" => {
                // What the owner does to its client. Version 0 asks for the version after the one that is held.
                let forces = [("kill", RequestRecord::FORCE), ("ask", RequestRecord::GRACEFUL), ("none", 0)];
                let (lver, force) = (table.number_or_default("lver")?, table.word_or_default("force", &forces)?);
                format!("request {lease} {lver} {force} {}", if lver == 0 { "next" } else { "" })
            }
            // `%` is the empty name, which stands for all resources.
            "examine" => format!("examine {space} %"),
            "set-event" => {
                let to = self
                    .read_host(table, "to")?
                    .ok_or_else(|| table.error(table.at(), "to", "the host that receives it", "nothing"))?;
                let to = self.plans.hosts[usize::from(to)].host_id_in(lockspace.into());
                let (generation, event) = (table.number_or_default("generation")?, table.number_or_default("event")?);
                let (data, flags) =
                    (table.number_or_default("data")?, read_flags(table, &["current", "replace", "all"])?);
                format!("set-event {space} {to} {generation} {event} {data}{flags}")
            }
            "index" => self.index_line(table)?,
            // `join` and `leave`.
            _ => format!("{verb} {space}"),
        })
    }

    /// Reads the keys of `do = "index"`, an operation on a resource index, and returns the request as a trace writes
    /// it.
    fn index_line(&self, table: &mut Reader<'_>) -> Read<String> {
        let (indices, at) = (self.plans.indices, table.at());
        if indices.is_empty() {
            return Err(table.error(at, "do", "an [[index]] for this", "none"));
        }
        // The file counts its indices from 1.
        let index = table.number_within("index", Range::new(1, indices.len() as u64))?;
        let index = index.map_or(table.row("index").default_number(), |found| found.value);
        let index = &indices[index as usize - 1];
        let text = table.text("name")?.unwrap_or(Located { value: String::new(), at });
        let Some(name) = Name::from_text(&text.value).map(EscapedName) else {
            return Err(table.error(text.at, "name", "at most 48 bytes", text.value.len()));
        };
        let offset = table.number_or_default("offset")?;
        let operation = match read_required_word(
            table,
            "operation",
            &["create", "delete", "lookup", "add", "remove", "rebuild"],
        )? {
            "rebuild" => "rebuild".to_owned(),
            // The number is `num_hosts`: 0 lets as many hosts take part as fit.
            "create" => format!("create {name} 0"),
            other => format!("{other} {name} {offset}"),
        };
        let disk = self.plans.lockspaces[usize::from(index.lockspace)].storage;
        Ok(format!("index {} {operation} place=d{disk}:{}", self.lockspace_word(index.lockspace), index.offset))
    }

    /// Returns the name of a lockspace as a line writes it.
    fn lockspace_word(&self, lockspace: u8) -> EscapedName {
        escaped(&self.plans.lockspaces[usize::from(lockspace)].name)
    }
}

/// Returns a name as a line writes it, with special bytes escaped. Panics if the name is too long for a record on disk.
fn escaped(name: &str) -> EscapedName {
    EscapedName(Name::from_text(name).expect("its length was checked"))
}

/// Reads the required key `name`. `what` describes it in the error if it is missing.
pub(super) fn read_new_name(table: &mut Reader<'_>, what: &str) -> Read<Name> {
    let found = table.name("name")?.ok_or_else(|| table.error(table.at(), "name", what, "nothing"))?;
    Ok(escaped(&found.value).0)
}

/// Reads these keys as flags. Returns the names of those that are `true`, each after a blank, for the end of a line.
fn read_flags(table: &mut Reader<'_>, keys: &[&'static str]) -> Read<String> {
    keys.iter().map(|key| Ok(if table.flag(key)? { format!(" {key}") } else { String::new() })).collect()
}

/// Reads one of several words. Returns an error if the key is missing.
fn read_required_word(table: &mut Reader<'_>, key: &'static str, words: &[&'static str]) -> Read<&'static str> {
    let found = table.word(key, &words.iter().map(|word| (*word, *word)).collect::<Vec<_>>())?;
    found
        .map(|found| found.value)
        .ok_or_else(|| table.error(table.at(), key, format!("one of {}", words.join(", ")), "nothing"))
}
