//! The TCP clients on the operator's machine, whose servers are simulated.

use std::sync::Arc;

use base::Timestamp;
use file::model::{Workload, WorkloadCommands};
use play::shell::{Command, CommandId, End, Finished, Shell};
use play::workload::Look;
use play::{Workstation, serving};
use surroundings::net::Station;

use crate::cluster::Simulated;

/// Clients that are named after their roles.
pub(crate) struct Clients {
    pub(crate) cluster: Arc<Simulated>,
    pub(crate) zero: Timestamp,
    /// A node on which no server answers, as behind a firewall.
    pub(crate) closed_on: Option<&'static str>,
}

impl Clients {
    fn now(&self) -> Timestamp {
        Timestamp::ZERO + self.cluster.0.lock().now().since(self.zero)
    }
}

impl Workstation for Clients {
    fn commands(&self, _: &Workload) -> Option<(Station, WorkloadCommands)> {
        None
    }

    fn probes(&mut self, workload: &str) -> Vec<Look> {
        let (now, state) = (self.now(), self.cluster.0.lock());
        let names = &state.world().plan.names;
        let host = serving::group(state.world(), names.group(workload).unwrap());
        let is_open = host.is_ok_and(|it| Some(names.of_node(it).as_str()) != self.closed_on);
        vec![(now, is_open && !state.is_cut_off())]
    }
}

/// Every command succeeds at once.
impl Shell for Clients {
    fn start(&mut self, _: Station, _: Command) -> CommandId {
        CommandId(0)
    }

    fn result(&mut self, _: CommandId) -> Option<(Timestamp, Finished)> {
        Some((self.now(), Finished::silent(End::Exited(0))))
    }

    fn cancel(&mut self, _: CommandId) {}
}
