//! Runs what a machine starts whenever it gets power: its main command, `exec` and its health
//! check.

mod process;
mod stage;

use std::fs::{self, File};
use std::io;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use lab_file::model::{Boot, Healthcheck, RestartWhen};
use parking_lot::Mutex;
use rhs::launch::{Launch, exit_code};

use crate::part_logs;
use process::Main;
pub(crate) use stage::Stage;

/// The interval at which a process or a container is polled.
const POLL: Duration = Duration::from_millis(20);
/// The interval of health checks until the first one succeeds, and of looks at the main command.
const WATCH: Duration = Duration::from_millis(200);
/// How long a command of `exec` may run.
const EXEC_MAX: Duration = Duration::from_secs(300);

/// How long a health check must succeed to confirm a recovery. A replica takes a moment to notice
/// that its peer was restarted.
const STEADY: Duration = Duration::from_secs(2);

/// The first and the longest delay before a main command is started again; Docker's values.
const RESTART_DELAYS: [Duration; 2] = [Duration::from_millis(100), Duration::from_secs(60)];
/// After this time a restarted command counts as running, and its delay starts over.
const RESTART_STEADY: Duration = Duration::from_secs(10);
/// From this delay on, a command that keeps ending makes its machine unhealthy.
const RESTART_LOOP: Duration = Duration::from_secs(3);

/// The commands of one machine, and where they run.
#[derive(Debug)]
pub(crate) struct BootCommands {
    pub(crate) boot: Boot,
    pub(crate) launch: Launch,
    /// The signal that ends the main command, if it is not SIGTERM.
    pub(crate) stop_signal: Option<String>,
    /// The `looksalive` executable.
    pub(crate) program: PathBuf,
    pub(crate) log: PathBuf,
    /// A file that exists while the last health check has succeeded, for the container engine.
    pub(crate) health_file: PathBuf,
}

/// Extra runs of the health check, whose last regular result may be older than a fault.
#[derive(Debug, Default)]
struct Probes {
    is_wanted: bool,
    /// When the last successful run began.
    success: Option<Instant>,
    /// When the last failed run ended, and why.
    failure: Option<FailedProbe>,
    /// Why the last regular run has failed while the machine was starting.
    at_start: Option<String>,
}

/// One boot of a machine. Once it is dropped, no more command is started.
#[derive(Debug)]
pub(crate) struct Booted {
    stage: Arc<Mutex<Stage>>,
    probes: Arc<Mutex<Probes>>,
    main: Main,
    has_check: bool,
}

impl Booted {
    /// Runs the commands in the background; `report` gets a phrase for each change of health.
    pub(crate) fn start(
        commands: Arc<BootCommands>,
        is_first: bool,
        report: impl Fn(&str) + Send + 'static,
    ) -> Self {
        let stage = Arc::new(Mutex::new(Stage::Booting));
        let has_check = commands.boot.active_healthcheck().is_some();
        let probes = Arc::default();
        let main = Main::default();
        let run = Run {
            main: main.clone(),
            probes: Arc::clone(&probes),
            commands,
            is_first,
            stage: Arc::clone(&stage),
            report: Box::new(report),
        };
        thread::spawn(move || run.run());
        Self {
            stage,
            probes,
            main,
            has_check,
        }
    }

    /// Asks the main command to end, and starts no more commands.
    pub(crate) fn stop(&self) {
        *self.stage.lock() = Stage::Off;
        self.main.terminate();
    }

    /// Returns whether the main command runs.
    pub(crate) fn runs(&self) -> bool {
        self.main.runs()
    }

    pub(crate) fn stage(&self) -> Stage {
        self.stage.lock().clone()
    }

    /// Returns how the health check has last failed, if the machine is still starting.
    pub(crate) fn failed_check(&self) -> Option<String> {
        let why = self.probes.lock().at_start.clone();
        why.filter(|_| self.stage() == Stage::Starting)
    }

    /// Asks for another run of the health check. Returns a phrase unless the check has succeeded
    /// for [`STEADY`] within the last `age`.
    pub(crate) fn confirm(&self, age: Duration) -> Option<String> {
        let mut probes = self.probes.lock();
        probes.is_wanted = true;
        let failure = probes.failure.as_ref().filter(|it| it.at.elapsed() < age);
        let age = failure.map_or(age, |it| it.at.elapsed());
        let is_steady = probes
            .success
            .is_some_and(|it| it.elapsed() + STEADY <= age);
        (self.has_check && !is_steady).then(|| match failure {
            Some(FailedProbe { why, .. }) => format!("is unhealthy: {why}"),
            None => format!(
                "has not passed its health check for {}",
                lab_file::span_text(STEADY)
            ),
        })
    }
}

impl Drop for Booted {
    fn drop(&mut self) {
        *self.stage.lock() = Stage::Off;
    }
}

#[derive(Debug)]
struct FailedProbe {
    at: Instant,
    why: String,
}

