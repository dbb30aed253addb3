//! The program of a Generic Application or similar resource: a child process that does not outlive
//! its resource host.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io::{self, PipeReader};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rustix::process::{
    Pid, Signal, WaitId, WaitIdOptions, getppid, kill_process, set_parent_process_death_signal,
    waitid,
};

use crate::family;
use crate::launch::{self, Launch};
use crate::output::{Logged, Tail};
use crate::registry::REGISTRY;
use crate::server::SERVER_SERVICE;

/// The polling interval while waiting for a program to exit.
const LOOK_EVERY: Duration = Duration::from_millis(5);

/// The number of bytes at the end of a program's output that are kept for reports.
const OUTPUT_BYTES: usize = 4_096;

/// The settings for starting a program.
#[derive(Debug)]
pub(crate) struct Start<'a> {
    /// The program and its arguments, as a shell would read them.
    pub(crate) command_line: Cow<'a, str>,
    /// An extra argument, which is appended without shell parsing.
    pub(crate) argument: Option<&'a str>,
    /// The working directory; empty: that of the host.
    pub(crate) folder: &'a str,
    /// The user to run as; empty: the machine's user.
    pub(crate) user: &'a str,
    /// More environment variables as a JSON object, or empty.
    pub(crate) environment: &'a str,
    /// The machine's network namespace, if it differs from that of the resource host.
    pub(crate) namespace: Option<&'a Path>,
    /// The machine's registry.
    pub(crate) registry: Option<&'a Path>,
    /// The socket of the machine's server service.
    pub(crate) server_service: Option<&'a Path>,
    /// The value of [`family::PROGRAM`] that marks its processes.
    pub(crate) mark: String,
}

impl Start<'_> {
    fn command(&self, launch: &Launch) -> io::Result<Command> {
        let ours = std::env::current_exe()?;
        launch.check(&ours)?;
        let mut command = launch.command(&ours);
        // In a group of its own, so that a script's `kill 0` does not hit the cluster service.
        command.env(family::PROGRAM, &self.mark).process_group(0);
        command.envs(self.registry.map(|it| (REGISTRY, it)));
        command.envs(self.server_service.map(|it| (SERVER_SERVICE, it)));
        Ok(command)
    }

    /// Returns the machine's launch settings, combined with those of the resource.
    pub(crate) fn launch(&self) -> io::Result<Launch> {
        let machine = std::env::var_os(launch::MACHINE).map(|it| Launch::read(it.as_ref()));
        let machine = machine.transpose()?.unwrap_or_default();
        let own_user = Some(self.user).filter(|it| !it.is_empty());
        let base = match machine.is_directory_of_programs {
            true => machine.directory.clone(),
            false => std::env::current_dir()?,
        };
        let mut launch = Launch {
            argv: self.argv()?,
            directory: base.join(self.folder).components().collect(),
            user: own_user.map(str::to_owned).or(machine.user),
            owner: std::process::id(),
            network: self.namespace.map(Path::to_owned),
            container: None,
            ..machine
        };
        if !self.environment.is_empty() {
            let own: BTreeMap<String, String> = serde_json::from_str(self.environment)?;
            launch.environment.extend(own);
        }
        Ok(launch)
    }

    fn argv(&self) -> io::Result<Vec<String>> {
        let argv = shlex::split(&self.command_line).filter(|argv| !argv.is_empty());
        let mut argv = argv.ok_or_else(|| {
            let why = format!("`{}` is not a command line", self.command_line);
            io::Error::new(io::ErrorKind::InvalidInput, why)
        })?;
        argv.extend(self.argument.map(str::to_owned));
        Ok(argv)
    }
}

/// A program that was started.
#[derive(Debug)]
pub(crate) struct Program {
    mark: String,
    pid: Pid,
    child: Arc<Mutex<Child>>,
    output: Tail,
}

impl Program {
    /// Returns the value of [`family::PROGRAM`] in its processes.
    pub(crate) fn mark(&self) -> &str {
        &self.mark
    }

    /// Starts a program; `ended` is called when it ends, for whatever reason.
    pub(crate) fn start(
        start: &Start<'_>,
        ended: impl FnOnce() + Send + 'static,
    ) -> io::Result<Self> {
        let mut command = start.command(&start.launch()?)?;
        let (output, printed) = io::pipe()?;
        command.stdin(Stdio::null());
        command.stdout(printed.try_clone()?).stderr(printed);
        Self::of(&start.mark, command.spawn()?, output, ended)
    }

