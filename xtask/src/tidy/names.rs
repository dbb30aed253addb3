//! Rule: names in Rust code use the standard terms of clustering, storage and networking.

use proc_macro2::{Delimiter, TokenStream, TokenTree};

use super::Problem;
use super::config::Config;
use super::source::Sources;

/// Finds identifiers that contain a word of `banned-words`. Deprecated aliases of released names
/// are left out.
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

/// Calls `found` with each identifier and its line, except those of deprecated items.
pub(super) fn visit(tokens: TokenStream, found: &mut dyn FnMut(&str, usize)) {
    let mut tokens = tokens.into_iter();
    while let Some(token) = tokens.next() {
        match token {
            TokenTree::Group(group) if is_about_deprecation(&group) => skip_item(&mut tokens),
            TokenTree::Group(group) => visit(group.stream(), found),
            TokenTree::Ident(name) => found(&name.to_string(), name.span().start().line),
            TokenTree::Punct(_) | TokenTree::Literal(_) => {}
        }
    }
}

/// Returns whether a group is a `deprecated` or an `expect(deprecated)` attribute.
fn is_about_deprecation(group: &proc_macro2::Group) -> bool {
    let text = group.stream().to_string().replace(' ', "");
    group.delimiter() == Delimiter::Bracket
        && (text.starts_with("deprecated") || text.starts_with("expect(deprecated"))
}

fn skip_item(tokens: &mut impl Iterator<Item = TokenTree>) {
    tokens.find(|token| match token {
        TokenTree::Group(body) => body.delimiter() == Delimiter::Brace,
        TokenTree::Punct(end) => end.as_char() == ';',
        TokenTree::Ident(_) | TokenTree::Literal(_) => false,
    });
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