struct Run {
    commands: Arc<BootCommands>,
    is_first: bool,
    main: Main,
    stage: Arc<Mutex<Stage>>,
    probes: Arc<Mutex<Probes>>,
    report: Box<dyn Fn(&str) + Send>,
}

impl Run {
    fn run(&self) {
        self.set_health_file(false);
        match self.start() {
            Ok(()) => self.watch(),
            Err(why) => self.set(Stage::Broken(why)),
        }
        self.set_health_file(false);
        while self.main.runs() {
            thread::sleep(WATCH);
        }
    }

    fn start(&self) -> Result<(), String> {
        let BootCommands { boot, launch, .. } = &*self.commands;
        while self.has_power()
            && launch
                .container
                .as_ref()
                .is_some_and(|it| UnixStream::connect(it).is_err())
        {
            thread::sleep(POLL);
        }
        self.start_main()?;
        for argv in &boot.exec {
            match self
                .execute(argv, EXEC_MAX, true)
                .map_err(|why| format!("has an `exec` that fails: {why}"))
            {
                // A command such as `mkdir` succeeds only once.
                Err(why) if !self.is_first => (self.report)(&why),
                done => done?,
            }
        }
        Ok(())
    }

    fn start_main(&self) -> Result<(), String> {
        let argv = self.commands.boot.command();
        if argv.is_empty() {
            return Ok(());
        }
        let launch = Launch {
            stop_signal: self.commands.stop_signal.clone(),
            kills_descendants_from: match self.commands.boot.restart {
                RestartWhen::Never => None,
                RestartWhen::Failed => Some(1),
                RestartWhen::Ended => Some(0),
            },
            ..self.launch(&argv)
        };
        let checked = launch.check(&self.commands.program);
        // The lock keeps a shutdown from missing a command that is just being started.
        let mut main = self.main.0.lock();
        let started = checked.and_then(|()| self.spawn(&launch, true));
        let failed = |why| format!("cannot start `{}`: {why}", command_line(&argv));
        *main = Some(started.map_err(failed)?);
        Ok(())
    }

    /// Handles the end of the main command, which is started again after `delay` if its policy says
    /// so. The error is the final stage of the machine.
    fn main_ended(&self, code: u8, delay: Duration) -> Result<(), Stage> {
        let command = self.commands.boot.command();
        let failure = self.failure(&command, code);
        let why = format!("has a command that ended: {failure}");
        match (self.commands.boot.restart, code) {
            // A command that succeeds may have left a daemon.
            (RestartWhen::Never | RestartWhen::Failed, 0) => return Ok(()),
            (RestartWhen::Never, _) => {
                return Err(Stage::Exited(with_advice(
                    why,
                    &command,
                    &self.commands.log,
                )));
            }
            _ => (self.report)(&format!("{why}; it is started again")),
        }
        self.set_health_file(false);
        self.set(match delay < RESTART_LOOP {
            true => Stage::Starting,
            false => Stage::Unhealthy(format!("has a command that keeps ending: {failure}")),
        });
        let until = Instant::now() + delay;
        while self.has_power() && Instant::now() < until {
            thread::sleep(POLL);
        }
        self.start_main().map_err(Stage::Broken)
    }

    /// Follows the main command and the health check until the machine loses power.
    fn watch(&self) {
        let check = self.commands.boot.active_healthcheck();
        self.set(check.map_or(Stage::Healthy, |_| Stage::Starting));
        let mut began = Instant::now();
        let mut failures = 0;
        let mut next = began;
        let [mut delay, longest] = RESTART_DELAYS;
        while self.has_power() && (self.main.0.lock().is_some() || check.is_some()) {
            if began.elapsed() >= RESTART_STEADY {
                delay = RESTART_DELAYS[0];
            }
            if let Some(code) = self.main.take_exit() {
                if let Err(stage) = self.main_ended(code, delay) {
                    return self.set(stage);
                }
                (began, next) = (Instant::now(), Instant::now());
                delay = longest.min(delay * 2);
            } else if check.is_none() && began.elapsed() >= STEADY {
                self.set(Stage::Healthy);
            }
            if let Some(check) = check.filter(|_| Instant::now() >= next) {
                let pause = self.check(check, began, &mut failures);
                next = Instant::now() + pause;
            }
            let is_wanted = std::mem::take(&mut self.probes.lock().is_wanted);
            if let Some(check) = check.filter(|_| is_wanted) {
                self.probe(check);
            }
            thread::sleep(WATCH);
        }
    }

    /// Runs the health check without counting a failure against its `retries`.
    fn probe(&self, check: &Healthcheck) {
        let began = Instant::now();
        match self.execute(&check.argv, check.timeout, false) {
            Ok(()) => {
                self.probes.lock().success = Some(began);
                self.set_health_file(true);
                self.set(Stage::Healthy);
            }
            Err(why) => {
                self.probes.lock().failure = Some(FailedProbe {
                    at: Instant::now(),
                    why,
                })
            }
        }
    }

