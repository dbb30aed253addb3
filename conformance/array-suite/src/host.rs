//! A host that sends SCSI commands through its port to a LUN. It retries commands, writes them to
//! the transcript, and asserts their replies.

use std::sync::atomic::Ordering;
use std::thread;
use std::time::{Duration, Instant};

use serde::Serialize;

use crate::answer::{self, UNIT_ATTENTION, Want};
use crate::bench::Bench;
use crate::command::{Command, KEYS_BYTES};
use crate::options::Options;
use crate::port::{Answer, Port};

/// A command whose reply broke a rule.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Failure {
    /// The rule.
    pub rule: String,
    /// The port that sent the command.
    pub host: String,
    /// The command, with its fields.
    pub command: String,
    /// The command descriptor block, in hexadecimal.
    pub cdb: String,
    /// The reply that the rule demands.
    pub expected: String,
    /// The reply that was received.
    pub actual: String,
}

/// The reason why a test ends early.
#[derive(Debug, Clone)]
pub(super) enum Problem {
    /// A wrong reply; other tests can still run.
    Failed(Box<Failure>),
    /// A wrong reply after which other tests would be unsafe or meaningless.
    Fatal(Box<Failure>),
    /// No reply: a lost command, or a lost connection.
    NoReply(Box<Failure>),
    Interrupted,
}

impl Problem {
    pub(super) fn fatal(self) -> Self {
        match self {
            Self::Failed(failure) => Self::Fatal(failure),
            other => other,
        }
    }

    pub(super) fn failure(&self) -> Option<&Failure> {
        match self {
            Self::Failed(it) | Self::Fatal(it) | Self::NoReply(it) => Some(it),
            Self::Interrupted => None,
        }
    }

    /// Describes the problem in one line.
    pub(super) fn summary(&self) -> String {
        match self.failure() {
            Some(it) => format!("{} sent {} and got {}", it.host, it.command, it.actual),
            None => "the run was interrupted".to_owned(),
        }
    }
}

/// Registrations and reservation of a LUN.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Registrations {
    /// The keys, one for each registered nexus.
    pub keys: Vec<u64>,
    /// The key and type of the reservation.
    pub held: Option<(u64, u8)>,
}

/// The rule that slow replies break.
pub(super) const IN_TIME: &str = "replies must be fast enough for an owner to defend its disk";

/// The maximum number of consecutive unit attentions that are retried.
const ATTENTIONS_MAX: u32 = 32;
/// How many replies of one host may exceed the time limit. One or two slow replies may be the fault
/// of the machine that runs the tests.
const SLOW_MAX: u32 = 2;
const BUSY_PAUSE: Duration = Duration::from_millis(50);

/// A port to the LUN, with the run's rules for retries and time limits.
#[derive(Debug)]
pub(super) struct Host {
    pub name: String,
    pub port: Box<dyn Port>,
    /// A host for each single path of a multipath port; empty otherwise.
    pub paths: Vec<Self>,
    /// Whether interrupts and slow replies are ignored, as while the LUN is identified or restored.
    pub ignores_limits: bool,
    options: Options,
    slow: u32,
}

impl Host {
    pub(super) fn new(port: Box<dyn Port>, options: &Options) -> Self {
        Self {
            name: port.name(),
            port,
            paths: Vec::new(),
            ignores_limits: false,
            options: options.clone(),
            slow: 0,
        }
    }

    /// Sends a command, and repeats it as a disk driver does: after a unit attention, and for a
    /// while when the LUN is busy.
    pub(super) fn send(&mut self, command: &Command) -> Result<Answer, String> {
        let start = Instant::now();
        let mut attentions = 0;
        loop {
            let reply = self.send_once(command)?;
            if matches!(reply.sense, Some((UNIT_ATTENTION, _))) && attentions < ATTENTIONS_MAX {
                attentions += 1;
            } else if answer::is_busy(&reply) && start.elapsed() < self.options.timing.limit {
                thread::sleep(BUSY_PAUSE);
            } else {
                return Ok(reply);
            }
        }
    }

    fn send_once(&mut self, command: &Command) -> Result<Answer, String> {
        let cdb = &command.cdb;
        let data_out = &command.data_out;
        let sent = Instant::now();
        let reply = self.port.send(cdb, data_out, command.data_in_max);
        let transcript = &self.options.transcript;
        transcript.exchange(&self.name, (cdb, data_out), reply.as_ref(), sent);
        reply
    }

