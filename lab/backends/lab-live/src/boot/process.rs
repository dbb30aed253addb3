//! The process of a machine's main command, which the lab and the machine's thread share.

use std::process::Child;
use std::sync::Arc;

use parking_lot::Mutex;
use rhs::launch::exit_code;
use rustix::process::{Pid, Signal, kill_process};

/// The process of the main command, until its end has been handled.
#[derive(Clone, Debug, Default)]
pub(super) struct Main(pub(super) Arc<Mutex<Option<Child>>>);

impl Main {
    pub(super) fn runs(&self) -> bool {
        let mut child = self.0.lock();
        child.as_mut().is_some_and(is_running)
    }

    pub(super) fn terminate(&self) {
        if let Some(child) = self.0.lock().as_mut()
            && is_running(child)
        {
            let _ended = kill_process(Pid::from_child(child), Signal::TERM);
        }
    }

    /// Returns the exit code once, after the command has ended.
    pub(super) fn take_exit(&self) -> Option<u8> {
        let mut child = self.0.lock();
        let status = child.as_mut()?.try_wait().ok()??;
        *child = None;
        Some(exit_code(status))
    }
}

fn is_running(child: &mut Child) -> bool {
    matches!(child.try_wait(), Ok(None))
}
