//! The hosted engine: the manager of the virtual machines (oVirt's engine) itself runs in a virtual machine, and an
//! agent on each host keeps that machine running.
//!
//! The agents know each other only by their metadata blocks on the storage. In a *loop* every 10 s, each agent reads
//! all blocks, decides ([`rules`]), and writes its block. The block has the host's score: the host with the best score
//! starts the machine.
//!
//! `plan` is the scenario's table `[hosted_engine]`.

mod rules;

use crate::clients::state::Membership;
use crate::context::Context;
use crate::machines::copies::CopyState;
use crate::machines::{libvirt, vdsm};
use crate::management::network::{self, HasNetwork};
use crate::queue::Entry;
use crate::steps::QueuedStep;
use lease_core::Refusal;
use lease_core::numbers::HostId;
use model::hosted::AgentState;
use model::setup::{Host, Process};
use model::{Action, Event, Instant};
use rules::{Knowledge, Machine};
use scenario_file::pool::{HostedCommand, HostedPlan};
use scenario_file::random::Range;
use scenario_file::timers::{BASE_SCORE, PERIOD, SECOND};
use std::collections::BTreeMap;

/// A host is alive if its block has changed within this time.
const ALIVE: u64 = 60 * SECOND;
/// What a host loses of its score without its network.
const NETWORK_PENALTY: u64 = 1_600;

/// Gives access to the [`Hosted`] engine of a run.
pub(crate) trait HasHosted: HasNetwork {
    fn hosted_mut(&mut self) -> &mut Hosted;
}

/// The state of the hosted engine: its agents, their blocks, and what people have set.
#[derive(Clone, Default)]
pub(crate) struct Hosted {
    /// The agents that work.
    agents: BTreeMap<Host, HostedAgent>,
    /// The last block that was written for each host id.
    blocks: BTreeMap<HostId, Block>,
    /// What people have set, on which host, and until when.
    settings: Vec<(HostedCommand, Host, Instant)>,
    /// Why the machine's last process on a host has ended or will end, if there is a reason.
    endings: BTreeMap<Host, Machine>,
    /// From when the manager in the machine works. `None`: the machine has never run.
    booted: Option<Instant>,
}

/// The metadata block that an agent writes for the other agents.
#[derive(Clone, Copy)]
struct Block {
    /// When the block was written. This is its time stamp.
    written: Instant,
    score: u64,
    /// The state of the manager's machine on the agent's host.
    machine: Machine,
}

/// The hosted engine's agent on one host.
#[derive(Clone)]
struct HostedAgent {
    /// When the agent began to work.
    began: Instant,
    state: AgentState,
    /// Since when the agent has been in `state`.
    since: Instant,
    score: u64,
    /// For each block: its time stamp, and when the agent first read that stamp.
    seen: BTreeMap<HostId, (Instant, Instant)>,
}

impl Hosted {
    /// Notes a setting that a person has made on a host, and until when it applies.
    pub(crate) fn add_setting(&mut self, command: HostedCommand, host: Host, until: Instant) {
        self.settings.push((command, host, until));
    }

    /// Lets an agent read the blocks of the other agents and the settings, and returns what it then knows. Notes in
    /// `agent` when it saw each block change. `own` is the state of the manager's machine on the agent's host.
    fn read_blocks(
        &self,
        agent: &mut HostedAgent,
        (host, id): (Host, HostId),
        own: Machine,
        now: Instant,
    ) -> Knowledge {
        let mut knowledge = Knowledge {
            age: now.micros_since(agent.since),
            own,
            score: BASE_SCORE,
            elsewhere: Machine::Lost,
            best_score: 0,
            may_start: now.micros_since(agent.began) > ALIVE,
            global_maintenance: false,
            local_maintenance: false,
        };
        for (other, block) in self.blocks.iter().filter(|(other, _)| **other != id) {
            // The agent goes by its own clock: a block has changed when the agent first read its present stamp.
            let changed =
                agent.seen.get(other).filter(|(stamp, _)| *stamp == block.written).map_or(now, |sighting| sighting.1);
            agent.seen.insert(*other, (block.written, changed));
            if now.micros_since(changed) <= ALIVE {
                knowledge.elsewhere = knowledge.elsewhere.max(block.machine);
                knowledge.best_score = knowledge.best_score.max(block.score);
            }
        }
        for (command, on, _) in self.settings.iter().filter(|(.., until)| now < *until) {
            match command {
                HostedCommand::GlobalMaintenance => knowledge.global_maintenance = true,
                // The other settings apply to one host only.
                _ if *on != host => {}
                HostedCommand::LocalMaintenance => knowledge.local_maintenance = true,
                HostedCommand::Penalty(by) => knowledge.score = knowledge.score.saturating_sub(*by),
            }
        }
        knowledge
    }
}

/// Schedules the first loop of each agent at a random time within one period, if the scenario has a hosted engine.
pub(crate) fn begin(cx: &mut Context<'_, impl HasHosted>) {
    for host in cx.world.hosts().filter(|_| cx.case.scenario.hosted.is_some()) {
        let phase = cx.dice.vms.within(Range::new(0, PERIOD));
        cx.schedule_once(QueuedStep::Hosted(host), Instant(phase));
    }
}

