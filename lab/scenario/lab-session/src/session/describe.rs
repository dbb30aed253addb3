//! Asks all members to describe the cluster, and merges their replies into one snapshot.

use admin_api::Snapshot;
use base::{NodeId, RequestId};
use lab_backend::backend::Backend;
use lab_backend::observation::Observer;
use lab_backend::requests;
use lab_file::model::Lab;
use top::api::{AdminCommand, AdminReply};

use crate::description::{self, Descriptions};
use crate::unfit::Unfit;

/// The describe requests to the members.
#[derive(Debug)]
pub struct Inquiry {
    /// The lowest member, which is asked for all objects.
    first: NodeId,
    of_all: RequestId,
    /// Each other member is asked for the objects that it is responsible for.
    others: Vec<RequestId>,
}

impl Inquiry {
    pub(super) fn send(world: &mut dyn Backend) -> Result<Self, Unfit> {
        let mut members = Observer::of(world).quorate().iter();
        let first = members.next().ok_or(Unfit::NobodyToAsk)?;
        let mut ask = |node, own| requests::call(world, node, AdminCommand::Describe { own });
        Ok(Self {
            first,
            of_all: ask(first, false),
            others: members.map(|node| ask(node, true)).collect(),
        })
    }

    pub(super) fn snapshot(
        &self,
        world: &dyn Backend,
        lab: &Lab,
        waits_for_all: bool,
    ) -> Option<Snapshot> {
        let described = |request: &RequestId| match reply(world, *request)? {
            AdminReply::Description {
                objects,
                fault_domains,
            } => Some((objects.as_slice(), fault_domains)),
            _ => None,
        };
        let (all, fault_domains) = described(&self.of_all)?;
        let others = self.others.iter().filter_map(described);
        let others = Vec::from_iter(others.map(|(objects, _)| objects));
        if waits_for_all && others.len() < self.others.len() {
            return None;
        }
        description::snapshot(
            world,
            lab,
            &Descriptions {
                by: self.first,
                all,
                fault_domains,
                others,
            },
        )
    }

    pub(super) fn is_refused(&self, world: &dyn Backend) -> bool {
        matches!(reply(world, self.of_all), Some(AdminReply::Refused { .. }))
    }

    pub(super) fn forget(self, world: &mut dyn Backend) {
        for request in [self.of_all].into_iter().chain(self.others) {
            requests::forget(world, request);
        }
    }
}

/// Returns the reply to an administrator's request; `None` until it has come.
pub(super) fn reply(world: &dyn Backend, request: RequestId) -> Option<&AdminReply> {
    world.asked(request)?.reply.as_ref()
}
