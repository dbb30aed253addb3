//! An availability group's replica in a SQL Server failover cluster instance. When the instance
//! fails over, the availability group's role follows it.
//!
//! Facts: reference section 16. The replica runs on the node where its instance does, and has the
//! same databases there. It has only manual failover to other replicas. The rest is our model: SQL
//! Server itself asks the cluster to move the role and bring it online, and asks again after a
//! pause.

use std::time::Duration;

use base::{NodeId, RequestId, ResourceId, ResourceState, Timestamp};
use top::api::AdminCommand;

use super::inputs::Update;
use super::request::Request;

/// The time that the cluster gets to carry out a request before the next one is sent.
const PAUSE: Duration = Duration::from_secs(5);

/// The state for moving an availability group's role to the node of its primary's instance.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Follower {
    request: Request,
    paused_until: Option<Timestamp>,
}

impl Follower {
    /// Records the id that the backend gave to the follower's request; returns false if no request
    /// was waiting for an id.
    pub(super) fn called(&mut self, id: RequestId) -> bool {
        self.request.called(id)
    }

    /// Asks the cluster to run the availability group's `resource` on `host`. `host` is the node on
    /// which the instance of the last primary now runs without being primary; `None` if there is no
    /// such node.
    pub(super) fn update(
        &mut self,
        resource: ResourceId,
        host: Option<NodeId>,
        update: &mut Update<'_>,
    ) {
        self.request.poll(update);
        let Some((host, command)) = host.and_then(|it| Some((it, command(resource, it, update)?)))
        else {
            return;
        };
        if self.request.is_idle() && self.paused_until.is_none_or(|it| update.has_reached(it)) {
            self.paused_until = Some(update.now + PAUSE);
            self.request.send(host, command, update);
        }
    }
}

/// Returns the next command that brings `resource` online on `host`; `None` if the resource is
/// starting or online there, or an administrator keeps it offline.
fn command(resource: ResourceId, host: NodeId, update: &Update<'_>) -> Option<AdminCommand> {
    let model = &update.inputs.plan.model;
    let group = model.resources.get(&resource)?.group;
    let member = update
        .inputs
        .member(host)
        .filter(|_| model.is_kept_online(resource))?;
    if member.groups.get(&group)?.owner != host {
        let to = Some(host);
        return Some(AdminCommand::MoveGroup { group, to });
    }
    let state = member.running.get(&resource);
    matches!(
        state,
        None | Some(ResourceState::Failed | ResourceState::Offline)
    )
    .then_some(AdminCommand::OnlineGroup { group })
}
