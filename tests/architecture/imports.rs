//! No modules of `model` or `scenarios` import each other in a circle.
//!
//! The modules of each folder are compared, and a subfolder counts as one module there. So a file may use the items of
//! the module that contains it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

type Module = Vec<String>;

/// Collects the code of each module, without comments and tests. The aliases of earlier releases are left out, because
/// they must be exported where the old names were.
fn read(path: &Path, module: &Module, all: &mut BTreeMap<Module, String>) {
    for entry in std::fs::read_dir(path).expect("it is a folder") {
        let path = entry.expect("it can be listed").path();
        let name = path.file_stem().expect("it has a name").to_string_lossy().into_owned();
        let inner = match name.as_str() {
            "tests" | "released" => continue,
            "mod" | "lib" => module.clone(),
            _ => [&module[..], &[name]].concat(),
        };
        if path.is_dir() {
            read(&path, &inner, all);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            let text = std::fs::read_to_string(&path).expect("it is UTF-8");
            let lines =
                text.lines().take_while(|line| *line != "mod tests {").filter_map(|line| line.split("//").next());
            all.insert(inner, lines.collect::<Vec<_>>().join(" "));
        }
    }
}

/// All paths that begin with `crate` or `super`, from the root of the crate.
fn paths(module: &Module, code: &str) -> Vec<Module> {
    let mut paths = Vec::new();
    for (at, _) in code
        .match_indices("crate::")
        .chain(code.match_indices("super::"))
        .filter(|(at, _)| !code[..*at].ends_with("::"))
    {
        let rest = &code[at..];
        let (head, rest) = rest
            .split_at(rest.find(|char: char| !char.is_alphanumeric() && !"_:".contains(char)).unwrap_or(rest.len()));
        let list = rest.strip_prefix('{').and_then(|list| list.split('}').next()).unwrap_or_default();
        for tail in list.split(',') {
            let mut path = module.clone();
            for word in format!("{head}{}", tail.trim()).split("::") {
                match word {
                    "crate" => path.clear(),
                    "super" => drop(path.pop()),
                    word => path.push(word.to_owned()),
                }
            }
            paths.push(path);
        }
    }
    paths
}

/// The imports that are left after removing those of modules that import nothing, or that nothing imports.
fn circles(modules: &BTreeMap<Module, String>) -> BTreeSet<[String; 2]> {
    let mut imports = BTreeSet::new();
    for (module, code) in modules {
        for path in paths(module, code) {
            if let Some(fork) = module.iter().zip(&path).position(|(own, other)| own != other) {
                imports.insert([module, &path].map(|path| path[..=fork].join("::")));
            }
        }
    }
    loop {
        let before = imports.clone();
        imports.retain(|[from, to]| before.iter().any(|it| it[0] == *to) && before.iter().any(|it| it[1] == *from));
        if imports == before {
            return imports;
        }
    }
}

#[test]
fn no_modules_import_each_other() {
    for (folder, lowest, line) in [
        ("model/src", "instant", "use crate::world::World;"),
        ("scenarios/file/src", "random", "use crate::scenario::Scenario;"),
        ("scenarios/src", "trace", "use crate::study::request::Study;"),
        ("scenarios/run/src", "steps", "use super::{queue, actors::Simulation};"),
    ] {
        let mut modules = BTreeMap::new();
        read(&Path::new(env!("CARGO_MANIFEST_DIR")).join(folder), &Vec::new(), &mut modules);
        assert_eq!(circles(&modules), BTreeSet::new(), "{folder}");
        modules.insert(lowest.split("::").map(str::to_owned).collect(), line.to_owned());
        assert!(circles(&modules).iter().any(|[from, _]| from == lowest), "a circle in {folder} is not noticed");
    }
}
