//! A prefix of Wine in a temporary directory, and the monitors that run in it.

use std::fs::{self, File};
use std::io::{self, PipeReader, PipeWriter};
use std::process::Child;

use resdll::Prefix;
use rhs::family;
use tempfile::TempDir;

use crate::Subject;

/// The idle time after which Wine exits by itself, in case this process is killed.
const IDLE_SECONDS: u32 = 10;
const PRINTED: &str = "printed";

/// A Wine prefix. Dropping it kills its processes and removes its directory.
pub(crate) struct Wine {
    prefix: Prefix,
    folder: TempDir,
}

/// The process of a monitor. Dropping it kills the monitor and all that it has started.
pub(crate) struct Process {
    child: Child,
    /// The value of [`family::PROGRAM`] in the monitor and its descendants.
    pub(crate) mark: String,
}

impl Wine {
    pub(crate) fn start(subject: &Subject<'_>) -> io::Result<Self> {
        let folder = TempDir::with_prefix("looksalive-dll-")?;
        let prefix = Prefix::of_node(folder.path());
        let wine = Self { prefix, folder };
        let command = |argv: &[String]| wine.prefix.command(argv);
        wine.prefix
            .start(&subject.tools, Some(IDLE_SECONDS), command)?;
        Ok(wine)
    }

    /// Starts a monitor, and returns it with its input and its output.
    pub(crate) fn monitor(
        &self,
        subject: &Subject<'_>,
    ) -> io::Result<(Process, PipeWriter, PipeReader)> {
        let (input, to) = io::pipe()?;
        let (from, output) = io::pipe()?;
        let mark = self.folder.path().display().to_string();
        let mut command = self.prefix.command(&subject.tools.monitor(&subject.files));
        command
            .current_dir(&self.folder)
            .env(family::PROGRAM, &mark);
        let printed = File::create(self.folder.path().join(PRINTED))?;
        let child = command
            .stdin(input)
            .stdout(output)
            .stderr(printed)
            .spawn()?;
        Ok((Process { child, mark }, to, from))
    }

    /// Returns the last line that Wine or the DLL has printed.
    pub(crate) fn last_printed(&self) -> String {
        let printed = fs::read_to_string(self.folder.path().join(PRINTED)).unwrap_or_default();
        printed.lines().last().unwrap_or_default().to_owned()
    }
}

impl Drop for Wine {
    fn drop(&mut self) {
        self.prefix.stop();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ended = self.child.kill();
        let _reaped = self.child.wait();
        family::kill(family::PROGRAM, &self.mark);
    }
}
