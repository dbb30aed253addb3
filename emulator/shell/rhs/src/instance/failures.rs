//! Reports why a resource's program failed, to the node's log and the lab's report.

use std::io;

use base::code;

use super::Instance;
use crate::outside::Failure;
use crate::program::Program;

impl Instance {
    /// Reports a program that has exited unexpectedly, once per run.
    pub(super) fn report_exit(&mut self) {
        let plug_in = self.plug_in.as_ref().map(|it| &it.program);
        let program = self.program.as_ref().or(plug_in).filter(|it| !it.runs());
        let Some(program) = program.filter(|_| !self.broken && self.reported != self.runs) else {
            return;
        };
        self.report_end("", program);
        self.reported = self.runs;
    }

    /// Reports the exit code and output of a program or script; `which` comes first in the message.
    pub(super) fn report_end(&self, which: &str, program: &Program) {
        let exit_code = program.exit_code(|| true);
        let end = exit_code.map_or("was killed".to_owned(), |it| format!("exited with {it}"));
        self.report(Failure {
            what: format!("{which}{end}"),
            exit_code,
            output: program.output(),
            is_starting: false,
        });
    }

    /// Reports why a program did not start, and returns the error code.
    pub(super) fn start_failed(&self, error: &io::Error) -> u32 {
        self.report(Failure::of(format!("cannot be started: {error}")));
        let code = error.raw_os_error();
        let code = code.and_then(|code| u32::try_from(code).ok());
        code.unwrap_or(code::FILE_NOT_FOUND)
    }

    pub(super) fn report(&self, failure: Failure) {
        eprintln!("{} {}", self.spec.name, failure.what);
        self.hold.report(failure);
    }
}
