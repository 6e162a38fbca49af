//! Divides Rust source into tokens, and the tokens into declarations.

#[derive(Clone, PartialEq, Debug)]
pub(super) enum Token {
    /// A name, a literal or a sign. The variable of a macro keeps its `$`.
    Word(String),
    /// An opening bracket, and the tokens up to the closing one.
    Group(char, Vec<Token>),
}

impl Token {
    /// Empty for a group.
    pub(super) fn word(&self) -> &str {
        match self {
            Token::Word(word) => word,
            Token::Group(..) => "",
        }
    }

    pub(super) fn is_in_braces(&self) -> bool {
        matches!(self, Token::Group('{', _))
    }
}

/// Takes tokens from `text` up to its end, or to a bracket that they have not opened. Leaves out comments.
pub(super) fn tokens(text: &mut &str) -> Vec<Token> {
    let mut found = Vec::new();
    loop {
        *text = text.trim_start();
        let Some(first) = text.chars().next() else { return found };
        let word;
        (word, *text) = text.split_at(length_of_word(text));
        match first {
            '(' | '[' | '{' => found.push(Token::Group(first, tokens(text))),
            ')' | ']' | '}' => return found,
            _ if word.starts_with("//") || word.starts_with("/*") => {}
            _ => found.push(Token::Word(word.to_owned())),
        }
    }
}

fn length_of_word(text: &str) -> usize {
    let through = |from: usize, end: &str| text[from..].find(end).map_or(text.len(), |at| from + at + end.len());
    let name = text.find(|it: char| !it.is_alphanumeric() && it != '_' && it != '$').unwrap_or(text.len());
    let hashes = text[name..].bytes().take_while(|it| *it == b'#').count();
    let mut characters = text.char_indices();
    match text.as_bytes() {
        [b'/', b'/', ..] => through(2, "\n"),
        [b'/', b'*', ..] => through(2, "*/"),
        [b':', b':', ..] | [b'-', b'>', ..] => 2,
        [b'"', ..] => {
            let mut is_escaped = true;
            let closes = |&(_, it): &(usize, char)| {
                let closes = it == '"' && !is_escaped;
                is_escaped = it == '\\' && !is_escaped;
                closes
            };
            characters.find(closes).map_or(text.len(), |(at, _)| at + 1)
        }
        [b'\'', b'\\', ..] => through(3, "'"),
        // Without a closing quote, this begins a lifetime.
        [b'\'', ..] => characters.nth(2).filter(|(_, it)| *it == '\'').map_or(1, |(at, _)| at + 1),
        _ if matches!(&text[..name], "r" | "br" | "cr") && text[name + hashes..].starts_with('"') => {
            through(name + hashes + 1, &format!("\"{}", "#".repeat(hashes)))
        }
        _ => name.max(text.chars().next().map_or(0, char::len_utf8)),
    }
}

/// Splits at the commas that are outside of angle brackets.
pub(super) fn between_commas(tokens: &[Token]) -> impl Iterator<Item = &[Token]> {
    let mut depth = 0;
    let parts = tokens.split(move |token| {
        depth += i32::from(token.word() == "<") - i32::from(token.word() == ">");
        depth == 0 && token.word() == ","
    });
    parts.filter(|part| !part.is_empty())
}

/// Returns the body of a macro with one round of each repetition, and with `value` in place of `variable`.
pub(super) fn expanded(body: &[Token], variable: &str, value: &str) -> Vec<Token> {
    let (mut found, mut rest) = (Vec::new(), body.iter());
    while let Some(token) = rest.next() {
        match (token, rest.as_slice()) {
            (Token::Word(word), [Token::Group('(', repeated), ..]) if word == "$" => {
                found.extend(expanded(repeated, variable, value));
                rest.find(|it| matches!(it.word(), "*" | "+" | "?"));
            }
            (Token::Word(word), _) if word == variable => found.push(Token::Word(value.to_owned())),
            (Token::Word(_), _) => found.push(token.clone()),
            (Token::Group(bracket, inner), _) => found.push(Token::Group(*bracket, expanded(inner, variable, value))),
        }
    }
    found
}

/// An item or a field.
pub(super) struct Declaration<'a> {
    /// Without spaces and the outer brackets: `doc(hidden)`.
    attributes: Vec<String>,
    /// Whether it has a plain `pub`.
    pub(super) is_public: bool,
    /// All that follows the visibility.
    pub(super) rest: &'a [Token],
}

impl<'a> Declaration<'a> {
    pub(super) fn new(mut rest: &'a [Token]) -> Self {
        let mut attributes = Vec::new();
        while rest.first().is_some_and(|it| it.word() == "#") {
            let end = rest.iter().position(|it| matches!(it, Token::Group(..))).expect("an attribute has brackets");
            attributes.push(text_of(&rest[1..=end]).trim_matches(['[', ']']).to_owned());
            rest = &rest[end + 1..];
        }
        let visibility = match rest {
            [first, Token::Group('(', scope), ..]
                if first.word() == "pub"
                    && scope.first().is_some_and(|it| matches!(it.word(), "crate" | "super" | "in")) =>
            {
                2
            }
            [first, ..] if first.word() == "pub" => 1,
            _ => 0,
        };
        Declaration { attributes, is_public: visibility == 1, rest: &rest[visibility..] }
    }

    pub(super) fn has(&self, attribute: &str) -> bool {
        self.attributes.iter().any(|it| it == attribute)
    }

    /// Returns the word that says what this declares, and the tokens after it. For a macro's call, that is its name.
    pub(super) fn keyword(&self) -> (&'a str, &'a [Token]) {
        let is_qualifier = |at: usize| self.rest[at].word() == "const" && self.rest[at + 1].word() == "fn";
        let at = usize::from(self.rest.len() > 1 && is_qualifier(0));
        self.rest.get(at).map_or(("", &[]), |it| (it.word(), &self.rest[at + 1..]))
    }
}

fn text_of(tokens: &[Token]) -> String {
    let text = |token: &Token| match token {
        Token::Word(word) => word.clone(),
        Token::Group('(', inner) => format!("({})", text_of(inner)),
        Token::Group(_, inner) => format!("[{}]", text_of(inner)),
    };
    tokens.iter().map(text).collect()
}

/// Returns the items of a module, an `impl` or a trait, except those of tests and of the feature `mutants`.
pub(super) fn declarations(mut rest: &[Token]) -> Vec<Declaration<'_>> {
    let mut found = Vec::new();
    while !rest.is_empty() {
        let has_block = !matches!(Declaration::new(rest).keyword().0, "use" | "const" | "static" | "type");
        let last = rest.iter().position(|it| it.word() == ";" || has_block && it.is_in_braces());
        let item;
        (item, rest) = rest.split_at(last.map_or(rest.len(), |at| at + 1));
        found.push(Declaration::new(item));
    }
    found.retain(|it| !it.has("cfg(test)") && !it.has("cfg(feature=\"mutants\")"));
    found
}
