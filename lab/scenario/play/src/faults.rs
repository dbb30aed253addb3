//! Faults, made and healed by number: one set of rules for every backend.
//!
//! What a fault comes to, how long it lasts and what repairs it is decided here. How a machine, a
//! disk or a resource is made to fail is up to the hands of [`Breakable`].

mod contents;

use std::mem::discriminant;
use std::sync::Arc;

use base::{DiskId, NodeId, NodeSet, PaxosTag, ResourceId, Timestamp};
use middle::database::Hive;
use middle::settings::Witness;
use surroundings::contents::Corruption;
use surroundings::names::Clocks;
use surroundings::outside::Outside;
use surroundings::script::Behaviour;
use surroundings::share::Shares;
use surroundings::{Fault, FaultId, MachineFault, net, storage};
use top::rcm::ResourceParameters;
use top::restype::Runner;

use crate::log::WorldEvent;
use crate::machines::Machines;
use crate::stage::Unable;

/// A cluster database as a member had it, with its version.
pub type Backup = (PaxosTag, Arc<Hive>);

/// The faults that are in force, as far as healing them takes more than their number.
#[derive(Clone, Debug, Default)]
pub struct Standing {
    made: u64,
    machines: Vec<(FaultId, MachineFault, NodeId)>,
    /// Faults of disks and shares that end when their resource is started again.
    until_restart: Vec<(FaultId, ResourceId)>,
    /// What faults have overwritten on disks.
    corruptions: Vec<(FaultId, DiskId, Corruption)>,
    /// The newest cluster database before one was damaged.
    pub backup: Option<Backup>,
    /// When the products are woken next.
    pub(crate) products_wake_at: Option<Timestamp>,
}

impl Standing {
    /// A number for a fault that is about to be made.
    pub fn number(&mut self) -> FaultId {
        self.made += 1;
        FaultId(self.made)
    }

    /// Takes out what a fault did to machines.
    fn heal_machines(&mut self, id: FaultId) -> Vec<(MachineFault, NodeId)> {
        let all = std::mem::take(&mut self.machines).into_iter();
        let (healed, kept): (Vec<_>, Vec<_>) = all.partition(|it| it.0 == id);
        self.machines = kept;
        healed.into_iter().map(|it| (it.1, it.2)).collect()
    }

    fn repair(&mut self, resource: ResourceId) -> Vec<FaultId> {
        let all = std::mem::take(&mut self.until_restart).into_iter();
        let (repaired, kept): (Vec<_>, Vec<_>) = all.partition(|it| it.1 == resource);
        self.until_restart = kept;
        repaired.into_iter().map(|it| it.0).collect()
    }
}

/// A backend whose parts can be broken.
pub trait Breakable: Machines {
    /// The faults that are in force.
    fn standing(&mut self) -> &mut Standing;
    /// What resources have put into the world.
    fn outside_mut(&mut self) -> &mut Outside;
    /// The servers of file share and cloud witnesses.
    fn shares_mut(&mut self) -> &mut Shares;
    /// What clocks show that are right.
    fn clocks(&self) -> Clocks;

    /// Networks fail like this.
    fn break_networks(&mut self, id: FaultId, rules: Vec<net::Rule>);
    /// Disks fail like this.
    fn break_disk(&mut self, id: FaultId, rule: storage::Rule);
    /// What a fault did to disks is over.
    fn heal_disks(&mut self, id: FaultId);
    /// Bytes of a disk change behind everybody's back.
    ///
    /// # Errors
    /// The backend cannot get at the disk.
    fn write_disk(&mut self, disk: DiskId, offset: u64, bytes: &[u8]) -> Result<(), Unable>;
    /// What a fault did to networks, disks and resources is over.
    fn heal_parts(&mut self, id: FaultId);
    /// A resource does this instead of behaving.
    ///
    /// # Errors
    /// The backend has no way to make it.
    fn script(&mut self, id: FaultId, of: ResourceId, to: Behaviour) -> Result<(), Unable>;
    /// A resource does this where it runs, until it is started again.
    fn break_once(&mut self, resource: ResourceId, behaviour: Behaviour);
    /// Hosts, own disk, database or clock of a machine fail, or with `on` unset no longer do.
    ///
    /// # Errors
    /// The backend has no way to make it.
    fn break_inside(&mut self, node: NodeId, what: MachineFault, on: bool) -> Result<(), Unable>;
    /// Something happens that is over at once: a reservation, the power of an array, a share, or
    /// what a health check looks at.
    ///
    /// # Errors
    /// The backend has no way to make it.
    fn strike(&mut self, fault: Fault) -> Result<(), Unable>;

