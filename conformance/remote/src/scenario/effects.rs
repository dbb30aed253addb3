//! What the polls must show after a step.

use base::{GroupId, NodeSet, Timestamp};
use file::model::Selector;

use super::RealTarget;
use crate::look::{Held, Look};

/// An effect of a job.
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

fn unless(is_wrong: bool, found: impl FnOnce() -> String) -> Result<(), String> {
    if is_wrong { Err(found()) } else { Ok(()) }
}

impl RealTarget<'_> {
    /// Checks an effect of a job that began at `since`; an error says what was found instead.
    pub(super) fn shows(&self, effect: &Effect, since: Timestamp) -> Result<(), String> {
        let (binding, none) = (self.binding, Look::default());
        let (look, names) = (self.polls.cluster().unwrap_or(&none), &binding.plan.names);
        let members: NodeSet = look
            .view()
            .filter_map(|it| binding.node(&it.name))
            .collect();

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
            Effect::Failure(id, resource) => {
                let is_logged = self
                    .events
                    .iter()
                    .any(|(at, _, it)| *at >= since && it.text.contains(resource));
                unless(
                    !is_logged && !self.states.iter().any(|it| it.at > since && it.role == *id),
                    || format!("the cluster has noticed no failure of {resource}"),
                )
            }
            Effect::Paused(nodes, is_paused) => {
                let state = if *is_paused { "Paused" } else { "Up" };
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
                    members.intersection(self.polls.members().map(|it| it.0).collect()),
                ),
                "has not joined",
            ),
            Effect::Unplugged(nodes, networks) => unless(
                nodes.difference(members).is_empty()
                    && self.adapters(*nodes, networks).all(|it| it.state == "Up"),
                || "the adapter is still up".to_owned(),
            ),
            Effect::WitnessLost => unless(
                look.witness.as_ref().is_some_and(|it| it.state == "Online"),
                || "the witness is still online".to_owned(),
            ),
            Effect::Over(effect) => unless(self.shows(effect, since).is_ok(), || {
                "the fault still shows".to_owned()
            }),
        }
    }

    fn role<'l>(&self, look: &'l Look, id: GroupId) -> Result<&'l Held, String> {
        self.binding
            .group(look, id)
            .ok_or_else(|| "the cluster has no quorum".to_owned())
    }

    fn has_arrived(&self, look: &Look, id: GroupId, nodes: NodeSet) -> Result<(), String> {
        let it = self.role(look, id)?;
        let is_there = self
            .binding
            .node(&it.by)
            .is_some_and(|it| nodes.contains(it));
        let has_failed = it.state == "Failed"
            || look
                .resources
                .iter()
                .any(|own| own.by == it.name && own.state == "Failed");
        unless(!is_there || has_failed, || {
            format!(
                "{} did not come online on {}; it is {} on {}",
                it.name,
                self.binding.plan.names.of_nodes(nodes),
                it.state,
                it.by
            )
        })
    }

    fn is_switched(
        &self,
        look: &Look,
        id: GroupId,
        resource: Option<&String>,
        on: bool,
    ) -> Result<(), String> {
        let role = self.role(look, id)?;
        let it = look
            .resources
            .iter()
            .find(|it| it.by == role.name && Some(&it.name) == resource)
            .unwrap_or(role);
        unless(it.state != if on { "Online" } else { "Offline" }, || {
            format!("{} is {} on {}", it.name, it.state, role.by)
        })
    }

    fn is_drained(&self, look: &Look, nodes: NodeSet) -> Result<(), String> {
        let mut roles = self
            .binding
            .roles
            .keys()
            .filter_map(|it| self.binding.group(look, *it));
        let left = roles.find(|it| {
            it.state.ends_with("Online")
                && self
                    .binding
                    .node(&it.by)
                    .is_some_and(|it| nodes.contains(it))
        });
        left.map_or(Ok(()), |it| {
            Err(format!("{} is still on {}", it.name, it.by))
        })
    }
}