    /// Starts a program like [`Self::start`], and also returns its standard input and output.
    pub(crate) fn start_piped(
        start: &Start<'_>,
        launch: &Launch,
        ended: impl FnOnce() + Send + 'static,
    ) -> io::Result<(Self, ChildStdin, ChildStdout)> {
        let mut command = start.command(launch)?;
        let (output, printed) = io::pipe()?;
        let mut child = command
            .stderr(printed)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()?;
        let to = child.stdin.take();
        let from = child.stdout.take();
        let program = Self::of(&start.mark, child, output, ended)?;
        match (to, from) {
            (Some(to), Some(from)) => Ok((program, to, from)),
            _ => Err(io::Error::other("the program has no standard streams")),
        }
    }

    fn of(
        mark: &str,
        child: Child,
        output: PipeReader,
        ended: impl FnOnce() + Send + 'static,
    ) -> io::Result<Self> {
        let mark = mark.to_owned();
        let pid = i32::try_from(child.id()).ok().and_then(Pid::from_raw);
        let pid = pid.ok_or_else(|| io::Error::other("the system gave no process id"))?;
        let child = Arc::new(Mutex::new(child));
        let reaper = Arc::clone(&child);
        thread::spawn(move || {
            // Wait without reaping, so that the PID is not reused while another thread may signal
            // it.
            let exited = WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
            let _status = waitid(WaitId::Pid(pid), exited);
            let _reaped = reaper.lock().wait();
            ended();
        });
        let output = Tail::of(Logged(output), OUTPUT_BYTES);
        Ok(Self {
            mark,
            pid,
            child,
            output,
        })
    }

    /// Returns the tail of the program's output.
    pub(crate) fn output(&self) -> String {
        match self.runs() {
            true => self.output.so_far(),
            false => self.output.text().0,
        }
    }

    /// Waits for the program and returns its exit code, or `None` if a signal ended it. Kills the
    /// program as soon as `is_given_up` returns true.
    pub(crate) fn exit_code(&self, is_given_up: impl Fn() -> bool) -> Option<i32> {
        while self.runs() {
            if is_given_up() {
                self.kill();
                return None;
            }
            thread::sleep(LOOK_EVERY);
        }
        self.child.lock().try_wait().ok().flatten()?.code()
    }

    pub(crate) fn runs(&self) -> bool {
        self.child.lock().try_wait().is_ok_and(|it| it.is_none())
    }

    /// Sends SIGTERM and waits up to `timeout`. Returns whether the program has exited.
    pub(crate) fn ask_to_end(&self, timeout: Duration) -> bool {
        self.signal(Signal::TERM);
        self.wait(timeout)
    }

    /// Waits up to `timeout` for the program to exit, and returns whether it has.
    pub(crate) fn wait(&self, timeout: Duration) -> bool {
        let until = Instant::now() + timeout;
        while self.runs() {
            if Instant::now() >= until {
                return false;
            }
            thread::sleep(LOOK_EVERY);
        }
        true
    }

    /// Suspends or resumes the program and all its descendants.
    pub(crate) fn set_stopped(&self, is_stopped: bool) {
        let signal = if is_stopped {
            Signal::STOP
        } else {
            Signal::CONT
        };
        family::signal(
            &family::Processes::read().programs(family::PROGRAM, &self.mark),
            signal,
        );
    }

    /// Kills the program and all its descendants.
    pub(crate) fn kill(&self) {
        family::kill(family::PROGRAM, &self.mark);
        // A process that has only just started may not show its marker yet.
        self.signal(Signal::KILL);
        self.wait(Duration::from_secs(10));
    }

    fn signal(&self, signal: Signal) {
        let mut child = self.child.lock();
        if child.try_wait().is_ok_and(|it| it.is_none()) {
            // The process may have just exited, which is the aim anyway.
            let _ended = kill_process(self.pid, signal);
        }
    }
}

/// Replaces this process with a program that dies with the resource host `host`, optionally in a
/// network namespace. Returns only on failure.
#[must_use]
pub fn execute(host: i32, namespace: Option<&Path>, argv: &[OsString]) -> io::Error {
    if let Some(Err(error)) = namespace.map(crate::enter) {
        return error;
    }
    if let Err(error) = set_parent_process_death_signal(Some(Signal::KILL)) {
        return error.into();
    }
    // The host may have ended before the signal was arranged.
    if getppid() != Pid::from_raw(host) {
        return io::Error::other("the resource host has ended");
    }
    let Some((program, arguments)) = argv.split_first() else {
        return io::Error::new(
            io::ErrorKind::InvalidInput,
            "there is no command to execute",
        );
    };
    Command::new(program).args(arguments).exec()
}
