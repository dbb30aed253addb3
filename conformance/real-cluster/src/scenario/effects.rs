//! The effects that the *job* (the commands) of a step of a failover test must have, and their
//! checks against the latest polls of the real cluster.

use base::{GroupId, NodeSet, Timestamp};
use lab_file::model::Selector;
use lab_session::claims::{Mismatch, Observed, Truth};

use super::RealTarget;
use crate::look::{Held, Look};
use crate::states::{AdapterState, NodeStatus, State};

#[derive(Debug, Clone)]
pub(super) enum Effect {
    /// The role is on one of these nodes, and has not failed there.
    Arrived(GroupId, NodeSet),
    /// The role, or its resource of this name, is online or offline.
    Switched(GroupId, Option<String>, bool),
    /// The cluster has noticed a failure of this resource.
    Failure(GroupId, String),
    Paused(NodeSet, bool),
    /// No role runs on these nodes.
    Drained(NodeSet),
    /// These nodes are no members; some faults let them return by themselves.
    Gone {
        nodes: NodeSet,
        returns: bool,
    },
    /// One of these nodes is no member.
    Split(NodeSet),
    Back(NodeSet),
    /// An adapter of these nodes on these networks is not up.
    Unplugged(NodeSet, Selector),
    WitnessLost,
    /// This effect is over.
    Over(Box<Self>),
}

impl Effect {
    /// Returns the effect of repairing this fault.
    pub(super) fn reversed(&self) -> Option<Self> {
        match self {
            Self::Gone { nodes, .. } | Self::Split(nodes) => Some(Self::Back(*nodes)),
            Self::Unplugged(..) => Some(Self::Over(Box::new(self.clone()))),
            _ => None,
        }
    }

    /// Returns whether this is a fault that has to be undone.
    pub(super) fn lasts(&self) -> bool {
        matches!(
            self,
            Self::Gone { returns: false, .. }
                | Self::Split(_)
                | Self::Unplugged(..)
                | Self::WitnessLost
                | Self::Paused(_, true)
        )
    }

    /// Returns whether this is the outcome of a request, which is read once the cluster is at rest.
    pub(super) fn is_outcome(&self) -> bool {
        matches!(
            self,
            Self::Arrived(..) | Self::Switched(..) | Self::Paused(..) | Self::Drained(_)
        )
    }
}

fn unless(is_wrong: bool, found: impl FnOnce() -> String) -> Truth {
    if is_wrong {
        Err(Mismatch::False(found()))
    } else {
        Ok(())
    }
}

