//! Words the decision: the headline, the marks of the columns, and what to do.

use super::decision::Decision;
use super::{Column, Comparison};
use crate::results::CampaignVerdict::Undecided;
use crate::results::CampaignVerdict::{Holds, NotExercised, Violated};
use text::number::counted;

impl Comparison {
    /// Returns the words that mark a column as the best or as dangerous. `None`: it is neither.
    pub fn mark(&self, index: usize) -> Option<&'static str> {
        let column = &self.columns[index];
        let marks = [
            (column.has_two_writers(), "two writers"),
            (column.can_reset_hosts, "can reset hosts"),
            (self.shortens_watchdog_too_much(column), "watchdog too short"),
            (column.hazard.is_some(), "unsafe"),
            (self.adopts_in_vain(column), "adoption fails"),
            (self.keeps_hosts_out(column), "hosts cannot join"),
            (!column.is_tested(), "not tested"),
            (self.gives_up_timeout(column) && column.fences_itself, "relies on fencing"),
            (self.gives_up_timeout(column), "needs fencing"),
            (self.has_more_split_brain(column), "more split brain"),
            (column.cannot_fence, "cannot fence"),
            (self.left_down(index).is_some(), "no recovery"),
            (self.winner() == Some(index) && column.lost_leases.value >= 1.0, "least bad"),
            (self.winner() == Some(index), "best"),
        ];
        marks.into_iter().find(|(applies, _)| *applies).map(|(_, mark)| mark)
    }

    /// Says which choice of settings is best, without a full stop. If one can reset hosts, says so as well, and
    /// likewise if one has no timeout.
    pub fn headline(&self) -> String {
        let mut answer = self.headline_of_figures();
        let unsafe_ones = self.columns.iter().filter(|column| column.has_two_writers()).collect::<Vec<_>>();
        match unsafe_ones[..] {
            [] => {}
            _ if unsafe_ones.len() == self.columns.len() => {
                return "With each setting, two hosts write to one volume".to_owned();
            }
            [one] => answer += &format!("; with {}, two hosts write to one volume", one.name_within()),
            _ => answer += &format!("; with {} settings, two hosts write to one volume", unsafe_ones.len()),
        }
        if let Some(column) = self.columns.iter().find(|column| self.adopts_in_vain(column)) {
            answer += &format!("; with {}, adoption fails", column.name_within());
        }
        if let Some(column) = self.columns.iter().find(|column| self.shortens_watchdog_too_much(column)) {
            answer += &format!("; with {}, the watchdog is too short", column.name_within());
        }
        if let Some((column, hazard)) = self.columns.iter().find_map(|column| Some((column, column.hazard?))) {
            answer += &format!("; with {}, {hazard}", column.name_within());
        }
        // That hosts cannot join is a result of the runs.
        let untested = self.columns.iter().filter(|column| !column.is_tested() && !self.keeps_hosts_out(column));
        let untested = untested.collect::<Vec<_>>();
        match untested[..] {
            _ if !self.columns.iter().any(Column::is_tested) => {}
            [] => {}
            [one] => answer += &format!("; {} was not tested", one.name_within()),
            _ => answer += &format!("; {} settings were not tested", untested.len()),
        }
        let price = |column: &Column| {
            if column.fences_itself {
                "only fencing keeps two hosts from writing"
            } else {
                "a dead host's leases stay blocked"
            }
        };
        let best = self.best().map(|(index, _)| &self.columns[index]).filter(|column| self.gives_up_timeout(column));
        match (best, self.columns.iter().find(|column| self.gives_up_timeout(column))) {
            (Some(column), _) => format!("{answer}, but {}", price(column)),
            (None, Some(column)) => format!("{answer}; without a timeout, {}", price(column)),
            _ => answer,
        }
    }

    /// Returns the headline without the price of leases that have no timeout.
    fn headline_of_figures(&self) -> String {
        let things = self.things();
        let was_lucky = |column: &Column| column.lost_leases_at_logged_moment.is_some_and(|lost| lost.value == 0.0);
        let dangerous = self.columns.iter().find(|column| column.can_reset_hosts);
        let caveat = match self.best().and_then(|(index, _)| self.left_down(index)) {
            _ if self.leader_cannot_fence() => ", but cannot fence".to_owned(),
            Some(thing) => format!(", but leaves {thing} down"),
            None => String::new(),
        };
        match (self.best().map(|(index, reason)| (index, reason + &caveat)), dangerous) {
            (Some((index, reason)), None) => format!("{} {reason}", self.columns[index].name()),
            (Some((index, reason)), Some(other)) => {
                format!("{} {reason}; {} can reset hosts", self.columns[index].name(), other.name_within())
            }
            (None, Some(column)) => {
                match self.columns.iter().find(|other| !other.is_enough && !other.can_reset_hosts) {
                    Some(short) => {
                        format!(
                            "{} can reset hosts; {} is too short for the outage",
                            column.name(),
                            short.name_within()
                        )
                    }
                    None => format!("{} can reset hosts", column.name()),
                }
            }
            (None, None) if !self.columns.iter().any(Column::is_tested) => {
                "No setting is the best, because the runs tested none of them".to_owned()
            }
            (None, None) if matches!(self.decide(), Decision::Trade) => {
                let things = if self.has_volumes || self.has_machines { things } else { "leases" };
                format!("No setting is the best for all {things}: some gain, and others lose")
            }
            (None, None) if !self.is_incident => {
                format!("No setting is clearly better in {}", counted(self.runs, "run"))
            }
            (None, None) if self.columns.iter().any(was_lucky) => {
                format!("None of these settings is sure to save the {things} in an outage like it")
            }
            (None, None) => format!("None of these settings would have saved the {things}"),
        }
    }

    fn leader_cannot_fence(&self) -> bool {
        self.best().is_some_and(|(index, _)| self.columns[index].cannot_fence)
    }

    /// Explains the mark "can reset hosts". `None`: no column has it.
    pub fn danger(&self) -> Option<String> {
        let late = if self.has_volumes { "no kill command can end" } else { "a VM cannot be killed" };
        let text = format!(
            "With such settings, I/O waits for the storage so long that {late} in time. In a long outage, the watchdog \
             then resets its whole host. `leaselab tune` states the no_path_retry or the mount options that fit."
        );
        self.columns.iter().any(|column| column.can_reset_hosts).then_some(text)
    }

    /// Says with which settings the gate passes. `None`: it was not asked, or passes a file without limits.
    pub fn gate_line(&self) -> Option<String> {
        self.columns.iter().find(|column| column.verdict.is_some() || column.gate == Some(Violated))?;
        let clause = |(verdict, words)| {
            let columns = self.columns.iter().filter(|column| column.gate == Some(verdict));
            match &columns.map(Column::name_within).collect::<Vec<_>>()[..] {
                [] => None,
                all if all.len() == self.columns.len() => Some(format!("{words} with each setting")),
                names => Some(format!("{words} with {}", names.join(" and "))),
            }
        };
        let rulings = [
            (Holds, "passes"),
            (Violated, "fails"),
            (NotExercised, "cannot test the file"),
            (Undecided, "lacks a failure that [expect] lists"),
        ];
        let clauses = rulings.into_iter().filter_map(clause).collect::<Vec<_>>();
        let clauses = (!clauses.is_empty()).then(|| clauses.join(", and "))?;
        if self.columns.iter().any(|column| column.gate_has_split_brain && column.split_brains.value == 0.0) {
            let reason = "One of its runs has a split brain that the table's runs miss";
            return Some(format!("The gate {clauses}. {reason}."));
        }
        Some(format!("The gate {clauses}."))
    }

    /// Explains the words of the table and its marks, in sentences.
    pub(super) fn terms(&self) -> Vec<&'static str> {
        let mut sentences = vec![match self.has_volumes {
            true => "A volume is out of use while no host can write to it.",
            false => "Downtime includes the wait for the storage.",
        }];
        if self.columns.iter().any(|column| column.runs_breaking_limits.is_some()) {
            sentences.push("The limits are the file's `never` and `max_downtime`.");
        }
        if self.columns.iter().any(Column::is_present) {
            sentences.push("The column \"as it is\" uses the scenario's own settings.");
        }
        if self.columns.iter().any(|column| column.two_owners_seconds.value > 0.0) {
            sentences.push("Split brain per run is the time during which two hosts own one lease.");
        }
        if self.columns.iter().any(|column| self.adopts_in_vain(column)) {
            sentences.push("Adoption means that a new lvmlockd takes over the locks of one that has crashed.");
        }
        if self.columns.iter().any(|column| self.gives_up_timeout(column)) {
            sentences.push("Fencing means cutting a host off from the storage.");
        }
        sentences
    }

    /// Says what follows from the comparison, in sentences.
    #[doc(hidden)]
    pub fn what_to_do(&self) -> String {
        let mut text = match (&self.advice, self.winner().map(|index| &self.columns[index])) {
            (Some(advice), _) => advice.text.clone(),
            (None, _) if self.columns.iter().all(|column| column.split_brains.value > 0.0) => {
                "None of these settings prevents the split brain. `leaselab simulate` shows its cause.".to_owned()
            }
            (None, Some(best)) if best.is_present() => "These runs give no reason for a change.".to_owned(),
            (None, Some(best)) => {
                format!(
                    "{} is best for this failure. Before you choose it, test it against other likely failures.",
                    best.settings
                )
            }
            (None, None) if self.leader_cannot_fence() => {
                "Do not choose a setting from these runs: one that cannot fence may do less harm, and pass the gate, \
                 only because it leaves hosts running. Compare your other settings with power_management=honest."
                    .to_owned()
            }
            (None, None) => "Do not choose from these runs alone: no setting is clearly the best.".to_owned(),
        };
        for column in self.columns.iter().filter(|column| !column.is_present() && self.has_more_split_brain(column)) {
            text += &format!(" These runs speak against {}: it had more split brain.", column.settings);
        }
        for (index, column) in self.columns.iter().enumerate() {
            if let Some(thing) = self.left_down(index) {
                text += &format!(" With {}, {thing} can stay down.", column.name_within());
            }
        }
        let protects_less = |column: &Column| self.columns.iter().any(|other| column.protects_less_than(other));
        let chosen = self.winner().map_or(&self.columns[..], |index| &self.columns[index..=index]);
        if chosen.iter().any(protects_less) {
            text += " Without a fast kill command, a volume stays writable after it loses its lock. The table does not \
                     count that risk.";
        }
        text.extend(self.before_a_change().map(|warning| format!(" {warning}")));
        text
    }

    /// `None`: no column and no advice has another io_timeout than the scenario.
    pub(super) fn before_a_change(&self) -> Option<String> {
        let advised = self.advice.iter().map(|advice| advice.io_timeout);
        let mut io_timeouts = self.columns.iter().map(|column| column.io_timeout).chain(advised);
        let warning = format!("{} `leaselab tune` says where to set it, and how.", explain::settings::ALL_TOGETHER);
        io_timeouts.any(|seconds| seconds != self.io_timeout).then_some(warning)
    }
}
