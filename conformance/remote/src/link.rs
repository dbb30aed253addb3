//! One SSH session that stays, with an agent at its end: a request a line, an answer a line.

use std::io::{BufRead, BufReader, Read, Write};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, SyncSender};
use std::thread;
use std::time::Duration;

use serde::Deserialize;

/// What answers begin with; banners and profiles print other lines.
const MARK: &str = "#la ";
const LINE_BYTES_MAX: u64 = 8 << 20;
/// Whoever has to type a password uses an agent; a dead link ends within half a minute.
const OPTIONS: [&str; 4] = [
    "BatchMode=yes",
    "ConnectTimeout=10",
    "ServerAliveInterval=10",
    "ServerAliveCountMax=2",
];

/// How a command ended.
#[derive(Debug, Clone, Default, Deserialize)]
pub(crate) struct Answer {
    pub(crate) ok: bool,
    /// What it printed, or why it failed.
    pub(crate) text: String,
    /// The product's error number, or 0.
    #[serde(default)]
    pub(crate) code: u32,
}

impl Answer {
    pub(crate) fn done(self) -> Result<String, String> {
        match self.ok {
            true => Ok(self.text),
            false => Err(self.text),
        }
    }
}

#[derive(Debug)]
pub(crate) struct Link {
    ssh: Child,
    answers: Receiver<Result<Answer, String>>,
    /// Requests that were not answered yet.
    open: u32,
}

impl Link {
    /// Returns at once: requests wait until the session stands.
    pub(crate) fn open(
        destination: &str,
        (shell, agent): (String, String),
    ) -> Result<Self, String> {
        let mut ssh = Command::new("ssh");
        ssh.args(OPTIONS.map(|it| format!("-o{it}")));
        ssh.args(["-T", "--", destination, &shell]);
        Self::through(ssh, &agent).map_err(|why| format!("cannot start ssh: {why}"))
    }

    pub(crate) fn through(mut command: Command, agent: &str) -> std::io::Result<Self> {
        let (said, says) = std::io::pipe()?;
        command
            .stdin(Stdio::piped())
            .stdout(says.try_clone()?)
            .stderr(says);
        // Ctrl-C is not to reach it: changes are taken back through it.
        let ssh = command.process_group(0).spawn()?;
        let (sender, answers) = mpsc::sync_channel(4);
        thread::spawn(move || listen(BufReader::new(said), &sender));
        let mut link = Self {
            ssh,
            answers,
            open: 0,
        };
        link.write(agent);
        Ok(link)
    }

    pub(crate) fn send(&mut self, request: &str) {
        self.open += 1;
        self.write(request);
    }

    pub(crate) fn is_busy(&self) -> bool {
        self.open > 0
    }

    /// The answer to the last request, if it comes in time. After an error the link is dead.
    pub(crate) fn receive(&mut self, patience: Duration) -> Result<Option<Answer>, String> {
        loop {
            let answer = match self.answers.recv_timeout(patience) {
                Ok(answer) => answer?,
                Err(RecvTimeoutError::Timeout) => return Ok(None),
                Err(RecvTimeoutError::Disconnected) => return Err(ENDED.to_owned()),
            };
            self.open = self.open.saturating_sub(1);
            if !self.is_busy() {
                return Ok(Some(answer));
            }
        }
    }

    fn write(&mut self, line: &str) {
        if let Some(input) = &mut self.ssh.stdin {
            // A client that has ended says why, which tells more than the broken pipe.
            let _ended = input.write_all(format!("{line}\n").as_bytes());
        }
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        let _ended_before = self.ssh.kill();
        let _status = self.ssh.wait();
    }
}

const ENDED: &str = "the session has ended";

/// Passes answers on, and in the end the last other line: why the session ended.
fn listen(mut said: impl BufRead, answers: &SyncSender<Result<Answer, String>>) {
    let mut last = ENDED.to_owned();
    while let Some(line) = next_line(&mut said) {
        if let Some((_, answer)) = line.split_once(MARK) {
            let answer = serde_json::from_str(answer);
            let answer = answer.map_err(|why| format!("its answer cannot be read: {why}"));
            if answers.send(answer).is_err() {
                return;
            }
        } else if !line.is_empty() {
            last = line
                .chars()
                .filter(|it| !it.is_control())
                .take(300)
                .collect();
        }
    }
    let _nobody_listens = answers.send(Err(last));
}

fn next_line(said: &mut impl BufRead) -> Option<String> {
    let mut line = Vec::new();
    let read = said
        .take(LINE_BYTES_MAX)
        .read_until(b'\n', &mut line)
        .ok()?;
    (read > 0).then(|| String::from_utf8_lossy(&line).trim().to_owned())
}
