//! `looksalive manual DIR`: manual pages, generated from the command line's own definitions.

use std::path::PathBuf;

use clap::{Args, CommandFactory};

use crate::terminal::exit::Exit;
use crate::terminal::output::files::{self, Folder, Kind};

/// Write the manual pages into a folder
#[derive(Debug, Args)]
pub(crate) struct Manual {
    /// The folder; it is created if needed
    #[arg(value_name = "DIR")]
    folder: PathBuf,
}

impl Manual {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let mut program = crate::help::examples::added_to(crate::Arguments::command());
        program.build();
        let mut commands = vec![&program];
        Folder(&self.folder).create()?;
        while let Some(command) = commands.pop() {
            commands.extend(command.get_subcommands().filter(|it| !it.is_hide_set()));
            let page = clap_mangen::Man::new(command.clone());
            let mut text = Vec::new();
            page.render(&mut text)?;
            files::write(&self.folder.join(page.get_filename()), Kind::Manual, text)?;
        }
        Ok(Exit::Good)
    }
}
