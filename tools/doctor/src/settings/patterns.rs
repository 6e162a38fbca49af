//! Regular expressions as multipath uses them: extended POSIX syntax, not anchored.
//!
//! multipath.conf names vendors, products and blacklisted devices with such patterns. The doctor uses them to find out
//! which sections apply to a storage array.

use regex::bytes::RegexBuilder;
use regex_syntax::ParserBuilder;
use regex_syntax::ast::{ErrorKind, parse::Parser};
use regex_syntax::hir::{Class, Hir, HirKind};

/// Whether a pattern matches a name. A pattern that is not a valid regular expression matches only itself.
pub(super) fn matches(pattern: &str, name: &str) -> bool {
    // Most patterns of multipath's tables are plain words, and each array is looked up in all of them.
    let word = pattern.strip_prefix('^').unwrap_or(pattern);
    if !word.bytes().all(|byte| byte.is_ascii_alphanumeric() || b" -_".contains(&byte)) {
        return matches_as_regex(pattern, name);
    }
    pattern == name || if pattern.starts_with('^') { name.starts_with(word) } else { name.contains(word) }
}

fn matches_as_regex(pattern: &str, name: &str) -> bool {
    let regex = RegexBuilder::new(pattern).unicode(false).build();
    pattern == name || regex.is_ok_and(|regex| regex.is_match(name.as_bytes()))
}

/// Whether the C library, with which multipath compiles its patterns, refuses a pattern as invalid.
pub(super) fn is_refused(pattern: &str) -> bool {
    // The parser below accepts these, but the C library does not.
    if ["^*", "^+", "^?", "(?"].iter().any(|start| pattern.contains(start)) {
        return true;
    }
    let Err(error) = Parser::new().parse(pattern) else { return false };
    match error.kind() {
        ErrorKind::RepetitionMissing
        | ErrorKind::RepetitionCountUnclosed
        | ErrorKind::RepetitionCountInvalid
        | ErrorKind::GroupUnclosed
        | ErrorKind::ClassRangeInvalid => true,
        // The C library reads "[[]" as a class that contains a bracket.
        ErrorKind::ClassUnclosed => !pattern.contains("[["),
        _ => false,
    }
}

/// Returns a short name that a pattern matches: `LUN` for `^LUN.*`.
pub(super) fn example(pattern: &str) -> String {
    let mut name = String::new();
    match ParserBuilder::new().unicode(false).utf8(false).build().parse(pattern) {
        Ok(parsed) => append_example(&parsed, &mut name),
        Err(_) => pattern.clone_into(&mut name),
    }
    name
}

/// Appends a short text that this part of a regular expression matches: the first alternative, repeated as seldom as
/// allowed.
fn append_example(part: &Hir, name: &mut String) {
    match part.kind() {
        HirKind::Literal(literal) => name.push_str(&String::from_utf8_lossy(&literal.0)),
        HirKind::Class(Class::Bytes(class)) => {
            let allowed = |byte: &u8| class.iter().any(|range| (range.start()..=range.end()).contains(byte));
            // Take the first printable character of the class, and try digits and letters before spaces.
            name.extend((b'0'..=b'z').chain(b' '..=b'/').find(allowed).map(char::from));
        }
        // The parser turns alternatives of single characters into such a class.
        HirKind::Class(Class::Unicode(class)) => name.extend(class.iter().next().map(|range| range.start())),
        HirKind::Repetition(repetition) => {
            // The limit keeps the name short if a pattern asks for a huge number.
            (0..repetition.min.min(32)).for_each(|_| append_example(&repetition.sub, name))
        }
        HirKind::Capture(capture) => append_example(&capture.sub, name),
        HirKind::Concat(parts) => parts.iter().for_each(|part| append_example(part, name)),
        HirKind::Alternation(ways) => append_example(&ways[0], name),
        HirKind::Empty | HirKind::Look(_) => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_example_is_matched_by_its_pattern() {
        for (pattern, name) in
            [("^LUN.*", "LUN"), ("(XIV|IBM)", "XIV"), ("IBM[ ]+2145", "IBM 2145"), ("[", "["), ("a?b{2}", "bb")]
        {
            assert_eq!(example(pattern), name);
            assert!(matches(pattern, name), "{pattern}");
        }
    }

    #[test]
    fn a_plain_word_matches_as_its_regular_expression_does() {
        let texts = ["", "^", "LUN", "^LUN", "LUN C-Mode", "A LUN", "lun", "^^LUN", "LUN$", "L.N", "A_1"];
        for pattern in texts {
            for name in texts {
                assert_eq!(matches(pattern, name), matches_as_regex(pattern, name), "{pattern} and {name}");
            }
        }
    }

    /// The expected results are those of `multipath -t` (version 0.9.4) for `devnode` in "blacklist".
    #[test]
    fn what_the_c_library_refuses() {
        for refused in ["*", "**", "+a", "?", "[", "^sd[a-z", "(a", "a{2", "{", "a|*b", "(*a)", "^*", "(?i)a", "[z-a]"]
        {
            assert!(is_refused(refused), "{refused}");
        }
        for taken in
            ["", ".*", "sd*", "a**", "a)", "()", "a(|b)", "[[]", "a{,3}", "}", "\\d", "^(sd[a-z]|dasd[a-z]|nvme[0-9])"]
        {
            assert!(!is_refused(taken), "{taken}");
        }
    }
}