    /// Makes a fault.
    ///
    /// # Errors
    /// The backend has no way to make it.
    fn break_it(&mut self, id: FaultId, fault: Fault) -> Result<(), Unable> {
        self.say(WorldEvent::Fault(id, fault));
        match fault {
            Fault::Machine(node, fault) => self.break_machine(id, node, fault)?,
            Fault::Network(rule) => self.break_networks(id, vec![rule]),
            Fault::Storage(rule) => self.break_disk(id, rule),
            Fault::Resource(resource, behaviour) => self.break_resource(id, resource, behaviour)?,
            Fault::BreakOnce(resource) => self.until_restart(id, resource, Behaviour::BROKEN)?,
            Fault::HangOnce(resource) => self.until_restart(id, resource, Behaviour::Hung)?,
            Fault::WitnessUnreachable(from) => self.cut_witness(id, from),
            Fault::Directory(fault) => {
                let clocks = self.clocks();
                self.outside_mut().names_mut().add_fault(id, fault, clocks);
            }
            Fault::Product(fault) => self.outside_mut().products_mut().add_fault(id, fault),
            Fault::VolumeCorrupted(disk) => contents::mark_corrupt(self, disk)?,
            Fault::RootCorrupted(disk) => contents::corrupt_root(self, id, disk)?,
            Fault::FirstFileCorrupted(share, disk) => {
                contents::corrupt_first_file(self, id, share, disk)?;
            }
            Fault::Preempt(..)
            | Fault::ClearReservations(_)
            | Fault::ArrayPower(_)
            | Fault::ShareRemoved(_)
            | Fault::Lost(..) => self.strike(fault)?,
        }
        Ok(())
    }

    /// Makes many network faults of one number at once.
    fn break_all(&mut self, id: FaultId, rules: Vec<net::Rule>) {
        for rule in &rules {
            self.say(WorldEvent::Fault(id, Fault::Network(*rule)));
        }
        self.break_networks(id, rules);
    }

    /// Takes everything away that faults of this number did.
    fn heal_it(&mut self, id: FaultId) {
        self.say(WorldEvent::Healed(id));
        let clocks = self.clocks();
        self.outside_mut().names_mut().heal(id, clocks);
        self.outside_mut().products_mut().heal(id);
        self.heal_parts(id);
        let restored = contents::restore(self, id);
        self.admit(restored);
        self.shares_mut().heal(id);
        self.surroundings_changed();
        for (fault, node) in self.standing().heal_machines(id) {
            let healed = self.heal_machine(node, fault);
            self.admit(healed);
        }
    }

    /// Says in the lab's own log what did not work.
    fn admit(&mut self, done: Result<(), Unable>) {
        if let Err(why) = done {
            self.say(WorldEvent::Step(why.to_string()));
        }
    }

    /// Something goes wrong with a member's machine.
    ///
    /// # Errors
    /// The backend has no way to make it.
    fn break_machine(
        &mut self,
        id: FaultId,
        node: NodeId,
        fault: MachineFault,
    ) -> Result<(), Unable> {
        match fault {
            MachineFault::PowerOff => self.power_off(node),
            MachineFault::Crash => self.crash(node),
            MachineFault::Freeze => self.freeze(node)?,
            MachineFault::Reboot => self.reboot(node),
            MachineFault::ShutDown => self.shut_down(node),
            MachineFault::StopService => self.stop(node),
            MachineFault::KillService => self.kill_service(node),
            MachineFault::ServiceHangs => self.hang(node)?,
            MachineFault::DatabaseDamaged(_) => {
                self.back_up();
                if let Some(machine) = self.machine_mut(node) {
                    machine.restores = false;
                }
                self.break_inside(node, fault, true)?;
            }
            MachineFault::KillMonitors
            | MachineFault::DiskFails
            | MachineFault::ClockRuns(_)
            | MachineFault::ClockJumps(_) => self.break_inside(node, fault, true)?,
        }
        self.standing().machines.push((id, fault, node));
        Ok(())
    }

    /// Ends the faults that keep one machine off, though they hit other machines as well.
    fn end_power_faults(&mut self, node: NodeId) {
        let faults = &mut self.standing().machines;
        faults.retain(|(_, fault, of)| *of != node || !keeps_off(*fault));
        self.power_on(node);
    }

