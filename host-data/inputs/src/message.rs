//! Parses the messages in the log of the sanlock daemon.
//!
//! The logger's head has already been removed. Most messages begin with the tag of a lockspace, such as `s1`.

use crate::cause::Cause;
use crate::forms::same_without_caw;

/// What a line of sanlock's log says.
#[derive(Clone, Copy, PartialEq, Debug)]
pub enum Message<'a> {
    /// The daemon started.
    Started {
        /// Its version.
        version: &'a str,
        /// The name that the daemon gives to its host.
        host_name: &'a str,
        /// The host's name in the network. Only newer versions write it.
        node: Option<&'a str>,
        /// The io_timeout of lockspaces that are joined without one of their own, in seconds. The line has both timeouts
        /// only if one of them is not the default.
        io_timeout: Option<f64>,
        /// The timeout of the watchdog, in seconds.
        watchdog: Option<f64>,
    },
    /// The host joins a lockspace.
    Joins {
        /// The tag that stands for the lockspace in all later lines: `s1`.
        tag: &'a str,
        /// The name of the lockspace.
        lockspace: &'a str,
        /// The host's id in this lockspace.
        host_id: u64,
        /// The path of its disk.
        path: &'a str,
    },
    /// A client asks for a resource.
    Asks {
        /// The lockspace.
        lockspace: &'a str,
        /// The resource.
        resource: &'a str,
        /// Whether the lease is where oVirt keeps the leases of virtual machines, and no others.
        of_machine: bool,
        /// Whether the line says that the client wants to share the lease. sanlock 3.8 to 5.1 do not write that.
        shared: bool,
        /// The client's process, if the line names it.
        pid: Option<i64>,
    },
    /// The daemon sees a host in a lockspace for the first time.
    Sees {
        /// The lockspace.
        tag: &'a str,
        /// The host's id.
        host_id: u64,
        /// How often the host has joined.
        generation: u64,
    },
    /// Another host has stopped renewing its host id lease.
    Silent {
        /// The lockspace.
        tag: &'a str,
        /// The other host's id.
        host_id: u64,
        /// Whether its watchdog's timeout has passed, too. Otherwise eight io_timeouts have, or it was declared dead.
        is_dead: bool,
    },
    /// The host could not join a lockspace, for another reason than a timeout.
    JoinFailed {
        /// The lockspace.
        tag: &'a str,
        /// sanlock's result.
        result: i64,
    },
    /// A join waits, because the last owner of its host id has not given it up.
    JoinWaits {
        /// The seconds after which that owner is surely dead.
        delay: f64,
    },
    /// The record of another host id is no valid lease.
    OtherInvalid {
        /// The lockspace.
        tag: &'a str,
    },
    /// The io_timeout of a lockspace is stated, in seconds.
    IoTimeout(f64),
    /// A renewal failed for another cause than an outage.
    Rejected {
        /// The lockspace.
        tag: &'a str,
        /// Why.
        cause: Cause,
        /// The last renewal that succeeded, in seconds since boot.
        last_success: Option<f64>,
        /// Whether the host gives up its leases.
        is_lost: bool,
    },
    /// The host has not renewed for eight io_timeouts, in a lockspace whose leases do not time out. It keeps them.
    Overdue {
        /// The lockspace.
        tag: &'a str,
        /// For how long, in seconds.
        gap: f64,
    },
    /// A renewal failed, because an I/O failed or got no answer.
    RenewalError {
        /// The lockspace.
        tag: &'a str,
        /// How long the attempt took, in seconds.
        took: f64,
        /// The last renewal that succeeded, in seconds since boot.
        last_success: Option<f64>,
    },
    /// An I/O got no answer within the io_timeout.
    Timeout {
        /// The lockspace, if it is named by its tag.
        tag: Option<&'a str>,
        /// The io_timeout, in seconds.
        io_timeout: f64,
    },
    /// An I/O was answered late or with an error, or a write timed out.
    Slow {
        /// The lockspace.
        tag: &'a str,
        /// How long it took, in seconds.
        took: f64,
    },
    /// The answer to an I/O that had timed out.
    Answer {
        /// Whether the I/O succeeded.
        good: bool,
    },
    /// The host has not renewed its lease for some time.
    Late {
        /// The lockspace.
        tag: &'a str,
        /// For how long, in seconds.
        gap: f64,
        /// The last renewal that succeeded, in seconds since boot.
        last_success: Option<f64>,
    },
    /// The host has lost its host id lease, and with it all that its clients hold in the lockspace.
    Lost {
        /// The lockspace.
        tag: &'a str,
        /// How long after the last renewal, in seconds. `None`: the line is cut off.
        gap: Option<f64>,
    },
    /// A client is sent a signal, because its lease is lost, another host asks for it, or the host leaves the lockspace.
    Kill {
        /// The lockspace.
        tag: &'a str,
        /// The process.
        pid: i64,
        /// The signal.
        signal: u8,
        /// How many signals the process was sent so far.
        count: Option<u64>,
    },
    /// A client has ended.
    Ended {
        /// The process.
        pid: i64,
    },
    /// An operation on a resource failed because an I/O got no answer.
    ResourceTimeout,
}

