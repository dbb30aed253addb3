//! Builds the status text that the expectation key `status-contains` searches: the nodes' messages
//! about a resource since it last began to come online.
//!
//! The text omits the resource's own name, its earlier states and the lines of the scenario,
//! because those could match regardless of what the resource does.

use std::cell::Cell;

use base::{DiskId, GroupId, NetworkId, NodeId, Notice, ResourceId, ResourceState};
use lab_plan::{Names, Plan};
use top::eventlog::{Naming, notice_text};
use top::rcm::ResourceParameters;

use crate::log::{Entry, EntryKind};

/// Returns the messages about a resource, oldest first and without duplicates.
#[must_use]
pub fn status_messages(entries: &[Entry], plan: &Plan, resource: ResourceId) -> Vec<String> {
    let about = About::new(plan, resource);
    let logged = entries.iter().rev().filter(|it| !it.is_routine());
    let notices = logged.filter_map(|entry| match &entry.what {
        EntryKind::Notice(_, notice) => Some(notice),
        EntryKind::World(_) => None,
    });
    let recent = notices.take_while(|it| !begins_online(it, resource));
    let recent = recent.filter(|it| !matches!(it, Notice::ResourceState { .. }));
    let mut messages: Vec<String> = Vec::new();
    for message in recent.filter_map(|it| about.message(it)) {
        if !messages.contains(&message) {
            messages.push(message);
        }
    }
    messages.reverse();
    messages
}

fn begins_online(notice: &Notice, of: ResourceId) -> bool {
    matches!(notice, Notice::ResourceState { resource, to: ResourceState::OnlinePending, .. }
        if *resource == of)
}

/// A [`Naming`] that records whether a formatted notice mentions a given resource or its disk, and
/// calls that object "it".
struct About<'a> {
    names: &'a Names,
    resource: ResourceId,
    disk: Option<DiskId>,
    is_named: Cell<bool>,
}

impl<'a> About<'a> {
    fn new(plan: &'a Plan, resource: ResourceId) -> Self {
        let disk = match plan.model.resources.get(&resource).map(|it| &it.parameters) {
            Some(ResourceParameters::PhysicalDisk { disk, .. }) => Some(*disk),
            _ => None,
        };
        Self {
            names: &plan.names,
            resource,
            disk,
            is_named: Cell::new(false),
        }
    }

    fn message(&self, notice: &Notice) -> Option<String> {
        let text = notice_text(notice, self);
        self.is_named.take().then_some(text)
    }

    fn name(&self, is_own: bool, name: String) -> String {
        self.is_named.set(self.is_named.get() || is_own);
        if is_own { "it".to_owned() } else { name }
    }
}

impl Naming for About<'_> {
    fn node(&self, id: NodeId) -> String {
        self.names.of_node(id)
    }

    fn network(&self, id: NetworkId) -> String {
        self.names.of_network(id)
    }

    fn disk(&self, id: DiskId) -> String {
        self.name(Some(id) == self.disk, self.names.of_disk(id))
    }

    fn group(&self, id: GroupId) -> String {
        self.names.of_group(id)
    }

    fn resource(&self, id: ResourceId) -> String {
        self.name(id == self.resource, self.names.of_resource(id))
    }
}
