//! The invariants that the history checks, by name. Code and reports call an invariant a *property*.

use std::fmt;

/// How reports name the violation of a property, and how they rank its harm. Texts for operators call a property a
/// *rule*.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Rule {
    /// The place of the property in the order of harm. 0 is the worst.
    pub rank: u8,
    /// Whether the violation is a state with an end, and not a single event.
    pub lasts: bool,
    /// Whether a violation means two owners or two writers of one thing, and not only a step towards that.
    pub is_split_brain: bool,
    /// The violation in two to four words, for a table.
    pub short: &'static str,
    /// The headline for a check that has found a violation.
    pub can: &'static str,
    harm: &'static str,
}

impl Rule {
    /// Says why a violation matters, in a sentence.
    pub fn harm(&self) -> &'static str {
        self.harm
    }
}

/// Defines [`Property`] from a row for each invariant: the variant, the short name, the sentence, and the [`Rule`].
macro_rules! properties {
    ($( $name:ident = $id:literal { title: $title:literal, $($rule:tt)* } )*) => {
        /// An invariant. Reports, scenarios and traces use these names.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        pub enum Property {
            $( #[doc = $title] $name, )*
        }

        impl Property {
            pub const ALL: &'static [Property] = &[ $( Property::$name, )* ];

            /// The short name, such as `I-EX`.
            pub const fn id(self) -> &'static str {
                match self { $( Property::$name => $id, )* }
            }

            /// The invariant in one sentence.
            pub const fn title(self) -> &'static str {
                match self { $( Property::$name => $title, )* }
            }

            /// The words for a violation, and its rank.
            #[doc(hidden)]
            pub const fn rule(self) -> Rule {
                const RULES: &[Rule] = &[ $( Rule { $($rule)* }, )* ];
                RULES[self as usize]
            }

            /// Finds an invariant by its short name.
            pub fn from_id(id: &str) -> Option<Property> {
                match id { $( $id => Some(Property::$name), )* _ => None }
            }
        }
    };
}