/// Returns the first number that follows `word` in the text, after spaces or `=`. `None`: there is no such number.
pub fn number_after(text: &str, word: &str) -> Option<f64> {
    let mut from = 0;
    while let Some(at) = text[from..].find(word) {
        let rest = text[from + at + word.len()..].trim_start_matches([' ', '=']);
        let end = rest.find(|char: char| !(char.is_ascii_digit() || matches!(char, '.' | '-'))).unwrap_or(rest.len());
        if let Ok(number) = rest[..end].trim_end_matches(['.', '-']).parse() {
            return Some(number);
        }
        from += at + word.len();
    }
    None
}

/// Parses a host id. It must be from 1 to 2000.
pub(crate) fn host_id(text: &str) -> Option<u64> {
    text.parse().ok().filter(|id| (1..=2000).contains(id))
}

/// Returns the tag of a lockspace: `s1` from `s1` or `s1:r2`. `None`: the word is no tag.
fn tag(word: &str) -> Option<&str> {
    let tag = word.split(':').next()?;
    let digits = tag.strip_prefix('s')?;
    (!digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit())).then_some(tag)
}

/// Whether a word is the tag of a lockspace or of a resource: `s1`, `s1:r2` or `r2`.
pub(crate) fn is_tag(word: &str) -> bool {
    tag(word).is_some() || word.strip_prefix('r').is_some_and(|number| number.parse::<u64>().is_ok())
}

/// Returns the length of the lockspace or resource with which a text begins. Names and paths may contain spaces, so it
/// ends with the first word that ends in an offset, a version or `:SH`. `None`: no word does.
pub(crate) fn place_length(text: &str) -> Option<usize> {
    let ends = text.match_indices(' ').map(|(at, _)| at).chain([text.len()]);
    let is_last_field = |field: &str| field == "SH" || field.parse::<u64>().is_ok();
    ends.into_iter().find(|end| text[..*end].rsplit_once(':').is_some_and(|(_, field)| is_last_field(field)))
}

/// Returns the lockspace and the second field (a host id or a resource) of `LOCKSPACE:SECOND:/path`. sanlock.log does
/// not escape colons in names, so each name ends at the next colon. `None`: a field is missing, or is longer than the
/// 48 bytes of a name on disk.
fn first_two_fields(place: &str) -> Option<(&str, &str)> {
    let (first, rest) = place.split_once(':')?;
    let second = rest.split(':').next()?;
    [first, second].iter().all(|name| (1..=48).contains(&name.len())).then_some((first, second))
}

