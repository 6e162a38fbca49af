//! Holds a recorded conversation with a build, and describes the first answer that is not the expected one.

use super::RealGate;
use crate::commands::gate::review::finding::{Finding, Standing, fingerprint};
use scenarios::conversations::{Conversation, Exchange};

/// Says who speaks in a transcript.
const CAST: &str = "Clients a to g are processes of host id 1, h to n of host id 8, and o to u of host id 9. Their \
                    administrators are x, y and z. A request is about the resource R1 unless it names another.";
/// How many words of its title are in the name of a conversation.
const WORDS_IN_NAME: usize = 3;

/// Returns the name of a conversation. It depends only on the title, so it stays when other conversations are added.
pub(super) fn name(conversation: &Conversation) -> String {
    let words = conversation.title.split(|char: char| !char.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let name = words.clone().take(WORDS_IN_NAME).fold("conversation".to_owned(), |name, word| name + "-" + word);
    if words.count() > WORDS_IN_NAME { format!("{name}-{:04x}", fingerprint([conversation.title]) >> 48) } else { name }
}

impl RealGate {
    /// Holds a conversation. An answer is right if it is that of the build's release, or the baseline's.
    pub(super) fn converse(&self, conversation: &Conversation) -> Finding {
        let mut exchanges = conversation.hold_with(&self.build.external());
        // A crash of the baseline would replace this report.
        let crash_report = exchanges.last().and_then(|last| real::Sanlock::crash_report(last.found.as_ref().err()?));
        // The baseline runs only if there is a difference to excuse.
        if let Some(baseline) = self.baseline.as_ref().filter(|_| exchanges.iter().any(Exchange::differs)) {
            let others = conversation.hold_with(&baseline.programs.external());
            exchanges.iter_mut().zip(&others).for_each(|(own, other)| own.allow(other));
        }
        let name = name(conversation);
        let (command, wrong) = (self.command(&name, None), exchanges.iter().position(Exchange::differs));
        let reference = self.reference();
        let crash = exchanges.last().filter(|last| last.differs()).and_then(|last| last.found.as_ref().err());
        let (standing, headline, mut details) = match (crash, wrong.map(|wrong| &exchanges[wrong])) {
            (Some(crash), _) => {
                (Standing::Broken, super::CRASH.to_owned(), [crash.clone()].into_iter().chain(crash_report).collect())
            }
            (None, Some(wrong)) => {
                (Standing::Wrong, format!("{} does not match {reference}", wrong.subject()), wrong.meaning())
            }
            (None, None) => (Standing::Passed, format!("All replies match those of {reference}"), Vec::new()),
        };
        details.push(format!("The conversation is \"{}\". {CAST}", conversation.title));
        let mut transcript = exchanges.iter().map(Exchange::text).collect::<Vec<_>>();
        let end = wrong.filter(|_| crash.is_none()).map_or(transcript.len(), |wrong| wrong + 1);
        let fingerprints = [
            fingerprint(exchanges.iter().filter_map(|exchange| exchange.expected.as_ref())),
            fingerprint(exchanges.iter().filter_map(|exchange| exchange.found.as_ref().ok())),
        ];
        let aftermath = transcript.split_off(end);
        Finding { name, standing, headline, details, transcript, aftermath, fingerprints, command }
    }
}
