//! Reads files with `[sections]` as Python's `configparser` does, because vdsm is written in Python.
//!
//! The doctor checks its timeouts in `vdsm.conf`.

use super::files::File;

/// A value with its name and section.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Entry {
    pub(super) section: String,
    /// The name, in lower case.
    pub(super) key: String,
    /// The value. It has several lines if the lines below the name are indented.
    pub(super) value: String,
    /// The number of the line with the name, counted from 1.
    pub(super) line: usize,
}

/// A line with which the program does not start, and the reason.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct BadLine {
    pub(super) line: usize,
    pub(super) why: &'static str,
}

/// Reads all values of a file. Comments begin with `#` or `;` and have a line of their own. The error is the first line
/// that `configparser` refuses.
pub(super) fn read(file: &File) -> Result<Vec<Entry>, BadLine> {
    let mut entries: Vec<Entry> = Vec::new();
    let mut sections: Vec<String> = Vec::new();
    // The indentation of the last name. Lines with a larger indentation continue its value.
    let mut name_indent: Option<usize> = None;
    for (number, line) in (1..).zip(file.text.lines()) {
        let bare = line.trim();
        let bad = |why| Err(BadLine { line: number, why });
        if bare.is_empty() || bare.starts_with(['#', ';']) {
            continue;
        }
        let indent = line.chars().take_while(|char| char.is_whitespace()).count();
        let continues_value = name_indent.is_some_and(|of_name| indent > of_name);
        if let (Some(last), true) = (entries.last_mut(), continues_value) {
            last.value.push('\n');
            last.value.push_str(bare);
            continue;
        }
        if let Some((name, _)) = bare.strip_prefix('[').and_then(|rest| rest.rsplit_once(']')) {
            if sections.iter().any(|section| section == name) {
                return bad("this section is there already");
            }
            sections.push(name.to_owned());
            name_indent = None;
            continue;
        }
        let Some(section) = sections.last() else { return bad("expected a [section] before it") };
        let Some((key, value)) = bare.split_once(['=', ':']) else { return bad("expected \"name = value\"") };
        let key = key.trim().to_lowercase();
        if entries.iter().any(|entry| entry.section == *section && entry.key == key) {
            return bad("this name is there already");
        }
        entries.push(Entry { section: section.clone(), key, value: value.trim().to_owned(), line: number });
        name_indent = Some(indent);
    }
    Ok(entries)
}