impl RealTarget<'_> {
    /// Checks an effect of a job that began at `since`.
    pub(super) fn shows(&self, effect: &Effect, since: Timestamp) -> Truth {
        let binding = self.binding;
        let none = Look::default();
        let look = self.sight_for(effect)?.unwrap_or(&none);
        let names = &binding.plan.names;
        let members = binding.view(look);
        let all_but = |wrong: NodeSet, what: &str| {
            unless(!wrong.is_empty(), || {
                format!("{} {what}", names.of_nodes(wrong))
            })
        };
        match effect {
            Effect::Arrived(id, nodes) => self.has_arrived(look, *id, *nodes),
            Effect::Switched(id, resource, on) => {
                self.is_switched(look, *id, resource.as_ref(), *on)
            }
            Effect::Failure(id, resource) => self.has_failed(*id, resource, since),
            Effect::Paused(nodes, is_paused) => {
                let state = if *is_paused {
                    NodeStatus::Paused
                } else {
                    NodeStatus::Up
                };
                let right = look
                    .nodes
                    .iter()
                    .filter(|it| it.state == state)
                    .filter_map(|it| binding.node(&it.name));
                all_but(
                    nodes.difference(right.collect()),
                    &format!("is not {state}"),
                )
            }
            Effect::Drained(nodes) => self.is_drained(look, *nodes),
            Effect::Gone { nodes, .. } => all_but(nodes.intersection(members), "is still a member"),
            Effect::Split(nodes) => unless(nodes.difference(members).is_empty(), || {
                "all nodes are still members".to_owned()
            }),
            Effect::Back(nodes) => all_but(
                nodes.difference(
                    members.intersection(
                        self.polls
                            .members()
                            .filter_map(|(_, look)| binding.node(&look.host))
                            .collect(),
                    ),
                ),
                "has not joined",
            ),
            Effect::Unplugged(nodes, networks) => unless(
                nodes.difference(members).is_empty()
                    && self
                        .adapters(*nodes, networks)
                        .all(|it| it.state == AdapterState::Up),
                || "the adapter is still up".to_owned(),
            ),
            Effect::WitnessLost => unless(
                look.witness
                    .as_ref()
                    .is_some_and(|it| it.state == State::Online),
                || "the witness is still online".to_owned(),
            ),
            Effect::Over(effect) => match self.shows(effect, since) {
                Err(Mismatch::False(_)) => Ok(()),
                shown => shown.and(unless(true, || "the fault still shows".to_owned())),
            },
        }
    }

    /// Answers like [`Self::sight`]. That nodes have left also shows if all others answer without
    /// quorum.
    fn sight_for(&self, effect: &Effect) -> Observed<Option<&Look>> {
        match effect {
            Effect::Gone { nodes, .. }
                if !self
                    .binding
                    .plan
                    .all()
                    .is_subset(nodes.union(self.planned.gone)) =>
            {
                self.sight_without(nodes.union(self.planned.gone))
            }
            _ => self.sight(),
        }
    }

    fn has_failed(&self, id: GroupId, resource: &str, since: Timestamp) -> Truth {
        let is_logged = self
            .events
            .iter()
            .any(|it| it.at >= since && it.logged.text.contains(resource));
        let has_changed = self
            .seen
            .states
            .iter()
            .any(|it| it.at > since && it.role == id);
        unless(!is_logged && !has_changed, || {
            format!("the cluster has noticed no failure of {resource}")
        })
    }

    fn role<'l>(&self, look: &'l Look, id: GroupId) -> Observed<&'l Held> {
        self.binding
            .group(look, id)
            .ok_or_else(|| Mismatch::False("the cluster has no quorum".to_owned()))
    }

    fn has_arrived(&self, look: &Look, id: GroupId, nodes: NodeSet) -> Truth {
        let it = self.role(look, id)?;
        let is_there = self
            .binding
            .node(&it.by)
            .is_some_and(|it| nodes.contains(it));
        let has_failed = it.state == State::Failed
            || look
                .resources
                .iter()
                .any(|own| own.by == it.name && own.state == State::Failed);
        // A role that ran before has not arrived while it is still starting, or has stopped.
        let is_down = self.binding.was_serving(id)
            && !self.progress.stopped.contains(&id)
            && !it.state.runs();
        unless(!is_there || has_failed || is_down, || {
            format!(
                "{} did not come online on {}; it is {}",
                it.name,
                self.binding.plan.names.of_nodes(nodes),
                it.whereabouts()
            )
        })
    }

    fn is_switched(&self, look: &Look, id: GroupId, resource: Option<&String>, on: bool) -> Truth {
        let role = self.role(look, id)?;
        let it = look
            .resources
            .iter()
            .find(|it| it.by == role.name && Some(&it.name) == resource)
            .unwrap_or(role);
        unless(
            it.state != if on { State::Online } else { State::Offline },
            || format!("{} is {} on {}", it.name, it.state, role.by),
        )
    }

    fn is_drained(&self, look: &Look, nodes: NodeSet) -> Truth {
        let mut roles = self
            .binding
            .roles
            .keys()
            .filter_map(|it| self.binding.group(look, *it));
        let left = roles.find(|it| {
            it.state.runs()
                && self
                    .binding
                    .node(&it.by)
                    .is_some_and(|it| nodes.contains(it))
        });
        left.map_or(Ok(()), |it| {
            Err(Mismatch::False(format!(
                "{} is still on {}",
                it.name, it.by
            )))
        })
    }
}
