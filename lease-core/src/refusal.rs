//! Refusals: the negative answers of the engine, with sanlock's names and result codes.
//!
//! Small codes are errnos of the kernel, and those from -201 on are sanlock's own.

macro_rules! refusals {
    (
        kernel { $( $(#[$doc:meta])* $name:ident = $code:literal $words:literal; )* }
        sanlock { $( $(#[$own_doc:meta])* $own:ident = $own_code:literal $own_words:literal; )* }
    ) => {
        /// The reason why a request was refused or an operation failed. [`Refusal::code`] returns sanlock's result
        /// code.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, thiserror::Error)]
        #[non_exhaustive]
        pub enum Refusal {
            $( $(#[$doc])* #[error("{} ({})", $words, $code)] $name, )*
            /// Another errno from the kernel, as a positive number.
            #[error("errno -{0}")]
            Errno(u16),
            $( $(#[$own_doc])* #[error("{} ({})", $own_words, $own_code)] $own, )*
        }

        impl Refusal {
            /// Returns the refusal with this negative result code. A code without a name becomes [`Refusal::Errno`].
            pub const fn from_code(code: i32) -> Refusal {
                match code {
                    $( $code => Refusal::$name, )*
                    $( $own_code => Refusal::$own, )*
                    _ => Refusal::Errno(code.unsigned_abs() as u16),
                }
            }

            /// Returns sanlock's result code, a negative number.
            pub const fn code(self) -> i32 {
                match self {
                    $( Refusal::$name => $code, )*
                    Refusal::Errno(errno) => -(errno as i32),
                    $( Refusal::$own => $own_code, )*
                }
            }
        }
    };
}

refusals! {
    kernel {
        /// -1: the client wants to release a resource that it does not hold.
        NotHeld = -1 "not held";
        /// -2 (ENOENT): not found, or no free AIO slot.
        NotFound = -2 "not found";
        /// -7 (E2BIG): more bytes than a sector can contain.
        TooBig = -7 "too big";
        /// -11 (EAGAIN): the resource is being released, or other hosts hold it shared.
        Again = -11 "try again";
        /// -16 (EBUSY): the resource is being acquired, a command of this client is running, or the lockspace is in use.
        Busy = -16 "busy";
        /// -17 (EEXIST): the resource is already held, or the lockspace already joined.
        Exists = -17 "exists";
        /// -19 (ENODEV): the disk cannot be opened.
        NoDevice = -19 "no device";
        /// -22 (EINVAL): invalid arguments.
        Invalid = -22 "invalid";
        /// -28 (ENOSPC): the lockspace is missing or failing.
        LockspaceFailing = -28 "lockspace missing or failing";
        /// -32 (EPIPE): the client is gone.
        ClientGone = -32 "client gone";
        /// -50: the maximum number of clients already receives the events of the lockspace.
        NoEventSlot = -50 "no event slot";
        /// -90 (EMSGSIZE): a short transfer.
        ShortIo = -90 "short transfer";
        /// -114 (EALREADY): the client already holds the resource in that mode.
        Already = -114 "already so";
        /// -115 (EINPROGRESS): the lockspace is being joined or left.
        InProgress = -115 "in progress";
        /// -117 (EUCLEAN): there is an orphan, and the request does not adopt it.
        OrphanExists = -117 "orphan";
    }
    sanlock {
        /// -201: a join was aborted. Also: a released resource remains held, because one of several clients of the host
        /// had converted it for itself.
        Aborted = -201 "aborted";
        /// -202: an I/O has timed out. It may still take effect.
        AioTimeout = -202 "I/O timed out";
        /// -203: there is no wdmd, or its fire timeout is wrong.
        WatchdogError = -203 "no watchdog";
        /// -204: the record is too old a format for a dead mark.
        Incompatible = -204 "format too old";
        /// -210: a ballot could not read the blocks.
        DblockRead = -210 "block read failed";
        /// -211: a ballot could not write this host's block.
        DblockWrite = -211 "block write failed";
        /// -212: there is a block with a higher lease version.
        DblockLver = -212 "higher version";
        /// -213: there is a block with a higher ballot number.
        DblockMbal = -213 "larger ballot number";
        /// -214: the checksum of a block is wrong.
        DblockChecksum = -214 "block checksum";
        /// -223: there is no lease.
        LeaderMagic = -223 "no lease there";
        /// -224: the format has another major version.
        LeaderVersion = -224 "format version";
        /// -225: the sector size is neither 512 nor 4096.
        LeaderSectorSize = -225 "sector size";
        /// -226: the record names another lockspace.
        LeaderLockspace = -226 "other lockspace name";
        /// -227: the record names another resource.
        LeaderResource = -227 "other resource name";
        /// -228: the host id is larger than the lease's number of hosts.
        LeaderNumHosts = -228 "host id above num_hosts";
        /// -229: the checksum of a record is wrong.
        LeaderChecksum = -229 "checksum";
        /// -230: the sector size and the align size do not match.
        LockspaceSizes = -230 "sector and align size";
        /// -231: the host id is too large for the lockspace.
        InvalidHostId = -231 "host id too large";
        /// -240: the leader does not have the requested version.
        AcquireLver = -240 "other version";
        /// -241: the owner cannot be checked, because its lockspace is not known.
        AcquireLockspace = -241 "lockspace not known";
        /// -243: the owner is alive.
        AcquireIdLive = -243 "owner alive";
        /// -244: the value of another host was committed.
        AcquireOwned = -244 "owned by another";
        /// -245: the ballot has committed the value of another host.
        AcquireOther = -245 "committed another";
        /// -246: at each attempt, a shared acquire found a host that held the lease briefly.
        AcquireShRetry = -246 "shared retries used up";
        /// -247: the owner may be dead, and the client does not want to wait until that is certain.
        AcquireOwnedRetry = -247 "would have to wait";
        /// -248: the generation in the owner's delta lease is lower than the one in the leader.
        AcquireGenerationBack = -248 "owner's generation went back";
        /// -249: the owner is silent, but its leases do not expire.
        AcquireNoTimeout = -249 "owner does not expire";
        /// -250: the leader does not have the version to release.
        ReleaseLver = -250 "other version";
        /// -251: this host does not own the leader, so it cannot release it.
        ReleaseOwner = -251 "other owner";
        /// -252: what sanlock 5 answers in place of -250.
        ReleaseOtherVersion = -252 "other version";
        /// -253: what sanlock 5 answers in place of -251.
        ReleaseOtherOwner = -253 "other owner";
        /// -260: another owner, generation or name is in the record of this host.
        RenewOwner = -260 "host id taken";
        /// -261: the record of this host has changed although the last renewal succeeded.
        RenewDiff = -261 "record changed";
        /// -262: another host uses the host id.
        HostIdBusy = -262 "host id busy";
        /// -263: another host has marked this host dead.
        RenewMarkedDead = -263 "marked dead";
        /// -270: there is no request record.
        RequestMagic = -270 "no request record there";
        /// -271: the format of the request record has another major version.
        RequestVersion = -271 "request format version";
        /// -272: the requested version is not higher than the one that is held.
        RequestOld = -272 "request for a version that is over";
        /// -273: there is a request for a higher version already.
        RequestLver = -273 "a higher version is asked for";
        /// -274: there is no resource index.
        RindexMagic = -274 "no index there";
        /// -275: the format of the index has another major version.
        RindexVersion = -275 "index format version";
        /// -276: the index belongs to another lockspace.
        RindexLockspace = -276 "index of another lockspace";
        /// -277: the offset is not that of a resource's area, or the index states another location for itself.
        RindexOffset = -277 "offset in an index";
        /// -278: another name is recorded for the offset.
        RindexDiff = -278 "other name at the offset";
        /// -280: the host to mark dead has another generation.
        HostGeneration = -280 "other generation";
        /// -285: a compare-and-write found other contents in the sector.
        CawMiscompare = -285 "miscompare";
        /// -286: a compare-and-write has failed or timed out. It may have taken effect.
        CawError = -286 "compare-and-write failed";
        /// -288: the disk refuses compare-and-write as an illegal request.
        CawIllegal = -288 "compare-and-write refused";
    }
}

impl Refusal {
    /// Whether an I/O has failed, so that another attempt may help. The other refusals are based on the request, on the
    /// daemon's state or on data that were read. [`Refusal::NotFound`] counts, because an I/O that finds no free slot
    /// fails with it.
    pub const fn is_io(self) -> bool {
        matches!(
            self,
            Refusal::AioTimeout
                | Refusal::Errno(_)
                | Refusal::ShortIo
                | Refusal::NoDevice
                | Refusal::NotFound
                | Refusal::CawError
                | Refusal::CawIllegal
        )
    }
}
