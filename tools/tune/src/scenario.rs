//! Writes the advice as scenarios: the one for the user's gate, and those with which `tune` tests the advice.

use crate::answer::{Answer, Outages};
use crate::formulas::{Queue, Setting};
use crate::multipath::Retries;
use crate::statement::{ENGINE, NO_GROUP_REPAIR, NO_MANAGER, Statement};
use crate::wait::{Knob, Wait};
use model::setup::HOSTS_MAX;
use scenarios::delays::PathTimers;
use scenarios::{Mount, Product, ProfileName};
use std::fmt::Write as _;

/// The number of hosts if the user has stated none.
pub const USUAL_HOSTS: usize = 3;
/// The most hosts that `tune` simulates itself.
const FEW_HOSTS: usize = 8;
/// The seconds that hosts need, apart from their join, to boot and to start their VMs or to activate their volumes.
const START_UP: f64 = 50.0;
/// The further seconds until a hosted engine has booted and has started the other VMs.
const ENGINE_BOOT: f64 = 180.0;
/// The default of `StorageDomainFailureTimeoutInMinutes` in oVirt's manager.
const USUAL_DOMAIN_FAILURE_MINUTES: f64 = 5.0;
/// The shortest length of the outage that no setting survives, in seconds.
const LONG_OUTAGE: f64 = 400.0;
const CONTESTED_VOLUME: &str = "\n[[volume_group]]\n\n[[volume]]\non = \"A\"\nstandby = [\"B\"]\n";

/// Today's and the recommended settings, and an outage that the latter survive.
#[derive(Clone, Copy, PartialEq, Debug)]
#[non_exhaustive]
pub struct Trial {
    /// The length of the outage, without the time to reconnect that a statement adds.
    pub seconds: f64,
    /// Today's timeouts and wait.
    pub today: (Setting, Wait),
    /// The recommended ones.
    pub advised: (Setting, Wait),
    /// The longest outage that hosts may see, in seconds. It is longer than the trial's if a loss is accepted.
    longest: f64,
    pub(crate) hosts: usize,
    /// See [`Answer::watchdog_to_set`].
    pub(crate) watchdog_to_set: Option<u32>,
    statement: Option<Statement>,
    is_for_lvm: bool,
}

impl Trial {
    pub(crate) fn queue(&self) -> Queue {
        Queue::new(PathTimers::USUAL, self.is_for_lvm)
    }

    /// Takes the outage that has decided, or else the longest that the recommendation survives. `own` is the user's
    /// `no_path_retry`; without it, today's is taken to fit. `None`: there is no recommendation.
    pub fn of(answer: &Answer, outages: &Outages, own: Option<Retries>) -> Option<Trial> {
        answer.recommended?;
        let (today, advised, statement) = (answer.today(), answer.chosen_row().setting, answer.statement);
        let usual = statement.map_or(Wait::of_multipath(&today, answer.is_for_lvm), |stated| stated.usual_wait(&today));
        let known = outages.advice(answer.current.seconds).and_then(|advice| advice.survived?.most());
        let seen = known.unwrap_or(f64::INFINITY).ceil().min(advised.covers());
        let seconds = match statement {
            // On NFS, hosts see outages of many lengths for the same time, and the stated one is meant.
            Some(_) if answer.reconnect > 0.0 && known.is_some_and(|known| known <= seen) => seen - answer.reconnect,
            Some(stated) => stated.outage_within(seen),
            None => seen,
        };
        Some(Trial {
            seconds: seconds.max(1.0),
            today: (today, own.map_or(usual, |own| Wait::Multipath(own.in_scenario()))),
            advised: (
                advised,
                statement
                    .map_or(Wait::of_multipath(&advised, answer.is_for_lvm), |stated| stated.fitting_wait(&advised)),
            ),
            longest: outages.longest_known().unwrap_or(f64::INFINITY),
            hosts: statement.map_or(USUAL_HOSTS, |stated| stated.site.hosts),
            watchdog_to_set: answer.watchdog_to_set,
            statement,
            is_for_lvm: answer.is_for_lvm,
        })
    }

    /// Returns the trial for so many hosts, as far as a scenario with a failover can have them.
    pub fn with_hosts(self, hosts: usize) -> Trial {
        Trial { hosts: hosts.clamp(2, HOSTS_MAX), ..self }
    }

    /// Returns the trial with no more hosts than are worth the time of many runs. Each renews its own lease.
    pub fn with_few_hosts(self) -> Trial {
        self.with_hosts(self.hosts.min(FEW_HOSTS))
    }

    /// Returns the profile of the cluster's sanlock.
    pub(crate) fn profile(&self) -> ProfileName {
        self.statement.map_or(ProfileName::Sanlock385, |stated| stated.site.profile)
    }

