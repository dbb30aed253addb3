//! The states of resources, which can be looked up by resource and by group.

use std::ops::Deref;

use base::{GroupId, ResourceId, ResourceState, SharedMap};
use wire::{Codec, DecodeError, Reader, Sample, Source, Writer};

/// The replicated state of a resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ResourceRow {
    /// Its group.
    pub group: GroupId,
    /// Its state as last reported by the owner.
    pub state: ResourceState,
}

/// The rows of resources; reads like a map from their ids.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct ResourceRows {
    rows: SharedMap<ResourceId, ResourceRow>,
    /// An index of `rows`, which is not encoded.
    by_group: SharedMap<(GroupId, ResourceId), ()>,
}

impl ResourceRows {
    /// Sets the row of a resource; returns the one before.
    pub(super) fn insert(&mut self, id: ResourceId, row: ResourceRow) -> Option<ResourceRow> {
        let before = self.rows.insert(id, row);
        let left = before.map(|it| it.group);
        if left != Some(row.group) {
            if let Some(group) = left {
                self.by_group.remove(&(group, id));
            }
            self.by_group.insert((row.group, id), ());
        }
        before
    }

    pub(super) fn remove(&mut self, id: ResourceId) {
        if let Some(row) = self.rows.remove(&id) {
            self.by_group.remove(&(row.group, id));
        }
    }

    pub(super) fn of_group(&self, group: GroupId) -> Vec<ResourceId> {
        let from = self.by_group.iter_from(&(group, ResourceId(0)));
        from.map_while(|(key, ())| (key.0 == group).then_some(key.1))
            .collect()
    }

    fn indexed(rows: SharedMap<ResourceId, ResourceRow>) -> Self {
        let by_group = rows
            .iter()
            .map(|(id, row)| ((row.group, *id), ()))
            .collect();
        Self { rows, by_group }
    }
}

impl Deref for ResourceRows {
    type Target = SharedMap<ResourceId, ResourceRow>;

    fn deref(&self) -> &Self::Target {
        &self.rows
    }
}

impl Codec for ResourceRows {
    fn encode(&self, writer: &mut Writer) {
        self.rows.encode(writer);
    }

    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        SharedMap::decode(reader).map(Self::indexed)
    }
}

impl Sample for ResourceRows {
    fn sample(source: &mut Source<'_>) -> Self {
        Self::indexed(SharedMap::sample(source))
    }
}

wire::codec!(struct ResourceRow { group, state });
