//! Virtual machines (guests) follow their shared volume to its site (2016 and later).
//!
//! Facts: reference section 16. A minute after a volume has moved to another site, its guests begin
//! to migrate there live.

use std::time::Duration;

use base::migration::Migration;
use base::{Feature, GroupId, NodeId, NodeSet, StateChangeCause};

use super::placement::Reason;
use crate::rcm::groups::Groups;
use crate::rcm::groups::group::{Group, Timer};
use crate::rcm::requests::commands::Origin;
use crate::rcm::supervisor::Supervisor;
use crate::rcm::turn::Turn;

const DELAY: Duration = Duration::from_secs(60);
/// The delay of another look, if the first one meets a regroup.
const RECHECK: Duration = Duration::from_secs(1);

impl Groups {
    /// Starts the delay for the guests of a volume's group that is about to go to another site.
    pub(super) fn note_move_of_volume(&mut self, turn: &mut Turn<'_, '_>, of: GroupId, to: NodeId) {
        if !self.providers.contains(&of) {
            return;
        }
        let has_sites = turn.middle().settings.generation.has(Feature::Sites);
        let is_far = |from| has_sites && !site_of(turn, to).contains(from);
        let mut resources = turn.model.of_group(of);
        if !resources.any(|(_, it)| it.parameters.shared_disk().is_some())
            || !self.ownership.owner(of).is_some_and(is_far)
        {
            return;
        }
        let volume = |id| Some(self.volumes.volume_of(turn.model, id)?.1);
        let guests = self.records.keys().filter(|id| volume(**id) == Some(of));
        for id in Vec::from_iter(guests.copied()) {
            self.set_timer(turn, id, Timer::FollowVolume, turn.now() + DELAY);
        }
    }
}

impl Supervisor {
    /// Migrates a running guest to the site of its volume, unless it is there.
    pub(crate) fn follow_volume(&mut self, turn: &mut Turn<'_, '_>, id: GroupId) {
        let groups = &mut self.groups;
        let owner = turn.me();
        if !groups.open {
            return groups.set_timer(turn, id, Timer::FollowVolume, turn.now() + RECHECK);
        }
        let volume = groups.volumes.volume_of(turn.model, id);
        let coordinator = volume.and_then(|(_, of)| groups.destination(turn, of));
        let site = coordinator.map_or(NodeSet::EMPTY, |it| site_of(turn, it));
        let targets = groups.available(turn, id).intersection(site);
        let may_move = groups.records.get(&id).is_some_and(Group::stays)
            && turn.model.groups.get(&id).is_some_and(|it| !it.locked)
            && self
                .resources
                .running_machine(turn.model, groups, id)
                .is_some();
        if may_move
            && !site.contains(owner)
            && let Some(to) = groups.choose_among(turn, id, Reason::BestPossible { owner }, targets)
        {
            let how = (to, Migration::Live);
            let cause = StateChangeCause::Move;
            self.resources
                .migrate(turn, groups, id, how, cause, Origin::Internal);
        }
    }
}

/// Returns the nodes of a node's site; none if it has no site.
fn site_of(turn: &Turn<'_, '_>, node: NodeId) -> NodeSet {
    let settings = &turn.middle().settings;
    let site = settings.nodes.get(&node).map(|it| &it.site);
    site.map_or(NodeSet::EMPTY, |it| settings.nodes_at(it))
}
