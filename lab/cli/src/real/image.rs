//! `looksalive image`: the container image of this program as a file.

use std::path::PathBuf;

use anyhow::Context;
use clap::Args;

use crate::terminal::exit::Exit;
use crate::terminal::output;
use crate::terminal::output::files::{self, Kind};

/// Write the container image of this program as a tar archive
#[derive(Debug, Args)]
pub(crate) struct Image {
    /// The file, such as looksalive.tar
    file: PathBuf,
}

impl Image {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let program = std::env::current_exe().context("cannot find the looksalive executable")?;
        let image = lab_live::docker::saved_image(&program)
            .context("cannot read the looksalive executable")?;
        files::write(&self.file, Kind::Image, &image.archive)?;
        output::print(&format!("{}\n", image.name))?;
        Ok(Exit::Good)
    }
}