    /// Returns the length of the outage as a host may see it, in seconds.
    #[doc(hidden)]
    pub fn seen(&self) -> f64 {
        self.seconds + self.statement.map_or(0.0, |stated| stated.reconnect_seconds(self.seconds))
    }

    /// Whether the advised wait, with today's value of this setting, can reset a host, or fails I/O in an outage that
    /// the leases survive.
    pub(crate) fn is_wait_harmful_without(&self, knob: Knob) -> bool {
        let wait = match (knob, self.today.1, self.advised.1) {
            (Knob::Retries, today, _) => today,
            (Knob::Timeo, Wait::Nfs(old), Wait::Nfs(new)) => Wait::Nfs(Mount::soft(old.timeo, new.retrans)),
            (Knob::Retrans, Wait::Nfs(old), Wait::Nfs(new)) => Wait::Nfs(Mount::soft(new.timeo, old.retrans)),
            _ => return false,
        };
        let (timeouts, advised) = self.advised;
        let can_reset = match wait {
            Wait::Multipath(retries) => !retries.fits(&timeouts, self.queue()),
            Wait::Nfs(_) => wait.longest_seconds() > timeouts.longest_queue(),
        };
        let survived = self.longest.min(timeouts.survives()).max(self.seen());
        can_reset || wait.seconds() < survived.min(advised.seconds())
    }

    /// Returns for how many minutes oVirt's manager must bear a host that cannot read its storage. `None`: its default
    /// is enough.
    pub(crate) fn domain_failure_minutes(&self) -> Option<f64> {
        // A host reports a working storage only after its next check.
        let minutes = ((self.seen() + 30.0) / 60.0).ceil();
        (minutes > USUAL_DOMAIN_FAILURE_MINUTES).then_some(minutes)
    }

    /// Returns each of the `settings` as `--set` takes it.
    pub(crate) fn choices_of(&self, (setting, wait): (Setting, Wait)) -> Vec<(Knob, String)> {
        let key = if self.is_for_lvm { "sanlock-timeout" } else { "io_timeout" };
        [vec![(Knob::IoTimeout, format!("{key}={}", setting.io_timeout))], wait.choices()].concat()
    }

    /// Returns today's and the recommended settings as `--set` takes them.
    pub fn choices(&self) -> [String; 2] {
        let mut both = [self.today, self.advised].map(|settings| self.choices_of(settings));
        if both[0].iter().any(|choice| choice.0 == Knob::Soft && both[1].contains(choice)) {
            both.iter_mut().for_each(|choices| choices.retain(|(knob, _)| *knob != Knob::Soft));
        }
        let [today, advised] =
            both.map(|choices| choices.into_iter().map(|(_, text)| text).collect::<Vec<_>>().join(","));
        let (old, new) = (self.today.0.watchdog, self.advised.0.watchdog);
        if old == new {
            [today, advised]
        } else {
            [format!("{today},watchdog={old}"), format!("{advised},watchdog={new}")]
        }
    }

    /// Returns the text of the file for the gate. It has the outage, and later one that outlasts the leases of the last
    /// host.
    pub fn text(&self) -> String {
        let (first, spread, slower) = (self.first_fault(), self.spread(), self.slower());
        let second = first + 3.0 * spread + self.seen() + 30.0;
        let long = (slower.lost_after() + slower.watchdog + 60.0).max(LONG_OUTAGE);
        let last = default_label(self.hosts - 1);
        // A volume does not pause, so `restart_within` has no counterpart there.
        let never = match self.is_for_lvm && self.outlasts_outage() {
            true => {
                format!("never = [\"kill\", \"reset\", \"failed-write\"]\nfailed_writes_allowed_on = [\"{last}\"]\n")
            }
            false => "never = [\"kill\", \"reset\"]\n".to_owned(),
        };
        let rest = format!(
            "{}{}\
             # No setting survives this outage. The host loses its leases, but must not be reset, as it is if I/O \
             waits too long.\n\
             [[event]]\nat = \"{second}s..{end}s\"\nhost = \"{last}\"\ndo = \"cut\"\nlasts = \"{long}s\"\n\n\
             [expect]\n{never}kills_allowed_on = [\"{last}\"]\n",
            self.clients(Aim::Gate),
            self.outage(),
            end = second + spread,
        );
        self.file(second + spread, &rest)
    }

    /// Returns a scenario with the outage alone, which lasts until each failover is over.
    pub fn text_of_outage(&self) -> String {
        let duration = self.first_fault() + self.spread() + self.seen() + self.failover();
        let rest = format!("{}{}[expect]\nnever = [\"kill\", \"reset\"]\n", self.clients(Aim::Outage), self.outage());
        self.file(duration, &rest)
    }

