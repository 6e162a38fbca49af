//! The *variants* of the catalogue: its scenarios about classic leases, with the other kinds of lease of sanlock 5.
//!
//! A scenario stages a situation, such as a contest, a conversion or a leave at a bad moment. Most situations exist with
//! each kind of lease, and `hardened` must hold in all of them. A variant has the name of its scenario and a suffix:
//! `shared+caw`. Some events of its script may never happen, for example those that wait for a ballot.

use crate::catalogue::{catalogue, file_named, has_file_of};
use crate::extras::Provenance;
use crate::faults::Fault;
use crate::profile::ProfileName;
use crate::released::translated;
use crate::scenario::{Expected, Scenario};
use crate::settings::{table_mut, tables_mut};
use std::collections::BTreeSet;
use toml::{Table, Value};

/// A kind of lease for a variant.
#[derive(Clone, Copy)]
struct Leases {
    suffix: &'static str,
    caw: bool,
    timeout: bool,
    /// Whether clients also share and convert. Only scenarios beyond the fault model get such a variant, because
    /// generated ones have no such faults.
    shares: bool,
}

const KINDS: [Leases; 5] = [
    Leases { suffix: "+caw", caw: true, timeout: true, shares: false },
    Leases { suffix: "+caw-no-timeout", caw: true, timeout: false, shares: false },
    Leases { suffix: "+no-timeout", caw: false, timeout: false, shares: false },
    Leases { suffix: "+shared", caw: false, timeout: true, shares: true },
    Leases { suffix: "+caw-shared", caw: true, timeout: true, shares: true },
];

/// Returns all variants of the catalogue.
pub fn variants() -> Vec<Scenario> {
    let scenarios = catalogue();
    KINDS.iter().flat_map(|leases| scenarios.iter().filter_map(|scenario| leases.variant_of(scenario))).collect()
}

impl Scenario {
    /// Finds a scenario of the catalogue, or one of its [`variants`], by its name.
    pub fn named(name: &str) -> Option<Scenario> {
        file_named(name).or_else(|| variant_named(name))
    }

    /// Whether the catalogue has a scenario or a variant with this name and this text.
    pub fn is_in_catalogue(&self) -> bool {
        has_file_of(self) || variant_named(&self.name).is_some_and(|variant| variant.text == self.text)
    }
}

fn variant_named(name: &str) -> Option<Scenario> {
    KINDS.iter().find_map(|leases| leases.variant_of(&file_named(name.strip_suffix(leases.suffix)?)?))
}

impl Leases {
    /// Whether the scenario makes sense with these leases.
    fn suit(self, scenario: &Scenario) -> bool {
        // Records and indices have the format of sanlock 3. Machines get their variety from generated scenarios.
        let is_about_leases = scenario.check.is_none()
            && scenario.records.is_empty()
            && scenario.indices.is_empty()
            && scenario.vms.is_empty()
            && scenario.pool.is_none()
            && scenario.hosted.is_none()
            // How long a volume is out of use depends on the timeout.
            && (scenario.lvm.is_empty() || self.timeout);
        let must_hold =
            scenario.usual_profile() == ProfileName::Hardened && scenario.expect_hardened == Expected::Holds;
        is_about_leases
            && must_hold
            && (!self.shares || scenario.beyond && scenario.lvm.is_empty())
            && !scenario.needs_sanlock_5()
            && (!self.caw || has_sectors_of_disk(scenario) && !decays(scenario))
            && (self.timeout || !scenario.run.heal || !hands_host_id_on(scenario))
    }

    /// Returns the scenario with these leases in all lockspaces. `None` if they do not suit it.
    fn variant_of(self, scenario: &Scenario) -> Option<Scenario> {
        if !self.suit(scenario) {
            return None;
        }
        let mut file = translated(&scenario.text).0.parse::<Table>().expect("it was read as a scenario");
        // A file without `[[lockspace]]` has one by default. Write it out, so that it can take the keys.
        if scenario.lvm.is_empty() {
            file.entry("lockspace").or_insert_with(|| Value::Array(vec![Table::new().into()]));
        }
        for group in tables_mut(&mut file, "volume_group") {
            group.insert("lock_args".to_owned(), "caw".into());
        }
        for lockspace in tables_mut(&mut file, "lockspace") {
            lockspace.insert("format".to_owned(), "sanlock-5".into());
            lockspace.insert("leases".to_owned(), if self.caw { "caw" } else { "classic" }.into());
            lockspace.insert("timeout".to_owned(), self.timeout.into());
        }
        if self.shares {
            let_clients_share(&mut file);
        }
        // Seeds, and what sanlock does, are known only for the scenario itself.
        table_mut(&mut file, "expect").retain(|key, _| matches!(key, "beyond" | "hardened"));
        table_mut(&mut file, "run").insert("profile".to_owned(), ProfileName::Hardened.id().into());
        let (name, text) = (format!("{}{}", scenario.name, self.suffix), format!("# {}\n{file}", scenario.title()));
        Some(Scenario::parse_as(Provenance::Catalogue, &name, &name, &text).unwrap_or_else(|error| panic!("{error}")))
    }
}

/// Lets half of the random requests share the lease, and the first one of the script.
fn let_clients_share(file: &mut Table) {
    table_mut(file, "workload").extend(toml::toml! { shared_one_in = 2  convert_one_in = 3 });
    let is_acquire =
        |event: &&mut Table| matches!(event.get("do").and_then(Value::as_str), Some("acquire" | "acquire-on"));
    if let Some(event) = tables_mut(file, "event").find(is_acquire) {
        event.extend([("do".to_owned(), "acquire-on".into()), ("mode".to_owned(), "shared".into())]);
    }
}

/// Whether each area has the sectors of the disk. The disk compares and writes exactly one of its own sectors.
fn has_sectors_of_disk(scenario: &Scenario) -> bool {
    let of_lockspaces = scenario.lockspaces.iter().map(|lockspace| lockspace.geometry);
    let mut all = of_lockspaces.chain(scenario.resources.iter().map(|resource| resource.geometry));
    all.all(|geometry| geometry.sector() == scenario.geometry.sector())
}

/// Whether bits flip on the disk. A compare-and-write keeps the rest of the leader's sector as it was read, with any
/// damage, and I-FMT takes that for an invalid record.
fn decays(scenario: &Scenario) -> bool {
    scenario.faults.iter().any(|(fault, wish)| fault == Fault::Decay && wish.is_some())
}

/// Whether a host may need a host id that was last used under another name. Without a timeout it never gets that id, so
/// the cluster cannot recover.
fn hands_host_id_on(scenario: &Scenario) -> bool {
    let ids = scenario.hosts.iter().map(|host| host.host_id).collect::<BTreeSet<_>>();
    ids.len() < scenario.hosts.len()
        || scenario.faults.iter().any(|(fault, wish)| fault == Fault::Reinstall && wish.is_some())
        || scenario.script.iter().any(|event| event.command.fault() == Some(Fault::Reinstall))
}
