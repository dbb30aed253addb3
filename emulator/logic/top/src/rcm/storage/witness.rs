//! The witness resource of the core group: whether it is in service, and that the group follows the
//! node that holds the witness (QRM-3 to QRM-5, DM-9).

use base::{Feature, NodeId, NodeSet, QuorumModel, ResourceId, ResourceState};
use middle::settings::Witness;
use middle::witness;

use crate::rcm::groups::Groups;
use crate::rcm::model::{CORE_GROUP, Model};
use crate::rcm::owners::owner::members;
use crate::rcm::turn::Turn;
use crate::rcm::{Message, Output};
use crate::restype::{ResourceKind, ResourceParameters};

/// What this node knows of the witness resource.
#[derive(Clone, Debug, Default)]
pub(crate) struct WitnessResource {
    /// The resource, while it has failed or is kept offline.
    out_of_service: Option<ResourceId>,
    /// The member that has claimed the core group, until the move can begin.
    claimed_by: Option<NodeId>,
}

impl WitnessResource {
    /// Whether it is neither failed nor kept offline.
    pub(crate) fn serves(&self) -> bool {
        self.out_of_service.is_none()
    }

    /// Tells quorum when the witness resource has failed or is kept offline, and when it is online
    /// again: in between the witness has no vote (reference section 13). One that changes hands
    /// keeps it.
    pub(crate) fn send_witness_state(&mut self, turn: &mut Turn<'_, '_>) {
        let resource = witness_resource(turn);
        let rows = &turn.middle().objects.resources;
        // A new resource that went offline before its first report never gets a row.
        let state = resource.map(|id| rows.get(&id).map_or(ResourceState::Offline, |it| it.state));
        let before = self.out_of_service.filter(|id| Some(*id) == resource);
        let out = match state {
            Some(ResourceState::Failed) => resource,
            Some(ResourceState::Offline) => {
                before.or(resource.filter(|id| !turn.model.is_kept_online(*id)))
            }
            Some(ResourceState::OnlinePending | ResourceState::OfflinePending) => before,
            Some(ResourceState::Online) | None => None,
        };
        if self.out_of_service.is_some() != out.is_some() {
            let serves = out.is_none();
            turn.emit(Output::WitnessServes { serves });
        }
        self.out_of_service = out;
    }
}

impl Groups {
    /// The core group follows the witness (reference section 3.1): a node that holds it for the
    /// view while another member owns the core group has the group moved here.
    pub(crate) fn claim_core_group(&self, turn: &mut Turn<'_, '_>) {
        let others = members(turn).without(turn.me());
        if let Some(owner) = turn.middle().objects.core_owner()
            && others.contains(owner)
            && self.open
            && turn.middle().witness.is_kept_for_view()
        {
            let (to, message) = (NodeSet::one(owner), Message::ClaimCoreGroup);
            turn.emit(Output::Send { to, message });
        }
    }

    pub(crate) fn core_group_claimed(&mut self, turn: &mut Turn<'_, '_>, by: NodeId) {
        self.witness.claimed_by = Some(by);
        self.yield_core_group(turn);
    }

    /// Moves the core group to the member that has claimed it, even if that is paused. The claim
    /// waits until the view is open here, and while the table still names the claimant as owner: it
    /// may have overtaken the update that gives the group to this node.
    pub(crate) fn yield_core_group(&mut self, turn: &mut Turn<'_, '_>) {
        let owner = turn.middle().objects.core_owner();
        let to = self
            .witness
            .claimed_by
            .take_if(|by| self.open && Some(*by) != owner);
        if to.is_some_and(|to| members(turn).contains(to)) && owner == Some(turn.me()) {
            self.act_move(turn, CORE_GROUP, to);
        }
    }

    /// Whether a resource that goes offline is a quorum disk on its way to another node. The update
    /// that moves it is written there first, so it stays reserved until then.
    pub(crate) fn retain_quorum_disk(&self, turn: &mut Turn<'_, '_>, id: ResourceId) -> bool {
        let leaving = self
            .records
            .get(&CORE_GROUP)
            .and_then(|group| group.leaving);
        let keeps = turn.middle().settings.model == QuorumModel::DiskOnly
            && leaving.is_some_and(|leaving| leaving.to.is_some())
            && witness_resource(turn) == Some(id)
            && turn.middle().holds_witness();
        if keeps {
            turn.emit(Output::Witness(witness::Input::Keep));
        }
        keeps
    }
}

/// The resource of the core group that stands for the witness.
pub(crate) fn witness_resource(turn: &Turn<'_, '_>) -> Option<ResourceId> {
    witness_in(turn.model, turn.middle().settings.witness)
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
