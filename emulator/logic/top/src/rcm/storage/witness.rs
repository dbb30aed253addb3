//! Tracks whether the witness resource is in service, and moves the core group to the node that
//! holds the witness (QRM-3 to QRM-5, DM-9).

use base::{Feature, NodeId, NodeSet, QuorumModel, ResourceId, ResourceState};
use middle::settings::Witness;
use middle::witness;

use crate::rcm::groups::Groups;
use crate::rcm::model::{CORE_GROUP, Model};
use crate::rcm::owners::owner::members;
use crate::rcm::turn::Turn;
use crate::rcm::{Message, Output};
use crate::restype::{ResourceKind, ResourceParameters};

/// The state of the witness resource, as seen by this node.
#[derive(Clone, Debug, Default)]
pub(crate) struct WitnessResource {
    /// The resource, while it has failed or is kept offline.
    out_of_service: Option<ResourceId>,
    /// The member that holds the witness and has therefore claimed the core group, until the move
    /// can begin.
    claimed_by: Option<NodeId>,
}

impl WitnessResource {
    /// Returns whether the resource is neither failed nor kept offline.
    pub(crate) fn serves(&self) -> bool {
        self.out_of_service.is_none()
    }

    /// Notifies the quorum manager when the witness resource fails or is kept offline, and when it
    /// is online again. In between the witness has no vote (reference section 13). During a move
    /// the witness keeps its vote.
    pub(crate) fn send_witness_state(&mut self, turn: &mut Turn<'_, '_>) {
        let resource = witness_resource(turn);
        // A new resource that went offline before its first report has no recorded state, so it
        // counts as Offline.
        let state = resource.map(|id| turn.reported_state(id));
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
    /// Asks the core group's owner to move that group here, if this node holds the witness for the
    /// view (reference section 3.1).
    pub(crate) fn claim_core_group(&self, turn: &mut Turn<'_, '_>) {
        let others = members(turn).without(turn.me());
        if let Some(owner) = turn.middle().objects.core_owner()
            && others.contains(owner)
            && self.open
            && turn.middle().witness.is_kept_for_view()
        {
            let to = NodeSet::one(owner);
            let message = Message::ClaimCoreGroup;
            turn.emit(Output::Send { to, message });
        }
    }

    pub(crate) fn core_group_claimed(&mut self, turn: &mut Turn<'_, '_>, by: NodeId) {
        self.witness.claimed_by = Some(by);
        self.yield_core_group(turn);
    }

    /// Moves the core group to the member that has claimed it, even if that member is paused. The
    /// claim waits until the view is open here. It also waits while the claimant is still recorded
    /// as the owner, because the claim may have overtaken the update that gives the group to this
    /// node.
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

    /// Keeps the reservation of a quorum disk that goes offline for a move, because the update that
    /// moves the disk must first be written to that disk. Returns whether the reservation is kept.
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

/// Returns the core group's resource for the configured witness.
pub(crate) fn witness_resource(turn: &Turn<'_, '_>) -> Option<ResourceId> {
    witness_in(turn.model, turn.middle().settings.witness)
}

/// Returns whether the witness share is used on demand, as in 2003. In that release the share is a
/// property of a resource that stays online. The share is contacted when its vote is needed, and
/// counts if it is reachable (reference section 13).
pub(crate) fn is_asked_on_demand(turn: &Turn<'_, '_>) -> bool {
    turn.middle()
        .settings
        .generation
        .has(Feature::OnDemandWitness)
}

/// Returns the core group's resource for a witness.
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
