//! Writes and reads those fields of a campaign's result whose form in JSON differs from their form in Rust. Serde calls
//! these functions.
//!
//! The waits for a resource's next owner are counted by their length in tenths of a second.

use super::counts::by_rarity;
use lease_core::api::Coverage;
use model::Limits;
use model::limits::Budget;
use scenarios::{Fault, Waits};
use serde::ser::SerializeMap as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeMap;

/// Writes the fault model as JSON: `mode`, and how many faults of each kind may happen. Null means any number.
pub(super) fn limits_map<S: Serializer>(limits: &Limits, serializer: S) -> Result<S::Ok, S::Error> {
    let mut map = serializer.serialize_map(None)?;
    let mode = if limits.within_fault_model { "within the fault model" } else { "beyond the fault model" };
    map.serialize_entry("mode", mode)?;
    for budget in Budget::ALL {
        let most = limits.of(budget);
        map.serialize_entry(budget.name(), &(most != u32::MAX).then_some(most))?;
    }
    map.end()
}

/// Writes how many seeds reached each coverage mark as a JSON object, the rarest mark first.
pub(super) fn rarest_first<S: Serializer>(
    coverage: &BTreeMap<&'static str, u64>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_map(by_rarity(coverage))
}

/// Writes the waits for a next owner as JSON: their number, some quantiles, and how many waits had each length in
/// seconds.
pub(crate) fn waits_map<S: Serializer>(waits: &Waits, serializer: S) -> Result<S::Ok, S::Error> {
    /// A quantile: this `share` of the waits took `seconds`, or up to `at_most` (null: no upper end is known).
    #[derive(Serialize)]
    struct AtLeast {
        share: f64,
        seconds: f64,
        at_most: Option<f64>,
    }
    let quantile =
        |share| waits.quantile(share).map(|bounds| AtLeast { share, seconds: bounds.seconds, at_most: bounds.most });
    let by_seconds = |tenths: &BTreeMap<u32, u64>| {
        let pairs = tenths.iter().map(|(tenths, times)| (format!("{}.{}", tenths / 10, tenths % 10), *times));
        pairs.collect::<Vec<_>>()
    };
    let mut map = serializer.serialize_map(None)?;
    map.serialize_entry("losses", &waits.count())?;
    map.serialize_entry("quantiles", &[0.5, 0.9, 0.99, 1.0].into_iter().filter_map(quantile).collect::<Vec<_>>())?;
    map.serialize_entry("after_seconds", &Pairs(&by_seconds(&waits.over)))?;
    map.serialize_entry("not_within_seconds", &Pairs(&by_seconds(&waits.longer)))?;
    map.end()
}

/// Reads the waits that [`waits_map`] has written. Ignores the quantiles, which follow from the counts.
pub(crate) fn waits_of<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Waits, D::Error> {
    /// How many waits ended after each time, and how many had lasted that long when their runs ended.
    #[derive(Deserialize)]
    struct Written {
        after_seconds: BTreeMap<String, u64>,
        not_within_seconds: BTreeMap<String, u64>,
    }
    let json = Written::deserialize(deserializer)?;
    // A key has seconds with one decimal. Without its point, it is the number of tenths.
    let by_tenths = |by_seconds: BTreeMap<String, u64>| {
        let by_tenths =
            by_seconds.into_iter().map(|(seconds, times)| Ok((seconds.replacen('.', "", 1).parse()?, times)));
        by_tenths.collect::<Result<BTreeMap<u32, u64>, std::num::ParseIntError>>().map_err(serde::de::Error::custom)
    };
    Ok(Waits { over: by_tenths(json.after_seconds)?, longer: by_tenths(json.not_within_seconds)? })
}

/// Reads a JSON object of counts whose keys are names of faults or coverage marks. Fails at any other name.
pub(super) fn known_names<'de, D: Deserializer<'de>>(deserializer: D) -> Result<BTreeMap<&'static str, u64>, D::Error> {
    let static_name = |name: &str| {
        let mark = Coverage::ALL.iter().map(|mark| mark.id()).find(|id| *id == name);
        mark.or_else(|| Fault::named(name).map(Fault::id))
            .ok_or_else(|| format!("{name}: no fault and no coverage mark"))
    };
    let counts = BTreeMap::<String, u64>::deserialize(deserializer)?;
    let counts = counts.into_iter().map(|(name, times)| Ok((static_name(&name)?, times)));
    counts.collect::<Result<_, String>>().map_err(serde::de::Error::custom)
}

/// Pairs to write as a JSON object. Its keys keep this order.
struct Pairs<'a>(&'a [(String, u64)]);

impl Serialize for Pairs<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(key, value)| (key, value)))
    }
}

/// Writes a digest as 16 hexadecimal digits, or as null if there is none.
pub(super) fn hex<S: Serializer>(digest: &Option<u64>, serializer: S) -> Result<S::Ok, S::Error> {
    match digest {
        Some(digest) => serializer.collect_str(&format_args!("{digest:016x}")),
        None => serializer.serialize_none(),
    }
}
