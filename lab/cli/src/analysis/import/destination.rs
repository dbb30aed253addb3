//! Writes the result of `looksalive import` to a file, or to standard output.

use std::io::{IsTerminal, stdout};
use std::path::{Path, PathBuf};

use clap::Args;

use super::Refusal;
use crate::terminal::output;
use crate::terminal::output::files::{self, Replaces};

#[derive(Debug, Args)]
pub(super) struct Destination {
    /// Write this new file, in UTF-8; default: standard output
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,

    /// Replace the file of --output if it exists
    #[arg(long, requires = "output")]
    force: bool,
}

impl Destination {
    fn file(&self) -> Option<&Path> {
        self.output.as_deref().filter(|it| it.as_os_str() != "-")
    }

    /// Returns whether the text passes through a shell on its way to a file or a program.
    pub(super) fn is_redirected(&self) -> bool {
        self.file().is_none() && !stdout().is_terminal()
    }

    /// Refuses a file that exists and may not be replaced, because its user may have edited it.
    pub(super) fn check(&self) -> Result<(), Refusal> {
        match self.file() {
            Some(path) if !self.force && path.symlink_metadata().is_ok() => {
                Err(Refusal::of(format!(
                    "{} exists already; name another file, or add --force to replace it",
                    path.display()
                )))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn write(&self, text: &str) -> anyhow::Result<()> {
        let Some(path) = self.file() else {
            return Ok(output::print(text)?);
        };
        let replaces = match self.force {
            true => Replaces::Anything,
            false => Replaces::Nothing,
        };
        files::write(path, replaces, text)?;
        output::error(&format!("wrote {}", path.display()));
        Ok(())
    }
}
