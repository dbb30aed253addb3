//! `looksalive down` and `gc`: take a lab down, and remove the leftovers of killed labs.

use clap::Args;
use lab::{Collected, client};
use serde_json::{Value, json};

use crate::exit::Exit;
use crate::format::Format;
use crate::output;
use crate::real::local;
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
        let folder = match local::find(named.as_deref()) {
            Ok(folder) => folder,
            Err(exit) => return Ok(exit),
        };
        take_down(&folder, named.as_deref().unwrap_or("the lab"))?;
        Ok(Exit::Good)
    }
}

fn take_down(folder: &lab::LabFolder, name: &str) -> anyhow::Result<()> {
    // The lab closes the connection when everything is removed.
    client::ask(folder, &admin::Request::Down, |_| true)?;
    lab::remove(folder)?;
    output::error(&format!(
        "{name} is down, and all that it created is removed"
    ));
    Ok(())
}

fn take_all_down() -> Exit {
    let (labs, mut exit) = (client::labs(&lab::root()), Exit::Good);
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

/// Removes what killed labs have left behind.
pub(crate) fn gc(format: Format) -> anyhow::Result<Exit> {
    let collected = lab::collect(&lab::root());
    let text = match format {
        Format::Json => format!("{:#}\n", document(&collected)),
        Format::Text => render(&collected),
    };
    output::print(&text)?;
    let kept = collected.labs.iter().any(|it| it.kept.is_some());
    collected.errors.iter().for_each(|it| output::error(it));
    let kept = kept || !collected.errors.is_empty();
    Ok(if kept { Exit::NotBuilt } else { Exit::Good })
}

fn document(collected: &Collected) -> Value {
    let labs = collected.labs.iter().map(|it| {
        json!({
            "uid": it.uid.as_str(),
            "processes": it.processes,
            "folder": it.folder,
            "kept": it.kept,
        })
    });
    let labs: Vec<_> = labs.collect();
    json!({ "version": 1, "removed": labs, "images": collected.images, "errors": collected.errors })
}

fn render(collected: &Collected) -> String {
    let line = |it: &lab::Removed| {
        if let Some(why) = &it.kept {
            return format!("{} stays: {why}\n", it.uid);
        }
        let folder = if it.folder { " and its folder" } else { "" };
        format!("removed {}: {} processes{folder}\n", it.uid, it.processes)
    };
    let mut lines: String = collected.labs.iter().map(line).collect();
    match collected.images {
        0 => {}
        1 => lines.push_str("removed 1 image\n"),
        images => lines.push_str(&format!("removed {images} images\n")),
    }
    if lines.is_empty() && collected.errors.is_empty() {
        lines.push_str("nothing was left behind\n");
    }
    lines
}
