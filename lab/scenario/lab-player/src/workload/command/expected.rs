//! Computes and checks the numbers that a workload's read command must print after the server
//! starts on a crash state (disk contents as a power loss could have left them).

use std::time::Duration;

use base::Timestamp;
use lab_backend::shell::Finished;
use lab_file::model::Anomaly;
use lab_report::report::crash::Expected;
use lab_report::report::ranges::Ranges;

use super::{CommandClient, register};

/// The reason why the read of a crash state is rejected.
#[derive(Debug)]
pub(crate) struct Objection {
    pub(crate) what: String,
    /// Another read may still succeed.
    pub(crate) may_retry: bool,
}

impl CommandClient {
    /// Returns the numbers that the store must and may have after a power loss at this time.
    pub(crate) fn expected_at(&self, workload: &str, at: Timestamp) -> Expected {
        let writes = &self.history.writes;
        let values = &self.history.values;
        // Omit values that the real disk has lost; those are reported as lost writes.
        let known = values
            .iter()
            .filter(|(_, it)| it.known <= at && it.missed.is_none());
        let tried = writes.iter().map(|it| it.number);
        let once = writes.iter().filter(|it| self.history.was_sent_once(it));
        let once = once.filter(|it| !self.history.repeated.contains_key(&it.number));
        let of_set = Expected {
            workload: workload.to_owned(),
            required: known.map(|(number, _)| *number).collect(),
            possible: tried.chain(values.keys().copied()).collect(),
            unique: once.map(|it| it.number).collect(),
        };
        if self.commands.is_register {
            self.expected_of_register(of_set)
        } else {
            of_set
        }
    }

    /// Returns for how long a failing read is retried after the server has started.
    pub(crate) fn settle(&self) -> Duration {
        self.commands.settle
    }

    /// Checks the read of a crash state.
    pub(crate) fn check_state(
        &self,
        expected: &Expected,
        read: &Finished,
    ) -> Result<(), Objection> {
        let objection = |what, may_retry| Err(Objection { what, may_retry });
        let numbers = match self.parse(read, true) {
            Ok(numbers) => numbers,
            Err(why) => return objection(format!("its read {why}"), true),
        };
        if self.commands.is_register && numbers.damaged.is_none() {
            return register::objection(expected, numbers.all.first().copied())
                .map_or(Ok(()), |it| objection(it, false));
        }
        let forbids = |anomaly| self.commands.forbidden.contains(&anomaly);
        let lost = expected
            .required
            .iter()
            .filter(|it| !numbers.all.contains(it));
        let lost: Ranges = lost.collect();
        let unwritten = numbers.all.iter().copied();
        let unwritten: Ranges = unwritten
            .filter(|it| !expected.possible.contains(*it))
            .collect();
        let repeated = numbers.repeated.iter().copied();
        let repeated: Ranges = repeated
            .filter(|it| expected.unique.contains(*it))
            .collect();
        let what = match numbers.damaged {
            _ if !lost.is_empty() => {
                let what = format!("it lacks {lost}, which it had acknowledged or shown by then");
                return objection(what, !forbids(Anomaly::StaleRead));
            }
            Some(line) => format!("it has the damaged record `{line}`"),
            None if !unwritten.is_empty() && forbids(Anomaly::UnwrittenValue) => {
                format!("it has {unwritten}, which nobody wrote")
            }
            None if !repeated.is_empty() && forbids(Anomaly::Duplicate) => {
                format!("it has {repeated} more than once")
            }
            None => return Ok(()),
        };
        objection(what, false)
    }
}
