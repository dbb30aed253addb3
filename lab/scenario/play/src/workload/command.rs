//! The workload `command`: a real client program stores one number after the other, and a final
//! read shows which of them are left.
//!
//! Writes never overlap, and the final read starts after the last of them has ended. The store is
//! also read at the start, so that numbers left by an earlier run cannot stand in for lost writes,
//! and after each failover, to find out which of them lost a write.

mod assess;
mod numbers;
#[cfg(test)]
mod tests;
mod timeline;

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use base::Timestamp;
use file::model::{WRITE_NUMBER, WorkloadCommands};
use surroundings::net::Station;

use super::Look;
use crate::shell::{self, Command, CommandId, Finished, Shell};
use numbers::Numbers;

/// Time between two reads that are retried, and at most between two writes after the scenario.
const RETRY_EVERY: Duration = Duration::from_millis(500);
/// A successful write that takes this long is listed as an outage.
const STALL: Duration = Duration::from_secs(1);
/// The longest output of a read; about eight million numbers.
const READ_BYTES_MAX: usize = 64 << 20;
/// Characters of a write's output that are kept, in case it turns out to be lost.
const WRITE_CHARACTERS_MAX: usize = 80;

#[derive(Clone, Debug)]
struct Write {
    number: u64,
    started: Timestamp,
    /// When it exited with 0, and the first line that it printed.
    acknowledged: Option<(Timestamp, String)>,
    /// When the latest read began that found it.
    found: Option<Timestamp>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Scenario,
    /// The scenario ended at `since`. One more write must be acknowledged, to end the last outage.
    LastWrite {
        since: Timestamp,
    },
    FinalRead {
        until: Timestamp,
    },
    Done,
}

/// A client of kind `command`.
#[derive(Clone, Debug)]
pub(super) struct CommandClient {
    machine: Station,
    commands: WorkloadCommands,
    every: Duration,
    phase: Phase,
    /// In the order of their numbers.
    writes: Vec<Write>,
    /// The command of the last write, while it runs.
    writing: Option<CommandId>,
    /// The command of a read, and when it began.
    reading: Option<(CommandId, Timestamp)>,
    /// A read is due once a write that began after this time has been acknowledged.
    failed_over: Option<Timestamp>,
    /// `None` until the first read has been tried.
    next_write: Option<Timestamp>,
    next_read: Timestamp,
    /// What the store held that this run had not written; `None` until a read has succeeded.
    stale: Option<BTreeSet<u64>>,
    /// The longest time that an acknowledged write took; `None` until there is one.
    slowest: Option<Duration>,
    /// A write that began after the scenario was acknowledged.
    has_recovered: bool,
    /// When unacknowledged writes began and how they ended; of equal ones in a row, the first.
    write_errors: Vec<(Timestamp, String)>,
    /// What the final read found, or how its latest attempt failed.
    stored: Result<Numbers, String>,
}

impl CommandClient {
    pub(super) fn new(machine: Station, commands: WorkloadCommands, every: Duration) -> Self {
        Self {
            next_write: commands.read.is_none().then_some(Timestamp::ZERO),
            machine,
            commands,
            every,
            phase: Phase::Scenario,
            writes: Vec::new(),
            writing: None,
            reading: None,
            failed_over: None,
            next_read: Timestamp::ZERO,
            stale: None,
            slowest: None,
            has_recovered: false,
            write_errors: Vec::new(),
            stored: Err("was not started".to_owned()),
        }
    }

    /// Takes results and starts what is due.
    pub(super) fn work(&mut self, now: Timestamp, shell: &mut dyn Shell) -> Vec<Look> {
        let written = self.writing.and_then(|id| shell.result(id));
        let looks = written.map_or_else(Vec::new, |(at, it)| self.written(at, &it));
        if let Some((id, began)) = self.reading
            && let Some((_, finished)) = shell.result(id)
        {
            self.read(began..now, &finished);
        }
        self.end_writing(now);
        if self.write_due().is_some_and(|at| at <= now) {
            self.start_write(now, shell);
        }
        if self.read_due().is_some_and(|at| at <= now) {
            let line = self.commands.read.clone().unwrap_or_default();
            self.reading = Some((self.start(line, READ_BYTES_MAX, shell), now));
            self.failed_over.take_if(|_| self.stale.is_some());
        }
        looks
    }

    /// Its server began to start again at this time.
    pub(super) fn note_failover(&mut self, at: Timestamp) {
        self.failed_over = Some(at);
    }

    /// When it has something to do even if nothing changes.
    pub(super) fn next(&self) -> Option<Timestamp> {
        self.write_due().into_iter().chain(self.read_due()).min()
    }

    /// The scenario is over; the last write and the final read follow.
    pub(super) fn finish(&mut self, now: Timestamp, shell: &mut dyn Shell) {
        // It began before the last write, so it must not count as the final read.
        if let Some((id, _)) = self.reading.take() {
            shell.cancel(id);
        }
        self.phase = Phase::LastWrite { since: now };
        self.next_write = Some(now);
        self.every = self.every.min(RETRY_EVERY);
    }

    pub(super) fn is_done(&self) -> bool {
        self.phase == Phase::Done
    }

