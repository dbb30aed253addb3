//! `looksalive snapshot` and `restore`: saved states of a kept lab.

use std::time::UNIX_EPOCH;

use admin_server::access::client::Found;
use clap::{Args, Subcommand};
use lab_live::kept::{BEFORE_UPDATE, Kept, Snapshot};
use serde_json::json;

use super::kept::{self, Starting};
use crate::running::show;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;

/// Save the state of a lab, to reset the lab to it later
#[derive(Debug, Args)]
pub(crate) struct Snapshots {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Save the lab's data; a running lab is stopped for that, and started again
    Save {
        #[command(flatten)]
        named: Named,
        #[command(flatten)]
        starting: Starting,
    },
    Restore(Restore),
    /// List the snapshots of a lab
    List {
        /// Name, id or file of the lab; optional if there is only one, or only one is running
        #[arg(long)]
        lab: Option<String>,
        /// Output format
        #[arg(long, value_enum, default_value_t = Format::Text)]
        format: Format,
    },
    /// Delete a snapshot
    Delete(Named),
}

/// Reset a lab's data, file and images to those of a snapshot, and start the lab
#[derive(Debug, Args)]
pub(crate) struct Restore {
    #[command(flatten)]
    named: Named,
    #[command(flatten)]
    starting: Starting,
}

#[derive(Debug, Args)]
struct Named {
    /// The name of the snapshot
    #[arg(value_parser = Snapshot::check_name)]
    name: String,
    /// Name, id or file of the lab; optional if there is only one, or only one is running
    #[arg(long)]
    lab: Option<String>,
}

impl Named {
    /// Locks the lab, and runs `act` if the snapshot's existence is as `must_exist` says.
    fn with(
        &self,
        must_exist: bool,
        act: impl FnOnce(&Kept, &Found) -> anyhow::Result<Exit>,
    ) -> anyhow::Result<Exit> {
        let Some(found) = find(self.lab.as_deref()) else {
            return Ok(Exit::Usage);
        };
        let kept = Kept::lock(&kept::folder(&found))?;
        let names = Vec::from_iter(Snapshot::all(kept.folder()).into_iter().map(|it| it.name));
        let lab = &found.name;
        let name = &self.name;
        output::error(&match (names.contains(name), must_exist) {
            (true, false) => format!(
                "{lab} has a snapshot `{name}`; choose another name, or `snapshot delete` it first"
            ),
            (false, true) if names.is_empty() => format!("{lab} has no snapshots"),
            (false, true) => format!("{lab} has no snapshot `{name}`, only {}", names.join(", ")),
            _ => return act(&kept, &found),
        });
        Ok(Exit::Usage)
    }
}

fn find(lab: Option<&str>) -> Option<Found> {
    kept::find(lab, |it| it.is_running)
}

impl Snapshots {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        match self.command {
            Command::Save { named, starting } => named.with(false, |kept, lab| {
                kept::settle(kept)?;
                // A lab that could not be started again must not be stopped.
                kept.verify()
                    .map_err(|why| anyhow::anyhow!("nothing was saved: {why}"))?;
                kept::stop(kept, lab)?;
                output::error(&format!("saving {} as `{}`", lab.name, named.name));
                let saved = kept.save(&named.name);
                let started = match lab.is_running {
                    true => starting.start(kept),
                    false => Ok(Exit::Good),
                };
                saved.map_err(|why| anyhow::anyhow!("nothing was saved: {why}"))?;
                started
            }),
            Command::Restore(restore) => restore.run(),
            Command::List { lab, format } => match find(lab.as_deref()) {
                Some(lab) => list(&lab, format),
                None => Ok(Exit::Usage),
            },
            Command::Delete(named) => named.with(true, |kept, _| {
                // An update that has not ended needs its snapshot.
                if named.name == BEFORE_UPDATE {
                    kept::settle(kept)?;
                }
                kept.delete(&named.name)?;
                output::error(&format!("the snapshot `{}` is deleted", named.name));
                Ok(Exit::Good)
            }),
        }
    }
}

impl Restore {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        self.named.with(true, |kept, lab| {
            output::error(&format!("restoring {} to `{}`", lab.name, self.named.name));
            kept.restore(&self.named.name)?;
            self.starting.start(kept)
        })
    }
}

fn list(lab: &Found, format: Format) -> anyhow::Result<Exit> {
    let snapshots = Snapshot::all(&kept::folder(lab));
    let line = |it: &Snapshot| {
        let minutes = it.saved.elapsed().unwrap_or_default().as_secs() / 60;
        let name = &it.name;
        let size = show::size(it.size());
        format!(
            "{name}  {size}, saved {} h {} min ago\n",
            minutes / 60,
            minutes % 60
        )
    };
    let row = |it: &Snapshot| {
        let saved = it.saved.duration_since(UNIX_EPOCH).unwrap_or_default();
        json!({ "name": it.name, "size_bytes": it.size(), "saved_unix_s": saved.as_secs() })
    };
    output::print(&match format {
        Format::Json => {
            let rows = Vec::from_iter(snapshots.iter().map(row));
            output::json(json!({ "version": 1, "snapshots": rows }))?
        }
        Format::Text if snapshots.is_empty() => format!("{} has no snapshots\n", lab.name),
        Format::Text => snapshots.iter().map(line).collect(),
    })?;
    Ok(Exit::Good)
}
