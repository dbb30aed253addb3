//! Models the witness share: one file that only one node can have open at a time.
//!
//! The server closes a node's file at once when its process ends, and after a timeout when it can
//! no longer reach the node. That timeout is unsourced, so it is a constant of this model.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NodeId, NodeSet, Timestamp, WitnessLog};
use bottom::share::{ShareOutcome, ShareRequest};
use lab_plan::{Plan, WitnessShare};

use crate::FaultId;
use crate::net::{Networks, Station};

/// The one-way delay of a request or response.
pub const SHARE_DELAY: Duration = Duration::from_micros(300);
/// The time that a node waits for a server that does not answer.
pub const SHARE_TIMEOUT: Duration = Duration::from_secs(2);
/// The time for which the server keeps the file open for a node that it cannot reach.
const SESSION_TIMEOUT: Duration = Duration::from_secs(5);

/// The servers of all endpoints (the shares and cloud accounts in the lab file) that can be the
/// witness. An endpoint's number is the index of its server.
#[derive(Clone, Debug)]
pub struct Shares {
    servers: Vec<Share>,
    /// For each node, the endpoint whose file it has last tried to lock.
    opened: BTreeMap<NodeId, u8>,
}

impl Shares {
    /// Creates the servers of a lab, with empty files.
    #[must_use]
    pub fn of(plan: &Plan) -> Self {
        Self {
            servers: plan.witness_shares.iter().map(Share::new).collect(),
            opened: BTreeMap::new(),
        }
    }

    /// Adds the server of the next endpoint.
    pub fn add(&mut self, share: &WitnessShare) {
        self.servers.push(Share::new(share));
    }

    /// Returns the server of an endpoint.
    #[must_use]
    pub fn get(&self, endpoint: u8) -> Option<&Share> {
        self.servers.get(usize::from(endpoint))
    }

    /// Cuts these nodes off from an endpoint until the fault heals.
    pub fn cut_off(&mut self, fault: FaultId, endpoint: u8, nodes: NodeSet) {
        if let Some(server) = self.servers.get_mut(usize::from(endpoint)) {
            server.unreachable.push((fault, nodes));
        }
    }

    /// Undoes a fault.
    pub fn heal(&mut self, fault: FaultId) {
        for server in &mut self.servers {
            server.unreachable.retain(|(owner, _)| *owner != fault);
        }
    }

    /// Updates the sessions after a change of power, processes or networks; `awake` are the
    /// machines that answer.
    pub fn refresh(&mut self, now: Timestamp, awake: NodeSet, networks: &Networks) {
        for server in &mut self.servers {
            let reached = awake.iter().filter(|it| server.reaches(*it, networks));
            let reached: NodeSet = reached.collect();
            server.refresh(now, |node| reached.contains(node));
        }
    }

    /// Closes a node's open file, after its cluster service has ended while its machine still runs.
    pub fn close(&mut self, node: NodeId) {
        self.servers.iter_mut().for_each(|it| it.close(node));
    }

    /// Starts the session timeout for a node whose machine has stopped without notifying the
    /// servers.
    pub fn abandon(&mut self, now: Timestamp, node: NodeId) {
        self.servers.iter_mut().for_each(|it| it.abandon(now, node));
    }

    /// Executes a request; returns its outcome and the server's latency, or `None` if the server is
    /// unreachable.
    pub fn serve(
        &mut self,
        now: Timestamp,
        node: NodeId,
        request: ShareRequest,
        networks: &Networks,
    ) -> Option<(ShareOutcome, Duration)> {
        if let ShareRequest::Lock(endpoint) = request
            && self
                .opened
                .insert(node, endpoint)
                .is_some_and(|it| it != endpoint)
        {
            self.close(node);
        }
        let endpoint = self.opened.get(&node).copied().unwrap_or_default();
        let server = self.servers.get_mut(usize::from(endpoint));
        let server = server.filter(|it| it.reaches(node, networks))?;
        Some((server.execute(now, node, request), server.latency))
    }
}

/// The file server of the witness share, with its one file.
#[derive(Clone, Debug)]
pub struct Share {
    latency: Duration,
    station: Station,
    unreachable: Vec<(FaultId, NodeSet)>,
    log: Option<WitnessLog>,
    holder: Option<NodeId>,
    lost_since: Option<Timestamp>,
    /// Whether the holder's machine has stopped, so that its session is dead even if the machine
    /// runs again.
    orphaned: bool,
}

impl Share {
    /// Creates a server with an empty file.
    fn new(share: &WitnessShare) -> Self {
        Self {
            latency: share.latency,
            station: Station::at(share.station),
            unreachable: Vec::new(),
            log: None,
            holder: None,
            lost_since: None,
            orphaned: false,
        }
    }

    /// Returns the node that has the file open.
    #[must_use]
    pub fn holder(&self) -> Option<NodeId> {
        self.holder
    }

    /// Returns whether a node and the server can exchange packets.
    #[must_use]
    pub fn reaches(&self, node: NodeId, networks: &Networks) -> bool {
        let is_cut_off = self.unreachable.iter().any(|(_, from)| from.contains(node));
        !is_cut_off && networks.exchange(node.into(), self.station)
    }

