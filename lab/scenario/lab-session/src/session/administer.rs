//! An administrator's operations on the cluster's nodes, their machines and its quorum.

use admin_api::StartOption;
use base::{Generation, NodeId, NodeSet, NodeState, StartMode};
use lab_backend::machines;
use lab_environment::RunState;
use middle::settings::NodeSettings;
use top::api::AdminCommand;

use super::{Session, Unfit};
use crate::operation::{ServiceWait, Underway};

impl Session {
    pub(super) fn stop(&mut self, nodes: &[String]) -> Result<Underway, Unfit> {
        let mut waits = Vec::new();
        for node in self.select(nodes)? {
            waits.push(ServiceWait::end(&self.world, node));
            machines::stop(&mut self.world, node);
        }
        Ok(Underway::of_services(waits))
    }

    pub(super) fn upgrade(&mut self, nodes: &[String], release: &str) -> Result<Underway, Unfit> {
        let mut waits = Vec::new();
        let release = release.parse::<Generation>();
        let release = release.map_err(|why| Unfit::Unplanned(why.to_string()))?;
        for node in self.select(nodes)? {
            if self.world.run_state(node) == RunState::Off {
                return Err(Unfit::NoPower(self.world.plan.names.of_node(node)));
            }
            waits.push(ServiceWait::reboot(&self.world, node));
            machines::install(&mut self.world, node, release);
        }
        Ok(Underway::of_services(waits))
    }

    /// Starts the cluster service of nodes that are not active members.
    pub(super) fn start(
        &mut self,
        nodes: &[NodeId],
        option: StartOption,
    ) -> Result<Underway, Unfit> {
        let name = |node| self.world.plan.names.of_node(node);
        for node in nodes {
            if self.world.run_state(*node) == RunState::Off {
                return Err(Unfit::NoPower(name(*node)));
            }
            let snapshot = self.world.snapshot(*node);
            if snapshot.is_some_and(|it| it.state != NodeState::Joining) {
                return Err(Unfit::UpAlready(name(*node)));
            }
        }
        let listed: NodeSet = nodes.iter().copied().collect();
        if option == StartOption::ForceQuorum {
            self.forced = self.forced.union(listed);
        }
        let start = match option {
            StartOption::Plain => StartMode::Normal,
            StartOption::ForceQuorum => StartMode::ForceQuorum { nodes: listed },
            StartOption::PreventQuorum => StartMode::PreventQuorum,
            StartOption::ClearQuarantine => StartMode::ClearQuarantine,
            StartOption::FixQuorum => StartMode::FixQuorum,
            StartOption::NoQuorumLogging => StartMode::NoQuorumLogging,
            StartOption::ResetQuorumLog => StartMode::ResetQuorumLog,
            StartOption::NoEventReplication => StartMode::NoEventReplication,
        };
        let mut waits = Vec::new();
        for &node in nodes {
            let prevented = start == StartMode::Normal && self.needs_prevent_quorum(node);
            let start = if prevented {
                StartMode::PreventQuorum
            } else {
                start
            };
            waits.push(ServiceWait::start_with(&self.world, node, start));
            machines::start_with(&mut self.world, node, start);
        }
        Ok(Underway::of_services(waits))
    }

    /// Returns the nodes that an administrator has started with ForceQuorum.
    pub fn forced_nodes(&self) -> NodeSet {
        self.forced
    }

    /// Returns whether the cluster database requires a node to be started so that it can join a
    /// cluster but not form one (NeedsPreventQuorum; reference section 4.3).
    fn needs_prevent_quorum(&self, node: NodeId) -> bool {
        let key = NodeSettings::key(node);
        let live = self.world.live();
        let active = live.iter().filter_map(|it| self.world.snapshot(it));
        let mut active = active.filter(|it| it.ready);
        active.any(|it| it.hive.dword(&key, "NeedsPreventQuorum") == Some(1))
    }

    /// Returns the commands that add these nodes, configured as in the lab file.
    pub(super) fn additions(&mut self, nodes: &[String]) -> Result<Vec<AdminCommand>, Unfit> {
        let nodes = self.select(nodes)?;
        let command = |node| self.world.addition(node);
        Ok(nodes.into_iter().filter_map(command).collect())
    }
}