    /// The longest wait for an acknowledgement, that of a write in flight included.
    pub(super) fn longest_wait(&self, now: Timestamp) -> Duration {
        let in_flight = self.writing.and(self.writes.last());
        let waiting = in_flight.map(|it| now.since(it.started));
        self.slowest.max(waiting).unwrap_or_default()
    }

    /// Whether a write that began at this time or later was acknowledged.
    pub(super) fn has_written_since(&self, since: Timestamp) -> bool {
        let mut later = self
            .writes
            .iter()
            .rev()
            .take_while(|it| it.started >= since);
        later.any(|it| it.acknowledged.is_some())
    }

    fn write_due(&self) -> Option<Timestamp> {
        let writes = matches!(self.phase, Phase::Scenario | Phase::LastWrite { .. });
        self.next_write.filter(|_| writes && self.writing.is_none())
    }

    fn read_due(&self) -> Option<Timestamp> {
        let is_needed = match self.phase {
            _ if self.commands.read.is_none() => false,
            Phase::Scenario => {
                let is_back = |since| self.has_written_since(since);
                self.stale.is_none() || self.failed_over.is_some_and(is_back)
            }
            Phase::FinalRead { .. } => true,
            Phase::LastWrite { .. } | Phase::Done => false,
        };
        (is_needed && self.reading.is_none()).then_some(self.next_read)
    }

    fn start_write(&mut self, now: Timestamp, shell: &mut dyn Shell) {
        let mut number = self.writes.last().map_or(1, |it| it.number + 1);
        while self.is_stale(number) {
            number += 1;
        }
        let line = &self.commands.write;
        let line = line.replace(WRITE_NUMBER, &number.to_string());
        self.writing = Some(self.start(line, shell::MESSAGE_BYTES, shell));
        self.next_write = Some(now + self.every);
        self.writes.push(Write {
            number,
            started: now,
            acknowledged: None,
            found: None,
        });
    }

    fn start(&self, line: String, output_max: usize, shell: &mut dyn Shell) -> CommandId {
        let command = Command {
            line,
            timeout: self.commands.timeout,
            output_max,
        };
        shell.start(self.machine, command)
    }

    fn written(&mut self, at: Timestamp, finished: &Finished) -> Vec<Look> {
        self.writing = None;
        let Some(write) = self.writes.last_mut() else {
            return Vec::new();
        };
        let outage = (write.started, false);
        if !finished.is_success() {
            let error = finished.describe(0);
            if self.write_errors.last().is_none_or(|it| it.1 != error) {
                self.write_errors.push((write.started, error));
            }
            return vec![outage];
        }
        write.acknowledged = Some((at, first_line(finished)));
        self.has_recovered =
            matches!(self.phase, Phase::LastWrite { since } if write.started >= since);
        if self.slowest.is_none() {
            // The server is up, so the first read can succeed now.
            self.next_read = at;
        }
        let took = at.since(write.started);
        self.slowest = self.slowest.max(Some(took));
        let stalled = (took >= STALL).then_some(outage);
        stalled.into_iter().chain([(at, true)]).collect()
    }

    /// Goes on to the final read when there is no reason to write any more.
    fn end_writing(&mut self, now: Timestamp) {
        let (Phase::LastWrite { since }, None) = (self.phase, self.writing) else {
            return;
        };
        let settle = self.commands.settle;
        let has_tried = self.writes.last().is_some_and(|it| it.started >= since);
        let until = match self.has_recovered {
            _ if self.slowest.is_none() => None,
            true => Some(now + settle),
            // The server has had its time; one read may still show lost writes.
            false if has_tried && now >= since + settle => Some(now),
            false => return,
        };
        let until = until.filter(|_| self.commands.read.is_some());
        self.phase = until.map_or(Phase::Done, |until| Phase::FinalRead { until });
        self.next_read = now;
    }

    fn read(&mut self, time: Range<Timestamp>, finished: &Finished) {
        let now = time.end;
        (self.reading, self.next_read) = (None, now + RETRY_EVERY);
        self.next_write.get_or_insert(now);
        let numbers = Numbers::printed_by(finished);
        if let Phase::FinalRead { until } = self.phase {
            if numbers.is_ok() || now >= until {
                self.phase = Phase::Done;
            }
            self.stored = numbers;
        } else if let Ok(Numbers { all, .. }) = numbers {
            for write in self.writes.iter_mut().filter(|it| all.contains(&it.number)) {
                write.found = Some(time.start);
            }
            if self.stale.is_none() {
                // With stale data there is no telling who stored the numbers written so far.
                let has_stale = all.iter().any(|it| !self.has_tried(*it));
                self.stale = Some(if has_stale { all } else { BTreeSet::new() });
            }
        }
    }

    fn has_tried(&self, number: u64) -> bool {
        let found = self.writes.binary_search_by_key(&number, |it| it.number);
        found.is_ok()
    }

    fn is_stale(&self, number: u64) -> bool {
        self.stale.as_ref().is_some_and(|it| it.contains(&number))
    }
}

fn first_line(finished: &Finished) -> String {
    let mut lines = finished.stdout.lines().chain(finished.stderr.lines());
    let line = lines.find(|it| !it.trim().is_empty());
    shell::printable(line.unwrap_or_default(), WRITE_CHARACTERS_MAX)
}
