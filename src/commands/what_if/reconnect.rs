//! Says if the choices of a comparison do not have the same outage, because a setting brings a time to reconnect.

use scenarios::{Scenario, Settings};
use tune::scripted::{has_outage, has_reconnect};
use tune::words::listed;

pub(super) fn warning(choices: &[Settings], variants: &[Scenario]) -> Option<String> {
    if variants.iter().all(has_reconnect) || !has_outage(&variants[0]) {
        return None;
    }
    let mut longer = Vec::new();
    for (choice, variant) in choices.iter().zip(variants) {
        if has_reconnect(variant) && choice.value("reconnect").is_none() {
            longer.push(choice.to_string());
        }
    }
    if longer.is_empty() {
        return None;
    }
    Some(format!(
        "Only with {} do hosts need time to reconnect after the outage. If its length includes that time, add \
         reconnect=0s there.",
        listed(&longer)
    ))
}
