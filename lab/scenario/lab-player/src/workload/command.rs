//! The workload `command`: a real client program stores numbers, and reads show which are left.
//!
//! This file schedules the commands; `set` checks their results. The store is read at the start, so
//! that numbers of an earlier run cannot mask lost writes, then before each fault, after each
//! failover, and at the end. Writes overlap only in the bursts of a drill (a ready-made fault
//! scenario).

mod assess;
mod expected;
mod numbers;
mod register;
mod set;
#[cfg(test)]
mod tests;
mod timeline;

use std::time::Duration;

use base::Timestamp;
use lab_backend::backend::Look;
use lab_backend::shell::{self, Command, CommandId, Finished, Shell};
use lab_environment::net::Station;
use lab_file::model::{WRITE_NUMBER, WorkloadCommands};
use lab_report::statistics::median;

use set::{STALL, SetHistory};

/// The pause before a read is retried, and the longest interval between writes after the scenario.
const RETRY_EVERY: Duration = Duration::from_millis(500);
/// A fault that comes within this time of a read needs no new read.
const READ_LASTS: Duration = Duration::from_secs(1);
/// How long the final read is repeated while it lacks values, before they count as lost.
const STALE_MAX: Duration = Duration::from_secs(5);
/// How many of the latest acknowledged writes determine the current latency.
const LATENCY_SAMPLES: usize = 5;
/// The longest output of a read; about eight million numbers.
const READ_BYTES_MAX: usize = 64 << 20;
/// How many characters of a write's output are kept for the report, in case the write is lost.
const WRITE_CHARACTERS_MAX: usize = 80;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    Scenario,
    /// No command is started, because a drill prepares a fault or tests the server on a crash state
    /// (disk contents after a simulated power loss).
    Paused,
    /// The scenario ended at `since`. One more write must be acknowledged, to end the last outage.
    LastWrite {
        since: Timestamp,
    },
    FinalRead {
        until: Timestamp,
    },
    /// The workload has ended. `was_read` is whether the final read succeeded.
    Done {
        was_read: bool,
    },
}

/// The schedule of a client's writes.
#[derive(Clone, Copy, Debug)]
struct Pace {
    every: Duration,
    /// The time of the next write; `None` until the first read has been tried.
    next: Option<Timestamp>,
    /// The end of the current burst, in which a write begins as soon as one is acknowledged.
    burst_end: Timestamp,
    /// The number of concurrent writes in that burst.
    burst_writes: usize,
}

#[derive(Clone, Debug)]
struct Writing {
    command: CommandId,
    number: i64,
}

/// A client of kind `command`.
#[derive(Clone, Debug)]
pub(crate) struct CommandClient {
    machine: Station,
    commands: WorkloadCommands,
    phase: Phase,
    pace: Pace,
    history: SetHistory,
    writing: Vec<Writing>,
    /// The command of a read, and when it began.
    reading: Option<(CommandId, Timestamp)>,
    next_read: Timestamp,
    /// The time of the latest failover that no read has followed yet. A read is due once a write
    /// that began after this time has been acknowledged.
    failed_over: Option<Timestamp>,
    /// Whether a step of the scenario delays its fault until one read has been attempted.
    is_read_awaited: bool,
    /// The time of the latest acknowledgement.
    acknowledged: Option<Timestamp>,
    longest_latency: Duration,
    /// A write that began after the scenario was acknowledged.
    has_recovered: bool,
    /// Whether the latest read has succeeded while a write was due, which has not begun yet.
    is_read_fresh: bool,
    /// Whether the latest read ran into its timeout.
    is_read_slow: bool,
}

impl CommandClient {
    pub(super) fn new(machine: Station, commands: WorkloadCommands, every: Duration) -> Self {
        Self {
            pace: Pace {
                every,
                next: commands.read.is_none().then_some(Timestamp::ZERO),
                burst_end: Timestamp::ZERO,
                burst_writes: 1,
            },
            machine,
            history: SetHistory::new(commands.is_register),
            commands,
            phase: Phase::Scenario,
            writing: Vec::new(),
            reading: None,
            next_read: Timestamp::ZERO,
            failed_over: None,
            is_read_awaited: false,
            acknowledged: None,
            longest_latency: Duration::ZERO,
            has_recovered: false,
            is_read_fresh: false,
            is_read_slow: false,
        }
    }

