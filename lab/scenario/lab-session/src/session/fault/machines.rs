//! Faults of machines. Every machine can lose power, restart and pause; the other faults need a
//! cluster node.

use lab_backend::faults;
use lab_environment::net::{Rule, Station};
use lab_environment::{Fault, FaultId, MachineFault};
use lab_file::model::{NodeFault, Selector};

use super::Made;
use crate::session::select::Drawn;
use crate::session::{Open, Session, Unfit};

impl Session {
    /// Translates a fault of machines. Machines to which the fault cannot apply are skipped, unless
    /// the selector gives them by name or picks no other machine.
    pub(super) fn node_faults(
        &mut self,
        nodes: &Selector,
        fault: NodeFault,
        stays_off: bool,
    ) -> Result<Vec<Made>, Unfit> {
        let fault = machine_fault(fault, stays_off);
        // With a random selector such as `any 1`, `power-on` means the nodes that this selector
        // picked last, which an earlier fault has switched off.
        let picked = match self.stations(nodes, fault.map_or(Drawn::Before, |_| Drawn::Victims)) {
            Err(Unfit::NotDrawn(_)) => self.stations(nodes, Drawn::Anew)?,
            picked => picked?,
        };
        let picked = picked.iter();
        let mut made: Vec<Made> = picked.map(|it| self.node_fault(it, fault)).collect();
        if made.iter().any(|it| !matches!(it, Made::Nothing(..))) {
            let names = &self.world.plan.names;
            let is_named = |it: &Station| nodes.names(&names.of_machine(it.0.into()));
            made.retain(|it| !matches!(it, Made::Nothing(station, _) if !is_named(station)));
        }
        if let Selector::WholeSites(sites) = nodes {
            made.extend(self.power_on_networks_of(sites, fault));
        }
        Ok(made)
    }

    pub(super) fn node_fault(&self, station: Station, fault: Option<MachineFault>) -> Made {
        use MachineFault::{ClockJumps, ClockRuns, Crash, Freeze, PowerOff, Reboot, ShutDown};
        let server = self.world.plan.members.get(usize::from(station.0));
        let is_of_machine = |it| matches!(it, PowerOff | ShutDown | Crash | Reboot | Freeze);
        let is_of_clock = |it| matches!(it, ClockJumps(_) | ClockRuns(_));
        match (server, fault) {
            (Some(_), Some(MachineFault::KillMonitors))
                if self.world.inspect(station).hosts.is_empty() =>
            {
                Made::Nothing(station, "no resource host runs on it")
            }
            (Some(server), None) => Made::PowerOn(server.id),
            (Some(server), Some(it))
                if server.spare.is_none() || is_of_machine(it) || is_of_clock(it) =>
            {
                Made::Fault(Fault::Machine(server.id, it))
            }
            (None, _) if fault.is_none_or(is_of_machine) => Made::Other(station, fault),
            _ => Made::Nothing(station, "it is not a node of the cluster"),
        }
    }

    /// Injects a fault into a machine that is not a cluster node. Such a machine shuts down at
    /// once, and takes as long to boot as a node.
    pub(super) fn break_other(&mut self, id: FaultId, at: Station, fault: Option<MachineFault>) {
        let (off, paused) = (Rule::Off(at), Rule::Paused(at));
        let is_off = self.world.networks.has(off);
        if matches!(fault, Some(MachineFault::Reboot | MachineFault::ShutDown)) {
            self.world.shut_down(at.0.into());
        }
        match fault {
            None => return faults::lift_network_rules(&mut self.world, &[off]),
            Some(MachineFault::PowerOff | MachineFault::ShutDown) => {
                faults::add_network_rules(&mut self.world, id, &[off]);
            }
            Some(_) if is_off => return,
            Some(MachineFault::Freeze) => {
                return faults::add_network_rules(&mut self.world, id, &[paused]);
            }
            Some(_) => {
                let id = faults::next_id(&mut self.world);
                faults::add_network_rules(&mut self.world, id, &[off]);
                let heals_at = Some(self.world.now() + self.world.plan.times.boot);
                self.open.push(Open { id, heals_at });
            }
        }
        if self.world.networks.has(paused) {
            faults::lift_network_rules(&mut self.world, &[paused]);
        }
    }
}

/// Converts a node fault; `None` means power on. A crashed machine boots again at once, unless
/// `for` keeps it down.
fn machine_fault(fault: NodeFault, stays_off: bool) -> Option<MachineFault> {
    Some(match fault {
        NodeFault::PowerOn => return None,
        NodeFault::Crash if stays_off => MachineFault::PowerOff,
        NodeFault::PowerOff => MachineFault::PowerOff,
        NodeFault::Crash => MachineFault::Crash,
        NodeFault::Pause => MachineFault::Freeze,
        NodeFault::Reboot => MachineFault::Reboot,
        NodeFault::ShutDown => MachineFault::ShutDown,
        NodeFault::StopService => MachineFault::StopService,
        NodeFault::KillService => MachineFault::KillService,
        NodeFault::KillMonitors => MachineFault::KillMonitors,
        NodeFault::ClockDrift { ppm } => MachineFault::ClockRuns(ppm),
        NodeFault::Hang => MachineFault::ServiceHangs,
        NodeFault::Database(damage) => MachineFault::DatabaseDamaged(damage),
        NodeFault::DiskFails => MachineFault::DiskFails,
        NodeFault::ClockJump {
            offset,
            is_backward,
        } => {
            let millis = i64::try_from(offset.as_millis()).unwrap_or(i64::MAX);
            MachineFault::ClockJumps(if is_backward { -millis } else { millis })
        }
    })
}