    /// Runs the health check; returns the pause before the next one.
    fn check(&self, check: &Healthcheck, began: Instant, failures: &mut u32) -> Duration {
        // A starting machine becomes unhealthy only after this time, and a healthy one after
        // `retries` failures in a row.
        let grace = check
            .start_period
            .saturating_add(check.interval.saturating_mul(check.retries));
        let is_starting = *self.stage.lock() == Stage::Starting;
        // Only a check that can make the machine unhealthy has its output kept.
        let decides = if is_starting {
            began.elapsed() >= grace
        } else {
            failures.saturating_add(1) >= check.retries && *self.stage.lock() == Stage::Healthy
        };
        let result = self.execute(&check.argv, check.timeout, decides);
        self.set_health_file(result.is_ok());
        *failures = if result.is_ok() {
            0
        } else {
            failures.saturating_add(1)
        };
        match result {
            Ok(()) => self.set(Stage::Healthy),
            Err(why) if is_starting && !decides => {
                self.probes.lock().at_start = Some(why);
                return Duration::ZERO;
            }
            Err(why) if is_starting => self.set(Stage::Unhealthy(format!(
                "is unhealthy after {} (a slow start needs a longer `start-period`): {why}",
                lab_file::span_text(grace)
            ))),
            Err(why) if decides => self.set(Stage::Unhealthy(format!("is unhealthy: {why}"))),
            Err(_) => {}
        }
        check.interval
    }

    fn execute(&self, argv: &[String], timeout: Duration, is_logged: bool) -> Result<(), String> {
        let line = command_line(argv);
        let began = Instant::now();
        let mut child = self
            .spawn(&self.launch(argv), is_logged)
            .map_err(|why| format!("`{line}`: {why}"))?;
        while began.elapsed() < timeout {
            match child
                .try_wait()
                .map_err(|why| format!("`{line}`: {why}"))?
                .map(exit_code)
            {
                None => thread::sleep(POLL),
                Some(0) => return Ok(()),
                Some(code) if is_logged => return Err(self.failure(argv, code)),
                Some(code) => return Err(format!("`{line}` exited with {code}")),
            }
        }
        let _ended = child.kill().and_then(|()| child.wait());
        Err(format!(
            "`{line}` did not end within {}",
            lab_file::span_text(timeout)
        ))
    }

    fn failure(&self, argv: &[String], code: u8) -> String {
        let printed = part_logs::output_tail(&self.commands.log)
            .pop()
            .map(|it| format!("; the machine's last output: {it}"));
        format!(
            "`{}` exited with {code}{}",
            command_line(argv),
            printed.unwrap_or_default()
        )
    }

    fn launch(&self, argv: &[String]) -> Launch {
        Launch {
            argv: argv.to_vec(),
            ..self.commands.launch.clone()
        }
    }

    fn spawn(&self, launch: &Launch, is_logged: bool) -> io::Result<Child> {
        // The lock keeps a power-off from missing a process that is just being started.
        let stage = self.stage.lock();
        if *stage == Stage::Off {
            return Err(io::Error::other("the machine has no power"));
        }
        let output = || match is_logged {
            true => File::options()
                .create(true)
                .append(true)
                .open(&self.commands.log)
                .map(Stdio::from),
            false => Ok(Stdio::null()),
        };
        launch
            .command(&self.commands.program)
            .process_group(0)
            .stdin(Stdio::null())
            .stdout(output()?)
            .stderr(output()?)
            .spawn()
    }

    fn has_power(&self) -> bool {
        *self.stage.lock() != Stage::Off
    }

    fn set(&self, new: Stage) {
        let mut stage = self.stage.lock();
        if *stage != Stage::Off && *stage != new {
            match new.problem() {
                _ if new.is_pending() => {}
                None if *stage == Stage::Booting => (self.report)("has started its commands"),
                problem => (self.report)(problem.unwrap_or("is healthy")),
            }
            *stage = new;
        }
    }

    fn set_health_file(&self, is_healthy: bool) {
        let path = &self.commands.health_file;
        let _unchanged = if is_healthy {
            File::create_new(path).map(drop)
        } else {
            fs::remove_file(path)
        };
    }
}

/// Adds the reason to the failure of an init system, which insists on being process 1.
fn with_advice(failure: String, command: &[String], log: &Path) -> String {
    let program = command.first().and_then(|it| it.rsplit('/').next());
    let mut output = part_logs::output_tail(log).into_iter();
    let is_init = matches!(program, Some("init" | "systemd"))
        || output.any(|it| it.to_lowercase().contains("as pid 1"));
    match is_init {
        true => format!(
            "{failure}; a machine's command is never process 1, which systemd and s6-overlay \
             need, so set `entrypoint` to the server itself"
        ),
        false => failure,
    }
}

/// Returns a command as it would be typed in a shell.
fn command_line(argv: &[String]) -> String {
    shlex::try_join(argv.iter().map(String::as_str)).unwrap_or_else(|_| argv.join(" "))
}
