//! A `command` client and a fake server that run in virtual time.

use std::collections::BTreeMap;
use std::time::Duration;

use base::Timestamp;
use lab_backend::shell::{Command, CommandId, End, Finished, Shell};
use lab_environment::net::Station;
use lab_file::model::{Anomaly, WorkloadCommands};
use lab_report::report::writes::{FailoverRef, StepRef, Writes};

use crate::workload::command::CommandClient;
use crate::workload::lost::{Disruption, Explained, Suspects};

/// Each command takes this long, unless the server is slow.
pub(super) const LATENCY: Duration = Duration::from_millis(10);
pub(super) const EVERY: Duration = Duration::from_millis(100);

/// A fake server that stores a list of numbers. A command takes effect when it ends.
#[derive(Default)]
pub(super) struct Server {
    pub(super) now: Timestamp,
    pub(super) numbers: Vec<i64>,
    pub(super) is_down: bool,
    is_register: bool,
    pub(super) is_read_only: bool,
    pub(super) latency: Duration,
    /// Replaces the result of reads.
    pub(super) read: Option<Finished>,
    running: BTreeMap<CommandId, (Timestamp, String)>,
    started: u64,
}

impl Shell for Server {
    fn start(&mut self, _: Station, command: Command) -> CommandId {
        self.started += 1;
        let is_read = command.line == "read";
        let ends = self.now + if is_read { LATENCY } else { self.latency };
        let id = CommandId(self.started);
        self.running.insert(id, (ends, command.line));
        id
    }

    fn result(&mut self, id: CommandId) -> Option<(Timestamp, Finished)> {
        self.running.get(&id).filter(|(at, _)| *at <= self.now)?;
        let (at, line) = self.running.remove(&id)?;
        Some((at, self.answer(&line)))
    }

    fn cancel(&mut self, id: CommandId) {
        self.running.remove(&id);
    }
}

impl Server {
    fn answer(&mut self, line: &str) -> Finished {
        match line.strip_prefix("add ") {
            _ if self.is_down => printed(2, "", "connection refused"),
            Some(_) if self.is_read_only => printed(1, "", "read-only"),
            Some(number) => {
                self.numbers.retain(|_| !self.is_register);
                self.numbers.push(number.parse().unwrap());
                printed(0, "OK\n", "")
            }
            None => self.read.clone().unwrap_or_else(|| {
                let lines: String = self.numbers.iter().map(|it| format!("{it}\n")).collect();
                printed(0, &lines, "")
            }),
        }
    }
}

pub(super) fn printed(code: i32, stdout: &str, stderr: &str) -> Finished {
    Finished {
        stdout: stdout.to_owned(),
        stderr: stderr.to_owned(),
        ..Finished::silent(End::Exited(code))
    }
}

pub(super) struct Test {
    pub(super) client: CommandClient,
    pub(super) server: Server,
    faults: Vec<Disruption>,
    failovers: Vec<Explained>,
}

impl Test {
    pub(super) fn new() -> Self {
        let commands = WorkloadCommands {
            write: "add {n}".to_owned(),
            read: Some("read".to_owned()),
            timeout: Duration::from_secs(5),
            settle: Duration::from_secs(3),
            forbidden: vec![
                Anomaly::DamagedRecord,
                Anomaly::StaleRead,
                Anomaly::UnwrittenValue,
                Anomaly::Duplicate,
            ],
            allowed: Vec::new(),
            is_register: false,
        };
        Self {
            client: CommandClient::new(Station(3), commands, EVERY),
            server: Server {
                latency: LATENCY,
                ..Server::default()
            },
            faults: Vec::new(),
            failovers: Vec::new(),
        }
    }

    pub(super) fn register() -> Self {
        let mut test = Self::new();
        let commands = WorkloadCommands {
            is_register: true,
            ..test.client.commands
        };
        test.client = CommandClient::new(Station(3), commands, EVERY);
        test.server.is_register = true;
        test
    }

    /// Waits for the read that comes before a fault.
    pub(super) fn read(&mut self) -> &mut Self {
        while !self.client.has_read(self.server.now) {
            self.run(1);
        }
        self
    }

    pub(super) fn run(&mut self, millis: u64) -> &mut Self {
        for _ in 0..millis {
            self.client.work(self.server.now, &mut self.server);
            self.server.now = self.server.now + Duration::from_millis(1);
        }
        self
    }

    pub(super) fn with(&mut self, change: impl FnOnce(&mut Server)) -> &mut Self {
        change(&mut self.server);
        self
    }

    pub(super) fn fault(&mut self, change: impl FnOnce(&mut Server)) -> &mut Self {
        let at = self.server.now;
        let step = StepRef {
            at: at.into(),
            place: format!("line {}", self.faults.len() + 1),
            row: self.faults.len(),
            text: "fault".to_owned(),
        };
        let is_fault = true;
        self.client.note_disruption(at);
        self.faults.push(Disruption { at, is_fault, step });
        self.with(change)
    }

    /// Injects a fault after which the server starts on the next node.
    pub(super) fn failover(&mut self, change: impl FnOnce(&mut Server)) -> &mut Self {
        self.fault(change);
        let at = self.server.now;
        let count = self.failovers.len();
        self.failovers.push(Explained {
            at,
            failover: FailoverRef {
                group: "db".to_owned(),
                from: format!("n{}", count + 1),
                to: format!("n{}", count + 2),
                at: at.into(),
            },
            cause: self.faults.last().map(|it| it.step.clone()),
        });
        self.client.note_failover(at);
        self
    }

    pub(super) fn finish(&mut self) -> &mut Self {
        self.client.finish(self.server.now, &mut self.server);
        self
    }

    pub(super) fn result(&mut self) -> Writes {
        assert!(self.run(10_000).client.is_done());
        let steps = &self.faults;
        let failovers = &self.failovers;
        self.client.assess(Suspects { steps, failovers }, || None)
    }

    pub(super) fn doubt(&mut self) -> String {
        self.finish().result().inconclusive.unwrap()
    }
}
