//! Tests that the engine answers as real daemons did. Where the hardened profile answers differently, the conversation
//! has a column for it.

use scenarios::conversations::{conversations, conversations_of_sanlock_5};

#[test]
fn the_engine_answers_as_was_recorded() {
    let all = [conversations(), conversations_of_sanlock_5()].concat();
    let asked =
        all.iter().flat_map(|conversation| conversation.profiles().map(|profile| conversation.ask_engine(profile)));
    let different = asked.filter_map(Result::err).map(|different| different.to_string()).collect::<Vec<_>>();
    assert!(different.is_empty(), "\n{}", different.join("\n"));
}
