//! The events that a node keeps.

use std::sync::Arc;

use base::SharedMap;
use wire::{Codec, DecodeError, Reader, Sample, Source, Writer};

use super::{EVENTS_MAX, EventRecord};

/// The events of a node's log, by the order of their arrival. Snapshots share them, so that a new
/// event copies only the last few.
#[derive(Clone, Debug, Default)]
pub struct Events {
    records: SharedMap<u64, Arc<EventRecord>>,
    added: u64,
}

impl Events {
    /// Iterates over the events, oldest first.
    pub fn iter(&self) -> impl Iterator<Item = &Arc<EventRecord>> {
        self.records.values()
    }

    pub(super) fn len(&self) -> usize {
        self.records.len()
    }

    /// Adds an event. A full log first drops its oldest quarter.
    pub(super) fn push(&mut self, record: Arc<EventRecord>) {
        if self.records.len() >= EVENTS_MAX {
            let oldest = Vec::from_iter(self.records.keys().copied().take(EVENTS_MAX / 4));
            for number in oldest {
                self.records.remove(&number);
            }
        }
        self.added += 1;
        self.records.insert(self.added, record);
    }

    fn of(list: Vec<Arc<EventRecord>>) -> Self {
        let records: SharedMap<_, _> = (1..).zip(list).collect();
        let added = records.len() as u64;
        Self { records, added }
    }
}

impl PartialEq for Events {
    fn eq(&self, other: &Self) -> bool {
        self.records.is_clone_of(&other.records)
            || (self.records.len() == other.records.len() && self.iter().eq(other.iter()))
    }
}

impl Eq for Events {}

/// Encoded as a list.
impl Codec for Events {
    fn encode(&self, writer: &mut Writer) {
        writer.count(self.records.len());
        self.iter().for_each(|record| record.encode(writer));
    }

    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Vec::decode(reader).map(Self::of)
    }
}

impl Sample for Events {
    fn sample(source: &mut Source<'_>) -> Self {
        Self::of(Vec::sample(source))
    }
}
