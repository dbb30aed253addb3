//! Commands of the shell on the machines of nodes, for expectations.

use std::process::{Child, Command, Stdio};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use base::NodeId;
use rhs::family;

use super::Live;
use crate::LabError;
use crate::docker::execute_silently;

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
        let folder = self.folder.node(&seat.name);
        let (done, ended) = mpsc::channel();
        let words = ["sh", "-c", command].map(str::to_owned);
        if let Some(container) = seat.container().map(str::to_owned) {
            thread::spawn(move || {
                let code = execute_silently(&container, &folder, &words);
                let _late = done.send(code);
            });
            let code = ended.recv_timeout(COMMAND_MAX).ok().transpose()?;
            return Ok(code
                .and_then(|it| it.code)
                .and_then(|it| i32::try_from(it).ok()));
        }
        let namespace = self.folder.namespace(&seat.name);
        let mut process = Command::new(&words[0]);
        process
            .args(&words[1..])
            .current_dir(folder)
            // A process of the node, so that it freezes and ends with its machine.
            .env(family::LAB, self.folder.uid().as_str())
            .env(family::NODE, format!("{}/{}", self.folder.uid(), seat.name))
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        if let Some(directory) = &self.plan.programs.lab_directory {
            process.env(base::LAB_DIRECTORY, directory);
        }
        // Only a thread of its own may go into another network.
        let started = thread::spawn(move || {
            if namespace.exists() {
                rhs::enter(&namespace)?;
            }
            process.spawn()
        });
        let started = started.join();
        let child = started.map_err(|_| LabError::process("a command", "its thread ended"))?;
        let child = child.map_err(LabError::system("cannot run a command"))?;
        Ok(wait(child))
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
