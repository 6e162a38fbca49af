//! Shared LVM on the real sanlock and wdmd: the split brains of the guide, and the procedures that it calls safe.

use super::says;
use crate::support::{SANLOCK, folder, sample, sanlock_5, sanlock_is_installed};

/// The safe procedures with classic leases.
const SAFE: &str = "lvm-daemon-killed-in-a-request lvm-storage-lost lvm-storage-lost-kill-command lvm-storage-lost-deactivated lvm-reset-by-a-reboot \
    lvm-reset-of-the-services-safely lvm-migration-without-faults lvm-global-lock-moved";

#[test]
#[ignore = "slow"]
fn classic_leases_have_the_split_brains_and_the_safe_procedures_of_the_guide() {
    if !sanlock_is_installed() {
        return;
    }
    let here = &folder("lvm");
    let splits = "lvm-reset-of-the-services lvm-sanlock-restarted lvm-daemon-killed-before-sanlock-reads \
        lvm-storage-lost-dropped lvm-storage-lost-no-watchdog";
    let [splits, safe] = [splits, SAFE].map(|names| Vec::from_iter(sample(names.split_whitespace(), 4)));
    says(here, &format!("confirm --property I-LV {}", splits.join(" ")), 0, &format!("{} confirmed", splits.len()));
    let expected = format!("{0} of {0} verdicts as expected", safe.len());
    says(here, &format!("simulate {} --seeds 0..1 --sanlock {SANLOCK}", safe.join(" ")), 0, &expected);
    // With 3.8.5, an adoption also shows the harmless weak point `orphan_only`.
    let adopted = "simulate lvm-daemon-restart-adopted --seed 35";
    says(here, &format!("{adopted} --sanlock {SANLOCK}"), 0, "I-ANS is violated");
}

#[test]
fn fencing_has_the_split_brains_and_the_safe_procedures_of_the_guide() {
    let Some(program) = sanlock_5() else { return };
    let here = &folder("lvm-five");
    let splits = "lvm-sharer-not-fenced lvm-fenced-wrong-generation lvm-fenced-keys-forgotten lvm-same-host-id \
        lvm-migration-unanswered lvm-daemon-killed-before-sanlock-reads";
    says(here, &format!("confirm --property I-LV {splits} --sanlock {program}"), 0, "6 confirmed");
    let safe = "lvm-fenced lvm-fenced-with-timeout lvm-fenced-after-adoption lvm-fenced-again-by-force lvm-storage-lost \
        lvm-daemon-killed-in-a-request";
    let simulate = format!("simulate {safe} --profile sanlock_5_1 --seeds 0..1 --sanlock {program}");
    says(here, &simulate, 0, "6 of 6 verdicts as expected");
}