    /// Collects the results of finished commands, and starts those that are due.
    pub(super) fn work(&mut self, now: Timestamp, shell: &mut dyn Shell) -> Vec<Look> {
        let mut ended = Vec::new();
        self.writing.retain(|write| {
            let result = shell
                .result(write.command)
                .map(|(at, finished)| (at, write.number, finished));
            result.map(|it| ended.push(it)).is_none()
        });
        ended.sort_by_key(|(at, ..)| *at);
        let looks = ended
            .iter()
            .flat_map(|(at, number, it)| self.written(*at, *number, it));
        let mut looks: Vec<Look> = looks.collect();
        if let Some((id, began)) = self.reading
            && let Some((at, finished)) = shell.result(id)
        {
            self.read(began, at, &finished);
            // A register is not written while it cannot be read.
            looks.extend(
                (self.needs_fresh_read() && !finished.is_success()).then_some((began, false)),
            );
        }
        self.abandon_write(now, shell);
        self.end_writing(now);
        while self.write_due(now).is_some_and(|at| at <= now) {
            self.start_write(now, shell);
        }
        if self.read_due().is_some_and(|at| at <= now) {
            self.reading = Some((self.start_read(shell), now));
        }
        looks
    }

    /// Notes a failover or restart: the server that the client writes to began to start at `at`.
    pub(super) fn note_failover(&mut self, at: Timestamp) {
        self.failed_over = Some(at);
        self.history.disturb(at);
    }

    /// Notes that a fault or a disruptive action begins.
    pub(crate) fn note_disruption(&mut self, at: Timestamp) {
        self.history.disturb(at);
    }

    /// Asks for a read before a fault, and returns whether the fault may begin. The fault is never
    /// delayed for a server that is down, nor for more than one attempt to read.
    pub(crate) fn has_read(&mut self, now: Timestamp) -> bool {
        let last = self.history.writes.iter().rfind(|it| it.ended.is_some());
        let is_served = last.is_some_and(|it| {
            it.acknowledged().is_some() && it.started >= self.history.last_disturbance()
        });
        let is_recent = |read: &set::Read| now.since(read.time.end) < READ_LASTS;
        self.is_read_awaited |= is_served
            && self.phase == Phase::Scenario
            && self.commands.read.is_some()
            && now >= self.pace.burst_end
            && !self.history.reads.last().is_some_and(is_recent);
        !self.is_read_awaited
    }

    /// Begins a burst: `clients` concurrent writes without pauses, until `until`.
    pub(crate) fn burst(&mut self, now: Timestamp, until: Timestamp, clients: u32) {
        self.pace.burst_end = until;
        self.pace.burst_writes = if self.commands.is_register {
            1
        } else {
            clients as usize
        };
        self.pace.next = self.pace.next.map(|_| now);
    }

    /// Pauses or resumes the start of commands; returns whether none is running.
    pub(crate) fn set_paused(&mut self, is_paused: bool) -> bool {
        if matches!(self.phase, Phase::Scenario | Phase::Paused) {
            self.phase = if is_paused {
                Phase::Paused
            } else {
                Phase::Scenario
            };
        }
        self.writing.is_empty() && self.reading.is_none()
    }

    /// Returns when the client's next write or read is due.
    pub(super) fn next(&self, now: Timestamp) -> Option<Timestamp> {
        self.write_due(now).into_iter().chain(self.read_due()).min()
    }

    /// Ends the scenario; the last write and the final read follow.
    pub(super) fn finish(&mut self, now: Timestamp, shell: &mut dyn Shell) {
        // A running read began before the last write, so it must not count as the final read.
        if let Some((id, _)) = self.reading.take() {
            shell.cancel(id);
        }
        self.phase = Phase::LastWrite { since: now };
        self.pace = Pace {
            every: self.pace.every.min(RETRY_EVERY),
            next: Some(now),
            burst_end: Timestamp::ZERO,
            burst_writes: 1,
        };
    }

    pub(super) fn is_done(&self) -> bool {
        matches!(self.phase, Phase::Done { .. })
    }

