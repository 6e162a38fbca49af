//! How reports name the violation of each property, and how they rank its harm. A *property* is an invariant that the
//! model checks; texts for operators call it a *rule*.

use model::history::Property;

/// The words for a property.
#[derive(Clone, Copy, Debug)]
pub struct Rule {
    /// The place of the property in the order of harm. 0 is the worst.
    pub rank: u8,
    /// The violation in two to four words, for a table.
    pub short: &'static str,
    /// The headline for a check that has found a violation.
    pub can: &'static str,
    /// Why a violation matters.
    pub(super) harm: &'static str,
}

impl Rule {
    /// Says why a violation matters, in a sentence.
    pub fn harm(&self) -> &'static str {
        self.harm
    }
}

/// Returns the rank, the short name, the headline and the harm of a violation of this property.
pub fn rule(property: Property) -> Rule {
    match property {
        Property::Exclusion => Rule {
            rank: 0,
            short: "two owners",
            can: "Two hosts can own the same lease",
            harm: "A lease exists to prevent exactly this: both could write to the disk that it guards.",
        },
        Property::ActiveVolume => Rule {
            rank: 1,
            short: "two writers",
            can: "Two hosts can write to the same volume",
            harm: "This can destroy the data on the volume.",
        },
        Property::GroupMetadata => Rule {
            rank: 2,
            short: "two changes",
            can: "Two hosts can change the same volume group at once",
            harm: "One change can undo the other, so that volumes vanish or overlap.",
        },
        Property::Reactivation => Rule {
            rank: 25,
            short: "volume out of use",
            can: "A volume can be out of use for another time than expected",
            harm: "Its users wait longer than planned, or a lock has not protected it for as long as it should.",
        },
        Property::OneCopy => Rule {
            rank: 3,
            short: "two copies",
            can: "Two copies of a VM can write to one disk",
            harm: "This can destroy its file systems.",
        },
        Property::Image => Rule {
            rank: 4,
            short: "old memory",
            can: "A VM can resume from old memory",
            harm: "Its memory no longer matches its disk, which can destroy its file systems.",
        },
        Property::HostId => Rule {
            rank: 8,
            short: "host id used twice",
            can: "Two hosts can use the same host id",
            harm: "Hosts with one id cannot keep each other from a lease.",
        },
        Property::Deadline => Rule {
            rank: 9,
            short: "used too long",
            can: "A host can use its lease too long",
            harm: "From then on another host may take the lease.",
        },
        Property::Agreement => Rule {
            rank: 10,
            short: "ballot broken",
            can: "The ballot for a lease can choose two owners",
            harm: "The ballot on disk must choose one owner for each version of a lease.",
        },
        Property::Durable => Rule {
            rank: 11,
            short: "owner not on disk",
            can: "A host can own a lease without the disk saying so",
            harm: "Another host can find the lease free.",
        },
        Property::Generations => Rule {
            rank: 12,
            short: "generation reused",
            can: "A host can be mistaken for its earlier run",
            harm: "Other hosts cannot tell which of its leases are still in use.",
        },
        Property::Zombie => Rule {
            rank: 13,
            short: "goes on with lost leases",
            can: "A host can go on with leases that it gave up",
            harm: "Its writes can disturb the next owner.",
        },
        Property::Killing => Rule {
            rank: 14,
            short: "programs ended wrongly",
            can: "A host can fail to end its programs as it must",
            harm: "Programs must get their time to end, and be gone before another host takes over.",
        },
        Property::Sector => Rule {
            rank: 15,
            short: "foreign sector written",
            can: "A host can write where it must not",
            harm: "This can destroy the record of another host or lease.",
        },
        Property::Format => Rule {
            rank: 16,
            short: "invalid record",
            can: "A host can write an invalid record",
            harm: "Other hosts may refuse or misread it.",
        },
        Property::Index => Rule {
            rank: 17,
            short: "index wrong",
            can: "The index of leases can lose or confuse a lease",
            harm: "A new lease can be created over one that is in use.",
        },
        Property::Value => Rule {
            rank: 18,
            short: "wrong value",
            can: "A host can read a wrong value from a lease",
            harm: "Programs such as LVM use this value to notice changes.",
        },
        Property::Status => Rule {
            rank: 19,
            short: "wrong host status",
            can: "A host can report a wrong state of another",
            harm: "Programs decide by this report whether to fence a host.",
        },
        Property::Answers => Rule {
            rank: 20,
            short: "wrong answer",
            can: "sanlock can give a false answer",
            harm: "Programs act on these answers.",
        },
        Property::Calm => Rule {
            rank: 21,
            short: "healthy host harmed",
            can: "A healthy host can lose its leases",
            harm: "Its programs lose their leases without need.",
        },
        Property::Progress => Rule {
            rank: 22,
            short: "stays blocked",
            can: "A lease or a request can stay blocked",
            harm: "Programs that wait for it cannot work.",
        },
        Property::Residue => Rule {
            rank: 23,
            short: "looks taken",
            can: "A free lease can look taken",
            harm: "Other hosts wait for it or are refused.",
        },
        Property::Up => Rule {
            rank: 24,
            short: "downtime",
            can: "A VM can be down for longer or shorter than stated",
            harm: "The scenario states the allowed time as restart_within.",
        },
        Property::Events => Rule {
            rank: 26,
            short: "message astray",
            can: "A message between hosts can go astray",
            harm: "Hosts use such messages to ask for a lease or a reset.",
        },
        Property::Life => Rule {
            rank: 27,
            short: "done twice at once",
            can: "A host can do twice at once what may run only once",
            harm: "The older one can overtake the newer one.",
        },
        Property::PoolManager => Rule {
            rank: 5,
            short: "two pool managers",
            can: "Two hosts can manage the same storage pool",
            harm: "Each can overwrite what the other has changed, so disks and leases can be lost.",
        },
        Property::Xlease => Rule {
            rank: 6,
            short: "lease not indexed",
            can: "The lease of a VM can vanish from its place",
            harm: "The VM then cannot start, or can start twice.",
        },
        Property::Volume => Rule {
            rank: 7,
            short: "two jobs",
            can: "Two storage jobs can change the same volume",
            harm: "The volume then counts as intact, and contains parts of both.",
        },
        Property::Belief => Rule {
            rank: 29,
            short: "two places",
            can: "The manager can believe that a VM runs twice",
            harm: "It may then start or destroy the wrong copy.",
        },
        Property::Pace => Rule {
            rank: 28,
            short: "wrong pace",
            can: "A host can work at the wrong pace",
            harm: "The timeouts of all hosts rely on this pace.",
        },
    }
}
