//! Administrators' requests to nodes. [`crate::LabState::asked`] has the replies.

use base::{NodeId, RequestId};
use top::api::AdminCommand;

use crate::backend::Backend;
use crate::checkers::Asked;
use crate::log::WorldEvent;

/// Sends a request to a node, and logs it. Without a running service there, no reply ever comes.
pub fn ask(lab: &mut dyn Backend, node: NodeId, command: AdminCommand) -> RequestId {
    lab.record(WorldEvent::Asked(node, command.clone()));
    lab.untouched_state_mut().plan.expect_changes(&command);
    call(lab, node, command)
}

/// Sends a request like [`ask`], but without logging it: for frequent calls.
pub fn call(lab: &mut dyn Backend, node: NodeId, command: AdminCommand) -> RequestId {
    let asked = Asked {
        at: lab.now(),
        node,
        command: command.clone(),
        reply: None,
    };
    let state = lab.untouched_state_mut();
    state.requests += 1;
    let request = RequestId(state.requests);
    state.asked.insert(request, asked);
    lab.send(node, request, command);
    request
}

/// Returns how many requests the lab has sent.
#[must_use]
pub fn count(lab: &dyn Backend) -> u64 {
    lab.requests
}

/// Drops a request whose reply is not needed. The simulator keeps it for its checkers, except for
/// the descriptions that a page asks for all the time.
pub fn forget(lab: &mut dyn Backend, request: RequestId) {
    if !lab.info.is_simulated
        || lab.asked(request).is_some_and(|it| {
            it.reply.is_some() && matches!(it.command, AdminCommand::Describe { .. })
        })
    {
        lab.untouched_state_mut().asked.remove(&request);
    }
}
