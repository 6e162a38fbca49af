//! Collects all that the user has given apart from disks, recognises each file, and checks them together: outputs of
//! commands, logs and configurations, of one host or of several.

use crate::claims::{Origin, Scope, Table};
use crate::findings::Finding;
use crate::logs::Detail;
use crate::settings::report::Report;
use crate::settings::{Configuration, HostSettings, NoSettings, effect};
pub use crate::status::Process;
use crate::status::file::{Context, File, own_name, volume_names};
use crate::{logs, peers};
use images::disk::Disk;
use inputs::status::{Outputs, Seen, Status};
use inputs::{Source, Unreadable};
use lease_core::printable::shown;
use std::collections::BTreeSet;
use std::path::Path;

/// A longer text is a log, and is not searched for outputs. `host_status -D` has less than 1 MiB for 2000 hosts.
const OUTPUTS_MAX: usize = 4 << 20;

/// A larger file with a log is read only if the user names it.
const SEARCHED_MAX: u64 = 8 << 20;

/// The kinds of findings whose advice writes to the shared storage.
const WRITING: [&str; 3] = ["host-never-expires", "two-global-locks", "hosted-down-in-maintenance"];

/// What the files say about running and configured hosts.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Hosts {
    /// The configuration of each host.
    pub configurations: Vec<Configuration>,
    files: Vec<File>,
    reports: Vec<Report>,
    /// The files that look like an output, and have something else.
    unread: BTreeSet<String>,
    unread_logs: BTreeSet<String>,
    read_logs: BTreeSet<String>,
    logs: Vec<logs::Log>,
}

/// Whether a text is empty, or has only the headings that `host_status` prints while its host has not joined.
fn lists_nothing(text: &str) -> bool {
    text.lines().all(|line| matches!(line.split_whitespace().collect::<Vec<_>>()[..], [] | ["lockspace", _]))
}

/// Returns what a file says by being empty, or by the shell's word that its command is not installed. `None`: it has
/// other text, or its name does not tell the command.
fn empty_output(source: &Source) -> Option<Outputs> {
    let path = source.path().filter(|path| path.metadata().is_ok_and(|file| file.is_file() && file.len() < 256))?;
    let is_missing = |line: &str| {
        line.ends_with("not found") || line.starts_with("timeout: ") && line.ends_with("No such file or directory")
    };
    Outputs::of_empty_file(path).filter(|_| source.read_text().is_ok_and(|text| text.trim().lines().all(is_missing)))
}

/// Returns the beginning of a file without its last line, which may be cut. A single line is returned as it is.
fn whole_lines(beginning: &str) -> &str {
    beginning.rsplit_once('\n').map_or(beginning, |(lines, _)| lines)
}

/// Whether a file has the name or a line of an output that is judged. A support archive has those deeper down for other
/// things.
fn looks_like_output(source: &Source, beginning: &str, folder: &Path) -> bool {
    let Some(path) = source.path().and_then(|path| path.strip_prefix(folder).ok()) else { return false };
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let command = name.trim_end_matches(".txt").rsplit('.').next().unwrap_or_default();
    let has_name = ["mounts", "mount", "status", "hosts", "multipath", "multipathd"].contains(&command)
        || ["sanlock.out", "storage.out"].contains(&&*name);
    path.components().count() <= 2 && (has_name || Report::is_within(source, beginning))
}

fn begins_like_a_report(source: &Source, beginning: &str) -> bool {
    // The beginning of a file in UTF-16 is not decoded.
    let is_small =
        || source.path().and_then(|path| path.metadata().ok()).is_some_and(|it| it.len() <= OUTPUTS_MAX as u64);
    let decoded = (beginning.contains('\0') && is_small()).then(|| source.read_text().ok()).flatten();
    Report::read(source, decoded.as_deref().unwrap_or(whole_lines(beginning))).is_some()
}

fn is_sanlock_log(source: &Source) -> bool {
    source.name.ends_with("sanlock.log")
}

impl Hosts {
    /// Adds the configuration in a folder, or those of the hosts in its subfolders.
    ///
    /// # Errors
    ///
    /// Fails if the folder has no configuration.
    pub fn add_configurations(&mut self, folder: &Path) -> Result<(), NoSettings> {
        Configuration::read_all(folder).map(|all| self.add_new(all))
    }

    fn add_new(&mut self, configurations: Vec<Configuration>) {
        for configuration in configurations {
            if self.configurations.iter().all(|known| !known.is_of_same_folder(&configuration)) {
                self.configurations.push(configuration);
            }
        }
    }

