//! Hints for words that people guess. These are no typing mistakes, so the most similar word would mislead.

/// The spellings of each guess, and a clause that says what to use.
const GUESSES: [(&[&str], &str); 5] = [
    (&["run", "runs"], "`leaselab simulate FILE --seeds 100` runs a scenario 100 times"),
    (&["sweep", "sweeps"], "`leaselab what-if FILE --sweep io_timeout=5..30` sweeps a setting"),
    (
        &["torn-writes", "torn-write", "torn"],
        "for torn writes, a scenario file needs `torn = { one_in = 10 }` under [faults], and `sector = 4096` under [disk]",
    ),
    (&["stateright", "model-check", "verify"], "`leaselab check FILE` searches a scenario with stateright"),
    (&["import"], "`leaselab scenario import FILES` makes a scenario from the logs and outputs of hosts"),
];

/// Returns the end of an error about an unknown command, option or name. `None`: it is no common guess.
pub fn hint(word: &str) -> Option<String> {
    let word = word.trim_start_matches('-');
    let (_, clause) = GUESSES.iter().find(|(spellings, _)| spellings.iter().any(|known| is_same_name(known, word)))?;
    Some(format!("; {clause}"))
}

/// Whether two names are equal, apart from case and from the choice between a blank, `-` and `_`.
pub fn is_same_name(one: &str, other: &str) -> bool {
    let plain = |byte: u8| if b" _".contains(&byte) { b'-' } else { byte.to_ascii_lowercase() };
    one.trim().bytes().map(plain).eq(other.trim().bytes().map(plain))
}