/// Notes from an event when the manager in the machine will have booted, or why the machine ends on a host.
pub(crate) fn on_event(cx: &mut Context<'_, impl HasHosted>, plan: HostedPlan, event: &Event) {
    let hosted = cx.actors.hosted_mut();
    match *event {
        Event::CpusRun { host, process, memory, .. } if process.0 == plan.vm => {
            hosted.endings.remove(&host);
            // Memory 0 means that the machine boots. A machine that resumes or has migrated keeps its memory, and so
            // its manager.
            if memory == 0 {
                hosted.booted = Some(cx.now.after_micros(cx.dice.vms.length(plan.boot)));
            }
        }
        Event::MemoryReceived { process, from, .. } if process.0 == plan.vm => {
            hosted.endings.insert(from, Machine::Away);
        }
        Event::Told { host, process, result: Err(Refusal::AcquireIdLive), .. } if process == Some(Process(plan.vm)) => {
            hosted.endings.insert(host, Machine::Locked);
        }
        _ => {}
    }
}

/// Passes on to the manager on which host its machine is healthy. If there is no such host, the manager stops. Call
/// this after each step.
pub(crate) fn follow_machine(cx: &mut Context<'_, impl HasHosted>, plan: HostedPlan) {
    let home = cx.world.hosts().find(|host| machine_state(cx, plan, *host) == Machine::Healthy);
    network::set_home(cx, home);
}

/// Returns the state of the manager's machine on a host, as the agent there sees it.
fn machine_state(cx: &mut Context<'_, impl HasHosted>, plan: HostedPlan, host: Host) -> Machine {
    let manager_works = cx.actors.hosted_mut().booted.is_some_and(|at| at <= cx.now) && vdsm::host_runs(cx, host);
    match cx.actors.machines().state(host, plan.vm) {
        CopyState::Absent => cx.actors.hosted_mut().endings.get(&host).copied().unwrap_or(Machine::Lost),
        CopyState::Running | CopyState::Leaving if manager_works => Machine::Healthy,
        CopyState::Stopped { .. } | CopyState::Suspended | CopyState::Incoming => Machine::Paused,
        _ => Machine::Unhealthy,
    }
}

/// Runs one loop of an agent: it reads the blocks, decides, writes its own block, and starts or stops the machine.
/// Schedules the next loop. An agent that cannot work (see [`working_host_id`]) forgets its state, and begins again in
/// a later loop.
pub(crate) fn step(cx: &mut Context<'_, impl HasHosted>, entry: Entry, host: Host) {
    let (Some(plan), now) = (cx.case.scenario.hosted, cx.now) else { return };
    cx.schedule(entry, now.after_micros(PERIOD));
    // If the agent cannot work, it stays removed, and so forgets all that it knew.
    let agent = cx.actors.hosted_mut().agents.remove(&host);
    let Some(id) = working_host_id(cx, plan, host) else { return };
    let new = HostedAgent { began: now, state: AgentState::Down, since: now, score: 0, seen: BTreeMap::new() };
    let (mut agent, own) = (agent.unwrap_or(new), machine_state(cx, plan, host));
    let mut knowledge = cx.actors.hosted_mut().read_blocks(&mut agent, (host, id), own, now);
    if cx.actors.network_mut().is_cut(host) {
        knowledge.score = knowledge.score.saturating_sub(NETWORK_PENALTY);
    }
    if cx.actors.hosted_mut().booted.is_none() {
        // The installer starts the machine on its first host, whatever the scores are.
        (knowledge.may_start, knowledge.best_score) = (cx.case.scenario.vms[usize::from(plan.vm)].on == host.0, 0);
    }
    let state = rules::next_state(agent.state, knowledge);
    let has_no_score = matches!(state, AgentState::UnexpectedlyDown | AgentState::LocalMaintenance);
    let score = if has_no_score { 0 } else { knowledge.score };
    if (state, score) != (agent.state, agent.score) {
        // This only writes the change into the trace.
        let _ = cx.act(Action::Hosted { host, state, score });
    }
    let since = if state == agent.state { agent.since } else { now };
    let hosted = cx.actors.hosted_mut();
    hosted.agents.insert(host, HostedAgent { state, score, since, ..agent });
    hosted.blocks.insert(id, Block { written: now, score, machine: own });
    // The next loop sees whether this has worked.
    match state {
        AgentState::Starting => {
            hosted.endings.remove(&host);
            let _ = libvirt::create(cx, host, Process(plan.vm));
        }
        AgentState::Stop if rules::has_stopped(own, now.micros_since(since)) => {
            let _ = libvirt::shut_down(cx, host, Process(plan.vm));
        }
        _ => {}
    }
}

/// Returns the host id that numbers a host's block. `None`: the hosted engine's agent cannot work there. It needs a
/// running host agent (vdsm), a path to the blocks, and a host that has joined the lockspace of the blocks and that of
/// the machine's lease.
fn working_host_id(cx: &Context<'_, impl HasHosted>, plan: HostedPlan, host: Host) -> Option<HostId> {
    let (setup, index, own) = (&cx.case.setup, usize::from(host.0), usize::from(plan.lockspace));
    let of_lease = setup.vms[usize::from(plan.vm)].lease.map_or(own, |lease| setup.resource(lease).lockspace.0.into());
    let members = &cx.actors.clients().hosts[index].members;
    let works = vdsm::is_running(cx, host)
        && [own, of_lease].iter().all(|lockspace| members[*lockspace].state == Membership::In)
        && cx.run_sink.cut_since(host, setup.lockspaces[own].place.disk).is_none();
    works.then_some(setup.hosts[index].memberships[own].host_id)
}
