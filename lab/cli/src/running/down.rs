//! `looksalive down` takes a lab down.

use admin_api::{Request, Response};
use admin_server::access::Folder;
use admin_server::access::client::{self, Found};
use clap::Args;

use crate::arguments::variables::Variables;
use crate::real::kept;
use crate::running::requests;
use crate::running::source::Source;
use crate::terminal::exit::Exit;
use crate::terminal::output;

/// Delete a running or stopped lab, and everything that it created
#[derive(Debug, Args)]
pub(crate) struct Down {
    /// Name, id or file of the lab; optional if only one lab is running
    lab: Option<String>,
    /// Take down every lab that `up` has started for this user, also those that are stopped
    #[arg(long, short, conflicts_with = "lab")]
    all: bool,
    #[command(flatten)]
    variables: Variables,
}

impl Down {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        if self.all {
            return Ok(take_all_down());
        }
        // A lab that does not run is deleted only by its name, never as the only one there is.
        let Some(word) = &self.lab else {
            return match requests::find(None) {
                Ok(folder) => take_down(&folder, "the lab").map(|()| Exit::Good),
                Err(exit) => Ok(exit),
            };
        };
        let mut labs = kept::labs();
        labs.retain(|it| it.answers || kept::is_stopped(it));
        let is_name = labs.iter().any(|it| it.is_named(word));
        let source = Source::read(word, &self.variables).filter(|it| it.is_file() || !is_name);
        match &source {
            None => labs.retain(|it| it.is_named(word)),
            Some(source) => {
                if let Err(why) = source.select(&mut labs) {
                    output::error(&why);
                    return Ok(Exit::Usage);
                }
            }
        }
        match labs.as_slice() {
            [one] => remove(one).map(|()| Exit::Good),
            [] => {
                // This says which labs there are.
                if requests::find(Some(source.as_ref().map_or(word, Source::name))).is_ok() {
                    output::error(&format!("no lab was built from {word}"));
                }
                Ok(Exit::Usage)
            }
            _ => {
                let labs = client::list(&labs);
                output::error(&format!("several labs have this name; give an id: {labs}"));
                Ok(Exit::Usage)
            }
        }
    }
}

/// Deletes a lab that is running or stopped.
pub(crate) fn remove(lab: &Found) -> anyhow::Result<()> {
    if lab.answers {
        return take_down(&lab.folder, &lab.name);
    }
    kept::remove(&lab.folder)?;
    say_down(&lab.name);
    Ok(())
}

fn take_down(folder: &Folder, name: &str) -> anyhow::Result<()> {
    #[cfg(live)]
    lab_live::docker::check_engine(&lab_live::LabFolder(folder.clone()))?;
    // The lab closes the connection when everything is removed.
    let mut unsaved = None;
    client::ask(folder, &Request::Down, |response| {
        if let Response::Refused { refusal } = response {
            unsaved = Some(refusal);
        }
        true
    })?;
    #[cfg(live)]
    lab_live::remove(&lab_live::LabFolder(folder.clone()))?;
    say_down(name);
    unsaved.map_or(Ok(()), |why| Err(anyhow::anyhow!("{why}")))
}

fn say_down(name: &str) {
    output::error(&format!(
        "{name} is down, and all that it created is removed"
    ));
}

fn take_all_down() -> Exit {
    let labs = client::labs();
    let mut exit = Exit::Good;
    if labs.is_empty() {
        output::error("no lab is up");
    }
    for lab in labs {
        let name = &lab.name;
        if !lab.answers && !kept::is_stopped(&lab) {
            let why = if lab.is_running {
                "it is starting, stopping, or in use by `run`"
            } else {
                "it is dead; `looksalive gc` removes it"
            };
            output::error(&format!("{name} stays: {why}"));
        } else if let Err(why) = remove(&lab) {
            let stays = if lab.folder.path().exists() {
                " stays"
            } else {
                ""
            };
            output::error(&format!("{name}{stays}: {why:#}"));
            exit = Exit::NotBuilt;
        }
    }
    exit
}
