//! Lists the processes of a lab's nodes. The daemon does this because a client in a user namespace
//! cannot read the environment variables that mark those processes.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use admin_api::ProcessInfo;
use rhs::family::{self, HOST, LAB, NODE, Processes};
use rustix::process::Pid;

use crate::LabFolder;

/// How long the processes outside the lab are not read again.
const FULL_SCAN_EVERY: Duration = Duration::from_secs(2);

/// Lists a lab's processes. Clients poll many times a second, so it skips the other processes of
/// this computer between its full scans.
#[derive(Debug, Default)]
pub(super) struct ProcessLister {
    last_full_scan: Option<Instant>,
    /// The processes outside the lab at the last full scan.
    outside: BTreeSet<i32>,
    /// Those that were also outside at the scan before. A new process may still get its marker.
    skipped: BTreeSet<i32>,
}

impl ProcessLister {
    /// Returns the lab's processes that are marked as belonging to a node.
    pub(super) fn list(&mut self, lab: &LabFolder) -> Vec<ProcessInfo> {
        let uid = lab.uid();
        let all = if self
            .last_full_scan
            .is_some_and(|it| it.elapsed() < FULL_SCAN_EVERY)
        {
            Processes::read_except(&self.skipped)
        } else {
            let all = Processes::read();
            let outside = all.non_members(LAB, uid.as_str());
            self.skipped = &outside & &self.outside;
            self.outside = outside;
            self.last_full_scan = Some(Instant::now());
            all
        };
        let members = all.members(LAB, uid.as_str());
        members
            .into_iter()
            .filter_map(|pid| describe(&all, pid))
            .collect()
    }
}

fn describe(all: &Processes, pid: Pid) -> Option<ProcessInfo> {
    let mark = |name| Some(all.own_mark(pid, name)?.rsplit('/').next()?.to_owned());
    Some(ProcessInfo {
        id: u32::try_from(pid.as_raw_pid()).ok()?,
        arguments: family::arguments(pid)?,
        node: mark(NODE)?,
        host: mark(HOST),
    })
}
