//! `looksalive up`: starts a lab in a daemon and leaves it running.

use std::io::{BufRead, BufReader, Write};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use admin_api::{Response, Status};
use admin_server::access::Folder;
use anyhow::{Context, bail};
use clap::Args;
use lab_file::model::Lab;
use parking_lot::Mutex;
use serde::Serialize;

use super::owner::Owner;
use super::preview::{Outcome, Preview};
use super::{show, simulated};
use crate::arguments::backend::{Backend, Expose};
use crate::arguments::variables::Variables;
use crate::arguments::{built_in, units};
use crate::check;
use crate::real::daemon;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output::{self, files};

const DEFAULT_BACKEND: Backend = if cfg!(live) {
    Backend::Local
} else {
    Backend::Sim
};

/// Start a lab or update a kept one, and leave it running; returns once it has quorum
#[derive(Debug, Args)]
pub(crate) struct Up {
    /// The lab file, or the name of a built-in lab
    pub(crate) file: PathBuf,
    #[command(flatten)]
    variables: Variables,
    /// Also wait until all nodes are up and the roles that start with the cluster are online
    #[arg(long)]
    pub(crate) wait: bool,
    /// Fail if the lab is not ready after this time; a new lab is taken down, an update is undone
    #[arg(long, value_name = "TIME", requires = "wait")]
    #[arg(default_value = "2m", value_parser = units::duration)]
    pub(crate) timeout: Duration,
    /// Also run the step `as-listed` of an imported lab, which leads to the listed state
    #[arg(long)]
    pub(crate) as_listed: bool,
    /// Where the lab runs; overrides the lab file
    #[arg(long, value_enum)]
    backend: Option<Backend>,
    /// Give machines virtual NICs, on `local` or `docker`; overrides the lab file
    #[arg(long, value_enum)]
    pub(crate) expose: Option<Expose>,
    /// The seed of packet loss, delay and a ticket's broken node; overrides the lab file
    #[arg(long, value_name = "N")]
    pub(crate) seed: Option<u64>,
    /// Run the clocks of the lab N times faster
    #[arg(long, value_name = "N", default_value_t = 1)]
    #[arg(value_parser = crate::arguments::units::speed)]
    pub(crate) speed: u32,
    /// Build the lab anew, and then delete the one of this name with its data
    #[arg(long)]
    pub(crate) replace: bool,
    /// Only say what would be built, changed or deleted
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Build another lab, even if one of this name exists
    #[arg(long, conflicts_with = "replace")]
    pub(crate) twin: bool,
    /// Build a lab of its own, which is not kept, and ends with the process that has called `up`
    #[arg(long, conflicts_with = "replace")]
    pub(crate) temporary: bool,
    /// End the temporary lab with this process instead
    #[arg(long, value_name = "PID", requires = "temporary")]
    owner: Option<u32>,
    /// When the new lab ends, save its logs, timeline and capture in DIR/ID
    #[arg(long, value_name = "DIR")]
    pub(crate) report: Option<PathBuf>,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    pub(crate) format: Format,
    /// Run as the lab's daemon in this process
    #[arg(long, hide = true)]
    keep: bool,
    /// The start time of the owner, for the daemon
    #[arg(long, hide = true, requires = "keep")]
    owner_start_time: Option<String>,
}

/// The output of `up --format json` for a new lab.
#[derive(Serialize)]
struct Built<'a> {
    #[serde(flatten)]
    status: &'a Status,
    #[serde(skip_serializing_if = "Option::is_none")]
    owner: Option<u32>,
    /// The folder that will have the lab's report.
    #[serde(skip_serializing_if = "Option::is_none")]
    report: Option<PathBuf>,
}

