//! `status`: shows what sanlock's status commands would have printed on a host at a moment of a trace (a recorded run).
//! The answer is made from the state of the simulated daemon. If the trace ran a real sanlock on that host, sanlock's
//! real client is asked instead.

use crate::arguments::moments::{Continued, Moment};
use crate::arguments::sanlock::RealPrograms;
use crate::terminal::screen::Screen;
use clap::{Args, ValueEnum};
use harness::internal::input::guesses::is_same_name;
use harness::internal::input::traces;
use harness::internal::misuse::Misuse;
use lease_core::format::Name;
use model::Instant;
use model::setup::Setup;
use reports::libvirt::dumpxml;
use reports::status::{self, text, virsh_list};
use scenarios::Run;
use scenarios::status::{NoStatus, client_at, host_at, machines_at};
use std::path::PathBuf;

#[derive(Args, Debug)]
#[command(
    after_help = "The simulated sanlock has no processes or files, so some keys are printed with a fixed value: 0 for \
    fd, helper_*, uid, gid, res_id and token_id. A pid is the number of the process, a path the name of the disk.\n\n\
    Exit status: 0 done, 1 no daemon runs there then, 2 misuse."
)]
pub(crate) struct Arguments {
    /// The trace
    #[arg(value_name = "TRACE")]
    trace: PathBuf,
    /// The host whose daemon to query
    #[arg(long, value_name = "HOST")]
    host: String,
    /// The moment: 3:33, or seconds
    #[arg(long, value_name = "T")]
    at: Moment,
    /// The query
    #[arg(long, value_name = "WHAT", default_value = "status")]
    what: StatusQuery,
    /// The lockspace, for host_status and renewal
    #[arg(short = 's', long, value_name = "LS")]
    lockspace: Option<String>,
    /// Show all keys
    #[arg(short = 'D')]
    detail: bool,
    #[command(flatten)]
    real: RealPrograms,
}

#[derive(ValueEnum, Clone, Copy, PartialEq, Eq, Debug)]
#[value(rename_all = "snake_case")]
enum StatusQuery {
    /// Daemon, clients, lockspaces and resources
    Status,
    /// All hosts of each lockspace, as the daemon has last seen them
    #[value(alias = "host-status")]
    HostStatus,
    /// The renewals of a lockspace
    Renewal,
    /// Lockspaces, and the states of their hosts
    Gets,
    /// The resources that each client holds
    Inquire,
    /// The VMs, as `virsh list` prints them
    Machines,
    /// Their definitions for libvirt, with their leases
    Dumpxml,
}

