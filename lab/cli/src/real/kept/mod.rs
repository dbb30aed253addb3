//! `looksalive stop` and `start`, and finding the labs that are kept.

mod recognition;
mod update;

use std::process::Command;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

use admin_server::access::Folder;
use admin_server::access::client::{self, Found};
use anyhow::Context;
use clap::Args;
use lab_file::model::Lab;
use lab_live::kept::{Kept, Record, Snapshot, State};
use lab_live::{LabError, LabFolder};

use super::daemon;
use crate::arguments::units;
use crate::arguments::variables::Variables;
use crate::running::show::{self, Stored};
use crate::running::source::Source;
use crate::running::{down, machine_table, requests, up};
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;
pub(crate) use recognition::{recognise, take_turn};

/// How long a command waits for another one that is at work on the same lab.
const TURN_MAX: Duration = Duration::from_secs(1_800);
/// The interval of messages while a lab stops.
const PROGRESS_EVERY: Duration = Duration::from_secs(10);

/// Shut a lab down in order, and keep its data for `start`
#[derive(Debug, Args)]
pub(crate) struct Stop {
    /// Name, id or file of the lab; optional if only one lab is running
    lab: Option<String>,
    /// Also stop a lab that is not kept and so cannot be resumed, as Remove-Cluster does
    #[arg(long, hide = true, requires = "lab")]
    for_good: bool,
}

/// Resume a lab that was stopped or killed; returns when the cluster has quorum
#[derive(Debug, Args)]
pub(crate) struct Start {
    /// Name, id or file of the lab; optional if only one lab is stopped
    lab: Option<String>,
    #[command(flatten)]
    starting: Starting,
    /// Put empty disks, overlays, containers and volumes in the place of lost ones
    #[arg(long)]
    accept_loss: bool,
    /// Run as the lab's daemon in this process
    #[arg(long, hide = true)]
    keep: bool,
}

/// The flags of the commands that start a kept lab.
#[derive(Debug, Args)]
pub(super) struct Starting {
    /// Also wait until all nodes are up and the roles that were online are online again
    #[arg(long)]
    pub(super) wait: bool,
    /// Fail if the lab is not ready after this time; it keeps running
    #[arg(long, value_name = "TIME", requires = "wait")]
    #[arg(default_value = "2m", value_parser = units::duration)]
    pub(super) timeout: Duration,
    /// Output format
    #[arg(long, value_enum, default_value_t = Format::Text)]
    pub(super) format: Format,
}

impl Stop {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        if self.for_good {
            let folder = client::find(self.lab.as_deref())?;
            match folder.owner_file().exists() {
                // Without its daemon, what is left would outlast the owner.
                true => down::remove(&client::probe(folder))?,
                false => drop(Kept::lock(&LabFolder(folder))?.stop()?),
            }
            return Ok(Exit::Good);
        }
        let Some(lab) = find(self.lab.as_deref(), |it| it.is_running) else {
            return Ok(Exit::Usage);
        };
        let kept = Kept::lock(&folder(&lab))?;
        stop(&kept, &lab)?;
        if let Err(lost @ LabError::Lost { .. }) = kept.verify() {
            output::error(&format!("warning: {lost}"));
        }
        let name = lab.name;
        let size = show::size(lab_live::kept::size(kept.folder()));
        output::error(&format!(
            "{name} is stopped and keeps {size}; `looksalive start {name}` resumes it"
        ));
        Ok(Exit::Good)
    }
}

/// Stops a lab, unless it is stopped.
pub(super) fn stop(kept: &Kept, lab: &Found) -> anyhow::Result<()> {
    if lab.is_running {
        output::error(&format!("stopping {}", lab.name));
    }
    let (alive, stopped) = mpsc::channel::<()>();
    std::thread::spawn(move || {
        while stopped.recv_timeout(PROGRESS_EVERY) == Err(RecvTimeoutError::Timeout) {
            output::error("waiting for its programs to end");
        }
    });
    let warnings = kept.stop()?;
    drop(alive);
    for warning in warnings {
        output::error(&format!("warning: {warning}"));
    }
    Ok(())
}

