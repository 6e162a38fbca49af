//! Finds the known word that a user probably meant. Errors about scenario files suggest it in place of an unknown word.

/// Returns the known word that is most like `word`, or `None` if none is like it.
///
/// ```
/// assert_eq!(scenario_file::nearest::nearest("kil-daemon", ["cut", "kill-daemon"]), Some("kill-daemon"));
/// assert_eq!(scenario_file::nearest::nearest("power", ["cut", "kill-daemon"]), None);
/// ```
pub fn nearest<'a>(word: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    nearest_of(word, &mut known.into_iter())
}

/// Does the work of [`nearest`]: returns the known word with the fewest typing mistakes. Is not generic, so that it is
/// compiled once.
fn nearest_of<'a>(word: &str, known: &mut dyn Iterator<Item = &'a str>) -> Option<&'a str> {
    let word = word.trim().to_lowercase();
    // Allow one typing mistake for every three letters. The two words must have equal digits: `vm1` and `vm2` are
    // alike, but nobody types one instead of the other.
    let mistakes_max = word.chars().count() / 3;
    let digits = |text: &str| text.chars().filter(char::is_ascii_digit).collect::<String>();
    let number = digits(&word);
    let distance = |known: &str| {
        let lower = known.to_lowercase();
        // The beginning of a known word counts as one mistake, however much is missing.
        let is_prefix = mistakes_max > 0 && lower.starts_with(&word);
        let distance = if is_prefix { 1 } else { strsim::damerau_levenshtein(&word, &lower) };
        (distance <= mistakes_max && digits(&lower) == number).then_some(distance)
    };
    let near = known.filter_map(|known| Some((distance(known)?, known)));
    near.min_by_key(|(distance, _)| *distance).map(|(_, known)| known)
}

/// Returns the end of an error about a key that people guess, and that is no typing mistake. `None` for other keys.
pub(crate) fn hint_for_guess(key: &str) -> Option<&'static str> {
    Some(match key.to_lowercase().replace('_', "-").trim_end_matches('s') {
        "torn-write" => "; for torn writes, put torn = { one_in = 10 } under [faults], and sector = 4096 under [disk]",
        "crash" | "host-crash" => "; for host crashes, put power-loss = { every = \"120s\" } under [faults]",
        "include" | "import" | "extend" => "; to share a cluster, put include = \"cluster.toml\" above the first table",
        "sweep" => "; a sweep needs no key: leaselab what-if FILE --sweep io_timeout=5..30",
        "stateright" => "; stateright needs no key: leaselab check FILE",
        "run" | "seed" => "; the command chooses the runs: leaselab simulate FILE --seeds 1000",
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::nearest;

    #[test]
    fn only_words_that_are_alike_are_suggested() {
        let known = ["A", "B", "node1", "node2", "power-loss", "kill-daemon", "reboot-host"];
        for (word, meant) in [
            ("daemon-crsh", None),
            ("kil-daemon", Some("kill-daemon")),
            ("KILL-DAEMON", Some("kill-daemon")),
            ("pwoer-loss", Some("power-loss")),
            ("power", Some("power-loss")),
            ("reboot", Some("reboot-host")),
            ("a", Some("A")),
            ("C", None),
            ("node3", None),
            ("nod1", Some("node1")),
            ("", None),
        ] {
            assert_eq!(nearest(word, known), meant, "of {word:?}");
        }
    }
}
