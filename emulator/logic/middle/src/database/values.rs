//! The named values of one key of the hive.

use std::collections::BTreeMap;
use std::sync::Arc;

use wire::{Codec, DecodeError, Reader, Sample, Source, Writer};

use super::Value;

type Entry = Arc<(String, Value)>;

/// Values in the order of their names. A change shares all other values with the version before,
/// because every node changes DefaultOwner in the key of every group.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Values(Arc<[Entry]>);

impl Values {
    /// Returns the value of this name.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<&Value> {
        self.find(name).ok().map(|at| &self.0[at].1)
    }

    /// Iterates over the names and values.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &Value)> {
        self.0.iter().map(|entry| (entry.0.as_str(), &entry.1))
    }

    /// Returns whether both have the same values, apart from the one of this name.
    #[must_use]
    pub fn equal_apart_from(&self, other: &Self, name: &str) -> bool {
        self.around(name) == other.around(name)
    }

    /// Sets a value, or with `None` removes it.
    pub(super) fn set(&mut self, name: &str, value: Option<Value>) {
        let (before, after) = self.around(name);
        let entry = value.map(|value| Arc::new((name.to_owned(), value)));
        let entries = before.iter().cloned().chain(entry);
        self.0 = entries.chain(after.iter().cloned()).collect();
    }

    /// Returns the entries before a name, and those after it.
    fn around(&self, name: &str) -> (&[Entry], &[Entry]) {
        match self.find(name) {
            Ok(at) => (&self.0[..at], &self.0[at + 1..]),
            Err(at) => self.0.split_at(at),
        }
    }

    fn find(&self, name: &str) -> Result<usize, usize> {
        self.0.binary_search_by(|entry| entry.0.as_str().cmp(name))
    }

    fn of(map: BTreeMap<String, Value>) -> Self {
        Self(map.into_iter().map(Arc::new).collect())
    }
}

/// Encoded as a map.
impl Codec for Values {
    fn encode(&self, writer: &mut Writer) {
        writer.count(self.0.len());
        self.0.iter().for_each(|entry| entry.encode(writer));
    }

    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        BTreeMap::decode(reader).map(Self::of)
    }
}

impl Sample for Values {
    fn sample(source: &mut Source<'_>) -> Self {
        Self::of(BTreeMap::sample(source))
    }
}
