//! `--var NAME=VALUE`, for the commands that read a lab file.

use clap::Args;
use lab_file::Overrides;

use crate::terminal::output::secrets;

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct Variables {
    /// Set a variable that the lab file declares under `vars`; may be given several times
    #[arg(long = "var", value_name = "NAME=VALUE", value_parser = assignment)]
    assignments: Vec<(String, String)>,
}

impl Variables {
    /// Returns the values by name; of several for one name, the last wins.
    pub(crate) fn overrides(&self) -> Overrides {
        self.assignments.iter().cloned().collect()
    }

    /// Returns a pipe from which another process takes the values with [`Self::receive`]. In its
    /// arguments, all users could read them.
    #[cfg(feature = "suite")]
    pub(crate) fn send(&self) -> std::io::Result<std::io::PipeReader> {
        let (reader, writer) = std::io::pipe()?;
        let assignments = self.assignments.clone();
        // They may not fit into the pipe. If they do not arrive, the receiver says so.
        std::thread::Builder::new().spawn(move || serde_json::to_writer(writer, &assignments))?;
        Ok(reader)
    }

    /// Takes the values of [`Self::send`] from standard input.
    #[cfg(feature = "suite")]
    pub(crate) fn receive() -> serde_json::Result<Self> {
        let assignments = serde_json::from_reader(std::io::stdin().lock())?;
        Ok(Self { assignments })
    }

    /// Returns the arguments for a command that is printed or stored, without secrets.
    pub(crate) fn shown(&self) -> Vec<String> {
        let shown = |(name, value): (&String, &String)| {
            format!("--var={name}={}", secrets::shown_variable(name, value))
        };
        self.overrides().iter().map(shown).collect()
    }
}

/// Makes `--var` need the argument `file`, for commands in which that is optional.
pub(crate) fn needs_file(option: clap::Arg) -> clap::Arg {
    option.requires("file")
}

fn assignment(text: &str) -> Result<(String, String), String> {
    match text.split_once('=') {
        Some((name, value)) if !name.is_empty() => Ok((name.to_owned(), value.to_owned())),
        _ => Err("write NAME=VALUE".to_owned()),
    }
}
