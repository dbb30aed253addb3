//! `up` of a kept lab: applies what has changed, and goes back if the lab then does not start.

use std::time::Instant;

use admin_api::Status;
use admin_server::access::client::{self, Found};
use anyhow::{Context, anyhow};
use lab_file::model::Lab;
use lab_live::kept::{Kept, Preparation, Settings, Update, UpdateStep};

use super::Starting;
use crate::running::preview::{Outcome, Preview};
use crate::running::source;
use crate::running::up::{self, Launch, Up};
use crate::terminal::exit::Exit;
use crate::terminal::output;

/// Makes a kept lab run as its file says.
pub(super) fn follow(
    up: &Up,
    lab: &Lab,
    backend: lab_live::Backend,
    found: &Found,
) -> anyhow::Result<Exit> {
    let began = Instant::now();
    let kept = super::await_lock(found)?;
    lab_live::docker::check_engine(kept.folder())?;
    anyhow::ensure!(
        !(up.dry_run && kept.is_unsettled()?),
        "an update or a restore of {0} was interrupted; `looksalive start {0}` cleans that up",
        lab.name
    );
    super::settle(&kept)?;
    let found = &client::probe(found.folder.clone());
    let built = lab_live::kept::description(kept.folder())?.record.settings;
    let settings = Settings {
        backend,
        seed: up.seed.unwrap_or(built.seed),
        speed: up.speed,
        has_nics: built.has_nics || up.expose.is_some() || lab.needs_nics().is_some(),
        file_directory: lab.file_directory.clone(),
    };
    let update = kept.compare(lab, settings, &preparation(up)?);
    let update = update.with_context(|| format!("{} stays as it is", lab.name))?;
    let preview = preview(lab, &update);
    let starting = Starting {
        wait: up.wait,
        timeout: up.timeout,
        format: up.format,
    };
    if up.dry_run {
        return up.preview(&preview);
    }
    let note_file = || source::record(kept.folder().path(), &up.file);
    if update.is_empty() {
        note_file()?;
        return starting.ensure_runs(&kept, found);
    }
    output::error(preview.text(false).trim_end());
    if !update.changes.fixed.is_empty() {
        return Ok(preview.exit());
    }
    super::stop(&kept, found)?;
    match apply(&kept, &update, &starting) {
        Ok(Some(status)) => {
            note_file()?;
            up::print_up(&status, up.format, began).map(|()| Exit::Good)
        }
        Ok(None) => super::settle(&kept).map(|()| Exit::Interrupted),
        Err(why) => {
            output::error(&format!("{why:#}"));
            super::settle(&kept)?;
            let state = resume_if(found.is_running, &kept, up);
            Err(anyhow!(
                "{} was not updated; it is as it was before, and {state}",
                lab.name
            ))
        }
    }
}

pub(super) fn preparation(up: &Up) -> anyhow::Result<Preparation> {
    Ok(Preparation {
        program: std::env::current_exe().context("cannot find the looksalive executable")?,
        is_dry_run: up.dry_run,
        progress: output::error,
    })
}

/// Starts a lab again that a command has stopped in vain; returns a phrase for its state.
pub(super) fn resume_if(was_running: bool, kept: &Kept, up: &Up) -> String {
    let resume = || {
        up::await_ready(
            super::daemon_of(kept, up.wait.then_some(up.timeout))?,
            Launch::Resume,
        )
    };
    match was_running.then(resume) {
        Some(Ok(Some(_))) => "runs again".to_owned(),
        Some(Err(why)) => format!("has not got ready either: {why:#}"),
        None | Some(Ok(None)) => "is stopped".to_owned(),
    }
}

fn preview(lab: &Lab, update: &Update) -> Preview {
    let (outcome, mut changes) = match update {
        _ if update.is_empty() => (Outcome::Keep, Vec::new()),
        _ if update.changes.fixed.is_empty() => (Outcome::Update, update.changes.applied.clone()),
        _ => (Outcome::Refuse, update.changes.fixed.clone()),
    };
    changes.splice(..0, update.new_images());
    let mut preview = Preview::of(lab, outcome);
    (preview.changes, preview.replaced) = (changes, Vec::from_iter(update.replaced.clone()));
    preview
}

/// Updates a stopped lab, and starts it; `None` after Ctrl-C.
fn apply(kept: &Kept, update: &Update, starting: &Starting) -> anyhow::Result<Option<Status>> {
    output::error("saving it as `before-update`");
    kept.apply(update)?;
    let timeout = starting.wait.then_some(starting.timeout);
    let start = || up::await_ready(super::daemon_of(kept, timeout)?, Launch::Trial);
    if kept.trial()? == Some(UpdateStep::Configure) {
        output::error("setting the changed properties in the cluster database");
        if start()?.is_none() {
            return Ok(None);
        }
        kept.stop()?;
    }
    start()
}
