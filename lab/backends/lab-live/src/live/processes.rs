//! Finds the processes of a lab through the kernel, independently of the reports of nodes and
//! resource hosts.

use std::collections::BTreeMap;
use std::time::Duration;

use base::{NodeId, ResourceId};
use lab_plan::Plan;
use rhs::family::{self, Processes};
use rustix::process::{Pid, Signal, WaitOptions, getpgid, getpgrp, kill_process, waitpid};
use top::restype::Runner;

use super::history::Instance;
use crate::{LabFolder, Uid};

/// The longest time for which `/proc` shows no environment for a process that is starting, so that
/// the process cannot be attributed to a lab.
const STARTING_MAX: Duration = Duration::from_millis(200);
/// The most rounds of killing processes that have survived the lab. Each round may orphan the
/// children of the processes that it kills.
const GENERATIONS_MAX: usize = 100;

/// The marks by which a lab's processes are told from all others.
#[derive(Debug)]
pub(crate) struct ProcessFinder {
    lab: Uid,
    /// The node for each value of [`family::NODE`] in the environment of a process.
    nodes: BTreeMap<String, NodeId>,
    /// The children that this process had before the lab, such as those of a shell's pipeline.
    children_before: Vec<Pid>,
}

impl ProcessFinder {
    /// Creates the finder of a lab that has started nothing yet.
    pub(super) fn new(plan: &Plan, folder: &LabFolder) -> Self {
        let members = plan.members.iter();
        let marks = members.map(|it| (folder.mark(&it.machine.name), it.id));
        Self {
            lab: folder.uid().clone(),
            nodes: marks.collect(),
            children_before: family::children(),
        }
    }

    /// Returns the program resources that have processes now.
    pub(crate) fn running_programs(&self, plan: &Plan) -> Vec<Instance> {
        let all = Processes::read();
        let program_of = |process| {
            let resource = all
                .resource_of(process)
                .filter(|it| is_program(plan, *it))?;
            let node = *self.nodes.get(all.mark(process, family::NODE)?)?;
            family::is_running(process).then_some(Instance { node, resource })
        };
        let processes = all.programs(family::LAB, self.lab.as_str());
        processes.into_iter().filter_map(program_of).collect()
    }

    /// Kills the processes that have survived the lab, and returns their names. They are programs
    /// that lost both the environment variables that mark the lab's processes and their supervisor
    /// process, and that this process has adopted as orphans.
    pub(super) fn kill_survivors(&self) -> Vec<String> {
        let mut names = Vec::new();
        for _ in 0..GENERATIONS_MAX {
            let survivors = self.survivors();
            if survivors.is_empty() {
                break;
            }
            names.extend(survivors.into_iter().map(kill));
        }
        names
    }

    fn survivors(&self) -> Vec<Pid> {
        let uid = self.lab.as_str();
        let is_ours = |it: &Pid| {
            let of_other_lab = family::value(*it, family::LAB).is_some_and(|lab| lab != uid);
            // Every process that a lab starts has a process group of its own.
            let is_from_a_lab = getpgid(Some(*it)).is_ok_and(|group| group != getpgrp());
            is_from_a_lab
                && !of_other_lab
                && !self.children_before.contains(it)
                && family::is_running(*it)
        };
        let mut found: Vec<Pid> = family::children().into_iter().filter(is_ours).collect();
        if !found.is_empty() {
            std::thread::sleep(STARTING_MAX);
            found.retain(is_ours);
        }
        found
    }
}

/// Returns whether a resource has processes exactly while it is online. Scripts and plug-ins also
/// run on nodes where they are offline.
pub(super) fn is_program(plan: &Plan, resource: ResourceId) -> bool {
    plan.model.resources.get(&resource).is_some_and(|settings| {
        let parameters = &settings.parameters;
        matches!(parameters.runner(), Runner::Program { .. }) || parameters.service().is_some()
    })
}

/// Kills a child of this process; returns its id and name for a message.
fn kill(child: Pid) -> String {
    let number = child.as_raw_nonzero();
    let name = std::fs::read_to_string(format!("/proc/{number}/comm")).unwrap_or_default();
    if kill_process(child, Signal::KILL).is_ok() {
        // Once the wait returns, this process has adopted the killed child's children.
        let _ended = waitpid(Some(child), WaitOptions::empty());
    }
    format!("process {number} ({})", name.trim_end())
}
