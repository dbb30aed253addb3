//! `looksalive up`: starts a lab of processes or containers in a daemon and leaves it running.

use std::fs::File;
use std::io::{BufRead, BufReader, Write};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use admin::Response;
use anyhow::{Context, bail};
use clap::Args;
use lab::{NotStarted, Startup};
use parking_lot::Mutex;
use rustix::process::{Pid, Signal, kill_process, setsid};

use crate::backend::Backend;
use crate::backend::Expose;
use crate::exit::Exit;
use crate::format::Format;
use crate::real::{local, show};
use crate::variables::Variables;
use crate::{built_in, check, output, units};

/// How long a lab may take to become quorate before `up` gives up and takes it down.
const QUORATE_MAX: Duration = Duration::from_secs(120);

/// Start a lab and leave it running; returns when the cluster has quorum
#[derive(Debug, Args)]
pub(crate) struct Up {
    /// The lab file, or the name of a built-in lab
    file: PathBuf,
    #[command(flatten)]
    variables: Variables,
    /// Also wait until all nodes are up and the roles that start with the cluster are online
    #[arg(long)]
    wait: bool,
    /// Take the lab down and fail if it is not ready after this time
    #[arg(long, alias = "wait-timeout", value_name = "TIME", requires = "wait")]
    #[arg(default_value = "2m", value_parser = units::duration)]
    timeout: Duration,
    /// Also play the step `as-listed` of an imported lab, which leads to the listed state
    #[arg(long)]
    as_listed: bool,
    /// Where the lab runs; overrides the lab file
    #[arg(long, value_enum)]
    backend: Option<Backend>,
    /// Give machines virtual NICs, on `local` or `docker`; overrides the lab file
    #[arg(long, value_enum)]
    expose: Option<Expose>,
    /// The seed of packet loss and delay; overrides the lab file
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Run the clocks of the lab N times faster
    #[arg(long, value_name = "N", default_value_t = 1)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..=100))]
    speed: u32,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    format: Format,
    /// Run as the lab's daemon in this process
    #[arg(long, hide = true)]
    keep: bool,
}

impl Up {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        // With `--keep` this is the daemon, whose parent has already printed the diagnostics.
        let lab = match self.keep {
            true => built_in::read(&self.file, &self.variables)?.lab,
            false => check::load_for(&self.file, &self.variables, self.backend, Backend::Local),
        };
        let Some(mut lab) = lab else {
            return Ok(Exit::Usage);
        };
        if self.as_listed {
            lab.scenario.truncate(1);
            if lab
                .scenario
                .iter()
                .all(|it| it.name.as_deref() != Some(import::SETUP_STEP))
            {
                output::error(
                    "the first step of this lab is not `as-listed`; `looksalive import` writes one",
                );
                return Ok(Exit::Usage);
            }
        }
        let backend = Backend::of(&lab, self.backend, Backend::Local);
        let Some(machines) = backend.machines() else {
            output::error(
                "the simulator ends with its scenario, so `up` cannot keep a lab there; \
                 say --backend local or --backend docker, or use `run`",
            );
            return Ok(Exit::Usage);
        };
        if self.keep {
            return self.keep(lab, machines);
        }
        let began = Instant::now();
        let interrupts = Interrupts::listen()?;
        let mut daemon = self.start_daemon(machines)?;
        interrupts.pass_on_to(&daemon);
        let first_line = wait(&mut daemon);
        if interrupts.has_arrived() {
            // The daemon takes the lab down before it exits.
            let _ended = daemon.wait();
            return Ok(Exit::Interrupted);
        }
        match first_line {
            Some(Response::Refused { refusal }) => {
                // Wait for the daemon to finish taking the lab down, because the message says that
                // it was.
                let _ended = daemon.wait();
                bail!("{refusal}")
            }
            Some(Response::Status { status }) => {
                let took = began.elapsed();
                match self.format {
                    Format::Json => output::print(&output::json(status)?)?,
                    Format::Text => output::print(&show::up(&status, took))?,
                }
                Ok(Exit::Good)
            }
            _ => bail!("the lab ended before it was quorate"),
        }
    }

    fn start_daemon(&self, machines: lab::Backend) -> anyhow::Result<Child> {
        let program = std::env::current_exe().context("cannot find the looksalive executable")?;
        let mut command = Command::new(program);
        command.arg("up").arg(&self.file).arg("--keep");
        command.args(["--backend", machines.label()]);
        command.args(["--speed", &self.speed.to_string()]);
        command.args(self.variables.arguments());
        command.args(self.as_listed.then_some("--as-listed"));
        if self.wait {
            command.args(["--wait", "--timeout", &file::span_text(self.timeout)]);
        }
        if let Some(seed) = self.seed {
            command.args(["--seed", &seed.to_string()]);
        }
        if self.expose == Some(Expose::Tun) {
            command.args(["--expose", "tun"]);
        }
        command.envs(crate::logging::environment());
        command.stdin(Stdio::null()).stdout(Stdio::piped());
        command.spawn().context("cannot start the lab daemon")
    }

    /// Runs as the daemon, which serves the lab until it is taken down.
    fn keep(self, lab: file::model::Lab, machines: lab::Backend) -> anyhow::Result<Exit> {
        // Detach from the terminal: its signals and its closing must not affect the daemon.
        setsid()?;
        ctrlc::set_handler(crate::end)?;
        let seed = crate::run::seed(&lab, self.seed);
        let machines = (machines, self.expose);
        let local =
            match local::build(&lab, seed, machines, self.speed, None).and_then(|mut local| {
                local.listen()?;
                Ok(local)
            }) {
                Ok(local) => local,
                Err(error) => {
                    report(&Response::refused(format!("{error:#}")));
                    return Ok(Exit::NotBuilt);
                }
            };
        redirect_stderr(&local.folder().log("lab"))?;
        let recorder = Box::new(super::live::Recorder::default());
        let startup = Startup {
            quorum: QUORATE_MAX,
            roles: self.wait.then_some(self.timeout),
            plays_scenario: self.as_listed,
        };
        lab::serve(lab, local, seed, startup, recorder, |it| {
            report(&started(it, startup.roles.unwrap_or(QUORATE_MAX)));
        });
        Ok(Exit::Good)
    }
}

