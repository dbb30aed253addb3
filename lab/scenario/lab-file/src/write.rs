//! Serializes a YAML tree to text, for example to get a single text for a lab that is made of
//! several files.

use crate::yaml::{Key, Node, Value};

/// Serializes a tree. Parsing the result gives an equal tree, except for the spans.
pub(crate) fn yaml(root: &Node) -> String {
    let mut text = String::new();
    block(root, 0, &mut text);
    text
}

/// Writes a value that starts on a line of its own. The depth is bounded by the parser.
fn block(node: &Node, indent: usize, text: &mut String) {
    match &node.value {
        Value::Map(entries) if !entries.is_empty() => {
            for (key, node) in entries {
                text.push_str(&" ".repeat(indent));
                text.push_str(&word(key));
                text.push(':');
                inner(node, indent + 2, text);
            }
        }
        Value::List(items) if !items.is_empty() => {
            for item in items {
                text.push_str(&" ".repeat(indent));
                text.push('-');
                inner(item, indent + 2, text);
            }
        }
        _ => {
            text.push_str(&line(node));
            text.push('\n');
        }
    }
}

/// Writes the value that follows a key or a list item's dash.
fn inner(node: &Node, indent: usize, text: &mut String) {
    let structure = match &node.value {
        Value::Map(entries) => !entries.is_empty(),
        Value::List(items) => !items.is_empty(),
        Value::Scalar { .. } => false,
    };
    text.push(if structure { '\n' } else { ' ' });
    block(node, indent, text);
}

fn line(node: &Node) -> String {
    match &node.value {
        Value::Map(_) => "{}".to_owned(),
        Value::List(_) => "[]".to_owned(),
        Value::Scalar {
            text,
            quoted: false,
        } if text.is_empty() => "~".to_owned(),
        // An unquoted scalar can stay unquoted: block style is the most permissive context.
        Value::Scalar {
            text,
            quoted: false,
        } => text.clone(),
        Value::Scalar { text, quoted: true } => quoted(text),
    }
}

pub(crate) fn word(key: &Key) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '+');
    let starts = key
        .text
        .starts_with(|c: char| c.is_ascii_alphabetic() || c == '+');
    if starts && key.text.chars().all(plain) {
        key.text.clone()
    } else {
        quoted(&key.text)
    }
}

pub(crate) fn quoted(text: &str) -> String {
    let mut quoted = String::from('"');
    for character in text.chars() {
        match character {
            '"' | '\\' => quoted.extend(['\\', character]),
            '\n' => quoted.push_str("\\n"),
            c if c.is_control() || matches!(c, '\u{2028}' | '\u{2029}' | '\u{feff}') => {
                quoted.push_str(&format!("\\u{:04X}", u32::from(c)));
            }
            c => quoted.push(c),
        }
    }
    quoted + "\""
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::source::Source;

    /// Returns the node with all spans cleared.
    fn bare(mut node: Node) -> Node {
        fn clear(node: &mut Node) {
            node.span = crate::Span::default();
            match &mut node.value {
                Value::Scalar { .. } => {}
                Value::List(items) => items.iter_mut().for_each(clear),
                Value::Map(entries) => entries.iter_mut().for_each(|(key, node)| {
                    key.span = crate::Span::default();
                    clear(node);
                }),
            }
        }
        clear(&mut node);
        node
    }

    #[test]
    fn what_is_written_is_read_as_it_was() {
        let everything = include_str!("../../../../fixtures/labs/good/everything.lab.yaml");
        let odd = "a: \"x\\ny \\\\ \\\" \\e\"\n\"b: #\": 'it''s'\nc: [[], {}, [1, [2]], {d: ~}]\n\
                   e: |\n  two\n  lines\nf: >-\n  one\n  line\n\
                   \"n[1-2]\": 10.1.0.{i}\ng:\n  one\n  two";
        for text in [everything, odd] {
            let read = |text: &str| bare(crate::yaml::parse(&Source::new("x", text)).unwrap());
            let tree = read(text);
            assert_eq!(read(&yaml(&tree)), tree, "{}", yaml(&tree));
        }
    }
}
