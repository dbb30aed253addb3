//! Runs each workload's read command against a server that was started on a crash state (disk
//! contents as a power loss could have left them).

use std::time::Duration;

use base::Timestamp;
use lab_backend::shell::CommandId;
use lab_report::report::crash::Expected;

use crate::player::testbed::Testbed;
use crate::workload::Record;

/// The pause before a read is tried again.
const RETRY_AFTER: Duration = Duration::from_millis(100);

pub(super) struct Reading {
    /// The reads that have not passed yet. They are run from the end of the list, so the last
    /// element is under way.
    left: Vec<Expected>,
    began: Timestamp,
    running: Option<CommandId>,
    next: Timestamp,
    /// Whether the running command is a write.
    is_writing: bool,
}

impl Reading {
    pub(super) fn of(expected: &[Expected], now: Timestamp) -> Self {
        Self {
            left: expected.to_vec(),
            began: now,
            running: None,
            next: now,
            is_writing: false,
        }
    }

    /// Returns whether all reads have passed, or the error of one that will not be retried.
    pub(super) fn poll(&mut self, testbed: &mut Testbed<'_>) -> Result<bool, String> {
        let now = testbed.now();
        while let Some(expected) = self.left.last() {
            let record = testbed
                .clients
                .iter()
                .find(|it| it.name() == expected.workload);
            let client = record.and_then(Record::command_client);
            let Some((client, shell)) =
                client.zip(testbed.target.world_mut().and_then(|it| it.shell()))
            else {
                return Err(format!("the lab has no workload {}", expected.workload));
            };
            if self.running.is_none() && now >= self.next {
                self.running = Some(client.start_read(shell));
            }
            let Some((_, read)) = self.running.and_then(|it| shell.result(it)) else {
                return Ok(false);
            };
            self.running = None;
            if std::mem::take(&mut self.is_writing) {
                self.left.pop_if(|_| read.is_success());
                continue;
            }
            match client.check_state(expected, &read) {
                Ok(()) => drop(self.left.pop()),
                Err(it) if it.may_retry && now.since(self.began) < client.settle() => {
                    self.next = now + RETRY_AFTER;
                    // A table or key may not exist before the first write, so the server may show
                    // by a write that it works.
                    self.is_writing = expected.required.is_empty();
                    self.running = self.is_writing.then(|| client.start_trial_write(shell));
                }
                Err(it) => return Err(it.what),
            }
        }
        Ok(true)
    }
}
