//! Parses the dependency expressions of resources: items joined by `and`, where an item is a name
//! or a list of names joined by `or`.
//!
//! The grammar, which has no `and` inside `or`, is from `conformance/reference.toml`, section 3.2.
//! Names may stand in square brackets, as Windows Server prints them, and names that contain
//! parentheses must.

use std::iter::Peekable;

use crate::rule::Rule;
use crate::syntax::Problem;

/// The most names in one expression; more than any realistic group has.
const NAMES_MAX: usize = 256;
/// The deepest parentheses: those around the whole expression, and those of an `or` list.
const DEPTH_MAX: usize = 2;

/// Parses an expression into its `and` items, each a list of `or` alternatives.
pub(crate) fn parse(text: &str) -> Result<Vec<Vec<String>>, Problem> {
    let tokens = tokens(text)?;
    let names = tokens
        .iter()
        .filter(|token| matches!(token, Token::Name(_)));
    if names.count() > NAMES_MAX {
        return Err(bad(format!("more than {NAMES_MAX} names")));
    }
    let depths = tokens.iter().scan(0_usize, |depth, token| {
        *depth = match token {
            Token::Open => *depth + 1,
            Token::Close => depth.saturating_sub(1),
            _ => *depth,
        };
        Some(*depth)
    });
    if depths.max() > Some(DEPTH_MAX) {
        return Err(bad(format!(
            "parentheses are nested more than {DEPTH_MAX} deep"
        )));
    }
    let mut parser = Parser {
        tokens: without_outer(&tokens).iter().peekable(),
    };
    parser.expression()
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Token {
    Name(String),
    And,
    Or,
    Open,
    Close,
}

impl std::fmt::Display for Token {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(match self {
            Self::Name(name) => name,
            Self::And => "and",
            Self::Or => "or",
            Self::Open => "(",
            Self::Close => ")",
        })
    }
}

struct Parser<'w> {
    tokens: Peekable<std::slice::Iter<'w, Token>>,
}

impl Parser<'_> {
    fn expression(&mut self) -> Result<Vec<Vec<String>>, Problem> {
        let mut items = vec![self.item()?];
        while let Some(token) = self.tokens.next() {
            match token {
                Token::And => items.push(self.item()?),
                Token::Or if items.len() == 1 => {
                    // `a or b` needs no parentheses if it is the whole expression.
                    let more = self.alternatives()?;
                    if let Some(item) = items.first_mut() {
                        item.extend(more);
                    }
                    if self.tokens.peek() == Some(&&Token::And) {
                        return Err(mixed());
                    }
                }
                Token::Or => return Err(mixed()),
                Token::Close => return Err(bad("a `)` has no `(`")),
                other => return Err(bad(format!("`and` or `or` is missing before `{other}`"))),
            }
        }
        Ok(items)
    }

    fn item(&mut self) -> Result<Vec<String>, Problem> {
        if self.tokens.next_if(|next| **next == Token::Open).is_some() {
            let names = self.alternatives()?;
            return match self.tokens.next() {
                Some(Token::Close) => Ok(names),
                Some(Token::And) => Err(mixed()),
                _ => Err(bad("a `(` has no `)`")),
            };
        }
        Ok(vec![self.name()?])
    }

    fn alternatives(&mut self) -> Result<Vec<String>, Problem> {
        let mut names = vec![self.name()?];
        while self.tokens.next_if(|next| **next == Token::Or).is_some() {
            names.push(self.name()?);
        }
        Ok(names)
    }

    fn name(&mut self) -> Result<String, Problem> {
        match self.tokens.next() {
            Some(Token::Name(name)) => Ok(name.clone()),
            Some(Token::Open) => Err(bad(
                "parentheses can be nested only in a pair around the whole expression",
            )),
            Some(token) => Err(bad(format!("a name is missing before `{token}`"))),
            None => Err(bad("a name is missing at the end")),
        }
    }
}

/// Strips the parentheses that Windows Server prints around the whole expression.
fn without_outer(tokens: &[Token]) -> &[Token] {
    let [Token::Open, inner @ .., Token::Close] = tokens else {
        return tokens;
    };
    let mut depth = 0_usize;
    for token in inner {
        match token {
            Token::Open => depth += 1,
            Token::Close if depth == 0 => return tokens,
            Token::Close => depth -= 1,
            _ => {}
        }
    }
    inner
}

