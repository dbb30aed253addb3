//! Waits for heartbeats on one network, where the peer is still heard on another.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{InterfaceState, NodeId, Notice, Timestamp};
use plan::Plan;

use super::{Ending, Reason, Timers, reasons};
use crate::story::subjects::Subject;

/// How long after the loss of a route the cluster may take to blame an interface.
const VERDICT_TIME: Duration = Duration::from_secs(5);

/// By listener and peer: when a route went down, and after what silence.
#[derive(Debug, Default)]
pub(super) struct Routes(BTreeMap<(NodeId, NodeId), (Timestamp, Duration)>);

impl Routes {
    pub(super) fn of_notice(
        &mut self,
        timers: &mut Timers,
        node: NodeId,
        notice: &Notice,
        plan: &Plan,
    ) {
        match *notice {
            Notice::RouteDown {
                peer, last_heard, ..
            } => {
                let silence = timers.now.since(last_heard);
                self.0.insert((node, peer), (timers.now, silence));
            }
            Notice::PeerLost { peer, .. } => self.0.retain(|pair, _| *pair != (node, peer)),
            Notice::InterfaceState {
                state: InterfaceState::Failed | InterfaceState::Unreachable,
                ..
            } => {
                for ((node, peer), (at, silence)) in std::mem::take(&mut self.0) {
                    if timers.now.since(at) <= VERDICT_TIME {
                        let reason = Reason {
                            after: " on one network",
                            ..reasons::heartbeats(plan.settings.distance(node, peer))
                        };
                        timers.add(Subject::Node(peer), reason, Ending::Expired, silence);
                    }
                }
            }
            _ => {}
        }
    }
}
