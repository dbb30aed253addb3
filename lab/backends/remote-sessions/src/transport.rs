//! Starts a session with a node, by `ssh` or by PowerShell remoting.
//!
//! Either way a process of this machine takes requests on its standard input and prints answers.
//! Its first input is the agent (the script that answers requests on the node), which is too long
//! for a command line.

use std::process::Command;

use lab_file::Transport;

use crate::agent::Agent;
use crate::powershell::remoting;

/// The options of `ssh`. It never prompts, so passphrases need an SSH agent. A dead connection ends
/// within half a minute.
const SSH_OPTIONS: [&str; 4] = [
    "BatchMode=yes",
    "ConnectTimeout=10",
    "ServerAliveInterval=10",
    "ServerAliveCountMax=2",
];

/// The process of a session, before it is started.
pub(crate) struct Launch {
    pub(crate) command: Command,
    /// The name of the program, for messages.
    pub(crate) program: &'static str,
    /// The command as the transcript shows it.
    pub(crate) loader: String,
    /// The first line of input.
    pub(crate) agent: String,
}

impl Launch {
    /// Returns the process that starts the agent on the node at `destination`.
    pub(crate) fn of(transport: Transport, agent: Agent, destination: &str) -> Self {
        if let (Transport::Remoting, Agent::PowerShell(commands)) = (transport, agent) {
            return Self::in_powershell(remoting::agent(destination, commands));
        }
        let (loader, agent) = agent.over_ssh();
        let mut command = Command::new("ssh");
        command.args(SSH_OPTIONS.map(|it| format!("-o{it}")));
        command.args(["-T", "--", destination, &loader]);
        Self {
            command,
            program: "ssh",
            loader,
            agent,
        }
    }

    /// Returns the process that runs `agent` in the Windows PowerShell of this machine.
    pub(crate) fn in_powershell(agent: String) -> Self {
        let mut command = platform::windows_powershell();
        let loader = remoting::loader();
        command.arg(&loader);
        Self {
            command,
            program: "powershell.exe",
            loader,
            agent,
        }
    }
}