fn tokens(text: &str) -> Result<Vec<Token>, Problem> {
    let mut tokens = Vec::new();
    let mut rest = text.trim();
    while let Some(first) = rest.chars().next() {
        let (token, after) = match first {
            '(' => (Token::Open, &rest[1..]),
            ')' => (Token::Close, &rest[1..]),
            '[' => {
                let named = rest[1..].split_once(']');
                let (name, after) = named.ok_or_else(|| bad("a `[` has no `]`"))?;
                (Token::Name(name.trim().to_owned()), after)
            }
            _ => token(rest),
        };
        if let Token::Name(name) = &token {
            let mut parts = name.split(char::is_whitespace);
            let sign = parts.find(|part| !part.contains(char::is_alphanumeric));
            if let Some(sign) = sign.filter(|_| first != '[') {
                return Err(bad(format!(
                    "`{sign}` is not an operator; use `and` or `or`"
                )));
            }
            if !crate::template::is_object_name(name) {
                return Err(bad(format!("`{name}` cannot be the name of a resource")));
            }
        }
        tokens.push(token);
        rest = after.trim_start();
    }
    Ok(tokens)
}

/// Splits off the next operator, or a name up to the next operator or parenthesis.
fn token(text: &str) -> (Token, &str) {
    let is_end = |c: char| "()[".contains(c);
    let whole = text.split(is_end).next().unwrap_or_default();
    let mut end = 0;
    for part in whole.split_inclusive(char::is_whitespace) {
        match (part.trim_end(), end) {
            ("and", 0) => return (Token::And, &text[part.len()..]),
            ("or", 0) => return (Token::Or, &text[part.len()..]),
            ("and" | "or", _) => break,
            _ => end += part.len(),
        }
    }
    (Token::Name(text[..end].trim_end().to_owned()), &text[end..])
}

fn bad(reason: impl Into<String>) -> Problem {
    let reason = reason.into();
    Problem::new(
        Rule::BadDependency,
        format!("this dependency cannot be read: {reason}"),
    )
    .hint("write `name and disk`, or `disk and (ip1 or ip2)`")
}

fn mixed() -> Problem {
    Problem::new(Rule::AndInsideOr, "`and` and `or` are mixed")
        .hint("put the `or` list in parentheses: `disk and (ip1 or ip2)`; it may hold no `and`")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn items(text: &str) -> Vec<String> {
        let items = parse(text).unwrap_or_default();
        items.iter().map(|names| names.join("|")).collect()
    }

    fn rule(text: &str) -> Option<Rule> {
        parse(text).err().map(|problem| problem.rule)
    }

    #[test]
    fn and_lists_items_and_or_lists_alternatives() {
        assert_eq!(items("ip"), ["ip"]);
        assert_eq!(items("name and disk"), ["name", "disk"]);
        assert_eq!(items("ip-e or ip-w"), ["ip-e|ip-w"]);
        assert_eq!(items("disk and (ip1 or ip2)"), ["disk", "ip1|ip2"]);
        assert_eq!(
            items("(ip1 or ip2 or ip3) and disk"),
            ["ip1|ip2|ip3", "disk"]
        );
    }

    #[test]
    fn and_may_not_stand_inside_or() {
        for text in [
            "(a or b and c)",
            "(a and b) or c",
            "a or b and c",
            "a and b or c",
        ] {
            assert_eq!(rule(text), Some(Rule::AndInsideOr), "{text}");
        }
    }

    #[test]
    fn names_are_written_as_administrators_know_them() {
        assert_eq!(items("Cluster Disk 1"), ["Cluster Disk 1"]);
        assert_eq!(items("SQL IP or SQL IP 2"), ["SQL IP|SQL IP 2"]);
        assert_eq!(
            items("([Network Name (FS1)] and [Cluster Disk 1])"),
            ["Network Name (FS1)", "Cluster Disk 1"]
        );
        assert_eq!(items("(a or b) and (c or d)"), ["a|b", "c|d"]);
    }

    #[test]
    fn parentheses_that_are_too_deep_are_named() {
        assert_eq!(items("((a or b) and c)"), ["a|b", "c"]);
        for (text, words) in [
            ("(((a)))", "more than 2 deep"),
            ("(a and (b or (c)))", "more than 2 deep"),
            ("a and ((b))", "nested only"),
        ] {
            let message = parse(text).unwrap_err().message;
            assert!(message.contains(words), "{text}: {message}");
        }
    }

    #[test]
    fn what_is_no_expression_is_refused() {
        for text in [
            "", "a and", "(a", "a)", "and a", "()", "a (b)", "[a", "[a] [b]", "a/b", "a{b}",
            "a & b",
        ] {
            assert_eq!(rule(text), Some(Rule::BadDependency), "{text}");
        }
    }
}
