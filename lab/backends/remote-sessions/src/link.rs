//! A persistent session with the agent, the script that runs commands on a node. Each request and
//! each answer is one line.
//!
//! The node's shell prints `#la-started` before it reads anything, and the agent prints `#la-ready`
//! once it is loaded. With PowerShell remoting, the local script that relays requests prints
//! `#la-failed` if it cannot reach its node. The last marker that arrived determines the error
//! message of a failed session.

use std::io::{BufRead, BufReader, Read, Write};
use std::process::{Child, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, SyncSender};
use std::thread;
use std::time::{Duration, Instant};

use serde::Deserialize;

use crate::agent::Agent;
use crate::diagnosis::{
    NO_AGENT, NO_INPUT, NO_REPLY, NO_SHELL, REMOTING_FAILED, RESTRICTED, SSH_FAILED,
};
use crate::secrets::Secrets;
use crate::transcript;
use crate::transport::Launch;

const LINE_BYTES_MAX: u64 = 1 << 20;
/// The capacity of the queues of lines. A login banner must fit while the caller waits for another
/// node.
const LINES_MAX: usize = 256;
/// The number of recent output lines, other than answers, that an error quotes.
const QUOTED: usize = 4;
/// The maximum number of output lines, other than answers, that the transcript records per session.
const RECORDED: usize = 1000;
/// The timeout for a session's agent to start.
const START_MAX: Duration = Duration::from_secs(60);
/// The exit code of `ssh` for its own errors.
const SSH_ERROR: i32 = 255;

/// The result of a command.
#[derive(Debug, Clone, Default, Deserialize)]
pub struct Answer {
    /// Whether it succeeded.
    pub ok: bool,
    /// Its output, or the reason for its failure.
    pub text: String,
    /// The Win32 error number, or 0.
    #[serde(default)]
    pub code: u32,
}

impl Answer {
    /// Returns the command's output.
    ///
    /// # Errors
    /// The command has failed, for this reason.
    pub fn done(self) -> Result<String, String> {
        match self.ok {
            true => Ok(self.text),
            false => Err(self.text),
        }
    }
}

/// The progress of a session's start-up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stage {
    Connecting,
    Started,
    Ready,
}

/// One session with a node. Dropping it ends the session.
pub struct Link {
    node: String,
    agent: Agent,
    secrets: Secrets,
    process: Child,
    /// Lines for the standard input of `process`; `None` once that input is closed.
    input: Option<SyncSender<String>>,
    lines: Receiver<String>,
    opened: Instant,
    stage: Stage,
    /// The last lines since the last answer, such as banners and errors.
    output: Vec<String>,
    /// The number of unanswered requests.
    open: u32,
    /// The last request.
    asked: String,
    /// The start of the current silence: the last answer, or the sending of a request while none
    /// was pending.
    silent_since: Instant,
}

impl std::fmt::Debug for Link {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Link({})", self.node)
    }
}

impl Link {
    /// Starts the session without waiting for it. Requests are queued until it is established.
    pub(crate) fn open(
        node: &str,
        launch: Launch,
        agent: Agent,
        secrets: &Secrets,
    ) -> Result<Self, String> {
        transcript::write(node, "connect", &launch.loader);
        let program = launch.program;
        let link = Self::spawn(node, launch, agent, secrets);
        link.map_err(|why| format!("cannot start {program}: {why}"))
    }

    fn spawn(
        node: &str,
        Launch {
            mut command,
            agent: first_line,
            ..
        }: Launch,
        agent: Agent,
        secrets: &Secrets,
    ) -> std::io::Result<Self> {
        let (output, writer) = std::io::pipe()?;
        command
            .stdin(Stdio::piped())
            .stdout(writer.try_clone()?)
            .stderr(writer);
        // Keep Ctrl-C from ending the session, which is needed to roll changes back.
        let mut process = platform::ignore_interrupt(&mut command).spawn()?;
        let (input, requests) = mpsc::sync_channel::<String>(LINES_MAX);
        if let Some(mut pipe) = process.stdin.take() {
            // Write from a thread: the agent's script is larger than a Windows pipe's buffer, so
            // the write would block for ever if the shell hangs.
            let write = move |line: String| pipe.write_all(line.as_bytes());
            thread::spawn(move || requests.into_iter().try_for_each(write));
        }
        let (sender, lines) = mpsc::sync_channel(LINES_MAX);
        let name = node.to_owned();
        let hidden = secrets.clone();
        thread::spawn(move || listen(BufReader::new(output), &sender, &name, &hidden));
        let mut link = Self {
            node: node.to_owned(),
            agent,
            secrets: secrets.clone(),
            process,
            input: Some(input),
            lines,
            opened: Instant::now(),
            stage: Stage::Connecting,
            output: Vec::new(),
            open: 0,
            asked: String::new(),
            silent_since: Instant::now(),
        };
        link.write(&first_line);
        Ok(link)
    }

    /// Sends a command without waiting for its answer.
    pub fn send(&mut self, command: &str) {
        self.send_as(command, command);
    }

    /// Sends a command like [`Self::send`], and writes only its `name` into the transcript.
    pub fn send_as(&mut self, command: &str, name: &str) {
        transcript::write(&self.node, "request", &self.secrets.hide(name));
        if self.open == 0 {
            self.silent_since = Instant::now();
        }
        self.open += 1;
        command.clone_into(&mut self.asked);
        self.write(&self.agent.request(command));
    }

    /// Returns whether this command was the last request, and has no answer yet.
    #[must_use]
    pub fn awaits(&self, command: &str) -> bool {
        self.open > 0 && self.asked == command
    }

    /// Returns whether a running agent has left a request unanswered for longer than `time`.
    pub(crate) fn is_silent_for(&self, time: Duration) -> bool {
        self.stage == Stage::Ready && self.open > 0 && self.silent_since.elapsed() > time
    }

