//! The rules for `verify: register`: one value that each write replaces.
//!
//! A write would hide the loss of the one before it, so there is one writer, and a successful read
//! comes right before each write. A value is outdated once a write that began after it was known is
//! known too. A write that failed may take effect at any later time, as in Jepsen's model.

use std::ops::Range;

use base::Timestamp;
use lab_backend::shell::{Finished, Shell};
use lab_report::report::crash::Expected;

use super::numbers::Numbers;
use super::set::SetHistory;
use super::{CommandClient, Writing};

impl SetHistory {
    /// Marks the values as missed that had replaced what a read has printed.
    pub(super) fn compare_register(&mut self, time: &Range<Timestamp>, printed: Option<i64>) {
        let known = match printed.filter(|it| *it > 0) {
            Some(number) => self.values.get(&number).map_or(time.end, |it| it.known),
            None => Timestamp::ZERO,
        };
        for write in self
            .writes
            .iter()
            .rev()
            .take_while(|it| it.started >= known)
        {
            if let Some(value) = self
                .values
                .get_mut(&write.number)
                .filter(|it| it.known <= time.start)
            {
                value.missed.get_or_insert(time.end);
            }
        }
    }
}

impl CommandClient {
    /// Returns the numbers that a read has printed, or why its output cannot be trusted.
    pub(super) fn parse(
        &self,
        read: &Finished,
        prints_only_numbers: bool,
    ) -> Result<Numbers, String> {
        let numbers = Numbers::printed_by(read, prints_only_numbers)?;
        match numbers.all.len() {
            count @ 2.. if self.commands.is_register => {
                Err(format!("printed {count} numbers, but a register has one"))
            }
            _ => Ok(numbers),
        }
    }

    /// Returns whether the next write waits for a read. The first does not: until then the value
    /// may not exist.
    pub(super) fn needs_fresh_read(&self) -> bool {
        self.commands.is_register && self.acknowledged.is_some() && !self.is_read_fresh
    }

    pub(super) fn fresh_read_due(&self) -> Option<Timestamp> {
        let retry = self
            .blocking_read()
            .map_or(Timestamp::ZERO, |_| self.next_read);
        Some(self.write_slot(Timestamp::NEVER)?.max(retry))
    }

    /// Returns the error of the read that keeps the next write waiting.
    pub(super) fn blocking_read(&self) -> Option<&String> {
        self.history
            .reads
            .last()
            .filter(|_| self.needs_fresh_read())?
            .result
            .as_ref()
            .err()
    }

    /// Kills a write that a fault has met. It might outlast the outage, and replace the value
    /// before that is read.
    pub(super) fn abandon_write(&mut self, now: Timestamp, shell: &mut dyn Shell) {
        let is_met = |write: &mut Writing| {
            self.commands.is_register
                && self
                    .history
                    .write(write.number)
                    .is_some_and(|it| it.started <= self.history.last_disturbance())
        };
        if let Some(Writing { command, number }) = self.writing.pop_if(is_met) {
            shell.cancel(command);
            self.history
                .end_write(number, now, Err("was ended at a fault".to_owned()));
        }
    }

    /// Narrows the expectation for a set to the latest value, and those that may have replaced it.
    pub(super) fn expected_of_register(&self, of_set: Expected) -> Expected {
        let latest = of_set
            .required
            .iter()
            .last()
            .and_then(|it| self.history.write(it));
        let is_outdated = |number: &i64| {
            self.history
                .values
                .get(number)
                .zip(latest)
                .is_some_and(|(value, latest)| value.known <= latest.started)
        };
        Expected {
            required: latest.iter().map(|it| it.number).collect(),
            possible: of_set
                .possible
                .iter()
                .filter(|it| !is_outdated(it))
                .collect(),
            ..of_set
        }
    }
}

/// Returns what is wrong with the value that a register has on a crash state.
pub(super) fn objection(expected: &Expected, printed: Option<i64>) -> Option<String> {
    if printed.is_some_and(|it| expected.possible.contains(it)) {
        return None;
    }
    let Some(latest) = expected.required.iter().last() else {
        return printed
            .filter(|it| *it > 0)
            .map(|it| format!("it has {it}, which nobody wrote"));
    };
    let value = printed.map_or("no value".to_owned(), |it| it.to_string());
    Some(format!(
        "it has {value} in place of {latest}, which it had acknowledged or shown by then"
    ))
}
