//! Replaces a user's scenario file, and keeps all of it that the edit has not changed: line ends, byte order mark, mode,
//! owner, extended attributes and symbolic links.

use super::destination::Destination;
use harness::internal::input::files::read_text;
use harness::internal::input::selection::{load_file, parse_file};
use harness::internal::misuse::{Misuse, plain};
use scenarios::origin::with_text;
use scenarios::{Scenario, include};
use std::ffi::OsString;
use std::fs::{Metadata, OpenOptions};
use std::io::Write as _;
use std::os::unix::fs::{FileExt as _, MetadataExt as _, OpenOptionsExt as _, fchown};
use std::path::{Path, PathBuf};
use xattr::FileExt as _;

const ACL: &str = "system.posix_acl_access";
const BYTE_ORDER_MARK: &str = "\u{feff}";

/// Returns a scenario with the line ends of its file, so that an edit of its text keeps them.
pub(crate) fn as_stored(scenario: Scenario) -> Scenario {
    with_stored_line_ends(&scenario.file, &scenario.text)
        .and_then(|text| with_text(&scenario, &text).ok())
        .unwrap_or(scenario)
}

/// `None`: the file differs from `text` in more than that.
fn with_stored_line_ends(file: &str, text: &str) -> Option<String> {
    let stored = Path::new(file).is_file().then(|| std::fs::read_to_string(file).ok())??;
    Some(without_mark(&stored)).filter(|stored| stored.lines().eq(text.lines())).map(str::to_owned)
}

/// Returns a scenario with the text of its own file, without what that includes. It is good only for an edit.
fn own_part(scenario: &Scenario) -> Result<Scenario, Misuse> {
    if include::inclusion(scenario).is_none() {
        return Ok(scenario.clone());
    }
    let text = include::plain(&read_text(Path::new(&scenario.file))?);
    Ok(Scenario { text: with_stored_line_ends(&scenario.file, &text).unwrap_or(text), ..scenario.clone() })
}

fn without_mark(text: &str) -> &str {
    text.strip_prefix(BYTE_ORDER_MARK).unwrap_or(text)
}

/// An edit that can be made without a loss.
pub(crate) struct Rewrite {
    destination: Destination,
    metadata: Metadata,
    /// The names and values of the extended attributes, which include an ACL.
    attributes: Vec<(OsString, Vec<u8>)>,
    text: String,
    /// The end of an error: the lines that the user can write instead.
    by_hand: String,
    /// What the file says after the edit.
    pub(crate) changed: Scenario,
}

impl Rewrite {
    /// Prepares to give the file of `old` the text that `edit` makes of its own. Fails if someone has edited it since it was
    /// read, or if something would be lost.
    pub(crate) fn new(
        old: &Scenario,
        edit: impl FnOnce(&Scenario) -> Result<String, Misuse>,
    ) -> Result<Rewrite, Misuse> {
        let (file, path) = (&old.file, Path::new(&old.file));
        if !load_file(path)?.text.lines().eq(old.text.lines()) {
            return Err(Misuse::new(format_args!(
                "{file}: expected the text that was searched, found an edit. Try again"
            )));
        }
        let old = own_part(old)?;
        let text = &edit(&old)?;
        if let Some(inclusion) = include::inclusion(&old).filter(|_| *text == old.text) {
            let included = inclusion.file.display();
            return Err(Misuse::new(format_args!(
                "{file}: expected the stale entry in this file, found it in {included}"
            )));
        }
        let changed = Scenario { name: old.name.clone(), ..parse_file(path, text)? };
        let by_hand = by_hand(&old.text, text);
        let refusal = |why: &str| Misuse::new(format_args!("{file}: {why}. {by_hand}"));
        let stored = std::fs::read_to_string(path).unwrap_or_default();
        if without_mark(&stored) != old.text {
            return Err(match first_substitute(without_mark(&stored), &old.text) {
                Some((line, found)) => Misuse::new(format_args!(
                    "{file}:{line}: expected plain quotes and spaces to edit, found '{found}' (U+{:04X}). {by_hand}",
                    u32::from(found)
                )),
                None => refusal(
                    "expected plain UTF-8 to edit, found a compressed file, another encoding or other line ends",
                ),
            });
        }
        let metadata = path.metadata().map_err(|error| refusal(&plain(&error)))?;
        if metadata.nlink() > 1 {
            return Err(refusal("expected a file with one name, found a hard link, which would keep the old text"));
        }
        // A file system without such attributes has none to lose.
        let names = xattr::list_deref(path).into_iter().flatten();
        let attributes = names.map(|name| xattr::get_deref(path, &name).map(|value| (name, value.unwrap_or_default())));
        let attributes = attributes.collect::<Result<_, _>>().map_err(|error| refusal(&plain(&error)))?;
        let text = [&stored[..stored.len() - old.text.len()], text].concat();
        Ok(Rewrite { destination: Destination::replacing(path)?, metadata, attributes, text, by_hand, changed })
    }