    /// Returns the answer to the last request; `None` if it has not come by the deadline. After an
    /// error the link is unusable.
    pub(crate) fn receive(&mut self, deadline: Instant) -> Result<Option<Answer>, String> {
        let answer = self.next_answer(deadline);
        answer.inspect_err(|why| transcript::write(&self.node, "error", why))
    }

    /// Returns a message that explains why no answer has come yet.
    pub(crate) fn silence(&self) -> String {
        self.with_output(match self.stage {
            Stage::Connecting => format!("{NO_SHELL} within {} s", self.opened.elapsed().as_secs()),
            Stage::Started => NO_INPUT.to_owned(),
            Stage::Ready => {
                let verb = self.asked.split(' ').next().unwrap_or_default();
                format!("{NO_REPLY} `{verb}`")
            }
        })
    }

    fn next_answer(&mut self, deadline: Instant) -> Result<Option<Answer>, String> {
        // Lines that are already queued are read after the deadline too, up to this limit.
        let mut late_lines = 0..LINES_MAX * 2;
        loop {
            let start = Some(self.opened + START_MAX).filter(|_| self.stage != Stage::Ready);
            let until = start.map_or(deadline, |it| it.min(deadline));
            let wait = until.saturating_duration_since(Instant::now());
            let line = match wait.is_zero() && late_lines.next().is_none() {
                true => Err(RecvTimeoutError::Timeout),
                false => self.lines.recv_timeout(wait),
            };
            match line.map(|it| self.take(&it)) {
                Ok(Ok(Some(answer))) if self.open == 0 => return Ok(Some(answer)),
                Ok(taken) => drop(taken?),
                Err(RecvTimeoutError::Timeout) if until < deadline => return Err(self.silence()),
                Err(RecvTimeoutError::Timeout) => return Ok(None),
                Err(RecvTimeoutError::Disconnected) => return Err(self.ended()),
            }
        }
    }

    fn take(&mut self, line: &str) -> Result<Option<Answer>, String> {
        if let Some((_, answer)) = line.split_once(ANSWER) {
            let answer = serde_json::from_str::<Answer>(answer);
            let mut answer = answer.map_err(|why| format!("its answer cannot be read: {why}"))?;
            if !answer.ok {
                answer.text = self.secrets.hide(&answer.text);
            }
            self.open = self.open.saturating_sub(1);
            self.silent_since = Instant::now();
            self.output.clear();
            return Ok(Some(answer));
        }
        if let Some(why) = line.strip_prefix("#la-failed ") {
            return Err(format!("{REMOTING_FAILED}: {}", self.quoted(why)));
        }
        match line.strip_prefix("#la-started").map(str::trim) {
            Some("" | "FullLanguage") => (self.stage, self.output) = (Stage::Started, Vec::new()),
            Some(mode) => return Err(format!("{RESTRICTED}, but in {}", self.quoted(mode))),
            None if line == "#la-ready" => self.stage = Stage::Ready,
            None => {
                self.output.push(self.quoted(line));
                self.output
                    .drain(..self.output.len().saturating_sub(QUOTED));
            }
        }
        Ok(None)
    }

    fn ended(&mut self) -> String {
        self.input = None;
        let exited = |_| {
            thread::sleep(Duration::from_millis(10));
            self.process.try_wait().ok().flatten()
        };
        let code = (0..100).find_map(exited).and_then(|it| it.code());
        self.with_output(match self.stage {
            _ if code == Some(SSH_ERROR) => SSH_FAILED.to_owned(),
            Stage::Connecting => NO_SHELL.to_owned(),
            Stage::Started => NO_AGENT.to_owned(),
            Stage::Ready => "the session has ended".to_owned(),
        })
    }

    fn with_output(&self, what: String) -> String {
        match self.output.is_empty() {
            true => what,
            false => format!("{what}: {}", self.output.join(" ")),
        }
    }

    fn quoted(&self, line: &str) -> String {
        let line = self.secrets.hide(line);
        line.chars()
            .filter(|it| !it.is_control())
            .take(300)
            .collect()
    }

    fn write(&mut self, line: &str) {
        if let Some(input) = &self.input {
            // Ignore a failed send: the next read reports that the process has ended, or times out.
            let _ended = input.try_send(format!("{line}\n"));
        }
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        let _ended_before = self.process.kill();
        let _status = self.process.wait();
    }
}

/// The prefix of answers, which distinguishes them from the output of banners and profiles.
const ANSWER: &str = "#la ";

/// Reads the session's output, writes each line to the transcript, and sends it to `lines`.
fn listen(mut output: impl BufRead, lines: &SyncSender<String>, node: &str, secrets: &Secrets) {
    let mut others = 0;
    let mut last_long = String::new();
    while let Some(line) = next_line(&mut output) {
        match line.split_once(ANSWER) {
            // Polls mostly return the same long answer, which is recorded only once.
            Some((_, it)) if it == last_long => transcript::write(node, "same-reply", ""),
            Some((_, it)) => {
                transcript::write(node, "reply", &secrets.hide(it));
                if it.len() > 300 {
                    it.clone_into(&mut last_long);
                }
            }
            None if line.is_empty() => continue,
            None => {
                others += 1;
                if others <= RECORDED {
                    transcript::write(node, "output", &secrets.hide(&line));
                }
            }
        }
        if lines.send(line).is_err() {
            return;
        }
    }
}

fn next_line(output: &mut impl BufRead) -> Option<String> {
    let mut line = Vec::new();
    let read = output
        .take(LINE_BYTES_MAX)
        .read_until(b'\n', &mut line)
        .ok()?;
    (read > 0).then(|| String::from_utf8_lossy(&line).trim().to_owned())
}
