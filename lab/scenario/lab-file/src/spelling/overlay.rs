//! Lets a lab file override the settings of the files that it includes, even if the files spell a
//! setting differently.

use base::property::Owner;

use super::properties::path_of;
use crate::template;
use crate::yaml::{Key, Node, VALUES_MAX, Value};

/// The key `failback`, and the path of its mode. If the overriding file sets the mode, the whole
/// `failback` mapping of the included file is dropped.
const FAILBACK: (&str, &str) = ("failback", "failback.mode");

/// Prepares the included file `lower` for merging with the overriding file `upper`. Removes the
/// settings that `upper` has under another spelling, and splits name ranges such as `n[1-4]` around
/// the names in `upper`.
pub(crate) fn make_room(lower: &mut Node, upper: &Node) {
    let mut overlay = Overlay { copied: 0 };
    for (key, section) in upper.entries() {
        let Some(below) = lower.child_mut(&key.text) else {
            continue;
        };
        match key.text.as_str() {
            "defaults" => overlay.object(Owner::Node, below, section),
            "nodes" | "kinds" | "profiles" => overlay.each(Owner::Node, below, section),
            "networks" => overlay.each(Owner::Network, below, section),
            "cluster" => overlay.object(Owner::Cluster, below, section),
            _ => {}
        }
    }
}

struct Overlay {
    /// The number of values that splitting has copied; limited by [`VALUES_MAX`].
    copied: usize,
}

impl Overlay {
    fn each(&mut self, owner: Owner, lower: &mut Node, upper: &Node) {
        for (name, object) in upper.entries() {
            if lower.child(&name.text).is_none() {
                self.split(lower, &name.text);
            }
            if let Some(below) = lower.child_mut(&name.text) {
                self.object(owner, below, object);
            }
        }
    }

    /// Gives `name` an entry of its own in the mapping `named`, if a range key such as `n[1-4]`
    /// covers it.
    fn split(&mut self, named: &mut Node, name: &str) {
        let Value::Map(entries) = &mut named.value else {
            return;
        };
        if self.copied > VALUES_MAX {
            return;
        }
        let mut ranges = entries
            .iter()
            .enumerate()
            .filter(|(_, (key, _))| key.text.contains('['));
        let found = ranges.find_map(|(at, (key, node))| {
            Some((at, key.span, template::split(&key.text, node, name)?))
        });
        if let Some((at, span, parts)) = found {
            self.copied += parts.iter().map(|(_, part)| part.weight()).sum::<usize>();
            let parts = parts.into_iter().map(|(text, it)| (Key { text, span }, it));
            entries.splice(at..=at, parts);
        }
    }

    fn object(&mut self, owner: Owner, lower: &mut Node, upper: &Node) {
        let other_word = |key: &Key| match (owner, key.text.as_str()) {
            (Owner::Node, "release") => Some("version".to_owned()),
            (_, name) => path_of(owner, name),
        };
        let words = upper
            .entries()
            .iter()
            .filter_map(|(key, _)| other_word(key));
        let paths: std::collections::BTreeSet<String> = words.collect();
        for path in &paths {
            remove(lower, if path == FAILBACK.1 { FAILBACK.0 } else { path });
        }
        let is_set = |path: &str| {
            let whole = Some(FAILBACK.0).filter(|it| path.starts_with(it));
            let mut parts = whole.unwrap_or(path).split('.');
            paths.contains(path) || parts.try_fold(upper, Node::child).is_some()
        };
        lower.retain(|key| !other_word(key).is_some_and(|path| is_set(&path)));
        let (key, inner) = match owner {
            Owner::Cluster => ("groups", Owner::Group),
            Owner::Group => ("resources", Owner::Resource),
            _ => return,
        };
        if let Some((below, above)) = lower.child_mut(key).zip(upper.child(key)) {
            self.each(inner, below, above);
        }
    }
}

/// Removes the entry at a path with dots between its parts.
fn remove(node: &mut Node, path: &str) {
    if let Some((first, rest)) = path.split_once('.') {
        if let Some(child) = node.child_mut(first) {
            remove(child, rest);
        }
    } else {
        node.retain(|key| key.text != path);
    }
}