    /// Returns the longest wait of the writes that began at `from` or later, running ones included.
    pub(super) fn longest_wait(&self, from: Timestamp, now: Timestamp) -> Duration {
        let running = self
            .writing
            .iter()
            .filter_map(|it| self.history.write(it.number));
        let waits = running.map(|it| now.since(it.started.max(from)));
        let later = self
            .history
            .writes
            .iter()
            .rev()
            .take_while(|it| it.started >= from);
        let ended = match from {
            Timestamp::ZERO => Some(self.longest_latency),
            _ => later
                .filter_map(|it| Some(it.acknowledged()?.since(it.started)))
                .max(),
        };
        waits.chain(ended).max().unwrap_or_default()
    }

    /// Returns the median latency of the latest acknowledged writes, or zero if there is none. The
    /// median ignores a single write that a failover has delayed.
    pub(crate) fn write_latency(&self) -> Duration {
        let latest = self.history.writes.iter().rev();
        let latest = latest.filter_map(|it| Some(it.acknowledged()?.since(it.started)));
        median(latest.take(LATENCY_SAMPLES)).unwrap_or_default()
    }

    /// Returns whether a write that began at this time or later was acknowledged.
    pub(crate) fn has_written_since(&self, since: Timestamp) -> bool {
        let later = self.history.writes.iter().rev();
        let mut later = later.take_while(|it| it.started >= since);
        later.any(|it| it.acknowledged().is_some())
    }

    /// Starts the read command; the caller takes its result.
    pub(crate) fn start_read(&self, shell: &mut dyn Shell) -> CommandId {
        let line = self.commands.read.clone().unwrap_or_default();
        self.start(line, READ_BYTES_MAX, shell)
    }

    /// Starts a write that is not recorded, for a server on a crash state; the caller takes its
    /// result.
    pub(crate) fn start_trial_write(&self, shell: &mut dyn Shell) -> CommandId {
        let line = self
            .commands
            .write
            .replace(WRITE_NUMBER, &self.history.next_number().to_string());
        self.start(line, shell::MESSAGE_BYTES, shell)
    }

    /// Asks for a read that begins at `since` or later. Returns why none has succeeded yet, and
    /// whether that is for its timeout. A read command that has never worked is left to the verdict
    /// of the workload.
    pub(crate) fn await_read(&mut self, since: Timestamp) -> Option<(String, bool)> {
        let last = self
            .history
            .reads
            .last()
            .filter(|_| self.history.has_first_read())?;
        if last.time.start >= since && last.result.is_ok() {
            return None;
        }
        self.is_read_awaited |= last.time.start < since;
        self.failed_over.get_or_insert(Timestamp::ZERO);
        Some(match &last.result {
            Err(why) => (why.clone(), self.is_read_slow),
            Ok(_) => ("has not ended".to_owned(), true),
        })
    }

    fn write_due(&self, now: Timestamp) -> Option<Timestamp> {
        self.write_slot(now).filter(|_| !self.needs_fresh_read())
    }

    /// Returns when the pace allows the next write.
    fn write_slot(&self, now: Timestamp) -> Option<Timestamp> {
        let is_burst = now < self.pace.burst_end;
        let has_room = self.writing.len() < if is_burst { self.pace.burst_writes } else { 1 };
        let writes = matches!(self.phase, Phase::Scenario | Phase::LastWrite { .. });
        self.pace.next.filter(|_| writes && has_room)
    }

    fn read_due(&self) -> Option<Timestamp> {
        let is_back = |since| self.has_written_since(since);
        match self.phase {
            _ if self.commands.read.is_none() || self.reading.is_some() => None,
            Phase::Scenario if self.is_read_awaited => Some(Timestamp::ZERO),
            Phase::Scenario | Phase::LastWrite { .. } if self.needs_fresh_read() => {
                self.fresh_read_due()
            }
            Phase::Scenario if !self.history.has_first_read() => Some(self.next_read),
            Phase::Scenario => self
                .failed_over
                .is_some_and(is_back)
                .then_some(self.next_read),
            Phase::FinalRead { .. } => Some(self.next_read),
            Phase::Paused | Phase::LastWrite { .. } | Phase::Done { .. } => None,
        }
    }