    /// Adds a file that must contain outputs. `command` names the expected one in errors.
    ///
    /// # Errors
    ///
    /// Fails if the file cannot be read, has no output of a command, or has a line that is cut or garbled.
    pub fn add_outputs(&mut self, path: &Path, command: &str, news: &mut dyn FnMut(&str)) -> Result<(), Unreadable> {
        let source = Source::file(path, None);
        news(&source.name);
        let outputs = Outputs::read(&source)?;
        if outputs.is_empty() && outputs.extent.damaged.is_none() {
            let found = outputs.extent.unknown.first().map_or("something else".to_owned(), ToString::to_string);
            return Err(Unreadable {
                name: source.name,
                why: format!("expected the output of `{command}`, found {found}"),
            });
        }
        self.add(&source, outputs, news)
    }

    /// Adds a file or folder in which no lease disk was found, if it has outputs, a log or a configuration. Returns
    /// whether it has. `text` is what was read of a file, because a pipe cannot be read again.
    ///
    /// # Errors
    ///
    /// Fails if it cannot be read, or if an output has a line that is cut or garbled.
    pub fn recognise(&mut self, path: &Path, text: &[u8], news: &mut dyn FnMut(&str)) -> Result<bool, Unreadable> {
        if path.is_dir() {
            return self.recognise_folder(path, news);
        }
        let file = Source::file(path, None);
        if let Some(outputs) = empty_output(&file) {
            return self.add(&file, outputs, news).map(|()| true);
        }
        let in_memory = Source::text(&file.name, None, text);
        if in_memory.lines().is_err() {
            return Ok(false);
        }
        if text.len() <= OUTPUTS_MAX && self.add_report(&file, &in_memory.read_text().unwrap_or_default()) {
            return Ok(true);
        }
        let outputs = if text.len() <= OUTPUTS_MAX { Outputs::read(&in_memory).ok() } else { None };
        if let Some(outputs) = outputs.filter(|outputs| !outputs.is_empty()) {
            return self.add(&file, outputs, news).map(|()| true);
        }
        let Some(mut log) = logs::read(if path.is_file() { &file } else { &in_memory }, news)? else {
            return Ok(false);
        };
        if !path.is_file() && text.len() >= crate::disks::TEXT_MAX {
            let what = format!("only its first {} MiB were read", text.len() >> 20);
            log.cut = Some(Finding::open("log-cut", shown(&file.name).to_string(), what).advise("give it as a file"));
        }
        self.logs.retain(|other| !other.is_only_searched || other.name != log.name);
        self.logs.push(log);
        self.read_logs.insert(file.name);
        Ok(true)
    }

    /// Adds the configurations, the outputs and the logs in a folder. Returns whether there are any. The logs are only
    /// searched, because they may cover months. But a folder with nothing else, as of a host that is down, has its
    /// sanlock.log judged in full, or else all its logs.
    fn recognise_folder(&mut self, folder: &Path, news: &mut dyn FnMut(&str)) -> Result<bool, Unreadable> {
        let mut is_known = self.add_configurations(folder).is_ok();
        let mut logs = Vec::new();
        for source in inputs::sources(folder, None)? {
            news(&source.name);
            let beginning = source.beginning();
            let start = Outputs::read(&Source::text("", None, &beginning));
            if begins_like_a_report(&source, &beginning) {
                if self.add_report(&source, &source.read_text()?) {
                    is_known = true;
                } else {
                    self.unread.insert(source.name);
                }
            } else if start.is_ok_and(|start| !start.is_empty() && start.log.is_empty()) {
                self.add(&source, Outputs::read(&source)?, news)?;
                is_known = true;
            } else if let Some(outputs) = empty_output(&source) {
                self.add(&source, outputs, news)?;
            } else if is_sanlock_log(&source) || logs::begins_like_a_log(&beginning) {
                logs.push(source);
            // /etc/hosts has the same name as an output.
            } else if looks_like_output(&source, &beginning, folder)
                && !lists_nothing(&beginning)
                && !beginning.lines().any(|line| line.starts_with("127.0."))
            {
                self.unread.insert(source.name);
            }
        }
        let (has_state, has_sanlock_log) = (is_known, logs.iter().any(is_sanlock_log));
        for source in &logs {
            match source.path() {
                Some(path) if !has_state && (is_sanlock_log(source) || !has_sanlock_log) => {
                    is_known |= self.recognise(path, &[], news)?;
                }
                _ => self.search_log(source, news),
            }
        }
        Ok(is_known)
    }

