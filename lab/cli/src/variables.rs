//! `--var NAME=VALUE`, for the commands that read a lab file.

use clap::Args;
use file::Overrides;

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct Variables {
    /// Set a variable that the lab file declares under `vars`; may be given several times
    #[arg(long = "var", value_name = "NAME=VALUE", value_parser = assignment)]
    assignments: Vec<(String, String)>,
}

impl Variables {
    /// Of several values for a name, the last one counts.
    pub(crate) fn overrides(&self) -> Overrides {
        self.assignments.iter().cloned().collect()
    }

    /// The arguments that give another command the same values.
    pub(crate) fn arguments(&self) -> Vec<String> {
        let all = self.overrides().into_iter();
        all.map(|(name, value)| format!("--var={name}={value}"))
            .collect()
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
