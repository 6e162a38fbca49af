//! The options with which a user states the cluster, to `tune` and to `scenario new`.

use clap::builder::{PossibleValuesParser, TypedValueParser};
use harness::internal::misuse::Misuse;
use scenarios::{Product, ProfileName, Site, Transport};
use tune::statement::Statement;

const RELEASES: [(&str, ProfileName); 2] = [("3.8.5", ProfileName::Sanlock385), ("5.1.1", ProfileName::Sanlock51)];

#[derive(clap::Args, Debug)]
pub(crate) struct StatedCluster {
    /// What uses sanlock; ovirt-hosted is oVirt with a hosted engine. Needs --storage
    #[arg(long, value_name = "PRODUCT", value_parser = one_of(Product::ALL.map(|product| (product.id(), product))))]
    product: Option<Product>,
    /// How the hosts reach their storage; fc is Fibre Channel
    #[arg(long, value_name = "KIND", value_parser = one_of(Transport::ALL.map(|storage| (storage.id(), storage))))]
    storage: Option<Transport>,
    /// The sanlock release: 5.1.1 for sanlock 5, or 3.8.5 (the default) for earlier releases
    #[arg(long, value_name = "RELEASE", value_parser = one_of(RELEASES))]
    release: Option<ProfileName>,
    /// How long a host takes to reconnect after the storage returns; by default as measured for --storage
    #[arg(long, value_name = "SECONDS", value_parser = crate::arguments::seconds::<u32>(0..=600))]
    reconnect: Option<u32>,
}

/// Returns a parser of these words, which the help lists.
fn one_of<T: Copy + Send + Sync + 'static, const N: usize>(
    words: [(&'static str, T); N],
) -> impl TypedValueParser<Value = T> {
    PossibleValuesParser::new(words.map(|(word, _)| word))
        .map(move |found| words.iter().find(|(word, _)| *word == found).expect("it is one of them").1)
}

impl StatedCluster {
    pub(crate) fn product(&self) -> Option<Product> {
        self.product
    }

    /// Returns the statement for so many `hosts`. `implied` is the product that another argument names. `None`: none of
    /// the options is given.
    pub(crate) fn statement(&self, implied: Option<Product>, hosts: usize) -> Result<Option<Statement>, Misuse> {
        let StatedCluster { product, storage, release, reconnect } = *self;
        if product.is_none() && storage.is_none() && release.is_none() && reconnect.is_none() {
            return Ok(None);
        }
        let missing = |option: &str, words: &[&str]| {
            Misuse::new(format_args!("expected {option} {} to complete the cluster, found none", words.join("|")))
        };
        let product = product.or(implied).ok_or_else(|| missing("--product", &Product::ALL.map(Product::id)))?;
        let storage = storage.ok_or_else(|| missing("--storage", &Transport::ALL.map(Transport::id)))?;
        if product == Product::Lvm && storage == Transport::Nfs {
            return Err(Misuse::new("--storage: expected iscsi or fc, because shared LVM needs disks, found nfs"));
        }
        let site = Site::new(product, storage, hosts, release.unwrap_or(ProfileName::Sanlock385));
        let mut statement = Statement::new(site, reconnect);
        statement.is_release_assumed = release.is_none();
        Ok(Some(statement))
    }
}
