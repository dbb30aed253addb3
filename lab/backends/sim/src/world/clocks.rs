//! Synchronises the members' wall clocks with a domain controller, if the lab file names one as the
//! time source.
//!
//! The controller's clock is correct unless a fault skews it. Clocks are stepped at once, however
//! far off they are.

use lab_environment::net::Station;

use super::{Happening, World};

impl World {
    /// Schedules the next clock synchronisation, if the lab has a time source.
    pub(super) fn arm_clocks(&mut self) {
        if let Some((_, every)) = self.state.plan.clock_source {
            self.queue.push(self.now + every, Happening::SetClocks);
        }
    }

    pub(super) fn set_clocks(&mut self) {
        let members = self.state.plan.members.len();
        let source = self
            .state
            .plan
            .clock_source
            .map(|(place, _)| members + place);
        let source = source.and_then(|it| u8::try_from(it).ok()).map(Station);
        let ahead = self.state.outside.names().skew();
        let now = self.now;
        if let Some(source) = source {
            for (server, machine) in self.servers.iter_mut().zip(&self.state.machines) {
                let reaches = self.state.networks.exchange(machine.id.into(), source);
                if machine.powered && !machine.frozen && reaches {
                    server.clock.set_wall(now, ahead);
                }
            }
        }
        self.arm_clocks();
    }
}
