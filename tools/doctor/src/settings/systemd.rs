//! Reads systemd's units, and the files with variables that they use.
//!
//! The doctor finds out from them with which options sanlock and wdmd (its watchdog daemon) start, and how NFS is
//! mounted. `Folder` opens the files of the examined host. The drop-ins of a unit are in `UNIT.d`.

use super::files::{File, Folder, name_of};
use super::ini::Entry;

/// The folders with units. A file in a later folder replaces one with the same name in an earlier folder.
const FOLDERS: [&str; 4] =
    ["/lib/systemd/system", "/usr/lib/systemd/system", "/run/systemd/system", "/etc/systemd/system"];

/// Returns the lines of a file with their numbers, without comments and empty lines. Joins each line that ends with a
/// backslash with the next one. A joined line has the number of its first part.
fn logical_lines(text: &str) -> Vec<(usize, String)> {
    let mut lines: Vec<(usize, String)> = Vec::new();
    let mut continues = false;
    for (number, line) in (1..).zip(text.lines()) {
        let line = line.trim();
        let (bare, more) = line.strip_suffix('\\').map_or((line, false), |bare| (bare, true));
        match lines.last_mut().filter(|_| continues) {
            Some((_, last)) => *last = format!("{last} {bare}"),
            None => lines.push((number, bare.to_owned())),
        }
        continues = more;
    }
    lines.retain(|(_, line)| !line.is_empty() && !line.starts_with(['#', ';']));
    lines
}

/// Returns all values of a unit in their order. The same name may occur several times.
fn entries(file: &File) -> Vec<Entry> {
    let mut section = String::new();
    let mut found = Vec::new();
    for (line, text) in logical_lines(&file.text) {
        if let Some(name) = text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
            name.clone_into(&mut section);
        } else if let Some((key, value)) = text.split_once('=') {
            let (key, value) = (key.trim().to_owned(), value.trim().to_owned());
            found.push(Entry { section: section.clone(), key, value, line });
        }
    }
    found
}

/// Reads all units whose names have this ending, such as `.mount`, each with its values. Of files with equal names,
/// only the file in the last of `FOLDERS` counts.
pub(super) fn units(folder: &mut Folder, ending: &str) -> Vec<(File, Vec<Entry>)> {
    let files = last_of_each_name(folder.read_all(&FOLDERS, ending)).into_iter();
    let units = files.map(|file| {
        let entries = entries(&file);
        (file, entries)
    });
    units.collect()
}

/// Removes all but the last file of each name. The files must be sorted by name.
fn last_of_each_name(mut files: Vec<File>) -> Vec<File> {
    files.reverse();
    files.dedup_by(|earlier, last| earlier.path.file_name() == last.path.file_name());
    files.reverse();
    files
}

/// A value, and the `file:line` that sets it.
#[derive(Clone, Debug)]
pub(super) struct Line {
    pub(super) value: String,
    pub(super) place: String,
}

/// How systemd starts a daemon.
#[derive(Debug, Default)]
pub(super) struct Service {
    /// The unit, its drop-in files, and the files with variables.
    pub(super) files: Vec<File>,
    /// The path of the unit if it is masked: systemd then ignores it, and nothing starts the daemon.
    pub(super) masked: Option<String>,
    /// The last command that must succeed before the daemon starts.
    pub(super) before: Option<Line>,
    /// The names and values of the unit's variables. If a name occurs several times, the last value counts.
    pub(super) variables: Vec<(String, Line)>,
    /// The command that starts the daemon (`ExecStart`). `None`: no unit that was read sets it.
    start: Option<Line>,
}

