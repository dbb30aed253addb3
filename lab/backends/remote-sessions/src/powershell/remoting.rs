//! The scripts that the Windows PowerShell of this machine runs to reach a cluster by remoting.

use super::{OPEN_INPUT, REQUEST, RUN_FIRST_LINE, SEND, SERVE, one_line, text};

/// Defines `Connect-Node`.
const CONNECT: &str = include_str!("connect.ps1");

/// Returns the command that makes PowerShell run the first line of its input.
pub(crate) fn loader() -> String {
    format!("{OPEN_INPUT}{RUN_FIRST_LINE}")
}

/// Returns the line of input that starts the agent (the script that answers requests) on a remote
/// computer, and relays requests to it.
pub(crate) fn agent(computer: &str, commands: &str) -> String {
    let computer = text(computer);
    let agent = text(format!("{REQUEST}{commands}"));
    let relay = include_str!("relay.ps1");
    one_line(&format!(
        "$Computer = {computer}\n$Agent = {agent}\n{SEND}{CONNECT}{relay}{SERVE}"
    ))
}

/// Returns the line that starts an agent on this machine, and the request that finds a cluster.
pub(crate) fn discovery(function: &str, name: &str) -> (String, String) {
    let discover = include_str!("discover.ps1");
    let agent = one_line(&format!("{SEND}{REQUEST}{CONNECT}{discover}{SERVE}"));
    (agent, format!("{function} {}", text(name)))
}
