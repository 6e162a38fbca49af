//! Reads the table `[expect]`.

use super::Read;
use crate::acceptance::is_lesser;
use crate::accepted::Accepted;
use crate::extras::Extras;
use crate::forbidden::Forbidden;
use crate::known::KNOWN_BUGS;
use crate::language;
use crate::profile::ProfileName;
use crate::random::Range;
use crate::reader::{Located, Reader};
use crate::scenario::{Expected, Witness};
use model::history::Property;

/// The contents of `[expect]`. `Scenario` describes the fields.
pub(super) struct ExpectTable {
    pub(super) beyond: bool,
    pub(super) bugs: Vec<String>,
    /// This field and the next three: the expected result under each profile.
    pub(super) sanlock: Expected,
    pub(super) sanlock_5_1: Option<Expected>,
    pub(super) hardened: Expected,
    pub(super) without_leases: Expected,
    pub(super) pinned: Vec<u64>,
    pub(super) forbidden: Forbidden,
    /// The labels of hosts, which are not yet known when this table is read.
    pub(super) kills_allowed_on: Vec<Located<String>>,
    pub(super) failed_writes_allowed_on: Vec<Located<String>>,
}

/// `has_check` and `has_vms`: whether the file has `[check]`, and virtual machines.
pub(super) fn read(table: &mut Reader<'_>, has_check: bool, has_vms: bool, extras: &mut Extras) -> Read<ExpectTable> {
    extras.counts_lesser = table.word_or_default("lesser_violations", &[("fail", false), ("count", true)])?;
    Ok(ExpectTable {
        beyond: table.flag("beyond")?,
        bugs: read_bugs(table)?,
        sanlock: read_expectation(table, ProfileName::Sanlock385, has_check, extras)?,
        sanlock_5_1: {
            let is_stated = table.has("sanlock_5_1");
            is_stated.then_some(read_expectation(table, ProfileName::Sanlock51, has_check, extras)?)
        },
        hardened: read_expectation(table, ProfileName::Hardened, has_check, extras)?,
        // Only virtual machines can run without leases.
        without_leases: if has_vms {
            read_expectation(table, ProfileName::WithoutLeases, has_check, extras)?
        } else {
            Expected::Holds
        },
        // A search has no seeds. The upper end is the largest integer of TOML.
        pinned: if has_check { Vec::new() } else { table.number_list("pinned", Range::new(0, i64::MAX as u64))? },
        forbidden: if has_check { Forbidden::default() } else { Forbidden::read(table)? },
        kills_allowed_on: if has_check { Vec::new() } else { table.texts("kills_allowed_on")?.unwrap_or_default() },
        failed_writes_allowed_on: match has_check {
            true => Vec::new(),
            false => table.texts("failed_writes_allowed_on")?.unwrap_or_default(),
        },
    })
}

/// Reads the expected result for a profile, without the violations that the file only counts.
fn read_expectation(
    table: &mut Reader<'_>,
    profile: ProfileName,
    has_check: bool,
    extras: &mut Extras,
) -> Read<Expected> {
    Ok(match read_listed(table, profile, has_check, extras)? {
        Expected::Violated(mut witnesses) if extras.counts_lesser => {
            witnesses.retain(|witness| !is_lesser(witness.property));
            if witnesses.is_empty() { Expected::Holds } else { Expected::Violated(witnesses) }
        }
        listed => listed,
    })
}

/// Reads what a file lists for a profile. The default is that all invariants hold. `has_check`: whether the file has a
/// `[check]` table.
fn read_listed(table: &mut Reader<'_>, profile: ProfileName, has_check: bool, extras: &mut Extras) -> Read<Expected> {
    let key = profile.id();
    // A simulation can name a seed for each violation: `{ I-EX = 17 }`. All other forms are texts.
    if !has_check && table.holds_table(key) {
        let (at, witnesses, accepted) =
            table.table(key, |table| Ok((table.at(), read_witnesses(table)?, Accepted::read(table)?)))?;
        extras.accepted.set(profile as usize, Some(accepted));
        return match witnesses.is_empty() {
            true => Err(table.error(at, key, "an invariant with a seed that violates it: { I-EX = 17 }", "none")),
            false => Ok(Expected::Violated(witnesses)),
        };
    }
    let Some(found) = table.text(key)? else { return Ok(Expected::Holds) };
    match found.value.split_once(' ') {
        None if found.value == "holds" => Ok(Expected::Holds),
        Some(("holds", "within the bound")) if has_check => Ok(Expected::HoldsWithinBound),
        Some(("violated", ids)) if ids.split(',').all(|id| Property::from_id(id.trim()).is_some()) => {
            // A simulation without a seed has to search for one. The remark says how to avoid that.
            if !has_check {
                let advice = "a witness seed avoids the search ({ I-EX = 17 }; `leaselab expect FILE` writes one)";
                table.remark_at(found.at, format!("{key}: {:?} is searched for; {advice}", found.value));
            }
            let property = ids.split(',').filter_map(|id| Property::from_id(id.trim()));
            Ok(Expected::Violated(property.map(|property| Witness { property, seed: None }).collect()))
        }
        _ => {
            let expected = match has_check {
                true => "\"holds\" or an invariant: \"violated I-EX\"",
                false => "\"holds\" or invariants, each with a seed that violates it: { I-EX = 17 }",
            };
            Err(table.error(found.at, key, expected, format!("{:?}", found.value)))
        }
    }
}

/// Reads `{ I-EX = 421, I-ZOMBIE = 102 }`: each property with a seed that violates it.
fn read_witnesses(table: &mut Reader<'_>) -> Read<Vec<Witness>> {
    let mut witnesses = Vec::new();
    for property in Property::ALL {
        if let Some(seed) = table.number_within(property.id(), Range::new(0, language::OPEN))? {
            witnesses.push(Witness { property: *property, seed: Some(seed.value) });
        }
    }
    Ok(witnesses)
}

/// Reads `[expect] bugs`. Each name must be one of [`KNOWN_BUGS`].
fn read_bugs(table: &mut Reader<'_>) -> Read<Vec<String>> {
    let mut bugs = Vec::new();
    for bug in table.texts("bugs")?.unwrap_or_default() {
        if !KNOWN_BUGS.iter().any(|(id, _)| *id == bug.value) {
            return Err(table.error(bug.at, "bugs", "names of known bugs, such as B51", format!("{:?}", bug.value)));
        }
        bugs.push(bug.value);
    }
    Ok(bugs)
}
