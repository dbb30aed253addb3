//! Repeats the tests that write, sending reservation commands through the hosts' multipath tools.
//!
//! The array has already passed these tests over its single paths, so a failure here is the tool's
//! defect. The safety checks and the restoring of the LUN never go through a tool.

use std::mem::swap;

use super::report::{ToolResult, Validation};
use super::{Disk, TESTS, run_writing};
use crate::host::Host;
use crate::port::Tool;

/// Runs the tests through the hosts' tools. Returns `None` if no host has one.
pub(super) fn validate(disks: &mut [Disk<'_>]) -> Option<ToolResult> {
    let options = disks.first()?.options;
    let writing = TESTS.iter().filter(|test| test.writes.is_some());
    let mut report = Validation::new(writing.map(|test| test.name));
    let mut tool_name = None;
    let through_tool = |host: &mut Host| {
        let Tool { name, port } = host.port.tool()?;
        tool_name = Some(name);
        let port = port.map_err(|why| report.stop(format!("{}: {why}", host.name)));
        let mut through = Host::new(port.ok()?, options);
        through.name = format!("{} through {name}", host.name);
        Some(through)
    };
    let mut others: Vec<_> = hosts(disks).map(through_tool).collect();
    let name = tool_name?;
    exchange(disks, &mut others);
    run_writing(disks, &mut report);
    exchange(disks, &mut others);
    Some(report.of_tool(name))
}

fn hosts<'a>(disks: &'a mut [Disk<'_>]) -> impl Iterator<Item = &'a mut Host> {
    disks.iter_mut().flat_map(|disk| &mut disk.lun.hosts)
}

/// Swaps each host with its counterpart in `others`, if it has one. The host that is swapped in
/// takes over the original host's individual paths to the LUN. A second call undoes the swap.
fn exchange(disks: &mut [Disk<'_>], others: &mut [Option<Host>]) {
    for (host, other) in hosts(disks).zip(others) {
        if let Some(other) = other {
            swap(host, other);
            swap(&mut host.paths, &mut other.paths);
        }
    }
}
