//! The rows that administrators and their tools search a cluster log for, from 2008 on.
//!
//! Facts: reference sections 1.2, 4.2, 9, 13 and 17. Only the key phrases are those of Windows; the
//! rest of each row is ours, and so are the rows on route history and on the end of the service.

use base::{
    GroupId, HaltReason, NetworkId, NodeId, NodeSet, Notice, ProductEvent, RegroupStage,
    ResourceId, ResourceState, StateChangeCause, Timestamp, WallTime, WitnessVerdict, code,
};
use plan::Plan;
use top::eventlog::Component::{self, Core, Im, Ndp, Netftapi, Node, Quorum, Rcm, Res, Rgp, Rhs};

/// The port of heartbeats.
const PORT: u16 = 3343;

/// Who speaks, if the row has a tag, and what is said.
pub(super) type Row = (Option<Component>, String);

/// Words the notices of one node, in their order.
pub(super) struct Phrases<'a> {
    plan: &'a Plan,
    start: WallTime,
    me: NodeId,
    view: (u64, NodeSet),
    failovers: std::collections::BTreeMap<GroupId, u32>,
}

impl<'a> Phrases<'a> {
    pub(super) fn new(plan: &'a Plan, start: WallTime, me: NodeId) -> Self {
        Self {
            plan,
            start,
            me,
            view: (0, NodeSet::EMPTY),
            failovers: std::collections::BTreeMap::new(),
        }
    }

    pub(super) fn of(&mut self, notice: &Notice) -> Vec<Row> {
        let mut rows = self.of_network(notice);
        rows.extend(self.of_membership(notice));
        rows.extend(self.of_resource(notice));
        rows.extend(self.of_group(notice));
        let mut rows: Vec<Row> = rows
            .into_iter()
            .map(|(by, text)| (Some(by), text))
            .collect();
        if let Notice::Halted {
            reason: HaltReason::QuorumLost,
        } = notice
        {
            rows.insert(
                1,
                (None, format!("lost quorum (status = {})", code::NO_QUORUM)),
            );
        }
        rows
    }

    fn of_network(&self, notice: &Notice) -> Vec<(Component, String)> {
        let (me, names) = (self.me.number(), &self.plan.names);
        match *notice {
            Notice::RouteDown {
                network,
                peer,
                last_heard,
                missed,
            } => self.route_lost(network, peer, last_heard, missed),
            Notice::RouteUp { network, peer } => {
                let (local, remote) = (
                    self.endpoint(self.me, network),
                    self.endpoint(peer, network),
                );
                let (peer, network) = (names.of_node(peer), names.of_network(network));
                vec![
                    (
                        Netftapi,
                        format!("remote {peer} is reachable over {network}"),
                    ),
                    (Im, format!("Marking Route from {local} to {remote} as up")),
                ]
            }
            Notice::InterfaceChanged { network, up: false } => {
                let local = self.endpoint(self.me, network);
                vec![(
                    Netftapi,
                    format!("Signaled NetftLocalRemove event for {local}"),
                )]
            }
            Notice::PeerLost { peer, .. } => {
                let peer = peer.number();
                let route = format!("local fe80::{me:x}:~0~ to remote fe80::{peer:x}:~0~");
                vec![
                    (
                        Ndp,
                        format!("All routes for route (virtual) {route} are down"),
                    ),
                    (
                        Node,
                        format!("Node {me}: Connection to Node {peer} is broken"),
                    ),
                    (Rgp, format!("node {me}: Node Disconnected {peer}")),
                ]
            }
            Notice::ConnectionRestored { peer } => {
                vec![(
                    Node,
                    format!("Node {me}: reconnected to Node {}", peer.number()),
                )]
            }
            _ => Vec::new(),
        }
    }

    fn route_lost(
        &self,
        network: NetworkId,
        peer: NodeId,
        heard: Timestamp,
        missed: u32,
    ) -> Vec<(Component, String)> {
        let (local, remote) = (
            self.endpoint(self.me, network),
            self.endpoint(peer, network),
        );
        let (peer, network) = (
            self.plan.names.of_node(peer),
            self.plan.names.of_network(network),
        );
        let heard = WallTime(self.start.0 + heard.as_millis());
        let history = format!("last reply at {heard}, then {missed} heartbeats without one");
        let missing = "has missed two consecutive heartbeats from";
        vec![
            (
                Im,
                format!("got event: LocalEndpoint {local} {missing} {remote}"),
            ),
            (
                Netftapi,
                format!("Signaled NetftRemoteUnreachable event, from {local} to {remote}"),
            ),
            (
                Netftapi,
                format!("remote {peer} is unreachable over {network}: {history}"),
            ),
            (
                Im,
                format!("got event: Remote endpoint {remote} unreachable from {local}"),
            ),
            (Im, format!("Route history: {history}")),
            (
                Im,
                format!("Marking Route from {local} to {remote} as down"),
            ),
        ]
    }

