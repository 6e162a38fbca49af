//! Words the decision: the headline, the marks of the columns, and what to do.

use super::decision::Gain;
use super::pairs::Kind;
use super::{Column, Comparison, Hazard};
use crate::results::CampaignVerdict::Undecided;
use crate::results::CampaignVerdict::{Holds, NotExercised, Violated};
use text::number::counted;
use tune::words::listed;

impl Comparison {
    /// Returns the words that mark a column as the best or as dangerous. `None`: it is neither.
    pub fn mark(&self, index: usize) -> Option<&'static str> {
        let (column, is_best) = (&self.columns[index], self.best() == Some(index));
        let marks = [
            (is_best && column.lost_leases.value >= 1.0, "least bad"),
            (is_best, "best"),
            (column.has_two_writers(), "two writers"),
            (column.can_reset_hosts, "can reset hosts"),
            (column.hazards.contains(&Hazard::ShortWatchdog), "watchdog too short"),
            (column.hazard.is_some(), "unsafe"),
            (column.hazards.contains(&Hazard::AdoptionFails), "adoption fails"),
            (self.keeps_hosts_out(column), "hosts cannot join"),
            (!column.is_tested(), "not tested"),
            (self.gives_up_timeout(column) && column.fences_itself, "relies on fencing"),
            (self.gives_up_timeout(column), "needs fencing"),
            (self.has_more_split_brain(column), "more split brain"),
            (column.cannot_fence, "cannot fence"),
            (self.left_down(index).is_some(), "no recovery"),
        ];
        marks.into_iter().find(|(applies, _)| *applies).map(|(_, mark)| mark)
    }

    /// Says which choice of settings is best, or else what each gains, and which are dangerous. Has no full stop.
    pub fn headline(&self) -> String {
        if self.columns.iter().all(Column::has_two_writers) {
            return "With each setting, two hosts write to one volume".to_owned();
        }
        let mut answer = match self.leader() {
            _ if !self.columns.iter().any(Column::is_tested) => {
                return "No setting is the best, because the runs tested none of them".to_owned();
            }
            Some(leader) => self.words_of_leader(leader),
            None => self.words_without_leader(),
        };
        let mut dangers = self.columns.iter().filter_map(|column| self.danger_of(column)).collect::<Vec<_>>();
        dangers.sort_unstable();
        dangers.dedup();
        for danger in dangers {
            let columns = self.columns.iter().filter(|column| self.danger_of(column) == Some(danger));
            let names = columns.map(|column| column.name_within().to_owned()).collect::<Vec<_>>();
            answer += &format!("; with {}, {danger}", listed(&names));
        }
        answer
    }

    /// Says what the figures of a column do not show, as a clause.
    fn danger_of(&self, column: &Column) -> Option<&'static str> {
        Some(match column.hazards.first() {
            _ if column.has_two_writers() => "two hosts write to one volume",
            Some(hazard) => hazard.words(),
            None if self.gives_up_timeout(column) && column.fences_itself => {
                "only fencing keeps two hosts from writing"
            }
            None if self.gives_up_timeout(column) => "a dead host's leases stay blocked",
            None => return None,
        })
    }

    fn words_of_leader(&self, leader: usize) -> String {
        let (column, others) =
            (&self.columns[leader], (0..self.columns.len()).filter(|it| *it != leader).collect::<Vec<_>>());
        let but = self.objection(column).map_or(String::new(), |objection| format!(", but {objection}"));
        match self.rescue(column) {
            Some(rescue) => format!("{} {rescue}{but}", column.name()),
            None => format!("{} {}{but}{}", column.name(), self.advantage(leader, &others), self.no_rescue()),
        }
    }

    /// Names the columns that no other beats, and what each of them gains.
    fn words_without_leader(&self) -> String {
        let all = (0..self.columns.len()).collect::<Vec<_>>();
        let unbeaten =
            all.iter().copied().filter(|one| !all.iter().any(|other| self.beats(*other, *one))).collect::<Vec<_>>();
        // A column that is alone there has a rival that only a third one beats.
        let is_left = |one: &usize| {
            unbeaten.contains(one) || unbeaten.len() < 2 && !unbeaten.iter().any(|it| self.beats(*it, *one))
        };
        let (left, beaten) = all.into_iter().partition::<Vec<_>, _>(is_left);
        let gain = |one: &usize| {
            let (other, gain) = left.iter().find_map(|other| Some((*other, self.compare(*one, *other)[0]?)))?;
            Some(format!("{} {}", self.columns[*one].name_within(), self.words_of_gain(gain, *one, other)))
        };
        let gains = left.iter().filter_map(gain).collect::<Vec<_>>();
        if !gains.is_empty() {
            return format!("No setting is the best: {}{}", gains.join(", but "), self.no_rescue());
        }
        let names = |all: &[usize]| {
            let name =
                |it: &usize| if *it == all[0] { self.columns[*it].name() } else { self.columns[*it].name_within() };
            listed(&all.iter().map(|it| name(it).to_owned()).collect::<Vec<_>>())
        };
        let savers = left.iter().copied().filter(|it| self.saves_all(&self.columns[*it])).collect::<Vec<_>>();
        match beaten.into_iter().find(|loser| left.iter().all(|it| self.beats(*it, *loser))) {
            _ if !savers.is_empty() => {
                let each = if savers.len() > 1 { " each" } else { "" };
                format!("{}{each} would have saved the {}", names(&savers), self.things())
            }
            Some(loser) => {
                let loser = self.columns[loser].name_within();
                format!("{} do equally well, and better than {loser}{}", names(&left), self.no_rescue())
            }
            None => format!("No setting is clearly better in {}{}", counted(self.runs, "run"), self.no_rescue()),
        }
    }

    /// Says what speaks for the column that beats the `others`. A harm says more than that a limit on it was broken.
    fn advantage(&self, leader: usize, others: &[usize]) -> String {
        let harms = Kind::ALL.into_iter().filter(|kind| *kind != Kind::BreaksLimits).map(Gain::Less);
        let gains = harms.chain([Gain::SplitBrain, Gain::Less(Kind::BreaksLimits), Gain::Gate, Gain::Safety]);
        let mut pairs = gains.flat_map(|gain| others.iter().map(move |other| (gain, *other)));
        let is_plain =
            |gain, other| self.gains(gain, leader, other) && (gain == Gain::Safety || !self.gains(gain, other, leader));
        match pairs.find(|(gain, other)| is_plain(*gain, *other)).expect("it has won by one of these") {
            (Gain::Less(kind), other) => {
                let [none, least, less] = kind.words(self.things());
                match others.iter().all(|other| is_plain(Gain::Less(kind), *other)) {
                    _ if kind.is_absent(&self.columns[leader]) => none,
                    true => least,
                    false => format!("{less} than {}", self.columns[other].name_within()),
                }
            }
            (gain, other) => self.words_of_gain(gain, leader, other),
        }
    }

    fn words_of_gain(&self, gain: Gain, one: usize, other: usize) -> String {
        match gain {
            Gain::Safety if self.gains(gain, other, one) => "avoids one hazard".to_owned(),
            Gain::Safety => "is safer".to_owned(),
            Gain::SplitBrain => "has less split brain".to_owned(),
            Gain::Gate => "passes the gate".to_owned(),
            Gain::Less(kind) => {
                let [_, _, less] = kind.words(self.things());
                self.differences.traded(kind, one, other).map_or(less, |thing| format!("is better for {thing}"))
            }
        }
    }

    /// Says how a column would have helped in an incident. `None`: it would not, or there was none.
    fn rescue(&self, column: &Column) -> Option<String> {
        (self.is_incident && column.keeps_leases()).then(|| match self.saves_all(column) {
            true => format!("would have saved the {}", self.things()),
            false => format!("would have kept the leases, but not all {}", self.things()),
        })
    }

    fn saves_all(&self, column: &Column) -> bool {
        self.is_incident && column.saves() && column.stuck.is_empty()
    }

    fn no_rescue(&self) -> String {
        match self.is_incident && !self.columns.iter().any(Column::keeps_leases) {
            true => format!("; none of these settings is sure to save the {} in an outage like it", self.things()),
            false => String::new(),
        }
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
        let is_missed = |column: &Column| column.verdict == Some(Violated) && column.runs_breaking_limits == Some(0);
        let reason =
            if self.columns.iter().any(is_missed) { " It tries more seeds and hard cases than the table." } else { "" };
        Some(format!("The gate {clauses}.{reason}"))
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
        if self.columns.iter().any(|column| column.unlocked_writes.is_some_and(|it| it.value > 0.0)) {
            sentences.push("An unlocked write reaches a volume a minute or more after its host has lost the lock.");
        }
        if self.columns.iter().any(Column::is_present) {
            sentences.push("The column \"as it is\" uses the scenario's own settings.");
        }
        if self.columns.iter().any(|column| column.two_owners_seconds.value > 0.0) {
            sentences.push("Split brain per run is the time during which two hosts own one lease.");
        }
        if self.columns.iter().any(|column| column.hazards.contains(&Hazard::AdoptionFails)) {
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
        let mut text = match (&self.advice, self.best().map(|index| &self.columns[index])) {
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
            (None, None) if self.leader().is_some_and(|index| self.columns[index].cannot_fence) => {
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
        let stays = self.advice.is_none() && self.best().is_some_and(|index| self.columns[index].is_present());
        text.extend(self.before_a_change().filter(|_| !stays).map(|warning| format!(" {warning}")));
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
