//! The *conduct* of a run is what its daemons did that clients and other hosts can see: answers, writes, kills and
//! resets, each with its time. Two builds are compared by it, so their logs and their reads may differ.

use crate::commands::gate::review::finding::fingerprint;
use model::setup::Setup;
use model::{Event, Instant};
use text::number::counted;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Kind {
    Answer,
    Write,
    Kill,
    Reset,
    /// A request or a fault. It only explains what follows, and is not compared.
    Context,
}

/// The kinds that are compared, each with its noun.
const COMPARED: [(Kind, &str); 4] =
    [(Kind::Answer, "answer"), (Kind::Write, "write"), (Kind::Kill, "kill"), (Kind::Reset, "reset")];

/// Something that has happened in a run, in words.
#[derive(Clone, PartialEq, Eq, Debug)]
struct Deed {
    at: Instant,
    kind: Kind,
    text: String,
}

impl Deed {
    fn line(&self) -> String {
        format!("{} s  {}", self.at, self.text)
    }
}

/// The deeds of a run, in order.
pub(super) struct Conduct(Vec<Deed>);

/// The first difference between two runs.
pub(super) struct Difference {
    pub(super) headline: String,
    pub(super) details: Vec<String>,
    /// How many lines of the build's conduct lead up to the difference, including the line that differs.
    pub(super) lines: usize,
}

impl Conduct {
    /// Picks the conduct from the events of a run.
    pub(super) fn of(events: &[(Instant, Event)], setup: &Setup) -> Conduct {
        let deeds = events.iter().filter_map(|(at, event)| {
            let kind = match *event {
                // The event's own text has the numbers of the thread and of the I/O, which may differ freely.
                Event::WriteIssued { host, disk, offset, length, ref bytes, .. } => {
                    let (place, label) = (setup.place_text(disk, offset, length), setup.label(host));
                    let text = format!("{label} writes {place}: {}", setup.record_text(disk, offset, length, bytes));
                    return Some(Deed { at: *at, kind: Kind::Write, text });
                }
                Event::Told { .. } | Event::Notified { .. } => Kind::Answer,
                Event::Signalled { .. } | Event::SelfSignalled { .. } | Event::KillpathRun { .. } => Kind::Kill,
                Event::Down { by_watchdog: true, .. } => Kind::Reset,
                Event::Asked { .. }
                | Event::Ended { .. }
                | Event::HungUp { .. }
                | Event::Down { .. }
                | Event::DaemonUp { .. }
                | Event::DaemonDown { .. }
                | Event::WdmdDown { .. }
                | Event::Stalled { .. }
                | Event::Resumed { .. }
                | Event::PathChanged { .. }
                | Event::ClockChanged { .. }
                | Event::MediumChanged { .. } => Kind::Context,
                _ => return None,
            };
            Some(Deed { at: *at, kind, text: event.text(setup) })
        });
        Conduct(deeds.collect())
    }

    /// Returns the deeds that are compared, each with its position among all.
    fn compared(&self) -> impl Iterator<Item = (usize, &Deed)> {
        self.0.iter().enumerate().filter(|(_, deed)| deed.kind != Kind::Context)
    }

    /// Returns a hash that is equal for two runs if they have no [`Difference`].
    pub(super) fn fingerprint(&self) -> u64 {
        fingerprint(self.compared().map(|(_, deed)| deed.line()))
    }

    /// Returns all deeds as lines, with the requests and faults between them.
    pub(super) fn lines(&self) -> Vec<String> {
        self.0.iter().map(Deed::line).collect()
    }

    /// Describes the first deed in which this run differs from that of the `baseline`. `None`: there is none.
    pub(super) fn difference_from(&self, baseline: &Conduct) -> Option<Difference> {
        let pairs = self.compared().zip(baseline.compared());
        let same = pairs.take_while(|((_, own), (_, other))| own == other).count();
        let (position, own) = self.compared().nth(same).unzip();
        let other = baseline.compared().nth(same).map(|(_, deed)| deed);
        // The earlier deed is the one that the other side lacks at that time.
        let first = own.into_iter().chain(other).min_by_key(|deed| deed.at)?;
        let noun = COMPARED.iter().find(|(kind, _)| *kind == first.kind)?.1;
        let how = match own.zip(other) {
            Some((own, other)) if own.text == other.text && own.at < other.at => "comes earlier than the baseline's",
            Some((own, other)) if own.text == other.text => "comes later than the baseline's",
            Some((own, other)) if own.at == other.at => "differs from the baseline's",
            _ if own == Some(first) => "happens that the baseline lacks at that point",
            _ => "of the baseline does not happen at that point",
        };
        let words = |deed: Option<&Deed>| {
            deed.map_or("does nothing more".to_owned(), |deed| format!("at {} s, {}", deed.at, deed.text))
        };
        let mut details = vec![format!("This build: {}. The baseline: {}.", words(own), words(other))];
        let totals = COMPARED.iter().filter_map(|(kind, noun)| {
            let [own, other] =
                [self, baseline].map(|run| run.0.iter().filter(|deed| deed.kind == *kind).count() as u64);
            (own != other).then(|| format!("{} instead of {other}", counted(own, noun)))
        });
        let totals = totals.collect::<Vec<_>>();
        if !totals.is_empty() {
            details.push(format!("The whole run has {}.", totals.join(", ")));
        }
        let article = if first.kind == Kind::Answer { "An" } else { "A" };
        let lines = position.map_or(self.0.len(), |position| position + 1);
        Some(Difference { headline: format!("{article} {noun} {how}"), details, lines })
    }
}
