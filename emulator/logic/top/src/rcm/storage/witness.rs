//! The witness: got for the quorum manager when exactly one vote is missing, failed when its
//! replica cannot be written.
//!
//! Facts: QRM-3 to QRM-5, DM-9. The witness resource of the core group finds
//! the witness held when it comes online here; until then it is only lent to quorum.

use base::{Feature, GroupId, NodeSet, QuorumModel, RequestId, ResourceId, ResourceState};
use bottom::{clusdisk, share};
use middle::settings::Witness;

use super::devices::owns_core_group;
use crate::api::AdminCommand;
use crate::rcm::model::{CORE_GROUP, Model};
use crate::rcm::owners::owner::members;
use crate::rcm::turn::Turn;
use crate::rcm::{Message, Output, Rcm};
use crate::restype::{ResourceKind, ResourceParameters};

/// The request by which the core group is called; nobody waits for its answer.
pub(crate) const CALL: RequestId = RequestId(u64::MAX);

impl Rcm {
    /// Gets the witness for the quorum manager.
    pub(crate) fn witness_needed(&mut self, turn: &mut Turn<'_, '_>) {
        self.witness_lent = true;
        self.lent_while_open = self.open;
        match turn.middle().settings.witness {
            Witness::None => {}
            Witness::Disk(disk) => {
                let request = clusdisk::Request::Arbitrate { for_quorum: true };
                turn.say(Output::Disk { disk, request });
            }
            Witness::Share | Witness::Cloud => {
                let owns_core_group = owns_core_group(turn);
                let request = share::Input::Arbitrate { owns_core_group };
                turn.say(Output::Share { request });
            }
        }
    }

    /// The replica on the witness disk failed: the witness resource fails, the node does not.
    pub(crate) fn witness_failed(&mut self, turn: &mut Turn<'_, '_>) {
        let online = self
            .witness_resource(turn)
            .filter(|id| self.state_of(*id) == ResourceState::Online);
        if let Some(id) = online {
            self.fail(turn, id);
        }
    }

    /// The resource of the core group that stands for the witness.
    pub(crate) fn witness_resource(&self, turn: &Turn<'_, '_>) -> Option<ResourceId> {
        witness_in(&self.model, turn.middle().settings.witness)
    }

    /// Tells quorum when the witness resource has failed or is kept offline, and when it is online
    /// again: in between the witness has no vote (reference section 13). One that changes hands
    /// keeps it.
    pub(crate) fn tell_witness(&mut self, turn: &mut Turn<'_, '_>) {
        let resource = self.witness_resource(turn);
        let rows = &turn.middle().objects.resources;
        let state = resource.and_then(|id| rows.get(&id)).map(|row| row.state);
        let before = self.witness_out.filter(|id| Some(*id) == resource);
        let out = match state {
            Some(ResourceState::Failed) => resource,
            Some(ResourceState::Offline) => {
                before.or(resource.filter(|id| !self.is_kept_online(*id)))
            }
            Some(ResourceState::OnlinePending | ResourceState::OfflinePending) => before,
            Some(ResourceState::Online) | None => None,
        };
        if self.witness_out.is_some() != out.is_some() {
            let serves = out.is_none();
            turn.say(Output::WitnessServes { serves });
        }
        self.witness_out = out;
    }

    /// Whether a resource is meant to be online, by its own PersistentState or its group's.
    pub(crate) fn is_kept_online(&self, id: ResourceId) -> bool {
        let Some(settings) = self.model.resources.get(&id) else {
            return true;
        };
        let group = self.model.groups.get(&settings.group);
        let group = group.is_none_or(|group| group.persistent_state);
        settings.persistent_state.unwrap_or(group)
    }

    /// The core group follows the witness (reference section 3.1): a node that got it for quorum
    /// while another member owns the core group has the group moved here.
    pub(crate) fn call_core_group(&mut self, turn: &mut Turn<'_, '_>) {
        let row = turn.middle().objects.groups.get(&CORE_GROUP);
        let owner = row.map(|row| row.owner).filter(|owner| *owner != turn.me());
        let Some(owner) = owner.filter(|owner| members(turn).contains(*owner)) else {
            return;
        };
        if self.witness_lent && self.holds_witness(turn) {
            let command = AdminCommand::MoveGroup {
                group: CORE_GROUP,
                to: Some(turn.me()),
            };
            let request = CALL;
            let to = NodeSet::one(owner);
            let message = Message::Command { request, command };
            turn.say(Output::Send { to, message });
        }
    }

