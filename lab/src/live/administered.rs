//! What follows what an administrator asks the cluster for: answers that wait until they are shown,
//! and the set-up of a node that was added.

use std::fs;
use std::time::Duration;

use base::{Feature, NodeId, QuorumModel, RequestId, ResourceId, Timestamp};
use bottom::txlog::FileName;
use file::model::DatabaseDamage;
use middle::database::{Hive, Value};
use middle::settings::{NodeSettings, Settings};
use node::Picture;
use play::{Machines, Stage};
use surroundings::damage::damaged;
use top::api::{AVAILABLE_STORAGE, AdminCommand, AdminReply};
use top::rcm::model::{GroupSettings, ResourceSettings};

use super::Live;
use super::time::Later;
use crate::LabError;

/// How often a member is looked at for what it has agreed to, and how long in the world around.
const SHOWN_EVERY: Duration = Duration::from_millis(10);
pub(super) const SHOWN_MAX: Duration = Duration::from_secs(10);

impl Live {
    /// The cluster has answered. What was made or deleted counts once the node that was asked shows
    /// it: an answer may come before the picture of what it is about.
    pub(super) fn replied(&mut self, request: RequestId, reply: AdminReply, until: Timestamp) {
        let Some(asked) = self.asked.get(&request) else {
            return;
        };
        let (node, command) = (asked.node, asked.command.clone());
        if reply == AdminReply::Done && self.lags(node, &command) && self.now() < until {
            let again = Later::Replied {
                request,
                reply,
                until,
            };
            return self.do_later(SHOWN_EVERY, again);
        }
        self.changes += 1;
        if let Some(asked) = self.asked.get_mut(&request) {
            asked.reply = Some(reply.clone());
        }
        self.answered(node, &command, &reply);
    }

    /// Whether the lab does not see yet what a node has done. A node that was evicted must be seen
    /// to have left, or it might be the next one that is asked.
    fn lags(&self, asked: NodeId, command: &AdminCommand) -> bool {
        match command {
            AdminCommand::EvictNode { node } => self.is_kept && self.members().contains(*node),
            _ if !command.changes_objects() => false,
            _ => self.picture(asked).is_none() || self.shows(asked, command) == Some(false),
        }
    }

    /// Whether a node's cluster database is as a command leaves it, where that can be told.
    pub(super) fn shows(&self, node: NodeId, command: &AdminCommand) -> Option<bool> {
        is_shown(&self.picture(node)?.hive, command)
    }

    /// The cluster has answered: a node that it took in is set up from the database of the member
    /// that was asked, and its service starts.
    fn answered(&mut self, asked: NodeId, command: &AdminCommand, reply: &AdminReply) {
        if let (AdminCommand::AddNode { node, .. }, AdminReply::Done) = (command, reply) {
            let until = self.now() + SHOWN_MAX * self.clock.speed();
            self.set_up_once_shown(asked, *node, until);
        }
    }

    /// An answer may come before the picture of what it is about, and before the life that the
    /// eviction has ended is over.
    pub(super) fn set_up_once_shown(&mut self, asked: NodeId, node: NodeId, until: Timestamp) {
        let has = |it: &Picture| has_node(&it.hive, node);
        let shown = self.picture(asked).is_some_and(has);
        let over = self.seat(node).is_some_and(|seat| !seat.state.runs);
        if !(shown && over) && self.now() < until {
            let again = Later::SetUp { asked, node, until };
            return self.do_later(SHOWN_EVERY, again);
        }
        if !shown {
            let name = self.plan.names.of_node(node);
            let why = format!("{name} was not set up: the node that was asked does not show it");
            return self.note(&why);
        }
        self.set_up(asked, node);
    }

