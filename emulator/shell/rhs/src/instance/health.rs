//! Health checks that are commands: `looks-alive` and `is-alive` of generic resources.

use std::time::{Duration, Instant};

use base::code;
use top::rcm::EntryResult;
use top::restype::Hosted;

use super::{Instance, Work};
use crate::family;
use crate::outside::Failure;
use crate::program::{Program, Start};

/// The timeout of a check command, unless its resource has `check-timeout`.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The pause between two checks while Online is pending.
const PROBE_EVERY: Duration = Duration::from_millis(200);

impl Instance {
    /// Returns the result of Online, after the resource's program has been started. A program may
    /// need a while before it serves, so Online is pending until the check command first succeeds.
    /// Resource control applies the pending timeout.
    pub(super) fn await_health(&mut self) -> EntryResult {
        if self.check_command(true).is_empty() {
            return EntryResult::Success;
        }
        self.begin_probes()
    }

    /// Makes Online pending until a probe (a repeated health check) succeeds.
    pub(super) fn begin_probes(&mut self) -> EntryResult {
        self.probes += 1;
        self.awaited = Some(self.probes);
        let _closed = self.to_myself.send(Work::Probe(self.probes));
        EntryResult::Pending
    }

    /// Checks a resource whose Online is pending.
    pub(super) fn probe(&mut self, probe: u64) {
        if self.awaited != Some(probe) {
            return;
        }
        if self.broken || !self.program.as_ref().is_none_or(Program::runs) {
            eprintln!("{} ended before it was healthy", self.spec.name);
            self.report_exit();
            self.terminate();
            let code = code::RESOURCE_FAILED;
            self.shared
                .finished(self.resource, EntryResult::Failure { code });
        } else if let Some(Err(code)) = self.is_starting.then(|| self.acquire())
            && !self.is_starting
        {
            self.terminate();
            self.shared
                .finished(self.resource, EntryResult::Failure { code });
        } else if !self.is_starting && self.run_check(true).is_ok() {
            self.awaited = None;
            self.shared.finished(self.resource, EntryResult::Success);
        } else {
            self.later(PROBE_EVERY, Work::Probe(probe));
        }
    }

    /// Runs the command of IsAlive or of LooksAlive, if there is one.
    pub(super) fn run_check(&self, thorough: bool) -> Result<(), u32> {
        let command = self.check_command(thorough);
        if command.is_empty() {
            return Ok(());
        }
        let Err(check) = self.run_command(command) else {
            return Ok(());
        };
        let name = &self.spec.name;
        let why = &check.what;
        eprintln!("{name}: health check `{command}` {why}");
        let server = self.program.as_ref().map(Program::output);
        self.hold.report(Failure {
            what: format!("is not healthy: `{command}` {why}"),
            output: format!("{}\n{}", server.unwrap_or_default(), check.output),
            is_starting: self.awaited.is_some(),
            ..check
        });
        Err(code::RESOURCE_FAILED)
    }

    /// Returns the check command. Without a command of its own, IsAlive uses that of LooksAlive: a
    /// failed LooksAlive only triggers IsAlive, so IsAlive must detect the same failure.
    fn check_command(&self, thorough: bool) -> &str {
        match self.value(Hosted::IS_ALIVE) {
            command if thorough && !command.is_empty() => command,
            _ => self.value(Hosted::LOOKS_ALIVE),
        }
    }

    fn run_command(&self, command: &str) -> Result<(), Failure> {
        let millis = self.value(Hosted::CHECK_TIMEOUT).parse();
        let timeout = millis.map_or(TIMEOUT, Duration::from_millis);
        let start = Start {
            command_line: command.into(),
            // A check gets its own marker, so it does not count as the resource's program.
            mark: family::command_mark(),
            ..self.program_start(None)
        };
        let check = Program::start(&start, || {});
        let check = check.map_err(|error| Failure::of(format!("cannot be started: {error}")))?;
        let began = Instant::now();
        let exit_code = check.exit_code(|| began.elapsed() >= timeout);
        let what = match exit_code {
            Some(0) => return Ok(()),
            Some(code) => format!("exited with {code}"),
            None => format!("did not finish within {timeout:?}"),
        };
        Err(Failure {
            exit_code,
            output: check.output(),
            ..Failure::of(what)
        })
    }
}
