//! Reads the leases of virtual machines from the output of `virsh dumpxml`: complete or in pieces, on many lines or on
//! one.
//!
//! libvirt's XML calls a machine a `<domain>`. Its `<lease>` names a `<lockspace>`, and the resource as `<key>`.

/// The lease of a virtual machine.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct VmLease {
    /// The machine. `None` in a piece that does not name it.
    pub vm: Option<String>,
    /// The lockspace.
    pub lockspace: String,
    /// The resource.
    pub resource: String,
}

/// A setting in a machine's definition that decides what a failure does to it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum VmSetting {
    /// The value of `<on_lockfailure>`.
    OnLockFailure(String),
    /// The `error_policy` of a disk's `<driver>`.
    ErrorPolicy(String),
    /// Whether that `<driver>` has `io='native'`.
    NativeIo(bool),
    /// The file or the device in the `<source>` of a disk.
    DiskPath(String),
}

/// Reads XML elements line by line.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Definitions {
    /// The name of the machine that is being read. `None`: no `<name>` has come yet.
    vm: Option<String>,
    /// How deep the current element is below `<domain>`. The machine's name is directly below.
    depth: usize,
    /// The lease that is being read: its first line, its lockspace and its key.
    lease: Option<(usize, Option<String>, Option<String>)>,
    /// Whether the last `<disk>` is still open, and is no CD-ROM.
    is_in_disk: bool,
    /// Those of all machines so far.
    pub(crate) settings: Vec<VmSetting>,
}

/// A lease that does not name its lockspace or its resource.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Incomplete {
    /// The line on which it began.
    pub line: usize,
}

impl Definitions {
    /// Whether a line can belong to the XML definition of a machine.
    pub fn is_xml(line: &str) -> bool {
        line.starts_with('<') && line.ends_with('>')
    }

    /// Returns the name of the machine that is being read. `None`: it has not come yet.
    pub fn machine(&self) -> Option<&str> {
        self.vm.as_deref()
    }

    /// Whether a `<lease>` element has begun and not ended.
    pub fn is_open(&self) -> bool {
        self.lease.is_some()
    }

    /// Reads the XML tags in line `number` of a file, and appends each lease that ends there to `leases`. Remembers the
    /// name of the machine, and a lease that continues in the next line.
    ///
    /// # Errors
    ///
    /// If a lease ends without its names.
    pub fn add(&mut self, number: usize, line: &str, leases: &mut Vec<VmLease>) -> Result<(), Incomplete> {
        let mut rest = line;
        let mut result = Ok(());
        while let Some((_, tag)) = rest.split_once('<') {
            let Some((tag, after)) = tag.split_once('>') else { break };
            rest = after;
            let name = tag.split([' ', '\t', '/']).find(|name| !name.is_empty()).unwrap_or("");
            let content = || {
                after.split('<').next().map(|content| unescaped(content.trim())).filter(|content| !content.is_empty())
            };
            if tag.starts_with('/') {
                if name == "lease" {
                    result = result.and(self.end(leases));
                }
                self.is_in_disk &= name != "disk";
                self.depth = self.depth.saturating_sub(1);
                continue;
            }
            let has_no_end_tag = tag.ends_with('/') || tag.starts_with(['?', '!']);
            match (name, &mut self.lease) {
                // The definition of the next machine begins.
                ("domain", _) => {
                    *self = Definitions { settings: std::mem::take(&mut self.settings), ..Definitions::default() };
                }
                ("on_lockfailure", _) => self.settings.extend(content().map(VmSetting::OnLockFailure)),
                ("disk", _) => {
                    self.is_in_disk = !has_no_end_tag && attribute(tag, "device").as_deref() != Some("cdrom")
                }
                // Without a policy, QEMU passes an I/O error on to the guest.
                ("driver", _) if self.is_in_disk => {
                    self.settings
                        .push(VmSetting::ErrorPolicy(attribute(tag, "error_policy").unwrap_or("report".into())));
                    self.settings.push(VmSetting::NativeIo(attribute(tag, "io").as_deref() == Some("native")));
                }
                ("source", _) if self.is_in_disk => {
                    self.settings.extend(attribute(tag, "file").or(attribute(tag, "dev")).map(VmSetting::DiskPath));
                }
                // Other elements have names, too.
                ("name", _) if self.vm.is_none() && self.depth <= 1 => self.vm = content(),
                ("lease", _) if !has_no_end_tag => self.lease = Some((number, None, None)),
                ("lockspace", Some((_, lockspace, _))) => *lockspace = content(),
                ("key", Some((.., key))) => *key = content(),
                _ => {}
            }
            if !has_no_end_tag {
                self.depth += 1;
            }
        }
        result
    }

