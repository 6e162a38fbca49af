//! Puts into words what a line is about: its hosts, volumes, processes, leases and locks.
//!
//! Each is a *mention*. Repeated lines share one explanation, which must keep the mentions of all of them.

use crate::pattern::NamedValues;
use crate::recognise::Hit;
use crate::table::Source;
use std::collections::BTreeSet;

/// The names in patterns whose values are mentions, each with its noun.
const NOUNS: [(&str, &str); 19] = [
    ("vm", "VM"),
    ("host", "host"),
    ("id", "host id"),
    ("owner", "host id"),
    ("pid", "process"),
    ("command", "command"),
    ("client", "client"),
    ("lock", "lock"),
    ("uuid", "volume"),
    ("lv", "volume"),
    ("vg", "volume group"),
    ("res", "lease"),
    ("ls", "lockspace"),
    ("domain", "storage domain"),
    ("path", "path"),
    ("map", "device"),
    ("device", "device"),
    ("disk", "disk"),
    ("server", "server"),
];

/// The mentions of one line, each with its noun.
pub(crate) type Mentions = Vec<(&'static str, String)>;

pub(crate) fn mentions(hit: &Hit) -> Mentions {
    let names = |name: &str| hit.entry.means.contains(&format!("{{{name}}}"));
    let is_named =
        |name: &str| names(name) || names("lease") && ["ls", "res"].contains(&name) || names("lock") && name == "uuid";
    let values = NOUNS.iter().filter_map(|(name, noun)| Some((*noun, hit.value(name).filter(|_| is_named(name))?)));
    let tag = hit.space.as_deref().filter(|_| names("space")).map(|tag| ("lockspace", tag));
    values.chain(tag).map(|(noun, value)| (noun, value.to_owned())).collect()
}

/// Names the mentions of `all` lines except those of the `last` one. Leaves out a mention that all lines have.
pub(crate) fn others(all: &BTreeSet<Mentions>, last: &Mentions) -> Vec<String> {
    let common = last.iter().filter(|mention| all.iter().all(|line| line.contains(mention))).collect::<Vec<_>>();
    let describe = |line: &Mentions| {
        let own = line.iter().filter(|mention| !common.contains(mention));
        own.map(|(noun, value)| format!("{noun} {value}")).collect::<Vec<_>>().join(", ")
    };
    // A shorter form of the message has fewer mentions, and adds nothing.
    let others = all.iter().filter(|line| !line.iter().all(|mention| last.contains(mention)));
    let mut others = others.map(describe).collect::<Vec<_>>();
    // This puts host id 9 before host id 10.
    others.sort_by_key(String::len);
    others
}

/// Returns a sentence about the mentions of `earlier` lines, with a space before it. Empty if there are none.
/// `names_all`: whether the reader must act on each. `is_complete`: whether all lines have had their mentions kept.
pub(crate) fn sentence(earlier: &[String], names_all: bool, is_complete: bool) -> String {
    const NAMED_MAX: usize = 5;
    if earlier.is_empty() {
        return String::new();
    }
    let count = if names_all { earlier.len() } else { earlier.len().min(NAMED_MAX) };
    let more = match (earlier.len() - count, is_complete) {
        (0, true) => String::new(),
        (0, false) => "; further ones are not listed".to_owned(),
        (more, true) => format!("; and {more} more, which `leaselab explain --json` lists"),
        (more, false) => format!("; and over {more} more"),
    };
    format!(" Earlier lines say the same about {}{more}.", earlier[..count].join("; "))
}

/// Returns the values that texts can contain apart from those of the line, or in place of them.
/// `lockspaces`: those that the line may be about.
pub(crate) fn described(hit: &Hit, lockspaces: &[&str]) -> NamedValues {
    // Commands get only names that LVM allows, so that a shell takes them as they are.
    let is_plain = |name: &&str| {
        !name.starts_with('-') && name.chars().all(|char| char.is_ascii_alphanumeric() || "+_.-/".contains(char))
    };
    let group = hit.value("vg").or_else(|| hit.value("lv")?.split('/').next());
    let group = match lockspaces {
        [name] if hit.source != Source::Lvm => name.strip_prefix("lvm_"),
        _ => group,
    };
    let mut named = vec![
        ("group", group.filter(is_plain).unwrap_or("VG").to_owned()),
        ("volume", hit.value("lv").filter(is_plain).unwrap_or("VG/LV").to_owned()),
    ];
    named.extend(describe_lease(hit).map(|lease| ("lease", lease)));
    named.extend(hit.value("place").map(|place| ("place", describe_place(place))));
    named.extend(hit.value("lock").map(|lock| ("lock", describe_lock(hit, lock))));
    named.extend(hit.value("held").map(|mode| {
        let words = match mode {
            "ex" => "exclusively".to_owned(),
            "sh" => "shared".to_owned(),
            other => format!("in the unknown mode `{other}`"),
        };
        ("held", words)
    }));
    named
}

/// Describes a lock in the output of `lvmlockctl --info`.
fn describe_lock(hit: &Hit, lock: &str) -> String {
    let group = hit.value("vg").map_or("a volume group".to_owned(), |name| format!("volume group {name}"));
    match (lock, hit.value("uuid")) {
        ("GL", _) => "the global lock".to_owned(),
        ("VG", _) => format!("the lock of {group}"),
        ("LV", Some(uuid)) => format!("the lock of the logical volume with UUID {uuid} in {group}"),
        (other, _) => format!("a lock of the unknown kind `{other}`"),
    }
}

/// Describes the end of a LOCKSPACE or RESOURCE string. `place` follows the first slash of its path.
fn describe_place(place: &str) -> String {
    // A colon in the path has a backslash before it.
    let end = place.match_indices(':').map(|(at, _)| at).find(|at| !place[..*at].ends_with('\\'));
    let Some((path, rest)) = end.map(|at| (&place[..at], &place[at + 1..])) else { return format!("/{place}") };
    let (offset, more) = rest.split_once(':').unwrap_or((rest, ""));
    let more = match more {
        "" => String::new(),
        "SH" => ", and is shared (SH)".to_owned(),
        version if crate::line::is_number(version) => format!(", and has version (lver) {version}"),
        other => format!("; the ending `{other}` is not known here"),
    };
    format!("/{}, at offset {offset}{more}", path.replace("\\:", ":"))
}

/// Describes what a lease protects, if the names in the line show it.
fn describe_lease(hit: &Hit) -> Option<String> {
    // `ls`, `res` and `path` are the names in the patterns of the table.
    let (space, resource) = (hit.value("ls")?, hit.value("res")?);
    // After the path, there is the offset, and in `sanlock client status` also the version or SH.
    let path = hit.value("path").unwrap_or_default();
    let path = path.trim_end_matches(|char: char| char.is_ascii_digit() || ":SH".contains(char));
    Some(match (space.strip_prefix("lvm_"), resource) {
        (Some(group), "GLLK") => format!("LVM's global lock, which is in volume group {group} (GLLK)"),
        (Some(group), "VGLK") => format!("the lock of LVM's volume group {group} (VGLK)"),
        (Some(group), volume) => format!("the lock of a logical volume in volume group {group}, UUID {volume}"),
        (None, "SDM") => format!("the lock of the storage pool manager in storage domain {space} (SDM)"),
        _ if space == "__LIBVIRT__DISKS__" => {
            format!("libvirt's lock of a disk, called by the MD5 sum of its path: {resource}")
        }
        _ if path.ends_with("/xleases") => format!("the lease of VM {resource}"),
        _ if path.ends_with(".lease") => format!("the lease of volume {resource}"),
        _ => format!("lease {resource} in lockspace {space}"),
    })
}
