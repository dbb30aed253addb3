//! Runs read-only scripts on the nodes of a Windows cluster, and fetches their output.

use std::collections::BTreeMap;
use std::io::Write;
use std::time::{Duration, Instant};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use lab_file::RealCluster;

use crate::agent::Agent;
use crate::diagnosis::{advice, connect_timeout};
use crate::pool::{Session, Sessions};

/// The script that answers a reader's requests on each node. It has no command that changes a
/// cluster.
const AGENT: Agent = Agent::PowerShell(include_str!("powershell/output.ps1"));

/// The timeout of a script. Listing thousands of resources takes minutes.
const SCRIPT_MAX: Duration = Duration::from_secs(900);
/// The number of output characters in one answer. Escaping doubles them at most, which stays below
/// a session's limit on the line length.
const CHUNK: usize = 256 << 10;

/// Sessions with those nodes of a cluster that answer.
#[derive(Debug)]
pub struct Reader {
    sessions: Sessions,
    /// The nodes that answer, in the order of the subject file (the user's description of the
    /// cluster).
    pub nodes: Vec<String>,
    /// The other nodes, each with the cause and the remedy.
    pub silent: BTreeMap<String, String>,
    /// The versions of Windows, PowerShell and the cluster's module on each node that answers.
    pub versions: BTreeMap<String, String>,
}

impl Reader {
    /// Connects to all nodes at once. It waits three times as long as a diagnosis, because a node
    /// that is busy with an incident is the one whose logs matter.
    #[must_use]
    pub fn connect(file: &RealCluster) -> Self {
        let mut sessions = Sessions::new(file.clone(), AGENT);
        let mut nodes: Vec<String> = file.nodes.iter().map(|(node, _)| node.clone()).collect();
        let answers = ask_each(&mut sessions, &nodes, "Get-Version", connect_timeout() * 3);
        let versions = answers
            .iter()
            .filter_map(|(node, it)| Some((node.clone(), it.clone().ok()?)))
            .collect();
        let explain = |why: String| format!("{why}; {}", advice(file.kind, file.transport, &why));
        let silent = answers
            .into_iter()
            .filter_map(|(node, it)| Some((node, explain(it.err()?))));
        let silent: BTreeMap<String, String> = silent.collect();
        nodes.retain(|it| !silent.contains_key(it));
        Self {
            sessions,
            nodes,
            silent,
            versions,
        }
    }

    /// Runs a script that prints JSON on these nodes at once, and returns the output of each.
    ///
    /// A node has an error instead if its script fails, takes more than 15 minutes, or prints more
    /// than `bytes_max`.
    pub fn run(
        &mut self,
        nodes: &[String],
        script: &str,
        bytes_max: usize,
    ) -> BTreeMap<String, Result<String, String>> {
        let keep = format!("Save-Output (& {{ {script}\n}})");
        let lengths = ask_each(&mut self.sessions, nodes, &keep, SCRIPT_MAX);
        let fetch = |(node, length): (String, Result<String, String>)| {
            let output = length.and_then(|it| self.fetch(&node, &it, bytes_max));
            (node, output)
        };
        lengths.into_iter().map(fetch).collect()
    }

    /// Copies the file that a script on a node has passed to `Open-Download`, piece by piece.
    ///
    /// # Errors
    /// The session or `to` fails, or the file has more than `bytes_max`.
    pub fn download(
        &mut self,
        node: &str,
        to: &mut dyn Write,
        bytes_max: usize,
    ) -> Result<(), String> {
        for _ in 0..=bytes_max / CHUNK {
            let bytes = STANDARD
                .decode(self.ask(node, &format!("Read-Download {CHUNK}"))?)
                .map_err(|why| why.to_string())?;
            if bytes.is_empty() {
                return Ok(());
            }
            to.write_all(&bytes).map_err(|why| why.to_string())?;
        }
        Err(format!("it has more than {} MiB", bytes_max >> 20))
    }

    fn ask(&mut self, node: &str, command: &str) -> Result<String, String> {
        self.sessions.link(node, Session::Main)?.send(command);
        self.sessions
            .answer(node, Instant::now() + connect_timeout())?
            .done()
    }

    fn fetch(&mut self, node: &str, length: &str, bytes_max: usize) -> Result<String, String> {
        let length = length.parse().ok().filter(|it: &usize| *it <= bytes_max);
        let length = length.ok_or_else(|| format!("it prints more than {bytes_max} bytes"))?;
        let mut output = String::new();
        for start in (0..length).step_by(CHUNK) {
            let command = format!("Read-Output {start} {}", CHUNK.min(length - start));
            output += &self.ask(node, &command)?;
        }
        Ok(output)
    }
}

/// Sends a command to all nodes at once, and returns the output or the error of each.
fn ask_each(
    sessions: &mut Sessions,
    nodes: &[String],
    command: &str,
    timeout: Duration,
) -> BTreeMap<String, Result<String, String>> {
    let end = Instant::now() + timeout;
    let send = |node: &String| {
        sessions
            .link(node, Session::Main)
            .map(|it| it.send(command))
    };
    let sent: Vec<Result<(), String>> = nodes.iter().map(send).collect();
    let receive = |(node, sent): (&String, Result<(), String>)| {
        let printed = sent.and_then(|()| sessions.answer(node, end)?.done());
        (node.clone(), printed)
    };
    nodes.iter().zip(sent).map(receive).collect()
}
