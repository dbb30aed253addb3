//! The messages between the lab and the agents, the first processes of its containers: one JSON
//! object per line.

use std::io::{self, Read, Write};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// Longest first line of a connection.
const HELLO_MAX: usize = 1_024;

/// The first line that a machine sends on each connection to the lab.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Hello {
    /// The machine's name.
    pub(crate) machine: String,
    /// The number of the incarnation (run) of the machine's part (its cluster service or iSCSI
    /// target) whose output follows; absent for the connection that takes commands.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) incarnation: Option<u64>,
}

/// A command for a machine's agent, which answers with an empty line once it is done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "do", rename_all = "kebab-case")]
pub(crate) enum AgentCommand {
    /// Start an incarnation of the part.
    Start {
        incarnation: u64,
        /// The arguments with which the `looksalive` executable runs as the part.
        arguments: Vec<String>,
        environment: Vec<(String, String)>,
        log: PathBuf,
    },
    /// Ask the part to stop.
    Stop,
    /// Kill the part, and everything that it has started.
    Kill,
    /// Suspend the part and all programs.
    Pause,
    /// Resume the part and all programs.
    Resume,
    /// Exit at once, ending all processes of the machine.
    Die,
}

/// Reads the first line byte by byte, so that the rest stays in the stream for its next reader.
pub(crate) fn hello(stream: &mut UnixStream) -> io::Result<Hello> {
    let mut line = Vec::new();
    let mut byte = [0];
    loop {
        stream.read_exact(&mut byte)?;
        if byte == *b"\n" {
            return Ok(serde_json::from_slice(&line)?);
        }
        if line.len() >= HELLO_MAX {
            return Err(io::Error::other("the peer is not a machine of a lab"));
        }
        line.extend(byte);
    }
}

/// Writes a message as one line of JSON.
pub(crate) fn say(mut stream: &UnixStream, message: &impl Serialize) -> io::Result<()> {
    let mut line = serde_json::to_vec(message)?;
    line.push(b'\n');
    stream.write_all(&line)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_follows_the_first_line_is_left_for_others() {
        let (mut near, far) = UnixStream::pair().unwrap();
        let message = Hello {
            machine: "n1".to_owned(),
            incarnation: Some(3),
        };
        say(&far, &message).unwrap();
        (&far).write_all(b"rest").unwrap();
        drop(far);
        assert_eq!(hello(&mut near).unwrap(), message);
        let mut rest = String::new();
        near.read_to_string(&mut rest).unwrap();
        assert_eq!(rest, "rest");
    }

    #[test]
    fn an_endless_first_line_is_refused() {
        let (mut near, far) = UnixStream::pair().unwrap();
        (&far).write_all(&[b'x'; 2 * HELLO_MAX]).unwrap();
        assert!(hello(&mut near).is_err());
    }
}
