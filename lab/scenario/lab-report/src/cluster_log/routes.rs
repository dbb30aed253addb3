//! The rows (lines) of the cluster log about heartbeats and routes, worded so that tools which
//! search for them find them (reference sections 13 and 17).

use base::{Diagnostic, Feature, NetworkId, NodeId, Notice, Timestamp, WallTime};
use lab_plan::Plan;
use top::eventlog::Component::{self, Core, Im, Ndp, Netftapi, Network, Nm, Node, Rgp};

/// The port of heartbeats.
const PORT: u16 = 3343;

/// Writes the rows of the node `me`, in a lab that began at `start`.
#[derive(Clone, Copy)]
pub(super) struct Routes<'a> {
    pub(super) plan: &'a Plan,
    pub(super) start: WallTime,
    pub(super) me: NodeId,
}

impl Routes<'_> {
    pub(super) fn rows(&self, notice: &Notice) -> Vec<(Component, String)> {
        if !self.plan.generation.has(Feature::LogLevels) {
            return self.row_of_2003(notice).into_iter().collect();
        }
        let me = self.me.number();
        let names = &self.plan.names;
        match *notice {
            Notice::Diagnostic {
                step: Diagnostic::HeartbeatsMissed { network, peer, .. },
            } => self.warning(network, peer),
            Notice::RouteDown {
                network,
                peer,
                last_heard,
                missed,
            } => self.route_lost(network, peer, last_heard, missed),
            Notice::RouteUp { network, peer } => {
                let [local, remote] = self.ends(network, peer);
                let peer = names.of_node(peer);
                let network = names.of_network(network);
                let reachable = format!("remote {peer} is reachable over {network}");
                let marking = format!("Marking Route from {local} to {remote} as up");
                vec![(Netftapi, reachable), (Im, marking)]
            }
            Notice::InterfaceChanged { network, up: false } => {
                let local = self.endpoint(self.me, network);
                let removed = format!("Signaled NetftLocalRemove event for {local}");
                vec![(Netftapi, removed)]
            }
            Notice::PeerLost { peer, .. } => self.peer_lost(peer),
            Notice::ConnectionRestored { peer } => {
                let peer = peer.number();
                vec![(Node, format!("Node {me}: reconnected to Node {peer}"))]
            }
            _ => Vec::new(),
        }
    }

    /// Returns the local and the remote endpoint of a route.
    pub(super) fn ends(&self, network: NetworkId, peer: NodeId) -> [String; 2] {
        [self.me, peer].map(|node| self.endpoint(node, network))
    }

    fn row_of_2003(&self, notice: &Notice) -> Option<(Component, String)> {
        match *notice {
            Notice::Communication {
                network,
                peer,
                up: false,
            } => {
                let names = &self.plan.names;
                let peer = names.of_node(peer);
                let network = names.of_network(network);
                let interface = format!("interface (node: {peer}, network: {network})");
                Some((Nm, format!("Communication was lost with {interface}")))
            }
            Notice::NodeRemoved { .. } => Some((Core, "Nodes down event received".to_owned())),
            _ => None,
        }
    }

    fn warning(&self, network: NetworkId, peer: NodeId) -> Vec<(Component, String)> {
        let [local, remote] = self.ends(network, peer);
        let release = self.plan.generation;
        let count = match release.has(Feature::ProportionalHeartbeatWarning) {
            true => "two-fifth",
            false => "two",
        };
        let missed = format!("has missed {count} consecutive heartbeats from {remote}");
        let mut rows = vec![(Im, format!("got event: LocalEndpoint {local} {missed}"))];
        if release.has(Feature::NetworkRows) {
            let peer = self.plan.names.of_node(peer);
            let summary = format!("Missed 40% of the heart beats with node {peer}");
            rows.push((Network, summary));
        }
        rows
    }

    fn route_lost(
        &self,
        network: NetworkId,
        peer: NodeId,
        heard: Timestamp,
        missed: u32,
    ) -> Vec<(Component, String)> {
        let [local, remote] = self.ends(network, peer);
        let names = &self.plan.names;
        let peer = names.of_node(peer);
        let network = names.of_network(network);
        let heard = WallTime(self.start.0 + heard.as_millis());
        let history = format!("last reply at {heard}, then {missed} heartbeats without one");
        let signal = format!("Signaled NetftRemoteUnreachable event, from {local} to {remote}");
        let own = format!("remote {peer} is unreachable over {network}: {history}");
        let event = format!("got event: Remote endpoint {remote} unreachable from {local}");
        let marking = format!("Marking Route from {local} to {remote} as down");
        vec![
            (Netftapi, signal),
            (Netftapi, own),
            (Im, event),
            (Im, format!("Route history: {history}")),
            (Im, marking),
        ]
    }

    fn peer_lost(&self, peer: NodeId) -> Vec<(Component, String)> {
        let me = self.me.number();
        let name = self.plan.names.of_node(peer);
        let peer = peer.number();
        let route = format!("(virtual) local fe80::{me:x}:~0~ to remote fe80::{peer:x}:~0~");
        let broken = format!("Node {me}: Connection to Node {peer} is broken");
        let mut rows = vec![
            (Ndp, format!("All routes for route {route} are down")),
            (Node, broken),
            (Rgp, format!("node {me}: Node Disconnected {peer}")),
        ];
        if self.plan.generation.has(Feature::NetworkRows) {
            rows.push((Network, format!("Lost connection to node {name}")));
        }
        rows
    }

    /// Returns a node's address on a network, followed by the heartbeat port. Uses the node's first
    /// address if it has none on that network.
    fn endpoint(&self, node: NodeId, network: NetworkId) -> String {
        let member = self.plan.member(node);
        let adapters = member.map_or(&[][..], |it| &it.machine.adapters);
        let adapter = adapters.iter().find(|(on, _)| *on == network);
        let address = adapter
            .or(adapters.first())
            .map(|(_, address)| address.to_string());
        format!("{}:~{PORT}~", address.unwrap_or_default())
    }
}
