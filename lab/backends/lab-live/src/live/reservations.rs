//! The log of reservation changes that each iSCSI target prints (`target --log-reservations`).

use serde::Deserialize;

use super::Live;
use super::history::Event;
use super::holders::node_of;

/// One entry of a target's reservation log.
#[derive(Debug, Deserialize)]
pub(crate) struct Reserved {
    lun: u16,
    /// The iSCSI name of the holder.
    holder: Option<String>,
    monotonic_ns: u64,
}

impl Live {
    /// Records an entry for the invariant checkers. `place` is the index in `plan.arrays` of the
    /// storage array whose target has logged the entry.
    pub(super) fn reserved(&mut self, place: usize, logged: &Reserved) {
        let mut disks = self.state.plan.disks.iter();
        let Some(disk) = disks.find(|it| it.array == place && it.lun == logged.lun) else {
            return;
        };
        let event = Event::Reserved {
            disk: disk.id,
            holder: logged.holder.as_deref().and_then(node_of),
        };
        let at = self.clock.at(logged.monotonic_ns);
        self.checks.history.record(at, event);
    }
}
