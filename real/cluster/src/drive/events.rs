//! Carries out the events of a trial on emulated hosts.

use super::jobs::Job;
use super::{Driver, Due, guest_of};
use crate::rack::{ARRAY, Ticket};
use model::action::Part;
use model::lvm::{LvmCommand, LvmVerb};
use model::setup::{Host, ResourceIx};
use scenarios::{Command, Fault, LvmOrder, Moment, ScriptedEvent};

/// A process that holds a plain lease, or asks for one.
pub(super) struct Client {
    /// Its name in the guest, which is new for each request.
    pub(super) name: String,
    pub(super) resource: ResourceIx,
    /// The command that asks.
    pub(super) ticket: Ticket,
}

/// Returns the command that sends a signal to one of the three daemons.
fn signal(name: &str, daemon: &str) -> String {
    let file = if daemon == "lvmlockd" { "lvmlockd".to_owned() } else { format!("{daemon}/{daemon}") };
    format!("kill -{name} $(</run/{file}.pid)")
}

impl Driver<'_> {
    pub(super) fn on_due(&mut self, due: Due) -> Result<(), String> {
        match due {
            Due::Event(index) => {
                let event = &self.trial.scenario.script[index];
                let happens_once = matches!(
                    event.command,
                    Command::Fault(Fault::KeysForgotten) | Command::Lvm(LvmOrder::EnableGlobalLock(_))
                );
                let hosts: Vec<_> = match event.host.filter(|_| event.command != Command::Fault(Fault::CutAll)) {
                    Some(host) => vec![Host(host)],
                    None => self.all_hosts().take(if happens_once { 1 } else { usize::MAX }).collect(),
                };
                hosts.into_iter().try_for_each(|host| self.on_event(index, event, host))?;
            }
            Due::Deadline(aim) => self.on_deadline(aim)?,
            Due::PowerOn(host) => self.power_on(host)?,
            Due::Mend(host, mut storages) => {
                let now = self.rack.now();
                storages.retain(|storage| self.state(host).cut_until.get(storage).is_none_or(|end| *end <= now));
                self.set_cut(host, &storages, false);
            }
            Due::Services(host, script, jobs) => {
                self.change_services(host, &script);
                self.state(host).jobs.extend(jobs);
            }
            Due::Job(host, job) => self.queue(host, job),
        }
        Ok(())
    }

    fn on_event(&mut self, index: usize, event: &ScriptedEvent, host: Host) -> Result<(), String> {
        let (lasts, scenario) = (event.lasts.map(|lasts| lasts.low), &self.trial.scenario);
        let storages =
            |only: Option<u8>| (0..scenario.storages.len() as u8).filter(move |it| only.is_none_or(|only| only == *it));
        if let Some((_, procedure)) = scenario.lvm.procedures.iter().find(|(it, _)| *it == index) {
            self.queue_procedure(host, procedure, event);
            return Ok(());
        }
        match event.command {
            Command::Cut(_, only) => self.cut(host, storages(only).collect(), lasts),
            Command::Fault(Fault::CutAll) => self.cut(host, storages(None).collect(), lasts),
            Command::Mend => self.set_cut(host, &storages(None).collect::<Vec<_>>(), false),
            Command::Fault(Fault::KeysForgotten) => drop(self.rack.send(ARRAY, "forget-keys")),
            Command::PowerOn => self.power_on(host)?,
            _ if !self.state(host).is_on => {}
            Command::PowerLoss => {
                self.rack.note(guest_of(host), "loses power");
                self.on_down(host, false, lasts)?;
            }
            Command::KillDaemon => self.kill(host, "sanlock", lasts),
            Command::StartDaemon => self.change_services(host, "systemctl start sanlock"),
            Command::KillWdmd => self.kill(host, "wdmd", None),
            Command::Fault(Fault::LvmlockdKill) => self.kill(host, "lvmlockd", lasts),
            Command::Stall(Part::Daemon) | Command::Fault(Fault::DaemonStall) => self.stall(host, "sanlock", lasts),
            Command::Stall(_) | Command::Fault(Fault::WdmdStall) => self.stall(host, "wdmd", lasts),
            Command::Fault(Fault::LvmlockdStall) => self.stall(host, "lvmlockd", lasts),
            Command::Resume(Part::Daemon) => self.change_services(host, &signal("CONT", "sanlock")),
            Command::Resume(_) => self.change_services(host, &signal("CONT", "wdmd")),
            Command::Fault(Fault::ServicesReset) => self.reset_services(host, lasts.unwrap_or_default()),
            Command::Lvm(order) => self.queue_order(host, order, lasts),
            // A real client exists only from its request on.
            Command::Spawn(_) => {}
            Command::Acquire(process, resource) => self.acquire(host, process, ResourceIx(resource)),
            Command::Release(process, _) => self.end_client(host, process, true),
            Command::Exit(process) => self.end_client(host, process, false),
            _ => return Err(format!("emulated hosts cannot reproduce `{}`", event.word)),
        }
        Ok(())
    }

    fn power_on(&mut self, host: Host) -> Result<(), String> {
        if self.state(host).is_on {
            return Ok(());
        }
        if !self.state(host).has_guest {
            self.start_guest(host)?;
        }
        self.rack.note(guest_of(host), "is switched on");
        self.rack.is_needed[guest_of(host)] = true;
        let looks_at = self.rack.now() + self.trial.scenario.workload.rejoin.low;
        let state = self.state(host);
        (state.is_on, state.looks_at) = (true, looks_at);
        self.reach(Moment::Up, host);
        Ok(())
    }

    /// Cuts paths. As in the simulator, each stays cut until the last of its cuts has ended.
    fn cut(&mut self, host: Host, storages: Vec<u8>, lasts: Option<u64>) {
        let end = lasts.map_or(u64::MAX, |lasts| self.rack.now() + lasts);
        for &storage in &storages {
            let was_cut = self.rack.switch.is_cut(guest_of(host), storage);
            let until = self.state(host).cut_until.entry(storage).or_default();
            *until = if was_cut { end.max(*until) } else { end };
            if !was_cut {
                self.set_cut(host, &[storage], true);
            }
        }
        self.after(lasts, Due::Mend(host, storages));
    }

    fn set_cut(&mut self, host: Host, storages: &[u8], is_cut: bool) {
        for storage in storages {
            self.rack.switch.set_cut(guest_of(host), *storage, is_cut);
            let (name, verb) =
                (&self.trial.scenario.storages[usize::from(*storage)].name, if is_cut { "cut" } else { "mended" });
            self.rack.note(guest_of(host), &format!("both paths to {name} are {verb}"));
        }
    }

    fn kill(&mut self, host: Host, daemon: &str, lasts: Option<u64>) {
        self.change_services(host, &signal("KILL", daemon));
        self.after(lasts, Due::Services(host, format!("systemctl start {daemon}"), Vec::new()));
    }

    fn stall(&mut self, host: Host, daemon: &str, lasts: Option<u64>) {
        self.change_services(host, &signal("STOP", daemon));
        self.after(lasts, Due::Services(host, signal("CONT", daemon), Vec::new()));
    }

    fn reset_services(&mut self, host: Host, lasts: u64) {
        self.change_services(host, &["lvmlockd", "sanlock", "wdmd"].map(|daemon| signal("KILL", daemon)).join("; "));
        let groups = self.trial.setup.lvm.groups.iter();
        let starts = groups.map(|it| LvmCommand { verb: LvmVerb::usual_start(it.persist), lock: it.metadata });
        let starts = starts.map(|command| Job::Lvm(command, None)).collect();
        let script = "rm -f /dev/shm/wdmd; systemctl start wdmd sanlock lvmlockd".to_owned();
        self.after(Some(lasts), Due::Services(host, script, starts));
    }

    fn change_services(&mut self, host: Host, script: &str) {
        let (ticket, now) = (self.rack.send(guest_of(host), script), self.rack.now());
        let (rejoin, is_plain) = (self.trial.scenario.workload.rejoin.low, self.follower.is_plain());
        let state = self.state(host);
        state.services.insert(ticket, now);
        state.joined.clear();
        state.is_disturbed = true;
        if is_plain {
            state.looks_at = now + rejoin;
        }
    }

    fn acquire(&mut self, host: Host, process: u16, resource: ResourceIx) {
        if !self.state(host).clients.contains_key(&process) {
            let name = format!("client{process}-{}", self.rack.now() / 1000);
            let ticket = self.rack.send(guest_of(host), &self.commands.acquire(&name, resource));
            self.state(host).clients.insert(process, Client { name, resource, ticket });
        }
    }

    /// Ends a process. With `releases`, only one that holds its lease, and after a release.
    fn end_client(&mut self, host: Host, process: u16, releases: bool) {
        let Some(Client { name, resource, .. }) = self.hosts[usize::from(host.0)].clients.get(&process) else { return };
        let (resource, id) = (*resource, format!("$(</run/lab/{name}.pid)"));
        if !releases {
            self.rack.send(guest_of(host), &format!("kill -KILL {id}"));
        } else if self.follower.mode(host, resource).is_some() {
            // As in the simulator, a client no longer uses the lease when it asks for the release.
            let release = format!("sanlock client release -r {} -p {id}", self.commands.lease(resource));
            let script = format!("kill $(</run/lab/{name}.writer); echo ends {name} >&3; {release}; kill {id}");
            self.rack.send(guest_of(host), &script);
        }
    }

    pub(super) fn after(&mut self, lasts: Option<u64>, due: Due) {
        if let Some(lasts) = lasts {
            self.schedule(self.rack.now() + lasts, due);
        }
    }
}