impl Service {
    /// Reads all files that determine how this daemon is started.
    pub(super) fn read(folder: &mut Folder, daemon: &str) -> Service {
        let mut service = Service::default();
        let name = format!("{daemon}.service");
        // The unit in the last folder counts. An empty one, or a link to /dev/null, masks the service.
        let unit = FOLDERS.iter().rev().find_map(|path| folder.read(folder.place_of(path)?.join(&name)));
        if let Some(unit) = &unit
            && unit.text.trim().is_empty()
        {
            service.masked = Some(name_of(&unit.path));
        }
        let drop_ins = FOLDERS.map(|path| format!("{path}/{name}.d"));
        let drop_ins = last_of_each_name(folder.read_all(&drop_ins.each_ref().map(String::as_str), ".conf"));
        // The unit may not be available, so always read the files with variables that distributions name in it.
        let mut variable_files = vec![format!("/etc/default/{daemon}"), format!("/etc/sysconfig/{daemon}")];
        for file in unit.into_iter().chain(drop_ins) {
            for Entry { section, key, value, line } in entries(&file) {
                let assigned = Line { value, place: file.line(line) };
                // An empty command resets the earlier one. A `-` before a file only says that it may be missing.
                match (section.as_str(), key.as_str()) {
                    ("Service", "ExecStart") => {
                        service.start = Some(assigned).filter(|assigned| !assigned.value.is_empty())
                    }
                    ("Service", "ExecStartPre") => {
                        service.before = Some(assigned).filter(|assigned| !assigned.value.is_empty())
                    }
                    ("Service", "EnvironmentFile") => {
                        variable_files.push(assigned.value.trim_start_matches('-').to_owned())
                    }
                    ("Service", "Environment") => service.variables.extend(assignments(&assigned)),
                    _ => {}
                }
            }
            service.files.push(file);
        }
        // Variables in files override those in the unit itself.
        for (number, path) in variable_files.iter().enumerate() {
            if variable_files[..number].contains(path) {
                continue;
            }
            let Some(file) = folder.place_of(path).and_then(|path| folder.read(path)) else { continue };
            service.variables.extend(variables(&file));
            service.files.push(file);
        }
        service
    }

    pub(super) fn variable(&self, has_name: impl Fn(&str) -> bool) -> Option<&Line> {
        self.variables.iter().rev().find(|(name, _)| has_name(name)).map(|(_, assigned)| assigned)
    }

    /// Returns the options with which the daemon is started, and the line that sets them. Without the unit, they come
    /// from a variable with a suitable name: `sanlock_opts` on Debian, `SANLOCKOPTS` on other systems, `OPTIONS` for
    /// lvmlockd. `None`: there is neither a command nor such a variable.
    pub(super) fn options(&self, daemon: &str) -> Option<Line> {
        let Some(start) = &self.start else {
            let options = format!("{daemon}opt");
            let is_own = |name: &str| name.to_lowercase().replace('_', "").starts_with(&options);
            return self.variable(|name| is_own(name) || (daemon, name) == ("lvmlockd", "OPTIONS")).cloned();
        };
        let mut options = Line { value: String::new(), place: start.place.clone() };
        // Skip the program and its command `daemon`. Replace each `$NAME` by its value, and leave out unknown ones.
        for word in start.value.split_whitespace().skip(1).filter(|word| *word != "daemon") {
            let variable = word.strip_prefix('$').map(|name| name.trim_matches(['{', '}']));
            let assigned = variable.map(|variable| self.variable(|name| name == variable));
            let value = match assigned {
                None => word,
                Some(None) => continue,
                Some(Some(assigned)) => {
                    // The user must change the variable, so name its line.
                    options.place.clone_from(&assigned.place);
                    &assigned.value
                }
            };
            options.value = format!("{} {value}", options.value);
        }
        Some(options)
    }
}

/// Removes the quotes from the value of a variable, and a `#` comment after it.
fn unquoted(value: &str) -> String {
    let mut text = String::new();
    let mut quote = None;
    for char in value.chars() {
        match (quote, char) {
            (Some(open), _) if open == char => quote = None,
            (None, '"' | '\'') => quote = Some(char),
            (None, '#') if text.is_empty() || text.ends_with(char::is_whitespace) => break,
            _ => text.push(char),
        }
    }
    text
}

/// Returns the variables of `Environment=`. The line may have several assignments. An assignment with a space in it is
/// in quotes.
fn assignments(assigned: &Line) -> Vec<(String, Line)> {
    let mut quote = None;
    // Split at the white space outside of quotes.
    let words = assigned.value.split(|char: char| {
        match quote {
            None if "\"'".contains(char) => quote = Some(char),
            Some(open) if open == char => quote = None,
            _ => {}
        }
        quote.is_none() && char.is_whitespace()
    });
    let pairs = words.filter_map(|word| {
        let word = unquoted(word);
        let (name, value) = word.split_once('=')?;
        Some((name.to_owned(), Line { value: value.to_owned(), place: assigned.place.clone() }))
    });
    pairs.collect()
}

/// Returns the variables of a file in `/etc/default` or `/etc/sysconfig`.
fn variables(file: &File) -> Vec<(String, Line)> {
    let lines = logical_lines(&file.text).into_iter();
    let variables = lines.filter_map(|(number, line)| {
        let (name, value) = line.strip_prefix("export ").unwrap_or(&line).split_once('=')?;
        Some((name.trim().to_owned(), Line { value: unquoted(value.trim()), place: file.line(number) }))
    });
    variables.collect()
}
