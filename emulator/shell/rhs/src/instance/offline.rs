//! The entry point Offline, which asks a resource's program to exit before killing it.

use std::sync::atomic::Ordering;

use base::CallId;
use base::migration::PREPARE_OFFLINE;
use top::rcm::EntryResult;

use super::{Instance, PENDING_FROM, TIMEOUT};

impl Instance {
    /// Takes the resource offline. If its program is slow to exit, Offline returns pending.
    pub(super) fn offline(&mut self, call: CallId) {
        if let failed @ EntryResult::Failure { .. } = self.run_script("Offline") {
            return self.shared.returned(call, self.resource, failed);
        }
        if self.is_machine() {
            // If this control code fails, the virtual machine is turned off, and the resource still
            // goes offline.
            let _unheard = self
                .hold
                .control(PREPARE_OFFLINE, Vec::new(), &self.spec.parameters);
        }
        let program = self.program.as_ref();
        let Some(slow) = program.filter(|it| !it.ask_to_end(PENDING_FROM)) else {
            let result = self.terminate();
            self.shared.save(self.resource);
            return self.shared.returned(call, self.resource, result);
        };
        self.shared
            .returned(call, self.resource, EntryResult::Pending);
        if self.shared.is_patient.load(Ordering::Relaxed) {
            // This thread stays free for Terminate, which the node calls after PendingTimeout.
            self.is_ending = true;
        } else {
            slow.wait(TIMEOUT);
            self.finish_offline();
        }
    }

    /// Ends what is left of the program, and reports the end of a pending Offline.
    pub(super) fn finish_offline(&mut self) {
        let result = self.terminate();
        self.shared.save(self.resource);
        self.shared.finished(self.resource, result);
    }
}
