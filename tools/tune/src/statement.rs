//! The *statement*: what the user has said about the cluster. `tune` and `scenario new` take it from the same options,
//! and write it into their files in the same way.

use crate::formulas::Setting;
use crate::length::time_to_reconnect;
use crate::wait::{Wait, fitting_mount};
pub use inputs::exports::ENGINE;
use scenarios::delays::{PathTimers, Reconnect};
use scenarios::{Mount, Product, Range, Scenario, Site, Transport};

/// The keys of `[manager]` for plain libvirt.
pub const NO_MANAGER: &str = "# Plain libvirt has no manager: only events start a VM again, resume it, or rejoin a lockspace.\n\
    present = false\n";
/// The comment for a file without a manager that states no `error_policy`.
pub const USUAL_ERROR_POLICY: &str =
    "# A guest runs on after an I/O error. If its XML has error_policy='stop', write that under [[storage]].\n";

/// The keys of `[manager]` for shared LVM.
pub const NO_GROUP_REPAIR: &str = "# LVM starts a group only at boot. Write true if a script of yours restarts one\n\
    # that has failed.\n\
    present = false\n";

/// The key `use_watchdog`, for a product that leaves it to sanlock's package.
pub const WITH_WATCHDOG: &str =
    "# On Debian 12, remove -w 0 from /etc/default/sanlock to make this true.\nuse_watchdog = true\n";

/// Returns the key `our_host_name` with its comment, as the hosts of oVirt or of another product have it by default.
pub const fn usual_host_name(is_ovirt: bool) -> &'static str {
    if is_ovirt {
        return "# vdsm sets this, so a host keeps its name when sanlock restarts.\nour_host_name = true\n";
    }
    "# By default sanlock.conf lacks this, and 3.8.5 draws a new name at each start.\n\
     # Write true for 3.9.5.\n\
     our_host_name = false\n"
}

/// Returns the product that a file names, or else the one that its runs simulate. `None`: it has only plain processes.
pub fn product_of(scenario: &Scenario) -> Option<Product> {
    scenario.product().or(match () {
        () if !scenario.lvm.is_empty() => Some(Product::Lvm),
        () if scenario.vms.is_empty() => None,
        () if scenario.hosted.is_some() => Some(Product::OvirtHosted),
        () if scenario.has_manager() => Some(Product::Ovirt),
        () => Some(Product::Libvirt),
    })
}

/// The user's cluster.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Statement {
    /// Its product, storage, hosts and release of sanlock.
    pub site: Site,
    /// How long a host needs to use a storage that is back, in seconds. `None`: as usual for this storage.
    pub reconnect: Option<u32>,
    /// Whether the release of `site` is only the default, so that the hosts may have another.
    pub is_release_assumed: bool,
}

impl Statement {
    /// Creates a statement.
    pub fn new(site: Site, reconnect: Option<u32>) -> Statement {
        Statement { site, reconnect, is_release_assumed: false }
    }

    /// Whether the hosts mount their storage. If not, they use multipath.
    pub fn is_on_nfs(&self) -> bool {
        self.site.storage == Transport::Nfs
    }

    /// Returns the keys of `[cluster]` in which the products differ.
    pub(crate) fn host_keys(&self) -> String {
        [if self.is_ovirt() { "" } else { WITH_WATCHDOG }, usual_host_name(self.is_ovirt())].concat()
    }

    /// Whether vdsm has configured the hosts.
    pub fn is_ovirt(&self) -> bool {
        self.site.product.is_ovirt()
    }

    /// Returns the wait that hosts have before any tuning for an outage: vdsm's or Linux's mount, or the
    /// `no_path_retry` that fits `today`.
    pub fn usual_wait(&self, today: &Setting) -> Wait {
        match (self.is_on_nfs(), self.is_ovirt()) {
            (true, true) => Wait::Nfs(Mount::VDSM),
            (true, false) => Wait::Nfs(Mount::LINUX),
            (false, _) => Wait::of_multipath(today, self.site.product == Product::Lvm),
        }
    }

    /// Returns the wait to recommend with some timeouts.
    pub fn fitting_wait(&self, setting: &Setting) -> Wait {
        match self.is_on_nfs() {
            true => Wait::Nfs(fitting_mount(setting)),
            false => Wait::of_multipath(setting, self.site.product == Product::Lvm),
        }
    }

    pub(crate) fn reconnection(&self) -> Reconnect {
        match self.reconnect {
            Some(seconds) => Reconnect::Stated(Range::secs(0, seconds.into())),
            None => self.site.storage.reconnection(PathTimers::USUAL),
        }
    }

    /// Returns the longest time to reconnect after an outage. Both are in seconds.
    pub fn reconnect_seconds(&self, outage: f64) -> f64 {
        time_to_reconnect(self.reconnection(), outage).ceil()
    }

    /// Returns the longest outage that hosts see for at most so long, in seconds. 0: they need longer to reconnect.
    pub(crate) fn outage_within(&self, seen: f64) -> f64 {
        self.reconnection().outage_within(seen as u64) as f64
    }

    /// Returns the key `io`. Empty unless oVirt has its storage on NFS.
    pub fn io_of_ovirt(&self) -> &'static str {
        if self.is_ovirt() && self.is_on_nfs() { "# As oVirt starts a VM on NFS.\nio = \"threads\"\n" } else { "" }
    }

    /// Returns the tables that carry the statement in a scenario. `wait` has the other lines of its `[[storage]]`.
    pub fn tables(&self, wait: &str) -> String {
        self.tables_with(&[wait, self.io_of_ovirt()].concat())
    }

    /// The same, if `keys` also say how QEMU writes.
    pub fn tables_with(&self, keys: &str) -> String {
        let reconnect = self.reconnect.map_or(String::new(), |seconds| {
            format!(
                "# How long a host needs to use the storage again when it is back.\nreconnect = \"0s..{seconds}s\"\n"
            )
        });
        format!(
            "[[storage]]\n{keys}{reconnect}\n\
             # Advice about this file fits this cluster.\n[site]\nproduct = \"{}\"\nstorage = \"{}\"\n\n",
            self.site.product.id(),
            self.site.storage.id()
        )
    }

    /// Returns the tables of the hosted engine, without those of its VM, [`ENGINE`]. Empty for another product.
    pub fn hosted_tables(&self) -> String {
        if self.site.product != Product::OvirtHosted {
            return String::new();
        }
        format!(
            "# vdsm joins the lockspace of the storage domain. All VMs have their leases there, also the manager's.\n\
             [[lockspace]]\nname = \"domain\"\n\n\
             # The agents' own lockspace has no leases, and vdsm.conf does not change its io_timeout.\n\
             [[lockspace]]\nname = \"hosted-engine\"\nio_timeout = 10\n\n\
             [hosted_engine]\nvm = \"{ENGINE}\"\nlockspace = \"hosted-engine\"\n\n"
        )
    }
}
