//! Reads from the name of a logical volume what Incus or CloudStack uses it for. No output says more.
//!
//! Incus calls a volume `TYPE_[PROJECT_]NAME[-SNAPSHOT][.block|.iso]`, and doubles each hyphen of a name. CloudStack
//! calls a disk by its UUID, and a template `template-UUID`.

use lease_core::printable::shown;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Purpose {
    /// The disk or the configuration of an Incus VM. This and the next two have the name for people.
    Vm(String),
    Container(String),
    /// A custom volume of Incus with a file system.
    FileSystem(String),
    CloudStackDisk,
    /// An image, an ISO, a template or a snapshot, which hosts only read.
    ReadOnly,
    /// Any other volume, and a custom block volume of Incus, which VMs may share.
    Unknown,
}

impl Purpose {
    pub(super) fn of(volume: &str) -> Purpose {
        if is_uuid(volume) {
            return Purpose::CloudStackDisk;
        }
        if volume.strip_prefix("template-").is_some_and(is_uuid) {
            return Purpose::ReadOnly;
        }
        let Some((kind, name)) = volume.split_once('_') else { return Purpose::Unknown };
        let block = name.strip_suffix(".block");
        let is_snapshot = name.replace("--", "").contains('-');
        // The name of a custom volume always begins with its project.
        let is_custom = kind == "custom" && name.contains('_');
        match kind {
            "virtual-machines" | "containers" if is_snapshot => Purpose::ReadOnly,
            "virtual-machines" => Purpose::Vm(with_project(block.unwrap_or(name))),
            "containers" => Purpose::Container(with_project(name)),
            "images" if is_fingerprint(block.unwrap_or(name)) => Purpose::ReadOnly,
            _ if is_custom && (is_snapshot || name.ends_with(".iso")) => Purpose::ReadOnly,
            _ if is_custom && block.is_none() => Purpose::FileSystem(with_project(name)),
            _ => Purpose::Unknown,
        }
    }
}

/// Returns `web`, or `web of project shop`.
fn with_project(escaped: &str) -> String {
    let name = escaped.replace("--", "-");
    match name.split_once('_') {
        Some(("default", own)) => shown(own).to_string(),
        Some((project, own)) => format!("{} of project {}", shown(own), shown(project)),
        None => shown(&name).to_string(),
    }
}

fn is_hex(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

fn is_fingerprint(name: &str) -> bool {
    name.len() == 64 && is_hex(name)
}

fn is_uuid(name: &str) -> bool {
    name.split('-').map(str::len).eq([8, 4, 4, 4, 12]) && name.split('-').all(is_hex)
}
