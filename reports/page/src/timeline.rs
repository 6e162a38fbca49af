//! Draws the timeline on the page about a run: a lane for each host, for each VM that matters, and for the manager. A
//! lane consists of *tracks*, the rows in which spans are drawn as bars and steps as numbered marks.

mod overlaps;

use model::Instant;
use model::action::HostReport;
use model::setup::{Host, LockKind, Process};
use overlaps::Overlap;
use reports::account::{Account, Clock, Fact, Names, Oddity, Period, Phrase, Span, State, Subject};
use text::html;
use text::html::timeline::Window;
use text::html::{Html, section};

/// The largest numbers of lanes for hosts and for machines. A host of the finding or of a step always has one.
const HOSTS_MAX: usize = 5;
const MACHINES_MAX: usize = 8;
/// The share of the window that the mark of a step needs: on a wide screen, and on the narrowest phone.
const MARK_WIDTHS: [f64; 2] = [0.042, 0.09];
/// The most marks that fit side by side on a phone.
const MARKS_IN_TRACK: usize = 11;
/// A name of more columns stands above its lane, not beside it.
const BESIDE_MAX: usize = 16;
/// The key names so many of the overlaps that have no labelled frame.
const OVERLAPS_NAMED: usize = 3;
/// The faults that a host's lane shows, each with its label.
const FAULTS: [(State, &str); 4] = [
    (State::NoStorage, "no storage"),
    (State::DaemonDown, "sanlock is down"),
    (State::Stalled, "stalled"),
    (State::Off, "off"),
];

/// The odd I/Os that a host's lane marks, each with its CSS class and its label.
const ODDITIES: [(Oddity, &str, &str); 5] = [
    (Oddity::Late, "late", "late I/O"),
    (Oddity::Failed, "failed", "failed I/O"),
    (Oddity::Torn, "torn", "torn write"),
    (Oddity::Misdirected, "torn", "misdirected write"),
    (Oddity::Corrupted, "torn", "corrupted write"),
];
/// A lane has at most one mark of each kind in this share of the window.
const IO_MARK_WIDTH: f64 = 0.005;

/// Converts a moment to seconds, the unit of the timeline's axis.
pub(crate) fn seconds(at: Instant) -> f64 {
    at.0 as f64 / 1e6
}

/// Returns the CSS class that colours the first or the second host of the finding. Empty for other hosts.
pub(crate) fn colour(account: &Account, host: Host) -> &'static str {
    match account.finding.hosts.iter().position(|other| *other == host) {
        Some(0) => "first",
        Some(1) => "second",
        _ => "",
    }
}

/// The timeline of an account, and the window of time that it shows.
pub(crate) struct Timeline<'a> {
    account: &'a Account,
    names: Names<'a>,
    pub(crate) window: Window,
}

