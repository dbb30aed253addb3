//! The script that answers requests on a node.

use crate::powershell;

/// The script that answers requests on a node, with the commands that requests may call.
#[derive(Debug, Clone, Copy)]
pub enum Agent {
    /// Runs in Windows PowerShell, after this script has defined the commands.
    PowerShell(&'static str),
    /// Runs in `sh`, which reads the script and then the requests from its input.
    Shell {
        /// Prints `#la-started` and `#la-ready`, and defines the commands.
        script: &'static str,
        /// Returns the line that runs a command and prints its answer.
        request: fn(&str) -> String,
    },
}

impl Agent {
    /// Returns the command that SSH starts on the node, and the first input to send to that
    /// command.
    pub(crate) fn over_ssh(self) -> (String, String) {
        match self {
            Self::PowerShell(commands) => powershell::over_ssh(commands),
            Self::Shell { script, .. } => ("sh".to_owned(), script.to_owned()),
        }
    }

    /// Returns the line that makes the agent run a command.
    pub(crate) fn request(self, command: &str) -> String {
        match self {
            Self::PowerShell(_) => powershell::request(command),
            Self::Shell { request, .. } => request(command),
        }
    }
}
