//! The rows (log lines) that administrators and their tools search a cluster log for.
//!
//! Facts: reference sections 1.2, 4.2, 9, 13 and 17. Only the key phrases are those of Windows; the
//! rest of each row is ours, and so are the rows on route history and on the end of the service.

use base::{
    Diagnostic, Feature, GroupId, HaltReason, NodeId, NodeSet, Notice, ProductEvent, RegroupStage,
    ResourceId, ResourceState, StateChangeCause, WallTime, WitnessVerdict, code,
};
use lab_plan::Plan;
use top::eventlog::Component::{self, Core, Node, Quorum, Rcm, Res, Rgp, Rhs};

use super::routes::Routes;

/// The row that resource hosts log when the cluster service has ended, for whatever reason.
pub(super) const SERVICE_TERMINATED: &str = "Cluster service has terminated";

/// A row's component tag, if it has one, and its text.
pub(super) type Row = (Option<Component>, String);

/// Turns the notices (structured log events) of one node, given in order, into rows.
pub(super) struct Phrases<'a> {
    plan: &'a Plan,
    routes: Routes<'a>,
    me: NodeId,
    view: (u64, NodeSet),
    failovers: std::collections::BTreeMap<GroupId, u32>,
}

impl<'a> Phrases<'a> {
    pub(super) fn new(plan: &'a Plan, start: WallTime, me: NodeId) -> Self {
        Self {
            plan,
            routes: Routes { plan, start, me },
            me,
            view: (0, NodeSet::EMPTY),
            failovers: std::collections::BTreeMap::new(),
        }
    }

    pub(super) fn of(&mut self, notice: &Notice) -> Vec<Row> {
        let mut rows = self.routes.rows(notice);
        // For 2003, only the rows about routes are documented.
        if !self.plan.generation.has(Feature::LogLevels) {
            return Vec::from_iter(rows.into_iter().map(|(by, text)| (Some(by), text)));
        }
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

    fn of_membership(&mut self, notice: &Notice) -> Vec<(Component, String)> {
        let me = self.me.number();
        let members = numbers(self.view.1);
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
            Notice::Diagnostic {
                step:
                    Diagnostic::Voters {
                        tag,
                        voters,
                        witness_votes,
                    },
            } => {
                // In the cluster log, member number 0 stands for the witness.
                let has_witness = self.plan.settings.witness != middle::settings::Witness::None;
                let list = |nodes, with_witness: bool| match with_witness {
                    true => numbers(nodes).replacen('(', "(0 ", 1).replace(" )", ")"),
                    false => numbers(nodes),
                };
                let set = list(self.plan.all(), has_witness);
                let weights = list(voters, witness_votes);
                let config = format!("<QuorumConfig tag='{tag}' set='{set}' weights='{weights}'/>");
                vec![(Quorum, format!("Node {me}: votes are counted by {config}"))]
            }
            Notice::ServiceStarted { .. } => {
                self.view = (0, NodeSet::EMPTY);
                Vec::new()
            }
            Notice::MembersNotReached { members } => {
                let text = format!("Node {me}: No connection to node(s) {}", numbers(members));
                vec![(Component::Jpm, text)]
            }
            Notice::Joined { formed: false } => {
                vec![(Node, format!("Node {me}: stage: 'Join Succeeded'"))]
            }
            Notice::Halted { reason } => {
                let mut rows = match reason {
                    HaltReason::QuorumLost => {
                        vec![(Quorum, format!("Node {me}: Lost quorum {members}"))]
                    }
                    HaltReason::Stopped => {
                        let name = self.plan.names.of_node(self.me);
                        let reason = "reason ServiceStopReason::ServiceShutdown";
                        let graceful = format!("Graceful shutdown reported by node {name}");
                        vec![(Core, format!("{graceful}, {reason}"))]
                    }
                    _ => Vec::new(),
                };
                rows.push((Rhs, SERVICE_TERMINATED.to_owned()));
                rows
            }
            _ => Vec::new(),
        }
    }

    fn new_view(&mut self, new: (u64, NodeSet)) -> Vec<(Component, String)> {
        let me = self.me.number();
        let old = std::mem::replace(&mut self.view, new);
        let joiners = numbers(new.1.difference(old.1));
        let downers = numbers(old.1.difference(new.1));
        let downed = (!old.1.difference(new.1).is_empty())
            .then(|| (Rcm, format!("Handling downed nodes {downers}")));
        let [new, old] = [new, old].map(|(epoch, members)| format!("{epoch}{}", numbers(members)));
        let change = format!("joiners={joiners} downers={downers} newView={new} oldView={old}");
        let rows = [
            (Rgp, format!("node {me}: emit view {new}")),
            (
                Core,
                format!("Node {me}: New View is <ViewChanged {change}/>"),
            ),
        ];
        rows.into_iter().chain(downed).collect()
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
                let name = self.name(resource);
                let call = entry.label().to_uppercase();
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
            ProductEvent::ComponentFailed => {
                &["Failure detected, the state of a monitored component is error"]
            }
            ProductEvent::NotFailoverReady => &["One or more databases are not synchronized"],
            _ => return Vec::new(),
        };
        let Some(known) = self.plan.model.resources.get(&resource) else {
            return Vec::new();
        };
        let dll = match known.kind().is_replicated() {
            true => "hadrag",
            false => "sqsrvres",
        };
        let speaker = format!("{} <{}>: [{dll}]", known.type_name(), known.name);
        let is_alive =
            (event != ProductEvent::NotFailoverReady).then_some(&"Resource Alive result 0.");
        let all = phrases.iter().chain(is_alive);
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
            } if from != to && cause != StateChangeCause::Unknown => {
                self.moved(group, (from, to), cause)
            }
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
        let names = &self.plan.names;
        let count = self.failovers.entry(group).or_default();
        *count += u32::from(cause == StateChangeCause::Failover);
        // After the loss of a node, Windows logs the new owner as both the source and the target of
        // the move.
        let (kind, from) = match cause {
            StateChangeCause::Move => ("Manual", from),
            // No source gives the MoveType of a shutdown, so this name is made up.
            StateChangeCause::Shutdown => ("Shutdown", from),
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
}

fn witness(me: u8, verdict: WitnessVerdict) -> String {
    match verdict {
        WitnessVerdict::Won => format!("Node {me}: quorum is arbitrated by node {me}"),
        WitnessVerdict::Lost => format!("Node {me}: another node defends the witness"),
        WitnessVerdict::Unreachable => format!("Node {me}: the witness cannot be reached"),
    }
}

fn transition(name: &str, from: ResourceState, to: ResourceState) -> Vec<(Component, String)> {
    let [old, new] = [from, to].map(state_word);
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

/// Returns the name that the log has for a resource's state.
pub(super) fn state_word(state: ResourceState) -> &'static str {
    match state {
        ResourceState::OnlinePending => "OnlineCallIssued",
        ResourceState::OfflinePending => "WaitingToGoOffline",
        other => other.label(),
    }
}

/// Formats node numbers as in `(1 2)`.
fn numbers(nodes: NodeSet) -> String {
    let numbers: Vec<String> = nodes.iter().map(|it| it.number().to_string()).collect();
    format!("({})", numbers.join(" "))
}
