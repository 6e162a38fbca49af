//! Finds the leases that the script creates in an index, and then asks for.
//!
//! An index gives a new lease its first free area. So these leases are expected in the order in which the script first
//! names them. If a run puts one elsewhere, the requests for it are refused.

use crate::cluster::{IndexPlan, ResourcePlan};
use lease_core::format::{Geometry, Name};
use toml::{Table, Value};

fn text_of<'a>(event: &'a Value, key: &str) -> &'a str {
    event.get(key).and_then(Value::as_str).unwrap_or_default()
}

fn asks_for(event: &Value, name: &str) -> bool {
    let words: Vec<_> = text_of(event, "do").split_whitespace().collect();
    text_of(event, "resource") == name || matches!(words[..], [_, "acquire", _, asked, ..] if asked == name)
}

/// Appends these leases to `resources`. The reader of the script reports the mistakes in its events.
pub(super) fn add_leases(text: &str, indices: &[IndexPlan], geometry: Geometry, resources: &mut Vec<ResourcePlan>) {
    let file = if indices.is_empty() { return } else { text.parse::<Table>().unwrap_or_default() };
    let events = file.get("event").and_then(Value::as_array).map_or(&[][..], Vec::as_slice);
    for (number, index) in (1..).zip(indices) {
        let mut names = Vec::new();
        // After a delete, a new lease would share its area with another.
        let before_delete =
            events.iter().take_while(|event| !["delete", "remove"].contains(&text_of(event, "operation")));
        for event in
            before_delete.filter(|event| (text_of(event, "do"), text_of(event, "operation")) == ("index", "create"))
        {
            let name = text_of(event, "name");
            let is_valid = !name.is_empty() && Name::from_text(name).is_some();
            if event.get("index").and_then(Value::as_integer).unwrap_or(1) == number
                && is_valid
                && !names.contains(&name)
            {
                names.push(name);
            }
        }
        // The index and its private lease come first.
        for (area, name) in (2..2 + u64::from(index.max_resources)).zip(names) {
            if resources.iter().all(|known| known.name != name) && events.iter().any(|event| asks_for(event, name)) {
                let (lockspace, offset) = (index.lockspace, index.offset + area * geometry.align());
                resources.push(ResourcePlan {
                    name: name.to_owned(),
                    lockspace,
                    offset,
                    geometry,
                    num_hosts: 0,
                    version: 0,
                });
            }
        }
    }
}
