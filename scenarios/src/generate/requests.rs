//! Draws the requests of scripted clients and of administrators.
//!
//! A *session* is the life of one scripted client. It mostly follows the order of acquire, use and release, and
//! sometimes breaks it. Requests are repeated and their values come from short lists, so that equal ones meet.

use super::Author;
use super::cluster::{Host, Resource};
use super::dice::SECOND;
use super::draft::Table;
use super::focus::Focus;
use super::mishaps::When;

impl Author<'_> {
    /// Adds the events of one scripted client.
    pub(super) fn add_session(&mut self) {
        let (dice, cluster) = (self.dice, self.cluster);
        // Sessions should meet, on one host and on one resource.
        let host = if dice.one_in(3) { &cluster.hosts[0] } else { dice.among(&cluster.hosts) };
        let mut resource = if dice.one_in(2) { &cluster.resources[0] } else { dice.among(&cluster.resources) };
        let sessions = self.draft.0.iter().filter(|table| table.get("do") == Some("\"spawn\"")).count() as u64;
        let process = cluster.processes + sessions;
        let mut when = When::first("join", host).later(dice.pick(&[0, 0, SECOND, host.n(), 3 * host.n()]));
        self.add(when.on(host, "spawn").with("process", process));

        let mut holds = false;
        for _ in 0..dice.between(2, 7) {
            when = when.later(self.draw_pause(host));
            let verb = dice.word(match (self.focus, holds) {
                _ if dice.one_in(10) => "acquire-on acquire-on release convert set-lvb get-lvb rename inquire",
                (Focus::Messages, false) => "listen listen end-event acquire acquire-on killpath restrict",
                (Focus::Fencing | Focus::Takeover, false) => "acquire-on acquire-on killpath restrict",
                (Focus::Fencing | Focus::Takeover | Focus::Messages, true) => {
                    "another another convert killpath restrict listen inquire hang-up"
                }
                (_, false) => "acquire-on acquire-on acquire-on acquire-on acquire-on acquire",
                (_, true) => {
                    "release release release convert convert convert set-lvb set-lvb set-lvb get-lvb get-lvb inquire \
                     inquire another another rename exit exit hang-up garbage"
                }
            });
            if verb == "another" {
                resource = dice.among(&cluster.resources);
            }
            let verb = if verb == "another" { "acquire-on" } else { verb };
            let event = self.client_request(when, host, process, verb, resource);
            self.add_once_or_twice(event, when, host);
            holds = verb.starts_with("acquire") || holds && !matches!(verb, "release" | "rename");
            if matches!(verb, "exit" | "hang-up") {
                break;
            }
        }
    }

    /// Draws the pause before a request: mostly long enough for the answer to the last one.
    fn draw_pause(&self, host: &Host) -> u64 {
        let answered = 10 * self.cluster.latency;
        self.dice.pick(&[1 + self.cluster.few_ios(self.dice), answered, answered, answered, answered + host.n()])
    }

    /// Adds an event that happens at `when`, and sometimes the same event again.
    pub(super) fn add_once_or_twice(&mut self, event: Table, when: When, host: &Host) {
        self.add(event.clone());
        if self.dice.one_in(8) {
            let pause = self.dice.pick(&[self.draw_pause(host), self.dice.near(&[2 * host.n(), 6 * host.n()])]);
            self.add(event.time("at", when.at + pause));
        }
    }

    pub(super) fn client_request(
        &mut self,
        when: When,
        host: &Host,
        process: u64,
        verb: &str,
        resource: &Resource,
    ) -> Table {
        let (dice, cluster) = (self.dice, self.cluster);
        let event = when.on(host, verb).with("process", process);
        let about = event.clone().text("resource", cluster.resource_key(resource));
        match verb {
            "acquire-on" => {
                let persistent = dice.one_in(5);
                self.orphans |= persistent;
                let highest = cluster.highest_id();
                let num_hosts =
                    dice.rarely(8, &[highest, highest + 1, cluster.max_id, cluster.max_id + 1, highest - 1]);
                // The host with the highest id could then never get the lease again.
                self.heals &= num_hosts.is_none_or(|number| number >= highest);
                about
                    .maybe_text("mode", dice.rarely(2, &["shared", "shared", "exclusive"]))
                    .maybe_text("orphan", dice.rarely(4, &["adopted", "adopted", "only", "refused"]))
                    .flag("nowait", dice.one_in(4))
                    .flag("lvb", dice.one_in(2))
                    .flag("persistent", persistent)
                    .flag("as_known", dice.one_in(8))
                    .maybe("lver", dice.rarely(6, &[0, 1, 1, 2]).map(|later| resource.version + later))
                    .maybe("num_hosts", num_hosts)
            }
            "acquire" | "release" | "get-lvb" => about,
            "convert" => about.text("mode", dice.word("shared exclusive")).flag("nowait", dice.one_in(3)),
            "set-lvb" => about.with("value", dice.pick(&[0, 1, 1, 2, 256, i64::MAX])),
            "rename" => {
                let keeps_name = resource.name.len() < 48 && dice.one_in(2);
                // No client asks for the lease under its new name.
                self.heals &= keeps_name;
                about.text("name", if keeps_name { resource.name } else { dice.word("R renamed") })
            }
            "killpath" => event.text("program", dice.word("pauses releases nothing")),
            "restrict" => event.flag("kill", dice.one_in(2)).flag("term", dice.one_in(2)),
            "listen" => event.maybe_text("lockspace", self.draw_lockspace()),
            "end-event" => {
                let lockspace = dice.pick(&cluster.lockspaces);
                when.event().text("do", format_args!("{}.{process} end-event {lockspace}", host.label))
            }
            _ => event,
        }
    }

    /// Adds a few requests of the administrator of one host.
    pub(super) fn add_administration(&mut self) {
        let (dice, cluster) = (self.dice, self.cluster);
        let host = dice.among(&cluster.hosts);
        let moments = match self.focus {
            Focus::Membership | Focus::OneHostId => "up up join join left killing",
            _ if cluster.indices > 0 => "join",
            _ => "join join grant renewal",
        };
        let mut when = self.draw_moment(dice.word(moments), host);
        for _ in 0..dice.between(1, 4) {
            let verb = dice.word(match self.focus {
                Focus::Index => "index",
                Focus::Messages => "set-event set-event set-event clear request request examine",
                Focus::Membership | Focus::OneHostId => {
                    "join join leave leave-unused inquire-lockspace inquire-lockspace config join-as hosts read"
                }
                _ => "request request examine owners owners hosts read config leave leave-unused join set-event",
            });
            let event = self.administrator_request(when, host, verb);
            self.add_once_or_twice(event, when, host);
            when = when.later(self.draw_pause(host));
        }
    }

    pub(super) fn administrator_request(&mut self, when: When, host: &Host, verb: &str) -> Table {
        let (dice, cluster) = (self.dice, self.cluster);
        let (resource, other) = (dice.among(&cluster.resources), dice.among(&cluster.hosts));
        let (lockspace, other_id) = (cluster.lockspaces[resource.lockspace], other.ids[resource.lockspace]);
        let in_lockspace =
            |when: When| when.on(host, verb).maybe_text("lockspace", cluster.lockspace_key(resource.lockspace));
        let event = in_lockspace(when);
        // The requests that have no keys of their own are written as in a trace.
        let line = |request: String| when.event().text("do", format_args!("{} agent {request}", host.label));
        match verb {
            "inquire-lockspace" => event.flag("wait", dice.one_in(2)),
            "config" => {
                let (setting, undone) = dice.pick(&[("used", "unused"), ("used-by-orphans", "unused-by-orphans")]);
                let end = in_lockspace(when.later(cluster.any_time(dice, host)));
                // If this request is lost, a removal of the lockspace waits for ever.
                self.heals = false;
                self.add(end.text("setting", undone));
                event.text("setting", setting)
            }
            // The host's own values, so that no host id and no area gets a second user (assumptions A8 and A9).
            "join-as" => event.with("id", host.ids[resource.lockspace]),
            "request" => when
                .on(host, verb)
                .text("resource", cluster.resource_key(resource))
                .maybe("lver", dice.rarely(2, &[1, 2, 2, 3]).map(|later| resource.version + later))
                .text("force", dice.word("kill ask none")),
            "set-event" => event
                .text("to", cluster.other_than(dice, host).label)
                .with("event", dice.pick(&[1, 1, 2]))
                .maybe("data", dice.rarely(2, &[0, 1, 2]))
                .maybe("generation", dice.rarely(3, &[1, 1, 2]))
                .flag("current", dice.one_in(4))
                .flag("replace", dice.one_in(3))
                .flag("all", dice.one_in(5)),
            "clear" => line(format!("set-event {lockspace} {other_id} 0 1 0 {}", dice.word("clear-host clear-event"))),
            "hosts" => line(format!("hosts {lockspace}")),
            "owners" => line(format!("owners {lockspace} {}", resource.name)),
            "read" => line(format!("read {lockspace} {other_id}")),
            "index" => {
                let operation = dice.word("create create create delete delete lookup add remove rebuild");
                let event = when.on(host, verb).with("index", dice.between(1, cluster.indices));
                let offset = dice.rarely(8, &[0, cluster.sizes.1]);
                event.text("operation", operation).text("name", dice.word("V1 V1 V2 V V10")).maybe("offset", offset)
            }
            _ => event,
        }
    }
}