/// Runs `leaselab status`: replays a trace up to a moment, and prints the answer of one host to a query. Returns the
/// exit status: 1 if no daemon runs there then, otherwise 0.
pub(crate) fn run(arguments: &Arguments, screen: &mut Screen) -> Result<u8, Misuse> {
    let real = arguments.real.external()?;
    let file = arguments.trace.display().to_string();
    let source = traces::source(&arguments.trace, real.as_ref())?;
    let trace = traces::open(&source, real.as_ref())?;
    let trace = Continued::up_to(&trace, arguments.at.in_run(&trace)?)?;
    let case = trace.head().case();
    let (label, at) = (label_of(&arguments.host, &case.setup), arguments.at.in_run(&trace)?);
    // Check that the run has the lockspace of `-s`.
    let space = match &arguments.lockspace {
        None => None,
        Some(name) => Some(
            Name::from_text(name)
                .filter(|name| !name.is_empty())
                .ok_or_else(|| Misuse::new(format_args!("-s: expected 1 to 48 bytes, found {name:?}")))?,
        ),
    };
    if let Some(space) = &space
        && case.setup.lockspace_named(space).is_none()
    {
        let known = case.setup.lockspaces.iter().map(|space| space.name.to_string()).collect::<Vec<_>>().join(", ");
        return Err(Misuse::new(format_args!("{file}: expected one of the lockspaces {known}, found \"{space}\"")));
    }
    let query = match arguments.what {
        StatusQuery::Status => status::StatusQuery::Status,
        StatusQuery::HostStatus => status::StatusQuery::HostStatus,
        StatusQuery::Renewal => status::StatusQuery::Renewal,
        StatusQuery::Gets => status::StatusQuery::Gets,
        StatusQuery::Inquire => status::StatusQuery::Inquire,
        // libvirt answers these two, so they need no daemon.
        StatusQuery::Machines | StatusQuery::Dumpxml => {
            let machines = machines_at(&trace, &case, label, at);
            let machines = machines.map_err(|why| Misuse::new(format_args!("{file}: {why}")))?;
            if arguments.what == StatusQuery::Dumpxml {
                return machines
                    .iter()
                    .try_for_each(|machine| screen.say(&dumpxml(&case.setup, machine.process)))
                    .map(|()| 0);
            }
            return screen.say(&virsh_list(&machines)).map(|()| 0);
        }
    };
    let host_runs_real_daemon =
        case.external().zip(case.setup.host_labelled(label)).is_some_and(|(real, host)| real.hosts.contains(host));
    if host_runs_real_daemon {
        return ask_real(arguments, &trace, (label, at), screen);
    }
    let host = match host_at(&trace, &case, label, at) {
        Ok(host) => host,
        // The real tool then prints nothing, and fails.
        Err(why @ NoStatus::NoDaemon { .. }) => return screen.say(&format!("{why}\n")).map(|()| 1),
        Err(why) => return Err(Misuse::new(format_args!("{file}: {why}"))),
    };
    screen.say(&text(&host, query, space.as_ref(), arguments.detail))?;
    Ok(0)
}

/// Returns the label of the host that the user means, who may write it as sentences do: `host A`. Returns `word` if it
/// is a label itself, or if there is no such host.
fn label_of<'a>(word: &'a str, setup: &'a Setup) -> &'a str {
    let is_meant = |label: &&str| is_same_name(word, label) || is_same_name(word, &format!("host {label}"));
    let meant = setup.hosts.iter().map(|host| host.label.as_str()).find(is_meant);
    meant.filter(|_| setup.host_labelled(word).is_none()).unwrap_or(word)
}

/// Answers the query with the real client of sanlock, on a simulated host that runs the real daemon. Returns the exit
/// status: 1 if the client fails, otherwise 0.
fn ask_real(
    arguments: &Arguments,
    run: &dyn Run,
    (host, at): (&str, Instant),
    screen: &mut Screen,
) -> Result<u8, Misuse> {
    let Arguments { trace, what, lockspace, detail, .. } = arguments;
    // Runs `sanlock client WORDS` at the moment, and returns its exit status and its output.
    let ask = |words: &[&str]| {
        let words = [&["client"], words, detail.then_some("-D").as_slice()].concat();
        let answer =
            client_at(run, host, at, &words).map_err(|why| Misuse::new(format_args!("{}: {why}", trace.display())));
        answer.map(|answer| answer.unwrap_or_else(|| (1, format!("no daemon answers on {host} at {at}\n"))))
    };
    let (status, mut text) = match (what, lockspace) {
        (StatusQuery::HostStatus, None) => ask(&["host_status"]),
        (StatusQuery::HostStatus, Some(name)) => ask(&["host_status", "-s", name]),
        (StatusQuery::Renewal, name) => {
            // Without `-s`, take the scenario's first lockspace.
            ask(&["renewal", "-s", name.as_ref().unwrap_or(&run.head().scenario.lockspaces[0].name)])
        }
        (StatusQuery::Gets, _) => ask(&["gets", "-h", "1"]),
        _ => ask(&["status"]),
    }?;
    // `inquire` needs a pid, so ask for each process in the status. The pid -1 marks connections that are no clients.
    if *what == StatusQuery::Inquire && status == 0 {
        let clients =
            text.lines().filter_map(|line| line.strip_prefix("p ")?.split(' ').next()).filter(|id| *id != "-1");
        text = clients.map(|id| ask(&["inquire", "-p", id]).map(|(_, text)| text)).collect::<Result<_, _>>()?;
    }
    screen.lines(&text).map(|()| u8::from(status != 0))
}
