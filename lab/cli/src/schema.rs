//! `looksalive schema`: the JSON Schema of lab files.

use clap::Args;

use crate::terminal::exit::Exit;
use crate::terminal::output;

/// Print the JSON Schema of lab files, for editors
#[derive(Debug, Args)]
pub(crate) struct Schema {}

impl Schema {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        output::print(&lab_file::schema::json_schema())?;
        Ok(Exit::Good)
    }
}
