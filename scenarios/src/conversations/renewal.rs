//! Renews the answers of `hardened` in a conversation. Those of sanlock are recordings, and never change here.

use super::{Conversation, Different, Step, Trouble};
use scenario_file::profile::ProfileName;

impl Conversation {
    /// Returns each line for which `hardened` now has another answer: its number in the file, and its new text.
    ///
    /// A change of the engine's I/O moves the lists of I/Os, and all that follows a fault of the
    /// nth I/O. Any other difference is one that clients or other hosts see, and is renewed only `with_replies`.
    ///
    /// # Errors
    ///
    /// The first difference that is not renewed, or a failed assertion.
    #[doc(hidden)]
    pub fn renewed_lines(&self, with_replies: bool) -> Result<Vec<(usize, String)>, Box<Different>> {
        self.ask_engine(self.profiles()[0])?;
        let (mut lines, mut may_differ) = (Vec::new(), with_replies);
        for exchange in self.exchanges(ProfileName::Hardened, None) {
            let line = &exchange.line;
            if let Step::Trouble(_, fault) | Step::TroubleOfLockspace(_, fault) = line.step {
                may_differ |= matches!(fault, Trouble::Fails(_) | Trouble::Errs(_) | Trouble::Hangs(_));
            }
            let is_internal = matches!(line.step, Step::Did(..));
            match (&line.answers, &exchange.found) {
                _ if !exchange.differs() => {}
                (Some([recorded, _]), Ok(found)) if may_differ || is_internal => {
                    let own = if found == recorded { String::new() } else { format!(" | {found}") };
                    lines.push((exchange.number, format!("{} = {recorded}{own}", line.text)));
                }
                _ => return Err(self.difference(exchange, ProfileName::Hardened)),
            }
        }
        Ok(lines)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn renewed(text: &'static str, with_replies: bool) -> Result<Vec<(usize, String)>, ProfileName> {
        let conversation = Conversation { file: "faults.txt", line: 1, title: "test", text };
        conversation.renewed_lines(with_replies).map_err(|different| different.profile)
    }

    #[test]
    fn a_reply_is_renewed_after_a_numbered_fault_or_on_request() {
        assert_eq!(renewed("a fails 99\na acquire = 0 | -5", false), Ok(vec![(3, "a acquire = 0".to_owned())]));
        assert_eq!(renewed("a acquire = 0 | -5", false), Err(ProfileName::Hardened));
        assert_eq!(renewed("a acquire = 0 | -5", true), Ok(vec![(2, "a acquire = 0".to_owned())]));
    }

    #[test]
    fn a_recorded_answer_is_never_renewed() {
        assert_eq!(renewed("a fails 99\na acquire = -5 | 0", true), Err(ProfileName::Sanlock385));
    }
}