    /// Something happens to the files of a node's cluster database.
    pub(super) fn damage_database(
        &self,
        node: NodeId,
        damage: DatabaseDamage,
    ) -> Result<(), LabError> {
        let image = self.plan.database_image();
        let Some(seat) = self.seat(node) else {
            return Ok(());
        };
        for file in [FileName::Hive, FileName::Log] {
            let path = self.folder.node(&seat.name).join(file.label());
            // One that is not there yet reads as empty.
            let content = fs::read(&path).unwrap_or_default();
            let content = damaged(damage, file, content, &image);
            fs::write(&path, content).map_err(LabError::path("write to", &path))?;
        }
        Ok(())
    }

    fn set_up(&mut self, asked: NodeId, node: NodeId) {
        let Some(picture) = self.picture(asked) else {
            return;
        };
        let image = middle::database::image(&picture.hive, picture.tag);
        if self.seat(node).is_some_and(|seat| !seat.state.runs) {
            self.install_database(node, &image);
            self.is_set_up(node);
        }
    }
}

/// Whether a cluster database has what a command has made, and no longer what it has deleted.
fn is_shown(hive: &Hive, command: &AdminCommand) -> Option<bool> {
    let is_called = |key: &str, name: &str| hive.text(key, "Name") == Some(name);
    let is_there = |key: &str| hive.text(key, "Name").is_some();
    Some(match command {
        AdminCommand::CreateGroup { settings, .. } => {
            let mut groups = hive.subkeys("Groups");
            groups.any(|id| is_called(&format!("Groups\\{id}"), &settings.name))
        }
        AdminCommand::CreateResource { settings } => {
            let group = Some(u32::from(settings.group.0));
            hive.subkeys("Resources").any(|id| {
                let key = format!("Resources\\{id}");
                is_called(&key, &settings.name) && hive.dword(&key, "Group") == group
            })
        }
        AdminCommand::DeleteGroup { group, .. } => !is_there(&GroupSettings::key(*group)),
        AdminCommand::DeleteResource { resource } => !is_there(&ResourceSettings::key(*resource)),
        AdminCommand::SetProperty {
            object,
            name,
            value: Value::Text(new),
        } if name.eq_ignore_ascii_case("Name") => is_called(&object.key(), new),
        AdminCommand::ChangeResourceGroup { resource, group } => {
            let now = hive.dword(&ResourceSettings::key(*resource), "Group");
            now == Some(group.0.into())
        }
        AdminCommand::MoveToAvailableStorage { resource } => is_available(hive, *resource),
        AdminCommand::SetSharedVolume { resource, shared } => {
            is_available(hive, *resource) != *shared
        }
        AdminCommand::PlaceAvailableStorage { .. } => {
            let mut groups = hive.subkeys("Groups");
            groups.any(|id| is_called(&format!("Groups\\{id}"), AVAILABLE_STORAGE))
        }
        AdminCommand::AddDisk { disk } => hive.subkeys("Resources").any(|id| {
            hive.dword(&format!("Resources\\{id}\\Parameters"), "Disk") == Some(disk.0.into())
        }),
        AdminCommand::SetQuorum {
            witness,
            endpoint,
            disk_only,
        } => {
            let now = Settings::read(hive);
            let is_same = (now.witness, now.witness_endpoint) == (*witness, *endpoint);
            let has_model = (now.model == QuorumModel::DiskOnly) == *disk_only;
            is_same && (has_model || now.generation.has(Feature::QuorumDevice))
        }
        AdminCommand::AddNode { node, .. } => has_node(hive, *node),
        AdminCommand::EvictNode { node } => !has_node(hive, *node),
        _ => return None,
    })
}

fn has_node(hive: &Hive, node: NodeId) -> bool {
    hive.text(&NodeSettings::key(node), "NodeName").is_some()
}

fn is_available(hive: &Hive, resource: ResourceId) -> bool {
    let group = hive.dword(&ResourceSettings::key(resource), "Group");
    group.and_then(|it| hive.text(&format!("Groups\\{it}"), "Name")) == Some(AVAILABLE_STORAGE)
}
