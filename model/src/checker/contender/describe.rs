//! Describes the states and actions of a contender's space in words, for reports and for stateright's Explorer.

use super::daemon::{Client, Read};
use super::promise::OwnerStep;
use super::{Action, Contender, State};
use crate::history::Property;
use lease_core::api::{Mode, Task};

const fn mode_text(mode: Mode) -> &'static str {
    match mode {
        Mode::Exclusive => "exclusively",
        Mode::Shared => "shared",
    }
}

const fn reader_text(read: &Read) -> &'static str {
    if matches!(read.task, Task::Lockspace(_)) { "lockspace thread" } else { "worker" }
}

impl Contender {
    /// Returns the labels of the owner and of the contender.
    fn labels(&self) -> [&str; 2] {
        [0, 1].map(|index| self.setup.hosts[index].label.as_str())
    }

    pub(super) fn state_text(&self, state: &State) -> String {
        if state.panicked.is_some() {
            return "the engine has panicked".to_owned();
        }
        let ([owner, contender], daemon) = (self.labels(), self.daemon(state));
        let doing = match self.promise.uses(state.owner) {
            Some(mode) => format!("USES the lease {}", mode_text(mode)),
            None if state.owner.has_joined => "does not use the lease".to_owned(),
            None => "joins".to_owned(),
        };
        let mut lines = vec![match self.promise.stage(state.owner).record.timestamp.is_free() {
            true => format!("{owner}: is not in the lockspace"),
            false => format!("{owner}: {doing}; its stamp is {} s old", state.owner.age),
        }];
        lines.push(match daemon.client {
            Client::Off => format!("{contender}: off"),
            Client::Waits => format!("{contender}: joins"),
            Client::Idle | Client::GaveUp => format!("{contender}: does not ask"),
            Client::Asks(mode) => format!("{contender}: asks for the lease {}", mode_text(mode)),
            Client::Converts => format!("{contender}: shares the lease, and asks to have it alone"),
            Client::Uses(mode) => format!("{contender}: USES the lease {}", mode_text(mode)),
        });
        for read in &daemon.reads {
            let notes = [
                (read.served.is_some(), ", and will see an old one"),
                (daemon.gave_up(read), "; the read has timed out"),
                (read.is_stalled, "; it stands still"),
            ];
            let notes: String = notes.iter().filter(|(applies, _)| *applies).map(|(_, words)| *words).collect();
            lines.push(format!("{contender}'s {} reads {owner}'s record{notes}", reader_text(read)));
        }
        lines.join("\n")
    }

    pub(super) fn action_text(&self, state: &State, action: Action) -> String {
        let ([owner, contender], reads) = (self.labels(), &self.daemon(state).reads);
        let reader = |index: u8| format!("{contender}'s {}", reader_text(&reads[usize::from(index)]));
        match action {
            Action::Tick => format!("{} s pass", self.plan.tick),
            Action::TickWorkersFirst => format!("{} s pass, and {contender}'s worker runs first", self.plan.tick),
            Action::Boot => format!("{contender} boots and begins to join"),
            Action::Ask(mode) => format!("{contender} asks for the lease {}", mode_text(mode)),
            Action::Convert => format!("{contender} asks to have the lease alone"),
            Action::Answer(index) => format!("{} gets the answer with {owner}'s record", reader(index)),
            Action::Stall(index) => format!("{} stands still", reader(index)),
            Action::Owner { step, served } => {
                let mut text = match step {
                    OwnerStep::Joins => format!("{owner} begins to join"),
                    OwnerStep::Renews => format!("{owner} renews"),
                    OwnerStep::Takes(mode) => format!("{owner} takes the lease {}", mode_text(mode)),
                    OwnerStep::Leaves => format!("{owner} leaves the lockspace"),
                    OwnerStep::Reboots => format!("{owner} reboots and begins to join"),
                };
                for index in (0..reads.len() as u8).filter(|index| served >> index & 1 == 1) {
                    text += &format!(", just after the disk has served {}", reader(index));
                }
                text
            }
        }
    }

    pub(super) fn finding_text(&self, state: &State) -> String {
        if let Some(message) = state.panicked {
            return self.messages.get(message).clone();
        }
        let ([owner, contender], age) = (self.labels(), state.owner.age);
        match self.violated(state) {
            Some(Property::HostId) => format!("{contender} has the host id of {owner}, whose stamp is {age} s old"),
            Some(_) => format!("{contender} has the lease while {owner} may use it, whose stamp is {age} s old"),
            None => String::new(),
        }
    }
}
