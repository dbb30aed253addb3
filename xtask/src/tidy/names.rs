//! Rule: names in Rust code use the standard terms of clustering, storage and networking.

use proc_macro2::{TokenStream, TokenTree};

use super::Problem;
use super::config::Config;
use super::source::Sources;

/// Finds identifiers that contain a word of `banned-words`.
pub(super) fn check(sources: &Sources<'_>, config: &Config) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (path, source) in sources.iter() {
        visit(source.tokens.clone(), &mut |name, line| {
            for word in words(name) {
                if let Some(instead) = config.banned_words.get(&word) {
                    let text = format!("`{name}` contains \"{word}\"; write {instead}");
                    problems.push(Problem::new(path, line, "standard-terms", text));
                }
            }
        });
    }
    problems
}

/// Calls `found` with each identifier and its line.
pub(super) fn visit(tokens: TokenStream, found: &mut dyn FnMut(&str, usize)) {
    for token in tokens {
        match token {
            TokenTree::Group(group) => visit(group.stream(), found),
            TokenTree::Ident(name) => found(&name.to_string(), name.span().start().line),
            TokenTree::Punct(_) | TokenTree::Literal(_) => {}
        }
    }
}

/// Splits an identifier into its words, in lower case and without a plural s.
fn words(name: &str) -> Vec<String> {
    let mut snake_case = String::new();
    let mut follows_lower_case = false;
    for letter in name.chars() {
        if letter.is_uppercase() && follows_lower_case {
            snake_case.push('_');
        }
        follows_lower_case = letter.is_lowercase();
        snake_case.push(letter.to_ascii_lowercase());
    }
    let singular = |word: &str| word.strip_suffix('s').unwrap_or(word).to_owned();
    snake_case.split('_').map(singular).collect()
}
