//! Load balancers, as in Azure: they send the clients of an address to the node that answers on the
//! address's probe port.
//!
//! Microsoft gives 10 to 15 s more for a failover with a probe every 5 s. That is two intervals
//! after the next probe, counted from the moment when the rest of the role has started.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use base::{NodeId, ProductEvent, ResourceId, ResourceState, Timestamp};
use lab_plan::Probes;

use super::inputs::{Inputs, Update};
use super::product::{Faults, Product, Service};
use super::warm_up::WarmUps;

#[derive(Clone, Debug, Default)]
pub struct Balancers {
    probes: Arc<Probes>,
    listeners: BTreeMap<(NodeId, ResourceId), Listener>,
}

/// An address that is online on a node.
#[derive(Clone, Copy, Debug)]
struct Listener {
    /// The ProbePort that it had at its start; a change needs a restart.
    port: u16,
    state: State,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// Its role is still starting. Probes come at this interval.
    New(Duration),
    /// It gets clients from this time on.
    Probed(Timestamp),
    Reached,
    /// It needs a probe port, and has none.
    Unreachable,
}

impl Listener {
    fn awaits_probe(&self) -> bool {
        matches!(self.state, State::New(_) | State::Probed(_))
    }
}

impl Balancers {
    /// Iterates over the online addresses that need a load balancer.
    pub(super) fn addresses(&self) -> impl Iterator<Item = ResourceId> {
        self.listeners.keys().map(|(_, address)| *address)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.probes.addresses.is_empty() && self.listeners.is_empty()
    }

    /// Returns whether another address on a node listens on the probe port of a resource.
    pub(super) fn is_port_in_use(&self, node: NodeId, resource: ResourceId) -> bool {
        let port = self
            .probes
            .addresses
            .get(&resource)
            .map_or(0, |(port, _)| *port);
        let mut others = self
            .listeners
            .iter()
            .filter(|((host, address), _)| *host == node && *address != resource);
        port > 0 && others.any(|(_, it)| it.port == port)
    }

    /// Returns whether an address is online, and its load balancer has yet to find it.
    #[must_use]
    pub fn awaits_probe(&self, resource: ResourceId) -> bool {
        let mut listeners = self.listeners.iter();
        listeners.any(|(key, it)| key.1 == resource && it.awaits_probe())
    }

    /// Returns whether an address is online behind a load balancer that can never find it.
    #[must_use]
    pub fn lacks_probe_port(&self, resource: ResourceId) -> bool {
        let mut listeners = self.listeners.iter();
        listeners.any(|(key, it)| key.1 == resource && it.state == State::Unreachable)
    }

    /// Starts the wait for the probes of each address whose role has finished starting.
    pub(super) fn begin_probes(&mut self, update: &mut Update<'_>, warm_ups: &WarmUps) {
        let Inputs { plan, snapshot, .. } = update.inputs;
        for (&(node, resource), Listener { state, .. }) in &mut self.listeners {
            let (State::New(interval), Some(address)) =
                (*state, plan.model.resources.get(&resource))
            else {
                continue;
            };
            let is_starting = |(id, _)| {
                let state = snapshot(node).and_then(|it| it.running.get(&id));
                state == Some(&ResourceState::OnlinePending) || warm_ups.has(id)
            };
            if !plan.model.of_group(address.group).any(is_starting) {
                let end =
                    update.last_tick(Timestamp::ZERO, interval) + interval * Probes::INTERVALS;
                *state = State::Probed(end);
                update.has_reached(end);
                update.log(node, resource, ProductEvent::ProbeAwaited);
            }
        }
    }

    pub(super) fn set_running(&mut self, node: NodeId, resource: ResourceId, runs: bool) {
        self.listeners.remove(&(node, resource));
        if let Some(&(port, interval)) = self.probes.addresses.get(&resource).filter(|_| runs) {
            let state = match interval {
                None => State::Reached,
                Some(_) if port == 0 => State::Unreachable,
                Some(interval) => State::New(interval),
            };
            self.listeners
                .insert((node, resource), Listener { port, state });
        }
    }
}

impl Product for Balancers {
    fn update(&mut self, update: &mut Update<'_>) {
        self.probes.clone_from(&update.inputs.plan.probes);
        for (&(node, resource), Listener { state, .. }) in &mut self.listeners {
            if matches!(*state, State::Probed(at) if update.has_reached(at)) {
                *state = State::Reached;
                update.log(node, resource, ProductEvent::ProbeAnswered);
            }
        }
    }

    fn outage(&self, of: &Service<'_>, _: &Faults) -> Option<String> {
        match self.listeners.get(&(of.node, of.resource))?.state {
            State::Reached => None,
            State::Unreachable => Some(format!(
                "{} has started without a ProbePort, so the load balancer sends it no clients",
                of.name()
            )),
            State::New(_) | State::Probed(_) => Some(format!(
                "the load balancer has not found {} on {} yet (probe-interval)",
                of.name(),
                of.host()
            )),
        }
    }

    fn is_busy(&self) -> bool {
        self.listeners.values().any(Listener::awaits_probe)
    }
}