    /// Returns a scenario in which the first host loses power. Another host must take its VM or its volume over.
    pub(crate) fn text_of_host_loss(&self) -> String {
        let (first, last) = (self.first_fault(), self.first_fault() + self.spread());
        let rest = format!(
            "{}[[event]]\nat = \"{first}s..{last}s\"\nhost = \"A\"\ndo = \"power-loss\"\n\n\
             [expect]\nnever = [\"kill\", \"reset\"]\nmax_downtime = \"1h\"\n",
            self.clients(Aim::Takeover)
        );
        self.file(last + self.failover(), &rest)
    }

    /// Returns a scenario in which host B joins, and at once asks for the lease of A. A join takes as long as the time
    /// between two renewals. So B asks just after a renewal of A, when A is silent for the longest time.
    pub fn text_of_join(&self) -> String {
        let event = |of: &str, at: &str, verb: &str| {
            format!(
                "[[event]]\nafter = \"renewal\"\nof = \"{of}\"\nat = \"{at}\"\nhost = \"{of}\"\ndo = \"{verb}\"\n\n"
            )
        };
        let mut rest = "[[host]]\nstarts = \"0s\"\n\n[[host]]\nstarts = \"1d\"\n\n\
             [[event]]\nafter = \"renewal\"\nof = \"A\"\nnth = 2\nat = \"0s..2s\"\nhost = \"B\"\ndo = \"power-on\"\n\n\
             [workload]\nrejoin = \"100ms\"\n"
            .to_owned();
        if self.is_for_lvm {
            rest += CONTESTED_VOLUME;
        } else {
            rest += "processes = 0\n\n";
            for (host, at) in [("A", "2s"), ("B", "1ms")] {
                rest += &event(host, "0s", "spawn");
                rest += &event(host, at, "acquire");
            }
        }
        let advised = self.advised.0;
        self.with_hosts(2).file(4.0 * advised.period() + 2.0 * advised.watchdog, &rest)
    }

    /// Whether a host that has just joined can take a lease during the outage. lvmlockd does not wait for an owner.
    pub(crate) fn is_exposed_to_newcomers(&self) -> bool {
        self.profile() == ProfileName::Sanlock51 && !self.is_for_lvm
    }

    /// Returns a scenario in which host A loses its storage just as host B joins and wants its lease. `waits`: whether
    /// B first waits until all hosts list it.
    pub(crate) fn text_of_join_in_outage(&self, waits: bool) -> String {
        let (first, last) = (self.first_fault() + self.spread(), self.first_fault() + 2.0 * self.spread());
        let duration = (last + 2.0 * self.spread() + self.seen() + self.failover()).ceil();
        let clients = if self.is_for_lvm {
            CONTESTED_VOLUME.to_owned()
        } else {
            format!(
                "processes = 1\nhold = \"{duration}s\"\nidle = \"0s..1s\"\nzero_hold_one_in = 0\n\
                 waits_until_listed = {waits}\n"
            )
        };
        let rest = format!(
            "[[host]]\nstarts = \"0s\"\n\n[[host]]\nstarts = \"{first}s..{last}s\"\n\n\
             [workload]\ninquire = \"0s\"\n{clients}\n\
             [[event]]\nafter = \"join\"\nof = \"B\"\nat = \"0s\"\nhost = \"A\"\ndo = \"cut\"\nlasts = \"{}s\"\n",
            self.seconds
        );
        self.with_hosts(2).file(duration, &rest)
    }

    /// Returns a whole file with the recommended settings, and the tables in `rest`.
    fn file(&self, duration: f64, rest: &str) -> String {
        let (advised, wait) = self.advised;
        let storage = match self.statement {
            Some(statement) if statement.site.product == Product::Libvirt => statement.tables(
                &(wait.keys() + "# Keep this even if your VMs lack it: only a pause shows that an I/O has failed.\nerror_policy = \"stop\"\n"),
            ),
            Some(statement) => statement.tables(&wait.keys()),
            None => format!(
                "[[storage]]\n{}# The length of the outage includes the time to reconnect.\nreconnect = \"0s\"\n\n",
                wait.keys()
            ),
        };
        format!(
            include_str!("scenario.toml"),
            seconds = self.seconds,
            harm = if self.is_for_lvm { "cost a lock" } else { "kill a VM" },
            before = self.choices()[0],
            profile = self.profile().id(),
            duration = duration.ceil(),
            hosts = self.hosts,
            io_timeout = advised.io_timeout,
            watchdog = advised.watchdog,
            test_interval = advised.test_interval(),
            kill_grace = advised.kill_grace(),
            stock = self.statement.map(|stated| stated.host_keys()).unwrap_or_default(),
            storage = storage,
            rest = rest,
        )
    }

