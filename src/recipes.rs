//! The recipes: templates of `scenario new` for failures that operators commonly fear.
//!
//! Each file opens with paragraphs of comments: its title, harm, remedy and evidence. Recipes are not in the catalogue,
//! because each fails its gate until the remedy is applied.

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Recipe {
    pub(crate) name: &'static str,
    pub(crate) template: &'static str,
}

macro_rules! recipes {
    ($($name:literal,)*) => {
        &[$(Recipe { name: $name, template: include_str!(concat!("commands/scenario/new/recipes/", $name, ".toml")) }),*]
    };
}

pub(crate) const ALL: &[Recipe] = recipes![
    "controller-failover",
    "migration-in-outage",
    "management-network-lost",
    "wrong-confirmation",
    "endless-queue",
    "host-dies",
    "package-upgrade",
    "lvm-controller-failover",
    "lvm-paths-lost",
    "lvm-watchdog-off",
    "lvm-rolling-reboot",
    "incus-healing",
];

/// The io_timeout, in seconds, for which the recipes state their harms and remedies.
pub(crate) const IO_TIMEOUT: u64 = 10;

pub(crate) const HOW_TO_TRY: &str = "# To try the remedy, delete the lines that end in \"# before\", if any, and take\n\
    # \"# remedy: \" from the start of the others. `leaselab gate FILE` is then green.\n";

impl Recipe {
    pub(crate) fn title(self) -> &'static str {
        self.opening().next().unwrap_or_default()
    }

    /// Returns title, harm, remedy and evidence as one paragraph.
    pub(crate) fn description(self) -> String {
        self.opening().collect::<Vec<_>>().join(" ")
    }

    fn opening(self) -> impl Iterator<Item = &'static str> {
        self.template.lines().map_while(|line| line.strip_prefix('#')).map(str::trim).filter(|line| !line.is_empty())
    }
}
