//! Injects faults into the backend, and heals them.
//!
//! A fault is in force in full or not at all. Each is healed once: at its time, when its
//! replacement is set, or with all the others.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NodeId, ResourceId, Timestamp};
use lab_backend::backend::{Backend, Unable};
use lab_backend::faults;
use lab_environment::net::{Rule, Station};
use lab_environment::script::{Behaviour, Scope};
use lab_environment::{Fault, FaultId, MachineFault};

use super::fault::Effect;

/// The faults that have not been healed.
#[derive(Clone, Debug, Default)]
pub(super) struct FaultsInForce {
    open: Vec<Open>,
    /// The behaviour that was last set for each resource.
    health: BTreeMap<ResourceId, FaultId>,
    /// The failures of the nodes' local disks.
    own_disks: BTreeMap<NodeId, FaultId>,
}

#[derive(Clone, Debug)]
struct Open {
    id: FaultId,
    heals_at: Option<Timestamp>,
}

impl FaultsInForce {
    /// Injects the effects of one fault. If the backend refuses one, it undoes the others.
    pub(super) fn inject(
        &mut self,
        world: &mut dyn Backend,
        effects: Vec<Effect>,
        heal_after: Option<Duration>,
    ) -> Result<(), Unable> {
        let id = faults::next_id(world);
        for effect in effects {
            self.apply(world, id, effect)
                .inspect_err(|_| faults::heal(world, id))?;
        }
        let heals_at = heal_after.map(|after| world.now() + after);
        self.open.push(Open { id, heals_at });
        Ok(())
    }

    /// Applies one effect of the fault `id`. Unless [`Self::inject`] calls this, it never heals.
    pub(super) fn apply(
        &mut self,
        world: &mut dyn Backend,
        id: FaultId,
        effect: Effect,
    ) -> Result<(), Unable> {
        match effect {
            Effect::Fault(fault) => return faults::inject(world, id, fault),
            Effect::Rules(rules) => faults::add_network_rules(world, id, &rules),
            Effect::PowerOn(node) => faults::switch_on(world, node),
            Effect::Lift(rules) => faults::lift_network_rules(world, &rules),
            Effect::Other(station, fault) => self.break_other(world, id, station, fault),
            Effect::Nothing(..) => {}
        }
        Ok(())
    }

    /// Injects a fault into a machine that is not a cluster node. Such a machine shuts down at
    /// once, and takes as long to boot as a node.
    fn break_other(
        &mut self,
        world: &mut dyn Backend,
        id: FaultId,
        at: Station,
        fault: Option<MachineFault>,
    ) {
        // The lab keeps the power of such a machine as rules of its networks.
        let off = Rule::Off(at);
        let paused = Rule::Paused(at);
        let is_off = world.networks.has(off);
        if matches!(fault, Some(MachineFault::Reboot | MachineFault::ShutDown)) {
            world.shut_down(at.0.into());
        }
        match fault {
            None => return faults::lift_network_rules(world, &[off]),
            Some(MachineFault::PowerOff | MachineFault::ShutDown) => {
                faults::add_network_rules(world, id, &[off]);
            }
            Some(_) if is_off => return,
            Some(MachineFault::Freeze) => {
                return faults::add_network_rules(world, id, &[paused]);
            }
            Some(_) => {
                let id = faults::next_id(world);
                faults::add_network_rules(world, id, &[off]);
                let heals_at = Some(world.now() + world.plan.times.boot);
                self.open.push(Open { id, heals_at });
            }
        }
        if world.networks.has(paused) {
            faults::lift_network_rules(world, &[paused]);
        }
    }

    /// Sets a resource's behaviour, replacing the one that was set before.
    pub(super) fn set_behaviour(
        &mut self,
        world: &mut dyn Backend,
        resource: ResourceId,
        behaviour: Behaviour,
        scope: Scope,
    ) -> Result<(), Unable> {
        if let Some(before) = self.health.remove(&resource) {
            faults::heal(world, before);
        }
        let id = faults::next_id(world);
        let fault = Fault::Resource(resource, behaviour, scope);
        faults::inject(world, id, fault)?;
        self.health.insert(resource, id);
        Ok(())
    }

    pub(super) fn set_own_disk(
        &mut self,
        world: &mut dyn Backend,
        node: NodeId,
        fails: bool,
    ) -> Result<(), Unable> {
        if let Some(fault) = self.own_disks.remove(&node) {
            faults::heal(world, fault);
        }
        if fails {
            let id = faults::next_id(world);
            let fault = Fault::Machine(node, MachineFault::DiskFails);
            faults::inject(world, id, fault)?;
            self.own_disks.insert(node, id);
        }
        Ok(())
    }

    /// Returns the times at which faults heal by themselves.
    pub(super) fn healing_times(&self) -> impl Iterator<Item = Timestamp> {
        self.open.iter().filter_map(|it| it.heals_at)
    }

    pub(super) fn heal_all(&mut self, world: &mut dyn Backend) {
        for open in std::mem::take(&mut self.open) {
            faults::heal(world, open.id);
        }
        let unnamed = std::mem::take(&mut self.health).into_values();
        let unnamed = unnamed.chain(std::mem::take(&mut self.own_disks).into_values());
        for id in unnamed {
            faults::heal(world, id);
        }
    }

    pub(super) fn heal_due(&mut self, world: &mut dyn Backend) {
        let now = world.now();
        let due = |open: &Open| open.heals_at.is_some_and(|at| at <= now);
        let (due, open) = std::mem::take(&mut self.open).into_iter().partition(due);
        self.open = open;
        for open in due {
            faults::heal(world, open.id);
        }
    }
}
