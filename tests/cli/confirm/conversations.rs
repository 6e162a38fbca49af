//! Renews the column of `hardened` in the recorded conversations.

use crate::support::{is_renewal, root};
use scenarios::ProfileName;
use scenarios::conversations::{conversations, conversations_of_sanlock_5};

mod on_request {
    use super::*;

    #[test]
    #[ignore = "rewrites scenarios/conversations; .ci/renew runs it"]
    fn write_hardened() {
        let with_replies = std::env::var_os("RENEW_REPLIES").is_some();
        for conversation in [conversations(), conversations_of_sanlock_5()].concat() {
            let renewed =
                conversation.renewed_lines(with_replies).unwrap_or_else(|different| match different.profile {
                    ProfileName::Hardened => {
                        panic!("{different}\nIf clients are meant to see this, run .ci/renew --replies")
                    }
                    _ => panic!("{different}\nThe real sanlock gave that answer, so the engine must give it, too"),
                });
            if !renewed.is_empty() {
                assert!(is_renewal(), "{}: stale answers; run .ci/renew", conversation.title);
                let file = root().join("scenarios/conversations").join(conversation.file);
                println!("{}: {} lines of \"{}\"", conversation.file, renewed.len(), conversation.title);
                let text = std::fs::read_to_string(&file).expect("it is there");
                let mut lines = text.split('\n').collect::<Vec<_>>();
                renewed.iter().for_each(|(number, line)| lines[number - 1] = line);
                std::fs::write(&file, lines.join("\n")).expect("it can be written");
            }
        }
    }
}
