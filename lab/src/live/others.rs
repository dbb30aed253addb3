//! Machines that are not cluster nodes. Network rules record whether one is off or paused, and its
//! processes are killed or stopped to match.

use surroundings::net::{Networks, Rule, Station};

use super::Live;

impl Live {
    /// Applies a change to the networks, to the fabric, and to the machines that are not members.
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
                // A paused container would not execute the kill command.
                if self.state.networks.has(Rule::Paused(station)) {
                    errors.extend(machine.set_frozen(false).err());
                }
                machine.kill();
            }
        }
        errors.iter().for_each(|it| self.report_error(it));
    }
}
