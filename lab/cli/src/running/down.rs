//! `looksalive down` takes a lab down.

use administration::access::{Folder, client};
use clap::Args;

use crate::exit::Exit;

use crate::output;
use crate::running::requests;
use crate::variables::Variables;

/// Stop a lab and remove everything that it created
#[derive(Debug, Args)]
pub(crate) struct Down {
    /// Name, id or file of the lab; optional if only one lab is running
    lab: Option<String>,
    /// Take down every lab that `up` has started for this user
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
            match crate::built_in::read(word.as_ref(), &self.variables) {
                Ok(checked) => checked.lab.map_or(word.to_owned(), |lab| lab.name),
                Err(_) => word.to_owned(),
            }
        });
        let folder = match requests::find(named.as_deref()) {
            Ok(folder) => folder,
            Err(exit) => return Ok(exit),
        };
        take_down(&folder, named.as_deref().unwrap_or("the lab"))?;
        Ok(Exit::Good)
    }
}

fn take_down(folder: &Folder, name: &str) -> anyhow::Result<()> {
    // The lab closes the connection when everything is removed.
    client::ask(folder, &admin::Request::Down, |_| true)?;
    #[cfg(live)]
    lab::remove(&lab::LabFolder(folder.clone()))?;
    output::error(&format!(
        "{name} is down, and all that it created is removed"
    ));
    Ok(())
}

fn take_all_down() -> Exit {
    let (labs, mut exit) = (client::labs(), Exit::Good);
    if labs.is_empty() {
        output::error("no lab is up");
    }
    for client::Found {
        folder,
        name,
        is_running,
        answers,
    } in labs
    {
        if !answers {
            let why = if is_running {
                "it is starting, or played by `run`"
            } else {
                "it is dead; `looksalive gc` removes it"
            };
            output::error(&format!("{name} stays: {why}"));
        } else if let Err(why) = take_down(&folder, &name) {
            output::error(&format!("{name} stays: {why:#}"));
            exit = Exit::NotBuilt;
        }
    }
    exit
}
