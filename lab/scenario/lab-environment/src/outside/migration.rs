//! Checks the preconditions of a live migration: target memory, network and Active Directory logon.

use base::migration::Migration;
use base::{NodeId, ProductEvent, ResourceId, code};

use super::Outside;
use crate::names::Clocks;
use crate::net::Networks;

impl Outside {
    /// Checks whether the guest of a resource on `node` can move; an error is a Windows error
    /// number.
    pub(super) fn prepare_move(
        &mut self,
        (node, resource): (NodeId, ResourceId),
        (kind, to): (Migration, NodeId),
        networks: &Networks,
        clocks: Clocks,
    ) -> Result<(), u32> {
        let obstacle = match kind {
            Migration::Quick | Migration::Restart => None,
            Migration::Live if self.is_crowded(to, resource) => Some(code::NO_SYSTEM_RESOURCES),
            Migration::Live if !networks.exchange(node.into(), to.into()) => {
                Some(code::RESOURCE_FAILED)
            }
            Migration::Live => {
                let name = self.names.name_without_logon(node.into(), networks, clocks);
                name.map(|name| {
                    self.products.log(node, name, ProductEvent::NoLogonToken);
                    code::LOGON_FAILURE
                })
            }
        };
        self.products.prepare_move(resource, (kind, to), obstacle)
    }
}
