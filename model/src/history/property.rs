//! The invariants that the history checks, by name. Code and reports call an invariant a *property*.

use std::fmt;

/// Defines [`Property`] from a list with the variant, the short name and the sentence of each invariant.
macro_rules! properties {
    ($( $name:ident $id:literal $title:literal )*) => {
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

            /// Finds an invariant by its short name.
            pub fn from_id(id: &str) -> Option<Property> {
                match id { $( $id => Some(Property::$name), )* _ => None }
            }
        }
    };
}

properties! {
    Exclusion "I-EX"
        "Two programs never use one lease at the same time, unless all of them hold it in shared mode."
    HostId "I-HOSTID"
        "Two running daemons never own the same host id (a host's slot on the lease disk) at the same time."
    Deadline "I-WD"
        "A host that stops renewing has stopped using its leases when others may take them: after 8 io_timeouts plus the watchdog's timeout."
    Agreement "I-AGREE"
        "Each grant of a lease has a higher version than the last, the disk names one owner for each version, and no host erases a vote that may count."
    Generations "I-GEN"
        "A host gets a higher generation number at each join, so that others can tell it from its earlier runs."
    Durable "I-DUR"
        "When a program acquires a lease, the disk names its host as the owner."
    Residue "I-RESIDUE"
        "When all I/O has ended, the disk names no live host as the owner of a lease or host id that it does not hold."
    Zombie "I-ZOMBIE"
        "A daemon that has lost its host id acquires no more leases, and one that has left a lockspace writes nothing there."
    Sector "I-SECTOR"
        "A host writes one sector at a time, and never a sector that is reserved for another host."
    Life "I-LIFE"
        "A daemon reuses no buffer or sector while an I/O to it is in flight, and renews each host id in one loop only."
    Progress "I-PROG"
        "After all faults are repaired, each request is answered and each lease is acquired again within a stated time."
    Calm "I-CALM"
        "A host whose storage, clock and threads work is not reset, keeps its host id and kills no program."
    Killing "I-KILL"
        "A host that could not renew for 8 io_timeouts asks the programs with leases to end, kills them after a grace period, and admits no new ones."
    Status "I-STATUS"
        "A daemon's report about other hosts agrees with the records that it read, and it calls no live host dead."
    Format "I-FMT"
        "Each sector that a host writes is a valid record for its place, with the right names, sizes and checksum."
    Value "I-LVB"
        "The owner of a lease reads the value (lock value block) that the last exclusive owner stored in it."
    Events "I-EVT"
        "A message between hosts (an event, or a request for a lease) reaches the host and generation that it is for, and no other."
    Index "I-INDEX"
        "A lease that was created stays in the index of leases until it is deleted, and no two leases get the same place on disk."
    Answers "I-ANS"
        "A daemon's answers are true: success means held, joined or released, and a refusal names a reason that exists."
    Pace "I-PACE"
        "A host renews every 2 io_timeouts, and joins, acquires and releases take no longer than their I/O and their prescribed waits."
    OneCopy "I-ONE"
        "Only the copy of a VM that was started last writes to its disk."
    Image "I-IMAGE"
        "A paused VM resumes from its memory only if it has not run on another host since."
    Up "I-UP"
        "A VM that lost its host runs again within the time that its scenario states, neither later nor earlier."
    Belief "I-BELIEF"
        "The manager never believes that a VM runs on two hosts while only one copy has run at a time."
    PoolManager "I-SPM"
        "Only the host that became the pool manager last changes the pool's metadata."
    Xlease "I-XLEASE"
        "The lease of a VM is where the index says, and no other lease is there."
    Volume "I-VOLUME"
        "A storage job changes a volume only as long as the volume has the generation for which the job was ordered."
    ActiveVolume "I-LV"
        "No write reaches a logical volume after another host has activated it, unless both hosts have it in shared mode."
    GroupMetadata "I-VG"
        "No command changes the metadata of a volume group after a command on another host has begun to change it."
    Reactivation "I-ACTIVE"
        "A logical volume that no host can use is active again within the time that its scenario states, neither later nor earlier."
}

impl fmt::Display for Property {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.id())
    }
}
