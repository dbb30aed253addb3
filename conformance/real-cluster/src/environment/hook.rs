//! Runs power hooks: the user's commands on this machine that switch the power of nodes, in `sh`
//! or, on Windows, in PowerShell.
//!
//! Hooks often contain passwords, and may print them. So no message repeats a hook's command, and
//! its output goes to the terminal only.

use std::process::{Child, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use remote_sessions::{Answer, transcript};

/// A hook that was started.
#[derive(Debug)]
pub(crate) struct Hook {
    name: &'static str,
    node: String,
    shell: Child,
}

impl Hook {
    pub(crate) fn start(name: &'static str, node: &str, command: &str) -> Result<Self, String> {
        transcript::write(node, "hook", name);
        let mut shell = platform::shell(command);
        platform::ignore_interrupt(&mut shell);
        let shell = shell.stdin(Stdio::null()).stdout(Stdio::null()).spawn();
        Ok(Self {
            name,
            node: node.to_owned(),
            shell: shell
                .map_err(|why| format!("cannot start the shell of the {name} hook: {why}"))?,
        })
    }

    /// Returns the result, or `None` if the hook has not ended by the deadline.
    pub(crate) fn result(&mut self, deadline: Instant) -> Option<Answer> {
        loop {
            match self.shell.try_wait() {
                Ok(Some(status)) => {
                    return Some(self.ended(status.success(), &format!("ended with {status}")));
                }
                Ok(None) if Instant::now() < deadline => sleep(Duration::from_millis(5)),
                _ => return None,
            }
        }
    }

    /// Kills a hook that has not ended, and returns a message that says so.
    pub(crate) fn kill(mut self) -> String {
        let _ended_before = self.shell.kill().and_then(|()| self.shell.wait());
        self.ended(false, "did not end in time").text
    }

    fn ended(&self, ok: bool, how: &str) -> Answer {
        let text = format!("the {} hook {how}", self.name);
        transcript::write(&self.node, "hook", &text);
        Answer { ok, text, code: 0 }
    }
}
