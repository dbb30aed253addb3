//! The TCP clients on the operator's machine, whose servers are simulated.

use std::sync::Arc;

use base::Timestamp;
use lab_backend::backend::Look;
use lab_backend::shell::{Command, CommandId, End, Finished, Shell};
use lab_environment::net::Station;
use lab_file::model::{Workload, WorkloadCommands};
use lab_session::Workstation;

use crate::cluster::Simulated;

/// Clients that are named after their roles.
pub(crate) struct Clients {
    pub(crate) cluster: Arc<Simulated>,
    pub(crate) zero: Timestamp,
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
        let now = self.now();
        let mut state = self.cluster.0.lock();
        state.truth.polled_until = state.now();
        vec![(now, state.answers(workload))]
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
