//! Carries out what a script or a fault does to machines, to the agents of their hosts, and at the manager.

use crate::file::dice::Range;
use crate::file::vms::VmCommand;
use crate::run::context::Context;
use crate::run::machines::{agent, libvirt, migration};
use crate::run::messages::{Operation, Reply, Status};
use crate::run::network::{HasNetwork, Packet};
use crate::run::steps::{Migration, NetworkStep, QueuedStep, VmStep};
use crate::run::{hosts, network};
use model::action::HostReport;
use model::setup::{Host, Process};
use model::{Action, Illegal, Instant};

/// How long a crashed kernel needs to send the first message of its dump.
const DUMP_BEGINS: Range = Range::secs(5, 30);

/// `lasts` is the duration of the event, in microseconds.
pub(crate) fn command(
    cx: &mut Context<'_, impl HasNetwork>,
    host: Host,
    command: VmCommand,
    lasts: Option<u64>,
) -> Result<(), Illegal> {
    let end = lasts.map(|lasts| cx.now.after_micros(lasts));
    let mut at_the_end = None;
    match command {
        VmCommand::Start(vm) => libvirt::create(cx, host, Process(vm))?,
        VmCommand::Crash(vm) => libvirt::end(cx, host, Process(vm))?,
        VmCommand::ShutDown(vm) => libvirt::shut_down(cx, host, Process(vm))?,
        VmCommand::Suspend(vm) | VmCommand::Sleep(vm) => {
            libvirt::suspend(cx, host, Process(vm), command == VmCommand::Sleep(vm))?;
            at_the_end = Some(QueuedStep::Vm(VmStep::Resume(Process(vm))));
        }
        VmCommand::Resume(vm) => libvirt::resume(cx, host, Process(vm))?,
        VmCommand::Migrate { vm, to, answer_lost, post_copy } => {
            migration::begin(
                cx,
                Migration { vm: Process(vm), from: host, to: Host(to), answer_lost, post_copy },
                lasts,
            )?;
        }
        VmCommand::KillAgent => {
            agent::crash(cx, host)?;
            at_the_end = Some(QueuedStep::Vm(VmStep::AgentStarts(host)));
        }
        VmCommand::CutLink => {
            network::set_cut(cx, host, true);
            at_the_end = Some(QueuedStep::Network(NetworkStep::Restore(host)));
        }
        VmCommand::ReportDown => {
            let status = Status { vms: Vec::new(), ..agent::status(cx, host) };
            network::note(cx, host, HostReport::FalselyEmpty);
            network::send_after(cx, host, Packet::Reply(Reply::Status(status)), 0);
        }
        VmCommand::CrashKernel => {
            hosts::power_loss(cx, host, lasts)?;
            let after = cx.dice.vms.within(DUMP_BEGINS).min(lasts.unwrap_or(u64::MAX));
            network::send_after(cx, host, Packet::Reply(Reply::Dumping), after);
        }
        // The manager concludes nothing from this, and a host that runs does not notice it.
        VmCommand::SwitchOn => drop(cx.act(Action::PowerOn { host })),
        VmCommand::Reboot => {
            hosts::power_loss(cx, host, lasts)?;
            network::operate(cx, Operation::Reboot(host));
        }
        VmCommand::BelieveDown => network::operate(cx, Operation::ConfirmRebooted(host)),
        VmCommand::Fence => network::operate(cx, Operation::Fence(host)),
        VmCommand::MarkUnhealthy => network::operate(cx, Operation::MarkUnhealthy(host, end.unwrap_or(Instant::NEVER))),
        VmCommand::Run(vm) => network::operate(cx, Operation::Run(Process(vm))),
        VmCommand::RestoreDatabase => network::operate(cx, Operation::Restore { by_backup_tool: false }),
        VmCommand::RestoreBackup => network::operate(cx, Operation::Restore { by_backup_tool: true }),
        VmCommand::RestartManager => network::operate(cx, Operation::Restart(end.unwrap_or(cx.now))),
    }
    if let Some((step, end)) = at_the_end.zip(end) {
        cx.once(step, end);
    }
    Ok(())
}
