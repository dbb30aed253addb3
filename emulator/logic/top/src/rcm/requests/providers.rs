//! Starts the groups that a group comes after, when an administrator starts that group.
//!
//! Only a secondary source describes this, so no conformance case asserts it.

use base::{GroupId, GroupState, NodeSet};

use super::commands::{Origin, owner_of};
use crate::api::AdminCommand;
use crate::rcm::groups::subnet::shown_state;
use crate::rcm::model::Model;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;
use crate::rcm::{Message, Output};

impl Supervisor {
    /// If a client starts a group, has the owners of its direct and indirect providers start those
    /// that are not online.
    pub(super) fn start_providers(
        &mut self,
        turn: &mut Turn<'_, '_>,
        origin: Origin,
        command: &AdminCommand,
    ) {
        let (&AdminCommand::OnlineGroup { group: dependent }, Origin::Client { .. }) =
            (command, origin)
        else {
            return;
        };
        for group in with_providers(turn.model, dependent).into_iter().skip(1) {
            match owner_of(turn, group) {
                _ if shown_state(turn, group) == GroupState::Online => {}
                Ok(owner) if owner == turn.me() => self.start_provider(turn, group),
                Ok(owner) => {
                    let to = NodeSet::one(owner);
                    let message = Message::StartProvider { group };
                    turn.emit(Output::Send { to, message });
                }
                // The dependent starts without it after GroupDependencyTimeout.
                Err(_) => {}
            }
        }
    }

    /// Starts a group of this node on behalf of a group that comes after it.
    pub(super) fn start_provider(&mut self, turn: &mut Turn<'_, '_>, group: GroupId) {
        self.begin(turn, Origin::Internal, AdminCommand::OnlineGroup { group });
    }

    /// Makes a stopped group wait for its providers again, if one of them is not online.
    pub(super) fn await_providers(&mut self, turn: &Turn<'_, '_>, id: GroupId) {
        let mut providers = turn
            .model
            .groups
            .get(&id)
            .into_iter()
            .flat_map(|it| &it.after);
        if providers.any(|it| shown_state(turn, it.group) != GroupState::Online)
            && let Some(group) = self.groups.records.get_mut(&id)
            && !self.resources.is_active(group)
        {
            (group.started, group.since) = (false, turn.now());
        }
    }
}

/// Returns a group followed by all groups that it comes after.
fn with_providers(model: &Model, group: GroupId) -> Vec<GroupId> {
    let mut found = vec![group];
    let mut at = 0;
    while let Some(next) = found.get(at).copied() {
        at += 1;
        for provider in model.groups.get(&next).into_iter().flat_map(|it| &it.after) {
            if !found.contains(&provider.group) {
                found.push(provider.group);
            }
        }
    }
    found
}
