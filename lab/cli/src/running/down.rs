//! `looksalive down` takes a lab down.

use admin_server::access::Folder;
use admin_server::access::client::{self, Found};
use clap::Args;

use crate::arguments::variables::Variables;
use crate::real::kept;
use crate::running::requests;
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
        // The argument may be a lab file. That file may have been edited or deleted since the lab
        // started, so take only the lab's name from it.
        let named = self.lab.as_deref().map(|word| {
            match crate::arguments::built_in::read(word.as_ref(), &self.variables) {
                Ok(checked) => checked.lab.map_or(word.to_owned(), |lab| lab.name),
                Err(_) => word.to_owned(),
            }
        });
        // A lab that does not run is deleted only by its name, never as the only one there is.
        if let Some(name) = &named {
            let mut labs = kept::labs();
            labs.retain(|it| it.is_named(name) && (it.answers || kept::is_stopped(it)));
            match labs.as_slice() {
                [] => {}
                [one] => return remove(one).map(|()| Exit::Good),
                _ => {
                    let labs = client::list(&labs);
                    output::error(&format!("several labs have this name; give an id: {labs}"));
                    return Ok(Exit::Usage);
                }
            }
        }
        let folder = match requests::find(named.as_deref()) {
            Ok(folder) => folder,
            Err(exit) => return Ok(exit),
        };
        take_down(&folder, named.as_deref().unwrap_or("the lab"))?;
        Ok(Exit::Good)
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
    client::ask(folder, &admin_api::Request::Down, |_| true)?;
    #[cfg(live)]
    lab_live::remove(&lab_live::LabFolder(folder.clone()))?;
    say_down(name);
    Ok(())
}

fn say_down(name: &str) {
    output::error(&format!(
        "{name} is down, and all that it created is removed"
    ));
}

fn take_all_down() -> Exit {
    let (labs, mut exit) = (client::labs(), Exit::Good);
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
            output::error(&format!("{name} stays: {why:#}"));
            exit = Exit::NotBuilt;
        }
    }
    exit
}
