//! The library grows only by decision: `items.txt` lists its public items, and no exhaustive type is added.
//! `tests/released/items/` holds it to what it has released.

#[path = "items/modules.rs"]
mod modules;
#[path = "items/tokens.rs"]
mod tokens;

use modules::{Crates, PublicItem};
use std::collections::BTreeSet;
use std::path::Path;

const CRATES: [&str; 5] = ["lease-core", "sim-disk", "model", "scenarios", "reports"];
/// The crates whose items count only where `leaselab` or `scenarios` exports them, with their folders.
const PARTS: [(&str, &str); 3] =
    [("harness", "harness/src"), ("scenario_file", "scenarios/file/src"), ("scenario_run", "scenarios/run/src")];
const LIST: &str = "tests/architecture/items.txt";
const RENEW: &str = "UPDATE_EXPECT=1 cargo test --test architecture -- --include-ignored public_items";

fn line(item: &PublicItem) -> String {
    let note = match (item.is_exhaustive, item.is_hidden) {
        (true, true) => " (exhaustive, hidden)",
        (true, false) => " (exhaustive)",
        (false, _) => "",
    };
    format!("{}{note}\n", item.path)
}

/// Returns the documented types that are exhaustive, and that the list does not know as such.
fn new_exhaustive_types<'a>(items: &'a BTreeSet<PublicItem>, list: &str) -> Vec<&'a str> {
    let is_listed = |item: &PublicItem| list.lines().any(|it| it == line(item).trim_end());
    items.iter().filter(|it| it.is_exhaustive && !it.is_hidden && !is_listed(it)).map(|it| it.path.as_str()).collect()
}

/// Returns the lines that the list lacks with a `+`, and those that it has in excess with a `-`.
fn differences(items: &BTreeSet<PublicItem>, list: &str) -> String {
    let found = BTreeSet::from_iter(items.iter().map(line));
    let listed = BTreeSet::from_iter(list.lines().map(|line| format!("{line}\n")));
    let added = found.difference(&listed).map(|line| format!("+ {line}"));
    added.chain(listed.difference(&found).map(|line| format!("- {line}"))).collect()
}

#[test]
#[ignore = "slow"]
fn public_items_are_on_the_list() {
    let (root, mut crates) = (Path::new(env!("CARGO_MANIFEST_DIR")), Crates::default());
    for name in CRATES {
        let folder = root.join(name).join("src");
        let text = std::fs::read_to_string(folder.join("lib.rs")).expect("each crate is a library");
        crates.read(&[name.replace('-', "_")], &text, &folder);
    }
    let program = std::fs::read_to_string(root.join("src/lib.rs")).expect("it is there");
    crates.read(&["leaselab".to_owned()], &program, &root.join("src"));
    for (name, folder) in PARTS {
        let text = std::fs::read_to_string(root.join(folder).join("lib.rs")).expect("each crate is a library");
        crates.read_part(name, &text, &root.join(folder));
    }
    let (items, list) = (crates.public_items(), std::fs::read_to_string(root.join(LIST)).expect("it is there"));

    let types = new_exhaustive_types(&items, &list);
    assert!(
        types.is_empty(),
        "These new public types are exhaustive, so after a release they could never get a field or variant:\n{}\n\
         Mark each `#[non_exhaustive]`, give it a private field, or make it `pub(crate)`.",
        types.join("\n")
    );
    if std::env::var_os("UPDATE_EXPECT").is_some() {
        return std::fs::write(root.join(LIST), String::from_iter(items.iter().map(line))).expect("it can be written");
    }
    let differences = differences(&items, &list);
    assert!(
        differences.is_empty(),
        "The public items differ from {LIST}:\n{differences}\
         Every later release must keep a documented item. If only this workspace needs it, make it `pub(crate)` or \
         `#[doc(hidden)]`. A hidden type that a documented item takes or returns must be `#[non_exhaustive]`.\n\
         If the change is intended, renew the list: {RENEW}"
    );
}

fn items_of(text: &str) -> BTreeSet<PublicItem> {
    let mut crates = Crates::default();
    crates.read(&["it".to_owned()], text, Path::new(""));
    crates.public_items()
}

#[test]
fn public_items_are_found_behind_imports_and_macros() {
    let items = items_of(
        r##"
        mod inner {
            pub struct Open<A, B> { pub a: Map<A, B>, #[doc(hidden)] pub b: (u8, fn() -> u8) }
            pub struct Closed(pub u8, pub(crate) u8);
            pub struct Unit;
            #[non_exhaustive] pub enum Growing { A }
            pub enum Internal { A }
            pub fn internal() {}
            pub mod deep { pub const fn reached() -> char { '}' } }
            mod methods {
                use super::*;
                impl<A: Fn() -> u8, B> Open<A, B> { pub fn shown<'a>() {} #[doc(hidden)] pub fn not() {} fn nor() {} }
                #[doc(hidden)] impl Closed { pub fn not() {} }
                impl Internal { pub fn not() {} }
            }
        }
        pub use inner::{Closed, Growing as Renamed, Open, Unit, deep::{self}};
        #[doc(hidden)] pub use inner::*;
        pub use other::Foreign;
        // pub struct Comment;
        pub const TEXT: [&str; 2] = ["\"; pub struct Text;", r#""; pub struct Raw;"#];
        pub trait Sink { fn event(&self); fn notice(&self) {} }
        macro_rules! named { ($( $Name:ident { $($value:ident)* } )*) => { $(
            pub enum $Name { $($value,)* }
            impl $Name { pub const ALL: u8 = 0; }
        )* pub struct Table { $( pub $Name: u8, )* } }; }
        named! { First { A } Second { B } }
        #[cfg(test)] pub mod tests;
        #[cfg(feature = "mutants")] pub struct Mutant;
        "##,
    );
    expect_test::expect![[r#"
        it::Closed
        it::First (exhaustive)
        it::First::ALL
        it::Foreign
        it::Internal (exhaustive, hidden)
        it::Open (exhaustive)
        it::Open::shown
        it::Renamed
        it::Second (exhaustive)
        it::Second::ALL
        it::Sink
        it::Sink::event
        it::Sink::notice
        it::TEXT
        it::Table (exhaustive)
        it::Unit (exhaustive)
        it::deep::reached
    "#]]
    .assert_eq(&String::from_iter(items.iter().map(line)));
}

#[test]
fn public_items_that_are_new_are_noticed() {
    let list = "it::Old (exhaustive)\nit::Opened\nit::gone\n";
    let items = items_of("pub enum Old {} pub enum New {} pub struct Opened { pub a: u8 } pub fn new() {}");
    assert_eq!(new_exhaustive_types(&items, list), ["it::New", "it::Opened"]);
    let expected = "+ it::New (exhaustive)\n+ it::Opened (exhaustive)\n+ it::new\n- it::Opened\n- it::gone\n";
    assert_eq!(differences(&items, list), expected);
}
