//! What an operation needs of its target's machine, which the cluster cannot see.

use base::{NodeId, code};
use lab_backend::machines;
use lab_backend::observation::authority;
use lab_environment::RunState;
use middle::settings::Settings;
use top::api::AdminCommand;

use super::{Session, Unfit};
use crate::operation::{ServiceWait, Underway};

impl Session {
    /// Sends commands to the member `at`, unless the target of one of them cannot do its part.
    pub(super) fn begin(&mut self, at: NodeId, commands: Vec<AdminCommand>) -> Underway {
        if let Some((code, reason)) = commands.iter().find_map(|it| self.obstacle(it)) {
            return Underway::refused(code, reason);
        }
        for command in &commands {
            if let AdminCommand::EvictNode { node } = *command
                && self.is_configured(node)
            {
                let is_reached = node == at
                    || (self.world.awake().contains(node)
                        && self.world.networks.exchange(at.into(), node.into()));
                match is_reached {
                    true => self.uncleared.remove(node),
                    false => self.uncleared.insert(node),
                }
            }
        }
        Underway::begin(&mut self.world, at, commands)
    }

    /// Stops the cluster service of evicted nodes, and lets them be added again. Clearing all
    /// servers of a stopped cluster at once destroys it: they lose its database.
    pub(super) fn clear(&mut self, nodes: &[String]) -> Result<Underway, Unfit> {
        let nodes = self.select(nodes)?;
        for &node in &nodes {
            let name = self.world.plan.names.of_node(node);
            if self.world.run_state(node) == RunState::Off {
                return Ok(Underway::refused(
                    code::NODE_DOWN,
                    Unfit::NoPower(name).to_string(),
                ));
            }
            if self.is_configured(node) {
                let reason = format!("{name} is a node of the cluster; evict it first");
                return Ok(Underway::refused(code::NODE_ALREADY_MEMBER, reason));
            }
        }
        let destroys = self
            .world
            .plan
            .all()
            .iter()
            .all(|it| nodes.contains(&it) && self.world.run_state(it) == RunState::Stopped);
        let waits = nodes.into_iter().map(|node| {
            let wait = ServiceWait::end(&self.world, node);
            self.uncleared.remove(node);
            machines::stop(&mut self.world, node);
            if destroys {
                machines::clear(&mut self.world, node);
            }
            wait
        });
        Ok(Underway::of_services(waits.collect()))
    }

    /// Returns the error number and the reason if a command's target cannot carry it out.
    fn obstacle(&self, command: &AdminCommand) -> Option<(u32, String)> {
        let name = |node| self.world.plan.names.of_node(node);
        match *command {
            AdminCommand::ResumeReplica { resource, node }
                if !self.world.awake().contains(node)
                    || self.world.outside.products().is_sql_silent(node, resource) =>
            {
                Some((
                    code::NODE_DOWN,
                    format!("SQL Server on {} does not answer", name(node)),
                ))
            }
            AdminCommand::AddNode { node, .. }
                if self.uncleared.contains(node) && !self.is_configured(node) =>
            {
                let why = "was evicted while it was down; clear it first (Clear-ClusterNode)";
                Some((code::NODE_ALREADY_MEMBER, format!("{} {why}", name(node))))
            }
            _ => None,
        }
    }

    /// Returns whether the members have this node in their configuration.
    fn is_configured(&self, node: NodeId) -> bool {
        authority(&self.world).is_some_and(|it| Settings::read(&it.hive).nodes.contains_key(&node))
    }
}
