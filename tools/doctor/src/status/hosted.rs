//! Describes and checks the output of `hosted-engine --vm-status`: whether oVirt's manager runs, and whether an agent
//! would start it.

use crate::findings::Finding;
use inputs::status::hosted::{Agent, Agents, Manager};
use lease_core::printable::shown;

/// The place of the findings about all hosts together.
const ALL: &str = "the hosted engine";

fn label(agent: &Agent) -> String {
    match agent.name.as_str() {
        "" => format!("host id {}", agent.host_id),
        name => format!("{} (host id {})", shown(name), agent.host_id),
    }
}

fn labels(agents: &[&Agent]) -> String {
    agents.iter().map(|agent| label(agent)).collect::<Vec<_>>().join(" and ")
}

/// Returns the manager's machine on a host, as far as its agent can be believed.
fn manager(agent: &Agent) -> Manager {
    if agent.is_stale { Manager::Unknown } else { agent.manager }
}

/// Returns a line for each agent.
pub(super) fn lines(hosted: &Agents) -> Vec<String> {
    let line = |agent: &Agent| {
        let manager = match manager(agent) {
            Manager::Healthy => "the engine runs here",
            Manager::Unhealthy => "the engine runs here, but does not answer",
            Manager::Changing => "the engine is starting, stopping or migrating here",
            Manager::Paused => "the engine is paused here",
            Manager::Locked => "the engine did not start here, because another host holds its lease",
            Manager::Down => "the engine does not run here",
            _ => "it is not known whether the engine runs here",
        };
        let state = agent.state.as_ref().map_or(String::new(), |state| format!(", state {}", shown(state)));
        let score = agent.score.map_or(String::new(), |score| format!(", score {score}"));
        format!("{}: {manager}{state}{score}", label(agent))
    };
    hosted.agents.iter().map(line).collect()
}

/// Returns the findings about the manager and its agents.
pub(super) fn check(hosted: &Agents) -> Vec<Finding> {
    // A file may have the output several times. The last word of each agent counts.
    let all = &hosted.agents;
    let is_last = |(at, agent): &(usize, &Agent)| all[at + 1..].iter().all(|later| label(later) != label(agent));
    let agents = all.iter().enumerate().filter(is_last).map(|(_, agent)| agent).collect::<Vec<_>>();
    let with = |states: &[Manager]| {
        agents.iter().copied().filter(|agent| states.contains(&manager(agent))).collect::<Vec<_>>()
    };
    let mut found = agents.iter().copied().filter_map(check_agent).collect::<Vec<_>>();
    let running = with(&[Manager::Healthy, Manager::Unhealthy]);
    let (paused, changing) = (with(&[Manager::Paused]), with(&[Manager::Changing]));
    let unknown = with(&[Manager::Unknown]);
    let mut is_down = false;
    match &running[..] {
        [_, _, ..] => {
            let what = format!("the engine runs on {}: two copies may write to one disk", labels(&running));
            let advice = "ask again, because a migration can look so for a moment; `virsh -r list` on each host tells";
            found.push(Finding::wrong("hosted-twice", ALL, what).advise(advice));
        }
        [one] if one.manager == Manager::Unhealthy => {
            let what = format!("the engine's VM runs on {}, but the engine in it does not answer", label(one));
            let advice = "that is usual for some minutes after a start; otherwise look at ovirt-engine in the VM";
            found.push(Finding::wrong("hosted-unhealthy", ALL, what).advise(advice));
        }
        [_] => {}
        [] if !changing.is_empty() => {
            let what = format!("the engine is starting, stopping or migrating on {}", labels(&changing));
            found.push(Finding::open("hosted-changing", ALL, what).advise("ask again in a few minutes"));
        }
        [] if !paused.is_empty() => {
            let what = format!("the engine's VM is paused on {}", labels(&paused));
            found.push(
                Finding::wrong("hosted-paused", ALL, what)
                    .advise("vdsm.log there says why; most often the storage has failed"),
            );
        }
        [] if with(&[Manager::Down, Manager::Locked]).is_empty() || unknown.iter().any(|agent| !agent.is_stale) => {
            found.push(Finding::open("hosted-unknown", ALL, "the agents do not tell whether the engine runs"));
        }
        [] => {
            is_down = true;
            found.push(down(&agents, &unknown, hosted.global_maintenance));
        }
    }
    if hosted.global_maintenance && !is_down {
        let what = "global maintenance is on, so no agent starts the engine after a failure";
        found.push(
            Finding::note("hosted-maintenance", ALL, what).shown_by("leaselab simulate hosted-maintenance-forgotten"),
        );
    }
    found
}

/// Reports a manager that runs on no host whose agent reports. `unknown` are the other agents.
fn down(agents: &[&Agent], unknown: &[&Agent], global_maintenance: bool) -> Finding {
    let is_locked = agents.iter().any(|agent| manager(agent) == Manager::Locked);
    let state = match unknown {
        [] if is_locked => "no agent sees the engine run, but another host holds its lease".to_owned(),
        [] => "the engine is down".to_owned(),
        _ => format!("the engine is down, unless it runs on {}", labels(unknown)),
    };
    let may_start =
        |agent: &&Agent| !agent.is_stale && !agent.is_stopped && !agent.in_maintenance && agent.score != Some(0);
    if global_maintenance {
        let what = format!("{state}, and no agent starts it during global maintenance");
        let advice =
            "if the work on the engine is finished, end the maintenance: hosted-engine --set-maintenance --mode=none";
        let finding = Finding::wrong("hosted-down-in-maintenance", ALL, what).advise(advice);
        finding.shown_by("leaselab simulate hosted-maintenance-forgotten")
    } else if agents.iter().any(may_start) {
        let advice = "an agent with the best score should start it within minutes; if none does, agent.log says why";
        Finding::wrong("hosted-down", ALL, state).advise(advice)
    } else {
        let what =
            format!("{state}, and no agent starts it now: each is silent, in local maintenance, or has the score 0");
        Finding::wrong("hosted-down", ALL, what).advise("agent.log on each host says why")
    }
}

/// Reports an agent that would not start the manager.
fn check_agent(agent: &Agent) -> Option<Finding> {
    let place = format!("the agent on {}", label(agent));
    Some(if agent.is_stopped {
        Finding::note("agent-stopped", place, "it was stopped, so this host does not start the engine")
    } else if agent.is_stale {
        let what =
            "its status is not up to date: the host is off, its agent or broker does not run, or it has no storage";
        Finding::open("agent-stale", place, what)
            .advise("`sanlock client gets -h 1` shows whether the host renews its lease")
    } else if agent.in_maintenance {
        Finding::note("agent-maintenance", place, "the host is in local maintenance, so it does not start the engine")
    } else if agent.score == Some(0) {
        Finding::note("agent-score", place, "its score is 0, so it does not start the engine")
            .advise("agent.log says why")
    } else {
        return None;
    })
}