    fn outage(&self) -> String {
        let (first, last) = (self.first_fault(), self.first_fault() + self.spread());
        format!(
            "# The outage begins at any moment between two renewals.\n\
             [[event]]\nat = \"{first}s..{last}s\"\ndo = \"cut\"\nlasts = \"{}s\"\n\n",
            self.seconds
        )
    }

    /// Returns the tables of a VM or a volume on each host.
    fn clients(&self, aim: Aim) -> String {
        let clients = if self.is_for_lvm { self.volumes(aim) } else { self.vms(aim) };
        clients
            + "[workload]\n\
               # No administrator asks for host_status. In a long outage, sanlock 3.8.5 can list a healthy host as \
               dead there.\n\
               inquire = \"0s\"\n\n"
    }

    fn volumes(&self, aim: Aim) -> String {
        let mut text = format!(
            "[[volume_group]]\nname = \"vg0\"\n\
             # Whether lvmlockctl_kill_command is set. Without it, each outage that outlasts the locks resets the \
             host.\n\
             kill_command = {}\n\n",
            aim == Aim::Gate
        );
        if aim == Aim::Gate {
            let _ = writeln!(text, "[manager]\n{NO_GROUP_REPAIR}");
        }
        for index in 0..self.hosts {
            let standby = if aim == Aim::Takeover && index == 0 { "standby = [\"B\"]\n" } else { "" };
            let _ =
                write!(text, "[[volume]]\nname = \"lv{}\"\non = \"{}\"\n{standby}\n", index + 1, default_label(index));
        }
        text
    }

    fn vms(&self, aim: Aim) -> String {
        let mut text = self.statement.map(|stated| stated.hosted_tables()).unwrap_or_default();
        // The length of a failover is measured as if a script restarted the VM.
        if aim == Aim::Gate && self.statement.is_some_and(|stated| stated.site.product == Product::Libvirt) {
            let _ = writeln!(text, "[manager]\n{NO_MANAGER}");
        } else if let Some(minutes) = self.domain_failure_minutes() {
            text +=
                "[manager]\n# With less, oVirt's manager moves the VMs off a host that reconnects later than others.\n";
            let _ = write!(text, "StorageDomainFailureTimeoutInMinutes = {minutes}\n\n");
        }
        let forbids_errors = aim == Aim::Gate && self.outlasts_outage();
        if forbids_errors {
            text += "# With restart_within = \"0s\", a VM may wait for its storage, but no I/O error may pause it.\n";
        }
        for index in 0..self.hosts {
            let name = if index == 0 && self.is_hosted() { ENGINE.to_owned() } else { format!("vm{}", index + 1) };
            let limit = if forbids_errors && index + 1 < self.hosts { "restart_within = \"0s\"\n" } else { "" };
            let host = default_label(index);
            let _ = write!(
                text,
                "[[resource]]\nname = \"{name}\"\n\n[[vm]]\nname = \"{name}\"\non = \"{host}\"\nlease = \"{name}\"\n\
                 {limit}\n"
            );
        }
        text
    }

    /// Whether the recommended wait does. With a very short watchdog, none can.
    fn outlasts_outage(&self) -> bool {
        self.advised.1.seconds() >= self.seen()
    }

    fn is_hosted(&self) -> bool {
        self.statement.is_some_and(|stated| stated.site.product == Product::OvirtHosted)
    }

    /// Returns the longer of today's and the recommended timeouts. The times of a scenario fit both.
    fn slower(&self) -> Setting {
        let (today, advised) = (self.today.0, self.advised.0);
        Setting::with_watchdog(today.io_timeout.max(advised.io_timeout), today.watchdog.max(advised.watchdog))
    }

    /// Returns the time between two renewals, in whole seconds.
    fn spread(&self) -> f64 {
        self.slower().period().ceil()
    }

    /// Returns the second at which all hosts have joined, and all VMs run.
    fn first_fault(&self) -> f64 {
        START_UP + 2.0 * self.slower().io_timeout + if self.is_hosted() { ENGINE_BOOT } else { 0.0 }
    }

    /// Returns the seconds from the loss of a host until its leases are in use again.
    fn failover(&self) -> f64 {
        self.slower().lost_after() + self.slower().watchdog + START_UP
    }
}

/// Returns what a scenario calls the host with this index.
fn default_label(index: usize) -> String {
    ('A'..='Z').nth(index).map_or(format!("H{}", index + 1), String::from)
}

/// What a scenario is for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Aim {
    Gate,
    Outage,
    Takeover,
}
