//! The processes that a resource DLL has started since its resource first went online.

use std::thread;
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal};

use crate::family::{self, Processes};

/// The processes that do not count: the resource monitor (which loads the DLL), and the programs
/// that Wine starts by itself when they are first needed.
const OF_WINE: [&str; 5] = [
    "monitor.exe",
    "conhost.exe",
    "explorer.exe",
    "rpcss.exe",
    "start.exe",
];
const LOOK_EVERY: Duration = Duration::from_millis(20);

/// Finds the descendants of a monitor by their value of [`family::PROGRAM`]. Services are not
/// among them: Wine's service manager starts those.
#[derive(Debug)]
pub struct Started {
    mark: String,
    before: Vec<Pid>,
}

impl Started {
    /// Begins to watch. Processes that run already, such as a helper that Open has started, never
    /// count.
    #[must_use]
    pub fn from_now(mark: &str) -> Self {
        Self {
            mark: mark.to_owned(),
            before: family::members(family::PROGRAM, mark),
        }
    }

    /// Waits up to `time` for the processes to exit, and returns the names of those that still run.
    #[must_use]
    pub fn running_after(&self, time: Duration) -> Vec<String> {
        let end = Instant::now() + time;
        loop {
            let running = self.running();
            if running.is_empty() || Instant::now() >= end {
                return running.into_iter().map(|(_, name)| name).collect();
            }
            thread::sleep(LOOK_EVERY);
        }
    }

    /// Kills the processes, as a crash would end them.
    pub fn kill(&self) {
        family::signal(self.running().iter().map(|(pid, _)| pid), Signal::KILL);
    }

    fn running(&self) -> Vec<(Pid, String)> {
        let all = Processes::read();
        let mut new = all.programs(family::PROGRAM, &self.mark);
        new.retain(|pid| !self.before.contains(pid) && family::is_running(*pid));
        let named = new
            .into_iter()
            .filter_map(|pid| Some((pid, all.name(pid)?)));
        named
            .filter(|(_, name)| !OF_WINE.contains(&name.as_str()))
            .collect()
    }
}
