//! Finds the public items of crates in their sources. rustdoc could do that, too, but its JSON is unstable, and it
//! needs another pass of the compiler over all dependencies.

use super::tokens::{Declaration, Token, between_commas, declarations, expanded, tokens};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// The words of a path. That of a module begins with its crate.
type Words = Vec<String>;

/// A name in a module.
struct Entry {
    /// `*` for an import of all names.
    name: String,
    /// Where the name is declared.
    module: Words,
    is_public: bool,
    is_hidden: bool,
    meaning: Meaning,
}

enum Meaning {
    Module,
    Import(Words),
    Item { is_exhaustive: bool },
}

impl Entry {
    fn path(&self) -> Words {
        [&self.module[..], std::slice::from_ref(&self.name)].concat()
    }
}

/// The documented methods and constants of an `impl` or a trait.
struct Members {
    module: Words,
    /// The type or trait, as `module` names it.
    owner: Words,
    names: Vec<String>,
}

#[derive(Default)]
pub(super) struct Crates {
    modules: BTreeMap<Words, Vec<Entry>>,
    members: Vec<Members>,
    /// The crates whose items are public only where another crate exports them.
    parts: BTreeSet<String>,
    /// The body of the last rule of each macro.
    macros: BTreeMap<String, Vec<Token>>,
}

impl Crates {
    /// Reads the text of a module, and its submodules from `folder`.
    pub(super) fn read(&mut self, module: &[String], mut text: &str, folder: &Path) {
        self.add(module, &tokens(&mut text), folder);
        assert!(text.is_empty(), "{}: a bracket closes that was not seen to open", module.join("::"));
    }

    pub(super) fn read_part(&mut self, name: &str, text: &str, folder: &Path) {
        self.parts.insert(name.to_owned());
        self.read(&[name.to_owned()], text, folder);
    }

    fn add(&mut self, module: &[String], tokens: &[Token], folder: &Path) {
        let mut entries = Vec::new();
        for item in declarations(tokens) {
            let (is_public, is_hidden) = (item.is_public, item.has("doc(hidden)"));
            let mut declare = |name: &str, meaning| {
                entries.push(Entry { name: name.to_owned(), module: module.to_vec(), is_public, is_hidden, meaning });
            };
            match item.keyword() {
                ("use", tree) => imports(&[], tree, &mut |name, path| declare(name, Meaning::Import(path))),
                ("mod", [name, body]) => {
                    declare(name.word(), Meaning::Module);
                    self.add_submodule(module, name.word(), body, folder);
                }
                ("impl", [head @ .., Token::Group(_, body)]) if !is_hidden => {
                    let members = declarations(body).into_iter().filter(|it| it.is_public);
                    self.add_members(module, implemented_type(head), members);
                }
                ("trait", [name, .., Token::Group(_, body)]) => {
                    declare(name.word(), Meaning::Item { is_exhaustive: false });
                    self.add_members(module, vec![name.word().to_owned()], declarations(body).into_iter());
                }
                ("struct" | "enum" | "fn" | "const" | "static" | "type", [name, ..]) => {
                    declare(name.word(), Meaning::Item { is_exhaustive: is_exhaustive(&item) });
                }
                ("macro_rules", [_, name, Token::Group(_, rules)]) => {
                    let Some(Token::Group(_, body)) = rules.iter().rfind(|it| it.word() != ";") else { continue };
                    self.macros.insert(name.word().to_owned(), body.clone());
                }
                (name, [mark, Token::Group(_, arguments), ..]) if mark.word() == "!" => {
                    self.add_call(module, name, arguments, folder);
                }
                _ => assert!(!is_public, "{}: expected a known kind of item, found {:?}", module.join("::"), item.rest),
            }
        }
        self.modules.entry(module.to_vec()).or_default().extend(entries);
    }

    fn add_submodule(&mut self, parent: &[String], name: &str, body: &Token, folder: &Path) {
        let (module, folder) = ([parent, &[name.to_owned()]].concat(), folder.join(name));
        if let Token::Group(_, tokens) = body {
            return self.add(&module, tokens, &folder);
        }
        let files = [folder.with_extension("rs"), folder.join("mod.rs")];
        let text = files.iter().find_map(|file| std::fs::read_to_string(file).ok());
        self.read(&module, &text.unwrap_or_else(|| panic!("expected one of {files:?}")), &folder);
    }