impl<'a> Message<'a> {
    /// Reads a message without its head. `None`: the message is unknown, or not from sanlock.
    pub fn read(text: &'a str) -> Option<Message<'a>> {
        let (first, rest) = text.split_once(' ')?;
        if first == "sanlock" {
            return parse_started(rest);
        }
        // `dead PID ...`: a client has ended.
        if first == "dead" {
            return Some(Message::Ended { pid: rest.split(' ').next()?.parse().ok()? });
        }
        // The late answer to an I/O. A negative result is an error.
        if let Some(answer) = rest.split_once("aio collect ").map(|(_, answer)| answer) {
            return Some(Message::Answer { good: number_after(answer, "result ")? >= 0.0 });
        }
        // An I/O timed out. `ioto` is the io_timeout.
        if rest.starts_with("aio timeout ") || rest.contains(" aio timeout ") {
            return Some(match number_after(rest, "ioto ") {
                // The write of a renewal has a much longer limit.
                Some(took) if rest.contains("aio timeout WR ") => Message::Slow { tag: first, took },
                Some(io_timeout) => Message::Timeout { tag: tag(first), io_timeout },
                None => Message::ResourceTimeout,
            });
        }
        // `set_config LOCKSPACE update io_timeout from 10 to 20`
        if let Some((_, change)) = rest.split_once(" update io_timeout from ") {
            return number_after(change, " to ").map(Message::IoTimeout);
        }
        // The debug log has the io_timeout that a client asks for. Zero stands for the daemon's.
        if first == "cmd_add_lockspace" && rest.contains(" timeout ") {
            return number_after(rest, " timeout ").filter(|seconds| *seconds > 0.0).map(Message::IoTimeout);
        }
        // Lines about a resource may lack the tag of its lockspace, and those about sectors have no tag.
        let is_untagged = is_tag(first) && tag(first).is_none() || matches!(first, "read_sectors" | "write_sectors");
        if is_untagged && has_timed_out(rest) {
            return Some(Message::ResourceTimeout);
        }
        // All other messages begin with the tag of their lockspace.
        let tag = tag(first)?;
        let (keyword, after) = rest.split_once(' ').unwrap_or((rest, ""));
        let word = after.split(' ').next().unwrap_or("");
        let rejected = |cause, is_lost| {
            Some(Message::Rejected { tag, cause, last_success: number_after(after, "last_success "), is_lost })
        };
        let cause_after = |word| Cause::of_result(number_after(after, word)? as i64);
        match same_without_caw(keyword) {
            // `lockspace NAME:HOST_ID:PATH:OFFSET`
            "lockspace" => {
                let (lockspace, id) = first_two_fields(after)?;
                let place = &after[..place_length(after).unwrap_or(after.len())];
                let path = place.splitn(3, ':').nth(2).and_then(|rest| rest.rsplit_once(':')).map_or("", |it| it.0);
                Some(Message::Joins { tag, lockspace, host_id: host_id(id)?, path })
            }
            // `resource LOCKSPACE:NAME:PATH:OFFSET[:SH] for CLIENT,SOCKET,PID`
            "resource" => {
                let (lockspace, resource) = first_two_fields(after)?;
                let of_machine = after.contains("/dom_md/xleases:") || after.contains("/xleases:");
                let shared = after.split([' ', ':']).skip(3).any(|field| field == "SH");
                let client = after.rsplit_once(" for ").and_then(|(_, client)| client.split([',', ' ']).nth(2));
                let pid = client.and_then(|pid| pid.parse().ok()).filter(|pid| *pid > 0);
                Some(Message::Asks { lockspace, resource, of_machine, shared, pid })
            }
            // `host HOST_ID GENERATION TIMESTAMP`, and its name or its state
            "host" => {
                let mut words = after.split(' ').skip(1);
                let (host_id, generation) = (host_id(word)?, words.next()?.parse().ok()?);
                match (words.nth(1), words.next(), words.next()) {
                    (Some("is"), Some("failing"), _) | (Some("is"), Some("dead"), Some("(ext)")) => {
                        Some(Message::Silent { tag, host_id, is_dead: false })
                    }
                    (Some("is"), Some("dead"), _) => Some(Message::Silent { tag, host_id, is_dead: true }),
                    (Some("is" | "new"), Some(_), _) => None,
                    _ => Some(Message::Sees { tag, host_id, generation }),
                }
            }
            "renewal" if word == "error" && cause_after("error ").is_some() => rejected(cause_after("error ")?, false),
            "renewal" if word == "error" => Some(Message::RenewalError {
                tag,
                // If the line does not state the duration, the attempt counts as instant.
                took: number_after(after, "delta_length ").unwrap_or(0.0),
                last_success: number_after(after, "last_success "),
            }),
            "delta_renew" if after.starts_with("read timeout ") || after.starts_with("write timeout ") => {
                Some(Message::Timeout { tag: Some(tag), io_timeout: number_after(after, "timeout ")? })
            }
            "renewed" if after.contains(" too long") => {
                Some(Message::Slow { tag, took: number_after(after, "delta_length ")? })
            }
            "delta_renew" if word == "long" => Some(Message::Slow { tag, took: number_after(after, "time ")? }),
            // A line `renewal error` follows these, unless the log was filtered.
            "delta_renew" if word == "verify_leader" => rejected(cause_after("error ")?, false),
            "delta_renew" if after.starts_with("not owner") => rejected(Cause::of_result(-260)?, false),
            "delta_renew" if after.starts_with("reread mismatch") => rejected(Cause::of_result(-261)?, false),
            "delta_renew" if after.contains(" is dead_ext ") => rejected(Cause::DeclaredDead, false),
            "delta_renew" if after.starts_with("read rv ") && !after.starts_with("read rv -202") => {
                Some(Message::Slow { tag, took: 0.0 })
            }
            "delta_renew" if after.starts_with("write time ") && cause_after("error ").is_none() => {
                Some(Message::Slow { tag, took: number_after(after, "time ")? })
            }
            "delta_renew" if word == "io_timeout" => number_after(after, " sp ").map(Message::IoTimeout),
            "check_our_lease" => match word {
                "warning" => Some(Message::Late {
                    tag,
                    gap: number_after(after, "warning ")?,
                    last_success: number_after(after, "last_success "),
                }),
                "failed" if after.contains("(no_timeout)") => {
                    Some(Message::Overdue { tag, gap: number_after(after, "failed ")? })
                }
                "failed" => Some(Message::Lost { tag, gap: number_after(after, "failed ") }),
                "corrupt" => rejected(cause_after("corrupt ").unwrap_or(Cause::Unknown(None)), true),
                _ => None,
            },
            "kill" => {
                let signal = number_after(after, "sig ")?;
                let count = number_after(after, "count ").map(|count| count as u64);
                Some(Message::Kill { tag, pid: word.parse().ok()?, signal: signal as u8, count })
            }
            _ if has_timed_out(rest) => Some(Message::ResourceTimeout),
            "add_lockspace" if word == "fail" => {
                Some(Message::JoinFailed { tag, result: number_after(after, "result ")? as i64 })
            }
            "delta_acquire" if word == "delta_large_delay" => {
                Some(Message::JoinWaits { delay: number_after(after, " delay ")? })
            }
            "check_other_lease" if word == "invalid" => Some(Message::OtherInvalid { tag }),
            _ => None,
        }
    }
}

/// Whether a message, after its tag, says that an I/O got no answer. -202 is SANLK_AIO_TIMEOUT.
fn has_timed_out(rest: &str) -> bool {
    let is_of_release = rest.starts_with("release_token timeout") || rest.starts_with("release async timeout");
    is_of_release || rest.split(' ').any(|word| word.trim_end_matches([',', ';', ')']) == "-202")
}

/// Parses `daemon started 3.8.5 host NAME (node1.example.org)`. Older versions write more before the name.
fn parse_started(rest: &str) -> Option<Message<'_>> {
    let rest = rest.strip_prefix("daemon started ")?;
    let version = rest.split(' ').next()?;
    let name = rest.split_once("host ").map_or("", |(_, name)| name);
    let host_name = name.split(' ').next().unwrap_or("");
    let node = name.split_once('(').and_then(|(_, node)| node.split(')').next()).filter(|node| !node.is_empty());
    let seconds = |word| number_after(name, word).filter(|seconds| *seconds >= 1.0);
    let (io_timeout, watchdog) = (seconds(" io_timeout "), seconds(" watchdog_fire_timeout "));
    Some(Message::Started { version, host_name, node, io_timeout, watchdog })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_read() {
        let read = |text| Message::read(text);
        assert_eq!(
            read("s1 renewal error -202 delta_length 10 last_success 7199"),
            Some(Message::RenewalError { tag: "s1", took: 10.0, last_success: Some(7199.0) })
        );
        assert_eq!(read("s5 check_our_lease failed 80"), Some(Message::Lost { tag: "s5", gap: Some(80.0) }));
        assert_eq!(
            read("LNAME aio collect RD 0x1:0x2:0x3 result -5:0 match res"),
            Some(Message::Answer { good: false })
        );
        assert_eq!(
            read("6f0c aio collect 0x1:0x2:0x3 result 1048576:0 close free"),
            Some(Message::Answer { good: true })
        );
        assert_eq!(
            read("s1 delta_renew read timeout 20 sec offset 0 /dev/VG/LV"),
            Some(Message::Timeout { tag: Some("s1"), io_timeout: 20.0 })
        );
        assert_eq!(read("s2 renewed 2445 delta_length 35 too long"), Some(Message::Slow { tag: "s2", took: 35.0 }));
        assert_eq!(read("worker0 aio timeout 0 0x1:0x2"), Some(Message::ResourceTimeout));
        assert_eq!(
            read("s3 kill 2230 sig 15 count 1"),
            Some(Message::Kill { tag: "s3", pid: 2230, signal: 15, count: Some(1) })
        );
        assert_eq!(
            read("sanlock daemon started 3.8.5 host 7aeb.node1 (node1.example.org)"),
            Some(Message::Started {
                version: "3.8.5",
                host_name: "7aeb.node1",
                node: Some("node1.example.org"),
                io_timeout: None,
                watchdog: None
            })
        );
        assert_eq!(
            read("s3:r2 resource sd:vm:/rhev/dom_md/xleases:3145728"),
            Some(Message::Asks { lockspace: "sd", resource: "vm", of_machine: true, shared: false, pid: None })
        );
        assert_eq!(read("s1:r1 acquire_token rv -202 lver 3"), Some(Message::ResourceTimeout));
        for line in
            ["r1 ballot 2 dblock read2 error -202", "r1 release_token timeout", "s1:r1 release_token timeout r_flags 0"]
        {
            assert_eq!(read(line), Some(Message::ResourceTimeout), "{line}");
        }
        for text in ["", "s1", "s1 ", "Running in unprivileged mode", "s renewal error", "s1 check_our_lease", "é è"]
        {
            assert_eq!(read(text), None, "{text}");
        }
    }
}
