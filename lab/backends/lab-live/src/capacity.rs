//! Detects when this computer lacks the disk space or the CPU time for a lab.

use std::fs;
use std::path::{Path, PathBuf};
use std::thread;

use rustix::fs::statvfs;

/// The least free space with which a node can still write its cluster database.
const ROOM_BYTES_MIN: u64 = 256 * 1024;
/// The CPU load, in percent, from which the CPU counts as the bottleneck.
const BUSY_MIN: u64 = 95;
/// The fewest clock ticks (100 a second) over which a CPU load is meaningful.
const TICKS_MIN: u64 = 200;

/// A monitor of the free disk space and the CPU load since its creation.
#[derive(Clone, Debug)]
pub struct Capacity {
    folder: PathBuf,
    began: Option<Ticks>,
}

/// The CPU time of this computer since it booted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Ticks {
    idle: u64,
    all: u64,
}

impl Capacity {
    /// Begins to monitor the CPU, and the disk that holds the lab's `folder`.
    #[must_use]
    pub fn watch(folder: &Path) -> Self {
        Self {
            folder: folder.to_owned(),
            began: ticks(),
        }
    }

    /// Returns a message with advice if the disk is full or the CPU is saturated.
    #[must_use]
    pub fn lacks(&self) -> Option<String> {
        self.room().or_else(|| self.processors())
    }

    /// Returns a message with advice if the disk is full.
    #[must_use]
    pub fn room(&self) -> Option<String> {
        let system = statvfs(&self.folder).ok()?;
        // Root can also use the reserved blocks.
        let blocks = if rustix::process::getuid().is_root() {
            system.f_bfree
        } else {
            system.f_bavail
        };
        let left = blocks.saturating_mul(system.f_frsize);
        (left < ROOM_BYTES_MIN).then(|| {
            format!(
                "no room is left on the disk of {}: free some, or set LOOKSALIVE_STATE to a folder \
                 on another one",
                self.folder.display()
            )
        })
    }

    fn processors(&self) -> Option<String> {
        let busy = busy(self.began?, ticks()?).filter(|it| *it >= BUSY_MIN)?;
        let count = thread::available_parallelism().map_or(1, usize::from);
        Some(format!(
            "the CPU is the limit: {count} cores were busy for {busy} % of the time; take \
             fewer nodes or longer heartbeats"
        ))
    }
}

/// Returns the share of non-idle CPU time between two samples, in percent.
fn busy(from: Ticks, to: Ticks) -> Option<u64> {
    let all = to.all.checked_sub(from.all).filter(|it| *it >= TICKS_MIN)?;
    let idle = to.idle.saturating_sub(from.idle).min(all);
    Some((all - idle) * 100 / all)
}

fn ticks() -> Option<Ticks> {
    parse(&fs::read_to_string("/proc/stat").ok()?)
}

/// Parses the first line of `/proc/stat` (proc(5)): user, nice, system, idle, iowait, irq, softirq,
/// steal. The guest times that follow are skipped, because user and nice include them.
fn parse(text: &str) -> Option<Ticks> {
    let words = text.lines().next()?.strip_prefix("cpu ")?;
    let numbers = words.split_whitespace().map_while(|it| it.parse().ok());
    let numbers: Vec<u64> = numbers.take(8).collect();
    let idle = numbers.get(3)? + numbers.get(4)?;
    Some(Ticks {
        idle,
        all: numbers.iter().sum(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn busy_is_what_is_not_idle() {
        let at = |text| parse(text).unwrap();
        let from = at("cpu  100 0 100 1000 0 0 0 0 50 0\ncpu0 1 1 1 1 1 1 1 1 1 1\n");
        assert_eq!(
            from,
            Ticks {
                idle: 1000,
                all: 1200
            }
        );
        let to = at("cpu  500 0 490 1005 5 0 0 0 70 0\n");
        assert_eq!(busy(from, to), Some(98));
        assert_eq!(busy(from, from), None);
        assert_eq!(parse("intr 1 2 3"), None);
    }

    #[test]
    fn a_folder_with_room_lacks_none() {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(Capacity::watch(folder.path()).room(), None);
    }
}
