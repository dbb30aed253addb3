//! Machines that are no cluster nodes. The networks know whether one is off or paused, and its
//! processes follow.

use surroundings::net::{Networks, Rule, Station};

use super::Live;

impl Live {
    /// Changes the networks for the lab, its fabric and these machines.
    pub(super) fn change_networks(&mut self, change: impl FnOnce(&mut Networks)) {
        let before = self.state.networks.clone();
        change(&mut self.state.networks);
        self.fabric.set(self.state.networks.clone());
        let mut errors = Vec::new();
        for (station, machine) in (self.servers.len()..)
            .map(Station::at)
            .zip(&mut self.others)
        {
            let changed =
                |rule| Some(self.state.networks.has(rule)).filter(|it| *it != before.has(rule));
            if let Some(paused) = changed(Rule::Paused(station)) {
                errors.extend(machine.set_frozen(paused).err());
            }
            // Its network namespace stays, because the directory's sockets may be in it.
            if changed(Rule::Off(station)) == Some(true) {
                // A paused container would not carry out the command.
                if self.state.networks.has(Rule::Paused(station)) {
                    errors.extend(machine.set_frozen(false).err());
                }
                machine.kill();
            }
        }
        errors.iter().for_each(|it| self.complain(it));
    }
}