    /// Ends the lease that is being read, at its last tag or at the end of the file, and appends it to `leases`. Does
    /// nothing if no lease is being read.
    ///
    /// # Errors
    ///
    /// If it does not name its lockspace and its resource.
    pub fn end(&mut self, leases: &mut Vec<VmLease>) -> Result<(), Incomplete> {
        let Some((line, lockspace, key)) = self.lease.take() else { return Ok(()) };
        // A name on disk has at most 48 bytes.
        let fits = |name: &String| (1..=48).contains(&name.len());
        let (Some(lockspace), Some(resource)) = (lockspace.filter(fits), key.filter(fits)) else {
            return Err(Incomplete { line });
        };
        leases.push(VmLease { vm: self.vm.clone(), lockspace, resource });
        Ok(())
    }
}

/// Returns the value of an attribute. `tag` is what stands between `<` and `>`.
fn attribute(tag: &str, name: &str) -> Option<String> {
    let pieces: Vec<_> = tag.split(['\'', '"']).collect();
    let is_named = |before: &str| before.trim_end_matches([' ', '\t', '=']).split_whitespace().last() == Some(name);
    pieces.as_chunks().0.iter().find(|[before, _]| is_named(before)).map(|[_, value]| unescaped(value))
}

/// Empties each comment that stands before the definition of a machine, as libvirt writes one. The lines keep their
/// numbers.
pub(crate) fn without_comments(text: &str) -> String {
    let mut parts = text.split("<!--");
    let mut kept = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match part.split_once("-->").filter(|(_, rest)| rest.trim_start().starts_with("<dom")) {
            Some((comment, rest)) => kept.extend(comment.matches('\n').chain([rest])),
            None => kept.extend(["<!--", part]),
        }
    }
    kept
}

/// Replaces the entities of XML, such as `&lt;` and `&#x41;`, by their characters. An `&` that begins no known entity
/// stays as it is.
fn unescaped(text: &str) -> String {
    let mut decoded = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, entity)) = rest.split_once('&') {
        decoded.push_str(before);
        // The longest name of an entity is `#x10FFFF`.
        let Some((name, after)) = entity.split_once(';').filter(|(name, _)| name.len() <= 8) else {
            decoded.push('&');
            rest = entity;
            continue;
        };
        let number = |digits: &str, radix| u32::from_str_radix(digits, radix).ok().and_then(char::from_u32);
        let char = match name {
            "lt" => Some('<'),
            "gt" => Some('>'),
            "amp" => Some('&'),
            "quot" => Some('"'),
            "apos" => Some('\''),
            _ => match name.strip_prefix("#x") {
                Some(digits) => number(digits, 16),
                None => name.strip_prefix('#').and_then(|digits| number(digits, 10)),
            },
        };
        let (char, after) = char.map_or(('&', entity), |char| (char, after));
        decoded.push(char);
        rest = after;
    }
    decoded + rest
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Vec<VmLease> {
        let (mut definitions, mut leases) = (Definitions::default(), Vec::new());
        for (number, line) in text.lines().enumerate() {
            definitions.add(number, line, &mut leases).expect("each lease has its names");
        }
        definitions.end(&mut leases).expect("it was ended");
        leases
    }

    #[test]
    fn one_line_and_many_are_the_same() {
        let expected =
            [VmLease { vm: Some("a & b".to_owned()), lockspace: "LS".to_owned(), resource: "k<1".to_owned() }];
        let text = "<domain type='kvm'><name>a &amp; b</name><metadata><name>other</name></metadata><devices><lease>\
                    <lockspace>LS</lockspace><key>k&#60;1</key><target path='/x' offset='3145728'/></lease></devices></domain>";
        assert_eq!(read(text), expected);
        assert_eq!(read(&text.replace("><", ">\n  <")), expected);
        let piece = "<lease>\n<lockspace>LS</lockspace>\n<key>k1</key>";
        assert_eq!(read(piece)[0].vm, None);
        assert_eq!(unescaped("a & b &x; &amp;lt;"), "a & b &x; &lt;");
    }
}
