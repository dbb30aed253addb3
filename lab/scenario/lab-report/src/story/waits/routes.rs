//! Finds in a run's log the long waits for heartbeats on one network, while the peer is still
//! reachable on another.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{InterfaceState, NodeId, Notice, Timestamp};
use lab_plan::Plan;

use super::{Ending, Reason, Timers, reasons};
use crate::story::subjects::Subject;

/// The longest time from the loss of a route until the cluster marks an interface as failed.
const VERDICT_TIME: Duration = Duration::from_secs(5);

/// For each node and peer: when a route went down, and how long its heartbeats had been missing.
#[derive(Debug, Default)]
pub(super) struct Routes(BTreeMap<(NodeId, NodeId), (Timestamp, Duration)>);

impl Routes {
    pub(super) fn note_notice(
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
            // The peer is lost on all networks, which is reported as another wait.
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