impl<'a> Timeline<'a> {
    /// Creates a timeline whose window contains all steps and the beginning of the overlap, with a margin.
    pub(crate) fn new(account: &'a Account, names: Names<'a>) -> Timeline<'a> {
        let finding = &account.finding;
        let moments = finding.steps.iter().map(|step| step.at).chain(finding.overlap.into_iter().map(|(from, _)| from));
        // Without steps, the window covers all facts.
        let first = moments.clone().min().or(account.facts.first().map(|fact| fact.at)).map_or(0.0, seconds);
        let last = seconds(moments.max().unwrap_or(account.end));
        let margin = ((last - first) * 0.15).max(2.0);
        // An overlap without an end needs room to be seen.
        let after = if finding.overlap.is_some_and(|(_, to)| to == account.end) { 3.0 * margin } else { margin };
        Timeline { account, names, window: Window { from: (first - margin).max(0.0), to: last + after } }
    }

    /// Returns the timeline as a section of the page, with its title, key, axis and lanes.
    pub(crate) fn section(&self) -> Html {
        let Account { finding, clock, spans, .. } = self.account;
        // A finding about no single subject shows each machine. Without machines, it shows the first lease in use.
        let by_machine = finding.subject.is_none() && !self.names.0.vms.is_empty();
        let subject = finding.subject.or_else(|| spans.iter().find_map(Span::subject)).filter(|_| !by_machine);

        let (drawn_hosts, has_more_hosts) = self.hosts();
        let hosts = drawn_hosts.iter().copied();
        let machines = self.machines(subject);
        let names = hosts.clone().map(|host| self.names.host(host));
        let names = names.chain(machines.iter().map(|machine| self.names.subject(*machine)));
        let longest = names.map(|name| text::wrap::width(&name.to_string())).max().unwrap_or(0);
        let further = subject.map_or(Vec::new(), |subject| self.further_overlaps(subject, &drawn_hosts));
        let mut hosts = hosts.enumerate().map(|(index, host)| self.host_lane(host, subject, &further, index == 0));
        // The first two hosts are those that overlap.
        let pair = finding.overlap.map(|overlap| self.frame_overlap(overlap, hosts.by_ref().take(2).collect()));
        let lanes =
            pair.into_iter().chain([self.machine_lanes(&machines), self.manager_lane(&drawn_hosts)]).chain(hosts);
        let lanes = html!("{}<div class=over><div class=cursor></div></div>", lanes.collect::<Html>());
        // With the clock of logs, the ticks are at round times of day.
        let origin = if let Clock::Logs(start) = clock { -seconds(Instant(*start)) } else { 0.0 };
        let class = if longest > BESIDE_MAX { "above" } else { "" };
        let drawn = self.window.frame(class, origin, |at| clock.time(Instant((at * 1e6) as u64)), lanes);
        let drawn = html!("<div style='--longest:{}'>{}</div>", longest, drawn);

        // Add the title and the key.
        let title = match subject {
            Some(Subject::Lease(lock)) if self.volume(subject).is_some() => {
                format!("Where {} was active, and when", self.names.guarded(lock))
            }
            Some(lease @ Subject::Lease(_)) => format!("Who used {}, and when", self.names.subject(lease)),
            Some(machine) => format!("Where {} ran, and when", self.names.subject(machine)),
            None => "What ran where, and when".to_owned(),
        };
        let is_part = has_more_hosts || by_machine && self.names.0.vms.len() > MACHINES_MAX;
        let part = match (is_part, self.names.0.vms.is_empty()) {
            (false, _) => "",
            (true, true) => " Not all hosts are drawn.",
            (true, false) => " Not all hosts and VMs are drawn.",
        };
        // Only the lanes of machines need a key: their bars have the colour of their host.
        let coloured = finding.hosts.iter().take(if machines.is_empty() { 0 } else { 2 });
        let key = coloured.map(|host| {
            html!("<span><i class='sw {}'></i>{}</span> ", colour(self.account, *host), self.names.host(*host))
        });
        let marked = ODDITIES
            .iter()
            .filter(|(oddity, ..)| drawn_hosts.iter().any(|host| !self.odd_ios(*host, *oddity).is_empty()));
        let key =
            key.chain(marked.map(|(_, class, label)| html!("<span><i class='sw {}'></i>{}</span> ", class, label)));
        section(
            &title,
            html!(
                "{}<p class='key below'>{}<span><i class='sw gone'></i>fault or downtime</span> <span>{}{}{}</span></p>",
                drawn,
                key.collect::<Html>(),
                if finding.steps.is_empty() { "" } else { "The numbers are the steps below." },
                self.overlaps_sentence(subject, &further),
                part
            ),
        )
    }

    /// Returns the overlaps of a subject that begin before the window ends, and end after it begins.
    fn overlaps(&self, subject: Subject) -> Vec<Overlap> {
        let is_drawn = |span: &&Span| seconds(span.from) < self.window.to && seconds(span.to) > self.window.from;
        overlaps::among(self.account.spans.iter().filter(|span| span.subject() == Some(subject)).filter(is_drawn))
    }

    /// Returns the overlaps in the lanes of `hosts` that the frame of the finding does not cover.
    fn further_overlaps(&self, subject: Subject, hosts: &[Host]) -> Vec<Overlap> {
        let mut further = Vec::new();
        for overlap in self.overlaps(subject) {
            let is_within = |hosts: &[Host]| overlap.hosts.iter().all(|host| hosts.contains(host));
            match self.account.finding.overlap {
                Some((from, to)) if is_within(&hosts[..hosts.len().min(2)]) => {
                    further.extend(overlap.outside(from, if to == self.account.end { Instant::NEVER } else { to }));
                }
                _ if is_within(hosts) => further.push(overlap),
                _ => {}
            }
        }
        further
    }

    /// Names the hosts and times of the overlaps that have no labelled frame. Empty if there are none.
    fn overlaps_sentence(&self, subject: Option<Subject>, overlaps: &[Overlap]) -> String {
        if overlaps.is_empty() {
            return String::new();
        }
        let mut named = overlaps.iter().take(OVERLAPS_NAMED).map(|it| self.overlap_words(it)).collect::<Vec<_>>();
        if overlaps.len() > OVERLAPS_NAMED {
            named.push(format!("and {} more", overlaps.len() - OVERLAPS_NAMED));
        }
        let also = if self.account.finding.overlap.is_some() { ", too" } else { "" };
        format!(" {} in the small frames{also}: {}.", self.overlap_name(subject), named.join("; "))
    }

    fn overlap_words(&self, overlap: &Overlap) -> String {
        let ([one, two], clock) = (overlap.hosts.map(|host| self.names.host(host)), self.account.clock);
        let until =
            if overlap.to == Instant::NEVER { String::new() } else { format!(" to {}", clock.time(overlap.to)) };
        format!("{one} and {two} from {}{until}", clock.time(overlap.from))
    }

    fn overlap_name(&self, subject: Option<Subject>) -> &'static str {
        match subject {
            Some(Subject::Machine(_)) => "Two copies",
            _ if self.volume(subject).is_some() => "Active on both",
            _ => "Two owners",
        }
    }

    /// Draws a frame around an overlap, within one track.
    fn overlap_mark(&self, overlap: &Overlap) -> Html {
        html!(
            "<div class=under><div class=both style='--a:{0};--b:{1}'></div></div>\
             <div class='both further' style='--a:{0};--b:{1}' title='{2}'></div>",
            seconds(overlap.from).max(self.window.from),
            seconds(overlap.to).min(self.window.to),
            self.overlap_words(overlap)
        )
    }

    /// Returns the hosts that get a lane, those of the finding first, and whether the run has more. A host that
    /// shrinking has removed never boots, and so is no part of the run.
    fn hosts(&self) -> (Vec<Host>, bool) {
        let Account { finding, booted, .. } = self.account;
        let mut hosts = finding.hosts.clone();
        for host in finding.steps.iter().filter_map(|step| step.host) {
            if !hosts.contains(&host) {
                hosts.push(host);
            }
        }
        let others = booted.iter().filter(|host| !hosts.contains(host)).collect::<Vec<_>>();
        let space = HOSTS_MAX.saturating_sub(hosts.len());
        hosts.extend(others.iter().copied().take(space));
        (hosts, others.len() > space)
    }

    /// Draws the lane of the manager: when it had no contact with each of `hosts`, and its steps. Empty if it has
    /// neither.
    fn manager_lane(&self, hosts: &[Host]) -> Html {
        let contacts = hosts.iter().map(|host| {
            let (mut bars, mut lost_at) = (Vec::new(), None);
            let bar = |from, to| self.bar("gone", from, to, &format!("no contact with {}", self.names.host(*host)));
            for fact in self.account.facts.iter().filter(|fact| fact.host == Some(*host)) {
                match fact.report {
                    Some(HostReport::Unreachable) => lost_at = lost_at.or(Some(fact.at)),
                    Some(HostReport::Reachable) => bars.extend(lost_at.take().map(|from| bar(from, fact.at))),
                    _ => {}
                }
            }
            track("thin", bars.into_iter().chain(lost_at.map(|from| bar(from, Instant::NEVER))).collect())
        });
        let tracks = contacts.chain([self.step_marks(|step| step.report.is_some())]).collect::<Html>();
        if tracks.as_str().is_empty() { tracks } else { lane("", "Manager", "has no broken link", tracks) }
    }

    /// Names the subject if it is the lock of a volume of LVM.
    fn volume(&self, subject: Option<Subject>) -> Option<Phrase> {
        let Some(Subject::Lease(lock)) = subject else { return None };
        (self.names.0.lvm.locks.get(usize::from(lock.0))?.kind == LockKind::Volume).then(|| self.names.guarded(lock))
    }

    /// Draws a bar between two moments, with a CSS class and a label.
    fn bar(&self, class: &str, from: Instant, to: Instant, text: &str) -> Html {
        self.window.bar(class, seconds(from), seconds(to), text)
    }

    /// Returns the periods within the window, in seconds, in which a host had I/Os of one kind. The bar of a lost storage
    /// stands for the I/Os that it holds up.
    fn odd_ios(&self, host: Host, oddity: Oddity) -> Vec<(f64, f64)> {
        let Account { spans, odd_ios, .. } = self.account;
        let outages =
            spans.iter().filter(|span| (span.host, span.state) == (host, State::NoStorage)).collect::<Vec<_>>();
        let mut periods = Vec::<(f64, f64)>::new();
        for io in odd_ios.iter().filter(|io| (io.host, io.oddity()) == (host, oddity)) {
            let (from, to) = (seconds(io.from()).max(self.window.from), seconds(io.to).min(self.window.to));
            if from > to
                || matches!(oddity, Oddity::Late | Oddity::Failed)
                    && outages.iter().any(|span| span.from <= io.to && io.from() <= span.to)
            {
                continue;
            }
            match periods.last_mut() {
                Some((begun, until)) if self.window.share(from) - self.window.share(*begun) < IO_MARK_WIDTH => {
                    *until = until.max(to)
                }
                _ => periods.push((from, to)),
            }
        }
        periods
    }

    /// Draws a mark for each odd I/O of a host, from its issue to its end.
    fn io_marks(&self, host: Host) -> Html {
        let marks = ODDITIES.iter().flat_map(|(oddity, class, label)| {
            let periods = self.odd_ios(host, *oddity).into_iter();
            periods.map(move |(from, to)| {
                html!("<i class='io {}' style='--a:{};--b:{}' title='{}'></i>", class, from, to, label)
            })
        });
        track("ios", marks.collect())
    }

    /// Draws the lane of a host: when it had the subject (if there is one), its faults, and the numbers of its steps.
    /// It marks those of `overlaps` in which the host has a part. The first lane also gets the steps that belong to no
    /// host.
    fn host_lane(&self, host: Host, subject: Option<Subject>, overlaps: &[Overlap], is_first: bool) -> Html {
        let spans = || self.account.spans.iter().filter(|span| span.host == host);
        let name = subject.map(|subject| self.names.subject(subject).to_string()).unwrap_or_default();
        let verb = if matches!(subject, Some(Subject::Machine(_))) { "run" } else { "use" };
        let volume = self.volume(subject);
        let uses = spans().filter(|span| subject.is_some() && span.subject() == subject).map(|span| {
            let label = match (&volume, matches!(span.state, State::Shares(_))) {
                (Some(_), true) => "active, shared".to_owned(),
                (Some(_), false) => "active, exclusive".to_owned(),
                (None, true) => format!("shares {name}"),
                (None, false) => format!("{verb}s {name}"),
            };
            self.bar("", span.from, span.to, &label)
        });
        let uses = uses.chain(overlaps.iter().filter(|it| it.hosts.contains(&host)).map(|it| self.overlap_mark(it)));
        let of_lvm = [self.account.late_writes(host, subject), self.account.fenced(host)].map(|periods| {
            track(
                "thin",
                periods.iter().map(|Period { from, to, label, .. }| self.bar("gone", *from, *to, label)).collect(),
            )
        });
        let faults = FAULTS.iter().map(|(state, text)| {
            let spans = spans().filter(|span| span.state == *state);
            let is_reset =
                |span: &Span| volume.is_some() && *state == State::Off && self.account.was_reset(host, span.from);
            let label = |span| if is_reset(span) { "reset by its watchdog" } else { text };
            track("thin", spans.map(|span| self.bar("gone", span.from, span.to, label(span))).collect())
        });
        let marks =
            self.step_marks(|step| step.report.is_none() && (step.concerns(host) || is_first && step.host.is_none()));
        let tracks = [track("", uses.collect())]
            .into_iter()
            .chain(of_lvm)
            .chain(faults)
            .chain([self.io_marks(host), marks])
            .collect();
        let idle = match (volume, subject) {
            (Some(volume), _) => format!("{volume} is not active"),
            (None, Some(_)) => format!("does not {verb} {name}"),
            (None, None) => "has no fault".to_owned(),
        };
        lane(colour(self.account, host), &format!("{:#}", self.names.host(host)), &idle, tracks)
    }

    /// Returns the virtual machines that get a lane: that of the subject and those of the steps, or all if there is no
    /// subject. Machines that ever stopped come first.
    fn machines(&self, subject: Option<Subject>) -> Vec<Subject> {
        let spans = &self.account.spans;
        let stopped = spans.iter().filter(|span| span.to != Instant::NEVER).filter_map(Span::subject);
        let stopped = stopped.collect::<std::collections::BTreeSet<_>>();
        let matters = |machine, lease: Option<_>| {
            subject.is_none_or(|subject| subject == machine || Some(subject) == lease.map(Subject::Lease))
                || self.account.finding.steps.iter().any(|step| step.subject == Some(machine))
        };
        let all = (0..).zip(&self.names.0.vms).map(|(number, vm)| (Subject::Machine(Process(number)), vm.lease));
        let mut machines =
            all.filter(|(machine, lease)| matters(*machine, *lease)).map(|(machine, _)| machine).collect::<Vec<_>>();
        machines.retain(|machine| subject.is_none() || spans.iter().any(|span| span.subject() == Some(*machine)));
        machines.sort_by_key(|machine| !stopped.contains(machine));
        machines.truncate(MACHINES_MAX);
        machines
    }

    /// Draws a lane for each of these machines: on which host it ran, and when it was down. A second copy gets a second
    /// track, which marks the overlap.
    fn machine_lanes(&self, machines: &[Subject]) -> Html {
        let spans = &self.account.spans;
        let lanes = machines.iter().map(|&machine| {
            // `until` is when the machine last stopped running (`None` before its first span). It is down from there to
            // its next start, or for ever.
            let (mut bars, mut second_copies, mut until) = (Vec::new(), Vec::new(), None);
            for span in spans.iter().filter(|span| span.subject() == Some(machine)) {
                bars.extend(until.map(|until| self.bar("gone", until, span.from, "down")));
                let row = if until > Some(span.from) { &mut second_copies } else { &mut bars };
                row.push(self.bar(
                    colour(self.account, span.host),
                    span.from,
                    span.to,
                    &format!("runs on {}", self.names.host(span.host)),
                ));
                until = until.max(Some(span.to));
            }
            bars.extend(until.map(|until| self.bar("gone", until, Instant::NEVER, "down")));
            second_copies.extend(self.overlaps(machine).iter().map(|overlap| self.overlap_mark(overlap)));
            let tracks = [bars, second_copies].into_iter().map(|bars| track("", bars.into_iter().collect()));
            let downtimes = self.account.downtimes.iter().filter(|down| Subject::from(down.it) == machine);
            let downtimes = downtimes.map(|down| self.bar("gone", down.from, down.to, "cannot work"));
            let tracks = tracks.chain([track("thin", downtimes.collect())]);
            lane("", &self.names.subject(machine).to_string(), "not started", tracks.collect())
        });
        lanes.collect()
    }

    /// Draws the numbers of the steps that belong to a lane, side by side. A line leads from each mark to its moment.
    /// The style sheet chooses between the places for wide and for narrow screens.
    fn step_marks(&self, belongs: impl Fn(&Fact) -> bool) -> Html {
        let steps = (1..).zip(&self.account.finding.steps).filter(|(_, step)| belongs(step)).collect::<Vec<_>>();
        let tracks = steps.chunks(MARKS_IN_TRACK).map(|steps| {
            let moments = steps.iter().map(|(_, step)| self.window.share(seconds(step.at))).collect::<Vec<_>>();
            let [wide, narrow] = MARK_WIDTHS.map(|width| spread(&moments, width));
            let lines = |places: &[f64]| {
                moments
                    .iter()
                    .zip(places)
                    .map(|(at, place)| format!("M{at:.4} 0V.3L{place:.4} 1"))
                    .collect::<Vec<_>>()
                    .join(" ")
            };
            let marks = steps.iter().enumerate().map(|(index, (number, step))| {
                let place = format!("--wide:{:.4};--narrow:{:.4}", wide[index], narrow[index]);
                html!(
                    "<i class='dot {}' style='{}'>{}</i>",
                    if step.is_violation() { "broken" } else { "" },
                    place,
                    number
                )
            });
            html!(
                "<div class='track marks'><svg viewBox='0 0 1 1' preserveAspectRatio=none aria-hidden=true>\
                 <path d='{}'/><path d='{}'/></svg>{}</div>",
                lines(&wide),
                lines(&narrow),
                marks.collect::<Html>()
            )
        });
        tracks.collect()
    }

    /// Draws a labelled frame across two lanes, around the time in which both hosts had the subject.
    fn frame_overlap(&self, (from, to): (Instant, Instant), lanes: Html) -> Html {
        let Account { finding, clock, end, .. } = self.account;
        let what = self.overlap_name(finding.subject);
        // An overlap that lasts until the end of the run has no known length, and reaches the right edge.
        let (label, until) = if to == *end {
            (format!("{what} from {}", clock.time(from)), self.window.to)
        } else {
            (format!("{what}: {}", clock.between(from, to)), seconds(to).min(self.window.to))
        };
        html!(
            "<div class=tag style='--a:{0}'><b>{3}</b></div>\n\
             <div class=pair><div class='over under'><div class=both style='--a:{0};--b:{1}'></div></div>\n{2}\
             <div class=over><div id=overlap class=both style='--a:{0};--b:{1}'></div></div></div>\n",
            seconds(from),
            until,
            lanes,
            label
        )
    }
}

/// Returns places for marks that are near their ascending `moments`, a `width` apart, and within the window. All are
/// shares of the window. Marks give way to the left if they can, so that causes stay before their effects.
fn spread(moments: &[f64], width: f64) -> Vec<f64> {
    let mut places = moments.to_vec();
    let (mut least, mut most) = (width / 2.0, 1.0 - width / 2.0);
    for place in places.iter_mut().rev() {
        *place = place.min(most);
        most = *place - width;
    }
    for place in &mut places {
        *place = place.max(least);
        least = *place + width;
    }
    places
}

/// Wraps bars in one row of a lane. Empty if there are no bars.
fn track(class: &str, bars: Html) -> Html {
    if bars.as_str().is_empty() { bars } else { html!("<div class='track {}'>{}</div>", class, bars) }
}

/// Wraps tracks in a lane with a name. `idle` describes the lane at a moment without a bar.
fn lane(colour: &str, name: &str, idle: &str, tracks: Html) -> Html {
    html!("<div class='lane {}' data-idle='{}'><h3>{}</h3><div>{}</div></div>\n", colour, idle, name, tracks)
}
