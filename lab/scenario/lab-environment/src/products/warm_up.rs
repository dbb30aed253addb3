//! Tracks the guests that boot and the databases that recover after their resource is online.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use base::{ResourceId, Timestamp};

use super::inputs::Turn;

/// The resources that are online and do not answer clients yet.
#[derive(Clone, Debug, Default)]
pub(super) struct WarmUps {
    /// Those that have begun since the last update, with the time that they take.
    new: BTreeMap<ResourceId, Duration>,
    ends: BTreeMap<ResourceId, Timestamp>,
    /// The same ends by time, so that an update does not visit every guest.
    queue: BTreeSet<(Timestamp, ResourceId)>,
}

impl WarmUps {
    pub(super) fn begin(&mut self, resource: ResourceId, time: Duration) {
        if let Some(end) = self.ends.remove(&resource) {
            self.queue.remove(&(end, resource));
        }
        if !time.is_zero() {
            self.new.insert(resource, time);
        }
    }

    pub(super) fn has(&self, resource: ResourceId) -> bool {
        self.new.contains_key(&resource) || self.ends.contains_key(&resource)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.new.is_empty() && self.ends.is_empty()
    }

    /// Removes and returns the resources whose time has passed.
    pub(super) fn update(&mut self, turn: &mut Turn<'_>) -> Vec<ResourceId> {
        for (resource, time) in std::mem::take(&mut self.new) {
            self.ends.insert(resource, turn.now + time);
            self.queue.insert((turn.now + time, resource));
        }
        let mut ready = Vec::new();
        while let Some(&(end, resource)) = self.queue.first()
            && turn.has_reached(end)
        {
            self.queue.pop_first();
            self.ends.remove(&resource);
            ready.push(resource);
        }
        ready
    }
}
