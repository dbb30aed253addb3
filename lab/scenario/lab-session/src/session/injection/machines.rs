//! Checks whether a fault has hit (had its effect on) a machine or its processes, by comparing the
//! machine with its state before. A fault that misses makes its step inconclusive.

use lab_backend::backend::{Backend, MachineSeen};
use lab_environment::MachineFault;
use lab_environment::net::Station;

use super::{Impact, Target};

#[derive(Clone, Debug)]
pub(super) struct Probe {
    station: Station,
    /// `None` switches the machine on.
    fault: Option<MachineFault>,
    before: MachineSeen,
}

pub(super) fn of(station: Station, fault: Option<MachineFault>, world: &dyn Backend) -> Target {
    let before = world.inspect(station);
    let known = fault.and_then(|it| known(it, &before));
    let probe = Probe {
        station,
        fault,
        before,
    };
    let name = world.plan.names.of_machine(station.0.into());
    let probe = known.map_or(super::Probe::Machine(probe), super::Probe::Known);
    Target::new(name, probe)
}

/// Returns the result if the state before the fault already determines it.
fn known(fault: MachineFault, before: &MachineSeen) -> Option<Impact> {
    use MachineFault as F;
    let is_off = before.boot.is_none();
    let has_service = !before.services.is_empty();
    Some(match fault {
        F::PowerOff | F::ShutDown if is_off => Impact::hit("it was off already"),
        F::StopService if !has_service => Impact::hit("its cluster service was stopped already"),
        F::DatabaseDamaged(_) => Impact::hit("the files of its cluster database are rewritten"),
        F::ClockJumps(_) | F::ClockRuns(_) => Impact::hit("its clock is set"),
        F::DiskFails => Impact::Unconfirmed("its own disk refuses writes".to_owned()),
        _ if is_off => Impact::missed("it has no power"),
        F::KillService | F::ServiceHangs if !has_service => {
            Impact::missed("its cluster service does not run")
        }
        F::KillService | F::ServiceHangs if before.is_paused => Impact::missed("it is frozen"),
        F::KillService | F::Freeze if before.is_hung => Impact::missed("its cluster service hangs"),
        _ => return None,
    })
}

impl Probe {
    pub(super) fn check(&self, world: &dyn Backend) -> Impact {
        let before = &self.before;
        let now = world.inspect(self.station);
        let is_service_gone = before.services.is_disjoint(&now.services);
        let went_down = now.boot != before.boot && is_service_gone;
        let (is_hit, hit, pending) = match self.fault {
            None => (now.boot.is_some(), "it has power", "it has no power"),
            Some(MachineFault::Crash | MachineFault::Reboot) => {
                (went_down, "it went down", "it still runs")
            }
            Some(MachineFault::Freeze) => (now.is_paused, "it stands still", "it still runs"),
            Some(MachineFault::StopService | MachineFault::KillService) => (
                is_service_gone,
                "the process of its cluster service is gone",
                "its cluster service still runs",
            ),
            Some(MachineFault::KillMonitors) => (
                before.hosts.is_disjoint(&now.hosts),
                "the processes of its resource hosts are gone",
                "a resource host still runs",
            ),
            Some(MachineFault::ServiceHangs) => {
                return Impact::shown(now.is_hung, "its cluster service hangs");
            }
            Some(_) => (went_down, "it is off", "it still runs"),
        };
        match is_hit {
            true => Impact::hit(hit),
            false => Impact::Pending(pending.to_owned()),
        }
    }
}