    /// Starts, cancels or expires the holder's session timeout. `alive` returns whether a node
    /// answers the server.
    fn refresh(&mut self, now: Timestamp, alive: impl Fn(NodeId) -> bool) {
        self.break_lost_session(now);
        let gone = self.holder.is_some_and(|holder| !alive(holder)) || self.orphaned;
        self.lost_since = match (gone, self.lost_since) {
            (true, since) => since.or(Some(now)),
            (false, _) => None,
        };
    }

    fn close(&mut self, node: NodeId) {
        if self.holder == Some(node) {
            self.free();
        }
    }

    /// Starts the session timeout if the holder's machine has stopped, which the server cannot see.
    fn abandon(&mut self, now: Timestamp, node: NodeId) {
        if self.holder == Some(node) {
            self.orphaned = true;
            self.lost_since.get_or_insert(now);
        }
    }

    fn free(&mut self) {
        self.holder = None;
        self.lost_since = None;
        self.orphaned = false;
    }

    /// Carries out a request that has reached the server.
    fn execute(&mut self, now: Timestamp, node: NodeId, request: ShareRequest) -> ShareOutcome {
        self.break_lost_session(now);
        let mine = self.holder == Some(node);
        match request {
            ShareRequest::Lock(_) if self.holder.is_none() || mine => {
                self.free();
                self.holder = Some(node);
                ShareOutcome::Done
            }
            ShareRequest::Lock(_) => ShareOutcome::Held,
            ShareRequest::Read if mine => ShareOutcome::Read(self.log),
            ShareRequest::Write(log) if mine => {
                self.log = Some(log);
                ShareOutcome::Done
            }
            // The node does not have the file open, for example because the server has closed it.
            ShareRequest::Read | ShareRequest::Write(_) => ShareOutcome::Unreachable,
            ShareRequest::Unlock => {
                self.close(node);
                ShareOutcome::Done
            }
        }
    }

    fn break_lost_session(&mut self, now: Timestamp) {
        if self
            .lost_since
            .is_some_and(|since| now.since(since) >= SESSION_TIMEOUT)
        {
            self.free();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(number: u8) -> NodeId {
        NodeId::new(number).unwrap()
    }

    fn share() -> Share {
        let share = WitnessShare {
            endpoint: "box".to_owned(),
            path: "witness".to_owned(),
            station: 2,
            own_networks: Vec::new(),
            latency: Duration::ZERO,
        };
        Share::new(&share)
    }

    #[test]
    fn one_node_at_a_time_has_the_file_open() {
        let mut share = share();
        let now = Timestamp::ZERO;
        let done = ShareOutcome::Done;
        assert_eq!(share.execute(now, node(1), ShareRequest::Lock(0)), done);
        let second = share.execute(now, node(2), ShareRequest::Lock(0));
        assert_eq!(second, ShareOutcome::Held);
        assert_eq!(share.execute(now, node(1), ShareRequest::Unlock), done);
        assert_eq!(share.execute(now, node(2), ShareRequest::Lock(0)), done);
    }

    #[test]
    fn a_lost_holder_keeps_the_file_for_a_while_and_cannot_write_afterwards() {
        let mut share = share();
        let later = |seconds| Timestamp::ZERO + Duration::from_secs(seconds);
        share.execute(later(0), node(1), ShareRequest::Lock(0));
        share.refresh(later(10), |_| false);
        let early = share.execute(later(11), node(2), ShareRequest::Lock(0));
        assert_eq!(early, ShareOutcome::Held);
        let late = share.execute(later(15), node(2), ShareRequest::Lock(0));
        assert_eq!(late, ShareOutcome::Done);
        let write = ShareRequest::Write(WitnessLog::default());
        let stale = share.execute(later(16), node(1), write);
        assert_eq!(stale, ShareOutcome::Unreachable);
    }

    #[test]
    fn the_file_of_a_machine_that_stopped_and_booted_again_is_closed_after_a_while() {
        let mut share = share();
        let later = |seconds| Timestamp::ZERO + Duration::from_secs(seconds);
        share.execute(later(0), node(1), ShareRequest::Lock(0));
        share.abandon(later(10), node(1));
        share.refresh(later(11), |_| true);
        let early = share.execute(later(12), node(2), ShareRequest::Lock(0));
        assert_eq!(early, ShareOutcome::Held);
        let late = share.execute(later(15), node(2), ShareRequest::Lock(0));
        assert_eq!(late, ShareOutcome::Done);
    }

    #[test]
    fn a_holder_that_comes_back_in_time_keeps_the_file() {
        let mut share = share();
        let later = |seconds| Timestamp::ZERO + Duration::from_secs(seconds);
        share.execute(later(0), node(1), ShareRequest::Lock(0));
        share.refresh(later(10), |_| false);
        share.refresh(later(12), |_| true);
        let second = share.execute(later(20), node(2), ShareRequest::Lock(0));
        assert_eq!(second, ShareOutcome::Held);
    }
}
