//! Merges one file over another: mappings are merged key by key, other values are replaced, and a
//! list under `+key` is appended to the list under `key`.

use crate::yaml::{Key, Node, Value};

/// The keys whose lists can be extended with `+key`.
const ADDED_TO: [&str; 3] = ["networks", "scenario", "workload"];
/// Mappings that are replaced whole, because merging two would change their meaning.
const REPLACED: [&str; 2] = ["witness", "failback"];

/// Completes the merge: a `+scenario` or `+workload` with no list to extend becomes the plain key.
pub(super) fn finished(root: Node) -> Node {
    let empty = Node {
        span: root.span,
        value: Value::Map(Vec::new()),
    };
    let mut root = over(empty, root);
    if let Value::Map(entries) = &mut root.value {
        for word in ["scenario", "workload"] {
            let added = format!("+{word}");
            let mut found = entries.iter_mut().filter(|(key, _)| key.text == added);
            if let (Some((key, _)), None) = (found.next(), found.next()) {
                key.text = word.to_owned();
            }
        }
    }
    root
}

/// Merges a whole file over another.
pub(super) fn file_over(mut lower: Node, upper: Node) -> Node {
    crate::spelling::make_room(&mut lower, &upper);
    over(lower, upper)
}

/// Merges two nodes; `upper` wins conflicts. The parser bounds the recursion depth.
pub(crate) fn over(lower: Node, upper: Node) -> Node {
    let span = upper.span;
    let value = match (lower.value, upper.value) {
        (Value::Map(lower), Value::Map(upper)) => Value::Map(merged(lower, upper)),
        (_, upper) => upper,
    };
    Node { span, value }
}

type Entries = Vec<(Key, Node)>;

fn merged(mut entries: Entries, upper: Entries) -> Entries {
    let lower = entries.len();
    // Which entries of the lower file the upper one has overridden already.
    let mut met = vec![false; lower];
    // Apply `+key` entries after the plain keys.
    let (added, plain): (Entries, Entries) =
        upper.into_iter().partition(|(key, _)| base(key).is_some());
    for (key, node) in plain {
        let mut known = entries.iter().take(lower);
        match known.position(|(it, _)| it.text == key.text) {
            Some(place) if !met[place] => {
                met[place] = true;
                lay(&mut entries[place], key, node);
            }
            // A duplicate key within one file is kept, so that the decoder reports it.
            _ => entries.push((key, node)),
        }
    }
    let words: Vec<String> = added.iter().map(|(key, _)| key.text.clone()).collect();
    for (key, node) in added {
        let once = words.iter().filter(|word| **word == key.text).count() == 1;
        let names = [base(&key).unwrap_or_default(), &key.text];
        let of_name = |name| {
            let list =
                |(it, list): &(Key, Node)| it.text == name && !matches!(list.value, Value::Map(_));
            entries.iter().position(list)
        };
        let place = names.into_iter().find_map(of_name).filter(|_| once);
        match place {
            Some(place) => {
                let (_, known) = &mut entries[place];
                add(known, node);
            }
            None => entries.push((key, node)),
        }
    }
    entries
}

/// Returns the key that a `+key` extends, such as `networks` for `+networks`.
fn base(key: &Key) -> Option<&str> {
    let word = key.text.strip_prefix('+')?;
    ADDED_TO.contains(&word).then_some(word)
}

fn lay((own_key, value): &mut (Key, Node), key: Key, node: Node) {
    let replaced = REPLACED.contains(&key.text.as_str());
    *own_key = key;
    let lower = std::mem::replace(value, Node::nothing(node.span));
    *value = if replaced { node } else { over(lower, node) };
}

fn add(list: &mut Node, more: Node) {
    let items = |node: Node| match node.value {
        Value::List(items) => items,
        Value::Scalar { .. } | Value::Map(_) => vec![node],
    };
    let span = more.span;
    let lower = std::mem::replace(list, Node::nothing(span));
    let all = items(lower).into_iter().chain(items(more)).collect();
    *list = Node {
        span,
        value: Value::List(all),
    };
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::source::Source;

    fn merged(lower: &str, upper: &str) -> String {
        let read = |text| crate::yaml::parse(&Source::new("x", text)).unwrap();
        crate::write::yaml(&finished(over(read(lower), read(upper))))
    }

    #[test]
    fn mappings_are_merged_and_everything_else_is_replaced() {
        let text = merged("a: { b: 1, c: [1] }\nd: 2", "a: { c: [2], e: 3 }");
        assert_eq!(text, "a:\n  b: 1\n  c:\n    - 2\n  e: 3\nd: 2\n");
        let text = merged("witness: { disk: a/b }", "witness: { share: c }");
        assert_eq!(text, "witness:\n  share: c\n");
    }

    #[test]
    fn what_is_added_stands_behind_what_was_there() {
        assert_eq!(
            merged("scenario: [1]", "+scenario: [2]"),
            "scenario:\n  - 1\n  - 2\n"
        );
        assert_eq!(
            merged("+scenario: [1]", "+scenario: [2]"),
            "scenario:\n  - 1\n  - 2\n"
        );
        assert_eq!(merged("x: 1", "+workload: [2]"), "x: 1\nworkload:\n  - 2\n");
        let text = merged("n: { networks: a }", "n: { +networks: [b] }");
        assert_eq!(text, "n:\n  networks:\n    - a\n    - b\n");
    }
}
