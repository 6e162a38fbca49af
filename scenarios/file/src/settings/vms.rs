//! The settings of VMs: `lease=true` gives each VM a lease, and `resume` applies to all.

use super::tables_mut;
use crate::scenario::Scenario;
use toml::{Table, Value};

pub(super) const KEYS: [&str; 2] = ["lease", "resume"];

/// Applies one of [`KEYS`] to `file`, which is the text of `scenario`.
pub(super) fn set(file: &mut Table, key: &str, value: Value, scenario: &Scenario) -> Result<(), String> {
    if key != "lease" {
        // A VM with a lease has no choice.
        let without_lease = tables_mut(file, "vm").filter(|vm| !vm.contains_key("lease"));
        let changed = without_lease.map(|vm| vm.insert(key.to_owned(), value.clone())).count();
        return if changed > 0 { Ok(()) } else { Err(format!("{key}: expected a [[vm]] without a lease, found none")) };
    }
    if value.as_bool() != Some(true) {
        return Err(format!("lease: expected true, found {value}"));
    }
    let is_free = |name: &String| scenario.resources.iter().all(|resource| resource.name != *name);
    let (mut names, mut added) = ((1..).map(|number| format!("lease{number}")).filter(is_free), Vec::new());
    for (vm, plan) in tables_mut(file, "vm").zip(&scenario.vms).filter(|(_, plan)| plan.lease.is_none()) {
        let name = Value::from(names.next().expect("the numbers have no end"));
        vm.insert(key.to_owned(), name.clone());
        vm.remove("resume");
        let mut resource = Table::from_iter([("name".to_owned(), name)]);
        if let Some(beside) = scenario.lockspaces.iter().skip(1).find(|it| it.storage == plan.storage) {
            resource.insert("lockspace".to_owned(), beside.name.clone().into());
        }
        added.push(resource.into());
    }
    // A file without `[[resource]]` has one by default.
    let resources = file.entry("resource").or_insert_with(|| Value::Array(vec![Table::new().into()]));
    resources.as_array_mut().expect("the file was read as a scenario").extend(added);
    Ok(())
}
