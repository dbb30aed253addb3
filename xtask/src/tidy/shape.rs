//! Rules on the shape of Rust files: module heads, banned macros and ignored tests.

use super::source::{Source, Sources};
use super::{Config, Problem};
use proc_macro2::{Delimiter, Span, TokenStream, TokenTree};

pub(super) fn check(sources: &Sources<'_>, config: &Config) -> Vec<Problem> {
    let mut found = Vec::new();
    for (path, source) in sources.iter() {
        found.extend(module_head(path, source));
        banned_words(path, source.tokens.clone(), config, &mut found);
    }
    found
}

fn is_test_file(path: &str) -> bool {
    path.ends_with("/tests.rs") || path.contains("/tests/")
}

fn module_head(path: &str, source: &Source<'_>) -> Option<Problem> {
    let has_head = source
        .file
        .attrs
        .iter()
        .any(|attr| attr.path().is_ident("doc"));
    let text = "no `//!` head: say the module's duty in one sentence, and what it does not do";
    (!has_head && !is_test_file(path)).then(|| Problem::new(path, 1, "module-head", text))
}

/// Looks for `word!` and for the attribute that hides a test, in code and inside macro calls.
fn banned_words(path: &str, tokens: TokenStream, config: &Config, found: &mut Vec<Problem>) {
    let tokens: Vec<TokenTree> = tokens.into_iter().collect();
    for (index, token) in tokens.iter().enumerate() {
        let next = tokens.get(index + 1);
        match token {
            TokenTree::Ident(word) if next.is_some_and(|next| is_punct(next, '!')) => {
                if let Some(instead) = config.banned_macros.get(&word.to_string()) {
                    found.push(banned(path, word.span(), &format!("{word}!: {instead}")));
                }
            }
            TokenTree::Punct(hash) if hash.as_char() == '#' && next.is_some_and(hides_a_test) => {
                let why = "an ignored test proves nothing; fix it or delete it";
                found.push(banned(path, hash.span(), why));
            }
            TokenTree::Group(group) => banned_words(path, group.stream(), config, found),
            _ => {}
        }
    }
}

fn banned(path: &str, span: Span, text: &str) -> Problem {
    Problem::new(path, span.start().line, "banned-word", text)
}

fn is_punct(token: &TokenTree, wanted: char) -> bool {
    matches!(token, TokenTree::Punct(punct) if punct.as_char() == wanted)
}

fn hides_a_test(attribute: &TokenTree) -> bool {
    let TokenTree::Group(group) = attribute else {
        return false;
    };
    let first = group.stream().into_iter().next();
    group.delimiter() == Delimiter::Bracket
        && matches!(first, Some(TokenTree::Ident(word)) if word == "ignore")
}
