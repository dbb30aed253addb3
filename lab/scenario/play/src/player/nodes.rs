//! Evaluates claims (the conditions in a scenario's expectations) about nodes: their states and
//! their votes.

use base::{NodeId, NodeSet, NodeStanding, NodeState};
use file::model::{NodeClaim, Selector};
use middle::settings::Settings;
use middle::settings::votes::Configuration;
use surroundings::RunState;

use super::claim::{Evaluator, Found, text};

impl Evaluator<'_> {
    pub(super) fn nodes(&mut self, nodes: &Selector, is: NodeClaim) -> Found {
        match is {
            NodeClaim::State(state) => self.node_states(nodes, state),
            NodeClaim::Standing(standing) => self.standings(nodes, standing),
        }
    }

    /// Checks the state of `nodes` according to the views of the nodes `at`.
    pub(super) fn nodes_seen(&mut self, nodes: &Selector, is: NodeClaim, at: &Selector) -> Found {
        let selected = self.session.expected_nodes(nodes).map_err(text)?;
        for by in self.session.expected_nodes(at).map_err(text)? {
            let names = &self.session.world().plan.names;
            if self.session.world().run_state(by) == RunState::Frozen {
                return Err(format!("{} is frozen", names.of_node(by)));
            }
            let Some(snapshot) = self.session.world().snapshot(by) else {
                return Err(format!("{} runs no cluster service", names.of_node(by)));
            };
            for node in &selected {
                let view = snapshot
                    .view
                    .is_some_and(|(_, members)| members.contains(*node));
                let standing = snapshot.standings.get(node).copied().unwrap_or_default();
                let own = self.node(*node).map(|seen| seen.state);
                let state = match own {
                    Some(NodeState::Joining) if *node == by => NodeState::Joining,
                    _ if !view => NodeState::Down,
                    Some(NodeState::Paused) => NodeState::Paused,
                    _ => NodeState::Up,
                };
                let (fits, found) = match is {
                    NodeClaim::State(wanted) => (state == wanted, state.label()),
                    NodeClaim::Standing(wanted) => (standing == wanted, standing.label()),
                };
                if !fits {
                    let (node, by) = (names.of_node(*node), names.of_node(by));
                    return Err(format!("{node} is {} for {by}", found.to_lowercase()));
                }
            }
        }
        Ok(())
    }

    fn standings(&mut self, nodes: &Selector, is: NodeStanding) -> Found {
        for node in self.session.expected_nodes(nodes).map_err(text)? {
            let seen = self.node(node);
            let standing = seen.map_or(NodeStanding::Normal, |seen| seen.standing);
            if standing != is {
                let name = self.session.world().plan.names.of_node(node);
                let (is, not) = (standing.label().to_lowercase(), is.label().to_lowercase());
                return Err(format!("{name} is {is}, not {not}"));
            }
        }
        Ok(())
    }

    fn node_states(&mut self, nodes: &Selector, is: NodeState) -> Found {
        for node in self.session.expected_nodes(nodes).map_err(text)? {
            let name = self.session.world().plan.names.of_node(node);
            let Some(mut seen) = self.node(node) else {
                return Err(format!("there is no node {name}"));
            };
            seen.state = self.session.observer().disputed(node).unwrap_or(seen.state);
            let runs = seen.run_state == RunState::Running;
            let fits = seen.state == is && (runs || is == NodeState::Down);
            if !fits {
                let how = match seen.run_state {
                    RunState::Running => seen.state.label().to_lowercase(),
                    RunState::Off => "off".to_owned(),
                    RunState::Stopped if self.is_booting(node) => format!(
                        "still booting, which takes {} (times.boot)",
                        file::span_text(self.session.world().plan.times.boot)
                    ),
                    RunState::Stopped => "without its cluster service".to_owned(),
                    RunState::Frozen => "frozen".to_owned(),
                };
                let counted = if runs || seen.state == NodeState::Down {
                    ""
                } else {
                    " and still counted as a member"
                };
                return Err(format!("{name} is {how}{counted}"));
            }
        }
        Ok(())
    }

    fn is_booting(&self, node: NodeId) -> bool {
        let world = self.session.world();
        world
            .machine(node)
            .and_then(|it| it.booted_at)
            .is_some_and(|at| world.now() <= at)
    }

    /// Checks whether nodes have a vote, according to the database of the newest active view.
    pub(super) fn vote(&mut self, nodes: &Selector, has_vote: bool) -> Found {
        let nodes = self.session.expected_nodes(nodes).map_err(text)?;
        let settings = Settings::read(&self.member()?.hive);
        nodes.into_iter().try_for_each(|node| {
            let name = self.session.world().plan.names.of_node(node);
            match Configuration::of(&settings)
                .tally(NodeSet::one(node), false)
                .have
                > 0
            {
                _ if !settings.nodes.contains_key(&node) => Err(format!("there is no node {name}")),
                votes if votes == has_vote => Ok(()),
                true => Err(format!("{name} has a vote")),
                false => Err(format!("{name} has no vote")),
            }
        })
    }

    /// Checks the vote count of the newest active view or, without one, of the node with most
    /// votes.
    pub(super) fn votes(&self, total: Option<u32>, have: Option<u32>, need: Option<u32>) -> Found {
        let world = self.session.world();
        let tallies = world
            .live()
            .iter()
            .filter_map(|it| world.snapshot(it)?.tally);
        let votes = self.member().ok().and_then(|it| it.tally);
        let votes = votes
            .or_else(|| tallies.max_by_key(|it| (it.have, it.total)))
            .ok_or_else(|| "no running node counts votes".to_owned())?;
        let fits = total.is_none_or(|it| it == votes.total)
            && have.is_none_or(|it| it == votes.have)
            && need.is_none_or(|it| it == votes.needed);
        if fits {
            return Ok(());
        }
        Err(format!(
            "{} of {} votes, {} needed",
            votes.have, votes.total, votes.needed
        ))
    }
}