    fn of_membership(&mut self, notice: &Notice) -> Vec<(Component, String)> {
        let (me, members) = (self.me.number(), numbers(self.view.1));
        match *notice {
            Notice::ViewInstalled { view, members } => self.new_view((view.epoch, members)),
            Notice::Regroup {
                stage: RegroupStage::Opening,
                epoch,
            } => {
                vec![(Rgp, format!("node {me}: regroup {epoch} begins"))]
            }
            Notice::WitnessNeeded { .. } => vec![
                (Quorum, format!("Node {me}: One off quorum {members}")),
                (Quorum, format!("Node {me}: death timer is started")),
            ],
            Notice::WitnessArbitrated { verdict } => vec![(Quorum, witness(me, verdict))],
            Notice::Halted { reason } => {
                let lost = (Quorum, format!("Node {me}: Lost quorum {members}"));
                let lost = (reason == HaltReason::QuorumLost).then_some(lost);
                let ended = (Rhs, "Cluster service has terminated".to_owned());
                self.view = (0, NodeSet::EMPTY);
                lost.into_iter().chain([ended]).collect()
            }
            _ => Vec::new(),
        }
    }

    fn new_view(&mut self, new: (u64, NodeSet)) -> Vec<(Component, String)> {
        let (me, old) = (self.me.number(), std::mem::replace(&mut self.view, new));
        let (joiners, downers) = (
            numbers(new.1.difference(old.1)),
            numbers(old.1.difference(new.1)),
        );
        let [new, old] = [new, old].map(|(epoch, members)| format!("{epoch}{}", numbers(members)));
        let change = format!("joiners={joiners} downers={downers} newView={new} oldView={old}");
        vec![
            (Rgp, format!("node {me}: emit view {new}")),
            (
                Core,
                format!("Node {me}: New View is <ViewChanged {change}/>"),
            ),
        ]
    }

    fn of_resource(&self, notice: &Notice) -> Vec<(Component, String)> {
        match *notice {
            Notice::ResourceState {
                resource, from, to, ..
            } => transition(&self.name(resource), from, to),
            Notice::IsAliveFailed { resource } => {
                let name = self.name(resource);
                vec![
                    (
                        Rhs,
                        format!("Resource {name} IsAlive has indicated failure."),
                    ),
                    (
                        Rcm,
                        format!("HandleMonitorReply: FAILURENOTIFICATION for '{name}'"),
                    ),
                ]
            }
            Notice::EntryPointTimedOut {
                resource,
                entry,
                waited,
            } => {
                let (name, call) = (self.name(resource), entry.label().to_uppercase());
                let late = format!(
                    "timed out by {} milliseconds for resource '{name}'.",
                    waited.as_millis()
                );
                vec![
                    (Rhs, format!("RhsCall::DeadlockMonitor: Call {call} {late}")),
                    (Rcm, format!("Resource '{name}' has crashed or deadlocked")),
                ]
            }
            Notice::OfProduct { resource, event } => self.of_sql(resource, event),
            _ => Vec::new(),
        }
    }

    fn of_sql(&self, resource: ResourceId, event: ProductEvent) -> Vec<(Component, String)> {
        let phrases: &[&str] = match event {
            ProductEvent::LeaseExpired => &[
                "Lease timeout detected",
                "Availability Group lease is no longer valid",
            ],
            ProductEvent::DiagnosticsLost => &["Failure detected, diagnostics heartbeat is lost"],
            ProductEvent::ServiceDown => &["SQL server service is not alive"],
            ProductEvent::ComponentFailed => &["Failure detected, a component reports an error"],
            _ => return Vec::new(),
        };
        let known = self
            .plan
            .model
            .resources
            .get(&resource)
            .filter(|it| it.kind().is_replicated());
        let Some(speaker) = known.map(|it| format!("{} <{}>: [hadrag]", it.type_name(), it.name))
        else {
            return Vec::new();
        };
        let all = phrases.iter().chain(&["Resource Alive result 0."]);
        all.map(|it| (Res, format!("{speaker} {it}"))).collect()
    }

