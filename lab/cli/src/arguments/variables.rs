//! `--var NAME=VALUE`, for the commands that read a lab file.

use clap::Args;
use lab_file::Overrides;
use lab_file::secrets::{HIDDEN, is_secret};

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

    /// Returns the arguments that pass the same values to another process.
    #[cfg(feature = "suite")]
    pub(crate) fn arguments(&self) -> Vec<String> {
        self.overrides()
            .iter()
            .map(|(name, value)| argument(name, value))
            .collect()
    }

    /// Drops the secrets, for a command whose lab file has their values.
    #[cfg(live)]
    pub(crate) fn drop_secrets(&mut self) {
        self.assignments.retain(|it| !is_secret(&it.0));
    }

    /// Returns the arguments for a command that is printed or stored, without secrets.
    pub(crate) fn shown(&self) -> Vec<String> {
        let shown = |(name, value): (&String, &String)| {
            argument(name, if is_secret(name) { HIDDEN } else { value })
        };
        self.overrides().iter().map(shown).collect()
    }
}

fn argument(name: &str, value: &str) -> String {
    format!("--var={name}={value}")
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