    fn start_write(&mut self, now: Timestamp, shell: &mut dyn Shell) {
        let number = self.history.begin_write(now);
        self.is_read_fresh = false;
        let line = self
            .commands
            .write
            .replace(WRITE_NUMBER, &number.to_string());
        let command = self.start(line, shell::MESSAGE_BYTES, shell);
        self.writing.push(Writing { command, number });
        if now >= self.pace.burst_end {
            self.pace.next = Some(now + self.pace.every);
        }
    }

    fn start(&self, line: String, output_max: usize, shell: &mut dyn Shell) -> CommandId {
        let command = Command {
            line,
            timeout: self.commands.timeout,
            output_max,
        };
        shell.start(self.machine, command)
    }

    fn written(&mut self, at: Timestamp, number: i64, finished: &Finished) -> Vec<Look> {
        let started = self.history.write(number).map_or(at, |it| it.started);
        // The server was not down while it acknowledged other writes.
        let silent_since = self.acknowledged.map_or(started, |it| it.max(started));
        let outage = (silent_since, false);
        if !finished.is_success() {
            self.history
                .end_write(number, at, Err(finished.describe(0)));
            // A server that refuses at once must not be flooded by a burst.
            self.pace.next = self.pace.next.max(Some(started + self.pace.every));
            return vec![outage];
        }
        self.history.end_write(number, at, Ok(first_line(finished)));
        self.has_recovered |= matches!(self.phase, Phase::LastWrite { since } if started >= since);
        if self.acknowledged.is_none() {
            // The server is up, so the first read can succeed now.
            self.next_read = at;
        }
        self.acknowledged = Some(at);
        self.longest_latency = self.longest_latency.max(at.since(started));
        let stalled = (at.since(silent_since) >= STALL).then_some(outage);
        stalled.into_iter().chain([(at, true)]).collect()
    }

    /// Proceeds to the final read once the last write is acknowledged or `settle` has passed.
    fn end_writing(&mut self, now: Timestamp) {
        let (Phase::LastWrite { since }, true) = (self.phase, self.writing.is_empty()) else {
            return;
        };
        let settle = self.commands.settle;
        let has_tried = self.needs_fresh_read()
            || self
                .history
                .writes
                .last()
                .is_some_and(|it| it.started >= since);
        let until = match self.has_recovered {
            _ if self.acknowledged.is_none() => None,
            true => Some(now + settle),
            // The server has not recovered within `settle`, but one read may still show lost
            // writes.
            false if has_tried && now >= since + settle => Some(now),
            false => return,
        };
        let until = until.filter(|_| self.commands.read.is_some());
        let unread = Phase::Done { was_read: false };
        self.phase = until.map_or(unread, |until| Phase::FinalRead { until });
        self.next_read = now;
    }

    fn read(&mut self, began: Timestamp, at: Timestamp, finished: &Finished) {
        (self.reading, self.next_read, self.is_read_awaited) = (None, at + RETRY_EVERY, false);
        self.pace.next.get_or_insert(at);
        let numbers = self.parse(finished, self.history.prints_only_numbers);
        let was_read = numbers.is_ok();
        self.is_read_fresh = was_read
            && began >= self.history.last_disturbance()
            && self.write_slot(at).is_some_and(|it| it <= at);
        self.is_read_slow = matches!(finished.end, shell::End::TimedOut(_));
        self.failed_over
            .take_if(|since| was_read && *since <= began);
        let is_final = matches!(self.phase, Phase::FinalRead { .. });
        self.history.read(began..at, &numbers, !is_final);
        let Phase::FinalRead { until } = self.phase else {
            return;
        };
        if was_read && at < until && self.may_come_back() {
            let until = until.min(at + STALE_MAX);
            self.phase = Phase::FinalRead { until };
        } else if was_read || at >= until {
            self.phase = Phase::Done { was_read };
        }
    }

    /// Returns whether values are missing that may still reappear, as after a stale read.
    fn may_come_back(&self) -> bool {
        self.history.missing().next().is_some()
    }
}

fn first_line(finished: &Finished) -> String {
    let mut lines = finished.stdout.lines().chain(finished.stderr.lines());
    let line = lines.find(|it| !it.trim().is_empty());
    shell::printable(line.unwrap_or_default(), WRITE_CHARACTERS_MAX)
}
