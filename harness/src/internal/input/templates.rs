//! The templates of `scenario new`. The *recipes* among them are for failures that operators commonly fear.
//!
//! Each recipe opens with paragraphs of comments: its title, harm, remedy and evidence. Recipes are not in the catalogue,
//! because each fails its gate until the remedy is applied.

use scenarios::Product;

/// The description of a cluster, which the files of its usual failures include.
pub const INCLUDED: &str = include_str!("templates/included.toml");

/// What a new scenario is about.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Template {
    Lease,
    Vm,
    Cluster,
    Lvm,
    Recipe(Recipe),
}

impl Template {
    pub fn all() -> impl Iterator<Item = Template> {
        [Template::Lease, Template::Vm, Template::Cluster, Template::Lvm]
            .into_iter()
            .chain(RECIPES.iter().copied().map(Template::Recipe))
    }

    pub fn named(name: &str) -> Option<Template> {
        Template::all().find(|template| template.name_and_help().0 == name)
    }

    pub fn name_and_help(self) -> (&'static str, &'static str) {
        match self {
            Template::Lease => ("lease", "One lease, whose holder loses its storage"),
            Template::Vm => ("vm", "The failover of one VM with a lease, whose host loses its storage"),
            Template::Cluster => ("cluster", "Several VMs, and faults at random"),
            Template::Lvm => {
                ("lvm", "A shared volume group of LVM, in which the host with an active volume loses its storage")
            }
            Template::Recipe(recipe) => (recipe.name, recipe.title().trim_end_matches('.')),
        }
    }

    /// Returns the products that it can be about.
    pub fn products(self) -> &'static [Product] {
        match self {
            Template::Lease => &[Product::Ovirt, Product::Libvirt],
            Template::Vm | Template::Cluster => WITH_VMS,
            Template::Lvm => LVM,
            Template::Recipe(recipe) => recipe.products,
        }
    }

    pub fn text(self) -> &'static str {
        match self {
            Template::Lease => include_str!("templates/lease.toml"),
            Template::Vm => include_str!("templates/vm.toml"),
            Template::Cluster => include_str!("templates/cluster.toml"),
            Template::Lvm => include_str!("templates/lvm.toml"),
            Template::Recipe(recipe) => recipe.template,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Recipe {
    pub name: &'static str,
    pub template: &'static str,
    products: &'static [Product],
}

const OVIRT: &[Product] = &[Product::Ovirt, Product::OvirtHosted];
const WITH_VMS: &[Product] = &[Product::Ovirt, Product::OvirtHosted, Product::Libvirt];
const LVM: &[Product] = &[Product::Lvm];

macro_rules! recipes {
    ($($name:literal: $products:expr,)*) => {
        &[$(Recipe {
            name: $name,
            template: include_str!(concat!("templates/recipes/", $name, ".toml")),
            products: $products,
        }),*]
    };
}

pub const RECIPES: &[Recipe] = recipes![
    "controller-failover": WITH_VMS,
    "migration-in-outage": OVIRT,
    "management-network-lost": OVIRT,
    "wrong-confirmation": OVIRT,
    "endless-queue": WITH_VMS,
    "host-dies": WITH_VMS,
    "package-upgrade": LVM,
    "lvm-controller-failover": LVM,
    "lvm-paths-lost": LVM,
    "lvm-watchdog-off": LVM,
    "lvm-rolling-reboot": LVM,
    "incus-healing": LVM,
];

/// The io_timeout, in seconds, for which the recipes state their harms and remedies.
pub const IO_TIMEOUT: u64 = 10;

pub const HOW_TO_TRY: &str = "# To try the remedy, delete the lines that end in \"# before\", if any, and take\n\
    # \"# remedy: \" from the start of the others. `leaselab gate FILE` is then green.\n";

impl Recipe {
    pub fn title(self) -> &'static str {
        self.opening().next().unwrap_or_default()
    }

    /// Returns title, harm, remedy and evidence as one paragraph.
    pub fn description(self) -> String {
        self.opening().collect::<Vec<_>>().join(" ")
    }

    fn opening(self) -> impl Iterator<Item = &'static str> {
        self.template.lines().map_while(|line| line.strip_prefix('#')).map(str::trim).filter(|line| !line.is_empty())
    }
}
