//! A shell that stays open on a host, and runs one command at a time with binary input and output.

use std::io::{self, BufRead, BufReader, Read, Write};
use std::ops::Range;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender, SyncSender};
use std::thread;
use std::time::Duration;

const PROLOGUE: &str = include_str!("shell.sh");
const EXIT_MARK: &str = "#looksalive exit ";
const END_MARK: &str = "#looksalive end";
/// The maximum size of a reply. The hexadecimal dump of the largest read is about 200 KiB.
const REPLY_BYTES_MAX: u64 = 4 << 20;
/// How long to wait for a reply: longer than the timeout that the tools are given, so that they can
/// report their own timeout.
const REPLY_TIMEOUT: Duration = Duration::from_secs(super::request::TIMEOUT_SECONDS + 15);
/// How long a shell may take to remove its temporary files.
const EXIT_TIMEOUT: Duration = Duration::from_secs(2);
const SSH_OPTIONS: [&str; 3] = ["-oBatchMode=yes", "-oConnectTimeout=15", "-T"];

/// The machine on which commands run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Host {
    /// `[USER@]HOST[:PORT]`; `None` for this machine.
    pub ssh: Option<String>,
    pub sudo: bool,
}

/// Returns the position of `:PASSWORD` in `USER:PASSWORD@HOST`.
pub(super) fn password_in(authority: &str) -> Option<Range<usize>> {
    let end = authority.rfind('@')?;
    Some(authority.find(':').filter(|start| *start < end)?..end)
}

impl Host {
    fn command(&self) -> Command {
        let mut argv = Vec::new();
        let url = self.ssh.as_ref().map(|it| format!("ssh://{it}"));
        if let (Some(authority), Some(url)) = (&self.ssh, &url) {
            let destination = if authority.contains(':') {
                url
            } else {
                authority
            };
            argv.push("ssh");
            argv.extend(SSH_OPTIONS);
            argv.extend(["--", destination]);
        }
        if self.sudo {
            argv.extend(["sudo", "-n"]);
        }
        argv.push("sh");
        let mut command = Command::new(argv[0]);
        command.args(&argv[1..]);
        command
    }
}

/// The exit code and output of a command.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Output {
    pub code: u8,
    /// Standard error.
    pub messages: String,
    /// Standard output.
    pub data: Vec<u8>,
}

impl Output {
    pub(super) fn text(&self) -> String {
        String::from_utf8_lossy(&self.data).trim().to_owned()
    }

    /// Returns an error message that quotes the tool.
    pub(super) fn failure(&self, tool: &str) -> String {
        let code = self.code;
        let messages = one_line(&self.messages);
        format!("{tool} ended with {code}: {messages}")
    }
}

fn one_line(text: &str) -> String {
    let argv: Vec<&str> = text.split_whitespace().collect();
    let line = argv.join(" ");
    line.chars()
        .filter(|it| !it.is_control())
        .take(400)
        .collect()
}

/// A host's shell. It is started by the first command, and again after it has failed.
#[derive(Debug)]
pub(super) struct Shell {
    host: Host,
    process: Option<Process>,
}

impl Shell {
    pub(super) fn new(host: Host) -> Self {
        let process = None;
        Self { host, process }
    }

    /// Runs a program or a function of `shell.sh`. The error says why the shell gave no reply.
    pub(super) fn run(&mut self, argv: &[impl AsRef<str>], input: &[u8]) -> Result<Output, String> {
        let process = match self.process.take() {
            Some(process) => process,
            None => self.start()?,
        };
        let output = process.exchange(request_line(argv, input)?)?;
        self.process = Some(process);
        Ok(output)
    }

    fn start(&self) -> Result<Process, String> {
        let command = self.host.command();
        let program = command.get_program().display().to_string();
        Process::start(command).map_err(|why| format!("cannot start {program}: {why}"))
    }
}

fn request_line(argv: &[impl AsRef<str>], input: &[u8]) -> Result<String, String> {
    let words = shlex::try_join(argv.iter().map(AsRef::as_ref));
    let words = words.map_err(|why| format!("cannot pass a command to the shell: {why}"))?;
    let octal: String = input.iter().map(|byte| format!("\\{byte:03o}")).collect();
    Ok(format!("request '{octal}' {words}\n"))
}

#[derive(Debug)]
struct Process {
    child: Child,
    /// The requests for the shell's input. A thread writes them, because a stalled connection would
    /// block the caller for ever.
    requests: Option<Sender<String>>,
    replies: Receiver<Result<Output, String>>,
}

impl Process {
    fn start(mut command: Command) -> io::Result<Self> {
        let (output, writer) = io::pipe()?;
        command.stdin(Stdio::piped());
        command.stdout(writer.try_clone()?).stderr(writer);
        // Ctrl-C must not reach the shell, because the LUN is restored through it afterwards.
        let mut child = command.process_group(0).spawn()?;
        let mut input = child.stdin.take().ok_or(io::ErrorKind::BrokenPipe)?;
        let (requests, pending) = mpsc::channel();
        let mut lines = std::iter::once(PROLOGUE.to_owned()).chain(pending);
        thread::spawn(move || lines.try_for_each(|line| input.write_all(line.as_bytes())));
        let (sender, replies) = mpsc::sync_channel(1);
        thread::spawn(move || forward_replies(BufReader::new(output), &sender));
        Ok(Self {
            child,
            requests: Some(requests),
            replies,
        })
    }

    fn exchange(&self, request: String) -> Result<Output, String> {
        // A shell that has ended says why in its output, which is more use than a broken pipe.
        let _ended = self.requests.as_ref().map(|it| it.send(request));
        let reply = self.replies.recv_timeout(REPLY_TIMEOUT);
        reply.map_err(|error| match error {
            RecvTimeoutError::Timeout => format!("no reply within {REPLY_TIMEOUT:?}"),
            RecvTimeoutError::Disconnected => "the shell has ended".to_owned(),
        })?
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.requests = None;
        let _end_of_output = self.replies.recv_timeout(EXIT_TIMEOUT);
        let _ended_before = self.child.kill();
        let _status = self.child.wait();
    }
}

fn forward_replies(mut output: impl BufRead, replies: &SyncSender<Result<Output, String>>) {
    loop {
        let reply = read_reply((&mut output).take(REPLY_BYTES_MAX));
        let is_last = reply.is_err();
        if replies.send(reply).is_err() || is_last {
            return;
        }
    }
}

fn read_reply(output: impl BufRead) -> Result<Output, String> {
    let mut text = String::new();
    for line in output.split(b'\n').map_while(Result::ok) {
        if line == END_MARK.as_bytes() {
            return parse_reply(&text).ok_or_else(|| format!("a bad reply: {}", one_line(&text)));
        }
        text.push_str(&String::from_utf8_lossy(&line));
        text.push('\n');
    }
    Err(format!("the shell has ended: {}", one_line(&text)))
}

fn parse_reply(text: &str) -> Option<Output> {
    let (messages, rest) = text.rsplit_once(EXIT_MARK)?;
    let (code, dump) = rest.split_once('\n')?;
    Some(Output {
        code: code.parse().ok()?,
        messages: messages.trim().to_owned(),
        data: hex_bytes(dump)?,
    })
}

/// Decodes hexadecimal bytes, with any white space between them.
pub(super) fn hex_bytes(dump: &str) -> Option<Vec<u8>> {
    hex::decode(dump.split_whitespace().collect::<String>()).ok()
}
