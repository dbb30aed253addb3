//! Multicast request-reply, in rounds identified by request id (MSG-17 to MSG-19).
//!
//! The module tracks the missing replies to this node's requests, and detects duplicates of other
//! nodes' requests. A request is first sent as one datagram to each member, and retransmitted by
//! good-enough multicast if a reply is late. The caller handles timeouts.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use base::limits::MESSAGES_UNACKNOWLEDGED_MAX;
use base::{NodeId, NodeSet, Timestamp};

use super::messages::Round;

/// The time after which a request with missing replies is retransmitted.
const REPAIR_AFTER: Duration = Duration::from_millis(250);

/// A request of this node.
#[derive(Clone, Debug)]
struct Open<P> {
    payload: Arc<P>,
    to: NodeSet,
    awaited: NodeSet,
    /// When the request is retransmitted by multicast, which happens at most once.
    repair_at: Option<Timestamp>,
}

/// Requests of another node.
#[derive(Clone, Debug, Default)]
struct Heard {
    // The node's oldest open request. Earlier ones are ignored, so `requests` can forget them.
    oldest: u64,
    requests: BTreeSet<u64>,
}

/// Rounds of one view.
#[derive(Clone, Debug)]
pub(super) struct Rounds<P> {
    open: BTreeMap<u64, Open<P>>,
    heard: BTreeMap<NodeId, Heard>,
}

impl<P> Default for Rounds<P> {
    fn default() -> Self {
        Self {
            open: BTreeMap::new(),
            heard: BTreeMap::new(),
        }
    }
}

impl<P> Rounds<P> {
    /// Opens a round.
    pub(super) fn ask(
        &mut self,
        now: Timestamp,
        request: u64,
        to: NodeSet,
        payload: Arc<P>,
    ) -> Round {
        let newest = self.open.last_key_value().map(|(request, _)| *request);
        assert!(newest < Some(request), "the request ids of an asker ascend");
        assert!(
            self.open.len() < MESSAGES_UNACKNOWLEDGED_MAX,
            "too many rounds at once"
        );
        let open = Open {
            payload,
            to,
            awaited: to,
            repair_at: Some(now + REPAIR_AFTER),
        };
        self.open.insert(request, open);
        self.round(request)
    }

    fn round(&self, request: u64) -> Round {
        let oldest = self.open.first_key_value().map(|(oldest, _)| *oldest);
        Round {
            request,
            oldest: oldest.unwrap_or(request),
        }
    }

    /// Records a reply, and returns whether it was awaited.
    pub(super) fn replied(&mut self, from: NodeId, request: u64) -> bool {
        let Some(open) = self.open.get_mut(&request) else {
            return false;
        };
        let awaited = open.awaited.contains(from);
        open.awaited.remove(from);
        if open.awaited.is_empty() {
            self.open.remove(&request);
        }
        awaited
    }

    /// Records a request of `asker`, and returns whether it is new.
    pub(super) fn hear(&mut self, asker: NodeId, round: Round) -> bool {
        let heard = self.heard.entry(asker).or_default();
        heard.oldest = heard.oldest.max(round.oldest);
        let oldest = heard.oldest;
        heard.requests.retain(|request| *request >= oldest);
        // A node that exceeds the limit of open rounds gets no answer.
        round.request >= oldest
            && heard.requests.len() < MESSAGES_UNACKNOWLEDGED_MAX
            && heard.requests.insert(round.request)
    }

    /// Returns a round that is due for retransmission, with its receivers and payload.
    pub(super) fn repair(&mut self, now: Timestamp) -> Option<(Round, NodeSet, Arc<P>)> {
        let due = |open: &Open<P>| open.repair_at.is_some_and(|at| at <= now);
        let (request, open) = self.open.iter_mut().find(|(_, open)| due(open))?;
        open.repair_at = None;
        let request = *request;
        let to = open.to;
        let payload = Arc::clone(&open.payload);
        Some((self.round(request), to, payload))
    }

    pub(super) fn repair_at(&self) -> Option<Timestamp> {
        self.open.values().filter_map(|open| open.repair_at).min()
    }
}