impl Up {
    pub(crate) fn run(mut self) -> anyhow::Result<Exit> {
        // This comes first, because a caller that has ended can hardly be told from its successor.
        if self.temporary && !self.keep {
            match Owner::find(self.owner) {
                Ok(Owner { id, start_time }) => {
                    self.owner = Some(id);
                    self.owner_start_time = Some(start_time);
                }
                Err(why) => {
                    output::error(&format!("{why:#}"));
                    return Ok(Exit::Usage);
                }
            }
        }
        self.report = self.report.map(std::path::absolute).transpose()?;
        // With `--keep` this is the daemon, whose parent has already printed the diagnostics.
        let lab = match self.keep {
            true => {
                let variables = Variables::receive().context("cannot read the values of --var")?;
                built_in::read(&self.file, &variables)?.lab
            }
            false => check::load_for(&self.file, &self.variables, self.backend, DEFAULT_BACKEND),
        };
        let Some(mut lab) = lab else {
            return Ok(Exit::Usage);
        };
        let first = lab.scenario.first().and_then(|it| it.name.as_deref());
        if self.as_listed && first != Some(import::SETUP_STEP) {
            output::error(
                "the first step of this lab is not `as-listed`; `looksalive import` writes one",
            );
            return Ok(Exit::Usage);
        }
        let backend = Backend::of(
            &lab,
            self.backend,
            if lab.ticket.is_some() {
                Backend::Sim
            } else {
                DEFAULT_BACKEND
            },
        );
        if backend != Backend::Sim && (lab.ticket.is_some() || cfg!(not(live))) {
            output::error(&format!(
                "backend `{}` needs Linux or WSL, and cannot grade tickets; use --backend sim",
                backend.label()
            ));
            return Ok(Exit::Usage);
        }
        if self.keep {
            daemon::detach()?;
            if self.as_listed {
                lab.scenario.truncate(1);
            }
            return match backend {
                Backend::Sim => Ok(simulated::keep(&self, lab)),
                _ => daemon::keep(&self, lab, backend),
            };
        }
        #[cfg(live)]
        let _turn = crate::real::kept::take_turn(&self, &lab, backend)?;
        if let Some(exit) = crate::real::kept::recognise(&self, &lab, backend)? {
            return Ok(exit);
        }
        if self.dry_run {
            return self.preview(&Preview::of(&lab, Outcome::Build));
        }
        self.build(&lab, backend)
    }

    /// Returns the owner of a temporary lab.
    pub(crate) fn owner(&self) -> Option<Owner> {
        Some(Owner {
            id: self.owner?,
            start_time: self.owner_start_time.clone()?,
        })
    }

    /// Marks the folder of a temporary lab as such.
    pub(crate) fn record_owner(&self, folder: &Folder) -> anyhow::Result<()> {
        let file = folder.owner_file();
        let written = self.owner.map(|id| std::fs::write(&file, id.to_string()));
        let written = written.unwrap_or(Ok(()));
        written.with_context(|| format!("cannot write to {}", file.display()))
    }

    /// Prints what `up` would do.
    pub(crate) fn preview(&self, preview: &Preview) -> anyhow::Result<Exit> {
        match self.format {
            Format::Json => output::print(&output::json(preview)?)?,
            Format::Text => output::print(&preview.text(true))?,
        }
        Ok(preview.exit())
    }

    /// Builds a new lab.
    pub(crate) fn build(&self, lab: &Lab, backend: Backend) -> anyhow::Result<Exit> {
        let began = Instant::now();
        if let Some(folder) = &self.report {
            files::Folder(folder).check(&["ID"])?;
        }
        let Some(status) = await_ready(self.daemon(backend)?, Launch::Build)? else {
            return Ok(Exit::Interrupted);
        };
        super::source::record(status.folder.as_ref(), &self.file)?;
        self.print_built(&status, began)?;
        let seed = crate::run::seed(lab, self.seed);
        let varied = lab.clone().varied(seed);
        if let Some(ticket) = varied.ok().and_then(|it| it.ticket) {
            output::error(&format!(
                "{}\nRepair it with `looksalive pwsh` or `open --live`; `looksalive \
                lessons check` grades it.",
                ticket.complaint
            ));
        }
        Ok(Exit::Good)
    }

    fn print_built(&self, status: &Status, began: Instant) -> anyhow::Result<()> {
        let built = Built {
            status,
            owner: self.owner,
            report: self.report.as_ref().map(|it| it.join(&status.uid)),
        };
        if self.format == Format::Json {
            return Ok(output::print(&output::json(built)?)?);
        }
        let mut notes = String::new();
        if let Some(owner) = self.owner() {
            notes += &format!("\nThe lab is temporary, and ends with {owner}.");
        }
        if let Some(folder) = built.report {
            notes += &format!("\nAt its end it saves its logs in {}", folder.display());
        }
        notes.extend((!notes.is_empty()).then_some('\n'));
        Ok(output::print_text(
            &(show::up(status, began.elapsed()) + &notes),
        )?)
    }

    fn daemon(&self, backend: Backend) -> anyhow::Result<Command> {
        let program = std::env::current_exe().context("cannot find the looksalive executable")?;
        let mut command = Command::new(program);
        command.arg("up").arg(&self.file).arg("--keep");
        command.args(["--backend", backend.label()]);
        command.args(["--speed", &self.speed.to_string()]);
        command.stdin(self.variables.send()?);
        command.args(self.as_listed.then_some("--as-listed"));
        if self.wait {
            command.args(["--wait", "--timeout", &lab_file::span_text(self.timeout)]);
        }
        if let Some(seed) = self.seed {
            command.args(["--seed", &seed.to_string()]);
        }
        if self.expose == Some(Expose::Tun) {
            command.args(["--expose", "tun"]);
        }
        if let Some(Owner { id, start_time }) = self.owner() {
            command.args(["--temporary", "--owner", &id.to_string()]);
            command.args(["--owner-start-time", &start_time]);
        }
        if let Some(folder) = &self.report {
            command.arg("--report").arg(folder);
        }
        Ok(command)
    }
}

