//! The settings of a plan. The table of `explain` says where each belongs.

use crate::formulas::POLLING_INTERVAL;
use crate::multipath::Retries;
use crate::scenario::Trial;
use crate::statement::Statement;
use crate::wait::{Knob, Wait};
use explain::settings as table;
use explain::settings::Setting;
use scenarios::{Mount, Product};
use serde_json::{Value, json};

/// One setting with its value.
#[derive(Clone, PartialEq, Debug)]
pub(super) struct Entry {
    setting: &'static Setting,
    value: String,
    /// What to do, without a full stop.
    instruction: String,
    /// What stands for the setting in a scenario.
    knobs: &'static [Knob],
    /// Whether the advice fails with today's value in its place.
    is_necessary: bool,
}

impl Entry {
    /// Creates an entry. In the `instruction`, `{}` stands for the setting as an operator types it.
    fn new(setting: &'static Setting, value: impl ToString, knobs: &'static [Knob], instruction: &str) -> Entry {
        let value = value.to_string();
        let instruction = instruction.replace("{}", &setting.line(&value));
        Entry { setting, value, instruction, knobs, is_necessary: false }
    }

    pub(super) fn sentence(&self) -> String {
        format!("{} ({}).", self.instruction, if self.is_necessary { "required" } else { "recommended" })
    }

    pub(super) fn details(&self) -> String {
        let Setting { set_in, overridden_by, takes_effect, shown_by, .. } = self.setting;
        format!("`{}`: {set_in} {overridden_by} {takes_effect} {shown_by}", self.setting.line(&self.value))
    }

    pub(super) fn as_json(&self) -> Value {
        let Setting { name, place, .. } = self.setting;
        json!({ "name": name, "value": self.value, "place": place, "is_necessary": self.is_necessary })
    }
}

/// Returns the settings of this cluster.
pub(super) fn entries(statement: &Statement, trial: &Trial, necessary: &[Knob]) -> Vec<Entry> {
    let mut entries = of_sanlock(statement, trial.advised.0.io_timeout as u32);
    entries.extend(match trial.advised.1 {
        Wait::Nfs(mount) => of_mount(statement, mount),
        Wait::Multipath(retries) => of_multipath(retries),
    });
    for entry in &mut entries {
        entry.is_necessary = entry.knobs.iter().any(|knob| necessary.contains(knob));
    }
    if let Some(seconds) = trial.watchdog_to_set {
        // All other values were chosen for this one.
        let entry = Entry::new(&table::WATCHDOG_TIMEOUT, seconds, &[], "Set `{}` in sanlock.conf");
        entries.push(Entry { is_necessary: true, ..entry });
    }
    entries
}

fn of_sanlock(statement: &Statement, io_timeout: u32) -> Vec<Entry> {
    let entry = |setting, instruction: &str| Entry::new(setting, io_timeout, &[Knob::IoTimeout], instruction);
    let join = format!(
        "With <lease> elements in the VMs' XML, add `-o {io_timeout}` to your own `sanlock client add_lockspace` \
         command"
    );
    match statement.site.product {
        Product::Lvm => vec![entry(&table::LVMLOCKD_IO_TIMEOUT, "Start lvmlockd with `{}`")],
        Product::Libvirt => vec![
            entry(&table::LIBVIRT_IO_TIMEOUT, "With auto_disk_leases, set `{}` in qemu-sanlock.conf"),
            Entry::new(&table::ADD_LOCKSPACE_IO_TIMEOUT, io_timeout, &[Knob::IoTimeout], &join),
        ],
        _ => vec![
            entry(&table::VDSM_IO_TIMEOUT, &format!("Set `{{}}` under [sanlock] in {}", table::VDSM_FILE)),
            Entry::new(
                &table::VDSM_WATCHDOG_INTERVAL,
                2 * io_timeout,
                &[],
                "Set `{}` under [spm] in that file, since vdsm advises twice the io_timeout there",
            ),
        ],
    }
}

fn of_multipath(retries: Retries) -> Vec<Entry> {
    vec![
        Entry::new(&table::NO_PATH_RETRY, retries, &[Knob::Retries], "For multipath, set `{}` under overrides"),
        Entry::new(&table::POLLING_INTERVAL, POLLING_INTERVAL, &[], "For multipath, set `{}` under defaults"),
        Entry::new(
            &table::BOOT_DISK_RETRY,
            "queue",
            &[],
            "If hosts boot from the SAN, give that boot disk `{}` under multipaths",
        ),
    ]
}

fn of_mount(statement: &Statement, Mount { timeo, retrans, .. }: Mount) -> Vec<Entry> {
    if !statement.is_ovirt() {
        return vec![
            // It is never required: it has a risk of its own, and only the simulator has shown the reset with `hard`.
            Entry::new(
                &table::NFS_SOFT,
                "soft",
                &[],
                "If the conditions below hold, mount with `{}`, so that I/O fails in the end",
            ),
            Entry::new(
                &table::NFS_TIMEO,
                timeo,
                &[Knob::Timeo],
                &format!("With `soft`, use `{{}}`, which is {} s", timeo / 10),
            ),
            Entry::new(&table::NFS_RETRANS, retrans, &[Knob::Retrans], "With `soft`, use `{}`"),
        ];
    }
    let mut entries = vec![
        Entry::new(&table::OVIRT_TIMEO, timeo, &[Knob::Timeo], "Set {} in each domain's Custom Connection Parameters"),
        Entry::new(&table::OVIRT_RETRANS, retrans, &[Knob::Retrans], "Set {} in the same place"),
    ];
    if statement.site.product == Product::OvirtHosted {
        let (options, knobs) = (format!("timeo={timeo},retrans={retrans}"), &[Knob::Timeo, Knob::Retrans]);
        entries.push(Entry::new(
            &table::HOSTED_ENGINE_MOUNT_OPTIONS,
            options,
            knobs,
            "Set `{}` in hosted-engine.conf, and keep the other options of that line",
        ));
    }
    entries
}

/// Says which wait for the storage is dangerous.
pub(super) fn caution(statement: &Statement, trial: &Trial) -> &'static str {
    match trial.advised.1 {
        Wait::Nfs(_) if !statement.is_ovirt() => table::SOFT_RISK,
        Wait::Nfs(_) => {
            "Do not mount NFS with the option `hard`. In a long outage, I/O would hang, and the watchdog could reset \
             hosts."
        }
        Wait::Multipath(_) => {
            "Do not use `no_path_retry queue`, except for a boot disk. In a long outage, I/O would hang, and the \
             watchdog could reset hosts."
        }
    }
}
