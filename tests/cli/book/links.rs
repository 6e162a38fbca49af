//! Checks links, the paths to pages in other files, and citations of the specification.

use super::{Page, files};
use crate::support::root;
use std::path::{Path, PathBuf};

/// What a link to a heading ends with: `## 8. Result codes` is `#8-result-codes`.
fn anchor(heading: &str) -> String {
    let heading = heading.trim_start_matches('#').trim().to_lowercase();
    let kept = heading.chars().filter(|char| char.is_alphanumeric() || [' ', '-', '_'].contains(char));
    kept.map(|char| if char == ' ' { '-' } else { char }).collect()
}

/// Checks the links of a page, and returns the files that they lead to.
fn targets(page: &Page) -> Vec<PathBuf> {
    let path = root().join(&page.name);
    let links = page.text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    links.filter(|link| !link.contains("://")).map(|link| target(&page.name, &path, link)).collect()
}

/// Checks a link that is relative to the file `base`, and returns the file that it leads to. `from` has the link.
fn target(from: &str, base: &Path, link: &str) -> PathBuf {
    let (file, section) = link.split_once('#').unwrap_or((link, ""));
    let target = if file.is_empty() { base.to_owned() } else { base.with_file_name(file) };
    assert!(target.exists(), "{from} links to {link}, and there is no such file");
    if !section.is_empty() {
        let text = std::fs::read_to_string(&target).expect("it is text");
        // A comment in a block of code is no heading.
        let mut lines = text.split("```").step_by(2).flat_map(str::lines);
        let found = lines.any(|line| line.starts_with('#') && anchor(line) == section);
        assert!(found, "{from} links to {link}, and there is no such heading");
    }
    target.canonicalize().expect("it exists")
}

/// Checks each path such as `docs/guides/library.md#section` in a text, and returns the files that they lead to.
fn check_paths(from: &str, text: &str) -> Vec<PathBuf> {
    let words = text.split(|char: char| !char.is_alphanumeric() && !"/.#_-".contains(char));
    let paths = words.map(|word| word.trim_start_matches("../").trim_end_matches('.'));
    let paths = paths.filter(|word| word.starts_with("docs/") && word.contains('.'));
    paths.map(|path| target(from, &root().join("README.md"), path)).collect()
}

/// Returns the lines that contain `part`. Splitting all other lines into words would take seconds.
fn lines_with(text: &str, part: &str) -> String {
    text.split_inclusive('\n').filter(|line| line.contains(part)).collect()
}

/// The program, scenario files, scripts and tests name pages by their path from the root of the repository.
#[test]
fn paths_to_pages_lead_somewhere() {
    let mut naming = Vec::new();
    for extension in ["rs", "toml", "txt", "tsv", "md", "sh", "yml", "js", "html", "py"] {
        files(root(), extension, &mut naming);
    }
    naming.extend(std::fs::read_dir(root().join(".ci")).expect("it is there").map(|it| it.expect("an entry").path()));
    // Files of earlier releases stay as they were written, and this file has wrong paths on purpose.
    naming.retain(|file| !file.starts_with(root().join("tests/released")) && !file.ends_with(file!()));
    let texts = naming.iter().filter_map(|file| Some((file.to_string_lossy(), std::fs::read_to_string(file).ok()?)));
    let texts = texts.map(|(name, text)| (name, lines_with(&text, "docs/")));
    let paths = texts.map(|(name, text)| check_paths(&name, &text).len()).sum::<usize>();
    assert!(paths > 30, "{paths}");
}

#[test]
#[should_panic(expected = "no such file")]
fn a_path_to_a_moved_page_is_noticed() {
    check_paths("a comment", "// See `docs/glossary.md`.");
}

#[test]
fn the_contents_list_each_page() {
    let listed = ["docs/README.md", "docs/internals/README.md", "docs/spec/README.md"]
        .map(|name| targets(&Page::read(name)))
        .concat();
    let is_chapter = |page: &&Page| page.name.starts_with("docs/") || !page.name.contains('/');
    for page in Page::all().iter().filter(is_chapter).filter(|page| page.name != "docs/README.md") {
        let path = root().join(&page.name).canonicalize().expect("it exists");
        assert!(listed.contains(&path), "no contents page lists {}", page.name);
    }
}