/// What a new daemon does with its lab.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Launch {
    /// It builds the lab, and takes it down if it does not get ready.
    Build,
    /// It resumes a kept lab, which keeps running if it does not get ready.
    #[cfg(live)]
    Resume,
    /// It starts a kept lab after an update, and ends if that does not get ready.
    #[cfg(live)]
    Trial,
}

/// Starts a lab's daemon, and reports the lab once that is ready.
#[cfg(live)]
pub(crate) fn launch(daemon: Command, format: Format, launch: Launch) -> anyhow::Result<Exit> {
    let began = Instant::now();
    match await_ready(daemon, launch)? {
        Some(status) => print_up(&status, format, began).map(|()| Exit::Good),
        None => Ok(Exit::Interrupted),
    }
}

/// Reports a kept lab that is ready.
#[cfg(live)]
pub(crate) fn print_up(status: &Status, format: Format, began: Instant) -> anyhow::Result<()> {
    match format {
        Format::Json => output::print(&output::json(status)?)?,
        Format::Text => output::print_text(&show::up(status, began.elapsed()))?,
    }
    Ok(())
}

/// Starts a lab's daemon, and returns its status once it is ready; `None` after Ctrl-C.
pub(crate) fn await_ready(mut daemon: Command, launch: Launch) -> anyhow::Result<Option<Status>> {
    let (at_interrupt, ends_at_failure) = match launch {
        Launch::Build => ("taking the lab down", true),
        #[cfg(live)]
        Launch::Resume => ("stopping the lab", false),
        #[cfg(live)]
        Launch::Trial => ("undoing the update", true),
    };
    Interrupts::listen(at_interrupt)?;
    daemon.envs(crate::terminal::logging::environment());
    // The daemon of a new lab reads the values of `--var`.
    if launch != Launch::Build {
        daemon.stdin(Stdio::null());
    }
    daemon.stdout(Stdio::piped());
    let daemon = platform::local::spawn_daemon(&mut daemon);
    let mut daemon = daemon.context("cannot start the lab daemon")?;
    Interrupts::pass_on_to(Some(&daemon));
    let answer = wait(&mut daemon);
    let has_arrived = INTERRUPTS.lock().has_arrived;
    // The daemon ends the lab before it exits, and a message may say that it has.
    if has_arrived || (ends_at_failure && !matches!(answer, Some(Response::Status { .. }))) {
        let _ended = daemon.wait();
    }
    Interrupts::pass_on_to(None);
    match answer {
        _ if has_arrived => Ok(None),
        Some(Response::Refused { refusal }) => bail!("{refusal}"),
        Some(Response::Status { status }) => Ok(Some(*status)),
        _ => bail!("the lab ended before it was ready"),
    }
}

pub(crate) fn report(response: &Response) {
    // The command that started the daemon may have ended.
    let _gone = output::print(&format!("{}\n", serde_json::json!(response)));
}

/// Waits for the daemon's answer, which it prints once it has quorum or has given up, and shows
/// the warnings before it.
fn wait(daemon: &mut Child) -> Option<Response> {
    for line in BufReader::new(daemon.stdout.take()?).lines() {
        match serde_json::from_str(&line.ok()?).ok()? {
            Response::Readiness { pending } => {
                for warning in pending {
                    output::error(&format!("warning: {warning}"));
                }
            }
            answer => return Some(answer),
        }
    }
    None
}

/// Forwards Ctrl-C to the daemon that is starting. A process can set only one handler.
struct Interrupts {
    /// What Ctrl-C prints; `None` until the handler is set.
    message: Option<&'static str>,
    has_arrived: bool,
    daemon: Option<u32>,
}

static INTERRUPTS: Mutex<Interrupts> = Mutex::new(Interrupts {
    message: None,
    has_arrived: false,
    daemon: None,
});

impl Interrupts {
    fn listen(message: &'static str) -> anyhow::Result<()> {
        if INTERRUPTS.lock().message.replace(message).is_some() {
            return Ok(());
        }
        Ok(ctrlc::set_handler(|| {
            let mut state = INTERRUPTS.lock();
            state.has_arrived = true;
            let _untold = writeln!(std::io::stderr(), "{}", state.message.unwrap_or_default());
            state.daemon.into_iter().for_each(daemon::terminate);
        })?)
    }

    fn pass_on_to(daemon: Option<&Child>) {
        let mut state = INTERRUPTS.lock();
        state.daemon = daemon.map(Child::id);
        if let Some(pid) = state.daemon.filter(|_| state.has_arrived) {
            daemon::terminate(pid);
        }
    }
}
