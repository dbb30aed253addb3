//! `looksalive manual DIR`: manual pages, generated from the command line's own definitions.

use std::fs;
use std::path::PathBuf;

use anyhow::Context;
use clap::{Args, CommandFactory};

use crate::exit::Exit;

/// Write the manual pages into a folder
#[derive(Debug, Args)]
pub(crate) struct Manual {
    /// The folder; it is created if needed
    #[arg(value_name = "DIR")]
    folder: PathBuf,
}

impl Manual {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let because = || format!("cannot write manual pages to {}", self.folder.display());
        fs::create_dir_all(&self.folder).with_context(because)?;
        let program = crate::examples::added_to(crate::Arguments::command());
        clap_mangen::generate_to(program, &self.folder).with_context(because)?;
        Ok(Exit::Good)
    }
}
