//! What client processes ask of the lease daemon about their end: a program to run instead of SIGTERM (the killpath),
//! and signals never to send.

use crate::clients::state::HasClients;
use crate::context::{Context, Phase};
use crate::steps::QueuedStep;
use lease_core::api::{Killpath, Request, Restricted};
use model::setup::{Host, Process};
use model::{Action, Illegal};
use scenario_file::commands::PROGRAM_WORDS;
use scenario_file::commands::Program;
use std::sync::Arc;

/// Draws whether a new process names a killpath program, and whether it restricts the signals that the daemon sends to
/// it. Sends the requests for both. A process that the script controls does neither, and nor does any process in the
/// liveness phase.
pub(crate) fn draw_kill_settings(cx: &mut Context<'_, impl HasClients>, host: Host, process: Process) {
    let is_autonomous = cx.actors.clients().hosts[usize::from(host.0)].clients[usize::from(process.0)].is_autonomous;
    let workload = &cx.case.scenario.workload;
    if !is_autonomous || cx.phase == Phase::Liveness {
        return;
    }
    if cx.dice.kinds.one_in(workload.killpath_one_in) {
        let (_, program) = PROGRAM_WORDS[cx.dice.kinds.below(PROGRAM_WORDS.len() as u64) as usize];
        // If the daemon cannot receive the request, the process has no program.
        let _ = ask_set_killpath(cx, host, process, program);
    }
    if cx.dice.kinds.one_in(workload.restrict_one_in) {
        // 1 forbids SIGKILL, 2 SIGTERM, and 3 both.
        let kind = 1 + cx.dice.kinds.below(3);
        let request = Request::Restrict(Restricted { kill: kind & 1 != 0, term: kind & 2 != 0 });
        let _ = cx.act(Action::Ask { host, process: Some(process), request });
    }
}

/// Registers a killpath program with the daemon, and notes what the program does when it runs.
pub(crate) fn ask_set_killpath(
    cx: &mut Context<'_, impl HasClients>,
    host: Host,
    process: Process,
    does: Program,
) -> Result<(), Illegal> {
    let word = PROGRAM_WORDS.iter().find(|(_, program)| *program == does).map_or("", |(word, _)| word);
    // No such program runs. `processes::apply_killpath` acts on what is noted below.
    let killpath = Killpath {
        program: Arc::from(&b"/usr/libexec/killpath"[..]),
        arguments: Arc::from(word.as_bytes()),
        with_pid: true,
    };
    let request = Request::SetKillpath(killpath);
    cx.act(Action::Ask { host, process: Some(process), request })?;
    cx.actors.clients_mut().hosts[usize::from(host.0)].clients[usize::from(process.0)].program = does;
    Ok(())
}

/// Schedules the effect of a killpath program that the daemon has just started.
pub(crate) fn on_killpath_run(cx: &mut Context<'_, impl HasClients>, host: Host, process: Process) {
    let takes = cx.dice.kinds.within(cx.case.scenario.workload.term_exit);
    cx.schedule_once(QueuedStep::Program(host, process), cx.now.after_micros(takes));
}
