//! Dependency expressions: `and` over items, an item is a name or an `or` list.
//!
//! Facts: reference section 3.2, expression grammar; no `and` inside `or`. Names may stand in
//! brackets, as the product prints them, and those with parentheses have to.

use std::iter::Peekable;

use crate::rule::Rule;
use crate::syntax::Problem;

/// Names of one expression; more than a group sensibly holds.
const NAMES_MAX: usize = 256;

/// All items must be online; of each item one name suffices.
pub(crate) fn parse(text: &str) -> Result<Vec<Vec<String>>, Problem> {
    let words = words(text)?;
    let names = words.iter().filter(|word| matches!(word, Word::Name(_)));
    if names.count() > NAMES_MAX {
        return Err(bad(format!("more than {NAMES_MAX} names")));
    }
    let mut parser = Parser {
        words: without_outer(&words).iter().peekable(),
    };
    parser.expression()
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Word {
    Name(String),
    And,
    Or,
    Open,
    Close,
}

impl std::fmt::Display for Word {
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
    words: Peekable<std::slice::Iter<'w, Word>>,
}

impl Parser<'_> {
    fn expression(&mut self) -> Result<Vec<Vec<String>>, Problem> {
        let mut items = vec![self.item()?];
        while let Some(word) = self.words.next() {
            match word {
                Word::And => items.push(self.item()?),
                Word::Or if items.len() == 1 => {
                    // `a or b` needs no parentheses while nothing else is there.
                    let more = self.alternatives()?;
                    if let Some(item) = items.first_mut() {
                        item.extend(more);
                    }
                    if self.words.peek() == Some(&&Word::And) {
                        return Err(mixed());
                    }
                }
                Word::Or => return Err(mixed()),
                Word::Close => return Err(bad("a `)` has no `(`")),
                other => return Err(bad(format!("`and` or `or` is missing before `{other}`"))),
            }
        }
        Ok(items)
    }

    fn item(&mut self) -> Result<Vec<String>, Problem> {
        if self.words.next_if(|next| **next == Word::Open).is_some() {
            let names = self.alternatives()?;
            return match self.words.next() {
                Some(Word::Close) => Ok(names),
                Some(Word::And) => Err(mixed()),
                _ => Err(bad("a `(` has no `)`")),
            };
        }
        Ok(vec![self.name()?])
    }

    fn alternatives(&mut self) -> Result<Vec<String>, Problem> {
        let mut names = vec![self.name()?];
        while self.words.next_if(|next| **next == Word::Or).is_some() {
            names.push(self.name()?);
        }
        Ok(names)
    }

    fn name(&mut self) -> Result<String, Problem> {
        match self.words.next() {
            Some(Word::Name(name)) => Ok(name.clone()),
            Some(Word::Open) if self.words.peek() == Some(&&Word::Open) => {
                Err(bad("parentheses are nested more than 2 deep"))
            }
            Some(word) => Err(bad(format!("a name is missing before `{word}`"))),
            None => Err(bad("a name is missing at the end")),
        }
    }
}

/// The product puts parentheses around the whole expression.
fn without_outer(words: &[Word]) -> &[Word] {
    let [Word::Open, inner @ .., Word::Close] = words else {
        return words;
    };
    let mut depth = 0_usize;
    for word in inner {
        match word {
            Word::Open => depth += 1,
            Word::Close if depth == 0 => return words,
            Word::Close => depth -= 1,
            _ => {}
        }
    }
    inner
}

fn words(text: &str) -> Result<Vec<Word>, Problem> {
    let mut words = Vec::new();
    let mut rest = text.trim();
    while let Some(first) = rest.chars().next() {
        let (word, after) = match first {
            '(' => (Word::Open, &rest[1..]),
            ')' => (Word::Close, &rest[1..]),
            '[' => {
                let named = rest[1..].split_once(']');
                let (name, after) = named.ok_or_else(|| bad("a `[` has no `]`"))?;
                (Word::Name(name.trim().to_owned()), after)
            }
            _ => word(rest),
        };
        if let Word::Name(name) = &word {
            let mut parts = name.split(char::is_whitespace);
            let sign = parts.find(|part| !part.contains(char::is_alphanumeric));
            if let Some(sign) = sign.filter(|_| first != '[') {
                return Err(bad(format!("`{sign}` joins nothing")));
            }
            if !crate::template::is_object_name(name) {
                return Err(bad(format!("`{name}` cannot be the name of a resource")));
            }
        }
        words.push(word);
        rest = after.trim_start();
    }
    Ok(words)
}

/// An operator, or a name up to the next operator or parenthesis.
fn word(text: &str) -> (Word, &str) {
    let is_end = |c: char| "()[".contains(c);
    let whole = text.split(is_end).next().unwrap_or_default();
    let mut end = 0;
    for part in whole.split_inclusive(char::is_whitespace) {
        match (part.trim_end(), end) {
            ("and", 0) => return (Word::And, &text[part.len()..]),
            ("or", 0) => return (Word::Or, &text[part.len()..]),
            ("and" | "or", _) => break,
            _ => end += part.len(),
        }
    }
    (Word::Name(text[..end].trim_end().to_owned()), &text[end..])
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
    fn what_is_no_expression_is_refused() {
        for text in [
            "", "a and", "(a", "a)", "and a", "()", "a (b)", "[a", "[a] [b]", "a/b", "a{b}",
            "a & b",
        ] {
            assert_eq!(rule(text), Some(Rule::BadDependency), "{text}");
        }
    }
}