#[test]
fn links_lead_somewhere() {
    let links = Page::all().iter().flat_map(targets).count();
    assert!(links > 80, "{links}");
}

#[test]
fn each_page_is_two_links_from_the_readme() {
    let path = |page: &Page| root().join(&page.name).canonicalize().expect("it exists");
    let (pages, first) = (Page::all(), targets(&Page::read("README.md")));
    let second = pages.iter().filter(|page| first.contains(&path(page))).flat_map(targets).collect::<Vec<_>>();
    for page in pages.iter().filter(|page| page.name.starts_with("docs/")) {
        assert!(first.contains(&path(page)) || second.contains(&path(page)), "{} is hard to find", page.name);
    }
}

#[test]
#[should_panic(expected = "no such heading")]
fn a_changed_link_is_noticed() {
    targets(&Page { name: "README.md".to_owned(), text: "[terms](docs/reference/commands.md#terms)".to_owned() });
}

/// Whether a file of docs/spec has a section: `7` and `7.2` are headings, `12.4` is the fourth point of a list.
fn has_section(text: &str, number: &str) -> bool {
    let (chapter, point) = number.split_once('.').unwrap_or((number, ""));
    let Some((_, chapter)) = text.split_once(&format!("\n## {chapter}. ")) else { return false };
    let chapter = chapter.split("\n## ").next().unwrap_or(chapter);
    point.is_empty() || chapter.contains(&format!("\n### {number} ")) || chapter.contains(&format!("\n{point}. "))
}

/// Comments cite sections, `(paxos-lease §7.1–§7.3, §8)`, and weak points, `(W12)`.
#[test]
fn the_specification_has_what_is_cited() {
    let spec = |name: &str| std::fs::read_to_string(root().join("docs/spec").join(name)).expect("it is there");
    let mut citing = Vec::new();
    for folder in [
        "docs/spec",
        "host-data",
        "lease-core",
        "model",
        "real",
        "reports",
        "scenarios",
        "sim-disk",
        "src",
        "text",
        "tools",
    ] {
        files(&root().join(folder), "rs", &mut citing);
        files(&root().join(folder), "toml", &mut citing);
        files(&root().join(folder), "md", &mut citing);
    }
    let (mut sections, mut points) = (0, 0);
    let weak_points = spec("safety-argument.md");
    for file in citing {
        let text = std::fs::read_to_string(&file).expect("it is text");
        let with_points = lines_with(&text, "W");
        let text = if text.contains('§') { text } else { String::new() };
        // A citation may go on in the next line of a comment.
        let lines = text.lines().map(|line| line.trim_start().trim_start_matches(['/', '!', '#']).trim());
        let text = lines.collect::<Vec<_>>().join(" ").replace(".md §", " §");
        for name in ["ondisk", "delta-lease", "paxos-lease", "daemon", "rindex", "safety-argument"] {
            for rest in text.split(&format!("{name} §")).skip(1) {
                let cited = rest.split(|char: char| !char.is_ascii_digit() && !"§.–, ".contains(char)).next();
                for number in cited.unwrap_or_default().split('§') {
                    let number = number.trim_end_matches(['.', '–', ',', ' ']);
                    assert!(has_section(&spec(&format!("{name}.md")), number), "{}: {name} §{number}", file.display());
                    sections += 1;
                }
            }
        }
        let words = with_points.split(|char: char| !char.is_alphanumeric());
        let numbers = words.filter_map(|word| word.strip_prefix('W')?.parse::<u8>().ok());
        for number in numbers {
            let is_listed = weak_points.contains(&format!("\n**W{number}: ")) || (28..=31).contains(&number);
            assert!(is_listed, "{}: W{number} is no weak point", file.display());
            points += 1;
        }
    }
    assert!(sections > 100 && points > 20, "{sections} sections, {points} weak points");
}
