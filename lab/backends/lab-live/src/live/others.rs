//! Machines that are not cluster nodes, such as clients and domain controllers. The lab's network
//! rules record whether such a machine is off or paused, and this module kills or suspends its
//! processes to match.

use lab_environment::net::{Networks, Rule, Station};

use super::Live;

impl Live {
    /// Applies a change to the network model, passes it on to the lab's software switch, and
    /// pauses, resumes or kills the non-member machines that it affects.
    pub(super) fn change_networks(&mut self, change: impl FnOnce(&mut Networks)) {
        let before = self.state.networks.clone();
        change(&mut self.state.networks);
        self.fabric.set(self.state.networks.clone());
        let (mut errors, mut powered, mut off) = (Vec::new(), Vec::new(), Vec::new());
        for (station, machine) in (self.servers.len()..)
            .map(Station::at)
            .zip(&mut self.others)
        {
            let changed =
                |rule| Some(self.state.networks.has(rule)).filter(|it| *it != before.has(rule));
            if let Some(paused) = changed(Rule::Paused(station)) {
                errors.extend(machine.set_frozen(paused).err());
            }
            if changed(Rule::Off(station)) == Some(false) {
                powered.push(usize::from(station.0));
            }
            // Kill only the machine's processes and keep its network namespace, because the lab's
            // Active Directory may have its listening sockets there.
            if changed(Rule::Off(station)) == Some(true) {
                // A paused container would not execute the kill command.
                if self.state.networks.has(Rule::Paused(station)) {
                    errors.extend(machine.set_frozen(false).err());
                }
                self.boots.running.remove(&station.0.into());
                machine.kill();
                off.push(usize::from(station.0));
            }
        }
        for station in off {
            crate::shared_memory::clear(&self.folder, &self.state.plan.names.of_machine(station));
            self.power_own_disk_off(station);
        }
        for station in powered {
            errors.extend(self.power_own_disk_on(station).err());
            self.boot(station, false);
        }
        errors.iter().for_each(|it| self.report_error(it));
    }
}
