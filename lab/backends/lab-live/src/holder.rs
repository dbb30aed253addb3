//! The process that keeps a machine's mounts and host name alive on backend `local`, by staying in
//! the machine's namespaces.

use std::io::{Read, Write};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use rhs::family;
use rhs::launch::mounts::View;

use crate::Uid;

/// The holder process. It ends when this is dropped, or with this process.
#[derive(Debug)]
pub(crate) struct Holder(Child);

impl Holder {
    /// Starts the holder, and returns once the machine's mounts exist.
    ///
    /// # Errors
    /// The system's error, or the holder's error output.
    pub(crate) fn start(program: &Path, lab: Option<&Uid>, view: &View) -> Result<Self, String> {
        let mut command = Command::new(program);
        command.args(["supervise", "--hold"]).process_group(0);
        command.envs(lab.map(|it| (family::LAB, it.as_str())));
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let child = command.stderr(Stdio::piped()).spawn();
        let mut holder = Self(child.map_err(|why| why.to_string())?);
        match holder.exchange(view) {
            Some(()) => Ok(holder),
            None => Err(holder.error_output()),
        }
    }

    pub(crate) fn process(&self) -> u32 {
        self.0.id()
    }

    fn exchange(&mut self, view: &View) -> Option<()> {
        let line = format!("{}\n", serde_json::to_string(view).ok()?);
        self.0.stdin.as_mut()?.write_all(line.as_bytes()).ok()?;
        self.0.stdout.as_mut()?.read_exact(&mut [0]).ok()
    }

    fn error_output(&mut self) -> String {
        self.0.stdin = None;
        let errors = self.0.stderr.take().map(std::io::read_to_string);
        let errors = errors.and_then(Result::ok).unwrap_or_default();
        match errors.trim_end() {
            "" => "its first process has ended without a message, as if it was killed".to_owned(),
            errors => errors.to_owned(),
        }
    }
}

impl Drop for Holder {
    fn drop(&mut self) {
        // `wait` closes the holder's standard input, which makes it exit.
        let _reaped = self.0.wait();
    }
}
