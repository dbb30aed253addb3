//! Tracks the guests that boot and the databases that recover after their resource is online.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{Deadlines, ResourceId};

use super::inputs::Update;

/// The resources that are online and do not answer clients yet.
#[derive(Clone, Debug, Default)]
pub(super) struct WarmUps {
    /// Those that have begun since the last update, with the time that they take.
    new: BTreeMap<ResourceId, Duration>,
    ends: Deadlines<ResourceId>,
}

impl WarmUps {
    pub(super) fn begin(&mut self, resource: ResourceId, time: Duration) {
        self.ends.set(resource, None);
        if !time.is_zero() {
            self.new.insert(resource, time);
        }
    }

    pub(super) fn has(&self, resource: ResourceId) -> bool {
        self.new.contains_key(&resource) || self.ends.get(resource).is_some()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.new.is_empty() && self.ends.first().is_none()
    }

    /// Removes and returns the resources whose time has passed.
    pub(super) fn update(&mut self, update: &mut Update<'_>) -> Vec<ResourceId> {
        for (resource, time) in std::mem::take(&mut self.new) {
            self.ends.set(resource, Some(update.now + time));
        }
        let ready = Vec::from_iter(self.ends.due(update.now));
        ready.iter().for_each(|it| self.ends.set(*it, None));
        if let Some(next) = self.ends.first() {
            update.update_at(next);
        }
        ready
    }
}
