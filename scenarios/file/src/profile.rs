//! The profiles: the ways in which a scenario can be run. A scenario file states its expected result for each of them.

use std::fmt;
use std::str::FromStr;

/// The profile of a run: which engine it tests, and whether virtual machines use leases.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum ProfileName {
    /// The engine behaves as sanlock 3.8.5, including its weak points.
    Sanlock385,
    /// The engine has the safe behaviour everywhere.
    Hardened,
    /// Virtual machines start without their leases. This shows why leases are necessary. Only scenarios with virtual
    /// machines have this profile.
    WithoutLeases,
    /// The engine behaves as sanlock 5.1.1 with both kinds of lease, including its weak points.
    Sanlock51,
}

impl ProfileName {
    /// The engines under which a scenario in the format of sanlock 3 runs. Ask a scenario for its own:
    /// [`Scenario::profiles`](crate::scenario::Scenario::profiles).
    pub const ENGINES: [ProfileName; 2] = [ProfileName::Sanlock385, ProfileName::Hardened];

    /// The same, and the profile without leases.
    pub const ALL: [ProfileName; 3] = [ProfileName::Sanlock385, ProfileName::Hardened, ProfileName::WithoutLeases];

    /// Every profile, in the order in which results list them.
    pub const EVERY: &[ProfileName] =
        &[ProfileName::Sanlock385, ProfileName::Sanlock51, ProfileName::Hardened, ProfileName::WithoutLeases];

    /// Whether the profile is that of a release of sanlock.
    #[inline]
    pub const fn is_sanlock(self) -> bool {
        self.release().is_some()
    }

    /// Returns the release of sanlock that the profile behaves as. `None`: the engine is the hardened one.
    pub const fn release(self) -> Option<&'static str> {
        match self {
            ProfileName::Sanlock385 => Some("3.8.5"),
            ProfileName::Sanlock51 => Some("5.1.1"),
            ProfileName::Hardened | ProfileName::WithoutLeases => None,
        }
    }

    /// Returns the name on the command line, in scenarios and in results.
    pub const fn id(self) -> &'static str {
        match self {
            ProfileName::Sanlock385 => "sanlock_3_8_5",
            ProfileName::Sanlock51 => "sanlock_5_1",
            ProfileName::Hardened => "hardened",
            ProfileName::WithoutLeases => "without_leases",
        }
    }
}

impl fmt::Display for ProfileName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.id())
    }
}

impl FromStr for ProfileName {
    type Err = String;

    /// Reads a profile by its name, or as sentences name it: `sanlock 3.8.5`, `the hardened profile`. A release
    /// needs only its number: `3.8.5`, `5.1`. Case and punctuation do not matter.
    fn from_str(text: &str) -> Result<ProfileName, String> {
        let bare = |text: &str| text.to_lowercase().replace([' ', '_', '-', '.'], "");
        let in_sentences = |profile| match profile {
            ProfileName::Sanlock385 => "sanlock 3.8.5",
            ProfileName::Sanlock51 => "sanlock 5.1.1",
            ProfileName::Hardened => "the hardened profile",
            ProfileName::WithoutLeases => "VMs without leases",
        };
        // Earlier versions wrote "machines" in place of "VMs", and "engine" in place of "profile".
        let wanted = bare(text).replace("machineswithout", "vmswithout").replace("engine", "profile");
        let is_wanted = |name: &String| *name == wanted || name.strip_prefix("sanlock") == Some(&wanted);
        ProfileName::EVERY
            .iter()
            .copied()
            .find(|profile| [profile.id(), in_sentences(*profile)].map(bare).iter().any(is_wanted))
            .ok_or_else(|| {
                let nearest = nearest_release(text).map(|it| format!(" (the nearest to that release is {it})"));
                let nearest = nearest.unwrap_or_default();
                format!("expected sanlock_3_8_5, sanlock_5_1, hardened or without_leases{nearest}, found {text:?}")
            })
    }
}

/// Returns the profile that has the kinds of lease of a release such as `3.9.5`. `None`: the text names no release.
fn nearest_release(text: &str) -> Option<ProfileName> {
    let text = text.to_lowercase();
    let mut numbers = text.trim_start_matches("sanlock").split([' ', '_', '-', '.']).filter(|part| !part.is_empty());
    let major = numbers.next()?.parse::<u8>().ok()?;
    Some(if major < 5 { ProfileName::Sanlock385 } else { ProfileName::Sanlock51 })
}
