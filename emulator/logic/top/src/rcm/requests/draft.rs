//! Drafts a change of groups and resources on a copy of the cluster database, so that it is
//! committed in one update or not at all.
//!
//! The object table is the cluster's replicated record of owners and states.

use base::{Feature, GroupId, NodeId, ResourceId, ResourceState, StateChangeCause};
use middle::database::{Change, Hive, HiveChange, Value};
use middle::object::StateChange;

use super::commands::Refusal;
use super::create::next_number;
use crate::rcm::model::{GroupSettings, ResourceSettings};
use crate::rcm::turn::Turn;

const CONTAINS: &str = "Contains";

/// The changed copy of the database, and the matching changes of the object table.
pub(super) struct Draft {
    pub hive: Hive,
    states: Vec<StateChange>,
}

impl Draft {
    pub(super) fn new(turn: &Turn<'_, '_>) -> Self {
        Self {
            hive: (*turn.middle().hive).clone(),
            states: Vec::new(),
        }
    }

    /// Returns the update, if the resulting groups and resources are valid.
    pub(super) fn finish(self, turn: &Turn<'_, '_>) -> Result<Vec<Change>, Refusal> {
        let mut changes = super::create::changes_to(turn, &self.hive)?;
        changes.extend(self.states.into_iter().map(Change::State));
        Ok(changes)
    }

    pub(super) fn create_group(
        &mut self,
        turn: &Turn<'_, '_>,
        mut settings: GroupSettings,
        owner: NodeId,
    ) -> Result<GroupId, Refusal> {
        let group = GroupId(next_number(&mut self.hive, "Groups")?);
        let release = turn.middle().settings.generation;
        settings.default_owner = release.has(Feature::DefaultOwner).then_some(owner);
        settings.write(&mut self.hive, group);
        self.states.push(StateChange::GroupOwner {
            group,
            owner,
            cause: StateChangeCause::Unknown,
        });
        Ok(group)
    }

    /// Deletes an emptied group, and the dependencies of other groups on it.
    pub(super) fn delete_group(&mut self, turn: &Turn<'_, '_>, group: GroupId) {
        let key = GroupSettings::key(group);
        self.hive.apply(&HiveChange::DeleteKey { key });
        for id in turn.model.groups.keys() {
            let mut other = GroupSettings::read(&self.hive, *id, turn.defaults);
            if other.after.iter().any(|it| it.group == group) {
                other.after.retain(|it| it.group != group);
                self.hive.unset(&GroupSettings::key(*id), "StartAfter");
                other.write(&mut self.hive, *id);
            }
        }
        self.states.push(StateChange::GroupDeleted { group });
    }

    pub(super) fn create_resource(&mut self, settings: &ResourceSettings) -> Result<(), Refusal> {
        let resource = ResourceId(next_number(&mut self.hive, "Resources")?);
        settings.write(&mut self.hive, resource);
        self.enter(resource, settings.group);
        Ok(())
    }

    pub(super) fn delete_resource(&mut self, resource: ResourceId) {
        self.leave(resource);
        let key = ResourceSettings::key(resource);
        self.hive.apply(&HiveChange::DeleteKey { key });
        self.states.push(StateChange::ResourceDeleted { resource });
    }

    /// Puts a resource into another group, where it is kept online or offline. `state` is what the
    /// object table shows for the resource until that group's owner reports a new state.
    pub(super) fn move_resource(
        &mut self,
        resource: ResourceId,
        group: GroupId,
        online: bool,
        state: ResourceState,
    ) {
        self.leave(resource);
        self.enter(resource, group);
        let key = ResourceSettings::key(resource);
        self.hive.set(&key, "Group", Value::Dword(group.0.into()));
        let starts = self
            .hive
            .dword(&GroupSettings::key(group), "PersistentState");
        match Some(online.into()) == starts {
            true => self.hive.unset(&key, "PersistentState"),
            false => self
                .hive
                .set(&key, "PersistentState", Value::Dword(online.into())),
        }
        self.states.push(StateChange::Resource {
            resource,
            group,
            state,
        });
    }

    /// Moves a disk that gets another use, like `move_resource`. The disk is remounted, loses its
    /// dependencies, and is renamed if its name is taken in the group.
    pub(super) fn reassign_disk(&mut self, disk: ResourceId, group: GroupId, online: bool) {
        let key = ResourceSettings::key(disk);
        let name = self.hive.text(&key, "Name").unwrap_or_default();
        let name = self.free_resource_name(group, name);
        self.hive.set(&key, "Name", Value::Text(name));
        let none = Value::Text(String::new());
        self.hive.set(&key, "DependencyExpression", none);
        self.move_resource(disk, group, online, ResourceState::Offline);
    }

    /// Returns `name`, with a number appended if it is taken in the group.
    pub(super) fn free_resource_name(&self, group: GroupId, name: &str) -> String {
        let name_of = |id| self.hive.text(&format!("Resources\\{id}"), "Name");
        free_name(name, self.members(group).iter().filter_map(name_of))
    }

    fn members(&self, group: GroupId) -> &[String] {
        self.hive.texts(&GroupSettings::key(group), CONTAINS)
    }

    fn enter(&mut self, resource: ResourceId, group: GroupId) {
        let members = [self.members(group), &[resource.to_string()]].concat();
        self.set_members(group, members);
    }

    fn leave(&mut self, resource: ResourceId) {
        let group = self.hive.dword(&ResourceSettings::key(resource), "Group");
        if let Some(group) = group.and_then(|it| u16::try_from(it).ok()).map(GroupId) {
            let mut members = self.members(group).to_vec();
            members.retain(|it| *it != resource.to_string());
            self.set_members(group, members);
        }
    }

    fn set_members(&mut self, group: GroupId, members: Vec<String>) {
        let key = GroupSettings::key(group);
        self.hive.set(&key, CONTAINS, Value::Texts(members));
    }
}

/// Returns `name`, or else the first of `name (2)`, `name (3)` and so on that is not taken.
pub(super) fn free_name<'a>(name: &str, taken: impl Iterator<Item = &'a str>) -> String {
    let taken: Vec<&str> = taken.collect();
    let numbered = (2..taken.len() + 2).map(|number| format!("{name} ({number})"));
    let mut names = std::iter::once(name.to_owned()).chain(numbered);
    let free = names.find(|it| !taken.iter().any(|known| known.eq_ignore_ascii_case(it)));
    free.unwrap_or_default()
}
