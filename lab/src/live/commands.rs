//! Commands of the shell on the machines of nodes, for expectations.

use std::process::{Child, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use base::NodeId;

use super::Live;
use crate::LabError;

/// How long a command may take.
const COMMAND_MAX: Duration = Duration::from_secs(10);
/// How old an answer may be: expectations look at every change.
const ANSWER_AGE_MAX: Duration = Duration::from_secs(1);
/// How often a command is looked at that has not ended.
const LOOK_EVERY: Duration = Duration::from_millis(5);

/// A command on a node, and how it ended last.
#[derive(Debug)]
pub(super) struct Ran {
    node: NodeId,
    command: String,
    at: Instant,
    code: Option<i32>,
}

impl Live {
    /// The exit code of a command; nothing where it did not end in time or could not run.
    pub(super) fn exit_code(&mut self, node: NodeId, command: &str) -> Option<i32> {
        self.ran.retain(|it| it.at.elapsed() < ANSWER_AGE_MAX);
        let same = |it: &&Ran| it.node == node && it.command == command;
        if let Some(known) = self.ran.iter().find(same) {
            return known.code;
        }
        let code = self.run_on(node, command).unwrap_or_else(|error| {
            self.complain(&error);
            None
        });
        self.ran.push(Ran {
            node,
            command: command.to_owned(),
            at: Instant::now(),
            code,
        });
        code
    }

    fn run_on(&self, node: NodeId, command: &str) -> Result<Option<i32>, LabError> {
        let Some(seat) = self.seat(node) else {
            return Ok(None);
        };
        let words = ["sh", "-c", command].map(str::to_owned).to_vec();
        let launch = self.folder.launch(&seat.name, words)?;
        let mut process = launch.command(&self.options.program);
        process.stdin(Stdio::null()).stdout(Stdio::null());
        let child = process.stderr(Stdio::null()).spawn();
        Ok(wait(
            child.map_err(LabError::system("cannot run a command"))?,
        ))
    }
}

/// Waits for a command, which ends in time or by force.
fn wait(mut child: Child) -> Option<i32> {
    let until = Instant::now() + COMMAND_MAX;
    while Instant::now() < until {
        match child.try_wait() {
            Ok(Some(status)) => return status.code(),
            Ok(None) => thread::sleep(LOOK_EVERY),
            Err(_) => break,
        }
    }
    let _ended = child.kill();
    let _reaped = child.wait();
    None
}
