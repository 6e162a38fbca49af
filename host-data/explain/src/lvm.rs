//! The procedures for shared LVM that several commands print. Each says with which releases it was tried on real hosts,
//! which `docs/concepts/trust.md` describes. The macros let the table join a procedure with other text.

macro_rules! adoption {
    () => {
        "`lvmlockd --adopt 1` takes the locks over after a crash, but hangs in LVM 2.03.25 to 2.03.40 (on real hosts, \
         2.03.16 works and 2.03.31 hangs; the range is read from the source). From 2.03.25 on, start lvmlockd without \
         it, run `vgchange --lockstart --lockopt adopt`, and then `lvchange -aey --lockopt adopt VG/LV` for each \
         exclusive lock (tried with 2.03.31, but only after the volume was deactivated). A group that fences cannot \
         use adoption (read from the source, not run)."
    };
}

macro_rules! removal {
    () => {
        "end what uses the volumes of the group, and run `dmsetup remove` for each but lvmlock: LVM's own commands fail \
         without the disk (tried on real hosts with LVM 2.03.16 and 2.03.31). `dmsetup ls` lists them as VG-LV, with \
         each dash within a name doubled. Only when none is left,"
    };
}

pub(crate) use {adoption, removal};

/// How a new lvmlockd takes over the locks of one that has died.
pub const ADOPTION: &str = adoption!();

/// How to free a group from its volumes after a loss of storage. It begins within a sentence, and ends where
/// `lvmlockctl --drop` must follow.
pub const REMOVAL: &str = removal!();