    fn add_members<'a>(&mut self, module: &[String], owner: Words, members: impl Iterator<Item = Declaration<'a>>) {
        let documented = members.filter(|it| !it.has("doc(hidden)"));
        let names = documented.filter_map(|it| Some(it.keyword().1.first()?.word().to_owned())).collect();
        self.members.push(Members { module: module.to_vec(), owner, names });
    }

    /// Adds what a macro declares. If it takes the names of its types, they are those in front of braces.
    fn add_call(&mut self, module: &[String], name: &str, arguments: &[Token], folder: &Path) {
        let body = expanded(self.macros.get(name).map_or(&[], Vec::as_slice), "", "");
        let variable = declarations(&body).iter().find_map(|it| match it.keyword() {
            ("struct" | "enum", [name, ..]) if it.is_public && name.word().starts_with('$') => Some(name.word()),
            _ => None,
        });
        let Some(variable) = variable else { return self.add(module, &body, folder) };
        let types = Vec::from_iter(arguments.windows(2).filter(|pair| pair[1].is_in_braces()));
        assert!(!types.is_empty(), "{name}!: expected the name of each type in front of braces");
        for pair in types {
            self.add(module, &expanded(&body, variable, pair[0].word()), folder);
        }
    }

    /// Returns the items and modules that `path` means in `module`. Empty: it leads to another crate. `open` has the
    /// imports that are being followed, because those of all names form circles.
    fn resolve<'a>(&'a self, module: &[String], path: &[String], open: &mut Vec<&'a Entry>) -> Vec<&'a Entry> {
        let Some((name, parents)) = path.split_last() else { return Vec::new() };
        let Some(module) = self.module_at(module, parents, open) else { return Vec::new() };
        let (named, others) = self.modules[&module].iter().partition::<Vec<_>, _>(|it| it.name == *name);
        let candidates =
            if named.is_empty() { others.into_iter().filter(|it| it.name == "*").collect() } else { named };
        let mut found = Vec::new();
        for entry in candidates {
            match &entry.meaning {
                Meaning::Import(_) if open.iter().any(|it| std::ptr::eq(*it, entry)) => {}
                Meaning::Import(path) => {
                    let path = if entry.name == "*" { &[&path[..], std::slice::from_ref(name)].concat() } else { path };
                    open.push(entry);
                    found.extend(self.resolve(&module, path, open));
                    open.pop();
                }
                _ => found.push(entry),
            }
        }
        found
    }

    fn module_at<'a>(&'a self, module: &[String], path: &[String], open: &mut Vec<&'a Entry>) -> Option<Words> {
        path.iter().try_fold(module.to_vec(), |module, word| match word.as_str() {
            "crate" => Some(module[..1].to_vec()),
            "super" => Some(module[..module.len() - 1].to_vec()),
            "self" => Some(module),
            _ if self.parts.contains(word) => Some(vec![word.clone()]),
            _ => {
                let found = self.resolve(&module, std::slice::from_ref(word), open);
                found.iter().find(|it| matches!(it.meaning, Meaning::Module)).map(|it| it.path())
            }
        })
    }

    /// Returns each documented item, and each hidden type that is exhaustive.
    pub(super) fn public_items(&self) -> BTreeSet<PublicItem> {
        let mut members = BTreeMap::<Words, Vec<&String>>::new();
        for Members { module, owner, names } in self.members.iter().filter(|it| !it.names.is_empty()) {
            for owner in self.resolve(module, owner, &mut Vec::new()) {
                members.entry(owner.path()).or_default().extend(names);
            }
        }
        let mut exports = Vec::new();
        for root in self.modules.keys().filter(|module| module.len() == 1 && !self.parts.contains(&module[0])) {
            self.collect_exports(root, &root[0], false, &mut exports);
        }
        // An item counts once, under its shortest documented path.
        exports.sort_by_key(|it| (it.is_hidden, it.path.matches("::").count(), it.path.clone()));
        exports.dedup_by(|one, other| one.path == other.path);
        let (mut seen, mut found) = (BTreeSet::new(), BTreeSet::new());
        for Export { path, is_hidden, entry } in exports {
            let is_first = seen.insert(entry.path());
            let is_exhaustive = is_first && matches!(entry.meaning, Meaning::Item { is_exhaustive: true });
            if is_first && !is_hidden {
                let names = members.get(&entry.path()).into_iter().flatten();
                found.extend(names.map(|name| PublicItem { path: format!("{path}::{name}"), ..Default::default() }));
            }
            if is_exhaustive || !is_hidden {
                found.insert(PublicItem { path, is_exhaustive, is_hidden });
            }
        }
        found
    }

    /// Collects all that a program can name below `prefix`, which is a public path of `module`.
    fn collect_exports<'a>(&'a self, module: &Words, prefix: &str, is_hidden: bool, found: &mut Vec<Export<'a>>) {
        for entry in self.modules[module].iter().filter(|it| it.is_public) {
            let (path, is_hidden) = (format!("{prefix}::{}", entry.name), is_hidden || entry.is_hidden);
            let mut targets = match &entry.meaning {
                Meaning::Import(source) if entry.name == "*" => {
                    if let Some(source) = self.module_at(module, source, &mut Vec::new()) {
                        self.collect_exports(&source, prefix, is_hidden, found);
                        continue;
                    }
                    Vec::new()
                }
                Meaning::Import(source) => self.resolve(module, source, &mut Vec::new()),
                _ => Vec::new(),
            };
            targets.retain(|it| it.is_public);
            for entry in if targets.is_empty() { vec![entry] } else { targets } {
                let is_hidden = is_hidden || entry.is_hidden;
                match entry.meaning {
                    Meaning::Module => self.collect_exports(&entry.path(), &path, is_hidden, found),
                    _ => found.push(Export { path: path.clone(), is_hidden, entry }),
                }
            }
        }
    }
}