properties! {
    Exclusion = "I-EX" {
        title: "Two programs never use one lease at the same time, unless all of them hold it in shared mode.",
        rank: 0, lasts: true, is_split_brain: true, short: "two owners",
        can: "Two hosts can own the same lease",
        harm: "A lease exists to prevent exactly this: both could write to the disk that it guards.",
    }
    HostId = "I-HOSTID" {
        title: "Two running daemons never own the same host id (a host's slot on the lease disk) at the same time, and each performs the reads and waits that ensure this.",
        rank: 8, lasts: false, is_split_brain: false, short: "host id used twice",
        can: "Two hosts can use the same host id",
        harm: "Hosts that share an id cannot exclude each other from a lease.",
    }
    Deadline = "I-WD" {
        title: "A host that stops renewing stops using its leases before others may take them: after 8 io_timeouts plus the watchdog's timeout.",
        rank: 9, lasts: true, is_split_brain: false, short: "used too long",
        can: "A host can use its lease too long",
        harm: "From then on another host may take the lease.",
    }
    Agreement = "I-AGREE" {
        title: "Each grant of a lease has a higher version than the last, the disk names one owner for each version, and no host erases a vote that may count or skips a step of a ballot, a takeover or a release.",
        rank: 10, lasts: false, is_split_brain: false, short: "ballot broken",
        can: "The ballot for a lease can choose two owners",
        harm: "The ballot on disk must choose one owner for each version of a lease.",
    }
    Generations = "I-GEN" {
        title: "Each join gives a host a higher generation, so that other hosts can distinguish it from its earlier instances.",
        rank: 12, lasts: false, is_split_brain: false, short: "generation reused",
        can: "A host can be mistaken for its earlier instance",
        harm: "Other hosts cannot tell which of its leases are still in use.",
    }
    Durable = "I-DUR" {
        title: "When a program acquires a lease, the disk names its host as the owner.",
        rank: 11, lasts: false, is_split_brain: false, short: "owner not on disk",
        can: "A host can own a lease without the disk saying so",
        harm: "Another host can find the lease free.",
    }
    Residue = "I-RESIDUE" {
        title: "When all I/O has ended, the disk names no live host as the owner of a lease or host id that it does not hold.",
        rank: 23, lasts: false, is_split_brain: false, short: "looks taken",
        can: "A free lease can look taken",
        harm: "Other hosts wait for it or are refused.",
    }
    Zombie = "I-ZOMBIE" {
        title: "A daemon that has lost its host id acquires no more leases, and one that has left a lockspace writes nothing there.",
        rank: 13, lasts: false, is_split_brain: false, short: "goes on with lost leases",
        can: "A host can keep acting on leases that it gave up",
        harm: "Its writes can disturb the next owner.",
    }
    Sector = "I-SECTOR" {
        title: "A host writes one sector at a time, and never a sector that is reserved for another host.",
        rank: 15, lasts: false, is_split_brain: false, short: "foreign sector written",
        can: "A host can write where it must not",
        harm: "This can destroy the record of another host or lease.",
    }
    Life = "I-LIFE" {
        title: "A daemon reuses no buffer or sector while an I/O to it is in flight, and renews each host id in one loop only.",
        rank: 27, lasts: false, is_split_brain: false, short: "done twice at once",
        can: "A host can overlap operations that must be sequential",
        harm: "The older operation can overtake the newer one.",
    }
    Progress = "I-PROG" {
        title: "After all faults are repaired, each request completes and each lease is acquired again within a stated time.",
        rank: 22, lasts: false, is_split_brain: false, short: "stays blocked",
        can: "A lease or a request can stay blocked",
        harm: "Programs that wait for it cannot work.",
    }
    Calm = "I-CALM" {
        title: "A host whose storage, clock and threads work is not reset, keeps its host id and kills no program.",
        rank: 21, lasts: false, is_split_brain: false, short: "healthy host harmed",
        can: "A healthy host can lose its leases",
        harm: "Its programs lose their leases needlessly.",
    }
    Killing = "I-KILL" {
        title: "A host that could not renew for 8 io_timeouts tells its lease holders to exit, kills them after a grace period, admits no new ones, and no longer feeds its watchdog.",
        rank: 14, lasts: false, is_split_brain: false, short: "programs ended wrongly",
        can: "A host can fail to stop its programs correctly",
        harm: "Programs must get their grace period, and exit before another host takes over.",
    }
    Status = "I-STATUS" {
        title: "A daemon's report about other hosts agrees with the records that it read, and it calls no live host dead.",
        rank: 19, lasts: false, is_split_brain: false, short: "wrong host status",
        can: "A host can misreport another host's state",
        harm: "Programs use this report to decide whether to fence a host.",
    }
    Format = "I-FMT" {
        title: "Each sector that a host writes is a valid record for its place, with the right names, sizes and checksum.",
        rank: 16, lasts: false, is_split_brain: false, short: "invalid record",
        can: "A host can write an invalid record",
        harm: "Other hosts may refuse or misread it.",
    }
    Value = "I-LVB" {
        title: "The owner of a lease reads the value (lock value block) that the last exclusive owner stored in it.",
        rank: 18, lasts: false, is_split_brain: false, short: "wrong value",
        can: "A host can read a wrong value from a lease",
        harm: "Programs such as LVM use this value to notice changes.",
    }
    Events = "I-EVT" {
        title: "A message between hosts (an event, or a request for a lease) reaches its target host and generation, and no other.",
        rank: 26, lasts: false, is_split_brain: false, short: "message astray",
        can: "A message between hosts can go astray",
        harm: "Hosts use such messages to request a lease or a reset.",
    }
    Index = "I-INDEX" {
        title: "A lease that was created stays in the index of leases until it is deleted, and no two leases get the same place on disk.",
        rank: 17, lasts: false, is_split_brain: false, short: "index wrong",
        can: "The index of leases can lose or confuse a lease",
        harm: "A new lease can be created over one that is in use.",
    }
    Answers = "I-ANS" {
        title: "A daemon's replies are accurate: success means held, joined or released, and a refusal names a reason that applies.",
        rank: 20, lasts: false, is_split_brain: false, short: "wrong answer",
        can: "sanlock can send a false reply",
        harm: "Programs act on these replies.",
    }
    Pace = "I-PACE" {
        title: "A host renews every 2 io_timeouts, and joins, acquires and releases take no longer than their I/O and their prescribed waits.",
        rank: 28, lasts: false, is_split_brain: false, short: "wrong pace",
        can: "A host can work at the wrong pace",
        harm: "The timeouts of all hosts rely on this pace.",
    }
    OneCopy = "I-ONE" {
        title: "Only the copy of a VM that was started last writes to its disk.",
        rank: 3, lasts: true, is_split_brain: true, short: "two copies",
        can: "Two copies of a VM can write to one disk",
        harm: "This can destroy its file systems.",
    }
    Image = "I-IMAGE" {
        title: "A paused VM resumes from its memory only if it has not run on another host since.",
        rank: 4, lasts: true, is_split_brain: true, short: "old memory",
        can: "A VM can resume from old memory",
        harm: "Its memory no longer matches its disk, which can destroy its file systems.",
    }
    Up = "I-UP" {
        title: "The scenario's limits on kills, resets and downtime hold, and a VM that lost its host runs again within the stated time, neither later nor earlier.",
        rank: 24, lasts: true, is_split_brain: false, short: "outage",
        can: "Downtime or other harm can violate the scenario's limits",
        harm: "The scenario does not allow that.",
    }
    Belief = "I-BELIEF" {
        title: "The manager never believes that a VM runs on two hosts while only one copy has run at a time.",
        rank: 29, lasts: false, is_split_brain: false, short: "two places",
        can: "The manager can believe that a VM runs twice",
        harm: "It may then start or destroy the wrong copy.",
    }
    PoolManager = "I-SPM" {
        title: "Only the host that became the pool manager last changes the pool's metadata.",
        rank: 5, lasts: false, is_split_brain: true, short: "two pool managers",
        can: "Two hosts can manage the same storage pool",
        harm: "Each can overwrite what the other has changed, so disks and leases can be lost.",
    }
    Xlease = "I-XLEASE" {
        title: "The lease of a VM is where the index says, and no other lease is there.",
        rank: 6, lasts: false, is_split_brain: false, short: "lease not indexed",
        can: "The lease of a VM can vanish from its place",
        harm: "The VM then cannot start, or can start twice.",
    }
    Volume = "I-VOLUME" {
        title: "A storage job changes a volume only as long as the volume has the generation for which the job was ordered.",
        rank: 7, lasts: false, is_split_brain: true, short: "two jobs",
        can: "Two storage jobs can change the same volume",
        harm: "The volume then counts as intact, and contains parts of both.",
    }
    ActiveVolume = "I-LV" {
        title: "No write reaches a logical volume after another host has activated it, unless both share it and it is not a VM's disk.",
        rank: 1, lasts: false, is_split_brain: true, short: "two writers",
        can: "Two hosts can write to the same volume",
        harm: "This can destroy the data on the volume.",
    }
    GroupMetadata = "I-VG" {
        title: "No command changes the metadata of a volume group after a command on another host has begun to change it.",
        rank: 2, lasts: false, is_split_brain: true, short: "two changes",
        can: "Two hosts can change the same volume group at once",
        harm: "One change can undo the other, so that volumes vanish or overlap.",
    }
    Reactivation = "I-ACTIVE" {
        title: "A logical volume that no host can use is active again within the time that its scenario states, neither later nor earlier.",
        rank: 25, lasts: false, is_split_brain: false, short: "volume out of use",
        can: "A volume's downtime can be longer or shorter than expected",
        harm: "Its users wait longer than planned, or a lock has not protected it for as long as it should.",
    }
}

impl fmt::Display for Property {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.id())
    }
}
