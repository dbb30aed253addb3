//! Collects from the log the past events on which the rules for staying down depend. A rule is a
//! documented reason why something does not come back without a fault, such as used-up restarts.

use std::collections::{BTreeMap, BTreeSet};

use base::{
    EntryResult, Feature, GroupId, NodeId, NodeSet, Notice, PaxosTag, ProductEvent, ResourceId,
    ResourceState, StateChangeCause, Timestamp,
};
use lab_backend::backend::Backend;
use lab_backend::log::{EntryKind, WorldEvent};
use lab_environment::Fault;
use lab_plan::Plan;
use middle::settings::Settings;
use top::rcm::is_out_of_resources;
use top::rcm::model::{ColdStart, Priority, RestartAction};

use super::Rule;

/// The failures of a resource on one node, since it was last online there.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Failures {
    /// The rule that the latest failure has led to.
    pub(super) rule: Option<Rule>,
    /// When it was started again after it had been given up.
    pub(super) retried_at: Option<Timestamp>,
    /// Its restarts are used up, and its group may still fail over.
    is_exhausted: bool,
    /// The rule by which its latest start was refused, as every further one would be.
    pub(super) refusal: Option<Rule>,
}

/// The past of a run, as far as it decides what may stay down.
#[derive(Clone, Debug, Default)]
pub struct History {
    /// How many entries of the log were read.
    read: usize,
    /// The nodes whose cluster service was asked to stop, and has not started since.
    pub(super) stopped: NodeSet,
    /// When the latest quarantine of each node ends, by the timer of each member.
    pub(super) quarantines: BTreeMap<(NodeId, NodeId), Timestamp>,
    /// The version of each node's database.
    pub(super) tags: BTreeMap<NodeId, PaxosTag>,
    /// Each node's latest view.
    views: BTreeMap<NodeId, NodeSet>,
    /// The latest view of each node that the witness has refused as outdated, since the last join.
    pub(super) refused: BTreeMap<NodeId, NodeSet>,
    pub(super) failures: BTreeMap<(NodeId, ResourceId), Failures>,
    /// The roles that needed a manual start when they came to a node.
    pub(super) manual: BTreeSet<(NodeId, GroupId)>,
    /// The roles that were preempted or lacked memory, and have not been online since.
    pub(super) without_room: BTreeSet<GroupId>,
    /// The resources whose next call hangs. Healing does not end that fault.
    will_hang: BTreeSet<ResourceId>,
    /// When such a call last timed out. For a failed resource that can be long after the fault.
    pub hung_until: Timestamp,
}

impl History {
    /// Reads the new entries of the log. Call it after every change if the log is bounded. That
    /// also holds each event to the settings of its time, instead of the latest ones.
    pub fn read(&mut self, world: &dyn Backend) {
        for entry in world.log.unread(&mut self.read) {
            match &entry.what {
                EntryKind::World(WorldEvent::StopAsked(node)) => self.stopped.insert(*node),
                EntryKind::World(WorldEvent::ServiceStarted(node) | WorldEvent::PowerOn(node)) => {
                    self.stopped.remove(*node);
                    self.failures.retain(|key, _| key.0 != *node);
                    self.quarantines.retain(|key, _| key.1 != *node);
                }
                EntryKind::World(WorldEvent::Fault(_, Fault::HangOnce(resource))) => {
                    self.will_hang.insert(*resource);
                }
                EntryKind::World(_) => {}
                EntryKind::Notice(node, notice) => {
                    self.of_node(entry.at, *node, notice, world);
                    self.of_votes(*node, notice);
                    self.of_role(*node, notice, &world.plan);
                    self.of_resource(entry.at, *node, notice, &world.plan);
                }
            }
        }
    }

    fn of_node(&mut self, at: Timestamp, member: NodeId, notice: &Notice, world: &dyn Backend) {
        let quarantined = match *notice {
            Notice::UpdateCommitted { tag } | Notice::Reconciled { tag } => {
                self.tags.insert(member, tag);
                return;
            }
            Notice::NodeQuarantined { node } => NodeSet::one(node),
            // A member that joins times the quarantines that it finds from then on.
            Notice::Joined { .. } => self
                .quarantines
                .keys()
                .map(|(quarantined, _)| *quarantined)
                .collect(),
            _ => return,
        };
        for node in quarantined.iter() {
            let duration = match world.snapshot(member) {
                Some(it) => Settings::read(&it.hive).resiliency.quarantine_duration,
                None => world.plan.settings.resiliency.quarantine_duration,
            };
            let until = duration.map_or(Timestamp::NEVER, |it| at + it);
            self.quarantines.insert((node, member), until);
        }
    }