struct Export<'a> {
    path: String,
    is_hidden: bool,
    entry: &'a Entry,
}

#[derive(PartialEq, Eq, PartialOrd, Ord, Default)]
pub(super) struct PublicItem {
    pub(super) path: String,
    /// Whether this is a type that another crate can match or build in full.
    pub(super) is_exhaustive: bool,
    pub(super) is_hidden: bool,
}

fn is_exhaustive(item: &Declaration<'_>) -> bool {
    let can_be_written = match item.keyword() {
        ("struct", [.., Token::Group(_, fields)] | [.., Token::Group(_, fields), _]) => {
            between_commas(fields).all(|field| Declaration::new(field).is_public)
        }
        (keyword, _) => keyword == "struct" || keyword == "enum",
    };
    can_be_written && !item.has("non_exhaustive")
}

/// Returns the path of the type in the head of an `impl`, such as `<T: Copy> file::PerFault<T>`.
fn implemented_type(head: &[Token]) -> Words {
    let mut depth = 0;
    let outside_brackets = head.iter().map(Token::word).filter(|word| {
        depth += i32::from(*word == "<") - i32::from(*word == ">");
        depth == 0 && !matches!(*word, ">" | "::")
    });
    outside_brackets.take_while(|word| *word != "where").map(str::to_owned).collect()
}

/// Calls `declare` with each name that the tree of a `use` imports, and with its path.
fn imports(prefix: &[String], tree: &[Token], declare: &mut dyn FnMut(&str, Words)) {
    let words = tree.iter().map(Token::word).filter(|word| !matches!(*word, "" | "::" | ";" | "self"));
    let path = Vec::from_iter(prefix.iter().cloned().chain(words.map(str::to_owned)));
    if let Some(Token::Group(_, branches)) = tree.iter().find(|it| it.is_in_braces()) {
        return between_commas(branches).for_each(|branch| imports(&path, branch, declare));
    }
    match &path[..] {
        [source @ .., word, name] if word == "as" => declare(name, source.to_vec()),
        [source @ .., name] if name == "*" => declare(name, source.to_vec()),
        [.., name] => declare(name, path.clone()),
        [] => {}
    }
}
