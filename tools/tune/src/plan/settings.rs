//! The settings of a plan. The table of `explain` says where each belongs.

use crate::scenario::Trial;
use crate::statement::Statement;
use crate::wait::{Knob, Wait};
use explain::settings as table;
use explain::settings::Setting;
use scenarios::{Mount, Product};
use serde_json::{Value, json};
use text::html;
use text::html::Html;

/// One setting with its value.
#[derive(Clone, PartialEq, Debug)]
pub(super) struct Entry {
    setting: &'static Setting,
    value: String,
    /// Whether the gate's scenario fails with today's value in its place.
    is_necessary: bool,
}

impl Entry {
    fn need(&self) -> &'static str {
        if self.is_necessary { "necessary" } else { "recommended" }
    }

    fn typed(&self) -> String {
        self.setting.line(&self.value)
    }

    pub(super) fn line(&self) -> String {
        format!("  {:<11}  {:<22}  {}\n", self.need(), self.typed(), self.setting.place)
    }

    pub(super) fn details(&self) -> String {
        let Setting { set_in, overridden_by, takes_effect, shown_by, .. } = self.setting;
        format!("`{}`: {set_in} {overridden_by} {takes_effect} {shown_by}", self.typed())
    }

    pub(super) fn html(&self) -> Html {
        html!("<dt>{}</dt><dd><code>{}</code></dd><dd>{}</dd>\n", self.need(), self.typed(), self.setting.place)
    }

    pub(super) fn as_json(&self) -> Value {
        let Setting { name, place, .. } = self.setting;
        json!({ "name": name, "value": self.value, "place": place, "is_necessary": self.is_necessary })
    }
}

/// A setting, its value, and what stands for it in a scenario.
type Row = (&'static Setting, String, &'static [Knob]);

/// Returns the settings of this cluster.
pub(super) fn entries(statement: &Statement, trial: &Trial, necessary: &[Knob]) -> Vec<Entry> {
    let mut rows = of_sanlock(statement, trial.advised.0.io_timeout as u32);
    match trial.advised.1 {
        Wait::Nfs(mount) => rows.extend(of_mount(statement, mount)),
        Wait::Multipath(retries) => {
            rows.push((&table::NO_PATH_RETRY, retries.to_string(), &[Knob::Retries]));
            rows.push((&table::POLLING_INTERVAL, crate::formulas::POLLING_INTERVAL.to_string(), &[]));
            rows.push((&table::BOOT_DISK_RETRY, "queue".to_owned(), &[]));
        }
    }
    let entry = |(setting, value, knobs): Row| Entry {
        setting,
        value,
        is_necessary: knobs.iter().any(|knob| necessary.contains(knob)),
    };
    rows.into_iter().map(entry).collect()
}

fn of_sanlock(statement: &Statement, io_timeout: u32) -> Vec<Row> {
    let row = |setting: &'static Setting| -> Row { (setting, io_timeout.to_string(), &[Knob::IoTimeout]) };
    match statement.site.product {
        Product::Lvm => vec![row(&table::LVMLOCKD_IO_TIMEOUT)],
        Product::Libvirt => vec![row(&table::LIBVIRT_IO_TIMEOUT), row(&table::ADD_LOCKSPACE_IO_TIMEOUT)],
        _ => vec![row(&table::VDSM_IO_TIMEOUT), (&table::VDSM_WATCHDOG_INTERVAL, (2 * io_timeout).to_string(), &[])],
    }
}

fn of_mount(statement: &Statement, Mount { timeo, retrans, .. }: Mount) -> Vec<Row> {
    if !statement.is_ovirt() {
        return vec![
            (&table::NFS_SOFT, "soft".to_owned(), &[Knob::Soft]),
            (&table::NFS_TIMEO, timeo.to_string(), &[Knob::Timeo]),
            (&table::NFS_RETRANS, retrans.to_string(), &[Knob::Retrans]),
        ];
    }
    let mut rows: Vec<Row> = vec![
        (&table::OVIRT_TIMEO, timeo.to_string(), &[Knob::Timeo]),
        (&table::OVIRT_RETRANS, retrans.to_string(), &[Knob::Retrans]),
    ];
    if statement.site.product == Product::OvirtHosted {
        let options = format!("timeo={timeo},retrans={retrans}");
        rows.push((&table::HOSTED_ENGINE_MOUNT_OPTIONS, options, &[Knob::Timeo, Knob::Retrans]));
    }
    rows
}

/// Says which values are dangerous.
pub(super) fn caution(trial: &Trial, changes_io_timeout: bool) -> String {
    let value = match trial.advised.1 {
        Wait::Nfs(_) => "A `hard` mount",
        Wait::Multipath(_) => "Elsewhere, queue",
    };
    let mixed = if changes_io_timeout { " Mixed io_timeouts can give a lease two owners." } else { "" };
    format!("{value} can reset hosts.{mixed}")
}
