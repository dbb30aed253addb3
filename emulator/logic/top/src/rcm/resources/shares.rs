//! Checks the shares of a file server as a whole.
//!
//! From 2008 on, an unreadable share is logged, but tolerated while another share of the same file
//! server is readable, as published logs of real clusters show. Shares belong to the same file
//! server if they depend on the same network name.

use base::{Feature, Notice, ResourceId, ResourceState};

use crate::rcm::groups::Groups;
use crate::rcm::model::Model;
use crate::rcm::resources::Resources;
use crate::rcm::resources::events::log_unhealthy;
use crate::rcm::turn::Turn;
use crate::restype::ResourceKind;

impl Resources {
    /// Returns whether a share's failed IsAlive is tolerated. The failure is logged only once,
    /// until the share is readable again.
    pub(crate) fn tolerates_share_failure(
        &mut self,
        turn: &mut Turn<'_, '_>,
        groups: &Groups,
        id: ResourceId,
        code: u32,
    ) -> bool {
        if !turn.middle().settings.generation.has(Feature::ScopedShares) {
            return false;
        }
        let Some(readable) = self.other_readable_share(turn.model, groups, id) else {
            return false;
        };
        let record = self.records.get_mut(&id);
        if record.is_some_and(|it| !std::mem::replace(&mut it.unreadable, true)) {
            log_unhealthy(turn, id, code);
            turn.notice(Notice::ShareTolerated {
                resource: id,
                readable,
            });
        }
        true
    }

    /// Returns another share of the same file server that is readable.
    fn other_readable_share(
        &self,
        model: &Model,
        groups: &Groups,
        id: ResourceId,
    ) -> Option<ResourceId> {
        let server = self.server_of(model, id)?;
        let reads = |it: &ResourceId| {
            let record = self.records.get(it);
            record.is_some_and(|it| it.state == ResourceState::Online && !it.unreadable)
        };
        let group = groups.records.get(&self.records.get(&id)?.group)?;
        let others = group.order.iter().copied().filter(|it| *it != id);
        others
            .filter(reads)
            .find(|it| self.server_of(model, *it) == Some(server))
    }

    /// Returns the network name that a share depends on.
    fn server_of(&self, model: &Model, id: ResourceId) -> Option<ResourceId> {
        let kind = |id: &ResourceId| model.resources.get(id).map(|it| it.kind());
        if kind(&id) != Some(ResourceKind::FileShare) {
            return None;
        }
        let providers = self.online_providers(model, id).into_iter();
        providers
            .into_iter()
            .find(|it| kind(it) == Some(ResourceKind::NetworkName))
    }
}