    fn of_votes(&mut self, node: NodeId, notice: &Notice) {
        match *notice {
            Notice::ViewInstalled { members, .. } => {
                self.views.insert(node, members);
            }
            Notice::OfService {
                event: base::ServiceEvent::ConfigurationOutdated,
            } => {
                let view = self.views.get(&node);
                self.refused.extend(view.map(|it| (node, *it)));
            }
            Notice::Joined { .. } => self.refused.clear(),
            _ => {}
        }
    }

    fn of_role(&mut self, node: NodeId, notice: &Notice, plan: &Plan) {
        match *notice {
            Notice::GroupMoved { group, cause, .. } => {
                use StateChangeCause::{Failover, Unknown};
                let is_manual = plan.model.groups.get(&group).is_some_and(|it| {
                    it.cold_start == ColdStart::DoNotStart
                        || (it.cold_start == ColdStart::Allowed && cause == Unknown)
                        || (it.priority == Priority::NoAutoStart
                            && matches!(cause, Unknown | Failover))
                });
                self.manual.remove(&(node, group));
                self.manual.extend(is_manual.then_some((node, group)));
            }
            Notice::GroupState {
                group,
                state: base::GroupState::Online,
            } => {
                self.manual.remove(&(node, group));
                self.without_room.remove(&group);
            }
            Notice::GroupPreempted { group, .. } => {
                self.without_room.insert(group);
            }
            Notice::EntryPointReturned {
                resource,
                result: EntryResult::Failure { code },
                ..
            } if is_out_of_resources(code) => {
                let settings = plan.model.resources.get(&resource);
                self.without_room.extend(settings.map(|it| it.group));
            }
            _ => {}
        }
    }

    fn of_resource(&mut self, at: Timestamp, node: NodeId, notice: &Notice, plan: &Plan) {
        match *notice {
            Notice::ResourceState { resource, to, .. } => {
                let known = self.failures.entry((node, resource)).or_default();
                known.enter(at, resource, to, plan);
            }
            Notice::RestartScheduled { resource, .. } | Notice::RestartsExhausted { resource } => {
                let known = self.failures.entry((node, resource)).or_default();
                known.rule = None;
                known.is_exhausted = matches!(notice, Notice::RestartsExhausted { .. });
            }
            Notice::EntryPointTimedOut { resource, .. }
            | Notice::PendingTimedOut { resource, .. }
                if self.will_hang.remove(&resource) =>
            {
                self.hung_until = at
            }
            Notice::GroupIncomplete { group } => {
                for (resource, _) in plan.model.of_group(group) {
                    let known = self.failures.entry((node, resource)).or_default();
                    if std::mem::take(&mut known.is_exhausted) {
                        known.rule = Some(given_up(at, resource, plan));
                    }
                }
            }
            Notice::NetworkName {
                resource,
                status: base::code::LOGON_FAILURE,
                ..
            } => {
                self.failures.entry((node, resource)).or_default().refusal =
                    Some(Rule::NeedsRepair);
            }
            Notice::OfProduct {
                resource,
                event:
                    ProductEvent::NotFailoverReady
                    | ProductEvent::NeedsForcedFailover
                    | ProductEvent::CopyNotReady,
            } => {
                self.failures.entry((node, resource)).or_default().refusal =
                    Some(Rule::NoReadyReplica);
            }
            _ => {}
        }
    }
}

impl Failures {
    fn enter(&mut self, at: Timestamp, resource: ResourceId, state: ResourceState, plan: &Plan) {
        let action = || Some(plan.model.resources.get(&resource)?.restart_action);
        match state {
            ResourceState::Online => *self = Self::default(),
            ResourceState::OnlinePending => {
                let is_retry = self.rule.is_some() || self.retried_at.is_some();
                *self = Self {
                    retried_at: is_retry.then_some(at),
                    ..Self::default()
                };
            }
            ResourceState::Failed if action() == Some(RestartAction::DontRestart) => {
                self.rule = Some(Rule::NoRestart);
            }
            // No restart follows the retry of a witness.
            ResourceState::Failed if plan.witness_resource == Some(resource) => {
                self.rule = self.retried_at.map(|_| given_up(at, resource, plan));
            }
            ResourceState::Failed if plan.generation.has(Feature::RepeatedRetries) => {
                self.rule = None;
            }
            ResourceState::Failed => self.rule = self.retried_at.map(|_| Rule::LastRetry),
            ResourceState::Offline | ResourceState::OfflinePending => {
                (self.rule, self.is_exhausted) = (None, false);
            }
        }
    }
}

/// Returns the rule for a resource that the cluster has given up at this time.
fn given_up(at: Timestamp, resource: ResourceId, plan: &Plan) -> Rule {
    let is_witness = plan.witness_resource == Some(resource);
    let period = match is_witness && plan.generation.has(Feature::WitnessRestartInterval) {
        true => Some(plan.defaults.witness_restart_interval),
        false => plan
            .model
            .resources
            .get(&resource)
            .and_then(|it| it.retry_period),
    };
    period.map_or(Rule::NoRestart, |it| Rule::RetryPeriod(at + it))
}
