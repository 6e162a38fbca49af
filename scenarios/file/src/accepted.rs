//! The keys `split_brain_causes` and `harm`, which `leaselab expect` writes beside the witnesses of a profile.

use crate::behaviours::Behaviours;
use crate::reader::{BadScenario, Reader};
use model::history::Symptom;

const CAUSES: &str = "split_brain_causes";
const HARM: &str = "harm";
const ANY: &str = "any";

/// The kinds of harm, which are the symptoms of I-UP.
const KINDS: [(&str, Symptom); 6] = [
    ("kill", Symptom::ForbiddenKill),
    ("reset", Symptom::ForbiddenReset),
    ("downtime", Symptom::ForbiddenDowntime),
    ("failed-write", Symptom::ForbiddenFailedWrite),
    ("restart-time", Symptom::WrongDowntime),
    ("never-in-use", Symptom::NeverInUse),
];

/// Narrows what the invariants under `[expect]` accept. A field is `None` if the file lacks its key.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Accepted {
    pub causes: Option<Causes>,
    pub harm: Option<HarmKinds>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Causes {
    Any,
    /// A split brain must need one of these known bugs: a bit for each of [`Behaviours::names`].
    Bugs(u128),
}

impl Causes {
    pub fn of(bugs: &[&str]) -> Causes {
        Causes::Bugs(Behaviours::names().zip(0..).map(|(name, bit)| u128::from(bugs.contains(&name)) << bit).sum())
    }

    /// Empty for [`Causes::Any`].
    pub fn bugs(self) -> Vec<&'static str> {
        let Causes::Bugs(bits) = self else { return Vec::new() };
        Behaviours::names().zip(0..).filter(|(_, bit)| bits >> bit & 1 == 1).map(|(name, _)| name).collect()
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct HarmKinds([bool; KINDS.len()]);

impl HarmKinds {
    /// Adds the kinds of harm that are among these symptoms.
    pub fn with(self, symptoms: &[Symptom]) -> HarmKinds {
        HarmKinds(KINDS.map(|(_, kind)| self.contains(kind) || symptoms.contains(&kind)))
    }

    pub fn contains(self, symptom: Symptom) -> bool {
        KINDS.iter().zip(self.0).any(|((_, kind), is_in)| is_in && *kind == symptom)
    }

    pub fn words(self) -> Vec<&'static str> {
        KINDS.iter().filter(|(_, kind)| self.contains(*kind)).map(|(word, _)| *word).collect()
    }
}

impl Accepted {
    pub(crate) fn read(table: &mut Reader<'_>) -> Result<Accepted, BadScenario> {
        let causes = read_words(table, CAUSES, &Behaviours::names().chain([ANY]).collect::<Vec<_>>())?;
        let harm = read_words(table, HARM, &KINDS.map(|(word, _)| word))?;
        Ok(Accepted {
            causes: causes.map(|words| if words.contains(&ANY) { Causes::Any } else { Causes::of(&words) }),
            harm: harm.map(|words| HarmKinds(KINDS.map(|(word, _)| words.contains(&word)))),
        })
    }

    /// Returns each key with its value, for an inline table.
    pub(crate) fn entries(self) -> impl Iterator<Item = String> {
        let causes = self.causes.map(|causes| (CAUSES, if causes == Causes::Any { vec![ANY] } else { causes.bugs() }));
        let harm = self.harm.map(|harm| (HARM, harm.words()));
        harm.into_iter().chain(causes).map(|(key, words)| format!("{key} = {words:?}"))
    }
}

fn read_words(
    table: &mut Reader<'_>,
    key: &'static str,
    known: &[&'static str],
) -> Result<Option<Vec<&'static str>>, BadScenario> {
    let Some(words) = table.texts(key)? else { return Ok(None) };
    let known = || known.iter().copied();
    let found = words
        .iter()
        .map(|word| known().find(|known| *known == word.value).ok_or_else(|| table.unknown_word(key, word, known())));
    found.collect::<Result<_, _>>().map(Some)
}
