//! Lists the processes of a lab's nodes. The daemon does this because a client in a user namespace
//! cannot read the environment variables that mark those processes.

use std::fs;

use admin::ProcessInfo;
use rhs::family::{self, HOST, LAB, NODE};
use rustix::process::Pid;

use crate::LabFolder;

/// Returns the lab's processes that are marked as belonging to a node.
pub(super) fn of(lab: &LabFolder) -> Vec<ProcessInfo> {
    let members = family::members(LAB, lab.uid().as_str());
    members.into_iter().filter_map(describe).collect()
}

fn describe(pid: Pid) -> Option<ProcessInfo> {
    let mark = |name| Some(family::value(pid, name)?.rsplit('/').next()?.to_owned());
    let id = u32::try_from(pid.as_raw_pid()).ok()?;
    let line = fs::read(format!("/proc/{id}/cmdline")).ok()?;
    let line = String::from_utf8_lossy(&line);
    let arguments = line.trim_end_matches('\0').split('\0');
    Some(ProcessInfo {
        id,
        arguments: arguments.map(str::to_owned).collect(),
        node: mark(NODE)?,
        host: mark(HOST),
    })
}
