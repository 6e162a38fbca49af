//! Messages in agent.log and broker.log of oVirt's hosted engine, and the lines of `hosted-engine --vm-status`.
//!
//! The agents start and stop the manager's machine, by the scores that the *brokers* exchange on the storage.

use super::{Condition, Entry, Role, See, Source};

/// Creates the table's entry of a message. `patterns` recognise it, and `means` explains it. It counts as harmless
/// unless `problem` or `loss` marks it.
const fn log(id: &'static str, patterns: &'static [&'static str], means: &'static str) -> Entry {
    Entry::message(id, Source::Vdsm, patterns, means)
}

/// Creates the entry of a line that may belong to one host in `hosted-engine --vm-status`.
const fn row(id: &'static str, patterns: &'static [&'static str], means: &'static str) -> Entry {
    log(id, patterns, means).role(Role::Row)
}

const STORAGE: &str = "Look at the storage of the hosted engine on this host: vdsm.log, sanlock.log, multipath -ll.";
const DOWN_HERE: Entry = row("hosted-down-here", &[], "The engine's VM does not run[ on {host}]; another host has it.");

pub(super) static HOSTED: &[Entry] = &[
    // --- The state of hosts ---
    log(
        "hosted-global-maintenance",
        &[
            "Cluster is in GLOBAL MAINTENANCE mode",
            "Global maintenance detected",
            "Current state GlobalMaintenance | score {score#}",
            "state=GlobalMaintenance",
        ],
        "Global maintenance is on: no agent starts the engine while it is down, and none watches it.",
    )
    .problem()
    .advice("When the work on the engine is done, run `hosted-engine --set-maintenance --mode=none`."),
    log(
        "hosted-host",
        &["Host {host} (id: {id#}) status", "Host {id#} status"],
        "The lines below it are about host id {id}[, {host}].",
    )
    .role(Role::Heading),
    row(
        "hosted-down",
        &["Engine status vm down | {what*}", "Engine status {why*} vm down | {what*}"],
        "The engine is down[ on {host}], and no line shows it up on another host.",
    )
    .problem()
    .next("The agent with the best score starts it, except during global maintenance.")
    .unless(Condition::Seen(&["hosted-up", "hosted-unhealthy"]), &DOWN_HERE),
    row(
        "hosted-up",
        &[
            "Engine status vm up health good | detail Up",
            "Engine status health good vm up | detail Up",
            "Engine vm running on localhost",
            "Engine vm is running on host {host} (id {id#})",
            "VM is up on this host with healthy engine",
            "Current state EngineUp | score {score#}",
        ],
        "The engine runs[ on {host}].",
    ),
    row(
        "hosted-unhealthy",
        &[
            "Engine status vm up health bad | {what*}",
            "Engine status {why*} health bad vm up | {what*}",
            "Engine VM has bad health status, timeout in {left#} seconds",
            "bad health status: {what*}",
            "Current state EngineUpBadHealth | score {score#}",
            "state=EngineUpBadHealth",
        ],
        "The engine's VM exists[ on {host}], but the engine does not answer: it starts, hangs or is paused.",
    )
    .problem()
    .next("If that lasts 300 s[ ({left} s are left)], the agent ends the VM. After a start it waits 600 s.")
    .advice("Look at ovirt-engine inside the VM. If the VM is paused, look at the storage."),
    row(
        "hosted-down-unexpectedly",
        &[
            "Engine status vm down_unexpected | {what*}",
            "Engine status {why*} vm down_unexpected | {what*}",
            "Engine vm was unexpectedly shut down",
            "VM is unexpectedly down",
            "Score is 0 due to unexpected vm shutdown at {when*}",
            "Current state EngineUnexpectedlyDown | score {score#}",
            "state=EngineUnexpectedlyDown",
        ],
        "The engine's VM has ended[ on {host}], and the agent did not ask for that.",
    )
    .problem()
    .next("This host has a score of 0 for 560 s, so that another one starts the engine.")
    .advice(
        "/var/log/sanlock.log has `kill` if sanlock did it; /var/log/libvirt/qemu/HostedEngine.log has its last \
        messages.",
    )
    .with_links(&[See::Import]),
    row(
        "hosted-stale",
        &[
            "Engine status unknown stale-data",
            "Status up-to-date: False",
            "stopped: True",
            "stopped=True",
            "Current state AgentStopped | score {score#}",
            "state=AgentStopped",
        ],
        "The agent[ of {host}] does not report any more, so its other lines are old. The engine may still run there.",
    )
    .problem()
    .advice("Look at that host: `systemctl status ovirt-ha-agent ovirt-ha-broker`, and its storage."),
    row(
        "hosted-local-maintenance",
        &[
            "Local maintenance: True",
            "maintenance=True",
            "Local maintenance detected",
            "Score is 0 due to local maintenance mode",
            "Current state LocalMaintenance | score {score#}",
            "state=LocalMaintenance",
        ],
        "The host[ {host}] is in local maintenance: its agent does not start the engine, and leaves a running one \
         alone.",
    )
    .problem(),
    row(
        "hosted-no-score",
        &["Score: 0", "score=0", "Score is 0 due to {tries#} engine vm retry attempts"],
        "The host[ {host}] has a score of 0, so its agent does not start the engine. agent.log says why.",
    )
    .problem(),
    row(
        "hosted-score",
        &["Score: {score#}", "score={score#}"],
        "The host[ {host}] has a score of {score}. The best is 3400.",
    ),
    log(
        "hosted-details",
        &[
            "Host ID: {value#}",
            "Host timestamp: {value#}",
            "Hostname: {value}",
            "Local maintenance: False",
            "stopped: False",
            "Status up-to-date: True",
            "Extra metadata (valid at timestamp)",
            "crc32: {value}",
            "conf_on_shared_storage: {value}",
            "local_conf_timestamp: {value#}",
            "host-id={value#}",
            // An agent that has fallen silent leaves this behind, so it does not show that the manager runs.
            "state=EngineUp",
            "maintenance=False",
            "stopped=False",
            "conf_on_shared_storage={value}",
            "metadata_parse_version={value#}",
            "metadata_feature_version={value#}",
            "timestamp={value#} {day} {month} {date#} {time} {year#}",
            "vm_conf_refresh_time={value#} | {when*}",
        ],
        "This is a detail of what an agent has reported, as `hosted-engine --vm-status` prints it.",
    )
    .role(Role::Row),
    // --- agent.log ---
    row(
        "hosted-waits",
        &[
            "Engine down, local host does not have best score",
            "Engine vm is running on another host",
            "Engine vm may be running on another host",
            "Another host already took over",
            "Best remote host {other} (id: {number#}, score: {score#})",
            "Current state EngineDown | score {score#}",
            "state=EngineDown",
            "Current state EngineMaybeAway | score {score#}",
            "state=EngineMaybeAway",
            "Current state ReinitializeFSM | score {score#}",
            "state=ReinitializeFSM",
        ],
        "The agent[ of {host}] watches the other hosts, and does not start the engine now.",
    ),
    row(
        "hosted-starts",
        &[
            "Engine down and local host has best score {score#} attempting to start engine VM",
            "Engine VM started on localhost",
            "VM is powering up",
            "Current state EngineStart | score {score#}",
            "state=EngineStart",
            "Current state EngineStarting | score {score#}",
            "state=EngineStarting",
        ],
        "The agent[ of {host}] starts the engine's VM. The engine does not answer yet.",
    )
    .next("If its former host fell silent, the lease is free only {8N+W} after that host's last renewal."),
    log(
        "hosted-better-score",
        &["Host {host} (id {id#}) score is significantly better than local score, shutting down VM on this host"],
        "The agent stops the engine's VM, because {host} (host id {id}) has a score that is 800 or more better.",
    )
    .loss()
    .next("The guest gets 300 s to shut down. Then the agent with the best score starts the engine. No lease is lost.")
    .advice("The lines `Penalizing score` before it in agent.log say what this host lacks; most often the network."),
    log(
        "hosted-penalty",
        &["Penalizing score by {points#} due to {why*}"],
        "The agent lowers the score of this host by {points}, because of: {why}.",
    )
    .problem()
    .next("If another host's score is 800 or more better, the agent stops the engine's VM here."),
    row(
        "hosted-stops",
        &[
            "Shutting down vm using {what*}",
            "Engine VM stopped on localhost",
            "Engine VM is paused, forcefully stopping",
            "Waiting on shutdown to complete {waited#} of {limit#} seconds",
            "Current state EngineStop | score {score#}",
            "state=EngineStop",
            "Current state EngineForceStop | score {score#}",
            "state=EngineForceStop",
        ],
        "The agent[ of {host}] stops the engine's VM. The lines before it in agent.log say why.",
    )
    .problem(),
    log(
        "hosted-start-failed",
        &[
            "Failed to start engine VM | {why*}",
            "VM storage is already locked",
            "Engine status vm already_locked | {what*}",
        ],
        "This host did not start the engine's VM. Most often another host holds its lease.",
    )
    .problem()
    .advice("`hosted-engine --vm-status` shows whether it runs elsewhere. If not, vdsm.log has the reason.")
    .with_links(&[See::Disk]),
    // --- broker.log ---
    log(
        "hosted-storage",
        &[
            "Hosted-engine storage domain is in invalid state",
            "Failed to read metadata from {path}",
            "Failed to write metadata for host {id#} to {path}",
            "Failed to start monitoring domain | {what*}",
            "Can't connect vdsm storage | {what*}",
        ],
        "This host does not reach the storage of the hosted engine.",
    )
    .problem()
    .next("Its agent cannot report. If sanlock cannot renew there for {8N} either, it ends the engine's VM here.")
    .advice(STORAGE)
    .with_links(&[See::Tune]),
    log(
        "hosted-host-id",
        &[
            "Failed to initialize sanlock, the number of errors has exceeded the limit",
            "cannot get lock on host id {id#} | {why*}",
            "Failed to acquire the lock. Waiting | {what*}",
        ],
        "The broker has not joined the lockspace hosted-engine[ with host id {id}][: {why}].",
    )
    .problem()
    .next("Until it has, this host does not report, and does not start the engine.")
    .advice("/var/log/sanlock.log has the reason. Each host needs a host_id of its own in hosted-engine.conf.")
    .with_links(&[See::Disk]),
    log(
        "hosted-joined",
        &["Acquired lock on host id {id#}"],
        "The broker has joined the lockspace hosted-engine with host id {id}.",
    ),
    log(
        "hosted-network",
        &["Failed to verify network status | {count#} out of {total#}"],
        "The broker's test of the network has failed.",
    )
    .problem()
    .next("The score falls by up to 1600. If another host's is 800 or more better, the agent stops the engine here.")
    .advice("Check network_test in hosted-engine.conf, and the gateway or name server that it asks."),
    log(
        "hosted-service-failed",
        &[
            "Trying to restart agent",
            "Trying to restart the broker",
            "Failed to start necessary monitors",
            "Failed initializing the broker | {why*}",
        ],
        "The agent or the broker of this host has failed, and starts again. A manager that runs is not affected.",
    )
    .problem()
    .advice("The first error in broker.log has the reason; most often it is the storage."),
];
