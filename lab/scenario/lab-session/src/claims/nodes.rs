//! Evaluates claims about quorum and nodes: their states, votes and events.

use std::collections::BTreeSet;

use base::{Generation, NodeSet, NodeStanding, NodeState};
use lab_file::model::{ClusterState, NodeClaim, Selector};

use super::{Evaluator, Membership, NodeView, Observed, Truth, asked, refuted, unselected};

impl Evaluator<'_> {
    pub(super) fn cluster(&mut self, is: ClusterState, at: Option<&Selector>) -> Truth {
        let asked = asked(self.view, at)?;
        let members = |membership| self.view.members(asked, membership);
        let active = members(Membership::Active)?;
        if is == ClusterState::Quorate && !active.is_empty() {
            return Ok(());
        }
        let quorate = active.union(members(Membership::Outdated)?);
        match is {
            ClusterState::Quorate => {
                refuted("no running node belongs to a view with quorum".to_owned())
            }
            ClusterState::NotQuorate if !quorate.is_empty() => {
                refuted(format!("quorate: {}", self.names(quorate)))
            }
            ClusterState::NotQuorate => match members(Membership::Regrouping)? {
                nodes if nodes.is_empty() => Ok(()),
                nodes => refuted(format!("still in a regroup: {}", self.names(nodes))),
            },
            ClusterState::MixedVersion | ClusterState::OneVersion => {
                self.versions(quorate, is == ClusterState::MixedVersion)
            }
        }
    }

    /// Checks that the active members run several releases if `mixed` is set, or else exactly one.
    fn versions(&self, members: NodeSet, mixed: bool) -> Truth {
        let seen = members.iter().map(|node| self.view.node(node));
        let seen = seen.collect::<Observed<Vec<_>>>()?;
        let releases: BTreeSet<Generation> = seen.iter().filter_map(|it| it.version).collect();
        if !releases.is_empty() && (releases.len() > 1) == mixed {
            return Ok(());
        }
        let releases: Vec<&str> = releases.into_iter().map(Generation::label).collect();
        refuted(match releases.as_slice() {
            [] => "there is no active member".to_owned(),
            releases => format!("the members run {}", releases.join(" and ")),
        })
    }

    pub(super) fn nodes(&mut self, nodes: &Selector, is: NodeClaim) -> Truth {
        for node in self.view.select(nodes).map_err(unselected)? {
            let plan = self.view.plan();
            let name = plan.names.of_node(node);
            // A spare server has not been added to the cluster.
            let seen = plan
                .all()
                .contains(node)
                .then(|| self.view.node(node))
                .transpose()?;
            match (is, seen) {
                (NodeClaim::State(_), None) => refuted(format!("there is no node {name}")),
                (NodeClaim::State(is), Some(seen)) => check_state(&name, seen, is),
                (NodeClaim::Standing(is), seen) => {
                    check_standing(&name, seen.map(|it| it.standing).unwrap_or_default(), is)
                }
            }?;
        }
        Ok(())
    }

    pub(super) fn vote(&mut self, nodes: &Selector, has_vote: bool) -> Truth {
        let nodes = self.view.select(nodes).map_err(unselected)?;
        nodes.into_iter().try_for_each(|node| {
            let name = self.view.plan().names.of_node(node);
            match self.view.has_vote(node)? {
                votes if votes == has_vote => Ok(()),
                true => refuted(format!("{name} has a vote")),
                false => refuted(format!("{name} has no vote")),
            }
        })
    }

    pub(super) fn votes(&self, total: Option<u32>, have: Option<u32>, need: Option<u32>) -> Truth {
        let votes = self.view.votes()?;
        let fits = total.is_none_or(|it| it == votes.total)
            && have.is_none_or(|it| it == votes.have)
            && need.is_none_or(|it| it == votes.needed);
        if fits {
            return Ok(());
        }
        refuted(format!(
            "{} of {} votes, {} needed",
            votes.have, votes.total, votes.needed
        ))
    }

    pub(super) fn event(&mut self, id: u32, node: Option<&Selector>) -> Truth {
        let asked = asked(self.view, node)?;
        if self.view.has_event(id, asked)? {
            return Ok(());
        }
        refuted(format!("event {id} was not logged since the latest fault"))
    }
}

fn check_state(name: &str, seen: NodeView, is: NodeState) -> Truth {
    match (seen.absence, seen.state) {
        (None, state) | (_, state @ NodeState::Down) if state == is => Ok(()),
        (None, state) => refuted(format!("{name} is {}", state.label().to_lowercase())),
        (Some(how), NodeState::Down) => refuted(format!("{name} is {how}")),
        (Some(how), _) => refuted(format!("{name} is {how} and still counted as a member")),
    }
}

fn check_standing(name: &str, standing: NodeStanding, is: NodeStanding) -> Truth {
    if standing == is {
        return Ok(());
    }
    let (is, not) = (standing.label().to_lowercase(), is.label().to_lowercase());
    // A node that is down has the normal standing too.
    refuted(match standing == NodeStanding::default() {
        true => format!("{name} is not {not}"),
        false => format!("{name} is {is}, not {not}"),
    })
}