    fn of_group(&mut self, notice: &Notice) -> Vec<(Component, String)> {
        let name = |group| self.plan.names.of_group(group);
        match *notice {
            Notice::GroupMoved {
                group,
                from: Some(from),
                to,
                cause,
            } if from != to => self.moved(group, (from, to), cause),
            Notice::FailoversExhausted { group } => {
                let count = self.failovers.get(&group).copied().unwrap_or_default();
                vec![(
                    Rcm,
                    format!(
                        "Not failing over group {}, failoverCount {count}",
                        name(group)
                    ),
                )]
            }
            _ => Vec::new(),
        }
    }

    fn moved(
        &mut self,
        group: GroupId,
        (from, to): (NodeId, NodeId),
        cause: StateChangeCause,
    ) -> Vec<(Component, String)> {
        let (names, count) = (&self.plan.names, self.failovers.entry(group).or_default());
        *count += u32::from(cause == StateChangeCause::Failover);
        // After the loss of a node Windows names the new owner twice.
        let (kind, from) = match cause {
            StateChangeCause::Move => ("Manual", from),
            _ if !self.view.1.contains(from) => ("NodeDown", to),
            _ => ("Failover", from),
        };
        let [from, to] = [from, to].map(|it| format!("{}({})", names.of_node(it), it.number()));
        let group = names.of_group(group);
        let what = format!("move of group {group} from {from} to {to} of type MoveType::{kind}");
        let mut rows = vec![(
            Rcm,
            format!("{what} is about to succeed, failoverCount={count}"),
        )];
        if cause == StateChangeCause::Move {
            rows.insert(
                0,
                (
                    Rcm,
                    format!("rcm::RcmApi::MoveGroup: (Group:{group} Dest:{to})"),
                ),
            );
            rows.push((Rcm, format!("Group move for {group} has completed")));
        }
        rows
    }

    fn name(&self, resource: ResourceId) -> String {
        let known = self.plan.model.resources.get(&resource);
        known.map_or_else(
            || self.plan.names.of_resource(resource),
            |it| it.name.clone(),
        )
    }

    /// A node's address on a network, or else its first one, with the port of heartbeats.
    fn endpoint(&self, node: NodeId, network: NetworkId) -> String {
        let adapters = self
            .plan
            .member(node)
            .map_or(&[][..], |it| &it.machine.adapters);
        let adapter = adapters
            .iter()
            .find(|it| it.0 == network)
            .or(adapters.first());
        format!(
            "{}:~{PORT}~",
            adapter.map_or(String::new(), |it| it.1.to_string())
        )
    }
}

fn witness(me: u8, verdict: WitnessVerdict) -> String {
    match verdict {
        WitnessVerdict::Won => format!("Node {me}: quorum is arbitrated by node {me}"),
        WitnessVerdict::Lost => format!("Node {me}: another node defends the witness"),
        WitnessVerdict::Unreachable => format!("Node {me}: the witness cannot be reached"),
    }
}

fn transition(name: &str, from: ResourceState, to: ResourceState) -> Vec<(Component, String)> {
    let [old, new] = [from, to].map(|state| match state {
        ResourceState::OnlinePending => "OnlineCallIssued",
        ResourceState::OfflinePending => "WaitingToGoOffline",
        other => other.label(),
    });
    let by_host = match (from, to) {
        (_, ResourceState::Online) => Some(format!("Resource {name} has come online")),
        (ResourceState::OnlinePending, ResourceState::Failed) => {
            Some(format!("Online for resource {name} failed"))
        }
        _ => None,
    };
    let failure =
        (to == ResourceState::Failed).then(|| format!("rcm::RcmResource::HandleFailure: ({name})"));
    let own = [
        format!("Res {name}: {old} -> {new}( StateUnknown )"),
        format!("TransitionToState({name}) {old}-->{new}."),
    ];
    let own = own.into_iter().chain(failure).map(|it| (Rcm, it));
    by_host.map(|it| (Rhs, it)).into_iter().chain(own).collect()
}

/// `(1 2)`
fn numbers(nodes: NodeSet) -> String {
    let numbers: Vec<String> = nodes.iter().map(|it| it.number().to_string()).collect();
    format!("({})", numbers.join(" "))
}
