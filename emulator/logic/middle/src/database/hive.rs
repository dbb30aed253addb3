//! The hive, which is the content of the cluster database: registry keys with named values, as
//! under HKLM\Cluster (reference section 7).

use std::sync::Arc;

use base::SharedMap;

use super::Values;

/// A value, by registry type.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Value {
    /// REG_DWORD.
    Dword(u32),
    /// REG_QWORD.
    Qword(u64),
    /// REG_SZ.
    Text(String),
    /// REG_MULTI_SZ.
    Texts(Vec<String>),
    /// REG_BINARY.
    Binary(Vec<u8>),
}

/// One change of the hive, as a global update carries it to all nodes. "Object" below means a
/// group, resource, node or network, each of which has its own key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HiveChange {
    /// Creates a key if it is missing. Does nothing below an object that no longer exists.
    Create { key: String },
    /// Sets a value and creates its key if needed. Does nothing at or below a missing object, which
    /// was deleted while the change was in flight.
    Set {
        key: String,
        name: String,
        value: Value,
    },
    /// Deletes a value.
    Unset { key: String, name: String },
    /// Deletes a key and its subkeys.
    DeleteKey { key: String },
}

/// The cluster database: key path (backslash-separated, no leading one; the root is empty) to named
/// values. Key and value names compare without case in Windows Server; here they are always written
/// in the documented spelling.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Hive {
    /// The values of each key. Every update copies the map, and the copy shares the unchanged keys.
    keys: SharedMap<Arc<str>, Values>,
}

impl HiveChange {
    /// Sets a DWORD to 1 or 0.
    pub(crate) fn flag(key: &str, name: &str, is_set: bool) -> Self {
        let key = key.into();
        let name = name.into();
        let value = Value::Dword(is_set.into());
        Self::Set { key, name, value }
    }

    /// Returns whether the change may affect the cluster-wide settings.
    #[must_use]
    pub fn concerns_settings(&self) -> bool {
        let (Self::Create { key }
        | Self::Set { key, .. }
        | Self::Unset { key, .. }
        | Self::DeleteKey { key }) = self;
        !is_of_object(key)
    }
}

/// Returns whether a key belongs to a group, a resource or a resource type.
fn is_of_object(key: &str) -> bool {
    key.starts_with("Groups\\") || key.starts_with("Resource")
}

/// Returns the key of the group, resource, node or network that a key belongs to.
fn object_of(key: &str) -> Option<&str> {
    let mut ends = key.match_indices('\\').map(|(at, _)| at);
    let kind = key.get(..ends.next()?)?;
    let object = ends.next().and_then(|at| key.get(..at)).unwrap_or(key);
    matches!(kind, "Groups" | "Resources" | "Nodes" | "Networks").then_some(object)
}

impl Hive {
    /// Returns the value `name` of `key`.
    #[must_use]
    pub fn value(&self, key: &str, name: &str) -> Option<&Value> {
        self.keys.get(key)?.get(name)
    }

    /// Returns a DWORD value.
    #[must_use]
    pub fn dword(&self, key: &str, name: &str) -> Option<u32> {
        match self.value(key, name)? {
            Value::Dword(number) => Some(*number),
            _ => None,
        }
    }

    /// Returns a string value.
    #[must_use]
    pub fn text(&self, key: &str, name: &str) -> Option<&str> {
        match self.value(key, name)? {
            Value::Text(text) => Some(text),
            _ => None,
        }
    }

    /// Returns a multi-string value, or an empty list if it is missing.
    #[must_use]
    pub fn texts(&self, key: &str, name: &str) -> &[String] {
        match self.value(key, name) {
            Some(Value::Texts(texts)) => texts,
            _ => &[],
        }
    }

