//! Evaluates claims (the conditions in a scenario's expectations) about shared volumes, networks
//! and adapters, as the live members report them.

use base::{DiskId, InterfaceState, NetworkId, NetworkState, NodeId, NodeSet, VolumeState};
use lab_file::model::{NicSelector, Selector, VolumeKeyword};
use middle::settings::NetworkRole;

use lab_environment::RunState;
use lab_environment::net::Station;

use super::{Inspector, member};
use crate::claims::{Emulated, Found, asked, text};

impl Inspector<'_> {
    pub(super) fn volume(
        &mut self,
        group: &str,
        resource: &str,
        nodes: Option<&Selector>,
        is: VolumeKeyword,
    ) -> Found {
        let asked = match nodes {
            Some(nodes) => asked(&mut Emulated(self.session), Some(nodes)).map_err(text)?,
            None => self.session.world().live(),
        };
        let plan = &self.session.world().plan;
        let disk: Option<DiskId> = plan.names.resource(group, resource).and_then(|id| {
            let settings = plan.model.resources.get(&id);
            settings.and_then(|settings| settings.parameters.shared_disk())
        });
        let disk = disk.ok_or_else(|| format!("{group}/{resource} is not a shared volume"))?;
        if asked.is_empty() {
            return Err("no node runs that could reach the volume".to_owned());
        }
        for node in asked.iter() {
            if self.session.world().run_state(node) == RunState::Frozen {
                return Err(format!("{} is frozen", plan.names.of_node(node)));
            }
            let snapshot = self.session.world().snapshot(node);
            let fact = snapshot.and_then(|it| it.volumes.get(&disk)).copied();
            let state = fact.unwrap_or_default().state;
            if !fits(state, is) {
                let name = plan.names.of_node(node);
                return Err(format!("{group}/{resource} is {state} on {name}"));
            }
            if state.is_usable() && self.session.world().is_stuck(node, disk) {
                let name = plan.names.of_node(node);
                return Err(format!("the I/O of {group}/{resource} is stuck on {name}"));
            }
        }
        Ok(())
    }

    pub(super) fn networks(&mut self, networks: &Selector, is: NetworkState) -> Found {
        let picked = self
            .session
            .picker()
            .networks(Some(networks))
            .map_err(text)?;
        let names = &self.session.world().plan.names;
        for network in picked {
            let state = self.network_state(network)?;
            if state != is {
                let network = names.of_network(network);
                return Err(format!("network {network} is {}", state.label()));
            }
        }
        Ok(())
    }

    pub(super) fn nics(&mut self, nics: &NicSelector, is: InterfaceState) -> Found {
        let networks = self
            .session
            .picker()
            .networks(Some(&nics.network))
            .map_err(text)?;
        let nodes: NodeSet = asked(&mut Emulated(self.session), Some(&nics.node)).map_err(text)?;
        let plan = &self.session.world().plan;
        let mut found = Err("none of these nodes has an adapter on these networks".to_owned());
        for node in nodes.iter() {
            let adapters = plan.member(node).into_iter();
            let adapters = adapters.flat_map(|member| &member.machine.adapters);
            for (network, _) in adapters.filter(|(network, _)| networks.contains(network)) {
                let state = self.nic_state(node, *network)?;
                if state != is {
                    let node = plan.names.of_node(node);
                    let network = plan.names.of_network(*network);
                    return Err(format!("{node}/{network} is {}", state.label()));
                }
                found = Ok(());
            }
        }
        found
    }

    /// Returns whether a network has the role None. Such a network carries no heartbeats, so
    /// members cannot report its state, which is derived from the lab's links instead.
    fn is_unmonitored(&self, network: NetworkId) -> bool {
        let settings = self.session.world().plan.settings.networks.get(&network);
        settings.is_some_and(|it| it.role == NetworkRole::None)
    }

    fn network_state(&self, network: NetworkId) -> Result<NetworkState, String> {
        let member = member(self.session.world())?;
        let networks = &self.session.world().networks;
        if !self.is_unmonitored(network) {
            return Ok(member
                .networks
                .get(&network)
                .copied()
                .unwrap_or(NetworkState::Up));
        }
        let members = member
            .view
            .map_or(NodeSet::EMPTY, |(_, members)| members)
            .iter();
        let attached = members.filter(|it| networks.attached(network).contains((*it).into()));
        let attached: Vec<Station> = attached.map(Station::from).collect();
        let linked = || {
            attached
                .iter()
                .filter(|it| networks.is_linked(**it, network))
        };
        let is_apart =
            |it: &Station| linked().any(|to| to != it && !networks.reaches(network, *it, *to));
        Ok(match linked().next() {
            None if attached.is_empty() => NetworkState::Unavailable,
            None => NetworkState::Down,
            Some(_) if linked().any(is_apart) => NetworkState::Partitioned,
            Some(_) => NetworkState::Up,
        })
    }

    fn nic_state(&self, node: NodeId, network: NetworkId) -> Result<InterfaceState, String> {
        let member = member(self.session.world())?;
        let world = self.session.world();
        let is_counted = member.view.is_some_and(|(_, it)| it.contains(node));
        let is_spare = !world.plan.all().contains(node);
        let is_unmonitored = self.is_unmonitored(network);
        Ok(match member.interfaces.get(&(node, network)) {
            Some(state) => *state,
            None if is_spare || (is_unmonitored && !is_counted) => InterfaceState::Unavailable,
            None if is_unmonitored && !world.networks.is_linked(node.into(), network) => {
                InterfaceState::Failed
            }
            None => InterfaceState::Up,
        })
    }
}

fn fits(state: VolumeState, word: VolumeKeyword) -> bool {
    match word {
        VolumeKeyword::Offline => state == VolumeState::Offline,
        VolumeKeyword::Direct => state == VolumeState::Direct,
        VolumeKeyword::FileSystemRedirected => state == VolumeState::FileSystemRedirected,
        VolumeKeyword::BlockRedirected => {
            matches!(
                state,
                VolumeState::BlockRedirected | VolumeState::Unattached
            )
        }
        VolumeKeyword::Paused => matches!(state, VolumeState::Paused { .. }),
        VolumeKeyword::Maintenance => state == VolumeState::Maintenance,
        VolumeKeyword::Inaccessible => state == VolumeState::Inaccessible,
        VolumeKeyword::DiskFailed => state == VolumeState::DiskFailed,
    }
}