    /// A fault of a machine is over, unless another one does the same.
    ///
    /// # Errors
    /// The backend has no way to end it.
    fn heal_machine(&mut self, node: NodeId, fault: MachineFault) -> Result<(), Unable> {
        let is_alike = |other| other == fault || (keeps_off(other) && keeps_off(fault));
        let still = |it: &(FaultId, MachineFault, NodeId)| is_alike(it.1) && it.2 == node;
        if self.standing().machines.iter().any(still) {
            return Ok(());
        }
        match fault {
            MachineFault::PowerOff | MachineFault::ShutDown => self.power_on(node),
            // A watchdog or a reboot may have ended this one, and the other kind begun since.
            MachineFault::Freeze | MachineFault::ServiceHangs => {
                let is_hung = self.machine(node).is_some_and(|it| it.hung);
                if is_hung == (fault == MachineFault::ServiceHangs) {
                    self.thaw(node)?;
                }
            }
            MachineFault::StopService => self.start(node),
            MachineFault::DiskFails | MachineFault::ClockRuns(_) | MachineFault::ClockJumps(_) => {
                self.break_inside(node, fault, false)?;
                let is_same_kind =
                    |other: &MachineFault| discriminant(other) == discriminant(&fault);
                let mut standing = self.standing().machines.iter().rev();
                if let Some((_, other, _)) = standing
                    .find(|it| it.2 == node && is_same_kind(&it.1))
                    .copied()
                {
                    self.break_inside(node, other, true)?;
                }
            }
            MachineFault::DatabaseDamaged(_) => {
                if let Some(machine) = self.machine_mut(node) {
                    machine.restores = true;
                }
                // One that runs reads it at its next start, and then it is restored.
                self.restore(node);
            }
            MachineFault::Crash
            | MachineFault::Reboot
            | MachineFault::KillService
            | MachineFault::KillMonitors => {}
        }
        Ok(())
    }

    /// Faults of disks become faults of their units, those of the share cut it off; everything
    /// else is scripted at the hosts.
    ///
    /// # Errors
    /// The backend has no way to make it.
    fn break_resource(
        &mut self,
        id: FaultId,
        resource: ResourceId,
        behaviour: Behaviour,
    ) -> Result<(), Unable> {
        match (self.disk_of(resource), behaviour) {
            (Some(disk), Behaviour::Hung) => self.break_disk(id, storage::Rule::Silent(disk)),
            (Some(disk), Behaviour::Slow(by)) => self.break_disk(id, storage::Rule::Slow(disk, by)),
            (Some(disk), _) => self.break_disk(id, storage::Rule::Broken(disk)),
            (None, _) if self.is_share(resource) => self.cut_witness(id, self.plan().all()),
            (None, _) => self.script(id, resource, behaviour)?,
        }
        Ok(())
    }

    /// A resource fails until its restart. A disk or a share has no host, so its restart is what
    /// the node says.
    ///
    /// # Errors
    /// The backend has no way to make it.
    fn until_restart(
        &mut self,
        id: FaultId,
        resource: ResourceId,
        behaviour: Behaviour,
    ) -> Result<(), Unable> {
        if self.disk_of(resource).is_some() || self.is_share(resource) {
            self.standing().until_restart.push((id, resource));
            return self.break_resource(id, resource, behaviour);
        }
        self.break_once(resource, behaviour);
        Ok(())
    }

    /// A resource is started again, which repairs what was broken only once.
    fn repair(&mut self, resource: ResourceId) {
        for fault in self.standing().repair(resource) {
            self.heal_disks(fault);
            self.shares_mut().heal(fault);
            self.surroundings_changed();
        }
    }

    /// These nodes do not reach the witness.
    fn cut_witness(&mut self, id: FaultId, from: NodeSet) {
        let endpoint = self.plan().settings.witness_endpoint;
        match self.plan().settings.witness {
            Witness::Disk(disk) => self.break_disk(id, storage::Rule::UnitUnreachable(disk, from)),
            _ => self.shares_mut().cut_off(id, endpoint, from),
        }
        self.surroundings_changed();
    }

    /// The disk that a resource stands for.
    fn disk_of(&self, resource: ResourceId) -> Option<DiskId> {
        match self.plan().model.resources.get(&resource)?.parameters {
            ResourceParameters::PhysicalDisk { disk, .. } => Some(disk),
            _ => None,
        }
    }

    /// Whether a resource is the witness share.
    fn is_share(&self, resource: ResourceId) -> bool {
        let settings = self.plan().model.resources.get(&resource);
        settings.is_some_and(|it| it.kind().runner() == Runner::Witness)
    }
}

/// Whether a machine stays off until this fault ends.
pub(crate) fn keeps_off(fault: MachineFault) -> bool {
    matches!(fault, MachineFault::PowerOff | MachineFault::ShutDown)
}