/// Takes a lab's lock as soon as no other command has it. That of a killed command outlasts it for
/// as long as its copy takes.
fn await_lock(lab: &Found) -> anyhow::Result<Kept> {
    let began = Instant::now();
    let mut is_announced = false;
    loop {
        match Kept::lock(&folder(lab)) {
            Err(LabError::Busy) if began.elapsed() < TURN_MAX => {}
            locked => return Ok(locked?),
        }
        if !std::mem::replace(&mut is_announced, true) {
            output::error(&format!("waiting for another command on {}", lab.name));
        }
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// Completes a restore, or undoes an update, that has not ended.
pub(super) fn settle(kept: &Kept) -> anyhow::Result<()> {
    if kept.settle()? {
        output::error("the last update did not succeed; the snapshot `before-update` is restored");
    }
    Ok(())
}

/// Checks a kept lab, and returns the command that runs it; with a `timeout`, that waits for the
/// roles.
fn daemon_of(kept: &Kept, timeout: Option<Duration>) -> anyhow::Result<Command> {
    kept.verify()?;
    let program = std::env::current_exe().context("cannot find the looksalive executable")?;
    let mut daemon = Command::new(program);
    daemon.args(["start", kept.folder().uid().as_str(), "--keep"]);
    if let Some(timeout) = timeout {
        daemon.args(["--wait", "--timeout", &lab_file::span_text(timeout)]);
    }
    Ok(daemon)
}

impl Start {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let Some(lab) = find(self.lab.as_deref(), |it| !it.is_running) else {
            return Ok(Exit::Usage);
        };
        if self.keep {
            daemon::detach()?;
            let Starting { wait, timeout, .. } = self.starting;
            return daemon::resume(folder(&lab), wait.then_some(timeout));
        }
        // A file that cannot be read is reported as damage by the start.
        if let Ok(text) = std::fs::read(lab.folder.lab_file()) {
            output::upgrade_note(&lab_file::check(&lab.name, &text));
        }
        let kept = await_lock(&lab)?;
        lab_live::docker::check_engine(kept.folder())?;
        settle(&kept)?;
        if self.accept_loss && matches!(kept.verify(), Err(LabError::Lost { .. })) {
            stop(&kept, &client::probe(lab.folder.clone()))?;
            for loss in kept.accept_losses(output::error)? {
                output::error(&format!("accepted: {loss}"));
            }
        }
        self.starting.ensure_runs(&kept, &client::probe(lab.folder))
    }
}

impl Starting {
    /// Starts a lab unless it runs, and prints its state.
    fn ensure_runs(&self, kept: &Kept, lab: &Found) -> anyhow::Result<Exit> {
        if lab.answers && !kept.has_lost_containers() {
            kept.verify()?;
            return self.report_running(lab);
        }
        if lab.is_running {
            stop(kept, lab)?;
        }
        self.start(kept)
    }

    /// Starts a lab that has no daemon, and is settled.
    pub(super) fn start(&self, kept: &Kept) -> anyhow::Result<Exit> {
        let daemon = daemon_of(kept, self.wait.then_some(self.timeout))?;
        up::launch(daemon, self.format, up::Launch::Resume)
    }

    fn wait_until_ready(&self, lab: &Found) -> anyhow::Result<()> {
        let request = admin_api::Request::Readiness;
        let pending = requests::await_readiness(&lab.folder, &request, self.timeout)?;
        anyhow::ensure!(
            pending.is_empty(),
            "{} is running, but was not ready within --timeout:\n{}",
            lab.name,
            pending.join("\n")
        );
        Ok(())
    }

    fn report_running(&self, lab: &Found) -> anyhow::Result<Exit> {
        if self.wait {
            self.wait_until_ready(lab)?;
        }
        let status = requests::status(&lab.folder)?;
        output::error(&format!("{} is already up ({})", lab.name, status.uid));
        match self.format {
            Format::Json => output::print(&output::json(status)?)?,
            Format::Text => output::print_text(&machine_table::render(&status))?,
        }
        Ok(Exit::Good)
    }
}

/// Returns whether `up` keeps a lab. The LUNs of an external array are not ours to keep.
pub(super) fn can_be_kept(lab: &Lab) -> bool {
    let has_own_arrays = |it: lab_plan::Plan| it.arrays.iter().all(|it| it.external.is_none());
    lab_plan::Plan::new(lab).is_ok_and(has_own_arrays)
}

pub(super) fn folder(lab: &Found) -> LabFolder {
    LabFolder(lab.folder.clone())
}

/// Returns whether a lab can be resumed. One with a record that cannot be read may have been.
fn is_kept(lab: &Found) -> bool {
    let record = Record::read(&folder(lab));
    record.map_or(true, |it| it.is_some_and(|it| it.state != State::Building))
}

/// Returns whether a lab of `up` was stopped or killed, and still has its data.
pub(crate) fn is_stopped(lab: &Found) -> bool {
    !lab.is_running && lab_live::kept::has_data(&folder(lab))
}

/// Returns all labs, and finds a stopped one by its name even if the file with that is damaged.
pub(crate) fn labs() -> Vec<Found> {
    let mut labs = client::labs();
    for lab in labs.iter_mut().filter(|it| is_stopped(it)) {
        if let Some(name) = lab_live::kept::lost_name(&folder(lab)) {
            lab.name = name;
        }
    }
    labs
}

/// Describes the data of a kept lab that does not run.
pub(crate) fn stored(lab: &Found) -> Option<Stored> {
    let folder = folder(lab);
    let record = Record::read(&folder).ok()?.filter(|_| is_stopped(lab))?;
    Some(Stored {
        stopped: record.state == State::Stopped,
        backend: record.settings.backend.label(),
        size_bytes: lab_live::kept::size(&folder),
        snapshots: Vec::from_iter(Snapshot::all(&folder).into_iter().map(|it| it.name)),
    })
}

/// Prints the stopped labs that a command which has found no running one may have meant.
pub(crate) fn mention_stopped(name: Option<&str>) {
    let mut labs = client::labs();
    labs.retain(|it| is_stopped(it) && is_kept(it) && name.is_none_or(|name| it.is_named(name)));
    if !labs.is_empty() {
        output::error(&format!(
            "stopped: {}; `looksalive start NAME` resumes a lab, `down NAME` deletes it",
            client::list(&labs)
        ));
    }
}

/// Deletes a lab that does not run.
pub(crate) fn remove(folder: &Folder) -> anyhow::Result<()> {
    let kept = Kept::lock(&LabFolder(folder.clone()))?;
    Ok(lab_live::remove(kept.folder())?)
}

/// Finds the kept lab that has this name, id or file, or else prints why there is none. Of several,
/// it takes the only one that `is_likely`.
pub(super) fn find(word: Option<&str>, is_likely: fn(&Found) -> bool) -> Option<Found> {
    let mut labs = labs();
    if let Some(word) = word {
        let is_name = labs.iter().any(|it| it.is_named(word));
        let source = (!is_name).then(|| Source::read(word, &Variables::default()));
        match source.flatten().map(|source| source.select(&mut labs)) {
            None => labs.retain(|it| it.is_named(word)),
            Some(Ok(())) => {}
            Some(Err(why)) => {
                output::error(&why);
                return None;
            }
        }
    }
    labs.retain(|it| it.answers || is_kept(it));
    if labs.iter().filter(|it| is_likely(it)).count() == 1 {
        labs.retain(is_likely);
    }
    let why = match (labs.as_slice(), word) {
        ([one], _) if is_kept(one) => return labs.pop(),
        ([one], _) => format!(
            "{} is not kept, so it can only be taken `down`; labs are kept once `up` has ended, on \
             `local` and `docker`, without --temporary or an external array",
            one.name
        ),
        ([], Some(word)) => format!("there is no lab `{word}`; `looksalive up FILE` builds one"),
        ([], None) => "there is no lab; `looksalive up FILE` builds one".to_owned(),
        _ => format!("there are several labs, name one: {}", client::list(&labs)),
    };
    output::error(&why);
    None
}