    /// Adds a file if its `text` shows settings of the storage that are in effect. Returns whether it does.
    fn add_report(&mut self, source: &Source, text: &str) -> bool {
        let Some(report) = Report::read(source, text) else { return false };
        // A file that is named beside its folder must not count as a second host.
        if !self.reports.iter().any(|known| known.name == report.name) {
            self.reports.push(report);
        }
        true
    }

    /// Adds what shows the settings of hosts: the configurations in the `folders`, and the outputs among the `sources`. It
    /// skips what it cannot read, and reads no log.
    pub fn add_settings(&mut self, folders: &[&Path], sources: &[Source]) {
        for folder in folders {
            self.add_new(Configuration::all_readable(folder));
        }
        // A pipe can be read only once.
        for source in sources.iter().filter(|source| source.path().is_some_and(Path::is_file)) {
            let beginning = source.beginning();
            let start = Outputs::read(&Source::text("", None, &beginning));
            if begins_like_a_report(source, &beginning) {
                self.add_report(source, &source.read_text().unwrap_or_default());
            } else if start.is_ok_and(|start| !start.statuses.is_empty() && start.log.is_empty())
                && let Ok(outputs) = Outputs::read(source)
            {
                let _ = self.add(source, outputs, &mut |_| {});
            }
        }
    }

    /// Whether a file was read for its settings.
    pub fn has_settings_in(&self, source: &Source) -> bool {
        let is_configuration = |path: &Path| self.configurations.iter().any(|it| it.has_file(path));
        self.reports.iter().any(|report| report.name == source.name) || source.path().is_some_and(is_configuration)
    }

    /// Returns the settings of each host whose files show any.
    pub fn described(&self) -> Vec<HostSettings> {
        self.settings().iter().map(HostSettings::of).collect()
    }