    /// Iterates over the names of the direct subkeys of `key`, in order.
    pub fn subkeys<'a>(&'a self, key: &'a str) -> impl Iterator<Item = &'a str> + 'a {
        self.children(key).map(|(name, _)| name)
    }

    /// Iterates over the direct subkeys of `key` with their values, in order.
    pub fn children<'a>(&'a self, key: &'a str) -> impl Iterator<Item = (&'a str, &'a Values)> {
        let prefix = if key.is_empty() {
            String::new()
        } else {
            format!("{key}\\")
        };
        self.keys
            .iter_from(prefix.as_str())
            .map_while(move |(path, values)| Some((path.strip_prefix(prefix.as_str())?, values)))
            .filter(|(rest, _)| !rest.is_empty() && !rest.contains('\\'))
    }

    /// Iterates over the named values of `key`, in order.
    pub fn values<'a>(&'a self, key: &str) -> impl Iterator<Item = (&'a str, &'a Value)> + 'a {
        self.keys.get(key).into_iter().flat_map(Values::iter)
    }

    /// Returns a hive with only these keys and their subkeys. Reading many values of one object is
    /// much faster there than among thousands of keys.
    #[must_use]
    pub fn extract(&self, keys: &[&str]) -> Self {
        let entries = keys.iter().flat_map(|key| self.subtree(key));
        let keys = entries
            .map(|(path, values)| (Arc::clone(path), values.clone()))
            .collect();
        Self { keys }
    }

    /// Iterates over a key and its subkeys.
    fn subtree<'a>(&'a self, key: &'a str) -> impl Iterator<Item = (&'a Arc<str>, &'a Values)> {
        let below = format!("{key}\\");
        let own = self
            .keys
            .iter_from(key)
            .next()
            .filter(|(name, _)| ***name == *key);
        let others = self.keys.iter_from(below.as_str());
        own.into_iter()
            .chain(others.take_while(move |(name, _)| name.starts_with(&below)))
    }

    /// Sets a value, making its key where it is missing.
    pub fn set(&mut self, key: &str, name: &str, value: Value) {
        if let Some(values) = self.keys.get_mut(key) {
            return values.set(name, Some(value));
        }
        let mut values = Values::default();
        values.set(name, Some(value));
        self.keys.insert(key.into(), values);
    }

    /// Removes a value, but keeps its key.
    pub fn unset(&mut self, key: &str, name: &str) {
        if let Some(values) = self.keys.get_mut(key) {
            values.set(name, None);
        }
    }

    /// Creates an empty key if it is missing.
    pub fn create(&mut self, key: &str) {
        if !self.keys.contains_key(key) {
            self.keys.insert(key.into(), Values::default());
        }
    }

    /// Applies one change.
    pub fn apply(&mut self, change: &HiveChange) {
        match change {
            HiveChange::Create { key } if self.is_deleted(key) && object_of(key) != Some(key) => {}
            HiveChange::Create { key } => self.create(key),
            HiveChange::Set { key, name, value } => {
                let Some(value) = self.without_evicted(key, name, value) else {
                    return;
                };
                if object_of(key) == Some(key) {
                    // One lookup also tells whether the object exists.
                    if let Some(values) = self.keys.get_mut(key.as_str()) {
                        values.set(name, Some(value));
                    }
                } else if !self.is_deleted(key) {
                    self.set(key, name, value);
                }
            }
            HiveChange::Unset { key, name } => self.unset(key, name),
            HiveChange::DeleteKey { key } => self.delete(key),
        }
    }

    /// Returns `value` without the evicted nodes that it names as owners, or `None` if it is the
    /// DefaultOwner and that node is evicted. A group's owner proposes such values before it holds
    /// the global update lock, so a node may be evicted before the value is written.
    #[must_use]
    pub fn without_evicted(&self, key: &str, name: &str, value: &Value) -> Option<Value> {
        let is_node =
            |node: &dyn ToString| !self.is_deleted(&format!("Nodes\\{}", node.to_string()));
        match (name, value) {
            _ if object_of(key) != Some(key) => Some(value.clone()),
            ("DefaultOwner", Value::Dword(node)) => is_node(node).then(|| value.clone()),
            ("PossibleOwners" | "PreferredOwners", Value::Texts(nodes)) => {
                let known = nodes.iter().filter(|it| is_node(it));
                Some(Value::Texts(known.cloned().collect()))
            }
            _ => Some(value.clone()),
        }
    }

    /// Deletes a key with its subkeys. A resource's checkpoints are deleted with it.
    fn delete(&mut self, key: &str) {
        for (path, _) in self.clone().subtree(key) {
            self.keys.remove(path);
        }
        if let Some(resource) = key.strip_prefix("Resources\\")
            && object_of(key) == Some(key)
        {
            self.delete(&format!("Checkpoints\\{resource}"));
        }
    }

    /// Returns whether a key belongs to a group, resource, node or network that is not there. The
    /// keys below `Checkpoints\N` belong to resource N.
    #[must_use]
    pub fn is_deleted(&self, key: &str) -> bool {
        if let Some(path) = key.strip_prefix("Checkpoints\\") {
            return self.is_deleted(&format!("Resources\\{path}"));
        }
        object_of(key).is_some_and(|object| !self.keys.contains_key(object))
    }

    /// Returns the keys whose values differ from `before`, or `None` if keys were added or removed.
    #[must_use]
    pub fn touched_since<'a>(&'a self, before: &'a Self) -> Option<Vec<&'a str>> {
        let touched = before.keys.diff(&self.keys);
        touched
            .map(|(key, then, now)| then.and(now).map(|_| &**key))
            .collect()
    }

    /// Returns whether only values of groups, resources and resource types differ from `before`.
    #[must_use]
    pub fn has_settings_of(&self, before: &Self) -> bool {
        self.touched_since(before)
            .is_some_and(|keys| keys.into_iter().all(is_of_object))
    }

    /// Returns the changes that turn this hive into `other`. Deletions come first, because deleting
    /// a key also deletes other keys.
    pub fn changes_to(&self, other: &Self) -> impl Iterator<Item = HiveChange> + use<> {
        let mut gone = Vec::new();
        let mut set = Vec::new();
        for (path, old, new) in self.keys.diff(&other.keys) {
            let key = || path.to_string();
            gone.extend(new.is_none().then(|| HiveChange::DeleteKey { key: key() }));
            set.extend(old.is_none().then(|| HiveChange::Create { key: key() }));
            let Some(new) = new else { continue };
            for (name, _) in old.into_iter().flat_map(Values::iter) {
                if new.get(name).is_none() {
                    let key = key();
                    let name = name.to_owned();
                    gone.push(HiveChange::Unset { key, name });
                }
            }
            for (name, value) in new.iter() {
                if old.and_then(|old| old.get(name)) != Some(value) {
                    let key = key();
                    let name = name.to_owned();
                    let value = value.clone();
                    set.push(HiveChange::Set { key, name, value });
                }
            }
        }
        gone.into_iter().chain(set)
    }

    /// Returns all keys with their values, for encoding and comparison.
    #[must_use]
    pub fn keys(&self) -> &SharedMap<Arc<str>, Values> {
        &self.keys
    }
}

wire::codec!(enum Value {
    0 = Dword(number),
    1 = Qword(number),
    2 = Text(text),
    3 = Texts(texts),
    4 = Binary(bytes),
});
wire::codec!(enum HiveChange {
    0 = Set { key, name, value },
    1 = Unset { key, name },
    2 = DeleteKey { key },
    3 = Create { key },
});
wire::codec!(struct Hive { keys });