    /// Another member may have called for the core group; before this one has opened the view, the
    /// call waits. It also overtakes the update that gives the group to this node: until that is
    /// applied, the caller itself counts as the owner. The group goes there even if that node is
    /// paused, for so does the vote.
    pub(crate) fn answer_call(&mut self, turn: &mut Turn<'_, '_>) {
        let row = turn.middle().objects.groups.get(&CORE_GROUP);
        if !self.open || (self.called_by.is_some() && self.called_by == row.map(|row| row.owner)) {
            return;
        }
        let caller = self.called_by.take();
        let caller = caller.filter(|node| members(turn).contains(*node));
        if caller.is_some() && owns_core_group(turn) {
            self.act_move(turn, CORE_GROUP, caller);
        }
    }

    /// The witness was got. If the view that wanted it is gone and another has quorum without it,
    /// it is given back; if the open view wants it, the core group follows it.
    pub(crate) fn witness_got(&mut self, turn: &mut Turn<'_, '_>) {
        let elsewhere = !owns_core_group(turn);
        if !self.witness_lent || !self.open || !elsewhere {
            return;
        }
        if self.lent_while_open {
            self.call_core_group(turn);
        } else {
            self.give_witness_back(turn);
        }
    }

    pub(crate) fn holds_witness(&self, turn: &Turn<'_, '_>) -> bool {
        match turn.middle().settings.witness {
            Witness::None => false,
            Witness::Disk(disk) => {
                let fact = turn.cx.bottom.disks.get(&disk);
                fact.is_some_and(|fact| fact.held)
            }
            Witness::Share | Witness::Cloud => self.share_healthy,
        }
    }

    /// Whether a resource that goes offline is a quorum disk on its way to another node. The update
    /// that moves it is written there first, so it stays reserved until then, lent to quorum.
    pub(crate) fn keeps_quorum_disk(&mut self, turn: &Turn<'_, '_>, id: ResourceId) -> bool {
        let leaving = self.groups.get(&CORE_GROUP).and_then(|group| group.leaving);
        let keeps = turn.middle().settings.model == QuorumModel::DiskOnly
            && leaving.is_some_and(|it| it.to.is_some())
            && self.witness_resource(turn) == Some(id)
            && self.holds_witness(turn);
        if keeps {
            (self.witness_lent, self.lent_while_open) = (true, self.open);
        }
        keeps
    }

    /// The core group got another owner: what was lent to quorum here is that node's to take.
    pub(crate) fn lend_witness_out(&mut self, turn: &mut Turn<'_, '_>, group: GroupId) {
        if group == CORE_GROUP {
            // A resource that never started does not release it by going offline.
            self.witness_lent |= std::mem::take(&mut self.witness_unclaimed);
            self.give_witness_back(turn);
        }
    }

    /// Gives a witness back that was only got for quorum.
    pub(crate) fn give_witness_back(&mut self, turn: &mut Turn<'_, '_>) {
        if !std::mem::take(&mut self.witness_lent) {
            return;
        }
        match turn.middle().settings.witness {
            Witness::None => {}
            Witness::Disk(disk) => {
                let request = clusdisk::Request::Release;
                turn.say(Output::Disk { disk, request });
            }
            Witness::Share | Witness::Cloud => {
                let request = share::Input::Release;
                turn.say(Output::Share { request });
            }
        }
    }
}

/// Whether the witness share is no resource of its own but a property of one that stays online: in
/// 2003, where it is asked when its vote is needed and counts if it can be reached (reference
/// section 13).
pub(crate) fn is_asked_on_demand(turn: &Turn<'_, '_>) -> bool {
    turn.middle()
        .settings
        .generation
        .has(Feature::OnDemandWitness)
}

/// The resource of the core group that stands for a witness.
#[must_use]
pub fn witness_in(model: &Model, witness: Witness) -> Option<ResourceId> {
    let is_witness = |parameters: &ResourceParameters| match witness {
        Witness::None => false,
        Witness::Disk(witness) => match parameters {
            ResourceParameters::PhysicalDisk { disk, .. } => *disk == witness,
            _ => false,
        },
        Witness::Share => parameters.kind() == ResourceKind::FileShareWitness,
        Witness::Cloud => parameters.kind() == ResourceKind::CloudWitness,
    };
    model
        .of_group(CORE_GROUP)
        .find(|(_, settings)| is_witness(&settings.parameters))
        .map(|(id, _)| id)
}