fn started(outcome: Result<admin::Status, NotStarted>, timeout: Duration) -> Response {
    let timeout = timeout.as_secs_f64();
    match outcome {
        Ok(status) => Response::Status {
            status: Box::new(status),
        },
        Err(NotStarted::NoQuorum(Some(lacks))) => Response::refused(format!(
            "the lab did not become quorate and was taken down: {lacks}"
        )),
        Err(NotStarted::NotReady(lines)) => Response::refused(format!(
            "the lab was not ready within {timeout} s (--timeout) and was taken down:\n{}",
            lines.join("\n")
        )),
        Err(NotStarted::Scenario(lines)) => Response::refused(format!(
            "the lab did not reach the listed state and was taken down:\n{}",
            lines.join("\n")
        )),
        Err(NotStarted::NoQuorum(None)) => Response::refused(format!(
            "the lab did not become quorate within {timeout} s and was taken down; \
             `run` shows its timeline"
        )),
    }
}

fn report(response: &Response) {
    // The command that started the daemon may have ended.
    let _gone = output::print(&format!("{}\n", serde_json::json!(response)));
}

/// Redirects standard error to a log file, so that later errors do not appear on the terminal.
fn redirect_stderr(log: &std::path::Path) -> anyhow::Result<()> {
    let file = File::options().create(true).append(true).open(log)?;
    rustix::stdio::dup2_stderr(file)?;
    Ok(())
}

/// Waits for the daemon's first line, which it prints once it has quorum or has given up.
fn wait(daemon: &mut Child) -> Option<Response> {
    let mut line = String::new();
    BufReader::new(daemon.stdout.take()?)
        .read_line(&mut line)
        .ok()?;
    serde_json::from_str(&line).ok()
}

/// Forwards Ctrl-C to the daemon. Holds whether a Ctrl-C has arrived, and the daemon's process ID
/// once that is known.
#[derive(Clone, Default)]
struct Interrupts(Arc<Mutex<(bool, Option<Pid>)>>);

impl Interrupts {
    fn listen() -> anyhow::Result<Self> {
        let interrupts = Self::default();
        let told = interrupts.clone();
        ctrlc::set_handler(move || {
            let mut state = told.0.lock();
            state.0 = true;
            let _untold = writeln!(std::io::stderr(), "taking the lab down");
            if let Some(pid) = state.1 {
                let _ended = kill_process(pid, Signal::TERM);
            }
        })?;
        Ok(interrupts)
    }

    fn pass_on_to(&self, daemon: &Child) {
        let mut state = self.0.lock();
        state.1 = i32::try_from(daemon.id()).ok().and_then(Pid::from_raw);
        if let (true, Some(pid)) = *state {
            let _ended = kill_process(pid, Signal::TERM);
        }
    }

    fn has_arrived(&self) -> bool {
        self.0.lock().0
    }
}