    fn settings(&self) -> Vec<effect::Host<'_>> {
        effect::hosts(&self.configurations, &self.files, &self.reports)
    }

    /// Names the settings that were judged only by the files of some host.
    fn only_in_files(&self) -> Vec<&'static str> {
        let mut all = Vec::new();
        for setting in self.settings().iter().flat_map(effect::Host::only_in_files) {
            if !all.contains(&setting) {
                all.push(setting);
            }
        }
        all
    }

    /// Adds a log that lies in a folder. One that is large or cannot be read is only listed: the user has not asked for
    /// it.
    fn search_log(&mut self, source: &Source, news: &mut dyn FnMut(&str)) {
        if self.read_logs.contains(&source.name) {
            return;
        }
        let is_small =
            source.path().and_then(|path| path.metadata().ok()).is_some_and(|file| file.len() <= SEARCHED_MAX);
        match is_small.then(|| logs::read(source, news)) {
            Some(Ok(log)) => self.logs.extend(log.map(logs::Log::only_searched)),
            Some(Err(_)) | None => {
                self.unread_logs.insert(source.name.clone());
            }
        }
    }

    /// Adds the outputs of a file, and the lines of logs between them.
    fn add(&mut self, source: &Source, outputs: Outputs, news: &mut dyn FnMut(&str)) -> Result<(), Unreadable> {
        let name = source.name.as_str();
        if let Some(line) = &outputs.extent.damaged {
            return Err(Unreadable { name: name.to_owned(), why: format!("line {line}") });
        }
        if !outputs.log.is_empty() {
            self.logs.extend(logs::read(&Source::text(name, None, &outputs.log), news)?);
        }
        // A file that is named beside its folder must not count as a second host.
        let name = shown(name).to_string();
        if self.files.iter().all(|file| file.name != name) {
            self.files.push(File { name, origin: Origin::of(source), outputs });
        }
        Ok(())
    }

    /// Whether any file has the output of a command.
    pub fn has_outputs(&self) -> bool {
        !self.files.is_empty()
    }

    /// Whether a daemon has said which hosts it sees.
    pub fn shows_liveness(&self) -> bool {
        self.files.iter().any(|file| !file.outputs.seen.is_empty())
    }

    pub(crate) fn statuses(&self) -> impl Iterator<Item = &Status> {
        self.files.iter().flat_map(|file| &file.outputs.statuses)
    }

    pub(crate) fn seen(&self) -> impl Iterator<Item = &Seen> {
        self.files.iter().flat_map(|file| &file.outputs.seen)
    }

    /// Returns the clients of all daemons, with their leases.
    pub fn processes(&self) -> Vec<Process> {
        self.files.iter().flat_map(File::processes).collect()
    }

    /// Describes for people what the outputs say.
    pub fn lines(&self) -> String {
        let volumes = volume_names(&self.files);
        self.files.iter().map(|file| file.lines(&volumes)).collect()
    }

    /// States for each configuration which files were read, and for which settings no output shows the value in effect.
    pub fn extents(&self) -> String {
        let line = |configuration: &Configuration| match self.configurations.len() {
            1 => format!("{}\n", configuration.extent()),
            _ => format!("{}: {}\n", configuration.peer.label, configuration.extent()),
        };
        let mut text = self.configurations.iter().map(line).collect::<String>();
        let unseen = self.only_in_files().join(", ");
        if !unseen.is_empty() {
            text += &format!("These settings were read only from files, so other values may be in effect: {unseen}.\n");
        }
        text
    }

    /// Returns where the daemons disagree with a disk.
    pub fn against(&self, disk: &Disk) -> Vec<Finding> {
        Table::new(&self.files).against(disk)
    }

    /// Returns what these inputs and the disk allow to compare, and what is missing.
    pub fn scope(&self, disk: &Disk) -> Scope {
        let mut scope = Table::new(&self.files).scope();
        for (is_given, input) in [
            (self.shows_liveness(), "the renewals of the hosts"),
            (!disk.volumes.is_empty(), "the records on the disk"),
            (!self.configurations.is_empty(), "the settings"),
            (!self.reports.is_empty(), "the settings of the storage that are in effect"),
        ] {
            if is_given {
                scope.compared.push(input.to_owned());
            }
        }
        scope.only_in_files = self.only_in_files();
        scope.unread_logs = self.unread_logs.difference(&self.read_logs).map(|log| shown(log).to_string()).collect();
        scope.searched_logs = self.logs.iter().filter(|log| log.is_only_searched).map(|log| log.name.clone()).collect();
        scope.whole_logs = self.read_logs.iter().map(|log| shown(log).to_string()).collect();
        scope.is_static = self.files.is_empty() && !scope.compared.is_empty();
        scope
    }

    /// Returns the findings about each input, and about the hosts together, sorted.
    pub fn findings(&self) -> Vec<Finding> {
        self.findings_in(Detail::Full)
    }

    /// Returns the same problems, with those of logs in a few sentences, and no notes about routine lines.
    #[doc(hidden)]
    pub fn brief_findings(&self) -> Vec<Finding> {
        self.findings_in(Detail::Brief)
    }

    fn findings_in(&self, detail: Detail) -> Vec<Finding> {
        let statuses = self.statuses().collect::<Vec<_>>();
        let daemons = statuses.iter().filter_map(|status| own_name(status)).collect::<BTreeSet<_>>().len();
        let nameless = statuses.iter().filter(|status| own_name(status).is_none()).count();
        let with_groups = self.files.iter().filter(|file| !file.outputs.lvm.locks.groups.is_empty()).count();
        let configured = self.configurations.iter().map(|configuration| configuration.peer.clone()).collect::<Vec<_>>();
        let watchdogs = configured.iter().filter_map(|peer| peer.watchdog).collect();
        let context = Context {
            statuses,
            watchdogs,
            volumes: volume_names(&self.files),
            has_several_hosts: daemons.max(nameless).max(with_groups) > 1,
        };

        let mut found = self.files.iter().flat_map(|file| file.findings(&context)).collect::<Vec<_>>();
        // A daemon may not have read its configuration yet, so each kind of input is compared with its own.
        found.extend(peers::compare(&self.files.iter().flat_map(File::peers).collect::<Vec<_>>()));
        found.extend(peers::compare(&configured));
        let table = Table::new(&self.files);
        found.extend(table.findings());
        table.compare_views(&mut found);
        found.extend(crate::servers::findings(&self.files));
        found.extend(self.unread.iter().map(|name| {
            Finding::open(
                "file-not-read",
                shown(name).to_string(),
                "doctor does not understand it, and has not checked it",
            )
            .advise("it must have the output of its command, and no other lines")
        }));
        let unknown = self.files.iter().flat_map(File::unknown).collect::<Vec<_>>();
        if !unknown.is_empty() {
            for finding in found.iter_mut().filter(|finding| WRITING.contains(&finding.kind)) {
                finding.advice =
                    Some("no remedy is given, because leaselab does not understand a part of the input".to_owned());
            }
        }
        found.extend(unknown.into_iter().chain(logs::findings(&self.logs, &self.files, detail)));
        found.extend(self.settings().iter().flat_map(effect::Host::findings));
        found.sort();
        found.dedup();
        found
    }
}
