//! Tracks the resources that have stopped working while their node still has them online. The
//! cluster has not settled (finished reacting) while a health check may still find one.

use std::collections::BTreeMap;

use base::{GroupId, ResourceId, Timestamp};
use lab_backend::backend::{Backend, TouchCursor};
use lab_backend::observation::{has_failed, really_on};
use lab_backend::serving::is_reported_online;

use super::detection::{node_time, poll_time};

/// The failures that no health check has found yet.
#[derive(Clone, Debug, Default)]
pub(super) struct Failures {
    by_group: BTreeMap<GroupId, Vec<ResourceId>>,
    cursor: TouchCursor,
}

impl Failures {
    /// Returns whether there is one for which the health check may still come.
    pub(super) fn is_any_pending(&mut self, world: &dyn Backend, failed_by: Timestamp) -> bool {
        self.update(world);
        if self.by_group.is_empty() {
            return false;
        }
        // `failed_by` is the end of the cluster's latest activity. From then on, allow the time to
        // miss a node, and one interval of IsAlive.
        let noticed_by = failed_by + node_time(world);
        let mut failed = self.by_group.values().flatten();
        failed.any(|it| world.now() < noticed_by + poll_time(world, *it))
    }

    fn update(&mut self, world: &dyn Backend) {
        let model = &world.plan.model;
        let live = world.live();
        let has_stopped = |id: &ResourceId| {
            let mut online = live.iter().filter(|it| is_reported_online(world, *it, *id));
            online.any(|it| has_failed(world, it, *id) || !really_on(world, *id).contains(it))
        };
        let touched = world.roles_to_check(&mut self.cursor);
        if touched.are_all {
            self.by_group.clear();
        }
        for group in touched.roles {
            let resources = model.of_group(group).map(|(id, _)| id);
            match Vec::from_iter(resources.filter(has_stopped)) {
                failed if failed.is_empty() => self.by_group.remove(&group),
                failed => self.by_group.insert(group, failed),
            };
        }
    }
}