    pub(crate) fn write(&self) -> Result<(), Misuse> {
        let mut keeps_owner = true;
        let written = self.destination.write(|file| {
            fchown(&*file, Some(self.metadata.uid()), Some(self.metadata.gid()))
                .inspect_err(|_| keeps_owner = false)?;
            // The new file may have inherited an ACL from its directory.
            if self.attributes.iter().all(|(name, _)| name != ACL) && file.get_xattr(ACL).is_ok_and(|it| it.is_some()) {
                file.remove_xattr(ACL)?;
            }
            // An ACL and the mode can take away the right to set other attributes, so they come last.
            for (name, value) in
                self.attributes.iter().filter(|it| it.0 != ACL).chain(self.attributes.iter().filter(|it| it.0 == ACL))
            {
                if file.get_xattr(name)?.as_ref() != Some(value) {
                    file.set_xattr(name, value)?;
                }
            }
            file.set_permissions(self.metadata.permissions())?;
            file.write_all(self.text.as_bytes())?;
            file.sync_all()
        });
        let written = if keeps_owner { written } else { self.write_in_place() };
        written.map_err(|error| Misuse::new(format_args!("{error}. {}", self.by_hand)))
    }

    /// Overwrites the file of another user. A copy has its old text until the new one is on the disk.
    fn write_in_place(&self) -> Result<(), Misuse> {
        let path = self.destination.path();
        let failed =
            |path: &Path, error| Misuse::new(format_args!("cannot write {}: {}", path.display(), plain(&error)));
        let mut file = OpenOptions::new().read(true).write(true).open(path).map_err(|error| failed(path, error))?;
        let copy = PathBuf::from([path.as_os_str(), ".before-expect".as_ref()].into_iter().collect::<OsString>());
        let copied = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&copy).and_then(|mut copy| {
            std::io::copy(&mut file, &mut copy)?;
            copy.sync_all()
        });
        copied.map_err(|error| failed(&copy, error))?;
        let written = file.write_all_at(self.text.as_bytes(), 0).and_then(|()| file.set_len(self.text.len() as u64));
        written.and_then(|()| file.sync_all()).map_err(|error| {
            Misuse::new(format_args!("{}. Its old text is in {}", failed(path, error), copy.display()))
        })?;
        let _ = std::fs::remove_file(copy);
        Ok(())
    }
}

/// Returns the line and the first character of the `stored` text that the parser has replaced, such as a curly quote.
fn first_substitute(stored: &str, parsed: &str) -> Option<(usize, char)> {
    let (number, (line, plain)) =
        (1..).zip(stored.lines().zip(parsed.lines())).find(|(_, (line, plain))| line != plain)?;
    let mut plain = plain.chars();
    line.chars().find(|char| Some(*char) != plain.next()).filter(|char| !char.is_ascii()).map(|char| (number, char))
}

fn by_hand(old: &str, new: &str) -> String {
    let only_in = |one: &str, other: &str| {
        let lines = one.lines().filter(|line| !line.trim().is_empty() && other.lines().all(|it| it != *line));
        lines.map(|line| format!("`{}`", line.trim())).collect::<Vec<_>>().join(", ")
    };
    match (only_in(new, old), only_in(old, new)) {
        (added, removed) if removed.is_empty() => format!("Add these lines yourself: {added}"),
        (added, removed) if added.is_empty() => format!("Remove these lines yourself: {removed}"),
        (added, removed) => format!("Replace {removed} yourself by: {added}"),
    }
}