    /// Sends a command that must get some reply in time. `want` is only for the message.
    pub(super) fn ask(
        &mut self,
        rule: &str,
        command: &Command,
        want: Want,
    ) -> Result<Answer, Problem> {
        if !self.ignores_limits && self.options.interrupt.load(Ordering::SeqCst) {
            return Err(Problem::Interrupted);
        }
        let start = Instant::now();
        let reply = self.send(command).map_err(|why| {
            let actual = format!("no reply ({why})");
            Problem::NoReply(self.failure(rule, command, want.to_string(), actual))
        })?;
        if !answer::is_busy(&reply) {
            self.check_time(command, start.elapsed())?;
        }
        Ok(reply)
    }

    fn check_time(&mut self, command: &Command, took: Duration) -> Result<(), Problem> {
        let limit = self.options.timing.limit;
        self.slow += u32::from(took > limit);
        if took <= limit || self.slow <= SLOW_MAX || self.ignores_limits {
            return Ok(());
        }
        let expected = format!("a reply within {limit:.1?}");
        let actual = format!("a reply after {took:.1?}; {} were late", self.slow);
        Err(Problem::Fatal(
            self.failure(IN_TIME, command, expected, actual),
        ))
    }

    /// Sends a command, asserts its status, and returns its data.
    pub(super) fn expect(
        &mut self,
        rule: &str,
        command: &Command,
        want: Want,
    ) -> Result<Vec<u8>, Problem> {
        let reply = self.ask(rule, command, want)?;
        if want.takes(&reply) {
            return Ok(reply.data);
        }
        Err(self.wrong(rule, command, want.to_string(), answer::explained(&reply)))
    }

    /// Sends a command that must succeed with data that `parse` accepts.
    pub(super) fn fetch<T>(
        &mut self,
        rule: &str,
        command: &Command,
        parse: impl FnOnce(&[u8]) -> Option<T>,
    ) -> Result<T, Problem> {
        let data = self.expect(rule, command, Want::Good)?;
        parse(&data).ok_or_else(|| {
            let head = hex::encode(&data[..data.len().min(16)]);
            let actual = format!("{} bytes that start with {head}", data.len());
            self.wrong(rule, command, "complete, well-formed data", actual)
        })
    }

    pub(super) fn keys(&mut self, rule: &str) -> Result<Vec<u64>, Problem> {
        let (_, keys) = self.fetch(rule, &Command::read_keys(KEYS_BYTES), Bench::keys)?;
        Ok(keys)
    }

    pub(super) fn reservation(&mut self, rule: &str) -> Result<Option<(u64, u8)>, Problem> {
        self.fetch(rule, &Command::read_reservation(), Bench::reservation)
    }

    pub(super) fn registrations(&mut self) -> Result<Registrations, Problem> {
        let rule = "the LUN must support persistent reservations";
        Ok(Registrations {
            keys: self.keys(rule)?,
            held: self.reservation(rule)?,
        })
    }

    /// Returns the problem for a command that got the wrong reply.
    pub(super) fn wrong(
        &self,
        rule: &str,
        command: &Command,
        expected: impl Into<String>,
        actual: impl Into<String>,
    ) -> Problem {
        Problem::Failed(self.failure(rule, command, expected.into(), actual.into()))
    }

    fn failure(
        &self,
        rule: &str,
        command: &Command,
        expected: String,
        actual: String,
    ) -> Box<Failure> {
        Box::new(Failure {
            rule: rule.to_owned(),
            host: self.name.clone(),
            command: command.describe(),
            cdb: hex::encode(&command.cdb),
            expected,
            actual,
        })
    }

    /// Opens another session of this host's initiator on an active path, if the transport supports
    /// that.
    pub(super) fn extra_session(&mut self, number: u16) -> Result<Option<Self>, String> {
        let active = self.paths.iter_mut().position(|path| !path.is_standby());
        let through = active.map_or(&mut self.port, |at| &mut self.paths[at].port);
        let port = through.extra_session(number)?;
        Ok(port.map(|port| Self::new(port, &self.options)))
    }

    /// Returns whether this is a standby path (ALUA), which serves reservations but no blocks.
    pub(super) fn is_standby(&mut self) -> bool {
        let reply = self.send(&Command::test_unit_ready());
        reply.is_ok_and(|it| answer::is_standby(&it))
    }
}
